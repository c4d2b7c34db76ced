"""Tables whose arguments are variables: in job files and traced functions, and at their ends."""

import json
import tempfile
import unittest
import warnings
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
import pandas as pd
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from scipy import interpolate
from true_values import assert_covers

K = np.array([0.5, 1, 2, 3])


def linear(x, values, **keys):
    return {"x": x, "values": values, "interpolation": "linear"} | keys


def draw_rough(seed, count, end):
    """Uneven knots from 0 to `end`, and values between 0.5 and 2."""
    rng = np.random.default_rng(seed)
    x = np.cumsum(np.r_[0, rng.uniform(0.2, 1, count - 1)])
    return x / x[-1] * end, rng.uniform(0.5, 2, count)


def find_transit(x, y):
    """The time in which u' = interp(u, x, y) passes the table."""
    return np.sum(np.diff(x) * np.log1p(np.diff(y) / y[:-1]) / np.diff(y))


def stop(condition):
    return {"done": {"when": condition, "stop": True}}


X, Y = draw_rough(1, 300, 10)
ROUGH = linear(X, Y)
CORNER = linear([-9, -1, 0, 1, 9], [9, 1, 0, -3, -27])  # its only kink is at 0


class Case(unittest.TestCase):
    def solve(self, equations, output, **keys):
        with warnings.catch_warnings(record=True, action="always") as caught:
            chart = all_methods.solve(equations, output={"F": output}, **keys)
        self.warnings = " ".join(str(w.message) for w in caught)
        return chart

    def check(self, chart, true, largest_error=1e-7):
        """F is NaN where the truth is. Elsewhere it lies within its error, which is small."""
        value, error, true = np.broadcast_arrays(chart["F"], chart.error["F"], true)
        assert_array_equal(np.isnan(value), np.isnan(true), self.warnings)
        known = ~np.isnan(true)
        assert_covers((value[known], error[known]), true[known], largest_error, rtol=1e-13)


class Samples(Case):
    def test_a_decay_to_a_sample_at_zero(self):
        x, y = [-0.9, -0.3, 0, 1], [-0.63, -0.21, 0, 1.3]
        surface = linear(x, np.outer(y, [1, 1]), y=[-3, 1])
        for equation, keys in (
            (lambda u, t: -np.interp(u, x, y), {}),
            ("u' = -U(u)", {"U": linear(x, y, outside="constant")}),
            ("u' = -U(u, u)", {"U": surface}),
        ):
            with self.subTest(equation):
                keys |= {"start": {"u": -0.5}, "t": 200}
                self.check(self.solve(equation, "log(-2*u(80))", **keys), -56, 1e-4)
                self.check(self.solve(equation, "lyapunov(t > 100)", **keys), -0.7, 1e-2)

    def test_lyapunov_at_rest_on_another_sample(self):
        for knot in 0.1, 0.7, 1, 1.3, 2.9, -0.4:
            for start, true in (knot - 0.2, -0.7), (knot + 0.2, -1.3):
                table = linear([knot - 0.3, knot, knot + 0.9], [-0.21, 0, 1.17])
                chart = self.solve(
                    "u' = -U(u)", "lyapunov(t > 100)", U=table, start={"u": start}, t=200
                )
                with self.subTest(start=start, value=chart["F"]):
                    self.assertLess(abs(chart["F"] - true), chart.error["F"])

    def test_the_end_sample_of_a_staircase(self):
        for kind, start, true in ("previous", 0, 17.5), ("zero", 10, 40), ("next", -20, -10):
            f = interpolate.interp1d([0, 5, 10], [1, 2, 3], kind)
            with self.subTest(kind):
                keys = {"start": {"u": start}, "t": 10}
                self.check(
                    self.solve(lambda u, t, f=f: f(np.clip(u, 0, 10)), "u(10)", **keys), true
                )


