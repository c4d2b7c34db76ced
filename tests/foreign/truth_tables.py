"""Checks the installed package against tests/truth, as solver_truth_test.c checks the
worker: every stated error covers the true one, and the error of z is within the tolerance."""

import itertools
import json
import platform
from pathlib import Path

import hillsweep as hs
import numpy as np

TABLES = sorted((Path(__file__).resolve().parents[1] / "truth").glob("*.txt"))
MARK = "# job: "


def check_table(file, tolerance, method):
    lines = file.read_text(encoding="utf-8").splitlines()
    jobs = [json.loads(line.removeprefix(MARK)) for line in lines if line.startswith(MARK)]
    rows, columns, _, _, *truths, omega, kappa = np.loadtxt(lines, unpack=True)
    at = rows.astype(int), columns.astype(int)
    charts = [hs.solve(job | {"tolerance": tolerance, "solver": method}) for job in jobs]
    outputs = [(name, chart) for chart in charts for name in chart]
    case = f"{file.name} at {tolerance} by {method}"
    errors = [abs(chart[name][at] - x) for (name, chart), x in zip(outputs, truths, strict=True)]
    for (name, chart), error in zip(outputs, errors, strict=True):
        assert (error <= chart.error[name][at]).all(), f"{case}: the error of {name} is understated"
    allowed = tolerance * (1 + np.hypot(truths[0], truths[1] / omega)) + 16 * 2.0**-53 * kappa
    assert (errors[0] <= allowed).all(), f"{case}: the tolerance is exceeded"
    return len(rows)


points = 0
for table, tolerance in itertools.product(TABLES, (1e-6, 1e-9, 1e-12)):
    points += check_table(table, tolerance, "auto")
assert points > 0
system = " ".join(platform.libc_ver()).strip() or platform.system()
print(f"{len(TABLES)} tables, {points} points, on {system}")
