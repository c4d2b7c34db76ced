"""Every numerical method solves every kind of job.

A small random job is solved at a tight tolerance. It is then solved with extra variables that do
not act on it, but select another method (equivalent_jobs.py). A result is *wrong* if the two differ
by more than their errors, and *lost* if only the extended job has no finite error.

JUDGE_JOBS sets the number of jobs for each extension, and JUDGE_SEED selects other jobs.
"""

import collections
import json
import os
import random
import signal
import unittest
import warnings

import equivalent_jobs
import hillsweep as hs
import numpy as np

JOBS = int(os.environ.get("JUDGE_JOBS", 40))
SEED = int(os.environ.get("JUDGE_SEED", 1))
KILL_AFTER_S = 120  # of processor time for one job: SIGVTALRM has no handler, so it ends a stall
FAILED = 2


def solve(job, tolerance):
    return hs.solve(job, tolerance=tolerance, threads=1)


def has_finite_error(chart, name):
    is_solved = (chart.status != FAILED).reshape(-1, *[1] * (chart[name].ndim - 1))
    return np.isfinite(chart.error[name]) & is_solved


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


class Methods(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")
        self.addCleanup(signal.setitimer, signal.ITIMER_VIRTUAL, 0)

    def judge(self, extension, excludes=lambda job: False):
        counts = collections.Counter()
        for number in range(JOBS):
            signal.setitimer(signal.ITIMER_VIRTUAL, KILL_AFTER_S)
            rng = random.Random(f"{extension.__name__} {SEED} {number}")
            job, tolerance = equivalent_jobs.draw_job(rng), rng.choice(equivalent_jobs.TOLERANCES)
            while excludes(job):
                job = equivalent_jobs.draw_job(rng)
            extended = extension(job, rng)
            verdict, note = compare(job, solve(extended, tolerance), tolerance)
            counts[verdict] += 1
            if verdict != "holds":
                size = len(extended["equations"])
                print(f"{verdict}: job {number}, {size} equations, tolerance {tolerance}: {note}")
                print("   ", json.dumps(job), flush=True)
        print(extension.__name__, dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["lost"], 1 + 0.01 * JOBS)

    def test_implicit_steps(self):
        self.judge(equivalent_jobs.add_follower)

    def test_implicit_steps_of_many_states(self):
        self.judge(equivalent_jobs.add_stiff_ring)

    def test_taylor_steps_of_sparse_systems(self):
        self.judge(equivalent_jobs.add_ring_with_event)

    def test_taylor_steps_of_dense_systems(self):
        self.judge(equivalent_jobs.add_dense_network_with_event)

    def test_runge_kutta_steps(self):
        self.judge(equivalent_jobs.add_mean_field, excludes=equivalent_jobs.needs_taylor_series)

    def test_sparse_systems(self):
        self.judge(equivalent_jobs.add_ring)

    def test_dense_systems(self):
        self.judge(equivalent_jobs.add_dense_network)


if __name__ == "__main__":
    unittest.main()
