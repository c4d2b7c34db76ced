"""Shows that a large job is being traced and built, before any point can report progress."""

import contextlib
import sys
import threading
import time
from collections.abc import Iterator

INTERVAL_S = 1.0  # a shorter setup shows nothing


def _show_until(has_ended: threading.Event) -> None:
    start, line = time.monotonic(), ""
    while not has_ended.wait(INTERVAL_S):
        line = f"preparing the job, {time.monotonic() - start:.0f} s"
        print(f"\r{line}", end="", file=sys.stderr, flush=True)
    if line:
        print(f"\r{' ' * len(line)}\r", end="", file=sys.stderr, flush=True)


@contextlib.contextmanager
def show_setup() -> Iterator[None]:
    """Counts the seconds of the block on standard error, and then erases the line."""
    has_ended = threading.Event()
    thread = threading.Thread(target=_show_until, args=(has_ended,), daemon=True)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()
