"""Approximates a function of time by a piecewise polynomial with an error estimate.

Each interval is interpolated at 16 Chebyshev points and compared with the function at irregular
times, so that neither aliasing nor a narrow pulse goes unnoticed. An interval that fails is split
at a jump or kink, if it has one, and otherwise in the middle. All intervals of one generation are
processed together, so a vectorised function is called a few hundred times at most.
"""

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
from numpy.polynomial import chebyshev
from numpy.typing import NDArray

from hillsweep import _core

Floats = NDArray[np.float64]
Function = Callable[[Floats], Floats]  # elementwise, on a one-dimensional array

_EPS = float(np.finfo(np.float64).eps)
_TERMS = _core.terms_max  # of the longest polynomial
PROBES = 1 << 15  # their largest gap is 1.5 / PROBES of the span: less than 1 / 20,000
_BLOCK = 4096  # times that are evaluated together, so that they stay in the cache
PROBES_MAX = 1 << 21
_PIECES_MAX = 60_000
_NUMBERS_MAX = 500_000  # in the table; a job needs further numbers for its times and axes
_FINEST = 2e-14  # relative accuracy of the first attempt: a little above the rounding noise
_NOISY_PIECES = 16  # that fail in one generation, before noise is suspected
_SLIVER = 1024  # in units of the time resolution: shorter intervals are not split
_POLE = 1e-3  # share of the integral of |w| that one such interval has only at a pole

_NODES = -np.cos(np.pi * np.arange(_TERMS) / (_TERMS - 1))
_CHECKS = np.array([-0.9937, -0.6121, -0.0173, 0.4279, 0.8623, 0.9951])  # between the nodes
_PLACES = np.concatenate([_NODES, _CHECKS])
_TO_SERIES = np.linalg.inv(chebyshev.chebvander(_NODES, _TERMS - 1))
_TO_VALUES = chebyshev.chebvander(_PLACES, _TERMS - 1)


class UnresolvedError(Exception):
    """The function needs more pieces than a job can hold."""


class PoleError(Exception):
    """The function is not integrable at the time that is the exception's argument."""


@dataclass
class Pieces:
    """Chebyshev series on the intervals [left, right], with the error of each."""

    left: Floats
    right: Floats
    low: Floats  # [low, high] is the sampled part, clear of a jump at either end
    high: Floats
    series: Floats  # (pieces, _TERMS); negligible trailing terms are 0
    error: Floats  # largest deviation from the function that was seen
    allowed: Floats  # largest deviation that is acceptable

    def __len__(self) -> int:
        return len(self.left)

    def select(self, which: NDArray[np.bool_] | NDArray[np.intp]) -> Pieces:
        return Pieces(*(x[which] for x in vars(self).values()))

    @staticmethod
    def join(parts: list[Pieces]) -> Pieces:
        """All pieces of the parts, in the order of time."""
        columns = zip(*(vars(part).values() for part in parts), strict=True)
        joined = Pieces(*map(np.concatenate, columns))
        return joined.select(np.argsort(joined.left))

    def evaluate(self, index: NDArray[np.intp], t: Floats) -> Floats:
        """The polynomial of piece index[i] at t[i], by Clenshaw's recurrence."""
        if len(index) > _BLOCK:
            blocks = (slice(k, k + _BLOCK) for k in range(0, len(index), _BLOCK))
            return np.concatenate([self.evaluate(index[x], t[x]) for x in blocks])
        low = self.low[index]
        x = 2 * (t - low) / (self.high[index] - low) - 1
        terms, twice = self.series.take(index, axis=0).T, 2 * x
        b1 = b2 = np.zeros_like(x)
        for k in range(_TERMS - 1, 0, -1):
            b1, b2 = terms[k] + twice * b1 - b2, b1
        return np.asarray(terms[0] + x * b1 - b2)

    def count_terms(self) -> NDArray[np.intp]:
        """The length of each series without its trailing zeros; at least 2."""
        lengths = (self.series != 0) * np.arange(1, _TERMS + 1)
        return np.asarray(lengths.max(axis=1, initial=2))


