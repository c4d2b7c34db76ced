"""What all figures of Chart.plot share: their options, size, labels, legends and scales."""

import contextlib
import dataclasses
import math
import re
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import matplotlib
import numpy as np
from matplotlib.figure import Figure
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.transforms import ScaledTranslation
from numpy.typing import NDArray

from hillsweep import _core
from hillsweep._errors import job_error, type_error
from hillsweep._job.convert import is_array, to_floats, to_number, to_text
from hillsweep._job.text import has_errors
from hillsweep._plot.colours import Shade
from hillsweep._plot.view import View
from hillsweep._points import LIMITED
from hillsweep._table import AXIS

if TYPE_CHECKING:
    from matplotlib.axes import Axes

    from hillsweep._chart import Chart

Array = NDArray[np.float64]

ERROR = ".error"  # appended to the name of an output, it selects the errors
_PER_INCH = {"": 96, "mm": 25.4, "cm": 2.54, "in": 1}
_PAPER_DPI = 300
_ABREAST = 3  # so many panels of an axis stand side by side
_PANEL_SHARE = 0.7  # the sides of such a panel, relative to those of a figure
_MARGIN = 0.04  # of the height, above the curves
_DPI_MIN = 10  # fonts cannot be rendered below one pixel
_COUNT = re.compile(r": [\d,]+\)?$")  # in an entry of a legend, which then describes one panel

_postponed: dict[Axes, list[Any]] = {}  # the entries of legends; see sharing_legends


@dataclasses.dataclass
class Options:
    """The options of the command, as Chart.plot documents them."""

    title: str | None = None
    xlabel: str | None = None
    ylabel: str | None = None
    clabel: str | None = None
    colours: str | None = None
    log: bool | None = None
    range: tuple[float, float] | None = None
    boundaries: bool | None = None
    transpose: bool = False
    size: str | None = None
    figsize: tuple[float, float] | None = None
    dpi: float | None = None

    @property
    def is_paper(self) -> bool:
        return str(self.size).endswith(("mm", "cm", "in"))


def _convert_options(options: Options) -> None:
    for name in ("title", "xlabel", "ylabel", "clabel", "colours", "size"):
        if getattr(options, name) is not None:
            setattr(options, name, to_text(name, str(getattr(options, name))))
    if options.range is not None:
        limits = to_floats("range", options.range)
        if limits.shape != (2,) or not -np.inf < limits[0] < limits[1] < np.inf:
            raise job_error(
                "range", f"the range must be (low, high) with low < high, not {options.range!r}"
            )
        options.range = (float(limits[0]), float(limits[1]))
    if options.figsize is not None:
        inches = to_floats("figsize", options.figsize)
        if inches.shape != (2,) or not 0 < inches.min() <= inches.max() < np.inf:
            raise job_error(
                "figsize", f"the figure size must be (width, height), not {options.figsize!r}"
            )
        options.figsize = (float(inches[0]), float(inches[1]))
    if options.dpi is not None:
        options.dpi = to_number("dpi", options.dpi)
        if options.dpi < _DPI_MIN:
            raise job_error(
                "dpi", f"a resolution of {options.dpi:g} dpi is too low", f"use at least {_DPI_MIN}"
            )


def take_options(given: dict[str, Any], artist: type) -> Options:
    """Remove the command's options from `given`, and check that matplotlib knows the others."""
    names = [field.name for field in dataclasses.fields(Options)]
    if "colors" in given:
        given["colours"] = given.pop("colors")
    for name in ("linear", "log", "boundaries", "transpose"):
        if is_array(given.get(name)):
            raise type_error(name, "True or False", given[name])
    if given.pop("linear", False):
        if given.get("log"):
            raise ValueError("log=True and linear=True cannot be combined")
        given["log"] = False
    options = Options(**{name: given.pop(name) for name in names if name in given})
    _convert_options(options)
    for name in given.keys() - {"vmin", "vmax", "shading", "scalex", "scaley", "data"}:
        if not hasattr(artist, f"set_{name}"):
            raise TypeError(
                f"plot() has no option {name!r}; use the name of an axis, one of x, y, kind, "
                f"{', '.join(names)}, or a property of matplotlib's {artist.__name__}"
            )
    return options


