"""Timed events, and the order of jumps, events, samples and windows that share an instant.

JUDGE_NUMBERS sets how many numbers the random test checks, and JUDGE_SEED its seed."""

import json
import os
import random
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal

TAU = np.linspace(4, 24, 51)
DECAY = np.exp(-0.1 * TAU)
CLOCKS = {"every": "tau"}, {"when": "mod(t, tau) < tau/2"}, {"when": "mod(t, tau) <= 0"}


def solve(equations, start, t, output, **keys):
    job = {"equations": equations, "start": start, "t": t, "output": {"o": output}, **keys}
    return all_methods.solve_quietly(job)


def dose(output, timing, t="10*tau", tau=TAU):
    events = {"dose": timing | {"set": {"c": "c + 1"}}}
    return solve("c' = -0.1*c", {"c": 1}, t, output, events=events, grid={"tau": tau})


class Case(unittest.TestCase):
    def assert_right(self, chart, true, label=""):
        size = 1 + np.max(np.abs(true))
        error = chart.error["o"].astype(float)
        assert_array_equal(abs(chart["o"] - true) <= error + 1e-14 * size, True, label)
        self.assertLess(error.max(), 1e-7 * size, label)


class Order(Case):
    def test_a_window_excludes_the_jumps_at_its_bounds(self):
        d = np.linspace(0.1, 6, 60)
        pulse = "x'' + x = (t < d)", {"x": 0, "x'": 0}, 20
        residual = solve(*pulse, "max(abs(x''), t > d)", grid={"d": d})
        self.assert_right(residual, 2 * np.sin(d / 2))
        self.assert_right(solve(*pulse, "min(x'' + x, t < 3*(d/3))", grid={"d": d}), 1)

    def test_a_window_at_an_edge_of_a_square_wave(self):
        square = "x'' + x/100 = sign(sin(p*t))", {"x": 0, "x'": 0}, "6*pi/p"
        chart = solve(*square, "max(x'' + x/100, t > 5*pi/p)", grid={"p": TAU}, tolerance=1e-6)
        assert_array_equal(abs(chart["o"] + 1) <= chart.error["o"], True)

    def test_the_initial_zero_of_a_switch_causes_no_event(self):
        events = {"e": {"when": "x >= 0.5", "set": {"x'": "x' + 1"}}}
        push = "x'' = sign(sin(pi*t)) - 0.15", {"x": 0.5, "x'": 0}, 0.5
        self.assert_right(solve(*push, "count(e)", events=events), 1)
        events["e"]["at_start"] = "wait"
        self.assert_right(solve(*push, "count(e)", events=events), 0)

    def test_troughs_and_peaks_of_repeated_doses(self):
        peak = (1 - DECAY**10) / (1 - DECAY)
        outputs = {
            "min(c, t > 9*tau)": DECAY * peak,
            "max(c)": peak,
            "c(end)": DECAY * peak,
            "c(3*tau)": DECAY * (1 + DECAY + DECAY**2),
            "count(dose)": 9,
            "count(dose, t > 3*tau)": 6,
        }
        for timing in CLOCKS:
            for output, true in outputs.items():
                self.assert_right(dose(output, timing), true, f"{output}, {timing}")

    def test_a_section_precedes_the_kicks(self):
        x, p = 1.0, [0.3]
        for _ in range(29):
            x += p[-1]
            p.append(p[-1] + 0.5 * np.sin(x))
        for timing in CLOCKS:
            keys = {
                "let": {"tau": 0.1},
                "events": {"kick": timing | {"set": {"p": "p + sin(x)/2"}}},
            }
            rotor = ["x' = p/tau", "p' = 0"], {"x": 1, "p": 0.3}, "30*tau"
            self.assert_right(solve(*rotor, "section(p, tau, 30)", **keys), p)

    def test_a_thermostat_without_hysteresis_is_undecided(self):
        events = {
            "off": {"when": "x > 20 + h", "set": {"s": 0}},
            "on": {"when": "x < 20 - h", "set": {"s": 1}},
        }
        room = ["x' = -0.1*(x - 10) + 2*s", "s' = 0"], {"x": 15, "s": 1}, 50
        chart = solve(*room, "min(x, t > 10)", events=events, grid={"h": [0, 0.5]})
        assert_array_equal(np.isfinite(chart.error["o"]), [False, True])
        self.assertAlmostEqual(chart["o"][1], 19.5)

    def check_random_clocks(self, draw):
        """Two clocks tick at multiples of p. The reference counts those ticks in integers."""
        p = np.array([draw.uniform(0.05, 3) for _ in range(40)])
        m, n, ticks = draw.randint(1, 3), draw.randint(1, 4), draw.randint(6, 40)
        t0 = draw.choice([0, 0, 0.7, -3.1])
        events = {}
        for name, k, reset in ("add", m, "c + 1"), ("halve", n, "c/2"):
            timings = [
                {"every": f"{k}*p"},
                {"at": [f"{t0} + {j}*p" for j in range(k, ticks + 1, k)]},
                {"when": f"mod(t - {t0}, {k}*p) < p/2"},
                {"when": f"sin(2*pi*(t - {t0})/({k}*p)) >= 0"},
            ]
            events[name] = draw.choice(timings) | {"set": {"c": reset}}
        after, before = [np.ones_like(p)], [np.ones_like(p)]
        for j in range(1, ticks + 1):
            before.append(after[-1] * np.exp(-0.2 * p))
            after.append((before[-1] + (j % m == 0)) / (1 + (j % n == 0)))
        j = draw.randint(1, ticks - 1)
        outputs = {
            "c": np.transpose(before),
            f"c({t0} + {j}*p)": before[j],
            f"min(c, t > {t0} + {j}*p)": np.min(before[j + 1 :], axis=0),
            f"min(c, t < {t0} + {j}*p)": np.min(before[: j + 1], axis=0),
            f"count(add, t > {t0} + {j}*p)": (ticks - 1) // m - j // m,
        }
        output = draw.choice(list(outputs))
        times = {"from": t0, "to": f"{t0} + {ticks}*p", "count": ticks + 1}
        chart = solve("c' = -0.2*c", {"c": 1}, times, output, events=events, grid={"p": p})
        self.assert_right(chart, outputs[output], f"{output}, {times}, {events}")
        return chart["o"].size

    def test_random_clocks(self):
        draw = random.Random(int(os.environ.get("JUDGE_SEED", "1")))
        numbers = 0
        while numbers < int(os.environ.get("JUDGE_NUMBERS", "20000")):
            numbers += self.check_random_clocks(draw)


