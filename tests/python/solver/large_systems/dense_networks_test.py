"""Sums over large matrices, which are not expanded into scalar operations, against SciPy."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
from local_pool import BIN, LocalPool
from numpy.testing import assert_array_less, assert_equal
from scipy import sparse
from scipy.integrate import quad, solve_ivp
from scipy.linalg import expm
from true_values import assert_covers

N, END, GAIN = 260, 1.5, 0.7
RANDOM = np.random.default_rng(1)
A, B = RANDOM.normal(0, N**-0.5, (2, N, N)).round(5)  # short numbers are formatted faster
P, START = RANDOM.uniform(0.5, 1, (2, N))
J, K = np.indices((N, N))


def integrate(rates, start=START, end=END, **options):
    return solve_ivp(rates, (0, end), start, "DOP853", rtol=1e-11, atol=1e-12, **options)


def make_job(term="A[j,k]*tanh(x[k])", **keywords):
    job = {
        "equations": f"x[j]' = -x[j] + g*sum({term}, k)",
        "index": {"j": N, "k": N},
        "start": {"x": START},
        "t": END,
        "g": [GAIN],
        "output": {"F[j]": "x[j](end)"},
        "tolerance": 1e-7,
        "atol": 1e-7,
        "threads": 1,
    }
    job |= keywords
    texts = f"{job['equations']} {job.get('events')} {job.get('let', {}).get('h[j]')}"
    used = {name: x for name, x in {"A": A, "B": B}.items() if f"{name}[" in texts}
    return job | {"let": used | {"p": P} | job.get("let", {})}


def solve(*arguments, **keywords):
    job = make_job(*arguments, **keywords)
    return all_methods.solve(job.pop("equations"), **job)


def describe(chart):
    """Return the answer of `check` for the job of a chart."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "job.json")
        path.write_text(json.dumps(chart.job))
        command = [BIN / "hillsweep", "check", path, "--verbose"]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def tanh_rates(t, x):
    return -x + GAIN * A @ np.tanh(x)


class Case(unittest.TestCase):
    def check_last_point(self, chart, true, name="F", slack=1e-9):
        assert_covers((chart[name][-1], chart.error[name][-1]), true, slack=slack)
        assert_array_less(chart.error[name], 1e-4)

    def assert_has_product(self, job, has_product=True):
        chart = solve(**job)
        self.assertEqual("a sum over a matrix is too large" in describe(chart), has_product)
        return chart


class Terms(Case):
    def compare(self, term, coupling, has_product=True, **keywords):
        with self.subTest(term):
            chart = self.assert_has_product({"term": term} | keywords, has_product)
            true = integrate(lambda t, x: -x + GAIN * coupling(x[:, None], x, t).sum(1))
            self.check_last_point(chart, true.y[:, -1])

    def test_factors_with_one_index(self):
        self.compare("A[k,j]*tanh(x[k] - p[k])", lambda u, v, t: A.T * np.tanh(v - P))
        self.compare(
            "-(1 - x[j])*A[j,k]/p[j]*cos(t*p[k] + x[k])/2",
            lambda u, v, t: (u - 1) * A / P[:, None] * np.cos(t * P + v) / 2,
        )
        self.compare("(A[j,k] + g*B[j,k] - 1/260)*x[k]", lambda u, v, t: (A + GAIN * B - 1 / N) * v)

    def test_differences_and_phases(self):
        self.compare("A[j,k]*(x[k] - x[j])", lambda u, v, t: A * (v - u))
        self.compare(
            "A[j,k]*(sin(x[k] - x[j] - 9*B[j,k]) + cos(2*(x[j] - x[k]) + g))",
            lambda u, v, t: A * (np.sin(v - u - 9 * B) + np.cos(2 * (u - v) + GAIN)),
        )
        self.compare("A[j,k]*im(exp(i*(x[k] - x[j])))", lambda u, v, t: A * np.sin(v - u))

    def test_matrices_from_formulas(self):
        gap = np.where(J == K, np.inf, abs(J - K))
        self.compare("where(j != k, x[k]/abs(j - k)/9, 0)", lambda u, v, t: v / gap / 9)
        self.compare(
            "exp(-(p[j] - p[k])^2)*(B[j,k] > -0.15)*p[abs(j - k)]*x[k]/260",
            lambda u, v, t: np.exp(-((P[J] - P[K]) ** 2)) * (B > -0.15) * P[abs(J - K)] * v / N,
        )

    def test_terms_with_a_zero_coefficient_are_skipped(self):
        hollow = np.where((J == K) | (J == 3) | (K == 5), 0, abs(A))
        degree, gap = hollow.sum(1, keepdims=True), np.maximum(abs(J - K), 1)
        self.compare(
            "A[j,k]/abs(j - k)*sqrt(x[k] - 9*(k == 5))/d[j]",
            lambda u, v, t: hollow / gap * np.sqrt(v) / np.where(degree > 0, degree, 1),
            let={"A": sparse.csr_matrix(hollow), "d[j]": "sum(A[j,k], k)"},
        )

    def test_other_terms_are_expanded(self):
        self.compare("A[j,k]*x[(j + k) % 260]", lambda u, v, t: A * v[(J + K) % N], False)

    def test_a_power_of_a_small_difference_keeps_its_digits(self):
        output = "sum(sum((x[k](0) - x[j](0))^2, k), j)"
        chart = solve(
            equations="x[j]' = -g*x[j]", start={"x": 1 + 2.0**-30 * J[:, 0]}, output=output
        )
        self.assertAlmostEqual(chart["F"][0] * 2.0**60 / ((J - K) ** 2).sum(), 1)

    def test_complex_variables(self):
        matrix = -np.eye(N) + GAIN * 1j * (A - np.diag(A.sum(1)))
        output = {"F[j]": "im(x[j](end))"}
        chart = self.assert_has_product({"term": "i*A[j,k]*(x[k] - x[j])", "output": output})
        self.check_last_point(chart, (expm(END * matrix) @ START).imag)

    def test_a_further_index_and_nested_sums(self):
        chart = solve(
            equations="x[j,m]' = g*sum(A[j,k]*tanh(sum(B[k,l]*x[l,1 - m], l)), k)",
            index={"j": N, "k": N, "l": N, "m": 2},
            start={"x[j,m]": "p[j] - m"},
            output={"F[j,m]": "x[j,m](end)"},
        )
        true = integrate(
            lambda t, x: (GAIN * A @ np.tanh(B @ x.reshape(N, 2)[:, ::-1])).ravel(),
            (P[:, None] - [0, 1]).ravel(),
        )
        self.check_last_point(chart, true.y[:, -1].reshape(N, 2))


