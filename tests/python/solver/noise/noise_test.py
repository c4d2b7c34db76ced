"""Statistics of stochastic equations against their true values. NOISE_SEEDS repeats each job."""

import unittest

import numpy as np
from noisy_jobs import Statistics, covariance, noisy, quad, solve, time_average
from scipy import linalg, special, stats
from work import count


class Additive(Statistics):
    def test_ornstein_uhlenbeck_series(self):
        k, t = np.array([0.1, 1, 10])[:, None], np.linspace(0, 2, 11)
        job = noisy("x' = -k*x + xi", {"x": 1}, list(t), grid={"k": [0.1, 1, 10]})
        variance = -np.expm1(-2 * k * t) / (2 * k)
        self.assert_covered(
            job, {"expect(x)": (np.exp(-k * t), 0.2), "variance(x)": (variance, 0.4)}
        )

    def test_variance_beside_a_large_mean(self):
        job = noisy("x' = 1e6 - x + 10*xi", {"x": 1e6}, 3, 16384)
        self.assert_covered(job, {"variance(x(3))": (-50 * np.expm1(-6), 6)})

    def test_weak_damping_keeps_its_energy(self):
        matrix = np.array([[0, 1], [-1, -0.01]])
        mean = 2 * linalg.expm(125 * matrix)[:, 0]
        energy = np.trace(covariance(matrix, [[0], [0.1]], 125)) + mean @ mean
        job = noisy("x'' + 0.01*x' + x = 0.1*xi", {"x": 2, "x'": 0}, 125)
        self.assert_covered(
            job, {"expect(x(125))": (mean[0], 0.12), "expect(x(125)^2 + x'(125)^2)": (energy, 0.3)}
        )

    def test_double_well(self):
        truth = time_average(lambda x, _: x - x**3, 0.25, lambda x, _: x**2, (5, 50))
        job = noisy("x' = x - x^3 + sqrt(0.5)*xi", {"x": 1}, 50)
        self.assert_covered(job, {"expect(mean(x^2, t > 5))": (truth, 0.02)})

    def test_stochastic_resonance(self):
        def drift(x, t):
            return x - x**3 + 0.2 * np.cos(0.2 * t)

        for diffusion in 0.1, 0.3:
            truth = time_average(
                drift, diffusion, lambda x, t: x * np.cos(0.2 * t), (10 * np.pi, 30 * np.pi)
            )
            job = noisy(
                f"x' = x - x^3 + 0.2*cos(0.2*t) + sqrt(2*{diffusion})*xi", {"x": 1}, "30*pi", 2048
            )
            self.assert_covered(job, {"expect(mean(x*cos(0.2*t), t > 10*pi))": (truth, 0.04)})

    def test_long_steps_do_not_average_a_periodic_force(self):
        """Stratonovich's formula gives the voltage of a Josephson junction."""

        def voltage(current, diffusion=0.2):
            inner = quad(
                lambda y: (
                    np.exp(-current * y / diffusion) * special.i0(2 * np.sin(y / 2) / diffusion)
                ),
                0,
                2 * np.pi,
            )
            return diffusion * -np.expm1(-2 * np.pi * current / diffusion) / inner

        currents = [0.7, 1.1, 2, 3, 5]
        job = noisy("p' = F - sin(p) + sqrt(0.4)*xi", {"p": 0}, 130, 1024, grid={"F": currents})
        self.assert_covered(job, {"expect(p(130) - p(30))/100": ([*map(voltage, currents)], 0.04)})

    def test_shared_noise(self):
        cov = covariance([[-1, 0], [0.5, -2]], [[1, 0], [0.6, 0.8]], 2)
        equations = ["x' = -x + a", "y' = 0.5*x - 2*y + 0.6*a + 0.8*b"]
        job = noisy(equations, {"x": 0, "y": 0}, 2, 16384, white=["a", "b"])
        self.assert_covered(
            job, {"expect(x(2)*y(2))": (cov[0, 1], 0.04), "variance(y(2))": (cov[1, 1], 0.04)}
        )

    def test_fast_coloured_noise(self):
        cov = covariance([[-1, 1], [0, -100]], [[0], [100]], 2)
        job = noisy(["x' = -x + u", "0.01*u' = -u + xi"], {"x": 0, "u": 0}, 2, 2048)
        self.assert_covered(
            job, {"variance(x(2))": (cov[0, 0], 0.2), "variance(u(2))": (cov[1, 1], 20)}
        )

    def test_the_variates_are_normal(self):
        levels = np.array([-2, -0.5, 0.1, 1, 3])
        truths = {f"expect(x(1) > {a})": (stats.norm.sf(a), 0.003) for a in levels}
        truths |= {"variance(x(1))": (1, 0.007), "expect(x(1)^4)": (3, 0.06)}
        self.assert_covered(noisy("x' = xi", {"x": 0}, 1, 2**20), truths)


