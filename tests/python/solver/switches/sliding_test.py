"""Discontinuities that hold the solution only just, repel it, or make it chatter."""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from true_values import assert_covers

P = np.linspace(0.3, 3, 60)


def solve(equation, start, end, p=P):
    """The second equation keeps the job away from the methods for one second-order equation."""
    job = {"start": start | {"y": 1}, "t": end, "p": p, "output": {"x": "x(end)"}}
    return all_methods.solve([equation, "y' = -y"], **job)


class Reservoirs(unittest.TestCase):
    def test_the_largest_outflow_of_an_empty_tank_is_its_inflow(self):
        job = {"start": {"x": 0}, "t": 20, "p": P + 2, "output": {"peak": "max(p*(x > 0))"}}
        assert_allclose(
            all_methods.solve("x' = 1 + sin(t) - p*(x > 0)", **job)["peak"], 2, rtol=1e-9
        )

    def test_a_tank_with_a_leak_by_the_root_of_its_level(self):
        """The references are from SciPy's DOP853 at rtol 1e-13, restarted at each switch."""
        equation = "x' = p*max(sin(t), 0) - (x > 0)*(0.5 + sqrt(abs(x)))"
        true = {
            "empty": [0.96391170184681, 0.95668873407493, 0.65264347138156, 0.54560171754736],
            "level": [0.01422351685972, 0.01510839999952, 0.03142615366355, 0.09523463374676],
        }
        job = {"start": {"x": 1}, "t": 30, "output": {"empty": "mean(x == 0)", "level": "mean(x)"}}
        for tolerance in 1e-3, 1e-6, 1e-9:
            chart = all_methods.solve(equation, p=[0.3, 0.45, 0.8, 1.2], tolerance=tolerance, **job)
            for name in true:
                with self.subTest(name, tolerance=tolerance):
                    assert_array_less(abs(chart[name] - true[name]), chart.error[name] + 1e-13)
                    assert_array_less(chart.error[name], 1e-8)

    def test_an_empty_reservoir_stays_exactly_empty(self):
        for equation in (
            "x' = -where(x > 0, p, 0)",
            "x' = -0.1*x*(1 + sin(t)) - p*step(x)",
            "x' = 0.2*x*(1 - x/5) - p*(x > 0)",
        ):
            with self.subTest(equation):
                chart = solve(equation, {"x": 4}, 100)
                assert_array_equal(chart["x"], 0)
                assert_array_less(chart.error["x"], 1e-8)

    def test_a_full_reservoir_stays_exactly_full(self):
        chart = solve("x' = 0.01*x*(x - 7.3) + p*(x < 7.3)", {"x": 0}, 100)
        assert_array_equal(chart["x"], 7.3)
        assert_array_equal(chart.status, 1)

    def test_torricellis_tank_needs_a_guard_to_run_empty(self):
        chart = solve("x' = -p*sqrt(max(x, 0))", {"x": 1}, 2)
        assert_array_less(abs(chart["x"] - np.maximum(1 - P, 0) ** 2), chart.error["x"])
        assert_array_less(chart.error["x"], 1e-8)
        with self.assertWarnsRegex(hs.PointsWarning, "leave the domain"):
            assert_array_equal(np.isnan(solve("x' = -p*sqrt(x)", {"x": 1}, 2)["x"]), P > 1)

    def test_a_varying_inflow(self):
        """The content is the net inflow since that was least (Skorokhod's reflection)."""
        t = np.linspace(0, 40, 200_001)
        middle = (t[1:] + t[:-1]) / 2
        for inflow, values in (
            ("2*max(sin(t), 0)", 2 * np.maximum(np.sin(middle), 0)),
            ("(t > 20)*(t - 20)/5", np.maximum(middle - 20, 0) / 5),
            ("3*exp(-(t - 30)^2)", 3 * np.exp(-((middle - 30) ** 2))),
        ):
            total = 3 + np.append(0, np.cumsum(values)) * t[1]
            true = np.array([(total - p * t)[-1] - min((total - p * t).min(), 0) for p in P])
            for equation, first, last in (
                (f"x' = {inflow} - p*(x > 0)", 3, true),
                (f"x' = p*(x < 5) - {inflow}", 2, 5 - true),
                (f"x' = where(x > 0, {inflow} - p, max({inflow} - p, 0))", 3, true),
            ):
                with self.subTest(equation):
                    chart = solve(equation, {"x": first}, 40)
                    assert_allclose(chart["x"], last, rtol=0, atol=1e-7)
                    assert_array_less(chart.error["x"], 1e-8)

    def test_an_inflow_that_touches_a_limit(self):
        for inflow in "sin(t/2)^4", "0.1*(1 + sin(t))", "p*sin(t)^2":
            for valve in "(x > 0)", "(x >= 0)":
                with self.subTest(inflow=inflow, valve=valve):
                    chart = solve(f"x' = {inflow} - p*{valve}", {"x": 1}, 30, P + 1)
                    assert_array_less(abs(chart["x"]), 1e-13)
                    assert_array_less(chart.error["x"], 1e-10)


