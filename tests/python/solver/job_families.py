"""Random second-order equations with their true outputs, for judge_test.py.

Each family returns a job and {output: true values, with the points in the order of the grid}."""

import numpy as np
from collocation import REAL, Signal, Trajectory, evaluate, formula, name_derivatives

TOLERANCES = [1e-4, 1e-6, 1e-9, 1e-9, 1e-9, 1e-11, 1e-13]


class Draw:
    """Random numbers, short enough to be read in a job."""

    def __init__(self, *seed):
        self.generator = np.random.default_rng(seed)

    def __call__(self, low, high):
        return float(f"{self.generator.uniform(low, high):.4g}")

    def log(self, low, high):
        return float(f"{np.exp(self.generator.uniform(np.log(low), np.log(high))):.4g}")

    def choice(self, *options):
        return options[self.generator.integers(len(options))]

    def axis(self, low, high, count):
        return np.sort(self.generator.uniform(low, high, count)).tolist()

    def grid(self, q_max=1.0, a_max=6.0, rows=4, columns=6):
        return {"q": self.axis(0, q_max, rows), "a": self.axis(0.2, a_max, columns)}

    def start(self, name="z"):
        return {name: self(-1.5, 1.5), f"{name}'": self(-1.5, 1.5)}


def list_points(grid):
    return dict(
        zip(grid, (x.ravel() for x in np.meshgrid(*grid.values(), indexing="ij")), strict=True)
    )


def integrate(job, breakpoints, force=None, start=None):
    """The reference solution. The equation of z comes last, after those of its background."""
    rates = {}
    for equation in job["equations"]:
        left, right = equation.split(" = ")
        name = left.rstrip("'")
        rates |= {f"d{name}": right, name: f"d{name}"} if left.endswith("''") else {name: right}
    rates["dz"] = force or rates["dz"]
    start = {name_derivatives(name): x for name, x in (start or job["start"]).items()}
    return Trajectory(rates, start, breakpoints, list_points(job["grid"]))


def with_series(draw, job, breakpoints, count, force=None):
    """Completes a job with z and z' as time series, or at the last time alone."""
    times = [
        float(breakpoints[0]),
        *draw.axis(float(breakpoints[0]), float(breakpoints[-1]), count),
    ]
    state = integrate(job, breakpoints, force).at(times)
    job["t"] = times
    if draw(0, 1) < 0.3:
        job["output"] = {"x": f"z(t[{count}])", "v": f"z'(t[{count}])"}
        return job, {"x": state["z"][:, -1], "v": state["dz"][:, -1]}
    job["output"] = {"x": "z", "v": "z'"}
    return job, {"x": state["z"], "v": state["dz"]}


def draw_pulse(draw, end, narrowest):
    """Returns a formula of t with a height of 1, and breakpoints that resolve it."""
    centre, width = draw(0.1 * end, 0.9 * end), draw.log(narrowest, 0.3)
    shape = draw.choice("exp(-X^2)", "sech(X)^2", "X*exp(-X^2)", "1/(1 + X^2)")
    offsets = width * np.array([-32, -16, -8, -4, -2, -1, 0, 1, 2, 4, 8, 16, 32])
    offsets = np.append(offsets, np.outer([-1, 1], width * 2.0 ** np.arange(6, 20)))
    inner = [t for t in sorted(centre + offsets) if 0 < t < end]
    return shape.replace("X", f"((t - {centre})/{width})"), [0, *inner, end]


def draw_periodic_drive(draw):
    """Returns a formula, its shortest period, and its breakpoints as fractions of the period."""
    om, length, c = draw(1.5, 4), draw(1, 3), draw.log(1e-12, 1)
    m, n = draw.choice((2, 3), (1, 2), (3, 4), (3, 1), (5, 2))
    cycles, duty = draw.choice(3, 4, 5), draw(0.1, 0.9)
    burst = f"sin({2 * cycles}*pi*t/{length})*step({cycles - 1}/{cycles} - mod(t/{length}, 1))"
    return draw.choice(
        (f"cos({m}*{om}*t) + {c}*sin({n}*{om}*t + {duty})", f"2*pi/{om}", []),
        (f"exp(sin({om}*t))", f"2*pi/{om}", []),
        (f"mod(t, {length})", str(length), []),
        (f"step({duty} - mod(t/{length}, 1))", str(length), [REAL(duty)]),
        (f"abs(sin({om}*t))", f"pi/{om}", []),
        (burst, str(length), [REAL(cycles - 1) / cycles]),
    )


