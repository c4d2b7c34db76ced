"""Helpers for tests that look at a `hillsweep run` in the folder ./job from other processes."""

import json
import os
import subprocess
from pathlib import Path

import jsonschema
from house import HANGS_S, House, until
from json_test import CLOSED

NOBODY = 65534
# Its tiles end one after the other, but all of them take far longer than any test. The drive has no
# period, so the solver cannot skip the settled part.
ENDLESS = {"name": "swing", "equations": "x'' + 0.3*x' + sin(x) = a*cos(w*t) + 0.1*cos(sqrt(2)*w*t)", "t": 6000,
           "start": {"x": 0, "x'": 0}, "output": "x(end)", "tiles": [1000, 50],
           "grid": {"a": {"from": 0, "to": 0.2, "count": 1000}, "w": {"from": 1, "to": 2, "count": 1000}}}


class WatchedRun(House):
    def look(self, command, *options, code=0, folder="./job"):
        """Returns all that a command prints."""
        done = self.client(command, folder, "--connect-timeout", f"{HANGS_S:.0f}s", *options, code=code, broker=False)
        return done.stdout + done.stderr

    def answer(self, command, *options, code=0, folder="./job"):
        """Returns the answer of --json, which must match the schema."""
        return self.validate(command, self.look(command, "--json", *options, code=code, folder=folder))

    def validate(self, command, text):
        value = json.loads(text)
        jsonschema.Draft202012Validator(dict(CLOSED, anyOf=[{"$ref": f"#/$defs/{command}"}])).validate(value)
        return value

    def read_record(self):
        record = Path(self.path("job/.hillsweep-run"))
        try:
            lines = record.read_text().split("\n")[:-1]
        except FileNotFoundError:
            return {}
        return {key: value for line in lines for key, value in json.loads(line).items()}

    def await_broker(self):
        """Afterwards, self.client controls the run."""
        self.endpoint = until(lambda: self.read_record().get("endpoint"), "the run has its job")

    def kill_paused(self, run):
        """A pause of the job would outlive the run, unlike one of its workers."""
        self.client("workers", "pause", "all")
        self.client("resume", "1")
        self.kill(run)

    def await_eta(self, workers):
        def has_eta():
            status = self.answer("status")
            return status["workers"] == workers and status["eta_s"] is not None and status["rate"] > 0

        until(has_eta, "the status has an ETA")

    def as_other_user(self, *words):
        os.chmod(self.folder, 0o755)
        return subprocess.run(words, user=NOBODY, group=NOBODY, extra_groups=[], cwd=self.folder, env={"PATH": "/usr/bin:/bin"} |
                              {"HILLSWEEP_BROKER": self.env["HILLSWEEP_BROKER"]}, capture_output=True, text=True, timeout=HANGS_S)

    def assert_other_user_only_reads(self):
        """The job must be paused, so that its stored progress stays the same."""
        command = self.public_program("hillsweep")
        status = self.validate("status", self.as_other_user(command, "status", "./job", "--json").stdout)
        self.assertEqual((status["state"], status["host"], status["eta_s"]), ("running", os.uname().nodename, None))
        self.assertGreater(status["points_done"], 0)
        for name in "status", "why", "workers", "top":
            self.assertIn(f"another user's run is working on {status['host']}", self.as_other_user(command, name, "./job").stdout)
        self.assertEqual(self.as_other_user(command, "wait", "./job", "--timeout", "1ms").returncode, 6)
        for words in ["cancel", "1"], ["resume", "1"], ["workers", "stop", "all"]:
            self.assertEqual(self.as_other_user(command, "--broker", self.endpoint, "--connect-timeout=100ms", *words).returncode, 7)
        attempts = (f"socket.socket(socket.AF_UNIX).connect({self.endpoint.removeprefix('ipc://')!r})", "open('job/.hillsweep-run', 'a')",
                    "os.remove('job/.hillsweep-run')", "open('job/.hillsweep/run.lock')")
        for attempt in attempts:
            self.assertIn("PermissionError", self.as_other_user("python3", "-Ic", f"import os, socket; {attempt}").stderr)
        self.assertEqual(self.answer("status")["state"], "paused")
