"""Quantiles, conditional means and combinations of statistics. NOISE_SEEDS repeats each job."""

import unittest

import hillsweep as hs
import numpy as np
from noisy_jobs import Statistics, noisy, solve
from scipy import stats

RELAXING = noisy("x' = -x + xi", {"x": 0}, 8, 1024)
BROWNIAN = noisy("x' = xi", {"x": 0}, 1)
CHOICE = noisy(
    "x' = 1.2 + xi",
    {"x": 0},
    30,
    events={
        "right": {"when": "x > 1.1", "stop": True},
        "wrong": {"when": "x < -1.1", "stop": True},
    },
)
DECISION_TIME = 1.1 / 1.2 * np.tanh(1.32)  # of both choices, between symmetric bounds


class Combinations(Statistics):
    def test_a_correlation_coefficient(self):
        output = "expect(x(7.9)*x(8))/sqrt(variance(x(7.9))*variance(x(8)))"
        self.assert_covered(RELAXING, {output: (np.exp(-0.1), 0.09)})

    def test_the_variation_of_spike_intervals(self):
        """The intervals of a perfect integrator have an inverse Gaussian distribution."""
        resets = {"v": 0, "age": 0, "a": "a + age", "b": "b + age^2"}
        equations = ["v' = 1 + 0.2*xi", "age' = 1", "a' = 0", "b' = 0"]
        events = {"spike": {"when": "v > 1", "set": resets}}
        job = noisy(equations, dict.fromkeys(resets, 0), 50, 256, events=events)
        output = "sqrt(expect(b(50))*expect(count(spike))/expect(a(50))^2 - 1)"
        self.assert_covered(job, {output: (0.2, 0.02)})

    def test_raw_moments_beside_a_large_mean(self):
        t = np.linspace(0, 2, 5)
        for paths in 1088, 8192:  # batches of unequal and of equal sizes
            job = noisy("x' = xi", {"x": 100}, list(t), paths)
            truths = {"expect(x^2) - expect(x)^2": (t, 40 / np.sqrt(paths))}
            self.assert_covered(job, truths | {"(expect(x) - expect(x(2)))*t": (0, 0.4)})

    def test_a_slope_of_zero(self):
        truths = {
            "expect(x(1))^2 + expect(x(0.5))^2": (0, 0.02),
            "expect(x(1))*expect(x(1))": (0, 0.02),
        }
        self.assert_covered(BROWNIAN, truths)

    def test_a_divisor_that_may_vanish(self):
        _, errors, _ = solve(BROWNIAN, ["expect(x(1) + 1e-3*x(1)^3)/expect(x(1))"])
        self.assertEqual(errors[0], np.inf)

    def test_zero_by_zero_spoils_only_its_own_time(self):
        job = noisy("x' = 1 + xi", {"x": 0}, [0, 1, 2])
        (ratio,), (error,), _ = solve(job, ["variance(x)/expect(x)"])
        self.assertTrue(np.isnan(ratio[0]) and error[0] == np.inf)
        np.testing.assert_array_less(abs(ratio[1:] - 1), error[1:])

    def test_a_point_without_noise(self):
        job = noisy("x' = 1 + s*xi", {"x": 0}, 2, grid={"s": [0, 1]})
        truths = {
            "variance(x(2))/expect(x(2))": ([0, 1], [1e-12, 0.3]),
            "expect(x(2), x(1) > -9)": (2, [1e-5, 0.3]),
            "quantile(x(2), 0.5)": (2, [1e-5, 0.2]),
        }
        self.assert_covered(job, truths)


class ConditionalMeans(Statistics):
    def test_the_time_of_wrong_choices(self):
        outputs = "expect(first(wrong), count(wrong) > 0)", "expect(end, count(wrong))"
        outputs += ("expect(end*count(wrong))/expect(count(wrong))",)
        self.assert_covered(CHOICE, dict.fromkeys(outputs, (DECISION_TIME, 0.5)))

    def test_a_series(self):
        t = np.linspace(0, 1, 5)
        truths = {"expect(x, x(1) > 0)": (t * np.sqrt(2 / np.pi), 0.15)}
        self.assert_covered(BROWNIAN | {"t": list(t)}, truths)

    def test_a_probability_near_one_is_not_exact(self):
        truth = 1 - stats.norm.sf(4) / 0.5
        self.assert_covered(BROWNIAN, {"expect(x(1) < 4, x(1) > 0)": (truth, 0.01)})

    def test_a_condition_that_no_path_meets(self):
        values, errors, _ = solve(BROWNIAN, ["expect(x(1), x(1) > 9)", "expect(x(1))"])
        self.assertTrue(np.isnan(values[0]) and errors[0] == np.inf and errors[1] < 0.2)


