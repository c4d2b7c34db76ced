"""What differs between Linux, macOS and Windows. tests/platforms also runs this under Wine."""

import _thread
import json
import locale
import os
import re
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from local_pool import BIN

JOB = {"equations": "z'' + (a + q*W(t))*z = 0", "W": "cos(2*t)", "start": {"z": 1, "z'": 0}}
JOB |= {"t": 10, "q": [1, 2], "a": [1, 2, 3], "output": {"F": "exp(z(10))"}}


def read_job_of(page):
    template = (Path(hs._core.__file__).parent / "page.html").read_text(encoding="utf-8")
    before, after = template.split("@JOB@")
    assert page.startswith(before)
    return json.loads(page[len(before) : page.rindex(after)])


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())) / "données 測定"
        self.folder.mkdir()
        self.t = np.linspace(0, 10, 201)
        self.w = np.cos(2 * self.t)

    def assert_same(self, chart, other):
        self.assertEqual(chart["F"].tobytes(), other["F"].tobytes())


class Files(Case):
    def test_names_may_be_any_text_and_contents_any_bytes(self):
        self.w[5] = np.frombuffer(b"\r\n\x1a\r\n\x1a\xe0\x3f")[0]  # what text mode would change
        np.save(self.folder / "Ω.npy", np.column_stack([self.t, self.w]))
        wanted = hs.solve(**JOB | {"W": (self.t, self.w)})
        absolute = hs.solve(**JOB | {"W": self.folder / "Ω.npy"})
        self.assert_same(absolute, wanted)
        for name in "Ω.npy", str(self.folder / "Ω.npy"):
            job = absolute.job | {"data": {"W": {"file": name}}}
            (self.folder / "é.json").write_text(json.dumps(job), encoding="utf-8")
            self.assert_same(hs.solve(self.folder / "é.json"), wanted)

    def test_a_folder_is_no_data_file(self):
        with self.assertRaisesRegex(hs.JobError, "Is a directory"):
            hs.solve(**JOB | {"W": {"file": str(self.folder)}})

    def test_a_loaded_chart_can_be_saved_over_itself(self):
        chart = hs.solve(**JOB)
        chart.save(self.folder)
        loaded = hs.load(self.folder)
        loaded.save(self.folder)
        self.assert_same(hs.load(self.folder), chart)
        self.assertFalse(loaded["F"].flags.writeable)

    def test_a_mapped_chart_is_replaced_whole_or_not_at_all(self):
        old, new = hs.solve(**JOB), hs.solve(**JOB | {"a": [4]})
        old.save(self.folder)
        with mock.patch("hillsweep._storage.charts._READ_BYTES_MAX", 0):
            loaded = hs.load(self.folder)
        if os.name == "nt":
            with self.assertRaisesRegex(PermissionError, "in use"):
                new.save(self.folder)
            self.assert_same(hs.load(self.folder), old)
            del loaded
        new.save(self.folder)
        self.assert_same(hs.load(self.folder), new)


class Process(Case):
    def test_ctrl_c_stops_all_threads(self):
        started = threading.Event()
        threading.Thread(target=lambda: started.wait() and _thread.interrupt_main()).start()
        axis = np.linspace(0.1, 1, 2000)  # the whole job would outlast the suite's timeout
        job = {"equations": "z'' = -a*z' - q*sin(z) + cos(t)", "start": {"z": 1, "z'": 0}, "t": 2e3}
        job |= {"output": "z(2e3)"}
        left = []

        def note(done, points):
            left.append(points - done)
            started.set()

        with self.assertRaises(KeyboardInterrupt):
            hs.solve(**job, q=axis, a=axis, threads=3, progress=note)
        self.assertGreater(min(left), 0)

    def test_instruction_sets_and_threads_change_no_bit(self):
        script = (
            "import hillsweep as hs, sys; chart = hs.solve(sys.argv[1], threads=3); "
            "print(chart['F'].tobytes().hex())"
        )
        chart = hs.solve(**JOB, threads=1)
        for isa in "portable", "avx2":
            command = [sys.executable, "-c", script, json.dumps(chart.job)]
            text = subprocess.check_output(command, env={**os.environ, "HILLSWEEP_ISA": isa})
            self.assertEqual(text.decode().strip(), chart["F"].tobytes().hex())

    def test_the_locale_is_ignored_and_kept(self):
        wanted, before = hs.solve(**JOB), locale.setlocale(locale.LC_ALL)
        self.addCleanup(locale.setlocale, locale.LC_ALL, before)
        chosen = locale.setlocale(locale.LC_ALL, "German" if os.name == "nt" else "C.UTF-8")
        self.assert_same(hs.solve(**JOB), wanted)
        with self.assertRaisesRegex(hs.JobError, r" 3\.14"):
            hs.solve("z'' + (a + q*cos(2*t))*z = 0", period=3, q=[1], a=[1], output="mu")
        self.assertEqual(locale.setlocale(locale.LC_ALL), chosen)


class Pages(Case):
    def setUp(self):
        super().setUp()
        if not (Path(hs._core.__file__).parent / "page.html").exists():
            self.skipTest("the package was built without the page")
        self.enterContext(mock.patch.dict(os.environ, PATH=""))

    def test_the_page_is_that_of_the_command(self):
        chart = hs.solve(**JOB, name="</script> é @JOB@")
        chart.explore().save(self.folder / "page.html")
        page = (self.folder / "page.html").read_bytes()
        command = [BIN / "hillsweep", "explore", "-", "-o", "-"]
        done = subprocess.run(command, input=json.dumps(chart.job).encode(), capture_output=True)
        # Two builds of the solver may differ in source paths.
        solver = re.compile(rb'data-(streams-)?size="\d+"|[\w+/=]{1000,}')
        self.assertTrue(solver.sub(b"", done.stdout).startswith(solver.sub(b"", page)), done.stderr)
        self.assertEqual(read_job_of(page.decode()), chart.job)

    def test_a_data_file_is_embedded(self):
        np.savetxt(self.folder / "w.txt", np.column_stack([self.t, self.w]))
        chart = hs.solve(**JOB | {"W": self.folder / "w.txt"})
        job = read_job_of(chart.explore().text)
        (self.folder / "w.txt").unlink()
        self.assert_same(hs.solve(job), chart)

    def test_named_cases_are_embedded(self):
        rows = [{"case": "slow", "k": 1}, {"case": "fast", "k": 2}]
        chart = hs.solve("x' = k", start={"x": 0}, t=1, output="x(1)", points=rows)
        points = read_job_of(chart.explore().text)["points"]
        self.assertEqual(points, {"case": ["slow", "fast"], "k": [1, 2]})

    def test_a_parameter_is_required(self):
        job = {"equations": "z'' = -k*z", "start": {"z": 1, "z'": 0}, "t": 1, "output": "z(1)"}
        hs.solve(**job, k=2).explore()
        with self.assertRaisesRegex(RuntimeError, "needs a parameter"):
            hs.solve(**job | {"equations": "z'' = -z"}).explore()

    def test_a_build_without_the_page_names_the_remedy(self):
        with (
            mock.patch("hillsweep._page._TEMPLATE", self.folder / "missing"),
            self.assertRaisesRegex(FileNotFoundError, "wheel"),
        ):
            hs.solve(**JOB).explore()


if __name__ == "__main__":
    unittest.main()
