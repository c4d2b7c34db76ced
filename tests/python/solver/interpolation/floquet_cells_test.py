"""Interpolated Floquet charts miss no narrow band. The families draw its place at random."""

import unittest

import hillsweep as hs
import numpy as np
from interpolated_charts import compare_with_points, list_seeds
from true_values import assert_covers

L = np.linspace


def exchange(gain: str) -> list[str]:
    """The sum of x and y decays slowly, and their difference grows at the rate `gain`."""
    g = f"({gain})*(x - y)/2"
    return [f"x' = -0.001*(x + y) + {g}", f"y' = -0.001*(x + y) - {g}"]


class Bands(unittest.TestCase):
    def test_a_mode_that_decays_at_all_nodes(self) -> None:
        equations = exchange("0.05*(1 + cos(2*pi*t/365)) - (k^2 - 2.2^2)^2")
        k = L(0, 4, 600)
        chart = hs.solve(equations, output={"F": "mu"}, k=k)
        assert_covers(chart, np.maximum(-0.002, 0.05 - (k**2 - 2.2**2) ** 2), 1e-8, slack=1e-13)

    def test_bands_on_fine_grids(self) -> None:
        for random in list_seeds(2):
            place, k = random.uniform(1, 3), L(0, 4, 12000)
            equations = exchange(f"0.05*(1 + cos(2*pi*t/30)) - 3*(k - {place})^2")
            chart = hs.solve(equations, output={"F": "mu"}, k=k)
            true = np.maximum(-0.002, 0.05 - 3 * (k - place) ** 2)
            assert_covers(chart, true, 1e-8, slack=1e-13)

    def test_narrow_features_of_a_coefficient(self) -> None:
        features = {
            "exp(-1e6*u^2)": lambda u: np.exp(-1e6 * u**2),
            "1e-11/u": lambda u: 1e-11 / u,
            "max(0, 1e-3 - u^2)": lambda u: np.maximum(0, 1e-3 - u**2),
            "min(u, 0.1*u)": lambda u: np.minimum(u, 0.1 * u),
            "hypot(u, 1e-4)": lambda u: np.hypot(u, 1e-4),
        }
        for (text, function), random in zip(
            features.items(), list_seeds(len(features)), strict=True
        ):
            with self.subTest(text):
                place, k = random.uniform(1, 3), L(0, 4, 8000)
                equations = exchange(f"0.5 + cos(2*pi*t) + {text}")
                chart = hs.solve(equations, output={"F": "mu"}, let={"u": f"k - {place}"}, k=k)
                true = np.maximum(-0.002, 0.5 + function(k - place))
                assert_covers(chart, true, 1e-7, slack=1e-13)


class Polynomials(unittest.TestCase):
    def test_chains_of_oscillators(self) -> None:
        for count, random in zip((2, 3, 4), list_seeds(3), strict=True):
            equations = [
                f"x{i}'' + {random.uniform(0.02, 0.1)}*x{i}' + ({i} + a + q*cos(2*t))*x{i}"
                f" = {random.uniform(0.1, 0.4)}*x{(i + 1) % count}"
                for i in range(count)
            ]
            with self.subTest(count):
                share = compare_with_points(equations, "mu", a=L(0.2, 3, 120), q=L(0, 1, 100))
                self.assertGreater(share, 0.9)

    def test_an_axis_in_a_table_leaves_the_other(self) -> None:
        equations = ["x'' + x'/20 + (W(a) + q*cos(2*t))*x = y/3", "y'' + 3*y = x/3"]
        data = {"W": {"x": [0, 1, 2, 3], "values": [0, 1.1, 1.9, 3.2]}}
        share = compare_with_points(equations, "mu", data=data, q=L(0, 1, 300), a=L(0.5, 3, 30))
        self.assertGreater(share, 0.9)

    def test_a_frequency_as_an_axis(self) -> None:
        equations = ["x'' + x'/50 + x + q*cos(w*t)*y = 0", "y'' + y'/40 + 3*y + q*cos(w*t)*x = 0"]
        share = compare_with_points(equations, "mu", q=L(0, 1, 100), w=L(1.5, 4, 120))
        self.assertGreater(share, 0.9)


if __name__ == "__main__":
    unittest.main()
