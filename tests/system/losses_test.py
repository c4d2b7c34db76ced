#!/usr/bin/env python3
"""No command replaces costly results unasked, overwrites its own source, or makes a private file public."""

import json
import os
import shutil
import stat
import unittest
from pathlib import Path

import numpy as np
from crashes import FAULTS
from house import HANGS_S, House, program, read_folder, said_by, until
from terminal import Terminal

DECAY = {"equations": "x' = -k*x", "start": {"x": 1}, "t": 1, "grid": {"k": [1, 2, 3]}, "output": "x(1)"}
MATHIEU = {"equations": "x'' + (a + q*cos(2*t))*x = 0", "grid": {"q": [0.5, 1], "a": [1, 2]}, "output": ["mu"]}
needs_faults = unittest.skipUnless(FAULTS.exists(), "this build has no fault injection")


class Solved(House):
    def setUp(self):
        super().setUp()
        self.addCleanup(os.umask, os.umask(0o022))
        self.ask("run", self.write_job(DECAY))

    def ask(self, *words, code=0):
        return self.client(*words, code=code, broker=False)

    def mode(self, name):
        return stat.S_IMODE(os.stat(self.path(name)).st_mode)


class Losses(Solved):
    def assert_spared(self, name, *words):
        before = Path(self.path(name)).read_bytes()
        self.assertIn("would overwrite", self.ask(*words, code=2).stderr)
        self.assertEqual(Path(self.path(name)).read_bytes(), before)

    def test_reused_points_are_not_replaced_unasked(self):
        self.ask("run", "job.json", "k=1,2,3,4", "--from", "job", "-o", "more")
        shutil.rmtree(self.path("job"))
        terminal = Terminal([program("hillsweep"), "run", "job.json", "k=7", "-o", "more", "--full"], self.env, self.folder)
        terminal.until(lambda t: "[y/N]" in t.text(), "it asks")
        terminal.type(b"n\n")
        self.assertEqual(terminal.finish(), 8)
        self.assertEqual(len(np.load(self.path("more/F.npy"))), 4)

    def test_an_export_spares_stored_results(self):
        shutil.copytree(self.path("job"), self.path("copy"))
        os.symlink("job", self.path("link"))
        for name in "job/F.npy", "job/k.npy", "job/F.error.npy", "job/job.json", "link/status.npy", "copy/F.npy":
            self.assert_spared(name, "results", "job", "k=2", "-o", name)
        self.assert_spared("job/F.npy", "results", "job", "job/F.npy")
        self.assert_spared("job/job.json", "curve", "job", "k=2", "-o", "job/job.json")
        for k in 1, 2:
            self.ask("results", "job", f"k={k}", "-o", "job/cut.npy")
        np.testing.assert_allclose(np.load(self.path("job/cut.npy")), np.exp(-2))

    def test_an_export_spares_the_files_of_a_broker(self):
        self.broker()
        self.worker()
        self.client("wait", self.submit(DECAY))
        self.assert_spared("data/jobs/1/F.npy", "--broker", self.endpoint, "results", "1", "k=2", "-o", "data/jobs/1/F.npy")

    def test_an_output_spares_the_job_and_its_data(self):
        for command in ["results"], ["curve", "k=2"], ["explore"]:
            self.assert_spared("job.json", command[0], "job.json", *command[1:], "-o", "./job.json")
        self.assert_spared("hill.json", "boundaries", self.write_job(MATHIEU, "hill.json"), "-o", "hill.json")
        os.mkdir(self.path("inputs"))
        self.write_job("t,w\n0,0\n1,1\n2,0\n", "inputs/drive.csv")
        self.write_job(DECAY | {"equations": "x' = W(t) - k*x", "data": {"W": {"file": "drive.csv"}}}, "inputs/driven.json")
        self.assert_spared("inputs/drive.csv", "curve", "inputs/driven.json", "k=2", "-o", "inputs/drive.csv")
        self.ask("curve", "inputs/driven.json", "k=2", "-o", self.write_job("of the same name", "drive.csv"))

    def test_an_output_spares_the_data_of_a_job_in_the_current_folder(self):
        self.write_job("t,w\n0,0\n1,1\n2,0\n", "drive.csv")
        self.write_job("c\n1\n2\n", "points.csv")
        self.write_job(DECAY | {"equations": "x' = c*W(t) - k*x", "data": {"W": {"file": "drive.csv"}}, "points": "points.csv"}, "driven.json")
        for name in "drive.csv", "points.csv":
            self.assert_spared(name, "curve", "driven.json", "k=2", "-o", name)

    @needs_faults
    def test_a_late_run_keeps_what_another_has_finished_meanwhile(self):
        os.mkfifo(self.path("gate"))
        gated = ["env", f"LD_PRELOAD={self.preloadable(str(FAULTS))}", "HILLSWEEP_FAULT=write:0", "HILLSWEEP_FAULT_IN=hillsweep",
                 "HILLSWEEP_LOCK_GATE=gate", program("hillsweep"), "run", "job.json", "--full"]
        for folder, change, code in ("other", ["k=7"], 8), ("same", [], 0):
            late = self.start(*gated, *change, "-o", folder)
            with open(self.path("gate"), "w"):  # it has examined the folder, and is about to lock it
                self.ask("run", "job.json", "-o", folder)
                finished = read_folder(self.path(folder))
            self.assertEqual(late.wait(HANGS_S), code, said_by(late))
            self.assertEqual(read_folder(self.path(folder)), finished)

    @needs_faults
    def test_a_broker_that_starts_under_a_wrong_clock_deletes_nothing(self):
        broker = self.broker()
        self.client("cancel", self.submit(DECAY))
        broker.terminate()
        broker.wait(HANGS_S)
        self.env.update(LD_PRELOAD=self.preloadable(str(FAULTS)), HILLSWEEP_CLOCK_AHEAD=str(400 * 86400))
        broker = self.broker("--keep", "30d")
        until(lambda: "(--keep) begins in an hour" in said_by(broker) or "job deleted" in said_by(broker), "it has looked at the jobs")
        self.assertEqual(self.status("1")["state"], "cancelled")


