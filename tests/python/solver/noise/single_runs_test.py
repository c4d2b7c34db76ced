"""Jobs with white noise whose outputs are samples of a few paths."""

import json
import os
import pickle
import subprocess
import sys
import unittest
import warnings

import hillsweep as hs
import numpy as np
from hillsweep import _core
from noisy_jobs import SPIKE, spike_interval
from numpy.testing import assert_allclose, assert_array_equal
from scipy.linalg import expm
from second_python import needs_second_python
from true_values import assert_all_done, assert_covers

DONE, FAILED, LIMITED = 1, 2, 4
RELAXATION = {"equations": "x' = -x + xi", "noise": "xi", "start": {"x": 0}, "t": 10}
NEURON = {"equations": "v' = 0.9 - v + 0.3*xi", "noise": "xi", "start": {"v": 0}, "events": SPIKE}
WALL = {"floor": {"when": "x < 0", "set": {"x": "-x"}}}
SEEDED = {"white": "xi", "seed": "k"}


def solve_and_warn(job, **changes):
    """The chart, and the text of all warnings."""
    job = job | changes
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        chart = hs.solve(job.pop("equations"), **{"threads": 1} | job)
    return chart, " ".join(str(x.message) for x in caught)


def solve(job, **changes):
    return solve_and_warn(job, **changes)[0]


def count_stored_paths(chart):
    """The number of paths in the canonical text, which must be its own canonical text."""
    text = _core.format_canonical(json.dumps(chart.job), ".")
    assert _core.format_canonical(text, ".") == text
    return json.loads(text)["noise"]["paths"]


class Choice(unittest.TestCase):
    def count_paths(self, output, **changes):
        return count_stored_paths(solve(RELAXATION, output=output, **changes))

    def assert_refused(self, text, **changes):
        with self.assertRaisesRegex(hs.JobError, text):
            solve(RELAXATION, **changes)

    def test_the_stored_job_has_the_true_number_of_paths(self):
        self.assertEqual(self.count_paths("sample(x)"), 1)
        self.assertEqual(self.count_paths("sample(mean(x), 16)"), 16)
        self.assertEqual(self.count_paths("sample(x(1), 3)", noise={"white": "xi", "paths": 16}), 3)

    def test_other_jobs_keep_whole_blocks_of_paths(self):
        few = {"white": "xi", "paths": 8}
        self.assertEqual(self.count_paths("sample(x(1), 17)"), 1024)
        self.assertEqual(self.count_paths("sample(x(1), 17)", noise=few), 64)
        self.assertEqual(self.count_paths("expect(x(1))", noise=few), 64)
        self.assertEqual(self.count_paths("sample(x)", noise={"white": "xi", "paths": 17}), 64)
        variate = {"equations": "x' = -x", "noise": {"normal": "Z"}, "start": {"x": "Z"}}
        self.assertEqual(self.count_paths("sample(x)", **variate), 1024)

    def test_passages_extrema_and_stops_need_many_paths_for_their_errors(self):
        stop = {"events": {"out": {"when": "x > 0.1", "stop": True}}}
        stated = {"white": "xi", "step": 0.01}
        for output, keys in ("first(x > 0.1)", {}), ("max(x)", {}), ("end", stop):
            keys = keys | {"output": f"sample({output})"}
            with self.subTest(output):
                self.assertEqual(count_stored_paths(solve(RELAXATION, **keys)), 1024)
                local, said = solve_and_warn(RELAXATION, **keys, error_control="local")
                self.assertEqual((count_stored_paths(local), local.status, said), (1, DONE, ""))
                chart, said = solve_and_warn(RELAXATION, **keys, noise=stated)
                self.assertEqual((chart.error["F"], chart.status), (np.inf, LIMITED))
                self.assertGreater(chart["F"], 0)
                self.assertIn('"local"', said)

    def test_growth_rates_need_many_paths_for_their_errors(self):
        job = RELAXATION | {"equations": "x' = -x + x*xi", "noise": {"ito": "xi"}, "t": 100}
        chart = solve(job, start={"x": 1}, output="sample(log(x(end))/end)")
        self.assertEqual(count_stored_paths(chart), 1024)
        assert_all_done(chart, -1.5, 0.5, slack=0.3)

    def test_refusals(self):
        stated, many = {"white": "xi", "step": 0.1}, {"white": "xi", "paths": 64}
        self.assert_refused("statistics over paths", output="expect(x)", noise=stated)
        self.assert_refused("at most 16 paths", output="sample(x(1), 17)", noise=stated)
        self.assert_refused("more than 16 paths", output="sample(x)", noise=stated | many)
        self.assert_refused("must be positive", output="sample(x)", noise=stated | {"step": 0})
        self.assert_refused("step", output="sample(x)", noise=stated | {"step": "x"})
        variate = {"equations": "x' = -x", "start": {"x": "Z"}, "output": "sample(x)"}
        self.assert_refused("needs a white noise", **variate, noise={"normal": "Z", "step": 1})
        line = {"equations": "x' = a - x + xi", "a": [0, 1], "carry": "a"}
        self.assert_refused("statistics over paths", **line, output="expect(x)")
        self.assert_refused("at most 1 path", **line, output="sample(x(1), 2)")
        self.assert_refused("more than 16 paths", **line, output="sample(x)", noise=many)
        keys = {"error_control": "statistical"}
        self.assert_refused("statistical already", **keys, output="expect(mean(x))")
        self.assert_refused("more than 16 paths", **keys, output="sample(mean(x))", noise=many)
        self.assert_refused("no output would get", **keys, output="sample(x)")

    def test_equal_rows_of_points(self):
        job = RELAXATION | {"equations": "x' = a - x + xi", "output": "sample(x(10))"}
        with self.assertRaisesRegex(hs.JobError, "equal samples"):
            solve(job, points={"a": [1, 2, 1]})
        chart, said = solve_and_warn(job, points={"a": [1, 2, 1], "k": [0, 1, 2]}, noise=SEEDED)
        self.assertNotEqual(chart["F"][0], chart["F"][2])
        self.assertEqual(said, "")


