"""Mistakes of newcomers: each gets a warning or a hint, which leads to the intended job."""

import contextlib
import json
import re
import traceback
import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose

X0 = np.array([1.0, 2, 3])
RATE = 1.0
SPRING = {"start": {"x": X0, "v": 0}, "t": 1, "output": "x(1)"}
DECAY = {"start": {"x": 1}, "t": 1, "output": "x(1)"}


def read_keywords(text):
    """The keywords that a hint writes in Python."""
    return eval(f"dict({text})", {"np": np})


class Attempts(unittest.TestCase):
    def setUp(self):
        self.enterContext(warnings.catch_warnings(action="error"))

    def find_advice(self, kind, pattern, job, **keywords):
        with self.assertRaisesRegex(kind, pattern) as caught:
            hs.solve(job, **keywords)
        return re.search(pattern, str(caught.exception))

    def assert_gives(self, true, job, **keywords):
        values = next(iter(hs.solve(job, **keywords).values()))
        self.assertEqual(values.shape, np.shape(true))
        assert_allclose(values, true, rtol=1e-8, equal_nan=False)


def decay_by_a_global(y, t):
    return [-RATE * x for x in y]


class Hints(Attempts):
    def test_the_extrema_of_a_bifurcation_diagram(self):
        job = {"start": {"x": 0}, "t": 500}
        for output, true in ("maxima(x, t > 9)", 1), ("minima(x)", -1):
            found = self.find_advice(hs.JobError, "write (.*)", "x' = cos(t)", output=output, **job)
            self.assert_gives([true] * 64, "x' = cos(t)", output=found[1], **job)

    def test_a_variance_over_time(self):
        job = {"start": {"x": 0}, "t": "2*pi"}
        found = self.find_advice(
            hs.JobError, "write (.*);", "x' = cos(t)", output="variance(x)", **job
        )
        self.assert_gives(0.5, "x' = cos(t)", output=found[1], **job)

    def test_the_least_of_three(self):
        for name in "min", "np.minimum", "Max":
            ours = name.lower().removeprefix("np.")[:3]
            pattern = rf"hint: .*{ours}\(a, {ours}\(b, c\)\)"
            self.find_advice(hs.JobError, pattern, f"x' = -{name}(x, 2, 3)", **DECAY)

    def test_a_column_cannot_set_a_number_outside_the_function(self):
        job, k = DECAY | {"start": {"x": "x0"}}, 1
        for name, function in [
            ("RATE", decay_by_a_global),
            ("RATE", lambda y, t: decay_by_a_global(y, t)),
            ("k", lambda y, t: -k * y),
        ]:
            pattern = f"points.{name}: .*\n.*add {name} to the arguments"
            self.find_advice(
                hs.JobError, pattern, function, points={name: [1, 2], "x0": [1, 2]}, **job
            )
            points = {name: [1, 1], "x0": [1, 2]}
            self.find_advice(hs.JobWarning, "ignored", function, points=points, **job)
        for name in "sin", "np", "RATE":  # an attribute, a module, and a global that is not read
            points = {name: [1, 2], "x0": [1, 2]}
            self.find_advice(hs.JobWarning, "ignored", lambda y, t: np.sin(y), points=points, **job)


