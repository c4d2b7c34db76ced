"""The rules that the Runge-Kutta and noise methods share, against closed forms."""

import random
import unittest

import all_methods
import equivalent_jobs
import numpy as np
from true_values import assert_covers


def make_chain(size, events, **keys):
    """c[0] decays like exp(-t/10), and drives the others."""
    equations = "c[j]' = -c[j]/10 + where(j > 0, tanh(c[j - 1]), 0)"
    job = {"index": {"j": size}, "equations": equations, "start": {"c": 0}, "t": 10}
    return job | {"events": events, "output": {"F": "c[0](9)"}} | keys


def make_noisy(equations, start, t, output, **keys):
    noise = {"white": "xi", "paths": 1024}
    job = {"equations": equations, "start": start, "t": t, "noise": noise}
    return job | {"output": {"F": output}, "max_steps": 200_000} | keys


def make_pair(equation, output, end=6, **keys):
    """Returns a job for x that only Runge-Kutta steps can solve, and one with negligible noise."""
    times = {"from": 0, "to": end, "count": 2}
    job = {"equations": [equation], "start": {"x": 0}, "t": times, "let": {}} | keys
    large = equivalent_jobs.add_mean_field(job | {"output": {"F": output}}, random.Random(1))
    noisy = job | {
        "equations": [f"{equation} + 1e-9*xi"],
        "noise": {"white": "xi", "paths": 64},
        "output": {"F": f"expect({output})"},
    }
    return large, noisy


class Case(unittest.TestCase):
    def check_job(self, job, true, largest_error):
        chart = all_methods.solve_quietly(job)
        assert_covers(chart, true, largest_error, slack=1e-12)


class ConditionsOnExtrema(Case):
    def test_the_largest_magnitude_of_many_states_stops_with_either_sign(self):
        job = {"index": {"j": 60}, "equations": "x[j]' = s*(j + 1)/60", "t": 5}
        job |= {"start": {"x": 0}, "grid": {"s": [-1, 1]}, "output": {"F": "end"}}
        job["events"] = {"large": {"when": "max(abs(x[j]), j) > 2", "stop": True}}
        self.check_job(job | {"solver": "runge-kutta"}, 2, 1e-6)


class SimultaneousEvents(Case):
    def test_a_reset_cancels_an_event_whose_condition_it_makes_false(self):
        events = {
            "rise": {"at": 1, "set": {"u": 1}},
            "low": {"when": "u > 0.3", "set": {"u": 0, "n": "n + 1"}},
            "high": {"when": "u > 0.6", "set": {"n": "n + 10"}},
        }
        flags, start = ["u' = 0", "n' = 0"], {"x": 1, "u": 0, "n": 0}
        delayed = {"equations": ["x' = -x(t - 0.7)", *flags], "start": start, "t": 2}
        self.check_job(delayed | {"events": events, "output": {"F": "n(2)"}}, 1, 1e-6)
        noisy = make_noisy(["x' = xi", *flags], start, 2, "expect(n(2) + x(2))", events=events)
        self.check_job(noisy, 2, 0.5)

    def test_two_doses_with_one_schedule_add_up(self):
        true = 11 * sum(np.exp((s - 9) / 10) for s in (2, 4, 6, 8))
        for timing in {"every": 2}, {"at": [2, 4, 6, 8]}:
            events = {
                "first_drug": timing | {"set": {"c[0]": "c[0] + 1"}},
                "second_drug": timing | {"set": {"c[0]": "c[0] + 10"}},
            }
            self.check_job(make_chain(12, events, tolerance=1e-6), true, 1e-3)

    def test_a_washout_follows_its_dose(self):
        for timing in {"at": 2}, {"when": "t > 2"}:
            events = {
                "dose": timing | {"set": {"c[0]": "c[0] + 4"}},
                "washout": timing | {"set": {"c[0]": "c[0]/2"}},
            }
            self.check_job(make_chain(300, events), 2 * np.exp(-0.7), 1e-6)

    def test_an_indexed_event_adds_to_one_variable(self):
        events = {"gift[j]": {"at": 2, "set": {"c[0]": "c[0] + 1"}}}
        self.check_job(make_chain(24, events, tolerance=1e-6), 24 * np.exp(-0.7), 1e-3)

    def test_all_events_of_a_condition_see_the_same_state(self):
        events = {
            "spike": {"when": "v > 1", "set": {"v": 0}},
            "tally": {"when": "v > 1", "set": {"n": "n + 1"}},
        }
        equations, start = ["v' = 1 + 0.1*xi", "n' = 0"], {"v": 0, "n": 0}
        job = make_noisy(equations, start, 3, "expect(v(first(tally)))", events=events)
        self.check_job(job, 1, 0.01)

    def test_timed_conditions_in_both_methods(self):
        for event, output, true in (
            ({"when": "t > 0", "set": {"x": "x + 10"}}, "x(end)", 16),
            ({"when": "t >= 0", "set": {"x": "x + 10"}}, "x(end)", 16),
            ({"when": "t >= 0", "set": {"x": "x + 10"}, "at_start": "wait"}, "x(end)", 6),
            ({"when": "t >= 0", "stop": True}, "end", 0),
            ({"at": [-1, 2.5], "stop": True, "earlier": "skip"}, "x(end)", 2.5),
            ({"when": "1 <= t <= 2 or 2 <= t < 3 or t > 5", "set": {"x": 0}}, "count(e)", 2),
            ({"when": "mod(t, 2) > 1 and t > 2", "set": {"x": "2*x"}}, "x(end)", 17),
            ({"when": "sqrt(t) > 2", "set": {"x": 0}}, "x(end)", 2),
        ):
            for job in make_pair("x' = 1", output, events={"e": event}):
                with self.subTest(event=event, is_noisy="noise" in job):
                    self.check_job(job, true, 1e-4)


