"""Damped, periodically driven systems over so many periods that only skipping the repetitions of
their limit cycles can solve them; and systems whose periods must not be skipped."""

import math
import unittest

import all_methods
import numpy as np
from true_values import assert_all_done, assert_covers

LONG = 1e8  # far more steps than a point may take
OMEGA = np.linspace(0.6, 2.4, 12)
REST = {"x": 0, "x'": 0}
LINEAR = "x'' + 0.3*x' + x = cos(p*t)"
RESPONSE = 1 / (1 - OMEGA**2 + 0.3j * OMEGA)


def solve(equations, output, p=OMEGA, **job):
    job = {
        "equations": equations,
        "start": REST,
        "t": LONG,
        "tolerance": 1e-4,
        "grid": {"p": p},
    } | job
    return all_methods.solve_quietly(job | {"output": output})


def steady(t, response=RESPONSE):
    """The linear oscillator's steady state; the phase needs more digits than a double has."""
    phase = OMEGA.astype(np.longdouble) * t
    return (response.real * np.cos(phase) - response.imag * np.sin(phase)).astype(float)


class LimitCycles(unittest.TestCase):
    def check_output(self, chart, name, true, useful):
        assert_all_done(chart, true, useful, name=name, slack=1e-14, rtol=1e-14)

    def test_values_and_sparse_series(self):
        times = np.array([0, 1000.5, 123456.7, 3e6, LONG])
        chart = solve(LINEAR, {"series": "x"}, t=times)
        true = np.stack([steady(t) * (t > 0) for t in times], axis=1)
        self.check_output(chart, "series", true, 1e-4)

    def test_errors_of_a_few_roundings(self):
        p = np.linspace(2.5, 4.5, 60)
        equation, keys = "x'' + p*x' + 3*x = abs(x) + cos(t)", {"p": p, "tolerance": 1e-9}
        early = solve(equation, "x(end)", t="40*pi + 1", **keys)
        chart = solve(equation, "x(end)", t="2e7*pi + 1", max_steps=20000, **keys)
        assert_covers(chart, early["F"], 1e-6, slack=1e-11)

    def test_reductions(self):
        amplitude = abs(RESPONSE)
        chart = solve(
            LINEAR,
            {"top": "max(x, t > 500)", "power": "mean(x^2, t > 500)", "never": "first(x > 9)"},
        )
        self.check_output(chart, "top", amplitude, 1e-4)
        ripple = (steady(2 * LONG, RESPONSE**2 / 1j) - steady(1000, RESPONSE**2 / 1j)) / (4 * OMEGA)
        self.check_output(chart, "power", amplitude**2 / 2 + ripple / (LONG - 500), 1e-8)
        self.assertTrue(np.isnan(chart["never"]).all() and (chart.error["never"] == 0).all())

    def test_crossings(self):
        chart = solve(
            LINEAR,
            {
                "n": "count(x = 0, t > 500)",
                "latest": "last(x = 0)",
                "tops": "section(x, x' < 0, 5)",
            },
        )
        first, final = (
            np.floor((OMEGA * t + np.angle(RESPONSE)) / np.pi - 0.5) for t in (500, LONG)
        )
        self.check_output(chart, "n", final - first, 0.5)
        self.check_output(
            chart, "latest", ((final + 0.5) * np.pi - np.angle(RESPONSE)) / OMEGA, 1e-3
        )
        self.check_output(chart, "tops", abs(RESPONSE)[:, None], 1e-4)

    def test_a_section_keeps_its_phase(self):
        # The section samples twice in each cycle, so its signs alternate.
        equations = ["x' = cos(2*p*t) - x", "y' = sin(p*t) - y"]
        for periods in 20_000_000, 20_000_001:
            chart = solve(
                equations,
                {"S": "section(y, pi/p, 7)"},
                start={"x": 0, "y": 0},
                t=f"{periods}*pi/p",
            )
            signs = (-1) ** np.arange(periods - 6, periods + 1)
            self.check_output(chart, "S", np.outer(-OMEGA / (1 + OMEGA**2), signs), 1e-4)

    def test_a_rotation_is_locked_to_the_drive(self):
        # x = p t + 1 is a stable solution, for any p.
        chart = solve(
            "x' = p + sin(p*t + 1 - x)",
            {
                "angle": f"x({LONG})",
                "wave": "mean(sin(x)^2, t > 100)",
                "late": f"max(x, t > {LONG - 9})",
            },
            start={"x": 0},
        )
        self.check_output(chart, "angle", OMEGA * LONG + 1, 1e-4)
        self.check_output(chart, "late", OMEGA * LONG + 1, 1e-4)
        np.testing.assert_allclose(chart["wave"], 0.5, rtol=1e-8)

    def test_a_square_wave_backward_in_time(self):
        chart = solve(
            "x' = x + sign(sin(p*t))", {"top": "max(x, t < -100)"}, start={"x": 0}, t=[0, -LONG]
        )
        self.check_output(chart, "top", np.tanh(np.pi / (2 * OMEGA)), 1e-4)

    def test_impacts(self):
        # A ball on a vibrating table, which it hits once in each period.
        chart = solve(
            "x'' = -1",
            {"n": "count(hit)", "speed": "section(x', hit, 3)"},
            p=np.linspace(0.36, 0.42, 9),
            start={"x": 0.1, "x'": math.pi},
            t=2e7 * math.pi + 3,
            events={"hit": {"when": "x < p*sin(t)", "set": {"x'": "1.8*p*cos(t) - 0.8*x'"}}},
        )
        self.check_output(chart, "n", 1e7, 0.5)
        self.check_output(chart, "speed", -math.pi, 1e-4)

    def test_a_condition_with_a_switch_does_not_fire_at_a_skip(self):
        chart = solve(
            "x' = -p*x",
            {"n": "count(dose)", "X": "x(end)"},
            start={"x": 0},
            t=1000.25,
            events={"dose": {"when": "mod(t, 1) < 0.5", "set": {"x": "x + 1"}}},
        )
        self.check_output(chart, "n", 1000, 0.5)
        self.check_output(chart, "X", np.exp(-OMEGA / 4) / (1 - np.exp(-OMEGA)), 1e-8)

    def test_lyapunov_exponents(self):
        # Complex and real multipliers, alone and beside another output.
        damping = np.array([0.1, 0.3, 1, 2.5, 4])
        exponent = (-damping / 2 + np.sqrt(damping**2 / 4 - 1 + 0j)).real
        for others in {}, {"top": "max(x)"}:
            chart = solve("x'' + p*x' + x = cos(1.7*t)", {"L": "lyapunov"} | others, p=damping)
            self.check_output(chart, "L", exponent, 1e-3 * abs(exponent))

    def test_the_lyapunov_exponent_near_critical_damping(self):
        # A perturbation decays as t exp(-t), so its direction converges long before its rate.
        damping = 2 + np.array([-1e-7, 0, 1e-9, 1e-7])
        exponent = (-damping / 2 + np.sqrt(damping**2 / 4 - 1 + 0j)).real
        for end, output in (3e4, "lyapunov"), (1000, "lyapunov(t > 500)"):
            chart = solve("x'' + p*x' + x + 1e-30*x^3 = cos(t)", {"L": output}, p=damping, t=end)
            self.check_output(chart, "L", exponent, 1e-2)

    def test_a_loose_tolerance_skips_too(self):
        job = {"equations": "z'' + 0.3*z' + z + z^3 = cos(p*t)", "start": {"z": 0, "z'": 0}}
        job |= {"t": LONG}
        chart = all_methods.solve(
            job | {"grid": {"p": OMEGA}, "tolerance": 1e-4, "output": {"F": "max(z, t > 900)"}}
        )
        short = solve(
            "x'' + 0.3*x' + x + x^3 = cos(p*t)", {"F": "max(x, t > 150)"}, t=165, tolerance=1e-12
        )
        np.testing.assert_allclose(chart["F"], short["F"], rtol=1e-5)

    def test_the_bits_do_not_depend_on_other_points(self):
        output = {"S": "section(x', 3*pi, 8)", "M": "mean(x')", "L": "lyapunov"}
        equation, p = "x'' + 0.5*x' + sin(x) = p*sin(2/3*t)", np.linspace(1, 1.5, 40)
        wide, narrow = (solve(equation, output, p=values, t=2000) for values in (p, p[::7]))
        for name in output:
            np.testing.assert_array_equal(wide[name][::7], narrow[name])
            np.testing.assert_array_equal(wide.error[name][::7], narrow.error[name])

    def test_chaotic_values_do_not_depend_on_other_points(self):
        equation, p = "x'' + 0.5*x' + sin(x) = p*cos(2/3*t)", np.linspace(1.1, 1.25, 40)
        wide, *pairs = (
            solve(equation, {"X": "x(3000)"}, p=values, t=3000, tolerance=1e-6)["X"]
            for values in (p, *p.reshape(-1, 2))
        )
        np.testing.assert_array_equal(wide, np.concatenate(pairs))

    # In the following, the state repeats within its error for many periods, but does not for ever.

    def test_a_slow_drift_is_followed(self):
        chart = solve(
            ["x' = cos(p*t) - x", "y' = 1e-15"], {"Y": "y(2e4)"}, start={"x": 0, "y": 1}, t=2e4
        )
        self.check_output(chart, "Y", 1 + 2e-11, 1e-11)

    def test_an_unstable_cycle_is_left(self):
        # x - y grows from below the rounding errors of x and y.
        chart = solve(
            ["x' = cos(p*t) - x + 0.505*(x - y)", "y' = cos(p*t) - y + 0.505*(y - x)"],
            {"D": "x(2000) - y(2000)", "L": "lyapunov(t > 500)"},
            start={"x": 2.0**-50, "y": 0},
            t=2000,
        )
        self.assertTrue((abs(chart["D"] - 2.0**-50 * math.exp(20)) <= chart.error["D"]).all())
        np.testing.assert_allclose(chart["L"], 0.01, rtol=1e-3)

    def test_outputs_without_the_period_see_every_step(self):
        chart = solve(
            "x' = cos(p*t) - x",
            {"ramp": "max(x + 1e-3*t)", "gate": "mean(step(t - 1500)*x^2)", "n": "count(tick)"},
            start={"x": 0},
            t="1000*pi/p",
            events={"tick": {"when": "x > 0.1"}},
        )
        span = 1000 * np.pi / OMEGA
        np.testing.assert_array_less(1e-3 * (span - 11) + 1 / np.hypot(1, OMEGA), chart["ramp"])
        gate = np.maximum(span - 1500, 0) / span / (2 + 2 * OMEGA**2)
        np.testing.assert_allclose(chart["gate"], gate, atol=2e-4)
        np.testing.assert_allclose(chart["n"], 500, atol=1)


