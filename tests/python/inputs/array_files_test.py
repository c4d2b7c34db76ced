"""Arrays from files and graphs: Matrix Market, lists of edges, columns and vectors."""

import json
import pickle
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import networkx
import numpy as np
import pandas
import scipy.io
import scipy.sparse
from local_pool import LocalPool
from numpy.testing import assert_allclose, assert_array_equal
from scipy.linalg import expm

A = np.array([[0, 1.5, 2, 0], [0, 0, 5, 0], [0, 0, 0, 1], [-3, 0, 0, 0]])
EDGES = [(0, 1, 1.5), (0, 2, 2), (1, 2, 5), (2, 3, 1), (3, 0, -3)]
W = np.array([1.5, 2.25, 0.75, 3.1])
LINEAR = {"index": {"j": 4, "k": 4}, "start": {"x": W}, "t": 0.5, "output": "x(end)"}
EQUATION = "x[j]' = g*sum(A[j,k]*x[k], k)"


def write_edges(pattern, names=range(4)):
    return "".join(
        pattern.format(names[j], names[k], w, n=n) + "\n" for n, (j, k, w) in enumerate(EDGES)
    )


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("error", hs.JobWarning)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, text, name="A.txt"):
        (self.folder / name).write_text(text, encoding="utf-8", newline="")
        return self.folder / name

    def read(self, value, shape=(4, 4), **let):
        index = dict(zip("jk", shape, strict=False))
        at = ",".join(index)
        job = {"index": index, "start": {"x": 0}, "t": 1, "output": {f"F[{at}]": f"A[{at}]"}}
        return hs.solve("x' = 0", let={"A": value, **let}, **job)["F"]

    def check(self, value, true):
        assert_array_equal(self.read(value, np.shape(true)), true)

    def refuse(self, value, message, shape=(4, 4)):
        with self.subTest(message), self.assertRaises(hs.JobError) as caught:
            self.read(value, shape)
        self.assertIn(message, str(caught.exception))


class MatrixMarket(Case):
    def test_all_that_scipy_writes(self):
        path = self.folder / "A.mtx"
        for matrix in (
            A,
            A + A.T + np.diag(W),
            A - A.T,
            A[:3],
            A[:3, :3],
            (2 * A).astype(int),
            W[:, None],
            0 * A,
        ):
            for form in matrix, scipy.sparse.coo_matrix(matrix):
                scipy.io.mmwrite(path, form, comment="two\nlines")
                self.check(path, matrix)
        for matrix in A, A + A.T:
            scipy.io.mmwrite(path, scipy.sparse.coo_matrix(matrix), field="pattern")
            self.check(path, matrix != 0)

    def test_other_spellings(self):
        for text in (
            "%MatrixMarket MATRIX Coordinate Real Symmetric\r\n\r\n"
            + " 2\t2 2\r\n1 2 .5D1\r\n% note\r\n2 2 1\r\n\r\n",
            "\ufeff%%MatrixMarket matrix coordinate real symmetric\n2 2 3\n1 2 5\n2 1 5\n2 2 1\n",
            "%%MatrixMarket matrix coordinate integer general\n2 2 4\n1 2 2\n1 2 3\n2 1 5\n2 2 1",
        ):
            self.check(self.write(text), [[0, 5], [5, 1]])
            self.assertRaises(hs.JobError, self.read, self.write(text), (3, 3))

    def test_a_small_one_is_not_a_table(self):
        self.check(
            self.write("%%MatrixMarket matrix coordinate real general\n3 3 2\n1 1 7\n2 2 8\n"),
            np.diag([7, 8, 0]),
        )

    def test_damaged_files(self):
        for text, message in (
            ("coordinate real general\n4 4 2\n1 1 1\n", "the file ends"),
            ("coordinate real general\n4 4 1\n1 1 1\n2 2 1\n", ":4: "),
            ("coordinate real general\n4 4 1\n0 1 1\n", ':3: the cell "0"'),
            ("coordinate real general\n4 4 1\n1 5 1\n", 'the cell "5"'),
            ("coordinate real general\n4 4 1\n1 1\n", "must have a row, a column and a value"),
            ("coordinate real general\n4 4 1\n1 1 1,234\n", "not a finite number"),
            ("coordinate real general\n4 4 1\n1 1 1e999\n", "not a finite number"),
            ("coordinate complex general\n4 4 1\n1 1 1 1\n", "scipy.io.mmread"),
            ("coordinate real symmetric\n4 3 0\n", "must be square"),
            ("coordinate real symmetric\n4 4 2\n1 2 1\n2 1 3\n", "row 1 and column 2 is 1"),
            ("coordinate real skew-symmetric\n4 4 1\n1 1 1\n", "diagonal"),
            ("coordinate real\n4 4 0\n", "not the banner"),
            ("array real general\n500000 500000\n", "more than"),
        ):
            self.refuse(self.write(f"%%MatrixMarket matrix {text}"), message)


