"""Data files in Python: their keys, percentages, and their place in saved charts."""

import itertools
import re
import tempfile
import unittest
import warnings
from pathlib import Path
from typing import Any

import hillsweep as hs

CHANNELS = "x-axis,1,2\nsecond,Volt,Volt\n0,1,11\n0.5,3,13\n1,2,12\n"
AREA = 2.25  # below channel 1; channel 2 is higher by 10


class DataFile(unittest.TestCase):
    def job(self, contents: str, **keys: Any) -> dict[str, Any]:
        file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "w.csv"
        file.write_text(contents, encoding="utf-8")
        return {
            "equations": "x' = W(t)",
            "data": {"W": {"file": str(file), "interpolation": "linear", **keys}},
            "start": {"x": 0},
            "t": 1,
            "output": {"area": "x(1)"},
        }

    def test_an_ambiguous_column_is_refused_with_both_spellings(self) -> None:
        with self.assertRaisesRegex(hs.JobError, '{"position": 3} or {"position": 2}'):
            hs.solve(self.job(CHANNELS, columns=["x-axis", 2]))
        for position, area in (2, AREA), (3, AREA + 10):
            chart = hs.solve(self.job(CHANNELS, columns=["x-axis", {"position": position}]))
            self.assertAlmostEqual(chart["area"], area)

    def test_the_index_of_a_data_frame_is_ignored(self) -> None:
        for text in (
            ",time,T\n7,0,1\n2,0.5,3\n4,1,2\n",  # sorted
            '"","time","T"\n"2",0,1\n"4",0.5,3\n"9",1,2\n',  # filtered
            ",Unnamed: 0,time,T\n0,0,0,1\n1,1,0.5,3\n2,2,1,2\n",  # saved twice
        ):
            with self.subTest(text):
                self.assertAlmostEqual(hs.solve(self.job(text))["area"], AREA)

    def test_further_columns_are_listed_and_none_is_proposed(self) -> None:
        for text in (
            ",time,a,b\n0.5,0,1,9\n1.5,0.5,3,9\n2.5,1,2,9\n",
            ",s,i\n0,9,1\n2,8,3\n4,7,2\n",
            "Unnamed: 0,time,a\n7,0,1\n2,0.5,3\n4,1,2\n",
            "0,2024-01-01,1\n1,2024-01-02,3\n2,2024-01-03,2\n",
            "0,0.0,1\n1,0.5,3\n2,1.0,2\n",
        ):
            hint = re.escape('"columns": [TIMES, VALUES]')
            with self.subTest(text), self.assertRaisesRegex(hs.JobError, hint):
                hs.solve(self.job(text))

    def test_rows_of_other_channels_are_skipped(self) -> None:
        job = self.job("t,f,g\n0,1,9\n0.25,,9\n0.5,3,9\n1,2,9\n", columns=["t", "f"])
        with warnings.catch_warnings(action="error"):
            self.assertAlmostEqual(hs.solve(job)["area"], AREA)

    def test_percentages_are_refused(self) -> None:
        layouts = itertools.product(["", "Load;Efficiency\n"], ";,\t |", ["%", " %", "\xa0%"])
        for head, separator, sign in layouts:
            for rows in (
                "0;80%\n0.5;90%\n1;95%\n",
                '"0";"80%"\r\n"1";"95%"\r\n',
                "0%;80\n100%;95\n",
                "0%;80%\n100%;95%\n",
                "0;80%\n0.5;0.9\n1;0.95\n",
                "0;0.8\n0.5;0.9\n1;0.95\n2%;99%\n",
            ):
                text = (head + rows).replace(";", separator).replace("%", sign)
                if separator == " " and re.search(r"\s% ", text):
                    continue  # that sign begins a comment
                with self.subTest(text), self.assertRaisesRegex(hs.JobError, "has a percent sign"):
                    hs.solve(self.job(text))

    def test_percentages_in_other_layouts(self) -> None:
        for text, keys in (
            ("0;80,5 %\n0,5;90,5 %\n1;95,5 %\n", {}),
            ("0;80 %;20\n1;90 %;30\n", {"columns": [1, 2]}),
            ("t,a,b\n0,1,80%\n1,2,90%\n", {"columns": ["t", "b"]}),
            ("80 %\n90 %\n", {"step": 1}),
            ("80 %\n0.9\n0.95\n", {"step": 1}),
            ("0.8\n0.9\n95 %\n", {"step": 1}),
            ("0.8 0.85 0.7\n0.9 95 %\n", {"step": 1}),
        ):
            with self.subTest(text), self.assertRaisesRegex(hs.JobError, "has a percent sign"):
                hs.solve(self.job(text, **keys))

    def test_percent_signs_that_are_harmless(self) -> None:
        for text, keys in (
            ("0 1 % first\n0.5 3 %second\n1 2\t%\n", {}),
            ("Duty 50 %\nt;w\n0;1\n0.5;3\n1;2\nEnd of run\n", {}),
            ("0,1,5 %\n0.5,3,6 %\n1,2,7 %\n", {"columns": [1, 2]}),
            ("0;5 %;1\n0.5;6 %;3\n1;7 %;2\n", {"columns": [1, 3]}),
            ("Damping 5 %\n1\n3\n2\n", {"step": 0.5}),
        ):
            with self.subTest(text), warnings.catch_warnings(action="error"):
                self.assertAlmostEqual(hs.solve(self.job(text, **keys))["area"], AREA)

    def test_a_step(self) -> None:
        self.assertAlmostEqual(hs.solve(self.job("1\n3\n2\n", step=0.5))["area"], AREA)

    def test_a_saved_chart_has_the_samples_that_were_solved(self) -> None:
        columns = ["x-axis", {"name": "2"}]
        for job in self.job(CHANNELS, columns=columns), self.job("1\n3\n2\n", step=0.5):
            file = Path(job["data"]["W"]["file"])
            chart = hs.solve(job)
            file.unlink()
            for name in "folder", "chart.nc":
                with self.subTest(job=chart.job, name=name):
                    chart.save(file.with_name(name))
                    self.assertEqual(hs.solve(hs.load(file.with_name(name)).job), chart)


if __name__ == "__main__":
    unittest.main()
