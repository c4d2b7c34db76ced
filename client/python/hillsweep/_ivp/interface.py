"""odeint and solve_ivp, with the signatures and results of SciPy's."""

from __future__ import annotations

import functools
import math
import re
from collections.abc import Callable
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from hillsweep._convert import is_array, to_finite_floats, to_floats, to_number
from hillsweep._errors import job_error, type_error, warn
from hillsweep._ivp import dense
from hillsweep._ivp.arguments import to_args, to_start
from hillsweep._ivp.events import EventSolver, Survey, describe
from hillsweep._ivp.problem import FAILED, Floats, Form, Problem, Results, solve_in_parts
from hillsweep._plan import PointsWarning, to_threads, warn_of_points

_ODEINT_TOLERANCE = 1.49012e-8  # SciPy's default for rtol and atol
_TOLERANCE_MIN, _TOLERANCE_MAX = 1e-14, 0.1  # of a job
_SAMPLING_GAP = 1 / 20_000  # of the time span; see _sample.py
_STEERING = ("first_step", "min_step", "jac", "jac_sparsity", "lband", "uband")  # have no effect
_TIMES_MAX = 10_000_000
_HORIZONS = (1e-6, 1e6, 1e18, 1e24)  # time spans that are tried in place of an infinite one
_POINT_NAMES = re.compile(r"^1 of 1 points failed: | at x0 = [^;]*")  # which the caller never gave
_OVERFLOW = "the solution is too large for double precision"
_UNDECIDED = (
    "an event function came within its numerical error of zero, so an event may be spurious or "
    "missing; if the solution only approaches that level, move the level, as in y[0] - 1e-6"
)


# ---- arguments ----


def _to_tolerances(path: str, value: Any, count: int) -> tuple[float, ...]:
    if type(value) is float and 0 <= value < math.inf:
        return (value,)
    array = to_finite_floats(path, value)
    if array.shape not in ((), (1,), (count,)) or array.min() < 0:
        text = (
            f"the tolerance must be one non-negative number, or one for each of the {count} "
            "variables"
        )
        raise job_error(path, text)
    return tuple(array.ravel().tolist())


def _to_flag(path: str, value: Any) -> bool:
    if not isinstance(value, int) and is_array(value):
        raise type_error(path, "True or False", value)
    return bool(value)


def _to_step(path: str, value: Any) -> float:
    """The largest step; as in odeint, 0 means no limit."""
    if type(value) is float and value in (0, math.inf):
        return math.inf
    step = to_number(path, value)
    if step < 0:
        raise job_error(path, f"the step size must not be negative, but is {step:g}")
    return step or math.inf


def _find_breaks(first: float, last: float, step: float) -> tuple[float, ...]:
    """Ends of pieces that make the sampling of a function at least as fine as the step."""
    length = abs(last - first)
    if step >= _SAMPLING_GAP * length:
        return ()
    count = min(math.ceil(length / step / 8), 1_000_000)  # 16 samples per piece
    return tuple(np.linspace(first, last, count + 1).tolist())


def _make_form(
    calling: tuple[str, bool, bool],
    is_complex: bool,
    count: int,
    rtol: Any,
    atol: Any,
    breaks: tuple[float, ...],
) -> Form:
    tolerance = min(max(min(_to_tolerances("rtol", rtol, count)), _TOLERANCE_MIN), _TOLERANCE_MAX)
    return Form(*calling, is_complex, count, tolerance, _to_tolerances("atol", atol, count), breaks)


_recall_form = functools.lru_cache(maxsize=8)(_make_form)  # for loops


def _make_problem(
    functions: tuple[Any, ...],
    y0: Any,
    args: Any,
    times: tuple[float, float],
    calling: tuple[str, bool, bool],
    rtol: Any,
    atol: Any,
    breaks: tuple[float, ...],
) -> Problem:
    start, is_complex = to_start(y0)
    count = len(start) // 2 if is_complex else len(start)
    make = _recall_form if type(rtol) is type(atol) is float else _make_form
    form = make(calling, is_complex, count, rtol, atol, breaks)
    return Problem(form, functions, start, to_args(args), times)


def _to_times(path: str, t: Any) -> Floats:
    times = to_floats(path, t)
    if times.ndim != 1:
        raise job_error(
            path, f"the times must be a one-dimensional array, but have shape {times.shape}"
        )
    return times


