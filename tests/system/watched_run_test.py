#!/usr/bin/env python3
"""status, watch, wait, why, workers and top for the folder of a run. machines_test.py adds other machines."""

import json
import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

import numpy as np
from crashes import FAULTS
from held import make_held_command, release_run
from house import HANGS_S, program, read_folder, said_by, stopped, until
from terminal import Terminal
from watched_run import ENDLESS, WatchedRun

JOB = {"name": "swing", "equations": "x'' + 0.3*x' + sin(x) = a*cos(w*t)", "start": {"x": 0, "x'": 0}, "t": 60, "output": "x(end)",
       "grid": {"a": {"from": 0, "to": 0.3, "count": 100}, "w": {"from": 1, "to": 2, "count": 100}}, "tiles": [100, 1]}
WITH_FAILURES = JOB | {"start": {"x": "sqrt(0.299 - a)", "x'": 0}}  # in the last row
TABLE = {key: JOB[key] for key in ("equations", "start", "t", "output")} | {
    "points": {"a": np.linspace(0, 0.3, 10000).tolist()}, "let": {"w": 1.5}, "tiles": [1, 100]}
COMMANDS = "status", "why", "workers", "top"
HOST = os.uname().nodename


def has_open_record(process):
    try:
        return any(fd.readlink().name == ".hillsweep-run" for fd in Path(f"/proc/{process.pid}/fd").iterdir())
    except FileNotFoundError:  # it has just closed a file
        return False


class Run(WatchedRun):
    def start_run(self, job=JOB, *arguments):
        """Returns when the job has stored some points, and is paused. A job that could end needs release_run."""
        self.write_job(job)
        command = program("hillsweep") if job is ENDLESS else make_held_command(self, 20)
        run = self.start(command, "run", "job.json", *arguments, "-j", "1", "--full", "--limit", "3%")
        self.await_broker()
        until(lambda: self.status()["points_done"], "a point is stored")
        self.client("pause", "1")
        return run

    def start_waiting(self, *prefix, command="wait"):
        waiter = self.start(*prefix, program("hillsweep"), command, "./job")
        until(lambda: has_open_record(waiter), "it has the record")
        return waiter

    def open_terminal(self, *words):
        terminal = Terminal([program("hillsweep"), *words], self.env | {"TERM": "xterm", "LANG": "C.UTF-8"}, self.folder)
        self.addCleanup(lambda: terminal.code is None and terminal.finish(0))
        return terminal

    def resume_as_advised(self, text, directory):
        """Leaves out the limit, to save time."""
        command = re.search(r"to resume it, run: (.*)", text)[1]
        self.assertIn("--limit 3%", command)
        done = subprocess.run(command.replace("3%", "100%"), shell=True, cwd=directory, env=self.env, capture_output=True,
                              text=True, timeout=3 * HANGS_S)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("resuming the unfinished job", done.stderr)


