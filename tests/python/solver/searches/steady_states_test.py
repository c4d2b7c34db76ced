"""Steady states without knowledge of the model: attractors, laws, branches and carried events."""

import math
import os
import subprocess
import sys
import unittest

import all_methods
import hillsweep as hs
import numpy as np
from attractor_judge_test import HODGKIN_HUXLEY, IMPACT, LORENZ, PENDULUM
from scipy.linalg import null_space
from scipy.optimize import brentq
from search_test import DONE, LIMITED, REST, SearchCase, solve
from second_python import needs_second_python
from true_values import assert_covers

K = np.array([0.5, 1, 3])
DOSE = {"dose": {"every": 24, "from": 0, "set": {"c": "c + 100"}}}


class Attractors(SearchCase):
    def test_a_rotating_pendulum_does_not_rest(self):
        keys = {"c": 0.1, "F": 0.5, "a": 0, "b": [0, 0.5, 1.5, 2, 2.5, 3]}
        chart = solve(PENDULUM, steady={"after": 500}, output={"X": "x(0)"}, **keys)
        self.assert_covered(chart, "X", [math.pi / 6, math.pi / 6, *4 * [None]])

    def test_a_spiking_neuron_does_not_rest(self):
        job = HODGKIN_HUXLEY | {"start": {"V": -65, "m": 0.05, "h": 0.6, "n": 0.32}}
        currents = np.linspace(5, 9.5, 10)
        chart = solve(job, I=currents, steady={"after": 300}, output="V(0)")
        np.testing.assert_equal(np.isnan(chart["F"]), currents > 6.27)

    def test_impacts_do_not_depend_on_the_length_of_the_transient(self):
        job = {"equations": "x'' + 0.04*x' + x = cos(3*t)", "start": {"x": -1.5, "x'": 0}}
        job |= {"events": IMPACT, "steady": {"section": "period", "after": "n*period"}}
        chart = solve(job, s=0.16, n=[200, 201, 202], output="count(hit)/returns")
        self.assert_covered(chart, "F", [0.5] * 3)

    def test_a_linear_far_field_hides_no_attractor(self):
        equation = "x' = -x + 2*max(0, 1 - 4*(x - 1)^2)"
        chart = solve(equation, start={"x": 100}, steady={"after": 1}, output="x(0)")
        self.assert_covered(chart, "F", (15 + math.sqrt(33)) / 16)

    def test_transient_chaos_decides_no_attractor(self):
        keys = {"r": 22, "b": 21, "steady": {"after": 2000}, "output": "z(0)"}
        starts = [7, *np.linspace(0.5, 2, 15)]
        chart = solve(LORENZ, a=starts, **keys)
        self.assertEqual(chart.status[0], DONE)
        plain = solve(LORENZ, r=22, b=21, a=starts, t=2000, output="last(x = 0)")
        self.assertTrue((plain["F"] > 50).any())
        np.testing.assert_equal(chart["F"][plain["F"] > 50], np.nan)

    def test_the_only_attractor_follows_transient_chaos(self):
        """These points lie in the window of period 3 of Rössler's system."""
        equations = ["x' = -y - z", "y' = x + 0.2*y", "z' = 0.2 + z*(x - c)"]
        keys = {"start": {"x": 1, "y": 1, "z": 0}, "steady": {"section": "y < 0", "after": 500}}
        chart = solve(equations, c=np.linspace(5.2, 5.35, 16), output="returns", **keys)
        np.testing.assert_equal(chart["returns"], 3)

    @needs_second_python
    def test_a_long_reason_leaves_the_heap_intact(self):
        """The checking allocator of glibc aborts if a block is freed twice."""
        script = """import hillsweep
for n in range(90):  # the length of the reason passes a power of two
    names = [letter * (1 + (n + k) // 3) for k, letter in enumerate("abc")]
    job = {"equations": "x' = " + " + ".join(names), "grid": dict.fromkeys(names, [1])}
    hillsweep.solve(job, start={"x": 0}, steady=True, output="x(0)")"""
        command = [sys.executable, "-c", script]
        checks = {"LD_PRELOAD": "libc_malloc_debug.so.0", "MALLOC_CHECK_": "3"}
        options = {"env": checks | os.environ, "capture_output": True, "text": True}
        self.assertIn(
            "no solution was found", subprocess.run(command, check=True, **options).stderr
        )

    def test_an_epidemic_returns_from_a_deep_trough(self):
        job = {"equations": ["S' = m - b*S*I - m*S", "I' = b*S*I - (0.1 + m)*I"], "output": "S(0)"}
        b, m = np.linspace(0.2, 2, 100), 4e-5
        chart = solve(job, start={"S": 0.9, "I": 1e-3}, steady={"after": 2e5}, b=b, m=m)
        np.testing.assert_allclose(chart["F"], (0.1 + m) / b, rtol=1e-9)

    def test_a_start_at_the_equilibrium(self):
        keys = {"c": [0.01, 1, 1000], "F": [0, 0.3, 0.7], "a": "asin(F)", "b": 0}
        chart = solve(PENDULUM, steady={"after": 50}, output={"X": "sin(x(0))"}, **keys)
        self.assert_covered(chart, "X", 3 * [keys["F"]])
        np.testing.assert_equal(chart.status, DONE)

    def test_a_very_slow_decay_is_not_followed(self):
        job = {"equations": "x'' + 1e-6*x' + x + x^3 = F", "start": REST, "output": {"X": "x(0)"}}
        for force, section in (0.01, {}), ("0.01*cos(2*t)", {"section": "period"}):
            with self.assertWarnsRegex(hs.PointsWarning, "too slowly"):
                all_methods.solve(job, F=force, steady={"after": 100} | section)

    def test_a_linear_system_needs_no_decay(self):
        chart = solve("x'' + 1e-9*x' + x = 1", start=REST, steady={"after": 1}, output="x(0)")
        self.assert_covered(chart, "F", 1)


