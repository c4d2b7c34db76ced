"""Removable singularities that the solution passes, such as that of u/(1 - exp(-u)) at 0."""

import unittest

import numpy as np
from all_methods import solve_quietly as solve
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from scipy import integrate, special
from true_values import assert_all_done

AMPLITUDES = np.geomspace(0.3, 20, 40)
PHASES = (np.arange(4000, dtype=np.longdouble) + 0.5) * np.arctan(np.longdouble(1)) / 500
FUNCTIONS = [
    "x/(1 - exp(-x))",
    "expm1(x/8)/x",
    "(x - 2)/(1 - e^(2 - x))",
    "(0.1*x + 0.05)/(exp(-(x + 0.5)/10) - 1)",
    "(1.5 - x)*cos(x)/(1 - exp(0.3*(x - 1.5)))",
    "c*x/(1 - exp(-c*x))",
    "x*(c - exp(-x/5))/(1 - exp(-x/5))",
    "sin(c*x)/x",
    "(1 - cos(x))/x^2",
    "(sin(x)/x)^2*tanh(x - 1)/(x - 1)",
    "1/tanh(x/c) - c/x",
    "x^-2 - sinh(x)^-2",
]


def average(function, amplitude):
    """The mean over x = amplitude sin(t) by the midpoint rule, whose nodes avoid 0."""
    names = vars(np) | {"x": np.multiply.outer(amplitude, np.sin(PHASES)), "c": 0.75}
    return eval(function.replace("^", "**"), names).mean(axis=1)


class Removable(unittest.TestCase):
    @unittest.skipIf(np.finfo(np.longdouble).nmant < 63, "the reference needs a wider long double")
    def test_rates_reductions_and_derivatives(self):
        """The solution starts at x = 0. Two values keep c a parameter of the model."""
        for function in FUNCTIONS:
            mean = average(function, AMPLITUDES)[:, None]
            slope = average(function, AMPLITUDES + 1e-30j).imag[:, None] * 1e30
            job = {"start": {"x": 0, "x'": "A", "s": 0}, "t": "2*pi"}
            job |= {"grid": {"A": AMPLITUDES, "c": [0.75, 0.75]}, "tolerance": 1e-8}
            equations = ["x'' = -x", f"s' = ({function})/(2*pi) + 0*c"]
            with self.subTest(function=function):
                output = {"F": "s(2*pi)", "mean": f"mean({function})"}
                chart = solve(equations, output=output, **job)
                assert_all_done(chart, mean, slack=1e-14)
                assert_all_done(chart, mean, name="mean", slack=1e-14)
                chart = solve(equations, output={"F": "diff(s(2*pi), A)"}, **job)
                assert_all_done(chart, slope, slack=1e-12)

    def test_hodgkin_huxley(self):
        rates = {
            "m": ("0.1*(V + 40)/(1 - exp(-(V + 40)/10))", "4*exp(-(V + 65)/18)"),
            "h": ("0.07*exp(-(V + 65)/20)", "1/(1 + exp(-(V + 35)/10))"),
            "n": ("0.01*(V + 55)/(1 - exp(-(V + 55)/10))", "0.125*exp(-(V + 65)/80)"),
        }
        equations = ["V' = J - 120*m^3*h*(V - 50) - 36*n^4*(V + 77) - 0.3*(V + 54.4)"]
        equations += [f"{x}' = {a}*(1 - {x}) - {b}*{x}" for x, (a, b) in rates.items()]
        start = {"V": -65, "m": 0.05, "h": 0.6, "n": 0.32}
        output = {"F": "V(20)", "slope": "diff(V(20), J)"}
        chart = solve(equations, start=start, t=20, J=np.linspace(3, 20, 69), output=output)

        def fun(t, y, current):
            v, m, h, n = y
            return [
                current - 120 * m**3 * h * (v - 50) - 36 * n**4 * (v + 77) - 0.3 * (v + 54.4),
                (1 - m) / special.exprel(-(v + 40) / 10) - 4 * np.exp(-(v + 65) / 18) * m,
                0.07 * np.exp(-(v + 65) / 20) * (1 - h) - h * special.expit((v + 35) / 10),
                0.1 * (1 - n) / special.exprel(-(v + 55) / 10) - np.exp(-(v + 65) / 80) * n / 8,
            ]

        options = {"method": "DOP853", "rtol": 1e-12, "atol": 1e-12}
        low, high = (
            integrate.solve_ivp(fun, [0, 20], [*start.values()], args=(x,), **options).y[0, -1]
            for x in (20 - 1e-3, 20 + 1e-3)
        )
        assert_array_equal(chart.status, 1)
        assert_allclose(chart["F"][-1], (low + high) / 2, rtol=1e-7)
        assert_allclose(chart["slope"][-1], (high - low) / 2e-3, rtol=1e-6)

    def test_a_force_of_an_oscillator(self):
        """The energy is conserved. The potential of (1 - cos z)/z^2 is Si(z) - (1 - cos z)/z."""
        job = {"start": {"z": 1, "z'": 0}, "t": 20, "q": np.linspace(0.1, 0.5, 64), "a": [1, 2]}
        chart = solve(
            "z'' = -a*z - q*(1 - cos(z))/z^2", output={"x": "z(20)", "v": "z'(20)"}, **job
        )
        q, a = np.meshgrid(job["q"], job["a"], indexing="ij")

        def potential(z):
            return a * z**2 / 2 + q * (special.sici(z)[0] - 2 * np.sin(z / 2) ** 2 / z)

        assert_array_equal(chart.status, 1)
        assert_allclose(chart["v"] ** 2 / 2 + potential(chart["x"]), potential(1.0), rtol=1e-9)

    def test_the_condition_of_an_event(self):
        p = np.linspace(0.01, 1.9, 1000)
        events = {"saturated": {"when": "1/tanh(x) - 1/x > 1/tanh(1) - 1", "stop": True}}
        chart = solve("x' = 1", start={"x": "-p"}, t=4, p=p, events=events, output="end")
        assert_all_done(chart, p + 1, name="end", slack=1e-15)

    def test_poles_remain(self):
        for function in "(x + 1e-9)/(1 - exp(-x))", "sin(x)/x^2", "1/tanh(x) - 1.000001/x":
            job = {"start": {"x": "-p", "s": 0}, "t": 2, "p": np.linspace(0.1, 1.9, 16)}
            chart = solve(["x' = 1", f"s' = {function}"], output={"F": "s(2)"}, **job)
            with self.subTest(function=function):
                assert_array_less(1, chart.status)


if __name__ == "__main__":
    unittest.main()
