"""Tables of points with thousands of columns, and with a sparse matrix for each point.

The ensemble has twenty graphs of 100 nodes and 16 couplings, unless WIDE_POINTS_SHORT is set.
"""

import json
import os
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import networkx
import numpy as np
import pandas
import scipy.sparse
from local_pool import LocalPool
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp

IS_SHORT = "WIDE_POINTS_SHORT" in os.environ
X0 = np.array([1.0, 2, 3, 4])


def make_matrices(count, size, density):
    return [scipy.sparse.random(size, size, density, "csr", random_state=k) for k in range(count)]


def multiply(matrices, term="A[j,k]*w[k]", **keywords):
    size = len(matrices[0]) if hasattr(matrices[0], "nodes") else matrices[0].shape[0]
    job = {"index": {"j": size, "k": size}, "start": {"x": 0}, "t": 1, "output": "x(1)"}
    job |= {"let": {"w[k]": "k + 1"}, "points": {"A": matrices}}
    return hs.solve(f"x[j]' = sum({term}, k)", threads=1, **job | keywords)


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", hs.JobWarning)


class SparseMatrices(Case):
    def test_positions_that_are_always_zero_have_no_column(self):
        matrices = make_matrices(3, 2000, 2e-4)
        chart = multiply(matrices)
        self.assertEqual(len(chart.points), sum(matrices).nnz)
        assert_allclose(chart["F"], [x @ np.arange(1, 2001) for x in matrices])

    def test_every_form(self):
        matrices = [*make_matrices(3, 4, 0.3), scipy.sparse.coo_matrix((4, 4))]
        dense = np.array([x.toarray() for x in matrices])
        halves = [x.tocoo() / 2 for x in matrices]
        repeated = [
            scipy.sparse.coo_matrix((np.tile(x.data, 2), np.tile([x.row, x.col], 2)), (4, 4))
            for x in map(scipy.sparse.coo_matrix, halves)
        ]
        for form in matrices, repeated, list(map(networkx.DiGraph, dense)):
            assert_allclose(multiply(form)["F"], dense @ X0)
            assert_allclose(multiply(form, "w[k]*A[k,j]")["F"], X0 @ dense)
        assert_array_equal(multiply(matrices, output="1*A")["F"], dense)
        assert_array_equal(multiply(matrices[3:])["F"], 0)

    def test_a_large_dense_array_of_few_entries(self):
        dense = np.array([x.toarray() for x in make_matrices(2, 200, 0.01)])
        assert_allclose(multiply(dense)["F"], dense @ np.arange(1, 201))

    def test_a_function(self):
        def rates(x, t, A):  # noqa: N803
            return A @ X0 + 0 * x

        matrices = make_matrices(3, 4, 0.2)
        job = {"start": {"x": np.zeros(4)}, "t": 1, "output": "x(1)"}
        chart = hs.solve(rates, points={"A": matrices}, **job)
        assert_allclose(chart["F"], [x @ X0 for x in matrices])
        chart = hs.solve(rates, let={"A": scipy.sparse.eye(4)}, points={"A[0,1]": [5]}, **job)
        assert_allclose(chart["F"], [[11, 2, 3, 4]])

    def test_elements_of_a_sparse_matrix_can_be_replaced(self):
        let = {"A": scipy.sparse.eye(4), "w": X0, "A[3,3]": 2}
        chart = multiply([let["A"]], let=let, points={"A[0,1]": [0, 5]})
        assert_allclose(chart["F"], [[1, 2, 3, 8], [11, 2, 3, 8]])
        for entry, message in ("A[j,j]", "by a formula"), ("A[0,4]", "in column 4"):
            with self.assertRaisesRegex(hs.JobError, message):
                multiply([let["A"]], let=let | {entry: 0}, points={"A[0,1]": [0]})

    def test_refusals(self):
        with self.assertRaisesRegex(hs.JobError, r"matrix 1 has the shape \(5, 5\)"):
            multiply([scipy.sparse.eye(4), scipy.sparse.eye(5)])
        with self.assertRaisesRegex(hs.JobError, "positions are not zero"):
            multiply(make_matrices(20, 200, 0.05))


