"""The table that summarises the ratios of the benchmarks. The main README has a selection of its rows."""

import math
from collections.abc import Callable, Iterable, Sequence
from statistics import geometric_mean
from typing import NamedTuple

from blocks import format_row
from rounding import describe_speed
from timing import Median


class Ratio(NamedTuple):
    topic: str
    case: str
    rounds: Sequence[float]  # hillsweep's time divided by the peer's in each round; NaN if either gave no adequate result
    is_typical: bool = True  # otherwise it counts only for the worst case

    @property
    def value(self) -> Median:
        return Median(self.rounds)


def describe_share(ratio: float) -> str:
    return f"solving for {100 / ratio:.0f} %"


class Topic(NamedTuple):
    problem: str
    peers: str
    scope: str = ""  # of the typical cases, if the worst case is drawn from further ones
    describe: Callable[[Median], str] = describe_speed
    has_peer: bool = True  # otherwise hillsweep is compared with itself


ADAPTIVE_PEERS, FIXED_PEERS = "compiled adaptive loops, at the script's tolerance", "compiled loops with the script's fixed or capped step"
# The README may show any row that has a peer, so such a row must not refer to its neighbours.
TOPICS = {
    "original_loop": Topic("the original script, with only the import changed", "its loop over SciPy's `odeint`"),
    "original_call": Topic("the original script as one call", "its loop over SciPy's `odeint`"),
    "two_stage": Topic("the two-stage problem at 480,000 points", "heyoka, in batches"),
    "linear": Topic("24 other linear charts of 90,000 points", "heyoka, in batches"),
    "long_linear": Topic("12 long linear charts of 160,000 points", "heyoka, in batches"),
    "floquet": Topic("a Floquet chart", "heyoka, with NumPy's eigenvalues"),
    "boost": Topic("whole programs for the two-stage problem at 10,000 points", "Boost.odeint"),
    "scipy": Topic("whole programs for the two-stage problem at 10,000 points", "the fastest plain loop over SciPy's `odeint`"),
    "script_sweeps": Topic("the calls of eight SciPy scripts at 1,000 points, with `hs.solve`", "a loop over the script's own call"),
    "scripts": Topic("eight SciPy scripts with only the import changed", "SciPy's `odeint` or `solve_ivp`"),
    "planes": Topic("four stiff PDEs on planes at 1e-3, without the setup", "SciPy's sparse BDF, or RK45 where that is faster"),
    "lines": Topic("two stiff PDEs on lines at 1e-3, without the setup", "SciPy's `odeint` with a banded Jacobian"),
    "adaptive": Topic("16 research sweeps, with global errors", ADAPTIVE_PEERS),
    "adaptive_best": Topic("16 research sweeps, each with its fastest error control", ADAPTIVE_PEERS),
    "tightened": Topic("16 research sweeps, with global errors", "compiled adaptive loops, tightened until they meet the tolerance"),
    "fixed": Topic("12 other research sweeps, with global errors", FIXED_PEERS),
    "fixed_best": Topic("12 other research sweeps, each with its fastest error control", FIXED_PEERS),
    "calls": Topic("two networks at 256 points, including setup and compilation", "the fastest of a SciPy loop, Numba and diffrax"),
    "published": Topic("published models, mostly stiff", "the faster of dense and sparse CVODE", " (at 128 points)"),
    "cells": Topic("paced cardiac cells with global errors, at 1e-6", "the faster of dense and sparse CVODE", " (at 128 points)"),
    "loose_cells": Topic("scans of cardiac cells with global errors, at 1e-3", "sparse CVODE (KLU)"),
    "local_cells": Topic("scans of cardiac cells under local control, at errors of 1e-6 and 1e-3", "sparse CVODE (KLU)"),
    "refined_published": Topic("peaks of published models at 128 points with `refine`", "the faster of dense and sparse CVODE, solving every point"),
    "refined_published_gain": Topic("the same peaks", "hillsweep, solving every point", has_peer=False),
    "refined_cells": Topic("scans of cardiac cells at 128 points with `refine`", "sparse CVODE (KLU), solving every point"),
    "refined_cells_gain": Topic("the same scans", "hillsweep, solving every point", has_peer=False),
    "jacobians": Topic("Jacobians for fits of published models", "central differences in hillsweep", has_peer=False),
    "nonstiff": Topic("non-stiff nonlinear systems, at errors of 1e-9 and 1e-4", "the faster of heyoka, in batches, and DOP853"),
    "untuned": Topic("ten new sweeps, at errors of 1e-9 and 1e-4", "the faster of heyoka and DOP853, or CVODE"),
    "refine": Topic("nonlinear charts of a million points with `refine`", "the faster of heyoka and DOP853, solving every point"),
    "peaks": Topic("peaks of small nonlinear systems at 1,024 points with `refine`", "hillsweep, solving every point", has_peer=False),
    "networks": Topic("networks of 24 to 1,000 states, at errors of 1e-8 and 1e-4", "the faster of Tsit5 and DOP853, or CVODE"),
    "rough": Topic("networks with kinks or spikes, at errors of 1e-8 and 1e-4", "the faster of Tsit5 and DOP853"),
    "cliffs": Topic("a network with one harmless detail added, such as an event that never occurs", "hillsweep without that detail",
                    has_peer=False),
    "noise": Topic("statistics of noisy paths", "a compiled Heun loop that is given its best step"),
    "reactions": Topic("random events of six reaction networks", "the fastest of three C loops for Gillespie's method"),
    "seasonal": Topic("random events of two models with a seasonal rate", "hillsweep with a constant rate", has_peer=False),
    "delays": Topic("five delay equations, at errors of 1e-8 and 1e-4", "a compiled Runge-Kutta loop that is given its best step"),
    "efficiency": Topic("short jobs on 32 workers of one machine, with 0.4 s of work for each", "the processor time of the whole pool",
                        describe=describe_share, has_peer=False),
    "long_efficiency": Topic("longer jobs on 8 workers, with over 4 s of work for each", "the processor time of the whole pool",
                             describe=describe_share, has_peer=False),
    "two_workers": Topic("a scan of a few seconds on two workers", "hillsweep on two threads", has_peer=False),
    "short": Topic("a job of about 10 ms on two workers", "hillsweep on one thread", has_peer=False),
}
README_TOPICS = ("original_loop", "original_call", "two_stage", "linear", "long_linear", "script_sweeps", "planes", "adaptive", "tightened", "nonstiff")


