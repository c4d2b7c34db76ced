"""What the columns and values of a data file mean: missing values, names, clocks, steps and edges.

The layouts are those of real files, and the values are invented. An ambiguous file is
refused, and each spelling in the hint must give its reading.
"""

import json
import re
import tempfile
import unittest
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

Content = str | bytes | np.ndarray


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory()), "given.txt")
        self.enterContext(warnings.catch_warnings(action="error"))
        warnings.filterwarnings("ignore", '.*columns of "points"')

    def solve(self, content: Content, **job: Any) -> hs.Chart:
        with self.file.open("wb") as file:
            if isinstance(content, np.ndarray):
                np.save(file, content)
            else:
                file.write(content.encode() if isinstance(content, str) else content)
        return hs.solve({"equations": "x' = 0", "start": {"x": 1}, "t": 1, **job}, threads=1)

    def function(self, content: Content, **keys: Any) -> list[list[float]]:
        """The times and the values that a saved chart has."""
        data = {"W": {"file": self.file, "outside": "constant", **keys}}
        self.solve(content, data=data, output="W(0.5)").save(self.file.with_name("chart"))
        table = hs.load(self.file.with_name("chart")).job["data"]["W"]
        self.assertNotIn("missing", table)
        return [table["table"]["t"], table["table"]["w"]]

    def points(self, content: Content, **keys: Any) -> Any:
        return self.solve(content, points={"file": self.file, **keys}, output={"F": "k"})["F"]

    def vector(self, content: Content, **keys: Any) -> Any:
        let = {"A": {"file": self.file, **keys}}
        return self.solve(content, index={"j": 3}, let=let, output={"F[j]": "A[j]"})["F"]

    def edges(self, content: Content, **keys: Any) -> dict[tuple[int, int], float]:
        let = {"A": {"edges": self.file, "symmetric": False, **keys}}
        a = self.solve(content, index={"j": 3, "k": 3}, let=let, output={"F[j,k]": "A[j,k]"})["F"]
        return {(j, k): a[j, k] for j, k in np.argwhere(a).tolist()}

    def check(self, read: Callable[..., Any], content: Content, true: Any, **keys: Any) -> None:
        with self.subTest(content, **keys):
            if isinstance(true, dict):
                self.assertEqual(read(content, **keys), true)
            else:
                assert_allclose(read(content, **keys), true, rtol=1e-7)

    def refuse(self, read: Callable[..., Any], content: Content, **keys: Any) -> hs.JobError:
        with self.assertRaises(hs.JobError, msg=content) as caught:
            read(content, **keys)
        return caught.exception

    def follow(
        self, read: Callable[..., Any], content: Content, key: str, *readings: Any, **keys: Any
    ) -> None:
        """The file is refused, and the values of the key in the hint give these readings."""
        hint = self.refuse(read, content, **keys).hint
        starts = [match.end() for match in re.finditer(f'"{key}": ', hint)]
        self.assertEqual(len(starts), len(readings), hint)
        for start, true in zip(starts, readings, strict=True):
            value, _ = json.JSONDecoder().raw_decode(hint, start)
            self.check(read, content, true, **keys | {key: value})


