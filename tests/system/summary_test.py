#!/usr/bin/env python3
"""Skipped suites and cases reach the summary of tests/run with their reasons, through a real CTest."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]

PYTHON = """
import unittest
class Cases(unittest.TestCase):
    def test_first(self):
        print("long output\\n" * 5000)
        {first}
    @unittest.skip("needs root")
    def test_second(self):
        pass
unittest.main()
"""
C = """
#include "tests/unit/skip.h"
static void first(void **state) {{ {first}; }}
static void second(void **state) {{ skip_because("needs IPv6"); }}
int main(void) {{
    const struct CMUnitTest tests[] = {{cmocka_unit_test(first), cmocka_unit_test(second)}};
    return cmocka_run_group_tests(tests, NULL, NULL);
}}
"""
SUITES = {
    "all.py": PYTHON.format(first="self.skipTest('needs root')"),
    "some.py": PYTHON.format(first="pass"),
    "fails.py": PYTHON.format(first="self.fail()"),
    "empty.py": "import unittest\nunittest.main()\n",
    "forgotten.py": "import unittest\n",
    "all.c": C.format(first="skip()"),
    "some.c": C.format(first=""),
    "fails.c": C.format(first="fail()"),
}
EXPECTED = """\
skipped  all.c: needs IPv6
skipped  all.c: no reason given
skipped  all.py: needs root
skipped  fails.c, second: needs IPv6
skipped  fails.py, Cases.test_second: needs root
skipped  some.c, second: needs IPv6
skipped  some.py, Cases.test_second: needs root
not run  suites that are left to tests/run --all: 1
FAILED   lint
FAILED   absent
FAILED   empty.py
FAILED   fails.c
FAILED   fails.py
FAILED   forgotten.py
FAILED   lost.xml has no suites
suites: 2 passed, 7 failed, 2 skipped
"""


class Summary(unittest.TestCase):
    def test_every_outcome(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs summary é")))
        project = ["cmake_minimum_required(VERSION 4.4)", "project(suites NONE)", "enable_testing()",
                   f"include([[{ROOT}/tests/suites.cmake]])", "add_cmocka_suite(absent ./absent)",
                   "add_cmocka_suite(long ./long)", "set_tests_properties(long PROPERTIES DISABLED TRUE)",
                   f"set(HILLSWEEP_TEST_PYTHON [[{sys.executable}]])"]
        for name, text in SUITES.items():
            (folder / name).write_text(text)
            if name.endswith(".c"):
                subprocess.run(["cc", "-I", ROOT, name, "-lcmocka", "-o", f"{name}.out"], cwd=folder, check=True)
                project.append(f"add_cmocka_suite({name} ./{name}.out)")
            else:
                project.append(f"add_python_suite({name} {name})")
        (folder / "CMakeLists.txt").write_text("\n".join(project))
        subprocess.run(["cmake", "-G", "Ninja", "."], cwd=folder, check=True, stdout=subprocess.DEVNULL)
        ctest = subprocess.run(["ctest", "--output-junit", "junit.xml", "--test-output-size-passed", "0"],
                               cwd=folder, capture_output=True, text=True)
        self.assertRegex(ctest.stdout, r"all\.py \.+\*+Skipped")
        self.assertRegex(ctest.stdout, r"all\.c \.+\*+Skipped")
        summary = subprocess.run([sys.executable, ROOT / "tests/summary", "junit.xml", "--failed", "lint", "lost.xml"],
                                 cwd=folder, capture_output=True, text=True)
        self.assertEqual((summary.stdout, summary.returncode), (EXPECTED, 1), summary.stderr)


if __name__ == "__main__":
    unittest.main()
