"""Marks the tests that start another Python interpreter, which must import hillsweep."""

import unittest
from pathlib import Path

from hillsweep import _core

# ASAN_OPTIONS would not tell: tests/run sets it for every build.
IS_SANITIZED = b"__asan_" in Path(_core.__file__).read_bytes()

needs_second_python = unittest.skipIf(IS_SANITIZED, "a second Python would lack the sanitizer")
