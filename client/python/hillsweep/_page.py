"""The chart as a page that solves it anew as one moves in it."""

import html
import os
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from hillsweep import _core
from hillsweep._errors import warn
from hillsweep._job.convert import to_path
from hillsweep._job.text import format_job
lazy from hillsweep._storage import inputs

_TEMPLATE = Path(_core.__file__).with_name("page.html")
_TOO_MANY_ROWS = 1001  # PAGE_JOB_ROWS_MAX + 1


class Page:
    """One HTML document with the solver in it. A notebook shows it; ``save`` writes it."""

    _inputs = ""  # the record of the files whose data it contains

    def __init__(self, text: str) -> None:
        self.text = text

    def _repr_html_(self) -> str:
        """Apart from the notebook, which it can neither read nor change."""
        return (
            '<iframe sandbox="allow-scripts allow-downloads" width="100%" height="680" '
            f'style="border: 0" srcdoc="{html.escape(self.text)}"></iframe>'
        )

    def save(self, path: str | os.PathLike[str]) -> None:
        """Write the page, to be opened in any browser, mailed, or put beside a paper."""
        file = Path(to_path("path", path))
        inputs.prepare_file(file, self._inputs)
        file.write_text(self.text, encoding="utf-8", newline="\n")


def list_points(columns: Mapping[str, Any], labels: Mapping[str, Any]) -> dict[str, list[Any]]:
    """The key "points" as lists. A long table is cut, but stays too long for the page."""
    texts = {name: [str(label) for label in x[:_TOO_MANY_ROWS]] for name, x in labels.items()}
    return texts | {name: x[:_TOO_MANY_ROWS].tolist() for name, x in columns.items()}


def make_page(job: dict[str, Any]) -> Page:
    """The page of a job, as `hillsweep explore` writes it."""
    try:
        text, omitted = _core.format_page(format_job(job), ".")
    except _core.JobError as e:
        raise RuntimeError(f"the page cannot solve this job: {e}") from None
    if not _TEMPLATE.is_file():
        return _ask_command(text)
    if omitted:
        warn(f"the page cannot show indexed outputs, so it omits {omitted}")
    text = text.replace("<", "\\u003c")  # "</script>" would end the job, even inside a string
    return Page(_TEMPLATE.read_text(encoding="utf-8").replace("@JOB@", text, 1))


def _ask_command(text: str) -> Page:
    """Get the page from the hillsweep command, for a package that was built without it."""
    command = ["hillsweep", "explore", "-", "-o", "-"]
    try:
        done = subprocess.run(command, input=text, capture_output=True, encoding="utf-8")
    except FileNotFoundError:
        raise FileNotFoundError(
            "this package was built without support for web pages; install a wheel, or build "
            "it again on Linux "
            "after installing clang-22, lld-22, wasi-libc and libclang-rt-22-dev-wasm32"
        ) from None
    if done.returncode != 0:
        raise RuntimeError(done.stderr.strip())
    if done.stderr:
        warn(done.stderr.strip())
    return Page(done.stdout)