def _parse_size(size: str) -> tuple[float, float]:
    """Return the width and height in inches."""
    match = re.fullmatch(r"(\d+\.?\d*)[xX](\d+\.?\d*)(mm|cm|in|)", size)
    if not match:
        raise job_error(
            "size",
            f'the size must be a string such as "960x720" (pixels) or "85x64mm", not {size!r}',
        )
    return float(match[1]) / _PER_INCH[match[3]], float(match[2]) / _PER_INCH[match[3]]


def make_figure(options: Options, size: tuple[float, ...], is_compressed: bool) -> Any:
    """Create a figure of this size in inches, unless options give another.

    A compressed layout fits colour bars to axes of a fixed aspect.
    """
    import matplotlib.pyplot as plt

    size, dpi = options.figsize or size, options.dpi
    if options.size is not None:
        size = _parse_size(str(options.size))
        dpi = dpi or (_PAPER_DPI if options.is_paper else _PER_INCH[""])
    layout = "compressed" if is_compressed else "constrained"
    return plt.figure(figsize=size, dpi=dpi, layout=layout)


def make_axes(
    options: Options, count: int, per_row: int | None, is_compressed: bool, is_detached: bool
) -> list[Axes]:
    """Create a figure with so many panels. A detached figure is unknown to pyplot.

    `per_row` is None if each panel is an output. Otherwise the panels are smaller, and 0 leaves
    their arrangement free.
    """
    columns = per_row or math.ceil(math.sqrt(count))
    if per_row == 0 and count <= _ABREAST:
        columns = count
    rows = math.ceil(count / columns)
    width, height = np.multiply(
        matplotlib.rcParams["figure.figsize"], 1 if per_row is None else _PANEL_SHARE
    )
    size = columns * width, rows * height
    if is_detached:
        figure = Figure(size, layout="constrained")
    else:
        figure = make_figure(options, size, is_compressed)
    return [figure.add_subplot(rows, columns, k + 1) for k in range(count)]


def make_room_for_legends(axes: list[Axes], may_grow: bool) -> None:
    """Keep the legends of these panels clear, if possible by making their figure taller."""
    figure: Any = axes[0].figure
    shared = sum(legend.get_window_extent().height for legend in figure.legends)
    if may_grow:
        legends = filter(None, (ax.get_legend() for ax in axes))
        pixels = max((legend.get_window_extent().height for legend in legends), default=0)
        rows = figure.axes[0].get_gridspec().nrows
        figure.set_figheight(figure.get_figheight() + (rows * pixels + shared) / figure.dpi)
    if shared:
        bottom = shared / figure.bbox.height
        figure.get_layout_engine().set(rect=(0, bottom, 1, 1 - bottom))


# ---- labels


def typeset(text: str, is_name: bool = True) -> str:
    """Return a name or title from the job as matplotlib text."""
    if is_name and text.endswith(ERROR):
        return f"error of {typeset(text.removesuffix(ERROR))}"
    parts = []
    for run, level in _core.typeset(text, is_name):
        if level == 0:
            parts.append(run.replace("$", r"\$"))
        else:
            escaped = re.sub(r"([%_{} ])", r"\\\1", run).replace("#", r"\#")
            parts.append(f"${'_' if level < 0 else '^'}{{\\mathdefault{{{escaped}}}}}$")
    return "".join(parts)


def fit_text(text: Any, room: float, vertical: bool = False) -> None:
    """Reduce the font of a label that is longer than `room` pixels."""
    if text.get_text():
        extent = text.get_window_extent()
        length = extent.height if vertical else extent.width
        if length > room:
            text.set_fontsize(text.get_fontsize() * room / length)


