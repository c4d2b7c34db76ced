#!/usr/bin/python3
"""crosscheck and "solver": "gsl" for jobs with "equations"."""

import json
import shutil
import unittest

import numpy as np
from house import House

BACKWARD = {
    "equations": ["2*x'' + cos(x - y)*y' + sin(x) = W(t) + step(t - k)", "y' = y*x^2"],
    "data": {"W": {"table": {"t": [0, 1, 2, 4], "w": [0, 1, 0.5, 0]}, "interpolation": "linear"}},
    "start": {"x": "k/2", "x'": 0, "y": 0.1},
    "t": {"from": 4, "to": 0, "count": 5},
    "grid": {"k": [0.5, 1.5]},
    "output": {"x": "x", "energy": "x'(k)^2 + y(end)"},
}
COMPLEX = {
    "equations": ["i*u' = k*cos(t)*u + v", "i*v' = u"],
    "start": {"u": 1, "v": 0},
    "t": 5,
    "grid": {"k": [0.5, 1.5]},
    "output": {"p": "abs(u(5))^2", "slope": "diff(re(v(5)), k)", "E": "quasienergy[1]"},
}
FORCED = {
    "equations": ["x'' + 0.1*x' + (1 + k*cos(2*t))*x = y + sin(t)", "y' = -y - 0.1*x"],
    "start": "periodic",
    "t": 3,
    "grid": {"k": [0.1, 0.8]},
    "output": {"mu": "mu", "stable": "stable", "x": "x(3)"},
}
HILL = {
    "equations": "x'' + (2 + k*cos(t))*x = 0",
    "start": {"x": 1, "x'": 0},
    "t": 5,
    "grid": {"k": [0.5, 1.5]},
    "output": {"x": "x(5)", "nu": "nu"},
}


class Systems(House):
    def solve(self, job, code=0):
        path = self.write_job(job)
        return self.client("run", path, "-o", "out", "--force", broker=False, code=code)

    def check(self, code=0):
        answer = self.client("crosscheck", "out", "--json", code=code, broker=False)
        return json.loads(answer.stdout)

    def test_correct_results_agree_and_shifted_ones_do_not(self):
        for job in BACKWARD, COMPLEX, FORCED, HILL:
            with self.subTest(job["equations"]):
                self.solve(job)
                self.assertEqual({o["verdict"] for o in self.check()["outputs"]}, {"agrees"})
                for name in job["output"]:
                    values = np.load(self.path(f"out/{name}.npy"), mmap_mode="r+")
                    values += 1e-4
                    values.flush()
                self.assertEqual({o["agreeing"] for o in self.check(code=12)["outputs"]}, {0})
                shutil.rmtree(self.path("out"))

    def test_what_gsl_does_not_compute_is_no_agreement(self):
        job = COMPLEX | {"output": {"p": "abs(u(5))", "top": "max(abs(v))"}}
        self.solve(job)
        answer = self.check()
        value, reduction = answer["outputs"]
        self.assertEqual((value["agreeing"], reduction["agreeing"]), (2, 0))
        self.assertEqual(reduction["unchecked"]["gsl_failed"], 2)
        self.assertIn("compute maxima, means", answer["gsl_failure"])
        self.solve(job | {"events": {"kick": {"when": "t > 1", "set": {"u": "2*u"}}}})
        self.check(code=13)

    def test_gsl_solves_a_whole_job(self):
        rotation = {"equations": ["u' = i*k*u", "s' = abs(u)^2"], "start": {"u": 1, "s": 0}}
        job = {"t": 5, "grid": {"k": [1, 2]}, "output": {"F": "re(u(5)) + s(2)"}, "solver": "gsl"}
        self.solve(rotation | job)
        np.testing.assert_allclose(np.load(self.path("out/F.npy")), np.cos([5, 10]) + 2, rtol=1e-9)
        self.assertIn("GSL", self.client("check", "job.json", broker=False).stdout)


if __name__ == "__main__":
    unittest.main()
