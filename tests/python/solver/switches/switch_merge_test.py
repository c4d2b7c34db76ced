"""One sliding surface, written in different ways, gives the results of its plain spelling."""

import itertools
import unittest

import all_methods
import numpy as np
from numpy.testing import assert_allclose

POSITIVE = np.linspace(0.11, 3, 24)
LEVELS = "0", "0.2", "(0.2*cos(t))", "(0.3*x)"
SPELLINGS = "(v - {c})/p", "p*v - {c}*p", "v/p^3 - {c}/p^3", "0.7*p*v - 0.7*{c}*p"
SAME_SIGN = (
    "tanh(v - {c})",
    "(v - {c})^3",
    "sinh(atan(p*v - p*{c}))",
    "(v - {c})*abs(v - {c})",
    "sqrt(abs(v - {c}))*p*(v - {c})",
    "(v - {c})*(1 + x^2)",
    "exp(-p*x)*(v - {c})/(2 + sin(t))",
    "v + p*v - {c}*(1 + p)",
    "v + v - 2*{c}",
)


def solve(force, output="x(10)", p=POSITIVE, **more):
    equations = ["x' = v", f"v' = -1.3*x - ({force}) + 0.53*sin(2*t) + 0*p"]
    return all_methods.solve_quietly(
        equations, start={"x": 0, "v": 0}, t=10, p=p, output=output, **more
    )


