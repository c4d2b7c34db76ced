"""Indices and arrays: the notation, its refusals, and arrays in Python's interface."""

import pickle
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np
import pandas
import scipy.sparse
import xarray
from matplotlib.figure import Figure
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp
from scipy.linalg import expm

A = np.array([[-1, 0.5, 0], [0, -2, 0.25], [1.5, 0, -3]])
X0 = np.array([1.0, 2, 3])
RATES = np.array([0.5, 1, 2])
INDEX = {"j": 3, "k": 3}
LINEAR = "x[j]' = sum(A[j,k]*x[k], k)"


def solve(equations="x[j]' = -c[j]*x[j]", **keywords):
    job = {"index": INDEX, "start": {"x": X0}, "t": 1, "output": "x(end)"} | keywords
    job["let"] = {"A": A, "c": RATES} | job.get("let", {})
    return hs.solve(equations, threads=1, **job)


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", hs.PointsWarning)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def check(self, chart, true, name="F"):
        self.assertEqual(chart[name].shape, np.shape(true))
        self.assertLess(chart.error[name].max(), 1e-6)
        np.testing.assert_array_less(np.abs(chart[name] - true), chart.error[name] + 1e-12)


class Notation(Case):
    def test_every_form_of_a_matrix(self):
        np.save(self.folder / "A.npy", np.asfortranarray(A, np.float32))
        rows, columns = A.nonzero()
        halves = {"rows": [*rows] * 2, "columns": [*columns] * 2, "values": [*A[A != 0] / 2] * 2}
        adjoint = np.linalg.matrix_power(expm(-A.T / 8), 8)  # expm(-A.T) may be off by 2e-12
        texts = [[str(x) for x in row] for row in A]
        for form in A, A.tolist(), scipy.sparse.csr_matrix(A), halves, texts, self.folder / "A.npy":
            self.check(solve(LINEAR, let={"A": form}), expm(A) @ X0)
            self.check(solve("x[j]' = sum(-x[k]*A[k,j], k)", let={"A": form}), adjoint @ X0)

    def test_zeros_are_skipped_only_in_products(self):
        terms = {
            "A[j,k]*2 + 1": 2 * A + 1,
            "A[j,k]^0": A**0,
            "2^A[j,k]": 2**A,
            "2^-A[j,k]": 2**-A,
            "A[j,k]*2 < 1": 2 * A < 1,
            "A[j,k] if k == 1 else 7": np.where(np.arange(3) == 1, A, 7),
            "1e-1*A[j,k]/A[j,k]": 0.1 * (A != 0),
            "cos(A[j,k])*c[k]": np.cos(A) * RATES,
            "(j + 1) % 3 == k": np.roll(np.eye(3), 1, 1),
        }
        output = {f"F{n}[j]": f"sum({term}, k)" for n, term in enumerate(terms)}
        for form in A, scipy.sparse.coo_matrix(A):
            chart = solve(let={"A": form}, output=output)
            for n, true in enumerate(terms.values()):
                self.check(chart, true.sum(1), f"F{n}")

    def test_boundaries(self):
        shift = np.eye(3, k=-1)
        for equations, matrix in (
            ("x[j]' = x[(j - 1) % 3]", shift + np.eye(3, k=2)),
            ("x[j]' = where(j > 0, x[j - 1], 0)", shift),
            ("x[j]' = x[max(j - 1, 0)]", shift + np.diag([1, 0, 0])),
            (["x[0]' = 0", "2*x[j]' = 2*x[j - 1]"], shift),
            ("x[j]' = sum(x[j], j) - x[j]", 1 - np.eye(3)),
            ("sum(A[j,k]*x[k]', k) = x[j]", np.linalg.inv(A)),
        ):
            self.check(solve(equations), expm(matrix) @ X0)

    def test_literals_override_general_entries(self):
        chart = solve(
            let={"c[1]": "r", "N": 3, "s[j]": "s[j - 1] + x[j]", "s[0]": "x[0]"},
            start={"x[N - 1]": 5, "x[j]": "j + 1"},
            atol={"x[j]": 1e-14, "x[0]": 0},
            output={"F[0]": "-1", "G": "s(end)", "F[j]": "x[j](end)"},
            r=[7],
        )
        x = np.array([1, 2, 5]) * np.exp([-0.5, -7, -2])
        self.check(chart, [[-1, *x[1:]]])
        self.check(chart, [x.cumsum()], "G")

    def test_elements_beyond_an_index_may_have_other_uses(self):
        for term, true in ("w[3]", [5, 6, 7]), ("w[j + 1]", [3, 5, 7]):
            self.check(solve(f"x[j]' = w[j] + {term}", let={"w": [1, 2, 3, 4]}), X0 + true)
        chart = solve("x[j]' = sum(c[k], k)", index={"j": 3, "k": 2}, start={"x": "c"})
        self.check(chart, RATES + 1.5)

    def test_the_later_edge_has_the_corner(self):
        chart = solve(["x[j,k]' = 1", "x[0,k]' = 2", "x[j,0]' = 3"], start={"x": 0})
        self.check(chart, [[3, 2, 2], [3, 1, 1], [3, 1, 1]])

    def test_complex_and_second_order_variables(self):
        chart = solve(LINEAR, let={"A": 2j * A}, start={"x": X0 + 3j}, output="im(x(end))")
        self.check(chart, (expm(2j * A) @ (X0 + 3j)).imag)
        chart = solve("x[j]'' = -c[j]^2*x[j]", start={"x": 0, "x'": X0}, output="x'(end)")
        self.check(chart, X0 * np.cos(RATES))

    def test_series_and_sums_of_outputs(self):
        t, g = np.linspace(0, 2, 700), np.array([1, 2])
        output = {
            "x": "x",
            "left[j]": "where(j > 0, x[j - 1], 0)",
            "outer[k,j]": "t*x[k]*c[j]",
            "misfit": "sum((x[0](c[k]) - k)^2, k)",
        }
        chart = solve("x[j]' = -g*c[j]*x[j]", t=t, g=g, output=output)
        x = X0[:, None] * np.exp(-np.outer(g, RATES)[..., None] * t)
        self.check(chart, x, "x")
        self.check(chart, np.concatenate([0 * x[:, :1], x[:, :2]], 1), "left")
        self.check(chart, t * x[:, :, None] * RATES[:, None], "outer")
        self.check(chart, ((np.exp(-np.outer(g, RATES) / 2) - range(3)) ** 2).sum(1), "misfit")
        self.assertEqual(chart.indices, {"x": ("j",), "left": ("j",), "outer": ("k", "j")})

    def test_an_event_for_each_element(self):
        chart = solve(
            ["x[j]' = sqrt(c[j])", "n[j]' = 0"],
            start={"x": 0, "n": 0},
            events={"spike[j]": {"when": "x[j] > 1", "set": {"x[j]": 0, "n[k]": "n[k] + A[k,j]"}}},
            t=1.2,
            output={"F": "count(spike)", "G": "n(end)", "H[j]": "2*first(spike[j])"},
        )
        self.check(chart, [0, 1, 1])
        self.check(chart, A @ [0, 1, 1], "G")
        assert_allclose(chart["H"], [np.nan, 2, np.sqrt(2)])
        self.assertEqual((chart.status, chart.error["H"][0]), (1, 0))

    def test_derivatives_and_searches(self):
        chart = solve(output={"F[j,k]": "diff(x[j](1), c[k])"})
        self.check(chart, np.diag(-X0 * np.exp(-RATES)))
        chart = solve(f"{LINEAR} + g", steady=True, g=[1, 2], output={"F": "x(0)", "mu": "mu"})
        self.check(chart, -np.outer([1, 2], np.linalg.solve(A, np.ones(3))))
        chart = solve("x[j]' = g*c[j]", find={"g": 1}, such_that="sum(x[k](1), k) = 13")
        self.check(chart, X0 + 2 * RATES)

    def test_every_element_of_a_derivative_notices_a_kink(self):
        with self.assertWarns(hs.PointsWarning):
            chart = solve("x[j]' = abs(g)*c[j]", g=[0, 1], output="diff(x(1), g)")
        assert_array_equal(np.isinf(chart.error["F"]), [[True] * 3, [False] * 3])
        assert_allclose(chart["F"][1], RATES)

    def test_an_indexed_output_of_hills_equation(self):
        a = np.linspace(1, 4, 100)
        chart = solve("x'' + a*x = 0", start={"x": 1, "x'": 0}, a=a, t=2, output="x(c)")
        self.check(chart, np.cos(np.outer(np.sqrt(a), RATES)))

    def test_released_brackets_keep_their_meaning(self):
        (self.folder / "p.csv").write_text("r[1],index [m]\n2,3\n")
        job = {"start": {"y": "index"}, "t": 2, "points": self.folder / "p.csv"}
        chart = hs.solve("y'[t] = -r*y[t]*Cos[0]", output={"F": "y[2] + t[1]"}, **job)
        self.check(chart, [3 * np.exp(-4) + 2])
        self.check(
            hs.solve("y' = index*sum", start={"y": 0}, t=1, index=2, sum=3, output="y(1)"), 6
        )
        chart = solve(
            ["x[j]' = 0", "y' = 1"], start={"x": X0, "y": 0}, t=2, output="x[2]  (1) + y[2]"
        )
        self.check(chart, 5)

    def test_refusals(self):
        large = {"index": {"j": 4000, "k": 4000}, "start": {"x": 0}}
        edges = {"rows": [1, 3], "columns": [2, 1], "values": 1}
        for equations, keywords, message in (
            ("x[j]' = x[j - 1]", {}, "for j = 0, x[j - 1] is element -1, but x has the elements 0"),
            ("x[j]' = sum(A[j,k + 1], k)", {}, "for j = 0 and k = 2, A[j,k + 1] is in column 3"),
            ("x[j]' = x[j/2]", {}, "for j = 1, x[j/2] has the subscript 0.5"),
            ("x[j]' = x[m]", {"m": [0, 1]}, "must be a constant integer"),
            ("x[j]' = x[k]", {}, "the index k has no value"),
            ("x[j]' = x", {}, "needs one subscript"),
            ("x[j]' = A[j][0]", {}, "needs two subscripts"),
            ("x[j]' = sum(x)", {}, "a term and an index"),
            (LINEAR, {"let": {"y": "t"}, "output": {"F[j]": "y[j]"}}, "y is not an array"),
            ("x[j]' = 2j", {}, "2*j"),
            ("x'[j] = 1", {"start": {"x": 0}}, "x[j]'"),
            ("x[m]' = 1", {}, 'the subscript "m" of x'),
            ("x[j]' = w[j]", {"w": X0}, 'let={"w"'),
            (["x[j]' = 1", "x[3]' = 0"], {}, "is element 3"),
            (["x[j]' = 1", "x[k]' = 0"], {}, "6 equations for 3 variables"),
            (LINEAR, {"let": {"A": np.eye(4)}}, "A has 4 rows, but its index has only 3"),
            (LINEAR, {"let": {"A": 1j * np.eye(4)}, "output": "re(x(1))"}, "A has 4 rows"),
            ("x[j]' = w[j]", {"points": {"w": np.eye(4)}}, "points: w has 4 elements"),
            ("x[j]' = w[j]", {"points": {"w": np.eye(2)}}, '"points" has every element of w'),
            ("x[j]' = w[j]", {"let": {"w": [1, 2, "pi", 4]}}, "w has 4 elements"),
            ("x[j]' = w[j]/w[0]", {"let": {"w": [1, 2, 3, 4]}}, "w has 4 elements"),
            ("x[j]' = w[j]", {}, 'unknown array "w"'),
            ("x[j]' = w[j]", {"w": 1}, "w is not an array"),
            ("x' = -x", {"start": {"x": [[1, 2], [3, 4]]}}, "equation with subscripts"),
            ("x[j]' = mean(x)", {}, "sum(x[k], k)/N"),
            (LINEAR, {"output": "max(x(end))"}, "elements of an array"),
            (LINEAR, {"let": {"A": [[1, 2], [3]]}}, "differ in length"),
            (LINEAR, {"let": {"A": edges}}, "count rows and columns from 0"),
            (LINEAR, {"let": {"u[j]": "u[j]"}}, "used before it is defined"),
            (LINEAR, {"let": {"u[j]": "v[j]", "v[j]": "u[0]"}}, "circular"),
            (LINEAR, {"let": {"j": 1}}, "both for an index"),
            (LINEAR, {"start": {"x": [1, 2]}}, "list 3 numbers"),
            (LINEAR, {"start": {"x[0]": 1}}, "x[1] is missing"),
            (LINEAR, {"start": {"x[j]": 1, "x[k]": 2}}, "x[0] is given twice"),
            (LINEAR, {"output": {"F[2]": "1"}}, "only 1 of the 3 elements"),
            (LINEAR, {"output": "x(1)*A"}, "differ in shape"),
            (LINEAR, {"index": {"j": "N", "k": 3}, "N": [2, 3]}, "cannot be swept"),
            ("x[j,k]' = 1", large, "16000000 elements"),
            ("x[j]' = sum(tanh(x[k] - x[j]), k)", large, "too many terms"),
            ("x[j]' = 1", large | {"events": {"e[j]": {"at": 1}}}, "4000 events"),
        ):
            with self.subTest(message), self.assertRaises(hs.JobError) as caught:
                solve(equations, **keywords)
            with self.subTest(message):
                self.assertIn(message, str(caught.exception))


