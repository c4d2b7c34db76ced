"""Stated errors near singularities that are too weak to limit a Taylor step.

The terms of such a series decrease slowly, and an estimate of their sum may vanish by chance. Each
test therefore sweeps the strength of the singularity and its position in the last step.
"""

import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np

WIDE = np.longdouble
WEAK = np.sort(np.geomspace(1e-6, 4, 150) * (-1) ** np.arange(150))
STRONG = np.linspace(-16, 16, 200)
ENDS = np.linspace(0.05, 1.6, 300)


def mesh(first, second):
    return first.astype(WIDE)[:, None], second.astype(WIDE)


class WeakSingularities(unittest.TestCase):
    def check(self, exact, *equations, solve=all_methods.solve, **job):
        for tolerance in 1e-2, 1e-6:
            with self.subTest(tolerance=tolerance), warnings.catch_warnings():
                warnings.simplefilter("ignore", hs.PointsWarning)
                chart = solve(*equations, tolerance=tolerance, **job)
                self.assertTrue(np.isfinite(chart.error["F"]).all())
                true_error = abs(chart["F"] - exact) - 4 * np.finfo(WIDE).eps * abs(exact)
                self.assertLessEqual((true_error / chart.error["F"]).max(), 0.9)

    def test_last_step(self):
        k, t = mesh(STRONG, ENDS)
        for s in 4, 40:
            exact = 1 / (1 - k / 64 / s * (np.arctan(s * (t - 1)) + np.arctan(WIDE(s))))
            equation = f"x' = k/64*x^2/(1 + ({s}*(t - 1))^2)"
            job = {"start": {"x": 1}, "t": "T", "output": {"F": "x(T)"}}
            self.check(exact, equation, k=STRONG, T=ENDS, **job)

    def test_errors_that_decay_beside_a_smooth_solution(self):
        rates, times = np.arange(-256, 0) / 16, np.arange(33) / 16
        equation = "x' = -t/2/(1 + t^2/4)^2 + k/(1 + 64*(t - 1.25)^2)*(x - 1/(1 + t^2/4))"
        exact = 1 / (1 + times.astype(WIDE) ** 2 / 4)
        self.check(exact, equation, start={"x": 1}, t=times, k=rates, output={"F": "x"})

    def test_mean_of_a_function(self):
        ends = np.linspace(0.05, 1.6, 200)
        k, t = mesh(WEAK, ends)
        exact = 1 + t / 2 + k / 2 / t * np.log(np.cosh(2 * (t - 1)) / np.cosh(WIDE(2)))
        output = {"F": "mean(1 + x + k*tanh(2*(x - 1)))"}
        self.check(exact, "x' = 1", start={"x": 0}, t="T", k=WEAK, T=ends, output=output)

    def test_state_at_an_event(self):
        k, t = mesh(WEAK, ENDS)
        self.check(
            1 + t + k / 64 * np.arctan(40 * (t - 1)),
            ["x' = 1 + k/64*40/(1 + 1600*(t - 1)^2)", "y' = 1"],
            start={"x": "1 - k/64*atan(40)", "y": 0},
            t=3,
            events={"late": {"when": "y > T", "stop": True}},
            k=WEAK,
            T=ENDS,
            output={"F": "x(end)"},
        )

    def test_time_of_an_event(self):
        self.check(
            WIDE(1),
            "x' = 1",
            start={"x": 0},
            t=2,
            events={"past": {"when": "x + k*atan(x - c) > 1 + k*atan(1 - c)", "stop": True}},
            k=WEAK / 64,
            c=ENDS + 0.5,
            output={"F": "end"},
        )

    def test_second_order_method(self):
        places = np.linspace(0.3, 2.5, 200)
        k, c = mesh(WEAK, places)
        self.check(
            2 + k * np.arctan(12 * (1 - c)),
            equations="z'' + sin(z) + k*3456*(t - c)/(1 + 144*(t - c)^2)^2"
            " = sin(1 + t + k*atan(12*(t - c)))",
            start={"z": "1 - k*atan(12*c)", "z'": "1 + 12*k/(1 + 144*c^2)"},
            t=1,
            k=WEAK,
            c=places,
            output={"F": "z(1)"},
        )

    def test_real_pole_of_a_saturating_drag(self):
        """The methods are not compared: a forced Runge-Kutta step can jump over the pole."""
        widths = np.geomspace(1e-13, 1e-4, 90)
        job = {"equations": "z'' = -z'/(K + z')", "start": {"z": 0, "z'": 1}, "t": 3}
        job |= {"output": {"F": "z(3)"}}
        self.check(0.5 + widths.astype(WIDE), K=widths, solve=hs.solve, **job)

    def test_real_pole_of_a_negated_divisor(self):
        widths = np.geomspace(1e-13, 1e-4, 90)
        for force in "z'/(-K - z')", "-K/(-(K + z')) - 1":
            job = {
                "equations": f"z'' = {force}",
                "start": {"z": 0, "z'": 1},
                "t": 3,
                "output": {"F": "z(3)"},
            }
            self.check(0.5 + widths.astype(WIDE), K=widths, solve=hs.solve, **job)


if __name__ == "__main__":
    unittest.main()
