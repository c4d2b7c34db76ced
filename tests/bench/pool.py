#!/usr/bin/python3
"""Measures a broker and its workers on this machine."""

import math
import os
import re
import statistics
import sys

import hillsweep as hs
import points
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from house import House, until
from programs import measure_wall_time, open_house

CORES = len(os.sched_getaffinity(0))
SMALL_SIDE = 10  # of a job whose time is mostly the pool's overhead


def make_job(side: int) -> dict[str, object]:
    return {"equations": "x'' = -0.2*x' - sin(x) + f*cos(om*t)", "start": {"x": 0.1, "x'": 0}, "t": 100,
            "grid": {"f": {"from": 0.05, "to": 0.3, "count": side}, "om": {"from": 1.2, "to": 2, "count": side}},
            "output": {"end": "x(100)"}}


def measure_scaling(side: int) -> dict[str, float]:
    job = make_job(side)
    times = {f"{side} x {side} driven pendulums: `hs.solve` on one thread": measure_wall_time(hs.solve, job, threads=1)}
    with open_house() as house:
        house.broker()
        for workers in "one worker", "two workers":
            house.worker()
            times[f"the same through a broker and {workers}"] = measure_wall_time(house.client, "submit", "--wait", house.write_job(job))
    return times


def report_scaling(budget: Budget, side: int) -> tuple[list[str], Ratio]:
    """Returns rows of the table, and the ratio of two workers to a local thread."""
    times = budget.call(measure_scaling, side)
    if isinstance(times, Failure):
        rows, ratio = [format_row(f"{side} x {side} driven pendulums", times)], math.nan
    else:
        local, _, pooled = times.values()
        rows, ratio = [format_row(label, f"{format_number(seconds)} s") for label, seconds in times.items()], pooled / local
    return rows, Ratio("pool", f"a job of {side**2:,} points", ratio, is_typical=side != SMALL_SIDE)


def run_busy_loops(house: House) -> None:
    for process in [house.start(sys.executable, "-S", "-c", "for _ in range(10**7): pass") for _ in range(CORES)]:
        process.wait()


def measure_slowdown(rounds: int) -> dict[str, str]:
    """Alternates between runs without and with a sweep, because the machine's speed varies."""
    ratios = []
    with open_house() as house:
        house.broker()
        house.start("hillsweep-worker", "--broker", house.endpoint)
        for _ in range(rounds):
            alone = measure_wall_time(run_busy_loops, house)
            job = house.submit(make_job(2000))
            until(lambda: house.status()["points_done"], "the sweep has begun")
            ratios.append(measure_wall_time(run_busy_loops, house) / alone)
            house.client("cancel", job)
    return {"time of other programs that use all cores, with a sweep running, relative to none": f"{statistics.median(ratios):.2f}"}


def measure_dispatch(tiles: int) -> dict[str, str]:
    with open_house() as house:
        done = house.program("dispatch_bench", "--workers", "1000", "--tiles", str(tiles), "--rounds", "1",
                             "--load", "0", "--raw-seconds", "0", "--under", house.folder)
    if done.returncode or not (rate := re.search(r"durable tiles/s.* 1000: (\d+)", done.stdout)):
        raise RuntimeError(f"dispatch_bench failed: {done.stderr}")
    return {"tiles stored per second, from 1,000 simulated workers that answer immediately": format_number(float(rate[1]))}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    side, rounds, count = (50, 1, 10**4) if is_smoke else (250, 3, 10**6)
    (large_rows, large), (small_rows, small) = (report_scaling(budget, n) for n in (side, SMALL_SIDE))
    measurements = {"tiles per second": (measure_dispatch, count // 5),
                    "a table of points": (points.measure, count), "effect on other programs": (measure_slowdown, rounds)}
    figures = {}
    for label, (function, size) in measurements.items():
        result = budget.call(function, size)
        figures |= {label: result} if isinstance(result, Failure) else result
    rows = [*large_rows, *small_rows, *(format_row(*item) for item in figures.items())]
    return {"pool": format_header("measurement", "result") + rows, "headlines": [large, small]}


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
