#!/usr/bin/env python3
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

ADAPTIVE: Sweeps = {
    "Lorenz series": (physics_sweeps.lorenz_series, physics_loops.lorenz_series),
    "relaxation period": (physics_sweeps.relaxation_period, physics_loops.relaxation_period),
    "spin maser": (physics_sweeps.spin_maser, physics_loops.spin_maser),
    "two bubbles": (physics_sweeps.two_bubbles, physics_loops.two_bubbles),
    "Duffing diagram": (physics_sweeps.duffing_diagram, physics_loops.duffing_diagram),
    "microwave levels": (physics_sweeps.microwave_levels, physics_loops.microwave_levels),
    "power grid": (physics_sweeps.power_grid, physics_loops.power_grid),
    "Rydberg pulse": (physics_sweeps.rydberg_pulse, physics_loops.rydberg_pulse),
    "skyhook damper": (physics_sweeps.skyhook_damper, physics_loops.skyhook_damper),
    "earthquake cycles": (physics_sweeps.earthquake_cycles, physics_loops.earthquake_cycles),
    "reaction-diffusion": (life_science_sweeps.reaction_diffusion, life_science_loops.reaction_diffusion),
    "photoswitch": (life_science_sweeps.photoswitch, life_science_loops.photoswitch),
    "repressilator": (life_science_sweeps.repressilator, life_science_loops.repressilator),
    "rabbit myocytes": (life_science_sweeps.rabbit_myocytes, life_science_loops.rabbit_myocytes),
    "whole-body doses": (life_science_sweeps.whole_body_doses, life_science_loops.whole_body_doses),
    "antiviral trial": (life_science_sweeps.antiviral_trial, life_science_loops.antiviral_trial),
    "monarch parasites": (life_science_sweeps.monarch_parasites, life_science_loops.monarch_parasites),
    "bispecific antibody": (life_science_sweeps.bispecific_antibody, life_science_loops.bispecific_antibody),
}
FIXED: Sweeps = {  # their loops have a fixed or capped step
    "night inversion": (physics_sweeps.night_inversion, physics_loops.night_inversion),
    "quantum jumps": (physics_sweeps.quantum_jumps, physics_loops.quantum_jumps),
    "mean-field Kuramoto": (physics_sweeps.kuramoto_mean_field, physics_loops.kuramoto_mean_field),
    "Shapiro steps": (physics_sweeps.shapiro_steps, physics_loops.shapiro_steps),
    "libration speed": (physics_sweeps.libration_speed, physics_loops.libration_speed),
    "optical trap": (physics_sweeps.optical_trap, physics_loops.optical_trap),
    "vortex harvester": (physics_sweeps.vortex_harvester, physics_loops.vortex_harvester),
    "atmosphere ensemble": (physics_sweeps.atmosphere_ensemble, physics_loops.atmosphere_ensemble),
    "strong field": (physics_sweeps.strong_field, physics_loops.strong_field),
    "rubbing rotor": (physics_sweeps.rubbing_rotor, physics_loops.rubbing_rotor),
    "community selection": (life_science_sweeps.community_selection, life_science_loops.community_selection),
    "pyloric circuit": (life_science_sweeps.pyloric_circuit, life_science_loops.pyloric_circuit),
}
SWEEPS = ADAPTIVE | FIXED
CHAOTIC = "Lorenz series", "Duffing diagram"  # no tolerance makes either side accurate, so the summary omits them
GLOBAL, BEST, TIGHTENED = "global", "best", "global, tightened loop"
CONTROLS = GLOBAL, "statistical", "local"
EFFORT = Effort(5, 7, 2)  # the main README quotes the worst sweep too

# The search for the factor by which an adaptive loop's tolerances must be tightened.
FACTORS = np.logspace(0, -6, 13)
REFERENCE_FACTOR = 0.01  # of the trial's tolerances
CHECKED_POINTS, ACCURATE_SHARE = 32, 0.9


class Group(NamedTuple):
    sweeps: Sweeps
    topics: dict[str, str]  # of headlines.py, by column

    @property
    def columns(self) -> list[str]:
        return [*CONTROLS, *(column for column in self.topics if column != GLOBAL)]


GROUPS = {  # by their block of README.md
    "adaptive_loops": Group(ADAPTIVE, {GLOBAL: "adaptive", BEST: "adaptive_best", TIGHTENED: "tightened"}),
    "fixed_loops": Group(FIXED, {GLOBAL: "fixed", BEST: "fixed_best"}),
}


