"""A traced function with its initial conditions and arguments.

Traces and their plans are cached, so that a loop of calls prepares the problem once.
"""

from __future__ import annotations

import collections
import functools
import math
import operator
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core
from hillsweep._convert import check_signature, to_values
from hillsweep._errors import memory_error, type_error
from hillsweep._ivp.arguments import Axis, ImaginaryAxis, Lift, fill, is_unchanged, lift
from hillsweep._ivp.data import DataText
from hillsweep._job_text import format_job
from hillsweep._source import Source
from hillsweep._trace import tracer
from hillsweep._trace.errors import TraceError, find_definition, trace_error
from hillsweep._trace.sampling import Span
from hillsweep._trace.symbol import has_symbols

Floats = NDArray[np.float64]

_PARAMETERS_MAX = 32  # of a plan
JOB_TIMES_MAX = 131_072
_DONE, FAILED = 1, (2, 3)  # statuses of a point
_CACHED_MODELS = 8
_CACHED_PLANS = 4  # of each model
_CACHED_BYTES = 8 * JOB_TIMES_MAX  # of their times together; a plan may take 50 times as much


class Form(NamedTuple):
    """How a function is called, and what else determines its job."""

    argument: str  # the function's name in the caller's signature
    is_time_first: bool
    is_vectorized: bool
    is_complex: bool
    size: int  # the number of variables
    tolerance: float
    atol: tuple[float, ...]  # one number, or one per variable
    breaks: tuple[float, ...]

    @property
    def keeps_assignments(self) -> bool:
        """Whether SciPy continues from a y that the function has changed. Its odeint does not."""
        return self.argument == "fun"


class Results(NamedTuple):
    """Outputs of equal length. The dimensions are the output, the axes, and the length."""

    values: NDArray[Any]
    errors: NDArray[np.float32]
    status: Any
    reason: str | None  # why points failed


def _invoke(
    form: Form, function: Any, t: Any, y: Any, template: Any, parameters: Mapping[str, Any]
) -> Any:
    arguments = [fill(x, parameters) for x in template]
    y = y[:, None] if form.is_vectorized else y
    state = np.asarray(y).copy() if form.keeps_assignments and has_symbols(t) else None
    result = function(t, y, *arguments) if form.is_time_first else function(y, t, *arguments)
    if state is not None and any(map(operator.is_not, state.flat, np.asarray(y).flat)):
        raise trace_error(
            "the function assigns to y, which changes the solution in SciPy's solve_ivp",
            "to change the solution, use an event; otherwise begin the function with y = y.copy()",
            find_definition(None),
        )
    pairs = zip(arguments, template, strict=True)
    if has_symbols(t) and not all(is_unchanged(*pair, parameters) for pair in pairs):
        hint = "copy the argument before changing it"
        raise trace_error(
            "the function must not modify the objects passed to it in args",
            hint,
            find_definition(None),
        )
    return result


class _Model:
    """A trace, the conditions under which it can be reused, and its most recent plans."""

    def __init__(self, form: Form, level: Lift, trace: tracer.Trace, span: Span) -> None:
        self.form = form
        self.level = level
        self.guards = trace.guards
        self.span = span if trace.depends_on_span else None
        self.names = trace.names
        keys, self.events = trace.write(())
        self.equations = keys.pop("equations")
        self.let = keys.pop("let", {})
        expressions = [*self.equations, *self.events, *self.let.values()]
        self.data = DataText(keys["data"], expressions) if keys else None
        self.plans: dict[Any, _core.Plan] = {}


_models: collections.deque[_Model] = collections.deque(maxlen=_CACHED_MODELS)


def _allocate(
    shape: tuple[int, ...], has_errors: bool = True
) -> tuple[Floats, NDArray[np.float32]]:
    """Uninitialised arrays for values and for their errors."""
    try:
        return np.empty(shape), np.empty(shape if has_errors else 0, np.float32)
    except (MemoryError, ValueError):  # ValueError: the size overflows
        raise memory_error(math.prod(shape)) from None


def solve_in_parts(solve: Callable[[Floats], Results], times: Floats) -> Results:
    """Solves for more times than one job may have.

    Each part is integrated from the initial time, so its errors include those of all earlier steps.
    """
    whole = solve(times[:JOB_TIMES_MAX])
    if times.size <= JOB_TIMES_MAX:
        return whole
    values, errors, status, reason = [whole.values], [whole.errors], whole.status, whole.reason
    for begin in range(JOB_TIMES_MAX, times.size, JOB_TIMES_MAX - 1):
        part = solve(np.append(times[0], times[begin : begin + JOB_TIMES_MAX - 1]))
        values.append(part.values[..., 1:])
        errors.append(part.errors[..., 1:])
        status = np.where(np.isin(status, FAILED) | (part.status == _DONE), status, part.status)
        reason = reason or part.reason
    return Results(np.concatenate(values, -1), np.concatenate(errors, -1), status[()], reason)


