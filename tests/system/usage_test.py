#!/usr/bin/env python3
"""hillsweep usage agrees with du."""

import glob
import json
import subprocess
import unittest

from house import House, driven


def du(*paths):
    lines = subprocess.run(["du", "-scB1", *paths], check=True, capture_output=True, text=True).stdout.splitlines()
    return int(lines[-1].split()[0])


class Usage(House):
    def test_small_jobs_of_two_owners(self):
        keys = self.path("keys")
        for role, name in (("client", "anna"), ("client", "ben"), ("worker", "pool")):
            self.client("keys", "new", role, name, "--keys", keys, broker=False)
        self.broker("--keys", keys)
        self.worker("--keys", f"{keys}/pool.key")
        job = self.write_job(driven(grid__q__count=3, grid__a__count=3))
        jobs = {"ben": [1, 3], "anna": [2]}
        for owner in ("ben", "anna", "ben"):
            self.client("--keys", f"{keys}/{owner}.key", "submit", job, "--wait")

        usage = json.loads(self.client("--keys", f"{keys}/anna.key", "usage", "--json").stdout)
        expected = []
        for owner, numbers in jobs.items():
            paths = [p for n in numbers for p in (f"{self.data}/jobs/{n}", *glob.glob(f"{self.data}/copies/{n}.*"))]
            expected.append({"owner": owner, "jobs": len(numbers), "bytes": du(*paths)})
        self.assertEqual(usage["owners"], expected)
        self.assertEqual(usage["total_bytes"], du(self.data))


if __name__ == "__main__":
    unittest.main()
