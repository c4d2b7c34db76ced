"""Chart.plot with the options x and y."""

import unittest

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np
from numpy.testing import assert_array_equal

plt.switch_backend("agg")
TIMES = np.linspace(0, 6, 13)
JOB = {"equations": ["x' = y", "y' = -k*x - c*y"], "start": {"x": 1, "y": 0}, "t": TIMES}
OUTPUT = {"x": "x", "y": "y", "low": "min(x)", "fast": "min(y)"}


class Pairs(unittest.TestCase):
    def setUp(self):
        self.addCleanup(plt.close, "all")
        self.chart = hs.solve(**JOB, k=[1, 2, 3], c=[0, 0.5], output=OUTPUT)

    def assert_lines(self, ax, x, y):
        expected = np.stack(np.broadcast_arrays(x, y), axis=-1)
        drawn = [line.get_xydata() for line in ax.lines]
        assert_array_equal(drawn, expected.reshape(-1, *expected.shape[-2:]))

    def test_a_phase_portrait(self):
        chart = self.chart
        self.assert_lines(chart.plot(x="x", y="y"), chart["x"], chart["y"])
        self.assert_lines(chart.plot(x="x"), chart["x"], chart["y"])
        self.assert_lines(chart.plot("y", x="x", k=2, c=0), chart["x"][1, 0], chart["y"][1, 0])

    def assert_portraits(self, chart, titles):
        """There is a panel for each title, and the panels have a curve for each point."""
        panels = [ax for ax in chart.plot(x="x", y="y").figure.axes if ax.lines]
        self.assertEqual([ax.get_title().replace("$", "") for ax in panels], titles)
        self.assertEqual(sum(len(ax.lines) for ax in panels), chart.status.size)

    def test_a_grid_of_starts_is_one_portrait(self):
        grid = {"a": np.linspace(-2, 2, 5), "b": [1, 2, 3]}
        job = JOB | {"start": {"x": "a", "y": "b"}, "k": 1, "c": 1, "output": OUTPUT}
        for changes in (
            {},
            {"start": {"x": "x0", "y": "a*sin(b)"}, "let": {"x0": "2*h", "h": "a*cos(b)/2"}},
            {"equations": lambda u, t, k, c: [u[1], -k * u[0] - c * u[1]]},
            {"output": OUTPUT | {"way": "x(end) - b"}},
        ):
            with self.subTest(changes):
                self.assert_portraits(hs.solve(**job | changes, **grid), [""])

    def test_each_vector_field_has_a_portrait_of_its_own(self):
        job = JOB | {"start": {"x": "a", "y": "b"}, "k": 1, "a": range(5), "b": [1, 2, 3]}
        self.assert_portraits(hs.solve(**job, c=range(6)), [f"c = {c}" for c in range(6)])
        kick = {"kick": {"at": [1], "set": {"y": "b"}}}
        for changes in {"let": {"c": "2*d", "d": "b"}}, {"c": 1, "events": kick}:
            self.assert_portraits(hs.solve(**job | changes), ["b = 1", "b = 2", "b = 3"])

    def test_an_array_of_axes_has_a_figure(self):
        lattice = {"index": {"j": 2, "k": 2}, "start": {"u": 1}, "t": 1, "output": "u(1)"}
        montage = hs.solve("u[j,k]' = -c*u[j,k]", **lattice, c=[1, 2]).plot(kind="panels")
        for axes in self.chart.plot(["low", "fast"]), montage:
            self.assertIsInstance(axes, np.ndarray)
            self.assertEqual([ax.figure for ax in axes], [axes.figure] * 2)

    def test_curves_along_a_named_axis(self):
        chart = self.chart
        self.assert_lines(chart.plot("low", x="c"), [0, 0.5], chart["low"])
        self.assert_lines(chart.plot("low", x="k"), [1, 2, 3], chart["low"].T)
        self.assert_lines(chart.plot("y", x="c"), [0, 0.5], chart["y"][..., -1])
        self.assert_lines(chart.plot(x="x", y="t"), chart["x"], TIMES)
        self.assert_lines(chart.plot("low", x="fast"), chart["fast"].T, chart["low"].T)

    def test_two_axes_give_a_map(self):
        for x, y in ("k", "c"), ("c", "k"):
            ax = self.chart.plot("low", x=x, y=y)
            self.assertEqual([ax.get_xlabel().strip("$"), ax.get_ylabel().strip("$")], [x, y])
            self.assertFalse(ax.lines)

    def test_times_that_differ_between_points(self):
        chart = hs.solve(**JOB | {"t": {"from": 0, "to": "k", "count": 3}}, k=[1, 2], c=0)
        self.assert_lines(chart.plot("x", x="t"), [[0, 0.5, 1], [0, 1, 2]], chart["x"])

    def test_a_table_of_points(self):
        chart = hs.solve(**JOB, points={"k": [1, 2], "c": [0, 0.5]}, output=OUTPUT)
        self.assert_lines(chart.plot("low", x="c"), [0, 0.5], chart["low"])
        self.assertIn("= 0.5", chart.plot(x="x", y="y").lines[1].get_label())

    def test_indexed_outputs(self):
        chart = hs.solve("u[j]' = -j*u[j]", index={"j": 3}, start={"u": 1}, t=TIMES)
        self.assert_lines(chart.plot(x="t"), TIMES, chart["u"])
        self.assert_lines(chart.plot(x="j", t=1), [0, 1, 2], chart["u"][:, 2])

    def test_elements_of_an_array(self):
        job = {"equations": ["u[0]' = 1", "u[1]' = 2"], "start": {"u": 0}, "t": TIMES}
        chart = hs.solve(**job, output={"u[0]": "u[0]", "u[1]": "u[1]"})
        with self.assertRaisesRegex(hs.JobError, r'add "plot_x": "u\[0\]"'):
            chart.plot(x="u[0]", y="u[1]")
        chart = hs.solve(**job, output={"plot_x": "u[0]", "plot_y": "u[1]"})
        self.assert_lines(chart.plot(x="u[0]", y="u[1]"), chart["plot_x"], chart["plot_y"])

    def test_the_sections_of_all_points(self):
        output = {"a": "section(x, 1, 4)", "b": "section(y, 1, 4)", "x": "x"}
        chart = hs.solve(**JOB, k=[1, 2, 3, 4, 5], c=0, output=output)
        self.assert_lines(chart.plot(x="a", y="b"), chart["a"], chart["b"])
        with self.assertRaisesRegex(hs.JobError, "only against another"):
            chart.plot(x="a", y="x")

    def test_an_axis_named_x_is_still_selected(self):
        chart = hs.solve("u' = -x*u", start={"u": 1}, t=TIMES, x=[1, 2])
        self.assert_lines(chart.plot(x=2), TIMES, chart["u"][1])

    def test_a_carried_axis_keeps_its_order(self):
        loop = [-1, 0, 1, 0, -1]
        keys = {"start": {"x": -1}, "t": 9, "r": loop, "output": "x(9)"}
        for carry in "r", {"along": "r"}:
            chart = hs.solve("x' = r + x - x^3", carry=carry, **keys)
            self.assert_lines(chart.plot(), loop, chart["F"])

    def test_refusals(self):
        for options, words in (
            ({"x": "z"}, "use one of: x, y, low"),
            ({"output": "low", "x": "t"}, "free axes are: k, c"),
            ({"output": "low", "y": "fast"}, "give only one"),
            ({"x": "x", "kind": "map"}, "only curves"),
        ):
            with self.subTest(options), self.assertRaisesRegex(hs.JobError, words):
                self.chart.plot(**options)


if __name__ == "__main__":
    unittest.main()
