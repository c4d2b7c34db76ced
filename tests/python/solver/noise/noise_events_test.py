"""Thresholds, events and extrema of noisy paths. NOISE_SEEDS repeats each job."""

import unittest

import numpy as np
from noisy_jobs import SPIKE, Statistics, escape_time, noisy, quad, solve, spike_interval
from scipy import special, stats


def stop(**conditions):
    return {name: {"when": text, "stop": True} for name, text in conditions.items()}


def exponential_interval():
    """Pontryagin's mean time from -5 to 12 for v' = 2 - v + exp(v) + sqrt(2) xi. The rest of a
    spike takes 6e-6."""

    def slowness(v):
        def weight(u):
            return np.exp((v - 2) * u - u * u / 2 + np.exp(v) * np.expm1(-u))

        return quad(weight, 0, 40 / (1 + np.exp(v)))

    return quad(slowness, -5, 12)


class Passages(Statistics):
    def test_the_time_of_a_passage_within_a_step(self):
        """Nearly all paths cross in the first step, at times that have Levy's distribution."""
        job = noisy("x' = 1 + xi", {"x": 0}, 100)
        times = solve(job, ["sample(first(x > 1e-4), 4096)", "expect(x(100))"])[0][0]
        self.assertGreater(stats.kstest(times, stats.levy(scale=1e-8).cdf).pvalue, 1e-4)

    def test_first_passage_with_drift(self):
        job = noisy("x' = 1 + s*xi", {"x": 0}, 200, 16384, grid={"s": [0.01, 1]})
        truths = {
            "expect(first(x > 1.3))": (1.3, [1e-3, 0.12]),
            "variance(first(x > 1.3))": ([1.3e-4, 1.3], [2e-5, 0.6]),
        }
        self.assert_covered(job, truths)

    def test_kramers_escape(self):
        truth = escape_time(0.15, 0)
        for t in 1e4, 1e9:
            job = noisy("x' = x - x^3 + sqrt(0.3)*xi", {"x": -1}, t, events=stop(escape="x > 0"))
            self.assert_covered(job, {"expect(end)": (truth, 0.2 * truth)})

    def test_a_path_keeps_its_state_when_it_changes_lanes(self):
        job = noisy(["x' = 1 + xi", "c' = cos(t)"], {"x": 0, "c": 0}, 100, events=stop(far="x > 2"))
        outputs = ["end", "c(end)", "mean(t)", "first(x > 1)"]
        end, c, mean, half = solve(job, [f"sample({x}, 4096)" for x in outputs])[0]
        np.testing.assert_allclose(c, np.sin(end), atol=0.01)
        np.testing.assert_allclose(mean, end / 2, atol=0.02)
        self.assertTrue(np.all(half <= end))
        self.assertGreater(stats.kstest(end, stats.invgauss(0.5, scale=4).cdf).pvalue, 1e-4)

    def test_two_barriers(self):
        truths = {
            "expect(x(end) >= 1)": (special.expit(1), 0.04),
            "expect(end)": (2 * np.tanh(0.5), 0.07),
        }
        for events in stop(yes="x > 1", no="x < -1"), stop(a="x > 1 or x < -1"), stop(a="x^2 > 1"):
            with self.subTest(events):
                self.assert_covered(
                    noisy("x' = 0.5 + xi", {"x": 0}, 100, 16384, events=events), truths
                )

    def test_exit_from_a_disc_and_entry_into_a_narrow_band(self):
        job = noisy(["x' = a", "y' = b"], {"x": 0, "y": 0}, 50, white=["a", "b"])
        self.assert_covered(job, {"expect(first(hypot(x, y) > 1))": (0.5, 0.06)})
        job = noisy("x' = 1 + 0.01*xi", {"x": 0}, 10, 256)
        for condition in "4.99 < x < 5.01", "abs(x - 5) < 0.01":
            self.assert_covered(job, {f"expect(first({condition}))": (4.99, 0.02)})

    def test_a_condition_with_a_time(self):
        truth = 1 + 1 / np.sqrt(2 * np.pi)
        job = noisy("x' = 1 + xi", {"x": 0}, 100, 16384)
        for text in "first(x > 1 and t > 1)", "first(x > 1, t > 1)":
            self.assert_covered(job, {f"expect({text})": (truth, 0.08)})

    def test_extrema(self):
        job = noisy("x' = xi", {"x": 0}, 1, 65536)
        hit = special.erfc(0.5**0.5)
        self.assert_covered(
            job, {"expect(max(x))": (np.sqrt(2 / np.pi), 0.03), "expect(min(x) < -1)": (hit, 0.02)}
        )
        truth = quad(lambda a: special.erfc(a / 2**0.5), 0, 1)
        truths = {"expect(max(x))": (truth, 0.02), "expect(max(x) >= 1)": (hit, 0.02)}
        self.assert_covered(job | {"events": stop(top="x > 1")}, truths)

    def test_a_time_that_some_paths_lack(self):
        values, errors, said = solve(noisy("x' = xi", {"x": 0}, 1), ["expect(first(x > 1))"])
        self.assertTrue(np.isnan(values[0]))
        self.assertEqual(errors, [0])
        self.assertIn("some path lacks", said)

    def test_a_stop_at_the_start(self):
        job = noisy("x' = xi", {"x": "a"}, 1, events=stop(top="x > 1"), grid={"a": [1, 2]})
        job["events"]["top"]["at_start"] = "stop"
        self.assert_covered(job, {"expect(end)": (0, 1e-9), "expect(max(x))": ([1, 2], 1e-5)})


