"""Values of linear periodic systems after many periods, from powers of the monodromy matrix."""

import unittest
import warnings

import hillsweep as hs
import mpmath as mp
import numpy as np
from numpy.testing import assert_array_equal
from true_values import FINITE, assert_covers
from work import solve_and_count

QUBIT = ["i*a' = d/2*a + w*cos(2*pi*t)*b", "i*b' = -d/2*b + w*cos(2*pi*t)*a"]


def draw_matrix(random, n, kind):
    """A rotation, a damped one, one that may grow, or a cascade of decays."""
    b = random.integers(-8, 9, (n, n)) / 8
    decays = np.diag(random.integers(0, 9, n) / 256)
    return [b - b.T, b - b.T - np.eye(n) / 64, b - b.T + b / 64, np.tril(b, -1) - decays][kind]


class LateValues(unittest.TestCase):
    def test_random_systems_in_random_units(self):
        """x = exp(sin(2 t) / 2) u, where u' = B u + f has constant coefficients."""
        random = np.random.default_rng(1)
        for case in range(24):
            n, kind = int(random.integers(1, 6)), case % 4
            matrix = np.zeros((n + 1, n + 1))
            matrix[:n, :n] = draw_matrix(random, n, kind)
            matrix[:n, n] = random.integers(-8, 9, n) / 8 * random.integers(2)
            unit = np.r_[2.0 ** random.integers(-40, 40, n), 1]
            start, end = (
                random.integers(1, 9, n) / 8,
                round(10 ** random.uniform(2.5, 7 if kind < 2 else 3.3), 2),
            )
            terms = [*(f"x{j}" for j in range(n)), "exp(sin(2*t)/2)"]
            equations = [
                f"x{i}' = cos(2*t)*x{i}"
                + "".join(
                    f" + {c}*{x}" for c, x in zip(matrix[i] * unit[i] / unit, terms, strict=True)
                )
                for i in range(n)
            ]
            with mp.workdps(40):
                u = mp.expm(mp.matrix(matrix) * end) * mp.matrix([*start, 1])
                true = [
                    float(u[i] * unit[i] * mp.exp(mp.sin(2 * mp.mpf(end)) / 2)) for i in range(n)
                ]
            with (
                self.subTest(equations=equations, end=end),
                warnings.catch_warnings(action="ignore"),
            ):
                chart = hs.solve(
                    equations,
                    start={f"x{i}": start[i] * unit[i] for i in range(n)},
                    t=end,
                    output={f"F{i}": f"x{i}({end})" for i in range(n)},
                )
                for i in range(n):
                    assert_covers(chart, true[i], FINITE, name=f"F{i}")

    def test_the_steps_do_not_grow_with_the_span(self):
        job = {
            "start": {"a": 1, "b": 0},
            "d": [0.3, 2.1],
            "w": [0.2, 1.7],
            "output": "abs(b(end))^2",
        }
        (_, early), (chart, late) = (solve_and_count(QUBIT, t=t, **job) for t in (100.5, 1000.5))
        self.assertEqual(early["taylor"].steps, late["taylor"].steps)
        assert_array_equal(chart.status, 1)
        with warnings.catch_warnings(action="ignore"):
            direct = hs.solve(QUBIT, t=1000.5, solver="taylor", **job)
        assert_covers(chart, direct["F"], 1e-9, slack=direct.error["F"])

    def test_a_chart_is_interpolated_and_does_not_depend_on_its_tiles(self):
        k, c = np.linspace(1, 3, 90), np.linspace(0, 0.002, 70)
        equations = ["x' = (cos(t) - c)*x + k*v", "v' = (cos(t) - c)*v - k*x"]
        job = {"start": {"x": 1, "v": 0}, "t": 512, "c": c, "k": k, "output": "x(512)"}
        chart, work = solve_and_count(equations, **job)
        true = np.exp(np.sin(512) - 512 * c[:, None]) * np.cos(512 * k)
        assert_covers(chart, true, 3e-9, slack=1e-15)
        self.assertLess(work["taylor"].finished, true.size)
        other = hs.solve(equations, threads=2, tiles=[7, 3], **job)
        assert_array_equal([other["F"], other.error["F"]], [chart["F"], chart.error["F"]])

    def test_a_state_that_is_far_smaller_than_another_keeps_its_digits(self):
        equations = ["x' = (cos(t) - 0.25)*x", "y' = cos(t)*y + x"]
        output = {"F": "log(x(1000))", "G": "y(1000)"}
        chart = hs.solve(equations, start={"x": 1, "y": 1}, t=1000, output=output)
        assert_covers(chart, np.sin(1000) - 250, 1e-8)

    def test_a_reduction_over_an_early_window(self):
        output = {"F": "x(1e8)", "G": "max(x, t < 10)"}
        chart = hs.solve("x' = cos(t)*x", start={"x": 1}, t=1e8, output=output)
        assert_covers(chart, np.exp(np.sin(1e8)), 1e-4)
        self.assertAlmostEqual(chart["G"].item(), np.e, delta=1e-9)

    def test_a_logarithm_beyond_overflow(self):
        k = np.array([-0.5, 0.25])
        chart = hs.solve("x' = (k + cos(t))*x", start={"x": 1}, t=1e8, k=k, output="lnabs(x(1e8))")
        assert_covers(chart, 1e8 * k + np.sin(1e8), 1e-4)


if __name__ == "__main__":
    unittest.main()