class Steps(unittest.TestCase):
    def test_a_stated_step(self):
        h = np.array([0.5, 0.25, -1])
        job = RELAXATION | {"equations": "x' = -x + 1e-30*xi", "start": {"x": 1}}
        chart, said = solve_and_warn(
            job, noise={"white": "xi", "step": "h"}, h=h, output="sample(x(10))"
        )
        factor = 1 - h + h**2 / 2 - h**3 / 6 + h**4 / 24
        assert_allclose(chart["F"][:2], (factor ** (10 / h))[:2], 1e-13)
        assert_covers((chart["F"][:2], chart.error["F"][:2]), np.exp(-10))
        self.assertEqual(chart.status[2], FAILED)
        self.assertIn("must be a positive number", said)

    def test_a_stated_step_that_is_unstable(self):
        job = RELAXATION | {"noise": {"white": "xi", "step": "h"}, "t": 5000, "h": [1, 2, 4]}
        for output in "sample(x(end))", "sample(mean(x))":
            chart, said = solve_and_warn(job, output=output)
            assert_array_equal(chart.status, [DONE, LIMITED, FAILED])
            self.assertLess(abs(chart["F"][1]), 5)
            self.assertIn('reduce or remove "step"', said)

    def test_a_stated_step_does_not_pass_over_a_pulse(self):
        pulse = "x' = exp(-1e6*(t - 5.1)^2) + 1e-9*xi"
        chart = solve(
            RELAXATION, equations=pulse, noise={"white": "xi", "step": 1}, output="sample(x(10))"
        )
        assert_covers(chart, np.sqrt(np.pi) / 1000, 1e-3, slack=1e-8)

    def test_drives_that_touch_the_edge_of_their_domain(self):
        for drive, integral in ("asin(sin(t))", np.pi**2 / 4), ("sqrt(1 - cos(2*t))", np.sqrt(8)):
            job = RELAXATION | {"equations": f"x' = {drive} + 1e-9*xi", "t": "5*pi"}
            factor = 1 if drive.startswith("asin") else 5
            assert_all_done(
                solve(job, output="sample(x(end))"), factor * integral, 1e-2, slack=1e-7
            )

    def test_the_tolerance_shortens_the_step(self):
        job = {
            "equations": ["x' = x/2 + sqrt(1 + x^2)*xi", "W' = xi"],
            "noise": {"ito": "xi", "seed": "k"},
            "start": {"x": 0, "W": 0},
            "t": 4,
            "k": np.arange(64),
            "output": "sample(asinh(x(4)) - W(4))",
            "error_control": "local",
        }
        loose, tight = (np.std(solve(job, tolerance=x)["F"]) for x in (1e-6, 1e-12))
        self.assertLess(tight, loose / 5)

    def test_sharp_resonances_are_not_damped(self):
        job = RELAXATION | {"Q": [100, 1e3, 1e4], "error_control": "local"}
        ringing = solve(
            job,
            equations=["x'' = -x - x'/Q + 1e-6*u", "u' = -u + xi"],
            start={"x": 1, "x'": 0, "u": 0},
            t="Q",
            output="sample(x(end)^2 + x'(end)^2 + x(end)*x'(end)/Q)",
        )
        assert_allclose(ringing["F"], np.exp(-1), 0.005)
        flank = solve(
            job,
            equations="x'' = -x - x'/Q + cos(sqrt(1 + 1/Q)*t)/Q + 1e-3/sqrt(Q)*xi",
            start={"x": 0, "x'": 0},
            t="20*Q",
            output="sample(mean(x^2, t > 15*Q))*(2 + 1/Q)",
        )
        assert_allclose(flank["F"], 0.5, 0.008)

    def test_a_damped_mode_does_not_hide_a_sharp_one(self):
        """The noise and most of the friction act only on x + y."""
        chart = solve(
            RELAXATION,
            equations=[f"{v}'' = -{v} - (x' + y')/20 - {v}'/5000 + xi/10" for v in "xy"],
            start={"x": 1, "y": -1, "x'": 0, "y'": 0},
            t=5000,
            output="sample((x(end) - y(end))^2 + (x'(end) - y'(end))^2)/4",
        )
        assert_allclose(chart["F"], np.exp(-1), 0.005)

    def test_the_step_grows_after_a_stiff_transient(self):
        """The steps of the transient would make 30 million."""
        job = RELAXATION | {"equations": "x' = -x*(1 + 1000*exp(-t)) + xi", "t": 10000}
        chart = solve(job, output="sample(mean(x^2, t > 20))", max_steps=10**6)
        assert_all_done(chart, 0.5, 0.1, slack=0.03)

    def test_a_run_that_needs_shorter_steps_keeps_its_path(self):
        """Otherwise rare spikes, which need them, would be replaced by paths without spikes."""
        chart = solve(
            RELAXATION,
            equations=["x' = -x*(1 + a*s) + xi", "W' = xi", "c' = 1", "s' = 0"],
            events={"unforeseen": {"when": "c > 900", "set": {"s": 1}}},
            start={"x": 0, "W": 0, "c": 0, "s": 0},
            t=np.linspace(0, 1000, 11),
            a=[0, 30, 300],
            output={"W": "sample(W)", "F": "sample(mean(x^2, t > 910))*2*(1 + a)"},
        )
        assert_allclose(chart["W"][1:], chart["W"][[0, 0]], 0, 1e-9)
        assert_all_done(chart, 1, 1.5, slack=0.5)

    def test_a_rare_step_into_a_steep_force_is_repeated(self):
        job = RELAXATION | {"noise": SEEDED, "t": 500, "output": "sample(mean(x, t > 20))"}
        for force, true in ("exp(-5*x)", 0.329), ("1/x^12", 1.387):
            for control, count in ("local", 128), ("global", 16):
                keys = {"equations": f"x' = {force} - 1 + xi", "start": {"x": 1.2}}
                chart = solve(job, **keys, k=np.arange(count), error_control=control)
                assert_allclose(chart["F"], true, 0, 0.3)
                assert_array_equal(chart.status, DONE)
            self.assertLess(chart.error["F"].max(), 1)

    def test_a_step_over_a_pole_is_flagged(self):
        job = RELAXATION | {"equations": "x' = -5*x/(1 - x^2) + sqrt(2)*xi", "t": 300}
        job |= {"output": "sample(mean(x^2, t > 20))"}
        chart, said = solve_and_warn(job)
        self.assertEqual((chart.error["F"], chart.status), (np.inf, LIMITED))
        self.assertIn("singular", said)
        self.assertEqual(solve(job, error_control="local").status, LIMITED)

    def test_a_flagged_run_keeps_short_steps(self):
        """Long steps would throw this radius to about 1,000."""
        job = RELAXATION | {"equations": "x' = 1/x - x + xi", "start": {"x": 1}, "t": 1e4}
        chart = solve(job, noise=SEEDED, k=3, output="sample(mean(x^2, t > 100))")
        self.assertEqual(chart.status, LIMITED)
        assert_allclose(chart["F"], 1.5, 0.3)

    def test_the_mean_of_a_root_at_an_edge(self):
        job = {"equations": "x' = 2*(0.04 - x) + 0.8*sqrt(x)*xi", "noise": {"ito": "xi"}, "t": 300}
        chart = solve(job, start={"x": 0.04}, output="sample(mean(sqrt(x)))", max_steps=10**6)
        assert_all_done(chart, 0.135, 0.05)

    def test_brief_excursions_are_counted(self):
        """Rice's rate of zero crossings does not depend on the damping."""
        job = {"equations": "x'' + 2*x' + x = 2*xi", "start": {"x": 0, "x'": 0}, "t": 1e4}
        job |= {"events": {"up": {"when": "x > 0"}}, "output": "sample(count(up)/end)"}
        chart = solve(job, noise=SEEDED, k=np.arange(64), error_control="local")
        assert_allclose(chart["F"].mean(), 1 / (2 * np.pi), 0.015)

    def test_the_escape_rate_under_strong_multiplicative_noise(self):
        """An excitable theta neuron, whose rate is that of Lindner, Longtin and Bulsara (2003)."""
        job = {"equations": "x' = 1 - cos(x) + (1 + cos(x))*(xi - 0.5)", "start": {"x": 0}}
        job |= {"noise": {"stratonovich": "xi", "seed": "k"}, "output": "sample(x(end)/end/2/pi)"}
        chart = solve(job, t=2e4, k=np.arange(64), error_control="local")
        assert_allclose(chart["F"].mean(), 0.0726876, 0.015)

    def test_a_mean_that_a_long_step_makes_undefined(self):
        job = {"equations": "x' = x*(1 - x) + x*xi", "noise": {"ito": "xi"}, "start": {"x": 1}}
        chart = solve(job, t=1000, output="sample(mean(log(x), t > 20))")
        assert_all_done(chart, -np.euler_gamma - np.log(2), 1, slack=0.3)

    def test_signals_with_jumps(self):
        """The ratchet starts on the jump of its signal."""
        ratchet = solve(
            RELAXATION,
            equations="x' = -if(mod(x, 1) < 0.3, 1/0.3, -1/0.7) + xi",
            noise={"white": "xi", "seed": 2},
            t=100,
            output="sample(duration(mod(x, 1) < 0.3)/end)",
        )
        assert_all_done(ratchet, 0.3, 0.3)
        keys = {"noise": {"white": "xi", "seed": 260}, "t": 1000}
        assert_all_done(solve(RELAXATION, **keys, output="sample(duration(x > 1)/end)"), 0.079, 0.1)

    def test_random_rotations_keep_the_norm(self):
        spin = {
            "equations": [
                "x' = z*b/2 - y*(1 + c/2) - 0.1*x*z",
                "y' = x*(1 + c/2) - z*a/2 - 0.1*y*z",
                "z' = y*a/2 - x*b/2 + 0.1*(x^2 + y^2)",
            ],
            "noise": {"stratonovich": ["a", "b", "c"]},
            "start": {"x": 1, "y": 0, "z": 0},
        }
        chart = solve(spin, t=500, output="sample(mean(x^2 + y^2 + z^2))")
        assert_allclose(chart["F"], 1, 0.015)
        assert_all_done(chart, 1, 0.2)
        phase = {"equations": "z' = i*z*(1 + xi)", "noise": {"stratonovich": "xi"}, "t": 500}
        chart = solve(phase, start={"z": 1}, output="sample(abs(z(end)))", error_control="local")
        assert_allclose(chart["F"], 1, 0.01)
        phase |= {"equations": "z' = i*z*(1 + 0.1*xi)", "t": 2000}
        chart = solve(phase, start={"z": 1}, output="sample(abs(z(end)))", error_control="local")
        assert_allclose(chart["F"], 1, 0.01)

    def test_damped_rotations_return_to_longer_steps(self):
        """The first steps would make 10 million."""
        job = {"equations": "z' = 1 - z + i*z*xi/2", "noise": {"stratonovich": "xi"}, "t": 20000}
        chart = solve(job, start={"z": 1}, output="sample(mean(re(z)))", max_steps=5 * 10**6)
        assert_all_done(chart, 8 / 9, 0.02, slack=0.005)

    def test_only_a_real_endless_event_fails(self):
        """The first trials have steps of hundreds of time constants."""
        job = NEURON | {"equations": "v' = 1 - v + (0.5 + 0.1*v)*xi", "noise": {"ito": "xi"}}
        job |= {"t": 30000, "output": "sample(count(spike)/end)"}
        assert_all_done(solve(job), 0.6, 0.1, slack=0.1)
        said = solve_and_warn(job, events={"spike": {"when": "v > 1", "set": {"v": 1}}})[1]
        self.assertIn("infinitely often", said)

    def test_failures_do_not_affect_other_points(self):
        job = RELAXATION | {"equations": "x' = a*x^2 + 0.01*xi", "start": {"x": 1}, "t": 2}
        chart, said = solve_and_warn(job, a=[-1, 1, 0, np.sqrt(0.1)], output="sample(mean(x))")
        assert_array_equal(chart.status, [DONE, FAILED, DONE, DONE])
        self.assertIn("becomes infinite", said)
        self.assertEqual(chart["F"][2], solve(job, a=0, output="sample(mean(x))")["F"])
        self.assertIn("max_steps", solve_and_warn(RELAXATION, output="sample(x)", max_steps=20)[1])