class ExactSamples(Case):
    """An argument that rests on a sample gets the value that the library has there."""

    def setUp(self):
        self.enterContext(np.errstate(divide="ignore"))  # SciPy's slope at a jump

    def list_interpolants(self):
        x, y, fill = [0, 1, 2, 3], [7.0, 1, 2, 5], {"bounds_error": False, "fill_value": (-1, -2)}
        for kind in "linear", "nearest", "nearest-up", "previous", "next", "zero", "quadratic":
            yield interpolate.interp1d(x, y, kind, **fill)
        yield interpolate.make_interp_spline(x, y, k=0)
        yield interpolate.BSpline([0, 0, 1, 2, 3], y, 0)
        for jump in [0, 1, 3, 3], [0, 1, 1, 3]:
            yield lambda u, jump=jump: np.interp(u, jump, y)
            yield lambda u, jump=jump: np.interp(u, jump, y, right=9)
            yield interpolate.interp1d(jump, y, **fill)
            yield interpolate.interp1d(jump, np.float32(y), **fill)  # it has the earlier value
            yield interpolate.interp1d(jump, y, "nearest", **fill)

    def test_a_state_or_a_parameter_on_each_sample(self):
        u = np.array([-1, 0, 0.5, 1, 2.5, 3, 4])
        for k, f in enumerate(self.list_interpolants()):
            for start, rates in (
                (["u", 0], lambda t, y, *, f=f: [0, f(y[0])]),
                ([0, 0], lambda t, y, u, *, f=f: [0, f(u)]),
            ):
                with self.subTest(k, start=start):
                    self.check(self.solve(rates, "y[1](1)", start={"y": start}, t=1, u=u), f(u))

    def test_a_state_that_is_clipped_to_the_last_sample(self):
        for k, f in enumerate(self.list_interpolants()):
            with self.subTest(k):
                keys = {"start": {"y": [0, 0]}, "t": 5}
                rates = lambda t, y, *, f=f: [1, f(min(y[0], 3))]  # noqa: E731
                self.check(self.solve(rates, "y[1](5) - y[1](4)", **keys), f(3))


