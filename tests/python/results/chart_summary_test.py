"""print(chart) and a notebook show the numbers of a small chart, and the ranges of a large one."""

import unittest

import hillsweep as hs
import numpy as np


def make_chart(values, errors, status=1, **job):
    values = np.array(values, dtype=float)
    errors = np.broadcast_to(np.float32(errors), values.shape)
    status = np.broadcast_to(np.uint8(status), values.shape)
    return hs.Chart({"F": values}, {"F": errors}, status, {"k": np.arange(values.size) + 1.0}, job)


def list_lines(chart):
    """The lines below the chart's name, with single spaces."""
    return [" ".join(line.split()) for line in str(chart).split("\n")[1:]]


class Summaries(unittest.TestCase):
    def test_a_value_is_rounded_to_match_its_error(self):
        for value, error, text in (
            (23.5612, 0.1101, "23.56 ± 0.12"),
            (23.5, 0.12, "23.50 ± 0.12"),
            (1234.5, 99.7, "1230 ± 100"),
            (-1e-5, 0.02, "0.000 ± 0.020"),
            (0.36787944117, 2.5e-9, "0.3678794412 ± 2.5e-9"),
            (6.02214e23, 1e20, "6.0221e+23 ± 1.0e+20"),
            (1e300, 1e-30, "1.0000000000000001e+300 ± 1.0e-30"),
            (0, 1e-30, "0 ± 1.0e-30"),
            (7, 0, "7 ± 0"),
            (1 / 3, np.inf, "0.333333 ± inf"),
            (1 / 3, np.nan, "0.333333"),
            (np.nan, 0, "nan"),
        ):
            with self.subTest(text):
                self.assertEqual(list_lines(make_chart([value], error))[1], f"1 {text}")

    def test_a_small_chart_lists_its_points(self):
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve("x' = k*x^2", start={"x": 1}, t=20, k=[0.01, 0.1], output="x(20)")
        header, done, failed, count = list_lines(chart)
        self.assertEqual((header, failed), ("k F status", "0.1 nan failed"))
        self.assertRegex(done, r"^0\.01 1\.2(50|49)\d+ ± \S+ done$")
        self.assertEqual(count, "Status of the 2 points: 1 done, 1 failed.")
        self.assertEqual(str(chart).split("\n")[0], repr(chart))

    def test_rows_indices_and_times_are_named(self):
        chart = hs.solve(
            "u[j]' = a*j",
            index={"j": 2},
            start={"u": 0},
            t={"from": 0, "to": "T", "count": 3},
            points={"a": [1, 4]},
            T=[1, 4],
            errors=False,
        )
        lines = list_lines(chart)
        self.assertEqual((lines[0], lines[-3]), ("a T j t u", "4 4 1 2 8"))
        self.assertRegex(lines[-1], "All 4 .*done.*no errors")

    def test_a_large_chart_gives_ranges(self):
        values, errors, status = np.arange(100.0), np.full(100, 0.01), np.ones(100)
        values[1], errors[2:4], errors[5] = np.nan, np.inf, 0.25
        status[[0, 1, 2, 3, 99]] = 0, 2, 4, 4, 0
        _, row, summary = list_lines(make_chart(values, errors, status))
        self.assertRegex(row, "^F 2 98 0.25 2 .*infinite.* 1 NaN$")
        self.assertRegex(summary, "2 not computed, 95 done, 1 failed, 2 limited.*no certain digit")

    def test_limited_points_have_their_digits_counted(self):
        for values, errors, text in (
            ([2, -3e5, 0, np.nan], [1e-8, 1e-4, 1e-12, 0], "9 correct .*worst 8"),
            ([2, 3], [0.1, 0.1], "least 1 correct digit"),
            ([2, 3, 4], [np.inf, 1e-5, 0], "5 correct .*worst 0"),
            ([0, 0], [1e-9, 0], "2 limited"),
        ):
            with self.subTest(text):
                self.assertRegex(list_lines(make_chart(values, errors, 4))[-1], rf"{text}\.$")

    def test_points_without_a_solution_have_no_digits(self):
        chart = make_chart([np.nan, 2], [np.inf, 1e-8], 4, steady=True)
        self.assertRegex(list_lines(chart)[-1], "No solution .* 1 .*least 8 correct")

    def test_statistical_errors_are_called_so(self):
        lines = list_lines(make_chart(range(30), np.nan, error_control="statistical"))
        self.assertEqual(lines[:2], ["output least greatest", "F 0 29"])
        self.assertIn("errors are statistical", lines[2])

    def test_a_notebook_shows_the_same(self):
        points = {"k": [1, 2], "ID": ["<b>", "P03"]}
        chart = hs.solve("x' = k", start={"x": 0}, t=1, points=points, output="x(1)")
        self.assertRegex(chart._repr_html_(), "^<img.*<td>&lt;b&gt;</td><td>[01].*All 2 points")
        single = hs.solve("x' = 2", start={"x": 0}, t=1, output="x(1)")._repr_html_()
        self.assertRegex(single, "^<p>.*<td>[12].* ± ")


if __name__ == "__main__":
    unittest.main()
