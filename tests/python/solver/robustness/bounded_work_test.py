"""Work is bounded and can be interrupted: singular drives, long intervals, infinite outputs."""

import collections
import locale
import math
import os
import signal
import subprocess
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np

START, PUSHED = {"z": 1, "z'": 0}, {"z": 0, "z'": 1}
DAMPED = "z'' + c*z' + (a + q*w)*z = 0"
HILL = {"equations": "z'' + (a + q*w)*z = 0", "start": START}
JOB = HILL | {"let": {"w": "cos(2*t)"}, "t": 10, "grid": {"q": [1], "a": [2]}, "output": "z(10)"}
KILL_AFTER_S = 60  # of processor time: SIGVTALRM has no handler, so it ends a test that hangs


def with_background(force):
    equations = [f"y'' = {force}", HILL["equations"]]
    return {"equations": equations, "start": {"y": 1, "y'": 0} | START, "w": "y"}


class Bounded(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")
        signal.setitimer(signal.ITIMER_VIRTUAL, KILL_AFTER_S)

    def tearDown(self):
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)


class LongDrives(Bounded):
    """The model plan would take a step for each jump and each point, and hence minutes."""

    def test_a_large_grid_shares_a_drive_with_30000_jumps(self):
        jumps = np.sqrt(np.arange(30_001) + 1e6) * 200 - 200_000  # where the level is whole
        end = float(jumps[-2] + jumps[-1]) / 2
        q, a = np.linspace(0, 0.1, 200), np.linspace(1, 2, 200)
        level = "(t*(t + 400000)/40000)"
        z, dz = 1.0, 0.0
        for k, h in enumerate(np.diff(np.append(jumps[:-1], end))):
            rate = math.sqrt(a[-1] + q[-1] * (k % 2))
            c, s = math.cos(rate * h), math.sin(rate * h)
            z, dz = c * z + s / rate * dz, c * dz - rate * s * z
        w = f"mod(floor({level}), 2)"
        chart = hs.solve(HILL, w=w, t=end, q=q, a=a, output={"F": f"z({end!r})"}, threads=1)
        self.assertLess(abs(chart["F"][-1, -1] - z), chart.error["F"][-1, -1])
        self.assertLess(chart.error["F"].max(), 1e-7)

    def test_30000_kinks_of_a_sine(self):
        """z = exp(sin(x)^3*sign(sin(x))/1e7) with x = t^2, so that w varies between the kinks."""
        rate = "6e-7*t*sin(t^2)*abs(sin(t^2))*cos(t^2)"
        bend = "6e-7*abs(sin(t^2))*(sin(t^2)*cos(t^2) + 2*t^2*(2*cos(t^2)^2 - sin(t^2)^2))"
        q, a = np.linspace(0.5, 1, 40), np.linspace(0, 1, 40)
        chart = hs.solve(HILL, w=f"-({rate})^2 - {bend}", t=310, q=q, a=a, output={"F": "z(310)"})
        true = math.exp(1e-7 * abs(math.sin(310**2)) ** 3)
        self.assertLess(abs(chart["F"][-1, 0] - true), chart.error["F"][-1, 0])
        self.assertLess(chart.error["F"][-1, 0], 1e-6)

    def test_a_maximum_over_8000_jumps(self):
        jumps = 200 * np.arange(8001) / (np.sqrt(np.arange(8001) + 1e6) + 1000)
        end = float(jumps[-2] + jumps[-1]) / 2
        q, a = np.linspace(0, 0.1, 16), np.linspace(1, 2, 16)
        z, dz, peak = 1.0, 0.0, 1.0
        for k, h in enumerate(np.diff(np.append(jumps[:-1], end))):
            rate = math.sqrt(a[-1] + q[-1] * (k % 2))
            c, s, before = math.cos(rate * h), math.sin(rate * h), dz
            z, dz = c * z + s / rate * dz, c * dz - rate * s * z
            peak = max(peak, math.hypot(z, dz / rate) if before * dz < 0 else abs(z))
        w = "mod(floor(t*(t + 400000)/40000), 2)"
        chart = hs.solve(HILL, w=w, t=end, q=q, a=a, output={"F": "max(abs(z))"})
        self.assertLess(abs(chart["F"][-1, -1] - peak), chart.error["F"][-1, -1])
        np.testing.assert_array_equal(chart.status, 1)


