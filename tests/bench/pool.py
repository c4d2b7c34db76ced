#!/usr/bin/env python3
"""Measures a broker and its workers on this machine."""

import math
import os
import re
import resource
import subprocess
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import hillsweep as hs
import numpy as np
import points
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from house import House, said_by, until
from programs import measure_wall_time, open_house
from timing import NOT_MEASURED, ONE_CASE, ONE_ROUND, SEVERAL_CASES, Effort, Median, take_turns

CORES = len(os.sched_getaffinity(0))
SMALL_SIDE = 10  # of a job whose time is mostly the pool's overhead
WORKERS = 32
LONG_WORKERS = 8  # with three times the work, each has twelve times as much
SMOKE_WORKERS = 2
Job = dict[str, object]


class Run(NamedTuple):
    """One run of a job on a pool. The times are processor times, in seconds."""

    solving: float  # as the workers report it for the job's tiles
    workers: float  # including that
    others: float  # the broker and the client
    assigned: float  # points for each point of the job, including duplicates and work that was taken back
    delivered: float  # the same for the results that have arrived


def spread(first: float, last: float, count: int) -> dict[str, float]:
    return {"from": first, "to": last, "count": count}


def make_job(side: int) -> Job:
    return {"equations": "x'' = -0.2*x' - sin(x) + f*cos(om*t)", "start": {"x": 0.1, "x'": 0}, "t": 100,
            "grid": {"f": spread(0.05, 0.3, side), "om": spread(1.2, 2, side)}, "output": {"end": "x(100)"}}


def make_network(count: int) -> Job:
    weights = (np.random.default_rng(0).normal(size=(100, 100)) / 10).round(5).tolist()
    return {"index": {"j": 100, "k": 100}, "let": {"A": weights}, "start": {"x[j]": "sin(j)"},
            "equations": "x[j]' = -x[j] + g*sum(A[j,k]*tanh(x[k]), k) + sin(2*t + j)", "t": spread(0, 40, 1800),
            "grid": {"g": spread(1.1, 1.3, count)}, "output": {"F[j]": "x[j]"}, "tolerance": 1e-6}


def make_brusselator(count: int) -> Job:
    return {"index": {"j": 200}, "let": {"D": 2000}, "start": {"u[j]": "1 + sin(0.03*j)/2", "v": 3},
            "equations": ["u[j]' = 1 + u[j]^2*v[j] - (B + 1)*u[j] + D*(u[max(j - 1, 0)] - 2*u[j] + u[min(j + 1, 199)])",
                          "v[j]' = B*u[j] - u[j]^2*v[j] + D*(v[max(j - 1, 0)] - 2*v[j] + v[min(j + 1, 199)])"],
            "t": 20, "grid": {"B": spread(2.9, 3.1, count)}, "output": {"F": "u[0](end)"}, "tolerance": 1e-6}


def make_oscillators(count: int) -> Job:
    return {"index": {"j": 300, "k": 300}, "equations": "x[j]' = cos(j) + K*sum(sin(x[k] - x[j]), k)/300", "start": {"x[j]": "sin(j)"},
            "t": 100, "grid": {"K": spread(2, 4, count)}, "output": {"F": "x[0](end)"}, "tolerance": 1e-6}


# A label, the job of a given size, the sizes that take about 13 s and 40 s, and that of the smoke test.
# No size is a multiple of the lanes, since few real ones are.
JOBS = (("{0} x {0} driven pendulums", make_job, 601, 1041, 50),
        ("a network of 100 nodes at 1,800 times, {} points", make_network, 250, 750, 7),
        ("a stiff Brusselator of 400 states, {} points", make_brusselator, 250, 750, 5))


def read_processor_time(process: subprocess.Popen[bytes]) -> float:
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def count_work(log: str, status: dict[str, float]) -> tuple[float, float]:
    """Returns the assigned and the delivered points for each point of the job, from the broker's log."""
    tile_points = status["points_total"] / status["tiles_total"]
    leases = re.findall(r"leased worker=.* tiles=(\d+) .* count=(\d+)", log)  # only a piece of a tile has a count
    assigned = sum(int(count) or int(tiles) * tile_points for tiles, count in leases)
    delivered = sum(map(int, re.findall(r"arrived worker=.* points=(\d+)", log)))
    if delivered < status["points_total"]:
        raise RuntimeError(f"the broker's log has only {delivered} of {status['points_total']} points")
    return assigned / status["points_total"], delivered / status["points_total"]


