"""Jobs that run on the workers of a broker."""

import contextlib
import json
import logging
import math
import os
import sys
import threading
import time
import weakref
from collections.abc import Callable, Hashable, Iterator
from concurrent.futures import Future, wait
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from io import BytesIO
from types import TracebackType
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core, _labels, _reuse
from hillsweep._chart import Chart, make_chart
from hillsweep._errors import type_error
from hillsweep._job.convert import to_integer, to_number, to_path, to_text
from hillsweep._job.hints import extra_arguments
from hillsweep._job.reading import JobLike, read
from hillsweep._labels import Labels
from hillsweep._plan import Plan
from hillsweep._remote import zeromq
from hillsweep._source import Source
from hillsweep._storage import charts, inputs
from hillsweep._tracebacks import with_short_traceback

_POLL_S = 0.2  # the longest interval between polls
_POLL_MIN_S = 0.005  # for each pending job
_POLL_SHARE = 0.2  # of the age of the newest job, which bounds the relative delay
_STALL_S = 0.5  # a download outlasts a timeout as long as the broker answers this often
_HEAD = 8192  # bytes; longer than the header of any result file
_PART = 1 << 18
_PRIORITY_MAX = 1000
_log = logging.getLogger("hillsweep")
_brokers: weakref.WeakSet[Broker] = weakref.WeakSet()
_reached: set[Hashable] = set()  # the destinations at which this process has followed a job


def describe_failures(status: dict[str, Any]) -> str | None:
    """How many points of a job have failed, and why; None if none has."""
    failed = status.get("points_failed")
    reason = f": {status['first_failure']}" if "first_failure" in status else ""
    return f"{failed} of {status['points_total']} points failed{reason}" if failed else None


