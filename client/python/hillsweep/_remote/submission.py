"""The keyword `broker`: a call submits its job, shows the progress, and waits for the results."""

import contextlib
import re
import sys
from concurrent.futures import wait

from hillsweep._adviser import Adviser
from hillsweep._chart import Chart
from hillsweep._errors import type_error, warn
from hillsweep._progress import Progress, follow
from hillsweep._remote.broker import Broker, Job, connect, describe_failures
from hillsweep._source import Source

_REFRESH_S = 0.2
_BAR_WIDTH = 30


def _format_bar(job: Job) -> str:
    done, points = job.progress
    bar = "#" * (_BAR_WIDTH * done // points)
    share = f"{100 * done // points:3}% of {points:,} points"
    return f"job {job.id} [{bar:{_BAR_WIDTH}}] {share}, {job.status['state']:9}"


def _wait(job: Job, progress: Progress, adviser: Adviser | None) -> None:
    shown = ""
    explained = {""}  # the reasons for waiting that were printed, without their changing numbers
    try:
        while True:
            is_done = job.done()
            if callable(progress):
                progress(*job.progress)
            elif progress or progress is None:
                reason = "" if is_done else job.status["reason"]
                if (kind := re.sub(r"\d", "", reason)) not in explained:
                    print(f"\rjob {job.id}: {reason}".ljust(len(shown) + 1), file=sys.stderr)
                    explained.add(kind)
                    shown = ""
                if (bar := _format_bar(job)) != shown:
                    print(f"\r{bar}", end="", file=sys.stderr)
                    shown = bar
            if is_done:
                return
            points = job.progress[1]
            done = job.status["progress"] * points
            if adviser is not None and done == 0:
                adviser.restart()
            elif adviser is not None and (advice := adviser.advise(done, points)):
                warn(advice)
            wait([job], _REFRESH_S)
    finally:
        if shown:
            print(file=sys.stderr)


def _receive(job: Job, progress: Progress, adviser: Adviser | None) -> Chart | None:
    """The chart, or None if the call has attached to a job that someone then deleted."""
    try:
        _wait(job, progress, adviser)
        with contextlib.suppress(LookupError) if job._is_attached else contextlib.nullcontext():
            return job._wait_for_chart(None)
    except KeyboardInterrupt:
        print(
            f"job {job.id} continues on the broker; get its results with "
            f"broker.job({job.id}).result(), or stop it with broker.job({job.id}).cancel()",
            file=sys.stderr,
        )
        raise
    return None


def solve(
    source: Source, broker: Broker | str, progress: Progress, adviser: Adviser | None = None
) -> tuple[Chart, str | None]:
    """Returns the chart, and why points failed. A connection made for an address is closed."""
    if not isinstance(broker, Broker | str):
        expected = 'a connection from hs.connect, or an address such as "tcp://host:7117"'
        raise type_error("broker", expected, broker)
    follow(progress)  # refuses an invalid value before the job is queued
    with connect(broker) if isinstance(broker, str) else contextlib.nullcontext(broker) as pool:
        chart = None
        while chart is None:
            job = pool._submit(source, attach=True)
            chart = _receive(job, progress, adviser)
        if not pool._keep and not job._is_attached:
            with contextlib.suppress(LookupError, ConnectionError):  # the result matters more
                job.delete()
        return chart, describe_failures(job.status)
