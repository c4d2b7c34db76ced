"""Runs a file of tests/python in a Windows Python under Wine, and prints the counts.

    wine_unittest.py FILE [CASE...]

The signals and timers of POSIX are imitated. A case that NEEDS_LINUX lists is skipped, and named.
"""

import _winapi
import importlib
import os
import signal
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

import linux_programs

NEEDS_LINUX = {
    "robustness_test": "forks and limits its memory",
    "pyzmq_test": "repeats cases of broker_test, which here run through pyzmq anyway",
    "dask_test": "needs Dask, which is installed only on Linux",
    "test_close_releases_descriptors_and_threads": "reads /proc",
    "test_running_out_of_descriptors_is_an_error": "limits its descriptors",
    "test_a_forked_child_reconnects": "forks",
    "test_plans_are_shared_and_sent": "forks",
    "test_result_times_out_while_the_broker_is_stopped": "waits for a process to stop",
    "test_run_reads_the_same_manifest": "compares file times to the nanosecond",
    "test_a_decimal_comma": "runs localedef; portability_test has a case for Windows",
}
LINUX_SIGNALS = {"SIGKILL": 9, "SIGCONT": 18, "SIGSTOP": 19}  # for the Linux programs


class ProfilingTimer:
    """signal.setitimer for ITIMER_PROF. ITIMER_VIRTUAL, which ends hung tests, is ignored."""

    def __init__(self):
        self.cancelled = threading.Event()

    def set(self, timer, seconds, interval=0):
        if timer != signal.ITIMER_PROF:
            return
        self.cancelled.set()
        self.cancelled = threading.Event()
        if seconds > 0:
            deadline = time.process_time() + seconds
            threading.Thread(target=self.wait, args=(deadline, interval, self.cancelled)).start()

    @staticmethod
    def wait(deadline, interval, cancelled):
        while not cancelled.wait(0.005):
            if time.process_time() >= deadline:
                signal.raise_signal(signal.SIGPROF)
                if not interval:
                    return
                deadline = time.process_time() + interval


def imitate_posix():
    vars(signal).update(
        LINUX_SIGNALS,
        SIGPROF=signal.SIGBREAK,
        ITIMER_VIRTUAL=1,
        ITIMER_PROF=2,
        setitimer=ProfilingTimer().set,
        pthread_kill=lambda _, number: signal.raise_signal(number),
    )


def list_cases(suite):
    for item in suite:
        yield from list_cases(item) if isinstance(item, unittest.TestSuite) else [item]


def main():
    file = Path(sys.argv[1])
    if file.stem in NEEDS_LINUX:
        print(f"SKIPPED {file.stem}: {NEEDS_LINUX[file.stem]}\npassed 0, skipped 1, failed 0")
        return
    tests = Path(__file__).parents[1]
    shared = [str(tests / folder) for folder in ("python", "python/solver", "system")]
    sys.path[:0] = [str(file.parent), *shared]
    tempfile.tempdir = os.path.abspath(os.environ["SHARED_TMPDIR"])  # the Linux programs see it too
    del _winapi.CopyFile2  # Wine 8 lacks it, and shutil can do without
    linux_programs.install()
    module = importlib.import_module(file.stem)
    imitate_posix()  # after the imports, because other packages would believe it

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
