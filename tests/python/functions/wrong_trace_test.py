"""A trace that is wrong only in a rarely entered branch must be noticed by every front end."""

import copy
import functools
import logging
import math
import re
import types
import unittest
import warnings
from unittest import mock

import hillsweep as hs
import numpy as np
from bouncing_ball import FALL, K, bounce, vary
from hillsweep._trace import coverage, sandbox
from numpy.testing import assert_allclose
from solver.true_values import assert_covers

MISMATCH = "do not match it"
GLOBAL_K = 1.0


def lose(k, instead=1.0):
    """The parameter k, but a constant in the trace."""
    return instead if hasattr(k, "node") else k


def contact(y, t, k):
    return [y[1], -9.81 + 100 * lose(k) * max(-y[0], 0)]


class CopiedObject(unittest.TestCase):
    """The sandbox is made to lose the assignment, so that only the comparison is left."""

    def setUp(self):
        def forget(box, proxy, memo):
            forgetful = mock.Mock(setdefault=lambda _, new: new)
            box.returned = forgetful
            return box.convert(sandbox.Read(copy.copy(proxy._original), None))

        self.enterContext(mock.patch.object(sandbox.Sandbox, "duplicate", forget))

    def test_solve_and_plan(self):
        for k in K:  # the trace is right at this value
            with self.subTest(k), self.assertRaisesRegex(hs.TraceError, MISMATCH):
                hs.solve(vary(copy.copy, k), **FALL)
        with self.assertRaisesRegex(hs.TraceError, MISMATCH):
            hs.plan(vary(copy.copy), start=FALL["start"], t=6)

    def test_a_loop_over_odeint(self):
        rates = vary(copy.deepcopy)
        with self.assertWarnsRegex(hs.FallbackWarning, MISMATCH):
            ends = [hs.odeint(rates, [100, 0], [0, 6], (k,))[-1, 0] for k in K]
        assert_allclose(ends, bounce(K), atol=1e-3)


class Branches(unittest.TestCase):
    def check(self, rates, start, end):
        """The lost parameter has the same value in the trace as at the middle point."""
        times, ks = np.linspace(0, end, 101), [0.5, 1, 2]
        calls = [
            lambda: hs.solve(rates, start=start, t=end, k=ks, output="y0(end)", threads=1),
            lambda: hs.plan(rates, start=start, t=end),
            lambda: hs.odeint(rates, start, times, (1.0,), fallback=False),
            lambda: hs.odeint(rates, start, times, (hs.axis(ks),)),
            lambda: hs.solve_ivp(
                lambda t, y, k: rates(y, t, k), (0, end), start, args=(1.0,), fallback=False
            ),
        ]
        for k, call in enumerate(calls):
            with self.subTest(call=k), self.assertRaisesRegex(hs.TraceError, MISMATCH):
                call()

    def test_a_hard_contact(self):
        self.check(lambda y, t, k: [y[1], -9.81 + 1e8 * lose(k) * max(-y[0], 0)], [100, 0], 6)

    def test_a_shallow_contact_far_from_the_origin(self):
        def rates(y, t, k):
            return [y[1], -9.81 + 1e4 * lose(k) * max(6.4e6 - y[0], 0)]

        self.check(rates, [6.4e6 + 100, 0], 6)

    def test_a_short_dose(self):
        self.check(lambda y, t, k: [lose(k) if 337.3 < t < 337.301 else 0], [0], 1000)

    def test_a_branch_that_needs_two_conditions(self):
        def rates(y, t, k):
            return [lose(k) * (y[1] > 3) * (t < 3.001), 1]

        self.check(rates, [0, 0], 1000)

    def test_a_smooth_pulse(self):
        self.check(lambda y, t, k: [lose(k) * math.exp(-(((t - 337.3) / 1e-3) ** 2))], [0], 1000)

    def test_a_dose_after_many_steps(self):
        def rates(y, t, k):
            return [y[1], -y[0] + (lose(k) if 19_000.3 < t < 19_000.31 else 0)]

        self.check(rates, [1, 0], 20_000)

    def test_one_of_many_variables(self):
        def rates(y, t, k):
            gain = np.array([1] * 23 + [lose(k)] + [1] * 16)
            return 1 + gain * (abs(y) < 1e-3)

        self.check(rates, -np.arange(1.0, 41), 50)

    def test_a_branch_that_the_equations_lack(self):
        self.check(lambda y, t, k: [y[1], lose(k, 0) * (337.3 < t < 338.4) - y[0]], [0, 1], 1000)

    def test_a_global_variable_that_changes_in_a_loop(self):
        global GLOBAL_K

        def rates(y, t):
            return contact(y, t, GLOBAL_K)

        ends = []
        with self.assertWarnsRegex(hs.FallbackWarning, MISMATCH):
            for k in K:
                GLOBAL_K = k
                ends.append(hs.odeint(rates, [100, 0], [0, 6])[-1, 0])
        assert_allclose(ends, bounce(K), atol=1e-3)


