"""An independent solver for small jobs with delays, accurate to about 1e-12.

The solution consists of Chebyshev series, found by Picard's iteration. Each piece ends at the next
discontinuity: a zero of the argument of abs, max, step and the like, an event, or one of these
shifted by delays. Within a piece, each such function keeps its branch. Python evaluates the job's
own text. The equations must have the form x' = ..., the conditions that of g > 0, and the
integration must start at t = 0.
"""

import bisect
import functools
import heapq
import math
import re
from typing import NamedTuple

import numpy as np
from numpy.polynomial import chebyshev

DEGREE = 15
NODES = chebyshev.chebpts1(DEGREE + 1)
ORDERS = np.arange(DEGREE + 1)
FIT = np.linalg.inv(chebyshev.chebvander(NODES, DEGREE))
INTEGRAL = chebyshev.chebval([*NODES, 1], chebyshev.chebint(FIT, lbnd=-1)).T
INSTANT = 1e-12  # times that are closer together coincide
ATTEMPTS_MAX = 3000
RESET, JUMP, KINK = range(3)  # the lowest derivative of the solution that jumps
SMOOTH = {name: getattr(np, name) for name in ("sin", "cos", "exp", "tanh", "sqrt")}


class UnresolvedError(Exception):
    """The solution slides along a jump, chatters or diverges."""


class Accuracy(NamedTuple):
    longest_piece: float
    highest_order: int  # of the derivatives whose jumps end a piece
    tail: float  # the limit of the last coefficients


USUAL, HIGH = Accuracy(0.4, 6, 1e-13), Accuracy(0.13, 8, 2e-14)


@functools.cache
def compile_text(text):
    text = re.sub(r"\b([a-z])\(t - (\w+|[\d.]+)\)", r"past('\1', \2)", str(text))
    return compile(text.replace("^", "**"), "job", "eval")


def find_basis(s):
    return np.cos(np.arccos(np.clip(s, -1, 1))[..., None] * ORDERS)


def find_roots(series, margin=0.0):
    """The zeros of a Chebyshev series that lie inside its interval by the margin."""
    if abs(series[0]) >= abs(series[1:]).sum():
        return []
    roots = chebyshev.chebroots(chebyshev.chebtrim(series, 1e-13 * abs(series).max()))
    roots = roots.real[(roots.imag == 0) & (abs(roots.real) < 1)]
    if roots.size:
        slopes = chebyshev.chebval(roots, chebyshev.chebder(series))
        roots = roots - chebyshev.chebval(roots, series) / slopes
    return sorted(roots[abs(roots) < 1 - margin])


class Switches:
    """The functions with branches, for one evaluation of a job's expressions.

    Each call takes the next of the given sides. If there is none, its argument decides.
    """

    def __init__(self, end, sides=()):
        self.end, self.sides, self.arguments, self.orders = end, list(sides), [], []

    def step(self, x, order=JUMP):
        if len(self.sides) == len(self.arguments):
            self.sides.append(bool(np.ravel(x)[0] >= 0))
        self.arguments.append(x)
        self.orders.append(order)
        return float(self.sides[len(self.arguments) - 1])

    def sign(self, x):
        return 2 * self.step(x) - 1

    def abs(self, x):
        return x if self.step(x, KINK) else -x

    def max(self, x, y):
        return x if self.step(x - y, KINK) else y

    def min(self, x, y):
        return y if self.step(x - y, KINK) else x

    def mod(self, t, period):
        return t - period * sum(self.step(t - x) for x in np.arange(period, self.end, period))


class Scope(dict):
    """The names of a job at the times t - lag. read(lag) returns the variables there."""

    def __init__(self, solver, switches, t, read, lag=0.0):
        super().__init__(solver.constants, t=t - lag, past=self.find_delayed)
        self.solver, self.switches, self.t, self.read, self.lag = solver, switches, t, read, lag

    def __missing__(self, name):
        if name in self.solver.names or name in self.solver.definitions:
            return self.find_delayed(name, 0.0)
        return getattr(self.switches, name)

    def find_delayed(self, name, lag):
        if name in self.solver.names:
            return self.read(self.lag + lag)[self.solver.names.index(name)]
        earlier = Scope(self.solver, self.switches, self.t, self.read, self.lag + lag)
        return earlier.evaluate(self.solver.definitions[name])

    def evaluate(self, text):
        return eval(compile_text(text), {}, self)

    def fill(self, texts):
        values = np.empty((len(texts), np.size(self.t)))
        for row, text in zip(values, texts, strict=True):
            row[:] = self.evaluate(text)
        return values