class Resets(Statistics):
    def test_integrate_and_fire(self):
        rate = [1 / spike_interval(m, 0.5) for m in (0.6, 1.5)]
        job = noisy("v' = m - v + 0.5*xi", {"v": 0}, 60, 2048, grid={"m": [0.6, 1.5]}, events=SPIKE)
        self.assert_covered(
            job, {"expect(count(spike, t > 10))/50": (rate, 0.02), "expect(max(v))": (1, 0.01)}
        )

    def test_spellings_of_the_exponential_neuron(self):
        truths = {"expect(first(spike))": (exponential_interval(), 0.4)}
        for term, when in (
            ("e^v", "v > 20"),
            ("2^(v/log(2))", "20 <= v"),
            ("exp(v/2)^2", "v/10 > 2"),
            ("1/exp(-v)", "abs(v) > 20"),
            ("1 + expm1(v)", "v > 20 and flag == 0"),
            ("exp(v)", "t > 99 or exp(v) > 1e9"),
        ):
            with self.subTest(term=term, when=when):
                equations = [f"v' = 2 - v + {term} + sqrt(2)*xi", "flag' = 0"]
                spike = {"spike": {"when": when, "set": {"v": -5}}}
                job = noisy(equations, {"v": -5, "flag": 0}, 30, 256, events=spike)
                self.assert_covered(job, truths)
        mirrored = "u' = -2 - u - exp(-u) + sqrt(2)*xi"
        self.assert_covered(
            noisy(mirrored, {"u": 5}, 30, 256, events=stop(spike="u < -20")), truths
        )

    def test_more_events_than_steps(self):
        """A perfect integrator drives a synapse. Its spike times are inverse Gaussian variates."""
        n, root = np.arange(1, 320), np.sqrt(100**2 - 2 * 0.3**2)
        truth = 0.02 * sum(
            np.exp(n * (100 - x) / 0.09 - 3 + special.log_ndtr((3 * x - n) / (0.3 * 3**0.5))).sum()
            for x in (root, -root)
        )
        events = {"spike": {"when": "v > 1", "set": {"v": 0, "x": "x + 0.02"}}}
        job = noisy(["v' = 100 + 0.3*xi", "x' = -x"], {"v": 0, "x": 0}, 3, 1024, events=events)
        self.assert_covered(job, {"expect(x(3))": (truth, 0.01)})

    def test_exponential_integrate_and_fire(self):
        interval = exponential_interval()
        spike = {"spike": {"when": "v > top", "set": {"v": -5, "r": "t + pause"}}}
        rate = "2 - v + a*exp(v) + sqrt(2)*xi"
        for right_side, pause in (rate, 0), (f"where(t > r, {rate}, 0)", 0.5):
            keys = {"events": spike, "let": {"pause": pause}, "grid": {"a": [1], "top": [12, 50]}}
            job = noisy([f"v' = {right_side}", "r' = 0"], {"v": -5, "r": -1}, 20, 256, **keys)
            truths = {
                "expect(first(spike))": (interval, 0.4),
                "expect(max(v))/top": (1, 0.06),
                "expect(count(spike, t > 8))": (12 / (interval + pause), 0.8),
            }
            for output, truth in truths.items():  # so that no other output shortens the steps
                self.assert_covered(job, {output: truth})

    def test_refractory_period(self):
        events = {"spike": {"when": "v > 1", "set": {"v": 0, "free": "t + 0.3"}}}
        equations = ["v' = (t > free)*(1.2 - v + 0.5*xi)", "free' = 0"]
        job = noisy(equations, {"v": 0, "free": -1}, 40, 1024, events=events)
        rate = 1 / (0.3 + spike_interval(1.2, 0.5))
        self.assert_covered(job, {"expect(count(spike, t > 10))/30": (rate, 0.03)})

    def test_transitions_are_counted_with_a_flag(self):
        events = {
            "up": {"when": "x > 1 and side == 0", "set": {"side": 1}},
            "down": {"when": "x < -1 and side == 1", "set": {"side": 0}},
        }
        job = noisy(
            ["x' = x - x^3 + xi", "side' = 0"], {"x": -1, "side": 0}, 120, 1024, events=events
        )
        self.assert_covered(job, {"expect(count(up, t > 20))": (50 / escape_time(0.5, 1), 0.6)})

    def test_many_neurons_fire_in_one_step(self):
        events = {"spike[j]": {"when": "v[j] > 1", "set": {"v[j]": 0}}}
        keys = {"white": "xi[j]", "index": {"j": 20}, "events": events}
        job = noisy("v[j]' = 1.2 - v[j] + 0.5*xi[j]", {"v": 0}, 15, 256, **keys)
        rate = 1 / spike_interval(1.2, 0.5)
        self.assert_covered(job, {"expect(sum(count(spike[j], t > 5), j))/200": (rate, 0.03)})

    def test_a_reset_triggers_another_event(self):
        events = {
            "third": {"when": "n >= 3", "stop": True},
            "spike": {"when": "v > 1", "set": {"v": 0, "n": "n + 1"}},
        }
        job = noisy(["v' = 1 + xi", "n' = 0"], {"v": 0, "n": 0}, 200, events=events)
        truths = {
            "expect(end)": (3, 0.3),
            "sample(v(end))": (0, 0),
            "sample(end - last(spike))": (0, 0),
        }
        self.assert_covered(job, truths)

    def test_rices_rate_of_crossings(self):
        job = noisy(
            "x'' + x' + x = sqrt(2)*xi",
            {"x": 0, "x'": 0},
            60,
            1024,
            events={"up": {"when": "x > 1"}},
        )
        self.assert_covered(job, {"expect(count(up, t > 10))": (25 / np.pi * np.exp(-0.5), 0.6)})

    def test_no_particle_passes_an_elastic_wall(self):
        """Its height has Boltzmann's distribution."""
        events = {"impact": {"when": "x < 0", "set": {"x'": "-x'"}}}
        job = noisy("x'' + x' + 1 = xi", {"x": 0.5, "x'": 0}, 60, 1024, events=events)
        self.assert_covered(job, {"expect(mean(x, t > 15))": (0.5, 0.05)})

    def test_an_event_that_would_never_end(self):
        for reset in {}, {"set": {"x": "2 - x"}}, {"set": {"x": 1}}:
            job = noisy("x' = xi", {"x": 0}, 1, events={"wall": {"when": "x > 1", **reset}})
            self.assert_fails(job, "expect(count(wall))", "infinitely often")

    def test_a_phase_that_is_wrapped_onto_a_threshold(self):
        events = {
            "up": {"when": "x > pi", "set": {"x": "x - 2*pi"}},
            "down": {"when": "x < -pi", "set": {"x": "x + 2*pi"}},
        }
        job = noisy("x' = 5 + xi", {"x": 0}, 1, events=events, max_steps=2000)
        self.assert_fails(job, "expect(count(up))", "with mod in the output")