class Kinks(SearchCase):
    def test_an_equilibrium_on_a_sample_of_a_table(self):
        torque = {"x": [0, 50, 100, 150], "values": [10, 12, 8, 0], "interpolation": "linear"}
        job = {"data": {"M": torque}, "c": [0.08, 0.24], "output": "w(0)"}
        for steady in True, {"after": 200}:
            for w in 0, 50, 120:
                chart = solve("w' = M(w) - c*w", start={"w": w}, steady=steady, **job)
                self.assert_covered(chart, "F", [100, 50], most=1e-12)

    def test_the_eigenvalue_covers_both_sides(self):
        for rate, true, slopes in (
            ("min(1, 2 - 2*x) - 2*x", 0.5, (-2, -4)),
            ("1 - 2*x - 100*max(x - 0.5, 0)", 0.5, (-2, -102)),
            ("where(x < 0.5, 1, 2 - 2*x) - 2*x", 0.5, (-2, -4)),
            ("-2*x - abs(x)", 0, (-1, -3)),
        ):
            output = {"F": "x(0)", "mu": "mu", "stable": "stable"}
            chart = solve(f"x' = {rate}", start={"x": 0.1}, steady=True, output=output)
            self.assert_covered(chart, "F", true, most=1e-12)
            assert_covers(chart, slopes, 51, name="mu", slack=1e-5)
            assert_covers(chart, 1, 0, name="stable")

    def test_a_mass_that_rests_against_a_stop(self):
        equation = "x'' = 1 - x - 0.3*x' - k*max(x - 1, 0)"
        chart = solve(equation, start=REST, k=[1, 100], steady={"after": 200}, output="x(0)")
        self.assert_covered(chart, "F", [1, 1], most=1e-12)

    def test_only_a_transient_finds_a_fold_or_a_continuum_on_a_kink(self):
        rates = {"abs(x - 0.5)": 0.5, "abs(x - 0.5) + 1e-17": None, "max(0.5 - x, 0)": 0.5}
        for rate, true in rates.items():
            job = {"equations": f"x' = {rate}", "start": {"x": 0.1}, "output": "x(0)"}
            self.assert_covered(solve(job, steady=True), "F", true)
            self.assert_covered(solve(job, steady={"after": 0}), "F", np.nan)


