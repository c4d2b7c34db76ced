"""Counts the infinite errors that a judge meets, and those whose cause the solver does not know."""

import collections
import re
import unittest
from unittest import mock

from hillsweep import _points

UNKNOWN_SHARE = 0.02


def begin():
    """Counts until the module's tests have ended, even if they ignore warnings.

    A warning with any unknown cause counts as unknown for all its values.
    """
    counts, warn = collections.Counter(), _points.warn

    def count(text, *arguments):
        if found := re.search(r"([\d,]+) values? ha\w+ an infinite error", text):
            is_known = not re.search("it is unknown|not determined", text)
            counts[is_known] += int(found[1].replace(",", ""))
        warn(text, *arguments)

    def report():
        patch.stop()
        summary = f"{counts[False]} of {counts.total()} infinite errors have an unknown cause"
        print(summary)
        if counts[False] > UNKNOWN_SHARE * counts.total():
            raise AssertionError(summary)

    patch = mock.patch.object(_points, "warn", count)
    patch.start()
    unittest.addModuleCleanup(report)
