"""Which steady state an output of stability describes, and the exponents of limit cycles."""

import re
import unittest

import hillsweep as hs
import numpy as np
from all_methods import solve_quietly
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp
from true_values import assert_all_done, assert_covers

PREDATION = ["x' = x*(1 - x/K) - x*y/(1 + x)", "y' = y*(x/(1 + x) - 0.5)"]
CAPACITY = np.array([2, 2.9, 3.0001, 3.1, 5, 8, 30, 50])  # the Hopf bifurcation is at 3
LORENZ = ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"]
ENDEMIC = ["S' = 0.02 - b*S*I - 0.02*S", "I' = b*S*I - 0.12*I"]
NEURON = ["v' = v - v^3/3 - w + 0.5", "w' = 0.08*(v + 0.7 - 0.8*w)"]


def solve(equations, start, output, *others, **keys):
    output = {"F": output} | {x: x for x in others}
    return solve_quietly(equations, start=start, output=output, **{"steady": True} | keys)


def find_loss(equations, start, name, low, high):
    search = {"find": {name: {"from": low, "to": high}}, "such_that": "mu > 0"}
    return solve(equations, start, name, **search)


class SettledPoints(unittest.TestCase):
    def test_a_seed_grows_as_without_the_output(self):
        r = np.array([0.1, 0.5, 2])
        assert_all_done(solve("x' = r*x*(1 - x/10)", {"x": 1}, "mu", "x", r=r), -r, 1e-12)
        assert_all_done(solve("x' = r*x - x^3", {"x": 0.05}, "x", "stable", r=r), r**0.5, 1e-12)
        chemostat, d = ["s' = D*(10 - s) - 2*s/(1 + s)*x", "x' = (s/(1 + s) - D)*x"], r / 2.5
        chart = solve(chemostat, {"s": 10, "x": 0.1}, "s", "stable", D=d)
        assert_all_done(chart, d / (1 - d), 1e-12)
        chart = solve(ENDEMIC, {"S": 0.99, "I": 0.01}, "I", "stable", b=r[1:])
        assert_all_done(chart, 0.02 * (1 / 0.12 - 1 / r[1:]), 1e-12)

    def test_the_state_without_infection_keeps_its_exponent(self):
        b = np.array([0.05, 0.3, 0.6])
        for s in 0.9, 1:
            chart = solve(ENDEMIC, {"S": s, "I": 0}, "mu", b=b)
            assert_all_done(chart, np.maximum(b - 0.12, -0.02), 1e-12)

    def test_a_switch_keeps_its_side_or_its_symmetry(self):
        toggle, a = ["u' = a/(1 + v^2) - u", "v' = a/(1 + u^2) - v"], np.array([3, 5.0])
        chart = solve(toggle, {"u": 3, "v": 0.2}, "u", "stable", a=a)
        assert_all_done(chart, (a + np.sqrt(a**2 - 4)) / 2, 1e-12)
        assert_all_done(solve(toggle, {"u": 0, "v": 0}, "u - v", "stable", a=a), 0, 1e-12)

    def test_a_start_within_rounding_errors_of_a_saddle(self):
        chart = solve("x'' + c*x' + sin(x) = 0", {"x": "pi", "x'": 0}, "x", "mu", c=[0.1, 1, 5])
        assert_all_done(chart, np.pi, 1e-12)

    def test_a_carried_state_leaves_an_unstable_one(self):
        chart = solve("x' = r*x - x^3", {"x": 1}, "x", "mu", r=[-1, 1, 4], carry="r")
        assert_all_done(chart, [0, 1, 2], 1e-12)

    def test_a_bifurcation_point_gets_no_other_equilibrium(self):
        equations = ["x' = x*(1 - x - y)", "y' = y*(a*x - 1)"]
        chart = solve(equations, {"x": 0.2, "y": 0.5}, "x", "mu", a=[0.9, 1, 1.25])
        assert_allclose(chart["F"], [1, np.nan, 0.8])


