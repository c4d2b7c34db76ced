"""The Runge-Kutta method, against closed forms and against Taylor series on the small job.

A mean field beside a job makes its Jacobian too large for Taylor series. Whatever such a job
returns has therefore been computed by Runge-Kutta steps.
"""

import random
import unittest
import warnings

import equivalent_jobs
import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less
from true_values import assert_covers

P = np.array([0.5, 1, 1.7])
DONE, FAILED = 1, 2


def make_job(equations, start, outputs, end=6, count=7, **keys):
    return {
        "equations": equations,
        "start": start,
        "let": {},
        "t": {"from": 0, "to": end, "count": count},
        "grid": {"p": list(P)},
        "output": {f"o{k}": text for k, text in enumerate(outputs)},
        "tolerance": 1e-7,
    } | keys


def enlarge(job):
    return equivalent_jobs.add_mean_field(job, random.Random(1))


def add_ring(job):
    """Runge-Kutta steps begin, and Taylor series take the points that need them."""
    return equivalent_jobs.add_ring(job, random.Random(1), sizes=[100]) | {"solver": "runge-kutta"}


def driven(u, outputs=("x(end)", "mean(x)"), **keys):
    return make_job([f"x' = -p*x + {u}"], {"x": 1}, outputs, **keys)


class Case(unittest.TestCase):
    def setUp(self):
        warnings.simplefilter("ignore")

    def compare(self, job, extension=enlarge, largest_error=1e-4):
        true, chart = hs.solve(job, tolerance=1e-12), hs.solve(extension(job))
        for name, text in job["output"].items():
            with self.subTest(equation=job["equations"][0], output=text):
                exists = ~np.isnan(true[name])
                assert_array_equal(~np.isnan(chart[name]), exists)
                error = np.add(chart.error[name], true.error[name], dtype=float)[exists]
                assert_array_less(abs(chart[name] - true[name])[exists], error + 1e-300)
                assert_array_less(error, largest_error * abs(true[name][exists]).max() + 1e-300)
        return chart


class Inputs(Case):
    def test_no_pulse_is_missed(self):
        for u in (
            "1e4*exp(-((t - 2*p)/1e-4)^2)",
            "1e3/cosh(1e3*(t - 2*p))^2",
            "1e3*sech(1e3*(t - 2*p))",
            "1e3/(1 + (1e3*(t - 2*p))^8)",
            "1e3*(tanh(1e4*(t - 2*p)) - tanh(1e4*(t - 2*p) - 10))",
            "1e3/(1 + exp(1e4*(2*p - t)))/(1 + exp(1e4*(t - 2*p) - 10))",
            "100*exp(1e4*(cos(3*t + p) - 1))",
            "100*sin(t + p)^20000",
            "1e6*(2*p < t < 2*p + 1e-6)",
            "1e3*(sin(t + p/2) > 0.999999)",
            "-5*exp(-((x - 0.5)/1e-3)^2)",
        ):
            self.compare(driven(u, tolerance=1e-4), largest_error=1e-2)

    def test_jumps_and_kinks_at_known_times(self):
        for u in (
            "floor(p*t) + ceil(t/p) - round(2*t)",
            "mod(t, p)*sign(cos(t^2))",
            "min(t, 4 - p*t) + abs(abs(t - 3) - p)",
            "(t > 0) + (t >= 6) + (t > 0.3) - (t > 3*0.1)",
            "where(t > 2, 1/(t - 1), 0)",
            "(mod(floor(t/p), 2) == 1)",
        ):
            self.compare(driven(u, ["x", "max(x)", "mean(x^2)"]))
        self.compare(driven("3*(1 < t < 2)", ["max(x')", "min(x', t > 2)", "first(x' > 1)"]))

    def test_tables(self):
        samples = {"t": [1, 2, 2.5, 4, 5], "w": [1, 3, -1, 2, 0.5]}
        for interpolation, outside in ("cspline", "extrapolate"), ("linear", "constant"):
            data = {"W": {"table": samples, "interpolation": interpolation, "outside": outside}}
            self.compare(driven("W(p*t) + W(6 - t)", data=data))
        chart = hs.solve(enlarge(driven("W(1 + p*t)", data={"W": {"table": samples}})))
        assert_array_equal(chart.status, [DONE, FAILED, FAILED])

    def test_events_of_one_instant_keep_their_order(self):
        events = {
            "dose": {"every": 0.1, "from": 0, "count": 12, "set": {"x": "x + 1 + (t == 0.3)"}},
            "halve": {"at": [0.3, "p", "p", 6], "set": {"x": "x/2"}},
            "late": {"when": "t > 3", "set": {"x": "x + t"}},
        }
        outputs = ["x", "max(x)", "count(dose)", "count(halve, 0.3 <= t <= 1)", "x(first(halve))"]
        self.compare(driven("0", [*outputs, "min(x, 0.3 < t < 1)"], events=events, count=61))
        self.compare(driven("0", ["x(0)", "x(0.3)", "x(end)", "mean(x, t > 1)"], events=events))

    def test_singularities_that_the_solution_passes(self):
        self.compare(make_job(["x' = p*x/(1 - exp(-x))"], {"x": -1}, ["x(end)"]))
        self.compare(make_job(["x' = 1/(1 + x^(p + 0.2)) - x"], {"x": 0}, ["x(end)"]))
        self.compare(make_job(["z' = i*p*z - z + 1"], {"z": 0}, ["mean(abs(z))", "max(abs(z))"]))


