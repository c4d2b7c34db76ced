"""With "carry", a drive keeps its phase, and no part of a point is discarded unasked."""

import re
import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose, assert_array_equal
from scipy.integrate import solve_ivp
from scipy.special import sindg

# From 0, x equals (sin(t) - cos(t) + exp(-t))/2 times r.
FILTER = {"equations": "x' = r*sin(t) - x", "start": {"x": 0}, "t": 70, "grid": {"r": [1, 2]}}
LAST_PERIOD = 22 * np.pi
DOSE = {"every": 1, "set": {"n": "n + 1"}}
COUNTER = {
    "equations": "n' = 0",
    "start": {"n": 0},
    "t": 10,
    "grid": {"k": [1, 2, 3]},
    "carry": "k",
}

TANK = {
    "equations": "x' = (r - x)/tau + 1e-6*sin(2*pi*t/24)",
    "start": {"x": 0},
    "t": 40,
    "let": {"tau": 20},
    "grid": {"r": [10, 20]},
}


def solve(*job, output, **keys):
    return hs.solve(*job, output={"F": output}, threads=1, **keys)["F"]


def find_handover(job, **keys):
    """Returns the start of the second point."""
    return solve(job, carry={"along": "r"} | keys, output="x(t[0])")[1]


def sample_first_point(job, time):
    return solve(job, r=1, output=f"x({time!r})")


class Phase(unittest.TestCase):
    def test_a_resonance_is_followed_to_its_end(self):
        def rates(t, y, w):
            return [y[1], 0.3 * np.cos(y[2]) - 0.1 * y[1] - y[0] - y[0] ** 3, w]

        frequencies, y, true = np.linspace(1.2, 1.7, 16), [0, 0, 0], []
        late = np.linspace(185, 200, 600)
        for w in frequencies:
            solution = solve_ivp(rates, (0, 200), y, "LSODA", late, args=(w,), rtol=1e-7, atol=1e-9)
            y = solution.y[:, -1]
            true.append(solution.y[0].max())
        job = {"equations": "x'' + 0.1*x' + x + x^3 = 0.3*cos(w*t)", "start": {"x": 0, "x'": 0}}
        job |= {"t": 200, "carry": "w", "w": frequencies, "output": "max(x, t > 185)"}
        self.assertGreater(true[-1], 1.5)
        for keys in {}, {"error_control": "local"}, {"solver": "runge-kutta"}:
            assert_allclose(solve(**job, **keys), true, atol=0.01)

    def test_the_time_of_the_handover(self):
        kick = {"kick": {"every": "pi", "from": 0, "set": {"x": "x + 1"}}}
        for change, time in [
            ({}, LAST_PERIOD),
            ({"t": [5, 75]}, 5 + LAST_PERIOD),
            ({"t": [0, -70], "equations": "x' = r*sin(t) + x"}, -LAST_PERIOD),
            ({"equations": "x' = r*sign(sin(t)) + cos(3*t) - x"}, LAST_PERIOD),
            ({"equations": "x' = r*(t > 5)*sin(t) + (t > 80) - x"}, LAST_PERIOD),
            ({"events": {"kick": {"at": [0, 80], "set": {"x": "x + 1"}}}}, LAST_PERIOD),
            ({"events": {"halt": {"when": "x > 9", "stop": True}}}, LAST_PERIOD),
            ({"events": kick}, LAST_PERIOD),
            ({"t": 10}, 2 * np.pi),
            (
                {"equations": [FILTER["equations"], "s' = x^2"], "start": {"x": 0, "s": 0}},
                LAST_PERIOD,
            ),
            ({"t": 3}, 3),
            ({"events": {"washout": {"at": 69.5, "set": {"x": 0}}}}, 70),
            ({"events": {"washout": {"when": "t > 69.5", "set": {"x": 0}}}}, 70),
            ({"equations": "x' = r*sin(t) + (t > 69.5) - x"}, 70),
            ({"equations": "x' = r*(t > 5) + t/70 - x"}, 70),
            ({"equations": "x' = r*sin(exp(-t)) - x/70"}, 70),
            ({"equations": "x' = r*sin(t)*t/9 - x", "t": "6*pi"}, 6 * np.pi),
        ]:
            with self.subTest(change):
                job = FILTER | change
                assert_allclose(find_handover(job), sample_first_point(job, time), rtol=1e-7)

    def test_a_sweep_from_the_frequency_zero(self):
        def respond(w, x):
            """Returns x(10), and x after the last whole period."""
            last = np.floor(10 * w / (2 * np.pi)) * 2 * np.pi / w if w > 0.7 else 10
            t = np.array([10, last])
            return (np.cos(w * t) + w * np.sin(w * t) - np.exp(-t)) / (1 + w**2) + x * np.exp(-t)

        frequencies, x, true = [0, 0.1, 1, 2], 0, []
        for w in frequencies:
            final, x = respond(w, x)
            true.append(final)
        job = {"equations": "x' = cos(w*t) - x", "start": {"x": 0}, "t": 10, "carry": "w"}
        assert_allclose(solve(job, w=frequencies, output="x(end)"), true, rtol=1e-8)

    def test_a_frequency_from_a_table_of_points(self):
        job = FILTER | {"equations": "x' = r*sin(w*t) - x", "carry": "r"}
        found = solve(job, points={"w": [1, 2]}, output="x(0)")
        assert_array_equal(found, solve(job | {"grid": {"w": [1, 2], "r": [1, 2]}}, output="x(0)"))

    def test_a_stop_hands_over_its_state(self):
        job = FILTER | {"events": {"halt": {"when": "x < -0.25", "stop": True}}}
        assert_allclose(find_handover(job), -0.25)


