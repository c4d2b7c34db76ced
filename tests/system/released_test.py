#!/usr/bin/python3
"""Folders of `run` and answers of the first release stay as they are, byte for byte. What CHANGED lists
differs on purpose, within the errors that both state.

  released_test.py                             compares with fixtures/runs-0.1.0.tar.xz
  HILLSWEEP_RELEASED=BIN released_test.py      also lets the released programs in BIN read folders of today,
                                               and talk to a broker or a client of today
  HILLSWEEP_BIN=BIN released_test.py write     makes the archive, by the released programs in BIN
"""

import fnmatch
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
import unittest

import numpy
from house import ROOT, House, driven, program, read_folder, until

ARCHIVE = os.path.join(ROOT, "tests/fixtures/runs-0.1.0.tar.xz")
RELEASED = os.environ.get("HILLSWEEP_RELEASED")
POINTS = 21  # along each axis

CHANGED = {  # job/file or job/answer: why
    "*/load.py": "reads folders whose names are patterns, too",
    "*/load.m": "where its folder is the current one, load still reads other files",
    "*/*.error.npy": "roundings that add up count in full",
    "*/tiles.crc": "it covers the errors",
    "measured/*": "after 1,000 periods roundings decide the error of some points",
    "*/edges.json": "edges of stability differ by roundings",
    **{f"*/{field}.npy": "short steps lose no digits" for field in ("F", "mu", "n", "nu", "trace", "after_100")},
    "expanding/growth.npy": "fast oscillations take a round more where one gains little",
    "modes/w.npy": "sech is computed by our own functions, not by libm",
    "expanding/w.npy": "the drive is evaluated on the graph of the model, with other roundings",
    "fails/*": "an output that is NaN leaves the others of its point alone",
    **{f"{name}/*": "z.ddz and coupled drives are solved by Taylor series"
       for name in ("answer", "pendulum", "coupled")},
}

ANSWERS = {  # of a job and its folder: what is typed, and keys that depend on the machine, or on how sharp errors are
    "check.json": (["check", "JOB", "--json"],
                   ["disk_free_bytes", "wire_s", "wire_bytes", "seconds", "point_ns", "threads", "isa", "fleet",
                    "advice", "binds", "worst_error", "worst_stated"]),
    "verify.json": (["verify", "FOLDER", "--json"], []),
    "rows.csv": (["results", "FOLDER", "--format", "csv"], []),
    "rows.txt": (["results", "FOLDER", "--format", "txt"], []),
    "edges.json": (["boundaries", "JOB", "--q", "0:2:5", "--json"], ["error"]),
}

BEGUN = {  # and was not finished
    "z": {"ddz": "-a*dz - sin(z)", "start": [0, "q"], "t": [0, 40]}, "output": {"turns": "z(40)/(2*pi)"},
    "grid": {"q": {"from": 1, "to": 10, "count": 60}, "a": {"from": 0.02, "to": 0.4, "count": 60}},
}


def jobs():
    """name: text. The examples on a small grid, and what they lack."""
    for path in sorted(glob.glob(os.path.join(ROOT, "client/examples/*.json"))):
        with open(path) as f:
            job = json.load(f)
        if "equations" in job:  # unknown to the first release
            continue
        for axis in job["grid"].values():
            if isinstance(axis, dict):
                axis["count"] = min(axis["count"], POINTS)
        yield os.path.basename(path)[:-5], job
    small = {"grid__q__count": POINTS, "grid__a__count": POINTS}
    yield "coupled", driven(w__interpolation="coupled", **small)
    yield "fails", driven(output={"F": "sqrt(z(10))", "G": "z(10)"}, **small)
    yield "spline", driven(w__interpolation="akima", w__knots=300, errors=False, **small)
    yield "tiles", driven(tiles=[4, 3], solver="point", grid__q__scale="log", grid__q__from=0.1, **small)


def without(said, keys):
    """The answer without these keys, at whatever depth."""
    if isinstance(said, list):
        return [without(x, keys) for x in said]
    return {k: without(v, keys) for k, v in said.items() if k not in keys} if isinstance(said, dict) else said