class InvariantSets(SearchCase):
    """The exact solution stays on a set that repels its neighbours."""

    TOGGLE = ("u' = a/(1 + v^2) - u", "v' = a/(1 + u^2) - v")

    def assert_not_wrong(self, equations, start, output, true, section=None, **keys):
        for after in 60, 200, 1000:
            steady = {"after": after} | ({"section": section} if section else {})
            chart = solve(list(equations), start=start, steady=steady, output=output, **keys)
            is_wrong = abs(chart["F"] - true) > chart.error["F"] + 1e-12
            self.assertFalse(is_wrong.any(), (after, chart["F"]))

    def test_the_simplex_of_a_replicator(self):
        costs = np.linspace(2.25, 10, 32)
        let = {"fh": "(2 - C)/2*h + 2*d - 2", "fd": "d - 2", "m": "h*fh + d*fd"}
        equations, start = ["h' = h*(fh - m)", "d' = d*(fd - m)"], {"h": 0.25, "d": 0.75}
        self.assert_not_wrong(equations, start, "h(0)", 2 / costs, let=let, C=costs)

    def test_the_plane_of_a_symmetry(self):
        gains = np.linspace(2.5, 6, 32)
        self.assert_not_wrong(self.TOGGLE, {"u": 0, "v": 0}, "u(0) - v(0)", 0, a=gains)

    def test_a_plane_that_attracts_at_first(self):
        """The initial difference decays far below the rounding errors, but keeps its sign."""
        equations = [*self.TOGGLE, "a' = r*(4 - a)*a"]
        start, rates = {"u": 1, "v": 0, "a": 1e-3}, np.linspace(0.01, 0.03, 32)
        self.assert_not_wrong(equations, start, "u(0)", 2 + math.sqrt(3), r=rates)

    def test_a_plane_from_which_both_sides_reach_one_orbit(self):
        """Identical oscillators stay in phase, although any perturbation leads to antiphase."""
        equations = [f"{a}'' = (1 - {a}^2)*{a}' - {a} + k*({a}' - {b}')" for a, b in ("xy", "yx")]
        equations[1] += " + 0.1*y - y/10"  # other rounding errors
        start, gains = {"x": 1, "x'": 0, "y": 1, "y'": 0}, [0.2, 0.5]
        self.assert_not_wrong(equations, start, "x'(0) - y'(0)", 0, "x > 0", k=gains)

    def test_an_unstable_limit_cycle(self):
        equations, start = ["x' = g*x - w*y", "y' = g*y + w*x"], {"x": 0.6, "y": 0.8}
        keys = {"let": {"g": "(x^2 + y^2 - 1)*(4 - x^2 - y^2)/3"}, "w": np.linspace(0.5, 4, 32)}
        for section in None, "y > 0":
            self.assert_not_wrong(equations, start, "x(0)^2 + y(0)^2", 1, section, **keys)

    def test_a_start_on_an_unstable_equilibrium(self):
        thresholds = np.linspace(0.1, 0.9, 33)
        equation = "x' = -x^3 + (1 + a)*x^2 - a*x"
        self.assert_not_wrong([equation], {"x": "a"}, "x(0)", thresholds, a=thresholds)

    def test_a_small_asymmetry_selects_the_attractor(self):
        for offset, tolerance in (1e-6, 1e-9), (1e-10, 1e-13):
            keys = {"steady": {"after": 200}, "output": "u(0)", "tolerance": tolerance}
            chart = solve(list(self.TOGGLE), start={"u": offset, "v": 0}, a=[3, 4], **keys)
            self.assert_covered(chart, "F", [(3 + math.sqrt(5)) / 2, 2 + math.sqrt(3)])


