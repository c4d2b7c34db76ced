"""Random linear systems with additive and geometric noise, against their exact moments.

With y = (x, 1), each system is dy = A y dt + sum of B[j] y dW[j]. The first two moments of y then
solve linear equations. JUDGE_NUMBERS sets the number of values, and JUDGE_SEED selects others.
"""

import os
import unittest

import numpy as np
from noisy_jobs import noisy, solve
from scipy import linalg

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "600"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))


def draw_system(random, t):
    """Returns A and B. The geometric noises together have a strength sigma^2 t of at most 1."""
    n, noises = random.integers(1, 4, 2)
    matrix, factors = np.zeros((n + 1, n + 1)), np.zeros((noises, n + 1, n + 1))
    rotation = random.normal(size=(n, n)) * random.choice([0, 1, 8])
    decay = np.diag(random.exponential(random.choice([0.3, 5]), n))
    matrix[:n, :n] = (0.5 * random.normal(size=(n, n)) + rotation - rotation.T - decay) / t
    matrix[:n, n] = random.normal(size=n) * random.integers(2) / t
    kind = random.choice(["additive", "geometric", "both"])
    if kind != "additive":
        factors[:, :n, :n] = random.normal(size=(noises, n, n))
        strength = random.choice([1, random.uniform(), 10 ** random.uniform(-8, 0)])
        factors *= np.sqrt(strength / t / sum(np.linalg.norm(b, 2) ** 2 for b in factors))
    if kind != "geometric":
        factors[:, :n, n] = (
            random.normal(size=(noises, n)) * 10 ** random.uniform(-4, 0) / np.sqrt(t)
        )
    return matrix, factors


def find_moments(matrix, factors, start, t):
    """The mean and the covariance, in Ito's calculus. The latter is not formed by cancellation."""
    n = len(matrix)
    drift = np.kron(matrix, np.eye(n)) + np.kron(np.eye(n), matrix)
    noise = sum(np.kron(b, b) for b in factors)
    flow = linalg.expm(t * np.block([[drift + noise, noise], [0 * drift, drift]]))
    covariance = flow[: n * n, n * n :] @ np.kron(start, start)
    return linalg.expm(t * matrix) @ start, covariance.reshape(n, n)


def write_row(row):
    names = [*(f"x{i}" for i in range(len(row) - 1)), "1"]
    return " + ".join(f"{float(c)!r}*{name}" for c, name in zip(row, names, strict=True))


def draw_job(random):
    """Returns a job, and the true values of a few outputs. Many would hide a poor step size."""
    t = float(10 ** random.uniform(-2, 2))
    matrix, factors = draw_system(random, t)
    n, calculus = len(matrix) - 1, str(random.choice(["ito", "stratonovich"]))
    start = np.append(random.normal(size=n), 1)
    equations = [
        f"x{i}' = {write_row(matrix[i])}"
        + "".join(f" + ({write_row(b[i])})*w{j}" for j, b in enumerate(factors))
        for i in range(n)
    ]
    paths = int(random.choice([64, 256, 1024, 1024, 4096]))
    names = {calculus: [f"w{j}" for j in range(len(factors))]}
    job = noisy(equations, {f"x{i}": start[i] for i in range(n)}, t, paths, **names)
    job["noise"]["seed"] = int(random.integers(2**31))
    if calculus == "stratonovich":
        matrix = matrix + sum(b @ b for b in factors) / 2
    truths = {}
    for _ in range(random.choice([1, 3, 8])):
        time, (i, k) = float(t * random.choice([1, random.uniform()])), random.integers(n, size=2)
        mean, covariance = find_moments(matrix, factors, start, time)
        x, y = f"x{i}({time!r})", f"x{k}({time!r})"
        choices = [
            {f"expect({x})": mean[i]},
            {f"variance({x})": covariance[i, i]},
            {f"expect({x}*{y})": covariance[i, k] + mean[i] * mean[k]},
        ]
        truths |= choices[random.integers(3)]
    return job, truths


class Judge(unittest.TestCase):
    def test_errors_cover_the_true_moments(self):
        random, ratios, faults = np.random.default_rng(SEED), [], []
        while len(ratios) < NUMBERS:
            job, truths = draw_job(random)
            values, errors, _ = solve(job, truths)
            for text, value, error in zip(truths, values, errors, strict=True):
                ratios.append(abs(value - truths[text]) / error)
                if not (ratios[-1] <= 1 and np.isfinite(error)):
                    faults.append(f"{text} is {value} +- {error}, not {truths[text]}, in {job}")
        print(f"{len(faults)} of {len(ratios)} uncovered; largest true/stored {max(ratios):.2f}")
        self.assertFalse(faults, "\n".join(faults))
        self.assertGreater(np.median(ratios), 0.05, "the errors are needlessly large")


if __name__ == "__main__":
    unittest.main()
