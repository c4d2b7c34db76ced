"""Judges integral, duration, rms, std, frequency and nested results with every kind of step.

The signal is a decaying or growing oscillation on a drifting baseline, which a nonlinear system
produces. The references come from its closed form, by root finding and Gaussian quadrature.
JUDGE_NUMBERS sets the number of values for each method, and JUDGE_SEED selects others.
"""

import itertools
import os
import random
import unittest
import warnings

import cause_census
import equivalent_jobs
import hillsweep as hs
import numpy as np
from scipy.optimize import brentq

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "4000"))
SEED = int(os.environ.get("JUDGE_SEED", "1"))
TOLERANCES = 10.0 ** np.arange(-10, -2)
POINTS, OUTPUTS_PER_JOB, END = 8, 6, 12.0
NODES, WEIGHTS = np.polynomial.legendre.leggauss(24)
JOB = {  # sinh(p) + i q = exp(i phase + (i w - g) t)
    "equations": ["p' = (-g*sinh(p) - w*q)/cosh(p)", "q' = w*sinh(p) - g*q", "d' = -d^2"],
    "start": {"p": "asinh(cos(phase))", "q": "sin(phase)", "d": 1},
    "let": {"x": "c + sinh(p) + b*d", "level": "min(x) + f*(max(x) - min(x))"},
    "t": {"from": 0, "to": END, "count": 2},
    "output": {},
}


def setUpModule():
    cause_census.begin()


def find_roots(function, knots):
    signs = function(np.asarray(knots)) > 0
    return [
        brentq(function, knots[j], knots[j + 1], xtol=1e-15, rtol=1e-15)
        for j in np.flatnonzero(signs[1:] != signs[:-1])
    ]


def integrate(function, begin=0.0, end=END):
    edges, width = np.linspace(begin, end, 8, endpoint=False, retstep=True)
    return width / 2 * np.sum(function(edges[:, None] + width * (NODES + 1) / 2) @ WEIGHTS)


class Signal:
    """One random point. Some thresholds lie very near the peak."""

    def __init__(self, rng):
        self.w, self.g = rng.uniform(1.8, 3), rng.uniform(-0.05, 0.2)
        self.phase, self.b, self.c = rng.uniform(0, 6.3), rng.uniform(-1, 1), rng.uniform(-3, 3)
        self.f = rng.uniform(0.1, 0.9) if rng.random() < 0.8 else 1 - 10 ** rng.uniform(-7, -1)
        self.T = rng.uniform(0, 3)
        self.parameters = dict(vars(self))
        self.turns = find_roots(self.rate, np.linspace(0, END, 4000))
        self.peak_time = max(self.list_knots(), key=self)
        low, high = self.find_range()
        self.level = low + self.f * (high - low)

    def wave(self, t):
        return np.exp(1j * self.phase + (1j * self.w - self.g) * t)

    def __call__(self, t):
        return self.c + self.wave(t).real + self.b / (1 + t)

    def rate(self, t):
        return ((1j * self.w - self.g) * self.wave(t)).real - self.b / (1 + t) ** 2

    def list_knots(self, begin=0.0):
        return [begin, *(t for t in self.turns if t > begin), END]

    def find_range(self, begin=0.0):
        values = self(np.array(self.list_knots(begin)))
        return (values.min(), values.max()) if begin < END else (np.nan, np.nan)

    def cross(self, level, begin=0.0):
        return find_roots(lambda t: self(t) - level, self.list_knots(begin))

    def exceed(self, level, begin=0.0):
        """The intervals in which the signal lies above the level."""
        times = [begin] * int(self(begin) > level) + self.cross(level, begin)
        return np.reshape(times + [END] * (len(times) % 2), (-1, 2))

    def mean(self, begin=0.0):
        return integrate(self, begin) / (END - begin)

    def rms(self, begin=0.0, centre=0.0):
        return np.sqrt(integrate(lambda t: (self(t) - centre) ** 2, begin) / (END - begin))

    def frequency(self, begin):
        rising = [t for t in self.cross(np.mean(self.find_range(begin)), begin) if self.rate(t) > 0]
        return (len(rising) - 1) / np.ptp(rising) if len(rising) > 1 else np.nan


