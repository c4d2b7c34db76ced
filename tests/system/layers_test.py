#!/usr/bin/env python3
"""The rules of `layers` fire on small trees that break them, by an include and by a symbol."""

import os
import pathlib
import runpy
import subprocess
import tempfile
import unittest

LAYERS = runpy.run_path(os.path.join(os.path.dirname(os.path.abspath(__file__)), "layers"))
METHODS = ["taylor/integrator", "floquet", "epsilon"]


def check_solver(found):
    return [*LAYERS["check_methods"](found), *LAYERS["check_parser"](found)]


def check_folders(found):
    return [*LAYERS["check_table"](found, LAYERS["read_table"](LAYERS["SOURCE"])), *LAYERS["check_interfaces"](found)]


def judge(files, check=check_solver):
    """Writes the files below common/, compiles those that are C, and returns the violations."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = pathlib.Path(root, "common", name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            if name.endswith(".c") and "#include" not in text:
                subprocess.run(["cc", "-c", path, "-o", f"{path}.o"], check=True)
        found = [*LAYERS["read_includes"](root), *LAYERS["read_calls"](root, root)]
    return check(found)


def include(user, header, check=check_solver):
    return judge({user: f'#include "common/{header}"\n'}, check)


def call(user, definition, check=check_solver):
    return judge({user: "int f(void); int g(void) { return f(); }", definition: "int f(void) { return 1; }"}, check)


class Layers(unittest.TestCase):
    def test_parser_is_refused_in_the_solver(self):
        for user in "hill/drive/x.c", "solver/taylor/integrator/x.c", "hill/outputs/x.c", "solver/reference/x.c":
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
        for user, method in ("floquet", "taylor/integrator"), ("epsilon", "taylor/integrator"):
            self.assertRegex(*include(f"solver/{user}/x.c", f"solver/{method}/x.h"), "and the planner alone")
        self.assertRegex(*call("executor/x.c", "solver/floquet/x.c"), "refers to f, which is for")

    def test_planner_sees_only_the_top_of_a_method(self):
        for method in METHODS:
            self.assertEqual(include("solver/plan/planner.c", f"solver/{method}/x.h"), [])
        for header in "solver/taylor/x.h", "hill/methods/phase/x.h":
            self.assertRegex(*include("solver/plan/planner.c", header), "and the planner alone")

    def test_hill_methods_are_separate_from_the_others(self):
        for header in "hill/methods/x.h", "hill/methods/phase/x.h":
            for user in "executor/x.c", "solver/observers/x.c", "solver/method/x.c", "solver/plan/model_plan.c", "hill/x.c":
                self.assertRegex(*include(user, header), "and the planner alone")
        self.assertRegex(*include("hill/methods/x.c", "solver/floquet/x.h"), "and the planner alone")
        self.assertEqual(include("hill/x.c", "hill/methods/solver.h"), [])

    def test_table_refuses_upward_dependencies(self):
        for user, header in (("solver/plan", "hill/hill"), ("solver/search", "job/job"), ("solver/steady", "model/builder/x"),
                             ("solver", "results/arrays"), ("model", "model/analysis/x"), ("hill", "executor/executor"),
                             ("hill/outputs", "results/arrays"), ("hill/drive", "solver/plan/x"), ("executor", "sweep/sweep")):
            self.assertRegex(*include(f"{user}/x.c", f"{header}.h", check_folders), "does not allow")
        self.assertRegex(*call("base/x.c", "job/x.c", check_folders), "refers to f, which .* does not allow for base")
        self.assertRegex(*include("other/x.c", "base/err.h", check_folders), "has no row")

    def test_table_allows_indirect_dependencies(self):
        for user, header in (("sweep", "base/err"), ("hill/outputs", "results/point_status"), ("hill/methods", "solver/method/x"),
                             ("solver/steady", "solver/search/x"), ("solver/search", "numeric/lu")):
            self.assertEqual(include(f"{user}/x.c", f"{header}.h", check_folders), [])

    def test_only_interfaces_are_public(self):
        for user in "executor/x.c", "sweep/x.c", "../client/x.c":
            for header in "hill", "boundaries":
                self.assertEqual(include(user, f"hill/{header}.h", check_folders), [])
            for header in "internal", "slices", "methods/solver", "outputs/kernel":
                self.assertRegex(*include(user, f"hill/{header}.h", check_folders), "private to common/hill")
        self.assertRegex(*call("executor/x.c", "hill/slice.c", check_folders), "private to common/hill")
        self.assertRegex(*include("hill/hill.h", "hill/slice.h", check_folders), "opaque")
        self.assertRegex(*include("sweep/x.c", "executor/internal.h", check_folders), "private to common/executor")


if __name__ == "__main__":
    unittest.main()