class MissingValues(Case):
    def test_usual_markers(self) -> None:
        for x in -9999, -999, -99, -99.99, -9.99, -7999, -999.25, 99, 999.9, 9999, 99999.99:
            skipped, kept = [[0, 2, 3], [3, 4, 4.5]], [[0, 1, 2, 3], [3, x, 4, 4.5]]
            for content, keys in (
                (f"t,T\n0,3\n1,{x}\n2,4\n3,4.5\n", {}),
                (f"t;T\n0;3\n1;{x}\n2;4\n3;4.5\n".replace(".", ","), {}),
                ("".join(f"7 20210301 {w:9.2f} 0\n" for w in kept[1]), {"columns": [3], "step": 1}),
                (f"4 1.0\n3 {x} 4\n4.5\n", {}),
                (np.array(kept), {}),
                (np.array(kept, np.float32).T, {}),
            ):
                self.follow(self.function, content, "missing", skipped, kept, **keys)

    def test_a_marker_that_the_header_declares(self) -> None:
        for header, x in ("# missing_value = -999", -999), ("Missing data are -1.", -1):
            text = f"{header}\nday,T\n1,-700\n2,{x}\n3,14.5\n"
            readings = [[1, 3], [-700, 14.5]], [[1, 2, 3], [-700, x, 14.5]]
            self.follow(self.function, text, "missing", *readings)

    def test_one_hint_has_all_kinds_of_gap(self) -> None:
        text = "t,w\n0,1\n1,\n2,Ice\n3,-9999\n4,NA\n5,-999\n6,#VALUE!\n7\n8,7\n"
        readings = [[0, 8], [1, 7]], [[0, 3, 5, 8], [1, -9999, -999, 7]]
        self.follow(self.function, text, "missing", *readings)
        self.assertIn(":4: ", self.refuse(self.function, text, missing=["", -9999]).text)

    def test_a_gap_keeps_the_times_of_later_samples(self) -> None:
        true = [[0, 1], [1.5, 2.5]]
        for content in "1.5\nnan\n2.5\n", np.array([1.5, np.nan, 2.5]):
            self.follow(self.function, content, "missing", true, step=0.5)
        self.check(self.function, "1.5\nM\n2.5\n", true, step=0.5, missing=["M"])
        self.check(self.function, "1.5\n-1.0\n2.5\n", true, step=0.5, missing=["-1"])

    def test_a_marker_does_not_apply_to_the_times(self) -> None:
        self.check(self.function, "t,w\n0,1\n1,0\n2,3\n", [[0, 2], [1, 3]], missing=[0])

    def test_values_that_resemble_markers(self) -> None:
        for values in [-997, -998, -999], [-80, -99, 20], [10, 60, 99], [999, 999, 999]:
            text = "t,w\n" + "".join(f"{t},{w}\n" for t, w in enumerate(values))
            self.check(self.function, text, [[0, 1, 2], values])
        self.check(self.points, "town,k\nA,99\nB,299\nC,999\n", [99, 299, 999])
        self.check(self.points, np.array([1, -999, 2]), [1, -999, 2], columns=["k"])
        text = "t,fast,slow\n0,1,10\n1,2,\n2,3,14\n"
        self.check(self.function, text, [[0, 2], [10, 14]], columns=["t", "slow"])

    def test_points(self) -> None:
        text = "id,k,other\na,1.5,-9999\nb,-999,1\nc,,1\nd,2,\n"
        self.follow(self.points, text, "missing", [1.5, 2], [1.5, -999, 2])
        chart = self.solve(
            text, points={"file": self.file, "missing": [-999, ""]}, output={"F": "k"}
        )
        self.assertEqual(list(chart.labels["id"]), ["a", "d"])
        self.assertEqual(hs.solve(chart.job), chart)
        self.follow(self.points, np.array([1, np.nan, 2], "f4"), "missing", [1, 2], columns=["k"])

    def test_arrays(self) -> None:
        self.follow(self.vector, "n\n5\n-9999\n7\n", "missing", [5, -9999, 7])
        error = self.refuse(self.vector, "n\n5\n-9999\n7\n", missing=[-9999])
        self.assertEqual(error.path, "let.A.missing")
        readings = {(0, 1): 2}, {(0, 1): 2, (1, 2): -999}
        self.follow(self.edges, "0 1 2\n1 2 -999\n2 0 NA\n", "missing", *readings)

    def test_rows_without_a_time_or_a_node(self) -> None:
        for time in "", "NA", "#DIV/0!":
            self.follow(self.function, f"t,w\n0,1\n{time},2\n2,3\n", "missing", [[0, 2], [1, 3]])
        text = "t,w\n2020-01-01,1\n,2\n2020-01-03,3\n"
        self.follow(self.function, text, "missing", [[0, 2], [1, 3]], time_unit="day")
        text = "from,to,weight\na,b,2\nb,c,1\nTotal,,3\n"
        self.follow(self.edges, text, "missing", {(0, 1): 2, (1, 2): 1})

    def test_summaries(self) -> None:
        for end in "Total,6\n", "mean,2\nsd,1\n", "\nMEAN:,2\nN,3\n":
            text = "id,k\n0,1\n1,2\n2,3\n" + end
            self.follow(self.points, text, "missing", [1, 2, 3])
            self.follow(self.vector, text, "missing", [1, 2, 3], column="k")
            self.follow(self.function, text, "missing", [[0, 1, 2], [1, 2, 3]])
        self.follow(self.points, "id,k\na,1\nb,-999\nSum,1\n", "missing", [1], [1, -999])

    def test_wrong_keys(self) -> None:
        for missing in [[1]], [None], list(range(100)):
            error = self.refuse(self.function, "0 1\n1 2\n", missing=missing)
            self.assertEqual(error.path, "data.W.missing")