class Multiplicative(Statistics):
    def test_both_calculi(self):
        job = noisy("x' = 0.5*x + 0.6*x*xi", {"x": 1}, 1, 131072, ito="xi")
        self.assert_covered(
            job, {"expect(x(1))": (np.exp(0.5), 0.03), "expect(lnabs(x(1)))": (0.32, 0.017)}
        )
        job = noisy("x' = 0.5*x + 0.6*x*xi", {"x": 1}, 1, 16384, stratonovich="xi")
        self.assert_covered(job, {"expect(x(1))": (np.exp(0.68), 0.1)})

    def test_a_long_step_does_not_make_a_logarithm_undefined(self):
        job = noisy("x' = 4*x*xi", {"x": 1}, 2, 1024, ito="xi")
        self.assert_covered(job, {"expect(log(x(2)))": (-16, 2)})

    def test_complex_phase_diffusion(self):
        z = np.exp((3j - 0.125) * 4)
        job = noisy("z' = i*(3 + 0.5*xi)*z", {"z": 1}, 4, 16384, stratonovich="xi")
        self.assert_covered(
            job, {"re(expect(z(4)))": (z.real, 0.05), "im(expect(z(4)))": (z.imag, 0.05)}
        )

    def test_levy_area(self):
        equations = ["x' = a", "y' = b", "z' = x*b - y*a"]
        job = noisy(equations, dict.fromkeys("xyz", 0), 1, 131072, white=["a", "b"])
        self.assert_covered(
            job, {"expect(cos(z(1)))": (1 / np.cosh(1), 0.015), "variance(z(1))": (1, 0.06)}
        )

    def test_samples_follow_their_brownian_motion(self):
        job = noisy(["x' = 0.6*x*xi", "W' = xi"], {"x": 1, "W": 0}, [0, 0.5, 1], stratonovich="xi")
        (x, wiener, series), errors, _ = solve(
            job, ["sample(x(1), 500)", "sample(W(1), 500)", "sample(x)"]
        )
        self.assertGreater(stats.kstest(wiener, "norm").pvalue, 1e-4)
        self.assertTrue(np.all(abs(x - np.exp(0.6 * wiener)) <= errors[0]))
        self.assertLess(errors[0].max(), 0.5)
        self.assertEqual((x.shape, series[0], series[2]), ((500,), 1, x[0]))


def cir_law(a):
    """Of x(2), for x' = a - x + sqrt(x) xi from 0.3."""
    c = -np.expm1(-2.0) / 4
    return stats.ncx2(4 * a, 0.3 * np.exp(-2.0) / c, scale=c)


