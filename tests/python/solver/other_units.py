"""Rewrites a job in other units, so that its outputs keep their values.

The job must have equations of the first order, and a range of times. The variables x, y and z and
the time are multiplied by factors, and divided by them wherever an expression reads them.
"""

import re

TIMES = "first", "last", "argmax"  # these reductions return a time
# W is the table of equivalent_jobs.py, and d the definition that delay_jobs.py delays.
TOKEN = re.compile(r"\b(x|y|z|t|^end|W|d|lyapunov|first|last|argmax)\b")
WINDOW = re.compile(r"(, |lyapunov\()(?:([\d.]+) < )?t ([<>]) ([\d.]+)\)")


def draw_factors(rng):
    """The factor of the time is a power of two, so that equal times stay equal."""
    factors = {name: 10.0 ** rng.choice([-12, 12, *range(-12, 13)]) for name in "xyz"}
    return factors | {"t": 2.0 ** rng.randint(-40, 40)}


def split_argument(text):
    """Returns what the leading parentheses enclose, or None if there are none, and the rest."""
    depth = 0
    for k, letter in enumerate(text if text.startswith("(") else ""):
        depth += (letter == "(") - (letter == ")")
        if depth == 0:
            return text[1:k], text[k + 1 :]
    return None, text


class Units:
    def __init__(self, factors, is_forward):
        self.is_forward = is_forward
        self.factors, self.time = factors, factors["t"]

    def convert_time(self, text):
        """The time at which a variable is read, in the new unit."""
        if text in ("t", "end") or text.startswith(TIMES):
            return text
        if text.startswith("t - "):
            return f"t - {text[4:]}*{self.time}"
        return f"({text})*{self.time}"

    def convert_term(self, name, argument):
        if name in ("t", "end"):
            return f"({name}/{self.time})"
        if name == "lyapunov":
            return f"(lyapunov({argument})*{self.time})"
        if name in TIMES:
            return f"({name}({self.convert(argument)})/{self.time})"
        at = "" if argument is None else f"({self.convert_time(argument)})"
        return f"({name}{at}/{self.factors.get(name, 1)})"

    def convert(self, expression):
        """The expression in terms of the new variables. Its value stays the same."""
        done, rest = "", str(expression)
        while token := TOKEN.search(rest):
            done += rest[: token.start()]
            argument, rest = split_argument(rest[token.end() :])
            done += self.convert_term(token[0], argument)
        return done + rest

    def convert_output(self, text):
        """A time window needs a bare t, which @ protects from the conversion."""

        def convert_window(match):
            lower = f"{float(match[2]) * self.time} < " if match[2] else ""
            return f"{match[1]}{lower}@ {match[3]} {float(match[4]) * self.time})"

        return self.convert(WINDOW.sub(convert_window, text)).replace("@", "t")

    def convert_values(self, values):
        return {x: f"{self.factors.get(x, 1)}*({self.convert(v)})" for x, v in values.items()}

    def convert_equation(self, text):
        name, rate = text.split("' = ")
        return f"{name}' = {self.factors.get(name, 1) / self.time}*({self.convert(rate)})"

    def convert_times(self, times):
        if isinstance(times, list):
            return [t * self.time for t in times]
        return self.convert_time(times) if isinstance(times, str) else times * self.time

    def convert_condition(self, text):
        """`t > 6` is the same condition as "at": 6, but `t/2 > 3` counts as a separate one."""
        if self.is_forward and (time := re.fullmatch(r"T > (\d+)", text)):
            return f"t > {int(time[1]) * self.time}"
        return self.convert(text)

    def convert_event(self, event):
        rules = {"when": self.convert_condition, "set": self.convert_values, "stop": bool}
        rules["at_start"] = str
        return {key: rules.get(key, self.convert_times)(value) for key, value in event.items()}

    def convert_table(self, data):
        return data | {"table": data["table"] | {"t": self.convert_times(data["table"]["t"])}}


def convert_job(job, factors):
    units = Units(factors, job["t"]["from"] == 0)
    rules = {
        "let": units.convert,
        "output": units.convert_output,
        "events": units.convert_event,
        "data": units.convert_table,
    }
    converted = {
        key: {name: rule(value) for name, value in job[key].items()}
        for key, rule in rules.items()
        if key in job
    }
    converted["equations"] = [units.convert_equation(text) for text in job["equations"]]
    converted["start"] = units.convert_values(job["start"])
    converted["t"] = job["t"] | {end: job["t"][end] * units.time for end in ("from", "to")}
    return job | converted
