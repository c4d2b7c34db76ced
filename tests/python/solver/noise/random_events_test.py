"""Random events and variates against their true statistics. NOISE_SEEDS repeats each job."""

import unittest

import numpy as np
from master_equation import Chain, jumping, reaction
from noisy_jobs import Statistics, quad, solve
from scipy import linalg, stats
from true_values import assert_covers

DECAY = jumping({"n": 20}, 1, {"loss": reaction("k*n", n=-1)}, grid={"k": [0.5, 1, 2]})


class Direct(Statistics):
    """Nothing changes between the events."""

    def test_birth_and_death(self):
        """Kendall's formulas."""
        t, b, d = np.linspace(0, 10, 11), 1.0, 1.1
        g = np.exp((b - d) * t)
        events = {"birth": reaction("n", n=1), "death": reaction("1.1*n", n=-1)}
        truths = {
            "expect(n)": (10 * g, 0.54),
            "variance(n)": (10 * (b + d) / (b - d) * g * (g - 1), 20),
            "expect(n(10) == 0)": ((d * (g[-1] - 1) / (b * g[-1] - d)) ** 10, 0.031),
        }
        self.assert_covered(jumping({"n": 10}, list(t), events, 16384), truths)

    def test_an_epidemic_whose_axis_starts_at_zero(self):
        size, peak = [], []
        for b in 0, 1.5, 3:

            def moves(s, i, b=b):
                return [(b * s * i / 40, (s - 1, i + 1)), (i, (s, i - 1))]

            chain = Chain((39, 1), moves)
            capped = Chain((39, 1), lambda s, i, moves=moves: moves(s, i) if i < 10 else [])
            size.append(chain.at(8)[0] @ (39 - chain.x[0]))
            peak.append(capped.at(8)[0] @ (capped.x[1] == 10))
        events = {"infection": reaction("b*S*I/40", S=-1, I=1), "recovery": reaction("I", I=-1)}
        job = jumping({"S": 39, "I": 1}, 8, events, 16384, grid={"b": [0, 1.5, 3]})
        truths = {
            "expect(count(infection))": (size, 1.1),
            "expect(39 - S(8))": (size, 1.1),
            "expect(max(I) >= 10)": (peak, 0.031),
        }
        self.assert_covered(job, truths)

    def test_schloegls_bistable_reactions(self):
        def moves(n):
            up, down = 0.15 * n * (n - 1) + 20, 0.0015 * n * (n - 1) * (n - 2) + 3.5 * n
            return [(up * (n < 200), (n + 1,)), (down, (n - 1,))]

        chain, t = Chain((25,), moves), np.linspace(0, 2, 5)
        p = chain.at(*t)
        events = {
            "a": reaction("0.15*n*(n - 1)", n=1),
            "b": reaction("0.0015*n*(n - 1)*(n - 2)", n=-1),
            "c": reaction(20, n=1),
            "d": reaction("3.5*n", n=-1),
        }
        truths = {"expect(n)": (p @ chain.x[0], 3), "expect(n > 30)": (p @ (chain.x[0] > 30), 0.06)}
        self.assert_covered(jumping({"n": 25}, list(t), events), truths)

    def test_a_jump_makes_a_condition_true(self):
        def moves(d):
            binding = 0.0005 * (100 - 2 * d) * (99 - 2 * d)
            return [(binding, ((d + 1) % 21,)), (0.01 * d, (d - 1,))]

        chain, t = Chain((0,), moves), np.linspace(0, 30, 7)
        events = {
            "bind": reaction("0.0005*P*(P - 1)", P=-2, D=1),
            "split": reaction("0.01*D", P=2, D=-1),
            "harvest": {"when": "D > 20", "set": {"P": 100, "D": 0}},
        }
        job = jumping({"P": 100, "D": 0}, list(t), events)
        self.assert_covered(job, {"expect(D)": (chain.at(*t) @ chain.x[0], 0.8)})

    def test_the_time_to_extinction(self):
        """At n = 20, the birth rate is 0 only up to rounding."""
        chain = Chain((5,), lambda n: [(1.2 * n * (1 - n / 20), (n + 1,)), (n, (n - 1,))])
        mean, variance = chain.absorption()
        events = {"birth": reaction("1.2*n*(1 - n/20)", n=1), "death": reaction("n", n=-1)}
        truths = {"expect(first(n < 1))": (mean, 0.49), "variance(first(n < 1))": (variance, 12)}
        self.assert_covered(jumping({"n": 5}, 1e6, events, 16384), truths)

    def test_time_averages_of_a_queue(self):
        """Its stationary length is geometric."""
        events = {"arrive": reaction(0.6, n=1), "leave": reaction("n > 0", n=-1)}
        truths = {
            "expect(mean(n, t > 200))": (1.5, 0.071),
            "expect(mean(n == 0, t > 200))": (0.4, 0.0079),
            "expect(count(leave, t > 200))/400": (0.6, 0.0056),
        }
        self.assert_covered(jumping({"n": 0}, 600, events), truths)

    def test_doses_and_a_rate_that_jumps(self):
        alive = np.array([np.exp(-0.2 * (5 - s) - 0.8 * (5 - max(s, 2.5))) for s in (0, 2, 4)])
        events = {
            "dose": {"every": 2, "from": 0, "set": {"n": "n + 50"}},
            "loss": reaction("where(t > 2.5, 1, 0.2)*n", n=-1),
        }
        truths = {
            "expect(n(5))": (50 * alive.sum(), 0.28),
            "variance(n(5))": (50 * alive @ (1 - alive), 1.9),
        }
        self.assert_covered(jumping({"n": 0}, 5, events, 16384), truths)

    def test_an_ising_ring(self):
        """Glauber's solution, with an event for each element."""
        rate = "(1 - g*s[j]*(s[(j - 1) % 12] + s[(j + 1) % 12])/2)/2"
        events, g = {"flip[j]": {"rate": rate, "set": {"s[j]": "-s[j]"}}}, np.array([0.2, 0.9])
        truths = {"expect(sum(s[j](2), j))/12": (np.exp(-2 * (1 - g)), 0.04)}
        for start in {"s[j]": 1}, {"s": 1}, {"s": [1] * 12}:
            job = jumping(start, 2, events, index={"j": 12}, grid={"g": list(g)})
            self.assert_covered(job, truths)

    def test_geometric_bursts(self):
        """With the mean 4, they give a negative binomial distribution."""
        burst = {"rate": 2, "set": {"n": "n + floor(log(U)/log(0.8))"}}
        events, law = {"burst": burst, "decay": reaction("n", n=-1)}, stats.nbinom(2, 0.2)
        truths = {
            "expect(n(15))": (8, 0.9),
            "variance(n(15))": (40, 20),
            "expect(n(15) == 0)": (law.pmf(0), 0.03),
            "quantile(n(15), 0.5)": (law.median(), 1.01),
        }
        self.assert_covered(jumping({"n": 0}, 15, events, noise={"uniform": "U"}), truths)

    def test_the_times_of_events(self):
        events = {
            "click": {"rate": 2, "set": {"n": "n + 1", "latest": "t"}},
            "halt": {"rate": 1, "stop": True},
        }
        job = jumping({"n": 0, "latest": 0}, 100, events)
        truths = {"expect(end)": (1, 0.12), "expect(n(end))": (2, 0.3)}
        self.assert_covered(job, truths | {"expect(end - latest(end))": (1 / 3, 0.05)})
        outputs = ["last(click)", "latest(end)", "n(last(click))", "count(click)"]
        last, latest, before, count = solve(job, [f"sample({x}, 64)" for x in outputs])[0]
        np.testing.assert_allclose(last[count > 0], latest[count > 0], atol=1e-9)
        np.testing.assert_array_equal(before[count > 0], count[count > 0] - 1)

    def test_a_random_start(self):
        """Thinning keeps a binomial distribution."""
        start, noise = {"n[j]": "U[j] < 0.3"}, {"uniform": "U[j]"}
        events = {"loss[j]": {"rate": "n[j]", "set": {"n[j]": 0}}}
        t = np.array([0, 1, 2])
        p, job = 0.3 * np.exp(-t), jumping(start, [0, 1, 2], events, noise=noise, index={"j": 10})
        self.assert_covered(job, {"variance(sum(n[j], j))": (10 * p * (1 - p), 0.4)})


