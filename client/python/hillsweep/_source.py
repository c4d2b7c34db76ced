"""The text of a job, and how errors in it are reported."""

from __future__ import annotations

import functools
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from hillsweep import _hints
from hillsweep._core import JobError, Plan, explain_infinite_errors
from hillsweep._job_text import parse_job
from hillsweep._labels import Labels

# A sampler may be warned at every call of a plan.
_explain_infinite_errors = functools.lru_cache(maxsize=4)(explain_infinite_errors)


class Source:
    """A job ready for the library.

    text is its JSON, folder the directory of the files that it names, and label its name in
    messages ("" if the text was generated, so that line numbers are meaningless).
    """

    # A text and its plan, which create() takes. Sources pickled by 0.2.0 lack the attribute.
    prepared: tuple[str, Plan] | None = None
    labels: Labels | None = None  # of the rows of "points"
    fixed: frozenset[str] = frozenset()  # names in let whose values a traced function has built in

    def __init__(self, text: str, folder: str, label: str) -> None:
        self.text = text
        self.folder = folder
        self.label = label
        self.has_keywords = False
        self.has_end_time = False  # t= was a single number or expression
        self.options: dict[str, Any] = {}  # keywords for the caller; see _job.read

    def create(self, steps_max: int = 0) -> Plan:
        """The job's plan. A positive `steps_max` limits the steps of each point."""
        prepared, self.prepared = self.prepared, None
        if prepared is not None and prepared[0] == self.text:
            return prepared[1]
        with self.explaining():
            return Plan(self.text, self.folder, steps_max)

    def find_causes(self, outputs: bytes) -> str:
        """Name the possible causes of infinite errors in the outputs whose byte is 1."""
        return _explain_infinite_errors(self.text, self.folder, outputs)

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
            if self.has_keywords:
                _hints.rewrite_hint(e, parse_job(self.text))
            raise
