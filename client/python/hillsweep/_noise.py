"""Jobs with noise or random events, and their statistics that have no value."""

from collections.abc import Collection, Mapping
from typing import Any

import numpy as np

_DONE, _LIMITED = 1, 4  # statuses
_COMMENTS = "//", "#", "_"


def has_rates(events: object) -> bool:
    """Whether this value of the key "events" has a random event."""
    return isinstance(events, Mapping) and any(
        isinstance(event, Mapping) and "rate" in event and not str(name).startswith(_COMMENTS)
        for name, event in events.items()
    )


def list_names(noise: object) -> list[Any]:
    """The white noises and the variates in this value of the key "noise"."""
    keys = "white", "ito", "stratonovich", "uniform", "normal"
    values = [noise.get(key) for key in keys] if isinstance(noise, Mapping) else [noise]
    return [name for x in values if x is not None for name in np.ravel(np.asarray(x, object))]


def describe_undefined(
    values: Mapping[str, Any], errors: Mapping[str, Any], status: Any, samples: Collection[str]
) -> str:
    """Explain the NaN values that neither a failure nor an infinite error accounts for.

    The command has the same text in client/results/caveats.c.
    """
    is_solved = np.isin(status, (_DONE, _LIMITED))
    names = [
        name
        for name, x in values.items()
        if name not in samples and (np.isnan(x) & ~np.isinf(errors.get(name, 0)))[is_solved].any()
    ]
    if not names:
        return ""
    return (
        f"there are NaN values in {', '.join(names)}, probably because some path lacks the "
        "quantity, such as first(x > 1) without a crossing, or a value after a stop; for the "
        "probability of a passage before the time T, write expect(max(x, t < T) > 1); for its "
        "mean time, integrate for longer"
    )