class EdgeLists(Case):
    def edges(self, text, symmetric=False, **keys):
        direction = {} if symmetric is None else {"symmetric": symmetric}
        return {"edges": self.write(text), **direction, **keys}

    def test_layouts(self):
        for names in range(4), ["AA", "BB", "CC", "DD"]:
            for header, pattern in (
                ("", "{} {} {}"),
                ("# FromNodeId\tToNodeId\n", "{}\t{}\t{}"),
                ("", "{}, {}, {}\r"),
                ("Links in 2020\n\nsender,receiver,calls\n", "{},{},{},"),
                ("", "{} {} {{'colour': 'red', 'weight': np.float64({})}}"),
                ("Source,Target,Type,Id,Weight\n", "{},{},Directed,{n},{}"),
                ("source,target,weight,note\n", "{},{},{},"),
                ("weight;to;from\n", "{2};{1};{0}"),
                (",source,target,flow\n", "{n},{},{},{}"),
                (",0,1,2\n", "{n},{},{},{}"),
                ('"from" "to" "n"\n', '"{n}" "{}" "{}" {}'),
            ):
                with self.subTest(pattern, names=names):
                    self.check(self.edges(header + write_edges(pattern, names)), A)
            for pattern in "{};{};{}", "{} {} {}":
                self.check(self.edges(write_edges(pattern, names).replace(".", ",")), A)
            for header, pattern in ("", "{} {}"), ("source,target\n", "{},{}"), ("", "{} {} {{}}"):
                self.check(self.edges(header + write_edges(pattern, names)), A != 0)

    def test_names(self):
        names = ["New York", "Zürich", "Region 1", "San Luis Obispo"]
        for pattern in "{},{},{}", "{}\t{}\t{}", '"{}","{}",{}', '"{}" "{}" {}':
            self.check(self.edges(write_edges(pattern, names)), A)
        self.check(self.edges('from,to\n"#1","#2"\n'), [[0, 1], [0, 0]])
        self.check(self.edges("from,to\nWell #1,Well #2\n"), [[0, 1], [0, 0]])
        self.check(self.edges("source a 2\na target 3\n"), np.diag([2, 3], 1))

    def test_names_that_differ_in_a_rare_character(self):
        self.check(
            self.edges("\U00020bb7 \U00020bb8 2\n\U00020bb8 \U00020bb7 3\n"), [[0, 2], [3, 0]]
        )

    def test_the_direction_must_be_known(self):
        one_way, both_ways = [[0, 2], [0, 0]], [[0, 2], [2, 0]]
        for text, true in (
            ("0 1 2\n1 0 2\n", both_ways),
            ("0 1 2\n1 0 3\n1 2 1\n", [[0, 2, 0], [3, 0, 1], [0, 0, 0]]),
            ("Source,Target,Type,Weight\n0,1,Undirected,2\n", both_ways),
            ("Source,Target,Type,Weight\n0,1,Directed,2\n", one_way),
            ("# Undirected graph: a.txt\n0 1 2\n", both_ways),
            ("% sym positive\n% 1 2 2\n0 1 2\n", both_ways),
            ("% asym positive\n0 1 2\n", one_way),
        ):
            with self.subTest(text):
                self.check(self.edges(text, None), true)
        self.check(self.edges("# Undirected\n0 1 2\n", False), one_way)
        mixed = "source,target,type\n0,1,directed\n1,2,undirected\n"
        for text in "0 1\n1 2\n", "0 1\n1 0\n1 2\n", "a b {}\n", mixed:
            self.refuse(self.edges(text, None), '"symmetric": False')

    def test_further_columns(self):
        text = "line,from_bus,to_bus,year,load\n" + write_edges("{n},{},{},1999,{}")
        self.refuse(self.edges(text), '2 "from_bus", 3 "to_bus", 4 "year"')
        self.check(self.edges(text, columns=["from_bus", "to_bus"]), A != 0)
        self.check(self.edges(text, columns=["to_bus", 2, "load"]), A.T)
        self.check(self.edges(write_edges("{} {} {} 1700000000"), columns=[1, 2, 3]), A)
        self.check(self.edges("source,target,note\n" + write_edges("{},{},old")), A != 0)
        self.refuse(self.edges("source,target,year\na,b,2020\n"), "unclear which")
        self.refuse(self.edges("0,2,1,0.5\n1,0,2,1.5\n"), "columns 1, 2, 3, 4")
        self.refuse(self.edges(text, columns=["from_bus", "end"]), 'no column "end"')
        self.refuse(self.edges(text, columns=[1]), "the sources, the targets")

    def test_row_names_of_r(self):
        for header, pattern in ('"V1" "V2"', '"{}" {} {}'), ("from to", "{} {} {}"):
            rows = [pattern.format(n + 1, j, k) for n, (j, k, _) in enumerate(EDGES)]
            self.check(self.edges("\n".join([header, *rows])), A != 0)
        self.check(self.edges("Links\n1 2\n2 0\n"), [[0, 0, 0], [0, 0, 1], [1, 0, 0]])
        self.refuse(self.edges("My network\n1 2 5\n2 3 4\n"), "may be a title")

    def test_the_keys_of_a_multigraph_are_not_weights(self):
        graph = networkx.MultiDiGraph([(0, 1), (0, 1), (1, 2), (2, 0)])
        frame = networkx.to_pandas_edgelist(graph, edge_key="key")
        for text, weight in (
            (frame.to_csv(), 1),
            (frame.to_csv(index=False), 1),
            (frame.to_csv(index=False, header=["u", "v", "key"]), 1),
            (frame.assign(flow=3).to_csv(index=False), 3),
        ):
            with self.subTest(text):
                self.check(self.edges(text), weight * networkx.to_numpy_array(graph))

    def test_a_first_line_that_may_be_a_header(self):
        for text in "0,1\n2,3\n", "0,1,2\n2,3,0.5\n", "0,1\na,b\n", "gene1,gene2\na,b\n":
            self.refuse(self.edges(text), "header")
        for text in "0 1\n1 0\n", "1,0\n0,1\n", "# edges\n0,1\n1,0\n", "0,1,1\n1,0,1\n":
            self.check(self.edges(text), [[0, 1], [1, 0]])

    def test_numbers(self):
        self.check(self.edges("a b\n" + write_edges("{} {}")), A != 0)
        self.check(self.edges(write_edges("{:e} {:e} {:e}")), A)
        self.check(self.edges(write_edges("{} {} {}")), np.pad(A, (0, 2)))
        self.check(self.edges(write_edges("{} {} {}", range(1, 5)), first=1), A)

    def test_symmetry(self):
        rows, columns, values = map(list, zip(*EDGES, (1, 0, 1.5), (2, 2, 7), strict=True))
        text = "".join(map("{} {} {}\n".format, rows, columns, values, strict=False))
        for entry in self.edges(text), {"rows": rows, "columns": columns, "values": values}:
            self.check(entry | {"symmetric": True}, A + A.T + np.diag([0, 0, 7, 0]))
            self.assertEqual(self.read(entry | {"symmetric": False})[2, 0], 0)
        self.refuse(
            self.edges("a b 1\nb a 2\n", symmetric=True),
            "from a to b has the weight 1, but its reverse has 2",
        )
        entry = {"rows": [0, 1], "columns": [1, 0], "values": [1, 2], "symmetric": True}
        self.refuse(entry, "row 0 and column 1 is 1")
        self.refuse(entry | {"shape": [2, 3]}, "must be square")

    def test_refusals(self):
        for text, keys, message in (
            ("1 2\n3 4\n", {}, '"first": 1'),
            ("0 1\n", {"first": 1}, "has the node 0"),
            ("0 1\n", {"first": 2}, "0 or 1"),
            ("a b\n", {"first": 1}, "numbered nodes"),
            ("0 1 2\n1 2\n", {}, ":2: this row has 2 columns"),
            ("4 4 2\n0 1\n1 2\n", {}, ":1: this row has 3 columns"),
            ("0 1\n1 0\n0 1\n", {}, ":3: this edge is repeated"),
            ("a 7\n7 b\n", {}, "mix names and numbers"),
            ("2 1\n1 0\n0 NA\n", {}, ":3: this edge has no target"),
            ("from,to,weight\n#covid,mask,1.5\na,b,2\n", {}, ":2: "),
            ("a b c\nb c d\n", {}, '"c" is not'),
            ("a,b\nb,c,1\nc,a,2\n", {}, ":1: "),
            ("a,b,x\nb,c,1\n", {}, "unclear which"),
            ("a,b,x\nb,c,1.5\n", {}, ":1: "),
            ("a,b,NA\nb,c,1\n", {}, 'missing ("NA")'),
            ("a,,1\nb,c,1\n", {}, "no target"),
            ("0;1;1,234\n", {}, "thousands"),
            ("0.5 1\n", {}, "0.5"),
            ("0 1 1 99\n", {}, "unclear which"),
            ("0 99999999999\n", {}, "too large"),
            ("a b\nb c\n", {}, "A has the columns 0 to 2"),
            ("# nothing\n", {}, "no edges"),
            ("source,target\n", {}, "no edges"),
        ):
            self.refuse(self.edges(text, **keys), message)

    def test_hints_at_the_key(self):
        for pattern, names in (
            ("{},{},{}", "abcd"),
            ("{} {} {{}}", range(4)),
            ("{} {}", "abcd"),
            ("{} {}", range(4)),
        ):
            self.refuse(self.write(write_edges(pattern, names)), '"edges"')
        self.refuse({"file": self.write("0 1\n"), "symmetric": True}, '"edges"')

    def test_hints_at_python(self):
        scipy.io.savemat(self.folder / "A.mat", {"A": A})
        np.savez(self.folder / "A.npz", A)
        self.refuse(self.folder / "A.mat", "scipy.io.loadmat")
        self.refuse(self.folder / "A.npz", "scipy.sparse.load_npz")