class Extrema(Case):
    def test_outputs(self):
        x = X0 * np.exp(-RATES)
        for output, true in (
            ({"F": "max(x[j](end), j)"}, x.max()),
            ({"F": "min (x[k](end), k)"}, x.min()),
            ({"F": "x(end)/max(x[k](end), k)"}, x / x.max()),
            ({"F": "max(min(x[k], k))"}, 1),
            ({"F": "max(min(x[k]), k)"}, x.max()),
            ({"F": "max(max(x[j](end) - x[k](end), k), j)"}, np.ptp(x)),
            ({"F": "first(max(x[k], k) < 1.5)"}, np.log(2) / 2),
        ):
            with self.subTest(output):
                self.check(solve(output=output), true)
        t = np.linspace(0, 2, 9)
        series = X0 * np.exp(-np.outer(t, RATES))
        self.check(solve(t=t, output="max(x[k], k)"), series.max(1))

    def test_equations(self):
        def rates(t, x):
            return np.cos(5 * RATES * t) - x * RATES + x.max() / 4 - x.min()

        true = solve_ivp(rates, (0, 4), X0, "DOP853", rtol=1e-13, atol=1e-14).y[:, -1]
        right = "cos(5*c[j]*t) - c[j]*x[j] + max(x[k], k)/4 - min(x[k], k)"
        for left in "x[j]'", "sum((j == l)*x[l]', l)":
            chart = solve(f"{left} = {right}", index=INDEX | {"l": 3}, t=4)
            assert_allclose(chart["F"], true, atol=1e-8)

    def test_an_index_with_a_value_is_a_number(self):
        j = np.arange(3)
        for term, true in (
            ("max(c[j], j)", np.maximum(RATES, j)),
            ("sum(min(c[k], k), k)", np.minimum(RATES, j).sum()),
            ("sum(c[k]*max(c[j], j), k)", RATES.sum() * np.maximum(RATES, j)),
        ):
            self.check(solve(f"x[j]' = {term}"), X0 + true)
        chart = solve("sum((1 + min(k, j))*x[k]', k) = 1")
        self.check(chart, X0 + np.linalg.solve(1 + np.minimum.outer(j, j), np.ones(3)))
        self.assertRaisesRegex(hs.JobError, "k has no value", solve, "x[j]' = max(x[j], k)")

    def test_skipped_zeros_count(self):
        matrix = np.array([[0, 2, 3], [4, 5, 6], [0, 0, 0]])
        output = {"F[j]": "min(A[j,k]*c[k], k)", "G[j]": "max(-A[j,k], k)"}
        for form in matrix, scipy.sparse.csr_matrix(matrix):
            chart = solve(let={"A": form}, output=output)
            self.check(chart, [0, 2, 0])
            self.check(chart, [0, -4, 0], "G")


