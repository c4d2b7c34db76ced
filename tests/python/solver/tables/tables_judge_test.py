"""Random tables of a state, with events, stiffness and derivatives, against quadratures.

JUDGE_NUMBERS is the number of values for each family of jobs, and JUDGE_SEED selects other jobs.
"""

import hashlib
import itertools
import os
import subprocess
import sys
import unittest
import warnings

import hillsweep as hs
import numpy as np
from scipy.interpolate import CubicSpline, PPoly
from second_python import needs_second_python

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 2500))
SEED = int(os.environ.get("JUDGE_SEED", 0))
POINTS = 6
NODES, WEIGHTS = np.polynomial.legendre.leggauss(48)
REFERENCE_ERROR = 2e-13  # relative to 1 plus the value


def draw_knots(rng, sizes):
    """Uneven knots from 0 to 4."""
    x = np.cumsum(np.r_[0, rng.uniform(0.4, 1, rng.choice(sizes) - 1)])
    return x / x[-1] * 4


def interpolate(x, values, kind):
    if kind == "cspline":
        return CubicSpline(x, values, bc_type="natural")
    return PPoly(np.array([(np.diff(values, axis=0).T / np.diff(x)).T, values[:-1]]), x)


def draw_options(rng):
    return {
        "interpolation": str(rng.choice(["linear", "cspline"])),
        "outside": str(rng.choice(["error", "constant", "extrapolate"])),
    }


def draw_table(rng, sizes=(2, 3, 7, 15, 16, 40, 150)):
    """A positive function on [0, 4], and its entry of "data"."""
    x, options = draw_knots(rng, sizes), draw_options(rng)
    values, order = rng.uniform(1, 2, x.size), rng.choice([1, -1])
    entry = {"x": x[::order], "values": values[::order]} | options
    return interpolate(x, values, options["interpolation"]), entry


def draw_places(rng, knots, low, high):
    """Arguments between low and high, of which some are knots or ends of the table."""
    exact = rng.choice(knots[(low <= knots) & (knots <= high)], POINTS)
    return np.where(rng.random(POINTS) < 0.4, exact, rng.uniform(low, high, POINTS))


def integrate(function, knots, low, high):
    ends = np.unique(np.clip([low, *knots, high], low, high))
    radii = np.diff(ends)[:, None] / 2
    return np.sum(function(ends[:-1, None] + radii * (1 + NODES)) * radii * WEIGHTS)


def find_transits(w, starts, goals):
    """The times in which x' = w(x) leads from each start to its goal."""
    pairs = np.broadcast(starts, goals)
    return np.array([integrate(lambda x: 1 / w(x), w.x, a, b) for a, b in pairs])


def stop_at(condition):
    return {"done": {"when": condition, "stop": True}}


# Each family returns a job without outputs, and the true values of the outputs.


def draw_transit(rng):
    w, table = draw_table(rng)
    a, b = draw_places(rng, w.x, 0, 1.5), draw_places(rng, w.x, 2.5, 4)
    k = rng.uniform(0.3, 3, POINTS)
    time = find_transits(w, a, b) / k
    job = {"equations": "x' = k*W(x)", "start": {"x": "a"}, "t": 99, "events": stop_at("x > b")}
    true = {"end": time, "mean(W(x))": (b - a) / (k * time), "W(x(end))": w(b)}
    true["first(x > 2)"] = find_transits(w, a, 2) / k
    if rng.random() < 0.5:
        true |= {"diff(end, k)": -time / k, "diff(end, a)": -1 / (k * w(a))}
    return job | {"data": {"W": table}, "points": {"a": a, "b": b, "k": k}}, true


def draw_derivatives(rng):
    w, table = draw_table(rng, (3, 5, 9, 14))
    a, b, k = rng.uniform([0, 2.5, 0.3], [1.5, 4, 3], (POINTS, 3)).T
    time, slope = find_transits(w, a, b) / k, w.derivative()
    job = {"equations": "x' = k*W(x)", "start": {"x": "a"}, "t": "T", "data": {"W": table}}
    true = {"x(T)": b, "diff(x(T), a)": w(b) / w(a), "diff(x(T), k)": time * w(b)}
    if rng.random() < 0.4:
        true["diff(diff(x(T), a), a)"] = w(b) * (slope(b) - slope(a)) / w(a) ** 2
    return job | {"points": {"a": a, "k": k, "T": time}}, true


