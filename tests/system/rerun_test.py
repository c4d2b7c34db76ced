#!/usr/bin/env python3
"""A job is changed and run again: what is replaced, what is kept, and who is asked. Several jobs in
one command."""

import json
import os
import unittest

from house import House, driven, program, read_folder
from terminal import Terminal

SMALL = {"grid__q__count": 8, "grid__a__count": 5}


class Rerun(House):
    def setUp(self):
        super().setUp()
        self.write_job(driven(output={"F": "1 + z(7)", "F2": "z"}, **SMALL))
        self.client("run", "job.json", broker=False)
        self.first = self.results()
        with open(self.path("job/notes.txt"), "w") as f:
            f.write("precious")
        with open(self.path("job/load.py"), "a") as f:
            f.write("mine = True\n")
        later = os.stat(f.name).st_mtime + 100
        os.utime(f.name, (later, later))
        self.write_job(driven(output={"G": "z(7)"}, **SMALL))

    def results(self):
        return {name: data for name, data in read_folder(self.path("job")).items()
                if name not in ("notes.txt", "load.py")}

    def took(self, text):
        """Has the folder say how long its results took."""
        path = self.path("job/.hillsweep/run.seconds")
        with open(path) as f:
            self.assertLess(float(f.read()), 60)
        os.unlink(path)
        if text:
            with open(path, "w") as f:
                f.write(text)

    def run_in_terminal(self, answer=None):
        t = Terminal([program("hillsweep"), "run", "job.json", "--full"],
                     dict(self.env, TERM="xterm"), self.folder, 100)
        if answer:
            t.until(lambda t: "[y/N]" in t.text(), "it asks")
            t.type(answer)
        return t.finish(), t.text()

    def assert_replaced(self):
        names = set(self.results())
        self.assertIn("G.npy", names)
        self.assertFalse([name for name in names if name[0] == "F" or name == "t.npy"])
        with open(self.path("job/notes.txt")) as f:
            self.assertEqual(f.read(), "precious")
        with open(self.path("job/load.py")) as f:
            self.assertIn("mine", f.read())
        self.client("run", "job.json", broker=False)  # it is done already

    def test_quick_results_are_replaced_at_once(self):
        code, text = self.run_in_terminal()
        self.assertEqual(code, 0, text)
        self.assertNotIn("[y/N]", text)
        self.assertRegex(text, "replaced the results in .*job, which came from another job and had taken ")
        self.assert_replaced()

    def test_results_of_hours_are_asked_for(self):
        self.took("7200")
        code, text = self.run_in_terminal(b"\n")
        self.assertEqual(code, 8, text)
        self.assertIn("took 2 h", text)
        self.assertEqual(self.results(), self.first)
        code, text = self.run_in_terminal(b"y\n")
        self.assertEqual(code, 0, text)
        self.assert_replaced()

    def test_results_of_unknown_time_are_asked_for(self):
        self.took(None)
        code, text = self.run_in_terminal(b"n\n")
        self.assertEqual(code, 8, text)
        self.assertEqual(self.results(), self.first)

    def test_off_a_terminal_force_is_needed(self):
        refused = self.client("run", "job.json", code=8, broker=False)
        self.assertIn("--force", refused.stderr)
        self.assertEqual(self.results(), self.first)
        self.client("run", "job.json", "--force", broker=False)
        self.assert_replaced()

    def test_a_job_file_names_its_results(self):
        changed = self.client("results", "job.json", code=2, broker=False)
        self.assertIn("the job file job.json has changed since the results in job were computed", changed.stderr)
        self.client("run", "job.json", "--force", broker=False)
        by_file = self.client("results", "job.json", broker=False).stdout
        self.assertEqual(by_file, self.client("results", "job/", broker=False).stdout)
        self.assertEqual(len(by_file.splitlines()), 40)
        self.assertIn("and all are intact", self.client("verify", "job.json", broker=False).stdout)
        self.client("plot", "job.json", "-o", "job.png", broker=False)
        self.write_job(driven(), "new.json")
        missing = self.client("--broker", "ipc://" + self.path("none"), "--connect-timeout", "20ms",
                              "plot", "new.json", code=7, broker=False)
        self.assertIn("hillsweep run new.json", missing.stderr)

    def test_a_closed_folder_says_what_to_do(self):
        refused = self.client("run", "job.json", "-o", "/sys/out", code=11, broker=False)  # root's, too
        self.assertIn("choose a writable folder with -o", refused.stderr)


class Several(House):
    def test_jobs_are_cancelled_and_deleted_together(self):
        self.broker()
        numbers = [self.submit(driven(**SMALL)) for _ in range(4)]
        together = json.loads(self.client("cancel", *numbers[:3], "--json").stdout)
        self.assertEqual([(j["id"], j["state"]) for j in together["jobs"]],
                         [(int(n), "cancelled") for n in numbers[:3]])
        one = json.loads(self.client("cancel", numbers[3], "--json").stdout)
        self.assertEqual(one["id"], int(numbers[3]))
        wrong = self.client("delete", numbers[0], "77", code=5)
        self.assertIn("77", wrong.stderr)
        self.assertEqual(self.status(numbers[0])["state"], "cancelled")  # all are there, or none goes
        self.client("delete", *numbers)
        self.assertEqual(json.loads(self.client("list", "--json").stdout)["jobs"], [])


if __name__ == "__main__":
    unittest.main()