class NestedSums(Case):
    def solve(self, term, **let):
        index = dict.fromkeys("jkl", 250)
        return solve(f"x[j]' = sum({term}, l)", index=index, let=let, start={"x": 1}, t=1e-3)

    def test_they_are_refused_before_the_first_term(self):
        inner = "sum(w[k]*x[l]*sin(j + k*l), k)"
        for term in inner, f"w[l]*{inner}", inner.replace("w[k]", "x[k]").replace("sum", "max"):
            with self.assertRaisesRegex(hs.JobError, "for j = 0 and l = 0, .* too many terms"):
                self.solve(term, w=np.ones(250))

    def test_skipped_ones_do_not_count(self):
        inner = "sum((j + l + k == 2*j)*1, k)"
        for term in f"where(l == j, {inner}, 0)", f"D[j,l]*{inner}":
            self.check(self.solve(term, D=np.eye(250)), np.full(250, 1.001))


class Files(Case):
    def read(self, text):
        (self.folder / "B.csv").write_text(text, encoding="utf-8", newline="")
        return solve(let={"B": self.folder / "B.csv"}, output="1*B")["F"]

    def test_matrices_as_people_save_them(self):
        for text in (
            "1.5,0\n-2,3\n",
            "# savetxt\n1.5e0   0\n-2 3",
            "\ufeff1,5;0\r\n-2;3\r\n;\r\n",
            "1,5 0\n-2 3\n",
            '"1,5",0\n-2,3\n',
            "Contacts in 2020\n\nage,0-4,5-9\n0-4,1.5,0\n5-9,-2,3\nSource: a survey\n",
            ",0,1\n0,1.5,0\n1,-2,3\n",
            ",0,1\na,1.5,0\nb,-2,3\n",
            "\tarea 1\tarea 2\narea 1\t1.5\t0\narea 2\t-2\t3\n",
            '"V1" "V2"\n"1" 1.5 0\n"2" -2 3\n',
        ):
            assert_array_equal(self.read(text), [[1.5, 0], [-2, 3]], text)
        for text in "omega\n1\n2.5\n", "1;2,5", "a,1\nb,2.5\n", ",0\n0,1\n1,2.5\n":
            assert_array_equal(self.read(text), [1, 2.5], text)

    def test_numbers_that_may_be_labels(self):
        assert_array_equal(self.read("0,1,2\n1,0,0\n0,1,0\n0,0,1\n"), np.eye(3))
        with self.assertRaisesRegex(hs.JobError, "B.csv:1: the first column is ambiguous"):
            self.read("1,1,0,0\n2,0,1,0\n3,0,0,1\n")
        assert_array_equal(self.read("0,1\n1,0\n"), [[0, 1], [1, 0]])
        assert_array_equal(self.read("0\n1\n2.5\n"), [0, 1, 2.5])

    def test_labels_that_mix_text_and_numbers(self):
        rows = "a,0,1,2\nb,5,0,7\n7,3,4,0\n"  # the first two resemble headers
        for header in ",u,v,w\n", ",0,1,2\n", ",a,b,7\n", "from,a,b,7\n":
            assert_array_equal(self.read(header + rows), [[0, 1, 2], [5, 0, 7], [3, 4, 0]], header)
        for text in rows, "name,u,v,w\n" + rows, "a,5,7\n7,3,4\n", "a,1\n2,5\n3,6\n":
            with self.assertRaisesRegex(hs.JobError, 'the text "a" where other rows have a number'):
                self.read(text)

    def test_a_named_index_of_pandas(self):
        for first in 0, 1:
            index = pandas.RangeIndex(first, first + 3, name="node")
            for table in pandas.Series(RATES, index), pandas.DataFrame(A[:, :2], index):
                assert_array_equal(self.read(table.to_csv()), table)

    def test_rows_and_columns_in_different_orders(self):
        for text in (
            ",a,b\nb,1,0\na,0,2\n",
            ",0,1\n1,1,0\n0,0,2\n",
            "a,b\nb,1,0\n\na,0,2\n",
            "b,a,town\n0,1,a\n2,0,b\n",
        ):
            self.assertRaisesRegex(hs.JobError, "another order", self.read, text)
        with self.assertRaisesRegex(hs.JobError, "another order"):
            solve(let={"B": pandas.DataFrame(A, list("abc"), list("bac"))}, output="1*B")
        for text in ",a,c\nb,1,0\na,0,2\n", ",a,a\na,1,0\na,0,2\n", ",NA,EU\nNA,1,0\nEU,0,2\n":
            assert_array_equal(self.read(text), [[1, 0], [0, 2]])

    def test_an_edge_list_is_not_silently_a_matrix(self):
        with self.assertRaisesRegex(hs.JobError, "list of edges"):
            self.read("source,target,weight\n0,1,.5\n0,2,.5\n1,2,.5\n")
        edges = [[0, 1], [1, 2], [2, 0]]
        with self.assertRaisesRegex(hs.JobError, "list of edges"):
            solve(let={"B": edges}, output="B[0,2]")

    def test_a_file_name_without_its_key(self):
        with self.assertRaisesRegex(hs.JobError, '"file": "B.csv"'):
            solve(let={"B": "B.csv"}, output="1*B")

    def test_columns_of_text(self):
        for text in (
            "u,v,city\n1.5,0,New York\n-2,3,Rome\n",
            "1,5;a;0\n-2;b;3\n",
            "1.5,0,Region 1\n-2,3,Region 2\n",
            ",name,u,v\n0,a,1.5,0\n1,b,-2,3\n",
            "a\t1.5\t0\t0-4\nb\t-2\t3\t5+\n",
        ):
            assert_array_equal(self.read(text), [[1.5, 0], [-2, 3]], text)

    def test_damaged_files(self):
        for text, message in (
            ("1;2\n3\n4;5\n", "B.csv:2: .*missing"),
            ("NaN,2\n3,4\n", 'B.csv:1: .*"NaN"'),
            ("1,x\n3,4\n", 'B.csv:1: "x"'),
            ("1,2\n3,x\n", 'B.csv:2: "x"'),
            ("1,2,x\n", 'B.csv:1: "x"'),
            ("1,NA\n3,NA\n", 'B.csv:1: .*"NA"'),
            (",2.5\n3,4\n", "B.csv:1: .*missing"),
            ("1,2\nx,4\n", 'B.csv:2: .*"x"'),
            ("1,2,3\n4,5\n6,7\n", "B.csv:1: .*3 columns"),
            ("1 2\n3 4 mV\n", "B.csv:1: .*column 3"),
            ("1\n2\ninf\n", 'B.csv:3: "inf"'),
            ("1,234;2\n3;4\n", "thousands"),
            ("a,b\n", "no numbers"),
        ):
            with self.assertRaisesRegex(hs.JobError, message):
                self.read(text)


