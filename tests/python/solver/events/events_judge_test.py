"""Compares random jobs with events against exact arithmetic (exact_events.py).

JUDGE_JOBS sets the number of jobs, each with three points, and JUDGE_SEED their seed. GSL solves a
twentieth as many, and a tenth as many are made stiff."""

import collections
import contextlib
import json
import math
import os
import random
import subprocess
import tempfile
import unittest
import warnings
from pathlib import Path

import cause_census
import hillsweep as hs
import numpy as np
import rough_jobs
from exact_events import AmbiguousError, Solution, draw_case

JOBS = int(os.environ.get("JUDGE_JOBS", "150"))
SEED = int(os.environ.get("JUDGE_SEED", "1"))


def setUpModule():
    cause_census.begin()


def solve(job):
    with warnings.catch_warnings(action="ignore"):
        chart = hs.solve(job, threads=1)
    return {name: (chart[name], chart.error[name]) for name in job["output"]}


def solve_stiff(job):
    rate = math.copysign(1e7, job["t"][1])
    job["equations"].append(f"u' = {rate}*(x + 3*n - u)")
    job["start"]["u"] = 0
    job["output"]["fast"] = "u(end)"
    return solve(job)


def solve_large(job):
    """Only Runge-Kutta steps can solve the job with this mean field."""
    return solve(rough_jobs.enlarge(job))


def solve_with_gsl(job):
    """GSL stores no errors, so only a point that fails counts as undecided."""
    program = Path(os.environ["HILLSWEEP_BIN"], "hillsweep")
    command = [program, "run", "job.json", "-o", "out", "--full", "--threads", "1"]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "job.json").write_text(json.dumps(job | {"solver": "gsl"}))
        subprocess.run(command, cwd=folder, capture_output=True, timeout=600, check=False)
        if not Path(folder, "out").exists():  # the command refuses events before the first doses
            return dict.fromkeys(job["output"], (np.full(3, np.nan), np.full(3, np.inf)))
        chart = hs.load(Path(folder, "out"))
        error = np.where(np.isin(chart.status, (1, 4)), 1e-8, np.inf)
        return {name: (np.array(chart[name]), error) for name in job["output"]}


def judge_number(value, error, true):
    if not np.isfinite(error):
        return "undecided"
    if abs(value - true) <= error + 1e-13 or (math.isnan(value) and math.isnan(true)):
        return "right" if error < 1e-5 else "undecided"
    return "wrong"


def judge_point(results, p, outputs):
    """Returns the worst verdict, and the numbers that have it."""
    found = collections.defaultdict(list)
    for name, true in outputs.items():
        values, errors = results[name]
        for number in np.broadcast(values[p], errors[p], np.array(true, float)):
            found[judge_number(*number)].append((name, *map(float, number)))
    return next((v, found[v]) for v in ("wrong", "undecided", "right") if found[v])


def judge(solver, jobs):
    """Returns the points by their verdicts."""
    rng, points = random.Random(f"{SEED} {solver.__name__}"), collections.defaultdict(list)
    for _ in range(jobs):
        case, exact = draw_case(rng), {}
        for p in case.job["grid"]["p"]:
            with contextlib.suppress(AmbiguousError):
                exact[p] = Solution(case, p).find_outputs()
        results = solver(case.job) if exact else {}
        for p, outputs in exact.items():
            verdict, numbers = judge_point(results, p, outputs)
            points[verdict].append((numbers, p, case.job))
    return points


class EventsJudgeTest(unittest.TestCase):
    def check(self, solver, jobs):
        points = judge(solver, jobs)
        print(solver.__name__, {verdict: len(found) for verdict, found in points.items()})
        self.assertFalse(points["wrong"][:3], "(output, value, error, true value), p, job")
        self.assertGreater(len(points["right"]), jobs)
        self.assertLessEqual(len(points["undecided"]), 3 + 0.03 * len(points["right"]))

    def test_explicit_steps(self):
        self.check(solve, JOBS)

    def test_implicit_steps(self):
        self.check(solve_stiff, JOBS // 10)

    def test_runge_kutta_steps(self):
        self.check(solve_large, JOBS // 3)

    def test_gsl(self):
        self.check(solve_with_gsl, JOBS // 20)


if __name__ == "__main__":
    unittest.main()