class DecimalMarks(Case):
    def test_the_job_decides_where_the_file_does_not(self) -> None:
        self.follow(
            self.points, 'id,k\na,"52,000"\nb,"1,500"\n', "decimal", [52000, 1500], [52, 1.5]
        )
        text = "a;1.250\nb;2.500\nc;7\n"
        self.follow(self.vector, text, "decimal", [1.25, 2.5, 7], [1250, 2500, 7])
        text = "0,95\n1,12\n2,50\n"
        self.check(self.function, text, [[0, 1, 2], [95, 12, 50]], decimal=".")
        self.check(self.vector, text, [0.95, 1.12, 2.5], decimal=",")
        self.assertIn("decimal mark", self.refuse(self.points, "k;j\n1.5;1\n", decimal=",").text)


class ColumnsOfText(Case):
    def test_they_may_hold_the_times_or_the_values(self) -> None:
        for text in (
            "date,total,new\nMar 1,0,0\nMar 2,5,5\nMar 3,14,9\n",
            "week,cases,deaths\n2020-W10,0,0\n2020-W11,5,2\n2020-W12,14,9\n",
            "Jan,0,0\nFeb,5,5\nMar,14,9\n",
        ):
            self.assertIn('[VALUES] and "step"', self.refuse(self.function, text).hint)
            self.check(self.function, text, [[0, 1, 2], [0, 5, 14]], columns=[2], step=1)
        for text in (
            "t,flow,gauge\n0,5.5e,1\n1,6.5e,1\n2,7.0,1\n",
            "t,gauge,flow\n0,1,5.5e\n1,1,6.5e\n2,1,7.0\n",
        ):
            self.assertIn('"flow"', self.refuse(self.function, text).text)
        self.refuse(
            self.function, "day,time,c\nMar 1,08:00:00,1\nMar 3,09:00:00,2\n", time_unit="h"
        )

    def test_labels_and_remarks_do_not(self) -> None:
        for text in (
            "specimen,strain,stress\nsteel,0,1.5\nsteel,1,2.5\n",
            "id,time,conc\n1a,0,1.5\n2b,1,2.5\n",
            "time,conc,remark\n0,1.5,1st dose\n1,2.5,2nd dose\n",
            "x,y,note\n0,1.5,start\n1,2.5,\n",
        ):
            self.check(self.function, text, [[0, 1], [1.5, 2.5]])
        text = "station,date,flow,quality\nUpper,2023-05-01,1.5,good\nUpper,2023-05-02,2.5,fair\n"
        self.check(self.function, text, [[0, 1], [1.5, 2.5]], time_unit="day")

    def test_an_unknown_form_of_date_is_named(self) -> None:
        for keys in {}, {"columns": [1, 2]}:
            error = self.refuse(self.function, "week,n\n2020-W10,3\n2020-W11,5\n", **keys)
            self.assertEqual(error.path, "data.W.file")
            self.assertIn("date", error.text)
        text = "time,G\n20180101:0010,1\n20180101:0110,2\n"
        self.check(self.function, text, [[0, 1], [1, 2]], time_unit="h")