class Laws(SearchCase):
    def assert_equilibrium(self, equations, start, output, true, **keys):
        for steady in True, {"after": 30}:
            chart = solve(equations, start=start, steady=steady, output=output, **keys)
            self.assert_covered(chart, "F", true)
            np.testing.assert_equal(chart.status, DONE)

    def test_a_total(self):
        equations = ["A' = 0.1*(B*C - A)", "B' = 0.1*(A - C*B - B + C)", "C' = 0.1*(B - C)"]
        self.assert_equilibrium(equations, {"A": 100, "B": 1, "C": 1}, "B(0)", math.sqrt(103) - 1)

    def test_phases_that_are_coupled_to_themselves(self):
        equation = "x[j]' = w[j] + K*sum(sin(x[k] - x[j]), k)"
        keys = {"index": {"j": 2, "k": 2}, "let": {"w": [0.25, -0.25]}, "K": K}
        true = np.arcsin(0.25 / K)
        self.assert_equilibrium(equation, {"x": 0}, "x[0](0) - x[1](0)", true, **keys)

    def test_coefficients_with_parameters(self):
        equations, k = ["A' = (B - k*A)/V", "B' = (k*A - B)/(1 + exp(V))"], np.c_[[0, 2]]
        true = K / (K + k * (1 + np.exp(K)))
        self.assert_equilibrium(equations, {"A": 1, "B": 0}, "A(0)", true, k=k.ravel(), V=K)

    def test_rounded_sums_of_constants(self):
        equations = ["S' = b*C - a*E*S", "E' = (b + c)*C - a*S*E", "C' = S*E*a - C*(c + b)"]
        start, rates = {"S": 0.1, "E": 1, "C": 0, "P": 0}, {"a": 1e3, "b": math.pi * 1e3}
        self.assert_equilibrium([*equations, "P' = c*C"], start, "P(0)", 0.1, c=math.e, **rates)

    def test_exhausted_reactants(self):
        equations = ["A' = -5.01*A", "M' = 5*A - 10*M", "P' = 10*M + v", "Q' = 0.01*A - v"]
        start = {"A": 1, "M": 0, "P": 0, "Q": 0}
        self.assert_equilibrium(equations, start, "P(0)", [1] * 3, v="k*Q/(40 + Q)", k=K)

    def test_a_dense_markov_chain(self):
        rates = np.random.default_rng(0).uniform(0, 1, (32, 32))
        rates -= np.diag(rates.sum(axis=0))
        sums = [" + ".join(f"{x:.17g}*p{j}" for j, x in enumerate(row)) for row in rates]
        equations = [f"p{i}' = {text}" for i, text in enumerate(sums)]
        start, true = {f"p{i}": 1 / 32 for i in range(32)}, null_space(rates)[:, 0]
        self.assert_equilibrium(equations, start, "p0(0)", true[0] / true.sum())

    def test_random_reversible_networks(self):
        """Detailed balance makes the equilibrium unique for given totals."""
        for random in map(np.random.default_rng, range(12)):
            n = random.integers(4, 10)
            weight, rates = random.uniform(0.3, 3, n), n * ["0"]
            for _ in range(random.integers(2, n + 2)):
                a, b, c = random.integers(0, n, 3)
                speed = random.choice(["k", "1.7", "(k + V)", f"k/(1 + x{a})"])
                v = f"{speed}*({weight[a] * weight[b]}*x{a}*x{b} - {weight[c]}*x{c})"
                for sign, i in ("-", a), ("-", b), ("+", c):
                    rates[i] += f" {sign} {v}"
            volumes = random.choice(["1", "V", "0.37", "(1 + V)", "pi"], n)
            job = {"equations": [f"x{i}' = ({rates[i]})/{volumes[i]}" for i in range(n)]}
            job |= {"start": {f"x{i}": 1 for i in range(n)}, "grid": {"k": [2], "V": [0.1, 3]}}
            job["output"] = " + ".join(f"x{i}(end)^2" for i in range(n))
            with self.subTest(**job):
                true = solve(job, t=1e5)["F"]
                self.assert_covered(solve(job, steady={"after": 100}), "F", true, slack=1e-8)

    def test_a_hidden_leak_is_no_law(self):
        for leak in "1e-20*n", "(n > 5)", "max(n - 5, 0)/n":
            equations = [f"A' = B - A - {leak}*A", "B' = A - B"]
            self.assert_equilibrium(equations, {"A": 1, "B": 0}, "A(0)", [0], n=[1e20])

    def test_declared_laws_are_completed(self):
        job = {"equations": ["A' = C - A*B", "B' = C - A*B", "C' = A*B - C"], "output": "C(0)"}
        for laws in ["A - B"], ["(A + C)^2"], ["A + B + 2*C", "exp(A - B)"]:
            chart = solve(job, start={"A": 1, "B": 2, "C": 0}, steady={"conserved": laws})
            self.assert_covered(chart, "F", 2 - math.sqrt(2))

    def test_a_law_must_hold_across_resets(self):
        job = {"equations": ["A' = -A", "B' = A"], "start": {"A": 1, "B": 2}, "output": "A(0)"}
        for resets, total in ({"A": "A + B", "B": 0}, 3), ({"A": 5, "B": 0}, 5):
            events = {"refill": {"every": 1, "from": 0, "set": resets}}
            chart = solve(job, events=events, steady={"section": 1})
            self.assert_covered(chart, "F", total / math.e)

    def test_a_swept_total_keeps_its_hysteresis(self):
        job = {"equations": ["A' = v", "B' = -v"], "let": {"v": "A + B - 10 + (A - 3) - (A - 3)^3"}}
        job |= {"start": {"A": 1, "B": "n - 1"}, "steady": {"after": 20}, "output": "A(0)"}
        chart = solve(job, carry={"along": "n", "direction": "d"}, d=[1, -1], n=[9.5, 10, 10.5])
        np.testing.assert_allclose(chart["F"][:, 1], [2, 4])


