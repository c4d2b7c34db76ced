"""The arrays of a local call of `solve`. Those of the last interrupted call are kept, so that an
identical call can continue them; see client/library/continuation.h.
"""

import contextlib
from collections.abc import Iterator
lazy import hashlib

import numpy as np

from hillsweep import _core
from hillsweep._points import make_arrays


class GridResults:
    """The results of a whole grid. A point has the status 0 until it is finished."""

    def __init__(self, core: _core.Plan, shape: tuple[int, ...], has_errors: bool) -> None:
        self.values, error = make_arrays(core, shape)
        self.error = error if has_errors else {}
        self.status = np.zeros(shape, np.uint8)
        self.arrays = tuple(self.values.values()), tuple(self.error.values()) or None, self.status
        self.continuation = bytearray(_core.continuation_bytes)
        self.kept = 0  # the number of points that earlier calls have finished

    def take_points(self, other: GridResults) -> None:
        """Copy the finished points of other results of the same grid."""
        is_finished = other.status != 0
        for own, theirs in (self.values, other.values), (self.error, other.error):
            for name, array in own.items():
                array[is_finished] = theirs[name][is_finished]
        self.status[is_finished] = other.status[is_finished]
        self.kept = int(np.count_nonzero(self.status))


# At most one entry, under the checksum of its job. A call that continues it removes it meanwhile,
# so no two threads ever write to the same arrays.
_interrupted: dict[str, GridResults] = {}


def compute_checksum(core: _core.Plan) -> str:
    """Identify a job by all that its results depend on, including its tables and points."""
    checksum = hashlib.sha256(b"%d %s" % (_core.revision, core.document()))
    checksum.update(core.table()[1])
    return checksum.hexdigest()


def _keep(core: _core.Plan, results: GridResults, error: BaseException) -> None:
    _interrupted.clear()
    results.kept = int(np.count_nonzero(results.status))
    if results.kept > 0:
        _interrupted[compute_checksum(core)] = results
        error.add_note(
            f"{results.kept:,} of {results.status.size:,} points are kept; repeat the call in this "
            'Python process to continue. With folder="name", a call stores its points on disk'
        )


@contextlib.contextmanager
def continue_or_create(
    core: _core.Plan, shape: tuple[int, ...], has_errors: bool
) -> Iterator[GridResults]:
    """Yield the kept results of this job, or new ones. Keep them if the block is interrupted."""
    results = _interrupted.pop(compute_checksum(core), None) if _interrupted else None
    results = results or GridResults(core, shape, has_errors)
    try:
        yield results
    except BaseException as error:
        # Another exception, such as that of a faulty callback, must not lose what was kept before.
        if isinstance(error, KeyboardInterrupt) or results.kept > 0:
            _keep(core, results, error)
        raise
