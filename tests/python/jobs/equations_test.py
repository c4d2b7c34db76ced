"""hs.solve and hs.plan with equations as text, as SymPy's objects, and as a function."""

import itertools
import json
import pickle
import tempfile
import types
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
import sympy
from numpy.testing import assert_allclose, assert_array_equal
from scipy.interpolate import CubicSpline, interp1d
from scipy.special import ellipj, j0, j1
from solver.true_values import assert_covers

T = np.linspace(0, 3, 31)
K = np.array([1.0, 4.0, 9.0])
START = {"x": 1, "x'": 0}
TRUE = np.cos(3 * np.sqrt(K))


def spring(y, t, k, c=0):
    return [y[1], -k * y[0] - c * y[1]]


class Text(unittest.TestCase):
    def test_every_way_to_give_them(self):
        job = {"equations": "x'' + k*x = 0", "start": START, "t": 3, "output": {"F": "x(3)"}}
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "x'=1.json")
        file.write_text(json.dumps(job | {"let": {"k": 2}}))
        others = {key: job[key] for key in ("start", "t", "output")}
        charts = [hs.solve(k=K, **job), hs.solve(job, k=K), hs.solve(str(file), k=K)]
        charts += [hs.solve(x, k=K, **others) for x in (job["equations"], [job["equations"]])]
        for chart in charts:
            assert_allclose(chart["F"], TRUE, atol=1e-8)
            self.assertEqual(hs.solve(chart.job), charts[0])

    def test_names_of_keywords_as_parameters(self):
        chart = hs.solve(
            "x' = w + z + data + period",
            start={"x": 0},
            t=1,
            output="x(1)",
            w=1,
            z=2,
            data=[3],
            period=4,
        )
        assert_allclose(chart["F"], [10])

    def test_data(self):
        for w in np.cos, CubicSpline(T, np.cos(T)), (T, np.cos(T)):
            for given in {"W": w}, {"data": {"W": w}}:
                chart = hs.solve("x' = W(t)", start={"x": 0}, t=3, output="x(3)", **given)
                assert_allclose(chart["F"], np.sin(3), atol=1e-3)

    def test_a_table_that_only_an_event_or_an_output_uses(self):
        job = {"start": {"x": 0}, "t": 3, "W": (np.arange(4.0), np.arange(4.0))}
        chart = hs.solve(
            "x' = 1", events={"e": {"when": "W(t) > 2", "stop": True}}, output="end", **job
        )
        assert_allclose(chart["end"], 2)
        assert_allclose(hs.solve("x' = 1", output={"F": "mean(W(t))"}, **job)["F"], 1.5)

    def test_rotation_number_of_a_table_in_any_spelling(self):
        t = np.linspace(0, np.pi, 41)
        w = np.cos(2 * t)
        axes = {"q": [0.2, 0.7], "a": [0.5, 2.5, 6], "output": "nu"}
        wanted = hs.solve("x'' + (a + q*W(t))*x = 0", W=(t, -2 * w), period="pi", **axes)["nu"]
        for terms, values in ("a - 2*q*W(t)", w), ("a + q*(3 - W(t))/2", 4 * w + 3):
            chart = hs.solve(f"x'' + ({terms})*x = 0", W=(t, values), period="pi", **axes)
            assert_allclose(chart["nu"], wanted, atol=1e-9)
        chart = hs.solve("x'' = (0.4*W(t) - 2.5)*x", W=(t, w), period="pi", output="nu")
        assert_allclose(chart["nu"], wanted[0, 1], atol=1e-9)

    def test_a_plan_is_prepared_once(self):
        with mock.patch("hillsweep._source.Plan", side_effect=AssertionError):
            plan = hs.plan("x'' + k*x = 0", start=START, t=3, output="x(3)")
        assert_allclose(pickle.loads(pickle.dumps(plan))(k=K)["F"], TRUE)

    def test_complex_numbers(self):
        chart = hs.solve("c' = rate*c", start={"c": 2j}, rate=-1j, t=1, output="re(c(1))")
        assert_allclose(chart["F"], 2 * np.sin(1))

    def test_events(self):
        events = {"ground": {"when": "x < 0", "stop": True}}
        chart = hs.solve("x'' = -g", start=START, t=9, g=[2, 8], events=events, output="end")
        assert_allclose(chart["end"], [1, 0.5])

    def test_refusals(self):
        for changes, words in (
            ({"start": [1, 0]}, "^start: .*dictionary"),
            ({"y0": 1}, "did you mean start"),
            ({"equations": "x' = 1"}, "given twice"),
        ):
            with self.subTest(words), self.assertRaisesRegex(hs.JobError, words):
                hs.solve("x'' = -x", **{"start": START, "t": 1, "output": "x(1)"} | changes)

    def test_text_that_is_taken_for_a_file_name(self):
        for text in "x'' + x", "ẍ + " + "x + " * 99 + "1":
            with self.subTest(text), self.assertRaisesRegex(OSError, "x'' \\+ a\\*x = 0") as caught:
                hs.solve(text, output="mu")
            self.assertEqual(caught.exception.filename, text)
        for name in "missing", "a=1.json":
            with self.assertRaisesRegex(FileNotFoundError, "directory: "):
                hs.solve(name)

    def test_text_with_an_equals_sign_is_an_equation(self):
        for text in "d/dt(x) = -x", "dxdt = -x", "ddx+x=0", "ẍ = " + "x + " * 99 + "1":
            with self.subTest(text), self.assertRaisesRegex(hs.JobError, "hint: .*x'"):
                hs.solve(text, start={"x": 1}, t=1, output="x(1)")

    def test_the_interpolation_belongs_to_the_function(self):
        job = {"start": {"x": 0}, "t": 2, "output": "x(2)"}
        t, v = [0, 1, 2], [0, 1, 0]
        with self.assertRaises(hs.JobError) as caught:
            hs.solve("x' = G(t)", G=(t, v), interpolation="linear", **job)
        hint = 'write G={"table": {"t": t, "w": v}, "interpolation": "linear"}'
        self.assertEqual(caught.exception.hint, hint)
        table = {"table": {"t": t, "w": v}, "interpolation": "linear"}
        assert_allclose(hs.solve("x' = G(t)", G=table, **job)["F"], 1)

    def test_a_failure_names_its_point_as_it_was_typed(self):
        with self.assertWarnsRegex(hs.PointsWarning, r"at k = 0\.1\b"):
            hs.solve("x' = k*x^2", start={"x": 1}, t=20, k=[0.01, 0.1], output="x(20)")
        with self.assertWarnsRegex(hs.PointsWarning, r"at q = 0\.1, a = 0\.3\b"):
            grid = {"q": [0.1, 0.2], "a": [0.3, 0.7]}
            hs.solve("x'' + (a + q*cos(t))*x = 0", start=START, grid=grid, output="log(-x(1))")

    def test_hints_about_events(self):
        for when, output, words in (
            ("x = 0", "end", "when: .*\nhint: .*x < 0"),
            ("x < 0", "mu", "has events\nhint: remove the events, or"),
        ):
            events = {"ground": {"when": when, "stop": True}}
            with self.subTest(when), self.assertRaisesRegex(hs.JobError, words):
                hs.solve("x'' = -x", start=START, t=9, events=events, output=output)

    def test_a_table_with_nan(self):
        f = interp1d([0, 5, 10, 15], [1, 1, 1, np.nan])
        for rate in f, lambda t: np.interp(t, f.x, f.y):
            assert_allclose(hs.odeint(lambda y, t, g=rate: g(t), 0, [0, 4])[-1], 4)
            with self.assertRaisesRegex(hs.JobError, "the data of .* contain NaN"):
                hs.odeint(lambda y, t, g=rate: g(t), 0, [0, 14], fallback=False)
            with self.assertRaisesRegex(hs.JobError, "(?s)contain NaN.*hint: remove those samples"):
                hs.odeint(lambda y, t, g=rate: g(y[0]), 0, [0, 14], fallback=False)