def set_labels(ax: Axes, options: Options, title: str, x: str, y: str) -> None:
    """Set the title and the names of the axes, unless options replace them."""
    if options.transpose:
        x, y = y, x
    fit_text(ax.set_title(title if options.title is None else options.title), ax.bbox.width)
    fit_text(ax.set_xlabel(typeset(x) if options.xlabel is None else options.xlabel), ax.bbox.width)
    label = ax.set_ylabel(typeset(y) if options.ylabel is None else options.ylabel)
    fit_text(label, ax.bbox.height, vertical=True)


def name_value(view: View, axis: str, index: int, digits: int = 6) -> str:
    """A value of one of the view's axes as text, such as "q = 1", or the name of a row."""
    if axis == AXIS and (label := view.name_row(index)):
        return label
    columns = view.columns if axis == AXIS and view.columns else {axis: view.axes[axis]}
    return ", ".join(f"{typeset(name)} = {x[index]:.{digits}g}" for name, x in columns.items())


def list_counts(*entries: tuple[str, Any, Any]) -> list[Patch]:
    """The legend's entries for each (text, count, colour) whose count is not 0."""
    return [
        Patch(facecolor=colour, edgecolor="0.4", lw=0.6, label=f"{text}: {count:,}")
        for text, count, colour in entries
        if count > 0
    ]


def draw_legend(ax: Axes, handles: list[Any]) -> None:
    """Draw the legend below the label of the x axis, if the figure's layout makes room for it."""
    figure: Any = ax.figure
    if ax in _postponed:
        _postponed[ax] = handles
        return
    if figure.figure.get_layout_engine() is None:
        ax.legend(handles=handles, loc="upper left", fontsize="small")
        return
    points = ax.xaxis.label.get_fontsize()
    below = ax.transAxes + ScaledTranslation(0, -3.2 * float(points) / 72, figure.dpi_scale_trans)
    room = ax.get_position(original=True).width * figure.bbox.width
    _fit_legend(
        ax, handles, 1.2 * room, loc="upper center", bbox_to_anchor=(0.5, 0), bbox_transform=below
    )


def _fit_legend(owner: Any, handles: list[Any], room: float, **place: Any) -> None:
    """Give axes or a figure a legend with as many columns as fit into `room` pixels."""
    counts = {math.ceil(len(handles) / rows) for rows in range(1, len(handles) + 1)}
    for columns in sorted(counts, reverse=True):
        legend = owner.legend(
            handles=handles,
            ncol=columns,
            frameon=False,
            borderaxespad=0,
            handlelength=1.2,
            handletextpad=0.5,
            columnspacing=1.2,
            **place,
        )
        if columns == 1 or legend.get_window_extent().width <= room:
            return
        legend.remove()


def _describe_curve(handle: Any) -> str | None:
    """What the entry of a legend shows; None unless it only names a curve."""
    if not isinstance(handle, Line2D) or _COUNT.search(str(handle.get_label())):
        return None
    return repr((handle.get_label(), handle.get_color(), handle.get_linestyle()))


@contextlib.contextmanager
def sharing_legends(axes: list[Axes]) -> Iterator[None]:
    """Postpone the legends of these panels, and name the curves that all have only once."""
    _postponed.update({ax: [] for ax in axes})
    try:
        yield
    finally:
        entries = [_postponed.pop(ax) for ax in axes]
    curves = [set(map(_describe_curve, handles)) for handles in entries]
    common = set.intersection(*curves) - {None} if len(axes) > 1 else set()
    if common:
        figure: Any = axes[0].figure
        shared = [x for x in entries[0] if _describe_curve(x) in common]
        _fit_legend(figure, shared, figure.bbox.width, loc="lower center")
    for ax, handles in zip(axes, entries, strict=True):
        if own := [x for x in handles if _describe_curve(x) not in common]:
            draw_legend(ax, own)