class Staircases(unittest.TestCase):
    def test_a_held_velocity_is_exactly_on_the_level_of_a_floor(self):
        """The mass moves until t = p, rests, and breaks away at t = 8."""
        for side, staircase in (1, "ceil(x'/4)"), (-1, "-floor(x'/4)"), (1, "ceil(tanh(x'))"):
            with self.subTest(staircase):
                job = {"start": {"x": 0, "x'": "s*p"}, "t": 10, "p": P, "s": side}
                equation = "x'' = s*max(t - 7, 0) - sign(x')"
                chart = all_methods.solve(equation, output={"F": f"mean({staircase})"}, **job)
                assert_array_less(abs(chart["F"] - (P + 2) / 10), chart.error["F"] + 1e-16)
                assert_array_less(chart.error["F"], 1e-6)


class Relays(unittest.TestCase):
    def test_friction_backward_in_time(self):
        for equation, end in ("x'' = -x - p*sign(x')", 30), ("x'' = -x + p*sign(x')", -30):
            chart = solve(equation, {"x": 1, "x'": 0}, [0, end], [0.3, 0.6, 2])
            assert_allclose(chart["x"], [-0.2, 0.2, 1], rtol=1e-12)

    def test_a_force_that_just_reaches_the_friction_limit(self):
        chart = solve("x'' = -x - 0.5*sign(x') + 0.5*sin(p*t)", {"x": 0, "x'": 0}, 30)
        assert_array_less(abs(chart["x"]) + chart.error["x"], 1e-13)

    def test_a_force_that_barely_exceeds_the_friction_limit(self):
        p = 1 + np.array([1e-14, 1e-13, 1e-11])
        chart = solve("x'' = p - sign(x')", {"x": 0, "x'": 0}, 1000, p)
        assert_allclose(chart["x"], (p - 1) * 1000**2 / 2)

    def test_a_stiff_pawl_hides_no_slip(self):
        """Each of five short slips advances x by 4.5 (p - 1)^2, whatever the holding force."""
        p = 1 + np.geomspace(1e-9, 1e-3, 20)
        true = 22.5 * (p - 1) ** 2
        for force in 3, 1e6, 1e9, 1e12:
            with self.subTest(force), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                chart = solve(f"x'' = p*sin(t) - 1 + {force}*(x' < 0)", {"x": 0, "x'": 0}, 30, p)
                assert_covers(chart, true, name="x", rtol=0.002)

    def test_the_time_of_breakaway(self):
        job = {"start": {"x": 0, "x'": 0}, "t": 3, "output": {"s": "first(x' > 0)"}}
        chart = all_methods.solve("x'' = -x + p*sin(t) - 0.25*sign(x')", p=P, **job)
        assert_array_less(abs(chart["s"] - np.arcsin(0.25 / P)), chart.error["s"])
        assert_array_less(chart.error["s"], 1e-12)

    def test_a_mass_that_grazes_the_speed_of_a_belt(self):
        job = {"start": {"x": 0, "x'": 0.5}, "t": 60, "output": {"x": "x(60)", "v": "max(x')"}}
        chart = all_methods.solve("x'' = -x - p*sign(x' - 0.5)", p=P, tolerance=1e-11, **job)
        assert_allclose(chart["x"], P + np.sin(60 - 2 * P) / 2, rtol=0, atol=1e-10)
        assert_array_less(chart.error["v"], 1e-4)

    def test_a_saturation_on_the_sliding_surface(self):
        """A PI controller stops integrating at the value where its output saturates."""
        job = {"let": {"r": "p*sin(t/3)", "u": "x + 2*(r - y)"}, "start": {"x": 0, "y": 0}, "t": 30}
        job |= {"output": {"mean": "mean(x)", "max": "max(x)"}, "p": np.linspace(1, 2, 60)}
        equations = ["y' = -y + min(max(u, -1), 1)", "x' = (r - y)*(abs(u) < 1)"]
        chart, tight = (all_methods.solve(equations, tolerance=x, **job) for x in (1e-6, 1e-12))
        for name in job["output"]:
            assert_array_less(chart.error[name], 1e-6)
            assert_array_less(abs(chart[name] - tight[name]), chart.error[name] + tight.error[name])

    def test_a_narrow_peak_of_static_friction(self):
        """The result converges as the peak narrows."""
        equation = "x'' = p*sin(t) - (0.5 + 0.5*exp(-abs(x')/{}))*sign(x')"
        p, start = np.linspace(1.01, 1.5, 50), {"x": 0, "x'": 0}
        wide, narrow = (solve(equation.format(width), start, 30, p) for width in (1e-6, 1e-7))
        assert_array_less([wide.error["x"], narrow.error["x"]], 1e-6)
        assert_allclose(wide["x"], narrow["x"], atol=0.05)

    def test_a_stopped_mass_does_not_creep(self):
        chart = solve("x'' = -7*p*sign(x')", {"x": 0, "x'": 1}, 1e12)
        assert_allclose(chart["x"], 1 / (14 * P), rtol=1e-13)
        assert_array_less(chart.error["x"], 1e-12)

    def test_an_escapement_does_not_hold_a_mass_at_rest(self):
        """The spring starts the motion, because sign(0) is 0."""
        for first in 0.1, -0.1:
            true = np.sign(first) * ((P + 0.1) * np.cos(3) - P)
            chart = solve("x'' = -x + p*sign(x')", {"x": first, "x'": 0}, 3)
            assert_allclose(chart["x"], true, rtol=1e-10)

    def test_time_optimal_control(self):
        equation, start = "x'' = -p*sign(x + x'*abs(x')/(2*p))", {"x": 1, "x'": 0}
        arrival = 2 / np.sqrt(P)
        assert_allclose(solve(equation, start, "1.8/sqrt(p)")["x"], P * (0.1 * arrival) ** 2 / 2)
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            assert_array_equal(solve(equation, start, 30).status, 2)
        self.assertIn("chattering", str(caught[0].message))

    def test_too_many_sticking_bodies(self):
        equations = [f"v{k}' = -sign(v{k})" for k in range(17)]
        start = {f"v{k}": 1 + k / 20 for k in range(17)}
        with self.assertWarnsRegex(hs.PointsWarning, "only 16 discontinuities"):
            all_methods.solve(
                equations, start=start, t=3, output="+".join(f"{v}(3)" for v in start)
            )


class Releases(unittest.TestCase):
    def test_a_mass_that_falls_behind_its_belt_does_not_overtake_it_first(self):
        equation = "x'' = -x - p*sign(x' - 0.3) + 0.5*cos(1.3*t)"
        job = {"start": {"x": 0, "x'": 0}, "t": 40, "p": np.linspace(0.8, 1.5, 40)}
        output = "count(ceil((x' - 0.3)/99) > 0.5)"
        for tolerance in 1e-4, 1e-10:
            with self.subTest(tolerance=tolerance):
                chart = all_methods.solve(equation, output=output, tolerance=tolerance, **job)
                assert_array_equal([chart["F"], chart.error["F"]], 0)


if __name__ == "__main__":
    unittest.main()