class JumpsInTime(Case):
    def test_arguments_that_touch_their_thresholds_or_are_undefined(self):
        for u, true in (
            ("1 + max(0, sin(t) - 1)", 6),
            ("where(t > 2, sqrt(t - 2) > 1, 0)", 3),
            ("abs((t - 2)^3)", 68),
            ("atan2(sin(t), cos(t))", np.pi**2 / 2 + ((6 - 2 * np.pi) ** 2 - np.pi**2) / 2),
        ):
            for job in make_pair(f"x' = {u}", "x(end)"):
                with self.subTest(u=u, is_noisy="noise" in job):
                    self.check_job(job, true, 0.2 if "noise" in job else 1e-6)


class NoisyPulses(Case):
    def check_pulse(self, pulse, end, true, **keys):
        equation = f"x' = -x/10 + {pulse} + 0.1*xi"
        self.check_job(make_noisy(equation, {"x": 0}, end, "expect(x(end))", **keys), true, 0.1)

    def test_a_pulse_in_a_branch(self):
        k = np.array([10.0, 30, 100, 1000])
        pulse = "where(t > 90, k^2*(t - 90)*exp(-k*(t - 90)), 0)"
        self.check_pulse(pulse, 100, np.exp(-1) * (k / (k - 0.1)) ** 2, grid={"k": list(k)})

    def test_a_pulse_times_a_step(self):
        pulse = "(t > 4)*1e4*(t - 4)*exp(-100*(t - 4))"
        self.check_pulse(pulse, 12, np.exp(-0.8) * (100 / 99.9) ** 2)

    def test_a_pulse_that_shares_a_function_with_a_state(self):
        """x is so close to 0 that its term changes the pulse by less than 1e-3."""
        decay = np.exp(-0.1)
        for pulse, area in (
            ("500*exp(-((t - 5)/0.001)^2 - (x/100)^2)", np.sqrt(np.pi) / 2),
            ("300/(1 + ((t - 5)/0.001)^2 + (x/100)^2)", 0.3 * np.pi),
            ("where(x < 100, 500*exp(-((t - 5)/0.001)^2), 0)", np.sqrt(np.pi) / 2),
        ):
            with self.subTest(pulse):
                self.check_pulse(pulse, 6, area * decay)

    def test_a_pulse_at_a_time_that_an_event_sets(self):
        equations = ["x' = 50*exp(-((t - s)/0.01)^2) + 0.1*xi", "s' = 0"]
        events = {"plan": {"at": 2, "set": {"s": 4.321}}}
        job = make_noisy(equations, {"x": 0, "s": 1}, 6, "expect(x(6))", events=events)
        self.check_job(job, np.sqrt(np.pi), 0.1)


class RemovableSingularities(Case):
    def test_a_noisy_gate_under_voltage_clamp(self):
        v = np.array([-50.0, -40, -30])
        u = (v + 40) / 10
        alpha = np.where(u == 0, 1, u / -np.expm1(-u - (u == 0)))
        gate = "m' = 0.1*(v + 40)/(1 - exp(-(v + 40)/10))*(1 - m) - m + 0.01*xi"
        start, grid = {"v": "V", "m": 0}, {"V": list(v)}
        job = make_noisy(["v' = 0", gate], start, 6, "expect(m(6))", grid=grid)
        self.check_job(job, alpha / (1 + alpha) * -np.expm1(-6 * (1 + alpha)), 0.01)


if __name__ == "__main__":
    unittest.main()
