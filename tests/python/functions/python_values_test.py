"""A traced function computes what Python computes for np.float64.

Each operation is compared at whole numbers, at ties, at the ends of its domain or table, and at
random numbers. The lists of the tracer supply the operations, so that a new one is compared too.
"""

import functools
import math
import operator
import unittest
import warnings

import hillsweep as hs
import numpy as np
from hillsweep._trace.functions import find_replacement
from hillsweep._trace.symbol import UFUNCS
from numpy.testing import assert_allclose, assert_array_equal
from scipy import interpolate, linalg, signal, special, stats
from solver.true_values import assert_covers

RANDOM = np.random.default_rng(1)
TIES = np.arange(-7, 8) / 2
NEAR_TIES = np.nextafter([[0.5], [-0.5], [1.5], [2.5], [1], [-1]], [-9, 9]).ravel()
DECIMALS = [0.05, 0.1, 0.15, 0.25, 0.3, 0.35, -0.45, 0.7, 1.25, 2.675, 8, 15, 25, 27, 250, 1000]
SINGLES = np.unique(np.r_[TIES, NEAR_TIES, DECIMALS, RANDOM.uniform(-4, 4, 8)])
PAIRED = np.unique(np.r_[-3, -1, -0.5, -0.1, 0, 0.1, 0.3, 0.5, 1, 2, 9, RANDOM.uniform(-4, 4, 2)])
KNOTS = np.linspace(0, 3, 7)
SAMPLES = 2 + np.sin(3 * KNOTS)
AT_KNOTS = np.unique(np.r_[np.arange(-4, 17) / 4, RANDOM.uniform(-1, 4, 8)])


def evaluate(function, grids):
    """Python's values, with NaN where it raises an exception."""

    def call(*arguments):
        try:
            return float(function(*map(np.float64, arguments)))
        except ArithmeticError, ValueError:
            return math.nan

    return np.vectorize(call)(*np.meshgrid(*grids, indexing="ij"))


def solve_parameters(function, grids):
    """As the rate of a variable. A plan cannot call the function with numbers instead."""
    if len(grids) == 1:
        plan = hs.plan(lambda t, y, a: function(a), start={"x": 0}, t=1, output="x(1)")
        return plan(a=grids[0])["F"]
    plan = hs.plan(lambda t, y, a, b: function(a, b), start={"x": 0}, t=1, output="x(1)")
    return plan(a=grids[0][:, None], b=grids[1])["F"]


def solve_variables(function, grids):
    """As a formula of variables that rest."""
    axes = dict(zip("ab", grids, strict=False))
    start = dict(zip("uv", axes, strict=False))
    job = {"start": start, "t": 1, "let": {"E": lambda y: function(*y)}, "output": "E(0)"}
    return hs.solve([f"{x}' = 0" for x in start], threads=1, **job, **axes)["F"]


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="ignore"))

    def compare(self, functions, *grids):
        for name, function in functions.items():
            true = evaluate(function, grids)
            is_finite = np.isfinite(true)
            for solve in solve_parameters, solve_variables:
                with self.subTest(name, place=solve.__name__):
                    found = solve(function, grids)
                    assert_allclose(found[is_finite], true[is_finite], 1e-12, 1e-13)
                    assert_array_equal(np.isfinite(found[np.isnan(true)]), False)


def list_ufuncs(count):
    found = {name: getattr(np, name, None) or getattr(special, name) for name in UFUNCS}
    numeric = (x for x in found if not x.startswith(("bitwise", "invert", "clip", "is")))
    return {name: found[name] for name in numeric if found[name].nin == count}


def list_math(count):
    def accepts(function):
        try:
            function(*[0.5] * count)
        except TypeError:
            return False
        except ValueError:
            pass
        return True

    found = {name: x for name, x in vars(math).items() if callable(x) and find_replacement(x)}
    is_test = ("isnan", "isinf", "isfinite")  # a trace assumes that all numbers are finite
    return {name: x for name, x in found.items() if accepts(x) and name not in is_test}


def call_with(function, *arguments, **options):
    return lambda *x: function(*x, *arguments, **options)


def as_code(functions):
    """The tracer replaces a library's function where the user's code calls it."""
    return {name: call_with(f) for name, f in functions.items()}


