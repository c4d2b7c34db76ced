#!/usr/bin/env python3
"""Series: results with one more dimension, from a broker's workers as from `run`, and as text and
NetCDF."""

import json
import os
import resource
import subprocess
import unittest

import numpy
import peer
import xarray
from house import SLOW, House, driven, program, read_folder, until


class Series(House):
    def test_all_forms_have_all_times(self):
        job = driven(t={"from": 0, "to": 10, "count": 70}, tiles=[4, 2],
                     grid__q__count=8, grid__a__count=6,
                     output={"z": "z", "E": "z'^2/2 + z^2/2", "F": "1 + z(10)"})
        check = self.client("check", self.write_job(job), "--json", broker=False)
        self.assertEqual(json.loads(check.stdout)["memory_bytes"], 8 * 6 * 70 * 8)
        self.broker()
        self.worker(), self.worker()
        number = self.submit(job)
        self.client("run", self.write_job(job), "-o", "run", broker=False)
        until(lambda: self.status(number)["state"] == "done", "the job is done")
        there, here = self.results(number), read_folder(self.path("run"))
        names = {name for name in here if name.endswith(".npy")}
        self.assertLessEqual({"z.npy", "z.error.npy", "E.npy", "t.npy"}, names)
        for name in names:
            self.assertEqual(there[name], here[name], name)

        client = peer.Peer(self.endpoint)  # all z at one time, without the others
        pick = {"job": number, "file": "z.npy", "offset": 4096 + 8 * 7, "length": 8, "apart": 8 * 70, "count": 48}
        client.send(peer.REQUEST, peer.text("pick") + json.dumps(pick).encode(), 1)
        z = numpy.load(self.path("run/z.npy"))
        self.assertEqual(client.receive(kinds=(peer.PAGE,))[2][17:], z[..., 7].tobytes())

        self.client("verify", "run", broker=False)
        z, end, t, q, a = (numpy.load(self.path(f"run/{n}.npy")) for n in ("z", "F", "t", "q", "a"))
        self.assertEqual(z.shape, (8, 6, 70))
        numpy.testing.assert_allclose(z[..., -1] + 1, end, rtol=1e-8)
        self.client("results", str(number), "-o", "all.csv")
        with open(self.path("all.csv")) as f:
            self.assertEqual(f.readline(), "q,a,t,z,E,F\n")
            rows = numpy.loadtxt(f, delimiter=",").reshape(8, 6, 70, 6)
        self.assertTrue((rows[..., 3] == z).all() and (rows[3, 4, :, 2] == t).all())
        self.assertTrue((rows[..., 5] == end[..., None]).all())
        self.client("results", "run", "-o", "all.nc", broker=False)
        with xarray.open_dataset(self.path("all.nc")) as file:
            self.assertEqual(file["z"].dims, ("q", "a", "t"))
            self.assertTrue((file["z"].values == z).all())
            self.assertEqual(float(file["z"].sel(q=q[2], a=a[3], t=t[7])), z[2, 3, 7])

    def test_pictures_are_of_any_time(self):
        """Of two parameters, of one, and of a point over time; whatever is nearest to the words."""
        job = driven(t={"from": 0, "to": 10, "count": 11}, grid__q__count=3, grid__a__count=4,
                     output={"z": "z", "end": "z(10)"})
        self.client("run", self.write_job(job), "-o", "run", broker=False)
        z, end = numpy.load(self.path("run/z.npy")), numpy.load(self.path("run/end.npy"))
        for words, part in ((["t=6.1"], z[..., 6]), ([], z), (["--kind", "map"], z[..., 10]), (["q=2", "t=3"], z[1, :, 3]),
                            (["q=2"], z[1]), (["q=2", "a=4"], z[1, 2])):
            plot = json.loads(self.client("plot", "run", *words, "--json", broker=False).stdout)
            self.assertEqual((plot["points"], plot["least"], plot["greatest"]),
                             (part.size, part.min(), part.max()), words)
        both = self.client("plot", "run", "t=3", "-f", "z", "-f", "end", "--json", broker=False).stdout
        self.assertEqual(json.loads(both)["more"][0]["greatest"], end.max())

    def test_scripts_know_times_that_depend_on_axes(self):
        job = {"equations": "z'' = -Om^2*k*z", "start": {"z": 1, "z'": 0}, "t": {"from": 0, "to": "10/Om", "count": 3},
               "grid": {"k": [1, 2], "Om": [1, 2, 4]}, "output": ["z"]}
        self.client("run", self.write_job(job), "-o", "run", broker=False)
        with open(self.path("run/load.py")) as f:
            self.assertIn('data["t"][0, j, k]', f.readline())
        script = "run('run/load.m'); printf('%.17g ', size(data.t), data.t(1, 2, 3), data.z(2, 3, 2))"
        self.assertEqual([float(x) for x in self.octave(script).split()],
                         [1, 3, 3, 5, numpy.load(self.path("run/z.npy"))[1, 2, 1]])

    @unittest.skipIf(SLOW > 1, "sanitizers reserve more memory than may be had")
    def test_a_part_is_read_of_results_beyond_memory(self):
        """Files of 300 GB that are all hole."""
        job = driven(t={"from": 0, "to": 10, "count": 4096}, grid__q__count=300, output=["z"],
                     grid__a__count=30000, errors=False)
        os.mkdir(self.path("huge"))
        self.write_job(job, "huge/job.json")
        for name, shape, dtype in (("z", (300, 30000, 4096), float), ("status", (300, 30000), "u1")):
            numpy.lib.format.open_memmap(self.path(f"huge/{name}.npy"), "w+", dtype, shape)
        limits = resource.getrlimit(resource.RLIMIT_AS)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_AS, limits)
        resource.setrlimit(resource.RLIMIT_AS, (900 << 20, limits[1]))  # a row of the grid has 983 MB
        self.client("plot", "huge", "a=7", "-o", "part.png", broker=False)
        with subprocess.Popen([program("hillsweep"), "results", "huge", "--partial"], cwd=self.folder,
                              env=self.env, stdout=subprocess.PIPE) as results:
            self.assertEqual(results.stdout.readline(), b"0 -2 0 nan\n")
            results.stdout.close()
            self.assertEqual(results.wait(), 0)


if __name__ == "__main__":
    unittest.main()
