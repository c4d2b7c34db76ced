"""Steps that pass the kinks of a network: which points get them, and their errors.

Steps that locate the kinks are the reference. JUDGE_POINTS sets the number of points in each
family, and JUDGE_SEED the seed.
"""

import os
import unittest
import warnings

import hillsweep as hs
import numpy as np
from true_values import assert_all_done, assert_covers
from work import list_finishers, solve_and_count

POINTS = int(os.environ.get("JUDGE_POINTS", "3"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
N = 120
RECTIFIED = "p*sum(W[j,k]*max(x[k], 0), k)"
BUMP = "(max(x[0] + e, 0) - 2*max(x[0], 0) + max(x[0] - e, 0))/e"

# The coupling of the cells, and further keys.
FAMILIES = {
    "rectified outputs": (RECTIFIED, {}),
    "rectified inputs": ("max(p*sum(W[j,k]*x[k], k) + sin(t + j), 0)", {}),
    "absolute values": ("p*sum(W[j,k]*abs(x[k]), k)/2", {}),
    "clamps": ("p*sum(W[j,k]*min(max(x[k], -0.3), 0.3), k)", {}),
    "the greater neighbour": ("p*max(x[(j + 1) % N], x[(j - 1) % N])/2", {}),
    "quadratic drag": ("-p*x[j]*abs(x[j]) + x[(j + 1) % N]/2", {}),
    "a bump of three kinks": (f"{RECTIFIED} + h*{BUMP}", {}),
    "a bump of nested kinks": (f"{RECTIFIED} + h*max(1 - abs(x[0])/e, 0)", {}),
    "a pulse and a dose": (
        f"{RECTIFIED} + exp(-((t - 5)/0.02)^2)",
        {"events": {"dose": {"at": 3, "set": {"x[0]": "x[0] + 1"}}}},
    ),
    "a reset": (RECTIFIED, {"events": {"e": {"when": "x[0] > 0.4", "set": {"x[0]": -0.2}}}}),
}


def make_network(rng, coupling, **keys):
    start = rng.normal(0, 0.5, N)
    start[0] = -0.3
    constants = {"W": rng.normal(0, N**-0.5, (N, N)), "d": rng.uniform(0.5, 1.5, N)}
    constants |= {"f": rng.uniform(0, 2 * np.pi, N)}
    return {
        "equations": f"x[j]' = {coupling} - x[j] + d[j]*cos(t + f[j])",
        "index": {"j": "N", "k": "N"},
        "let": {"N": N} | {name: x.tolist() for name, x in constants.items()},
        "start": {"x": start.tolist()},
        "t": 8,
        "output": {"F": "x[0](end)"},
        "tolerance": 1e-4,
        **keys,
    }


class Choice(unittest.TestCase):
    def setUp(self):
        self.job = make_network(np.random.default_rng(1), RECTIFIED)
        self.gains = np.linspace(0.5, 1, 4)

    def test_many_kinks_are_passed_in_fewer_steps(self):
        chart, work = solve_and_count(self.job, p=self.gains)
        true, located = solve_and_count(self.job, p=self.gains, solver="runge-kutta")
        self.assertEqual(list_finishers(work), {"passing kinks": self.gains.size})
        self.assertLess(sum(x.steps for x in work.values()), 0.6 * located["runge-kutta"].steps)
        assert_all_done(chart, true["F"], 1e-3, slack=true.error["F"])

    def test_idle_kinks_and_tight_tolerances_keep_the_high_order(self):
        idle = {"equations": self.job["equations"].replace("x[k], 0", "x[k], -50")}
        for keys in idle, {"tolerance": 1e-8}:
            with self.subTest(keys):
                _, work = solve_and_count(self.job | keys, p=self.gains)
                self.assertEqual(list(work), ["runge-kutta"])

    def test_threads_give_equal_bytes(self):
        one, many = (hs.solve(self.job, p=np.linspace(0.5, 1, 11), threads=n) for n in (1, 3))
        self.assertEqual(one["F"].tobytes(), many["F"].tobytes())
        self.assertEqual(one.error["F"].tobytes(), many.error["F"].tobytes())


class Judge(unittest.TestCase):
    SETTINGS = (
        (1e-3, {"F": "x(end)", "G": "max(x[1])", "H": "mean(max(x[2], 0))"}),
        (1e-4, {"F": "x[0](end)", "G": "x[1](5)"}),
    )

    def compare(self, job):
        """Returns the number of points whose kinks were passed."""
        chart, work = solve_and_count(job)
        true, _ = solve_and_count(job, solver="runge-kutta", tolerance=1e-7)
        for name in job["output"]:
            assert_covers(chart, true[name], name=name, slack=true.error[name])
        return work["passing kinks"].finished

    def test_networks(self):
        warnings.simplefilter("ignore")
        passed = 0
        for number, (name, (coupling, keys)) in enumerate(FAMILIES.items()):
            rng = np.random.default_rng([SEED, number])
            tolerance, output = self.SETTINGS[(number + SEED) % len(self.SETTINGS)]
            points = {"p": rng.uniform(0.3, 1, POINTS)}
            if "bump" in name:  # its area is close to the tolerance
                points["e"] = 10 ** rng.uniform(-3, -1, POINTS)
                points["h"] = tolerance * 10 ** rng.uniform(-1, 2, POINTS) / points["e"]
            job = make_network(rng, coupling, **keys, points=points, tolerance=tolerance)
            with self.subTest(name, tolerance=tolerance):
                passed += self.compare(job | {"output": output})
        print(f"the kinks of {passed} of {POINTS * len(FAMILIES)} points were passed")
        self.assertGreater(passed, POINTS * len(FAMILIES) / 2)


if __name__ == "__main__":
    unittest.main()
