"""Random jobs with events, and their solutions in exact rational arithmetic.

The rates are piecewise constant, so the true solution needs no integrator and no part of hillsweep.
Times are multiples of one tick, and counters meet their thresholds, as in a dosing schedule.
"""

import functools
import math
import random
import re
from dataclasses import dataclass
from fractions import Fraction
from types import CodeType
from typing import Any

Job = dict[str, Any]
State = dict[str, Fraction]

TICKS = 12
TINY = Fraction(1, 10**9)  # ticks: just before or after an instant
OFFSET = Fraction(1, 4)  # of all thresholds of x, from the integers
ORDERS = ["<", "<=", ">", ">="]
RELATIONS = [*ORDERS, "==", "!="]
FUNCTIONS = {"F": Fraction, "where": lambda c, a, b: a if c else b, "mod": lambda a, b: a % b}


class AmbiguousError(Exception):
    """The result depends on an order within one instant that the manual leaves open."""


@dataclass
class Case:
    job: Job
    tick: Fraction  # negative in a backward run
    speed: str  # at which x falls, per tick
    condition: str  # of the outputs
    window: str


@dataclass
class Generator:
    rng: random.Random
    tick: Fraction

    def draw_time(self, low: int, high: int) -> float:
        return float(self.tick * self.rng.randint(low, high))

    def draw_comparison(self) -> str:
        rng, tick = self.rng, float(self.tick)
        order = rng.choice(ORDERS)
        kinds = [
            f"t {order} {self.draw_time(1, 8)}",
            f"t {order} ({rng.randint(1, 6)} + p)*{tick}",
            f"mod(t/{tick}, {rng.randint(3, 4)}) {order} {rng.randint(1, 2)}",
            f"x {order} {float(rng.randint(-3, 3) + OFFSET)}",
            f"x {order} p - 0.75",
            f"{rng.choice('nnp')} {rng.choice(RELATIONS)} {rng.randint(0, 2)}",
        ]
        return rng.choices(kinds, [3, 1, 1, 3, 1, 5])[0]

    def draw_condition(self, depth: int = 2) -> str:
        if depth == 0 or self.rng.random() < 0.6 / depth**2:
            text = self.draw_comparison()
        else:
            word = self.rng.choice(["and", "or"])
            text = f"({self.draw_condition(depth - 1)} {word} {self.draw_condition(depth - 1)})"
        return f"not {text}" if self.rng.random() < 0.15 else text

    def draw_event(self) -> Job:
        rng, tick = self.rng, float(self.tick)
        triggers: list[Job] = [
            {"when": self.draw_condition()},
            {"every": abs(self.draw_time(1, 4)), "from": self.draw_time(0, 2)},
            {"at": [self.draw_time(2, 4), f"(3 + p)*{tick}"]},
        ]
        event = rng.choices(triggers, [3, 1, 1])[0]
        stops = rng.random() < 0.1
        if "when" in event:
            event["at_start"] = rng.choice(["wait", "stop" if stops else "set"])
        if stops:
            return event | {"stop": True}
        amounts = ["1", "1 + p", "where(n > 0, 2, 1)"]
        if "when" not in event:
            amounts += [
                f"where(t {rng.choice(RELATIONS)} {self.draw_time(0, 6)}, 3, 1)",
                f"(mod(t, {self.draw_time(3, 4)}) {rng.choice(RELATIONS)} {self.draw_time(0, 2)})",
            ]
        reset = rng.choice([{}, {"n": "n - 1"}, {"n": "1 - n"}, {"x": "x + 2.5"}])
        return event | {"set": reset | {"s": f"s + {rng.choice(amounts)}"}}


def draw_case(rng: random.Random) -> Case:
    tick = rng.choice([1, 1, -1]) * Fraction(1, rng.choice([1, 10]))
    draw = Generator(rng, tick)
    speed = rng.choice(["1", "where(n > 0, 1, 2)", "(1 + (n == p))"])
    condition = draw.draw_condition()
    low, high = sorted([draw.draw_time(0, 4), draw.draw_time(5, 9)])
    window = f"{low} {rng.choice(ORDERS[:2])} t {rng.choice(ORDERS[:2])} {high}"
    events = {name: draw.draw_event() for name in "ABC"[: rng.randint(1, 3)]}
    outputs = {"total": "s(end)", "area": "y(end)", "time": "end", "history": "section(s, A, 3)"}
    for name in "count", "first", "last":
        outputs[f"{name}_event"] = f"{name}(A, {window})"
        outputs[f"{name}_true"] = f"{name}({condition})"
    job = {
        "// derived from another job": True,  # so an event may precede the first doses
        "equations": [f"x' = {-1 / tick}*{speed}", "n' = 0", "s' = 0*p", "y' = n"],
        "start": {"x": 4, "n": rng.randint(0, 2), "s": 0, "y": 0},
        "t": [0, float(TICKS * tick)],
        "events": events,
        "grid": {"p": [0, 1, 2]},
        "output": outputs | {"share": f"mean({condition})"},
    }
    return Case(job, tick, speed, condition, window)


@functools.lru_cache(maxsize=256)
def compile_text(text: str) -> CodeType:
    exact = re.sub(r"\d+\.\d+", lambda m: f"F{Fraction(m[0]).as_integer_ratio()}", text)
    return compile(exact, "job", "eval")