class Functions(Attempts):
    def test_an_array_in_start_is_swept(self):
        def unpacks(y, t):
            x, v = y
            return [v, -x]

        def fills(y, t):
            slope = np.zeros(2)
            slope[0], slope[1] = y[1], -y[0]
            return slope

        rotation = np.array([[0, 1], [-1, 0]])
        for function in unpacks, fills, lambda t, y: [y[1], -y[0]], lambda y, t: rotation @ y:
            self.assert_gives(X0 * np.cos(1), function, **SPRING)
        start = {"x": {"from": 1, "to": 3, "step": 1}, "v": 0}
        self.assert_gives(X0 * np.cos(1), unpacks, **SPRING | {"start": start})

    def test_an_array_stays_one_if_the_function_works_on_it(self):
        def couples(y, t):
            return np.linalg.eigvalsh(np.diag(y)) if len(y) > 1 else y

        self.assertRaises(hs.TraceError, hs.solve, couples, **DECAY | {"start": {"x": X0}})

    def test_an_array_that_the_function_ignores(self):
        def fills(y, t, make):
            slope = make(y)
            slope[0], slope[1] = y[1], -y[0]
            return slope

        pattern = r'write ("x": "\w+") in start, and pass the array as (\w+)='
        found = self.find_advice(hs.JobWarning, pattern, fills, make=np.zeros_like, **SPRING)
        changes = {"start": SPRING["start"] | json.loads(f"{{{found[1]}}}"), found[2]: X0}
        self.assert_gives(X0 * np.cos(1), fills, make=np.zeros_like, **SPRING | changes)
        with contextlib.suppress(hs.JobWarning):  # the uninitialised elements may happen to be 0
            self.assert_gives(X0 * np.cos(1), fills, make=np.empty_like, **SPRING)
        self.find_advice(hs.JobWarning, pattern, lambda y, t: -y[0], **DECAY | {"start": {"x": X0}})

    def test_start_in_another_order(self):
        def unpacks(y, t):
            a, b = y
            return [-a, a + 0 * b]

        def indexes(t, y):
            a, b = y[0], y[1]
            return [-a, a + 0 * b]

        start, keys = {"b": 0, "a": 1}, {"t": 1, "output": "b(1)"}
        for f in unpacks, indexes:
            found = self.find_advice(
                hs.JobError, "start in the order (.*), or", f, start=start, **keys
            )
            ordered = {name: start[name] for name in found[1].split(", ")}
            self.assert_gives(1 - np.exp(-1), f, start=ordered, **keys)

    def test_the_state_is_the_argument_that_is_indexed(self):
        def unpacks(r, u):
            (m,) = u
            return [r * m]

        for f in unpacks, lambda y, r: [r * y[0]], lambda r, y: [r * y[k - 1] for k in [1]]:
            self.assert_gives(np.exp(0.5), f, **DECAY)
        for f, keys in [
            (lambda y, r: r * y, {}),
            (lambda y, r: r[0] * y[0], {}),
            (lambda y, r=1: r * y[0], {}),
            (unpacks, {"r": 2}),
            *((unpacks, {key: {"r": [2]}}) for key in ("let", "grid", "points", "parameters")),
        ]:
            self.find_advice(hs.JobError, "which argument", f, **DECAY, **keys)

    def test_packed_parameters(self):
        def growth(y, t, p):
            rate, supply = p
            return rate * y + supply

        pattern = "as in (lambda.*); then pass rate=..., supply=..."
        for keys in {"p": [1, 2]}, {"rate": 1, "supply": 2}:
            found = self.find_advice(hs.JobError, pattern, growth, **DECAY, **keys)
            wrapped = eval(found[1], {"growth": growth})
            self.assert_gives(3 * np.e - 2, wrapped, **DECAY, rate=1, supply=2)


class Texts(Attempts):
    def test_a_range_of_times_as_a_tuple(self):
        job = {"start": {"x": 0}, "output": "x(end)"}
        pattern = "write (t=.*); .*write (t=.*)"
        found = self.find_advice(hs.JobError, pattern, "x' = 1", **job, t=(0, 10, 200))
        for advice, end in zip(found.groups(), (10, 200), strict=True):
            self.assert_gives(end, "x' = 1", **job, **read_keywords(advice))
        self.assert_gives(3, "x' = 1", **job, t=(0, 1, 3))

    def test_lists_of_equal_length(self):
        keys = SPRING | {"start": {"x": X0, "x'": -X0}}
        pattern = r"write (start=.*); then add grid=(\{.*?\}) for .* points="
        found = self.find_advice(hs.JobError, pattern, "x'' = 0", **keys)
        keys |= read_keywords(found[1])
        lists = dict(zip(eval(found[2]), [X0, 2 * X0], strict=True))
        self.assert_gives(np.add.outer(X0, 2 * X0), "x'' = 0", **keys, grid=lists)
        self.assert_gives(3 * X0, "x'' = 0", **keys, points=lists)

    def test_a_series_of_two_times(self):
        pattern = 'for a curve, write (.*); for the final value, use the output "(.*)"'
        for span in {"t": 2}, {"t": [0, 2]}, {"t": "T", "T": [2]}:
            keys, shape = DECAY | span | {"output": None}, np.shape(span.get("T", 0))
            found = self.find_advice(hs.JobWarning, pattern, "x' = 1", **keys)
            curve = np.linspace(1, 3, 201).reshape(*shape, -1)
            self.assert_gives(curve, "x' = 1", **keys | read_keywords(found[1]))
            self.assert_gives(np.full(shape, 3), "x' = 1", **keys | {"output": found[2]})

    def test_a_series_of_two_times_with_a_stop(self):
        keys = DECAY | {"events": {"full": {"when": "x > 1.5", "stop": True}}, "output": "x"}
        pattern = 'stop event.*output "(.*)"; the output "(.*)" is'
        found = self.find_advice(hs.JobWarning, pattern, "x' = 1", **keys)
        for output, true in zip(found.groups(), (1.5, 0.5), strict=True):
            self.assert_gives(true, "x' = 1", **keys | {"output": output})

    def test_an_unknown_name_may_be_a_built_in_one(self):
        for name, true in ("r", np.exp(0.5)), ("I", np.cos(1)):
            keys, pattern = DECAY | {"output": "re(x(1))"}, rf"write (\w+) instead.* {name}=\.\.\."
            found = self.find_advice(hs.JobError, pattern, f"x' = {name}*x", **keys)
            self.assert_gives(true, f"x' = {found[1]}*x", **keys)

    def test_a_key_may_be_the_span(self):
        job = {"equations": "y' = x*y", "start": {"y": 1}, "x": [0, 1], "output": "y(1)"}
        found = self.find_advice(hs.JobError, r"write (\S+) instead of (\S+);", job)
        self.assert_gives(np.exp(0.5), job | {"equations": "y' = x*y".replace(found[2], found[1])})
        self.find_advice(hs.JobError, 'name the key "t"', job | {"equations": "y' = y"})
        for equation in "y' = y", "y' = x*y":
            for output in "y", None:
                keys = {"start": {"y": 1}, "x": [0, 1], "output": output}
                self.find_advice(hs.JobError, "if x is the independent variable", equation, **keys)

    def test_the_time_in_the_grid(self):
        job = DECAY | {"equations": "x' = 1", "grid": {"t": [1, 2]}, "output": "x(end)"}
        found = self.find_advice(hs.JobError, r"name the axis (\w+), and write (.*)", job)
        job |= {"grid": {found[1]: [1, 2]}} | json.loads(f"{{{found[2]}}}")
        self.assert_gives([2, 3], job)

    def test_no_hint_cites_a_manual_page(self):
        found = self.find_advice(
            hs.JobError, "hint:.*", "x' = 1", **DECAY | {"output": "foobar(x)"}
        )
        self.assertNotIn("man ", found[0])


