#!/usr/bin/env python3
"""Times each feature against a twin job without it, at two sizes, on one thread.

A ratio that grows with the size shows a cliff. The exit status is 1 if a measurement fails."""

import argparse
import json
import resource
import sys
import tempfile
import warnings
from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

import hillsweep as hs
import numpy as np
from blocks import format_header, format_row
from budget import Budget
from programs import open_house
from scipy import sparse
from timing import SEVERAL_CASES, take_turns, time_in_turns

Keys = dict[str, Any]  # of hs.solve
Pair = tuple[Keys, Keys]  # a job and its twin

SECONDS_MAX = 120  # for one measurement
SOME_POINTS_FAILED = 3  # an exit code of the command
NEIGHBOURS = "x[max(j - 1, 0)] + x[min(j + 1, N - 1)] - 2*x[j]"
VAN_DER_POL = {
    "equations": "x'' = m*(1 - x^2)*x' - x",
    "start": {"x": 1, "x'": 0},
    "m": np.linspace(0.5, 2, 256),
}


def make_chain(variables: int, force: str) -> Keys:
    return {
        "equations": f"x[j]'' = 0.3*({NEIGHBOURS}) - 0.1*x[j]' - x[j] + {force}",
        "index": {"j": "N"},
        "N": variables // 2,
        "w": np.linspace(0.6, 2, 16),
    }


def make_noisy(drift: str, paths: int, **keys: Any) -> Keys:
    noise = {"white": "xi", "paths": paths}
    return {"equations": f"x' = {drift} + 0.3*xi", "noise": noise, "start": {"x": 0}} | keys


def make_mathieu(drive: str, side: int) -> Keys:
    return {
        "equations": [f"x'' + 0.01*x' + (a + q*{drive})*x = 0"],
        "start": {"x": 1, "x'": 0},
        "a": np.linspace(1.3, 3.7, side),
        "q": np.linspace(0, 0.4, side),
    }


def write_file(lines: Iterable[str]) -> str:
    """Returns the path. The budget removes the file."""
    with tempfile.NamedTemporaryFile("w", suffix=".csv", delete=False) as file:
        file.write("\n".join(lines) + "\n")
    return file.name


def find_orbit(variables: int) -> Pair:
    job = make_chain(variables, "0.2*((j == 0)*cos(w*t) - x[j]^3)") | {"start": {"x": 0, "x'": 0}}
    orbit = {"steady": {"section": "period"}, "output": "x[0](0)"}
    return job | orbit, job | {"t": 400, "output": "max(x[0], t > 380)"}


def find_exponents(variables: int) -> Pair:
    job = make_chain(variables, "0.5*cos(w*t)*x[j]")
    solution = {"start": {"x": 1, "x'": 0}, "t": f"{variables}*2*pi/w", "output": "x[0](end)"}
    return job | {"output": "mu"}, job | solution


def damp_cavity(levels: int) -> Pair:
    a, one = np.diag(np.sqrt(np.arange(1, levels)), 1), np.eye(levels)
    n = a.T @ a

    def commute(h: Any) -> Any:
        return -1j * (np.kron(h, one) - np.kron(one, h.T))

    loss = np.kron(a, a) - (np.kron(n, one) + np.kron(one, n)) / 2
    fixed = sparse.csr_matrix(commute(0.3 * n @ n + 0.4 * (a + a.T)) + 0.2 * loss)
    job = {
        "equations": "r[j]' = sum(L[j,k]*r[k], k) + d*sum(D[j,k]*r[k], k)",
        "index": {"j": levels**2, "k": levels**2},
        "let": {"L": fixed, "D": sparse.csr_matrix(commute(n)), "n": n.ravel()},
        "start": {"r[j]": "j == 0"},
        "t": np.linspace(0, 20, 101),
        "d": np.linspace(-2, 2, 8),
        "output": "sum(n[j]*re(r[j]), j)",
    }
    return job, job | {"atol": 1e-12}


def let_paths_diverge(points: int) -> Pair:
    job = make_noisy("a*x^3 - x", 256, t=20, output="variance(x(20))")
    good = np.linspace(-1, 0, points)
    return job | {"a": np.where(np.arange(points) % 10 == 0, 2, good)}, job | {"a": good}


