"""The warning about infinite errors names their true cause, and no other."""

import concurrent.futures
import contextlib
import json
import unittest

import all_methods
import hillsweep as hs
import numpy as np
from hillsweep import _core
from true_values import event, second_order, system

CHAOS = "chaotic or unstable"
SWING = {"x": 0, "x'": 1}
PENDULUM = "x'' + 0.5*x' + sin(x) = 1.2*sin(2/3*t)"
LORENZ = ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"], {"x": 1, "y": 1, "z": 1}
COUNTER = ["x'' = -x", "n' = 0"], SWING | {"n": 0}
DELAYED_COUNTER = ["x'' = -x", "n' = -n(t - 1)/9"], SWING | {"n": 0}  # takes Runge-Kutta steps


def noisy(equation, start, t, output, **keys):
    return system(equation, start, t, output, noise={"white": "xi", "paths": 256}, **keys)


class Case(unittest.TestCase):
    @contextlib.contextmanager
    def expect(self, words):
        """The warning must have one cause with these words, and a remedy."""
        with self.assertWarnsRegex(hs.PointsWarning, rf"wrong; cause: .*{words}.* \(.+\)"):
            yield

    def assert_cause(self, words, job):
        """Also solves the last point again, as for the results of a broker."""
        with self.subTest(job=job):
            with self.expect(words):
                chart = all_methods.solve(job)
            again = chart._find_causes(chart.status.size - 1)
            self.assertRegex(_core.describe_causes(again), f"^cause: .*{words}")


class Trajectories(Case):
    def test_chaos(self):
        food_chain = [
            "x' = x*(1 - x) - 5*x*y/(1 + 3*x)",
            "y' = 5*x*y/(1 + 3*x) - 0.1*y*z/(1 + 2*y) - 0.4*y",
            "z' = 0.1*y*z/(1 + 2*y) - 0.01*z",
        ]
        ring = "x[j]' = (x[(j + 1) % 40] - x[(j - 2) % 40])*x[(j - 1) % 40] - x[j] + 8"
        for job in (
            system(*LORENZ, 100, "count(x = 0)"),
            system(*LORENZ, 100, "argmax(x)", tolerance=1e-3),
            system("x' = 0.2*x(t - 30)/(1 + x(t - 30)^10) - 0.1*x", {"x": 1.2}, 6000, "x(6000)"),
            system(food_chain, {"x": 0.8, "y": 0.2, "z": 8}, 6000, "max(z)/min(z)"),
            system(
                ring, {"x[j]": "sin(j)"}, 40, "count(x[0] = 0)", index={"j": 40}, tolerance=1e-6
            ),
            system("x'' = -sin(x)", {"x": "pi", "x'": 0}, 100, "x(100)"),
            second_order("1.2*sin(2/3*t) - 0.5*z' - sin(z)", [0, 1], 900, "z(900)"),
        ):
            self.assert_cause(CHAOS, job)

    def test_chaos_takes_precedence_over_the_grazing_that_it_produces(self):
        keys = {"events": {"e": event("z > c", n="n + 1")}, "grid": {"c": np.linspace(30, 45, 64)}}
        equations, start = [*LORENZ[0], "n' = 0"], LORENZ[1] | {"n": 0}
        for tolerance in 1e-3, 1e-9:
            job = system(equations, start, 60, "n(60)", tolerance=tolerance, **keys)
            self.assert_cause(CHAOS, job)

    def test_a_close_encounter(self):
        kepler = ["x'' = -x/(x^2 + y^2)^1.5", "y'' = -y/(x^2 + y^2)^1.5"]
        start = {"x": 1e-4, "y": 0, "x'": 0, "y'": "sqrt(19999)"}
        self.assert_cause("too abrupt", system(kepler, start, 190, "last(x > 0)"))

    def test_events(self):
        grazed = {"top": event("x > 1", n="n + 1")}
        rivals = {"a": event("x > 0.6", n="n + 1"), "b": event("x' < 0.8 + 1e-15", n="2*n")}
        for model in COUNTER, DELAYED_COUNTER:
            self.assert_cause("threshold of an event", system(*model, 5, "n(5)", events=grazed))
            job = system(*model, 2, "n(2)", events=rivals, tolerance=1e-5)
            self.assert_cause("two events", job)

    def test_sliding_on_two_surfaces(self):
        product = ["x' = -sign(x)", "y' = -sign(y)", "z' = sign(x)*sign(y)"]
        self.assert_cause("slides", system(product, {"x": 1, "y": 2, "z": 0}, 9, "z(9)"))


