"""Late values of linear systems whose drives are written with a variable for the phase."""

import unittest

import numpy as np
from true_values import assert_covers
from work import solve_and_count


class PhaseVariables(unittest.TestCase):
    def test_a_phase_or_a_constant_may_be_a_variable(self):
        equations = ["x' = (c*cos(y) + cos(2*t))*x", "y' = 3", "c' = 0"]
        job = {"start": {"x": 1, "y": 0.25, "c": 0.5}, "output": "x(end)"}
        for first, last in (0, 1e3), (7, 1e5):
            chart, work = solve_and_count(equations, t=[first, last], **job)
            gain = (np.sin(0.25 + 3 * (last - first)) - np.sin(0.25)) / 6
            gain += (np.sin(2 * last) - np.sin(2 * first)) / 2
            assert_covers(chart, np.exp(gain), 1e-7, rtol=1e-15)
            self.assertLess(work["taylor"].steps, 100)

    def test_a_pulse_in_a_clock_variable_counts_from_the_start(self):
        job = {"start": {"x": 1, "y": 0}, "t": [5000, 6000], "output": "x(end)"}
        for centre, gain in (500, np.sqrt(np.pi)), (5500, 0):
            equations = [f"x' = (cos(y) + exp(-(y - {centre})^2))*x", "y' = 1"]
            chart, work = solve_and_count(equations, **job)
            assert_covers(chart, np.exp(np.sin(1000) + gain), 1e-7, rtol=4e-16)
            self.assertEqual(work["taylor"].steps < 100, gain == 0)

    def test_a_swept_frequency_and_the_phase_as_an_output(self):
        equations, w = ["x' = cos(y)*x", "y' = w"], np.array([0.75, -3])
        job = {"start": {"x": 1, "y": 0}, "t": 4000, "w": w}
        chart, work = solve_and_count(equations, output="x(end)", **job)
        assert_covers(chart, np.exp(np.sin(4000 * w) / w), 1e-8, rtol=4e-16)
        self.assertLess(work["taylor"].steps, 100)
        chart, _ = solve_and_count(equations, output="x(end) + y(end)", **job)
        assert_covers(chart, np.exp(np.sin(4000 * w) / w) + 4000 * w, 1e-5, rtol=4e-16)

    def test_hills_equation_takes_powers_too(self):
        job = {"t": 3000, "a": [1.3, 2.1], "q": [0.1, 0.4], "output": "x(end)"}
        hill, start = "x'' + (a + q*cos({}))*x = 0", {"x": 1, "x'": 0}
        twin, wanted = solve_and_count(hill.format("2*t"), start=start, **job)
        chart, work = solve_and_count([hill.format("y"), "y' = 2"], start=start | {"y": 0}, **job)
        self.assertEqual(work["taylor"], wanted["taylor"])
        assert_covers(chart, twin["F"], 1e-9, slack=twin.error["F"])

    def test_a_background_that_drifts_lacks_the_period_of_the_drive(self):
        job = {"start": {"x": 1, "y": 0, "y'": 0.75}, "t": 256, "output": "x(end)"}
        ends = {"0": 192, "(0.1*0.3 - 0.03)*y": 192, "1/256": 320, "y/256^2": 192 * np.sinh(1)}
        for force, y in ends.items():
            chart, _ = solve_and_count(["x' = (y'*cos(y) + cos(2*t))*x", f"y'' = {force}"], **job)
            assert_covers(chart, np.exp(np.sin(y) + np.sin(512) / 2), 1e-7, rtol=1e-13)


if __name__ == "__main__":
    unittest.main()
