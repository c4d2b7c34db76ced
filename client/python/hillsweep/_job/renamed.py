"""Lets a call use the identifiers of an imported model that its job lists under "// renamed"."""

import re
from collections.abc import Mapping
from typing import Any

from hillsweep import _core

KEY = "// renamed"
NAME_MAX = _core.name_max  # bytes of a name in a job

_NO_EXPRESSIONS = ("name", "points", "data", "broker")  # keywords


def find_aliases(job: Mapping[str, Any]) -> dict[str, str]:
    """The job's name for each identifier that is no valid name. One such as t keeps its meaning."""
    renamed = job.get(KEY)
    pairs = renamed.items() if isinstance(renamed, Mapping) else ()
    return {old: str(new) for old, new in pairs if len(old) > NAME_MAX or old.startswith("_")}


def translate(value: Any, aliases: Mapping[str, str]) -> Any:
    """Replace the identifiers in the keys and expressions of a value."""
    if not aliases:
        return value
    if isinstance(value, str):
        return re.sub(r"\w+", lambda word: aliases.get(word[0], word[0]), value)
    if type(value) in (list, tuple):
        return type(value)(translate(x, aliases) for x in value)
    if type(value) is dict:
        return {
            aliases.get(key, key): x if key in _NO_EXPRESSIONS else translate(x, aliases)
            for key, x in value.items()
        }
    return value
