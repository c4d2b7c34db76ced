"""True solutions of delay equations: closed forms, and Gauss collocation without interpolation."""

import functools
import itertools

import mpmath as mp
import numpy as np
from numpy.polynomial import legendre

DIGITS = 50  # the sums of the method of steps cancel


@mp.workdps(DIGITS)
def impulse_response(t, a, terms):
    """Solves x' = a x + the sum of b x(t - lag) over the terms, for x(0) = 1 and the history 0."""
    total = mp.mpf(0)
    for counts in itertools.product(*(range(int(t / lag) + 1) for _, lag in terms)):
        pairs = list(zip(counts, terms, strict=True))
        s = t - sum(n * mp.mpf(lag) for n, (_, lag) in pairs)
        if s >= 0:
            weight = mp.fprod(mp.mpf(b) ** n / mp.factorial(n) for n, (b, _) in pairs)
            total += weight * s ** sum(counts) * mp.exp(a * s)
    return float(total)


@mp.workdps(DIGITS)
def delayed_exponential(t, b, lag):
    """Solves x' = b x(t - lag) for the history 1."""
    t, b, lag = (mp.mpf(float(x)) for x in (t, b, lag))
    terms = ((b * (t - (k - 1) * lag)) ** k / mp.factorial(k) for k in range(int(t / lag) + 2))
    return float(sum(terms))


@mp.workdps(DIGITS)
def rightmost_root(a, b, lag):
    """Solves the characteristic equation s = a + b exp(-s lag), by Lambert's W."""
    lag = mp.mpf(float(lag))
    return complex(a + mp.lambertw(b * lag * mp.exp(-a * lag)) / lag if lag else a + b)


@functools.cache
@mp.workdps(30)
def make_tableau(stages, real):
    """Gauss's nodes, and the weights of the integrals up to each node and up to 1."""
    guesses = legendre.leggauss(stages)[0]
    c = [(mp.findroot(lambda s: mp.legendre(stages, s), x) + 1) / 2 for x in guesses]
    powers = mp.matrix([[x**j for j in range(stages)] for x in c])
    integrals = mp.matrix(
        [[x ** (j + 1) / (j + 1) for j in range(stages)] for x in [*c, mp.mpf(1)]]
    )
    rows = [c, *(integrals * powers**-1).tolist()]
    table = np.array([[real(str(x)) for x in row] for row in rows])
    return table[0], table[1:]


def find_roots(series):
    found = legendre.legroots(legendre.legtrim(series, 1e-15 * abs(series).max()))
    return sorted(s.real for s in found if s.imag == 0 and -1 <= s.real < 1)


class Collocation:
    """Gauss's method in extended precision, with a fixed step h that divides every delay.

    A delayed stage is then a stage of an earlier step, and all discontinuities lie on the grid.
    rate(t, x, past) receives x[variable][point, stage], and past(variable, lag). `start` replaces
    the value of the history at t = 0. The solution is `stages[variable, step, point, stage]`.
    """

    def __init__(self, rate, history, h, end, longest_lag, points=1, **options):
        self._kind, self._points, self._h = options.get("kind", np.longdouble), points, h
        real = np.zeros(1, self._kind).real.dtype.type
        self._nodes, self._weights = make_tableau(options.get("stages", 8), real)
        self._tolerance = 8 * np.finfo(real).eps
        first, count = round(longest_lag / h), round(end / h)
        x = self._fill(options.get("start") or history(np.zeros(1, real)), 1)
        self._y = np.zeros((first + count, *x.shape[:2], self._nodes.size), self._kind)
        ends = [x]
        for k in range(first + count):
            times = (k - first + self._nodes) * h
            if k < first:
                self._y[k] = self._fill(history(times), times.size)
            else:
                ends.append(self._take_step(rate, k, times, ends[-1]))
        self._ends, self.stages = np.array(ends)[..., 0], np.moveaxis(self._y[first:], 1, 0)

    def _fill(self, values, width):
        return np.array([np.broadcast_to(x, (self._points, width)) for x in values], self._kind)

    def _take_step(self, rate, k, times, x):
        def past(variable, lag):
            back = np.rint(np.asarray(lag) / self._h).astype(int)
            return y[k - (back[..., 0] if back.ndim else back), variable, np.arange(self._points)]

        y = self._y
        y[k] = x
        while True:
            new = x + self._h * self._fill(rate(times, y[k], past), times.size) @ self._weights.T
            change, y[k] = abs(new[..., :-1] - y[k]).max(), new[..., :-1]
            if not change > self._tolerance * abs(new).max():
                return new[..., -1:]

    def _fit(self, values, point, after=0):
        """A Legendre series for each step."""
        x = values[round(after / self._h) :, point].astype(float)
        return legendre.legfit(2 * self._nodes.astype(float) - 1, x.T, self._nodes.size - 1).T

    def series(self, variable, times):
        return self._ends[np.rint(np.asarray(times) / self._h).astype(int), variable].T

    def mean(self, values, after=0):
        return (values[round(after / self._h) :] @ self._weights[-1]).mean(0)

    def max(self, values, after=0):
        maxima = []
        for point in range(self._points):
            pieces = self._fit(values, point, after)
            tops = legendre.legval(np.linspace(-1, 1, 33), pieces.T).max(1)
            highest = pieces[tops >= tops.max() - 1e-3 * np.ptp(tops)]
            tops = [legendre.legval([-1, 1, *find_roots(legendre.legder(c))], c) for c in highest]
            maxima.append(np.concatenate(tops).max())
        return np.array(maxima)

    def zeros(self, values, point):
        pieces = self._fit(values, point)
        signs = np.sign(legendre.legval(np.linspace(-1, 1, 9), pieces.T))
        steps = np.flatnonzero(np.ptp(signs, axis=1))
        return [(k + (s + 1) / 2) * self._h for k in steps for s in find_roots(pieces[k])]


def draw_connectome(nodes, density, unit, random):
    """Random symmetric weights, and delays up to 1 that are multiples of the unit."""
    place = random.random((nodes, 3))
    distance = np.linalg.norm(place[:, None] - place, axis=2)
    weight = np.triu(random.random((nodes, nodes)) * (random.random((nodes, nodes)) < density), 1)
    weight = weight + weight.T
    return weight / weight.sum(1).mean(), np.ceil(distance / distance.max() / unit) * unit
