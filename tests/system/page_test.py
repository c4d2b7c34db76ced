#!/usr/bin/env python3
"""The page of `hillsweep explore`, from a file and without a network, as its readers use it: by mouse, by
keyboard alone, on a phone, by script. What it shows is what `hillsweep run` stores.

    HILLSWEEP_PAGE=all tests/system/page_test.py    all of it in both browsers; else some seconds of it"""

import functools
import importlib
import json
import os
import re
import subprocess
import sys
import unittest
from typing import Any, ClassVar
from unittest import mock

import numpy
from browser import Browser, missing
from house import BIN, ROOT, House, driven_by

ALL = os.environ.get("HILLSWEEP_PAGE") == "all"
SMALL = 420, 600  # a window with few pixels to solve
CHART = "const b = document.querySelector('#chart canvas').getBoundingClientRect();"
NOISY = {
    "equations": ["x' = a*x - x^3 + sin(y + t) + exp(-100*(t - 1)^2) + y*u", "y' = q - y + sqrt(y)*w"],
    "noise": {"stratonovich": ["u", "w"], "paths": 320},
    "start": {"x": 0, "y": 1},
    "t": 3,
    "events": {"back": {"when": "x > 1.5", "set": {"x": 0}}, "out": {"when": "x < -1", "stop": True}},
    "grid": {"q": [0.5, 1, 2], "a": [-1, 0, 1]},
    "output": {"V": "variance(max(x) + end)", "M": "expect(mean(x*y) + count(back))"},
}
DELAYED = {
    "equations": "x' = 1 - a*abs(x(t - q)) - 0.1*sign(x(t - 1) - 0.5)",
    "start": {"x": "cos(t)"},
    "t": 9,
    "events": {"dose": {"every": 4, "set": {"x": "x + 0.3"}}},
    "grid": {"q": [0, 0.01, 0.9], "a": [0.5, 1, 1.2]},
    "output": {"X": "x(9)", "M": "max(x(t - q), t > 3)"},
}
SOLVE_IN_NODE = """
const module = new WebAssembly.Module((await import("node:fs")).readFileSync(process.env.MODULE));
const solver = await startSolver(module), { q, a } = JSON.parse(process.env.JOB).grid;
const { values, errors } = solver.points(process.env.JOB, new Float64Array(q), new Float64Array(a), true);
console.log(JSON.stringify([...values, ...errors].map(x => [...x])));
"""


def example(name: str) -> dict[str, Any]:
    with open(os.path.join(ROOT, f"client/examples/oscillators/{name}.json")) as f:
        return dict(json.load(f))


@functools.cache
def start_browser(name: str) -> Browser:
    browser = Browser(name)
    unittest.addModuleCleanup(start_browser.cache_clear)
    unittest.addModuleCleanup(browser.close)
    return browser