def wash_out(species: int) -> Pair:
    inflow = "where(j > 0, k[j - 1]*x[j - 1]/(1 + x[j - 1]), 0)"
    job = {
        "equations": [f"x[j]' = {inflow} - k[j]*x[j]/(1 + x[j])", f"y' = s - y + x[{species - 1}]"],
        "index": {"j": species},
        "let": {"k": np.geomspace(100, 0.3, species)},
        "start": {"x": 1, "y": 0},
        "s": np.linspace(1, 2, 16),
    }
    steady = {"steady": {"after": 1000}, "output": "y(0)"}
    return job | steady, job | {"t": 1000, "output": "y(1000)"}


def find_quantiles(times: int) -> Pair:
    job = make_noisy("-k*x", 2048, t=np.linspace(0, 10, times), k=[1, 2])
    band = {f"q{percent}": f"quantile(x, {percent / 100})" for percent in (5, 50, 95)}
    return job | {"output": band}, job | {"output": "expect(x)"}


def list_doses(count: int) -> Pair:
    def give(schedule: Keys) -> Keys:
        return {
            "equations": ["a' = -k*a", "c' = k*a/30 - 0.7*c/(2 + c)"],
            "events": {"dose": schedule | {"set": {"a": "a + 100"}}},
            "start": {"a": 0, "c": 0},
            "t": 12 * count - 1,
            "k": np.linspace(0.5, 2, 64),
            "output": "c(end)",
        }

    return give({"at": list(12.0 * np.arange(count))}), give({"every": 12, "from": 0})


def sum_misfit(times: int) -> Pair:
    t = np.linspace(0, 20, times)
    data = {"index": {"j": times}, "let": {"T": t, "X": np.sin(t)}}
    misfit = data | {"t": 20, "output": "sum((x(T[j]) - X[j])^2, j)"}
    return VAN_DER_POL | misfit, VAN_DER_POL | {"t": t, "output": "x"}


def sample_curve(times: int) -> Pair:
    curve = {"t": np.linspace(0, 50, times), "output": "x"}
    return VAN_DER_POL | curve, VAN_DER_POL | {"t": 50, "output": "x(50)"}


def count_occupation(levels: int) -> Pair:
    job = VAN_DER_POL | {"t": 20, "index": {"j": levels}, "let": {"c[j]": f"4*j/{levels} - 2"}}
    shares, moments = {"A[j]": "mean(x > c[j])"}, {"A[j]": "mean((x - c[j])^2)"}
    return job | {"output": shares}, job | {"output": moments}


def look_up_force(samples: int) -> Pair:
    x = np.linspace(-3, 3, samples)
    table = {"x": x.tolist(), "values": np.sin(x).tolist(), "interpolation": "linear"}
    job = {"start": {"x": 0, "x'": 0}, "t": 30, "a": np.linspace(0.1, 0.4, 256), "output": "x(30)"}
    return (
        job | {"equations": "x'' + 0.2*x' + U(x) = a*cos(t)", "data": {"U": table}},
        job | {"equations": "x'' + 0.2*x' + sin(x) = a*cos(t)"},
    )


def clip_pulses(cells: int) -> Pair:
    def drive(time: str) -> str:
        pulse = f"min(1/(1 + 10*({time} - 10*j/N)^2), 0.8)"
        return f"x[j]' = 0.5*tanh({NEIGHBOURS}) - x[j] + a*{pulse}"

    job = {"index": {"j": "N"}, "N": cells, "t": 12, "a": np.linspace(1, 2, 16), "tolerance": 1e-6}
    job |= {"output": "x[0](12)"}
    return (
        job | {"equations": drive("t"), "start": {"x": 0.1}},
        job | {"equations": [drive("c"), "c' = 1"], "start": {"x": 0.1, "c": 0}},
    )


def trace_ring(cells: int) -> Pair:
    def ring(t: float, x: Any, k: float) -> Any:
        return 0.1 * np.sin(np.arange(cells) ** 2.0) + k * np.sin(np.roll(x, -1) - x)

    job = {"t": 50, "k": [0.5], "tolerance": 1e-6, "output": "x[0](50)"}
    text = f"x[j]' = 0.1*sin(j^2) + k*sin(x[(j + 1) % {cells}] - x[j])"
    return (
        job | {"equations": ring, "start": {"x": np.zeros(cells)}},
        job | {"equations": text, "index": {"j": cells}, "start": {"x": 0}},
    )