class Refusals(Bounded):
    def assert_fails(self, reason, **changes):
        with self.subTest(str(changes)), self.assertWarnsRegex(hs.PointsWarning, reason):
            self.assertTrue(np.isnan(hs.solve(JOB, **changes)["F"]).all())

    def test_jumps_that_are_too_dense(self):
        for w in "mod(1, t)", "floor(1/t)", "tan(1/t)":
            self.assert_fails("finite .*t = 0", w=w)
        self.assert_fails("more than 20000000 steps", w="mod(t, 1e-20)")
        self.assert_fails("switches infinitely often", w="floor(1e17 + 1e3*t)")
        self.assert_fails("finite .*t = 0", **with_background("-mod(1, t)*y"))
        with self.assertRaisesRegex(hs.JobError, "no common period"):
            hs.solve(JOB, w="mod(t^2, 1e-20)", output="mu")

    def test_a_drive_with_too_many_segments_meets_the_step_limit(self):
        long = {"t": 1e8, "output": "z(1e8)", "max_steps": 1000}
        for drive in {"w": "cos(t) + cos(pi*t)"}, with_background("-sin(y) + 0.1*cos(pi*t)"):
            self.assert_fails("more than 1000 steps", **drive, **long)

    def test_a_table_with_30000_breaks(self):
        t = np.linspace(0, 10, 30000)
        data = {"W": {"table": {"t": t, "w": t}, "interpolation": "linear", "breaks": t[1:-1]}}
        many = hs.solve(JOB, w="W(t)", data=data)["F"].item()
        self.assertAlmostEqual(many, hs.solve(JOB, w="t")["F"].item(), 9)

    def test_reductions_beyond_the_step_limit(self):
        self.assert_fails("more than 20000000 steps", t=1e9, output="max(z)")
        self.assert_fails("more than 1000 steps", a=[1e16, 2e16], output="mean(z)", max_steps=1000)
        early = hs.solve(
            JOB,
            t=1e9,
            output={"F": "max(z, t < 10)", "G": "lnabs(z(1e9))"},
            period="pi",
        )
        self.assertTrue(np.isfinite([early["F"], early["G"]]).all())

    def test_counting_zeros_between_neighbouring_times(self):
        self.assert_fails("too fast", w="cos(t)", t=[-0.68, 10], q=[1e300], output={"F": "nu"})

    def test_a_coefficient_whose_square_overflows(self):
        job = JOB | {"equations": DAMPED, "t": 3, "output": "z(1e-310)"}
        self.assertEqual(hs.solve(job, c=1e308)["F"].item(), 1)

    def test_a_period_search_from_a_huge_time(self):
        times, output = [1e20, 2e20], {"F": "trace"}
        job = {"equations": "z'' + (2 + cos(t))*z = 0", "t": times, "output": output}
        with self.assertWarnsRegex(hs.PointsWarning, "initial time"):
            self.assertTrue(np.isnan(hs.solve(job)["F"]))

    def test_a_divisor_whose_series_overflows(self):
        self.assert_fails("at t = 0", w="t/(5e-324*t)")

    def test_a_pole_at_the_initial_time(self):
        self.assert_fails("at t = 0", w="1/t")
        self.assert_fails("at t = 0", w="1/sin(t/4)")
        self.assert_fails("at t = 0", w="1/t^2", start=PUSHED)
        self.assert_fails("at t = 0", equations=DAMPED, c="1/t", start=PUSHED)

    def test_results_beyond_the_address_space(self):
        plan = hs.plan("z'' = -k*z", start=START, t=np.linspace(0, 1, 100_000))
        with self.assertRaisesRegex(hs.JobError, "memory") as caught:
            plan(k=np.broadcast_to(1.0, 10**12))
        self.assertIsInstance(caught.exception, MemoryError)

    def test_a_sweep_of_odeint_beyond_the_address_space(self):
        def oscillator(y, t, *constants):
            return [y[1], -sum(constants) * y[0]]

        axis, t = hs.axis(np.linspace(1, 2, 100_000)), np.linspace(0, 1, 100_000)
        for count, reason in (2, "memory"), (4, "grid"):
            with self.assertRaisesRegex(hs.JobError, reason):
                hs.odeint(oscillator, [1, 0], t, args=(axis,) * count)

    def test_poles_that_have_a_solution(self):
        coulomb = hs.solve(JOB, w="1/t", start=PUSHED)
        later = hs.solve(JOB, w="1/t", t=[1e-9, 10], start={"z": 1e-9, "z'": 1})
        self.assertAlmostEqual(coulomb["F"].item(), later["F"].item(), delta=1e-7)
        free = hs.solve(JOB, w="1/t", q=[0], a=[1])
        self.assertAlmostEqual(free["F"].item(), math.cos(10), delta=1e-9)


