"""The generator of random_jobs.py for jobs with "equations", and for traced functions."""

import math
import re

import numpy as np
import random_jobs
from random_jobs import DATA_FILE, FUNCTIONS, Draft, Features, Function

FUNCTION_FILE = "<right-hand side>"
NAMES = ["x", "y", "θ", "u", "v", *(f"s{k}" for k in range(30))]
INTERPOLATIONS = ["linear", "cspline", "akima", "steffen", "periodic"]
NUMPY = {
    **{name: getattr(np, name) for name in random_jobs.UNARY if hasattr(np, name)},
    **{f"a{name}": getattr(np, f"arc{name}") for name in ("sin", "cos", "tan", "tan2")},
    **{f"a{name}": getattr(np, f"arc{name}") for name in ("sinh", "cosh", "tanh")},
    "pow": np.power,
    "hypot": np.hypot,
    "mod": np.mod,
    "where": np.where,
    "sech": lambda x: 1 / np.cosh(x),
    "step": lambda x: 1.0 if x > 0 else 0.0,
    "erf": math.erf,
    "erfc": math.erfc,
}
feature = Features()


class System(Draft):
    """The equation of a variable is its `left` terms = its `right` terms."""

    def __init__(self, seed):
        super().__init__(seed)
        self.wildness /= 3  # a system makes more choices
        self.order, self.left, self.right = {}, {}, {}
        self.complex = set()  # names of variables
        self.frequency = None  # of all coefficients, if they are periodic
        self.job = {"let": {}, "grid": {}, "t": self.last, "start": {}, "output": {}}

    def states(self):
        return [name + "'" * k for name, order in self.order.items() for k in range(order)]

    def real_state(self):
        state = self.choice(self.states())
        if self.complex and not self.is_wild():
            return f"{self.choice(['re', 'im', 'abs', 'arg'])}({state})"
        return state

    def real_value(self, time):
        value = f"{self.choice(self.states())}({time})"
        return f"abs({value})" if self.complex else value

    def of_state(self, depth=2):
        return self.expression([self.real_state(), self.real_state(), "t"], depth)

    def of_time(self):
        if self.frequency is None or self.is_wild():
            return super().of_time()
        return self.expression([f"cos({self.frequency}*t)", f"sin(2*{self.frequency}*t)"], 1)

    def condition(self):
        x = self.choice([self.real_state(), self.real_state(), self.of_state(1)])
        return f"{x} {self.choice('<>')} {self.choice(['0', '0', self.factor()])}"

    def add_variable(self, name, order):
        self.order[name], self.left[name], self.right[name] = order, [name + "'" * order], []

    def add_term(self, text):
        self.right[self.choice(list(self.order))].append(text)


class RightHandSide:
    """The explicit equations of a System as a Python function, whose repr shows its source."""

    def __init__(self, d):
        self.states = [state.replace("'", "_") for state in d.states()]
        self.parameters = d.parameters
        rates = []
        for name, order in d.order.items():
            rates += [name + "'" * k for k in range(1, order)] + [" + ".join(d.right[name])]
        rates = ", ".join(rates).replace("'", "_").replace("^", "**")
        self.source = (
            f"def f(state, t, {', '.join(d.parameters)}):\n"
            f"    {', '.join(self.states)}, = state\n"
            f"    return [{rates}]\n"
        )
        scope = dict(NUMPY)
        exec(compile(self.source, FUNCTION_FILE, "exec"), scope)
        self.traced = scope["f"]

    def solve_like_scipy(self, hs, d):
        start = [d.number() for _ in self.states]
        args = tuple(float(d.positive()) for _ in self.parameters)
        if d.chance(0.5):
            swept = (hs.axis([args[0], d.number()]), *args[1:])
            times = np.linspace(d.first, d.last, 5)
            return hs.odeint(self.traced, start, times, args=d.choice([args, swept]))
        level = d.number()

        def event(_, state):
            return state[0] - level

        event.terminal = d.chance(0.5)
        options = {"events": d.choice([None, event]), "dense_output": d.chance(0.3)}
        return hs.solve_ivp(
            lambda t, state: self.traced(state, t, *args), (d.first, d.last), start, **options
        )

    def __repr__(self):
        return self.source


# ---- parameters and times ----

feature(1)(random_jobs.hill_parameters)
feature(0.1)(random_jobs.dense_grid)
feature(0.02)(random_jobs.fast_oscillations)
feature(0.3)(random_jobs.more_axes)
feature(0.2)(random_jobs.definitions)