def periods(draw):
    w, period_text, fractions = draw_periodic_drive(draw)
    period, damping, count = evaluate(period_text), draw.choice(0, draw(0, 0.3)), 7
    free = f"-{damping}*z' - (a + q*({w}))*z"
    force = free + draw.choice("", "", f" + {draw(0, 1)}*cos(2*pi*t/({period_text}))")
    job = {"equations": [f"z'' = {force}"], "start": draw.start(), "grid": draw.grid(2, 9)}
    if draw(0, 1) < 0.5:
        job["period"] = period_text
    cycle = [*(period * x for x in fractions), period]
    job, truth = with_series(
        draw, job, [0, *(k * period + t for k in range(count) for t in cycle)], 150
    )
    trace = integrate(job, [0, *cycle], free, {"z": 1, "z'": 0}).at([period])["z"]
    trace += integrate(job, [0, *cycle], free, {"z": 0, "z'": 1}).at([period])["dz"]
    half = np.maximum(abs(trace) / 2 * np.exp(damping * period / 2), 1)
    job["output"].update(tr="trace", growth="mu")
    truth.update(tr=trace, growth=np.arccosh(half) / period - damping / 2)
    job["output"]["cycle"], truth["cycle"] = "period", period + 0 * trace
    return job, truth


def backgrounds(draw):
    c, k, y0, width = draw(0.1, 1), draw(0.5, 2), draw(0.3, 3), draw.log(0.02, 0.2)
    rest, wall = {"y": y0, "y'": 0}, f"{c}*y/{width}^2*exp(-(y/{width})^2)"
    equations, start, w = draw.choice(
        ([f"y'' = -{k}*sin(y)"], rest, "cos(y)"),
        ([f"y'' = -{c}*y' - {k}*(y - 1)"], rest, "y^2"),
        ([f"y'' = -y^3 + {c}*cos({k}*t)"], {"y": y0 / 3, "y'": 0}, "y*y'"),
        ([f"y'' = {k}*(1 - y^2)*y' - y"], rest, "y"),
        ([f"y'' = -{20 * k}*y' - y + sin(t)"], rest, "y'"),
        ([f"y'' = -y + {wall}"], rest, "y"),
        ([f"r' = -{3 * c}*r", f"m' = -{4 * c}*m"], {"r": 1, "m": 100}, "r/(r + m)"),
        ([f"X' = X*({k} - Y)", "Y' = Y*(X - 1)"], {"X": y0, "Y": 1}, "X - Y"),
    )
    force = draw.choice(f"-(a + q*({w}))*z", f"-q*({w})^2/9*z' - a*z", f"-a*z + q*({w})")
    job = {"equations": [*equations, f"z'' = {force}"], "start": start | draw.start()}
    job |= {"grid": draw.grid(rows=3)}
    return with_series(draw, job, [0, draw(3, 16)], 200)


def draw_oscillator(draw):
    om, c = draw(0.5, 2.5), draw(0.01, 0.3)
    return draw.choice(
        f"-(a + q*cos({om}*t))*z",
        f"-{c}*z' - (a + q*cos({om}*t))*z",
        f"-{c}*z' - a*z + q*cos({om}*t)",
        f"-{c}*z' - a*sin(z) + q*cos({om}*t)",
        f"-{c}*z' - a*z - q*z^3",
    )


def reductions(draw):
    end, output, truth = draw(4, 12), {}, {}
    job = {"equations": [f"z'' = {draw_oscillator(draw)}"], "start": draw.start(), "t": end}
    job |= {"grid": draw.grid(a_max=4, rows=6, columns=8), "output": output}
    pulse, breakpoints = draw_pulse(draw, end, 1e-4)
    trajectory = integrate(job, breakpoints)
    is_simple = draw(0, 1) < 0.3  # for the reducer that uses the propagator
    for i in range(2):
        text = (
            draw.choice("z", "abs(z)")
            if is_simple
            else draw.choice("z", "z'", "z*z'", "z^2 + z'^2", "z*cos(t)", "tanh(3*z)")
        )
        begin, level = draw.choice(0, draw(0, end / 2)), draw(0.05, 0.95)
        window = f", t > {begin}" if begin > 0 else ""
        for kind, value in Signal(trajectory, text, begin).reduce(level).items():
            condition = "" if kind in ("max", "min") else f" > {level}"
            output[f"{kind}{i}"], truth[f"{kind}{i}"] = f"{kind}({text}{condition}{window})", value
    for i, text in enumerate(
        [] if is_simple else ["z^2", f"z*{pulse}", draw.choice("z^16", "z'", "exp(z)")]
    ):
        output[f"mean{i}"], truth[f"mean{i}"] = f"mean({text})", Signal(trajectory, text, 0).mean()
    return job, truth