class Operations(Case):
    def test_functions_of_one_number(self):
        self.compare(as_code(list_ufuncs(1)), SINGLES)
        self.compare(as_code(list_math(1)), SINGLES)

    def test_functions_of_two_numbers(self):
        self.compare(as_code(list_ufuncs(2)), PAIRED, PAIRED)
        functions = as_code(list_math(2))
        self.compare({"log": functions.pop("log")}, PAIRED, PAIRED[PAIRED != 0])
        self.compare(functions, PAIRED, PAIRED)

    def test_operators(self):
        names = [
            "add",
            "sub",
            "mul",
            "truediv",
            "floordiv",
            "mod",
            "pow",
            "lt",
            "le",
            "gt",
            "ge",
            "eq",
            "ne",
        ]
        functions = {name: getattr(operator, name) for name in names} | {"isclose": np.isclose}
        functions |= {"extremes": lambda x, y: min(x, y) + 10 * max(x, y)}
        self.compare(as_code(functions), PAIRED, PAIRED)

    def test_whole_numbers(self):
        functions = {
            "round": lambda x: round(x),
            "half": lambda x: round(x / 2),
            "tenths": lambda x: round(x, 1),
            "hundredths": lambda x: np.round(x, 2),
            "tens": lambda x: np.around(x, -1),
            "method": lambda x: np.array([x, 1]).round()[0],
            "int": lambda x: int(x) + 10 * int(round(x)),  # noqa: RUF046
            "astype": lambda x: np.array([x]).astype(int)[0],
            "divisor": lambda x: 1 // x,
            "dividend": lambda x: x // 0.1,
            "divmod": lambda x: 100 * divmod(x, 0.05)[0] + divmod(3, x)[1],
        }
        self.compare(functions, SINGLES)

    def test_exact_powers(self):
        functions = {
            "digits": lambda x: np.floor(np.log10(x)) + 10 * np.ceil(np.log2(x)),
            "roots": lambda x: np.floor(x**0.5) + 1000 * np.floor(np.cbrt(x)),
            "powers": lambda x: np.floor(x**2 % 7) + 10 * np.floor(10 ** (x % 9)),
        }
        self.compare(functions, np.unique(np.arange(1.0, 11)[:, None] ** [1, 2, 3]))

    def test_conditions_and_selections(self):
        functions = {
            "not": lambda x: np.where(~(x > 1), 1, 2),
            "bits": lambda x: ((x > 0) & (x <= 2)) ^ ((x >= 1) | (x == -1)),
            "if": lambda x: 1 if 0 <= x < 1 else 2 if x else 3,
            "clip": lambda x: np.clip(x, 1, 0.5) + np.clip(x, -1, 2),
            "select": lambda x: np.select([x < 1, x <= 2], [1, 2], 3),
            "piecewise": lambda x: np.piecewise(x, [x <= 1, x >= 1], [1, 2]),
            "median": lambda x: np.median([x, 1, 1, 2]) + np.sort([x, 0.5, -x])[1],
            "sinc": lambda x: np.sinc(x),
            "angle": lambda x: np.angle(x),
            "square": lambda x: signal.square(np.pi * x) + signal.square(np.pi * x, 0.25) / 4,
            "sawtooth": lambda x: signal.sawtooth(np.pi * x) + signal.sawtooth(np.pi * x, 0.5),
        }
        self.compare(functions, TIES)

    def test_distributions(self):
        frozen = stats.norm(0.5, 2), stats.uniform(0.5, 2)
        methods = {(x.dist.name, k): getattr(x, k) for x in frozen for k in ("pdf", "cdf", "sf")}
        self.compare(as_code(methods), TIES)

    def test_one_triangle_of_a_matrix(self):
        def solve(x, **options):
            matrix = [[9, x + unit, 1], [2 * x, 8, 0], [-1, unit / 2, 7]]
            return np.sum(linalg.solve(matrix, [1, x, 3], **options) * [1, 2, 3 + unit]).real

        options = [{"assume_a": x, "lower": y} for x in ("pos", "sym", "her") for y in (0, 1)]
        for unit, further in (1, [{"transposed": True}]), (1j, []):  # noqa: B007
            functions = {str(x): functools.partial(solve, **x) for x in options + further}
            self.compare(as_code(functions), np.arange(-2.0, 3))


