"""The shortcuts of large stiff systems, and the guards that keep them honest.

Each small problem is embedded in a larger system, because small ones take no shortcuts. True values
are closed forms, or come from LSODA. Costs are limited by `max_steps`.
"""

import itertools
import math
import unittest

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less
from scipy.integrate import odeint
from scipy.special import erf, expit

K = np.linspace(1, 2, 8)
DONE = 1
CHAIN = {"c0": "-30*c0"} | {
    f"c{i}": f"30*c{i - 1} - {1e5 if i % 2 else 30}*c{i}" for i in range(1, 12)
}
GATES = {f"g{i}": f"{1 if i else 1e5}*(1/(1 + exp({i} - 8*c0)) - g{i})" for i in range(10)}
TRACE = {"x": "1e-18*a", "a": "1e4*k*(b - a)", "b": "-1e4*k*b"}


def make_plan(rates, start, end, output=None, **keys):
    return hs.plan(
        equations=[f"{x}' = {rate}" for x, rate in rates.items()],
        start=dict.fromkeys(rates, 0) | start,
        t={"from": 0, "to": end, "count": 101},
        output={"F": output or next(iter(rates))},
        tolerance=1e-6,
        **{"solver": "taylor"} | keys,
    )


def integrate(rates, start, times, atol=1e-70):
    """Returns the first state for the last value of k."""
    text = ", ".join(rates.values()).replace("^", "**")
    f = eval(f"lambda t, {', '.join(rates)}: [{text}]", vars(math) | {"k": K[-1]})
    y = [start.get(x, 0) for x in rates]
    options = {"rtol": 1e-12, "atol": atol, "h0": 1e-14, "mxstep": 10**6}
    return odeint(lambda y, t: f(t, *y.tolist()), y, times, **options)[:, 0]


class Case(unittest.TestCase):
    COPIES = 1  # of K in a batch

    def check(self, plan, true, doubt=1e-12, largest_error=1e-5):
        """`true` has a row for each of the last points. Other batches must give the same bits."""
        many, few = plan(k=np.tile(K, self.COPIES), threads=1), plan(k=K[-3:], threads=1)
        value, error = (x["F"][-len(true) :].reshape(true.shape) for x in (many, many.error))
        peak = abs(true).max(1, keepdims=True)
        assert_array_equal(many.status, DONE)
        assert_array_less(abs(value - true), error + doubt * peak)
        assert_array_less(error / peak, largest_error)
        assert_array_equal(few["F"], many["F"][-3:])
        assert_array_equal(few.error["F"], many.error["F"][-3:])