class Errors(Case):
    def test_a_state_in_small_units_meets_its_own_tolerance(self):
        job = make_job(["x'' = -100*p*x + 1e-20"], {"x": 0, "x'": 0}, ["x"])
        assert_array_equal(self.compare(job, largest_error=2e-7).status, DONE)
        local = hs.solve(enlarge(job), error_control="local")
        true = (1 - np.cos(60 * P**0.5)) / P
        assert_array_less(abs(1e22 * local["o0"][:, -1] - true), 1e-4)

    def test_the_drift_of_a_conserved_quantity_needs_no_tiny_steps(self):
        job = make_job(["x'' = -p*x"], {"x": 1, "x'": 0}, ["max(abs(x'^2 + p*x^2 - p))"])
        chart = hs.solve(enlarge(job) | {"max_steps": 300})
        assert_array_less(chart["o0"], chart.error["o0"])
        assert_array_less(chart.error["o0"], 1e-6)

    def test_the_rounding_error_of_a_coefficient_is_propagated(self):
        chart = hs.solve(enlarge(make_job(["x' = 1e12*((1 + p/1e12) - 1)"], {"x": 0}, ["x(1)"])))
        assert_covers(chart, P, name="o0")

    def test_chaos_has_infinite_errors_also_in_rotating_angles(self):
        job = make_job(["x'' = 1.5*cos(2*t/3) - x'/2 - sin(x)"], {"x": "1e4 + p", "x'": 0}, ["x"])
        job |= {"t": [0, 10, 900], "tolerance": 1e-4}
        chart = hs.solve(enlarge(job | {"t": {"to": 900}}) | {"t": job["t"]})
        assert_array_equal(np.isinf(chart.error["o0"]), [[False, False, True]] * 3)

    def test_sensitivities(self):
        self.compare(driven("sin(t)", ["diff(x(end), p)", "diff(mean(x^2), p)"]))

    def test_a_pole_fails_its_point_and_keeps_earlier_values(self):
        chart = hs.solve(enlarge(make_job(["x' = p*x^2/8"], {"x": 1}, ["x"])))
        assert_array_equal(chart.status, [DONE, DONE, FAILED])
        assert_array_less(abs(chart["o0"][:, 4] - 1 / (1 - P / 2)), chart.error["o0"][:, 4])


