"""Propagation of errors: by a block triangular factor, in long steps, or by a stored matrix."""

import itertools
import unittest

import all_methods
import numpy as np
from true_values import assert_covers

P = np.linspace(0.5, 1.5, 37)
REST = {"x": 0, "x'": 0}


def solve(equations, start, t, output, p=P, **job):
    job |= {"equations": equations, "start": start, "t": t, "output": {"F": output}}
    return all_methods.solve_quietly(job | {"grid": {"p": p}})


class ErrorCase(unittest.TestCase):
    def assert_agree(self, chart, other, factor):
        """The errors have the same size, and cover the difference."""
        assert_covers(chart, other["F"], factor * other.error["F"])
        assert_covers(other, chart["F"], factor * chart.error["F"])


class Background(ErrorCase):
    def test_its_growing_error_reaches_the_driven_states_in_any_order(self):
        """y = sech(p t) follows a separatrix, and x = log(cosh(p t))."""
        equations = ["y' = p*v", "v' = p*(y - 2*y^3)", "u' = p*y^2", "x' = p*u"]
        start = {"y": 1, "v": 0, "u": 0, "x": 0}
        coupled = ["y' = p*v + 1e-30*x", *equations[1:]]
        full = solve(coupled, start, 8, "x(8)", tolerance=1e-4)
        for order in itertools.permutations(equations):
            chart = solve(list(order), start, 8, "x(8)", tolerance=1e-4)
            assert_covers(chart, np.log(np.cosh(8 * P)), 1e-3)
            self.assertLess(abs(np.median(np.log(chart.error["F"] / full.error["F"]))), 1.5)

    def test_a_limit_cycle_is_skipped_if_the_background_comes_last(self):
        equations = ["x'' + 0.5*x' + 2*x = y", "y'' + 0.3*y' + y = cos(p*t)"]
        chart = solve(equations, REST | {"y": 0, "y'": 0}, 1e8, "max(x, t > 500)", tolerance=1e-4)
        assert_covers(chart, 1 / abs((2 - P**2 + 0.5j * P) * (1 - P**2 + 0.3j * P)), 1e-3)


class LooseTolerance(ErrorCase):
    def test_a_system_of_four_states_takes_longer_steps(self):
        """An ion in a nonlinear trap. Its truncation errors show the step size."""
        equations = [
            "x'' = 0.6*p*cos(2*t)*(x + 0.15*(x^2 - y^2))",
            "y'' = -0.6*p*cos(2*t)*(y + 0.3*x*y)",
        ]
        start = {"x": 0.15, "x'": 0, "y": 0.15, "y'": 0}
        true, tight, loose = (
            solve(equations, start, 300, "x(300)", tolerance=x) for x in (1e-12, 1e-5, 1e-3)
        )
        assert_covers(loose, true["F"], 1e-5)
        self.assertGreater(np.median(loose.error["F"] / tight.error["F"]), 10)

    def test_a_grazed_event_is_decided_by_another_attempt(self):
        """The amplitude is 1, and the wall lies within the error of the first attempt."""
        gap = np.array([3e-11, 1e-10, 3e-10])
        events = {"hit": {"when": "x > 1 + p", "stop": True}}
        chart = solve(
            "x'' = -sin(x)", {"x": -1, "x'": 0}, 200, "end", gap, events=events, tolerance=1e-3
        )
        np.testing.assert_array_equal(
            [chart["F"], chart.error["F"] < 1e-9], [[200] * 3, [True] * 3]
        )


class UnobservedSteps(ErrorCase):
    """Their errors agree with those of a run with a maximum, which observes every step."""

    ROTOR = "u' = i*p*abs(u)^2*u", {"u": 1}, 300, "re(u(300))"
    # The solution has x = 1, but its perturbations meet a pulse that the first attempt misjudges.
    PULSED = (
        ["x'' = -(p + 0.1*y - 1/(0.01 + (t - 30)^2))*(x - 1)", "y'' = -x*y - y^3"],
        {"x": 1, "x'": 0, "y": 1, "y'": 0},
        80,
        "x(80)",
    )
    CASES = (
        ROTOR,
        (["x' = y*z", "y' = -x*z", "z' = -0.5*p*x*y"], {"x": 0, "y": 1, "z": 1}, 200, "x(200)"),
        (
            ["x' = 10*(y - x)", "y' = (27 + p)*x - x*z - y", "z' = x*y - 8/3*z"],
            dict.fromkeys("xyz", 5),
            15,
            "x(15)",
        ),
        (
            ["x'' = -x - p*x*y", "y'' = -4*y - p*x^2/2"],
            REST | {"x": 1, "y": 0, "y'": 0},
            200,
            "y(200)",
        ),
        (["x' = 1e15*v", "v' = -1e-15*p*sin(x) - v^3"], {"x": 2, "v": 0}, 200, "x(200)"),
        PULSED,
    )

    def observe(self, equations, start, t, output, **job):
        return solve(equations, start, t, f"{output} + 1e-300*max(abs({next(iter(start))}))", **job)

    def test_errors_grow_as_in_observed_steps(self):
        """Rounding errors dominate, so the step sizes hardly matter."""
        for case in self.CASES:
            with self.subTest(case[0]):
                chart, observed = (
                    solve(*case, tolerance=1e-13),
                    self.observe(*case, tolerance=1e-13),
                )
                assert_covers(chart, observed["F"], 1e-3)
                ratio = np.log(chart.error["F"] / observed.error["F"])
                self.assertLess(np.percentile(abs(ratio), 75), np.log(2))

    def test_a_misjudged_pulse_is_repeated(self):
        self.assert_agree(
            solve(*self.PULSED, tolerance=1e-6), self.observe(*self.PULSED, tolerance=1e-6), 1.5
        )

    def test_a_point_that_just_misses_the_tolerance_is_repeated(self):
        equations = ["u' = i*(w + p*abs(u)^2*u)", "w' = i*(u + p*abs(w)^2*w)"]
        chart = solve(equations, {"u": 1, "w": 0}, 80, "re(u(80))", P + 4)
        np.testing.assert_array_equal(chart.status, 1)

    def test_long_steps_keep_the_phase_drift(self):
        for tolerance in 1e-2, 1e-4, 1e-6, 1e-8:
            assert_covers(solve(*self.ROTOR, tolerance=tolerance), np.cos(300 * P), tolerance)

    def test_bits_depend_on_the_point_alone(self):
        for case in self.CASES:
            whole = solve(*case, tolerance=1e-5)
            for part in slice(0, 2), slice(1, None, 5), slice(None, None, -1):
                some = solve(*case, p=P[part], tolerance=1e-5)
                np.testing.assert_array_equal(some["F"], whole["F"][part])
                np.testing.assert_array_equal(some.error["F"], whole.error["F"][part])


