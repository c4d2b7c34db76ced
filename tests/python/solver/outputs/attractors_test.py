"""Entries of sections, repeats, and argmin and argmax over an index."""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
from numpy import pi
from numpy.testing import assert_array_equal
from true_values import assert_all_done

SINE = {"equations": "x'' = -x", "start": {"x": 0, "x'": 1}, "t": 50}
TIMES = "section(t, x' < 0, 4)"  # 8.5, 10.5, 12.5 and 14.5 times pi
DECAY = {"equations": "x' = -x", "start": {"x": 1}, "t": 1, "index": {"j": 3, "k": 2}}


class Case(unittest.TestCase):
    def check(self, job, output, true, useful=1e-6, **keys):
        with self.subTest(output=output):
            output = output if isinstance(output, dict) else {"F": output}
            chart = all_methods.solve(job | {"output": output} | keys)
            assert_all_done(chart, true, useful, rtol=1e-15)

    def assert_refused(self, job, output, text, **keys):
        with self.subTest(output=output), self.assertRaisesRegex(hs.JobError, text):
            hs.solve(job | {"output": output} | keys)


class Entries(Case):
    def test_spellings(self):
        self.check(SINE, {"s": TIMES, "F": "s[-1] - s[-2]"}, 2 * pi)
        self.check(SINE, {"F": "s[0]", "s": f"{TIMES}/pi"}, 8.5)
        self.check(SINE, "s[3]", 14.5 * pi, let={"s": TIMES})
        self.check(SINE, f"{TIMES}[-3]", 10.5 * pi)
        self.check(SINE, "section(t, 7, 4)[1]", 35)
        self.check(SINE, "section(t, peak(x), 1)[-1]", 14.5 * pi)
        self.check(SINE, {"s": TIMES, "F": "s - s[0]"}, 2 * pi * np.arange(4))

    def test_an_index_as_subscript(self):
        output = {"s": TIMES, "F[j]": "s[j + 1] - s[j]"}
        self.check(SINE, output, np.full(3, 2 * pi), index={"j": 3})
        self.check(SINE, {"s": TIMES, "F": "sum(s[j], j)"}, 46 * pi, index={"j": 4})

    def test_an_indexed_section_takes_a_further_subscript(self):
        job = SINE | {"equations": "x[j]'' = -(j + 1)^2*x[j]", "index": {"j": 2}, "t": 9}
        sections = {"s[j]": "section(t, x[j]' < 0, 2)"}
        self.check(job, sections | {"F": "s[1] - s[0]"}, [0.75 * pi, -0.25 * pi])
        self.check(job, sections | {"F[j]": "s[j][-1] - s[j][0]"}, [2 * pi, pi])

    def test_as_an_inner_result_and_in_a_derivative(self):
        self.check(SINE, {"s": TIMES, "F": "integral(x^2, s[0] < t < s[1])"}, pi)
        self.check(SINE, {"s": TIMES, "F": "x'(s[-1] + pi/2)"}, -1)
        job = SINE | {"equations": "x'' = -w^2*x", "let": {"w": 1}}
        self.check(job, {"s": TIMES, "F": "diff(s[-1] - s[-2], w)"}, -2 * pi, 1e-5)

    def test_a_missing_entry(self):
        chart = hs.solve(SINE | {"t": 10}, output={"s": TIMES, "a": "s[1]", "b": "s[2]"})
        assert_array_equal([np.isnan(chart["a"]), chart.error["a"], chart.status], [1, 0, 1])
        self.assertEqual(chart["b"], chart["s"][2])

    def test_refusals(self):
        for subscript in "4", "-5", "0.5", "t":
            self.assert_refused(SINE, f"{TIMES}[{subscript}]", "integer from -4 to 3")
        self.assert_refused(SINE, "section(t, x' < 0, 100000)[0]", "only the last 65536")


