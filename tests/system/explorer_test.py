#!/usr/bin/python3
"""What the page of `hillsweep explore` draws, and how it responds.

HILLSWEEP_PAGE=all adds the slower tests, and runs them all in Firefox as well as in Chromium."""

import glob
import os
import shutil
import unittest
from pathlib import Path

import numpy as np
import pixels
from house import ROOT
from page_test import ALL, Page, example

SMALL = 420, 600  # a window with few pixels to solve
on_request = unittest.skipUnless(ALL, "on request: HILLSWEEP_PAGE=all")


class Drawing(Page):
    name = "chromium"

    def screenshot(self):
        self.solved()
        self.browser.run("await new Promise(requestAnimationFrame)")
        self.browser.picture(self.path("page.png"))
        return pixels.read(self.path("page.png"))

    def chart(self):
        """Return the pixels of the chart's canvas."""
        (left, top), (right, bottom) = self.place(0, 0), self.place(1, 1)
        return self.screenshot()[int(top) : int(bottom), int(left) : int(right)]

    def choose(self, output):
        self.browser.run(
            "const menu = document.getElementById('output');"
            f"menu.selectedIndex = [...menu.options].findIndex(o => o.text === '{output}');"
            "menu.onchange()"
        )

    def record_texts(self):
        """Collect in `texts` what is written on a canvas from now on, with its horizontal extent."""
        self.browser.run("""
            const pen = CanvasRenderingContext2D.prototype, fillText = pen.fillText;
            window.texts = [];
            pen.fillText = function(text, x, y, most) {
              const width = Math.min(this.measureText(text).width, most ?? Infinity);
              const start = x - width * {left: 0, center: 0.5, right: 1}[this.textAlign];
              const [left, right] = [start, start + width].map(
                at => this.getTransform().transformPoint({x: at}).x / this.canvas.width);
              texts.push({text, left, right});
              fillText.apply(this, arguments);
            }""")

    def test_stable_is_light_and_unstable_is_dark(self):
        job = pixels.mathieu()
        self.client("run", self.write_job(job), "-o", "out", "--full", broker=False)
        stable = np.load(self.path("out/stable.npy"))
        self.explore(job, 750, 750)
        edges = {}  # the page draws from the first value to the last, the command whole cells
        for name, axis in job["grid"].items():
            half = (axis["to"] - axis["from"]) / (axis["count"] - 1) / 2
            edges |= {f"{name}0": axis["from"] - half, f"{name}1": axis["to"] + half}
        self.browser.run(f"return hillsweep.show({edges})")
        self.record_texts()
        for output, label in ("mu", "μ"), ("trace", "trace"), ("stable", "unstable"):
            with self.subTest(output):
                self.choose(output)
                self.assertGreaterEqual(pixels.contrast(pixels.find_plot(self.chart()), stable), 3)
                written = {text["text"] for text in self.browser.run("return texts.splice(0)")}
                signs = [" (\N{MINUS SIGN})", " (+)"] if output == "trace" else [""]
                self.assertLessEqual({"stable", label, *(f"unstable{x}" for x in signs)}, written)
        self.assertIn("automatic (stability)", self.text("map"))

    def test_a_section_is_a_bifurcation_diagram(self):
        job = {
            "equations": "x'' = -x",
            "start": {"x": "r", "x'": 0},
            "t": 13,
            "grid": {"r": [0, 1]},
            "output": {"turns": "section(x, x*x' < 0, 6)"},  # r and -r in turn, after some padding
        }
        self.explore(job, *SMALL)
        plot = pixels.find_plot(self.chart())
        np.testing.assert_allclose(self.view(), (0, 1, -1.08, 1.08), atol=1e-3)
        height, width, _ = plot.shape
        rows, columns = np.nonzero(plot[..., 2] - plot[..., 0] > 60)
        drawn = 1.08 * (1 - 2 * (rows + 0.5) / height)
        np.testing.assert_allclose(abs(drawn), (columns + 0.5) / width, atol=0.04)
        self.assertGreater(min(len(set(columns[drawn > 0])), len(set(columns[drawn < 0]))), 0.9 * width)

    def test_a_phase_portrait(self):
        job = {"equations": ["y' = 1", "z'' = -k*z"], "start": {"y": 0, "z": 1, "z'": 0}, "t": 200, "output": "z(7)"}
        self.explore(job | {"grid": {"k": [4, 5]}}, 420, 800)
        label = "document.querySelector('#below canvas').ariaLabel"
        self.wait_for(f"{label}.startsWith('z over time')")
        for menu, name in ("variable", "z'"), ("against", "z"):
            self.browser.run(f'const m = document.getElementById("{menu}"); m.value = "{name}"; m.onchange()')
        self.wait_for(f"""{label}.startsWith("z' against z")""")
        top = int(self.place(0, 1)[1])
        plot = pixels.find_plot(self.screenshot()[top : top + 280])
        y, x = np.nonzero(plot[..., 2] - plot[..., 0] > 100)
        radii = np.hypot(*(2 * (v - v.min()) / np.ptp(v) - 1 for v in (x, y)))
        np.testing.assert_allclose(radii, 1, atol=0.04)

    def test_one_parameter_gives_a_curve_or_a_series(self):
        job = {
            "equations": "z'' = -Om^2*z",
            "start": {"z": 1, "z'": 0},
            "t": {"from": 0, "to": 2, "count": 5},
            "grid": {"Om": {"from": 0, "to": 3, "count": 10}},
            "output": {"end": "z(2)", "z": "z"},
        }
        self.explore(job, *SMALL)
        plot = pixels.find_plot(self.chart())
        np.testing.assert_allclose(self.view(), (0, 3, -1.08, 1.08), atol=1e-3)
        height, width, _ = plot.shape
        rows, columns = np.nonzero(plot[..., 2] - plot[..., 0] > 100)  # the blue line
        self.assertGreaterEqual(len(set(columns)), width - 1)  # the crosshair covers one column
        drawn = 1.08 * (1 - 2 * (rows + 0.5) / height)
        np.testing.assert_allclose(drawn, np.cos(2 * 3 * (columns + 0.5) / width), atol=0.04)

        self.choose("z")
        plot = pixels.find_plot(self.chart())
        self.assertEqual(self.view(), (0, 3, 0, 2))
        z = np.cos(np.outer(np.linspace(2, 0, height), np.linspace(0, 3, width)))
        is_red = plot[..., 0] > plot[..., 2]
        np.testing.assert_array_equal(is_red[abs(z) > 0.1], z[abs(z) > 0.1] > 0)
        self.wait_for("document.getElementById('values').rows.length === 4")
        rows = self.browser.run(
            "return [...document.getElementById('values').rows]"
            ".map(row => [row.cells[0].textContent, row.cells[1].firstChild.textContent])"
        )
        point = {name: float(value.replace("\N{MINUS SIGN}", "-")) for name, value in rows}
        self.assertAlmostEqual(point["z"], np.cos(point["Om"] * point["t"]), 2)
        self.browser.run("return hillsweep.show({a0: -1, a1: 0.5})")
        self.assertEqual(self.view(), (0, 3, 0, 1.5))
        self.assertEqual(self.browser.run("return hillsweep.job()")["t"], job["t"])

    def test_the_equations_of_a_system_are_edited(self):
        job = {
            "equations": ["x' = a*y", "y' = -q*x"],
            "start": {"x": 1, "y": 0},
            "t": 2,
            "grid": {"a": {"from": 1, "to": 2, "count": 4}, "q": {"from": 3, "to": 5, "count": 4}},
            "output": {"F": "x(2)"},
        }
        self.explore(job, *SMALL)
        self.assertEqual(self.view(), (1, 2, 3, 5))  # the axes keep their order
        self.wait_for("document.querySelector('[aria-label^=\"x over time\"]')")
        self.assertAlmostEqual(self.browser.run("return hillsweep.at({a: 1, q: 4})")["F"]["value"], np.cos(4), 7)
        self.write_formula("equations[1]", "y' = -q*x*")
        self.wait_for("document.getElementById('equations[1]').ariaInvalid === 'true'")
        self.write_formula("equations[1]", "y' = -q*x/4")
        self.wait_for("location.hash.includes('x%2F4') || location.hash.includes('x/4')")
        self.assertAlmostEqual(self.browser.run("return hillsweep.at({a: 1, q: 4})")["F"]["value"], np.cos(2), 7)

    @on_request
    def test_a_new_name_gets_a_slider(self):
        self.explore(pixels.mathieu(), *SMALL)
        for formula, name in ("-2*k*cos(2*t)", "k"), ("-2*amp*cos(2*t)", "amp"):
            self.write_formula("equations[0]", f"z'' + (a + q*({formula}))*z = 0")
            self.wait_for(f"location.hash.includes('let.{name}=1') && location.hash.includes('cos')")
        self.assertEqual(self.browser.run("return hillsweep.job()")["let"], {"amp": 1})
        self.write_formula("equations[0]", "z'' + (a - 2*A*q*cos(2*t))*z = 0")  # may be a misspelling of a
        self.wait_for("document.getElementById('add').offsetParent && add.innerText.endsWith(' A')")
        self.browser.run("add.click(); document.querySelector('input[aria-label=A]').focus()")
        self.browser.press("End")
        self.wait_for("location.hash.includes('let.A=2')")
        mark = self.browser.run("return location.hash")
        self.browser.open("about:blank")
        self.explore(pixels.mathieu(), *SMALL, mark)
        self.assertEqual(self.browser.run("return hillsweep.job()")["let"], {"A": 2})

    def test_on_a_phone(self):
        """The tapped point's value is on the chart, and no label is cut."""
        job = {**pixels.mathieu(), "t": 3, "output": {"a_rather_long_name": "-1e4*z(3)"}}
        self.explore(job, 360, 640)
        self.record_texts()
        self.browser.drag(self.place(0.7, 0.75))
        self.wait_for("['a_rather_long_name = ', 'at q'].every(s => texts.some(t => t.text.startsWith(s)))")
        for text in self.browser.run("return texts"):
            self.assertTrue(0 <= text["left"] <= text["right"] <= 1, text)

    def test_a_percent_sign_in_the_file_name(self):
        self.explore(pixels.mathieu(), *SMALL)
        shutil.copy(self.path("job.html"), self.path("100%.html"))
        self.browser.open(f"file://{self.path('100%.html')}", *SMALL)
        self.solved()
        self.assertEqual(self.text("name"), "100%")

    def test_a_policy_that_forbids_webassembly_is_reported(self):
        """A second policy restricts the page as that of a host page restricts its frame."""
        self.explore(pixels.mathieu(), *SMALL)
        tag = '<meta http-equiv="Content-Security-Policy"'
        policy = f"""{tag} content="script-src 'unsafe-inline' blob:">"""
        page = Path(self.path("job.html")).read_text()
        Path(self.path("strict.html")).write_text(page.replace(tag, policy + tag, 1))
        self.browser.open(f"file://{self.path('strict.html')}", *SMALL)
        self.browser.run("await hillsweep.ready.catch(() => {})")
        shown = self.browser.run("return document.body.innerText")
        self.assertRegex(shown, "The solver cannot start: .*WebAssembly")

    @on_request
    def test_slow_chaos_is_busy_and_marked(self):
        job = {
            "equations": "z'' + 0.2*z' + sin(z) = F*cos(Om*t)",
            "start": {"z": 0, "z'": 0},
            "t": 400,
            "grid": {"Om": [0.3, 0.7], "F": [1, 2]},
            "output": {"z": "z(400)"},
            "tolerance": 1e-3,
        }
        self.explore(pixels.mathieu(), *SMALL)
        self.wait_for("document.getElementById('busy').hidden")
        self.client("explore", self.write_job(job), "-o", "chaos.html", "--no-open", broker=False)
        self.browser.open(f"file://{self.path('chaos.html')}", *SMALL)
        self.addCleanup(self.browser.open, "about:blank")
        self.record_texts()
        self.wait_for("texts.some(t => t.text === 'infinite error')")
        self.assertFalse(self.browser.run("return document.getElementById('busy').hidden"))

    def test_an_equilibrium_needs_no_time_span(self):
        self.explore(example("../searches/hopf"), *SMALL)
        self.wait_for("document.getElementById('busy').hidden && values.rows.length > 1")
        self.assertEqual(self.text("say"), "")

    def test_every_example_has_a_page(self):
        """With HILLSWEEP_PAGE=all, each page is also opened until its first chart appears."""
        self.explore(example("resonance"), *SMALL)
        self.addCleanup(self.browser.open, "about:blank")
        refusals = {"hysteresis": '"carry"', "epidemic_sizes": "with noise", "gene_switch": "with noise",
                    "firing_rate": "with noise", "stochastic_resonance": "with noise", "junction_hysteresis": '"carry"'}
        for path in glob.glob(f"{ROOT}/client/examples/**/*.json", recursive=True):
            name = os.path.basename(path) + ".html"
            if reason := refusals.get(name.partition(".")[0]):
                self.assertIn(reason, self.client("explore", path, "--no-open", broker=False, code=8).stderr)
                continue
            with self.subTest(name):
                self.client("explore", path, "-o", name, "--no-open", broker=False)
                with open(self.path(name), "rb") as f:
                    self.assertIn(b'id="module">H4sI', f.read())  # gzip's header in Base64
                if ALL:
                    self.browser.open(f"file://{self.path(name)}", *SMALL)
                    self.wait_for("(await hillsweep.clock()).first > 0 && values.rows.length > 1")
                    self.assertEqual(self.text("say"), "")


@on_request
class DrawingInFirefox(Drawing):
    name = "firefox"


if __name__ == "__main__":
    unittest.main()
