"""Cutoffs in delay equations, where no other method can take an undecided point."""

import itertools
import unittest
import warnings

import hillsweep as hs
import numpy as np

MASKS = "where({0} < c, 0, {0})", "where(abs({0}) < c, 0, {0})"
INFECTION = {
    "start": {"x": 0.9, "y": 0.1, "z": 0.1},
    "t": 60,
    "a": [0.7, 1.5, 2.8],
    "output": {"X_end": "x(end)", "Y_end": "y(end)", "load": "mean(z)"},
}


def solve(equations, **keys):
    with warnings.catch_warnings(action="ignore", category=hs.PointsWarning):
        return hs.solve(equations, **keys)


class DelayedCutoffs(unittest.TestCase):
    def assert_agrees(self, chart, reference, largest_error):
        for name, error in chart.error.items():
            distance = abs(chart[name] - reference[name])
            self.assertTrue(np.all(distance <= error + reference.error[name]), name)
            self.assertLess(error.max(), largest_error, name)

    def test_a_decay_below_atol_does_not_reach_a_guard_at_zero(self):
        rates = {"x": "-a*x*z", "y": "a*x*z - 3*y", "z": "5*y(t - 0.5) - 2*z"}
        plain = solve([f"{x}' = {rate}" for x, rate in rates.items()], **INFECTION)
        guarded = [f"{x}' = where({x} > 0, {rate}, 0)" for x, rate in rates.items()]
        for atol in 1e-9, 1e-6:
            self.assert_agrees(solve(guarded, **INFECTION, tolerance=1e-6, atol=atol), plain, 1e-5)

    def test_sliding_has_finite_errors_that_cover_its_accumulated_effect(self):
        """The reference has no delay, so that the Taylor method follows the sliding motion."""
        equations = ["x' = -a*X*Z", "y' = a*X*Z - 3*Y", "z' = 5*y - 2*Z", "u' = y + z", "v' = Y"]
        job = INFECTION | {"c": [1e-9, 1e-6]}
        job["start"] = job["start"] | {"u": 0, "v": 0}
        job["output"] = job["output"] | {"U": "u(end)", "V": "v(end)"}
        delayed = [equations[0] + " + 1e-200*x(t - 1)", *equations[1:]]
        for mask, (tolerance, atol) in itertools.product(MASKS, [(1e-4, 0), (1e-9, 1e-9)]):
            with self.subTest(mask, tolerance=tolerance):
                job["let"] = {x.upper(): mask.format(x) for x in "xyz"}
                reference = solve(equations, **job, solver="taylor")
                chart = solve(delayed, **job, tolerance=tolerance, atol=atol)
                self.assert_agrees(chart, reference, 1e-2)

    def test_a_cutoff_on_the_magnitude_stops_states_of_both_signs(self):
        equation = "x' = -where(abs(x) < 0.1, 0, x)*(1 + x(t - 1)^2)"
        chart = solve(equation, start={"x": "b"}, t=9, b=[-1, 1], output="x(end)")
        np.testing.assert_allclose(chart["F"], [-0.1, 0.1], rtol=1e-12)
        np.testing.assert_array_equal(chart.status, 1)


if __name__ == "__main__":
    unittest.main()
