"""A seeded generator of jobs that combine all features, including singular and extreme values.

A job begins as a minimal valid one, and each `feature` then modifies it with its own probability.
To cover a new feature, write such a function; adding it last leaves the other choices of each seed
unchanged. Many jobs are invalid on purpose, but most should reach the solver. This file generates
single oscillators with a drive w, for the Hill methods, and random_systems.py generates systems.
"""

import math
import random
from pathlib import Path

import numpy as np

UNARY = [
    "sqrt",
    "cbrt",
    "exp",
    "exp2",
    "expm1",
    "log",
    "log2",
    "log10",
    "log1p",
    "sin",
    "cos",
    "tan",
    "asin",
    "acos",
    "atan",
    "sinh",
    "cosh",
    "tanh",
    "sech",
    "asinh",
    "acosh",
    "atanh",
    "erf",
    "erfc",
    "abs",
    "sign",
    "floor",
    "ceil",
    "round",
    "step",
]
BOUNDED = ["sin", "cos", "atan", "tanh", "sech", "erf", "abs", "sign", "step"]
BINARY = ["pow", "atan2", "hypot", "min", "max", "mod"]
EXTREMES = (0, -0.0, -1, 5e-324, 1e-300, 1e-20, 1e-9, 1e3, 1e6, -1e6, 1e9, 1e20, 1e300, -1.7e308)
SINGULAR = (  # of one variable
    "1/{x}",
    "1/({x} - 1)^2",
    "log(abs({x}))",
    "sqrt(1 - {x})",
    "tan({x})",
    "sin(1/{x})",
    "tan(1/{x})",
    "floor(1/{x})",
    "mod(1, {x})",
    "mod({x}, 1e-20)",
    "sign(sin(1e6*{x}))",
    "exp(exp({x}))",
    "exp(-1e12*({x} - 1)^2)",
    "{x}^{x}",
    "0/(0*{x})",
)
FUNCTIONS = (  # Python drives of t and a number
    "np.cos({c}*t)",
    "math.sin({c}*t) if abs({c}*t) < 1e300 else 0",
    "np.sign(np.sin({c}*t))",
    "np.abs(t - {c})",
    "np.exp(-(t - {c})**2)",
    "np.float64({c})/t",
    "np.sin(np.float64({c})/t)",
    "np.round(np.cos(t), 7)",
)
DATA_FILE = Path(__file__).resolve().parents[3] / "client/examples/oscillators/measured.csv"


class Function:
    """A Python function of t whose repr reproduces it."""

    def __init__(self, body):
        self.source = f"lambda t: {body}"
        self.function = eval(self.source, {"np": np, "math": math})

    def __call__(self, t):
        with np.errstate(all="ignore"):
            return self.function(np.asarray(t)[()])

    def __repr__(self):
        return self.source


class Draft(random.Random):
    """A job under construction, and the random choices for it."""

    def __init__(self, seed):
        super().__init__(seed)
        self.wildness = self.choice([0, 0.02, 0.05, 0.2])  # probability of each extreme choice
        self.first, self.last = 0, self.choice([1, 3, 10, 30])
        self.parameters = ["q", "a"]  # axes and constants
        self.background = []  # its variables
        self.is_linear = True
        self.function = None  # replaces the job's equations
        self.job = {"let": {"w": "cos(2*t)"}, "grid": {}, "t": self.last, "output": {}}
        self.job |= {"equations": ["z'' = -(a + q*w)*z"], "start": {"z": 1, "z'": 0}}

    def chance(self, probability):
        return self.random() < probability

    def is_wild(self):
        return self.chance(self.wildness)

    def number(self, low=-2.0, high=4.0):
        return self.choice(EXTREMES) if self.is_wild() else round(self.uniform(low, high), 2)

    def positive(self):
        return self.number(0.1, 3)

    def factor(self):
        """A number or a parameter, as text."""
        return self.choice(self.parameters) if self.chance(0.3) else f"({self.positive()})"

    def time(self):
        if self.is_wild():
            return self.choice([*map(str, EXTREMES), "t[99999]", self.factor()])
        inside = self.first + (self.last - self.first) * self.random()
        return self.choice([repr(self.last), repr(inside), "t[0]"])

    def expression(self, variables, depth=2):
        """An expression of the variables; bounded and defined everywhere unless it is wild."""
        variable = self.choice(variables)
        if self.is_wild():
            return f"({self.choice(SINGULAR).format(x=variable)})"
        if depth == 0:
            return f"{self.factor()}*{variable}" if self.chance(0.5) else variable
        x, y = (self.expression(variables, self.randrange(depth)) for _ in range(2))
        if self.is_wild():
            unary, binary = self.choice(UNARY), self.choice(BINARY)
            return self.choice([f"{unary}({x})", f"{binary}({x}, {y})", f"({x})/({y})"])
        forms = [f"{self.choice(BOUNDED)}({x})", f"cos({x})", f"sin({x})*cos({y})"]
        return self.choice([*forms, f"(sin({x}) + tanh({y}))", f"mod({x}, {self.positive()})"])

    def of_time(self):
        return self.expression(["t", *self.background])

    def values(self):
        """A short axis."""
        if self.chance(0.5):
            return [self.number() for _ in range(self.randint(1, 3))]
        count = self.choice([1, 2, 3, 5])
        if self.chance(0.2):
            return {"from": self.positive(), "to": self.positive(), "count": count, "scale": "log"}
        return {"from": self.number(), "to": self.number(), "count": count}

    def add_output(self, text):
        self.job["output"][f"F{len(self.job['output'])}"] = text


