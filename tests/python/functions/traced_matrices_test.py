"""Matrix products in a Python function: their values, and the size of the job that they give."""

import json
import unittest
from unittest import mock

import hillsweep as hs
import numpy as np
import scipy.sparse
from hillsweep import _core
from hillsweep._job import reading, text
from hillsweep._trace import graph, linear
from numpy.testing import assert_allclose
from scipy import ndimage
from scipy.integrate import solve_ivp
from trace_test import evaluate, trace

N = 40
LINEAR = "y[j]' = sum(A[j,k]*y[k], k)"
RANDOM = np.random.default_rng(5)
A, B = RANDOM.normal(0, N**-0.5, (2, N, N))
START = RANDOM.uniform(0.1, 1, N)


def integrate(function, start, *args):
    return solve_ivp(function, (0, 0.5), start, "DOP853", args=args, rtol=1e-11, atol=1e-13).y[
        :, -1
    ]


def write_job(function, start=START, **keywords):
    keywords = {"start": {"y": start}, "t": 0.5, "output": "re(y(end))"} | keywords
    return json.loads(reading.read(function, keywords).text)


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

    def test_a_diagonal_matrix_needs_no_dense_products(self):
        for product in lambda y: np.diag(y) @ A, lambda y: A @ np.diag(y):

            def rates(t, y, product=product):
                return np.sin(product(y)).sum(axis=0) / N

            self.check(rates)
            self.assertLess(len(json.dumps(write_job(rates))), 50 * N * N)

    def test_a_stencil_is_probed_in_groups_with_the_same_result(self):
        tail = np.r_[1e-40, np.zeros(24), 1]  # its ends are as far apart as the columns of a group
        for operator, calls_max in (
            (lambda u: ndimage.laplace(u, mode="wrap"), 100),
            (lambda u: ndimage.convolve(u, A[:3, :3], mode="constant", cval=2), 700),
            (lambda u: ndimage.laplace(u * np.exp(1j * u)).imag, 100),
            (lambda u: ndimage.convolve1d(u.ravel(), tail, mode="constant"), 3000),
        ):

            def rates(t, y, operator=operator):
                return operator(y.reshape(41, 41)).ravel()

            with mock.patch.object(linear, "_subtract", wraps=linear._subtract) as calls:
                job = write_job(rates, np.ones(41 * 41))
            self.assertLess(calls.call_count, calls_max)
            with mock.patch.object(linear._Probe, "_separate", return_value=None):
                self.assertTrue(job == write_job(rates, np.ones(41 * 41)))

    def test_rectangular_matrices_and_unused_rows(self):
        self.check(lambda t, y: B[:, :30] @ np.tanh(A[:30] @ y))
        (matrix,) = self.check(lambda t, y: np.r_[(A @ y)[:30], -y[30:]])
        self.assertEqual(matrix["shape"], [30, N])

    def test_vectors_with_constants_and_times(self):
        self.check(lambda t, y: A @ np.r_[y[:-3], 0, 2, np.cos(t)] + B @ np.cos(START * t))

    def test_booleans(self):
        def rates(y, t):
            return (A > 0) @ y + (1 * (B > 0)) @ (y > 0.5) + (B > 0.2) @ (y > 0.8)  # "or"

        assert_allclose(evaluate(trace(rates, START), START[::-1], 0), rates(START[::-1], 0))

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

    def test_a_large_matrix_reaches_the_library_without_text(self):
        matrix, start = RANDOM.normal(0, 0.1, (100, 100)), np.ones(100)
        keywords = {"start": {"y": start}, "t": 0.1, "output": "y(end)", "tolerance": 1e-5}
        indexed = {"index": {"j": 100, "k": 100}, "let": {"A": matrix}}
        for equations, more in (lambda t, y: matrix @ y, {}), (LINEAR, indexed):
            source = reading.read(equations, keywords | more)
            source.create()
            job = source.read_job("F")
            self.assertNotIn("text", vars(source))
            self.assertEqual(job, text.parse_job(source.text))
            charts = hs.solve(equations, **keywords | more), hs.solve(source.text)
            self.assertEqual(*(x["F"].tobytes() for x in charts))
        with self.assertRaisesRegex(hs.JobError, 'unknown name "c"'):
            hs.solve(f"{LINEAR}*c", **keywords | indexed)

    def test_too_many_numbers(self):
        n = int(_core.listed_max**0.5) + 1
        matrix = RANDOM.random((n, n))
        with self.assertRaisesRegex(hs.TraceError, f"{_core.listed_max:,} numbers"):
            write_job(lambda t, y: matrix @ y, np.ones(n))


