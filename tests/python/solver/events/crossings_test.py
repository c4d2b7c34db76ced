"""Runge-Kutta steps through kinks, jumps and events that depend on the states.

Small jobs are compared with Taylor series, and large ones with closed forms. The Jacobian of the
large ones does not fit, so all their results come from Runge-Kutta steps.
"""

import unittest

import all_methods
import numpy as np
import rough_jobs
from numpy.testing import assert_array_equal, assert_array_less
from scipy.optimize import brentq
from true_values import assert_covers

DONE, FAILED = 1, 2
SIZE = 1000
G = np.array([0.5, 1, 1.7])


def solve(job, **keys):
    job = job | keys
    return all_methods.solve_quietly(job.pop("equations"), **job)


class Coincidences(unittest.TestCase):
    """Each job is solved with Taylor series in reserve, and in a system too large for them."""

    def check(self, equation, start, output, true, is_decided, **keys):
        job = {"equations": [equation], "start": start, "output": {"F": output}} | keys
        job |= {"tolerance": 1e-6, "solver": "runge-kutta"}
        assert_covers(solve(job), true, 1e-4, slack=1e-14)
        large = solve(rough_jobs.enlarge(job))
        if is_decided or np.all(large.status != FAILED):
            assert_covers(large, true, 1e-4 if is_decided else np.inf, slack=1e-14)

    def test_a_derivative_follows_the_comparison_that_fires_an_event(self):
        for when, true in (
            ("x < k and t > 0.1", -4),
            ("t > 0.1 and x < k", -4),
            ("t > 4 or x < k", -4),
            ("x < k and t > 1", 0),
            ("x < 0.1 or t > 9 or t > 2*k", 2 * np.e),
        ):
            keys = {"t": 1.5, "k": [0.5], "events": {"dose": {"when": when, "set": {"x": "x + 1"}}}}
            with self.subTest(when):
                self.check("x' = -x", {"x": 1}, "diff(x(end), k)", true / np.e**1.5, True, **keys)

    def test_no_event_fires_where_the_solution_sticks_to_its_threshold(self):
        keys = {"t": 9, "events": {"slip": {"when": "x' > 0", "stop": True}}}
        rest = {"x": 0, "x'": 0}
        for friction in "sign(x')", "sign(3*x')", "sign(tanh(x'))":
            with self.subTest(friction):
                self.check(f"x'' = t/5 - {friction}", rest, "end", 5, False, **keys)
        self.check("x'' = 0.5 + t/5 - sign(x')", rest, "end", 2.5, False, **keys)
        self.check("x'' = t/5 - where(x' > 0, 1, -1)", rest, "end", 5, False, **keys)
        self.check("x'' = 3 - sign(x')", rest, "end", 0, True, **keys)

    def test_a_peak_does_not_separate_simultaneous_jumps(self):
        equation, start = "x'' = p*sign(sin(t)) - sign(x') - x", {"x": 0, "x'": 0}
        self.check(equation, start, "max(abs(x''))", [0.65, 6.5], False, t=20, p=[1.05, 1.5])

    def test_an_event_repeats_after_a_tiny_setback(self):
        events = {"back": {"when": "x > 1", "set": {"x": "x - 1e-6"}}}
        self.check("x' = 1", {"x": 0}, "x(end)", 1 - 5e-7, False, t=1.0001005, events=events)

    def test_a_condition_that_holds_only_at_instants(self):
        for when in "mod(t, 2) <= 0", "3*mod(t, 2) <= 0", "t/2 <= floor(t/2)":
            keys = {"t": 7, "events": {"dose": {"when": when, "set": {"x": "x + 1"}}}}
            with self.subTest(when):
                true = np.exp([-1, -3, -5]).sum()
                self.check("x' = -x", {"x": 0}, "x(end)", true, True, **keys)


