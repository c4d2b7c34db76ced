"""A function may assign to outside places, unless its equations depend on their old values."""

import math
import types
import unittest
import warnings
from typing import Any

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose
from scipy import special
from solver.true_values import assert_covers

K = np.array([0.5, 1, 2, 4, 8])
SETTINGS = """
gain = 2.0
def spill(x):
    return gain*(x - 4) if x > 4 else 0.0
def is_high():
    return gain > 5
def inflow(t):
    return gain*[0, 1][int(t) in {3}]
"""


class Spring:
    force, peak, was_hit, calls = 0.0, 0.0, False, 0

    def store_force(self, t: Any, y: Any) -> Any:
        self.calls, self.force = 1, -y[0]
        return [y[1], self.force]

    def track(self, t: Any, y: Any) -> Any:
        self.peak, self.calls = max(self.peak, y[0]), self.calls + 1
        if 2 < t < 2.000001:
            self.was_hit = True
        return [y[1], -y[0] + 1e-9 * (2 < t < 2.000001)]


class Solutions(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(warnings.catch_warnings(action="error"))

    def test_a_stored_dose_is_not_lost(self) -> None:
        pump = types.SimpleNamespace()

        def rates(y: Any, t: Any) -> Any:
            pump.rate = 100.0 if 8 < t < 8.5 else 0.0
            return [pump.rate - 0.1 * y[0]]

        y, info = hs.odeint(rates, [0], np.arange(25), full_output=True)
        assert_covers(
            (y[-1], info["error"][-1]), 1000 * (math.exp(-1.55) - math.exp(-1.6)), rtol=1e-14
        )
        self.assertEqual(pump.rate, 0)

    def test_the_last_call_is_at_the_end_of_the_integration(self) -> None:
        def halt(t: Any, y: Any) -> Any:
            return t - 4

        halt.terminal = True  # type: ignore[attr-defined]
        spring = Spring()
        for end, options in (6, {}), (-5, {}), (6, {"t_eval": [1]}), (9, {"events": halt}):
            hs.solve_ivp(spring.store_force, (0, end), [0, 1], rtol=1e-9, atol=1e-9, **options)
            self.assertAlmostEqual(spring.force, -math.sin(4 if "events" in options else end))

    def test_a_running_peak_and_a_brief_branch(self) -> None:
        spring = Spring()
        for speed in 1.0, 3.0, 2.0, 4.0:
            spring.peak, spring.was_hit = 0.0, False
            hs.odeint(spring.track, [0, speed], [0, 6], tfirst=True)
            assert_allclose(spring.peak, speed, 1e-3)
            self.assertTrue(spring.was_hit)
        hs.solve_ivp(spring.track, (0, 6), [0, 1], t_eval=[6])
        assert_allclose(spring.peak, 4, 1e-3)

    def test_a_sweep_leaves_the_places_untouched(self) -> None:
        spring = Spring()
        with self.assertWarnsRegex(hs.JobWarning, "assigns to calls, peak, was_hit"):
            y = hs.odeint(spring.track, [0, hs.axis(K)], [0, 6], tfirst=True)
        assert_allclose(y[:, -1, 0], K * math.sin(6), 1e-7)
        self.assertEqual((spring.peak, spring.was_hit, spring.calls), (0, False, 0))


class OtherNames(unittest.TestCase):
    """The place is read only in a branch that the middle point does not enter, or briefly."""

    def setUp(self) -> None:
        self.settings: Any = types.ModuleType("settings")
        exec(SETTINGS, vars(self.settings))

    def refuse(self, assign: Any, read: Any) -> None:
        def rates(y: Any, t: Any, k: Any) -> Any:
            assign(k)
            return [k - y[0] - read(y[0], t)]

        with self.assertRaises(hs.TraceError):
            hs.solve(rates, start={"x": 1}, t=40, k=K, output="x(end)")

    def assign_gain(self, k: Any) -> None:
        self.settings.gain = k

    def test_a_global_variable_of_a_module(self) -> None:
        self.refuse(self.assign_gain, lambda x, t: self.settings.spill(x))
        self.refuse(self.assign_gain, lambda x, t: self.settings.is_high() * (x > 4))
        self.assertEqual(self.settings.gain, 2)

    def test_a_function_of_time_that_is_sampled(self) -> None:
        self.refuse(self.assign_gain, lambda x, t: self.settings.inflow(t))

    def test_an_attribute_of_a_class(self) -> None:
        class Tank:
            gain = None

        def assign(k: Any) -> None:
            Tank.gain = k

        tank = Tank()
        self.refuse(assign, lambda x, t: (tank.gain or 2) * max(x - 4, 0))

    def test_a_view_of_an_array(self) -> None:
        for size in 3, 5000:
            whole = np.full(size, 2.0)
            part = whole[1:3]

            def assign(k: Any, part: Any = part) -> None:
                part[0] = k

            self.refuse(assign, lambda x, t, whole=whole: whole[1] * max(x - 4, 0))

    def test_a_sampled_function_that_ignores_the_place(self) -> None:
        def rates(y: Any, t: Any) -> Any:
            self.settings.gain = special.j1(t)
            return [-self.settings.gain]

        with warnings.catch_warnings(action="error"):
            assert_allclose(hs.odeint(rates, [1], [0, 3])[-1], special.j0(3), 1e-6)
        self.assertEqual(self.settings.gain, special.j1(3))


if __name__ == "__main__":
    unittest.main()
