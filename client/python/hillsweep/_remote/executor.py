"""The keyword `executor`: the user's own engine solves a job, in tasks of a few seconds.

Each task solves some points of the whole job, so the results have the bytes of a local call. A task
carries the job and its own rows of a table of points, and so needs no files. Outputs are treated
only as arrays with a fixed number of values per point.
"""

import contextlib
import functools
import math
import os
import queue
import threading
import time
from collections.abc import Callable, Generator, Hashable, Iterable
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core
from hillsweep._errors import job_error, type_error
from hillsweep._remote.task_sizes import TaskSizes, Workers

Arrays = tuple[NDArray[Any], ...]
Indices = NDArray[np.int64]

_FAILED = 2  # a status
_MESSAGE_BYTES = 32 << 20  # of a task's results, unless a single unit has more
_POLL_S = 0.2  # also on Windows, where Ctrl-C cannot interrupt a wait
_RECOUNT_S = 1.0  # between two questions about the size of the cluster
_RUN_MAX = 32  # neighbouring lines that stay together
_RUNS_MIN = 1024


class Executor(Protocol):
    """An object like a `concurrent.futures.Executor`."""

    def submit(self, function: Callable[..., Any], /, *args: Any) -> Any: ...


class _Tile(NamedTuple):
    """The library's struct hillsweep_tile."""

    rows: tuple[int, int]
    columns: tuple[int, int]
    part: int
    parts: int
    run: int


def check_executor(executor: object, broker: object) -> None:
    """Refuse an invalid value of the keyword."""
    if isinstance(executor, type) or not callable(getattr(executor, "submit", None)):
        expected = "an object with a method submit, such as ProcessPoolExecutor()"
        raise type_error("executor", expected, executor)
    if type(executor).__module__.startswith("hillsweep."):
        raise job_error("executor", "a broker is not an executor", "pass it as broker=...")
    if broker is not None:
        text = "a call cannot use both an executor and a broker"
        raise job_error("executor", text, "remove one of the two keywords")


# ---- the pieces of a task ----


