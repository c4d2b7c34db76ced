#!/usr/bin/python3
"""Compares samples of long research sweeps with plain compiled loops, under each error control.

A language model wrote the sweeps, and they were used to tune hillsweep.
README.md describes the method. The exit status is 1 if a measurement fails."""

import argparse
import math
import sys
import warnings
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from models import life_science_sweeps, physics_sweeps
from models.sweep import Sweep
from peers import life_science_loops, physics_loops
from peers.loop import Loop
from peers.model import Array
from timing import NOT_MEASURED, ONE_ROUND, Effort, Median, time_in_turns

Sweeps = dict[str, tuple[Callable[[], Sweep], Callable[[Sweep], Loop]]]

PHYSICS: Sweeps = {
    "Lorenz series": (physics_sweeps.lorenz_series, physics_loops.lorenz_series),
    "relaxation period": (physics_sweeps.relaxation_period, physics_loops.relaxation_period),
    "night inversion": (physics_sweeps.night_inversion, physics_loops.night_inversion),
    "quantum jumps": (physics_sweeps.quantum_jumps, physics_loops.quantum_jumps),
    "spin maser": (physics_sweeps.spin_maser, physics_loops.spin_maser),
    "mean-field Kuramoto": (physics_sweeps.kuramoto_mean_field, physics_loops.kuramoto_mean_field),
    "Shapiro steps": (physics_sweeps.shapiro_steps, physics_loops.shapiro_steps),
    "libration speed": (physics_sweeps.libration_speed, physics_loops.libration_speed),
    "two bubbles": (physics_sweeps.two_bubbles, physics_loops.two_bubbles),
    "optical trap": (physics_sweeps.optical_trap, physics_loops.optical_trap),
    "Duffing diagram": (physics_sweeps.duffing_diagram, physics_loops.duffing_diagram),
    "microwave levels": (physics_sweeps.microwave_levels, physics_loops.microwave_levels),
    "vortex harvester": (physics_sweeps.vortex_harvester, physics_loops.vortex_harvester),
    "power grid": (physics_sweeps.power_grid, physics_loops.power_grid),
    "atmosphere ensemble": (physics_sweeps.atmosphere_ensemble, physics_loops.atmosphere_ensemble),
    "strong field": (physics_sweeps.strong_field, physics_loops.strong_field),
}
LIFE_SCIENCES: Sweeps = {
    "community selection": (life_science_sweeps.community_selection, life_science_loops.community_selection),
    "reaction-diffusion": (life_science_sweeps.reaction_diffusion, life_science_loops.reaction_diffusion),
    "photoswitch": (life_science_sweeps.photoswitch, life_science_loops.photoswitch),
    "repressilator": (life_science_sweeps.repressilator, life_science_loops.repressilator),
    "rabbit myocytes": (life_science_sweeps.rabbit_myocytes, life_science_loops.rabbit_myocytes),
    "whole-body doses": (life_science_sweeps.whole_body_doses, life_science_loops.whole_body_doses),
    "antiviral trial": (life_science_sweeps.antiviral_trial, life_science_loops.antiviral_trial),
}
SWEEPS = PHYSICS | LIFE_SCIENCES
FIELDS = {"physics": PHYSICS, "life_sciences": LIFE_SCIENCES}  # by their topic in headlines.py
GLOBAL, BEST = "global", "best"
CONTROLS = GLOBAL, "statistical", "local"
COLUMNS = [*CONTROLS, BEST]
EFFORT = Effort(5, 7, 2)  # the main README quotes the worst sweep too


class Result(NamedTuple):
    loop_ms: float  # per point
    ratios: dict[str, Median]  # by column
    finite_share: float  # of the global errors
    deviations: tuple[float, float]  # from the loop, with global errors and at the best setting

    def list_cells(self) -> list[object]:
        ratios = [self.ratios.get(column, math.nan) for column in COLUMNS]
        percentage = math.floor(100 * self.finite_share)  # 100 must mean all
        return [self.loop_ms, *ratios, percentage, *(f"{x:.0e}" for x in self.deviations)]


