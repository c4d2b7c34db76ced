"""The gallery's Python scripts run without a warning, draw labelled figures, and agree with closed
forms or with SciPy."""

import contextlib
import io
import runpy
import tempfile
import unittest
import warnings
from pathlib import Path
from types import SimpleNamespace

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np
from repository import ROOT
from scipy import integrate, optimize, special, stats

SCRIPTS = ROOT / "client/examples/python"


def solve_with_scipy(rates, end, start, method="DOP853", **options):
    return integrate.solve_ivp(rates, (0, end), start, method, rtol=1e-11, atol=1e-15, **options)


class Scripts(unittest.TestCase):
    def run_script(self, name):
        """Returns the script's variables."""
        plt.switch_backend("agg")
        self.addCleanup(plt.close, "all")
        with (
            tempfile.TemporaryDirectory() as folder,
            contextlib.chdir(folder),
            contextlib.redirect_stdout(io.StringIO()),
            warnings.catch_warnings(),
        ):
            for category in hs.JobWarning, hs.PointsWarning:
                warnings.simplefilter("error", category)
            variables = runpy.run_path(str(SCRIPTS / f"{name}.py"))
            self.assertTrue(Path(f"{name}.png").exists())
        self.assertTrue(any(ax.get_xlabel() for ax in plt.gcf().axes))
        self.assertTrue(all(ax.get_ylabel() for ax in plt.gcf().axes))
        return SimpleNamespace(**variables)

    def assert_near(self, found, expected, distance):
        self.assertTrue(np.isfinite(distance).all())
        self.assertLessEqual(np.max(abs(found - expected) - distance), 0)

    def test_every_script_is_shown_and_tested(self):
        page = (SCRIPTS.parent / "README.md").read_text("utf-8")
        for script in SCRIPTS.glob("*.py"):
            self.assertIn(f"(python/{script.stem}.png)", page)
            self.assertTrue(hasattr(self, f"test_{script.stem}"), script)

    def test_hot_plate(self):
        """At t = 2, the plate has reached its steady state, unless it is close to ignition."""
        script = self.run_script("hot_plate")
        final, error = script.chart["final"][3], script.chart.error["final"][3]
        steady = optimize.newton_krylov(lambda y: script.heat(0, y, script.heatings[3]), 0 * final)
        self.assert_near(final, steady, error + 1e-6)

    def test_two_stage(self):
        def rates(t, u):
            return [u[1], -(1 + 0.3 * np.cos(1.7 * t)) * u[0], u[3], -(1 + u[0]) * u[2]]

        expected = 1 + solve_with_scipy(rates, 7.85, [1, 0, 1, 0]).y[2, -1]
        self.assert_near(self.run_script("two_stage").value, expected, 1e-9)

    def test_chemostat(self):
        """Below the washout, the growth rate settles at the dilution rate."""
        s = self.run_script("chemostat")
        dilution = s.dilutions[s.dilutions < 0.39]
        expected = 0.4 * dilution * np.subtract.outer(s.feeds, dilution / (0.5 - dilution))
        self.assert_near(s.chart["production"][:, : dilution.size], expected, 1e-5)

    def test_cohort(self):
        """Each tablet contributes a Bateman function."""
        s = self.run_script("cohort")
        ka, volume = s.patients["ka"], s.patients["V"]
        ke, ages = s.patients["CL"] / volume, 12 * np.arange(1, 15)[:, None]
        per_mg = ka / (ka - ke) / volume * (np.exp(-ke * ages) - np.exp(-ka * ages)).sum(axis=0)
        errors = s.chart.error["trough"] + 1e-12
        self.assert_near(s.chart["trough"], np.outer(per_mg, s.doses), errors)

    def test_enzyme_fit(self):
        def substrate(t, v, k):
            return k * special.lambertw(10 / k * np.exp((10 - v * t) / k)).real

        s = self.run_script("enzyme_fit")
        best, covariance = optimize.curve_fit(substrate, s.times, s.measured, [1, 5])
        self.assert_near(s.best, best, 1e-4)
        self.assert_near(s.margin, stats.t.ppf(0.975, 13) * covariance.diagonal() ** 0.5, 1e-3)

    def test_stiff_reactions(self):
        def rates(t, y):
            first, second = 0.04 * y[0] - 1e4 * y[1] * y[2], 3e7 * y[1] ** 2
            return [-first, first - second, second]

        solution = solve_with_scipy(rates, 300, [1, 0, 0], "LSODA", events=lambda t, y: y[0] - 0.5)
        s = self.run_script("stiff_reactions")
        self.assert_near(s.value, solution.t_events[0][0], s.error + 1e-6)

    def test_noisy_neuron(self):
        """Siegert's formula gives the mean interval between spikes."""

        def interval(sigma, current):
            limits = (current - 1) / sigma, current / sigma
            return np.sqrt(np.pi) * integrate.quad(special.erfcx, *limits)[0]

        s = self.run_script("noisy_neuron")
        expected = [[1 / interval(sigma, i) for i in s.currents] for sigma in s.strengths]
        self.assert_near(s.rates, expected, s.errors)
        self.assertLess(s.errors.max(), 0.15)

    def test_escape(self):
        s = self.run_script("escape")
        self.assert_near(s.means, s.exact, s.errors)

    def test_towns(self):
        roads = np.array([[0, 1, 0.5, 0], [1, 0, 0.2, 0], [0.5, 0.2, 0, 0.1], [0, 0, 0.1, 0]])

        def rates(t, y):
            infections = y[:4] * (0.3 * y[4:] + 0.1 * roads @ y[4:])
            return [*-infections, *infections - 0.2 * y[4:]]

        first = np.array([10 / 52000, 0, 0, 0])
        spared = solve_with_scipy(rates, 200, [*1 - first, *first]).y[:4, -1]
        expected = (1 - spared) @ [52000, 18000, 31000, 4000]
        self.assert_near(self.run_script("towns").chart["total"][1], expected, 1e-3)

    def test_bifurcation(self):
        """At c = 3.5, the orbit has two different maxima."""

        def rates(t, u):
            return [-u[1] - u[2], u[0] + 0.2 * u[1], 0.2 + u[2] * (u[0] - 3.5)]

        extrema = solve_with_scipy(rates, 300, [1, 1, 0], events=lambda t, u: u[1] + u[2])
        expected = np.sort(extrema.y_events[0][-4:, 0])[2:]
        s = self.run_script("bifurcation")
        self.assert_near(np.sort(s.chart["maxima"][200, -2:]), expected, 1e-4)

    def test_basins(self):
        magnets = np.exp(2j * np.pi * np.arange(3) / 3)

        def rates(t, u):
            pull = (magnets - u[0]) / (abs(magnets - u[0]) ** 2 + 0.09) ** 1.5
            return [u[1], pull.sum() - 0.5 * u[0] - 0.3 * u[1]]

        s = self.run_script("basins")
        for i, j in (10, 30), (130, 100), (70, 130):
            start = s.chart.axes["x0"][i] + 1j * s.chart.axes["y0"][j]
            end = solve_with_scipy(rates, 25, [start, 0]).y[0, -1]
            self.assertEqual(s.chart["magnet"][i, j], abs(magnets - end).argmin())
        self.assert_near(s.fractions[1], s.fractions[2], 1e-3)  # by symmetry

    def test_tongues(self):
        """The free oscillation has a frequency of 0.38, and locks near its multiples."""
        chart = self.run_script("tongues").chart
        for multiple in 1, 2, 3:
            i = abs(chart.axes["w"] - 0.38 * multiple).argmin()
            self.assertEqual(chart["periods"][i, 10], multiple)

    def test_lyapunov_spectrum(self):
        """Uncoupled oscillators are both chaotic. Strongly coupled ones keep one positive exponent
        and one zero."""
        s = self.run_script("lyapunov_spectrum")
        signs = np.sign(s.exponents) * (abs(s.exponents) > 2 * s.errors)
        self.assertEqual(signs[:, 0].tolist(), [1, 1, 0, 0])
        self.assertEqual(signs[:, -1].tolist(), [1, 0, -1, -1])

    def test_inverted_pendulum(self):
        """The stable region lies between Mathieu's characteristic curves a0 and b1."""
        s = self.run_script("inverted_pendulum")
        a, q = -s.g / s.length / (np.pi * s.frequencies[:, None]) ** 2, 2 * s.amplitudes / s.length
        margin = np.minimum(a - special.mathieu_a(0, q), special.mathieu_b(1, q) - a)
        is_clear = abs(margin) > 1e-5
        self.assert_near(s.chart["stable"][is_clear], np.sign(margin[is_clear]), 0)

    def test_qubit(self):
        """The formula of Demkov and Kunike holds for a pulse whose tails are not cut off."""
        s = self.run_script("qubit")
        chirp, area, detuning = np.pi * np.array(
            np.meshgrid([0, 3], s.areas, s.detunings, indexing="ij")
        )
        numerator = np.cosh(chirp) - np.cos(np.emath.sqrt(area**2 - chirp**2)).real
        self.assert_near(s.chart["P"], numerator / (np.cosh(chirp) + np.cosh(detuning)), 2e-5)

    def test_delayed_growth(self):
        s = self.run_script("delayed_growth")
        self.assert_near(s.onset["tau"], np.pi / 2, s.onset.error["tau"])
        swing = s.cycles["high"] - s.cycles["low"]
        self.assertEqual(list(swing > 0.1), list(s.delays > np.pi / 2))


if __name__ == "__main__":
    unittest.main()
