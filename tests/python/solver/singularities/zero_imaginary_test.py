"""Variables that are written as complex ones, although their imaginary parts are 0."""

import math
import unittest

import all_methods

SQUEEZED = "a' = -(1 + i*D)*a - 2*conj(a)"  # the exponents at D = 0 are -3 and 1


class ZeroImaginary(unittest.TestCase):
    def test_floquet_outputs(self):
        output = {"m": "mu", "s": "stable", "largest": "abs(multiplier[0])"}
        for equation, keywords in [
            (SQUEEZED, {"D": 0}),
            (SQUEEZED, {"D": [0]}),
            ("a' = -a - 2*conj(a)", {"start": {"a": 1 + 0j}}),
            ("a' = -k*a - 2*conj(a)", {"k": 1 + 0j}),
        ]:
            with self.subTest(equation, **keywords):
                chart = all_methods.solve(equation, period=1, output=output, **keywords)
                self.assertAlmostEqual(chart["m"].item(), 1)
                self.assertEqual(chart["s"].item(), -1)
                self.assertAlmostEqual(chart["largest"].item(), math.e)

    def test_neutral_phase(self):
        output = {"L": "lyapunov(t > 20)"}
        chart = all_methods.solve("a' = a - abs(a)^2*a", start={"a": 0.1 + 0j}, t=60, output=output)
        self.assertAlmostEqual(float(chart["L"]), 0, delta=1e-3)

    def test_real_outputs_beside_floquet_outputs(self):
        output = {"m": "mu", "end_a": "a(1)", "top": "max(a)", "twice": "b(1)", "e": "erf(a'(0))"}
        equation, let = "a' = -(1 + i*D)*a - b", {"b": "2*conj(a)", "D": 0}
        chart = all_methods.solve(equation, let=let, start={"a": 1}, t=1, output=output)
        exact = [1, math.exp(-3), 1, 2 * math.exp(-3), math.erf(-3)]
        for name, value in zip(output, exact, strict=True):
            self.assertAlmostEqual(float(chart[name]), value, msg=name)

    def test_real_operations_in_the_equation(self):
        output = {"o": "x(1)", "L": "lyapunov"}
        chart = all_methods.solve("x' = -max(x, 0) + 0j", start={"x": 1}, t=100, output=output)
        self.assertAlmostEqual(float(chart["o"]), math.exp(-1))
        self.assertAlmostEqual(float(chart["L"]), -1, delta=0.05)

    def test_sum_with_the_conjugate_is_real(self):
        equations = ["a' = -(2 + i)*a", "x' = -x + (a + conj(a))"]
        chart = all_methods.solve(equations, period=1, output={"o": "abs(multiplier[1])"})
        self.assertAlmostEqual(float(chart["o"]), math.exp(-2))


if __name__ == "__main__":
    unittest.main()