class Guards(Case):
    def guard(self, rates, start, end, solution=None, largest_error=1e-5, **keys):
        """Tries the floors of species, and those of gates."""
        start, times = start | {"c0": 1}, np.linspace(0, end, 101)
        if solution is None:
            true = integrate(rates | CHAIN, start, times)[None]
            self.check(make_plan(rates | CHAIN, start, end, **keys), true, 1e-9)
            return
        for host in CHAIN, GATES | {"c0": "-c0"}:
            with self.subTest(keys.get("output"), is_gated=host is not CHAIN):
                plan = make_plan(rates | host, start, end, **keys)
                self.check(plan, solution(times, K[:, None]), largest_error=largest_error)

    def test_growth_from_a_seed(self):
        rates = {"x": "100*k*x*(1 - x)"}
        self.guard(rates, {"x": 1e-40}, 2, lambda t, k: expit(100 * k * t + np.log(1e-40)))

    def test_relapse(self):
        self.guard({"x": "100*k*(t - 1)*x"}, {"x": 1}, 2, lambda t, k: np.exp(50 * k * t * (t - 2)))

    def test_relapse_with_saturation(self):
        rates = {"x": "100*k*(t - 1)*x*(1 - x)"}
        self.guard(rates, {"x": 0.5}, 3, lambda t, k: expit(50 * k * t * (t - 2)))

    def test_slow_hopf_passage(self):
        rates = {"x": "60*(t - 1)*x + 100*k*y", "y": "60*(t - 1)*y - 100*k*x"}
        self.guard(rates, {"x": 1}, 2, lambda t, k: np.exp(30 * t * (t - 2)) * np.cos(100 * k * t))

    def test_narrow_pulse(self):
        def find_area(t, k):
            return 1 + np.pi**0.5 / 20 * (1 + erf(10 * (t - 40 * k)))

        product = "*".join(f"exp(-{n}*(s - 40*k)^2)" for n in (9, 10, 11, 12, 13, 14, 15, 16))
        for pulse in "exp(-100*(t - 40*k)^2)", product:
            self.guard({"x": pulse, "s": "1"}, {"x": 1}, 100, find_area)

    def test_trace_species_remembers_an_early_pulse(self):
        self.guard(TRACE, {"b": 1}, 1000, lambda t, k: 1e-22 / k * (t > 0))

    def test_trace_species_is_amplified(self):
        self.guard({"y": "1e22*x - y"} | TRACE, {"b": 1}, 100)

    def test_cascade_ignites_autocatalysis(self):
        self.guard({"x": "2000*k*x*(1 - x) + c9*(1 - x)"}, {}, 0.1)

    def test_early_ignition_decides_a_race(self):
        rates = {"x": "(2000*k*x + c9)*(1 - x - y)", "y": "(3990*y + 1e-13*c1)*(1 - x - y)"}
        self.guard(rates, {}, 10)

    def test_rates_that_read_a_remnant(self):
        solutions = {
            "1e22*step(t - 1)*y": lambda t, k: (
                2e20 * np.maximum(np.exp(-50) - np.exp(-50 * t), 0) + 0 * k
            ),
            "x/(x + y)": lambda t, k: (np.log(2) - np.log1p(np.exp(-k * t))) / k,
            "x^0.02": lambda t, k: -np.expm1(-(1 + k / 50) * t) / (1 + k / 50),
            "step(1e-20 - x)": lambda t, k: np.maximum(t - np.log(1e20) / (50 + k), 0),
            "x/(x + 1e-20)": lambda t, k: -np.log(np.exp(-(50 + k) * t) + 1e-20) / (50 + k),
        }
        for rate, solution in solutions.items():
            with self.subTest(rate):
                self.guard(
                    {"z": rate, "x": "-(50 + k)*x", "y": "-50*y"}, {"x": 1, "y": 1}, 3, solution
                )

    def test_outputs_that_read_a_remnant(self):
        solutions = {
            "log(x)": lambda t, k: -(50 + k) * t,
            "x/y": lambda t, k: np.exp(-k * t),
            "sqrt(x)": lambda t, k: np.exp(-(25 + k / 2) * t),
            "x(3)/y(3)": lambda t, k: np.exp(-3 * k),
            "min(x, t < 1.5)": lambda t, k: np.exp(-1.5 * (50 + k)),
            "max(x, t > 1.5)": lambda t, k: np.exp(-1.5 * (50 + k)),
            "max(y/x)": lambda t, k: np.exp(3 * k),
            "mean(log(x))": lambda t, k: -1.5 * (50 + k),
            "mean(x > 1e-30)": lambda t, k: np.log(1e10) / (50 + k),
            "first(x < 1e-30)": lambda t, k: np.log(1e30) / (50 + k),
            "1 + count(x < 0)": lambda t, k: 1 + 0 * k,
        }
        for output, solution in solutions.items():
            rates = {"x": "-(50 + k)*x", "y": "-50*y"}
            self.guard(rates, {"x": 1, "y": 1}, 3, solution, largest_error=1e-3, output=output)

    def test_a_carried_remnant_keeps_its_digits(self):
        rates = {"x": "k*x"} | CHAIN
        chart = all_methods.solve(
            [f"{x}' = {rate}" for x, rate in rates.items()],
            start=dict.fromkeys(rates, 1),
            t=1,
            k=[-80, 80],
            carry="k",
            output="x(1)",
            tolerance=1e-6,
        )
        self.assertLess(abs(chart["F"][1] - 1), chart.error["F"][1])
        self.assertLess(chart.error["F"][1], 1e-4)


class Costs(Case):
    COPIES = 5  # so that lanes are used again

    def test_decayed_species_need_no_steps_whatever_the_output(self):
        """With relative accuracy, the decays down to underflow take over 1,000 steps."""
        rates, k = {"y": "k*(x - y)", "x": "-k*x"} | CHAIN, K[:, None]
        t = np.linspace(0, 500, 101)
        solutions = {
            "y": k * t * np.exp(-k * t),
            "max(y)": np.exp(-1) + 0 * k,
            "y(2)/x(2)": 2 * k,
            "mean(x*y)": 1 / (2000 * k),
            "first(x < 0.5) + x(500)": np.log(2) / k,
        }
        for output, true in solutions.items():
            with self.subTest(output):
                self.check(
                    make_plan(rates, {"x": 1, "c0": 1}, 500, output, max_steps=200),
                    true,
                    largest_error=1e-3,
                )

    def test_a_membrane_passes_seams_and_switches(self):
        current = " + ".join(f"g{i}*(v + {i})/(1 - exp(-(v + {i})/5))" for i in range(1, 12, 3))
        rates = {"v": f"20*k*cos(t) - 0.1*v - 0.01*({current})"}
        for i in range(12):
            speed = 1e4 if i < 3 else "(1 + (v > 7))"
            rates[f"g{i}"] = f"{speed}*(1/(1 + exp(({3 * i - 15} - v)/2)) - g{i})"
        start = dict.fromkeys(rates, 0.5)
        true = integrate(rates, start, np.linspace(0, 12, 101), 1e-14)
        self.check(make_plan(rates, start, 12, max_steps=600), true[None], 1e-9)


