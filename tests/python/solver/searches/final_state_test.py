"""Steady states that Newton's method cannot find, because they depend on the path to them."""

import unittest

import hillsweep as hs
import numpy as np
from all_methods import solve_quietly
from numpy.testing import assert_array_equal
from scipy.integrate import solve_ivp
from scipy.special import lambertw
from true_values import assert_all_done, assert_covers

EPIDEMIC = ["S' = -R*S*I", "I' = R*S*I - I"]
SEEDED = {"S": 0.99, "I": 0.01}
R = np.array([0.5, 1, 1.5, 4, 20])
FINAL_SIZE = -lambertw(-0.99 * R * np.exp(-R)).real / R


def settle(equations, start, output, **keys):
    output = output if isinstance(output, dict) else {"F": output}
    return solve_quietly(equations, start=start, output=output, **{"steady": True} | keys)


class SingularJacobian(unittest.TestCase):
    def test_an_epidemic_has_a_final_size(self):
        for keys in {}, {"steady": {"after": "auto"}}, {"carry": "R"}:
            chart = settle(EPIDEMIC, SEEDED, {"F": "S", "mu": "mu"}, R=R, **keys)
            assert_all_done(chart, FINAL_SIZE, 1e-10, rtol=1e-14)
            assert_array_equal(chart["mu"], 0)
            assert_covers(chart, 0, 1e-10, name="mu")

    def test_a_yield_does_not_start_from_a_carried_guess(self):
        k = np.array([1.0, 2, 3])
        chart = settle(["a' = -a - k*a^2", "b' = a"], {"a": 1, "b": 0}, "b", k=k, carry="k")
        assert_covers(chart, np.log1p(k) / k, 1e-9, rtol=1e-14)

    def test_every_method_and_tolerance(self):
        for solver in "taylor", "runge-kutta":
            for tolerance in 1e-3, 1e-7:
                with self.subTest(solver, tolerance=tolerance):
                    chart = settle(EPIDEMIC, SEEDED, "S", R=R, solver=solver, tolerance=tolerance)
                    assert_covers(chart, FINAL_SIZE, tolerance, rtol=1e-14)

    def test_a_function_with_a_latent_period_and_a_total(self):
        def rates(y, t, r):
            infection = r * y[0] * y[2] / 7e6
            return [-infection, infection - y[1] / 5, y[1] / 5 - y[2] / 7, y[2] / 7]

        chart = settle(rates, {"S": 9.9e5, "E": 0, "I": 1e4, "Q": 0}, "Q", r=R)
        assert_all_done(chart, 1e6 * (1 - FINAL_SIZE), 1e-3, rtol=1e-13)

    def test_an_event_at_the_start_is_part_of_the_path(self):
        events = {"vaccination": {"when": "S > 0.9", "set": {"S": 0.6}}}
        true = -lambertw(-0.6 * R * np.exp(-0.61 * R)).real / R
        assert_covers(settle(EPIDEMIC, SEEDED, "S", R=R, events=events), true, 1e-10, rtol=1e-14)

    def test_a_final_size_is_a_condition(self):
        search = {"find": {"R": {"from": 0.7, "to": 5}}, "such_that": "S = 0.2"}
        assert_covers(settle(EPIDEMIC, SEEDED, "R", **search), np.log(0.99 / 0.2) / 0.8, 1e-7)

    def test_a_batch_culture_with_a_table(self):
        uptake = {"x": [0, 1, 4, 20], "values": [0, 0.5, 0.8, 1], "interpolation": "linear"}
        equations = ["X' = U(max(S, 0))*X", "S' = -2*U(max(S, 0))*X - m*X*S"]

        def rates(t, y):
            growth = np.interp(y[1], uptake["x"], uptake["values"]) * y[0]
            return [growth, -2 * growth - 0.1 * y[0] * y[1]]

        true = solve_ivp(rates, (0, 40), [0.01, 10], "DOP853", rtol=1e-13, atol=1e-15).y[0, -1]
        chart = settle(equations, {"X": 0.01, "S": 10}, "X", data={"U": uptake}, m=[0, 0.1])
        assert_covers(chart, [5.01, true], 1e-8, slack=1e-9)

    def test_a_strain_that_is_absent_keeps_its_exponent(self):
        equations = ["S' = -R*S*I - 9*S*J", EPIDEMIC[1], "J' = 9*S*J - J"]
        chart = settle(equations, SEEDED | {"J": 0}, "mu", R=R[:3])
        assert_covers(chart, 9 * FINAL_SIZE[:3] - 1, 1e-9, rtol=1e-14)

    def test_a_loss_is_swept_from_zero(self):
        for flux in "k*(b - a)", "k*(b - a)*(1 + a^2)":
            equations = [f"a' = {flux}", f"b' = -{flux} - d*k*b"]
            chart = settle(equations, {"a": 1, "b": 0}, "a", k=[1e-9, 1, 1e9], d=[0, 1e-9, 1])
            assert_all_done(chart, [0.5, 0, 0], 1e-10)

    def test_an_integral_gain_is_swept_from_zero(self):
        start = {"x": 0, "z": 0}
        for loss in "x", "x^3":
            equations = [f"x' = 2 - x - {loss} + g*z", "z' = 3 - x"]
            assert_all_done(settle(equations, start, "x", g=[0, 1]), [1, 3], 1e-10)
            assert_array_equal(np.isnan(settle(equations, start, "z", g=[0, 1])["F"]), [1, 0])
        equations = ["x' = 2 - x - x^3 + tanh(z)", "z' = 3 - x"]
        self.assertTrue(np.isnan(settle(equations, start, "x")["F"]))

    def test_a_slow_passage_is_not_a_rest(self):
        equation, r = "x' = r + (x - 1)^2*(3 - x)", [1e-12, 1e-10]
        assert_covers(settle(equation, {"x": 0}, "x", r=r), 3, 1e-9, slack=1e-10)
        self.assertFalse((settle(equation, {"x": 1}, "x", r=r)["F"] < 2).any())

    def test_a_drift_is_not_a_rest(self):
        for equations in ["x' = s", "y' = x - y"], ["x' = s + x*y", "y' = -y - x*y"]:
            chart = settle(equations, {"x": 1, "y": 1}, "x", s=[1e-18, 1e-12, 1])
            self.assertFalse((chart["F"] < 100).any())

    def test_an_algebraic_decay_gets_its_cause(self):
        job = {"equations": "x' = -x^3", "start": {"x": 1}, "output": "x(end)"}
        with self.assertWarnsRegex(hs.PointsWarning, "singular.*long time"):
            hs.solve(job, steady=True)
        assert_covers(hs.solve(job, t=1e18), 0, slack=1e-9)


