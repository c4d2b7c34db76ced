"""Two events whose times agree within their errors."""

import itertools
import unittest

import all_methods
import numpy as np

# The event q occurs at t = 4, and each of these makes p occur at t = 4 + delay.
TRIGGERS = [
    {"when": "x > exp(4 + delay)"},
    {"when": "x > exp(4 + delay) and enabled > 0"},
    {"when": "t > 4 + delay"},
    {"at": "4 + delay"},
]
STOP, ADD, TRIPLE = {"stop": True}, {"set": {"s": "s + 1"}}, {"set": {"s": "3*s"}}
ACTIONS = [
    {},
    STOP,
    ADD,
    TRIPLE,
    {"set": {"x": 1, "y": 2.5}},
    {"set": {"enabled": 0}},
    {"set": {"speed": -1}},
    {"set": {"mode": 0}},
    {"set": {"s": "where(enabled > 0, s + 1, s)"}},
]
OUTPUTS = ["end", "max(s)", "s(end)", "x(end)", "count(p)", "first(q)", "s(first(p))", "s(last(q))"]
SYSTEM = {
    "equations": ["x' = g*x", "y' = g/y", "s' = 0", "enabled' = 0", "speed' = 0", "mode' = 0"],
    "let": {"g": "where(mode > 0.5, speed, -0.5)"},
    "start": dict.fromkeys(["x", "y", "s", "enabled", "speed", "mode"], 1),
    "t": 5,
}


def make_events(trigger, p, q):
    return {"p": trigger | p, "q": {"when": "y > 3"} | q}


def solve(job, outputs, **keys):
    """Return the values and the errors, with a row for each output."""
    names = {f"F{i}": text for i, text in enumerate(outputs)}
    chart = all_methods.solve_quietly(job | {"output": names}, **keys)
    return np.array([chart[x] for x in names]), np.array([chart.error[x] for x in names])


class CoincidenceTest(unittest.TestCase):
    def check(self, true, job, outputs, **keys):
        values, errors = solve(job, outputs, **keys)
        self.assertLess(errors.max(), 1e-3)
        np.testing.assert_array_less(abs(values - true), errors + 1e-12)

    def check_coverage(self, events):
        job = SYSTEM | {"events": events}
        separate, errors = solve(job, OUTPUTS, delay=[-1e-7, 1e-7], tolerance=1e-12)
        self.assertLess(errors.max(), 1e-6)
        values, errors = solve(job, OUTPUTS, delay=[-1e-13, 1e-13], tolerance=1e-5)
        agrees = (abs(values - separate) < errors + 1e-3) | (np.isnan(values) & np.isnan(separate))
        self.assertTrue(np.all(agrees | np.isinf(errors)), f"{values} +- {errors}")

    def test_errors_cover_the_results_of_separate_events(self):
        for trigger, p, q, order in itertools.product(TRIGGERS, ACTIONS, ACTIONS, (1, -1)):
            events = dict(list(make_events(trigger, p, q).items())[::order])
            with self.subTest(events=events):
                self.check_coverage(events)

    def test_separate_events(self):
        job = SYSTEM | {"events": make_events(TRIGGERS[0], ADD, TRIPLE)}
        self.check([[6, 4]], job, ["s(5)"], delay=[-1e-3, 1e-3])

    def test_outputs_that_do_not_depend_on_the_order(self):
        keys = {"delay": [-1e-13, 0, 1e-13], "tolerance": 1e-5}
        for trigger in TRIGGERS:
            job = SYSTEM | {"events": make_events(trigger, ADD, ADD)}
            self.check([[3], [1], [3]], job, ["s(5)", "count(p)", "y(first(p))"], **keys)
            job = SYSTEM | {"events": make_events(trigger, ADD, STOP)}
            self.check([[4], [3], [1], [1]], job, ["end", "max(y)", "mean(s)", "s(3.99)"], **keys)

    def test_identical_neurons_fire_in_the_listed_order(self):
        job = {
            "equations": ["u' = 2 - u", "v' = 2 - v", "s' = 0"],
            "start": {"u": 0, "v": 0, "s": 1},
            "t": 1,
            "events": {
                "p": {"when": "u > 1", "set": {"u": 0, "s": "s + 1"}},
                "q": {"when": "v > 1", "set": {"v": 0, "s": "3*s"}},
            },
        }
        self.check([6, 2], job, ["s(1)", "s(first(q))"], tolerance=1e-5)

    def test_infusion_that_lasts_its_whole_interval(self):
        off = {"when": "age > T", "set": {"r": 0}}
        on = {"every": "T", "set": {"r": 1, "age": 0}}
        job = {
            "equations": ["c' = r", "r' = 0", "age' = 1"],
            "start": {"c": 0, "r": 1, "age": 0},
            "t": 20.05,
            "grid": {"T": np.linspace(0.1, 1, 10)},
        }
        ticks = 20.05 // job["grid"]["T"]
        for events, count in ({"off": off, "on": on}, ticks), ({"on": on, "off": off}, 0):
            self.check(20.05, job | {"events": events}, ["c(end)"])
            self.check(count, job | {"events": events}, ["count(off)"])

    def test_doses_at_the_jumps_of_a_table(self):
        for tenths, rate in itertools.product((1, 3, 7, 10), ("0", "1e6*(D(t) - y)")):
            times = np.arange(31) * tenths / 10
            job = {
                "equations": ["x' = 0", f"y' = {rate}"],
                "start": {"x": 0, "y": 0},
                "t": times,
                "data": {"D": {"breakpoints": times, "coefficients": np.arange(30.0)[:, None]}},
                "events": {"dose": {"every": tenths / 10, "set": {"x": "x + D(t)"}}},
            }
            with self.subTest(tenths=tenths, rate=rate):
                self.check(np.cumsum([0, *range(30)]), job, ["x"])

    def test_pump_that_stops_just_as_the_tank_is_full(self):
        rates = np.linspace(0.1, 1, 10)
        for flow, trigger in (
            ("p*u", {"when": "x <= 0"}),
            ("p*u", {"at": "2/p"}),
            ("p*(t < 2/p)", {"at": 24}),
        ):
            job = {
                "equations": [f"x' = -{flow}", f"y' = {flow}", "u' = 0"],
                "start": {"x": 2, "y": 0, "u": 1},
                "t": 25,
                "events": {"off": trigger | {"set": {"u": 0}}, "full": {"when": "y >= 2"} | STOP},
            }
            with self.subTest(flow=flow, trigger=trigger):
                self.check(2 / rates, job, ["end"], p=rates)

    def test_converter_whose_current_peaks_at_a_tick(self):
        events = {"off": {"when": "x > 1", "set": {"u": 0}}, "on": {"every": 1, "set": {"u": 1}}}
        job = {"equations": ["x' = p*u - (1 - u)/2", "u' = 0"], "start": {"x": 0, "u": 1}, "t": 5.5}
        for order in 1, -1:
            job["events"] = dict(list(events.items())[::order])
            self.check([0.75, 0.625, 0.75], job, ["x(end)"], p=[0.2, 0.25, 0.5])


if __name__ == "__main__":
    unittest.main()