class _Span(NamedTuple):
    """Consecutive lines of the grid in a shuffled order. Without `carry`, a line is one point.

    The order spreads each span over the whole grid, so that all spans cost about the same per line.
    """

    first: int
    size: int
    lines: int  # of the grid
    length: int  # of a line

    def list_points(self) -> Indices:
        run = min(max(self.lines // _RUNS_MIN, 1), _RUN_MAX)
        runs = self.lines // run  # a shorter last one keeps its place
        stride = round(runs * (math.sqrt(5) - 1) / 2)
        while math.gcd(stride, runs) != 1:
            stride += 1
        place = np.arange(self.first, self.first + self.size, dtype=np.int64)
        number, offset = np.divmod(place, run)
        lines = np.where(number < runs, number * stride % runs, number) * run + offset
        lines.sort(kind="stable")
        points: Indices = lines[:, None] * self.length + np.arange(self.length)
        return points.ravel()


def _list_points(core: _core.Plan, piece: _Tile | _Span) -> Indices:
    """The increasing indices of a piece's points in the flattened grid."""
    if isinstance(piece, _Span):
        return piece.list_points()
    indices = np.empty(core.tile_points(piece), np.int64)
    core.tile_points(piece, indices)
    return indices


# ---- on a worker ----


@dataclass
class _Task:
    """The argument of a task. Engines pass it on unchanged, whereas Dask would search a tuple.

    It refers to no class that earlier releases lack, so their workers can say why they refuse it.
    """

    call: bytes  # unique, or Dask would share and cancel the futures of identical calls
    revision: int
    document: bytes
    steps_max: int
    has_errors: bool
    span: tuple[int, ...] | None
    tiles: list[_Tile]  # if there is no span
    rows: list[NDArray[np.float64] | None]  # for each piece
    needs_lockstep: bool  # see _task_sizes

    def list_pieces(self) -> list[_Tile | _Span]:
        return [*self.tiles] if self.span is None else [_Span(*self.span)]

    def count_units(self) -> int:
        return len(self.tiles) if self.span is None else _Span(*self.span).size


class _Outcome(NamedTuple):
    """For each piece, its values, errors and statuses, and why points failed."""

    pieces: list[tuple[Arrays, str | None]]  # empty if the task was abandoned
    processor_s: float  # of the solver
    wall_s: float
    worker: Hashable


_prepare = functools.lru_cache(maxsize=2)(_core.Plan)
# Threads wait for the first one's plan. A forked process may inherit a held lock, so each process
# has its own, under its id.
_prepare_locks: dict[int, threading.Lock] = {}


@functools.cache
def _name_process(pid: int) -> bytes:
    """A random name, since the processes of different machines may have the same id."""
    return os.urandom(8) + str(pid).encode()


def _solve_piece(
    core: _core.Plan, task: _Task, piece: _Tile | _Span, rows: NDArray[np.float64] | None
) -> tuple[Arrays, str | None] | None:
    """The arrays, and why points failed; None if the piece was abandoned."""
    points = piece.list_points() if isinstance(piece, _Span) else piece
    count = core.tile_points(points) if isinstance(points, _Tile) else len(points)
    values = tuple(np.empty((count, n)) for n in core.values)
    errors = tuple(np.empty((count, n), np.float32) for n in core.values if task.has_errors)
    status = np.empty((count, 1), np.uint8)
    reason = core.tile(points, rows, values, errors or None, status, task.needs_lockstep)
    return None if reason is False else ((*values, *errors, status), reason)


def solve_tile(task: _Task) -> _Outcome:
    """Solve a task, on one thread."""
    if task.revision != _core.revision:
        raise RuntimeError(
            f"a worker has hillsweep {_core.version} with solver revision {_core.revision}, but "
            f"the caller has revision {task.revision}; install the same release on all machines"
        )
    with _prepare_locks.setdefault(os.getpid(), threading.Lock()):
        core = _prepare(task.document, None, task.steps_max)
    start, processor_start = time.monotonic(), time.thread_time()
    pieces = zip(task.list_pieces(), task.rows, strict=True)
    results = [
        result for piece, rows in pieces if (result := _solve_piece(core, task, piece, rows))
    ]
    worker = _name_process(os.getpid()), threading.get_ident()
    return _Outcome(results, time.thread_time() - processor_start, time.monotonic() - start, worker)


# ---- in the caller's process ----


def _count_workers(executor: Any) -> int:
    """The number of tasks that can run at once, or 0 if it is unknown. No standard tells it."""
    if callable(getattr(executor, "nthreads", None)):  # Dask
        count = sum(executor.nthreads().values())
    else:  # mpi4py; the standard library and loky
        count = getattr(executor, "num_workers", 0) or getattr(executor, "_max_workers", 0)
    return count if isinstance(count, int) and count > 0 else 0


class _Tasks:
    """Makes the tasks of one call.

    If the method integrates each point by itself, a task is a span. Other methods share work
    between neighbouring points, and their tasks are consecutive tiles.
    """

    def __init__(
        self, core: _core.Plan, points: int, workers: int, steps_max: int, has_errors: bool
    ) -> None:
        self._core, self._points = core, points
        self._job = os.urandom(16), _core.revision, core.document(), steps_max, has_errors
        names, numbers = core.table()
        self._table = np.frombuffer(numbers).reshape(-1, len(names)) if names else None
        self._length = core.line_length()
        self._tiles = [] if self._length else [_Tile(*tile) for tile in core.tiles(workers)]
        self._units = len(self._tiles) or points // self._length
        point_bytes = sum(core.values) * (12 if has_errors else 8) + 8 * len(names) + 1
        fitting = _MESSAGE_BYTES * self._units // (points * point_bytes)
        units_max = max(fitting, 4 if self._length == 1 else 1)  # the narrowest lanes
        self.sizes = TaskSizes(self._units, units_max, has_lanes=self._length > 0)

    def take(self, workers: Workers) -> _Task:
        first, size, needs_lockstep = self.sizes.take(workers)
        span = (first, size, self._units, self._length) if self._length else None
        task = _Task(*self._job, span, self._tiles[first : first + size], [], needs_lockstep)
        task.rows = [self._select_rows(piece) for piece in task.list_pieces()]
        return task

    def _select_rows(self, piece: _Tile | _Span) -> NDArray[np.float64] | None:
        if self._table is None:
            return None
        return self._table[_list_points(self._core, piece) // (self._points // len(self._table))]


class _Pending:
    """The tasks that an executor has, and the times at which they were submitted.

    Callbacks also work for Dask's futures, which `concurrent.futures.wait` does not accept. Futures
    without callbacks, such as submitit's jobs, are polled.
    """

    def __init__(self) -> None:
        self.tasks: dict[Any, tuple[_Task, float]] = {}
        self._polled: list[Any] = []
        self._ended: queue.SimpleQueue[Any] = queue.SimpleQueue()

    def add(self, future: Any, task: _Task) -> None:
        self.tasks[future] = task, time.monotonic()
        if hasattr(future, "add_done_callback"):
            future.add_done_callback(self._ended.put)
        else:
            self._polled.append(future)

    def wait(self) -> Any:
        """Return a future that has ended, or None after a short time."""
        for future in self._polled:
            if future.done():
                self._polled.remove(future)
                return future
        try:
            return self._ended.get(timeout=_POLL_S)
        except queue.Empty:
            return None


def _run_tasks(
    executor: Executor, tasks: _Tasks, workers: Workers, threads: int
) -> Generator[Iterable[tuple[_Tile | _Span, tuple[Arrays, str | None]]]]:
    """Yield the pieces of each finished task with their results, or none after a short wait.

    Closing the generator cancels the pending tasks.
    """
    pending, counted = _Pending(), time.monotonic()
    try:
        while tasks.sizes.left > 0 or pending.tasks:
            if time.monotonic() - counted > _RECOUNT_S:
                workers.reported, counted = max(threads, _count_workers(executor)), time.monotonic()
            while tasks.sizes.left > 0 and len(pending.tasks) < workers.count_pending():
                task = tasks.take(workers)
                pending.add(executor.submit(solve_tile, task), task)
            if (future := pending.wait()) is None:
                yield ()
                continue
            outcome = future.result()
            task, submitted = pending.tasks.pop(future)
            if task.span and not outcome.pieces:
                tasks.sizes.put_back(*task.span[:2])
                continue
            tasks.sizes.note_result(task.count_units(), outcome.processor_s)
            workers.note_result(outcome.worker, time.monotonic() - submitted - outcome.wall_s)
            yield zip(task.list_pieces(), outcome.pieces, strict=True)
    finally:
        for future in reversed(pending.tasks):
            future.cancel()


def _store(piece: _Tile | _Span, results: Arrays, grids: Arrays) -> None:
    """Copy the results of a piece to arrays with the dimensions (row, column, value)."""
    if isinstance(piece, _Tile):
        for grid, result in zip(grids, results, strict=True):
            rectangle = grid[slice(*piece.rows), slice(*piece.columns)]
            rectangle[...] = result.reshape(rectangle.shape)
        return
    indices = piece.list_points()
    for grid, result in zip(grids, results, strict=True):
        grid.reshape(-1, grid.shape[-1])[indices] = result


def solve(
    executor: Executor,
    core: _core.Plan,
    out: tuple[Arrays, Arrays | None, NDArray[np.uint8]],
    threads: int,
    progress: Callable[[int, int], object] | None,
    steps_max: int = 0,
) -> str | None:
    """Like ``core.solve(*out, threads, progress)``. `steps_max` is that of the plan."""
    values, errors, status = out
    shape = math.prod(status.shape[:-1]), math.prod(status.shape[-1:]), -1
    grids = tuple(x.reshape(shape) for x in (*values, *(errors or ()), status))
    workers = Workers(os.cpu_count() or 1)
    workers.reported = max(threads, _count_workers(executor))
    tasks = _Tasks(core, status.size, workers.count(), steps_max, errors is not None)
    done, reasons = 0, {}
    if progress:
        progress(0, status.size)
    with contextlib.closing(_run_tasks(executor, tasks, workers, threads)) as arrivals:
        for pieces in arrivals:
            for piece, (results, reason) in pieces:
                _store(piece, results, grids)
                if reason:
                    reasons[_list_points(core, piece)[np.argmax(results[-1] == _FAILED)]] = reason
                done += results[-1].size
            if progress:
                progress(done, status.size)
    if not reasons:
        return None
    _, colon, cause = reasons[min(reasons)].partition(": ")
    return f"{np.count_nonzero(status == _FAILED)} of {status.size} points failed{colon}{cause}"
