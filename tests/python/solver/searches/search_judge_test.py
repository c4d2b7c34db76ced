"""Judges `steady` and `find` on normal forms in random coordinates, close to their bifurcations.

No solution may be invented, and every error must cover the distance from the closed form.
JUDGE_JOBS sets the number of coordinate systems, and JUDGE_SEED selects others.
"""

import os
import unittest
import warnings

import cause_census
import hillsweep as hs
import numpy as np

JOBS = int(os.environ.get("JUDGE_JOBS", "5"))
SEED = int(os.environ.get("JUDGE_SEED", "1"))
TOLERANCES = 1e-4, 1e-6, 1e-8, 1e-10, 1e-12
POINTS = 24
FAR = 1e-3  # from the bifurcation: there, nearly every solution must be found
FORMS = {
    "fold": ("p - u^2", "-v"),
    "pitchfork": ("p*u - u^3", "-v"),
    "Hopf": ("p*u - v - s*u*(u^2 + v^2)", "u + p*v - s*v*(u^2 + v^2)"),
}


def setUpModule():
    cause_census.begin()


class Problem:
    """A normal form in u and v, after a nonlinear shear, a linear map, a shift and a scaling.

    The job inverts that map symbolically, so its closed forms hold for the rounded coefficients.
    """

    def __init__(self, form, number):
        self.random = random = np.random.default_rng([SEED, number, len(form)])
        let = dict(zip("abcgh", random.uniform(-0.7, 0.7, 5), strict=True))
        let |= dict(zip("XY", 10 ** random.uniform(-6, 6, 2), strict=True))
        let |= {"u": "x/X - g + a*(y/Y - h)", "v": "y/Y - h + b*(x/X - g) + c*u^2", "s": 1}
        let |= {"du": FORMS[form][0], "dw": f"{FORMS[form][1]} - 2*c*u*du", "w0": "v0 - c*u0^2"}
        self.p = np.resize([1, -1], POINTS) * 10 ** random.uniform(-12, 0, POINTS)
        self.p[:4] = np.array([1, -1, 1, -1]) * 10 ** random.uniform(-2, 0, 4)
        self.job = {
            "equations": ["x' = X*(du - a*dw)/(1 - a*b)", "y' = Y*(dw - b*du)/(1 - a*b)"],
            "start": {"x": "X*(g + (u0 - a*w0)/(1 - a*b))", "y": "Y*(h + (w0 - b*u0)/(1 - a*b))"},
            "let": let,
            "tolerance": TOLERANCES[number % len(TOLERANCES)],
        }

    def solve(self, size, points=None, **keys):
        u0, v0 = size * self.random.uniform([[0.9], [-0.1]], [[1.4], [0.1]], (2, POINTS))
        return self.solve_table({"u0": u0, "v0": v0} | (points or {"p": self.p}), keys)

    def solve_table(self, table, keys):
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", hs.PointsWarning)
            return hs.solve(self.job | keys, points=table, threads=1)


class Judge(unittest.TestCase):
    def setUp(self):
        self.distances, self.found, self.absent = [], [], 0

    def tearDown(self):
        found, is_far = np.array(self.found), np.array(self.distances) > FAR
        print(
            f"\n{self.id().split('.')[-1]}: {self.absent} points without a solution; "
            f"{np.sum(~found)} of {found.size} solutions not found, "
            f"{np.sum(~found & is_far)} of {is_far.sum()} beyond {FAR}"
        )
        self.assertGreater(found[is_far].mean(), 0.9)

    def judge(self, problem, chart, exists, truths):
        found = ~np.isnan(chart[next(iter(truths))])
        self.assertFalse(np.any(found & ~exists), f"invented: {problem.p[found & ~exists]}")
        self.assertTrue(np.all(chart.status[~found] == 4))
        for name, true in truths.items():
            is_covered = abs(chart[name] - true) <= chart.error[name] + 4e-16 * abs(true)
            self.assertTrue(is_covered[found].all(), (name, problem.p[found & ~is_covered]))
            self.assertTrue(np.isinf(chart.error[name][~found]).all())
        self.absent += np.sum(~exists)
        self.found += list(found[exists])
        self.distances += list(abs(problem.p[exists]))

    def test_fold(self):
        for number in range(JOBS):
            problem = Problem("fold", number)
            problem.job["events"] = {"escape": {"when": "u < -5", "stop": True}}
            for steady in True, {"after": 30}:
                chart = problem.solve(1, steady=steady, output={"U": "u(0)", "mu": "mu"})
                u = np.sqrt(abs(problem.p)) * (np.sign(chart["U"]) if steady is True else 1)
                self.judge(problem, chart, problem.p > 0, {"U": u, "mu": np.maximum(-2 * u, -1)})

    def test_pitchfork(self):
        for number in range(JOBS):
            problem = Problem("pitchfork", number)
            chart = problem.solve(1, steady=True, output={"U": "u(0)", "mu": "mu"})
            root = np.sqrt(np.maximum(problem.p, 0))
            u = np.sign(chart["U"]) * root * (abs(chart["U"]) > root / 2)
            truths = {"U": u, "mu": np.maximum(problem.p - 3 * u**2, -1)}
            self.judge(problem, chart, np.ones(POINTS, bool), truths)

    def test_fold_of_a_boundary_value_problem(self):
        for number in range(JOBS):
            problem = Problem("fold", number)
            problem.job["let"] |= {"u0": "k", "v0": 0.1}
            keys = {"find": {"k": "guess"}, "such_that": "u(0.5) = k", "t": 0.5, "output": "k"}
            table = {"p": problem.p, "guess": problem.random.uniform(0.5, 1, POINTS)}
            chart = problem.solve_table(table, keys)
            k = np.sqrt(abs(problem.p)) * np.sign(chart["k"])
            self.judge(problem, chart, problem.p > 0, {"k": k})

    def test_hopf_cycle(self):
        output = {"R": "max(u)", "cycle": "cycle", "mu": "mu"}
        for number in range(JOBS):
            for sign, guess in (1, {"cycle": 6}), (1, {"after": 100}), (-1, {"cycle": 6}):
                problem = Problem("Hopf", number)
                problem.job["let"]["s"] = sign
                problem.p /= 1 if sign > 0 else 20  # a start outside an unstable cycle diverges
                radius = np.sqrt(abs(problem.p))
                chart = problem.solve(radius, steady={"section": "v > 0"} | guess, output=output)
                truths = {"R": radius, "cycle": 2 * np.pi, "mu": -2 * problem.p}
                self.judge(problem, chart, sign * problem.p > 0, truths)

    def test_hopf_point(self):
        for number in range(JOBS):
            problem = Problem("Hopf", number)
            problem.job["let"]["p"] = "k - k0"
            keys = {"find": {"k": {"from": 0, "to": 1}}, "such_that": "mu > 0", "output": "k"}
            chart = problem.solve(0.1, {"k0": problem.p}, steady=True, **keys)
            self.judge(problem, chart, problem.p > 0, {"k": problem.p})


if __name__ == "__main__":
    unittest.main()