EXPRESSIONS = [
    "sign(X)", "step(X - 0.3)", "floor(1e6*X)", "round(X*V)", "mod(1e4*X, 1)", "atan2(X, V)", "1/X",
    "tan(100*X)", "log(abs(X))", "sqrt(abs(X))", "max(X, V)", "tanh(1e6*X)", "X^2 + V^2/a", "V/X",
    "(X + 1e8) - 1e8", "cos(1e9*X)", "exp(-X^2)", "hypot(X, V)", "X", "V",
]  # fmt: skip


def outputs(draw):
    """Expressions of the solution, with rounding in the initial conditions and the times."""
    first, span, big = draw.choice(0, 0, draw.log(1, 1e5)), draw(2, 12), draw.log(1, 1e7)
    rounded, cancelling = {"z": f"cos({big}*a)", "z'": f"sin({big}*a)"}, f"(q + {big}) - {big}"
    start = draw.choice(draw.start(), rounded, {"z": cancelling, "z'": 1})
    force = draw_oscillator(draw) if first == 0 else draw.choice("-(a + q)*z", "-q*z' - a*sin(z)")
    job = {"equations": [f"z'' = {force}"], "start": start, "t": [first, first + span]}
    job["grid"] = draw.grid(rows=8, columns=8)
    exact_start = start | {"z": "q"} if start["z"] == cancelling else start  # long double cancels
    trajectory = integrate(job, [first, first + span], start=exact_start)
    job["output"], truth = {}, {}
    for i in range(24):
        offset = draw(0.1, 0.3) * span
        time = draw.choice(
            f"{first + offset}", f"{first} + pi*{offset}", f"({first} + {big} + {offset}) - {big}"
        )
        exact = REAL(first) + REAL(offset) if f"- {big}" in time else evaluate(time)
        state = trajectory.at([exact])
        text = draw.choice(*EXPRESSIONS)
        exact_text = "X" if "- 1e8" in text else text
        truth[f"o{i}"] = evaluate(exact_text, X=state["z"], V=state["dz"], a=state["a"])
        job["output"][f"o{i}"] = text.replace("X", f"z({time})").replace("V", f"z'({time})")
    job["output"]["size"], truth["size"] = f"lnabs(z({time}))", np.log(abs(state["z"]))
    return job, truth


def callables(draw):
    end, om = draw(5, 20), draw.log(1, 12)
    corner = draw(0.1 * end, 0.9 * end)
    pulse, around_pulse = draw_pulse(draw, end, 2e-4 * end)
    text, breakpoints = draw.choice(
        (f"cos({om}*t)", [0, end]),
        ("cos(2*pi*t)", [0, 16]),
        (f"sin({om}*t^2/{end})", [0, end]),
        (f"cos(t) + {draw(1, 20)}*{pulse}", around_pulse),
        (f"sin({om}*t)*step(t - {corner})", [0, corner, end]),
        (f"abs(t - {corner})/{end} + {draw.log(1e-9, 1)}*sin({om}*t)", [0, corner, end]),
    )
    force = draw.choice("-(a + q*W(t))*z", "-0.1*z' - a*z + q*W(t)", "-a*sin(z) + q*W(t)")
    job = {"equations": [f"z'' = {force}"], "start": draw.start(), "grid": draw.grid(rows=3)}
    job["data"] = {"W": Drive(text, formula(text))}
    return with_series(draw, job, breakpoints, 200, force.replace("W(t)", f"({text})"))


class Drive:
    """A Python function that cannot be traced, so that it must be sampled."""

    def __init__(self, text, function):
        self.text, self.function = text, function

    def __call__(self, t):
        return np.asarray(self.function({"t": np.asarray(t, float).astype(REAL)}), float)

    def __repr__(self):
        return f"lambda t: {self.text}"