class LabelOrder(Case):
    AGES, SHUFFLED = ("young", "adult", "old"), ("young", "old", "adult")

    def test_different_orders_are_refused(self):
        series = pandas.Series(RATES, self.SHUFFLED)
        for first, keywords in (
            ("let.A", {"let": {"A": pandas.DataFrame(A, self.AGES, self.AGES), "c": series}}),
            ("let.A", {"let": {"A": pandas.DataFrame(A, columns=self.AGES), "c": series}}),
            (
                "let.A",
                {"let": {"A": xarray.DataArray(A, {"b": [*self.AGES]}, ["a", "b"]), "c": series}},
            ),
            ("let.c", {"let": {"c": series}, "start": {"x": pandas.Series(X0, self.AGES)}}),
            (
                "let.c",
                {"let": {"c": pandas.Series(RATES, [0, 2, 1])}, "start": {"x": pandas.Series(X0)}},
            ),
        ):
            with self.assertRaisesRegex(hs.JobError, f"{first} and .* orders: position 1"):
                solve(**keywords)
        start = pandas.Series(X0, self.AGES)
        for c, rates in (series.loc[start.index], RATES[[0, 2, 1]]), (series.to_numpy(), RATES):
            self.check(solve(let={"c": c}, start={"x": start}), X0 * np.exp(-rates))

    def test_the_columns_of_an_entry_of_points(self):
        points = {"w": pandas.DataFrame(A, columns=self.AGES)}
        with self.assertRaisesRegex(hs.JobError, "start.x and points.w"):
            solve("x[j]' = w[j]", points=points, start={"x": pandas.Series(X0, self.SHUFFLED)})

    def test_equal_orders_and_other_labels_are_quiet(self):
        warnings.simplefilter("error")
        for labels in self.AGES, ["old", "young", "other"], None:
            let = {
                "A": pandas.DataFrame(A, self.AGES, self.AGES),
                "c": pandas.Series(RATES, labels),
            }
            self.check(solve(let=let), X0 * np.exp(-RATES))


