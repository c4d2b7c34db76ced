"""Random tables in the forms of pandas, NumPy, R, Excel and NetworkX.

Each is read exactly or refused, and the plain forms are read. R and Excel are imitated.
"""

import io
import os
import random
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import networkx
import numpy as np
import pandas as pd
from numpy.testing import assert_allclose

ROUNDS = int(os.environ.get("HILLSWEEP_TABLE_ROUNDS", 400))
TITLES = ["Measured in Bonn", "Run 3", "2024 data, raw", "# a remark", "Sample 7; cold", "Table"]
LABELS = ["a", "New York", "Region 1", "x,y", "B-2", "no #3", 'the "best"', "Öse", "c;d", "5 mg"]
PLAIN = {",": ".", ";": ",", "\t": "."}


def draw_numbers(rng, shape):
    kind = rng.choice(["integers", "short", "mixed", "wide", "thousands"])
    draw = {
        "integers": lambda: rng.randint(0, 20),
        "short": lambda: rng.randint(-99, 99) / 10,
        "mixed": lambda: rng.randint(-8, 40) / 4,
        "wide": lambda: float(f"{rng.uniform(-1, 1):.5f}e{rng.randint(-9, 9)}"),
        "thousands": lambda: rng.randint(1000, 9999) / 1000,
    }[kind]
    return np.reshape([draw() for _ in range(np.prod(shape))], shape), kind != "thousands"


def format_cell(x, separator, decimal, quotes_text):
    if not isinstance(x, str):
        return f"{x:.15g}".replace(".", decimal)
    needs_quotes = quotes_text or separator in x or '"' in x
    return '"' + x.replace('"', '""') + '"' if needs_quotes else x


def join_rows(rows, separator, decimal, quotes_text=False):
    cells = ([format_cell(x, separator, decimal, quotes_text) for x in row] for row in rows)
    return "".join(separator.join(row) + "\n" for row in cells)


def write_pandas(rng, frame):
    separator, decimal = rng.choice([*PLAIN.items(), ("\t", ","), (" ", "."), ("|", ".")])
    index = rng.random() < 0.5
    return frame.to_csv(sep=separator, decimal=decimal, index=index), separator != " "


def write_numpy(rng, frame):
    if any(x.kind == "O" for x in frame.dtypes):
        return write_pandas(rng, frame)
    text, separator = io.StringIO(), rng.choice(" ,\t;")
    header = rng.choice([" ", separator]).join(frame.columns)
    np.savetxt(text, frame, rng.choice(["%.18e", "%.15g"]), separator, header=header)
    return text.getvalue(), True


def write_r(rng, frame):
    """write.table, write.csv and write.csv2, with or without row names."""
    separator, decimal = rng.choice([*PLAIN.items(), (" ", "."), (" ", ",")])
    header, rows = list(frame.columns), frame.to_numpy(object).tolist()
    if rng.random() < 0.7:
        header = ["", *header] if separator in ",;" else header
        rows = [[str(k + 1), *row] for k, row in enumerate(rows)]
    return join_rows([header, *rows], separator, decimal, quotes_text=True), True


def write_excel(rng, frame):
    """All lines are padded to the width of the sheet."""
    separator, decimal = rng.choice([*PLAIN.items(), ("\t", ",")])
    width = frame.shape[1] + rng.choice([0, 0, 2])
    titles = rng.choice([[], [], [[rng.choice(TITLES)]], [[rng.choice(TITLES)], []]])
    rows = frame.to_numpy(object).tolist()
    if rng.random() < 0.3:
        rows.insert(rng.randint(0, len(rows)), [])
    rows = [*titles, list(frame.columns), *rows]
    text = join_rows([row + [""] * (width - len(row)) for row in rows], separator, decimal)
    return text, not titles


