"""Jobs of format 1 keep their old meaning, or are refused. The package writes format 4."""

import json
import pickle
import sys
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np
from kinds import ARCHIVES, assert_within_errors, read_arrays, unpack

GRID = {"q": [0.3, 1.1], "a": [1.2, 2.9]}
OLD = {"w": "cos(2*t)", "z": {"t": 10}, "grid": GRID, "output": {"F": "z(10)"}}
NEW = {
    "equations": "z'' + (a + q*cos(2*t))*z = 0",
    "start": {"z": 1, "z'": 0},
    "t": 10,
    "grid": GRID,
    "output": {"F": "z(10)"},
}
SINE = {"ddy": "-y", "start": [0, 1]}
TIMES = np.linspace(0, 12, 49)
TABLE = {"t": TIMES.tolist(), "w": np.cos(np.pi * TIMES / 2).round(9).tolist()}


def with_drive(w):
    return {"equations": f"z'' + (a + q*({w}))*z = 0"}


# The changes of OLD, and those of NEW that have the same meaning.
TRANSLATED = {
    "the order of q and a": (
        {"w": "cos(k*t)", "grid": {"a": [1, 2, 3], "k": [1, 2], "q": [1]}},
        with_drive("cos(k*t)") | {"grid": {"q": [1], "k": [1, 2], "a": [1, 2, 3]}},
    ),
    "a list of outputs": ({"output": ["dz"]}, {"output": {"dz": "z'"}}),
    "lnabs": ({"output": {"F": "lnabs(t[1])"}}, {"output": {"F": "log(abs(z(10)))"}}),
    "a name that hides a fundamental solution": (
        {"w": "cos(z1*t)", "let": {"z1": 2, "//": "y and dz"}},
        {},
    ),
    "a reset of the velocity": (
        {"events": {"hit": {"when": "z < 0", "set": {"dz": "-0.9*dz"}}}},
        {"events": {"hit": {"when": "z < 0", "set": {"z'": "-0.9*z'"}}}},
    ),
    "a later start": (
        {"y": SINE, "w": "y", "z": {"t": [2, 9], "start": ["q", 1]}, "output": {"F": "t[0]*z(9)"}},
        with_drive("sin(t)")
        | {"t": [2, 9], "start": {"z": "q", "z'": 1}, "output": {"F": "2*z(9)"}},
    ),
    "a start before 0": (
        {"let": {"s": -2}, "y": SINE, "w": "y", "z": {"t": ["s", 10]}},
        with_drive("sin(t + 2)") | {"t": [-2, 10]},
    ),
    "a formula that repeats from a later time": (
        {"w": {"is": "(t - 1)*(3 - t)", "period": 2, "t": [1, 3]}, "z": {"t": [1, 10]}},
        with_drive("mod(t - 1, 2)*(2 - mod(t - 1, 2))") | {"t": [1, 10]},
    ),
    "a table with the period of z": (
        {"w": {"table": TABLE}, "z": {"t": [0], "period": 4}},
        with_drive("W(mod(t, 4))") | {"data": {"W": {"table": TABLE}}},
    ),
    "a repeated table with errors": (
        {"w": {"table": TABLE | {"error": [1e-5] * 49}, "period": 4}, "output": {"F": "z(40)"}},
        with_drive("W(mod(t, 4))")
        | {"data": {"W": {"table": TABLE}}, "t": 40, "output": {"F": "z(40)"}},
    ),
    "a start after 0 that is written with a minus": (
        {"let": {"s": -2}, "y": SINE, "w": "y", "z": {"t": ["-s", 10]}},
        with_drive("sin(t)") | {"t": [2, 10]},
    ),
    "a periodic background": (
        {"y": SINE, "w": {"is": "y^2", "period": "pi"}},
        with_drive("sin(t)^2"),
    ),
    "the period of the forcing": (
        {"z": {"ddz": "cos(t) - (a + q*w)*z", "start": [1, 0]}, "output": ["trace"]},
        {"period": "2*pi", "output": ["trace"]},
    ),
    "the period of a vanishing term": (
        {"w": "cos(2*t) + c*cos(t)", "let": {"c": 0}, "output": ["trace"]},
        {"period": "2*pi", "output": ["trace"]},
    ),
    "a vanishing detuning": (
        {"w": "cos((2 - c)*t)", "let": {"c": 0}, "output": ["trace"]},
        {"output": ["trace"]},
    ),
}
# The changes of OLD that equations cannot follow, and words of the cause.
REFUSED = {
    "a swept index": ({"grid": GRID | {"n": [0, 1]}, "output": {"F": "z(t[n])"}}, "its times"),
    "a repeated background": ({"y": SINE, "w": {"is": "y", "period": "pi"}}, "stated period"),
    "a shorter period": ({"w": "sin(t)^4 + cos(t)^4", "output": ["trace"]}, "its period"),
    "the swept period of the forcing": (
        {
            "w": "cos(2*k*t)",
            "z": {"ddz": "cos(k*t) - (a + q*w)*z", "start": [1, 0]},
            "grid": GRID | {"k": [1, 2]},
            "output": ["trace"],
        },
        "another period",
    ),
}
# Kinds of kinds-0.11.0-defaults, and how their jobs keep the old meaning.
STATED = {
    "steady": '"after": 0',
    "steady-orbit": '"after": 0',
    "steady-stability": '"after": 0',
    "carry-phase": '"at": "end"',
    "carry-doses": '"at": "end"',
    "carry-two-tones": '"at": "end"',
    "overshoot": '"interpolation": "cspline"',
    "overshoot-plane": '"interpolation": "cspline"',
    "find": '"count": 9',
    "carry-stored-time": '"format": 1',
    "shared-noise": '"format": 1',
    "unstable-periodic": '"format": 1',
}


