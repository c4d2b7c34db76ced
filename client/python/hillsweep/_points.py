"""The arrays of solved points, and the warning about points that are doubtful."""

import itertools
import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep import _arrays, _core
from hillsweep._errors import memory_error, warn
from hillsweep._job.convert import to_integer, to_key

OVERFLOW, LIMITED = 3, 4  # statuses
_HUGE_PAGE = 2 << 20  # bytes; numpy requests such pages for arrays of twice that size or more
_SHARED_BYTES = range(_HUGE_PAGE, 32 << 20)


class PointsWarning(UserWarning):
    """Some points could not be solved; their values are NaN, or may be completely wrong."""


def to_threads(threads: object) -> int:
    """The number of threads for the library. Like 0, joblib's -1 means all cores."""
    return max(to_integer("threads", threads, -(2**31), 2**31), 0)


def are_equal(arrays: Mapping[str, Any], others: Mapping[str, Any]) -> bool:
    """Whether both have the same names and values; NaN equals NaN."""
    return arrays.keys() == others.keys() and all(
        np.array_equal(x, others[name], equal_nan=True) for name, x in arrays.items()
    )


def locate_infinite_error(errors: Iterable[Any], status: Any) -> int | None:
    """The flat index of a limited point that has an infinite error, if there is one."""
    is_limited = np.ravel(status) == LIMITED
    for x in errors if is_limited.any() else ():
        is_affected = is_limited & np.isinf(x).reshape(is_limited.size, -1).any(axis=1)
        if is_affected.any():
            return int(is_affected.argmax())
    return None


def warn_of_points(
    reason: str | None,
    errors: Iterable[Any],
    find_causes: Callable[[int], int],
    status: Any = None,
    issue: Callable[[str, type[Warning]], None] = warn,
) -> None:
    """Warn once: of failed points, of overflows, and of the infinite errors of limited points.

    `find_causes` receives the flat index of an affected point, and returns a set of causes.
    If there are no errors, the warning counts the limited points. A curve has the status None.
    """
    is_limited = LIMITED in status.tobytes() if hasattr(status, "tobytes") else status == LIMITED
    errors = list(errors) if is_limited or status is None else []
    if count := sum(int(np.count_nonzero(np.isinf(x))) for x in errors):
        values = "1 value has" if count == 1 else f"{count:,} values have"
        noise = f"{values} an infinite error estimate and may be completely wrong"
        causes = _core.describe_causes(find_causes(locate_infinite_error(errors, status) or 0))
        reason = "; ".join(part for part in (reason, noise, causes) if part)
    elif is_limited and all(np.isnan(x).all() for x in errors):
        limited = (
            f"{np.count_nonzero(status == LIMITED):,} of {np.size(status):,} points have the "
            "status limited: their values may miss the tolerance or be completely wrong, and this "
            "call has no error estimates that would tell"
        )
        first = int(np.argmax(np.ravel(status) == LIMITED))
        if causes := _core.describe_causes(find_causes(first)):
            limited += f"; {causes}"
        reason = f"{reason}; {limited}" if reason else limited
    elif status is None and (underflow := _core.select_underflow(find_causes(0))):
        wrong = f"the curve may be completely wrong; {_core.describe_causes(underflow)}"
        reason = f"{reason}; {wrong}" if reason else wrong
    if status is not None and OVERFLOW in np.asarray(status, np.uint8).tobytes():
        overflow = (
            f"{np.count_nonzero(status == OVERFLOW):,} of {np.size(status):,} points have the "
            "status overflow: a value is too large for double precision, and its error is "
            "infinite; for the logarithm of a variable that decays to 0 or overflows, use lnabs"
        )
        reason = f"{reason}; {overflow}" if reason else overflow
    if reason:
        issue(reason, PointsWarning)


def _allocate(shapes: list[tuple[int, ...]], types: list[Any]) -> list[NDArray[Any]]:
    """Uninitialised arrays. Those of a medium-sized result share one block of huge pages, because
    the faults of small pages can take as long as solving."""
    sizes = [math.prod(x) * np.dtype(t).itemsize for x, t in zip(shapes, types, strict=True)]
    if sum(sizes) not in _SHARED_BYTES:
        return [np.empty(x, t) for x, t in zip(shapes, types, strict=True)]
    block = np.empty(sum(sizes) + 2 * _HUGE_PAGE, np.uint8)
    offsets = itertools.accumulate(sizes[:-1], initial=-block.ctypes.data % _HUGE_PAGE)
    return [np.ndarray(x, t, block, at) for x, t, at in zip(shapes, types, offsets, strict=True)]


def make_arrays(
    core: _core.Plan, shape: tuple[int, ...]
) -> tuple[dict[str, NDArray[np.float64]], dict[str, NDArray[np.float32]]]:
    """Uninitialised arrays for the outputs at points of that shape, and for their errors."""
    shapes = {name: shape + own for name, own in _arrays.find_point_shapes(core).items()}
    try:
        count = len(shapes)
        arrays = _allocate(2 * list(shapes.values()), count * [np.float64] + count * [np.float32])
    except MemoryError:
        raise memory_error(sum(map(math.prod, shapes.values()))) from None
    return dict(zip(shapes, arrays[:count], strict=True)), dict(
        zip(shapes, arrays[count:], strict=True)
    )


class Points(Mapping[str, Any]):
    """The outputs at the points for which a plan was called.

    ``points["F"]`` is output F, with the broadcast shape of the parameters, and
    ``points.error["F"]`` is the error of each value. ``points.status`` is as in `Chart`. Indices
    and the times of a series add further dimensions.
    """

    __slots__ = ("_values", "error", "status")

    def __init__(self, values: dict[str, Any], error: dict[str, Any], status: Any) -> None:
        self._values = values
        self.error = error
        self.status = status

    @property
    def errors(self) -> dict[str, Any]:
        """The same as ``error``."""
        return self.error

    def __getitem__(self, name: str) -> Any:
        try:
            return self._values[name]
        except KeyError, TypeError:
            to_key(name)
        raise KeyError(f"unknown output {name!r}; available: {', '.join(self)}")

    def __contains__(self, name: object) -> bool:
        return to_key(name) in self._values

    def __iter__(self) -> Iterator[str]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def __eq__(self, other: object) -> bool:
        return are_equal(self, other) if isinstance(other, Mapping) else NotImplemented

    def __array__(self, dtype: Any = None, copy: bool | None = None) -> NDArray[Any]:
        """The values of the only output."""
        first, *others = self
        if others:
            raise TypeError(
                f"the result has several outputs; select one by its name, as in result[{first!r}]"
            )
        return np.array(self[first], dtype) if copy else np.asarray(self[first], dtype)

    def __repr__(self) -> str:
        return f"Points({self._values})"
