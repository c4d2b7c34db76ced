"""Every keyword either takes effect or is refused, and ordinary Python objects are accepted."""

import json
import subprocess
import tempfile
import unittest
import warnings
from decimal import Decimal
from fractions import Fraction
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
import pandas as pd
import sympy
import xarray
from local_pool import BIN

START = {"z": 1, "z'": 0}
JOB = {"equations": "z'' + (a + q*W(t))*z = 0", "W": "cos(2*t)", "start": START, "t": 10}
JOB |= {"q": [0.5, 1], "a": 2, "output": {"F": "z(10)"}, "threads": 1}
TIMES = np.linspace(0, 10, 41)
VALUES = np.cos(2 * TIMES)


def solve(**changes):
    return hs.solve(**JOB | changes)


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def assert_same(self, chart, other):
        np.testing.assert_array_equal(chart["F"], other["F"])

    def assert_refused(self, changes, path, words):
        with self.subTest(changes):
            with self.assertRaises(hs.JobError) as caught:
                solve(**changes)
            self.assertEqual(caught.exception.path, path)
            self.assertIn(words, str(caught.exception))


class NothingIsDropped(Case):
    def test_events(self):
        ground = {"ground": {"when": "z < 0", "stop": True}}
        chart = hs.solve("z'' = -g", start=START, t=9, g=[2, 8], events=ground, output={"T": "end"})
        np.testing.assert_allclose(chart["T"], [1, 0.5])

    def test_period(self):
        job = {"equations": "z'' + (a - 2*q*cos(2*t))*z = 0", "output": ["trace"]}
        job["grid"] = {"a": [1.5], "q": [1]}
        for base in job, job | {"period": "pi"}:
            chart = hs.solve(base, period="2*pi")
            self.assertLess(abs(chart["trace"].item() - 7.78116831981411), 1e-11)
        with self.assertRaisesRegex(hs.JobError, "period"):
            hs.solve(job, period=3)

    def test_options_of_the_drive(self):
        self.assert_refused(
            {"W": (TIMES, VALUES), "interpolation": "linear"}, "interpolation", "W={"
        )
        np.savetxt(self.folder / "record.txt", VALUES)
        record = {"file": self.folder / "record.txt", "step": 0.25}
        self.assert_same(solve(W=record), solve(W=(TIMES, VALUES)))

    def test_a_key_is_not_a_parameter(self):
        t = {"from": 0, "to": 10, "count": 11}
        self.assert_refused({"t": t, "count": 5}, "count", "unknown keyword")
        self.assert_refused({"F": 3}, "F", "unknown keyword")
        self.assert_refused({"output": {"//": "k is 2", "F": "z(1)"}, "k": 2}, "k", "unknown")

    def test_a_parameter_may_have_the_name_of_an_option(self):
        self.assert_same(solve(W="cos(breaks*t)", breaks=2), solve())
        self.assert_same(solve(W="cos(step*t)", step="2*k", k=1), solve())

    def test_a_parameter_of_a_job_may_have_the_name_of_a_key(self):
        for name in "period", "tolerance", "atol", "name", "tiles", "start", "output":
            dose = {"every": name, "set": {"c": "c + 1"}}
            job = {"equations": "c' = -c", "start": {"c": 0}, "t": 10, "events": {"dose": dose}}
            job["output"] = "count(dose)"
            for section in "let", "constants", "parameters", "grid":
                with self.subTest(name=name, section=section):
                    own = job | {section: {name: [1] if section == "grid" else 1}}
                    self.assertEqual(hs.solve(own, **{name: 3})["F"], 3)
                    self.assertEqual(hs.solve(own, **{name: [4, 3]})["F"].tolist(), [2, 3])

    def test_a_key_may_use_the_parameter_of_its_name(self):
        job = {"equations": "x' = -x", "let": {"period": 2}, "output": "trace"}
        self.assertAlmostEqual(hs.solve(job, period="period")["trace"].item(), np.exp(-2))

    def test_the_order_of_definitions_does_not_matter(self):
        self.assert_same(solve(W="cos(k*t)", n=1, k="2*n"), solve())


class Overhead(Case):
    def test_a_job_is_searched_for_names_only_where_keywords_need_them(self):
        job = {"equations": "x' = -k*x", "start": {"x": 1}, "let": {"k": 1}, "t": 1, "output": "x"}
        with mock.patch("hillsweep._core.list_names", wraps=hs._core.list_names) as search:
            hs.solve(job, threads=1)
            self.assertEqual(search.call_count, 0)
            hs.solve(job, k=[1, 2], threads=1)
            self.assertLessEqual(search.call_count, 3)