class Jobs(Case):
    def test_from_end_to_end(self):
        keys = {"start": {"x": 10}, "t": 99, "k": K, "events": stop("x < 0")}
        rows = {"table": (X[::-1], Y[::-1]), "interpolation": "linear"}
        for table in ROUGH, linear(X[::-1], Y[::-1]), rows:
            self.check(self.solve("x' = -k*W(x)", "end", W=table, **keys), find_transit(X, Y) / K)

    def test_a_file_of_a_spreadsheet_with_a_decreasing_column(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "cell.csv")
        path.write_bytes(b"Cell 7\r\nSoC;U (V)\r\n1,0;4,2\r\n0,5;3,7\r\n0,0;3,0\r\n")
        keys = {"U": {"file": path, "interpolation": "linear"}, "events": stop("s < 0")}
        self.check(self.solve("s' = -1/U(s)", "end", start={"s": 1}, t=9, **keys), 3.65)

    def test_two_arguments(self):
        values = np.outer(Y, [0, 1, 3])
        grid = interpolate.RegularGridInterpolator((X, [0, 1, 3]), values)
        keys = {"start": {"x": 0}, "t": 99, "k": K, "events": stop("x > 10")}
        for table in linear(X, values, y=[0, 1, 3]), grid:
            self.check(self.solve("x' = W(x, k)", "end", W=table, **keys), find_transit(X, Y) / K)

    def test_coming_to_rest_on_a_knot(self):
        x = np.linspace(-2, 2, 101)
        keys = {"W": linear(x, np.where(x > 1, 3, 1) * (1 - x)), "start": {"x": 0, "x'": 0}}
        self.check(self.solve("x'' = W(x) - k*x'", "x(900)", t=900, k=K, **keys), 1)

    def test_a_delay_from_end_to_end(self):
        keys = {"W": ROUGH, "start": {"x": 0, "s": "t + 10"}, "t": 10}
        chart = self.solve(["s' = 1", "x' = W(s(t - 10))"], "x(10)", **keys)
        self.check(chart, np.diff(X) @ (Y[1:] + Y[:-1]) / 2)

    def test_a_delay_equation_starts_and_settles_on_each_knot(self):
        x, y = draw_rough(1, 17, 4)
        keys = {"W": linear(x, y, outside="constant"), "points": {"a": x, "b": np.roll(x, 3)}}
        chart = self.solve("x' = (b - x(t - 0.3))*W(x)", "x(150)", start={"x": "a"}, t=150, **keys)
        self.check(chart, np.roll(x, 3))

    def test_noise(self):
        keys = {"W": linear(X - 5, 5 - X), "noise": {"white": "xi", "paths": 4096}, "t": 1}
        chart = self.solve("x' = W(x) + xi", "expect(x(1))", start={"x": 2}, **keys)
        self.check(chart, 2 / np.e, 0.1)

    def test_paths_leave_a_table_at_random_times(self):
        keys = {"drag": linear([-1, 1], [1, -1]), "noise": "xi", "t": 2, "max_steps": 2000}
        self.solve("x' = drag(x) + xi", "expect(x(2))", start={"x": 0}, **keys)
        self.assertRegex(self.warnings, 'max_steps.*drag.*"outside"')

    def test_they_agree_with_their_formula(self):
        rest, cells = {"x": 1, "x'": 0}, {"index": {"j": 40}, "start": {"x[j]": "j/40"}}
        for equation, output, keys in (
            ("x'' + (k + W(cos(t))/9)*x = 0", "trace", {"period": "2*pi"}),
            ("x'' + k*x' + 3*x = W(x) + cos(t)", "x(1e9)", {"start": rest, "t": 1e9}),
            ("x'' + k*sign(x')/9 + 3*x = W(x)", "x(30)", {"start": rest, "t": 30}),
            ("x' = W(W(x) + t) - 9*x - k", "min(W(x))", {"start": {"x": 1}, "t": 2}),
            ("x'' = -k*x", "duration(W(x) > max(W(x))/2) + std(W(x))", {"start": rest, "t": 9}),
            ("x'' = -k*x", "integral(W(x - mean(x)), t > first(x < 0))", {"start": rest, "t": 9}),
            ("x[j]' = W(x[j]) - k", "diff(x[7](1), k)", cells | {"t": 1, "tolerance": 1e-6}),
        ):
            with self.subTest(equation):
                chart = self.solve(equation, output, W=linear([-9, 0, 9], [9, 0, 9]), k=K, **keys)
                texts = (x.replace("W(", "abs(") for x in (equation, output))
                true = self.solve(*texts, k=K, **keys)
                assert_covers(chart, true["F"], 1e-4, slack=true.error["F"])

    def test_a_staircase_counts_as_a_jump(self):
        stairs = {"breakpoints": np.arange(-50, 51), "coefficients": np.arange(-50, 50)}
        keys = {"W": stairs, "start": {"x": 0.3}}
        self.check(self.solve("x' = k + 0.2 - W(x)", "x(30)", t=30, k=K, **keys), [1, 2, 3, 4])
        with self.assertRaisesRegex(hs.JobError, "requires Ito"):
            self.solve("x' = W(x)*xi", "expect(x(1))", t=1, noise={"stratonovich": "xi"}, **keys)
        with self.assertRaisesRegex(hs.JobError, "discontinuity"):
            self.solve("x' = -W(x) - x", "mu", steady=True, **keys)

    def test_the_number_of_tables(self):
        def solve(count):
            data = {f"W{j}": linear([0, 9], [j, j]) for j in range(count)}
            equation = f"x' = ({' + '.join(f'{name}(x)' for name in data)})/32640"
            return self.solve(equation, "x(1)", data=data, start={"x": 0}, t=1)

        self.check(solve(256), 1)
        self.assertRaisesRegex(hs.JobError, "the limit is 256", solve, 257)

    def test_the_errors_of_samples_count_for_any_function_of_time(self):
        """The true drive may be the table plus its error, which makes x larger by 1e-5 t."""
        table = {"t": [0, 2, 4], "w": [0, 2, 4], "error": [1e-5] * 3}
        job = {"data": {"W": {"table": table, "interpolation": "linear"}}, "start": {"x": 0}}
        for argument, integral in ("mod(t, 4)", 18), ("t^2/25", 40 / 3):
            for solver in "taylor", "runge-kutta":
                with self.subTest(argument, solver=solver):
                    chart = self.solve(f"x' = W({argument})", "x(10)", t=10, solver=solver, **job)
                    for shift in -1e-4, 1e-4:
                        self.check(chart, integral + 0.999 * shift, 1e-2)

    def test_refusals(self):
        square = {"x": [0, 1], "y": [0, 1], "values": [[1, 2], [3, 4]]}
        for call, table, message in (
            ("W(x)", square, "2 arguments"),
            ("W", square, "two real arguments"),
            ("W'(x, x)", square, "no prime"),
            ("W(x, x)", ROUGH, "1 argument"),
            ("W(x, x)", square | {"y": [0, 1, 2]}, "2 lists of 3 numbers"),
            ("W(x, x)", square | {"y": [1]}, "at least two values"),
            ("W(x, x)", square | {"interpolation": "akima"}, "cspline"),
            ("W(x, x)", {"x": [0, 1], "y": [0, 1], "coefficients": [1, 2]}, "square number"),
            ("W(x)", linear([0, 1], [[1], [2]]), 'also give "y"'),
            ("W(x)", linear([0, 2, 1], [1, 2, 3]), "must increase"),
            ("W(x)", linear([0, 1, 2], [1, 2, 3], interpolation="akima"), "at least 5"),
            ("W(x)", {"is": np.cos, "t": [0, 1]}, "is approximate"),
            ("W(x)", np.cos, "pass samples"),
        ):
            with self.subTest(message), self.assertRaisesRegex(hs.JobError, message):
                self.solve(f"x' = {call}", "x(1)", data={"W": table}, start={"x": 0}, t=1)