def _solve_at(
    path: str, solve: Callable[[Floats], Results], times: Floats, first: float
) -> Results:
    """Solves from `first`, at monotonic times that may repeat and need not include it."""
    to_finite_floats(path, times)
    if 1 < times.size <= _TIMES_MAX and times[0] == first and (times[:-1] < times[1:]).all():
        return solve(times)
    all_times = np.append(first, times)
    steps = np.diff(all_times)
    if (steps > 0).any() and (steps < 0).any():
        raise job_error(path, "the times must be in increasing or in decreasing order", "sort them")
    distinct = all_times[np.append(True, steps != 0)]
    if distinct.size == 1:  # a job needs a time span
        distinct = np.append(distinct, first + 64 * math.ulp(max(abs(first), 1e-100)))
    if distinct.size > _TIMES_MAX:
        text = f"there are {distinct.size:,} times, but the limit is {_TIMES_MAX:,}"
        raise job_error(path, text, "use fewer times")
    results = solve(distinct)
    if distinct.size == times.size and steps[0] == 0 and steps[1:].all():
        return results
    index = np.cumsum(steps != 0)
    errors = results.errors[..., index] if results.errors.size else results.errors
    return results._replace(values=results.values[..., index], errors=errors)


# ---- odeint ----


def _make_infodict(results: Results, times: Floats) -> dict[str, Any]:
    steps = times.size - 1
    return {
        "error": np.moveaxis(results.errors, 0, -1),
        "status": results.status,
        "message": results.reason or "Integration successful.",
        "tcur": times[1:].copy(),
        **{key: np.full(steps, np.nan) for key in ("hu", "tolsf", "tsw")},
        **{key: np.zeros(steps, np.int32) for key in ("nst", "nfe", "nje", "nqu", "mused")},
        **{"imxer": -1, "lenrw": 0, "leniw": 0},
    }


def _warn_of_results(results: Results, *, has_events: bool) -> None:
    causes = "possible cause: chaotic or very abrupt motion"
    if has_events:
        causes += ", or a solution that grazes the threshold of an event"
    warn_of_points(results.reason, [results.errors], lambda _: causes, results.status)


def odeint(
    func: Callable[..., Any],
    y0: Any,
    t: ArrayLike,
    args: tuple[Any, ...] = (),
    Dfun: Any = None,  # noqa: N803
    col_deriv: Any = 0,
    full_output: Any = 0,
    ml: Any = None,
    mu: Any = None,
    rtol: ArrayLike | None = None,
    atol: ArrayLike | None = None,
    tcrit: ArrayLike | None = None,
    h0: float = 0.0,
    hmax: float = 0.0,
    hmin: float = 0.0,
    ixpr: Any = 0,
    mxstep: int = 0,
    mxhnil: int = 0,
    mxordn: int = 12,
    mxords: int = 5,
    printmessg: Any = 0,
    tfirst: bool = False,
    *,
    threads: int = 0,
) -> Any:
    """Integrate a system of ordinary differential equations, like `scipy.integrate.odeint`.

    `func` is traced: it is called with symbolic arguments, and the recorded equations are solved.

    Parameters
    ----------
    func : callable
        ``func(y, t, *args)``, or ``func(t, y, *args)`` with `tfirst`, returns the derivative of y.
    y0 : array
        The initial conditions, at ``t[0]``. They may be complex, and an element may be an `axis`.
    t : array
        Increasing or decreasing times.
    args : tuple
        Further arguments of `func`. Each may be an `axis`.
    full_output : bool
        Whether to return `infodict` as well.
    rtol, atol : float or array
        Limits of the error of the whole integration, not of one step. The default is 1.49e-8.
    tcrit, hmax
        If a function of time must be sampled: the times of its jumps, and the largest gap between
        samples.
    threads : int
        For a call with axes. The default, 0, uses every core.
    Dfun, col_deriv, ml, mu, h0, hmin, ixpr, mxstep, mxhnil, mxordn, mxords, printmessg
        These steer SciPy's method, and have no effect.

    Returns
    -------
    y : array
        Of shape (len(t), len(y0)), with a leading dimension for each axis.
    infodict : dict
        "error" holds the error estimate of each value, "status" that of each point (as in `Chart`),
        and "message" describes failures. SciPy's step statistics are NaN or 0.

    Raises
    ------
    TraceError
        If `func` cannot be traced.

    Examples
    --------
    >>> import numpy as np
    >>> from hillsweep import axis, odeint
    >>> def pendulum(y, t, damping):
    ...     return [y[1], -damping * y[1] - np.sin(y[0])]
    >>> t = np.linspace(0, 10, 101)
    >>> odeint(pendulum, [3, 0], t, args=(0.25,))[-1].round(4)
    array([ 0.8065, -0.2664])
    >>> odeint(pendulum, [3, 0], t, args=(axis(np.linspace(0, 1, 50)),)).shape
    (50, 101, 2)
    """
    times = _to_times("t", t)
    first, last = (times.item(0), times.item(-1)) if times.size else (math.nan, math.nan)
    if not math.isfinite(first + last):
        raise job_error("t", "the times must be one or more finite numbers")
    breaks = _find_breaks(first, last, _to_step("hmax", hmax))
    if tcrit is not None:
        breaks += tuple(to_finite_floats("tcrit", tcrit).ravel().tolist())
    rtol = _ODEINT_TOLERANCE if rtol is None else rtol
    atol = _ODEINT_TOLERANCE if atol is None else atol
    calling = "func", _to_flag("tfirst", tfirst), False
    problem = _make_problem((func,), y0, args, (first, last), calling, rtol, atol, breaks)
    problem.threads = to_threads(threads)
    full_output = _to_flag("full_output", full_output)
    has_errors = full_output or not problem.shape  # the warning needs them, but a sweep has many
    results = problem.solve_again(times)
    if results is None:
        results = _solve_at("t", lambda x: problem.solve_series(x, has_errors), times, first)
    _warn_of_results(results, has_events=False)
    y = np.moveaxis(results.values, 0, -1) if problem.shape else results.values.T.copy()
    return (y, _make_infodict(results, times)) if full_output else y