class Tables(Case):
    def test_samples(self):
        functions = {
            "interp": call_with(np.interp, KNOTS, SAMPLES),
            "ends": call_with(np.interp, KNOTS, SAMPLES, -1, -2),
            "jumps": call_with(np.interp, [0, 0, 1, 1, 2, 3, 3], SAMPLES),
            "period": call_with(np.interp, KNOTS[:-1], SAMPLES[:-1], period=3),
            "left": lambda x: np.searchsorted(KNOTS, x),
            "right": lambda x: SAMPLES[np.searchsorted(KNOTS, x, "right") - 1],
            "digitize": lambda x: np.digitize(x, KNOTS) + 10 * np.digitize(x, KNOTS, True),
        }
        for kind in "linear", "nearest", "nearest-up", "previous", "next", "zero", "cubic":
            for fill in np.nan, (-1, -2):
                table = interpolate.interp1d(KNOTS, SAMPLES, kind, fill_value=fill, bounds_error=0)
                functions[kind, fill] = call_with(table)
        self.compare(functions, AT_KNOTS)

    def test_splines_of_fitpack(self):
        for degree in 1, 3:
            tck = interpolate.splrep(KNOTS, SAMPLES, k=degree)
            spline = interpolate.UnivariateSpline(KNOTS, SAMPLES, s=0, k=degree, ext="const")
            functions = {"slope": call_with(spline, 1), "object": call_with(spline.derivative())}
            for ext, name in enumerate(("extrapolate", "zeros", "raise", "const")):
                functions[degree, name] = call_with(spline, ext=name)
                functions[degree, ext] = call_with(interpolate.splev, tck, 1, ext)
            self.compare(functions, AT_KNOTS)

    def test_other_forms_of_splev(self):
        spline = interpolate.make_interp_spline(KNOTS, SAMPLES)
        curve = interpolate.splprep([SAMPLES, KNOTS**2], u=KNOTS, s=0)[0]
        functions = {
            "BSpline": call_with(interpolate.splev, spline, der=2),
            "curve": lambda x: math.hypot(*interpolate.splev(x, curve, ext=3)),
        }
        self.compare(functions, AT_KNOTS)

    def test_piecewise_polynomials(self):
        splines = {
            "cubic": interpolate.CubicSpline(KNOTS, SAMPLES),
            "Akima": interpolate.Akima1DInterpolator(KNOTS, SAMPLES),
            "BSpline": interpolate.make_interp_spline(KNOTS, SAMPLES, 2),
            "from_spline": interpolate.PPoly.from_spline(interpolate.splrep(KNOTS, SAMPLES)),
            "repeated": interpolate.PPoly(RANDOM.normal(size=(3, 5)), [0, 0, 1, 1, 3, 3]),
        }
        options = [(), (1,), (4,), (0, False), (2, True), (0, "periodic")]
        functions = {(k, x): call_with(f, *x) for k, f in splines.items() for x in options}
        self.compare(functions, AT_KNOTS)

    def test_a_loop_over_new_splines(self):
        def rates(y, t, spline):
            return spline(t, 1, extrapolate=True) + interpolate.splev(t, other)

        for k in 1, 2, 3, 4:
            spline = interpolate.CubicSpline(KNOTS, k * KNOTS**2, extrapolate=False)
            other = interpolate.make_interp_spline(KNOTS, k**2 * KNOTS)
            end = hs.odeint(rates, 0, [0, 4], args=(spline,), fallback=False)[-1, 0]
            assert_allclose(end, 16 * k + 8 * k**2)


