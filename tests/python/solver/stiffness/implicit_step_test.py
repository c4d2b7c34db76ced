"""Problems that a stiff solver can get silently wrong, or flag without need.

True values are closed forms, or come from LSODA.
"""

import unittest
import warnings
from itertools import pairwise

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from scipy.integrate import odeint
from scipy.special import erf, expit
from true_values import assert_covers

K = np.linspace(1, 2, 8)
DONE = 1
# Fast reactions, which make any system stiff and too large for a check of all its eigenvalues.
REACTIONS = {
    "A": "-1e6*(A*B - C) - 0.1*A",
    "B": "-1e6*(A*B - C)",
    "C": "1e6*(A*B - C) - 1e6*(C - 2*D)",
    "D": "1e6*(C - 2*D)",
}
REACTANTS = [1, 2, 0.1, 0.1]


def make_plan(rates, start, t, output, **keys):
    equations = [f"{name}' = {rate}" for name, rate in rates.items()]
    return hs.plan(
        equations=equations,
        start=dict(zip(rates, start, strict=True)),
        t=t,
        output={"F": output},
        **keys,
    )


def bind(rate):
    return {"x": f"{rate}*k*(a*b - x)", "a": f"-{rate}*k*(a*b - x)", "b": f"-{rate}*k*(a*b - x)"}


def find_bound_fraction(exponent):
    low, high = (3 - 5**0.5) / 2, (3 + 5**0.5) / 2
    return -np.expm1(-exponent) / (high - low * np.exp(-exponent))


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore", hs.PointsWarning)


class Guards(Case):
    def check(self, rates, start, end, solution):
        """Solves the system with and without the reactions, for many points and for one."""
        t = np.linspace(0, end, 101)
        for system in (rates, start), (rates | REACTIONS, start + REACTANTS):
            plan = make_plan(*system, t, "x", tolerance=1e-6)
            for k in K, K[3]:
                result = plan(k=k, threads=1)
                error = abs(result["F"] - solution(t, np.asarray(k)[..., None]))
                with self.subTest(states=len(system[1]), points=np.size(k)):
                    assert_array_less(error, np.minimum(result.error["F"] + 1e-12, 1e-5))

    def test_fast_reversible_binding(self):
        self.check(
            bind(1e9), [0, 1, 1], 1000, lambda t, k: find_bound_fraction(1e9 * k * 5**0.5 * t)
        )

    def test_a_stiff_spring_with_a_zero_diagonal(self):
        rates = {"x": "v", "v": "-1e10*k*(x - cos(t)) - 2e5*(v + sin(t)) - cos(t)"}
        self.check(rates, [1, 0], 10, lambda t, _: np.cos(t))

    def test_stiffness_that_varies_widely(self):
        self.check(
            {"x": "-k*exp(10 + 10*sin(t))*(x - cos(t)) - sin(t)"}, [1], 20, lambda t, _: np.cos(t)
        )

    def test_a_long_oscillation(self):
        self.check({"x": "k*v", "v": "-k*x"}, [1, 0], 1000, lambda t, k: np.cos(k * t))

    def test_growth_from_a_tiny_seed(self):
        rates = {"x": "100*k*x*(y - x)", "y": "1e5*(1 - y)"}
        for seed in 1e-12, 1e-40:
            self.check(
                rates, [seed, 1], 100, lambda t, k, seed=seed: expit(100 * k * t + np.log(seed))
            )

    def test_growth_from_zero_does_not_dilute_its_errors(self):
        self.check(
            {"x": "k*(x + 1e-40)*(1 - x)"}, [0], 100, lambda t, k: expit(k * t + np.log(1e-40))
        )

    def test_a_relapse_after_a_deep_decay(self):
        rates = {"x": "100*k*(t - 1)*x", "y": "1e5*(1 - y)"}
        self.check(rates, [1, 1], 2, lambda t, k: np.exp(50 * k * t * (t - 2)))

    def test_a_slow_passage_through_a_hopf_point(self):
        rates = {"x": "60*(t - 1)*x + 1000*k*y", "y": "60*(t - 1)*y - 1000*k*x", "z": "1e7*(1 - z)"}
        self.check(
            rates, [1, 0, 1], 2, lambda t, k: np.exp(30 * t * (t - 2)) * np.cos(1000 * k * t)
        )

    def test_a_narrow_pulse(self):
        rates = {"x": "y*exp(-(10*(t - 40*k))^2)", "y": "1e5*(1 - y)"}
        self.check(
            rates, [1, 1], 100, lambda t, k: 1 + np.pi**0.5 / 20 * (1 + erf(10 * (t - 40 * k)))
        )

    def test_a_narrow_pulse_within_a_branch(self):
        rates = {"x": "where(t > 1, 1/(1 + (100*(s - 40*k))^20), 0)", "s": "1"}
        area = np.pi / 1000 / np.sin(np.pi / 20)
        self.check(rates, [0, 0], 99.9, lambda t, k: area * (t > 40 * k))

    def test_growth_from_below_atol(self):
        plan = make_plan(
            {"x": "k*(t - 1)*x"} | REACTIONS,
            [1e-60, *REACTANTS],
            10,
            "x(10)",
            tolerance=1e-6,
            atol=1e-9,
        )
        assert_allclose(plan(k=K)["F"], 1e-60 * np.exp(40 * K), 1e-2)

    def test_rounded_coefficients_may_break_a_conservation_law(self):
        """Both coefficients round to 1e9 k, but their difference makes x + y decay."""
        let = {"a": "1e9*k + 1e-8", "b": "1e9*k - 1e-8"}
        result = make_plan({"x": "b*y - a*x", "y": "b*x - a*y"}, [2, 0], 100, "x(100)", let=let)(
            k=K
        )
        assert_covers(result, np.exp(-2e-6))