class Problem:
    """One call of odeint or solve_ivp.

    `functions` are the right-hand side and the event functions; `start` is a result of to_start.
    """

    def __init__(
        self,
        form: Form,
        functions: tuple[Any, ...],
        start: list[Any],
        args: tuple[Any, ...],
        times: tuple[float, float],
    ) -> None:
        self.form = form
        self.threads = 0
        self._start = start
        self._values: list[Any] = []  # of the parameters p0, p1, ...
        self._model = self._recall(functions, args, times) or self._trace(functions, args, times)
        self.names = self._model.names
        self.events = self._model.events  # their expressions
        self._coordinates = (*start, *self._values)
        self.shape = tuple([x.values.size for x in self._coordinates if type(x) is Axis])

    def _recall(self, functions: Any, args: Any, times: tuple[float, float]) -> _Model | None:
        for model in tuple(_models):
            if model.form == self.form:
                self._values = []
                if model.guards.match((functions, lift(args, model.level, self._values))):
                    span = model.span
                    if span is None or (span.first, span.last) == (min(times), max(times)):
                        return model
        return None

    def _trace(self, functions: Any, args: Any, times: tuple[float, float]) -> _Model:
        """Makes as many arguments parameters as possible: the function may need some as numbers."""
        form = self.form
        names = ("t", "y") if form.is_time_first else ("y", "t")
        for k, function in enumerate(functions):
            path = "events" if k else form.argument
            if not callable(function):
                raise type_error(path, "a function", function)
            check_signature(path, function, *names, *(f"args[{i}]" for i in range(len(args))))
        span = Span(min(times), max(times), form.tolerance, form.breaks)
        counts = []
        for level in reversed(Lift):
            self._values = []
            template = lift(args, level, self._values)
            counts.append(len(self._values))
            if level > Lift.NONE and (counts[-1] > _PARAMETERS_MAX or counts[-1] in counts[:-1]):
                continue
            try:
                trace = tracer.trace(self._make_system(functions, template, times, span))
                model = _Model(form, level, trace, span)
                break
            except TraceError:
                if level == Lift.NONE or all(isinstance(x, Axis) for x in self._values):
                    raise
        if model.guards.is_complete:
            _models.appendleft(model)
        return model

    def _make_system(
        self, functions: Any, template: Any, times: tuple[float, float], span: Span
    ) -> tracer.System:
        start, values = (
            [x.values[x.values.size // 2] if isinstance(x, Axis) else x for x in numbers]
            for numbers in (self._start, self._values)
        )
        system = tracer.System(
            argument=self.form.argument,
            functions=functions,
            invoke=functools.partial(_invoke, self.form),
            constants=template,
            parameters={f"p{k}": x for k, x in enumerate(values)},
            names=[f"y{k}" for k in range(self.form.size)],
            start=np.array(start, float).view(complex if self.form.is_complex else float),
            times=times,
            span=span,
        )
        with np.errstate(all="ignore"):
            system(times[0], system.start.copy())  # the function's own errors surface unchanged
        return system

    # ---- jobs ----

    def _find_coordinates(self) -> dict[str, Any]:
        """The initial values and arguments by their names in the job."""
        start = {f"x{k}": x for k, x in enumerate(self._start)}
        return start | {f"p{k}": x for k, x in enumerate(self._values)}

    def _is_scattered(self) -> bool:
        """Whether the points form no grid, because the two parts of an axis vary together."""
        return ImaginaryAxis in map(type, self._coordinates)

    def _list_points(self) -> tuple[Floats, ...]:
        """The value of each real axis at all points."""
        points, dimension = [], -1
        for x in self._coordinates:
            if isinstance(x, Axis):
                dimension += type(x) is Axis
                column = x.values.reshape(-1, *[1] * (len(self.shape) - 1 - dimension))
                points.append(np.broadcast_to(column, self.shape).ravel())
        return tuple(points)

    def _sweep(self, plan: _core.Plan, values: Any, errors: Any) -> tuple[Any, str | None]:
        """Fills an array for each output. Returns the status, and why points failed."""
        status = np.empty(self.shape, np.uint8)
        if self._is_scattered():
            points = self._list_points()
            return status, plan.points(points, values, errors, status.ravel(), self.threads, None)
        return status, plan.solve(values, errors, status, self.threads, None)

    def _create_plan(
        self, times: Floats, outputs: list[str], changes: Mapping[str, Any], free: list[str]
    ) -> _core.Plan:
        """A plan with the axes, and with the coordinates in `free` as parameters."""
        model, form = self._model, self.form
        let, grid, is_scattered = dict(model.let), {}, self._is_scattered()
        for name, x in self._find_coordinates().items():
            if isinstance(x, Axis):
                grid[name] = to_values("axis", x.values[:1] if is_scattered else x.values)
            elif name in free:
                grid[name] = [float(x)]
            else:
                let[name] = float(x)
        start = [
            f"x{2 * k} + 1j*x{2 * k + 1}" if form.is_complex else f"x{k}" for k in range(form.size)
        ]
        job = {
            "equations": model.equations + changes.get("equations", []),
            "start": dict(zip(self.names, start, strict=True)) | changes.get("start", {}),
            "t": changes.get("t") or to_values("t", times),
            "let": let,
            "grid": grid | changes.get("grid", {}),
            "output": {f"out{k}": text for k, text in enumerate(outputs)},
            "tolerance": form.tolerance,
        }
        if "events" in changes:
            job["events"] = changes["events"]
        if any(atol := changes.get("atol", form.atol)):
            job["atol"] = atol[0] if len(atol) == 1 else dict(zip(self.names, atol, strict=True))
        text = format_job(job)
        if model.data is not None:
            text = f'{text[:-1]}, "data": {{{model.data.format(times[0], times[-1])}}}}}'
        return Source(text, ".", "").create()

    def solve(self, times: Floats, outputs: list[str], changes: Mapping[str, Any]) -> list[Results]:
        """Returns the outputs of the job with added equations, initial conditions and events."""
        plan = self._create_plan(times, outputs, changes, [])
        values, errors = zip(*(_allocate((*self.shape, n)) for n in plan.values), strict=True)
        status, reason = self._sweep(plan, values, errors)
        return [
            Results(x[None], e[None], status, reason) for x, e in zip(values, errors, strict=True)
        ]

    def list_states(self, pattern: str = "{}") -> list[str]:
        """An expression for each real variable; `pattern` is applied to each."""
        parts = ("re({})", "im({})") if self.form.is_complex else ("{}",)
        return [pattern.format(part.format(name)) for name in self.names for part in parts]

    def join_states(self, results: Results) -> Results:
        """The results for `list_states`, as those of the variables."""
        if not self.form.is_complex:
            return results
        x, errors = results.values, results.errors
        return results._replace(
            values=x[::2] + 1j * x[1::2], errors=np.hypot(errors[::2], errors[1::2])
        )

    def solve_series(self, times: Floats, has_errors: bool = True) -> Results:
        """All variables at two or more strictly monotonic times, starting with the initial one."""
        is_point = not self.shape and len(self._coordinates) <= _PARAMETERS_MAX
        if times.size > JOB_TIMES_MAX:
            curve = self._solve_curve(times) if is_point else None
            return curve or solve_in_parts(lambda x: self.solve_series(x, has_errors), times)
        if is_point and times.size == 2 and self._may_vary_span():
            return self._solve_point(self._get_span_plan(times), 2, *times.tolist())
        if is_point:
            return self._solve_point(self._get_plan(times), times.size)
        values, errors = _allocate((len(self._start), *self.shape, times.size), has_errors)
        plan = self._create_plan(times, self.list_states(), {}, [])
        status, reason = self._sweep(plan, tuple(values), tuple(errors) if has_errors else None)
        return self.join_states(Results(values, errors, status, reason))

    def solve_again(self, times: Floats) -> Results | None:
        """As solve_series, if an earlier call has left a plan for these times; otherwise None."""
        plan = None if self.shape else self._model.plans.get(times.tobytes())
        return None if plan is None else self._solve_point(plan, times.size)

    def _solve_point(self, plan: _core.Plan, count: int, *span: float) -> Results:
        shape = len(self._start), count
        values, errors = np.empty(shape), np.empty(shape, np.float32)
        status, reason = plan.point_series(self._coordinates + span, values, errors)
        return self.join_states(Results(values, errors, status, reason))

    def _solve_curve(self, times: Floats) -> Results | None:
        """One pass over any number of times. It has no status, so it must meet the tolerance."""
        plan = self._get_plan(times[[0, -1]])
        values, errors = _allocate((len(self._start), times.size))
        try:
            if plan.trajectory(self._coordinates, np.ascontiguousarray(times), values, errors):
                return None
        except _core.JobError:  # only the methods for Hill's equation accept the job
            return None
        results = self.join_states(Results(values, errors, _DONE, None))
        sizes = np.array([abs(x).max() for x in results.values])
        excess = results.errors.max(axis=1) - self.form.tolerance * sizes
        return results if np.isfinite(sizes).all() and (excess <= self.form.atol).all() else None

    def _may_vary_span(self) -> bool:
        return self._model.data is None and len(self._coordinates) + 2 <= _PARAMETERS_MAX

    def _get_span_plan(self, span: Floats) -> _core.Plan:
        """A plan whose two times are parameters, for loops that advance by one interval a call."""
        plans, (first, last) = self._model.plans, span.tolist()
        key = b"forward" if first < last else b"backward"
        plan = plans.get(key)
        if plan is None:
            changes = {"t": ["t0", "t1"], "grid": {"t0": [first], "t1": [last]}}
            free = list(self._find_coordinates())
            plan = plans[key] = self._create_plan(span, self.list_states(), changes, free)
        return plan

    def _get_plan(self, times: Floats) -> _core.Plan:
        plans, key = self._model.plans, times.tobytes()
        plan = plans.get(key)
        if plan is None:
            if len(plans) >= _CACHED_PLANS or sum(map(len, plans)) + len(key) > _CACHED_BYTES:
                plans.clear()
            free = list(self._find_coordinates())
            plan = plans[key] = self._create_plan(times, self.list_states(), {}, free)
        return plan