class Pulses(unittest.TestCase):
    def test_a_conductance(self):
        """The short steps of the pulse would exceed max_steps if the whole run took them."""
        g = np.r_[1:61, 500]
        job = {"noise": "xi", "t": 1000, "g": g, "output": "sample(v(505))", "max_steps": 20_000}
        pulse = {"equations": "10*v' = -65 - v - g*(500 < t < 505)*v + xi", "start": {"v": -65}}
        switch = {
            "equations": ["10*v' = -65 - v - s*v + xi", "s' = 0"],
            "start": {"v": -65, "s": 0},
            "events": {"on": {"at": 500, "set": {"s": "g"}}, "off": {"at": 505, "set": {"s": 0}}},
        }
        for keys in pulse, switch:
            chart = solve(job, **keys)
            assert_allclose(chart["F"], -65 * (1 + g * np.exp(-(1 + g) / 2)) / (1 + g), atol=1)
            self.assertLess(chart.error["F"].max(), 3)
            self.assertEqual(solve(job, **keys, g=[30])["F"], chart["F"][29])

    def test_a_rabi_pulse_in_any_units(self):
        g = np.linspace(5, 60, 12)
        true = [expm(0.2 * np.array([[-1, -x, 0], [x, -1, 1], [0, 0, 0]]))[1, 1:].sum() for x in g]
        rates = ["u = g*(50 < t < 50.2)", "y' = c*(0.001*xi - u*z) - y", "z' = u*y/c + 1 - z"]
        job = {"equations": rates, "noise": "xi", "start": {"y": 0, "z": 1}, "t": 100, "g": g}
        for c in 1, 1e6:
            chart = solve(job, c=c, output="sample(z(50.2))", error_control="local")
            assert_allclose(chart["F"], true, atol=0.01)

    def test_a_nonlinear_term_that_is_zero_at_first(self):
        job = RELAXATION | {"equations": "x' = 1 - x - 900*(80 < t < 81)*x^3 + 0.01*xi", "t": 200}
        assert_all_done(solve(job, output="sample(x(81))"), 0.1, 0.05, slack=0.005)

    def test_a_pulse_of_multiplicative_noise(self):
        rates = ["s = 0.01 + 3*(500 < t < 501)", "x' = s*x*xi", "W' = s*xi"]
        job = {"equations": rates, "noise": {"stratonovich": "xi", "seed": "k"}, "k": np.arange(16)}
        chart = solve(job, start={"x": 1, "W": 0}, t=1000, output="sample(x(end)/exp(W(end)))")
        assert_allclose(chart["F"], 1, atol=0.3)

    def test_an_error_that_overflows_its_float(self):
        job = RELAXATION | {"equations": "x' = -3*x + xi", "noise": {"white": "xi", "step": 1}}
        chart, said = solve_and_warn(job, t=80, output="sample(x(end))")
        self.assertEqual((chart.error["F"], chart.status), (np.inf, LIMITED))
        self.assertIn("3e38", said)