class Names(Case):
    def test_further_lines_may_follow_the_names(self) -> None:
        for header in (
            "time,speed,torque\ns,rpm,Nm\n",
            "time,speed,torque\nF8.1,15s,14n\n",
            '"TOA5","site","logger","1"\n"time","speed","torque"\n"TS","RN","Nm"\n"","Avg","Tot"\n',
            "# time speed torque\n# s 1/min Nm\n",
            "time,speed,torque\ns,\xb0/s,Nm\n",
            "time (s),speed (rpm),torque (N m)\n",
            '"time\n(s)","speed\n(rpm)","torque\n(Nm)"\n',
            "time/s,speed/rpm,torque / Nm\n",
            "time,speed,torque\ns,torque,Nm\n",
        ):
            content = (header + "0,900,1.5\n1,950,2.5\n").encode("cp1252")
            self.check(self.function, content, [[0, 1], [1.5, 2.5]], columns=["time", "torque"])
            for keys in {}, {"columns": ["time", "power"]}:
                self.assertRegex(self.refuse(self.function, content, **keys).text, '2 "speed')

    def test_a_river_gauge(self) -> None:
        text = (
            "# a gauge\nagency\tsite_no\tdatetime\t07_00060\t07_00060_cd\n5s\t15s\t20d\t14n\t10s\n"
        )
        text += "".join(f"ABCD\t01234500\t2015-01-0{d}\t{200 + d}\tA\n" for d in (1, 2))
        keys = {"columns": ["datetime", "07_00060"], "time_unit": "day"}
        self.check(self.function, text, [[0, 1], [201, 202]], **keys)

    def test_units_are_known_by_their_place(self) -> None:
        for units in "Nm,psi", "furlong,", "-,kcal", "1/fortnight,m^2":
            self.check(self.points, f"k,p\n{units}\n1.5,1\n2.5,1\n", [1.5, 2.5])
        self.check(
            self.function, "p,U,V\nm,V,A\n0,7,1\n1,8,2\n", [[0, 1], [1, 2]], columns=[1, "V"]
        )
        self.follow(self.points, "id,k,p\nA,failed,failed\nB,2,1\n", "missing", [2])

    def test_a_title_or_units_may_have_the_name_in_another_column(self) -> None:
        text = "# p U V\n# m V A\n0 7 1\n1 8 2\n"
        self.assertIn("ambiguous", self.refuse(self.function, text, columns=[1, "V"]).text)
        self.check(self.function, text, [[0, 1], [1, 2]], columns=[1, 3])
        self.assertIn("ambiguous", self.refuse(self.points, "# k sweep\n# mass k\n1 2\n").text)

    def test_a_name_in_brackets_is_not_another_name(self) -> None:
        text = "time\tV(n10)\tI(R1)\n0\t1.5\t7\n1\t2.5\t8\n"
        for name in "V(out)", "V(n1)", "V(n100)":
            self.refuse(self.function, text, columns=["time", name])
        self.check(self.function, text, [[0, 1], [1.5, 2.5]], columns=["time", "v(N10)"])


class TimesOfDay(Case):
    ROWS = "2024-03-01,08:00,10\n2024-03-02,20:00,4\n2024-03-04,08:00,1\n"
    JOINED, ALONE = [[0, 36, 72], [10, 4, 1]], [[0, 24, 72], [10, 4, 1]]

    def test_a_clock_that_belongs_to_the_dates(self) -> None:
        for header in "date,time,c\n", "Datum,Uhrzeit (MEZ),c\n", "":
            self.check(self.function, header + self.ROWS, self.JOINED, time_unit="h")
        for time in "Start", ["Date", "Start"]:
            text = "Date,Start,c\n" + self.ROWS
            self.check(self.function, text, self.JOINED, columns=[time, "c"], time_unit="h")
        text = "DATE,MST,G\n10/14/2018,00:00,1\n10/14/2018,00:30,2\n"
        self.check(self.function, text, [[0, 0.5], [1, 2]], columns=["DATE", "G"], time_unit="h")

    def test_any_other_clock_is_ambiguous(self) -> None:
        for text in (
            "Date,Sampling time,c\n" + self.ROWS,
            "Date,Sampling time,c\n" + self.ROWS.replace("-", ""),
            "Date,c,Time of maximum gust\n" + re.sub(r"(,\d+:00)(,\d+)", r"\2\1", self.ROWS),
        ):
            keys = {"columns": ["Date", "c"], "time_unit": "h"}
            self.follow(self.function, text, "columns", self.JOINED, self.ALONE, **keys)
        text = "date,sunshine,T\n" + self.ROWS
        self.follow(self.function, text, "columns", self.JOINED, self.ALONE, time_unit="h")

    def test_each_date_has_its_own_clock(self) -> None:
        text = "from,time,to,time,c\n" + "".join(
            f"2024-02-01,01:00,{x}\n" for x in self.ROWS.split()
        )
        for time in "to", 4:
            self.check(self.function, text, self.JOINED, columns=[time, "c"], time_unit="h")