def stimulate_rest(cells: int) -> Pair:
    job = {
        "equations": f"x[j]' = 0.5*({NEIGHBOURS}) + b*(1 + j/N) - x[j] - x[j]^3 + (j == 0)*u",
        "index": {"j": "N"},
        "let": {"N": cells, "u": 2},
        "start": {"x": 0},
        "b": np.linspace(0.2, 1, 32),
        "output": "x[1](5)",
    }
    early = {"let": {"N": cells, "u": "2*(t > 0)"}, "t": [-25, 5]}
    return job | {"steady": {"before": {"u": 0}}, "t": 5}, job | early


def constrain_chain(cells: int) -> Pair:
    job = {"index": {"j": "N"}, "N": cells, "t": 20, "a": np.linspace(1, 3, 64), "output": "x[0](20)"}
    rate = f"x[j]' = 0.5*({NEIGHBOURS}) + a*(j == 0)*sin(t) - z[j]"
    return (
        job | {"equations": [rate, "0 = sinh(z[j]) - x[j]"], "start": {"x": 1, "z": 0}},
        job | {"equations": rate, "let": {"z[j]": "asinh(x[j])"}, "start": {"x": 1}},
    )


def switch_parameter(count: int) -> Pair:
    events = {"change": {"every": 50 / count, "set": {"f": "1 - f"}}}
    job = VAN_DER_POL | {"t": 50, "events": events, "output": "x(50)"}
    equation = "x'' = m*(1 - x^2)*x' - (1 + f)*x"
    return (
        job | {"equations": equation, "f": 0},
        job | {"equations": [equation, "f' = 0"], "start": {"x": 1, "x'": 0, "f": 0}},
    )


def count_kicks(count: int) -> Pair:
    job = VAN_DER_POL | {"t": 8 * count, "output": "x(end)"}
    kick = {"when": "x > 0", "set": {"x'": "x' + 0.1"}}
    return job | {"events": {"e": kick | {"count": count}}}, job | {"events": {"e": kick}}


def name_cases(count: int) -> Pair:
    job = {key: x for key, x in VAN_DER_POL.items() if key != "m"} | {"t": 20, "output": "x(20)"}
    values = np.linspace(0.5, 2, count).tolist()
    rows = [{"case": f"c{k}", "m": m} for k, m in enumerate(values)]
    return job | {"points": rows}, job | {"m": values}


def write_functions(points: int) -> Pair:
    job = {"equations": "x'' = -g - 0.1*x'", "t": 3, "g": np.linspace(5, 10, points)}
    text = {"start": {"x": "g/2", "x'": 0}, "let": {"E": "g*x"}, "output": "max(E, t > 2)"}
    functions = {"start": {"x": lambda g: g / 2, "x'": 0}, "let": {"E": lambda x, g: g * x}}
    bounce = {"when": "x < 0", "set": {"x'": "-0.9*x'"}}
    return (
        job | text | functions | {"events": {"e": bounce | {"when": lambda x: x < 0}}},
        job | text | {"events": {"e": bounce}},
    )


def chart_linear_system(side: int) -> Pair:
    job = {
        "equations": ["x'' + 0.1*x' + (a + q*cos(t))*x = y", "y' = x' - y + (t < 3)"],
        "start": {"x": 1, "x'": 0, "y": 0},
        "t": 10,
        "a": np.linspace(0.5, 3, side),
        "q": np.linspace(0, 1, side),
        "output": {"X": "x(10)", "Y": "mean(y)"},
    }
    return job, job | {"solver": "point"}


def chart_floquet_exponent(side: int) -> Pair:
    job = make_mathieu("(cos(2*t) + 0.3*sin(6*t))", side) | {"output": "mu"}
    return job, job | {"solver": "point"}


def take_late_values(periods: int) -> Pair:
    job = make_mathieu("cos(2*t)", 45) | {"output": "x(end)"}
    return job | {"t": periods * np.pi + 1}, job | {"t": 3 * np.pi + 1}


