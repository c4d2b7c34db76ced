#!/usr/bin/env python3
"""The claims by which machines with a shared home decide which of them receives the worker."""

import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from house import HANGS_S, ROOT


class Claims(unittest.TestCase):
    def count_waits(self, age_s):
        """Returns how often a machine sleeps before it replaces an abandoned claim of this age."""
        with tempfile.TemporaryDirectory() as cache:
            claim = Path(cache, "hillsweep/claim-worker.1")
            claim.mkdir(parents=True)
            os.utime(claim, (time.time() - age_s,) * 2)
            script = '. "$0"; sleep() { echo waiting; }; await_turn worker'
            text = subprocess.check_output(["sh", "-c", script, f"{ROOT}/client/machines/remote.sh"], text=True,
                                           env=os.environ | {"XDG_CACHE_HOME": cache}, timeout=HANGS_S)
            self.assertTrue(claim.with_suffix(".2").is_dir())
        return text.count("waiting")

    def test_a_new_claim_gets_twenty_seconds(self):
        self.assertEqual(self.count_waits(-HANGS_S), 20)

    def test_the_claim_of_an_earlier_run_lapses_sooner(self):
        self.assertEqual(self.count_waits(30), 3)


if __name__ == "__main__":
    unittest.main()
