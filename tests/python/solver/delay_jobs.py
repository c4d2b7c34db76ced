"""Random jobs with delays, and their true outputs by method_of_steps.py.

Every job has up to three delays, of which `tau` is swept, and a random history. Its kind adds one
further feature, or several. In some jobs, all delays and times are multiples of 1/4, so that
discontinuities coincide.
"""

import math
from typing import NamedTuple

import method_of_steps as steps
import numpy as np

FEATURES = ("kinks", "jumps in t", "timed events", "relays", "resets", "stops")
KINDS = ("smooth", *FEATURES, "mixed")
INSTANTANEOUS = ("max", "min", "first", "last", "count")
TIME_COUNT = 7
LATE = 3.1416  # beyond every delay, so that no signal repeats a constant history


class Case(NamedTuple):
    job: dict
    signal: str  # an expression of the solution, which most outputs reduce
    level: float  # the threshold of the signal
    window: float  # the time after which some reductions begin


class Generator:
    def __init__(self, rng, kind):
        self.rng, self.is_round = rng, rng.random() < 0.3
        self.features = rng.sample(FEATURES, 3) if kind == "mixed" else [kind]
        self.names = "xyz"[: rng.randint(1, 3)]
        self.long_lags = [self.draw_time(0.3, 2) for _ in range(rng.randint(1, 2))]
        self.lags = ["tau", *self.long_lags[: rng.randint(0, 2)]]
        self.end = round(rng.uniform(4, 9), 2) + 0.0037

    def draw(self, low, high):
        return round(self.rng.uniform(low, high), 4)

    def draw_factor(self, low=0.3, high=1.5):
        return self.rng.choice([-1, -1, 1]) * self.draw(low, high)

    def draw_time(self, low, high):
        t = self.draw(low, high)
        return math.ceil(4 * t) / 4 if self.is_round else t

    def draw_delayed(self, lags=None):
        return f"{self.rng.choice(self.names)}(t - {self.rng.choice(lags or self.lags)})"

    def draw_value(self):
        return self.draw_delayed() if self.rng.random() < 0.6 else self.rng.choice(self.names)

    def draw_lags(self):
        """The values of tau: 0 or a tiny one, one below most steps, and an ordinary one."""
        tiny = self.rng.choice([0, float(f"{10 ** self.rng.uniform(-9, -3):.2g}")])
        return [tiny, float(f"{10 ** self.rng.uniform(-3, -0.6):.2g}"), self.draw_time(0.3, 3)]

    def draw_history(self):
        a, b, w = self.draw(-1, 1), self.draw_factor(), self.draw(0.5, 6)
        early, late = self.draw_time(0.6, 1.5), self.draw_time(0.01, 0.5)
        return self.rng.choice(
            [
                a,
                f"{a} + {b}*sin({w}*t + 1)",
                f"{a}*exp(t) + {b}*t",
                f"{b}*step(t)",
                f"{a}*cos({w}*t) + {b}*step(t + {late})",
                f"{a} + {b}*(step(t + {early}) - step(t + {late}))",
                f"{a} + {b}*abs(t + {late})",
            ]
        )

    def draw_smooth(self, old):
        now, w = self.rng.choice(self.names), self.draw(0.5, 4)
        forms = [old, old, f"sin(2*{old})", f"tanh(3*{old})", f"2*{old}/(1 + {old}^4)"]
        forms += [f"{now}*cos({old})", f"cos({w}*t)*{old}", f"sin({old} - {self.draw_value()})"]
        return self.rng.choice(forms)

    def draw_kink(self):
        u, v, c = self.draw_value(), self.draw_value(), self.draw(-0.4, 0.4)
        return self.rng.choice(
            [f"abs({u} - {c})", f"max({u}, 0)", f"min({u}, 0.5*{v} + {c})", f"abs(sin(2*t))*{u}"]
        )

    def draw_time_jump(self):
        t, period, u = self.draw_time(0.2, 3), self.draw_time(1.5, 3), self.draw_value()
        jumps = [f"step(t - {t})", f"sign(sin({self.draw(0.7, 2)}*t + 1))", f"mod(t, {period})/2"]
        jumps += [f"step(mod(t, {period}) - {self.draw_time(0.2, 1)})", "step(t - 1 - tau)"]
        return self.rng.choice(jumps) + self.rng.choice(["", f"*{u}"])

    def draw_relay(self, name):
        """A jump that cannot slide or chatter by itself."""
        others = [x for x in self.names if x != name]
        u = self.draw_delayed(self.long_lags)
        u = self.rng.choice([u, u, *others[:1]])
        return f"{self.rng.choice(['sign', 'step'])}({u} - {self.draw(-0.4, 0.4)})"

    def draw_rate(self, name):
        is_first = name == self.names[0]
        terms = [self.draw_smooth(self.draw_delayed(["tau"] if is_first else None))]
        terms += [self.draw_smooth(self.draw_delayed()) for _ in range(self.rng.randint(0, 1))]
        terms += self.rng.choices([[], ["d(t - tau)"], [f"cos({self.draw(1, 3)}*t)"]], [2, 1, 3])[0]
        if is_first or self.rng.random() < 0.3:
            terms += [self.draw_kink()] if "kinks" in self.features else []
            terms += [self.draw_time_jump()] if "jumps in t" in self.features else []
            terms += [self.draw_relay(name)] if "relays" in self.features else []
        damping = f"-{self.draw(0.2, 1.5)}*{name}"
        return " + ".join([damping, *(f"{self.draw_factor()}*{x}" for x in terms)])

    def draw_definition(self):
        u, v = self.rng.choice(self.names), self.rng.choice(self.names)
        if "jumps in t" in self.features:
            return f"step(t - {self.draw_time(0.2, 2)})*sin({u})"
        return f"sin({u} + t)*cos({v})"

    def draw_events(self):
        events, (x, y) = {}, self.rng.choices(self.names, k=2)
        if "timed events" in self.features:
            times = [self.draw_time(0.2, 1.8), self.draw_time(2.2, 3.7)]
            schedule = self.rng.choice([{"at": times}, {"from": times[0], "every": times[1] / 2}])
            resets = [f"{x} + {self.draw_factor()}", f"-0.5*{y}", self.draw(-1, 1)]
            resets.append(f"{x} - {y}(t - 0.3719)")  # this time is on no jump
            events["dose"] = schedule | {"set": {x: self.rng.choice(resets)}}
        if "resets" in self.features:
            level, sign = self.draw(-0.2, 0.4), self.rng.choice([1, -1])
            reset = self.rng.choice([f"{y} - {sign}*0.9", round(sign * (level - 0.7), 4)])
            signal = self.rng.choice([y, y, self.draw_delayed()])
            events["spike"] = {"when": f"{sign}*{signal} - {level} > 0", "set": {y: reset}}
            events["spike"]["at_start"] = "wait"
        if "stops" in self.features:
            signal = self.draw_value()
            events["halt"] = {"when": f"0.4*t - 2 + 0.5*sin({signal}) > 0", "stop": True}
        return events

    def draw_signal(self):
        u, old = self.rng.choice(self.names), self.draw_delayed()
        return self.rng.choice([u, u, old, f"{u} - 0.5*{old}", f"abs({old} - 0.1) - 0.4"])

    def draw_case(self):
        signal, level, window = self.draw_signal(), self.draw(-0.3, 0.3), self.draw(0.5, 2) + 1e-5
        condition = f"{signal} > {level}"
        outputs = {x.upper(): x for x in self.names} | {"series": signal}
        outputs |= {"max": f"max({signal})", "argmax": f"argmax({signal}, t > {LATE})"}
        outputs |= {f: f"{f}({signal}, t > {window})" for f in ("min", "mean")}
        outputs |= {f: f"{f}({condition})" for f in ("first", "last", "count")}
        events = self.draw_events()
        if "spike" in events:
            outputs["spikes"] = "count(spike)"
            del outputs["argmax"]  # all spikes are equally high
        if {"dose", "spike"} <= events.keys():  # these would see the state between two resets
            outputs = {k: x for k, x in outputs.items() if k not in INSTANTANEOUS}
        outputs |= {"duration": "end"} if "halt" in events else {}
        outputs |= {} if events else {"section": f"section({self.names[-1]}, x > {level}, 2)"}
        job = {
            "equations": [f"{x}' = {self.draw_rate(x)}" for x in self.names],
            "let": {"d": self.draw_definition()},
            "start": {x: self.draw_history() for x in self.names},
            "t": {"from": 0, "to": self.end, "count": TIME_COUNT},
            "grid": {"tau": self.draw_lags()},
            "output": outputs,
        }
        return Case(job | ({"events": events} if events else {}), signal, level, window)