class Traps(unittest.TestCase):
    def count_undecided(self, job, tolerance):
        """Asserts that no value is wrong. Returns the points that lack a value or its error."""
        true = solve(job, tolerance=1e-13)
        chart = solve(rough_jobs.enlarge(job), tolerance=tolerance)
        undecided = chart.status == FAILED
        for name in job["output"]:
            a, b = (c[name].reshape(len(undecided), -1) for c in (true, chart))
            ea, eb = (c.error[name].reshape(a.shape).astype(float) for c in (true, chart))
            is_stated = np.isfinite(ea + eb) & (chart.status != FAILED)[:, None]
            is_wrong = (abs(a - b) > ea + eb) | (np.isnan(a) != np.isnan(b))
            assert_array_equal(is_wrong & is_stated, False, name)
            undecided |= (np.isfinite(ea) & ~is_stated).any(axis=1)
        return undecided.sum()

    def test_a_contact_or_a_tie_is_right_or_undecided(self):
        for name, job in rough_jobs.CRITICAL.items():
            for tolerance in 1e-3, 1e-8:
                with self.subTest(name, tolerance=tolerance):
                    self.assertLess(self.count_undecided(job, tolerance), len(job["g"]) - 1)

    def test_other_crossings_are_all_decided(self):
        for name, job in rough_jobs.DECIDED.items():
            for tolerance in 1e-3, 1e-8:
                with self.subTest(name, tolerance=tolerance):
                    self.assertEqual(self.count_undecided(job, tolerance), 0)

    def test_sliding_needs_taylor_series(self):
        job = rough_jobs.oscillate("g*u/2 - sign(z - 0.5)", {"Z": "z(end)"}, G, 3)
        ring = {
            "index": {"j": 100},
            "equations": [*job["equations"], "w[j]' = tanh(w[(j + 1) % 100]) - w[j]^3"],
            "start": job["start"] | {"w[j]": "sin(j)"},
        }
        chart = solve(job | ring, tolerance=1e-5)
        assert_array_less(abs(chart["Z"] - 0.5), chart.error["Z"] + 1e-15)
        assert_array_equal(chart.status, DONE)
        with self.assertWarnsRegex(Warning, "slides"):
            large = rough_jobs.enlarge(job)
            chart = all_methods.solve(large.pop("equations"), **large)
        assert_array_equal(chart.status, FAILED)


class MeanField(unittest.TestCase):
    """Without its detail, the mean m of these states is exp(-g t), up to a negligible product."""

    def check(self, true, own="x[j]", output="m(end)", **keys):
        job = {
            "index": {"j": SIZE, "k": SIZE},
            "let": {"m": f"sum(x[k], k)/{SIZE}"},
            "equations": f"x[j]' = (1 - g)*m - {own} + 1e-30*m*x[j]",
            "start": {"x[j]": f"1 + 0.5*cos(2*pi*j/{SIZE})"},
            "t": 3,
            "g": G,
            "tolerance": 1e-6,
            "max_steps": 200,
        }
        chart = solve(job, **keys, output={"F": output})
        assert_array_equal(chart.status, DONE)
        assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-15)
        return chart

    def test_a_guard(self):
        self.check(np.exp(-3 * G), "max(x[j], -1)")

    def test_a_mean_of_magnitudes(self):
        self.check((1 - np.exp(-3 * G)) / (3 * G), output="mean(abs(m))")

    def test_a_stop(self):
        self.check(np.log(2) / G, events={"e": {"when": "m < 0.5", "stop": True}}, output="end")

    def test_a_stop_that_holds_initially(self):
        self.check(
            0, events={"e": {"when": "m > 0.5", "stop": True, "at_start": "stop"}}, output="end"
        )

    def test_a_condition_that_starts_at_zero(self):
        for when, count in ("x[0] < 1.5", 1), ("x[0] > 1.5", 0):
            events = {"e": {"when": when, "set": {"x[0]": "x[0]"}}}
            self.check(count, events=events, output="count(e)")

    def test_a_reset(self):
        events = {"e": {"when": "m < 0.5", "set": {"x[j]": "2*x[j]"}}}
        self.check(np.exp(-(3 * G % np.log(2))), events=events)

    def test_an_idle_stop_on_the_largest_state(self):
        events = {"e": {"when": "max(abs(x[k]), k) > 100", "stop": True}}
        self.check(np.exp(-3 * G), events=events)

    def test_stops_on_extrema_of_all_states(self):
        """The states are m + cos(2 pi j/SIZE) exp(-t)/2, so most are equal in pairs."""
        for when, sign in ("max(abs(x[k]), k) < 0.3", 1), ("min(x[k], k) < 0.3 and t > 0", -1):
            true = [
                brentq(lambda t, g=g, s=sign: np.exp(-g * t) + s * np.exp(-t) / 2 - 0.3, 0, 9)
                for g in G
            ]
            events = {"e": {"when": when, "stop": True}}
            self.check(true, events=events, output="end", t=9, max_steps=2000)

    def test_an_exponent(self):
        chart = self.check(-np.minimum(G, 1), t=200, output="lyapunov", max_steps=5000)
        assert_array_less(chart.error["F"], 0.05)


