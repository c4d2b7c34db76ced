"""The statistics of a job with noise that have no value, as in client/results/caveats.c."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

import numpy as np

_DONE, _LIMITED = 1, 4  # statuses


def describe_undefined(
    values: Mapping[str, Any], errors: Mapping[str, Any], status: Any, samples: Collection[str]
) -> str:
    """Explain the NaN values that neither a failure nor an infinite error accounts for."""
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
