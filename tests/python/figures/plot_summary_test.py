"""Chart.plot draws samples, ensembles, lattices and labelled rows."""

import unittest

import hillsweep as hs
import matplotlib
import matplotlib.pyplot as plt
import numpy as np
import pandas as pd
from matplotlib.colors import LogNorm
from numpy.testing import assert_allclose, assert_array_equal

matplotlib.use("agg")
PATHS = 64
W = np.random.default_rng(0).normal(size=(6, 3))


def legend(ax):
    return [text.get_text() for text in ax.get_legend().get_texts()]


def cells(ax):
    """The values of a map, by x and then y."""
    mesh = ax.collections[0]
    rows, columns = np.subtract(mesh.get_coordinates().shape[:2], 1)
    return np.ma.filled(mesh.get_array(), np.nan).reshape(rows, columns).T


class Figures(unittest.TestCase):
    def setUp(self):
        self.addCleanup(plt.close, "all")


class Samples(Figures):
    def solve(self, **keywords):
        keys = {"noise": "xi", "start": {"x": 0}, "t": 1, "output": {"X": f"sample(x(1), {PATHS})"}}
        return hs.solve("x' = m + xi", **keys | keywords)

    def test_each_value_has_a_labelled_histogram(self):
        chart = self.solve(m=[5, 0])
        chart["X"][1, :3] = np.nan
        for options in {}, {"kind": "histogram"}:
            ax = chart.plot(**options)
            self.assertEqual((ax.get_xlabel(), legend(ax)), ("X", ["m = 5", "m = 0 (no value: 3)"]))
            for outline, samples in zip(ax.patches, chart["X"], strict=True):
                heights, edges, _ = outline.get_data()
                assert_array_equal(heights, np.histogram(samples, edges)[0])
                self.assertEqual(heights.sum(), np.isfinite(samples).sum())

    def test_many_values_give_a_map(self):
        chart = self.solve(m=np.arange(9.0)[::-1])
        chart["X"][0] = np.nan
        for options in {}, {"kind": "histogram"}:
            ax = chart.plot(**options)
            self.assertEqual(
                (ax.get_xlabel(), ax.get_ylabel(), legend(ax)), ("m", "X", ["no value: 64"])
            )
            edges = ax.collections[0].get_coordinates()[:, 0, 1]
            assert_array_equal(
                cells(ax)[:-1], [np.histogram(x, edges)[0] for x in chart["X"][:0:-1]]
            )
            self.assertTrue(np.isnan(cells(ax)[-1]).all())

    def test_undecided_passages_are_explained_and_counted(self):
        keys = {"noise": "xi", "start": {"x": -1}, "t": 20, "output": "sample(first(x > 0), 256)"}
        with self.assertWarnsRegex(hs.PointsWarning, "cause: .*passage"):
            chart = hs.solve("x' = x - x^3 + sqrt(2*D)*xi", D=[0.1, 0.12], **keys)
        missing = np.isnan(chart["F"][0]).sum()
        self.assertEqual(legend(chart.plot())[0], f"D = 0.1 (no value: {missing})")

    def test_common_bins_resolve_narrow_distributions(self):
        ax = self.solve(m=[0, 2, 4], output={"X": "sample(exp(m + (x(1) - m)/2), 64)"}).plot()
        self.assertEqual(ax.get_xscale(), "log")
        for each in ax, self.solve(m=[10, 30, 50]).plot():
            self.assertGreaterEqual(
                min(np.count_nonzero(x.get_data().values) for x in each.patches), 6
            )

    def test_options_keep_the_axes_that_they_refer_to(self):
        few, many = self.solve(m=[0, 1]), self.solve(m=np.arange(9))
        ax = few.plot(xlabel="drift")
        self.assertEqual((ax.get_xlabel(), ax.get_ylabel()), ("drift", "X"))
        self.assertEqual(len(few.plot(marker="x").lines[0].get_xdata()), 2 * PATHS)
        self.assertEqual(few.plot(transpose=True).get_ylabel(), "m")
        for options in {"xlabel": "X"}, {"alpha": 0.5, "fill": True}:
            self.assertEqual(len(many.plot(kind="histogram", **options).patches), 9)

    def test_few_rows_on_a_grid_are_curves(self):
        grid = {"a": [1, 2, 3, 4], "b": [1, 2, 3], "c": [1, 2]}
        points = {"m": range(6), "n": range(6)}
        keys = {"start": {"x": 0}, "t": 1, "points": points, "output": "x(1)"}
        axes = np.ravel(hs.solve("x' = m + n + a*b*c", **grid, **keys).plot())
        self.assertLessEqual(len(axes), 6)
        self.assertEqual({x.get_xydata().shape[0] for ax in axes for x in ax.lines}, {4})

    def test_rows_and_indices_are_told_apart(self):
        self.assertEqual(legend(self.solve(points={"m": [1, 2]}).plot()), ["m = 1", "m = 2"])
        chart = self.solve(points={"m": [1, 1], "ID": ["A", "B"]}, noise={"white": "xi", "seed": 0})
        self.assertEqual(legend(chart.plot()), ["A", "B"])
        chart = self.solve(points={"m": [1, 1], "c": [0, 1]}, start={"x": "c"})
        self.assertEqual(legend(chart.plot()), ["c = 0", "c = 1"])
        chart = self.solve(m=0, index={"j": 2}, output={"X[j]": "sample(x(1) + j, 64)"})
        self.assertEqual(legend(chart.plot()), ["j = 0", "j = 1"])

    def test_a_histogram_of_a_grid_names_its_axes(self):
        chart = hs.solve("x' = a*b", start={"x": 0}, t=1, a=[1, 2], b=[3, 4], output="x(1)")
        self.assertEqual(chart.plot(kind="histogram").get_title(), "all values of a and b together")


