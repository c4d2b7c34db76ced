"""The convenient spellings: their meaning, their guards, and the places of their faults."""

import json
import pickle
import tempfile
import unittest
import warnings
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep import _core
from hillsweep._job import writer
from numpy.testing import assert_allclose, assert_array_equal

DECAY = {"equations": "x' = -x", "start": {"x": 1}, "t": 1, "output": "x(1)"}
RATE = DECAY | {"equations": "x' = -k*x"}
SPRING = DECAY | {"equations": "x'' = -x", "start": {"x": 1, "x'": 0}}
CHAIN = DECAY | {"index": {"j": 3, "m": 3}, "equations": "x[j]' = -j*x[j]"}
TIMES = {"from": 0, "to": 1, "count": 5}


def make(job, **changes):
    """The job with other keys. The value None removes one."""
    return {key: x for key, x in (job | changes).items() if x is not None}


def stored(job):
    return _core.format_canonical(json.dumps(job), ".")


class Jobs(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="error"))

    def assert_same(self, job, plain):
        self.assertIsNone(_core.Plan(json.dumps(plain)).plain_text)
        self.assertEqual(stored(job), stored(plain))

    def assert_gives(self, job, true, **keywords):
        chart = hs.solve(job, threads=1, **keywords)
        self.assertEqual(np.shape(next(iter(chart.values()))), np.shape(true))
        assert_allclose(next(iter(chart.values())), true, rtol=1e-8, equal_nan=False)
        return chart

    def assert_refused(self, job, pattern, **keywords):
        with self.assertRaisesRegex(hs.JobError, f"(?s){pattern}") as caught:
            hs.solve(job, threads=1, **keywords)
        return caught.exception


class SweptStarts(Jobs):
    def test_the_axes_come_first_in_the_order_of_start(self):
        job = make(SPRING, equations="x'' = -k*x", grid={"k": [1, 2]})
        grid = {"dx_start": TIMES, "x_start": [1, "pi"], "k": [1, 2]}
        plain = make(job, start={"x'": "dx_start", "x": "x_start"}, grid=grid)
        self.assert_same(make(job, start={"x'": TIMES, "x": [1, "pi"]}), plain)

    def test_an_array_variable_keeps_its_list(self):
        job = make(CHAIN, equations=["x[j]' = y", "y' = 0"], start={"x": [1, 2, 3], "y": [4, 5, 6]})
        self.assert_gives(job, np.add.outer([4, 5, 6], [1, 2, 3]))

    def test_another_initial_value_may_use_the_axis(self):
        start = {"x": np.linspace(0, 1, 100), "x'": "1 - x_start"}
        true = start["x"] * np.cos(1) + (1 - start["x"]) * np.sin(1)
        self.assert_gives("x'' = -x", true, start=start, t=1, output="x(1)")

    def test_a_keyword_replaces_the_axis(self):
        job = json.dumps(make(DECAY, start={"x": [1, 2]}))
        self.assert_gives(job, np.arange(3) / np.e, x_start=np.arange(3))

    def test_a_population_of_random_events(self):
        events = {"death": {"rate": "n", "set": {"n": "n - 1"}}}
        job = {"events": events, "start": {"n": [5, 9]}, "t": 1, "output": "expect(n(1))"}
        self.assert_same(job, make(job, start={"n": "n_start"}, grid={"n_start": [5, 9]}))

    def test_guards(self):
        self.assert_refused(make(SPRING, start={"x": [1, 2], "x'": [3, 4]}), '"grid".*"points"')
        self.assert_refused(make(DECAY, start={"x": [1, 2]}, let={"x_start": 1}), "already has")
        self.assert_refused(make(DECAY, start={"x": []}), "start.x: the list is empty")


