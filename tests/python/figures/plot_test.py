"""Chart.plot draws the figure of `hillsweep plot` and takes its options."""

import io
import json
import os
import pickle
import subprocess
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import matplotlib
import matplotlib.pyplot as plt
import numpy as np
import pixels

matplotlib.use("agg")


def render(ax):
    out = io.BytesIO()
    ax.figure.savefig(out, format="png")
    return pixels.read(out)


def crop(ax):
    image = render(ax)
    left, bottom, right, top = np.round(ax.bbox.extents).astype(int)
    return image[len(image) - top : len(image) - bottom, left:right]


def legend(ax):
    return [text.get_text() for text in ax.get_legend().get_texts()]


class Plot(unittest.TestCase):
    def setUp(self):
        self.addCleanup(plt.close, "all")
        self.chart = hs.solve(pixels.mathieu())

    def test_stable_is_light_and_unstable_is_dark(self):
        damped = hs.solve(pixels.mathieu("0.3"))
        for chart, outputs in (self.chart, ("stable", "mu", "trace")), (damped, ("stable", "mu")):
            for output in outputs:
                with self.subTest(output, damped=chart is damped):
                    ax = chart.plot(output, size="800x700")
                    self.assertGreaterEqual(pixels.contrast(crop(ax), chart["stable"]), 3)
                    signs = [" (\N{MINUS SIGN})", " (+)"] if output == "trace" else [""]
                    expected = ["stable", *(f"unstable{sign}" for sign in signs)]
                    self.assertEqual(legend(ax)[: len(expected)], expected)
                    self.assertEqual(len(ax.figure.axes), 1 if output == "stable" else 2)
        self.assertEqual(legend(damped.plot("trace")), ["stability boundary"])

    def test_a_large_even_map_is_an_image_that_looks_like_the_mesh(self):
        def solve(a):
            keys = {"start": {"x": 0}, "t": 1, "output": {"F": "x(1) + sqrt(b - 0.2)"}}
            return hs.solve("x' = a - b*x", a=a, b=np.linspace(0, 1, 300), **keys)

        chart = solve(np.linspace(9, 1, 400))
        for options in {}, {"log": True}, {"transpose": True}:
            with self.subTest(**options):
                image, mesh = chart.plot(**options), chart.plot(shading="flat", **options)
                self.assertEqual((len(image.images), len(mesh.images)), (2, 1))  # one for NaN
                self.assertEqual(image.axis(), mesh.axis())
                differs = abs(crop(image).astype(float) - crop(mesh)) > 0.05 * crop(mesh).max()
                self.assertLess(differs.mean(), 0.01)
        self.assertFalse(solve(np.linspace(1, 3, 400) ** 2).plot().images)

    def test_errors_have_a_logarithmic_scale(self):
        ax = self.chart.plot("mu.error")
        mesh, errors = ax.collections[0], self.chart.error["mu"]
        self.assertEqual(ax.figure.axes[1].get_ylabel(), "error of μ")
        self.assertIsInstance(mesh.norm, matplotlib.colors.AsinhNorm)  # some errors are 0
        np.testing.assert_allclose(mesh.get_array().ravel(), errors.T.ravel(), atol=1e-300)
        ax = self.chart.plot("mu.error", q=self.chart.axes["q"][9], log=False)
        self.assertEqual(ax.get_yscale(), "linear")
        np.testing.assert_array_equal(ax.lines[0].get_ydata(), errors[9])
        errors[0, 0] = np.inf
        mesh = self.chart.plot("mu.error").collections[0]
        self.assertEqual(tuple(mesh.to_rgba(mesh.get_array().ravel())[0]), mesh.cmap(1.0))
        self.assertNotIn("mu.error", self.chart)
        self.assertRaisesRegex(KeyError, "unknown output 'x'", self.chart.plot, "x.error")
        bare = hs.solve(pixels.mathieu(), errors=False)
        self.assertRaisesRegex(hs.JobError, "no stored errors", bare.plot, "mu.error")

    def test_the_trace_of_equations_decides_only_without_damping(self):
        grid = {"q": np.linspace(0, 2, 9), "a": np.linspace(0, 3, 9)}
        for c in 0, 0.3:
            chart = hs.solve("x'' + c*x' + (a + q*cos(2*t))*x = 0", c=c, output="trace", **grid)
            self.assertEqual("stable" in legend(chart.plot()), c == 0)

    def test_colours_are_those_of_the_command(self):
        chart = hs.solve(pixels.mathieu(), output={"mu": "mu", "trace": "trace", "F": "z(9)"})
        program = Path(os.environ["HILLSWEEP_BIN"], "hillsweep")
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "job.json").write_text(json.dumps(chart.job))
            run = {"cwd": folder, "check": True, "capture_output": True}
            subprocess.run([program, "run", "job.json", "--full"], **run)
            for output in chart:
                with self.subTest(output):
                    subprocess.run([program, "plot", "job", "-f", output], **run)
                    plots = pixels.find_plot(pixels.read(Path(folder, "chart.png")))
                    plots = plots, crop(chart.plot(output, size="960x720"))
                    at = (np.arange(pixels.COUNT) + 0.5) / pixels.COUNT
                    one, other = (
                        p[np.ix_(*((at * n).astype(int) for n in p.shape[:2]))] for p in plots
                    )
                    # The others lie under a boundary line.
                    self.assertGreater((abs(one - other).max(axis=2) <= 4).mean(), 0.9)

    def test_options_of_the_command(self):
        ax = self.chart.plot(
            "mu", title="T", xlabel="X", clabel="C", transpose=True, range=(0, 2), colours="cividis"
        )
        mesh, bar = ax.collections[0], ax.figure.axes[1]
        labels = ax.get_title(), ax.get_xlabel(), ax.get_ylabel(), bar.get_ylabel()
        self.assertEqual(labels, ("T", "X", "q", "C"))
        self.assertEqual((mesh.get_clim(), mesh.cmap.name), ((0, 2), "cividis"))
        self.assertGreater(ax.get_xlim()[1], 8)
        self.assertEqual(render(self.chart.plot(size="85x64mm")).shape[:2], (755, 1003))
        self.assertEqual(tuple(self.chart.plot(figsize=(3, 2)).figure.get_size_inches()), (3, 2))
        self.assertEqual(len(self.chart.plot("mu", boundaries=False).collections), 1)
        self.assertEqual(self.chart.plot("trace", q=3, log=True).get_yscale(), "asinh")
        pickle.dumps(self.chart.plot("trace").figure)

    def test_boundaries_are_solved_on_request(self):
        chart = hs.solve(pixels.mathieu(), output={"F": "z(9)"})
        self.assertIsNone(chart.plot().get_legend())
        points = np.concatenate(chart.plot(boundaries=True).collections[-1].get_segments())
        # b_1(1) and a_1(1): Abramowitz and Stegun, table 20.1
        for a in -0.110249, 1.859108:
            self.assertLess(np.hypot(*(points - [1, a]).T).min(), 0.01)

    def test_options_of_matplotlib(self):
        mesh = self.chart.plot("trace", cmap="magma", vmin=-2, vmax=2, alpha=0.5).collections[0]
        self.assertEqual((mesh.cmap.name, mesh.get_clim(), mesh.norm(1)), ("magma", (-2, 2), 0.75))
        norm = matplotlib.colors.PowerNorm(2)
        self.assertIs(self.chart.plot("mu", norm=norm).collections[0].norm, norm)
        render(self.chart.plot("mu", shading="gouraud"))
        self.assertEqual(self.chart.plot("mu", q=1, color="red").lines[0].get_color(), "red")

    def test_wrong_options(self):
        for options, kind, words in (
            ({"titel": "T"}, TypeError, "no option 'titel'"),
            ({"colours": "virdis"}, ValueError, "did you mean viridis?"),
            ({"range": (2, 1)}, ValueError, "low < high"),
            ({"size": "85mm"}, ValueError, "85x64mm"),
            ({"size": 5}, ValueError, "85x64mm"),
            ({"log": True, "linear": True}, ValueError, "cannot be combined"),
        ):
            with self.subTest(words), self.assertRaises(kind) as caught:
                self.chart.plot(**options)
            self.assertIn(words, str(caught.exception))

    def test_labels_are_typeset_and_never_cut(self):
        chart = hs.solve("z'' = -(size + phi0*cos(2*t))*z", phi0=[0, 1], size=[1, 2], output=["mu"])
        chart.job["name"] = r"$5 or $6, $\nonsense$"
        ax = chart.plot()
        self.assertEqual(ax.get_xlabel(), r"φ$_{\mathdefault{0}}$")
        self.assertEqual(ax.figure.axes[1].get_ylabel(), "μ")
        render(ax)
        self.assertEqual(chart.plot(size=2).get_ylabel(), "μ")  # an axis precedes an option
        long = "a label that is much wider than one column of a journal, " * 2
        labels = dict.fromkeys(("title", "xlabel", "ylabel", "clabel"), long)
        self.assertTrue(
            pixels.has_clear_edges(render(self.chart.plot("mu", size="85x64mm", **labels)))
        )

    def test_the_legend_is_visible_in_a_figure_without_layout(self):
        figure, ax = plt.subplots()
        extent = self.chart.plot(ax=ax).get_legend().get_window_extent()
        self.assertTrue(all(figure.bbox.contains(*corner) for corner in extent.corners()))

    def test_points_without_a_usable_value_are_marked(self):
        values, error = np.ones((4, 2)), np.zeros((4, 2), np.float32)
        status = np.ones((4, 2), np.uint8)
        error[0], values[2], values[3, 0], status[3, 0] = np.inf, np.nan, np.nan, 2
        axes = {"q": np.arange(4.0), "a": np.arange(2.0)}
        ax = hs.Chart({"F": values}, {"F": error}, status, axes, {}).plot()
        self.assertEqual(legend(ax), ["infinite error: 2", "no value: 2", "failed: 1"])
        marked, plain, *_ = (part[5:-5, 5:-5] for part in np.array_split(crop(ax), 4, axis=1))
        self.assertGreater(np.ptp(marked, axis=(0, 1)).min(), 100)
        self.assertEqual(np.ptp(plain, axis=(0, 1)).max(), 0)


if __name__ == "__main__":
    unittest.main()
