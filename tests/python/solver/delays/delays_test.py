"""Delay equations against closed forms and collocation."""

import math
import unittest
import warnings

import hillsweep as hs
import method_of_steps
import numpy as np
from delay_references import (
    Collocation,
    delayed_exponential,
    draw_connectome,
    impulse_response,
    rightmost_root,
)
from numpy.testing import assert_allclose, assert_array_equal, assert_array_less
from scipy.integrate import quad
from scipy.optimize import brentq
from true_values import assert_covers

TOLERANCES = (1e-3, 1e-6, 1e-9)
LOOSENESS = 1000  # a stored error may be so many tolerances, times the peak of its output
ROUNDING = 2e-13  # of the true values, relative to that peak


def solve(equations, **keys):
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(equations, **{"threads": 1} | keys)


def column(values):
    return np.asarray(values)[:, None]


class Delays(unittest.TestCase):
    def check(self, truth, equations, tolerances=TOLERANCES, looseness=LOOSENESS, **keys):
        """The stored errors are small, and cover the true values of one or of each named output."""
        for tolerance in tolerances:
            chart = solve(equations, tolerance=tolerance, **keys)
            outputs = truth if isinstance(truth, dict) else {next(iter(chart)): truth}
            for name, values in outputs.items():
                true = np.asarray(values, float).reshape(chart[name].shape)
                error, peak = chart.error[name], abs(true).max()
                message = f"{name} at the tolerance {tolerance}: {chart[name] - true} +- {error}"
                self.assertTrue(np.all(abs(chart[name] - true) <= error + ROUNDING * peak), message)
                self.assertTrue(np.all(error <= looseness * tolerance * peak), message)


