"""The trigger peak(x, drop), and outputs that have the condition of an event."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
import work
from numpy import log, pi
from numpy.testing import assert_array_equal
from scipy.signal import find_peaks
from true_values import assert_all_done, assert_covers, system

SWING = {"x": 0, "x'": 1}
RIPPLE = "x' = cos(t) + 1.5*cos(5.3*t)"
FORCED = "x'' + 0.3*x' + x + x^3 = cos(t)"
REST = {"x": 0, "x'": 0}
SPIKES = {"spike": {"when": "v > 1", "set": {"v": 0}}}


def sine(output, t=20, **keys):
    return system("x'' = -x", SWING, t, output, **keys)


def neuron(output):
    """It fires at the multiples of log(2)."""
    return system("v' = 2 - v", {"v": 0}, 3, output, events=SPIKES)


def find_ripple_peaks(drop):
    """SciPy's prominence is the lesser of the rise and the fall."""
    t = np.linspace(0, 30, 300_001)
    return t[find_peaks(np.sin(t) + 1.5 / 5.3 * np.sin(5.3 * t), prominence=drop)[0]]


class Case(unittest.TestCase):
    def check(self, job, true, useful=1e-6, **options):
        with self.subTest(output=job["output"]["F"]):
            assert_all_done(all_methods.solve(job), true, useful, rtol=1e-15, **options)

    def assert_refused(self, job, text):
        with self.subTest(output=job["output"]["F"]), self.assertRaisesRegex(hs.JobError, text):
            hs.solve(job)

    def solve_limited(self, job, cause):
        with self.assertWarnsRegex(hs.PointsWarning, cause):
            return hs.solve(job)


