"""Rosenbrock steps solve the random jobs of equivalent_jobs.py, with a stiff extension.

They store no errors. A value is *wrong* if it misses a tight solution of the small job by more than
100 tolerances of the largest value of its output. A sensitive value may also have the error that
global control states at the same tolerance, and may change as it does if the rates are disturbed by
10 tolerances of their states.

JUDGE_JOBS sets the number of jobs, and JUDGE_SEED selects other jobs.
"""

import collections
import json
import os
import random
import unittest
import warnings

import equivalent_jobs
import hillsweep as hs
import numpy as np
from methods_judge_test import FAILED, has_finite_error
from rosenbrock_test import Job
from work import list_finishers, solve_and_count

JOBS = int(os.environ.get("JUDGE_JOBS", 60))
SEED = int(os.environ.get("JUDGE_SEED", 1))
TOLERANCES_MAX = 100
LOGARITHM_TOLERANCES_MAX = 1000  # from which a point is solved again (method/output_check.h)


def solve(job: Job, tolerance: float, **keys: object) -> hs.Chart:
    return hs.solve(job | keys, tolerance=tolerance, threads=1)


def extend(job: Job, rng: random.Random) -> Job:
    """Adds a slow ring and a fast follower. With nine states, no job has cycles to skip."""
    job = equivalent_jobs.add_ring(job, rng, sizes=(7, 8, 20))
    return equivalent_jobs.extend(job, {"s": "fast*(1 + x^2 - s)"}, {"s": 1})


def disturb(job: Job, size: float) -> Job:
    equations = [
        f"{text} + {size}*{text[0]}*cos({i + 1}*t)" for i, text in enumerate(job["equations"])
    ]
    return job | {"equations": equations}


def find_wrong_output(job: Job, chart: hs.Chart, tolerance: float) -> str | None:
    true, plain = solve(job, 1e-12), solve(job, tolerance)
    disturbed = solve(disturb(job, 10 * tolerance), 1e-9)
    for name, text in job["output"].items():
        a, b = true[name], chart[name][0]
        is_known = has_finite_error(true, name) & has_finite_error(plain, name)
        peak = np.max(abs(a), where=is_known & np.isfinite(a), initial=1)
        limit = LOGARITHM_TOLERANCES_MAX if text.startswith("log") else TOLERANCES_MAX
        allowed = limit * tolerance * peak + plain.error[name] + true.error[name]
        allowed += np.nan_to_num(abs(disturbed[name] - a))
        if (wrong := is_known & ((abs(a - b) > allowed) | (np.isnan(a) != np.isnan(b)))).any():
            return f"{text} = {b[wrong][0]}, not {a[wrong][0]}"
    is_lost = (chart.status[0] == FAILED) & (plain.status != FAILED)
    return "a point fails" if is_lost.any() else None


class Judge(unittest.TestCase):
    def test_random_jobs(self) -> None:
        warnings.simplefilter("ignore")
        counts: collections.Counter[str] = collections.Counter()
        for number in range(JOBS):
            rng = random.Random(f"rosenbrock {SEED} {number}")
            job = equivalent_jobs.draw_job(rng, number % 3 == 0)
            job["grid"] = {"p": np.linspace(0.5, rng.uniform(1.1, 2), 32).tolist()}
            tolerance = rng.choice([1e-3, 1e-4, 1e-5, 1e-6])
            stiff = extend(job, rng) | {"error_control": "local"}
            fast = rng.choice(equivalent_jobs.FAST_RATES)
            stiff["grid"] = {"fast": [fast]} | job["grid"]
            chart, work = solve_and_count(stiff, tolerance=tolerance)
            if fault := find_wrong_output(job, chart, tolerance):
                print(f"wrong: job {number}, tolerance {tolerance}: {fault}\n   ", json.dumps(job))
            is_kept = list(list_finishers(work)) == ["rosenbrock"]
            values = sum(chart[name].size for name in job["output"])
            counts.update(wrong=bool(fault), kept=is_kept, kept_values=is_kept * values)
        print(dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertGreater(counts["kept"], 0.6 * JOBS)


if __name__ == "__main__":
    unittest.main()
