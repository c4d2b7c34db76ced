"""Small jobs with kinks, jumps and events of the states.

CRITICAL and DECIDED are fixed jobs over the parameter g. draw_job makes random ones.
"""

import equivalent_jobs
import hillsweep as hs
import numpy as np

N = 14
NEAR_ZERO = np.r_[-np.logspace(-1, -11, 16), np.logspace(-11, -1, 16)]
ORDINARY = np.linspace(0.2, 1, 32)
VOLTAGES = np.random.default_rng(1).uniform(0, 0.9, N)
RISING, FALLING = "x > sin(1) + g", "u < cos(1)"  # both become true at t = 1 if g is 0


def oscillate(rate, output, g=NEAR_ZERO, t=10, **keys):
    """x is sin(t), and z has the given rate."""
    equations = ["x' = u", "u' = -x", f"z' = {rate}"]
    job = {"equations": equations, "start": {"x": 0, "u": 1, "z": 0}, "t": t, "g": g}
    return job | {"output": output} | keys


def count(when):
    return {"when": when, "set": {"z": "z + 1"}}


def race(second):
    return oscillate("0", {"Z": "z(end)"}, t=22, events={"a": count(RISING), "b": second})


def spike(equations, start, reset, when="v[k] > 1", t=4, **outputs):
    return {
        "index": {"j": N, "k": N},
        "equations": equations,
        "start": start | {"s": 0},
        "t": t,
        "g": ORDINARY,
        "events": {"e[k]": {"when": when, "set": reset}},
        "output": {"V": "v[3](end)", "N": "count(e[5])"} | outputs,
    }


Z = {"Z": "z(end)"}
LEAKY = ["v[j]' = 1.5 - v[j] + s", "s' = -2*s"]

# The parameter moves these across a grazing contact or a tie, so some points are undecided.
CRITICAL = {
    "grazed_stop": oscillate(
        "0", {"T": "end", "U": "u(end)"}, events={"e": {"when": "x > 1 + g", "stop": True}}
    ),
    "grazed_reset": oscillate("-z", Z | {"N": "count(e)"}, events={"e": count("x > 1 + g")}),
    "grazed_kink": oscillate("100*max(x - 1 - g, 0)", Z),
    "grazed_jump": oscillate("(x > 1 + g)", Z | {"M": "mean(x > 1 + g)"}),
    "grazed_signal": oscillate("0", {"M": "max((2 + u)*(x > 1 + g))"}),
    "grazed_floor": oscillate("floor(x - g)", Z),
    "at_the_end": oscillate(
        "0", Z | {"N": "count(e)"}, t=1 + 6 * np.pi, events={"e": count(RISING)}
    ),
    "at_a_sample": oscillate(
        "0",
        {"Z": "z(1 + 4*pi)", "N": "count(e, t < 1 + 2*pi)", "M": "max(z, t < 1)", "U": "u(end)"},
        t=22,
        events={"e": count(RISING)},
    ),
    "in_a_series": oscillate(
        "0", {"Z": "z"}, t=[0, 0.5, 1 + 2 * np.pi, 9], events={"e": count(RISING)}
    ),
    "stop_in_a_series": oscillate(
        "1", {"Z": "z"}, t=[0, 0.5, 1, 9], events={"e": {"when": RISING, "stop": True}}
    ),
    "in_a_stroboscopic_section": oscillate(
        "0", {"Z": "section(z, 0.5, 4)"}, t=2.2, events={"e": count(RISING)}
    ),
    "at_an_observed_crossing": oscillate(
        "0", {"Z": f"z(first({FALLING}))"}, events={"e": count(RISING)}
    ),
    "order_of_resets": race({"when": FALLING, "set": {"z": "2*z"}}),
    "order_with_a_timed_reset": race({"at": "1 + 6*pi", "set": {"z": "2*z"}}),
    "one_cancels_the_other": race({"when": FALLING, "set": {"x": "x - 0.5"}}),
    "one_reverses_the_other": race({"when": FALLING, "set": {"u": "-u"}}),
    "order_with_a_stop": race({"when": FALLING, "stop": True}),
    "corner_of_a_condition": oscillate("0", Z, events={"e": count(f"{RISING} and u > cos(1)")}),
    "gap_in_a_condition": oscillate("0", Z, events={"e": count(f"{RISING} or u > cos(1)")}),
    "corner_in_time": oscillate("0", Z, events={"e": count(f"{RISING} and t < 1")}),
    "reset_lands_on_a_threshold": oscillate(
        "-z",
        {"N": "count(b)"},
        events={
            "a": {"when": "x > sin(1)", "set": {"z": "z + u"}},
            "b": {"when": "z > cos(1) + g", "set": {"u": "u"}},
        },
    ),
    "reset_at_its_jump": oscillate(
        "0", Z, events={"e": {"when": RISING, "set": {"z": f"z + ({FALLING})"}}}
    ),
}