class UnreadVariables(SearchCase):
    def test_accumulators_start_from_the_start(self):
        job = {"equations": ["c' = -c/20", "AUC' = c", "out' = c/20", "high' = (c > 100)"]}
        job |= {"start": {"c": 0, "AUC": 7, "out": 0, "high": 0}, "events": DOSE}
        for more in {}, {"after": 48}:
            output = {"C": "c(0)", "A": "AUC(24)", "mu": "mu"}
            chart = solve(job, steady={"section": 24} | more, output=output)
            for name, true in {"C": 100 / math.expm1(1.2), "A": 2007, "mu": -0.05}.items():
                self.assert_covered(chart, name, true)

    def test_an_accumulator_at_an_equilibrium(self):
        job = {"equations": ["x' = k - x^2", "q' = x"], "start": {"x": 1, "q": 1}, "t": 2}
        chart = solve(job, steady={"after": 10}, k=K, output="q(2)")
        self.assert_covered(chart, "F", 1 + 2 * np.sqrt(K))

    def test_laws_determine_the_products(self):
        job = {"equations": ["A' = -A - k*A", "B' = A", "C' = k*A"], "steady": True}
        chart = solve(job, start={"A": 1, "B": 0, "C": 0}, k=[0, 1, 3], output="C(0)")
        self.assert_covered(chart, "F", [0, 0.5, 0.75])

    def test_a_yield_may_be_zero_or_one(self):
        job = {"equations": ["A' = -k*A", "B' = y*k*A", "C' = (1 - y)*k*A"], "steady": True}
        chart = solve(job, start={"A": 1, "B": 0, "C": 0}, k=K, y=[0, 0.25, 1], output="C(0)")
        self.assert_covered(chart, "F", 3 * [[1, 0.75, 0]])

    def test_a_start_is_not_mistaken_for_a_final_amount(self):
        job = {"equations": ["A' = -A - A^2", "B' = A", "C' = A^2"], "output": "B(0)"}
        job["start"] = {"A": 1, "B": 0, "C": 0}
        chart = solve(job, steady={"after": 10})
        self.assert_covered(chart, "F", math.log(2), most=3)
        self.assertEqual(chart.status, LIMITED)
        self.assertEqual(solve(job, steady={"after": 10}, output="A(0)").status, DONE)
        self.assertWarnsRegex(hs.PointsWarning, "a long time", hs.solve, job, steady={"after": 0})
        self.assertAlmostEqual(solve(job, steady=True)["F"], math.log(2), 5)


