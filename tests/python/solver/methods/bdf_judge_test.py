"""The global errors of BDF steps cover seeds that grow, which long steps might damp or misjudge.

Hopf's normal form runs beside a stiff chain, alone or in a ring of equal cells. Its squared radius
solves Bernoulli's equation.
JUDGE_POINTS sets the number of points in each of the two families, and JUDGE_SEED selects others.
"""

import itertools
import os
import unittest
import warnings

import numpy as np
from work import solve_and_count

POINTS = int(os.environ.get("JUDGE_POINTS", 1200))
SEED = int(os.environ.get("JUDGE_SEED", 1))
TIMES = np.linspace(0, 50, 26)
GROWTH = {  # a rate of growth over g, and its integral
    "constant": ("1", lambda t: t),
    "ramp": ("(0.06*t - 0.5)", lambda t: 0.03 * t * t - 0.5 * t),
    "late window": (
        "(12/(1 + ((t - 40)/2)^2) - 0.1)",
        lambda t: 24 * (np.arctan((t - 40) / 2) + np.arctan(20)) - 0.1 * t,
    ),
    "early window": (
        "(12/(1 + (t - 20)^2) - 0.1)",
        lambda t: 12 * (np.arctan(t - 20) + np.arctan(20)) - 0.1 * t,
    ),
}
CHAIN = ["u' = 0.1*(2 - u)", "h[j]' = 1e4*(where(j > 0, h[j - 1], u) - h[j])"]


def find_radius(exponent, g, seed):
    nodes, weights = np.polynomial.legendre.leggauss(40)
    inner = TIMES[:-1, None] + 1 + nodes
    pieces = np.exp(2 * g[:, None, None] * exponent(inner)) @ weights
    integral = np.c_[0 * g, pieces.cumsum(axis=1)]
    return np.exp(g[:, None] * exponent(TIMES)) / np.sqrt(seed[:, None] ** -2 + 2 * integral)


def compare(rng, count, kind, frequencies, centre, cells=1, kept=slice(None), **keys):
    """Returns the largest true error of each point over the stated one, and the work."""
    text, exponent = GROWTH[kind]
    w = np.exp(rng.uniform(*np.log(frequencies), count))
    seed = (centre + 10 ** rng.uniform(-9, -3, count)) - centre
    g = np.log(10 ** rng.uniform(-2, 0, count) / seed) / exponent(TIMES[-1])
    w, seed, g = w[kept], seed[kept], g[kept]
    rate = f"(g*{text} - (x[k] - c)^2 - (y[k] - c)^2)"
    mixing = f"1e3*(z[(k + 1) % {cells}] + z[(k - 1) % {cells}] - 2*z[k])" if cells > 1 else "0"
    equations = [
        f"x[k]' = {rate}*(x[k] - c) - w*(y[k] - c) + {mixing.replace('z', 'x')}",
        f"y[k]' = {rate}*(y[k] - c) + w*(x[k] - c) + {mixing.replace('z', 'y')}",
    ]
    chart, work = solve_and_count(
        equations + CHAIN,
        index={"j": 10, "k": cells},
        start={"x": "c + s", "y": "c", "u": 1, "h": 1},
        t=TIMES,
        c=centre,
        points={"w": w, "s": seed, "g": g},
        output={"F": "x[0]"},
        **keys,
    )
    radius = find_radius(exponent, g, seed)
    distance = abs(chart["F"] - centre - radius * np.cos(w[:, None] * TIMES))
    doubt = 1e-10 * radius + 1e-15 * centre
    return ((distance - doubt) / (chart.error["F"].astype(float) + 1e-300)).max(axis=1), work


class Judge(unittest.TestCase):
    def judge(self, variants, centre, **keys):
        """Returns the share of the points that BDF steps have finished."""
        warnings.simplefilter("ignore")
        variants = list(itertools.product(*variants))
        count, finished, worst = -(-POINTS // len(variants)), 0, 0
        for number, (kind, frequencies, tolerance, cells) in enumerate(variants):
            rng = np.random.default_rng([SEED, centre, number])
            ratio, work = compare(
                rng, count, kind, frequencies, centre, cells, tolerance=tolerance, **keys
            )
            self.assertGreaterEqual(work["bdf"].attempts, count)
            with self.subTest(kind, frequencies=frequencies, tolerance=tolerance, cells=cells):
                self.assertEqual(np.count_nonzero(~(ratio <= 1)), 0, ratio.max())
            finished, worst = finished + work["bdf"].finished, max(ratio.max(), worst)
        print(f"{count * len(variants)} points; {finished} by BDF steps; worst error {worst:.2g}")
        return finished / (count * len(variants))

    def test_weak_instabilities_of_an_equilibrium(self):
        variants = GROWTH, [(0.1, 1), (1, 40)], [1e-2, 1e-3], [1, 3]
        self.assertGreater(self.judge(variants, centre=1), 0.05)

    def test_seeds_below_the_atol_that_grow_in_few_steps(self):
        variants = GROWTH, [(0.1, 0.5)], [1e-2, 1e-3, 1e-4], [1, 3]
        self.assertGreater(self.judge(variants, centre=0, atol=1e-6), 0.5)

    def test_seeds_that_depend_on_the_order(self):
        """These are missed if the choice of the order follows the coarse solution too."""
        warnings.simplefilter("ignore")
        rng, keys = np.random.default_rng([2, 0, 6]), {"tolerance": 1e-2, "atol": 1e-6}
        ratio, work = compare(rng, 25_000, "ramp", (0.1, 0.5), 0, kept=[2517, 14485, 21273], **keys)
        self.assertGreaterEqual(work["bdf"].attempts, 3)
        self.assertLess(ratio.max(), 1)


if __name__ == "__main__":
    unittest.main()
