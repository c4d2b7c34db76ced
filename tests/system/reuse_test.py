"""--from copies the points that an earlier job has solved."""

import json
import shutil
import struct
import unittest
from pathlib import Path

import numpy as np
from crashes import Crashes
from house import HANGS_S, House, read_folder
from peer import crc32c
from users import Users

PENDULUM = {
    "equations": "x'' + c*x' + k*sin(x) = 0",
    "start": {"x": 1, "x'": 0},
    "t": [0, 1, 3],
    "output": {"F": "x(3)", "x": "x"},
}
MARK = 1234.5


def span(first, last, count, scale="linear"):
    return {"from": first, "to": last, "count": count, "scale": scale}


COARSE = PENDULUM | {"grid": {"c": span(0.1, 0.7, 7), "k": span(1, 2, 11)}, "tiles": [2, 2]}
FINE = PENDULUM | {"grid": {"c": span(0.1, 0.7, 13), "k": span(1, 2, 21)}, "tiles": [3, 2]}
EXTENDED = PENDULUM | {"grid": {"c": span(-0.3, 1.1, 15), "k": span(1, 2, 11)}, "tiles": [5, 1]}


class Folders(House):
    def solve(self, job, folder, *options, code=0):
        file = self.write_job(job, f"{folder}.json")
        done = self.client("run", file, "--json", *options, broker=False, code=code)
        return json.loads(done.stdout or done.stderr)

    def load(self, folder, name, mode=None):
        return np.load(self.path(f"{folder}/{name}.npy"), mmap_mode=mode)

    def mark(self, folder):
        """Give F of COARSE a value that no solver would, with checksums that confirm it."""
        self.load(folder, "F", "r+")[...] = MARK
        arrays = [self.load(folder, name) for name in ("F", "F.error", "x", "x.error", "status")]
        records = np.memmap(Path(self.path(folder), "tiles.crc")).reshape(4, 32)
        tiles = np.s_[:3, :5], np.s_[:3, 5:], np.s_[3:, :5], np.s_[3:, 5:]
        for record, tile in zip(records, tiles, strict=True):
            struct.pack_into("<I", record, 8, crc32c(b"".join(x[tile].tobytes() for x in arrays)))
            struct.pack_into("<I", record, 28, crc32c(record[:28].tobytes()))

    def assert_agrees_with_fresh_run(self, job, folder, name):
        self.solve(job, "fresh", "--force")
        bound = sum(self.load(each, f"{name}.error") for each in (folder, "fresh"))
        difference = abs(self.load(folder, name) - self.load("fresh", name))
        np.testing.assert_array_less(difference, bound + 1e-14)  # coordinates differ by rounding


