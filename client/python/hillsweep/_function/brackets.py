"""Refuses x[3] in the outputs of a Python function, where it looks like an index but is a time."""

import json
import re
from collections.abc import Iterable
from typing import Any

from hillsweep._errors import job_error

_SUBSCRIPT = re.compile(r"\b(\w+)('*)\s*\[\s*(-?\d+)\s*\]")


def refuse_subscripts(job: dict[str, Any], names: Iterable[str]) -> None:
    """With over two times, the library decides (common/model/builder/brackets.c)."""
    t = job.get("t")
    if (isinstance(t, list) and len(t) > 2) or (isinstance(t, dict) and t.get("count", 2) != 2):
        return
    first = t.get("from", 0) if isinstance(t, dict) else t[0] if isinstance(t, list) and t else 0
    variables = {name.rstrip("'") for name in names}
    texts = [job.get(key) for key in ("output", "such_that", "let")]
    for name, primes, k in _SUBSCRIPT.findall(json.dumps(texts, ensure_ascii=False)):
        if name in variables and not int(k) == first == 0:
            x = name + primes
            text = f"{x}[{k}] may mean an element of the time series, or the value at t = {k}"
            hint = f"write {x}(t[{k}]) for the element, or {x}({k}) for that time"
            if not -2 <= int(k) < 2:
                text = f"{x}[{k}] looks like an element of the time series, which has only 2 times"
                hint = f"write {x}({k}) for the value at t = {k}"
            raise job_error("output", text, hint)