class Kinds(Case):
    def test_an_error_has_a_kind_and_a_subject(self):
        job = {"equations": "x' = -x", "start": {"x": 1}, "t": 1, "output": "x(1)"}
        for changes, kind, subject in [
            ({"equations": "x' = -k*x"}, "unknown_name", "k"),
            ({"tolerance": "k"}, "unknown_name", "k"),
            ({"equations": "x' = -k(x)"}, "", ""),
            ({"equations": "x'' = -x"}, "missing", "x'"),
            ({"output": "1j*x(1)"}, "complex_output", ""),
            ({"output": "x(1) + 0/0"}, "not_finite", "nan"),
            ({"output": "diff(x(1), x)"}, "not_a_parameter", "x"),
            ({"let": {"k": 1}, "points": {"k": [1]}, "t": "k"}, "column_defined", "k"),
        ]:
            with self.subTest(changes), self.assertRaises(hs.JobError) as caught:
                hs.solve(json.dumps(job | changes))
            self.assertEqual((caught.exception.kind, caught.exception.subject), (kind, subject))


class Objects(Case):
    def test_numbers(self):
        halves = Fraction(1, 2), Decimal("0.5"), sympy.Rational(1, 2), np.longdouble(0.5), 0.5 + 0j
        for half in *halves, np.float32(0.5), np.array(0.5), xarray.DataArray(0.5):
            with self.subTest(half):
                self.assert_same(solve(q=half), solve(q=0.5))
                self.assert_same(solve(q=[half, 1]), solve())
                self.assert_same(
                    solve(start={"z": half, "z'": 0}), solve(start={"z": 0.5, "z'": 0})
                )

    def test_arrays(self):
        q = [1, 2]
        kinds = pd.Series(q), pd.Index(q), xarray.DataArray(q), np.longdouble(q), range(1, 3)
        for array in *kinds, dict(enumerate(q)).values(), ["1", "4/2"]:
            with self.subTest(array):
                self.assert_same(solve(q=array), solve(q=q))

    def test_times_may_be_expressions(self):
        chart = hs.solve(
            "z'' = -k*z", start=START, k=[1, 4], t=[0, "2*pi"], output={"x": "z(2*pi)"}
        )
        np.testing.assert_allclose(chart["x"], 1, atol=1e-9)

    def test_drives(self):
        frame, file = pd.DataFrame({"t": TIMES, "w": VALUES}), self.folder / "drive.txt"
        np.savetxt(file, frame)
        tables = (frame.t, frame.w), frame, frame[["w", "t"]], {"table": (TIMES, VALUES)}
        for w in *tables, file, {"file": file}:
            with self.subTest(w):
                self.assert_same(solve(W=w), solve(W=(TIMES, VALUES)))
        t = sympy.Symbol("t")
        self.assert_same(solve(W=abs(sympy.cos(2 * t))), solve(W="abs(cos(2*t))"))
        self.assert_same(solve(W=1), solve(W="1"))

    def test_byte_order_marks(self):
        text, file = "\ufeff" + json.dumps(solve(a=[2]).job), self.folder / "job.json"
        file.write_text(text, encoding="utf-8")
        for job in text, file:
            with self.subTest(job):
                self.assert_same(hs.solve(job), solve(a=[2]))
                self.assert_same(hs.solve(job, a=3), solve(a=3))
        command = [BIN / "hillsweep", "explore", file, "-o", "-"]
        page = subprocess.run(command, capture_output=True, check=True).stdout
        self.assertIn(b'id="job">{', page)
        file.write_text(text, encoding="utf-16")
        with self.assertRaisesRegex(hs.JobError, "not UTF-8"):
            hs.solve(file)

    def test_other_types_are_named(self):
        endless = []
        endless.append(endless)
        self.assert_refused({"grid": 1}, "grid", "dictionary, not int")
        self.assert_refused({"a": object()}, "a", "not object")
        self.assert_refused({"a": {1, 2}}, "a", "not set")
        self.assert_refused({"q": [[1], [1, 2]]}, "q", "rows have equal length")
        self.assert_refused({"q": np.ones((2, 2))}, "q", "hs.plan")
        self.assert_refused({"q": np.array([1, 1j])}, "q", "complex")
        self.assert_refused({"q": np.ma.masked_equal([1, 2], 2)}, "q", "q[1] is nan")
        self.assert_refused({"start": START | {"z": endless}}, "start.z", "at most two dimensions")
        self.assert_refused({"tolerance": np.inf}, "tolerance", "must be finite")
        self.assert_refused({"W": object()}, "data.W", "a function of t")
        self.assert_refused({"W": pd.DataFrame(np.eye(3))}, "data.W", "two columns")
        self.assert_refused({"progress": "bar"}, "progress", "not str")
        self.assert_refused({"threads": 1.5}, "threads", "must be an integer")
        with self.assertRaisesRegex(TypeError, "^job: .*not int"):
            hs.solve(5)


