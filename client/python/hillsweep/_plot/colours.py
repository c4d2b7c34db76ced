"""The colours and scales of `hillsweep plot` (client/plot/shade.h) as matplotlib objects."""

from typing import Any, NamedTuple

import numpy as np
from matplotlib import colors
from numpy.typing import NDArray

from hillsweep import _core

LEGEND = _core.get_colours()


class Shade(NamedTuple):
    """How the values of an output are mapped to colours."""

    name: str
    table: list[tuple[float, float, float]]
    scale: str  # "linear", "log" or "symlog"
    linear_width: float  # of "symlog"
    limits: tuple[float, float]  # the values at the ends of the colour bar
    part: tuple[float, float]  # the positions of these values in the table, from 0 to 1
    criterion: str | None  # "trace", "growth" or "flag" if the colours show stability
    level: float  # the largest stable value of a trace or growth rate
    labels: list[tuple[float, tuple[float, float, float]]]  # if any, they replace the scale

    def make_norm(self) -> colors.Normalize:
        """Return the norm that maps the limits to 0 and 1, or each label to its colour."""
        if self.labels:
            edges = [value - 0.5 for value, _ in self.labels] + [self.labels[-1][0] + 0.5]
            return colors.BoundaryNorm(edges, len(self.labels))
        if self.scale == "symlog":
            return colors.AsinhNorm(self.linear_width, *self.limits)
        return (colors.LogNorm if self.scale == "log" else colors.Normalize)(*self.limits)

    def make_colormap(self) -> colors.Colormap:
        """Return the colormap for `make_norm`."""
        if self.labels:
            return colors.ListedColormap([colour for _, colour in self.labels], "labels")
        stable = None
        if self.criterion in ("trace", "growth"):
            low, high = self.make_norm()(np.array([-self.level, self.level]))
            stable = (low if self.criterion == "trace" else -np.inf, high)
        return _Colormap(self, stable)

    def make_ticks(self, most: int) -> tuple[list[float], list[str]]:
        """Return the values and labels of the ticks of a symmetric logarithmic scale."""
        ticks = _core.make_ticks(*self.limits, self.linear_width, most)
        return [value for value, _ in ticks], [label for _, label in ticks]


class _Colormap(colors.ListedColormap):  # type: ignore[misc,unused-ignore]
    """A part of a colour table, with an exact interval of stable values.

    The table alone would round the stability boundary to one of its 256 steps.
    """

    def __init__(self, shade: Shade, stable: tuple[float, float] | None) -> None:
        super().__init__(shade.table, shade.name)
        self._part, self._stable = shade.part, stable

    def __call__(self, x: Any, alpha: Any = None, bytes: bool = False) -> Any:
        if np.asarray(x).dtype.kind != "f":  # indices into the table
            return super().__call__(x, alpha, bytes)
        low, high = self._part
        position = np.ma.clip(low + np.ma.asarray(x) * (high - low), 0, 1)
        rgba: NDArray[Any] = np.array(super().__call__(position, alpha, bytes))
        if self._stable is not None:
            inside = np.ma.filled((x >= self._stable[0]) & (x <= self._stable[1]), False)
            colour = np.array(LEGEND["stable"])
            rgba[..., :3][inside] = np.round(255 * colour) if bytes else colour
        return rgba if np.ndim(x) else tuple(rgba)
