"""The errors of mu cover the true ones, for random linear delay equations."""

import unittest

import numpy as np
from delay_exponents import on_lattice, rightmost_root
from delay_stability_test import solve


def as_columns(rows):
    return {name: [row[name] for row in rows] for name in rows[0]}


def constant_systems(rng, count):
    """Two states and three delays, which may be short, and have any ratios."""
    equations = [
        f"{x}' = "
        + " + ".join(
            f"c{k}{i}{j}*{y}" + (f"(t - tau{k})" if k else "")
            for k in range(4)
            for j, y in enumerate("xy")
        )
        for i, x in enumerate("xy")
    ]
    rows, truth = [], []
    for _ in range(count):
        c = rng.normal(size=(4, 2, 2)) * 10 ** rng.uniform(-1.5, 0, (4, 1, 1))
        c[0] += rng.uniform(0, 5) * np.array([[0, 1], [-1, 0]]) - rng.uniform(0, 1) * np.eye(2)
        lags = [0, 10 ** rng.uniform(-4, 0), *rng.uniform(0.2, 5, 2)]
        rows.append(
            {f"c{k}{i}{j}": value for (k, i, j), value in np.ndenumerate(c)}
            | {f"tau{k}": lags[k] for k in (1, 2, 3)}
        )
        truth.append(rightmost_root(list(zip(c, lags, strict=True))))
    return equations, as_columns(rows), np.array(truth)


def draw_oscillator(rng, has_jumps):
    """Returns its parameters and its growth rate."""
    steps, period = rng.integers(17, 32), rng.uniform(1, 10)
    duty, back = rng.integers(1, steps) / steps, rng.integers(1, 45, 2)
    c, d, (q, r, b1, b2) = rng.uniform(0, 0.5), rng.uniform(-1, 6), rng.normal(size=4)
    tau1, tau2 = back * period / steps

    def wave(t):
        return float(t < duty * period) if has_jumps else np.sin(4 * np.pi * t / period)

    def matrix(t):
        return [[0, 1], [-d - q * np.cos(2 * np.pi * t / period) - r * wave(t), -c]]

    delayed = [(lambda t: [0, b1 * wave(t)], back[0]), (lambda t: [0, b2], back[1])]
    row = {"P": period, "c": c, "d": d, "q": q, "r": r, "b1": b1, "b2": b2}
    row |= {"tau1": tau1, "tau2": tau2} | ({"duty": duty} if has_jumps else {})
    return row, on_lattice(matrix, delayed, period, steps)


def periodic_systems(rng, count, has_jumps):
    """An oscillator with two delays, which may be shorter or longer than the period."""
    wave = "(mod(t, P) < duty*P)" if has_jumps else "sin(4*pi*t/P)"
    left = f"x'' + c*x' + (d + q*cos(2*pi*t/P) + r*{wave})*x"
    rows, truth = zip(*(draw_oscillator(rng, has_jumps) for _ in range(count)), strict=True)
    return f"{left} = b1*{wave}*x(t - tau1) + b2*x(t - tau2)", as_columns(rows), np.array(truth)


class Judge(unittest.TestCase):
    def check(self, equations, points, truth):
        for tolerance in 1e-3, 1e-6, 1e-9:
            chart = solve(equations, points=points, tolerance=tolerance)
            np.testing.assert_array_less(abs(chart["mu"] - truth), chart.error["mu"])
            np.testing.assert_array_less(chart.error["mu"], 10 * tolerance)

    def test_constant_coefficients(self):
        self.check(*constant_systems(np.random.default_rng(1), 40))

    def test_smooth_coefficients(self):
        self.check(*periodic_systems(np.random.default_rng(2), 12, has_jumps=False))

    def test_coefficients_with_jumps(self):
        self.check(*periodic_systems(np.random.default_rng(3), 12, has_jumps=True))


if __name__ == "__main__":
    unittest.main()
