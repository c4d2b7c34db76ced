"""Algebraic constraints of index 1.

The values of Robertson's problem, the Akzo Nobel problem and the transistor amplifier are those
published in the Bari Test Set for IVP Solvers.
"""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any
from unittest import mock

import hillsweep as hs
import numpy as np
import work
from hillsweep._trace import coverage
from local_pool import BIN, LocalPool
from numpy import exp, log, sqrt
from numpy.testing import assert_allclose
from scipy.integrate import solve_ivp
from scipy.linalg import expm
from scipy.optimize import brentq, fsolve
from scipy.special import lambertw
from true_values import assert_covers

K, T = np.array([0.01, 0.5, 2.0]), np.linspace(0, 2, 9)
LINEAR, ROOT = ["x' = -k*z/2", "0 = z - x"], ["x' = -k*z^2", "z^2 = x"]  # z = 2 exp(-k t/2)
BOTH = (LINEAR, {"x": 2, "z": 1}), (ROOT, {"x": 4, "z": 1})
DOSE = {"dose": {"at": 1, "set": {"x": "x + 3"}}}


def check(true: Any, equations: Any, output: str, rtol: float = 1e-14, **keys: Any) -> None:
    chart = hs.solve(equations, output={"F": output}, **{"start": {"x": 4, "z": 1}, "t": T} | keys)
    size = np.max(np.abs(true))
    assert_covers(chart, true, 1e-5 * size, slack=rtol * size)


# The WSCC grid of nine buses, with three classical machines.
LINES = [(0, 3, 0.0576j, 0), (1, 6, 0.0625j, 0), (2, 8, 0.0586j, 0), (3, 4, 0.01 + 0.085j, 0.176)]
LINES += [
    (3, 5, 0.017 + 0.092j, 0.158),
    (4, 6, 0.032 + 0.161j, 0.306),
    (5, 8, 0.039 + 0.17j, 0.358),
]
LINES += [(6, 7, 0.0085 + 0.072j, 0.149), (7, 8, 0.0119 + 0.1008j, 0.209)]
Y = np.zeros((9, 9), complex)
for *ends, impedance, charging in LINES:
    Y[np.ix_(ends, ends)] += np.array([[1, -1], [-1, 1]]) / impedance + 0.5j * charging * np.eye(2)
X, H = np.array([0.0608, 0.1198, 0.1813]), np.array([23.64, 6.4, 3.01])
E, POWER = np.array([1.0566, 1.0502, 1.017]), np.array([0.716, 1.63, 0.85])
GRID_START = {f"d{j}": x for j, x in enumerate(np.radians([2.2717, 19.7315, 13.1752]))}
GRID_START |= {
    f"{x}{j}": float(x == "a") for x, n in [("w", 3), ("a", 9), ("b", 9)] for j in range(n)
}


def grid(t: float, y: Any, has_power_loads: bool) -> list[Any]:
    """The load of bus 5 rises steadily. Loads have a constant power, or a constant impedance."""
    d, w, a, b = y[:3], y[3:6], y[6:15], y[15:]
    real, imag = list(Y.real @ a - Y.imag @ b), list(Y.real @ b + Y.imag @ a)
    for j, p, q in (4, 1.25 + t / 4, 0.5), (5, 0.9, 0.3), (7, 1, 0.35):
        square = a[j] ** 2 + b[j] ** 2 if has_power_loads else 1
        real[j] += (p * a[j] + q * b[j]) / square
        imag[j] += (p * b[j] - q * a[j]) / square
    for j in range(3):
        real[j] -= (E[j] * np.sin(d[j]) - b[j]) / X[j]
        imag[j] += (E[j] * np.cos(d[j]) - a[j]) / X[j]
    electric = E * (a[:3] * np.sin(d) - b[:3] * np.cos(d)) / X
    return [*w, *((POWER - electric) * 60 * np.pi / H - w), *real, *imag]


def solve_grid_by_scipy(has_power_loads: bool) -> float:
    start = np.array(list(GRID_START.values()))

    def rate(t: float, x: Any) -> list[Any]:
        z = fsolve(lambda z: grid(t, np.append(x, z), has_power_loads)[6:], start[6:], xtol=1e-13)
        return grid(t, np.append(x, z), has_power_loads)[:6]

    x = solve_ivp(rate, (0, 0.3), start[:6], "DOP853", rtol=1e-12, atol=1e-12).y[:, -1]
    return float(x[1] - x[0])


