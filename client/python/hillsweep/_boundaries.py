"""Stability boundaries as curves, as `hillsweep boundaries` traces them."""

from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._errors import job_error
from hillsweep._job.convert import to_key
from hillsweep._job.hints import extra_arguments
from hillsweep._job.reading import JobLike, read
from hillsweep._plan import prepare
from hillsweep._points import are_equal
from hillsweep._tracebacks import with_short_traceback

Floats = NDArray[np.float64]


class Boundaries(Mapping[str, Floats]):
    """Stability boundaries by name: ``curves["b_1"][i]`` is the value of a at ``curves.x[i]``.

    The curves a_m and b_m belong to even and odd solutions. With damping, or if the drive has no
    time-reversal symmetry, lower_m and upper_m bound the instability tongue m. A curve is NaN where
    it is outside the range of its axis.

    Attributes
    ----------
    along : str
        The name of the axis along which the curves run, such as "q"; "" if there is none.
    x : array
        The values of that axis.
    of : str
        The name of the axis whose values the curves hold, such as "a".
    error : dict of str to array
        For each curve, the error of each value.
    period : float
        The period of the equation at ``x[0]``.
    """

    def __init__(
        self,
        curves: dict[str, Floats],
        error: dict[str, Floats],
        names: tuple[str, str],
        x: Floats,
        period: float,
    ) -> None:
        self._curves = curves
        self.error = error
        self.along, self.of = names
        self.x = x
        self.period = period

    def __getitem__(self, name: str) -> Floats:
        if to_key(name) not in self._curves:
            raise KeyError(f"unknown curve {name!r}; available: {', '.join(self) or 'none'}")
        return self._curves[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._curves)

    def __len__(self) -> int:
        return len(self._curves)

    def __eq__(self, other: object) -> bool:
        return are_equal(self, other) if isinstance(other, Mapping) else NotImplemented

    def __repr__(self) -> str:
        return f"<Boundaries {self.of}({self.along}): {', '.join(self) or 'none'}>"


@with_short_traceback
def boundaries(job: JobLike = None, /, *args: object, **keywords: Any) -> Boundaries:
    """Trace the stability boundaries of one linear second-order equation with a period.

    This function takes the same job and keywords as `solve`, but needs no output. One axis must
    shift the natural frequency, as a does in Hill's equation. Only the range of that axis matters:
    the boundaries are returned as values of a, one for each value of the other axis.

    >>> import hillsweep as hs
    >>> curves = hs.boundaries("z'' + (a - 2*q*cos(2*t))*z = 0", q=[0.5, 1, 1.5], a=[-2, 3])
    >>> curves
    <Boundaries a(q): a_0, b_1, a_1>
    >>> curves["a_1"].round(6)
    array([1.466767, 1.859108, 2.16594 ])
    """
    if args:
        raise extra_arguments()
    source = read(job, {"output": ["trace"]} | keywords)
    core = prepare(source)
    with source.explaining():
        along, of, period, curves = core.boundaries()
    axes = {name: np.frombuffer(values).copy() for name, values in core.axes}
    for name, values in axes.items():
        if name not in (along, of) and values.size > 1:
            text = f"the boundaries {of}({along}) need a single value of every other parameter"
            raise job_error(name, text, f"pass one number, such as {name}={values[0]:g}")
    return Boundaries(
        {name: np.frombuffer(values).copy() for name, values, _ in curves},
        {name: np.frombuffer(errors).copy() for name, _, errors in curves},
        (along, of),
        axes.get(along, np.zeros(1)),
        period,
    )