REFERENCES = {
    "integral(x, t > T)": lambda x: integrate(x, x.T),
    "rms(x, t > T)": lambda x: x.rms(x.T),
    "std(x, t > T)": lambda x: x.rms(x.T, x.mean(x.T)),
    "frequency(x, t > T)": lambda x: x.frequency(x.T),
    "duration(x > c, t > T)": lambda x: np.diff(x.exceed(x.c, x.T)).sum(),
    "duration(x > level)": lambda x: np.diff(x.exceed(x.level)).sum(),
    "count(x > level)": lambda x: len(x.exceed(x.level)),
    "first(x > level)": lambda x: x.exceed(x.level)[0, 0],
    "q(last(x > level))": lambda x: x.wave(x.exceed(x.level)[-1, 1]).imag,
    "first(x < level, t > argmax(x))": lambda x: min(x.cross(x.level, x.peak_time), default=np.nan),
    "first(x < level, t > first(x > level))": lambda x: min(
        (t for t in x.cross(x.level) if x.rate(t) < 0), default=np.nan
    ),
    "min(x, t > argmax(x))": lambda x: x.find_range(x.peak_time)[0],
    "integral(x - min(x), t < argmax(x))": lambda x: integrate(
        lambda t: x(t) - x.find_range()[0], 0, x.peak_time
    ),
    "x(argmax(x)/2 + T)": lambda x: x(x.peak_time / 2 + x.T),
    "max(abs(x - x(T)))": lambda x: max(abs(y - x(x.T)) for y in x.find_range()),
    "last(abs(x - x(end)) > f*std(x))": lambda x: max(
        t for side in (-1, 1) for t in x.cross(x(END) + side * x.f * x.rms(0, x.mean()))
    ),
    "duration(mean(x) < x < level + 0.1)": lambda x: max(
        np.diff(x.exceed(x.mean())).sum() - np.diff(x.exceed(x.level + 0.1)).sum(), 0
    ),
    "mean(exp(x - max(x)))": lambda x: integrate(lambda t: np.exp(x(t) - x(x.peak_time))) / END,
}


class Judge(unittest.TestCase):
    def judge_job(self, job, rng, tolerance):
        """Returns the stored errors."""
        signals = [Signal(rng) for _ in range(POINTS)]
        points = {name: [x.parameters[name] for x in signals] for name in signals[0].parameters}
        texts = rng.sample(list(REFERENCES), OUTPUTS_PER_JOB)
        output = {f"F{j}": text for j, text in enumerate(texts)}
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            chart = hs.solve(
                job | {"output": job["output"] | output},
                points=points,
                tolerance=tolerance,
                threads=1,
            )
        for (name, text), (j, x) in itertools.product(output.items(), enumerate(signals)):
            true, value, error = REFERENCES[text](x), chart[name][j], chart.error[name][j]
            rounding = 2e-14 * (1 + abs(true)) / np.sqrt(1 - x.f)  # of the reference
            is_absent = np.isnan(true) and np.isnan(value) and error == 0
            with self.subTest(output=text, tolerance=tolerance, **x.parameters):
                self.assertTrue(
                    is_absent or error == np.inf or abs(value - true) <= error + rounding,
                    f"{value} +- {error}, but the true value is {true}",
                )
        return np.ravel([chart.error[name] for name in output])

    def judge(self, extend):
        rng, errors = random.Random(f"{SEED} {self._testMethodName}"), []
        while len(errors) < NUMBERS:
            for tolerance in TOLERANCES:
                errors.extend(self.judge_job(extend(JOB, rng), rng, tolerance))
        print(f"\n{len(errors)} values, of which {np.isinf(errors).sum()} have an infinite error")
        self.assertGreater(np.mean(np.less(errors, 0.01)), 0.85)

    def test_taylor_steps(self):
        self.judge(lambda job, _: job)

    def test_implicit_steps(self):
        self.judge(equivalent_jobs.add_follower)

    def test_runge_kutta_steps(self):
        self.judge(equivalent_jobs.add_mean_field)


if __name__ == "__main__":
    unittest.main()
