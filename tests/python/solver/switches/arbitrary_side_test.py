"""A sliding surface with a spelling that is not recognised: each value is right, or its error says
that it is not."""

import itertools
import re
import unittest
import warnings

import all_methods
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from true_values import assert_covers

AMPLITUDES = np.linspace(0.35, 0.9, 8)
LEVELS = "0.2", "(0.2*cos(t))", "(0.1 + 0.3*x)"
SPELLINGS = "(v - {c})*(1 + p*x^2)", "asin((v - {c})/9)", "exp(v) - exp({c})", "v + x - x - {c}"


def solve(force, rate="0", output="x(10)", p=AMPLITUDES):
    equations = ["x' = v", f"v' = -1.3*x - ({force}) + p*sin(2*t)", f"y' = {rate}"]
    return all_methods.solve_quietly(
        equations, start={"x": 0, "v": 0, "y": 0}, t=10, p=p, output=output
    )


def solve_oscillator(force):
    force = re.sub(r"\bv\b", "x'", force)
    with warnings.catch_warnings(action="ignore"):
        job = {"start": {"x": 0, "x'": 0}, "t": 10, "p": AMPLITUDES, "output": "x(10)"}
        return all_methods.solve(f"x'' = -1.3*x - ({force}) + p*sin(2*t)", **job)


def pairs(method, *job, levels=LEVELS):
    """Yields the charts with another spelling as {u}, and with the plain {w} in its place."""
    for c in levels:
        w = f"(v - {c})"
        plain = method(*(text.format(u=w, w=w) for text in job))
        for spelling in SPELLINGS:
            u = f"({spelling.format(c=c)})"
            yield u, method(*(text.format(u=u, w=w) for text in job)), plain


