"""Random cutoffs and guards, with doses, tables, stiffness and derivatives, under each method.

The true values come from closed forms, or from SciPy with exact events. JUDGE_NUMBERS is the number
of values for each family of jobs and each method, and JUDGE_SEED selects other jobs.
"""

import collections
import itertools
import os
import unittest
import warnings

import numpy as np
from scipy.integrate import solve_ivp
from scipy.optimize import brentq
from work import solve_and_count

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 2500))
SEED = int(os.environ.get("JUDGE_SEED", 0))
POINTS = 4
SOLVERS = "taylor", "runge-kutta", "rosenbrock"
LEVELS = 1e-2, 1e-4, 1e-6, 1e-9, 1e-12, 1e-20
REFERENCE_ERROR = 1e-10  # relative

# The state x stays at the level c, or stays there only while its rate f is negative.
ABSORBING = "where({x} > {c}, {f}, 0)", "where({x} < {c}, 0, {f})", "({f})*({x} >= {c})"
REFLECTING = (
    "where({x} <= {c} and {f} < 0, 0, {f})",
    "where({f} < 0 and {x} < {c}, 0, {f})",
    "where({x} < {c}, max({f}, 0), {f})",
    "where({x} > {c} or {f} > 0, {f}, 0)",
)
POSITIVE_PARTS = "max(x, 0)", "abs(x)", "where(x < 0, 0, x)"


def draw_guard(rng):
    form = str(rng.choice(ABSORBING + REFLECTING))
    return form, form in REFLECTING


def add_stiff_copy(rng, job, true):
    """Sometimes adds z, which is pulled quickly toward x, and so equals it."""
    if rng.random() < 0.6:
        return
    rate = job["equations"][0].partition("=")[2]
    job["equations"].append(f"z' = {rate} + {10 ** rng.integers(3, 7)}*(x - z)")
    job["start"]["z"] = job["start"]["x"]
    for event in job.get("events", {}).values():
        event["set"]["z"] = event["set"]["x"]
    true |= {"z" + name[1:]: value for name, value in true.items() if name.startswith("x(")}


# Each family returns a job without outputs, and the true values of the outputs.