class AmbiguousPoints(unittest.TestCase):
    def read_message(self, job):
        with self.assertWarnsRegex(hs.PointsWarning, "near an unstable state") as caught:
            self.assertTrue(np.isnan(hs.solve(job, output="mu")["mu"]))
        return str(caught.warning)

    def test_the_start_must_be_three_times_nearer(self):
        a = np.pi / 4 * np.array([0.1, 0.4, 0.99, 1.01, 2])
        chart = solve("x'' + x' = sin(x)", {"x": "a", "x'": 0}, "stable", a=a)
        assert_array_equal(chart["F"], [np.nan, np.nan, np.nan, 1, 1])

    def test_each_variable_counts_in_its_own_unit(self):
        equations = ["x' = x*(1 - x)", "y' = k*x - y"]
        chart = solve(equations, {"x": 0.01, "y": "k*b"}, "mu", k=[1e-6, 1e6], b=[0.01, 0.5])
        assert_allclose(chart["F"], [[np.nan, -1]] * 2, rtol=1e-6)

    def test_both_meanings_of_a_start_that_settles(self):
        job = {"equations": "x' = 2*x*(1 - x/10)", "start": {"x": 1}, "steady": True}
        first, second = re.search(r'to (\d) for .* or to "(\w+)"', self.read_message(job)).groups()
        for after, rate in (int(first), 2), (second, -2):
            assert_covers(hs.solve(job, steady={"after": after}, output={"F": "mu"}), rate)

    def test_both_meanings_of_a_start_that_oscillates(self):
        job = {"equations": LORENZ, "start": dict.fromkeys("xyz", 0.01), "steady": True, "r": 28}
        self.assertRegex(self.read_message(job), '"after" to 0 .* or store a variable')
        saddle = hs.solve(job, steady={"after": 0}, output={"F": "mu"})
        assert_covers(saddle, (np.sqrt(81 + 40 * 28) - 11) / 2)
        assert_covers(hs.solve(job, output=["mu", "z"]), 27, name="z")