class TimesInSeveralColumns(Case):
    def test_dates_from_the_year_to_the_second(self) -> None:
        for header, first, second, unit, span in (
            ("year,month", "2019,12", "2020,2", "month", 2),
            ("Year,Mon,Day", "2020,Feb,28", "2020,Mar,1", "day", 2),
            ("y,m,d", "2.02e3,1.0,30.0", "2.02e3,2.0,2.0", "day", 3),
            ("YY,MM,DD,hh,mm", "2020,12,31,23,50", "2021,01,01,00,10", "min", 20),
            ("a,b,c,d,e,f", "2020,1,1,0,0,59.9", "2020,1,1,0,1,0.2", "s", 0.3),
            ("year,month,day,time", "2020,1,1,23:30", "2020,1,2,01:00", "h", 1.5),
            ("date,hour of day", "2024-01-01,24", "2024-01-02,1.5", "h", 1.5),
            ("date,hour,minute", "20240101,22,0", "20240102,1,30", "h", 3.5),
            ("date,hour", "31.01.2024,22", "01.02.2024,1", "h", 3),
        ):
            text, names = f"{header},v\n{first},5\n{second},6\n", header.split(",")
            for time in names, list(range(1, len(names) + 1)):
                keys = {"columns": [time, "v"], "time_unit": unit}
                self.check(self.function, text, [[0, span], [5, 6]], **keys)

    def test_no_listed_column_is_ignored_or_mistaken(self) -> None:
        for header, first, second in (
            ("day,hour", "1,6", "2,12"),
            ("a,b", "1,6", "2,12"),
            ("year,quarter", "2020,1", "2020,2"),
            ("year,day_of_year", "2020,1", "2020,2"),
            ("year,month,hour", "2020,1,1", "2020,1,2"),
            ("day,month,year", "1,1,2020", "2,1,2020"),
            ("year,month,day", "2023,2,28", "2023,2,29"),
            ("date,minute", "2024-01-01,5", "2024-01-01,10"),
            ("date,hour", "2024-01-01,0", "2024-01-01,100"),
            ("a,b", "2024-01,5", "2024-02,6"),
            ("a,b", "2024-01-01,2024-01-02", "2024-01-03,2024-01-04"),
            ("a,b", "08:00:00,2024-01-01", "09:00:00,2024-01-02"),
            ("a,b,c", "2024-01-01,08:00,1", "2024-01-02,08:00,2"),
        ):
            text, columns = f"{header},v\n{first},5\n{second},6\n", [header.split(","), "v"]
            error = self.refuse(self.function, text, columns=columns, time_unit="day")
            self.assertIn("from the year to the second", error.hint)
        error = self.refuse(self.function, "day,hour,v\n1,18,5\n2,6,6\n", columns=[[1, 2], 3])
        self.assertIn("from the year to the second", error.hint)
        self.refuse(self.function, "# dt = 1\nn,b,v\n1,6,5\n2,7,6\n", columns=[[1, 2], 3])
        self.refuse(self.function, np.array([[1, 6, 5], [2, 7, 6], [3, 8, 7]]), columns=[[1, 2], 3])

    def test_their_numbers_are_no_other_channels(self) -> None:
        text = "year,month,v\n2020,1,5\n2020,2,\n2020,3,7\n"
        keys = {"columns": [["year", "month"], "v"], "time_unit": "month"}
        self.follow(self.function, text, "missing", [[0, 2], [5, 7]], **keys)