class Repeats(Case):
    def test_a_stroboscopic_section(self):
        output = "repeats(section(x + x', 2*pi/n, 12), 1e-6)"
        self.check(SINE, output, [1, 2, 3, 6, 0, 0], 0, grid={"n": [1, 2, 3, 6, 7, 2.1]}, t=100)

    def test_a_formula_of_sections(self):
        output = {"a": "section(x, pi/2, 8)", "b": "section(x', pi/2, 8)"}
        self.check(SINE, output | {"F": "repeats(a, 1e-6)"}, 4, 0)
        self.check(SINE, output | {"F": "repeats(abs(a), 1e-6)"}, 2, 0)
        self.check(SINE, output | {"F": "repeats(a^2 + b^2, 1e-6)"}, 1, 0)
        self.check(SINE, output | {"F": "repeats(a/max(x), d)"}, [4, 1], 0, grid={"d": [0.1, 1.5]})

    def test_period_doubling(self):
        """Roessler's system has 1, 2 and 4 distinct maxima here, and is then chaotic."""
        job = {"equations": ["x' = -y - z", "y' = x + 0.2*y", "z' = 0.2 + z*(x - c)"], "t": 2000}
        job |= {"start": {"x": 1, "y": 1, "z": 0}, "error_control": "local"}
        for trigger in "x' < 0", "peak(x)":
            output = f"repeats(section(x, {trigger}, 64), 1e-3)"
            chart = hs.solve(job, c=[2.5, 3.5, 4, 5.7], output=output)
            assert_array_equal(chart["F"], [1, 2, 4, 0])

    def test_too_few_entries(self):
        chart = hs.solve(SINE, output="repeats(section(x, peak(x), 20), 1e-3)")
        assert_array_equal([np.isnan(chart["F"]), chart.error["F"], chart.status], [1, 0, 1])

    def test_errors_that_leave_it_open(self):
        with self.assertWarnsRegex(hs.PointsWarning, "comparable to the distance"):
            chart = hs.solve(SINE, output="repeats(section(x, pi/2, 8), 1)")
        self.assertEqual(chart.error["F"], np.inf)

    def test_the_name_keeps_other_meanings(self):
        period = "repeats(section(x, pi, 8) + section(x', pi, 8), 1e-3)"
        self.check(SINE, f"repeats*{period}", [2, 6], 0, grid={"repeats": [1, 3]})
        self.check(SINE, f"repeats(t)*{period}", 10, 0, let={"repeats": 5})
        self.check(SINE, {"repeats": period, "F": "repeats + 1"}, 3, 0)
        self.check(SINE, {"repeats": "x", "F": "repeats(pi/2)"}, 1, t=[0, 1, 2])
        equations = ["repeats(a, b) = a + b", "x'' = -x"]
        self.check(SINE, "repeats(max(x), 2)", 3, equations=equations)

    def test_refusals(self):
        self.assert_refused(SINE, "repeats(x, 1)", "must be a section")
        self.assert_refused(SINE, f"repeats({TIMES})", "takes 2 arguments")
        self.assert_refused(SINE, f"repeats({TIMES}, max(x))", "divide the section")
        self.assert_refused(SINE, f"repeats({TIMES} + section(x, 1, 4), 1)", "same trigger")


class Labels(Case):
    def test_the_nearest_attractor(self):
        known = {"X": [0, 0.4, 1]}
        self.check(DECAY, "argmin(abs(x(end) - X[j]), j)", 1, 0, let=known)
        self.check(DECAY, "argmax(abs(x(end) - X[j]), j)", 2, 0, let=known)
        self.check(DECAY, "argmin(abs(x - X[j]), j)", [2, 1, 0], 0, let=known, t=[0, 1, 2])
        self.check(DECAY, {"F[k]": "argmin(abs(x(k) - X[j]), j)"}, [2, 1], 0, let=known)

    def test_zeros_of_a_factor_count(self):
        self.check(DECAY, "argmin(X[j]*x(end), j)", 1, 0, let={"X": [2, 0, 1]})

    def test_only_a_tie_for_the_lead_has_an_error(self):
        self.check(DECAY, "argmin(abs(x(end) - X[j]), j)", 2, 0, let={"X": [1, 1, 0.4]})
        tie = {"X": ["exp(-1) - 0.1", 1, "exp(-1) + 0.1"]}
        chart = hs.solve(DECAY, let=tie, output="argmin(abs(x(end) - X[j]), j)")
        self.assertGreaterEqual(chart.error["F"], 2)

    def test_a_missing_term(self):
        chart = hs.solve(DECAY, output="argmin(first(x < j/3), j)")
        self.assertTrue(np.isnan(chart["F"]))

    def test_with_noise(self):
        job = DECAY | {"equations": "x' = -x + 0.01*xi", "noise": "xi", "let": {"X": [0, 0.4, 1]}}
        self.assertEqual(hs.solve(job, output="expect(argmin(abs(x(end) - X[j]), j))")["F"], 1)

    def test_a_window_still_gives_a_time(self):
        job = SINE | {"equations": "x[j]'' = -(j + 1)^2*x[j]", "index": {"j": 2}, "t": 9}
        self.check(job, {"F[j]": "argmax(x[j], early)"}, [pi / 2, pi / 4], let={"early": "t < 3"})


if __name__ == "__main__":
    unittest.main()
