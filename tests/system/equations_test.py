#!/usr/bin/env python3
"""Jobs with "equations" through the commands: run, check, curve, exports and figures."""

import json
import runpy
import unittest

import jsonschema
import numpy as np
import pixels
import xarray
from house import House
from json_test import CLOSED

# x = cos(w t + Ω), so that all results are known. An axis may be called w.
ROTATION = {
    "equations": "x'' + w^2*x = 0",
    "start": {"x": "cos(Ω)", "x'": "-w*sin(Ω)"},
    "t": {"from": 0, "to": -20, "count": 5000},
    "grid": {"Ω": [0, 0.5], "w": [1, 2, 3]},
    "output": {"x": "x", "φ": "x'(-1)"},
}
DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": [0, 1, 2], "grid": {"k": [1, 2]}, "output": ["x"]}
UNCERTAIN = DECAY | {
    "equations": "x' = -k*W(t)*x^2",
    "data": {"W": {"breakpoints": [0, 2], "coefficients": [1], "error": [1e-3]}},
}
SECTIONS = {
    "equations": "x'' + x = 0",
    "start": {"x": "r", "x'": 0},
    "period": "2*pi",
    "t": 40,
    "grid": {"r": {"from": 1, "to": 2, "count": 200}},
    "output": {"top": "section(x, x' < 0, 8)", "rise": "section(x', x > 0, 8)", "few": "section(x, x' > 0, 3)"},
}


class Case(House):
    def solve(self, job, folder="out"):
        self.client("run", self.write_job(job), "-o", folder, broker=False)
        return runpy.run_path(self.path(f"{folder}/load.py"))["data"]

    def ask(self, command, *args):
        answer = json.loads(self.client(command, *args, "--json", broker=False).stdout)
        schema = dict(CLOSED, anyOf=[{"$ref": f"#/$defs/{command}"}])
        jsonschema.Draft202012Validator(schema).validate(answer)
        return answer