class Published(unittest.TestCase):
    def compare(self, true: list[float], rtol: float, equations: list[str], **keys: Any) -> None:
        names = list(keys["start"])
        chart = hs.solve(equations, output={x: f"{x}(end)" for x in names}, **keys)
        for name, x in zip(names, true, strict=True):
            assert_covers(chart, x, 1e-3 * abs(x), name=name, rtol=rtol)
            assert_allclose(chart[name], x, 1e-8)

    def test_robertson(self) -> None:
        equations = ["a' = -0.04*a + 1e4*b*c", "b' = 0.04*a - 1e4*b*c - 3e7*b^2", "a + b + c = 1"]
        true = [0.2083340149701255e-7, 0.8333360770334713e-13, 0.9999999791665050]
        self.compare(true, 1e-12, equations, start={"a": 1, "b": 0, "c": 0}, t=1e11)

    def test_akzo_nobel(self) -> None:
        equations = [
            "a' = -2*r1 + r2 - r3 - r4",
            "b' = -r1/2 - r4 - r5/2 + 3.3*(0.9/737 - b)",
            "c' = r1 - r2 + r3",
            "d' = -r2 + r3 - 2*r4",
            "f' = r2 - r3 + r5",
            "0 = 115.83*a*d - g",
        ]
        let = {"r1": "18.7*a^4*sqrt(b)", "r2": "0.58*c*d", "r3": "0.58/34.4*a*f"}
        let |= {"r4": "0.09*a*d^2", "r5": "0.42*g^2*sqrt(b)"}
        start = {"a": 0.444, "b": 0.00123, "c": 0, "d": 0.007, "f": 0, "g": 0}
        true = [0.1150794920661702, 0.1203831471567715e-2, 0.1611562887407974]
        true += [0.3656156421249283e-3, 0.1708010885264404e-1, 0.4873531310307455e-2]
        self.compare(true, 1e-14, equations, let=let, start=start, t=180)

    def test_the_transistor_amplifier(self) -> None:
        equations = [
            "1e-6*(y2' - y1') = (y1 - 0.1*sin(200*pi*t))/1000",
            "1e-6*(y1' - y2') = (2*y2 - 6)/R + 0.01*i1",
            "-2e-6*y3' = y3/R - i1",
            "3e-6*(y5' - y4') = (y4 - 6)/R + 0.99*i1",
            "3e-6*(y4' - y5') = (2*y5 - 6)/R + 0.01*i2",
            "-4e-6*y6' = y6/R - i2",
            "5e-6*(y8' - y7') = (y7 - 6)/R + 0.99*i2",
            "5e-6*(y7' - y8') = y8/R",
        ]
        let = {"i1": "1e-6*expm1((y2 - y3)/0.026)", "i2": "1e-6*expm1((y5 - y6)/0.026)"}
        start = {f"y{j + 1}": y for j, y in enumerate([0, 3, 3, 6, 3, 3, 6, 0])}
        true = [-0.5562145012262709e-2, 3.006522471903042, 2.849958788608128, 2.926422536206241]
        true += [2.704617865010554, 2.761837778393145, 4.770927631616772, 1.236995868091548]
        self.compare(true, 1e-11, equations, let=let, R=9000, start=start, t=0.2)


