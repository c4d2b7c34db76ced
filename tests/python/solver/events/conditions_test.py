"""Compound conditions, schedules, argmax, and reductions that are 0/0 at the initial time."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from numpy import exp, log, pi, sqrt

WAVE = {"equations": "x'' = -x", "start": {"x": 0, "x'": 1}, "t": 20}
DECAY = {"equations": ["c' = -c", "n' = 0"], "start": {"c": 1, "n": 0}, "t": 5}
BALL = {"equations": "x'' = -1", "start": {"x": 0.5, "x'": 0}, "t": 2.4}
CHAIN = {
    "equations": ["A' = -2*A", "B' = 2*A - B", "P' = B"],
    "start": {"A": 1, "B": 0, "P": 0},
    "t": 10,
}


def solve(job, output, **keys):
    chart = all_methods.solve_quietly(job | {"output": {"F": output}} | keys)
    return chart["F"], chart.error["F"]


def when(condition, **resets):
    return {
        "E": {"when": condition}
        | ({"set": resets} if resets else {"stop": True, "at_start": "stop"})
    }


def bounce(condition):
    return when(condition, **{"x'": "-x'/2"})


class Case(unittest.TestCase):
    def check(self, true, job, output, error_max=1e-6, **keys):
        with self.subTest(output=output, **keys):
            value, error = solve(job, output, **keys)
            is_right = (abs(value - true) <= error + 1e-13) & (error <= error_max)
            self.assertTrue(np.all(is_right), f"{value} +- {error}, true {true}")


class EventTest(Case):
    def test_control_arm_gets_no_dose(self):
        events = when("t > 1 and treated > 0", c="c + 10")
        self.check(
            [exp(-2), exp(-2) + 10 / np.e], DECAY, "c(2)", events=events, grid={"treated": [0, 1]}
        )
        self.check(exp(-2), DECAY, "c(2)", events=events, let={"treated": 0})

    def test_absent_species_is_not_positive(self):
        job = DECAY | {"start": {"c": 0, "n": 0}}
        self.check(0, job, "n(5)", events=when("t > 1 and c > 0", n="n + 1"))
        self.check(1, job, "n(5)", events=when("t > 1 and c >= 0", n="n + 1"))
        self.check(1, job, "count(c >= 0)", events={"E": {"at": [1, 1], "set": {"n": 1}}})
        self.check(0, job, "count(t > 1 and c > 0)")
        self.check(1, job, "first(t > 1 and c >= 0)")

    def test_counter_limits_the_doses(self):
        for guard, count in ("n < 2", 2), ("n <= 2", 3), ("n == 0", 1), ("not n == 2", 2):
            self.check(
                count, DECAY, "n(5)", events=when(f"c < 0.5 and {guard}", c="c + 1", n="n + 1")
            )

    def test_adjoining_ranges_open_once(self):
        for condition in "1 <= t <= 2 or 2 <= t < 3", "0.1 < c <= 0.3 or 0.3 < c < 0.5":
            self.check(1, DECAY, "n(5)", events=when(condition, n="n + 1"))
            self.check(1, DECAY, f"count({condition})")

    def test_events_share_a_threshold_and_a_flag(self):
        job = WAVE | {
            "equations": ["x'' = -x", "f' = 0"],
            "start": {"x": 0, "x'": 1, "f": 0},
            "grid": {"a": np.linspace(0.1, 0.8, 30)},
        }
        for up, down in (
            ("x >= a and f == 0", "x <= a and f == 1"),
            ("min(x - a, 0.5 - f) > 0", "min(a - x, f - 0.5) > 0"),
        ):
            events = {"up": {"when": up, "set": {"f": 1}}, "down": {"when": down, "set": {"f": 0}}}
            self.check(4, job, "count(up)", events=events)

    def test_each_comparison_keeps_the_rules_of_a_lone_one(self):
        for condition in "x < 0 and x' < 0", "x < 0 and t < 9", "x > 3 or x < 0":
            self.check(2, BALL, "last(E)", events=bounce(condition))
            value, _ = solve(BALL, "x(4)", events=bounce(condition), t=4, grid={"k": [1, 2]})
            self.assertTrue(np.isnan(value).all(), "the bounces accumulate at t = 3")
        tank = {"equations": "h' = -sqrt(h)", "start": {"h": 1}, "t": 5}
        for condition in "t > 1 and h < 0", "h > 3 or h < 0":
            self.check(2, tank, "end", 1e-3, events=when(condition))

    def test_launch_from_the_ground(self):
        for force, speed, landing in ("-2", 1, 1), ("1 - t", 0, 3):
            job = {"equations": f"x'' = {force}", "start": {"x": 0, "x'": speed}, "t": 5}
            for condition in "x <= 0 and t > 0", "t > 0 and x <= 0", "x < 0 and t >= 0":
                self.check(landing, job, "end", events=when(condition))
            self.check(0, job, "end", events=when("x <= 0 and t >= 0"))

    def test_grazing_matters_only_if_it_could_fire_the_event(self):
        self.check(20, WAVE, "end", events=when("x > 1 and t > 30"))
        self.assertEqual(solve(WAVE, "end", events=when("x > 1 and t > 3"))[1], np.inf)
        self.assertGreaterEqual(solve(WAVE, "count(x > 1 and t > 3)")[1], 2)

    def test_sum_of_tenths_is_undecided(self):
        events = {"add": {"every": 0.25, "set": {"n": "n + 0.1"}}}
        self.check(2.5, DECAY, "first(n >= 1)", np.inf, events=events)
        self.check(2.5, DECAY, "end", np.inf, events=events | when("n >= 1"))

    def test_moving_equality_is_refused(self):
        for condition in "c == 0.5", "t == 1 and n == 0", "not (c != 0.5 or n > 0)":
            with self.assertRaisesRegex(hs.JobError, "inequality"):
                solve(DECAY, "end", events=when(condition))

    def test_derivatives(self):
        job = DECAY | {"let": {"k": 0.5}}
        for condition in (
            "c < k and n == 0",
            "t > 0.1 and c < k and n < 1",
            "n == 0 and (t > 4 or c < k)",
        ):
            events = when(condition, c="c + 1", n="n + 1")
            self.check(-4 * exp(-5), job, "diff(c(5), k)", events=events)
            self.check(-2, job, "diff(first(E), k)", events=events)
            self.check(-2, job, "diff(first(n == 1), k)", events=events)
            self.check(-2, job, "diff(end, k)", events=when(condition))
            self.check(-2, job, f"diff(first({condition}), k)")
        self.check(4, job, "diff(first(c < k and t > 4*k), k)")
        events = {"E": {"at": ["k", "3*k"], "set": {"c": "c + t"}}}
        self.check(3, job, "diff(last(E), k)", events=events)
        self.check(1.5 * exp(-4.5) + 7.5 * exp(-3.5), job, "diff(c(5), k)", events=events)
        for condition in "x < k and x' < 0", "x > 3 or x < k":
            self.check(-2, BALL, "diff(last(E), k)", events=bounce(condition), let={"k": 0})

    def test_hills_equation(self):
        job = {"equations": "z'' + (a + q*cos(2*t))*z = 0", "start": {"z": 0, "z'": 1}, "t": 20}
        job["grid"] = {"q": [0], "a": [1, 4]}
        self.check([[0, 7]], job, "count(z > 0 and not a == 1)")
        self.check([[pi / 2, pi / 4]], job, "argmax(z, t < 3)")
        self.check([[20, pi / 2]], job, "end", events=when("z < 0 and a > 1"))

    def test_traced_function(self):
        def decay(t, y, k):
            return [-y[0] if k * t >= 0 and not y[0] > 2 else 0]

        chart = all_methods.solve(
            decay,
            start={"c": 1},
            t=5,
            k=[1, 2],
            events=when("c < 0.5 and k > 1"),
            output={"F": "end"},
        )
        np.testing.assert_allclose(chart["F"], [5, log(2)])


class ScheduleTest(Case):
    def test_reset_sees_the_scheduled_time(self):
        amounts = {
            "where(t == 0, 200, 100)": 1100,
            "(t == 0.3)": 1,
            "(t != 0.3)": 9,
            "(t <= 0.3)": 4,
            "(mod(t, 0.3) == 0)": 4,
            "floor(t/0.1)": 45,
            "ceil(10*t)": 45,
            "sign(t - 0.7)": -5,
            "(sqrt(t) > 0)": 9,
        }
        for amount, total in amounts.items():
            events = {"E": {"every": 0.1, "from": 0, "set": {"n": f"n + {amount}"}}}
            self.check(total, DECAY, "n(1)", events=events)

    def test_each_listed_time_fires(self):
        events = {"E": {"at": [3, 3, "3 + delay"], "set": {"n": "2*n + 1"}}}
        self.check(7, DECAY, "n(5)", events=events, grid={"delay": [-1, 0, 1]})

    def test_compound_condition_keeps_its_place(self):
        events = {"A": {"at": [3, 3], "set": {"n": "n + 1"}}}
        self.check(20, DECAY, "n(5)", events=events | when("mod(t, 3) < 1 and n < 9", n="10*n"))

    def test_closed_windows_include_their_events(self):
        job = DECAY | {"t": 72, "events": {"E": {"every": 8, "from": 0, "set": {"c": "c + 1"}}}}
        for window, count in ("24 < t < 48", 2), ("24 <= t < 48", 3), ("24 <= t <= 48", 4):
            self.check(count, job, f"count(E, {window})")
        self.check(24, job, "first(E, t >= 24)")
        self.check(64, job, "last(E, t <= 72)")


class OutputTest(Case):
    def test_start_on_a_threshold(self):
        self.check(pi, WAVE, "first(x <= 0 and t < 9)")
        value, _ = solve(WAVE, "section(t, x > 0 and x' > 0, 4)")
        np.testing.assert_allclose(value, [np.nan, 2 * pi, 4 * pi, 6 * pi])

    def test_very_small_and_large_distances(self):
        job = {"equations": ["x' = k*x", "y' = 1.5*k*y"], "start": {"x": 1, "y": 1}, "t": 400}
        self.check(400, job, "last(x > 0 and y > 0)", grid={"k": [-1, 1]})
        self.check(0, job, "count(x < 0 or y < 0)", grid={"k": [-1, 1]})

    def test_small_distance_hides_no_other(self):
        job = WAVE | {"equations": ["x'' = -x", "y' = -y"], "start": {"x": 0, "x'": 1, "y": 1e-30}}
        self.check(4, job, "count(x > 0.5 and y > 0)")
        self.check(6.5 * pi - pi / 3, job, "last(x < 0.5 and y > 0)")
        grazed = {"k": [1, 1 + 1e-15]}
        self.assertGreaterEqual(min(solve(job, "count(x < k and y > 0)", grid=grazed)[1]), 3)

    def test_thresholds_coincide_at_one_point(self):
        self.check(4, WAVE, "count(x > 0.5 and x > k)", grid={"k": [0, 0.5, 0.75]})

    def test_sliding_on_a_threshold(self):
        tank = {"equations": "x' = -(x > 0)", "start": {"x": 1}, "t": 5}
        self.check(2, tank, "first(x <= 0 and t > 2)", np.inf)
        mass = {"equations": "x'' = 0.5 - sign(x')", "start": {"x": 0, "x'": 1}, "t": 5}
        self.check(2, mass, "last(x' > 0 and t > 1)", np.inf)
        self.check(3, mass, "first(x' <= 0 and t > 3)", np.inf)
        self.check(3, mass, "end", np.inf, events=when("x' <= 0 and t > 3"))
        self.check(5, mass, "end", np.inf, events=when("x' > 0 and t > 3"))

    def test_undefined_comparison_is_not_true(self):
        _, error = solve(DECAY, "first(c < 0.5 and sqrt(k) < 2)", grid={"k": [-1, 1]})
        self.assertEqual(list(np.isfinite(error)), [False, True])

    def test_new_words_remain_names(self):
        self.check(5, DECAY, "not -1 + argmax + n(1)", let={"not": 2, "argmax": 4})
        self.check(1, DECAY, "k + n(1)", let={"k": "not (1 > 2) and not 2 > 3"})

    def test_time_of_an_extremum(self):
        self.check(log(2), CHAIN, "argmax(B)")
        self.check(0.25, CHAIN, "A(argmax(B))")
        self.check(10, CHAIN, "argmin(B, t > 1)")
        self.check(3.5 * pi, WAVE, "argmin(x, 6 < t < 12)")
        self.check(2, DECAY, "argmax(c)", events={"E": {"at": 2, "set": {"c": 3}}})
        with self.assertWarnsRegex(hs.PointsWarning, "time window"):
            all_methods.solve(WAVE | {"output": "argmax(x)"})
        with self.assertRaisesRegex(hs.JobError, "argmax"):
            solve(CHAIN, "diff(argmax(k*B), k)", let={"k": 1})


class InitialLimitTest(Case):
    SELECTIVITY = (log(2) - np.log1p(exp(-10))) / 5

    def test_reaction_chain(self):
        peak = 1.2564312086261697  # the root of exp(t) = 1 + 2 t
        for window in "", ", t > 0":
            self.check(np.expm1(-peak) ** 2 / peak, CHAIN, f"max(P/t{window})")
            self.check(self.SELECTIVITY, CHAIN, f"mean(B/(B + P){window})")
            self.check(log(3), CHAIN, f"first(B/(B + P) < 0.5{window})")
            self.check(1 / np.e, CHAIN, f"max(-B*log(B){window})")
        self.check(2, CHAIN, "max(B/(t - 5))", t=[5, 15])
        self.check(2, CHAIN, "max(B/t, t > 1e-20)")
        self.check(1, CHAIN, "max(P/t^2)")
        self.check(2, CHAIN, "max(B/sqrt(P))")
        self.check(0, CHAIN, "min(B/sqrt(t))")

    def test_cancellation(self):
        self.check(self.SELECTIVITY, CHAIN, "mean(B/(1 - A))")
        self.check(2, CHAIN, "max((1 - A)/t)", 1e-4)
        self.check([0, 1], CHAIN, "max(k*B/(1 - A))", 1e-4, grid={"k": [0, 1]})

    def test_switches_and_events(self):
        self.check(log(3) / 10, CHAIN, "mean(B/(B + P) > 0.5)")
        self.check(log(3), CHAIN, "first(B/(B + P) < 0.5 and A < 0.9)")
        events = {"E": {"at": 0, "set": {"A": 2}}}
        self.check(self.SELECTIVITY, CHAIN, "mean(B/(B + P))", events=events)
        self.check(4, CHAIN, "max(B/t)", events=events)

    def test_nonlinear_and_stiff_systems(self):
        job = {"equations": "x' = k*(1 - x^2)", "start": {"x": 0}, "t": 10, "grid": {"k": [1, 1e7]}}
        self.check(1, job, "max(x/t)/k")
        chart = all_methods.solve(job | {"output": "max(x/t)/k", "error_control": "local"})
        np.testing.assert_allclose(chart["F"], 1)

    def test_divergence_has_no_finite_error(self):
        for output in (
            "max(B/P)",
            "max(A/t, t > 0)",
            "max(B/P, t > 0)",
            "mean(B/P)",
            "max(B/t^1.01, t > 0)",
            "min(log(P/t))",
            "max((1 - A)/t^2)",
            "mean((1 - A)/t^2)",
        ):
            with self.subTest(output):
                self.assertFalse(np.isfinite(solve(CHAIN, output, grid={"k": [1, 2]})[1]).any())
        ramp = {"equations": "x' = 1", "start": {"x": 0}, "t": 2}
        self.check(sqrt(2), ramp, "mean(sqrt(x)/t)")


class ManyComparisons(Case):
    def test_windows(self):
        ramp = {"equations": "x' = 1", "start": {"x": 0}, "t": 21}
        windows = " or ".join(f"{i + 0.25} < x < {i + 0.5}" for i in range(21))
        self.check(21, ramp, f"count({windows})")
        self.check(7.5, ramp, f"first(x > 7.3 and t > 1 and not ({windows}))")


if __name__ == "__main__":
    unittest.main()
