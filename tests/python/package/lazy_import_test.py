"""The package loads its folders on demand, and its lazy names behave like ordinary ones."""

import inspect
import json
import subprocess
import sys
import textwrap
import unittest

import hillsweep as hs
from second_python import needs_second_python

PREAMBLE = """
import json, sys
import hillsweep as hs
DECAY = {"start": {"x": 1}, "t": 1, "k": [1, 2], "output": "x(1)", "threads": 1}
"""
ON_DEMAND = {"_ivp", "_plot", "_remote", "_storage", "_trace", "cellml", "sbml"}


def run(script):
    """Returns the modules that a new Python has loaded after the script."""
    text = f"{PREAMBLE}\n{textwrap.dedent(script)}\nprint(json.dumps(list(sys.modules)))"
    output = subprocess.check_output([sys.executable, "-c", text], text=True, timeout=100)
    return set(json.loads(output))


def list_folders(modules):
    return ON_DEMAND & {x.split(".")[1] for x in modules if x.startswith("hillsweep.")}


@needs_second_python
class NewProcess(unittest.TestCase):
    def test_a_call_with_text_loads_no_folder_that_it_does_not_need(self):
        modules = run("""
            events = {"low": {"when": "x < 0.1", "stop": True}}
            hs.solve("x' = -k*x", **DECAY)
            hs.solve("x' = -k*x", **DECAY, events=events)
            hs.plan("x' = -k*x", start={"x": 1}, t=1, output="x(1)")(k=1)
        """)
        self.assertEqual(list_folders(modules), set())
        self.assertNotIn("hillsweep._function.function", modules)
        self.assertLessEqual(sum(x.startswith("hillsweep") for x in modules), 70)

    def test_a_call_with_a_function_loads_nothing_for_other_machines(self):
        modules = run("""
            hs.solve(lambda y, t, k: -k*y, **DECAY)
            hs.odeint(lambda y, t: -y, 1, [0, 1])
        """)
        self.assertEqual(list_folders(modules), {"_ivp", "_trace"})

    def test_threads_make_their_first_calls_together(self):
        run("""
            import concurrent.futures, threading
            calls = 2 * [
                lambda: hs.solve("x' = -k*x", **DECAY),
                lambda: hs.solve(lambda y, t, k: -k*y, **DECAY),
                lambda: hs.odeint(lambda y, t: -y, 1, [0, 1]),
                lambda: hs.Broker,
            ]
            barrier = threading.Barrier(len(calls))
            sys.setswitchinterval(1e-5)
            with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
                list(pool.map(lambda call: (barrier.wait(), call()), calls))
        """)

    def test_names_can_be_listed_patched_and_described(self):
        run("""
            import pydoc
            from unittest import mock
            assert set(hs.__all__) <= set(dir(hs))
            with mock.patch("hillsweep.solve", return_value=1):
                assert hs.solve() == 1
            assert hs.solve("x' = -k*x", **DECAY)["F"].shape == (2,)
            assert "Solve a job for its whole grid" in pydoc.plain(pydoc.render_doc(hs))
        """)


class Annotations(unittest.TestCase):
    def test_public_functions_have_signatures(self):
        members = [getattr(hs, name) for name in hs.__all__]
        for kind in [x for x in members if inspect.isclass(x)]:
            members += [x for _, x in inspect.getmembers(kind)]
        for function in filter(inspect.isfunction, members):
            with self.subTest(function.__qualname__):
                inspect.signature(function)


if __name__ == "__main__":
    unittest.main()
