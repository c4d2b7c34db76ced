"""A cutoff that stops several states leaves them where its comparison holds."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from scipy.integrate import solve_ivp
from true_values import assert_all_done, assert_covers
from work import list_finishers, solve_and_count

CONTACTS = np.linspace(0.02, 0.14, 7)
RATES = {"S": "-b*S*I/1e6", "E": "b*S*I/1e6 - E/3", "I": "E/3 - I/5"}
# A further rate, the keys with which it leads to each kind of step, and their method.
METHODS = {
    "Taylor": ("-z", {"solver": "taylor"}, "taylor"),
    "sliding": ("-z - sign(z - 0.5)", {"solver": "taylor"}, "taylor"),
    "Radau": ("1e6*(I - z)", {"solver": "taylor"}, "taylor"),
    "Runge-Kutta": ("-z", {"solver": "runge-kutta"}, "runge-kutta"),
    "Rosenbrock": ("1e3*(I - z)", {"solver": "rosenbrock"}, "rosenbrock"),
    "delay": ("1 - z(t - 1)", {}, "runge-kutta"),
}
CONDITIONS = {
    "E + I < 1": lambda x: x["E"] + x["I"] < 1,
    "E + I <= 1": lambda x: x["E"] + x["I"] <= 1,
    "hypot(E, I) < 1": lambda x: np.hypot(x["E"], x["I"]) < 1,
    "min(E, I) < 1": lambda x: np.minimum(x["E"], x["I"]) < 1,
    "(E + I)/S < 1e-6": lambda x: (x["E"] + x["I"]) / x["S"] < 1e-6,
}


def solve_epidemic(method, condition, start=(1e6, 100, 100), b=CONTACTS, **keys):
    more, own, _ = METHODS[method]
    equations = [f"{x}' = where({condition}, 0, {rate})" for x, rate in RATES.items()]
    job = {"start": dict(zip("SEI", start, strict=True)) | {"z": 0}, "t": 400, "b": b}
    job["output"] = {x: f"{x}(end)" for x in RATES}
    return solve_and_count([*equations, f"z' = {more}"], **job, **own, **keys)


def epidemic(t, y, b):
    s, e, i = y
    if e + i < 1:
        return [0, 0, 0]
    return [-b * s * i / 1e6, b * s * i / 1e6 - e / 3, e / 3 - i / 5]


def solve_in_phases(solver, rates, start, phases):
    """Each phase has a length and a parameter, and starts from the end of the last one."""
    for length, parameter in phases:
        start = solver(rates, (0, length), start, args=(parameter,), rtol=1e-8, atol=1e-10).y[:, -1]
    return start


class Methods(unittest.TestCase):
    def test_the_comparison_holds_at_the_end(self):
        for condition, holds in CONDITIONS.items():
            true, _ = solve_epidemic("Taylor", condition, tolerance=1e-11)
            for method, (_, _, finisher) in METHODS.items():
                for tolerance, control in (1e-3, "local"), (1e-6, "local"), (1e-5, "global"):
                    with self.subTest(condition, method=method, tolerance=tolerance):
                        keys = {"tolerance": tolerance, "error_control": control}
                        chart, work = solve_epidemic(method, condition, **keys)
                        assert_array_equal(holds(chart), True)
                        self.assertGreater(work[finisher].finished, 0)
                        for x in RATES if control == "global" else ():
                            assert_all_done(chart, true[x], name=x, slack=true.error[x])

    def test_one_patient_starts_an_epidemic(self):
        true = solve_in_phases(solve_ivp, epidemic, [1e6, 0, 1], [(400, 0.6)])[0]
        for method in METHODS:
            with self.subTest(method):
                chart, _ = solve_epidemic(method, "E + I < 1", (1e6, 0, 1), [0.6], tolerance=1e-6)
                assert_covers(chart, true, 10, name="S", slack=0.1)

    def test_a_sum_of_many_states(self):
        """With the mean field, the system is too dense for Taylor series."""
        size, k = 300, np.array([1, 1.5, 2])
        job = {"index": {"j": size, "n": size}, "start": {"x[j]": f"(j + 1)/{size}"}, "t": 10}
        job |= {"let": {"total": "sum(x[n], n)"}, "k": k, "output": {"F[j]": "x[j](end)"}}
        equation = "x[j]' = where(total < 1, 0, -k*x[j]*(1 + 0.01*total))"
        chart, work = solve_and_count(equation, **job)
        assert_all_done(chart, 2 * np.arange(1, size + 1) / (size * (size + 1)), 1e-8, rtol=1e-15)
        assert_array_equal(chart["F"].sum(-1) < 1, True)
        self.assertEqual(list_finishers(work), {"runge-kutta": k.size})

    def test_the_states_may_be_released(self):
        equations = [f"{x}' = where(x + y < 1 and t < 5, 0, -{x})" for x in "xy"]
        for solver in "taylor", "runge-kutta":
            job = {"start": {"x": 1, "y": 3}, "t": 6, "output": {"F": "x(end)"}, "solver": solver}
            assert_all_done(hs.solve(equations, **job), np.exp(-1) / 4, 1e-8)

    def test_a_carried_extinction_is_final(self):
        equations = [
            f"{x}' = where(E + I < 1, 0, {f})" for x, f in (("E", "b*I - E/3"), ("I", RATES["I"]))
        ]
        job = {"start": {"E": 100, "I": 100}, "t": 300, "b": [0.05, 0.1, 0.3], "carry": "b"}
        assert_covers(hs.solve(equations, **job, output={"F": "E(end) + I(end)"}), 1, 1e-8)

    def test_a_root_keeps_its_value(self):
        equations = ["x' = where(x + y > 1, 0, 1)", "y' = where(x + y > 1, 0, k)"]
        job = {"start": dict.fromkeys("xyz", 0), "t": 2, "k": [1, 3], "output": {"F": "z(end)"}}
        for solver in "taylor", "runge-kutta":
            chart = hs.solve([*equations, "z' = sqrt(1 - x - y)"], **job, solver=solver)
            assert_covers((chart["F"], 1e-6), [1 / 3, 1 / 6])


class Restarts(unittest.TestCase):
    def compare_with_scipy(self, rates, start, phases, distance):
        own, true = (solve_in_phases(f, rates, start, phases) for f in (hs.solve_ivp, solve_ivp))
        assert_covers((own[0], distance), true[0])

    def test_an_epidemic_stays_ended(self):
        for b in CONTACTS:
            self.compare_with_scipy(epidemic, [1e6, 100, 100], [(300, b), (300, 0.6)], 0.01)

    def test_a_puck_stays_at_rest(self):
        def rates(t, y, push):
            speed = np.hypot(y[2], y[3])
            if speed < 0.01:
                return [0, 0, 0, 0]
            return [y[2], y[3], push - 0.3 * y[2] / speed, -0.3 * y[3] / speed]

        for push in 0.02, 0.05, 0.08, 0.11:
            self.compare_with_scipy(rates, [0, 0, 1, 2], [(20, push), (20, 0.6)], 1e-4)


if __name__ == "__main__":
    unittest.main()