class Extremes(Bounded):
    def reduce(self, expression):
        return hs.solve("z'' = -z", start=START, t=10, a=[0], output={"F": expression})["F"].item()

    def test_an_infinite_function(self):
        self.assertEqual(self.reduce("max(z^2 + (1 + z'^2)/a)"), math.inf)
        self.assertEqual(self.reduce("min(-1/a - z)"), -math.inf)
        self.assertEqual(self.reduce("mean(z^2/a)"), math.inf)

    def test_a_function_that_overflows_at_times(self):
        self.assertEqual(self.reduce("max(exp(800*z) + a)"), math.inf)
        self.assertAlmostEqual(self.reduce("max(1e307*z + a)") / 1e307, 1, delta=1e-9)

    def test_impacts_that_rounding_sustains(self):
        """These points could bounce by one unit in the last place until the limit of steps."""
        job = {
            "equations": "x'' + 0.1*x' + k*x + x^3 = 10*cos(t)",
            "start": {"x": 1, "x'": 0},
            "t": 100,
            "events": {"wall": {"when": "x < -1", "set": {"x'": "-0.9*x'"}}},
            "output": {"F": "diff(x(100), k)"},
        }
        for k in np.array([2, 19, 20, 39]) / 100 + 1:
            with self.subTest(k), self.assertWarnsRegex(hs.PointsWarning, "infinitely often"):
                hs.solve(job, k=[k])

    def test_a_sum_of_many_terms(self):
        def solve(force):
            return hs.solve(f"z'' = {force}", start=START, t=3, output="z(3)")["F"].item()

        terms = [f"0.01*sin({k}*z)" for k in range(1, 49)]
        groups = [f"tanh(1e-9*({' + '.join(terms[k : k + 8])}))" for k in range(0, 48, 8)]
        expected = solve(f"-z + 1e9*({' + '.join(groups)})")
        self.assertAlmostEqual(solve("-z + " + " + ".join(terms)), expected, delta=1e-7)


class Interrupt(BaseException):
    pass


