"""A value does not depend on the form of its job, on the size of the grid, or on the method.

JUDGE_NUMBERS sets how many numbers each random test checks, and JUDGE_SEED its first seed."""

import os
import random
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from ordinary_jobs import find_contradictions, generate, make_grid

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "20000"))
SEED = int(os.environ.get("JUDGE_SEED", "1"))
FAILED = 2


def solve(job, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(job | keys, threads=1)


class Case(unittest.TestCase):
    def assert_agree(self, job, chart, other, part=...):
        """Compares `other` with that part of `chart`. Returns how many numbers have errors."""
        numbers = 0
        self.assertFalse((chart.status == FAILED).any() or (other.status == FAILED).any(), job)
        for name in job["output"]:
            own = chart[name][part], chart.error[name][part]
            wrong = find_contradictions(*own, other[name], other.error[name])
            self.assertFalse(wrong.any(), f"{name} at {np.argwhere(wrong)[0:1]} of {job}")
            numbers += np.isfinite(own[1] + other.error[name]).sum()
        self.assertGreater(numbers, 0, job)
        return numbers


class RandomJobs(Case):
    def test_both_forms_as_grids_and_points(self):
        large, small = make_grid(17), make_grid(3)
        point = {name: values[1:2] for name, values in small.items()}
        for seed in range(SEED, SEED + NUMBERS // 300):
            forms = generate(seed)
            chart = solve(forms[0], grid=large)
            self.assert_agree(forms[1], chart, solve(forms[1], grid=large))
            for job in forms:
                self.assert_agree(job, chart, solve(job, grid=small), np.s_[::8, ::8])
                self.assert_agree(job, chart, solve(job, grid=point), np.s_[8:9, 8:9])

    def test_level_crossings_on_hill_charts(self):
        """A negligible cubic term takes the job from the Hill methods."""
        for seed in range(SEED, SEED + NUMBERS // 2000):
            draw = random.Random(seed)
            size = draw.choice([0.3, 1, 4])
            condition = f"{draw.choice(['abs(z)', 'z', '-z'])} > {draw.uniform(1.1, 6):.2f}"
            ddz = f"-(a - 2*q*cos({draw.uniform(1.5, 3):.2f}*t))*z"
            job = {
                "z": {"ddz": ddz, "start": [1, 0], "t": 30},
                "grid": {"q": np.linspace(0, size, 40), "a": np.linspace(-0.3, size, 40)},
                "output": {
                    f"{kind}_": f"{kind}({condition})" for kind in ("first", "last", "count")
                },
            }
            nonlinear = solve(job, z=job["z"] | {"ddz": ddz + " - 1e-200*z^3"})
            self.assertGreater(self.assert_agree(job, solve(job), nonlinear), 4000)


class TabulatedDrives(Case):
    """Drives that no formula of the job expresses, against a job that has such a formula."""

    def compare(self, keys, formula, start=0):
        for ddz in "-(a + q*w)*z", "-0.1*dz - a*sin(z) + q*w":
            job = {
                "z": {"ddz": ddz, "start": [1, 0], "t": [start, 12]},
                "grid": make_grid(3),
                "output": {"x": "z(12)", "m": "mean(z^2)", "n": "count(dz > 0.1)"},
            }
            if "period" in keys["w"] and "sin" in ddz:
                continue  # a period requires Hill's form
            chart = solve(job, **keys)
            self.assertEqual(self.assert_agree(job, chart, solve(job, w=formula)), 27)
            assert_array_equal(chart.status, 1)

    def test_knots(self):
        self.compare(
            {"w": {"is": "cos(2*t)", "interpolation": "cspline", "knots": 600}}, "cos(2*t)"
        )

    def test_a_background_that_starts_earlier(self):
        self.compare({"y": {"f": "4", "start": [1, 0]}, "w": "y"}, "cos(2*t)", start=1)

    def test_a_background_that_starts_at_a_singular_point(self):
        self.compare({"y": {"ddy": "-2*dy/t - y^5", "start": [1, 0]}, "w": "y"}, "(1 + t^2/3)^-0.5")

    def test_a_formula_without_a_series_at_the_start(self):
        self.compare({"w": "t^-t"}, "(t + 1e-17)^-t")

    def test_a_periodic_continuation(self):
        self.compare({"w": {"is": "(t - 1)^2", "period": 2}}, "(mod(t, 2) - 1)^2")


class ClosedForms(unittest.TestCase):
    def test_conditions_on_a_body_that_friction_holds(self):
        """Each half swing lasts pi, and reduces the amplitude by 2 c."""
        c = np.linspace(0.052, 0.31, 40)
        forward = np.ceil((1 - c) / (2 * c)) // 2
        job = {"equations": "x'' = -x - c*sign(x')", "start": {"x": 1, "x'": 0}, "t": 40}
        chart = solve(job, grid={"c": c}, output={"n": "count(x' > 0)", "T": "last(x' > 0)"})
        assert_array_equal([chart["n"], chart.error["n"]], [forward, 0 * c])
        assert_array_equal(abs(chart["T"] - 2 * np.pi * forward) <= chart.error["T"], True)
        self.assertLess(chart.error["T"].max(), 1e-8)

    def test_a_logarithm_beyond_overflow_beside_a_nonlinear_background(self):
        """y = tanh(t), and x = cosh(t)^k."""
        k = np.array([1, 50, 200])
        job = {"equations": ["y' = 1 - y^2", "x' = k*y*x"], "start": {"x": 1, "y": 0}, "t": 20}
        chart = solve(job, grid={"k": k}, output={"L": "lnabs(x(20))"})
        assert_array_equal(abs(chart["L"] - k * np.log(np.cosh(20))) <= chart.error["L"], True)
        self.assertLess(chart.error["L"].max(), 1e-6)

    def test_a_periodic_state_with_a_conserved_quantity_fails(self):
        qubit = [
            "a' = -0.3*im(c) + 0.01*b",
            "b' = 0.3*im(c) - 0.01*b",
            "c' = -i*(bias + 3*sin(t))*c + 0.15*i*(a - b) - 0.05*c",
        ]
        job = {"equations": qubit, "start": "periodic", "t": "period", "output": {"b": "mean(b)"}}
        with self.assertWarnsRegex(Warning, "45 of 45 .* not unique"):
            hs.solve(job | {"grid": {"bias": np.linspace(0, 4, 45)}})

    def test_a_condition_without_a_value_is_undecided_only_if_it_matters(self):
        job = {"start": {"x": 1, "y": 0}, "t": 3, "output": {"y": "y(3)"}}
        bare = solve(job, equations=["x' = -1", "y' = (sqrt(x) < 2)"])
        guarded = solve(job, equations=["x' = -1", "y' = where(x > 0, sqrt(x) < 2, 0)"])
        self.assertFalse(np.isfinite(bare.error["y"]))
        self.assertLess(abs(guarded["y"] - 1) + guarded.error["y"], 1e-9)


class FastRotations(Case):
    """A count keeps the integrator from averaging, and so gives the reference."""

    def test_averaging_agrees_with_following_every_turn(self):
        for force, end in [
            ("x' - q*sin(x)", 8),
            ("x' - q*(1 + cos(3*t))*sin(x) + cos(x)", 8),
            ("x' - q*sin(x) - sin(2*x - t)", 8),
            ("40 - q*sin(x)", 20),
            ("300 - x' - q*sin(x)", 20),
            ("400*cos(t/2) - q*sin(x)", 8),  # it slows down and reverses
            ("x' - q*exp(3*(t - 5))*sin(x)", 8),  # the force grows faster than the rate
            ("-x + q*sin(t^3)", 20),
        ]:
            job = {"equations": f"x'' = {force}", "start": {"x": 1, "x'": 2}, "t": end}
            job["grid"] = {"q": np.linspace(0.1, 1.5, 8)}
            both = {"x": f"x({end})", "v": f"x'({end})"}
            reference = solve(job, output=both | {"n": "count(x < -1e9)"})
            for tolerance in 1e-2, 1e-4, 1e-6:
                for output in both, {"x": both["x"]}:
                    own = job | {"tolerance": tolerance, "output": output}
                    self.assert_agree(own, solve(own), reference)

    def test_more_turns_than_the_limit_on_steps(self):
        """x' exp(-2 t) tends to a constant."""
        job = {"equations": "x'' = 2*x' - sin(x)", "start": {"x": 1, "x'": 0}, "t": 20}
        chart = solve(job, output={"early": "x(14)*exp(-28)", "late": "x(20)*exp(-40)"})
        self.assertEqual(chart.status, 1)
        self.assertAlmostEqual(chart["late"] / chart["early"], 1, delta=1e-8)


if __name__ == "__main__":
    unittest.main()
