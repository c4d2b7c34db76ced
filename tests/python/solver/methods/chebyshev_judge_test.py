"""The global errors of Chebyshev and BDF steps cover the results of Taylor series and Radau steps.

The models are small planes, volumes and lines from textbooks, with random parameters. All values
are checked, but only those count whose point was finished by the steps in question.
"""

import collections
import itertools
import os
import unittest
import warnings

import numpy as np
from true_values import assert_covers
from work import list_finishers, solve_and_count

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 200_000))
SEED = int(os.environ.get("JUDGE_SEED", 0))
N = 14
X, Y = np.meshgrid(*[(np.arange(N) + 0.5) / N] * 2, indexing="ij")
MODELS = []


def model(function):
    """A model returns its rates, which take the shape of its start, that start, and its span."""
    MODELS.append(function)
    return function


def difference(u, axis, edge):
    """Across each face of the cells. The edge is "wrap", "edge" for no flux, or the value 0."""
    first, last = np.take(u, [0], axis), np.take(u, [-1], axis)
    outside = {"wrap": (last, first), "edge": (first, last), 0: (0 * first, 0 * last)}[edge]
    return np.diff(np.concatenate([outside[0], u, outside[1]], axis), axis=axis) * u.shape[axis]


def laplace(u, edge="edge"):
    return sum(np.diff(difference(u, k, edge), axis=k) * u.shape[k] for k in range(u.ndim))


def slope(u, axis):
    return (np.roll(u, -1, axis) - np.roll(u, 1, axis)) * (u.shape[axis] / 2)


def spot(rng, width=0.15):
    x, y = rng.uniform(0.3, 0.7, 2)
    return np.exp(-((X - x) ** 2 + (Y - y) ** 2) / width**2)


@model
def quenched_checkerboard(rng):
    start = 1.0 + (np.add.outer(np.arange(N), np.arange(N)) % 2) + rng.random((N, N))
    return lambda t, u: laplace(u, 0) - 0.3 * u**4, start, rng.uniform(0.1, 0.4)


@model
def inclusions(rng):
    capacity = np.where(rng.random((N, N)) < 0.1, 0.02, 1)
    return lambda t, u: laplace(u) / capacity, 1.0 + (X < 0.4), rng.uniform(0.2, 1)


@model
def laser_pulse(rng):
    source, time, width = spot(rng), rng.uniform(0.5, 1.5), 10 ** rng.uniform(-2.5, -1)

    def rates(t, u):
        return laplace(u) + source * np.exp(-(((t - time) / width) ** 2)) / width - (u - 1)

    return rates, np.ones((N, N)), 2


@model
def switched_heater(rng):
    source, on, off = 40 * spot(rng), rng.uniform(0.1, 0.4), rng.uniform(0.5, 0.9)
    return lambda t, u: laplace(u, 0) + source * (t > on) * (t < off), np.zeros((N, N)), 1


@model
def switched_conductivity(rng):
    source, time = spot(rng), rng.uniform(0.3, 0.7)
    return lambda t, u: (0.1 + 5 * (t > time)) * laplace(u, 0) + 9 * source, spot(rng), 1


@model
def ignition(rng):
    heat = rng.uniform(0.6, 1.2)

    def rates(t, y):
        temperature, fuel = y
        burning = 0.8 * fuel * np.exp(6 * (1 - 1 / temperature))
        return [laplace(temperature - 1, 0) / 8 + heat * burning, laplace(fuel) / 8 - burning]

    return rates, np.array([1 + 0.1 * spot(rng), np.ones((N, N))]), rng.uniform(0.5, 1.5)


@model
def stirred_dye(rng):
    speed = rng.uniform(2, 15)
    east, north = speed * np.sin(2 * np.pi * Y), speed * np.cos(2 * np.pi * X)

    def rates(t, u):
        return 0.3 * laplace(u, "wrap") - east * slope(u, 0) - north * np.cos(9 * t) * slope(u, 1)

    return rates, 0.1 + spot(rng), 0.5


@model
def burgers(rng):
    start = rng.uniform(1, 3) * (1.2 + np.sin(2 * np.pi * np.arange(150) / 150))
    return lambda t, u: 0.1 * laplace(u, "wrap") - slope(u * u / 2, 0), start, 0.6


@model
def invading_seed(rng):
    decades = rng.uniform(3, 12)
    rate = decades * np.log(10) * rng.uniform(0.6, 1.1)
    return lambda t, u: laplace(u) + rate * u * (1 - u), 10**-decades * (0.1 + spot(rng)), 1


