"""Values and time series of a body that friction holds."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose
from true_values import assert_all_done, assert_covers

T = np.array([0, 1, 2, 4, 6])
PUSH = {"start": {"x": 0, "x'": 0}, "t": T}
CLIP = "max(-0.5, min(0.1*t, 0.5))"


class Block(unittest.TestCase):
    def test_friction_balances_the_push_in_every_spelling(self):
        for force, breakaway in (
            ("where(x' == 0, 0.5, 0.3)*sign(x')", 5),
            (f"where(x' == 0, {CLIP}, 0.3*sign(x'))", 5),
            (f"where(abs(x') == 0, {CLIP}, 0.3*x'/abs(x'))", 5),
            ("0.3*sign(x')", 3),
            ("where(x' > 0, 0.3, -0.3)", 3),
        ):
            outputs = {"a": "x''", "F": "f", "late": "f(2) + x''(end)", "power": "f*x'"}
            chart = all_methods.solve("x'' = 0.1*t - f", let={"f": force}, output=outputs, **PUSH)
            true = np.where(breakaway > T, 0.1 * T, 0.3)
            with self.subTest(force):
                assert_all_done(chart, true, 1e-9, slack=1e-15)
                assert_covers(chart, 0.1 * T - true, 1e-9, name="a", slack=1e-15)
                assert_covers(chart, 0.5, 1e-9, name="late", slack=1e-15)
                assert_allclose(chart["power"][breakaway > T], 0)

    def test_a_block_that_stops(self):
        """It turns at t = pi, and sticks at x = -0.2 from t = 2 pi."""
        t = np.array([0, 1, 4, 7, 9])
        job = {"start": {"x": 1, "x'": 0}, "t": t, "output": "x''"}
        true = np.select([t < np.pi, t < 2 * np.pi], [-0.7 * np.cos(t), -0.1 * np.cos(t)], 0)
        chart = all_methods.solve("x'' = -x - 0.3*sign(x')", **job)
        assert_covers((chart["F"][1:], chart.error["F"][1:]), true[1:], 1e-9)

    def test_a_section_and_a_curve(self):
        job = PUSH | {"let": {"f": "m*sign(x')"}, "t": 4}
        chart = hs.solve("x'' = 0.1*t - f", m=1, output="section(f, 1, 3)", **job)
        assert_covers(chart, [0.2, 0.3, 0.4], 1e-9)
        curve = hs.plan("x'' = 0.1*t - f", **job).curve(m=1, t=T)
        assert_allclose(curve["f"], 0.1 * T)

    def test_a_relay_has_its_mean_power(self):
        job = {"start": {"x": 0}, "let": {"u": "4*(x < 1)"}, "t": [0, 0.1, 2], "output": {"F": "u"}}
        assert_covers(all_methods.solve("x' = u - x", **job), [4, 4, 1], 1e-9)

    def test_a_sample_at_a_crossing_covers_both_sides(self):
        job = {"start": {"x": 1, "x'": 0}, "t": 3, "output": "x''(sqrt(2))"}
        chart = all_methods.solve_quietly("x'' = -sign(x)", **job)
        assert_covers(chart, [-1, 1])


class Puck(unittest.TestCase):
    def test_a_speed_of_zero_is_one_that_is_not_positive(self):
        job = {"start": {"u": 0.6, "v": 0.8, "x": 0}, "t": 10, "max_steps": 2000}
        for speed in "hypot(u, v)", "sqrt(u^2 + v^2)", "sqrt(u*u + v*v)":
            for rate in "where(s == 0, 0, {})", "where(s != 0, {}, 0)", "where(s > 0, {}, 0)":
                rates = [f"{x}' = " + rate.format(f"-0.3*{x}/s") for x in "uv"]
                chart = hs.solve([*rates, "x' = u"], let={"s": speed}, output="x(end)", **job)
                with self.subTest(speed=speed, rate=rate):
                    assert_covers(chart, 1, 1e-6)

    def test_an_event_still_needs_an_inequality(self):
        events = {"rest": {"when": "abs(x) == 0", "stop": True}}
        with self.assertRaisesRegex(hs.JobError, "inequality"):
            hs.solve("x' = -1", start={"x": 1}, t=2, events=events, output="x(end)")


if __name__ == "__main__":
    unittest.main()