class Symbolic(unittest.TestCase):
    def test_equations_and_initial_conditions(self):
        s, k = sympy.symbols(r"s \kappa")
        x, y = sympy.Function("x"), sympy.Function("y")
        push = sympy.Piecewise((sympy.Rational(1, 2), (s > 1) & (s < 2)), (0, True))
        equations = [x(s).diff(s, 2) + k * x(s), sympy.Eq(y(s).diff(s), push + sympy.Max(1, s, 2))]
        start = {x(0): 1, x(s).diff(s).subs(s, 0): 0, y: 0}
        chart = hs.solve(equations, start=start, t=3, kappa=K, output={"X": "x(3)", "Y": "y(3)"})
        assert_allclose(chart["X"], TRUE, atol=1e-8)
        assert_allclose(chart["Y"], 7)


class Functions(unittest.TestCase):
    def test_the_chart_holds_an_ordinary_job(self):
        w = interp1d(T, np.cos(2 * T))

        def fun(y, t, a, q):
            return [y[1], -(a + q * w(t)) * y[0]]

        chart = hs.solve(fun, start={"z": 1, "dz": 0}, t=T, q=[0, 1], a=K, output={"F": "z(t[30])"})
        assert_allclose(chart["F"][0], TRUE, atol=1e-8)
        self.assertEqual(chart.job["equations"], ["z' = dz", "dz' = -(a + q*W1(t))*z"])
        assert_array_equal(hs.solve(json.dumps(chart.job))["F"], chart["F"])

    def test_time_is_known_by_its_name(self):
        common = {"start": [1], "t": 1, "output": "y0(1)"}
        assert_allclose(hs.solve(lambda time, u: -u, **common)["F"], np.exp(-1))
        assert_allclose(hs.solve(lambda s, u: -u, tfirst=True, **common)["F"], np.exp(-1))
        with self.assertRaisesRegex(hs.JobError, "^tfirst: .* is the time, s or u"):
            hs.solve(lambda s, u: -u, **common)

    def test_arguments_that_are_no_parameters(self):
        def model(y, t, matrix, force, n, gain):
            return sum(matrix @ y for _ in range(n)) + gain * force(t)

        chart = hs.solve(
            model, start=[0], t=2, matrix=np.zeros((1, 1)), force=j1, n=2, gain=K, output="n*y0(2)"
        )
        assert_allclose(chart["F"], 2 * K * (1 - j0(2)))

    def test_sets_of_parameters_in_one_argument(self):
        def by_key(y, t, p):
            return [p["inflow"] - y[0]]

        def by_attribute(y, t, p):
            return [p.inflow - y[0]]

        for function, make in (by_key, dict), (by_attribute, types.SimpleNamespace):
            for p in make(inflow=np.array([1.0, 2, 3])), [make(inflow=1), make(inflow=4)]:
                with self.subTest(p=p), self.assertRaises(hs.JobError) as caught:
                    hs.solve(function, start={"h": 0}, t=1, p=p, output="h(1)")
                self.assertRegex(caught.exception.hint, 'named arguments.*points={"inflow"')

    def test_a_missing_argument(self):
        with self.assertRaisesRegex(hs.JobError, "^k: "):
            hs.solve(spring, start=[1, 0], t=1, output="y0")


