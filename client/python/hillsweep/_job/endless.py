"""An infinite time span, which an event must end."""

import math
from typing import Any

import numpy as np

from hillsweep._errors import job_error

# JSON has no infinity. The solver accepts final times up to this one.
_LAST_TIME = 1e300


def bound(t: Any) -> float | list[Any] | None:
    """The times with a finite last one, or None unless that is infinite."""
    is_list = isinstance(t, list | tuple) or (isinstance(t, np.ndarray) and t.ndim == 1)
    last = t[-1] if is_list and len(t) > 1 else t
    if not isinstance(last, float | np.floating) or not math.isinf(last):
        return None
    end = math.copysign(_LAST_TIME, last)
    return [*t[:-1], end] if is_list else end


def check_stop(events: Any) -> None:
    """Refuse a job with an infinite span, unless one of its events stops the integration."""
    listed = events.values() if isinstance(events, dict) else ()
    if not any(isinstance(event, dict) and event.get("stop") for event in listed):
        raise job_error(
            "t",
            "the time span is infinite, but no event stops the integration",
            'give a finite span, or add a stop, as in events={"done": {"when": "x < 0", "stop": '
            "True}}; for an equilibrium, replace t by steady=True",
        )