class Alive(Run):
    def test_commands_ask_the_broker_and_build_no_model(self):
        self.start_run(ENDLESS)
        self.write_job("no job", "job/job.json")
        self.client("resume", "1")
        self.await_eta(workers=1)
        self.assertRegex(self.look("status"), r"swing: running(?s:.*)hillsweep watch \./job")
        self.client("pause", "1")
        self.assertEqual(self.answer("status")["host"], HOST)
        self.assertEqual(self.answer("why")["findings"][0]["kind"], "paused")
        self.assertNotIn("hillsweep resume", self.look("why"))
        for command in "workers", "top":
            self.assertEqual([w["host"] for w in self.answer(command, folder="job")["workers"]], [HOST[:63]])
        for command in "wait", "watch":
            self.assertIn(f"hillsweep {command} ./job", self.look(command, "--timeout", "100ms", code=6))
        self.assertIn('no output "G"', self.look("watch", "--field", "G", code=2))

    def test_commands_for_a_pool_say_how_to_stop_and_resume_a_run(self):
        run = self.start_run()
        for command, *words in ["cancel"], ["pause"], ["resume"], ["delete"], ["priority", "1"]:
            self.assertIn(f"kill {run.pid};", self.client(command, "./job", *words, code=5).stderr)
        without_broker = "--connect-timeout", "100ms"
        self.assertIn(f"kill {run.pid};", self.client("pause", "job", *without_broker, code=7, broker=False).stderr)
        run.terminate()
        run.wait(HANGS_S)
        self.assertIn("repeating its command", self.client("resume", "./job", *without_broker, code=7, broker=False).stderr)
        self.assertIn("no broker answers", self.client("resume", "job", *without_broker, code=7, broker=False).stderr)
        self.assertIn("interrupted", self.look("status"))

    def test_wait_returns_the_exit_code_and_the_record_goes(self):
        run = self.start_run(WITH_FAILURES)
        waiters = self.start_waiting(), self.start_waiting(command="watch")
        release_run(self)
        self.client("resume", "1")
        self.assertEqual([p.wait(3 * HANGS_S) for p in (run, *waiters)], [3, 3, 3])
        self.assertRegex(said_by(waiters[0]), r"100 failed(?s:.*)reason for the first failed point: .*a = 0\.")
        self.assertNotIn(".hillsweep-run", read_folder(self.path("job")))
        self.assertEqual(self.answer("wait", code=3)["points_failed"], 100)
        self.assertEqual(self.answer("status")["progress"], 1)
        self.assertEqual([found["kind"] for found in self.answer("why")["findings"]], ["done", "failed_points"])
        for command in COMMANDS:
            self.assertIn("done", self.look(command))
            self.answer(command)

    def assert_draws(self, job, picture):
        run = self.start_run(job)
        terminal = self.open_terminal("watch", "./job")
        terminal.until(lambda t: re.search(picture, t.text()), "the picture")
        self.kill(run)
        self.assertEqual(terminal.finish(), 1)
        self.assertIn("was killed", terminal.text())

    def test_watch_draws_a_map(self):
        self.assert_draws(JOB, r"swing:  F = x\(end\)(?s:.*)0 +a +0\.3")

    def test_watch_draws_a_scan(self):
        grid = {"a": [0.1], "w": {"from": 0.01, "to": 2, "count": 10000, "scale": "log"}}
        self.assert_draws(JOB | {"grid": grid, "tiles": [1, 100]}, r"F against w(?s:.*)0\.01")

    def test_watch_draws_a_table_of_points(self):
        self.assert_draws(TABLE, "F against point")

    def test_top_ends_with_the_run(self):
        run = self.start_run()
        terminal = self.open_terminal("top", "job")
        terminal.until(lambda t: "q quits" in t.text() and "swing" in t.text(), "the screen")
        run.send_signal(signal.SIGINT)
        self.assertEqual(terminal.finish(), 0)
        self.assertIn("interrupted", terminal.raw())

    def test_a_waiter_follows_a_moved_broker(self):
        """A logout removes the folder of the socket, while a run under nohup goes on."""
        run = self.start_run(ENDLESS)
        waiter = self.start_waiting()
        old = self.endpoint
        until(lambda: "paused" in said_by(waiter), "the waiter has reached the broker")
        shutil.rmtree(os.path.dirname(old.removeprefix("ipc://")), ignore_errors=True)
        until(lambda: self.read_record()["endpoint"] != old, "the broker has moved")
        self.await_broker()
        self.client("resume", "1")
        self.await_eta(workers=1)
        self.start(*self.command("cancel", "1"))  # the run may stop its broker before that has answered
        self.assertEqual((run.wait(HANGS_S), waiter.wait(HANGS_S)), (10, 10))
        self.assertEqual(self.answer("wait", code=10)["state"], "cancelled")

    def test_a_suspended_run_shows_its_stored_progress(self):
        run = self.start_run()
        run.send_signal(signal.SIGTSTP)
        until(lambda: stopped(run.pid), "the run is suspended")
        for command in COMMANDS:
            self.assertIn("may be suspended", self.look(command, "--connect-timeout=100ms"))

    def test_a_folder_needs_a_slash_where_it_could_be_a_name(self):
        self.start_run()
        for command in "status", "watch", "wait", "why":
            self.assertIn("write its path: ./job", self.look(command, "--connect-timeout=50ms", folder="job", code=7))
        self.assertIn("./jbo is not a folder of results", self.look("wait", "--connect-timeout=50ms", folder="./jbo", code=7))
        self.assertIn("cannot be combined", self.look("wait", "7", code=2))
        self.assertIn("not the folder of a run", self.look("top", folder="jbo", code=2))