class Results(Case):
    def test_a_long_backward_series_in_every_format(self):
        data = self.solve(ROTATION)
        np.testing.assert_array_equal(data["w"], [1, 2, 3])
        np.testing.assert_array_equal(data["t"], np.linspace(0, -20, 5000))
        truth = np.cos(data["w"][:, None] * data["t"] + data["Ω"][:, None, None])
        self.assertTrue((abs(data["x"] - truth) <= data["x.error"] + 1e-14).all())
        self.assertLess(data["x.error"].max(), 1e-7)
        self.client("verify", "out", broker=False)
        self.client("results", "out", "-o", "all.nc", broker=False)
        with xarray.open_dataset(self.path("all.nc")) as file:
            self.assertEqual((file["x"].dims, file["φ"].dims), (("Ω", "w", "t"), ("Ω", "w")))
            np.testing.assert_array_equal(file["x"].values, data["x"])
        text = self.client("results", "out", "--format", "csv", "-f", "φ", broker=False).stdout
        self.assertEqual(text.splitlines()[0], "Ω,w,φ")
        self.assertEqual(self.ask("plot", "out", "Ω=0.5", "-o", "x.png")["points"], 3 * 5000)

    def test_a_long_series(self):
        data = self.solve({"equations": "z'' = -z", "start": {"z": 1, "z'": 0}, "t": {"from": 0, "to": 50, "count": 5000}})
        np.testing.assert_allclose(data["z"], np.cos(data["t"]), atol=1e-8)

    def test_a_failure_names_its_point(self):
        job = {"equations": "x' = W(t)", "data": {"W": {"file": "ramp.txt", "interpolation": "linear"}},
               "start": {"x": 0}, "t": "T", "grid": {"T": [1, 3]}, "output": {"F": "x(T)"}}  # fmt: skip
        self.write_job("0 0\n1 1\n2 2\n", "ramp.txt")
        said = self.client("run", self.write_job(job), "-o", "out", broker=False, code=3).stderr
        self.assertIn("at T = 3", said)
        np.testing.assert_allclose(np.load(self.path("out/F.npy")), [0.5, np.nan])

    def test_constant_expressions_in_the_lists_of_coefficients(self):
        table = {"breakpoints": [0, 1, 2], "coefficients": [["1/3"], [2, "pi"]]}
        data = self.solve(DECAY | {"equations": "x' = k*W(t)", "data": {"W": table}})
        np.testing.assert_allclose(data["x"][0], [1, 4 / 3, 10 / 3 + np.pi / 2])

    def test_check_says_which_points_its_error_covers(self) -> None:
        """The pendulum is chaotic, and so limited, at one of the three points."""
        job = {"equations": "x'' + 0.5*x' + sin(x) = F*sin(2/3*t)", "start": {"x": 0.2, "x'": 0}, "t": 600,
               "grid": {"F": [0.1, 0.2, 1.2]}, "output": {"X": "x(600)"}, "tolerance": 1e-6}  # fmt: skip
        said = self.client("check", self.write_job(job), broker=False).stdout
        self.assertIn("at the 2 trial points that have the status done, out of 3, the largest error", said)
        self.assertIn("1 of 3 grid points had the status limited", said)
        said = self.client("check", self.write_job(DECAY), broker=False).stdout
        self.assertIn("at the 2 trial points, the largest error", said)

    def test_check_names_the_cause_of_infinite_errors(self):
        said = self.client("check", self.write_job(DECAY | {"output": "frequency(x)"}), broker=False).stdout
        self.assertIn("too few clear oscillations", said)

    def test_run_reports_a_doubtful_reading(self):
        table = {"D": {"x": [0, 5, 10], "values": [0, 1, 2]}}
        tank = {"equations": "x' = 0.25 - k*(x > 0)", "output": "duration(x > 0)"}
        for number, (keys, text, code) in enumerate([
            ({"equations": "x' = -k*D(x)", "data": table, "output": "max(D)"}, "write D(x)", 8),
            ({"equations": ["x' = -k*f(x)", "f(u) = x^2"]}, "argument u", 0),
            ({"output": "integral(x, t < 2*k)"}, "output at k = 2", 3),
            ({"events": {"dose": {"at": -1, "set": {"x": 2}}}}, '"dose" is scheduled at t = -1', 8),
            (tank, "duration(x > 1e-9)", 0),
        ]):  # fmt: skip
            done = self.client("run", self.write_job(DECAY | keys), "-o", f"r{number}", code=code, broker=False)
            self.assertIn(text, " ".join(done.stderr.split()))

    def test_check_of_an_error_beyond_the_tolerance(self):
        self.assertEqual(self.ask("check", self.write_job(UNCERTAIN))["leading_error"], "rounding")
        said = self.client("check", "job.json", broker=False).stdout
        self.assertIn("due to the stated error of a tabulated function", said)
        self.assertNotIn("round-off", said)

    def test_check_prints_the_system(self):
        self.assertIn("x'' = ", self.ask("check", self.write_job(ROTATION))["system"])
        self.assertRegex(self.client("check", "job.json", broker=False).stdout, r"(?m)^system +x'")

    def test_curve_has_all_variables(self):
        job = self.write_job(ROTATION)
        curve = self.ask("curve", job, "w=2.5", "Ω=1", "--t", "-1:-3:3")
        phase = 2.5 * np.array(curve["t"]) + 1
        np.testing.assert_allclose(curve["variables"]["x"], np.cos(phase), atol=1e-8)
        np.testing.assert_allclose(curve["variables"]["x'"], -2.5 * np.sin(phase), atol=1e-8)
        rows = self.client("curve", job, "--variable", "x'", "--format", "csv", broker=False).stdout.splitlines()
        self.assertEqual((rows[0], len(rows)), ("t,x',x'.error", 5001))
        self.client("curve", job, "-o", "curve.nc", broker=False)
        with xarray.open_dataset(self.path("curve.nc")) as file:
            np.testing.assert_allclose(file["x'"], -np.sin(file["t"]), atol=1e-8)
        self.assertIn("the variables are: x, x'", self.client("curve", job, "--variable", "y", broker=False, code=2).stderr)

    def test_curve_quotes_a_name_with_a_comma(self):
        job = self.write_job(DECAY | {"output": {"d": "diff(x(1), k)"}})
        text = self.client("curve", job, "--format", "csv", broker=False).stdout
        self.assertEqual(text.splitlines()[0], 't,x,"diff(x, k)",x.error,"diff(x, k).error"')


