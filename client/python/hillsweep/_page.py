"""The chart as a page that solves it anew as one moves in it."""

from __future__ import annotations

import html
import json
import os
import subprocess
from pathlib import Path
from typing import Any


class Page:
    """One HTML document with the solver in it. A notebook shows it; ``save`` writes it."""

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
        Path(path).write_text(self.text, encoding="utf-8")


def make_page(job: dict[str, Any]) -> Page:
    """The page of a job, as `hillsweep explore` writes it."""
    command = ["hillsweep", "explore", "-", "-o", "-"]
    try:
        done = subprocess.run(
            command, input=json.dumps(job), capture_output=True, text=True, encoding="utf-8"
        )
    except FileNotFoundError:
        raise FileNotFoundError(
            "the hillsweep command is not in PATH; explore requires it"
        ) from None
    if done.returncode != 0:
        raise RuntimeError(done.stderr.strip())
    return Page(done.stdout)