def drive_by_phase(periods: int) -> Pair:
    late = {"t": periods * np.pi + 1, "output": "x(end)"}
    job = make_mathieu("cos(y)", 45) | late
    phase = {"equations": [*job["equations"], "y' = 2"], "start": job["start"] | {"y": 0}}
    return job | phase, make_mathieu("cos(2*t)", 45) | late


def diffuse_stiffly(cells: int) -> Pair:
    job = {
        "equations": f"x[j]' = 0.3*N^2*({NEIGHBOURS}) - k*x[j]^2/(1 + x[j]) + 1 + cos(3*j/N)",
        "index": {"j": "N"},
        "N": cells,
        "start": {"x": 0.1},
        "t": 30,
        "k": np.linspace(1, 4, 45),
        "tolerance": 1e-6,
        "output": "x[0](end)",
    }
    return job, job | {"solver": "taylor"}


def settle_chain(cells: int) -> Pair:
    job = stimulate_rest(cells)[0]
    del job["steady"], job["t"]
    return job | {"steady": True, "output": "x[1](0)"}, job | {"t": 25, "output": "x[1](25)"}


def stop_by_function(points: int) -> Pair:
    def fall(t: float, y: Any, g: float) -> Any:
        return [y[1], -g + 0.1 * y[1] ** 2]

    def ground(t: float, y: Any, g: float) -> Any:
        return y[0]

    vars(ground).update(terminal=True, direction=-1)
    job = {"equations": fall, "start": {"x": 9, "v": 0}, "t": 9, "g": np.linspace(5, 10, points)}
    job |= {"output": "v(end)"}
    return job | {"events": ground}, job | {"events": {"ground": {"when": "x < 0", "stop": True}}}


def assign_outside(cells: int) -> Pair:
    last = {}

    def decay(t: float, x: Any, k: float) -> Any:
        return np.roll(x, 1) - k * x**3

    def log_decay(t: float, x: Any, k: float) -> Any:
        last["x"] = x
        return decay(t, x, k)

    job = {"start": {"x": np.linspace(1, 2, cells)}, "t": 9, "k": np.linspace(1, 2, 45), "output": "x[0](9)"}
    return job | {"equations": log_decay}, job | {"equations": decay}


def start_untraceably(points: int) -> Pair:
    job = VAN_DER_POL | {"t": 9, "m": np.linspace(0.5, 2, points), "output": "x(9)"}
    return job | {"start": {"x": lambda m: float(str(m)), "x'": 0}}, job | {"start": {"x": "m", "x'": 0}}


def fire_at_start(points: int) -> Pair:
    job = {
        "equations": ["v' = v^2 + b - w", "w' = 0.1*(v - w)"],
        "events": {"spike": {"when": "v > 5", "set": {"v": -1, "w": "w + 0.2"}}},
        "t": 9,
        "b": np.linspace(1, 3, points),
        "output": "w(9)",
    }
    return job | {"start": {"v": 6, "w": 0}}, job | {"start": {"v": -1, "w": 0.2}}


def make_driven(table: Keys) -> Keys:
    job = {"equations": "x' = W(t) - k*x^3", "start": {"x": 0}, "t": 90, "k": [1, 2], "output": "x(90)"}
    return job | {"data": {"W": table}}


def skip_markers(rows: int) -> Pair:
    lines = [f"{k},{-9999 if k % 7 == 3 else round(2 + np.sin(k / 9), 5)}" for k in range(rows)]
    marked = {"file": write_file(["t,W", *lines]), "missing": [-9999]}
    clean = {"file": write_file(["t,W", *(line for line in lines if "-9999" not in line)])}
    return make_driven(marked), make_driven(clean)


def join_times_of_day(rows: int) -> Pair:
    stamps = np.datetime64("2020-01-01T00:00") + np.arange(rows).astype("timedelta64[h]")
    lines = [f"{stamp},{2 + np.sin(k / 9):.5f}" for k, stamp in enumerate(stamps)]
    files = ["date,time,W", *(line.replace("T", ",") for line in lines)], ["date,W", *lines]
    apart, joined = (make_driven({"file": write_file(x), "time_unit": "h"}) for x in files)
    return apart, joined