class Outputs(Case):
    def test_conditions(self):
        grazed = system("x'' = -sin(x)", {"x": -1, "x'": 0}, 5, "first(x > 1)")
        self.assert_cause("grazes the threshold in an output", grazed)
        events = {"hit": {"when": "x > 0.5", "stop": True}}
        self.assert_cause("repeats", system("x'' = -x", SWING, 3, "first(x = 0.5)", events=events))

    def test_equal_extrema(self):
        doses = {"dose": {"every": 1, "set": {"x": 1}}}
        for job in (
            system("x'' = -sin(x)", SWING, 30, "argmax(x)"),
            system("x'' = -x", SWING, 30, "peak", let={"peak": "argmax(x)"}),
            system("x' = -x", {"x": 1}, 3, "argmax(x)", events=doses),
        ):
            self.assert_cause("equal extrema", job)

    def test_poles(self):
        circle = ["x' = -y*(x^2 + y^2)", "y' = x*(x^2 + y^2)"], {"x": 1, "y": 0}
        for output in "1/y(pi)", "max(1/x)", "mean(1/x^2)":
            self.assert_cause("an output is singular", system(*circle, 4, output))

    def test_a_derivative_at_a_kink(self):
        for rate, output in ("max(k*sin(t), 0)", "x(3)"), ("k", "abs(x(3))"):
            keys = {"let": {"d": f"diff({output}, k)"}, "grid": {"k": [1, 0]}}
            self.assert_cause("derivative at", system(f"x' = {rate}", {"x": 0}, 3, "d", **keys))

    def test_lyapunov(self):
        self.assert_cause("too short", system(PENDULUM, SWING, 3, "lyapunov(t > 2.99)"))
        self.assert_cause("on a kink", system("x' = -x - abs(x)/2", {"x": 0}, 100, "lyapunov"))

    def test_an_output_that_ends_before_the_chaos_keeps_its_own_cause(self):
        job = system([*LORENZ[0], "u'' = -u"], LORENZ[1] | {"u": 0, "u'": 1}, 100, "x(100)")
        job["output"]["G"] = "argmax(u, t < 9)"
        with self.assertWarnsRegex(hs.PointsWarning, f"causes: {CHAOS}[^;]*; argmax[^;]*$"):
            all_methods.solve(job)


class Methods(Case):
    def test_noise(self):
        for output in "quantile(x(1), 0.999)", "1/expect(x(1))":
            self.assert_cause("few paths", noisy("x' = -x + xi", {"x": 0}, 1, output))
        job = noisy(f"{PENDULUM} + s*xi", SWING, 900, "expect(x(900))", grid={"s": [0]})
        self.assert_cause(CHAOS, job)

    def test_searches(self):
        keys = {"find": {"k": 1}, "such_that": "x(1) = 0.8"}
        self.assert_cause("equal extrema", system("x'' = -k*x", SWING, 30, "argmax(x)", **keys))
        stable = {"equations": ["x' = -300*x - x^3 + y", "y' = -400*y + cos(t)"]}
        stable |= {"start": {"x": 0, "y": 0}, "steady": {"section": "period"}, "output": "mu"}
        self.assert_cause("multipliers", stable)
        keys = {"grid": {"a": [1.2] * 12}, "carry": "a"}
        carried = system(PENDULUM.replace("1.2", "a"), SWING, "15*pi", "x(end)", **keys)
        self.assert_cause("carry", carried)


class Calls(Case):
    JOB = system(PENDULUM.replace("1.2", "a"), SWING, 900, "x(900)", let={"v": "2*x'"})

    def test_plans_and_curves(self):
        plan = hs.plan(self.JOB, a=[1])
        with self.expect(CHAOS):
            plan(a=1.2)
        with self.expect(CHAOS):
            plan(a=[0.1, 1.2], threads=2)
        with self.expect(CHAOS):
            curve = plan.curve(a=1.2)
        with self.expect(CHAOS):
            curve["v"]

    def test_a_curve_whose_errors_exceed_single_precision(self):
        with self.expect("overflows"):
            hs.plan("x' = x", start={"x": 1}, t=200, output="x(200)").curve()

    def test_a_plan_forgets_the_causes_of_earlier_calls(self):
        plan = hs.plan("x'' = -sin(x)", start={"x": "a", "x'": 0}, t=100, output="argmin(x)")
        with self.expect(CHAOS):
            plan(a=np.pi)
        with self.expect("equal extrema"):
            plan(a=1)

    def test_an_executor_solves_an_affected_point_again(self):
        with concurrent.futures.ThreadPoolExecutor(1) as executor:
            for key in "grid", "points":
                with self.expect(CHAOS):
                    all_methods.solve(self.JOB | {key: {"a": [0.1, 1.2, 0.2]}}, executor=executor)

    def test_the_work_for_that_point_is_limited(self):
        job = json.dumps(system(*LORENZ, 1e7, "x(end)"))
        causes = _core.find_causes(job, ".", 0, 0.01)
        self.assertIn("not determined", _core.describe_causes(causes))

    def test_odeint(self):
        def swing(y, t):
            return [y[1], 1.2 * np.sin(2 / 3 * t) - 0.5 * y[1] - np.sin(y[0])]

        with self.expect(CHAOS):
            hs.odeint(swing, [0, 1], [0, 450, 900], full_output=True)


if __name__ == "__main__":
    unittest.main()