class NeedlessAlarms(Case):
    def test_the_square_of_a_settled_error_does_not_stall(self):
        """The lag of 1e-6 adds as much to the integral of the second-order system."""
        c = np.linspace(0.5, 1.2, 8)
        job = {"start": {"x": 0, "x'": 0, "u": 0}, "t": 200, "c": c, "max_steps": 3000}
        for signal, true, slack in (
            ("(1 - x)^2", (1 + c**2) / (2 * c) + 1e-6, 1e-11),
            ("t*(1 - x)^2", (2 + c**4) / (4 * c**2), 1e-5),
            ("x'^2", 1 / (2 * c), 1e-11),
        ):
            output = {"F": f"integral({signal})", "G": "integral(abs(1 - x))"}
            chart = all_methods.solve(
                ["x'' + c*x' + x = u", "1e-6*u' = 1 - u"], output=output, **job
            )
            assert_covers(chart, true, 1e-7, slack=slack)

    def check(self, rates, start, end, true, **keys):
        plan = make_plan(rates, start, end, f"x({end})", **keys)
        for k in np.ones(2), 1.0:
            result = plan(k=k)
            assert_array_equal(result.status, DONE)
            assert_array_less(abs(result["F"] - true), result.error["F"] + 1e-11)

    def test_reversible_binding(self):
        self.check(bind(1000), [0, 1, 2], 1000, 2 - 2**0.5)
        self.check(bind(1e9), [0, 1, 2], 1000, 2 - 2**0.5, tolerance=1e-6)

    def test_hypot_in_compensated_arithmetic(self):
        flux = "1e6*k*(y - hypot(x, 0.75*x))"
        self.check({"x": flux, "y": f"-{flux}"}, [1, 0], 1e6, 4 / 9)

    def test_hypot_of_equal_arguments(self):
        self.check({"x": "-k*hypot(x, x)"}, [1], 1, np.exp(-(2**0.5)))

    def test_a_cascade_of_fractional_powers_from_zero(self):
        names = "abcdefghx"
        rates = {"a": "k - a"} | {y: f"{x}^2.5/(0.05 + {x}^2.5) - {y}" for x, y in pairwise(names)}
        true = odeint(
            lambda y, _: np.append(1, 1 - 0.05 / (0.05 + abs(y[:-1]) ** 2.5)) - y,
            [0] * 9,
            [0, 20],
            rtol=1e-13,
            atol=1e-15,
            mxstep=10**5,
        )
        self.check(rates, [0] * 9, 20, true[-1, -1])

    def test_an_absent_species_that_could_grow(self):
        """Resolving its growth rate would take more steps than a point may have."""
        rates = {"a": "1e4*(k - a)", "b": "300*a*b", "x": "1e-7*(1 + b - x)"}
        self.check(rates, [0, 0, 0], 1e7, -np.expm1(-1))

    def test_a_switch_raises_tiny_initial_values(self):
        rates = {"v": "k - v", "a": "100*(v > 0.5)*(1 - a) - 0.5*a", "b": "a^2 - b", "x": "b - x"}
        true = odeint(
            lambda y, _: [100 - 100.5 * y[0], y[0] ** 2 - y[1], y[1] - y[2]],
            [0] * 3,
            [np.log(2), 5],
            rtol=1e-13,
            atol=1e-15,
            mxstep=10**5,
        )
        self.check(rates, [0, 1e-25, 1e-25, 0], 5, true[-1, -1])

    def test_a_voltage_passes_the_removable_singularity_of_a_current(self):
        gates = {f"m{i}": f"{100 + i}*(1 - m{i})" for i in range(12)}
        current = "m0^3*((x - 100)/13)*(0.1*exp((x - 100)/13) - 1)/(exp((x - 100)/13) - 1)"
        rates = gates | {"x": f"k*(15 - x) - {current}"}

        def rate(x, _):
            z = (x - 100) / 13
            return 15 - x - z * (0.1 * np.exp(z) - 1) / np.expm1(z)

        true = odeint(rate, 130, [0, 5], rtol=1e-13, atol=1e-13)[-1, 0]
        self.check(rates, [1] * 12 + [130], 5, true, tolerance=1e-6)

    def test_relaxation_oscillations_keep_finite_errors(self):
        """In a jump, the error of the phase exceeds the amplitude. That is no rounding noise."""
        rates, k = {"x": "v", "v": "k*(1 - x^2)*v - x"}, np.linspace(1000, 10000, 32)
        true = make_plan(rates, [2, 0], "3*k", "x(3*k)", tolerance=1e-10)(k=k)["F"]
        for count, points in (0, np.s_[:]), (6, np.s_[:]), (6, -1):
            filters = {f"y{i}": f"x - y{i}" for i in range(count)}
            plan = make_plan(rates | filters, [2, 0] + count * [0], "3*k", "x(3*k)", tolerance=1e-5)
            result = plan(k=k[points])
            assert_array_less(abs(result["F"] - true[points]), result.error["F"])
            assert_array_less(result.error["F"], 1e-4)