class Linear(unittest.TestCase):
    def test_a_step_and_a_reset(self) -> None:
        keys = {"start": {"x": 0, "z": 0}, "events": {"halve": {"at": 2, "set": {"x": "x/2"}}}}
        true = (1 + exp(-K / 3)) / 2 * exp(-K / 3) / 3
        check(true, ["x' = k*z", "2*z + x = (t > 1) - z"], "z(3)", t=3, k=K, **keys)

    def test_the_force_in_a_pendulum(self) -> None:
        equations = ["x'' = -f*x", "y'' = -f*y - 1", "x*x'' + y*y'' + x'^2 + y'^2 = 0"]
        start = {"x": "sin(a)", "y": "-cos(a)", "x'": 0, "y'": 0, "f": 0}
        check(3 - 2 * np.cos([0.5, 1.5]), equations, "max(f)", start=start, t=4, a=[0.5, 1.5])

    def test_a_chain(self) -> None:
        inverse = np.linalg.inv(3 * np.eye(100) - np.eye(100, k=1) - np.eye(100, k=-1))
        neighbours = "where(j > 0, z[max(j - 1, 0)], 0) + where(j < 99, z[min(j + 1, 99)], 0)"
        true = (inverse @ expm(-inverse) @ np.arange(100))[50]
        equations = ["x[j]' = -z[j]", f"3*z[j] = x[j] + {neighbours}"]
        check(true, equations, "z[50](1)", index={"j": 100}, start={"x[j]": "j", "z[j]": 0})

    def test_other_keys(self) -> None:
        check(K, ["x' = k - z", "0 = z - 2*x"], "z", steady=True, k=K, t=None)
        check(-2, ["x' = 1 - z", "0 = z - 2*x"], "mu", steady=True, t=None)
        check(2, ["x' = -z", "0 = z - x(t - 1)"], "z(1.5)")

    def test_it_may_jump_beside_a_nonlinear_one(self) -> None:
        equations = ["x' = u", "0 = u - 5*(t > 1)", "z^2 = x"]
        check(3, equations, "z(2)", start={"x": 4, "u": 0, "z": 1})


class Monotonic(unittest.TestCase):
    def test_two_tanks_level_through_a_square_law(self) -> None:
        true = 0.5 + np.maximum(1 - 2 * T, 0) ** 2 / 2
        for loss in (
            "z*abs(z)",
            "abs(z)*z",
            "sign(z)*z^2",
            "z*sqrt(z^2)",
            "(3*z*abs(z) + abs(z)*z)/4",
        ):
            equations = ["x' = -2*z", "y' = 2*z", f"0 = {loss} - (x - y)"]
            check(true, equations, "x", start={"x": 1, "y": 0, "z": 1})

    def test_a_flow_reverses(self) -> None:
        def rate(t: float, x: Any, n: float) -> Any:
            return np.sign(2 * np.sin(t) - x) * abs(2 * np.sin(t) - x) ** (1 / n)

        true = [
            solve_ivp(rate, (0, 4), [4], "DOP853", args=(n,), rtol=1e-12, atol=1e-13).y[0, -1]
            for n in (1.852, 2)
        ]
        equations = ["x' = z", "z*abs(z)^(n - 1) = 2*sin(t) - x"]
        check(true, equations, "x(4)", 1e-8, t=4, n=[1.852, 2])

    def test_each_function_allows_a_jump(self) -> None:
        for g, true in (
            ("3*exp(2*z)", log(5 / 3) / 2),
            ("1 + 10^z", np.log10(4)),
            ("sinh(z - 1)", 1 + np.arcsinh(5)),
            ("9*tanh(z)", np.arctanh(5 / 9)),
            ("log10(z) + 3", 100),
            ("-z*z*z", -np.cbrt(5)),
            ("z^5 + 6", -1),
            ("1/z", 0.2),
            ("10/(1 + exp(-z)) + 1", log(2 / 3)),
        ):
            with self.subTest(g):
                check(true, ["x' = 0", f"{g} = x + (t > 1)"], "z(2)")

    def test_a_point_without_a_solution_fails(self) -> None:
        with self.assertWarns(hs.PointsWarning):
            chart = hs.solve(["x' = z", "exp(z) = k"], start={"x": 0, "z": 0}, t=1, k=[-1, np.e])
        assert_allclose(chart["x"][:, -1], [np.nan, 1])

    def test_the_unknown_still_has_a_derivative(self) -> None:
        check(1 / (4 + T), ["x' = 1", "exp(z) = x"], "z'")
        check(1 / 6, ["x' = 1", "exp(z) = x"], "rate(2)", let={"rate": "z'"})


