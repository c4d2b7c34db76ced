"""Solutions that start exactly on the threshold of a switch."""

import itertools
import unittest

import hillsweep as hs
import numpy as np
from true_values import assert_all_done, assert_covers


def solve(equations, start, t, output, **keys):
    keys |= {"max_steps": 20000, "threads": 1}
    return hs.solve(equations, start=start, t=t, output={"F": output}, **keys)


class Reactors(unittest.TestCase):
    """The temperature starts at the edge of a range of its data, and leaves it slowly."""

    def test_a_negligible_rate_leads_across_and_back(self):
        equations = [
            "c' = 1000*(2 - c) + where(T < 300, c, 2*c)",
            "T' = 1000*(300 + t/6 - T) - 1e-20*c",
        ]
        for solver in "taylor", "runge-kutta":
            chart = solve(equations, {"c": 1, "T": 300}, 1000, "c(end)", solver=solver)
            assert_all_done(chart, 2000 / 998, 1e-9)

    def test_the_first_steps_cannot_change_the_temperature(self):
        terms = (
            "where(T < 300, c, 2*c)",
            "c*(1.5 + sign(T - 300)/2)",
            "c*min(2, 1 + max(T - 300, 0)*1e6)",
        )
        ramps = "1000*(300 + t/6 - T)", "t", "1e-3*t^2"
        points = {"k": [1e3, 1e8, 1e13], "heat": [-1e-12, -1e-20, 0, 1e-20], "first": [0, 1]}
        k = np.reshape(points["k"], (-1, 1, 1))
        for term, ramp, t in itertools.product(terms, ramps, (1, 1000)):
            with self.subTest(term, ramp=ramp, t=t):
                equations = [f"c' = k*(2 - c) + {term}", f"T' = {ramp} + heat*c"]
                chart = solve(equations, {"c": "first", "T": 300}, t, "c(end)", **points)
                assert_all_done(chart, 2 * k / (k - 2), 1e-8, rtol=1e-15)

    def test_a_side_that_rounding_hides_counts_as_an_error(self):
        equations = ["c' = (T < 300)", "T' = 1e-20*cos(t)", "s' = 1e6*(c - s)"]
        assert_covers(solve(equations, {"c": 0, "T": 300, "s": 0}, 5, "c(end)"), 5 - np.pi)


class Cutoffs(unittest.TestCase):
    """The comparison that would stop the state does not hold on the level itself."""

    def test_the_state_leaves_the_level(self):
        """The sign makes the Taylor method allow for sliding motion."""
        for (rate, true), other, solver in itertools.product(
            (("where(x < 1, 0, 2 - x)", 2 - np.exp(-3)), ("where(x > 1, 0, -x)", np.exp(-3))),
            ("-y", "sign(y - 5) - y"),
            ("taylor", "runge-kutta"),
        ):
            with self.subTest(rate, other=other, solver=solver):
                equations = [f"x' = {rate}", f"y' = {other}"]
                chart = solve(equations, {"x": 1, "y": 0}, 3, "x(end)", solver=solver)
                assert_all_done(chart, true, 1e-8)

    def test_a_velocity_leaves_the_level(self):
        chart = solve("x'' = where(x' < 1, 0, 2 - x')", {"x": 0, "x'": 1}, 3, "x'(end)")
        assert_all_done(chart, 2 - np.exp(-3), 1e-8)

    def test_backward_in_time(self):
        equations = ["x' = where(x < 1, 0, -1)", "y' = sign(y - 5)"]
        assert_all_done(solve(equations, {"x": 1, "y": 0}, [0, -1], "x(-1)"), 2, 1e-8)


if __name__ == "__main__":
    unittest.main()
