"""Thresholds, jumps and transients that no noise blurs, in jobs that have noise elsewhere."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from scipy.interpolate import interp1d
from true_values import assert_covers

FAILED, LIMITED = 2, 4
REST = {"x": 0, "x'": 0}
LAUNCH = {"x": 0, "x'": 1}


def solve(equations, start, output, paths=1, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(
            [*equations, "w' = xi - w"],
            start=start | {"w": 0},
            noise={"white": "xi", "paths": paths},
            output={"F": f"sample({output})"},
            **{"t": 5, "threads": 1} | keys,
        )


def stop(condition):
    return {"last_event": {"when": condition, "stop": True, "at_start": "stop"}}


class WeakNoise(unittest.TestCase):
    def assert_right(self, true, *job, **keys):
        for paths in 1, 64:
            with self.subTest(job=job, keys=keys, paths=paths):
                assert_covers(solve(*job, paths, **keys), true, 1, slack=1e-12)
        with self.subTest(job=job, keys=keys):
            local = solve(*job, error_control="local", **keys)
            self.assertAlmostEqual(float(local["F"]), true, delta=0.05 * abs(true))

    def assert_limited(self, *job, **keys):
        for paths in 1, 64:
            with self.subTest(job=job, keys=keys, paths=paths):
                chart = solve(*job, paths, **keys)
                self.assertEqual((chart.status, chart.error["F"]), (LIMITED, np.inf))
        with self.subTest(job=job, keys=keys):
            self.assertIn(solve(*job, error_control="local", **keys).status, (FAILED, LIMITED))

    def test_a_start_on_a_threshold(self):
        for landing in stop("x < 0"), stop("x <= 0 and t > 0"):
            self.assert_right(1, ["x'' = -2"], LAUNCH, "end", events=landing, t=1000)
            self.assert_right(3, ["x'' = 1 - t"], REST, "end", events=landing)
            self.assert_right(0, ["x'' = -1"], REST, "end", events=landing)
        self.assert_right(0, ["x'' = -2"], LAUNCH, "end", events=stop("x <= 0"))
        self.assert_right(np.pi, ["x'' = -x"], LAUNCH, "first(x <= 0)")
        self.assert_right(0, ["x'' = -x"], LAUNCH, "first(x >= 0)")

    def test_an_extremum_that_is_a_limit_at_the_start(self):
        self.assert_right(1, ["x' = 1 - x^2"], {"x": 0}, "max(x/t)")
        self.assert_right(1, ["x' = 1 + x"], {"x": 0}, "min(x/(t - 5))", t=[5, 7])
        self.assert_right(0.5, ["x'' = 1 - x"], REST, "max(x/t^2)")

    def test_a_jump_at_the_final_time(self):
        self.assert_right(25, ["x' = 1"], {"x": 0}, "max(floor(t)*x)")
        self.assert_right(20, ["x' = 1"], {"x": 0}, "max(floor(t)*x, t < 5)")
        self.assert_right(5, ["x' = 1"], {"x": 0}, "first(floor(t) > 4.5)")

    def test_a_condition_that_is_undefined_for_a_while(self):
        events = {"add": {"when": "log(x) > -9", "set": {"z": "z + 1"}}}
        job = ["x'' = -x", "z' = 0"], {"x": 1, "x'": 0, "z": 0}, "z(end)"
        self.assert_right(3, *job, t=20, events=events)

    def test_two_crossings_within_a_step(self):
        job = ["x'' = -x", "z' = 0"], LAUNCH | {"z": 0}, "z(end)"
        events = {"add": {"when": "x > sin(1.02) or x' > cos(1)", "set": {"z": "z + 1"}}}
        self.assert_right(3, *job, t=10, events=events)
        events = {
            "add": {"when": "x > sin(0.999)", "set": {"z": "z + 1"}},
            "double": {"when": "x' < cos(1)", "set": {"z": "2*z"}},
        }
        self.assert_right(30, *job, t=22, events=events)

    def test_a_result_that_depends_on_sticking(self):
        self.assert_limited(["x'' = t - sign(x')"], REST, "end", events=stop("x' > 0"), t=90)
        for output in "mean(x' == 0)", "mean(x''^2)", "duration(x' > 1e-9)":
            self.assert_limited(["x'' = 0.3 - sign(x')"], LAUNCH, output)

    def test_a_result_that_chatter_leaves_right(self):
        for output, true in ("duration(x' > 0.5)", 1), ("mean(x' > 0)", 0.85):
            assert_covers(solve(["x'' = 0.5 - sign(x')"], LAUNCH, output), true, 0.5)

    def test_a_transient_of_a_timer(self):
        job = ["q' = r^2*c*exp(-r*c)", "c' = 1"], {"q": 0, "c": 1}, "q(end)"
        for when in "t > 2.1", "c > 3.1":
            events = {"spike": {"when": when, "set": {"c": 0}}}
            assert_covers(solve(*job, events=events, let={"r": 1000}), 1)
            self.assert_limited(*job, events=events, let={"r": 1e8})

    def test_a_pulse_that_shorter_steps_resolve(self):
        job = ["x' = 1 + 1e-9*xi", "q' = exp(-((x - 1.2345)/0.003)^2)/0.003"], {"x": 0, "q": 0}
        self.assert_right(np.sqrt(np.pi), *job, "q(end)")

    def test_a_pulse_that_is_too_narrow(self):
        pulses = [
            "exp(-(u/d)^2)",
            "1/(1 + (u/d)^10)",
            "1 - tanh(u/d)^2",
            "tanh(u/d) - tanh(u/d - 9)",
            "max(0, 1 - abs(u)/d)",
            "max(0, u*(d - u))",
            "x*(u > 0)*(u < d)",
            "(mod(u, 2) < d)",
            "(cos(u) > 1 - d^2)",
        ]
        let = {"u": "x - 1.2345", "d": 1e-7}
        for pulse in pulses:
            self.assert_limited(["x' = 1"], {"x": 0}, f"max({pulse})", let=let)
        for output in f"mean({pulses[0]})", f"first({pulses[0]} > 0.5)":
            self.assert_limited(["x' = 1"], {"x": 0}, output, let=let)

    def assert_pulse_is_found(self, pulse, **keys):
        let = {"u": "x - 1.2345", "v": "y - 2.469", "d": 1e-7, "D": "d*(2 + sin(y))"}
        with self.subTest(pulse=pulse):
            equations = ["x' = 1", "y' = 2", f"q' = ({pulse})/d"]
            chart = solve(equations, {"x": 0, "y": 0, "q": 0}, "q(end)", let=let, **keys)
            self.assertEqual((chart.status, chart.error["F"]), (LIMITED, np.inf))

    def test_the_slope_of_a_steep_ramp(self):
        table = {"table": ([-9, 0, 1e-6, 9], [0, 0, 1, 1]), "interpolation": "linear"}
        job = ["x' = 1", "q' = r'(x - 1.2345)"], {"x": 0, "q": 0}, "q(end)"
        ramps = (
            "min(max(s/d, 0), 1)",
            "max(0, min(1, s/d))",
            "min(max(s, 0), d)/d",
            "1 - max(1 - max(s, 0)/d, 0)",
            "(abs(s) - abs(s - d))/(2*d)",
            "where(s < 0, 0, min(s/d, 1))",
        )
        for keys in *({"let": {"r(s)": x, "d": 1e-6}} for x in ramps), {"r": table}:
            with self.subTest(keys):
                chart = solve(*job, **keys)
                self.assertEqual((chart.status, chart.error["F"]), (LIMITED, np.inf))
        assert_covers(solve(*job, let={"r(s)": ramps[0], "d": 0.5}), 1, 0.5)

    def test_a_spot_in_several_variables(self):
        spot = "q' = exp(-((x - sin(2))^2 + (x' - cos(2))^2)/d^2)/d"
        job = ["x'' = -x", spot], LAUNCH | {"q": 0}, "q(end)"
        self.assert_right(np.sqrt(np.pi) * (1 + 0.002**2 / 16), *job, let={"d": 0.002})
        self.assert_limited(*job, let={"d": 1e-7})
        for pulse in (
            "exp(-(u/d)^2 - (v/(3*d))^2)",
            "exp((-u*u - u*v - 2*v*v)/d^2)",
            "exp((cos(u) + cos(v) - 2)/d^2)",
            "hypot(u, v) < d",
            "sqrt(u^2 + v^2) < d",
            "max(abs(u), abs(v)) < d",
        ):
            self.assert_pulse_is_found(pulse)

    def test_a_pulse_of_varying_width(self):
        job = ["x' = 1", "q' = exp(-(x - 1.2345)^2/D^2)/D"], {"x": 0, "q": 0}, "q(end)"
        self.assert_right(np.sqrt(np.pi), *job, let={"D": "0.002*(1 + w/1e9)"})
        self.assert_limited(*job, let={"D": "1e-7*(1 + t)"})
        for pulse in (
            "abs(u) < D",
            "u^2 < D^2",
            "(D^2/(u^2 + D^2))^3",
            "mod(u, 2) < D",
            "(u > 0)*(u < D)",
            "tanh(u/D) - tanh((u - 3*D)/D)",
        ):
            self.assert_pulse_is_found(pulse)

    def test_a_pulse_in_a_mean_of_a_random_variable(self):
        job = ["x' = 1 + 1e-12*xi"], {"x": 0}, "integral(exp(-((x - 1.2345)/d)^2))/d"
        for paths in 1, 64:
            assert_covers(solve(*job, paths, let={"d": 0.003}), np.sqrt(np.pi), 10)
        self.assert_limited(*job, let={"d": 1e-7})
        reset = {"spike": {"when": "x > 1.5", "set": {"x": 0}}}
        self.assert_limited(["x' = 1"], *job[1:], let={"d": 1e-7}, events=reset)
        self.assert_limited(["x' = xi"], {"x": 0.01}, "mean(abs(x) < 1e-10)")

    def test_one_sample_of_a_pulse_needs_an_error(self):
        job = ["x' = 1 + 1e-12*xi"], {"x": 0}, "integral(exp(-((x - c)/0.002)^2))/0.002"
        chart = solve(*job, c=np.linspace(1, 4, 64), error_control="local")
        np.testing.assert_allclose(chart["F"], np.sqrt(np.pi), rtol=0.3)

    def test_a_peak_in_a_table(self):
        x = np.sort(np.r_[np.linspace(-3, 9, 100) + 0.01, 1e-7 * np.arange(-9, 10)])
        peak = np.exp(-((x / 1e-7) ** 2))
        table = {"x": x, "values": peak, "interpolation": "linear"}
        self.assert_limited(["x' = 1"], {"x": -1.2345}, "mean(U(x))", U=table)
        self.assert_pulse_is_found("U(u)", U=table | {"values": x - peak})
        self.assert_pulse_is_found("U(u, v)", U=table | {"y": x, "values": np.outer(peak, peak)})

    def test_a_long_continuous_table_has_no_jumps(self):
        x = np.linspace(-4, 4, 401)
        job = ["x'' = 0.3*xi - x - x'/5"], {"x": 1, "x'": 0}
        plain = solve(*job, "mean(x^2)", t=100)
        chart = solve(*job, "mean(U(x))", t=100, U={"x": x, "values": x**2})
        assert_covers(chart, plain["F"], 2 * plain.error["F"])

    def test_a_band_that_is_crossed_only_before_its_window(self):
        job = ["x'' = w/4 - x - x'/2"], {"x": 10, "x'": 0}
        assert_covers(solve(*job, "mean(abs(x - 3) < 0.001, t > 50)", t=300), 0, 0.1)

    def test_each_pulse_has_the_window_of_its_own_mean(self):
        peak = {"x": [-20, 2.9999, 3, 3.0001, 20], "values": [0, 0, 1, 0, 0]}
        job = ["x'' = w/4 - x - x'/2"], {"x": 10, "x'": 0}
        for pulse, keys in (
            ("abs(x - 3) < 1e-4", {}),
            ("sech((x - 3)/1e-7)", {}),
            ("U(x)", {"U": peak | {"interpolation": "linear"}}),
        ):
            late = f"mean({pulse}, t > 50)"
            with self.subTest(pulse):
                chart = solve(*job, f"{late} + 1e-9*mean(x^2)", t=300, **keys)
                assert_covers(chart, 0, 0.1, slack=1e-8)
                chart = solve(*job, f"{late} + mean({pulse})", t=300, **keys)
                self.assertEqual((chart.status, chart.error["F"]), (LIMITED, np.inf))

    def test_a_staircase_that_is_only_crossed(self):
        x = np.linspace(-4, 4, 401)
        stairs = interp1d(x, x**2, kind="previous")
        for force in "0", "W(x)/10":
            job = [f"x'' = 0.3*xi - x - x'/5 - {force}"], {"x": 1, "x'": 0}
            chart = solve(*job, "mean(W(x))", t=100, W=stairs)
            self.assertLess(chart.error["F"], 1, force)
        chart = solve(["x'' = -x"], {"x": 1, "x'": 0}, "mean(W(x))", t=20, W=stairs)
        true = stairs(np.cos(np.linspace(0, 20, 200_001))).mean()
        self.assertAlmostEqual(float(chart["F"]), true, delta=min(chart.error["F"], 0.01))

    def test_sticking_to_a_staircase(self):
        x = np.arange(-50, 50) / 10
        rate = interp1d(x, np.where(x < 0.3, 1 - x, -1 - x), kind="previous")
        self.assert_limited(["x' = W(x)"], {"x": 0}, "mean(W(x)^2)", W=rate)

    def test_a_pulse_among_many_terms(self):
        for term in "exp(-((u + 9*(j - 199))/d)^2)", "(-1)^j*tanh((u + 9*floor(j/2 - 99))/d - j)":
            self.assert_pulse_is_found(f"sum({term}, j)", index={"j": 200})

    def test_ordinary_spots_keep_their_errors(self):
        let = {"r": "sqrt((x - w)^2 + y^2 + 1e-18)"}
        for force in "x*exp(-r^2/0.1)", "(w - x)/r", "y*(x - w)/r^2", "(abs(x) < y)":
            equations = [f"x' = y - x + {force}", "y' = w - x"]
            chart = solve(equations, {"x": 1, "y": 1}, "mean(x^2)", let=let, t=100)
            self.assertLess(chart.error["F"], 2, force)

    def test_a_pulse_in_a_matrix_product(self):
        equations = ["x[j]' = 1 + 1e-3*sum(cos(j*k)*exp(-(x[k]/1e-7)^2)/1e-7, k)"]
        chart = solve(equations, {"x[j]": -1.2345}, "x[0](end)", index={"j": 64, "k": 64})
        self.assertEqual((chart.status, chart.error["F"]), (LIMITED, np.inf))

    def test_a_narrow_switch_is_no_pulse(self):
        for sign in "x/(abs(x) + d)", "x/max(abs(x), d)", "where(abs(x) < d, 0, sign(x))":
            self.assert_right(1, ["x' = 1"], {"x": -1.2345}, f"max({sign})", let={"d": 1e-14})

    def test_a_random_path_samples_a_narrow_bin(self):
        chart = solve(["x' = w - x"], {"x": 0}, "mean(abs(x) < 1e-4)/2e-4", t=1e5)
        assert_covers(chart, np.sqrt(2 / np.pi), 0.5)

    def test_the_time_in_a_band_is_uncertain_by_a_step(self):
        band = "0.3 + j*0.002 <= x < 0.3 + (j + 1)*0.002"
        job = {"start": {"x": 0}, "t": 5, "index": {"j": 200}, "noise": "xi", "threads": 1}
        for output in f"duration({band})", f"5*mean({band})":
            chart = hs.solve("x' = 1 + 1e-9*xi", **job, output={"F[j]": f"sample({output})"})
            assert_covers(chart, 0.002, 1)


if __name__ == "__main__":
    unittest.main()