class Tracebacks(unittest.TestCase):
    def format_refusal(self, function, job):
        try:
            function(job, **DECAY)
        except hs.JobError:
            return traceback.format_exc()
        return self.fail("the job was accepted")

    def test_only_the_lines_of_the_user_are_shown(self):
        def untraceable(y, t):
            return np.linalg.eigvalsh(np.outer(y, y))

        for function in hs.solve, hs.plan:
            for job in "x' = (", untraceable:
                text = self.format_refusal(function, job)
                self.assertEqual(set(re.findall('File "(.*?)"', text)), {__file__}, text)
                self.assertEqual(text.count("Traceback"), 1)
            self.assertIn("np.outer(y, y)", text)


class HabitsOfOtherTools(Attempts):
    def test_continuation(self):
        job = {"start": {"x": 0}, "t": 1, "r": [1, 2], "output": "x(end)"}
        found = self.find_advice(hs.JobError, r"mean (\w+)", "x' = r", continuation="r", **job)
        self.assert_gives([1, 3], "x' = r", **job, **{found[1]: "r"})

    def test_a_history(self):
        equation, job = "x' = x(t - 1)", {"t": 2, "output": "x(end)"}
        found = self.find_advice(
            hs.JobError, 'as "(.*)"', equation, history=0, start={"x": 1}, **job
        )
        self.assert_gives(2, equation, start={"x": found[1]}, **job)

    def test_a_state_that_is_called(self):
        job = {"start": {"x": 1}, "t": 1, "output": "x(end)"}
        self.find_advice(hs.JobError, "named past", lambda y, t: y(t - 1), **job)
        self.assert_gives(2, lambda y, t, past: past(t - 1), **job)

    def test_a_wiener_increment(self):
        job = {"start": {"x": 1}, "t": 1, "output": "expect(x(1))"}
        found = self.find_advice(hs.JobError, "pass (noise.*)", "x' = x*dW", **job)
        chart = hs.solve("x' = x*xi", **job, **read_keywords(found[1]))
        self.assertLess(abs(chart["F"] - 1), min(chart.error["F"], 0.3))

    def test_a_constant_vector(self):
        job = {"start": {"x": 0}, "t": 1, "output": "x(end)"}
        found = self.find_advice(hs.JobError, "as (let.*);", "x' = p[1]", p=[4, 5, 6], **job)
        self.assert_gives(5, "x' = p[1]", **job, **read_keywords(found[1].replace("...", "4, 5")))

    def test_several_equations_in_one_string(self):
        self.find_advice(hs.JobError, "as a list", "x' = y\ny' = 1", start={"x": 0, "y": 0}, t=1)


if __name__ == "__main__":
    unittest.main()