class Solution:
    """Follows one point from instant to instant."""

    def __init__(self, case: Case, p: int) -> None:
        self.case, self.events = case, case.job["events"]
        self.state: State = {
            k: Fraction(x) for k, x in (case.job["start"] | {"p": p, "t": 0}).items()
        }
        self.firings: list[State] = []  # of the event A
        self.intervals: list[list[Fraction]] = []  # in which the condition of the outputs holds
        self.has_open_outputs = False  # that condition changes in an instant that may not count
        while self.state["t"] != TICKS * case.tick and self.pass_instant():
            self.advance()
        self.has_open_outputs |= self.is_changing(case.condition)

    def evaluate(self, text: object, shift: Fraction | int = 0) -> Any:
        state = self.state
        if shift:
            state = state | {"t": state["t"] + shift * self.case.tick, "x": state["x"] - shift}
        return eval(compile_text(str(text)), FUNCTIONS, state)

    def is_changing(self, text: str) -> bool:
        return len({self.evaluate(text, shift) for shift in (-TINY, 0, TINY)}) > 1

    def is_on_threshold(self) -> bool:
        return self.state["x"] % 1 == OFFSET

    def find_true(self, shift: Fraction | int) -> set[str]:
        return {
            k for k, e in self.events.items() if "when" in e and self.evaluate(e["when"], shift)
        }

    def count_scheduled(self, event: Job) -> int:
        if "every" not in event:
            return sum(self.evaluate(time) == self.state["t"] for time in event.get("at", []))
        elapsed = self.state["t"] - self.evaluate(event["from"])
        return int(elapsed * self.case.tick >= 0 and elapsed % self.evaluate(event["every"]) == 0)

    def has_twins(self) -> bool:
        """Whether A and C have the same schedule, so that they occur together, ahead of B."""
        a, c = self.events["A"], self.events.get("C", {})
        return all(a.get(key) == c.get(key) for key in ("at", "every", "from"))

    def add_interval(self, length: Fraction) -> None:
        t = self.state["t"]
        if not self.intervals or self.intervals[-1][1] != t:
            self.intervals.append([t, t])
        self.intervals[-1][1] += length

    def apply_reset(self, reset: dict[str, str]) -> None:
        self.has_open_outputs |= "x" in reset and self.is_on_threshold()
        self.state = self.state | {k: self.evaluate(text) for k, text in reset.items()}
        if "x" in reset and self.is_on_threshold():
            raise AmbiguousError

    def pass_instant(self) -> bool:
        """Fires the events of this instant. Returns False after a stop."""
        before, held = self.find_true(-TINY), self.find_true(TINY)
        due = []
        if self.state["t"] == 0:
            before = self.find_true(0)
            due = [k for k in sorted(before) if self.events[k]["at_start"] != "wait"]
            if self.evaluate(self.case.condition):
                self.add_interval(Fraction(0))
        due += [
            k
            for k, e in self.events.items()
            for _ in range(self.count_scheduled(e) + (k in held - before))
        ]
        has_stop = any("stop" in self.events[k] for k in due)
        may_overtake = len(due) > 2 and (
            len(held - before) > 1 or ("B" in due and self.has_twins())
        )
        if may_overtake or (len(due) > 1 and has_stop):
            raise AmbiguousError
        for _ in range(20):
            if not due:
                return True
            name = due.pop(0)
            self.firings += [self.state] * (name == "A")
            if "stop" in self.events[name]:
                if self.evaluate(self.case.condition):
                    self.add_interval(Fraction(0))
                return False
            untriggered = set(due) - self.find_true(-TINY)
            self.apply_reset(self.events[name]["set"])
            if len(due) > 1 and untriggered & self.find_true(-TINY):
                raise AmbiguousError  # a due event that a reset also triggers may come next
            after = self.find_true(TINY)
            if len(after - held) > 1 or (due and after != held) or (after - held) & before:
                raise AmbiguousError
            due, held = [*due, *(after - held)], after
        raise AmbiguousError

    def advance(self) -> None:
        """Moves to the next tick, or to the next threshold of x."""
        state, speed = self.state, self.evaluate(self.case.speed)
        to_tick = 1 - state["t"] / self.case.tick % 1
        to_threshold = (1 - (OFFSET - state["x"]) % 1) / speed
        if to_tick == to_threshold:
            raise AmbiguousError
        ticks = min(to_tick, to_threshold)
        length = ticks * self.case.tick
        if self.evaluate(self.case.condition, TINY):
            self.add_interval(length)
        change = {"t": length, "x": -ticks * speed, "y": state["n"] * length}
        self.state = state | {k: state[k] + x for k, x in change.items()}

    def find_outputs(self) -> dict[str, list[Any]]:
        state, spans, none = self.state, self.intervals, [math.nan]
        window = compile_text(self.case.window)
        times = [s["t"] for s in self.firings if eval(window, FUNCTIONS, s)]
        outputs: dict[str, list[Any]] = {
            "total": [state["s"]],
            "area": [state["y"]],
            "time": [state["t"]],
            "history": [*none * 3, *(s["s"] for s in self.firings)][-3:],
            "count_event": [len(times)],
            "first_event": times[:1] or none,
            "last_event": times[-1:] or none,
        }
        if state["t"] != 0:
            outputs["share"] = [sum(end - start for start, end in spans) / state["t"]]
        if not self.has_open_outputs:
            outputs["count_true"] = [len(spans)]
            outputs["first_true"] = spans[0][:1] if spans else none
            outputs["last_true"] = spans[-1][1:] if spans else none
        return outputs