class Job(Future[Any]):
    """A queued job: a `concurrent.futures.Future` whose result is a `Chart`.

    ``concurrent.futures.as_completed`` and ``wait`` accept jobs. A forked process must look up an
    unfinished job again, with `Broker.job`.

    Attributes
    ----------
    id : int
        The job's number on the broker.
    status : dict
        The broker's latest report, with the keys of ``hillsweep status --json``.
    """

    def __init__(self, broker: Broker, status: dict[str, Any]) -> None:
        super().__init__()
        self._broker = broker
        self._chart: Chart | None = None
        self._labels: Labels | None = None  # as submitted; a broker has only numbers and text
        self._download: _Download | None = None
        self._lock = threading.RLock()
        self._refusal: str | None = None  # why the word that found the job does not permit changes
        self._is_attached = False  # a submission has found this job instead of creating it
        self._revision = _core.revision  # the oldest one of the solver in the downloaded results
        self._has_warned = False  # of that
        self.status = status
        self.id: int = status["id"]
        self._uid: str = status["uid"]

    def __repr__(self) -> str:
        done, points = self.progress
        return f"<Job {self.id}: {self.status['state']}, {done:,} of {points:,} points>"

    @property
    def progress(self) -> tuple[int, int]:
        """The numbers of finished points and of all points."""
        return self.status["points_done"], self.status["points_total"]

    @property
    def owner(self) -> str:
        """The name of the user who submitted the job."""
        return str(self.status["owner"])

    @property
    def priority(self) -> int:
        """From -1000 to 1000; jobs of higher priority run first."""
        return int(self.status["priority"])

    def set_priority(self, priority: int) -> None:
        """Change the priority on the broker."""
        self._check_changeable()
        self._update(self._ask("priority", priority=_to_priority(priority)))

    def running(self) -> bool:
        """Whether the broker has started the job, and it is neither paused nor finished."""
        return not self.done() and self.status["state"] == "running"

    def result(self, timeout: float | None = None) -> Chart:
        """Wait until the job is done and return its chart, which the first call downloads.

        Raises TimeoutError after `timeout` seconds, unless the download is making progress. A
        later call continues the download. Raises OSError if the stored results are damaged.
        """
        is_first = self._chart is None
        chart = self._wait_for_chart(_to_timeout(timeout))
        if is_first:
            chart._warn(describe_failures(self.status))
        return chart

    def _wait_for_chart(self, timeout: float | None) -> Chart:
        deadline = math.inf if timeout is None else time.monotonic() + timeout
        super().result(timeout)
        if self._chart is None:
            with self._broker._changed:  # not self._lock, which is held while callbacks run
                if self._download is None or self._download.has_failed():
                    self._download = _Download(self._broker, self)
            self._chart = self._download.wait(deadline)
            self._warn_of_revision()
        return self._chart

    def _warn_of_revision(self) -> None:
        if self._revision < _core.revision and not self._has_warned:
            self._has_warned = True
            remedy = f"submit the job to a broker of release {_core.version}, or solve it locally"
            charts.warn_of_revision(f"job {self.id}", self._revision, remedy)

    def exception(self, timeout: float | None = None) -> BaseException | None:
        """Wait until the job has ended, and return why it failed, or None."""
        return super().exception(_to_timeout(timeout))

    def partial(self) -> Chart:
        """The points that are finished so far, without waiting; also of a cancelled job.

        The other points have status 0, and NaN as their values and errors.
        """
        chart = self._read_chart()
        self._warn_of_revision()
        charts.clear_open_points([*chart.values(), *chart.error.values()], chart.status)
        return chart

    def cancel(self) -> bool:
        """Cancel the job on the broker, even if it is running. False if it has already ended."""
        if not self.done():
            self._check_changeable()
            try:
                self._update(self._ask("cancel"))
            except ValueError:  # it may have ended since the last poll
                self._update(self._ask("status"))
                if not self.done():
                    raise
        return self.cancelled()

    def resume(self) -> Job:
        """Continue a paused, cancelled or failed job, keeping its solved points.

        Returns a new object for the job, because a future that has ended cannot start again.
        """
        self._check_changeable()
        self._broker._check_open()
        job = self._broker._follow(self._ask("resume"))
        job._labels = self._labels
        return job

    def delete(self) -> None:
        """Delete a job that has ended, and its results on the broker."""
        self._check_changeable()
        self._update(self._ask("delete"))

    def _ask(self, request: str, **arguments: int) -> dict[str, Any]:
        """Raises LookupError if a restored broker has given the number to another job."""
        return self._broker._ask(request, self.id, uid=self._uid, **arguments)

    def _read_chart(self) -> Chart:
        """Files are fetched by the job's number, so its identity is checked before and after."""
        self._ask("status")
        try:
            chart = self._broker._read_chart(self.id)
            chart._set_labels(self._labels or self._broker._read_labels(self.id, chart))
            chart._revisions = self._broker._read_revisions(self.id)
            self._revision = charts.find_oldest_revision(chart._revisions)
        except ConnectionError:
            raise
        except OSError, RuntimeError:
            self._ask("status")  # a file may be missing because the job was just deleted
            raise
        self._ask("status")
        return chart

    def _check_integrity(self) -> None:
        """Have the broker compare the results of a finished job with their checksums."""
        tile = 0
        while (answer := self._ask("check", tile=tile))["damaged"] == 0:
            if (tile := answer["next"]) == 0:
                return
        self._ask("status")  # the files may be missing because the job was just deleted
        raise OSError(
            f"the results of job {self.id} are damaged; repair them with "
            f"`hillsweep verify {self.id}`"
        )

    def _check_changeable(self) -> None:
        if self._refusal is not None:
            raise LookupError(self._refusal)

    @contextmanager
    def _lock_if_pending(self) -> Iterator[bool]:
        """Yield whether the job is pending. Never waits for callbacks, which run under the lock
        and may themselves wait for the poller, as `Broker.close` does."""
        while not self._lock.acquire(timeout=_POLL_S):
            if self.done():
                yield False
                return
        try:
            yield not self.done()
        finally:
            self._lock.release()

    def _update(self, status: dict[str, Any]) -> None:
        with self._lock_if_pending() as is_pending:
            if not is_pending:
                return
            self.status = status
            if status["state"] == "failed":
                self.set_exception(RuntimeError(f"job {self.id} has failed: {status['reason']}"))
            elif status["state"] == "cancelled":
                super().cancel()
                self.set_running_or_notify_cancel()
            elif status["state"] == "done":
                self.set_result(None)

    def _fail(self, error: Exception) -> None:
        with self._lock_if_pending() as is_pending:
            if is_pending:
                self.set_exception(error)

    def _fail_after_fork(self) -> None:
        """Only the parent polls a pending job, and only the parent runs its callbacks."""
        Future.__init__(self)
        self._lock = threading.RLock()
        text = (
            "a forked process cannot wait for a job object of its parent; get a new object "
            f"with broker.job({self.id})"
        )
        self._fail(ConnectionError(text))


