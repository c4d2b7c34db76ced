"""integral, duration, rms, std, frequency and nested results, against closed forms."""

import random
import re
import unittest
import warnings

import all_methods
import equivalent_jobs
import hillsweep as hs
import numpy as np
from numpy import exp, log, pi, sqrt
from numpy.testing import assert_array_equal
from scipy.special import ellipk, lambertw
from true_values import assert_covers

DONE, INTERPOLATED = 1, 5
K = np.array([0.5, 1, 2])


def make_job(equations, start, t, **keys):
    grid = {"grid": {"k": list(K)}} if re.search(r"\bk\b", f"{equations} {start}") else {}
    return {"equations": equations, "start": start, "t": t} | grid | keys


PULSE = make_job(["a' = -k*a", "c' = k*(a - c)"], {"a": 1, "c": 0}, 30)  # c = k t exp(-k t)
DECAY = make_job("x' = -k*x", {"x": 1}, 9)
LAG = make_job("x' = k*(1 - x)", {"x": 0}, 10)
SINE = make_job("x'' = -x", {"x": 0, "x'": 1}, "8*pi")
NEURON = make_job(  # it fires at multiples of log(2)/k
    "v' = k*(2 - v)", {"v": 0}, 10, events={"spike": {"when": "v > 1", "set": {"v": 0}}}
)
HALF = {"events": {"half": {"when": "x < 0.5", "stop": True}}}
NOISY = make_job("x' = -x + xi", {"x": 1}, 2, noise="xi")
AREA = (1 - (1 + 30 * K) * exp(-30 * K)) / K


def cross_pulse(fraction):
    """The two times at which the pulse has this fraction of its height."""
    return [-lambertw(-fraction / np.e, branch).real / K for branch in (0, -1)]


RISE, FALL = cross_pulse(0.5)