M = 66  # the square is just above the size up to which the elements of a matrix are formed
C, LAGS = RANDOM.normal(0, M**-0.5, (2, M, M))
PHASES = RANDOM.uniform(-3, 3, M)


def scale_in_place(y, k):
    differences = np.subtract.outer(y, y)
    differences *= C
    differences /= k
    return differences.mean(0)


def change_an_operand(y, k):
    x = y.copy()
    differences = x - x[:, None]
    x[:] = 0
    return np.tanh(differences).sum(1) + differences.sum(1)


def change_an_element(y, k):
    matrix = k * C
    doubled = 2 * matrix
    np.fill_diagonal(matrix, -1)
    matrix[0, 1] = y[2]
    return matrix @ y + np.maximum(doubled, -9)[1]


def assemble(y, k):
    matrix = np.zeros((M, M))
    for j in range(M):
        matrix[j, j - 1], matrix[j, j] = k, -y[j]
    return matrix @ y


class MatricesOfSymbols(unittest.TestCase):
    def count_nodes(self, function):
        """Compares the trace with the function, and returns the number of recorded nodes."""
        traced = trace(lambda y, t: function(y, 1 + t), PHASES)
        y = RANDOM.uniform(-3, 3, M)
        assert_allclose(evaluate(traced, y, 0.3), function(y, 1.3), 1e-11, 1e-12)
        return max(x.index for x in traced.results)

    def test_their_elements_are_not_formed(self):
        for k, function in enumerate(
            (
                lambda y, k: k * C @ np.tanh(y),
                lambda y, k: np.dot(C / k, y) + (-k * C).T.dot(y) + y.dot(C * k),
                lambda y, k: y @ (C - k * np.eye(M)),
                lambda y, k: ((k * C) @ np.c_[y, y * y]).prod(1) + (y[None] @ (k * C))[0],
                lambda y, k: (C * y).sum(1) + np.sum(C * y[:, None], axis=0) * (k * C).sum(),
                lambda y, k: np.sum(C * (y[None, :] - y[:, None]), axis=-1, keepdims=True)[:, 0],
                lambda y, k: k / M * np.sum(C * np.sin(y - y[:, None]), axis=1),
                lambda y, k: np.mean(np.cos(2 * (y[:, None] - y) - k), axis=0),
                lambda y, k: ((C > 0) * np.sin(y - y[:, None] - LAGS)).sum(1),
                lambda y, k: (np.cos(y + LAGS) / (2 + y[:, None] ** 2)).sum(1),
                lambda y, k: ((1j * k * C) @ np.exp(1j * y)).real,
                scale_in_place,
                assemble,
            )
        ):
            with self.subTest(k):
                self.assertLess(self.count_nodes(function), M * M / 2)

    def test_other_uses_get_the_elements(self):
        for k, function in enumerate(
            (
                lambda y, k: (k * C)[3] * np.diag(C * y) + np.array([row[0] for row in k * C]),
                lambda y, k: np.einsum("jk,jk->j", C, y - y[:, None]),
                lambda y, k: np.where(C > 0, y - y[:, None], 0).sum(1),
                lambda y, k: np.sin(1j * (y - y[:, None])).imag.mean(1),
                change_an_operand,
                change_an_element,
            )
        ):
            with self.subTest(k):
                self.count_nodes(function)

    def test_a_square_of_differences_keeps_its_digits(self):
        def rates(y, t):
            d = y - y[:, None]
            return (d * d).sum(1)

        y = 1e8 + PHASES
        assert_allclose(evaluate(trace(rates, y), y, 0), rates(y, 0), 1e-12)

    def test_too_many_elements_are_refused_before_they_are_formed(self):
        with self.assertRaisesRegex(hs.TraceError, "each of the 1,000,000 elements"):
            trace(lambda y, t: np.tanh(y - y[:, None]).sum(1), np.ones(1000))


if __name__ == "__main__":
    unittest.main()
