"""Several discontinuities that act at the same time."""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from true_values import assert_covers

P = np.linspace(0.2, 3, 30)
REST = {"x": 0, "x'": 0}
OUTPUT = {"x": "x(end)", "peak": "max(abs(x''))", "rest": "mean(x' == 0)", "on": "count(x'' > 0.1)"}


class Contacts(unittest.TestCase):
    def test_bodies_that_stick_together_move_as_one(self):
        job = {"t": 20, "p": P, "output": OUTPUT}
        whole = all_methods.solve("2*x'' = p*sin(t) - x - 0.5*sign(x')", start=REST, **job)
        for on_x, on_y in (0.5, 0), (0, 0.5), (0.3, 0.2), (0.1, 0.4):
            equations = [
                f"x'' = p*sin(t) - x - {on_x}*sign(x') - 9*sign(x' - y')",
                f"y'' = 9*sign(x' - y') - {on_y}*sign(y')",
            ]
            output = OUTPUT | ({} if on_x else {"rest": "mean(y' == 0)"})
            parts = all_methods.solve(
                equations, start=REST | {"y": 0, "y'": 0}, **job | {"output": output}
            )
            for name in output:
                with self.subTest(name, on_x=on_x):
                    assert_array_less(parts.error[name], 1e-7)
                    bound = parts.error[name] + whole.error[name] + 1e-15
                    assert_array_less(abs(parts[name] - whole[name]), bound)

    def test_bodies_that_stick_together_on_a_moving_base(self):
        job = {"t": 20, "p": P, "output": {"x": "x(end)", "peak": "max(abs(x''))"}}
        for base in "0.2*p", "0.1*p*t", "p*cos(t)":
            whole = all_methods.solve(f"2*x'' = -x - 0.5*sign(x' - {base})", start=REST, **job)
            equations = [
                f"x'' = -x - 0.3*sign(x' - {base}) - 99*sign(x' - y')",
                f"y'' = 99*sign(x' - y') - 0.2*sign(y' - {base})",
            ]
            parts = all_methods.solve(equations, start=REST | {"y": 0, "y'": 0}, **job)
            for name in job["output"]:
                with self.subTest(name, base=base):
                    assert_array_less(parts.error[name], 1e-7)
                    bound = parts.error[name] + whole.error[name] + 1e-15
                    assert_array_less(abs(parts[name] - whole[name]), bound)

    def test_a_gear_that_cannot_stick_to_a_moving_base(self):
        """All three contacts are at rest together only where the base is."""
        equations = [
            "x'' = 0.5*cos(2*t) - x - p/4*sign(x' - 2*y') - 0.25*sign(x' - p*sin(t))",
            "y'' = -y + p/2*sign(x' - 2*y') - 0.5*sign(y' - p*sin(t))",
        ]
        job = {"start": REST | {"y": 0, "y'": 0}, "t": 12, "p": P, "output": {"x": "x(end)"}}
        loose, tight = (all_methods.solve(equations, tolerance=x, **job) for x in (1e-5, 1e-11))
        assert_array_less(tight.error["x"], 1e-9)
        assert_array_less(abs(loose["x"] - tight["x"]), loose.error["x"] + tight.error["x"])

    def test_nearly_parallel_surfaces_leave_other_variables_alone(self):
        equations = ["x' = sin(t) - p*sign(x) - 0.6*sign(x - 1e-7*y)", "y' = cos(t)"]
        p = np.linspace(0.05, 1.55, 8)[1:3]
        job = {"start": {"x": 1, "y": 0}, "t": 10, "p": p, "output": {"y": "y(10)"}}
        assert_allclose(all_methods.solve(equations, **job)["y"], np.sin(10), rtol=1e-8)

    def test_a_kick_ends_redundant_contacts(self):
        """A kick after a long rest gives the motion that starts from the kicked state."""
        equations = [
            "x'' = p*sin(t)/10 - 0.1*sign(x') - 0.4*sign(x' - y')",
            "y'' = 0.4*sign(x' - y') - 0.3*sign(y')",
        ]
        job = {"p": P, "output": {"x": "x(end)", "y": "y(end)"}}
        start = REST | {"y": 0, "y'": 0}
        kick = {"kick": {"when": "t > 2", "set": {"x'": "x' + 0.5"}}}
        kicked = all_methods.solve(equations, start=start, t=6, events=kick, **job)
        started = all_methods.solve(equations, start=start | {"x'": 0.5}, t=[2, 6], **job)
        for name in job["output"]:
            assert_allclose(kicked[name], started[name], atol=1e-9)

    def test_a_contact_without_friction(self):
        first = "x'' = -k*x - 0.4*sign(x' - 0.1) - 0.4*sign(x' - y')"
        second = "y'' = -k*y + 0.4*sign(x' - y')"
        job = {"start": REST | {"y": 0, "y'": 0}, "t": 20, "k": P, "output": {"x": "x(end)"}}
        swept = all_methods.solve([first, second + " - p*sign(y' - 0.1)"], p=[0, 0.2], **job)
        assert_allclose(swept["x"][0], all_methods.solve([first, second], **job)["x"], atol=1e-9)

    def test_the_lyapunov_exponent_on_two_surfaces(self):
        equations = ["x' = -2*sign(x - sin(t))", "y' = -3*sign(y - x)", "z' = -(p + y^2)*z"]
        job = {"start": {"x": 1, "y": 0, "z": 1}, "t": "40*pi", "p": P}
        chart = all_methods.solve(equations, output={"exponent": "lyapunov(t > 2*pi)"}, **job)
        assert_allclose(chart["exponent"], -(P + 0.5), atol=0.01)

    def test_three_contacts_of_two_bodies(self):
        """The references are from Moreau's time stepping with 400,000 steps."""
        equations = [
            "0.5*x'' = p*sin(t) - 0.2*x + 0.2*y - 0.88*sign(x') - 0.87*sign(x' - y')",
            "0.5*y'' = 0.2*x - 0.46*y + 0.87*sign(x' - y') - 0.83*sign(y')",
        ]
        job = {"start": REST | {"y": 0, "y'": 0}, "t": 20, "output": {"x": "x(20)", "y": "y(20)"}}
        chart = all_methods.solve(equations, p=25.5 / 11, **job)
        assert_allclose([chart["x"], chart["y"]], [-0.820607, -0.032708], atol=1e-4)
        assert_array_less([chart.error["x"], chart.error["y"]], 1e-9)

    def test_blocks_that_break_away_together(self):
        """By symmetry, opposite blocks of the ring move oppositely, so half of it suffices."""

        def solve_ring(x, count):
            equations = [
                f"x{i}'' = p*sin(t + {i}*pi/4) + {x[i - 1]} + {x[(i + 1) % 8]} - 2*x{i}"
                f" - 0.1*sign(x{i}')"
                for i in range(count)
            ]
            start = {name + prime: 0 for name in x[:count] for prime in ("", "'")}
            return all_methods.solve(equations, start=start, t=10, p=P, output={"x": "x0(end)"})

        x = [f"x{i}" for i in range(8)]
        whole, half = solve_ring(x, 8), solve_ring(x[:4] + [f"(-{name})" for name in x[:4]], 4)
        assert_array_less([whole.error["x"], half.error["x"]], 1e-8)
        assert_array_less(abs(whole["x"] - half["x"]), whole.error["x"] + half.error["x"])

    def test_a_mass_that_is_held_from_the_start_never_accelerates(self):
        output = {"peak": "max(abs(x''))"}
        chart = all_methods.solve("x'' = p - 4*sign(x')", start=REST, t=1, p=P, output=output)
        assert_array_equal(chart["peak"], 0)


