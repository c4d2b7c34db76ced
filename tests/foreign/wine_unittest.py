"""Runs a file of tests/python in a Windows Python under Wine, and prints the counts.

    wine_unittest.py FILE [CASE...]

A case is skipped, and named, if it calls what only POSIX has or if NEEDS_LINUX lists it.
"""

import importlib
import os
import signal
import sys
import tempfile
import unittest
from pathlib import Path

import linux_programs

NEEDS_LINUX = {
    "robustness_test": "forks and limits its memory",
    "pyzmq_test": "repeats cases of broker_test, which here run through pyzmq anyway",
    "test_close_releases_descriptors_and_threads": "reads /proc",
    "test_running_out_of_descriptors_is_an_error": "limits its descriptors",
    "test_a_forked_child_reconnects": "forks",
    "test_a_submission_gives_it_too": "uses ipc://",
}
POSIX_CALLS = [(os, "fork"), (signal, "pthread_kill"), (signal, "setitimer")]
LINUX_SIGNALS = {"SIGKILL": 9, "SIGCONT": 18, "SIGSTOP": 19}  # for the Linux programs


def make_skip(name):
    def skip(*_):
        raise unittest.SkipTest(f"calls {name}")

    return skip


def list_cases(suite):
    for item in suite:
        yield from list_cases(item) if isinstance(item, unittest.TestSuite) else [item]


def main():
    file = Path(sys.argv[1])
    if file.stem in NEEDS_LINUX:
        print(f"SKIPPED {file.stem}: {NEEDS_LINUX[file.stem]}\npassed 0, skipped 1, failed 0")
        return
    sys.path[:0] = [str(file.parent), str(Path(__file__).parents[1] / "system")]
    tempfile.tempdir = os.path.abspath(os.environ["SHARED_TMPDIR"])  # the Linux programs see it too
    linux_programs.install()
    module = importlib.import_module(file.stem)
    for owner, name in POSIX_CALLS:
        setattr(owner, name, make_skip(name))
    vars(signal).update(LINUX_SIGNALS)

    loader = unittest.defaultTestLoader
    names = sys.argv[2:]
    suite = (
        loader.loadTestsFromNames(names, module) if names else loader.loadTestsFromModule(module)
    )
    cases = list(list_cases(suite))
    for case in cases:
        if reason := NEEDS_LINUX.get(case.id().rpartition(".")[2]):
            case.setUp = lambda case=case, reason=reason: case.skipTest(reason)
    result = unittest.TextTestRunner().run(unittest.TestSuite(cases))

    def count(entries):
        return len({getattr(case, "test_case", case).id() for case, _ in entries})

    for case, reason in result.skipped:
        print(f"SKIPPED {case.id()}: {reason}")
    skipped, failed = count(result.skipped), count(result.failures + result.errors)
    print(f"passed {result.testsRun - skipped - failed}, skipped {skipped}, failed {failed}")


if __name__ == "__main__":
    main()
