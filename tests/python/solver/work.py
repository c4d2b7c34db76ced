"""Shows which methods have solved a job."""

import collections
import dataclasses

import hillsweep as hs
from hillsweep import _core

SOLVERS = {
    "Taylor series for systems": "taylor",
    "Runge-Kutta steps for large systems": "runge-kutta",
    "Runge-Kutta steps for delay equations": "runge-kutta",
    "Rosenbrock steps for stiff systems": "rosenbrock",
    "BDF steps for stiff systems": "bdf",
    "Chebyshev steps for stiff diffusion": "chebyshev",
    "Runge-Kutta steps across the knots of tables": "passing",
    "Rosenbrock steps across the knots of tables": "stiff passing",
    "composed transition maps": "maps",
    "Runge-Kutta steps across kinks": "passing kinks",
    "stochastic Runge-Kutta steps for single runs": "single runs",
    "stochastic Runge-Kutta steps of two sizes": "many paths",
}
DERIVED = {"// derived from another job": True}  # such a job is never ambiguous


@dataclasses.dataclass
class Work:
    finished: int = 0
    attempts: int = 0
    steps: int = 0
    deferrals: dict = dataclasses.field(default_factory=dict)


def count(function, /, *arguments, **keywords):
    """Returns the result of a call on one thread, and the Work for each value of `solver`."""
    result, methods = _core.count_work(lambda: function(*arguments, **keywords))
    work = {SOLVERS.get(name, name): Work(*counts) for name, counts in methods.items()}
    return result, collections.defaultdict(Work, work)


def solve(*arguments, **keywords):
    """As hs.solve, but an axis may have no effect, because a family of jobs shares one grid."""
    try:
        return hs.solve(*arguments, **keywords)
    except hs.JobError as error:
        if not (error.path.startswith("grid.") and arguments and isinstance(arguments[0], dict)):
            raise
    return hs.solve(arguments[0] | DERIVED, **keywords)


def solve_and_count(*arguments, **keywords):
    return count(solve, *arguments, **keywords | {"threads": 1})


def list_finishers(work):
    """Returns the number of integrations of each method that has finished any."""
    return {name: x.finished for name, x in work.items() if x.finished}