class Deferral(Case):
    def test_the_logarithm_of_a_decayed_state(self):
        job = make_job(["x' = -20*p*x"], {"x": 1}, ["log(x(6))"])
        self.compare(job, add_ring, largest_error=1e-6)
        chart = hs.solve(enlarge(job))
        assert_array_equal(chart.status, DONE)
        assert_array_less(abs(chart["o0"] + 120 * P), chart.error["o0"])
        assert_array_less(chart.error["o0"], 1e-5)

    def test_a_state_that_decays_and_returns(self):
        job = make_job(["x' = 16*p*(t - 3)*x*(1 - x)"], {"x": 0.5}, ["x(6)"])
        local = hs.solve(add_ring(job), error_control="local")
        assert_array_less(abs(local["o0"] - 0.5), 1e-4)
        self.compare(job, lambda job: equivalent_jobs.add_ring(job, random.Random(1), sizes=[300]))
        chart = hs.solve(enlarge(job))
        assert_array_less(abs(chart["o0"] - 0.5), chart.error["o0"])

    def test_a_decayed_state_is_carried(self):
        job = {"index": {"j": 40}, "equations": "x[j]' = (r + j/400)*x[j]*(1 - x[j])", "carry": "r"}
        chart = hs.solve(job, start={"x": 0.5}, t=60, r=[-1, 1], tolerance=1e-5, output="x[0](60)")
        np.testing.assert_allclose(chart["F"], [np.exp(-60), 0.5], rtol=1e-5)

    def test_the_time_of_a_flat_maximum(self):
        job = make_job(["x' = (1 + p)*(1 - x)"], {"x": 0}, ["argmax(x)"], tolerance=1e-5)
        self.compare(job, add_ring, largest_error=1e-2)

    def test_stiff_points_beside_others(self):
        job = make_job(["x' = 10^(8*p - 4)*(cos(t) - x)"], {"x": 1}, ["x", "mean(x)"])
        self.compare(job, add_ring)

    def test_a_refusal_names_the_feature(self):
        for job, feature in (
            (driven("0", ["lnabs(x(6))"]), "an output uses lnabs"),
            (make_job(["x'' = -p*sign(x)"], {"x": 1, "x'": 0}, ["diff(x(6), p)"]), "diff is"),
        ):
            with self.assertRaisesRegex(hs.JobError, f"Jacobian .*{feature}"):
                hs.solve(enlarge(job))


class Progress(Case):
    def test_unfinished_points_count(self):
        """The points take the same steps, so that none is finished before the others."""
        job = enlarge(make_job(["x'' = -x"], {"x": 1, "x'": 0}, ["p*x(end)"], end=300))
        reports = set()
        hs.solve(job, threads=1, progress=lambda done, _: reports.add(done))
        self.assertTrue(reports & {1, 2})


class Bytes(Case):
    """The points differ in their steps, repetitions, windows, chaos and stiffness."""

    def list_jobs(self):
        equations = [
            "x'' = 9*(p*cos(2*t) - sin(x)) - 1.5*x' + (t > 9*p)",
            "y' = where(p > 1.55, 1e6, 1)*(tanh(x) - y)",
        ]
        events = {"kick": {"every": "20*p", "set": {"y": "y/2"}}}
        for outputs in ["y(end)", "mean(y^2, t > 20*p)"], ["y", "max(y*x', t > 20*p)"]:
            job = make_job(equations, {"x": 0, "x'": 0, "y": 0}, outputs, 40, events=events)
            job |= {"tolerance": 1e-4, "grid": {"p": list(np.linspace(0.1, 1.6, 21))}}
            yield equivalent_jobs.add_ring(job, random.Random(0), sizes=[30])

    def test_batches_and_threads(self):
        for job in self.list_jobs():
            plan, p = hs.plan(job), np.array(job["grid"]["p"])
            whole = plan(p=p, threads=1)
            for part, threads in (np.s_[17:], 1), (np.s_[::-3], 1), (np.s_[:], 3):
                other = plan(p=p[part], threads=threads)
                for name in job["output"]:
                    assert_array_equal(other[name], whole[name][part])
                    assert_array_equal(other.error[name], whole.error[name][part])


if __name__ == "__main__":
    unittest.main()
