"""Rods whose cells all start on a sample of their tabulated conductivity."""

import unittest

import numpy as np
from scipy.integrate import odeint
from true_values import assert_all_done
from work import solve_and_count

SAMPLES = np.arange(0, 501, 20.0)


def conductivity(u):
    return np.interp(u, SAMPLES, 1 + 0.3 * np.sin(SAMPLES / 100))


def make_rod(k):
    def rates(t, u, p):
        wide = np.concatenate([[300], u, u[-1:]])
        return 6000 * p * np.diff(k((wide[1:] + wide[:-1]) / 2) * np.diff(wide))

    return rates


def make_slab(samples):
    """Its edge warms up slowly from 20 degrees."""

    def rates(t, u, p):
        k = np.interp(u, samples, 2 - samples / 1000)
        inflow = 20 + 100 * np.log1p(t / 8) - u[0]
        flux = np.concatenate([[inflow], (k[1:] + k[:-1]) / 2 * (u[:-1] - u[1:]), [0]])
        return -0.25 * p * np.diff(flux)

    return rates


class Rods(unittest.TestCase):
    def check(self, rates, cells, first, cell, **keys):
        """Returns the number of Taylor steps."""
        start, output = np.full(cells, first), {"F": f"y{cell}(end)"}
        chart, work = solve_and_count(rates, start=start, t=1, p=[1], output=output, **keys)
        options = {"tfirst": True, "ml": 1, "mu": 1, "rtol": 1e-9, "atol": 1e-9, "mxstep": 10**7}
        true = odeint(rates, start, [0, 1], (1,), **options)[-1, cell]
        assert_all_done(chart, true, slack=1e-4)
        return work["taylor"].steps

    def test_the_first_steps_are_short_for_stability(self):
        for first in 20.0, 500.0:
            with self.subTest(first):
                self.check(make_rod(conductivity), 40, first, 15)

    def test_a_distant_root(self):
        self.check(make_rod(lambda u: conductivity(u) * np.sqrt(1 + u / 5000)), 40, 20.0, 15)

    def test_the_knots_of_many_cells(self):
        self.check(make_rod(conductivity), 100, 20.0, 15, tolerance=1e-3, solver="taylor")

    def test_cells_that_rest_on_the_first_sample_cost_few_steps(self):
        samples = np.array([20.0, 100, 200, 400, 800])
        self.assertLess(self.check(make_slab(samples), 30, 20.0, 0, solver="taylor"), 100)


if __name__ == "__main__":
    unittest.main()