class ArbitrarySides(unittest.TestCase):
    def compare_with_plain(self, method, *job, **more):
        for u, chart, plain in pairs(method, *job, **more):
            with self.subTest(job=job, u=u):
                self.assertLess(plain.error["F"].max(), 1e-7)
                assert_covers(chart, plain["F"], np.inf, slack=plain.error["F"])

    def test_opposed_and_multiplied_jumps(self):
        forces = (
            "0.5*sign({w}) - 0.2*sign({u})",
            "0.5*sign({u}) - 0.2*({w} > 0)",
            "sign({w})*(0.4 + 0.3*({u} > 0))",
        )
        for method, force in itertools.product((solve, solve_oscillator), forces):
            self.compare_with_plain(method, force)

    def test_the_rate_of_another_state(self):
        self.compare_with_plain(solve, "0.4*sign({w})", "sign({u})", "y(10)")
        for jump in "0.1*y", "0.1*(y > 1)":
            self.compare_with_plain(
                solve, "0.4*sign({w}) + " + jump, "sign({u}) + 1", levels=["0.2"]
            )

    def test_outputs(self):
        self.compare_with_plain(solve, "0.4*sign({w})", "0", "mean({u} == 0)")
        self.compare_with_plain(solve, "0.3*sign({w}) + 0.2*sign({u})", "0", "mean(sign({u}))")

    def test_other_outputs_keep_their_errors(self):
        output = {"F": "mean(asin((v - 0.2*cos(t))/9) == 0)", "G": "x(10)", "H": "mean(v^2)"}
        chart = solve("0.4*sign(v - 0.2*cos(t))", output=output, p=[0.4, 0.5])
        assert_array_equal(chart.error["F"], np.inf)
        self.assertLess(max(chart.error["G"].max(), chart.error["H"].max()), 1e-7)

    def test_harmless_sides(self):
        """A jump that pushes the same way, and one in a branch that is not taken."""
        forces = "0.3*sign({w}) + 0.2*sign({u})", "0.4*sign({w}) - where(p > 9, sign({u}), 0)"
        for method, force in itertools.product((solve, solve_oscillator), forces):
            for u, chart, plain in pairs(method, force, levels=["0.2"]):
                with self.subTest(force=force, u=u):
                    assert_allclose(chart["F"], plain["F"], rtol=0, atol=1e-8)
                    self.assertLess(chart.error["F"].max(), 1e-7)

    def test_guards_and_products(self):
        """The weight depends on the side, but the true sides would hold the solution too."""
        for method, (force, plain) in itertools.product(
            (solve, solve_oscillator),
            (
                ("0.4*sign(v)*(abs(v) > 0)", "0.4*sign(v)"),
                ("0.4*sign(v) + 0.1*x*sign(x*v)", "(0.4 + 0.1*abs(x))*sign(v)"),
            ),
        ):
            with self.subTest(force):
                chart = method(force)
                assert_allclose(chart["F"], method(plain)["F"], rtol=0, atol=1e-8)
                self.assertLess(chart.error["F"].max(), 1e-7)

    def test_the_sign_of_a_product_shares_the_surface_of_its_factor(self):
        p = np.linspace(0.35, 0.9, 200)
        plain = solve("(0.4 + 0.1*abs(x))*sign(v)", p=p)
        for product in "sign(x*v)", "sign(-2*v*x)*(-1)", "sign((x*v)/p)":
            with self.subTest(product):
                chart = solve(f"0.4*sign(v) + 0.1*x*{product}", p=p)
                assert_covers(chart, plain["F"], 1e-7, slack=plain.error["F"])

    def test_a_crossing_without_a_rate_is_no_overflow(self):
        """The mass breaks away from the level of both x and v. A point may fail there."""
        force = "sign(v)*(0.3 + 0.2*((x > 0)*(v > 0) + (x < 0)*(v < 0)))"
        values = solve_oscillator(force)["F"]
        self.assertFalse(np.isinf(values).any())
        self.assertTrue(np.isfinite(values[-1]))

    def test_a_tabulated_surface_keeps_its_method(self):
        t = np.linspace(0, 10, 41)
        job = {"W": (t, 0.2 * np.cos(t)), "start": {"z": 0, "z'": 0}, "t": 10, "q": [0.3]}
        job |= {"output": "z(10)"}
        plain, guarded = (
            all_methods.solve("z'' = -z + q*sin(2*t) - 0.4*sign(z' - W(t))" + guard, **job)["F"]
            for guard in ("", "*(abs(z' - W(t)) > 0)")
        )
        assert_allclose(guarded, plain, rtol=0, atol=1e-9, equal_nan=False)

    def test_indeterminate_contacts(self):
        """The motion and the wear are unique. The impulse and what follows from it are not."""
        equations = [
            "x'' = -x - 0.3*sign(x') - 0.2*sign(x' - y') + p*sin(t)",
            "y'' = -y - 0.25*sign(y') + 0.2*sign(x' - y')",
            "impulse' = sign(x')",
            "smooth' = impulse - smooth",
            "wear' = abs(x')*abs(sign(x'))",
        ]
        start = dict.fromkeys(["x", "x'", "y", "y'", "impulse", "smooth", "wear"], 0)
        output = {"A": "x(20)", "B": "wear(20) - 20*mean(abs(x'))", "C": "max(x''^2)"}
        output |= {"D": "impulse(20)", "E": "mean(smooth^2)", "F": "mean(sign(x'))"}
        chart = all_methods.solve_quietly(equations, start=start, t=20, p=[0.7, 1.5], output=output)
        assert_allclose(chart["B"], 0, atol=1e-8)
        for name in "ABC":
            self.assertLess(chart.error[name].max(), 1e-7)
        for name in "DEF":
            assert_array_equal(chart.error[name], np.inf)

    def test_definite_sides(self):
        moving = solve("0.4*sign(v)", output="10*mean(abs(v) > 1e-13)")["F"]
        for condition in "abs(v) > 0", "v^2 > 0", "abs(v) > 1e-15":
            with self.subTest(condition):
                chart = solve("0.4*sign(v)", condition, "y(10)")
                assert_allclose(chart["F"], moving, rtol=0, atol=1e-5)
                self.assertLess(np.median(chart.error["F"]), 1e-7)

    def test_a_point_does_not_depend_on_the_others(self):
        force = "0.5*sign(v - 0.2) - 0.2*sign(asin((v - 0.2)/9))"
        p = np.linspace(0.4, 6, 40)
        chart = solve(force, p=p)
        self.assertEqual(set(np.isfinite(chart.error["F"])), {False, True})
        for part in slice(0, 2), slice(38, 40):
            alone = solve(force, p=p[part])
            assert_array_equal(alone["F"], chart["F"][part])
            assert_array_equal(alone.error["F"], chart.error["F"][part])


if __name__ == "__main__":
    unittest.main()