def repeat_edges(nodes: int) -> Pair:
    def couple(lines: list[str], **keys: str) -> Keys:
        return {
            "equations": "x[j]' = g*sum(A[j,k]*tanh(x[k]), k) - x[j]",
            "index": {"j": nodes, "k": nodes},
            "let": {"A": {"edges": write_file(["source,target", *lines]), "symmetric": True} | keys},
            "start": {"x[j]": "sin(j)"},
            "t": 2,
            "g": [0.1, 0.2],
            "output": "x[0](2)",
        }

    edges = [f"{j},{(j + step) % nodes}" for j in range(nodes) for step in (1, 7, 31)]
    return couple(2 * edges, repeated="once"), couple(edges)


def make_rossler(points: int) -> Keys:
    return {
        "equations": ["x' = -y - z", "y' = x + 0.2*y", "z' = 0.2 + z*(x - c)"],
        "start": {"x": 1, "y": 1, "z": 0},
        "t": 900,
        "c": np.linspace(2.3, 6.1, points),
        "error_control": "local",
    }


def count_peaks(points: int) -> Pair:
    job = VAN_DER_POL | {"t": 170, "m": np.linspace(0.3, 3, points)}
    return job | {"output": "count(peak(x, 0.5))"}, job | {"output": "count(x' < 0)"}


def find_periods(points: int) -> Pair:
    job, section = make_rossler(points), "section(x, peak(x), 48)"
    return job | {"output": f"repeats({section}, 1e-3)"}, job | {"output": section}


def find_spectrum(points: int) -> Pair:
    job = make_rossler(points) | {"error_control": "statistical"}
    spectrum = {"index": {"k": 3}, "output": {"L[k]": "lyapunov[k](t > 100)"}}
    return job | spectrum, job | {"output": "lyapunov(t > 100)"}


def label_basins(wells: int) -> Pair:
    job = {
        "equations": "x'' + 0.3*x' + sin(x) = 0",
        "index": {"j": wells},
        "let": {"X[j]": f"2*pi*(j - {wells // 2})"},
        "start": {"x": "x0", "x'": "v0"},
        "t": 70,
        "x0": np.linspace(-3, 3, 47),
        "v0": np.linspace(-7, 7, 47),
    }
    return job | {"output": "argmin(abs(x(end) - X[j]), j)"}, job | {"output": "x(end)"}


def sweep_subscript(rows: int) -> Pair:
    starts = np.linspace(0.1, 3, rows)
    job = {"equations": "x'' = (1 - x^2)*x' - x", "t": 30, "output": "x(30)"}
    chosen = {"index": {"j": rows}, "let": {"X": starts}, "s": np.arange(rows)}
    return job | chosen | {"start": {"x": "X[s]", "x'": 0}}, job | {"s": starts, "start": {"x": "s", "x'": 0}}


def seed_each_point(points: int) -> Pair:
    job = make_noisy("a*x - x^3", 128, t=9, a=np.linspace(-1, 1, points), output="variance(x(9))")
    return job | {"noise": job["noise"] | {"seed": "point"}}, job


def switch_relay(points: int) -> Pair:
    job = {
        "equations": ["x' = h - k*x", "h' = 0"],
        "events": {"on": {"when": "x < 1", "set": {"h": 5}}, "off": {"when": "x > 2", "set": {"h": 0}}},
        "t": 37,
        "k": np.linspace(0.3, 1.7, points),
        "output": "mean(x)",
    }
    return job | {"start": {"x": 0.5, "h": 0}}, job | {"start": {"x": 0.5, "h": 5}}


def chart_long_response(side: int) -> Pair:
    job = {
        "equations": "x'' + c*x' + w^2*(1 + 0.1*cos(0.7*t))*x = sin(t + t^2/700)",
        "start": {"x": 0, "x'": 0},
        "t": 230,
        "c": np.linspace(0.02, 0.3, side),
        "w": np.linspace(0.7, 2.1, side),
        "output": {"X": "x(end)", "R": "rms(x)", "P": "max(abs(x))"},
    }
    return job, job | {"solver": "point"}