class DiodeBridge(unittest.TestCase):
    """The currents of all phases are variables, although their sum is 0."""

    def solve_bridge(self, phases, resistance, drop, **job):
        star = " + ".join(f"sign({x})" for x in phases)
        equations = [
            f"{x}' = cos(t - 2*pi*{i}/{len(phases)}) - {resistance}*{x}"
            f" - V*(sign({x}) - ({star})/{len(phases)})"
            for i, x in enumerate(phases)
        ]
        start = dict.fromkeys(phases, 0)
        return all_methods.solve(
            equations, start=start, t=20, V=drop, output={"peak": "max(x)"}, **job
        )

    def test_separate_pulses(self):
        """Two phases conduct at a time, with x' = a cos(t - t0) - V."""
        a, drop = np.sqrt(3) / 2, np.linspace(0.83, 0.9, 200)
        angle = np.arccos(np.minimum(drop / a, 1))
        peak = 2 * (a * np.sin(angle) - drop * angle)
        for tolerance in 1e-4, 1e-10:
            chart = self.solve_bridge("xyz", 0, drop, tolerance=tolerance)
            assert_array_less(chart.error["peak"], 10 * tolerance)
            assert_array_less(abs(chart["peak"] - peak), chart.error["peak"] + 1e-15)

    def test_four_phases_act_as_two_pairs(self):
        drop = np.linspace(0.9, 0.99, 200)
        chart = self.solve_bridge("xyzu", 2, drop)
        job = {"start": {"x": 0}, "t": 20, "V": drop, "output": {"peak": "max(x)"}}
        pair = all_methods.solve("x' = cos(t) - 2*x - V*sign(x)", **job)
        assert_allclose(chart["peak"], pair["peak"], atol=1e-9)