class Run(Folders):
    def test_only_new_points_are_solved(self):
        self.solve(COARSE, "old")
        self.mark("old")
        before = read_folder(self.path("old"))
        exchanged = {key: dict(reversed(FINE[key].items())) for key in ("grid", "output", "start")}
        table = {"points": {"k": [1.5, 7, 1.5]}, "grid": {"c": span(0.1, 1, 10)}}
        for job, reused in [
            (FINE, np.s_[::2, ::2]),
            (FINE | exchanged | {"name": "other", "solver": "point"}, np.s_[::2, ::2]),
            (PENDULUM | table, np.s_[::2, :7]),
            (PENDULUM | {"grid": {"c": [0.1 + 1e-15], "k": span(1, 2, 11)}}, np.s_[:0]),
            (PENDULUM | {"grid": {"c": span(0.1 + 1e-13, 0.7, 2), "k": [1]}}, np.s_[1]),
            (EXTENDED, np.s_[4:11]),
        ]:
            with self.subTest(job):
                status = self.solve(job, "new", "--from", "old", "--force")
                expected = np.zeros(status["shape"], bool)
                expected[reused] = True
                np.testing.assert_array_equal(self.load("new", "F") == MARK, expected)
                self.assertEqual(status["points_reused"], expected.sum())
                self.assert_agrees_with_fresh_run(job, "new", "x")
        self.assertEqual(read_folder(self.path("old")), before)
        np.testing.assert_array_equal(self.load("new", "c")[4:11], self.load("old", "c"))
        self.assertTrue((self.load("new", "c") != self.load("fresh", "c")).any())

    def test_the_results_outlive_their_source(self):
        self.solve(COARSE, "old")
        self.solve(EXTENDED, "new", "--from", "old")
        shutil.rmtree(self.path("old"))
        self.assertEqual(Path(self.path("new/reused.bin")).stat().st_size, 24, "only its header")
        values = self.load("new", "F")
        self.load("new", "F", "r+")[4, 0] = 0
        self.client("verify", "new", broker=False)
        np.testing.assert_array_equal(self.load("new", "F"), values)
        for options in (), ("--from", "old"):
            self.assertEqual(self.solve(EXTENDED, "new", *options)["points_reused"], 77)
        self.assertEqual(self.status("./new")["points_reused"], 77)
        self.client("results", "new.json", broker=False)

    def test_a_stability_chart_with_a_logarithmic_axis(self):
        job = {"equations": "z'' + (a + q*cos(2*t))*z = 0", "output": ["trace"]}
        self.solve(job | {"grid": {"q": span(0.03, 3, 41, "log"), "a": span(-2, 7, 91)}}, "old")
        job["grid"] = {"q": span(0.003, 3, 61, "log"), "a": span(-2, 7, 181)}
        self.assertEqual(self.solve(job, "new", "--from", "old")["points_reused"], 41 * 91)
        self.assert_agrees_with_fresh_run(job, "new", "trace")

    def test_a_term_with_a_zero_axis_is_left_out_as_in_a_fresh_run(self):
        job = PENDULUM | {"equations": "x'' + k*sin(x) = c*log(x - 2)", "tiles": [1, 1]}
        self.solve(job | {"grid": {"c": [0], "k": [1]}}, "old")
        job["grid"] = {"c": [0], "k": [1, 2]}
        self.assertEqual(self.solve(job, "new", "--from", "old")["points_reused"], 1)
        self.assert_agrees_with_fresh_run(job, "new", "F")

    def test_failed_and_damaged_points_are_solved_again(self):
        job = PENDULUM | {"start": {"x": "sqrt(k)", "x'": 0}, "tiles": [1, 2]}
        job["points"] = {"c": [1, 1, 1, 1], "k": [-1, 1, 2, 3]}
        self.solve(job, "old", code=3)
        values = self.load("old", "F")
        self.load("old", "F", "r+")[3] = MARK
        self.assertEqual(self.solve(job, "new", "--from", "old", code=3)["points_reused"], 1)
        np.testing.assert_array_equal(self.load("new", "F"), values)

    def test_a_constant_is_an_axis_with_one_value(self):
        line = PENDULUM | {"let": {"c": -0.1}, "grid": {"k": span(1, 2, 11)}}
        self.solve(line, "old")
        self.assertEqual(self.solve(EXTENDED, "wide", "--from", "old")["points_reused"], 11)
        self.assert_agrees_with_fresh_run(EXTENDED, "wide", "x")
        for c, reused in (-0.1, 11), (0.15, 0):
            job = line | {"let": {"c": c}}
            status = self.solve(job, "line", "--from", "wide", "--force")
            self.assertEqual(status["points_reused"], reused)
            self.assert_agrees_with_fresh_run(job, "line", "x")
        self.assertIn('"let.c"', self.refuse(line | {"let": {"c": 0.1}}))
        self.solve(line | {"let": {"c": "0.1*k"}}, "old", "--force")
        self.assertIn('"let.c"', self.refuse(EXTENDED))

    def refuse(self, job, *options, code=8):
        words = "run", self.write_job(job, "new.json"), "--from", "old", *options
        said = self.client(*words, broker=False, code=code).stderr
        self.assertFalse(Path(self.path("new")).exists())
        return said

    def test_a_difference_is_named(self):
        events = {name: {"at": [2], "set": {"x": x}} for name, x in (("a", "2*x"), ("b", "x + 1"))}
        self.solve(COARSE | {"events": events}, "old")
        job = FINE | {"events": events}
        for change, named in [
            ({"tolerance": 1e-6}, "tolerance"),
            ({"atol": 1e-6}, "atol"),
            ({"errors": False}, "errors"),
            ({"solver": "gsl"}, "gsl"),
            ({"equations": "x'' + c*x' + k*x = 0"}, "equations[0]"),
            ({"start": {"x": 2, "x'": 0}}, "start.x"),
            ({"t": [0, 2, 3]}, "t"),
            ({"output": {"F": "x(3)"}}, "output.x"),
            ({"events": dict(reversed(events.items()))}, "events.b"),
            ({"grid": {"m": [1]} | FINE["grid"]}, "m"),
        ]:
            self.assertIn(f'"{named}"', self.refuse(job | change))
        self.assertIn("replace their source", self.refuse(job, "-o", "old", "--force", code=2))
        self.assertIn("only one source", self.refuse(job, "--from", "old", code=2))
        revisions = Path(self.path("old/revisions.txt"))
        revisions.write_text(revisions.read_text().replace(": ", ": 0 "))
        self.assertIn("solver revision 0", self.refuse(job))
        revisions.unlink()
        self.assertIn("not recorded", self.refuse(job))