class Nonlinear(unittest.TestCase):
    def test_the_guess_selects_the_root(self) -> None:
        true = [-2 * exp(-T / 2), 2 * exp(-T / 2)]
        check(true, ROOT, "z", k=1, start={"x": 4, "z": "g"}, g=[-9, 0.1])

    def test_a_sweep_stays_on_the_root_of_its_guess(self) -> None:
        k = np.geomspace(1e-12, 1e-3, 40)
        true = (9e-6 - k + sqrt((9e-6 - k) ** 2 + 4e-5 * k)) / 2
        equations = ["x[j]' = -z[j]", "z[j] + c[j] = x[j]", "k*c[j] = z[j]*(1e-6 - c[j])"]
        for size in 1, 2:
            keys = {"index": {"j": size}, "start": {"x": 1e-5, "z": 0, "c": 0}}
            check(true, equations, "z[0](0)", 1e-13, k=k, **keys)

    def test_a_guess_of_zero(self) -> None:
        keys: dict[str, Any] = {"start": {"x": 0, "z": 0}, "v": np.geomspace(0.1, 1000, 50)}
        v, diode = keys["v"], "(v - x - z)/1000 = 1e-12*(exp(z/0.026) - 1)"
        true = [
            brentq(lambda z, v=u: z + 1e-9 * np.expm1(z / 0.026) - v, 0, 1, xtol=1e-16) for u in v
        ]
        check(true, ["1e-6*x' = (v - x - z)/1000", diode], "z(0)", 1e-13, **keys)
        for g, true in ("z*abs(z)", sqrt(v)), ("200*log(z)", exp(v / 200)), ("z^3", np.cbrt(v)):
            check(true, ["x' = 1", f"{g} = x + v"], "z(0)", **keys)
        with self.assertWarnsRegex(hs.PointsWarning, "unique"):
            self.assertTrue(np.isnan(hs.solve(ROOT, start={"x": 4, "z": 0}, t=T, k=1)["z"]).all())

    def test_a_diode(self) -> None:
        equations, true = ["u' = z - u", "u - z = exp(z) - 1"], 2 * log(np.e - 1) - 1 + log(2)
        check(true, equations, "first(u < 1 + log(2))", start={"u": "e", "z": 0}, t=9)

    def test_a_rectifier(self) -> None:
        def rate(t: float, u: Any) -> Any:
            v = 5 * np.sin(100 * np.pi * t) - u + 1e-7
            current = 2.6e-4 * lambertw(1e-7 / 0.026 * exp(v / 0.026)).real - 1e-9
            return (current - u / 1000) / 1e-5

        t = T / 50
        true = solve_ivp(rate, t[[0, -1]], [0], "DOP853", t, rtol=1e-13, atol=1e-14, max_step=1e-4)
        equations = ["1e-5*u' = I - u/1000", "0 = 5*sin(100*pi*t) - u - 100*I - v"]
        keys = {"let": {"I": "1e-9*expm1(v/0.026)"}, "start": {"u": 0, "v": 0}, "t": t}
        check(true.y[0], equations, "u", 1e-11, **keys)

    def test_a_titration(self) -> None:
        def balance(ph: float, t: float) -> float:
            return float(0.1 * t + 10**-ph - 10 ** (ph - 14) - 1e-7 / (1e-6 + 10**-ph))

        true = [brentq(balance, 0, 14, (t,), xtol=1e-14) for t in T]
        equations = ["b' = 0.1", "b + h = 1e-14/h + 1e-7/(1e-6 + h)"]
        check(true, equations, "-log10(h)", 1e-11, start={"b": 0, "h": 1e-3})

    def test_a_start_at_zero_is_integrated_once(self) -> None:
        equations = ["x' = k - z", "0 = z + exp(z) - 1 - x"]
        chart, done = work.solve_and_count(equations, start={"x": 0, "z": 0}, t=T, k=K)
        self.assertEqual((chart.status.max(), done["taylor"].finished), (1, K.size))

    def test_a_steep_ramp(self) -> None:
        for ramp in "min(max((t - 1)/1e-6, 0), 1)", "(1 + tanh(1e6*(t - 1)))/2":
            check(3, ["x' = 0", f"z^2 = x + 5*{ramp}"], "z(2)")

    def test_a_start_from_rest(self) -> None:
        k = K[1:, None]
        true = (4 - 3 * exp(-k * T)) / k - T**2 + 2 * T / k + 2 * np.expm1(-k * T) / k**2
        equations = ["x' = 1 + 3*(t > 0) - k*z^3", "z^3 = x + t*t"]
        check(true, equations, "x", steady="before", k=K[1:])

    def test_an_equilibrium(self) -> None:
        equations = ["x' = k - z", "0 = z + z/(0.01 + z) - x"]
        keys = {"start": {"x": 0, "z": 0}, "k": K, "t": None}
        outputs = {"output": "z"}
        check(K + K / (0.01 + K), equations, "x", steady=True, **keys)
        chart = hs.solve(equations, steady=True, **keys, **outputs)
        self.assertIs(chart.job["steady"], True)
        assert_allclose(hs.solve(chart.job)["z"], K)
        equations[0] += " + (t > 1)"
        with self.assertRaisesRegex(hs.JobError, '"before"'):
            hs.solve(equations, steady=True, **keys, **outputs)
        check(K, equations, "z(0)", steady="before", **keys)

    def test_a_singular_mass_matrix_keeps_the_charge(self) -> None:
        for c in "1", "(1 + 0.5*cos(t)^2 + 0.5*sin(t)^2)/1.5":
            equations = [f"{c}*(x' - z') = -x", f"{c}*(z' - x') = -z"]
            check(1.5 * exp(-T / 2), equations, "x")

    def test_kinks(self) -> None:
        for g in "z + max(z, 0)", "where(z > 0, 2*z, z)":
            check(np.minimum(1 - T, (1 - T) / 2), ["x' = -1", f"{g} = x - 3"], "z")
        wave = abs(T % 1 - 0.5)
        check(sqrt(4 + wave), ["x' = 0", "z^2 = x + abs(mod(t, 1) - 0.5)"], "z")
        check(T**2 / 4, ["x' = t", "z + max(z, 0) = x - 4"], "z")

    def test_kinks_allow_a_rest_and_derivatives(self) -> None:
        valve = ["x' = q - z", "z*abs(z) + z/9 = x"]
        check(K**2 + K / 9, valve, "x(0)", q=0, k=K, steady={"before": {"q": "k"}})
        equations, keys = ["x' = -1 - z", "z + max(z, 0) = x - k"], {"k": K + 1.5}
        crossing = 2 * log(1 + (4 - keys["k"]) / 2)
        slope = -2 * exp(crossing - 2) / (6 - keys["k"])
        check(slope, equations, "diff(z(2), k)", **keys)
        with self.assertRaisesRegex(hs.JobError, "kink"):
            check(0, equations, "diff(first(z < 0), k)", **keys)

    def test_an_event_and_friction_outside_the_constraint(self) -> None:
        equations, start = ["x' = 0", "y' = -sign(y)", "z^2 = x + t"], {"x": 0, "y": 1, "z": 1}
        keys = {"start": start, "t": [1, 4], "events": {"e": {"when": "z > 1.5", "set": {"y": 9}}}}
        check(9 - 1.75, equations, "y(4)", **keys)

    def test_points_fail_with_their_reason(self) -> None:
        for g, x, reason in (
            ("z^2", -1, "guesses"),
            ("z^2", 1, "fold"),
            ("max(z, -z)", 1, "fold"),
            ("abs(z)", 1, "fold"),
        ):
            with self.subTest(g), self.assertWarnsRegex(hs.PointsWarning, reason):
                chart = hs.solve(["x' = -1", f"{g} = x"], start={"x": x, "z": 2}, t=[0, 0.75, 2])
                self.assertTrue(np.isnan(chart["z"][2]))
                if x > 0:  # the values before the fold are kept
                    self.assertAlmostEqual(chart["z"][1], 0.5 if g == "z^2" else 0.25)


