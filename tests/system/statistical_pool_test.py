"""Statistical errors in the commands, and on every instruction set.
Also the advice of `check` and `run` on the error control."""

import json
import subprocess
import unittest

import numpy as np
from house import BIN, HANGS_S, House
from kinds import read_arrays

REFUSED, DISAGREES = 8, 12
LORENZ = {
    "equations": ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"],
    "start": {"x": 1, "y": 1, "z": 1},
    "t": 150,
    "grid": {"r": {"from": 28, "to": 60, "count": 21}},
    "output": {"Z": "mean(z, t > 20)", "N": "count(z' < 0, t > 20)", "M": "max(z)"},
    "tolerance": 1e-5,
    "error_control": "statistical",
}
DELAYED = {
    "equations": "x' = 2*x(t - tau)/(1 + x(t - tau)^10) - x",
    "start": {"x": 0.5},
    "t": 1000,
    "grid": {"tau": {"from": 2, "to": 3, "count": 19}},
    "output": {"X": "std(x, t > 100)", "D": "duration(x > 1, t > 100)"},
    "tolerance": 1e-4,
    "error_control": "statistical",
}
# Its global errors are infinite, so it gets the advice whatever they cost. unit/common/trials_test.c covers the cost.
LONG = DELAYED | {"grid": {"tau": {"from": 2.5, "to": 3, "count": 1000000}}, "t": 1500, "tolerance": 1e-3}
LONG |= {"output": {"X": "mean(x, t > 100)"}, "error_control": "global"}


class Commands(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def solve(self, job, folder, *options, code=0):
        return self.local("run", self.write_job(job, f"{folder}.json"), *options, code=code)

    def read_bytes(self, folder):
        return {name: x.tobytes() for name, x in read_arrays(self.path(folder)).items()}

    def advise(self, job):
        report = json.loads(self.client("check", self.write_job(job), "--json", broker=False).stdout)
        return {x["kind"]: x["text"] for x in report["advice"]}

    def test_instruction_sets_and_threads(self):
        for name, job in ("taylor", LORENZ), ("delayed", DELAYED):
            results = []
            for isa, threads in ("portable", 1), ("avx2", 2), ("avx512", 1):
                self.env["HILLSWEEP_ISA"] = isa  # one that the processor lacks becomes its best
                self.solve(job, name + isa, "-j", str(threads))
                results.append(self.read_bytes(name + isa))
            self.assertEqual(results[1:], results[:-1])

    def test_check_and_exports_name_the_kind_of_error(self):
        report = self.local("check", self.write_job(LORENZ))
        self.assertIn("statistical errors", report)
        self.assertNotIn("times the tolerance", report)
        self.solve(LORENZ, "sweep")
        self.assertIn("statistical", self.local("results", "sweep", "-f", "Z.error", "-o", "z.csv"))
        self.local("results", "sweep", "-o", "z.nc")
        with open(self.path("z.nc"), "rb") as file:
            self.assertIn(b"distance of Z from its long-time limit", file.read())

    def test_a_trend_is_reported(self):
        output = LORENZ["output"] | {"Z": "mean(z + t, t > 20)"}
        report = self.solve(LORENZ | {"grid": {"r": [28]}, "output": output}, "trend")
        self.assertIn("later or longer window", report)
        self.assertNotIn("tolerance was not reached", report)
        self.assertNotIn("output M", report)

    def test_crosscheck_compares_independent_samples(self):
        self.solve(LORENZ, "sweep")
        report = json.loads(self.local("crosscheck", "sweep", "--json"))
        mean, _, peak = report["outputs"]
        self.assertEqual((report["verdict"], peak["verdict"]), ("agrees", "unchecked"))
        self.assertEqual(peak["unchecked"]["no_errors"], report["points"])
        self.assertGreater(mean["largest"]["difference"], 1e-3)
        np.load(self.path("sweep/Z.npy"), mmap_mode="r+")[:] *= 1.1
        self.local("crosscheck", "sweep", code=DISAGREES)

    def test_reuse_keeps_the_kinds_apart(self):
        self.solve(LORENZ, "first")
        default = LORENZ | {"error_control": "global"}
        self.assertIn("error_control", self.solve(default, "other", "--from", "first", code=REFUSED))
        self.assertIn("copied", self.solve(LORENZ, "same", "--from", "first"))

    def test_check_advises_statistical_errors_in_place_of_infinite_ones(self):
        """Taylor series make the global errors of this system cheap."""
        job = LORENZ | {"grid": {"r": {"from": 28, "to": 60, "count": 1000000}}, "t": 400}
        advice = self.advise(job | {"output": {"Z": "mean(z, t > 20)"}, "error_control": "global"})
        self.assertIn('"statistical"', advice["error_control"])
        self.assertNotIn("refine", advice)

    def test_check_gives_no_advice_to_a_short_job(self):
        self.assertNotIn("error_control", self.advise(LONG | {"grid": {"tau": [2, 3]}}))

    def test_run_advises_early(self):
        words = [f"{BIN}/hillsweep", "run", self.write_job(LONG), "--full", "-j", "1"]
        options = {"env": self.env, "cwd": self.folder, "stderr": subprocess.PIPE, "text": True}
        with subprocess.Popen(["timeout", str(5 * HANGS_S), *words], **options) as run:
            advice = next((line for line in run.stderr if "error_control" in line), "")
            run.terminate()
        self.assertIn('"statistical"', advice)


if __name__ == "__main__":
    unittest.main()