class UnsettledPoints(unittest.TestCase):
    def test_mu_continues_beyond_a_hopf_bifurcation(self):
        for start in {"x": 0.5, "y": 0.5}, {"x": 3, "y": 0.1}:
            for keys in {}, {"carry": "K"}:
                chart = solve(PREDATION, start, "mu", "x", K=CAPACITY, **keys)
                assert_all_done(chart, (1 - 3 / CAPACITY) / 4, 1e-12)
        chart = solve(PREDATION, {"x": 0.5, "y": 0.5}, "mu", K=CAPACITY)
        assert_all_done(chart, (1 - 3 / CAPACITY) / 4, 1e-12)

    def test_without_stability_an_oscillation_has_no_equilibrium(self):
        assert_array_equal(solve(PREDATION, {"x": 0.5, "y": 0.5}, "x", K=[3.5, 5])["F"], np.nan)

    def test_a_variable_may_stay_to_one_side(self):
        equations = [*PREDATION, "w' = (x^2 - w)/100", "q' = y"]
        chart = solve(equations, {"x": 0.5, "y": 0.5, "w": 0, "q": 0}, "w", "mu", K=[3.1, 5])
        assert_all_done(chart, 1, 1e-12)

    def test_a_food_chain_keeps_its_top_predator(self):
        equations = ["x' = x*(1 - x) - f", "y' = f - g - 0.4*y", "z' = g - 0.01*z"]
        keys = {"let": {"f": "5*x*y/(1 + b*x)", "g": "0.1*y*z/(1 + 2*y)"}, "b": [2.5, 3, 3.35, 4]}
        chart = solve(equations, {"x": 0.42, "y": 0.73, "z": 0.18}, "y", "mu", **keys)
        assert_all_done(chart, 0.125, 1e-12)

    def test_lorenz_stays_on_one_branch(self):
        r = np.array([5, 20, 22, 26, 28, 40.0])
        for start in {"x": 1, "y": 1, "z": 1}, {"x": 0, "y": 1, "z": 0}:
            assert_all_done(solve(LORENZ, start, "z", "mu", r=r), r - 1, 1e-11)

    def test_of_several_equilibria_the_start_selects_one(self):
        r, side = np.array([20, 26, 28, 35]), np.array([[1], [-1]])
        start = {"x": "8*s", "y": "8*s", "z": "r - 1"}
        chart = solve(LORENZ, start, "x", "mu", s=side.ravel(), r=r)
        assert_all_done(chart, side * np.sqrt(8 / 3 * (r - 1)), 1e-11)
        equations = ["v' = v - v^3/3 - w", "w' = a*(v - 1.3*w)"]
        chart = solve(equations, {"v": 0.8, "w": 0.6}, "v", "stable", a=[0.02, 0.05])
        assert_all_done(chart, np.sqrt(3 - 3 / 1.3), 1e-12)

    def test_a_centre_and_a_relaxation_oscillation(self):
        k = np.array([0.5, 1, 3])
        chart = solve(
            ["x' = x*(k - y)", "y' = y*(x - 1)"], {"x": 1.2, "y": "1.1*k"}, "y", "mu", k=k
        )
        assert_covers(chart, k, 1e-12)
        v = np.array([-1.2, -1, -0.8, 0.4, 1.1])
        equations = [NEURON[0].replace("0.5", "I"), NEURON[1]]
        chart = solve(equations, {"v": -1, "w": -0.5}, "mu", I=(v + 0.7) / 0.8 - v + v**3 / 3)
        true = [np.linalg.eigvals([[1 - x * x, -1], [0.08, -0.064]]).real.max() for x in v]
        assert_all_done(chart, true, 1e-12, slack=1e-14)

    def test_a_divergence_keeps_the_solution_of_newton(self):
        k = np.array([0.5, 1, 3])
        chart = solve("x'' = k*x + x^3 - x'", {"x": 0.2, "x'": 0}, "mu", k=k)
        assert_all_done(chart, (np.sqrt(1 + 4 * k) - 1) / 2, 1e-12)
        rotation = solve("x'' + 0.1*x' + sin(x) = 0.5", {"x": 0, "x'": 3}, "x", "mu")
        assert_all_done(rotation, np.pi / 6, 1e-12)

    def test_an_underflow_selects_no_equilibrium(self):
        chart = solve(PREDATION, {"x": 0.5, "y": 0.5}, "x", "mu", K=1000)
        self.assertFalse(abs(chart["F"] - 1) > 1e-9)
        cycle = [f"{a}' = {a}*(1 - {a} - 0.8*{b} - 2*{c})" for a, b, c in ("xyz", "yzx", "zxy")]
        chart = solve(cycle, {"x": "a", "y": 0.2, "z": 0.1}, "x", a=[0.3, 0.5, 0.9])
        assert_array_equal(chart["F"], np.nan)


class LossOfStability(unittest.TestCase):
    def test_the_branch_of_newton_comes_first(self):
        assert_covers(find_loss(ENDEMIC, {"S": 1, "I": 0.001}, "b", 0.01, 1), 0.12, 1e-8)
        assert_covers(find_loss(LORENZ, {"x": 8, "y": 8, "z": 25}, "r", 15, 35), 470 / 19, 1e-7)
        subcritical = ["x' = (p - 2)*x - y + x*(x^2 + y^2)", "y' = x + (p - 2)*y + y*(x^2 + y^2)"]
        assert_covers(find_loss(subcritical, {"x": 0.1, "y": 0}, "p", 0.1, 5), 2, 1e-8)

    def test_an_ordinary_start_finds_a_hopf_bifurcation(self):
        for x in 0.05, 0.5:
            assert_covers(find_loss(PREDATION, {"x": x, "y": x}, "K", 1.5, 6), 3, 1e-8)
        assert_covers(find_loss(LORENZ, dict.fromkeys("xyz", 1), "r", 15, 35), 470 / 19, 1e-7)

    def test_points_of_both_kinds_in_one_grid(self):
        search = {"find": {"K": {"from": 1.5, "to": "top"}}, "such_that": "mu > 0"}
        chart = solve(PREDATION, {"x": "a", "y": "a"}, "K", top=[2.5, 6], a=[0.5, 1], **search)
        assert_allclose(chart["F"], [[np.nan, np.nan], [3, 3]])


