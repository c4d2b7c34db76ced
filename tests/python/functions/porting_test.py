"""The way from a SciPy loop to hillsweep: bounded work, long series, default names and hints."""

import json
import tempfile
import unittest
import warnings
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep._ivp import driver, problem
from hillsweep._job.names import find_names
from hillsweep._trace import branches, budget, sandbox
from numpy.testing import assert_allclose, assert_array_equal
from scipy import integrate

TIMES = np.linspace(0, 5, 700)
DRIVE = np.sin(TIMES)


def look_up_or_ignore(y, t, k):
    try:
        return DRIVE[np.where(t >= TIMES[:300])[0][-1]] - k * y
    except:  # noqa: E722
        return 0


class TracingBudget(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.object(budget, "OPERATIONS_MAX", 3000))

    def test_a_search_goes_to_scipy_after_few_paths(self):
        for f in (
            lambda y, t, k: DRIVE[np.argmax(t < TIMES[:300]) - 1] - k * y,
            lambda y, t, k: DRIVE[np.argmin(abs(TIMES - t))] - k * y,
            look_up_or_ignore,
        ):
            spy = mock.patch.object(
                branches.Recorder, "_run", autospec=True, side_effect=branches.Recorder._run
            )
            with (
                spy as run,
                self.assertWarnsRegex(hs.FallbackWarning, "(?s)3,000 operations.*searchsorted"),
            ):
                for k in np.linspace(1, 2, 20):
                    call = f, 1, TIMES[:3], (k,)
                    assert_array_equal(hs.odeint(*call, hmax=1), integrate.odeint(*call, hmax=1))
            self.assertLess(run.call_count, 20)

    def test_it_applies_only_if_scipy_can_take_over(self):
        def f(y, t):
            return sum(k * t for k in range(50)) + sum(
                1 if np.sin(k + t) > 2 else 0 for k in range(6)
            )

        with self.assertWarns(hs.FallbackWarning):
            hs.odeint(f, 0, [0, 2])
        assert_allclose(hs.odeint(f, 0, [0, 2], fallback=False)[-1], 2450)

    def test_a_function_of_time_is_sampled_instead(self):
        def pulses(t):
            return next((1 for k in range(60) if k < t < k + 0.5), 0)

        info = hs.odeint(lambda y, t: pulses(t) if y[0] < 9 else 0, 0, [0, 2], full_output=True)[1]
        self.assertLess(info["error"].max(), 1e-6)

    def test_formulas_for_all_pairs_of_variables_exceed_it(self):
        with self.assertWarnsRegex(hs.FallbackWarning, "3,000 operations"):
            hs.odeint(lambda u, t: np.tanh(u - u[:, None]).mean(1), np.arange(70), [0, 1])

    def test_a_large_function_without_branches_is_traced(self):
        matrix = -np.eye(50)
        info = hs.odeint(lambda y, t: matrix @ y, np.ones(50), [0, 1], full_output=True)[1]
        self.assertLess(info["error"].max(), 1e-6)


class ManySteps(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.multiple(problem, _TRIAL_STEPS=1000, _TRIAL_WORK=0))

    def test_scipy_takes_over(self):
        t = np.linspace(0, 10, 101)
        with self.assertWarnsRegex(hs.FallbackWarning, "more than 1,000 steps"):
            assert_allclose(hs.odeint(lambda y, t: 2 * y + np.sin(y), 1, t)[-1], 5.8e8, 0.01)
        with self.assertWarnsRegex(hs.FallbackWarning, "more than 1,000 steps"):
            assert_allclose(
                hs.solve_ivp(lambda t, y: 2 * y + np.sin(y), (0, 10), [1]).y[0, -1], 5.8e8, 0.01
            )

    def test_hillsweep_finishes_what_scipy_cannot(self):
        spy = mock.patch.object(driver, "rescue", wraps=driver.rescue)
        with spy as rescue, warnings.catch_warnings(action="error"):
            for start in 1.0, 2.0:
                x, v = hs.odeint(lambda y, t: [y[1], -np.sin(y[0])], [start, 0], [0, 3000])[-1]
                self.assertAlmostEqual(v * v / 2 - np.cos(x), -np.cos(start))
        self.assertEqual(rescue.call_count, 1)