class Peaks(Case):
    def test_each_observer(self):
        self.check(sine("first(peak(x))"), pi / 2)
        self.check(sine("last(peak(x))", 9), 2.5 * pi)
        self.check(sine("count(peak(x))"), 3, 0)
        self.check(sine("section(t, peak(-x), 2)"), [3.5 * pi, 5.5 * pi])
        self.check(sine("x(last(peak(x*t, 1)))", 9), np.sin(7.978665712413241), 1e-5, slack=1e-14)

    def test_the_ends_of_the_span_are_no_peaks(self):
        self.check(system("x'' = -x", {"x": 1, "x'": 0}, 12, "count(peak(x))"), 1, 0)
        self.check(sine("count(peak(x))", 1), 0, 0)

    def test_a_backward_integration(self):
        self.check(sine("section(t, peak(x), 2)", [0, -12]), [-1.5 * pi, -3.5 * pi])

    def test_the_drop_is_the_prominence(self):
        for drop in 0.01, 0.25, 0.5, 1.5:
            true = find_ripple_peaks(drop)
            self.check(system(RIPPLE, {"x": 0}, 30, f"count(peak(x, {drop}))"), len(true), 0)
            job = system(RIPPLE, {"x": 0}, 30, f"section(t, peak(x, {drop}), {len(true)})")
            self.check(job, true, slack=1e-4)

    def test_a_swept_and_a_computed_drop(self):
        job = system(RIPPLE, {"x": 0}, 30, "count(peak(x, d))", grid={"d": [0.01, 0.5, 3]})
        self.check(job, [len(find_ripple_peaks(d)) for d in (0.01, 0.5, 3)], 0)
        job = system(RIPPLE, {"x": 0}, 30, "count(peak(x, (max(x) - min(x))/4))")
        self.check(job, len(find_ripple_peaks(0.64)), 0)

    def test_a_window_selects_times_but_cuts_no_peak(self):
        self.check(sine("count(peak(x, 1.5), 7.8 < t < 7.9)"), 1, 0)
        self.check(sine("count(peak(x), 7.9 < t < 14.1)"), 0, 0)
        self.check(sine("first(peak(x), t > 2)"), 2.5 * pi)
        self.check(sine("last(peak(x, 1.5), t < 8)"), 2.5 * pi)
        self.check(sine("first(peak(x), t > first(peak(x)))"), 2.5 * pi)

    def test_peaks_at_resets_kinks_and_jumps(self):
        self.check(neuron("section(t, peak(v), 4)"), log(2) * np.arange(1, 5))
        self.check(neuron("section(v, peak(v, 0.5), 4)"), np.ones(4))
        self.check(system("x' = (t < 2) - x", {"x": 0}, 5, "last(peak(x))"), 2)
        self.check(sine("count(peak(abs(x)))"), 6, 0)
        self.check(sine("section(t, peak(-abs(x)), 2)"), [5 * pi, 6 * pi])
        self.check(sine("first(peak(min(x, 0.5), 0.1))"), pi / 6)
        doses = {"dose": {"every": 1, "from": 1, "set": {"c": "c + 1"}}}
        job = system("c' = -c", {"c": 0}, 2.5, "section(c, peak(c), 2)", events=doses)
        self.check(job, [1, 1 + 1 / np.e])

    def test_a_stop(self):
        stop = {"low": {"when": "x < -0.5", "stop": True}}
        self.check(sine("count(peak(x, 0.9))", events=stop), 1, 0)
        self.check(sine("count(peak(x, 1.1))", events=stop), 0, 0)

    def test_a_delay(self):
        """The solution is 1 - t, and then a parabola whose minimum is at t = 2."""
        self.check(system("x' = -x(t - 1)", {"x": 1}, 4, "first(peak(-x))"), 2, 1e-3)

    def test_hills_equation_declines(self):
        job = system("x'' + (a - 2*q*cos(2*t))*x = 0", SWING, 20, "last(peak(x))")
        chart = hs.solve(job, a=[1, 4], q=[0, 0.1])
        assert_covers((chart["F"][:, 0], chart.error["F"][:, 0]), [4.5 * pi, 6.25 * pi], 1e-6)

    def test_the_derivative_of_a_time(self):
        job = system("x'' = -w^2*x", SWING, 9, "diff(first(peak(x)), w)", grid={"w": [1, 2]})
        self.check(job, -pi / 2 / np.array([1, 4]))
        job = neuron("diff(first(peak(k*v)), k)") | {"let": {"k": 1}}
        self.assert_refused(job, "the peak may lie at a kink")

    def test_a_resting_solution_has_no_peaks_with_a_drop(self):
        job = system("x'' + c*x' + sin(x) = 0.5", REST, 300, "count(peak(x, 1e-6), t > 200)")
        self.check(job | {"grid": {"c": [0.5, 1, 1.5]}}, 0, 0)

    def test_undecided_peaks(self):
        job = system("x'' + x' + sin(x) = 0.5", REST, 300, "count(peak(x), t > 200)")
        self.assertEqual(self.solve_limited(job, "peak is so flat").error["F"], np.inf)
        assert_covers(hs.solve(sine("count(peak(x, 2))", 15)), [0, 1], 3)
        assert_covers(hs.solve(sine("count(peak(x))", "2.5*pi")), [1, 2], 1.5)
        job = sine("first(peak(max(x, 0) + 2*(1 < t < 12), 1.5))", 13)
        assert_covers(hs.solve(job), [pi / 2, 2.5 * pi])

    def test_a_smooth_peak_at_a_reset_of_what_is_sampled(self):
        job = sine("section(n, peak(x), 2)", let={"n": 0})
        job["events"] = {"top": {"when": "x' < 0", "set": {"n": "n + 1"}}}
        assert_array_equal(self.solve_limited(job, "cause").error["F"], np.inf)

    def test_chaos_keeps_its_peaks(self):
        lorenz = ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"]
        job = system(lorenz, {"x": 1, "y": 1, "z": 1}, 100, "count(peak(z, 1))")
        chart = self.solve_limited(job, "chaotic")
        self.assertLess(abs(chart["F"] - 100 / 0.75), 15)

    def test_a_rate_has_a_statistical_error(self):
        lorenz = ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"]
        job = system(lorenz, {"x": 1, "y": 1, "z": 1}, 1000, "count(peak(z), t > 100)/900")
        assert_covers(hs.solve(job, error_control="statistical"), 1.332, 0.05)

    def test_refusals(self):
        self.assert_refused(sine("count(peak(x, -1))"), "non-negative")
        self.assert_refused(sine("count(peak(x, t > 5))"), "window goes outside")
        self.assert_refused(sine("count(peak(x > 0))"), "varies in time")
        self.assert_refused(sine("peak(x)"), "within first, last or count")
        events = {"top": {"when": "peak(x)", "stop": True}}
        self.assert_refused(sine("end", events=events), "serves only outputs")
        with self.assertWarnsRegex(hs.PointsWarning, "drop of a peak"):
            chart = hs.solve(sine("count(peak(x, d))"), d=[-1, 1])
        assert_array_equal(chart["F"], [np.nan, 3])


