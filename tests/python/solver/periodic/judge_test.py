"""Solves random second-order equations through the Python API, and compares every number with a
long double reference. A stated error must cover the true one, and no point may fail.

Each job is also solved in a variant that must agree with it within the stated errors. See
tests/README.md for the variables that select longer runs."""

import copy
import dataclasses
import os
import re
import sys
import time
import unittest
import warnings

import cause_census
import hillsweep as hs
import job_families
import numpy as np
from job_families import TOLERANCES, Draw

FAILED, LIMITED = 2, 4
REFERENCE_ROUNDING = 2e-18
TIGHT, USELESS = 1e3, 1e8  # stated over true error
SAMPLE_JOBS = 9  # the fewest from which a family is found not to be tight, or too often infinite


def setUpModule():
    cause_census.begin()


def solve(job):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return hs.solve(**job, threads=1)


def take_force(job):
    """Removes the equation of z, and returns its right-hand side."""
    return job["equations"].pop().removeprefix("z'' = ")


def change_tolerance(job, draw):
    job["tolerance"] = draw.choice(*set(TOLERANCES) - {job["tolerance"]})


def change_method(job, draw):
    job["solver"] = "point"


def add_output(job, draw):
    job["output"]["added"] = draw.choice("z(t[1])", "lnabs(z(t[1]))", "z'(t[0])")


def change_spelling(job, draw):
    force = take_force(job).replace("^", "**").replace("cos(", draw.choice("np.cos(", "Cos("))
    job["let"] = {"force": force}
    job["equations"].append("z'' = force")


def transform_variable(job, draw):
    """Solves for scale * z + shift. Powers of two keep the coefficients exact."""
    has_period, texts = "growth" in job["output"], job["output"]
    scale, shift = 2.0 ** draw.choice(-20, -3, 5, 30), 0 if has_period else draw.choice(0, 1)
    shift = 0 if "n" in job["grid"] else shift * scale  # Hill's methods decline a forcing term

    def restore(match):
        is_shifted = shift and not match[1]
        return f"(({match[0]} - {shift})/{scale})" if is_shifted else f"({match[0]}/{scale})"

    value = r"\bz\b(')?(\((?:[^()]|\([^()]*\))*\))?"  # z or z', possibly at a time
    force = re.sub(value, restore, take_force(job))
    job["equations"].append(f"z'' = {scale}*({force})")
    for name, offset in ("z", shift), ("z'", 0):
        job["start"][name] = f"{scale}*({job['start'][name]}) + {offset}"
    for name, text in texts.items():
        texts[name] = re.sub(value, restore, re.sub(r"lnabs(.*)", r"log(abs\1)", text))


VARIANTS = [change_tolerance, change_method, add_output, change_spelling, transform_variable]


@dataclasses.dataclass
class Tally:
    jobs: int = 0
    failed: int = 0  # points; a refused job counts as one
    numbers: int = 0
    uncovered: int = 0
    infinite: int = 0
    tight: int = 0  # at most TIGHT times the true error, or below the tolerance
    tight_jobs: int = 0  # most of whose numbers are tight
    useless: int = 0  # finite, but above both USELESS times the true error and the tolerance
    disagreements: int = 0
    worst: float = 0  # the largest true error over the stated one
    ratios: list = dataclasses.field(default_factory=list)

    def is_tight(self):
        """Counts jobs: all numbers of one job may share a single lucky rounding of its drive."""
        return self.tight_jobs > self.jobs / 2

    def is_mostly_finite(self, infinite_max):
        """One job says little: a chaotic background makes all its later errors infinite."""
        return self.infinite <= infinite_max * self.numbers

    def needs_more_jobs(self, infinite_max):
        is_good = self.is_tight() and self.is_mostly_finite(infinite_max)
        return self.jobs < SAMPLE_JOBS and not is_good

    def __str__(self):
        median = np.median(np.concatenate(self.ratios))
        return (
            f"{self.jobs} jobs, {self.failed} points failed; {self.numbers} numbers: "
            f"{self.uncovered} uncovered, {self.disagreements} differ in a variant, "
            f"{self.infinite / self.numbers:.1%} infinite, {self.tight / self.numbers:.1%} tight; "
            f"median stated/true {median:.0f}, largest true/stated {self.worst:.2g}"
        )