def average_divergence(rates, divergence, start, span):
    """Returns the exponent of a limit cycle in the plane, by Liouville's formula."""

    def crossing(t, y):
        return y[0] - start[0]

    def extended(t, y):
        return [*rates(*y[:2]), divergence(*y[:2])]

    crossing.direction = 1
    options = {"events": crossing, "rtol": 1e-12, "atol": 1e-13}
    run = solve_ivp(extended, [0, span], [*start, 0], "DOP853", **options)
    return np.diff(run.y_events[0][-2:, 2])[0] / np.diff(run.t_events[0][-2:])[0]


class LimitCycles(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.neuron = average_divergence(
            lambda v, w: (v - v**3 / 3 - w + 0.5, 0.08 * (v + 0.7 - 0.8 * w)),
            lambda v, w: 0.936 - v * v,
            [0, 0],
            150,
        )

    def test_van_der_pol(self):
        def find_exponent(p):
            return average_divergence(
                lambda x, v: (v, p * (1 - x * x) * v - x), lambda x, v: p * (1 - x * x), [1, 1], 60
            )

        job = ("x'' - p*(1 - x^2)*x' + x = 0", {"x": 1, "x'": 1}, "mu")
        chart = solve(*job, p=[3, 10], steady={"section": "x' < 0"})
        assert_covers(chart, [find_exponent(3), find_exponent(10)], 1e-8, slack=1e-9)
        chart = solve(*job, p=1000, steady={"section": "x' < 0"})  # the multiplier underflows
        slow_branches = (1.5 + 2 * np.log(2)) / (3 - 2 * np.log(2))
        assert_covers(chart, -1000 * slow_branches, 1e-5, rtol=1e-3)

    def test_every_method_and_tolerance(self):
        for solver in "taylor", "runge-kutta":
            for tolerance in 1e-3, 1e-7:
                keys = {"steady": {"section": "v > 0"}, "solver": solver, "tolerance": tolerance}
                with self.subTest(**keys):
                    chart = solve(NEURON, {"v": 0, "w": 0}, "mu", **keys)
                    assert_covers(chart, self.neuron, 10 * tolerance, slack=1e-9)

    def test_further_variables(self):
        """The filters s and u add the exponents -k and -4. Writing v as a - s couples them."""
        equations = [
            "a' = v - v^3/3 - w + 0.5 + k*(v - s)",
            NEURON[1],
            "s' = k*(v - s)",
            "u' = 4*(s*w - u)",
            "q' = u",
        ]
        k, start = np.array([0.01, 0.7, 3]), dict.fromkeys("awsuq", 0)
        keys = {"let": {"v": "a - s"}, "steady": {"section": "v > 0"}, "k": k}
        chart = solve(equations, start, "mu", **keys)
        assert_covers(chart, np.maximum(-k, self.neuron), 1e-6, slack=1e-9)
        chart = solve(equations, start, "log(abs(multiplier[0]))/cycle", **keys)
        assert_covers(chart, np.maximum(-k, self.neuron), 1e-6, slack=1e-9)


class Names(unittest.TestCase):
    def test_a_variable_alone_is_its_value_at_the_equilibrium(self):
        k, job = np.array([1.0, 4]), {"equations": "x'' + x' + x^3 = k^3", "steady": True}
        job |= {"start": {"x": 0, "x'": 0}, "grid": {"k": k}}
        chart = hs.solve(job, output={"x": "x", "v": "x'", "square": "x^2", "F": "square + mu"})
        self.assertEqual(chart["x"].shape, (2,))
        for name, true in {"x": k, "v": 0, "square": k**2, "F": k**2 - 0.5}.items():
            assert_all_done(chart, true, 1e-12, name=name)
        self.assertEqual(hs.solve(job, t=[0, 1, 2], output="x")["x"].shape, (2, 3))

    def test_in_a_condition(self):
        a, search = np.array([-1.5, 0.1]), {"find": {"r": 0.1}, "such_that": "x = a"}
        assert_covers(solve("x' = r + x - x^3", {"x": "a"}, "r", a=a, **search), a**3 - a, 1e-12)


if __name__ == "__main__":
    unittest.main()