class Dynamics(Case):
    def test_sections_have_their_own_length(self):
        data = self.solve(SECTIONS)
        r = data["r"][:, None]
        np.testing.assert_allclose(data["top"], r * [np.nan, np.nan, 1, 1, 1, 1, 1, 1], rtol=1e-7)
        np.testing.assert_allclose(data["few"], r * [-1, -1, -1], rtol=1e-7)
        self.assertTrue((data["status"] == 1).all())
        self.assertNotIn("t", data)
        self.client("results", "out", "-o", "all.nc", broker=False)
        with xarray.open_dataset(self.path("all.nc")) as file:
            self.assertEqual((file["rise"].dims, file["few"].dims), (("r", "crossing"), ("r", "crossing.3")))
            np.testing.assert_array_equal(file["few"].values, data["few"])
        self.assertIn("--field", self.client("results", "out", broker=False, code=2).stderr)
        rows = self.client("results", "out", "-f", "few", "--format", "csv", broker=False).stdout.splitlines()
        self.assertEqual((rows[0], len(rows)), ("r,crossing,few", 601))
        self.assertEqual([float(x) for x in rows[3].split(",")], [1, 2, data["few"][0, 2]])
        with self.subTest("load.m"):
            script = "run('out/load.m'); printf('%d %d %.6f', size(data.few), data.few(200, 1))"
            self.assertEqual(self.octave(script), "200 3 -2.000000")

        answer = self.ask("plot", "out", "-o", "diagram.png")
        self.assertAlmostEqual(answer["greatest"], 2, 6)
        plot = pixels.find_plot(pixels.read(self.path("diagram.png")))
        rows, columns = np.nonzero(plot[..., 2] - plot[..., 0] > 30)
        self.assertLess(np.corrcoef(rows, columns)[0, 1], -0.999)  # the line x = r
        self.ask("plot", "out", "r=1.5", "-o", "map.png")
        plot = pixels.find_plot(pixels.read(self.path("map.png")))
        rows, columns = np.nonzero(plot[..., 2] - plot[..., 0] > 30)
        np.testing.assert_allclose((rows.mean(), columns.mean()), np.array(plot.shape[:2]) / 2, atol=3)

    def test_the_suggested_export_of_a_series_and_a_section(self):
        job = self.write_job(DECAY | {"output": {"x": "x", "s": "section(x, 1, 2)"}})
        said = self.client("run", job, broker=False).stderr
        self.client(*said.split("text: hillsweep")[1].split(), broker=False)

    def test_plot_sections_of_different_lengths(self):
        self.solve(DECAY | {"output": {"x": "x", "long": "section(x, 0.5, 4)", "short": "section(x, 1, 2)"}})
        answer = self.ask("plot", "out", "-f", "long", "-f", "short")
        np.testing.assert_allclose([answer["greatest"], answer["more"][0]["greatest"]], np.exp([-0.5, -1]))
        for words, *args in (("long has 4 and short has 2", "short", "k=1"), ("x cannot share a figure", "x")):
            self.assertIn(words, self.client("plot", "out", "-f", "long", "-f", *args, broker=False, code=2).stderr)

    def test_netcdf_does_not_call_an_estimate_a_bound(self) -> None:
        self.solve(DECAY | {"output": {"F": "x(1)", "L": "lyapunov"}})
        self.client("results", "out", "-o", "all.nc", broker=False)
        self.client("curve", "job.json", "-o", "curve.nc", broker=False)
        for path, name, kind in (("all.nc", "F", "bound or"), ("all.nc", "L", "statistical"), ("curve.nc", "x", "bound or")):
            with xarray.open_dataset(self.path(path)) as file:
                self.assertRegex(file[f"{name}.error"].long_name, f"^{kind} estimate .* {name}$")

    def test_a_section_named_crossing(self):
        self.solve(DECAY | {"output": {"crossing": "section(x, 1, 2)"}})
        text = self.client("results", "out", "--format", "csv", broker=False).stdout
        self.assertEqual(text.splitlines()[0], "k,crossing_,crossing")

    def test_lyapunov_colours_are_centred_on_zero(self):
        job = {"equations": "x' = -a*x + b*sin(t)", "start": {"x": 1}, "t": 50,
               "grid": {"a": [1, 2], "b": [1, 2]}, "output": {"L": "lyapunov(t > 10)"}}  # fmt: skip
        np.testing.assert_allclose(self.solve(job)["L"], [[-1, -1], [-2, -2]], atol=0.01)
        self.assertEqual(self.ask("plot", "out", "-o", "map.png")["colours"], "chaos")


if __name__ == "__main__":
    unittest.main(verbosity=2)