class Errors(unittest.TestCase):
    def test_the_three_controls_follow_one_path(self):
        outputs = {"F": "sample(count(spike)/end)", "v": "sample(v(end))"}
        default, statistical, local = (
            solve(NEURON, t=5000, output=outputs, error_control=x)
            for x in ("global", "statistical", "local")
        )
        for chart in default, statistical:
            assert_all_done(chart, 1 / spike_interval(0.9, 0.3), 0.05)
            self.assertEqual((chart["F"], chart["v"]), (local["F"], local["v"]))
        self.assertTrue(np.isfinite(default.error["v"]) and np.isnan(statistical.error["v"]))

    def test_a_transient_has_an_error_only_by_default(self):
        job = RELAXATION | {"equations": "x' = 1 + 1e-3*xi", "t": 1000, "output": "sample(mean(x))"}
        assert_all_done(solve(job), 500, 0.1, slack=0.1)
        chart, said = solve_and_warn(job, error_control="statistical")
        self.assertEqual((chart.error["F"], chart.status), (np.inf, LIMITED))
        self.assertIn("later or longer window", said)

    def test_the_error_of_an_average_is_that_of_its_path(self):
        """Without noise, x = 0.5 sin 3t - 1.5 cos 3t. Seeds scatter the results by 0.003."""
        job = RELAXATION | {"equations": "x' = -x + 5*sin(3*t) + 0.01*xi", "start": {"x": -1.5}}
        for output, true in ("mean", 0), ("std", 1.25**0.5):
            chart = solve(job, t="4*pi", output=f"sample({output}(x))")
            assert_all_done(chart, true, 0.002, slack=0.01)
        chart = solve(RELAXATION, t=200, noise=SEEDED, k=np.arange(32), output="sample(mean(x))")
        self.assertLess(np.median(chart.error["F"]), 0.1 * chart["F"].std())

    def test_a_driven_neuron_keeps_the_error_of_its_path(self):
        """Each spike parts the run from its twin, but another seed gives nearly the same mean."""
        job = NEURON | {"equations": "v' = 1.3 + sin(t/2) - v + 0.02*xi", "noise": SEEDED}
        chart = solve(job, t="16*pi", k=np.arange(16), output="sample(mean(v))")
        self.assertLess(np.median(chart.error["F"]), 0.02)

    def test_switches_that_a_run_and_its_twin_may_both_miss(self):
        """Their difference alone would miss the exact path in several per cent of the runs."""
        job = {"equations": "x' = x - x^3 + 0.6*xi", "noise": SEEDED, "start": {"x": 1}, "t": 400}
        chart = solve(job, k=np.arange(32), output="sample(mean(x))")
        self.assertGreater(np.median(chart.error["F"]), chart["F"].std())

    def test_few_switches_between_two_wells(self):
        job = {"equations": "x' = x - x^3 + sqrt(2*k)*xi", "noise": SEEDED, "start": {"x": 1}}
        job |= {"t": 5000, "output": {"F": "sample(mean(x))", "ramp": "sample(mean(t + x/100))"}}
        k = np.linspace(0.05, 0.07, 64)
        chart, said = solve_and_warn(job, k=k)
        self.assertEqual(said, "")
        self.assertGreater(np.mean(abs(chart["F"]) < chart.error["F"]), 0.95)
        self.assertLess(chart.error["ramp"].max(), 0.1)
        assert_array_equal(solve(job, k=k[:5]).error["F"], chart.error["F"][:5])

    def test_a_fluctuation_does_not_make_an_error_infinite(self):
        job = RELAXATION | {"equations": "x' = xi", "noise": SEEDED, "k": np.arange(16)}
        chart = solve(job, output="sample(log(rms(x)))")
        self.assertGreater(np.mean(chart.status == DONE), 0.8)  # the others seem stationary
        self.assertGreater(np.median(chart.error["F"]), chart["F"].std())

    def test_a_driven_switch_keeps_its_small_error(self):
        job = RELAXATION | {"equations": "x' = (t > 2500) - x + 0.02*xi", "noise": SEEDED}
        for output, true in ("mean", 0.5), ("rms", 0.5**0.5), ("std", 0.5):
            chart = solve(job, t=5000, k=np.arange(8), output=f"sample({output}(x))")
            assert_all_done(chart, true, 1e-3, slack=3e-3)

    def test_statistical_errors_include_the_bias_of_a_stated_step(self):
        job = RELAXATION | {"noise": {"white": "xi", "step": 1}, "t": 2e5}
        chart = solve(job, output="sample(mean(x^2, t > 10))", error_control="statistical")
        self.assertGreater(abs(chart["F"] - 0.5), 0.02)
        assert_covers(chart, 0.5)

    def test_a_value_that_has_decayed_has_a_small_error(self):
        job = {
            "equations": ["x' = -x + 0.3*x*xi", "W' = xi"],
            "noise": {"ito": "xi", "seed": "k"},
            "start": {"x": 1, "W": 0},
            "output": {"F": "sample(x(20))", "inverse": "sample(1/x(20))", "W": "sample(W(20))"},
        }
        chart = solve(job, t=20, k=np.arange(32))
        true = np.exp(0.3 * chart["W"] - 20.9)
        assert_covers((chart["F"], chart.error["F"]), true)
        assert_covers((chart["inverse"], chart.error["inverse"]), 1 / true)
        self.assertLess(np.median(chart.error["F"] / true), 10)
        assert_array_equal(chart.status, DONE)

    def test_a_stop_within_the_window(self):
        chart, said = solve_and_warn(
            RELAXATION,
            t=2000,
            events={"halt": {"when": "t + x > 1500", "stop": True}},
            output={"F": "sample(mean(x^2, 10 < t < 1000))", "cut": "sample(mean(x^2, t > 10))"},
            error_control="statistical",
        )
        assert_covers(chart, 0.5, 0.3)
        self.assertEqual(chart.error["cut"], np.inf)
        self.assertIn("stopped the run", said)

    def test_points_without_noise(self):
        job = RELAXATION | {"equations": "x' = -x + s*xi", "start": {"x": 1}, "s": [0, 1, 0]}
        chart = solve(job, output="sample(x(1), 2)", noise={"white": "xi", "seed": 0})
        assert_allclose(chart["F"][::2], np.exp(-1), 1e-6)
        self.assertNotEqual(*chart["F"][1])


