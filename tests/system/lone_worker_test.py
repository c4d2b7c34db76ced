#!/usr/bin/env python3
"""No other worker will join `run` or `verify` of a folder, so they end with a reason when their one
worker cannot do the job."""

import shutil
import unittest
from pathlib import Path

from house import HANGS_S, House, driven, program, said_by

SMALL = driven(grid__q__count=5, grid__a__count=5)


class LoneWorker(House):
    def assert_ends(self, command, code, reason):
        process = self.start(*command)
        self.assertEqual(process.wait(HANGS_S), code, said_by(process))
        self.assertIn(reason, said_by(process))

    def run_with(self, worker):
        """The command line of a run that finds this worker beside itself."""
        Path(self.path("hillsweep-worker")).symlink_to(worker)
        client = shutil.copy(program("hillsweep"), self.folder)
        return client, "run", self.write_job(SMALL), "--full", "-j", "1"

    def test_a_worker_that_exits_with_code_1(self):
        script = Path(self.path("exits"))
        script.write_text("#!/bin/sh\necho 'something is missing' >&2\nexit 1\n")
        script.chmod(0o755)
        self.assert_ends(self.run_with(script), 1, "hillsweep-worker: something is missing")

    def test_a_worker_that_fails_its_self_test(self):
        self.env["FAULTY_SELF_TEST"] = "1"
        self.assert_ends(self.run_with(program("faulty_worker")), 1, "wrong result for a test problem")

    def test_a_lack_of_memory_in_the_self_test_is_not_a_wrong_result(self):
        self.env["FAULTY_SELF_TEST"] = "memory"
        self.assert_ends(self.run_with(program("faulty_worker")), 1, "out of memory")


if __name__ == "__main__":
    unittest.main()