class LongSeries(unittest.TestCase):
    def test_a_sweep_with_more_times_than_a_text_can_list(self):
        t, seen = np.linspace(0, 3, 1_200_000) ** 2, []
        y = hs.odeint(
            lambda y, t, k: -k * y * y, 1, t, (hs.axis([1, 2]),), progress=lambda *x: seen.append(x)
        )
        assert_allclose(y[..., 0], 1 / (1 + np.outer([1, 2], t)), atol=1e-7)
        self.assertEqual(seen[-1], (2, 2))

    def test_solve(self):
        t = np.linspace(0, 9, 140_000)
        chart = hs.solve("x'' = -k*x", start={"x": 1, "x'": 0}, t=t, k=[1, 4], output="x")
        assert_allclose(chart["x"], np.cos(np.outer([1, 2], t)), atol=1e-8)
        with tempfile.TemporaryDirectory() as folder:
            chart.save(f"{folder}/long")
            self.assertEqual(hs.load(f"{folder}/long"), chart)


class Names(unittest.TestCase):
    def test_the_default_output_avoids_the_parameters(self):
        for name in "F", "f":
            job = {"equations": f"x' = {name}", "start": {"x": 0}, "t": 2, "output": "x(2)"}
            values = {name: [1, 2]}
            for chart in (
                hs.solve(**job, **values),
                hs.solve(**job, points=values),
                hs.solve(json.dumps(job | {"let": {name: 1}}), **values),
            ):
                assert_allclose(chart["F_out"], [2, 4])
                self.assertEqual(chart.job["output"], {"F_out": "x(2)"})
            assert_allclose(hs.plan(**job)(**values)["F_out"], [2, 4])
            self.assertEqual(list(hs.solve(**job, **{name: 1}).errors), ["F"])

    def test_exponents_are_no_names(self):
        job = {
            "name": "no",
            "equations": ["x' = 1e-3*ω-2.E+4/(k_1+e2)", "y'=x"],
            "let": {"//": "no", "a": "b^2"},
        }
        self.assertEqual(find_names(job), {"x", "ω", "k_1", "e2", "y", "b"})

    def test_a_lazy_import(self):
        namespace = {"__name__": "script"}
        exec("lazy import numpy as np", namespace)
        exec("f = lambda y, t: sum(np.where(t > k, 1, 0) for k in range(2))", namespace)
        self.assertIs(sandbox.get_global(namespace, "np"), np)
        assert_allclose(hs.odeint(namespace["f"], 0, [0, 2], fallback=False)[-1], 3)


class Hints(unittest.TestCase):
    def test_arithmetic_on_an_axis(self):
        self.assertRaisesRegex(hs.JobError, r"hs\.solve", np.cos, hs.axis([1, 2]))

    def test_a_parameter_in_a_closure(self):
        k = 1
        with self.assertRaisesRegex(hs.JobError, "add k to the arguments"):
            hs.solve(lambda y, t: -k * y, start=[1], t=1, k=[1, 2], output="y0(1)")

    def test_a_list_of_parameters(self):
        def unpack(y, t, p):
            a, b = p
            return a - b * y

        for f in unpack, lambda y, t, p: p[0] - p[1] * y:
            with self.assertRaisesRegex(hs.TraceError, "one number for p; wrap"):
                hs.solve(f, start=[1], t=1, p=[1, 2], output="y0(1)")

    def test_an_unknown_reduction(self):
        with self.assertRaisesRegex(hs.JobError, "argmax, argmin, mean, .* first"):
            hs.solve("y' = 1", start={"y": 0}, t=1, output="peaktime(y)")

    def test_an_index(self):
        with self.assertRaisesRegex(hs.JobError, r"3 variables \(y, x\[0\], x\[1\]\)"):
            hs.solve(["y' = 1", "x[1]' = -x[1]"], t=1, output="y(1)")


if __name__ == "__main__":
    unittest.main()
