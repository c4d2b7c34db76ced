"""Under local error control, limited points keep their causes and their marks in figures."""

import unittest

import hillsweep as hs
import numpy as np
from matplotlib.figure import Figure

RESTING = {"start": {"x": 0, "x'": 0}, "t": 300, "tolerance": 1e-6, "error_control": "local"}


def list_legend(chart, **options):
    ax = chart.plot(ax=Figure().subplots(), **options)
    legends = [*ax.figure.legends, *(x.get_legend() for x in ax.figure.axes)]
    return [text.get_text() for x in legends if x for text in x.get_texts()]


class LocalControl(unittest.TestCase):
    def test_a_warning_gives_the_cause(self):
        with self.assertWarnsRegex(hs.PointsWarning, "status limited.*cause"):
            hs.solve("x'' + x' + sin(x) = 0.5", **RESTING, output="frequency(x > 2, t > 200)")

    def test_figures_mark_limited_points(self):
        grid = {"c": np.linspace(0, 1, 9), "g": np.linspace(0.1, 0.5, 9)}
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve(
                "x'' + c*x' + sin(x) = g", **RESTING, **grid, output="count(x' < 0, t > 200)"
            )
        is_limited = chart.status == 4
        for kind in "map", "curves", "histogram":
            self.assertIn(f"limited: {is_limited.sum()}", list_legend(chart, kind=kind))
        self.assertIn(f"limited: {is_limited[:, 0].sum()}", list_legend(chart, g=0.1))
        self.assertTrue(list_legend(chart, kind="band")[-1].startswith("limited: "))


if __name__ == "__main__":
    unittest.main()