class Definitions(Jobs):
    def test_they_become_entries_of_let(self):
        job = make(DECAY, equations=["k = 2*c", "x' = -loss", " loss=k*x"], grid={"c": [1, 2]})
        plain = make(job, equations=["x' = -loss"], let={"k": "2*c", "loss": "k*x"})
        self.assert_same(job, plain)

    def test_an_array(self):
        job = make(CHAIN, equations=["w[j] = j", "w[0] = 5", "x[j]' = -w[j]*x[j]"])
        self.assert_gives(job, np.exp([-5, -1, -2]))

    def test_a_derivative_in_let_makes_a_line_an_equation(self):
        job = make(SPRING, equations=["F = m*a"], let={"F": "-x", "a": "x''"})
        self.assert_gives(job, np.cos(0.5), m=4)
        self.assert_gives(make(job, m=4), np.cos(0.5))
        self.assertEqual(hs.plan(make(job, let={"a": "x''"}), m=1).parameters, ("F",))

    def test_a_keyword_replaces_a_definition_of_a_job(self):
        self.assert_gives(make(RATE, equations=["k = 5", "x' = -k*x"]), np.exp([-1, -2]), k=[1, 2])

    def test_a_forgotten_prime_is_refused(self):
        for lines, keys, pattern in [
            (["x' = -x", "y = x"], {}, "never uses"),
            (["x' = -y", "y = x - y"], {}, "refers to itself"),
            (["x' = -y", "y(t) = x - y(t)"], {}, "refers to itself"),
            (["x' = y", "y = -x"], {"start": {"x": 1, "y": 0}}, "write y' ="),
            (["x' = y", "y(t) = t"], {"start": {"x": 1, "y": 0}}, "write y' ="),
            (["x' = y", "y = -x"], {"let": {"y": 1}}, "defined twice.*let.y"),
            (["x' = y", "y = -x"], {"grid": {"y": [1]}}, "defined twice.*grid.y"),
            (["x' = y", "y = -x"], {"points": {"y": [1]}}, "defined twice"),
            (["x' = y", "y = -x", "y = 1"], {}, "defined twice"),
            (["x' = y", "y = u", "u = cos(t)*x"], {"start": None, "output": "mu"}, "lack a prime"),
            (["x' = y", "y = cos(t) - x"], {"start": "periodic"}, "lack a prime"),
            (["x' = -dV/dx", "V = x^2"], {}, "cannot differentiate"),
            (["dxdt = -x"], {}, "write x' ="),
            (["D(x) = -x"], {}, "primes, as in x' ="),
            (["x' = y", "D(y) = -x"], {"start": {"x": 1, "y": 0}}, "primes, as in y' ="),
            (["diff(x, t) = y", "diff(y, t) = -x"], {"start": {"x": 1, "y": 0}}, "as in x' ="),
            (["diff(x, t) = y", "diff(y, t) = -x"], {"start": None}, "as in x' ="),
            (["x' = -x", "E = x'^2"], {"output": "E(1)"}, 'is an equation.*"E": "x\'\\^2"'),
            (["x' = -x", "x(0) = 2"], {"start": None}, '"start": {"x": "2"}'),
            (["x'' = -x", "x'(0) = 2"], {}, '"start": {"x\'": "2"}'),
        ]:
            with self.subTest(lines=lines, keys=keys):
                self.assert_refused(make(DECAY, equations=lines, **keys), pattern)