class Inputs(SearchCase):
    def test_a_start_on_a_removable_singularity(self):
        job = {"equations": "x' = p - x/(1 - exp(-x))", "start": {"x": 0}, "output": "x(0)"}
        root = brentq(lambda x: 2 + x / math.expm1(-x), 1, 2, xtol=1e-15)
        self.assert_covered(solve(job, steady=True, p=[1, 2]), "F", [0, root])

    def test_repeated_doses_give_the_period(self) -> None:
        job = {"equations": "c' = -c/10", "start": {"c": 0}, "output": "max(c)"}
        job |= {"steady": {"section": "period"}, "grid": {"T": K}}
        dose = DOSE["dose"] | {"every": "T"}
        chart = solve(job, events={"dose": dose, "again": dose})
        self.assert_covered(chart, "F", -200 / np.expm1(-K / 10))
        with self.assertRaisesRegex(hs.JobError, '(?s)^steady.section: .*key "period"'):
            solve(job, events=DOSE | {"other": dose})

    def test_a_strongly_damped_orbit_keeps_its_exponent(self) -> None:
        equations = ["x' = y - k*x + sin(t)", "y' = x - k*y"]
        job = {"equations": equations, "start": {"x": 0, "y": 0}, "output": "mu"}
        chart = solve(job, steady={"section": "period"}, k=20 * K)
        self.assert_covered(chart, "mu", 1 - 20 * K)

    def test_the_time_in_a_timed_reset(self):
        def solve_doses(amount, section):
            events = {"dose": {"every": 12, "from": 0, "set": {"c": f"c + {amount}"}}}
            keys = {"events": events, "steady": {"section": section}, "output": "c(0)"}
            return solve("c' = -0.1*c", start={"c": 0}, **keys)

        true = (200 * math.exp(-2.4) + 100 * math.exp(-1.2)) / -math.expm1(-2.4)
        for amount in "where(mod(t, 24) == 0, 200, 100)", "150 + 50*cos(pi*t/12)":
            self.assert_covered(solve_doses(amount, 24), "F", true)
            self.assertRaisesRegex(hs.JobError, "not a period", solve_doses, amount, 12)
        self.assertRaisesRegex(hs.JobError, "not a period", solve_doses, "(t == 0)", 24)

    def test_a_drive_that_is_switched_on_before_the_initial_time(self):
        job = {"start": {"x": 0}, "steady": {"section": "period"}, "output": "max(x)"}
        for switch in "(t >= on)", "(on < t)", "step(2*(t - on))", "where(t < on, 0, 1)":
            chart = solve(f"x' = {switch}*sin(t) - x", on=[-1, 0, 1], **job)
            np.testing.assert_allclose(chart["F"], [0.5**0.5, 0.5**0.5, np.nan])
        chart = solve("x' = (t >= 1)*sin(t) - x", t=[2, 9], **job)
        self.assert_covered(chart, "F", 0.5**0.5)
        for term, t, message in (
            ("(t >= 1)*sin(t)", 9, "switched on or off"),
            ("(t < 1) + sin(t)", 9, "switched on or off"),
            ("(t >= 0)*sin(t)", [0, -9], "backward"),
        ):
            self.assertRaisesRegex(hs.JobError, message, solve, f"x' = {term} - x", t=t, **job)

    def test_a_fading_input_leads_to_a_long_integration(self):
        with self.assertRaisesRegex(hs.JobError, "(?s)^steady: .*long time"):
            solve("x' = exp(-t) - x", start={"x": 0}, steady=True, output="x(0)")


class Branches(SearchCase):
    def test_a_whole_s_curve(self):
        job = {"equations": "x' = r*x*(1 - x/10) - x^2/(1 + x^2)", "let": {"r": 5}, "steady": True}
        job |= {"find": {"r": 0.4}, "such_that": "x(0) = A", "output": ["r", "mu"]}
        a = np.linspace(0.2, 8.5, 84)
        r = a / (1 + a**2) / (1 - a / 10)
        mu = r * (1 - a / 5) - 2 * a / (1 + a**2) ** 2
        for keys in {"start": {"x": "A"}}, {"start": {"x": "r/2"}, "carry": "A"}:
            chart = solve(job, A=a, **keys)
            self.assert_covered(chart, "r", r)
            self.assert_covered(chart, "mu", mu)

    def test_after_accepts_only_the_branch_of_the_start(self):
        job = {"equations": "x' = p + x - x^3", "start": {"x": -3}, "steady": {"after": 20}}
        chart = solve(job, find={"p": 0}, such_that="x(0) = A", A=[-2, 0.1, 1.1, 2], output="p")
        self.assert_covered(chart, "p", [-6, None, None, 6])

    def test_the_period_of_a_drive_is_unknown(self):
        job = {"equations": "x' = cos(w*t) - x", "start": {"x": 0.5}, "find": {"w": 1}}
        a = np.array([0.4, 0.6, 0.8])
        chart = solve(job, steady={"section": "period"}, such_that="max(x) = A", A=a, output="w")
        self.assert_covered(chart, "w", np.sqrt(a**-2 - 1))

    def test_a_fold_of_limit_cycles(self):
        job = {"equations": ["x' = g*x - y", "y' = g*y + x"], "start": {"x": "A", "y": 0}}
        job |= {"let": {"g": "(p + 2*s - s^2)/10", "s": "x^2 + y^2"}, "find": {"p": -0.8}}
        job |= {"steady": {"section": "y > 0", "cycle": 6}, "output": ["p", "mu"]}
        a = np.array([0.6, 0.9, 1, 1.2])
        for condition in "x(0) = A", "max(y) = A", "max(x) = A", "mean(s) = A^2":
            with self.subTest(condition):
                chart = solve(job, such_that=condition, A=a)
                self.assert_covered(chart, "p", a**4 - 2 * a**2)
                self.assert_covered(chart, "mu", 0.4 * a**2 * (1 - a**2))

    def test_a_conserved_total_is_unknown(self):
        job = {"equations": ["A' = B - k*A^2", "B' = k*A^2 - B"], "start": {"A": "n", "B": 0}}
        chart = solve(job, steady=True, find={"n": 1}, such_that="A(0) = 2", k=K, output="n")
        self.assert_covered(chart, "n", 2 + 4 * K)

    def test_listed_elements_are_no_duplicates(self):
        job = {"index": {"k": 2}, "equations": "x[k]' = k + 1 - x[k]", "start": {"x": 0}}
        job |= {"steady": True, "t": [0, 1, 2]}
        np.testing.assert_allclose(solve(job, output=["x[1]", "x[0]"])["x"], [[1] * 3, [2] * 3])
        with self.assertRaisesRegex(hs.JobError, "is complex"):
            solve(job, output=["eigenvalue[0]", "eigenvalue[1]"])
        with self.assertRaisesRegex(hs.JobError, "listed twice"):
            solve(job, output=["x[0]", "x[0]"])

    def test_eigenvalues(self):
        job = {"equations": ["x'' + 2*x' + 5*x = 0", "A' = k*(B - A)", "B' = k*(A - B)"]}
        job |= {"start": REST | {"A": 1, "B": 0}, "steady": True, "grid": {"k": [-1, 0.5, 3]}}
        pair = [-1 + 2j, -1 - 2j]
        true = np.transpose([[2, *pair], [pair[0], -1, pair[1]], [*pair, -6]])
        for k in 0, 1, 2, -1:
            chart = solve(job, output={"R": f"re(eigenvalue[{k}])", "I": f"im(eigenvalue[{k}])"})
            self.assert_covered(chart, "R", true[k].real)
            self.assert_covered(chart, "I", true[k].imag)
        self.assertRaisesRegex(hs.JobError, "below 3", solve, job, output="re(eigenvalue[3])")
        self.assertIn("eigenvalue", hs.plan(job, output="eigenvalue*x(0)").parameters)