class _Sampler:
    """The approximation of one function on [first, last]."""

    def __init__(
        self, function: Function, first: float, last: float, negligible: float, probes: int
    ) -> None:
        self.probes = probes
        self.function = function
        self.first = first
        self.last = last
        self.resolution = float(np.spacing(max(abs(first), abs(last))))
        self.random = np.random.default_rng(0)  # fixed: the same function gives the same table
        self.probe_t, self.probe_w = self.draw_probes(probes)
        self.mean = float(np.abs(self.probe_w).mean())
        self.accuracy = _FINEST
        self.negligible = negligible  # a relative error that may be taken for noise

    def draw_probes(self, count: int) -> tuple[Floats, Floats]:
        """Irregular times, one in the middle half of each of `count` cells, and the values."""
        cells = np.arange(count) + self.random.uniform(0.25, 0.75, count)
        t = self.first + (self.last - self.first) * (cells / count)
        return t, self.function(t)

    def evaluate(self, t: Floats) -> Floats:
        return self.function(t.ravel()).reshape(t.shape)

    def fit(self, left: Floats, right: Floats) -> Pieces:
        """Interpolate on each interval, and measure the error at its nodes and check points."""
        low, high = left + 2 * self.resolution, right - 2 * self.resolution
        values = self.evaluate(low[:, None] + (high - low)[:, None] * (0.5 + 0.5 * _PLACES))
        # Subtracting one value first keeps the series of a constant exact.
        series = (values[:, :_TERMS] - values[:, :1]) @ _TO_SERIES.T
        series[:, 0] += values[:, 0]
        slope = 8 * np.ptp(values, axis=1) / (right - left)
        time_rounding = 4 * self.resolution * slope
        allowed = self.accuracy * (self.mean + np.abs(values).max(axis=1)) + time_rounding
        tail = np.abs(series[:, -2:]).sum(axis=1)
        remainder = np.cumsum(np.abs(series[:, ::-1]), axis=1)[:, ::-1]
        series[remainder < allowed[:, None] / 8] = 0
        deviation = np.abs(series @ _TO_VALUES.T - values).max(axis=1)
        return Pieces(left, right, low, high, series, np.maximum(deviation, tail), allowed)

    def compare(self, pieces: Pieces, t: Floats, w: Floats) -> None:
        """Raise the error of each piece to its largest deviation from the samples (t, w)."""
        if len(pieces) == 0:
            return
        index = np.searchsorted(pieces.low, t) - 1
        inside = (index >= 0) & (t < pieces.high[index])
        index, t, w = index[inside], t[inside], w[inside]
        np.maximum.at(pieces.error, index, np.abs(pieces.evaluate(index, t) - w))

    def passes(self, pieces: Pieces) -> NDArray[np.bool_]:
        is_sliver = pieces.right - pieces.left < _SLIVER * self.resolution
        return (pieces.error <= pieces.allowed) | is_sliver

    def find_singularities(self, left: Floats, right: Floats, noise: Floats) -> Floats:
        """A time in each interval at which the function or one of its first three derivatives
        jumps; NaN where none is found.

        A window of nine equidistant samples is halved around its largest fourth difference until
        that difference is noise. It falls 16-fold per halving if the function is smooth, and at
        most 8-fold at a singularity.
        """
        found = np.full(len(left), np.nan)
        active = np.arange(len(left))
        t = np.linspace(left, right, 9, axis=1)
        w = self.evaluate(t)
        history = np.full((len(left), 3), np.nan)  # largest differences of the last three windows
        while active.size:
            differences = np.abs(np.diff(w, 4))
            largest = differences.max(axis=1)
            window = differences.argmax(axis=1)[:, None] + np.arange(5)
            t, w = np.take_along_axis(t, window, 1), np.take_along_axis(w, window, 1)
            is_noise = largest <= noise[active]
            history[~is_noise] = np.column_stack([history[:, 1:], largest])[~is_noise]
            is_finest = t[:, 4] - t[:, 0] <= 4 * self.resolution
            ended = is_noise | is_finest
            is_singular = ended & (history[:, 0] < 150 * history[:, 2])
            after_jump = np.abs(np.diff(w)).argmax(axis=1) + 1
            place = t[np.arange(len(t)), np.where(is_finest, after_jump, 2)]
            found[active[is_singular]] = place[is_singular]
            active, history, t, w = active[~ended], history[~ended], t[~ended], w[~ended]
            between = 0.5 * (t[:, :-1] + t[:, 1:])
            t, w = _interleave(t, between), _interleave(w, self.evaluate(between))
        return found

    def split(self, failed: Pieces, centrally: bool) -> tuple[Floats, Floats]:
        """Both parts of each interval. `centrally`: cut within the middle half."""
        left, right = failed.left, failed.right
        margin = (right - left) / 4 if centrally else 2 * self.resolution
        cut = self.find_singularities(left + margin, right - margin, failed.allowed / 4)
        cut = np.where(np.isnan(cut), 0.5 * (left + right), cut)
        cut = np.clip(cut, left + 8 * self.resolution, right - 8 * self.resolution)
        return np.column_stack([left, cut]).ravel(), np.column_stack([cut, right]).ravel()

    def check_for_noise(self, failed: Pieces, history: list[float]) -> None:
        """Gives up this accuracy if many small errors do not fall as their intervals shrink.

        `history` collects the median excess of the error in each generation.
        """
        if len(failed) < _NOISY_PIECES:
            return
        history.append(float(np.median(failed.error / failed.allowed)))
        is_stagnant = len(history) > 2 and history[-1] > history[-3] / 2
        if is_stagnant and history[-1] * self.accuracy < self.negligible:
            raise UnresolvedError

    def refine(self, left: Floats, right: Floats, done: list[Pieces]) -> Pieces:
        """Split the intervals until all parts pass; returns them joined with those of `done`."""
        # Every second cut is central, so that intervals shrink geometrically.
        centrally = False
        history: list[float] = []
        while left.size:
            if left.size + sum(map(len, done)) > _PIECES_MAX:
                raise UnresolvedError
            pieces = self.fit(left, right)
            is_candidate = self.passes(pieces)
            candidates = pieces.select(is_candidate)
            self.compare(candidates, self.probe_t, self.probe_w)
            pieces.error[is_candidate] = candidates.error
            passed = self.passes(pieces)
            done.append(pieces.select(passed))
            failed = pieces.select(~passed)
            self.check_for_noise(failed, history)
            if len(failed) == 0:
                break
            left, right = self.split(failed, centrally)
            centrally = not centrally
        return Pieces.join(done)

    def is_hopeless(self) -> bool:
        """Whether most intervals fail even at the smallest mean length that a job can hold."""
        length = (self.last - self.first) / _PIECES_MAX
        if length < _SLIVER * self.resolution:
            return False
        left = self.random.uniform(self.first, self.last - length, 64)
        return bool(self.passes(self.fit(left, left + length)).mean() < 0.25)

    def approximate(self, ends: Floats) -> Pieces:
        """Pieces that also pass a comparison at fresh times, which had no part in making them."""
        if self.is_hopeless():
            raise UnresolvedError
        pieces = self.refine(ends[:-1], ends[1:], [])
        count = self.probes
        while count <= PROBES_MAX:
            if 3 * pieces.count_terms().sum() + len(pieces) > _NUMBERS_MAX:
                break
            t, w = self.draw_probes(count)
            self.compare(pieces, t, w)
            # The margin keeps rounding noise from counting as a missed feature.
            missed = ~self.passes(pieces) & (pieces.error > 8 * pieces.allowed)
            if not missed.any():
                return pieces
            self.probe_t, self.probe_w = np.append(self.probe_t, t), np.append(self.probe_w, w)
            pieces = self.refine(
                pieces.left[missed], pieces.right[missed], [pieces.select(~missed)]
            )
            count *= 4  # features that escaped the earlier probes are narrower than their gaps
        raise UnresolvedError