class Formulas(unittest.TestCase):
    K = np.linspace(1, 4, 16)

    def assert_mostly_covers(self, chart, true, useful):
        """A window may fail the test of stationarity by chance."""
        assert_covers(chart, true, np.inf)
        self.assertGreater(np.mean(chart.error["F"] < useful), 0.8)

    def test_the_spread_of_a_voltage(self):
        job = {"equations": "v' = k*(V - v) + xi", "noise": SEEDED, "start": {"v": "V"}, "t": 4000}
        true = (2 * self.K) ** -0.5
        for control, offset, output in (
            ("statistical", -65, "sample(sqrt(mean(v^2) - mean(v)^2))"),
            ("statistical", -65, "sqrt(sample(mean(v^2)) - sample(mean(v))^2)"),
            ("global", -65, "sample(sqrt(mean(v^2) - mean(v)^2))"),
            ("statistical", 1e9, "sample(std(v, t > 10))"),
            ("global", 1e9, "sample(std(v))"),
        ):
            with self.subTest(output, control=control):
                chart = solve(job, k=self.K, V=offset, output=output, error_control=control)
                if control == "statistical":
                    self.assert_mostly_covers(chart, true, 0.12 * true)
                else:  # the error refers to the path, and need not cover the limit
                    assert_covers(chart, true, 0.2 * true, rtol=0.12)

    def test_std_equals_its_definition(self):
        job = RELAXATION | {"equations": "x' = cos(t) - x + s*xi", "s": [0, 1]}
        difference = "std(x*t, t > 2) - sqrt(mean((x*t)^2, t > 2) - mean(x*t, t > 2)^2)"
        for statistic in "sample", "expect":
            assert_allclose(solve(job, output=f"{statistic}({difference})")["F"], 0, atol=1e-6)

    def test_averages_over_a_population(self):
        """Each neuron has about ten spikes, which alone are too few."""
        job = {
            "equations": "v[j]' = 0.6 - v[j] + 0.3*xi[j]",
            "index": {"j": 100},
            "noise": "xi[j]",
            "start": {"v": 0},
            "error_control": "statistical",
        }
        spikes = {"spike[j]": {"when": "v[j] > 1", "set": {"v[j]": 0}}}
        rate = "sample(sum(count(spike[j], t > 10), j)/100/100)"
        chart = solve(job, t=110, events=spikes, output=rate)
        assert_all_done(chart, 1 / spike_interval(0.6, 0.3), 0.035)
        job |= {"noise": {"white": "xi[j]", "seed": "k"}, "k": self.K, "t": 400}
        chart = solve(job, output="sample(sum(mean(v[j], t > 10), j)/100)")
        self.assert_mostly_covers(chart, 0.6, 0.015)
        chart = solve(job, output="sample(sum(mean(v[j] + (j == 7)*t/100, t > 10), j))")
        assert_array_equal(chart.error["F"], np.inf)