class RareEvents(Statistics):
    def test_an_event_that_no_path_has(self):
        events = {"hit": reaction(1e-6, n=1), "loss": reaction("n", n=-1)}
        truths = {"expect(count(hit))": (1e-6, 0.02), "expect(n(1))": (6.3e-7, 0.02)}
        self.assert_covered(jumping({"n": 0}, 1, events, 1024), truths)

    def test_one_that_would_start_a_chain_reaction(self):
        events = {"on": reaction("1e-6*(1 - g)", g=1), "make": reaction("1e5*g", p=1)}
        job = jumping({"g": 0, "p": 0}, 1, events, 1024)
        _, errors, _ = solve(job, ["expect(p(1))", "expect(count(make))", "expect(g(1))"])
        np.testing.assert_allclose(errors, [np.inf, np.inf, 0.01], rtol=0.1)

    def test_the_variance_of_two_equally_frequent_values(self):
        events = {"flip": {"rate": 1, "set": {"s": "1 - s"}}}
        job = jumping({"s": 0}, 0.7, events, 64, {"seed": "k"}, grid={"k": list(range(300))})
        (values,), (errors,), _ = solve(job, ["variance(s(0.7))"])
        assert_covers((values, errors), -np.expm1(-2.8) / 4)

    def test_stragglers_beside_an_absorbing_state(self):
        """Nearly all paths end at 20 or 19, but one in 500 at 0."""
        events = {
            name: {"rate": f"{rate}*(n == 10)", "set": {"n": value}}
            for name, rate, value in (("usual", 0.948, 20), ("near", 0.05, 19), ("far", 0.002, 0))
        }
        job = jumping({"n": 10}, 50, events, 512, {"seed": "k"}, grid={"k": list(range(20))})
        values, errors, _ = solve(job, ["variance(n(50))", "expect(n(50)^2) - expect(n(50))^2"])
        assert_covers((values, errors), 0.85 - 0.09**2)

    def test_the_time_average_of_a_variable_that_no_path_changes(self):
        events = {"hit": reaction(1e-4, n=1), "other": reaction(20, m=1)}
        job = jumping({"n": 7, "m": 0}, 0.537, events, 256)
        self.assert_covered(job, {"expect(mean(n))": (7 + 0.537e-4 / 2, 0.05)})

    def test_nothing_can_happen(self):
        job = jumping({"n": 0}, 1, {"birth": reaction("n", n=1)})
        self.assert_covered(job, {"expect(n(1))": (0, 0), "expect(count(birth))": (0, 0)})

    def test_a_rare_initial_value(self):
        start, noise = {"n": "U < 1e-7", "x": "Z"}, {"uniform": "U", "normal": "Z"}
        for equations in ["n' = 0", "x' = 0"], ["n' = 0", "x' = -x"]:
            job = jumping(start, [0, 1], {}, 1024, noise, equations=equations)
            _, errors, _ = solve(job, ["expect(n)", "expect(x > 5)"])
            self.assertTrue(np.all(np.array(errors) > 1e-3), errors)


