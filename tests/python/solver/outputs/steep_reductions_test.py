"""Reductions of steep and nearly singular functions of x = cos(p t), against closed forms."""

import math
import signal
import unittest
import warnings
from collections.abc import Callable

import all_methods
import numpy as np
from numpy.testing import assert_array_equal
from numpy.typing import ArrayLike, NDArray
from scipy.integrate import quad
from true_values import assert_covers

Array = NDArray[np.float64]

END = 6
START = {"x": 1, "x'": 0}
SHORT = np.linspace(0.05, 0.52, 96)  # x falls up to the end
LONG = np.linspace(0.6, 4, 48)  # x passes all its values
KILL_AFTER_S = 20  # of processor time: SIGVTALRM has no handler, so it ends a test that hangs


def solve(output: str, p: ArrayLike, tolerance: float) -> tuple[Array, Array]:
    """Returns values and errors."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        chart = all_methods.solve(
            "x'' = -p^2*x",
            start=START,
            t=END,
            p=p,
            tolerance=tolerance,
            output={"F": output},
        )
    return chart["F"], chart.error["F"].astype(float)


class Coverage(unittest.TestCase):
    def check_tolerances(
        self, output: str, p: ArrayLike, true: ArrayLike, useful: float = math.inf
    ) -> None:
        for tolerance in 1e-2, 1e-4, 1e-12:
            with self.subTest(output=output, tolerance=tolerance):
                value, error = solve(output, p, tolerance)
                assert_covers((value, error), true, math.inf, slack=1e-15)
                self.assertLessEqual(np.median(error), useful)

    def test_an_extremum_beyond_the_last_sample(self) -> None:
        p = np.append(SHORT, 0.4858806791407363)
        cases: dict[str, Callable[[Array], Array]] = {
            "max(1/(1.01 + x))": lambda x: 1 / (1.01 + x),
            "min(tanh(200*(x - 0.3)))": lambda x: np.tanh(200 * (x - 0.3)),
            "max(asin(0.9999*x))": lambda x: np.full_like(x, math.asin(0.9999)),
        }
        for output, f in cases.items():
            self.check_tolerances(output, p, f(np.cos(END * p)), useful=1e-3)

    def test_a_peak_between_samples(self) -> None:
        for peak in (
            "1/(1 + 1e12*(x - 0.3)^2)",
            "1/(1 + (100*(x - 0.3))^10)",
            "(1 - 0.5*(x - 0.3)^2)^5000",
            "1 - tanh(500*(x - 0.3))^2",
        ):
            self.check_tolerances(f"max(1 + {peak})", LONG, 2)

    def test_every_narrow_peak_is_counted(self) -> None:
        angle = math.acos(0.3)
        passes = sum(np.floor((END * LONG - a) / math.tau) + 1 for a in (angle, math.tau - angle))
        self.check_tolerances("count(1/(1 + 1e8*(x - 0.3)^2) > 0.5)", LONG, passes)

    def test_a_pole_within_the_error_of_a_turning_point(self) -> None:
        self.check_tolerances("max(1/(1.0000001 + x)^2)", LONG, (1.0000001 - 1) ** -2)
        peaks = np.floor((END * LONG - math.acos(1 / 105 - 1.0001)) / math.tau) + 1
        self.check_tolerances("count(1/(1.0001 + x) > 105)", LONG, peaks)

    def test_a_condition_that_changes_by_a_jump(self) -> None:
        for output in "first(x/abs(x) < 0.5)", "first(floor(x/2) + x < -0.5)":
            self.check_tolerances(output, LONG, math.pi / 2 / LONG, useful=1e-2)
        self.check_tolerances("first(1/x^3 < 0)", LONG, math.pi / 2 / LONG)
        p = np.linspace(0.3, 0.7, 20)
        self.check_tolerances("last(sign(x) + x > 0.5)", p, math.pi / 2 / p, useful=1e-2)

    def test_the_tip_of_a_cusp(self) -> None:
        self.check_tolerances("min(1 + 1e-4*abs(x - 0.3)^0.2)", LONG, 1, useful=1e-3)
        self.check_tolerances("max(exp(-300*abs(x - 0.3)))", LONG, 1, useful=1)

    def test_a_pole_gives_an_infinite_error(self) -> None:
        for output in "max(1/x)", "max(x + 1e-9/x)", "min(log(x^2))", "mean(1/x^2)":
            self.check_tolerances(output, LONG, 1e300)

    def test_a_removable_singularity_keeps_its_accuracy(self) -> None:
        self.check_tolerances("max(sin(x)/x)", LONG, 1, useful=1e-2)
        self.check_tolerances("max((1 - cos(x))/x^2)", LONG, 0.5, useful=1e-2)

    def test_a_root_at_zero_has_a_finite_error(self) -> None:
        _, error = solve("mean(sqrt(abs(x - 0.3)))", np.linspace(0.6, 4, 400), 1e-12)
        self.assertLess(error.max(), 1e-8)


class SingularStarts(unittest.TestCase):
    def check_tolerances(
        self, output: str, z: dict[str, object], true: ArrayLike, is_useful: bool = True
    ) -> None:
        for tolerance, useful in (1e-4, 0.1), (1e-13, 1e-4):
            with self.subTest(output=output, tolerance=tolerance):
                chart = all_methods.solve(z, output=output, a=LONG, tolerance=tolerance)
                assert_covers(chart, true, useful if is_useful else math.inf)

    def test_a_logarithm_from_rest(self) -> None:
        def average_log_sine(angles: Array) -> Array:
            smooth = [quad(lambda x: math.log(math.sin(x) / x), 0, x)[0] for x in angles]
            return np.array(smooth) / angles + np.log(angles) - 1

        angle = 1.5 * np.sqrt(LONG)
        fall = math.log(2) + 2 * average_log_sine(angle / 2)
        z = {"equations": "z'' = -a*z", "start": {"z": 1, "z'": 0}, "t": [0, 1.5]}
        self.check_tolerances(
            "mean(log(abs(z')))", z, np.log(LONG) / 2 + average_log_sine(angle), is_useful=False
        )
        self.check_tolerances("mean(log(1 - z))", z, fall)
        forced = z | {"equations": "z'' = 1 - a*z", "start": {"z": 0, "z'": 0}}
        self.check_tolerances("mean(log(z))", forced, fall - np.log(LONG), is_useful=False)

    def test_a_removable_singularity(self) -> None:
        z = {"equations": "z'' = -a*z", "start": {"z": 0, "z'": 1}, "t": [0, 20]}
        lowest = -(LONG**-0.5)
        self.check_tolerances("max(z/(exp(z) - 1))", z, lowest / np.expm1(lowest))

    def test_a_cusp_is_no_pole(self) -> None:
        z = {"equations": "z'' = -a*z", "start": {"z": 1, "z'": 0}, "t": [0, 3]}
        self.check_tolerances("max(sqrt(abs(z')))", z, LONG**0.25)


class Work(unittest.TestCase):
    def test_an_oscillating_function_of_a_growing_solution(self) -> None:
        """Following each of its oscillations would take minutes."""
        signal.setitimer(signal.ITIMER_VIRTUAL, KILL_AFTER_S)
        self.addCleanup(signal.setitimer, signal.ITIMER_VIRTUAL, 0)
        job = {"equations": "z'' + 0.1*z' + (a - 2*q*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}}
        job |= {"t": 40, "output": "mean(cos(z)^2)"}
        chart = all_methods.solve_quietly(q=np.linspace(0, 1, 6), a=np.linspace(0.5, 5, 6), **job)
        assert_array_equal(chart.status[0], 1)

    def test_a_staircase_function_of_a_bounded_solution_has_finite_errors(self) -> None:
        a = np.linspace(0.13, 3, 100)
        chart = all_methods.solve(
            "x'' + a^2*x = 0", start={"x": 1, "x'": 0}, t=20, a=a, output="first(floor(x) < -0.5)"
        )
        self.assertTrue((abs(chart["F"] - np.pi / 2 / a) <= chart.error["F"] + 1e-14).all())
        self.assertLess(chart.error["F"].max(), 1e-9)

    def test_a_zero_of_high_order(self) -> None:
        """Bisection with one bound for a whole piece would take minutes."""
        signal.setitimer(signal.ITIMER_VIRTUAL, KILL_AFTER_S)
        self.addCleanup(signal.setitimer, signal.ITIMER_VIRTUAL, 0)
        value, error = solve("max((1 + x)^4)", np.linspace(0.6, 4, 3000), 1e-12)
        self.assertTrue((abs(value - 16) <= error).all())


class TriangularWaves(unittest.TestCase):
    def test_the_peaks_keep_their_digits(self):
        output = {"top": "max(asin(sin(3*x)))", "bottom": "min(acos(cos(9*x + 1)))"}
        job = {"start": {"x": 0, "x'": 1}, "t": 5, "output": output}
        chart = all_methods.solve("x'' = -a*sin(x)", a=np.linspace(0.5, 2, 100), **job)
        for name, exact in ("top", np.pi / 2), ("bottom", 0):
            self.assertLess(chart.error[name].max(), 1e-7)
            self.assertTrue((abs(chart[name] - exact) <= chart.error[name]).all())


if __name__ == "__main__":
    unittest.main()