class Functions(Jobs):
    def test_calls_keep_the_precedence_of_operators(self):
        lines = ["f(u, v) = u*v - v", "x' = 2*f(1 + 2, f(2, 4 - 1))^2"]
        self.assert_gives(make(DECAY, equations=lines), 73)

    def test_a_parameter_captures_no_name_of_another_function(self):
        let = {"k": 10, "f(u)": "u + k", "g(k)": "f(k)*k", "h(u, k)": "g(u) - g(k)"}
        self.assert_gives(make(DECAY, equations="x' = h(2, 1)", let=let), 1 + 24 - 11)

    def test_a_quantity_of_time_has_values_at_other_times(self):
        lines = ["x' = 1", "u = 2*x", "E(t) = u + t"]
        self.assert_gives(make(DECAY, equations=lines, output="E(0.5) - E(0)"), 1.5)
        self.assert_gives(make(DECAY, equations=["E(t) = 2*x", "x' = E(t - 1)"]), 3)
        self.assert_gives(make(DECAY, equations=["a = 2*t", "f(t) = a", "x' = f(t - 3)"]), -4)

    def test_a_function_of_time_needs_no_argument(self):
        job = make(DECAY, equations=["f(t) = 2*t", "x' = f + f(3)"], t=[0, 1, 2], output=["f", "x"])
        assert_allclose(self.assert_gives(job, [0, 2, 4])["x"], [1, 8, 17])

    def test_the_names_of_a_job_come_before_built_in_ones(self):
        self.assert_gives(make(DECAY, equations=["step(u) = 3*u", "x' = step(2)"]), 7)
        self.assert_gives(make(DECAY, equations=["ifelse(u) = 3*u", "x' = ifelse(2)"]), 7)

    def test_a_sum_captures_no_index_of_an_argument(self):
        job = make(CHAIN, equations="x[j]' = f(j)")
        self.assert_gives(make(job, let={"f(u)": "sum(u*m, m)"}), [1, 4, 7])
        self.assert_refused(make(job, let={"f(u)": "g(u)", "g(u)": "sum(u*j, j)"}), "index j")

    def test_a_python_function_is_sampled_where_it_is_called(self):
        job = make(DECAY, equations=["k = 2*c", "f(t) = W(t)", "x' = f(k*t)"], c=1)
        self.assert_gives(job, 1 + np.sin(2) / 2, W=np.cos)

    def test_ifelse(self):
        job = make(DECAY, equations="x' = ifelse(t < 0.5, 1, 2)")
        self.assert_same(job, make(DECAY, equations="x' = where(t < 0.5, 1, 2)"))
        self.assert_refused(make(DECAY, equations="x' = ifelse(t < 0.5, 1)"), "ifelse")

    def test_guards(self):
        for let, output, pattern in [
            ({"f(u)": "f(u - 1)"}, "f(1)", "recursive"),
            ({"f(u)": "g(u)", "g(u)": "f(u)"}, "x(1)", "recursive"),
            ({"f(u, u)": "u"}, "f(1, 2)", "distinct names"),
            ({"f(2*u)": "u"}, "f(1)", "distinct names"),
            ({"f(u)": "u", "f": 1}, "f(1)", "defined twice"),
            ({"f(u)": "u"}, "f(1, 2)", "needs 1 argument"),
            ({"f(u, v)": "u"}, "f(1, )", "needs 2 arguments"),
            ({"f(u)": "u"}, "max(f)", "needs 1 argument"),
            ({"f(u)": "u"}, "f(1", "needs 1 argument"),
            ({"f(u)": "u) + (1"}, "f(1)", "one expression"),
            ({"f(u)": "u"}, "x f(1)", "needs an operator"),
            ({"f(u)": "x u"}, "f(1)", "needs an operator"),
            ({"f(u)": "2u", "e3": 1}, "f(e3)", "needs an operator"),
            ({"f(t, a)": "a*x"}, "max(f(0, 2))", "called at another time"),
            ({"sin(x)": "0.5"}, "max(sin(x))", "constraint"),
            ({"V(x)": "x^2"}, "V(end)", r"V\(x\(end\)\)"),
            ({"V(x)": "x^2"}, "V(1)", "ambiguous"),
            ({"V(x)": "x^2"}, "V(argmax(x))", "ambiguous"),
            ({"V(x)": "x^2", "last_V": "V(end)"}, "last_V", "ambiguous"),
        ]:
            with self.subTest(let=let, output=output):
                self.assert_refused(make(DECAY, let=let, output=output), pattern)
        self.assert_gives(make(DECAY, let={"V(x)": "x^2"}, output="V(x(end))"), np.exp(-2))

    def test_an_argument_that_has_no_effect(self):
        pair = make(DECAY, equations=["x' = -f(x)", "y' = -f(y)"], start={"x": 1, "y": 2})
        for let, pattern in [
            ({"f(u)": "x^2"}, r"f\(u\) does not use its argument u"),
            ({"f(u)": "g(u, u)", "g(a, b)": "a"}, r"g\(a, b\) does not use its argument b"),
            ({"f(x)": "x/D", "D": "1 + x^2"}, 'argument x does not reach "D"'),
            ({"f(x)": "D", "D": "2*E", "E": "x^2"}, 'argument x does not reach "D"'),
            ({"f(x)": "x*g(1)", "g(u)": "u + x"}, 'argument x does not reach "g"'),
            ({"k": 2, "f(k)": "k/D", "D": "1 + k"}, 'argument k does not reach "D"'),
        ]:
            for job in pair, make(pair, points={"a": [1, 2]}, start={"x": "a", "y": 2}):
                if "reach" in pattern:
                    expected = self.assertRaisesRegex(hs.JobError, pattern)
                else:
                    expected = self.assertWarnsRegex(hs.JobWarning, pattern)
                with self.subTest(let=let), expected:
                    hs.solve(make(job, let=let), threads=1)
        for let in (
            {"f(u)": "u/D", "D": "1 + x^2"},
            {"f(x)": "x/D(x)", "D(x)": "1 + x^2"},
            {"f(u)": "u*g(t)*h(t, u)", "g(t)": "2", "h(t, u)": "u"},
            {"f(u)": "u*g(x)*h(x)", "g(x)": "x/D", "h(x)": "D", "D": "1 + x^2"},
        ):
            hs.solve(make(pair, let=let), threads=1)

    def test_exponential_growth_is_refused(self):
        for first, body in (
            ("u*u", "f{0}(f{0}(u))"),
            ("1", "f{0}(f{0}(u))"),
            ("u", "f{0}(u)*f{0}(1)"),
        ):
            let = {"f0(u)": first} | {f"f{k + 1}(u)": body.format(k) for k in range(30)}
            self.assert_refused(make(DECAY, let=let, equations="x' = f30(x)"), "exceeds the limit")
        deep = make(DECAY, let={"f(u)": "u"}, output="f(" * 5000 + "1" + ")" * 5000)
        self.assert_refused(deep, "nested more than")


