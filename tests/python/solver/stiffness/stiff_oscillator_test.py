"""The velocity of a stiff oscillator has the error of a derivative of its position."""

import unittest

import all_methods
import numpy as np
from numpy.testing import assert_array_less

K = np.geomspace(2e3, 1e6, 60)
TIMES = np.linspace(0, 3, 7)


class DrivenOscillator(unittest.TestCase):
    def test_errors_cover_the_steady_state(self):
        for tolerance in 1e-3, 1e-6, 1e-8:
            for damping in 0.3, 1, 10:
                chart = all_methods.solve(
                    f"x'' + {damping}*k*x' + k^2*(x - sin(t)) = 0",
                    start={"x": 1, "x'": 0},
                    t=TIMES,
                    k=K,
                    solver="taylor",
                    tolerance=tolerance,
                    output={"position": "x", "velocity": "x'"},
                )
                true = np.outer(K**2 / (K**2 - 1 + 1j * damping * K), np.exp(1j * TIMES[1:]))
                for name, part in ("position", true.imag), ("velocity", true.real):
                    with self.subTest(name, tolerance=tolerance, damping=damping):
                        error = chart.error[name][:, 1:]
                        assert_array_less(abs(chart[name][:, 1:] - part), error + 1e-15)
                        self.assertLess(np.median(error), 4e-6)


if __name__ == "__main__":
    unittest.main()
