"""Reads the archives of fixtures/make_kinds, and compares results within their stated errors."""

import os
import tarfile
from pathlib import Path

import numpy

FIXTURES = Path(__file__).parents[1] / "fixtures"
ARCHIVES = sorted(FIXTURES.glob(f"kinds-{os.environ.get('KINDS', '*')}.tar.xz"))
ROUNDING = 8 * 2.0**-52  # an output's error does not cover the rounding of a period that was found

# The kinds that are read-only, and words of each cause.
UNSOLVABLE = {
    "late-series": "y starts before z",
    "late-reduction": "y starts before z",
    "swept-samples": "cannot express its drive",
    "singular-drive": "is singular",
    "few-knots": "interpolated between knots",
    "symmetric-start": "did not separate units",
    "lyapunov-zeros": "did not separate units",
    "oscillating-stability": "another rule",
    "static-friction": "a case for v == 0",
    "three-branches": "a case for v == 0",
    "pump-both-ways": "followed another rule",
    "dose-at-rest": "as a guess",
    "alarm-at-rest": "could raise flags",
}

# The other kinds of releases 0.12 and 0.13 whose text now has another meaning, or is refused.
CHANGED = {"cold-room", "spike-at-start", "overshoot", "overshoot-plane", "arrhenius", "arrhenius-plane", "hidden-output",
           "cut-mean", "window-as-number", "end-without-span", "pump-waits", "pulse-at-rest", "kerb"}


def unpack(archive, parent):
    """Returns the folder of the archive's files, and the names of its kinds of job."""
    folder = Path(parent, archive.name.removesuffix(".tar.xz"))
    with tarfile.open(archive) as tar:
        tar.extractall(folder, [member for member in tar if member.isfile() or member.isdir()])
    return folder, sorted(path.stem for path in folder.glob("jobs/*.json"))


def read_arrays(folder):
    """Returns {name: array} of a folder of results, finished or not."""
    return {path.stem.replace(".partial", ""): numpy.load(path) for path in Path(folder).glob("*.npy")}


def assert_within_errors(old, old_error, new, new_error, what):
    """The errors must be finite, or the comparison would hold for any value. A point that failed may now have a value."""
    old, new = numpy.asarray(old), numpy.asarray(new)
    assert old.shape == new.shape, what
    has_value = ~numpy.isnan(old)
    numpy.testing.assert_array_equal(~numpy.isnan(new) & (has_value | ~numpy.isnan(old_error)), has_value, what)
    allowed = (numpy.float64(old_error) + new_error + ROUNDING * abs(old))[has_value]
    assert numpy.isfinite(allowed).all(), f"{what}: an error is not finite"
    excess = abs(new - old)[has_value] - allowed
    differing = numpy.sum(~(excess <= 0))
    assert differing == 0, f"{what}: {differing} values differ by more than their errors"


def assert_same_results(old, new):
    """Compares two results of read_arrays."""
    assert old.keys() == new.keys(), old.keys() ^ new.keys()
    outputs = [name.removesuffix(".error") for name in old if name.endswith(".error")]
    assert outputs
    for name in outputs:
        assert_within_errors(old[name], old[f"{name}.error"], new[name], new[f"{name}.error"], name)
    assert (old["status"] == 2)[new["status"] == 2].all(), "further points have failed"
    assert new["status"].all(), "some points are not done"
