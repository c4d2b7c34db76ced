"""Charts and pickles that a release has saved load, and agree with what is computed now."""

import json
import pickle
import sys
import tempfile
import unittest
import warnings

import hillsweep as hs
import numpy as np
from kinds import ARCHIVES, CHANGED, FIXTURES, UNSOLVABLE, assert_within_errors, read_arrays, unpack
from numpy.testing import assert_array_equal


def assert_agree(old, new, part=...):
    assert list(old) == list(new)
    for name in old:
        values, errors = np.asarray(old[name])[part], np.asarray(old.error[name])[part]
        assert_within_errors(values, errors, new[name], new.error[name], name)


def list_columns(job):
    points = job.get("points", {})
    if isinstance(points, dict):
        return points
    rows = [job["let"] | row for row in points]
    return {name: [row[name] for row in rows] for name, x in rows[0].items() if type(x) is not str}


class Released(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore", hs.PointsWarning)
        self.scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="hs-"))

    def for_each_kind(self, check):
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            folder, kinds = unpack(archive, self.scratch)
            for kind in kinds:
                with self.subTest(archive=archive.name, kind=kind):
                    check(folder, kind)

    def assert_whole(self, chart, folder, kind):
        stored = read_arrays(folder / "charts" / kind)
        job = json.loads((folder / f"jobs/{kind}.json").read_text())
        self.assertEqual(list(chart), [key.partition("[")[0] for key in job["output"]])
        assert_array_equal(chart.status, stored["status"])
        for name in chart:
            assert_array_equal(chart[name], stored[name])
            assert_array_equal(chart.error.get(name), stored.get(f"{name}.error"))
        for name in job.get("grid", ()):
            assert_array_equal(chart.axes[name], stored[name])
        for name, column in list_columns(job).items():
            if (kind, name) != ("idle-column", "C"):  # an unused column is not stored
                assert_array_equal(chart.points[name], column)
        assert_array_equal(chart.times, stored.get("t"))

    def check_saved_charts(self, folder, kind):
        solved_job = solved = None
        # The points of "pieces" are slow by design. system/released_kinds_test.py solves them all.
        part = [0, 200, 447, -1] if kind == "pieces" else ...
        for path in f"charts/{kind}.nc", f"runs/{kind}", f"charts/{kind}":
            chart = hs.load(folder / path)
            self.assert_whole(chart, folder, kind)
            if kind in UNSOLVABLE:
                self.assertRaisesRegex(hs.JobError, UNSOLVABLE[kind], hs.solve, chart.job)
                continue
            if chart.job != solved_job:
                axes = {} if part is ... else {"v": chart.axes["v"][part]}
                solved_job, solved = chart.job, hs.solve(chart.job, threads=1, **axes)
            assert_agree(chart, solved, part)
        with self.assertRaises(FileNotFoundError):
            hs.load(folder / f"runs/{kind}-half")

    def check_pickles(self, folder, kind):
        old = pickle.loads((folder / f"pickles/{kind}.pickle").read_bytes())
        chart = old["chart"]
        self.assert_whole(chart, folder, kind)
        chart.save(folder / f"again-{kind}")
        self.assert_whole(hs.load(folder / f"again-{kind}"), folder, kind)
        for value in old.values():
            self.assertIn(type(value).__name__, repr(value))
        if kind in UNSOLVABLE:
            self.assertRaisesRegex(hs.JobError, UNSOLVABLE[kind], hs.solve, chart.job)
            self.assertRaisesRegex(RuntimeError, UNSOLVABLE[kind], chart.explore)
        if "plan" not in old:
            return

        plan, curve = old["plan"], old["curve"]
        last = {name: chart.axes[name][-1] for name in plan.parameters}
        if kind in UNSOLVABLE:
            self.assertRaisesRegex(hs.JobError, UNSOLVABLE[kind], plan, **last)
            return
        assert_agree(old["points"], plan(**last))
        new = plan.curve(**last, t=np.array(curve.t))
        self.assertFalse(hasattr(curve, "dz"))
        self.assertTrue(curve.error)
        for old_name in curve.error:
            x = old_name if old_name in new.error else f"{old_name[1:]}'"  # dz is now z'
            if kind == "singular-start":  # the release could not solve this curve
                self.assertTrue(np.isnan(curve[old_name][1:]).all() and np.isfinite(new[x]).all())
            else:
                values, errors = curve[old_name], curve.error[old_name]
                assert_within_errors(values, errors, new[x], new.error[x], x)

    @unittest.skipUnless(sys.platform == "linux", "the command hillsweep needs Linux")
    def test_an_unchanged_script_loads_its_folder(self):
        folder, kinds = unpack(FIXTURES / "kinds-0.12.0-rules.tar.xz", self.scratch)
        for kind in kinds:
            job, run = (
                json.loads((folder / f"jobs/{kind}.json").read_text()),
                folder / "runs" / kind,
            )
            with self.subTest(kind):
                if kind in CHANGED or kind in UNSOLVABLE:
                    self.assertRaises(hs.JobError, hs.solve, job, folder=run)
                else:
                    assert_array_equal(hs.solve(job, folder=run)["F"], read_arrays(run)["F"])

    def test_a_chart_whose_translation_cannot_be_read_opens(self):
        """No release has stored such a job. Format 3 refuses this text of format 2."""
        folder = unpack(FIXTURES / "kinds-0.12.0-rules.tar.xz", self.scratch)[0]
        file = folder / "charts/hidden-output/job.json"
        file.write_text(file.read_text().replace('"format": 2', '"format": 3'))
        chart = hs.load(file.parent)
        self.assertEqual(chart.job["format"], 3)
        chart.save(folder / "again.nc")
        for copy in chart, hs.load(folder / "again.nc"), pickle.loads(pickle.dumps(chart)):
            self.assert_whole(copy, folder, "hidden-output")
        self.assertRaisesRegex(hs.JobError, "may mean your parameter mu", hs.solve, chart.job)

    def test_saved_charts(self):
        self.for_each_kind(self.check_saved_charts)

    def test_pickles(self):
        self.for_each_kind(self.check_pickles)


if __name__ == "__main__":
    unittest.main()
