"""Quotients that their authors have protected from being 0/0, by a condition or an epsilon."""

import itertools
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
import work
from numpy.testing import assert_allclose
from scipy import integrate, special
from true_values import TrueValues, assert_all_done, system

SPEEDS = np.linspace(1.1, 9, 12)
CONDITIONS = [
    "u/where(u == 0, 1, d)",
    "u/where(d != 0, d, 1e-9)",
    "u*where(exp(-u) == 1, 1, 1/d)",
    "u/(1 + where(u == 0, 0, -exp(-u)))",
    "u/(d + (u == 0))",
    "u/(d + where(abs(u) < 1e-13, 1e-9, 0))",
    "2*u/(2*where(abs(d) < 1e-13, 1, d))",
    "where(u == 0, 1, u)/where(u == 0, 1, d)",
    "where(abs(u) < 1e-7, 1, u/where(abs(u) < 1e-7, 1, d))",
]
EPSILONS = [
    "u/(d + {0})",
    "-u/(exp(-u) - 1 + {0})",
    "1/(1 + {0} - exp(-u))*u",
    "(u + {0})/(d + {0})",
]


def quad(function, low, high, **options):
    return integrate.quad(function, low, high, epsabs=1e-13, epsrel=1e-13, **options)[0]


def passing(rate, **keys):
    """The job integrates a rate while u rises from -1 through 0."""
    keys |= {"let": {"d": "1 - exp(-u)"}, "grid": {"v": list(SPEEDS)}}
    return system(["u' = v", f"s' = {rate}"], {"u": -1, "s": 1}, 1, "s(1)", **keys)


def find_principal_values(epsilon=0.0):
    """The results of `passing` for the rate u/(1 - exp(-u) + epsilon)."""
    pole = -np.log1p(epsilon)

    def residue(u):
        return u / (1 + epsilon) / special.exprel(pole - u)

    return [1 + quad(residue, -1, v - 1, weight="cauchy", wvar=pole) / v for v in SPEEDS]


class Conditions(TrueValues):
    def test_a_solution_passes(self):
        true = find_principal_values()
        for rate in CONDITIONS:
            with self.subTest(rate):
                self.assert_done(passing(rate, max_steps=100), true)

    def test_with_a_delay(self):
        for rate in CONDITIONS[:3]:
            with self.subTest(rate):
                self.assert_done(passing(f"{rate}*s(t - 2)"), find_principal_values())

    def test_a_resting_solution_takes_the_other_branch(self):
        job = passing("u/where(u == 0, 1, d)") | {"start": {"u": 0, "s": 1}, "grid": {"v": [0]}}
        self.assert_done(job, 1)


