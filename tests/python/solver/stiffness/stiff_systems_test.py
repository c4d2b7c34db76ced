"""Stiff systems with closed forms: many states, weakly damped modes, and conserved quantities.

Steps that stall would take minutes in all of them.
"""

import os
import signal
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less

K = np.linspace(0.5, 2, 8)
# Processor time. SIGVTALRM has no handler, so it ends a test that hangs. The sanitizers slow the
# solver's steps far more than they slow whole programs, for which HILLSWEEP_SLOW is meant.
KILL_AFTER_S = 30 * int(os.environ.get("HILLSWEEP_SLOW", "1")) ** 2


def solve(equations, start, end, output, k=K, **keys):
    return all_methods.solve(
        equations=equations, start=start, t=end, k=k, output={"F": output}, **keys
    )


class StiffSystems(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore", hs.PointsWarning)  # some points are limited by round-off
        signal.setitimer(signal.ITIMER_VIRTUAL, KILL_AFTER_S)
        self.addCleanup(signal.setitimer, signal.ITIMER_VIRTUAL, 0)

    def check(self, chart, true, largest_error):
        assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-15)
        assert_array_less(chart.error["F"], largest_error)

    def test_diffusion_on_32_cells(self):
        n, rate = 32, 1e7
        cell = ["0", *(f"x{i}" for i in range(n)), "cos(k*t)"]
        equations = [f"x{i}' = {rate}*({cell[i]} - 2*x{i} + {cell[i + 2]})" for i in range(n)]
        angle = 2 * np.arcsinh(np.sqrt(0.25j * K / rate))
        true = (np.sinh(10 * angle) / np.sinh((n + 1) * angle) * np.exp(20j * K)).real
        chart = solve(equations, {f"x{i}": (i + 1) / (n + 1) for i in range(n)}, 20, "x9(20)")
        self.check(chart, true, 1e-9 * 10 / (n + 1))  # the tolerance, times the peak of x9

    def test_steps_pass_the_range_that_a_weakly_damped_mode_forbids(self):
        """The mode rings at first. A faster decay hides its damping in the Jacobian's trace."""
        for fast in 1e7, 1e9:
            equations = [
                "i' = 1e6*(sin(k*t) - u - 0.04*i)",
                "u' = 1e6*i",
                f"w' = {fast}*(u - w)",
            ]
            s = 1e-6j * K
            true = (np.exp(1000j * K) / (1 + 0.04 * s + s * s) / (1 + 1j * K / fast)).imag
            with self.subTest(fast=fast):
                chart = solve(equations, {"i": 0, "u": 1, "w": 0}, 1000, "w(1000)", atol=1e-12)
                self.check(chart, true, 1e-9)

    def test_a_mode_that_still_rings_is_resolved(self):
        equations = ["x'' + 0.02*x' + k^2*(x - 1) = 0", "y' = 1e7*(x - y)"]
        frequency = np.sqrt(K**2 - 1e-4)
        for amplitude in 1, 1e-7:
            start = {"x": 1 + amplitude, "x'": -0.01 * amplitude, "y": 1}
            chart = solve(equations, start, 900, "x(900)")
            true = 1 + amplitude * np.exp(-9) * np.cos(900 * frequency)
            with self.subTest(amplitude=amplitude):
                self.check(chart, true, 1e-10)

    def test_errors_cover_the_ringing_that_a_step_passes_over_in_any_phase(self):
        equations = ["x'' + 0.1*x' + k^2*(x - 1) = 0", "y' = 1e7*(x - y)"]
        k, t = np.linspace(1, 2, 100), np.linspace(0, 4000, 4001)
        chart = solve(
            equations, {"x": 2, "x'": -0.05, "y": 2}, t, "x", k, tolerance=1e-6, atol=1e-7
        )
        true = 1 + np.exp(-0.05 * t) * np.cos(np.sqrt(k[:, None] ** 2 - 0.0025) * t)
        self.assertLess(np.max(abs(chart["F"] - true) / (chart.error["F"] + 1e-15)), 0.4)

    def test_a_few_ringing_or_growing_modes_beside_a_stiff_line(self):
        """Inverse iteration finds them. The seed of the last one starts far below the atol."""
        equations = [
            "x'' + 0.1*x' + k^2*(x - 1) = 0",
            "y'' + 0.3*y' + 9*k^2*(y - 1) = 0",
            "z'' - 0.06*z' + 0.25*z = 0",
            "u[j]' = 1e7*(where(j > 0, u[j - 1], x + y) - u[j])*(1 + u[j]^2)",
        ]
        k, t = np.linspace(1, 2, 5)[:, None], np.linspace(0, 800, 81)
        start = {"x": 2, "x'": -0.05, "y": 2, "y'": -0.15, "z": 1e-11, "z'": 3e-13, "u": 4}
        keys = {"index": {"j": 40}, "t": t, "k": k[:, 0], "tolerance": 1e-6, "atol": 1e-7}
        output = {"X": "x", "Y": "y", "Z": "z"}
        chart = hs.solve(equations, start=start, output=output, solver="taylor", **keys)
        true = {
            "X": 1 + np.exp(-0.05 * t) * np.cos(np.sqrt(k**2 - 0.05**2) * t),
            "Y": 1 + np.exp(-0.15 * t) * np.cos(np.sqrt(9 * k**2 - 0.15**2) * t),
            "Z": 1e-11 * np.exp(0.03 * t) * np.cos(np.sqrt(0.25 - 0.03**2) * t),
        }
        for name, value in true.items():
            self.assertLess(np.max(abs(chart[name] - value) / (chart.error[name] + 1e-15)), 1)
            self.assertLess(chart.error[name].max(), 1e-5)

    def test_rounding_errors_of_fast_rates_do_not_stall_the_steps(self):
        """The mode along (2, 1) is slow, but the terms of its rate are of the order of 1e10."""
        x, y = "(x - cos(k*t))", "(y - cos(k*t))"
        equations = {
            "x": f"x' = -k*sin(k*t) - {9 * 2**30}*{x} + {18 * 2**30}*{y}",
            "y": f"y' = -k*sin(k*t) - {4 * 2**30}*{x} + {8 * 2**30}*{y}",
            "z": "z' = -z",
        }
        k = np.linspace(0.5, 2, 200)
        for order in "xyz", "xzy":
            with self.subTest(order):
                start = {"x": 3, "y": 2, "z": 1}
                chart = solve([equations[name] for name in order], start, 10, "y(10)", k)
                self.check(chart, np.cos(10 * k) + 1, 3)
                assert_array_less(abs(chart["F"] - np.cos(10 * k) - 1), 1e-2)

    def test_a_sensitivity_with_noisy_rates(self):
        """Freeze-out of dark matter. The reference is a difference of neighbouring solutions."""
        equation = "W' = 1e9*k/t^2*(0.021*t^3*exp(-2*t - W) - exp(W))"
        start, span, k = {"W": "log(0.021)/2 - 1"}, [1, 1000], np.add.outer(K, [-1e-4, 1e-4])
        ends = solve(equation, start, span, "W(1000)", k.ravel())["F"].reshape(k.shape)
        chart = solve(equation, start, span, "diff(W(1000), k)")
        assert_array_less(abs(chart["F"] - np.diff(ends)[:, 0] / 2e-4), 1e-5)

    def test_an_equilibrium_close_to_a_pole(self):
        """As in Peebles' equation, 1 - x is at first far below the tolerance, and so is the
        distance to a pole. For the earliest starts, the decay is faster than t can resolve,
        and errors may be infinite."""
        chart = all_methods.solve(
            "x' = 10*(1 - x - d)/(1 - x + d) - d",
            let={"d": "exp(t - 4000)/2"},
            start={"x": 1},
            t={"from": "4000 - s", "to": 4000, "count": 2},
            s=np.linspace(12, 32, 81),
            output={"F": "x(4000)"},
        )
        assert_array_less(abs(chart["F"] - 0.5), chart.error["F"])
        assert_array_less(chart.error["F"][:48], 1e-8)

    def test_errors_at_rest_stay_small_if_a_state_has_no_decay_of_its_own(self):
        force, pull = f"{2**30}*(v + a - b)", "k*(a + b - 1)"
        equations = [f"v' = {2**30}*(a - b)", f"a' = -{force} - {pull}", f"b' = {force} - {pull}"]
        chart = solve(equations, dict.fromkeys("vab", 0), 1e4, "a(1e4)")
        self.check(chart, 0.5, 1e-4)
        # No point depends on those that have used its lane before.
        many = np.tile(K, 9)
        again = solve(equations, dict.fromkeys("vab", 0), 1e4, "a(1e4)", k=many)
        assert_array_equal(again.error["F"], np.tile(chart.error["F"], 9))

    def test_growth_until_the_overflow(self):
        """The Jacobian grows with y. Four states or more also need the winding test."""
        for rate in "-5*x*y", "1 - x*y", "y*(cos(t) - x)":
            for length in 0, 4:
                chain = [f"u{i}' = {f'u{i - 1}' if i else 'x'} - u{i}" for i in range(length)]
                equations = [f"x' = {rate}", "y' = k*y", *chain]
                start = {x.partition("'")[0]: 1 for x in equations}
                k = np.array([2, 3, 4])
                with self.subTest(rate, length=length):
                    chart = solve(equations, start, 200, "y(end)", k, atol=1e-8, max_steps=10_000)
                    assert_array_equal(chart.status, [1, 1, 3])
                    assert_array_less(abs(chart["F"][:2] / np.exp(200 * k[:2]) - 1), 1e-9)

    def test_rates_whose_squares_overflow(self):
        equations = ["x' = -1e200*k*x^2", "y' = 1e209*(x - y) - 1e200*k*x^2"]
        self.check(solve(equations, {"x": 1, "y": 1}, 9e-200, "y(end)"), 1 / (1 + 9 * K), 1e-8)


if __name__ == "__main__":
    unittest.main()