# Every point of these has a result that its errors decide.
DECIDED = {
    "synchronous_neurons": spike(LEAKY, {"v": 0}, {"v[k]": 0, "s": "s + g/14"}),
    "pulse_coupled_neurons": spike(
        LEAKY, {"v": VOLTAGES}, {"v[j]": "where(j == k, 0, v[j] + g/30)"}
    ),
    "refractory_neurons": spike(
        ["v[j]' = (1.5 + 0.02*j - v[j] + s)*(t > q[j])", "q[j]' = 0", "s' = -2*s"],
        {"v": VOLTAGES, "q": -1},
        {"v[k]": 0, "q[k]": "t + 0.2", "s": "s + g/14"},
    ),
    "quadratic_neurons": spike(
        [
            "v[j]' = 0.04*v[j]^2 + 5*v[j] + 140 - u[j] + 8 + 0.3*j + s",
            "u[j]' = 0.02*(0.2*v[j] - u[j])",
            "s' = -s/5",
        ],
        {"v": -65, "u": -13},
        {"v[k]": -65, "u[k]": "u[k] + 8", "s": "s + g"},
        when="v[k] >= 30",
        t=40,
        L="last(e[2])",
        M="max(v[1])",
    ),
    "dose_triggers_an_event": oscillate(
        "-z",
        {"X": "x(end)", "N": "count(b)"},
        ORDINARY,
        events={
            "dose": {"every": 1.3, "set": {"z": "z + g"}},
            "b": {"when": "z > 0.71", "set": {"z": "z/3", "x": "x + 0.1"}},
        },
    ),
    "backward": oscillate(
        "abs(x) + (u > 0.2)",
        Z | {"N": "count(b)"},
        ORDINARY,
        t=[0, -7],
        events={"b": {"when": "x > 0.9*g", "set": {"z": "z/3"}}},
    ),
    "bouncing_ball": {
        "equations": ["x'' = -1"],
        "start": {"x": 1, "x'": 0},
        "t": 20,
        "g": ORDINARY,
        "events": {
            "impact": {"when": "x < 0", "set": {"x'": "-(0.4 + g/2)*x'"}},
            "rest": {"when": "x + x'^2/2 < 0.01", "stop": True},
        },
        "output": {"N": "count(impact)", "T": "end", "V": "x'(last(impact))"},
    },
    "thermostat": oscillate(
        "0",
        {"M": "mean(z)", "X": "max(x, t > 5)"},
        ORDINARY,
        equations=["x' = 2*z - 1 + 0.1*sin(t)", "u' = 0", "z' = 0"],
        events={
            "on": {"when": "x < -g and z == 0", "set": {"z": 1}},
            "off": {"when": "x > g and z == 1", "set": {"z": 0}},
        },
    ),
    "fast_condition": oscillate("0", Z, ORDINARY, 3, events={"b": count("sin(40*g*x) > 0.99")}),
    "fast_kink": oscillate("max(sin(40*g*x) - 0.9, 0)", Z, ORDINARY, 3),
    "narrow_tent": oscillate("max(0, 1 - abs(x - 0.5*g)/0.001)", Z, ORDINARY, 3),
    "narrow_window": oscillate("(x > 0.5*g)*(x < 0.5*g + 0.0001)", Z, ORDINARY, 3),
    "narrow_band": oscillate("(abs(x - 0.5*g) < 0.001)", Z, ORDINARY, 3),
    "narrow_pulse_in_a_condition": oscillate(
        "0", Z, ORDINARY, 3, events={"b": count("exp(-((x - 0.5*g)/0.001)^2) > 0.5")}
    ),
    "staircases": oscillate("floor(3.1*g*x) + mod(2*u, 0.7) - round(g*u)*ceil(x)", Z, ORDINARY, 3),
    "angles": oscillate("atan2(x, u - 0.3*g) + sin(atan2(u, x) - g)", Z, ORDINARY),
    "mixed_scales": oscillate(
        "1e-6*max(1e-6*(x - 0.5*g), 0) + 1e-18*min(1e6*(u - 0.9*g), 0)", Z, ORDINARY
    ),
    "guarded_roots": oscillate(
        "sqrt(max(x - g/2, 0)) + where(u > 0, u^1.5, 0) + log(max(g*x, 1e-3))", Z, ORDINARY
    ),
    "rough_signals": oscillate(
        "0",
        {"A": "mean(abs(x - g/2))", "B": "mean(x > g/2, t > 3)", "C": "max(min(x, g*u), t > 6)"},
        ORDINARY,
    ),
    "maximum_at_a_kink": {
        "equations": ["x' = y", "y' = (1.2 + g)*(1 - x^2)*y - x"],
        "start": {"x": 0.1, "y": 0},
        "t": 12,
        "g": ORDINARY,
        "output": {"M": "max(min(x, y))"},
    },
    "tanks": {
        "index": {"j": N},
        "equations": [
            "h[j]' = where(j == 0, g*(1 + sin(t)), sqrt(max(h[max(j - 1, 0)], 0)))"
            " - sqrt(max(h[j], 0))"
        ],
        "start": {"h": 1},
        "t": 3,
        "g": np.linspace(0.5, 1, 32),
        "output": {"H": "h[2](end)"},
    },
}


