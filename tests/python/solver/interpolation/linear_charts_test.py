"""Charts of linear systems are interpolated, and miss no narrow feature."""

import unittest
from typing import Any

import hillsweep as hs
import numpy as np
from interpolated_charts import compare_with_points, list_seeds
from true_values import assert_all_done, assert_covers

L = np.linspace
REST = {"x": 0, "x'": 0}
DRIVE = "y'' + (1 + 0.3*cos(1.7*t))*y = 0"
STAGES = {"start": {"y": 1, "y'": 0, "z": 1, "z'": 0}, "t": 8}
BODY = ["d' = -a*d", "c' = a*d - k*c"]
RATES = {"a": L(0.5, 2, 150), "k": L(0.05, 0.4, 150)}


class OrdinaryModels(unittest.TestCase):
    def check(self, equations: str | list[str], output: str, **keys: Any) -> None:
        self.assertGreater(compare_with_points(equations, output, **keys), 0.9)

    def test_a_second_output(self) -> None:
        equations = [DRIVE, "z'' + (a + q*y)*z = 0"]
        self.check(equations, "z(8) + y(8)", **STAGES, q=L(0, 4, 150), a=L(0, 7, 150))

    def test_growth_in_a_corner(self) -> None:
        equations = [DRIVE, "z'' + a*(1 + q*y)*z = 0"]
        self.check(equations, "z(8) + y(8)", **STAGES, q=L(0, 0.6, 300), a=L(-2, 7, 300))

    def test_a_table_and_a_switch(self) -> None:
        t = L(0, 20, 41)
        data = {"W": {"x": t.tolist(), "values": np.sin(t**1.2).tolist()}}
        grid = {"c": L(0.1, 1, 150), "k": L(1, 3, 150)}
        equation = "x'' + c*x' + k*x = W(t) + (mod(t, 5) < 1)"
        self.check(equation, "rms(x)", start=REST, t=20, data=data, **grid)

    def test_doses_at_the_times_of_a_curve(self) -> None:
        events = {"dose": {"every": 12, "from": 0, "set": {"d": "d/2 + 50*a"}}}
        for output in "c", "d^2":
            self.check(BODY, output, start={"d": 1, "c": 1}, t=L(0, 48, 9), events=events, **RATES)

    def test_a_long_run_of_a_damped_oscillator(self) -> None:
        grid = {"c": L(0.2, 1, 150), "k": L(0.5, 3, 150)}
        self.check("x'' + c*x' + k*x = cos(1.3*t)", "x(end)", start=REST, t=70, **grid)

    def test_a_long_run_of_compartments(self) -> None:
        equations = ["c' = 1 + sin(t^1.1) - (k + 0.3)*c + 0.1*p", "p' = 0.3*a*c - 0.1*p"]
        grid = {"a": L(0.5, 1, 60), "k": L(0.3, 0.6, 60)}
        self.check(equations, "c(end)", start={"c": 0, "p": 0}, t=400, **grid)

    def test_random_oscillators(self) -> None:
        for random in list_seeds(4):
            c, k, b = random.uniform(-0.05, 0.3), random.uniform(0.05, 2), random.uniform(0, 1)
            equations = [
                f"x' = (0.5 + {b}*m)*v",
                f"v' = {k}*(1 + w)^2*(1 - x) - {c}*(1 + sin(t))*v",
            ]
            start, grid = {"x": "m", "v": 1}, {"m": L(0, 1, 150), "w": L(0, 1, 150)}
            self.check(equations, "x(end) + mean(v^2)", start=start, t=20, **grid)

    def test_an_event_of_a_nonlinear_background(self) -> None:
        equations = ["v' = 1 + v^2", "d' = -a*d", "c' = a*d - k*c"]
        events = {"spike": {"when": "v > 3", "set": {"v": 0, "d": "d + 1"}}}
        start = {"v": 0, "d": 0, "c": 0}
        self.check(equations, "mean(c)", start=start, t=10, events=events, **RATES)

    def test_backwards_in_time(self) -> None:
        grid = {"c": L(0, 0.2, 150), "k": L(1, 2, 150)}
        self.check("x'' + c*x' + k*x = sin(t)", "x(end)^2 + x'(5)", start=REST, t=[12, 0], **grid)

    def test_further_axes_in_any_place(self) -> None:
        grid = {"s": L(1, 2, 2), "c": L(0.1, 0.5, 120), "w": L(0.5, 1.5, 120), "b": L(0, 1, 4)}
        self.check("x'' + c*x' + s*x = cos(w*t + b)", "mean(x^2)", start=REST, t=15, **grid)

    def test_random_systems(self) -> None:
        for random in list_seeds(4):
            m = random.uniform(-1, 1, (3, 3, 3)).round(3)
            equations = [
                f"x{i}' = sin({i + 1}*t) + "
                + " + ".join(
                    f"({m[0, i, j]} + {m[1, i, j]}*a + {m[2, i, j]}*b*cos(t))*x{j}"
                    for j in range(3)
                )
                for i in range(3)
            ]
            start, grid = {"x0": 1, "x1": "a", "x2": 0}, {"a": L(-1, 1, 150), "b": L(0, 1, 150)}
            self.check(equations, "x0(3) + mean(x1*x2)", start=start, t=4, **grid)