class Derivatives(Jobs):
    def test_the_spellings_of_leibniz(self):
        for text in "d2x/dt2", "d^2x/dt^2", "d²x/dt²", "d**2 x / dt**2", "d2x/dt^2":
            job = make(SPRING, equations=f"{text} + 2*dx/dt = -x", start={"x": 1, "dx/dt": 0})
            self.assert_same(job, make(SPRING, equations="x'' + 2*x' = -x"))
        self.assert_gives(make(CHAIN, equations="dx[j]/dt = -j*x[j]"), np.exp([0, -1, -2]))

    def test_without_initial_conditions(self):
        job = {"equations": "d2x/dt2 + (1 + cos(2*t))*x = 0", "output": "mu"}
        self.assert_same(job, make(job, equations="x'' + (1 + cos(2*t))*x = 0"))

    def test_in_events_and_outputs(self):
        def bounce(v):
            events = {"hit": {"when": "x < 0", "set": {v: f"-{v}"}}}
            return make(SPRING, events=events, output=f"max({v})")

        self.assert_same(bounce("dx/dt"), bounce("x'"))

    def test_the_chain_rule_for_a_table(self):
        """The road is r(s) = s^2, so z is the change of the argument's square."""
        road = {"breakpoints": [-100, 100], "coefficients": [1e4, -200, 1]}
        job = make(DECAY, start={"x": 1, "z": 0}, v=3, data={"r": road}, output="z(1)")
        for rate, true in [
            ("dr(x)/dt", 16 - 1),
            ("dr(t)/dt", 1),
            ("dr(t - v)/dt", 4 - 9),
            ("dr(v*t)/dt", 9),
            ("dr(1e-1 - t)/dt", 0.81 - 0.01),
            ("2*dr(-(x(t) + 2^v*t - 1)/v^2 + t)/dt/4", (2 / 9) ** 2 / 2),
            ("dr(x*-2)/dt - 1", 64 - 4 - 1),
            ("d2r(v*t + 1)/dt2", 18),
            ("dr(v)/dt", 6),  # a fixed time, as in dx(0)/dt
            ("slope(2*x)", 64 - 4),
        ]:
            with self.subTest(rate=rate):
                lines = ["dx/dt = v", f"dz/dt = {rate}"]
                self.assert_gives(make(job, equations=lines, let={"slope(u)": "dr(u)/dt"}), true)
        self.assert_gives(make(job, equations=["dr(x)/dt = v", "dz/dt = dx/dt"]), 1)
        self.assert_gives(make(job, equations=["dx/ds = v", "dz/ds = dr(x + s)/ds"]), 25 - 1)
        self.assert_gives(make(job, equations=["x' = v", "z' = 0"], output="max(dr(x)/dt)"), 24)
        for argument in "x^2", "2^t", "1/x", "x*t", "sin(t)", "s", "r", "t - x(0)", "t % 2":
            lines = ["dx/dt = v", f"dz/dt = dr({argument})/dt + s", "s = v*t"]
            self.assert_refused(make(job, equations=lines), r"chain rule.*r'\(x\)\*x'")
        self.assert_refused(make(job, equations=["x' = v", "z' = d2r(x)/dt2"]), "chain rule")

    def test_a_quotient_stays_one(self):
        lines = ["rate = dose/duration", "dx/dt = rate + d1/d2"]
        self.assert_gives(make(DECAY, equations=lines, dose=6, duration=2, d1=1, d2=4), 4.25)
        self.assert_gives(make(DECAY, equations="x' = dx/dt", dx=6, dt=2), 4)
        for right, names in ("dx/dt", {"dx", "dt"}), ("dose/dur", {"dose", "dur"}):
            self.assertEqual({*hs.plan(f"x' = {right}", start={"x": 1}, t=1).parameters}, names)

    def test_another_independent_variable(self):
        lines = ["rho(r) = 3*r", "dm/dr = r*rho(r)"]
        job = {"equations": lines, "start": {"m": 0}, "r": [0, 1, 2]}
        self.assertEqual(list(self.assert_gives(job, [0, 1, 8]).axes), ["t"])
        self.assert_gives(job, [0, 8, 27], r=[0, 2, 3])
        self.assert_gives(lines, 1, start={"m": 0}, r=2, output="max(m, r < 1)")
        self.assert_gives("dy/dz = W(z)", np.sin(2), start={"y": 0}, z=2, W=np.cos, output="y(2)")

    def test_guards(self):
        for equations, keys, pattern in [
            ("dx/dt = -x", {"let": {"dt": 0.1}}, 'also defines "dt"'),
            ("dx/dt = -dx*x", {"dx": 0.1}, 'also defines "dx"'),
            ("dx/dt = -x", {"let": {"dx": 1, "dt": 1}}, "ambiguous"),
            ("dx/dt2 = -x", {}, "differ in order"),
            ("d2x/dt = -x", {}, "differ in order"),
            ("d2x/dt2 = -dx/dt^2", {}, "differ in order"),
            ("d2x/dt2 = 1/dx/dt", {}, r"write \(dx/dt\)"),
            (["dx/dt = y", "dy/dr = x"], {}, "two independent variables"),
            ("dx/dr = r", {"grid": {"r": [1]}}, "grid.r: r is the independent"),
            ("dx/dr = r", {"let": {"r": 1}}, "let.r: r is the independent"),
            ("dx/dr = r", {"start": {"x": 1, "r": 0}}, "start.r: r is the independent"),
            ("dx/dr = r", {"r": 2}, "both give its span"),
            (["f(r) = r*t", "dx/dr = f(1)"], {}, "both r and t"),
        ]:
            with self.subTest(equations=equations, keys=keys):
                self.assert_refused(make(DECAY, equations=equations, **keys), pattern)