class Pieces:
    """Functions of time, as a Chebyshev series of each between consecutive edges."""

    def __init__(self, first, count):
        self.edges = [first]
        self.series = np.zeros((ATTEMPTS_MAX, count, DEGREE + 1))

    def append(self, end, series):
        self.series[len(self.edges) - 1, : len(series)] = series
        self.edges.append(end)

    def __call__(self, times):
        """The values [function, time]. At an edge, they are the limits from the left."""
        k = np.array([bisect.bisect_left(self.edges, t) for t in times])
        k = np.clip(k - 1, 0, len(self.edges) - 2)
        left, right = np.array([self.edges[i : i + 2] for i in k]).T
        basis = find_basis(2 * (times - left) / (right - left) - 1)
        return np.einsum("tfk,tk->ft", self.series[k], basis)

    def select(self, function, after=0.0):
        """Yields the ends and the series of each piece after an edge."""
        for k in range(bisect.bisect_left(self.edges, after - INSTANT), len(self.edges) - 1):
            yield self.edges[k], self.edges[k + 1], self.series[k, function]


class Attempt(NamedTuple):
    series: np.ndarray  # of the variables, and then of the signals
    last: np.ndarray  # the variables at the end
    switches: Switches
    arguments: np.ndarray  # the series of those of the switches


def list_conditions(event, end):
    """An event occurs where one of these expressions becomes positive."""
    if "when" in event:
        return [event["when"].removesuffix(" > 0")]
    if "at" in event:
        return [f"t - {x}" for x in event["at"]]
    return [f"t - {x}" for x in np.arange(event["from"], end, event["every"])]


