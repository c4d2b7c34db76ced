"""The progress of hs.solve, and Ctrl-C, in a real terminal and in a real Jupyter kernel."""

import os
import queue
import re
import select
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from local_pool import HANGS_S

# A call without the keyword k would take minutes.
SETUP = """
import hillsweep as hs, numpy as np
from hillsweep import _progress
_progress.DELAY_S = 0
def solve(k=np.linspace(1, 2, 10**6), **keys):
    hs.solve("x'' = -k*sin(x)", start={"x": 1, "x'": 0}, t=1000, k=k, output="x(end)",
             threads=1, **keys)
"""
LINE = r"\r +\d+% of 1,000,000 points, ETA \d+ (s|min|h)"
KEPT = r"([\d,]+) of 1,000,000 points are kept"
# An executor reports its progress at once, so a short job shows whether a line is drawn.
SHORT_CALLS = """
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from multiprocessing import get_context
def solve_few(count, **keys):
    with ThreadPoolExecutor(1) as pool:
        solve(np.ones(count).cumsum(), executor=pool, **keys)
if __name__ == "__main__":
    for method in "fork", "spawn":
        with ProcessPoolExecutor(1, get_context(method)) as pool:
            pool.submit(solve_few, 2).result()
    with ThreadPoolExecutor(1) as pool:
        pool.submit(solve_few, 3).result()
    solve_few(4, progress=False)
    solve_few(5)
    _progress.DELAY_S = 1e9
    solve_few(6)
    print("finished")
"""


@unittest.skipUnless(sys.platform == "linux", "the terminal is opened as on Linux")
class Terminal(unittest.TestCase):
    def write_script(self, text):
        script = self.enterContext(tempfile.NamedTemporaryFile("w", suffix=".py"))
        print(SETUP + text, file=script, flush=True)
        return script.name

    def start(self, text):
        self.terminal, other_end = os.openpty()
        self.addCleanup(os.close, self.terminal)
        self.addCleanup(os.close, other_end)
        words = ["setsid", "--ctty", sys.executable, self.write_script(text)]
        child = self.enterContext(
            subprocess.Popen(words, stdin=other_end, stdout=other_end, stderr=other_end)
        )
        self.addCleanup(child.kill)

    def read_until(self, pattern):
        text = ""
        while not re.search(pattern, text):
            self.assertTrue(select.select([self.terminal], [], [], HANGS_S)[0], text)
            text += os.read(self.terminal, 4096).decode()
        return text

    def test_progress_and_ctrl_c(self):
        self.start(
            "import signal\nsignal.signal(signal.SIGINT, signal.default_int_handler)\nsolve()"
        )
        self.read_until(LINE)
        os.write(self.terminal, b"\x03")
        self.assertIn("\nTraceback", self.read_until(KEPT))

    def test_only_a_long_call_of_the_main_program_is_shown(self):
        self.start(SHORT_CALLS)
        text = self.read_until("finished")
        self.assertEqual(set(re.findall(r"of (\d) points", text)), {"5"})
        self.assertRegex(text, r"\r100% of 5 points *\r\nfinished")

    def test_redirected_output_stays_empty(self):
        done = subprocess.run(
            [sys.executable, self.write_script(SHORT_CALLS)], capture_output=True, timeout=HANGS_S
        )
        self.assertEqual((done.stdout, done.stderr), (b"finished\n", b""))


class Notebook(unittest.TestCase):
    def setUp(self):
        try:
            from jupyter_client import KernelManager
        except ImportError:
            self.skipTest("Jupyter is not installed")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(mock.patch.dict(os.environ, IPYTHONDIR=folder, JUPYTER_DATA_DIR=folder))
        self.kernel = KernelManager(transport="ipc", ip=f"{folder}/kernel")
        self.kernel.kernel_spec.argv[0] = sys.executable
        self.kernel.start_kernel()
        self.addCleanup(self.kernel.shutdown_kernel, now=True)
        self.client = self.kernel.client()
        self.client.start_channels()
        self.addCleanup(self.client.stop_channels)
        self.client.wait_for_ready(HANGS_S)

    def read_until(self, pattern):
        text = ""
        while not re.search(pattern, text):
            try:
                content = self.client.get_iopub_msg(timeout=HANGS_S)["content"]
            except queue.Empty:
                self.fail(f"the kernel's output ends with {text!r}")
            text += content.get("text", "") + "\n".join(content.get("traceback", ()))
        return text

    def test_progress_and_interrupt(self):
        self.client.execute(SETUP + "solve()", stop_on_error=False)
        self.read_until(LINE)
        self.kernel.interrupt_kernel()
        kept = re.search(KEPT, self.read_until(KEPT))[1].replace(",", "")
        self.client.execute("solve(progress=lambda done, _: print('begins at', done) or 1/0)")
        self.assertIn(f"begins at {kept}\n", self.read_until(r"begins at \d+\n"))


if __name__ == "__main__":
    unittest.main()