def find_misses(value, other, allowed):
    """Where two values differ by more than is allowed. NaN is a time at which nothing happens."""
    agree = (abs(value - other) <= allowed) | (value == other) | (np.isnan(value) & np.isnan(other))
    return np.flatnonzero(~agree & ~np.isinf(allowed))


def describe(name, misses, value, error, other):
    i = misses[0]
    return f"{len(misses)} of {name}: [{i}] is {value[i]!r} +- {error[i]:.3g}, not {other[i]!r}"


def compare_truth(tally, job, chart, truth):
    """Yields the faults."""
    for name, true in truth.items():
        value, error, true = chart[name].ravel(), chart.error[name].ravel(), np.ravel(true)
        doubt = REFERENCE_ROUNDING * (1 + np.nan_to_num(abs(true)))
        misses = find_misses(value, true, error + doubt)
        unmarked = np.isinf(error).reshape(chart.status.size, -1) & (
            chart.status.reshape(-1, 1) == 1
        )
        if len(misses) > 0:
            yield describe(name, misses, value, error, true)
        if unmarked.any():
            yield f"{name} has an infinite error at a point that is not limited"
        miss = (abs(value - true) - doubt).astype(float)
        counts = (miss > 0) & (error > 0) & np.isfinite(error)
        tally.numbers += value.size
        tally.uncovered += len(misses)
        tally.infinite += np.isinf(error).sum()
        allowed = job["tolerance"] * (1 + abs(value))
        tally.tight += ((error <= np.fmax(TIGHT * miss, allowed)) | (error == 0)).sum()
        tally.useless += (counts & (error > np.fmax(USELESS * miss, allowed))).sum()
        tally.ratios.append(error[counts] / miss[counts])
        tally.worst = max(tally.worst, np.max(1 / tally.ratios[-1], initial=0))


def compare_variant(tally, chart, other, names):
    for name in names:
        value, error = other[name].ravel(), other.error[name].ravel().astype(float)
        misses = find_misses(value, chart[name].ravel(), error + chart.error[name].ravel())
        tally.disagreements += len(misses)
        if len(misses) > 0:
            yield "in the variant, " + describe(name, misses, value, error, chart[name].ravel())


def draw_job(family, seed):
    """Returns a job, its true outputs and its variant."""
    draw = Draw(job_families.FAMILIES.index(family), seed)
    job, truth = family(draw)
    job["tolerance"] = draw.choice(*TOLERANCES)
    variant = copy.deepcopy(job)
    VARIANTS[seed % len(VARIANTS)](variant, draw)
    return job, truth, variant


@np.errstate(all="ignore")
def judge_job(tally, family, seed):
    """Yields the faults."""
    job, truth, variant = draw_job(family, seed)
    tally.jobs += 1
    try:
        charts = solve(job), solve(variant)
    except hs.JobError as error:
        tally.failed += 1
        yield f"refused: {error}"
        return
    failed = sum(np.count_nonzero(chart.status == FAILED) for chart in charts)
    tally.failed += failed
    if failed > 0:
        yield f"{failed} points failed"
    before = copy.copy(tally)
    yield from compare_truth(tally, job, charts[0], truth)
    half = (tally.numbers - before.numbers) / 2
    tally.tight_jobs += tally.tight - before.tight > half
    if tally.useless - before.useless > half:
        yield f"most stated errors are over {USELESS:g} times the true ones"
    yield from compare_variant(tally, *charts, truth)


