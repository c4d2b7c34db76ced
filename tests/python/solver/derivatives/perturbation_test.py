"""Lyapunov exponents of solutions that say nothing about their perturbations: at rest, on an
invariant subspace, or sliding."""

import unittest

import all_methods
import numpy as np
from true_values import assert_covers

P = np.linspace(0.3, 3, 12)
REST = {"x": 0, "x'": 0}
PUMP = "x'' + 0.1*x' + (p + 0.8*cos(2*t))"


class Exponents(unittest.TestCase):
    def check_exponent(self, equations, start, end, true):
        chart = all_methods.solve(
            equations, start=start, t=end, p=P, output={"L": "lyapunov(t > 50)"}, threads=1
        )
        assert_covers(chart, true, 0.02, name="L")

    def test_a_state_at_rest(self):
        mu = all_methods.solve(f"{PUMP}*x = 0", p=P, output="mu")["mu"]
        for force, end in ("sin(x)", 1000), ("sin(x)", 3e4), ("x + max(x, 0)^1.5", 1000):
            with self.subTest(force=force, end=end):
                self.check_exponent(f"{PUMP}*{force} = 0", REST, end, mu)

    def test_a_transverse_exponent_of_a_stiff_system(self):
        equations = ["x' = -1000*(x - 1)", "y' = (p + 5*cos(7*t))*x*y"]
        self.check_exponent(equations, {"x": 0, "y": 0}, 500, P)

    def test_an_instability_after_a_long_decay_beside_an_integral(self):
        """Until t = 1000 the perturbation of x falls by e^-2000 beside that of the integral."""
        equations = ["x' = where(t < 1000, -2, p)*(x - 1)", "total' = x"]
        chart = all_methods.solve(
            equations, start={"x": 1, "total": 0}, t=2000, p=P, output={"L": "lyapunov(t > 1500)"}
        )
        np.testing.assert_allclose(chart["L"], P, rtol=1e-4)

    def test_a_linear_system_whose_states_overflow(self):
        mu = all_methods.solve("x'' + (1 + p*cos(2*t))*x = 0", p=P, output="mu")["mu"]
        self.check_exponent("x'' + (1 + p*cos(2*t))*x = 0", {"x": 1, "x'": 0}, 5000, mu)
        self.check_exponent("x' = p*x + cos(t)", {"x": 1}, 5000, P)

    def test_perturbations_that_vanish_before_the_window(self):
        events = {"clear": {"when": "sin(t) > 0.5", "set": {"x": 0}}}
        output = {"L": "lyapunov(t > 50)"}
        chart = all_methods.solve(
            "x' = p - x", start={"x": 0}, t=100, p=P, events=events, output=output
        )
        np.testing.assert_array_equal(chart["L"], -np.inf)

    def test_a_sliding_motion(self):
        control = "x'' = -3*sign(x' + p*x) + 0.1*cos(t)"
        self.check_exponent(control, {"x": 0.3, "x'": 0}, 200, -P)

    def test_a_state_at_rest_on_a_sliding_surface(self):
        self.check_exponent(["x' = y/2 - sign(x)", "y' = x - p*y"], {"x": 0, "y": 0}, 100, -P)


if __name__ == "__main__":
    unittest.main()