class Jumps(Case):
    ROWS = (0, 0), (1, 1), (2, 2), (2, 9), (3, 8)

    def evaluate(self, rows: Any, **keys: Any) -> Any:
        """Values and the integral of a file. A table and the stored job must agree."""
        job = {"equations": "x' = W(t)", "start": {"x": 0}, "t": 3, "grid": {"s": [-1, 1.5, 2, 4]}}
        job["output"] = {"F": "W(s)", "G": "x(3)"}
        text, keys = "".join(f"{t},{w}\n" for t, w in rows), keys | {"outside": "constant"}
        chart = self.solve(text, data={"W": {"file": self.file, **keys}}, **job)
        chart.save(self.file.with_name("chart"))
        table = self.solve(text, data={"W": {"table": np.array(rows), **keys}}, **job)
        for other in table, hs.solve(hs.load(self.file.with_name("chart")).job):
            assert_allclose(other["G"], chart["G"])
        return [*chart["F"], chart["G"][0]]

    def test_each_side_is_interpolated_alone(self) -> None:
        for rows in self.ROWS, self.ROWS[::-1]:
            self.follow(self.evaluate, rows, "breaks", [0, 1.5, 9, 8, 10.5])
        for kind in "linear", "cspline", "akima", "steffen":
            self.check(
                self.evaluate, self.ROWS, [0, 1.5, 9, 8, 10.5], breaks=[2], interpolation=kind
            )
        for kind in "periodic", "piecewise":
            keys = {"breaks": [2], "interpolation": kind}
            self.follow(self.evaluate, self.ROWS, "interpolation", [0, 1.5, 9, 8, 10.5], **keys)

    def test_jumps_at_the_ends(self) -> None:
        self.check(
            self.evaluate, [(0, 7), (0, 1), (2, 3), (2, 5)], [7, 2.5, 5, 5, 9], breaks=[0, 2]
        )

    def test_other_repetitions_are_refused(self) -> None:
        self.refuse(self.evaluate, self.ROWS, breaks=[1])
        self.refuse(self.evaluate, [(0, 0), (1, 1), (1, 2), (1, 3), (2, 0)], breaks=[1])
        self.refuse(self.evaluate, [(1, 1), (1, 2)], breaks=[1])
        data = {"W": {"table": np.array(self.ROWS)}}
        self.assertIn('"breaks": [2]', self.refuse(self.solve, "", data=data, output="W(1)").hint)

    def test_breaks_count_from_the_time_0_of_all_tables(self) -> None:
        text = "2024-01-05,0\n2024-01-06,0\n2024-01-06,5\n2024-01-07,5\n"
        data = {
            "W": {"file": self.file, "time_unit": "day", "breaks": [5]},
            "V": {"table": (["2024-01-01", "2024-01-09"], [0, 8]), "time_unit": "day"},
        }
        self.assertEqual(self.solve(text, data=data, output="W(5.5) + V(1)")["F"], 6)


class Labels(Case):
    HEADERS = (
        ("# columns: t u v", " "),
        ("# columns: t, u, v", " "),
        ("# columns: t,u,v", ","),
        ("# Columns: t (s) u (m/s) v (m)", "\t"),
        ("#! FIELDS t u v\n#! SET min_u -pi", " "),
        ('VARIABLES = "t","u","v"', " "),
        ('VARIABLES="t" "u" "v"', ","),
        ("Oxygen demand test\n\nData:   t   u   v", "  "),
    )

    def test_a_label_before_the_names(self) -> None:
        for header, separator in self.HEADERS:
            text = header + "\n0 5 100\n1 6 150\n2 7 220\n".replace(" ", separator)
            self.check(self.function, text, [[0, 1, 2], [100, 150, 220]], columns=["t", "v"])
            self.check(self.vector, text, [0, 1, 2], column="t")
            self.check(self.points, text.replace("u", "k"), [5, 6, 7])

    def test_y_before_x(self) -> None:
        readings = [[10, 16], [1, 2]], [[1, 2], [10, 16]]
        hint = self.refuse(self.function, "Data: y x\n10 1\n16 2\n").hint
        for columns, true in zip(re.findall(r"\[.*?\]", hint), readings, strict=True):
            self.check(self.function, "Data: y x\n10 1\n16 2\n", true, columns=json.loads(columns))
        self.check(self.function, "Data: y x\n10 1\n16 2\n12 3\n", [[1, 2, 3], [10, 16, 12]])

    def test_titles_and_settings_are_no_names(self) -> None:
        for header in "Range: 0 10", "Plot: volts time\nsec volts", "Author: Jane Doe":
            self.check(self.function, header + "\n0 5\n2 6\n", [[0, 2], [5, 6]])
        self.check(self.function, "a: s,b\n0,5\n2,6\n", [[0, 2], [5, 6]], columns=["a: s", "b"])
        self.check(self.points, "Swept: k m\n# m k\n1 2\n3 4\n", [2, 4])