class Released(House):
    def answer(self, name, key):
        """The exit code and what is said: what commands and scripts rely on."""
        typed, volatile = ANSWERS[key]
        places = {"JOB": f"{name}.json", "FOLDER": name}
        p = self.client(*[places.get(word, word) for word in typed], code=None, broker=False)
        said = p.stdout
        if key.endswith(".json") and p.returncode == 0:
            said = without(json.loads(said), volatile)
        return {"exit": p.returncode, "said": said}

    def solve(self, name):
        return self.client("run", f"{name}.json", "-o", name, "--full", "-j", "1", code=None, broker=False)

    def turns(self, file):
        path = self.path(f"begun/{file}")
        return numpy.load(path) if os.path.exists(path) else numpy.zeros(1)

    def begin(self):
        """Leaves a run half-way, as a power cut would."""
        self.write_job(BEGUN, "begun.json")
        run = self.start(program("hillsweep"), "run", "begun.json", "--full", "--limit", "1%", start_new_session=True)
        until(lambda: self.turns("turns.partial.npy").any(), "something is durable")
        os.killpg(run.pid, signal.SIGKILL)
        self.kill(run)
        os.unlink(run.log_path)
        self.assertFalse(self.turns("turns.partial.npy").all())

    def write(self):
        answers = {}
        self.begin()
        for name, job in jobs():
            self.write_job(job, f"{name}.json")
            answers[name] = {"run": {"exit": self.solve(name).returncode},
                             **{key: self.answer(name, key) for key in ANSWERS}}
        with open(self.path("answers.json"), "w") as f:
            json.dump(answers, f)
        with tarfile.open(ARCHIVE, "w:xz") as tar:
            for name in sorted(os.listdir(self.folder)):
                tar.add(self.path(name), name)

    def unpack(self):
        with tarfile.open(ARCHIVE) as tar:
            tar.extractall(self.folder)
        with open(self.path("answers.json")) as f:
            return json.load(f)

    def is_changed(self, what):
        found = [pattern for pattern in CHANGED if fnmatch.fnmatchcase(what, pattern)]
        self.used.update(found)
        return found != []

    def check_answer(self, name, key, was):
        """Answers in JSON may have gained keys."""
        now = self.answer(name, key)
        if isinstance(now["said"], dict) and isinstance(was["said"], dict):
            was["said"] = without(was["said"], ANSWERS[key][1])
            now["said"] = {k: v for k, v in now["said"].items() if k in was["said"]}
        if now != was and not self.is_changed(f"{name}/{key}"):
            self.assertEqual(now, was)

    def within_errors(self, old, new, field):
        """What both say of a number covers both; what was solved is."""
        values = [numpy.load(os.path.join(self.path(f), f"{field}.npy")) for f in (old, new)]
        errors = [numpy.load(os.path.join(self.path(f), f"{field}.error.npy")) for f in (old, new)]
        covered = abs(values[0] - values[1]) <= sum(errors) + 4e-16 * abs(values[1])
        self.assertTrue((covered | numpy.isnan(values[0])).all(), f"{new}: {field}")

    def compare_folders(self, old, new):
        was, now = read_folder(self.path(old)), read_folder(self.path(new))
        self.assertEqual(set(was), set(now) - {"revisions.txt"}, new)
        for file, data in was.items():
            if data == now[file]:
                continue
            self.assertTrue(self.is_changed(f"{new}/{file}"), f"{new}/{file} has other bytes")
            if f"{file[:-4]}.error.npy" in was:
                self.within_errors(old, new, file[:-4])

    def released(self, *args, broker=False):
        """What the released client says; it has to work."""
        place = ["--broker", self.endpoint] if broker else []
        p = subprocess.run([os.path.join(RELEASED, "hillsweep"), *place, *args], cwd=self.folder, env=self.env,
                           stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertEqual(p.returncode, 0, (args, p.stderr))
        return p.stdout

    @unittest.skipUnless(RELEASED, "HILLSWEEP_RELEASED has the released programs")
    def test_released_programs(self):
        """They read what is written today, and their client works with a broker of today."""
        self.client("run", self.write_job(driven(name="new")), "-o", "new", broker=False)
        rows = self.client("results", "new", "--format", "csv", broker=False).stdout
        self.assertEqual(self.released("results", "new", "--format", "csv"), rows)
        self.assertEqual(json.loads(self.released("verify", "new", "--json"))["tiles_damaged"], 0)
        self.broker()
        self.worker()
        number = self.released("submit", "job.json", "--wait", broker=True).split()[0]
        self.assertEqual(self.released("results", number, "--format", "csv", broker=True), rows)
        for command in "list", "workers", "status":
            self.released(command, "--json", broker=True)

    @unittest.skipUnless(RELEASED, "HILLSWEEP_RELEASED has the released programs")
    def test_released_broker_takes_a_narrow_chart(self):
        """Before 0.3 it refuses tiles of more than 512 rows, so the client submits the job again with fewer."""
        refuses = self.released("--version").split()[1].startswith(("0.1.", "0.2."))
        self.start(os.path.join(RELEASED, "hillsweep-broker"), "--listen", self.endpoint, "--data", self.data)
        self.start(os.path.join(RELEASED, "hillsweep-worker"), "--broker", self.endpoint, "--full")
        job = self.write_job(driven(grid__q__count=2048, grid__a__count=4, tiles=[2, 1]))
        number = self.client("submit", job, "--wait").stdout.split()[0]
        with open(os.path.join(self.data, "jobs", number, "job.json")) as f:
            self.assertEqual(json.load(f)["tiles"], [4, 1] if refuses else [2, 1])
        self.assertEqual(json.loads(self.client("status", number, "--json").stdout)["points_done"], 2048 * 4)

    def test_begun(self):
        """It is carried on, with its tiles; what was there stays."""
        self.unpack()
        before = self.turns("turns.partial.npy")
        self.assertRegex(self.solve("begun").stderr, r"resuming the unfinished job in begun at \d+%")
        after, there = self.turns("turns.npy"), before != 0
        self.assertEqual(after[there].tobytes(), before[there].tobytes())
        self.assertTrue(after.all() and numpy.isfinite(after).all())

    def test_everything(self):
        self.used = set()
        for name, answers in self.unpack().items():
            with self.subTest(name):
                for key in ANSWERS:  # of the folder that the release wrote
                    self.check_answer(name, key, answers[key])
                self.assertIn("is already done", self.solve(name).stderr)
                os.rename(self.path(name), self.path(f"{name}.released"))
                self.assertEqual(self.solve(name).returncode, answers["run"]["exit"])
                self.compare_folders(f"{name}.released", name)
        self.assertEqual(set(CHANGED) - self.used, set(), "these have not changed")


if __name__ == "__main__":
    if sys.argv[1:] == ["write"]:
        maker = Released()
        maker.setUp()
        shutil.copy(os.path.join(ROOT, "client/examples/measured.txt"), maker.folder)
        maker.write()
        maker.doCleanups()
    else:
        unittest.main()