class Constants(Jobs):
    def test_the_three_places(self):
        for keys in {"k": 2}, {"constants": {"k": 2}}, {"parameters": {"k": 2, "// a": "b"}}:
            self.assert_same(RATE | keys, make(RATE, let={"k": 2}))
            self.assert_gives(RATE | keys, np.exp([-1, -3]), k=[1, 3])
            self.assert_gives(RATE | keys, np.exp([-1, -3]), points={"k": [1, 3]})
        self.assert_gives(make(DECAY, equations="x' = w*y*z", w=2, y=3, z="w^2"), 25)

    def test_parameters_may_be_axes(self):
        job, axes = make(DECAY, equations="x' = a + b + c"), {"a": [1, 2], "b": TIMES}
        grid = {"c": [3]}
        self.assert_same(make(job, parameters=axes, grid=grid), make(job, grid=axes | grid))
        self.assert_same(make(job, grid=grid, parameters=axes), make(job, grid=grid | axes))

    def test_as_keywords(self):
        for equations in "x' = -k*c*x", lambda y, t, k, c: -k * c * y:
            keys = make(DECAY, equations=None, parameters={"k": [1, 2]}, constants={"c": 2})
            self.assert_gives(equations, np.exp([-2, -4]), **keys)
            self.assert_refused(equations, "given twice", k=1, **keys)

    def test_guards(self):
        for keys, pattern in [
            ({"k": 2, "tolerence": 1e-3}, 'did you mean "tolerance"'),
            ({"k": 2, "output": None, "outptu": "x(1)"}, 'did you mean "output"'),
            ({"equations": "x' = step(t)", "step": 0.1}, 'unknown key "step"'),
            ({"parameters": {"k": 2, "c": 1}}, "parameters.c: the job does not use"),
            ({"k": 2, "let": {"k": 2}}, "defined twice"),
            ({"k": 2, "constants": {"k": 2}}, "defined twice"),
            ({"parameters": {"k": [2]}, "grid": {"k": [2]}}, "defined twice"),
            ({"k": [1, 2]}, "move it into the grid"),
            ({"constants": {"k": [1, 2]}}, "move it into the grid"),
            ({"k": 2, "x": 1, "start": None}, "is a variable"),
            ({"k": 2, "t": None}, "dx/dk"),
        ]:
            with self.subTest(keys):
                self.assert_refused(make(RATE, **keys), pattern)


