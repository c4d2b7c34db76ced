"""Time averages of single noisy runs against their exact limits, under all three error controls;
and single values against the exact solution for the same Brownian motion.

JUDGE_NUMBERS sets the number of averages, and JUDGE_SEED selects others.
"""

import itertools
import os
import unittest
import warnings

import hillsweep as hs
import numpy as np
from noisy_jobs import SPIKE, quad, spike_interval
from scipy import special, stats

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "320"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
BIAS_MAX, MISSES_MAX, VALUE_MISSES_MAX = 0.01, 0.005, 0.01


def solve(job, columns, **keys):
    """Each row has its own random numbers."""
    count = len(next(iter(columns.values())))
    job = job | {"noise": job.get("noise", {"white": "xi"}) | {"seed": f"row + {SEED}e6"}} | keys
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(
            job.pop("equations"), **job, points=columns | {"row": np.arange(count)}, threads=1
        )


def spread(random, low, high, count):
    return np.exp(random.uniform(np.log(low), np.log(high), count))


# Each family returns a job whose output F is a time average, its parameters, and the exact limits.


def relaxation(random, count):
    k = spread(random, 0.01, 100, count)
    job = {"equations": "x' = -k*x + xi", "start": {"x": 0}, "t": "3000/k"}
    return job | {"output": "sample(mean(x^2, t > 10/k))"}, {"k": k}, 0.5 / k


def oscillator(random, count):
    """It starts in equilibrium. A few runs have the sharpest resonance, which takes the longest."""
    q = spread(random, 1, 100, count)
    sharp = count // 128
    q[:sharp], q[sharp : 4 * sharp] = 1e4, 1e3
    job = {
        "equations": "x'' + x'/Q + x = sqrt(2/Q)*xi",
        "noise": {"white": "xi", "normal": ["X", "V"]},
        "start": {"x": "X", "x'": "V"},
        "t": "min(2000*Q, 2e5 + 200*Q)",
    }
    return job | {"output": "sample(mean(x^2))"}, {"Q": q}, np.ones(count)


def double_well(random, count):
    def average(d):
        def weight(x):
            return np.exp((x**2 / 2 - x**4 / 4) / d)

        return quad(lambda x: x**2 * weight(x), 0, 6) / quad(weight, 0, 6)

    d = spread(random, 0.1, 2, count)
    job = {"equations": "x' = x - x^3 + sqrt(2*D)*xi", "start": {"x": 1}, "t": 1500}
    return job | {"output": "sample(mean(x^2, t > 10))"}, {"D": d}, [average(x) for x in d]


def junction(random, count):
    """Ambegaokar and Halperin's voltage, in Stratonovich's form."""

    def voltage(current, d):
        inner = quad(
            lambda y: np.exp(-current * y / d) * special.i0(2 * np.sin(y / 2) / d), 0, 2 * np.pi
        )
        return d * -np.expm1(-2 * np.pi * current / d) / inner

    current, d = random.uniform(0.7, 2, count), spread(random, 0.2, 1, count)
    job = {"equations": ["x' = I - sin(x) + sqrt(2*D)*xi"], "start": {"x": 0}, "t": 4000}
    true = [voltage(*x) for x in zip(current, d, strict=True)]
    return job | {"output": "sample(mean(I - sin(x), t > 10))"}, {"I": current, "D": d}, true


def logistic(random, count):
    s = random.uniform(0.1, 0.9, count)
    job = {
        "equations": "x' = x - x^2 + s*x*xi",
        "noise": {"ito": "xi"},
        "start": {"x": 1},
        "t": 3000,
    }
    return job | {"output": "sample(mean(x, t > 20))"}, {"s": s}, 1 - s**2 / 2


def population(random, count):
    """The noise vanishes at 0, which the paths touch if s^2 > 2."""
    s = random.uniform(0.3, 1.6, count)
    job = {
        "equations": "x' = 1 - x + s*sqrt(x)*xi",
        "noise": {"ito": "xi"},
        "start": {"x": 1},
        "t": 4000,
    }
    return job | {"output": "sample(mean(x^2, t > 10))"}, {"s": s}, 1 + s**2 / 2


def wall(random, count):
    g = spread(random, 0.1, 10, count)
    job = {
        "equations": "x' = -g + sqrt(2)*xi",
        "events": {"floor": {"when": "x < 0", "set": {"x": "-x"}}},
        "start": {"x": "1/g"},
        "t": "2000/g^2",
    }
    return job | {"output": "sample(mean(x, t > 20/g^2))"}, {"g": g}, 1 / g


