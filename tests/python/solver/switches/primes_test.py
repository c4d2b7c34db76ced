"""A point fails if it passes a jump of a function with a prime, and only then."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
import work
from numpy import cos, exp, pi, sin
from numpy.testing import assert_allclose, assert_array_equal
from scipy.interpolate import interp1d
from scipy.linalg import expm
from true_values import assert_covers

REMEDIES = "steep ramp.*own function.*event"
CAR = "x'' = b*(r'(t) - x') + 30*(r(t) - x)"
RIDE = {"start": {"x": 0, "x'": 0}, "b": [2.0, 14.0], "t": 1, "output": "x(end)"}
COPY = {"start": {"x": 0}, "t": 2, "output": "x(end)"}
PARTICLE = {"start": {"x": 0, "x'": "v"}, "t": 3, "output": "x(end)"}
WALL = {"V(s)": "5*(s > 1)"}
KINK = {"table": ([0, 1, 3], [0, 0, 2]), "interpolation": "linear"}


def after_kerb(has_impulse):
    """The damper gives the mass the velocity b at once."""
    return [
        1 + (expm(np.array([[0, 1], [-30, -b]]) / 2) @ [-1, b * has_impulse])[0] for b in RIDE["b"]
    ]


class Case(unittest.TestCase):
    def refuse(self, equations, **job):
        with self.subTest(job=job), self.assertRaisesRegex(hs.JobError, "(?s)" + REMEDIES):
            hs.solve(equations, threads=1, **job)

    def fail_last(self, equations, true, **job):
        """The last point fails, and the others have these values."""
        with self.subTest(job=job):
            with self.assertWarnsRegex(hs.PointsWarning, REMEDIES):
                chart = hs.solve(equations, threads=1, **job)
            assert_array_equal(chart.status == 2, [False] * len(true) + [True])
            assert_allclose(chart["F"][:-1], true, atol=1e-4)

    def accept(self, equations, true, distance=1e-7, **job):
        with self.subTest(job=job):
            assert_covers(all_methods.solve(equations, **job), true, 1e-5, slack=distance)


class Remedies(Case):
    def test_a_kerb_is_refused_in_every_spelling(self):
        for text in "step(s - 0.5)", "(s > 0.5)", "floor(s + 0.5)", "(s - 0.5)/abs(s - 0.5)":
            self.refuse(CAR, let={"r(s)": text}, **RIDE)
        self.refuse(CAR, r=lambda t: 1.0 * (t > 0.5), **RIDE)
        self.refuse(CAR, r=interp1d([0, 0.5, 3], [0, 1, 1], kind="previous"), **RIDE)

    def test_a_ramp_includes_the_impulse(self):
        road = {"r(s)": "min(max((s - 0.5)/1e-6, 0), 1)"}
        self.accept(CAR, after_kerb(True), 1e-5, let=road, **RIDE)

    def test_a_function_of_its_own_omits_it_and_an_event_adds_it(self):
        car, road = CAR.replace("r'", "slope"), {"r(s)": "step(s - 0.5)", "slope(s)": "0*s"}
        self.accept(car, after_kerb(False), let=road, **RIDE)
        kick = {"kerb": {"at": 0.5, "set": {"x'": "x' + b"}}}
        self.accept(car, after_kerb(True), let=road, events=kick, **RIDE)

    def test_a_wall(self):
        self.fail_last("x'' = -V'(x)", [0.9], let=WALL, v=[0.3, 1], **PARTICLE)
        ramp = {"V(s)": "5*min(max((s - 1)/1e-6, 0), 1)"}
        assert_covers(hs.solve("x'' = -V'(x)", let=ramp, v=1, **PARTICLE), -1, 1e-5, slack=1e-5)
        own = {"force(s)": "0*s"}
        self.accept("x'' = force(x)", 3, let=own, v=1, **PARTICLE)
        bounce = {"wall": {"when": "x > 1", "set": {"x'": "-x'"}}}
        self.accept("x'' = force(x)", -1, let=own, v=1, events=bounce, **PARTICLE)

    def test_the_remedies_under_noise(self):
        job = COPY | {"noise": "xi", "output": "sample(x(end))", "let": {"r(s)": "step(s - 0.7)"}}
        self.refuse("x' = r'(t) + 1e-9*xi", **job)
        ramp = {"let": {"r(s)": "min(max((s - 0.7)/1e-6, 0), 1)"}}
        assert_covers(hs.solve("x' = r'(t) + 1e-9*xi", **job | ramp), 1, 1e-3, slack=1e-8)
        own = job | {"let": {"slope(s)": "0*s"}}
        assert_covers(hs.solve("x' = slope(t) + 1e-9*xi", **own), 0, 1e-3, slack=1e-8)
        kick = {"kerb": {"at": 0.7, "set": {"x": "x + 1"}}}
        assert_covers(hs.solve("x' = slope(t) + 1e-9*xi", events=kick, **own), 1, 1e-3, slack=1e-8)

    def test_a_kink_under_a_second_prime(self):
        job = {"start": {"x": 0, "x'": 0}, "t": 3, "output": "x(end)"}
        for road in {"let": {"r(s)": "max(s - 1, 0)"}}, {"r": KINK}:
            self.refuse("x'' = r''(t)", **road, **job)
            self.accept("x'' = r'(t)", 2, **road, **job)
        ramp = {"slope(s)": "min(max((s - 1)/1e-6, 0), 1)"}
        self.accept("x'' = slope'(t)", 2, 1e-5, let=ramp, **job)


class Passed(Case):
    def test_the_place_or_the_height_is_swept(self):
        self.fail_last("x' = r'(t)", [2], let={"r(s)": "s + h*(s > 1)"}, h=[0, 1], **COPY)
        self.fail_last("x' = r'(t)", [2, 2, 2], let={"r(s)": "s + (s > c)"}, c=[0, 2, 3, 1], **COPY)
        self.fail_last("x' = r'(w*t)", [2], let={"r(s)": "mod(s, 1)"}, w=[0.5, 0.6], **COPY)

    def test_each_integrator(self):
        for solver in "taylor", "runge-kutta", "rosenbrock":
            job = PARTICLE | {"solver": solver, "tolerance": 1e-4}
            self.fail_last("x'' = -V'(x)", [0.9], let=WALL, v=[0.3, 1], **job)

    def test_jumps_that_cancel_or_are_brief(self):
        for text in "sign(sin(7*s))", "(abs(s - 1.3) < 1e-5)", "(s^2 < 2)", "(mod(s, 0.3) < 0.01)":
            self.refuse("x' = r'(t)", let={"r(s)": text}, **COPY)

    def test_the_many_small_jumps_of_a_table(self):
        x = np.linspace(0, 2, 30_001)
        self.refuse("x' = r'(t)", r=interp1d(x, x, kind="previous"), **COPY)

    def test_a_late_value_and_a_curve_extend_the_span(self):
        job = COPY | {"let": {"r(s)": "s + (s > 3)"}}
        self.refuse("x' = r'(t)", **job | {"output": "x(4)"})
        plan = hs.plan("x' = k*r'(t)", **job)
        assert_allclose(plan.curve(k=1, t=[0, 2.5])["x"], [0, 2.5])
        with self.assertWarnsRegex(hs.PointsWarning, REMEDIES):
            self.assertTrue(np.isnan(plan.curve(k=1, t=[0, 4])["x"]).all())

    def test_a_periodic_solution_passes_the_end_of_its_period(self):
        saw = {"let": {"r(s)": "mod(s, 1)"}}
        self.refuse("x' = r'(t) + r(t) - x", start="periodic", output="x(0)", **saw)
        self.refuse("z'' + (a + r(t) + r'(t))*z = 0", a=[1, 2], output="mu", **saw)
        job = {"start": {"x": 0}, "steady": {"section": 1}, "output": "x(0)"}
        with self.assertWarnsRegex(hs.PointsWarning, REMEDIES):
            self.assertTrue(np.isnan(hs.solve("x' = r'(t) + r(t) - x^3", **job, **saw)["F"]))

    def test_a_nested_prime_a_definition_and_a_constraint(self):
        self.refuse("x' = f'(t)", let={"f(s)": "s*r'(s)", "r(s)": "s^2 + (s > 1)"}, **COPY)
        self.refuse("x' = u", let={"u": "r'(t)", "r(s)": "(s > 1)"}, **COPY)
        job = COPY | {"start": {"x": 0, "z": 0}, "let": {"r(s)": "(s > 1)"}, "k": [0.1, 1]}
        self.fail_last(["x' = k + r'(z)", "0 = z - 2*x"], [0.2], **job)

    def test_a_reduction_but_not_a_value(self):
        job = COPY | {"let": {"r(s)": "s^2 + (s > 1)"}}
        self.refuse("x' = 1", **job | {"output": "integral(r'(t))"})
        self.accept("x' = 1", 4, **job | {"output": "r'(x(end))"})

    def test_a_start_from_rest(self):
        job = COPY | {"let": {"r(s)": "s + (s > c)"}, "steady": "before", "c": [3, 1]}
        self.fail_last("x' = r'(t) - x", [1], **job)

    def test_a_moving_wall_and_noise(self):
        self.refuse("x' = 1 + V'(x)", let={"V(s)": "(s > 3 - t)"}, **COPY)
        job = COPY | {"noise": "xi", "output": "sample(x(end))"}
        self.refuse("x' = xi - V'(x)", let=WALL, **job)
        ratchet = {"V(s)": "where(mod(s, 1) < 0.3, mod(s, 1)/0.3, (1 - mod(s, 1))/0.7)"}
        self.assertTrue(np.isfinite(hs.solve("x' = xi - V'(x)", let=ratchet, **job)["F"]))


class Avoided(Case):
    def test_small_jumps(self):
        self.accept("x' = r'(2*t)", 0, 1e-5, let={"r(s)": "sin(s)*(s < 3.14159)"}, **COPY)
        pulse = {"g(s)": "exp(-(s - 6)^2)*(s > 1)"}
        self.accept("x' = g'(t)", 1, let=pulse, **COPY | {"t": 1000, "output": "max(x)"})
        fit = {"H(s)": "where(s < 1000, 3*s + 0.0005*s^2, 4*s - 499.96)"}
        job = {"start": {"T": 300}, "t": 4, "output": "T(end)"}
        self.accept("T' = 1000/H'(T)", 1361.25, let=fit, **job)

    def test_continuous_functions_with_switches(self):
        for text, true in (
            ("where(s < 1, 0, where(s < 1 + 1e-9, (s - 1)/1e-9, 1))", 1),
            ("(s > 1)*(s - 1)^2", 1),
            ("(s < 1)*s + (s >= 1)*(2*s - 1)", 3),
            ("where(mod(s, 0.8) < 0.2, mod(s, 0.8)/0.2, (0.8 - mod(s, 0.8))/0.6)", 2 / 3),
            ("abs(sin(3*s))", abs(sin(6))),
        ):
            self.accept("x' = r'(t)", true, 1e-6, let={"r(s)": text}, **COPY)

    def test_tables_and_sampled_functions(self):
        angle = np.linspace(0, 2 * pi, 25)
        cam = {"table": (angle, sin(angle)), "interpolation": "linear"}
        true = np.interp(20 - 6 * pi, angle, sin(angle))
        job = COPY | {"W": cam, "let": {"r(s)": "W(mod(s, 2*pi))"}, "t": 20}
        self.accept("x' = r'(t)", true, **job)
        self.accept("x' = r'(t)", abs(sin(6)), r=lambda t: abs(np.sin(3 * t)), **COPY)
        self.accept("x' = r''(t)", 3 * cos(6) - 3, 1e-6, r=lambda t: np.sin(3 * t), **COPY)

    def test_the_ends_of_the_span_and_a_stop(self):
        self.accept("x' = u'(t)", cos(2) - 1, let={"u(s)": "cos(s)*(0 <= s < 2)"}, **COPY)
        stop = {"full": {"when": "x > 1", "stop": True}}
        job = COPY | {"let": {"r(s)": "s + (s > c)"}, "events": stop, "t": 1e300}
        self.fail_last("x' = r'(t)", [1, 1], c=[1.5, 1, 0.5], **job)

    def test_a_branch_that_is_not_taken(self):
        job = COPY | {"let": {"r(s)": "s + (s > c)"}, "c": [1.5, 0.5]}
        for rate in "where(t < 1, r'(t), 0)", "(t < 1)*r'(t)", "where(x < 1, r'(t), 0)":
            self.fail_last(f"x' = {rate}", [1], **job)
        self.accept("x' = r'(t)", 2, let={"r(s)": "where(s < 0, step(s - 1), s)"}, **COPY)

    def test_a_jump_beyond_the_solution(self):
        well = {"V(s)": "where(abs(s) < 2, s^2/2, 100)"}
        true = np.array([0.5, 1.999]) * sin(3)
        self.fail_last("x'' = -V'(x)", true, let=well, v=[0.5, 1.999, 2.001], **PARTICLE)

    def test_such_a_jump_needs_no_second_integration(self):
        speeds = np.array([0.5, 1, 1.9])
        job = {"let": {"V(s)": "s^2/2 + s^4/4 + 5*(s > 2)"}, "v": speeds, **PARTICLE}
        for keys in {}, {"error_control": "local"}, {"output": "x", "t": [0, 1, 3]}:
            with self.subTest(keys):
                chart, counts = work.solve_and_count("x'' = -V'(x)", **job | keys)
                self.assertEqual(work.list_finishers(counts), {"taylor": speeds.size})
                smooth = hs.solve("x'' = -x - x^3", v=speeds, **PARTICLE | keys)
                assert_allclose(next(iter(chart.values())), next(iter(smooth.values())), atol=1e-8)

    def test_one_integration_finds_the_points_that_pass_it(self):
        job = {"let": {"V(s)": "-cos(s) + 5*(s > 1)"}, **PARTICLE}
        true = hs.solve("x'' = -sin(x)", v=[0.5, 0.95], **PARTICLE | {"output": {"F": "x(end)"}})
        job["output"] = {"F": "x(end)"}
        self.fail_last("x'' = -V'(x)", true["F"], v=[0.5, 0.95, 0.96], **job)

    def test_a_truncated_pulse_keeps_the_methods_for_hills_equation(self):
        job = {"start": {"z": 1, "z'": 0}, "t": 12, "output": "z(12)"}
        job |= {"a": np.linspace(1, 2, 30), "q": np.linspace(0, 1, 30)}
        pulse = {"g(s)": "exp(-(s - 6)^2)*(abs(s - 6) < 5)"}
        chart, done = work.solve_and_count("z'' + (a + q*g'(t))*z = 0", let=pulse, **job)
        self.assertNotIn("taylor", done)
        assert_allclose(chart["F"][0, 0], cos(12))

    def test_a_delay(self):
        job = COPY | {"let": {"r(s)": "s + (s > c)"}, "c": [5, 0.5]}
        self.fail_last("x' = r'(x(t - 1))", [2], **job)
        self.accept("x' = r'(t) - x", 1 - exp(-2), let={"r(s)": "s + (s > 3)"}, **COPY)


if __name__ == "__main__":
    unittest.main()