class Epsilons(TrueValues):
    def test_a_solution_passes_in_few_steps(self):
        for rate in EPSILONS:
            with self.subTest(rate):
                job = passing(rate.format(1e-12), tolerance=1e-7, max_steps=40)
                self.assert_done(job, find_principal_values())

    def test_other_integrators_pass_too(self):
        job = passing("u/(d + 1e-12)", tolerance=1e-6)
        for solver in "runge-kutta", "rosenbrock", "bdf":
            chart, done = work.solve_and_count(job, solver=solver)
            assert_all_done(chart, find_principal_values(), 1e-4)
            self.assertEqual(work.list_finishers(done), {solver: len(SPEEDS)})
            plain = work.solve_and_count(passing("u/d", tolerance=1e-6), solver=solver)[1]
            self.assertLess(done[solver].steps, 2 * plain[solver].steps)

    def test_errors_cover_the_model_with_and_without_its_epsilon(self):
        for epsilon in 1e-14, 1e-9, -1e-7, 1e-6:
            for tolerance in 1e-4, 1e-11:
                job = passing(f"u/(d + {epsilon})", tolerance=tolerance)
                for true in find_principal_values(), find_principal_values(epsilon):
                    with self.subTest(epsilon=epsilon, tolerance=tolerance):
                        self.assert_accurate(job, true, 1e4 * abs(epsilon) + 10 * tolerance)

    def test_a_sinc_function(self):
        true = 1 + (special.sici(SPEEDS - 1)[0] + special.sici(1)[0]) / SPEEDS
        self.assert_accurate(passing("sin(u)/(u + 1e-12)"), true)

    def test_an_epsilon_counts_where_the_solution_lingers(self):
        def rate(t):
            return np.exp(-t) / (1e-12 - np.expm1(-np.exp(-t)))

        ends = [1, 8, 12, 16, 20, 25, 30, 40]
        for tolerance in 1e-3, 1e-6, 1e-9:
            job = system(["u' = -u", "s' = u/(1e-12 - expm1(-u))"], {"u": 1, "s": 0}, "T", "s(T)")
            job |= {"grid": {"T": ends}, "tolerance": tolerance}
            self.assert_done(job, [quad(rate, 0, end) for end in ends], 100 * tolerance)

    def test_solutions_that_turn_near_the_pole(self):
        """u = c + (t - 1)^2, with an epsilon of 1e-11."""
        gaps = np.geomspace(1e-12, 1, 25)
        places = np.geomspace(1e-6, 0.1, 6)

        def rate(t, gap):
            return (gap + t * t) / (1e-11 - np.expm1(-gap - t * t))

        true = [2 * quad(rate, 0, 1, args=(gap,), points=places) for gap in gaps]
        job = system("s' = u/(1e-11 - expm1(-u))", {"s": 0}, 2, "s(2)", grid={"c": list(gaps)})
        job |= {"let": {"u": "c + (t - 1)^2"}}
        solvers = "auto", "runge-kutta", "bdf"
        for solver, tolerance in itertools.product(solvers, (1e-3, 1e-6, 1e-9)):
            with self.subTest(solver, tolerance=tolerance):
                self.assert_done(job | {"solver": solver, "tolerance": tolerance}, true, 1e-2)

    def test_a_switch_still_stops_its_variable(self):
        job = system(
            "u' = -u*exp(-u)/(u + 1e-9)", {"u": 0.5}, 1, "u(1)", tolerance=1e-4, atol=1e-12
        )
        self.assert_accurate(job, 0)

    def test_a_curve(self):
        for epsilon in 1e-14, 1e-8:
            with warnings.catch_warnings(action="ignore"):
                curve = hs.plan(passing(f"u/(d + {epsilon})")).curve(v=SPEEDS[-1], t=[0.5, 1])
            assert_allclose(curve["s"][-1], find_principal_values()[-1], 1e-7)

    def test_a_job_that_keeps_the_pole_gets_a_warning(self):
        job = passing("u/(d + 1e-12)")
        for change in (
            {"output": "lyapunov"},
            {"output": "diff(s(1), v)"},
            {"equations": ["u' = v", "s' = s(t - 2)*u/(d + 1e-12)"]},
        ):
            with self.subTest(change), self.assertWarnsRegex(hs.JobWarning, "remove the constant"):
                hs.plan(job | change)

    def test_a_true_pole_still_fails(self):
        with self.assertWarns(hs.PointsWarning):
            chart = all_methods.solve(passing("u/(d + 1e-12) + 1/(u + 1e-12)"))
        self.assertFalse(np.isfinite(chart.error["F"]).any())


class Neuron(TrueValues):
    def test_hodgkin_and_huxley(self):
        def neuron(rate):
            equations = [
                "V' = J - 120*m^3*h*(V - 50) - 36*n^4*(V + 77) - 0.3*(V + 54.4)",
                f"m' = {rate.replace('u', 'a')}*(1 - m) - 4*exp(-(V + 65)/18)*m",
                "h' = 0.07*exp(-(V + 65)/20)*(1 - h) - h/(1 + exp(-(V + 35)/10))",
                f"n' = 0.1*{rate.replace('u', 'b')}*(1 - n) - 0.125*exp(-(V + 65)/80)*n",
            ]
            keys = {"let": {"a": "(V + 40)/10", "b": "(V + 55)/10"}, "grid": {"J": [0, 8, 14, 20]}}
            return system(
                equations, {"V": -65, "m": 0.05, "h": 0.6, "n": 0.32}, 30, "V(30)", **keys
            )

        true = all_methods.solve(neuron("u/(1 - exp(-u))"), tolerance=1e-11)["F"]
        for rate in "u/(d + 1e-12)", CONDITIONS[0], CONDITIONS[2]:
            job = neuron(rate.replace("d", "(1 - exp(-u))"))
            with self.subTest(rate):
                self.assert_done(job | {"tolerance": 1e-6, "max_steps": 500}, true, 1e-3)


if __name__ == "__main__":
    unittest.main()