class ClosedForms(Delays):
    def test_one_delay(self):
        lags, t = np.linspace(0.3, 1.9, 9), np.linspace(0, 20, 14)
        true = [[delayed_exponential(s, -1, lag) for s in t] for lag in lags]
        self.check(true, "x' = -x(t - tau)", start={"x": 1}, t=t, tau=lags, output="x")

    def test_a_delay_from_zero(self):
        """After many delays, only the rightmost root remains. Its residue is the amplitude."""
        lags = column([0, 1e-12, 1e-8, 1e-5, 1e-3, 0.01, 0.03, 0.1])
        s = column([rightmost_root(2.8, -3, lag).real for lag in lags.flat])
        true = np.exp(s * [4, 5]) / (1 - 3 * lags * np.exp(-s * lags))
        job = {"start": {"x": "step(t)"}, "t": 5, "output": {"a": "x(4)", "b": "x(5)"}}
        truth = dict(zip("ab", true.T, strict=True))
        self.check(truth, "x' = 2.8*x - 3*x(t - tau)", tau=lags.ravel(), **job)

    def test_a_history_that_is_a_mode_is_continued(self):
        lags, t = np.linspace(0.5, 3, 6), np.linspace(0, 30, 11)
        s = np.array([rightmost_root(-0.2, -1, lag) for lag in lags])
        job = {"start": {"x": "exp(g*t)*cos(w*t)"}, "t": t, "output": "x"}
        points = {"tau": lags, "g": s.real, "w": s.imag}
        self.check(np.exp(column(s) * t).real, "x' = -0.2*x - x(t - tau)", points=points, **job)

    def test_a_late_initial_time(self):
        t = np.linspace(0, 6, 5)
        true = [delayed_exponential(s, -1, 0.75) for s in t]
        for first in -40, 1000:
            self.check(true, "x' = -x(t - 0.75)", start={"x": 1}, t=first + t, output="x")

    def test_incommensurate_delays(self):
        """The solution jumps at the start, so its derivative jumps after each delay."""
        lags, t = np.sqrt([0.5, 2, 3, 5]), np.linspace(0, 9, 8)
        terms = [[(-0.8, 1), (0.4, lag), (-0.3, np.e)] for lag in lags]
        true = [[impulse_response(s, -0.3, x) for s in t] for x in terms]
        equation = "x' = -0.3*x - 0.8*x(t - 1) + 0.4*x(t - tau) - 0.3*x(t - e)"
        self.check(true, equation, start={"x": "step(t)"}, t=t, tau=lags, output="x")

    def test_a_pulse_in_the_history_acts_one_delay_later(self):
        def respond(s):
            return -1.3 * impulse_response(4.9 - s, 0, [(-1.3, 1)])

        widths = [0.001, 0.05, 0.5]
        true = [quad(respond, 0.8 - w, 0.8)[0] for w in widths]
        job = {"start": {"x": "-w - 0.2 < t < -0.2"}, "t": 4.9, "output": "x(end)"}
        self.check(true, "x' = -1.3*x(t - 1)", w=widths, **job)

    def test_doses(self):
        def add_doses(t, lag):
            return sum(impulse_response(t - s, -0.5, [(-0.6, lag)]) for s in np.arange(1, t, 2.5))

        lags, t = [0.4, 1, 2.5, 3.3], np.linspace(0, 12, 8)
        true = [[add_doses(s, lag) for s in t] for lag in lags]
        events = {"dose": {"from": 1, "every": 2.5, "set": {"x": "x + 1"}}}
        job = {"start": {"x": 0}, "t": t, "events": events, "output": "x"}
        self.check(true, "x' = -0.5*x - 0.6*x(t - tau)", tau=lags, **job)

    def test_a_delayed_position_and_velocity(self):
        lags, t = np.array([0.05, 0.3, 1, 2]), np.linspace(0, 40, 9)
        self.check(
            {"x": np.tile(np.cos(2 * t), (4, 1)), "old": np.cos(2 * (t - column(lags)))},
            "x'' + x + 3*cos(2*tau)*x(t - tau) + 1.5*sin(2*tau)*x'(t - tau) = 0",
            tolerances=[1e-6, 1e-9],
            looseness=math.inf,  # other modes grow
            start={"x": "cos(2*t)", "x'": "-2*sin(2*t)"},
            t=t,
            tau=lags,
            output={"x": "x", "old": "x(t - tau)"},
        )

    def test_a_kink_in_a_delayed_variable(self):
        def force(s):
            return 1 - 2 * max(2 * math.exp(1 - s) - 1, 0) if s > 1 else -1

        t = np.array([0, 1.5, 1.8, 2])
        kinks = [1, 1 + math.log(2)]
        true = [1 + quad(lambda s: math.exp(s) * force(s), 0, x, points=kinks)[0] for x in t]
        equation = "x' = 1 - x - 2*max(x(t - 1), 0)"
        self.check(true * np.exp(-t), equation, start={"x": 1}, t=t, output="x")

    def test_a_threshold_by_find(self):
        lags = [0.8, 1]
        true = [brentq(lambda b, x=x: delayed_exponential(3, -b, x), 0.3, 0.75) for x in lags]
        search = {"find": {"b": {"from": 0.3, "to": 0.75}}, "such_that": "x(3) = 0", "output": "b"}
        self.check(true, "x' = -b*x(t - tau)", [1e-8], start={"x": 1}, t=3, tau=lags, **search)

    def test_the_reference_of_the_judge(self):
        job = {"equations": ["x' = -0.3*x - 0.8*x(t - 1) + 0.4*x(t - tau)"], "t": {"to": 5}}
        solver = method_of_steps.Solver(job | {"start": {"x": "step(t)"}}, {"tau": 0.13}, [])
        true = impulse_response(5, -0.3, [(-0.8, 1), (0.4, 0.13)])
        assert_allclose(solver.state, true, rtol=0, atol=1e-13)


