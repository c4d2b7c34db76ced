"""Compares the output F of small jobs with its true values."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less


def system(equations, start, t, output, **keys):
    return {"equations": equations, "start": start, "t": t, "output": {"F": output}, **keys}


def second_order(force, start, t, output, **keys):
    return {"z": {"ddz": force, "start": start, "t": t}, "output": {"F": output}, **keys}


def event(when, **values):
    return {"when": when, "set": values}


class TrueValues(unittest.TestCase):
    def assert_covered(self, job, *true):
        """The errors, which may be infinite, cover each of the true values. Returns the chart."""
        with warnings.catch_warnings(action="ignore"):
            chart = hs.solve(job, threads=1)
        for x in true:
            is_covered = abs(chart["F"] - x) <= chart.error["F"] + 1e-13 * np.abs(x)
            self.assertTrue(np.all(is_covered), (job, chart["F"], chart.error["F"], x))
        return chart

    def assert_accurate(self, job, true, error=1e-6):
        chart = self.assert_covered(job, true)
        assert_array_less(chart.error["F"], error, str(job))
        return chart

    def assert_done(self, job, true, error=1e-6):
        assert_array_equal(self.assert_accurate(job, true, error).status, 1, str(job))