class Features(Case):
    def test_outputs_of_a_product(self):
        output = {"F[j]": "h[j](end)", "mean": "mean(h[7]^2)", "peak": "max(-h[7])"}
        let = {"h[j]": "sum(A[j,k]*x[k], k)"}
        chart = self.assert_has_product({"let": let, "output": output})
        true = integrate(tanh_rates, dense_output=True).sol
        self.check_last_point(chart, A @ true(END))
        self.check_last_point(chart, quad(lambda t: (A[7] @ true(t)) ** 2, 0, END)[0] / END, "mean")
        self.check_last_point(chart, (-A[7] @ true(np.linspace(0, END, 9999))).max(), "peak", 1e-7)

    def test_a_stimulus_in_the_vector_and_a_timed_reset(self):
        events = {"kick": {"at": 1, "set": {"x[j]": "x[j] + sum(B[j,k]*x[k], k)"}}}
        chart = self.assert_has_product({"term": "A[j,k]*tanh(x[k] + (t > 1))", "events": events})
        before = integrate(tanh_rates, end=1).y[:, -1]
        after = integrate(lambda t, x: tanh_rates(t, x + 1) + 1, before + B @ before, END - 1)
        self.check_last_point(chart, after.y[:, -1])

    def test_kinks_in_the_vector_and_in_an_output(self):
        output = {"F[j]": "x[j](end)", "size": "mean(abs(x[0] - 0.4))"}
        job = {"term": "A[j,k]*max(x[k] - 0.2, 0)", "output": output, "tolerance": 1e-5}
        chart = self.assert_has_product(job | {"atol": 1e-5})
        true = integrate(lambda t, x: GAIN * A @ np.maximum(x - 0.2, 0) - x, dense_output=True).sol
        self.check_last_point(chart, true(END), slack=1e-8)
        midpoints = (np.arange(5000) + 0.5) / 5000 * END
        self.check_last_point(chart, abs(true(midpoints)[0] - 0.4).mean(), "size", 1e-7)

    def test_a_stop_event_on_a_product(self):
        level = A[3] @ integrate(tanh_rates, end=0.2).y[:, -1]
        relation = ">" if level > A[3] @ START else "<"
        events = {"level": {"when": f"h[3] {relation} {float(level)!r}", "stop": True}}
        let = {"h[j]": "sum(A[j,k]*x[k], k)"}
        chart = self.assert_has_product({"let": let, "events": events, "output": {"F": "end"}})
        self.check_last_point(chart, 0.2)

    def test_a_lyapunov_exponent(self):
        """The state decays to 0, where a positive matrix has a well separated leading mode."""
        matrix = abs(A) / 12
        job = {"let": {"A": matrix}, "t": 40, "output": "lyapunov(t > 25)", "tolerance": 1e-5}
        true = GAIN * np.linalg.eigvals(matrix).real.max() - 1
        self.assertAlmostEqual(self.assert_has_product(job)["F"][0], true, 3)

    def test_the_reference_method(self):
        chart = solve(t=0.1)
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "job.json").write_text(json.dumps(chart.job | {"solver": "gsl"}))
            command = [BIN / "hillsweep", "run", "job.json"]
            subprocess.run(command, cwd=folder, capture_output=True, check=True)
            assert_array_less(abs(np.load(Path(folder, "job/F.npy")) - chart["F"]), 1e-6)

    def test_a_derivative(self):
        chart = self.assert_has_product({"term": "A[j,k]*x[k]", "output": "diff(x[0](end), g)"})
        self.check_last_point(chart, END * A[0] @ expm(END * (GAIN * A - np.eye(N))) @ START)

    def test_noise(self):
        n = 600
        matrix = RANDOM.normal(0, n**-0.5, (n, n)).round(9)
        chart = all_methods.solve(
            "x[j]' = -x[j] + sum(A[j,k]*x[k], k) + 0.01*xi[j]",
            index={"j": n, "k": n},
            let={"A": matrix},
            noise={"white": "xi[j]", "paths": 64},
            start={"x": 1},
            t=0.3,
            output="expect(x[0](end))",
        )
        true = integrate(lambda t, x: matrix @ x - x, np.ones(n), 0.3).y[0, -1]
        self.assertLess(abs(chart["F"] - true), chart.error["F"])
        self.assertLess(chart.error["F"], 0.02)

    def test_bytes_do_not_depend_on_the_batch(self):
        gains = np.linspace(0, GAIN, 17)
        whole, part = solve(g=gains), solve(g=gains[-2:])
        assert_equal((whole["F"][-2:], whole.error["F"][-2:]), (part["F"], part.error["F"]))

    def test_a_small_jacobian_keeps_taylor_series(self):
        chart = solve("A[j,k]*x[k % 2]", output="lnabs(x[0](end))")
        true = integrate(lambda t, x: -x + GAIN * A @ x[np.arange(N) % 2])
        self.check_last_point(chart, np.log(abs(true.y[0, -1])))


