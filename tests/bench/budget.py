"""Runs each measurement in its own process, so that a crash or a hang loses only that measurement."""

import contextlib
import enum
import math
import multiprocessing
import os
import signal
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from multiprocessing.connection import Connection
from typing import Any, TypeVar

T = TypeVar("T")


class Failure(enum.StrEnum):
    ERROR = "failed"
    TIMEOUT = "timed out"
    SKIPPED = "no time left"


def send_results(parent: Connection, folder: str, produce: Callable[[], Iterable[object]]) -> None:
    os.setpgrp()
    os.environ["TMPDIR"] = tempfile.tempdir = folder
    for result in produce():
        parent.send(result)
    parent.send(None)


@contextlib.contextmanager
def start_process(produce: Callable[[], Iterable[object]]) -> Iterator[Connection]:
    """Afterwards, ends the process and the programs that it has started, and removes their files."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the cleanup runs
    receiver, sender = multiprocessing.Pipe(duplex=False)
    with receiver, tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        process = multiprocessing.get_context("fork").Process(target=send_results, args=(sender, folder, produce))
        process.start()
        sender.close()
        try:
            yield receiver
        finally:
            process.kill()
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.join()


class Budget:
    """Limits the wall time of each measurement. All must end by a deadline on the monotonic clock."""

    def __init__(self, each_seconds: float = 3600, deadline: float = math.inf) -> None:
        self.each_seconds, self.deadline = each_seconds, deadline
        self.failure_count = 0

    def collect(self, generator: Callable[..., Iterable[T]], *arguments: Any) -> tuple[list[T], Failure | None]:
        """Returns what the generator has yielded, and the reason if it did not finish."""
        results: list[T] = []
        end = min(self.deadline, time.monotonic() + self.each_seconds)
        failure = Failure.SKIPPED
        if time.monotonic() < end:
            with start_process(lambda: generator(*arguments)) as child:
                try:
                    while child.poll(max(0, end - time.monotonic())):
                        if (result := child.recv()) is None:
                            return results, None
                        results.append(result)
                    failure = Failure.TIMEOUT
                except EOFError:
                    failure = Failure.ERROR
        self.failure_count += 1
        return results, failure

    def call(self, function: Callable[..., T], *arguments: Any) -> T | Failure:
        results, failure = self.collect(lambda: [function(*arguments)])
        return failure or results[0]
