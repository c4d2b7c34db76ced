"""A list of rows as the value of "points"."""

import json
import tempfile
import unittest
from pathlib import Path
from typing import Any

import hillsweep as hs
from numpy.testing import assert_allclose, assert_array_equal

JOB = {"equations": "x' = s*k", "start": {"x": 0}, "t": 1, "output": {"F": "x(1)"}}
ROWS = [{"case": "wild"}, {"case": "mutant", "k": 2}, {"k": None, "s": 5}]
CONSTANTS = [
    {"let": {"k": 3, "s": 1}},
    {"let": {"k": "6/c", "c": 2, "s": 1}},
    {"k": 3, "s": 1},
    {"constants": {"k": 3, "s": 1}},
    {"equations": ["x' = s*k", "k = 3", "s = 1"]},
]


class Rows(unittest.TestCase):
    def solve_file(self, job: dict[str, Any]) -> hs.Chart:
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "job.json")
        path.write_text(json.dumps(job))
        return hs.solve(path)

    def check(self, chart: hs.Chart) -> None:
        assert_allclose(chart["F"], [3, 2, 15])
        assert_array_equal(chart.points["k"], [3, 2, 3])
        assert_array_equal(chart.labels["case"], ["wild", "mutant", ""])

    def test_a_gap_is_the_constant_in_any_spelling(self) -> None:
        for constants in CONSTANTS:
            with self.subTest(constants):
                self.check(self.solve_file(JOB | constants | {"points": ROWS}))
                self.check(hs.solve(JOB | constants | {"points": ROWS}))
                self.check(hs.solve(JOB | constants, points=ROWS))

    def test_a_gap_is_a_keyword_or_the_default_of_an_argument(self) -> None:
        def rate(t: float, y: Any, k: float, s: float = 1) -> list[float]:
            return [s * k]

        self.check(hs.solve(JOB, points=ROWS, k=3, s=1))
        self.check(hs.solve(JOB | {"let": {"k": 7, "s": 1}}, points=ROWS, k=3))
        self.check(hs.solve(rate, start={"x": 0}, t=1, output="x(1)", points=ROWS, k=3))

    def test_the_job_of_a_chart_can_be_solved_again(self) -> None:
        self.check(hs.solve(hs.solve(JOB, points=ROWS, k=3, s=1).job))

    def test_a_gap_without_a_constant_is_refused(self) -> None:
        for solve in hs.solve, self.solve_file:
            with self.assertRaises(hs.JobError) as caught:
                solve(JOB | {"s": 1, "points": ROWS})
            self.assertEqual(caught.exception.path, "points[0]")

    def test_a_gap_is_the_element_of_an_array(self) -> None:
        job = JOB | {"equations": "x' = k[1]*A[1,0]", "let": {"k": [1, 2], "A": [[1, 1], [5, 1]]}}
        rows = [{"case": "wild"}, {"k[1]": 3}, {"A[1,0]": 7}]
        assert_allclose(self.solve_file(job | {"points": rows})["F"], [10, 15, 14])
        assert_allclose(hs.solve(job, points=[{"case": "wild"}, {"k": [1, 3]}])["F"], [10, 15])

    def test_the_hint_for_an_initial_value_works(self) -> None:
        job = JOB | {"let": {"k": 1, "s": 1, "s0": 0}}
        for solve in hs.solve, self.solve_file:
            with self.assertRaisesRegex(hs.JobError, "s0"):
                solve(job | {"points": [{"case": "wild"}, {"x": 3}]})
        chart = hs.solve(job, start={"x": "s0"}, points=[{"case": "wild"}, {"s0": 3}])
        assert_allclose(chart["F"], [1, 4])

    def test_other_lists_are_refused(self) -> None:
        for points in [], [1, 2], [[1, 2]], [{"k": 1}, 2], [{}]:
            for solve in hs.solve, self.solve_file:
                with self.subTest(points), self.assertRaises(hs.JobError):
                    solve(JOB | {"k": 1, "s": 1, "points": points})


if __name__ == "__main__":
    unittest.main()
