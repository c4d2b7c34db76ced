"""Compares the statistical errors of time averages with exact limits, or with much longer runs.

JUDGE_NUMBERS is the least number of averages, and JUDGE_SEED selects others. Each family is solved
at random parameters, with random windows and with tolerances from 1e-3 to 1e-9. The families in
EXCEPTIONS show what a window cannot see; their rates are printed, and not judged.
"""

import math
import os
import unittest
import warnings
from collections.abc import Callable
from typing import NamedTuple

import hillsweep as hs
import numpy as np

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "10000"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
LONGER = 24  # windows in the run that gives the limit
RUNS = 4  # of each point, for one such reference


class Family(NamedTuple):
    """In an output, W stands for the window. The parameter p has a logarithmic distribution."""

    job: dict
    low: float
    high: float
    window: float
    outputs: list[str]
    limits: Callable | None = None  # of the outputs; a total is given per unit time
    settles: bool = True  # at most points, before the window


def oscillator(equation, x=0, **keys):
    return {"equations": equation, "start": {"x": x, "x'": 0}, **keys}


def system(*equations, start, **keys):
    names = [x.partition("'")[0] for x in equations]
    return {"equations": list(equations), "start": dict(zip(names, start, strict=True)), **keys}


def lorenz(r):
    return system("x' = 10*(y - x)", f"y' = x*({r} - z) - y", "z' = x*y - 8/3*z", start=[1, 1, 20])


