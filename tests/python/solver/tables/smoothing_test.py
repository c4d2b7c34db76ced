"""Finely sampled tables are smoothed, and the stated errors still cover the true ones."""

import json
import os
import subprocess
import unittest
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
from scipy.interpolate import CubicSpline, interp1d

BIN = Path(os.environ.get("HILLSWEEP_BIN", Path(__file__).parents[4] / "build/release/bin"))
KNOTS = np.linspace(0, 8, 1601)
WAVE = np.cos(1.3 * KNOTS) * np.exp(-0.1 * KNOTS)
NOISE = np.random.default_rng(1).standard_normal(KNOTS.size)
PENDULUM = "x'' + (1 + k*W(t))*sin(x) = 0"


def make_job(table, tolerance, equation=PENDULUM, **changes):
    job = {"equations": [equation], "W": table, "start": {"x": 1, "x'": 0}, "tolerance": tolerance}
    job |= {"t": np.linspace(0.3, 8, 60), "k": np.linspace(0, 4, 9)}
    return job | {"output": {"position": "x", "velocity": "x'"}} | changes


def is_smoothed(chart):
    command = [BIN / "hillsweep", "check", "-v", "-", "--broker", "ipc:///nonexistent/broker"]
    text = json.dumps(chart.job)
    report = subprocess.run(command, input=text, capture_output=True, text=True, check=True)
    return "smoothed" in report.stdout


class Smoothing(unittest.TestCase):
    def check_errors(self, chart, job):
        """No table is smoothed at the tolerance of the reference."""
        exact = all_methods.solve(**job | {"tolerance": 1e-13})
        for name in chart:
            apart = abs(chart[name] - exact[name])
            self.assertLessEqual((apart - exact.error[name] - chart.error[name]).max(), 0)

    def check(self, job, smoothed):
        chart = all_methods.solve(**job)
        self.assertEqual(is_smoothed(chart), smoothed)
        np.testing.assert_array_equal(chart.status, 1)
        self.check_errors(chart, job)

    def test_tables(self):
        step = np.where(KNOTS > 3, 0.5, 0)
        for name, table, tolerance, smoothed in (
            ("linear", interp1d(KNOTS, WAVE), 1e-4, True),
            ("spline", CubicSpline(KNOTS, WAVE), 1e-8, True),
            ("linear, tolerance near its error", interp1d(KNOTS, WAVE), 1e-6, True),
            ("jump", interp1d(KNOTS, WAVE + step), 1e-4, True),
            ("faint noise", interp1d(KNOTS, WAVE + 1e-6 * NOISE), 1e-3, True),
            ("noise", interp1d(KNOTS, WAVE + 1e-2 * NOISE), 1e-6, False),
        ):
            with self.subTest(name):
                self.check(make_job(table, tolerance), smoothed)

    def test_equations(self):
        table = interp1d(KNOTS, WAVE)
        for equation, smoothed in (
            ("x'' + x + x^3 = k*W(8 - t)", True),
            ("x'' + 1e5*(x' - W(t)) + k*x^3 = 0", True),  # x' follows the ripple
            ("x'' + sin(x) = 1e4*k*W(t)*exp(-x^2 - 9)", True),
            ("x'' + sin(x) = k*W(t)^2", False),
        ):
            with self.subTest(equation):
                self.check(make_job(table, 1e-4, equation), smoothed)

    def test_random_jobs(self):
        """The integration starts and ends between knots, which may be spaced unevenly."""
        chance = np.random.default_rng(int(os.environ.get("SMOOTHING_SEED", "1")))
        reversible = (
            PENDULUM,
            "x'' + 0.05*x^3 = k*W(t)",  # x' follows the ripple, and steps are long
            "x'' + (0.5 + k*W(t))*x + 1e-3*x^3 = 0",
            "x'' + 30*x + x^3 = 10*k*cos(5*t)*W(t)",
        )
        damped = (
            "x'' + (2 + W(t))*x'*k + sin(x) = W(8 - t)",
            "x'' + 0.2*abs(x')*x' + (1 + k*W(t))*sin(x) = 0",
        )
        for _ in range(int(os.environ.get("SMOOTHING_JOBS", "6"))):
            knots = KNOTS + chance.choice([0, 0.3]) * np.sin(np.pi * KNOTS / 4)
            values = np.cos(chance.uniform(0.5, 3) * knots + chance.uniform(0, 6))
            values += chance.choice([0, 1e-7]) * NOISE
            table = interp1d(knots, values) if chance.random() < 0.7 else CubicSpline(knots, values)
            first = chance.choice([0, chance.uniform(0, 3)])
            times = np.linspace(first, chance.uniform(4, 8), 60)
            equation = str(chance.choice(reversible + damped))
            if equation in reversible and chance.random() < 0.5:
                times = times[::-1]
            job = make_job(table, 10 ** chance.uniform(-6, -3), equation, t=times)
            with self.subTest(equation=equation, tolerance=job["tolerance"]):
                self.check_errors(all_methods.solve(**job), job)

    def test_a_table_in_an_output_is_exact(self):
        self.check(make_job(interp1d(KNOTS, WAVE), 1e-4, output={"F": "max(x*W(t))"}), False)

    def test_a_sensitive_point_gets_the_exact_table(self):
        """The equation subtracts the offset that made the ripple look small."""
        equation = "x'' + (1 + k*(W(t) - 1e4))*sin(x) = 0"
        self.check(make_job(interp1d(KNOTS, WAVE + 1e4), 1e-7, equation), True)

    def test_a_failure_keeps_its_reason(self):
        job = make_job(interp1d(KNOTS, WAVE), 1e-4, "x'' + sin(x) = W(k*t)", k=[1, 2])
        with self.assertWarnsRegex(hs.PointsWarning, "W is needed .* k = 2; extend its table"):
            self.assertEqual(all_methods.solve(**job).status.tolist(), [1, 2])


if __name__ == "__main__":
    unittest.main()
