#!/usr/bin/env python3
"""A stored job that the broker cannot parse, as after a downgrade."""

import glob
import os
import pathlib
import struct
import unittest

from house import HANGS_S, House, driven, said_by
from peer import crc32c

SMALL = {"grid__q__count": 5, "grid__a__count": 5}


def replace_in_copy(path, old, new):
    """Changes the text of a file in DATA/copies, and gives it valid checksums."""
    data = path.read_bytes()
    body = data[16:].replace(old, new)
    assert body != data[16:]
    head = data[:4] + struct.pack("<II", len(body), crc32c(body))
    path.write_bytes(head + struct.pack("<I", crc32c(head)) + body)


class UnreadableJob(House):
    def stop(self, broker):
        broker.terminate()
        self.assertEqual(broker.wait(HANGS_S), 0)

    def stored(self, job):
        return self.results(job), [p.read_bytes() for p in sorted(pathlib.Path(self.data).glob(f"copies/{job}.*"))]

    def check(self, rebuild):
        broker = self.broker()
        self.worker()
        for _ in range(2):
            self.client("wait", self.submit(driven(**SMALL)))
        self.stop(broker)
        copy = pathlib.Path(self.data, "copies/2.job")
        replace_in_copy(copy, b'"tolerance"', b'"new_thing"')
        for path in glob.glob(f"{self.data}/hillsweep.db*") if rebuild else ():
            os.remove(path)
        before = self.stored(2)

        broker = self.broker()
        self.assertRegex(said_by(broker), "job 2 cannot be read: .*new_thing.* skips this job")
        self.assertEqual(self.status("1")["state"], "done")
        self.assertIn("exists, but this broker cannot read its stored data", self.client("delete", "2", code=5).stderr)
        self.assertEqual(self.submit(driven(**SMALL)), "3")
        self.client("wait", "3")
        self.stop(broker)
        self.stop(self.broker())  # a start removes folders that belong to no job
        self.assertEqual(self.stored(2), before)

        replace_in_copy(copy, b'"new_thing"', b'"tolerance"')
        self.broker()
        self.assertEqual(self.status("2")["points_done"], 25)
        self.client("verify", "2")
        self.assertEqual(self.results(2), before[0])

    def test_it_is_skipped_and_returns_whole(self):
        self.check(rebuild=False)

    def test_the_same_when_the_database_is_rebuilt(self):
        self.check(rebuild=True)


if __name__ == "__main__":
    unittest.main()
