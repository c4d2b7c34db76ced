"""An observed expression need not be resolved before its window."""

import unittest

import all_methods
import numpy as np
from numpy.testing import assert_array_less
from scipy.linalg import expm


class LateWindowTest(unittest.TestCase):
    def check(self, chart, truth, slack):
        self.assertTrue((chart.status == 1).all())
        assert_array_less(abs(chart["F"] - truth), chart.error["F"] + slack)
        assert_array_less(chart.error["F"], 1e-7)

    def test_a_ratio_of_states_that_rise_from_underflow(self):
        chart = all_methods.solve(
            "x[j]' = D*(where(j > 0, x[j - 1], 1) - 2*x[j] + x[min(j + 1, 79)])",
            index={"j": 80},
            start={"x[j]": 0},
            t=1,
            D=[1e4, 2e4],
            output="max(x[40]/x[79], t > 0.5)",
            max_steps=5000,
        )
        laplacian = np.eye(80, k=1) - 2 * np.eye(80) + np.eye(80, k=-1)
        laplacian[-1, -1] = -1
        x = 1 - np.transpose([expm(0.5 * d * laplacian).sum(axis=1) for d in chart.axes["D"]])
        self.check(chart, x[40] / x[79], 1e-11)

    def test_a_fast_expression_in_both_directions_of_time(self):
        k = np.linspace(500, 1000, 9)
        for end, window in (100, "t > 99.875"), (-100, "t < -99.875"):
            output = f"mean(cos(x), {window})"
            times = {"from": 0, "to": end, "count": 2}
            chart = all_methods.solve(
                "x' = k", start={"x": 0}, t=times, k=k, output=output, max_steps=1000
            )
            self.check(chart, 8 * (np.sin(100 * k) - np.sin(99.875 * k)) / k, 1e-16)

    def test_an_event_may_read_an_expression_at_any_time(self):
        k = np.linspace(20, 40, 9)
        chart = all_methods.solve(
            "x' = k",
            start={"x": 0},
            t=100,
            k=k,
            let={"y": "sin(x*t)"},
            events={"wall": {"when": "x > 50", "stop": True}},
            output="y(end)",
        )
        self.check(chart, np.sin(2500 / k), 1e-13)


if __name__ == "__main__":
    unittest.main()
