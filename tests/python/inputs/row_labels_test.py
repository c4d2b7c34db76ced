"""Columns of text in `points` label the rows, wherever the job is solved and stored."""

import itertools
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import matplotlib
import numpy as np
import pandas as pd
from local_pool import LocalPool

IDS = ["P07", "P03", "P11"]
FRAME = pd.DataFrame({"Patient ID": IDS, "k": [1.0, 2, 3], "site": ["Oslo", None, "Lyon"]})
LABELS = {"Patient ID": IDS, "site": ["Oslo", "", "Lyon"]}


def solve(points, **keywords):
    return hs.solve("x' = -k*x", start={"x": 1}, t=1, output="x(1)", points=points, **keywords)


def list_labels(chart):
    return {name: x.tolist() for name, x in chart.labels.items()}


class RowLabels(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "patients.csv"
        FRAME.to_csv(self.file, index=False)
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", hs.JobWarning)

    def test_every_form_of_a_table_has_them(self):
        for points in FRAME, FRAME.astype({"site": "category"}), FRAME.to_dict("list"), self.file:
            chart = solve(points)
            self.assertEqual(list_labels(chart), LABELS)
            self.assertEqual(list_labels(hs.solve(chart.job)), LABELS)
        self.assertEqual(solve({"k": [1, 2]}).labels, {})

    def test_they_are_stored_as_the_file_has_them(self):
        texts = [
            "2\xd73",
            "10\u201320\xa0mg",
            "l\u2019eau",
            "“A”",
            "“A” type",
            "a “b”, c",
            '“a” "b"',
            "[Ca] 5 %",
            "\U00020bb7田",
            "🧪 \uff21\u22121",
            "\u0645\u06cc\u200c\u0634",
            "a\u200e",
        ]
        for encoding, separator in itertools.product(["utf-8-sig", "utf-16"], ",;\t"):
            frame = pd.DataFrame({"first": texts, "k": 1, "last": texts[::-1]})
            frame.to_csv(self.file, sep=separator, index=False, encoding=encoding)
            with self.subTest(encoding=encoding, separator=separator):
                self.assertEqual(
                    list_labels(solve(self.file)), {"first": texts, "last": texts[::-1]}
                )

    def test_a_figure_selects_a_row_by_its_simplified_label(self):
        matplotlib.use("Agg")
        self.file.write_text("ID,k\nA,1\n2\xd73,2\n", encoding="utf-8")
        chart = hs.solve(
            "x' = -k*x", start={"x": 1}, t=[0, 1, 2], output={"X": "x"}, points=self.file
        )
        for label in "2\xd73", "2x3":
            curve = chart.plot(point=label).get_lines()[0]
            np.testing.assert_allclose(curve.get_ydata(), np.exp([0, -2, -4]))

    def test_a_data_frame_still_aligns_by_its_index(self):
        for frame, points in (FRAME, self.file), (FRAME[::-1], FRAME[::-1]):
            result = solve(points).to_pandas()
            np.testing.assert_allclose(frame.assign(F=result["F"])["F"], np.exp(-frame["k"]))
            self.assertEqual(list(result["Patient ID"]), list(frame["Patient ID"]))

    def test_they_are_saved(self):
        frame = FRAME.set_axis(pd.Index([11, 12, 13], name="number"))
        for name in "chart", "chart.nc":
            solve(frame).save(self.folder / name)
            loaded = hs.load(self.folder / name)
            self.assertEqual(list_labels(loaded), {"number": [11, 12, 13]} | LABELS)
            self.assertTrue(loaded.to_pandas().index.equals(frame.index))

    def test_a_broker_stores_them(self):
        frame = FRAME.set_axis(pd.Index([11, 12, 13], name="number"))
        with LocalPool() as pool:
            pool.start_worker("--threads", "1")
            broker = pool.connect()
            self.assertEqual(list_labels(solve(self.file, broker=broker, progress=False)), LABELS)
            solve(frame, broker=broker, progress=False)  # the same job, with other labels
            self.assertEqual([job.id for job in broker.jobs()], [1])
            pool.run("results", "1", "--broker", pool.address, "-o", "chart.nc")
            for chart in pool.connect().job(1).result(), hs.load(pool.folder / "chart.nc"):
                self.assertEqual(list_labels(chart), {"number": [11, 12, 13]} | LABELS)
                self.assertTrue(chart.to_pandas().index.equals(frame.index))


if __name__ == "__main__":
    unittest.main()
