#!/usr/bin/env python3
"""Everyday commands: a starter job, parameters as arguments, parts of results, and their errors."""

import io
import json
import unittest
from pathlib import Path

import numpy as np
from house import House, program, until
from terminal import Terminal

LINE = {
    "equations": "x' = q",
    "let": {"c": 0.1 + 0.2},  # needs 17 digits
    "start": {"x": "a + c"},
    "t": [0, 1, 2],
    "grid": {"q": [0, 1, 2], "a": {"from": 1, "to": 1000, "count": 4, "scale": "log"}},
    "output": {"F": "x(2)"},
}


class Commands(House):
    def local(self, *args, code=0):
        return self.client(*args, code=code, broker=False)

    def answer(self, *args):
        return json.loads(self.local(*args, "--json").stdout)

    def solve(self, *args, code=0, **changes):
        return self.local("run", self.write_job(LINE | changes), "--force", *args, code=code)

    def stored(self, name):
        return np.load(self.path(f"job/{name}.npy"))


class Jobs(Commands):
    def test_the_starter_job_runs(self):
        self.local("new", "job.json")
        self.assertEqual(self.local("new", "-").stdout, Path(self.path("job.json")).read_text())
        self.local("run", "job.json", "q=1", "a=1", "c=0")
        self.assertAlmostEqual(self.stored("mu").item(), 0.453454, 6)

    def test_new_overwrites_nothing(self):
        mine = Path(self.write_job("mine"))
        Path(self.path("link.json")).symlink_to("absent.json")
        for name in "job.json", "link.json":
            self.assertIn("already exists", self.local("new", name, code=2).stderr)
        self.assertEqual(mine.read_text(), "mine")
        self.assertIn("cannot create", self.local("new", "no/job.json", code=11).stderr)

    def test_arguments_replace_axes(self):
        self.solve("q=-1:2*pi:50", "a=1:16:3", tiles=[3, 4])
        np.testing.assert_array_equal(self.stored("q"), np.linspace(-1, 2 * np.pi, 50))
        expected = 2 * self.stored("q")[:, None] + [1, 4, 16] + 0.3
        np.testing.assert_allclose(self.stored("F"), expected)
        stored = json.loads(Path(self.path("job/job.json")).read_text())
        self.assertEqual(float(stored["let"]["c"]), LINE["let"]["c"])

    def test_a_constant_becomes_an_axis(self):
        self.write_job("\ufeff" + json.dumps(LINE))
        self.local("run", "job.json", "c=5,7", "q=1", "a=1")
        np.testing.assert_allclose(self.stored("F"), [[[8, 10]]])
        self.assertIn("run job.json c=5,7", self.local("check", "job.json", "c=5,7").stderr)

    def test_wrong_arguments_keep_the_results(self):
        self.solve()
        for arguments, code, message in (
            ("p=1", 2, "are: q, a, c"),
            ("q=0:5", 2, "FROM:TO:COUNT"),
            ("q=1,,2", 2, "not a valid range"),
            ("q=", 2, "not a valid range"),
            ("q=1 q=2", 2, "given twice"),
            ("other.json", 2, "unexpected argument"),
            ("q=0:5:0.1", 8, "grid.q.count"),
            ("c=none", 8, "none"),
        ):
            with self.subTest(arguments):
                self.assertIn(message, self.solve(*arguments.split(), code=code).stderr)
        self.assertEqual(self.stored("F").shape, (3, 4))

    def test_parameters_at_a_broker(self):
        self.broker()
        self.start(program("hillsweep-worker"), "--broker", self.endpoint, "--full", "-j", "3")
        self.client("submit", self.write_job(LINE), "q=0:5:6", "c=0", "--wait")
        table = np.loadtxt(io.StringIO(self.client("results", "last", "a=10").stdout))
        np.testing.assert_allclose(table, [[q, 10, 2 * q + 10] for q in range(6)])
        workers = json.loads(self.client("workers", "--json").stdout)["workers"]
        self.assertEqual(workers[0]["threads"], 3)

    def test_other_spellings_of_options(self):
        self.assertIn("1024", self.solve("--threads", "0", code=2).stderr)
        self.solve("--threads=1")
        self.assertEqual(self.answer("plot", "job", "--colors", "cividis")["colours"], "cividis")

    def test_one_output_needs_no_list(self):
        self.solve(equations="x' = q*x", output="mu")
        np.testing.assert_allclose(self.stored("mu")[:, 0], [0, 1, 2], atol=1e-9)
        self.solve(output="x(1) - x(0)")
        np.testing.assert_allclose(self.stored("F")[:, 0], [0, 1, 2], atol=1e-9)
        self.assertIn("unknown", self.solve(output="y(1)", code=8).stderr)

    def test_missing_equations_are_named(self):
        job = self.write_job({"grid": {"k": [1]}, "output": ["mu"]})
        self.assertIn('"equations"', self.local("check", job, code=8).stderr)

    def test_check_gives_details_only_on_request(self):
        duffing = {"equations": "x'' + a*x + q*x^3 = 0", "start": {"x": 1, "x'": 0}}
        job = self.write_job(LINE | duffing | {"output": "lyapunov"})
        brief, verbose = self.local("check", job), self.local("check", job, "--verbose")
        for detail in "Ethernet", "broker", "tiles", "memory", "because the equation is nonlinear":
            self.assertNotIn(detail, brief.stdout + brief.stderr)
            self.assertIn(detail, verbose.stdout)


