#!/usr/bin/env python3
"""What the page of `hillsweep explore` draws, and how it responds.

HILLSWEEP_PAGE=all adds the slower tests, and runs them all in Firefox as well as in Chromium."""

import glob
import json
import os
import random
import re
import shutil
import subprocess
import unittest
from pathlib import Path
from urllib.parse import urlencode

import numpy as np
import pixels
from house import ROOT
from page_test import ALL, SMALL, Page, example

on_request = unittest.skipUnless(ALL, "on request: HILLSWEEP_PAGE=all")
TINY = 320, 480
UNIT = {"from": 0, "to": 1, "count": 30}
DECAY = {"equations": "x' = a - b*x", "start": {"x": 0}, "t": 1, "grid": {"a": UNIT, "b": UNIT}, "output": {"F": "x(1)"}}


def read_number(text):
    """Read a number as the page writes it, with or without a power of ten."""
    text = text.removeprefix("± ").replace("\N{MULTIPLICATION SIGN}10", "e").replace("10⁻", "1e⁻")
    return float(text.translate(str.maketrans("⁻⁰¹²³⁴⁵⁶⁷⁸⁹", "-0123456789")))


class Screen(Page):
    """Ways to look at the page."""

    def screenshot(self):
        self.solved()
        self.browser.run("await new Promise(requestAnimationFrame)")
        self.browser.picture(self.path("page.png"))
        return pixels.read(self.path("page.png"))

    def chart(self):
        """Return the pixels of the chart's canvas."""
        (left, top), (right, bottom) = self.place(0, 0), self.place(1, 1)
        return self.screenshot()[int(top) : int(bottom), int(left) : int(right)]

    def choose(self, value, menu="output"):
        self.browser.run(f'const m = document.getElementById("{menu}"); m.value = "{value}"; m.onchange()')
        self.solved()

    def value(self, element):
        return self.browser.run(f"return document.getElementById(\"{element}\").value")

    def field(self, path):
        return self.value(f"field.{path}")

    def table(self):
        """Return the texts of the value and of the error in each row, by its name."""
        self.solved()
        rows = "[...values.rows].map(({cells: [name, cell]}) => [name, ...cell.children].map(x => x.textContent))"
        return {name: rest for name, *rest in self.browser.run(f"return {rows}")}

    def share(self, button):
        """Press a button that copies or saves, and return the page's reply."""
        return self.browser.run(f"""
            say.textContent = "";
            const said = new Promise(done => new MutationObserver(() => {{
              if (!say.textContent.startsWith("waiting")) done(say.textContent);
            }}).observe(say, {{childList: true}}));
            document.getElementById("{button}").click();
            return said""")

    def redraw(self):
        """Return the texts on the canvas of the chart."""
        self.record_texts()
        self.browser.run("return hillsweep.show({})")
        self.solved()
        return self.browser.run("return texts")

    def record_texts(self):
        """Collect in `texts` what is written on a canvas from now on, with its horizontal extent."""
        self.browser.run("""
            const pen = CanvasRenderingContext2D.prototype, fillText = window.fillText ??= pen.fillText;
            window.texts = [];
            pen.fillText = function(text, x, y, most) {
              const width = Math.min(this.measureText(text).width, most ?? Infinity);
              const start = x - width * {left: 0, center: 0.5, right: 1}[this.textAlign];
              const [left, right] = [start, start + width].map(
                at => this.getTransform().transformPoint({x: at}).x / this.canvas.width);
              texts.push({text, left, right, squeezed: width < this.measureText(text).width || this.getTransform().a < 1});
              fillText.apply(this, arguments);
            }""")


class Drawing(Screen):
    name = "chromium"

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
        self.explore(job)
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
            self.choose(name, menu)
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
        self.explore(job)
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
        point = {name: read_number(value) for name, (value, _) in self.table().items()}
        self.assertAlmostEqual(point["z"], np.cos(point["Om"] * point["t"]), 8)
        self.browser.run("return hillsweep.show({a0: -1, a1: 0.5})")
        self.assertEqual(self.view(), (0, 3, 0, 1.5))
        np.testing.assert_allclose(self.job()["t"], [*np.linspace(0, 1.5, 100), 2], atol=1e-6)

    def test_the_equations_of_a_system_are_edited(self):
        job = {
            "equations": ["x' = a*y", "y' = -q*x"],
            "start": {"x": 1, "y": 0},
            "t": 2,
            "grid": {"a": {"from": 1, "to": 2, "count": 4}, "q": {"from": 3, "to": 5, "count": 4}},
            "output": {"F": "x(2)"},
        }
        self.explore(job)
        self.assertEqual(self.view(), (1, 2, 3, 5))  # the axes keep their order
        self.wait_for("document.querySelector('[aria-label^=\"x over time\"]')")
        self.assertAlmostEqual(self.browser.run("return hillsweep.at({a: 1, q: 4})")["F"]["value"], np.cos(4), 7)
        self.write_formula("equations[1]", "y' = -q*x*")
        self.wait_for("document.getElementById('field.equations[1]').ariaInvalid === 'true'")
        self.write_formula("equations[1]", "y' = -q*x/4")
        self.assertAlmostEqual(self.browser.run("return hillsweep.at({a: 1, q: 4})")["F"]["value"], np.cos(2), 7)

    def test_on_a_phone(self):
        """The tapped point's value is on the chart, and no label is cut."""
        job = {**pixels.mathieu(), "t": 3, "output": {"a_rather_long_name": "-1e4*z(3)"}}
        self.explore(job, 360, 640)
        self.record_texts()
        self.browser.drag(self.place(0.7, 0.75))
        self.wait_for("['a_rather_long_name = ', 'at q'].every(s => texts.some(t => t.text.startsWith(s)))")
        for text in self.browser.run("return texts"):
            self.assertTrue(0 <= text["left"] <= text["right"] <= 1, text)
        self.assertEqual(self.browser.run("return getComputedStyle(fields.querySelector('textarea')).fontSize"), "16px")

    def test_a_percent_sign_in_the_file_name(self):
        self.explore(pixels.mathieu())
        shutil.copy(self.path("job.html"), self.path("100%.html"))
        self.browser.open(f"file://{self.path('100%.html')}", *SMALL)
        self.solved()
        self.assertEqual(self.text("name"), "100%")

    def test_a_policy_that_forbids_webassembly_is_reported(self):
        """A second policy restricts the page as that of a host page restricts its frame."""
        self.explore(pixels.mathieu())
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
        self.explore(pixels.mathieu())
        self.wait_for("document.getElementById('busy').hidden")
        self.client("explore", self.write_job(job), "-o", "chaos.html", "--no-open", broker=False)
        self.browser.open(f"file://{self.path('chaos.html')}", *SMALL)
        self.addCleanup(self.browser.open, "about:blank")
        self.record_texts()
        self.wait_for("texts.some(t => t.text === 'infinite error')")
        self.assertFalse(self.browser.run("return document.getElementById('busy').hidden"))

    def test_an_equilibrium_needs_no_time_span(self):
        self.explore(example("../searches/hopf"))
        self.assertEqual((list(self.table()), self.text("cause")), (["\N{GREEK SMALL LETTER SIGMA}", "r"], ""))
        self.assertEqual([x for x in ("below", "solution", "look", "line") if self.is_visible(x)], [])

    def test_every_example_has_a_page(self):
        """With HILLSWEEP_PAGE=all, each page is also opened until its first chart appears."""
        self.explore(example("resonance"))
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
                    self.assertEqual(self.text("notice"), "")
                    self.assertIn("=", self.browser.run("return fields.querySelector('textarea').value"))