class Schedules(unittest.TestCase):
    """Each event adds 1 to a decaying x. A point may take far fewer steps than it has events."""

    def check(self, schedules, times, t=(0, 4e4 + 0.3)):
        events = {f"e{k}": x | {"set": {"x": "x + 1"}} for k, x in enumerate(schedules)}
        equation = f"x' = {np.sign(t[0] - t[1])}*p*x"
        keys = {"start": {"x": 0}, "t": list(t), "events": events, "max_steps": 5000}
        chart = solve(equation, {"F": "x(end)", "A": "integral(x)"}, tolerance=1e-6, **keys)
        left = np.exp(-np.outer(OMEGA, abs(t[1] - np.array(times, float)))).sum(axis=1)
        assert_all_done(chart, left, 1e-5, slack=1e-300, rtol=1e-11)
        assert_covers((abs(chart["A"]), chart.error["A"]), (len(times) - left) / OMEGA, rtol=1e-13)

    def test_with_and_without_the_initial_time(self):
        self.check([{"every": 2, "from": 0}], range(0, 40001, 2))
        self.check([{"every": 2}], range(2, 40001, 2))

    def test_a_late_beginning_and_an_early_end(self):
        self.check([{"every": 2, "from": 9001, "count": 15499}], range(9001, 39999, 2))
        self.check([{"every": 2, "count": 19998}], range(2, 39997, 2))

    def test_single_times_between_the_cycles(self):
        extra = [101.5, 20000, 39996.5]
        self.check([{"every": 2}, {"at": extra}], [*range(2, 40001, 2), *extra])

    def test_one_schedule_follows_another(self):
        schedules = [{"every": 2, "count": 9000}, {"every": 4, "from": 18001}]
        self.check(schedules, [*range(2, 18001, 2), *range(18001, 40001, 4)])

    def test_backward_in_time(self):
        schedule = {"every": 2, "from": -1001, "count": 19498}
        self.check([schedule], range(-1001, -39997, -2), t=(0, -4e4 - 0.3))

    def test_a_count_that_is_swept(self):
        count = np.array([0, 1, 500, 19999, 20000, 30000])
        events = {"dose": {"every": 2, "count": "p", "set": {"x": "x + 1"}}}
        keys = {"start": {"x": 0}, "t": 40001, "events": events, "max_steps": 5000}
        chart = solve("x' = 1 - x", {"F": "count(dose)"}, p=count, **keys)
        assert_all_done(chart, np.minimum(count, 20000), 0.5)

    def test_events_that_set_a_parameter_or_are_counted(self):
        # The third peak halves the dose, and a late event doubles the rate of decay.
        events = {
            "dose": {"every": 2, "set": {"x": "x + D"}},
            "peak": {"when": "x > 0.9", "count": 3, "set": {"D": "D - 1/6"}},
            "late": {"at": [300], "set": {"k": 2}},
        }
        keys = {"start": {"x": 0}, "t": 601, "events": events, "let": {"D": 1, "k": 1}}
        chart = solve("x' = -k*p*x", "x(end)", p=np.array([0.6, 0.65]), **keys)
        assert_all_done(chart, 0.25 / np.sinh(np.array([1.2, 1.3])), 1e-6, rtol=1e-14)


if __name__ == "__main__":
    unittest.main()
