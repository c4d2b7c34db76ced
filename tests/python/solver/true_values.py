"""Compares results with their true values."""

import sys
import unittest

import all_methods
import numpy as np
from numpy.testing import assert_array_equal, assert_array_less

FINITE = sys.float_info.max


def assert_covers(result, true, useful=FINITE, *, name="F", slack=0, rtol=0):
    """The stated errors must cover the true values, and must not exceed `useful`.

    `result` is a pair of values and errors, or a chart with the output `name`. `slack` and `rtol`
    are the absolute and relative errors of `true`. NaN always fails, whereas NumPy's
    assert_array_less accepts NaN < NaN, which is what a failed point gives.
    """
    value, error = result if type(result) in (tuple, list) else (result[name], result.error[name])
    value, error, true, useful = np.broadcast_arrays(value, np.asarray(error, float), true, useful)
    if value.size == 0:
        raise AssertionError("there are no values to compare")
    is_covered = abs(value - true) <= error + slack + rtol * abs(true)
    for holds, fault in (is_covered, "are not covered"), (error <= useful, "have too large errors"):
        if not holds.all():
            at = np.unravel_index(holds.argmin(), holds.shape)
            raise AssertionError(
                f"{np.sum(~holds)} of {holds.size} values {fault}; the first, at {at}, is "
                f"{value[at]} +- {error[at]:.3g}, and should be {true[at]}"
            )


def assert_all_done(chart, true, useful=FINITE, **options):
    """As assert_covers, and every point must have the status done."""
    assert_array_equal(chart.status, 1)
    assert_covers(chart, true, useful, **options)


def system(equations, start, t, output, **keys):
    return {"equations": equations, "start": start, "t": t, "output": {"F": output}, **keys}


def second_order(force, start, t, output, **keys):
    return system(f"z'' = {force}", {"z": start[0], "z'": start[1]}, t, output, **keys)


def event(when, **values):
    return {"when": when, "set": values}


class TrueValues(unittest.TestCase):
    def assert_covered(self, job, *true):
        """The errors, which may be infinite, cover each of the true values. Returns the chart."""
        chart = all_methods.solve_quietly(job)
        for x in true:
            with self.subTest(job=job):
                assert_covers(chart, x, np.inf, rtol=1e-13)
        return chart

    def assert_accurate(self, job, true, error=1e-6):
        chart = self.assert_covered(job, true)
        assert_array_less(chart.error["F"], error, str(job))
        return chart

    def assert_done(self, job, true, error=1e-6):
        assert_array_equal(self.assert_accurate(job, true, error).status, 1, str(job))