class Plans(unittest.TestCase):
    def test_free_names_are_parameters(self):
        text = hs.plan("x'' + k*x = 0", start={"x": "x0", "x'": 0}, t=T)
        function = hs.plan(spring, start={"x": "x0", "v": 0}, t=T)
        for plan in text, pickle.loads(pickle.dumps(function)):
            self.assertEqual(set(plan.parameters), {"k", "x0"})
            assert_allclose(plan(k=K, x0=2)["x"][:, -1], 2 * TRUE, atol=1e-8)

    def test_a_single_point_has_the_bits_of_a_job_with_one_point(self):
        job = {"equations": "x'' = -k*sin(x)", "start": START, "t": 300, "output": "mean(x^4)"}
        plan = hs.plan(**job)
        singles = [plan(k=k)["F"] for k in K[::-1]][::-1]
        assert_array_equal(singles, [hs.solve(k=[k], **job)["F"][0] for k in K])
        batch = plan(k=K)
        assert_array_equal(batch["F"], hs.solve(k=K, **job)["F"])
        assert_array_equal(batch["F"], singles)

    def test_curves(self):
        plan = hs.plan("x'' + k*x = 0", start=START, t=3, output="x(3)")
        curve = plan.curve(k=4, t=T[5:])
        assert_allclose(curve["x'"], -2 * np.sin(2 * T[5:]), atol=1e-8)
        self.assertTrue((abs(curve["x"] - np.cos(2 * curve.t)) <= curve.errors["x"] + 1e-15).all())
        self.assertEqual(plan.curve(k=1)["x"].shape, (1001,))
        with self.assertRaisesRegex(KeyError, "available: x, x'"):
            curve["y"]
        rotation = hs.plan("c' = i*k*c", start={"c": 1}, t=3, output="abs(c(3))")
        assert_allclose(rotation.curve(k=2, t=T)["c"], np.exp(2j * T), atol=1e-8)


