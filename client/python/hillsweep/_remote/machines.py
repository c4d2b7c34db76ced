"""The keywords `on` and `folder`: the command `hillsweep run` solves a job.

Without `folder`, the results pass through a folder in the user's cache. An interrupted call leaves
that folder behind, so that a repeated call resumes the job. Only there is anything ever replaced
or deleted.
"""

import contextlib
import itertools
import json
import os
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import IO, Any

import numpy as np

from hillsweep import _core, _labels, _reuse
from hillsweep._adviser import Adviser
from hillsweep._chart import Chart, make_chart
from hillsweep._errors import job_error, type_error, warn
from hillsweep._grid_results import compute_checksum
from hillsweep._job.convert import to_path, to_text
from hillsweep._points import to_threads
from hillsweep._progress import Monitor, Progress
from hillsweep._remote.broker import describe_failures
from hillsweep._source import Source
from hillsweep._storage import charts, manifest
from hillsweep._storage.folder import JOB_FILE

_REFRESH_S = 0.5
_OTHER_FOLDER = "name a new or empty folder"


def _list_hosts(on: object) -> list[str]:
    if on is None:
        return []
    if not isinstance(on, Iterable):
        raise type_error("on", 'a list of machines, such as ["lab1", "me@lab2"]', on)
    return [to_text("on", host) for host in ([on] if isinstance(on, str) else on)]


def _find_command(keyword: str) -> str:
    """The command of this release: that of the build folder or the wheel, or one in PATH."""
    schemes = sysconfig.get_default_scheme(), sysconfig.get_preferred_scheme("user")
    folders = [sysconfig.get_path("scripts", scheme) for scheme in schemes]
    for folder in str(Path(_core.__file__).parent.parent.parent / "bin"), *folders, None:
        if command := shutil.which("hillsweep", path=folder):
            answer = subprocess.run([command, "--version"], capture_output=True, text=True)
            if answer.stdout.split() == ["hillsweep", _core.version]:
                return os.path.abspath(command)
    text = f"this keyword needs the command hillsweep {_core.version}, which runs only on Linux"
    raise job_error(keyword, text, "add that command to PATH, or use broker=... or executor=...")


def _make_command(options: Mapping[str, Any], threads: int) -> list[str]:
    keyword = "folder" if options.get("on") is None else "on"
    for name in "broker", "executor":
        if options.get(name) is not None:
            text = f"a call cannot use both {keyword} and {name}"
            raise job_error(keyword, text, "remove one of the two keywords")
    hosts = _list_hosts(options.get("on"))
    words = [_find_command(keyword), "run", "-", "--json", "--end-with-parent"]
    if hosts:
        words.append(f"--on={','.join(hosts)}")
    if count := to_threads(threads):
        words.append(f"--jobs={count}")
    return words


def _to_folder(value: object) -> Path:
    """The folder must be new, empty or that of a run. The command compares the jobs."""
    name = to_path("folder", value)
    if not name or (os.path.lexists(name) and not os.path.isdir(name)):
        raise job_error("folder", f"{name!r} is not a folder", _OTHER_FOLDER)
    folder = Path(name)
    if not folder.exists() or charts.holds_run(folder):
        return folder
    # A run that was killed at its start has left only its hidden files.
    if others := [x for x in os.listdir(folder) if not x.startswith(manifest.STATE)]:
        text = f"the folder {name} is not that of a run, and contains {min(others)}"
        raise job_error("folder", text, _OTHER_FOLDER)
    return folder