RING = {"index": {"j": 16}, "start": {"u[j]": "1 + sin(j^2)/2", "v[j]": "2 + cos(j^3)/2"}}
LAPLACIAN = "(u[mod(j + 1, 16)] + u[mod(j + 15, 16)] - 2*u[j])"
SPIKE = {"spike": {"when": "v > 1", "set": {"v": 0, "a": "a + 0.2"}}}
FAMILIES = {
    "Chen's attractor": Family(
        system(
            "x' = 35*(y - x)", "y' = (p - 35)*x - x*z + p*y", "z' = x*y - 3*z", start=[1, 2, 20]
        ),
        *(24, 28, 100),
        ["mean(z, W)", "rms(x, W)", "std(y, W)", "duration(x > 0, W)"],
    ),
    "Lorenz-84": Family(
        system(
            "x' = (p - x)/4 - y^2 - z^2",
            "y' = x*y - 4*x*z - y + 1",
            "z' = 4*x*y + x*z - z",
            start=[1, 1, 1],
        ),
        *(7.9, 8.05, 1500),
        ["mean(x, W)", "integral(y^2, W)", "count(x > 1, W)", "frequency(y > 0, W)"],
    ),
    "Ueda's oscillator": Family(
        oscillator("x'' + 0.1*x' + x^3 = p*cos(t)", x=3),
        *(10.5, 12.5, 1500),
        ["mean(x^2, W)", "rms(x', W)", "count(x' < 0, W)"],
    ),
    "chaos with Runge-Kutta steps": Family(
        {
            "equations": "x[j]' = (x[mod(j + 1, 20)] - x[mod(j + 18, 20)])*x[mod(j + 19, 20)]"
            " - x[j] + p",
            "index": {"j": 20, "k": 20},
            "start": {"x[j]": "cos(j^2)"},
        },
        *(6.5, 10, 100),
        ["mean(sum(x[k]^2, k), W)", "mean(x[3], W)", "duration(x[7] > 0, W)"],
    ),
    "a ring of Brusselators": Family(
        RING
        | {
            "equations": [
                f"u[j]' = 1 - (p + 1)*u[j] + u[j]^2*v[j] + {LAPLACIAN}",
                "v[j]' = p*u[j] - u[j]^2*v[j]",
            ]
        },
        *(1, 1.8, 200),
        ["mean(u[2], W)", "mean(v[5], W)"],
        lambda p: [1, p],
    ),
    "Ikeda's delay equation": Family(
        system("x' = p*sin(x(t - 2)) - x", start=[1]),
        *(8, 16, 600),
        ["mean(x^2, W)", "mean(cos(x), W)", "count(x > 0, W)"],
    ),
    "Hutchinson's delay equation": Family(
        system("x' = p*x*(1 - x(t - 1))", start=[0.5]),
        *(0.5, 2.6, 300),
        ["mean(x, W)"],
        lambda p: [1],
    ),
    "the stiff Oregonator": Family(
        system(
            "x' = 100*(0.002*y - x*y + x*(1 - x))",
            "y' = 40000*(p*z - 0.002*y - x*y)",
            "z' = x - z",
            start=[0.1, 1, 0.1],
        ),
        *(0.7, 1.6, 120),
        ["mean(z, W)", "count(x > 0.3, W)", "duration(x > 0.3, W)"],
    ),
    "a neuron with adaptation": Family(
        system("v' = p - v - a", "a' = -a/10", start=[0, 0], events=SPIKE),
        *(0.8, 6, 300),
        ["count(spike, W)", "mean(v, W)", "mean(a, W)"],
    ),
    "a driven neuron": Family(
        system("v' = p - v - a + cos(2.3*t)", "a' = -a/10", start=[0, 0], events=SPIKE),
        *(1.5, 5, 300),
        ["count(spike, W)", "rms(v, W)"],
    ),
    "Selkov's cycle": Family(
        system("x' = 0.05*y - x + x^2*y", "y' = p - 0.05*y - x^2*y", start=[0.5, 1]),
        *(0.35, 1.5, 600),
        ["mean(x, W)", "integral(y*(0.05 + x^2), W)"],
        lambda p: [p, p],
    ),
    "two drives": Family(
        oscillator("x'' + x' + 4*x = cos(p*t) + sin(sqrt(30)*t)"),
        *(0.5, 4, 200),
        ["mean(x^2, W)", "mean(x, W)"],
        lambda p: [0.5 / ((4 - p**2) ** 2 + p**2) + 0.5 / (26**2 + 30), 0],
    ),
    "a pendulum at rest": Family(
        oscillator("x'' + p*x' + sin(x) = 0.5", x=1),
        *(0.3, 30, 600),
        ["mean(x, W)", "rms(x', W)", "std(x, W)"],
        lambda p: [math.asin(0.5), 0, 0],
    ),
    "a resonance": Family(
        oscillator("x'' + p*x' + 9*x = 3*p*sin(3*t)"),
        *(1e-5, 1, 200),
        ["rms(x, W)", "mean(x'^2, W)"],
        lambda p: [0.5**0.5, 4.5],
        settles=False,
    ),
    "a resonance behind a filter": Family(
        system("x' = v", "v' = 2*p*u - p*v - x", "u' = cos(t) - u", start=[0, 0, 0]),
        *(1e-5, 1, 1000),
        ["mean(x^2, W)"],
        lambda p: [1],
        settles=False,
    ),
    "a detuned resonance with a delay": Family(
        system("x' = v", "v' = cos(1.02*t) - p*v - x", "u' = x(t - 2) - u", start=[0, 0, 0]),
        *(1e-4, 1, 400),
        ["mean(x^2, W)"],
        lambda p: [0.5 / (0.0404**2 + (1.02 * p) ** 2)],
        settles=False,
    ),
}
# A product of two means near 0, and the cosine of their sum, have no gradient at their limits.
FORMULAS = {
    "identities of Lorenz's system": Family(
        lorenz("p"),
        *(28, 45, 200),
        [
            "mean(x*y, W)/mean(z, W)",
            "(mean((x + 40)^2, W) - mean(x + 40, W)^2)/mean(z, W)",
            "mean(x, W)^2",
            "mean(x, W)*mean(y + 0.3, W)",
            "cos(mean(x, W)/5 + mean(y, W)/5)",
            "(count(x > 9, W) - count(x < -9, W))/count(z > p, W)",
        ],
        lambda p: [8 / 3, 8 / 3, 0, 0, 1, 0],
    ),
    "statistics of a chaotic ring": FAMILIES["chaos with Runge-Kutta steps"]._replace(
        outputs=[
            "sum(mean(x[k], W), k)",
            "sum(count(x[k] > 9, W), k)/duration(t > 0, W)",
            "std(sum(x[k], k), W)^2/sum(std(x[k], W)^2, k)",
            "(mean(x[0]*x[2], W) - mean(x[0], W)*mean(x[2], W))/std(x[0], W)/std(x[2], W)",
        ]
    ),
    "formulas with two drives": FAMILIES["two drives"]._replace(
        outputs=["std(x + 9, W)/rms(x, W)", "hypot(mean(x, W), mean(x', W))"],
        limits=lambda p: [1, 0],
    ),
    "formulas of a resonance": FAMILIES["a resonance"]._replace(
        outputs=["std(x + 5, W)", "mean(x'^2, W) - 8*mean(x^2, W)"],
        limits=lambda p: [0.5**0.5, 0.5],
    ),
    "formulas with noise": Family(
        system(
            "x' = p*(y - x - 65)", "y' = xi - y", start=[-65, 0], noise={"white": "xi", "seed": "p"}
        ),
        *(0.5, 2, 1000),
        [
            "sample(mean(x^2, W) - mean(x, W)^2)",
            "sample((mean(x*y, W) - mean(x, W)*mean(y, W))/std(x, W)/std(y, W))",
            "sample(mean(y^4, W)/mean(y^2, W)^2)",
            "sample(mean(x + 65, W)*mean(y, W))",
            "sample((mean(y^2, W) - 0.5)^2 + mean(y + 0.02, W)^2)",
        ],
        lambda p: [p / (1 + p) / 2, (p / (1 + p)) ** 0.5, 3, 0, 0.02**2],
    ),
}
EXCEPTIONS = {
    "transient chaos": Family(lorenz("p"), 21, 23.5, 200, ["mean(z, W)"], lambda p: [p - 1]),
    "sticking": Family(
        {
            "equations": ["x'' = -x - 2*x*y", "y'' = y^2 - x^2 - y"],
            "start": {"x": 0, "y": -0.15, "x'": "sqrt(2*p - 0.02475)", "y'": 0},
        },
        *(0.12, 0.16, 2000),
        ["mean(y, W)", "mean(x^2, W)"],
    ),
    "rare switches": Family(
        oscillator("x'' + x'/4 - x + x^3 = p*cos(t)", x=1), 0.262, 0.28, 1000, ["mean(x, W)"]
    ),
    "a drift": Family(lorenz("(28 + p*t/300)"), 0.01, 1, 300, ["mean(z, W)"], lambda p: [np.inf]),
}