class Both(unittest.TestCase):
    def test_the_default_output_and_the_curves_have_every_unknown(self) -> None:
        for equations, start in BOTH:
            chart = hs.solve(equations, start=start, t=T, k=2)
            assert_covers(chart, 2 * exp(-T), 1e-8, name="z", rtol=1e-15)
            curve = hs.plan(equations, start=start, t=T).curve(k=2, wrt=["k"])
            self.assertEqual(list(curve.error), ["x", "z"])
            assert_covers(curve, 2 * exp(-T), 1e-8, name="z", rtol=1e-15)
            assert_allclose(curve.jacobian["z"][:, 0], -T * exp(-T), 0, 1e-8)

    def test_derivatives_and_searches(self) -> None:
        for equations, start in BOTH:
            check(-exp(-K / 2), equations, "diff(z(1), k)", start=start, k=K)
            for how in 1, {"from": 0, "to": 9}:
                check(log(4), equations, "k", start=start, find={"k": how}, such_that="z(1) = 1")

    def test_spellings(self) -> None:
        check(log(4 + T), ["x' = 1", "exp(z) = x"], "z")
        check(log(4 + T), ["dx/dt = v", "v = 1", "exp(z) = x"], "z")
        check(log(4 + T), ["x' = 1", "f(z) = x"], "z", let={"f(u)": "exp(u)"})
        for rate in "x'", "dx/dt":
            check(log(4 + T), [f"{rate} = 1", "x = exp(z)"], "z")
        check(sqrt(4 + T), ["x' = 1", "z - 0 = x/z"], "z")
        check(log(4 - T), ["x' = 1", "exp(z) = x"], "z", t=-T)

    def test_arrays(self) -> None:
        for guess in {"z[j]": 1}, {"z": 1}, {"z": np.ones(16)}:
            keys = {"index": {"j": 16}, "start": {"x[j]": "1 + j"} | guess}
            check(3 * exp(-0.5), ["x[j]' = -z[j]^2", "z[j]^2 = x[j]"], "z[8](1)", **keys)

    def test_complex_unknowns(self) -> None:
        check(-4 * np.sin(T), ["x' = z", "0 = z + 1j*x"], "re(z)")
        check(2 * np.sin(T / 2), ["x' = 1j*x", "z^2 = x"], "im(z)")
        check(4 * np.cos(16 * T), ["x' = 1j*z*x", "0 = z - abs(x)^2"], "re(x) + 0*z")

    def test_python_functions(self) -> None:
        def linear(t: float, y: Any, k: float) -> list[Any]:
            return [-k * y[1] / 2, y[1] - y[0]]

        def root(t: float, y: Any, k: float) -> list[Any]:
            return [-k * y[1] ** 2, y[1] ** 2 - y[0]]

        def cells(t: float, y: Any) -> Any:
            return np.concatenate([-y[:3], y[3:] ** 2 - y[:3]])

        check(2 * exp(-K / 2), linear, "z(1)", algebraic="z", k=K, start={"x": 2, "z": 1})
        check(2 * exp(-K / 2), root, "z(1)", algebraic=["z"], k=K)
        start = {"x": np.array([1.0, 4, 9]), "z": np.ones(3)}
        check(3 * exp(-0.5), cells, "z[2](1)", algebraic="z", start=start)
        check(
            2 * exp(-K / 2), root, "y[1](1)", algebraic="y[1]", k=K, start={"y": np.array([4, 1])}
        )
        with self.assertRaises(hs.JobError) as caught:
            check(0, root, "z(1)", algebraic="w", k=K)
        self.assertEqual(caught.exception.path, "algebraic")

    def test_a_smooth_python_function_is_called_at_few_times(self) -> None:
        def root(t: float, y: Any, k: float) -> list[Any]:
            return [-k * y[1] ** 2, y[1] ** 2 - y[0]]

        with mock.patch.object(coverage, "follow", wraps=coverage.follow) as follow:
            hs.solve(root, start={"x": 4, "z": 1}, algebraic="z", k=K, t=1, output="z(1)")
        times = [x for call in follow.call_args_list for x in call.args[-1]]
        self.assertTrue(0 < len(times) < 20, len(times))

    def test_a_power_grid(self) -> None:
        for has_power_loads in False, True:
            true = solve_grid_by_scipy(has_power_loads)
            keys = {"start": GRID_START, "algebraic": list(GRID_START)[6:]}
            check(true, grid, "d1(0.3) - d0(0.3)", 1e-10, has_power_loads=has_power_loads, **keys)

    def test_a_broker_and_crosscheck(self) -> None:
        folder, pool = (
            self.enterContext(tempfile.TemporaryDirectory()),
            self.enterContext(LocalPool()),
        )
        pool.start_worker()
        for number, (equations, start) in enumerate(BOTH):
            job = {"equations": equations, "start": start, "t": 1, "grid": {"k": list(K)}}
            job["output"] = {"F": "z(1)"}
            assert_covers(hs.solve(job, broker=pool.address), 2 * exp(-K / 2), 1e-8, rtol=1e-15)
            Path(folder, f"job{number}.json").write_text(json.dumps(job))
            for command in ["run", f"job{number}.json"], ["crosscheck", f"job{number}"]:
                subprocess.run(
                    [BIN / "hillsweep", *command], cwd=folder, check=True, capture_output=True
                )