class _Download:
    """Fetches a chart on a thread of its own, so that its caller can time out or be interrupted."""

    def __init__(self, broker: Broker, job: Job) -> None:
        self._broker = broker
        self._process = os.getpid()
        self._chart: Future[Chart] = Future()
        threading.Thread(target=self._run, args=(job,), daemon=True).start()

    def _run(self, job: Job) -> None:
        try:
            self._chart.set_result(self._broker._fetch(job))
        except Exception as e:
            self._chart.set_exception(e)

    def has_failed(self) -> bool:
        if self._process != os.getpid():
            return True
        return self._chart.done() and self._chart.exception() is not None

    def wait(self, deadline: float) -> Chart:
        while True:
            answers = self._broker._answers
            seconds = None if deadline == math.inf else max(deadline - time.monotonic(), _STALL_S)
            if wait([self._chart], seconds).done:
                return self._chart.result()
            if answers == self._broker._answers:
                raise TimeoutError(
                    "the job is done, but fetching its results from the broker timed out"
                )


class Broker:
    """A connection to a broker, made by `connect`. Threads and forked processes may share it."""

    def __init__(self, core: _core.Broker, keep: bool = True) -> None:
        self._keep = keep
        self._destination: Hashable = None  # the arguments of `connect`
        self._core = core
        self._closed = False
        self._is_unreachable = False
        self._answers = 0  # counts parts of files that have arrived
        self._reset()
        _brokers.add(self)

    def _reset(self) -> None:
        self._core_lock = threading.Lock()  # the core takes one call at a time
        self._changed = threading.Condition()  # guards the following three, and _closed
        self._pending: set[Job] = set()
        self._newest_s = 0.0  # when the last of those was added
        self._poller: threading.Thread | None = None  # runs while there are pending jobs

    def __enter__(self) -> Broker:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Release the connection. Jobs continue on the broker.

        Unfinished `Job` objects raise ConnectionError; finished ones still deliver their results.
        """
        with self._changed:
            self._closed = True
            self._changed.notify_all()
            poller = self._poller
        if poller and poller is not threading.current_thread():
            poller.join()
        with self._core_lock:
            self._core.disconnect()

    @with_short_traceback
    def submit(self, job: JobLike = None, /, *args: object, **keywords: Any) -> Job:
        """Queue a job, given as for `solve`.

        ``priority``, from -1000 to 1000, is 0 by default; jobs of higher priority run first.
        ``reuse`` is an earlier job of this broker, or its number or name. It may also be a chart,
        or the ``Path`` of a folder of results. Its solved points are copied, not solved again.
        """
        if args:
            raise extra_arguments()
        if isinstance(job, Plan):
            raise TypeError(
                "a Plan cannot be submitted; pass the job or the equations that you gave to "
                "hs.plan, with values for all parameters"
            )
        source = read(job, keywords, options=("priority", "reuse"))
        source.issue_warnings(_core.list_warnings(source.text, source.folder))
        return self._submit(source)

    def _submit(self, source: Source, *, attach: bool = False) -> Job:
        """With `attach`, the result may be an identical job that the user has submitted before."""
        given = source.options.get("priority")
        priority = 0 if given is None else _to_priority(given)
        self._check_open()
        uid = int.from_bytes(os.urandom(8), "little") | 1
        labels = _labels.encode(source.labels, source.table_checksum) if source.labels else None

        def send() -> str:  # the broker recognises a repetition by its uid
            reused = 0 if folder else self._find_number(reuse)
            with self._connection() as core, source.explaining():
                return core.submit(
                    source.text, source.folder, priority, reused, uid, attach, labels, *folder
                )

        reuse = source.options.get("reuse")
        stored: AbstractContextManager[tuple[str, ...]] = (
            nullcontext(()) if _reuse.is_on_broker(reuse) else _reuse.open_folder(reuse)
        )
        with stored as folder:
            job = self._follow(json.loads(self._repeat_during_outage(send)))
        job._labels = source.labels
        job._is_attached = job._uid not in ("", f"{uid:016x}")
        if job._is_attached and given is not None:
            with suppress(ValueError, LookupError):  # it has ended, or was deleted
                self._repeat_during_outage(lambda: job.set_priority(priority))
        return job

    def job(self, name: int | str) -> Job:
        """Find a job that was submitted before, by its number, its name, or "last".

        The beginning of a name also selects a job. If you select another user's job in this way,
        you can read it, but `cancel` and `set_priority` raise LookupError.
        """
        self._check_open()
        key = _to_job_key("job", name)
        try:
            return self._follow(self._ask("status", key, to_change=True))
        except LookupError as e:
            refusal = str(e)
        job = self._follow(self._ask("status", key))
        job._refusal = refusal
        return job

    def jobs(self) -> list[Job]:
        """List the jobs of all users, from the oldest to the newest."""
        self._check_open()
        page = self._request("list")
        statuses = page["jobs"]
        while page["left_off"] > 0 and page["jobs"]:
            page = self._request("list", before=statuses[0]["id"])
            statuses = page["jobs"] + statuses
        return [self._follow(status) for status in statuses]

    def _find_number(self, reuse: object) -> int:
        """The number of the job to reuse, or 0. A job of another broker raises LookupError."""
        if reuse is None:
            return 0
        if isinstance(reuse, Job):
            return int(self._ask("status", reuse.id, uid=reuse._uid)["id"])
        return int(self._ask("status", _to_job_key("reuse", reuse))["id"])

    def _check_open(self) -> None:
        if self._closed:
            raise ValueError("the connection is closed; open another one with hs.connect")

    @contextmanager
    def _connection(self) -> Iterator[_core.Broker]:
        """Exclusive use of the core. After `close`, it is connected for this use only."""
        with self._core_lock:
            try:
                yield self._core
            finally:
                if self._closed:
                    self._core.disconnect()

    def _ask(self, request: str, job: int | str, **arguments: int | str) -> dict[str, Any]:
        return self._request(request, job=job, **arguments)

    def _request(self, request: str, **arguments: int | str) -> dict[str, Any]:
        with self._connection() as core:
            return dict(json.loads(core.ask(request, json.dumps(arguments))))

    def _repeat_during_outage[T](self, action: Callable[[], T]) -> T:
        """Wait for an unreachable broker until `close`, unless its address may simply be wrong."""
        while True:
            try:
                result = action()
            except ConnectionError:
                if self._closed or self._destination not in _reached:
                    raise
                self._report(is_unreachable=True)
            else:
                self._report(is_unreachable=False)
                return result

    # ---- polling ----

    def _follow(self, status: dict[str, Any]) -> Job:
        _reached.add(self._destination)
        job = Job(self, status)
        job._update(status)
        if job.done():
            return job
        with self._changed:
            self._pending.add(job)
            self._newest_s = time.monotonic()
            self._changed.notify_all()
            if self._poller is None:
                self._poller = threading.Thread(target=self._poll, daemon=True)
                self._poller.start()
        return job

    def _await_poll(self) -> None:
        """Wait until a poll is due, which a new job brings forward. The caller holds the lock."""
        start = time.monotonic()
        while not self._closed:
            interval = max(_POLL_SHARE * (start - self._newest_s), _POLL_MIN_S * len(self._pending))
            if (left := start + min(interval, _POLL_S) - time.monotonic()) <= 0:
                return
            self._changed.wait(left)

    def _poll(self) -> None:
        """Update the pending jobs until none is left."""
        while True:
            with self._changed:
                self._await_poll()
                self._pending = {job for job in self._pending if not job.done()}
                jobs = sorted(self._pending, key=lambda job: job.id)
                if not jobs:
                    self._poller = None
                    return
            for job in jobs:
                if self._closed:
                    job._fail(ConnectionError("the connection to the broker was closed"))
                elif not self._refresh(job):
                    break

    def _refresh(self, job: Job) -> bool:
        """Ask for the status of a job. False if the broker is unreachable."""
        try:
            status = job._ask("status")
        except ConnectionError:
            self._report(is_unreachable=True)
            return False
        except Exception as e:  # it may have been deleted
            job._fail(e)
            return True
        self._report(is_unreachable=False)
        job._update(status)
        return True

    def _report(self, *, is_unreachable: bool) -> None:
        """Log once that the broker is unreachable, and once that it is back."""
        with self._changed:
            is_news, self._is_unreachable = is_unreachable != self._is_unreachable, is_unreachable
        if is_news:
            state = "is unreachable; waiting for it" if is_unreachable else "is reachable again"
            _log.warning("the broker %s", state)

    # ---- results ----

    def _fetch(self, job: Job) -> Chart:
        """The chart of a finished job."""

        def read_and_check() -> Chart:
            chart = job._read_chart()
            job._check_integrity()
            return chart

        return self._repeat_during_outage(read_and_check)

    def _read(self, job: int, file: str, offset: int, out: NDArray[np.uint8] | bytearray) -> int:
        with self._connection() as core:
            length = core.read(job, file, offset, out)
            self._answers += 1
        return length

    def _read_array(self, job: int, file: str) -> NDArray[Any]:
        """A .npy file, read straight into its array."""
        head = bytearray(_HEAD)
        length = self._read(job, file, 0, head)
        stream = BytesIO(head[:length])
        np.lib.format.read_magic(stream)
        shape, _, dtype = np.lib.format.read_array_header_1_0(stream)
        array = np.empty(shape, dtype)
        data = array.reshape(-1).view(np.uint8)
        at, step = 0, 64 * _PART
        while at < data.size:
            length = self._read(job, file, stream.tell() + at, data[at : at + step])
            if length == 0:
                raise RuntimeError(
                    f"the result file {file} of job {job} is truncated after {at} bytes"
                )
            at += length
        return array

    def _read_revisions(self, job: int) -> str:
        """The text of a job's file of solver revisions. Releases before 0.4 recorded none."""
        text = bytearray(_HEAD)
        try:
            length = self._read(job, charts.REVISIONS_FILE, 0, text)
        except ValueError, RuntimeError:
            return ""
        return text[:length].decode("ascii", "replace")

    def _read_text(self, job: int, file: str) -> bytes:
        text, part, length = bytearray(), bytearray(_PART), _PART
        while length == _PART:
            length = self._read(job, file, len(text), part)
            text += part[:length]
        return bytes(text)

    def _read_labels(self, job: int, chart: Chart) -> Labels | None:
        try:
            text = self._read_text(job, _labels.FILE) if chart.points else b""
        except ValueError:  # the job has no such file
            return None
        return _labels.decode(text, chart.points)

    def _read_chart(self, job: int) -> Chart:
        text = self._read_text(job, "job.json")
        # The broker writes values before their status. Reading in the opposite order ensures that
        # every point marked as finished has its values, even while the job runs.
        status = self._read_array(job, "status.npy")
        chart = make_chart(
            text,
            lambda file: status if file == "status.npy" else self._read_array(job, file),
        )
        with contextlib.suppress(ValueError, RuntimeError):  # the job has no such file
            chart._inputs = self._read_text(job, inputs.FILE).decode(errors="replace")
        return chart