class Truth(Screen):
    """All that the page shows belongs to one job and one point."""

    name = "chromium"

    def test_labels_have_a_legend(self):
        self.explore(DECAY | {"index": {"j": 3}, "output": {"n": "argmin(abs(x(1) - j/2), j)"}})
        self.solved()
        self.record_texts()
        self.click("home")
        self.solved()
        texts = {text["text"] for text in self.browser.run("return texts")}
        self.assertLessEqual({"n = 1", "n = 2"}, texts)

    def test_the_colour_bar_follows_the_view(self):
        self.explore(DECAY | {"output": {"F": "1 - x(1)"}}, mark="#q=0:0.01")
        np.testing.assert_allclose(self.solved()["bar"], (0.99, 1), atol=1e-4)
        self.click("home")  # the largest value stays
        np.testing.assert_allclose(self.solved()["bar"], (0, 1), atol=0.01)
        _, counts = np.unique(pixels.find_plot(self.chart()).reshape(-1, 3), axis=0, return_counts=True)
        self.assertLess(counts.max(), 0.05 * counts.sum())

    def test_a_new_name_needs_a_value_and_keeps_it(self):
        self.explore(DECAY)
        valid = self.table()
        self.write_formula("equations", "x' = a - g*b*x")
        for _ in range(2):  # also once it has a field
            self.assertIn('unknown name "g"', self.text("wrong"))
            self.assertEqual((self.table(), self.text("notice")), (valid, "showing the last valid job"))
            self.click("remedy")
        self.assertIn("has a mistake", self.share("copy-job"))
        self.browser.press(*"0.15")
        self.write_formula("equations", "x' = a - gb*x")
        self.write_formula("equations", "x' = a - g*b*x")
        self.assertEqual((self.job()["let"], self.text("notice")), ({"g": 0.15}, ""))
        self.write_formula("equations", DECAY["equations"])
        self.assertNotIn("let", self.job())

    @on_request
    def test_edits_in_quick_succession_all_count(self):
        self.explore(DECAY)
        self.browser.run("""
            for (const [id, value] of [["field.equations", "x' = a + b*x"], ["field.start.x", "2"]])
              Object.assign(document.getElementById(id), {value}).dispatchEvent(new Event("input"))""")
        self.assertEqual([self.job()[key] for key in ("equations", "start")], ["x' = a + b*x", {"x": 2}])

    @on_request
    def test_the_verdict_is_that_of_the_solver(self):
        job = pixels.mathieu() | {"period": "pi", "output": ["mu"]}
        for point, verdict in ("0.5:1", "unstable"), ("0.5:2.5", "stable"):
            self.explore(job, mark=f"#point={point}")
            self.assertEqual(self.text("verdict").partition(":")[0], verdict)
        self.write_formula("equations", "z'' + 0.2*z' + (a - 2*q*cos(2*t)) = 0")
        self.assertRegex(self.text("verdict"), "^undecided")
        self.assertIn("undecided", [text["text"] for text in self.redraw()])

    @on_request
    def test_the_line_goes_through_a_pinned_point(self):
        self.explore(DECAY)
        self.click("scan")
        self.browser.drag(self.place(0.3, 0.3))
        a, b = (read_number(self.table()[name][0]) for name in "ab")
        self.assertAlmostEqual(float(self.value("slope")), b / a, 3)
        label = self.browser.run("return document.querySelector('#below canvas').ariaLabel")
        self.assertEqual(label, f"F along b = {self.value('slope')} a")

    def check_missing(self, job, legend, cause):
        """The point a = 0.9 has no value, with two axes and with one, and for the reason that `run` gives."""
        stored = self.write_job(job | {"grid": {"a": [0.9], "b": [0.5]}}, "point.json")
        said = self.client("run", stored, "--full", "--force", "-o", "point", code=None, broker=False).stderr
        for grid in {"b": UNIT}, {"b": [0.5]}:
            self.explore(job | {"grid": {"a": UNIT} | grid}, *TINY, "#point=0.9:0.5")
            self.assertEqual(self.table()["F"], [legend, ""])
            self.assertIn(cause, self.text("cause"))
            self.assertIn(legend, [text["text"] for text in self.redraw()])
            colour = (255, 0, 255) if legend == "failed" else (228, 228, 228)
            self.assertGreater((self.chart() == colour).all(axis=2).mean(), 0.03)
        return said

    @on_request
    def test_a_failed_point_has_its_cause(self):
        cause = "beyond t = "
        job = DECAY | {"equations": "x' = 2*a*x^2 - b*x", "start": {"x": 1}, "tolerance": 1e-3}
        said = self.check_missing(job, "failed", cause)
        self.assertIn(self.text("cause").removeprefix("F: ").partition(" at a")[0], said)

    @on_request
    def test_a_point_without_a_solution_has_its_cause(self):
        job = {"equations": "x' = b - a - x^2", "start": {"x": 1}, "steady": True, "output": {"F": "x(0)"}}
        cause = "oscillates"
        self.assertIn(cause, self.check_missing(job, "no value", cause))

    @on_request
    def test_a_condition_that_never_holds(self):
        self.check_missing(DECAY | {"output": {"F": "first(x > a^2 + 0.1)"}}, "no value", "F: the condition never holds")

    @on_request
    def test_an_unstable_branch_is_dashed(self):
        self.explore(example("../searches/budworm"))
        plot = pixels.find_plot(self.chart())
        is_drawn = (plot[..., 2] - plot[..., 0] > 60).any(axis=0)
        population = np.linspace(0.1, 8.5, len(is_drawn))
        self.assertLess(is_drawn[(population > 1.3) & (population < 4.5)].mean(), 0.8)
        self.assertGreater(is_drawn[population > 5].mean(), 0.97)

    @on_request
    def test_sliders_follow_their_axes(self):
        axes = {
            "d": ({"from": 1, "to": 0, "count": 3}, [1, 0.5, 0]),
            "k": ({"from": 1e-4, "to": 1, "count": 3, "scale": "log"}, [1e-4, 0.01, 1]),
            "ph": ({"from": 0, "to": "2*pi", "count": 3}, [0, np.pi, 2 * np.pi]),
            "l": ([1000.1, 1000.3, 1000.2], [1000.1, 1000.3, 1000.2]),
        }
        grid = {"a": UNIT} | {name: axis for name, (axis, _) in axes.items()} | {"b": UNIT}
        self.explore(DECAY | {"equations": "x' = a - b*x + d + k*l + ph", "grid": grid}, *TINY)
        for name, (_, values) in axes.items():
            self.browser.run(f"document.querySelector('input[aria-label={name}]').focus()")
            for value in values:
                self.assertEqual((self.job()["let"][name], float(self.field(f"grid.{name}"))), (value, value))
                self.browser.press("ArrowRight")
        self.write_formula("grid.d", "0.6")
        self.assertEqual(self.browser.run("return document.querySelector('input[aria-label=d]').value"), "1")

    @on_request
    def test_whole_numbers_stay_whole(self):
        job = {
            "index": {"j": "N"},
            "equations": "u[j]' = m - c*a*u[j]^n",
            "let": {"N": 3, "n": 2, "c": 40, "m": 1},
            "start": {"u[j]": 1},
            "grid": {"a": UNIT},
            "output": {"F": "u[0](1)"},
        }
        self.explore(job)
        for name in job["let"]:
            self.slide(name, "ArrowRight")
        self.assertEqual(self.job()["let"], {"N": 4, "n": 3, "c": 41, "m": 1.01})
        self.write_formula("let.m", "1.5")
        self.slide("m", "ArrowRight")
        self.write_formula("start.u[j]", "0.5")
        self.assertEqual((self.job()["let"]["m"], self.job()["start"]), (1.51, {"u[j]": 0.5}))

    @on_request
    def test_a_digit_in_a_name_is_no_number(self):
        self.explore(DECAY | {"equations": "θ1' = a - b*θ1^3", "start": {"θ1": 0}, "output": "θ1(1)"})
        self.slide("the number under the cursor", "ArrowLeft")
        self.assertEqual(self.job()["equations"], "θ1' = a - b*θ1^2")

    @on_request
    def test_copied_commands_have_their_own_folders(self):
        self.explore(DECAY)
        for view in {"q1": 0.5}, {"q1": 0.25}, {}:
            command = self.browser.run(f"await hillsweep.show({view}); return hillsweep.command()")
            done = subprocess.run(["sh", "-c", command], env=self.env, cwd=self.folder, capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(sorted(np.load(x)[-1] for x in glob.glob(self.path("chart-*/a.npy"))), [0.25, 0.5])

    @on_request
    def test_the_buttons_take_what_has_just_been_typed(self):
        self.explore(DECAY)
        self.browser.run("""
            navigator.clipboard.writeText = async text => { window.copied = text; };
            HTMLAnchorElement.prototype.click = () => {};
            Object.assign(document.getElementById("field.start.x"), {value: "2"}).dispatchEvent(new Event("input"))""")
        self.assertEqual(self.share("copy-job"), "job copied")
        self.assertEqual(self.browser.run("return JSON.parse(copied).start"), {"x": 2})
        self.record_texts()
        self.assertEqual(self.share("save-picture"), "saved as chart.png")
        self.assertIn("x' = a - b*x,  initial x = 2,  t = 1", [text["text"] for text in self.browser.run("return texts")])

    @on_request
    def test_values_and_labels_stay_legible(self):
        self.explore(DECAY, mark="#q=0.5:0.500001&a=0.7:0.700001")
        for text in self.redraw():
            self.assertTrue(0 <= text["left"] <= text["right"] <= 1 and not text["squeezed"], text)
        self.client("explore", f"{ROOT}/client/examples/systems/helicopter.json", "-o", "long.html", "--no-open", broker=False)
        self.browser.open(f"file://{self.path('long.html')}", 1280, 800)
        self.addCleanup(self.browser.open, "about:blank")
        self.assertLess(self.browser.run("await hillsweep.ready; return point.getBoundingClientRect().bottom"), 800)

    @on_request
    def test_the_digits_agree_with_the_error(self):
        self.explore(DECAY | {"output": {"F": "x(1) + 1.2345678901234567"}}, *TINY, "#point=0.5:0")
        self.assertEqual(self.table()["F"], ["1.734567890123", "± 10⁻¹²"])
        job = example("../systems/impact") | {"grid": {"Ω": [3.07, 3.09]}, "output": {"N": "count(impact)"}}
        self.client("explore", self.write_job(job), "-o", "chaos.html", "--no-open", broker=False)
        self.browser.open(f"file://{self.path('chaos.html')}#point=3.08", *TINY)
        self.addCleanup(self.browser.open, "about:blank")
        count = self.browser.run("return hillsweep.at({Ω: 3.08})")["N"]["value"]
        self.assertEqual(self.text("values"), f"Ω3.08 N{count:.0f} infinite error")

    @on_request
    def test_a_list_of_powers_is_logarithmic(self):
        self.explore(DECAY | {"grid": {"a": [0.5], "b": [10, 1, 0.1, 0.01]}})
        self.browser.run("return hillsweep.show({q1: 1})")
        self.assertEqual(self.job()["grid"], {"b": {"from": 0.01, "to": 1, "count": 100, "scale": "log"}})

    @on_request
    def test_an_axis_of_whole_numbers_stays_whole(self):
        """A negative x has no fractional power."""
        self.explore(DECAY | {"equations": "x' = -1 - a*x^n", "grid": {"n": [1, 3, 5], "a": UNIT}}, *TINY)
        self.slide("n", "ArrowRight")
        self.assertEqual([self.job()[key] for key in ("let", "grid")], [{"n": 3}, {"a": UNIT}])
        self.assertNotIn("failed", [text["text"] for text in self.redraw()])
        self.check_point(self.job())

    @on_request
    def test_the_order_of_an_equation_can_change(self):
        self.explore(DECAY, *TINY)
        self.write_formula("equations", "x'' = a - b*x")
        self.click("remedy")
        self.browser.press("2")
        self.assertEqual(self.job()["start"], {"x": 0, "x'": 2})
        self.write_formula("equations", DECAY["equations"])
        self.write_formula("start.x'", "")
        self.assertEqual(self.job()["start"], {"x": 0})

    @on_request
    def test_a_solution_is_drawn_until_it_stops(self):
        job = DECAY | {"t": 1e4, "events": {"full": {"when": "x > 1", "stop": True}}, "output": {"F": "end"}}
        self.explore(job | {"grid": {"a": [0.4, 0.6], "b": [0]}}, *TINY, "#point=0.5")
        for tail, first in ("1", 0), ("0.5", 1):
            self.choose(tail, "tail")
            words = self.browser.run("return document.querySelector('#below canvas').ariaLabel").split()
            np.testing.assert_allclose([float(words[-3]), float(words[-1])], [first, 2], rtol=0.03)

    @on_request
    def test_a_narrow_axis_has_two_labels(self):
        self.explore(DECAY | {"grid": {"a": [1500, 9500], "b": [1]}, "output": {"F": "x(1)/a"}}, 390, 480)
        self.assertLessEqual({"4000", "6000"}, {text["text"] for text in self.redraw()})

    @on_request
    def test_an_axis_that_only_another_output_reads(self):
        job = DECAY | {"equations": "x' = a", "let": {"cost": "b*x"}, "output": {"F": "x(1)", "G": "cost(1)"}}
        self.explore(job, *TINY)
        self.assertEqual(self.text("notice"), "")
        self.check_point(self.job())
        self.check_bar(self.job())

    # ---- a random sequence of actions

    def look(self):
        """Return all that a reload must keep."""
        controls = "[...document.querySelectorAll('select, textarea, #slope')].map(x => x.value)"
        return self.view(), self.table(), self.browser.run(f"return {controls}")

    def act(self, action, rng, typed):
        """Do an action. `typed` has the texts that the fields should then have."""
        place = [self.place(rng.uniform(0.25, 0.7), rng.uniform(0.15, 0.7)) for _ in range(2)]
        if action in ("edit", "mistake"):
            path = rng.choice(list(EDITS))
            typed[path] = rng.choice(EDITS[path]) + (rng.choice(["*", "+ unknown", ")"]) if action == "mistake" else "")
            self.write_formula(path, typed[path])
        elif action == "slide":
            self.slide(rng.choice("cd"), *rng.choices(["ArrowLeft", "ArrowRight", "Home", "End"], k=2))
            typed |= {path: self.field(path) for path in ("let.c", "grid.d")}
        elif action == "zoom":
            self.browser.wheel(*place[0], rng.choice([-400, -200, 100]))
        elif action == "box":
            self.browser.drag(*place, held="Shift")
        elif action == "pin":
            self.browser.drag(place[0])
        elif action == "output":
            self.choose(rng.choice(["F", "x"]))
        elif action == "reload":
            self.browser.drag(place[0])  # only a pinned point is kept
            self.choose(rng.choice(["1", "0.5"]), "tail")
            before, url = self.look(), self.browser.run("return location.href")
            self.browser.open("about:blank")
            self.browser.open(url, *SMALL)
            if "point=" in url:
                self.assertEqual(self.look(), before)
        else:
            self.click(action)

    def solve(self, job):
        self.client("run", self.write_job(job, "copied.json"), "-o", "copied", "--force", "--full", broker=False)
        return lambda name: np.load(self.path(f"copied/{name}.npy"))

    def check_point(self, job):
        """The shown values are those of `run` at the shown coordinates, in all the digits that are shown."""
        table = self.table()
        t = {"t": sorted({0, read_number(table["t"][0]), 2})} if "t" in table else {}
        stored = self.solve(job | t | {"grid": {name: [read_number(table[name][0])] for name in job["grid"]}})
        for name in job["output"]:
            at = t["t"].index(read_number(table["t"][0])) if t and name == "x" else -1
            value, error = table[name][0], table[name][1].partition(",")[0].replace("exact", "0")
            rounding = 0 if read_number(error) else 1e-12 * abs(read_number(value))  # of an exact value
            bound = 2 * read_number(error) + stored(f"{name}.error").flat[at] + rounding
            self.assertAlmostEqual(read_number(value), stored(name).flat[at], delta=bound)

    def check_bar(self, job):
        """The colour bar has the range of the copied job's values, which reach half a pixel further."""
        shown, output = self.solved(), self.value("output")
        is_map = len(job["grid"]) == 2
        if not is_map and output == "F":
            return self.assertIsNone(shown["bar"])
        stored = self.solve(job)
        values = stored(output)
        if output == "x":
            t, margin = stored("t"), 1e-3 * (shown["a1"] - shown["a0"])
            values = values[..., -1] if is_map else values[:, (t > shown["a0"] - margin) & (t < shown["a1"] + margin)]
        np.testing.assert_allclose(shown["bar"], (values.min(), values.max()), atol=0.03 * np.ptp(values))

    def wander(self, grid, seed, rounds):
        rng = random.Random(seed)
        typed = {path: texts[0] for path, texts in EDITS.items()}
        self.explore(WANDERING | {"grid": grid})
        job = self.job()
        for action in [x for _ in range(rounds) for x in rng.sample(ACTIONS, len(ACTIONS))]:
            if action == "mistake":  # the page stays with the last valid job, whatever happens meanwhile
                self.act(action, rng, dict(typed))
                self.act(rng.choice(["pin", "zoom"]), rng, typed)
                self.assertIn("last valid", self.text("notice"))
                self.assertRaisesRegex(RuntimeError, "mistake", self.job)
                self.check_point(job)
                for path, text in typed.items():
                    if self.field(path) != text:
                        self.write_formula(path, text)
            else:
                self.act(action, rng, typed)
            self.solved()
            job = self.job()
            copied = {"equations": job["equations"], "start.x": job["start"]["x"], "grid.d": job["let"]["d"]}
            copied |= {f"let.{name}": value for name, value in job["let"].items()}
            self.assertEqual({path: (str(copied[path]), self.field(path)) for path in typed},
                             {path: (text, text) for path, text in typed.items()})
            self.check_point(job)
            self.check_bar(job)

    @on_request
    def test_random_actions_on_a_map(self):
        self.wander({"a": UNIT, "d": [0.3, 0.2, 0.1], "b": UNIT}, seed=1, rounds=3)

    @on_request
    def test_random_actions_with_one_axis(self):
        self.wander({"a": UNIT, "d": [0.3], "b": [0.5]}, seed=2, rounds=2)


ACTIONS = ["edit", "edit", "mistake", "slide", "zoom", "box", "pin", "output", "reload", "home", "back"]
EDITS = {
    "equations": ["x' = a - b*x + c*d*t", "x' = c + a*t - (b + d)*x", "x' = d*cos(t) - a*x + b + c"],
    "start.x": ["1", "0.5", "a"],
    "let.c": ["0.5", "2", "0.07"],
}
WANDERING = {
    "equations": EDITS["equations"][0],
    "let": {"c": 0.5},
    "start": {"x": 1},
    "t": {"from": 0, "to": 2, "count": 30},
    "output": {"F": "x(1) - 2*x(end)", "x": "x"},
}


KICKED = {
    "equations": "x'' + c*x' + sin(x) = 0",
    "start": {"x": 0.1, "x'": 0},
    "t": {"from": 0, "to": 20, "count": 21},
    "let": {"c": 0.2},
    "events": {"kick": {"at": [5, 10], "set": {"x'": "x' + J"}}, "over": {"when": "x > pi", "stop": True}},
    "grid": {"J": {"from": 0, "to": 3, "count": 4}},
    "output": {"late": "x(15)", "x": "x", "turn": "2*first(x > 1)", "T": "end"},
}


class Editing(Screen):
    """The page shows the job as it was written, takes any key, and loses no edit."""

    name = "chromium"

    def fields(self):
        """Return each field's label and text."""
        row = "x => `${x.firstChild.textContent} ${x.lastChild.value}`.trim()"
        return self.browser.run(f"return [...fields.querySelectorAll('label')].map({row})")

    def rewrite(self, old, new):
        """Type over a part of the whole job's text."""
        self.assertIn(old, self.value("text"))
        self.browser.run(f"""
            const old = {json.dumps(old)}, at = text.value.indexOf(old);
            whole.open = true; text.focus(); text.setSelectionRange(at, at + old.length)""")
        self.browser.press(*new or ["Backspace"])
        self.solved()

    def paste(self, old: str, new: str) -> None:
        """Replace a part of the whole job's text at once."""
        self.assertIn(old, self.value("text"))
        self.browser.run(f"text.value = text.value.replace({json.dumps(old)}, {json.dumps(new)}); text.oninput()")
        self.browser.run("await hillsweep.job().catch(() => {})")  # ends the pause after typing
        self.solved()

    def is_in_sight(self, element: str) -> bool:
        """Return whether the window shows the middle of an element."""
        return self.browser.run(f"""
            const element = document.getElementById("{element}"), b = element.getBoundingClientRect();
            return document.elementFromPoint(b.x + b.width / 2, b.y + b.height / 2) === element""")

    def reload(self, url=None):
        url = url or self.browser.run("return location.href")
        self.browser.open("about:blank")
        self.browser.open(url, *TINY)
        self.solved()

    def at(self, name="F", **point):
        return self.browser.run(f"return hillsweep.at({json.dumps(point)})")[name]["value"]

    def check_run(self, **point):
        """The page's values at a point are those of `run` for the copied job."""
        job = self.job() | {"grid": {name: [value] for name, value in point.items()}}
        stored = self.run_grid(job)
        for name in job["output"]:
            self.assertAlmostEqual(self.at(name, **point), stored[name].flat[-1], 7)

    def save_picture(self):
        """Return the texts of a saved picture."""
        self.browser.run("HTMLAnchorElement.prototype.click = () => {}")
        self.record_texts()
        self.assertIn("saved as", self.share("save-picture"))
        return self.browser.run("return texts")

    @on_request
    def test_a_parameter_must_not_hide_an_output(self):
        self.explore(pixels.mathieu(), *TINY)
        self.write_formula("equations", "z'' + mu*z' + (a - 2*q*cos(2*t))*z = 0")
        self.click("remedy")
        self.browser.press(*"0.1")
        self.solved()
        self.assertRegex(self.text("wrong"), "^output.*rename")
        self.write_formula("equations", "z'' + c*z' + (a - 2*q*cos(2*t))*z = 0")
        self.click("remedy")
        self.browser.press(*"0.1")
        self.assertAlmostEqual(self.at("mu", q=0, a=2), -0.05)

    @on_request
    def test_a_parameter_is_no_verdict(self):
        job = {"equations": "z'' + stable*z' + (a - 2*q*cos(2*t))*z = 0", "let": {"stable": 1}, "output": ["mu"]}
        self.explore(pixels.mathieu() | job, *TINY, "#point=1:-2")
        self.assertGreater(read_number(self.table()["mu"][0]), 0)
        self.assertEqual(self.text("verdict"), "")

    def test_a_reload_keeps_all_edits(self):
        self.explore(DECAY, *TINY)
        url = self.browser.run("""
            Object.assign(document.getElementById("field.t"), {value: "3"}).dispatchEvent(new Event("input"));
            return location.href""")
        self.reload(url)
        self.write_formula("equations", "x' = a - k*b*x")
        self.write_formula("start.x", "2")
        self.reload()
        self.assertEqual(self.fields(), ["x' = a - k*b*x", "initial x = 2", "t = 3"])
        self.assertIn("last valid", self.text("notice"))
        self.assertIn("from 0 to 3", self.browser.run("return document.querySelector('#below canvas').ariaLabel"))
        self.assertTrue(self.is_visible("remedy"))

    @on_request
    def test_a_reload_keeps_a_text_that_is_no_json(self):
        self.explore(DECAY, *TINY)
        self.write_formula("start.x", "2")
        self.rewrite('"t": 1', '"t": [0,')
        typed, message = self.value("text"), self.text("wrong")
        self.reload()
        self.assertEqual((self.value("text"), self.text("wrong")), (typed, message))
        self.assertTrue(message and self.browser.run("return fields.disabled"))
        self.rewrite("[0,", "[0, 4]")
        self.assertEqual(self.fields(), ["x' = a - b*x", "initial x = 2", "t = [0, 4]"])

    @on_request
    def test_every_key_of_an_event_has_a_field(self):
        self.explore(KICKED, *TINY)
        events = ["kick: at [5, 10]", "kick: set x' = x' + J", "over: when x > pi", "over: stop true"]
        self.assertEqual(self.fields()[-4:], events)
        caption = " ".join(text["text"] for text in self.save_picture())
        self.assertEqual([event for event in events if event not in caption], [])
        self.write_formula("events.kick.at", "[2, 10]")
        self.write_formula("events.over.stop", "")
        self.assertEqual(self.job()["events"], {"kick": KICKED["events"]["kick"] | {"at": [2, 10]}, "over": {"when": "x > pi"}})

    @on_request
    def test_a_point_has_a_value_for_any_axis(self):
        self.explore(DECAY | {"equations": "x' = a + b + d", "grid": {"a": UNIT, "d": [0.5, 2], "b": UNIT}}, *TINY)
        self.assertAlmostEqual(self.at(a=1, b=1), 2.5)
        self.assertAlmostEqual(self.at(a=1, b=1, d=7), 9)
        self.assertRaisesRegex(RuntimeError, "unknown axis e", self.at, a=1, b=1, e=7)
        self.assertRaisesRegex(RuntimeError, "axis b needs", self.at, a=1)

    def test_the_fields_have_the_notation_of_the_author(self):
        lines = ["d2x/dt2 + c*x' + V'(x) = 0", "V(u) = k*u^4/4"]
        job = {"equations": lines, "let": {"c": 0.1}, "k": 2, "start": {"x": [0.5, 1], "x'": 0}, "t": 1, "output": ["max(x)"]}
        self.explore(job, *TINY)
        self.assertEqual(self.fields(), [*lines, "c = 0.1", "k = 2", "initial x = [0.5, 1]", "initial x' = 0", "t = 1"])
        self.assertEqual(self.job(), {"format": 4} | job)
        self.write_formula("equations[0]", lines[0])
        self.write_formula("equations[1]", "V(u) = -k*u")
        self.slide("c", "Home")
        self.assertAlmostEqual(self.at("max_x", x_start=1), 2)
        self.browser.run("return hillsweep.show({q1: 0.75})")
        self.assertEqual(self.job()["grid"], {"x_start": {"from": 0.5, "to": 0.75, "count": 100}})

    @on_request
    def test_a_table_leaves_the_notation_alone(self):
        Path(self.path("w.txt")).write_text("".join(f"{t} {-9999 if t == 1 else t}\n" for t in range(200)))
        data = {"W": {"file": "w.txt", "missing": [-9999]}}
        self.explore(DECAY | {"equations": ["dx/dt = f(W)", "f(u) = a + b*u"], "data": data}, *TINY)
        self.assertEqual(self.fields()[:2], ["dx/dt = f(W)", "f(u) = a + b*u"])
        self.rewrite("a + b*u", "a - b*u")
        self.assertLess(len(self.browser.run("return location.hash")), 1000)
        self.reload()
        self.assertAlmostEqual(self.at(a=2, b=1), 1.5)
        self.check_run(a=2, b=1)

    @on_request
    def test_a_missing_value_names_the_stop(self):
        self.explore(KICKED, *TINY, "#output=x&point=3:17")
        names, time = re.fullmatch('(.*): .*"over".* t = (.*)', self.text("cause")).groups()
        self.assertEqual(names, "late, x")
        self.assertAlmostEqual(float(time), self.at("T", J=3), 4)
        self.explore(KICKED, *TINY, "#point=0")
        self.assertRegex(self.text("cause"), "^turn: .*never holds")
        job = {"index": {"j": 2}, "equations": "x[j]' = a + b - j", "events": {"full[j]": {"when": "x[j] > 1", "stop": True}}}
        self.explore(DECAY | job | {"output": {"F": "x[1](1)"}}, *TINY, "#point=1:1")
        self.assertRegex(self.text("cause"), r'^F: .*"full\[j\]".* t = 0\.5$')

    @on_request
    def test_tab_keeps_the_number_under_the_cursor(self):
        self.explore(DECAY | {"equations": "x' = a - 0.5*b*x", "let": {"c": 1}}, *TINY)
        self.browser.run("document.getElementById('field.equations').focus()")
        self.browser.press("Home")
        while self.browser.run("return document.activeElement.id") != "slider":
            self.browser.press("Tab")
        self.browser.press("ArrowRight")
        self.assertEqual(self.job()["equations"], "x' = a - 0.51*b*x")

    @on_request
    def test_a_saved_picture_wraps_its_formulas(self):
        equation = "x'' + c*x' + sin(x) = " + " + ".join(f"0.001*cos({k}*t)" for k in range(1, 6))
        self.explore(KICKED | {"equations": equation, "name": "A pendulum that is kicked twice, and may turn over"}, 360, 640)
        texts = self.save_picture()
        self.assertIn(equation, " ".join(text["text"] for text in texts))
        for text in texts:
            self.assertTrue(0 <= text["left"] <= text["right"] <= 1 and not text["squeezed"], text)

    @on_request
    def test_a_key_that_a_message_asks_for(self):
        job = {"events": {"low": {"when": "x < 0.1", "stop": True}}, "output": {"F": "end"}}
        self.explore(DECAY | job | {"equations": ["x' = y - a*x", "y' = -b*y"], "start": {"x": 0, "y": 1}}, *TINY)
        self.assertIn('"at_start": "wait"', self.text("cause"))
        self.rewrite("true", 'true, "at_start": "wait"')
        self.assertEqual((self.text("cause"), self.fields()[-1]), ("", "low: at_start wait"))
        self.write_formula("events.low.at_start", "stop")
        self.assertIn('"at_start": "stop"', self.value("text"))
        self.assertEqual(self.at(a=1, b=1), 0)

    @on_request
    def test_counted_events_set_parameters_after_a_rest(self):
        self.explore(DECAY | {"equations": "x' = a + u - b*x", "let": {"u": 0}, "grid": {"a": [1, 2], "b": [1, 2]}}, *TINY)
        self.rewrite('"t": 1', '"t": 1, "steady": "before", "events": {"on": {"when": "t > 0.5", "count": 1, "set": {"u": 1}}}')
        self.assertEqual(self.fields()[-4:], ["steady = before", "on: when t > 0.5", "on: count 1", "on: set u = 1"])
        self.assertAlmostEqual(self.at(a=1, b=1), 2 - np.exp(-0.5))
        self.assertEqual((self.text("notice"), self.text("cause")), ("", ""))
        self.check_run(a=1, b=2)

    @on_request
    def test_a_constraint_is_added_and_its_unknown_drawn(self):
        job = {"equations": ["x' = -a*x"], "start": {"x": 2}, "grid": {"a": UNIT}, "output": {"x": "x", "F": "x(1)"}}
        self.explore(DECAY | job, *TINY)
        self.rewrite("-a*x\"", '-a*z", "0 = 2*z - x"')
        self.rewrite('"x": 2', '"x": 2, "z": 1')
        for constraint, x in ("0 = 2*z - x", 2 * np.exp(-0.5)), ("0 = z^2 - x", (np.sqrt(2) - 0.5) ** 2):
            self.write_formula("equations[1]", constraint)
            self.assertAlmostEqual(self.at(a=1), x)
            self.choose("z", "variable")
            self.assertEqual([self.text(part) for part in ("wrong", "notice", "cause")], ["", "", ""])
            self.assertRegex(self.browser.run("return document.querySelector('#below canvas').ariaLabel"), "^z over.* to 1$")
            np.testing.assert_allclose(self.solved()["bar"], (x, 2), atol=0.02)
        self.write_formula("equations[1]", "0 = z^2 + x")
        self.assertIn("constraint", self.text("cause"))

    @on_request
    def test_other_axes_start_with_the_whole_chart(self):
        self.explore(DECAY | {"let": {"c": 1}}, *TINY, "#q=0.25:0.5")
        self.rewrite('"a": {"from": 0, "to": 1, "count": 30}', '"a": [2]')
        self.assertEqual((self.view()[:2], self.field("grid.a")), ((0, 1), "2"))

    @on_request
    def test_named_cases(self):
        rows = [{"case": "wild"}, {"case": "mutant", "k": 3}]
        self.explore(DECAY | {"equations": "x' = k*a + b", "let": {"k": 2}, "points": rows}, *TINY)
        self.assertEqual(self.value("case"), "wild")
        self.write_formula("points.wild.k", "5")
        self.assertAlmostEqual(self.at(a=1, b=1), 6)
        self.choose("mutant", "case")
        self.reload()
        self.assertEqual((self.value("case"), self.fields()[1:3]), ("mutant", ["k = 3", "initial x = 0"]))
        self.assertAlmostEqual(self.at(a=1, b=1, k=7), 8)
        self.assertAlmostEqual(self.at(a=1, b=1), 4)
        self.check_run(a=1, b=1)
        Path(self.path("cases.csv")).write_text("case,k\nwild,2\nmutant,3\n")
        self.explore(DECAY | {"equations": "x' = k*a + b", "points": "cases.csv"}, *TINY, "#edit.points=mutant")
        self.assertAlmostEqual(self.at(a=1, b=1), 4)
        self.explore(DECAY | {"grid": {}, "points": {"a": [1, 2], "b": [3, 4]}}, *TINY, "#edit.points=1")
        self.assertEqual((self.view(), self.fields()[1]), ((0, 4, 0, 8), "initial x = 0"))

    def test_cases_of_a_linear_oscillator_and_a_further_output(self):
        job = {"equations": "x'' = b - a*x", "start": {"x": 1, "x'": 0}, "t": 1, "output": {"F": "x(1)"}}
        self.explore(job | {"points": {"a": [1, 2], "b": [1, 4]}}, *TINY)
        self.browser.run("window.faults = []; onerror = onunhandledrejection = x => faults.push(String(x))")
        self.rewrite('"F": "x(1)"', '"F": "x(1)", "G": "x(0)"')
        self.assertEqual(self.browser.run("return faults"), [])
        self.assertAlmostEqual(self.at(a=1, b=1), 1)

    @on_request
    def test_an_edit_cannot_make_a_job_read_only(self):
        self.explore(DECAY, *TINY)
        self.rewrite('"format": 4', '"format": 2')
        self.rewrite('"x": 0', '"x": 1, "x\'": 0')
        self.write_formula("equations", "x'' = -a*x - where(x' == 0, 2, 1)*b*sign(x')")
        self.assertIn('remove "format"', self.text("wrong"))
        self.rewrite('"format": 2,', "")
        self.assertEqual(self.text("wrong"), "")

    @on_request
    def test_an_error_keeps_its_first_digit(self):
        job = DECAY | {"equations": "x' = 1e4*cos(9*t)*(a + b) - x^2/1e4", "tolerance": 1e-2}
        self.explore(job, *TINY, "#point=0.5:0.5")
        error = self.browser.run("return hillsweep.at({a: 0.5, b: 0.5})")["F"]["error"]
        unit = 10 ** np.floor(np.log10(error))
        self.assertLess(error, 9 * unit)
        self.assertAlmostEqual(read_number(self.table()["F"][1]) / unit, np.ceil(error / unit))

    @on_request
    def test_a_zoomed_curve_stays_in_view(self):
        self.explore(DECAY | {"equations": "x' = a", "grid": {"a": UNIT}}, *TINY, "#q=0.4:0.6&a=0.45:0.55")
        self.write_formula("start.x", "0.01")
        self.assertEqual(self.view(), (0.4, 0.6, 0.45, 0.55))
        self.write_formula("start.x", "5")
        np.testing.assert_allclose(self.view(), (0.4, 0.6, 5.4, 5.6), atol=0.01)

    def test_constants_may_have_the_names_of_the_view(self) -> None:
        names = ["a", "q", "scale", "slope", "point", "map", "tail", "variable", "against", "valid", "text"]
        job = {"equations": f"x' = k + w + {' + '.join(names)}", "grid": {"k": UNIT, "w": UNIT}} | dict.fromkeys(names, 0)
        self.explore(DECAY | job, *TINY, "#q=0.25:0.5&a=0.5:0.75&point=0.3:0.6")
        self.browser.run(f"""
            for (const name of {names})
              Object.assign(document.getElementById("field." + name), {{value: "1"}}).dispatchEvent(new Event("input"))""")
        self.reload()
        self.assertEqual([self.field(name) for name in names], ["1"] * len(names))
        self.assertEqual(self.view(), (0.25, 0.5, 0.5, 0.75))
        self.assertAlmostEqual(read_number(self.table()["F"][0]), 11.9)

    def test_a_slider_gives_way_to_its_edited_axis(self) -> None:
        self.explore(DECAY | {"equations": "x' = a + b + R", "grid": {"a": UNIT, "b": UNIT, "R": [3, 10, 30]}}, *TINY)
        self.slide("R", "End")
        for old, new, chosen in ("30]", "30, 100]", 30), ("[3, 10, 30, 100]", "[5, 10, 20]", 5):
            self.paste(old, new)
            self.assertEqual((self.job()["let"], self.field("grid.R")), ({"R": chosen}, str(chosen)))
        self.assertAlmostEqual(self.at(a=0, b=0, R=7), 7)

    def test_a_slider_gives_way_to_its_edited_cell(self) -> None:
        points = {"case": ["wild"], "c": [2], "d": [3]}
        self.explore(DECAY | {"equations": "x' = a + b + c*d", "points": points}, *TINY)
        self.write_formula("points.wild.c", "5")
        self.write_formula("points.wild.d", "6")
        self.paste("[2]", "[7]")
        self.reload()
        self.assertEqual(self.job()["let"], {"c": 7, "d": 6})

    def test_an_address_is_pasted_into_an_open_page(self) -> None:
        self.explore(DECAY, *TINY)
        edited = json.dumps(DECAY | {"grid": {"a": [0.75], "b": UNIT}})
        address = urlencode({"q": "0.25:0.5", "point": "0.3:NaN", "edit.*": edited})
        self.browser.run(f"window.isOld = true; location.hash = {json.dumps(address)}")
        self.browser.wait_until("!window.isOld && window.hillsweep")
        self.assertEqual((self.view()[:2], self.table()["b"][0], self.field("grid.a")), ((0.25, 0.5), "0.3", "0.75"))

    def test_a_reload_keeps_the_view_of_a_narrow_peak(self) -> None:
        """The first, coarse pass misses the peak."""
        job = {"equations": "x' = 1/(1 + 1e4*(a - 0.5)^2)", "grid": {"a": UNIT}}
        self.explore(DECAY | job, *TINY, "#a=0.5:1.1")
        self.assertEqual(self.view(), (0, 1, 0.5, 1.1))

    def test_a_saved_picture_is_solved(self) -> None:
        self.explore(DECAY | {"equations": "x' = a - b*sin(x)"}, *TINY)
        self.browser.run("""
            const {postMessage} = Worker.prototype, {toBlob} = HTMLCanvasElement.prototype;
            Worker.prototype.postMessage = function(call) {
              setTimeout(() => postMessage.call(this, call), call.name === "strip" ? 30 : 0);
            };
            HTMLCanvasElement.prototype.toBlob = function() {
              window.wasBusy = chart.getAttribute("aria-busy");
              toBlob.apply(this, arguments);
            };
            hillsweep.show({q1: 0.5})""")
        self.save_picture()
        self.assertEqual(self.browser.run("return wasBusy"), "false")

    def test_a_mistake_is_in_sight(self) -> None:
        job = example("../systems/dosing")
        job["grid"]["dose"] = [100]  # a curve is quick to solve
        event = "field.events.intake.set.gut"
        for size in (1280, 800), TINY:
            self.explore(job, *size, "#edit.events.intake.set.gut=gut*")
            self.assertEqual([part for part in (event, "wrong") if not self.is_in_sight(part)], [])
        self.write_formula("equations[0]", "gut' = k")
        self.assertEqual([part for part in ("field.equations[0]", "wrong", "remedy") if not self.is_in_sight(part)], [])
        self.explore(DECAY, *TINY, "#edit.*={")
        self.assertEqual([part for part in ("text", "wrong") if not self.is_in_sight(part)], [])

    def test_the_heading_and_the_copy_follow_the_screen(self) -> None:
        self.explore(DECAY | {"name": "old", "grid": {"a": [-1, -0.5, 0], "b": UNIT}}, *TINY, "#q=-0.75:0&point=-0.5:0")
        self.assertEqual(self.job()["grid"], {"a": {"from": -0.75, "to": 0, "count": 100}, "b": UNIT})
        self.assertEqual([float(self.table()[name][0]) for name in "aF"], [-0.5, -0.5])
        self.paste('"old"', '"new"')
        self.assertEqual((self.text("name"), self.browser.run("return document.title")), ("new", "new"))

    def test_the_legend_and_the_caption_fit_a_small_phone(self) -> None:
        self.explore(example("strutt"), *TINY)
        self.record_texts()
        self.browser.drag(self.place(0.5, 0.3))
        self.solved()
        texts = self.browser.run("return texts")
        self.assertRegex(" ".join(text["text"] for text in texts), "stability boundary.*error below")
        for text in texts:
            self.assertTrue(0 <= text["left"] <= text["right"] <= 1 and not text["squeezed"], text)

    def test_the_hint_for_an_unstable_rest_can_be_followed(self) -> None:
        self.explore(example("../searches/stimulus") | {"grid": {"a": [0.3], "I": [0, 0.1]}, "t": 1}, *TINY)
        (steady,) = re.findall('"steady": ({.*})', self.text("cause"))
        self.write_formula("steady", steady)
        self.assertEqual((self.text("wrong"), self.text("cause")), ("", ""))
        self.assertAlmostEqual(self.at("peak", I=0), -0.8048, 4)  # the root of v - v^3/3 = (v + 0.3)/0.8


@on_request
class EditingInFirefox(Editing):
    name = "firefox"


@on_request
class TruthInFirefox(Truth):
    name = "firefox"


@on_request
class DrawingInFirefox(Drawing):
    name = "firefox"


if __name__ == "__main__":
    unittest.main()
