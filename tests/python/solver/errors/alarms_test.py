"""Accurate values are not flagged, and doubtful ones are.

True values without a formula were computed with heyoka in long double precision.
"""

import json
import math
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
from true_values import TrueValues, assert_all_done, system

BIN = Path(os.environ.get("HILLSWEEP_BIN", Path(__file__).parents[4] / "build/release/bin"))


def stop(when):
    return {"halt": {"when": when, "stop": True}}


class NeedlessAlarms(TrueValues):
    def test_the_amplitude_of_a_relaxation_oscillation(self):
        job = system("x'' - m*(1 - x^2)*x' + x = 0", {"x": 2, "x'": 0}, 600, "max(x, t > 400)")
        true = [2.010195126820274, 2.00778997086543, 2.0051642548406545]
        self.assert_done(job | {"grid": {"m": [15, 20, 30]}}, true, 2e-9)

    def test_a_start_in_equilibrium(self):
        for output, true in ("x(50)", np.arcsin([0.2, 0.5])), ("x'(50)", 0):
            job = system("x'' + 0.2*x' + sin(x) = p", {"x": "asin(p)", "x'": 0}, 50, output)
            self.assert_done(job | {"grid": {"p": [0.2, 0.5]}}, true, 1e-12)

    def test_the_surface_of_a_neutron_star(self):
        equations = ["m' = 4*pi*t^2*E", "P' = -(E + P)*(m + 4*pi*t^3*P)/(t*(t - 2*m))"]
        job = system(
            equations, {"m": 0, "P": "100*r^2"}, [1e-6, 30], "m(end)", events=stop("P < 0")
        )
        job |= {"let": {"E": "sqrt(P/100) + P"}, "grid": {"r": [0.001, 0.00128, 0.002, 0.003]}}
        self.assert_done(
            job, [1.2695741726867207, 1.4001597295167323, 1.5737692236786933, 1.6362767214261213]
        )

    def test_a_tank_that_runs_dry(self):
        a = np.linspace(0.5, 2, 20)
        cases = [("sqrt(x)", level, 2 - 2 * math.sqrt(level)) for level in (0, 1e-12, 1e-4, 0.1)]
        for rate, level, time in *cases, ("x^0.75", 0, 4), ("sqrt(x + 3)", -3, 4):
            job = system(f"x' = -a*{rate}", {"x": 1}, 30, "end", events=stop(f"x < {level}"))
            self.assert_done(job | {"grid": {"a": a}}, time / a, 1e-4)

    def test_a_deep_expression(self):
        """Thirty Newton iterations solve E - 0.3 sin E = x - 0.3 sin x."""
        step = "{0} - ({0} - 0.3*sin({0}) - E0)/(1 - 0.3*cos({0}))"
        let = {"E0": "x - 0.3*sin(x)"} | {f"E{k + 1}": step.format(f"E{k}") for k in range(30)}
        self.assert_done(
            system("x'' = -E30", {"x": 1, "x'": 0}, 10, "x(10)", let=let), math.cos(10)
        )

    def test_a_hanging_chain_conserves_its_energy(self):
        bodies = range(7)
        mass = [[len(bodies) - max(i, j) for j in bodies] for i in bodies]
        inertia = "{m}*(cos(p{i} - p{j})*p{j}'' + sin(p{i} - p{j})*p{j}'^2)"
        kinetic = "{m}*cos(p{i}(10) - p{j}(10))*p{i}'(10)*p{j}'(10)/2"

        def add(term, i):
            return " + ".join(term.format(m=mass[i][j], i=i, j=j) for j in bodies)

        equations = [f"{add(inertia, i)} + {mass[i][i]}*sin(p{i}) = 0" for i in bodies]
        energy = " + ".join(f"{add(kinetic, i)} - {mass[i][i]}*cos(p{i}(10))" for i in bodies)
        start = {f"p{i}": 0.1 for i in bodies} | {f"p{i}'": 0 for i in bodies}
        self.assert_done(system(equations, start, 10, energy), -28 * math.cos(0.1), 1e-9)

    def test_a_large_chart_in_si_units(self):
        a = np.linspace(0.5, 2, 449)
        equation = "x'' + 1e4*x' + 1e12*(a + q*cos(2e6*t))*x = 0"
        job = system(equation, {"x": 1e-9, "x'": 0}, 1e-4, "1e9*x(1e-4)")
        chart = self.assert_covered(job | {"grid": {"q": np.linspace(0, 0.3, 449), "a": a}})
        w = np.sqrt(a - 0.005**2)
        true = math.exp(-0.5) * (np.cos(100 * w) + 0.005 / w * np.sin(100 * w))
        np.testing.assert_array_less(abs(chart["F"][0] - true), chart.error["F"][0] + 1e-13)
        self.assertLess(chart.error["F"][0].max(), 1e-8)

    def test_a_period_in_any_unit_of_time(self):
        equations = ["y'' = -w^2*y^3", "x''/w^2 + (1 + y^2)*x = u", "u''/w^2 = x - u"]
        true = math.gamma(0.25) ** 2 / math.sqrt(math.pi)
        for y, dy in (1, 0), (0, "w/sqrt(2)"):
            start = {"y": y, "y'": dy, "x": 1, "x'": 0, "u": 0, "u'": 0}
            self.assert_done(system(equations, start, 1, "w*period", grid={"w": [1e-9, 1e9]}), true)

    def test_doses_into_a_fast_compartment(self):
        k, equations = np.array([100, 1e4]), ["g' = -k*g", "c' = k*g - 0.1*c"]
        for timing in {"every": 24, "from": 0}, {"at": list(range(0, 1440, 24))}:
            events = {"dose": timing | {"set": {"g": "g + 1"}}}
            job = system(equations, {"g": 0, "c": 0}, 1440, "c(end)", events=events)
            assert_all_done(hs.solve(job, k=k), k / (k - 0.1) / np.expm1(2.4), 1e-10, slack=1e-15)


class RealAlarms(TrueValues):
    def test_a_grazed_stop(self):
        job = system("x'' = -x", {"x": 0, "x'": 1}, 3, "end", events=stop("x > 1"))
        self.assert_covered(job, math.pi / 2, 3)

    def test_an_unstable_periodic_state(self):
        job = system("x'' + c*x' + x = cos(2*t)", "periodic", "period", "max(x)")
        chart = all_methods.solve(job, c=[-0.1, 0.1], output={"F": "max(x)", "mu": "mu"})
        self.assertEqual(chart.status.tolist(), [4, 1])
        np.testing.assert_allclose(chart["F"], 1 / math.hypot(3, 0.2), 1e-9)
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "job.json").write_text(json.dumps(chart.job))
            command = [BIN.resolve() / "hillsweep", "run", "job.json", "--full"]
            run = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True)
        self.assertRegex(run.stderr, "limited at 1 .*unstable")

    def test_a_period_near_a_separatrix(self):
        equations = ["y'' = 4*y - 4*y^3", "x'' + (1 + y^2)*x = u", "u'' = x - u"]
        start = {"y": 1e-4, "y'": 0, "x": 1, "x'": 0, "u": 0, "u'": 0}
        self.assert_accurate(system(equations, start, 1, "period"), 10.94320836066308, 1e-5)

    def test_a_sawtooth_of_a_solution_that_blows_up(self):
        job = system("x'' = x^3", {"x": 1, "x'": 0}, 4, "min(mod(x, 0.5))", events=stop("x < 0"))
        with self.assertWarnsRegex(hs.PointsWarning, "cannot be continued"):
            all_methods.solve(job)


if __name__ == "__main__":
    unittest.main()