@feature(0.3)
def other_span(d):
    d.first = d.number(-5, 5)
    d.last = d.first + d.choice([1, 1, -1]) * d.choice([abs(d.positive()), 10, 10, 300, 1e5])
    d.job["t"] = [d.first, d.last]


@feature(0.3)
def many_times(d):
    count = d.choice([1, 4097, 131072, 131073]) if d.is_wild() else d.choice([2, 7, 50])
    d.job["t"] = {"from": d.first, "to": d.last, "count": count}
    if d.is_wild():
        d.job["t"]["scale"] = "log"


@feature(0.07)
def times_with_parameters(d):
    d.job["t"] = [d.first, f"{d.last} + {d.choice(d.parameters)}"]


@feature(0.45)
def periodic_coefficients(d):
    d.frequency = d.factor()


# ---- the equations ----


@feature(1)
def linear_system(d):
    count = d.choice([8, 16, 33]) if d.is_wild() else d.choice([1, 1, 2, 2, 3, 5])
    for name in NAMES[:count]:
        d.add_variable(name, d.choice([1, 2, 2, 2, d.randint(1, 4 + d.is_wild())]))
        d.right[name].append(f"-(a + q*{d.of_time()})*{name}")
    for _ in range(d.randrange(2 * count)):
        d.add_term(f"-{d.choice([d.factor(), d.of_time()])}*{d.choice(d.states())}")


@feature(0.25)
def forcing(d):
    d.add_term(d.of_time())


@feature(0.45)
def nonlinear_terms(d):
    d.is_linear = False
    for _ in range(d.randint(1, 3)):
        x, y = d.choice(d.states()), d.choice(d.states())
        smooth = [f"-{x}^3", f"{x}*{y}", f"-sin({x} - {y})", f"100*(1 - {x}^2)*{y}"]
        jumps = [f"-{d.factor()}*sign({x})", f"where({d.condition()}, {x}, {d.of_state(1)})"]
        d.add_term(d.choice([*smooth, *jumps, d.of_state(), d.of_state()]))


@feature(0.07)
def stiffness(d):
    name = d.choice(list(d.order))
    state = name + "'" * (d.order[name] - 1)
    d.right[name].append(f"-1e{d.randint(3, 12)}*({state} - {d.of_time()})")


@feature(0.08)
def traced_function(d):
    if "L" not in d.parameters:
        d.function = RightHandSide(d)
        d.order = dict.fromkeys(d.function.states, 1)


@feature(0.08)
def background(d):
    if not d.function:
        d.add_term(f"-q*{d.expression(['b'], 1)}*{d.choice(d.states())}")
        d.add_variable("b", 2)
        d.right["b"].append(d.choice(["-sin(b)", "-b^3", "-b", "(1 - b^2)*b' - b", "-sign(b)"]))


@feature(0.2)
def mass_matrix(d):
    for _ in range(0 if d.function else d.randint(1, 3)):
        name, other = d.choice(list(d.order)), d.choice(list(d.order))
        entry = d.choice([d.factor(), d.of_time(), d.of_time() if d.is_linear else d.of_state(1)])
        d.left[name].append(f"{d.choice([0.3, 0.3, -1])}*{entry}*{other}" + "'" * d.order[other])


@feature(0.15)
def complex_variables(d):
    if d.function or not (d.is_linear or d.chance(0.2)):
        return
    for name in d.sample(list(d.order), d.randint(1, len(d.order))):
        d.complex.add(name)
        d.left[name][0] = f"{d.choice(['i', '(1 + 0.1j)'])}*{d.left[name][0]}"
    x = d.choice(d.states())
    d.add_term(d.choice([f"exp(i*t)*{x}", f"conj({x})", f"abs({x})^2*{x}", f"sqrt({x})", "0"]))


def make_table(d, first, last):
    inner = {
        first + (last - first) * d.random() ** d.choice([1, 9]) for _ in range(d.randrange(30))
    }
    t = [first, *sorted(inner), last]
    if d.chance(0.4):
        terms = 17 if d.is_wild() else d.choice([1, 2, 4, 16])
        pieces = [[d.number(-1, 1) for _ in range(terms)] for _ in t[1:]]
        return {"breakpoints": t, "coefficients": pieces}
    values = [d.number() for _ in t[1:]]
    table = {"t": t, "w": [*values, values[0]]}
    if d.chance(0.3):
        table["error"] = [abs(d.number(0, 0.1)) for _ in t]
    return {"table": table, "interpolation": d.choice(INTERPOLATIONS)}