class ErrorEstimates(unittest.TestCase):
    def test_oscillators_whose_frequency_depends_on_the_amplitude(self):
        r = 1 + np.arange(16) / 32
        for shear, end, tolerance in itertools.product(
            (1, 4), (30, 70, 150, 600), (1e-4, 1e-6, 1e-8)
        ):
            with self.subTest(shear=shear, end=end, tolerance=tolerance):
                kerr = f"z' = i*(1 + {shear}*(abs(z)^2 - 1))*z"
                job = {
                    "start": {"z": "r"},
                    "t": end,
                    "output": f"re(z({end}))",
                    "tolerance": tolerance,
                }
                true = r * np.cos((1 + shear * (r**2 - 1)) * end)  # the argument is exact
                assert_covers(hs.solve(kerr, r=r, **job), true)

    def test_defect_correction_keeps_a_long_run_accurate(self):
        a = np.arange(64, 192) / 64
        top = ["x' = a*y*z", "y' = -a*x*z", "z' = -0.5*a*x*y"]
        chart = hs.solve(
            top, start={"x": 0, "y": 1, "z": 1}, a=a, t=64, output={"X": "x(64)"}, tolerance=1e-6
        )
        miss = abs(chart["X"] - ellipj(64 * a, 0.5)[0])
        self.assertLess(np.median(miss), 2e-11)
        self.assertTrue((miss <= chart.error["X"]).all())

    def test_a_jacobian_that_turns_faster_than_the_solution(self):
        a = np.arange(64, 1088, 8) / 512
        rotor = ["x' = -(a + x^2 + y^2)*y", "y' = (a + x^2 + y^2)*x"]
        t = np.arange(4097) / 16
        chart = hs.solve(rotor, start={"x": 1, "y": 0}, a=a, t=t, output="x", tolerance=1e-3)
        miss = abs(chart["x"] - np.cos((a[:, None] + 1) * t))
        self.assertTrue((miss <= 0.25 * chart.error["x"] + 1e-15).all())

    def test_a_jacobian_that_changes_much_within_a_step(self):
        k, t = np.arange(-128, 128) / 8, np.arange(33) / 16
        cases = [
            ("x' = 2*cos(2*t) + k*(t/2)^2*(x - sin(2*t))", 0, np.sin(2 * t)),
            ("x' = -1/(1 + t)^2 + k/(1 + 64*(t - 1)^2)*(x - 1/(1 + t))", 1, 1 / (1 + t)),
            ("x' = k/512*x/(1 + (t - 1)^2)", 1, np.exp(np.outer(k / 512, np.arctan2(t, 2 - t)))),
        ]
        for (equation, start, true), tolerance in itertools.product(cases, (1e-3, 1e-6, 1e-9)):
            with self.subTest(equation=equation, tolerance=tolerance):
                chart = hs.solve(
                    equation, start={"x": start}, t=t, k=k, output="x", tolerance=tolerance
                )
                self.assertTrue((abs(chart["x"] - true) <= chart.error["x"] + 1e-15).all())

    def test_solutions_that_are_smoother_than_their_perturbations(self):
        a = np.arange(64, 1088, 2) / 512
        for rate, offset, tolerance in itertools.product(
            (2, 8, 20), (0, 2**-30, 2**-20, 1), (1e-2, 1e-6, 1e-9)
        ):
            with self.subTest(rate=rate, offset=offset, tolerance=tolerance):
                equation = f"x' = -{rate}*a*sin(2*a*t)*(x - cos(a*t)) - a*sin(a*t)"
                chart = hs.solve(
                    equation, start={"x": 1 + offset}, t=8, a=a, output="x(8)", tolerance=tolerance
                )
                assert_covers(chart, np.cos(8 * a) + offset * np.exp(-rate * np.sin(8 * a) ** 2))

    def test_the_rounding_of_a_late_time_reaches_the_end_of_a_chain(self):
        p, start = np.linspace(1, 2, 200), 200000
        chart = hs.solve(
            "z''' = sin(p*t)",
            start={"z": 1, "z'": 1, "z''": 1},
            t={"from": start, "to": start + 1, "count": 2},
            p=p,
            output=f"z({start + 1})",
        )
        high = np.round(p * 2**20) / 2**20  # the products with the two parts of p are exact
        phase = np.exp(1j * high * start) * np.exp(1j * (p - high) * start)
        true = 2.5 + (phase * (0.5 / p - 1j / p**2 + (np.exp(1j * p) - 1) / p**3)).real
        assert_covers(chart, true)

    def test_a_stiff_state_that_barely_passes_a_fold(self):
        job = {"start": {"x": -1}, "t": 20, "output": "x(20)", "k": np.geomspace(1e5, 1e7, 24)}
        job |= {
            "equations": "x' = k*(x - x^3 + (2/27^0.5 + gap)*sin(t))",
            "gap": [1e-6, 1e-5, 5e-5],
        }
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", hs.PointsWarning)
            loose, tight = (hs.solve(**job, tolerance=tolerance) for tolerance in (0.03, 1e-12))
        self.assertTrue((abs(loose["F"] - tight["F"]) <= loose.error["F"] + tight.error["F"]).all())

    def test_an_early_stop_keeps_its_digits_in_a_long_span(self):
        speed, landing = np.geomspace(1e-6, 10, 8), {"landing": {"when": "x < 0", "stop": True}}
        chart = hs.solve(
            "x'' = -2",
            start={"x": "v^2", "x'": 0},
            t=1e12,
            v=speed,
            events=landing,
            output={"F": "end"},
        )
        assert_covers(chart, speed)
        self.assertLess((chart.error["F"] / speed).max(), 1e-12)

    def test_a_circular_orbit_in_a_steep_potential(self):
        a = np.arange(64, 1088) / 512
        equations = [f"{v}'' = -{v}*(a^2 + 8*(x^2 + y^2 - 1))" for v in "xy"]
        chart = hs.solve(
            equations, start={"x": 1, "x'": 0, "y": 0, "y'": "a"}, t=4, a=a, output="x(4)"
        )
        assert_covers(chart, np.cos(4 * a))

    def test_no_narrow_pulse_is_missed_in_implicit_steps(self):
        mean = "12*mean(2^22*exp(-(2^22*(s - c))^2))"
        c = 2 + np.arange(1, 33) / 4 + 1 / 64
        chart = hs.solve(
            "s' = 1 - 1e6*(s - t)", start={"s": 0}, t=12, c=c, output=mean, tolerance=0.1
        )
        assert_covers(chart, np.sqrt(np.pi))

    def test_no_narrow_pulse_is_missed_when_a_point_is_repeated(self):
        k = np.geomspace(1e7, 1e12, 100)
        pulses = "x' = exp(k*(cos(t - 1) - 1))"
        for tolerance in (1e-9, 1e-12):
            chart = hs.solve(
                pulses, start={"x": 0}, t="20*pi", k=k, output="x(20*pi)", tolerance=tolerance
            )
            assert_covers(chart, 10 * np.sqrt(2 * np.pi / k) * (1 + 1 / (8 * k)))

    def test_a_stiff_relaxation_forgets_the_error_of_a_jump(self):
        level = np.cbrt(0.5 + np.sqrt(31 / 108)) + np.cbrt(0.5 - np.sqrt(31 / 108))
        for tolerance, fastest in ((1e-4, 1e7), (1e-9, 1e10)):
            chart = hs.solve(
                "x' = -k*(x^3 + x - sign(sin(t)))",
                start={"x": 0},
                t=99,
                k=np.geomspace(1e3, fastest, 8),
                output="x(99)",
                tolerance=tolerance,
            )
            assert_covers(chart, -level)

    def test_a_loose_tolerance_does_not_hide_a_fold(self):
        equation = "x' = k*(x - x^3 + 0.3851*sin(t))"  # the folds are at 0.3849
        job = {"start": {"x": -1}, "t": 20, "k": np.geomspace(1e3, 1e4, 16), "output": "x(20)"}
        loose, tight = (hs.solve(equation, tolerance=x, **job) for x in (0.1, 1e-12))
        self.assertTrue((abs(loose["F"] - tight["F"]) <= loose.error["F"]).all())

    def test_no_narrow_pulse_is_missed_in_long_steps(self):
        grid = {"d": 2.0 ** -np.arange(20, 44), "p": np.linspace(0.3, 6, 100)}
        chart = hs.solve(
            "x' = (cos(t - p) > 1 - d)",
            start={"x": 0},
            t="20*pi",
            output="x(20*pi)",
            tolerance=0.1,
            **grid,
        )
        assert_covers(chart, 40 * np.arcsin(np.sqrt(grid["d"][:, None] / 2)))