class Ranges(Jobs):
    def test_a_step(self):
        for first, last, step, count in [
            (0, 1, 0.25, 5),
            (0.1, 0.7, 0.1, 7),
            (1000.1, 1000.7, 0.001, 601),
            (1, 0, -0.5, 3),
            (1, 0, 0.5, 3),
            (0, "2*pi", "pi/n", 9),
        ]:
            ends, job = {"from": first, "to": last}, make(RATE, let={"n": 4}, output="x(end)")
            with_step, with_count = ends | {"step": step}, ends | {"count": count}
            self.assert_same(*(make(job, grid={"k": x}, t=x) for x in (with_step, with_count)))

    def test_a_step_for_a_function(self):
        keys = make(DECAY, equations=None, k={"from": 0, "to": 1, "step": 0.5})
        self.assert_gives(lambda y, t, k: -k * y, np.exp([0, -0.5, -1]), **keys)
        self.assert_gives(lambda y, t, k: -k["step"] * y, np.exp(-0.5), **keys)

    def test_one_number_is_an_axis_only_in_a_job(self):
        self.assert_gives(make(RATE, grid={"k": 2}), np.exp([-2]))
        self.assert_gives(RATE, np.exp(-2), grid={"k": 2})

    def test_guards(self):
        for keys, pattern in [
            ({"step": 0.3}, 'does not divide.*"to" to 1.9'),
            ({"step": 0.333333}, "does not divide"),
            ({"step": 1e30}, "does not divide"),
            ({"step": 0}, "do not lead"),
            ({"step": -0.5}, "do not lead"),
            ({"step": 1e-12}, "at most"),
            ({"step": "k"}, "must be a constant"),
            ({"step": 0.5, "count": 3}, "both"),
            ({"step": 0.5, "scale": "log"}, "logarithmic"),
        ]:
            job = make(RATE, grid={"k": {"from": 1, "to": 2} | keys})
            self.assertEqual(self.assert_refused(job, pattern).path, "grid.k.step")


class Outputs(Jobs):
    def test_the_default_is_all_variables(self):
        job = {"equations": ["y' = x", "x'' = -x"], "start": {"x": 1, "x'": 0, "y": 0}, "t": TIMES}
        self.assert_same(job, make(job, output=["x", "y"]))
        self.assertEqual(hs.solve(make(CHAIN, t=TIMES, output=None))["x"].shape, (3, 5))

    def test_the_default_needs_a_solution_of_moderate_size(self):
        for key in "start", "t":
            self.assert_refused(make(DECAY, output=None, **{key: None}), '"output" is missing')
        large = {"from": 0, "to": 1, "count": 10001}
        self.assert_refused(make(RATE, output=None, t=large, grid={"k": large}), r"1e\+08 values")

    def test_derived_names_are_distinct(self):
        names = {"x'": "dx", "max(x)": "max_x", "max(-x)": "max_x_out", "-max(x)": "max_x_2"}
        names |= {"-x": "x_out", "x": "x", "2*x(0.5)": "x_0_5", "t": "t_out", "1": "F"}
        chart = hs.solve(make(SPRING, t=TIMES, output=list(names)))
        self.assertEqual(chart.job["output"], {name: x for x, name in names.items()})

    def test_a_variable_and_an_axis_that_differ_only_in_case(self):
        chart = hs.solve("R' = r", start={"R": 0}, t=[0, 1, 2], r=[1, 2])
        self.assertEqual(list(chart), ["R_out"])
        assert_allclose(chart["R"], [[0, 1, 2], [0, 2, 4]])

    def test_free_indices(self):
        chart = hs.solve(make(CHAIN, output=["min(x[j])", "sum(x[m](1), m)"]))
        assert_allclose(chart["min_x"], np.exp([0, -1, -2]))
        assert_allclose(chart["sum_x_1"], chart["min_x"].sum())

    def test_a_formula_selects_its_output(self):
        job = make(RATE, equations="dx/dt = -k*x", grid={"k": [1, 2]})
        job["output"] = ["min(dx/dt)", "x(1) + 1"]
        chart, folder = hs.solve(job), self.enterContext(tempfile.TemporaryDirectory())
        chart.save(Path(folder, "chart"))
        assert_allclose(chart["min(dx/dt)"], [-1, -2])
        others = hs.load(Path(folder, "chart")), pickle.loads(pickle.dumps(chart))
        for each in chart, hs.plan(job)(k=[1, 2]), *others:
            self.assertIs(each["x(1)+1"], each["x_1_1"])
            self.assertIs(each.error["min(x')"], each.error["min_dx"])
            self.assertNotIn("min(x')", each)
            self.assertRaises(KeyError, each.__getitem__, "x(1) - 1")
        assert_array_equal(chart.to_pandas("x(1) + 1")["x_1_1"], chart["x_1_1"])