class OtherModels(unittest.TestCase):
    def test_a_linear_delay_equation_is_integrated(self) -> None:
        keys: dict[str, Any] = {"start": {"x": 1}, "t": 3, "a": L(0, 1, 70), "b": L(0, 1, 70)}
        self.assertEqual(compare_with_points("x' = -a*x - b*x(t - 1)", "x(3)", **keys), 0)


class NarrowFeatures(unittest.TestCase):
    """Each lies at a random place of an axis that is fine enough to be interpolated."""

    B = L(0, 5, 60000)

    def solve(self, equations: str | list[str], place: float, **keys: Any) -> hs.Chart:
        return hs.solve(
            equations, output={"F": "x(end)"}, let={"u": f"B - {place}"}, B=self.B, **keys
        )

    def test_a_mode_that_survives_in_a_band(self) -> None:
        for random in list_seeds(3):
            place = random.uniform(1, 4)
            equations = ["x' = 7*u^2*(y - x)", "y' = 7*u^2*(x - y)"]
            chart = self.solve(equations, place, start={"x": 0.55, "y": 0.45}, t=100)
            true = 0.5 + 0.05 * np.exp(-1400 * (self.B - place) ** 2)
            assert_all_done(chart, true, rtol=1e-14)

    def test_features_of_a_coefficient(self) -> None:
        features = {
            "exp(-1e6*u^2)": lambda u: np.exp(-1e6 * u**2),
            "1e-11/u": lambda u: 1e-11 / u,
            "1e-14/(1e-8 + u^2)": lambda u: 1e-14 / (1e-8 + u**2),
            "max(0, 1e-5 - u^2)": lambda u: np.maximum(0, 1e-5 - u**2),
            "1e-6*abs(u)": lambda u: 1e-6 * abs(u),
            "tanh(1e3*u) - tanh(1e3*u - 1)": lambda u: np.tanh(1e3 * u) - np.tanh(1e3 * u - 1),
        }
        seeds = list_seeds(len(features))
        for (text, function), random in zip(features.items(), seeds, strict=True):
            with self.subTest(text):
                place = random.uniform(1, 4)
                chart = self.solve(f"x' = 1 - x + {text}", place, start={"x": 1}, t=30)
                true = 1 + function(self.B - place) * (1 - np.exp(-30))
                assert_all_done(chart, true, rtol=1e-14)

    def test_a_resonance_with_a_late_burst(self) -> None:
        for random in list_seeds(2):
            burst = f"1e-4*exp(-(t - 40)^2/20)*cos({random.uniform(3, 5)}*t)"
            equation = f"x'' + 0.1*x' + w^2*x = w^2 + {burst}"
            start = {"x": 1, "x'": 0}
            compare_with_points(equation, "x(end) + x'(55)", start=start, t=60, w=L(2, 6, 20000))


class Results(unittest.TestCase):
    def solve(self, output: str, t: float | np.ndarray = 20, **keys: Any) -> hs.Chart:
        return hs.solve(BODY, start={"d": 1, "c": 0}, t=t, output={"F": output}, **RATES, **keys)

    def test_small_values_keep_their_digits(self) -> None:
        chart = self.solve("log(d(end)) + 0*c(end)")
        assert_all_done(chart, -20 * RATES["a"][:, None], 1e-6, rtol=1e-15)

    def test_a_curve_begins_exactly(self) -> None:
        chart = self.solve("d + c", t=L(0, 5, 4))
        np.testing.assert_array_equal(chart["F"][..., 0], 1)

    def test_tiles_and_threads_change_no_bit(self) -> None:
        one, other = (
            self.solve("mean(c)", threads=1),
            self.solve("mean(c)", threads=2, tiles=[7, 3]),
        )
        self.assertEqual(one["F"].tobytes(), other["F"].tobytes())
        self.assertEqual(one.error["F"].tobytes(), other.error["F"].tobytes())

    def test_refinement_gives_way_to_the_bound(self) -> None:
        chart = self.solve("mean(c)", solver="refine")
        self.assertEqual(chart["F"].tobytes(), self.solve("mean(c)")["F"].tobytes())
        np.testing.assert_array_equal(chart.status, 1)

    def test_a_pole_on_the_grid_fails_alone(self) -> None:
        k = L(0, 2, 30000)
        with self.assertWarns(Warning):
            chart = hs.solve(
                "x' = 1 + 1e-3/k - x", start={"x": 0}, t=30, output={"F": "x(30)"}, k=k
            )
        self.assertTrue(np.isnan(chart["F"][0]))
        true = (1 + 1e-3 / k[1:]) * (1 - np.exp(-30))
        assert_covers((chart["F"][1:], chart.error["F"][1:]), true, rtol=1e-15)


if __name__ == "__main__":
    unittest.main()
