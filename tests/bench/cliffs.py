#!/usr/bin/python3
"""Measures what a harmless detail costs a network, and compares rough networks with compiled loops.

README.md describes the method. The exit status is 1 if a measurement or a point fails."""

import argparse
import dataclasses
import math
import sys
import warnings
from collections.abc import Callable
from functools import partial

import numpy as np
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from models.networks import MODELS
from models.rough_networks import Spiking, rectified
from networks import Job, count_failed, prepare, set_tolerance, trace
from peers.model import Array
from peers.network import POINTS, Network
from peers.network_comparison import Comparison
from peers.spiking import compile_spiking
from timing import time_briefly

Detail = Callable[[Job, Network], Job]
Rows = list[list[float | Failure]]  # for each network, the ratio of each detail

TOLERANCE = 1e-6
DEFAULT_TOLERANCE = "default tolerance"
TRUE_ERRORS = (1e-4, 1e-8)
SECONDS_MAX = 90  # for one measurement
STIFF = "stiff Brusselator"  # the only stiff network
FAR = 1e6  # no state comes near this magnitude


def guard_states(guard: Callable[[Array], Array]) -> Detail:
    """The equations read each state, or its real part, through a function that leaves it as it is."""

    def apply(_: Job, model: Network) -> Job:
        def function(y: Array, t: float, p: float) -> Array:
            is_complex = np.iscomplexobj(model.start)
            return model.function(guard(np.real(y)) + 1j * np.imag(y) if is_complex else guard(y), t, p)

        return set_tolerance(trace(dataclasses.replace(model, function=function)), model, TOLERANCE)

    return apply


def add_output(text: str) -> Detail:
    return lambda job, _: job | {"output": job["output"] | {"detail": text}}


def add_event(**event: object) -> Detail:
    return lambda job, _: job | {"events": {"detail": event}}


def add_term(term: str) -> Detail:
    return lambda job, _: job | {"equations": [f"{job['equations'][0]} + {term}", *job["equations"][1:]]}


def sum_outputs(job: Job, model: Network) -> Job:
    return add_output(f"re({' + '.join(f'y{j}(T)' for j in range(len(model.start)))})")(job, model)


def stop_on_largest(job: Job, model: Network) -> Job:
    terms = [f"abs(re(y{j}))" for j in range(len(model.start))]
    while len(terms) > 1:
        terms = [*terms[2:], f"max({terms[0]}, {terms[1]})"]
    return add_event(when=f"{terms[0]} > {FAR}", stop=True)(job, model)


def add_clock(job: Job, _: Network) -> Job:
    return job | {"equations": [*job["equations"], "clock' = 1"], "start": job["start"] | {"clock": 0}}


DETAILS: dict[str, Detail] = {
    "inactive guard": guard_states(lambda y: np.maximum(y, -FAR)),
    "idle stop": add_event(when=f"re(y0) > {FAR}", stop=True),
    "`mean(abs(x))`": add_output("mean(abs(re(y0)))"),
    "summed output": sum_outputs,
    DEFAULT_TOLERANCE: lambda job, _: {k: x for k, x in job.items() if k not in ("tolerance", "atol")},
}
FURTHER_DETAILS: dict[str, Detail] = {
    "`clip` of all states": guard_states(lambda y: np.clip(y, -FAR, FAR)),
    "`where` on all states": guard_states(lambda y: np.where(y < FAR, y, 0)),
    "idle stop on the largest state": stop_on_largest,
    "idle reset": add_event(when=f"re(y0) > {FAR}", set={"y0": 0}),
    "idle compound condition": add_event(when=f"re(y0) > {FAR} and t > 1 or re(y1) < -{FAR}", stop=True),
    "rectified input": add_term("1e-3*max(sin(20*t/T), 0)"),
    "guarded root": add_term("1e-3*sqrt(max(re(y1)^2 + 1, 0))"),
    "share of the time above a level": add_output("mean(re(y0) > 0.3)"),
    "ratio of two outputs": add_output("re(y0(T))/(1 + re(y1(T))^2)"),
    "clock variable": add_clock,
}
ROUGH_MODELS: dict[str, Callable[[], Network]] = {
    "100 rectified units": partial(rectified, 100),
    "200 spiking neurons": partial(Spiking, 200),
}


def time_job(job: Job, model: Network) -> float:
    seconds, result = time_briefly(prepare(job, model))
    if count_failed(result) > 0:
        raise ArithmeticError("a point has failed")
    return seconds


def time_detail(job: Job, model: Network, name: str, add: Detail) -> float:
    warnings.simplefilter("ignore")  # about limited points
    plain = set_tolerance(job, model, 1e-8 if name == DEFAULT_TOLERANCE else TOLERANCE)
    return time_job(add(plain, model), model) / time_job(plain, model)


