"""The keys of random events and variates: their spellings, their refusals and their bytes."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np

LOSS = {"rate": "k*n", "set": {"n": "n - 1"}}
JOB = {
    "start": {"n": 20},
    "t": 1,
    "events": {"loss": LOSS},
    "grid": {"k": [0.5, 1]},
    "output": "expect(n(1))",
}
MEAN = 20 * np.exp(-np.array([0.5, 1]))


class Spellings(unittest.TestCase):
    def assert_mean(self, chart, truth=MEAN):
        np.testing.assert_array_less(abs(chart["F"] - truth), chart.error["F"])
        np.testing.assert_array_less(chart.error["F"], 1)

    def test_dictionary_text_keywords_and_plan(self):
        keywords = {key: x for key, x in JOB.items() if key != "grid"}
        chart = hs.solve(JOB)
        self.assert_mean(chart)
        for other in (
            hs.solve(json.dumps(JOB)),
            hs.solve(**keywords, k=[0.5, 1]),
            hs.solve("n' = 0", **keywords, k=[0.5, 1], noise={"paths": 1024}),
            hs.solve(lambda u, t: [0], **keywords, k=[0.5, 1]),
            hs.solve(chart.job),
            hs.plan(**keywords)(k=[0.5, 1]),
            hs.solve(keywords, points={"k": [0.5, 1]}),
        ):
            self.assertEqual(other["F"].tobytes(), chart["F"].tobytes())

    def test_an_array_in_a_table_of_points(self):
        events = {"loss[j]": {"rate": "k[j]*n[j]", "set": {"n[j]": "n[j] - 1"}}}
        job = {"index": {"j": 2}, "start": {"n": "first"}, "t": 1, "events": events}
        points = {"k": [[0.5, 1]], "first": [[20, 20]]}
        self.assert_mean(hs.solve(job, points=points, output={"F[j]": "expect(n[j](1))"}), [MEAN])

    def test_a_chart_knows_that_it_has_paths(self):
        chart = hs.solve(JOB, output="sample(n(1), 5)")
        with tempfile.TemporaryDirectory() as folder:
            chart.save(Path(folder, "chart"))
            for x in chart, hs.load(Path(folder, "chart")):
                self.assertEqual(x.to_xarray()["F"].dims, ("k", "path"))

    def test_a_function_with_a_random_start(self):
        start, noise = {"x": "20 + Z"}, {"normal": "Z"}
        keys = {"start": start, "noise": noise, "t": 1, "output": "expect(x(1))", "k": [0.5, 1]}
        self.assert_mean(hs.solve(lambda u, t, k: -k * u, **keys))

    def test_a_variable_with_an_equation_keeps_it(self):
        reset = {"loss": {"rate": 0, "set": {"n": "n - 1"}}}
        for keys in {"equations": "n' = -k*n"}, {"equations": "d = -k*n", "let": {"d": "n'"}}:
            self.assert_mean(hs.solve(JOB | keys | {"events": reset}))


class Refusals(unittest.TestCase):
    def assert_refused(self, words, **keys):
        with self.subTest(keys), self.assertRaisesRegex(hs.JobError, words):
            hs.solve(JOB | keys)

    def test_events(self):
        for timing in {"when": "n > 0"}, {"at": 1}, {"every": 1}:
            self.assert_refused("^events.loss", events={"loss": LOSS | timing})
        self.assert_refused('requires "every"', events={"loss": LOSS | {"count": 2}})
        self.assert_refused("must not be negative", events={"loss": LOSS | {"rate": -1}})
        self.assert_refused("rate of an event", events={"loss": LOSS | {"rate": "i*k"}})
        self.assert_refused("has no variable", events={"loss": {"rate": "k"}})
        self.assert_refused("put a constant into", start={"n": 20, "m": 1})
        noisy = {"equations": "n' = xi", "noise": "xi"}
        self.assert_refused("white noise xi", events={"loss": LOSS | {"rate": "k + xi"}}, **noisy)

    def test_variates(self):
        noise, words = {"uniform": "U"}, "variate U can appear only"
        self.assert_refused("is not used", noise=noise)
        self.assert_refused("not a function", noise=noise, start={"n": "U(1)"})
        self.assert_refused("used both", noise=noise | {"normal": "U"}, start={"n": "U"})
        self.assert_refused(words, noise=noise, equations="n' = U")
        self.assert_refused(words, noise=noise, equations="n' = a", let={"a": "2*U"})
        self.assert_refused(words, noise=noise | {"seed": "U"})
        self.assert_refused(words, noise=noise, t="1 + U")
        self.assert_refused(words, noise=noise, events={"loss": LOSS | {"rate": "k*U"}})
        for event in {"when": "n < U"}, {"when": "n < 5 and U < 1"}, {"at": "U"}, {"every": "U"}:
            self.assert_refused(words, noise=noise, events={"loss": LOSS, "other": event})
        for text in "U", "expect(U)", "expect(n(U))", "expect(max(n*U))", "expect(first(n < U))":
            self.assert_refused(words, noise=noise, start={"n": "U"}, output=text)

    def test_no_other_method_ignores_them(self):
        self.assert_refused("path to path", output="n(1)")
        self.assert_refused("cannot be combined", steady=True)
        self.assert_refused("gsl", solver="gsl")
        self.assert_refused("not available", output="expect(lyapunov)")


class Bytes(unittest.TestCase):
    def test_threads_and_instruction_sets(self):
        """An instruction set that the processor lacks becomes the best that it has."""
        events = {
            "loss": {"rate": "k*n^1.5/(1 + exp(-n))", "set": {"n": "n - 1"}},
            "burst": {"rate": 3, "set": {"n": "n + floor(3*U + Z^2)"}},
            "cull": {"when": "n > 12", "set": {"n": 5}},
        }
        output = {"F": "variance(max(n))/expect(mean(n))", "Q": "quantile(first(burst), 0.5)"}
        noise = {"uniform": "U", "normal": "Z", "paths": 320}
        direct = JOB | {"start": {"n": "floor(9*U)"}, "events": events, "noise": noise}
        direct["output"] = output
        hybrid = direct | {"equations": "x' = n - x", "start": direct["start"] | {"x": "Z"}}
        code = f"""import hillsweep, sys
for job in {direct}, {hybrid}:
    c = hillsweep.solve(job, threads=int(sys.argv[1]))
    assert (c.status == 1).all()
    print([(c[x].tobytes(), c.error[x].tobytes()) for x in "FQ"])"""
        printed = {
            subprocess.check_output(
                [sys.executable, "-c", code, threads], env=os.environ | {"HILLSWEEP_ISA": isa}
            )
            for isa, threads in (("portable", "1"), ("avx2", "2"), ("avx512", "1"))
        }
        self.assertEqual(len(printed), 1)


if __name__ == "__main__":
    unittest.main()