class Ends(Case):
    def test_leaving_the_table_fails_with_its_name(self):
        for equation, output, keys in (
            ("x' = k*drag(x)", "x(6)", {}),
            ("x' = where(drag(x) > 0, k, 2*k)", "x(6)", {}),
            ("x' = k*max(1, drag(x) - 5)", "x(6)", {}),
            ("x' = k", "x(end)", {"events": stop("drag(x) > 5")}),
            ("x' = k", "x(6) + count(drag(x) > 5)", {}),
            ("x' = k", "max(x*drag(x))", {}),
            ("x' = k", "x(6)*drag(x(6))", {}),
            ("x' = k*drag(6*k)", "x(6)", {}),
            ("x' = k*drag(k*t^2/6)", "x(6)", {}),
            ("x' = k*drag(x(t - 0.1))", "x(6)", {}),
            ("x' = k + 1e-99*x(t - 1)", "x(end)", {"events": stop("drag(x) > 5")}),
            ("x' = k*drag(x) + 1e-12*x*xi", "expect(x(6))", {"noise": {"ito": "xi"}}),
        ):
            with self.subTest(equation, output=output):
                keys |= {"drag": linear([0, 4, 10], [1, 1, 1]), "start": {"x": 0}, "t": 6, "k": K}
                self.check(self.solve(equation, output, **keys), [3, 6, np.nan, np.nan], 1e-4)
                self.assertIn("drag", self.warnings)

    def test_a_table_that_is_not_needed_may_be_left(self):
        keys = {"W": linear([0, 10], [1, 1]), "start": {"x": 0}, "t": 6, "k": K}
        for equation, output, events in (
            ("x' = k*where(x < 10, max(W(x), 0), 1)", "x(6)", None),
            ("x' = k", "x(end)", stop("where(x < 9, W(x), 0) > 5")),
            ("x' = k", "x(6)*mean(W(x), t < 3)", None),
        ):
            with self.subTest(equation, output=output):
                self.check(self.solve(equation, output, events=events, **keys), 6 * K)

    def test_the_other_rules_for_the_outside(self):
        for outside, true in ("constant", 6.5), ("extrapolate", 8):
            table = linear([0, 1], [1, 2], outside=outside)
            chart = self.solve("x' = 1", "4*mean(W(x))", W=table, start={"x": -1}, t=4)
            self.check(chart, true)

    def test_a_stiff_solution_settles_at_an_end(self):
        for end in 0, 10:
            for tolerance in 1e-3, 1e-6, 1e-9, 1e-12:
                keys = {"W": ROUGH, "start": {"x": 5, "y": 5}, "t": 99, "k": 1e6 * K}
                equations = ["x' = k*W(x)*(y - x)", f"y' = {end} - y"]
                chart = self.solve(equations, "W(x(99))", tolerance=tolerance, **keys)
                self.check(chart, np.interp(end, X, Y), 1e4 * tolerance)