class Ensembles(Figures):
    def solve(self, w=W, **keywords):
        keys = {"index": {"j": 3}, "start": {"x": 0}, "t": 1, "output": "sum(x[j](1), j)"}
        return hs.solve("x[j]' = a*w[j] + b", points={"w": w}, **keys | keywords)

    def test_one_axis_gives_the_median_and_bands(self):
        chart = self.solve(a=[1, 2, 3], b=[0, 1])
        ax = chart.plot(b=1)
        self.assertEqual(ax.get_title(), "b = 1\nmedian and percentiles of 6 rows of points")
        self.assertEqual(ax.get_xlabel(), "a")
        assert_allclose(ax.lines[0].get_ydata(), np.median(chart["F"][:, :, 1], axis=0))
        assert_allclose(cells(chart.plot(b=1, kind="map")), chart["F"][:, :, 1])
        self.assertEqual(chart.plot(columns=["w[2]", "w[0]"]).get_xlabel(), "w[2]")
        self.assertEqual(self.solve(W[:1], a=[1, 2, 3], b=0).plot().get_xlabel(), "a")

    def test_two_axes_give_a_map_of_the_median(self):
        chart = self.solve(a=[1, 2, 3], b=[0, 1])
        chart["F"][0, 1, 1], chart.error["F"][2, 0, 0] = np.nan, np.inf
        for options in {}, {"kind": "map"}:
            ax = chart.plot(**options)
            assert_allclose(cells(ax), np.nanmedian(chart["F"], axis=0))
            self.assertEqual(ax.get_title(), "median of 6 rows of points (missing values: 1)")
            self.assertEqual(
                (ax.figure.axes[1].get_ylabel(), legend(ax)), ("median of F", ["infinite error: 1"])
            )

    def test_a_time_that_varies_is_named_by_its_index(self):
        chart = self.solve(a=[1, 2], b=0, t={"from": 0, "to": "a", "count": 3}, output="x[0]")
        self.assertEqual(chart.plot(t=2).get_title().split("\n")[0], "t[2]")

    def test_a_time_series_needs_a_time(self):
        chart = self.solve(a=[1, 2, 3], b=[0, 1], t=[0, 1, 2], output={"x[j]": "x[j]"})
        self.assertEqual(chart.plot(j=1).get_xlabel(), "t")
        assert_allclose(cells(chart.plot(j=1, t=1)), np.median(chart["x"][..., 1, 1], axis=0))


