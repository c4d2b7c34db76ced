"""Ordinary details must not cost a large system its method, or many steps.

A job that is too dense for Taylor series has the status *limited* where it would need them.
"""

import json
import subprocess
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np
import rough_jobs
from local_pool import BIN
from numpy.testing import assert_allclose
from scipy.integrate import solve_ivp
from true_values import assert_all_done, assert_covers
from work import solve_and_count

DONE = 1
RING = "(x[(j + 1) % 60] + x[(j - 1) % 60])"


def solve(job, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(job, **keys)


def make_job(equations, start, output, end, **keys):
    job = {"equations": equations, "start": start, "t": end, "output": {"F": output}}
    return job | {"grid": {"p": [1, 1.5]}, "tolerance": 1e-6} | keys


class Choice(unittest.TestCase):
    def assert_runge_kutta(self, job):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "job.json").write_text(json.dumps(job))
            text = subprocess.check_output(
                [BIN / "hillsweep", "check", "job.json", "--json"], cwd=folder
            )
        self.assertIn("Runge-Kutta", json.loads(text)["method"], job)

    def test_kinks_events_and_exponents(self):
        plain = make_job([f"x[j]' = p*tanh({RING}) - x[j]"], {"x[j]": "sin(j)"}, "x[0](9)", 9)
        stop = {"e": {"when": "x[0] > 9 and t > 1", "stop": True}}
        for detail in (
            {"equations": [f"x[j]' = p*tanh({RING}) - max(x[j], -9)"]},
            {"equations": [f"x[j]' = p*sin(atan2({RING}, 1) - x[j])"]},
            {"events": stop},
            {"events": {"e[j]": {"when": "x[j] > 0.9", "set": {"x[j]": 0}}}},
            {"output": {"F": "mean(abs(x[0]))"}},
            {"output": {"F": "lyapunov"}},
        ):
            self.assert_runge_kutta(plain | {"index": {"j": 60}} | detail)

    def test_a_jacobian_of_quotients_at_the_default_tolerance(self):
        rate = "x[j]*(1 - x[j] - p*sum(cos(j*k)^2*x[k]/(0.5 + s[k]), k)/20)"
        job = make_job([f"x[j]' = {rate}"], {"x": 0.5}, "x[0](9)", 9, tolerance=1e-10)
        let = {"s[k]": "sum(sin(j + k*k)^2*x[j], j)"}
        self.assert_runge_kutta(job | {"index": {"j": 20, "k": 20}, "let": let})

    def test_a_linear_lattice_that_starts_empty(self):
        equation = f"x[j]' = -i*({RING} + p*j*cos(t)*x[j])"
        job = make_job([equation], {"x[j]": "j == 30"}, "abs(x[33](9))", 9, tolerance=1e-10)
        self.assert_runge_kutta(job | {"index": {"j": 60}})