class Vectors(Case):
    def test_a_column(self):
        frame = pandas.DataFrame(
            {"age": [0, 10, 20, 30], "city": list("abcd"), "w (kg)": W, "2020": 2 * W}
        )
        frame["area"] = [1, None, 2, 3]
        for text in frame.to_csv(), "Census\n\n" + frame.to_csv(sep=";", decimal=",", index=False):
            for column, true in ("w", W), ("w (kg)", W), ("W", W), ("2020", 2 * W):
                self.check({"file": self.write(text), "column": column}, true)
            self.refuse({"file": self.write(text), "column": "v"}, 'no column "v"', (4,))
            self.refuse({"file": self.write(text), "column": "area"}, "is missing", (4,))
        self.refuse({"file": self.write("w,w\n1,2\n"), "column": "w"}, '{"position": 2}', (1,))

    def test_several_columns_get_a_hint(self):
        for header in "age,population\n", "# age,population\n":
            self.refuse(self.write(header + "0,6100\n10,6000\n20,6500\n"), '"column"', (3,))
        self.refuse(self.write("1.5,2\n3,4\n"), '"column"', (2,))

    def test_decimal_commas(self):
        for header in "", "omega\r\n", "Measured in Bonn, in May\nomega\n":
            self.check(self.write(header + "1,5\r\n2,25\r\n0,75\r\n3,1\r\n"), W)
        self.check(self.write("1,5\n-2,25\n"), [1.5, -2.25])
        self.check(self.write("1,5\n2,25\n"), [[1, 5], [2, 25]])
        self.check(self.write("1,5\n"), [1, 5])
        self.refuse(self.write("0,61\n10,6\n20,65\n"), "decimal comma", (3,))
        self.check(self.write("w\n0,61\n10,6\n20,65\n"), [0.61, 10.6, 20.65])

    def test_the_indices_decide_whether_0_1_2_is_a_header(self):
        for array in A, A.astype(int), W:
            self.check(self.write(pandas.DataFrame(array).to_csv(index=False)), array)
        self.check(self.write(pandas.DataFrame(A).to_csv(sep=" ", index=False)), A)
        self.check(self.write("0\n1.5\n2.5\n"), [0, 1.5, 2.5])
        self.check(self.write("0,1\n1.5,2\n2.5,3\n4,5\n"), [[0, 1], [1.5, 2], [2.5, 3], [4, 5]])
        self.refuse(self.write("0\n7\n5\n"), "header that pandas writes", (2,))
        self.refuse(self.write("0,1\n1.5,2\n2.5,3\n"), "header that pandas writes", (3, 2))

    def test_one_row_or_column(self):
        for shaped in W[None], W[:, None]:
            np.save(self.folder / "w.npy", shaped)
            sparse = scipy.sparse.csr_matrix(shaped)
            scipy.io.mmwrite(self.folder / "w.mtx", sparse)
            for form in (
                shaped,
                sparse,
                shaped.astype(str),
                self.folder / "w.npy",
                self.folder / "w.mtx",
            ):
                self.check(form, W)
                self.check(form, shaped)
                for keys in {"start": {"x": form}}, {"start": {"x": "w"}, "let": {"w": form}}:
                    assert_array_equal(hs.solve("x[j]' = 0", **LINEAR | keys)["F"], W)

    def test_a_sparse_file_as_initial_conditions(self):
        start = {"x": {"edges": self.write(write_edges("{} {} {}")), "symmetric": False}}
        assert_array_equal(hs.solve("x[j,k]' = 0", **LINEAR | {"start": start})["F"], A)