class Ensemble(Case):
    def test_random_graphs_over_couplings(self):
        graphs, size, couplings = (3, 60, 2) if IS_SHORT else (20, 100, 16)
        random = np.random.default_rng(0)
        upper = [
            scipy.sparse.triu(x, 1) != 0
            for x in make_matrices(graphs, size, 0.12 if IS_SHORT else 0.06)
        ]
        points = {"A": [x + x.T for x in upper], "w": random.normal(size=(graphs, size))}
        start, strengths = random.uniform(0, 6, size), np.linspace(0.1, 1, couplings)
        equation = "x[j]' = w[j] + K*sum(A[j,k]*sin(x[k] - x[j]), k)"
        job = {"index": {"j": size, "k": size}, "start": {"x": start}, "t": 5, "output": "x(end)"}
        job |= {"points": points, "K": strengths}
        chart = hs.solve(equation, threads=1, **job)

        def rates(t, x, A, w, K):  # noqa: N803
            return w + K * (np.cos(x) * (A @ np.sin(x)) - np.sin(x) * (A @ np.cos(x)))

        for row, column in np.ndindex(graphs, couplings):
            args = points["A"][row].astype(float), points["w"][row], strengths[column]
            true = solve_ivp(rates, (0, 5), start, "DOP853", args=args, rtol=1e-13, atol=1e-13)
            difference = abs(chart["F"][row, column] - true.y[:, -1])
            np.testing.assert_array_less(difference, chart.error["F"][row, column] + 1e-10)
        self.assertLess(chart.error["F"].max(), 1e-6)
        pool = self.enterContext(LocalPool())
        pool.start_worker()
        remote = pool.connect().submit(equation, **job).result()
        self.assertEqual(remote["F"].tobytes(), chart["F"].tobytes())
        self.assertEqual(remote.error["F"].tobytes(), chart.error["F"].tobytes())


class ManyColumns(Case):
    def test_frequencies_and_phases(self):
        w, phase = np.random.default_rng(0).random((2, 3, 600))
        job = {"index": {"j": 600}, "start": {"x": "p"}, "t": 1, "output": "x(1)"}
        assert_allclose(
            hs.solve("x[j]' = w[j]", points={"w": w, "p": phase}, **job)["F"], w + phase
        )

    def test_the_width_of_a_text_file(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "wide.csv"
        pandas.DataFrame(np.eye(2, 3000), columns=[f"p{k}" for k in range(3000)]).to_csv(path)
        job = {"start": {"x": 0}, "t": 1, "output": "x(1)", "points": path}
        with self.assertWarnsRegex(hs.JobWarning, "ignored"):
            assert_allclose(hs.solve("x' = p1 + p2900", **job)["F"], [0, 1])

    def test_commands(self):
        pool = self.enterContext(LocalPool())
        w = np.random.default_rng(0).random((3, 2000))
        np.save(pool.folder / "w.npy", w)
        job = {
            "index": {"k": 2000},
            "equations": "x' = g*sum(w[k], k)",
            "start": {"x": 0},
            "t": [0, "g"],
            "points": {"file": "w.npy", "columns": [f"w[{k}]" for k in range(2000)]},
            "grid": {"g": [1]},
            "output": {"F": "x(1)", "series": "x"},
        }
        for name, values in ("first", [1]), ("wide", [1, 2]):
            (pool.folder / f"{name}.json").write_text(json.dumps(job | {"grid": {"g": values}}))
        pool.run("run", "first.json", "-j1", "--full")
        pool.run("run", "wide.json", "-j1", "--full", "--from", "./first")
        pool.run("results", "./wide", "-f", "F", "-o", "wide.csv")
        table = pandas.read_csv(pool.folder / "wide.csv")
        assert_allclose(table["F"], np.outer(w.sum(1), [1, 2]).ravel())
        assert_allclose(table["w[1999]"][::2], w[:, -1])
        pool.run("results", "./wide", "-o", "wide.nc")
        chart = hs.load(pool.folder / "wide")
        chart.save(pool.folder / "saved.nc")
        for name in "wide.nc", "saved.nc":
            self.assertEqual(hs.load(pool.folder / name), chart)
        pool.run("plot", "./wide", "w[1999]", "g=1", "-f", "F", "-o", "wide.png")
        curve = pool.run("curve", "wide.json", "point=1", "g=1").splitlines()[-1]
        assert_allclose(float(curve.replace(",", " ").split()[1]), w[1].sum())


if __name__ == "__main__":
    unittest.main()
