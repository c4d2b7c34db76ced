"""A table whose argument is piecewise affine in t has its knots at known times."""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from true_values import assert_covers
from work import solve_and_count

# The table is exactly this formula on [0, 2], and has different values at its ends.
FORMULA = "(1 + 0.5*({0}) + abs(({0}) - 0.75))"
KNOTS = np.arange(33) / 16
TABLE = {
    "x": KNOTS.tolist(),
    "values": (1 + 0.5 * KNOTS + abs(KNOTS - 0.75)).tolist(),
    "interpolation": "linear",
}
ARGUMENTS = (
    "mod(w*t, 2)",
    "mod(t + w, 1.3)",
    "2*mod(t, w)/w",
    "2 - mod(-w*t, 2)",
    "-mod(t, -w)",
    "0.3 + mod(t - 0.3*w, 1.7)",
    "2*(w*t - floor(w*t))",
    "ceil(w*t) - w*t",
    "2*abs(mod(w*t, 2) - 1)",
    "min(w*t/3, 2)",
    "mod(max(t - w, 0), 2)",
    "where(mod(t, 3) < w, mod(t, 3), 0.5)",
    "mod(t, 1) + (t > 2.3*w)",
)


def solve(solver, equations, **keywords):
    table = {"data": {"W": TABLE}} if "W(" in str([equations, keywords]) else {}
    job = {"start": {"x": 0.5}, "t": 9.1, "w": [0.7, 1, 1.9], "output": "x(end)"}
    return solver(equations, **job | table | keywords)


class PiecewiseArgument(unittest.TestCase):
    def check(self, template, argument, output="x(end)", **keywords):
        table, formula = (
            {"equations": template.format(term), "output": output.format(term)} | keywords
            for term in (f"W({argument})", FORMULA.format(argument))
        )
        chart = solve(all_methods.solve, **table)
        true = solve(hs.solve, **formula | {"tolerance": 1e-12})
        assert_covers(chart, true["F"], 1e-7, slack=true.error["F"])

    def test_spellings(self):
        for argument in ARGUMENTS:
            with self.subTest(argument):
                self.check("x' = {}*x - x^2", argument)

    def test_other_features(self):
        kicks = {"kick": {"every": 2, "set": {"x": "x + 0.25"}}}
        for template, keywords in (
            ("x' = 1e5*({} - x^3)", {"tolerance": 1e-8}),
            ("x' = max({}, 1.7) - x^2", {}),
            ("x' = 2*sign({} - x)", {}),
            ("x' = {}*(mod(w*t, 2) < 1) - x^2", {}),
            ("x' = {} - x^2", {"events": kicks}),
            ("x' = {} - x^2", {"output": "mean({}*x)"}),
            ("x' = {} - x^2", {"output": "max({}*x)"}),
            ("x' = {} - x^2", {"t": [-7.3, 3.1]}),
        ):
            with self.subTest(template, **keywords):
                self.check(template, "mod(w*t, 2)", **keywords)

    def test_a_derivative(self):
        self.check("x' = w*{} - x^2", "mod(t, 2)", "diff(x(end), w)")

    def test_a_late_span_stays_within_the_table(self):
        start = 1e6 + 0.125
        chart = solve(hs.solve, "x' = W(2*mod(t, w)/w)", t=[start, start + 21], w=[0.7, 0.3, 2.1])
        assert_covers(chart, 0.5 + 21 * 2.03125, 1e-5)

    def test_a_sawtooth(self):
        saw = {"W": {"x": [0, 1, 2], "values": [0, 1, 2], "interpolation": "linear"}}
        chart = solve(hs.solve, "x' = W(mod(w*t, 2))", data=saw, start={"x": 0}, t=10.5, w=[1, 2])
        assert_covers(chart, np.array([10.125, 10.25]), 1e-12)

    def test_each_knot_takes_one_step(self):
        for argument in "mod(w*t, 2)", "2*abs(mod(w*t/2, 2) - 1)":
            _, work = solve(solve_and_count, f"x' = W({argument})*x - x^2", t=20, w=[1])
            self.assertLess(work["taylor"].steps, 1.05 * 20 * 16)

    def test_an_argument_beyond_the_table_fails_its_point(self):
        for rate in "W(mod(t, w))", "max(W(mod(t, w)), 9)":
            with self.subTest(rate), warnings.catch_warnings(record=True, action="always") as seen:
                chart = solve(hs.solve, f"x' = {rate} - x^2", w=[2, 2.5])
                self.assertEqual(np.isnan(chart["F"]).tolist(), [False, True])
                self.assertRegex(str(seen[0].message), "function W .* table")


if __name__ == "__main__":
    unittest.main()