class Refusals(unittest.TestCase):
    def refuse(self, path: str, word: str, equations: Any, **keys: Any) -> None:
        keys = {"start": {"x": 4, "z": 1}, "t": 2, "output": "x(2)"} | keys
        with self.subTest(keys=keys), self.assertRaisesRegex(hs.JobError, word) as caught:
            hs.solve(equations, **keys)
        self.assertEqual(caught.exception.path, path)

    def test_jumps(self) -> None:
        recipe = r"1e-8\*z' = g"
        for jump in "(t > 1)", "mod(t, 1)", "floor(x)", "(t - 1)/abs(t - 1)", "atan(1/(t - 1))":
            self.refuse("equations", recipe, ["x' = 1", f"z^2 = x + {jump}"])
        self.refuse("events.dose.set.x", recipe, ROOT, k=1, events=DOSE)
        equations = ["x' = 1 - x", "z^2 = L*x"]
        self.refuse("steady.before.L", recipe, equations, L=4, steady={"before": {"L": 1}})
        self.refuse(
            "events.e.set.L", recipe, equations, L=4, events={"e": {"at": 1, "set": {"L": 1}}}
        )

    def test_the_recipe_has_a_bias_that_is_proportional_to_eps(self) -> None:
        eps = np.array([1e-6, 1e-7, 1e-8])
        keys = {"start": {"u": "e", "z": 0}, "t": 9, "eps": eps, "tolerance": 1e-11}
        equations = ["u' = z - u", "eps*z' = u - z - (exp(z) - 1)"]
        time = hs.solve(equations, output="first(u < 1 + log(2))", **keys)["F"]
        slope = (time - (2 * log(np.e - 1) - 1 + log(2))) / eps
        assert_allclose(slope, slope[0], 0.01)
        self.assertLess(abs(slope[0]), 1)

    def test_other_keys(self) -> None:
        for keys in {"output": "lyapunov"}, {"steady": {"section": 1}}, {"carry": "k"}:
            self.refuse("equations", "constraint", ROOT, k=K, **keys)
        self.refuse("equations", "delays", ["x' = -z", "z^2 = x(t - 1)"])
        self.refuse("equations", "noise", ["x' = xi", "z^2 = x"], noise="xi", output="expect(x(1))")
        for key, value in ("error_control", "local"), ("solver", "gsl"), ("solver", "rosenbrock"):
            self.refuse(key, "constraints", ROOT, k=K, **{key: value})

    def test_too_many_constraints(self) -> None:
        for size, power in (257, 1), (129, 2):
            equations = ["x[j]' = -z[j]", f"0 = z[j]^{power} - x[j]"]
            self.refuse("equations", "at most 256", equations, index={"j": size}, output="x[0](2)")
        # Reading stops at the limit, before the unknown name.
        unread = ["0 = z[j] - x[j]", "x[j]' = -z[j] + missing"]
        self.refuse("equations", "at most 256", unread, index={"j": 300}, output="x[0](2)")

    def test_a_higher_index(self) -> None:
        start = {"x": 1, "y": 0, "x'": 0, "y'": 0, "f": 0}
        pendulum = ["x'' = -f*x", "y'' = -f*y - 1", "x^2 + y^2 = 1"]
        self.refuse("equations", "index", pendulum, start=start)
        for rate in "z", "z^3":
            self.refuse("equations", "index", [f"x' = {rate}", "0 = x - sin(t)"])
        self.refuse("equations", "singular", ["x' + z' = 1", "2*x' + 2*z' = 2"])

    def test_the_use_of_an_unknown(self) -> None:
        self.refuse("equations[1]", "0 = ", ["x' = z", "z = -x"])
        self.refuse("equations[1]", "0 = ", ["x' + z' = 1", "z = -2*x"])
        self.refuse("equations", "guess", ROOT, k=1, start={"x": 1})
        self.refuse("start.x", "guess", ROOT, k=1, start={"x": "z", "z": 1})
        for equations, _ in BOTH:
            events = {"e": {"at": 1, "set": {"z": 0}}}
            self.refuse("events.e.set.z", "constraints", equations, k=1, events=events)

    def test_the_hint_for_fsolve(self) -> None:
        def rates(t: float, y: Any) -> Any:
            return fsolve(lambda z: y[0] - z - np.exp(z), 0) - y

        with self.assertRaisesRegex(hs.JobError, "algebraic="):
            hs.solve(rates, start={"u": 1}, t=1, output="u(1)")


if __name__ == "__main__":
    unittest.main()
