"""Implicit steps watch fewer exponentials in a gated system, but must still find every pulse."""

import unittest

import numpy as np
from floors_test import GATES, Case, K, make_plan
from scipy.special import erf

HOST = GATES | {"c0": "-c0", "s": "1"}
TIMES = np.linspace(0, 100, 101)


class ClosedGates(Case):
    def check_integral(self, rate: str, true: np.ndarray, **keys: int) -> None:
        with self.subTest(rate):
            self.check(make_plan({"x": rate} | HOST, {"x": 1, "c0": 1}, 100, **keys), 1 + true)

    def test_a_closed_gate_may_rise_fast(self) -> None:
        """At 30 e-folds per step, this takes about 260 steps."""
        rate = "k + exp(300*sin(s/2) - 400)"
        self.check_integral(rate, K[:, None] * TIMES, max_steps=150)

    def test_an_exponential_that_closes_a_gate_may_rise_fast(self) -> None:
        """The sigmoid is computed from the reciprocal exponential, which falls meanwhile."""
        rate = "k + 1/(1 + exp(400 - 300*sin(s/2)))"
        self.check_integral(rate, K[:, None] * TIMES, max_steps=150)

    def test_a_pulse_between_the_last_nodes(self) -> None:
        """The exponent rises from node to node, and is far below zero at all of them."""
        for speed in 30, 1000:
            true = np.pi**0.5 / 2 * (1 + erf(speed * (TIMES - 97.7 - K[:, None])))
            self.check_integral(f"{speed}*exp(-({speed}*(s - 97.7 - k))^2)", true)

    def test_a_large_factor_opens_a_gate(self) -> None:
        true = np.pi**0.5 / 20 * (1 + erf(10 * (TIMES - 40 * K[:, None])))
        self.check_integral("exp(200*k)*exp(-200*k - 100*(s - 40*k)^2)", true)

    def test_pulses_of_sigmoids(self) -> None:
        u, true = "2000*(s - 40.3*k)", 40.3 * K[:, None] < TIMES
        for pulse in (
            f"1/(1 + exp({u}))/(1 + exp(-{u}))",
            f"1/(1 + exp({u} - 1)) - 1/(1 + exp({u}))",
            f"exp({u})/(1 + exp({u}))^2",
            f"1e30*exp({u} - log(1e30))/(1 + 1e30*exp({u} - log(1e30)))^2",
            f"2/pi/(exp({u}) + exp(-{u}))",
        ):
            self.check_integral(f"2000*({pulse})", true)


if __name__ == "__main__":
    unittest.main()
