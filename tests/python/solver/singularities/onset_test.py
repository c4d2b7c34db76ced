"""With an atol, a fractional power of a state that rises from 0 costs few steps."""

import unittest

import numpy as np
from true_values import assert_covers
from work import solve_and_count

EXPONENTS = np.linspace(1.1, 3.9, 8)
KEYS = {"t": 10, "n": EXPONENTS, "tolerance": 1e-6, "atol": 1e-6, "solver": "taylor"}


def solve_power(output):
    equations = ["x' = 1", "y' = (n + 1)*x^n"]
    return solve_and_count(equations, start={"x": 0, "y": 0}, output=output, **KEYS)[0]


class Onset(unittest.TestCase):
    def test_a_start_at_zero_costs_about_as_much_as_one_near_it(self):
        def count_steps(start, control):
            equations = ["m' = 1/(1 + x^n) - m", "x' = 2*m - x"]
            job = {"start": {"m": start, "x": start}, "output": "x(end)", "error_control": control}
            return solve_and_count(equations, **job, **KEYS)[1]["taylor"].steps

        for control in "global", "local":
            self.assertLess(count_steps(0, control), 1.8 * count_steps(1e-7, control), control)

    def test_a_sample_at_the_start_keeps_its_accuracy(self):
        assert_covers(solve_power("log10(y(0) + 1e-12) + 1e-30*y(end)"), -12, 1e-6)

    def test_a_threshold_far_below_the_atol_is_resolved(self):
        true = 1e-20 ** (1 / (EXPONENTS + 1))
        assert_covers(solve_power("first(y > 1e-20)"), true, true / 10)

    def test_guards_do_not_stall_a_cascade_whose_rates_underflow(self):
        rates = ["1 - y0", *(f"y{j - 1}^n/(0.2 + y{j - 1}^n) - y{j}" for j in range(1, 5))]
        job = KEYS | {"start": {f"y{j}": 0 for j in range(5)}, "output": "y4(end)"}
        plain, _ = solve_and_count([f"y{j}' = {f}" for j, f in enumerate(rates)], **job)
        equations = [f"y{j}' = where(y{j} <= 0 and {f} < 0, 0, {f})" for j, f in enumerate(rates)]
        chart, _ = solve_and_count(equations, **job, max_steps=3000)
        assert_covers(chart, plain["F"], 1e-6, slack=plain.error["F"])


if __name__ == "__main__":
    unittest.main()