class Quantiles(Statistics):
    def test_a_band_over_time(self):
        t, p = np.linspace(0, 1, 5), np.array([0.05, 0.5, 0.95])
        truth = 100 * np.exp(0.005 * t + 0.3 * np.sqrt(t) * stats.norm.ppf(p)[:, None])
        job = noisy("S' = 0.05*S + 0.3*S*xi", {"S": 100}, list(t), 16384, ito="xi")
        self.assert_covered(job | {"grid": {"p": list(p)}}, {"quantile(S, p)": (truth, 6)})

    def test_they_are_order_statistics_of_the_samples(self):
        outputs = ["sample(x(1), 4096)", "quantile(x(1), 0.25)", "quantile(x(1), 0.9)"]
        samples, *quantiles = solve(BROWNIAN, outputs)[0]
        np.testing.assert_array_equal(quantiles, np.sort(samples)[[1023, 3686]])

    def test_a_time_that_a_path_never_reaches_is_the_latest(self):
        job = BROWNIAN | {"t": 10}  # a quarter of the paths have not crossed by then
        median = stats.levy.ppf(0.5)
        truths = {"quantile(first(x > 1), 0.5)": (median, 0.6), "expect(x(1))": (0, 0.2)}
        self.assert_covered(job, truths | {"quantile(1/first(x > 1), 0.5)": (1 / median, 0.15)})
        values, errors, _ = solve(job, ["quantile(first(x > 1), 0.9)", "expect(first(x > 1))"])
        self.assertTrue(np.isnan(values).all() and not np.any(errors), (values, errors))

    def test_too_few_paths_beyond_it(self):
        _, errors, _ = solve(BROWNIAN, ["quantile(x(1), 0.999)"])
        self.assertEqual(errors[0], np.inf)

    def test_the_step_size_follows_its_bias(self):
        """The mean has no bias at any step size, but the tails have."""
        job = noisy("x' = -x - x^3 + 3*xi", {"x": 0}, 5, 16384)
        x = np.linspace(-8, 8, 16001)
        weight = np.exp(-(x**2 + x**4 / 2) / 9)
        truth = np.interp(0.95, (np.cumsum(weight) - weight / 2) / weight.sum(), x)
        self.assert_covered(job, {"quantile(x(5), 0.95)": (truth, 0.1)})

    def test_refusals(self):
        for output, words in (
            ("quantile(x(1))", "probability between 0 and 1"),
            ("quantile(x(1), 50)", "probability between 0 and 1"),
            ("quantile(x(1), x(1))", "probability between 0 and 1"),
            ("quantile(i*x(1), 0.5)", "argument of quantile"),
            ("expect(x(1), expect(x(1)) > 0)", "another statistic"),
        ):
            with self.subTest(output), self.assertRaisesRegex(hs.JobError, words):
                solve(BROWNIAN, [output])
        with self.assertRaisesRegex(hs.JobError, "fewer paths"):
            solve(noisy("x' = xi", {"x": 0}, 1, 10**8), ["quantile(x(1), 0.5)"])


class Samples(unittest.TestCase):
    def test_they_need_only_their_own_paths(self):
        """All the paths of this job would take hours."""
        job = RELAXING | {"noise": {"white": "xi", "paths": 10**9}}
        values, errors, _ = solve(job, ["sample(x(8), 100)", "sample(x(8)) + 1"])
        self.assertEqual((values[0].shape, values[0][0] + 1), ((100,), values[1]))
        self.assertTrue(np.all(errors[0] < 0.5) and 0.4 < values[0].std() < 1)


if __name__ == "__main__":
    unittest.main()