class LongRuns(unittest.TestCase):
    def test_single_decays_are_covered(self):
        plan = hs.plan("x' = -k*x", start={"x": 1}, t=10, output="x(10)")
        for k in np.arange(128, 512) / 32:
            point = plan(k=k)
            self.assertLessEqual(abs(point["F"] - np.exp(-10 * k)), point.error["F"])
            self.assertEqual(point.status, 1)

    def test_a_pendulum_at_rest_takes_long_implicit_steps(self):
        grid = {"a": np.linspace(5, 8, 4), "c": [0.05, 0.3, 1]}
        job = {
            "start": {"x": "a", "v": 0, "g": 1},
            "t": 1e12,
            "output": "x(1e12)",
            "tolerance": 1e-11,
        }
        chart = hs.solve(["x' = v", "v' = -c*v - g*sin(x)", "g' = 0"], **job, **grid)
        assert_allclose(chart["F"], 2 * np.pi, rtol=1e-11)

    def test_a_stiff_state_that_stays_zero_does_not_hold_the_steps_back(self):
        equations = ["x' = -k*x - k*(y - sin(t))", "y' = cos(t) - k*(y - sin(t)) + k*x"]
        chart = hs.solve(equations, start={"x": 0, "y": 0}, t=3, k=1e10, output="y(3)")
        assert_allclose(chart["F"], np.sin(3), rtol=1e-9)

    def test_a_stiff_spiral_beside_a_faster_decay(self):
        equations = [
            "x' = -k*(x - cos(t)) - 2*k*y",
            "y' = -k*y + 2*k*(x - cos(t))",
            "z' = -1000*k*(z - x)",
        ]
        chart = hs.solve(equations, start={"x": 0, "y": 0, "z": 0}, t=10, k=1e9, output="x(10)")
        assert_allclose(chart["F"], np.cos(10), atol=1e-8)


class CloseEncounters(unittest.TestCase):
    def test_an_eccentric_orbit_is_solved_at_a_loose_tolerance(self):
        e = 0.99
        equations = ["x'' = -x/(x^2 + y^2)^1.5", "y'' = -y/(x^2 + y^2)^1.5"]
        start = {"x": 1 + e, "x'": 0, "y": 0, "y'": ((1 - e) / (1 + e)) ** 0.5}
        chart = hs.solve(equations, start=start, t="20*pi", output="x(20*pi)", tolerance=1e-3)
        self.assertLessEqual(abs(chart["F"] - (1 + e)), chart.error["F"])
        self.assertLess(chart.error["F"], 1e-3)


if __name__ == "__main__":
    unittest.main()