class Types(unittest.TestCase):
    """Only numbers enter the branch, so the trace has no sign of it."""

    def test_a_dose_behind_a_test_of_the_type(self):
        @functools.singledispatch
        def dispatch(t):
            return False

        dispatch.register(float, lambda t: True)

        for is_number in [
            lambda t: type(t) is float or type(t) is np.float64,
            lambda t: hasattr(t, "__round__") and not hasattr(t, "node"),
            lambda t: (t > -1) is True,
            lambda t: t.__class__.__name__.startswith("float"),
            dispatch,
        ]:

            def rates(y, t, k, is_number=is_number):
                return [(10.0 if is_number(t) and 5 < t < 5.03 else 0.0) - k * y[0]]

            with self.subTest(is_number), self.assertRaisesRegex(hs.TraceError, MISMATCH):
                hs.solve(rates, start={"x": 1}, t=20, k=K, output="x(end)")
            with self.subTest(is_number), warnings.catch_warnings(action="ignore"):
                assert_allclose(hs.odeint(rates, [0], np.arange(21), (0.0,))[-1], 0.3, 1e-5)

    def test_a_branch_that_only_the_last_point_enters(self):
        def rates(y, t, k):
            return [k - y[0] - lose(k, 0) * (y[0] > 70)]

        ks = np.linspace(0, 80, 30)
        for keys in {"k": ks}, {"points": {"k": ks}}:
            with self.subTest(keys), self.assertRaisesRegex(hs.TraceError, MISMATCH):
                hs.solve(rates, start={"x": 1}, t=20, output="x(end)", **keys)
        with self.assertRaisesRegex(hs.TraceError, MISMATCH):
            hs.odeint(rates, [1], [0, 20], (hs.axis(ks),))

    def test_a_smooth_function_is_checked_without_another_integration(self):
        with mock.patch.object(coverage, "follow") as follow:
            hs.odeint(lambda y, t: np.exp(-y) - np.tanh(t), [1], np.arange(20))
        follow.assert_not_called()


DOSES = {"3": 5.0, "day 3": 5.0}


