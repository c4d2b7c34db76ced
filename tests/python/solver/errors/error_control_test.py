"""Local error control gives the values of global control, and never shows an error."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_equal

BIN = Path(os.environ.get("HILLSWEEP_BIN", Path(__file__).parents[4] / "build/release/bin"))
K = np.linspace(1, 2, 9)
T = np.linspace(0, 10, 21)
SAMPLES = np.linspace(0, 10, 2001)
LOCAL = {"error_control": "local"}
LOGISTIC = {"equations": "x' = k*x*(1 - x)", "start": {"x": 0.1}, "t": list(T), "output": "x"}
SWING = {"equations": "x'' = -k*sin(x)", "start": {"x": 1, "x'": 0}, "t": T, "output": "x"}
JOBS = {
    "reductions": {"output": {"a": "max(x*x')", "b": "mean(x^2)", "c": "count(x > 0)"}},
    "sensitivity": {"output": {"a": "diff(x(10), k)"}},
    "reset": {"events": {"wall": {"when": "x < 0", "set": {"x'": "-0.9*x'"}}}},
    "stop": {"events": {"wall": {"when": "x < 0", "stop": True}}, "output": {"a": "end"}},
    "kink": {"equations": "x'' = -k*x - x'*abs(x') + step(t - 3)"},
    "sliding": {"equations": "x'' = -k*x - 0.21*sign(x')"},
    "stiff": {"equations": "x'' = 1e8*(cos(t) - k*x^3 - x')"},
    "stiff, with a state of rounding errors": {
        "equations": [
            "v' = 2^20*(x - y)",
            "x' = -2^20*(v + x - y) - k*(x + y - 1)",
            "y' = 2^20*(v + x - y) - k*(x + y - 1)",
        ],
        "start": {"v": 0, "x": 1, "y": 1},
    },
    "table": {"equations": "x'' = W(t) - k*sin(x)", "W": (SAMPLES, np.cos(3 * SAMPLES))},
    "limit cycle": {"equations": "x'' = cos(t) - k*x^3 - x'", "t": 2000, "output": {"a": "x(end)"}},
    "Hill": {"equations": "x'' = -(k + cos(2*t))*x", "output": {"a": "mu", "b": "x(10)"}},
    "Floquet": {
        "equations": ["x' = cos(t)*y - x", "y' = k*z - y", "z' = x"],
        "start": {"x": 1, "y": 0, "z": 0},
        "output": {"a": "mu", "b": "x(10)"},
    },
}


def logistic(k, t):
    return 1 / (1 + 9 * np.exp(-np.multiply.outer(k, t)))


class Values(unittest.TestCase):
    def test_all_kinds_of_jobs(self):
        for name, keys in JOBS.items():
            with self.subTest(name):
                local, true = (all_methods.solve(**SWING | keys | x, k=K) for x in (LOCAL, {}))
                self.assertEqual(local.error, {})
                assert_equal(local.status, 1)
                for output in true:
                    assert_allclose(local[output], true[output], 2e-8, 2e-8)

    def test_the_error_follows_the_tolerance(self):
        for tolerance in 1e-2, 1e-5, 1e-8, 1e-11, 1e-14:
            chart = all_methods.solve(**LOGISTIC, **LOCAL, k=K, tolerance=tolerance)
            assert_allclose(chart["x"], logistic(K, T), tolerance)

    def test_amplified_errors_do_not_change_the_status(self):
        job = SWING | {"equations": "x'' = 7.5*cos(t) - k*x^3 - 0.05*x'", "t": 20 * T, "k": 1}
        self.assertEqual(all_methods.solve(**job, errors=False).status, 4)
        self.assertEqual(all_methods.solve(**job, **LOCAL).status, 1)

    def test_refinement(self):
        k = np.linspace(1, 2, 500)
        job = LOGISTIC | {"output": {"a": "x(2)"}, "solver": "refine", "tolerance": 1e-6}
        chart = all_methods.solve(**job, **LOCAL, k=k)
        self.assertGreater(np.mean(chart.status == 5), 0.5)
        assert_allclose(chart["a"], logistic(k, 2), 1e-6)

    def test_a_search_in_a_range(self):
        """The least speed with which a particle passes a hill."""
        job = {"equations": "x'' = k*x", "start": {"x": -1, "x'": "v"}, "t": 100, "output": ["v"]}
        job |= {"events": {"gone": {"when": "abs(x) > 2", "stop": True}}, "such_that": "x(end) > 0"}
        chart = all_methods.solve(job, find={"v": {"from": 0.1, "to": 3}}, k=K, **LOCAL)
        assert_allclose(chart["v"], np.sqrt(K), 1e-7)
        assert_equal(chart.status, 1)
        with self.assertRaisesRegex(hs.JobError, "with a guess"):
            all_methods.solve(job, find={"v": 1}, such_that="x(1) = 0", k=1, **LOCAL)

    def test_a_point_does_not_depend_on_the_others(self):
        plan = hs.plan(**SWING | JOBS["reset"] | {"output": {"a": "max(x*x')"}}, **LOCAL)
        assert_equal(plan(k=K)["a"][:2], plan(k=K[:2])["a"])


class Interfaces(unittest.TestCase):
    def test_errors_of_points_and_curves_are_nan(self):
        hill = {"equations": "z'' = -(k + cos(t))*z", "start": {"z": 1, "z'": 0}, "t": T}
        hill |= {"output": {"x": "z(10)"}}
        for job in LOGISTIC, hill:
            plan, true = hs.plan(**job, **LOCAL), hs.plan(**job)
            for k in 1.5, K:
                assert_allclose(plan(k=k)["x"], true(k=k)["x"], 1e-7)
                assert_equal(plan(k=k).error["x"], np.nan)
            curve = plan.curve(k=1.5)
            name = next(iter(curve.error))
            assert_allclose(curve[name], true.curve(k=1.5)[name], 1e-7)
            assert_equal(np.array(list(curve.error.values())), np.nan)

    def test_odeint(self):
        for k, argument in (1.5, 1.5), (K, hs.axis(K)):
            for control in "global", "local", "global":  # each has its own cached plan
                options = {"full_output": True, "error_control": control}
                y, info = hs.odeint(lambda y, t, k: k * y * (1 - y), 0.1, T, (argument,), **options)
                assert_allclose(y[..., 0], logistic(k, T), 1e-7)
                assert_equal(np.isnan(info["error"]), control == "local")
                assert_equal(info["status"], 1)

    def test_solve_ivp(self):
        options = {"events": lambda t, y: y[0] - 0.5, "rtol": 1e-10, "atol": 0, **LOCAL}
        r = hs.solve_ivp(lambda t, y: y * (1 - y), (0, 100), [0.1], dense_output=True, **options)
        assert_allclose(r.t_events[0], [np.log(9)], 1e-9)
        assert_allclose(r.sol(T)[0], logistic(1, T), 1e-9)
        assert_equal(r.error, np.nan)

    def test_the_keyword_can_be_a_parameter(self):
        chart = all_methods.solve(**LOGISTIC | {"equations": "x' = error_control"}, error_control=2)
        assert_allclose(chart["x"], 0.1 + 2 * T)

    def test_refusals(self):
        with self.assertRaisesRegex(hs.JobError, "cannot be combined"):
            all_methods.solve(**LOGISTIC, **LOCAL, k=1, errors=True)
        with self.assertRaisesRegex(hs.JobError, "global.*local"):
            all_methods.solve(**LOGISTIC, k=1, error_control="none")
        with self.assertRaisesRegex(hs.JobError, "global.*local"):
            hs.odeint(lambda y, t: y, 1, T, error_control=None)

    def test_a_saved_chart(self):
        chart = all_methods.solve(**LOGISTIC, **LOCAL, k=K)
        with tempfile.TemporaryDirectory() as folder:
            chart.save(f"{folder}/chart")
            self.assertEqual(hs.load(f"{folder}/chart").error, {})


class Commands(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *words):
        options = {"cwd": self.folder, "text": True, "timeout": 120}
        return subprocess.check_output([BIN / "hillsweep", *words], **options)

    def run_job(self, control):
        job = LOGISTIC | {"grid": {"k": list(K)}, "error_control": control}
        (self.folder / "sweep.json").write_text(json.dumps(job))
        self.call("run", "sweep.json", "--full", "--quiet")
        return hs.load(self.folder / "sweep.json")

    def test_no_errors_are_stored_or_exported(self):
        chart = self.run_job("local")
        assert_equal(np.asarray(chart["x"]), all_methods.solve(**LOGISTIC, **LOCAL, k=K)["x"])
        self.assertEqual(chart.job["error_control"], "local")
        self.assertEqual(list(self.folder.rglob("*.error.npy")), [])
        self.call("results", "sweep.json", "-o", "x.csv")
        self.assertNotIn("x.error", (self.folder / "x.csv").read_text())
        curve = json.loads(self.call("curve", "sweep.json", "k=1", "--json"))
        self.assertEqual(set(curve["errors"]["x"]), {None})

    def test_the_canonical_text_omits_the_default(self):
        self.assertNotIn("error_control", self.run_job("global").job)


if __name__ == "__main__":
    unittest.main()
