"""Compares charts with the same points solved one by one."""

import os
import warnings
from typing import Any

import hillsweep as hs
import numpy as np
from true_values import assert_covers

SEED = int(os.environ.get("JUDGE_SEED", "1"))


def list_seeds(count: int) -> list[np.random.Generator]:
    return [np.random.default_rng([SEED, k]) for k in range(count)]


def compare_with_points(equations: str | list[str], output: str, **keys: Any) -> float:
    """The errors must cover the integrated values. Returns the share of interpolated points.

    Only every third value of each axis is integrated. The axes are the arrays other than `t`.
    """
    axes = {k: x[::3] for k, x in keys.items() if isinstance(x, np.ndarray) and k != "t"}
    at = (slice(None, None, 3),) * len(axes)
    with warnings.catch_warnings(action="ignore"):
        chart = hs.solve(equations, output={"F": output}, **keys)
        points = hs.solve(equations, output={"F": output}, solver="point", **keys | axes)
    value, error = chart["F"][at], chart.error["F"][at]
    assert_covers((value, error), points["F"], slack=points.error["F"])
    np.testing.assert_array_equal(chart.status[at][points.status == 1], 1)
    differs = (value != points["F"]) | (error != points.error["F"])
    return float(differs.reshape(*points.status.shape, -1).any(axis=-1).mean())
