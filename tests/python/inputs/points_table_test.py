"""The keyword points: solving, storing and plotting, locally and on a broker."""

import json
import pickle
import runpy
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
import pandas as pd
from local_pool import HANGS_S, LocalPool
from matplotlib.figure import Figure

TABLE = dict(zip("ck", np.random.default_rng(0).uniform(1, 2, (2, 500)), strict=True))
EXACT = TABLE["k"] * np.exp(-TABLE["c"])
DECAY = {"equations": "x' = -c*x", "start": {"x": "k"}, "t": 1, "output": {"F": "x(1)"}}


class Points(unittest.TestCase):
    def setUp(self):
        self.pool = self.enterContext(LocalPool())

    def path(self, name):
        return str(self.pool.folder / name)

    def test_forms_of_a_table(self):
        chart = hs.solve(DECAY, points=TABLE)
        np.testing.assert_allclose(chart["F"], EXACT, rtol=1e-8)
        np.testing.assert_array_equal(chart.points["k"], TABLE["k"])
        self.assertEqual(list(chart.axes), ["point"])
        frame = pd.DataFrame(TABLE).assign(label="sample", spare=1)
        frame.to_csv(self.path("p.csv"))
        for points in frame, frame.to_records(index=False), Path(self.path("p.csv")):
            with self.assertWarnsRegex(UserWarning, 'ignored: "spare"'):
                self.assertEqual(hs.solve(DECAY | {"points": points}), chart)
        self.assertEqual(pickle.loads(pickle.dumps(chart)), chart)

    def test_a_function(self):
        keys = {"t": 1, "points": TABLE}
        traced = hs.solve(lambda y, t, c: -c * y, start={"x": "k"}, output="x(1)", **keys)
        np.testing.assert_allclose(traced["F"], EXACT, rtol=1e-8)

    def test_64_parameters(self):
        table = {f"p{i}": [i, 2 * i] for i in range(64)}
        job = {"equations": f"x' = {'+'.join(table)}", "start": {"x": 0}, "t": 1, "output": "x(1)"}
        np.testing.assert_allclose(hs.solve(job, points=table)["F"], [2016, 4032])
        np.testing.assert_allclose(hs.plan(job)(**table)["F"], [2016, 4032])
        slope = hs.solve(job, points=table, g=2, output="diff(g*x(1), p63) + diff(g*x(1), g)")
        np.testing.assert_allclose(slope["F"], [2018, 4034])
        rows = hs.axis(np.transpose(list(table.values())))
        traced = hs.odeint(lambda y, t, p: [sum(p)], [0], [0, 1], (rows,))
        np.testing.assert_allclose(traced[:, 1, 0], [2016, 4032])
        with self.assertRaisesRegex(hs.JobError, '^points: .*column "p63"'):
            hs.solve(job, points=table, t=[0, "p63"], output="x")
        wider = hs.solve(job, points=table, g=[1, 2], output="g*x(1)")
        np.testing.assert_allclose(wider["F"], [[2016, 4032], [4032, 8064]])

    def test_the_64th_column_in_hills_equation(self):
        table = {f"p{i}": [1 / 32, 1 / 16] for i in range(63)}
        equation = f"z'' = -c*z' - ({'+'.join(table)} + 0.01*cos(3*t))*z"
        chart = hs.solve(equation, points=table | {"c": [0, 0.2]}, output="mu")
        np.testing.assert_allclose(chart["mu"], [0, -0.1], atol=1e-8)

    def test_the_keyword_replaces_constants(self):
        job = DECAY | {"let": {"c": 5, "k": 5}}
        pd.DataFrame(TABLE).to_csv(self.path("p.csv"))
        for points in TABLE, self.path("p.csv"):
            np.testing.assert_allclose(hs.solve(job, points=points)["F"], EXACT, rtol=1e-8)
            self.assertRaisesRegex(hs.JobError, "twice", hs.solve, job, points=points, c=1)

    def test_the_job_of_a_chart_can_be_solved(self):
        chart = hs.solve(DECAY, points=TABLE)
        chart.save(self.path("saved"))
        for copy in chart, pickle.loads(pickle.dumps(chart)), hs.load(self.path("saved")):
            self.assertEqual(copy.job["points"], {"file": "point.npy", "columns": ["c", "k"]})
            self.assertEqual(hs.solve(copy.job), chart)

    def test_a_parameter_may_still_be_named_points(self):
        chart = hs.solve("x' = points", start={"x": 0}, t=1, output="x(1)", points=[1, 2])
        self.assertEqual(list(chart.axes), ["points"])

    def test_refusals(self):
        for points, message in [
            ({"c": [1, 2], "k": [1]}, "points.k: the columns differ"),
            ({"c": [1, np.nan], "k": [1, 2]}, r"points.c\[1\] is nan"),
            ({"c": 1, "k": 1}, "one-dimensional"),
            (np.ones((3, 2)), "a data frame"),
        ]:
            self.assertRaisesRegex(hs.JobError, message, hs.solve, DECAY, points=points)
        self.assertRaisesRegex(hs.JobError, "twice", hs.solve, DECAY, points=TABLE, c=[1, 2])
        self.assertRaisesRegex(hs.JobError, "a plan cannot", hs.plan, DECAY, points=TABLE)
        long = hs.solve(DECAY, points={name: np.resize(x, 1001) for name, x in TABLE.items()})
        self.assertRaisesRegex(RuntimeError, "web page", long.explore)

    def test_a_broker_and_all_files_give_the_same_chart(self):
        job = DECAY | {"t": [0, 0.5, 1], "output": {"F": "g*x(1)", "x": "x"}}
        chart = hs.solve(job, points=TABLE, g=[1, 2])
        self.pool.start_worker()
        with self.pool.connect() as broker:
            self.assertEqual(broker.submit(job, points=TABLE, g=[1, 2]).result(HANGS_S), chart)
        chart.save(self.path("saved"))
        chart.save(self.path("saved.nc"))
        self.pool.run("results", "1", "-o", "1.nc", "--broker", self.pool.address)
        self.pool.run("results", "saved", "-o", "2.nc")
        for name in "saved", "saved.nc", "1.nc", "2.nc", "data/jobs/1":
            self.assertEqual(hs.load(self.path(name)), chart, name)
        self.assertEqual(chart.to_xarray()["F"].coords["c"].dims, ("point",))
        data = runpy.run_path(self.path("data/jobs/1/load.py"))["data"]
        np.testing.assert_array_equal(data["k"], TABLE["k"])

    def test_scatter_plots(self):
        chart = hs.solve(DECAY, points=TABLE)
        dots = chart.plot(ax=Figure().add_subplot(), columns=["k", "c"]).collections[0]
        np.testing.assert_array_equal(dots.get_offsets().T, [TABLE["k"], TABLE["c"]])
        np.testing.assert_array_equal(dots.get_array(), chart["F"])
        (line,) = chart.plot(ax=Figure().add_subplot(), columns="k").lines
        np.testing.assert_array_equal(line.get_ydata(), chart["F"][np.argsort(TABLE["k"])])
        self.assertEqual(line.get_linestyle(), "None")


class MisspeltColumns(unittest.TestCase):
    def test_a_refusal_names_the_column_in_another_case(self):
        keys = {"start": {"x": 0}, "t": 1, "output": "x(1)", "points": {"CL": [1], "k": [2]}}
        for equations in "x' = cl*k", lambda y, t, cl, k: cl * k:
            with self.assertWarns(hs.JobWarning), self.assertRaisesRegex(hs.JobError, '"CL" of'):
                hs.solve(equations, **keys)
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "table.csv")
        file.write_text("CL,K\n1,2\n")
        for points in str(file), {"CL": [1]}:
            text = json.dumps(keys | {"equations": "x' = cl", "points": points})
            self.assertRaisesRegex(hs.JobError, '"CL', hs.solve, text)


if __name__ == "__main__":
    unittest.main()