# Inputs and events for the systems of equivalent_jobs.py. In most of those, u does not drive x
# directly, so a jump in x causes no sliding.
ROUGH_INPUTS = {
    "kink": [
        "abs(x - 0.3)/3",
        "min(y, 0.5*p)/2 - max(x, y)/4",
        "max(0, 1 - abs(x - 0.45)/0.01)",
        "where(x > 0.35, x - 0.35, 0)^2/(1 + x^2)",
        "min(max(sin(3*T) - y, -0.3), 0.4)",
        "sqrt(max(0.45 - x, 0))/3",
        "abs(abs(x) - y)/4",
        "max(sin(9*x) - 0.8, 0)",
    ],
    "jump": [
        "0.3*(x > 0.45)",
        "-0.2*sign(x - 0.55)",
        "where(x < 0.4, 0.2*y, 0.3)",
        "5*(0.45 < x < 0.46)",
        "0.1*floor(2.3*x + 0.1)",
        "0.3*mod(x + 0.05, 0.7)",
        "0.1*atan2(x - 0.45, y - 1.7)",
        "0.3*(x > 0.45 and T > 3)",
    ],
}
CONDITIONS = [
    "x > 0.62",
    "y < 0.23",
    "x > 0.3 and y > 0.55",
    "x < 0.21 or y > 1.15",
    "abs(x - 0.5) < 0.07",
    "x^2 + y^2 > 1.3 and T > 2",
    "x > 0.4 + 0.3*sin(2*T)",
    "sin(7*x + y) > 0.95",
]
RESETS = [{"y": "y/2"}, {"y": "y/2 + x/10"}, {"y": "0.1*p"}, {"y": "min(y, 0.4)/2 + T/100"}, {}]
ROUGH_OUTPUTS = [
    "mean(abs(x - 0.4))",
    "mean(y > 0.5)",
    "max(min(x, y))",
    "mean(max(y, 0.2), t > 3)",
]
EVENT_OUTPUTS = ["count(one)", "y(first(one))", "last(one)", "section(x, one, 2)", "end"]
KINDS = ["kink", "jump", "reset", "stop", "grazing", "near tie"]