class Percentages(Case):
    def test_they_are_refused_as_values(self):
        for text in "80 %\n90 %\n", "80 %\n0.9\n", "0.8\n90 %\n", "a,80 %\nb,90 %\n", "80%\n90%\n":
            self.refuse({"file": self.write(text)}, "percent sign", (2,))
        for text in "1 80 %\n2 90 %\n", "1;80 %\n2;90 %\n", "1,80%\n2,3\n", "1%,2%\n3%,4%\n":
            self.refuse({"file": self.write(text)}, "percent sign", (2, 2))
        self.refuse(
            {"file": self.write("a b\n1 80 %\n2 90 %\n"), "column": "b"}, "percent sign", (2,)
        )
        for text in "0 1 80 %\n1 0 90 %\n", "source,target,weight\n0,1,80%\n1,0,90%\n":
            self.refuse({"edges": self.write(text)}, "percent sign", (2, 2))

    def test_they_may_be_labels(self):
        self.check({"file": self.write(",5 %,9 %\n25 %,1,2\n50 %,3,4\n")}, [[1, 2], [3, 4]])


class LabelOrder(Case):
    def test_files_in_different_orders(self):
        matrix = pandas.DataFrame(A, list("abcd"), list("abcd")).to_csv()
        for entry, names in (
            (self.write(matrix, "matrix.csv"), "abcd"),
            (
                {
                    "edges": self.write(write_edges("{},{},{}", "abcd"), "named.csv"),
                    "symmetric": True,
                },
                "abcd",
            ),
            (
                {
                    "edges": self.write(write_edges("{},{},{}", "1234"), "numbered.csv"),
                    "first": 1,
                    "symmetric": True,
                },
                "1234",
            ),
        ):
            for order in [0, 1, 2, 3], [0, 2, 1, 3]:
                table = self.write(pandas.Series(W, [names[k] for k in order], name="w").to_csv())
                for vector in table, {"file": table, "column": "w"}:
                    if order[1] == 1:
                        self.read(entry, w=vector)
                        continue
                    with self.assertRaisesRegex(
                        hs.JobError, "let.A and let.w have the same labels"
                    ):
                        self.read(entry, w=vector)

    def test_a_graph_and_a_series(self):
        with self.assertRaisesRegex(hs.JobError, "let.A and let.w"):
            self.read(networkx.path_graph("abcd"), w=pandas.Series(W, list("badc")))


