#!/usr/bin/env python3
"""The figures of `hillsweep plot` for samples, ensembles, lattices and labelled rows."""

import json
import unittest

import numpy as np
import pixels
from house import House

BLUE, RED = (0x00, 0x72, 0xB2), (0xD5, 0x5E, 0x00)  # of the first two lines
NOISY = {"equations": "x' = m + xi", "noise": "xi", "start": {"x": 0}, "t": 1, "output": "sample(x(1), 64)"}
ENSEMBLE = {
    "index": {"j": 2},
    "equations": "x[j]' = a*w[j] + b",
    "points": {"w[0]": [1, 2, 30, 4], "w[1]": [0, -1, 0, 1]},
    "start": {"x": 0},
    "t": 1,
    "grid": {"a": [1, 2, 3], "b": [0, 1]},
    "output": {"F": "sum(x[j](1), j)", "X": "x(1)"},
}


class Figures(House):
    def solve(self, job):
        self.client("run", self.write_job(job), "-o", "out", "--force", "-j", "1", broker=False)

    def draw(self, *options):
        done = self.client("plot", "out", "-o", "figure.png", "--json", *options, broker=False)
        self.answer = json.loads(done.stdout)
        return pixels.read(self.path("figure.png"))

    def assert_range(self, values):
        np.testing.assert_allclose([self.answer["least"], self.answer["greatest"]], [values.min(), values.max()])

    def test_each_value_has_a_histogram(self):
        self.solve(NOISY | {"grid": {"m": [20, 0]}})
        for options in (), ("--kind", "histogram"):
            plot = pixels.find_plot(self.draw(*options))
            upper = plot[: len(plot) // 2]
            blue, red = (np.nonzero((abs(upper - x) < 40).all(axis=2))[1] for x in (BLUE, RED))
            self.assertGreater(blue.min(), red.max())

    def test_many_values_give_a_map(self):
        """The brightest cell of a column rises with m."""
        self.solve(NOISY | {"grid": {"m": {"from": 40, "to": 0, "count": 9}}})
        plot = pixels.find_plot(self.draw())
        rows = plot[:, np.linspace(20, plot.shape[1] - 20, 5).astype(int), 1].argmax(axis=0)
        self.assertTrue((np.diff(rows) < 0).all(), rows)

    def test_an_ensemble_is_summarised(self):
        self.solve(ENSEMBLE)
        self.draw()
        self.assert_range(np.median(np.load(self.path("out/F.npy")), axis=0))
        self.draw("-f", "X", "j=1")
        self.assert_range(np.median(np.load(self.path("out/X.npy"))[..., 1], axis=0))
        np.testing.assert_array_equal(self.draw("b=1"), self.draw("b=1", "--kind", "band"))
        self.draw("b=1", "--kind", "map")
        self.assert_range(np.load(self.path("out/F.npy"))[:, :, 1])

    def test_cells_are_square(self):
        self.solve({"index": {"j": 4, "k": 6}, "equations": "u[j,k]' = j + k", "start": {"u": 0}, "t": 1, "output": "u(1)"})
        for options, ratio in ((), 4 / 6), (("--transpose",), 6 / 4), (("--size", "85x64mm"), 4 / 6):
            height, width, _ = pixels.find_plot(self.draw("--colours", "blues-reds", *options)).shape
            self.assertAlmostEqual(width / height, ratio, delta=0.02)
        self.assertIn("in Python", self.client("plot", "out", "--kind", "panels", broker=False, code=2).stderr)

    def test_labels_reach_the_legend_as_text(self):
        job = {"equations": "x' = k", "start": {"x": 0}, "t": [0, 0.5, 1], "output": "x"}
        figures = []
        for label in "μ", r"$\mu$", "μ" * 500:
            self.solve(job | {"points": {"k": [1, 2], "ID": ["P07", label]}})
            figures.append(self.draw())
            self.assertTrue(pixels.has_clear_edges(figures[-1]))
        self.assertFalse(np.array_equal(*figures[:2]))
        np.testing.assert_array_equal(self.draw("point=P07"), self.draw("point=0"))


if __name__ == "__main__":
    unittest.main()