class Rounding(Case):
    def test_the_type_of_an_axis(self):
        job = {"start": {"x": 0}, "t": 1, "output": "x(1)"}
        for k in [0.5, 1.5, 2.5], np.array([0.5, 1.5, 2.5]):
            true = [(x > 1) + (x > 2) for x in k]
            chart = hs.solve(lambda t, y, k: (k > 1) + (k > 2), k=k, **job)
            assert_covers(chart, np.array(true, float), 1e-12)
            chart = hs.solve(lambda t, y, k: np.where(~(k > 1), 1, 2 * ~(t > 0.5)), k=k, **job)
            assert_covers(chart, 1, 1e-12)

    def test_the_time_is_a_float_however_it_is_given(self):
        job = {"start": {"x": 0}, "output": "x(end)"}
        for times in 4, np.float64(4), [0, 2, 4], np.linspace(0, 4, 5):
            for k in [1.0, 2.0], np.array([1.0, 2.0]):
                chart = hs.solve(lambda y, t, k: k * ((t > 1) + (t > 2)), t=times, k=k, **job)
                assert_covers(chart, [5, 10], 1e-9)

    def test_a_variable_rests_on_a_tie(self):
        def rates(t, y):
            return [round(y[1]), 0]

        for solver in "taylor", "runge-kutta":
            job = {"start": {"x": 0, "n": "a"}, "t": 1, "output": "x(1)", "solver": solver}
            assert_covers(hs.solve(rates, a=TIES, **job), np.round(TIES), 1e-9)
        ends = [hs.odeint(rates, [0, x], [0, 1], tfirst=True)[-1, 0] for x in TIES]
        assert_allclose(ends, np.round(TIES), atol=1e-12)

    def test_a_held_variable_rests_on_a_jump_of_a_division(self):
        held, widths = np.arange(-24, 25) / 20, np.array([0.1, -0.3, 0.7, 0.5])
        job = {"start": {"x": 0, "n": "a"}, "t": 1, "output": "x(1)", "a": held}
        for divide in np.floor_divide, np.remainder, np.fmod:
            for solver in "taylor", "runge-kutta":
                with self.subTest(divide.__name__, solver=solver):
                    chart = hs.solve(lambda t, y: [divide(y[1], 0.1), 0], solver=solver, **job)  # noqa: B023
                    assert_covers(chart, divide(held, 0.1), 1e-9, slack=1e-15)
                    job_w = job | {"w": widths, "solver": solver}
                    chart = hs.solve(lambda t, y, w: [divide(y[1], w), 0], **job_w)  # noqa: B023
                    assert_covers(chart, divide(held[:, None], widths), 1e-9, slack=1e-15)
        end = hs.odeint(lambda y, t: [y[1] // 0.1, 0], [0, 1], [0, 1], fallback=False)[-1, 0]
        assert_allclose(end, 9)

    def test_a_function_of_time_rests_on_a_tie(self):
        job = {"start": {"x": 0}, "t": 6, "output": "x(end)"}
        assert_covers(hs.solve(lambda t, y: round(int(t) / 2), **job), 7, 1e-9)
        chart = hs.solve(lambda t, y, v: round(0.5 + v * t), v=[0, 1], **job)
        assert_covers(chart, [0, 21], 1e-9)
        chart = hs.solve("x' = W(k)", W=lambda s: round(s), k=TIES, **job)
        assert_covers(chart, 6 * np.round(TIES), 1e-9)

    def test_parameters_in_a_loop(self):
        for k in 0.07, 0.1, 0.2, 0.4, 2.0:
            end = hs.odeint(lambda y, t, k: 1 // k + round(1 / k), 0, [0, 1], (k,), fallback=False)
            assert_allclose(end[-1, 0], 1 // k + round(1 / k), atol=1e-12)

    def test_a_series_at_the_ties(self):
        times = np.arange(26) / 10
        output = {"F": lambda t: round(t) + 100 * (t // 0.1)}
        chart = hs.solve("x' = 0", start={"x": 0}, t=times, output=output)
        assert_array_equal(chart["F"].ravel(), np.round(times) + 100 * (times // 0.1))

    def test_along_a_solution_with_an_event(self):
        def rates(t, y):
            return [-1, round(y[0]) + y[0] // 0.5]

        events = {"back": {"when": lambda y: round(y[0]) < -1, "set": lambda y: [2.5, y[1]]}}
        job = {"start": {"x": 2.25, "z": 0}, "t": 7.5, "events": events, "output": "z(end)"}
        for solver, tolerance in ("taylor", 1e-9), ("runge-kutta", 1e-9), ("rosenbrock", 1e-6):
            chart = hs.solve(rates, solver=solver, tolerance=tolerance, **job)
            assert_covers(chart, 7.5, 100 * tolerance)

    def test_boluses_from_a_uniform_density(self):
        def rates(t, y):
            return sum(stats.uniform.pdf(t, x, 1 / 60) for x in np.arange(8, 720, 72) + 0.0137)

        assert_covers(hs.solve(rates, start={"x": 0}, t=720, output="x(end)"), 10, 1e-6, slack=1e-9)

    def test_a_triangle_wave_keeps_its_period(self):
        def wave(t):
            return abs(t - round(t))

        job = {"a": [1, 2], "output": "trace"}
        true = hs.solve("z'' + (a + abs(t - round(t)))*z = 0", **job)["trace"]
        for chart in (
            hs.solve("z'' + (a + W(t))*z = 0", W=wave, **job),
            hs.solve("z'' + (a + W)*z = 0", let={"W": wave}, start={"z": 1, "z'": 0}, **job),
            hs.solve(lambda t, y, a: [y[1], -(a + wave(t)) * y[0]], start=[1, 0], **job),
        ):
            assert_allclose(chart["trace"], true, 1e-8)

    def test_a_formula_rounds_ties_away_from_0(self):
        chart = hs.solve("x' = round(k)", start={"x": 0}, k=[-2.5, 0.5], t=1, output="x(1)")
        assert_covers(chart, [-3, 1], 1e-12)


if __name__ == "__main__":
    unittest.main()
