"""A force that jumps at a position, as that of a preloaded spring, holds a body at rest there."""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from scipy.integrate import solve_ivp
from true_values import assert_covers

Q = np.linspace(0.2, 3, 40)
DONE = 1
REST = {"x": 0, "x'": 0}


def lift(q, t):
    """The solution of x'' = q sin(t) - sign(x) from rest, until it returns after t = pi."""
    release = np.arcsin(1 / np.maximum(q, 1))
    s = np.where(q > 1, np.maximum(t - release, 0), 0)
    return q * (np.sin(release) - np.sin(release + s) + np.cos(release) * s) - s * s / 2


def follow(force, t, state, end):
    """Integrates x'' = force(t, x, x', side) from crossing to crossing, starting upward."""

    def crossing(t, y, side):
        return y[0] if t > started + 1e-9 else side

    crossing.terminal = True
    side = 1
    while t < end:
        started = t
        run = solve_ivp(
            lambda t, y, side: [y[1], force(t, *y, side)],
            (t, end),
            state,
            "DOP853",
            events=crossing,
            args=(side,),
            rtol=1e-13,
            atol=1e-18,
            first_step=1e-6,
        )
        t, state, side = run.t[-1], run.y[:, -1], -side
    return state[0]


class Case(unittest.TestCase):
    def check(self, chart, name, true, slack=1e-14):
        assert_array_equal(chart.status, DONE)
        assert_array_less(abs(chart[name] - true), chart.error[name] + slack)
        assert_array_less(chart.error[name], 1e-8)


class Release(Case):
    def test_spellings_of_the_jump(self):
        for jump in (
            "sign(x)",
            "(2*step(x) - 1)",
            "(2*(x > 0) - 1)",
            "where(x < 0, -1, 1)",
            "(step(x) - step(-x))",
            "sign(q*x)",
            "sign(sin(x/10))",
            "(abs(x) + 1)*sign(x) + x",
        ):
            with self.subTest(jump):
                equation = f"x'' = q*sin(t) - {jump}"
                chart = all_methods.solve(equation, start=REST, t=2, q=Q, output={"x2": "x(2)"})
                self.check(chart, "x2", lift(Q, 2))
                assert_array_equal(chart["x2"][Q < 1], 0)

    def test_other_forms_of_the_equation(self):
        for equations, start, output in (
            (["x' = v/3", "v' = 3*(q*sin(t) - sign(x))"], {"x": 0, "v": 0}, "x(2)"),
            (["x'' = q*sin(t) - sign(x - 0.3)"], {"x": 0.3, "x'": 0}, "x(2) - 0.3"),
            (["x'' = q*sin(t) - 0.75*sign(x) - 0.25*sign(x')"], REST, "x(2)"),
            (
                ["2*x'' = 2*q*sin(t) - sign(x - y)", "2*y'' = sign(x - y)"],
                REST | {"y": 0, "y'": 0},
                "x(2) - y(2)",
            ),
        ):
            with self.subTest(equations):
                q = Q[(Q < 1) | (Q > 1.2)]  # the body with friction moves upward throughout
                chart = all_methods.solve(equations, start=start, t=2, q=q, output={"gap": output})
                self.check(chart, "gap", lift(q, 2))

    def test_a_second_order_job(self):
        job = {"start": {"z": 0, "z'": 0}, "t": 2, "q": Q, "output": {"z2": "z(2)"}}
        self.check(all_methods.solve("z'' = q*sin(t) - sign(z)", **job), "z2", lift(Q, 2))

    def test_backward_and_after_a_quiet_time(self):
        equation = "x'' = q*sin(t) - sign(x)"
        chart = all_methods.solve(equation, start=REST, t=[0, -2], q=Q, output={"x2": "x(-2)"})
        self.check(chart, "x2", -lift(Q, 2))
        equation = "x'' = q*sin(t - 5)*(t > 5) - sign(x)"
        self.check(
            all_methods.solve(equation, start=REST, t=7, q=Q, output={"x7": "x(7)"}),
            "x7",
            lift(Q, 2),
        )

    def test_a_reset_puts_the_body_to_rest(self):
        events = {"caught": {"when": "t > 0", "set": REST}}
        job = {"start": {"x": 1, "x'": 0}, "t": [-1, 2], "q": Q, "output": {"x2": "x(2)"}}
        self.check(
            all_methods.solve("x'' = q*sin(t) - sign(x)", events=events, **job), "x2", lift(Q, 2)
        )

    def test_the_motion_after_many_crossings(self):
        q = np.array([0.5, 0.7, 0.9])
        true = [
            follow(
                lambda t, x, v, side, q=q: q * np.sin(0.8 * t) - 0.1 * v - x - 0.3 * side,
                np.arcsin(0.3 / q) / 0.8,
                [0, 0],
                20,
            )
            for q in q
        ]
        equation = "x'' + 0.1*x' + x + 0.3*sign(x) = q*sin(0.8*t)"
        chart = all_methods.solve(equation, start=REST, t=20, q=q, output={"x20": "x(20)"})
        self.check(chart, "x20", true, slack=1e-10)

    def test_a_point_has_the_same_bits_in_any_batch(self):
        """Only the points with a small phase start below the threshold."""
        plan = hs.plan("x'' = q*sin(t + p) - sign(x)", start=REST, t=9, output={"x9": "x(9)"})
        q, p = np.random.default_rng(1).uniform([[0.5], [0]], [[3], [1.5]], (2, 300))
        whole = plan(q=q, p=p, threads=1)
        for part in slice(0, 5), slice(120, 140), slice(200, 300):
            own = plan(q=q[part], p=p[part], threads=1)
            assert_array_equal(own["x9"], whole["x9"][part])
            assert_array_equal(own.error["x9"], whole.error["x9"][part])

    def test_a_curve(self):
        t = np.linspace(0, 2, 50)
        curve = hs.plan("x'' = q*sin(t) - sign(x)", start=REST, t=2).curve(t=t, q=2.0)
        assert_allclose(curve["x"], lift(2.0, t), atol=1e-12)