class Places(Jobs):
    def test_a_fault_is_shown_where_it_was_written(self):
        for keys, path in [
            ({"equations": ["k = 2*oops", "dx/dt = -k*x"]}, "equations[0]"),
            ({"equations": ["θ = 2", "d^2x/dt^2\t= -θ*x - dx/dt*oops"]}, "equations[1]"),
            ({"equations": ["f(u) = u*oops", "x' = f(f(x))"]}, "equations[0]"),
            ({"equations": ["f(u) = u*u", "x' = f(1 + f(oops))"]}, "equations[1]"),
            ({"equations": "x' = k", "parameters": {"k": "1 + oops"}}, "parameters.k"),
            ({"start": {"x": [1, "oops"]}}, "start.x[1]"),
            ({"output": ["max(x)", "min(dx/dt + oops)"]}, "output[1]"),
        ]:
            for is_ascii in True, False:
                text = json.dumps(DECAY | keys, indent=2, ensure_ascii=is_ascii)
                error = self.assert_refused(text, 'unknown name "oops"')
                self.assertEqual(error.path, path)
                self.assertEqual(text.splitlines()[error.line - 1][error.column - 1 :][:4], "oops")

    def test_a_missing_key(self):
        job = make(RATE, parameters={"k": {"from": 0, "to": 1}})
        self.assertEqual(self.assert_refused(job, "missing").path, "parameters.k.count")