def draw_bounce(rng):
    """A body falls from the height a, bounces at the end of the table, and returns."""
    w, table = draw_table(rng)
    a, u, energy = draw_places(rng, w.x, 1, 4), rng.uniform(1, 3, POINTS), w.antiderivative()

    def integrate_speed(a, u, power):
        return integrate(lambda x: (u * u + 2 * (energy(a) - energy(x))) ** (power / 2), w.x, 0, a)

    fall, change = (np.vectorize(integrate_speed)(a, u, power) for power in (-1, -3))
    events = {"floor": {"when": "x < 0", "set": {"v": "-v"}}} | stop_at("x > a and v > 0")
    job = {"equations": ["x' = v", "v' = -W(x)"], "start": {"x": "a", "v": "-u"}, "t": 99}
    true = {"first(floor)": fall, "end": 2 * fall, "v(end)": u}
    true["max(v)"] = np.sqrt(u * u + 2 * energy(a))
    if rng.random() < 0.5:
        true["diff(end, u)"] = -2 * u * change
    return job | {"data": {"W": table}, "events": events, "points": {"a": a, "u": u}}, true


def draw_stiff(rng):
    """y follows W(x) with a short lag. z is pulled to x/2 at a rate that its own table gives."""
    w, table = draw_table(rng, (3, 7, 16, 40))
    b, rate = draw_places(rng, w.x, 2, 4), 10 ** rng.uniform(2, 8, POINTS)

    def find_lagging(b, rate):
        y = 0
        for left, right, c in zip(w.x, np.minimum(w.x[1:], b), w.c.T, strict=False):
            if left < right:
                slow = sum(np.poly1d(c).deriv(n) / (-rate) ** n for n in range(4))
                y = slow(right - left) + (y - slow(0)) * np.exp(-rate * (right - left))
        return y

    equations = ["x' = 1", "y' = r*(W(x) - y)", "z' = 1/2 + r*W(z)*(x/2 - z)"]
    job = {"equations": equations, "start": {"x": 0, "y": 0, "z": 4}, "t": "b"}
    true = {"y(b)": np.vectorize(find_lagging)(b, rate), "z(b)": b / 2, "W(z(b))": w(b / 2)}
    return job | {"data": {"W": table}, "points": {"b": b, "r": rate}}, true


def draw_surface(rng):
    """The solution moves along a straight line through a table of two arguments."""
    x, y, options = draw_knots(rng, (2, 5, 20)), draw_knots(rng, (2, 4, 11)), draw_options(rng)
    values = rng.uniform(1.5, 2.5, (x.size, y.size))
    along_x, along_y = (interpolate(z, np.eye(z.size), options["interpolation"]) for z in (x, y))
    is_level = rng.random() < 0.3
    a = rng.uniform(0, 4, POINTS)
    c = 0 * a if is_level else (rng.uniform(0, 4, POINTS) - a) / 4

    def find_time_and_derivative(a, c):
        def w(z, order=0):
            return np.sum(along_x(z) @ values * along_y(a + c * z, order), axis=-1)

        knots = [*x, *(y - a) / c] if c else x
        integrands = lambda z: 1 / w(z), lambda z: -w(z, 1) / w(z) ** 2
        return tuple(integrate(f, knots, 0, 4) for f in integrands)

    time, derivative = np.vectorize(find_time_and_derivative)(a, c)
    speed = "W(x, a)" if is_level else "W(x, y)"
    job = {"equations": [f"x' = {speed}", f"y' = c*{speed}"], "start": {"x": 0, "y": "a"}, "t": 9}
    job["data"] = {"W": {"x": x, "y": y[::-1], "values": values[:, ::-1]} | options}
    true = {"end": time, f"mean({speed})": 4 / time}
    if rng.random() < 0.6:
        true["diff(end, a)"] = derivative
    return job | {"events": stop_at("x > 4"), "points": {"a": a, "c": c}}, true