class Roots(Statistics):
    def test_a_variable_that_reaches_zero_and_returns(self):
        law = cir_law(0.2)
        truths = {"expect(x(2))": (law.mean(), 0.07), "expect(x(2) < 0.05)": (law.cdf(0.05), 0.15)}
        self.assert_covered(noisy("x' = 0.2 - x + sqrt(x)*xi", {"x": 0.3}, 2, ito="xi"), truths)
        self.assert_covered(
            noisy("x' = -0.05 - x + sqrt(x)*xi", {"x": 0.3}, 2, stratonovich="xi"), truths
        )
        job = noisy("x' = 0.1 - x + sqrt(x)*xi", {"x": 0.3}, 2, ito="xi")
        self.assert_covered(job, {"expect(x(2) < 0.01)": (cir_law(0.1).cdf(0.01), 0.08)})

    def test_conditions_at_that_zero_have_infinite_errors(self):
        outputs = ["expect(x(2))", "expect(x(2) <= 0)", "expect(mean(x < 1e-9))"]
        for root in "sqrt(x)", "sqrt(abs(x))", "sqrt(max(x, 0))":
            job = noisy(f"x' = 0.1 - x + {root}*xi", {"x": 0.3}, 2, 256, ito="xi")
            values, errors, said = solve(job, outputs)
            self.assertTrue(abs(values[0] - cir_law(0.1).mean()) < errors[0] < 0.3)
            self.assertEqual(errors[1:], [np.inf, np.inf])
            self.assertIn("zero of a root", said)

    def test_extinction(self):
        """Feller's branching diffusion."""
        truth = np.exp(-0.4 * np.array([0, 2]) / -np.expm1(-1.5))
        job = noisy("I' = 0.5*I + sqrt(2.5*I)*xi", {"I": "n"}, 3, ito="xi", grid={"n": [0, 2]})
        self.assert_covered(
            job, {"expect(I(3) <= 0)": (truth, 0.12), "expect(min(I) < 0)": (0, 0.01)}
        )
        stop = {"events": {"extinct": {"when": "I <= 0", "stop": True, "at_start": "stop"}}}
        self.assert_covered(job | stop, {"expect(end < 3)": (truth, 0.12)})

    def test_fixation_at_an_upper_bound(self):
        """Kimura's probability, with selection against the allele."""
        truth = np.expm1(1.4) / np.expm1(2)
        for product in "x*(N - x)", "N*x*(1 - x/N)":
            job = noisy(f"x' = -{product}/N + sqrt({product})*xi", {"x": "0.7*N"}, 15, ito="xi")
            self.assert_covered(job | {"grid": {"N": [49]}}, {"expect(x(15) >= N)": (truth, 0.1)})

    def test_variables_without_a_bound(self):
        job = noisy(["x' = -1", "y' = sqrt(x)*xi"], {"x": 1, "y": 0}, 2)
        self.assert_covered(job, {"expect(x(2))": (-1, 1e-5), "variance(y(2))": (0.5, 0.15)})
        job = noisy("x' = -1 + 0.3*x^p*xi", {"x": -1}, 1, ito="xi", grid={"p": [0, 1]})
        self.assert_covered(job, {"expect(x(1))": (-2, 0.1)})
        job = noisy("x' = -1 + sqrt(-x)*xi", {"x": -1}, 1, ito="xi")
        self.assert_covered(job, {"expect(x(1))": (-2, 0.2)})


class Forcing(Statistics):
    def test_pulses_of_a_millionth_of_the_span(self):
        areas = {
            "exp(-u^2)": np.sqrt(np.pi),
            "1/cosh(u)^2": 2,
            "1/(1 + u^2)": np.pi,
            "max(0, 1 - abs(u))": 1,
            "(u^2 < 1)": 2,
            "tanh(u + 1) - tanh(u - 1)": 4,
            "1/(1 + exp(-u - 3))/(1 + exp(u - 3))": 6 / -np.expm1(-6),
        }
        for shape, area in areas.items():
            with self.subTest(shape):
                keys = {"let": {"u": "(t - c)/1e-5"}, "grid": {"c": [1.2345, 5, 9.87]}}
                job = noisy(f"x' = 1e5*({shape}) + 0.01*xi", {"x": 0}, 10, 256, **keys)
                self.assert_covered(job, {"expect(x(10))": (area, 0.03)})

    def test_trains_of_pulses(self):
        for force, truth in [
            ("1e4*(mod(t, 0.7) < 1e-4)", 15),
            (
                "1e3*exp(-1e6*sin(t - 1)^2 - t)",
                np.sqrt(np.pi) * np.exp(-1 - np.pi * np.arange(3)).sum(),
            ),
            ("100*(sin(t) > 0.99999)", 400 * np.arccos(0.99999)),
        ]:
            with self.subTest(force):
                job = noisy(f"x' = {force} + 1e-4*xi", {"x": 0}, 10, 256)
                self.assert_covered(job, {"expect(x(10))": (truth, 4e-4)})

    def test_a_burst_of_noise(self):
        job = noisy("x' = 100*exp(-((t - 3)/1e-4)^2/2)*xi", {"x": 0}, 10)
        self.assert_covered(job, {"variance(x(10))": (np.sqrt(np.pi), 0.4)})

    def test_a_spike_in_a_table(self):
        table = {"t": [0, 3, 3.00001, 3.00002, 10], "w": [1, 1, 100001, 1, 1]}
        keys = {
            "data": {"W": {"table": table, "interpolation": "linear"}},
            "events": {"drop": {"when": "x > 8", "set": {"x": "x - 5*W(t)"}}},
        }
        job = noisy("x' = W(t) + 0.01*xi", {"x": 0}, 10, 256, **keys)
        self.assert_covered(job, {"expect(x(10))": (6, 0.03)})

    def test_functions_that_interval_arithmetic_cannot_bound(self):
        equation = "x' = step(a*t - b*t) + tanh(a*t - b*t) + sqrt(t) + 0.01*xi"
        job = noisy(equation, {"x": 0}, 9, 256, grid={"a": [2], "b": [2]})
        self.assert_covered(job, {"expect(x(9))": (27, 0.03)})

    def test_a_fast_phase_does_not_alias(self):
        w = 2 * np.pi * np.arange(1, 200)
        job = noisy(
            ["p' = w", "x' = cos(p) + 0.01*xi"], {"p": 0, "x": 0}, 1, 64, grid={"w": list(w)}
        )
        self.assert_covered(job, {"expect(x(1))": (0, 0.03)})


