"""Lyapunov exponents in mixed units, and of systems that have come to rest."""

import unittest

import numpy as np
from numpy.testing import assert_array_equal
from true_values import TrueValues, system

DECAYS = ["x' = s*z - x", "z' = -2*z", "y' = -0.1*y"]
UNITS = np.logspace(-24, 24, 41).tolist()


def decays(end=25, units=UNITS, **keys):
    start = {"x": "s", "z": 1, "y": 1}
    return system(DECAYS, start, end, "lyapunov(t > 10)", grid={"s": units}, **keys)


class Units(TrueValues):
    def test_a_large_variable_hides_no_slower_mode(self):
        self.assert_done(decays(), -0.1, 1e-3)

    def test_a_stop_early_in_the_span(self):
        events = {"halt": {"when": "y < 0.05", "stop": True}}
        self.assert_done(decays(100, events=events), -0.1, 1e-2)

    def test_a_point_does_not_depend_on_its_batch(self):
        for rate in "s*z - x", "s*z(t - 1) - x", "1e6*(s*z - x)":
            keys = {"equations": [f"x' = {rate}", *DECAYS[1:]]}
            wide = self.assert_accurate(decays() | keys, -0.1, 0.01)
            narrow = self.assert_accurate(decays(units=UNITS[::13]) | keys, -0.1, 0.01)
            assert_array_equal(wide["F"][::13], narrow["F"])

    def test_the_lorenz_attractor(self):
        equations = ["x' = 10*(s*y - x)", "y' = x/s*(28 - s*z) - y", "z' = x*y/s^2 - 8/3*z"]
        start = {"x": "s", "y": 1, "z": "20/s"}
        job = system(equations, start, 300, "lyapunov", grid={"s": [1e-12, 1e12]})
        self.assert_done(job, 0.9056, 0.12)

    def test_a_laser_in_si_units(self):
        """In the Lang-Kobayashi equations, a shift of the phase P is neutral."""
        equations = [
            "A' = G*A + k*A(t - d)*cos(P - P(t - d))",
            "P' = 3*G - k*A(t - d)/A*sin(P - P(t - d))",
            "N' = 1.098e33 - N/2.04e-9 - 8.4e-13*(N - 1.4e24)*A^2",
        ]
        let = {"G": "(8.4e-13*(N - 1.4e24) - 1/1.927e-12)/2", "d": 1.5e-9}
        start, grid = {"A": 1.3e10, "P": 0, "N": 1.9e24}, {"k": [5e7, 1e8, 1.5e8, 2e8]}
        job = system(equations, start, 1e-7, "lyapunov(t > 5e-8)", let=let, grid=grid)
        self.assert_accurate(job, 0, 3e7)


class Rest(TrueValues):
    def test_two_locked_phases(self):
        equations, grid = ["x' = 1 + K*sin(y - x)", "y' = 1.2 + K*sin(x - y)"], {"K": [1, 2, 3, 4]}
        for end in 30, 2000, 2e5:
            job = system(equations, {"x": 0, "y": 1}, end, f"lyapunov(t > {end / 2})", grid=grid)
            self.assert_done(job, 0, 1e-3)

    def test_a_chemostat(self):
        """The slowest eigenvalue is that of the total mass."""
        equations = ["S' = D*(1 - S) - S*X/(0.01 + S)", "X' = S*X/(0.01 + S) - D*X"]
        rates = np.linspace(0.05, 0.7, 16)
        job = system(equations, {"S": 1, "X": 0.1}, 100, "lyapunov(t > 50)", grid={"D": rates})
        self.assert_done(job, -rates, 0.02)

    def test_modes_that_the_window_cannot_separate(self):
        grid = {"p": np.geomspace(1e-4, 1, 9)}
        for rate in "-(1 + p)*x", "p*y - x":
            equations = [f"x' = {rate}", "y' = -y"]
            job = system(equations, {"x": 1, "y": 1}, 50, "lyapunov(t > 25)", grid=grid)
            self.assert_done(job, -1, 0.1)


if __name__ == "__main__":
    unittest.main()
