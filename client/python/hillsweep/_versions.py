"""What later versions of Python have added, in a form that also works on Python 3.11."""

from __future__ import annotations

import builtins
import copy
import dataclasses
import functools
import inspect
import sys
import types
from typing import Any

DICTS: tuple[type[dict[Any, Any]], ...] = (dict, getattr(builtins, "frozendict", dict))  # 3.15
LAZY_IMPORT: Any = getattr(types, "LazyImportType", None)  # 3.15
PLACEHOLDER: Any = getattr(functools, "Placeholder", None)  # 3.14
SENTINEL: type = getattr(builtins, "sentinel", types.NoneType)  # 3.15
REPLACERS = (dataclasses.replace, getattr(copy, "replace", dataclasses.replace))  # 3.13


def find_signature(function: Any, follow_wrapped: bool = True) -> inspect.Signature:
    """Leaves deferred annotations unevaluated, because their names may be undefined."""
    options: dict[str, Any] = {}
    if sys.version_info >= (3, 14):
        from annotationlib import Format

        options["annotation_format"] = Format.FORWARDREF
    return inspect.signature(function, follow_wrapped=follow_wrapped, **options)
