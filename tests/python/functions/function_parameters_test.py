"""Each parameter must reach the equations, or a message must say that it does not."""

import contextlib
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

T = np.array([1.0, 4, 12])


def eliminate(y, t, k, v=10.0):
    return -k / v * y


def decay(y, t, n, k, c):
    return [-k * c * y[j] for j in range(n)]


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="error"))

    @contextlib.contextmanager
    def assert_warns_once(self, pattern):
        with warnings.catch_warnings(record=True, action="always") as caught:
            yield
        self.assertEqual(len(caught), 1)
        self.assertRegex(str(caught[0].message), pattern)


class Defaults(Case):
    def test_a_parameter_of_a_plan(self):
        dose = {"dose": {"at": 0, "set": {"c": "100/v"}}}
        for keys in {"start": {"c": "100/v"}}, {"start": {"c": 0}, "events": dose}:
            curve = hs.plan(eliminate, t=12, **keys).curve(t=T, k=2, v=40, wrt="v")
            true = 2.5 * np.exp(-T / 20)
            assert_allclose(curve["c"], true)
            assert_allclose(curve.jacobian["c"][:, 0], true * (T / 20 - 1) / 40)

    def test_a_parameter_with_the_name_of_an_output(self):
        plan = hs.plan(lambda y, t, mu=1: -mu * y, start={"c": "mu"}, t=1, output="c(1)")
        assert_allclose(plan(mu=2)["F"], 2 * np.exp(-2))

    def test_a_constant_at_the_top_of_a_job(self):
        job = {"v": 40, "t": 4, "output": "c(4)"}
        chart = hs.solve(job, equations=eliminate, start={"c": "100/v"}, k=2)
        assert_allclose(chart["F"], 2.5 * np.exp(-0.2))

    def test_other_defaults_stay(self):
        self.assertEqual(hs.plan(eliminate, start={"v": 1}, t=1).parameters, ("k",))
        hs.plan(lambda y, t, pi=np.pi: -pi * y, start={"c": "pi"}, t=1)

    def test_positional_arguments(self):
        chart = hs.solve(lambda y, t, a=1, b=2, /: [a - b], start=[0], t=1, b=5, output="y0(1)")
        assert_allclose(chart["F"], -4)

    def test_a_default_that_cannot_be_bound(self):
        with self.assertRaisesRegex(hs.JobError, "default e=0.5"):
            hs.solve(lambda y, t, e=0.5: -e * y, start={"x": "1 - e"}, t=T)
        with self.assertRaisesRegex(hs.JobError, "default n=1"):
            hs.plan(lambda y, t, n=1: [-y[j] for j in range(n)], start={"x": "n"}, t=1)


class Replacements(Case):
    def test_only_the_needed_constants_are_frozen(self):
        for k, c in (1.0, 1.0), (1, 1), (1, 1.0):
            job = hs.solve(decay, n=2, k=k, c=c, start=[1, 1], t=1, output="y0(1)").job
            assert_allclose(hs.solve(job, k=[1, 2], c=3, n=2)["F"], np.exp([-3, -6]))

    def test_a_frozen_constant(self):
        job = hs.solve(decay, n=2, k=1, c=1, start=[1, 1], t=1, output="y0(1)/n").job
        for keys in {"n": 3}, {"points": {"n": [3, 4]}}:
            with self.assertRaisesRegex(
                hs.JobError, "new value of n would not change the equations"
            ):
                hs.solve(job, **keys)

    def test_an_unused_constant(self):
        job = {"equations": "x' = -k*x", "let": {"k": 1, "c": 1}, "start": {"x": 1}, "t": 1}
        job["output"] = "x(end)"
        for keys in {"c": 2}, {"let": {"c": 2}}:
            with self.subTest(**keys), self.assert_warns_once("new value of c has no effect"):
                hs.solve(job, **keys)
        for keys in {"k": 2}, {"c": 2, "k": "c"}, {"c": 2, "t": "c"}, {"let": {"k": 2, "c": 1}}:
            hs.solve(job, **keys)


class Times(Case):
    def test_a_stored_time_with_carry(self):
        def solve(reset, **keys):
            events = {"spike[j]": {"when": "v[j] > 1", "set": {"v[j]": 0, "s[j]": reset}}}
            job = {"index": {"j": 3}, "start": {"v": 0, "s": -1}, "t": 5, "events": events}
            equations = ["v[j]' = (I + j - v[j])*(t > s[j] + 0.2)", "s[j]' = 0"]
            hs.solve(equations, I=[2, 3], output="v[0](5)", error_control="local", **job, **keys)

        for reset in "t", "t + 0.1":
            with self.assertRaisesRegex(hs.JobError, r"the event \S+ stores t in s"):
                solve(reset, carry="I")
        solve("t")
        solve("sin(t) - 2", carry={"along": "I", "at": "end"})

    def test_a_parameter_moves_a_dose_before_the_initial_time(self):
        calls = lambda x: plan(lag=x), lambda x: plan(lag=[2, x]), lambda x: plan.curve(lag=x)
        for schedule in {"at": "lag"}, {"every": 1.1, "from": "lag"}:
            for call in calls:
                events = {"dose": schedule | {"set": {"c": "c + 1"}}}
                plan = hs.plan("c' = -c", start={"c": 0}, t=3, events=events, output="c(3)")
                plan(lag=[])
                call(0.0)
                with self.assertWarnsRegex(hs.PointsWarning, '"dose" precedes .* at lag = -0.01'):
                    call(-0.01)


if __name__ == "__main__":
    unittest.main()
