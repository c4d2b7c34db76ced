"""The errors of random jobs with delays cover their true errors, and are not needlessly large.

delay_jobs.py draws the jobs, and each is solved at several tolerances. A value is *wrong* if it
differs from the reference by more than its error. It is *lost* if its point fails, or if its error
is infinite or far above the tolerance. For the jobs of delay_decays.py, the tolerance is relative
to the decayed amplitude.

JUDGE_NUMBERS sets the number of values for each kind of job, and JUDGE_SEED selects other jobs.
"""

import collections
import itertools
import json
import os
import random
import unittest
import warnings

import cause_census
import delay_decays
import delay_jobs
import hillsweep as hs
import method_of_steps as steps
import numpy as np
import other_units

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 2500))
SEED = int(os.environ.get("JUDGE_SEED", 1))
TOLERANCES = [10.0**-k for k in range(3, 11)]
REFERENCE_ERROR = 1e-12  # relative to the scale of an output
LOOSENESS = 1000  # a useful error is at most so many tolerances, times that scale
LOST_SHARE = 0.02  # for maxima that tie, and for thresholds that the solution grazes
FAILED = 2


def setUpModule():
    cause_census.begin()


def read_output(chart, name, point):
    """The values and the errors. Time series omit the initial time."""
    value, error = np.atleast_1d(chart[name][point], chart.error[name][point])
    first = int(value.size == delay_jobs.TIME_COUNT)
    return value[first:], error[first:]


class Point:
    """The reference at one value of tau. It is refined before a value counts as wrong."""

    def __init__(self, case, index):
        self.case, self.index, self.tau = case, index, case.job["grid"]["tau"][index]
        self.true, self.scales = delay_jobs.find_truth(case, self.tau)
        self.doubts = None

    def refine(self):
        true = delay_jobs.find_truth(self.case, self.tau, steps.HIGH)[0]
        self.doubts = {
            name: np.nan_to_num(2 * abs(x - self.true[name])) for name, x in true.items()
        }
        self.true = true

    def find_wrong(self, name, value, error):
        allowed = error + REFERENCE_ERROR * self.scales[name] + (self.doubts or {}).get(name, 0)
        true = self.true[name]
        return np.isfinite(error) & (
            (abs(value - true) > allowed) | (np.isnan(value) != np.isnan(true))
        )

    def judge(self, chart, tolerance):
        """Yields the verdict on each value, and a description."""
        for name in self.true:
            value, error = read_output(chart, name, self.index)
            if self.doubts is None and self.find_wrong(name, value, error).any():
                self.refine()
            is_wrong = self.find_wrong(name, value, error) & (chart.status[self.index] != FAILED)
            is_useful = error <= LOOSENESS * tolerance * self.scales[name]
            is_useful &= chart.status[self.index] != FAILED
            for k, true in enumerate(np.atleast_1d(self.true[name])):
                verdict = "wrong" if is_wrong[k] else "holds" if is_useful[k] else "lost"
                yield verdict, f"{name}[{k}] = {value[k]} +- {error[k]:.2g}, true value {true}"


class Delays(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")

    def judge_job(self, label, case, rng, counts):
        """The job is solved at three tolerances, and at the last of them in other units."""
        twin = other_units.convert_job(case.job, other_units.draw_factors(rng))
        jobs = zip(rng.sample(TOLERANCES, 3), (case.job, case.job, twin), strict=True)
        charts = {x: hs.solve(job, tolerance=x, threads=1) for x, job in jobs}
        notes = []
        for index in range(len(case.job["grid"]["tau"])):
            try:
                point = Point(case, index)
                verdicts = {x: list(point.judge(chart, x)) for x, chart in charts.items()}
            except steps.UnresolvedError:
                counts["unresolved points"] += 1
                continue
            counts["points"] += 1
            for tolerance, found in verdicts.items():
                counts.update(verdict for verdict, _ in found)
                counts["failed solutions"] += int(charts[tolerance].status[index] == FAILED)
                faults = {verdict: text for verdict, text in found if verdict != "holds"}
                place = f"{label}, tau = {point.tau}, tolerance {tolerance:g}"
                notes += [f"{verdict}: {place}: {text}" for verdict, text in faults.items()]
        if notes:
            print(*notes, f"    {json.dumps(case.job)}", sep="\n", flush=True)

    def judge(self, kind):
        counts = collections.Counter()
        for number in itertools.count():
            rng = random.Random(f"{kind} {SEED} {number}")
            case = delay_jobs.draw_case(rng, kind)
            self.judge_job(f"{kind}, job {number}", case, rng, counts)
            if (total := counts["holds"] + counts["lost"] + counts["wrong"]) >= NUMBERS:
                break
        print(kind, dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["lost"], 10 + LOST_SHARE * total)
        self.assertLessEqual(counts["unresolved points"], 1 + counts["points"] // 5)

    def test_smooth_equations(self):
        self.judge("smooth")

    def test_kinks(self):
        self.judge("kinks")

    def test_jumps_in_time(self):
        self.judge("jumps in t")

    def test_timed_events(self):
        self.judge("timed events")

    def test_jumps_of_the_variables(self):
        self.judge("relays")

    def test_resets(self):
        self.judge("resets")

    def test_stops(self):
        self.judge("stops")

    def test_several_features(self):
        self.judge("mixed")

    def judge_decay(self, job, truth, tolerance, counts):
        """Relative errors add up over as many as 90 e-folds."""
        chart = hs.solve(job, tolerance=tolerance, threads=1)
        for name, (true, scale) in truth.items():
            value, error = chart[name], chart.error[name].astype(float)
            wrong = np.isfinite(error) & ~(abs(value - true) <= error + REFERENCE_ERROR * scale)
            lost = ~(error <= min(10 * LOOSENESS * tolerance, 1) * scale)
            counts.update(values=value.size, wrong=int(wrong.sum()), lost=int(lost.sum()))
            if (wrong | lost).any():
                k = np.argmax(wrong if wrong.any() else lost)
                found = f"{value.flat[k]} +- {error.flat[k]:.2g}, true value {np.ravel(true)[k]}"
                print(f"{'wrong' if wrong.any() else 'lost'}: {name}[{k}] = {found}")
                print("   ", json.dumps(job | {"tolerance": tolerance}), flush=True)

    def test_oscillating_decays(self):
        counts = collections.Counter()
        while counts["values"] < NUMBERS:
            rng = random.Random(f"decays {SEED} {counts['values']}")
            decay = delay_decays.Decay(rng)
            job, truth = decay.make_job(), decay.find_truth()
            for each in job, other_units.convert_job(job, other_units.draw_factors(rng)):
                self.judge_decay(each, truth, rng.choice(TOLERANCES), counts)
        print("decays", dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["lost"], 10 + LOST_SHARE * counts["values"])


if __name__ == "__main__":
    unittest.main()