class Features(list):
    """Functions that modify a Draft. As a decorator, it registers one with its probability."""

    def __call__(self, probability):
        def register(function):
            self.append((probability, function))
            return function

        return register

    def apply(self, draft):
        for probability, function in self:
            if draft.chance(probability):
                function(draft)
        return draft


feature = Features()


# ---- parameters and times ----


@feature(1)
def hill_parameters(d):
    for name in d.parameters:
        if d.chance(0.8):
            d.job["grid"][name] = d.values()
        else:
            d.job["let"][name] = d.number()


@feature(0.05)
def dense_grid(d):
    """Enough points for the solver to interpolate tiles."""
    for name in d.parameters:
        d.job["let"].pop(name, None)
        d.job["grid"][name] = {"from": d.number(), "to": d.number(), "count": d.randint(30, 90)}


@feature(0.05)
def fast_oscillations(d):
    d.job["let"].pop("a", None)
    d.job["grid"]["a"] = [10 ** d.uniform(3, 12) for _ in range(2)]


@feature(0.3)
def more_axes(d):
    for name in d.sample(["k", "Om", "eps", "c"], d.choice([1, 1, 2, 4])):
        d.job["grid"][name] = [d.positive() for _ in range(d.randint(1, 2))]
        d.parameters.append(name)


@feature(0.2)
def definitions(d):
    d.job["let"]["L"] = d.expression(d.parameters, 1)
    d.parameters.append("L")


@feature(0.2)
def other_span(d):
    d.first = d.number(-5, 5)
    d.last = d.first + d.choice([abs(d.positive()), 300, 1e5])
    d.job["t"] = [d.first, d.last]


@feature(0.3)
def many_times(d):
    count = d.choice([1, 4096, 4097, 131073]) if d.is_wild() else d.choice([2, 7, 50])
    d.job["t"] = {"from": d.first, "to": d.last, "count": count}


@feature(0.07)
def times_with_parameters(d):
    d.job["t"] = [d.first, f"{d.last} + abs({d.choice(d.parameters)})"]


# ---- the drive ----


@feature(0.25)
def background(d):
    equations = d.job["equations"]
    d.background = d.choice([["y", "y'"], ["y", "y'"], ["r", "s", "x"]])
    d.job["start"] |= {name: d.choice([d.factor(), d.number()]) for name in d.background}
    if "y" in d.background:
        linear = f"-(2 + {d.expression(['t'], 1)})*y"
        force = d.choice(["-sin(y)", "-y^3", "(1 - y^2)*y' - y", f"{d.of_time()} - y"])
        equations.append(f"y'' = {d.choice([linear, force])}")
    else:
        equations += ["r' = s", f"s' = {d.of_time()} - r", f"x' = {d.of_time()} - {d.factor()}*x"]
    d.job["let"]["w"] = d.choice([d.background[0], d.of_time()])


@feature(0.5)
def formula(d):
    d.job["let"]["w"] = d.of_time()


def use_data(d, entry):
    d.job["data"], d.job["let"]["w"] = {"W": entry}, "W(t)"