class Names(Case):
    def test_a_function_a_table_or_a_variable_hides_it(self):
        self.check(system(["peak(u) = u^2", "x' = 1"], {"x": 0}, 3, "first(peak(x) > 4)"), 2)
        job = system(["peak(u) = u > 1", "x' = 1"], {"x": 0}, 3, "first(peak(x))")
        self.check(job, 1)
        job = system(["peak' = 0", "x' = 1"], {"x": 0, "peak": 2}, 5, "first(x > peak(0))")
        self.check(job, 2)

    def test_an_output_a_parameter_or_an_event_does_not(self):
        self.check(sine("count(peak(x, peak))", grid={"peak": [0.5, 3]}), [3, 0], 0)
        self.check(sine("count(peak(x, peak))", let={"peak": 0.5}), 3, 0)
        job = sine("")
        self.check(job | {"output": {"peak": "max(x)", "F": "count(peak(x, peak/2))"}}, 3, 0)
        events = {"peak": {"when": "x < -0.5", "stop": True}}
        self.check(sine("last(peak) - last(peak(x))", events=events), 2 * pi / 3)


class LimitCycles(Case):
    def solve_late(self, output, **keys):
        job = system(FORCED, REST, "20000*pi", output, tolerance=1e-6, **keys)
        chart, counts = work.solve_and_count(job)
        self.assertLess(counts["taylor"].steps, 5000)
        return chart

    def test_late_times_cost_what_heights_cost(self):
        early = hs.solve(system(FORCED, REST, "200*pi", "section(t, peak(x), 30)"))["F"]
        for trigger in "x' < 0", "peak(x)", "peak(x, 1)":
            with self.subTest(trigger=trigger):
                chart = self.solve_late(f"section(t, {trigger}, 30)")
                assert_all_done(chart, early + 19800 * pi, 1e-2, slack=1e-8)
                chart = self.solve_late(f"section(x + t/2, {trigger}, 3)[0]")
                height = self.solve_late(f"section(x, {trigger}, 1)")["F"]
                assert_all_done(chart, height + (early[-3] + 19800 * pi) / 2, 1e-2, slack=1e-5)
        assert_all_done(self.solve_late("last(peak(x, 1))"), early[-1] + 19800 * pi, 1e-2)
        assert_all_done(self.solve_late("count(peak(x), 2000*pi < t < 12000*pi)"), 5000, 0)

    def test_a_skip_that_ends_the_peaks(self):
        kicks = {"kick": {"every": 1, "from": 0.5, "count": 5000, "set": {"x": "x + 1"}}}
        for output, true in (
            ("last(peak(x))", 4999.5),
            ("last(x > 1.5)", 4999.5 + log(1 / (1 - 1 / np.e) / 1.5)),
            ("section(t, peak(x), 3)", [4997.5, 4998.5, 4999.5]),
            ("count(peak(x, 0.5))", 5000),
        ):
            with self.subTest(output=output):
                job = system("x' = -x - x^3/1e30", {"x": 0}, 5010, output, events=kicks)
                assert_covers(hs.solve(job), true, 1e-4)


