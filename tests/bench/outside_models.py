"""What the two suites of published SBML models share: their options, and a limit on processor time."""

import argparse
import collections
import contextlib
import fnmatch
import random
import signal
from collections.abc import Iterable, Iterator
from pathlib import Path


def make_parser(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("patterns", nargs="*", default=["*"], help="select models by name, as in '*012*'")
    parser.add_argument("--sample", type=int, help="the number of models to draw at random")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--seconds", type=float, default=2, help="the processor time allowed for solving a model")
    return parser


def select(paths: Iterable[Path], options: argparse.Namespace) -> list[Path]:
    found = sorted(x for x in paths if any(fnmatch.fnmatch(x.stem, pattern) for pattern in options.patterns))
    if not found:
        raise SystemExit(f"{options.folder} has no such model")
    return sorted(random.Random(options.seed).sample(found, min(options.sample or len(found), len(found))))


@contextlib.contextmanager
def limit_time(seconds: float) -> Iterator[None]:
    """Raises TimeoutError after so much processor time."""

    def expire(*_: object) -> None:
        raise TimeoutError

    signal.signal(signal.SIGPROF, expire)
    signal.setitimer(signal.ITIMER_PROF, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)


def print_counts(verdicts: list[str]) -> None:
    counts = collections.Counter(verdicts).most_common()
    print(f"{len(verdicts)} models:", ", ".join(f"{n} {name} ({n / len(verdicts):.1%})" for name, n in counts))