class Results(Case):
    def setUp(self):
        super().setUp()
        np.save(self.folder / "A.npy", A != 0)
        output = {
            "F": "x(1)",
            "x": "x",
            "M[j,k]": "x[j](1)*k",
            "S": "section(x, 0.4, 2)",
            "y": "x[0]",
        }
        job = {"t": [0, 0.5, 1], "let": {"A": self.folder / "A.npy"}, "output": output}
        self.chart = solve(f"g*{LINEAR}", g=[1, 2], **job)
        (self.folder / "A.npy").unlink()

    def test_storage(self):
        copies = [pickle.loads(pickle.dumps(self.chart))]
        for name in "chart", "chart.nc":
            self.chart.save(self.folder / name)
            copies.append(hs.load(self.folder / name))
        for copy in *copies, hs.solve(copies[-1].job):
            self.assertEqual(copy, self.chart)
            self.assertEqual((copy.indices, copy.sections), (self.chart.indices, ("S",)))

    def test_frames(self):
        data = self.chart.to_xarray()
        self.assertEqual(
            [data[x].dims[1:] for x in "xMS"], [("j", "t"), ("j", "k"), ("j", "crossing")]
        )
        frame = self.chart.to_pandas(["y", "F"])
        self.assertEqual(frame.index.names, ["g", "j", "t"])
        self.assertEqual(frame["F"][2, 1, 0.5], self.chart["F"][1, 1])

    def test_figures(self):
        def plot(name, **options):
            return self.chart.plot(name, Figure().add_subplot(), **options)

        assert_array_equal(plot("F", g=2).lines[0].get_xydata().T, [range(3), self.chart["F"][1]])
        assert_array_equal(plot("F", j=1).lines[0].get_ydata(), self.chart["F"][:, 1])
        for name, labels in ("x", "jt"), ("M.error", "jk"), ("S", "jS"):
            ax = plot(name)
            self.assertEqual({ax.get_xlabel().strip("$"), ax.get_ylabel().strip("$")}, {*labels})
        self.assertRaisesRegex(hs.JobError, "0 to 2", plot, "F", j=3)
        for axis in plot("F", g=2).xaxis, plot("F", g=2, transpose=True).yaxis, plot("M").yaxis:
            assert_array_equal(axis.get_ticklocs() % 1, 0)

    def test_plans_and_curves(self):
        plan = hs.plan("x[j]' = -g*x[j]", index=INDEX, start={"x[j]": "j + 1"}, t=[0, 0.5, 1])
        true = np.outer(X0, np.exp([0, -1, -2]))
        self.check(plan(g=2), true, "x")
        curve = plan.curve(g=2, wrt="g")
        assert_allclose(curve["x"], true)
        assert_allclose(curve.jacobian["x"][..., 0], -curve.t * true)
        assert_array_equal(curve.to_pandas("x")["x[1]"], curve["x[1]"])

    def test_a_plan_says_how_to_vary_an_array(self):
        job = {"equations": "x[j]' = w[j]", "index": {"j": 2}, "start": {"x": 0}, "t": 1}
        with self.assertRaisesRegex(hs.JobError, "name the elements"):
            hs.plan(job, points={"w": np.eye(2)})
        with self.assertRaisesRegex(hs.JobError, "name the elements"):
            hs.plan(job, let={"w": [1, 2]})(w=[3, 4])
        self.check(hs.plan(job, let={"w": ["w0", "w1"]}, output="x(1)")(w0=3, w1=4), [3, 4])

    def test_elements_of_definitions_along_a_curve(self):
        let = {"c": RATES, "u[j]": "2*x[j]"}
        plan = hs.plan("x[j]' = c[j]", index=INDEX, let=let, start={"x": 0}, t=[0, 1, 2])
        curve = plan.curve(wrt="c[2]")
        assert_allclose(curve["u[2]"], [0, 4, 8])
        assert_allclose(curve.jacobian["u[2]"][:, 0], [0, 2, 4])


