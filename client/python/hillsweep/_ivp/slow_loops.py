"""Warns of a loop whose calls keep repeating their setup, which can make it slower than SciPy.

The decision rests on counts, not on times, so a script always gives the same warnings. A function
of time that is slow to sample gets a warning at its first call; see Effort in _trace/sampling.py.
"""

import itertools
from collections.abc import Hashable
from typing import Any, NamedTuple

from hillsweep._errors import find_caller, warn
from hillsweep._trace.sampling import Sampled

_SETUPS_MAX = 20  # from one line; a loop that settles needs at most half as many
_GAP_MAX = 4  # calls between two setups that count as consecutive, since a loop may have several
_LOOPS_MAX = 256


class Cause(NamedTuple):
    """Why a call could not use an earlier trace or plan."""

    text: str
    remedy: str


NEW_FUNCTION = Cause(
    "the function, a class or text that it uses, or the tolerance is new in each call",
    "create them once, before the loop, and pass the numbers that change in args",
)
NEW_SAMPLES = Cause(
    "a function of time must be sampled again for each call",
    "tabulate it once for the whole loop, as with a CubicSpline",
)
NEW_PLAN = Cause(
    "the output times, the events or the needed part of a table keep changing",
    "use the same times in each call, or integrate over the whole span at once",
)


def blame_blind_spot(description: str) -> Cause:
    return Cause(
        f"the function uses {description}, whose changes hillsweep cannot detect",
        "compute what it needs from this before the call, and pass it as numbers or arrays",
    )


def blame_data(names: list[str]) -> Cause:
    return Cause(
        f"the changing value of {', '.join(names)} cannot become a parameter of the equations",
        "keep lengths and slices constant, and pass the data that change as floats, as arrays of "
        "up to 1,024 floats, or as a spline that is made outside the function",
    )


class _Loop(NamedTuple):
    setups: int
    latest_call: int


_calls = itertools.count()
_loops: dict[Hashable, _Loop] = {}
_slow_functions: set[Hashable] = set()  # that have had their warning


def warn_of_sampling(function: Sampled, times: tuple[float, float]) -> None:
    """Warns once for each place at which a function is called."""
    key = function.name, function.place
    if key in _slow_functions:
        return
    file, line = function.place
    warn(
        f"the function {function.name}, which is called at {file}:{line}, is slow to sample. "
        "hillsweep needs tens of thousands of its values, so as not to miss a pulse, and a loop "
        "may need them again in every call\n"
        "hint: tabulate it once, before the loop, with enough points to resolve it. If f(t) stands "
        f"for its call, write ts = np.linspace({min(times)}, {max(times)}, 1001) and "
        "table = CubicSpline(ts, [f(t) for t in ts]), and use table(t) in the equations. For a "
        'step function, tabulate it at its jumps, with interp1d(..., kind="previous")'
    )
    _slow_functions.add(key)


def note_call(function: Any, cause: Cause | None) -> None:
    """Counts a call for a single point. `cause` is None if it has needed no setup."""
    call = next(_calls)
    if cause is None or (caller := find_caller()[0]) is None:
        return
    code = getattr(function, "__code__", None)
    key = caller.f_code, caller.f_lineno, cause, code and (code.co_name, code.co_firstlineno)
    loop = _loops.get(key, _Loop(0, call))
    if loop.setups >= _SETUPS_MAX:
        return
    if len(_loops) >= _LOOPS_MAX:
        _loops.clear()
    loop = _loops[key] = _Loop(loop.setups + 1 if call - loop.latest_call <= _GAP_MAX else 1, call)
    if loop.setups == _SETUPS_MAX:
        warn(
            "hillsweep prepares the calls of this loop anew, which is slower than SciPy unless the "
            f"integrations are long: {cause.text}\nhint: {cause.remedy}"
        )