class Carry(unittest.TestCase):
    def test_hysteresis(self):
        for control in "global", "local", "statistical":
            chart = solve(
                RELAXATION,
                equations="x' = r + x - x^3 + 0.01*xi",
                t=500,
                grid={"d": [1, -1], "r": [-1, 0, 1]},
                carry={"along": "r", "direction": "d"},
                output="sample(mean(x, t > 20))",
                error_control=control,
            )
            assert_allclose(chart["F"][:, 1], [-1, 1], 0, 0.01)
            assert_array_equal(chart.status, DONE)

    def test_each_point_continues_with_new_random_numbers(self):
        job = RELAXATION | {"equations": "x' = a + xi", "t": [0, 1], "output": "sample(x)"}
        x = solve(job, a=np.zeros(400), carry="a")["F"]
        assert_array_equal(x[1:, 0], x[:-1, 1])
        increments = x[:, 1] - x[:, 0]
        self.assertEqual(len(set(increments.round(9))), 400)
        self.assertAlmostEqual(increments.var(), 1, delta=0.25)

    def test_many_variables(self):
        job = {"noise": "xi[j]", "start": {"x": 0}, "t": 1, "a": [1, 2, 3], "carry": "a"}
        true = np.convolve([1, 2, 3], np.exp(-np.arange(3)))[:3] * -np.expm1(-1)
        for n in 32, 500:
            ring = f"x[j]' = a - 2*x[j] + x[mod(j + 1, {n})] + 1e-4*(a - 2)*xi[j]"
            chart = solve(job, equations=ring, index={"j": n}, output="sample(x[0](end))")
            assert_all_done(chart, true, 1e-3, slack=1e-3)

    def test_variates(self):
        """The start is drawn once for each line, and the kicks anew."""
        chart = solve(
            RELAXATION,
            equations=["x' = a*xi", "c' = 0"],
            noise={"white": "xi", "uniform": ["U", "V"], "seed": "k"},
            start={"x": 0, "c": "U"},
            events={"kick": {"at": 0.5, "set": {"x": "x + V"}}},
            t=[0, 1],
            grid={"k": [1, 2], "a": [1e-9, 1e-9, 0, 1e-9]},
            carry="a",
            output={"c": "sample(c(1))", "x": "sample(x)"},
        )
        assert_array_equal(chart["c"], chart["c"][:, [0] * 4])
        self.assertNotEqual(*chart["c"][:, 0])
        assert_array_equal(chart["x"][:, 1:, 0], chart["x"][:, :-1, 1])
        self.assertEqual(len(set(np.diff(chart["x"]).round(6).ravel())), 8)

    def test_a_step_along_the_axis_fires_an_event(self):
        chart = solve(
            RELAXATION,
            equations=["x' = 1e-3*xi", "n' = 0"],
            start={"x": 0, "n": 0},
            events={"pass": {"when": "x < a and n == 0", "set": {"n": 1}}},
            a=[-2, -1, 1, 2],
            carry="a",
            output="sample(n(10))",
        )
        assert_array_equal(chart["F"], [0, 0, 1, 1])