@feature(0.15)
def data(d):
    for name in [] if d.function else d.sample(["W", "V"], d.randint(1, 2)):
        table = make_table(d, *sorted([d.first, d.last]))
        function = {"is": Function(d.choice(FUNCTIONS).format(c=f"({d.positive()})"))}
        entry = d.choice([table] * 5 + [{"file": str(DATA_FILE)}, function])
        if entry is not function:
            entry["outside"] = d.choice(["error", "constant", "extrapolate"])
        d.job.setdefault("data", {})[name] = entry
        argument = d.choice(["t", "t", f"{d.factor()}*t - {d.factor()}"])
        call = f"{name}({d.of_state(1) if d.chance(0.4) else argument})"
        d.add_term(d.choice([call, f"{call}*{d.choice(d.states())}", d.expression([call], 1)]))


@feature(1)
def equations_and_start(d):
    if not d.function:
        sides = [(" + ".join(d.left[name]), " + ".join(d.right[name])) for name in d.order]
        d.job["equations"] = [f"{left} = {right}" for left, right in sides]
    for state in d.states():
        d.job["start"][state] = d.choice([0, 1, d.number(), d.expression(d.parameters, 1)])
    if d.is_linear and not d.function and d.chance(0.3 if d.frequency else 0.02):
        d.job["start"] = "periodic"


@feature(0.25)
def events(d):
    for name in d.sample(["hit", "lost", "kick"], d.choice([1, 1, 2, 3])):
        x = d.choice(d.states())
        value = d.choice([f"-{d.factor()}*{x}", f"-0.5*{x}", "0", d.of_state(1)])
        action = d.choice([{"stop": True}, {"set": {x: value}}, {"set": {x: value}}, {}])
        d.job.setdefault("events", {})[name] = {"when": d.condition(), **action}
        if d.chance(0.7):
            time = f"{d.choice(['first', 'last'])}({name})"
            d.add_output(d.choice([f"count({name})", time, "end", d.real_value(time)]))


# ---- outputs and options ----


@feature(0.6)
def floquet(d):
    if not (d.is_linear and d.frequency and "events" not in d.job) and not d.is_wild():
        return
    if d.chance(0.3) or "data" in d.job:
        d.job["period"] = d.number() if d.is_wild() else f"2*pi/abs({d.frequency or 1})"
    k = d.choice([-1, 40]) if d.is_wild() else d.randrange(len(d.states()))
    part = d.choice(["abs", "arg", "re", "im"])
    outputs = [
        "mu",
        "stable",
        "re(trace)",
        "period",
        f"quasienergy[{k}]",
        f"{part}(multiplier[{k}])",
    ]
    outputs += ["nu"] * (len(d.states()) == 2)
    for text in d.sample(outputs, d.randint(1, 3)):
        d.add_output(text)


@feature(0.3)
def reductions(d):
    for _ in range(d.randint(1, 2)):
        x = d.choice([d.real_state(), f"abs({d.real_state()})", d.of_state()])
        window = f", t > {d.first + d.positive()}" if d.chance(0.3) else ""
        extremum = f"{d.choice(['max', 'min', 'mean'])}({x}{window})"
        crossing = f"{d.choice(['first', 'last', 'count'])}({d.condition()}{window})"
        value = d.real_value(f"first({d.condition()})")
        d.add_output(d.choice([extremum, extremum, crossing, f"count({x} = 0)", value]))


@feature(0.15)
def measurements(d):
    x, y = d.real_state(), d.choice([d.real_state(), d.of_state()])
    level = d.choice([f"max({x})/2", f"mean({x})", f"min({y})", d.real_value("end")])
    time = d.choice([f"argmax({x})", f"first({d.condition()})", f"last({x} > {level})"])
    window = f", t {d.choice('<>')} {time}" if d.chance(0.4) else ""
    average = d.choice(["integral", "rms", "std", "frequency", "max"])
    crossing = d.choice(["duration", "first", "last", "count"])
    d.add_output(d.choice([f"{average}({y}{window})", f"{crossing}({y} > {level}{window})"]))


@feature(0.12)
def section(d):
    length = d.choice([0, 1, 100000, 1e9]) if d.is_wild() else d.choice([2, 8, 64])
    when = "period" if d.frequency and d.chance(0.5) else d.condition()
    if d.chance(0.4):
        when = f"peak({d.of_state(1)}, {d.choice([0, 0.01, 1])})"
        d.add_output(f"{d.choice(['first', 'last', 'count'])}({when})")
    entries = f"section({d.choice([d.real_state(), d.of_state(1)])}, {when}, {length})"
    d.add_output(d.choice([entries, entries, f"{entries}[-2]", f"repeats({entries}, 0.01)"]))