class CarriedEvents(SearchCase):
    LEVELS = np.linspace(1.5, 0.5, 11)

    def test_a_thermostat(self):
        job = {"equations": ["T' = -T + 2*h", "h' = 0"], "start": {"T": 0, "h": 1}, "t": 20}
        for flag in "", " and h == 1":
            job["events"] = {
                "off": {"when": "T > s + 0.05" + flag, "set": {"h": 0}},
                "on": {"when": "T < s - 0.05", "set": {"h": 1}},
            }
            for levels in self.LEVELS, self.LEVELS[::-1]:
                output = {"high": "max(T, t > 10)", "low": "T(last(on))"}
                chart = solve(job, s=levels, carry="s", output=output)
                self.assert_covered(chart, "high", levels + 0.05)
                self.assert_covered(chart, "low", levels - 0.05)

    def test_a_firing_threshold(self):
        job = {"equations": "v' = 2 - v", "start": {"v": 0}, "t": 20, "output": "max(v, t > 10)"}
        events = {"spike": {"when": "v > s", "set": {"v": 0}}}
        self.assert_covered(solve(job, events=events, s=self.LEVELS, carry="s"), "F", self.LEVELS)

    def test_an_event_fires_only_where_the_step_makes_it_true(self):
        job = {"equations": ["x' = 0", "n' = 0"], "start": {"x": 1, "n": 0}, "carry": "s"}
        job["output"] = {"N": "n(end)", "C": "count(passed)"}
        for when, t in ("x > s", 1), ("s <= 0.5", [3, 4]), ("x > s or s > 9", -1):
            events = {"passed": {"when": when, "set": {"n": "n + 1"}}}
            chart = solve(job, events=events, t=t, s=[0, 2, 0.5, 0, 3, 0])
            self.assert_covered(chart, "N", [0, 0, 1, 1, 1, 2])
            self.assert_covered(chart, "C", [0, 0, 1, 0, 0, 1])

    def test_the_transient_of_a_steady_state(self):
        job = {"equations": "v' = 2 + cos(t) - v", "start": {"v": 0}, "output": "max(v)"}
        job["events"] = {"spike": {"when": "v > s", "set": {"v": 0}}}
        chart = solve(job, steady={"section": "period", "after": 200}, s=[3, 1.2], carry="s")
        self.assert_covered(chart, "F", [2 + math.sqrt(0.5), 1.2])


if __name__ == "__main__":
    unittest.main()
