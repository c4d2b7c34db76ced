"""Jobs whose errors are easily understated, against quadruple precision: forces that come after a long
rest, growth from small starts, SI units, contacts, kinks that nobody lists, long swings. Each number
is within its stated error, which is below a thousandth of it."""

import csv
import os
import sys
import unittest

import numpy

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from house import ROOT, House

TRUST = os.path.join(ROOT, "tests/truth/trust")
FAILED = 2  # in status.npy


class Trust(House):
    def solve(self, job: str) -> str:
        self.client("run", os.path.join(TRUST, f"{job}.json"), "-o", job, broker=False,
                    code=3 if job == "nan_output" else 0)  # 3: some points failed
        return self.path(job)

    def check(self, job: str, output: str, point: int, right: float) -> None:
        folder = self.path(job) if os.path.isdir(self.path(job)) else self.solve(job)
        value = numpy.load(os.path.join(folder, f"{output}.npy")).flat[point]
        stated = numpy.load(os.path.join(folder, f"{output}.error.npy")).flat[point]
        said = f"{output} = {value!r}, not {right!r}: off by {abs(value - right):.3g}, stated {stated:.3g}"
        self.assertLessEqual(abs(value - right), stated, said)
        self.assertLessEqual(stated, 1e-3 * abs(right), said)

    def test_values(self) -> None:
        with open(os.path.join(TRUST, "expected.tsv"), newline="") as f:
            rows = list(csv.DictReader(f, delimiter="\t"))
        for row in rows:
            with self.subTest(row["job"], output=row["output"]):
                self.check(row["job"], row["output"], int(row["point"]), float(row["value"]))

    def test_switch_in_time(self) -> None:
        """40,000 oscillators that are pushed from t = 7.5 on: none fails."""
        folder = self.solve("switch_in_time")
        status = numpy.load(os.path.join(folder, "status.npy"))
        error = numpy.load(os.path.join(folder, "x.error.npy"))
        self.assertEqual(numpy.count_nonzero(status == FAILED), 0)
        self.assertTrue(numpy.isfinite(error).all())

    def test_reason(self) -> None:
        """What cannot be solved says why."""
        job = {"equations": "z'' = -z^3*sqrt(1 - q*t)", "start": {"z": 1, "z'": 0}, "t": 30,
               "grid": {"q": [0, 0.5]}, "output": {"x": "z(30)"}}
        said = self.client("run", self.write_job(job), broker=False, code=3).stderr
        self.assertIn("1 point failed; its values", said)
        self.assertIn("cannot be continued beyond t = 2", said)

    def test_chaos(self) -> None:
        """A run says at how many points values are noise, and not that of others."""
        job = {"equations": "z'' + 0.05*z' + (1 + h*cos(1.77*t))*sin(z) = 0", "start": {"z": 0.1, "z'": 0}, "t": 400,
               "grid": {"h": {"from": 0.1, "to": 0.9, "count": 5}}, "output": {"A": "z(400)", "B": "z(1)"}}
        said = self.client("run", self.write_job(job), broker=False).stderr
        unknown = numpy.count_nonzero(numpy.isinf(numpy.load(self.path("job/A.error.npy"))))
        self.assertGreater(unknown, 0)
        self.assertIn(f"the output A has an infinite error estimate at {unknown} grid point", said)
        self.assertNotIn("the output B", said)
        self.assertIn("cause: chaotic", said)
        first = numpy.argwhere(numpy.isinf(numpy.load(self.path("job/A.error.npy"))))[0]
        place = ", ".join(f"{name} = {numpy.load(self.path(f'job/{name}.npy'))[i]:g}" for name, i in zip(job["grid"], first, strict=True))
        self.assertIn(f"the first is at {place}", said)

    def test_an_infinite_error_without_chaos(self) -> None:
        job = {"equations": "x' = -x", "start": {"x": 1}, "t": 0.01, "output": {"L": "lyapunov(t > 0.00999)"}}
        said = self.client("run", self.write_job(job), broker=False).stderr
        self.assertIn("cause: the time window is too short for lyapunov (lengthen", said)


if __name__ == "__main__":
    unittest.main()
