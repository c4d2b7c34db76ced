"""Tables of the variables in the programs: on a broker, and in `crosscheck`."""

import json
import unittest

import hillsweep as hs
from local_pool import LocalPool
from numpy.testing import assert_array_equal
from repository import ROOT

BATTERY = ROOT / "client/examples/systems/battery.json"


class Programs(unittest.TestCase):
    def setUp(self):
        self.pool = self.enterContext(LocalPool())

    def test_a_run_gives_the_local_bytes_and_passes_the_crosscheck(self):
        job = json.loads(BATTERY.read_text()) | {"grid": {"load": [99, 400], "ambient": [-20, 7]}}
        job["data"]["C"] = {"x": [0, 1], "y": [-20, 70], "coefficients": [11, 0.01, 1, 0]}
        job["let"]["capacity"] = "C(s, T)"
        (self.pool.folder / "job.json").write_text(json.dumps(job))
        self.pool.run("run", "job.json", "--full", "-j", "1")
        stored, local = hs.load(self.pool.folder / "job"), hs.solve(job)
        assert_array_equal(stored.status, 1)
        assert_array_equal(stored["range"], local["range"])
        assert_array_equal(stored.error["range"], local.error["range"])
        self.pool.run("crosscheck", "job")


if __name__ == "__main__":
    unittest.main()
