"""Each formula of measurements.md, as the page has it, against a value that NumPy or SciPy finds.

Every signal is `offset + gain*u`, where u is a closed form that starts from 0. The job sweeps the
offset and the gain over both signs, so that no formula can rely on them unnoticed.
"""

import ast
import re
import unittest
import warnings
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
from numpy import exp, log, pi
from scipy.optimize import brentq
from scipy.special import lambertw
from true_values import assert_covers

PAGE = (Path(__file__).parents[4] / "client/docs/measurements.md").read_text("utf-8")
FORMULAS = dict(re.findall(r"(?m)^\| ([^|]+) \| `([^`]+)` \|", PAGE))
DISTANCE = re.search(r"`let=(.*?)`", PAGE)[1]
OFFSET, GAIN = np.array([[0.0, 20, -80, 7], [1, -5, 100, -30]])
SIGNALS = {"points": {"b": OFFSET, "gain": GAIN}}


def make_job(equations, start, t, **keys):
    return {"equations": equations, "start": start, "t": t} | SIGNALS | keys


# u = 1 - exp(-0.6 t) (cos 0.8 t + 0.75 sin 0.8 t)
STEP = make_job("x'' + 1.2*x' + x = b + gain", {"x": "b", "x'": 0}, 80)
# u = (cos 2t + 2 sin 2t)/5 after the transient
DRIVEN = make_job("x' = b + gain*cos(w*t) - x", {"x": "b"}, 150, let={"w": 2})
# u = exp(-t/2) sin 2t
RINGING = make_job("x'' + x' + 4.25*(x - b) = 0", {"x": "b", "x'": "2*gain"}, 12)
# u = t exp(-t)
PULSE = make_job(["a' = -a", "x' = gain*a + b - x"], {"a": 1, "x": "b"}, 12)
# u = exp(-t²), but for the constant exp(-36)
GAUSSIAN = make_job("x' = -2*t*gain*exp(-t^2)", {"x": "b"}, [-6, 6])
CONCENTRATION = PULSE | {"let": ast.literal_eval(DISTANCE)}
ELIMINATION = make_job(["a' = -a", "c' = gain*a - c"], {"a": 1, "c": 0}, 12, points={"gain": GAIN})
CELL = PULSE | {"let": {"v": "b + abs(x - b)"}}
PACED = CELL | {"t": 2030, "events": {"beat": {"at": [2001], "set": {"a": 0.5}}}}
# u = sin t; the run ends between two spikes or during one
SPIKES = make_job("v'' = b - v", {"v": "b", "v'": "100*gain"}, 20)
# u = 2 - 2 exp(-t), which is reset at 1
NEURON = make_job(
    "v' = b + 2*gain - v",
    {"v": "b"},
    10,
    events={"spike": {"when": "(v - b)/gain > 1", "set": {"v": "b"}}},
)


def cross_step(level):
    """The time at which the step response first reaches the level, or falls back to it above 1."""

    def distance(t):
        return 1 - exp(-0.6 * t) * (np.cos(0.8 * t) + 0.75 * np.sin(0.8 * t)) - level

    return brentq(distance, 1.25 * pi, 0 if level < 1 else 2.5 * pi, xtol=1e-14)


def cross_pulse(fraction):
    """The two times at which the pulse has this fraction of its height."""
    return [-lambertw(-fraction / np.e, branch).real for branch in (0, -1)]


CASES = {
    "overshoot": [(STEP, exp(-0.75 * pi))],
    "rise time": [(STEP, cross_step(0.9) - cross_step(0.1))],
    "settling time": [(STEP, cross_step(1.02))],
    "amplitude": [(DRIVEN, abs(GAIN) / np.sqrt(5))],
    "period": [(DRIVEN, pi)],
    "period of a decaying oscillation": [(RINGING, pi)],
    "phase lag": [(DRIVEN, np.arctan2(2 * GAIN, GAIN))],
    "Fourier amplitude": [(DRIVEN, abs(GAIN) / np.sqrt(5))],
    "energy drift": [(PULSE | {"let": {"E": "x"}}, abs(GAIN) / np.e)],
    "FWHM": [(PULSE, np.ptp(cross_pulse(0.5))), (GAUSSIAN, 2 * np.sqrt(log(2)))],
    "firing rate": [(SPIKES, 1 / (2 * pi))],
    "f-I curve": [(SPIKES, 1 / (2 * pi)), (CELL, 0)],
    "rate of an event": [(NEURON, 1 / log(2))],
    "APD90": [(CELL, np.ptp(cross_pulse(0.1)))],
    "APD90 of the last beat": [(PACED, np.ptp(cross_pulse(0.1)))],
    "AUC": [(CONCENTRATION, abs(GAIN) * (1 - 13 * exp(-12)))],
    "Cmax": [(CONCENTRATION, abs(GAIN) / np.e)],
    "Tmax": [(CONCENTRATION, 1)],
    "half-life": [(CONCENTRATION, cross_pulse(0.5)[1] - 1)],
    "terminal half-life": [(ELIMINATION, log(2) * 12 / 11)],
    "terminal half-life with a baseline": [(PULSE, log(2) * 12 / 11)],
}


class CommonQuantities(unittest.TestCase):
    def test_each_formula(self):
        for name, formula in FORMULAS.items():
            for job, true in CASES[name]:
                with self.subTest(name), warnings.catch_warnings(action="error"):
                    chart = all_methods.solve(job, output=formula)
                    assert_covers(chart, true, 1e-4, rtol=1e-13)

    def test_no_formula_of_the_page_is_untested(self):
        self.assertEqual(FORMULAS.keys(), CASES.keys())
        prose = re.sub(r"(?s)```.*?```", "", PAGE)
        calls = [x for x in re.findall(r"`(.*?)`", prose) if "(" in x]
        self.assertCountEqual(calls, [*FORMULAS.values(), f"let={DISTANCE}"])
        for output in re.findall(r"""output=(\{.*?\}|".*?")""", PAGE):
            formulas = ast.literal_eval(output)
            formulas = [formulas] if isinstance(formulas, str) else formulas.values()
            self.assertLessEqual(set(formulas), set(FORMULAS.values()))

    def test_the_hints_have_the_same_formulas(self):
        job = PULSE | {"let": {"c": "x"}}
        for name, call in (
            ("overshoot", "overshoot(x)"),
            ("rise time", "rise_time(x)"),
            ("settling time", "settling_time(x)"),
            ("FWHM", "fwhm(x)"),
            ("half-life", "half_life(c)"),
        ):
            with self.assertRaisesRegex(hs.JobError, re.escape(f"write {FORMULAS[name]}")):
                hs.solve(job, output=call)


if __name__ == "__main__":
    unittest.main()
