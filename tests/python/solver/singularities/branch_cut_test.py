"""Functions of complex values that lie on a branch cut along the real axis."""

import cmath
import math
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np

FUNCTIONS = {
    "sqrt(z)": np.sqrt,
    "z^-0.5": lambda z: z**-0.5,
    "z^1.3": lambda z: z**1.3,
    "re(z)^(0.5 + 0j)": np.sqrt,
    "log(z)": np.log,
    "log2(z)": np.log2,
    "log10(z)": np.log10,
    "log1p(z)": np.log1p,
    "asin(z)": np.arcsin,
    "acos(z)": np.arccos,
    "acosh(z)": np.arccosh,
    "atanh(z)": np.arctanh,
    "sqrt((z + i)*conj(z + i) - 2)": lambda z: np.sqrt(z.real**2 - 1 + 0j),
}


def integrate(equations, output):
    return all_methods.solve(equations, start={"x": 1, "S": 0}, t=[-2, 2], output=output)


class BranchCut(unittest.TestCase):
    def test_values(self):
        x = np.array([-2.5, -0.5, 0.5, 2.5])
        for text, function in FUNCTIONS.items():
            with self.subTest(text):
                output = {"u": f"re({text})*y(0)", "v": f"im({text})*y(0)"}
                let = {"z": "x + 0j"}
                chart = all_methods.solve(
                    "y' = -y", start={"y": 1}, t=1, x=x, let=let, output=output
                )
                np.testing.assert_allclose(chart["u"] + 1j * chart["v"], function(x + 0j), 1e-14)

    def test_values_at_a_time_ignore_the_sign_of_zero(self):
        """Only the real function atan2 keeps it."""
        root, pi = math.sqrt(2), math.pi
        exact = {"im(sqrt(-u(1)))": root, "im(log(1 - u(1)^2))": pi, "arg(-conj(u(1)))": pi}
        exact |= {"im((-u(1))^1.5)": -2 * root, "atan2(-im(u(1)), -1)": -pi}
        for text, value in exact.items():
            with self.subTest(text):
                chart = all_methods.solve(
                    "u' = i*D*u", start={"u": 2}, t=1, D=[0, 1], output={"o": text}
                )
                self.assertAlmostEqual(chart["o"][0], value)

    def test_tunnelling_integral(self):
        chart = integrate(["x' = 0", "S' = im(sqrt(t^2 - 1 + 0j))"], {"o": "S(2)"})
        self.assertLessEqual(abs(chart["o"] - math.pi / 2), min(chart.error["o"], 1e-9))

    def test_traced_functions(self):
        for root, sign in [
            (lambda t: np.sqrt(t + 0j), 1),
            (lambda t: cmath.sqrt(t), 1),
            (lambda t: np.sqrt(np.complex128(t)), 1),
            (lambda t: np.sqrt(np.array([t], dtype=complex))[0], 1),
            (lambda t: np.sqrt(-(t + 0j)), -1),
            (lambda t: np.conj(t + 0j) ** 0.5, -1),
            (lambda t: 2j / 3 / np.pi * np.angle(-(t + 0j)), -1),
        ]:
            y = hs.odeint(lambda y, t, root=root: [root(t).imag], [0], [-1, 1])
            self.assertAlmostEqual(y[1, 0], sign * 2 / 3)

    def test_negative_zero_of_a_product_is_refused(self):
        with self.assertRaisesRegex(Exception, "do not match"):
            hs.odeint(
                lambda y, t: [np.sqrt((t + 0j) * (t + 0j) - 4).imag], [0], [-1, 1], fallback=False
            )

    def test_root_that_must_be_real(self):
        equations = ["x' = sqrt(t + 2 + 0j)", "S' = im(sqrt(t + 3 + 0j))"]
        self.assertAlmostEqual(float(integrate(equations, {"o": "x(2) + S(2)"})["o"]), 19 / 3)
        equations[1] = "S' = im(sqrt(t + 0j))"
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            self.assertTrue(np.isnan(integrate(equations, {"o": "x(2) + S(2)"})["o"]))


if __name__ == "__main__":
    unittest.main()