def start_pool(house: House, count: int) -> list[subprocess.Popen[bytes]]:
    """Returns the broker, followed by its workers."""
    programs = [house.broker(), *(house.worker("--log", "info") for _ in range(count))]
    until(lambda: said_by(programs[0]).count("worker joined") == count, "the workers have joined")
    return programs


def measure_run(job: Job, count: int) -> Run:
    """The times count from the submission until all results are durable."""
    with open_house() as house:
        programs = start_pool(house, count)
        before = [read_processor_time(program) for program in programs]
        client = -sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        house.client("submit", "--wait", house.write_job(job), timeout=600)
        client += sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        broker, *workers = (read_processor_time(program) - x for program, x in zip(programs, before, strict=True))
        status = house.status()
        return Run(status["processor_s"], sum(workers), broker + client, *count_work(said_by(programs[0]), status))


def report_run(budget: Budget, label: str, job: Job, count: int) -> tuple[str, float]:
    """Returns a row of the table, and the ratio of the pool's time to the part that is spent solving."""
    run = budget.call(measure_run, job, count)
    if isinstance(run, Failure):
        return format_row(label, run, *"-" * 5), math.nan
    cost = (run.workers + run.others) / run.solving
    times = (f"{format_number(x)} s" for x in (run.solving, run.workers, run.others))
    return format_row(label, *times, f"{100 / cost:.0f} %", f"{run.assigned:.2f}", f"{run.delivered:.2f}"), cost


def make_pool_timer(house: House, job: Job, workers: int) -> Callable[[], float]:
    """Starts a pool, and returns a function that measures the job's wall time on it."""
    start_pool(house, workers)
    return partial(measure_wall_time, house.client, "submit", "--wait", house.write_job(job))


def make_local_timer(job: Job, threads: int) -> Callable[[], float]:
    return partial(measure_wall_time, hs.solve, job, threads=threads, progress=False)


def compare_with_threads(job: Job, effort: Effort) -> Median:
    with open_house() as house:
        times = take_turns({"pool": make_pool_timer(house, job, 2), "threads": make_local_timer(job, 2)}, effort)
    return times["pool"].divide(times["threads"])


def report_two_workers(budget: Budget, is_smoke: bool) -> tuple[str, Ratio]:
    count, effort = (70, ONE_ROUND) if is_smoke else (1000, ONE_CASE)
    result = budget.call(compare_with_threads, make_oscillators(count), effort)
    ratio = NOT_MEASURED if isinstance(result, Failure) else result
    label = f"300 coupled oscillators at {count:,} points"
    row = format_row(f"{label}: two workers, relative to `hs.solve` on two threads", result)
    return row, Ratio("two_workers", label, ratio.rounds)


def measure_short_job() -> dict[str, Median]:
    job = make_job(SMALL_SIDE)
    with open_house() as smaller, open_house() as larger:
        return take_turns({f"{SMALL_SIDE} x {SMALL_SIDE} driven pendulums: `hs.solve` on one thread": make_local_timer(job, 1),
                           "the same through a broker and one worker": make_pool_timer(smaller, job, 1),
                           "the same through a broker and two workers": make_pool_timer(larger, job, 2)}, ONE_CASE)


def report_short_job(budget: Budget) -> tuple[list[str], Ratio]:
    """Returns rows of the table, and the ratio of two workers to a local thread."""
    times = budget.call(measure_short_job)
    if isinstance(times, Failure):
        rows, ratio = [format_row(f"{SMALL_SIDE} x {SMALL_SIDE} driven pendulums", times)], NOT_MEASURED
    else:
        local, _, pooled = times.values()
        rows, ratio = [format_row(label, f"{format_number(seconds)} s") for label, seconds in times.items()], pooled.divide(local)
    return rows, Ratio("short", f"{SMALL_SIDE**2} points", ratio.rounds)