def solve(family, p, begin, length, tolerance):
    """Returns the values and the errors as [output, point]. Totals are divided by the length."""
    outputs = {f"F{k}": x.replace("W", f"t > {begin}") for k, x in enumerate(family.outputs)}
    keys = {"t": begin + length, "tolerance": tolerance, "error_control": "statistical"}
    with warnings.catch_warnings(action="ignore"):
        chart = hs.solve(family.job | keys, p=p, output=outputs, threads=1)
    units = [
        [length if x.startswith(("count", "integral", "duration")) else 1] for x in family.outputs
    ]
    return (np.array([x[name] for name in outputs]) / units for x in (chart, chart.error))


def compare(family, points, generator):
    """Returns the errors and the true errors of all averages that have a reference.

    A reference is uncertain too. Its standard error is a fifth of its stated one, and a true error
    counts only as far as it exceeds that."""
    p = np.exp(generator.uniform(math.log(family.low), math.log(family.high), points))
    if family.limits is not None:
        limit, doubt = np.array([np.broadcast_to(x, p.shape) for x in family.limits(p)]), 0
    else:
        limit, error = solve(family, p, 2 * family.window, LONGER * family.window, 1e-6)
        doubt = error / 5
    rows = []
    for band in range(RUNS):
        begin, length = family.window * generator.uniform([0.3, 0.5], [1, 2])
        tolerance = 10 ** -(3 + 6 * (band + generator.uniform()) / RUNS)
        value, error = solve(family, p, begin, length, tolerance)
        distance = abs(value - limit)
        row = np.stack(np.broadcast_arrays(error, distance, distance - doubt), -1)
        rows.append(row[np.broadcast_to(np.isfinite(doubt), value.shape)])
    return np.concatenate(rows).T


def report(name, error, distance, excess):
    """Prints the rates, and returns the numbers of finite errors and of those that are too small.

    The median of a normal deviate is 0.6745 standard errors."""
    is_finite = np.isfinite(error)
    finite, misses = np.sum(is_finite), np.sum(is_finite & (excess > error))
    with np.errstate(divide="ignore", invalid="ignore"):
        width = 0.6745 / np.median(np.nan_to_num(distance / error)[is_finite])
    print(
        f"{name:34} {error.size:6} averages, {is_finite.mean():4.0%} finite, {misses:3} too small "
        f"({misses / max(finite, 1):.2%}), median of {width:.2g} standard errors"
    )
    return finite, misses


class Judge(unittest.TestCase):
    def judge(self, families, generator):
        points = math.ceil(1.03 * NUMBERS / RUNS / sum(len(x.outputs) for x in families.values()))
        results = {name: compare(x, points, generator) for name, x in families.items()}
        for name, rows in results.items():
            report(name, *rows)
            self.assertFalse(np.isnan(rows[0]).any(), name)
        settled = np.concatenate([results[name] for name, x in families.items() if x.settles], 1)
        self.assertGreater(report("all that settle", *settled)[0], 0.85 * settled.shape[1])
        finite, misses = report("all", *np.concatenate(list(results.values()), 1))
        self.assertLessEqual(misses, 0.005 * finite)

    def test_errors_cover_the_limits(self):
        self.judge(FAMILIES, np.random.default_rng([SEED, 0]))

    def test_errors_of_formulas_cover_their_limits(self):
        self.judge(FORMULAS, np.random.default_rng([SEED, 2]))

    def test_the_exceptions_are_mostly_noticed(self):
        """A drift below the fluctuations of chaos is not, so its rate is only printed."""
        generator = np.random.default_rng([SEED, 1])
        for name, family in EXCEPTIONS.items():
            rows = compare(family, max(NUMBERS // 200, 8), generator)
            misses = report(name, *rows)[1]
            if name != "a drift":
                self.assertLess(misses, 0.75 * rows.shape[1], name)


if __name__ == "__main__":
    unittest.main()
