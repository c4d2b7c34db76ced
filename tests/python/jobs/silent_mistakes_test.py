"""Calls whose results could silently differ from what was meant."""

import copy
import inspect
import pickle
import tempfile
import unittest
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np
from local_pool import LocalPool
from numpy.testing import assert_allclose

T = np.linspace(0, 10, 201)
SPRING = {"equations": "z'' + z = 0", "start": {"z": 1, "z'": 0}}
TRACED = {"equations": lambda y, t: [y[1], -y[0]], "start": {"z": 1, "v": 0}}


def solve(**keywords):
    """Returns the output F and the texts of the warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        return hs.solve(**keywords)["F"], [str(x.message) for x in caught]


class Brackets(unittest.TestCase):
    def test_an_integer_is_refused(self):
        for job in [
            SPRING,
            SPRING | {"output": "z[7] + 0*z'[8]", "t": [0, 1, 2, 10]},
            SPRING | {"output": "z[ n - 1 ]", "n": 8},
            SPRING | {"output": "G + 0", "G": "z[7]"},
            SPRING | {"output": "c*z[7]", "points": {"c": [1, 1]}},
            SPRING | {"t": {"from": 0, "to": "L", "count": 50}, "L": [9, 10]},
            TRACED,
            TRACED | {"t": 10},
        ]:
            with self.subTest(job), self.assertRaisesRegex(hs.JobError, r"z\(7\) for"):
                solve(**{"t": T, "output": "z[7]"} | job)

    def test_derivatives_and_definitions(self):
        for name in "z'", "E":
            with self.assertRaisesRegex(hs.JobError, rf"{name}\(t\[157\]\)"):
                solve(**SPRING, t=T, let={"E": "z^2"}, output=f"{name}[157]")

    def test_unambiguous_outputs_are_accepted(self):
        for output in "z(7)", "z[7.0]", "z[pi]", "z[t[140]]", "z(t[7])", "z[0]", "max(z[t])":
            for job in SPRING, TRACED:
                self.assertEqual(solve(**job, t=T, output=output)[1], [], output)
        for t in 10, np.arange(11):
            self.assertEqual(solve(**SPRING, t=t, output="z[10]")[1], [])

    def test_submit_refuses_it_too(self):
        job = SPRING | {"t": T.tolist(), "output": "1 + z[157]"}
        with LocalPool() as pool:
            self.assertRaisesRegex(hs.JobError, r"t\[157\]", pool.connect().submit, job)


class DataOfPlans(unittest.TestCase):
    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory()), "drive.csv")

    def write(self, level):
        self.file.write_text("t,w\n" + "".join(f"{t},{level}\n" for t in range(4)))

    def test_the_file_may_change_or_vanish(self):
        for change in lambda: self.write(2), self.file.unlink:
            self.write(1)
            plan = hs.plan("x' = -k*x + W(t)", start={"x": 0}, t=3, W=self.file, output="x(3)")
            change()
            for each in (
                plan,
                copy.copy(plan),
                copy.deepcopy(plan),
                pickle.loads(pickle.dumps(plan)),
            ):
                self.assertEqual(each(k=1)["F"], plan(k=1)["F"])
                assert_allclose(each(k=1)["F"], 1 - np.exp(-3))
                assert_allclose(each.curve(k=1, t=[3], wrt="k").jacobian["x"], 4 * np.exp(-3) - 1)


class Reports(unittest.TestCase):
    def test_an_overflow_is_reported(self):
        job = {"equations": "x' = k*x", "start": {"x": 1}, "t": 1, "output": "x(1)"}
        self.assertIn("1 of 2 points have the status overflow", solve(**job, k=[1, 1000])[1][0])
        for k in 1000, [1, 1000]:
            self.assertWarnsRegex(hs.PointsWarning, "overflow", hs.plan(job), k=k)

    def test_a_keyword_is_a_definition_unless_it_names_a_file(self):
        for formula in "z/2", "0.5*z", "z*5.e-1", "z*np.pi/2/np.pi":
            assert_allclose(solve(**SPRING, t=1, C=formula, output="C(1)")[0], np.cos(1) / 2)
        self.assertRaisesRegex(hs.JobError, "Path", solve, **SPRING, t=1, C="c.csv", output="C(1)")

    def test_editors_see_the_main_keywords(self):
        for function in hs.solve, hs.plan:
            self.assertLess({"start", "t", "output"}, set(inspect.signature(function).parameters))


if __name__ == "__main__":
    unittest.main()