class StateEvents(Delays):
    def test_a_relay(self):
        """The solution is a triangular wave, whose amplitude is the delay."""
        lags, t = column([0.4, 1, 1.7]), np.linspace(0, 20, 12)
        true = abs((t - 0.3 + lags) % (4 * lags) - 2 * lags) - lags
        job = {"start": {"x": 0.3}, "t": t, "output": {"x": "x", "top": "max(x, t > 5)"}}
        self.check({"x": true, "top": lags}, "x' = -sign(x(t - tau))", tau=lags.ravel(), **job)

    def test_the_time_of_a_delayed_kink(self):
        true = 1 + quad(lambda y: 1 / (2 * math.sin(3 * y) + 1), -0.1, 0.9, epsabs=1e-14)[0]
        equations = ["y' = -2*sin(3*y) - 1", "x' = -0.5*x + sign(y + 0.1) + 0.001*x(t - 1)"]
        self.check(true, equations, start={"x": 0, "y": 0.9}, t=4.5, output="argmax(x(t - 1))")

    def test_a_stop(self):
        lags = [0.5, 0.9, 1.4]
        true = [brentq(delayed_exponential, 0.9, 1.7, (-1, lag), xtol=1e-15) for lag in lags]
        job = {"start": {"x": 1}, "t": 9, "events": {"empty": {"when": "x < 0", "stop": True}}}
        self.check(true, "x' = -x(t - tau)", tau=lags, output="end", **job)

    def test_resets_return_through_a_delay(self):
        """y integrates a sawtooth."""
        lags, t = column([0, 1e-4, 0.3, 1, 2.6]), np.linspace(0, 9.1, 8)
        teeth, rest = np.divmod(np.maximum(t - lags, 0), 0.75)
        job = {"start": {"v": 0, "y": 0}, "t": t, "output": "y", "tau": lags.ravel()}
        events = {"spike": {"when": "v > 0.75", "set": {"v": 0}}}
        true = (teeth * 0.75**2 + rest**2) / 2
        self.check(true, ["v' = 1", "y' = v(t - tau)"], events=events, **job)


class Thresholds(unittest.TestCase):
    def test_a_condition_on_the_final_value_spoils_no_other_output(self):
        """x = t up to t = 1, and the next piece is 3/2 - (t - 2)^2/2."""
        others = {"peak": "max(x)", "one": "x(1)", "wide": "duration(x > 1.4)"}
        width = math.sqrt(0.2) + brentq(lambda u: u**2 / 2 - u**3 / 6 - 0.1, 0, 1)
        for equation in "x' = 1 - x(t - 1)", lambda y, t, past: 1 - past(t - 1):
            for doubtful in "duration(x > 1)", "mean(sign(x - 1))", "integral(floor(x))":
                with self.assertWarnsRegex(hs.PointsWarning, "1 value .* output's condition"):
                    chart = hs.solve(
                        equation, start={"x": 0}, t=100, output=others | {"F": doubtful}
                    )
                self.assertEqual(chart.error["F"], np.inf)
                for name, true in ("peak", 1.5), ("one", 1), ("wide", width):
                    assert_covers(chart, true, 1e-7, name=name, slack=1e-11)

    def test_each_element_has_its_own_doubt(self):
        job = {
            "index": {"j": 2},
            "start": {"x": 0},
            "t": 100,
            "output": {"F[j]": "duration(x[j] > 1)"},
        }
        error = solve("x[j]' = 1 - (1 + j/5)*x[j](t - 1)", **job).error["F"]
        assert_array_equal(np.isinf(error), [True, False])

    def test_opposite_comparisons_change_together(self):
        output = {"F": "last(x > 1.02 or x < 0.98)", "G": "last(abs(x - 1) > 0.02)"}
        gains = np.linspace(0.3, 1.2, 40)
        chart = solve("x' = K*(1 - x(t - 1))", start={"x": 0}, t=30, K=gains, output=output)
        assert_covers(chart, chart["G"], 1e-5, slack=chart.error["G"])

    def test_a_solution_that_settles_on_a_sample_of_a_table(self):
        x = np.linspace(0, 4, 41)
        job = {"start": {"x": [0, 0.5, 1, 2]}, "t": 100, "d": np.linspace(0, 0.5, 6)}
        for interpolation in "linear", "cspline":
            table = {"x": x, "values": 2 / (1 + x**4), "interpolation": interpolation}
            chart = solve("x' = G(x(t - d)) - x", G=table, output="x(end)", **job)
            assert_covers(chart, 1, 1e-7, slack=1e-14)

    def test_true_sliding_still_fails(self):
        with self.assertWarnsRegex(hs.PointsWarning, "slides along a jump"):
            hs.solve("x' = 1 - x(t - 0.5) - 1e-3*sign(x - 1)", start={"x": 0}, t=99, output="x(99)")


