"""Solve a job file with the Python package alone, on any operating system."""

import argparse
import ctypes
import math
import os
import sys
import time
import warnings
from pathlib import Path

from hillsweep import _core
from hillsweep._job.reading import read
from hillsweep._solve import solve_prepared
from hillsweep._storage import charts
from hillsweep._storage.destination import CsvFile, Folder

# The exit codes of the command hillsweep, by the first exception that matches.
_EXIT_CODES = {
    _core.JobError: 8,
    ConnectionError: 7,
    FileNotFoundError: 2,
    FileExistsError: 8,
    ValueError: 2,
    OSError: 1,
    ImportError: 1,
    LookupError: 1,
    MemoryError: 1,
    RuntimeError: 1,
}
_POINTS_FAILED, _INTERRUPTED = 3, 130
_STATUS_FAILED = 2
_NICENESS = 10
_BELOW_NORMAL_PRIORITY_CLASS = 0x4000  # of Windows


class _Progress:
    """One line that is redrawn in a terminal; elsewhere, a new line every few seconds."""

    def __init__(self) -> None:
        self._interval_s = 0.1 if sys.stderr.isatty() else 5.0
        self._end = "\r" if sys.stderr.isatty() else "\n"
        self._shown_s = -math.inf

    def __call__(self, done: int, points: int) -> None:
        if time.monotonic() >= self._shown_s + self._interval_s:
            self._shown_s = time.monotonic()
            line = f"[{done:,}/{points:,}  {100 * done // points}%]"
            print(line, end=self._end, file=sys.stderr, flush=True)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m hillsweep", description=__doc__)
    parser.add_argument("--version", action="version", version=f"hillsweep {_core.version}")
    commands = parser.add_subparsers(dest="command", required=True)
    run = commands.add_parser("run", help="solve a job and store the results", description=__doc__)
    add = run.add_argument
    add("job", type=Path, help="the job file")
    add(
        "-o", "--output", type=Path, help="a folder or a .csv file (default: the job without .json)"
    )
    add("-j", "--jobs", type=int, metavar="N", help="the number of threads (default: one per core)")
    add("--full", action="store_true", help="run at normal instead of low priority")
    add("--force", action="store_true", help="replace earlier results")
    add("--broker", metavar="ADDRESS", help="solve on this broker's workers, with $HILLSWEEP_KEYS")
    args = parser.parse_args()
    if args.jobs is not None and args.jobs < 1:
        run.error("-j must be at least 1")
    if args.output is None:
        is_json = args.job.suffix == ".json"
        args.output = args.job.with_suffix("") if is_json else Path(f"{args.job}.results")
    elif args.output.suffix.lower() in {*charts.FILE_SUFFIXES} - {".csv"}:
        run.error("-o must name a folder or a .csv file")
    return args


def _lower_priority() -> None:
    if sys.platform == "win32":
        this_process = ctypes.c_void_p(-1)
        ctypes.windll.kernel32.SetPriorityClass(this_process, _BELOW_NORMAL_PRIORITY_CLASS)
    else:
        os.nice(_NICENESS)


def _run(args: argparse.Namespace) -> int:
    source = read(args.job, {})
    core = source.create()
    destination: CsvFile | Folder
    if args.output.suffix.lower() == ".csv":
        destination = CsvFile(args.output, source, core, args.force)
    else:
        destination = Folder(args.output, source, core, args.force)
    if not args.full:
        _lower_priority()
    source.options["broker"] = args.broker
    chart = solve_prepared(source, core, args.jobs or 0, True if args.broker else _Progress())
    destination.write(chart)
    points = "1 point" if chart.status.size == 1 else f"{chart.status.size:,} points"
    print(f"solved {points}; the results are in {args.output}", file=sys.stderr)
    return _POINTS_FAILED if _STATUS_FAILED in chart.status else 0


def _show_warning(message: Warning | str, *_: object, **__: object) -> None:
    print(f"warning: {message}", file=sys.stderr)


def main() -> int:
    warnings.showwarning = _show_warning
    try:
        return _run(_parse_arguments())
    except KeyboardInterrupt:
        print("hillsweep: the run was interrupted before it wrote its results", file=sys.stderr)
        return _INTERRUPTED
    except tuple(_EXIT_CODES) as error:
        print(f"hillsweep: {str(error) or type(error).__name__}", file=sys.stderr)
        return next(code for kind, code in _EXIT_CODES.items() if isinstance(error, kind))


if __name__ == "__main__":
    sys.exit(main())
