"""Without the length of a transient, "steady" gives the solution on which the start settles."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp
from scipy.optimize import brentq, fsolve
from work import solve_and_count

REST = {"x": 0, "x'": 0}
ORBIT = {"section": "period"}
LOGISTIC = {"equations": "x' = r*x*(1 - x/10)", "start": {"x": 1}}
BRUSSELATOR = {
    "equations": ["x' = 1 - (b + 1)*x + x^2*y", "y' = b*x - x^2*y"],
    "start": {"x": 1, "y": 1},
}
RING = {  # three genes, whose oscillation converges to a limit cycle
    "equations": [
        "H(u, T, n, l) = l + (1 - l)/(1 + (u/T)^n)",
        "a' = 44*H(b, 1.1, 1, 0.033)*H(c, 3.6, 2, 0.018) - 0.41*a",
        "b' = 37*H(a, 4.5, 5, 0.012)*H(c, 10, 4, 0.011) - 0.55*b",
        "c' = 8.1*H(a, 9.5, 6, 0.01)*H(b, 7.6, 2, 0.021) - 0.53*c",
    ],
    "start": {"a": 0.4, "b": 5.6, "c": 5.3},
    "tolerance": 1e-5,
}
# The radius of an oscillation decays below 1, and otherwise converges to 2.
RADIAL = "e*(x^2 + y^2 - 1)*(4 - x^2 - y^2)/4"
HARD_EXCITATION = [f"x' = {RADIAL}*x - y", f"y' = {RADIAL}*y + x"]
CHAIN = "x[j]' = where(j > 0, k[j-1]*x[j-1]/(1 + x[j-1]), 0) - k[j]*x[j]/(1 + x[j])"
CHAIN_KEYS = {"index": {"j": 12}, "let": {"k": np.geomspace(100, 0.3, 12)}, "output": "y(0)"}


def settle(*job, output, steady=True, **keys):
    with warnings.catch_warnings(action="ignore", category=hs.PointsWarning):
        return hs.solve(*job, steady=steady, output={"F": output}, threads=1, **keys)["F"]


def flow(rates, start, time, method="DOP853", **keys):
    return solve_ivp(rates, (0, time), start, method, rtol=1e-11, atol=1e-13, **keys).y[:, -1]


class Equilibria(unittest.TestCase):
    def test_a_population_reaches_its_capacity_on_any_time_scale(self):
        assert_allclose(settle(LOGISTIC, r=[1e-6, 1, 1e6], output="x(0)"), 10)
        for keys in {"errors": False}, {"solver": "runge-kutta"}, {"start": {"x": 5}}:
            assert_allclose(settle(LOGISTIC | keys, r=1, output="x(0)"), 10)

    def test_a_switch_ends_where_its_start_leads(self):
        def rate(t, x, p):
            return 0.05 + p * x * x / (1 + x * x) - x

        p = [2.6, 3, 3.5]
        found = settle(rate, tfirst=True, start={"x": 0.9}, p=p, output="x(0)")
        assert_allclose(found, [flow(rate, [0.9], 100, args=(x,))[0] for x in p])

    def test_an_oscillation_or_a_divergence_has_none(self):
        assert_allclose(settle(BRUSSELATOR, b=[1, 2.01, 3], output="y(0)"), [1, np.nan, np.nan])
        for equation in "x' = r*x + 1", "x' = r*x + 1 + max(x - 5, 0)^2":
            found = settle(equation, start={"x": 0}, r=[-1, 1], output="x(0)")
            assert_allclose(found, [1, np.nan])

    def test_a_limit_cycle_is_given_up_soon(self):
        with warnings.catch_warnings(action="ignore", category=hs.PointsWarning):
            chart, work = solve_and_count(RING, steady=True, output="a")
        self.assertTrue(np.isnan(chart["a"]))
        self.assertLess(work["taylor"].steps, 6000)

    def test_an_oscillation_that_a_slow_variable_ends(self):
        """The variable b rises or falls steadily, and crosses Hopf's bifurcation only late."""
        for rate, b in ("e*(1.5 - b)", 3), ("e*(5 - b)", 3.5):
            gain = "b" if b == 3 else "(6.5 - b)"
            equations = [f"x' = 1 - ({gain} + 1)*x + x^2*y", f"y' = {gain}*x - x^2*y"]
            start = {"x": 1, "y": 1, "b": b}
            found = settle([*equations, f"b' = {rate}"], start=start, e=[1e-2, 1e-3], output="y(0)")
            assert_allclose(found, 1.5)

    def test_a_jacobian_that_vanishes_at_the_start(self):
        assert_allclose(settle("x'' + c*x' + x^3 = 8", start=REST, c=[1e-7, 1], output="x(0)"), 2)

    def test_a_start_that_cannot_leave_an_unstable_state(self):
        epidemic = ["S' = m*(1 - S) - 0.9*S*I", "I' = 0.9*S*I - 0.3*I"]
        job = {"equations": epidemic, "start": {"S": 0.5, "I": "seed"}, "output": "S(0)"}
        assert_allclose(settle(**job, m=0.01, seed=[0, 1e-100, 0.1]), [1, 1 / 3, 1 / 3])
        self.assertNotAlmostEqual(settle(**job, m=1e-6, seed=0.1), 1)  # I underflows
        for equation in "x' = x", LOGISTIC["equations"].replace("r*", ""):
            self.assertEqual(settle(equation, start={"x": 0}, output="x(0)"), 0)

    def test_a_carried_state_leaves_an_unstable_one(self):
        found = settle(
            "x' = r*x - x^3", start={"x": 1}, r=[-1, 1, 4], carry="r", output="abs(x(0))"
        )
        assert_allclose(found, [0, 1, 2], atol=1e-12)

    def test_a_solution_at_rest_gets_the_true_cause(self):
        keys = {"start": {"x": 0.9, "y": 0.1}, "output": "x(0)"}
        with self.assertWarnsRegex(hs.PointsWarning, "rest instead of oscillating"):
            hs.solve(["x' = y", "y' = -y - x"], steady={"section": "y < 0"}, **keys)

    def test_products_get_their_final_amounts(self):
        equations, start = ["a' = -4*a", "b' = a", "c' = 3*a"], {"a": 1, "b": 0, "c": 0}
        assert_allclose(settle(equations, start=start, output="b(0)"), 0.25, rtol=1e-6)


