"""A job whose model takes long to build delays nobody else, and is never queued behind the back of
its client."""

import json
import os
import unittest
from pathlib import Path

import numpy as np
from held import await_hold, release
from house import SLOW, House, read_megabytes, said_by, until

BUILT = "built the model of a job that had no summary"
DROPPED = "a submission was dropped"
SMALL = {"equations": "x' = -g*x", "start": {"x": 1}, "t": 1, "grid": {"g": [1, 2]}, "output": "x(1)"}
ARRAYS = SMALL | {"index": {"j": 3}, "equations": "x[j]' = -g*x[j]", "output": {"F[j]": "x[j]"}}
KINDS = [
    ARRAYS | {"name": "series", "t": {"from": 0, "to": "g", "count": 5}},
    SMALL | {"equations": "x' = -g*c*x", "points": {"c": [1, 2, 3]}, "errors": False},
    SMALL | {"equations": "x' = -g*x + xi", "noise": "xi", "output": {"S": "sample(x(1), 3)"}},
    {"equations": "x' = g - x^3", "start": {"x": 1}, "steady": True, "carry": "g", "output": "x(0)"}
    | {"grid": {"g": [1, 2]}},
]


def tabulated(count):
    """Its document takes 16 bytes for each row of a table, which its model does not expand."""
    table = {"t": list(range(count)), "w": [1] * count}
    return SMALL | {"equations": "x' = -g*u(t)*x", "data": {"u": {"table": table, "interpolation": "linear"}}}


class Submissions(House):
    def list_jobs(self):
        return json.loads(self.client("list", "--json").stdout)["jobs"]

    def hold_validation(self, *options):
        """Returns a broker that stays in the validation of a job, and the client of that job."""
        broker = self.broker(name="faulty_broker")
        client = self.start(*self.command("submit", "-q", self.write_job(SMALL | {"name": "held"}), *options))
        await_hold(broker)
        return broker, client

    def test_a_small_job_overtakes_a_large_one(self):
        broker, large = self.hold_validation()
        self.assertEqual(self.submit(SMALL, "small.json"), "1")
        release(broker)
        self.assertEqual(large.wait(), 0)
        self.assertEqual((said_by(large), len(self.list_jobs())), ("2\n", 2))

    def test_a_client_that_has_gone_leaves_no_job(self):
        broker, client = self.hold_validation()
        self.kill(client)
        self.assertEqual(self.list_jobs(), [])  # by now, the broker has seen the connection close
        release(broker)
        until(lambda: DROPPED in said_by(broker), "the submission is dropped")
        self.assertEqual(self.list_jobs(), [])

    def test_a_broker_that_is_killed_meanwhile_gets_the_job_once(self):
        broker, client = self.hold_validation()
        self.kill(broker)
        self.broker()
        self.assertEqual(client.wait(), 0)
        self.assertEqual(len(self.list_jobs()), 1)

    def test_a_client_that_gives_up_does_not_deny_the_job(self):
        broker, client = self.hold_validation("--connect-timeout", "10s")
        self.kill(broker)
        self.assertNotEqual(client.wait(), 0)
        self.assertIn("may have been queued", said_by(client))


class Restarts(House):
    def restart(self, broker):
        self.kill(broker)
        return self.broker()

    def test_no_model_is_built_and_nothing_changes(self):
        broker = self.broker()
        numbers = [self.submit(job) for job in KINDS]
        self.client("cancel", numbers[0])
        before = [self.status(number) for number in numbers]
        broker = self.restart(broker)
        self.assertNotIn(BUILT, said_by(broker))
        self.assertEqual([self.status(number) for number in numbers], before)
        self.worker()
        self.client("resume", numbers[0])
        for number, job in zip(numbers, KINDS, strict=True):
            self.client("wait", number)
            again = self.submit(job)
            self.client("wait", again)
            resumed, fresh = self.results(number), self.results(again)
            del resumed["tiles.crc"], fresh["tiles.crc"]  # they number the commits
            self.assertEqual(resumed, fresh)

    def test_files_are_repaired_and_deleted_without_the_model_at_hand(self):
        broker = self.broker()
        self.worker()
        for job in KINDS[:2]:
            self.client("wait", self.submit(job))
        intact = self.results(1)
        self.restart(broker)
        os.remove(self.path("data/jobs/1/t.npy"))
        self.client("verify", "1", code=None)
        self.assertEqual(self.results(1), intact)
        Path(self.path("data/jobs/1/load.py")).write_text("# my own\n")
        self.client("delete", "1", "2")
        self.assertEqual(list(self.results(1)), ["load.py"])
        self.assertEqual(os.listdir(self.path("data/jobs")), ["1"])
        self.assertEqual(os.listdir(self.path("data/copies")), [])

    @unittest.skipIf(SLOW > 1, "sanitizers keep freed memory")
    def test_ended_jobs_leave_the_memory(self):
        broker, job, megabytes = self.broker(), tabulated(1 << 17), []
        for _ in range(16):
            self.client("cancel", self.submit(job))
            megabytes.append(read_megabytes(broker, "VmRSS"))
        self.assertLess(megabytes[-1] - megabytes[3], 12)  # these jobs have 24 MiB
        self.assertLess(read_megabytes(self.restart(broker), "VmRSS"), 28)

    def test_a_large_document_survives_the_loss_of_either_copy(self):
        broker = self.broker()
        number, copy = self.submit(tabulated(5000)), Path(self.path("data/copies/1.job"))
        for pattern in "copies/1.job", "hillsweep.db*":
            self.kill(broker)
            for path in Path(self.data).glob(pattern):
                path.unlink()
            broker = self.broker()
        copy.write_bytes(copy.read_bytes()[:-1])
        self.worker()
        until(lambda: "hillsweep resume 1" in self.status(number)["reason"], "the damage is reported")
        self.client("resume", number)
        self.client("wait", number)
        np.testing.assert_allclose(np.load(self.path("data/jobs/1/F.npy")), np.exp([-1, -2]), rtol=1e-7)
        intact = self.results(number)
        os.remove(self.path("data/jobs/1/job.json"))
        self.client("verify", number, code=None)
        self.assertEqual(self.results(number), intact)
        os.remove(self.path("data/jobs/1/g.npy"))
        self.client("delete", number)
        self.assertEqual(os.listdir(self.path("data/jobs")), [])

    def test_a_missing_damaged_or_foreign_summary_is_made_again_once(self):
        broker = self.broker()
        before = [self.status(self.submit(job)) for job in KINDS]
        first, second, third, fourth = (Path(self.path(f"data/copies/{n}.summary")) for n in "1234")
        first.unlink()
        second.write_bytes(second.read_bytes().replace(b"times", b"timer"))
        third.write_bytes(fourth.read_bytes())
        for built in 3, 0:
            broker = self.restart(broker)
            self.assertEqual(said_by(broker).count(BUILT), built)
            self.assertEqual([self.status(number) for number in "1234"], before)


if __name__ == "__main__":
    unittest.main()
