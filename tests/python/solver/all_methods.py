"""The `solve` of the solver's tests. It also repeats each small job with every eligible method.

The reference is the job's solution by Taylor series, with global errors. A test fails unless

* the other methods agree with it within both errors, and lose no point and no finite error;
* all methods are close to it under local control, wherever it is well conditioned;
* the derivatives from `wrt` agree with those from `diff`;
* the methods for noise are close to it if the noise is negligible, or state a large error.

The last comparison omits values that depend on an exact coincidence of the motion with its drive
(disturb_with_drive). Noisy steps do not preserve it, as limitations.md says.

A method that defers every point would agree trivially. The calls of which each method has finished
a point are therefore counted, and method_counts_test.py checks the totals. COMPARE_METHODS=0 turns
the comparison off.
"""

import atexit
import collections
import functools
import json
import os
import re
import sys
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np
import work

IS_COMPARING = os.environ.get("COMPARE_METHODS") != "0"
SUITE = Path(sys.argv[0]).stem
DONE, LIMITED = 1, 4
POINTS_MAX = 12  # of a larger grid, only some are repeated
STEPS_MAX = 500  # of an average point of the reference
STEPS_LIMIT = 20_000  # after so many steps, the other methods defer a point
NOISY_STEPS_LIMIT = 2000
TEXT_MAX = 20_000  # characters of a small job, with its tables
SIZE_MAX = 40  # of an index
LEAST_TOLERANCES = {"runge-kutta": 1e-10, "rosenbrock": 1e-5, "chebyshev": 1e-3, "bdf": 1e-6}
LOCAL = {"error_control": "local", "tolerance": 1e-7}
# These are shares of the largest value of an output.
USEFUL_ERROR = 1e-3  # a larger one is hardly lost if it becomes infinite
LOCAL_DISTANCE = 1e-3
NOISY_DISTANCE = 0.05
DISTURBANCE = 1e-2  # of such a distance; see Comparison.find_sensitivity

finished = collections.Counter()


@atexit.register
def report_finished_calls():
    if IS_COMPARING and (folder := os.environ.get("METHOD_COUNTS")):
        Path(folder).mkdir(exist_ok=True)
        Path(folder, f"{SUITE}.json").write_text(json.dumps(finished))


def solve(*arguments, **keywords):
    """As hs.solve, but on one thread unless the call says otherwise."""
    chart, done = work.count(work.solve, *arguments, **{"threads": 1} | keywords)
    steps = sum(x.steps for x in done.values())
    if IS_COMPARING and steps <= STEPS_MAX * chart.status.size and is_small(chart.job):
        with warnings.catch_warnings(action="ignore"):
            compare(thin_grid(chart))
    return chart


def solve_quietly(*arguments, **keywords):
    with warnings.catch_warnings(action="ignore"):
        return solve(*arguments, **keywords)


def is_small(job):
    return (
        "noise" not in job
        and all(isinstance(n, int) and n <= SIZE_MAX for n in job.get("index", {}).values())
        and len(str(job)) <= TEXT_MAX
    )


def omit(job, *keys):
    return {key: x for key, x in job.items() if key not in keys}