def compete(x, t, A):  # noqa: N803
    return x * (1 - A @ x)


class FunctionsAndPoints(Case):
    def test_a_function_receives_the_joined_arrays(self):
        def rates(y, t, A):  # noqa: N803
            return [*(2j * A @ y[:3]), 1]

        chart = solve(rates, start={"x": X0 + 0j, "s": 0}, output={"F[j]": "re(x[j](1) + s(1))"})
        self.check(chart, (expm(2j * A) @ X0).real + 1)

    def test_a_function_follows_the_elements_of_let(self):
        def rates(x, t, c):
            return c

        self.check(solve(rates, output="diff(x(1), c[1])"), [0, 1, 0])
        self.check(solve(rates, let={"c": [0, "g", 2]}, g=[5]), [[1, 7, 5]])
        self.check(solve(rates, points={"c[1]": [5]}), [[1.5, 7, 5]])

    def test_a_function_receives_the_numbers_of_a_file(self):
        def rates(x, t, b):
            return b @ X0 + 0 * x

        path = self.folder / "b.txt"
        for b in RATES, A:
            np.savetxt(path, b)
            self.check(solve(rates, let={"b": path}), X0 + b @ X0)
        self.check(solve(rates, let={"b": path}, output="diff(x(1), b[0,2])"), [3, 0, 0])

    def test_einsum(self):
        tensor = np.random.default_rng(3).random((3, 3, 3))

        def rates(x, t):
            linear = np.einsum("ji, j", A, x) - np.einsum("ii->i", A * x)
            return linear - np.einsum("ijk,j,k->i", tensor, x, x) / np.einsum("i,i", x, x)

        true = solve_ivp(lambda t, x: rates(x, t), (0, 1), X0, "DOP853", rtol=1e-13, atol=1e-15)
        self.check(solve(rates), true.y[:, -1])

    def test_a_matrix_for_each_point(self):
        random = np.random.default_rng(1)
        points = {"A": random.random((5, 10, 10)), "x0": random.random((5, 10))}
        true = [
            solve_ivp(
                lambda t, x, a=A: compete(x, t, a), (0, 2), x, "DOP853", rtol=1e-13, atol=1e-15
            ).y[:, -1]
            for A, x in zip(*points.values(), strict=True)
        ]
        job = {"start": {"x": "x0"}, "t": 2, "output": "x(end)"}
        chart = hs.solve(compete, points=points, **job)
        self.check(chart, true)
        frame = pandas.DataFrame(chart.points).iloc[:, ::-1]
        self.check(hs.solve(compete, points=frame, **job), true)
        np.savetxt(self.folder / "p.csv", frame, delimiter=",", header=",".join(frame))
        job |= {"equations": "x[j]' = x[j]*(1 - sum(A[j,k]*x[k], k))", "index": {"j": 10, "k": 10}}
        for table in points, frame, self.folder / "p.csv":
            self.check(hs.solve(points=table, **job), true)
        with self.assertRaisesRegex(hs.JobError, r"A\[2,3\] has no value"):
            hs.solve(points=frame.drop(columns="A[2,3]"), **job)

    def test_a_column_overrides_one_element(self):
        self.check(solve(points={"c[1]": [0, 4]}), X0 * np.exp([[-0.5, 0, -2], [-0.5, -4, -2]]))

    def test_the_most_numbers_per_point(self):
        w = np.random.default_rng(2).random((3, 16384))
        job = {"index": {"k": 16384}, "start": {"x": 1, "x'": 0}, "period": 1, "points": {"w": w}}
        job |= {"equations": "x'' = -x*sum(w[k], k)/16384", "output": {"F": "x(1)", "T": "trace"}}
        chart = hs.solve(**job)
        self.check(chart, np.cos(np.sqrt(w.mean(1))))
        self.check(chart, 2 * np.cos(np.sqrt(w.mean(1))), "T")
        self.check(hs.solve(**job | {"output": "g*x(1)"}, g=[1, 2]), np.outer(chart["F"], [1, 2]))
        with self.assertRaisesRegex(hs.JobError, "16,385 numbers"):
            hs.solve(**job | {"output": "g*x(1)", "points": {"w": w, "g": [1, 2, 3]}})
        with self.assertRaisesRegex(hs.JobError, "cannot depend on the column"):
            hs.solve(**job | {"output": "x"}, t=[0, "w[900]"])

    def test_odeint_with_more_states_than_outputs(self):
        y0, t = np.arange(1.0, 331), np.array([0, 0.1, 0.2])
        true = np.exp(-np.outer([1, 2], t))[..., None] * y0
        for k, expected in (1, true[0]), (hs.axis([1, 2]), true):
            assert_allclose(
                hs.odeint(lambda y, t, k: -k * y, y0, t, (k,), fallback=False), expected, 1e-6
            )


class LongTables(Case):
    def integrate(self, equations, **keywords):
        return hs.solve(equations, start={"x": 0}, output="x(end)", **keywords)

    def test_a_list_for_each_of_many_pieces(self):
        table = {"breakpoints": range(60001), "coefficients": [[2.0, 0.0, 0.0, 0.0]] * 60000}
        self.check(self.integrate("x' = W(t)", data={"W": table}, t=3), 6)

    def test_an_index_with_a_parameter(self):
        u = np.arange(1.0, 41)
        for function, true in (
            (lambda y, t, k: u[int(t + 10 * k)], [29.5, 54.5]),
            (lambda y, t, k: u[round(t / k)], [5.5, 4]),
            (lambda y, t, k: A[int(t // k), 0], [-0.25, -2]),
        ):
            self.check(self.integrate(function, t=2.5, k=[1, 2]), true)
        with self.assertWarns(hs.PointsWarning):
            chart = self.integrate(lambda y, t, k: u[int(t + k)], t=2, k=[0, 1, 39])
        assert_array_equal(chart.status, [1, 1, 2])


if __name__ == "__main__":
    unittest.main()