def draw_case(rng, kind):
    return Generator(rng, kind).draw_case()


def find_truth(case, tau, accuracy=steps.USUAL):
    """The outputs at one point, and the scale of each. Time series omit the initial time."""
    solver = steps.Solver(case.job, {"tau": tau}, [case.signal], [case.window, LATE], accuracy)
    pieces, count, end = solver.pieces, len(solver.names), solver.pieces.edges[-1]
    times = np.linspace(0, case.job["t"]["to"], TIME_COUNT)[1:]
    series = np.where(times <= end + steps.INSTANT, pieces(times), np.nan)
    true = dict(zip([*map(str.upper, solver.names), "series"], series, strict=True))
    true["max"] = steps.find_maximum(pieces.select(count))[1]
    true["argmax"] = steps.find_maximum(pieces.select(count, LATE))[0]
    true["min"] = steps.find_maximum(pieces.select(count, case.window), -1)[1]
    true["mean"] = steps.find_mean(pieces.select(count, case.window))
    above = steps.find_intervals(pieces.select(count), case.level)
    true["first"], true["last"] = (above[0][0], above[-1][1]) if above else (np.nan, np.nan)
    true["count"], true["duration"] = len(above), end
    true["spikes"] = len(solver.firings.get("spike", ()))
    rises = [t for t, _ in steps.find_intervals(pieces.select(0), case.level) if t > 0]
    true["section"] = np.array([np.nan] * 2 + [pieces(np.array([t]))[count - 1, 0] for t in rises])[
        -2:
    ]
    peak = abs(pieces.series).sum(2).max()
    scales = dict.fromkeys(true, peak) | dict.fromkeys(("argmax", "first", "last", "duration"), end)
    return {name: true[name] for name in case.job["output"]}, scales
