"""The table of the main README, which summarises the ratios that the benchmarks report."""

import math
from statistics import geometric_mean
from typing import NamedTuple

from blocks import format_number, format_row

# The problem and the peers of each row.
TOPICS = {
    "linear": ("two charts of linear equations", "Boost.odeint or heyoka"),
    "published": ("published models, mostly stiff, at 128 points", "the faster of dense and sparse CVODE"),
    "cells": ("paced cardiac cells, at 128 points", "the same"),
    "nonstiff": ("non-stiff nonlinear systems, at errors of 1e-9 and 1e-4", "the faster of heyoka and DOP853"),
    "refine": ("nonlinear charts of a million points with `refine`", "the same, solving every point"),
    "networks": ("networks of 24 to 1,000 states, at errors of 1e-8 and 1e-4", "the faster of Tsit5 and DOP853, or CVODE"),
    "noise": ("statistics of noisy paths", "a compiled Heun loop that is given its best step"),
    "pool": ("jobs of ten seconds or more on 32 workers of one machine, by the busiest worker's processor time", "hillsweep on one thread"),
    "short": ("a job of 10 ms on two workers", "the same"),
}


class Ratio(NamedTuple):
    topic: str
    case: str
    value: float  # hillsweep's time divided by the peer's; NaN if either gave no adequate result
    is_typical: bool = True  # otherwise it counts only for the worst case


def describe(ratio: float) -> str:
    factor = format_number(max(ratio, 1 / ratio))
    verdict = f"{factor} times {'slower' if ratio > 1 else 'faster'}"
    return {"1.0": "equally fast", "-": "not measured"}.get(factor, verdict)


def summarize(ratios: list[Ratio]) -> tuple[str, str]:
    """Returns the typical and the worst case. Missing ratios are mentioned, because they may hide a larger loss."""
    known = [ratio for ratio in ratios if math.isfinite(ratio.value)]
    if not known:
        return "not measured", "not measured"
    mean = geometric_mean([ratio.value for ratio in known if ratio.is_typical] or [math.nan])
    worst = max(known, key=lambda ratio: ratio.value)
    remark = f"; {len(ratios) - len(known)} of {len(ratios)} cases not measured" * (len(known) < len(ratios))
    return describe(mean), f"{describe(worst.value)} ({worst.case}){remark}"


def tabulate(ratios: list[Ratio]) -> list[str]:
    lines = [format_row("problem", "compared with", "hillsweep is typically", "at worst"), format_row(*["---"] * 4)]
    return lines + [format_row(*texts, *summarize([ratio for ratio in ratios if ratio.topic == topic]))
                    for topic, texts in TOPICS.items()]
