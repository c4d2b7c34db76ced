"""All steps follow the growth of states that lie far below the tolerance."""

import unittest

import numpy as np
from true_values import assert_covers
from work import solve_and_count

RANDOM = np.random.default_rng(1)
GROWTH = RANDOM.uniform(20, 200, 40)  # the logarithm of the factor, which is reached by t = 2
SIZE = 10 ** RANDOM.uniform(-5, -2, 40)
POINTS = {"g": GROWTH, "seed": SIZE * np.exp(-GROWTH), "T": RANDOM.uniform(3, 300, 40)}
LOOSE = {"tolerance": 1e-3, "atol": 1e-6, "solver": "runge-kutta"}


class Seeds(unittest.TestCase):
    def test_a_brief_growth_is_not_stepped_over(self):
        for equations, start, true in (
            (["x' = g*(t < 1)*x*(1 - x)"], {}, SIZE / (1 + SIZE)),
            (["x' = (t < 1)*v", "v' = (t < 1)*g^2*x"], {"v": 0}, SIZE / 2),
            (["x' = 30*g*x*exp(-30*t)"], {}, SIZE),
            (["x' = 2*g*x*max(r, 0)", "r' = -1"], {"r": 1}, SIZE),
        ):
            with self.subTest(equations[0]):
                job = {"equations": [*equations, "y' = cos(5*t/T)*y/T"], "t": "T"}
                job |= {"start": {"x": "seed", "y": 1} | start, "output": {"F": "x(end)"}}
                chart, work = solve_and_count(job, points=POINTS, **LOOSE)
                self.assertGreater(work["runge-kutta"].attempts, 0)
                self.assertLess(chart.error["F"].max(), 1e-4)
                assert_covers((chart["F"], chart.error["F"]), true)

    def test_the_steps_are_accurate_where_they_finish(self):
        job = {"equations": ["x' = g*(t < 1)*x*(1 - x)", "y' = cos(5*t/T)*y/T"], "t": "T"}
        job |= {"start": {"x": "seed", "y": 1}, "output": {"F": "x(end)"}}
        options = LOOSE | {"tolerance": 1e-2, "atol": 1e-4}  # else most points are deferred
        chart, work = solve_and_count(job, points=POINTS, **options)
        self.assertGreater(work["runge-kutta"].finished, 10)
        assert_covers(chart, SIZE / (1 + SIZE), 2e-4)

    def test_an_event_may_leave_a_seed(self):
        job = {"equations": ["x' = g*(1 < t < 2)*x", "y' = cos(5*t/T)*y/T"], "t": "T"}
        job |= {"events": {"cull": {"at": 0.5, "set": {"x": "seed"}}}, "output": {"F": "x(end)"}}
        for x in 0, 1:
            chart, _ = solve_and_count(job, start={"x": x, "y": 1}, points=POINTS, **LOOSE)
            self.assertLess(chart.error["F"].max(), 1e-3)
            assert_covers((chart["F"], chart.error["F"]), SIZE)

    def test_the_tails_of_a_gaussian_cost_no_steps(self):
        job = {"equations": "u[j]' = p*(u[(j + 1) % 400] - 2*u[j] + u[(j - 1) % 400])", "t": 60}
        job |= {"index": {"j": 400}, "output": {"F": "u[205](end)"}}
        bell = "exp(-((j - 200)/10)^2)"
        steps = [
            solve_and_count(job, start={"u[j]": u}, p=[1.0], **LOOSE)[1]["runge-kutta"].steps
            for u in (bell, f"{bell}*(abs(j - 200) < 40)")
        ]
        self.assertLess(steps[0], 1.2 * steps[1])


class StiffSeeds(unittest.TestCase):
    def check_growth(self, equations, start, solver, tolerance):
        """By t = 3, the equations must have multiplied the seed by exp(g)."""
        random = np.random.default_rng(2)
        growth, size = random.uniform(3, 20, 200), 10 ** random.uniform(-5, -2, 200)
        points = {"g": growth, "seed": size * np.exp(-growth), "T": random.uniform(3, 300, 200)}
        job = {"equations": [*equations, "y' = cos(5*t/T)*y/T", "s' = 1e5*(y - s)"], "t": "T"}
        job |= {"start": {"x": "seed", "y": 1, "s": 1} | start, "output": {"F": "x(end)"}}
        chart, work = solve_and_count(
            job, points=points, solver=solver, tolerance=tolerance, atol=1e-6
        )
        assert_covers(chart, size, 10 * (1e-6 + tolerance * size))
        self.assertGreater(work[solver].finished, 150)

    def test_radau_steps_follow_a_growth_that_fades(self):
        for equations, start in (
            (["x' = 2*g*x*max(r, 0)", "r' = -1"], {"r": 1}),
            (["x' = 30*g*x*r", "r' = -30*r"], {"r": 1}),
            (["x' = 30*g*v*r", "v' = 30*g*x*r", "r' = -30*r"], {"r": 1, "v": "seed"}),
        ):
            for tolerance in 1e-4, 1e-6, 1e-9:
                with self.subTest(equations[0], tolerance=tolerance):
                    self.check_growth(equations, start, "taylor", tolerance)

    def test_rosenbrock_steps_follow_a_growth_that_sets_in(self):
        pulse = "x' = g*x*exp(-((t - 1.5)/0.2)^2)/(0.2*sqrt(pi))"
        self.check_growth([pulse], {}, "rosenbrock", 1e-3)


if __name__ == "__main__":
    unittest.main()
