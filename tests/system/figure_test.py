#!/usr/bin/env python3
"""The figures of `hillsweep plot`, measured on their pixels."""

import json
import unittest

import numpy as np
import pixels
from house import House

COLOURS = [(0, 114, 178), (213, 94, 0), (0, 158, 115), (204, 121, 167), (230, 159, 0), (86, 180, 233)]  # of curves
LINES = {"equations": "x' = k", "start": {"x": "c"}, "t": {"from": 0, "to": 1, "count": 21}}


class Figures(House):
    def solve(self, job):
        self.client("run", self.write_job(job), "-o", "out", "--force", "--full", broker=False)

    def draw(self, *options):
        done = self.client("plot", "out", "-o", "figure.png", "--json", *options, broker=False)
        self.answer = json.loads(done.stdout)
        return pixels.read(self.path("figure.png"))

    def test_stable_is_light_and_unstable_is_dark(self):
        for damping, outputs in (None, ("stable", "mu", "trace")), ("0.3", ("stable", "mu")):
            self.solve(pixels.mathieu(damping))
            stable = np.load(self.path("out/stable.npy"))
            for output in outputs:
                with self.subTest(output, damping=damping):
                    plot = pixels.find_plot(self.draw("-f", output))
                    self.assertGreaterEqual(pixels.contrast(plot, stable), 3)
                    self.assertEqual(self.answer["colours"], "stability")
        self.draw("-f", "trace")  # with damping, |trace| < 2 does not imply stability
        self.assertNotEqual(self.answer["colours"], "stability")
        self.draw("-f", "mu", "--colours", "viridis")
        self.assertEqual(self.answer["colours"], "viridis")

    def test_labels_are_typeset_and_never_cut(self):
        self.solve(pixels.mathieu())
        paper = ("-f", "mu", "--size", "85x64mm", "--dpi", "120")
        long = "a label that is much wider than one column of a journal, " * 4
        for option in "--title", "--xlabel", "--ylabel", "--clabel":
            with self.subTest(option):
                one, other = (self.draw(*paper, option, long + end) for end in ("11", "77"))
                self.assertFalse(np.array_equal(one, other))
                self.assertTrue(pixels.has_clear_edges(one))
        np.testing.assert_array_equal(self.draw(*paper, "--clabel", r"$\mu$"), self.draw(*paper))
        self.assertTrue(pixels.has_clear_edges(self.draw(*paper, "--range", "-2.5e-7:3e-7")))

    def test_an_unsupported_formula_is_reported(self):
        self.solve(pixels.mathieu())
        labels = "--xlabel", r"$\frac{a}{b}$", "--ylabel", r"$\bar{A}$ costs $5"
        said = self.client("plot", "out", *labels, broker=False).stderr
        self.assertIn("--xlabel cannot be typeset", said)
        self.assertNotIn("--ylabel", said)

    def test_a_short_axis_gives_curves(self):
        """The blue curve rises and the red one falls, whichever axis comes first."""
        axes = [("c", [1, -1]), ("k", {"from": 1, "to": 0, "count": 20})]
        for grid in axes, axes[::-1]:
            self.solve({"equations": "x' = c*k", "start": {"x": 0}, "t": 1, "grid": dict(grid), "output": "x(1)"})
            plot = pixels.find_plot(self.draw())
            for sign in 1, -1:
                curve = np.nonzero(sign * (plot[..., 2] - plot[..., 0]) > 60)
                self.assertLess(sign * np.corrcoef(curve)[0, 1], -0.999)
        np.testing.assert_array_equal(self.draw("--ylabel", "c"), self.draw("--kind", "map"))
        for wrong in ("--kind", "pie"), ("--kind", "map", "c=1"):
            self.client("plot", "out", *wrong, code=2, broker=False)

    def find_curve(self, plot, colour):
        """The pixels of a colour, as fractions of the width and the height from the lower left."""
        rows, columns = np.nonzero((abs(plot - colour) < 25).all(axis=2))
        return columns / plot.shape[1], 1 - rows / plot.shape[0]

    def test_two_short_axes_share_a_plot(self):
        self.solve(LINES | {"grid": {"k": [1, 2, 3], "c": [0, 4]}})
        plot = pixels.find_plot(self.draw("--range", "0:8"))
        for colour, end in zip(COLOURS, (1, 2, 3, 5, 6, 7), strict=True):
            self.assertAlmostEqual(8 * self.find_curve(plot, colour)[1].max(), end, delta=0.1)
        self.assertEqual([self.answer[key] for key in ("points", "least", "greatest")], [6 * 21, 0, 7])

    def test_more_combinations_get_panels(self):
        self.solve(LINES | {"grid": {"k": [1, 2, 3, 4, 5], "c": [0, 4, 8]}})
        panels = np.array_split(self.draw("--range", "0:16"), 3, axis=1)
        for panel, c in zip(panels, (0, 4, 8), strict=True):
            height = self.find_curve(pixels.find_plot(panel), COLOURS[0])[1]
            self.assertAlmostEqual(16 * height.max(), c + 1, delta=0.3)
        self.assertEqual(self.answer["points"], 15 * 21)
        self.draw("--size", "85x64mm")  # there is no room for panels
        self.assertEqual(self.answer["points"], 5 * 21)

    def test_a_broker_gives_the_same_panels(self):
        job = LINES | {"name": "lines", "grid": {"k": [1, 2, 3], "c": [0, 4], "b": [0, 1, 2]}, "start": {"x": "c + b"}}
        self.solve(job)
        self.broker()
        self.worker()
        self.client("submit", self.write_job(job))
        self.client("wait", "lines")
        self.client("plot", "lines", "-o", "broker.png")
        np.testing.assert_array_equal(pixels.read(self.path("broker.png")), self.draw())
        self.assertEqual(self.answer["points"], 18 * 21)

    def test_a_trace_shows_stability_only_if_no_panel_is_damped(self):
        axis = {"from": 0, "to": 2, "count": 9}
        self.solve({"equations": "x'' + c*x' + (a + q*cos(2*t))*x = 0", "grid": {"q": axis, "a": axis, "c": [0, 1]}, "output": "trace"})
        for words, is_shown in ((), False), (("c=0",), True):
            self.draw(*words)
            self.assertEqual(self.answer["colours"] == "stability", is_shown)

    def test_a_carried_axis_is_drawn_whole_and_in_its_order(self):
        """The state at r = 0 depends on the direction, so the curves are loops."""
        job = {"equations": "x' = r + a*x - x^3", "start": {"x": -1}, "t": {"from": 0, "to": 20, "count": 21}, "carry": "r"}
        self.solve(job | {"grid": {"a": [1, 2], "r": [-2, 0, 2, 0, -2]}})
        x, y = self.find_curve(pixels.find_plot(self.draw("t=20", "--range", "-2:2")), COLOURS[0])
        middle = 4 * y[abs(x - (x.min() + x.max()) / 2) < 0.005] - 2
        np.testing.assert_allclose(abs(middle), 1, atol=0.05)
        self.assertLess(middle.min() * middle.max(), 0)
        self.solve(job | {"grid": {"a": [1, 2, 3], "r": [-2, 2]}})
        self.draw()
        self.assertEqual(self.answer["points"], 6)

    def test_a_phase_portrait(self):
        """The orbits are circles of the radius r."""
        times = {"from": 0, "to": "2*pi", "count": 200}
        self.solve({"equations": ["x' = y", "y' = -x"], "start": {"x": "r", "y": 0}, "t": times, "grid": {"r": [1, 2]}})
        plot = pixels.find_plot(self.draw("--x", "x", "--y", "y"))
        for colour, radius in zip(COLOURS, (1, 2), strict=False):
            x, y = self.find_curve(plot, colour)
            np.testing.assert_allclose(np.hypot(x - 0.5, y - 0.5) * 4 * 1.08, radius, atol=0.03)
        np.testing.assert_array_equal(self.draw("--x", "x"), self.draw("--x", "x", "-f", "y"))
        np.testing.assert_array_equal(self.draw("--x", "y", "--y", "t"), self.draw("-f", "y", "--transpose", "--kind", "curves"))

    def test_a_grid_of_starts_is_one_portrait(self):
        """Panels make the figure larger. Only an axis of the equations gets them."""
        job = {"equations": ["x' = y", "y' = -x - c*y"], "start": {"x": "a", "y": "b"}, "t": LINES["t"]}
        self.solve(job | {"grid": {"c": [0, 1], "a": [1, 2, 3, 4, 5], "b": [1, 2, 3, 4]}})
        single = self.draw("--x", "x", "--y", "y", "c=0", "a=1", "b=1").shape
        self.assertEqual(self.draw("--x", "x", "--y", "y", "c=0").shape, single)
        self.assertEqual(self.answer["points"], 20 * 21)
        self.assertGreater(self.draw("--x", "x", "--y", "y").shape[1], single[1])

    def test_parameters_as_x_and_y(self):
        self.solve(LINES | {"grid": {"k": [1, 2, 3], "c": [0, 4]}, "output": {"F": "x(1)", "x": "x"}})
        plot = pixels.find_plot(self.draw("--x", "c", "--range", "0:8"))
        for colour, k in zip(COLOURS, (1, 2, 3), strict=False):
            height = self.find_curve(plot, colour)[1]
            np.testing.assert_allclose([8 * height.min(), 8 * height.max()], [k, k + 4], atol=0.1)
        np.testing.assert_array_equal(self.draw("--x", "c", "--y", "k"), self.draw("--kind", "map", "--transpose"))
        for words, text in (
            ("--x z", "use one of: F, x, k, c"),
            ("--x t", "does not vary along t"),
            ("--x k k=1", "does not vary along k"),
            ("--x F --y x", "dimensions differ"),
            ("--y x -f F", "only one"),
            ("--x k --kind map", "only curves"),
        ):
            self.assertIn(text, self.client("plot", "out", *words.split(), code=2, broker=False).stderr)

    def test_a_decaying_tail_does_not_flatten_the_peak(self):
        for equation, scale in ("V' = (r - t)*V", "linear"), ("V' = r*V", "log"):
            self.solve({"equations": equation, "start": {"V": 1}, "t": {"from": 0, "to": 18, "count": 181}, "grid": {"r": [3, 4]}})
            self.draw()
            self.assertEqual(self.answer["scale"], scale)

    def test_a_power_law_gets_a_logarithmic_scale(self):
        for scale in "log", "linear":
            self.solve(LINES | {"c": 0, "grid": {"k": {"from": 0.01, "to": 100, "count": 30, "scale": scale}}, "output": "x(1)"})
            self.draw()
            self.assertEqual(self.answer["scale"], scale)

    def test_errors_that_are_not_estimated_are_explained(self):
        self.solve(LINES | {"c": 0, "t": 2000, "grid": {"k": [1, 2]}, "error_control": "statistical",
                            "output": {"top": "max(x)", "average": "mean(cos(x))"}})
        said = self.client("plot", "out", "-f", "top.error", "-f", "average.error", "-f", "top", broker=False).stderr
        self.assertRegex(said, "top.error is empty.*time averages")
        self.assertEqual(said.count("is empty"), 1)

    def test_a_value_with_an_infinite_error_is_set_apart(self):
        self.solve(LINES | {"c": 0, "grid": {"k": [1, 2, 3, 4, 5]}, "output": "x(1)"})
        error = np.load(self.path("out/F.error.npy"), mmap_mode="r+")
        error[3] = np.inf
        error.flush()
        k = 0.5 + 5 * self.find_curve(pixels.find_plot(self.draw()), COLOURS[0])[0]
        self.assertTrue(((k < 3.05) | (abs(k - 4) < 0.05) | (k > 4.95)).all())
        self.assertTrue((abs(k - 4) < 0.05).any())  # the cross

    def test_a_limited_point_without_errors_is_explained_and_set_apart(self):
        job = {"equations": "x'' + c*x' + sin(x) = 0.5", "start": {"x": 0, "x'": 0}, "t": 300,
               "tolerance": 1e-6, "error_control": "local", "grid": {"c": [0, 0.5, 0.75, 1]},
               "output": "count(x' < 0, t > 200)"}
        done = self.client("run", self.write_job(job), "-o", "out", "--full", broker=False)
        self.assertIn("may be completely wrong; cause", done.stdout + done.stderr)
        marked = self.draw()
        status = np.load(self.path("out/status.npy"), mmap_mode="r+")
        status[:] = 1
        status.flush()
        self.assertFalse(np.array_equal(self.draw(), marked))

    def test_statistical_errors_are_drawn_whole(self):
        """The bars are far longer than the differences between the values."""
        self.solve({"equations": "x' = cos(t)", "start": {"x": "c"}, "t": 400, "grid": {"c": [0, 1e-6, 2e-6]},
                    "output": {"F": "mean(x)", "G": "max(x)"}, "error_control": "statistical"})
        x, y = self.find_curve(pixels.find_plot(self.draw()), (169, 198, 227))
        np.testing.assert_allclose([y.min(), y.max()], [0.037, 0.963], atol=0.015)
        self.assertEqual(len(np.unique(np.floor(3 * x[y > 0.9]))), 3)
        self.draw("-f", "G")  # its errors are NaN
        self.assertAlmostEqual(self.answer["greatest"], 1, 4)

    def solve_population(self, k):
        self.solve({"equations": "x' = c*k", "start": {"x": 0}, "t": [0, 0.5, 1], "points": {"k": list(k)},
                    "grid": {"c": [1, 2]}, "output": {"x": "x", "y": "-x"}})

    def test_a_population_is_drawn_against_time(self):
        """Both outputs share one plot, in which the blue curves rise and the red ones fall."""
        for rows in 1, 30, 1001:
            self.solve_population([1] * rows)
            plot = pixels.find_plot(self.draw("--kind", "curves", "-f", "x", "-f", "y", "c=1"))
            for sign in 1, -1:
                curve = np.nonzero(sign * (plot[..., 2] - plot[..., 0]) > 60)
                self.assertLess(sign * np.corrcoef(curve)[0, 1], -0.999)
        for words, times in ((), 6), (("c=2",), 3), (("k",), 2), (("t=1", "c=1"), 1):
            self.draw(*words)
            self.assertEqual(self.answer["points"], rows * times)
        self.client("plot", "out", "k", "--kind", "band", code=2, broker=False)

    def test_a_population_is_drawn_against_a_grid_axis(self):
        for rows in 2, 30:
            self.solve_population([1] * rows)
            plot = pixels.find_plot(self.draw("--kind", "band", "t=1"))
            self.assertEqual(self.answer["points"], 2 * rows)
            self.assertLess(np.corrcoef(np.nonzero(plot[..., 2] - plot[..., 0] > 60))[0, 1], -0.999)

    def test_bands_are_percentiles(self):
        k = np.linspace(1, 0, 12) ** 2
        self.solve_population(k)
        red = pixels.find_plot(self.draw("--kind", "band", "--range", "0:1"))[::-1, :, 0]
        red = red[:, np.flatnonzero((red < 230).sum(axis=0) > 100)[-2]]  # at the last time
        for limit, levels in (230, (5, 95)), (180, (25, 75)), (100, (50, 50)):
            np.testing.assert_allclose(np.flatnonzero(red < limit)[[0, -1]] / red.size, np.percentile(k, levels), atol=0.012)

    def test_a_histogram(self):
        """The last point has no value, so the figure has a legend."""
        points, output = {"k": [1, 1, 1, 2, 3, 3, 9]}, "round(first(x > k))"
        self.solve({"equations": "x' = 1", "start": {"x": 0}, "t": 5, "points": points, "output": output})
        plot = pixels.find_plot(self.draw("--kind", "histogram"))
        areas = np.array([x.sum() for x in np.array_split(plot[..., 2] - plot[..., 0] > 60, 3, axis=1)])
        np.testing.assert_allclose(6 * areas / areas.sum(), [3, 1, 2], 0.02)

    def test_infinite_errors_are_marked(self):
        self.solve({**pixels.mathieu(), "output": {"F": "q"}})
        plain = pixels.find_plot(self.draw())
        error = np.load(self.path("out/F.error.npy"), mmap_mode="r+")
        error[: pixels.COUNT // 2] = np.inf
        error.flush()
        changed = (pixels.find_plot(self.draw()) != plain).any(axis=2)
        middle = changed.shape[1] // 2
        self.assertGreater(changed[:, :middle].mean(), 0.1)
        self.assertFalse(changed[:, middle + 1 :].any())

    def test_options_of_sections(self) -> None:
        """Both sections are 10^r at all times, and X - 100 has both signs."""
        outputs = {"X": "section(x, 1, 3)", "Y": "section(x - 100, 1, 3)", "T": "section(10^t, 1, 3)"}
        grid = {"r": {"from": 0, "to": 4, "count": 100}}
        self.solve({"equations": "x' = 0*x", "start": {"x": "10^r"}, "t": 5, "grid": grid, "output": outputs})
        for options in ("--log",), ("--log", "--transpose"), ("--log", "--range", "0.1:1e5"):
            plot = pixels.find_plot(self.draw(*options))
            self.assertLess(np.corrcoef(np.nonzero(plot[..., 2] - plot[..., 0] > 30))[0, 1], -0.999)
            self.assertEqual(self.answer["scale"], "log")
        for options, scale in (((), "linear"), (("-f", "Y", "--log"), "symlog"), (("r=2", "-f", "X", "--log"), "log")):
            self.draw(*options)
            self.assertEqual(self.answer["scale"], scale)
        self.assertFalse(np.array_equal(self.draw("r=2", "-f", "T"), self.draw("r=2", "-f", "T", "--log")))
        said = self.client("plot", "out", "--colours", "viridis", "--clabel", "X", broker=False).stderr
        self.assertRegex(said, "--colours has no effect.*\n.*--clabel has no effect")

    def test_failed_points_of_a_bifurcation_diagram(self) -> None:
        """The solution diverges at t = 1/r, so the last of the four points fails."""
        outputs = {"X": "section(x, 1, 3)", "never": "section(x, x < 0, 3)"}
        self.solve({"equations": "x' = r*x^2", "start": {"x": 1}, "t": 3, "grid": {"r": [0, 0.1, 0.2, 0.3]}, "output": outputs})
        self.assertFalse((self.draw("-f", "never") == (255, 0, 255)).all(axis=2).any())
        job = {"equations": "x' = r*x^2", "start": {"x": 1}, "t": 4, "grid": {"r": [0.3, 0, 0.1, 0.2]}, "output": outputs}
        self.client("run", self.write_job(job), "-o", "out", "--force", "--full", broker=False, code=3)
        for options, axis, band in (((), 0, [0.75, 1]), (("--transpose",), 1, [0, 0.25]), (("r=0.3",), 0, [0, 1])):
            image = self.draw(*options)
            is_magenta = (pixels.find_plot(image) == (255, 0, 255)).all(axis=2)
            marked = np.flatnonzero(is_magenta.all(axis=axis)) / is_magenta.shape[1 - axis]
            np.testing.assert_allclose(marked[[0, -1]], band, atol=0.01)
            self.assertGreater((image == (255, 0, 255)).all(axis=2).sum(), is_magenta.sum())  # the legend
            self.assertEqual(self.answer["points_failed"], 1)

    def test_an_event_that_never_occurs_is_no_failure(self):
        self.solve({**pixels.mathieu(), "t": 3, "output": {"F": "first(z > 2)"}})
        self.assertTrue(np.isnan(np.load(self.path("out/F.npy"))).any())
        self.draw()
        self.assertEqual(self.answer["points_failed"], 0)


if __name__ == "__main__":
    unittest.main()
