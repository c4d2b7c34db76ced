"""Rates that change with the time, against integrals of those rates."""

import unittest

import numpy as np
from master_equation import jumping, reaction
from noisy_jobs import Statistics, solve
from scipy import special


def arrivals(rate, t=4, **keys):
    """The limit on events is too low for steps, and for the rejected candidates of a pulse."""
    return jumping({"n": 0}, t, {"come": reaction(rate, n=1)}, max_steps=30, **keys)


class Thinning(Statistics):
    def test_arrivals_have_a_poisson_distribution(self):
        table = {"W": {"table": {"t": [0, 1, 3, 4], "w": [0, 2, 0, 1]}, "interpolation": "linear"}}
        for rate, mean in (
            ("1 + cos(50*t)", 4 + np.sin(200) / 50),
            ("1e7*exp(-((t - 2.3)/1e-7)^2)", np.sqrt(np.pi)),
            ("1e-5/((t - 1)^2 + 1e-10)", np.pi),
            ("20*sin(pi*t)^200", 80 * special.binom(200, 100) / 2.0**200),
            ("max(sin(pi*t), 0)", 4 / np.pi),
            ("mod(t, 1)", 2),
            ("where(t > 1, sqrt(t - 1)*(n >= 0), 0)", 2 * np.sqrt(3)),
            ("(n + 1)*(1 - cos(t))/t^2/(n + 1)", special.sici(4)[0] - (1 - np.cos(4)) / 4),
            ("(n + 1)*t - n*t", 8),
            ("1/(1 + exp(1000*(1 - t)))", 3),
            ("exp(300*t - 1200)*300", 1),
            ("1/(1 + (1/t)^2)", 4 - np.arctan(4)),
            ("0.7*t^-0.3", 4**0.7),
            ("W(t)", 3.5),
        ):
            job = arrivals(rate, **({"data": table} if "W" in rate else {}))
            with self.subTest(rate):
                self.assert_covered(job, {"expect(n(4))": (mean, 0.3), "variance(n(4))": (mean, 2)})

    def test_a_lifetime_in_a_very_long_span(self):
        for rate, mean in ("2*t", special.gamma(1.5)), ("exp(t)", np.e * special.exp1(1)):
            job = jumping({"n": 0}, 1e4, {"die": reaction(rate, n=1)})
            self.assert_covered(job, {"expect(first(die))": (mean, 0.05)})

    def test_a_population_that_dies_out(self):
        t = np.linspace(0, 4, 9)
        job = jumping({"n": 3}, list(t), {"die": reaction("(1 + sin(t))*n^2/(2*n)", n=-1)})
        self.assert_covered(job, {"expect(n)": (3 * np.exp((np.cos(t) - 1 - t) / 2), 0.1)})

    def test_other_rates_take_steps(self):
        job = jumping({"n": 0}, 1, {"come": reaction("exp(t - n)", n=1)}, 1024)
        self.assert_covered(job, {"expect(n(1) == 0)": (np.exp(1 - np.e), 0.1)})

    def test_invalid_rates(self):
        for rate in "sin(t)", "-sin(t)^2", "sqrt(1 - t)", "1/t", "1e-2/abs(t - 1)":
            with self.subTest(rate):
                self.assert_fails(arrivals(rate), "expect(n(4))", "negative, infinite or undefined")

    def test_a_path_does_not_depend_on_the_others(self):
        def sample(paths, widths):
            job = arrivals("exp(-((t - 2)/w)^2)/w", paths=paths, grid={"w": widths})
            return solve(job, ["sample(last(come), 64)", "expect(n(4))"])[0][0][-1]

        first = sample(64, [1e-3])
        self.assertGreater(np.isfinite(first).sum(), 40)
        np.testing.assert_array_equal(first, sample(1024, [1, 1e-3]))


if __name__ == "__main__":
    unittest.main()
