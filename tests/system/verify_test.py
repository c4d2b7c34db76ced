"""verify through the real programs: bits are flipped in the files of a broker's job and of a run's
folder, found, computed again or mended in place, and every byte is what it was. FLIPS=1000 for more."""

import json
import os
import random
import unittest

from house import SLOW, House, as_stored, driven, driven_by, read_folder, said_by

FLIPS = int(os.environ.get("FLIPS", "9" if SLOW == 1 else "4"))
HEAD = 4096


def flip(path, bit):
    with open(path, "r+b") as f:
        f.seek(bit // 8)
        byte = f.read(1)[0]
        f.seek(bit // 8)
        f.write(bytes([byte ^ 1 << bit % 8]))


class Verify(House):
    def job(self):
        return driven(grid__q__count=60, grid__a__count=70,
                      output={"F": "1 + z(t[157])", "lower": "z'(10)"})

    def flips(self, folder, verify):
        """Flips bits one at a time; `verify` runs the command and returns its report."""
        dice = random.Random(7)
        right = as_stored(read_folder(folder))
        names = sorted(set(os.listdir(folder)) - {".hillsweep-inputs"})
        names = [n for n in names if os.path.isfile(os.path.join(folder, n))
                 and not n.startswith(("load.", "revisions."))]  # texts, which their user may change
        damaged = 0
        for i in range(FLIPS):
            name = names[i % len(names)]
            path = os.path.join(folder, name)
            grid = name.endswith(".npy") and name[0] not in "qa"
            first = HEAD if grid and i % 5 else 0
            flip(path, dice.randrange(8 * first, 8 * os.path.getsize(path)))
            flipped = read_folder(folder)[name]
            report = verify()
            if name == "job.json" or name[0] in "qa":  # rewritten as a whole
                self.assertEqual(report["mended"][0]["kept_as"], f"{name}.bak")
                self.assertEqual(read_folder(folder)[f"{name}.bak"], flipped)
                os.unlink(f"{path}.bak")
            self.assertEqual(report["state"], "done")
            values = report["tiles_damaged"]
            self.assertLessEqual(values, 1)
            self.assertEqual(values + sum(m["count"] for m in report["mended"]), 1, (name, report))
            self.assertEqual((report["tiles_repaired"], report["tiles_differ"]), (values, 0))
            if grid and name != "status.npy" and first:
                self.assertEqual(values, 1, name)
            damaged += values
            now = as_stored(read_folder(folder))
            self.assertEqual(now.keys(), right.keys())
            for n in right:
                self.assertEqual(now[n], right[n], f"{n} after a flip in {name}")
        self.assertGreater(damaged, 0)

    def test_a_job_of_a_broker(self):
        self.broker()
        self.worker()
        number = self.submit(self.job())
        self.client("wait", number)
        out = self.client("verify", number).stdout
        self.assertIn("and all are intact", out)

        def verify():
            return json.loads(self.client("verify", number, "--json").stdout)

        self.flips(os.path.join(self.data, "jobs", number), verify)
        status = self.status(number)
        self.assertEqual((status["state"], status["tiles_recomputed_after_ack"]), ("done", 0))

    def test_the_folder_of_a_run(self):
        out = self.path("out")
        self.client("run", self.write_job(self.job()), "-o", out, broker=False)

        def verify():
            p = self.client("verify", out, "--json", broker=False)
            return json.loads(p.stdout)

        self.flips(out, verify)
        p = self.client("run", self.write_job(self.job()), "-o", out, broker=False)
        self.assertIn("already done", p.stderr)

    def test_a_repaired_folder_can_be_replaced(self):
        self.client("run", self.write_job(self.job()), "-o", "run", broker=False)
        flip(self.path("run/F.npy"), 8 * HEAD + 5)
        self.assertIn("recomputed", self.client("verify", "run", broker=False).stdout)
        other = self.write_job(dict(self.job(), output={"G": "z(1)"}))
        self.client("run", other, "-o", "run", "--force", broker=False)
        self.client("run", other, "-o", "fresh", broker=False)
        self.assertEqual(as_stored(read_folder(self.path("run"))),
                         as_stored(read_folder(self.path("fresh"))))

    def test_tiles_that_are_not_there(self):
        """Without its database a folder has the tiles that are sound; run computes the others."""
        file = self.write_job(dict(self.job(), tiles=[2, 1]))
        self.client("run", file, "-o", "run", broker=False)
        right = as_stored(read_folder(self.path("run")))
        os.unlink(self.path("run/.hillsweep/hillsweep.db"))
        flip(self.path("run/F.npy"), 8 * HEAD + 5)
        said = self.client("verify", "run", broker=False).stdout
        self.assertIn("1 tile checked", said)
        self.assertIn("not solved yet: 1", said)
        self.client("run", file, "-o", "run", broker=False)
        self.assertEqual(as_stored(read_folder(self.path("run"))), right)

    def test_words(self):
        out = self.path("out")
        job = self.write_job(self.job())
        self.client("run", job, "-o", out, broker=False)
        flip(os.path.join(out, "F.npy"), 8 * HEAD + 3)
        flip(os.path.join(out, "a.npy"), 8 * HEAD + 3)
        p = self.client("verify", out, broker=False)
        self.assertRegex(p.stdout, r"tiles? checked; damaged and recomputed: tile 0; repaired: a.npy\n")
        if p.stderr:  # said when it takes longer than a moment
            self.assertIn("recomputing 1 damaged block", p.stderr)
        os.truncate(os.path.join(out, "F.npy"), 5000)
        p = self.client("verify", out, broker=False, code=11)
        self.assertIn("F.npy is truncated", p.stderr)
        self.assertIn("new folder", p.stderr)
        p = self.client("verify", self.folder + "/nothing", broker=False, code=2)
        self.assertIn("not written by", p.stderr)

    def test_a_sound_database(self) -> None:
        """Rows longer than a page, of which SQLite 3.45 and later read parts."""
        broker = self.broker()
        knots = [k / 100 for k in range(1201)]
        self.submit(driven_by({"table": {"t": knots, "w": knots}}))
        broker.terminate()
        broker.wait()
        self.assertNotIn("damaged", said_by(self.broker()))

    def test_a_database_that_rots(self):
        """Stopped, a bit flipped in the database, started again: nothing is lost. A tile whose row has
        rotted is computed again."""
        dice = random.Random(1)
        broker = self.broker()
        self.worker()
        number = self.submit(self.job())
        self.client("wait", number)
        right = as_stored(self.results(number))
        database = os.path.join(self.data, "hillsweep.db")
        for _ in range(FLIPS):
            broker.terminate()
            broker.wait()
            flip(database, dice.randrange(8 * os.path.getsize(database)))
            broker = self.broker()
            status = self.status(number)
            self.assertEqual((status["state"], status["points_done"]), ("done", 4200))
            report = json.loads(self.client("verify", number, "--json").stdout)
            self.assertLessEqual(report["tiles_damaged"], 1)
            self.assertEqual(report["tiles_repaired"], report["tiles_damaged"])
            self.assertEqual(as_stored(self.results(number)), right)


if __name__ == "__main__":
    unittest.main()