class Derivatives(Case):
    def test_through_nine_rows(self):
        x, y = draw_rough(2, 9, 1)
        keys = {"start": {"x": 0}, "t": 9, "k": K, "events": stop("x > 1.5")}
        chart = self.solve(lambda t, u, k: [k * np.interp(u[0], x, y)], "diff(end, k)", **keys)
        self.check(chart, -(find_transit(x, y) + 0.5 / y[-1]) / K**2)

    def test_a_second_derivative_through_a_short_table(self):
        def solve(force):
            keys = {"start": {"x": 1, "v": 0}, "t": 5, "k": K}
            output = "diff(diff(x(5), k), k)"
            return self.solve(lambda t, y, k: [y[1], k * force(y[0])], output, **keys)

        chart = solve(lambda x: np.interp(x, CORNER["x"], CORNER["values"]))
        assert_allclose(chart["F"], solve(lambda x: -2 * x - abs(x))["F"], 1e-8)
        assert_array_less(chart.error["F"], 1e-6)

    def test_an_argument_that_rests_on_a_kink_has_no_derivative(self):
        surface = linear([-99, 99], [CORNER["values"]] * 2, y=CORNER["x"])
        for equations, table in (
            (["x' = W(x, k)", "y' = 0"], surface),
            (["x' = W(t, k)", "y' = 0"], surface),
            (["x' = W(x, y)", "y' = 0"], surface),
            (["x' = W(y)", "y' = 0"], CORNER),
            (["x' = W(y)*(t < 1)", "y' = (t > 1.5)"], CORNER),
        ):
            with self.subTest(equations[0]):
                keys = {"W": table, "start": {"x": 0, "y": "k"}, "t": 2, "k": [-1, 0, 0.5]}
                chart = self.solve(equations, "diff(x(1), k)", **keys)
                assert_allclose(chart["F"][::2], [-1, -3], 1e-9)
                assert_array_equal(chart.error["F"] > 1, [False, True, False])

    def test_the_equilibrium_of_a_damper_with_nine_rows(self):
        v = np.linspace(-4, 4, 9)
        force = interpolate.CubicSpline(v, np.tanh(v))
        keys = {"start": {"x": 0.1, "v": 0.1}, "steady": True}
        chart = self.solve(lambda t, y: [y[1], -y[0] - force(y[1])], "mu", **keys)
        self.check(chart, -force(0, 1) / 2)