class Page(House):
    """A browser for all tests, and a page for each."""

    browser: ClassVar[Browser]
    name = ""

    @classmethod
    def setUpClass(cls) -> None:
        if cls.name:
            if lacks := missing(cls.name):
                raise unittest.SkipTest(f"{' and '.join(lacks)} is missing: deploy/install-deps")
            cls.browser = start_browser(cls.name)

    def explore(self, job: dict[str, Any], width: int = SMALL[0], height: int = SMALL[1], mark: str = "") -> None:
        """Opens the page of a job. It is solved when this returns."""
        file = self.write_job(job)
        made = self.client("explore", file, "--no-open", code=None, broker=False)
        if "built without" in made.stderr:
            self.skipTest(made.stderr.strip())
        self.assertEqual(made.returncode, 0, made.stderr)
        self.browser.open("about:blank")  # or else a new mark would not load the new page
        self.browser.open(f"file://{self.path('job.html')}{mark}", width, height)
        self.solved()

    def solved(self) -> dict[str, Any]:
        return dict(self.browser.run("await hillsweep.ready; return hillsweep.solved()"))

    def view(self) -> tuple[float, float, float, float]:
        v = self.solved()
        return v["q0"], v["q1"], v["a0"], v["a1"]

    def text(self, element: str) -> str:
        return str(self.browser.run(f"return document.getElementById('{element}').textContent"))

    def wait_for(self, condition: str) -> None:
        """Until an expression is true in the page."""
        self.browser.run("const end = performance.now() + 50000; "
                         f"while (!({condition})) {{ if (performance.now() > end) throw new Error('never true'); "
                         "await new Promise(requestAnimationFrame); }")

    def place(self, x: float, y: float) -> tuple[float, float]:
        """Pixels of a place of the chart, in parts of its canvas."""
        left, top, width, height = self.browser.run("scrollTo(0, 0);" + CHART + "return [b.left, b.top, b.width, b.height]")
        return left + x * width, top + y * height

    def write_formula(self, path: str, text: str) -> None:
        """Types it, in the place of what is there."""
        self.browser.run(f"const f = document.getElementById({'field.' + path!r}); f.focus(); f.select()")
        self.browser.press(*text or ["Backspace"])
        self.solved()

    def click(self, element: str) -> None:
        self.browser.run(f"document.getElementById('{element}').click()")
        self.solved()

    def slide(self, name: str, *keys: str) -> None:
        """Moves the slider of a parameter, or the one for the number under the cursor."""
        self.browser.run(f"document.querySelector('input[aria-label=\"{name}\"]').focus()")
        self.browser.press(*keys)
        self.solved()

    def is_visible(self, element: str) -> bool:
        return bool(self.browser.run(f"return document.getElementById('{element}').offsetParent !== null"))

    def job(self) -> dict[str, Any]:
        """The job that would be copied."""
        return dict(self.browser.run("return hillsweep.job()"))

    def run_grid(self, job: dict[str, Any]) -> dict[str, Any]:
        """The stored values and errors of a job's outputs."""
        self.client("run", self.write_job(job, "grid.json"), "-o", "stored", "--force", broker=False)
        names = [*job["output"], *(f"{name}.error" for name in job["output"]), *job["grid"]]
        stored = {name: numpy.load(self.path(f"stored/{name}.npy")) for name in names}
        return stored

    def check_values(self, job: dict[str, Any]) -> None:
        """Those of the page are those of a run, within the errors of both."""
        x, y = job["grid"]
        few = {**job, "grid": {axis: {**job["grid"][axis], "count": 4} for axis in (x, y)}}
        stored = self.run_grid(few)
        for i, q in enumerate(stored[x]):
            for j, a in enumerate(stored[y]):
                found = self.browser.run(f"return hillsweep.at({{{x}: {float(q)!r}, {y}: {float(a)!r}}})")
                self.assertEqual(list(found), list(job["output"]))
                for name, answer in found.items():
                    value, error = stored[name][i, j], stored[f"{name}.error"][i, j]
                    self.assertLessEqual(abs(answer["value"] - value), answer["error"] + error, (name, q, a))


class Command(House):
    """What the command writes, and what it refuses; no browser is needed."""

    def setUp(self) -> None:
        super().setUp()
        self.env.pop("DISPLAY", None)
        self.env.pop("WAYLAND_DISPLAY", None)
        made = self.client("explore", self.write_job(example("strutt")), "-o", "-", code=None, broker=False)
        if "built without" in made.stderr:
            self.skipTest(made.stderr.strip())
        self.page = made.stdout

    def test_the_page_lies_beside_the_job(self) -> None:
        told = self.client("explore", "job.json", broker=False)
        self.assertEqual(told.stdout, "")
        self.assertRegex(told.stderr, r"\Awrote job.html.*\n\Z")
        with open(self.path("job.html")) as f:
            self.assertEqual(f.read(), self.page)

    def test_notices_of_its_parts_go_with_it(self) -> None:
        with open(f"{ROOT}/deploy/packages/copyright") as f:
            notices = f.read().partition("License: MIT\n")[2]
        self.assertIn(notices, self.page)
        self.assertLess(self.page.index("<meta charset"), 1024)  # browsers look no further for it

    def test_numbers_of_a_file_are_in_the_page(self) -> None:
        with open(self.path("w.txt"), "w") as f:
            f.writelines(f"{t} {t * t}\n" for t in range(13))
        self.write_job(driven_by({"file": "w.txt"}))
        page = self.client("explore", "job.json", "-o", "-", broker=False).stdout
        self.assertIn("81, 100, 121, 144]", page)
        self.assertNotIn("w.txt", page)

    def test_the_solver_gives_the_native_bytes_with_noise(self) -> None:
        """The command refuses such a job, but its module provides another compiler and instruction set."""
        self.compare_with_native(NOISY)

    def test_the_solver_gives_the_native_bytes_with_delays(self) -> None:
        self.compare_with_native(DELAYED)

    def compare_with_native(self, job: dict[str, Any]) -> None:
        self.client("run", self.write_job(job), "--full", "-o", "native", broker=False)
        with open(f"{ROOT}/client/page/script/solver.js") as f:
            script = f.read() + SOLVE_IN_NODE
        env = os.environ | {"MODULE": f"{BIN}/../client/page/solver.wasm", "JOB": json.dumps(job)}
        printed = subprocess.check_output(["node", "--input-type=module"], input=script, text=True, env=env)
        files = [f"native/{name}{part}.npy" for part in ("", ".error") for name in job["output"]]
        self.assertEqual(json.loads(printed), [numpy.load(self.path(x)).diagonal().tolist() for x in files])

    def test_refused(self) -> None:
        told = self.client("explore", "-", code=2, broker=False).stderr
        self.assertIn("-o page.html", told)
        self.write_job({**example("strutt"), "period": 3}, "wrong.json")
        said = [self.client(command, "wrong.json", code=8, broker=False).stderr for command in ("explore", "check")]
        self.assertEqual(*said)
        self.assertFalse(os.path.exists(self.path("wrong.html")))


