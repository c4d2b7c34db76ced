"""Solutions that start at a singularity of their series, or pass one."""

import itertools
import unittest

import all_methods
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less
from scipy.integrate import quad
from scipy.optimize import brentq
from true_values import assert_covers, system

DONE = 1


class PowerCascade(unittest.TestCase):
    """Each state is the integral of a power of the one before. All start from zero, and the later
    ones stay below the smallest double for a while."""

    def check(self, exponent, n, /, **axis):
        equations = ["a' = 1", *(f"{y}' = {x}^{exponent}" for x, y in ("ab", "bc", "cd"))]
        factor, power = 1, 1
        for _ in range(3):
            factor, power = factor**n / (n * power + 1), n * power + 1
        start = dict.fromkeys("abcd", 0)
        chart = all_methods.solve(equations, start=start, t=2, output={"F": "d(2)"}, **axis)
        true = factor * 2**power
        assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-14 * true)
        assert_array_less(chart.error["F"], 1e-8 * true)
        assert_array_equal(chart.status, DONE)

    def test_swept_exponents(self):
        n = np.linspace(1.2, 4.8, 10)
        self.check("n", n, n=n)

    def test_constant_exponents(self):
        for n in 1.5, 2.5, 4.5:
            with self.subTest(n):
                self.check(n, n)


class SeriesWithGaps(unittest.TestCase):
    """At s = 0, the series of a Hill function of s has only every n-th term."""

    K = np.geomspace(0.002, 0.8, 7)

    def check(self, true, first, output, equation="y' = 0", t=2, **job):
        start = {"s": first, "y": 0}
        chart = all_methods.solve(
            ["s' = 1", equation], start=start, t=t, K=self.K, output={"F": output}, **job
        )
        assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-14)
        assert_array_less(chart.error["F"], 1e-7)

    def test_events_and_switches(self):
        for n, first in itertools.product((4, 5, 30), (0, 2e-11, -0.7)):
            with self.subTest(n=n, first=first):
                condition = f"max(s, 0)^{n}/(K^{n} + max(s, 0)^{n}) > 0.4"
                time = self.K * (2 / 3) ** (1 / n) - first
                self.check(time, first, "end", events={"e": {"when": condition, "stop": True}})
                self.check(2 - time, first, "y(2)", f"y' = ({condition})")

    def test_an_event_after_an_invisible_or_a_diverging_start(self):
        for condition, time in (
            ("sqrt(1 + y^5) > 1 + K", (self.K * (2 + self.K)) ** (1 / 30)),
            ("s^4/(1 + s^4) > K", (self.K / (1 - self.K)) ** 0.25),
        ):
            with self.subTest(condition):
                events = {"e": {"when": condition, "stop": True}}
                self.check(time, 0, "end", "y' = 6*s^5", t=1000, events=events)

    def test_reductions(self):
        for n, first in itertools.product((3, 5, 30), (0, 2e-11)):
            with self.subTest(n=n, first=first):
                true = 1 / (1 + (self.K / (2 + first)) ** n)
                self.check(true, first, f"max(s^{n}/(K^{n} + s^{n}))")

    def test_a_narrow_dip_is_no_removable_singularity(self):
        """The area of the dip is K pi / (4 sin(pi / 8)), less its tails."""
        tails = [
            sum(
                quad(lambda x: 1 / (1 + x**8), end / k, np.inf, epsabs=1e-15)[0]
                for end in (0.7, 1.3)
            )
            for k in self.K
        ]
        true = 2 - self.K * (np.pi / (4 * np.sin(np.pi / 8)) - np.array(tails))
        self.check(true, -0.7, "2*mean(s^8/(K^8 + s^8))")
        self.check(3 * true, -0.7, "y(2)", "y' = 3*s^8/(s^8 + K^8)")
        self.check(true, -0.7, "2*mean(s^8/(K^8*(1 + y) + s^8))")


