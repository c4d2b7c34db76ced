"""Periods: found ones are the shortest, declared ones are verified over the span for which they are
used, and the error of a period is part of every result."""

import itertools
import math
import unittest
import warnings

import hillsweep as hs
import numpy as np
from scipy import special
from true_values import assert_covers

START = {"z": 1, "z'": 0}
STABLE, UNSTABLE = {"q": [0], "a": [25]}, {"q": [0], "a": [-25]}
LAME, DRIFTED, UNDRIFTED = -0.8202079110738771, 0.5417530340018875, 0.5417530814365391  # by mpmath
ROTATED = 2.428455405477975  # by mpmath


def solve(output, **job):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        chart = hs.solve({**job, "output": {"x": output}}, threads=1)
    return chart["x"], chart.error["x"]


def oscillator(force, **keys):
    return {"equations": f"z'' = {force}", "start": START} | keys


def hill(w, **keys):
    return oscillator(f"-(a + q*({w}))*z", **keys)


def with_background(force, y, dy, job):
    """Adds the equation y'' = force, with its initial values."""
    equations = [f"y'' = {force}", job["equations"]]
    return job | {"equations": equations, "start": {"y": y, "y'": dy} | job["start"]}


class Periods(unittest.TestCase):
    def test_a_tone_burst_has_the_period_of_its_envelope(self):
        job = oscillator("-(10 + 2*cos(2*pi*t)*step(8 - mod(t, 10)))*z")
        assert_covers(solve("period", **job), 10, 1e-13, rtol=4e-16)
        assert_covers(solve("mu", **job), 0.12474529793400202, 1e-9, rtol=4e-16)

    def test_the_shortest_period_is_found(self):
        cases = [(f"mod(t, {n / 7})", n / 7) for n in range(1, 40, 3)]
        cases += [("mod(t, 3)", 3), ("cos(t)^2", math.pi), ("abs(sin(3*t))", math.pi / 3)]
        cases += [("cos(2*t) + 1e-11*cos(t)", 2 * math.pi)]
        for term, period in cases:
            with self.subTest(term):
                value, _ = solve("period", equations=f"z'' = -(1 + {term})*z")
                self.assertAlmostEqual(float(value) / period, 1, delta=1e-14)

    def test_the_first_return_of_an_eccentric_orbit(self):
        """Most of its motion happens within a thousandth of the period, or less."""
        orbit = {"equations": ["r'' = (1 - p^2)/r^3 - 1/r^2", "z'' = -2*z/r^3"]}
        orbit |= {"start": {"r": "1 - p", "r'": 0}, "grid": {"p": np.linspace(0.98, 0.999, 20)}}
        value, error = solve("period", **orbit)
        assert_covers((value, np.minimum(error, 1e-6)), 2 * math.pi)

    def test_a_driven_background_with_a_transient(self):
        """The variables that follow x neither change it nor its period."""
        drive = "x'' + mu*x' + x = cos(w*t)"
        job = {"t": "40*period", "grid": {"w": [1, 2]}, "let": {"mu": 0.2}}
        start = {"x": 0, "x'": 0}
        for output in "section(x, period, 3)", "mean(mu*x^2, t > 10*period)", "x(7*period)":
            true, doubt = solve(output, equations=drive, start=start, **job)
            for added, more, stated in (
                ("Q' = mu*x'^2", {"Q": 0}, {}),
                ("Q' = x^2 - Q", {"Q": 0}, {"period": "2*pi/w"}),
                ("z'' = -(2 + x)*z", {"z": 1, "z'": 0}, {"period": "2*pi/w"}),
            ):
                with self.subTest(output=output, added=added):
                    value, error = solve(
                        output, equations=[drive, added], start=start | more, **job, **stated
                    )
                    assert_covers((value, error + doubt), true, 1e-7, rtol=4e-16)

    def test_the_period_of_a_coefficient_is_the_same_without_floquet_outputs(self):
        job = {"equations": ["y'' = -y/4 + cos(t)", "x'' = -(1 + y)*x"], "t": 50}
        job |= {"start": {"y": 1, "y'": 0, "x": 1, "x'": 0}}
        for output in "period", "period + 0*mu":
            assert_covers(solve(output, **job), 4 * math.pi, 1e-7, rtol=4e-16)

    def test_the_period_of_a_drive_does_not_repeat_a_transient(self):
        job = {"equations": ["x'' + 0.2*x' + x = cos(2*t)", "z'' = -(a + q*x)*z"], "t": 300}
        job |= {"start": {"x": 0, "x'": 0, "z": 1, "z'": 0}}
        job |= {"grid": {"q": np.linspace(0, 0.5, 60), "a": np.linspace(2, 3, 60)}}
        true, doubt = solve("z(90*pi)", **job)
        value, error = solve("z(90*period)", period="pi", **job)
        assert_covers((value, error + doubt), true, 1e-7, rtol=4e-16)
        curve = hs.plan(job, period="pi", output="z").curve(t=[0, 90 * math.pi], q=0.5, a=3)
        self.assertAlmostEqual(curve["z"][1], true[-1, -1], places=8)

    def test_terms_of_zero_amplitude_count(self):
        force = "-1.5*(1 + 4/3*M*sin(t))*z' - (1 + 1.5*(4/3*M*cos(t) + M^2*sin(2*t)))*z"
        job = oscillator(force, grid={"M": [0, 2.5]})
        assert_covers(solve("period", **job), [2 * math.pi] * 2, 1e-13, rtol=4e-16)
        value, error = solve("mu", **job)
        assert_covers((value, error + 1e-15), [-0.75, 0.980507391939691], 1e-8, rtol=4e-16)

    def test_the_period_of_a_background_has_an_error(self):
        for angle, useful in (0.5, 1e-12), (2, 1e-11), (3.1, 1e-9), (3.14, 1e-6), (3.14159, 0.1):
            with self.subTest(angle):
                true = 4 * special.ellipkm1(math.cos(angle / 2) ** 2)
                job = with_background("-sin(y)", angle, 0, oscillator("-(0.25 + cos(y))*z"))
                assert_covers(solve("period", **job), true, useful, rtol=4e-16)

    def test_a_limit_cycle_is_found_after_its_transient(self):
        """The background is solved first, and z starts from its state at t = 100."""
        cycle, force = {"start": {"y": 2, "y'": 0}, "t": 100}, "(1 - y^2)*y' - y"
        y, dy = (
            float(solve(x, equations=f"y'' = {force}", tolerance=1e-14, **cycle)[0])
            for x in ("y(100)", "y'(100)")
        )
        job = with_background(force, y, dy, oscillator("-(1 + y)*z", t=[100]))
        assert_covers(solve("period", **job), 6.6632868593231301897, 1e-9, rtol=4e-16)

    def test_an_even_coefficient_has_half_the_period_of_its_background(self):
        job = with_background("-y", 1, 0, oscillator("-(1 + y^2)*z", period="pi"))
        true, error = solve("trace", **oscillator("-(1 + cos(t)^2)*z"))
        assert_covers(solve("trace", **job), true, 1e-9, slack=error)
        job = with_background("-y", 1, 0, oscillator("-(1 + y)*z", period="pi"))
        with self.assertRaisesRegex(hs.JobError, "stated period"):
            solve("trace", **job)

    def test_a_stated_period_that_only_the_coefficients_have(self):
        """4 y^3 - 3 y = cos(3 t). A weak term or a narrow pulse destroys its period."""
        grid = {"q": [0.4, 1.3], "a": [0.5, 1.5, 4]}
        for output, period in itertools.product(("trace", "z(1000)"), ("2*pi/3", "4*pi/3")):
            with self.subTest(output=output, period=period):
                keys = {"grid": grid, "period": period, "t": 1000}
                true, error = solve(output, **hill("cos(3*t)", **keys))
                job = with_background("-y", 1, 0, hill("4*y^3 - 3*y", **keys))
                assert_covers(solve(output, **job), true, 1e-6 * (1 + abs(true)), slack=error)
        for term in "1e-9*y", "(y > 0.999999)", "exp(1e6*(y - 1))":
            job = hill(f"4*y^3 - 3*y + {term}", grid=grid, period="2*pi/3")
            with self.subTest(term), self.assertRaisesRegex(hs.JobError, "stated period"):
                solve("trace", **with_background("-y", 1, 0, job))

    def test_a_false_period_is_refused(self):
        for force in (
            "-(2 + cos(2*t) + sin(t)^3)*z",
            "-(2 + cos(2*t) + exp(-100*(t - 50)^2))*z",
            "-(2 + cos(2*t))*z - step(t - 90)*z'",
        ):
            with (
                self.subTest(force),
                self.assertRaisesRegex(hs.JobError, "stated period"),
            ):
                solve("z(100)", **oscillator(force, t=100, period="pi"))

    def test_a_stated_period_does_not_repeat_the_forcing_term(self):
        job = oscillator("-(2 + 0.5*cos(2*t))*z + sin(t)", t=100, period="pi")
        assert_covers(solve("z(100)", **job), -1.90708635065, 1e-8, slack=1e-11)

    def test_a_later_pulse_is_not_lost_when_the_period_is_found(self):
        job = oscillator("-(2 + cos(2*t) + exp(-100*(t - 50)^2))*z", t=100)
        with self.assertRaisesRegex(hs.JobError, "no common period"):
            solve("z(100) + 0*mu", **job)

    def test_only_terms_that_an_output_uses_need_the_period(self):
        unforced = solve("mu", **oscillator("-(1 + 0.5*cos(2*t))*z", period="pi"))
        for force, period in ("cos(t)", "pi"), ("sin(t)", "pi"), ("cos(sqrt(2)*t)", "find"):
            value, error = solve(
                "mu", **oscillator(f"{force} - (1 + 0.5*cos(2*t))*z", period=period)
            )
            assert_covers((value, error + unforced[1]), unforced[0], 1e-8, rtol=4e-16)

    def test_the_mismatch_of_a_rounded_period_is_in_the_error(self):
        rounded = 3.141593
        for term in "cos(2*t)", "sign(sin(2*t + 1))":
            for output in "mu", "z(100)":
                job = oscillator(f"-(1.2 + 0.5*{term})*z", t=100)
                true, _ = solve(output, **job, period="pi", tolerance=1e-12)
                with self.subTest(term=term, output=output):
                    useful = 1e4 * abs(rounded - math.pi) * (1 + abs(true))
                    assert_covers(solve(output, **job, period=rounded), true, useful, rtol=4e-16)

    def test_a_long_run_uses_the_period_of_its_formulas(self):
        for force, period in ("-(k + 0.3*cos(2*t))*z", "pi"), ("sin(t) - (k + cos(2*t))*z", "2*pi"):
            job = oscillator(force, t=1e6, grid={"k": [2, 2.5]})
            value, error = solve("z(1e6)", **job)
            true, true_error = solve("z(1e6)", **job, period=period, tolerance=1e-12)
            assert_covers((value, error + true_error), true, 1e-6, rtol=4e-16)

    def test_an_unstated_period_costs_no_accuracy_at_a_resonance(self):
        job = hill("cos(2*t)", t=600)
        result = solve("z(600)", **job, grid={"q": [1e-4], "a": [4]}, tolerance=1e-13)
        np.testing.assert_array_less(result[1], 2e-12)
        job["equations"] += " + sin(t)"
        result = solve("z(600)", **job, grid={"q": [1e-4], "a": [1]}, tolerance=1e-13)
        np.testing.assert_array_less(result[1], 2e-9)

    def test_stating_the_period_changes_nothing(self):
        grid = {"k": np.linspace(1.5, 3, 30).tolist(), "b": np.linspace(0, 0.4, 30).tolist()}
        job = oscillator("-(k + b*cos(2*t))*z", t=1000, grid=grid)
        np.testing.assert_array_equal(solve("z(1000)", **job), solve("z(1000)", **job, period="pi"))

    def test_a_periodic_background_is_integrated_over_one_period(self):
        """No method could follow these spans step by step."""
        time, grid = 10**8, {"q": [0.3], "a": [2.5]}
        keys = {"t": time, "grid": grid, "tolerance": 1e-4}
        true, error = solve(f"z({time})", **hill("cos(2*t)", **keys))
        rotation = ["u' = -2*v", "v' = 2*u", "z'' = -(a + q*u)*z"]
        for job in (
            with_background("-4*y", 1, 0, hill("y")),
            with_background("4 - 4*y", 2, 0, hill("y - 1")),
            with_background("-y", 1, 0, hill("2*y*cos(t) - 1")),
            {"equations": rotation, "start": {"u": 1, "v": 0} | START},
        ):
            with self.subTest(job):
                value, own = solve(f"z({time})", **job, **keys)
                assert_covers((value, own + error), true, 1e-4, rtol=4e-16)
        lame = with_background("-y^3", 1, 0, hill("y^2", **keys))
        assert_covers(solve(f"z({time})", **lame), LAME, 1e-4, rtol=4e-16)

    def test_a_background_that_only_seems_periodic_is_followed(self):
        """z' = exp(-integral of the damping), whose mean changes with the background."""
        job = oscillator("-(y^2 - 0.5)*z'", start={"z": 0, "z'": 1}, t=200 * math.pi)
        job = with_background("-y - 1e-12*y'", 1, 0, job)
        result = solve("z'(200*pi)", **job, tolerance=1e-5)
        assert_covers(result, math.exp(1e-12 * (200 * math.pi) ** 2 / 4), 3e-8, rtol=4e-16)

    def test_frequencies_that_are_commensurate_only_to_machine_precision(self):
        """The double 3.3 is not three times the double 1.1."""
        for harmonic, true, useful in ("3.3", DRIFTED, 1e-3), ("3*1.1", UNDRIFTED, 1e-8):
            for period in {}, {"period": "2*pi/1.1"}:
                with self.subTest(harmonic, **period):
                    w = f"cos(1.1*t) + cos({harmonic}*t + 1)"
                    job = hill(w, t=571199, **period)
                    job |= {"grid": {"q": [0.363], "a": [0.847]}, "tolerance": 1e-10}
                    assert_covers(solve("z(571199)", **job), true, useful, rtol=4e-16)

    def test_a_background_that_starts_late(self):
        grid = {"q": [0, 30], "a": [25]}
        true, _ = solve("trace", **hill("cos(7*t)", grid=grid))
        for start in 1000.25, 54321:
            job = with_background("-49*y", 1, 0, hill("y", t=[start], grid=grid))
            for period in {}, {"period": "2*pi/7"}:
                with self.subTest(start=start, **period):
                    assert_covers(solve("trace", **job, **period), true, 1e-8, rtol=4e-16)

    def test_an_autonomous_background_keeps_its_accuracy_from_a_late_start(self):
        job = {"equations": ["y'' = -y - y^3", "z'' = -(a + q*y)*z"]}
        job |= {"start": {"y": 1, "y'": 0, "z": 1, "z'": 0}}
        job |= {"grid": {"q": [0.02, 0.1], "a": np.linspace(1.1, 1.5, 20).tolist()}}
        true, own = solve("z", t=[0, 750, 1500], **job)
        for start in 1e3, 1e4, -1e4, 1e9:
            with self.subTest(start):
                value, error = solve("z", t=[start, start + 750, start + 1500], **job)
                assert_covers((value, error + own), true, 5e-10, rtol=4e-16)

    def test_a_tight_tolerance_keeps_the_period_of_a_background(self):
        """Over the whole span, the error of the background itself would grow."""
        job = with_background("-sin(y)", 3, 0, hill("y'", t=3000, grid={"q": [0.05], "a": [2.3]}))
        true, loose = solve("z(3000)", tolerance=1e-8, **job)
        value, error = solve("z(3000)", tolerance=1e-14, **job)
        assert_covers((value, error + loose), true, 3 * loose, rtol=4e-16)

    def test_the_error_of_a_background_does_not_limit_a_point(self):
        grid = {"q": [0.02, 0.05, 0.3], "a": [1.1, 2.3, 3.3]}
        job = with_background("-sin(y)", 3, 0, hill("y'", t=100, grid=grid))
        chart = hs.solve({**job, "output": {"x": "z(100)"}, "tolerance": 1e-12})
        self.assertGreater(chart.error["x"].max(), 1e-11)
        np.testing.assert_array_equal(chart.status, 1)

    def test_a_background_that_rotates(self):
        """z = y' = 3 dn(1.5 t). Over the whole span, the error would be 1e-7."""
        force = "-2*z' - (1 + a)*z - cos(y)*y' - 2*sin(y) + y'"
        job = oscillator(force, start={"z": 3, "z'": 0}, t=3000, grid={"a": np.linspace(0, 1, 600)})
        value, error = solve("z(3000)", **with_background("-sin(y)", 0, 3, job))
        assert_covers((value[0], error[0]), ROTATED, 2e-9, rtol=4e-16)

    def test_a_weak_torque_spoils_the_period_of_a_rotation(self):
        """z = y' again."""
        torque = "1e-12 - sin(y)"
        true, own = solve("y'(1000)", equations=f"y'' = {torque}", start={"y": 0, "y'": 3}, t=1000)
        force = f"-2*z' - (1 + a)*z - cos(y)*y' + 2*({torque}) + y'"
        job = oscillator(force, start={"z": 3, "z'": 0}, t=1000, grid={"a": np.linspace(0, 1, 600)})
        value, error = solve("z(1000)", **with_background(torque, 0, 3, job))
        assert_covers((value[0], error[0] + own), true, 1e-5, rtol=4e-16)

    def test_a_background_that_begins_before_the_solution(self):
        """y = 2 asin(k sn(t)); on this grid, one period is worth a search."""
        grid = {"q": np.linspace(0.02, 0.1, 40).tolist(), "a": np.linspace(1.1, 1.5, 50).tolist()}
        sn, cn, _, _ = special.ellipj(400, 0.25)
        job = hill("y'", t=1000, grid=grid)
        true, own = solve("z(1000)", **with_background("-sin(y)", 2 * math.asin(0.5 * sn), cn, job))
        job = oscillator("-(t > 400)*(a + q*y')*z", t=1400, grid=grid)
        value, error = solve("z(1400)", **with_background("-sin(y)", 0, 1, job))
        assert_covers((value, error + own), true, 5e-8, rtol=4e-16)

    def test_a_late_span_that_is_too_long_uses_the_period(self):
        """y = cn(t), and the equation is Lamé's with the solution cn(t)."""
        sn, cn, dn, _ = special.ellipj(3000, 0.5)
        job = hill(
            "y^2", start={"z": cn, "z'": -sn * dn}, t=[3000, 12000], grid={"q": [1], "a": [0]}
        )
        job = with_background("-y^3", cn, -sn * dn, job)
        assert_covers(solve("z(12000)", **job), special.ellipj(12000, 0.5)[1], 0.1, rtol=4e-16)

    def test_a_background_that_comes_to_rest(self):
        job = with_background("-0.5*y' - (y - 1)", 0, 0, oscillator("-(1 + y^2)*z", t=100))
        result = solve("z(100)", **job)
        assert_covers(result, -0.779987994155571689639, 1e-8, rtol=4e-16)

    def test_floquet_outputs_far_from_time_zero(self):
        """The end of the period has the rounding error of such a time."""
        period = 2 * math.pi / 7
        for start in 1e5, -3e7:
            job, useful = hill("cos(7*t)", t=[start], period="2*pi/7"), 1e-14 * abs(start)
            with self.subTest(start):
                assert_covers(solve("trace", **job, grid=STABLE), 2 * math.cos(5 * period), useful)
                assert_covers(solve("mu", **job, grid=UNSTABLE), 5, useful)
                assert_covers(solve("nu", **job, grid=STABLE), 10 / 7, useful)
                job["equations"] += " - z'"
                assert_covers(solve("mu", **job, grid=STABLE), -0.5, useful)

    def test_many_periods_far_from_time_zero(self):
        for start in 100, 1e5, -300:
            job = hill("cos(7*t)", t=[start, start + 300], grid=STABLE)
            with self.subTest(start):
                assert_covers(solve(f"z({start + 300})", **job), math.cos(1500), 1e-9, rtol=4e-16)

    def test_a_forced_equation_far_from_time_zero(self):
        job = oscillator("-(25 + q*cos(7*t))*z + 50", t=[1e5, 1e5 + 300], period="2*pi/7")
        result = solve("z(100300)", **job, grid={"q": [0]})
        assert_covers(result, 2 - math.cos(1500), 3e-9, rtol=4e-16)

    def test_a_period_that_is_found_far_from_time_zero(self):
        result = solve(
            "trace", **with_background("-49*y", 1, 0, hill("y", t=[1000.25], grid=STABLE))
        )
        assert_covers(result, 2 * math.cos(10 * math.pi / 7), 1e-10, rtol=4e-16)

    def test_a_time_just_after_the_first_period(self):
        time = math.nextafter(1e5 + 2 * math.pi / 7, math.inf)
        job = hill("cos(7*t)", t=[1e5], period="2*pi/7", grid=STABLE)
        result = solve(f"z({time!r}) + trace", **job)
        assert_covers(
            result, math.cos(5 * (time - 1e5)) + 2 * math.cos(10 * math.pi / 7), 1e-9, rtol=4e-16
        )


if __name__ == "__main__":
    unittest.main()