class Text(unittest.TestCase):
    def solve(self, dose):
        def rates(y, t, k):
            return [dose(t, k) - k * y[0]]

        return hs.solve(rates, start={"x": 1}, t=36500, k=K / 1e5, output="x(end)")

    def test_text_that_decides_a_dose(self):
        def handle(t, k):
            try:
                return DOSES[f"day {int(t)}"]
            except KeyError:
                return 0

        for dose in [
            lambda t, k: DOSES.get(str(int(t)), 0),
            lambda t, k: DOSES.get("day " + str(int(t)), 0),
            lambda t, k: DOSES.get(f"day {t:.0f}", 0),
            lambda t, k: "day %s" % int(t) in {"day 3"},  # noqa: UP031
            lambda t, k: "day {}".format(int(t)) == "day 3",  # noqa: UP032
            lambda t, k: " ".join(["day", str(int(t))]).upper().endswith(" 3"),
            lambda t, k: bool(re.fullmatch("3", str(int(t)))),
            handle,
        ]:
            with self.subTest(dose), self.assertRaisesRegex(hs.TraceError, "this text was made"):
                self.solve(dose)

    def test_text_that_is_stored_or_shown(self):
        def report(t, k):
            model = types.SimpleNamespace(name=f"decay with k = {k}".replace(".", "_"))
            line = "%s: %s" % (model.name, np.array([t, k]))  # noqa: UP031
            if line and t < 0:
                print(line, str(t).rjust(9))
                raise ValueError(line)
            logging.getLogger("model").debug(line)
            return 0

        assert_covers(self.solve(report), np.exp(-0.365 * K), rtol=1e-15)

    def test_a_function_of_time_alone_is_sampled(self):
        def dose(t):
            return DOSES.get(f"day {int(t)}", 0)

        with warnings.catch_warnings(action="ignore"):
            y = hs.odeint(lambda y, t: dose(t), [0], [0, 365], fallback=False)
        assert_allclose(y[-1], 5, 1e-7)


class Jobs(unittest.TestCase):
    """Each kind of job must yield a solution for the comparison."""

    def check(self, rates, **keys):
        job = {key: x for key, x in (FALL | keys).items() if x is not None}
        with self.subTest(keys), warnings.catch_warnings(action="ignore"):
            self.assertRaisesRegex(hs.TraceError, MISMATCH, hs.solve, rates, **job)

    def check_keys(self, rates):
        random = {"kick": {"rate": 1, "set": {"v": "v + U"}}}
        for keys in [
            {"k": None, "points": {"k": K, "h": [100, 90, 80]}, "start": {"x": "h", "v": 0}},
            {"start": {"x": [100, 120], "v": 0}},
            {"start": {"u": np.array([100.0, 0])}, "output": "u[0](6)"},
            {"start": {"x": 100, "x'": 0}},
            {"t": "T", "T": [6, 7], "c": [1, 2], "output": "c*x(T)"},
            {"carry": "k"},
            {"find": {"h": 100}, "such_that": "x(6) = 40", "start": {"x": "h", "v": 0}},
            {"find": {"k": {"from": 1, "to": 3}}, "such_that": "x(6) = 46", "k": None},
            {"steady": {"after": 10}, "t": None, "output": "x(0)"},
            {"t": None, "output": "mu"},
            {"events": {"drop": {"at": 1, "set": {"v": "v - 1"}}}},
            {
                "events": random,
                "noise": {"uniform": "U"},
                "output": "n",
                "n": "expect(count(kick))",
            },
        ]:
            self.check(rates, **keys)

    def test_keys_of_the_job(self):
        self.check_keys(contact)

    def test_keys_of_a_job_whose_equations_lack_the_branch(self):
        self.check_keys(lambda y, t, k: [y[1], -9.81 + lose(k, 0) * (abs(t - 2.3) < 0.011)])

    def test_the_coefficient_of_a_noise(self):
        def rates(y, t, k, xi):
            return [y[1], -9.81 + (100 * k + lose(xi, 0)) * max(-y[0], 0)]

        self.check(rates, noise="xi", output="expect(x(6))")

    def test_a_dose_whose_time_is_an_expression(self):
        def rates(y, t, k, begin):
            return [lose(k) * (begin < t < begin + 1e-3), 0]

        self.check(rates, begin="T/3", T=10)

    def test_complex_variables(self):
        self.check(
            lambda y, t, k: [1j * y[0] * (1 + lose(k) * (abs(t - 3) < 1e-4))],
            start={"x": 1j},
            output="re(x(6))",
        )

    def test_a_delay(self):
        def rates(y, t, k, past):
            return [-past(t - 1)[0] + lose(k) * (abs(t - 3) < 1e-4), 0]

        self.check(rates)


if __name__ == "__main__":
    unittest.main()