# ---- solve_ivp ----


class OdeResult(dict[str, Any]):
    """The result of `solve_ivp`: a dictionary whose keys are also attributes."""

    def __getattr__(self, name: str) -> Any:
        if name not in self:
            raise AttributeError(
                f"the result has no attribute {name!r}; its attributes are: {', '.join(self)}"
            )
        return self[name]

    def __setattr__(self, name: str, value: Any) -> None:
        self[name] = value

    def __dir__(self) -> list[str]:
        return list(self)


def _to_span(t_span: Any) -> tuple[float, float]:
    span = to_floats("t_span", t_span)
    if span.size != 2 or not np.isfinite(span.flat[0]) or np.isnan(span.flat[1]):
        raise job_error(
            "t_span", "the time span must be two numbers, the initial and the final time"
        )
    first, last = span.ravel().tolist()
    return first, last


def _list_ends(first: float, last: float) -> list[float]:
    """The final time, or ever later ones if it is infinite."""
    if math.isfinite(last):
        return [last]
    return [first + math.copysign(max(x, 1e-3 * abs(first)), last) for x in _HORIZONS]


def _to_functions(events: Any) -> tuple[Any, ...]:
    if events is None or callable(events):
        return () if events is None else (events,)
    if not is_array(events):
        raise type_error("events", "a function, or a list of functions", events)
    return tuple(events)


def _check_options(options: dict[str, Any]) -> None:
    unknown = [name for name in options if name not in _STEERING]
    if unknown:  # SciPy only warns, too
        warn(f"solve_ivp has no option {', '.join(unknown)}; it is ignored")


def _find_events(
    problem: Problem, solver: EventSolver, first: float, ends: list[float], result: OdeResult
) -> Survey:
    """Fills in the events. The survey has the final time of a point that no event stops."""
    for last in ends:
        span = np.array([first, last])
        survey = solver.survey(span)
        if (survey.is_stopped | survey.has_failed).all():
            break
    else:
        if len(ends) > 1:
            warn(f"no terminal event occurred, so the integration ended at t = {last:g}")
    result.t_events, result.y_events = solver.find_crossings(span, survey.most)
    if not problem.shape:  # SciPy's shape for an event that never occurs
        result.y_events = [y if y.size else np.empty(0) for y in result.y_events]
    return survey._replace(end=np.where(survey.is_stopped, survey.end, last))


def _fill_in(result: OdeResult, times: Floats, results: Results, is_stopped: Any) -> None:
    has_failed = np.isin(results.status, FAILED)
    status = np.where(has_failed, -1, np.where(is_stopped, 1, 0))
    y, error = (np.moveaxis(x, 0, -2) for x in results[:2])
    if status.ndim > 0:
        _warn_of_results(results, has_events=result.t_events is not None)
    elif has_failed:
        results = results._replace(reason=_POINT_NAMES.sub("", results.reason or _OVERFLOW))
        count = int(np.isfinite(y).all(axis=0).cumprod().sum())
        times, y, error = times[:count], y[:, :count], error[:, :count]
    else:
        _warn_of_results(results, has_events=result.t_events is not None)
    reached = "The solver successfully reached the end of the integration interval."
    message = "A termination event occurred." if np.any(is_stopped) else reached
    result.update(t=times, y=y, error=error, status=status if status.ndim else int(status))
    result.update(
        success=not has_failed.any(), message=results.reason if has_failed.any() else message
    )