class Leaks(Solved):
    def test_a_replaced_file_stays_private(self):
        for command, *words, name in (("results", "F.csv"), ("results", "k=2", "F.npy"), ("results", "F.nc"), ("plot", "F.png"),
                                      ("curve", "k=2", "x.csv")):
            for mode in 0o600, 0o640, 0o644:
                os.chmod(self.write_job("", name), mode)
                self.ask(command, "job", *words, "-o", name)
                self.assertGreater(os.path.getsize(self.path(name)), 0)
                self.assertEqual(self.mode(name), mode, name)

    @unittest.skipIf(os.geteuid(), "it needs root to give a file to another group")
    def test_a_replaced_file_keeps_its_group(self):
        os.chown(self.write_job("", "F.csv"), -1, 200001)
        os.chmod(self.path("F.csv"), 0o640)
        self.ask("results", "job", "-o", "F.csv")
        self.assertEqual((os.stat(self.path("F.csv")).st_gid, self.mode("F.csv")), (200001, 0o640))

    def test_replaced_results_stay_private(self):
        self.ask("run", "job.json", "k=4", "--force")
        self.assertEqual(self.mode("job/F.npy"), 0o644)
        os.chmod(self.path("job/F.npy"), 0o600)
        self.ask("run", "job.json", "k=5", "--force")
        self.assertEqual({self.mode(f"job/{name}") for name in read_folder(self.path("job"))}, {0o600})

    def test_an_open_data_folder_shows_no_job(self):
        os.mkdir(self.data)
        broker = self.broker()
        self.submit(DECAY)
        self.assertEqual([x.name for x in Path(self.data).iterdir() if self.mode(x) & 0o077], [])
        self.kill(broker)
        for file in Path(self.data).glob("hillsweep.db*"):  # as earlier releases have left them
            file.chmod(0o644)
        self.broker()
        self.assertEqual([x.name for x in Path(self.data).iterdir() if self.mode(x) & 0o077], [])

    def test_labels_and_names_pass_no_control_character(self):
        Path(self.path("table.csv")).write_text("sample,k\nA\x9b2J\x7f,1\nB,-1e9\n")
        job = {key: DECAY[key] for key in ("equations", "start", "t", "output")} | {"points": {"file": "table.csv"}}
        self.broker()
        self.worker("--name", "lab\x9b2J")
        self.client("wait", self.submit(job), code=None)
        for words in (["workers"], ["top"], ["why", "1"], ["status", "1"], ["results", "1", "point=C"], ["curve", "1", "point=0"],
                      *(["results", "1", "-f", "sample", *more] for more in ([], ["--format", "csv"], ["--json"], ["point=0"])),
                      ["check", "job.json"]):
            done = self.client(*words, code=None)
            self.assertNotRegex(done.stdout + done.stderr, "[\x7f\x9b]", words)
        self.assertIn(json.dumps("A\x9b2J")[1:-1], self.client("results", "1", "-f", "sample", "--json", code=None).stdout)

    def test_the_limit_on_arguments_is_named(self):
        self.assertIn("at most 1000 arguments", self.ask("submit", *1001 * ["job.json"], code=2).stderr)


if __name__ == "__main__":
    unittest.main()