class Ambiguities(unittest.TestCase):
    def follow(self, job):
        """Returns the start of the second point for each value of "at" that the refusal names."""
        with self.assertRaises(hs.JobError) as caught:
            find_handover(job)
        return [
            find_handover(job, at=at) for at in re.findall(r'to "(\w+)"', str(caught.exception))
        ]

    def test_both_meanings_of_an_envelope(self):
        job = FILTER | {"equations": "x' = r*sin(t)*(1 - exp(-t/9)) - x"}
        true = [sample_first_point(job, x) for x in (LAST_PERIOD, 70)]
        assert_allclose(self.follow(job), true, rtol=1e-7)

    def test_without_a_common_period_only_the_end_is_offered(self):
        for drive in "sin(t) + 0.001*sin(sqrt(2)*t)", "sin(t^2/70)":
            job = FILTER | {"equations": f"x' = r*({drive}) - x"}
            assert_allclose(self.follow(job), [sample_first_point(job, 70)], rtol=1e-7)
            self.assertRaisesRegex(hs.JobError, "period", find_handover, job, at="period")

    def test_a_sampled_drive_needs_its_period(self):
        times = np.linspace(0, 70, 1401)
        job = FILTER | {"equations": "x' = r*W(t) - x"}
        for drive in lambda t: float(sindg(np.degrees(t))), (times, np.sin(times)):
            keys = {"W": drive, "output": "x(t[0])"}
            with self.assertRaisesRegex(hs.JobError, 'key "period".* "at" to "end"'):
                solve(job, carry="r", **keys)
            for change, time in [
                ({"carry": {"along": "r", "at": "end"}}, 70),
                ({"carry": "r", "period": "2*pi"}, LAST_PERIOD),
                ({"carry": "r", "t": LAST_PERIOD}, LAST_PERIOD),
                ({"carry": "r", "format": 2}, 70),
            ]:
                with self.subTest(change):
                    found = solve(job | change, **keys)[1]
                    assert_allclose(found, sample_first_point(FILTER, time), atol=1e-5)

    def test_a_table_that_does_not_jump_in_phase(self):
        times = np.linspace(0, 70, 1401)
        job = FILTER | {"equations": "x' = r*W(t) - x/70"}
        for values in (
            times**2,
            np.exp(-times / 9),
            np.sin(times) * np.exp(-((times - 35) ** 2) / 99),
        ):
            found = solve(job, W=(times, values), carry="r", output="x(t[0])")[1]
            assert_allclose(found, solve(job, W=(times, values), r=1, output="x(70)"), rtol=1e-6)

    def test_only_the_points_after_an_ambiguous_one_fail(self):
        job = {"equations": "x' = t*sin(w*t) - x", "start": {"x": 0}, "t": "2*pi", "carry": "w"}
        with self.assertWarnsRegex(hs.PointsWarning, '"at" to "period"'):
            found = solve(job, w=[1, 2, 2.5, 3], output="x(0)")
        assert_array_equal(np.isnan(found), [False, False, False, True])

    def test_a_search_has_no_handover(self):
        with self.assertRaisesRegex(hs.JobError, "no effect"):
            find_handover(FILTER | {"steady": {"section": "period"}}, at="end")

    def test_both_meanings_of_a_stored_time(self):
        spike = {"when": "v > 1", "set": {"v": 0, "fired": "t"}}
        job = {
            "equations": ["v' = where(t - fired < 2, 0, I)", "fired' = 0"],
            "events": {"spike": spike},
        }
        job |= {"start": {"v": 0, "fired": -10}, "t": 5, "carry": "I"}
        keys = {"I": [1, 1, 1], "output": "first(spike)"}
        with self.assertRaisesRegex(hs.JobError, "age' = 1.*set fired"):
            solve(job, **keys)
        aged = {
            "equations": ["v' = where(age < 2, 0, I)", "age' = 1"],
            "start": {"v": 0, "age": 10},
        }
        aged["events"] = {"spike": spike | {"set": {"v": 0, "age": 0}}}
        assert_allclose(solve(job | aged | {"t": 4.5}, **keys), [1, 2.5, 1])
        forgetful = {"events": job["events"] | {"forget": {"at": 0, "set": {"fired": -10}}}}
        assert_allclose(solve(job | forgetful, **keys), 1)
        assert_allclose(
            solve(job | {"equations": ["v' = I", "fired' = 0"], "t": 2.25}, **keys), [1, 0.75, 0.5]
        )