class ShortFeatures(Delays):
    """The present is quiet, so its steps could pass over a short feature of the past."""

    def test_a_spike_of_the_dynamics(self):
        def find_rate(u):
            return 100 * math.exp(-((30 * u) ** 2)) / (0.02 + 50 * math.exp(-((8 * u) ** 2)))

        equations = ["u' = 0.02 + 50*exp(-(8*u)^2)", "y' = 100*exp(-(30*u(t - 100))^2)"]
        true = 1 + quad(find_rate, -0.3, 0.3, epsabs=1e-14)[0]
        self.check(true, equations, start={"u": -1, "y": 1}, t=160, output="y(end)")

    def test_a_pulse_in_outputs_and_events(self):
        equations = ["x' = 1e6*(t - 3)*exp(-1e6*(t - 3)^2)", "y' = 1e3*x(t - 20)"]
        job = {"start": {"x": 0, "y": 1}, "t": 45}
        self.check(1 - math.sqrt(math.pi) / 2, equations, output="y(end)", **job)
        self.check(-0.5, equations, output="min(x(t - 10))", **job)
        events = {"echo": {"when": "x(t - 10) < -0.2"}}
        self.check(1, equations, events=events, output="count(echo)", **job)

    def test_a_pulse_in_the_history(self):
        job = {"start": {"x": "1e4*exp(-1e8*(t + 0.37)^2)"}, "t": 1, "output": "x(1)"}
        self.check(-math.sqrt(math.pi), "x' = -x(t - 1)", **job)


