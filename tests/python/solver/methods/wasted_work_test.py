"""Details of a model that must cost neither a further attempt nor many steps."""

import unittest

import numpy as np
from scipy.integrate import solve_ivp
from scipy.special import ellipj, ellipk, exprel
from true_values import assert_all_done
from work import list_finishers, solve_and_count

# Ways to protect a quotient from 0/0 near u = 0.
GUARDS = (
    "where(abs({u}) < 1e-5, {limit}, {quotient})",
    "where(abs({u}) <= 1e-3, {limit}, {quotient})",
    "where(abs({u}) > 1e-7, {quotient}, {limit})",
)


def integrate(rates, start, end, **keys):
    return solve_ivp(rates, (0, end), start, "LSODA", rtol=1e-12, atol=1e-14, **keys)


class Attempts(unittest.TestCase):
    def solve_once(self, solver, equations, **keys):
        """Returns the chart and the steps. The first attempt must finish each point."""
        chart, work = solve_and_count(equations, solver=solver, **keys)
        self.assertEqual(list_finishers(work), {solver: chart.status.size})
        self.assertEqual(work[solver].attempts, chart.status.size)
        return chart, work[solver].steps

    def test_a_guard_is_not_taken_for_sliding(self):
        keys = {"start": {"u": -1, "y": 0}, "t": 20, "tolerance": 1e-6, "output": {"F": "y(20)"}}
        true = integrate(lambda t, y: 1 / exprel(-np.cos(t)) - y, [0], 20).y[0, -1]
        for guard in GUARDS:
            with self.subTest(guard):
                rate = guard.format(u="u", limit="1 - u/2", quotient="u/(exp(u) - 1)")
                chart, _ = self.solve_once("taylor", ["u' = sin(t)", f"y' = {rate} - y"], **keys)
                assert_all_done(chart, true, 1e-5, slack=1e-9)

    def test_a_guard_around_a_reciprocal_needs_few_steps(self):
        def find_rates(t, y):
            u, s = y
            return [1e3 * (50 * np.sin(t) - u) + s, (np.tanh(u / 16) - s) / exprel(-u / 7)]

        keys = {"start": {"u": -50, "s": 0}, "t": 20, "tolerance": 1e-6, "output": {"F": "s(20)"}}
        rates = ["u' = 1e3*(50*sin(t) - u) + s", "s' = (tanh(u/16) - s)/tau"]
        quotient = "1/(u/7/(1 - exp(-u/7)))"
        _, plain_steps = self.solve_once("taylor", [f"tau = {quotient}", *rates], **keys)
        true = integrate(find_rates, [-50, 0], 20).y[1, -1]
        for guard in GUARDS:
            with self.subTest(guard):
                tau = guard.format(u="u", limit="1", quotient=quotient)
                chart, steps = self.solve_once("taylor", [f"tau = {tau}", *rates], **keys)
                assert_all_done(chart, true, 1e-5, slack=1e-8)
                self.assertLess(steps, 1.5 * plain_steps)

    def test_a_brief_excursion_late_in_a_run_is_not_taken_for_sliding(self):
        """x is exp(-(t - 1e6)^2), which exceeds 1/2 for the time 2 sqrt(log 2)."""
        equations = ["x' = -2*(t - 1e6)*exp(-(t - 1e6)^2)", "y' = where(x > 0.5, 1, 0)"]
        keys = {"start": {"x": 0, "y": 0}, "t": 2e6, "tolerance": 1e-6, "output": {"F": "y(2e6)"}}
        chart, _ = self.solve_once("taylor", equations, **keys)
        assert_all_done(chart, 2 * np.sqrt(np.log(2)), 1e-5)

    def test_nearly_empty_levels_do_not_repeat_an_expectation_value(self):
        """The populations of a ladder follow Poisson's distribution."""
        equation = "x[j]' = where(j > 0, x[j-1], 0) + (j + 1)*(where(j < 59, x[j+1], 0) - x[j])"
        keys = {"index": {"j": 60}, "start": {"x[j]": "j == 0"}, "t": np.linspace(0, 1, 11)}
        chart, _ = self.solve_once("runge-kutta", equation, output={"F": "sum(x[j]*j, j)"}, **keys)
        assert_all_done(chart, -np.expm1(-keys["t"]), 1e-9, slack=1e-15)

    def test_only_an_output_that_reads_an_upstroke_repeats_a_point(self):
        def find_rates(t, y):
            v, w = y
            return [1e3 * (v * (v - 0.1) * (1 - v) - w + 0.004 * (t < 0.1)), 0.3 * (v - 2 * w)]

        equations = ["v' = 1e3*(v*(v - 0.1)*(1 - v) - w + 0.004*(t < 0.1))", "w' = 0.3*(v - 2*w)"]
        keys = {"start": {"v": 0, "w": 0}, "t": 20, "tolerance": 1e-3}
        true = integrate(find_rates, [0, 0], 2, events=lambda t, y: y[0] - 0.5, dense_output=True)
        output = {"F": "max(v)", "width": "duration(v > 0.5)"}
        chart, _ = self.solve_once("rosenbrock", equations, output=output, **keys)
        assert_all_done(chart, true.sol(np.linspace(0, 0.3, 30_001))[0].max(), 1e-3, slack=1e-6)
        assert_all_done(chart, np.ptp(true.t_events[0]), 1e-3, name="width", slack=1e-6)

        output, keys["tolerance"] = {"F": f"v({true.t_events[0][0]})"}, 3e-4
        chart, work = solve_and_count(equations, solver="rosenbrock", output=output, **keys)
        assert_all_done(chart, 0.5, 1e-3, slack=1e-6)
        self.assertGreater(work["rosenbrock"].attempts, 1)