class Interrupts(Bounded):
    """Each call would take seconds or more, almost all in the phase that the test names. A timer
    keeps sending signals. The interpreter answers only one after a call of the library returns, so
    several answers at one instruction show that the library polls."""

    ANSWERS = 10

    def assert_interrupted(self, call):
        answers = collections.Counter()

        def answer(number, frame):
            place = frame.f_code, frame.f_lasti
            answers[place] += 1
            if answers[place] == self.ANSWERS:
                raise Interrupt

        signal.signal(signal.SIGPROF, answer)
        signal.setitimer(signal.ITIMER_PROF, 0.01, 0.01)
        try:
            self.assertRaises(Interrupt, call)
        finally:
            signal.setitimer(signal.ITIMER_PROF, 0)

    def test_searching_for_breakpoints(self):
        w = " + ".join(f"abs(sin({100 + k}*t))" for k in range(40))
        job = JOB | {"let": {"w": w}, "tolerance": 1e-14}  # the Hill methods take it
        self.assert_interrupted(lambda: hs.plan(job))

    def test_searching_for_a_period(self):
        w = " + ".join(f"abs(sin({math.sqrt(1e5 * k):.3f}*t))" for k in range(2, 50))
        job = JOB | {"let": {"w": w}, "output": {"F": "mu"}}
        self.assertRaisesRegex(hs.JobError, "no common period", hs.plan, job)  # without a search

    def test_subdividing_towards_a_tiny_breakpoint(self):
        t = np.r_[0, np.geomspace(1e-300, 0.5, 10_000), 2]
        drive = {"table": (t, np.cos(t)), "interpolation": "linear"}
        job = {"equations": "z'' = -(1e16 + W(t))*z", "start": START, "t": 2, "output": "z(2)"}
        self.assert_interrupted(lambda: hs.solve(job, W=drive))

    def test_locating_events_among_subnormal_numbers(self):
        job = {
            "equations": ["x' = -x", "y' = -a*y"],
            "start": {"x": 1, "y": -1e-305},
            "t": 1000,
            "events": {f"event{k}": {"when": f"{k + 1}*y > 0"} for k in range(16)},
            "output": {"F": "y(1000)", **{f"n{k}": f"count(event{k})" for k in range(16)}},
        }
        self.assert_interrupted(lambda: hs.solve(job, a=np.linspace(1, 2, 640), threads=1))

    def test_tracing_boundaries(self):
        job = {"equations": "z'' = -(a - 2*q*cos(2*t))*z", "q": np.linspace(0, 1e3, 200)}
        job |= {"a": [-2, 2e5]}
        self.assert_interrupted(lambda: hs.boundaries(**job))

    def test_a_point_a_curve_and_threads(self):
        equation = "z'' = -a*z" + "".join(f" - 0.01*sin({k}*z)" for k in range(1, 7))
        job = {"equations": equation, "start": START, "t": 1000, "output": "z(1000)"}
        plan = hs.plan(job | {"grid": {"a": [1]}})
        before = plan(a=1.0)["F"]
        self.assert_interrupted(lambda: plan.curve(a=1e6, t=[0, 1000]))
        self.assert_interrupted(lambda: plan(a=1e6))
        # A thread that went on to the end of its points would outlast KILL_AFTER_S.
        self.assert_interrupted(lambda: plan(a=np.full(5000, 1e7), threads=3))
        self.assertEqual(plan(a=1.0)["F"], before)


COMMA_CHARMAP = "CHARMAP\n<U0000>..<U007F> \\x00\nEND CHARMAP\n"
COMMA_LOCALE = 'LC_NUMERIC\ndecimal_point ","\nthousands_sep ""\ngrouping -1\nEND LC_NUMERIC\n'


class Locale(unittest.TestCase):
    def test_a_decimal_comma(self):
        def solve():
            equations = ["y'' = -0.5*sin(y)", "z'' = -(1 + cos(y))*z"]
            return hs.solve(equations, start={"y": "A", "y'": 0}, A=[0, 1], output="mu")["mu"]

        expected = solve()
        with tempfile.TemporaryDirectory() as name, mock.patch.dict(os.environ, LOCPATH=name):
            folder = Path(name)
            (folder / "charmap").write_text(COMMA_CHARMAP)
            (folder / "source").write_text(COMMA_LOCALE)
            command = ["localedef", "-c", "-f", "./charmap", "-i", "./source", "./comma"]
            subprocess.run(command, cwd=folder, capture_output=True, check=False)  # it warns
            locale.setlocale(locale.LC_NUMERIC, "comma")
        self.addCleanup(locale.setlocale, locale.LC_NUMERIC, "C")
        self.assertFalse(np.isnan(expected).any())
        np.testing.assert_array_equal(solve(), expected)
        self.assertEqual(locale.localeconv()["decimal_point"], ",")


if __name__ == "__main__":
    unittest.main()