class Results(Case):
    def test_a_plan_without_parameters(self):
        points = hs.plan("z'' = -z", start=START, t=3)()
        np.testing.assert_allclose(points["z"], np.cos([0, 3]), atol=1e-9)
        self.assertEqual(points.status, 1)

    def test_data_arrays_broadcast_by_name(self):
        plan = hs.plan(JOB["equations"], W="cos(2*t)", start=START, t=10, output={"F": "z(10)"})
        q, a = xarray.DataArray([0.5, 1], dims="q"), xarray.DataArray([2, 3], dims="a")
        self.assert_same(plan(q=q, a=a), plan(a=[[2], [3]], q=[0.5, 1]))
        for wrong in np.array([1j, 2]), "x":
            with self.assertRaisesRegex(hs.JobError, "^q: "):
                plan(q=wrong, a=1)

    def test_charts_convert_to_their_values(self):
        chart = solve(a=[2, 3, 4])
        np.testing.assert_array_equal(np.asarray(chart), chart["F"])
        np.testing.assert_array_equal(pd.DataFrame(chart).to_numpy(), chart["F"])
        with self.assertRaisesRegex(TypeError, "several outputs"):
            np.asarray(solve(output={"F": "z(1)", "G": "z(2)"}))

    def test_charts_compare(self):
        self.assertEqual(solve(), solve())
        self.assertNotEqual(solve(), solve(a=3))
        self.assertNotEqual(solve(output="1"), solve(output="1", q=[2, 3]))


class Advice(Case):
    def test_wrong_times_are_explained(self):
        self.assert_refused({"t": -10}, "output.F", "integrates backward")
        self.assert_refused({"t": [0, 10, 5]}, "t[2]", "increase")
        self.assert_refused({"t": {"from": 0, "to": 10, "count": 10**8}}, "t.count", "10000000")

    def test_a_series_of_two_times(self):
        with self.assertWarnsRegex(hs.JobWarning, "has only two times"):
            solve(output="z")

    def test_a_section_of_two_values_is_no_series(self):
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            chart = hs.solve(
                "x'' = -x", start={"x": 1, "x'": 0}, t=20, output="section(x, x' > 0, 2)"
            )
        np.testing.assert_allclose(chart["F"], [-1, -1])

    def test_messages_are_not_cut_within_a_character(self):
        for prefix in "", "x", "xx":
            with self.assertRaisesRegex(hs.JobError, "unknown key"):
                hs.solve({prefix + 200 * "é€": 1})

    def test_names_from_other_solvers_and_typos(self):
        meant = {"y0": "start", "t_span": "t", "n_jobs": "threads", "tolerence": "tolerance"}
        for name, ours in meant.items():
            self.assert_refused({name: [0, 1]}, name, f"did you mean {ours}?")
        self.assert_refused({"output": ["floquet"]}, "output[0]", 'did you mean "mu"?')
        self.assert_refused({"equations": "z'' = -a*W*z - 2q*z"}, "equations", "needs an operator")
        self.assert_refused({"W": "1e-3*t", "e": 2}, "e", "unknown keyword")

    def test_functions_as_equations(self):
        with self.assertRaisesRegex(hs.JobError, "by position.*\n.*hs.odeint"):
            hs.solve(lambda y, t, a: y, [1, 0], TIMES, args=(1,))

    def test_three_values_that_look_like_a_range(self):
        for q, count in ((0, 4, 100), 100), ([0, 4, 0.1], 41):
            with self.assertWarns(hs.JobWarning) as caught:
                solve(q=q)
            self.assertIn(f"np.linspace(0, 4, {count})", str(caught.warning))
            self.assertEqual(caught.filename, __file__)
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            for q in [1, 2, 3], [1, 10, 100], [5, 10, 50], [10, 20, 100], np.array([0, 4, 100]):
                solve(q=q)


if __name__ == "__main__":
    unittest.main()
