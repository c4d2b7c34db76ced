"""The key "solver" selects the first method of each point, and `check` reports the work done."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
from local_pool import BIN
from true_values import assert_covers
from work import count, list_finishers, solve_and_count

SOLVERS = "taylor", "runge-kutta", "rosenbrock"
K = np.array([1.0, 3.0])
DECAY = {
    "equations": "x' = -k*x^2",
    "start": {"x": 1},
    "t": 1,
    "grid": {"k": K.tolist()},
    "output": {"F": "x(1)"},
    "tolerance": 1e-6,
}
LOCAL = DECAY | {"error_control": "local"}
OSCILLATOR = {"equations": "x'' = -k*x", "start": {"x": 1, "x'": 0}}


def add_followers(job, size, rate="tanh(x - u[j]*(1 + j/9))"):
    equations = [job["equations"], f"u[j]' = {rate}"]
    return job | {"equations": equations, "index": {"j": size}, "start": job["start"] | {"u": 0.5}}


def check(job, *options):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "job.json").write_text(json.dumps(job))
        command = [BIN / "hillsweep", "check", "job.json", "--broker", "ipc://absent", *options]
        return subprocess.check_output(command, cwd=folder, text=True, stderr=subprocess.DEVNULL)


class Selection(unittest.TestCase):
    def test_each_method_finishes_small_and_large_jobs(self):
        for solver in SOLVERS:
            for job in LOCAL, add_followers(LOCAL, 100):
                chart, work = solve_and_count(job, solver=solver)
                self.assertEqual(list_finishers(work), {solver: 2})
                assert_covers((chart["F"], 1e-5), 1 / (1 + K))
                self.assertEqual(chart.job["solver"], solver)

    def test_no_point_of_a_linear_oscillator_is_interpolated(self):
        k = np.linspace(1, 2, 3000)
        for solver in "taylor", "runge-kutta":
            chart, work = solve_and_count(DECAY | OSCILLATOR, k=k, solver=solver)
            self.assertEqual(list_finishers(work), {solver: k.size})
            assert_covers(chart, np.cos(np.sqrt(k)), 1e-6)

    def test_inner_integrations(self):
        found = {"find": {"a": {"from": 0.1, "to": 9}}, "such_that": "x(1) = 0.25"}
        for keys, true in (
            ({"output": {"F": "first(x < 1.5*x(1))"}}, ((1 + K) / 1.5 - 1) / K),
            ({"carry": "k"}, [1 / 2, 1 / 5]),
            (found | {"start": {"x": "a"}, "output": {"F": "a"}}, 1 / (4 - K)),
        ):
            for solver in SOLVERS:
                with self.subTest(keys=keys, solver=solver):
                    chart, work = solve_and_count(LOCAL | keys, solver=solver)
                    self.assertEqual(next(iter(list_finishers(work))), solver)
                    assert_covers((chart["F"], 1e-4), true)

    def test_plans(self):
        job = {key: x for key, x in LOCAL.items() if key != "grid"}
        for solver in SOLVERS:
            plan = hs.plan(job, solver=solver)
            points, work = count(plan, k=K, threads=1)
            self.assertEqual(list_finishers(work), {solver: 2})
            assert_covers((points["F"], 1e-5), 1 / (1 + K))
            curve, work = count(plan.curve, k=3, t=[0, 0.5, 1])
            self.assertEqual(list_finishers(work), {solver: 1})
            assert_covers((curve["x"], 1e-5), [1, 0.4, 0.25])

    def test_refusals_give_the_reason(self):
        noisy = {"equations": "x' = -k*x + xi", "noise": {"white": "xi"}}
        delayed = {"equations": "x' = -k*x(t - 1)"}
        periodic = OSCILLATOR | {"equations": "x'' = -(k + cos(t))*x"}
        ramp = {"x": [-1, 0, 2], "values": [0, 1, 2], "interpolation": "linear"}
        dense = add_followers(DECAY, 300, "-u[j]*m") | {"let": {"m": "sum(u[j], j)"}}
        for solver, keys, reason in (
            *((x, noisy | {"output": "expect(x(1))"}, "with noise") for x in SOLVERS),
            ("taylor", delayed, "have delays"),
            ("taylor", dense, "Jacobian is too large"),
            ("runge-kutta", periodic | {"output": "mu"}, "Floquet"),
            ("runge-kutta", {"output": "lnabs(x(1))"}, "lnabs"),
            ("rosenbrock", delayed, "have delays"),
            ("rosenbrock", {"tolerance": 1e-9}, "error_control"),
            ("chebyshev", {"tolerance": 1e-9}, "error_control"),
            ("chebyshev", {"equations": "x' = -k*abs(x)"}, "kink"),
            ("bdf", {"error_control": "local"}, "global"),
            ("bdf", {"equations": "x' = -k*W(x)", "data": {"W": ramp}}, "table"),
            ("bdf", {"output": "mean(x^2)"}, "formula"),
            ("chebyshev", {"carry": "k"}, "carry"),
            ("chebyshev", {"output": "x(argmin(x)/2)"}, "nested"),
        ):
            with self.subTest(solver), self.assertRaisesRegex(hs.JobError, f"{solver}.*{reason}"):
                hs.solve(DECAY | keys, solver=solver)


class Report(unittest.TestCase):
    SLIDING = add_followers(
        DECAY | OSCILLATOR | {"equations": "x'' = -x - k*sign(x')", "t": 20}, 100
    ) | {"grid": {"k": [0.01, 0.15, 0.3]}, "output": {"F": "x(end)"}, "solver": "runge-kutta"}

    def test_deferred_points_count_for_the_method_that_finishes_them(self):
        answer = json.loads(check(self.SLIDING, "--json"))
        first, second = answer["work"]
        self.assertEqual(first["method"], answer["method"])
        self.assertIn("Taylor", second["method"])
        self.assertEqual(first["points"] + second["points"], answer["sampled_points"])
        self.assertGreater(second["points"], 0)
        for work in first, second:
            self.assertTrue(work["steps"] > work["attempts"] >= work["points"], work)
        self.assertEqual(sum(x["count"] for x in first["deferrals"]), second["points"])
        self.assertRegex(check(self.SLIDING, "--verbose"), r"steps\n +\d deferred because")
        self.assertNotIn("deferred", check(self.SLIDING))

    def test_the_work_of_random_jobs(self):
        noisy = {"equations": "x' = xi - k*x", "noise": "xi"}
        jumps = {"events": {"birth": {"rate": "k", "set": {"x": "x + 1"}}}}
        for model, statistic in (noisy, "sample"), (noisy, "expect"), (jumps, "expect"):
            job = model | {"start": {"x": 0}, "t": 3, "grid": {"k": [1, 2, 3]}}
            answer = json.loads(check(job | {"output": f"{statistic}(x(3))"}, "--json"))
            (work,) = answer["work"]
            self.assertEqual(work["method"], answer["method"])
            self.assertTrue(work["steps"] > work["attempts"] >= work["points"] > 0, work)

    def test_the_text_of_a_search(self):
        text = check(LOCAL | {"carry": "k", "solver": "runge-kutta"})
        self.assertRegex(
            text, r"finished +2 trial points by search\n +\d+ inner integrations by Runge-Kutta"
        )


if __name__ == "__main__":
    unittest.main()