def _interleave(outer: Floats, inner: Floats) -> Floats:
    both = np.empty((len(outer), outer.shape[1] + inner.shape[1]))
    both[:, ::2], both[:, 1::2] = outer, inner
    return both


@dataclass
class Table:
    """A drive as the job format's "piecewise" interpolation takes it."""

    t: Floats
    w: Floats
    error: Floats
    breaks: Floats


def _tabulate(pieces: Pieces, resolution: float) -> Table:
    """Each polynomial as its values at as many Chebyshev points as it has terms."""
    width = pieces.right - pieces.left
    is_sliver = width < _SLIVER * resolution
    terms = np.where(is_sliver, 2, pieces.count_terms())
    index = np.repeat(np.arange(len(pieces)), terms)
    ends = np.cumsum(terms)
    row = np.arange(ends[-1]) - (ends - terms)[index]
    t = pieces.left[index] + width[index] * np.sin(0.5 * np.pi * row / (terms[index] - 1)) ** 2
    t[ends - 1] = np.nextafter(pieces.right, -np.inf)  # the break itself belongs to the next piece
    t[-1] = pieces.right[-1]
    w = pieces.evaluate(index, t)
    size = np.abs(pieces.series).sum(axis=1)
    area = size * width
    is_pole = is_sliver & (area > _POLE * area.sum())
    if len(pieces) > 1 and is_pole.any():
        raise PoleError(float(pieces.left[is_pole][0]))
    variation = size - np.abs(pieces.series[:, 0])
    # A jump is located to within twice the resolution. The area that this misplaces is spread over
    # the two adjacent pieces.
    jump = np.abs(w[ends[:-1]] - w[ends[:-1] - 1])
    misplaced = resolution * (np.append(jump, 0) + np.append(0, jump)) / width
    error = pieces.error + 2 * _EPS * size + misplaced + np.where(is_sliver, 2 * variation, 0)
    return Table(t, w, error[index], pieces.left[1:])


def sample(
    function: Function,
    first: float,
    last: float,
    breaks: Floats,
    tolerance: float,
    probes: int = PROBES,
) -> Table:
    """The function on [first, last], to machine precision if that is possible.

    Pieces end at the given increasing breaks, and wherever else it is necessary. A noisy function,
    or one with too many kinks, is approximated less closely, down to 20 times the tolerance
    relative to its size. Beyond that, UnresolvedError is raised.
    """
    sampler = _Sampler(function, first, last, min(tolerance, 1e-9) / 10, probes)
    clearance = 8 * sampler.resolution
    breaks = breaks[(np.diff(breaks, prepend=first) >= clearance) & (breaks >= first + clearance)]
    ends = np.concatenate([[first], breaks[breaks <= last - clearance], [last]])
    coarsest = min(20 * tolerance, 0.01)
    while True:
        try:
            return _tabulate(sampler.approximate(ends), sampler.resolution)
        except UnresolvedError:
            if sampler.accuracy >= coarsest:
                raise
            sampler.accuracy = min(30 * sampler.accuracy, coarsest)