def run_busy_loops(house: House) -> None:
    for process in [house.start(sys.executable, "-S", "-c", "for _ in range(10**7): pass") for _ in range(CORES)]:
        process.wait()


def time_beside_sweep(house: House) -> float:
    job = house.submit(make_job(2000))
    until(lambda: house.status()["points_done"], "the sweep has begun")
    seconds = measure_wall_time(run_busy_loops, house)
    house.client("cancel", job)
    return seconds


def measure_slowdown(effort: Effort) -> dict[str, str]:
    with open_house() as house:
        house.broker()
        house.start("hillsweep-worker", "--broker", house.endpoint)
        times = take_turns({"alone": partial(measure_wall_time, run_busy_loops, house), "beside": partial(time_beside_sweep, house)}, effort)
    ratio = times["beside"].divide(times["alone"])
    return {"time of other programs that use all cores, with a sweep running, relative to none": format_number(ratio)}


def measure_dispatch(tiles: int) -> dict[str, str]:
    with open_house() as house:
        done = house.program("dispatch_bench", "--workers", "1000", "--tiles", str(tiles), "--rounds", "1",
                             "--load", "0", "--raw-seconds", "0", "--under", house.folder)
    if done.returncode or not (rate := re.search(r"durable tiles/s.* 1000: (\d+)", done.stdout)):
        raise RuntimeError(f"dispatch_bench failed: {done.stderr}")
    return {"tiles stored per second, from 1,000 simulated workers that answer immediately": format_number(float(rate[1]))}


def measure_crowd(workers: int) -> dict[str, str]:
    with open_house() as house:
        done = house.program("dispatch_bench", "--crowd", str(workers), "--under", house.folder)
    if done.returncode or not (found := re.search(r"(\S+) MB/s, (\S+) cores, (\d+) MiB", done.stdout)):
        raise RuntimeError(f"dispatch_bench failed: {done.stderr}")
    rate, cores = (format_number(float(x)) for x in found.groups()[:2])
    label = f"bytes stored, from {workers:,} connected simulated workers with tiles of 13 kB"
    return {label: f"{rate} MB/s (the broker takes {cores} cores and {found[3]} MiB)"}


def report_jobs(budget: Budget, is_smoke: bool, is_long: bool) -> tuple[list[str], list[Ratio]]:
    rows = format_header("job", "solving", "all workers", "broker and client", "share of solving", "points assigned", "points delivered")
    ratios = []
    for label, make, size, long_size, smoke_size in JOBS:
        full = (long_size, LONG_WORKERS) if is_long else (size, WORKERS)
        points, count = (smoke_size, SMOKE_WORKERS) if is_smoke else full
        row, cost = report_run(budget, label.format(points), make(points), count)
        rows.append(row)
        ratios.append(Ratio("long_efficiency" if is_long else "efficiency", label.format(points), [cost]))
    return rows, ratios


def report_long(budget: Budget, is_smoke: bool) -> Blocks:
    rows, ratios = report_jobs(budget, is_smoke, is_long=True)
    return {"long_efficiency": rows, "headlines": ratios}


def report(budget: Budget, is_smoke: bool) -> Blocks:
    effort, count = (ONE_ROUND, 10**4) if is_smoke else (SEVERAL_CASES, 10**6)
    job_rows, job_ratios = report_jobs(budget, is_smoke, is_long=False)
    wall_row, wall_ratio = report_two_workers(budget, is_smoke)
    short_rows, short_ratio = report_short_job(budget)
    measurements = {"tiles per second": (measure_dispatch, count // 5), "bytes per second": (measure_crowd, count // 100),
                    "a table of points": (points.measure, count), "effect on other programs": (measure_slowdown, effort)}
    figures = {}
    for label, (function, argument) in measurements.items():
        result = budget.call(function, argument)
        figures |= {label: result} if isinstance(result, Failure) else result
    rows = [wall_row, *short_rows, *(format_row(*item) for item in figures.items())]
    return {"efficiency": job_rows, "pool": format_header("measurement", "result") + rows, "headlines": [*job_ratios, wall_ratio, short_ratio]}


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
    print_blocks(report_long(Budget(), is_smoke=False))
