"""A state that underflows must not stay at 0 silently once that has become unstable."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from true_values import system
from work import solve_and_count

DONE, LIMITED = 1, 4
LOCAL, STATISTICAL = {"error_control": "local"}, {"error_control": "statistical"}
LORENZ = ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"]
RAMP = "x' = (t/2000 - 1 - x)*x"  # x falls to 1e-435, and has recovered at t = 4000


class Case(unittest.TestCase):
    def assert_warned(self, job, **keys):
        with self.assertWarnsRegex(hs.PointsWarning, r"underflowed.*x \+ 1e-30"):
            chart = hs.solve(job, threads=1, **keys)
        self.assertEqual(chart.status.flat[-1], LIMITED)
        self.assertFalse(chart.error and np.isfinite(chart.error["F"].flat[-1]))
        return chart

    def assert_quiet(self, job, **keys):
        with warnings.catch_warnings(action="error"):
            chart = hs.solve(job, threads=1, **keys)
        assert_array_equal(chart.status, DONE)
        return chart


class Carry(Case):
    def test_a_lorenz_scan(self):
        r = np.linspace(0, 12, 49)
        for output, control in [
            ("mean(z, t > 200)", STATISTICAL),
            ("z(end)", LOCAL),
            ("std(z, t > 200)", LOCAL),
            ("z(end)", {}),
        ]:
            job = system(LORENZ, dict.fromkeys("xyz", 1), 500, output, carry="r", tolerance=1e-6)
            with self.subTest(output=output, **control):
                status = self.assert_warned(job | control, r=r).status
                assert_array_equal(status[r <= 1], DONE)
                assert_array_equal(status[r > 2], LIMITED)
                self.assert_quiet(job | control, r=r / 15)

    def test_each_method(self):
        job = system(["x' = (b - x)*x", "y' = 9*(1 + x - y)"], {"x": 1, "y": 0}, 1000, "x(end)")
        for solver in "runge-kutta", "rosenbrock":
            job |= LOCAL | {"carry": "b", "solver": solver, "tolerance": 1e-5}
            self.assert_warned(job, b=[-1, 1, 2])
            self.assert_quiet(job, b=[-1, -0.5, 0])

    def test_the_kick_of_the_warning_cures_it(self):
        kick = {"kick": {"at": 0, "set": {"x": "x + 1e-30"}}}
        job = system(LORENZ, dict.fromkeys("xyz", 1), 1000, "z(end)", carry="r", events=kick)
        chart = self.assert_quiet(job | LOCAL, r=[0, 0.1, 2, 5])
        assert_allclose(chart["F"], [0, 0, 1, 4], atol=1e-6)

    def test_decay_and_growth_add_up_over_short_points(self):
        job = system("x' = b*x - x^3", {"x": -1}, 8, "x(end)", carry="b", **LOCAL)
        b = np.linspace(-1, 1.2, 441)
        assert_array_equal(self.assert_warned(job, b=b).status[b > 0.9], LIMITED)

    def test_parametric_resonance(self):
        """The eigenvalues of the Jacobian always have the real part -0.1."""
        equation = "x'' + 0.2*x' + (1 + q*cos(2*t))*x + x^3 = 0"
        job = system(equation, {"x": 1, "x'": 0}, "2500*pi", "max(x)", carry="q", **LOCAL)
        self.assert_warned(job, q=[0, 0.8, 0.9])
        self.assert_quiet(job, q=[0, 0.3, 0.35])

    def test_a_noisy_population(self):
        job = system("x' = x*(b - x) + s*x*xi", {"x": 1}, 1000, "sample(mean(x, t > 500))")
        job |= {"carry": "b", "noise": {"stratonovich": "xi"}}
        b = np.linspace(-1, 3, 17)
        for s, control in (0.3, {}), (0.3, LOCAL), ([0], LOCAL):
            with self.subTest(s=s, **control):
                self.assert_warned(job | control, s=s, b=b)
                self.assert_quiet(job | control, s=s, b=b - 4)

    def test_exact_zeros(self):
        job = system(["x' = x*(b - x)", "y' = -y - x*y"], {"x": 0, "y": 1}, 1000, "x(end)")
        job |= LOCAL | {"carry": "b", "grid": {"b": [-1, 1, 2]}}
        self.assert_quiet(job)
        for trigger in {"when": "x < 1e-6"}, {"when": "x < 1e-200"}, {"at": "900 + 1000*(b > 0)"}:
            events = {"death": trigger | {"set": {"x": 0}}}
            self.assert_quiet(job | {"start": {"x": 1, "y": 1}, "events": events})

    def test_lines_do_not_affect_each_other(self):
        job = system("x' = x*(a*b - 1 - x)", {"x": 1}, 1000, "x(end)", carry="b", **LOCAL)
        a = np.linspace(0, 4, 41)
        together = self.assert_warned(job, a=a, b=[0, 0.5, 1])
        assert_array_equal(together.status[a <= 1], DONE)
        assert_array_equal(together.status[a > 3, 1:], LIMITED)


class Rounding(Case):
    """These states settle for b > 0, and should move away again for b < 0."""

    LOGISTIC = "x' = b*x*(1 - x)"
    PHASES = ("x' = 1 + b*sin(y - x)", "y' = 1 + b*sin(x - y)")

    def scan(self, equations, start, **keys):
        return system(equations, start, 100, "mean(x, t > 90)", carry="b", **LOCAL | keys)

    def test_an_equilibrium(self):
        for control in LOCAL, STATISTICAL:
            job = self.scan(self.LOGISTIC, {"x": 0.5}, **control)
            status = self.assert_warned(job, b=[1, 0.5, 0, -2, -3]).status
            assert_array_equal(status, [DONE] * 3 + [LIMITED] * 2)

    def test_synchronised_oscillators(self):
        job = self.scan(list(self.PHASES), {"x": 0, "y": 1})
        self.assert_warned(job, b=[1, -2, -3])
        self.assert_quiet(job, b=[1, 2, 0])

    def test_a_stop_is_harmless(self):
        job = self.scan(
            list(self.PHASES), {"x": 0, "y": 1}, events={"halt": {"at": 30, "stop": True}}
        )
        self.assert_quiet(job, b=[1, 2, 3], output="x(end)")

    def test_a_hopf_bifurcation(self):
        job = self.scan("x'' = -(b + (x - 1)^2)*x' - (x - 1)", {"x": 2, "x'": 0})
        self.assert_warned(job, b=[1, 1.5, 1.6, -0.5])

    def test_slow_growth_adds_up(self):
        self.assert_warned(self.scan(self.LOGISTIC, {"x": 0.5}), b=[1, *np.linspace(0, -0.05, 60)])

    def test_the_kick_of_the_warning_cures_it(self):
        kick = {"kick": {"at": 0, "set": {"x": "x + 1e-9"}}}
        job = self.scan(list(self.PHASES), {"x": 0, "y": 1}, events=kick)
        chart = self.assert_quiet(job, b=[1, -2], output="cos(x(end) - y(end))")
        assert_allclose(chart["F"], [1, -1], 1e-6)

    def test_exact_states(self):
        fixation = {"fixation": {"when": "x > 0.99", "set": {"x": 1}}}
        for job in (
            self.scan(self.LOGISTIC, {"x": 1}),
            self.scan(list(self.PHASES), {"x": 1, "y": 1}),
            self.scan(self.LOGISTIC, {"x": 0.5}, events=fixation),
        ):
            self.assert_quiet(job, b=[1, -2, -3])


class Ramps(Case):
    def check_ramp(self, equations, start, output="x(end)", **keys):
        with self.subTest(equations=equations, **keys):
            self.assert_warned(system(equations, start, 4200, output, **keys))
            self.assert_quiet(system(equations, start, 2000, output, **keys))

    def test_each_error_control(self):
        for control in {}, LOCAL, STATISTICAL:
            self.check_ramp(RAMP, {"x": 0.1}, "mean(x, t > 0.9*t[-1])", **control)

    def test_a_hopf_bifurcation(self):
        self.check_ramp("x'' = (t/1000 - 2 - x^2)*x' - 4*x", {"x": 1, "x'": 0}, **LOCAL)

    def test_a_stiff_system(self):
        self.check_ramp(
            ["x' = (t/2000 - 1 - x^2)*y", "y' = 1e5*(x - y)"], {"x": 1, "y": 0}, **LOCAL
        )

    def test_a_delay(self):
        equations = ["x' = (t/2000 - 1 - x(t - 0.3))*x", "y' = sin(t) - y"]
        self.check_ramp(equations, {"x": 0.1, "y": 0}, tolerance=1e-6, **LOCAL)

    def test_each_method(self):
        for solver, control in ("runge-kutta", {}), ("runge-kutta", LOCAL), ("rosenbrock", LOCAL):
            keys = {"solver": solver, "tolerance": 1e-5} | control
            self.check_ramp([RAMP, "y' = sin(t) - y"], {"x": 0.1, "y": 0}, **keys)

    def test_a_noisy_run(self):
        self.check_ramp(f"{RAMP} + 0.1*x*xi", {"x": 0.1}, "sample(x(end))", noise={"ito": "xi"})

    def test_an_ensemble(self):
        equations = ["x' = (sign(t - 180) - x)*x", "y' = xi - y"]
        job = system(equations, {"x": 1e-240, "y": 0}, 1000, "expect(x(end) + y(end))")
        self.assert_warned(job, noise={"white": "xi", "paths": 64})

    def test_curves(self):
        with self.assertWarnsRegex(hs.PointsWarning, "underflowed"):
            hs.plan(RAMP, start={"x": 0.1}, t=6000, **LOCAL).curve()
        for t in None, np.linspace(0, 6000, 5):
            with self.assertWarnsRegex(hs.PointsWarning, "underflowed"):
                hs.solve_ivp(
                    lambda t, x: (t / 2000 - 1 - x) * x, (0, 6000), [0.1], t_eval=t, atol=0, **LOCAL
                )


class Harmless(Case):
    def test_a_trough_above_the_limit(self):
        chart = self.assert_quiet(system("x' = (t/1200 - 1)*x", {"x": 1}, 2400, "x(end)", **LOCAL))
        assert_allclose(chart["F"], 1, 1e-5)

    def test_a_square_that_follows_its_base(self):
        equations = ["x' = (t/1000 - 1 - y)*x", "y' = 5*(x^2 - y)"]
        chart = self.assert_quiet(system(equations, {"x": 1, "y": 1}, 3000, "y(end)", **LOCAL))
        assert_allclose(chart["F"], 2, 1e-3)

    def test_a_source_refills_the_state(self):
        for source in "exp(-((t - 2000)/30)^2)", "(t > 1900)":
            equations = [f"x' = {source} - x - x^2", "y' = x - y - y^2"]
            self.assert_quiet(system(equations, {"x": 1, "y": 1}, 2000, "y(end)", **LOCAL))

    def test_an_extinction_needs_no_second_run_with_global_errors(self):
        job = system(["x' = -(1 + y)*x", "y' = 1 + sin(t) - y"], {"x": 1, "y": 1}, 900, "y(end)")
        work = solve_and_count(job, solver="runge-kutta", tolerance=1e-4)[1]
        self.assertEqual(work["runge-kutta"].finished, 1)

    def test_a_passing_instability(self):
        self.assert_quiet(system("x' = (3*sin(t/9) - 1 - x)*x", {"x": 1}, 9000, "x(end)", **LOCAL))
        upright = "x'' + x' + (100*cos(30*t) - 1)*sin(x) = 0"  # Kapitza's pendulum
        self.assert_quiet(system(upright, {"x": 0.1, "x'": 0}, 2000, "x(end)", **LOCAL))


if __name__ == "__main__":
    unittest.main()
