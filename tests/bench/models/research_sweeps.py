"""Samples of thirteen long research sweeps, as jobs. peers/research_loops.py has a compiled loop for each.

A language model wrote them after public research scripts, with tolerances that their authors would accept.
They were used to tune hillsweep."""

from collections.abc import Callable
from math import log, pi, sqrt
from typing import Any, NamedTuple

import hillsweep as hs
import numpy as np
from peers.model import Array


class Sweep(NamedTuple):
    job: dict[str, Any]
    compared: Callable[[hs.Chart], Array]  # selects the numbers that the loop computes too; the first index is the point

    @property
    def point_count(self) -> int:
        return len(next(iter(self.job["points"].values()))) if "points" in self.job else 1

    def get_row(self, point: int) -> Array:
        """Returns a point's parameters, in the order of the job's table."""
        return np.array([column[point] for column in self.job["points"].values()])


def draw_points(count: int, **ranges: tuple[float, float]) -> dict[str, Array]:
    random = np.random.default_rng(1)
    return {name: random.uniform(low, high, count) for name, (low, high) in ranges.items()}


def lorenz_series() -> Sweep:
    """Twelve long chaotic series. They can be compared only by a statistic, here the mean of z."""
    job = {
        "equations": ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"],
        "start": {"x": "x0", "y": "y0", "z": "z0"},
        "t": np.linspace(0, 10000, 20001),
        "points": draw_points(12, x0=(-2, 2), y0=(-2, 2), z0=(-2, 2)),
        "output": {"X": "x", "Y": "y", "Z": "z"},
        "tolerance": 1e-10,
    }
    return Sweep(job, lambda chart: chart["Z"].mean(1))