def solve(job, output, **keys):
    """Returns the chart, and the text of all warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        chart = all_methods.solve(job | {"output": output}, **keys)
    return chart, " ".join(str(w.message) for w in caught)


class Case(unittest.TestCase):
    def check(self, job, output, true, largest=1e-5, **keys):
        """The output F must cover the true value, with an error below `largest`."""
        with self.subTest(output=output):
            chart, _ = solve(job, output, **keys)
            assert_covers(chart, true, largest, slack=1e-13, rtol=1e-13)

    def check_infinite(self, job, output, cause):
        with self.subTest(output=output):
            chart, told = solve(job, output)
            assert_array_equal(chart.error["F"], np.inf)
            self.assertIn(cause, told)

    def refuse(self, job, output, text):
        with self.assertRaises(hs.JobError) as caught:
            solve(job, output)
        self.assertIn(text, str(caught.exception))
        return str(caught.exception)


class Integrals(Case):
    def test_windows_stops_and_directions(self):
        backward = make_job("x' = -x", {"x": 1}, [0, -1])
        self.check(PULSE, "integral(c)", AREA)
        self.check(DECAY, "integral(x, 1 < t < 2 + k)", (exp(-K) - exp(-K * (2 + K))) / K)
        self.check(DECAY | HALF, "integral(x)", 0.5 / K)
        self.check(DECAY | HALF, "integral(x, t > 1)", np.maximum(exp(-K) - 0.5, 0) / K)
        self.check(DECAY | HALF, "duration(x < 0.8)", log(1.6) / K)
        self.check(backward, "integral(x)", 1 - np.e)
        self.check(backward, "integral(x, t < -0.5)", exp(0.5) - np.e)
        self.check(backward, "duration(x > 2)", 1 - log(2))
        self.check(SINE, "duration(x > 0.5)", 8 * pi / 3)
        self.check(SINE, "duration(x > 0.5 and x' > 0, t < 2*pi)", pi / 3)

    def test_averages(self):
        self.check(SINE, "rms(x, t > 2*pi)", sqrt(0.5))
        self.check(SINE, "std(1e4 + 1e-3*x)", 1e-3 * sqrt(0.5), largest=1e-9)
        self.check(SINE, "rms(0*x) + std(1 + 0*x)", 0)
        self.check(SINE, "rms(x + i*x') + std(3*i + x + i*x')", 2)
        self.check(SINE, "im(integral(x*exp(i*t)))", 4 * pi)

    def test_std_keeps_its_digits_beside_a_large_mean(self):
        for solver in "taylor", "runge-kutta":
            job = SINE | {"solver": solver}
            self.check(job, "std(1e6 + x)", sqrt(0.5))
            self.check(job, "std(x + 1e6*(t > 2*pi), t >= 2*pi)", sqrt(0.5))
            self.check(job | {"t": [0, "-8*pi"]}, "std(1e6 + x, t < -2*pi)", sqrt(0.5))
        stiff = make_job("x' = 1e5*(1e6 + sin(t) - x) + cos(t)", {"x": 1e6}, "4*pi")
        self.check(stiff, "std(x)", sqrt(0.5), largest=1e-2)

    def test_std_whose_square_underflows_has_an_error(self):
        chart = hs.solve("x' = -x", start={"x": 1}, t=401, output={"F": "1e170*std(x, t > 400)"})
        self.assertLessEqual(abs(chart["F"] - 3.4661901844895e-5), chart.error["F"])

    def test_std_across_singularities_stops_and_skipped_cycles(self):
        self.check(SINE, "std(log(abs(x')))", pi / sqrt(12))
        self.check(DECAY | HALF, "std(x)", sqrt(0.375 / log(2) - (0.5 / log(2)) ** 2))
        driven = make_job("x' = 50 + cos(t) - x", {"x": 0}, "2e5*pi", max_steps=10_000)
        self.check(driven, "std(x, t > 20*pi)", 0.5)

    def test_wherever_a_mean_works(self):
        self.check(DECAY | HALF, "diff(integral(x), k)", -0.5 / K**2)
        self.check(DECAY | HALF, "diff(duration(x < 0.8, t > 0.01), k)", -log(1.6) / K**2)
        self.check(SINE | {"let": {"A": 2}}, "diff(rms(A*x), A)", sqrt(0.5))
        self.check(DECAY | {"find": {"A": 1}, "such_that": "integral(A*x, t < 1) = 1"},
                   {"F": "A"}, K / (1 - exp(-K)))  # fmt: skip
        self.check(NOISY, "expect(integral(x))", 1 - exp(-2), largest=0.2)
        self.check(NOISY | {"start": {"x": 0}}, "expect(duration(x > 0))", 1, largest=0.2)
        self.check(NOISY, "expect(rms(x)^2)", 0.5 + (1 - exp(-4)) / 8, largest=0.2)
        hill = {"equations": "z'' + (a + q*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}, "t": 1}
        hill["grid"] = {"q": [0], "a": [1]}
        self.check(hill, {"F": "integral(z) + duration(z > cos(0.5))"}, np.sin(1) + 0.5)

    def test_a_window_beyond_the_span(self):
        for output in "integral(x, t < 24)", "duration(x > 0.5, t > -1)":
            with self.assertRaisesRegex(hs.JobError, "exceeds the time span"):
                solve(DECAY, output)
        self.assertEqual(solve(DECAY, "integral(x, 0 < t < 9) + first(x < 0.5, t < 24)")[1], "")

    def test_a_window_outside_the_span(self):
        for window, keys in (
            ("t > T", {}),
            ("T < t < 2*T", {}),
            ("t < 5 - T", {}),
            ("t < -T", {"t": [0, -3]}),
        ):
            warnings = solve(DECAY, f"integral(x, {window})", T=[1, 24], **keys)[1]
            self.assertRegex(warnings, "3 of 6 points failed: .*window.* at k = 0.5, T = 24")

    def test_a_swept_window_beyond_the_span(self):
        window = "integral(x, t < T)"
        for output, keys, text in (
            (window, {"T": [6, 24, 12]}, "6 of 9 points"),
            (window, {"grid": {"T": {"from": 12, "to": 3, "count": 4}}}, "3 of 12 points"),
            ("duration(x > 0.5, t < 6/k)", {}, "1 of 3 points"),
            ("integral(x, t < 5)", {"t": "4*k"}, "output at k = 0.5;"),
            ("integral(x, t > -T)", {"t": [0, -3], "T": [2, 4]}, "T = 4;"),
            (window, {"t": "S", "points": {"T": [1] * 99 + [3], "S": [2] * 100}}, "T = 3, S = 2"),
        ):
            self.assertIn(text, solve(DECAY, output, **keys)[1])
        for keys in (
            {"T": [3, 9]},
            {"t": "T/3*3", "T": np.linspace(1, 2, 7)},
            {"t": "S", "points": {"T": [1, 5], "S": [2, 6]}},
        ):
            self.assertEqual(solve(DECAY, window, **keys)[1], "")
        with warnings.catch_warnings(action="error"):
            hs.plan("x' = -x", start={"x": 1}, t=0.5, output=window)

    def test_a_duration_while_the_solution_is_held_on_its_threshold(self):
        tank = make_job("x' = 0.25 - (x > 0)", {"x": 1}, 10)
        full = make_job("x' = where(x < 1, 1, 0)", {"x": 0}, 10)
        drained = make_job("x' = -(x > 0)", {"x": 1}, 10)
        friction = make_job("x'' = -x - 0.3*sign(x')", {"x": 1, "x'": 0}, 20)
        backward = make_job("x' = (x > 0) - 0.25", {"x": 1}, [0, -10])
        stiff = make_job(["x' = y - (x > 0)", "1e-7*y' = 0.25 - y"], {"x": 1, "y": 0}, 10)
        for job, condition in (
            (tank, "x > 0"),
            (tank, "x <= 0"),
            (tank, "2*x > 0 and t > 5"),
            (full, "x > 1"),
            (drained, "x >= 0"),
            (friction, "x' > 0"),
            (backward, "x > 0"),
            (stiff, "x > 0"),
        ):
            self.check_infinite(job, f"duration({condition})", "duration(x > 1e-9)")
        self.check(tank, "duration(x > 1e-9)", (1 - 1e-9) * 4 / 3)
        self.check(tank, "duration(x > 0, t < 1) + duration(x > 0 and t < 1)", 2)
        self.check(tank, {"F": "mean(step(x))", "G": "duration(x > 0)"}, 0.35)
        self.check(full, "duration(x < 1)", 1)
        self.check(drained, "duration(x > 0)", 1)
        self.check(friction, "duration(x' == 0)", 20 - 2 * pi)
        self.check(friction, "duration(x'' > 0.15)", np.arccos(0.15 / 0.7))

    def test_refinement(self):
        job = DECAY | {"grid": {"k": {"from": 1, "to": 2, "count": 400}}, "solver": "refine"}
        for output in (
            "integral(x, t > 1)",
            "duration(x > 0.5)",
            "rms((k - 1.5)*x)",
            "std(x)",
            "mean(x*x(1))",
        ):
            chart, direct = solve(job, output)[0], solve(job | {"solver": "auto"}, output)[0]
            self.assertIn(INTERPOLATED, chart.status)
            self.assertTrue(
                np.all(abs(chart["F"] - direct["F"]) <= chart.error["F"] + direct.error["F"])
            )


class Frequency(Case):
    def test_periodic_signals(self):
        pendulum = make_job("x'' = -sin(x)", {"x": "k", "x'": 0}, 50)
        self.check(pendulum, "frequency(5 + x, t > 3)", 1 / (4 * ellipk(np.sin(K / 2) ** 2)))
        self.check(NEURON, "frequency(v)", K / log(2))
        self.check(SINE | {"t": [0, -30]}, "frequency(exp(x))", 0.5 / pi)
        self.check(SINE | {"t": 30}, "frequency(x > 0.3)", 0.5 / pi)

    def test_crossings_at_the_ends_of_the_window(self):
        for output in "frequency(x)", "frequency(-x)", "frequency(x, pi < t < 7*pi)":
            self.check(SINE, output, 0.5 / pi)

    def test_skipped_cycles(self):
        job = make_job("x' = cos(k*t) - x", {"x": 0}, 1e7, max_steps=20000)
        self.check(job, "frequency(x, t > 50)", K / (2 * pi), largest=1e-9)

    def test_a_ring_down_covers_the_damped_frequency(self):
        g = np.linspace(-0.08, 0.08, 40)
        job = make_job("x'' + 2*g*x' + x = 0", {"x": 1, "x'": 0}, 60)
        self.check(job, "frequency(x)", sqrt(1 - g**2) / (2 * pi), largest=0.03, g=g)

    def test_too_few_crossings(self):
        chart, told = solve(PULSE, {"F": "frequency(c)", "G": "std(c)"})
        self.assertTrue(np.isnan(chart["F"]).all() and np.isfinite(chart.error["G"]).all())
        self.assertIn("too few clear oscillations", told)
        self.check_infinite(SINE, "frequency(x, 5 < t < 14)", "too few")
        self.check_infinite(SINE, "frequency(x^2 + x'^2)", "too few")

    def test_a_threshold_that_is_never_approached(self):
        told = solve(SINE, "frequency(x > 2)")[1]
        self.assertIn("too few", told)
        self.assertNotIn("grazes", told)

    def test_the_rate_of_peaks_of_a_quick_decay(self):
        job = make_job("x'' + 0.5*x' + x = 0", {"x": 1, "x'": 0}, 60)
        self.check_infinite(job, "frequency(x, t > 5)", "frequency(x' < 0)")
        self.check(job, "frequency(x' < 0, t > 5)", sqrt(15 / 16) / (2 * pi))

    def test_the_error_covers_a_transient(self):
        w = np.linspace(1.5, 3, 16)
        job = make_job("x'' + 0.4*x' + x = sin(w*t)", {"x": 0, "x'": 0}, 100)
        self.check(job, "2*pi*frequency(x)", w, largest=3, w=w)
        self.check(job, "2*pi*frequency(x, t > 70)", w, largest=1e-4, w=w)

    def test_the_error_covers_every_cycle_of_a_chirp(self):
        for span in [1, 10], [10, 1]:  # x = sin(t^2) is 0 where t^2 is a multiple of pi
            job = make_job("x' = 2*t*cos(t^2)", {"x": "sin(t^2)"}, span)
            chart = solve(job, "frequency(x)")[0]
            times = sqrt(pi * np.arange(1, 32))
            assert_covers(chart, 1 / (times[2:] - times[:-2]), 2, slack=1e-6)


class Nesting(Case):
    def test_arguments_conditions_windows_and_times(self):
        self.check(PULSE, "min(c, argmax(c) < t < 3)", 3 * K * exp(-3 * K))
        self.check(PULSE, "integral(c, t < argmax(c))", (1 - 2 / np.e) / K)
        self.check(PULSE, "c(2*argmax(c))", 2 * exp(-2))
        self.check(PULSE, "a(last(c > max(c)/2))", exp(-K * FALL))
        self.check(PULSE, "first(c < max(c)/2 and t > argmax(c))", FALL)
        self.check(PULSE, "max(log(1 + c/max(c)))", log(2))
        self.check(SINE, "argmin(x, argmax(x, t < 3) < t < 7)", 1.5 * pi)
        self.check(SINE, "section(t, x > max(x)/2, 2)", pi / 6 + np.array([4, 6]) * pi)
        self.check(DECAY | HALF, "mean(x, t > end/2)", (sqrt(2) - 1) / log(2))
        self.check(DECAY | {"t": [0, -1]}, "first(x > sqrt(max(x)), t < -x(-0.1)/9)", -0.5)

    def test_a_time_from_a_result_in_a_backward_integration(self):
        job = make_job("x' = cos(t)", {"x": 0}, [0, -3])
        self.check(job, "x(argmin(x) + 0.5)", -np.cos(0.5))

    def test_three_levels(self):
        output = "first(x < 0.5)"
        for _ in range(3):
            output = f"first(x < x({output})/2)"
        self.check(DECAY, output, 4 * log(2) / K)
        self.refuse(DECAY, f"max(x, t > {output})", "more than 3 deep")

    def test_an_initial_value_is_not_nested(self):
        self.check(DECAY, "max(abs(x - x(0)))", 1 - exp(-9 * K))
        self.check(DECAY, "diff(mean(x(0) - x, t < 1), k)", (1 - (1 + K) * exp(-K)) / K**2)
        dose = {"events": {"dose": {"at": [0], "set": {"x": 5}}}}
        self.check(DECAY | dose, "max(x - x(0)) + x(0)", 5)

    def test_a_window_from_a_crossing_or_an_event(self):
        self.check(NEURON, "first(spike, t > first(spike))", 2 * log(2) / K)
        self.check(NEURON, "first(spike, t >= first(spike))", log(2) / K)
        self.check(NEURON, "last(spike) - last(spike, t < last(spike))", log(2) / K)
        self.check(NEURON, "first(v > 0.5, t > first(spike))", log(8 / 3) / K)
        self.check(SINE | {"t": [0, -9]}, "first(x > -0.5, t < first(x < -0.5))", -5 * pi / 6)
        self.check(SINE, "first(x < 0.5, t > first(x > 0.5))", 5 * pi / 6)
        dose = {"start": {"x": 0}, "events": {"dose": {"at": [1], "set": {"x": 5}}}}
        self.check(DECAY | dose, "first(x < max(x)/2, t > argmax(x))", 1 + log(2) / K)

    def test_delays_and_large_systems(self):
        delayed = make_job("x' = x(t - 1)", {"x": 1}, 2)
        self.check(delayed, "first(x > 0.8*max(x))", sqrt(2.6))
        wave = make_job("x' = -x(t - pi/2)", {"x": "cos(t)"}, "8*pi")
        self.check(wave, "frequency(x) + std(x)", 0.5 / pi + sqrt(0.5))
        large = equivalent_jobs.add_mean_field(
            PULSE | {"let": {}, "output": {}, "t": {"from": 0, "to": 30, "count": 2}},
            random.Random(1),
        )
        self.check(large, "duration(c > max(c)/2)", FALL - RISE, largest=1e-4)

    def test_outputs_with_one_threshold_do_not_disturb_each_other(self):
        output = {name: f"{name}(c > max(c)/2)" for name in ("duration", "first", "last", "count")}
        for job in PULSE, PULSE | {"equations": ["a' = -k*a", "c' = k*(a(t - 0.1) - c)"]}:
            assert_array_equal(solve(job, output, k=np.linspace(0.5, 2, 48))[0].status, DONE)

    def test_arrays(self):
        rate = 1 + np.arange(40) / 40
        job = make_job("x[j]' = (1 + j/40)*(1 - x[j])", {"x": 0}, 40, index={"j": 40, "m": 40})
        self.check(job, {"F[j]": "first(x[j] > top[j]/2)", "top[j]": "max(x[j])"}, log(2) / rate)
        self.check(job, {"top": "max(x)", "F": "duration(x < top/2)"}, log(2) / rate)
        self.check(job, {"F": "sum(top[m], m)", "top[j]": "max(x[j])"}, 40, largest=1e-4)
        self.check(job, "integral(sum((x[m] - x[m](end))^2, m))", sum(0.5 / rate), largest=1e-3)
        self.check(job, "last(max(abs(x[m] - x[m](end)), m) > 0.02)", log(50), largest=1e-3)
        self.refuse(job, {"F[j]": "where(j < 5, 1, F[39])"}, "only earlier elements")

    def test_searches_and_periodic_starts(self):
        driven = make_job("x' = k*cos(t) - x", {"x": 7}, "4*period")
        for keys in {"steady": {"section": "period"}}, {"start": "periodic"}:
            self.check(driven | keys, "std(x) + frequency(x)", K / 2 + 0.5 / pi)
            self.check(driven | keys, "max(x - x(0))", K * (sqrt(0.5) - 0.5))
            self.check(driven | keys, "duration(x > max(x)/2)", 8 * pi / 3)
        search = {"find": {"A": {"from": 0.1, "to": 9}}, "such_that": "std(A*x) = 1"}
        self.check(SINE | search, {"F": "A"}, sqrt(2))
        self.refuse(SINE | search | {"find": {"A": 1}}, {"F": "A"}, "give a range")
        carried = DECAY | {"t": 1, "carry": "k"}
        self.check(carried, "max(x(0) - x + x(end))", exp(-np.array([0, 0.5, 1.5])))

    def test_local_error_control(self):
        chart, _ = solve(
            NEURON, "first(spike, t > first(spike)) + 1/frequency(v)", error_control="local"
        )
        np.testing.assert_allclose(chart["F"], 3 * log(2) / K, rtol=1e-5)

    def test_any_batch_gives_the_same_bytes(self):
        job = {key: PULSE[key] for key in ("equations", "start", "t")}
        output = {"F": "duration(c > max(c)/2)", "G": "std(c, t > first(k*c > 0.3))"}
        k = np.linspace(0.5, 2, 600)
        whole, plan = solve(job, output, k=k)[0], hs.plan(job | {"output": output})
        self.assertTrue(0 < np.isnan(whole["G"]).sum() < 300)
        for part in slice(None, None, -1), slice(3, None, 97), slice(598, None):
            for other in plan(k=k[part]), solve(job, output, points={"k": k[part]})[0]:
                for name in output:
                    assert_array_equal(other[name], whole[name][part])
                    assert_array_equal(other.error[name], whole.error[name][part])

    def test_progress_and_cancelling(self):
        job, seen = SINE | {"t": 1e9}, []

        def cancel(*progress):
            seen.append(progress)
            raise InterruptedError

        for output in "rms(x - mean(x))", "count(x > x(1))":  # both levels are long, or only one
            with self.assertRaises(InterruptedError):
                solve(job, output, progress=cancel)
        self.assertEqual(len(seen), 2)

    def test_refusals(self):
        for output in "max(x(end))", "std(x(1))", "integral(max(x))", "first(max(x) > 1)":
            self.assertRegex(self.refuse(DECAY, output, "outside"), "^output: ")
        self.refuse(DECAY, "diff(std(x), k)", "derivatives of std")
        self.refuse(DECAY, "duration(x)", "must be a condition")
        self.refuse(SINE, "max(x - section(x, x' < 0, 2))", "a single number")
        self.refuse(SINE, "frequency(i*x)", "real")
        self.refuse(NOISY, "expect(first(x < max(x)/2))", "with noise")
        self.refuse(NOISY, "std(x(1))", "sqrt(variance(F))")
        self.refuse(DECAY | {"equations": "x' = -k*integral(x)"}, "x(1)", "only in outputs")


class Errors(Case):
    def test_a_threshold_at_the_peak(self):
        self.check_infinite(PULSE, "first(c >= max(c))", "grazes")
        self.check(PULSE, "duration(c >= max(c))", 0, largest=0.01)
        self.check(SINE, "count(x > max(x))", 0, largest=9)
        self.check(SINE, "count(x > max(x) - 1e-15)", 4, largest=9)

    def test_equal_peaks(self):
        self.check_infinite(SINE, "integral(x, t > argmax(x))", "equal extrema")
        self.check(SINE, "count(x > max(x)/2)", 4)

    def test_a_peak_that_an_implicit_step_damps(self):
        k = np.geomspace(0.3, 3, 32)
        for rate, b, delay in (1e5, 0, 0), (1e5, 0.9999, 0), (1e8, 1 - 3e-8, 1):
            gap = np.hypot(2 * rate, k)
            fast = rate + (k + gap) / 2
            slow = rate * k / fast
            transient = (rate * (1 - b) + slow * b) / gap
            true = delay + log(fast * transient / (slow * (b + transient))) / gap
            equations = [f"a' = {rate}*(b - a) - k*a", f"b' = {rate}*(a - b)"]
            job = make_job(equations, {"a": 1, "b": b}, 40, grid={"k": k}, output="argmax(b)")
            if delay:
                job["events"] = {"dose": {"at": delay, "set": job["start"]}}
                job["start"] = {"a": 0, "b": 0}
            for solver in "taylor", "rosenbrock":
                for tolerance in 1e-3, 1e-4:
                    with self.subTest(b=b, solver=solver, tolerance=tolerance):
                        chart = hs.solve(job, solver=solver, tolerance=tolerance, threads=1)
                        assert_covers(chart, true, 0.01)

    def test_a_half_life_after_a_dose_in_a_stiff_system(self):
        dose = {"dose": {"at": 1, "set": {"a": 1, "b": 1}}}
        job = make_job(["a' = -k*a", "b' = 1e5*(a - b)"], {"a": 0.1, "b": 0.1}, 40, events=dose)
        self.check(job, "first(a < max(a)/2, t > argmax(a)) - argmax(a)", log(2) / K)

    def test_a_plateau(self):
        job = make_job("x' = k*cos(t)*(t < 1)", {"x": 0}, 5)
        self.check(job, "duration(x >= max(x))", 4, largest=10)
        self.check(job, "duration(x > max(x))", 0, largest=10)
        self.check(job, "duration(x > max(x)/2)", 5 - np.arcsin(np.sin(1) / 2))
        self.check_infinite(LAG | {"t": 200}, "mean(cos(t), t < argmax(x))", "inner result")

    def test_a_solution_that_settles_on_a_fixed_threshold(self):
        for equation in "x' = k*(1 - x)", "x' = 1e5*k*(1 - x)":
            self.check(make_job(equation, {"x": 0}, 200), "duration(x < 1)", 200, largest=np.inf)
        critical = make_job("x'' + 2*k*x' = k^2*(1 - x)", {"x": 0, "x'": 0}, 200)
        self.check(critical, "duration(x > 1)", 0, largest=np.inf)
        self.check(critical, "mean(x >= 1)", 0, largest=np.inf)
        self.check(critical, "duration(x > 1.001)", 0)
        self.check(LAG | {"start": {"x": 1}}, "duration(x > 1)", 0)

    def test_a_count_that_changes_only_within_the_error_of_its_threshold(self):
        """The threshold is uncertain by about 1, and the signal turns twice within that range."""
        threshold = "(x(pi) > 1e-30) - 0.5*(x(pi) > -1e-30)"
        signal = "(t - 9)^3 - 0.1*(t - 9)"
        for shift in -0.5, 0, 0.5:
            chart, _ = solve(SINE, f"count({signal} + {shift} > {threshold})")
            self.assertGreaterEqual(chart.error["F"], 1)

    def test_an_inner_nan_affects_only_its_users(self):
        users = (
            "max(c, t > T)",
            "c(T + 1)",
            "integral(c, t < T)",
            "mean(log(c + 0.7 - T))",
            "count(c > T)",
        )
        output = {"T": "first(k*c > 0.3)", "F": "duration(c > max(c)/2)"}
        output |= {f"U{j}": text for j, text in enumerate(users)}
        chart, _ = solve(PULSE, output)
        self.check(PULSE, output, FALL - RISE)
        assert_array_equal(chart.status, DONE)
        for name in output.keys() - {"F"}:
            assert_array_equal(np.isnan(chart[name]), [True, False, False], name)

    def test_an_empty_window_or_an_early_time(self):
        output = {"A": "max(c, argmax(c) < t < 1.5)", "B": "c(1.5 - argmax(c))"}
        chart, _ = solve(PULSE, output | {"F": "duration(c > 0, argmax(c) < t < 1.5)"})
        assert_array_equal(chart.status, DONE)
        assert_array_equal(np.isnan([chart["A"], chart["B"]]), [[True, False, False]] * 2)
        np.testing.assert_allclose(chart["F"], [0, 0.5, 1])

    def test_chaos(self):
        equations = ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"]
        job = make_job(equations, {"x": 1, "y": 1, "z": 1}, 100)
        for output in "first(z > z(end)/2)", "std(x)", "frequency(z)":
            self.check_infinite(job, output, "chaotic")
        self.check(job, {"G": "std(x)", "F": "first(z > z(0.3))"}, 0.3)

    def test_results_before_a_failure_are_kept(self):
        job = make_job("x' = x^2", {"x": 1}, 2)
        output = {"F": "first(x > 2*x(0.5))", "G": "std(x)"}
        self.check(job, output, 0.75)
        self.assertNotEqual(solve(job, output)[0].status, DONE)


class Names(Case):
    def test_outputs_use_each_other(self):
        output = {"F": "first(c < peak/2, t > when)", "peak": "max(c)", "when": "argmax(c)"}
        self.check(PULSE, output, FALL)
        chart, told = solve(PULSE, output)
        self.assertEqual((list(chart), chart.job["output"], told), (list(output), output, ""))
        self.check(PULSE | {"let": {"h": "peak/2"}}, {"F": "last(c > h)", "peak": "max(c)"}, FALL)
        self.check(DECAY, {"F": "max(E - E(1))", "E": "x^2"}, 1 - exp(-2 * K))
        self.check(SINE, {"rms": "rms(x)", "max": "max(x)", "F": "max/rms"}, sqrt(2))
        self.check(NOISY, {"m": "expect(x(1))", "F": "2*m"}, 2 / np.e, largest=0.3)

    def test_circles(self):
        output = {"F": "A", "A": "max(x - B)", "B": "2*C", "C": "first(x < A)"}
        self.refuse(DECAY, output, '"A" uses "B", which uses "C", which uses "A"')
        self.refuse(DECAY, {"A": "max(x - A)"}, '"A" uses "A"')
        self.refuse(DECAY, ["y"], 'unknown name "y"')

    def test_an_output_that_hides_another_name_is_refused(self):
        job = DECAY | {"let": {"h": 3}}
        for name in "h", "end", "e":
            with self.assertRaisesRegex(hs.JobError, f"rename this output to {name}_out"):
                solve(job, {name: "x(1)", "F": f"2*{name}"})
        self.assertNotIn("rename", solve(job, {"h": "h", "x": "x", "F": "max(h*x)"})[1])
        self.assertEqual(solve(DECAY, {"x": "max(x)", "F": "x(1) + max(x')"})[1], "")

    def test_a_job_may_define_the_new_words(self):
        for name in "integral", "rms", "std", "duration", "frequency":
            self.check(make_job(f"{name}' = 2", {name: 0}, 3), f"{name}(1)", 2)
            self.check(DECAY | {"let": {name: "2*x"}}, f"{name}(1)", 2 * exp(-K))
            self.check(make_job(f"x' = {name}(t)", {"x": 0}, 3), f"x(1)*{name}(t)", 4, **{name: 2})
        self.check(make_job("x' = -x", {"x": 1}, "duration"), "duration(x > 0)", K, duration=K)
        self.refuse(SINE | {"let": {"frequency": 2}}, "frequency(x)", "rename")
        self.refuse(SINE, {"period": "1/frequency(x)", "F": "2*period"}, "rename the output")


class Hints(Case):
    def follow(self, job, output, *true):
        """The formulas of the hint must have these values."""
        formulas = re.findall(r"write ([^;\n]*)", self.refuse(job, output, "write"))
        for formula, value in zip(formulas, true, strict=True):
            self.check(job, formula, value)

    def test_a_condition_as_a_window(self):
        self.follow(DECAY, "min(t, x < 0.5)", log(2) / K)
        self.follow(DECAY, "max(t, x > 0.5)", log(2) / K)
        self.follow(SINE, "max(x, x' < -0.6)", 0.8, 1)
        self.follow(SINE, "min(x, x' < -0.6)", -0.8, -1)
        self.follow(SINE, "mean(x, x < 0)", -2 / pi, -2 / (7 * pi))
        self.follow(SINE, "count(x > 0.5, x' < -0.9)", 0, 3)
        self.refuse(SINE, "max(x, t^2 > 1)", "write t > 300")

    def test_unknown_functions(self):
        for output in "trapz(c)", "AUC(c)", "np.trapz(c, t)", "trapz(t, c)", {"auc": "auc(c)"}:
            self.follow(PULSE, output, AREA)
        self.follow(SINE, "amplitude(1 + 2*x)", 2)
        self.follow(SINE, "period(x)", 2 * pi)
        self.follow(PULSE, "fwhm(c)", FALL - RISE)
        self.follow(PULSE, "half_life(c)", FALL - 1 / K)
        self.follow(LAG | {"t": 80}, "rise_time(x)", log(9) / K)
        self.follow(LAG | {"t": 80}, "settling_time(x)", log(50) / K)


if __name__ == "__main__":
    unittest.main()