class Result(NamedTuple):
    loop_ms: float  # per point
    ratios: dict[str, Median]  # by column
    factor: float | None  # of the tightened loop's tolerances
    finite_share: float  # of the global errors
    deviations: tuple[float, float]  # from the loop, with global errors and at the best setting

    def list_cells(self, columns: list[str]) -> list[object]:
        ratios = [self.ratios.get(column, math.nan) for column in columns]
        factor = [f"{self.factor:.0e}" if self.factor else "-"] * (TIGHTENED in columns)
        percentage = math.floor(100 * self.finite_share)  # 100 must mean all
        return [self.loop_ms, *ratios, *factor, percentage, *(f"{x:.0e}" for x in self.deviations)]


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


def run_loop(loop: Loop, count: int, *factor: float) -> Array:
    return np.array([loop.solve(point, *factor) for point in range(count)]).reshape(count, -1)


def find_sufficient_factor(sweep: Sweep, loop: Loop) -> float | None:
    """Returns the largest factor with which the loop's true error meets the job's tolerance, or None."""
    count = min(loop.point_count, CHECKED_POINTS)
    for factor in FACTORS:
        values, reference = (run_loop(loop, count, x) for x in (factor, REFERENCE_FACTOR * factor))
        allowed = sweep.job["tolerance"] * abs(reference).max(1) + sweep.job.get("atol", 0)
        if np.mean(abs(values - reference).max(1) <= allowed) >= ACCURATE_SHARE:
            return float(factor)
    return None


def measure(name: str, effort: Effort) -> Result:
    warnings.simplefilter("ignore")  # about limited points
    make_sweep, make_loop = SWEEPS[name]
    sweep = make_sweep()
    loop = make_loop(sweep)
    arguments = [1.0] if name in ADAPTIVE else []
    run_loop(loop, 1, *arguments)  # compiles it
    loops = {"loop": partial(run_loop, loop, loop.point_count, *arguments)}
    factor = find_sufficient_factor(sweep, loop) if name in ADAPTIVE and name not in CHAOTIC else None
    if factor and factor < 1:
        loops[TIGHTENED] = partial(run_loop, loop, loop.point_count, factor)
    ours = {control: partial(solve, sweep, control) for control in CONTROLS if control == GLOBAL or is_allowed(sweep, control)}
    times, results = time_in_turns(loops | ours, effort)
    loop_seconds = {side: times[side].scale(sweep.point_count / loop.point_count / loop.path_share) for side in loops}
    ratios = {control: times[control].divide(loop_seconds["loop"]) for control in ours}
    best = min(ours, key=ratios.__getitem__)
    ratios[BEST] = ratios[best]
    if factor:
        ratios[TIGHTENED] = times[GLOBAL].divide(loop_seconds.get(TIGHTENED, loop_seconds["loop"]))
    deviations = [find_deviation(sweep.compared(results[control]), results["loop"]) for control in (GLOBAL, best)]
    return Result(1e3 * loop_seconds["loop"] / sweep.point_count, ratios, factor, find_finite_share(results[GLOBAL]), tuple(deviations))


def tabulate_group(budget: Budget, group: Group, names: list[str], effort: Effort) -> tuple[list[str], list[Ratio]]:
    remarks = ["tightening"] * (TIGHTENED in group.columns) + ["finite errors, %", "deviation, global", "deviation, best"]
    lines = format_header("sweep", "loop, ms per point", *group.columns, *remarks)
    ratios: dict[str, dict[str, Median]] = {}
    for name in names:
        result = budget.call(measure, name, effort)
        if isinstance(result, Failure):
            ratios[name], cells = {}, [result, *"-" * len(group.columns + remarks)]
        else:
            ratios[name], cells = result.ratios, result.list_cells(group.columns)
        lines.append(format_row(name, *cells))
        print(lines[-1], file=sys.stderr, flush=True)
    lines.append(format_row("**geometric mean**", "", *format_means(list(ratios.values()), group.columns), *[""] * len(remarks)))
    headlines = [Ratio(topic, name, found.get(column, NOT_MEASURED).rounds) for column, topic in group.topics.items()
                 for name, found in ratios.items() if name not in CHAOTIC]
    return lines, headlines


def tabulate(budget: Budget, names: list[str], effort: Effort) -> Blocks:
    blocks: Blocks = {"headlines": []}
    for block, group in GROUPS.items():
        if chosen := [name for name in names if name in group.sweeps]:
            blocks[block], ratios = tabulate_group(budget, group, chosen, effort)
            blocks["headlines"] += ratios
    return blocks


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, ["libration speed", "repressilator"], ONE_ROUND) if is_smoke else tabulate(budget, list(SWEEPS), EFFORT)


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
