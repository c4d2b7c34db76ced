"""Equations, events and outputs agree on the value of a discontinuous term."""

import math
import unittest

from true_values import TrueValues, event, second_order, system

# A mass slips until this time, and then rides on a belt. FORCE is the mean friction for 1 < t < 4.
CAUGHT = math.acos(0.2 / math.sqrt(1.09)) - math.atan2(1, 0.3)
FORCE = -(math.sqrt(1.05) - 1 + 0.2 * (2.5 - CAUGHT))


class UndefinedEvents(TrueValues):
    def make_job(self, when, **keys):
        events = {"hit": {"when": when}}
        return system("x'' = -x", {"x": 1, "x'": 0}, 20, "first(hit)", events=events, **keys)

    def test_a_condition_that_regains_its_value(self):
        levels = {"sqrt(x - 0.999) > 0.01": 0.9991, "log(x) > -1": 1 / math.e, "x^1.5 > 1/8": 0.25}
        for when, level in levels.items():
            self.assert_done(self.make_job(when), 2 * math.pi - math.acos(level))

    def test_a_threshold_without_a_value(self):
        chart = self.assert_covered(self.make_job("x > sqrt(p)", grid={"p": [0.25, -1]}))
        self.assertEqual(list(chart.status), [1, 2])


class Sliding(TrueValues):
    def test_a_condition_that_includes_its_level(self):
        for output, true in ("first(x <= 0)", 1 / 0.7), ("last(x <= 0)", 2), ("count(x <= 0)", 1):
            self.assert_done(system("x' = -0.7*(x > 0)", {"x": 1}, 2, output), true)

    def test_a_start_on_the_level_is_no_rest(self):
        job = system("x'' = -max(x, 0)", {"x": 0, "x'": 1}, 5, "first(x <= 0)")
        self.assert_done(job, math.pi)

    def test_jumps_that_are_not_additive(self):
        equations = ["x' = 0.3 - sign(x)", "y' = 0.5 - sign(y)", "u' = sign(x)*sign(y)"]
        job = system(equations, {"x": 1, "y": 1, "u": 0}, 5, "u(5) - u(4)")
        self.assert_covered(job, -0.2, 0.8)

    def test_another_spelling_in_an_output(self):
        for u in "z'^3 - 0.2^3", "sin(z' - 0.2)^3", "sin(z' - 0.2)*abs(z' - 0.2)":
            job = second_order("-z - sign(z' - 0.2)", [0, 0.3], 4, f"mean(2*({u} > 0) - 1, t > 1)")
            self.assert_covered(job, FORCE)

    def test_a_surface_without_a_slope(self):
        equations = ["x' = v", "v' = -x - 0.5*sign(v - 0.2) - 0.5*f"]
        job = system(equations, {"x": 0, "v": 0.3}, 4, "mean(f, t > 1)")
        for u in "sin(v - 0.2)^3", "(v - 0.2) - sin(v - 0.2)":
            self.assert_covered(job | {"let": {"f": f"sign({u})"}}, FORCE)

    def test_a_reset_reads_the_holding_force(self):
        def read(value, held="x'", speed=1):
            equations, start = (
                [f"x'' = 0.5 - sign({held})", "y' = 0"],
                {"x": 0, "x'": speed, "y": 7},
            )
            return system(equations, start, 6, "y(6)", events={"read": event("t > 5", y=value)})

        for value, true in ("x''", 0), ("x''^2", 0), ("sign(2*x')", 0.5), ("x' == 0", 1):
            self.assert_accurate(read(value), true)
        self.assert_accurate(read("x''", "x", 0), 0)
        self.assert_covered(read("sign(sin(x'))"), 0.5)

    def test_a_condition_reads_the_holding_force(self):
        job = system("x'' = 0.5 - sign(x')", {"x": 0, "x'": 1}, 6, "count(jolt)")
        self.assert_done(job | {"events": {"jolt": {"when": "x'' > 0.25"}}}, 0)


class FinalTime(TrueValues):
    def test_a_jump_is_evaluated_as_written(self):
        for output, true in [
            ("max((t >= 5)*z^2)", 25),
            ("max((t > 5)*z^2)", 0),
            ("max(floor(t)*z, t < 5)", 20),
            ("min(mod(t, 1) + 1/(1 + z))", 1 / 6),
            ("first(floor(t) > 4.5)", 5),
            ("count(z*floor(t) > 22)", 1),
        ]:
            self.assert_done(system("z' = 1", {"z": 0}, 5, output), true)
            self.assert_done(second_order("0*z", [0, 1], 5, output), true)


class FloatingPoint(TrueValues):
    def test_division_by_a_clipped_zero(self):
        for divisor in "max(x, 0)", "(x*(x > 0))":
            equations = ["x' = 1", f"y' = (exp(-1/{divisor}) > 0.5)"]
            self.assert_covered(
                system(equations, {"x": -1, "y": 0}, 4, "y(4)"), 3 - 1 / math.log(2)
            )

    def test_a_reset_reads_a_condition_without_a_value(self):
        events = {"read": event("t > 2", x="sqrt(x) < 2")}
        self.assert_covered(system("x' = -1", {"x": 1}, 3, "x(3)", events=events), -1, 0)

    def test_squares_that_underflow(self):
        for output, true in [
            ("log(max(abs(u), t > 390))", -390),
            ("mean(cos(arg(u)), t > 390)", (math.sin(400) - math.sin(390)) / 10),
            ("max(sqrt(re(u)^2 + im(u)^2), t > 390)", math.exp(-390)),
        ]:
            self.assert_done(system("u' = (i - 1)*u", {"u": 1}, 400, output), true)


if __name__ == "__main__":
    unittest.main()
