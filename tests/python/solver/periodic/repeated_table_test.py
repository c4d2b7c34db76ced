"""One period of a table, repeated by mod, serves for any span."""

import unittest

import all_methods
import hillsweep as hs
from true_values import assert_covers
from work import solve_and_count

# A triangle wave, which also has a formula. The table goes on with other values.
TABLE = {"table": {"t": [1, 3, 5, 30], "w": [0, 2, 0, 9]}, "interpolation": "linear"}
TRIANGLE = "(2 - abs(mod(t - 1, 4) - 2))"
JOB = {"start": {"z": 1, "z'": 0}, "t": [1, 23], "q": [0.2, 0.7], "a": [1, 2.5]}


def solve(solver, equation, **keywords):
    table = {"data": {"W": TABLE}} if "W(" in equation else {}
    return solver(equation.split(";"), **JOB | table | {"output": "z(23)"} | keywords)


class RepeatedTable(unittest.TestCase):
    def check(self, equation, **keywords):
        chart = solve(all_methods.solve, equation.format("W(1 + mod(t - 1, 4))"), **keywords)
        true = solve(hs.solve, equation.format(TRIANGLE), tolerance=1e-13, **keywords)
        assert_covers(chart, true["F"], 1e-6, slack=true.error["F"])

    def test_values(self):
        for keywords in {}, {"period": 4}, {"period": 8}, {"output": "max(z)"}, {"output": "1*mu"}:
            with self.subTest(keywords):
                self.check("z'' + (a + q*{})*z = 0", **keywords)

    def test_a_late_value_needs_only_one_period(self):
        equation = "z'' + (a + q*W(1 + mod(t - 1, 4)))*z = 0"
        _, work = solve(solve_and_count, equation, output="lnabs(z(40003))")
        self.assertLess(work["taylor"].steps, 1000)

    def test_other_terms_need_not_have_the_period(self):
        self.check("z'' + (a + cos(t) + q*{})*z = 0")
        self.check("z'' + (a + t/20 + q*{})*z = 0")
        self.check("z'' + (a + q*{})*z = sin(t)")

    def test_a_driven_background_does_not_undo_the_repetition(self):
        start = JOB["start"] | {"y": 0}
        self.check(
            "z'' + (a + y + q*{})*z = 0; y' = cos(pi*t/2) - y",
            start=start,
            period=4,
            output="z(5*period)",
        )


if __name__ == "__main__":
    unittest.main()