class Vectors(Case):
    def test_measurements_as_text_are_not_replaced_by_their_times(self) -> None:
        for form in "{} ± 1.0", "{}+/-1", "{}mV", "{} mV", "{}(3)", "${}", "€{}", "[{}]", "<{}":
            for header in "t,y\n", "":
                rows = "".join(f"{t},{form.format(t + 4.1)}\n" for t in (1, 2, 4))
                hint = self.refuse(self.vector, header + rows).hint
                times, values = map(int, re.findall(r'"column": (\d)', hint))
                self.check(self.vector, header + rows, [1, 2, 4], column=times)
                self.check(self.vector, header + "1,5.1\n2,6\n4,8\n", [5.1, 6, 8], column=values)

    def test_labels_may_begin_with_digits(self) -> None:
        for labels in (
            ("0-4", "5-9", "10+"),
            ("0\N{EN DASH}4", "5 \N{EN DASH} 9", "10 to 14"),
            ("08:00", "12:00", "18:00"),
            ("2020-01-01", "2020-01-15", "2020-02-01"),
            ("1st dose", "2nd dose", "3rd dose"),
            ("fine", "2 tablets", "fine"),
        ):
            self.check(self.vector, "n,label\n5,{}\n10,{}\n20,{}\n".format(*labels), [5, 10, 20])
        self.check(self.vector, "dose,n\n5 mg,5\n6 mg,10\n7 mg,20\n", [5, 10, 20])

    def test_a_column_by_its_position(self) -> None:
        for content in (
            "0,2\n1,4.5\n2,3\n",
            "0,1\n0.0,2\n1.0,4.5\n2.0,3\n",
            "# my own t y\n0 2\n1 4.5\n2 3\n",
            "t;y;note\n0;2;a\n1;4,5;7\n2;3;\nMeasured in May\n",
            np.array([[0, 2], [1, 4.5], [2, 3]]),
        ):
            for column in 2, {"position": 2}:
                self.check(self.vector, content, [2, 4.5, 3], column=column)
        self.follow(self.vector, "0,2\n1,4.5\n2,3\n", "column", [2, 4.5, 3])
        self.check(self.vector, "0,5\n1,6\n2,7\n", [5, 6, 7], column="2")
        for column in "2", {"name": "2"}, 2020:
            self.check(
                self.vector, "id,1,2,2020\na,0,5,5\nb,0,6,6\nc,0,7,7\n", [5, 6, 7], column=column
            )
        for column in 0, 3, 1.5, "", {}:
            self.refuse(self.vector, "0,5\n1,6\n2,7\n", column=column)

    def test_a_first_line_of_years_may_be_a_header(self) -> None:
        self.follow(
            self.vector, "town,2020,2021\nA,1,4\nB,2,5\nC,3,6\n", "column", [1, 2, 3], column=2
        )
        for content in "A,2020\nB,2\nC,3\n", "town,n\nA,2020\nB,2\nC,3\n":
            self.check(self.vector, content, [2020, 2, 3], column=2)

    def test_messages_name_what_can_be_changed(self) -> None:
        error = self.refuse(self.vector, "t,c\n0,BLQ\n1,4.5\n2,3\n3,2\n", column="c")
        self.assertNotIn("missing", error.hint)
        self.assertIn("with #", error.hint)
        self.check(self.vector, "t,c\n# 0,BLQ\n1,4.5\n2,3\n3,2\n", [4.5, 3, 2], column="c")
        self.assertIn('"20 mg"', self.refuse(self.vector, "id,c\n1,5 mg\n2,9 mg\n3,20 mg\n").text)


class Steps(Case):
    def test_parameters_in_a_header_are_no_times(self) -> None:
        for header, keys, first, step in (
            ("# T0 = -2\n# dt = 1\n", {}, 0, 1),
            ("# x0 = 3\n# dt = 1\n", {}, 0, 1),
            ("# T0 = -2\n", {"step": 2}, 0, 2),
            ("# delta = 0.25\n# gamma = 0.3\n", {"step": 2}, 0, 2),
            ("# dx = 0.25\n# dt = 2\n", {"step": 2}, 0, 2),
            ("# T0 = 20\n# dT = 5\n", {"step": 2}, 0, 2),
            ("# dx = 0.5\n", {}, 0, 0.5),
            ("# station = ABC\n# delta = 0.01\n", {}, 0, 0.01),
            ("x0,-1\ndelta x,0.5\n", {}, -1, 0.5),
            ("# T0 = -1\n# DT = 0.5\n", {}, -1, 0.5),
            ("X,CH1,Start,Increment,\nSequence,Volt,-2,1\n", {}, -2, 1),
        ):
            rows = "0,1.5,\n1,2.5,\n2,0.5,\n" if "CH1" in header else "1.5\n2.5\n0.5\n4.5\n3\n"
            values = [1.5, 2.5, 0.5, 4.5, 3][: rows.count("\n")]
            true = [first + step * np.arange(len(values)), values]
            self.check(self.function, header + rows, true, **keys)


