"""The reference of judge_test.py: Chebyshev collocation in long double, for many points at once.

It shares no code with the solver. Formulas are evaluated by Python, with every literal taken as an
exact double. Discontinuities and narrow features must be given as breakpoints."""

import re

import numpy as np

REAL = np.longdouble
PI = 4 * np.arctan(REAL(1))
TERMS = 22
TAIL_MAX = 2e-18  # of the last Chebyshev coefficients, relative to the state
ITERATIONS_MIN, ITERATIONS_MAX = 6, 40
SAMPLES = 12  # per step, to bracket extrema

FUNCTIONS = {
    **{
        name: getattr(np, name)
        for name in ["sin", "cos", "tan", "exp", "log", "sqrt", "tanh", "cosh", "sinh"]
    },
    **{name: getattr(np, name) for name in ["sign", "floor", "mod", "abs", "hypot"]},
    "atan": np.arctan,
    "atan2": np.arctan2,
    "max": np.maximum,
    "min": np.minimum,
    "round": np.rint,
    "sech": lambda x: 1 / np.cosh(np.clip(x, -5000, 5000)),
    "step": lambda x: (x >= 0).astype(REAL),
    "pi": PI,
}

ANGLES = PI * (np.arange(TERMS, dtype=REAL)[::-1] + 0.5) / TERMS
NODES = (1 + np.cos(ANGLES)) / 2
BASIS = np.cos(np.outer(ANGLES, np.arange(TERMS + 1)))
TO_SERIES = BASIS[:, :TERMS].T * 2 / TERMS
TO_SERIES[0] /= 2
TO_INTEGRAL = np.polynomial.chebyshev.chebint(TO_SERIES, lbnd=-1) / 2  # values to a series
INTEGRATE = BASIS @ TO_INTEGRAL
WEIGHTS = TO_INTEGRAL.sum(axis=0)


def name_derivatives(text):
    """Writes z' as dz, which is a name in Python."""
    return re.sub(r"(\w+)'", r"d\1", str(text))


def formula(text):
    """Returns a function of a dictionary of variables."""
    names = dict(FUNCTIONS)

    def name_literal(match):
        names[name := f"_{len(names)}"] = REAL(float(match[0]))
        return name

    text = re.sub(r"(?<![\w.^])\d+\.?\d*(e[-+]?\d+)?", name_literal, name_derivatives(text))
    code = compile(text.replace("^", "**"), "formula", "eval")
    return lambda variables: eval(code, names, variables)


def evaluate(text, **variables):
    return formula(text)(variables)


class Trajectory:
    """The solution of {state: derivative} from {state: initial value} over the breakpoints, for
    {parameter: [point]}. Each state should follow those that drive it."""

    def __init__(self, rates, start, breakpoints, parameters):
        self.parameters = {name: np.asarray(x, REAL) for name, x in parameters.items()}
        self.points = len(next(iter(parameters.values())))
        self.rates = {name: formula(text) for name, text in rates.items()}
        zero = np.zeros(self.points, REAL)
        state = {name: zero + evaluate(start[name], **self.parameters) for name in rates}
        mesh, series, length = [REAL(breakpoints[0])], [], REAL(0.25)
        for stop in breakpoints[1:]:
            while mesh[-1] < stop:
                end = min(mesh[-1] + length, REAL(stop))
                allowed = TAIL_MAX * (1 + (end - mesh[0]) / 10)  # angles and times are rounded
                step, tail = self.solve_step(state, mesh[-1], end - mesh[-1], allowed)
                if not tail <= allowed:
                    length = 0.6 * (end - mesh[-1])
                    assert length > 1e-13, "the reference is stuck"
                    continue
                length *= 1.2 if end < stop and tail < allowed / 10 else 1
                state = {name: c[::-1].sum(axis=0) for name, c in step.items()}
                mesh.append(end)
                series.append(step)
        self.mesh = np.array(mesh)
        self.series = {name: np.array([step[name] for step in series]) for name in rates}

    @np.errstate(all="ignore")
    def solve_step(self, state, time, length, allowed):
        """Picard iteration. Returns the series of the states and their relative accuracy."""
        values = {"t": time + length * NODES[:, None], **self.parameters, **state}
        zero, rate = np.zeros((TERMS, self.points), REAL), {}
        # A velocity at rest still has the rounding errors of its position.
        size = {name: abs(x) + abs(state.get(name[1:], 0)) / 16 for name, x in state.items()}
        for iteration in range(ITERATIONS_MAX):
            change = 0
            for name, function in self.rates.items():
                rate[name] = zero + length * function(values)
                new = state[name] + np.dot(INTEGRATE, rate[name])
                if iteration == 1:
                    size[name] += abs(new).max(axis=0) + abs(rate[name]).max(axis=0) + 1e-60
                if iteration >= ITERATIONS_MIN:
                    change = np.maximum(change, (abs(new - values[name]) / size[name]).max())
                values[name] = new
            if iteration >= ITERATIONS_MIN and not allowed < change < np.inf:
                break
        tail = 0 if change <= allowed else np.inf
        series = {name: np.dot(TO_INTEGRAL, rate[name]) for name in rate}
        for name, c in series.items():
            tail = np.maximum(tail, (abs(c[-2:]) / size[name]).max())
            c[0] += state[name]
        return series, tail

    def at(self, t, point=None, names=None):
        """All variables at the times t, as [point, time], or at pairs of times and points."""
        t = np.asarray(t, REAL)
        point = np.arange(self.points)[:, None] if point is None else point
        step = np.clip(np.searchsorted(self.mesh, t) - 1, 0, len(self.mesh) - 2)
        x = 2 * (t - self.mesh[step]) / (self.mesh[step + 1] - self.mesh[step]) - 1
        basis = np.polynomial.chebyshev.chebvander(x, TERMS)
        values = {"t": t, **{name: p[point] for name, p in self.parameters.items()}}
        for name in self.series if names is None else names & self.series.keys():
            values[name] = np.einsum("...k,...k", self.series[name][step, :, point], basis)
        return values