class PublishedModels(Delays):
    def test_mackey_and_glass(self):
        def rate(t, x, past):
            old = past(0, column(lags))
            return [0.2 * old / (1 + old**10) - 0.1 * x[0]]

        lags, t = np.array([0, 0.5, 2, 6, 9, 14, 16]), np.linspace(0, 300, 11)
        r = Collocation(rate, lambda t: [0.5], 0.5, 300, 16, len(lags))
        x = r.stages[0]
        true = {"max": r.max(x, 100), "min": -r.max(-x, 100), "mean": r.mean(x, 100)}
        output = {"x": "x"} | {f: f"{f}(x, t > 100)" for f in true}
        equation = "x' = 0.2*x(t - tau)/(1 + x(t - tau)^10) - 0.1*x"
        job = {"start": {"x": 0.5}, "t": t, "tau": lags, "output": output}
        self.check(true | {"x": r.series(0, t)}, equation, **job)

    def test_the_crossings_of_hutchinsons_equation(self):
        def rate(t, x, past):
            return [column(rates) * x[0] * (1 - past(0, 1))]

        rates = np.linspace(1.7, 2.6, 6)
        r = Collocation(rate, lambda t: [0.5], 1 / 16, 30, 1, 6)
        rises = [r.zeros(r.stages[0] - 1, point)[::2] for point in range(6)]
        true = {"a": [x[0] for x in rises], "b": [*map(len, rises)], "c": [x[-3:] for x in rises]}
        output = {"a": "first(x > 1)", "b": "count(x > 1)", "c": "section(t, x > 1, 3)"}
        self.check(true, "x' = r*x*(1 - x(t - 1))", r=rates, start={"x": 0.5}, t=30, output=output)

    def test_leukaemia(self):
        def rate(t, x, past):
            flow = 10 * x[0] / (1 + 40 * x[1])
            return [1.1 / (1 + np.sqrt(10) * past(0, 20) ** 1.25) - flow, 10 * flow - 2.43 * x[1]]

        start, t = {"u": 1.05767027 / 3, "v": 1.030713491 / 3}, np.linspace(0, 100, 21)
        r = Collocation(rate, lambda t: start.values(), 1 / 8, 100, 20)
        equations = ["u' = 1.1/(1 + sqrt(10)*u(t - 20)^1.25) - flow", "v' = 10*flow - 2.43*v"]
        job = {"let": {"flow": "10*u/(1 + 40*v)"}, "start": start, "t": t, "output": ["u", "v"]}
        self.check({"u": r.series(0, t), "v": r.series(1, t)}, equations, **job)

    def test_the_complex_field_of_a_laser(self):
        def rate(t, x, past):
            feedback = column(gains) * np.exp(-1j) * past(0, 100)
            inversion = (0.5 - x[1] - (1 + 2 * x[1]) * abs(x[0]) ** 2) / 200
            return [(1 + 3j) * x[1] * x[0] + feedback, inversion]

        gains, t = np.linspace(0.001, 0.012, 6), np.linspace(0, 2000, 11)
        r = Collocation(rate, lambda t: [0.6, 0], 2, 2000, 100, 6, kind=np.clongdouble)
        power = abs(r.stages[0]) ** 2
        self.check(
            {"re": r.series(0, t).real, "max": r.max(power, 1000), "mean": r.mean(power, 1000)},
            [
                "E' = (1 + 3*i)*N*E + k*exp(-i)*E(t - 100)",
                "200*N' = 0.5 - N - (1 + 2*N)*abs(E)^2",
            ],
            start={"E": 0.6, "N": 0},
            t=t,
            k=gains,
            output={"re": "re(E)"} | {f: f"{f}(abs(E)^2, t > 1000)" for f in ("max", "mean")},
        )

    def test_an_epidemic_with_a_delayed_definition(self):
        def infect(t, susceptible, infected):
            return np.where(t < 60, 0.6, 0.3) * susceptible * infected

        def rate(t, x, past):
            old = infect(t - column(lags), past(0, column(lags)), past(1, column(lags)))
            return [0.01 * (1 - past(0, 30)) - infect(t, *x), old - 0.2 * x[1]]

        lags, t = np.array([0, 1, 3.5, 5, 8]), np.linspace(0, 200, 11)
        r = Collocation(rate, lambda t: [1, 0], 0.5, 200, 30, 5, start=[1, 1e-5])
        self.check(
            {"I": r.series(1, t), "peak": r.max(r.stages[1])},
            ["S' = 0.01*(1 - S(t - 30)) - new", "I' = new(t - tau) - 0.2*I"],
            let={"new": "where(t < 60, 0.6, 0.3)*S*I"},
            start={"S": 1, "I": "1e-5*step(t)"},
            t=t,
            tau=lags,
            output={"I": "I", "peak": "max(I)"},
        )

    def test_interrupted_cutting(self):
        def rate(t, x, past):
            force = column(depths) * (t % 8 < 2) * (1 + np.sin(np.pi * t / 4))
            return [x[1], -0.04 * x[1] - x[0] + force * (past(0, 8) - x[0])]

        depths, t = np.linspace(0.05, 0.6, 5), np.linspace(0, 64, 9)
        true = Collocation(rate, lambda t: [1, 0], 0.25, 64, 8, 5).series(0, t)
        equation = "x'' + 0.04*x' + x = w*(mod(t, 8) < 2)*(1 + sin(pi*t/4))*(x(t - 8) - x)"
        self.check(true, equation, w=depths, start={"x": 1, "x'": 0}, t=t, output="x")

    def test_a_network_with_a_delay_for_each_connection(self):
        def rate(t, x, past):
            old = past(column(k), lags[j, k, None, None] * column(scales))
            coupling = np.zeros_like(x)
            np.add.at(coupling, j, weights[j, k, None, None] * np.sin(old - x[j]))
            return speeds[:, None, None] + 2 * coupling

        n, scales, t = 12, np.array([0, 1, 2]), np.linspace(0, 6, 4)
        random = np.random.default_rng(1)
        weights, lags = draw_connectome(n, 0.6, 1 / 64, random)
        speeds, phases = 2 + 0.3 * random.standard_normal(n), 6 * random.random(n)
        j, k = np.nonzero(weights)
        r = Collocation(rate, lambda t: phases, 1 / 64, 6, 2, 3, stages=4, kind=float)
        order = r.mean(abs(np.exp(1j * r.stages).mean(0)), 2)
        self.check(
            {"θ": np.stack([r.series(i, t) for i in range(n)], 1), "r": order},
            "θ[j]' = ω[j] + 2*sum(A[j,k]*sin(θ[k](t - s*D[j,k]) - θ[j]), k)",
            index={"j": n, "k": n},
            let={"A": weights, "D": lags, "ω": speeds},
            start={"θ": phases},
            s=scales,
            t=t,
            output={"θ[j]": "θ[j]", "r": f"mean(abs(sum(exp(i*θ[k]), k))/{n}, t > 2)"},
        )