def steep_wall(random, count):
    """The variable exp(-k x) has a gamma distribution."""
    k = random.uniform(2, 8, count)
    job = {"equations": "x' = exp(-k*x) - 1 + xi", "start": {"x": 0}, "t": 1000}
    true = (np.log(2 / k) - special.digamma(2 / k)) / k
    return job | {"output": "sample(mean(x, t > 20))"}, {"k": k}, true


def elastic_walls(random, count):
    """A particle in a box with gravity has the velocities of a free one."""
    g, friction = random.uniform(0, 2, count), random.uniform(0.3, 1, count)
    bounce = {"set": {"x'": "-x'"}}
    job = {
        "equations": "x'' = -g - b*x' + xi",
        "events": {"floor": bounce | {"when": "x < 0"}, "roof": bounce | {"when": "x > 2"}},
        "start": {"x": 0.5, "x'": 0},
        "t": 3000,
    }
    return job | {"output": "sample(mean(x'^2, t > 20))"}, {"g": g, "b": friction}, 0.5 / friction


def neuron(random, count):
    m, s = random.uniform(0.5, 2, count), random.uniform(0.3, 1, count)
    job = {"equations": "v' = m - v + s*xi", "events": SPIKE, "start": {"v": 0}, "t": 2010}
    true = [1 / spike_interval(*x) for x in zip(m, s, strict=True)]
    return job | {"output": "sample(count(spike, t > 10))/2000"}, {"m": m, "s": s}, true


def pulse_train(random, count):
    """Friction and noise rise together, so the variance is 1 at all times."""
    job = {
        "equations": ["u = 1 + g*(mod(t, 50) > 50 - w)", "x' = -u*x + sqrt(2*u)*xi"],
        "start": {"x": 0},
        "t": 2000,
        "output": "sample(mean(u*x^2, t > 10)/mean(u, t > 10))",
    }
    columns = {"g": spread(random, 2, 200, count), "w": spread(random, 0.05, 0.5, count)}
    return job, columns, np.ones(count)


FAMILIES = (
    relaxation,
    oscillator,
    double_well,
    junction,
    logistic,
    population,
    wall,
    neuron,
    steep_wall,
    elastic_walls,
    pulse_train,
)

# Drives of the width w, mostly near the time c, each with the area w.
TRIANGLE = {"x": [-1, 0, 1], "values": [0, 1, 0], "interpolation": "linear", "outside": "constant"}
PULSES = {
    "(c < t < c + w)": {},
    "(t < w)": {},
    "(abs(t - c) < w)*105/16*((t - c)/w - ((t - c)/w)^3)^2": {},
    "exp(-pi*((t - c)/w)^2)": {},
    "where(t > c, exp((c - t)/w), 0)": {},
    "(mod(t + c, 200) < w)/5": {},
    "P((t - c)/w)": {"data": {"P": TRIANGLE}},
}


def integrate_finely(random, drift, x, increments, step, parts=16):
    """Heun's method, on Brownian bridges through the increments [run, step]."""
    h = step / parts
    for whole in increments.T:
        kicks = random.normal(0, np.sqrt(h), (parts, len(whole)))
        for kick in kicks - kicks.mean(axis=0) + whole / parts:
            slope = drift(x)
            x = x + kick + h / 2 * (slope + drift(x + kick + h * slope))
    return x