def compute_mean(ratios: list[Median]) -> Median:
    """Returns the geometric mean of each round. A case with fewer rounds than the others uses its rounds again."""
    count = max(len(ratio.rounds) for ratio in ratios)
    return Median(geometric_mean(ratio.rounds[k % len(ratio.rounds)] for ratio in ratios) for k in range(count))


def list_typical(ratios: Iterable[Ratio]) -> list[Median]:
    return sorted(ratio.value for ratio in ratios if ratio.is_typical and math.isfinite(ratio.value))


def summarize(topic: Topic, ratios: list[Ratio]) -> tuple[str, str]:
    """Returns the typical and the worst case. Missing ratios are mentioned, because they may hide a larger loss."""
    known = [ratio for ratio in ratios if math.isfinite(ratio.value)]
    if not (typical := list_typical(ratios)):
        return "not measured", "not measured"
    if len(typical) > 2:  # the mean of only two ratios would be typical of neither
        typical = [compute_mean(typical)]
    worst = max(known, key=lambda ratio: ratio.value)
    remark = f"; {len(ratios) - len(known)} of {len(ratios)} cases not measured" * (len(known) < len(ratios))
    return " and ".join(map(topic.describe, typical)) + topic.scope, f"{topic.describe(worst.value)} ({worst.case}){remark}"


def select_for_readme(ratios: list[Ratio]) -> list[str]:
    """The last topic is the one in which hillsweep typically compares worst with its peers."""
    means = {name: compute_mean(typical) for name, topic in TOPICS.items()
             if topic.has_peer and (typical := list_typical(ratio for ratio in ratios if ratio.topic == name))}
    worst = sorted(means, key=means.__getitem__)[-1:]
    return [name for name in README_TOPICS if name not in worst] + worst


def summarize_topic(name: str, ratios: list[Ratio]) -> tuple[str, str]:
    return summarize(TOPICS[name], [ratio for ratio in ratios if ratio.topic == name])


def tabulate(ratios: list[Ratio], names: Iterable[str] = TOPICS) -> list[str]:
    lines = [format_row("problem", "compared with", "hillsweep is typically", "at worst"), format_row(*["---"] * 4)]
    return lines + [format_row(TOPICS[name].problem, TOPICS[name].peers, *summarize_topic(name, ratios)) for name in names]


def write_for_readme(ratios: list[Ratio]) -> list[str]:
    typical, worst = summarize_topic("untuned", ratios)
    sentences = (f"Ten small systems were not used for tuning. Compared with {TOPICS['untuned'].peers}, "
                 f"hillsweep is typically {typical} on them, and at worst {worst}.")
    return [*tabulate(ratios, select_for_readme(ratios)), "", sentences]


# Writes each block of the pages that summarises the ratios.
BLOCKS: dict[str, Callable[[list[Ratio]], list[str]]] = {"headlines": tabulate, "selected_headlines": write_for_readme}