class StartAtRest(unittest.TestCase):
    def test_a_dose_response_begins_at_zero(self):
        dose = np.array([0.0, 1, 4])
        assert_all_done(settle("n' = G - n^2", {"n": 0}, "n", G=dose), dose**0.5, 1e-12)
        assert_all_done(settle("h' = q - sqrt(h)", {"h": 0}, "h", q=dose[:2]), [0, 1], 1e-12)
        dimer = ["A' = 2*s*D - 2*A^2", "D' = A^2 - s*D"]
        true = (np.sqrt(dose**2 / 4 + 4 * dose) - dose / 2) / 2
        assert_all_done(settle(dimer, {"A": 0, "D": 1}, "A", s=dose), true, 1e-12, rtol=1e-15)

    def test_an_epidemic_without_a_seed(self):
        chart = settle(EPIDEMIC, {"S": 1, "I": 0}, {"F": "mu", "S": "S"}, R=[0.5, 3])
        assert_covers(chart, [0, 2], 1e-12)
        assert_array_equal(chart["S"], 1)

    def test_there_is_none_beyond_a_fold(self):
        chart = settle("x' = x*(1 - x) - h", {"x": 0.5}, "x", h=[0.25, 0.25 + 1e-15, 0.3])
        assert_array_equal(chart["F"], [0.5, np.nan, np.nan])


class OmittedStates(unittest.TestCase):
    def test_parallel_reactions_have_a_yield(self):
        k, start = np.array([1, 2.0]), {"a": 1, "b": 0, "c": 0}
        chart = settle(["a' = -a - 2*k*a^2", "b' = a", "c' = k*a^2"], start, "b", k=k)
        assert_all_done(chart, np.log1p(2 * k) / (2 * k), 1e-10)

    def test_a_saturated_elimination_has_an_area(self):
        v = np.array([1e-6, 1, 2])
        chart = settle(["c' = -V*c/(1 + c)", "A' = c"], {"c": 1, "A": 0}, "A", V=v)
        assert_all_done(chart, 1.5 / v, 1e-10 / v)

    def test_a_mass_coasts(self):
        c = np.array([1e-3, 1])
        assert_all_done(settle("x'' + c*x' = 0", {"x": 0, "x'": 1}, "x", c=c), 1 / c, 1e-10 / c)


if __name__ == "__main__":
    unittest.main()