class Equilibrium(ErrorCase):
    def test_a_drive_makes_it_unstable_after_the_solution_has_settled(self):
        """The reference is the same equation for x - 1, which keeps its digits."""
        p, drive = 0.41 + P / 14, "(1 + p*t/200*cos(2.828*t))"
        shifted = f"x'' = -0.5*x' - x*(1 + x)*(2 + x)*{drive}"
        true = solve(shifted, REST | {"x": 0.25}, 560, "x'(560)", p, tolerance=1e-12)
        for tolerance in 1e-3, 1e-6, 1e-9:
            chart = solve(
                f"x'' = -0.5*x' + (x - x^3)*{drive}",
                REST | {"x": 1.25},
                560,
                "x'(560)",
                p,
                tolerance=tolerance,
            )
            assert_covers(chart, true["F"], np.inf)

    def test_only_rounding_keeps_the_solution_on_it(self):
        """3 x - 1 is -6e-17, and grows by more than e^40."""
        chart = solve("x'' = p*sin(3*x - 1)/30", REST | {"x": 1 / 3}, 200, "x(200)")
        np.testing.assert_array_less(1, chart.error["F"])

    def test_rounding_errors_nearby_are_no_nonlinearity(self):
        equations = ["x' = y", "y' = -(p + 0.8*cos(2*t))*(x - 1)*x"]
        chart = solve(equations, {"x": 1 + 1e-11, "y": 0}, 120, "x(120)", P + 1.5, tolerance=1e-13)
        np.testing.assert_array_less(chart.error["F"], 1e-11)


class SampledForce(ErrorCase):
    TIMES = np.arange(1201) * 0.025
    FORCE = np.random.default_rng(1).normal(size=TIMES.size)

    def respond(self, equation, **job):
        data = {"f": {"table": {"t": self.TIMES, "w": self.FORCE}, "interpolation": "linear"}}
        equations = [equation, "u' = x - u"]
        return solve(equations, REST | {"u": 0}, 30, "u(30) + max(x)", data=data, **job)

    def test_errors_are_those_of_the_variational_series(self):
        """A negligible varying term rules the stored matrix out."""
        for left in (
            "x'' + p*x",
            "x'' - p*x' + 4*x",
            "x'' + 30*p*x' + 900*x",
            "x'' + 6000*p*x",
            "x'' + sign(10*p - t)*x' + x",
        ):
            with self.subTest(left):
                varying = self.respond(f"{left} + 1e-30*t*x = f")
                self.assert_agree(self.respond(f"{left} = f"), varying, 1.5)

    def test_bits_depend_on_the_point_alone(self):
        equation, p = "x'' + x' + p^2*x = f", np.geomspace(1, 200, 75)
        whole = self.respond(equation, p=p)
        for part in slice(0, 2), slice(1, None, 17), slice(None, None, -2):
            some = self.respond(equation, p=p[part])
            np.testing.assert_array_equal(some["F"], whole["F"][part])
            np.testing.assert_array_equal(some.error["F"], whole.error["F"][part])

    def test_a_ramp_below_the_resolution_of_time_is_a_jump(self):
        table = {"t": [-9, 0.3, 0.3 + 1e-12, 9], "w": [0, 0, 1, 1]}
        data = {"f": {"table": table, "interpolation": "linear"}}
        times = [2**30, 2**30 + 1]
        chart = solve("x' = p*f(t - 1073741824)", {"x": 0}, times, "x(1073741825)", data=data)
        assert_covers(chart, 0.7 * P, 1e-4)


if __name__ == "__main__":
    unittest.main()
