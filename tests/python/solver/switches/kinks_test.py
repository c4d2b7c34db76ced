"""Derivatives and Lyapunov exponents exactly on a kink cover both one-sided values."""

import math
import unittest

from true_values import TrueValues, event, system


def derivative(rate, k, start=0, **keys):
    return system(f"y' = {rate}", {"y": start}, 3, "diff(y(3), k)", grid={"k": [k]}, **keys)


class Derivatives(TrueValues):
    def test_sides_that_tie_over_an_interval(self):
        self.assert_covered(derivative("max(k*sin(t), 0)", 0), 0, 1 - math.cos(3))
        self.assert_covered(derivative("abs(k*(1 + y))", 0), -3, 3)
        self.assert_covered(derivative("min(k*t*(3 - t), 0)", 0), 0, 4.5)

    def test_a_counter_on_a_kink(self):
        job = system(["n' = 0", "y' = abs(n - k)"], {"n": 0, "y": 0}, 2, "diff(y(2), k)")
        self.assert_covered(job | {"grid": {"k": [1]}, "events": {"a": event("t > 1", n=1)}}, 0, 2)

    def test_a_kink_in_a_reset(self):
        for reset, k in ("abs(k - y)", 0), ("abs(k - t)", 1):
            self.assert_covered(derivative("0", k, events={"a": event("t > 1", y=reset)}), -1, 1)

    def test_jumps_that_coincide(self):
        self.assert_covered(derivative("step(t - 1)*step(1 + k - t)", 0), 0, 1)
        self.assert_covered(derivative("(t > k)*(t^3 > k^3)", 0.5), -1)

    def test_events_that_coincide(self):
        events = {"a": event("t > k", y="y + 1"), "b": event("t > 1", y="y + 2")}
        self.assert_covered(derivative("-y^2", 1, 1, events=events), 2 / 64, 6 / 64)
        self.assert_done(derivative("-y", 1, 1, events=events), math.exp(-2))

    def test_coinciding_events_that_both_move_or_read_a_state(self):
        events = {"a": event("t > k", y="y + 1"), "b": event("t > 2 - k", y="y + 1")}
        self.assert_covered(derivative("-y^2", 1, 1, events=events), -1 / 18, 1 / 18)
        events = {"a": event("c > k", y="y + 1"), "b": event("t > 1", y="y + 2")}
        job = system(["y' = -y^2", "c' = 1"], {"y": 1, "c": 0}, 3, "diff(y(3), k)", events=events)
        self.assert_covered(job | {"grid": {"k": [1]}}, 2 / 64, 6 / 64)

    def test_coinciding_periodic_events(self):
        def solve(interval):
            double, add = {"set": {"y": "2*y"}}, {"set": {"y": "y + 1"}}
            events = {"a": double | {"every": "k"}, "b": add | {"every": interval}}
            return system(
                "y' = -y", {"y": 1}, 2.5, "diff(y(2.5), k)", events=events, grid={"k": [1]}
            )

        self.assert_covered(solve("k^2"), -1e9, 1e9)  # the value jumps with their order
        self.assert_done(solve("2*k"), 2 * math.exp(-0.5))

    def test_a_section_at_a_jump(self):
        job = system("y' = (t > k)", {"y": 1}, 1.5, "diff(section(y, 1, 1), k)", grid={"k": [1]})
        self.assert_covered(job, -1, 0)

    def test_a_knot_of_a_table(self):
        data = {"W": {"table": {"t": [0, 1, 2], "w": [0, 1, 0]}, "interpolation": "linear"}}
        self.assert_covered(derivative("W(k)", 1, data=data), -3, 3)
        self.assert_covered(derivative("W(1 + k*t)", 0, data=data), -4.5, 4.5)
        self.assert_done(derivative("W(k)", 0.5, data=data), 3)

    def test_harmless_ties(self):
        self.assert_done(derivative("(t > 1) - (t > 1 + k)", 0), 1)
        self.assert_done(derivative("max(k*sin(t), 0)^2", 0), 0)
        self.assert_done(derivative("k*(t > 2) - abs(y)", 1), 1 - math.exp(-1))

    def test_other_outputs_keep_their_errors(self):
        job = derivative("1 + abs(k*y)", 0)
        self.assert_accurate(job | {"output": {"F": "y(3)", "G": "diff(y(3), k)"}}, 3)


class LyapunovExponents(TrueValues):
    def test_rest_on_a_kink(self):
        self.assert_covered(system("x' = -step(x)*x - step(-x)*x", {"x": 0}, 50, "lyapunov"), -1)
        self.assert_covered(system("x' = -x - abs(x)/2", {"x": 0}, 50, "lyapunov"), -0.5, -1.5)

    def test_a_smooth_force_and_an_early_rest(self):
        for force in "-x'*abs(x')", "(t > 2) - max(x, 0)":
            job = system(f"x'' + 0.3*x' + x = {force}", {"x": 0, "x'": 0}, 200, "lyapunov")
            self.assert_done(job, -0.15, 0.02)


if __name__ == "__main__":
    unittest.main()