class Spellings(unittest.TestCase):
    def assert_agrees(self, chart, plain):
        assert_allclose(chart["F"], plain["F"], rtol=0, atol=1e-8)
        self.assertLess(chart.error["F"].max(), 1e-7)

    def assert_all_agree(self, force, output):
        """{u} is a multiple of {w} with the sign of p."""
        for c, spelling, sign in itertools.product(LEVELS, SPELLINGS, (-1, 1)):
            w, p = f"(v - {c})", np.sort(sign * POSITIVE)
            with self.subTest(force=force, output=output, u=spelling, c=c, sign=sign):
                charts = [
                    solve(force.format(u=u, w=w), output.format(u=u, w=w), p)
                    for u in (f"({spelling.format(c=c)})", f"({sign}*{w})")
                ]
                self.assert_agrees(*charts)

    def test_jumps(self):
        for jump in "sign({u})", "step({u})", "({u} > 0)", "{u}/abs({u})", "where({u} < 0, 1, 2)":
            self.assert_all_agree("0.4*sign({w}) + 0.1*" + jump, "x(10)")

    def test_outputs(self):
        """The mean of a number uses the sliding value, whereas that of a condition is undecided."""
        for signal in "{u} > 0", "{u} == 0", "{u} >= 0 and {w} <= 0", "sign({u})^2":
            self.assert_all_agree("0.4*sign({w})", f"mean(1*({signal}))")
        self.assert_all_agree("0.8*({u} > 0)", "mean(1*({w} > 0))")
        self.assert_all_agree("2*sign({w})", "max(sign({u}))")

    def test_functions_positive_factors_and_sums(self):
        jobs = (
            ("0.5*sign({w}) - 0.2*sign({u})", "x(10)"),
            ("0.5*sign({w}) - 0.2*({u} > 0)", "x(10)"),
            ("0.5*sign({w}) - 0.2*{u}/abs({u})", "x(10)"),
            ("0.4*sign({w})", "mean(1*({u} > 0))"),
            ("0.4*sign({u})", "mean(1*({w} > 0)) + mean({u} == 0)"),
            ("2*sign({w})", "max(sign({u}))"),
        )
        for c, spelling, job in itertools.product(LEVELS, SAME_SIGN, jobs):
            u, w = f"({spelling.format(c=c)})", f"(v - {c})"
            with self.subTest(u=u, job=job):
                self.assert_agrees(
                    solve(*(text.format(u=u, w=w) for text in job)),
                    solve(*(text.format(u=w, w=w) for text in job)),
                )

    def test_a_sum_of_parameters_that_changes_sign(self):
        p = [-2, -1, 0, 1]
        self.assert_agrees(
            solve("0.5*sign(v - 0.2) - 0.2*sign(v + p*v - 0.2*(1 + p))", p=p),
            solve("(0.5 - 0.2*sign(1 + p))*sign(v - 0.2)", p=p),
        )

    def test_a_sum_of_parameters_beside_a_rounded_level(self):
        self.assert_agrees(
            solve("0.5*sign(3*v - 3*0.2) - 0.2*sign(0.7*v + p*v - 0.2*(0.7 + p))"),
            solve("0.3*sign(v - 0.2)"),
        )

    def test_a_factor_that_changes_sign_is_kept(self):
        for factor in "0.5 + sin(t)", "1 - p*t^2", "t^3 - 1", "1/(0.5 + cos(t))", "exp(t) - 2":
            with self.subTest(factor):
                self.assert_agrees(
                    solve(f"0.01*sign(x - 0.1) + 0.1*sign(({factor})*(x - 0.1))"),
                    solve(f"(0.01 + 0.1*sign({factor}))*sign(x - 0.1)"),
                )

    def test_an_undefined_factor_is_kept(self):
        for factor in "1 + sqrt(1 - t)", "exp(log(1 - t))", "1 + (x*sqrt(-p))^2":
            with self.subTest(factor):
                chart = solve(f"0.01*sign(v) + 0.01*sign(v*({factor}))")
                self.assertFalse(np.isclose(chart["F"], solve("0.02*sign(v)")["F"]).any())

    def test_kinks_on_the_surface(self):
        for kink in "abs({})", "max({}, 0)":
            self.assert_agrees(
                solve("0.3*sign(-2*v/p) + 0.3*sign(v) + 0.01*p*" + kink.format("-2*v/p")),
                solve("0.01*" + kink.format("-2*v")),
            )

    def test_a_factor_of_zero(self):
        for u in "p*(v - 0.2)", "p*v - 0.2*p":
            chart = solve(f"0.3*sign(v - 0.2) + 0.1*step({u}) + abs({u})", p=[0])
            self.assert_agrees(chart, solve("0.3*sign(v - 0.2) + 0.1", p=[0]))
            self.assert_agrees(solve(f"sign({u})", p=[0]), solve("0", p=[0]))

    def test_a_level_that_depends_on_the_factor(self):
        p = [0, *POSITIVE]
        self.assert_agrees(
            solve("0.2*sign(v - 0.1/p) + 0.2*sign(p*v - 0.1)", "mean(1*(10*p*v > 1))", p),
            solve("0.4*sign(p*v - 0.1)", "mean(1*(p*v > 0.1))", p),
        )

    def test_parallel_surfaces_stay_apart(self):
        self.assert_agrees(
            solve("0.2*sign(v - 0.1) + 0.2*sign(p*v - 0.10001*p)"),
            solve("0.2*sign(v - 0.1) + 0.2*sign(v - 0.10001)"),
        )

    def test_an_event(self):
        events = [{"end": {"when": c, "set": {"x": "x/2"}}} for c in ("p*v > 0.2*p", "v > 0.2")]
        self.assert_agrees(
            solve("0.01*sign(v/p - 0.2/p)", events=events[0]),
            solve("0.01*sign(v - 0.2)", events=events[1]),
        )

    def test_a_sensitivity(self):
        self.assert_agrees(
            solve("k*sign(p*x - 0.1*p) + k*(x/p > 0.1/p)", "diff(x(10), k)", k=[0.1, 0.2]),
            solve("k*sign(x - 0.1) + k*(x > 0.1)", "diff(x(10), k)", k=[0.1, 0.2]),
        )

    def test_the_sensitivity_of_a_jump_times_a_function_of_it(self):
        job = {"output": "diff(x(10), k)", "k": [0.1, 0.2]}
        self.assert_agrees(
            solve("k*sign(tanh(x - 0.1))*step(x - 0.1)", **job), solve("k*step(x - 0.1)", **job)
        )

    def test_the_sensitivity_of_a_product_of_jumps(self):
        job = {"output": "diff(x(10), k)", "k": [0.1, 0.2]}
        spellings = "p*(x - 0.1)", "p*x - 0.1*p"
        for jump, u, p in itertools.product(("sign", "step"), spellings, (-0.7, 0, 0.7)):
            with self.subTest(jump=jump, u=u, p=p):
                self.assert_agrees(
                    solve(f"k*{jump}({u})*step(x - 0.1)", p=[p, 2 * p], **job),
                    solve(f"k*{jump}({p}*(x - 0.1))*step(x - 0.1)", p=[p, 2 * p], **job),
                )

    def test_a_second_order_equation(self):
        def solve_oscillator(force, output):
            equation = f"z'' = -1.3*z - ({force}) + 0.53*sin(2*t) + 0*q"
            return all_methods.solve(
                equation, start={"z": 0, "z'": 0}, t=10, q=POSITIVE, output=output
            )

        for u in "(z' - 0.2)/q", "q*z' - 0.2*q", "exp(z)*tanh(z' - 0.2)", "z' + z' - 0.4":
            for output in "z(10)", "z(10) + count(z > 0.1)":
                with self.subTest(u=u, output=output):
                    self.assert_agrees(
                        solve_oscillator(f"0.5*sign(z' - 0.2) - 0.2*sign({u})", output),
                        solve_oscillator("0.3*sign(z' - 0.2)", output),
                    )


if __name__ == "__main__":
    unittest.main()