class LargeSystems(unittest.TestCase):
    def test_more_values_than_an_ensemble_can_record(self):
        chart = solve(
            RELAXATION,
            equations="x[j]' = -x[j] + xi[j]",
            index={"j": 128},
            noise="xi[j]",
            t=np.linspace(0, 100, 10001),
            output={"F[j]": "sample(x[j])"},
        )
        self.assertAlmostEqual(chart["F"][:, 1000:].var(), 0.5, delta=0.03)

    def test_a_multiplicative_noise_for_each_element(self):
        job = {"equations": ["x[j]' = (1 + j)/5*x[j]*xi[j]", "W[j]' = xi[j]"], "index": {"j": 5}}
        job |= {"start": {"x": 1, "W": 0}, "t": 2}
        job |= {"output": {"X": "sample(x(end))", "B": "sample(W(end))"}}
        size = np.arange(1, 6) / 5
        for calculus, drift in ("ito", -(size**2) / 2), ("stratonovich", 0):
            chart = solve(job, noise={calculus: "xi[j]", "step": 0.001})
            assert_allclose(chart["X"], np.exp(size * chart["B"] + 2 * drift), 3e-3)

    def test_noises_that_neighbours_share(self):
        x, w, _, c = self.solve_with_matrix(7, "c[j]*xi[j] - 2*xi[mod(j + 1, 7)] + 3*xi[0]")
        assert_allclose(x, c * w - 2 * np.roll(w, -1) + 3 * w[0], atol=1e-12)

    def solve_with_matrix(self, size, term, **keys):
        matrix = np.random.default_rng(0).normal(size=(size, size)) / np.sqrt(size)
        job = {
            "equations": [f"x[j]' = {term}", "W[j]' = xi[j]"],
            "index": {"j": size, "k": size},
            "let": {"G": matrix, "c": np.linspace(1, 2, size)},
            "noise": {"white": "xi[j]", "step": 0.25},
            "start": {"x": 0, "W": 0},
            "t": 1,
            "output": {"x[j]": "sample(x[j](1))", "W[j]": "sample(W[j](1))"},
        }
        chart = solve(job, **keys)
        return chart["x"], chart["W"], matrix, job["let"]["c"]

    def test_noise_through_a_matrix(self):
        """Written out, the larger sum would exceed the size of a model."""
        x, w, matrix, _ = self.solve_with_matrix(600, "sum(G[j,k]*(xi[k] + 1e-20*W[k]), k)")
        assert_allclose(x, matrix @ w, 0, 1e-12)
        x, w, matrix, c = self.solve_with_matrix(
            260, "xi[j] + c[j]*sum(G[j,k]*s*(c[k]*xi[k] + xi[0]), k)", s=[3]
        )
        assert_allclose(x[0], w[0] + 3 * c * (matrix @ (c * w[0] + w[0, 0])), 0, 1e-11)