class SavedTables(unittest.TestCase):
    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory()), "saved.txt")
        self.enterContext(warnings.catch_warnings(action="error"))
        warnings.filterwarnings("ignore", "the job does not use these columns")
        self.rng = random.Random(self.id().rpartition(".")[2])

    def write(self, frame, may_lack_header=False):
        """Return the text, and whether it is a plain form."""
        rng = self.rng
        if may_lack_header and rng.random() < 0.3:
            separator, decimal = rng.choice([*PLAIN.items(), (" ", ".")])
            unnamed = frame.set_axis(range(frame.shape[1]), axis=1)
            header = separator != " " and rng.random() < 0.5
            return unnamed.to_csv(sep=separator, decimal=decimal, header=header, index=False), False
        return rng.choice([write_pandas, write_numpy, write_r, write_excel])(rng, frame)

    def check(self, text, is_plain, read, true, tolerance=0):
        line_end = self.rng.choice(["\n", "\r\n", "\r"])
        encoding = self.rng.choice(["utf-8", "utf-8-sig", "utf-16"])
        self.file.write_bytes(text.replace("\n", line_end).encode(encoding))
        with self.subTest(text):
            try:
                assert_allclose(read(), true, rtol=0, atol=tolerance)
            except hs.JobError as error:
                if is_plain or not (
                    self.file.name in error.text or error.path.startswith(("let", "output"))
                ):
                    raise

    def solve(self, equations="x' = 0", **job):
        return hs.solve(equations, start={"x": 0}, t=1, threads=1, **job)

    def read_array(self, entry, shape):
        index = dict(zip("jk", shape, strict=False))
        at = ",".join(index)
        return self.solve(index=index, let={"A": entry}, output={f"F[{at}]": f"A[{at}]"})["F"]

    def test_functions(self):
        for _ in range(ROUNDS):
            count = self.rng.randint(3, 30)
            t = self.rng.choice([0, 0, 1, -2]) + self.rng.choice([1, 0.5, 10]) * np.arange(count)
            w, is_clear = draw_numbers(self.rng, [count])
            names = self.rng.choice([["t", "w"], ["Time", "CH1"], ["min", "T"], ["x", "y"]])
            text, is_plain = self.write(pd.DataFrame({names[0]: t, names[1]: w}), True)

            def read(t=t):
                data = {"W": {"file": self.file, "interpolation": "linear"}}
                return self.solve(data=data, grid={"u": t}, output="W(u)")["F"]

            self.check(text, is_plain and is_clear, read, w, 1e-14 * np.abs(w).max())

    def test_points(self):
        for _ in range(ROUNDS):
            count, names = self.rng.randint(2, 30), self.rng.sample("abcm", self.rng.randint(1, 3))
            values, is_clear = draw_numbers(self.rng, [count, len(names)])
            frame = pd.DataFrame(values, columns=names)
            labels = self.rng.choices(LABELS, k=count) if self.rng.random() < 0.5 else None
            if labels:
                frame.insert(self.rng.randint(0, len(names)), "id", labels)
            text, is_plain = self.write(frame)

            def read(names=names, labels=labels):
                chart = self.solve(points=self.file, output={"F": "+".join(names)})
                if labels:
                    self.assertEqual(list(chart.labels["id"]), labels)
                return np.transpose([chart.points[name] for name in names])

            self.check(text, is_plain and is_clear, read, values)

    def test_vectors_and_matrices(self):
        for _ in range(ROUNDS):
            rows = self.rng.randint(2, 7)
            shape = self.rng.choice([(rows,), (rows, rows), (rows, self.rng.randint(2, 7))])
            values, is_clear = draw_numbers(self.rng, shape)
            frame = pd.DataFrame(values).add_prefix("V")
            text, is_plain = self.write(frame, True)
            read = lambda shape=shape: self.read_array({"file": self.file}, shape)  # noqa: E731
            self.check(text, is_plain and is_clear, read, values)

    def write_networkx(self, graph):
        text, separator = io.BytesIO(), self.rng.choice("  ,\t")
        networkx.write_edgelist(
            graph, text, delimiter=separator, data=self.rng.choice([True, ["weight"]])
        )
        return text.getvalue().decode(), separator == " "

    def test_edges(self):
        for _ in range(ROUNDS):
            size, is_directed = self.rng.randint(3, 9), self.rng.random() < 0.5
            graph = networkx.gnm_random_graph(size, size, self.rng.randrange(999), is_directed)
            weights, is_clear = draw_numbers(self.rng, [size])
            networkx.set_edge_attributes(
                graph, dict(zip(graph.edges, weights.tolist(), strict=True)), "weight"
            )
            nodes = list(range(size))
            if self.rng.random() < 0.5:
                graph = networkx.relabel_nodes(graph, lambda k: f"n{k}")
                nodes = list(dict.fromkeys(node for edge in graph.edges for node in edge))
            if self.rng.random() < 0.5:
                text, is_plain = self.write_networkx(graph)
            else:
                text, is_plain = self.write(networkx.to_pandas_edgelist(graph), True)
            true = networkx.to_numpy_array(graph, nodes)
            entry = {"edges": self.file, "symmetric": not is_directed}
            read = lambda entry=entry, true=true: self.read_array(entry, true.shape)  # noqa: E731
            self.check(text, is_plain and is_clear, read, true)


if __name__ == "__main__":
    unittest.main()
