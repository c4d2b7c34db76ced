"""Compares `steady` with `after` against a transient that is 30 times longer.

All families are multistable. An attractor is identified by the extremes of one signal.
JUDGE_NUMBERS is the total number of points, and JUDGE_SEED selects others.
"""

import os
import unittest
import warnings
from typing import NamedTuple

import hillsweep as hs
import numpy as np

DONE = 1
NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "320"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))


class Family(NamedTuple):
    job: dict
    section: str | None
    signal: str
    ranges: dict  # of the parameters, among them T, the value of "after"


def oscillator(equation, **keys):
    return {"equations": equation, "start": {"x": "a", "x'": "b"}, **keys}


PENDULUM = oscillator("x'' + c*x' + sin(x) = F")
PENDULUM_RANGES = {"c": (0.05, 0.4), "F": (0.1, 0.95), "a": (-3, 3), "b": (-3, 3), "T": (30, 200)}
MORRIS_LECAR = {
    "equations": [
        "20*V' = I - 2.2*(1 + tanh((V + 1.2)/18))*(V - 120) - 8*w*(V + 84) - 2*(V + 60)",
        "w' = 0.04*((1 + tanh((V - 2)/30))/2 - w)*cosh((V - 2)/60)",
    ],
    "start": {"V": "a", "w": "b"},
}
MORRIS_LECAR_RANGES = {"I": (86, 93), "a": (-35, -20), "b": (0.1, 0.16), "T": (300, 900)}
HODGKIN_HUXLEY = {
    "equations": [
        "V' = I - 120*m^3*h*(V - 50) - 36*n^4*(V + 77) - 0.3*(V + 54.4)",
        "m' = 0.1*(V + 40)/(1 - exp(-(V + 40)/10))*(1 - m) - 4*exp(-(V + 65)/18)*m",
        "h' = 0.07*exp(-(V + 65)/20)*(1 - h) - h/(1 + exp(-(V + 35)/10))",
        "n' = 0.01*(V + 55)/(1 - exp(-(V + 55)/10))*(1 - n) - 0.125*exp(-(V + 65)/80)*n",
    ],
    "start": {"V": "a", "m": 0.08, "h": 0.45, "n": "b"},
}
LORENZ = {
    "equations": ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"],
    "start": {"x": "a", "y": "a", "z": "b"},
}
IMPACT = {"hit": {"when": "x > s", "set": {"x'": "-0.8*x'"}}}
FAMILIES = {
    "resting pendulum": Family(PENDULUM, None, "x", PENDULUM_RANGES),
    "rotating pendulum": Family(PENDULUM, "sin(x) > 0", "x'", PENDULUM_RANGES),
    "driven pendulum": Family(
        oscillator("x'' + 0.2*x' + sin(x) = 0.1 + F*cos(w*t)"),
        "period",
        "x'",
        {"F": (0.3, 1.5), "w": (0.6, 1.2), "a": (-3, 3), "b": (-2, 2), "T": (100, 300)},
    ),
    "resting Morris-Lecar": Family(MORRIS_LECAR, None, "V", MORRIS_LECAR_RANGES),
    "firing Morris-Lecar": Family(MORRIS_LECAR, "V > -20", "V", MORRIS_LECAR_RANGES),
    "Hodgkin-Huxley": Family(
        HODGKIN_HUXLEY, None, "V", {"I": (6, 9), "a": (-65, -57), "b": (0.36, 0.4), "T": (30, 80)}
    ),
    "impact oscillator": Family(
        oscillator("x'' + 0.04*x' + x = cos(w*t)", events=IMPACT),
        "period",
        "x",
        {"s": (0.1, 0.3), "w": (2.6, 3.4), "a": (-1.5, 0), "b": (-0.5, 0.5), "T": (50, 400)},
    ),
    "hardening Duffing": Family(
        oscillator("x'' + c*x' + x + x^3 = 0.3*cos(w*t)"),
        "period",
        "x",
        {"c": (0.02, 0.1), "w": (1.2, 2), "a": (-2, 2), "b": (-2, 2), "T": (50, 200)},
    ),
    "double-well Duffing": Family(
        oscillator("x'' + 0.25*x' - x + x^3 = F*cos(w*t)"),
        "period",
        "x",
        {"F": (0.1, 0.4), "w": (0.9, 1.3), "a": (-2, 2), "b": (-1, 1), "T": (50, 200)},
    ),
    "Lorenz": Family(
        LORENZ, None, "x", {"r": (18, 24.6), "a": (-12, 12), "b": (10, 35), "T": (30, 100)}
    ),
}


def solve_extremes(family, points, template, **keys):
    output = {f: template.format(f=f, x=family.signal) for f in ("min", "max")}
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        chart = hs.solve(family.job | keys, points=points, output=output, threads=1)
    return np.array([chart["min"], chart["max"]]), chart.status


def search(family, points):
    steady = {"after": "T"} | ({"section": family.section} if family.section else {})
    return solve_extremes(family, points, "{f}({x})" if family.section else "{x}(0)", steady=steady)


def integrate(family, points):
    keys = {"t": "30*T", "tolerance": 1e-13, "error_control": "local"}
    return solve_extremes(family, points, "{f}({x}, t > 27*T)", **keys)[0]


def draw_points(name):
    random = np.random.default_rng([SEED, list(FAMILIES).index(name)])
    count = NUMBERS // len(FAMILIES)
    return {key: random.uniform(*ends, count) for key, ends in FAMILIES[name].ranges.items()}


def agree(found, reference):
    return (abs(found - reference) <= 1e-3 * (1 + abs(reference))).all(axis=0)


class Attractors(unittest.TestCase):
    def test_no_other_attractor_is_done(self):
        for name, family in FAMILIES.items():
            with self.subTest(name):
                points = draw_points(name)
                found, status = search(family, points)
                is_done = status == DONE
                self.assertGreater(is_done.mean(), 0.1)
                done = {key: x[is_done] for key, x in points.items()}
                wrong = np.flatnonzero(~agree(found[:, is_done], integrate(family, done)))
                print(f"{name}: {is_done.sum()} of {is_done.size} done, {wrong.size} wrong")
                self.assertEqual([{key: x[k] for key, x in done.items()} for k in wrong], [])


if __name__ == "__main__":
    unittest.main()
