"""Commands on several jobs: words, ranges and --all, each job's outcome, and the filters of list."""

import json
import signal
import unittest

import jsonschema
from house import ROOT, said_by, until
from terminal import Terminal
from users import Users

with open(f"{ROOT}/client/schema.json") as f:
    DEFINITIONS = json.load(f)["$defs"]


class Batch(Users):
    def outcomes(self, user, command, *args, code=0):
        """Each job's (id, state, error code), from the one document that the command prints."""
        answer = self.answer(user, command, *args, code=code)
        schema = {"$ref": f"#/$defs/{command}", "$defs": DEFINITIONS}
        jsonschema.Draft202012Validator(schema).validate(answer)
        return [(job["id"], job["state"], job.get("error", {}).get("code")) for job in answer["jobs"]]

    def test_a_refusal_does_not_stop_the_other_jobs(self):
        for user in ("ann", "ann", "bob", "ann", "ann"):
            self.queue(user, "scan")
        self.ask("ann", "cancel", "1")
        self.assertEqual(self.outcomes("ann", "cancel", "2", "1", "3", "4", "2", code=2),
                         [(2, "cancelled", None), (1, "cancelled", 2), (3, "queued", 4), (4, "cancelled", None)])
        said = self.ask("ann", "delete", "3-5", code=4).stderr
        for line in ("job 3 belongs to bob, so you cannot change it", "job 4 of ann and its results have been deleted", "job 5 cannot be deleted while it is queued", "2 of 3 jobs"):
            self.assertIn(line, said)
        self.assertEqual(self.states(), {1: "cancelled", 2: "cancelled", 3: "queued", 5: "queued"})

    def test_ranges(self):
        for name in ("a", "b", "c", "1-3"):
            self.queue("ann", name)
        self.assertEqual(self.outcomes("ann", "pause", "2-2"), [(2, "paused", None)])
        for word in ("3-1", "7-9", "2-", "1-2-3"):
            self.ask("ann", "cancel", "1", word, code=5)
        self.assertEqual(self.answer("ann", "cancel", "1-3")["id"], 4)  # a name comes first
        self.ask("ann", "cancel", "2")
        self.ask("ann", "delete", "1-3")
        self.ask("ann", "delete", "1-3", code=5)  # and does not become a range when it is deleted
        self.assertEqual(self.states(), {1: "queued", 2: "cancelled", 3: "queued"})
        self.ask("ann", "delete", "2")
        answer = self.answer("ann", "priority", "0-99999999999999999999999", "-7")
        self.assertEqual([(job["id"], job["priority"]) for job in answer["jobs"]], [(1, -7), (3, -7)])

    def test_a_word_that_is_both_a_range_and_a_prefix_changes_nothing(self):
        for name in ("a", "b", "c", "d", "2-4 GHz", "20-40 GHz", "7-9 GHz"):
            self.queue("ann", name)
        self.ask("ann", "cancel", "--all")
        self.assertIn("or the name of job 5", self.ask("ann", "delete", "2-4", code=5).stderr)
        self.assertEqual(self.answer("ann", "wait", "2-4", code=None)["id"], 5)
        self.assertEqual(self.answer("ann", "delete", "20-40")["id"], 6)  # the range is empty
        self.assertEqual(self.answer("ann", "delete", "7-9")["id"], 7)  # both readings agree
        self.ask("ann", "delete", "2-4 G")
        self.assertIn("add a leading zero: 02-4", self.ask("ann", "delete", "2-4", code=5).stderr)
        self.assertEqual(list(self.states()), [1, 2, 3, 4])
        self.ask("ann", "delete", "02-4")
        self.assertEqual(list(self.states()), [1])

    def test_the_name_of_another_users_job_does_not_capture_a_range(self):
        for user, name in (("ann", "a"), ("root", "b"), ("bob", "1-2")):
            self.queue(user, name)
        for user in ("ann", "root"):
            self.assertIn("is ambiguous", self.ask(user, "pause", "1-2", code=5).stderr)
        self.assertEqual(set(self.states().values()), {"queued"})

    def test_a_question_mark_matches_a_character(self):
        for name in ("größe1", "grxe1"):
            self.queue("ann", name)
        for pattern, ids in (("gr??e1", [1]), ("gr[öx]*", [1, 2]), ("gr???e1", [])):
            jobs = self.answer("ann", "list", "--name", pattern)["jobs"]
            self.assertEqual([job["id"] for job in jobs], ids)

    def test_all_means_own_jobs_to_which_the_command_applies(self):
        for user in ("root", "bob", "root", "root"):
            self.queue(user, "scan")
        self.ask("root", "cancel", "4")
        self.ask("root", "cancel", "--all", "1", code=2)
        self.assertEqual(self.outcomes("root", "resume", "--all"), [])
        self.assertEqual(self.outcomes("root", "pause", "--all"), [(1, "paused", None), (3, "paused", None)])
        self.assertEqual(self.outcomes("root", "delete", "--all"), [(4, "cancelled", None)])
        self.assertEqual(len(self.outcomes("root", "priority", "--all", "3")), 2)
        self.assertEqual(len(self.outcomes("root", "resume", "--all")), 2)
        self.assertEqual(len(self.outcomes("root", "cancel", "--all")), 2)
        self.assertEqual(self.states(), {1: "cancelled", 2: "queued", 3: "cancelled"})

    def test_wait_reports_every_job_and_the_worst_end(self):
        for name in ("a", "b", "c"):
            self.queue("ann", name)
        self.ask("ann", "cancel", "2")
        self.assertEqual(self.outcomes("ann", "wait", "1-3", "--timeout", "50ms", code=6),
                         [(1, "queued", 6), (2, "cancelled", None), (3, "queued", 6)])
        waiting = self.start(*self.command("wait", "2", "1", "3", "--keys", "keys/ann.key"))
        until(lambda: "job 2 of ann has been cancelled" in said_by(waiting), "the end of job 2")
        self.work()
        self.assertEqual(waiting.wait(), 10)
        self.assertEqual(self.outcomes("ann", "wait", "c", "a"), [(3, "done", None), (1, "done", None)])
        self.assertEqual(self.outcomes("ann", "wait", "--all"), [])

    def test_an_interrupt_ends_the_wait_for_all_jobs(self):
        for name in ("a", "b", "c"):
            self.queue("ann", name)
        self.ask("ann", "cancel", "1")
        waiting = self.start(*self.command("wait", "1-3", "--keys", "keys/ann.key"))
        until(lambda: "cancelled" in said_by(waiting), "the end of job 1")
        waiting.send_signal(signal.SIGINT)
        self.assertIn(waiting.wait(), (130, -signal.SIGINT))
        self.assertEqual(self.states(), {1: "cancelled", 2: "queued", 3: "queued"})

    def test_delete_asks_although_one_job_is_unfinished(self):
        for name in ("a", "b"):
            self.queue("ann", name)
        self.ask("ann", "cancel", "2")
        terminal = Terminal(self.command("delete", "1-2", "--keys", "keys/ann.key"), self.env, self.folder)
        terminal.until(lambda t: "delete these 2 jobs" in t.text(), "the question")
        terminal.type(b"n\n")
        self.assertEqual(terminal.finish(), 1)
        self.assertEqual(list(self.states()), [1, 2])

    def test_list_filters(self):
        for user, name in (("ann", "run1"), ("bob", "run10"), ("ann", "run1-fine"), ("bob", "scan [a]")):
            self.queue(user, name)
        self.ask("ann", "pause", "3")
        self.ask("bob", "cancel", "4")
        for options, jobs in (("--state queued", [1, 2]), ("--state paused,cancelled", [3, 4]),
                              ("--state paused --state queued", [1, 2, 3]), ("--owner bob", [2, 4]),
                              ("--mine", [1, 3]), ("--name run1", [1, 3]), ("--name *0", [2]),
                              ("--name run --owner ann --state queued", [1]), ("--owner eve", [])):
            self.assertEqual([job[0] for job in self.outcomes("ann", "list", *options.split())], jobs, options)
        self.assertIn("scan [a]", self.ask("ann", "list", "--name", "scan [a]").stdout)
        self.assertIn("no job matches", self.ask("ann", "list", "--state", "done").stderr)
        for options in ("--state finished", "--state done,", "--mine --owner bob"):
            self.ask("ann", "list", *options.split(), code=2)


if __name__ == "__main__":
    unittest.main()
