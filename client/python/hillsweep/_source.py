"""The text of a job, and how errors in it are reported."""

import contextlib
import functools
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from types import MappingProxyType
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from hillsweep import _pickles
from hillsweep._core import JobError, Plan, find_causes, listed_max
from hillsweep._errors import warn
from hillsweep._formulas import list_formulas
from hillsweep._job import hints
from hillsweep._job.text import (
    expand_output,
    format_job,
    make_document,
    parse_job,
    parse_json,
    state_format,
)
from hillsweep._labels import Labels

_BINARY_MIN = 10_000  # numbers of a matrix that reaches the library without becoming text


def _split_matrix(entry: Any) -> tuple[list[int], list[Any]] | None:
    """The shape and the rows of a large dense matrix of numbers in "let"; otherwise None."""
    if isinstance(entry, dict) and entry.keys() == {"shape", "values"}:
        shape, rows = entry["shape"], [entry["values"]]
    elif isinstance(entry, list) and set(map(type, entry)) == {list}:
        shape, rows = [len(entry), len(entry[0])], entry
    else:
        return None
    if not isinstance(rows[0], list) or len(rows) * len(rows[0]) < _BINARY_MIN:
        return None
    is_regular = all(len(x) == len(rows[0]) and set(map(type, x)) == {float} for x in rows)
    return (shape, rows) if is_regular else None


class _Parts(NamedTuple):
    """A job whose large matrices are kept apart from its text."""

    text: str  # in which placeholders refer to the numbers
    numbers: NDArray[np.float64]
    is_nested: dict[str, bool]  # by the name of a matrix: whether it was a list of rows

    @classmethod
    def split(cls, job: dict[str, Any]) -> _Parts | None:
        """None if the job has no large matrix, or may be beyond the limit for its lists."""
        let, arrays, is_nested = dict(job.get("let", {})), [np.empty(0)], {}
        for name, entry in let.items():
            if found := _split_matrix(entry):
                offset, is_nested[name] = sum(map(len, arrays)), isinstance(entry, list)
                arrays.append(np.ravel(found[1]))
                let[name] = {"shape": found[0], "values": {"data": [offset, arrays[-1].size]}}
        if not is_nested:
            return None
        parts = cls(format_job(job | {"let": let}), np.concatenate(arrays), is_nested)
        return parts if parts.numbers.size + len(parts.text) // 2 <= listed_max else None

    def join(self) -> dict[str, Any]:
        job = parse_json(self.text)
        for name, is_nested in self.is_nested.items():
            entry = job["let"][name]
            offset, count = entry["values"]["data"]
            values = self.numbers[offset : offset + count]
            if is_nested:
                job["let"][name] = values.reshape(entry["shape"]).tolist()
            else:
                entry["values"] = values.tolist()
        return job


class Source:
    """A job ready for the library.

    text is its JSON, folder the directory of the files that it names, and label its name in
    messages ("" if the text was generated, so that line numbers are meaningless).
    """

    prepared: tuple[str, Plan] | None = None  # a text and its plan, which create() takes
    labels: Labels | None = None  # of the rows of "points"
    unused_columns: tuple[str, ...] = ()  # of "points", which the library does not receive
    job_file_record = ""  # see _storage/inputs.py
    table_checksum = 0  # of the table that these labels belong to
    fixed: frozenset[str] = frozenset()  # names in let whose values a traced function has built in
    exemptions: Collection[tuple[str, str]] = ()  # kinds and subjects of warnings that are omitted
    formulas: Mapping[str, str] = MappingProxyType({})  # of the outputs, before any rewriting
    written_output: Any = None  # the key "output", if the text has been rewritten already
    outline: str | None = None  # of a pickled job without a translation; see _core.translate
    _parts: _Parts | None = None  # the job, until its text is needed
    __setstate__ = _pickles.restore

    def __init__(self, text: str, folder: str, label: str) -> None:
        self.text = text
        self.folder = folder
        self.label = label
        self.has_keywords = False
        self.options: dict[str, Any] = {}  # keywords for the caller; see _job.reading.read

    def __copy__(self) -> Source:
        other = Source.__new__(Source)
        vars(other).update(vars(self))
        return other

    @classmethod
    def derive(cls, job: dict[str, Any], folder: str) -> Source:
        """An auxiliary job, which is never refused as ambiguous (job_allows_ambiguity)."""
        source = cls("", folder, "")
        source.set_job(job | {"// derived from another job": True})
        return source

    def set_job(self, job: dict[str, Any]) -> None:
        """Takes the job in JSON form. With large matrices, its text is made only on demand."""
        job = state_format(job) if "tiles" in job else job  # or it might pass for an old job.json
        self._parts = _Parts.split(job)
        if self._parts is None:
            self.text = format_job(job)
        else:
            vars(self).pop("text", None)

    @functools.cached_property
    def text(self) -> str:
        assert self._parts is not None
        return format_job(self._parts.join())

    def _get_parts(self) -> _Parts | None:
        """None once there is a text, because that may have been replaced."""
        return None if "text" in vars(self) else self._parts

    def read_job(self, output_name: str) -> dict[str, Any]:
        """The job as parse_job returns it."""
        if (parts := self._get_parts()) is None:
            return parse_job(self.text, output_name)
        job = parts.join()
        if isinstance(job.get("output"), str):
            job["output"] = expand_output(job["output"], output_name)
        return job

    def create(self, steps_max: int = 0) -> Plan:
        """The job's plan. A positive `steps_max` limits the steps of each point.

        Afterwards, the text has the plain notation.
        """
        plan = self._create(steps_max)
        plain = plan.plain_text
        if plain or self.written_output:
            written = self.written_output or parse_json(self.text).get("output")
            self.formulas = list_formulas(written, plan.outputs)
        if plain:
            self.text, self.label = plain, ""
        return plan

    def prepare(self) -> None:
        """Raises the errors of `create` now, and keeps the plan for it."""
        self.prepared = self.text, self._create(0)

    def _create(self, steps_max: int) -> Plan:
        prepared, self.prepared = self.prepared, None
        if prepared is not None and prepared[0] == self.text:
            return prepared[1]
        if (parts := self._get_parts()) is not None:
            with contextlib.suppress(JobError):  # only the text can name files, and explain faults
                return Plan(make_document(parts.text, parts.numbers), self.folder, steps_max)
        with self.explaining():
            return Plan(self.text, self.folder, steps_max)

    def issue_warnings(self, warnings: list[tuple[str, str, str]]) -> None:
        """Issue the library's list of warnings, in the terms of the call."""
        for kind, subject, text in warnings:
            if (kind, subject) in self.exemptions:
                continue
            # The kind "file" may quote the user's own files.
            warn(hints.to_keywords(text) if self.has_keywords and kind != "file" else text)

    def find_causes(self, point: int, seconds: float = 10) -> int:
        """The causes of the infinite errors at one point, which is solved again."""
        return find_causes(self.text, self.folder, point, seconds)

    @contextmanager
    def explaining(self) -> Iterator[None]:
        """Adapt the library's errors to the form in which the job was given."""
        try:
            yield
        except JobError as e:
            if self.label and e.line:
                e.args = (f"{self.label}:{e.line}:{e.column}: {e}",)
            else:
                e.line = e.column = 0
            if self.has_keywords or self.unused_columns:
                hints.rewrite_hint(e, parse_job(self.text), self.unused_columns)
            raise
