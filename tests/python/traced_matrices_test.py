"""Matrix products in a Python function: their values, and the size of the job that they give."""

import json
import unittest

import hillsweep as hs
import numpy as np
import scipy.sparse
from hillsweep import _core, _job
from hillsweep._trace import graph
from numpy.testing import assert_allclose
from scipy.integrate import solve_ivp
from trace_test import trace

N = 40
RANDOM = np.random.default_rng(5)
A, B = RANDOM.normal(0, N**-0.5, (2, N, N))
START = RANDOM.uniform(0.1, 1, N)


def integrate(function, start, *args):
    return solve_ivp(function, (0, 0.5), start, "DOP853", args=args, rtol=1e-11, atol=1e-13).y[
        :, -1
    ]


def write_job(function, start=START, **keywords):
    keywords = {"start": {"y": start}, "t": 0.5, "output": "re(y(end))"} | keywords
    return json.loads(_job.read(function, keywords).text)


def list_matrices(job):
    return [x for x in job.get("let", {}).values() if isinstance(x, dict)]


class Products(unittest.TestCase):
    def check(self, function, start=START, **keywords):
        """Compares the solution with SciPy's, and returns the matrices of the job."""
        job = write_job(function, start, **keywords)
        found = hs.solve(job, threads=1, tolerance=1e-8)["F"]
        assert_allclose(found.ravel(), integrate(function, start.ravel()).real, 1e-6, 1e-8)
        return list_matrices(job)

    def test_every_spelling_gives_one_matrix(self):
        sparse, rows = scipy.sparse.csr_matrix(A), A.tolist()
        for k, product in enumerate(
            (
                lambda y: A @ y,
                lambda y: y @ A.T,
                lambda y: A.dot(y),
                lambda y: np.dot(A, list(y)),
                lambda y: np.matmul(rows, y),
                lambda y: (A @ y[:, None])[:, 0],
                lambda y: np.array([row @ y for row in A]),
                lambda y: np.einsum("jk,k->j", A, y),
                lambda y: np.tensordot(A, y, 1),
                lambda y: sparse @ y,
            )
        ):
            with self.subTest(k):
                (matrix,) = self.check(lambda t, y, f=product: y * (1 - y + f(y)))
                self.assertEqual(matrix, {"shape": [N, N], "values": A.ravel().tolist()})

    def test_products_share_a_matrix_and_feed_each_other(self):
        matrices = self.check(lambda t, y: A @ np.tanh(A @ y + B @ np.sin(t * y)))
        self.assertEqual(len(matrices), 2)

    def test_rectangular_matrices_and_unused_rows(self):
        self.check(lambda t, y: B[:, :30] @ np.tanh(A[:30] @ y))
        (matrix,) = self.check(lambda t, y: np.r_[(A @ y)[:30], -y[30:]])
        self.assertEqual(matrix["shape"], [30, N])

    def test_vectors_with_constants_and_times(self):
        self.check(lambda t, y: A @ np.r_[y[:-3], 0, 2, np.cos(t)] + B @ np.cos(START * t))
        self.check(lambda t, y: (A > 0) @ np.sin(y) / N - (1 * (B > 0)) @ (y > -9) / N)

    def test_complex_numbers(self):
        self.assertEqual(len(self.check(lambda t, y: (A + 1j * B) @ y, START * (1 + 2j))), 2)
        self.assertEqual(len(self.check(lambda t, y: (A @ np.exp(1j * y)).imag)), 1)
        self.check(lambda t, y: A @ (2j * y), START + 0j, index={"j": N})

    def test_a_field_between_two_matrices(self):
        def rates(t, y):
            return (A[:16, :16] @ y.reshape(16, 17) @ B[:17, :17]).ravel()

        self.check(rates, np.sin(np.arange(16 * 17)))

    def test_a_sparse_matrix_is_listed_by_its_entries(self):
        matrix = RANDOM.normal(0, 0.2, (100, 100)) * (RANDOM.random((100, 100)) < 0.25)
        matrix[7] = np.eye(100)[3]  # a short row among long ones
        (written,) = self.check(lambda t, y: matrix @ y, np.cos(np.arange(100)))
        self.assertLess(len(written["rows"]), 2700)

    def test_the_graph_grows_with_the_rows(self):
        n = 300
        stencil = np.eye(n, k=1) - 2 * np.eye(n) + np.eye(n, k=-1)
        for matrix in stencil, RANDOM.random((n, n)):
            traced = trace(lambda y, t, a=matrix: a @ y, np.ones(n))
            self.assertLess(len(graph.sort(traced.results)), 5 * n)
            self.assertLess(max(x.index for x in traced.results), 5 * n)
            self.assertEqual(graph.count_jacobian_entries(traced.results), np.count_nonzero(matrix))

    def test_results_keep_the_names_of_their_dimensions(self):
        def find_names(function, shape, **keywords):
            start = {"y": np.ones(shape)}
            return hs.solve(function, start=start, t=0.01, output="y(end)", **keywords).indices

        def rates(t, y):
            return np.resize(A @ y[:N], len(y))

        for shape, keywords in (N, {}), ((N, 2), {}), ((2, N), {}), (N, {"index": {"m": N}}):
            plain = find_names(lambda t, y: -y, shape, **keywords)
            self.assertEqual(find_names(rates, shape, **keywords), plain)

    def test_a_job_without_a_free_index(self):
        index = {f"j{k}": 2 for k in range(15)}
        self.assertEqual(self.check(lambda t, y: A @ y, index=index), [])

    def test_odeint(self):
        def rates(t, y, k):
            return k * y * (A @ y)

        for k in 0.5, 0.7, 0.9:  # the later calls compare one state with the compiled graph
            found = hs.odeint(rates, START, [0, 0.5], (k,), tfirst=True, fallback=False)
            assert_allclose(found[-1], integrate(rates, START, k), 1e-6)

    def test_too_many_numbers(self):
        n = int(_core.listed_max**0.5) + 1
        matrix = RANDOM.random((n, n))
        with self.assertRaisesRegex(hs.TraceError, "numbers that a job may have"):
            write_job(lambda t, y: matrix @ y, np.ones(n))


if __name__ == "__main__":
    unittest.main()
