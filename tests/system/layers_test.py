#!/usr/bin/python3
"""The rules of `layers` for the solver fire on small trees that break them, by an include and by a symbol."""

import os
import pathlib
import runpy
import subprocess
import tempfile
import unittest

LAYERS = runpy.run_path(os.path.join(os.path.dirname(os.path.abspath(__file__)), "layers"))
METHODS = ["taylor/integrator", "floquet", "smoothing"]


def judge(files):
    """Writes the files below common/, compiles those that are C, and returns the violations."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = pathlib.Path(root, "common", name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            if name.endswith(".c") and "#include" not in text:
                subprocess.run(["cc", "-c", path, "-o", f"{path}.o"], check=True)
        found = [*LAYERS["read_includes"](root), *LAYERS["read_calls"](root, root)]
    return [*LAYERS["check_methods"](found), *LAYERS["check_parser"](found)]


def include(user, header):
    return judge({user: f'#include "common/{header}"\n'})


def call(user, definition):
    return judge({user: "int f(void); int g(void) { return f(); }", definition: "int f(void) { return 1; }"})


class Layers(unittest.TestCase):
    def test_parser_is_refused_in_the_solver(self):
        for user in "hill/drive/x.c", "solver/taylor/integrator/x.c", "hill/outputs/x.c", "hill/leaf/x.c", "solver/reference/x.c":
            for header in "expr/scope.h", "expr/parser.h", "model/builder/build.h", "job/job.h":
                self.assertRegex(*include(user, header), "may not parse")
            self.assertEqual(include(user, "expr/graph.h"), [])

    def test_parser_is_refused_by_its_symbols(self):
        self.assertRegex(*call("hill/drive/x.c", "expr/scope.c"), "refers to f, but the solver may not parse")
        self.assertEqual(call("hill/drive/x.c", "expr/graph.c"), [])

    def test_parser_is_refused_behind_another_header(self):
        files = {"solver/plan/x.c": '#include "common/model/x.h"', "model/x.h": '#include "common/expr/scope.h"'}
        self.assertRegex(*judge(files), "x.c includes common/model/x.h, but")

    def test_method_is_refused_outside_itself(self):
        for method in METHODS:
            for user in "executor/x.c", "solver/observers/x.c", "solver/method/x.c", "solver/plan/model_plan.c":
                self.assertRegex(*include(user, f"solver/{method}/x.h"), "and the planner alone")
        for user, method in ("floquet", "taylor/integrator"), ("smoothing", "taylor/integrator"), ("hill", "floquet"):
            self.assertRegex(*include(f"solver/{user}/x.c", f"solver/{method}/x.h"), "and the planner alone")
        self.assertRegex(*call("executor/x.c", "solver/floquet/x.c"), "refers to f, which is for")

    def test_planner_sees_only_the_top_of_a_method(self):
        for method in METHODS:
            self.assertEqual(len(include("solver/plan/planner.c", f"solver/{method}/x.h")), method == "taylor")


if __name__ == "__main__":
    unittest.main()
