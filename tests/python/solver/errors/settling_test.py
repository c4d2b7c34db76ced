"""Solutions that decay by many digits, or settle on a plateau, a kink or the zero of a root."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from true_values import TrueValues, system

RATES = np.geomspace(0.3, 300, 24)


def job(*arguments, k=None, **keys):
    """The step limit fails a point whose steps have become needlessly short."""
    grid = {} if k is None else {"grid": {"k": list(k)}}
    return system(*arguments, max_steps=50_000, **grid, **keys)


def add_ring(small, size):
    """Adds states that do not act on the job. The idle event keeps it with the Taylor method."""
    ring = [f"r{j}' = r{(j - 1) % size} - r{j} - 0.01*r{j}^3" for j in range(size)]
    return small | {
        "equations": [*small["equations"], *ring],
        "start": small["start"] | {f"r{j}": 1 + j % 3 for j in range(size)},
        "events": {"idle": {"when": "r0 > 100", "stop": True}},
    }


class Rounding(TrueValues):
    def test_a_decay_after_a_pulse_keeps_its_digits(self):
        for pulse in "(t < 1)", "(step(t) - step(t - 1))", "(1 - (t > 1))", "(1 - sign(t - 1))/2":
            for rate in f"-0.3*x + {pulse}", f"{pulse} - 0.3*x", f"-0.1*x - 0.2*x + {pulse}":
                for end in 75, 200:
                    true = np.expm1(0.3) / 0.3 * np.exp(-0.3 * end)
                    decay = job(f"x' = {rate}", {"x": 0}, end, "x(end)")
                    self.assert_done(decay, true, 1e-6 * true)

    def test_a_sum_that_a_reset_shares(self):
        toggle = {"off": {"at": 1, "set": {"s": "1 - s"}}}
        equations = ["x' = -x + (1 - s)", "s' = 0"]
        decay = job(equations, {"x": 0, "s": 0}, 60, "x(60)", events=toggle)
        self.assert_done(decay, np.expm1(1) * np.exp(-60))

    def test_a_saturated_controller(self):
        self.assert_done(job("x' = -min(max(x, -1), 1)", {"x": 3}, 50, "x(50)"), np.exp(-48), 1e-27)

    def test_a_signal_that_is_part_of_a_rate(self):
        self.assert_done(job("x' = -10*(exp(x) - 1)", {"x": 1}, 10, "mean(exp(x))"), 1.01)
        self.assert_done(job("x' = 10*(-exp(x) + 1)", {"x": 1}, 10, "mean(-exp(x))"), -1.01)

    def test_e5(self):
        """From the Test Set for IVP Solvers, whose value has about three correct digits."""
        equations = [
            "y1' = -A*y1 - B*y1*y3",
            "y2' = A*y1 - M*C*y2*y3",
            "y3' = A*y1 - B*y1*y3 - M*C*y2*y3 + C*y4",
            "y4' = B*y1*y3 - C*y4",
        ]
        start = {"y1": 1.76e-3, "y2": 0, "y3": 0, "y4": 0}
        let = {"A": 7.89e-10, "B": 1.1e7, "C": 1.13e3, "M": 1e6}
        for tolerance in np.geomspace(1e-3, 1e-9, 13):
            for output in "y2(end)", "y3(end)":
                e5 = job(equations, start, 1e13, output, let=let, tolerance=tolerance)
                chart = self.assert_covered(e5)
                self.assertLess(abs(chart["F"] - 8.8677e-23), chart.error["F"] + 1e-24)
                self.assertLess(chart.error["F"], 1e-12)


class Plateaus(TrueValues):
    def test_the_time_of_the_extremum_may_lie_anywhere_on_it(self):
        for output in "argmax(c)", "argmin(1 - c)", "argmax(c^2 + c)":
            self.assert_covered(job("c' = 5*(t < 24) - k*c", {"c": 0}, 48, output, k=RATES), 24)
            self.assert_covered(job("c' = k*c*(1 - c)", {"c": 0.01}, 100, output, k=RATES), 100)
        backward = {"from": 48, "to": 0, "count": 2}
        self.assert_covered(
            job("c' = k*c - (t > 24)", {"c": 0}, backward, "argmax(c)", k=RATES), 24
        )

    def test_another_variable_at_that_time(self):
        equations = ["c' = 5*(t < 24) - k*c", "y' = cos(t)"]
        infusion = job(equations, {"c": 0, "y": 0}, 48, "y(argmax(c))", k=RATES)
        self.assert_covered(infusion, np.sin(24))

    def test_a_higher_peak_ends_the_doubt(self):
        equation = "c' = 1 + (t > 30)*(t < 30 + 1/k) - k*c"
        self.assert_done(job(equation, {"c": 0}, 48, "argmax(c)", k=RATES), 30 + 1 / RATES)

    def test_a_constant_after_a_corner(self):
        self.assert_done(job("c' = (t < 2)", {"c": 0}, 5, "argmax(c)"), 2)


class Tanks(TrueValues):
    def test_an_overflow_does_not_chatter(self):
        equations = ["u' = -a*u", "x' = a*u - k*max(x - 1, 0)", "z' = k*max(x - 1, 0)"]
        for a in 0.2, 0.5, 1, 2:
            start = {"u": 5, "x": 0, "z": 0}
            self.assert_accurate(job(equations, start, 200, "z(200)", k=4 * RATES, let={"a": a}), 4)

    def test_a_tank_runs_dry(self):
        k = 5 * RATES
        for inflow in "(t <= 5)", "(mod(t, 10) <= 5)":
            equations = [f"h' = 0.1*{inflow} - k*sqrt(max(h, 0))"]
            self.assert_accurate(job(equations, {"h": 0}, 49, "max(h)", k=k), (0.1 / k) ** 2)
            self.assert_accurate(job(equations, {"h": 0}, 49, "h(49)", k=k), 0)

    def test_an_inflow_is_turned_down_above_an_outlet(self):
        equation = "h' = max(1 - t, 0) - k*sqrt(max(h - 0.3, 0))"
        self.assert_accurate(job(equation, {"h": 2}, 50, "h(50)", k=RATES[:-2]), 0.3)

    def test_endless_chattering_on_a_root_fails_soon(self):
        with self.assertWarnsRegex(hs.PointsWarning, "chattering"):
            all_methods.solve(
                job("h' = sin(t)^2 - k*sqrt(max(h, 0))", {"h": 2}, 9, "h(9)", k=[0.3, 10])
            )

    def test_a_fractional_power_after_a_washout(self):
        traces = np.geomspace(1e-250, 1e-10, 25)
        for dose in "1", "(t > 5)":
            for n in 0.5, 1.3, 2.5:
                equations = [f"x' = {dose} - x", f"y' = x^{n}/(1 + x^{n}) - y"]
                for y in 0, "k", 1e-200:
                    self.assert_accurate(
                        job(equations, {"x": "k", "y": y}, 60, "y(60)", k=traces), 0.5
                    )


class ManyStates(TrueValues):
    def test_the_tail_of_a_pulse(self):
        k = np.geomspace(10, 1e5, 32)
        true = np.exp(-3) + k / (k - 0.5) * (np.exp(-2) - np.exp(-4 * k))
        equations = ["y' = -0.5*y + where(t > 2, k*exp(-k*(t - 2)), 0)"]
        for tolerance in 1e-6, 1e-8, 1e-10:
            pulse = job(equations, {"y": 1}, 6, "y(6)", k=k, tolerance=tolerance)
            self.assert_accurate(add_ring(pulse, 62), true, 1.4e-6)  # y rises to 1.37

    def test_a_state_decays_and_returns(self):
        equations = ["x' = k*(t - 6)*x*(1 - x)"]
        for size in 8, 62:
            small = job(equations, {"x": 0.5}, 12, "x(12)", k=[2, 4, 8], tolerance=1e-6)
            self.assert_done(add_ring(small, size), 0.5)


if __name__ == "__main__":
    unittest.main()
