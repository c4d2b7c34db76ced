"""Outputs, forces and conditions that are singular or flat at a zero of their argument."""

import math
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from true_values import assert_covers

P = np.linspace(0.5, 3, 40)
DUFFING = "x'' + 0.3*x' - x + x^3 = p*cos(1.2*t)"


def solve(equations, start, end, output, tolerance, p=P, **job):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", hs.PointsWarning)
        return all_methods.solve(
            equations, start=start, t=end, p=p, output=output, tolerance=tolerance, threads=1, **job
        )


def rotate(output, tolerance):
    """Five periods of x = cos(p t)."""
    return solve(["x' = p*y", "y' = -p*x"], {"x": 1, "y": 0}, "10*pi/p", output, tolerance)


def mean_power(exponent):
    """The mean of |cos|^exponent."""
    return math.gamma((exponent + 1) / 2) / math.gamma(exponent / 2 + 1) / math.sqrt(math.pi)


class Zeros(unittest.TestCase):
    def test_a_pole_at_the_initial_time_has_the_sign_of_its_side(self):
        for end, signal, highest in (
            (-0.25, "x/t", -4 * np.exp(P / 4)),
            (0.25, "x/(t^2 - t)", -16 / 3 * np.exp(-P / 4)),
            (0.25, "log(t) + 100 - x", math.log(0.25) + 100 - np.exp(-P / 4)),
        ):
            with self.subTest(signal):
                output = {"low": f"min({signal})", "high": f"max({signal})"}
                chart = solve("x' = -p*x", {"x": 1}, end, output, 1e-9)
                assert_array_equal(chart["low"], -np.inf)
                assert_covers(chart, highest, 1e-6, name="high", slack=1e-13)

    def test_roots_of_the_positive_part(self):
        means = {
            "mean(sqrt(max(x, 0)))": mean_power(0.5) / 2,
            "mean(max(x, 0)^1.5)": mean_power(1.5) / 2,
            "mean(cbrt(max(x, 0)))": mean_power(1 / 3) / 2,
            "mean(step(x) + sqrt(max(x, 0)))": 0.5 + mean_power(0.5) / 2,
        }
        for tolerance in 1e-2, 1e-11:
            for output, true in means.items():
                with self.subTest(output=output, tolerance=tolerance):
                    assert_covers(rotate({"M": output}, tolerance), true, 1e-7, name="M")

    def test_a_root_with_an_offset_and_brief_contacts(self):
        p = np.linspace(0.2, 0.5, 100)
        for output in (
            "mean(max(x - 1, 0)^1.5)",
            "mean(sqrt(max(abs(x) - 0.7, 0)))",
            "mean(sqrt(max(x, 0)))",
        ):
            with self.subTest(output=output):
                loose, tight = (
                    solve(DUFFING, {"x": 0.2, "x'": 0}, 40, {"M": output}, tolerance, p)
                    for tolerance in (1e-2, 1e-10)
                )
                assert_covers(loose, tight["M"], 1e-2, name="M", slack=tight.error["M"])

    def test_a_root_of_a_negative_number_still_fails(self):
        assert_array_equal(rotate({"M": "mean(sqrt(x))"}, 1e-6).status, 2)
        assert_array_equal(rotate({"M": "mean(step(x) + sqrt(x))"}, 1e-6).status, 2)

    def test_a_root_does_not_hide_the_error_of_a_crossing(self):
        job = DUFFING, {"x": 0.2, "x'": 0}, 60
        p = np.linspace(0.3, 0.5, 16)
        tight = solve(*job, {"D": "mean(x > 0)"}, 1e-12, p)
        both = solve(*job, {"D": "mean(x > 0)", "R": "mean(sqrt(abs(x)))"}, 1e-3, p)
        assert_covers(both, tight["D"], 1e-2, name="D", slack=tight.error["D"])

    def test_a_force_with_a_root_may_have_an_offset(self):
        def shifted(c):
            equation = f"x'' = -p*cbrt(x - {c})"
            return solve(equation, {"x": c + 1, "x'": 0}, 12, {"X": f"x(12) - {c}"}, 1e-6, P[::8])

        centred = shifted(0)
        for c in 1, 1000, 1e6:
            assert_covers(shifted(c), centred["X"], 1e-5, name="X", slack=centred.error["X"])

    def test_a_contact_may_start_at_its_wall(self):
        def drop(wall, force, speed):
            equation = f"x'' = {force} + 1000*p*max({wall} - x, 0)^1.5"
            return solve(
                equation, {"x": wall, "x'": speed}, 1, {"X": f"x(1) - {wall}"}, 1e-6, P[::8]
            )

        for force, speed in ("-9.8", 0), ("-9.8", -1), ("-t", 0):
            with self.subTest(force=force, speed=speed):
                centred = drop(0, force, speed)
                assert_covers(
                    drop(1, force, speed), centred["X"], 1e-7, name="X", slack=centred.error["X"]
                )

    def test_a_contact_is_not_disturbed_by_stiff_neighbours(self):
        job = "x'' + 2*x' + p*x + max(x, 0)^1.5 = 0", {"x": 1, "x'": 0}, 100, {"X": "x(100)"}, 1e-9
        p = np.linspace(2, 4, 12)
        together = solve(*job, p)
        assert_array_equal(together.status, 1)
        assert_array_equal(together["X"][:2], solve(*job, p[:2])["X"])

    def test_a_gradient_that_vanishes_at_both_ends_of_a_step(self):
        # The mass slips once, within one step, from t = 1 - p to 1 + 2 p.
        p = 2.0 ** -np.arange(5, 12)
        equations = "x'' + sign(x') = 1 + p^2 - (t - 1)^2"
        chart = solve(equations, {"x": 0, "x'": 0}, 2, {"M": "mean(x'^2)"}, 1e-6, p)
        assert_covers(chart, 81 / 70 * p**7, 1e-3 * p**7, name="M")

    def test_nested_switches(self):
        """The same output can be written with switches that do not contain each other."""
        p = np.linspace(0.5, 5, 200)
        for damping in "0.2*x'", "0.3*sign(x')":
            with self.subTest(damping=damping):
                nested, flat = (
                    solve(
                        f"x'' + {damping} + p*x = cos(2*t)", {"x": 0.5, "x'": 0.2}, 10, x, 1e-9, p
                    )
                    for x in (
                        {"M": "min(max(abs(x), abs(x')))"},
                        {"M": "min(abs(x + x') + abs(x - x'))/2"},
                    )
                )
                assert_covers(nested, flat["M"], 1e-7, name="M", slack=flat.error["M"])
                assert_array_less(flat.error["M"], 1e-7)

    def test_a_condition_that_holds_just_after_a_singular_start(self):
        output = {"T": "first(sqrt(t)*x > 0)"}
        chart = solve(["x' = y - x", "y' = -p*x*y"], {"x": 1, "y": 1}, 3, output, 1e-9)
        assert_covers(chart, 0, 1e-20, name="T")


