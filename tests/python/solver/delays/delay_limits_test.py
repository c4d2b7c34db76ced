"""Delay equations at the limits of the method: troughs, extreme exponents and long histories."""

import json
import subprocess
import sys
import unittest
import warnings

import hillsweep as hs
import numpy as np
from delay_references import rightmost_root
from numpy.testing import assert_array_equal, assert_array_less
from second_python import needs_second_python

# Each of the 1,000 oscillators is stored for a whole delay. That takes 192 kB for each step.
OSCILLATORS = {
    "equations": ["x[j]' = w*y[j] + 1e-3*x[j](t - tau)", "y[j]' = -w*x[j] + 1e-3*y[j](t - tau)"],
    "index": {"j": 500},
    "start": {"x[j]": "1 + j/500", "y[j]": 0},
    "t": 1.05,
    "output": "x[0](end)",
    "tolerance": 1e-6,
    "threads": 1,
}


def solve(equations, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(equations, **{"threads": 1} | keys)


class Troughs(unittest.TestCase):
    def test_hutchinsons_equation_returns_from_1e_minus_60(self):
        """The logarithm of x has no trough, and serves as the reference."""
        keys = {"r": [3.5, 4, 5], "t": 60}
        true = solve(
            "u' = r*(1 - exp(u(t - 1)))",
            start={"u": -1},
            output="exp(max(u, t > 20))",
            tolerance=1e-11,
            **keys,
        )
        for tolerance in 1e-5, 1e-9:
            job = {"start": {"x": "exp(-1)"}, "output": "max(x, t > 20)", "tolerance": tolerance}
            chart = solve("x' = r*x*(1 - x(t - 1))", **job, **keys)
            assert_array_less(abs(chart["F"] - true["F"]), chart.error["F"] + true.error["F"])
            assert_array_less(chart.error["F"], 10 * tolerance * chart["F"])


class Exponents(unittest.TestCase):
    def check(self, true, equation, **keys):
        chart = solve(equation, start={"x": 1}, output="lyapunov(t > 100)", **keys)
        assert_array_less(abs(chart["F"] - true), chart.error["F"])
        assert_array_less(chart.error["F"], 0.02)

    def test_a_present_far_below_the_past(self):
        true = [-10, rightmost_root(-10, 1e-3, 5).real]
        self.check(true, "x' = -10*x + b*x(t - 5)", b=[0, 1e-3], t=1000)

    def test_a_constant_history_would_not_excite_the_growing_mode(self):
        """The solution would also overflow."""
        self.check(rightmost_root(2, -2, 1).real, "x' = 2*(x - x(t - 1))", t=1000)

    def test_the_cycle_of_a_relay_is_neutral(self):
        self.check(0, "x' = -x - sign(x(t - 1))", t=1000)


class Failures(unittest.TestCase):
    def test_a_table_that_is_too_short_is_named(self):
        job = {"H": ([-1, 0, 1], [1, 2, 1]), "t": 2.5, "output": "x(end)"}
        with self.assertWarnsRegex(Warning, 'history in "start" is undefined at t = -2'):
            hs.solve("x' = -x(t - tau)", start={"x": "H(t)"}, tau=[0.5, 2], **job)
        with self.assertWarnsRegex(
            Warning, "function H is needed outside its time range when t = 1"
        ):
            hs.solve("x' = H(t/tau) - x(t - 1)", start={"x": 1}, tau=[1, 3], **job)


class Spans(unittest.TestCase):
    def test_a_subnormal_span_ends(self):
        self.assertEqual(
            solve("x' = (sin(t) > 0) - x(t - 1)", start={"x": 1}, t=5e-324, output="x(end)")["F"], 1
        )


class Memory(unittest.TestCase):
    def test_a_history_beyond_the_limit_fails_with_a_remedy(self):
        with self.assertWarnsRegex(Warning, "256 MB.*larger tolerance"):
            chart = hs.solve(w=[1, 3000], tau=1, **OSCILLATORS)
        assert_array_equal(np.isnan(chart["F"]), [False, True])

    @needs_second_python
    @unittest.skipUnless(sys.platform == "linux", "reads the peak memory as Linux reports it")
    def test_points_wait_for_memory_and_keep_their_bytes(self):
        """Each point needs about 60 MB."""
        speeds = np.linspace(130, 140, 12).tolist()
        script = (
            "import hillsweep as hs, json, resource\n"
            f"chart = hs.solve(w={speeds}, tau=1, **{OSCILLATORS})\n"
            "megabytes = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10\n"
            "print(json.dumps([chart['F'].tolist(), chart.error['F'].tolist(), megabytes]))"
        )
        values, errors, megabytes = json.loads(
            subprocess.check_output([sys.executable, "-c", script])
        )
        self.assertLess(megabytes, 600)
        assert_array_less(errors, 1e-5)
        apart = solve(w=speeds[::11], tau=1, **OSCILLATORS)
        assert_array_equal(values[::11], apart["F"])
        assert_array_equal(errors[::11], apart.error["F"])


class Stiffness(unittest.TestCase):
    def test_the_failure_names_the_fastest_variable(self):
        equations = ["x' = -x(t - 1)", "y' = 1e9*(x - y)", "z' = 1e3*(y - z)"]
        with self.assertWarnsRegex(hs.PointsWarning, "are stiff.*fastest variable, y,"):
            hs.solve(equations, start=dict.fromkeys("xyz", 1), t=150, output="z(end)")


if __name__ == "__main__":
    unittest.main()