class Judge(unittest.TestCase):
    def assert_rare(self, misses, count, share):
        """The share may be exceeded by chance."""
        self.assertLessEqual(misses, stats.binom.ppf(0.995, count, share))

    def assert_unbiased(self, name, ratios):
        bias, scatter = np.mean(ratios) - 1, stats.sem(ratios)
        print(f"{name}: bias {bias:.2%} +- {scatter:.2%}")
        self.assertLess(abs(bias), BIAS_MAX + 3 * scatter, name)

    def test_time_averages(self):
        random = np.random.default_rng(SEED)
        found = []
        for family in FAMILIES:
            job, columns, true = family(random, NUMBERS // len(FAMILIES))
            for control in "local", "global", "statistical":
                chart = solve(job, columns, error_control=control)
                self.assert_unbiased(f"{family.__name__}, {control}", chart["F"] / true)
            found.extend(abs(chart["F"] - true) / chart.error["F"])  # only these refer to the limit
        misses, infinite = np.sum(np.greater(found, 1)), np.sum(np.equal(found, 0))
        print(f"of {len(found)} statistical errors, {misses} are too small, {infinite} infinite")
        self.assert_rare(misses, len(found), MISSES_MAX)
        self.assertLessEqual(infinite, 0.1 * len(found))
        self.assertGreater(np.median(found), 0.05)

    def test_the_energy_of_sharp_resonances(self):
        """A rotating frame has the same noise, but no numerical damping. So the bias shows in a run
        that is too short for the average itself."""
        job = {
            "equations": [
                "x'' + x'/Q + x = xi",
                "p' = cos(t)*xi - p/(2*Q)",
                "q' = sin(t)*xi - q/(2*Q)",
            ],
            "start": {"x": 0, "x'": 0, "p": 0, "q": 0},
            "t": "8*Q",
            "output": "sample(2*mean(x^2)/mean(p^2 + q^2))",
        }
        for q in 1e3, 1e4:
            chart = solve(job, {"Q": np.full(4, q)}, error_control="local")
            self.assert_unbiased(f"Q = {q:.0f}", chart["F"])

    def judge_multiplicative_noise(self, random, count):
        for equation, exact in (
            ("x' = s^2*x/2 + s*sqrt(1 + x^2)*xi", lambda w: np.sinh(w + np.arcsinh(1))),
            ("x' = s^2*x/2 + s*x*xi", np.exp),
        ):
            job = {
                "equations": [equation, "W' = s*xi"],
                "noise": {"ito": "xi"},
                "start": {"x": 1, "W": 0},
                "t": 2,
                "output": {"F": "sample(x(2))", "W": "sample(W(2))"},
            }
            chart = solve(job, {"s": spread(random, 0.1, 1.5, count)})
            yield from abs(chart["F"] - exact(chart["W"])) > chart.error["F"]

    def judge_additive_noise(self, random, count):
        """The integrals of xi and of t xi reveal the two increments between two output times."""
        step, t = 0.05, np.linspace(0, 8, 81)
        for text, drift in (
            ("x - x^3", lambda x: x - x**3),
            ("0.8 - sin(x)", lambda x: 0.8 - np.sin(x)),
        ):
            job = {
                "equations": [f"x' = {text} + s*xi", "W' = s*xi", "V' = s*t*xi"],
                "noise": {"white": "xi", "step": step},
                "start": {"x": 0.5, "W": 0, "V": 0},
                "t": t,
                "output": {"F": "sample(x(8))", "W": "sample(W)", "V": "sample(V)"},
            }
            chart = solve(job, {"s": spread(random, 0.1, 1, count)})
            both = np.diff(chart["W"])
            second = (np.diff(chart["V"]) - (t[:-1] + step / 2) * both) / step
            increments = np.stack([both - second, second], axis=-1).reshape(count, -1)
            exact = integrate_finely(random, drift, 0.5, increments, step)
            yield from abs(chart["F"] - exact) > chart.error["F"]

    def test_single_values(self):
        random, count = np.random.default_rng(SEED), NUMBERS // 4
        missed = [
            *self.judge_multiplicative_noise(random, count),
            *self.judge_additive_noise(random, count),
        ]
        print(f"of {len(missed)} errors of single values, {sum(missed)} are too small")
        self.assert_rare(sum(missed), len(missed), VALUE_MISSES_MAX)

    def test_pulses_that_multiply_a_variable(self):
        """A pulse of the area A damps x by exp(-A), or rotates it by the angle A."""
        random, count = np.random.default_rng(SEED), NUMBERS // len(PULSES) // 2
        effects = (("-u*x", "0", lambda a: np.exp(-a)), ("-u*y", "u*x", np.cos))
        missed = []
        for (pulse, keys), (dx, dy, effect) in itertools.product(PULSES.items(), effects):
            rates = [f"x' = {dx} + x*xi/100", f"y' = {dy} + y*xi/100", "W' = xi/100"]
            job = keys | {
                "equations": [f"u = A/w*{pulse}", *rates],
                "noise": {"stratonovich": "xi"},
                "start": {"x": 1, "y": 0, "W": 0},
                "t": 1000,
                "output": "sample(x(end)/exp(W(end)))",
            }
            area, width = spread(random, 0.3, 300, count), spread(random, 0.01, 5, count)
            columns = {"A": area, "w": width, "c": random.uniform(100, 900, count)}
            for control in "local", "global":
                chart = solve(job, columns, error_control=control)
                distance = abs(chart["F"] - effect(area))
                self.assertLess(distance.max(), 0.02, (pulse, dx, control))
            missed.extend(distance > chart.error["F"])
        print(f"of {len(missed)} errors after pulses, {sum(missed)} are too small")
        self.assert_rare(sum(missed), len(missed), VALUE_MISSES_MAX)


if __name__ == "__main__":
    unittest.main()
