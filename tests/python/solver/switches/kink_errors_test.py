"""The errors of Taylor and Radau steps hold where the solution stays within its error of a kink."""

import itertools
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_less
from scipy.optimize import brentq
from scipy.special import beta
from true_values import assert_covers

RAMPS = ["max(m, 0)", "where(m > 0, m, 0)", "(m + abs(m))/2", "(-min(-m, 0))"]


def solve(equations, output, **keys):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        chart = hs.solve(equations, output={"F": output}, solver="taylor", threads=1, **keys)
    return chart["F"], chart.error["F"]


class Grazing(unittest.TestCase):
    def test_peaks_that_barely_pass_a_kink(self):
        depth = np.geomspace(1e-12, 1e-7, 41)
        keys = {"start": {"x": 0, "u": 1, "z": 0}, "let": {"m": "x - 1 + d"}, "t": 10, "d": depth}
        forms = [(ramp, 1) for ramp in RAMPS] + [(RAMPS[0], 1.5), (RAMPS[0], 2)]
        for (ramp, power), tolerance in itertools.product(forms, [1e-3, 1e-5, 1e-8]):
            with self.subTest(ramp, power=power, tolerance=tolerance):
                equations = ["x' = u", "u' = -x", f"z' = 100*({ramp})^{power}"]
                value, error = solve(equations, "z(end)", tolerance=tolerance, **keys)
                true = 200 * depth**power * np.sqrt(2 * depth) * beta(0.5, power + 1)
                assert_array_less(abs(value - true), error + depth * true)
                assert_array_less(error, tolerance)

    def test_roots_of_ramps_that_are_a_few_rounding_errors_high(self):
        depth = np.geomspace(1e-15, 1e-11, 60)
        keys = {"start": {"x": 0, "u": 1, "z": 0}, "t": 10, "d": depth}
        for power in 0.5, 1.5:
            equations = ["x' = u", "u' = -x", f"z' = max(x - 1 + d, 0)^{power}"]
            value, error = solve(equations, "z(end)", **keys)
            true = 2 * depth**power * np.sqrt(2 * depth) * beta(0.5, power + 1)
            assert_array_less(abs(value - true), error)
            self.assertLess(np.median(error), 1e-9)

    def test_a_peak_detector_keeps_small_errors(self):
        equations = ["x' = u", "u' = -x", "z' = K*max(x - z, 0)"]
        keys = {"start": {"x": 0, "u": 1, "z": 1}, "t": 600, "K": np.geomspace(1, 1e8, 9)}
        value, error = solve(equations, "z(end)", tolerance=1e-5, **keys)
        assert_array_less(abs(value - 1), error)
        assert_array_less(error, 1e-4)


def rectify(rate, p, loss, times):
    """Returns the solution of x' = rate max(sin(p t) - x, 0) - loss x from x = 1/2."""
    lag = (loss + 1j * p) / (rate + loss + 1j * p)
    x, off, held = np.empty_like(times), 0, 0.5

    def find_gap(t):
        return held * np.exp(loss * (off - t)) - np.sin(p * t)

    for phase in np.arange(0, p * times[-1] + 2 * np.pi, 2 * np.pi):
        on = brentq(find_gap, phase / p, (phase + np.pi / 2) / p, xtol=1e-15)
        x[times >= off] = held * np.exp(loss * (off - times[times >= off]))
        t = times[times >= on]
        transient = (lag * np.exp(1j * p * on)).imag * np.exp((rate + loss) * (on - t))
        x[times >= on] = ((1 - lag) * np.exp(1j * p * t)).imag + transient
        off = (phase + np.pi - np.angle(lag)) / p
        held = np.sin(p * off)
    return x