class Remnants(unittest.TestCase):
    """A stiff chain is washed out."""

    def test_a_decay_is_not_followed_to_underflow(self):
        job = CHAIN_KEYS | {
            "equations": [CHAIN, "y' = 2 - y + x[11]"],
            "start": {"x": 1, "y": 0},
        }
        for steady in True, {"after": 1000}:
            chart, work = solve_and_count(**job, steady=steady)
            assert_allclose(chart["F"], 2)
            self.assertLess(sum(x.steps for x in work.values()), 2500)

    def test_a_state_that_comes_back_keeps_its_sign(self):
        equations = [CHAIN, "y' = r*y - y^3", "r' = (1 - r)/a"]
        keys = CHAIN_KEYS | {"start": {"x": 1, "y": "y0", "r": -5}, "a": [1, 20, 50], "y0": [-1, 1]}
        for steady in True, {"after": 1000}:
            assert_allclose(settle(equations, steady=steady, **keys), [[-1, 1]] * 3)


class WeakDamping(unittest.TestCase):
    def test_a_spring_has_its_deflection(self):
        c = [0, 1e-9, 1e-6, 1e-5, 1e-4, 1e-3]
        true = brentq(lambda x: x + x**3 - 1, 0, 1)
        for friction in "x'", "x'*(1 + x^2)":
            assert_allclose(
                settle(f"x'' + c*{friction} + x + x^3 = 1", start=REST, c=c, output="x(0)"), true
            )

    def test_beats_do_not_hide_the_approach(self):
        masses = ["x'' + c*x' + 2*x - y + x^3/10 = 0.3", "y'' + c*y' + y - x = 0"]
        found = settle(masses, start=REST | {"y": 0, "y'": 0}, c=[0, 1e-6, 1e-4], output="x(0)")
        assert_allclose(found, brentq(lambda x: x + x**3 / 10 - 0.3, 0, 1))

    def test_an_undamped_system_has_its_centre(self):
        found = settle("x'' + sin(x) = M", start=REST | {"x": 1.5}, M=[0, 0.5], output="x(0)")
        assert_allclose(found, [0, np.pi / 6], atol=1e-12)
        predation = ["x' = x*(2 - y)", "y' = y*(x - 3)"]
        assert_allclose(settle(predation, start={"x": 2, "y": 1}, output="x(0)"), 3)

    def test_a_limit_cycle_around_a_stable_equilibrium_is_not_settled(self):
        keys = {"start": {"x": "a", "y": 0}, "output": "x(0)"}
        found = settle(HARD_EXCITATION, a=[0.9, 1.1, 2.2], e=[1e-3, 0.1, 1], **keys)
        assert_allclose(found, [[0] * 3, [np.nan] * 3, [np.nan] * 3], atol=1e-12)
        assert_allclose(
            settle(HARD_EXCITATION, a=[0.9, 1.1], e=1e-6, **keys), [0, np.nan], atol=1e-12
        )

    def test_the_well_of_a_double_well_is_not_guessed(self):
        start = {"x": "a", "x'": 0}
        found = settle("x'' + 1e-6*x' - x + x^3 = 0.2", start=start, a=[1.2, 2], output="x(0)")
        assert_allclose(found, [brentq(lambda x: x**3 - x - 0.2, 1, 2), np.nan])

    def test_a_rectifier_charges_its_capacitor(self):
        def gain(v, tau):
            def rate(t, y):
                return 0.01 * max(np.sin(2 * np.pi * t) - y[0], 0) ** 2 - y / tau

            return flow(rate, [v], 1, max_step=0.01)[0] - v

        equation, tau = "v' = 0.01*max(sin(2*pi*t) - v, 0)^2 - v/tau", [1e3, 1e5]
        found = settle(equation, start={"v": 0.5}, steady=ORBIT, tau=tau, output="v(0)")
        assert_allclose(found, [brentq(gain, 0.1, 1, args=(x,)) for x in tau], atol=1e-5)

    def test_a_slowly_eliminated_substance_accumulates(self):
        k, events = (
            np.array([1e-4, 1e-3]),
            {"dose": {"every": 24, "from": 0, "set": {"c": "c + 1"}}},
        )
        keys = {"start": {"c": 0}, "steady": {"section": 24}, "events": events, "output": "max(c)"}
        found = settle("c' = -k*c/(1 + c/500)", k=k, **keys)
        assert_allclose(found, 1 + 1 / np.expm1(24 * k - 1 / 500))

    def test_a_good_resonator_responds_beside_its_resonance(self):
        equation, w = "x'' + x'/Q + x + 0.1*x^3 = cos(w*t)/Q", np.array([0.9, 0.99])
        found = settle(equation, start=REST, steady=ORBIT, Q=1e5, w=w, output="Q*max(x)")
        assert_allclose(found, 1 / (1 - w**2), atol=1e-3)


