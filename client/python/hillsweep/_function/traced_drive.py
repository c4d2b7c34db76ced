"""A Python function of time as a formula, which keeps even the narrowest pulse."""

import math
from collections.abc import Collection
from typing import Any

import numpy as np

from hillsweep._core import JobError
from hillsweep._function import check
from hillsweep._function.function import Written
from hillsweep._trace import tracer
from hillsweep._trace.sampling import Sampled, Span

_INTEGRAL = "integral_"  # the variable whose rate the function is while it is traced


def _invoke(_: int, function: Any, t: Any, *unused: Any) -> Any:
    return function(t)


def trace(
    function: Any,
    name: str,
    span: Span | None,
    is_integrated: bool,
    taken: Collection[str],
    index_count: int,
) -> dict[str, Any] | float:
    """The keys "let", "data" and "index" that define the name.

    If the function must be sampled whole, the result is the argument `steps` of sample_drive.
    `span` is the range of its argument. `is_integrated` is as in System, and the last two
    arguments are as for Trace.write.
    """
    times = (span.first, span.last) if span else (0, 1)
    system = tracer.System(
        name, (function,), _invoke, None, {}, [_INTEGRAL], np.zeros(1), times, span
    )
    system.is_integrated = is_integrated
    try:
        traced = tracer.trace(system)
        if isinstance(sampled := traced.results[0].value, Sampled):
            return sampled.steps or math.inf
        keys = traced.write(taken, index_count)[0]
        if "data" in keys:
            keys["data"] = {key: x.to_json() for key, x in keys["data"].items()}
        job = keys | {"start": {_INTEGRAL: 0}, "t": list(times)}
        is_singular = check.check([Written(system, traced, keys, {})], job, {}, ".")
    except JobError:
        return math.inf
    if is_singular and span is not None:  # samples can pass an integrable singularity
        return math.inf
    formula = keys.pop("equations")[0].partition(" = ")[2]
    return keys | {"let": keys.get("let", {}) | {name: formula}}
