#!/usr/bin/env python3
"""Jobs whose axes have names of their own: files, exports, scripts, charts, edges of stability, and
what programs are told."""

import json
import runpy
import unittest

import numpy
from house import House

# Damped, and driven at a frequency that is an axis itself. The longest axes are k and eps.
JOB = {
    "name": "three axes",
    "let": {"T": "2*pi/Om"},
    "equations": "z'' + 0.1*z' + (k^2 + eps*cos(Om*t))*z = 0",
    "start": {"z": 1, "z'": 0},
    "period": "T",
    "grid": {"k": {"from": 0.5, "to": 1.5, "count": 31},
             "Om": [1.5, 2, 2.5],
             "eps": {"from": 0, "to": 1, "count": 21}},
    "output": {"mu": "mu", "end": "z(2*T) + 0*eps"},
}
SHAPE = (31, 3, 21)


class Axes(House):
    def run_job(self, job):
        self.client("run", self.write_job(job), "-o", "out", broker=False)
        return {name: numpy.load(self.path(f"out/{name}.npy"))
                for name in [*job["grid"], *job["output"], "status"]}

    def test_values_belong_to_their_axes(self):
        data = self.run_job(JOB)
        self.assertEqual(data["mu"].shape, SHAPE)
        self.assertTrue((data["status"] == 1).all())
        # The same point as a job of q and a.
        for i, j, k in (3, 0, 20), (17, 1, 9), (30, 2, 0):
            om, eps, a = data["Om"][j], data["eps"][k], data["k"][i] ** 2
            alone = {"equations": f"z'' + 0.1*z' + (a + q*cos({om}*t))*z = 0", "start": JOB["start"],
                     "grid": {"q": [float(eps)], "a": [float(a)]},
                     "output": {"mu": "mu", "end": f"z(4*pi/{om})"}}
            self.client("run", self.write_job(alone, "alone.json"), "-o", f"{i}", broker=False)
            for name in "mu", "end":
                want = numpy.load(self.path(f"{i}/{name}.npy"))[0, 0]
                self.assertAlmostEqual(data[name][i, j, k], want, delta=1e-8, msg=(name, i, j, k))

    def test_load_m_has_ascii_fields(self):
        job = {"equations": "x' = Ω + Omega + я", "start": {"x": 0}, "t": [0, 1, 2.5],
               "points": {"я": [0, 100]}, "grid": {"Ω": [1, 2, 3], "Omega": [10, 20]},
               "output": {"ξ1": "x(1)", "ξ": "x", "ψ": "section(x, 1, 2)"}}
        self.client("run", self.write_job(job), "--full", "-o", "out", broker=False)
        script = ("run('out/load.m'); printf('%g ', data.u044F(2), data.Omega_2(3), data.Omega(1), "
                  "data.xi1(2, 3, 1), data.xi(2, 3, 1, 3), data.psi(2, 3, 1, 2), data.('Ω')(3))")
        self.assertEqual(self.octave(script).split(), ["100", "3", "10", "113", "282.5", "226", "3"])
        with open(self.path("out/load.m")) as f:
            self.assertIn("data.Omega_2(j)", f.readline())

    def test_every_form_has_all_axes(self):
        data = self.run_job(JOB)
        places = numpy.stack(numpy.meshgrid(data["k"], data["Om"], data["eps"], indexing="ij"), -1)
        rows = numpy.column_stack([places.reshape(-1, 3), data["mu"].reshape(-1),
                                   data["end"].reshape(-1)])
        self.client("results", "out", "-o", "all.csv", broker=False)
        with open(self.path("all.csv")) as f:
            self.assertEqual(f.readline(), "k,Om,eps,mu,end\n")
            self.assertTrue((numpy.loadtxt(f, delimiter=",") == rows).all())
        loaded = runpy.run_path(self.path("out/load.py"))["data"]
        self.assertTrue((loaded["mu"] == data["mu"]).all())
        script = ("run('out/load.m'); printf('%.17g ', size(data.mu), data.mu(4, 2, 9), "
                  "data.eps(9))")
        with self.subTest("load.m"):
            self.assertEqual([float(x) for x in self.octave(script).split()],
                             [*SHAPE, data["mu"][3, 1, 8], data["eps"][8]])
        self.client("results", "out", "-o", "all.nc", broker=False)
        import xarray
        with xarray.open_dataset(self.path("all.nc")) as file:
            self.assertEqual(file["mu"].dims, ("k", "Om", "eps"))
            self.assertTrue((file["mu"].values == data["mu"]).all())
            self.assertTrue((file["Om"].values == data["Om"]).all())

    def test_programs_are_told_names_and_counts(self):
        path = self.write_job(JOB)
        for words in ["check", path], ["run", path, "-o", "out"], ["run", path, "-o", "out"]:
            said = json.loads(self.client(*words, "--json", broker=False).stdout)
            self.assertEqual((said["axes"], said["shape"]), (["k", "Om", "eps"], list(SHAPE)))

    def test_a_chart_shows_two_of_them_in_each_panel(self):
        data = self.run_job(JOB)
        self.assertIn("you did not give a value for every parameter; using Om = 1.5",
                      self.client("plot", "out", "--size", "300x200", broker=False).stderr)
        for words, part in (([], data["mu"]),
                            (["Om=2"], data["mu"][:, 1, :]),
                            (["eps=1"], data["mu"][:, :, 20]),
                            (["k=1", "Om=2.4"], data["mu"][15, 2, :])):
            said = json.loads(self.client("plot", "out", *words, "--json", broker=False).stdout)
            self.assertEqual((said["least"], said["greatest"]), (part.min(), part.max()), words)
            self.assertEqual(said["points"], part.size)
        self.assertIn("the job has no parameter \"q\"",
                      self.client("plot", "out", "q=1", broker=False, code=2).stderr)
        self.assertIn("there is no chart to draw, because no parameter varies",
                      self.client("plot", "out", "k=1", "Om=2", "eps=0", broker=False, code=2).stderr)

    def test_edges_go_along_any_axis(self):
        path = self.write_job(JOB)
        said = json.loads(self.client("boundaries", path, "Om=1.8:2.4:4", "eps=1", "--json",
                                      broker=False).stdout)
        self.assertEqual(said["axes"], ["Om", "k"])
        edges = {c["name"]: c["pieces"][0] for c in said["curves"]}
        # mu changes its sign there.
        for name, inwards in ("lower_1", 1), ("upper_1", -1):
            for om, k in zip(edges[name]["q"], edges[name]["a"], strict=False):
                job = dict(JOB, grid={"Om": [om], "eps": [1], "k": [k - 1e-6 * inwards,
                                                                   k + 1e-6 * inwards]})
                self.client("run", self.write_job(job, "edge.json"), "-o", f"{name}{om}",
                            broker=False)
                outside, inside = numpy.load(self.path(f"{name}{om}/mu.npy"))[0, 0]
                self.assertTrue(outside < 0 < inside, (name, om, k, outside, inside))

    def test_a_page_needs_a_parameter(self):
        job = {"equations": "z'' = -z", "start": JOB["start"], "t": 3, "output": {"z": "z(3)"}}
        said = self.client("explore", self.write_job(job), "--no-open", broker=False, code=8).stderr
        self.assertIn("grid: the page needs a parameter to vary, but the job has none", said)


if __name__ == "__main__":
    unittest.main()