class Hybrid(Statistics):
    """The paths take steps."""

    def test_seasonal_arrivals(self):
        """The number is a Poisson variate."""
        mean = quad(lambda s: 5 * (1 + np.sin(3 * s)) * np.exp(s - 4), 0, 4)
        events = {"arrive": reaction("5*(1 + sin(3*t))", n=1), "leave": reaction("n", n=-1)}
        truths = {"expect(n(4))": (mean, 0.3), "variance(n(4))": (mean, 1)}
        self.assert_covered(jumping({"n": 0, "u": 0}, 4, events, equations="u' = 1"), truths)

    def test_other_things_that_change_between_events(self):
        job = jumping({"n": 0}, 2, {"arrive": reaction(1, n=1)})
        self.assert_covered(job, {"expect(mean(n*t))": (4 / 3, 0.15)})
        punctual = 1 - np.exp(-1) - np.exp(-2)  # arrivals before t = 1 and t = 2
        self.assert_covered(job, {"expect(min(n - t) > -1 + 1e-9)": (punctual, 0.06)})

    def test_a_pulse_in_a_rate(self):
        events = {"arrive": reaction("3000*exp(-((t - 70)/0.001)^2)", n=1)}
        truths = {"expect(n(100))": (3 * np.sqrt(np.pi), 0.8)}
        job = jumping({"n": 0, "u": 0}, 100, events, 1024, equations="u' = 1")
        self.assert_covered(job, truths)

    def test_telegraph_noise(self):
        k, events = np.array([0.5, 4]), {"flip": {"rate": "k", "set": {"s": "-s"}}}
        keys = {"equations": "x' = s - x", "grid": {"k": list(k)}}
        job = jumping({"x": 0, "s": 1}, 30, events, 512, **keys)
        self.assert_covered(job, {"expect(mean(x^2, t > 10))": (1 / (1 + 2 * k), 0.06)})

    def test_a_neuron_with_poisson_input(self):
        """Richardson and Swarbrick (2010), for exponential amplitudes of mean 0.1."""
        interval = quad(lambda s: (1 - 0.1 * s) ** 15 * (np.exp(s) / (1 - 0.1 * s) - 1) / s, 0, 10)
        events = {
            "input": {"rate": 15, "set": {"v": "v - 0.1*log(U)"}},
            "spike": {"when": "v > 1", "set": {"v": 0}},
        }
        job = jumping({"v": 0}, 25, events, 512, {"uniform": "U"}, equations="v' = -v")
        self.assert_covered(job, {"expect(count(spike, t > 5))/20": (1 / interval, 0.06)})

    def test_a_hawkes_process(self):
        """The rate is a variable. Its mean obeys m' = 2 (1 - m) + 1.5 m."""
        job = jumping(
            {"r": 1}, 6, {"quake": reaction("r", r=1.5)}, 2048, equations="r' = 2*(1 - r)"
        )
        self.assert_covered(job, {"expect(count(quake))": (24 + 6 * np.expm1(-3), 4)})

    def test_mertons_option(self):
        n, drift = np.arange(40), -np.expm1(-0.1 + 0.3**2 / 2)
        mean, deviation = np.log(100) + drift - 0.02 - 0.1 * n, np.sqrt(0.04 + 0.09 * n)
        d = (mean - np.log(100)) / deviation
        call = np.exp(mean + deviation**2 / 2) * stats.norm.cdf(d + deviation)
        price = stats.poisson.pmf(n, 1) @ (call - 100 * stats.norm.cdf(d))
        events = {"crash": {"rate": 1, "set": {"S": "S*exp(-0.1 + 0.3*Z)"}}}
        noise, equation = {"ito": "xi", "normal": "Z"}, f"S' = {drift}*S + 0.2*S*xi"
        job = jumping({"S": 100}, 1, events, 16384, noise, equations=equation)
        self.assert_covered(job, {"expect(max(S(1) - 100, 0))": (price, 2)})

    def test_quantum_jumps(self):
        """Resonance fluorescence, against the optical Bloch equations."""
        t, bloch = np.linspace(0, 4, 9), np.array([[-1, 3, 0], [-3, -0.5, 1.5], [0, 0, 0]])
        keys = {
            "equations": ["g' = -1.5*i*u", "u' = -1.5*i*g - u/2"],
            "let": {"p": "abs(u)^2/(abs(g)^2 + abs(u)^2)"},
        }
        events = {"photon": {"rate": "p", "set": {"g": 1, "u": 0}}}
        truths = {"expect(p)": ([linalg.expm(bloch * s)[0, 2] for s in t], 0.07)}
        self.assert_covered(jumping({"g": 1, "u": 0}, list(t), events, **keys), truths)

    def test_a_search_with_resetting(self):
        """Evans and Majumdar (2011)."""
        r, events = np.array([0.5, 2.5]), {"home": {"rate": "r", "set": {"x": 0}}}
        keys = {"equations": "x' = sqrt(2)*xi", "grid": {"r": list(r)}}
        job = jumping({"x": 0}, 200, events, 16384, {"white": "xi"}, **keys)
        self.assert_covered(job, {"expect(first(x > 1))": (np.expm1(np.sqrt(r)) / r, 0.26)})

    def test_a_random_start_and_a_random_parameter(self):
        noise = {"white": "xi", "uniform": "U", "normal": "Z"}
        keys = {"equations": ["x' = -x + s*xi", "y' = -k*y", "k' = 0"], "grid": {"s": [0, 1]}}
        job = jumping({"x": "2*Z", "y": 1, "k": "2*U"}, 1, {}, 16384, noise, **keys)
        truths = {
            "variance(x(1))": (4 * np.exp(-2) - np.array([0, 1]) * np.expm1(-2) / 2, 0.11),
            "expect(y(1))": (-np.expm1(-2) / 2, 0.016),
        }
        self.assert_covered(job, truths)

    def test_a_variate_has_one_value_within_a_reset_and_another_in_the_next(self):
        events = {"kick": {"every": 1, "set": {"x": "x + Z", "y": "y + kick_size"}}}
        keys = {"equations": ["x' = 1", "y' = 1"], "let": {"kick_size": "Z"}}
        job = jumping({"x": "Z", "y": "Z"}, 4.5, events, noise={"normal": "Z"}, **keys)
        self.assert_covered(job, {"variance(x(4.5))": (5, 1)})
        self.assertFalse(solve(job, ["sample(x(4.5) - y(4.5), 64)"])[0][0].any())

    def test_a_sweep_of_the_final_time_from_zero(self):
        keys = {"equations": "x' = -x", "grid": {"T": [0, 1]}}
        job = jumping({"x": "U"}, "T", {}, noise={"uniform": "U"}, **keys)
        self.assert_covered(job, {"expect(x(T))": (np.exp([0, -1]) / 2, 0.03)})
        job = jumping({"n": 1}, "T", {"arrive": reaction(2, n=1)}, grid=keys["grid"])
        self.assert_covered(job, {"expect(n(T))": ([1, 3], [1e-12, 0.2])})

    def test_each_path_tests_its_own_initial_conditions(self):
        events = {"out": {"when": "x > 0.75", "stop": True}}
        job = jumping({"x": "U"}, 1, events, noise={"uniform": "U"}, equations="x' = -x")
        self.assert_covered(job, {"expect(end)": (0.75, 0.04)})


