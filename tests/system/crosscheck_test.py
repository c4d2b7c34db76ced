#!/usr/bin/env python3
"""crosscheck, and whole jobs that GSL solves."""

import json
import math
import unittest
from pathlib import Path

import numpy as np
from house import SLOW, House

EXAMPLES = Path(__file__).parents[2] / "client/examples"


def axis(first, last, count):
    return {"from": first, "to": last, "count": count}


MATHIEU = {
    "equations": "z'' + (a + q*cos(2*t))*z = 0",
    "start": {"z": 1, "z'": 0},
    "t": 5,
    "grid": {"q": axis(0, 1, 12), "a": axis(1, 3, 10)},
    "output": {"F": "z(5)", "top": "max(abs(z))"},
}


class Crosscheck(House):
    def solve(self, job, code=0):
        self.write_job(job)
        self.client("run", "job.json", "-o", "out", "--full", "--force", broker=False, code=code)

    def check(self, *more, code=0, what="out", broker=False):
        answer = self.client("crosscheck", what, "--json", *more, code=code, broker=broker)
        return json.loads(answer.stdout)

    def test_every_example_agrees(self):
        """On coarser grids, at fewer points. Sanitized builds take every fourth example."""
        for path in [EXAMPLES / "two_stage.json", *sorted(EXAMPLES.glob("oscillators/*.json"))][:: int(SLOW)]:
            with self.subTest(path.name):
                job = json.loads(path.read_text())
                for values in job["grid"].values():
                    values["count"] = 7
                if SLOW > 1 and path.name == "antidamped.json":  # GSL follows each turn of the pendulum
                    job["grid"]["a"]["from"] = -1
                for table in job.get("data", {}).values():
                    table["file"] = str(path.parent / table["file"])
                self.solve(job)
                verdicts = {o["verdict"] for o in self.check("--points", "5")["outputs"]}
                self.assertEqual(verdicts, {"agrees"})

    def test_shifted_values_disagree(self):
        self.solve(MATHIEU)
        self.assertEqual(self.check()["verdict"], "agrees")
        values = np.load(self.path("out/F.npy"), mmap_mode="r+")
        values += 1e-5
        values.flush()
        shifted, other = self.check(code=12)["outputs"]
        self.assertEqual((shifted["agreeing"], other["verdict"]), (0, "agrees"))
        self.assertAlmostEqual(shifted["largest"]["difference"], 1e-5, delta=1e-8)

    def test_it_names_the_one_wrong_point_by_its_large_error(self):
        self.solve(MATHIEU)
        for name, change in (("F.npy", 1e-2), ("F.error.npy", 1e-4)):
            array = np.load(self.path(f"out/{name}"), mmap_mode="r+")
            array[11, 0] += change
            array.flush()
        text = self.client("crosscheck", "out", "--points", "1", code=12, broker=False).stdout
        self.assertRegex(text, r"F disagrees with GSL in 1 of 2 numbers.* at q = 1, a = 1\.")

    def test_a_period_does_not_repeat_the_forcing_term(self):
        """Results that treat sin(t) as if it had the period pi, as release 0.2.0 did."""
        job = {"equations": "z'' + (2 + 0.5*cos(2*t))*z = sin(t)", "start": {"z": 1, "z'": 0}, "t": 100}
        self.solve(job | {"output": {"x": "z(100)"}})
        self.assertAlmostEqual(self.check()["outputs"][0]["largest"]["reference"], -1.90708635065)
        stored = json.loads(Path(self.path("out/job.json")).read_text())
        stored["period"] = math.pi
        Path(self.path("out/job.json")).write_text(json.dumps(stored))
        values = np.load(self.path("out/x.npy"), mmap_mode="r+")
        values[...] = 0.2581053526087015
        values.flush()
        largest = self.check(code=12)["outputs"][0]["largest"]
        self.assertAlmostEqual(largest["reference"], -1.90708635065)

    def test_gsl_counts_the_time_at_rest(self):
        job = {"equations": "x'' = -x - k*sign(x')", "start": {"x": 1, "x'": 0}, "t": 50}
        grid, output = {"k": [0.001, 0.3, 1.1]}, {"F": "mean(x' == 0)"}
        self.solve(job | {"grid": grid, "output": output, "solver": "gsl"})
        true = [0, 1 - 2 * math.pi / 50, 1]
        np.testing.assert_allclose(np.load(self.path("out/F.npy")), true, atol=1e-7)

    def test_chaos_and_missing_errors_are_no_agreement(self):
        chaos = {"equations": "z'' + 0.5*z' + sin(z) = f*cos(2*t/3)", "start": {"z": 0, "z'": 0}, "t": 600}
        self.solve(chaos | {"grid": {"f": [1.2]}, "output": {"x": "z(600)"}})
        self.assertEqual(self.check(code=13)["outputs"][0]["unchecked"]["infinite"], 1)

    def test_results_without_errors_are_compared(self):
        job = {"equations": "x' = -k*x^2", "start": {"x": 1}, "t": 1, "grid": {"k": [1, 2, 3]},
               "output": {"F": "x(end)"}, "tolerance": 1e-3, "solver": "runge-kutta"}
        for keys in {"error_control": "local"}, {"errors": False}:
            self.solve(job | keys)
            true = abs(np.load(self.path("out/F.npy")) - [1 / 2, 1 / 3, 1 / 4])
            report = self.check()
            self.assertEqual(report["verdict"], "compared")
            differences = report["outputs"][0]["differences"]
            self.assertEqual(differences["count"], 3)
            self.assertAlmostEqual(differences["median"], sorted(true)[1], delta=1e-11)
            self.assertAlmostEqual(report["outputs"][0]["largest"]["difference"], true.max(), delta=1e-11)
        self.assertIn("90 % of them are at most", self.client("crosscheck", "out", broker=False).stdout)

    def test_jobs_of_a_broker(self):
        self.broker()
        self.worker("--full")
        by_gsl = self.submit({**MATHIEU, "solver": "gsl", "tiles": [4, 2]})
        self.client("wait", by_gsl)
        own = self.submit(MATHIEU)
        self.client("wait", own)
        self.assertEqual(self.check(what=own, broker=True)["id"], int(own))
        self.assertNotIn("F.error.npy", self.results(by_gsl))
        for job in (by_gsl, own):
            self.client("results", job, "-f", "top", "-o", self.path(f"{job}.npy"))
        tops = [np.load(self.path(f"{job}.npy")) for job in (by_gsl, own)]
        np.testing.assert_allclose(*tops, rtol=1e-8)

    def test_a_divergent_mean_fails_with_gsl(self):
        job = {"equations": "z'' = -k*z", "start": {"z": 1, "z'": 0}, "t": 5, "grid": {"k": [1, 2, 3]}, "solver": "gsl"}
        self.solve({**job, "output": {"m": "mean(1/z)"}}, code=3)
        self.assertTrue(np.isnan(np.load(self.path("out/m.npy"))).all())
        self.solve({**job, "output": {"m": "mean(1/(z^2 + 1e-8))"}})

    def test_what_refuses_gsl(self):
        self.write_job({**MATHIEU, "solver": "gsl"})
        self.assertRegex(self.client("check", "job.json", broker=False).stdout, r"method +GSL")
        for command in (["curve", "job.json"], ["explore", "job.json", "--no-open"]):
            said = self.client(*command, broker=False, code=8).stderr
            self.assertIn("not available in the C library", said)
        self.write_job({**MATHIEU, "solver": "gsl", "errors": True})
        said = self.client("check", "job.json", broker=False, code=8).stderr
        self.assertIn("does not estimate errors", said)


if __name__ == "__main__":
    unittest.main()