def chart_long_series(side: int) -> Pair:
    job = chart_long_response(side)[0] | {"t": np.linspace(0, 230, 117), "output": "x"}
    return job, job | {"solver": "point"}


def repeat_table(periods: int) -> Pair:
    t = np.linspace(0, np.pi, 61)
    table = {"W": {"x": t.tolist(), "values": (np.cos(2 * t) + 0.3 * np.sin(4 * t)).tolist()}}
    late = {"t": periods * np.pi + 1, "output": "x(end)"}
    formula = make_mathieu("(cos(2*t) + 0.3*sin(4*t))", 45) | late
    return make_mathieu("W(mod(t, pi))", 45) | late | {"data": table}, formula


def add_floquet_exponent(side: int) -> Pair:
    job = make_mathieu("cos(2*t)", side) | {"t": 23}
    return job | {"output": {"P": "max(abs(x))", "M": "mu"}}, job | {"output": "max(abs(x))"}


def oscillate_quickly(frequency: int) -> Pair:
    def oscillate(w: int) -> Keys:
        job = {"equations": "x'' + (a + q*cos(t))*x = 0", "start": {"x": 1, "x'": 0}, "t": 5, "output": "x(5)"}
        return job | {"a": np.linspace(1, 2, 23) * w**2, "q": np.linspace(0, 0.4, 23) * w**2}

    return oscillate(frequency), oscillate(10)


def clip_stiff_rates(cells: int) -> Pair:
    job = diffuse_stiffly(cells)[0]
    return job | {"equations": job["equations"].replace("k*x[j]^2", "k*max(x[j], 0)^2")}, job


# The jobs for a size, the twin in words, the two sizes, and their unit.
FEATURES: dict[str, tuple[Callable[[int], Pair], str, tuple[int, int], str]] = {
    "driven orbit": (find_orbit, "waiting out the transient", (8, 32), "variables"),
    "Floquet chart": (find_exponents, "one period for each variable", (8, 32), "variables"),
    "expectation value": (damp_cavity, "with `atol`", (6, 12), "levels"),
    "a tenth of the noisy points diverge": (let_paths_diverge, "none does", (10, 100), "points"),
    "`steady` after a washout": (wash_out, "a long integration", (4, 24), "species"),
    "band of quantiles": (find_quantiles, "the mean curve", (101, 1001), "times"),
    "list of doses": (list_doses, "`every`", (30, 250), "doses"),
    "misfit as an output": (sum_misfit, "a curve", (500, 5000), "times"),
    "curve": (sample_curve, "the final value", (101, 1001), "times"),
    "time above many levels": (count_occupation, "as many smooth means", (10, 100), "levels"),
    "table of a state": (look_up_force, "a formula", (11, 201), "samples"),
    "clipped pulses in t": (clip_pulses, "a clock variable", (30, 200), "cells"),
    "NumPy function": (trace_ring, "its text", (1000, 10_000), "variables"),
    "response from rest": (stimulate_rest, "an early start", (4, 30), "variables"),
    "nonlinear constraints": (constrain_chain, "their solution", (3, 40), "constraints"),
    "event that sets a parameter": (switch_parameter, "a flag", (10, 200), "events"),
    "`when` with `count`": (count_kicks, "no limit", (3, 30), "events"),
    "named cases": (name_cases, "an axis", (20, 5000), "points"),
    "functions for formulas": (write_functions, "their text", (100, 10_000), "points"),
    "linear chart": (chart_linear_system, "solving every point", (30, 300), "values per axis"),
    "fine Floquet chart": (chart_floquet_exponent, "solving every point", (37, 410), "values per axis"),
    "late values": (take_late_values, "3 periods", (70, 7000), "periods"),
    "late values with a phase variable": (drive_by_phase, "a formula in t", (70, 7000), "periods"),
    "BDF steps": (diffuse_stiffly, "Taylor series and Radau steps", (37, 170), "variables"),
    "large equilibrium": (settle_chain, "a long integration", (45, 230), "variables"),
    "SciPy's event function": (stop_by_function, "its text", (170, 17_000), "points"),
    "function that assigns outside": (assign_outside, "a pure function", (7, 230), "variables"),
    "untraceable start": (start_untraceably, "a formula", (170, 17_000), "points"),
    "condition that holds at the start": (fire_at_start, "a start after the reset", (70, 3700), "points"),
    "file with `missing`": (skip_markers, "a file without those rows", (700, 70_000), "rows"),
    "column of times of day": (join_times_of_day, "one column of dates", (700, 70_000), "rows"),
    "edges with `repeated`": (repeat_edges, "each edge once", (130, 3700), "nodes"),
    "`peak`": (count_peaks, "a condition on the rate", (70, 3700), "points"),
    "`repeats`": (find_periods, "its section", (70, 1300), "points"),
    "Lyapunov spectrum": (find_spectrum, "the largest exponent", (17, 370), "points"),
    "`argmin` over an index": (label_basins, "the final value", (7, 230), "attractors"),
    "swept subscript": (sweep_subscript, "an axis of the values", (170, 17_000), "rows"),
    "seed for each point": (seed_each_point, "one seed", (17, 700), "points"),
    "relay that switches at the start": (switch_relay, "a start after the switch", (70, 3700), "points"),
    "long linear chart": (chart_long_response, "solving every point", (37, 130), "values per axis"),
    "long linear series": (chart_long_series, "solving every point", (37, 170), "values per axis"),
    "repeated table": (repeat_table, "a formula", (17, 1700), "periods"),
    "`mu` beside a peak": (add_floquet_exponent, "the peak alone", (37, 230), "values per axis"),
    "many oscillations": (oscillate_quickly, "the frequency 10", (700, 70_000), "radians per unit of time"),
    "idle kink with BDF steps": (clip_stiff_rates, "no kink", (37, 170), "variables"),
}


