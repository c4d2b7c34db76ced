"""Passes a call to SciPy if hillsweep cannot reproduce it.

That includes a function whose tracing exceeds its budget (_trace/budget.py), and an integration
that has taken 100,000 steps and about a second, unless `mxstep` is set (problem.py).
"""

import importlib
import math
import sys
import threading
import traceback
import warnings
from collections.abc import Callable
from typing import Any

import numpy as np

from hillsweep._core import JobError
from hillsweep._errors import (
    JobRuntimeError,
    JobTypeError,
    JobWarning,
    find_caller,
    job_error,
    warn,
)
from hillsweep._ivp.call import Call
from hillsweep._trace.errors import TraceError, is_library, is_raised_by_user
from hillsweep._trace.inspection import may_read

_DEFINING_MODULES = {"odeint": "_odepack_py", "solve_ivp": "_ivp.ivp"}
_JOB_ERRORS = {ValueError: JobError, TypeError: JobTypeError, RuntimeError: JobRuntimeError}
STEPS_MIN = 1000  # that SciPy must take if the function may depend on the time
_RESCUE_EVALUATIONS = 200_000  # a few seconds; solve_ivp has no limit of its own

# Makes the original call of SciPy with this right-hand side.
SciPyCall = Callable[[Callable[..., Any]], Any]

_reported: set[tuple[Any, ...]] = set()
_rescue_lock = threading.RLock()  # the filters of warnings are not thread-safe


class FallbackWarning(JobWarning):
    """A call of `odeint` or `solve_ivp` was solved by SciPy, and has no error estimates.

    If tracing a function has failed twice, further calls go straight to SciPy, and hillsweep tries
    again only rarely. If the cause is an integration that failed or took very long, SciPy may
    evaluate the function up to 200,000 times. If SciPy needs more, hillsweep's own result is
    returned.
    """

    __module__ = "hillsweep"


def _find_solver(name: str) -> Any:
    package = sys.modules.get("scipy.integrate") or importlib.import_module("scipy.integrate")
    solver = getattr(package, name)
    if str(solver.__module__).startswith("scipy."):
        return solver
    # The script has replaced SciPy's function, probably by hillsweep's.
    return getattr(importlib.import_module(f"scipy.integrate.{_DEFINING_MODULES[name]}"), name)


def is_possible(call: Call) -> bool:
    is_complex_odeint = call.form.is_complex and call.form.is_odeint
    if not call.allows_fallback or is_complex_odeint or call.has_axes():
        return False
    try:
        import scipy.integrate  # noqa: F401
    except ImportError:
        return False
    return True


def limit_step(call: Call) -> float:
    """The largest step for SciPy, which would otherwise step over a dose while a solution rests."""
    position = 0 if call.form.is_time_first else 1
    step = abs(call.times[1] - call.times[0]) / STEPS_MIN
    is_resolvable = step > 1e3 * math.ulp(call.times[0])
    has_time = any(may_read(function, position) for function in call.functions)
    return step if is_resolvable and has_time else math.inf


def call_odeint(*arguments: Any) -> Any:
    result = _find_solver("odeint")(*arguments)
    if isinstance(result, tuple):
        y, info = result
        is_done = info["message"].startswith(("Integration successful", "Nothing was done"))
        info.update(error=np.full(y.shape, np.nan, np.float32), status=1 if is_done else 2)
    return result


def call_solve_ivp(*arguments: Any, **options: Any) -> Any:
    result = _find_solver("solve_ivp")(*arguments, **options)
    result.error = np.full(np.shape(result.y), np.nan, np.float32)
    return result


def report(cause: TraceError) -> None:
    """Warns once for each call site and cause."""
    caller = find_caller()[0]
    site = caller and (caller.f_code.co_filename, caller.f_lineno)
    key = site, cause.file, cause.line, cause.hint
    if key not in _reported:
        warn(f"SciPy solved this call, without error estimates: {cause}", FallbackWarning)
        _reported.add(key)


def delegate(call: Call, call_scipy: SciPyCall, cause: TraceError) -> Any:
    """SciPy's result. If SciPy itself refuses the call, its exception also becomes a JobError."""
    try:
        result = call_scipy(call.functions[0])
    except (ValueError, TypeError, RuntimeError) as error:
        frames = traceback.walk_tb(error.__traceback__)
        is_scipys = all(is_library(x.f_globals.get("__name__")) for x, _ in frames)
        if not is_scipys or type(error) not in _JOB_ERRORS:
            raise
        hint = f"hillsweep passed this call to SciPy, because {cause.text}"
        raise job_error("", str(error), hint, _JOB_ERRORS[type(error)]) from error
    if call.start:  # a system without variables has no error estimates to lose
        report(cause)
    return result


def rescue(call: Call, call_scipy: SciPyCall) -> Any:
    """SciPy's result for a call whose integration has failed; None if SciPy fails too."""
    function, evaluations = call.functions[0], 0

    def limited(*arguments: Any) -> Any:
        nonlocal evaluations
        evaluations += 1
        value = function(*arguments)
        # The methods of solve_ivp can recover from an undefined value by a shorter step.
        x = np.asarray(value if call.form.is_odeint else arguments[0])
        if evaluations > _RESCUE_EVALUATIONS or math.isnan(np.vdot(x, x)):
            raise RuntimeError("SciPy makes no progress")
        return value

    with _rescue_lock, warnings.catch_warnings(action="ignore"):
        warnings.filterwarnings("error", ".*full_output")  # how odeint reports a failure
        try:
            result = call_scipy(limited)
        except Exception as error:
            if is_raised_by_user(error):  # a script may end the integration in this way
                raise
            return None
    return (
        result if call.form.is_odeint or (result.success and np.isfinite(result.y).all()) else None
    )
