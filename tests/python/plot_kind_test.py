"""Chart.plot draws families of curves and histograms."""

import unittest

import hillsweep as hs
import matplotlib
import matplotlib.pyplot as plt
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal

matplotlib.use("agg")
K = np.linspace(1, 0, 20)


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

    def test_the_options_of_a_map_keep_it(self):
        chart = solve(c=[3, 1], k=K)
        for options in {"kind": "map"}, {"cmap": "gray"}, {"ylabel": "k"}:
            self.assertEqual(len(chart.plot(**options).figure.axes), 2)  # with the colour bar
        self.assertEqual(len(chart.plot(kind="curves", ylabel="F").lines), 2)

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

    def test_refusals(self):
        for kind, c in ("pie", K), ("curves", K), ("map", 1):
            self.assertRaisesRegex(hs.JobError, "^kind: ", solve(c=c, k=K).plot, kind=kind)


if __name__ == "__main__":
    unittest.main()