class Solver:
    """Solves one point. `pieces` then has the variables, and after them the `signals`, which are
    expressions. `marks` are further times at which pieces must end."""

    def __init__(self, job, parameters, signals, marks=(), accuracy=USUAL):
        self.names, self.rates = zip(*(x.split("' = ") for x in job["equations"]), strict=True)
        self.constants, self.definitions = SMOOTH | parameters, job.get("let", {})
        self.history, self.signals = [job["start"][x] for x in self.names], signals
        self.end, self.accuracy = job["t"]["to"], accuracy
        self.events = [
            (name, condition, event)
            for name, event in job.get("events", {}).items()
            for condition in list_conditions(event, self.end)
        ]
        self.firings = {name: [] for name in job.get("events", {})}
        self.lags, self.attempts = self.list_lags(), 0
        self.breakpoints = [(t, math.inf) for t in sorted([0.0, self.end, *marks])]
        self.pieces = Pieces(-max(self.lags, default=0) - 0.1, len(self.names) + len(signals))
        with np.errstate(all="ignore"):
            self.advance(self.fit_history, 0.0)
            self.state = Scope(self, Switches(self.end), 0.0, None).fill(self.history)
            self.propagate(0.0, RESET)
            self.advance(self.fit_solution, self.end)

    def list_lags(self):
        lags = set()
        scope = Scope(self, Switches(0), 0.0, lambda lag: lags.add(lag) or np.ones(len(self.names)))
        resets = [x for _, _, event in self.events for x in event.get("set", {}).values()]
        scope.fill([*self.rates, *self.signals, *resets, *(x for _, x, _ in self.events)])
        return lags - {0}

    # ---- one piece ----

    def fit_history(self, left, right, sides):
        switches = Switches(self.end, sides)
        x = Scope(self, switches, left + (right - left) * (NODES + 1) / 2, None).fill(self.history)
        return x, x, switches

    def prepare_lookup(self, left, right, lag):
        """The delayed variables at the nodes are fixed + x @ weights, for x at the nodes."""
        s = NODES - 2 * lag / (right - left)
        fixed = self.pieces(left + (right - left) * (s + 1) / 2)[: len(self.names)]
        return fixed * (s <= -1), (find_basis(s) @ FIT).T * (s > -1)

    def fit_solution(self, left, right, sides):
        t = left + (right - left) * (NODES + 1) / 2
        lookups = {lag: self.prepare_lookup(left, right, lag) for lag in self.lags}
        x = np.repeat(self.state, NODES.size, 1)

        def read(lag):
            return lookups[lag][0] + x @ lookups[lag][1] if lag else x

        for _ in range(40):
            rates = Scope(self, Switches(self.end, sides), t, read).fill(self.rates)
            new = self.state + (right - left) / 2 * rates @ INTEGRAL.T
            change, x = abs(new[:, :-1] - x).max(), new[:, :-1]
            if change <= 2e-15 * abs(x).max():
                break
        else:
            x = x * np.nan
        scope = Scope(self, Switches(self.end, sides), t, read)
        scope.fill(self.rates)
        signals = scope.fill(self.signals)
        for _, condition, _ in self.events:
            scope.switches.step(scope.evaluate(condition), math.inf)
        return np.vstack([x, signals]), new[:, -1:], scope.switches

    def attempt(self, fit, left, right, sides):
        """Returns None if the piece is too long."""
        self.attempts += 1
        if self.attempts >= ATTEMPTS_MAX:
            raise UnresolvedError
        values, last, switches = fit(left, right, sides)
        series = values @ FIT.T
        if not abs(series[:, -3:]).max() <= self.accuracy.tail * (1 + abs(values).max()):
            return None
        arguments = [FIT @ (x + 0 * NODES) for x in switches.arguments]
        return Attempt(series, last, switches, arguments)

    @staticmethod
    def inspect(attempt, length):
        """The side of each switch at the start, and the share of the piece before any zero."""
        sides, share = [], 1.0
        for series, side in zip(attempt.arguments, attempt.switches.sides, strict=True):
            root = min(find_roots(series, 2 * INSTANT / length), default=1)
            value = series @ find_basis(np.array((root - 1) / 2))
            sides.append(bool(value > 0) if value else side)
            share = min(share, (root + 1) / 2)
        return sides, share

    # ---- discontinuities ----

    def propagate(self, t, order):
        for lag in self.lags if order < self.accuracy.highest_order else ():
            if t + lag < self.end:
                heapq.heappush(self.breakpoints, (t + lag, order + 1))

    def find_limit(self, left):
        """The latest end of the next piece."""
        orders = []
        while self.breakpoints[0][0] < left + INSTANT:
            orders.append(heapq.heappop(self.breakpoints)[1])
        self.propagate(left, min(orders, default=math.inf))
        return min(self.breakpoints[0][0], left + self.accuracy.longest_piece)

    def fire(self, t, name, event):
        """Returns whether the integration goes on."""

        def read(lag):
            return self.pieces(np.array([t - lag])) if lag else self.state

        self.firings[name].append(t)
        resets = [event.get("set", {}).get(x, x) for x in self.names]
        self.state = Scope(self, Switches(self.end), t, read).fill(resets)
        self.propagate(t, RESET)
        return not event.get("stop")

    def switch(self, t, switches, sides):
        """Changes the first switch that is on the wrong side. Returns whether to go on."""
        k = next(k for k, side in enumerate(sides) if side != switches.sides[k])
        switches.sides[k] = sides[k]
        self.propagate(t, switches.orders[k] - (t < 0))
        event = k - len(sides) + len(self.events)
        if t > 0 and event >= 0 and sides[k]:
            return self.fire(t, *self.events[event][::2])
        return True

    def advance(self, fit, end):
        sides, limit = [], math.inf
        while (left := self.pieces.edges[-1]) < end - INSTANT:
            right = min(limit, self.find_limit(left))
            attempt = self.attempt(fit, left, right, sides)
            if attempt is None:
                limit = (left + right) / 2
                continue
            found, share = self.inspect(attempt, right - left)
            sides, limit = attempt.switches.sides, math.inf
            if found != sides:
                if not self.switch(left, attempt.switches, found):
                    return
            elif share < 1:
                limit = left + share * (right - left)
            else:
                self.pieces.append(right, attempt.series)
                self.state = attempt.last


# ---- reductions of the pieces that Pieces.select yields ----


def find_mean(pieces):
    lefts, rights, series = map(np.array, zip(*pieces, strict=True))
    means = series[:, ::2] @ (1 / (1 - ORDERS[::2] ** 2))
    return means @ (rights - lefts) / (rights[-1] - lefts[0])


def find_maximum(pieces, sign=1):
    """The time and the value of the maximum, or of the minimum for the sign -1."""
    best = -math.inf, 0
    for left, right, series in sorted(pieces, key=lambda x: -sign * x[2][0]):
        if sign * series[0] + abs(series[1:]).sum() > best[0]:
            s = np.array([-1, 1, *find_roots(chebyshev.chebder(series))])
            values = sign * find_basis(s) @ series
            best = max(best, (values.max(), left + (right - left) * (s[values.argmax()] + 1) / 2))
    return best[1], sign * best[0]


def find_intervals(pieces, level):
    """The intervals of time in which a function exceeds the level."""
    intervals = []
    for left, right, series in pieces:
        series = series - level * (ORDERS == 0)
        s = np.array([-1, *find_roots(series), 1])
        times = left + (right - left) * (s + 1) / 2
        for k in np.flatnonzero(find_basis((s[:-1] + s[1:]) / 2) @ series > 0):
            if intervals and times[k] < intervals[-1][1] + INSTANT:
                intervals[-1][1] = times[k + 1]
            else:
                intervals.append([times[k], times[k + 1]])
    return intervals