# ---- what the job says about its outputs


def get_expression(chart: Chart, name: str) -> str:
    """Return the expression of an output."""
    outputs = chart.job.get("output")
    return str(outputs.get(name, "")) if isinstance(outputs, dict) else name


def may_be_damped(chart: Chart) -> bool:
    """Whether the trace alone cannot decide stability."""
    return not _core.trace_decides(chart._format_model())


def is_logarithmic(chart: Chart, name: str, values: Array) -> bool:
    """Whether an axis is drawn on a logarithmic scale."""
    axis = chart.job.get("grid", {}).get(name)
    if isinstance(axis, dict):
        return axis.get("scale") == "log" and values.size > 1 and bool(values.min() > 0)
    return _core.is_logarithmic(values.astype(float).tobytes())


def choose_shade(values: Array, expression: str, damped: bool, options: Options) -> Shade:
    """Choose the scale and the colours for these values."""
    log = None if options.log is None else bool(options.log)
    data = values.astype(float).tobytes()
    try:
        fields = _core.choose_shade(data, expression, damped, options.colours, log, options.range)
    except ValueError as e:
        text, _, hint = str(e).rpartition("\nhint: ")
        raise job_error("colours", text, hint) from None
    return Shade(*fields)


def _apply_scale(ax: Axes, direction: str, shade: Shade) -> None:
    if shade.scale == "log":
        ax.set(**{f"{direction}scale": "log"})
    elif shade.scale == "symlog":
        getattr(ax, f"set_{direction}scale")("asinh", linear_width=shade.linear_width)
        getattr(ax, f"set_{direction}ticks")(*shade.make_ticks(8))


def set_value_scale(ax: Axes, direction: str, values: Array, options: Options) -> None:
    """Choose the scale of the direction "x" or "y", as that of a colour bar is chosen."""
    _apply_scale(ax, direction, choose_shade(values, "", False, options))


def set_curve_scale(
    ax: Axes, direction: str, curves: Array, is_over_time: bool, options: Options
) -> None:
    """Choose the scale of the values of curves, and its limits where matplotlib's would not do."""
    log = None if options.log is None else bool(options.log)
    data = curves.astype(float).tobytes()
    along = is_over_time, (ax.get_xscale() if direction == "y" else ax.get_yscale()) == "log"
    shade = Shade(*_core.choose_curve_scale(data, len(curves), along, log, options.range))
    _apply_scale(ax, direction, shade)
    low, high = shade.limits
    if options.range is not None:
        ax.set(**{f"{direction}lim": options.range})
    elif log is None and shade.scale == "log" and (curves < low).any():  # a tail is cut off
        ax.set(**{f"{direction}lim": (low, high * high**_MARGIN / low**_MARGIN)})


def is_unreliable(values: Any, error: Any) -> Any:
    """Return the mask of the values with an infinite error, as shade_is_unreliable defines them."""
    return np.isinf(error) & (np.abs(values) < np.finfo(np.float32).max)


def find_errors(chart: Chart, name: str) -> Any:
    """The errors that a figure shows. If the job stores none, limited points have infinite ones."""
    if name in chart.error or name not in chart:
        return chart.error.get(name, np.nan)
    is_limited = np.asarray((chart.status == LIMITED) & (not has_errors(chart.job)))
    error = np.where(is_limited, np.float32(np.inf), np.float32(np.nan))
    shape = chart[name].shape
    return np.broadcast_to(np.expand_dims(error, tuple(range(error.ndim, len(shape)))), shape)


def name_unreliable(chart: Chart) -> str:
    """The legend's name for the marked values, as shade_name_unreliable gives it."""
    return "infinite error" if has_errors(chart.job) else "limited"


def find_unreliable(chart: Chart, name: str, view: View) -> Any:
    """The mask of the marked values in a view of an output."""
    return is_unreliable(chart[name][view.place], find_errors(chart, name)[view.place])