class Paths(Statistics):
    def test_a_path_depends_only_on_the_seed_and_its_number(self):
        def sample(**keys):
            return solve(DECAY | keys, ["sample(n(1), 64)", "expect(n(1))"])[0][0]

        first = sample()
        np.testing.assert_array_equal(first, np.round(first))
        np.testing.assert_array_equal(first, sample(noise={"paths": 64}))
        np.testing.assert_array_equal(first[1:2], sample(grid={"k": [1]}))
        self.assertTrue(np.any(first != sample(noise={"seed": 1})))

    def test_an_invalid_rate_fails_its_point(self):
        for rate in (
            "5*(n - k)",
            "5*(n - k)*(2 + sin(t))",
            "5*(n - k)*(2 + sin(t + n))",
            "50*sqrt(n - k)",
        ):
            job = DECAY | {"events": {"loss": reaction(rate, n=-1)}, "noise": {"paths": 64}}
            (values,), _, said = solve(job, ["expect(n(1))"])
            self.assertEqual(np.isnan(values).tolist(), [True, False, False], rate)
            self.assertIn("negative", said)

    def test_the_limit_of_events(self):
        job = jumping({"n": 20}, list(range(100)), {"loss": reaction("n", n=-1)}, 128)
        self.assertEqual(solve(job | {"max_steps": 20}, ["expect(n)"])[0][0][-1], 0)
        self.assert_fails(job | {"max_steps": 19}, "expect(n)", "more events than max_steps")
        growing = jumping({"n": 1}, 100, {"birth": reaction("n", n=1)}, max_steps=1000)
        self.assert_fails(growing, "expect(n(100))", "more events than max_steps")

    def test_the_limit_can_be_raised(self):
        job = DECAY | {"grid": {"k": [0, 1]}, "max_steps": 2**32 - 1}
        self.assert_covered(job, {"expect(n(1))": (20 * np.exp([0, -1]), 0.3)})
        with self.assertRaisesRegex(ValueError, "1 to 4294967295"):
            solve(job | {"max_steps": 2**32}, ["expect(n(1))"])

    def test_the_rate_of_an_empty_population_is_zero(self):
        chain = Chain(
            (4, 1), lambda s, i: [(3 * s * i / max(s + i, 1), (s - 1, i + 1)), (i, (s, i - 1))]
        )
        truths = {"expect(S(5))": (chain.at(5)[0] @ chain.x[0], 0.4)}
        for rate in "3*S*I/N", "3/N*S*I", "3*S*(1 - S/N)", "S*I*N^-1 + 2*(I/N)*S":
            events = {"infection": reaction(rate, S=-1, I=1), "death": reaction("I", I=-1)}
            job = jumping({"S": 4, "I": 1, "u": 0}, 5, events, 1024, let={"N": "S + I"})
            for equation in "u' = 0", "u' = I - u":
                self.assert_covered(job | {"equations": equation}, truths)

    def test_other_quotients_keep_their_values(self):
        def arrive(rate):
            return jumping({"n": 0}, 1, {"come": reaction(rate, n=1)})

        self.assert_covered(arrive("n/(1 - exp(-n))"), {"expect(n(1) == 0)": (np.exp(-1), 0.05)})
        for rate in "1/n", "sqrt(n - 1)/n", "1 - n/(2*n)":
            self.assert_fails(arrive(rate), "expect(n(1))", "undefined")

    def test_an_endless_cascade(self):
        events = {
            "start": reaction(5, n=1),
            "up": {"when": "n == 1", "set": {"n": 2}},
            "down": {"when": "n == 2", "set": {"n": 1}},
        }
        self.assert_fails(jumping({"n": 0}, 1, events), "expect(n(1))", "infinitely often")


if __name__ == "__main__":
    unittest.main()