def measure(job, output):
    """Returns an output at the job's first point, with its events left out."""
    plain = {key: value for key, value in job.items() if key != "events"}
    chart = hs.solve(plain | {"output": {"F": output}}, tolerance=1e-12, threads=1)
    return float(np.nan_to_num(chart["F"][0], nan=0.5))


def draw_events(job, kind, rng):
    def act():
        reset = rng.choice(RESETS)
        return {"stop": True} if kind == "stop" or not reset else {"set": reset}

    gap = rng.choice([-1, 1]) * 10 ** rng.uniform(-9, -3)
    if kind == "grazing":
        return {"one": {"when": f"x > {measure(job, 'max(x, 1 < t < 11)') + gap!r}"} | act()}
    if kind != "near tie":
        return {"one": {"when": rng.choice(CONDITIONS)} | act()}
    time = rng.uniform(1, 4)
    at = f"({time if job['t']['to'] else equivalent_jobs.END - time})"
    moving = [f"{name} + 9*T > {measure(job, name + at) + 9 * time!r}" for name in "xy"]
    second = rng.choice([moving[1], f"T > {time!r}"])
    return {"one": {"when": f"{moving[0]} + {gap!r}"} | act(), "two": {"when": second} | act()}


def draw_job(rng, kind):
    job = equivalent_jobs.draw_job(rng)
    while equivalent_jobs.needs_taylor_series(job):
        job = equivalent_jobs.draw_job(rng)
    if kind in ROUGH_INPUTS or rng.random() < 0.3:
        rough = rng.choice(ROUGH_INPUTS.get(kind) or ROUGH_INPUTS["kink"])
        job["let"] = job["let"] | {"u": f"{job['let']['u']} + {rough}"}
    job["output"]["rough"] = rng.choice(ROUGH_OUTPUTS)
    if kind not in ROUGH_INPUTS:
        timed = {name: e for name, e in job.get("events", {}).items() if "when" not in e}
        job["events"] = timed | draw_events(job, kind, rng)
        job["output"]["event"] = rng.choice(EVENT_OUTPUTS)
    return job | {
        "max_steps": 5000
    }  # some resets make a variable grow, and then repeat ever faster


def enlarge(job, size=257):
    """Adds a mean field whose Jacobian is too large for Taylor series, so nothing is deferred."""
    output = job["output"] | {"extra": "field[0](end)"}
    return job | {
        "index": job.get("index", {}) | {"a": size, "b": size},
        "equations": [
            *job["equations"],
            f"field[a]' = 0.02*(1 - field[a]*sum(field[b], b)/{size})",
        ],
        "start": job["start"] | {"field[a]": "1 + a % 3"},
        "output": output,
    }


def add_spikes(job: dict, size: int = 64) -> dict:
    """Adds neurons that do not act on the job, but whose spikes cut most of its steps."""
    spike = {"when": "neuron[cell] > 1", "set": {"neuron[cell]": 0}}
    return job | {
        "index": job.get("index", {}) | {"cell": size},
        "equations": [*job["equations"], "neuron[cell]' = 0.4 + 0.2*sin(cell)^2 - neuron[cell]/4"],
        "start": job["start"] | {"neuron[cell]": f"(cell + 0.5)/{size}"},
        "events": job.get("events", {}) | {"discharge[cell]": spike},
        "output": job["output"] | {"spikes": f"count(discharge[{size - 1}])"},
    }
