#!/usr/bin/env python3
"""The stored bytes do not depend on who computed them: instruction sets, number of threads and workers,
leases, compilers, and glibc's variants of sin and exp.

HILLSWEEP_OTHER_BIN names the programs of another build (of another compiler) to compare with; tests/run
sets it when it has built both."""

import hashlib
import os
import subprocess
import unittest

import numpy as np
from house import BIN, SLOW, House, driven, driven_by, read_folder

ISAS = ("portable", "avx2", "avx512")  # one that the processor lacks becomes the best it has
OTHER = os.environ.get("HILLSWEEP_OTHER_BIN", "")
HIDDEN = {"GLIBC_TUNABLES": "glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2,-AVX512F,-AVX512DQ"}


def sample(function, end, count):
    """Returns an entry of "data": a cubic spline through values of the function."""
    t = np.linspace(0, end, count)
    return {"x": t.tolist(), "values": function(t).tolist()}


OUTPUTS = {"F": "1 + z(t[157])", "G": "z'(3)*z(7)", "L": "lnabs(z(9.99))"}
GRID = dict(grid__q__count=77, grid__a__count=130, tiles=[5, 4])
JOBS = {
    "exact": driven(tolerance=1e-11, output=dict(OUTPUTS, X="max(abs(z))", N="first(z > 1.1)"), **GRID),
    "cspline": driven_by(sample(lambda t: np.cos(t) ** 2 + np.sin(t), 12, 301), output=OUTPUTS, **GRID),
    "long": driven(t__to=45, tolerance=1e-12, output={"F": "1 + z(t[200])"}, **GRID),
    "series": driven_by(sample(np.cos, 12, 301), tiles=[3, 2], output={"z": "z", "E": "z^2 + z'^2"},
                        grid={"q": {"from": 0, "to": 4, "count": 15}, "a": {"from": -2, "to": 7, "count": 22}}),
    "fine": driven(tiles=[7, 5], output={"F": "1 + z(t[157])", "G": "z'(3)"}, grid__q__count=330, grid__a__count=490),
    "groups": {"equations": "z'' + 0.05*z' + (a + q*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}, "t": 12,
               "output": {"rate": "mu", "top": "max(abs(z))"}, "tiles": [3, 2],
               "grid": {"q": {"from": 0, "to": 4, "count": 15}, "a": {"from": -2, "to": 7, "count": 22}}},
    # The threads of the phase function share the fits of runs of knots, which they make on demand.
    "fast": driven_by(sample(np.cos, 12, 3001), tiles=[6, 2], output={"F": "z(9)"},
                      grid={"q": {"from": 0, "to": 9e4, "count": 12}, "a": {"from": 1e5, "to": 1e8, "count": 16}}),
}

# For Runge-Kutta steps, with dense output.
NETWORK = {"equations": [f"x{j}' = k*tanh(x{(j + 1) % 40}) - sin(x{j}) + (t > k)/(1 + exp(x{j}))" for j in range(40)],
           "start": {f"x{j}": j % 7 - 3 for j in range(40)}, "t": {"from": 0, "to": 8, "count": 20}, "tolerance": 1e-6,
           "grid": {"k": {"from": 0.1, "to": 2, "count": 21}},
           "output": {"F": "x0", "G": "max(hypot(x1, x2) + log(1 + x3^2))"}}

ROUGH_NETWORK = dict(
    NETWORK, equations=[f"{x} + max(x{(j + 2) % 40}, 0)/4 - (x{(j + 3) % 40} > 1)/9" for j, x in enumerate(NETWORK["equations"])],
    events={"e": {"when": "x0 > 0.3*k", "set": {"x0": "x0 - 1"}}}, output={"F": "x0", "G": "mean(abs(x1))", "L": "lyapunov"})

# Interpolated with a bound. They have several cells.
LINEAR = {"equations": ["y'' + (1 + 0.3*cos(1.7*t))*y = 0", "z'' + a*(1 + q*y)*z = 0"], "start": {"y": 1, "y'": 0, "z": 1, "z'": 0},
          "t": 3, "grid": {"q": {"from": 0, "to": 0.6, "count": 200}, "a": {"from": -2, "to": 7, "count": 300}}, "tiles": [5, 3],
          "output": {"F": "z(3) + y(3)", "G": "log(mean(z^2))"}}
FLOQUET = {"equations": ["x'' + x'/20 + (a + q*cos(t))*x = (y - x)/3", "y'' + 2*y = (x - y)/3"], "output": {"F": "mu"},
           "grid": LINEAR["grid"], "tiles": [5, 3]}
