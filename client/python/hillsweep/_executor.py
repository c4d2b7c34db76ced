"""The keyword `executor`: the user's own engine solves the tiles of a job.

Each task solves one tile of the whole job, so the results have the bytes of a local call. A task
carries the job and its own rows of a table of points, and so needs no files. Outputs are treated
only as arrays with a fixed number of values per point.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import math
import os
import queue
from collections.abc import Callable, Generator, Iterator
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

import numpy as np
from numpy.typing import NDArray

from hillsweep import _core
from hillsweep._errors import job_error, type_error

Arrays = tuple[NDArray[Any], ...]

_FAILED = 2  # a status
_PENDING_PER_WORKER = 4
_PENDING_MIN = 64  # for a cluster that is larger than it seems, or that grows with its queue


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
    """Refuse an invalid value of the keyword; None is valid."""
    if executor is None:
        return
    if isinstance(executor, type) or not callable(getattr(executor, "submit", None)):
        expected = "an object with a method submit, such as ProcessPoolExecutor()"
        raise type_error("executor", expected, executor)
    if type(executor).__module__.startswith("hillsweep."):
        raise job_error("executor", "a broker is not an executor", "pass it as broker=...")
    if broker is not None:
        text = "a call cannot use both an executor and a broker"
        raise job_error("executor", text, "remove one of the two keywords")


# ---- on a worker ----


@dataclass
class _Task:
    """The argument of a task. Engines pass it on unchanged, whereas Dask would search a tuple."""

    call: bytes  # unique, or Dask would share and cancel the futures of identical calls
    revision: int
    document: bytes
    steps_max: int
    has_errors: bool
    tile: _Tile
    rows: NDArray[np.float64] | None


_prepare = functools.lru_cache(maxsize=2)(_core.Plan)


def solve_tile(task: _Task) -> tuple[Arrays, str | None]:
    """Return the values, errors and statuses of a tile, and why points failed."""
    if task.revision != _core.revision:
        raise RuntimeError(
            f"a worker has hillsweep {_core.version} with solver revision {_core.revision}, but "
            f"the caller has revision {task.revision}; install the same release on all machines"
        )
    core = _prepare(task.document, None, task.steps_max)
    count = core.tile_points(task.tile)
    values = tuple(np.empty((count, n)) for n in core.values)
    errors = tuple(np.empty((count, n), np.float32) for n in core.values if task.has_errors)
    status = np.empty((count, 1), np.uint8)
    reason = core.tile(task.tile, task.rows, values, errors or None, status)
    return (*values, *errors, status), reason


# ---- in the caller's process ----


def _count_workers(executor: Any) -> int:
    """The number of tasks that can run at once. No standard tells it, so it may be a guess."""
    if callable(getattr(executor, "nthreads", None)):  # Dask
        count = sum(executor.nthreads().values())
    else:  # mpi4py; the standard library and loky
        count = getattr(executor, "num_workers", 0) or getattr(executor, "_max_workers", 0)
    return count if isinstance(count, int) and count > 0 else os.cpu_count() or 1


def _list_points(core: _core.Plan, tile: _Tile) -> NDArray[np.int64]:
    """The indices of a tile's points in the flattened grid."""
    indices = np.empty(core.tile_points(tile), np.int64)
    core.tile_points(tile, indices)
    return indices


def _make_tasks(
    core: _core.Plan, workers: int, points: int, steps_max: int, has_errors: bool
) -> Iterator[_Task]:
    job = os.urandom(16), _core.revision, core.document(), steps_max, has_errors
    names, numbers = core.table()
    for tile in itertools.starmap(_Tile, core.tiles(workers)):
        rows = None
        if names:
            table = np.frombuffer(numbers).reshape(-1, len(names))
            rows = table[_list_points(core, tile) // (points // len(table))]
        yield _Task(*job, tile, rows)


def _run_tasks(
    executor: Executor, tasks: Iterator[_Task], pending_max: int
) -> Generator[tuple[_Tile, Arrays, str | None], None, None]:
    """Yield results as they arrive. Closing the generator cancels the pending tasks.

    Callbacks also work for Dask's futures, which `concurrent.futures.wait` does not accept.
    """
    pending: dict[Any, _Tile] = {}
    ended: queue.SimpleQueue[Any] = queue.SimpleQueue()
    try:
        while True:
            for task in itertools.islice(tasks, pending_max - len(pending)):
                future = executor.submit(solve_tile, task)
                pending[future] = task.tile
                future.add_done_callback(ended.put)
            if not pending:
                return
            try:
                future = ended.get(timeout=0.2)  # on Windows, Ctrl-C cannot interrupt the wait
            except queue.Empty:
                continue
            results, reason = future.result()
            yield pending.pop(future), results, reason
    finally:
        for future in reversed(pending):
            future.cancel()


def _store(core: _core.Plan, tile: _Tile, results: Arrays, grids: Arrays) -> None:
    """Copy the results of a tile to arrays with the dimensions (row, column, value)."""
    indices = _list_points(core, tile) if tile.parts > 1 else None
    for grid, result in zip(grids, results, strict=True):
        if indices is None:
            rectangle = grid[slice(*tile.rows), slice(*tile.columns)]
            rectangle[...] = result.reshape(rectangle.shape)
        else:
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
    workers = max(threads, _count_workers(executor))
    tasks = _make_tasks(core, workers, status.size, steps_max, errors is not None)
    pending_max = max(_PENDING_PER_WORKER * workers, _PENDING_MIN)
    done, reasons = 0, {}
    if progress:
        progress(0, status.size)
    with contextlib.closing(_run_tasks(executor, tasks, pending_max)) as arrivals:
        for tile, results, reason in arrivals:
            _store(core, tile, results, grids)
            if reason:
                reasons[_list_points(core, tile)[np.argmax(results[-1] == _FAILED)]] = reason
            done += results[-1].size
            if progress:
                progress(done, status.size)
    if not reasons:
        return None
    _, colon, cause = reasons[min(reasons)].partition(": ")
    return f"{np.count_nonzero(status == _FAILED)} of {status.size} points failed{colon}{cause}"
