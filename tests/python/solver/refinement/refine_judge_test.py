"""Interpolated peaks, times and durations are compared with solved ones, on random grids.

JUDGE_NUMBERS is the number of interpolated values, and JUDGE_SEED selects other jobs.
"""

import json
import os
import unittest
import warnings
from collections import Counter
from pathlib import Path

import hillsweep as hs
import numpy as np

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 200_000))
SEED = int(os.environ.get("JUDGE_SEED", 0))
NUMBERS_PER_MISS = 50_000  # refinement cannot exclude an island between its nodes
INTERPOLATED = 5

# Each job has one output, because the breaks of another would help it.
OUTPUTS = [
    "max({x})",
    "max({x}, t > {half}) - min({x}, t > {half})",
    "argmax({x})",
    "first({x} > {level})",
    "last({x} > {level})",
    "duration({x} > {level})",
    "integral(abs({x} - {level}))",
    "rms({x})",
    "duration({x} > (max({x}) + min({x}))/2)",
]


def define(equations, start, t, events=None, **ranges):
    job = {"equations": equations, "start": start, "t": t}
    return job | ({"events": events} if events else {}), ranges


def read_textbook_models():
    for entry in json.loads((Path(__file__).parents[3] / "bench/models/corpus.json").read_text()):
        sides = [equation.split(" = ")[0] for equation in entry["equations"]]
        names = [side[:-k] for side in sides for k in range(side.count("'"), 0, -1)]
        start = dict(zip(names, entry["start"], strict=True))
        yield entry["name"], define(entry["equations"], start, entry["t"], **entry["axes"])


REST = {"x": 0, "x'": 0}
DOSE = {"dose": {"every": 12, "set": {"G": "G + D"}}}
INTERVAL = {"dose": {"every": "P", "set": {"G": "G + 5"}}}
HIT = {"hit": {"when": "x < 0", "set": {"x'": "-0.8*x'"}}}
LANDING = {"lands": {"when": "x < 0", "stop": True}}
MODELS = dict(read_textbook_models()) | {
    "doses": define(
        ["C' = G - m*C/(2 + C)", "G' = -G"], {"C": 0, "G": 0}, 90, DOSE, D=(2, 15), m=(0.5, 2)
    ),
    "dosing interval": define(
        ["C' = G - m*C", "G' = -G"], {"C": 0, "G": 5}, 48, INTERVAL, P=(8, 24), m=(0.05, 0.5)
    ),
    "impacts": define(
        "x'' = A*cos(f*t) - x", {"x": 1, "x'": 0}, 30, HIT, f=(1.5, 2.7), A=(0.5, 1.5)
    ),
    "throw": define(
        "x'' = -1 - c*x'*abs(x')", {"x": 1, "x'": "v"}, 5, LANDING, v=(1, 3), c=(0, 0.5)
    ),
    "friction": define("x'' + x + c*sign(x') = cos(f*t)", REST, 30, f=(0.3, 2), c=(0.1, 0.7)),
    "saturation": define(
        "x'' + c*x' = max(-1, min(1, P*(1 - x)))", REST, 20, P=(0.8, 6), c=(0.2, 1)
    ),
    "Hutchinson": define("x' = r*x*(1 - x(t - d))", {"x": 0.5}, 20, r=(0.8, 1.8), d=(0.7, 1.2)),
}


def solve(job, **keys):
    job = job | keys
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(job | {"output": {"out": job["output"]}}, threads=1)


def compare(job):
    """Return the true errors of the interpolated values, in units of the stated ones."""
    chart = solve(job, solver="refine")
    mask = chart.status == INTERPOLATED
    if not mask.any():
        return np.empty(0)
    direct = solve(job)
    doubt = np.nan_to_num(direct.error["out"][mask], posinf=0)  # an infinite error excuses nothing
    return abs(chart["out"][mask] - direct["out"][mask]) / (chart.error["out"][mask] + doubt)


def draw_job(rng, name, output):
    job, ranges = MODELS[name]
    shape = (40, 64) if rng.random() < 0.05 else (1, rng.choice([128, 256, 512, 1000]))
    grid = {
        key: np.linspace(
            *np.interp([rng.uniform(0, 0.4), rng.uniform(0.6, 1)], [0, 1], ends), count
        )
        for (key, ends), count in zip(ranges.items(), rng.permutation(shape), strict=True)
    }
    x, centre = next(iter(job["start"])), {key: [axis.mean()] for key, axis in grid.items()}
    weight = rng.uniform(0.1, 0.9)
    level = solve(job, grid=centre, output=f"{weight}*max({x}) + {1 - weight}*mean({x})")[
        "out"
    ].item()
    output = output.format(x=x, half=job["t"] / 2, level=f"({np.nan_to_num(level)})")
    return job | {"grid": grid, "output": output, "tolerance": rng.choice([1e-4, 1e-6, 1e-9])}


class Judge(unittest.TestCase):
    def test_the_peak_of_the_trojan_orbit(self):
        """Near m = 0.00227, a late peak exceeds the usual one at only three of 512 points."""
        job, ranges = MODELS["Trojan orbit"]
        for count in 256, 512, 1024:
            for output in "max(x)", "argmax(x)":
                grid = {"m": np.linspace(*ranges["m"], count), "b": [0.9975]}
                errors = compare(job | {"grid": grid, "output": output, "tolerance": 1e-6})
                np.testing.assert_array_less(errors, 1)

    def test_a_swept_interval_between_doses(self):
        job, _ = MODELS["dosing interval"]
        grid = {"P": np.linspace(13, 23, 500), "m": [0.2]}
        errors = compare(job | {"grid": grid, "output": "integral(C)", "tolerance": 1e-6})
        self.assertGreater(errors.size, 200)
        np.testing.assert_array_less(errors, 1)

    def test_a_narrow_jump_in_a_schedule_is_not_missed(self):
        job, _ = MODELS["dosing interval"]
        job = job | {"output": "integral(C)", "tolerance": 1e-6}
        job["grid"] = {"P": np.linspace(13, 23, 500), "m": [0.2]}
        jump = "where(abs(P - 14.02) < 0.01, 3, 2)"
        for schedule in (
            {"every": f"P*{jump}"},
            {"every": "P", "from": jump},
            {"every": "P", "count": f"{jump} - 1"},
            {"at": [1, f"P*{jump}"]},
        ):
            with self.subTest(schedule):
                job["events"] = {"dose": schedule | {"set": {"G": "G + 5"}}}
                refined = solve(job, solver="refine")
                self.assertEqual(refined["out"].tolist(), solve(job)["out"].tolist())

    def test_random_jobs(self):
        rng, counts, misses = np.random.default_rng(SEED), Counter(), 0
        for number in range(100 + NUMBERS // 30):
            name, output = rng.choice(list(MODELS)), min(OUTPUTS, key=counts.__getitem__)
            job = draw_job(rng, name, output)
            errors = compare(job)
            counts[output] += errors.size
            if missed := np.count_nonzero(~(errors <= 1)):
                misses += missed
                print(
                    f"job {number}, {name}, {job['output']}: {missed} by up to {errors.max():.2g}"
                )
            if counts.total() >= NUMBERS:
                break
        print(f"{misses} of {counts.total()} values in {number + 1} jobs lie outside their errors")
        self.assertGreaterEqual(counts.total(), NUMBERS)
        self.assertLessEqual(misses, NUMBERS // NUMBERS_PER_MISS)


if __name__ == "__main__":
    unittest.main()
