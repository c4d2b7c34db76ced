#!/usr/bin/env python3
"""One point over time through the command: against the outputs of a run at the same times, in every
form, from every place that a job can be in; and what is refused."""

import json
import os
import unittest

import numpy
import xarray
from house import House, driven, driven_by
from terminal import Terminal

TIMES = (0, 40, 111, 157, 200)
JOB = driven(grid__q={"from": 0, "to": 4, "count": 5}, grid__a={"from": -2, "to": 7, "count": 4},
             output={f"{name}{k}": f"{what}(t[{k}])" for name, what in (("z", "z"), ("dz", "z'")) for k in TIMES})
DUFFING = {"equations": "z'' = a*z^3 + q", "start": {"z": 1, "z'": 0}, "t": 10,
           "grid": {"q": [1], "a": [1, 2]}, "output": {"F": "z(0.5)"}}


class Curve(House):
    def curve(self, *args, broker=False):
        return json.loads(self.client("curve", *args, "--json", broker=broker).stdout)

    def test_as_a_run_has_it(self):
        job = self.write_job(JOB)
        self.client("run", job, "-o", "out", broker=False)
        axes = numpy.linspace(0, 4, 5), numpy.linspace(-2, 7, 4)
        for i, j in ((0, 0), (2, 1), (4, 3)):
            curve = self.curve(job, f"q={axes[0][i]}", f"a={axes[1][j]}")
            self.assertEqual(curve["at"], {"q": axes[0][i], "a": axes[1][j]})
            self.assertEqual(curve["t"], list(numpy.linspace(0, 10, 201)))
            for k in TIMES:
                for name, what in ("z", "z"), ("dz", "z'"):
                    value = numpy.load(self.path(f"out/{name}{k}.npy"))[i, j]
                    bound = numpy.load(self.path(f"out/{name}{k}.error.npy"))[i, j]
                    error = curve["errors"][what][k]
                    self.assertLess(error, 1e-8 * (1 + abs(value)))
                    self.assertLessEqual(abs(curve["variables"][what][k] - value), error + bound)

    def test_forms(self):
        job = self.write_job(JOB)
        point = job, "q=1.2", "a=3"
        want = self.curve(*point)
        errors = {f"{name}.error": x for name, x in want["errors"].items()}
        columns = {"t": want["t"]} | want["variables"] | errors
        rows = list(zip(*columns.values(), strict=True))
        text = self.client("curve", *point, broker=False).stdout
        self.assertEqual([tuple(map(float, line.split())) for line in text.splitlines()], rows)
        self.client("curve", *point, "-o", "z.csv", broker=False)
        with open(self.path("z.csv")) as f:
            head, *lines = f.read().splitlines()
        self.assertEqual(head, "t,y,y',z,z',y.error,y'.error,z.error,z'.error")
        self.assertEqual([tuple(map(float, line.split(","))) for line in lines], rows)
        self.assertEqual(self.curve(*point, "-o", "z.json"), {"file": "z.json", "times": 201})
        with open(self.path("z.json")) as f:
            self.assertEqual(json.load(f), want)
        self.client("curve", *point, "-o", "z.nc", broker=False)
        with xarray.open_dataset(self.path("z.nc")) as data:
            for name, values in columns.items():
                self.assertEqual([float(x) for x in data[name].values], values)
            self.assertEqual((data.z.q, data.z.a), (1.2, 3))
            self.assertEqual(json.loads(data.attrs["job"])["grid"]["q"]["to"], 4)
        self.assertIn("to standard output or to a pipe", self.client("curve", *point, "--format", "nc", broker=False, code=2).stderr)
        for name, start in (("z.png", b"\x89PNG"), ("z.svg", b"<?xml"), ("z.pdf", b"%PDF")):
            self.client("curve", *point, "-o", name, broker=False)
            with open(self.path(name), "rb") as f:
                self.assertEqual(f.read(len(start)), start)

    def test_smoothly_where_only_the_ends_are_given(self):
        """As many times as the turns need: a cubic through two neighbours finds what is between."""
        for frequency, least in ((1, 1001), (40, 4001)):
            job = self.write_job({"equations": f"z'' = -{frequency}^2*z", "start": {"z": 1, "z'": 0}, "t": 10,
                                  "output": {"F": "z(10)"}})
            curve = self.curve(job)
            self.assertEqual(len(curve["t"]), least)
            self.assertEqual((curve["t"][0], curve["t"][-1]), (0, 10))
            wrong = numpy.cos(frequency * numpy.array(curve["t"])) - curve["variables"]["z"]
            self.assertTrue((abs(wrong) <= numpy.array(curve["errors"]["z"]) + 1e-15 * frequency * 10).all())

    def test_as_many_periods_as_a_table_covers(self):
        for periods, outside, end in ((1, "error", 2), (3, "error", 6), (1, "constant", 24)):
            table = {"breakpoints": list(range(2 * periods + 1)), "coefficients": [1, -1] * periods, "outside": outside}
            job = {"equations": "x'' + (3 + W(t))*x = 0", "period": 2, "data": {"W": table}, "output": ["mu"]}
            self.assertEqual(self.curve(self.write_job(job))["t"][-1], end)

    def test_up_to_a_failure(self):
        job = self.write_job({"equations": "x' = x^2", "start": {"x": 1}, "t": 3, "output": ["x"]})
        p = self.client("curve", job, broker=False, code=3)
        self.assertIn("cannot be continued beyond t = 1", p.stderr)
        t, x, _ = numpy.array([line.split() for line in p.stdout.splitlines()], dtype=float).reshape(-1, 3).T
        self.assertEqual(len(t), 1001)
        numpy.testing.assert_allclose(x, numpy.where(t < 1, 1 / (1 - t), numpy.nan), rtol=1e-5)
        self.client("curve", job, "-o", "x.png", broker=False, code=3)
        self.assertTrue(os.path.exists(self.path("x.png")))

    def test_places_and_first_values(self):
        job = self.write_job(JOB)
        want = self.client("curve", job, "q=1", broker=False)
        self.assertIn("you did not give a value for every parameter; using a = -2\n", want.stderr)
        self.assertEqual(want.stdout, self.client("curve", job, "a=-2", "q=1", broker=False).stdout)
        with open(job) as f:
            piped = self.client("curve", "-", "q=1", broker=False, stdin=f).stdout
        self.assertEqual(piped, want.stdout)
        self.broker()
        self.submit(JOB)
        self.assertEqual(self.client("curve", "last", "q=1").stdout, want.stdout)

    def test_on_a_terminal(self):
        job = self.write_job(JOB)
        for locale, sign in (("C.UTF-8", "\u2809"), ("C", "*")):
            env = dict(self.env, TERM="xterm", LC_ALL=locale)
            t = Terminal([self.command()[0], "curve", job, "q=1.2", "a=3", "--variable", "z"], env, self.folder)
            self.assertEqual(t.finish(), 0)
            rows = t.screen.display
            self.assertIn("z(t) at q = 1.2, a = 3", rows[0])
            self.assertIn(sign, t.text())
            self.assertRegex(t.text(), r"\n +0 +2 +4 +6 +8 +10$")

    def test_refused(self):
        job = self.write_job(JOB)
        sampled = self.write_job(driven_by({"x": [0, 6, 12], "values": [0, 1, 0]}), "sampled.json")
        blows_up = self.write_job(DUFFING, "duffing.json")
        for code, words, *args in (
                (2, 'no parameter "p"', job, "p=1"), (2, "q must be a number", job, "q=much"),
                (2, "q must be a number", job, "q"), (2, "q is given twice", job, "q=1", "q=2"),
                (2, "(t = -1) is out of order", job, "--t", "-1:5:7"),
                (3, "outside its time range", sampled, "--t", "0:50:2"),
                (3, "changes too fast", job, "q=1e300"),
                (3, "cannot be continued beyond t = 1.5", blows_up)):
            with self.subTest(words):
                p = self.client("curve", *args, "--json", broker=False, code=code)
                self.assertEqual(p.stdout, "")
                error = json.loads(p.stderr)
                self.assertIn(words, error["message"])
                self.assertTrue(error["hint"] or "twice" in words)
        self.assertEqual(len(self.curve(blows_up, "--t", "0:1:5")["t"]), 5)

    def draw(self, folder, *args):
        self.client("plot", folder, "-o", "chart.svg", *args, broker=False)
        with open(self.path("chart.svg")) as f:
            return f.read()

    def test_a_sweep_of_one_parameter_is_a_curve(self):
        """Its picture has a line and no image of coloured points; each name of one's own is in it."""
        for name, count in (("one", 1), ("two", 9)):
            job = driven(grid__q__count=count, grid__a__count=50)
            self.client("run", self.write_job(job), "-o", name, broker=False)
            picture = self.draw(name)
            self.assertEqual("<image" in picture, count > 1)
            for option in ("--title", "--xlabel", "--ylabel"):
                self.assertNotEqual(self.draw(name, option, "of one's own"), picture)


if __name__ == "__main__":
    unittest.main()
