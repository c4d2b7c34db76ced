"""Periods of the y/w/z form: found ones are the shortest, declared ones are verified over the span
for which they are used, and the error of a period is part of every result."""

import math
import unittest
import warnings

import hillsweep as hs
import numpy as np
from scipy import special
from true_values import assert_covers

FORCED = "-(2 + 0.5*cos(2*t))*z + sin(t)"
STABLE, UNSTABLE = {"q": [0], "a": [25]}, {"q": [0], "a": [-25]}
LAME, DRIFTED, UNDRIFTED = -0.8202079110738771, 0.5417530340018875, 0.5417530814365391  # by mpmath
ROTATED = 2.428455405477975  # by mpmath


def solve(output, **job):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        chart = hs.solve({**job, "output": {"x": output}}, threads=1)
    return chart["x"], chart.error["x"]


def pendulum(angle):
    return {"ddy": "-sin(y)", "start": [angle, 0]}


class Periods(unittest.TestCase):
    def test_a_tone_burst_has_the_period_of_its_envelope(self):
        z = {"ddz": "-(10 + 2*cos(2*pi*t)*step(8 - mod(t, 10)))*z"}
        assert_covers(solve("period", z=z), 10, 1e-13, rtol=4e-16)
        assert_covers(solve("mu", z=z), 0.12474529793400202, 1e-9, rtol=4e-16)

    def test_the_shortest_period_is_found(self):
        third = "max(cos(t), max(cos(t + 2*pi/3), cos(t - 2*pi/3)))"
        cases = [(f"mod(t, {n / 7})", n / 7) for n in range(1, 40, 3)]
        cases += [("mod(t, 3)", 3), ("cos(t)^2", math.pi), ("abs(sin(3*t))", math.pi / 3)]
        cases += [(third, 2 * math.pi / 3), ("cos(2*t) + 1e-11*cos(t)", 2 * math.pi)]
        for term, period in cases:
            with self.subTest(term):
                value, _ = solve("period", z={"ddz": f"-(1 + {term})*z"})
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
        ddz = "-1.5*(1 + 4/3*M*sin(t))*dz - (1 + 1.5*(4/3*M*cos(t) + M^2*sin(2*t)))*z"
        job = {"z": {"ddz": ddz}, "grid": {"M": [0, 2.5]}}
        assert_covers(solve("period", **job), [2 * math.pi] * 2, 1e-13, rtol=4e-16)
        value, error = solve("mu", **job)
        assert_covers((value, error + 1e-15), [-0.75, 0.980507391939691], 1e-8, rtol=4e-16)

    def test_the_period_of_a_background_has_an_error(self):
        z = {"ddz": "-(0.25 + cos(y))*z"}
        for angle, useful in (0.5, 1e-12), (2, 1e-11), (3.1, 1e-9), (3.14, 1e-6), (3.14159, 0.1):
            with self.subTest(angle):
                true = 4 * special.ellipkm1(math.cos(angle / 2) ** 2)
                assert_covers(solve("period", y=pendulum(angle), z=z), true, useful, rtol=4e-16)

    def test_a_limit_cycle_is_found_after_its_transient(self):
        y = {"ddy": "(1 - y^2)*dy - y", "start": [2, 0]}
        result = solve("period", y=y, z={"ddz": "-(1 + y)*z", "t": [100]})
        assert_covers(result, 6.6632868593231301897, 1e-9, rtol=4e-16)

    def test_a_false_period_is_refused(self):
        for ddz in (
            FORCED,
            "-(2 + cos(2*t) + sin(t)^3)*z",
            "-(2 + cos(2*t) + exp(-100*(t - 50)^2))*z",
            "-(2 + cos(2*t))*z - step(t - 90)*dz",
        ):
            with (
                self.subTest(ddz),
                self.assertRaisesRegex(hs.JobError, "not periodic with the stated period"),
            ):
                solve("z(100)", z={"ddz": ddz, "start": [1, 0], "t": 100, "period": "pi"})

    def test_a_later_pulse_is_not_lost_when_the_period_is_found(self):
        z = {"ddz": "-(2 + cos(2*t) + exp(-100*(t - 50)^2))*z", "t": 100}
        with self.assertRaisesRegex(hs.JobError, "not periodic with the stated period"):
            solve("z(100) + 0*mu", z=z)

    def test_only_terms_that_an_output_uses_need_the_period(self):
        unforced = solve("mu", z={"ddz": "-(1 + 0.5*cos(2*t))*z", "period": "pi"})
        for force, period in ("cos(t)", "pi"), ("sin(t)", "pi"), ("cos(sqrt(2)*t)", "find"):
            z = {"ddz": f"{force} - (1 + 0.5*cos(2*t))*z", "start": [1, 0], "period": period}
            value, error = solve("mu", z=z)
            assert_covers((value, error + unforced[1]), unforced[0], 1e-8, rtol=4e-16)

    def test_the_mismatch_of_a_rounded_period_is_in_the_error(self):
        for term, rounded in ("cos(2*t)", 3.141593), ("sign(sin(2*t + 1))", 3.1416):
            for output in "mu", "z(100)":
                z = {"ddz": f"-(1.2 + 0.5*{term})*z", "t": 100}
                true, _ = solve(output, z=z | {"period": "pi"}, tolerance=1e-12)
                with self.subTest(term=term, output=output):
                    useful = 1e4 * abs(rounded - math.pi) * (1 + abs(true))
                    assert_covers(
                        solve(output, z=z | {"period": rounded}), true, useful, rtol=4e-16
                    )

    def test_the_period_of_w_repeats_its_formula(self):
        grid = {"q": [0.5], "a": [2]}
        z = {"t": 20}
        true, _ = solve("z(20)", w="sin(mod(t, pi))", z=z, grid=grid, tolerance=1e-13)
        repeated = solve("z(20)", w={"is": "sin(t)", "period": "pi"}, z=z, grid=grid)
        assert_covers(repeated, true, 1e-8, rtol=4e-16)

    def test_a_long_run_uses_the_period_of_its_formulas(self):
        for ddz, period in ("-(k + 0.3*cos(2*t))*z", "pi"), ("sin(t) - (k + cos(2*t))*z", "2*pi"):
            job = {"z": {"ddz": ddz, "start": [1, 0], "t": 1e6}, "grid": {"k": [2, 2.5]}}
            value, error = solve("z(1e6)", **job)
            job["z"]["period"] = period
            true, true_error = solve("z(1e6)", **job, tolerance=1e-12)
            assert_covers((value, error + true_error), true, 1e-6, rtol=4e-16)

    def test_an_unstated_period_costs_no_accuracy_at_a_resonance(self):
        z = {"ddz": "-(a + q*cos(2*t))*z", "start": [1, 0], "t": 600}
        result = solve("z(600)", z=z, grid={"q": [1e-4], "a": [4]}, tolerance=1e-13)
        np.testing.assert_array_less(result[1], 2e-12)
        z["ddz"] += " + sin(t)"
        result = solve("z(600)", z=z, grid={"q": [1e-4], "a": [1]}, tolerance=1e-13)
        np.testing.assert_array_less(result[1], 2e-10)

    def test_an_unstated_period_is_used_where_it_meets_the_tolerance(self):
        z = {"ddz": "-(k + b*cos(2*t))*z", "start": [1, 0], "t": 1000}
        grid = {"k": np.linspace(0, 5, 30).tolist(), "b": np.linspace(0, 1, 30).tolist()}
        job = {"z": z, "grid": grid, "output": {"x": "z(1000)"}}
        unstated = hs.solve(job, threads=1)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            stated = hs.solve(job | {"z": z | {"period": "pi"}}, threads=1)
        limited = stated.status == 4
        self.assertTrue(limited.any())
        np.testing.assert_array_equal(unstated.status, 1)
        np.testing.assert_array_equal(unstated["x"][~limited], stated["x"][~limited])
        np.testing.assert_array_less(
            abs(unstated["x"] - stated["x"])[limited],
            (unstated.error["x"] + stated.error["x"])[limited],
        )

    def test_a_small_grid_uses_an_unstated_period_after_a_few_periods(self):
        job = {"ddz": "-(k + b*cos(2*t))*z", "start": [1, 0], "t": 20, "output": {"x": "z(20)"}}
        grid = {"k": np.linspace(1.5, 3, 30), "b": np.linspace(0.1, 0.4, 30)}
        unstated, stated = (hs.solve(**job, **grid, **more) for more in ({}, {"period": "pi"}))
        np.testing.assert_array_equal(unstated["x"], stated["x"])
        tight = job | grid | {"tolerance": 1e-12}
        self.assertFalse(
            np.array_equal(hs.solve(**tight)["x"], hs.solve(**tight, period="pi")["x"])
        )

    def test_a_series_on_a_small_grid_uses_an_unstated_period(self):
        job = {"ddz": "-c*dz - (k + b*cos(2*t))*z", "start": [1, 0], "output": {"x": "z"}}
        job |= {"t": np.linspace(0, 5000, 2000), "k": np.linspace(1, 3, 7), "c": [0, 0.01]}
        job |= {"b": np.linspace(0.1, 0.4, 6), "threads": 1}
        unstated, stated = hs.solve(**job), hs.solve(**job, period="pi", solver="tile")
        limited = stated.status == 4
        self.assertTrue(limited.any())
        np.testing.assert_array_equal(unstated.status, 1)
        np.testing.assert_array_equal(unstated["x"][~limited], stated["x"][~limited])
        np.testing.assert_array_less(
            abs(unstated["x"] - stated["x"]), unstated.error["x"] + stated.error["x"]
        )

    def test_a_periodic_background_is_integrated_over_one_period(self):
        """No method could follow these spans step by step."""
        time, grid = 10**8, {"q": [0.3], "a": [2.5]}
        job = {"z": {"t": time}, "grid": grid, "tolerance": 1e-4}
        true, error = solve(f"z({time})", w="cos(2*t)", **job)
        rotation = {"system": {"u1": "-2*u2", "u2": "2*u1"}, "start": {"u1": 1, "u2": 0}}
        for y, w in (
            ({"f": "4", "start": [1, 0]}, "y"),
            ({"ddy": "4 - 4*y", "start": [2, 0]}, "y - 1"),
            ({"ddy": "-y", "start": [1, 0]}, "2*y*cos(t) - 1"),
            (rotation, "u1"),
        ):
            with self.subTest(w):
                value, own = solve(f"z({time})", y=y, w=w, **job)
                assert_covers((value, own + error), true, 1e-4, rtol=4e-16)
        lame = {"equations": ["y'' = -y^3", "z'' = -(a + q*y^2)*z"], "t": time, "grid": grid}
        start = {"y": 1, "y'": 0, "z": 1, "z'": 0}
        assert_covers(
            solve(f"z({time})", start=start, tolerance=1e-4, **lame), LAME, 1e-4, rtol=4e-16
        )

    def test_a_background_that_only_seems_periodic_is_followed(self):
        """z' = exp(-integral of the damping), whose mean changes with the background."""
        job = {"w": "0", "z": {"damping": "y^2 - 0.5", "start": [0, 1], "t": 200 * math.pi}}
        job |= {"grid": {"q": [0], "a": [0]}, "tolerance": 1e-5}
        result = solve("dz(200*pi)", y={"ddy": "-y - 1e-12*dy", "start": [1, 0]}, **job)
        assert_covers(result, math.exp(1e-12 * (200 * math.pi) ** 2 / 4), 3e-8, rtol=4e-16)

    def test_frequencies_that_are_commensurate_only_to_machine_precision(self):
        """The double 3.3 is not three times the double 1.1."""
        for harmonic, true, useful in ("3.3", DRIFTED, 1e-3), ("3*1.1", UNDRIFTED, 1e-8):
            for period in {}, {"period": "2*pi/1.1"}:
                with self.subTest(harmonic, **period):
                    ddz = f"-(a + q*(cos(1.1*t) + cos({harmonic}*t + 1)))*z"
                    job = {"z": {"ddz": ddz, "t": 571199, **period}, "output": {"x": "z(571199)"}}
                    job |= {"grid": {"q": [0.363], "a": [0.847]}, "tolerance": 1e-7}
                    chart = hs.solve(job, threads=1)
                    assert_covers((chart["x"], chart.error["x"]), true, useful, rtol=4e-16)
                    self.assertEqual(chart.status.item(), 1)

    def test_a_background_that_starts_late(self):
        for start in 1000.25, 54321:
            y = {"ddy": "-49*y", "start": [1, 0], "t": [start, start + 30]}
            z = {"t": [start]}
            for name, job in {
                "found": {"w": "y"},
                "w.period": {"w": {"is": "y", "period": "2*pi/7"}, "z": z},
                "z.period": {"w": "y", "z": {**z, "period": "2*pi/7"}},
            }.items():
                with self.subTest(name, start=start):
                    grid = {"q": [0, 30], "a": [25]}
                    result = solve("trace", y=y, grid=grid, **{"z": z, **job})
                    true, _ = solve("trace", w="cos(7*t)", z={"t": [0]}, grid=grid)
                    assert_covers(result, true, 1e-8, rtol=4e-16)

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
        job = {"y": pendulum(3), "w": "dy", "z": {"t": 3000}, "grid": {"q": [0.05], "a": [2.3]}}
        true, loose = solve("z(3000)", tolerance=1e-8, **job)
        value, error = solve("z(3000)", tolerance=1e-14, **job)
        assert_covers((value, error + loose), true, 3 * loose, rtol=4e-16)

    def test_the_error_of_a_background_does_not_limit_a_point(self):
        """The long span takes one period. The short one is first tried as a system."""
        grid = {"q": [0.02, 0.05, 0.3], "a": [1.1, 2.3, 3.3]}
        for end in 3000, 100:
            with self.subTest(end):
                job = {"y": pendulum(3), "w": "dy", "z": {"t": end}, "grid": grid}
                chart = hs.solve({**job, "output": {"x": f"z({end})"}, "tolerance": 1e-12})
                self.assertGreater(chart.error["x"].max(), 1e-11)
                np.testing.assert_array_equal(chart.status, 1)

    def test_a_background_that_rotates(self):
        """z = y' = 3 dn(1.5 t). Over the whole span, the error would be 1e-7."""
        job = {
            "y": {"ddy": "-sin(y)", "start": [0, 3]},
            "grid": {"a": np.linspace(0, 1, 600).tolist()},
        }
        ddz = "-2*dz - (1 + a)*z - cos(y)*dy - 2*sin(y) + dy"
        value, error = solve("z(3000)", z={"ddz": ddz, "start": [3, 0], "t": 3000}, **job)
        assert_covers((value[0], error[0]), ROTATED, 2e-9, rtol=4e-16)

    def test_a_weak_torque_spoils_the_period_of_a_rotation(self):
        """z = y' again."""
        y, grid = {"ddy": "1e-12 - sin(y)", "start": [0, 3]}, {"a": np.linspace(0, 1, 600).tolist()}
        true, own = solve(
            "y'(1000)", equations="y'' = " + y["ddy"], start={"y": 0, "y'": 3}, t=1000
        )
        ddz = "-2*dz - (1 + a)*z - cos(y)*dy + 2*(1e-12 - sin(y)) + dy"
        value, error = solve("z(1000)", y=y, z={"ddz": ddz, "start": [3, 0], "t": 1000}, grid=grid)
        assert_covers((value[0], error[0] + own), true, 1e-7, rtol=4e-16)

    def test_a_background_that_begins_before_the_solution(self):
        """y = 2 asin(k sn(t)); on this grid, one period is worth a search."""
        grid = {"q": np.linspace(0.02, 0.1, 40).tolist(), "a": np.linspace(1.1, 1.5, 50).tolist()}
        sn, cn, _, _ = special.ellipj(400, 0.25)
        y = {"ddy": "-sin(y)", "start": [2 * math.asin(0.5 * sn), float(cn)]}
        true, own = solve("z(1000)", y=y, w="dy", z={"t": 1000}, grid=grid)
        y = {"ddy": "-sin(y)", "start": [0, 1]}
        value, error = solve("z(1400)", y=y, w="dy", z={"t": [400, 1400]}, grid=grid)
        assert_covers((value, error + own), true, 2e-9, rtol=4e-16)

    def test_a_late_span_that_is_too_long_uses_the_period(self):
        """y = cn(t), and the equation is Lamé's with the solution cn(t)."""
        job = {"y": {"ddy": "-y^3", "start": [1, 0]}, "w": "y^2", "grid": {"q": [1], "a": [0]}}
        sn, cn, dn, _ = special.ellipj(3000, 0.5)
        job["z"] = {"t": [3000, 12000], "start": [float(cn), float(-sn * dn)]}
        assert_covers(solve("z(12000)", **job), special.ellipj(12000, 0.5)[1], 0.1, rtol=4e-16)

    def test_a_background_that_comes_to_rest(self):
        y = {"ddy": "-0.5*dy - (y - 1)", "start": [0, 0]}
        result = solve("z(100)", y=y, z={"ddz": "-(1 + y^2)*z", "t": 100})
        assert_covers(result, -0.779987994155571689639, 1e-8, rtol=4e-16)

    def test_floquet_outputs_far_from_time_zero(self):
        period = 2 * math.pi / 7
        for start in 1e5, -3e7:
            for w in "cos(7*t)", f"cos(7*(t - {start}))":  # the second needs half a period
                job = {"w": {"is": w, "t": [start, start + 1], "period": "2*pi/7"}}
                z = {"start": [1, 0], "t": [start]}
                with self.subTest(w, start=start):
                    result = solve("trace", **job, z=z, grid=STABLE)
                    assert_covers(result, 2 * math.cos(5 * period), 1e-12, rtol=4e-16)
                    assert_covers(solve("mu", **job, z=z, grid=UNSTABLE), 5, 1e-12, rtol=4e-16)
                    assert_covers(solve("nu", **job, z=z, grid=STABLE), 10 / 7, 1e-12, rtol=4e-16)
                    damped = solve("mu", **job, z={**z, "damping": "1"}, grid=STABLE)
                    assert_covers(damped, -0.5, 1e-12, rtol=4e-16)

    def test_many_periods_far_from_time_zero(self):
        for start in 100, 1e5, -300:
            job = {"z": {"start": [1, 0], "t": [start, start + 300]}, "grid": STABLE}
            job["w"] = {"is": "cos(7*t)"}
            with self.subTest(start):
                assert_covers(solve(f"z({start + 300})", **job), math.cos(1500), 1e-9, rtol=4e-16)

    def test_a_forced_equation_far_from_time_zero(self):
        z = {"ddz": "-(25 + q*cos(7*t))*z + 50", "start": [1, 0], "t": [1e5, 1e5 + 300]}
        result = solve("z(100300)", z={**z, "period": "2*pi/7"}, grid={"q": [0]})
        assert_covers(result, 2 - math.cos(1500), 3e-9, rtol=4e-16)

    def test_a_period_that_is_found_far_from_time_zero(self):
        y = {"ddy": "-49*y", "start": [1, 0], "t": [1000.25, 1030.25]}
        w = {"is": "y", "t": [1000.25, 1003.25], "period": "find"}
        result = solve("trace", y=y, w=w, z={"t": [1000.25]}, grid=STABLE)
        assert_covers(result, 2 * math.cos(10 * math.pi / 7), 1e-10, rtol=4e-16)

    def test_a_time_just_after_the_first_period(self):
        time = math.nextafter(1e5 + 2 * math.pi / 7, math.inf)
        w = {"is": "cos(7*t)", "t": [1e5, 1e5 + 1], "period": "2*pi/7"}
        result = solve(f"z({time!r}) + trace", w=w, z={"start": [1, 0], "t": [1e5]}, grid=STABLE)
        assert_covers(
            result, math.cos(5 * (time - 1e5)) + 2 * math.cos(10 * math.pi / 7), 1e-9, rtol=4e-16
        )


if __name__ == "__main__":
    unittest.main()