def draw_seasons(rng):
    """A population has the growth rate W(t) - a, and may be restocked."""
    (form, reflects), level = draw_guard(rng), rng.choice(LEVELS)
    knots = np.arange(0, 41.0, 5)
    growth = rng.uniform(-0.1, 0.1, knots.size) * np.log(level)
    a, dose = rng.uniform(-0.06, -0.02, POINTS) * np.log(level), rng.choice([0, 0.5])
    has_derivative = rng.random() < 0.2
    if has_derivative or rng.random() < 0.1:  # diff refuses a jump at which the solution may stick
        form, level = str(rng.choice(POSITIVE_PARTS)) + "*(W(t) - a)", 0
    elif rng.random() < 0.25:
        level = 0

    def follow(a):
        x, by_a, path = 1, 0, []
        for t, first, last in zip(knots[1:], growth - a, growth[1:] - a, strict=False):
            turn = 5 * first / (first - last)
            parts = [(turn, first), (5 - turn, last)] if 0 < turn < 5 else [(5, first + last)]
            for length, rates in parts:
                factor = np.exp(length * rates / 2) if reflects or x > level else 0
                x, by_a = x * factor, (by_a - length * x) * factor
                x, by_a = (x, by_a) if x > level else (level, 0)
            x += dose * (t == 25)
            path.append((x, by_a))
        return path

    path = np.array([follow(x) for x in a])
    rate = form.format(x="x", c=rng.choice([str(level), "c"]), f="x*(W(t) - a)")
    job = {"equations": [f"x' = {rate}"], "start": {"x": 1}, "t": 40, "points": {"a": a}}
    job["points"]["c"] = np.full(POINTS, level)
    job["data"] = {"W": {"x": knots, "values": growth, "interpolation": "linear"}}
    if dose:
        job["events"] = {"dose": {"at": [25], "set": {"x": f"x + {dose}"}}}
    true = {f"x({t})": path[:, t // 5 - 1, 0] for t in (10, 20, 30, 40)}
    if has_derivative:
        true["diff(x(30), a)"] = path[:, 5, 1]
    add_stiff_copy(rng, job, true)
    return job, true


def draw_trough(rng):
    """A population just reaches its cutoff at t = pi, or just escapes it and recovers."""
    (form, reflects), level = draw_guard(rng), rng.choice(LEVELS)
    miss = rng.choice([-1, 1], POINTS) * 10 ** rng.uniform(-7, 0, POINTS)
    a = -(np.log(level) + miss) / 2
    rate = form.format(x="x", c=level, f="-a*sin(t)*x")
    job = {"equations": [f"x' = {rate}"], "start": {"x": 1}, "t": 6, "points": {"a": a}}
    true = {}
    for t in 4, 5, 6:
        free = np.exp(a * (np.cos(t) - 1))
        true[f"x({t})"] = np.where(miss > 0, free, free * np.exp(-miss) if reflects else level)
    add_stiff_copy(rng, job, true)
    return job, true


def draw_reservoir(rng):
    """The same for a rate that does not depend on the state, and a level that need not be small."""
    (form, reflects), level = draw_guard(rng), rng.choice([0, 1e-9, 1e-3, 0.5])
    miss = rng.choice([-1, 1], POINTS) * 10 ** rng.uniform(-9, -1, POINTS)
    a = (1 - level - miss) / 2
    rate = form.format(x="x", c=level, f="-a*sin(t)")
    job = {"equations": [f"x' = {rate}"], "start": {"x": 1}, "t": 6, "points": {"a": a}}
    true = {}
    for t in 4, 5, 6:
        free = 1 + a * (np.cos(t) - 1)
        true[f"x({t})"] = np.where(miss > 0, free, free - miss if reflects else level)
    add_stiff_copy(rng, job, true)
    return job, true


def draw_elimination(rng):
    """Repeated doses are eliminated at the rate a + x until nothing is left."""
    form, a = draw_guard(rng)[0], rng.uniform(0.1, 2, POINTS)
    equations = ["x' = " + form.format(x="x", c=0, f="-a - x"), "area' = 2*max(x, 0)"]
    job = {"equations": equations, "start": {"x": 1, "area": 0}, "t": 8, "points": {"a": a}}
    job["events"] = {"dose": {"at": [2, 4, 6], "set": {"x": "x + 1"}}}
    x, area, true = 0, 0, {}
    for t in 0, 2, 4, 6:
        x += 1
        true[f"x({t + 1})"] = np.maximum((x + a) / np.e - a, 0)
        length = np.minimum(np.log1p(x / a), 2)
        rest = np.maximum((x + a) * np.exp(-2) - a, 0)
        x, area = rest, area + 2 * (x - rest - a * length)
    true |= {"area(8)": area, "mean(x)": area / 16}
    add_stiff_copy(rng, job, true)
    return job, true


def draw_chain(rng):
    """Both stages are masked. The second slides along its cutoff while the first one feeds it."""
    level, a = 10.0 ** -rng.integers(3, 10), rng.uniform(2.5, 9, POINTS)
    x, y = (f"where({name} < {level}, 0, {name})" for name in "xy")
    job = {"equations": [f"x' = -{x}", f"y' = {x} - a*{y}"], "start": {"x": 1, "y": 1}, "t": 30}

    def free(t, a):
        return np.exp(-a * t) + (np.exp(-t) - np.exp(-a * t)) / (a - 1)

    true = {f"y({t})": np.maximum(free(t, a), level) for t in (2, 6, 11, 20, 30)}
    true |= {f"x({t})": np.full(POINTS, max(np.exp(-t), level)) for t in (6, 30)}
    true["first(y < 0.01)"] = [brentq(lambda t, a: free(t, a) - 0.01, 0, 9, (b,)) for b in a]
    add_stiff_copy(rng, job, true)
    return job | {"points": {"a": a}}, true


def draw_response(rng):
    """An infusion raises y from 0, and a power of y depletes x."""
    (form, _), level, a = draw_guard(rng), rng.choice(LEVELS), rng.uniform(0.3, 3, POINTS)
    has_derivative = rng.random() < 0.3
    form, level = ("{f}", 0) if has_derivative else (form, level)
    power = rng.choice(["y^a", "max(y, 0)^a"])
    equations = ["x' = " + form.format(x="x", c=level, f=f"-b*(a + 1)*{power}*x"), "y' = 1"]
    job = {"equations": equations, "start": {"x": 1, "y": 0}, "t": 3}
    b = rng.uniform(0.5, 2, POINTS)
    true = {f"x({t})": np.maximum(np.exp(-b * t ** (a + 1)), level) for t in (0.001, 1, 2, 3)}
    if has_derivative:
        true["diff(x(1), b)"] = -np.exp(-b)
    add_stiff_copy(rng, job, true)
    return job | {"points": {"a": a, "b": b}}, true


def follow_community(growth, rivalry, level, end, *, reflects, is_masked):
    """Integrates the logarithms, from one extinction or recovery to the next."""
    t, logarithm, lives = 0, np.full(len(rivalry), np.log(0.1)), np.full(len(rivalry), True)

    def find_rates(u):
        return growth - rivalry @ (np.exp(np.minimum(u, 9)) * (lives if is_masked else 1))

    def find_margins(u):
        return np.where(lives, u - np.log(level), -find_rates(u) if reflects else 1)

    events = [lambda _, u, j=j: find_margins(u)[j] for j in range(lives.size)]
    for event in events:
        event.terminal, event.direction = True, -1
    options = {"method": "DOP853", "rtol": 1e-13, "atol": 1e-13, "max_step": 1, "events": events}
    while t < end:
        part = solve_ivp(lambda _, u: lives * find_rates(u), (t, end), logarithm, **options)
        t, logarithm = part.t[-1], part.y[:, -1]
        lives[:] ^= [times.size > 0 for times in part.t_events]
    return np.exp(logarithm)


def draw_community(rng):
    """Competing species, of which about half die out."""
    size, level = int(rng.choice([3, 8, 20])), 10.0 ** -rng.integers(3, 10)
    rivalry = np.where(np.eye(size), 1, rng.uniform(0.2, 1.6, (size, size)))
    a, is_masked = rng.uniform(1, 2, POINTS), rng.random() < 0.4
    form, reflects = ("{f}", False) if is_masked else draw_guard(rng)
    seen = f"where(x[j] < {level}, 0, x[j])" if is_masked else "x[j]"
    job = {
        "equations": ["x[j]' = " + form.format(x="x[j]", c=level, f="f[j]")],
        "let": {"A": rivalry, "n[j]": seen, "f[j]": "n[j]*(a - sum(A[j, k]*n[k], k))"},
        "index": {"j": size, "k": size},
    }
    x = [follow_community(b, rivalry, level, 60, reflects=reflects, is_masked=is_masked) for b in a]
    true = {f"x[{j}](60)": values for j, values in enumerate(np.transpose(x)[:16])}
    return job | {"start": {"x": 0.1}, "t": 60, "points": {"a": a}}, true


FAMILIES = (
    draw_seasons,
    draw_trough,
    draw_elimination,
    draw_chain,
    draw_response,
    draw_community,
    draw_reservoir,
)


def draw_job(family, number):
    rng = np.random.default_rng([SEED, FAMILIES.index(family), number])
    job, true = family(rng)
    job["output"] = {f"F{k}": formula for k, formula in enumerate(true)}
    job["tolerance"] = rng.choice([1e-4, 1e-6, 1e-8])
    if rng.random() < 0.7:
        job["atol"] = job["tolerance"] * rng.choice([1, 1e-3])
    return job, np.array(list(true.values()))


def solve(job):
    """Returns the values and the errors, by output and point, and the work of each method."""
    keys = dict(job)
    with warnings.catch_warnings(action="ignore"):
        chart, work = solve_and_count(keys.pop("equations"), **keys)
    value = np.array([chart[name] for name in job["output"]])
    return value, np.array([chart.error[name] for name in job["output"]]), work


def list_settings(job):
    yield {"solver": "taylor"}
    yield {"solver": "runge-kutta", "max_steps": 3000}  # a stiff point is then deferred soon
    if "diff" not in str(job["output"]):
        yield {"solver": "rosenbrock", "tolerance": max(job["tolerance"], 1e-6)}


class Judge(unittest.TestCase):
    def judge(self, family):
        """Returns the number of values that each method has computed itself."""
        count, lost, own = 0, 0, collections.Counter()
        for number in itertools.count():
            job, true = draw_job(family, number)
            for setting in list_settings(job):
                value, error, work = solve(job | setting)
                is_covered = abs(value - true) <= error + REFERENCE_ERROR * abs(true)
                self.assertTrue(is_covered.all(), (family, number, setting, value, error, true))
                lost += np.isinf(error).sum()
                own[setting["solver"]] += work[setting["solver"]].finished * len(true)
            count += true.size
            if count >= NUMBERS:
                break
        print(f"{family.__name__}: {count} values, {lost} infinite errors; by method: {dict(own)}")
        self.assertLess(lost, 0.02 * count)
        return own

    def test_the_errors_cover_the_true_values(self):
        own = sum(map(self.judge, FAMILIES), collections.Counter())
        for solver in SOLVERS:
            self.assertGreater(own[solver], NUMBERS * len(FAMILIES) / 4, solver)


if __name__ == "__main__":
    unittest.main()