class Short(Page):
    """What every build tries, in one browser."""

    name = "chromium"

    def test_a_chart_is_solved_moved_and_changed(self) -> None:
        job = example("strutt")
        self.explore(job)
        self.check_values(job)
        self.browser.drag(self.place(0.5, 0.5), self.place(0.6, 0.5))
        self.assertLess(self.view()[0], -8)
        self.write_formula("equations", "z'' + (a - 2*q*coss(2*t))*z = 0")
        self.assertIn("did you mean cos?", self.text("wrong"))


class Whole:
    """Everything, for each browser."""

    def test_values_are_those_of_a_run(self: Any) -> None:
        for name in ("strutt", "trap", "../two_stage", "preheat", "modes"):
            with self.subTest(name):
                self.explore(example(name))
                self.check_values(example(name))

    def test_mouse(self: Any) -> None:
        self.explore(example("strutt"), 1280, 860)
        q0, q1, _, a1 = home = self.view()
        self.assertEqual(home, (-8, 8, -6, 27))
        self.browser.drag(self.place(0.4, 0.4), self.place(0.5, 0.5))
        moved = self.view()
        self.assertLess(moved[0], q0)
        self.assertGreater(moved[3], a1)
        self.assertAlmostEqual(moved[1] - moved[0], q1 - q0)
        self.browser.wheel(*self.place(0.5, 0.5), -300)
        self.assertLess(self.view()[1] - self.view()[0], 0.7 * (q1 - q0))
        near = self.view()
        self.browser.drag(self.place(0.3, 0.3), self.place(0.5, 0.6), held="Shift")
        boxed = self.view()
        self.assertLess(boxed[1] - boxed[0], 0.5 * (near[1] - near[0]))
        self.browser.run("document.getElementById('back').click()")
        self.assertEqual(self.view(), near)
        self.browser.run("document.getElementById('home').click()")
        self.assertEqual(self.view(), home)

    def test_a_click_pins_a_point(self: Any) -> None:
        self.explore(example("strutt"))
        self.browser.drag(self.place(0.5, 0.3))
        self.solved()
        pinned = self.text("values")
        self.assertIn("trace", pinned)
        self.browser.drag(self.place(0.6, 0.5), self.place(0.62, 0.5))  # a drag does not take another
        self.solved()
        self.assertEqual(self.text("values"), pinned)
        label = self.browser.run("return document.querySelector('#below canvas').getAttribute('aria-label')")
        self.assertRegex(label, r"^z over time at q = .*, a = .*, from 0 to 37\.7$")
        for is_pinned in True, False:  # a click elsewhere pins that point, and a second one releases it
            self.browser.drag(self.place(0.3, 0.6))
            self.solved()
            self.assertNotEqual(self.text("values"), pinned)
            self.assertEqual("point=" in self.browser.run("return location.hash"), is_pinned)

    def test_keys_alone(self: Any) -> None:
        self.explore(example("strutt"))
        home = self.view()
        self.browser.press("Tab")
        self.assertEqual(self.browser.run("return document.activeElement.tagName"), "CANVAS")
        self.browser.press("Shift+ArrowRight", "Shift+ArrowUp")
        moved = self.view()
        self.assertAlmostEqual(moved[0] - home[0], 1.6)
        self.assertAlmostEqual(moved[2] - home[2], 3.3)
        self.browser.press("+")
        self.assertAlmostEqual(self.view()[1] - self.view()[0], 0.8 * 16)
        self.browser.press("Home")
        self.assertEqual(self.view(), home)
        before = self.text("values")
        self.browser.press("ArrowUp", "ArrowLeft", "Enter")
        self.wait_for("document.getElementById('say').textContent.startsWith('pinned: q ')")
        self.assertNotEqual(self.text("values"), before)
        self.assertRegex(self.text("say"), "trace .*, mu .*, (un)?stable")
        self.browser.press("b", *["ArrowRight"] * 5, *["ArrowDown"] * 10, "Enter")
        numpy.testing.assert_allclose(self.view(), (2.72, 3.52, 4.89, 8.19))

    def test_a_drive_is_changed(self: Any) -> None:
        job = driven_by("-2*cos(2*t)", t=None, period="pi", output={"mu": "mu"})
        self.explore(job)
        wrong = {**job, "let": {"w": "-2*cos(2*tt)"}}
        refused = self.client("check", self.write_job(wrong, "wrong.json"), "--json", code=8, broker=False)
        said = json.loads(refused.stderr)
        self.write_formula("let.w", "-2*cos(2*tt)")
        self.assertEqual(self.text("wrong"), f"let.w: {said['message']}; {said['hint']}")
        self.assertEqual(self.browser.run("return document.getElementById('field.let.w').ariaInvalid "
                                          "|| document.getElementById('field.let.w').getAttribute('aria-invalid')"), "true")
        self.write_formula("let.w", "-2*(cos(2*t) + 0.3*cos(4*t))")
        self.assertEqual(self.text("wrong"), "")
        edited = {"format": 4, "let": {"w": "-2*(cos(2*t) + 0.3*cos(4*t))"}}
        self.assertEqual(self.job(), job | edited)
        self.check_values(self.job())

    def test_a_wrong_period_is_removed_only_on_request(self: Any) -> None:
        self.explore(driven_by("cos(2*t)", t=None, period="pi", output={"mu": "mu"}))
        self.write_formula("let.w", "cos(3*t)")
        self.assertIn("the stated period is wrong", self.text("wrong"))
        self.write_formula("let.w", "cos(4*t)")
        self.assertEqual(self.job()["period"], "pi")
        self.write_formula("let.w", "cos(3*t)")
        self.write_formula("period", "")
        self.assertNotIn("period", self.job())

    def test_a_number_is_slid(self: Any) -> None:
        self.explore(driven_by("-2*cos(2*t)", t=None, output={"mu": "mu"}))
        self.browser.run("document.getElementById('field.let.w').focus()")
        self.browser.press("Home")
        self.solved()
        self.slide("the number under the cursor", "ArrowRight", "ArrowRight")
        self.assertEqual(self.job()["let"]["w"], "-2.02*cos(2*t)")
        self.check_values(self.job())

    def test_names_have_sliders(self: Any) -> None:
        job = {"equations": "z'' + k*z' + (a - 2*q*cos(2*pi*t/T))*z = 0", "let": {"k": 0.1, "T": 3}, "start": {"z": 1, "z'": 0},
               "grid": {"q": {"from": 0, "to": 8, "count": 9}, "a": {"from": -2, "to": 12, "count": 9}},
               "output": {"z": "z(6)"}}
        self.explore(job)
        self.slide("k", "ArrowLeft")
        self.assertEqual(self.job()["let"], {"k": 0.099, "T": 3})
        self.check_values(self.job())

    def test_axes_of_any_names(self: Any) -> None:
        """The two longest are drawn, the other one has a slider."""
        job = {"equations": "z'' + (k^2 - 2*g*(cos(2*t) + eps*cos(4*t)))*z = 0", "start": {"z": 1, "z'": 0}, "output": {"z": "z(6)"},
               "grid": {"g": {"from": 0, "to": 4, "count": 9}, "eps": {"from": 0.5, "to": 1, "count": 3},
                        "k": {"from": 0, "to": 3, "count": 9}}}
        self.explore(job)
        self.assertEqual(self.view(), (0, 4, 0, 3))
        self.slide("eps", "End")
        changed = self.job()
        self.assertEqual((changed["let"], list(changed["grid"])), ({"eps": 1}, ["g", "k"]))
        self.check_values(changed)

    def test_a_job_keeps_its_format(self: Any) -> None:
        """Format 1 has no translation where it keeps an old meaning, so the page's job is set directly."""
        self.explore(example("strutt"))
        self.assertEqual(self.job()["format"], 4)
        with open(self.path("job.html")) as f:
            head, tag, rest = f.read().partition('id="job">')
        with open(self.path("old.html"), "w") as f:
            f.write(head + tag + json.dumps(example("strutt") | {"format": 1}) + rest[rest.index("</script>"):])
        self.browser.open(f"file://{self.path('old.html')}", *SMALL)
        self.assertEqual(self.job()["format"], 1)

    def test_a_background_for_each_column(self: Any) -> None:
        job = example("axion")
        self.explore(job)
        self.check_values(job)

    def test_constants_become_axes_only_without_a_grid(self: Any) -> None:
        job = {"equations": "z'' + damping*z' + z = cos(Om*t)", "let": {"damping": 0.1}, "start": {"z": 0, "z'": 0}, "t": 20,
               "grid": {"Om": {"from": 0.5, "to": 1.5, "count": 50}}, "output": {"z": "z(20)"}}
        self.explore(job)
        self.assertEqual(self.browser.run("return Object.keys((await hillsweep.job()).grid)"), ["Om"])
        self.assertTrue(self.browser.run("return !!document.querySelector('input[aria-label=damping]')"))
        self.explore({**job, "let": {"Om": 1, "damping": 0.1}, "grid": {}})
        self.assertEqual(self.view(), (0, 2, 0, 0.2))
        self.check_values(self.job())

    def test_a_series_is_drawn_at_its_last_time(self: Any) -> None:
        job = example("beats")
        grid = {**job["grid"], "k": [0, 0.5, 2]}
        self.explore({**job, "grid": grid, "equations": "z'' + 0.03*z' + k*z = cos(Om*t)"})
        self.assertEqual(self.text("wrong"), "")
        self.assertGreater(self.solved()["fine"], 0)

    def test_the_address_keeps_what_is_shown(self: Any) -> None:
        job = {**example("strutt"), "equations": "z'' + (a + q*w)*z = 0", "let": {"w": "-2*cos(2*t)"}}
        self.explore(job, mark="#q=0:1&a=-1:2&output=mu&edit.let.w=-2*sin(2*t)")
        self.assertEqual(self.view(), (0, 1, -1, 2))
        self.assertEqual(self.browser.run("return document.getElementById('output').value"), "mu")
        job = self.job()
        self.assertEqual(job["let"]["w"], "-2*sin(2*t)")
        self.assertEqual(job["grid"]["q"], {"from": 0, "to": 1, "count": 481})
        self.client("check", self.write_job(job, "shown.json"), broker=False)

    def test_the_command_solves_what_is_in_view(self: Any) -> None:
        self.explore({**example("strutt"), "grid": {"q": {"from": -8, "to": 8, "count": 9}, "a": [0, 1.5, 5]}})
        self.browser.run("return hillsweep.show({q0: 0.1234567, q1: 2})")
        done = subprocess.run(["sh", "-c", self.browser.run("return hillsweep.command()")], env=self.env,
                              cwd=self.folder, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        (folder,) = (self.path(name) for name in os.listdir(self.folder) if re.match("mathieus-equation-.*", name))
        q, trace = (numpy.load(f"{folder}/{name}.npy") for name in ("q", "trace"))
        self.assertEqual((q[0], q[-1], trace.shape), (0.12346, 2, (100, 3)))

    def test_on_a_phone(self: Any) -> None:
        self.explore(example("strutt"), 360, 740)
        self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 360)
        home = self.view()
        self.browser.drag(self.place(0.4, 0.5), self.place(0.6, 0.5))
        self.assertLess(self.view()[0], home[0])

    def test_text_of_a_job_stays_text(self: Any) -> None:
        name = "<b>x</b></script><script>document.title='!'</script>"
        self.explore({**example("mathieu"), "name": name})
        self.assertEqual(self.text("name"), name)
        self.assertEqual(self.browser.run("return document.title"), name)

    def test_in_a_notebook(self: Any) -> None:
        """As chart.explore() shows it: in a frame of its own, which the notebook's page cannot enter."""
        with mock.patch.object(sys, "path", [os.path.join(BIN, "../python"), *sys.path]):
            module = importlib.import_module("hillsweep._page")
        self.explore(example("strutt"))
        with open(self.path("job.html")) as f:
            frame = module.Page(f.read())._repr_html_()
        with open(self.path("notebook.html"), "w") as f:
            f.write(f"<!doctype html><title>notebook</title>{frame}")
        self.browser.open(f"file://{self.path('notebook.html')}", *SMALL)
        self.browser.enter_frame()
        self.wait_for("window.hillsweep")
        self.assertEqual(self.view(), (-8, 8, -6, 27))
        self.assertEqual(self.browser.run("return window.origin"), "null")

    def test_a_general_equation_gets_finer(self: Any) -> None:
        job = {**example("pendulum"), "t": 4, "output": {"z": "z(4)"}}
        self.explore(job)
        self.assertGreater(self.solved()["fine"], self.solved()["coarse"])
        self.check_values(job)


@unittest.skipUnless(ALL, "on request: HILLSWEEP_PAGE=all")
class Chromium(Whole, Page):
    name = "chromium"


@unittest.skipUnless(ALL, "on request: HILLSWEEP_PAGE=all")
class Firefox(Whole, Page):
    name = "firefox"


if __name__ == "__main__":
    unittest.main()