def solve(keys: Keys) -> hs.Chart:
    rest = {key: value for key, value in keys.items() if key != "equations"}
    return hs.solve(keys["equations"], threads=1, progress=False, **rest)


def write_job(keys: Keys) -> str:
    """Returns the text for the command. A chart's job renames its files, so those entries are restored."""
    job = dict(solve(keys).job) | {key: keys[key] for key in keys.keys() & {"points"}}
    for section in ("data", "let"):
        for name, entry in keys.get(section, {}).items():
            if isinstance(entry, dict) and entry.keys() & {"file", "edges"}:
                job[section][name] = entry
    return json.dumps(job)


def time_programs(interface: str, job: str) -> float:
    """Returns the processor time of all programs, from their start to their end."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    with open_house() as house:
        if interface == "broker":
            house.broker("--log", "info")
            house.worker("--log", "info")
            client = house.client("submit", "--wait", house.write_job(job), code=None)
        else:
            client = house.client("run", "-j", "1", house.write_job(job), code=None, broker=False)
    if client.returncode not in (0, SOME_POINTS_FAILED):
        raise RuntimeError(client.stderr)
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


def measure_ratio(make: Callable[[int], Pair], size: int, interface: str) -> float:
    warnings.simplefilter("ignore")  # about failed and limited points
    jobs = dict(enumerate(make(size)))
    if interface == "python":
        sides = {side: partial(solve, keys) for side, keys in jobs.items()}
        seconds = time_in_turns(sides, SEVERAL_CASES).seconds
    else:
        timers = {side: partial(time_programs, interface, write_job(keys)) for side, keys in jobs.items()}
        seconds = take_turns(timers, SEVERAL_CASES)
    return seconds[0].divide(seconds[1])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", metavar="TEXT", default="", help="the features that contain TEXT")
    parser.add_argument("--interface", choices=("python", "command", "broker"), default="python")
    parser.add_argument("--scale", metavar="FACTOR", type=float, default=1, help="multiplies the sizes")
    options, budget = parser.parse_args(), Budget(SECONDS_MAX)
    if not (names := [name for name in FEATURES if options.only in name]):
        parser.error("no feature matches")
    print(*format_header("feature", "twin", "sizes", "ratio, small", "ratio, large"), sep="\n")
    for name in names:
        make, twin, usual, unit = FEATURES[name]
        sizes = [round(options.scale * size) for size in usual]
        ratios = [budget.call(measure_ratio, make, size, options.interface) for size in sizes]
        print(format_row(name, twin, f"{sizes[0]:,} and {sizes[1]:,} {unit}", *ratios), flush=True)
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