@contextlib.contextmanager
def _reserve_folder(core: _core.Plan) -> Iterator[Path]:
    """A folder that is named after the job. Simultaneous identical calls get different ones."""
    import fcntl  # Windows lacks it

    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache").absolute()
    name = compute_checksum(core)[:16]
    for number in itertools.count(1):
        folder = cache / "hillsweep" / "runs" / f"{name}-{number}"
        folder.mkdir(0o700, parents=True, exist_ok=True)
        with (folder / "lock").open("w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                continue
            try:
                yield folder
            finally:
                if not (folder / "results").exists():
                    shutil.rmtree(folder, ignore_errors=True)
            return


def _format_error(error: Mapping[str, Any]) -> str:
    return "; ".join(filter(None, (error["message"], error.get("hint"))))


def _advise_on_stored(results: Path) -> str:
    folder, job = shlex.quote(str(results)), shlex.quote(str(results / JOB_FILE))
    return (
        f"; to read the stored points, call hs.load({str(results)!r}, partial=True); to finish "
        f"their job, run `hillsweep run {job} -o {folder}`; to copy points of this release into a "
        f"similar job, give `hillsweep run` the option `--from {folder}`"
    )


def _handle_message(line: str, results: Path) -> None:
    """Turn a line of the command's standard error into a warning or an exception."""
    try:
        message = json.loads(line)
    except ValueError:
        print(line, end="", file=sys.stderr)
        return
    if "stalled" in message:
        warn(f"the run is waiting until it can store results: {message['stalled']}", RuntimeWarning)
        return
    if "host" in message:
        text = f"continuing without {message['host']}: {_format_error(message['error'])}"
        warn(text, RuntimeWarning)
        return
    hint, option, _ = message.get("hint", "").partition(" with -o")  # a call has no such options
    if message["name"] in ("usage", "job_refused"):
        path = message.get("path") or ("folder" if option else "on")
        if option and message["name"] == "job_refused" and (results / JOB_FILE).exists():
            hint += _advise_on_stored(results)
        raise job_error(path, message["message"], hint)
    raise RuntimeError(_format_error(message | {"hint": hint}))


def _count_stored(results: Path) -> tuple[int, int] | None:
    """The numbers of stored points and of all points; None while the job is being stored."""
    try:
        status = np.load(results / "status.npy", mmap_mode="r")
    except OSError, EOFError, ValueError:
        return None
    return int(np.count_nonzero(status)), status.size


@contextlib.contextmanager
def _open_text(text: str) -> Iterator[IO[bytes]]:
    with tempfile.TemporaryFile() as file:
        file.write(text.encode())
        file.seek(0)
        yield file


def _run(words: list[str], source: Source, results: Path, monitor: Monitor) -> dict[str, Any]:
    """Run the command to its end, and return the status of the finished job."""
    words = [*words, f"--output={results.absolute()}"]
    with (
        _open_text(source.text) as job,
        tempfile.NamedTemporaryFile() as log,
        open(log.name, encoding="utf-8", errors="replace") as messages,
        subprocess.Popen(
            words, stdin=job, stdout=subprocess.PIPE, stderr=log, cwd=source.folder
        ) as process,
    ):
        answer = None
        try:
            while answer is None:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    answer = process.communicate(timeout=_REFRESH_S)[0]
                for line in messages.readlines():
                    monitor.end_line()
                    _handle_message(line, results)
                if stored := _count_stored(results):
                    monitor(*stored)
        finally:
            process.terminate()
            process.wait()
    if not answer:
        raise RuntimeError(f"hillsweep run has ended with the status {process.returncode}")
    status: dict[str, Any] = json.loads(answer)
    if status["state"] != "done":
        raise RuntimeError(f"the job has failed: {status['reason']}")
    return status


def _print_shares(status: Mapping[str, Any]) -> None:
    for machine in status.get("machines", ()):
        share = f"{machine['points']:,} of {status['points_total']:,}"
        print(f"{machine['host']} solved {share} points", file=sys.stderr)


def _solve_into(
    results: Path, words: list[str], source: Source, monitor: Monitor
) -> tuple[Chart, dict[str, Any]]:
    """Return the chart, and the status of the finished job."""
    path = shlex.quote(os.path.join(".", results))
    monitor.set_heading(f"to follow this run elsewhere: hillsweep status {path}")
    if stored := _count_stored(results):
        monitor.adviser.restart(stored[0])
    try:
        with monitor:
            status = _run(words, source, results, monitor)
    except KeyboardInterrupt as interrupt:
        if (stored := _count_stored(results)) and stored[0] > 0:
            share = f"{stored[0]:,} of {stored[1]:,} points"
            interrupt.add_note(f"{share} are stored in {results}; repeat the call to continue")
        raise
    job = (results / JOB_FILE).read_bytes()
    chart = make_chart(job, lambda name: np.load(results / name))
    chart._set_labels(source.labels or _labels.read(results, chart.points))
    chart._revisions = charts.read_revisions(results)
    return chart, status


def _store_labels(folder: Path, source: Source) -> None:
    """Store the labels of a data frame, which the text of a job lacks. An edited file is kept."""
    file, entries = folder / _labels.FILE, manifest.read(folder)
    if source.labels is None or entries is None:
        return
    origins = [manifest.compare(folder, x) for x in entries if x.name == file.name]
    text = _labels.encode(source.labels, source.table_checksum).encode()
    if not os.path.lexists(file) or (manifest.Origin.OURS in origins and file.read_bytes() != text):
        file.write_bytes(text)
        manifest.write(folder, [*entries, manifest.describe(file)], sync=False)


def _warn_of_revision(folder: Path) -> None:
    revision = charts.find_oldest_revision(charts.read_revisions(folder))
    charts.warn_of_revision(f"the folder {folder}", revision, _OTHER_FOLDER)


def solve(
    source: Source, core: _core.Plan, threads: int, progress: Progress
) -> tuple[Chart, str | None]:
    """Return the chart, and why points failed."""
    words = _make_command(source.options, threads)
    if (reuse := source.options.get("reuse")) is None:
        return _solve_by(words, source, core, progress)
    with _reuse.open_folder(reuse) as folder:
        return _solve_by([*words, f"--from={folder.path}"], source, core, progress)


def _solve_by(
    words: list[str], source: Source, core: _core.Plan, progress: Progress
) -> tuple[Chart, str | None]:
    monitor = Monitor(progress, Adviser(source, core))
    if source.options.get("folder") is not None:
        folder = _to_folder(source.options["folder"])
        chart, status = _solve_into(folder, words, source, monitor)
        _store_labels(folder, source)
        _warn_of_revision(folder)
    else:
        with _reserve_folder(core) as cache:
            chart, status = _solve_into(cache / "results", [*words, "--force"], source, monitor)
            shutil.rmtree(cache / "results", ignore_errors=True)
    if progress is True:
        _print_shares(status)
    return chart, describe_failures(status)
