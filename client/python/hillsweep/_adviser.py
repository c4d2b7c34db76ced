"""The advice on ``max_steps`` and ``error_control`` early in a long call of `solve`."""

import time

from hillsweep import _core
from hillsweep._job.hints import to_keywords
from hillsweep._source import Source


class Adviser:
    """Receives the progress of a job, and runs the library's trials if the job proves long."""

    def __init__(self, source: Source, core: _core.Plan) -> None:
        self._core = core
        self._has_keywords = source.has_keywords
        self._finished_trials = 0
        self.restart()

    def restart(self, done: float = 0) -> None:
        """Ignore the time so far, and so many points that an earlier call has solved."""
        self._start_s, self._start_done = time.monotonic(), done

    def advise(self, done: float, points: int) -> str:
        """Return the advice of a trial that is due now, or an empty text."""
        fraction = (done - self._start_done) / max(points - self._start_done, 1)
        elapsed_s = time.monotonic() - self._start_s
        self._finished_trials, text = self._core.advise(self._finished_trials, elapsed_s, fraction)
        return to_keywords(text) if text and self._has_keywords else text
