"""Jobs with arrays on the command line: messages, folders, exports, figures and reuse."""

import json
import unittest
from pathlib import Path

import numpy as np
import xarray
from house import House
from numpy.testing import assert_allclose, assert_array_equal

RATES, G, TIMES = np.array([[1, 2, 3], [4, 5, 6]]) / 4, [1, 2, 3, 4], [0, 0.5, 1]
JOB = {
    "index": {"j": 2, "k": 3},
    "equations": "x[j,k]' = -g*c[j,k]*x[j,k]",
    "let": {"c": {"file": "c.csv"}},
    "start": {"x": 1},
    "t": TIMES,
    "grid": {"g": G},
    "output": {"x": "x", "F": "x(1)", "row[k]": "x[1,k]", "one": "x[0,0](1)"},
}
EXACT = np.exp(-np.einsum("g,jk,t->gjkt", G, RATES, TIMES))


class IndexedOutputs(House):
    def local(self, *words, code=0):
        return self.client(*words, code=code, broker=False)

    def solve(self, job):
        np.savetxt(self.path("c.csv"), RATES, delimiter=",")
        self.local("run", self.write_job(job), "-o", "out", "--full", "-j", "1")
        x = np.load(self.path("out/x.npy"))
        assert_allclose(x, EXACT, 1e-7)
        self.assertEqual(np.load(self.path("out/x.error.npy")).shape, EXACT.shape)
        return x

    def check_figures(self, *cases):
        for words, shown in cases:
            with self.subTest(words):
                plot = json.loads(self.local("plot", "out", *words.split(), "--json").stdout)
                self.assertEqual((plot["points"], plot["points_not_done"]), (shown.size, 0))
                assert_allclose([plot["least"], plot["greatest"]], [shown.min(), shown.max()])

    def test_exports(self):
        x = self.solve(JOB)
        Path(self.path("c.csv")).unlink()
        self.assertIn(JOB["equations"], self.local("check", "out/job.json").stdout)
        self.assertEqual(self.local("crosscheck", "out").stdout.count("agrees"), 4)
        self.assertIn("other indices", self.local("results", "out", code=2).stderr)
        self.local("results", "out", "-f", "x", "-f", "F", "-f", "one", "-o", "all.csv")
        rows = np.genfromtxt(self.path("all.csv"), delimiter=",", names=True).reshape(x.shape)
        self.assertEqual(rows.dtype.names, ("g", "j", "k", "t", "x", "F", "one"))
        assert_array_equal(rows["x"], x)
        assert_allclose([*rows[3, 1, 2, 1]], [4, 1, 2, 0.5, *x[3, 1, 2, 1:], x[3, 0, 0, 2]])
        self.local("results", "out", "g=2", "-o", "x.npy")
        assert_array_equal(np.load(self.path("x.npy")), x[1])
        self.local("results", "out", "-o", "all.nc")
        with xarray.open_dataset(self.path("all.nc")) as data:
            assert_array_equal(data["x"], x)
            assert_array_equal(data["row"].sel(k=2), x[:, 1, 2])
        self.assertIn('npy["x"], {4, 2, 3, 3}]', Path(self.path("out/load.wl")).read_text())
        with self.subTest("Octave"):
            script = (
                "run('out/load.m'); printf('%.17g ', data.x(4, 2, 1, 2), data.F(2, 1, 3), data.one)"
            )
            found = [float(word) for word in self.octave(script).split()]
            assert_allclose(found, [x[3, 1, 0, 1], x[1, 0, 2, 2], *x[:, 0, 0, 2]])

    def test_figures(self):
        x = self.solve(JOB)
        self.check_figures(
            ("", x[..., 2]),
            ("g=3 k=1", x[2, :, 1]),
            ("j=1 k=0", x[:, 1, 0]),
            ("-f F j=1", x[:, 1, :, 2]),
            ("-f F k=1", x[:, :, 1, 2]),
            ("-f row g=2 t=0.5", x[1, 1, :, 1]),
        )
        self.assertIn("from 0 to 1", self.local("plot", "out", "j=2", code=2).stderr)

    def test_the_page_shows_the_other_outputs(self):
        self.solve(JOB)
        done = self.local("explore", "job.json", "-o", "-")
        self.assertIn("omits x, F, row\n", done.stderr)
        self.assertIn('"one": "x[0,0](1)"', done.stdout)
        self.write_job(JOB | {"output": {"F": "x(1)"}})
        self.assertIn("indexed output", self.local("explore", "job.json", code=8).stderr)

    def test_arguments_that_name_an_array_or_an_index(self):
        self.solve(JOB)
        self.assertIn("c is an array", self.local("run", "job.json", "c=1,2", code=2).stderr)
        self.assertIn("index k", self.local("results", "out", "-f", "F", "k=1", code=2).stderr)

    def test_a_table_with_arrays(self):
        columns = {f"c[{j}, {k}]": [g * RATES[j, k] for g in G] for j, k in np.ndindex(2, 3)}
        x = self.solve(JOB | {"let": {"g": 1}, "grid": {}, "points": columns})
        text = self.local("results", "out", "-f", "one", "--format", "csv").stdout
        self.assertTrue(text.startswith('point,"c[0,0]","c[0,1]"'), text)
        self.local("results", "out", "-o", "all.nc")
        self.assertIn("c_1_2", Path(self.path("out/load.m")).read_text())
        self.check_figures(
            ("-f row point=2", x[2, 1]),
            ("-f F j=0", x[:, 0, :, 2]),
            ("-f F j=0 k=1", x[:, 0, 1, 2]),
        )

    def test_one_row_of_a_wide_table(self):
        w = np.arange(2048.0).reshape(2, 32, 32)
        header = ",".join(f"w[{j},{k}]" for j, k in np.ndindex(32, 32))
        np.savetxt(self.path("p.csv"), w.reshape(2, -1), delimiter=",", header=header)
        job = {"index": {"j": 32, "k": 32}, "equations": "x[j]' = sum(w[j,k], k)", "t": TIMES}
        self.write_job(job | {"start": {"x": 0}, "points": "p.csv", "output": "x(1)"})
        self.assertIn("2 rows, w 0 to 2047\n", self.local("run", "job.json", "-o", "out").stderr)
        self.check_figures(("point=1", w[1].sum(1)))
        for row, words in (0, ["job.json"]), (1, ["out", "point=1"]):
            self.local("curve", *words, "-o", "curve.csv")
            last = np.loadtxt(self.path("curve.csv"), delimiter=",", skiprows=1)[-1]
            assert_allclose(last[1:33], w[row].sum(1))

    def test_results_are_reused_only_for_the_same_array(self):
        self.solve(JOB)
        self.local("run", "job.json", "g=2,5", "--from", "out", "-o", "more", "--full")
        assert_allclose(np.load(self.path("more/x.npy")), [EXACT[1], EXACT[0] ** 5], 1e-6)
        np.savetxt(self.path("c.csv"), 2 * RATES)
        said = self.local("run", "job.json", "--from", "out", "-o", "other", code=8).stderr
        self.assertIn('differ in "let.c"', said)

    def test_a_wrong_subscript_has_its_line_and_column(self):
        text = '{"index": {"j": 5}, "output": "x",\n "equations": "x[j]\' = x[j + 1]"}'
        Path(self.path("job.json")).write_text(text)
        self.assertRegex(self.local("check", "job.json", code=8).stderr, r"2:24: .*for j = 4, x\[j")


if __name__ == "__main__":
    unittest.main()