class Exponents(unittest.TestCase):
    """The field of `enlarge` has the exponent -0.02, which is below those of these jobs."""

    def solve(self, job, **keys):
        job = rough_jobs.enlarge(job | {"output": {"L": "lyapunov"}})
        return solve(job, output={"L": "lyapunov"}, **keys)

    def check(self, job, true, largest_error):
        for tolerance in 1e-3, 1e-8:
            with self.subTest(job["equations"][0], tolerance=tolerance):
                chart = self.solve(job | {"g": G}, tolerance=tolerance)
                assert_array_less(abs(chart["L"] - true), chart.error["L"])
                assert_array_less(chart.error["L"], largest_error)

    def test_a_neutral_system(self):
        job = {"equations": ["x' = g*y", "y' = -g*x"], "start": {"x": 1, "y": 0}, "t": 2000}
        self.check(job, 0, 1e-3)

    def test_resets(self):
        """x grows from 1 to 2 at the speed g. Each reset multiplies a perturbation by 3."""
        events = {"e": {"when": "x > 2", "set": {"x": 1, "y": "3*y"}}}
        job = {"equations": ["x' = g", "y' = 0"], "start": {"x": 1, "y": 0}, "t": 300}
        self.check(job | {"events": events}, G * np.log(3), 0.1)

    def test_the_shift_of_a_crossing_counts(self):
        """The orbits are periodic, so their exponent is 0. The rates alone would give -1."""
        events = {"e": {"when": "x > 0.4", "set": {"x": 0}}}
        self.check(
            {"equations": ["x' = g - x"], "start": {"x": 0}, "t": 600, "events": events}, 0, 0.02
        )
        job = {"equations": ["x' = g*y", "y' = sign(y) - y - x"], "start": {"x": 3, "y": 1}}
        self.check(job | {"t": 900}, 0, 0.02)

    def test_chaos_with_a_kink(self):
        equations = ["x''' = -0.6*x'' - x' + abs(x) - g"]
        job = {"equations": equations, "start": {"x": 0, "x'": 0, "x''": 0}, "t": 2000}
        true = solve(job, g=G, output={"L": "lyapunov"})
        chart = self.solve(job, g=G, tolerance=1e-6)
        assert_array_less(abs(chart["L"] - true["L"]), chart.error["L"] + true.error["L"])
        assert_array_less(chart.error["L"], 0.05)


class Combinations(unittest.TestCase):
    def test_sensitivities(self):
        output = {"D": "diff(z(end), g)"}
        for rate, events in (
            ("max(x - g/2, 0)", {}),
            ("abs(x*z - g/2)", {}),
            ("-z", {"e": {"when": "x > g/2", "set": {"z": "z + u"}}}),
            ("x", {"e": {"when": "x > g/2", "stop": True}}),
        ):
            with self.subTest(rate):
                job = rough_jobs.oscillate(
                    rate, output, G, **({"events": events} if events else {})
                )
                true, chart = solve(job, tolerance=1e-12), solve(rough_jobs.enlarge(job))
                assert_array_less(abs(chart["D"] - true["D"]), chart.error["D"] + true.error["D"])
                assert_array_less(chart.error["D"], 1e-6)

    def test_a_solution_that_rests_on_a_kink_has_no_derivative(self):
        for rate in "max(z + (g - 1)*(1 + x), 0)", "abs((g - 1)*x)", "max((g - 1)*sin(t), 0)":
            job = rough_jobs.oscillate(rate, {"D": "diff(z(end), g)"}, [1.0], 2)
            chart = solve(rough_jobs.enlarge(job))
            self.assertFalse(chart.error["D"][0] < 1, rate)

    def test_local_error_control(self):
        for name in "quadratic_neurons", "bouncing_ball", "narrow_tent", "staircases":
            job = rough_jobs.DECIDED[name]
            true, chart = solve(job), solve(rough_jobs.enlarge(job), error_control="local")
            for output in job["output"]:
                with self.subTest(name, output=output):
                    np.testing.assert_allclose(chart[output], true[output], rtol=1e-5, atol=1e-7)

    def test_bytes_do_not_depend_on_the_batch(self):
        jobs = rough_jobs.CRITICAL | rough_jobs.DECIDED
        for name in "order_of_resets", "grazed_jump", "pulse_coupled_neurons", "guarded_roots":
            job = rough_jobs.enlarge(jobs[name]) | {"tolerance": 1e-5}
            whole = solve(job, threads=1)
            for part, threads in (np.s_[27:], 1), (np.s_[::-3], 1), (np.s_[:], 3):
                other = solve(job, g=job["g"][part], threads=threads)
                for output in job["output"]:
                    assert_array_equal(other[output], whole[output][part])
                    assert_array_equal(other.error[output], whole.error[output][part])


if __name__ == "__main__":
    unittest.main()