class Python(Case):
    def test_graphs(self):
        for kind in networkx.Graph, networkx.DiGraph, networkx.MultiGraph, networkx.MultiDiGraph:
            graph = kind()
            graph.add_nodes_from([3, "alone", 0, 1, 2])
            graph.add_weighted_edges_from([*EDGES, (0, 1, 4), (2, 2, 6)])
            graph.add_edge(1, 3)
            self.check(graph, networkx.to_numpy_array(graph))
        self.check(networkx.empty_graph(2), np.zeros((2, 2)))

    def list_networks(self):
        scipy.io.mmwrite(self.folder / "A.mtx", scipy.sparse.coo_matrix(A))
        return self.folder / "A.mtx", {
            "edges": self.write(write_edges("{} {} {}")),
            "symmetric": False,
        }

    def test_a_function_receives_an_array(self):
        def rates(x, t, A):  # noqa: N803
            return (A * x).sum(axis=1)

        for network in *self.list_networks(), networkx.DiGraph(A):
            assert_allclose(hs.solve(rates, let={"A": network}, **LINEAR)["F"], expm(A / 2) @ W)

    def test_a_large_array_of_few_entries(self):
        n = 1500
        job = {"index": {"j": n, "k": n}, "start": {"x": 0}, "t": 1, "output": "x(1)"}
        chart = hs.solve("x[j]' = sum(A[j,k], k)", let={"A": np.diag(np.arange(n))}, **job)
        assert_allclose(chart["F"], np.arange(n))

    def test_charts_and_plans_outlive_their_files(self):
        results = [
            (
                hs.solve(EQUATION, let={"A": x}, g=[1, 2], **LINEAR),
                hs.plan(EQUATION, let={"A": x}, **LINEAR),
            )
            for x in self.list_networks()
        ]
        for path in list(self.folder.iterdir()):
            path.unlink()
        for chart, plan in results:
            chart.save(self.folder / "chart")
            job = json.loads((self.folder / "chart/job.json").read_text())
            assert_array_equal(hs.solve(job)["F"], chart["F"])
            assert_allclose(pickle.loads(pickle.dumps(plan))(g=2)["F"], expm(A) @ W)