class Rectifiers(unittest.TestCase):
    def check(self, equations, start, output="x"):
        times, frequencies = np.linspace(0, 10, 41), np.linspace(0.7, 2.5, 12)
        keys = {"start": start, "t": times, "let": {"m": "sin(p*t) - x"}}
        for rate in 1e3, 1e7, 1e9, 1e10:
            true = np.array([rectify(rate, p, 0.1, times) for p in frequencies])
            for tolerance, points in itertools.product([1e-3, 1e-5, 1e-7, 1e-9], [slice(None), 3]):
                with self.subTest(equations[0], K=rate, tolerance=tolerance, points=points):
                    p = frequencies[points]
                    value, error = solve(
                        equations, output, K=rate, p=p, tolerance=tolerance, **keys
                    )
                    assert_array_less(abs(value - true[points]), error + 2e-15)
                    if "abs" not in equations[0] or rate < 1e9:  # K magnifies its cancellation
                        assert_array_less(error, 2 * tolerance + 1e-13 * rate)

    def test_spellings_of_an_ideal_diode(self):
        for ramp in RAMPS:
            self.check([f"x' = K*{ramp} - x/10"], {"x": 0.5})

    def test_exits_that_rounding_errors_hide(self):
        times, frequencies = np.linspace(0, 10, 401), np.linspace(0.7, 2.5, 12)
        keys = {"start": {"x": 0.5}, "t": times, "p": frequencies, "tolerance": 1e-5}
        for rate in 1e12, 1e13, 1e14, 1e16, 1e18:
            with self.subTest(K=rate):
                value, error = solve("x' = K*max(sin(p*t) - x, 0) - x/10", "x", K=rate, **keys)
                true = np.array([rectify(rate, p, 0.1, times) for p in frequencies])
                self.assertFalse(np.any(abs(value - true) > error + 2e-15))
                assert_array_less(error[:, times < 0.15], 1e-5)

    def test_a_stiff_branch_does_not_erase_a_large_error(self):
        times, frequencies = np.linspace(0, 10, 401), np.linspace(0.7, 2.5, 12)
        keys = {"start": {"x": 0.5, "q": 0.5}, "t": times, "p": frequencies, "tolerance": 1e-3}
        keys |= {"let": {"m": "sin(p*t) - x"}, "max_steps": 5000}
        for ramp, duty, rate in itertools.product(RAMPS, ["0", "(m > 0)"], [1e14, 1e15, 1e18]):
            with self.subTest(ramp, duty=duty, K=rate):
                value, error = solve([f"x' = K*{ramp} - x/10", f"q' = {duty}"], "x", K=rate, **keys)
                true = np.array([rectify(rate, p, 0.1, times) for p in frequencies])
                self.assertFalse(np.any(abs(value - true) > error + 2e-15))

    def test_errors_hold_close_to_entries_and_exits(self):
        times, frequencies = np.linspace(0, 10, 20001), np.linspace(0.7, 2.5, 12)
        equations = ["x' = K*max(s - x, 0) - x/10", "s' = p*c", "c' = -p*s"]
        keys = {"start": {"x": 0.5, "s": 0, "c": 1}, "t": times, "p": frequencies}
        for rate, useful_share in (1e12, 1), (1e13, 0.5):
            value, error = solve(equations, "x", K=rate, tolerance=1e-3, **keys)
            true = np.array([rectify(rate, p, 0.1, times) for p in frequencies])
            assert_covers((value, error), true, np.inf, slack=4e-15)
            self.assertGreaterEqual(np.mean(error < 0.05), useful_share)

    def test_a_solution_that_follows_its_kink_keeps_its_errors(self):
        p = np.linspace(0.7, 2.5, 24)
        for rate in 1e10, 1e12:
            keys = {"start": {"x": -1}, "t": 10, "p": p, "K": rate, "tolerance": 1e-7}
            value, error = solve("x' = p*cos(p*t) + K*max(sin(p*t) - x, 0)", "x(end)", **keys)
            assert_array_less(abs(value - np.sin(10 * p)), error + 2e-15)
            assert_array_less(error, 0.05)

    def test_a_diode_that_also_switches_a_clock(self):
        times, frequencies = np.linspace(0, 10, 41), np.linspace(0.7, 2.5, 12)
        equations = ["x' = K*max(sin(p*t) - x, 0) - x/10", "q' = where(sin(p*t) > x, 1, 0)"]
        equations += [f"y{i}' = K*(x^2 - y{i}*(1 + y{i}))" for i in range(8)]
        start = {"x": 0.5, "q": 0.5} | {f"y{i}": 0.1 for i in range(8)}
        keys = {"start": start, "t": times, "p": frequencies, "K": 1e8, "tolerance": 1e-5}
        value, error = solve(equations, "x", **keys)
        true = np.array([rectify(1e8, p, 0.1, times) for p in frequencies])
        assert_array_less(abs(value - true), error + 2e-15)
        self.assertGreaterEqual(np.isfinite(error[:, -1]).sum(), 9)

    def test_an_overdamped_contact_is_released(self):
        """The inertia changes the solution by about 1/K. At K = 1e10, the residual of a release
        gives about one point in 300 an infinite error, and rounding decides which."""
        times, frequencies = np.linspace(0, 10, 41), np.linspace(0.7, 2.5, 12)
        equations = ["x' = v", "v' = 10*K*(K*max(sin(p*t) - x, 0) - x/10 - v)"]
        keys = {"start": {"x": 0.5, "v": 0}, "t": times, "p": frequencies, "tolerance": 1e-5}
        for rate, lost_max in (1e8, 0), (1e10, 1):
            value, error = solve(equations, "x", K=rate, **keys)
            true = np.array([rectify(rate, p, 0.1, times) for p in frequencies])
            assert_covers(
                (value, np.where(np.isinf(error), 1e-4, error)), true, 1e-4, slack=1 / rate
            )
            self.assertLessEqual(np.isinf(error).any(axis=1).sum(), lost_max)

    def test_steps_that_pass_over_the_transient_of_the_diode(self):
        """Other stiff states keep the steps implicit. The charge q equals x."""
        equations = ["x' = K*max(m, 0) - x/10"]
        equations += [f"y{i}' = K*(x^2 - y{i}*(1 + y{i}))" for i in range(8)]
        start = {"x": 0.5} | {f"y{i}": 0.1 for i in range(8)}
        self.check(equations, start)
        self.check([*equations, "q' = K*max(m, 0) - q/10"], start | {"q": 0.5}, "q")


if __name__ == "__main__":
    unittest.main()
