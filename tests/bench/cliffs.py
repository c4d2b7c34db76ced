#!/usr/bin/env python3
"""Measures what a harmless detail costs a network, and compares rough networks with compiled loops.

README.md describes the method. The exit status is 1 if a measurement or a point fails."""

import argparse
import dataclasses
import sys
import warnings
from collections.abc import Callable
from functools import partial

import numpy as np
from blocks import Blocks, format_header, format_row, print_blocks, summarize_ratios
from budget import Budget, Failure
from headlines import Ratio
from models.networks import MODELS
from models.rough_networks import Spiking, rectified
from networks import (
    COLUMNS,
    TARGETS,
    Job,
    Row,
    compare_times,
    count_failed,
    prepare,
    set_tolerance,
    trace,
)
from peers.model import Array
from peers.network import Network
from peers.network_comparison import Comparison
from peers.spiking import compile_spiking
from timing import NOT_MEASURED, SEVERAL_CASES, Median, time_in_turns

Detail = Callable[[Job, Network], Job]

TOLERANCE = 1e-6
DEFAULT_TOLERANCE = "default tolerance"
SECONDS_MAX = 180  # for one measurement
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


def stop_on_largest(job: Job, model: Network) -> Job:
    terms = [f"abs(re(y{j}))" for j in range(len(model.start))]
    while len(terms) > 1:
        terms = [*terms[2:], f"max({terms[0]}, {terms[1]})"]
    return add_event(when=f"{terms[0]} > {FAR}", stop=True)(job, model)


DETAILS: dict[str, Detail] = {
    "inactive guard": guard_states(lambda y: np.maximum(y, -FAR)),
    "`clip` of all states": guard_states(lambda y: np.clip(y, -FAR, FAR)),
    "`where` on all states": guard_states(lambda y: np.where(y < FAR, y, 0)),
    "idle stop": add_event(when=f"re(y0) > {FAR}", stop=True),
    "idle stop on the largest state": stop_on_largest,
    "share of the time above a level": add_output("mean(re(y0) > 0.3)"),
    DEFAULT_TOLERANCE: lambda job, _: {k: x for k, x in job.items() if k not in ("tolerance", "atol")},
}
ROUGH_MODELS: dict[str, Callable[[], Network]] = {
    "100 rectified units": partial(rectified, 100),
    "200 spiking neurons": partial(Spiking, 200),
}


def time_detail(job: Job, model: Network, detail: str) -> Median:
    """Returns the job's time with the detail, divided by that without it."""
    warnings.simplefilter("ignore")  # about limited points
    plain = set_tolerance(job, model, 1e-8 if detail == DEFAULT_TOLERANCE else TOLERANCE)
    times, results = time_in_turns({detail: prepare(DETAILS[detail](plain, model), model), "plain": prepare(plain, model)}, SEVERAL_CASES)
    if any(map(count_failed, results.values())):
        raise ArithmeticError("a point has failed")
    return times[detail].divide(times["plain"])


def measure_details(budget: Budget, name: str) -> dict[str, Median | Failure]:
    make, arguments = MODELS[name]
    model = make(arguments["small"])
    job = trace(model)
    row = {detail: budget.call(time_detail, job, model, detail) for detail in DETAILS}
    print(format_row(name, *row.values()), file=sys.stderr, flush=True)
    return row


def tabulate_details(budget: Budget, names: list[str]) -> tuple[list[str], list[Ratio]]:
    rows = {name: measure_details(budget, name) for name in names}
    lines, ratios = format_header("model", *DETAILS), []
    lines += [format_row(name, *row.values()) for name, row in rows.items()]
    means = []
    for detail in DETAILS:
        column = {name: NOT_MEASURED if isinstance(row[detail], Failure) else row[detail] for name, row in rows.items()}
        means.append(summarize_ratios(list(column.values()))[0])
        ratios += [Ratio("cliffs", f"{detail}, {name}", ratio.rounds) for name, ratio in column.items()]
    return [*lines, format_row("**geometric mean**", *means)], ratios


def compare_with_peers(model: Network, row: Row) -> Row:
    warnings.simplefilter("ignore")
    job = trace(model, events=model.list_events()) if isinstance(model, Spiking) else trace(model)
    comparison = Comparison(model, compile_spiking(model) if isinstance(model, Spiking) else None)
    compare_times(job, model, comparison, row)
    return row


def tabulate_rough_models(budget: Budget) -> tuple[list[str], list[Ratio]]:
    lines, ratios = format_header("model", "peer, µs per point", *COLUMNS), []
    for name, make in ROUGH_MODELS.items():
        model = make()
        empty = Row(name, "small", model.size)
        result = budget.call(compare_with_peers, model, empty)
        row = dataclasses.replace(empty, failure=result) if isinstance(result, Failure) else result
        lines.append(format_row(name, row.peer_microseconds, *row.list_ratios()))
        ratios += [Ratio("rough", f"{name} at {error}", row.ratios.get(error, NOT_MEASURED).rounds) for error in TARGETS]
    return lines, ratios


def tabulate(budget: Budget, names: list[str], has_rough_models: bool) -> Blocks:
    lines, ratios = tabulate_details(budget, names)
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