class TimedEvents(Case):
    def test_their_keys(self):
        for timing, count, last in [
            ({"every": "tau", "count": 4}, 4, 4 * TAU),
            ({"every": "tau", "from": 0, "count": 4}, 4, 3 * TAU),
            ({"every": "tau", "from": "-1.25*tau", "earlier": "skip"}, 10, 9.75 * TAU),
            ({"at": "tau"}, 1, TAU),
            ({"at": [1000, 10.1, "tau", -1, 0], "earlier": "skip"}, 3, np.maximum(TAU, 10.1)),
        ]:
            self.assert_right(dose("count(dose)", timing), count, str(timing))
            self.assert_right(dose("last(dose)", timing), last, str(timing))

    def test_a_time_before_the_initial_one(self):
        def run(timing, t, equations="c' = -c", **keys):
            events = {"dose": timing | {"set": {"c": "c + 1"}}}
            all_methods.solve(equations, start={"c": 0}, t=t, events=events, **keys)

        for timing, t, keys, text in [
            ({"at": [3, 0, 0.5]}, [1, 2, 4], {}, '"dose" .* t = 0, .* time 1\n.* "t" at 0'),
            ({"every": 12, "from": 0}, [25, 30, 35], {}, "t = 0, .* initial time 25"),
            ({"at": 5}, [4, 2, 1], {}, "t = 5, .* initial time 4"),
            ({"at": 0}, [1, 2, 4], {"equations": lambda y, t: -y}, "t = 0,"),
            ({"at": -1}, [0, 1, 2], {"equations": "c' = -c(t - 2)"}, "t = -1,"),
        ]:
            with self.subTest(timing), self.assertRaisesRegex(hs.JobError, text):
                run(timing, t, **keys)
        for at, t in ("T", [1, 2, 4]), (1, ["2.5 - T", 3, 4]):
            with self.assertWarnsRegex(hs.PointsWarning, "1 of 2 .* initial time at T = 0.5"):
                run({"at": at}, t, T=[2, 0.5])
        self.enterContext(warnings.catch_warnings(action="error"))
        for timing in {"every": 12}, {"at": [1, 9]}, {"every": 1, "from": "0.7 + 0.2 + 0.1"}:
            run(timing, [1, 2, 4])
        run({"at": 0}, [4, 2, 1])

    def test_a_swept_count(self):
        chart = dose("count(dose)", {"every": 1, "count": "tau"}, t=10, tau=[0, 1, 5, 20])
        self.assert_right(chart, [0, 1, 5, 9])

    def test_a_backward_integration(self):
        self.assert_right(dose("c(end)", {"every": "tau"}, [0, "-2*tau"]), (1 / DECAY + 1) / DECAY)

    def test_a_stop(self):
        self.assert_right(dose("end", {"at": [-1, "tau"], "stop": True, "earlier": "skip"}), TAU)

    def test_the_derivative_by_their_time(self):
        late = 0.1 * np.exp(-6)
        self.assert_right(dose("diff(c(60), tau)", {"at": [1, "tau"]}, 60), late / DECAY)
        twice = dose("diff(c(60), tau)", {"every": "tau", "count": 2}, 60)
        self.assert_right(twice, late * (1 / DECAY + 2 / DECAY**2))

    def test_the_derivative_by_a_duty_cycle(self):
        events = {
            "on": {"every": 1e-5, "from": 0, "set": {"u": 1}},
            "off": {"every": 1e-5, "from": "D*1e-5", "set": {"u": 0}},
        }
        pulses = ["u' = 0", "q' = u"], {"u": 0, "q": 0}, 0.01, "diff(q(end), D)"
        self.assert_right(solve(*pulses, events=events, grid={"D": [0.25, 0.5]}), 0.01)

    def test_the_canonical_text_keeps_them(self):
        for timing in {"every": "tau", "from": 1, "count": 3}, {"at": [1, "tau"]}:
            chart = dose("c(end)", timing)
            assert_array_equal(
                all_methods.solve(json.loads(json.dumps(chart.job)))["o"], chart["o"]
            )

    def test_an_interval_that_is_not_positive_fails_its_point(self):
        assert_array_equal(dose("c(9)", {"every": "tau"}, t=9, tau=[-1, 0, 1]).status, [2, 2, 1])

    def test_refusals(self):
        for timing, message in [
            ({}, "exactly one"),
            ({"at": []}, "exactly one"),
            ({"every": 1, "when": "c < 0"}, "exactly one"),
            ({"at": 1, "count": 2}, 'requires "every"'),
            ({"every": 0}, "must be positive"),
            ({"every": 1, "count": 2.5}, "integer"),
            ({"every": "c"}, "interval"),
            ({"at": list(range(300))}, "too many times"),
        ]:
            with self.subTest(timing), self.assertRaisesRegex(hs.JobError, message):
                dose("c(end)", timing)


if __name__ == "__main__":
    unittest.main()
