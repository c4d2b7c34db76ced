"""Chart.plot draws families of curves, percentile bands and histograms."""

import unittest
import warnings

import hillsweep as hs
import matplotlib
import matplotlib.pyplot as plt
import numpy as np
from matplotlib.colors import to_rgb
from numpy.testing import assert_allclose, assert_array_equal

matplotlib.use("agg")
K = np.linspace(1, 0, 20)
TIMES = np.linspace(0, 1, 21)


def solve(**keywords):
    return hs.solve("x' = k", **{"start": {"x": "c"}, "t": 1, "output": "x(1)"} | keywords)


def legend(ax):
    return [text.get_text() for text in ax.get_legend().get_texts()]


class Kinds(unittest.TestCase):
    def setUp(self):
        self.addCleanup(plt.close, "all")

    def test_a_short_axis_gives_curves(self):
        series = solve(c=[3, 1], k=1, t=K[::-1], output="x")
        for chart, along in (solve(c=[3, 1], k=K), "k"), (solve(k=K, c=[3, 1]), "k"), (series, "t"):
            ax = chart.plot()
            self.assertEqual((ax.get_xlabel(), legend(ax)), (along, ["c = 3", "c = 1"]))
            assert_allclose([x.get_ydata() - x.get_xdata() for x in ax.lines], [[3] * 20, [1] * 20])

    def test_a_few_series_are_drawn_against_time(self):
        chart = solve(c=[3, 1], k=np.arange(12), t=[0, 1, 2], output="x")
        ax = chart.plot()
        self.assertEqual((ax.get_xlabel(), ax.get_title(), len(ax.lines)), ("t", "c = 3", 12))
        assert_allclose(ax.lines[-1].get_ydata(), [3, 14, 25])
        self.assertEqual(chart.plot(t=1).get_xlabel(), "k")

    def test_the_options_of_a_map_keep_it(self):
        chart = solve(c=[3, 1], k=K)
        for options in {"kind": "map"}, {"cmap": "gray"}, {"ylabel": "k"}:
            self.assertEqual(len(chart.plot(**options).figure.axes), 2)  # with the colour bar
        self.assertEqual(len(chart.plot(kind="curves", ylabel="F").lines), 2)

    def test_few_labels_get_distinct_colours(self):
        def label(size, **axes):
            output = {"n": "argmin(abs(x(1) - X[j]), j)"}
            places = {"X[j]": "2*j/N", "N": size}
            return solve(index={"j": size}, let=places, output=output, **{"c": K, "k": K} | axes)

        for chart in label(3), label(3, c=np.linspace(0, 1, 4001)):  # which is not averaged
            ax = chart.plot()
            self.assertEqual((legend(ax), len(ax.figure.axes)), (["n = 0", "n = 1", "n = 2"], 1))
            colours = [x.get_facecolor() for x in ax.get_legend().legend_handles]
            assert_allclose(ax.collections[0].to_rgba(np.arange(3.0)), colours)
            self.assertEqual(len(set(colours)), 3)
        for ax in label(13).plot(), label(3).plot(colours="viridis"):
            self.assertEqual(len(ax.figure.axes), 2)  # with the colour bar

    def test_a_histogram_accounts_for_every_point(self):
        chart = solve(c=0, points={"k": [1, 1, 1, 2, 3, 3, 3, 3]}, output="k + 0*c")
        chart["F"][-2:], chart.error["F"][0] = (np.nan, np.inf), np.inf
        ax = chart.plot(kind="histogram")
        assert_array_equal([x.get_data().values for x in ax.patches], [[3, 1, 2], [1, 0, 0]])
        assert_allclose(ax.patches[0].get_data().edges, [0.5, 1.5, 2.5, 3.5])
        self.assertEqual(legend(ax), ["infinite error: 1", "no value: 1", "out of range: 1"])

    def test_the_bins_cover_any_values(self):
        chart = solve(c=0, k=K)
        for values in 0, 0.1, 1 + 1e-16 * np.arange(20), 1e-80**K, 1e80**K, np.sinh(40 * K - 20):
            chart["F"][:] = values
            heights, edges, _ = chart.plot(kind="histogram").patches[0].get_data()
            self.assertEqual(heights.sum(), 20)
            self.assertGreater(np.diff(edges).min(), 0)

    def test_a_population_is_drawn_against_time(self):
        for rows, drawn in (1, 1), (3, 3), (30, 30), (1001, 501):
            chart = solve(c=[2, 4], points={"k": np.arange(rows)}, t=[0, 0.5, 1], output="x")
            ax = chart.plot(c=4)
            self.assertEqual((ax.get_xlabel(), len(ax.lines)), ("t", drawn))
            assert_allclose(ax.lines[-1].get_ydata(), 4 + (rows - 1) * chart.times)
        self.assertIn("501 of 1,001 curves", ax.get_title())

    def test_a_population_is_drawn_against_a_grid_axis(self):
        for rows in 1, 2, 30:
            chart = solve(c=[2, 4, 5], points={"k": np.arange(rows)}, t=[0, 0.5, 1], output="x")
            ax = chart.plot(kind="curves", t=1)
            self.assertEqual((ax.get_xlabel(), len(ax.lines)), ("c", rows))
            assert_allclose(ax.lines[-1].get_ydata(), chart.axes["c"] + rows - 1)
        assert_allclose(chart.plot(kind="band", t=1).lines[0].get_ydata(), chart.axes["c"] + 14.5)

    def test_the_options_of_a_scatter_plot_keep_it(self):
        chart = solve(points={"k": K, "c": K}, t=[0, 0.5, 1], output="x")
        for options in {"t": 1}, {"columns": "k"}, {"kind": "map"}, {"cmap": "gray"}, {"vmin": 0}:
            self.assertEqual(chart.plot(**options).get_xlabel(), "k")
        self.assertRaisesRegex(hs.JobError, "against time", chart.plot, kind="band", t=1)

    def test_bands_are_percentiles(self):
        chart = solve(c=0, points={"k": K**2}, t=[0, 0.5, 1], output="x")
        chart["x"][:2, -1], chart.error["x"][5] = np.nan, np.inf
        ax = chart.plot(kind="band")
        assert_allclose(ax.lines[0].get_ydata(), np.nanmedian(chart["x"], axis=0))
        for band, levels in zip(ax.collections, [(5, 95), (25, 75)], strict=True):
            t, x = band.get_paths()[0].vertices.T
            assert_allclose(np.unique(x[t == 1]), np.nanpercentile(chart["x"][:, -1], levels))
        self.assertEqual(legend(ax)[3:], ["incomplete curves: 2", "infinite error: 1"])

    def test_many_curves_take_a_gradient(self):
        ax = solve(c=range(9), k=K).plot(kind="curves")
        self.assertEqual(len({x.get_color() for x in ax.lines}), 9)
        self.assertEqual(legend(ax), [f"c = {c}" for c in range(9)])

    def test_colours_follow_the_values_of_an_unsorted_axis(self):
        for count, has_bar in (10, False), (20, True):
            k = np.random.default_rng(0).uniform(0.1, 1, count)
            for sweep in {"k": k}, {"points": {"k": k}}:
                ax = solve(c=0, t=TIMES, output="x", **sweep).plot()
                brightness = [np.dot(to_rgb(x.get_color()), [0.3, 0.6, 0.1]) for x in ax.lines]
                self.assertGreater(np.diff(np.take(brightness, np.argsort(k))).min(), -1e-3)
                self.assertEqual([x.get_ylabel() for x in ax.figure.axes[1:]], ["k"] * has_bar)

    def test_four_values_give_four_curves(self):
        self.assertEqual(len(solve(c=range(4), k=range(6)).plot().lines), 4)

    def test_panels_with_the_same_curves_share_a_legend(self):
        figure = solve(k=range(5), c=range(5), t=TIMES, output="x").plot().figure
        (shared,) = figure.legends
        self.assertEqual([ax.get_legend() for ax in figure.axes], [None] * 5)
        self.assertEqual(len(shared.get_texts()), 5)
        figure.draw_without_rendering()
        self.assertLess(shared.get_window_extent().y1, figure.axes[-1].get_tightbbox().y0)

    def test_two_short_axes_share_a_plot(self):
        for sweep in {"t": TIMES, "output": "x", "b": 0}, {"b": K, "output": "x(1) + b"}:
            sweep["start"] = {"x": "c + 0*b"}
            ax = solve(k=[1, 2, 3], c=[1, 5], **sweep).plot()
            self.assertEqual(legend(ax), [f"k = {k}, c = {c}" for k in (1, 2, 3) for c in (1, 5)])
            ends = [x.get_ydata()[-1 if "t" in sweep else 0] for x in ax.lines]
            assert_allclose(ends, [2, 6, 3, 7, 4, 8])

    def test_more_combinations_get_panels_with_one_scale(self):
        chart = solve(k=range(5), c=[1, 5, 7], t=TIMES, output="x")
        ax = chart.plot(title="T")
        self.assertIs(ax, ax.figure.axes[0])
        self.assertEqual([x.get_title() for x in ax.figure.axes], ["c = 1", "c = 5", "c = 7"])
        self.assertEqual(ax.figure.texts[0].get_text(), "T")
        self.assertEqual(len({x.get_ylim() for x in ax.figure.axes}), 1)
        assert_array_equal([x.get_ydata() for x in ax.figure.axes[2].lines], chart["x"][:, 2])
        own = chart.plot(ax=plt.figure().add_subplot())
        self.assertEqual((own.get_title(), len(own.lines)), ("c = 1", 5))

    def test_a_short_third_axis_gives_a_map_for_each_value(self):
        sweep = {"k": K, "c": K, "output": "x(1) + b"}
        maps = solve(b=[0, 10], **sweep).plot().figure.axes[:2]
        self.assertEqual([x.get_title() for x in maps], ["b = 0", "b = 10"])
        assert_allclose([x.collections[0].get_clim() for x in maps], [(0, 12)] * 2, atol=1e-9)
        self.assertEqual(solve(b=range(13), **sweep).plot().get_title(), "b = 0")

    def test_a_legend_gives_the_values_of_few_rows(self):
        points = {"c": [1, 2], "k": [0.37, 0.81]}
        ax = solve(points=points, t=TIMES, output="x").plot()
        self.assertEqual(legend(ax), ["c = 1, k = 0.37", "c = 2, k = 0.81"])
        ax = solve(points=points, b=K, output="x(1) + b").plot()
        self.assertEqual((ax.get_xlabel(), legend(ax)[1]), ("b", "c = 2, k = 0.81"))

    def test_outputs_with_many_curves_get_a_panel_each(self):
        chart = solve(c=0, k=range(5), t=TIMES, output={"A": "x", "B": "-x"})
        axes = chart.plot(["A", "B"]).figure.axes
        self.assertEqual([x.get_ylabel() for x in axes], ["A", "B"])
        self.assertEqual([legend(x) for x in axes], [[f"k = {k}" for k in range(5)]] * 2)
        self.assertEqual(legend(chart.plot(["A", "B"], kind="curves"))[-1], "B, k = 4")

    def test_each_curve_has_its_own_times(self):
        ax = solve(c=0, k=[1, 2], t={"from": 0, "to": "k", "count": 3}, output="x").plot()
        assert_array_equal([x.get_xdata() for x in ax.lines], [[0, 0.5, 1], [0, 1, 2]])

    def test_a_decaying_tail_does_not_flatten_the_peak(self):
        keys = {"start": {"V": 1}, "t": np.linspace(0, 18, 181), "r": [3, 3.5, 4]}
        self.assertEqual(hs.solve("V' = (r - t)*V", **keys).plot().get_yscale(), "linear")
        self.assertEqual(hs.solve("V' = r*V", **keys).plot().get_yscale(), "log")
        ax = hs.solve("V' = (2*r - 3*t)*V*4", **keys | {"t": keys["t"] / 2}).plot()
        self.assertEqual(ax.get_yscale(), "log")  # the growth before the peak needs it
        self.assertGreater(ax.get_ylim()[0], 1e-4)
        self.assertEqual(solve(c=0, k=K, output="exp(-200*x(1)^2)").plot().get_yscale(), "linear")

    def test_a_power_law_gets_a_logarithmic_scale(self):
        decades = np.logspace(-2, 2, 30)
        for k, output, scale in (
            (decades, "1/x(1)", "log"),
            (decades, "x(1) - 1", "linear"),
            (np.linspace(1, 100, 30), "1/x(1)", "linear"),
            (decades, "x(1)/(1 + x(1))", "linear"),
            (decades, "x(1)*exp(-2*x(1))", "linear"),
        ):
            chart = solve(c=0, k=k, output=output)
            self.assertEqual(chart.plot().get_yscale(), scale, output)
            self.assertEqual(chart.plot(transpose=True).get_xscale(), scale, output)
            self.assertEqual(chart.plot(log=False).get_yscale(), "linear")

    def test_panels_of_phase_portraits_share_both_scales(self):
        chart = solve(k=[1, 5, 7], c=range(5), t=TIMES, output={"A": "x", "B": "-x"})
        axes = chart.plot(x="A", y="B").figure.axes
        self.assertEqual((len(axes), len({(x.get_xlim(), x.get_ylim()) for x in axes})), (3, 1))

    def test_errors_that_are_not_estimated_are_explained(self):
        output = {"top": "max(x)", "average": "mean(cos(x))"}
        chart = solve(c=0, k=[1, 2], t=2000, output=output, error_control="statistical")
        with self.assertWarnsRegex(Warning, "top.error is empty.*time averages"):
            chart.plot("top.error")
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            chart.plot("average.error")

    def test_statistical_errors_are_drawn_whole(self):
        k, error = np.arange(3.0), np.float32([0.5, 2, np.nan])
        job = {"error_control": "statistical"}
        ax = hs.Chart({"F": k}, {"F": error}, np.ones(3, np.uint8), {"k": k}, job).plot()
        assert_array_equal(
            ax.collections[0].get_segments(), [[[0, -0.5], [0, 0.5]], [[1, -1], [1, 3]]]
        )
        self.assertTrue(ax.get_ylim()[0] < -1 and ax.get_ylim()[1] > 3)

    def test_one_long_error_bar_does_not_flatten_the_curve(self):
        k, error = np.linspace(-1, 1, 5), np.float32([0.1, 0.1, 7.5, 0.1, np.inf])
        ax = hs.Chart(
            {"F": k}, {"F": error}, np.ones(5, np.uint8), {"k": k}, {"noise": "xi"}
        ).plot()
        self.assertTrue(-1.5 < ax.get_ylim()[0] < -1.1 and ax.get_ylim()[1] < 1.5)
        assert_array_equal(ax.collections[-1].get_segments()[2], [[0, -7.5], [0, 7.5]])

    def test_dots_without_a_value_lie_beneath_the_others(self):
        chart = solve(points={"k": [1, 2, 3], "c": [5, 4, 6]})
        chart["F"][1] = np.nan
        solved, missing = chart.plot(columns=["k", "c"]).collections
        self.assertEqual(missing.get_offsets().tolist(), [[2, 4]])
        self.assertLess(missing.get_zorder(), solved.get_zorder())

    def test_a_value_with_an_infinite_error_is_set_apart(self):
        chart = solve(c=0, k=[1, 2, 3, 4])
        chart.error["F"][2] = np.inf
        ax = chart.plot()
        pale, solid = ax.lines
        assert_allclose([pale.get_ydata(), solid.get_ydata()], [[1, 2, 3, 4], [1, 2, np.nan, 4]])
        self.assertLess(pale.get_alpha(), 0.5)
        assert_allclose(ax.collections[0].get_offsets(), [[3, 3]])
        self.assertEqual(legend(ax), ["infinite error: 1"])

    def test_several_outputs(self):
        chart = solve(c=0, k=[1, 2], t=K[::-1], output={"S": "x", "P": "-x", "F": "x(1)"})
        ax = chart.plot(["S", "P"], k=2)
        self.assertEqual(legend(ax), ["S", "P"])
        assert_allclose([x.get_ydata()[-1] for x in ax.lines], [2, -2])
        self.assertEqual(legend(chart.plot(["S", "P"]))[1:3], ["S, k = 2", "P, k = 1"])
        self.assertEqual([x.get_ylabel() for x in chart.plot(["S", "F"])], ["S", "F"])
        for options in {"kind": "curves"}, {"ax": ax}:
            self.assertRaises(hs.JobError, chart.plot, ["S", "F"], **options)

    def test_the_curve_of_a_plan(self):
        curve = hs.plan(["u' = i*u", "x' = 1"], start={"u": 1, "x": 0}, t=1, output="x(1)").curve()
        ax = curve.plot()
        self.assertEqual(legend(ax), ["re(u)", "im(u)", "x"])
        assert_allclose(ax.lines[1].get_ydata(), np.sin(curve.t), atol=1e-8)
        self.assertEqual(curve.plot("x").get_ylabel(), "x")

    def test_a_short_logarithmic_colour_bar_has_several_labels(self):
        figure = solve(c=1.2 + 9 * K, k=9 * K).plot(log=True).figure
        figure.canvas.draw()
        bar = figure.axes[-1]
        labels = bar.get_yticklabels(minor=True)
        self.assertGreater(sum(1.2 < x.get_position()[1] < 19 for x in labels if x.get_text()), 2)

    def test_refusals(self):
        for kind, c in ("pie", K), ("band", 1), ("map", 1):
            self.assertRaisesRegex(hs.JobError, "^kind: ", solve(c=c, k=K).plot, kind=kind)


if __name__ == "__main__":
    unittest.main()
