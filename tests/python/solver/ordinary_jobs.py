"""Seeded oscillators as physicists write them."""

import random
import re

import numpy as np

# Each force has the swept parameters a and q. The letters G, K and W stand for random numbers.
FORCES = [
    "-(a + q*w)*z",
    "-(a + q*w)*z",
    "-G*z' - (a + q*w)*z",
    "-G*z' - a*z + q*w",
    "-G*z' - a*sin(z) + q*w",
    "-(a + q*w)*sin(z)",
    "-G*z' - a*z - K*z^3 + q*w",
    "q*(1 - z^2)*z' - a*z",
    "-a*z - K*sign(z') + q*w",
    "-a*z - q*sign(z' - K)",
    "-a*z - G*z'*abs(z') + q*w",
    "-G*z' - a*z - 5*max(z - K, 0) + q*w",
    "-G*z' - a*tanh(z) + q*w",
    "-G*z' - z*(1 + q*cos(a*t))",
    "-a*z/sqrt(1 + z^2) - q*G*z'",
]
DRIVES = [
    "cos(W*t)",
    "cos(W*t)",
    "sign(sin(W*t))",
    "exp(-(t - 4)^2/K)",
    "(t < 2*W)",
    "cos(t) + K*sin(W*t)",
    "mod(t, W)/W",
    "y",
    "y^2",
]
BACKGROUNDS = ["-y - G*y'", "-sin(y)", "-(1 + G*cos(W*t))*y"]
OUTPUTS = [
    "z(T)",
    "z'(T)",
    "z(T/2)^2 + z'(T/2)^2",
    "max(abs(z))",
    "min(z, t > T/2)",
    "max(z')",
    "mean(z^2)",
    "mean(abs(z'), t > 1)",
    "mean(w*z)",
    "count(z > K)",
    "count(z' > 0)",
    "first(abs(z) > 1 + W)",
    "last(z < -K)",
    "z",
]


def generate(seed):
    """Returns a job without a grid."""
    draw = random.Random(seed)
    end = draw.choice([8, 15, 30])
    ranges = {"G": (0.02, 0.4), "K": (0.1, 0.6), "W": (0.6, 3), "T": (end, end)}

    def fill(text):
        return re.sub("[GKWT]", lambda name: f"{draw.uniform(*ranges[name[0]]):.3f}", text)

    force, drive, background = (fill(draw.choice(x)) for x in (FORCES, DRIVES, BACKGROUNDS))
    outputs = {f"o{i}": fill(x) for i, x in enumerate(draw.sample(OUTPUTS, draw.randint(1, 2)))}
    start = draw.choice([[1, 0], [0, 1], [0.7, -0.3]])
    times = {"from": 0, "to": end, "count": 11}
    tolerance = draw.choice([1e-5, 1e-9, 1e-9, 1e-11])
    job = {"equations": [f"z'' = {force}"], "let": {"w": drive}, "t": times, "output": outputs}
    job |= {"start": {"z": start[0], "z'": start[1]}, "tolerance": tolerance}
    if "y" in drive:
        job["equations"].append(f"y'' = {background}")
        job["start"] |= {"y": 1, "y'": 0}
    return job


def make_grid(count):
    return {"q": np.linspace(0.125, 1.125, count), "a": np.linspace(0.375, 3.375, count)}


def find_contradictions(first, first_error, second, second_error):
    """Returns a mask of the values that differ by more than their errors."""
    error = np.asarray(first_error, float) + second_error
    with np.errstate(invalid="ignore"):
        agree = (abs(first - second) <= error) | (np.isnan(first) & np.isnan(second))
    return ~agree & np.isfinite(error)