class Outputs(Case):
    def test_reductions_see_the_force_that_holds_the_body(self):
        output = {
            "resting": "mean(x == 0)",
            "force": "mean(sign(x))",
            "peak": "max(abs(x''), t < 0.3)",
        }
        chart = all_methods.solve("x'' = q*sin(t) - sign(x)", start=REST, t=2, q=Q, output=output)
        release = np.where(Q > 1, np.arcsin(1 / np.maximum(Q, 1)), 2)
        self.check(chart, "resting", release / 2)
        self.check(chart, "force", (Q * (1 - np.cos(release)) + 2 - release) / 2)
        self.check(chart, "peak", 0)

    def test_the_time_of_the_release_has_an_error(self):
        q = 1 + np.geomspace(1e-4, 2, 30)
        job = {"start": REST, "t": 1.58, "q": q, "output": {"lift": "first(x > 0)"}}
        chart = all_methods.solve("x'' = q*sin(t) - sign(x)", **job)
        self.check(chart, "lift", np.arcsin(1 / q.astype(np.longdouble)), slack=0)

    def test_a_force_that_equals_the_preload_leaves_the_body_at_rest(self):
        job = {"t": 8, "q": Q, "output": {"resting": "mean(z == 0)"}}
        chart = all_methods.solve("z'' = q - z - q*sign(z)", start={"z": 0, "z'": 0}, **job)
        self.check(chart, "resting", 1)

    def test_the_lyapunov_exponent_does_not_depend_on_the_start(self):
        equation = "x'' + 0.2*x' + x + 0.3*sign(x) = q*sin(t)"
        job = {"t": 200, "q": [0.8, 1], "output": {"rate": "lyapunov"}}
        own, other = (all_methods.solve(equation, start=REST | {"x": x}, **job) for x in (0, 0.1))
        assert_array_less(abs(own["rate"] - other["rate"]), own.error["rate"])
        assert_array_less(own["rate"] + own.error["rate"], 0)

    def test_the_error_of_an_acceleration_at_rest_includes_the_jump(self):
        for jump in "sign(x)", "sign(x')":
            with self.subTest(jump):
                job = {"start": REST, "t": 2, "q": Q, "output": {"early": "x''(0.3)"}}
                chart = all_methods.solve(f"x'' = q*sin(t) - {jump}", **job)
                assert_covers(chart, 0, name="early")


class Limits(Case):
    def test_a_small_fast_oscillation_about_the_jump(self):
        q = np.linspace(0.35, 1, 4)
        true = [
            follow(
                lambda t, x, v, side, q=q: q * np.sin(0.8 * t) - 0.1 * v - x - 0.3 * side,
                0,
                [0, 1e-3],
                5,
            )
            for q in q
        ]
        equation = "z'' = q*sin(0.8*t) - 0.1*z' - z - 0.3*sign(z)"
        chart = all_methods.solve(
            equation, start={"z": 0, "z'": 1e-3}, t=5, q=q, output={"z5": "z(5)"}
        )
        self.check(chart, "z5", true, slack=1e-9)

    def test_a_series_with_gaps_from_rest_on_a_kink(self):
        """z = t^4/600 + O(t^14), and the last terms of its series are 0."""
        true = all_methods.solve("x'' = 0.02*t^2 - x^3", start=REST, t=7, output={"x7": "x(7)"})[
            "x7"
        ]
        self.assertAlmostEqual(float(true), 0.818051608, 9)  # by SciPy's DOP853
        for force in "abs(z)^3 + q", "max(z, q)^3", "z^3 + q*sign(z)":
            with self.subTest(force):
                job = {"start": {"z": 0, "z'": 0}, "t": 7, "q": [0], "output": {"z7": "z(7)"}}
                self.check(
                    all_methods.solve(f"z'' = 0.02*t^2 - ({force})", **job),
                    "z7",
                    true,
                    slack=1e-12,
                )

    def test_an_arrival_after_infinitely_many_crossings_fails(self):
        equation = "x'' = q*(t < 1)*2*t - sign(x) - 0.5*sign(x')"
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            chart = all_methods.solve(
                equation, start=REST, t=30, q=[0.5, 3], output={"x30": "x(30)"}
            )
        assert_array_equal(chart["x30"], [0, np.nan])
        self.assertIn("chattering", str(caught[0].message))
        self.assertIn("q = 3", str(caught[0].message))


if __name__ == "__main__":
    unittest.main()
