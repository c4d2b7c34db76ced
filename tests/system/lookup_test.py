"""Which job a word selects at a broker that several people share."""

import os
import unittest

from users import Users


class Lookup(Users):
    def test_last_and_names_select_own_jobs_and_answers_name_the_owner(self):
        self.work()
        own = self.queue("ann", "scan", "--wait")
        self.queue("bob", "scan", "--wait")
        for word in ("last", "scan", "sc"):
            self.assertEqual(self.answer("ann", "status", word)["id"], own)
        for command, *options in (["status"], ["wait"], ["why"], ["verify"], ["curve"], ["boundaries"],
                                  ["curve", "-o", "z.csv"], ["boundaries", "-o", "b.csv"],
                                  ["results", "-o", "F.npy"], ["plot", "-o", "F.png"]):
            with self.subTest(command=command, options=options):
                answer = self.answer("ann", command, "last", *options)
                self.assertEqual((answer["id"], answer["owner"]), (own, "ann"))
        for command in ("results", "wait", "why"):
            said = self.ask("root", command, "last")
            self.assertIn("job 2 of bob", said.stdout + said.stderr)
        self.assertIn('job 2 of bob "scan" is done', self.ask("root", "why", "last").stdout)

    def test_a_prefix_does_not_change_the_job_of_another_user(self):
        job = self.queue("bob", "scan")
        self.assertEqual(self.answer("root", "status", "sc")["id"], job)
        for user in ("root", "ann"):
            for command, *more in (["cancel"], ["pause"], ["verify"], ["priority", "5"]):
                refusal = self.ask(user, command, "sc", *more, code=5).stderr
                self.assertIn('did you mean job 1, "scan", which belongs to bob?', refusal)
        self.ask("ann", "cancel", "scan", code=4)
        self.assertEqual(self.states(), {job: "queued"})
        self.assertIn("job 1 of bob", self.ask("root", "cancel", "scan").stderr)

    def test_a_repeated_deletion_deletes_nothing_even_after_a_restart(self):
        for name in ("run10", "scan-fine", "run1", "scan"):
            self.ask("ann", "cancel", str(self.queue("ann", name)))
        self.ask("ann", "delete", "run1", "scan")
        for _ in range(2):
            self.assertIn('did you mean job 1, "run10"?', self.ask("ann", "delete", "run1", code=5).stderr)
            self.assertIn("job 4 had that name", self.ask("ann", "delete", "scan", code=5).stderr)
            self.kill(self.server)
            self.server = self.broker("--keys", "keys")
        self.assertEqual(list(self.states()), [1, 2])
        self.assertEqual(self.queue("ann", "scan"), self.answer("ann", "status", "scan")["id"])

    def test_a_repeated_deletion_does_not_reach_the_next_user_with_that_name(self):
        for user in ("ann", "ann", "bob"):
            self.ask(user, "cancel", str(self.queue(user, "twin")))
        self.assertEqual(self.answer("root", "delete", "twin")["id"], 3)
        self.assertIn('did you mean job 2, "twin", which belongs to ann?', self.ask("root", "delete", "twin", code=5).stderr)
        self.ask("root", "delete", "1")
        self.ask("root", "delete", "twin", code=5)
        self.assertEqual(self.answer("root", "status", "twin")["id"], 2)
        self.assertEqual(self.answer("ann", "delete", "twin")["id"], 2)
        newer = self.queue("bob", "twin")
        self.assertEqual(self.answer("root", "cancel", "twin")["id"], newer)

    def test_a_deletion_cut_off_by_a_crash_leaves_its_name_too(self):
        for name in ("scan-fine", "scan"):
            self.ask("ann", "cancel", str(self.queue("ann", name)))
        self.kill(self.server)
        copy = os.path.join(self.data, "copies", "2")
        os.rename(copy + ".job", copy + ".del")  # the first step of a deletion
        self.broker("--keys", "keys")
        self.ask("ann", "delete", "scan", code=5)
        self.assertEqual(list(self.states()), [1])


if __name__ == "__main__":
    unittest.main()