@unittest.skipIf(np.finfo(np.longdouble).nmant < 63, "the reference needs a wider long double")
class Judge(unittest.TestCase):
    def judge(self, family, jobs, infinite_max=0.02):
        first = int(os.environ.get("JUDGE_SEED", 1))
        jobs = int(os.environ.get("JUDGE_JOBS", jobs))
        numbers = int(os.environ.get("JUDGE_NUMBERS", 0))
        tally, faults, began = Tally(), [], time.process_time()
        while tally.jobs < jobs or tally.numbers < numbers or tally.needs_more_jobs(infinite_max):
            seed = first + tally.jobs
            faults += [f"seed {seed}: {fault}" for fault in judge_job(tally, family, seed)]
        print(f"{family.__name__}: {tally}; {time.process_time() - began:.0f} s", file=sys.stderr)
        if faults:
            self.fail("\n".join(faults))
        self.assertTrue(tally.is_tight(), tally)
        self.assertTrue(tally.is_mostly_finite(infinite_max), tally)

    def test_one_job_does_not_decide_the_share_of_infinite_errors(self):
        tally = Tally(jobs=1, tight_jobs=1, numbers=100, infinite=43)
        self.assertTrue(tally.needs_more_jobs(0.4))
        tally.jobs = tally.tight_jobs = SAMPLE_JOBS
        self.assertFalse(tally.needs_more_jobs(0.4) or tally.is_mostly_finite(0.4))

    def test_rare_misses_of_the_error_estimates(self):
        phase, outputs = job_families.phase, job_families.outputs
        flat_minimum = job_families.reductions, 90029
        for family, seed in (phase, 70002), (outputs, 70075), (outputs, 80010), flat_minimum:
            self.assertEqual(list(judge_job(Tally(), family, seed)), [])

    def test_short_stretches_of_a_fast_oscillation(self):
        self.assertEqual(list(judge_job(Tally(), job_families.phase, 4473)), [])

    def test_close_output_times(self):
        """The stretch between them must add nothing to later errors."""
        n, times = np.geomspace(10, 1e5, 100), [3, 3 + 1e-13, 3 + 1e-9, 3 + 1e-6, 10]
        job = {"equations": "z'' = -n^2*(2 + cos(t))*z", "start": {"z": 1, "z'": 0}, "t": 10}
        job["grid"] = {"n": n.tolist()}
        close = solve(job | {"output": {f"x{i}": f"z({t})" for i, t in enumerate(times)}})
        apart = solve(job | {"output": {"x0": "z(3)", "x4": "z(10)"}})
        self.assertEqual(list(compare_variant(Tally(), close, apart, ["x4"])), [])
        self.assertLess(close.error["x4"].max(), 3 * apart.error["x4"].max())

    def test_output_times_near_the_end_of_a_segment(self):
        """A nearly constant w has one segment, whose series is least accurate at its ends."""
        t, rate, k = np.linspace(0, 8, 30), 2.0**-12, np.array([1e8, 3e8, 1e9])
        equation = f"z'' = -k*z/(1 + {rate}*t)^2"
        chart = hs.solve(equation, start={"z": 1, "z'": 0}, t=t, k=k, output={"x": "z"})
        shift = rate * t.astype(np.longdouble)
        mu = np.sqrt(k.astype(np.longdouble)[:, None] / rate**2 - 0.25)
        phase = mu * np.log1p(shift)
        exact = np.sqrt(1 + shift) * (np.cos(phase) - np.sin(phase) / (2 * mu))
        self.assertTrue((abs(chart["x"] - exact) <= chart.error["x"]).all())

    def test_periods(self):
        self.judge(job_families.periods, 2)

    def test_backgrounds(self):
        self.judge(job_families.backgrounds, 2)

    def test_reductions(self):
        self.judge(job_families.reductions, 1)

    def test_outputs(self):
        self.judge(job_families.outputs, 5, infinite_max=0.1)

    def test_callables(self):
        self.judge(job_families.callables, 2)

    def test_chaos(self):
        self.judge(job_families.chaos, 1, infinite_max=0.4)

    def test_phase(self):
        self.judge(job_families.phase, 10)


if __name__ == "__main__":
    unittest.main()