class SmallerMatrices(Case):
    """From 1,024 entries on, a product is expanded only if Taylor series need it."""

    SIZE = 40
    MATRIX, INITIAL = 2 * A[:SIZE, :SIZE], START[:SIZE]

    def solve(self, *arguments, **keywords):
        let = {"A": self.MATRIX, "p": P[: self.SIZE]} | keywords.pop("let", {})
        job = {"index": dict.fromkeys("jk", self.SIZE), "start": {"x": self.INITIAL}, "let": let}
        return solve(*arguments, **job | keywords)

    def find_final_state(self, gain=GAIN, start=INITIAL):
        return integrate(lambda t, x: gain * self.MATRIX @ np.tanh(x) - x, start).y[:, -1]

    def test_a_traced_function(self):
        chart = all_methods.solve(
            lambda x, t, g: g * (self.MATRIX @ np.tanh(x)) - x,
            **{"start": {"x": self.INITIAL}, "t": END, "g": [GAIN], "output": "x(end)"},
            tolerance=1e-7,
        )
        self.assertIn("Runge-Kutta steps for large systems", describe(chart))
        self.check_last_point(chart, self.find_final_state())

    def test_taylor_series_take_a_whole_job(self):
        true = self.find_final_state()
        chart = self.solve(output="lnabs(x[0](end))")
        self.check_last_point(chart, np.log(abs(true[0])))
        chart = self.solve(tolerance=1e-12, atol=1e-12)
        self.assertIn("close to the rounding errors", describe(chart))
        self.check_last_point(chart, true)

    def test_a_stiff_point_gets_implicit_steps(self):
        """Explicit steps would number a million. The inner product is expanded first."""
        inner = B[: self.SIZE, : self.SIZE]
        chart = self.solve(
            equations="x[j]' = g*(sum(A[j,k]*tanh(h[k]), k) - x[j] + 1)",
            let={"B": inner, "h[j]": "sum(B[j,k]*x[k], k)"},
            g=[1, 4e6],
            max_steps=5000,
        )
        self.assertIn("unless a point is stiff", describe(chart))
        true = integrate(lambda t, x: self.MATRIX @ np.tanh(inner @ x) - x + 1, self.INITIAL, 60)
        self.check_last_point(chart, true.y[:, -1])

    def test_the_stages_of_a_search_are_expanded_too(self):
        for tolerance in 1e-7, 1e-12:
            chart = self.solve(g=[0.3, GAIN], carry="g", tolerance=tolerance)
            true = self.find_final_state(start=self.find_final_state(0.3))
            self.check_last_point(chart, true)

    def test_a_mass_matrix_is_no_product(self):
        matrix = self.MATRIX[:32, :32]
        job = {"index": {"j": 32, "k": 32}, "start": {"x": START[:32]}, "let": {"A": matrix}}
        chart = self.solve(equations="x[j]' + sum(A[j,k]*x[k]', k)/4 = -g*x[j]", **job)
        mass = np.eye(32) + matrix / 4
        self.check_last_point(chart, expm(-GAIN * END * np.linalg.inv(mass)) @ START[:32])


