"""Small random jobs, and extensions that change their numerical method but not their solution."""

END = 12
SYSTEMS = [  # each has the parameter p and the input u
    ({"x": "y", "y": "-p*x - 0.2*y + u"}, {"x": 1, "y": 0}),
    ({"x": "-p*x + y", "y": "-0.5*y + u"}, {"x": 0, "y": 1}),
    ({"x": "x - x^3/3 - y + u", "y": "0.1*p*(x + 0.7 - 0.8*y)"}, {"x": -1, "y": 1}),
    ({"x": "x*(p - y)", "y": "y*(x - 1) + u"}, {"x": 2, "y": 0.5}),
    # x decays by many digits, and returns.
    ({"x": "4*p*(T - 6)*x*(1 - x)", "y": "x - y + u"}, {"x": 0.5, "y": 0}),
    ({"x": "y^2/(1 + y^2) - p*x", "y": "1 - y + u"}, {"x": 0, "y": 0}),
    ({"x": "y", "y": "-p*sin(x) - 0.3*y + u"}, {"x": 2.5, "y": 0}),
    ({"x": "y", "y": "p*(1 - x^2)*y - x + u"}, {"x": 0.1, "y": 0}),
    ({"x": "1/(1 + exp(-8*p*(y - 0.5))) - x", "y": "0.8 - x*y + u"}, {"x": 0.1, "y": 0.1}),
    (
        {"x": "re(z) - x", "y": "im(z) - 0.5*y + u", "z": "(1 + p*i)*z - z^2*conj(z) + 0.1*y"},
        {"x": 0, "y": 0, "z": "0.2 + 0.1*i"},
    ),
]
# T is the time since the start, also in a backward integration.
INPUTS = [
    "0",
    "sin(3*T)",
    "step(T - 3)",
    "(T < 4)",
    "(T > 2*p)*(T < 2*p + 0.5)",
    "50*exp(-((T - 5)/0.01)^2)",
    "300/(1 + ((T - 7)/0.001)^2)",
    "where(T > 2, 1000*exp(-1000*(T - 2)), 0)",
    "where(T > 4, 1e6*(T - 4)*exp(-1000*(T - 4)), 0)",
    "where(T > 3, 1e-4*exp(-3000*p*(T - 3)), 0)",
    "where(T > 5, 500/(1 + 500*(T - 5))^4, 0)",
    "sqrt(max(T - 3, 0))/3",
    "(mod(T, 3) < 1)",
    "(sin(2*T) > 0.9)",
    "5*sin(T/2)^200",
    "max(T - 5, 0)/5",
    "abs(sin(T))",
    "max(x - 0.4, 0)/4",
    "1 + tanh((T - 6)/0.001)",
    "W(t)",
]
TABLE = {
    "table": {"t": [0, 3, 3.001, 3.002, 8, END], "w": [0, 0, 200, 0, 1, 0]},
    "interpolation": "linear",
}
EVENTS = [
    {"dose": {"every": 2.5, "set": {"y": "y + 0.5"}}},
    {"kick": {"at": [1, 6], "set": {"y": "y/2 + 0.2*p"}}},
    # If y were kept, van der Pol's negative damping would cause exponentially many drops.
    {"drop": {"when": "x > 0.6", "set": {"x": "x/2", "y": "y/2"}}},
    {"halt": {"when": "y > 1.3", "stop": True}},
]
# The triggers of two events that share an instant. Their resets do not commute.
TRIGGER_PAIRS = [
    ({"every": 2.5}, {"every": 2.5}),
    ({"every": 2.5}, {"every": 5}),
    ({"at": [1, 6]}, {"at": [1, 6]}),
    ({"at": "3*p"}, {"at": "3*p"}),
    ({"at": 6}, {"every": 3}),
    ({"when": "T > 3"}, {"when": "T > 3"}),
    ({"when": "T > 6"}, {"at": 6}),
    ({"when": "x > 0.6"}, {"when": "x > 0.6"}),
]
SHRINKING_RESETS = [{"x": "x/2", "y": "y/2"}, {"y": "y/2 + x/10"}]
RESETS = [*SHRINKING_RESETS, {"y": "y + 0.5"}, {"y": "y/2 + 0.2*p"}]
PAIR_OUTPUTS = ["y(end)", "y(first(two))", "x(last(two))", "y(last(one))"]
OUTPUTS = [
    "x(end)",
    "y(end)",
    "x(6)",
    "log(abs(x(6)))",
    "y",
    "x*y",
    "max(y)",
    "max(x^2 + y^2)",
    "min(x, t > 1)",
    "mean(x*y)",
    "mean(y, 2 < t < 9)",
    "first(y > 1.1)",
    "last(x > 0.3)",
    "count(x > 0.3)",
    "argmax(y)",
    "section(y, x > 0.3, 2)",
]
TOLERANCES = [1e-3, 1e-4, 1e-5, 1e-6, 1e-7, 1e-9, 1e-10]

FAST_RATES = [1e6, 1e7, 1e9]
# An explicit step is stable up to a rate times step size of about 10, so it would need over a
# million steps. A stiff extension that finishes within this limit has taken implicit steps.
STIFF_STEPS_MAX = 50_000
NOISY_STEPS_MAX = 200_000


