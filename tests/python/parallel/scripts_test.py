"""Calls with broker= in scripts that are interrupted, repeated or run in loops."""

import contextlib
import io
import unittest
from concurrent.futures import ThreadPoolExecutor

import hillsweep as hs
import numpy as np
from local_pool import HANGS_S, LocalPool, until
from numpy.testing import assert_allclose

DECAY = {"equations": "x' = -k*x^2", "start": {"x": 1}, "t": 1, "output": {"F": "x(1)"}}
QUARTIC = {"equations": "x'' = -x^3", "start": {"x": 0, "x'": "v"}, "t": 10, "output": "x(10)"}


def interrupt(*_):
    raise KeyboardInterrupt


class Scripts(unittest.TestCase):
    def setUp(self):
        self.pool = self.enterContext(LocalPool(ann="client", bob="client"))
        self.ann = self.pool.connect("ann")
        self.shown = self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def solve(self, broker, k=(1, 2), **keywords):
        chart = hs.solve(DECAY, points={"k": k}, broker=broker, **keywords)
        assert_allclose(chart["F"], 1 / (1 + np.array(k)))

    def abandon(self, broker, **keywords):
        self.assertRaises(KeyboardInterrupt, self.solve, broker, progress=interrupt, **keywords)

    def list_numbers(self):
        return [job.id for job in self.ann.jobs()]

    def restart_broker(self):
        self.pool.broker.kill()
        self.pool.broker.wait()
        self.pool.start_broker()

    def test_only_the_users_identical_active_job_is_continued(self):
        self.abandon(self.ann)
        self.abandon(self.ann, k=(1, 3))
        self.abandon(self.pool.connect("bob"))
        self.abandon(self.ann, priority=7)
        self.assertEqual([job.priority for job in self.ann.jobs()], [7, 0, 0])
        self.ann.job(1).cancel()
        self.abandon(self.ann)
        self.assertEqual(self.ann.submit(DECAY, points={"k": (1, 2)}).id, 5)

    def test_a_finished_job_is_used_while_it_is_the_last(self):
        self.pool.start_worker()
        for k in (1, 2), (1, 2), (1, 3), (1, 2):
            self.solve(self.ann, k)
        self.assertEqual(self.list_numbers(), [1, 2, 3])

    def test_a_job_of_another_solver_revision_is_not_continued(self):
        self.abandon(self.ann)
        self.abandon(self.ann, k=(1, 3))
        (self.pool.folder / "data/jobs/2/revisions.txt").write_bytes(b"solver revisions: 1\n")
        self.restart_broker()
        self.abandon(self.ann)
        self.assertEqual(self.list_numbers(), [1, 2])
        self.abandon(self.ann, k=(1, 3))
        self.assertEqual(self.list_numbers(), [1, 2, 3])

    def test_a_job_that_is_deleted_meanwhile_is_submitted_again(self):
        self.pool.start_worker()
        self.solve(self.ann)
        doomed = self.ann.jobs()
        self.solve(self.ann, progress=lambda *_: doomed and doomed.pop().delete())
        self.assertEqual(self.list_numbers(), [2])

    def test_keep_false_deletes_only_what_the_call_submitted(self):
        self.pool.start_worker()
        broker = self.pool.connect("ann", keep=False)
        broker.submit(DECAY, points={"k": (1, 2)}).result(HANGS_S)
        self.solve(broker)
        self.solve(broker, (1, 3))
        self.assertEqual(self.list_numbers(), [1])
        self.assertRaisesRegex(TypeError, "keep", self.pool.connect, "ann", keep="no")

    def test_a_waiting_call_says_why(self):
        with ThreadPoolExecutor() as threads, self.pool.connect("ann") as broker:
            call = threads.submit(self.solve, broker)
            until(lambda: "no worker is connected" in self.shown.getvalue(), "it says why")
            self.pool.start_worker()
            call.result(HANGS_S)
        self.assertEqual(self.shown.getvalue().count("no worker is connected"), 1)

    def test_reuse_and_priority(self):
        self.pool.start_worker()
        for k, options in ([1, 2], {}), ([1, 2, 3], {"reuse": "last", "priority": 3}):
            hs.odeint(lambda y, t, k: -k * y, 1, [0, 1], (hs.axis(k),), broker=self.ann, **options)
        status = self.ann.job(2).status
        self.assertEqual((status["points_reused"], status["priority"]), (2, 3))
        self.assertRaisesRegex(hs.JobError, "only on a broker", self.solve, None, priority=1)

    def test_a_damaged_result_is_not_delivered(self):
        self.pool.start_worker()
        self.solve(self.ann)
        file = self.pool.folder / "data/jobs/1/F.npy"
        file.write_bytes(file.read_bytes()[:-8] + bytes(8))
        self.assertRaisesRegex(OSError, "hillsweep verify 1", self.ann.job(1).result, HANGS_S)

    def test_max_steps_fails_a_runaway_row_in_the_same_way_everywhere(self):
        self.pool.start_worker()
        v = np.linspace(1, 2, 2000)
        v[777] = 1e6
        charts = []
        for broker in None, self.ann:
            with self.assertWarnsRegex(hs.PointsWarning, "1 of 2000 .*more than 1000 steps"):
                charts.append(hs.solve(QUARTIC, points={"v": v}, max_steps=1000, broker=broker))
        local, remote = ([x.tobytes() for x in (c["F"], c.error["F"], c.status)] for c in charts)
        self.assertEqual(local, remote)
        self.assertEqual(np.flatnonzero(np.isnan(charts[0]["F"])).tolist(), [777])
        complete = hs.solve(QUARTIC, points={"v": v}, broker=self.ann, reuse=1)
        self.assertTrue(np.isfinite(complete["F"]).all())
        self.assertEqual(self.ann.job(2).status["points_reused"], 1999)


class StepLimit(unittest.TestCase):
    def test_it_applies_to_every_kind_of_job(self):
        second_order = {"start": {"z": 1, "z'": 0}, "t": 500, "a": [1, 2], "output": "z(500)"}
        t, hill = np.linspace(0, 500, 2000), "z'' + (a + q*cos(t))*z = 0"
        for job in (
            {"equations": "z'' = -a*sin(z)"},
            {"equations": "z'' = -a*sin(z) + W(t)", "W": (t, np.cos(t))},
            {"equations": hill, "q": [0.01], "output": "mean(z^2)", "solver": "point"},
        ):
            with self.subTest(job), self.assertWarnsRegex(hs.PointsWarning, "more than 20 steps"):
                hs.solve(**second_order | job, max_steps=20)

    def test_a_raised_limit_changes_no_result(self):
        raised = hs.solve(DECAY, k=[1, 2], max_steps=2**31 - 1)
        self.assertEqual(raised["F"].tobytes(), hs.solve(DECAY, k=[1, 2])["F"].tobytes())

    def test_invalid_limits(self):
        for limit in 0, -1, 1.5, 2**31, "many", [1, 2]:
            self.assertRaisesRegex(hs.JobError, "max_steps", hs.solve, DECAY, k=1, max_steps=limit)

    def test_a_parameter_may_have_that_name(self):
        chart = hs.solve(DECAY | {"equations": "x' = max_steps"}, max_steps=0.5)
        assert_allclose(chart["F"], 1.5)


if __name__ == "__main__":
    unittest.main()