def wall(when, **resets):
    return {"when": when, "set": resets}


class Walls(Statistics):
    def test_sedimentation(self):
        """The height has an exponential distribution."""
        for floor in wall("x < 0", x="-x"), wall("0 >= 2*x", x="abs(x)"):
            job = noisy("x' = -1 + sqrt(2)*xi", {"x": 1}, 40, 1024, events={"floor": floor})
            truths = {"expect(mean(sqrt(x), t > 20))": (np.sqrt(np.pi) / 2, 0.1)}
            self.assert_covered(job, truths | {"expect(mean(x, t > 20))": (1, 0.2)})

    def test_a_box_of_swept_length(self):
        events = {"floor": wall("x < 0", x="-x"), "ceiling": wall("x > L", x="2*L - x")}
        length = np.array([0.5, 2])
        job = noisy("x' = xi", {"x": 0}, 10, events=events, grid={"L": list(length)})
        truths = {"variance(x(10))": (length**2 / 12, 0.05), "expect(max(x) <= L)": (1, 0.01)}
        self.assert_covered(job, truths)

    def test_passages_beside_a_wall_and_onto_it(self):
        job = noisy("x' = xi", {"x": 0.5}, 100, events={"floor": wall("x < 0", x="-x")})
        self.assert_covered(job, {"expect(first(x > 1))": (0.75, 0.15)})
        truth = stats.levy.ppf(0.5, scale=0.25)
        self.assert_covered(job, {"quantile(first(x < 0), 0.5)": (truth, 0.15)})

    def test_a_disc_and_two_hard_particles(self):
        rim = wall("hypot(x, y) > 1", x="x*(2/hypot(x, y) - 1)", y="y*(2/hypot(x, y) - 1)")
        job = noisy(["x' = u", "y' = v"], {"x": 0.1, "y": 0.1}, 3, white=["u", "v"])
        self.assert_covered(
            job | {"events": {"rim": rim}}, {"expect(x(3)^2 + y(3)^2)": (0.5, 0.05)}
        )
        truths = {"expect(x(3) - y(3))": (np.sqrt(12 / np.pi), 0.25)}
        self.assert_covered(job | {"events": {"hit": wall("x < y", x="y", y="x")}}, truths)

    def test_discs_of_any_size_and_spelling(self):
        for radius, centre, when in (
            (1e-6, 0, "r > L"),
            (1, 0, "x^2 + y^2 > L^2"),
            (1e-3, 5, "(r/L)^2 > 1"),
        ):
            rim = wall(when, x="c + (x - c)*(2*L - r)/r", y="y*(2*L - r)/r")
            let = {"L": radius, "c": centre, "r": "sqrt((x - c)^2 + y^2)"}
            job = noisy(["x' = L*u", "y' = L*v"], {"x": "c", "y": "L/2"}, 2, 1024, white=["u", "v"])
            job |= {"let": let, "events": {"rim": rim}}
            self.assert_covered(job, {"expect((r(2)/L)^2)": (0.5, 0.2)})

    def test_what_is_no_wall(self):
        job = noisy(["x' = xi", "n' = 0"], {"x": 0.1, "n": 0}, 1)
        for event in (
            wall("x < 0", x="-x/2"),
            wall("x^2 > 1", x="sign(x)"),
            wall("x < 0", x="-x", n="n + 1"),
        ):
            self.assert_fails(job | {"events": {"e": event}}, "expect(x(1))", "infinitely often")
        self.assert_fails(job | {"events": {"e": wall("x > 0", x="-x")}}, "expect(x(1))", "beyond")