def assert_agree(a, b):
    assert list(a) == list(b) and list(a.axes) == list(b.axes)
    for name in a:
        assert_within_errors(a[name], a.error[name], b[name], b.error[name], name)


class Migration(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs-")))

    def unpack(self, name):
        return unpack(next(x for x in ARCHIVES if name in x.name), self.folder)[0]

    def test_translations(self):
        for name, (old, new) in TRANSLATED.items():
            with self.subTest(name):
                chart = hs.solve(OLD | old | {"format": 1})
                assert_agree(chart, hs.solve(NEW | new))
                self.assertEqual((chart.job["format"], "z" in chart.job), (4, False))

    def test_jobs_without_a_translation_open_and_are_refused(self):
        for name, (old, cause) in REFUSED.items():
            with self.subTest(name):
                self.assertRaisesRegex(hs.JobError, cause, hs.solve, OLD | old | {"format": 1})
        points = {"h": [0.1, 0.5], "a": [1.0, 2.0]}
        chart = hs.solve(NEW | with_drive("h") | {"grid": {"q": [1]}, "points": points})
        swept = {"table": {"t": [0, 4, 8, 12], "w": [0, "h", "-h", 1]}}
        chart.job = OLD | {"w": swept, "grid": {"q": [1]}, "points": chart.job["points"]}
        for path in self.folder / "chart", self.folder / "chart.nc":
            chart.save(path)
            for stored in hs.load(path), pickle.loads(pickle.dumps(chart)):
                np.testing.assert_array_equal(stored["F"], chart["F"])
                self.assertRaisesRegex(hs.JobError, "its drive", hs.solve, stored.job)

    def test_a_file_with_dates_is_translated_once_it_has_a_unit(self):
        file = self.folder / "w.csv"
        file.write_text("time,w\n" + "".join(f"2024-01-01 00:00:{t:02},{t}\n" for t in (0, 5, 10)))
        old = OLD | {"format": 1, "w": {"file": str(file)}}
        self.assertRaisesRegex(hs.JobError, "time_unit", hs.solve, old)
        old["w"]["time_unit"] = "s"
        assert_agree(hs.solve(old), hs.solve(NEW | with_drive("t")))

    def test_a_users_old_job_is_refused(self):
        file = self.folder / "job.json"
        file.write_text(json.dumps(OLD))
        for job in OLD, OLD | {"w": np.cos}, json.dumps(OLD), file:
            for call in hs.solve, hs.plan, hs.boundaries, lambda job: hs.solve(job, a=3):
                self.assertRaisesRegex(hs.JobError, "old.json > new.json", call, job)

    def test_no_message_speaks_of_the_old_names(self):
        with self.assertRaises(hs.JobError) as caught:
            hs.solve(NEW | {"tolerance": "dt"})
        self.assertNotIn("dz", str(caught.exception))
        with warnings.catch_warnings(action="error"):
            hs.solve(NEW | with_drive("z1") | {"points": {"z1": [1, 2]}})

    def test_malformed_old_jobs_are_refused(self):
        for key in "y", "w", "z", "grid", "let", "output", "events":
            for value in None, 1, "x", [], ["t[0]"], {"t": ["t[0]"]}, {"system": [1]}:
                if (key, value) not in (("w", 1), ("let", {"system": [1]})):
                    with self.subTest(key=key, value=value), self.assertRaises(hs.JobError):
                        hs.solve(OLD | {"format": 1, "y": SINE, "w": "y", key: value})

    def test_the_job_of_an_old_folder_is_translated_before_keywords_change_it(self):
        folder = self.unpack("0.11.0-notation") / "runs/late-start"
        old = read_arrays(folder)
        for job in folder / "job.json", hs.load(folder).job:
            new = hs.solve(job, a=old["a"][2])
            assert_within_errors(
                old["F"][:, 2], old["F.error"][:, 2], new["F"], new.error["F"], "F"
            )

    @unittest.skipUnless(sys.platform == "linux", "the command hillsweep needs Linux")
    def test_a_call_continues_a_folder_of_format_1(self):
        unpacked = self.unpack("0.11.0-defaults")
        half, job = unpacked / "runs/three-times-half", unpacked / "jobs/three-times.json"
        before, text = read_arrays(half), (half / "job.json").read_text()
        with warnings.catch_warnings(action="ignore"):  # of the older solver revision
            chart = hs.solve(job, folder=half)
        is_stored = before["status"] != 0
        np.testing.assert_array_equal(chart["F"][is_stored], before["F"][is_stored])
        self.assertTrue(chart.status.all())
        self.assertEqual((chart.job["format"], (half / "job.json").read_text()), (4, text))

    def test_a_changed_default_is_stated_or_keeps_the_format(self):
        unpacked = self.unpack("0.11.0-defaults")
        for kind, words in STATED.items():
            for folder in "runs", "charts":
                with self.subTest(kind=kind, folder=folder):
                    text = json.dumps(hs.load(unpacked / folder / kind).job)
                    self.assertIn(words, text)
                    self.assertEqual(text.count('"format": 4'), "format" not in words)

    @unittest.skipUnless(sys.platform == "linux", "the command hillsweep needs Linux")
    def test_a_users_file_continues_a_folder_only_with_the_same_meaning(self):
        unpacked = self.unpack("0.11.0-defaults")
        for kind in "steady", "carry-phase", "carry-doses", "overshoot", "find":
            with self.subTest(kind), self.assertRaisesRegex(Exception, "job.json -o"):
                hs.solve(unpacked / f"jobs/{kind}.json", folder=unpacked / f"runs/{kind}-half")

    def test_a_default_without_effect_is_not_stated(self):
        job = {"format": 1, "equations": "x' = r*sin(t) - x", "start": {"x": 0}, "output": "x(0)"}
        for keys in [
            {"t": "5*period", "grid": {"r": [1, 2]}, "carry": "r"},
            {"steady": {"section": "period"}, "find": {"r": 1}, "such_that": "x(0) = 1"},
        ]:
            stored = hs.solve(job | keys).job
            self.assertEqual({key: stored[key] for key in keys}, keys)

    def test_the_solver_tile_is_the_default_of_an_old_job(self):
        job = {"equations": "z'' = -a*z", "start": {"z": 1, "z'": 0}, "t": 1, "grid": {"a": [1, 2]}}
        self.assertRaisesRegex(hs.JobError, "remove the key", hs.solve, job, solver="tile")
        self.assertEqual(hs.solve(job | {"format": 2, "solver": "tile"}).job, hs.solve(job).job)

    def test_a_copy_of_an_old_job_has_both_meanings(self):
        copy = {"equations": ["x' = r + x - x^3"], "start": {"x": 0.1}, "steady": {}}
        copy |= {"grid": {"r": [0]}, "output": {"F": "x(0)"}, "errors": True, "tiles": [1, 1]}
        self.assertRaisesRegex(hs.JobError, '"format": 1', hs.solve, copy)
        found = [hs.solve(copy | {"format": number})["F"][0] for number in (1, 2)]
        np.testing.assert_allclose(found, [0, 1], atol=1e-12)

    def test_everything_that_is_stored_states_the_format(self):
        chart = hs.solve(NEW)
        chart.save(self.folder / "chart")
        chart.save(self.folder / "chart.nc")
        self.assertEqual(chart.job, {"format": 4} | NEW)
        self.assertEqual(json.loads((self.folder / "chart/job.json").read_text()), chart.job)
        self.assertEqual(json.loads(chart.to_xarray().attrs["job"]), chart.job)
        self.assertEqual(pickle.loads(pickle.dumps(chart)).job, chart.job)
        self.assertIn(b'"format": 4', pickle.dumps(hs.plan(NEW)))


if __name__ == "__main__":
    unittest.main()