@feature(0.2)
def table(d):
    rows = d.choice([2, 5, 12, 200])
    inner = sorted(
        {d.first + (d.last - d.first) * d.random() ** d.choice([1, 9]) for _ in range(rows)}
    )
    t = [d.first, *inner, d.last]
    kind = d.choice(["linear", "cspline", "akima", "steffen", "periodic", "piecewise"])
    values = [d.number() for _ in t[1:]]
    entry = {"table": {"t": t, "w": [*values, values[0]]}, "interpolation": kind}
    if kind == "piecewise":
        entry["breaks"] = t[1 :: d.randint(1, 16)]
    if d.chance(0.3):
        entry["table"]["error"] = [abs(d.number(0, 0.1)) for _ in t]
    use_data(d, entry)


@feature(0.03)
def python_function(d):
    use_data(d, {"is": Function(d.choice(FUNCTIONS).format(c=f"({d.positive()})"))})


@feature(0.3)
def listed_breaks(d):
    for entry in d.job.get("data", {}).values():
        entry.setdefault(
            "breaks", sorted({d.uniform(d.first, d.last) for _ in range(d.randint(1, 9))})
        )


# ---- the equation ----


@feature(0.25)
def coefficients(d):
    u, v, damping = (d.choice([x, d.factor(), d.of_time()]) for x in "010")
    d.job["equations"][0] = f"z'' + {damping}*z' + ({u} + a*{v} + q*w)*z = 0"


@feature(0.45)
def own_equation(d):
    terms = [f"-(a + q*{d.choice(['w', d.of_time()])})*z"]
    terms += [f"-{d.factor()}*z'"] * d.chance(0.5)
    terms += [f"{d.factor()}*{d.of_time()}"] * d.chance(0.3)
    if d.chance(0.5):
        d.is_linear = False
        state = d.expression(["z", "z'", "t"])
        terms.append(d.choice([state, "-z^3", "z^2", "-0.3*sign(z')", "100*(1 - z^2)*z'"]))
    d.job["equations"][0] = "z'' = " + " + ".join(terms)


@feature(0.3)
def initial_conditions(d):
    for name in "z", "z'":
        d.job["start"][name] = d.choice([0, d.number(), d.expression(d.parameters, 1)])


# ---- outputs and options ----


@feature(0.25)
def floquet(d):
    if not d.is_linear and not d.is_wild():
        return
    frequency = d.factor()
    period = d.choice([None, "find", f"2*pi/abs({frequency})"])
    if "data" in d.job:
        period = d.last - d.first
        d.job["let"]["w"] = f"W({d.first} + mod(t - ({d.first}), {period}))"
    elif not d.background and d.chance(0.8):
        d.job["let"]["w"] = d.expression([f"cos({frequency}*t)"], 1)
    if period is not None:
        d.job["period"] = d.number() if d.is_wild() else period
    late = f"lnabs(z({d.choice([1, 100, 1e9])}*period))"
    for text in d.sample(["mu", "nu", "trace", "stable", "period", late], d.randint(1, 3)):
        d.add_output(text)


@feature(0.3)
def reductions(d):
    for _ in range(d.randint(1, 2)):
        x = d.choice(["z", "abs(z)", "z^2 + z'^2/a", d.expression(["z", "z'", "t"])])
        condition = f"{x} {d.choice('<>')} {d.factor()}"
        window = f", t > {d.first + d.positive()}" if d.chance(0.3) else ""
        d.add_output(
            d.choice(
                [
                    f"{d.choice(['max', 'min', 'mean'])}({x}{window})",
                    f"{d.choice(['first', 'last', 'count'])}({condition}{window})",
                    f"count({x} = 0)",
                ]
            )
        )


@feature(0.2)
def series(d):
    d.add_output(d.choice(["z", "z'", "lnabs(z)", d.expression(["z", "z'"])]))


@feature(1)
def values_at_times(d):
    while not d.job["output"] or d.chance(0.3):
        value = d.choice(["z({})", "z'({})", "lnabs(z({}))"]).format(d.time())
        d.add_output(d.choice([value, d.expression([value], 1)]))


@feature(0.3)
def tolerance(d):
    d.job["tolerance"] = d.number() if d.is_wild() else d.choice([1e-14, 1e-12, 1e-6, 0.1])


@feature(0.3)
def options(d):
    tiles = [d.randint(1, 2), d.randint(1, 2)]
    d.job |= d.choice(
        [{"solver": "point"}, {"solver": "auto"}, {"errors": False}, {"tiles": tiles}]
    )


@feature(0.02)
def data_file(d):
    kind = d.choice(["linear", "cspline", "akima"])
    use_data(d, {"file": str(DATA_FILE), "interpolation": kind, "outside": "constant"})


def generate(seed):
    """The Draft of a seed: its `job` is complete, and it can make further random choices."""
    return feature.apply(Draft(seed))
