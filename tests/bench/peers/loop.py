"""The peer of a research sweep, and the tools that physics_loops.py and life_science_loops.py share.

A loop takes the fixed step of the researcher's program, or adaptive steps at that program's tolerance.
Its compilation is complete after its first call."""

import math
from collections.abc import Callable, Iterable
from typing import NamedTuple

import numpy as np
from numba import njit
from peers.model import Array, Rates

NO_PARAMETERS = np.empty(0)


class Loop(NamedTuple):
    solve: Callable[..., Array | float]  # takes the index of a point; an adaptive loop also takes a factor for its tolerances
    point_count: int  # a slow loop solves only the first points of its sweep
    path_share: float = 1  # or only a part of each point's paths


@njit
def where(condition: bool, a: float, b: float) -> float:
    return a if condition else b


def compile_rates(equations: Iterable[str], states: Iterable[str], parameters: Iterable[str], **functions: Callable[..., float]) -> Rates:
    """Compiles first-order equations. Each definition must precede its use. The name p_ is the array of the parameters."""
    indices = {name: j for j, name in enumerate(states)}
    body = [f"{name} = y_[{j}]" for name, j in indices.items()]
    body += [f"{name} = p_[{j}]" for j, name in enumerate(parameters)]
    body += [line.replace("^", "**").replace("'", "_rate") for line in equations]
    body += [f"f_[{j}] = {name}_rate" for name, j in indices.items()]
    scope = vars(math) | functions | {"where": where, "__name__": __name__}
    exec("\n    ".join(["def rates(t, y_, p_, f_):", *body]), scope)
    return njit(scope["rates"], error_model="numpy")
