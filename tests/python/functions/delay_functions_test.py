"""Delay equations as Python functions with the argument `past`, and as SymPy's equations."""

import functools
import json
import math
import unittest

import hillsweep as hs
import numpy as np
import sympy
from numpy.testing import assert_allclose, assert_array_less
from scipy.integrate import quad

T = np.array([0.0, 1, 2, 3])
DECAY = np.array([1, 0, -1 / 2, -1 / 6])  # x' = -x(t - 1) at these times, for the history 1
ONE = {"start": {"x": 1}, "t": T, "output": "x"}


def decay(y, t, past):
    return -past(t - 1)


class Twins(unittest.TestCase):
    def check(self, function, text, **job):
        """Both forms of the equations agree within their errors, which are small."""
        charts = [hs.solve(x, threads=1, **job) for x in (function, text)]
        for name in charts[1]:
            error = charts[0].error[name] + charts[1].error[name]
            assert_array_less(abs(charts[0][name] - charts[1][name]), error + 1e-13)
            assert_array_less(error, 1e-6)


class Functions(Twins):
    def test_the_argument_may_be_anywhere(self):
        def delay(past, t):
            return past(t - 1)

        for function in (
            decay,
            lambda t, y, *, past: [-past(t - 1)[0]],
            lambda y, t, past, /: -past(-1 + t, 0),
            lambda y, t, past, k=1: -k * delay(past, t),
        ):
            assert_allclose(hs.solve(function, **ONE)["x"], DECAY, atol=1e-8)

    def test_a_swept_delay_and_a_history(self):
        def function(y, t, tau, past):
            x, v = past(t - tau)
            y[0] = np.sin(y[0])  # this does not reach the past
            return [y[1], -y[0] - (0.3 * v if t < 4 else 0.2 * past(t - 2 * tau)[0] * math.cos(x))]

        text = "x'' = -sin(x) - where(t < 4, 0.3*x'(t - tau), 0.2*x(t - 2*tau)*cos(x(t - tau)))"
        start = {"x": "cos(t)", "x'": "-sin(t)"}
        self.check(function, text, start=start, t=8, tau=[0, 0.01, 1.5], output="x(8)")

    def test_a_complex_variable(self):
        self.check(
            lambda y, t, past: (1j - abs(y) ** 2) * y + 0.4j * past(t - 2).conj(),
            "E' = (i - abs(E)^2)*E + 0.4*i*conj(E(t - 2))",
            start={"E": "exp(i*t)"},
            t=7,
            output={"re": "re(E(7))", "im": "im(E(7))"},
        )

    def test_an_array_of_times(self):
        self.check(
            lambda y, t, past: past(t - np.array([0.5, 1, 1.5]))[::-1] @ [0.3, -0.5, -0.1],
            [
                "x' = 0.3*y(t - 0.5) - 0.5*y(t - 1) - 0.1*y(t - 1.5)",
                "y' = 0.3*x(t - 0.5) - 0.5*x(t - 1) - 0.1*x(t - 1.5)",
            ],
            start={"x": 1, "y": "t"},
            t=5,
            output="x(5)",
        )

    def test_a_network_with_one_delay(self):
        n, random = 40, np.random.default_rng(1)
        self.check(
            lambda y, t, past, A: A @ np.tanh(past(t - 0.7)) - y,  # noqa: N803
            "u[j]' = sum(A[j,k]*tanh(u[k](t - 0.7)), k) - u[j]",
            index={"j": n, "k": n},
            let={"A": random.normal(0, n**-0.5, (n, n))},
            start={"u": random.random(n)},
            t=4,
            output={"F[j]": "u[j](4)"},
        )

    def test_a_delay_for_each_connection(self):
        def by_arrays(y, t, past, weight, lag, v):
            return 1 + (weight * np.sin(past(t - lag / v, np.arange(n)) - y[:, None])).sum(1)

        def by_loops(y, t, past, weight, lag, v):
            return [
                1 + sum(weight[j, k] * np.sin(past(t - lag[j, k] / v)[k] - y[j]) for k in range(n))
                for j in range(n)
            ]

        n, random = 5, np.random.default_rng(2)
        for function in by_arrays, by_loops:
            self.check(
                function,
                "θ[j]' = 1 + sum(weight[j,k]*sin(θ[k](t - lag[j,k]/v) - θ[j]), k)",
                index={"j": n, "k": n},
                let={"weight": np.triu(random.random((n, n)), -1), "lag": random.random((n, n))},
                start={"θ[j]": "j + t"},
                v=[1, 3],
                t=3,
                output={"F[j]": "θ[j](3)"},
            )

    def test_a_history_from_a_table_or_a_function(self):
        job = ONE | {"start": {"x": "H(t)"}, "t": 1, "output": "x(1)"}
        for equations in decay, "x' = -x(t - 1)":
            table = hs.solve(equations, H=([-1, -0.5, 0], [0, 1, 2]), **job)
            sampled = hs.solve(equations, H={"is": math.cos, "t": [-1, 0]}, **job)
            assert_allclose([table["F"], sampled["F"]], [1, 1 - math.sin(1)])
        traced = hs.solve(decay, **job | {"start": {"x": lambda t: math.cos(t)}})
        assert_allclose(traced["F"], 1 - math.sin(1))
        with self.assertRaisesRegex(hs.TraceError, r"H\(t\)"):
            hs.solve(decay, **job | {"start": {"x": lambda t: math.gamma(t + 3)}})

    def test_the_job_shows_the_delay(self):
        job = hs.solve(
            lambda y, t, past: past(t - 1)[::-1], start={"x": 1, "y": 0}, t=1, output="x(1)"
        ).job
        self.assertIn("x' = y(t - 1)", json.dumps(job))

    def test_a_plan(self):
        plan = hs.plan(lambda y, t, past, tau: -past(t - tau), start={"x": 1}, t=3, output="x(3)")
        assert_allclose(plan(tau=[1, 0])["F"], [DECAY[-1], math.exp(-3)], atol=1e-8)

    def test_past_with_a_value_is_a_parameter(self):
        def function(y, t, past):
            return -past * y

        true = np.exp(-2 * T)
        for chart in (
            hs.solve(function, past=2, **ONE),
            hs.solve(function, let={"past": 2}, **ONE),
            hs.solve(lambda y, t, past=2: -past * y, **ONE),
            hs.solve(lambda past, t: -2 * past, **ONE),
            hs.plan(function, **ONE)(past=2),
        ):
            assert_allclose(chart["x"], true, atol=1e-8)
        assert_allclose(hs.odeint(function, 1, T, args=(2,))[:, 0], true, atol=1e-7)
        self.assertRaisesRegex(hs.JobError, "for past", hs.solve, function, **ONE)

    def test_other_times_are_refused(self):
        def integrate(past, t):
            return quad(lambda s: past(s)[0], t - 1, t)[0]

        for function, message in [
            (lambda y, t, past: past(t - 1 - y[0] ** 2), "neither on t nor"),
            (lambda y, t, past: past(max(t - 1, 0)), "neither on t nor"),
            (lambda y, t, past: past(0), "t minus a delay"),
            (lambda y, t, past: past(t / 2), "neither on t nor"),
            (lambda y, t, past: past(t + 1), "negative"),
            (lambda y, t, past: integrate(past, t), "quad|t minus a delay"),
        ]:
            self.assertRaisesRegex(hs.JobError, message, hs.solve, function, **ONE)