def solve(sweep: Sweep, control: str) -> hs.Chart:
    return hs.solve(**sweep.job, error_control=control, threads=1)


def is_allowed(sweep: Sweep, control: str) -> bool:
    try:
        solve(sweep, control)
    except hs.JobError as error:
        print(f"{control} control is refused: {error.text}", file=sys.stderr)
        return False
    return True


def find_finite_share(chart: hs.Chart) -> float:
    """Counts only the values that exist."""
    errors = np.concatenate([np.ravel(chart.error[name])[np.isfinite(np.ravel(chart[name]))] for name in chart])
    return float(np.isfinite(errors).mean())


def find_deviation(values: Array, reference: Array) -> float:
    """Returns the median over the loop's points of the largest difference, relative to the loop's largest value there."""
    values, reference = (np.reshape(x, (len(reference), -1)) for x in (values[: len(reference)], reference))
    differences = abs(values - reference).max(1) / (abs(reference).max(1) + 1e-300)
    return float(np.median(np.nan_to_num(differences, nan=np.inf, posinf=np.inf)))


def measure(name: str, effort: Effort) -> Result:
    warnings.simplefilter("ignore")  # about limited points
    make_sweep, make_loop = SWEEPS[name]
    sweep = make_sweep()
    loop = make_loop(sweep)
    loop.solve(0)  # compiles it
    ours = {control: partial(solve, sweep, control) for control in CONTROLS if control == GLOBAL or is_allowed(sweep, control)}
    times, results = time_in_turns({"loop": lambda: np.array([loop.solve(k) for k in range(loop.point_count)]), **ours}, effort)
    loop_seconds = times["loop"].scale(sweep.point_count / loop.point_count / loop.path_share)
    ratios = {control: times[control].divide(loop_seconds) for control in ours}
    best = min(ours, key=ratios.__getitem__)
    deviations = [find_deviation(sweep.compared(results[control]), results["loop"]) for control in (GLOBAL, best)]
    return Result(1e3 * loop_seconds / sweep.point_count, ratios | {BEST: ratios[best]}, find_finite_share(results[GLOBAL]), tuple(deviations))


def tabulate_field(budget: Budget, field: str, names: list[str], effort: Effort) -> tuple[list[str], list[Ratio]]:
    lines = []
    ratios: dict[str, dict[str, Median]] = {}
    for name in names:
        result = budget.call(measure, name, effort)
        if isinstance(result, Failure):
            ratios[name], cells = {}, [result, *"-" * (len(COLUMNS) + 3)]
        else:
            ratios[name], cells = result.ratios, result.list_cells()
        lines.append(format_row(name, *cells))
        print(lines[-1], file=sys.stderr, flush=True)
    title = f"**{field.replace('_', ' ')}: geometric mean**"
    lines.append(format_row(title, "", *format_means(list(ratios.values()), COLUMNS), "", "", ""))
    headlines = [Ratio(topic, name, found.get(column, NOT_MEASURED).rounds)
                 for topic, column in ((field, GLOBAL), (f"{field}_best", BEST)) for name, found in ratios.items()]
    return lines, headlines


def tabulate(budget: Budget, names: list[str], effort: Effort) -> Blocks:
    lines = format_header("sweep", "loop, ms per point", *COLUMNS, "finite errors, %", "deviation, global", "deviation, best")
    headlines: list[Ratio] = []
    for field, sweeps in FIELDS.items():
        if chosen := [name for name in names if name in sweeps]:
            rows, ratios = tabulate_field(budget, field, chosen, effort)
            lines += rows
            headlines += ratios
    return {"research": lines, "headlines": headlines}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, ["relaxation period", "repressilator"], ONE_ROUND) if is_smoke else tabulate(budget, list(SWEEPS), EFFORT)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[""], help="the sweeps whose names contain a TEXT")
    parser.add_argument("--once", action="store_true", help="time only one round")
    args = parser.parse_args()
    if not (names := [name for name in SWEEPS if any(text in name for text in args.only)]):
        parser.error(f"no sweep matches; available: {', '.join(SWEEPS)}")
    budget = Budget()
    print_blocks(tabulate(budget, names, ONE_ROUND if args.once else EFFORT))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