class Noise(Case):
    def noisy(self, output, **keys):
        return system("x' = cos(t) + 0.01*xi", {"x": 0}, 30, output, noise="xi") | keys

    def test_single_runs(self):
        for control in "global", "local":
            job = self.noisy("sample(count(peak(x, 0.5)))", error_control=control)
            self.assertEqual(hs.solve(job)["F"], 5)
        job = self.noisy("sample(count(peak(x, d), 7 < t < 21))", grid={"d": [0.5, 1.5, 3]})
        assert_covers(hs.solve(job), [3, 3, 0], 4)
        assert_array_equal(hs.solve(job)["F"], [3, 3, 0])

    def test_many_paths(self):
        assert_covers(hs.solve(self.noisy("expect(first(peak(x, 0.5)))")), pi / 2, 0.1)
        assert_covers(hs.solve(self.noisy("expect(last(peak(x, 0.5), t < 14.5))")), 4.5 * pi, 0.1)
        chart = hs.solve(self.noisy("expect(x(first(peak(x, 0.5))))"))
        assert_covers(chart, 1, 0.05, slack=0.01)

    def test_a_peak_between_the_steps(self):
        job = self.noisy("", equations="x' = cos(t) + 1e-9*xi")
        for output, true in ("last(peak(x, 1))", 8.5 * pi), ("x(last(peak(x, 1)))", 1):
            for statistic in "expect", "sample":
                assert_covers(hs.solve(job, output=f"{statistic}({output})"), true, 0.1)

    def test_brownian_motion(self):
        """A rise and a fall by d each take d^2 on average."""
        job = system("x' = xi", {"x": 0}, 200, "expect(count(peak(x, 1), 20 < t < 180))/160")
        assert_covers(hs.solve(job, noise={"white": "xi", "paths": 256}), 0.5, 0.05)
        job |= {"t": 2000, "output": "sample(count(peak(x, 1)))/2000", "noise": "xi"}
        assert_covers(hs.solve(job), 0.5, 0.2, slack=0.03)  # for the scatter of one path

    def test_random_events(self):
        """Each rise of a telegraph signal is a peak."""
        flips = {"flip": {"rate": 1, "set": {"s": "1 - s"}}}
        output = "sample(count(peak(s)) - floor(count(flip)/2), 64)"
        job = {"start": {"s": 0}, "t": 10, "events": flips, "output": output}
        assert_array_equal(hs.solve(job)["F"], np.zeros(64))

    def test_white_noise_needs_a_drop(self):
        self.assert_refused(self.noisy("sample(count(peak(x)))"), "needs a drop")
        with self.assertWarnsRegex(hs.PointsWarning, "drop of a peak"):
            chart = hs.solve(self.noisy("sample(count(peak(x, d)))"), d=[0, 0.5])
        assert_array_equal(chart["F"], [np.nan, 5])


class SharedCrossings(Case):
    def test_a_stop(self):
        stop = {"enough": {"when": "x' < 0", "stop": True, "count": 5}}
        self.check(sine("section(t, x' < 0, 3)", 1000, events=stop), pi * np.array([4.5, 6.5, 8.5]))
        stop = {"hit": {"when": "x > 0.5", "stop": True}}
        self.check(sine("first(x > 0.5)", events=stop), pi / 6)
        self.check(sine("count(x > 0.5)", events=stop), 1, 0)

    def test_a_reset(self):
        self.check(neuron("count(v > 1)"), 4, 0)
        self.check(neuron("last(v > 1)"), 4 * log(2))
        self.check(neuron("section(t, v > 1, 2)"), [3 * log(2), 4 * log(2)])

    def test_a_rebound(self):
        floor = {"hit": {"when": "x < 0", "set": {"x'": "-x'"}}}
        job = system("x'' = -2", {"x": 1, "x'": 0}, 6, "count(x < 0)", events=floor)
        self.check(job, 3, 0)
        self.check(job | {"output": {"F": "last(x < 0)"}}, 5)

    def test_the_condition_keeps_its_meaning(self):
        once = {"up": {"when": "x > 0.5", "set": {"n": "n + 1"}, "count": 1}}
        self.check(sine("count(x > 0.5)", events=once, let={"n": 0}), 4, 0)
        self.check(sine("last(x > 0.5)", events=once, let={"n": 0}), 20)


if __name__ == "__main__":
    unittest.main()
