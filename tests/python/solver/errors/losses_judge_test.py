"""Counts needless losses on the models of textbook_models.py.

A point is *lost* if it fails, or if an error exceeds a small share of its variable's peak. The loss
is *needless* if SciPy's LSODA gives one result for two tolerances and slightly different starts.
The first point of each batch is also compared with SciPy, to catch errors that are too small.

JUDGE_NUMBERS is the total number of points, and JUDGE_SEED selects others.
"""

import collections
import itertools
import math
import os
import unittest
import warnings

import cause_census
import hillsweep as hs
import numpy as np
from scipy.integrate import odeint
from textbook_models import GATES, MODELS

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "600"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
TOLERANCES = [1e-4, 1e-6, 1e-9]
LOSSES_MAX = 0.005  # of all points
AGREEMENT = 1e-6  # of the two references, relative to the peaks
STEPS_MAX = 10_000  # between two output times of a reference
FUNCTIONS = vars(math) | {"where": lambda c, a, b: a if c else b, "step": lambda x: float(x > 0)}


def setUpModule():
    cause_census.begin()


def integrate(model, point, tolerance, displacement):
    """Returns the final states and their peaks, or NaN. Even tiny states keep their digits."""
    text = f"lambda u, {', '.join(model.rates)}: [{', '.join(model.rates.values())}]"
    rates = eval(text.replace("^", "**"), FUNCTIONS | point)
    y = np.array([point.get(x, x) for x in model.start]) * (1 + displacement)
    atol = 1e-16 if model in GATES.values() else 1e-100  # no relative step leaves 0 at a kink
    options = {"rtol": tolerance, "atol": atol, "h0": 1e-14, "mxstep": STEPS_MAX}
    peak = abs(y)
    for share, u in (0.25, 0), (point["d"], 1), (0.75 - point["d"], 0):
        times = np.linspace(0, share * point["T"], 33)  # the rates do not depend on t
        try:
            with warnings.catch_warnings(action="error"):
                path = odeint(lambda y, _, u: rates(u, *y.tolist()), y, times, (u,), **options)
        except Warning, ArithmeticError, ValueError, TypeError:
            return np.nan * y, peak
        y, peak = path[-1], np.maximum(peak, abs(path).max(axis=0))
    return y, peak


def find_reference(model, point):
    """Returns the final states and their uncertainty, or None if two references disagree."""
    first, peak = integrate(model, point, 1e-12, 0)
    if np.isnan(first).any():
        return None
    second, _ = integrate(model, point, 1e-11, 1e-10)
    return (first, AGREEMENT * peak) if (abs(first - second) <= AGREEMENT * peak).all() else None


def draw_points(model, random):
    count = math.ceil(NUMBERS / len(MODELS) / len(TOLERANCES))
    ranges = model.ranges | {"d": (0.02, 0.5)}
    return {key: np.exp(random.uniform(*np.log(ends), count)) for key, ends in ranges.items()}


def solve(model, points, tolerance):
    """Returns the final values, their errors and the peaks, each of shape (points, variables)."""
    chart = hs.solve(
        [f"{x}' = {rate}" for x, rate in model.rates.items()],
        let={"u": "T/4 < t < (1/4 + d)*T"},
        start=dict(zip(model.rates, model.start, strict=True)),
        t="T",
        points=points,
        output={f"end_{x}": f"{x}(end)" for x in model.rates}
        | {f"peak_{x}": f"max(abs({x}))" for x in model.rates},
        tolerance=tolerance,
        max_steps=200_000,
        threads=1,
    )
    parts = (chart, "end"), (chart.error, "end"), (chart, "peak")
    return [np.transpose([part[f"{kind}_{x}"] for x in model.rates]) for part, kind in parts]


def judge_batch(name, points, tolerance):
    """Yields a verdict for each point."""
    model = MODELS[name]
    value, error, peak = solve(model, points, tolerance)
    is_useful = (error <= max(1e-3, 100 * tolerance) * peak).all(axis=1)
    for k in range(len(value)):
        point = {key: float(x[k]) for key, x in points.items()}
        reference = find_reference(model, point) if k == 0 or not is_useful[k] else None
        if reference is None:
            verdict = "useful" if is_useful[k] else "hard"
        elif (abs(value[k] - reference[0]) > error[k] + reference[1]).any():
            verdict = "wrong"
        else:
            verdict = "confirmed" if is_useful[k] else "needless"
        if verdict in ("wrong", "needless"):
            print(f"{verdict}: {name} at {point}, tolerance {tolerance}: {value[k]} +- {error[k]}")
        yield verdict


class Losses(unittest.TestCase):
    def test_few_points_are_lost_needlessly(self):
        warnings.simplefilter("ignore")
        counts = collections.Counter()
        for number, (name, tolerance) in enumerate(itertools.product(MODELS, TOLERANCES)):
            points = draw_points(MODELS[name], np.random.default_rng([SEED, number]))
            counts.update(judge_batch(name, points, tolerance))
        print(dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["needless"], LOSSES_MAX * counts.total())
        self.assertGreater(counts["confirmed"], len(MODELS) * len(TOLERANCES) / 2)


if __name__ == "__main__":
    unittest.main()
