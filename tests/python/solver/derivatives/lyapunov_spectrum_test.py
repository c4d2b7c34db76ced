"""The Lyapunov spectrum, lyapunov[k], with Taylor series and with Runge-Kutta steps."""

import unittest

import hillsweep as hs
import numpy as np
import work
from numpy.testing import assert_allclose, assert_array_equal
from scipy.optimize import brentq
from true_values import assert_covers

METHODS = "taylor", "runge-kutta"
LORENZ = ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"]
ONES = {"x": 1, "y": 1, "z": 1}
BOUNCE = {"hit": {"when": "x < 0", "set": {"x'": "-0.8*x'"}}}


def spectrum(equations, count, start, t, transient, *, others=None, index=None, **keys):
    output = {"F[k]": f"lyapunov[k](t > {transient})"} | (others or {})
    index = {"k": count} | (index or {})
    return {"equations": equations, "start": start, "t": t, "output": output, "index": index} | keys


def follow_impacts(frequency, count):
    """The spectrum of x'' + x = cos(frequency t) with BOUNCE, from its exact flights."""
    amplitude = 1 / (1 - frequency**2)

    def fly(t, start, x, v):
        a = x - amplitude * np.cos(frequency * start)
        b = v + amplitude * frequency * np.sin(frequency * start)
        c, s, phase = np.cos(t - start), np.sin(t - start), frequency * t
        speed = b * c - a * s - amplitude * frequency * np.sin(phase)
        return a * c + b * s + amplitude * np.cos(phase), speed

    state, frame, growth = (0.0, 1.0, 0.0), np.eye(2), np.zeros(2)
    for _ in range(count):
        times = state[0] + np.linspace(1e-9, 8, 1000)
        k = np.argmax(fly(times, *state)[0] < 0)
        t = brentq(lambda t, state=state: fly(t, *state)[0], times[k - 1], times[k])
        speed, c, s = fly(t, *state)[1], np.cos(t - state[0]), np.sin(t - state[0])
        saltation = np.array([[-0.8, 0], [1.8 * np.cos(frequency * t) / speed, -0.8]])
        frame, triangle = np.linalg.qr(saltation @ [[c, s], [-s, c]] @ frame)
        growth += np.log(abs(np.diag(triangle)))
        state = t, 0.0, -0.8 * speed
    return growth / state[0]


