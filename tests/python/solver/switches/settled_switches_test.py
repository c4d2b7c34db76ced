"""Jumps and events whose side is decided by errors for a long time, without a turning point."""

import unittest

import all_methods
import numpy as np
from true_values import assert_covers

END = 60
RATES = np.geomspace(1, 1e5, 60)
ACCURACIES = {}, {"tolerance": 1e-6}, {"tolerance": 1e-4, "atol": 1e-6}


def solve(equations, start, output="z(end)", a=RATES, **keys):
    return all_methods.solve_quietly(
        equations, start=start, t=END, a=a, output={"F": output}, **keys
    )


class Relaxation(unittest.TestCase):
    """The exact solutions approach the threshold, but never reach it."""

    def test_a_rate_that_jumps_at_the_limit(self):
        for rate, initial, jump in (
            ("-a*x", 1, "x > 0"),
            ("-a*x", 1, "sign(x)"),
            ("-a*x", 1, "ceil(x)"),
            ("-a*x", 1, "x*(2 + cos(t)) > 0"),
            ("a*(1 - x)", 0, "x < 1"),
        ):
            for keys in ACCURACIES:
                with self.subTest(jump, **keys):
                    chart = solve(
                        [f"x' = {rate}", f"z' = ({jump})"], {"x": initial, "z": 0}, **keys
                    )
                    assert_covers(chart, END, np.inf, slack=1e-12)

    def test_an_event_at_the_limit(self):
        for keys in ACCURACIES:
            with self.subTest(**keys):
                events = {"empty": {"when": "x <= 0", "stop": True}}
                chart = solve("x' = -a*x", {"x": 1}, "end", events=events, **keys)
                assert_covers(chart, END, np.inf)

    def test_a_variable_that_keeps_its_digits_decides_the_side(self):
        chart = solve(["x' = -a*x", "z' = (x > 0)"], {"x": 1, "z": 0}, a=[1, 5])
        assert_covers(chart, END, 1e-9, slack=1e-12)

    def test_a_threshold_beside_the_limit_is_crossed_accurately(self):
        chart = solve(["x' = a*(1 - x)", "z' = (x < 0.999)"], {"x": 0, "z": 0})
        assert_covers(chart, np.log(1000) / RATES, 1e-5, rtol=1e-12)


class RoundingErrors(unittest.TestCase):
    def test_a_variable_without_digits_outlasts_a_larger_one(self):
        """The exact x is 1e-18 t, and exceeds y from t = 37.8 on."""
        equations = ["u' = cos(a*t)", "x' = u - sin(a*t)/a + 1e-18", "y' = -y"]
        start, a = {"u": 0, "x": 0, "y": 1, "z": 0}, np.arange(1, 9)
        chart = solve([*equations, "z' = (x > y)"], start, a=a)
        assert_covers(chart, END - 37.8139, np.inf, slack=1e-3)
        events = {"overtakes": {"when": "x > y", "set": {"z": 1}}}
        chart = solve([*equations, "z' = 0"], start, a=a, events=events)
        assert_covers(chart, 1, np.inf)


if __name__ == "__main__":
    unittest.main()
