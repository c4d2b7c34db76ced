"""The gallery: its jobs use the expected methods, and all are shown."""

import json
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
import work
from repository import ROOT

EXAMPLES = ROOT / "client/examples"


class Gallery(unittest.TestCase):
    def test_the_two_stage_and_mathieu_charts_integrate_no_single_points(self):
        """They integrate only the background, and the nodes of the interpolation."""
        for name, most in ("two_stage.json", 1), ("oscillators/strutt.json", 20_000):
            chart, done = work.solve_and_count(EXAMPLES / name)
            self.assertEqual(chart.status.max(), 1)
            self.assertLessEqual(sum(work.list_finishers(done).values()), most)

    def test_a_battery_goes_farther_when_it_is_warm_and_lightly_loaded(self):
        grid = {"load": [100, 300, 500], "ambient": [-20, 0, 40]}
        chart = hs.solve(EXAMPLES / "systems/battery.json", grid=grid)
        self.assertTrue((np.diff(chart["range"], axis=0) < 0).all())
        self.assertTrue((np.diff(chart["range"], axis=1) > 0).all())
        self.assertLess(chart.error["range"].max(), 1e-6)

    def test_every_job_is_shown(self):
        page = (EXAMPLES / "README.md").read_text()
        for job in [*EXAMPLES.glob("oscillators/*.json"), *EXAMPLES.glob("systems/*.json")]:
            self.assertIn(f"({job.parent.name}/{job.stem}.png)", page)

    def test_a_single_output_in_a_file_survives_saving(self):
        job = {"equations": "x' = k", "start": {"x": 0}, "t": 2, "grid": {"k": [1, 2]}}
        with tempfile.TemporaryDirectory() as folder:
            hs.solve(json.dumps(job | {"output": "x(2)"})).save(Path(folder) / "out")
            np.testing.assert_allclose(np.array(hs.load(Path(folder) / "out")["F"]), [2, 4])


if __name__ == "__main__":
    unittest.main()