def relaxation_period() -> Sweep:
    """The mean period of a stiff van der Pol oscillator."""
    job = {
        "equations": ["x' = n*y", "y' = m*(1 - x^2)*y - x"],
        "start": {"x": 2, "y": 0},
        "t": "20*m",
        "points": draw_points(64, m=(100, 150), n=(0.5, 2)),
        "output": {"P": "1/frequency(x)"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: chart["P"])


def night_inversion() -> Sweep:
    """The probability that noise breaks up a temperature inversion within an hour."""
    job = {
        "equations": "x' = 0.05 - 0.002*x - drag*U*x*exp(-2*r - r^2) + s*xi",
        "let": {"drag": 1.005 * (0.4 / log(1000)) ** 2, "r": "5*98.1/243*x/U^2"},
        "noise": {"white": "xi", "paths": 1024},
        "start": {"x": 24},
        "t": 3600,
        "points": {"U": np.array([5.6, 5.6, 4.6, 4.6]), "s": np.array([0.2, 0.3, 0.3, 0.5])},
        "events": {"broken": {"when": "x < 12", "stop": True}},
        "output": {"P": "expect(count(broken))"},
    }
    return Sweep(job, lambda chart: chart["P"])


def quantum_jumps() -> Sweep:
    """The final angles of two monitored spins, which drift between random resets."""
    job = {
        "equations": ["x' = -2*(1 + (a + b*v)*sin(x))", "y' = -2*(1 + (a + b*u)*sin(y))"],
        "let": {"u": "(1 - cos(x))/2", "v": "(1 - cos(y))/2"},
        "noise": {"paths": 4096},
        "start": {"x": pi, "y": pi},
        "t": 20,
        "points": {"a": np.array([0.25, 0.25, 1.25]), "b": np.array([0.25, 1.75, 0.25])},
        "events": {"left": {"rate": "4*a*u", "set": {"x": "pi"}}, "right": {"rate": "4*a*v", "set": {"y": "pi"}},
                   "both": {"rate": "4*b*u*v", "set": {"x": "pi", "y": "pi"}}},
        "output": {"X": "sample(x(20), 4096)", "Y": "sample(y(20), 4096)"},
    }
    return Sweep(job, lambda chart: (np.sin(chart["X"] / 2) ** 2).mean(1))


def spin_maser() -> Sweep:
    """The signal of 48 coupled maser modes, each with an inversion, an amplitude and a phase."""
    random, modes = np.random.default_rng(1), np.arange(48)
    profile = np.clip((np.linspace(13, 17, 16)[:, None] - abs(modes - 23.5)) / 4, 0, 1)
    job = {
        "index": {"j": 48, "k": 48},
        "equations": ["d[j]' = -d[j]/50 - 4*b*d[j]*along[j]^2", "A[j]' = b*d[j]*along[j] - A[j]/7",
                      "p[j]' = w[j] + b*d[j]*(Y*cos(p[j]) - X*sin(p[j]))/(A[j] + 1e-12)"],
        "let": {"b": 9.48e-15, "w": 2 * pi * (45.1 + 0.2 * modes), "X": "sum(A[k]*cos(p[k]), k)", "Y": "sum(A[k]*sin(p[k]), k)",
                "along[j]": "X*cos(p[j]) + Y*sin(p[j])"},
        "start": {"d[j]": "d0[j]", "A[j]": "A0[j]", "p[j]": "p0[j]"},
        "t": np.linspace(0, 1, 2000),
        "points": {"d0": 2.5e17 * profile / profile.sum(1)[:, None], "A0": random.uniform(0, 1e-4, (16, 48)),
                   "p0": random.uniform(0, 2 * pi, (16, 48))},
        "output": {"signal": "X"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["signal"])


def kuramoto_mean_field() -> Sweep:
    """The order parameter of 1,000 phase oscillators at 10,001 times, for random frequencies and phases."""
    random = np.random.default_rng(1)
    job = {
        "index": {"j": 1000, "k": 1000},
        "equations": "x[j]' = w[j] + K*(S*cos(x[j]) - C*sin(x[j]))",
        "let": {"C": "sum(cos(x[k]), k)/1000", "S": "sum(sin(x[k]), k)/1000"},
        "start": {"x[j]": "x0[j]"},
        "t": np.linspace(0, 100, 10001),
        "points": {"K": np.tile([1.0, 2.0], 8), "w": random.normal(size=(16, 1000)), "x0": random.uniform(-pi, pi, (16, 1000))},
        "output": {"r": "sqrt(C^2 + S^2)"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: chart["r"][:, 1:].mean(1))


def shapiro_steps() -> Sweep:
    """A noisy Josephson junction at 51 powers of its drive, 1 dB apart. Each run passes through 5 rising currents instead of 100."""
    job = {
        "equations": "x'' = (1.3*floor(t/4000) + a*sin(0.806*t) - sin(x/2) - x')/1.2345 + 0.1554*xi",
        "noise": "xi",
        "start": {"x": 0, "x'": 0},
        "t": np.linspace(0, 2e4, 6),
        "points": {"a": 20.28 * 10 ** (np.linspace(-50, 0, 51) / 20)},
        "output": {"X": "sample(x)"},
    }
    return Sweep(job, lambda chart: np.diff(chart["X"]) / 4000)


MASS_RATIO = 2.44708063387211e-06  # of the planet and the star
LAGRANGE_POINT, ESCAPE_DISTANCE = 0.990682, 0.0027947


def libration_speed() -> Sweep:
    """The speed that keeps a probe near a Lagrange point, found by bisection on the side to which it leaves."""
    reach = 0.95 * ESCAPE_DISTANCE
    job = {
        "equations": ["x'' = 2*y' + x - a*(x + m) - b*(x - 1 + m)", "y'' = y - 2*x' - (a + b)*y", "z'' = -(a + b)*z"],
        "let": {"m": MASS_RATIO, "L1": LAGRANGE_POINT, "a": "(1 - m)/((x + m)^2 + y^2 + z^2)^1.5",
                "b": "m/((x - 1 + m)^2 + y^2 + z^2)^1.5"},
        "start": {"x": "x0", "y": 0, "z": "z0", "x'": 0, "y'": "v", "z'": 0},
        "t": 1745,
        "points": draw_points(64, x0=(LAGRANGE_POINT - reach, LAGRANGE_POINT + reach), z0=(0, ESCAPE_DISTANCE)),
        "events": {"gone": {"when": f"abs(x - L1) > {ESCAPE_DISTANCE}", "stop": True}},
        "find": {"v": {"from": -1, "to": 1}},
        "such_that": "x(end) > L1",
        "output": {"speed": "v"},
        "tolerance": 1e-9,
    }
    return Sweep(job, lambda chart: chart["speed"])


def two_bubbles() -> Sweep:
    """The smallest radius of one of two collapsing bubbles, and the curves of both radii."""
    points = draw_points(64, D=(6, 40), size=(1, 5), P=(2.4, 4))
    points["P"] = 10 ** points["P"]
    points["c"] = 1510 / np.sqrt(points["P"] * 1e5 / 998)
    job = {
        "index": {"j": 2},
        "equations": ["R[j]' = v[j]", "p[j]' = -4.2*p[j]*v[j]/R[j]",
                      "(1 - v[j]/c)/R[j]*f[j]' + f[1 - j]'/D = (1 + v[j]/c)*(p[j] - 1) - 4.2*p[j]*v[j]/c + v[j]^2*(1 - 3*v[j]/c)/2"],
        "let": {"v[j]": "f[j]/R[j]^2"},
        "start": {"R": [1, "size"], "f": ["(1/P - 1)/c", "size^2*(1/P - 1)/c"], "p": "1/P"},
        "t": np.linspace(0, 3.5, 1000),
        "points": points,
        "output": {"radius": "R", "flow": "f", "pressure": "p", "least": "min(R[0])", "when": "argmin(R[0])"},
        "tolerance": 1e-8,
    }
    return Sweep(job, lambda chart: chart["radius"][:, 0])


def optical_trap() -> Sweep:
    """The variance of a trapped bead before and after its coloured noise changes. Times are in ms."""
    job = {
        "equations": ["x' = -0.884*x + 4.2*u + sqrt(2*0.884)*a", "u' = -rate*u + sqrt(2*rate)*b"],
        "let": {"rate": "where(t < 500, 10.05, w)"},
        "noise": {"white": ["a", "b"], "normal": "Z", "paths": 1024},
        "start": {"x": 0, "u": "Z"},
        "t": np.linspace(0, 1000, 1001),
        "points": {"w": np.array([pi])},
        "output": {"curve": "variance(x)", "before": "expect(mean(x^2, 14 < t < 500))", "after": "expect(mean(x^2, t > 514))"},
    }
    return Sweep(job, lambda chart: np.transpose([chart["before"], chart["after"]]))


def community_selection() -> Sweep:
    """The final abundances in one of 50,000 communities of 200 species, each with its own dense matrix."""
    random = np.random.default_rng(1)
    interactions = 0.1 + random.normal(size=(200, 200)) / sqrt(200)
    np.fill_diagonal(interactions, 0)
    job = {
        "index": {"j": 200, "k": 200},
        "equations": "x[j]' = x[j]*(K[j] - x[j] - sum(A[j,k]*x[k], k))/K[j]",
        "let": {"A": interactions, "K": random.uniform(0.5, 1.5, 200), "x0": random.random(200)},
        "start": {"x[j]": "x0[j]"},
        "t": 500,
        "output": {"final": "x(end)"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["final"][None])


def duffing_diagram() -> Sweep:
    """A bifurcation diagram: the last 32 of 1,056 periods. Chaotic points must differ from the loop's."""
    job = {
        "equations": "x'' = x - x^3 - c*x' + 0.3*cos(t)",
        "start": {"x": -0.5, "x'": -0.1},
        "t": "2112*pi",
        "points": {"c": np.linspace(0.2, 0.3, 64)},
        "output": {"X": "section(x, period, 32)"},
        "tolerance": 1e-9,
    }
    return Sweep(job, lambda chart: chart["X"])


def reaction_diffusion() -> Sweep:
    """Two reacting species on ten cells, for random diffusion constants."""
    job = {
        "index": {"j": 10},
        "equations": ["u[j]' = 100*a*(where(j > 0, u[j - 1], 0) - 2*u[j] + u[where(j < 9, j + 1, 8)]) + u[j]*v[j]",
                      "v[j]' = 100*b*(where(j > 0, v[j - 1], 0) - 2*v[j] + v[where(j < 9, j + 1, 8)]) - u[j]*v[j]"],
        "let": {"x0": np.sin(pi / 20 * np.arange(1, 11))},
        "start": {"u[j]": "x0[j]", "v[j]": "x0[j]"},
        "t": np.linspace(0, 1, 11),
        "points": draw_points(512, a=(0.01, 2), b=(0.01, 2)),
        "output": {"U": "u", "V": "v"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: chart["U"])