class Functions(Case):
    def test_a_battery_at_constant_power(self):
        charge = np.linspace(0, 1, 201)
        voltage = 3 + charge + 0.2 * np.sqrt(charge)
        keys = {"start": {"s": 1}, "t": 99, "k": K, "events": stop("s < 0")}
        chart = self.solve(lambda t, y, k: [-k / np.interp(y[0], charge, voltage)], "end", **keys)
        self.check(chart, np.mean(voltage[1:] + voltage[:-1]) / 2 / K)

    def test_a_condition_on_a_short_interp1d(self):
        level = interpolate.interp1d(np.linspace(0, 4, 9), np.linspace(0, 4, 9) ** 2)
        keys = {"start": {"x": 0.2}, "t": 2}
        self.check(self.solve(lambda t, y: [1 if level(y[0]) > 3.3 else 2], "x(2)", **keys), 3)

    def test_a_short_table_needs_no_conditions(self):
        chart = self.solve(lambda t, y: np.interp(y, X[:60], Y[:60]), "x(1)", start={"x": 0}, t=1)
        self.assertEqual(len(chart.job["data"]), 1)
        self.assertNotIn("where", json.dumps(chart.job))

    def test_more_short_tables_than_a_job_may_have(self):
        def rates(t, y):
            return [sum(np.interp(y[0], [0, 9], [j, j + 9]) for j in range(-150, 151)) / 301]

        self.check(self.solve(rates, "x(1)", start={"x": 1}, t=1), np.e)

    def test_the_rotation_number_with_a_short_table_of_the_background(self):
        def solve(f):
            def rates(t, y, k):
                return [y[1], -(y[0] ** 3), y[3], -(k + f(y[0]) / 9) * y[2]]

            return self.solve(rates, "nu", start={"y": 1, "u": 0, "z": 1, "v": 0}, k=K)["F"]

        table = solve(lambda x: np.interp(x, [-2, 0, 2], [2, 0, 2]))
        assert_allclose(table, solve(np.abs), equal_nan=False)

    def test_a_filled_interp1d_from_its_last_knot(self):
        table = interpolate.interp1d(X, 1 + X, bounds_error=False, fill_value=0)
        self.check(self.solve("x' = -W(x)", "x(1)", W=table, start={"x": 10}, t=1), 11 / np.e - 1)

    def test_a_field_map_with_two_components(self):
        g = np.linspace(-4, 4, 41)
        x, y = np.meshgrid(g, g, indexing="ij")
        field = interpolate.RegularGridInterpolator((g, g), np.stack([y, -x], -1))
        chart = self.solve(lambda t, u: field(u)[0], "x(9)", start={"x": "k", "y": 0}, t=9, k=K)
        self.check(chart, K * np.cos(9))

    def test_interpolants_behave_as_in_their_library_within_and_beyond_their_ends(self):
        x, y = np.linspace(0, 10, 81), np.r_[Y[:80], Y[0]]
        axes, z, lenient = (x[::10], x[::16]), Y[:54].reshape(9, 6), {"bounds_error": False}
        spline = interpolate.RectBivariateSpline(*axes, z, ky=2)

        def cut_grid(method, fill):
            f = interpolate.RegularGridInterpolator(axes, z, method, fill_value=fill, **lenient)
            return lambda s: f((s, 9 - s))

        functions = [
            lambda s: np.interp(s, x, y, left=-1, right=3),
            lambda s: np.interp(s, [5, -1.5, 0.25], [1, 4, 2], period=-3),
            lambda s: y[np.searchsorted(x[1:], s)],
            interpolate.interp1d(x, y, "nearest", fill_value="extrapolate"),
            interpolate.interp1d(x, y, "cubic", fill_value=(y[0], y[-1]), **lenient),
            interpolate.CubicSpline(x, y, bc_type="periodic"),
            interpolate.PchipInterpolator(x, y),
            lambda s: spline.ev(s, 9 - s),
            lambda s: spline(s, 9 - s, dx=1, grid=False),
            *map(
                cut_grid, ["linear", "linear", "nearest", "cubic"], [None, 7, None, 0], strict=False
            ),
        ]
        nodes, weights = np.polynomial.legendre.leggauss(4)  # exact between multiples of 1/16
        places = (np.arange(-16, 176)[:, None] + (1 + nodes) / 2).ravel() / 16
        for k, f in enumerate(functions):
            with self.subTest(k):
                start = {"s": -1, "area": 0}
                chart = self.solve(lambda t, u, f=f: [1, f(u[0])], "area(12)", start=start, t=12)
                assert_allclose(chart["F"], np.sum(f(places).reshape(-1, 4) @ weights) / 32, 1e-9)

    def test_odeint_notices_a_changed_surface(self):
        g = np.arange(5.0)
        grid = interpolate.RegularGridInterpolator((g, g), np.ones((5, 5)))
        spline = interpolate.RectBivariateSpline(g, g, np.ones((5, 5)))

        def rates(y, t):
            return [grid((y[0], t)), spline.ev(y[1], t)]

        for numbers, true in (g[:0], [1, 1]), (grid.values, [2, 1]), (spline.tck[2], [2, 2]):
            numbers *= 2
            assert_allclose(hs.odeint(rates, [0, 0], [0, 1], fallback=False)[-1], true)