class Edges(Case):
    def test_positions_that_the_header_contradicts(self) -> None:
        for text, columns in (
            ("id,u,v,weight\n0,2,1,2\n1,0,2,1\n", ["u", "v", "weight"]),
            ("i,weight,j\n2,2,1\n0,1,2\n", ["i", "j", "weight"]),
            ("# weight i j\n2 2 1\n1 0 2\n", [2, 3, 1]),
            ("target,regulator,weight\n1,2,2\n2,0,1\n", ["regulator", "target", "weight"]),
        ):
            self.assertIn("[SOURCE, TARGET]", self.refuse(self.edges, text).hint)
            self.check(self.edges, text, {(2, 1): 2, (0, 2): 1}, columns=columns)
        self.refuse(self.edges, '"1",2,1\n"2",3,1\n"3",3,2\n', first=1)
        self.refuse(self.edges, "id,u,v\ne1,a,e2\ne2,a,e1\n")

    def test_positions_that_it_permits(self) -> None:
        for text in (
            "i,j,weight\n0,1,0.5\n1,2,1.5\n",
            "u,v,weight,length\n0,1,0.5,120\n1,2,1.5,80\n",
            "source,destination,weight\n0,1,0.5\n1,2,1.5\n",
            "u,v,key,weight\n0,1,0,0.25\n0,1,1,0.25\n1,2,0,1.5\n",
        ):
            self.check(self.edges, text, {(0, 1): 0.5, (1, 2): 1.5})

    def test_a_column_without_numbers_is_not_skipped_row_by_row(self) -> None:
        for text in "A B activates\nB C inhibits\n", "A B type1\nB C type2\n":
            self.follow(self.edges, text, "columns", {(0, 1): 1, (1, 2): 1})
        self.assertNotIn("missing", self.refuse(self.edges, "from,to,weight\n,a,1\n,b,2\n").hint)
        error = self.refuse(self.function, "t,a,b\n0,1,on\n1,2,off\n", columns=["t", "b"])
        self.assertNotIn("missing", error.hint)
        text = "t,w\n0,1\n1,about 3\n2,5\n"
        self.assertIn('"missing"', self.refuse(self.function, text).hint)
        self.check(self.function, text, [[0, 2], [1, 5]], missing=["about 3"])

    def test_repeated_edges(self) -> None:
        text = "From Bus,To Bus,B\n0,1,0.5\n0,1,0.5\n1,2,1.5\n"
        readings = {(0, 1): 1, (1, 2): 1.5}, {(0, 1): 0.5, (1, 2): 1.5}
        self.follow(self.edges, text, "repeated", *readings)
        text = "0 1 0.5\n0 1 0.25\n"
        self.follow(self.edges, text, "repeated", {(0, 1): 0.75}, repeated="once")
        self.assertEqual(self.refuse(self.edges, text, repeated="sum").path, "let.A.repeated")

    def test_opposite_edges_of_a_symmetric_network(self) -> None:
        true = {(0, 1): 3, (1, 0): 3, (1, 2): 1, (2, 1): 1}
        self.follow(self.edges, "0 1 1\n1 0 2\n1 2 1\n", "repeated", true, symmetric=True)
        for text in "0 1 1.5\n1 0 1.5\n1 2 1\n", "0 1 1\n0 1 2\n1 0 3\n1 2 1\n2 1 1\n":
            self.check(self.edges, text, true, symmetric=True, repeated="add")


class NumPyFiles(Case):
    def test_all_readers_take_every_type_and_order(self) -> None:
        rows = np.array([[0, 5], [1, 3], [2, 4]])
        for dtype in "<f8", ">f8", "<f4", "<i8", ">i2", "u1":
            for order in "CF":
                array = rows.astype(dtype, order)
                self.check(self.function, array, rows.T)
                self.check(self.function, array.T, rows.T)
                self.check(self.points, array, rows[:, 1], columns=["j", "k"])
                self.check(self.vector, array[:, 1:].T, rows[:, 1])

    def test_an_array_of_several_blocks(self) -> None:
        rows = np.arange(600_000).reshape(-1, 300)
        columns = [*(f"c{k}" for k in range(299)), "k"]
        for order in "CF":
            assert_allclose(self.points(rows.astype(float, order), columns=columns), rows[:, -1])


if __name__ == "__main__":
    unittest.main()
