"""Combined statistics, conditional means and quantiles of random Gaussian systems.

Each is a function of the means and covariances of two values. Its standard error follows from
Gaussian samples of the same size. JUDGE_NUMBERS sets the number of values, and JUDGE_SEED selects
others.
"""

import os
import unittest

import numpy as np
from noisy_jobs import covariance, noisy, solve
from scipy import linalg, stats

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "400"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
REPLICAS, REPLICA_PATHS = 64, 256


def list_statistics(random, mean, cov):
    """Outputs of X and Y, each with its true value and with its estimate from rows of samples."""
    (a, b), (u, v), c = mean, np.diag(cov), cov[0, 1]
    p, z = float(random.uniform(0.1, 0.9)), float(random.uniform(-1, 1))
    level, quartile = float(b + z * v**0.5), stats.norm.ppf(0.75)

    def joint(x, y):
        return (x * y).mean(1) - x.mean(1) * y.mean(1)

    return [
        ("expect(X*Y) - expect(X)*expect(Y)", c, joint),
        (
            "(expect(X*Y) - expect(X)*expect(Y))/sqrt(variance(X)*variance(Y))",
            c / np.sqrt(u * v),
            lambda x, y: joint(x, y) / (x.std(1) * y.std(1)),
        ),
        ("sqrt(expect(X^2) - expect(X)^2)", u**0.5, lambda x, _: x.std(1)),
        ("variance(X)/variance(Y)", u / v, lambda x, y: x.var(1) / y.var(1)),
        ("expect(X) - expect(Y)", a - b, lambda x, y: (x - y).mean(1)),
        ("expect(X)*expect(Y)", a * b, lambda x, y: x.mean(1) * y.mean(1)),
        ("expect(X)/sqrt(variance(X))", a / u**0.5, lambda x, _: x.mean(1) / x.std(1)),
        ("expect(X)/expect(Y)", a / b, lambda x, y: x.mean(1) / y.mean(1)),
        (
            f"expect(X, Y > {level!r})",
            a + c / v**0.5 * stats.norm.pdf(z) / stats.norm.sf(z),
            lambda x, y: np.average(x, 1, y > level),
        ),
        (f"quantile(X, {p!r})", a + u**0.5 * stats.norm.ppf(p), lambda x, _: np.quantile(x, p, 1)),
        (
            "quantile(Y, 0.75) - quantile(Y, 0.25)",
            2 * quartile * v**0.5,
            lambda _, y: stats.iqr(y, 1),
        ),
    ]


def draw_job(random):
    """Returns a job, and the true values and standard errors of a few outputs."""
    rotation = random.normal() * random.choice([0, 1, 5]) * np.array([[0, 1], [-1, 0]])
    matrix = rotation + 0.3 * random.normal(size=(2, 2)) - np.diag(random.exponential(2, 2) + 0.3)
    factors = random.normal(size=(2, 2)) * 10 ** random.uniform(-2, 0.5)
    start, early = random.normal(size=2) * random.choice([0.01, 1, 10]), random.uniform(0.3, 0.999)
    equations = [
        f"{name}' = {float(row[0])!r}*x + {float(row[1])!r}*y"
        f" + {float(factor[0])!r}*u + {float(factor[1])!r}*v"
        for name, row, factor in zip("xy", matrix, factors, strict=True)
    ]
    paths, k = int(random.choice([256, 1024, 1024, 1600, 4096])), random.integers(2)
    job = noisy(equations, {"x": start[0], "y": start[1]}, 1, paths, white=["u", "v"])
    job["noise"]["seed"] = int(random.integers(2**31))
    first, last = covariance(matrix, factors, early), covariance(matrix, factors, 1)
    mixed = (linalg.expm(matrix * (1 - early)) @ first)[k, 0]
    mean = (linalg.expm(matrix * early) @ start)[0], (linalg.expm(matrix) @ start)[k]
    cov = np.array([[first[0, 0], mixed], [mixed, last[k, k]]])
    samples = random.multivariate_normal(mean, cov, (REPLICAS, REPLICA_PATHS)).transpose(2, 0, 1)
    statistics, truths = list_statistics(random, mean, cov), {}
    for j in random.permutation(len(statistics))[: random.choice([1, 4, 11])]:
        text, truth, estimate = statistics[j]
        text = text.replace("X", f"x({float(early)!r})").replace("Y", f"{'xy'[k]}(1)")
        truths[text] = truth, estimate(*samples).std() * np.sqrt(REPLICA_PATHS / paths)
    return job, truths


class Judge(unittest.TestCase):
    def test_errors_cover_the_true_statistics(self):
        random, ratios, widths, faults = np.random.default_rng(SEED), [], [], []
        while len(ratios) < NUMBERS:
            job, truths = draw_job(random)
            values, errors, _ = solve(job, truths)
            for text, value, error in zip(truths, values, errors, strict=True):
                truth, standard_error = truths[text]
                ratios.append(0 if error == np.inf else abs(value - truth) / error)
                widths.append(error / standard_error)
                if not ratios[-1] <= 1:
                    faults.append(f"{text} is {value} +- {error}, not {truth}, in {job}")
        print(
            f"{len(faults)} of {len(ratios)} uncovered; largest true/stored {max(ratios):.2f}; "
            f"median {np.median(widths):.1f} standard errors; {np.isinf(widths).sum()} infinite"
        )
        self.assertFalse(faults, "\n".join(faults))
        self.assertLess(np.median(widths), 12)
        self.assertLess(np.isinf(widths).mean(), 0.1)


if __name__ == "__main__":
    unittest.main()