class Batches(Case):
    def test_bytes_do_not_depend_on_the_other_lanes(self):
        """Neighbouring lanes are stiff or not, and change their method at different times."""
        rates = bind(1) | {
            "u": "k*(x*exp(-(t - 9)^2) - u)/(1 + u^2)",
            "v": "sqrt(1 + u^2)*(t < 15) - v*sin(a)",
        }
        events = {
            "dose": {"every": 6, "set": {"a": "a + 1"}},
            "reset": {"when": "v > 1", "set": {"v": 0}},
        }
        k = np.random.default_rng(0).permutation(np.geomspace(0.1, 1e8, 75))
        for output in "u*v", "max(x/(1 + v))":
            plan = make_plan(
                rates, [0, 1, 2, 0, 0], np.linspace(0, 20, 8), output, events=events, tolerance=1e-6
            )
            many = plan(k=k, threads=1)
            self.assertTrue(np.isfinite(many.error["F"]).all())
            for part in np.s_[::-1], np.s_[3:14], *(np.s_[i : i + 2] for i in range(60, 74, 2)):
                few = plan(k=k[part], threads=1)
                assert_array_equal(few["F"], many["F"][part])
                assert_array_equal(few.error["F"], many.error["F"][part])


if __name__ == "__main__":
    unittest.main()
