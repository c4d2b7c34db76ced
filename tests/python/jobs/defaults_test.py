"""The defaults of tables, noises and ranges give what the author of a job means."""

import re
import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal

INTAKE = {"equations": "c' = W(t)", "start": {"c": 0}}
NETWORK = {"index": {"j": 3}, "start": {"v[j]": 1}, "t": 1, "output": "sample(v[0](1))"}


def solve(*job, output, **keys):
    return hs.solve(*job, output={"F": output}, threads=1, **keys)["F"]


class Tables(unittest.TestCase):
    def test_an_infusion_gives_its_dose(self):
        t, w = [0, 1, 1.1, 8, 24], [100, 100, 0, 0, 0]
        for table in (t, w), {"x": t, "values": w}, {"x": t[::-1], "values": w[::-1]}:
            assert_allclose(solve(INTAKE, t=24, W=table, output="c(end)"), 105)

    def test_a_table_keeps_its_sign(self):
        for w in np.array([0, 0, 1, 12, 5, 1, 0, 0]), -np.array([9, 4, 0.1, 0, 0.5, 4, 9, 16]):
            found = solve(INTAKE, t=7, W=(np.arange(8), w), output=f"min({np.sign(w.sum())}*W)")
            assert_allclose(found, 0, atol=1e-9)

    def test_a_smooth_signal_keeps_its_spline(self):
        t = np.arange(45) * 2 * np.pi / 7.3
        assert_allclose(
            solve(INTAKE, t=30, W=(t, np.sin(t)), output="max(W, 6 < t < 9)"), 1, rtol=3e-3
        )

    def test_two_arguments_get_the_natural_spline_unless_it_overshoots(self):
        x, y = np.linspace(0, 1, 11), np.linspace(0, 40, 9)
        job = {"equations": "z' = U(s, 17)", "start": {"z": 0}, "t": 1, "output": "z(1)"}
        for values, interpolation in [
            (np.outer(np.exp(-4 * x), 2 + y / 20).round(3), "cspline"),
            (np.outer(x > 0.3, 1 + y), "bounded"),
            (np.outer(1 + x, y > 18), "bounded"),
        ]:
            table = {"x": x, "y": y, "values": values}
            stated = table | {"interpolation": interpolation}
            assert_array_equal(*(solve(**job, U=U, s=[0.25, 0.35]) for U in (table, stated)))


class SharedNoise(unittest.TestCase):
    def test_any_factor_and_any_spelling(self):
        for equations in [
            "v[j]' = -v[j] + v[j]*xi",
            "v[j]' = -v[j] + j*xi",
            ["v[0]' = xi", "v[1]' = 0", "v[2]' = xi"],
        ]:
            with self.assertRaisesRegex(hs.JobError, "elements of v"):
                hs.solve(equations, noise={"ito": "xi"}, **NETWORK)
        keys = {"start": {"v": np.ones(3)}, "t": 1, "output": NETWORK["output"], "noise": "xi"}
        with self.assertRaisesRegex(hs.JobError, "elements of v"):
            hs.solve(lambda v, t, xi: xi - v, **keys)

    def test_both_meanings(self):
        job = NETWORK | {"output": "expect((v[0](1) - v[1](1))^2)"}
        with self.assertRaises(hs.JobError) as caught:
            hs.solve("v[j]' = xi", noise="xi", **job)
        noises = re.findall(r"write (\S+)", str(caught.exception))
        for noise, true in zip(noises, [2, 0], strict=True):
            chart = hs.solve(f"v[j]' = {noise}", noise=noise, **job)
            self.assertLessEqual(abs(chart["F"] - true), chart.error["F"])

    def test_both_meanings_in_a_function(self):
        keys = {"start": {"v": np.ones(3)}, "t": 1, "output": "expect((v[0](1) - v[1](1))^2)"}
        for noise, true in ({"noise": "xi[j]", "index": {"j": 3}}, 2), ({"noise": "xi[0]"}, 0):
            chart = hs.solve(lambda v, t, xi: xi + 0 * v, **noise, **keys)
            self.assertLessEqual(abs(chart["F"] - true), chart.error["F"])


class Ranges(unittest.TestCase):
    def test_the_lowest_eigenvalue_is_found(self):
        job = {"equations": "u'' = -E*u", "start": {"u": 0, "u'": 1}, "t": 1}
        job |= {"find": {"E": {"from": 1, "to": "top"}}, "such_that": "u(1) = 0"}
        assert_allclose(solve(job, top=[100, 500, 1000], output="E"), np.pi**2)


if __name__ == "__main__":
    unittest.main()
