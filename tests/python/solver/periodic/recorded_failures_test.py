"""Random second-order equations, in random units, whose stated errors were once too small or whose
points failed. recorded_failures.json has z and z' of one point of each, at four times. They come
from Taylor series in long double, and `doubt` has their estimated errors."""

import json
import re
import unittest
import warnings
from pathlib import Path

import numpy as np
import work
from true_values import FINITE, assert_covers

RECORDS = json.loads(Path(__file__).with_name("recorded_failures.json").read_text())


def as_background(job):
    """Makes the equation that of y. z gets the same second derivative, and so equals y."""
    rate = re.sub(r"\bz\b", "y", job["equations"].removeprefix("z'' = "))
    for name, (value,) in job["grid"].items():
        rate = re.sub(rf"\b{name}\b", repr(value), rate)
    equations = [f"y'' = {rate}", f"z'' = q*({rate}) - a*z"]
    start = {name.replace("z", "y"): x for name, x in job["start"].items()} | job["start"]
    return job | {"equations": equations, "start": start, "grid": {"q": [1], "a": [0]}}


def widen(job):
    """Repeats a single point, since a small grid with a pulse would be left to Taylor series."""
    grid = {name: 64 * x if isinstance(x, list) else x for name, x in job["grid"].items()}
    return job | {"grid": grid}


class RecordedFailures(unittest.TestCase):
    def check(self, record, job, useful=FINITE):
        """Returns the integrators that have finished points."""
        values = [f"{x}({t!r})" for x in ("z", "z'") for t in job["t"][1:]]
        output = {f"F{k}": text for k, text in enumerate(values)}
        with warnings.catch_warnings(action="ignore"):
            chart, done = work.solve_and_count(job | {"output": output})
        value, error = (
            np.reshape([part[name].flat[record["point"]] for name in output], (2, -1))
            for part in (chart, chart.error)
        )
        true = np.array([record["z"], record["dz"]])
        assert_covers((value, error), true, useful, slack=np.array(record["doubt"]), rtol=2.0**-52)
        assert_covers((value, 1e-6 * abs(true).max(axis=1, keepdims=True)), true)
        return work.list_finishers(done)

    def test_single_equations(self):
        for record in RECORDS:
            with self.subTest(record["kind"], job=record["job"]):
                self.check(record, record["job"])

    def test_the_methods_for_hills_equation(self):
        for record in (x for x in RECORDS if "let" in x["job"]):
            with self.subTest(record["kind"], job=record["job"]):
                finishers = self.check(record, widen(record["job"]))
                self.assertEqual(bool(finishers), record["kind"].startswith("forced"))

    def test_backgrounds(self):
        """The narrow pulse must be found, but the background's error is too large to be kept."""
        for record in (x for x in RECORDS if x["kind"].startswith("background")):
            with self.subTest(record["kind"], job=record["job"]):
                useful = np.inf if "pulse" in record["kind"] else FINITE
                self.check(record, as_background(record["job"]), useful)


if __name__ == "__main__":
    unittest.main()