class Replacements(Jobs):
    """notation_twins_test.py compares these rules with those of the command."""

    def test_a_definition_beside_a_derivative_in_let(self):
        job = make(DECAY, equations=["k = 2", "x' = -k*x"], let={"E": "x'^2"}, output="E(1)")
        self.assert_gives(job, 9 * np.exp(-6), k=3)

    def test_the_constants_of_a_replaced_definition_stay_valid(self):
        job = make(DECAY, equations=["k = 2*c", "x' = -k*x"], c=1)
        self.assert_gives(job, np.exp(-3), k=3)
        self.assert_gives(job, np.exp(-3), let={"k": 3})
        self.assert_gives(job, np.exp([-3, -4]), points={"k": [3, 4]})
        self.assert_gives(make(RATE, let={"k": "2*c"}, c=1), np.exp(-3), k=3)

    def test_an_equation_is_not_replaced(self):
        job = make(DECAY, equations="F = a + x", let={"a": "dx/dt"})
        self.assert_gives(job, 3 - 2 * np.exp(-1), F=3)
        keys = make(DECAY, equations=None)
        self.assert_refused(["k = 2", "x' = -k*x"], "defined twice", k=3, **keys)

    def test_a_new_value_may_use_the_spellings_of_the_job(self):
        job = make(DECAY, equations=["f(u) = c*u", "k = f(1)", "dx/dr = -k*x"], c=2)
        chart = self.assert_gives(job, np.exp(-4), k="f(r)", r=2, output=["x(2)", "max(dx/dr)"])
        self.assertIs(chart["max(dx/dr)"], chart["max_dx"])

    def test_a_new_value_may_depend_on_time(self):
        job = make(DECAY, equations=["E(t) = 2*k", "x' = -c*x"], c=1, k=1, output="E(1)")
        self.assert_gives(job, 2 * np.exp(-1), k="x")
        self.assert_gives(make(job, k=None), 2 * np.exp(-2), k="x", c=2)

    def test_a_function_of_time(self):
        for job in (
            make(DECAY, equations=["F(t) = cos(t)", "x' = F(t)"]),
            make(DECAY, equations="dx/dr = F(r)", let={"F(r)": "cos(r)"}),
        ):
            self.assert_gives(job, 2, F="2*t")
        job = make(DECAY, equations=["F(t) = cos(t)", "x' = F(t)"])
        self.assert_gives(job, 2, F=lambda t: 2 * t)

    def test_other_functions_and_their_arguments_are_no_parameters(self):
        job = make(DECAY, equations=["f(u) = 2*u", "x' = -f(x)"])
        self.assert_refused(job, 'no parameter "f"', f=1)
        self.assert_refused(job, "unknown keyword", u=1)

    def test_the_axes_keep_their_order(self):
        job = make(DECAY, equations="x' = -(a + b + c + d)*x", c=0)
        job["parameters"] = {"a": [1], "b": [2]}
        chart = hs.solve(job, d=[1, 2], c=[0, 1], a=[0, 3])
        self.assertEqual(list(chart.axes), ["a", "b", "d", "c"])

    def test_a_job_that_only_the_keywords_complete(self):
        self.assert_gives(make(RATE, k=[1, 2]), np.exp(-3), k=3)
        job, keywords = {"k": 1, "t": 1, "output": "x(1)"}, {"start": {"x": 1}, "k": 3}
        self.assert_gives(job, np.exp(-3), equations=lambda t, x, k: -k * x, **keywords)

    def test_random_events_without_equations(self):
        events = {"birth": {"rate": "k", "set": {"n": "n + 1"}}}
        job = {"events": events, "k": 9, "start": {"n": 1}, "t": 1, "output": "expect(n(1))"}
        self.assertEqual(hs.solve(job, k=3).job["let"], {"k": 3})

    def test_tiles_are_removed_with_their_grid(self):
        job = make(RATE, grid={"k": [1, 2, 3, 4]}, tiles=[1, 4])
        self.assertNotIn("tiles", self.assert_gives(job, np.exp([-5, -6]), k=[5, 6]).job)
        self.assertEqual(hs.solve(job, k=[5, 6], tiles=[1, 2]).job["tiles"], [1, 2])
        self.assertEqual(hs.solve(make(job, grid=None), k=[1, 2, 3, 5]).job["tiles"], [1, 4])

    def test_a_warning_about_a_spelling_remains(self):
        job = make(DECAY, equations=["f(u, v) = k*u", "x' = -f(x, 1) + W(t)"], k=1)
        for keywords in {"k": 2, "W": "0*t"}, {"W": lambda t: t}, {"k": 2, "W": lambda t: t}:
            with warnings.catch_warnings(record=True, action="always") as caught:
                hs.solve(job, **keywords)
            self.assertEqual([x.category for x in caught], [hs.JobWarning])

    def test_a_name_may_be_that_of_an_option(self):
        job = make(DECAY, equations="x' = scale", let={"scale": "W(t)"})
        self.assert_gives(job, 2, W=lambda t: 2 * t)
        job = make(DECAY, equations="x[column]' = 0", index={"column": "n"}, n=1)
        self.assert_gives(job, [1, 1], n=2)

    def test_a_keyword_is_the_table_of_a_chain_rule(self):
        job = make(DECAY, equations="x' = 1", output={"F": "mean(dr(x)/dt)"})
        self.assert_gives(job, 2, r=([0, 1, 2, 3], [0, 2, 4, 6]))


class Plans(Jobs):
    def test_a_plan_has_the_plain_job(self):
        plan = hs.plan(["loss = k*x", "dx/dt = -loss"], start={"x": 1}, t=1)
        curve = pickle.loads(pickle.dumps(plan)).curve(k=2, t=[0, 1], wrt=["k"])
        assert_allclose(curve["loss"], [2, 2 * np.exp(-2)])
        assert_allclose(curve.jacobian["x"][1], -np.exp(-2))

    def test_a_plan_finds_all_its_parameters_at_once(self):
        names = tuple(f"k{j}" for j in range(40))
        equations = [f"dx/dt = -loss*({' + '.join(names)})", "loss = mu*x/(a - b)"]
        with mock.patch.object(writer, "Plan", wraps=_core.Plan) as compile_job:
            plan = hs.plan(equations, start={"x": "x0"}, t="T", output="x(end) + e*c")
        self.assertEqual(plan.parameters, ("mu", "a", "b", *names, "T", "x0", "c"))
        self.assertEqual(compile_job.call_count, 2)


if __name__ == "__main__":
    unittest.main()
