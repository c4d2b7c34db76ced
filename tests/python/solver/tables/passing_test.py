"""Steps that pass the knots of tables: which jobs get them, and what the steps must not miss."""

import hashlib
import json
import os
import subprocess
import sys
import unittest
from typing import Any

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from second_python import needs_second_python
from true_values import assert_covers
from work import list_finishers, solve_and_count

Job = dict[str, Any]
X = np.linspace(-1, 1, 41)
P = np.linspace(1, 2, 5)
INTERPOLATIONS = "linear", "cspline", "akima", "steffen"


def make_rod(conductance: float, interpolation: str = "linear", **keys: Any) -> Job:
    table = {"x": X.tolist(), "values": np.exp(-X).tolist(), "interpolation": interpolation}
    flow = "where(j > 0, u[max(j - 1, 0)], 0.9) - 2*u[j] + u[min(j + 1, 29)]"
    return {
        "equations": [f"u[j]' = {conductance}*p*K(u[j])*({flow})"],
        "index": {"j": 30},
        "data": {"K": table},
        "start": {"u": -0.8},
        "t": 1,
        "grid": {"p": P.tolist()},
        "output": {"F": "u[4](end)"},
        "tolerance": 1e-3,
    } | keys


def make_surface(conductance: float) -> Job:
    job = make_rod(conductance)
    values = np.exp(-X[:, None] + np.sin(X[::4]) / 3)
    job["data"]["K"] |= {"y": X[::4].tolist(), "values": values.tolist()}
    job["equations"] = [job["equations"][0].replace("K(u[j])", "K(u[j], u[29 - j]*t)")]
    return job


def make_cells(rate: str, start: str, values: Any, output: str, p: Any = P, **table: Any) -> Job:
    """D is the integral of a linear table along the path of u."""
    table = {"x": X, "values": values, "interpolation": "linear", "outside": "constant"} | table
    return {
        "equations": [f"u[j]' = {rate}", "D[j]' = G(u[j])"],
        "index": {"j": 24},
        "data": {"G": table},
        "start": {"u[j]": start, "D": 0},
        "t": 3,
        "grid": {"p": p},
        "output": {"F[j]": output},
        "tolerance": 1e-3,
    }


def hash_results() -> list[str]:
    jobs = [make_rod(20), make_rod(2e4), make_rod(20, "cspline", tolerance=1e-9), make_surface(20)]
    jobs.append(make_rod(20, "steffen", output={"F": "max(K(u[4])*u[3])"}))
    stopped = make_rod(20, events={"hot": {"when": "K(u[2]) < 0.7", "stop": True}})
    stopped["equations"][0] += " - max(u[j], 0)"
    jobs.append(stopped)
    charts = [hs.solve(job, threads=1) for job in jobs]
    return [hashlib.sha256(x["F"].tobytes() + x.error["F"].tobytes()).hexdigest() for x in charts]


class Choice(unittest.TestCase):
    def assert_saves_steps(self, job: Job, method: str, factor: float) -> None:
        chart, work = solve_and_count(job)
        true, located = solve_and_count(job, solver="taylor", tolerance=1e-10)
        self.assertEqual(list_finishers(work), {method: len(P)})
        self.assertLess(factor * sum(x.steps for x in work.values()), located["taylor"].steps)
        assert_covers(chart, true["F"], job["tolerance"], slack=true.error["F"])

    def test_every_interpolation_is_passed(self) -> None:
        for interpolation in INTERPOLATIONS:
            with self.subTest(interpolation):
                self.assert_saves_steps(make_rod(20, interpolation), "passing", 3)
                self.assert_saves_steps(make_rod(2e4, interpolation), "stiff passing", 5)

    def test_tables_of_two_arguments_are_passed(self) -> None:
        self.assert_saves_steps(make_surface(20), "passing", 3)
        self.assert_saves_steps(make_surface(2e4), "stiff passing", 5)

    def test_only_smooth_tables_are_passed_at_a_tight_tolerance(self) -> None:
        self.assert_saves_steps(make_rod(20, "cspline", tolerance=1e-9), "passing", 1)
        self.assertNotIn("passing", solve_and_count(make_rod(20, tolerance=1e-9))[1])

    def test_other_jobs_locate_their_knots(self) -> None:
        jumping, short = make_rod(20), make_rod(20)
        jumping["equations"][0] += " - 0.1*(u[j] > 0.5)"
        short["data"]["K"] |= {"x": [-1, 0, 1], "values": [2, 1, 0.5]}
        for job in jumping, short, make_rod(20, solver="runge-kutta"):
            self.assertNotIn("passing", solve_and_count(job)[1])

    def test_sharp_knots_are_given_up_without_rosenbrock_steps(self) -> None:
        job = make_cells("p", "-1 - j/24", np.eye(41)[20], "D[j](end)") | {"tolerance": 1e-6}
        job["data"]["G"]["x"] = np.sinh(12 * X) / np.sinh(12)
        chart, work = solve_and_count(job)
        self.assertEqual(work["passing"].deferrals, {"the knots are too sharp to pass": len(P)})
        self.assertNotIn("stiff passing", work)
        assert_covers(chart, job["data"]["G"]["x"][21] / P[:, None], rtol=1e-9)