class Sizes(Case):
    def test_a_thousand_species_locally_and_on_a_broker(self):
        n = 1000
        matrix, start = RANDOM.normal(-4 / n, n**-0.5, (n, n)).round(9), RANDOM.uniform(0.1, 1, n)
        pool = self.enterContext(LocalPool())
        pool.start_worker()
        equations = "x[j]' = x[j]*(1 - x[j] + s*sum(A[j,k]*x[k], k))"
        job = {"index": {"j": n, "k": n}, "let": {"A": matrix}, "start": {"x": start}, "t": 1}
        job |= {"s": [0.2, 0.6], "tolerance": 1e-6, "output": "x[0](end)"}
        local, remote = (
            all_methods.solve(equations, broker=b, **job) for b in (None, pool.address)
        )
        true = integrate(lambda t, x: x * (1 - x + 0.6 * matrix @ x), start, 1)
        self.check_last_point(local, true.y[0, -1])
        assert_equal((remote["F"], remote.error["F"]), (local["F"], local.error["F"]))

    def test_a_sparser_matrix_and_a_power_that_are_too_large_to_expand(self):
        n = 800
        matrix = sparse.random(n, n, 0.4, random_state=1).toarray().round(7) / 64
        start = np.resize(START, n)
        job = {"index": {"j": n, "k": n}, "let": {"A": matrix}, "start": {"x": start}, "t": 0.1}
        chart = solve("A[j,k]*(x[k] - x[j])^3", **job)
        true = integrate(
            lambda t, x: GAIN * (matrix * (x - x[:, None]) ** 3).sum(1) - x, start, 0.1
        )
        self.check_last_point(chart, true.y[:, -1])

    def test_coupling_of_all_pairs_is_a_mean_field(self):
        n = 2000
        start = np.resize(START, n)
        chart = solve("sin(x[k] - x[j])/2000", index={"j": n, "k": n}, start={"x": start})
        true = integrate(
            lambda t, x: GAIN * (np.exp(1j * x).mean() / np.exp(1j * x)).imag - x, start
        )
        self.check_last_point(chart, true.y[:, -1])

    def test_a_stiff_network_that_would_take_hours_fails(self):
        equations = "x[j]' = -1e9*(x[j] - cos(t)) + sum(sin(x[k]*x[j]), k)"
        job = {
            "index": {"j": 270, "k": 270},
            "start": {"x": 1},
            "output": "x[0](end)",
            "threads": 1,
        }
        with self.assertWarnsRegex(hs.PointsWarning, "stiff and too large.*max_steps"):
            self.assertTrue(np.isnan(hs.solve(equations, t=1, **job)["F"]))
        assert_array_less(abs(hs.solve(equations, t=1e-7, **job)["F"] - 1), 1e-6)

    def test_refusals_name_their_cause(self):
        wide = {"index": {"j": 3000, "k": 3000}, "start": {"x": 1}}
        for job, text in (
            ({"term": "exp(-abs(j - k))*x[k]"} | wide, "8388608 entries"),
            (
                {"term": "exp(-abs(j - k))*tanh(x[k] - x[j])"}
                | wide
                | {"index": {"j": 2000, "k": 2000}},
                "factors that each have one index",
            ),
            ({"output": "lnabs(x[0](1))"}, "too large for Taylor series.*lnabs"),
            ({"term": "A[j,k]*x[k + 1]"}, "x has the elements 0 to 259"),
        ):
            with self.subTest(text), self.assertRaisesRegex(hs.JobError, text):
                solve(**job)


if __name__ == "__main__":
    unittest.main()
