"""Systems of up to 65,536 states: their forms, their limits, and the idioms that write them."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_less
from scipy import sparse
from scipy.integrate import solve_ivp

K = np.array([0.5, 1])


def make_job(template, count, start=("x{0}",)):
    return {
        "equations": [template.format(j, (j + 1) % count) for j in reversed(range(count))],
        "start": {name.format(j): int("'" not in name) for j in range(count) for name in start},
        "t": 1,
        "grid": {"k": list(K)},
        "output": {"F": f"re(x{count - 1}(1)) + im(x0(1))"},
    }


class Equations(unittest.TestCase):
    def check(self, job, true):
        chart = all_methods.solve(job)
        assert_array_less(abs(chart["F"] - true.real - true.imag), chart.error["F"])
        assert_array_less(chart.error["F"], 1e-8)

    def test_the_largest_system(self):
        self.check(make_job("x{0}' = -k*x{0}*x{1}", 65536), 1 / (1 + K))

    def test_equations_that_are_not_solved_for_the_derivative(self):
        self.check(make_job("x{0}''/k^2 + x{1} = 0", 300, ["x{0}", "x{0}'"]), np.cos(K))
        self.check(make_job("k = x{0}'*x{1} + x{1}*x{0}'", 300), np.sqrt(1 + K))
        self.check(make_job("i*x{0}' = k*x{1}", 150), np.exp(-1j * K))
        self.check(make_job("(k + 2*i)*x{0}' = x{1}", 150), np.exp(1 / (K + 2j)))

    def test_limits(self):
        for template, count, message in (
            ("x{0}' = -k", 65537, "more than 65536 variables"),
            ("x{0}' = i*k", 32769, "65538 real state variables; the limit is 65536"),
            ("2*x{0}' + x{1}' = k", 257, "highest derivative of only one variable"),
            ("x{0}' - x{0}' = k", 300, "singular"),
            ("x{0}'^2 = k", 300, "not linear"),
        ):
            with self.subTest(template), self.assertRaisesRegex(hs.JobError, message):
                all_methods.solve(make_job(template, count))


class OrderParameters(unittest.TestCase):
    def test_the_series_of_a_long_sum(self):
        t, j = np.linspace(0, 2, 50), np.arange(40)[:, None, None]
        z = np.exp(1j * j * K[:, None] * t / 10)
        true = {"r": abs(z.sum(0)), "slope": (1j * j * t / 10 * z).sum(0).real}
        output = {"r": "abs(Z)", "slope": "diff(re(Z), k)"}
        for events in {}, {"for_taylor_series": {"when": "x[1] > 9", "stop": True}}:
            chart = all_methods.solve(
                "x[j]' = k*j/10",
                index={"j": 40},
                start={"x[j]": 0},
                let={"Z": "sum(exp(i*x[j]), j)"},
                t=t,
                k=K,
                events=events,
                output=output,
                tolerance=1e-6,
            )
            for name in output:
                assert_array_less(abs(chart[name] - true[name]), chart.error[name] + 1e-13)
                assert_array_less(chart.error[name], 1e-3)

    def test_the_series_of_a_long_sum_with_noise(self):
        t = np.linspace(0, 1, 40)
        chart = all_methods.solve(
            "x[j]' = j + xi[0]",
            index={"j": 20},
            start={"x[j]": 0},
            noise="xi[0]",
            t=t,
            output={"F": "expect(sum(x[j], j))"},
        )
        assert_array_less(abs(chart["F"] - 190 * t), chart.error["F"] + 1e-13)
        assert_array_less(chart.error["F"], 10)


class Tracing(unittest.TestCase):
    SIZE = 300
    START = np.cos(np.arange(SIZE))

    def check(self, f):
        chart = all_methods.solve(
            f, start=self.START, t=1, k=[0.7], output={"F": "y7(1) + y299(1)"}
        )
        y = solve_ivp(lambda t, y: f(y, t, 0.7), (0, 1), self.START, rtol=1e-11, atol=1e-11).y
        self.assertAlmostEqual(chart["F"][0], y[7, -1] + y[299, -1], delta=1e-8)

    def test_lists_of_edges(self):
        a, b = np.random.default_rng(1).integers(self.SIZE, size=(2, 900))

        def f(y, t, k):
            flow = k * np.sin(y[b] - y[a])
            rate = np.bincount(a, weights=flow, minlength=len(y)) + np.bincount(b, None, len(y))
            np.add.at(rate, b, -flow)
            np.subtract.at(rate, a, k)
            return rate

        self.check(f)

    def test_sparse_matrices(self):
        a = sparse.random(self.SIZE, self.SIZE, 0.01, "csr", random_state=1)
        b = sparse.csc_array(sparse.eye(self.SIZE, k=-1))
        self.check(lambda y, t, k: k * a @ y - a.T.dot(np.sin(y)) + a * y + y @ b)
        self.check(lambda y, t, k: (b / k - np.cos(t) * b.T @ b) @ y - b.sum(axis=1) * y)


if __name__ == "__main__":
    unittest.main()