class SciPyInterface(unittest.TestCase):
    def test_odeint(self):
        def function(y, t, tau, past):
            return -past(t - tau)

        for tau, true in (1.0, DECAY), (0.0, np.exp(-T)), (4.0, 1 - T):
            assert_allclose(hs.odeint(function, 1, T, args=(tau,))[:, 0], true, atol=1e-7)
        sweep = hs.odeint(function, 1, T, args=(hs.axis([1, 4]),))
        assert_allclose(sweep[..., 0], [DECAY, 1 - T], atol=1e-7)
        assert_allclose(hs.odeint(functools.partial(decay), 1, T)[:, 0], DECAY, atol=1e-7)

    def test_solve_ivp_with_an_event(self):
        def event(t, y, past):
            return past(t - 0.25)[0] - 0.5

        events = [event, lambda t, y: math.exp(y[0]) - 1]
        options = {"events": events, "dense_output": True, "rtol": 1e-9, "atol": 1e-9}
        result = hs.solve_ivp(lambda t, y, past: -past(t - 1), (0, 3), [1], **options)
        assert_allclose(result.sol(T)[0], DECAY, atol=1e-7)
        assert_allclose(result.t_events, [[0.75], [1]])

    def test_scipy_never_takes_over(self):
        with self.assertRaisesRegex(hs.TraceError, "neither on t nor"):
            hs.odeint(lambda y, t, past: past(t - abs(y[0])), 1, T)
        with self.assertRaisesRegex(hs.JobError, "backward"):
            hs.odeint(decay, 1, -T)


class SymPy(Twins):
    def test_a_delayed_variable_and_derivative(self):
        t, tau = sympy.symbols(r"t \tau")
        x = sympy.Function(r"\theta")
        job = {"start": {"theta": sympy.cos(t), "theta'": 0}, "tau": [0, 0.6], "t": 5}
        text = "theta'' + theta(t - tau) + theta'(t - tau)/3 = 0"
        for velocity in x(t - tau).diff(t), x(t).diff(t).subs(t, t - tau):
            equation = x(t).diff(t, 2) + x(t - tau) + velocity / 3
            self.check(equation, text, output="theta(5)", **job)


if __name__ == "__main__":
    unittest.main()
