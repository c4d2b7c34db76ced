"""Every numerical method solves every kind of job.

A small random job is solved at a tight tolerance. It is then solved with extra variables that do
not act on it, but select another method (equivalent_jobs.py). A result is *wrong* if the two differ
by more than their errors, and *lost* if only the extended job has no finite error. Jobs with
arrays are compared with Python functions in the same way (array_twins.py). Lyapunov exponents
are compared with known values (known_exponents.py), also in other units (other_units.py).

The Runge-Kutta method is judged in each of its layouts.

JUDGE_JOBS sets the number of jobs for each extension, and JUDGE_SEED selects other jobs.
"""

import collections
import json
import os
import random
import signal
import subprocess
import sys
import unittest
import warnings

import array_twins
import cause_census
import equivalent_jobs
import hillsweep as hs
import known_exponents
import numpy as np
import other_units
import rough_jobs
from second_python import needs_second_python

JOBS = int(os.environ.get("JUDGE_JOBS", 40))
SEED = int(os.environ.get("JUDGE_SEED", 1))
# Processor time for one job. SIGVTALRM has no handler, so it ends a job that stalls.
KILL_AFTER_S = 120 * int(os.environ.get("HILLSWEEP_SLOW", "1"))
FAILED = 2
PAIR_INTERVAL = 3  # every third job has two events at one instant
# A kind of job has really run if this output is positive, and has a finite error.
WITNESSES = {"event pair": "firings", "noise": "spread"}


def setUpModule():
    cause_census.begin()


def solve(job, tolerance):
    return hs.solve(job, tolerance=tolerance, threads=1)


def has_finite_error(chart, name):
    is_solved = (chart.status != FAILED).reshape(-1, *[1] * (chart[name].ndim - 1))
    return np.isfinite(chart.error[name]) & is_solved


def is_positive(chart, name):
    return name in chart and (has_finite_error(chart, name) & (chart[name] > 0)).any()


def compare(job, other, tolerance):
    """Returns the verdict on the extended job's chart, and the output that it concerns."""
    true, plain = solve(job, 1e-12), solve(job, tolerance)
    verdict = "holds", ""
    for name, text in job["output"].items():
        a, b = true[name], other[name]
        error = np.add(true.error[name], other.error[name], dtype=float)
        is_known, is_stated = has_finite_error(true, name), has_finite_error(other, name)
        differs = (abs(a - b) > error + 1e-300) | (np.isnan(a) != np.isnan(b))
        if (wrong := is_known & is_stated & differs).any():
            return "wrong", f"{text} = {b[wrong][0]} +- {error[wrong][0]:.2g}, not {a[wrong][0]}"
        if (is_known & has_finite_error(plain, name) & np.isfinite(a) & ~is_stated).any():
            verdict = "lost", text
    return verdict


def limit_processor_time(seconds):
    """End a hung test after this time; 0 removes the limit. Windows has no such timer."""
    if hasattr(signal, "setitimer"):
        signal.setitimer(signal.ITIMER_VIRTUAL, seconds)