class NeedlessAlarms(Case):
    def test_an_absent_catalyst_has_no_error(self):
        rates = {"x": "(x - k*c0 + x*c1 + k*c0)/2"} | CHAIN
        result = make_plan(rates, {"c0": 1}, 200)(k=K)
        assert_array_equal(result.status, DONE)
        assert_array_equal([result["F"], result.error["F"]], 0)

    def test_an_absent_species_does_not_inflate_other_errors(self):
        plan = make_plan(
            {"x": "1e12*(p - x^2)", "p": "k - p", "z": "-z"}, {"x": 1, "p": 1}, 1000, "x(1000)"
        )
        self.check(plan, np.sqrt(K[:, None]))

    def test_only_opposite_terms_cancel(self):
        plan = make_plan(
            {"x": "3*(-(k*x) + k*x - k*x + 1 - k*x + k*x - k*x - 1)"}, {"x": 1}, 1, "x(1)"
        )
        self.check(plan, np.exp(-6 * K[:, None]))

    def test_equal_subunits_are_lumped(self):
        rates = {"b": "1e12*(q - a*b)", "a": "1e12*(p - a*b)", "p": "k - p", "q": "k - q"}
        self.check(make_plan(rates | CHAIN, {"c0": 1}, 1000, "b(1000)"), np.sqrt(K[:, None]))

    def test_species_that_differ_upstream_are_not_lumped(self):
        rates = {"a": "p - a", "b": "q - b", "p": "k - p", "q": "k - 2*q"}
        self.check(make_plan(rates | CHAIN, {"c0": 1}, 100, "a(100) - b(100)"), K[:, None] / 2)

    def test_a_switch_raises_a_tiny_state_that_another_switch_reads(self):
        for host, trace in itertools.product([{}, CHAIN], [1e-20, 1e-12]):
            rates = {"y": "x > 0.5", "x": "k*(t > 50)", "s": "cos(9*t)"} | host
            plan = make_plan(rates, {"x": trace} | ({"c0": 1} if host else {}), 52, "y(52)")
            self.check(plan, 2 - 0.5 / K[:, None])


class Remnants(unittest.TestCase):
    """A state below 1e-20 of its peak loses its digits, unless an output needs them."""

    def solve(self, output, end=600, **keys):
        rates = {"x": "-x", "y": "1e4*(k - y)"}
        return make_plan(rates, {"x": 1}, end, output, **keys)(k=K, threads=1)

    def test_a_long_tail_takes_few_steps(self):
        rates = {"R": "0.33*I", "S": "-k/2*S*I", "I": "k/2*S*I - 0.33*I"}
        start, times = {"S": 1, "I": 1e-6}, np.linspace(0, 20_000, 101)
        for output, at in ("R", slice(None)), ("R(end)", -1), ("R(end)/(R(end) + S(end))", -1):
            result = make_plan(rates, start, times[-1], output, max_steps=250)(k=K, threads=1)
            assert_array_equal(result.status, DONE)
            true = integrate(rates, start, times, 1e-22)[at] / (1 + 1e-6 * ("/" in output))
            assert_array_less(abs(result["F"][-1] - true), result.error["F"][-1] + 1e-10)

    def test_a_series_keeps_honest_errors(self):
        result = self.solve("x", max_steps=250)
        assert_array_equal(result.status, DONE)
        distance = abs(result["F"] - np.exp(-np.linspace(0, 600, 101)))
        self.assertTrue((distance <= result.error["F"]).all())

    def test_outputs_that_need_the_digits_keep_them(self):
        t = np.linspace(0, 80, 101)
        for output, true in (
            ("x(80)", np.exp(-80)),
            ("x(80)*1e30 + x(70)", 1e30 * np.exp(-80) + np.exp(-70)),
            ("x(80)/x(79)", np.exp(-1)),
            ("min(x)", np.exp(-80)),
            ("mean(x, t > 79)", np.exp(-79) - np.exp(-80)),
            ("log(x) - 1", -t - 1),
            ("x*exp(t)", 1 + 0 * t),
        ):
            with self.subTest(output):
                np.testing.assert_allclose(self.solve(output, 80)["F"] / true, 1, rtol=1e-6)

    def test_a_final_value_keeps_its_digits(self):
        plan = hs.plan(["x' = -x", "y' = 1e4*(1 - y)"], start={"x": 1, "y": 0}, t=[0, 300])
        for x in plan()["x"], plan.curve(t=[0, 300])["x"], plan.curve(t=[280, 290, 300])["x"]:
            np.testing.assert_allclose(x[-1], np.exp(-300), rtol=1e-6)

    def test_a_remnant_that_returns(self):
        rates, t = {"x": "276*k*(t - 1)*x", "y": "1e6*(cos(t) - y)"}, np.linspace(0, 2, 101)
        result = make_plan(rates, {"x": 1, "y": 1}, 2)(k=K, threads=1)
        true = np.exp(276 * K[:, None] * t * (t / 2 - 1))
        assert_array_less(abs(result["F"] - true), result.error["F"] + 1e-13 * true)
        assert_array_less(result.error["F"], 2e-6)


if __name__ == "__main__":
    unittest.main()
