"""The errors of random spiking networks cover their solutions at a tight tolerance.

JUDGE_JOBS sets the number of networks, and JUDGE_SEED selects other ones.
"""

import collections
import os
import unittest
import warnings
from typing import Any

import hillsweep as hs
import numpy as np

JOBS = int(os.environ.get("JUDGE_JOBS", 8))
SEED = int(os.environ.get("JUDGE_SEED", 1))
# A neuron has the voltage v, and the current s, which the spikes of two others change.
NEURONS = [
    ("drive[j] - v[j] + s[j]", "-2*s[j]"),
    ("drive[j] - 1 + v[j]^2 + s[j]", "-s[j] - v[j]/4"),
    ("drive[j] - 0.3 - v[j] - s[j]", "9*(v[j] - 0.8) - 0.3*s[j]"),  # it often grazes its threshold
    ("drive[j] - v[j] + max(s[j], -0.02)", "-3*s[j]"),
]
OUTPUTS = [
    *(f"v[{j}](end)" for j in range(0, 64, 8)),
    *(f"count(spike[{j}])" for j in range(4)),
    *("first(spike[5])", "last(spike[6])", "mean(v[7])", "max(s[8])", "std(v[9])", "s[10]"),
    *("mean(v[1]*v[2])", "duration(v[11] > 0.5)", "max(v[12] - v[13]^2)"),
]


def draw_job(rng: np.random.Generator, neuron: tuple[str, str]) -> dict[str, Any]:
    size = int(rng.integers(130, 160))
    kicks = {f"s[(j + {k}) % {size}]": f"p*{rng.normal(0, 0.1)}" for k in (1, rng.integers(2, 99))}
    resets = {"v[j]": 0} | {name: f"{name} + {kick}" for name, kick in kicks.items()}
    return {
        "index": {"j": size},
        "let": {"drive": rng.uniform(1.2, 2, size).tolist()},
        "equations": [f"v[j]' = {neuron[0]}", f"s[j]' = {neuron[1]}"],
        "start": {"v[j]": "0.45 + 0.4*sin(j)", "s[j]": "0.1*cos(3*j)"},
        "events": {"spike[j]": {"when": "v[j] > 1", "set": resets}},
        "t": {"from": 0, "to": 3, "count": 7},
        "grid": {"p": rng.uniform(0.3, 1.5, 4).tolist()},
        "output": {f"o{k}": text for k, text in enumerate(OUTPUTS)},
    }


class Spikes(unittest.TestCase):
    def test_errors_cover_the_true_values(self) -> None:
        warnings.simplefilter("ignore")
        counts: collections.Counter[str] = collections.Counter()
        for number in range(JOBS):
            rng = np.random.default_rng([SEED, number])
            job = draw_job(rng, NEURONS[number % len(NEURONS)])
            tolerance = 10.0 ** -rng.integers(3, 9)
            true = hs.solve(job, tolerance=1e-10, threads=1)
            chart = hs.solve(job, tolerance=tolerance, threads=1)
            for name, text in job["output"].items():
                error = np.add(true.error[name], chart.error[name], dtype=float)
                differs = abs(chart[name] - true[name]) > error
                wrong = np.isfinite(error) & (
                    differs | (np.isnan(chart[name]) != np.isnan(true[name]))
                )
                lost = np.isfinite(true.error[name]) & ~np.isfinite(chart.error[name])
                counts.update(values=error.size, wrong=int(wrong.sum()), lost=int(lost.sum()))
                if wrong.any() or lost.any():
                    print(f"job {number}, tolerance {tolerance}: {text} = {chart[name]} +- {error}")
        print(dict(counts))
        self.assertEqual(counts["wrong"], 0)
        self.assertLessEqual(counts["lost"], 0.01 * counts["values"])


if __name__ == "__main__":
    unittest.main()
