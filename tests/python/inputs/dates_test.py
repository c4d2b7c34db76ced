"""Dates and times of day as the times of tabulated functions, in files and in Python."""

import datetime
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
import pandas as pd
from numpy.testing import assert_allclose

DAYS = pd.date_range("2020-02-28", periods=3)
VALUES = [1.5, 2.5, 4.0]


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def file(self, times, unit, values=None, **keys):
        path = self.folder / f"{len(list(self.folder.iterdir()))}.csv"
        rows = zip(times, values or range(1, len(times) + 1), strict=True)
        path.write_text("".join(f"{t},{w}\n" for t, w in rows))
        return {"file": path, **({"time_unit": unit} if unit else {}), **keys}

    def solve(self, output="x(1)", **data):
        options = {"interpolation": "linear", "outside": "constant"}
        data = {name: x | options if isinstance(x, dict) else x for name, x in data.items()}
        rate = " + ".join(f"{name}(t)" for name in data)
        return hs.solve(f"x' = {rate}", data=data, start={"x": 0}, t=1, output=output)

    def check(self, true, **data):
        """Compare the times that a saved chart has, for one function or a list of several."""
        self.solve(**data).save(self.folder / "chart")
        saved = hs.load(self.folder / "chart").job["data"]
        for name, times in zip(data, true if len(data) > 1 else [true], strict=True):
            assert_allclose(saved[name]["table"]["t"], times, rtol=1e-14)

    def refuse(self, message, **data):
        self.assertRaisesRegex(hs.JobError, message, self.solve, **data)


class Files(Case):
    def test_the_unit_is_required(self):
        for times in ["2020-03-01", "2020-03-02"], ["12:00:00", "12:00:01"]:
            self.refuse('csv:1: (?s:.*)"time_unit": "s"', W=self.file(times, None))
        self.refuse('remove "time_unit"', W=self.file([1, 2], "s"))

    def test_units_of_fixed_length(self):
        for unit, days in {"s": 86400, "min": 1440, "h": 24, "day": 1, "week": 1 / 7}.items():
            self.check(days * np.arange(3), W=self.file(DAYS, unit))

    def test_months_and_years_follow_the_calendar(self):
        for times, unit, true in (
            (["2023-12", "2024-01", "2024-03"], "month", [0, 1, 3]),
            (["2024-01-15", "2024-02-15", "2024-03-01"], "month", [0, 1, 1 + 15 / 29]),
            (["2024-01-30", "2024-02-29", "2024-03-30"], "month", [0, 1, 2]),
            (["2023-02-28", "2023-03-31", "2023-04-30"], "month", [0, 1, 2]),
            (["2023-02-28", "2023-03-28", "2023-04-28"], "month", [0, 1, 2]),
            (["1899-07-01", "1900-07-01", "2000-07-01"], "year", [0, 1, 101]),
            (["2024-01-01", "2024-07-02", "2025-01-01"], "year", [0, 0.5, 1]),
        ):
            with self.subTest(times):
                self.check(true, W=self.file(times, unit))
        self.refuse("no dates", W=self.file(["12:00:00", "13:00:00"], "month"))

    def test_the_time_0_is_the_earliest_row_of_all_tables(self):
        early = self.file(["2020-02-26", "2020-02-27", "2020-02-28"], "day", ["", 1, 2])
        self.check([[2, 3, 4], [1, 2]], U=self.file(DAYS, "day"), V=early)
        self.check([0, 1, 2], W=self.file(DAYS[::-1], "day"))
        clock = self.file(["12:00:00", "13:00:00"], "h")
        self.check([[0.5, 2], [0, 1]], U=self.file(["12:30:00", "14:00:00"], "h"), V=clock)
        self.refuse("times of day", U=early, V=clock)

    def test_spellings(self):
        for times, true in (
            (["31.01.2024", "01.02.2024"], [0, 24]),
            (["01/02/2024", "13/02/2024"], [0, 288]),
            (["01/15/24 11:00 PM", "01/16/24 12:30 AM"], [0, 1.5]),
            (["31/12/99", "01/01/00"], [0, 24]),
            (["31-Jan-2024", "1-Feb-2024"], [0, 24]),
            (['"Jan 31, 2024"', '"February 2, 2024 6:00"'], [0, 54]),
            (["2024-03-31 01:00:00+01:00", "2024-03-31 03:00:00+02:00"], [0, 1]),
            (["23:30:00", "00:30:00"], [0, 1]),
            (["0 days 00:00:00", "1 days 02:00:00"], [0, 26]),
        ):
            with self.subTest(times):
                self.check(true, W=self.file(times, "h"))

    def test_dates_with_two_readings_or_none(self):
        for times, message in (
            (["01/02/2024", "01/03/2024"], ":1: .*day or the month"),
            (["24/01/13", "24/01/14"], ":1: .*year"),
            (["13/01/2024", "01/14/2024"], ":2: .*not written like"),
            (["2023-02-28", "2023-02-29", "2023-03-01"], ":2: .*not a valid date"),
        ):
            self.refuse(message, W=self.file(times, "day"))
        same_day = self.file(["01/02/2024 10:00", "01/02/2024 11:00"], "h")
        self.check([0, 1], W=same_day)
        self.refuse("day or the month", U=same_day, V=self.file(DAYS, "h"))


