"""Jobs with delays in the commands, and on every instruction set."""

import json
import unittest

import numpy as np
from house import House
from kinds import read_arrays

REFUSED, DISAGREES = 8, 12
JOB = {
    "equations": "x' = 1.9*x*(1 - x(t - tau))",
    "start": {"x": "0.5 + 0.1*sin(3*t)"},
    "t": [0, 10, 20],
    "grid": {"tau": [0, 1e-6, 0.01, 0.5, 1]},
    "output": {"X": "x", "A": "max(x, t > 10)", "T": "first(x(t - tau) > 1.5)", "L": "lyapunov"},
    "tolerance": 1e-7,
}
NETWORK = {
    "equations": "u[j]' = 1 - u[j] - 0.2*sum(max(u[k](t - tau*(1 + mod(j + 2*k, 3))), 0.3), k)",
    "index": {"j": 5, "k": 5},
    "start": {"u[j]": "step(t)*j/4"},
    "events": {
        "dose": {"every": 3, "set": {"u[0]": "u[0] - 0.4"}},
        "spike": {"when": "u[1] > 0.4", "set": {"u[1]": 0}},
    },
    "t": [0, 4, 8],
    "grid": {"tau": {"from": 0, "to": 1, "count": 19}},
    "output": {"U[j]": "u[j]", "M": "mean(abs(u[2](t - tau) - 0.4))"},
    "tolerance": 1e-6,
}


class Delays(House):
    def local(self, *words, code=0):
        done = self.client(*words, broker=False, code=code)
        return done.stdout + done.stderr

    def solve(self, job, folder, *options, code=0):
        path = self.write_job(job, f"{folder}.json")
        return self.local("run", path, "--full", *options, code=code)

    def read_bytes(self, folder):
        return {name: x.tobytes() for name, x in read_arrays(self.path(folder)).items()}

    def test_instruction_sets_and_threads(self):
        for name, job in ("smooth", JOB), ("network", NETWORK):
            results = []
            for isa, threads in ("portable", 1), ("avx2", 2), ("avx512", 1):
                self.env["HILLSWEEP_ISA"] = isa  # one that the processor lacks becomes its best
                self.solve(job, name + isa, "-j", str(threads))
                results.append(self.read_bytes(name + isa))
            self.assertEqual(results[1:], results[:-1])

    def test_check_shows_the_delay_and_the_history(self):
        report = self.local("check", self.write_job(JOB), "--verbose")
        for text in "x(t - tau)", "sin(3*t)", "Runge-Kutta":
            self.assertIn(text, report)

    def test_crosscheck_uses_other_steps(self):
        for name, job in ("chart", JOB), ("absolute", JOB | {"atol": 1e-4}), ("network", NETWORK):
            self.solve(job, name)
            report = json.loads(self.local("crosscheck", name, "--json"))
            self.assertEqual((report["verdict"], report["unchecked_points"]), ("agrees", 0))
            self.assertGreater(report["outputs"][0]["largest"]["difference"], 0)
        for output, wrong in ("A", 1 + 1e-4), ("T", np.nan):
            values = np.load(self.path(f"chart/{output}.npy"), mmap_mode="r+")
            values[-1] *= wrong
            values.flush()
            text = self.local("crosscheck", "chart", code=DISAGREES)
            self.assertIn(f"{output} disagrees with the replica", text)

    def test_reused_points_have_the_same_bytes(self):
        self.solve(JOB | {"grid": {"tau": [0, 0.5]}}, "coarse")
        self.assertIn("2 of 5 points", self.solve(JOB, "finer", "--from", "coarse"))
        self.solve(JOB, "fresh")
        self.assertEqual(self.read_bytes("finer"), self.read_bytes("fresh"))

    def test_a_curve(self):
        job = JOB | {"equations": "x' = -x(t - tau)", "start": {"x": 1}, "t": 3, "output": "x(3)"}
        self.local("curve", self.write_job(job), "tau=1", "-o", "curve.csv")
        last = np.genfromtxt(self.path("curve.csv"), delimiter=",", names=True)[-1]
        self.assertAlmostEqual(last["x"], -1 / 6, 6)

    def test_gsl_is_refused(self):
        for command in "check", "run":
            text = self.local(command, self.write_job(JOB | {"solver": "gsl"}), code=REFUSED)
            self.assertIn("cannot solve delay equations", text)


if __name__ == "__main__":
    unittest.main()
