"""Builds a job from a file, JSON text, a dictionary, equations or keywords."""

import copy
import errno
import functools
import os
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any, cast

import numpy as np

from hillsweep._core import JobError, is_stored_file
from hillsweep._errors import job_error
from hillsweep._job import label_order, migration, notation, sparse_points
from hillsweep._job.convert import is_function, to_dict, to_path
from hillsweep._job.equations import EquationsWriter, is_equations
from hillsweep._job.renamed import find_aliases, translate
from hillsweep._job.text import parse_json
from hillsweep._source import Source
lazy from hillsweep._storage import inputs
lazy from hillsweep._trace.errors import TraceError

JobLike = str | os.PathLike[str] | Mapping[str, Any] | Sequence[Any] | Callable[..., Any] | None

_ORDER = "the order"
_BOM = "\ufeff"
_EQUATION_SIGNS = re.compile("[='*+^\u2032\u2033]")
_EQUATION_HINT = (
    "if this is an equation, write both sides with =, and derivatives with primes: "
    "\"x'' + a*x = 0\""
)


def noting_order[Function: Callable[..., Any]](function: Function) -> Function:
    """Decorate a function that calls add_keywords. Python loses the place of a named keyword, but
    ``events`` may be a parameter of the equations, and the axes have the order of the call."""

    @functools.wraps(function)
    def call(*args: Any, **keywords: Any) -> Any:
        return function(*args, **keywords, **{_ORDER: list(keywords)})

    return cast(Function, call)


def add_keywords(keywords: dict[str, Any], **named: Any) -> dict[str, Any]:
    """Add the keywords that a signature names for the sake of editors, if they were given."""
    given = {name: x for name, x in named.items() if x is not None} | keywords
    return {name: given[name] for name in keywords[_ORDER] if name in given}


def read(
    job: JobLike, keywords: Mapping[str, Any], free: bool = False, options: tuple[str, ...] = ()
) -> Source:
    """The job of a call. With `free`, as for hs.plan, parameters need no values.

    Keywords named in `options` go to Source.options, unless the job has such a parameter.
    """
    if is_equations(job):
        if "equations" in keywords:
            raise job_error(
                "equations",
                "the equations are given twice, in the first argument and in the keyword equations",
                "remove one of the two",
            )
        job, keywords = None, {**keywords, "equations": job}
    if job is None or isinstance(job, Mapping):
        source = Source("", ".", "")
        written = migration.translate_given(notation.thaw(to_dict("job", job or {})))
    else:
        source = _find(job)
        if not keywords:
            return source
        copy.copy(source).create()  # reports faults in the text with their line and column
        written = parse_json(source.text)
        source.label = ""
    source.has_keywords = bool(keywords)
    own = EquationsWriter.keywords  # the others may be arguments of a Python function
    keywords = {key: notation.thaw(x) if key in own else x for key, x in keywords.items()}
    label_order.refuse_differences(written, keywords)
    keywords = sparse_points.expand(written, keywords)
    keywords = translate(dict(keywords), find_aliases(written))
    source.exemptions = _list_exemptions(written, keywords)
    try:
        EquationsWriter(dict(written), source, free).write(dict(keywords), options)
    except JobError as error:
        ranges = notation.mark_step_ranges(keywords)
        if not ranges or not is_function(keywords.get("equations")):
            if isinstance(error, TraceError) and error.own_exception is not None:
                raise error.own_exception from None
            raise
        EquationsWriter(written, source, free).write(keywords | ranges, options)
    return source


def _list_items(section: Mapping[str, Any]) -> dict[str, Any]:
    grid = section.get("grid")
    return {**section, **(grid if isinstance(grid, Mapping) else {})}


def _list_exemptions(job: dict[str, Any], keywords: Mapping[str, Any]) -> set[tuple[str, str]]:
    """The writer checks keywords itself, and an array is never a mistaken range."""
    arrays = {("range", name) for name, x in _list_items(job).items() if isinstance(x, np.ndarray)}
    return arrays | {("range", name) for name in _list_items(keywords)}


def _make_source(text: str, folder: str, label: str) -> Source:
    """A job of format 1 is translated before any keyword changes it."""
    is_stored = is_stored_file(folder, os.path.basename(label))
    if is_stored or '"format"' in text:
        translation = migration.translate_text(text, folder, is_stored)
        return Source(translation, folder, label if translation is text else "")
    return Source(text, folder, label)


def _find(job: object) -> Source:
    """Text that begins with a brace is JSON; anything else is the name of a file."""
    if isinstance(job, str) and job.removeprefix(_BOM).lstrip().startswith("{"):
        return _make_source(job.removeprefix(_BOM), ".", "job")
    path = to_path("job", job, "a file name, JSON text, a dictionary or equations")
    try:
        with open(path, encoding="utf-8-sig", newline="") as f:
            source = _make_source(f.read(), os.path.dirname(path) or ".", path)
        source.job_file_record = inputs.describe(path)
        return source
    except UnicodeDecodeError:
        raise job_error(
            "job", f"the job file {path} is not UTF-8 text", "save it as UTF-8"
        ) from None
    except OSError as e:
        is_no_file = e.errno in (errno.ENOENT, errno.ENAMETOOLONG, errno.EINVAL)  # * on Windows
        if is_no_file and isinstance(job, str) and _resembles_equation(job):
            e.strerror = f"{e.strerror} ({_EQUATION_HINT})"
        raise


def _resembles_equation(text: str) -> bool:
    return bool(_EQUATION_SIGNS.search(text)) and not text.lower().endswith(".json")