@model
def seed_beside_a_drift(rng):
    """The second field hides the growth of the first, whose seed is far below the tolerance."""
    decades, rate = rng.uniform(6, 13), rng.uniform(10, 45)

    def rates(t, y):
        u = y[0] - 1
        return [laplace(u) + rate * (u - u**3), laplace(y[1]) + 1]

    return rates, np.array([1 + 10**-decades * spot(rng), 1 + 0 * X]), 1


@model
def turing_spots(rng):
    noise = 10 ** rng.uniform(-5, -2) * rng.normal(size=(2, N, N))

    def rates(t, y):
        u, v = y
        return [laplace(u) + 150 * (0.1 - u + u * u * v), 30 * laplace(v) + 150 * (0.9 - u * u * v)]

    return rates, np.array([1, 0.9])[:, None, None] + noise, rng.uniform(0.05, 0.15)


@model
def porous_medium(rng):
    return lambda t, u: laplace(u**3), 0.2 + 2 * spot(rng, 0.25), rng.uniform(0.2, 2)


@model
def trace_gas(rng):
    """The two fields differ by eleven orders of magnitude."""
    source = spot(rng)

    def rates(t, y):
        temperature, gas = y
        loss = 2e8 * gas * gas * temperature / 300
        return [
            laplace(temperature - 300, 0) + 1e10 * loss,
            3 * laplace(gas) + 1e-7 * source - loss,
        ]

    return rates, np.array([300 + 50 * spot(rng), 3e-9 + 0 * X]), rng.uniform(0.5, 2)


@model
def driven_cube(rng):
    source, frequency = rng.random((6, 6, 6)), rng.uniform(3, 30)

    def rates(t, u):
        return 4 * laplace(u, 0) + 50 * source * (1 + np.sin(frequency * t)) - np.sinh(u)

    return rates, rng.random((6, 6, 6)), 2


@model
def fourth_order_film(rng):
    start = 1 + 0.3 * np.cos(np.pi * np.arange(0.5, 30) / 30) + 0.01 * rng.normal(size=30)
    return lambda t, u: -laplace(0.01 * laplace(u) + 0.1 * u - 0.1 * u**3), start, 0.2


def make_job(function, rng):
    rates, start, span = function(rng)
    a, b = rng.integers(start.size, size=2)
    kinds = (
        {"F": "y(end)", "G": f"y({span * rng.uniform(0.01, 0.9)})"},
        {"F": "y", "G": f"max(y[{a}])"},
        {"F": "y", "G": f"mean(y[{a}]*y[{b}])", "H": f"min(y[{a}] + y[{b}]^2)"},
    )
    return {
        "equations": lambda t, y: np.ravel(rates(t, y.reshape(start.shape))),
        "start": {"y": start.ravel()},
        "t": np.linspace(0, span, 8),
        "output": kinds[rng.integers(3)],
    }


class Judge(unittest.TestCase):
    def test_chebyshev_steps(self):
        self.judge("chebyshev", [1e-2, 1e-3, 1e-4])

    def test_bdf_steps(self):
        """They follow no formula over time."""
        self.judge("bdf", [1e-2, 1e-3, 1e-5, 1e-7], omitted="H")

    def judge(self, solver, tolerances, omitted=None):
        warnings.simplefilter("ignore")
        counted, worst = collections.Counter(), 0
        for round_number in itertools.count():
            for number, function in enumerate(MODELS):
                rng = np.random.default_rng([SEED, round_number, number])
                job = make_job(function, rng)
                equations = job.pop("equations")
                if omitted in job["output"]:
                    job["output"] = {"F": "y"}
                true, _ = solve_and_count(equations, **job, solver="taylor", tolerance=1e-9)
                tolerance = rng.choice(tolerances)
                job |= {"tolerance": tolerance, "atol": rng.choice([0, 1e-3]) * tolerance}
                chart, work = solve_and_count(equations, **job, solver=solver)
                for name in chart:
                    with self.subTest(function.__name__, round=round_number, output=name):
                        assert_covers(chart, true[name], np.inf, name=name, slack=true.error[name])
                    if solver in list_finishers(work):
                        counted[function.__name__] += chart[name].size
                        share = abs(chart[name] - true[name]) / (
                            chart.error[name] + true.error[name] + 1e-300
                        )
                        worst = max(worst, share.max())
            if counted.total() >= NUMBERS or round_number > NUMBERS / 2000:
                break
        print(f"{counted.total()} values, which use up to {worst:.2f} of their errors: {counted}")
        self.assertGreaterEqual(counted.total(), NUMBERS)
        self.assertGreaterEqual(len(counted), 12)


if __name__ == "__main__":
    unittest.main()