class Levels(unittest.TestCase):
    def test_rounding_may_put_a_maximum_on_the_level_of_a_floor(self) -> None:
        job = {"start": {"x": 1, "x'": 0}, "t": 6, "p": np.linspace(0.6, 4, 50)}
        for peak in "abs(cos(x))", "exp(-x^2)", "1/(1 + x^2)":
            with self.subTest(peak):
                chart = all_methods.solve(
                    "x'' = -p*sin(x)", output={"F": f"mean(floor({peak}))"}, **job
                )
                self.assertTrue((abs(chart["F"]) <= chart.error["F"]).all())
                self.assertLess(chart.error["F"].max(), 1e-5)


class Conditions(unittest.TestCase):
    def test_a_signed_power_has_the_zeros_of_its_base(self) -> None:
        p = np.linspace(0.6, 4, 50)
        job = {"start": {"x": 1, "x'": 0}, "t": 6, "p": p}
        for condition in "x*abs(x) < 0", "abs(x)^3*x < 0", "-3*x*abs(x)^1.5 > 0":
            with self.subTest(condition):
                chart = all_methods.solve(
                    "x'' = -p^2*x", output={"F": f"count({condition})"}, **job
                )
                np.testing.assert_array_equal(chart["F"], np.floor(3 * p / np.pi + 0.75))
                self.assertLess(chart.error["F"].max(), 1e-9)

    """x = sin(t) exceeds each level once per period."""

    LEVEL = np.linspace(0.05, 0.95, 46)

    def solve(self, output, extra=(), **job):
        start = {"x": 0, "x'": 1} | ({"y": 0} if extra else {})
        return solve(["x'' = -x", *extra], start, "10*pi", output, 1e-9, self.LEVEL, **job)

    def assert_close(self, chart, name, true, useful=1e-9):
        assert_array_less(abs(chart[name] - true), np.fmin(chart.error[name], useful) + 1e-14)

    def test_a_clipped_argument_comes_to_rest_on_its_level(self):
        for inside in "max(x - p, 0) > 0", "max(x, p) > p", "sign(max(x - p, 0)*(2 + x))":
            with self.subTest(inside):
                chart = self.solve({"Y": "y(10*pi)"}, [f"y' = ({inside})"])
                self.assert_close(chart, "Y", 10 * np.arccos(self.LEVEL))

    def test_derivatives_through_a_clipped_argument(self):
        spellings = (
            "max(x - p, 0) > 0",
            "min(p, x) != x",
            "-sign(min(p - x, 0))",
            "max(x - p, 0)^1.5 > 0",
        )
        for inside in spellings:
            with self.subTest(inside):
                chart = self.solve({"D": "diff(y(10*pi), p)"}, [f"y' = ({inside})"])
                self.assert_close(chart, "D", -10 / np.sqrt(1 - self.LEVEL**2))
        with self.assertRaisesRegex(hs.JobError, "compares min or max with its bound"):
            self.solve({"D": "diff(first(max(x - p, 0) > 0), p)"})

    def test_a_dip_below_the_resolution_of_time_is_no_crossing(self):
        chart = self.solve({"Y": "y(10*pi)"}, ["y' = (max(x - p, 0)^2*(2 + x) > 0)"])
        self.assert_close(chart, "Y", 10 * np.arccos(self.LEVEL), 1e-5)

    def test_a_solution_may_slide_along_a_clipped_condition(self):
        def follow(condition):
            equation = f"x'' + 0.2*x' + x + 0.3*({condition}) = p*cos(1.3*t)"
            return solve(equation, {"x": 0.7, "x'": -0.4}, 15, {"X": "x(15)"}, 1e-9)

        self.assert_close(follow("max(x' - 0.2, 0)^2 > 0"), "X", follow("x' > 0.2")["X"])

    def test_friction_that_holds_from_the_start(self):
        pull = "x'' + x + sign(x') = (1 + p)*step(t - 1)"
        chart = solve(pull, {"x": 0, "x'": 0}, 4, {"T": "first(x > 0)"}, 1e-9)
        self.assert_close(chart, "T", 1)
        self.assertTrue(np.isfinite(chart.error["T"]).all())
        at_limit = "x'' + x + sign(x') = 0.05*p*max(t - 1, 0)"
        self.assert_close(solve(at_limit, {"x": 1, "x'": 0}, 7, {"X": "x(7)"}, 1e-9), "X", 1)

    def test_a_kink_that_rests_on_its_level_while_friction_holds(self):
        job = {"start": {"x": 0.5, "x'": 0.2}, "t": 10, "tolerance": 1e-6}
        job |= {"q": np.linspace(0, 1, 21), "a": np.linspace(0.5, 5, 46)}
        equation = "x'' = -a*x - 0.3*sign(x') + q*1.5*cos(2*t)"
        first, second = (
            all_methods.solve(equation, output=f"mean({x})", **job)
            for x in ("abs(x*x')", "abs(x)*abs(x')")
        )
        error = first.error["F"] + second.error["F"]
        assert_array_equal(abs(first["F"] - second["F"]) <= error, True)
        self.assertLess(error.max(), 1e-6)

    def test_a_force_that_only_touches_its_jump(self):
        job = {"start": {"x": 0, "x'": 0}, "t": 10, "tolerance": 1e-6, "output": "mean(x)"}
        job |= {"q": np.linspace(0, 1, 12), "a": np.linspace(0.5, 5, 16)}
        first, second = (
            all_methods.solve(f"x'' + 0.1*x' + (a + q*cos(2*t))*x = {force}", **job)
            for force in ("mod(sin(2*t), 1)", "sin(2*t) + (sin(2*t) < 0)")
        )
        assert_array_equal(abs(first["F"] - second["F"]) <= first.error["F"], True)
        self.assertLess(first.error["F"].max(), 1e-3)

    def test_a_sine_that_touches_an_integer_does_not_cross_it(self):
        job = {"w": "-2*cos(2*t)", "start": {"z": 1, "z'": 0.1}, "t": 5, "output": "z(5) + min(z)"}
        job |= {"q": np.linspace(0, 1, 30), "a": np.linspace(0.5, 5, 30)}
        for force, same in {
            "ceil(sin(z'))": "step(sin(z'))",
            "floor(1 - sin(3*z'))": "step(-sin(3*z'))",
            "round(cos(2*z' + 1)/2)": "0",
        }.items():
            with self.subTest(force):
                first, second = (
                    all_methods.solve(f"z'' = -0.1*z' - a*z + q*w - 0.3*{f}", **job)
                    for f in (force, same)
                )
                error = first.error["F"] + second.error["F"]
                assert_array_equal(abs(first["F"] - second["F"]) <= error, True)
                self.assertLess(error.max(), 1e-6)

    def test_nonlinear_functions_of_the_friction_at_rest(self):
        c = np.linspace(0.8, 3, 12)
        braking = c - 0.3
        moving = 1 / braking / 4  # the fraction of the time
        cases = {
            "x''^2": moving * braking**2,
            "abs(x'')": moving * braking,
            "max(x'', 0)": 0,
            "x'' > 0.1": 0,
            "x'' == 0": 1 - moving,
            "x' == 0": 1 - moving,
        }
        forces = {
            "-c*sign(x')": {"abs(c*sign(x'))": moving * c + (1 - moving) * 0.3},
            "where(x' > 0, -c, 2)": {},
        }
        for force, own_cases in forces.items():
            for signal, true in (cases | own_cases).items():
                with self.subTest(force=force, signal=signal):
                    job = {"start": {"x": 0, "x'": 1}, "t": 4, "output": f"mean({signal})"}
                    chart = all_methods.solve(f"x'' = 0.3 + {force}", c=c, **job)
                    assert_array_equal(abs(chart["F"] - true) <= chart.error["F"] + 1e-15, True)
                    self.assertLess(chart.error["F"].max(), 1e-9)

    def test_the_acceleration_of_a_mass_that_sticks_to_a_belt(self):
        equation = "x'' = -a*x + 0.5*cos(2*t) - 0.3*sign(x' - 0.2)"
        job = {"start": {"x": 0.5, "x'": 0.2}, "a": np.linspace(0.5, 5, 12)}
        t = np.linspace(0, 20, 100001)
        slope = np.diff(all_methods.solve(equation, t=t, output="x'", **job)["F"]) / t[1]
        for signal, sampled in {
            "x''^2": slope**2,
            "x'' == 0": abs(slope) < 1e-8,
            "x'' > 0": slope > 1e-8,
        }.items():
            with self.subTest(signal):
                chart = all_methods.solve(equation, t=20, output=f"mean({signal})", **job)
                assert_allclose(chart["F"], np.mean(sampled, axis=-1), rtol=2e-4, atol=2e-4)

    def test_the_power_of_a_mass_that_starts_to_slip(self):
        """x'' x' leaves 0 with the third power of the time."""
        job = {"start": {"x": 0.5, "x'": 0.2}, "t": 20, "output": "mean(abs(x''*x'))"}
        job |= {"q": np.linspace(0, 1, 32), "a": np.linspace(0.5, 5, 32)}
        chart = all_methods.solve_quietly("x'' = -a*x + q*cos(2*t) - 0.3*sign(x')", **job)
        assert_array_equal(np.isfinite(chart["F"]), True)
        self.assertLess(np.quantile(chart.error["F"], 0.99), 1e-6)

    def test_a_root_of_a_held_velocity_with_a_mass_matrix(self):
        equations = [
            "2*x'' + cos(x - y)*y'' + x + a*sign(x') = cos(t)",
            "cos(x - y)*x'' + y'' + sin(y) + 0.2*sign(y') = 0",
        ]
        job = {"start": {"x": 0.1, "x'": 1, "y": 0.3, "y'": -0.5}}
        job["a"] = np.linspace(0.13, 1.37, 100)[55:70]
        t = np.linspace(0, 10, 50001)
        v = all_methods.solve(equations, t=t, output="x'", **job)["F"]
        sampled = np.hypot(v[:, 1:], np.diff(v) / t[1]).mean(axis=-1)
        chart = all_methods.solve_quietly(equations, t=10, output="mean(hypot(x', x''))", **job)
        assert_allclose(chart["F"], sampled, atol=2e-4)

    def test_a_cosine_that_rests_at_its_maximum(self):
        v = np.linspace(0.05, 1, 100)
        job = {"start": {"x": 0, "x'": "v"}, "t": 3, "output": "mean(floor(cos(x')))"}
        chart = all_methods.solve("x'' = -sign(x')", v=v, **job)
        assert_array_equal(abs(chart["F"] - (1 - v / 3)) <= chart.error["F"], True)
        self.assertLess(chart.error["F"].max(), 1e-9)

    def test_events_with_roots(self):
        offsets = {
            "max(x - p, 0)^1.5 > 0.001": 0.01,
            "max(x - p, 0)^1.5 > 0": 0,
            "cbrt(x - p) > 0": 0,
        }
        for when, offset in offsets.items():
            with self.subTest(when):
                chart = self.solve({"N": "count(e)", "T": "first(e)"}, events={"e": {"when": when}})
                assert_array_equal(chart["N"], 5)
                self.assert_close(chart, "T", np.arcsin(self.LEVEL + offset))

    def test_a_section_whose_condition_starts_on_its_level(self):
        chart = self.solve({"S": "section(t, max(x - p, 0) > 0, 5)"})
        self.assert_close(chart, "S", np.arcsin(self.LEVEL)[:, None] + 2 * np.pi * np.arange(5))

    def test_a_section_at_the_root_of_a_force_has_no_duplicates(self):
        equation = "x'' + 0.05*x' + x^3 + 0.22*max(x + 0.42, 0)^1.5 + 0.11*max(x', 0)^1.5 = p"
        output = {"S": "section(t, x' > 0, 3)"}
        for tolerance in 1e-7, 1e-12:
            times = solve(equation, {"x": -0.8, "x'": -0.35}, 20, output, tolerance, P / 6)["S"]
            assert_array_less(1, times[:, -1] - times[:, -2])
            self.assertFalse((np.diff(times) < 1).any())


if __name__ == "__main__":
    unittest.main()