class Orbits(unittest.TestCase):
    def test_a_seasonal_population_survives(self):
        def rate(t, x):
            return x * (1 - x / (10 + 3 * np.cos(t)))

        found = settle(rate, tfirst=True, start={"x": 0.1}, steady=ORBIT, output="x(0)")
        assert_allclose(found, flow(rate, [0.1], 20 * np.pi))

    def test_a_limit_cycle_needs_no_time_scale(self):
        equation, w = "x'' - w*(1 - x^2)*x' + w^2*x = 0", [1e-4, 1, 1e4]
        keys = {"start": {"x": 0.1, "x'": 0}, "steady": {"section": "x' < 0"}}
        assert_allclose(settle(equation, w=w, output="w*cycle", **keys), 6.6632868593)


class Stability(unittest.TestCase):
    def test_a_map_continues_where_nothing_settles(self):
        b = np.array([1, 1.9, 2.1, 3])
        assert_allclose(settle(BRUSSELATOR, b=b, output="mu"), b / 2 - 1)
        settled = settle(BRUSSELATOR, steady={"after": "auto"}, b=b, output="mu")
        assert_allclose(settled, np.where(b < 2, b / 2 - 1, np.nan))

    def test_a_map_continues_beyond_a_period_doubling(self):
        def find_growth_rate(force):
            def rates(t, y):
                return [y[1], force * np.cos(1.2 * t) - 0.3 * y[1] + y[0] - y[0] ** 3]

            def advance(y):
                return flow(rates, y, 2 * np.pi / 1.2)

            y = fsolve(lambda y: advance(y) - y, [0.4, 0.3], xtol=1e-10)
            monodromy = [(advance(y + h) - advance(y - h)) / 2e-5 for h in 1e-5 * np.eye(2)]
            return np.log(abs(np.linalg.eigvals(monodromy)).max()) * 1.2 / (2 * np.pi)

        job = {"equations": "x'' + 0.3*x' - x + x^3 = A*cos(1.2*t)", "start": REST | {"x": 1}}
        job |= {"steady": ORBIT, "A": [0.25, 0.27, 0.28]}
        assert_allclose(
            settle(**job, output="mu"), list(map(find_growth_rate, job["A"])), atol=1e-5
        )
        assert_array_equal(settle(**job, output="returns"), [1, 2, 2])

    def test_an_output_of_stability_never_changes_a_value(self):
        wells, start = "x'' + c*x' - x + x^3 = 0.1", {"x": "a", "x'": "v"}
        grid = {"c": [1e-5, 0.02, 0.3, 3], "a": [-0.9, 0.05, 1.1], "v": [0, 1.5, 6]}
        # The origin repels slowly, until the spiral flips the switch z, which then damps it.
        spiral = ["x' = (e - z)*x - y", "y' = (e - z)*y + x"]
        spiral += ["z' = z*(z - 0.1)*(1 - z) + e*(x^2 + y^2)^4"]
        seed = {"x": 0.01, "y": 0, "z": 0}
        for job in (
            {"equations": wells, "start": start, "grid": grid},
            {"equations": spiral, "start": seed, "grid": {"e": [0.03, 0.1, 0.3]}},
        ):
            plain, read = settle(job, output="x(0)"), settle(job, output="x(0) + (stable > 1)")
            is_settled = np.isfinite(plain)
            self.assertGreater(is_settled.mean(), 0.6)
            assert_allclose(read[is_settled], plain[is_settled])

    def test_a_map_takes_few_steps_where_it_oscillates(self):
        job = BRUSSELATOR | {"steady": True, "grid": {"b": np.linspace(1.9, 3, 23)}}
        _, work = solve_and_count(job, output="mu")
        self.assertLess(sum(x.steps for x in work.values()), 23 * 600)

    def test_searches_follow_unstable_branches(self):
        hopf = {"find": {"b": {"from": 0.5, "to": 5}}, "such_that": "mu > 0"}
        assert_allclose(settle(BRUSSELATOR | hopf, output="b"), 2)
        a, branch = np.linspace(-1.5, 1.5, 7), {"find": {"r": 0.1}, "such_that": "x(0) = a"}
        found = settle("x' = r + x - x^3", start={"x": "a"}, a=a, output="r", **branch)
        assert_allclose(found, a**3 - a, atol=1e-12)

    def test_another_search_has_the_settled_state(self):
        search = {"find": {"K": {"from": 3, "to": 9}}, "such_that": "x(0) = 7"}
        assert_allclose(settle("x' = x*(1 - x/K)", start={"x": 1}, output="K", **search), 7)

    def test_an_unstable_periodic_start_needs_an_output_of_stability(self):
        job = {"equations": "x' = c*x + cos(t)", "start": "periodic", "grid": {"c": [-1, 1]}}
        with self.assertWarnsRegex(hs.PointsWarning, "add the output stable"):
            assert_allclose(hs.solve(job, output={"F": "x(0)"})["F"], [0.5, np.nan])
        chart = hs.solve(job, output={"F": "x(0)", "stable": "stable"})
        assert_allclose([chart["F"], chart["stable"]], [[0.5, -0.5], [1, -1]])


if __name__ == "__main__":
    unittest.main()
