"""Events with "before_outputs", whose resets an output at the same instant must see."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
from all_methods import solve
from local_pool import BIN
from numpy.testing import assert_allclose, assert_array_equal
from true_values import assert_all_done, assert_covers

HOURS = np.arange(0, 25, 6.0)


def dose(**timing):
    return timing | {"set": {"A": "A + 100"}, "before_outputs": True}


def make_job(output="A", t=HOURS, **events):
    return {
        "equations": ["A' = -k*A", "n' = 0"],
        "start": {"A": 0, "n": 0},
        "let": {"k": 0.1},
        "t": list(t),
        "events": events,
        "output": {"F": output},
    }


def find_amount(t, *doses):
    return sum(100 * np.exp((x - t) / 10) * (t >= x) for x in doses)


def check(job, true, **keys):
    assert_all_done(solve(job, **keys), true, 1e-6, rtol=1e-15)


class Values(unittest.TestCase):
    def test_each_kind_of_timing(self):
        for timing, doses in [
            ({"at": 0}, [0]),
            ({"at": [12, 12, 13, 24]}, [12, 12, 13, 24]),
            ({"every": 12}, [12, 24]),
            ({"every": 6, "from": 0, "count": 3}, [0, 6, 12]),
            ({"when": "t >= 12"}, [12]),
            ({"when": "t >= 24"}, [24]),
            ({"when": "t >= 0"}, [0]),
            ({"when": "t >= 0", "at_start": "wait"}, []),
            ({"when": "t >= 6 and t < 7 or t >= 18 and A < 50"}, [6, 18]),
            ({"when": "t >= 6 and A > 50"}, []),
            ({"when": "mod(t, 12) < 1"}, [12, 24]),
        ]:
            with self.subTest(timing):
                check(make_job(dose=dose(**timing)), find_amount(HOURS, *doses) + 0 * HOURS)

    def test_each_solver(self):
        job = make_job(dose=dose(at=[0, 12, 24])) | {"tolerance": 1e-3}
        for solver in "taylor", "runge-kutta", "rosenbrock", "chebyshev":
            with self.subTest(solver):
                chart = hs.solve(job, solver=solver)
                assert_covers(chart, find_amount(HOURS, 0, 12, 24), 0.2, rtol=1e-15)

    def test_times_that_differ_by_rounding(self):
        t = np.arange(11) * 0.1
        doses = [0.3, 0.6, 0.7]  # each is below its multiple of 0.1
        true = sum(100 * np.exp((x - t) / 10) * (t > x - 1e-9) for x in doses)
        check(make_job(t=t, dose=dose(at=doses)), true)
        check(make_job("A(0.3)", t, dose=dose(when="t >= 3*0.1")), 100)

    def test_a_flag_on_its_threshold_adds_no_error(self):
        once = dose(when="t >= 12 and n < 1") | {"set": {"A": "A + 100", "n": "n + 1"}}
        check(make_job(dose=once), find_amount(HOURS, 12))

    def test_a_swept_time(self):
        times = np.array([0, 5, 12, 13])
        check(make_job("A(12)", dose=dose(at="T")), find_amount(12, times), T=times)

    def test_a_backward_integration(self):
        job = make_job(t=HOURS[::-1], dose=dose(at=[24, 12]))
        check(job, [100, 100, 200, 200, 200], k=0)
        check(job | {"output": "min(A)"}, 100, k=0)

    def test_other_events_follow_the_outputs(self):
        halve = {"at": 12, "set": {"A": "A/2"}}
        check(make_job(halve=halve, dose=dose(at=12)), [0, 0, 100, 50, 50], k=0)

    def test_triggered_events_precede_the_outputs_too(self):
        events = {
            "refill": {"when": "n > 0.5", "set": {"A": "A + 7"}},
            "alarm": {"when": "A > 150", "set": {"n": "n + 1", "A": 0}},
            "dose": dose(at=[0, 6, 12, 24]),
        }
        check(make_job("A + 1000*n", **events), [100, 1007, 1107, 1107, 2000], k=0)

    def test_a_cascade_that_is_too_long_has_no_value(self):
        events = {
            "up": {"when": "A > n", "set": {"n": "n + 2"}},
            "down": {"when": "n > A and n < 200", "set": {"A": "A + 2"}},
            "kick": {"at": 12, "set": {"A": 1}, "before_outputs": True},
        }
        with self.assertWarns(hs.PointsWarning):
            values = hs.solve(make_job("n", **events), k=0)["F"]
        assert_array_equal(values, [0, 0, np.nan, 200, 200])

    def test_reductions(self):
        last = find_amount(24, 0, 24)
        for output, true in [
            ("min(A)", last - 100),
            ("argmin(A)", 24),
            ("max(A)", last),
            ("max(A, t < 20)", 100),
            ("first(A < 50)", 10 * np.log(2)),
            ("A(end)", last),
            ("A(first(dose))", 0),
            ("section(A, 12, 2)", find_amount(np.array([12, 24]), 0, 24)),
            ("integral(A)", 1000 * (1 - np.exp(-2.4))),
            ("diff(A(24), k)", -24 * (last - 100)),
        ]:
            with self.subTest(output):
                check(make_job(output, dose=dose(at=[0, 24])), true)

    def test_a_curve(self):
        plan = hs.plan(make_job(dose=dose(at=[0, 12]) | {"set": {"A": "A + D"}}), D=[1])
        true = find_amount(HOURS, 0, 12)
        curve = plan.curve(D=100)
        assert_covers((curve["A"], curve.errors["A"]), true, 1e-6, rtol=1e-15)
        curve = plan.curve(D=100, wrt=["D"])
        assert_allclose([curve["A"], 100 * curve.jacobian["A"][:, 0]], [true, true], 1e-8)


class OtherMethods(unittest.TestCase):
    def test_white_noise(self):
        job = make_job("expect(A)", dose=dose(at=[0, 12, 24]))
        job |= {"equations": ["A' = -k*A + xi", "n' = 0"], "noise": {"white": "xi", "paths": 256}}
        assert_covers(hs.solve(job, threads=1), find_amount(HOURS, 0, 12, 24), 3)

    def test_random_events(self):
        loss = {"rate": "k*A", "set": {"A": "A - 1"}}
        job = make_job("expect(A)", loss=loss, first=dose(at=0), later=dose(when="t >= 12"))
        job |= {"equations": ["A' = 0", "n' = 0"], "noise": {"paths": 256}}
        assert_covers(hs.solve(job, threads=1), find_amount(HOURS, 0, 12), 3)

    def test_a_delay_equation(self):
        job = make_job("A + A(t - 1)", dose=dose(at=12))
        check(job | {"equations": ["A' = 0", "n' = A(t - 1)"]}, [0, 0, 100, 200, 200])

    def test_the_reference_solver(self):
        job = make_job(first=dose(at=0), later=dose(when="t >= 12"), last=dose(at=24))
        job["output"] |= {"trough": "min(A)", "strobe": "section(A, 12, 2)"}
        true = find_amount(HOURS, 0, 12, 24)
        with tempfile.TemporaryDirectory() as folder:

            def run(*words):
                command = [BIN / "hillsweep", *words]
                subprocess.run(command, cwd=folder, check=True, capture_output=True)

            for name, keys in ("own", {}), ("gsl", {"solver": "gsl"}):
                Path(folder, f"{name}.json").write_text(json.dumps(job | keys))
                run("run", f"{name}.json", "-j1")
                chart = hs.load(Path(folder, name))
                assert_allclose(chart["F"], true, 1e-7)
                assert_allclose([chart["trough"], *chart["strobe"]], [true[2] - 100, *true[2::2]])
                self.assertTrue(chart.job["events"]["later"]["before_outputs"])
            run("crosscheck", "./own")


class Refusals(unittest.TestCase):
    def test_events_that_cannot_precede_the_outputs(self):
        for event, keys, words in [
            (dose(when="t > 12"), {}, "write t >= T instead"),
            (dose(when="A <= 1"), {}, "a known time"),
            (dose(rate=1), {"output": "expect(A)"}, "a known time"),
            (dose(at=12, stop=True), {}, 'both "stop" and'),
            (
                dose(at=12) | {"set": {"A": "U"}},
                {"noise": {"uniform": "U"}, "output": "expect(A)"},
                "cannot use a random number",
            ),
            (
                dose(at=12) | {"set": {"A": "A(t - 1)"}},
                {"equations": ["A' = -A(t - 1)", "n' = 0"]},
                "cannot use a delayed term",
            ),
        ]:
            with self.subTest(words), self.assertRaisesRegex(hs.JobError, words):
                hs.solve(make_job(dose=event) | keys)


if __name__ == "__main__":
    unittest.main()
