"""Elements of constant arrays that a swept parameter selects, as in X[s]."""

import unittest

import hillsweep as hs
import numpy as np
import scipy.sparse
from numpy.testing import assert_array_equal
from true_values import assert_covers


def decay(start, **keywords):
    return hs.solve("x' = -x", start={"x": start}, t=1, output="x(end)", **keywords)


class SweptSubscripts(unittest.TestCase):
    def test_starts_crossed_with_a_table_of_points(self):
        keys = {"let": {"X": [3, 1, 2]}, "s": [0, 1, 2], "points": {"k": [1, 2]}}
        chart = hs.solve("x' = -k*x", start={"x": "X[s]"}, t=1, output="x(end)", **keys)
        assert_covers(chart, np.outer(np.exp([-1, -2]), [3, 1, 2]), 1e-8, rtol=1e-15)

    def test_short_and_long_lists_under_each_method(self):
        for count in 5, 3000:
            rates, s = np.random.default_rng(0).uniform(1, 2, count), [count - 1, 0, 3]
            job = {"start": {"x": "X[s]"}, "t": 1, "let": {"X": rates}, "s": s, "output": "x(end)"}
            for solver in "auto", "taylor", "runge-kutta", "rosenbrock":
                chart = hs.solve("x' = -X[s]*x^2", **job, solver=solver, tolerance=1e-5)
                assert_covers(chart, rates[s] / (1 + rates[s] ** 2), 1e-4, rtol=1e-15)

    def test_rows_of_a_matrix(self):
        for rows in 4, 200:
            starts = np.random.default_rng(1).uniform(size=(rows, 3))
            keys = {"let": {"X": starts}, "index": {"j": 3}, "s": np.arange(rows), "t": 1}
            chart = hs.solve(
                "x[j]' = -x[j]", start={"x[j]": "X[s,j]"}, output={"F": "x(end)"}, **keys
            )
            assert_covers(chart, starts / np.e, 1e-8, rtol=1e-15)
            both = decay("X[s,m]", let={"X": starts}, s=[3, 1], m=[2, 0])
            assert_covers(both, starts[[3, 1]][:, [2, 0]] / np.e, 1e-8, rtol=1e-15)

    def test_a_sum_along_a_swept_row(self):
        dense = np.array([[0, 1.0, 0], [2, 0, 3], [0, 0, 0]])
        for matrix in dense, scipy.sparse.csr_array(dense):
            chart = decay("sum(A[s,j]*(j + 1), j)", let={"A": matrix}, index={"j": 3}, s=[0, 1, 2])
            assert_covers(chart, np.array([2, 11, 0]) / np.e, 1e-8, rtol=1e-15)

    def test_formulas_and_nested_subscripts(self):
        let = {"X": ["a", "2*a", 7], "order": [2, 0, 1]}
        chart = decay("X[order[s]]", let=let, s=[0, 1, 2], a=[1, 3])
        assert_covers(chart, np.array([[7, 7], [1, 3], [2, 6]]) / np.e, 1e-8, rtol=1e-15)

    def test_an_invalid_subscript_fails_only_its_point(self):
        for count in 3, 100:
            with self.assertWarnsRegex(hs.PointsWarning, "s = -1"):
                chart = decay("X[s]", let={"X": np.ones(count)}, s=[-1, 0, 0.5, count - 1, count])
            assert_array_equal(chart.status, [2, 1, 2, 1, 2])

    def test_an_unselected_branch_may_leave_the_array(self):
        chart = decay("where(s > 0, X[s - 1], 9)", let={"X": [4, 5]}, s=[0, 1, 2])
        assert_covers(chart, np.array([9, 4, 5]) / np.e, 1e-8, rtol=1e-15)

    def test_refusals(self):
        job = {"start": {"x": 1}, "t": 1, "output": "x(end)"}
        with self.assertRaisesRegex(hs.JobError, "or depend only on parameters"):
            hs.solve("x' = X[floor(t)]", let={"X": [1, 2]}, **job)
        with self.assertRaisesRegex(hs.JobError, r"the element X\[1\] is not a constant"):
            hs.solve("x' = X[s]", let={"X": [1, "t"]}, s=[0, 1], **job)


if __name__ == "__main__":
    unittest.main()