class Schedules(Statistics):
    def test_doses_and_a_pulse(self):
        truth = (
            np.exp(-0.3 * np.array([6, 4.5, 3, 1.5])).sum()
            + np.exp(-0.3 * 3.7) * np.expm1(3e-4) / 3e-4
        )
        events = {"dose": {"every": 1.5, "from": 0, "set": {"c": "c + 1"}}}
        job = noisy("c' = -0.3*c + 1000*(2.3 < t < 2.301) + 0.1*xi", {"c": 0}, 6, events=events)
        self.assert_covered(job, {"expect(c(6))": (truth, 0.02)})

    def test_an_instant_has_the_same_order_as_without_noise(self):
        outputs = ["c(0)", "c(0.3)", "c(1)", "c(1.25)", "count(d)", "count(d, t > 0)", "last(d)"]
        outputs += ["count(d, 0.3 <= t < 0.6)", "count(d, 0.3 < t <= 0.7)", "c(last(d))", "end"]
        outputs += ["min(c)", "min(c, t > 0)", "max(c, t < 0.3)", "mean(c)", "first(c > 1.5)"]
        for timing in [
            {"every": 0.1, "from": 0},
            {"every": 0.1, "count": 7},
            {"every": 0.01},
            {"at": [-1, 0.3, 0.3, 0.7, 1], "earlier": "skip"},
            {"when": "t > 0"},
            {"when": "sin(40*t) > 0.9999"},
        ]:
            with self.subTest(timing):
                events = {"d": {**timing, "set": {"c": "c + where(t == 0, 2, 1)"}}}
                if "when" in timing:
                    events["d"]["set"] = {"c": "c + 2"}
                job = noisy("c' = -c + 1e-9*xi", {"c": 1}, 1, 64, events=events)
                plain = {"equations": "c' = -c", "start": {"c": 1}, "t": 1, "events": events}
                pairs = zip(outputs, solve(plain, outputs)[0], strict=True)
                self.assert_covered(job, {f"sample({x})": (truth, 1e-3) for x, truth in pairs})


if __name__ == "__main__":
    unittest.main()
