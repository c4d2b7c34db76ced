"""Jobs that invite a wrong number with a small error, or a needless failure.

Each case of tests/truth/pitfalls.json has a job, an output and its true values by flat index. They
come from closed forms, or from Taylor integration in at least quadruple precision, and are right
to their last digit. Optional keys:

useful      the largest acceptable error, relative to 1 + |value|
unknowable  indices of values that double precision cannot determine
largest     a bound on the size of the solution, where no true value is known
refusal     part of the message with which the job is refused"""

import decimal
import json
import pathlib
import unittest
import warnings

import all_methods
import hillsweep as hs
import numpy as np
from true_values import assert_covers

CASES = json.loads((pathlib.Path(__file__).parents[3] / "truth/pitfalls.json").read_text())
LIMITED = 4
START = {"z": 1, "z'": 0}
HILL = {"equations": "z'' + (a + q*W(t))*z = 0", "start": START}


def solve(*job, **keywords):
    """Returns the chart and the texts of its warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        chart = all_methods.solve(*job, **keywords)
    return chart, [str(warning.message) for warning in caught]


class Pitfalls(unittest.TestCase):
    def check_digits(self, chart, output, index, true, useful=1e-6):
        value, error = chart[output].flat[index], float(chart.error[output].flat[index])
        digits = decimal.Decimal(true).as_tuple()
        last_digit = 10.0**digits.exponent if len(digits.digits) > 6 else 0  # or it is exact
        miss = abs(decimal.Decimal(value) - decimal.Decimal(true))
        with self.subTest(output=output, index=index, true=true):
            assert_covers((float(miss), error), 0, useful * (1 + abs(value)), slack=last_digit)

    def check_case(self, case):
        if "refusal" in case:
            self.assertRaisesRegex(hs.JobError, case["refusal"], solve, case["job"])
            return
        (chart, said), output = solve(case["job"]), case["output"]
        unknowable = case.get("unknowable", [])
        for index, true in case["true"].items():
            if int(index) not in unknowable:
                self.check_digits(chart, output, int(index), true, case.get("useful", 1e-6))
        for index in unknowable:
            self.assertEqual(chart.error[output].flat[index], np.inf)
            self.assertEqual(chart.status.flat[index], LIMITED)
            self.assertLess(abs(chart[output].flat[index]), case.get("largest", np.inf))
        self.assertEqual(len(said), 1 if unknowable else 0, said)

    def test_jobs(self):
        for name, case in CASES.items():
            with self.subTest(name):
                self.check_case(case)

    def test_a_table_in_unix_time(self):
        knots = np.arange(0, 20.25, 0.25)

        def solve_from(origin, interpolation, **job):
            table = np.c_[knots + origin, np.cos(2 * knots)].tolist()
            times = np.array([5.0, 10]) + origin
            drive = {"table": table, "interpolation": interpolation}
            return all_methods.solve(HILL, W=drive, t=times, tolerance=1e-10, **job)

        grid = {"q": np.linspace(0, 1, 10), "a": np.linspace(1, 4, 200)}
        for interpolation, job in (
            ("linear", grid | {"output": "z(t[1])"}),
            ("linear", grid | {"output": "max(abs(z))"}),
            ("cspline", {"q": [1e4], "a": [1e6, 1e8], "output": "z(t[1])"}),  # the phase function
        ):
            with self.subTest(interpolation, output=job["output"]):
                near, far = (solve_from(origin, interpolation, **job) for origin in (0, 1.7e9))
                self.assertTrue(
                    (abs(far["F"] - near["F"]) <= near.error["F"] + far.error["F"]).all()
                )

    def test_a_function_that_equidistant_samples_alias(self):
        for w in (lambda t: np.cos(2 * np.pi * t), "cos(2*pi*t)"):
            chart, _ = solve(HILL, W=w, a=[9.5], q=[1], t=64, output={"x": "z(64)"})
            self.check_digits(chart, "x", 0, "16.522398656905715")

    def test_a_multiple_of_the_period(self):
        chart, _ = solve(
            "z'' + (a - 2*q*cos(2*t))*z = 0", a=[1.5], q=[1], period="2*pi", output=["trace"]
        )
        self.check_digits(chart, "trace", 0, "7.78116831981411")

    def test_a_function_without_the_declared_period(self):
        job = {"W": np.cos, "q": [0.5], "a": [0.25], "output": "mu"}
        with self.assertRaisesRegex(hs.JobError, "does not have the stated period"):
            solve("x'' = -(a + q*W(t))*x", period=np.pi, **job)
        chart, said = solve("x'' = -(a + q*W(t))*x", period=2 * np.pi, **job)
        self.assertAlmostEqual(chart["mu"].item(), 0.226727, 5)
        self.assertEqual(said, [])

    def test_a_periodic_function_as_a_force(self):
        job = {"W": np.sin, "period": "2*pi", "start": {"z": 0, "z'": 0}, "t": 50, "k": [2]}
        for equation in ("z'' = -k*z + W(t)", "z'' = -k*z + W(t) + 1e-99*z^3"):
            chart, _ = solve(equation, output={"x": "z(3*period)"}, **job)
            self.check_digits(chart, "x", 0, "-0.706350972472207")

    def test_a_derivative_that_overflows_spares_the_other_outputs(self):
        lorenz = ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"]
        output = {"early": "diff(x(1), r)", "late": "diff(x(900), r)", "level": "mean(z)"}
        chart, _ = solve(lorenz, start={"x": 1, "y": 1, "z": 1}, t=900, r=[28], output=output)
        self.assertEqual(chart.status.item(), LIMITED)
        self.assertLess(chart.error["early"].item(), 1e-9)
        self.assertEqual(chart.error["late"].item(), np.inf)
        self.assertAlmostEqual(chart["level"].item(), 23.55, delta=0.3)

    def test_rounding_of_a_force_that_starts_from_zero(self):
        equation = "x'' = -(0.818691 + p*cos(0.861739*t))*x + (-0.526308)*sin(0.770243*t)^3"
        job = {"start": {"x": 0, "x'": 0}, "tolerance": 1e-5, "output": {"v": "x'", "m": "max(x)"}}
        t = [0, 0.03260539896674554, 0.06521079793349108, 0.0978161969002366, 0.22823779276721876]
        chart, _ = solve(equation, t=t, p=[0.7755258771005702, 1.4867387735613158], **job)
        self.check_digits(chart, "v", 3, "-0.000005491157030790505016987")

    def test_the_mean_of_a_jump_includes_the_error_of_its_time(self):
        equation = "x'' = (0.681233*abs(cos(1.522001*t - 0.688522)) - 0.859827*p)*x - 0.0520048*x'"
        chart, _ = solve(
            equation,
            start={"x": 0.924315, "x'": "-0.670495*p"},
            t=13.05903288424102,
            p=[0.89395620131678188, 1.4971735045903505],
            tolerance=1e-5,
            output={"F": "mean(step(x' - 0.3*0.408031))"},
        )
        self.check_digits(chart, "F", 0, "0.4041998898130416", 1e-5)
        self.check_digits(chart, "F", 1, "0.4510007977436349", 1e-5)

    def test_a_start_from_rest_on_a_level_of_floor(self):
        k = np.linspace(1, 1.5, 5)
        job = {"start": {"x": 1, "x'": 0, "y": 0}, "t": 1, "output": {"F": "y(1)"}}
        chart, _ = solve(["x'' = -k^2*x", "y' = floor(x)"], k=k, **job)
        np.testing.assert_array_less(abs(chart["F"]), 1e-14)
        chart, _ = solve("z'' = -k^2*z", k=k, start=START, t=1, output={"F": "mean(floor(z))"})
        self.assertTrue((abs(chart["F"]) <= chart.error["F"]).all())

    def test_times_as_expressions(self):
        chart, _ = solve(
            "z'' = -k*z", start=START, k=[1, 4], t=[0, "2*pi"], output={"x": "z(2*pi)"}
        )
        for index in range(2):
            self.check_digits(chart, "x", index, "1")


if __name__ == "__main__":
    unittest.main()
