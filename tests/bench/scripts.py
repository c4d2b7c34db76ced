#!/usr/bin/env python3
"""Times whole SciPy scripts before and after changing only their import of odeint or solve_ivp,
and a loop over each script's call against one call of hs.solve.

A language model wrote the scripts, and they were used to tune hillsweep. README.md describes the method.
The exit status is 1 if a script fails, falls back to SciPy, or gives results that disagree with SciPy's."""

import argparse
import gc
import math
import sys
import warnings
from collections.abc import Callable
from functools import partial

import hillsweep as hs
import numpy as np
from blocks import Blocks, format_header, format_row, print_blocks, summarize_ratios
from budget import Budget, Failure
from headlines import Ratio
from models.scipy_scripts import SCRIPTS, Script, Solvers
from peers.model import Array
from peers.scipy_call import record_first_call
from scipy import integrate
from timing import NOT_MEASURED, ONE_ROUND, Effort, Median, take_turns, time_call

SIDES = HILLSWEEP, SCIPY = Solvers(hs.odeint, hs.solve_ivp), Solvers(integrate.odeint, integrate.solve_ivp)
EFFORT = Effort(5, 7, 2)
SWEEP_POINTS = 1000

Timer = Callable[[Script, Solvers], tuple[float, Array]]  # returns the seconds of one side, and its results


def time_script(script: Script, solvers: Solvers) -> tuple[float, Array]:
    gc.freeze()  # otherwise a collection would copy the pages that this process shares with its parent
    warnings.simplefilter("ignore")
    warnings.simplefilter("error", hs.FallbackWarning)
    seconds, values = time_call(script.run, solvers, np.random.default_rng(1))
    return seconds, np.reshape(values, (-1, 1))


def time_sweep(script: Script, solvers: Solvers) -> tuple[float, Array]:
    """Sweeps the first initial value of the script's first call, from a half to one and a half times its size, or else around 1."""
    gc.freeze()
    warnings.simplefilter("ignore")
    call = record_first_call(script)
    values = (call.start[0] or 1) * np.linspace(0.5, 1.5, SWEEP_POINTS)
    seconds, states = time_call(call.run_loop if solvers == SCIPY else call.solve_at_once, values)
    return seconds, states.reshape(SWEEP_POINTS, -1)


TIMERS: dict[str, Timer] = {"script_sweeps": time_sweep, "scripts": time_script}  # by their block and their topic


def measure(budget: Budget, timer: Timer, script: Script, effort: Effort) -> tuple[list[object], Median]:
    """Returns the cells of the table, and the ratio. Each run has its own process, so that it finds no cached trace."""
    values: dict[Solvers, list[Array]] = {side: [] for side in SIDES}
    failure: Failure | None = None

    def time_side(side: Solvers) -> float:
        nonlocal failure
        result = failure or budget.call(timer, script, side)
        if isinstance(result, Failure):
            failure = result
            return math.nan
        values[side].append(result[1])
        return result[0]

    seconds = take_turns({side: partial(time_side, side) for side in SIDES}, effort)
    if failure:
        return ["-", "-", failure, "-"], NOT_MEASURED
    deviation = (abs(np.subtract(values[HILLSWEEP], values[SCIPY])).max(-1) / np.abs(values[SCIPY]).max(-1)).max()
    if not deviation <= script.tolerance:
        budget.failure_count += 1
        return ["-", "-", "results disagree", f"{deviation:.0e}"], NOT_MEASURED
    ratio = seconds[HILLSWEEP].divide(seconds[SCIPY])
    return [seconds[HILLSWEEP], seconds[SCIPY], ratio, f"{deviation:.0e}"], ratio


def tabulate(budget: Budget, names: list[str], effort: Effort) -> Blocks:
    blocks: Blocks = {"headlines": []}
    for topic, timer in TIMERS.items():
        lines, ratios = format_header("script", "hillsweep, s", "SciPy, s", "ratio", "deviation"), []
        for name in names:
            cells, ratio = measure(budget, timer, SCRIPTS[name], effort)
            lines.append(format_row(name, *cells))
            print(lines[-1], file=sys.stderr, flush=True)
            ratios.append(Ratio(topic, name, ratio.rounds))
        mean, _ = summarize_ratios([ratio.value for ratio in ratios])
        blocks[topic] = [*lines, format_row("**geometric mean**", "", "", mean, "")]
        blocks["headlines"] += ratios
    return blocks


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, ["culture scan"], ONE_ROUND) if is_smoke else tabulate(budget, list(SCRIPTS), EFFORT)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", metavar="TEXT", nargs="+", default=[""], help="the scripts whose names contain a TEXT")
    parser.add_argument("--once", action="store_true", help="time only one round")
    args = parser.parse_args()
    if not (names := [name for name in SCRIPTS if any(text in name for text in args.only)]):
        parser.error(f"no script matches; available: {', '.join(SCRIPTS)}")
    budget = Budget()
    print_blocks(tabulate(budget, names, ONE_ROUND if args.once else EFFORT))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main())