def _reset_after_fork() -> None:
    """Threads do not survive a fork, and locks that they held would never be released."""
    for broker in _brokers:
        for job in broker._pending:
            if job.status["state"] not in ("done", "failed", "cancelled"):
                job._fail_after_fork()
        broker._reset()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=_reset_after_fork)


def _to_timeout(value: object) -> float | None:
    """Seconds; None for a time that is longer than a thread can wait."""
    if value is None or (isinstance(value, float) and value == math.inf):
        return None
    seconds = to_number("timeout", value)
    return seconds if seconds < threading.TIMEOUT_MAX / 2 else None


def _to_job_key(path: str, name: object) -> int | str:
    return to_text(path, name) if isinstance(name, str) else to_integer(path, name, -(2**63), 2**63)


def _to_priority(value: object) -> int:
    return to_integer("priority", value, -_PRIORITY_MAX, _PRIORITY_MAX)


def connect(
    endpoint: str | None = None, keys: str | os.PathLike[str] | None = None, *, keep: bool = True
) -> Broker:
    """Connect to a broker, whose workers then solve jobs.

    Parameters
    ----------
    endpoint : str, optional
        Such as ``"tcp://host:7117"``. The default is that of the `hillsweep` command:
        HILLSWEEP_BROKER, the settings file, or else your own broker on this machine.
    keys : path, optional
        Your key file, or the folder that contains it. The default is HILLSWEEP_KEYS, or the
        settings file.
    keep : bool
        If False, a call with ``broker=`` deletes the job that it submitted once its result has
        arrived. Use this in loops. The jobs of `Broker.submit` always stay.

    Examples
    --------
    ::

        with hs.connect("tcp://broker:7117", keys="me.key") as broker:
            chart = hs.solve("job.json", broker=broker)
    """
    if endpoint is not None:
        to_text("endpoint", endpoint, 'text such as "tcp://host:7117"')
    path = None if keys is None else to_path("keys", keys)
    if not isinstance(keep, bool | np.bool_):
        raise type_error("keep", "True or False", keep)
    zeromq.load()
    broker = Broker(_core.Broker(endpoint, path), keep)
    broker._destination = endpoint or os.environ.get("HILLSWEEP_BROKER"), path
    return broker
