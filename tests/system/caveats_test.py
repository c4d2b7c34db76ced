"""The commands report older solvers, missing solutions, slow searches and interrupted lines."""

import json
import signal
import unittest
from pathlib import Path

from house import HANGS_S, House, program, until

DECAY = {"equations": "x' = -k*x^2", "start": {"x": 1}, "t": 1, "output": "x(1)"}
DECAYS = DECAY | {"grid": {"k": [1, 2]}}
# The first tile is fast, and the second one outlasts a test.
UNEVEN = DECAY | {"equations": "x' = cos(k*t) - x^3", "grid": {"k": [1, 1e7]}, "tiles": [1, 2]}
WARNING = "has results of solver revision"


def spread(first, last, count):
    return {"from": first, "to": last, "count": count}


class Caveats(House):
    def say(self, *words, **options):
        done = self.client(*words, **options)
        return done.stdout + done.stderr

    def date_back(self, folder):
        Path(self.path(folder), "revisions.txt").write_text("solver revisions: 2 3\n")

    def test_an_older_folder(self):
        run = "run", self.write_job(DECAYS)
        commands = run, ("results", "job/", "-o", "F.csv"), ("plot", "job/", "-o", "F.svg")
        for words in commands:
            self.assertNotIn(WARNING, self.say(*words, broker=False))
        self.date_back("job")
        for words in commands:
            self.assertEqual(self.say(*words, broker=False).count(f"{WARNING} 2"), 1, words)
        Path(self.path("job/revisions.txt")).unlink()
        self.assertIn(f"{WARNING} 0", self.say(*run, broker=False))

    def interrupt_run(self, is_due):
        run = self.start(program("hillsweep"), "run", "job.json", "--full", "-j", "1")
        log = Path(run.log_path)
        until(lambda: is_due(log.read_text()), "the run can be interrupted")
        run.send_signal(signal.SIGINT)
        run.wait(HANGS_S)
        return log.read_text()

    def test_resuming_an_older_run(self):
        def has_a_point(_):
            is_begun = Path(self.path("job/revisions.txt")).exists()
            return is_begun and "1 of 2" in self.say("status", "./job", broker=False)

        self.write_job(UNEVEN)
        self.interrupt_run(has_a_point)
        self.assertNotIn(WARNING, self.interrupt_run(lambda log: "resuming" in log))
        self.date_back("job")
        text = self.interrupt_run(lambda log: WARNING in log)
        self.assertIn("resuming the unfinished job", text)
        self.assertEqual(text.count(f"{WARNING} 2"), 1)

    def test_an_older_job_on_a_broker(self):
        self.broker(), self.worker()
        self.assertNotIn(WARNING, self.say("wait", self.submit(DECAYS)))
        self.date_back("data/jobs/1")
        for words in "wait 1", "status 1", "results 1 -o F.npy", "results 1 -o copy/":
            self.assertEqual(self.say(*words.split()).count(WARNING), 1, words)

    def test_continuing_an_older_job(self):
        self.broker(), self.worker()
        number = self.submit(UNEVEN)
        until(lambda: self.status(number)["points_done"] == 1, "the fast point is stored")
        self.client("cancel", number)
        self.date_back("data/jobs/1")
        self.assertEqual(self.say("resume", number).count(WARNING), 1)

    def test_missing_solutions_on_a_broker(self):
        job = {"equations": "x' = k - x^2", "start": {"x": 1}, "steady": True, "output": "x(0)"}
        self.write_job(job | {"grid": {"k": [1, -1, -2]}})
        self.broker(), self.worker()
        for words in "submit job.json --wait", "why 1", "why 1 --json":
            self.assertRegex(self.say(*words.split()), "no solution was found at 2 .*k = -1")
        for words in "status 1", "results 1 -o F.npy":
            self.assertIn("no solution was found at 2", self.say(*words.split()))
        number = self.submit(job | {"grid": {"k": [1]}})
        self.assertNotIn("no solution", self.say("wait", number))

    def test_each_output_gets_the_cause_of_its_infinite_errors(self):
        job = {"equations": "x'' = -x - c*x'", "start": {"x": 0, "x'": 1}, "t": 30}
        job |= {"let": {"peak": "argmax(x)"}, "points": {"c": [0.1, 0, 0.2]}}
        self.write_job(job | {"output": {"F": "peak", "G": "first(x > 1)", "H": "x(3)"}})
        texts = [self.say("run", "job.json", "--full", broker=False)]
        self.broker(), self.worker()
        texts += [self.say(*x.split()) for x in ("submit job.json --wait", "why 1", "why 1 --json")]
        for text in (" ".join(x.split()) for x in texts):
            self.assertRegex(text, r"output F [^;]* 1 grid point[^;]*; cause: argmax.*window\)")
            self.assertRegex(text, "output G [^;]*; cause: the solution grazes")
            self.assertNotIn("output H", text)

    def test_a_slow_search_shows_progress_and_is_split(self):
        job = {"equations": "x'' = -x^3 - c*x'", "start": {"x": 0, "x'": "v"}, "t": 1000}
        job |= {"grid": {"v": spread(5, 10, 4000)}, "tiles": [1, 1], "output": ["c"]}
        job |= {"find": {"c": {"from": 0.001, "to": 0.1}}}
        self.broker(), self.worker()
        number = self.submit(job | {"such_that": "x'(1000)^2/2 + x(1000)^4/4 < 0.01"})
        self.assertLess(until(lambda: self.status(number)["progress"], "progress"), 1)
        self.assertLess(until(lambda: self.status(number)["points_done"], "a stored piece"), 4000)

    def test_why_names_an_interrupted_line(self):
        job = {"equations": "x'' + c*x' + x^3 = cos(w*t)", "start": {"x": 0, "x'": 0}, "t": 2e8}
        job |= {"grid": {"c": [0.5], "w": [1, 2]}, "carry": "w", "output": "x(end)"}
        job |= {"max_steps": 2**31 - 1}
        self.broker()
        number = self.submit(job)
        for count, stop in enumerate(("terminate", "kill"), 1):
            worker = self.worker()
            until(lambda: self.status(number)["progress"], "the line has begun")
            text = f'"carry" at c = 0.5 was interrupted {count} time'
            self.assertNotIn(text, self.say("why", number))
            getattr(worker, stop)()
            until(lambda text=text: text in self.say("why", number), "the line is named")
        line = json.loads(self.say("why", number, "--json"))["facts"]["interrupted_line"]
        self.assertGreater(line["needed_s"], line["longest_s"])

    def test_control_characters_are_replaced(self):
        name = "a\x1b[2J\x9bb"
        Path(self.path("t.csv")).write_text(f"k,{name}\n0,2\n1,3\n2,1\n", encoding="utf-8")
        drive = {"equations": "x' = W(t)"}
        for keys, code in (
            ({"points": "t.csv"}, 0),
            ({"points": {"k": [1], name: [2]}}, 0),
            (drive | {"data": {"W": {"file": "t.csv"}}}, 0),
            (drive | {"data": {"W": {"file": "t.csv", "columns": ["k", "z"]}}}, 8),
        ):
            text = self.say("check", self.write_job(DECAY | keys), broker=False, code=code)
            self.assertIn("[2J??b", text)
            self.assertNotRegex(text, "[\x1b\x9b]")


if __name__ == "__main__":
    unittest.main()