class Chaos(Delays):
    def test_the_errors_of_ikedas_equation_become_infinite(self):
        def rate(t, x, past):
            return [-x[0] + column(gains) * np.sin(past(0, 2))]

        gains, t = np.array([4, 6, 8]), np.linspace(0, 100, 21)
        true = Collocation(rate, lambda t: [0.3], 1 / 16, 100, 2, 3).series(0, t)
        job = {"equations": "x' = -x + m*sin(x(t - 2))", "start": {"x": 0.3}, "output": "x"}
        self.check(true, looseness=math.inf, t=t, m=gains, **job)
        errors = solve(t=np.linspace(0, 2000, 201), m=gains[1:], **job).error["x"]
        assert_array_less(errors[:, 1], 1e-5)
        assert_array_equal(errors[:, -1], np.inf)

    def test_lyapunov_of_a_linear_equation_is_its_growth_rate(self):
        lags = [0, 0.01, 0.5, 1.2, 2, 5]
        true = [rightmost_root(-0.1, -1, lag).real for lag in lags]
        job = {"start": {"x": 1}, "t": 1000, "output": "lyapunov(t > 100)"}
        chart = solve("x' = -0.1*x - x(t - tau)", tau=lags, **job)
        assert_array_less(abs(chart["F"] - true), chart.error["F"])
        assert_array_less(chart.error["F"], 0.02)

    def test_lyapunov_of_mackey_and_glass(self):
        """JiTCDDE gives 0.00727 with a standard error of 0.00011, over a time of 500,000."""
        job = {"start": {"x": 0.5}, "t": 100_000, "tolerance": 1e-6, "output": "lyapunov(t > 1000)"}
        chart = solve("x' = 0.2*x(t - 30)/(1 + x(t - 30)^10) - 0.1*x", **job)
        self.assertLess(abs(chart["F"] - 0.00727), chart.error["F"] + 3e-4)
        self.assertLess(chart.error["F"], 4e-3)

    def test_lyapunov_from_a_constant_history_is_not_that_of_a_shift_in_time(self):
        """The attractor has the exponent 0.005. The delayed term is flat at the last two starts."""
        job = {"start": {"x": "x0"}, "x0": [0.5, 1.2, 3, 10], "output": "lyapunov(t > 1000)"}
        chart = solve("x' = 0.2*x(t - 17)/(1 + x(t - 17)^10) - 0.1*x", t=4000, **job)
        assert_array_less(abs(chart["F"] - 0.005), chart.error["F"])
        assert_array_less(0.003, chart["F"])


class Batches(unittest.TestCase):
    def check(self, equation, **job):
        """Delays from 0 give the same bytes alone, in any batch, and on any number of threads."""

        def solve_bytes(lags, threads=1):
            chart = solve(equation, start={"x": 0.5}, t=20, tau=lags, threads=threads, **job)
            return np.column_stack([*chart.values(), *chart.error.values(), chart.status])

        lags = np.append(0, np.geomspace(1e-4, 1.2, 71))
        whole = solve_bytes(lags)
        self.assertTrue(np.isfinite(whole).all())
        assert_array_equal(solve_bytes(lags, threads=3), whole)
        assert_array_equal(solve_bytes(lags[::-1]), whole[::-1])
        for first, last in (0, 2), (1, 4), (30, 47), (71, 72):
            assert_array_equal(solve_bytes(lags[first:last]), whole[first:last])

    def test_smooth_equations(self):
        output = {"a": "max(x, t > 10)", "b": "x(20)", "c": "lyapunov"}
        self.check("x' = 1.9*x*(1 - x(t - tau))", output=output, tolerance=1e-7)

    def test_kinks_and_events(self):
        events = {"dose": {"every": 7, "set": {"x": "x - 0.3"}}}
        events["spike"] = {"when": "x > 0.8", "set": {"x": 0}}
        output = {"a": "mean(x(t - tau))", "b": "x(20)"}
        self.check("x' = 0.7 - 0.5*abs(x(t - tau) - 0.2)", events=events, output=output)


if __name__ == "__main__":
    unittest.main()
