"""The default spline stays near its samples, and keeps its accuracy where they are smooth."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less

KELVIN = np.arange(300, 801, 50.0)


def interpolate(x, values, at, **keys):
    table = {"x": x, "values": values} | keys
    return hs.solve("z' = 0", U=table, start={"z": 0}, s=at, t=1, output={"F": "U(s) + z(1)"})["F"]


def interpolate_plane(x, y, values, u, v, **keys):
    table = {"x": x, "y": y, "values": values} | keys
    job = {"start": {"z": 0}, "t": 1, "output": {"F": "U(u, v) + z(1)"}}
    return hs.solve("z' = 0", U=table, u=u, v=v, **job)["F"]


def subdivide(x, parts):
    """Returns `parts` places within each piece."""
    return (x[:-1, None] + np.diff(x)[:, None] * (np.arange(parts) + 0.5) / parts).ravel()


def assert_between(values, low, high):
    """A piece may pass a sample by a tenth of that sample."""
    assert np.all(values >= low - 0.101 * abs(low)), np.min(values / low)
    assert np.all(values <= high + 0.101 * abs(high)), np.max(values / high)


class OneArgument(unittest.TestCase):
    def test_tables_that_span_decades(self):
        rng = np.random.default_rng(0)
        for _ in range(20):
            x = np.sort(rng.choice(np.arange(250, 1000, 25.0), rng.integers(4, 16), replace=False))
            w = rng.choice([-1, 1]) * np.exp(rng.choice([-1, 1]) * rng.uniform(3e3, 2e4) / x)
            low, high = np.sort([w[:-1], w[1:]], axis=0).repeat(25, axis=1)
            assert_between(interpolate(x, w, subdivide(x, 25)), low, high)

    def test_a_trough_keeps_the_sign(self):
        days, load = np.arange(7.0), [1e7, 1e5, 300, 20, 25, 900, 1e6]
        assert_array_less(15, interpolate(days, load, subdivide(days, 50)))

    def test_a_step_does_not_ring(self):
        x = np.arange(20.0)
        values = interpolate(x, 5.0 + (x > 9), subdivide(x, 10))
        assert_array_equal(values[:90], 5)
        assert_array_equal(values[100:], 6)

    def test_smooth_parts_keep_their_accuracy(self):
        """Steffen's spline misses each by over 1e-4."""
        x, at = np.linspace(0, 20, 401), np.linspace(1, 19, 997)
        noise = 1e-6 * np.random.default_rng(1).normal(size=x.size)
        for name, f, change in (
            ("touches 0", lambda x: np.sin(x + 0.1) ** 2, 0),
            ("long tails", lambda x: np.exp(-((x - 10.12) ** 2)), 0),
            ("noisy tail", lambda x: np.exp(-x) * np.sin(2 * x), noise),
            ("a step at the end", np.sin, x > 19.7),
        ):
            with self.subTest(name):
                assert_array_less(abs(interpolate(x, f(x) + change, at) - f(at)), 1e-5)

    def test_a_rounded_pulse(self):
        x, at = np.linspace(-10, 10, 201), np.linspace(-9, 9, 301)
        values = interpolate(x, np.round(np.cosh(x - 0.03) ** -2, 5), at)
        assert_array_less(abs(values - np.cosh(at - 0.03) ** -2), 1e-4)

    def test_uneven_samples_of_a_smooth_curve_get_the_natural_spline(self):
        x = np.sort(np.random.default_rng(2).uniform(0, 20, 200))
        at = subdivide(x, 3)
        natural = interpolate(x, np.sin(x), at, interpolation="cspline")
        assert_array_equal(interpolate(x, np.sin(x), at), natural)

    def test_the_name_gives_the_default(self):
        w, at = np.exp(-1e4 / KELVIN), subdivide(KELVIN, 3)
        named = interpolate(KELVIN, w, at, interpolation="bounded")
        assert_array_equal(named, interpolate(KELVIN, w, at))

    def test_a_reactant_decays(self):
        w, at = 1e6 * np.exp(-1e4 / KELVIN), np.array([325, 375, 425.0])
        job = {"start": {"c": 1}, "t": 3600, "output": {"F": "-log(c(end))/3600"}}
        assert_between(hs.solve("c' = -K(T)*c", K=(KELVIN, w), T=at, **job)["F"], w[:3], w[1:4])


class TwoArguments(unittest.TestCase):
    def assert_within_cells(self, x, y, w):
        corners = np.array([w[:-1, :-1], w[1:, :-1], w[:-1, 1:], w[1:, 1:]])
        low, high = (np.kron(f(corners, axis=0), np.ones((16, 16))) for f in (np.min, np.max))
        values = interpolate_plane(x, y, w, subdivide(x, 16), subdivide(y, 16))
        self.assertTrue(np.all(values >= low / 2) and np.all(values <= 1.5 * high))

    def test_tables_that_span_decades(self):
        rng = np.random.default_rng(3)
        for _ in range(10):
            y = np.sort(rng.uniform(1, 5, rng.integers(2, 7)))
            energy = rng.uniform(3e3, 2e4) * (1 + rng.uniform(-0.15, 0.3) * y)
            self.assert_within_cells(KELVIN, y, np.exp(-energy / KELVIN[:, None]))

    def test_a_coarse_wave_gets_the_natural_spline(self):
        x = np.linspace(0, 6, 10)
        arguments = x, x, np.sin(x[:, None] + x), subdivide(x, 2), subdivide(x, 2)
        natural = interpolate_plane(*arguments, interpolation="cspline")
        assert_array_equal(interpolate_plane(*arguments), natural)

    def test_a_diagonal_step(self):
        x = np.arange(8.0)
        self.assert_within_cells(x, x, 1.0 * (x[:, None] + 0.7 * x > 6))

    def test_a_product_is_interpolated_as_its_factors(self):
        w, y, at = np.exp(-1e4 / KELVIN), np.arange(1, 5.0), subdivide(KELVIN, 4)
        values = interpolate_plane(KELVIN, y, np.outer(w, y), at, [1.3, 2.5])
        expected = np.outer(interpolate(KELVIN, w, at), [1.3, 2.5])
        assert_array_less(abs(values / expected - 1), 1e-12)

    def test_a_pulse_with_long_tails_keeps_its_accuracy(self):
        """The bilinear interpolant misses it by 1e-2."""

        def pulse(x, y):
            return np.exp(-((x[:, None] - 0.07) ** 2 + y**2 + x[:, None] * y) / 2)

        x, at = np.linspace(-10, 10, 101), np.linspace(-9.9, 9.9, 90)
        values = interpolate_plane(x, x, pulse(x, x), at, at)
        assert_array_less(abs(values - pulse(at, at)), 1e-4)


if __name__ == "__main__":
    unittest.main()