def draw_delay(rng):
    """The delay makes Runge-Kutta steps solve the job."""
    w, table = draw_table(rng, (3, 7, 16, 40))
    a, b = draw_places(rng, w.x, 0, 1.5), draw_places(rng, w.x, 2.5, 4)
    time, lag = find_transits(w, a, b), find_transits(w, 2, b)
    job = {"equations": ["x' = W(x)", "y' = W(x(t - d))"], "start": {"x": "a", "y": 0}, "t": "T"}
    true = {"x(T)": b, "y(T)": lag * w(a) + 2 - a, "first(x > 2)": time - lag}
    return job | {"data": {"W": table}, "points": {"a": a, "T": time, "d": lag}}, true


FAMILIES = draw_transit, draw_derivatives, draw_bounce, draw_stiff, draw_surface, draw_delay


def draw_job(family, number, seed=SEED):
    rng = np.random.default_rng([seed, FAMILIES.index(family), number])
    job, true = family(rng)
    job["output"] = {f"F{k}": formula for k, formula in enumerate(true)}
    job["tolerance"] = rng.choice([1e-4, 1e-6, 1e-9, 1e-11])
    return job, np.array(list(true.values()))


def solve(job, points=slice(None)):
    """The values and the errors, by output and point."""
    keys = job | {"points": {name: x[points] for name, x in job["points"].items()}}
    with warnings.catch_warnings(action="ignore"):
        chart = hs.solve(keys.pop("equations"), threads=1, **keys)
    return np.array([[part[name] for name in job["output"]] for part in (chart, chart.error)])


def hash_results():
    results = [solve(draw_job(family, k)[0]).tobytes() for family in FAMILIES for k in range(2)]
    return hashlib.sha256(b"".join(results)).hexdigest()


class Judge(unittest.TestCase):
    def judge(self, family):
        count = lost = worst = 0
        for number in itertools.count():
            job, true = draw_job(family, number)
            value, error = solve(job)
            share = abs(value - true) / (error + REFERENCE_ERROR * (1 + abs(true)))
            self.assertTrue((share <= 1).all(), (number, job["output"], share))
            lost += np.sum(error > 1e3 * job["tolerance"] * (1 + abs(true)))
            count, worst = count + true.size, max(worst, share.max())
            if count >= NUMBERS:
                break
        print(f"{family.__name__}: {count} values, {lost} large errors, worst share {worst:.2f}")
        self.assertLess(lost, 0.02 * count)

    def test_the_errors_cover_the_true_values(self):
        for family in FAMILIES:
            with self.subTest(family.__name__):
                self.judge(family)

    def test_a_delayed_argument_passes_a_knot_just_before_a_breakpoint(self):
        job, true = draw_job(draw_delay, 15, seed=5)
        value, error = solve(job)
        self.assertTrue((abs(value - true) < error).all() and error.max() < 1e-9, (value, error))

    def test_the_bytes_do_not_depend_on_the_batch(self):
        for family, number in itertools.product(FAMILIES, range(2)):
            with self.subTest(family.__name__, number=number):
                job = draw_job(family, number)[0]
                expected = solve(job)
                for points in [3], np.arange(37)[::-1] % POINTS:
                    np.testing.assert_array_equal(solve(job, points), expected[..., points])

    @needs_second_python
    def test_the_bytes_do_not_depend_on_the_instruction_set(self):
        code = "import tables_judge_test; print(tables_judge_test.hash_results())"
        for isa in "portable", "avx2":
            env = os.environ | {"HILLSWEEP_ISA": isa, "PYTHONPATH": os.pathsep.join(sys.path)}
            printed = subprocess.check_output([sys.executable, "-c", code], env=env, text=True)
            self.assertEqual(printed.strip(), hash_results())


if __name__ == "__main__":
    unittest.main()