class Photolysis(unittest.TestCase):
    def test_a_rate_that_overflows_beyond_its_branch(self):
        """At sunset the sine may be slightly negative before the branch changes."""
        k = np.linspace(1, 8, 8)
        chart = all_methods.solve(
            "x' = -x/1e4",
            let={"s": "sin(pi*t/43200)", "J": "where(s > 0, exp(-k/s), 0)"},
            start={"x": 1},
            t=3 * 86400,
            k=k,
            output={"average": "mean(J)", "peak": "max(J)"},
        )
        rates = (lambda t, c=c: np.exp(-c / np.sin(t)) / (2 * np.pi) for c in k)
        mean = np.array([quad(rate, 0, np.pi, epsabs=0, epsrel=1e-13)[0] for rate in rates])
        for name, true in ("average", mean), ("peak", np.exp(-k)):
            assert_array_less(abs(chart[name] - true), chart.error[name] + 1e-14 * true)
            assert_array_less(chart.error[name], 1e-8 * true)


class PoleInAState(unittest.TestCase):
    def solve(self, rate, output, t=1, **keys):
        return all_methods.solve_quietly(system(f"x' = {rate}", {"x": 0}, t, output, **keys))

    def test_layers_that_grow_from_nothing(self):
        infiltration = brentq(lambda x: x - 2 * np.log(1 + x / 2) - 1, 0.1, 9, xtol=1e-15)
        for rate, true in [
            ("1 + 2/x", infiltration),
            ("1/x^2", 3 ** (1 / 3)),
            ("x*sqrt(0.3/x^3 + 0.7)", (3 / 7 * np.sinh(1.5 * 0.7**0.5) ** 2) ** (1 / 3)),
        ]:
            with self.subTest(rate):
                assert_covers(self.solve(rate, "x(1)"), true, 1e-9, slack=1e-15)

    def test_outputs_scales_and_initial_times(self):
        k, t = np.array([1e-12, 1, 1e12]), np.array([0, 1e-20, 0.5, 1])
        true = np.sqrt(2 * np.outer(k, t))
        assert_covers(self.solve("k/x", "x", t, grid={"k": k}), true, 1e-9 * true[:, -1:])
        assert_covers(self.solve("k/x", "diff(x(1), k)", grid={"k": [2]}), 0.5, 1e-9)
        assert_covers(self.solve("1/x", "x(end)", [5, 7]), 2, 1e-9)
        assert_covers(self.solve("-1/x", "x(end)", [0, -2]), 2, 1e-9)

    def test_what_has_no_value(self):
        for rate, output in ("-1/x", "x(1)"), ("1/x", "integral(1/x^2)"), ("-x*log(x)", "x(1)"):
            with self.subTest(rate):
                self.assertTrue(np.isnan(self.solve(rate, output)["F"]))


class Onset(unittest.TestCase):
    """Forces of a second-order equation whose series vanish where they begin."""

    def check(self, text, force, width):
        """The force begins at t = 2."""
        joints = width * np.geomspace(0.1, 1 / width, 30)[:-1]
        response = quad(lambda s: force(s) * np.sin(1 - s), 0, 1, points=joints, limit=200)[0]
        job = {"equations": f"z'' = -z + where(t > 2, {text}, 0)", "t": 3, "output": {"o": "z(3)"}}
        for z, tolerance in (0, 1e-3), (0, 1e-9), (1, 1e-3), (1, 1e-11):
            with self.subTest(text, z=z, tolerance=tolerance):
                chart = all_methods.solve(start={"z": z, "z'": 0}, tolerance=tolerance, **job)
                error = abs(chart["o"] - response - z * np.cos(3))
                assert_array_less(error, chart.error["o"] + 1e-13)
                assert_array_equal(chart.status, DONE)

    def test_steep_hill_functions(self):
        for n, k in (12, 1e-4), (20, 1e-4), (30, 0.1):
            text = f"(t - 2)^{n}/({k}^{n} + (t - 2)^{n})"
            self.check(text, lambda s, n=n, k=k: s**n / (k**n + s**n), k)

    def test_a_start_on_a_switch(self):
        job = {"start": {"z": 0, "z'": 1}, "t": 1, "tolerance": 1e-3, "output": {"o": "z(1)"}}
        hill = "0.1*z^20/(0.01^20 + z^20)"
        kink, smooth = (all_methods.solve(f"z'' = {hill} - {z}", **job) for z in ("abs(z)", "z"))
        assert_covers(kink, smooth["o"], name="o", slack=smooth.error["o"])

    def test_an_exponent_that_is_undefined_before(self):
        self.check("exp(-1/sqrt(t - 2))", lambda s: np.exp(-1 / np.sqrt(s)), 0.01)


if __name__ == "__main__":
    unittest.main()
