"""Equilibria of more than 32 variables. The states that matter have the largest numbers."""

import unittest
from typing import Any

import hillsweep as hs
import numpy as np
from numpy import exp, sqrt
from scipy.linalg import expm, null_space
from true_values import assert_covers
from work import solve_and_count

N, K = 70, np.array([1.0, 2.0])


def solve(equations: Any, output: str, n: int = N, **keys: Any) -> hs.Chart:
    keys = {"start": {"x[j]": 0}, "steady": True, "index": {"j": n}, "k": K} | keys
    return hs.solve(equations, output={"F": output}, **keys)


def check(true: Any, *arguments: Any, **keys: Any) -> None:
    assert_covers(solve(*arguments, **keys), true, 1e-7, rtol=1e-13)


def chain(source: str = "1 - k*x[0]^2") -> list[str]:
    return ["x[j]' = k*(x[j-1] - x[j])", f"x[0]' = {source}"]


def rod(n: int) -> list[str]:
    """Heat flows from the left end, which has the temperature A, to the cold right end."""
    return [
        "x[j]' = 500*k*(x[j-1] - 2*x[j] + x[j+1])",
        "x[0]' = 500*k*(A - 2*x[0] + x[1])",
        f"x[{n - 1}]' = 500*k*(x[{n - 2}] - 2*x[{n - 1}])",
    ]


class Equilibria(unittest.TestCase):
    def test_the_largest_size(self) -> None:
        check(1 / sqrt(2), chain(), "x[255]", 256, k=2)

    def test_stability(self) -> None:
        check(-2000 * K * np.sin(np.pi / 2 / (N + 1)) ** 2, rod(N), "mu", A=1)

    def test_the_stability_of_a_cascade(self) -> None:
        check(-K, chain(), "mu")

    def test_an_unstable_cascade_does_not_settle(self) -> None:
        equations = ["x[j]' = x[j-1] + k*x[j]", "x[0]' = 1 - x[0]"]
        with self.assertWarns(hs.PointsWarning):
            values = solve(equations, "x[1]", k=[-1, 0.1])["F"]
        np.testing.assert_allclose(values, [1, np.nan])

    def test_a_threshold_in_each_cell(self) -> None:
        equations = ["x[j]' = k*(x[j-1] > 0.5) - x[j]", "x[0]' = 1 - x[0]"]
        check(K, equations, f"x[{N - 1}]")

    def test_an_unknown_parameter(self) -> None:
        for how in 1, {"from": 0, "to": 100}:
            check(N + 1, rod(N), "A", find={"A": how}, such_that=f"x[{N - 1}] = 1")

    def test_many_conservation_laws(self) -> None:
        start = {"x[j]": "1 + j", "y[j]": 0}
        for volume in 1, 0.377:
            equations = ["x[j]' = y[j] - k*x[j]^2", f"{volume}*y[j]' = k*x[j]^2 - y[j]"]
            true = (sqrt(1 + 160 * volume * K) - 1) / (2 * volume * K)
            check(true, equations, "x[39]", 40, start=start)

    def test_a_dense_master_equation(self) -> None:
        rates = np.random.default_rng(0).uniform(size=(N, N))
        rates -= np.diag(rates.sum(0))
        true = null_space(rates)[:, 0]
        chart = hs.solve(
            lambda t, p: rates @ p, start={"p": np.ones(N) / N}, steady=True, output={"F": "p[69]"}
        )
        assert_covers(chart, true[69] / true.sum(), 1e-10, rtol=1e-13)

    def test_products_and_a_clock(self) -> None:
        equations = [*chain("-k*x[0]"), f"p' = k*x[{N - 1}]/4", f"q' = 0.75*k*x[{N - 1}]", "c' = 1"]
        check(N / 4, equations, "p", start={"x[j]": 1, "p": 0, "q": 0, "c": 0})

    def test_a_final_state_that_depends_on_the_path(self) -> None:
        equations = [*chain("-k*x[0]"), f"s' = -s*x[{N - 1}]/{N}"]
        check(exp(-1 / K), equations, "s", start={"x[j]": 1, "s": 1})


class RunsFromRest(unittest.TestCase):
    def test_a_step_needs_one_run(self) -> None:
        n = 40
        rest = 1 - np.arange(1, n + 1) / (n + 1)
        matrix = 5 * (np.eye(n, k=1) + np.eye(n, k=-1) - 2 * np.eye(n))
        job = {"index": {"j": n}, "start": {"x[j]": 0}, "t": 0.01, "output": {"F": "x[1](end)"}}
        chart, work = solve_and_count(rod(n), steady={"before": {"A": 1}}, A=3, k=1, **job)
        assert_covers(chart, (3 * rest - 2 * expm(matrix) @ rest)[1], 1e-8, rtol=1e-13)
        self.assertEqual(sum(x.finished for x in work.values()), 1)


class Refusals(unittest.TestCase):
    def test_sizes(self) -> None:
        guess = {"find": {"A": 1}, "such_that": "x[1](1) = 2", "t": 1}
        for path, n, source, keys in [
            ("steady", 257, "1 - x[0]", {}),
            ("steady", 33, "sin(t) - x[0]", {"steady": {"section": "period"}}),
            ("such_that", 33, "A*(t > 0) - x[0]", guess | {"steady": "before"}),
        ]:
            with self.subTest(n=n, path=path), self.assertRaises(hs.JobError) as caught:
                solve(chain(source), "x[0](0)", n, **keys)
            self.assertEqual(caught.exception.path, path)


if __name__ == "__main__":
    unittest.main()