@feature(0.08)
def lyapunov(d):
    d.add_output(d.choice(["lyapunov", f"lyapunov(t > {d.first + d.positive()})"]))


@feature(0.2)
def series(d):
    d.add_output(d.choice([d.real_state(), d.of_state()]))


@feature(1)
def values_at_times(d):
    while not d.job["output"] or d.chance(0.2):
        value = d.real_value(d.choice([d.time(), "end", "t[-1]"]))
        d.add_output(d.choice([value, value, f"lnabs({value})", d.expression([value], 1)]))


@feature(0.15)
def derivatives(d):
    for _ in range(d.choice([1, 1, 2, 3])):
        d.add_output(f"diff({d.choice(list(d.job['output'].values()))}, {d.choice(d.parameters)})")


feature(0.3)(random_jobs.tolerance)


@feature(0.1)
def absolute_tolerance(d):
    atol = d.number() if d.is_wild() else d.choice([1e-12, 1e-3])
    d.job["atol"] = d.choice([atol, {d.choice(d.states()): atol}])


@feature(0.2)
def options(d):
    tiles = [d.randint(1, 2), d.randint(1, 2)]
    d.job |= d.choice([{"solver": "point"}, {"errors": False}, {"tiles": tiles}])


@feature(0.1)
def steady(d):
    keys = d.choice([{}, {"after": d.positive()}, {"cycle": d.positive()}])
    if d.frequency or d.chance(0.5):
        keys["section"] = "period" if d.frequency else d.condition()
    if d.is_wild():
        keys["conserved"] = [d.of_state(1)]
    d.job["steady"] = keys
    d.add_output(d.choice(["mu", "stable", "cycle", "returns", "abs(multiplier[0])"]))
    if "section" not in keys:
        d.add_output("im(eigenvalue[-1])")


@feature(0.1)
def find(d):
    if isinstance(d.job.get("start"), dict) and d.job["start"]:
        d.job["start"][d.choice(list(d.job["start"]))] = "unknown"
    d.job["find"] = {"unknown": d.choice([d.number(), {"from": d.number(), "to": d.number()}])}
    d.job["such_that"] = f"{d.choice(list(d.job['output'].values()))} {d.choice('==<')} 0.5"


@feature(0.05)
def carry(d):
    axes = list(d.job["grid"]) or ["none"]
    d.job["carry"] = d.choice([axes[-1], {"along": axes[-1], "direction": axes[0]}])


@feature(0.1)
def noise(d):
    if d.function or not isinstance(d.job.get("equations"), list):
        return
    factors = ["0.1", d.choice(d.parameters), f"sqrt({d.real_state()})", d.of_state(1)]
    d.job["equations"] = [f"{x} + ({d.choice(factors)})*xi" for x in d.job["equations"]]
    d.job["noise"] = {d.choice(["ito", "stratonovich"]): "xi", "paths": d.choice([1, 200])}
    for name, text in d.job["output"].items():
        d.job["output"][name] = f"{d.choice(['expect', 'variance', 'sample'])}({text})"
    if d.job["noise"]["paths"] == 1 and d.chance(0.6):  # single runs
        d.job["output"] = {
            name: re.sub(r"^\w+", "sample", x) for name, x in d.job["output"].items()
        }
        if d.chance(0.3):
            d.job["noise"]["step"] = d.choice([0.05, d.positive(), d.choice(d.parameters)])


def delayed_state(d):
    lag = d.choice([d.positive(), d.factor(), d.choice(d.parameters), "1e-9"])
    return f"{d.choice(d.states())}(t - ({d.of_state(1) if d.is_wild() else lag}))"


@feature(0.15)
def delays(d):
    if d.function or not isinstance(d.job.get("equations"), list):
        return
    for _ in range(d.randint(1, 3)):
        term = d.expression([delayed_state(d), d.choice(d.states())], 0 if d.is_linear else 1)
        d.job["equations"][d.randrange(len(d.order))] += f" - ({d.factor()})*({term})"
    if isinstance(d.job["start"], dict) and d.chance(0.4):
        d.job["start"][d.choice(d.states())] = d.choice([d.of_time(), f"step(t - ({d.first}))"])
    signal = f"abs({delayed_state(d)})"
    if d.chance(0.3):
        d.add_output(d.choice([signal, f"max({signal})", f"section({signal}, {d.condition()}, 4)"]))
    if d.chance(0.15):
        event = {"when": f"{signal} > {d.positive()}", "set": {d.choice(d.states()): signal}}
        d.job.setdefault("events", {})["echo"] = event


def generate(seed):
    """The System of a seed: its `job` is complete, and it can make further random choices."""
    return feature.apply(System(seed))
