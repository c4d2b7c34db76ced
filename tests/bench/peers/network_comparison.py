"""A network's reference solution, and the least time in which a solver reaches a true error."""

import math
from collections.abc import Callable, Sequence
from functools import partial

import numpy as np
from peers.model import Array
from peers.network import Network
from peers.network_solvers import Solver, compile_peers
from timing import time_briefly

Trial = Callable[[float], tuple[float, Array]]  # takes the tolerance, and returns the time and the outputs

# Tolerances are 10^(level/2).
LEVEL_MIN, LEVEL_MAX, LEVEL_DROP_MAX = -27, -4, 6
TRIALS_MAX = 6  # for each target


class Comparison:
    """The true error is relative to the largest order parameter of all points, or to the largest final state."""

    def __init__(self, model: Network, peers: dict[str, Solver] | None = None) -> None:
        self.peers = peers or compile_peers(model)
        name, tolerance = ("CVODE", 1e-12) if model.jacobian else ("DOP853", 2e-14)
        self.reference = self.peers[name](tolerance)
        self.uncertainty = 2 * abs(self.peers[name](10 * tolerance) - self.reference).max(0)
        if not np.isfinite(self.uncertainty).all():
            raise ArithmeticError("the reference solution failed")
        self.magnitudes = abs(self.reference).max(0)
        self.magnitudes[1:] = self.magnitudes[1:].max()

    def find_error(self, values: Array) -> float:
        error = float((abs(values - self.reference) / self.magnitudes).max())
        return math.inf if math.isnan(error) else error

    def find_understated(self, values: Array, errors: Array) -> Array:
        """Flags the values whose true error exceeds the stated one."""
        return abs(values - self.reference) > errors + self.uncertainty

    def time_solver(self, trial: Trial, targets: Sequence[float], first_factor: float) -> list[float]:
        """Returns the least time for each target, which is infinite if no trial reaches it.

        Trying every tolerance would take too long. The search begins at first_factor times the target, and
        assumes that the error is proportional to the tolerance."""
        seconds, errors = {}, {}
        for target in targets:
            level = round(2 * math.log10(first_factor * target))
            for _ in range(TRIALS_MAX):
                if errors.get(LEVEL_MAX, math.inf) <= target:
                    break
                if level not in errors:
                    seconds[level], values = trial(10 ** (level / 2))
                    errors[level] = self.find_error(values)
                change = math.floor(2 * math.log10(target / np.clip(errors[level], 1e-16, 1)))
                level = min(max(level + change, level - LEVEL_DROP_MAX, LEVEL_MIN), LEVEL_MAX)
        return [min((seconds[k] for k in errors if errors[k] <= target), default=math.inf) for target in targets]

    def time_peers(self, targets: Sequence[float]) -> list[float]:
        """Returns the time of the best peer for each target."""
        times = [self.time_solver(partial(time_briefly, solve), targets, 0.1) for solve in self.peers.values()]
        return np.min(times, axis=0).tolist()
