"""Jobs with nested results in the commands."""

import json
import unittest

import numpy as np
from house import House
from kinds import read_arrays

JOB = {
    "equations": "x'' = k*(1 - x^2)*x' - x",
    "start": {"x": 0.5, "x'": 0},
    "t": 80,
    "grid": {"k": [0.5, 1, 1.5, 2]},
    "output": {
        "width": "duration(x > peak/2)",
        "peak": "max(x)",
        "f": "frequency(x, t > 50)",
        "spread": "std(x, t > first(x' > 3))",  # NaN for small k
    },
}


class Nested(House):
    def local(self, *words):
        return self.client(*words, broker=False)

    def run_job(self, job, folder, *options):
        return self.local("run", self.write_job(job, f"{folder}.json"), "--full", *options).stderr

    def assert_same_bytes(self, *folders):
        first, second = (read_arrays(self.path(folder)) for folder in folders)
        self.assertEqual(first.keys(), second.keys())
        for name, x in first.items():
            self.assertEqual(x.tobytes(), second[name].tobytes(), name)
        self.assertTrue(0 < np.isnan(np.load(self.path(f"{folders[0]}/spread.npy"))).mean() < 1)

    def test_check_counts_the_integrations(self):
        self.assertIn("2 integrations", self.local("check", self.write_job(JOB)).stdout)
        array = {"equations": "x[j]' = -k*j*x[j]", "index": {"j": 20}, "start": {"x": 1}, "t": 1}
        counts = {"max(abs(x - x(0)))": 1, "integral(x)": 1, "std(x)": 1, "rms(x - mean(x))": 2}
        for output, count in counts.items():
            report = self.local("check", self.write_job(JOB | array | {"output": output}), "--json")
            self.assertEqual(json.loads(report.stdout)["integrations"], count)

    def test_reuse_and_crosscheck(self):
        self.run_job(JOB | {"grid": {"k": [1, 2]}}, "coarse")
        self.assertIn("2 of 4 points", self.run_job(JOB, "finer", "--from", "coarse"))
        self.run_job(JOB, "fresh")
        self.assert_same_bytes("finer", "fresh")
        report = json.loads(self.local("crosscheck", "finer", "--json").stdout)
        self.assertEqual((report["verdict"], report["unchecked_points"]), ("agrees", 0))


if __name__ == "__main__":
    unittest.main()