class Doses(unittest.TestCase):
    def test_the_dose_of_the_final_time_goes_to_the_next_point(self):
        for change, counts in [
            ({}, [9, 10, 10]),
            ({"from": 1}, [9, 10, 10]),
            ({"from": 0}, [10, 10, 10]),
            ({"from": 0.5}, [10, 10, 10]),
            ({"count": 3}, [3, 3, 3]),
            ({"every": 0.1}, [99, 100, 100]),
            ({"before_outputs": True}, [10, 10, 10]),
        ]:
            with self.subTest(change):
                found = solve(COUNTER, events={"dose": DOSE | change}, output="n(end)")
                assert_array_equal(found, np.cumsum(counts))
        for every, end in (0.7, 2.1), (0.1, 0.3):
            found = solve(
                COUNTER | {"t": end}, events={"dose": DOSE | {"every": every}}, output="n(end)"
            )
            assert_array_equal(found, [2, 5, 8])

    def test_the_final_state_does_not_include_it(self):
        job = COUNTER | {"carry": {"along": "k", "at": "end"}, "events": {"dose": DOSE}}
        assert_array_equal(solve(job, output="count(dose)"), 9)

    def test_a_total_includes_every_dose_that_was_given(self):
        job = COUNTER | {"t": 20.5, "events": {"dose": DOSE}}
        assert_array_equal(solve(job, output="n(end)"), [20, 40, 60])


class Drift(unittest.TestCase):
    """The span of TANK has one whole period of 24, and the handover would discard its last 16."""

    def test_a_state_that_still_drifts_fails_the_line(self):
        with self.assertWarnsRegex(hs.PointsWarning, '"at" to "period".* "end"'):
            assert_array_equal(solve(TANK, carry="r", output="x(0)"), [0, np.nan])
        for at, time in ("period", 24), ("end", 40):
            assert_allclose(find_handover(TANK, at=at), -10 * np.expm1(-time / 20), 1e-5)

    def test_the_handover_stands_otherwise(self):
        stop = {"full": {"when": "t > 30", "stop": True}}
        for change, true in [
            ({"let": {"tau": 2}, "t": 28}, -10 * np.expm1(-12)),
            ({"t": 26}, -10 * np.expm1(-1.2)),
            ({"t": 64}, -10 * np.expm1(-2.4)),
            ({"events": stop}, -10 * np.expm1(-1.5)),
            ({"format": 3, "carry": "r"}, -10 * np.expm1(-1.2)),
        ]:
            with self.subTest(change):
                assert_allclose(find_handover(TANK | change), true, 1e-5)

    def test_noise_hides_a_drift(self):
        job = TANK | {"equations": TANK["equations"] + " + 1e-3*xi", "noise": "xi"}
        with self.assertWarnsRegex(hs.PointsWarning, "still drifts"):
            assert_array_equal(solve(job, carry="r", output="sample(x(0))"), [0, np.nan])


if __name__ == "__main__":
    unittest.main()