class Starting(Run):
    """A run that reads its job from a named pipe stays at its start until the test writes the job."""

    def start_held_run(self, *options):
        os.mkfifo(self.path("pipe"))
        run = self.start(program("hillsweep"), "run", "pipe", "-j", "1", "--full", *options)
        return run, self.enterContext(open(self.path("pipe"), "w"))

    def start_follower(self, command, folder):
        def has_socket():
            try:
                return any(fd.readlink().name.startswith("socket:") for fd in Path(f"/proc/{follower.pid}/fd").iterdir())
            except FileNotFoundError:  # it has just closed a file
                return False

        follower = self.start(program("hillsweep"), command, folder)
        until(has_socket, "it has found the run")
        self.assertIn("preparing its job", self.look("wait", "--timeout", "100ms", folder=folder, code=6))
        return follower

    def test_commands_wait_for_a_run_that_has_no_folder_yet(self):
        run, pipe = self.start_held_run("-o", "new/job/")
        os.symlink(".", self.path("link"))
        followers = [self.start_follower("wait", "./new/job"), self.start_follower("watch", self.path("link/new/job"))]
        followers += [self.start_follower(command, "new/job") for command in COMMANDS]
        self.assertFalse(os.path.exists(self.path("new")))
        with pipe:
            json.dump(WITH_FAILURES | {"t": 1}, pipe)
        self.assertEqual([p.wait(HANGS_S) for p in (run, *followers)], [3, 3, 3, 0, 0, 0, 0])

    def test_a_resumed_run_is_not_taken_for_the_killed_one(self):
        self.kill_paused(self.start_run())
        run, pipe = self.start_held_run("-o", "job")
        waiter = self.start_follower("wait", "./job")
        with pipe:
            json.dump(JOB, pipe)
        self.assertEqual((run.wait(3 * HANGS_S), waiter.wait(HANGS_S)), (0, 0))

    def test_a_refused_job_ends_the_wait(self):
        run, pipe = self.start_held_run("-o", "job")
        waiter = self.start_follower("wait", "./job")
        with pipe:
            pipe.write("no job")
        self.assertEqual((run.wait(HANGS_S), waiter.wait(HANGS_S)), (8, 1))
        self.assertIn("before it could start its job", said_by(waiter))

    @unittest.skipUnless(FAULTS.exists(), "this build has no fault injection")
    def test_a_file_system_without_locks_gets_a_remedy(self):
        self.env.update(LD_PRELOAD=self.preloadable(str(FAULTS)), HILLSWEEP_FAULT="write:0",
                        HILLSWEEP_FAULT_IN="hillsweep-broker", HILLSWEEP_NO_LOCKS="1")
        self.assertRegex(self.client("run", self.write_job(JOB), code=11, broker=False).stderr, "cannot lock.*local disk")

    @unittest.skipUnless(FAULTS.exists(), "this build has no fault injection")
    def test_a_file_system_need_not_sync_folders(self):
        self.env.update(LD_PRELOAD=self.preloadable(str(FAULTS)), HILLSWEEP_NO_FOLDER_SYNC="1")
        self.client("run", self.write_job(JOB | {"t": 1}), broker=False)
        self.client("keys", "new", "admin", "me", "--keys", "keys", broker=False)

    @unittest.skipUnless(FAULTS.exists(), "this build has no fault injection")
    def test_python_warns_of_a_full_disk(self):
        self.provide_python()
        self.env.update(LD_PRELOAD=self.preloadable(str(FAULTS)), HILLSWEEP_FAULT="write:0",
                        HILLSWEEP_FAULT_IN="hillsweep-broker", HILLSWEEP_DISK_FLAG=self.path("flag"))
        self.write_job(ENDLESS)
        call = self.start("python", "-c", "import hillsweep as hs; from hillsweep._remote import machines as m; make = m._make_command; "
                          "m._make_command = lambda *x: [*make(*x), '--full', '--limit=1%']; hs.solve('job.json', folder='job')")
        until(lambda: self.read_record().get("endpoint"), "the broker has the job")
        self.write_job("ENOSPC", "flag")
        until(lambda: "RuntimeWarning" in said_by(call), "the call warns")
        self.assertRegex(said_by(call), "waiting until it can store results: .*disk is full")