class EventsOnSurfaces(unittest.TestCase):
    """The references have thresholds, which give the same truth values at rest."""

    def solve_with(self, event, output, tolerance):
        job = {"start": {"x": 0, "x'": 1.5}, "t": 30, "p": P, "output": {"F": output}}
        equation = "x'' = p*sin(1.7*t) - x - 0.8*sign(x')"
        return all_methods.solve(equation, events={"turn": event}, tolerance=tolerance, **job)

    def test_a_count_is_right_or_undecided(self):
        for relation, level in ("<", -1e-9), ("<=", 1e-9), (">", 1e-9), (">=", -1e-9):
            event = {"when": f"x' {relation} 0", "set": {"x": "x"}}
            shifted = event | {"when": f"x' {relation} {level}"}
            exact = self.solve_with(shifted, "count(turn)", 1e-13)["F"]
            for tolerance in 1e-4, 1e-7, 1e-10:
                with self.subTest(relation, tolerance=tolerance), warnings.catch_warnings():
                    warnings.simplefilter("ignore", hs.PointsWarning)
                    chart = self.solve_with(event, "count(turn)", tolerance)
                    assert_array_less(abs(chart["F"] - exact), chart.error["F"] + 0.5)
                    self.assertGreater(np.isfinite(chart.error["F"]).sum(), len(P) / 2)

    def test_a_stop_at_rest(self):
        exact = self.solve_with({"when": "x' < 1e-10", "stop": True}, "end", 1e-13)["F"]
        for tolerance in 1e-4, 1e-7, 1e-10, 1e-13:
            chart = self.solve_with({"when": "x' <= 0", "stop": True}, "end", tolerance)
            assert_array_less(chart.error["F"], 1e-3)
            assert_array_less(abs(chart["F"] - exact), chart.error["F"] + 1e-8)

    def test_a_stop_at_breakaway(self):
        job = {"start": REST, "t": 9, "p": P, "output": {"F": "end"}}
        events = {"slip": {"when": "x' > 0", "stop": True}}
        chart = all_methods.solve("x'' = p*t - sign(x')", events=events, **job)
        assert_allclose(chart["F"], 1 / P, rtol=1e-7)
        assert_array_less(chart.error["F"], 1e-5)


class Switches(unittest.TestCase):
    def test_complementary_square_waves_have_a_constant_sum(self):
        output = {"max": "max(x')", "min": "min(x')", "peaks": "count(x' > 1.5*p)"}
        for waves in "(mod(t, 2) < 1) + (sin(pi*t) < 0)", "(t < p) + (2*t >= 2*p)":
            with self.subTest(waves):
                chart = all_methods.solve(
                    f"x' = p*({waves})", start={"x": 0}, t=19.5, p=P, output=output
                )
                assert_allclose([chart["max"], chart["min"]], [P, P], rtol=1e-14)
                assert_array_less([chart.error["max"], chart.error["min"]], 1e-13)
                assert_array_equal(chart["peaks"], 0)

    def test_a_mass_that_stops_when_its_force_reverses(self):
        """Every half period adds 2 (p - 1) to the amplitude, which starts from p - 1."""
        p = np.linspace(1.05, 2, 20)
        output = {"peak": "max(abs(x''))"}
        chart = all_methods.solve(
            "x'' = p*sign(sin(t)) - sign(x') - x", start=REST, t=20, p=p, output=output
        )
        assert_allclose(chart["peak"], 13 * (p - 1), rtol=1e-9)

    def test_a_narrow_band_is_seen_or_within_the_error(self):
        for width in 1e-6, 1e-9, 1e-12:
            output = {"band": f"max((x > 3)*(x < 3 + {width}))"}
            job = {"start": {"x": 0}, "t": 5, "p": P / 3, "output": output, "tolerance": 1e-3}
            chart = all_methods.solve("x' = p*sin(x) + 2", **job)
            assert_covers(chart, 1, name="band", slack=1e-15)


class LongLists(unittest.TestCase):
    TIMES = np.round(np.cumsum(np.arange(40) % 3 + 0.1) - 0.1, 1)

    def test_each_listed_time_has_its_dose(self):
        for times in self.TIMES, self.TIMES[::-1], np.sort(np.r_[self.TIMES, self.TIMES[20]]):
            for amount in "1", "where(t < 20, 1, 2)":
                doses = np.where(times < 20, 1, 1 if amount == "1" else 2)
                events = {
                    "dose": {"at": list(times), "set": {"x": f"x + {amount}"}},
                    "late": {"when": "t > 44 and x > 0"},
                }
                output = {"F": "x(50)", "doses": "count(dose)", "later": "count(late)"}
                chart = all_methods.solve(
                    "x' = -p*x/10", start={"x": 0}, t=50, p=P, events=events, output=output
                )
                assert_covers(chart, np.exp(np.outer(P / 10, times - 50)) @ doses, slack=1e-14)
                assert_array_equal(chart["doses"], times.size)
                assert_array_equal(chart["later"], 1)

    def test_events_with_the_same_list_fire_together(self):
        for factor in "0.5", "where(t < 20, 0.5, 0.25)", "1/(1 + t)":
            events = {
                "add": {"at": list(self.TIMES), "set": {"x": "x + p"}},
                "scale": {"at": list(self.TIMES), "set": {"x": f"x*{factor}"}},
            }
            job = {"start": {"x": 0}, "t": 50, "p": P, "events": events}
            chart = hs.solve("x' = -x", **job, output={"F": "x(last(scale)) - x(last(add))"})
            assert_array_equal(chart["F"], 0)


if __name__ == "__main__":
    unittest.main()