class Errors(unittest.TestCase):
    def solve(self, job: Job) -> hs.Chart:
        chart, work = solve_and_count(job)
        self.assertGreater(work["passing"].finished + work["stiff passing"].finished, 0)
        return chart

    def test_a_grazed_knot_counts(self) -> None:
        """The cosines exceed the knot at 1/2 by a little."""
        p = np.logspace(-6, -1, 11)
        slope = np.sqrt(p * (2 + p))[:, None]
        orbit, values = "(1 + p)/2*cos(t - 1)", 1e-3 + np.maximum(X - 0.5, 0)
        for stiffness in 0, 1e5:
            rate = f"{stiffness}*({orbit} - u[j]) - (1 + p)/2*sin(t - 1)"
            job = make_cells(rate, "(1 + p)/2*cos(1)", values, "D[j](end)", p)
            assert_covers(self.solve(job), 3e-3 + slope - np.arctan(slope), slack=1e-14)

    def test_a_graze_does_not_hide_an_event(self) -> None:
        p, values = np.logspace(-5, -1, 9), 1 + np.maximum(X - 0.5, 0)
        output = "first(G(u[j]) > 1 + p/4)"
        job = make_cells("-(1 + p)/2*sin(t - 1)", "(1 + p)/2*cos(1)", values, output, p)
        true = 1 - np.arccos((1 + p / 2) / (1 + p))
        assert_covers(self.solve(job), true[:, None], slack=1e-10)

    def test_a_needle_near_a_turn_counts(self) -> None:
        """The cosines pass all of it, but may do so between two stages."""
        p, needle = np.logspace(-4, -1, 24), 0.51 + np.array([-1e-5, 0, 1e-5])
        x, peak = np.sort(np.r_[X, needle]), 0.51 * (1 + p[:, None])
        rate, start = "-0.51*(1 + p)*sin(t - 1)", "0.51*(1 + p)*cos(1)"
        job = make_cells(rate, start, 1 + 30.0 * (x == 0.51), "D[j](end)", p, x=x)
        hinges = 2 * (np.sqrt(peak**2 - needle**2) - needle * np.arccos(needle / peak))
        true = 3 + 3e6 * np.diff(hinges, 2)
        assert_covers(self.solve(job | {"index": {"j": 12}}), true, slack=1e-8)

    def test_one_odd_sample_counts(self) -> None:
        job = make_cells("p", "-1 - j/24", 1 + 0.1 * (np.arange(41) == 23), "D[j](end)")
        assert_covers(self.solve(job), 3 + 0.005 / P[:, None], slack=1e-14)

    def test_the_peak_of_a_table_is_found(self) -> None:
        job = make_cells("p", "-1 - j/24", 2 - abs(X - X[27]) / 9, "max(G(u[j]))")
        assert_covers(self.solve(job), 2, slack=1e-14)

    def test_a_reset_has_the_error_of_its_lookup(self) -> None:
        job = make_cells("-p*u[j]", "0.9", np.exp(X), "held(end)", interpolation="cspline")
        job |= {"output": {"F": "held(end)"}, "start": job["start"] | {"held": 0}}
        job["equations"].append("held' = 0")
        job["events"] = {"hold": {"when": "t > 1", "set": {"held": "G(u[0])"}}}
        true = hs.solve(job, solver="taylor", tolerance=1e-12)
        assert_covers(self.solve(job), true["F"], slack=true.error["F"])

    def test_a_point_that_leaves_its_table_fails(self) -> None:
        """The maximum would hide that the table has no value."""
        job = make_cells("p", "-j/24", np.exp(X), "D[j](end)", [0.2, 0.3, 1], outside="error")
        job["equations"][1] = "D[j]' = max(0, G(u[j]))"
        with self.assertWarnsRegex(hs.PointsWarning, "beyond its table"):
            assert_array_equal(self.solve(job).status, [1, 1, 2])


class Bytes(unittest.TestCase):
    @needs_second_python
    def test_lanes_and_instruction_sets(self) -> None:
        code = "import json, passing_test; print(json.dumps(passing_test.hash_results()))"
        expected = hash_results()
        for lanes in "1", "4", "8", "16":
            for isa in "portable", "avx2", "avx512":
                with self.subTest(lanes=lanes, isa=isa):
                    env = os.environ | {"HILLSWEEP_LANES": lanes, "HILLSWEEP_ISA": isa}
                    env["PYTHONPATH"] = os.pathsep.join(sys.path)
                    printed = subprocess.check_output([sys.executable, "-c", code], env=env)
                    self.assertEqual(json.loads(printed), expected)


if __name__ == "__main__":
    unittest.main()
