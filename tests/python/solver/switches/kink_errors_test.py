"""The errors of Taylor and Radau steps hold where the solution stays within its error of a kink."""

import itertools
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_less
from scipy.special import beta

RAMPS = ["max(m, 0)", "where(m > 0, m, 0)", "(m + abs(m))/2", "(-min(-m, 0))"]


def solve(equations, output, **keys):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        chart = hs.solve(equations, output={"F": output}, solver="taylor", threads=1, **keys)
    return chart["F"], chart.error["F"]


class Grazing(unittest.TestCase):
    def test_peaks_that_barely_pass_a_kink(self):
        depth = np.geomspace(1e-13, 1e-7, 49)
        keys = {"start": {"x": 0, "u": 1, "z": 0}, "let": {"m": "x - 1 + d"}, "t": 10, "d": depth}
        forms = [(ramp, 1) for ramp in RAMPS] + [(RAMPS[0], 1.5), (RAMPS[0], 2)]
        for (ramp, power), tolerance in itertools.product(forms, [1e-3, 1e-5, 1e-8]):
            with self.subTest(ramp, power=power, tolerance=tolerance):
                equations = ["x' = u", "u' = -x", f"z' = 100*({ramp})^{power}"]
                value, error = solve(equations, "z(end)", tolerance=tolerance, **keys)
                true = 200 * depth**power * np.sqrt(2 * depth) * beta(0.5, power + 1)
                assert_array_less(abs(value - true), error + depth * true)
                assert_array_less(error, tolerance)

    def test_a_peak_detector_keeps_small_errors(self):
        equations = ["x' = u", "u' = -x", "z' = K*max(x - z, 0)"]
        keys = {"start": {"x": 0, "u": 1, "z": 1}, "t": 600, "K": np.geomspace(1, 1e8, 9)}
        value, error = solve(equations, "z(end)", tolerance=1e-5, **keys)
        assert_array_less(abs(value - 1), error)
        assert_array_less(error, 1e-4)


if __name__ == "__main__":
    unittest.main()
