#!/usr/bin/env python3
"""Data files with gaps, dates or LabVIEW headers are read correctly, or their fault is reported."""

import json
import unittest
from pathlib import Path

from house import House

DAY = 86400
LABVIEW = (
    "LabVIEW Measurement\t\nWriter_Version\t2\nTime\t09:54:07.25\n***End_of_Header***\t\n\t\n"
    "Channels\t2\t\t\nSamples\t3\t3\t\nDate\t2024/01/15\t2024/01/15\t\n"
    "X0\t0.0E+0\t-1.0E+0\t\nDelta_X\t0.5\t2.0\t\n***End_of_Header***\t\t\t\n"
    "X_Value\tF\tU\tComment\n"
)
WITHOUT_TIMES = "\t0.5\t5.5\tfirst run\n\t1.0\t6.5\n\t2.0\t7.5\n"
WITH_TIMES = "0.0\t0.5\t5.5\n0.25\t1.0\t6.5\n3.0\t2.0\t7.5\n"


class DataFormats(House):
    def run_job(self, text, code=0, **keys):
        Path(self.path("w.txt")).write_text(text)
        table = {"file": "w.txt", "interpolation": "linear", "outside": "constant", **keys}
        job = {"equations": "x' = W(t)", "data": {"W": table}, "start": {"x": 0}, "t": 1}
        file = self.write_job(job | {"output": "x(1)"})
        return self.client("run", file, "--force", code=code, broker=False).stderr

    def assert_read(self, text, t, w, **keys):
        with self.subTest(text):
            said = self.run_job(text, **keys)
            stored = json.loads(Path(self.path("job/job.json")).read_text())
            self.assertEqual(stored["data"]["W"]["table"], {"t": t, "w": w})
            self.assertNotIn("warning", said)

    def assert_refused(self, text, message, **keys):
        with self.subTest(text):
            self.assertIn(message, self.run_job(text, code=8, **keys))

    def test_every_command_reports_every_file(self):
        for name in "UV":
            Path(self.path(f"{name}.txt")).write_text("1\n3\n5\n")
        data = {name: {"file": f"{name}.txt", "step": 1} for name in "UV"}
        job = {"equations": "x' = U(t)*V(t)", "data": data, "start": {"x": 0}, "t": 1}
        Path(self.path("N.csv")).write_text("town,people\nAston,52000\nBrook,18000\n")
        file = self.write_job(job | {"let": {"N": {"file": "N.csv"}}, "output": "N[0]*x(1)"})
        self.broker()
        for command in "check", "run", "submit":
            said = self.client(command, file, broker=command == "submit")
            self.assertEqual(said.stderr.count('N: N.csv, 2 numbers, 18000 to 52000 ("people")'), 1)
            for name in "UV":
                self.assertIn(f"{name}: {name}.txt, 3 rows, t 0 to 2, w 1 to 5", said.stderr)

    def test_empty_lines_without_times(self):
        samples = [0, 1, 2], [0.5, 1, 3]
        self.assert_refused("0.5\n1\n\n3\n", "w.txt:3: this empty line", step=1)
        self.assert_refused("dt = 1\n0.5\n1\n \n3\n", "w.txt:4: this empty line")
        self.assert_read("\n0.5\n\n1\n\n3\n\n\n", *samples, step=1)
        self.assert_read("3 1.0\n0.5\n\n1\n3\n", *samples)
        self.assert_refused("u,v\n7,0.5\n\n2,1\n4,3\n", "w.txt:3:", step=1, columns=["v"])

    def test_dates(self):
        for first, second, seconds in (
            ("20240131", "20240201", DAY),
            ("20240105", "20240107", 2 * DAY),
            ("202312", "202401", 31 * DAY),
            ("202401312330", "202402010015", 2700),
            ("20240131T235959Z", "20240201T000001Z", 2),
            ("2024-02", "2024-03", 29 * DAY),
            ("2023/2", "2023/3", 28 * DAY),
        ):
            self.assert_read(f"date,flow\n{first},1.5\n{second},2\n", [0, seconds], [1.5, 2], time_unit="s")
        self.assert_read("n,Month\n1,2024-01\n2,2024-02\n", [0, 1], [1, 2], time_unit="month")
        self.assert_refused("date,v\n20240130,1\n20240131,2\n20240132,3\n", "not a valid date", time_unit="s")

    def test_numbers_that_may_be_dates(self):
        self.assert_refused("20240131 1\n20240201 2\n", "time_unit")
        self.assert_read("20240131 1\n20240201 2\n", [0, 1], [1, 2], time_unit="day")
        self.assert_refused("200001 1\n200002 2\n", "add .0")
        self.assert_read("date,v\n45322,1\n45323,2\n", [45322, 45323], [1, 2])
        self.assert_read("20240131.0 1\n20240201 2\n", [20240131, 20240201], [1, 2])
        self.assert_read("date,v\n1701010101,1\n1701010201,2\n", [1701010101, 1701010201], [1, 2])

    def test_labview(self):
        for separator, decimal in ("\t", "."), ("\t", ","), (",", "."):
            marks = str.maketrans({"\t": separator, ".": decimal})
            text = (LABVIEW + WITHOUT_TIMES).translate(marks)
            self.assert_read(text, [0, 0.5, 1], [0.5, 1, 2], columns=["F"])
            self.assert_read(text, [-1, 1, 3], [5.5, 6.5, 7.5], columns=["U"])
        for columns in ["U"], ["X_Value", "U"]:
            self.assert_read(LABVIEW + WITH_TIMES, [0, 0.25, 3], [5.5, 6.5, 7.5], columns=columns)
        segment = LABVIEW[LABVIEW.index("Channels") :] + WITHOUT_TIMES
        self.assert_refused(LABVIEW + WITHOUT_TIMES + segment, "second segment", columns=["F"])
        self.assert_refused(LABVIEW + WITHOUT_TIMES, '"columns": [VALUES]')
        self.assert_refused(LABVIEW, "no numbers")


if __name__ == "__main__":
    unittest.main()