class Methods(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")
        self.addCleanup(limit_processor_time, 0)

    def judge(self, name, draw, tolerances=equivalent_jobs.TOLERANCES, lost_share=0.01):
        """draw(rng, number, tolerance) returns a job, its twin's chart, and the kinds that ran."""
        counts = collections.Counter()
        for number in range(JOBS):
            limit_processor_time(KILL_AFTER_S)
            rng = random.Random(f"{name} {SEED} {number}")
            tolerance = rng.choice(tolerances)
            job, chart, kinds = draw(rng, number, tolerance)
            verdict, note = compare(job, chart, tolerance)
            counts.update([verdict, *kinds])
            counts["values"] += sum(int(has_finite_error(chart, o).sum()) for o in job["output"])
            if verdict != "holds":
                print(f"{verdict}: {name}, job {number}, tolerance {tolerance}: {note}")
                print("   ", json.dumps(job), flush=True)
        print(name, dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["lost"], 1 + lost_share * JOBS)
        return counts

    def judge_extension(self, extension, excludes=lambda job: False, **keys):
        def draw(rng, number, tolerance):
            while excludes(job := equivalent_jobs.draw_job(rng, number % PAIR_INTERVAL == 0)):
                pass
            chart = solve(extension(job, rng), tolerance)
            return (
                job,
                chart,
                [kind for kind, name in WITNESSES.items() if is_positive(chart, name)],
            )

        counts = self.judge(extension.__name__, draw, **keys)
        self.assertGreaterEqual(counts["event pair"], JOBS // PAIR_INTERVAL // 2)
        return counts

    def test_implicit_steps(self):
        self.judge_extension(equivalent_jobs.add_follower)

    def test_implicit_steps_of_many_states(self):
        self.judge_extension(equivalent_jobs.add_stiff_ring)

    def test_taylor_steps_of_sparse_systems(self):
        self.judge_extension(equivalent_jobs.add_taylor_ring)

    def test_taylor_steps_of_dense_systems(self):
        self.judge_extension(equivalent_jobs.add_taylor_network)

    def test_runge_kutta_steps(self):
        self.judge_extension(
            equivalent_jobs.add_mean_field, excludes=equivalent_jobs.needs_taylor_series
        )

    def test_runge_kutta_steps_through_crossings(self):
        """A few jobs slide along a jump, and a few contacts and ties are undecided."""

        def draw(rng, number, tolerance):
            kind = rough_jobs.KINDS[number % len(rough_jobs.KINDS)]
            job = rough_jobs.draw_job(rng, kind)
            chart = solve(rough_jobs.enlarge(job), tolerance)
            return job, chart, [kind] * bool(has_finite_error(chart, "rough").any())

        tolerances = [10.0**-k for k in range(3, 11)]
        counts = self.judge("crossings", draw, tolerances, lost_share=0.05)
        for kind in rough_jobs.KINDS:
            self.assertGreaterEqual(counts[kind], JOBS // len(rough_jobs.KINDS) // 2, kind)

    def test_runge_kutta_steps_beside_spikes(self):
        def draw(rng, number, tolerance):
            job = rough_jobs.draw_job(rng, rough_jobs.KINDS[number % len(rough_jobs.KINDS)])
            chart = solve(rough_jobs.add_spikes(rough_jobs.enlarge(job)), tolerance)
            return job, chart, ["spikes"] * bool(is_positive(chart, "spikes"))

        counts = self.judge("spikes", draw, [10.0**-k for k in range(3, 9)], lost_share=0.05)
        self.assertGreaterEqual(counts["spikes"], JOBS // 2)

    def test_sparse_systems(self):
        self.judge_extension(equivalent_jobs.add_ring)

    def test_dense_systems(self):
        self.judge_extension(equivalent_jobs.add_dense_network)

    def test_an_idle_noisy_variable(self):
        """Steps of low order may miss the limit on their number, or cannot estimate a bias."""
        counts = self.judge_extension(
            equivalent_jobs.add_noise,
            equivalent_jobs.refuses_noise,
            tolerances=[1e-3, 1e-4, 1e-6],
            lost_share=0.1,
        )
        self.assertGreaterEqual(counts["noise"], JOBS // 2)

    def judge_units(self, extension, **keys):
        def convert(job, rng):
            return other_units.convert_job(extension(job, rng), other_units.draw_factors(rng))

        convert.__name__ = f"{extension.__name__} in other units"
        self.judge_extension(convert, **keys)

    def test_other_units(self):
        self.judge_units(equivalent_jobs.add_nothing)

    def test_other_units_with_implicit_steps(self):
        self.judge_units(equivalent_jobs.add_follower)

    def test_other_units_with_implicit_steps_of_many_states(self):
        self.judge_units(equivalent_jobs.add_stiff_ring)

    def test_other_units_of_sparse_systems(self):
        self.judge_units(equivalent_jobs.add_ring)

    def test_other_units_with_runge_kutta_steps(self):
        self.judge_units(
            equivalent_jobs.add_mean_field, excludes=equivalent_jobs.needs_taylor_series
        )

    def test_traced_functions_of_arrays(self):
        def draw(rng, number, tolerance):
            kind, job, function, keys = array_twins.draw_twins(rng, number)
            chart = hs.solve(function, **keys, tolerance=tolerance, threads=1)
            return job, chart, [kind] * bool(has_finite_error(chart, "o0").all())

        counts = self.judge("traced twins", draw)
        for kind in array_twins.STARTS:
            self.assertGreaterEqual(counts[kind], JOBS // len(array_twins.STARTS) // 2, kind)


class LyapunovExponents(unittest.TestCase):
    def judge(self, extension, omitted=(), count=8):
        """A useful error is at most 60 e-folds over the span."""
        families = [family for family in known_exponents.FAMILIES if family not in omitted]
        counts = collections.Counter()
        for number in range(JOBS):
            rng = random.Random(f"exponents {extension.__name__} {SEED} {number}")
            job, true = known_exponents.draw_job(rng, families[number % len(families)], count)
            twin = other_units.convert_job(extension(job), other_units.draw_factors(rng))
            for each in extension(job), twin:
                chart = solve(each, tolerance := rng.choice(equivalent_jobs.TOLERANCES))
                value, error = chart["F"], chart.error["F"]
                wrong, lost = ~(abs(value - true) <= error), ~(error * job["t"]["to"] < 60)
                counts.update(values=count, wrong=int(wrong.sum()), lost=int(lost.sum()))
                if (bad := wrong | lost).any():
                    print(f"{value[bad][0]} +- {error[bad][0]:.2g}, true value {true[bad][0]}")
                    print("   ", json.dumps(each | {"tolerance": tolerance}), flush=True)
        print("exponents", extension.__name__, dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["lost"], 0.01 * counts["values"])

    def test_small_systems(self):
        self.judge(dict)

    def test_implicit_steps(self):
        self.judge(known_exponents.add_fast_follower, [known_exponents.delayed_decay], count=2)

    def test_runge_kutta_steps(self):
        self.judge(known_exponents.add_fast_field, [known_exponents.chemostat], count=4)


class Layouts(unittest.TestCase):
    @needs_second_python
    def test_every_layout_of_the_runge_kutta_method(self):
        """Each layout gets other jobs."""
        tests = [
            "Methods.test_runge_kutta_steps",
            "Methods.test_runge_kutta_steps_through_crossings",
        ]
        tests += ["LyapunovExponents.test_runge_kutta_steps"]
        for lanes in 1, 4, 8, 16:
            with self.subTest(lanes=lanes):
                env = os.environ | {"HILLSWEEP_LANES": str(lanes), "JUDGE_JOBS": str(JOBS // 2)}
                env |= {
                    "JUDGE_SEED": str(100 * SEED + lanes),
                    "PYTHONPATH": os.pathsep.join(sys.path),
                }
                print(f"{lanes} lanes:", flush=True)
                subprocess.run([sys.executable, __file__, *tests], env=env, check=True)


if __name__ == "__main__":
    unittest.main()