def solve_variety(axis, threads=1):
    """Jobs whose lanes differ in their steps, their times, their events and their seeds."""
    table = {"x": np.linspace(0, 50, 40), "values": np.sin(np.linspace(0, 50, 40))}
    random = {
        "flip": {"rate": "a", "set": {"x": "x + U"}},
        "kick": {"every": "3*a", "set": {"x": 0}},
    }
    changes = [
        {
            "equations": "x' = a*(x - x^3) + cos(a*t) + xi",
            "t": np.linspace(0, 50, 51),
            "output": "sample(x)",
        },
        {"equations": "x'' = -a*x - x'/300 + xi", "start": {"x": 0, "x'": 0}, "t": "2000*a"},
        {"equations": "x' = -x*(1 + 30*a*(t < 200)) + xi", "t": 8000},
        {"equations": "x' = -x*(1 + 50*a*(t > 45)) + xi", "output": "sample(mean(x^2), 3)"},
        {"equations": "x' = -a + xi", "events": WALL, "noise": {"white": "xi", "seed": "a"}},
        {"equations": "x' = a*D(t) - x + xi", "data": {"D": table}},
        {"equations": "x' = -x + xi", "events": random, "noise": {"white": "xi", "uniform": "U"}},
        {
            "equations": "x' = a - x + xi",
            "output": "sample(max(x) + first(x > 1))",
            "error_control": "local",
        },
        {"equations": "x' = exp(-5*a*x) - 1 + xi", "t": 200},
        {
            "equations": "x'' = -a - x' + xi",
            "start": {"x": 1, "x'": 0},
            "events": {"floor": {"when": "x < 0", "set": {"x'": "-x'"}}},
        },
        {
            "equations": ["x' = a - x + y*u - z*w", "y' = z*v - y - x*u", "z' = x*w - z - y*v"],
            "noise": {"stratonovich": ["u", "v", "w"]},
            "start": {"x": 1, "y": 0, "z": 0},
            "t": 12,
        },
        NEURON | {"equations": "v' = a - v + 0.3*xi", "output": "sample(count(spike))"},
        {
            "equations": "x[j]' = x[(j + 1) % 24] - a*x[j]^3 + sum(sin(x[k]), k)/24 + xi[j]",
            "index": {"j": 24, "k": 24},
            "noise": "xi[j]",
            "t": 12,
            "output": "sample(mean(x[0]^2))",
        },
    ]
    job = RELAXATION | {
        "t": 50,
        "a": axis,
        "output": "sample(mean(x^2, t > 5*a))",
        "threads": threads,
    }
    charts = [solve(job, **x) for x in changes]
    assert all((x.status == DONE).all() for x in charts)
    return [x["F"] for x in charts] + [x.error["F"] for x in charts if "F" in x.error]


class Reproducibility(unittest.TestCase):
    AXIS = np.linspace(0.5, 2, 21)

    @classmethod
    def setUpClass(cls):
        cls.expected = solve_variety(cls.AXIS)

    def assert_same(self, found, part):
        for number, (x, expected) in enumerate(zip(found, self.expected, strict=True)):
            self.assertEqual(x.tobytes(), expected[part].tobytes(), number)

    def test_the_batch_does_not_matter(self):
        for part in slice(20, 21), slice(0, 21, 3), slice(5, 16):
            self.assert_same(solve_variety(self.AXIS[part], threads=2), part)

    @needs_second_python
    def test_the_instruction_set_and_the_layout_do_not_matter(self):
        code = (
            "import pickle, sys; from single_runs_test import *;"
            "pickle.dump(solve_variety(Reproducibility.AXIS[::5]), sys.stdout.buffer)"
        )
        for isa, lanes in ("portable", "4"), ("avx2", "1"):
            output = subprocess.check_output(
                [sys.executable, "-c", f"import sys; sys.path[:0] = {sys.path!r}; {code}"],
                env=os.environ | {"HILLSWEEP_ISA": isa, "HILLSWEEP_LANES": lanes},
            )
            self.assert_same(pickle.loads(output), slice(0, 21, 5))


if __name__ == "__main__":
    unittest.main()