def measure_details(budget: Budget, name: str, details: dict[str, Detail]) -> list[float | Failure]:
    make, arguments = MODELS[name]
    model = make(arguments["small"])
    job = trace(model)
    row = [budget.call(time_detail, job, model, *item) for item in details.items()]
    print(format_row(name, *row), file=sys.stderr, flush=True)
    return row


def compare_with_peers(model: Network) -> list[float]:
    """Returns the peer's microseconds per point at the last true error, and the ratios of the times."""
    warnings.simplefilter("ignore")
    job = trace(model)
    comparison = Comparison(model, compile_spiking(model) if isinstance(model, Spiking) else None)
    if isinstance(model, Spiking):
        job["events"] = model.list_events()

    def try_tolerance(control: str, tolerance: float) -> tuple[float, Array]:
        solve = prepare(set_tolerance(job, model, tolerance) | {"error_control": control}, model)
        seconds, result = time_briefly(solve)
        return seconds, np.column_stack([result[name] for name in job["output"]])

    peers = comparison.time_peers(TRUE_ERRORS)
    ours = comparison.time_solver(partial(try_tolerance, "global"), TRUE_ERRORS, 100)
    ours += comparison.time_solver(partial(try_tolerance, "local"), TRUE_ERRORS, 1)
    return [1e6 * peers[-1] / POINTS, *(a / b for a, b in zip(ours, 2 * peers, strict=True))]


def find_worst(column: list[float | Failure]) -> int:
    return int(np.argmax([math.inf if isinstance(x, Failure) else x for x in column]))


def emphasise(ratio: float | Failure) -> str:
    return f"**{ratio if isinstance(ratio, Failure) else format_number(ratio)}**"


def find_median(column: list[float | Failure]) -> float:
    return float(np.median([math.inf if isinstance(x, Failure) else x for x in column]))


def list_ratios(names: list[str], details: dict[str, Detail], rows: Rows) -> list[Ratio]:
    """Each detail counts with its median over the networks, and with its worst network."""
    ratios = []
    for detail, column in zip(details, map(list, zip(*rows, strict=True)), strict=True):
        worst = column[find_worst(column)]
        case = f"{detail}, {names[find_worst(column)]}"
        ratios.append(Ratio("cliffs", detail, find_median(column)))
        ratios.append(Ratio("cliffs", case, math.nan if isinstance(worst, Failure) else worst, is_typical=False))
    return ratios


def tabulate_details(names: list[str], rows: Rows) -> list[str]:
    worst = [column[find_worst(list(column))] for column in zip(*rows, strict=True)]
    return [
        *format_header("model", *DETAILS),
        *(format_row(name, *row) for name, row in zip(names, rows, strict=True)),
        format_row("**worst**", *map(emphasise, worst)),
    ]


def tabulate_further_details(names: list[str], rows: Rows) -> list[str]:
    lines = format_header("detail", "median", "worst", "in the model", STIFF)
    for detail, column in zip(FURTHER_DETAILS, map(list, zip(*rows, strict=True)), strict=True):
        stiff = column[names.index(STIFF)] if STIFF in names else math.nan
        lines.append(format_row(detail, find_median(column), column[find_worst(column)], names[find_worst(column)], stiff))
    return lines


def tabulate_rough_models(budget: Budget) -> tuple[list[str], list[Ratio]]:
    lines, ratios = format_header("model", "peer, µs per point", "1e-4", "1e-8", "local, 1e-4", "local, 1e-8"), []
    for name, make in ROUGH_MODELS.items():
        row = budget.call(compare_with_peers, make())
        lines.append(format_row(name, *([row] * 5 if isinstance(row, Failure) else row)))
        for k, error in enumerate(("1e-4", "1e-8"), 1):
            ratios.append(Ratio("rough", f"{name} at {error}", math.nan if isinstance(row, Failure) else row[k]))
    return lines, ratios


def tabulate(budget: Budget, names: list[str], has_rough_models: bool) -> Blocks:
    rows = [measure_details(budget, name, DETAILS) for name in names]
    further = [measure_details(budget, name, FURTHER_DETAILS) for name in names]
    lines = [*tabulate_details(names, rows), "", *tabulate_further_details(names, further)]
    ratios = list_ratios(names, DETAILS, rows) + list_ratios(names, FURTHER_DETAILS, further)
    if has_rough_models:
        rough_lines, rough_ratios = tabulate_rough_models(budget)
        lines, ratios = [*lines, "", *rough_lines], ratios + rough_ratios
    return {"cliffs": lines, "headlines": ratios}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, ["Lorenz-96"] if is_smoke else list(MODELS), not is_smoke)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", metavar="TEXT", help="the networks whose names contain TEXT")
    text = parser.parse_args().only
    if not (names := [name for name in MODELS if (text or "") in name]):
        parser.error("no model matches")
    budget = Budget(SECONDS_MAX)
    print_blocks(tabulate(budget, names, text is None))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