class Pool(Case):
    def test_every_route_gives_the_same_bytes(self):
        pool = self.enterContext(LocalPool())
        self.folder = pool.folder
        scipy.io.mmwrite(self.folder / "A.mtx", scipy.sparse.coo_matrix(A - A.T))
        self.write(write_edges("{} {} {}", range(1, 5)), "links.txt")
        self.write(pandas.DataFrame({"w": W, "x": 2 * W}).to_csv(index=False), "nodes.csv")
        job = LINEAR | {
            "equations": "x[j]' = w[j] + g*sum((A[j,k] + B[j,k])*x[k], k)",
            "let": {
                "A": {"file": "A.mtx"},
                "B": {"edges": "links.txt", "first": 1, "symmetric": True},
                "w": {"file": "nodes.csv", "column": "w"},
            },
            "start": {"x": {"file": "nodes.csv", "column": "x"}},
            "grid": {"g": [0.5, 1]},
        }
        chart = hs.solve(self.write(json.dumps(job), "job.json"))
        affine = np.block([[2 * A, W[:, None]], [np.zeros(5)]])
        assert_allclose(chart["F"][1], (expm(affine / 2) @ [*2 * W, 1])[:4])
        pool.run("run", "job.json", "-j1", "--full", "-o", "done")
        self.assertEqual(hs.load(self.folder / "done"), chart)
        pool.start_worker()
        self.assertEqual(pool.connect().submit(self.folder / "job.json").result(), chart)


class NodeOrder(Case):
    def test_unsorted_numbers(self):
        for edges in [(1, 2), (0, 1)], ["12", "01"]:
            graph = networkx.Graph(edges)
            with self.assertRaisesRegex(hs.JobError, "subscript 0 may mean node 0 or node 1"):
                self.read(graph)
            self.check(networkx.to_scipy_sparse_array(graph), [[0, 1, 1], [1, 0, 0], [1, 0, 0]])
            ascending = networkx.to_scipy_sparse_array(graph, sorted(graph, key=float))
            self.check(ascending, [[0, 1, 0], [1, 0, 1], [0, 1, 0]])
        for nodes in [1, 5], ["9", "10"], "ba":
            self.check(networkx.path_graph(nodes), [[0, 1], [1, 0]])

    def test_an_ensemble_is_compared_too(self):
        for orders, message in (
            (["abcd", "bacd", "cabd"], r"points.A\[0\] and points.A\[1\] .* different orders"),
            ([[1, 0, 2, 3]] * 3, r"points.A\[0\] .*ascending"),
        ):
            graphs = list(map(networkx.path_graph, orders))
            with self.assertRaisesRegex(hs.JobError, message):
                hs.solve(EQUATION, points={"A": graphs}, g=1, **LINEAR)


if __name__ == "__main__":
    unittest.main()