def chaos(draw):
    """Driven oscillators and backgrounds, many of which are chaotic for a while."""
    c, om = draw(0.05, 0.25), draw(0.6, 2.1)
    job = {"grid": {"q": draw.axis(0.3, 1.2, 6), "a": draw.axis(0.8, 1.2, 3)}}
    force = draw.choice(
        f"-{c}*z' - (a - q*cos({om}*t))*sin(z)",
        f"-{c}*z' - a*sin(z) + q*cos({om / 2}*t)",
        f"-{c}*z' + a*z - z^3 + 0.4*q*cos({om}*t)",
        "-0.1*z' - (a + 0.3*q*cos(y))*z",
    )
    equations, start = [f"z'' = {force}"], {}
    if "y" in force:
        equations.insert(0, f"y'' = -{c}*y' - sin(y) + {draw(0.9, 1.3)}*cos({om / 2}*t)")
        start = draw.start("y")
    job |= {"equations": equations, "start": start | draw.start()}
    return with_series(draw, job, [0, draw(100, 400)], 300)


def draw_frequency(draw):
    """Returns formulas for g > 0, its integral, g'/g and g''/g, and a time span."""
    c, e, end = draw(0.3, 2), draw(0.1, 0.8), draw.log(3, 100)
    u, wave = f"(1 + ({c}*t)^2)", f"(1 + {e}*cos({c}*t))"
    return draw.choice(
        (
            f"1/{u}",
            f"atan({c}*t)/{c}",
            f"-2*{c}^2*t/{u}",
            f"{c}^2*(6*({c}*t)^2 - 2)/{u}^2",
            [-end, end],
        ),
        (
            wave,
            f"t + {e}/{c}*sin({c}*t)",
            f"-{e}*{c}*sin({c}*t)/{wave}",
            f"-{e}*{c}^2*cos({c}*t)/{wave}",
            [0, end / 4],
        ),
        (f"exp({e}*t)", f"exp({e}*t)/{e}", f"{e}", f"{e}^2", [-end / 4, c]),
        (
            f"sech({c}*t)",
            f"atan(sinh({c}*t))/{c}",
            f"-{c}*tanh({c}*t)",
            f"{c}^2*(1 - 2*sech({c}*t)^2)",
            [-4, 3],
        ),
        ("1/t", "log(t)", "-1/t", "2/t^2", [e, end]),
        ("1", "t", "0", "0", [0, end]),
    )


def phase(draw):
    """The Liouville transformation gives z = (A cos(n G) + B sin(n G)) / sqrt(g), where G' = g."""
    g, integral, slope, bend, span = draw_frequency(draw)
    equation = f"z'' = -(n^2*({g})^2 + ({bend})/2 - 0.75*({slope})^2)*z"
    n = np.exp(draw.axis(np.log(10), np.log(draw.log(300, 1e6)), 100))
    start = draw.start()
    fractions = [draw(0.1, 0.3) for _ in range(draw.choice(1, 2, 12))]
    texts = [f"{span[0]} + pi*{x * (span[1] - span[0])}" for x in fractions]
    job = {"equations": [equation], "start": start, "t": span, "grid": {"n": n.tolist()}}
    job["output"] = {}
    n, truth = n.astype(REAL), {}
    g0, angle0, slope0 = (evaluate(x, t=REAL(span[0])) for x in (g, integral, slope))
    a, b = REAL(start["z"]), (start["z'"] + slope0 / 2 * start["z"]) / (n * g0)
    for i, text in enumerate(texts):
        g1, angle, slope1 = (evaluate(x, t=evaluate(text)) for x in (g, integral, slope))
        cos, sin = (f(n * (angle - angle0)) * np.sqrt(g0 / g1) for f in (np.cos, np.sin))
        truth[f"x{i}"] = a * cos + b * sin
        truth[f"v{i}"] = n * g1 * (b * cos - a * sin) - slope1 / 2 * truth[f"x{i}"]
        job["output"].update({f"x{i}": f"z({text})", f"v{i}": f"z'({text})"})
    return job, truth


FAMILIES = [periods, backgrounds, reductions, outputs, callables, chaos, phase]