class Advice(Case):
    COARSE = [0, 1, 2, 10, 24], [0, 0, 5, 0, 0]

    def test_a_second_column_that_is_named_like_a_time(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "air.csv")
        path.write_text("h,T\n0,9\n2,5\n4,1\n")
        timed = pd.read_csv(path).rename(columns={"T": "time"})
        for table in path, pd.read_csv(path):
            self.assertEqual(self.solve("x' = 0", "W(2)", W=table, start={"x": 2}, t=1)["F"], 5)
        keys = {"start": {"x": 2}, "t": 1}
        for call, table in ("W(x)", path), ("W(x)", (timed.h, timed.time)), ("W(t + 1)", timed):
            self.solve(f"x' = {call}/9", "x(1)", W=table, **keys)
            self.assertEqual(self.warnings, "")
        with self.assertRaisesRegex(hs.JobError, r"second.*\n.*W=\(arguments, values\)"):
            self.solve("x' = W(x)/9", "x(1)", W=timed, **keys)

    def test_a_table_of_a_variable_that_is_read_at_a_time(self):
        job = {"data": {"D": linear([0, 300], [0, 30])}, "start": {"v": 250}, "t": 60}
        bare = r"D has no argument.*\n.* write D\(v\),"
        for output, keys, pattern in (
            ("max(D)", {}, bare),
            ("max(D')", {}, r"D' has no argument.*\n.* D'\(v\) for its slope, D'\(v\)\*v' for"),
            ("max(P)", {"let": {"P": "v*D"}}, bare),
            ("end", {"events": {"e": {"when": "D > 2", "stop": True}}}, bare),
            ("D(end)", {}, r"write D\(v\(end\)\);"),
            ("D(argmax(v))", {}, r"write D\(v\(argmax\(v\)\)\)"),
            ("v(60)*D(60)", {}, r"write D\(v\(60\)\).*let"),
        ):
            with self.assertRaisesRegex(hs.JobError, pattern):
                self.solve("v' = -D(v)", output, **job, **keys)
        self.solve("v' = -D(v)", "v(60)*c", **job, let={"c": "D(60)"})
        self.solve("v' = -D(v)", "max(D(v))/D(250) + D(v(end)) + max(D(t))", **job)
        for equations, keys, pattern in (
            (["V' = D", "v' = -D(v)"], {"start": {"V": 0, "v": 250}}, bare),
            ("v' = -D(v(t - 1))", {}, r"write D\(v\(t - 1\)\),"),
            ("v[j]' = -D(v[j])", {"index": {"j": 2}}, r"write D\(v\[j\]\),"),
        ):
            with self.assertRaisesRegex(hs.JobError, pattern):
                self.solve(equations, "max(D)", **job | keys)
        self.check(self.solve("v' = -D(t + 1) - D", "max(D)", **job), 6)

    def test_the_keyword_outside(self):
        with self.assertRaisesRegex(hs.JobError, r'W=\{.*"outside"'):
            self.solve("x' = W(t)", "x(4)", W=self.COARSE, outside="constant", start={"x": 0}, t=4)


class Projectile(Case):
    def test_a_vertical_shot_with_tabulated_drag(self):
        """Its horizontal velocity is a rounding error, which decides no switch of the table."""
        v = np.array([20.0, 50, 90])
        chart = self.solve(
            ["x'' = -C(s)*s*x'", "y'' = -10 - C(s)*s*y'"],
            "max(y)",
            let={"s": "hypot(x', y')"},
            data={"C": linear(np.arange(101), 0.1 + 1e-3 * np.arange(101))},
            start={"x": 0, "y": 0, "x'": "v*cos(angle*pi/180)", "y'": "v"},
            t=60,
            events=stop("y < 0"),
            points={"v": v, "angle": [90] * 3},
        )
        u, weights = np.polynomial.legendre.leggauss(100)
        u = np.outer(v, u + 1) / 2
        assert_covers(chart, u / (10 + (0.1 + 1e-3 * u) * u**2) @ weights * v / 2, 1e-6)


if __name__ == "__main__":
    unittest.main()