class Folders(Commands):
    def test_status_of_a_folder(self):
        self.solve(equations="x' = q*x^2", code=3)
        self.assertIn("done, 12 of 12 points, 8 failed", self.local("status", "./job").stdout)
        self.assertIn("q = 1", self.answer("status", "job/")["first_failure"])
        self.assertIn("./job", self.local("status", "job", "--connect-timeout=50ms", code=7).stderr)

    def test_status_of_an_interrupted_run(self):
        job = self.write_job(LINE | {"equations": "x' = sin(q*x + t)", "t": 1000})
        run = self.start(program("hillsweep"), "run", job, "q=1:2:1000000", "--limit", "1%")
        until(Path(self.path("job/job.json")).exists, "the folder has its job")
        ask = ("status", "./job", "--connect-timeout=50ms")
        until(lambda: "running" in self.local(*ask, code=None).stdout, "the run is seen")
        run.terminate()
        run.wait()
        status = self.answer(*ask)
        self.assertEqual(status["state"], "paused")
        self.assertEqual(status["points_done"], np.count_nonzero(self.stored("status")))

    def test_explore_a_folder(self):
        self.solve(name="stored line")
        Path(self.path("job.json")).unlink()
        made = self.local("explore", "job/", "--no-open", code=None)
        if "built without support for web pages" in made.stderr:
            self.skipTest(made.stderr.strip())
        self.assertIn("stored line", Path(self.path("job.html")).read_text())

    def test_results_at_one_point(self):
        self.solve()
        said = self.local("results", "job", "q=1", "a=9", "-fF", "-fF.error", "--format=csv")
        header, row = said.stdout.splitlines()
        self.assertEqual(header, "q,a,F,F.error")
        expected = [1, 10, self.stored("F")[1, 1], self.stored("F.error")[1, 1]]
        self.assertEqual([float(cell) for cell in row.split(",")], expected)
        self.assertIn("nearest grid value, 10", said.stderr)
        self.assertIn("no parameter", self.local("results", "job", "p=1", code=2).stderr)
        self.assertEqual(self.answer("results", "job", "q=1.csv")["file"], "q=1.csv")

    def test_results_of_a_part_of_the_grid(self):
        self.solve("c=5,7", output={"F": "x(2)", "x": "x"})
        for arguments, index in (
            ("q=2", np.s_[2]),
            ("a=10", np.s_[:, 1]),
            ("c=7 q=1", np.s_[1, :, 1]),
            ("q=1 a=100 c=5", np.s_[1, 2, 0]),
        ):
            for field in "F", "x", "x.error":
                with self.subTest(arguments, field=field):
                    self.local("results", "job", *arguments.split(), "-f", field, "-o", "part.npy")
                    part = np.load(self.path("part.npy"))
                    self.assertEqual(part.tolist(), self.stored(field)[index].tolist())
        blocks = self.local("results", "job", "c=5", "-fF", "--format=dat").stdout.split("\n\n")
        self.assertEqual([len(block.splitlines()) for block in blocks], [4, 4, 4, 0])


class Figures(Commands):
    def screen(self, command):
        terminal = Terminal(command, self.env | {"TERM": "xterm", "LC_ALL": "C"}, self.folder)
        terminal.finish()
        self.assertEqual(terminal.code, 0, terminal.text())
        return terminal.text()

    def test_errors_are_mapped(self):
        self.solve(equations="x' = (q + 1)*cos(t)^2*x", output="mu")
        answer = self.answer("plot", "job", "-f", "mu.error")
        self.assertEqual((answer["field"], answer["colours"]), ("mu.error", "viridis"))
        self.assertEqual(answer["greatest"], self.stored("mu.error").max())
        self.assertEqual(answer["scale"], "log")
        self.solve(errors=False)
        self.assertIn("no stored errors", self.local("plot", "job", "-fF.error", code=2).stderr)

    def test_the_trace_shows_stability_only_without_damping(self):
        mathieu = {"equations": "x'' + c*x' + (a + q*cos(2*t))*x = 0", "start": {"x": 1, "x'": 0}}
        for damping in 0, 0.5:
            self.solve(f"c={damping}", **mathieu, output="trace")
            self.assertEqual(self.answer("plot", "job")["colours"] == "stability", damping == 0)

    def test_a_curve_is_linear_and_shows_the_variable_of_the_output(self):
        growth = {"equations": ["y' = 0", "x' = 20*x"], "start": {"y": 1, "x": 1}, "t": 2, "grid": {}}
        command = [program("hillsweep"), "curve", self.write_job(LINE | growth)]
        for options, is_flat in ([], True), (["--log"], False):
            text = self.screen(command + options)
            self.assertIn("x(t)", text)
            self.assertEqual(max(line.count("*") for line in text.splitlines()) > 50, is_flat)

    def test_watch_draws_a_section_as_a_bifurcation_diagram(self):
        job = {
            "equations": "x'' = -x",
            "start": {"x": "r", "x'": 0},
            "t": 13,
            "grid": {"r": {"from": 0.01, "to": 1, "count": 1100}},
            "output": {"turns": "section(x, x*x' < 0, 40)"},  # r and -r in turn
        }
        self.broker()
        self.worker()
        text = self.screen(self.command("watch", self.submit(job)))
        self.assertEqual(text.count("turns against r"), 1)
        ends = np.array([line.rindex("*") for line in text.splitlines() if "*" in line])
        distance_from_middle = abs(np.linspace(-1, 1, len(ends)))
        self.assertGreater(np.corrcoef(ends, distance_from_middle)[0, 1], 0.98)


if __name__ == "__main__":
    unittest.main()
