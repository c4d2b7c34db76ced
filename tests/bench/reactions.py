#!/usr/bin/env python3
"""Compares random events with other programs for Gillespie's method, in time per reaction.

    reactions [MODEL...]

README.md describes the method. The exit status is 1 if a measurement fails.
"""

import math
import sys
from functools import partial
from typing import Any

import hillsweep as hs
from blocks import Blocks, format_header, format_means, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from peers.gillespie_loops import Network, compile_c, compile_numba, prepare_rebop
from timing import NOT_MEASURED, SEVERAL_CASES, Median, time_in_turns

PATHS = 2048
PEER_EVENTS = 3e6
PEERS = ["C", "Numba", "rebop"]


def make_cascade() -> Network:
    """A MAP kinase cascade, in which each step is an enzyme reaction."""
    steps = "A E1 Ap, Ap E2 A, B Ap Bp, Bp P1 B, Bp Ap Bpp, Bpp P1 Bp, C Bpp Cp, Cp P2 C, Cp Bpp Cpp, Cpp P2 Cp"
    reactions: list[tuple[float, str, str]] = []
    for substrate, enzyme, product in map(str.split, steps.split(",")):
        pair, bound = f"{substrate} {enzyme}", f"{substrate}_{enzyme}"
        reactions += [(0.002, pair, bound), (1, bound, pair), (1, bound, f"{product} {enzyme}")]
    start = {"A": 100, "E1": 30, "E2": 30, "B": 1000, "P1": 30, "C": 1000, "P2": 100}
    return Network(reactions, start, 50, "Cpp")


MODELS = {
    "birth-death": Network([(0.1, "X", "X X"), (0.11, "X", "")], {"X": 1000}, 50, "X"),
    "SIR": Network([(1e-4, "S I", "I I"), (0.01, "I", "Q")], {"S": 999, "I": 1}, 250, "Q"),
    "Schlögl": Network(
        [(0.015, "X X", "X X X"), (1e-4 / 6, "X X X", "X X"), (200, "", "X"), (3.5, "X", "")], {"X": 250}, 3, "X"
    ),
    "dimers": Network(
        [(25, "G", "G M"), (1000, "M", "M P"), (0.001, "P P", "D"), (0.1, "M", ""), (1, "P", "")], {"G": 1}, 0.8, "D"
    ),
    "Vilar": Network(
        [(1, "Da A", "Dpa"), (1, "Dr A", "Dpr"), (50, "Dpa", "Da A"), (100, "Dpr", "Dr A"), (50, "Da", "Da Ma"),
         (0.01, "Dr", "Dr Mr"), (500, "Dpa", "Dpa Ma"), (50, "Dpr", "Dpr Mr"), (50, "Ma", "Ma A"), (5, "Mr", "Mr Rp"),
         (2, "A Rp", "C"), (1, "C", "Rp"), (10, "Ma", ""), (0.5, "Mr", ""), (1, "A", ""), (0.2, "Rp", "")],
        {"Da": 1, "Dr": 1}, 8, "C",
    ),
    "MAPK": make_cascade(),
}


def solve(n: Network) -> Any:
    events = {
        f"r{j}": {"rate": rate, "set": {x: f"{x} + {d}" for x, d in zip(n.species, row, strict=True) if d}}
        for j, (rate, row) in enumerate(zip(n.write_rates(n.species.__getitem__), n.changes, strict=True))
    }
    start, output = dict(zip(n.species, n.initial, strict=True)), f"expect({n.output}({n.span}))"
    constant = [f"{x}' = 0" for x in n.species]  # no event sets a catalyst
    return hs.solve(constant, start=start, t=n.span, events=events, noise={"paths": PATHS}, output=output, threads=1)


def measure(n: Network) -> tuple[float, dict[str, Median]]:
    """Returns hillsweep's nanoseconds per reaction, and its time relative to each peer's."""
    loops, count_events = compile_c(n)
    loops[0](PATHS)
    events = count_events() / PATHS
    paths = max(64, int(PEER_EVENTS / events))
    peers = [partial(loop, paths) for loop in (*loops, compile_numba(n), prepare_rebop(n))]
    times, results = time_in_turns({"hillsweep": partial(solve, n), **dict(enumerate(peers))}, SEVERAL_CASES)
    seconds, chart = times.pop("hillsweep"), results.pop("hillsweep")
    for out in results.values():
        if abs(out.mean() - chart["F"]) > chart.error["F"] + 5 * out.std() / paths**0.5:
            raise ArithmeticError(f"the means disagree: {out.mean()} and {chart['F']}")
    *in_c, in_numba, in_rebop = (seconds.divide(peer.scale(PATHS / paths)) for peer in times.values())
    return 1e9 * seconds / PATHS / events, dict(zip(PEERS, (max(in_c), in_numba, in_rebop), strict=True))


def tabulate(budget: Budget, names: list[str]) -> Blocks:
    lines, rows = format_header("model", "reactions", "hillsweep, ns per reaction", *PEERS), []
    for name in names:
        result = budget.call(measure, MODELS[name])
        ns, ratios = (result, {}) if isinstance(result, Failure) else result
        rows.append(ratios)
        lines.append(format_row(name, len(MODELS[name].reactions), ns, *(ratios.get(peer, math.nan) for peer in PEERS)))
    lines.append(format_row("**geometric mean**", "", "", *format_means(rows, PEERS)))
    headlines = [Ratio("reactions", name, row.get("C", NOT_MEASURED).rounds) for name, row in zip(names, rows, strict=True)]
    return {"reactions": lines, "headlines": headlines}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    return tabulate(budget, ["SIR"] if is_smoke else list(MODELS))


def main(names: list[str]) -> int:
    if not set(names) <= MODELS.keys():
        sys.exit(f"{__doc__}\nThe models are: {' '.join(MODELS)}")
    budget = Budget()
    print_blocks(tabulate(budget, names or list(MODELS)))
    return int(budget.failure_count > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