class Lattices(Figures):
    def solve(self, j=4, k=6, **keywords):
        keys = {"start": {"u": 0}, "t": 1, "output": {"first": "u[0,0](end)", "u": "u(end)"}}
        return hs.solve("u[j,k]' = a*j + b*k + 1", index={"j": j, "k": k}, **keys | keywords)

    def test_cells_are_square(self):
        for j, k, transpose, ratio in (12, 12, False, 1), (4, 6, False, 4 / 6), (4, 6, True, 6 / 4):
            ax = self.solve(j, k, a=1, b=1).plot("u", transpose=transpose)
            ax.figure.canvas.draw()
            self.assertAlmostEqual(ax.bbox.width / ax.bbox.height, ratio, 2)
        self.assertEqual(self.solve(2, 50, a=1, b=1).plot("u", kind="map").get_aspect(), "auto")

    def test_panels_share_one_scale(self):
        chart = self.solve(a=[3, 1, 2], b=[0, 1])
        for options in {}, {"norm": LogNorm()}:
            axes = chart.plot(kind="panels", **options)
            self.assertEqual([ax.get_title() for ax in axes[0]], ["a = 1", "a = 2", "a = 3"])
            self.assertEqual([ax.texts[0].get_text() for ax in axes[:, -1]], ["b = 1", "b = 0"])
            assert_allclose(cells(axes[0, 1]), chart["u"][2, 1])
            assert_allclose([ax.collections[0].get_clim() for ax in axes.flat], [(1, 15)] * 6)
            self.assertEqual(len(axes[0, 0].figure.axes), 7)

    def test_a_long_axis_is_sampled(self):
        axes = self.solve(a=np.arange(9), b=[0, 1]).plot(kind="panels")
        self.assertEqual((axes.shape, axes[0, -1].get_title()), ((2, 8), "a = 8"))
        self.assertEqual(axes[0, 0].figure.texts[0].get_text(), "8 of 9 values of a")

    def test_panels_over_time_count_their_marks_together(self):
        chart = self.solve(a=[1, 2], b=1, t=np.arange(5), output="u")
        chart["u"][1, 0, 0, :2] = np.nan
        axes = chart.plot(kind="panels", a=2)
        self.assertEqual([ax.get_title() for ax in axes], [f"t = {t}" for t in range(5)])
        assert_allclose(cells(axes[3]), chart["u"][1, :, :, 3])
        self.assertEqual(
            [x.get_text() for x in axes[0].figure.legends[0].get_texts()], ["no value: 2"]
        )

    def test_what_has_no_panels_is_refused(self):
        chart = self.solve(a=[1, 2], b=1)
        for options, text in (
            ({"output": "first"}, "two indices"),
            ({"j": 1}, "two indices"),
            ({"a": 1}, "varies"),
        ):
            self.assertRaisesRegex(hs.JobError, text, chart.plot, kind="panels", **options)
        self.assertRaisesRegex(hs.JobError, "omit ax", chart.plot, kind="panels", ax=plt.gca())

    def test_the_page_omits_indexed_outputs(self):
        with self.assertWarnsRegex(hs.JobWarning, "omits u$"):
            page = self.solve(a=[1, 2], b=1).explore()
        self.assertIn('"first": "u[0,0](end)"', page.text)


class Labels(Figures):
    def solve(self, index):
        frame = pd.DataFrame({"k": [1.0, 2, 3]}, index=index)
        return hs.solve("x' = k", start={"x": 0}, t=[0, 0.5, 1], points=frame, output="x")

    def test_legends_show_them_as_text(self):
        ax = self.solve(["P07", r"_$\frac$", ""]).plot()
        ax.figure.canvas.draw()
        self.assertEqual(legend(ax), ["P07", r" _\$\frac\$", "k = 3"])
        self.assertEqual(
            legend(self.solve(pd.Index([7, 8, 9], name="n")).plot()), ["n = 7", "n = 8", "n = 9"]
        )

    def test_a_label_selects_a_row_and_a_number_is_a_position(self):
        ax = self.solve(["P07", "P03", "P11"]).plot(point="P03")
        self.assertEqual(ax.get_title(), "point = 1 (P03)")
        assert_allclose(ax.lines[0].get_ydata(), [0, 1, 2])
        chart = self.solve([2, 0, 0])
        self.assertEqual(
            [chart.plot(point=x).lines[0].get_ydata()[-1].round() for x in (2, "2")], [3, 1]
        )
        self.assertRaisesRegex(hs.JobError, "2 rows", chart.plot, point="0")
        self.assertRaisesRegex(hs.JobError, "no row", chart.plot, point="P03")


if __name__ == "__main__":
    unittest.main()
