"""Inputs with two meanings, and warnings that must not be lost."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
import pandas as pd
import sympy

RAMP = {"start": {"x": 0}, "t": 2, "output": "x(2)"}
DAMPED = "x'' + 0.2*x' + (a + 0.2*cos(2*t))*x = 0"


class WithoutWarnings(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", UserWarning)


class Columns(WithoutWarnings):
    def test_a_column_that_hides_a_name_wins_with_a_warning(self):
        for name, equation, output in [
            ("i", "x' = i*a/2", "re(x(2))"),
            ("end", "x' = a", "end"),
            ("mu", "x' = (cos(t) - a)*x", "1*mu"),
        ]:
            with self.assertWarnsRegex(hs.JobWarning, f'"{name}" .* hides .* remove'):
                keys = RAMP | {"output": {"F": output}}
                chart = hs.solve(equation, points={"a": [1, 1], name: [5, 7]}, **keys)
            np.testing.assert_allclose(chart["F"], [5, 7])

    def test_a_name_without_another_meaning_has_no_warning(self):
        chart = hs.solve("x' = mu + i", points={"mu": [1, 2], "i": [3, 4]}, **RAMP)
        np.testing.assert_allclose(chart["F"], [8, 12])

    def test_no_hint_suggests_renaming_the_output(self):
        with self.assertRaisesRegex(hs.JobError, "hides .*\nhint: remove that column"):
            hs.solve(DAMPED, points={"a": [2], "mu": [0]}, output="mu")

    def test_a_call_is_the_function(self):
        with self.assertWarnsRegex(hs.JobWarning, 'ignored: "step"'):
            chart = hs.solve("x' = c*step(t - 1)", points={"c": [3], "step": [1]}, **RAMP)
        np.testing.assert_allclose(chart["F"], [3])
        points = {"step": [0, 3], "mean": [1, 2]}
        keys = RAMP | {"output": "mean*mean(x)"}
        chart = hs.solve("x' = step*step(t - 1) + step(t)", points=points, **keys)
        np.testing.assert_allclose(chart["F"], [1, 3.5])
        chart = hs.solve(RAMP | {"equations": "x' = step + step(t)", "grid": {"step": [0]}})
        np.testing.assert_allclose(chart["F"], [2])
        for name in "c", "e", "Re":
            with self.assertRaisesRegex(hs.JobError, rf"(?s)^equations: .*{name}\*\("):
                hs.solve(f"x' = {name} + {name}(1 - x)", points={name: [1]}, **RAMP)

    def test_a_total_in_a_data_frame_is_one_more_point(self):
        frame = pd.DataFrame({"c": [1, 2, 3]}, ["a", "b", "Total"])
        np.testing.assert_allclose(hs.solve("x' = c", points=frame, **RAMP)["F"], [2, 4, 6])


class Objects(WithoutWarnings):
    def test_time_differences(self):
        days = np.arange(3).astype("m8[D]")
        numbers = days / np.timedelta64(1, "D")
        np.testing.assert_allclose(hs.solve("x' = c", c=numbers, **RAMP)["F"], [0, 2, 4])
        fine = pd.to_timedelta(days.astype("m8[ns]"))
        for call in (
            lambda: hs.solve("x' = c", c=days, **RAMP),
            lambda: hs.solve("x' = 1", **RAMP | {"t": days + np.datetime64("2024-01-01")}),
            lambda: hs.solve("x' = c", points={"c": fine}, **RAMP),
            lambda: hs.solve("x' = c", c=np.timedelta64(1, "ms"), **RAMP),
            lambda: hs.solve("x' = c", c=list(fine.to_numpy()), **RAMP),
            lambda: hs.solve("x' = 1", **RAMP | {"t": fine + pd.Timestamp("2024-01-01")}),
            lambda: hs.odeint(lambda y, t: -y, [1], fine),
        ):
            self.assertRaisesRegex(hs.JobError, "divide by the unit", call)

    def test_sympy_symbols_that_are_named_like_constants(self):
        t, pi = sympy.symbols("t pi")
        equation = sympy.Function("x")(t).diff(t) - sympy.pi - pi
        self.assertAlmostEqual(float(hs.solve(equation, pi=3, **RAMP)["F"]), 2 * (3 + np.pi))
        with self.assertWarnsRegex(hs.JobWarning, "symbol pi has no value"):
            self.assertAlmostEqual(float(hs.solve(equation, **RAMP)["F"]), 4 * np.pi)

    def test_density_matrices(self):
        for n in 4, 6:  # the second has more numbers than a plan has parameters
            h = np.diag(np.arange(float(n)))

            def rates(t, r, h=h):
                return (-1j * (h @ r.reshape(h.shape) - r.reshape(h.shape) @ h)).ravel()

            found = hs.solve_ivp(rates, [0, 1], np.full(n * n, 1 + 0j), rtol=1e-8).y[:, -1]
            exact = np.exp(-1j * np.subtract.outer(np.arange(n), np.arange(n)))
            np.testing.assert_allclose(found, exact.ravel(), atol=1e-6)


class LimitedPoints(WithoutWarnings):
    def test_a_sweep_of_odeint(self):
        def lorenz(y, t, r):
            return [10 * (y[1] - y[0]), y[0] * (r - y[2]) - y[1], y[0] * y[1] - 8 / 3 * y[2]]

        with self.assertWarnsRegex(hs.PointsWarning, "1 of 2 .*limited"):
            hs.odeint(lorenz, [1, 1, 1], [0, 100], args=(hs.axis([2, 28]),))

    def test_jobs_without_errors(self):
        job = {"equations": "x'' + c*x' + x = 1", "start": {"x": 0, "x'": 0}, "t": 200}
        job["output"] = "first(x' < 0)"
        plan = hs.plan(job, error_control="local")
        for call in (
            lambda c: hs.solve(job, c=c, errors=False),
            lambda c: hs.solve(job, c=c, error_control="local"),
            lambda c: plan(c=c),
            lambda c: plan(c=[c]),
        ):
            call(0.1)
            self.assertWarns(hs.PointsWarning, call, 2.4)
        plan.curve(c=2.4)


if __name__ == "__main__":
    unittest.main()