class WeakNoise(Statistics):
    def test_an_axis_of_intensities_from_zero(self):
        s = np.array([0, 1e-12, 1e-3])
        mean = (np.cos(15) + 3 * np.sin(15) - np.exp(-5)) / 10
        job = noisy("x' = -x + cos(3*t) + s*xi", {"x": 0}, 5, 1024, grid={"s": list(s)})
        self.assert_covered(
            job, {"expect(x(5))": (mean, 1e-5 + 0.3 * s), "variance(x(5))": (s**2 / 2, s**2)}
        )

    def test_extrema_and_brief_excursions_between_the_steps(self):
        w = np.linspace(1, 3, 21)
        job = noisy("x'' + w^2*x = 1e-6*xi", {"x": 0, "x'": "w"}, 3, 64, grid={"w": list(w)})
        self.assert_covered(job, {"expect(max(x))": (1, 1e-4)})
        self.assert_covered(job, {"expect(first(x > 0.9999))": (np.arcsin(0.9999) / w, 1e-3)})

    def test_all_paths_near_a_comparison(self):
        job = noisy("x'' + x = 1e-7*xi", {"x": 1, "x'": 0}, 30, 256, grid={"d": [-1e-4, 1e-4]})
        self.assert_covered(job, {"expect(x(30) > cos(30) + d)": ([1, 0], 0.1)})


class RarePaths(Statistics):
    def test_a_probability_is_not_exactly_zero(self):
        a = [2.5, 3, 3.5, 6]
        job = noisy("x' = xi", {"x": 0}, 1, 1024, grid={"a": a})
        occupied = [quad(lambda t, a=x: stats.norm.sf(a / np.sqrt(t)), 0, 1) for x in a]
        self.assert_covered(
            job,
            {"expect(x(1) > a)": (stats.norm.sf(a), 0.05), "expect(mean(x > a))": (occupied, 0.05)},
        )

    def test_the_variance_of_a_lognormal_variable(self):
        for paths in 64, 256:
            job = noisy("x' = x*xi", {"x": 1}, 1, paths, ito="xi", grid={"k": list(range(500))})
            job["noise"]["seed"] = "k"
            (value,), (error,), _ = solve(job, ["variance(x(1))"])
            self.assertTrue(np.all(abs(value - np.expm1(1)) <= error))

    def test_only_a_variable_that_the_noise_can_reach_waits_for_them(self):
        equations = ["x' = xi", "y' = 1", "z' = 0", "w' = z"]
        events = {
            "wrap": {"when": "y > 0.7", "set": {"y": 0}},
            "rare": {"when": "t > 0.5 and x > 9 and z == 0", "set": {"z": 1}},
        }
        job = noisy(equations, dict.fromkeys("xyzw", 0), 1, 256, events=events)
        self.assert_covered(job, {"expect(y(1))": (0.3, 1e-5)})
        self.assertEqual(solve(job, ["expect(w(1))"])[1][0], np.inf)

    def test_no_survivor(self):
        job = noisy("I' = -I + sqrt(I)*xi", {"I": 1}, 12, 256, ito="xi")
        self.assert_covered(job, {"expect(I(12))": (np.exp(-12), 0.5)})

    def test_an_unbounded_quantity_that_no_path_shows(self):
        job = noisy(["x' = xi", "y' = x > 6"], {"x": 0, "y": 0}, 1, 64)
        self.assertEqual(solve(job, ["expect(max(x(1) - 6, 0))", "expect(y(1))"])[1], [np.inf] * 2)