class Spectrum(unittest.TestCase):
    def solve_by_each(self, job):
        for method in METHODS:
            chart, done = work.solve_and_count(job | {"solver": method})
            self.assertEqual(list(work.list_finishers(done)), [method])
            yield chart

    def test_the_lorenz_attractor(self):
        for chart in self.solve_by_each(spectrum(LORENZ, 3, ONES, 1000, 50, tolerance=1e-6)):
            assert_covers(chart, [0.9056, 0, -14.5723], 0.05)
            assert_allclose(chart["F"].sum(), -41 / 3, rtol=1e-6)

    def test_hyperchaos(self):
        """The exponents of Rössler's system of 1979 are 0.112, 0.021, 0 and about -25."""
        equations = ["x' = -y - z", "y' = x + y/4 + w", "z' = 3 + x*z", "w' = w/20 - z/2"]
        start, divergence = {"x": -10, "y": -6, "z": 0, "w": 10}, {"D": "mean(0.3 + x, t > 100)"}
        keys = {"tolerance": 1e-7, "error_control": "statistical", "others": divergence}
        for chart in self.solve_by_each(spectrum(equations, 4, start, 3000, 100, **keys)):
            assert_covers(chart, [0.112, 0.021, 0, -25], [0.04, 0.03, 0.02, 10])
            assert_allclose(chart["F"].sum(), chart["D"], rtol=1e-4)

    def test_an_impact_oscillator(self):
        """Each impact contracts areas by the square of the restitution."""
        true, impacts = follow_impacts(2.8, 4000), {"N": "count(hit, t > 100)"}
        keys = {"events": BOUNCE, "error_control": "statistical", "others": impacts}
        job = spectrum("x'' + x = cos(2.8*t)", 2, {"x": 1, "x'": 0}, 4100, 100, **keys)
        for chart in self.solve_by_each(job):
            assert_covers(chart, true, 0.04)
            assert_allclose(chart["F"].sum(), 2 * np.log(0.8) * chart["N"] / 4000, rtol=2e-3)

    def test_a_periodic_impact_oscillator(self):
        job = spectrum("x'' + x = cos(2*t)", 2, {"x": 1, "x'": 0}, 2000, 300, events=BOUNCE)
        for chart in self.solve_by_each(job):
            assert_covers(chart, np.log(0.8) / np.pi, 0.005)

    def test_a_jump_of_the_rates(self):
        """The divergence is -1. The jump of x' lies along y = 0, so it changes no volumes."""
        equations = ["x' = -sign(y) - x", "y' = x + 3*cos(t)"]
        for chart in self.solve_by_each(spectrum(equations, 2, {"x": 1, "y": 1}, 500, 100)):
            assert_allclose(chart["F"].sum(), -1, rtol=1e-5)

    def test_mixed_units(self):
        equations = ["x' = -x + s*y", "y' = -3*y + s*z", "z' = -20*z"]
        job = spectrum(equations, 3, ONES, 50, 15, grid={"s": [1e-12, 1, 1e12]})
        for chart in self.solve_by_each(job):
            assert_covers(chart, [-1, -3, -20], 0.01)

    def test_a_late_change_of_the_order(self):
        equations = ["x' = where(t < 100, -1, -6)*x", "y' = -5*y"]
        for chart in self.solve_by_each(spectrum(equations, 2, {"x": 1, "y": 1}, 120, 105)):
            assert_covers(chart, [-5, -6], 2)
            assert_allclose(chart["F"], [-5, -6], rtol=1e-3)

    def test_a_chain_with_more_tangents_than_a_block(self):
        equations = "x[j]' = x[(j + 1) % 12] + x[(j - 1) % 12] - (3 + j)*x[j]"
        neighbours = np.roll(np.eye(12), 1, axis=0)
        true = np.linalg.eigvalsh(neighbours + neighbours.T - np.diag(3 + np.arange(12)))[::-1]
        for count in 7, 12:
            job = spectrum(equations, count, {"x": 1}, 100, 50, index={"j": 12})
            for chart in self.solve_by_each(job):
                assert_covers(chart, true[:count], 0.01)

    def test_a_stiff_system_keeps_implicit_steps_for_its_slow_exponents(self):
        equations = ["x' = y - x", "y' = z + z^2 - 3*y", "z' = -1e6*(z - sin(t))"]
        chart, done = work.solve_and_count(spectrum(equations, 2, ONES, 60, 20))
        assert_covers(chart, [-1, -3], 1e-3)
        self.assertLess(done["taylor"].steps, 2000)

    def test_a_locked_oscillator_skips_its_cycles(self):
        for damping, true in (0.3, [-0.15, -0.15]), (3, None):
            force = f"x'' + {damping}*x' + x + x^3 = cos(t)"
            chart, done = work.solve_and_count(spectrum(force, 2, {"x": 1, "x'": 0}, 1e6, 100))
            self.assertLess(done["taylor"].steps, 10_000)
            assert_allclose(chart["F"].sum(), -damping, rtol=1e-5)
            short = hs.solve(spectrum(force, 2, {"x": 1, "x'": 0}, 190, 50))
            assert_covers(chart, true or short["F"], 0.01, slack=0 if true else short.error["F"])

    def test_a_lost_dimension_has_minus_infinity(self):
        sliding = spectrum(
            ["x' = sin(y)/2 - sign(x)", "y' = 1 + x - 2*y"], 2, {"x": 1, "y": 1}, 50, 9
        )
        events = {"fire": {"when": "x > 1", "set": {"x": 0, "y": "x^2"}}}
        reset = spectrum(
            ["x' = 2 - x*y", "y' = sin(x) - y"], 2, {"x": 0, "y": 1}, 99, 9, events=events
        )
        for job, largest in (sliding, -2), (reset, 0):
            with self.assertWarns(hs.PointsWarning):
                chart = hs.solve(job)
            assert_covers((chart["F"][0], chart.error["F"][0]), largest, 0.05)
            self.assertEqual(chart["F"][1], -np.inf)

    def test_a_stop_and_a_derivative_beside_the_spectrum(self):
        keys = {"events": {"halt": {"when": "x < 1e-9", "stop": True}}, "let": {"c": 1}}
        job = spectrum(["x' = y - c*x", "y' = -4*y"], 2, {"x": 1, "y": 1}, 40, 8, **keys)
        for others in {}, {"G": "diff(x(1), c)"}:
            assert_covers(hs.solve(job | {"output": job["output"] | others}), [-1, -4], 0.01)

    def test_a_point_does_not_depend_on_its_batch(self):
        frequencies = np.linspace(2.79, 2.81, 37)
        for method in METHODS:
            job = spectrum("x'' + x = cos(w*t)", 2, {"x": 1, "x'": 0}, 99, 9, events=BOUNCE)
            wide, narrow = (
                hs.solve(job, w=w, solver=method) for w in (frequencies, frequencies[::9])
            )
            assert_array_equal(wide["F"][::9], narrow["F"])
            assert_array_equal(wide.error["F"][::9], narrow.error["F"])

    def test_spellings(self):
        output = {"a": "lyapunov", "b": "lyapunov[0]", "c": "lyapunov[2]", "d": "lyapunov[-1]"}
        chart = hs.solve(LORENZ, start=ONES, t=50, output=output)
        self.assertEqual((chart["a"], chart["c"]), (chart["b"], chart["d"]))

    def test_refusals(self):
        for equation, output, keys, text in [
            ("x' = -x", "lyapunov[1]", {}, "below 1, the number of Lyapunov exponents"),
            ("x' = -x", "lyapunov(t > 1)[0]", {}, "precedes its window"),
            ("x' = -x(t - 1)", "lyapunov[1]", {}, "with delays, only the largest"),
            ("x' = xi - x", "lyapunov[0]", {"noise": "xi"}, "noise"),
            ("x[j]' = -x[j]", "lyapunov[-1]", {"index": {"j": 300}}, "too many"),
        ]:
            with self.subTest(text), self.assertRaisesRegex(hs.JobError, text):
                hs.solve(equation, start={"x": 1}, t=9, output=output, **keys)


if __name__ == "__main__":
    unittest.main()
