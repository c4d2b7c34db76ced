"""The states that diff adds change neither Floquet outputs nor a Lyapunov exponent."""

import unittest

import all_methods
import numpy as np

START = {"x": 1, "x'": 0}
BACKGROUND = {"y": 1, "y'": 0, **START}


class WithDerivatives(unittest.TestCase):
    def check(self, equations, start, outputs, **more):
        """Compares one job, with the outputs in either order, with a job for each output."""
        job = {"equations": equations, "start": start, "t": 60, "grid": {"k": [0.7, 1.1]}, **more}
        names = {f"o{i}": text for i, text in enumerate(outputs)}
        alone = {
            name: all_methods.solve(job | {"output": {name: text}}) for name, text in names.items()
        }
        for order in (names, dict(reversed(names.items()))):
            together = all_methods.solve(job | {"output": order})
            for name, text in names.items():
                with self.subTest(text):
                    error = alone[name].error[name]
                    self.assertTrue(np.isfinite(error).all())
                    np.testing.assert_array_less(together.error[name], 2 * error + 1e-6)
                    difference = abs(together[name] - alone[name][name])
                    self.assertTrue((difference <= error + together.error[name]).all())

    def test_floquet_outputs(self):
        outputs = [
            "diff(x(10), k)",
            "mu",
            "stable",
            "trace",
            "abs(multiplier[-1])",
            "diff(mean(x^2), k)",
        ]
        self.check("x'' + 0.1*x' + (k + 0.3*cos(2*t))*x = 0", START, outputs)

    def test_a_jump_that_moves(self):
        self.check(
            "x'' + (1 + 0.3*sign(sin(2*k*t)))*x = 0", START, ["diff(x(10), k)", "mu", "trace"]
        )

    def test_a_period_that_is_found_numerically(self):
        equations = ["y'' = -k*y^3", "x'' + (2 + y^2)*x = 0"]
        self.check(equations, BACKGROUND, ["diff(x(10), k)", "mu", "period", "trace"])

    def test_lyapunov_exponents(self):
        """The integral of a mean has the exponent 0, and must not hide the decay."""
        outputs = ["diff(mean(x^2), k)", "lyapunov(t > 10)"]
        self.check("x'' + x' + k*x + x^3 = 0.3*cos(t)", START, outputs)
        self.check("x'' + x' + x + 0.1*k*sign(x - 0.2) = cos(t)", START, outputs)
        impact = {"hit": {"when": "x < -0.5", "set": {"x'": "-0.5*x'"}}}
        self.check("x'' + x' + k*x = cos(t)", START, outputs, events=impact)


if __name__ == "__main__":
    unittest.main()