class Over(Run):
    def test_a_killed_run_is_reported_with_the_command_that_resumes_it(self):
        run = self.start_run(JOB, "w=1:3:100", "--force")
        waiter = self.start_waiting()
        self.kill_paused(run)
        self.assertEqual(waiter.wait(HANGS_S), 1)
        for text in said_by(waiter), self.look("wait", code=1), self.answer("status")["reason"], *map(self.look, COMMANDS):
            self.assertRegex(text, r"was killed(?s:.*)run: hillsweep run job\.json w=1:3:100 --jobs 1 --full --limit 3% -o \./job")
        self.assertEqual(self.answer("why")["findings"][0]["kind"], "run")
        self.assertEqual(self.answer("workers")["status"], self.answer("top")["jobs"][0])
        os.rename(self.path("job"), self.path("it's moved"))
        elsewhere = subprocess.run([program("hillsweep"), "status", self.path("it's moved")], capture_output=True, text=True, cwd="/")
        self.resume_as_advised(elsewhere.stdout, "/")
        self.assertIn("is done", self.look("wait", folder="./it's moved"))

    def test_a_job_from_a_pipe_resumes_from_the_folder(self):
        self.write_job(TABLE)
        run = self.start("sh", "-c", 'exec "$0" run - -o job -j 1 --full --limit 3% <job.json', make_held_command(self, 20))
        self.await_broker()
        until(lambda: self.status()["points_done"], "a point is stored")
        self.kill(run)
        self.resume_as_advised(self.look("status"), self.folder)

    def test_an_interrupted_run_is_not_called_killed(self):
        run = self.start_run()
        waiter = self.start_waiting()
        run.terminate()
        self.assertEqual((run.wait(HANGS_S), waiter.wait(HANGS_S)), (130, 130))
        self.assertRegex(self.look("wait", code=130), r"has ended: the run was interrupted(?s:.*)hillsweep run job\.json")
        self.assertEqual(self.answer("status")["state"], "paused")

    def test_a_damaged_record_is_ignored(self):
        self.kill(self.start_run())
        for text in "", "\0" * 100, '[1]\n{"host": 1}\n', '{"host": "x", "job": {"axes": [{"count": 0}], "outputs": [{}]}}\n':
            self.write_job(text, "job/.hillsweep-run")
            self.assertGreater(self.answer("status")["points_done"], 0)


@unittest.skipIf(os.geteuid(), "it needs root to become another user, or to rename the machine")
class Others(Run):
    ELSEWHERE = "unshare", "--uts", "sh", "-c", 'hostname other-machine && exec "$@"', "sh"

    def test_another_user_reads_but_does_not_control(self):
        run = self.start_run()
        job = Path(self.path("job/job.json")).read_text()
        self.write_job("no job, so that no model can be built", "job/job.json")
        self.assert_other_user_only_reads()
        self.write_job(job, "job/job.json")
        self.kill(run)
        text = self.as_other_user(self.public_program("hillsweep"), "status", "./job").stdout
        self.assertRegex(text, "was killed.*its owner can resume")
        self.assertNotIn("--limit", text)

    def test_only_its_own_machine_concludes_that_a_run_was_killed(self):
        if subprocess.run([*self.ELSEWHERE, "true"], capture_output=True).returncode:
            self.skipTest("namespaces cannot be created here")
        run = self.start_run()
        waiter = self.start_waiting(*self.ELSEWHERE)
        self.kill_paused(run)
        status = subprocess.check_output([*self.ELSEWHERE, program("hillsweep"), "status", self.path("job")], text=True)
        self.assertRegex(status, f"running, [1-9].*\n.*started on {re.escape(HOST)}")
        self.assertNotIn("killed", status)
        self.assertIsNone(waiter.poll())
        self.client("run", "job.json", "-j", "1", broker=False)
        self.assertEqual(waiter.wait(HANGS_S), 0)


if __name__ == "__main__":
    unittest.main()