def write_equations(rates, is_backward):
    return [f"{x}' = -({f})" if is_backward else f"{x}' = {f}" for x, f in rates.items()]


def add_event_pair(job, rng):
    """Replaces the events by a pair. The output `firings` counts the second event."""
    triggers = rng.choice(TRIGGER_PAIRS)
    resets = rng.sample(SHRINKING_RESETS if "x" in triggers[0].get("when", "") else RESETS, 2)
    events = {
        name: trigger | {"set": reset}
        for name, trigger, reset in zip(("one", "two"), triggers, resets, strict=True)
    }
    outputs = {"pair": rng.choice(PAIR_OUTPUTS), "firings": "count(two)"}
    return job | {"events": events, "output": job["output"] | outputs}


def draw_job(rng, has_event_pair=False):
    (rates, start), u = rng.choice(SYSTEMS), rng.choice(INPUTS)
    is_backward = rng.random() < 0.2
    first, last = (END, 0) if is_backward else (0, END)
    job = {
        "equations": write_equations(rates, is_backward),
        "start": start,
        "let": {"u": u, "T": f"{END} - t" if is_backward else "t"},
        "t": {"from": first, "to": last, "count": rng.choice([7, 7, 50])},
        "grid": {"p": [0.5, 1, rng.choice([2, round(rng.uniform(1.1, 2), 3)])]},
        "output": {f"o{k}": text for k, text in enumerate(rng.sample(OUTPUTS, rng.randint(1, 2)))},
    }
    if rng.random() < 0.4:
        job["events"] = rng.choice(EVENTS)
    if rng.random() < 0.2:  # a single point takes implicit steps sooner
        job["grid"] = {"p": job["grid"]["p"][-1:]}
    if u == "W(t)":
        job["data"] = {"W": TABLE}
    return add_event_pair(job, rng) if has_event_pair else job


def extend(job, rates, start):
    """Adds variables, and an output that reads the first of them."""
    name = next(iter(rates))
    return job | {
        "equations": job["equations"] + write_equations(rates, job["t"]["to"] == 0),
        "start": job["start"] | start,
        "output": job["output"] | {f"extra_{name}": f"{name}(end)"},
    }


def add_nothing(job, rng):
    return job


def add_follower(job, rng):
    rates = {"s": f"{rng.choice(FAST_RATES)}*(1 + x^2 - s)"}
    return extend(job, rates, {"s": 1}) | {"max_steps": STIFF_STEPS_MAX}


def add_ring(job, rng, sizes=(8, 12, 20, 30, 62, 62, 120, 298)):
    size = rng.choice(sizes)
    rates = {f"r{j}": f"r{(j - 1) % size} - r{j} - 0.01*r{j}^3" for j in range(size)}
    return extend(job, rates, {f"r{j}": 1 + j % 3 for j in range(size)})


def add_dense_network(job, rng):
    size = rng.choice([8, 16, 24])
    rates = {}
    for j in range(size):
        row = " + ".join(f"{rng.uniform(-1, 1) / size:.4f}*n{k}" for k in range(size))
        rates[f"n{j}"] = f"tanh(0.5 + {row}) - n{j}"
    return extend(job, rates, {f"n{j}": 0.1 * (1 + j % 5) for j in range(size)})


def add_mean_field(job, rng):
    """Its Jacobian is too large for Taylor series, so Runge-Kutta steps can defer no point."""
    size = rng.choice([257, 298])
    field = {"field": "(" + " + ".join(f"m{j}" for j in range(size)) + f")/{size}"}
    rates = {f"m{j}": f"0.2*(1 - field*m{j})" for j in range(size)}
    return extend(
        job | {"let": job["let"] | field}, rates, {f"m{j}": 1 + j % 3 for j in range(size)}
    )


def needs_taylor_series(job):
    """Whether the job has a state that decays and returns."""
    return "(T - 6)*x" in job["equations"][0]


def add_taylor_ring(job, rng):
    return add_ring(job, rng) | {"solver": "taylor"}


def add_taylor_network(job, rng):
    return add_dense_network(job, rng) | {"solver": "taylor"}


def add_noise(job, rng):
    """The outputs become means over the paths. The output `spread` shows that the noise acts."""
    calculus, factor = rng.choice([("white", "1"), ("ito", "cos(w)"), ("stratonovich", "cos(w)")])
    return job | {
        "equations": [*job["equations"], f"w' = -w + 0.3*{factor}*xi"],
        "start": job["start"] | {"w": 0},
        "noise": {calculus: "xi", "paths": 64},
        "output": {name: f"expect({text})" for name, text in job["output"].items()}
        | {"spread": "variance(w(end))"},
        "max_steps": NOISY_STEPS_MAX,
    }


def refuses_noise(job):
    """Whether the job runs backward, or has an output that noisy jobs do not offer."""
    refused = "argmax", "section", "last(x", "count(x"
    return job["t"]["to"] == 0 or any(text.startswith(refused) for text in job["output"].values())


def add_stiff_ring(job, rng):
    return add_follower(add_ring(job, rng, sizes=(10, 20, 40)), rng)
