#!/usr/bin/env python3
"""hillsweep top in a real terminal of 80 x 24, and off a terminal."""

import json
import os
import re
import resource
import signal
import struct
import termios
import threading
import unittest

import zmq
from house import House, driven, stopped, until
from peer import HEARTBEAT, HELLO, REVISIONS, frame, text
from terminal import Terminal

SLOW_JOB = {
    "name": "pendulum",
    "equations": "z'' + 0.2*z' + sin(z) = f*cos(om*t)", "start": {"z": 0.1, "z'": 0}, "t": 300,
    "grid": {"f": {"from": 0.05, "to": 0.3, "count": 1000}, "om": {"from": 1.2, "to": 2, "count": 1000}},
    "output": {"x": "z(300)"},
}


class Farm:
    """Simulated workers that join a broker and send heartbeats, but solve nothing."""

    def __init__(self, endpoint, version, hosts):
        hold_bytes = 1 << 20
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 8192), hard))
        self.context = zmq.Context()
        self.context.set(zmq.MAX_SOCKETS, len(hosts) + 1)
        self.sockets = []
        for session, host in enumerate(hosts, 1):
            socket = self.context.socket(zmq.DEALER)
            socket.connect(endpoint)
            body = struct.pack("<QHIIIBB", 0, 4, hold_bytes, 1, 1, 0, 0) + text(version) + text(host) + text("none")
            socket.send(frame(HELLO, body + bytes(4), session, 1))
            self.sockets.append(socket)
        self.heartbeat = frame(HEARTBEAT, struct.pack("<IQI", hold_bytes, 0, 0))
        self.closing = threading.Event()
        self.thread = threading.Thread(target=self.beat)
        self.thread.start()

    def beat(self):
        while not self.closing.wait(0.7):
            for socket in self.sockets:
                socket.send(self.heartbeat)

    def close(self):
        self.closing.set()
        self.thread.join()
        self.context.destroy(linger=0)


class Top(House):
    def top(self, locale="C.UTF-8"):
        terminal = Terminal(self.command("top"), dict(self.env, TERM="xterm", LC_ALL=locale), self.folder)
        self.addCleanup(lambda: terminal.code is None and (os.kill(terminal.pid, signal.SIGKILL), terminal.finish()))
        return terminal

    def farm(self, hosts):
        version = self.client("--version", broker=False).stdout.split()[1]
        self.addCleanup(Farm(self.endpoint, version + REVISIONS, hosts).close)

    def see(self, terminal, pattern):
        terminal.until(lambda t: re.search(pattern, t.text(), re.MULTILINE), pattern)

    def test_it_follows_a_job_across_a_broker_restart(self):
        broker = self.broker()
        self.worker("--name", "lab1", "--limit", "10%")
        top = self.top()
        self.see(top, r"^ +1  lab1 +idle +1  no job is queued$")
        self.submit(SLOW_JOB)
        running = r"^  1  local  pendulum  running +\d+% +[\d.]+ ?k?/s +\d+.* (s|min) +1$"
        self.see(top, running)
        self.see(top, r"^ +1  lab1 +working +1 +1 ")
        self.assertRegex(self.client("workers").stdout, r"STATE +JOB .*\n.* working +1 ")

        self.kill(broker)
        self.see(top, r"^the broker has not answered for \d+ s")
        self.assertIn("pendulum", top.text())
        self.broker()
        self.client("pause", "1")
        self.see(top, r"(?s)paused.* idle +1  all jobs are paused\n.*q quits$")
        top.type(b"q")
        self.assertEqual(top.finish(), 0)
        self.assertTrue(top.raw().endswith("\033[?1049l"))

    def test_a_thousand_workers_and_many_jobs_fit(self):
        self.broker()
        for _ in range(25):
            self.client("pause", self.submit(driven(grid__q__count=2, grid__a__count=2)))
        top = self.top()  # before the farm: select() takes only small descriptors
        self.farm([f"node{i}" for i in range(1000)])
        self.see(top, r"\Ajobs: 25 paused\nworkers: 1,000 idle\n")
        self.see(top, r"^1,000 workers +idle +4,000  all jobs are paused$")
        shown = len(re.findall(r"driven mode +paused", top.text()))
        self.assertIn(f"... and {25 - shown} more jobs", top.text())
        self.assertGreater(shown, 10)
        top.resize(40, 11)
        self.see(top, r"(?s)and 23 more jobs.*1,000 workers +idle")
        top.resize(33, 7)
        self.see(top, r"\Ajobs: 25 paused\nworkers: 1,000 idle\n\nJOB .*\n +\d+  local  dri.*\.\.\.  paused +0%\n.*24 more")
        top.resize(12, 3)
        self.see(top, r"\Ajobs: 25 pau\nworkers: 1,0\nq quits$")
        answer = json.loads(self.client("top", "--json").stdout)
        self.assertEqual((len(answer["jobs"]), answer["idle_reason"]), (25, "all jobs are paused"))
        self.assertEqual(len(answer["workers"]) + len(answer["lost"]), 1000)

    def test_text_of_users_cannot_control_the_terminal(self):
        self.broker()
        self.farm(["a\x9b2J\x1b]0;title\x07\u202eb\u00db"])
        for locale, shown in (("C.UTF-8", "a??2J?]0;title?b\u00db"), ("C", "a??2J?]0;title?b?")):
            top = self.top(locale)
            top.until(lambda t, shown=shown: shown in t.text(), shown)
            top.type(b"q")
            self.assertEqual(top.finish(), 0)
            ours = r"\033\[(\d+;1H|K|\?\d+[hl])|\r"
            self.assertNotRegex(re.sub(ours, "", top.raw()), "[\x00-\x1f\x7f-\x9f\u202e]")
        for command in ("top", "workers"):
            self.assertIn("a??2J?]0;title?", self.client(command).stdout)

    def test_wide_and_combining_characters_stay_aligned(self):
        self.broker()
        widths = {"abcdefgh": 8, "振り子": 6, "e\u0301te\u0301": 3, "\U0001f680go": 4}
        for name in widths:
            self.submit(driven(name=name, grid__q__count=2, grid__a__count=2))
        for command in ("list", "top"):
            shown = self.client(command).stdout
            for name, width in widths.items():
                self.assertRegex(shown, rf"  {name} {{{10 - width}}}\S")

    def test_a_job_that_never_started_is_queued_after_resume(self):
        self.broker()
        job = self.submit(SLOW_JOB)
        self.client("pause", job)
        self.client("resume", job)
        self.assertIn("jobs: 1 queued", self.client("top").stdout)

    def test_signals_restore_the_terminal(self):
        self.broker()
        top = self.top()
        self.see(top, r"\Ajobs: none\nworkers: none\n+q quits$")
        self.assertFalse(termios.tcgetattr(top.fd)[3] & termios.ECHO)
        os.kill(top.pid, signal.SIGTSTP)
        until(lambda: stopped(top.pid), "it is suspended")
        self.assertTrue(termios.tcgetattr(top.fd)[3] & termios.ECHO)
        os.kill(top.pid, signal.SIGCONT)
        top.until(lambda t: t.raw().count("\033[?1049h") == 2, "the screen is back")
        top.type(b"\x03")
        self.assertEqual(top.finish(), 130)
        self.assertEqual(top.raw().count("\033[?1049l"), 2)


if __name__ == "__main__":
    unittest.main()
