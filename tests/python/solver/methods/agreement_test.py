"""A value does not depend on the size of the grid or on the method.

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
LINEAR, PENDULUM = "-(a + q*w)*z", "-0.1*z' - a*sin(z) + q*w"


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
    def test_grids_and_points(self):
        large, small = make_grid(17), make_grid(3)
        point = {name: values[1:2] for name, values in small.items()}
        for seed in range(SEED, SEED + NUMBERS // 300):
            job = generate(seed)
            chart = solve(job, grid=large)
            self.assert_agree(job, chart, solve(job, grid=small), np.s_[::8, ::8])
            self.assert_agree(job, chart, solve(job, grid=point), np.s_[8:9, 8:9])

    def test_level_crossings_on_hill_charts(self):
        """A negligible cubic term takes the job from the Hill methods."""
        for seed in range(SEED, SEED + NUMBERS // 2000):
            draw = random.Random(seed)
            size = draw.choice([0.3, 1, 4])
            condition = f"{draw.choice(['abs(z)', 'z', '-z'])} > {draw.uniform(1.1, 6):.2f}"
            equation = f"z'' = -(a - 2*q*cos({draw.uniform(1.5, 3):.2f}*t))*z"
            job = {
                "equations": equation,
                "start": {"z": 1, "z'": 0},
                "t": 30,
                "grid": {"q": np.linspace(0, size, 40), "a": np.linspace(-0.3, size, 40)},
                "output": {
                    f"{kind}_": f"{kind}({condition})" for kind in ("first", "last", "count")
                },
            }
            nonlinear = solve(job, equations=equation + " - 1e-200*z^3")
            self.assertGreater(self.assert_agree(job, solve(job), nonlinear), 4000)


class Drives(Case):
    """Drives that are hard to start, against a plain formula for each."""

    def compare(self, formula, w, background=(), first=0, forces=(LINEAR,)):
        """The response begins at the time `first`, and the background at 0."""
        for force in forces:
            window = f", t > {first}" if first else ""
            output = {"x": "z(12)", "m": f"mean(z^2{window})", "n": f"count(z' > 0.1{window})"}
            job = {"equations": f"z'' = {force}", "start": {"z": 1, "z'": 0}, "t": [first, 12]}
            job |= {"let": {"w": formula}, "grid": make_grid(3), "output": output}
            gated = f"z'' = (t > {first})*({force})" if first else job["equations"]
            start = job["start"] | ({"y": 1, "y'": 0} if background else {})
            chart = solve(job, equations=[*background, gated], start=start, t=12, let={"w": w})
            self.assertEqual(self.assert_agree(job, chart, solve(job)), 27)
            assert_array_equal(chart.status, 1)

    def test_a_background_that_starts_earlier(self):
        self.compare("cos(2*t)", "y", ["y'' = -4*y"], first=1, forces=(LINEAR, PENDULUM))

    def test_a_background_that_starts_at_a_singular_point(self):
        self.compare("(1 + t^2/3)^-0.5", "y", ["y'' = -2*y'/t - y^5"])

    def test_a_formula_without_a_series_at_the_start(self):
        self.compare("(t + 1e-17)^-t", "t^-t")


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