class Python(Case):
    def list_tables(self):
        days = [x.date() for x in DAYS]
        return [
            (DAYS, VALUES),
            (DAYS[::-1], VALUES[::-1]),
            (DAYS.to_numpy().astype("M8[D]"), VALUES),
            (DAYS.tz_localize("Asia/Tokyo"), VALUES),
            (days, VALUES),
            (DAYS - DAYS[0], VALUES),
            ([datetime.timedelta(k) for k in range(3)], VALUES),
            pd.Series(VALUES, DAYS),
            pd.DataFrame({"date": DAYS, "cases": VALUES}),
            pd.DataFrame({"cases": VALUES, "date": DAYS}),
            pd.DataFrame({"cases": VALUES}, DAYS),
            pd.DataFrame({"cases": VALUES}, DAYS - DAYS[0]),
            pd.DataFrame({"cases": VALUES}, DAYS.to_period()),
            pd.DataFrame({"cases": VALUES}, DAYS.astype(str)),
            pd.DataFrame({"date": DAYS.astype(str), "cases": VALUES})[::-1],
            pd.DataFrame({"date": DAYS.tz_localize("Asia/Tokyo").astype(str), "cases": VALUES}),
            pd.DataFrame({"date": DAYS, "cases": VALUES}).set_index("date", drop=False),
        ]

    def test_dates_and_durations(self):
        for table in self.list_tables():
            with self.subTest(table):
                chart = self.solve("W(36)", W={"table": table, "time_unit": "h"})
                self.assertEqual(chart["F"], 3.25)
                self.assertEqual(hs.solve(chart.job), chart)
                self.refuse('"time_unit": "day"', W=table)
        self.refuse('"time_unit": "day"', W={"x": DAYS, "values": VALUES})

    def test_they_share_the_time_0_with_files(self):
        early = self.file(["2020-02-26", "2020-02-27"], "day")
        chart = self.solve("U(3)", U={"table": (DAYS, VALUES), "time_unit": "day"}, V=early)
        self.assertEqual(chart["F"], 2.5)
        chart.save(self.folder / "chart")
        self.assertEqual(hs.solve(hs.load(self.folder / "chart").job), chart)

    def test_refusals(self):
        self.refuse("need dates", W={"table": (DAYS - DAYS[0], VALUES), "time_unit": "year"})
        self.refuse("NaT", W={"table": (DAYS.insert(1, pd.NaT), [1, 2, 3, 4]), "time_unit": "s"})
        self.refuse("plain numbers", W={"table": ([0, 1, 2], VALUES), "time_unit": "s"})
        self.refuse("time_unit", W={"table": (["2020-01-01", "2020-01-02"], [1, 2])})


class Frames(Case):
    COUNTS = pd.DataFrame({"cases": [0, 4, 8], "deaths": [0, 1, 3]})

    def test_an_index_of_times_beside_two_columns_is_ambiguous(self):
        for index, keys in (
            (DAYS, {"time_unit": "day"}),
            (DAYS - DAYS[0], {"time_unit": "day"}),
            (DAYS.astype(str), {"time_unit": "day"}),
            (pd.MultiIndex.from_product([["Oslo"], DAYS]), {"time_unit": "day"}),
            *((pd.Index([0, 1, 3], name=x), {}) for x in ("t", "Time (s)", "t_ms", "day")),
        ):
            frame = self.COUNTS.set_axis(index)
            with self.subTest(index), self.assertRaises(hs.JobError) as caught:
                self.solve(W={"table": frame, **keys})
            pairs = caught.exception.hint.removeprefix("pass a pair: ").replace(", or ", ", ")
            by_index, by_column = eval(pairs, {"df": frame})
            self.assertEqual(self.solve("W(1)", W={"table": by_index, **keys})["F"], 4)
            self.assertEqual(self.solve("W(1)", W={"table": by_column})["F"], 0.25)

    def test_any_other_index_is_ignored(self):
        for frame in (
            self.COUNTS.set_axis([7, 2, 4]),
            self.COUNTS.set_axis([1.5e-5, 2e-5, 3e-5]),
            self.COUNTS.set_axis(pd.Index(["0-4", "5-9", "10+"], name="trial")),
            self.COUNTS.set_axis(DAYS).rename(columns={"cases": "t"}),
        ):
            self.check([0, 4, 8], W={"table": frame})

    def test_the_hint_joins_the_columns_of_a_date(self):
        frame = pd.DataFrame({"year": 2024, "month": [1, 2, 2], "day": [31, 1, 3], "w": [5, 6, 7]})
        with self.assertRaises(hs.JobError) as caught:
            self.solve(W=frame)
        pair = eval(caught.exception.hint.partition("such as ")[2], {"df": frame, "pandas": pd})
        self.check([0, 1, 3], W={"table": pair, "time_unit": "day"})

    def test_one_column(self):
        frame = self.COUNTS.set_index("cases")
        self.check([0, 4, 8], W={"table": frame})
        frame = frame.rename_axis(None)
        self.refuse(r"pass a pair: \(df.index, df\['deaths'\]\)", W=frame)
        self.check([0, 4, 8], W={"table": (frame.index, frame["deaths"])})

    def test_a_faulty_cell_is_named(self):
        gap = pd.DataFrame({"t": [0, 1, 2], "w": [5, None, 7]})
        self.refuse(r"w\[1\] is nan", W=gap.convert_dtypes())
        self.check([0, 2], W={"table": gap.convert_dtypes().dropna()})
        self.refuse("row 1 .*BLQ", W=gap.assign(w=["5", "BLQ", "7"]))

    def test_other_dates_as_text_are_no_quotients(self):
        frame = pd.DataFrame({"date": ["01/02/2024", "03/02/2024"], "w": [1, 2]})
        for table in frame, frame.set_index("date"), (frame.date, frame.w):
            self.refuse("pandas.to_datetime", W=table)
        frame["date"] = pd.to_datetime(frame.date, format="%d/%m/%Y")
        self.check([0, 2], W={"table": frame, "time_unit": "day"})


if __name__ == "__main__":
    unittest.main()
