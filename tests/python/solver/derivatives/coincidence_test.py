"""At w = 1, a parameter moves a jump or an event past another one."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from scipy.interpolate import interp1d
from true_values import assert_covers
from work import solve_and_count

METHODS = "taylor", "runge-kutta"
BENT = {"x": [0, 0.75, 2], "values": [1.75, 1.375, 3.25], "interpolation": "linear"}
HELD = interp1d([0, 2, 3, 5], [1, 3, 2, 2], kind="previous")
STEP = 1e-6


def dose(**when):
    return {"events": {"dose": when | {"set": {"x": "x + 1"}}}}


def make_job(rate, keys):
    return {"equations": f"x' = {rate}", "start": {"x": 0}, "t": 4.3} | keys


def solve(job, output, w, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(job, output=output, w=w, threads=1, **keys)


def find_slopes(job, w):
    """The left and the right derivative, from differences."""
    return np.diff(solve(job, "x(end)", [w - STEP, w, w + STEP], tolerance=1e-13)["F"]) / STEP


KINKS = [
    ("W(mod(t, 1) + (t > 2*w))", {"data": {"W": BENT}}),
    ("(mod(t, 1) + (t > 2*w))^2", {}),
    ("(t > 2)*(t > 2*w)", {}),
    ("(t > 1 + w)*(t > 2*w)", {}),
    ("floor(t)*(t < 2*w)", {}),
    ("(mod(t, 2) < 0.5)*(t > 2*w)", {}),
    ("W(t)*(t > 2*w)", {"data": {"W": HELD}}),
    ("(t > 2*w)*x", dose(at=2)),
    ("floor(t)*x/5", dose(at="2*w")),
    ("1 + (t > 2)*x", dose(when="x > 2*w", count=1)),
]


class Coincidences(unittest.TestCase):
    def test_a_kink_has_an_infinite_error(self):
        for rate, keys in KINKS:
            job = make_job(rate, keys)
            left, right = find_slopes(job, 1)
            self.assertGreater(abs(left - right), 0.1)
            true = [find_slopes(job, w).mean() for w in (0.9, 1.1)]
            for solver in METHODS:
                with self.subTest(rate, solver=solver):
                    chart = solve(job, "diff(x(end), w)", [0.9, 1.1, 1], solver=solver)
                    self.assertEqual((chart.status[2], chart.error["F"][2]), (4, np.inf))
                    assert_covers((chart["F"][:2], chart.error["F"][:2]), true, 1e-6, slack=1e-5)

    def test_the_warning_names_the_cause(self):
        with self.assertWarnsRegex(hs.PointsWarning, "kink"):
            hs.solve(make_job(*KINKS[0]), output="diff(x(end), w)", w=[1, 1.1], threads=1)

    def test_effects_that_add_up_have_a_derivative(self):
        for rate, keys, true in [
            ("mod(t, 1) + (t > 2*w)", {}, -2),
            ("(t > 1 + w) + (t > 2*w)", {}, -3),
            ("(t > 2*w)*(t < 4) + (t > 2)", {}, -2),
            ("floor(t) - x", dose(at="2*w"), 2 * np.exp(-2.3)),
            ("(t > 2*w) - x", dose(at=2), -2 * np.exp(-2.3)),
            ("(t > 3*w) - (t > 2)*x", dose(at=2), -3 * np.exp(-1.3)),
        ]:
            for solver in METHODS:
                with self.subTest(rate, solver=solver):
                    chart = solve(make_job(rate, keys), "diff(x(end), w)", [1], solver=solver)
                    assert_covers(chart, true, 1e-6, rtol=1e-14)

    def test_events_do_not_coincide_because_the_span_is_long(self):
        events = dose(at="w")["events"] | {"halve": {"at": 2, "set": {"x": "x/2"}}}
        events["done"] = {"when": "t > 3", "stop": True}
        job = make_job("1", {"events": events, "t": 1e300})
        chart = solve(job, "diff(x(end), w)", [1, 2, 2.5])
        assert_array_equal(np.isinf(chart.error["F"]), [False, True, False])

    def test_a_margin_that_is_steep_at_the_first_dose(self):
        job = make_job("-x*(sqrt(t) > 1.2)", dose(every="w"))
        for solver in METHODS:
            chart = solve(job, "diff(x(end), w)", [1], solver=solver)
            assert_covers(chart, find_slopes(job, 1).mean(), 1e-6, slack=1e-6)

    def test_the_guard_adds_no_steps(self):
        """The switches of the second job cancel in the effect of a dose, so it has no guard."""
        steps = []
        for rate in "-x*(1 + (mod(t, 2.4) < 1.2))", "(mod(t, 2.4) < 1.2) - 2*x":
            job = make_job(rate, dose(every="w") | {"t": 30, "solver": "taylor"})
            _, work = solve_and_count(job, output="diff(x(end), w)", w=[1.0123])
            steps.append(work["taylor"].steps)
        self.assertLess(steps[0], 1.1 * steps[1])

    def test_a_curve_gets_a_one_sided_derivative(self):
        for rate, keys in KINKS:
            job = make_job(rate, keys)
            with self.subTest(rate):
                slope = hs.plan(job).curve(w=1, t=[0, 4.3], wrt="w").jacobian["x"][-1]
                assert_allclose(abs(find_slopes(job, 1) - slope).min(), 0, atol=1e-4)


if __name__ == "__main__":
    unittest.main()