def solve_ivp(
    fun: Callable[..., Any],
    t_span: ArrayLike,
    y0: Any,
    method: Any = "RK45",
    t_eval: ArrayLike | None = None,
    dense_output: bool = False,
    events: Any = None,
    vectorized: bool = False,
    args: tuple[Any, ...] | None = None,
    *,
    rtol: ArrayLike = 1e-3,
    atol: ArrayLike = 1e-6,
    max_step: float = math.inf,
    threads: int = 0,
    **options: Any,
) -> OdeResult:
    """Solve an initial value problem, like `scipy.integrate.solve_ivp`.

    `fun` and the event functions are traced: they are called with symbolic arguments, and the
    recorded equations are solved.

    Parameters
    ----------
    fun : callable
        ``fun(t, y, *args)`` returns the derivative of y.
    t_span : (float, float)
        The initial and the final time.
    y0 : array
        The initial conditions. They may be complex, and an element may be an `axis`.
    t_eval : array, optional
        The times of the result; required with an axis. By default they are chosen so that they
        resolve the solution, and are at most `max_step` apart.
    dense_output : bool
        Whether to compute ``result.sol``, the solution as a function of time. Not with an axis.
    events : callable or list of callables, optional
        An event occurs where ``event(t, y, *args)`` changes its sign. The attributes ``terminal``
        and ``direction`` have SciPy's meaning.
    args : tuple, optional
        Further arguments of `fun` and the event functions. Each may be an `axis`.
    rtol, atol : float or array
        Limits of the error of the whole integration, not of one step.
    threads : int
        For a call with axes. The default, 0, uses every core.
    method, first_step, min_step, jac, jac_sparsity, lband, uband
        These steer SciPy's methods, and have no effect.

    Returns
    -------
    result
        With SciPy's attributes, and ``error``, the error estimate of each value of ``y``. Each axis
        adds a leading dimension to ``y``, ``error``, ``status`` and the arrays of ``t_events`` and
        ``y_events``; values after a terminal event, and missing events, are then NaN.

    Examples
    --------
    >>> from hillsweep import solve_ivp
    >>> def ground(t, y):
    ...     return y[0]
    >>> ground.terminal, ground.direction = True, -1
    >>> result = solve_ivp(lambda t, y: [y[1], -10], [0, 100], [0, 15], events=ground)
    >>> result.t_events[0].round(9)
    array([3.])
    """
    _check_options(options)
    first, last = _to_span(t_span)
    step = _to_step("max_step", max_step)
    functions = _to_functions(events)
    if math.isinf(last) and not any(describe(function).terminal for function in functions):
        text = "an infinite time span needs a terminal event"
        raise job_error("t_span", text, "pass a finite final time")
    ends = _list_ends(first, last)
    last = ends[-1]
    calling = "fun", True, _to_flag("vectorized", vectorized)
    breaks = _find_breaks(first, last, step)
    problem = _make_problem((fun, *functions), y0, args, (first, last), calling, rtol, atol, breaks)
    problem.threads = to_threads(threads)
    dense_output = _to_flag("dense_output", dense_output)
    if problem.shape and (t_eval is None or dense_output):
        text = "a sweep with hs.axis requires t_eval, and does not support dense_output"
        raise job_error("t_eval", text, "pass t_eval=np.linspace(*t_span, 200)")
    times = np.array([first, last]) if t_eval is None else _to_times("t_eval", t_eval).copy()
    if not ((min(first, last) <= times) & (times <= max(first, last))).all():
        raise job_error("t_eval", "the times must be within t_span")
    result = OdeResult(sol=None, t_events=None, y_events=None, nfev=0, njev=0, nlu=0)
    solve: Callable[[Floats], Results] = problem.solve_series
    is_stopped: Any = False
    is_undecided = False
    if functions and first != last:
        solver = EventSolver(problem, [describe(function) for function in functions])
        end, is_stopped, _, is_undecided, _ = _find_events(problem, solver, first, ends, result)
        if problem.shape:
            solve = functools.partial(solve_in_parts, solver.solve_series)
        else:
            times = times[np.abs(times - first) <= abs(end - first)]
            last = float(end)
    is_resolved = (t_eval is None or dense_output) and abs(last - first) > 1e3 * math.ulp(first)
    if is_resolved:
        nodes, results = dense.resolve(problem, first, last, step)
        result.sol = dense.make_solution(nodes, results) if dense_output else None
    if is_resolved and t_eval is None:
        times = nodes
    else:
        times = np.array([first, last]) if t_eval is None else times
        results = _solve_at("t_eval", solve, times, first)
    _fill_in(result, times, results, is_stopped)
    if is_undecided and result.success and not np.isinf(results.errors).any():
        warn(_UNDECIDED, PointsWarning)
    return result
