#!/usr/bin/env python3
"""tests/lint rejects faulty new files and ignores exempt ones, in a small tree without git history."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]
COPIED = ["tests/lint", "tests/lint_cache.py", ".clang-format", ".clang-tidy", "pyproject.toml", "CMakePresets.json",
          "tests/eslint.config.cjs", "client/page/jsconfig.json"]
GOOD_C = "int main(void)\n{\n    return 0;\n}\n"
BAD_HEADER = "static inline int same(int x)\n{\n    return x - x;\n}\n"
BAD_SHELL = "#!/bin/sh\nrm $1\n"


class Lint(unittest.TestCase):
    def setUp(self):
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="hs lint é")))
        for name in COPIED:
            self.write(name, "")
            shutil.copy(ROOT / name, self.tree / name)
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(small C)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\n"
                                     "add_executable(old old.c)\n")
        self.write("old.c", "int main(void){return 0;}\n")
        self.write("old.h", BAD_HEADER)
        self.write("old.sh", BAD_SHELL)
        self.write("tests/lint-exempt", "# comment\nold.c\nold.h\nold.sh\ntests/lint\ntests/lint_cache.py\n")

    def write(self, name, text):
        (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / name).write_text(text)

    def lint(self, *args, status, **env):
        done = subprocess.run([self.tree / "tests/lint", *args], cwd=self.tree, env=os.environ | env, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def git(self, *args):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *args], cwd=self.tree,
                       check=True, capture_output=True)

    def test_each_linter_rejects_a_new_file(self):
        faults = {
            "layout.c": ("int main(void){return 0;}\n", "clang-format-violations"),
            "null.c": ("int main(void)\n{\n    int *p = 0;\n    return *p;\n}\n", "core.NullDereference"),
            "new.h": (BAD_HEADER, "misc-redundant-expression"),
            "reserved.c": ("int __count;\n", "reserved-identifier"),
            "tests/unused.py": ("import os\n", "F401"),
            "tests/script": ("#!/usr/bin/env python3\nprint(undefined)\n", "F821"),
            "untyped.py": ("def f(x):\n    return x\n", "no-untyped-def"),
            "deploy/script": (BAD_SHELL, "SC2086"),
            "client/page/script/style.js": ("export var a = 1;\n", "no-var"),
            "client/page/script/types.js": ('export const b = Math.abs("1");\n', "TS2345"),
        }
        for name, (text, _) in faults.items():
            self.write(name, text)
        output = self.lint(status=1)
        for name, (_, finding) in faults.items():
            self.assertIn(name, output)
            self.assertIn(finding, output)
        for tool in ["clang-format-22", "clang-tidy-22", "ruff", "mypy", "shellcheck", "eslint", "tsc"]:
            self.assertIn(f"lint: {tool} failed", output)

    def test_a_header_is_checked_beside_its_source(self):
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(small C)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\n"
                                     "include_directories(.)\nadd_executable(old old.c)\n")
        modules = {
            "macro": ("#define TWICE(x) x * 2\n", "", "bugprone-macro-parentheses"),
            "inline": ("static inline int crash(void)\n{\n    int *p = 0;\n    return *p;\n}\n", "",
                       "core.NullDereference"),
            "needy": ("extern size_t count;\n", "#include <stddef.h>\n\n", "unknown type name"),
        }
        for name, (header, before, _) in modules.items():
            self.write(f"module/{name}.h", header)
            self.write(f"module/{name}.c", f'{before}#include "module/{name}.h"\n\n{GOOD_C}')
        output = self.lint(status=1)
        for name, (_, _, finding) in modules.items():
            self.assertRegex(output, rf"module/{name}\.h:.*{finding}")

    def test_every_variant_of_conditional_code_is_checked(self):
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(small C)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\n"
                                     "foreach(width 1 2 3)\nadd_library(v${width} kernel.c)\n"
                                     "target_compile_definitions(v${width} PRIVATE WIDTH=${width})\nendforeach()\n")
        self.write("kernel.c", f"#if WIDTH == 2\n{BAD_HEADER}#endif\n")
        self.assertIn("misc-redundant-expression", self.lint(status=1))

    def prepare_cache(self):
        """Returns the environment of an empty cache, for a tree in which src/new.c passes."""
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(small C)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\n"
                                     "include_directories(.)\nadd_executable(new src/new.c)\n")
        self.write("old.h", '#include "divisor.h"\n')
        self.write("divisor.h", "#ifndef DIVISOR\n#define DIVISOR 1\n#endif\n")
        self.write("src/new.c", '#include "old.h"\n\nint __count; // NOLINT\n\n' + GOOD_C.replace("0", "77 / DIVISOR"))
        self.write("src/alone.h", '#include "old.h"\n\nextern int numbers[DIVISOR - 1];\n')
        return {"XDG_CACHE_HOME": self.enterContext(tempfile.TemporaryDirectory())}

    def test_the_cache_passes_no_changed_file(self):
        cache = self.prepare_cache()
        files = "src/new.c", "src/alone.h"
        self.lint(*files, status=0, **cache)
        both = ["DivideZero", "negative size"]
        changes = [
            ("src/new.c", " // NOLINT", "", ["reserved-identifier"]),
            ("divisor.h", "1", "0", both),
            ("src/old.h", "", "#define DIVISOR 0\n", both),  # hides the other old.h
            ("CMakeLists.txt", "add_exe", "add_compile_definitions(DIVISOR=0)\nadd_exe", both),
            ("old.h", "divisor.h", "absent.h", ["file not found"]),
            (".clang-tidy", "-readability-magic", "readability-magic", ["magic-numbers"]),
            ("src/.clang-tidy", "", "InheritParentConfig: true\nChecks: '*-magic-numbers'\n", ["magic-numbers"]),
        ]
        for name, old, new, findings in changes:
            original = (self.tree / name).read_text() if old else ""
            self.write(name, original.replace(old, new))
            with self.subTest(name):
                output = self.lint(*files, status=1, **cache)
                self.assertEqual([x for x in findings if x in output], findings)
            if old:
                self.write(name, original)
            else:
                (self.tree / name).unlink()
        self.assertEqual(len(list(Path(cache["XDG_CACHE_HOME"]).glob("*/*/*"))), 4)  # alone.h passed twice more

    def test_the_cache_serves_other_clones_but_not_other_linters(self):
        env = self.prepare_cache()
        tools, real = Path(env["XDG_CACHE_HOME"]), Path(shutil.which("clang-tidy-22")).resolve()
        for name in "clang", "clang-scan-deps":
            (tools / name).symlink_to(real.with_name(name))
        linter = tools / "clang-tidy-22"
        linter.write_text(f'#!/bin/sh\necho "$@" >>"{tools}/calls"\nexec {real} "$@"\n')
        linter.chmod(0o755)

        def count_runs():
            self.lint("src/new.c", "src/alone.h", status=0, PATH=f"{tools}:{os.environ['PATH']}", **env)
            return (tools / "calls").read_text().count(" src/")

        self.assertEqual(count_runs(), 2)
        self.tree = shutil.copytree(self.tree, tools / "clone", ignore=shutil.ignore_patterns("build"))
        self.assertEqual(count_runs(), 2)
        linter.write_text(linter.read_text() + "# another version\n")
        self.assertEqual(count_runs(), 4)

    def test_exempt_files_and_untyped_tests_pass(self):
        self.write("new.c", '#include "old.h"\n\n' + GOOD_C)
        self.write("tests/untyped.py", "def f(x):\n    return x\n")
        self.assertIn("files checked: 2", self.lint(status=0))

    def test_only_named_files_are_checked(self):
        self.write("bad.sh", BAD_SHELL)
        self.write("good.sh", "#!/bin/sh\ntrue\n")
        self.lint("good.sh", "old.sh", status=0)
        self.lint("bad.sh", status=1)
        self.assertIn("not a file", self.lint("absent.sh", status=2))

    def test_missing_linter_fails(self):
        self.write("good.sh", "#!/bin/sh\ntrue\n")
        (self.tree / "python3").symlink_to(sys.executable)
        self.assertIn("not installed: shellcheck", self.lint(status=1, PATH=str(self.tree)))

    def test_moved_file_stays_exempt(self):
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "old files")
        self.git("mv", "old.sh", "tests/moved.sh")
        self.git("rm", "old.h")
        self.assertIn("lists missing files: old.h, old.sh", self.lint(status=1))
        self.lint("--moved", status=0)
        self.lint(status=0)
        self.write("old.sh", BAD_SHELL)
        self.lint(status=1)


if __name__ == "__main__":
    unittest.main()