MAPS = {"equations": "x'' + d*x' + w^2*x = sin(t + t^2/60)", "start": {"x": 0, "x'": 0}, "t": 60, "tiles": [5, 3],
        "grid": {"d": {"from": 0.02, "to": 0.3, "count": 110}, "w": {"from": 1, "to": 4, "count": 170}},
        "output": {"F": "x(end)", "G": "rms(x)", "H": "max(abs(x))"}}

# Instruction set and threads; jobs and ways of solving.
WAYS = (("portable", 1), ("avx2", 2), ("avx512", 1), ("avx512", 2)) if SLOW == 1 else (("portable", 2),)
CASES = (("exact", "auto"), ("cspline", "auto"), ("long", "auto"),
         ("fast", "auto"), ("fine", "auto"))


def results_of(folder):
    """SHA-256 of every result file. Of a record in tiles.crc (broker/results/tile.h) what tells of the tile, not
    when it was committed."""
    files = read_folder(folder)
    records = files.pop("tiles.crc")
    files["tiles.crc"] = b"".join(records[i:i + 24] for i in range(0, len(records), 32))
    return {name: hashlib.sha256(data).hexdigest() for name, data in files.items()}


class Runs(House):
    count = 0

    def run_job(self, job, threads=1, env=None, programs=BIN):
        """The results of a run of its own."""
        self.count += 1
        out = self.path(f"out{self.count}")
        p = subprocess.run([os.path.join(programs, "hillsweep"), "run", self.write_job(job), "-o", out,
                            "--full", "-j", str(threads)], capture_output=True, text=True,
                           stdin=subprocess.DEVNULL, cwd=self.folder, timeout=60 * SLOW,
                           env=dict(self.env, **(env or {}), PATH=programs + ":" + os.environ["PATH"]))
        self.assertEqual(p.returncode, 0, p.stderr)
        return results_of(out)


class Bits(Runs):
    def test_instruction_sets_and_threads(self):
        for name, method in CASES:
            job = dict(JOBS[name], solver=method)
            first = self.run_job(job)
            self.assertIn("F.npy", first)
            for isa, threads in WAYS:
                with self.subTest(name, solver=method, isa=isa, threads=threads):
                    self.assertEqual(self.run_job(job, threads, {"HILLSWEEP_ISA": isa}), first)

    def test_a_network(self):
        for job in NETWORK, ROUGH_NETWORK:
            self.assertIn("Runge-Kutta", self.client("check", self.write_job(job), "--json", broker=False).stdout)
            first = self.run_job(job)
            for isa, threads in WAYS:
                self.assertEqual(self.run_job(job, threads, {"HILLSWEEP_ISA": isa}), first)

    def test_interpolated_charts(self):
        self.assertIn("interpolation with a bound", self.client("check", self.write_job(LINEAR), "--json", broker=False).stdout)
        self.assertIn("composed transition maps", self.client("check", self.write_job(MAPS), "--json", broker=False).stdout)
        for job in LINEAR, FLOQUET, MAPS:
            first = self.run_job(job)
            for isa, threads in WAYS:
                self.assertEqual(self.run_job(job, threads, {"HILLSWEEP_ISA": isa}), first)

    def test_workers_and_leases(self):
        """A fresh worker's first lease is a tile for each thread; a slow one's stay so, a fast one gets all
        that is left at once."""
        job = JOBS["long"]
        first = self.run_job(job)
        self.broker()
        for workers, limit in ((1, "100%"), (2, "100%"), (2, "10%")):
            with self.subTest(workers=workers, limit=limit):
                crew = [self.worker("--limit", limit, threads=k + 1) for k in range(workers)]
                number = self.submit(job)
                self.client("wait", number, "--timeout", "60s")
                self.assertEqual(results_of(os.path.join(self.data, "jobs", number)), first)
                for p in crew:
                    self.kill(p)

    @unittest.skipUnless(OTHER, "HILLSWEEP_OTHER_BIN names no other build")
    def test_another_compiler(self):
        for name, method in CASES:
            with self.subTest(name, solver=method):
                job = dict(JOBS[name], solver=method)
                self.assertEqual(self.run_job(job, programs=OTHER), self.run_job(job))
        self.assertEqual(self.run_job(NETWORK, programs=OTHER), self.run_job(NETWORK))


@unittest.skipIf(SLOW > 1, "libm is the same in every build")
class Libm(Runs):
    def test_variants_of_libm(self):
        job = driven(let__w="y + exp(sin(3*t))^0.3*tanh(cos(7*t))", t__to=45, solver="point", tolerance=1e-11,
                     output={"F": "exp(z(t[200])/100)*log(2 + q)"}, grid__q__count=30, grid__a__count=60)
        self.assertEqual(self.run_job(job, env=HIDDEN), self.run_job(job))


if __name__ == "__main__":
    unittest.main()