class Submit(Crashes, Folders):
    def solve_source(self):
        """Return the broker, which has no worker."""
        broker, worker = self.broker(), self.worker()
        self.client("wait", self.submit(COARSE))
        self.kill(worker)
        self.mark("data/jobs/1")
        return broker

    def finish(self, job):
        self.worker()
        self.client("results", job, "-o", "new/")
        self.assert_agrees_with_fresh_run(FINE, "new", "x")
        return np.count_nonzero(self.load("new", "F") == MARK)

    def test_a_kill_while_copying_and_the_deletion_of_the_source(self):
        self.kill(self.solve_source())
        job = self.submit_with_kills(self.write_job(FINE), "--from", "1")
        self.client("delete", "1")
        self.assertEqual((self.finish(job), self.status(job)["points_reused"]), (77, 77))
        self.client("delete", job)
        self.assertEqual(list(Path(self.data, "jobs").iterdir()), [])

    def test_a_run_recovers_from_a_kill_while_its_files_were_created(self):
        self.solve(COARSE, "old")
        for writes in range(1, 15):  # up to the last write of reused.bin
            folder = f"new{writes}"
            self.data = self.path(f"{folder}/.hillsweep")
            broker = self.start_doomed_broker(writes, "--results", self.path(folder))
            client = self.start(*self.command("submit", self.write_job(EXTENDED), "--from", "old"))
            broker.wait(HANGS_S)
            self.kill(client)
            self.assertEqual(self.solve(EXTENDED, folder, "--from", "old")["points_reused"], 77)

    def test_a_damaged_copy_is_solved_instead(self):
        self.solve_source()
        self.client("submit", self.write_job(FINE), "--from", "1")
        np.memmap(Path(self.data, "jobs/2/reused.bin"))[-1] ^= 1
        self.assertEqual(self.finish("2"), 77 - 3 * 6)  # all but those of the last tile

    def test_an_unfinished_source_gives_no_placeholders(self):
        self.broker()
        self.submit(COARSE)
        self.client("submit", "job.json", "--from", "1")
        self.assertEqual(self.status("2")["points_reused"], 0)


class Permissions(Users):
    def test_reuse_is_allowed_exactly_where_reading_is(self):
        self.work()
        self.ask("ann", "submit", self.write_job(COARSE), "--wait")
        status = self.answer("bob", "submit", self.write_job(FINE), "--from", "1")
        self.assertEqual((status["owner"], status["points_reused"]), ("bob", 77))
        self.ask("bob", "results", "1")
        key = Path(self.path("keys/lab.key"))  # claims a role that the broker has not given it
        Path(self.path("lab.key")).touch(0o600)
        Path(self.path("lab.key")).write_text(key.read_text().replace("worker", "client"))
        reuse = "job.json", "--from", "1"
        for words in ("results", "1"), ("submit", *reuse), ("run", *reuse):
            self.assertIn("not allowed", self.client(*words, "--keys", "lab.key", code=4).stderr)
        self.ask("ann", "delete", "1")
        self.ask("bob", "submit", *reuse, code=5)
        self.assertEqual(list(self.states()), [2])


if __name__ == "__main__":
    unittest.main()