class HopelessPoints(Statistics):
    def test_blow_up(self):
        self.assert_fails(
            noisy("x' = x^2 + 0.1*xi", {"x": 1}, 2), "expect(x(2))", "becomes infinite"
        )

    def test_a_blow_up_is_recognised_on_a_coarse_mesh(self):
        for equation, start in (
            ("x' = 2*x^3 - x + 0.3*xi", {"x": 0}),
            ("x' = 50*x + xi", {"x": 0}),
            ("x'' = x^2 - x - 0.2*x' + 0.6*xi", {"x": 0, "x'": 0}),
        ):
            with self.subTest(equation):
                job = noisy(equation, start, 20, 256)
                _, work = count(self.assert_fails, job, "expect(x(20))", "becomes infinite")
                self.assertLess(work["many paths"].steps, 2e6)

    def test_late_stiffness_is_no_blow_up(self):
        """The last drift has a barrier, beyond which an unstable step may throw a path."""
        for drift, output, true in (
            ("-x^3", "x(6)^4", 1 / 6000),
            ("-sinh(x)", "x(6)^2", 1 / 6000),
            ("1 - x + 0.001*(x - 1)^3", "(x(6) - 1)^2", 1 / 6000),
        ):
            job = noisy(f"x' = where(t > 5, 3000, 1)*({drift}) + xi", {"x": 0}, 6, 256)
            self.assert_covered(job, {f"expect({output})": (true, 1e-3)})

    def test_steps_that_pass_a_pole(self):
        job = noisy("r' = a/r + xi", {"r": 0.3}, 1, 1024, let={"a": 0.5})
        self.assertEqual(solve(job, ["expect(r(1) < 0)"])[1], [np.inf])
        self.assert_covered(job | {"let": {"a": 3}}, {"expect(r(1)^2)": (7.09, 2)})
        removable = noisy("x' = x/(1 - exp(-x)) - x/(exp(x) - 1) + xi", {"x": 0.3}, 1)
        self.assert_covered(removable, {"expect(x(1))": (0.3 * np.e, 0.3)})

    def test_stiffness(self):
        self.assert_fails(noisy("x' = -1e7*x + xi", {"x": 1}, 1), "expect(x(1))", "stiff")
        job = noisy("x' = -1e3*x + xi", {"x": 1}, 1, 256)
        self.assert_covered(job, {"variance(x(1))": (5e-4, 1e-3)})
        self.assert_fails(job | {"max_steps": 1000}, "expect(x(1))", "max_steps")

    def test_points_without_noise_get_the_deterministic_methods(self):
        lorenz = ["x' = 10*(y - x) + sqrt(2*D)*xi", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"]
        job = noisy(lorenz, dict.fromkeys("xyz", 1), 100, 10**9, grid={"D": [0]})
        self.assertEqual(solve(job, ["expect(x(100))"])[1], [np.inf])
        job = noisy("x' = 1e9*(cos(t) - x) + s*xi", {"x": 1}, [0, 1], 10**9, grid={"s": [0]})
        self.assert_covered(
            job, {"expect(x + t)": ([1, 1 + np.cos(1 - 1e-9)], 1e-5), "sample(x(0), 3)": (1, 1e-5)}
        )

    def test_a_bias_that_stays_above_the_sampling_error(self):
        """Both come only from the steps here, so they shrink together."""
        job = noisy("z' = i*z*xi", {"z": 1}, 1, 256, stratonovich="xi")
        self.assert_covered(job, {"expect((abs(z(1)) - 1)^2)": (0, 1e-3)})

    def test_invalid_points(self):
        job = noisy("x' = xi", {"x": 0}, "T", 64)
        self.assert_fails(job | {"grid": {"T": [-1]}}, "expect(x(T))", "must increase")
        self.assert_covered(job | {"grid": {"T": [0, 1]}}, {"expect(x(T))": (0, [1e-9, 2])})
        job = noisy("x' = xi", {"x": "sqrt(a)"}, 1, grid={"a": [-1]})
        self.assert_fails(job, "expect(x(1))", "undefined")


if __name__ == "__main__":
    unittest.main()
