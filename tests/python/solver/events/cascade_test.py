"""Errors and Lyapunov exponents where a reset causes further crossings at the same instant."""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from true_values import assert_covers

P = np.linspace(1.5, 2.5, 9)
FLAG = {
    "raise": {"when": "x > 1", "set": {"flag": 1}},
    "lower": {"when": "flag > 0.5", "set": {"x": 0, "flag": 0}},
}


def solve(equations, start, events, output, end=1000, p=P):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", hs.PointsWarning)  # long runs are limited by rounding
        return all_methods.solve(
            equations, start=start, events=events, t=end, p=p, output={"F": output}
        )


class Cascades(unittest.TestCase):
    def assert_is_periodic(self, equations, start, events):
        """A stable periodic orbit of an autonomous system has the exponent 0."""
        assert_covers(solve(equations, start, events, "lyapunov(t > 50)"), 0, 0.005)

    def test_neurons_that_fire_each_other(self):
        events = {
            "A": {"when": "a > 1", "set": {"a": 0, "b": "b + 0.2"}},
            "B": {"when": "b > 1", "set": {"b": 0, "a": "a + 0.2"}},
        }
        self.assert_is_periodic(["a' = p - a", "b' = p - b"], {"a": 0, "b": 0.5}, events)

    def test_a_reset_onto_a_switch(self):
        def reset(values):
            return {"A": {"when": "x > 1", "set": values}}

        self.assert_is_periodic("x' = p - x + 0.5*(x > 0)", {"x": 0.3}, reset({"x": 0}))
        rest = {"x": 0, "x'": 0}
        self.assert_is_periodic("x'' = p - x - 0.5*sign(x')", rest, reset(rest))
        self.assert_is_periodic(
            ["x' = p - x + (t > s)*exp(s - t)", "s' = 0"],
            {"x": 0, "s": -1},
            reset({"x": 0, "s": "t"}),
        )

    def test_the_errors_of_a_sawtooth(self):
        chart = solve(["x' = p - x", "flag' = 0"], {"x": 0, "flag": 0}, FLAG, "x(100)", end=100)
        phase = 100 % np.log(P / (P - 1))
        assert_covers(chart, P - P * np.exp(-phase), 1e-9)

    def test_a_value_at_a_triggered_event_has_the_error_of_its_time(self):
        events = {"A": {"when": "x > p", "set": {"z": 1}}, "B": {"when": "z > 0.5", "stop": True}}
        equations, start = ["x' = exp(-x)", "y' = 1", "z' = 0"], {"x": 0, "y": 0, "z": 0}
        time = solve(equations, start, events, "end")
        for output in "y(end)", "y(first(z > 0.5))":
            chart = solve(equations, start, events, output)
            assert_covers(chart, np.expm1(P), 1e-8)
            np.testing.assert_array_less(time.error["F"], 1.001 * chart.error["F"])

    def test_a_reset_sees_the_switches_after_an_earlier_one(self):
        events = {
            "A": {"when": "t > p", "set": {"z": 1}},
            "B": {"when": "t > p", "set": {"y": "where(z > 0.5, 2, 3)"}},
        }
        chart = solve(["y' = 0", "z' = 0"], {"y": 0, "z": 0}, events, "y(3)", end=3)
        np.testing.assert_array_equal(chart["F"], 2)

    def test_an_event_may_repeat_in_a_finite_cascade(self):
        def count_down(count):
            events = {
                "A": {"when": "t > p", "set": {"y": 1}},
                "B": {"when": "y > 0.5", "set": {"y": -1, "n": "n - 1"}},
                "C": {"when": "y < -0.5", "set": {"y": "n > 0.5"}},
            }
            output = {"F": "count(B)"}
            start = {"y": 0, "n": count}
            return all_methods.solve(
                ["y' = 0", "n' = 0"], start=start, events=events, t=3, p=P, output=output
            )

        np.testing.assert_array_equal(count_down(40)["F"], 40)
        with self.assertWarnsRegex(hs.PointsWarning, "more than 1000 events trigger each other"):
            count_down(1e30)

    def test_a_long_cascade_that_ends_on_a_switch(self):
        events = {
            "A": {"when": "t > p", "set": {"y": 1}},
            "B": {"when": "y > 0.5", "set": {"y": -1, "n": "n - 1", "x": 0}},
            "C": {"when": "y < -0.5", "set": {"y": "n > 0.5"}},
        }
        equations, start = ["y' = 0", "n' = 0", "x' = 1 + (x > 0)"], {"y": 0, "n": 200, "x": 1}
        assert_covers(solve(equations, start, events, "x(3)", end=3), 2 * (3 - P), 1e-9)

    def test_rates_that_are_undefined_within_a_cascade(self):
        events = {
            "A": {"when": "t > p", "set": {"y": "y - 2"}},
            "B": {"when": "y < 0", "set": {"y": 4}},
        }
        job = ["y' = 0", "u' = sqrt(y)"], {"y": 1, "u": 0}, events
        assert_covers(solve(*job, "u(3)", end=3), 6 - P, 1e-12)
        np.testing.assert_array_equal(solve(*job, "diff(u(3), p)", end=3).error["F"], np.inf)

    def test_a_skipped_limit_cycle(self):
        """The sawtooth is locked to its drive, and has the exponent of a single event."""
        equation, p, output = "x' = p - x + 0.5*cos(2*pi*t)", [1.55, 1.6], "lyapunov(t > 50)"
        single = solve(
            equation, {"x": 0}, {"A": {"when": "x > 1", "set": {"x": 0}}}, output, 1e5, p
        )
        chart = solve([equation, "flag' = 0"], {"x": 0, "flag": 0}, FLAG, output, 1e5, p)
        assert_covers(chart, single["F"], 1e-4)

    def test_the_errors_of_a_skipped_limit_cycle(self):
        """Without a skip, this would take too many steps. With >= there is no cascade."""
        events = {"A": {"when": "x > 1", "set": {"x": 0, "y": "y + 0.1"}}}

        def solve_with(switch):
            equations = [f"x' = p - x - y + 0.5*cos(2*pi*t) + 0.3*({switch})", "y' = -y"]
            start = {"x": 0.1, "y": 0}
            return solve(equations, start, events, "x(1e8)", 1e8, np.linspace(1.3, 1.4, 9))

        chart, plain = solve_with("x > 0"), solve_with("x >= 0")
        assert_covers(chart, plain["F"], 10 * plain.error["F"])


if __name__ == "__main__":
    unittest.main()