class TouchingKinks(unittest.TestCase):
    """Each drive equals 1 + sin(t)^2, which touches 2 sin(t) once in each period."""

    DRIVES = (
        "max(2*sin(t), 1 + sin(t)^2)",
        "abs(1 + sin(t)^2 - 2*sin(t)) + 2*sin(t)",
        "where(2*sin(t) > 1 + sin(t)^2, 2*sin(t), 1 + sin(t)^2)",
    )

    def test_they_cost_no_steps(self):
        noisy = {"noise": "xi", "tolerance": 0.1, "output": {"F": "expect(x(9))"}}
        for solver, rest, keys in (
            ("runge-kutta", "- x", {"solver": "runge-kutta"}),
            ("runge-kutta", "- x(t - 1)", {}),
            ("many paths", "- x + 0.1*xi", noisy),
        ):
            keys = {"start": {"x": 0}, "t": 9, "tolerance": 1e-7, "output": {"F": "x(9)"}} | keys
            smooth, smooth_work = solve_and_count(f"x' = 1 + sin(t)^2 {rest}", **keys)
            for drive in self.DRIVES:
                with self.subTest(drive=drive, rest=rest):
                    chart, work = solve_and_count(f"x' = {drive} {rest}", **keys)
                    assert_all_done(chart, smooth["F"], slack=smooth.error["F"])
                    self.assertEqual(list(list_finishers(work)), [solver])
                    self.assertLess(work[solver].steps, 1.5 * smooth_work[solver].steps)


class Tangents(unittest.TestCase):
    def test_a_fast_decay_that_has_died_out_shortens_few_steps(self):
        def find_rates(t, y):
            s, e, j, r = y
            flux = 0.4 * (1 + 0.2 * np.cos(0.0172 * t)) * s * j
            return [0.01 * r - flux, flux - 0.25 * e, 0.25 * e - 0.14 * j, 0.14 * j - 0.01 * r]

        keys = {"start": {"y": [0.99, 0.005, 0.005, 0]}, "t": 730, "output": {"F": "y[2](730)"}}
        chart, work = solve_and_count(find_rates, **keys)
        _, local = solve_and_count(find_rates, error_control="local", **keys)
        true = integrate(find_rates, keys["start"]["y"], 730).y[2, -1]
        assert_all_done(chart, true, 1e-9, slack=1e-10)
        self.assertLess(work["taylor"].steps, 1.9 * local["taylor"].steps)

    def test_a_decay_keeps_its_relative_accuracy(self):
        k = np.linspace(0.5, 2, 8)
        chart, _ = solve_and_count("x' = -k*x", start={"x": 1}, t=40, k=k, output={"F": "x(40)"})
        self.assertTrue((abs(chart["F"] - np.exp(-40 * k)) <= chart.error["F"]).all())
        self.assertTrue((chart.error["F"] < 1e-6 * chart["F"]).all())


class Forecasts(unittest.TestCase):
    def solve(self, equation, start, end):
        """Returns the chart, the attempts, and the steps relative to those under local control."""
        keys = {"start": {"x": start[0], "x'": start[1]}, "t": end, "output": {"F": "x(end)"}}
        keys |= {"tolerance": 1e-5, "solver": "runge-kutta"}
        chart, work = solve_and_count(equation, **keys)
        _, local = solve_and_count(equation, error_control="local", **keys)
        self.assertEqual(list_finishers(work), {"runge-kutta": 1})
        own = work["runge-kutta"]
        return chart, own.attempts, own.steps / local["runge-kutta"].steps

    def test_an_error_that_grows_linearly_restarts_the_attempt_early(self):
        chart, attempts, steps = self.solve("x'' = -x", (1, 0), 5000)
        assert_all_done(chart, np.cos(5000), 1e-5)
        self.assertEqual(attempts, 2)
        self.assertLess(steps, 2.7)

    def test_an_error_that_grows_quadratically_needs_only_one_restart(self):
        chart, attempts, steps = self.solve("x'' = -sin(x)", (1, 0), 3000)
        k = np.sin(0.5)
        assert_all_done(chart, 2 * np.arcsin(k * ellipj(ellipk(k**2) - 3000, k**2)[0]), 1e-5)
        self.assertEqual(attempts, 2)
        self.assertLess(steps, 4.3)

    def test_a_restart_does_not_chase_rounding_errors(self):
        keys = {"start": {"x": 0, "x'": 0}, "t": 1000, "tolerance": 1e-10, "output": "x(end)"}
        chart, work = solve_and_count("x'' = cos(5*t) - x", **keys, solver="runge-kutta")
        self.assertLess(abs(chart["F"] - (np.cos(1000) - np.cos(5000)) / 24), 1e-9)
        self.assertGreater(work["runge-kutta"].attempts, 1)
        self.assertLess(work["runge-kutta"].steps, 1e6)

    def test_the_rounding_of_the_weights_lets_no_orbit_drift(self):
        r = np.linspace(1, 2, 8)
        equations = [f"{x}'' = -{x}/(x^2 + y^2)^1.5" for x in "xy"]
        keys = {"start": {"x": "r", "x'": 0, "y": 0, "y'": "r^-0.5"}, "t": 700, "output": "x(end)"}
        chart, work = solve_and_count(equations, r=r, **keys, solver="runge-kutta")
        self.assertEqual(list_finishers(work), {"runge-kutta": len(r)})
        assert_all_done(chart, r * np.cos(700 * r**-1.5), 1e-8)

    def test_the_error_of_a_transient_restarts_nothing(self):
        chart, attempts, _ = self.solve("x'' = 0.02*(cos(t) - x') - x", (0, 0), 2e4)
        assert_all_done(chart, np.sin(2e4), 1e-5)
        self.assertEqual(attempts, 1)


if __name__ == "__main__":
    unittest.main()