class Signal:
    """A function of the trajectory from a time on, and its reductions for all points."""

    def __init__(self, trajectory, text, begin):
        self.trajectory, self.function = trajectory, formula(text)
        self.names = set(re.findall(r"\w+", name_derivatives(text)))
        self.mesh = np.append(REAL(begin), trajectory.mesh[trajectory.mesh > begin])

    def __call__(self, t, point=None):
        return self.function(self.trajectory.at(t, point, self.names))

    def subdivide(self, parts):
        inner = self.mesh[:-1, None] + np.diff(self.mesh)[:, None] * np.arange(parts) / parts
        return np.append(inner, self.mesh[-1])

    def mean(self):
        mesh = self.subdivide(3)
        lengths = np.diff(mesh)[:, None]
        values = self((mesh[:-1, None] + lengths * NODES).ravel())
        return values @ (lengths * WEIGHTS).ravel() / (mesh[-1] - mesh[0])

    def find_knots(self):
        """Times and values [point, knot] between which the function is monotonic."""
        t = self.subdivide(SAMPLES)
        t = t[np.append(True, np.diff(t) > 1e-12)]  # equal values would hide a change of slope
        t = np.sort(np.append(t, [t[0] + 1e-7, t[-1] - 1e-7]))  # to bracket extrema at the ends
        values = self(t)
        slope = np.sign(np.diff(values))
        point, i = np.nonzero(slope[:, :-1] * slope[:, 1:] < 0)
        low, high, sign = t[i], t[i + 2], slope[point, i]
        for _ in range(64 if "abs" in self.names else 34):
            left, right = low + 0.48 * (high - low), low + 0.52 * (high - low)
            is_left = sign * self(left, point) > sign * self(right, point)
            low, high = np.where(is_left, low, left), np.where(is_left, right, high)
        times = np.tile(t, (len(values), 1))
        times[point, i + 1], values[point, i + 1] = low, self(low, point)
        return times, values

    def find_crossings(self, times, values, level):
        """Returns points and times, in order, at which the function passes the level."""
        above = values > level
        point, i = np.nonzero(above[:, :-1] != above[:, 1:])
        low, high = times[point, i], times[point, i + 1]
        for _ in range(60):
            middle = (low + high) / 2
            is_before = (self(middle, point) > level) == above[point, i]
            low, high = np.where(is_before, middle, low), np.where(is_before, high, middle)
        return point, low

    def reduce(self, level):
        """max and min, and first, last and count of the condition `function > level`."""
        times, values = self.find_knots()
        point, crossing = self.find_crossings(times, values, level)
        begins, ends = values[:, 0] > level, values[:, -1] > level
        first, last = (
            np.where(x, t, REAL("nan")) for x, t in ((begins, times[:, 0]), (ends, times[:, -1]))
        )
        np.fmin.at(first, point, crossing)
        np.fmax.at(last, point, crossing)
        count = (np.bincount(point, minlength=len(values)) + begins + ends) // 2
        return {
            "max": values.max(1),
            "min": values.min(1),
            "first": first,
            "last": last,
            "count": count,
        }
