"""Derivatives of defined functions, and initial conditions that use other ones."""

import unittest
from typing import Any

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

K = np.array([1.0, 2.0, 3.0])
REST = {"start": {"x": 1, "x'": 0}, "t": 1}


def value(*job: Any, output: str, **keys: Any) -> Any:
    chart = hs.solve(*job, output={"F": output}, threads=1, **keys)
    assert_allclose(hs.solve(chart.job, threads=1)["F"], chart["F"])
    return chart["F"]


class Derivatives(unittest.TestCase):
    def test_a_potential_in_each_spelling(self) -> None:
        for equations, let in [
            (["x'' + V'(x) = 0", "V(u) = k^2*u^2/2"], {}),
            (["x'' + V'(x) = 0", "V(x) = k^2*x^2/2"], {}),
            (["x'' + V'(x) = 0"], {"V(u)": "k^2*u^2/2"}),
            (["x'' = F(x)", "F(u) = -V'(u)", "V(u) = k^2*u^2/2"], {}),
            (["x'' = F", "F = -V'(x)", "V(u) = k^2*u^2/2"], {}),
            (["x'' = G'(x)", "G(u) = -V'(u)", "V(u) = k^2*u^3/6"], {}),
            (["d2x/dt2 + V''(x) = 0", "V(u) = k^2*u^3/6"], {}),
            (["x'' + V'(V'(x)) = 0", "V(u) = k*u^2/2"], {}),
            (["x'' + V'(2*x) = 0", "V(u) = square(k*u)/4", "square(u) = u^2"], {}),
        ]:
            for solver in "taylor", "runge-kutta":
                with self.subTest(equations=equations, solver=solver):
                    x = value(equations, let=let, k=K, output="x(1)", solver=solver, **REST)
                    assert_allclose(x, np.cos(K), atol=1e-7)

    def test_constants_results_and_parameters_as_arguments(self) -> None:
        job = {"equations": "x' = -x", "start": {"x": "V'(k)"}, "t": "V'(0.5)"}
        job["let"] = {"V(u)": "u^2", "W(u)": "sin(u)"}
        assert_allclose(value(job, k=K, output="V'(x(end))"), 4 * K / np.e, atol=1e-7)
        assert_allclose(value(job, k=K, output="diff(x(1), k) + W'''(0)"), 2 / np.e - 1, atol=1e-7)

    def test_a_pulse_a_table_and_a_sum(self) -> None:
        pulse = ["x' = f'(t) + f'", "f(t) = exp(-(t - 1)^2)"]
        assert_allclose(value(pulse, start={"x": 0}, t=1, output="x(1)"), 2 - 2 / np.e)
        table = {"x": [-2, 2], "values": [-2, 2], "interpolation": "linear"}
        x = value(["x'' + V'(x) = 0", "V(u) = U(u)^2/2"], U=table, output="x(1)", **REST)
        assert_allclose(x, np.cos(1))
        keys = {"index": {"j": 40, "k": 40}, "start": {"x[j]": "j/40"}, "t": 1, "output": "x[0](1)"}
        true = value("x[j]' = sum(sin(x[k] - x[j]), k)/40", **keys)
        for equations in [
            ["x[j]' = -sum(V'(x[k] - x[j]), k)/40", "V(u) = cos(u)"],
            ["x[j]' = V'(x[j])/40", "V(u) = sum(cos(x[k] - u), k)"],
        ]:
            assert_allclose(value(equations, **keys), true, atol=1e-7)

    def test_what_has_no_derivative_is_refused(self) -> None:
        for equations, fault in [
            (["x'' + V'(i*x) = 0", "V(u) = abs(u)^2"], "real"),
            (["x'' + V'(x, 1) = 0", "V(u, n) = u^n"], "one argument"),
            (["x'' + V'(x) = 0", "V(x) = E", "E = x^2"], "does not reach"),
            (["x'' + V'''''(x) = 0", "V(u) = u^6"], "at most 4"),
            (["x'' + V' = 0", "V(x) = x^2"], r"V'\(x\)"),
            (["x'' + E'(t) = 0", "E(t) = x^2"], ""),
            (["x'' + _derivative(_u) = 0"], "3 arguments"),
        ]:
            with self.subTest(equations), self.assertRaisesRegex(hs.JobError, fault):
                hs.solve(equations, output="re(x(1))", **REST)


class Starts(unittest.TestCase):
    def test_a_start_uses_another(self) -> None:
        a = np.array([0.6, 0.8])
        for start, let in ({"x'": "sqrt(1 - x^2)"}, {}), ({"x'": "w"}, {"w": "sqrt(1 - x^2)"}):
            x = value("x'' = -x", start=start | {"x": "A"}, let=let, A=a, t=1, output="x(1)")
            assert_allclose(x, np.sin(1 + np.arcsin(a)))

    def test_a_chain_a_history_and_a_function(self) -> None:
        start = {"x[j]": "x[j - 1] + 1", "x[0]": 1}
        keys = {"index": {"j": 50}, "start": start, "t": 1}
        self.assertEqual(value("x[j]' = 0", output="x[49](1)", **keys), 50)
        start = {"x": "t + 1", "y": "2*x"}
        assert_allclose(value(["x' = y(t - 1)", "y' = 0"], start=start, t=1, output="x(1)"), 2)
        x = value(lambda y, t: -y, start={"x": 3, "y": "2*x"}, t=1, output="y(1)")
        assert_allclose(x, 6 / np.e)

    def test_a_circle_is_refused(self) -> None:
        for start in {"x": "y", "y": "2*x"}, {"x": "x", "y": 1}, {"x": "y"}:
            with self.subTest(start), self.assertRaisesRegex(hs.JobError, "circular"):
                hs.solve(["x' = y", "y' = x"], start=start, t=1, output="x(1)")
        for start in "y(1)", "y(t - 1)", "max(y)":
            with self.subTest(start), self.assertRaises(hs.JobError):
                hs.solve(["x' = y", "y' = x"], start={"x": start, "y": 1}, t=1, output="x(1)")


if __name__ == "__main__":
    unittest.main()
