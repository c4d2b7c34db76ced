"""Scans of a published model whose only output is a reduction over time.

The reference is CVODE's solution at two tight tolerances, sampled ever more finely around the decisive time."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

import numpy as np
from peers.job_cvode import JobCvode
from peers.model import Array
from peers.published_model import TOLERANCE, Problem

Curve = Callable[[Array], Array]  # one state at increasing, positive times
Estimate = tuple[float, float]  # a value, and its uncertainty from the sampling
SAMPLES = 2000


def sample_state(peer: JobCvode, point: float, state: int, tolerance: float, times: Array) -> Array:
    return peer(np.array([point]), np.r_[0, times], tolerance)[0, 1:, state]


def find_maximum(curve: Curve, end: float) -> Estimate:
    """Refines the highest samples, because the peaks of an oscillation may be almost equal."""
    times = np.union1d(np.geomspace(1e-15 * end, end, SAMPLES // 4), np.linspace(0, end, SAMPLES)[1:])
    values = np.r_[-np.inf, curve(times), -np.inf]
    hills = np.flatnonzero(~(values[1:-1] < np.maximum(values[:-2], values[2:])))
    highest = hills[np.argsort(values[hills + 1])[-20:]]
    values = curve(np.unique([np.linspace(*times.take([i - 1, i + 1], mode="clip"), SAMPLES // 4) for i in highest]))
    second, first = np.sort(values)[-2:]
    return first, first - second + 1e-8 * abs(first)


def find_duration(curve: Curve, level: float, after: float, end: float) -> Estimate:
    times = np.linspace(after, end, SAMPLES)
    above = np.flatnonzero(curve(times) > level)
    rise, fall = (np.linspace(times[i], times[i + 1], SAMPLES) for i in (above[0] - 1, above[-1]))
    duration = np.interp(-level, -curve(fall), fall) - np.interp(level, curve(rise), rise)
    return duration, 1e-9 * duration


def reduce_scan(scan: Problem, peer: JobCvode, state: str, output: str, reduce: Callable[[Curve], Estimate]) -> Problem:
    job = scan.entry["job"]
    index = list(job["start"]).index(state)
    rough, fine = (np.array([reduce(partial(sample_state, peer, point, index, tolerance)) for point in scan.points[scan.checked]])
                   for tolerance in (1e-10, 1e-11))
    value, uncertainty = fine[:, 0], fine[:, 1] + 3 * abs(rough - fine)[:, 0]
    return replace(scan, entry=scan.entry | {"job": job | {"output": {"reduced": output}}, "time_indices": [0]},
                   reference=value[:, None, None], uncertainty=uncertainty[:, None, None], peaks=scan.peaks[..., [index]])


def make_maximum(scan: Problem, peer: JobCvode) -> Problem | None:
    """Takes the last state that changes by 1 % of its peak. Returns None if the peer gives no reference."""
    changes = np.ptp(scan.reference[1], axis=0) > 0.01 * scan.peaks[1, 0]
    state = list(scan.entry["job"]["start"])[-1 - changes[::-1].argmax()]
    problem = reduce_scan(scan, peer, state, f"max({state})", partial(find_maximum, end=scan.times[-1]))
    return problem if np.all(problem.uncertainty <= TOLERANCE * problem.peaks) else None


def make_duration(scan: Problem, peer: JobCvode) -> Problem:
    """Takes the duration of a paced cell's last action potential."""
    state, level, after = (scan.entry["action_potential"][key] for key in ("state", "level", "after"))
    output = f"last({state} > {level}) - first({state} > {level}, t > {after})"
    problem = reduce_scan(scan, peer, state, output, partial(find_duration, level=level, after=after, end=scan.times[-1]))
    return replace(problem, peaks=problem.reference)