def thin_grid(chart):
    """Returns the chart's job with few points, and without any choice of a method or a control."""
    job = omit(chart.job, "solver", "error_control", "errors", "tiles", "max_steps")
    if "points" in job:
        job["points"] = {x: chart.points[x][:POINTS_MAX] for x in job["points"]["columns"]}
    if not job.get("grid"):
        return job
    count = max(2, int(POINTS_MAX ** (1 / len(job["grid"]))))
    axes = {name: chart.axes[name] for name in job["grid"]}
    return job | {"grid": {name: x[:: -(-x.size // count)].tolist() for name, x in axes.items()}}


def attempt(job):
    """Returns the chart and the work, or None twice if the job is refused."""
    try:
        return work.solve_and_count({"max_steps": STEPS_LIMIT} | job)
    except hs.JobError:
        return None, None


def compare(job):
    reference, done = attempt(job | {"solver": "taylor"})
    if reference is None or not 0 < done["taylor"].steps <= STEPS_MAX * reference.status.size:
        return
    finished["taylor"] += 1
    comparison = Comparison(job, reference)
    for solver in LEAST_TOLERANCES:
        comparison.check_global_errors(solver)
    for solver in "taylor", *LEAST_TOLERANCES:
        comparison.check_local_control(solver)
    if not job.keys() & {"steady", "find", "carry", "points"}:
        comparison.check_derivatives()
        comparison.check_negligible_noise()


def has_status(chart, name, *statuses):
    return np.isin(chart.status, statuses)[(..., *[None] * (chart[name].ndim - chart.status.ndim))]


def has_finite_error(chart, name):
    return np.isfinite(chart.error[name]) & has_status(chart, name, DONE, LIMITED)


def find_distance(a, b):
    """NaN stands for a value that does not exist, and is infinitely far from any number."""
    is_same = (a == b) | (np.isnan(a) & np.isnan(b))
    return np.where(is_same, 0, np.nan_to_num(abs(a - b), nan=np.inf, posinf=np.inf))


def find_size(values):
    return np.max(abs(values), where=np.isfinite(values), initial=0)


def disturb(job, size):
    """Shifts each parameter and each initial value by a different amount. An initial 0 is exact."""
    start = {
        name: f"({x})*{1 + size * np.cos(i)}" if isinstance(x, str | int | float) else x
        for i, (name, x) in enumerate(
            job["start"].items() if type(job.get("start")) is dict else ()
        )
    }
    changes = {"start": start}
    for key in "grid", "points":
        changes[key] = {
            name: [x + size * np.cos(i + 0.7) * (1 + abs(x)) for x in values]
            for i, (name, values) in enumerate(job.get(key, {}).items())
        }
    return [job | {key: x} for key, x in changes.items() if x]


def disturb_with_drive(job, size):
    """Also changes the speed of the functions of time in the equations, and of periodic events."""
    equations = [re.sub(r"\bt\b", f"(t*{1 + size})", x) for x in np.atleast_1d(job["equations"])]
    events = {
        name: event | ({"every": f"({event['every']})/{1 + size}"} if "every" in event else {})
        for name, event in job.get("events", {}).items()
    }
    return [*disturb(job, size), job | {"equations": equations, "events": events}]


def add_noise(job):
    """The noise drives a further variable, so it changes the method but not the solution."""
    return omit(job, "tolerance", "atol") | {
        "equations": [*np.atleast_1d(job["equations"]).tolist(), "idle' = 1e-9*weak_noise"],
        "start": job["start"] | {"idle": 1},
        "output": {name: f"sample({text})" for name, text in job["output"].items()},
        "noise": {"white": "weak_noise", "paths": 1},
    }


class Comparison:
    def __init__(self, job, reference):
        self.job, self.reference = job, reference

    def reject(self, is_faulty, fault, chart, name):
        if not np.any(is_faulty):
            return
        at = tuple(np.argwhere(np.broadcast_to(is_faulty, chart[name].shape))[0])
        error = chart.error[name][at] if name in chart.error else np.nan
        raise AssertionError(
            f"{fault}: {name}{list(at)} is {chart[name][at]} +- {error:.2g}, but Taylor series "
            f"give {self.reference[name][at]} +- {self.reference.error[name][at]:.2g}\n{chart.job}"
        )

    def is_accurate(self, name, share):
        true, error = self.reference[name], self.reference.error[name]
        return has_finite_error(self.reference, name) & (error <= share * find_size(true))

    def find_sensitivity(self, name, size, vary):
        """Returns how far an output moves if the job is disturbed."""
        jobs = [*vary(self.job, size), *vary(self.job, -size)]
        charts = (attempt(job | {"solver": "taylor"})[0] for job in jobs)
        changes = (find_distance(x[name], self.reference[name]) for x in charts if x is not None)
        return functools.reduce(np.maximum, changes, 0)

    def check_closeness(self, chart, share, fault, find_error, vary=disturb):
        for name, true in self.reference.items():
            distance = find_distance(chart[name], true)
            allowed = share * max(find_size(true), 1e-3) + find_error(name)
            is_far = self.is_accurate(name, share / 100) & (distance > allowed)
            if is_far.any():
                is_far &= self.find_sensitivity(name, DISTURBANCE * share, vary) <= allowed
            self.reject(is_far, fault, chart, name)

    def check_global_errors(self, solver):
        tolerance = max(self.job.get("tolerance", 1e-9), LEAST_TOLERANCES[solver])
        chart, done = attempt(self.job | {"solver": solver, "tolerance": tolerance})
        if chart is None or not done[solver].finished:
            return
        finished[solver] += 1
        for name, true in self.reference.items():
            is_stated = has_finite_error(chart, name)
            error = np.add(chart.error[name], self.reference.error[name], dtype=float)
            differs = has_finite_error(self.reference, name) & (
                find_distance(chart[name], true) > error
            )
            self.reject(differs & is_stated, "wrong value", chart, name)
            if (is_lost := self.is_accurate(name, USEFUL_ERROR) & ~is_stated).any():
                series = attempt(self.job | {"solver": "taylor", "tolerance": tolerance})[0]
                self.reject(is_lost & has_finite_error(series, name), "lost error", chart, name)

    def check_local_control(self, solver):
        """The status limited warns that a value may be wrong."""
        chart, done = attempt(omit(self.job, "atol") | LOCAL | {"solver": solver})
        if chart is None or not done[solver].finished:
            return
        finished[f"{solver} under local control"] += 1
        self.check_closeness(
            chart,
            LOCAL_DISTANCE,
            "wrong under local control",
            lambda name: np.where(has_status(chart, name, LIMITED), np.inf, 0),
        )

    def check_negligible_noise(self):
        """No other method can take a noisy point, so it may fail."""
        if type(self.job.get("start")) is not dict or type(self.job.get("output")) is not dict:
            return
        chart, done = attempt(add_noise(self.job) | {"max_steps": NOISY_STEPS_LIMIT})
        if chart is None or not np.any(chart.status == DONE):
            return
        finished.update(work.list_finishers(done).keys() & {"single runs", "many paths"})
        self.check_closeness(
            chart,
            NOISY_DISTANCE,
            "wrong with negligible noise",
            lambda name: np.where(has_status(chart, name, DONE), chart.error[name], np.inf),
            disturb_with_drive,
        )

    def check_derivatives(self):
        """Takes the middle point of the grid, and a time at which no event is likely."""
        end = self.job.get("t")
        variables = [x for x in self.job.get("start", ()) if re.fullmatch(r"\w+'*", x)]
        if not (self.job.get("grid") and isinstance(end, int | float) and variables):
            return
        point = {name: x[len(x) // 2] for name, x in self.job["grid"].items()}
        parameter, time = next(iter(point)), end * 0.5**0.25
        outputs = {f"slope{i}": f"diff({x}({time}), {parameter})" for i, x in enumerate(variables)}
        job = self.job | {"grid": {name: [x] for name, x in point.items()}, "output": outputs}
        job["grid"][parameter] *= 2  # a single value might be treated as a constant
        slopes = attempt(job | {"solver": "taylor", "tolerance": 1e-9})[0]
        if slopes is None or np.any(slopes.status != DONE):
            return
        comparison = Comparison(job, slopes)
        comparison.check_global_errors("runge-kutta")
        for solver in "taylor", "runge-kutta":
            plain = (
                omit(job, "tolerance")
                | {"output": "end"}
                | {"solver": solver, "max_steps": STEPS_LIMIT}
            )
            curve = hs.plan(plain | work.DERIVED).curve(t=[time], wrt=[parameter], **point)
            finished["wrt"] += 1
            for name, x in zip(outputs, variables, strict=True):
                found, true = curve.jacobian[x].ravel(), slopes[name][0].ravel()
                allowed = (
                    LOCAL_DISTANCE * max(find_size(true), 1e-3) + slopes.error[name][0].ravel()
                )
                if np.any((find_distance(found, true) > allowed) & ~np.isnan(curve[x].ravel())):
                    raise AssertionError(f"wrt gives {found} for {outputs[name]} = {true}\n{plain}")
