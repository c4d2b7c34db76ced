"""Jobs with long tables: refused at once above the limit, and interruptible below it."""

import json
import sys
import tempfile
import unittest
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep._job.text import format_job, parse_job

DRIVEN = {"equations": "x' = f(t)", "start": {"x": 0}, "t": 1, "output": "x(1)", "threads": 1}


def make_table(samples):
    t = np.linspace(0, 1, samples)
    return t, np.exp(t)


class LargeJobs(unittest.TestCase):
    def test_oversize_lists_are_refused_before_they_are_formatted(self):
        long, both = make_table(1_200_000), make_table(575_001)
        for keywords, text in (
            (DRIVEN | {"f": long}, "data.f.table.t: this list has 1,200,000 numbers"),
            (DRIVEN | {"f": both}, "data.f.table.t: this list has 575,001 of the job's 1,150,002"),
            (DRIVEN | {"f": (long[0].tolist(), long[1])}, "data.f.table.t: .* 1,200,000"),
            (DRIVEN | {"f": "a*t", "a": long[1]}, "a: this list has 1,200,000"),
        ):
            with (
                self.subTest(text),
                mock.patch("hillsweep._job.text.json", None),
                self.assertRaisesRegex(hs.JobError, f"^{text}.*at most 1,150,000"),
            ):
                hs.solve(**keywords)

    def test_the_text_is_that_of_json(self):
        job = {"Ω": {"t": [0.1, 2, "pi"] * 3000, "none": [], "rows": [[1.5, 2]] * 2049}, "e": {}}
        self.assertEqual(format_job(job), json.dumps(job))
        self.assertEqual(parse_job(format_job(job) + " " * 2**20), job)

    def test_json_is_interruptible(self):
        """Python runs signal handlers when it enters a Python function, so count those entries."""
        table, calls = make_table(30_000), []
        dumps, loads = json.dumps, json.loads

        def watch_dumps(value, **options):
            text = dumps(value, **options)
            if "indent" not in options:  # which selects the encoder that is written in Python
                self.assertLess(len(text), 100_000)
            return text

        def watch_loads(text, **options):
            before = len(calls)
            sys.setprofile(lambda _, event, __: event == "call" and calls.append(event))
            try:
                return loads(text, **options)
            finally:
                sys.setprofile(None)
                self.assertLess(len(text) / (len(calls) - before), 1000)

        with (
            mock.patch("json.dumps", watch_dumps),
            mock.patch("json.loads", watch_loads),
            tempfile.TemporaryDirectory() as folder,
        ):
            hs.solve(**DRIVEN, f=table).save(folder)
            self.assertAlmostEqual(float(hs.load(folder)["F"]), np.e - 1)
        self.assertTrue(calls)


if __name__ == "__main__":
    unittest.main()
