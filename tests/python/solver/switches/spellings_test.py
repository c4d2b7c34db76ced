"""Equivalent spellings of a function give equal statuses and values, with small errors."""

import re
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from true_values import assert_all_done, assert_covers

# Each row has spellings of one function that rises for x > 0.
RISING = [
    ("log(1 + x)", "log1p(x)", "log2(1 + x)*log(2)", "log10(1 + x)*log(10)"),
    ("exp(x) - 1", "expm1(x)", "exp2(x/log(2)) - 1", "e^x - 1"),
    ("2^x", "exp2(x)", "exp(x*log(2))"),
    ("x^3", "pow(x, 3)", "cbrt(x)^9"),
    ("sqrt(x)", "x^0.5", "cbrt(x)^1.5"),
    ("tanh(x)", "1 - 2/(1 + exp(2*x))"),
    ("atan(x)", "pi/2 - atan(1/x)"),
    ("erf(x)", "1 - erfc(x)"),
    ("asinh(sinh(x))", "atanh(tanh(x))", "x"),
    ("asin(x/99)", "pi/2 - acos(x/99)"),
    ("acosh(1 + x)", "2*asinh(sqrt(x/2))"),
]
# Each of these holds where abs(x) > 1.
OUTSIDE = (
    *("abs(x) > 1", "x^2 > 1", "x*x > 1", "x^4 > 1", "sqrt(x^2) > 1", "(x - 1)*(x + 1) > 0"),
    *("max(x, -x) > 1", "hypot(x, 1) > sqrt(2)", "cosh(x) > cosh(1)", "exp(-x^2) < 1/e"),
    *("sech(x) < sech(1)", "1 - k*x^2 < 1 - k", "x > 1 or x < -1"),
)
POSITIVE = "exp(x)", "exp2(x)", "cosh(x)", "erfc(x)", "2 + atan(x)", "2 + erf(x)", "hypot(1, x)"


def respell(function):
    """Returns a function of x as one of s."""
    return re.sub(r"\bx\b", "s", function)


def solve(*equations, **job):
    return hs.solve(*equations, threads=1, **job)


class Spellings(unittest.TestCase):
    def test_a_stop_that_holds_at_the_start(self):
        for f in (f for row in RISING for f in row):
            stop = {"e": {"when": "f(x) > f(1)", "stop": True}}
            job = {
                "start": {"x": "x0"},
                "x0": [0.5, 2],
                "t": 3,
                "events": stop,
                "output": {"F": "end"},
            }
            with self.subTest(f):
                assert_all_done(
                    solve("x' = x/2", let={"f(s)": respell(f)}, **job), [np.log(4), 0], 1e-9
                )

    def stop_at(self, when, rate, t=3):
        stop = {"e": {"when": when, "stop": True}}
        job = {"start": {"x": "x0"}, "x0": [-2, 0.5, 2], "t": t, "output": {"F": "end"}}
        return solve(f"x' = k*{rate}", events=stop, k=1, **job)

    def test_a_stop_outside_an_interval(self):
        for when in OUTSIDE:
            with self.subTest(when):
                assert_all_done(self.stop_at(when, "x/2"), [0, np.log(4), 0], 1e-9)
                assert_all_done(self.stop_at(when, "-x/2"), [0, 3, 0], 1e-9)
                assert_all_done(self.stop_at(when, "-x/2", -3), [0, -np.log(4), 0], 1e-9)

    def test_a_stop_within_an_interval(self):
        for when in OUTSIDE:
            with self.subTest(when):
                assert_all_done(self.stop_at(f"not ({when})", "-1"), [3, 0, 1], 1e-9)

    def test_a_stop_is_ambiguous_if_the_solution_may_reach_its_other_side(self):
        for when in OUTSIDE[:-1]:
            with self.subTest(when), self.assertWarnsRegex(hs.PointsWarning, "at_start"):
                assert_array_equal(self.stop_at(when, "-1")["F"].round(9), [0, 1.5, np.nan])

    def test_extrema_crossings_and_means(self):
        outputs = {"F": "max(f(x))", "time": "first(f(x) > f(1.5))", "mean": "mean(f(x))"}
        job = {"start": {"x": 1, "x'": 0.8}, "t": 5, "output": outputs}
        for row in RISING:
            first, *others = (solve("x'' = 1 - x", let={"f(s)": respell(f)}, **job) for f in row)
            for f, chart in zip(row[1:], others, strict=True):
                for name in outputs:
                    with self.subTest(f, output=name):
                        error = first.error[name] + 1e-14
                        assert_all_done(chart, first[name], 1e-10, name=name, slack=error)

    def test_friction_with_a_factor_or_a_function_that_keeps_the_sign(self):
        odd = "tanh", "atan", "erf", "sinh", "asinh", "expm1", "cbrt"
        for v in [f"{f}(x')" for f in odd] + [f"x'*({f})" for f in POSITIVE]:
            equation = f"x'' = -x - 0.2*sign(x') - 0.1*sign({v})"
            with self.subTest(v):
                chart = solve(equation, start={"x": 1, "x'": 0}, t=9, output="x(end)")
                assert_all_done(chart, -0.2, 1e-9)


class Touches(unittest.TestCase):
    def pass_level(self, jump):
        """The function touches its level at a single point, so the rate is k almost everywhere."""
        return solve(f"x' = k - 2*{jump}", start={"x": 0.1}, k=[1, 0.9], t=2.5, output="x(2.5)")

    def test_a_staircase_whose_range_is_evident(self):
        for f in "sin(x)", "sin(x)^2", "sin(x)*sin(x)", "sin(x)^3", "sqrt(sin(x))", "sech(x - 1)":
            with self.subTest(f):
                assert_all_done(self.pass_level(f"floor({f})"), [2.6, 2.35], 1e-9)

    def test_any_other_touch_gets_its_value_or_an_infinite_error(self):
        for jump in "floor(2*sin(x/2)*cos(x/2))", "(2*sin(x/2)*cos(x/2) >= 1)", "(sin(x) > 1)":
            with self.subTest(jump), warnings.catch_warnings(action="ignore"):
                assert_covers(self.pass_level(jump), [2.6, 2.35], np.inf)

    def test_a_level_on_which_a_function_stays_holds_the_solution(self):
        chart = self.pass_level("floor(min(x, 1))")
        assert_array_equal(chart["F"].round(9), 1)

    def test_a_drive_of_hills_equation(self):
        job = {"start": {"z": 1, "z'": 0}, "t": 10, "output": "z(10)"}
        job |= {"a": np.linspace(1, 2, 30), "q": np.linspace(0, 1, 30)}
        true = solve("z'' + (a + q*cos(t))*z = 0", **job)["F"]
        for f in "sin(t)^2", "sin(t)^3", "sin(t)^4", "exp(sin(t) - 1)":
            with self.subTest(f):
                chart = solve(f"z'' + (a + q*(cos(t) + ({f} >= 1)))*z = 0", **job)
                assert_all_done(chart, true, 1e-9, slack=1e-11)


if __name__ == "__main__":
    unittest.main()