class Steps(unittest.TestCase):
    def test_a_sum_of_decayed_states_needs_no_digits(self):
        equations, start = ["x' = -20*p*x", "y' = x - 30*y"], {"x": 1, "y": 0}
        for output in "x(6) + y(6)", "hypot(x(6), y(6))", "mean(x^2 + abs(y), t > 5)":
            assert_all_done(
                solve(rough_jobs.enlarge(make_job(equations, start, output, 6))), 0, slack=1e-12
            )

    def test_a_state_that_is_zero_by_symmetry(self):
        """The rate of z consists of the rounding errors of large terms."""
        equations = ["x'' = -p*x", "z' = 1e6*((x + 0.1) - x - 0.1) - z"]
        job = make_job(equations, {"x": 1, "x'": 0, "z": 0}, "x(6)", 6, tolerance=1e-10)
        chart = solve(rough_jobs.enlarge(job), max_steps=2000)
        assert_all_done(chart, np.cos(6 * np.sqrt([1, 1.5])), slack=1e-12)

    def test_a_fractional_power_ahead_of_a_front(self):
        def find_rates(t, x, p):
            return np.r_[-x[0], p * np.maximum(x[:-1], 0) ** 0.8 - x[1:]]

        equations = ["x0' = -x0", *(f"x{j}' = p*x{j - 1}^0.8 - x{j}" for j in range(1, 9))]
        job = make_job(equations, {f"x{j}": int(j == 0) for j in range(9)}, "x8(6)", 6)
        true = [
            solve_ivp(find_rates, (0, 6), np.eye(9)[0], "DOP853", args=[p], rtol=1e-13, atol=1e-30)
            for p in (1, 1.5)
        ]
        assert_all_done(solve(rough_jobs.enlarge(job)), [x.y[8, -1] for x in true], slack=1e-12)

    def test_a_weak_ripple_from_a_phase_that_is_a_state(self):
        w = np.linspace(20, 200, 64)
        equations = ["x' = 0.1*(1 - x) + 0.003*cos(th)^2", "th' = p"]
        job = make_job(equations, {"x": 1, "th": 0}, "x(10)", 10, tolerance=1e-3)
        chart = solve(rough_jobs.enlarge(job | {"grid": {"p": list(w)}}))
        steady, wave = (((np.exp(10j * v) - np.exp(-1)) / (0.1 + 1j * v)).real for v in (0, 2 * w))
        assert_all_done(chart, 1 + 0.0015 * (steady + wave), slack=1e-12)

    def test_a_ratio_needs_no_steps_before_its_window(self):
        job = make_job(
            ["x[j]' = 20*(x[max(j - 1, 0)] - 2*x[j] + x[min(j + 1, 79)])"],
            {"x[j]": "j == 0"},
            "max(x[40]/x[79], t > 99)",
            100,
            index={"j": 80},
            tolerance=1e-12,
            max_steps=3000,
        )
        del job["grid"]
        idle = {"dose": {"every": 24, "set": {"x[0]": "x[0] + 0"}}}
        assert_allclose(solve(job | {"events": idle})["F"], solve(job)["F"], 1e-9, equal_nan=False)

    def test_the_means_of_many_comparisons_end_no_steps(self):
        w, c = np.linspace(0.5, 2, 5), np.linspace(-1.25, 1.25, 20)
        above = np.arccos(np.clip(c, -1, 1)) / np.pi
        within = np.maximum(1 - 2 * above, 0)
        job = {"start": {"x": 1, "x'": 0}, "w": w, "index": {"j": c.size}, "let": {"c": c}}
        for solver in "taylor", "runge-kutta":
            job |= {"t": "12*pi/w", "solver": solver}
            _, plain = solve_and_count("x'' = -w^2*x", **job, output="x(end)")
            for condition, true in (
                ("x > c[j]", above),
                ("-2*x >= -2*c[j]", 1 - above),
                ("abs(x) < c[j]", within),
                ("abs(x) > c[j]", 1 - within),
            ):
                with self.subTest(condition, solver=solver):
                    output = {"F[j]": f"mean({condition}, pi/w < t < end - pi/w)"}
                    chart, work = solve_and_count("x'' = -w^2*x", **job, output=output)
                    self.assertLess(work[solver].steps, 2 * plain[solver].steps)
                    assert_covers(chart, true, 1e-7, slack=1e-15)

    def test_the_hint_for_a_fractional_order_works(self):
        keys = {"start": {"c": 0}, "t": 3, "output": "c(3)"}
        with self.assertWarnsRegex(hs.PointsWarning, r"c\*\(c\^2 \+ 1e-24\)\^\(\(p - 1\)/2\)"):
            hs.solve("c' = t^2 - c^0.5", **keys)
        chart = hs.solve("c' = t^2 - c*(c^2 + 1e-24)^((0.5 - 1)/2)", **keys)
        true = solve_ivp(lambda t, c: t**2 - abs(c) ** 0.5, (1e-2, 3), [1e-8], "LSODA", rtol=1e-10)
        assert_allclose(chart["F"], true.y[0, -1], 1e-5)


if __name__ == "__main__":
    unittest.main()
