"""Threads, executors and brokers divide a job in their own ways, with the same results."""

import itertools
import multiprocessing
import os
import tempfile
import unittest
from concurrent.futures import Future, ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
from engine_jobs import GRID, JOBS, PENDULUM, check_jobs, record, spread
from hillsweep import _core
from hillsweep._remote import executor as _executor
from local_pool import LocalPool, until

THREADS = Path("/proc/self/task")
SLOW_STIFF = JOBS["stiff"] | {"t": 5000, "output": "max(x)"}
SLOW_SEARCH = {
    "equations": "x'' = -x^3 - c*x'",
    "start": {"x": 0, "x'": "v"},
    "t": 300,
    "grid": {"v": spread(5, 10, 16)},
    "find": {"c": {"from": 0.001, "to": 0.1}},
    "such_that": "x'(300)^2/2 + x(300)^4/4 < 0.01",
    "output": ["c"],
}


class Inline:
    """An executor that runs its first `limit` tasks at once, and never the others."""

    def __init__(self, workers=3, limit=np.inf, change=lambda task: None):
        self.num_workers, self.limit, self.change = workers, limit, change
        self.tasks, self.futures = [], []

    def submit(self, function, task):
        self.change(task)
        self.tasks.append(task)
        self.futures.append(future := Future())
        if len(self.tasks) <= self.limit:
            try:
                future.set_result(function(task))
            except RuntimeError as error:
                future.set_exception(error)
        return future


def swing(y, t, k):
    return [y[1], -k * np.sin(y[0])]


class SameBytes(unittest.TestCase):
    def test_threads(self):
        check_jobs(self, threads=3)

    def test_more_workers_than_points(self):
        check_jobs(self, executor=Inline(100))

    def check_processes(self, method):
        if method not in multiprocessing.get_all_start_methods():
            self.skipTest(f"this system has no {method}")
        with ProcessPoolExecutor(2, multiprocessing.get_context(method)) as pool:
            check_jobs(self, executor=pool)

    def test_fork(self):
        self.check_processes("fork")

    def test_spawn(self):
        self.check_processes("spawn")

    def test_broker(self):
        with LocalPool() as pool:
            pool.start_worker("--threads", "2")
            check_jobs(self, broker=pool.connect(), progress=False)

    def test_results_too_large_for_interleaved_parts(self):
        job = PENDULUM | {"grid": GRID, "t": spread(0, 5, 20000), "output": "x"}
        self.assertTrue(record(job, threads=1) == record(job, threads=2))
        self.assertTrue(record(job, threads=1) == record(job, executor=Inline()))

    def test_odeint_and_solve_ivp(self):
        t, k = np.linspace(0, 3, 7), (hs.axis([1.0, 2, 3, 4]),)
        for start in [1, 0], hs.axis([[1, 0], [0.5, 0.2], [0.1, 1]]):
            found = hs.odeint(swing, start, t, k, executor=(pool := Inline()))
            np.testing.assert_array_equal(found, hs.odeint(swing, start, t, k))
            self.assertGreaterEqual(len(pool.tasks), 2)
        problem = lambda t, y, k: swing(y, t, k), (0, 3), [1, 0]
        found = hs.solve_ivp(*problem, t_eval=t, args=k, executor=(pool := Inline()))
        np.testing.assert_array_equal(found.y, hs.solve_ivp(*problem, t_eval=t, args=k).y)
        self.assertGreaterEqual(len(pool.tasks), 2)


class Threads(unittest.TestCase):
    def check_shared(self, plan, points, solve):
        """Holds the calling thread until another one has solved one of the first 16 points."""

        def hold(*_):
            if set(os.listdir(THREADS)) - known:
                held.append(until(status[:16].any, "the other thread solves a slow point"))

        if not THREADS.is_dir() or os.name == "nt":
            self.skipTest("only Linux lists the threads of a process")
        known, held = set(os.listdir(THREADS)), []
        status, (found, expected) = np.zeros(points, np.uint8), np.zeros((2, points))
        solve(plan._core, (found,), None, status, 2, hold)
        self.assertTrue(held)
        solve(plan._core, (expected,), None, status, 1, None)
        self.assertEqual((found.tolist(), status.all()), (expected.tolist(), True))

    def test_few_slow_points_are_shared(self):
        for job in SLOW_STIFF, SLOW_SEARCH:
            self.check_shared(hs.plan(job), 16, _core.Plan.solve)

    def test_a_cluster_of_slow_points_is_shared(self):
        p = np.r_[np.full(16, 100), np.full(300, 1e5)]
        self.check_shared(hs.plan(SLOW_STIFF, p=p), p.size, _core.Plan.solve)

    def test_slow_points_of_a_plan_are_shared(self):
        p = np.linspace(100, 200, 9)
        self.check_shared(hs.plan(SLOW_STIFF), 9, lambda core, *rest: core.points((p,), *rest))

    def test_a_search_reports_progress(self):
        seen = []
        hs.solve(SLOW_SEARCH, threads=1, progress=lambda done, _: seen.append(done))
        self.assertEqual(seen, sorted(seen))
        self.assertEqual((seen[0], seen[-1]), (0, 16))
        self.assertGreater(len(set(seen)), 5)


class Executors(unittest.TestCase):
    def test_the_first_results_of_a_stiff_job_are_single_points(self):
        seen = []
        hs.solve(JOBS["stiff"], executor=Inline(4), progress=lambda done, _: seen.append(done))
        self.assertEqual((seen[:7], seen[-1]), (list(range(7)), 16))

    def test_explicit_steps_get_four_points_from_the_start(self):
        job = PENDULUM | {"grid": {"k": spread(1, 2, 8), "c": spread(0, 1, 4)}, "output": "x(end)"}
        self.assertEqual(record(job, executor=(pool := Inline(8))), record(job))
        self.assertEqual([task.count_units() for task in pool.tasks], 8 * [4])

    def test_threads_build_the_model_once(self):
        job = {"index": {"j": 40, "k": 40}, "equations": "x[j]' = K*sum(sin(x[k] - x[j]), k)"}
        job |= {"start": {"x[j]": "j"}, "t": 0.01, "output": "x[0](end)"}
        _executor._prepare.cache_clear()
        with ThreadPoolExecutor(8) as pool:
            hs.solve(job, K=np.linspace(0, 1, 8), executor=pool)
        self.assertEqual(_executor._prepare.cache_info()[:2], (7, 1))  # hits and misses

    def test_threads_is_the_size_of_the_cluster(self):
        pool = Inline(2, limit=1, change=lambda task: setattr(task, "revision", 2))
        self.assertRaises(RuntimeError, hs.solve, JOBS["table"], executor=pool, threads=8)
        self.assertEqual(len(pool.tasks), 11)

    def test_a_cluster_that_grows_gets_more_tasks(self):
        def grow(done, _):
            pending.append(len(pool.tasks) - len(pending))
            pool.num_workers = 20 if done else 2

        pool, pending = Inline(2), []
        with mock.patch.object(_executor, "_RECOUNT_S", -1):
            hs.solve(JOBS["table"], executor=pool, progress=grow)
        self.assertEqual(pending[1], 2)
        self.assertGreater(max(pending), 10)

    def test_futures_without_callbacks(self):
        class Polled(Inline):
            def submit(self, function, task):
                future = super().submit(function, task)
                return type("Job", (), {x: getattr(future, x) for x in ("done", "result")})()

        check_jobs(self, executor=Polled())

    def test_spans_cover_the_grid_once_and_spread_over_it(self):
        for lines, length in (1, 1), (2, 3), (1000, 1), (1024, 2), (70001, 1):
            cuts = sorted({0, lines // 7, lines // 2, lines})
            spans = [_executor._Span(a, b - a, lines, length) for a, b in itertools.pairwise(cuts)]
            points = np.concatenate([span.list_points() for span in spans])
            np.testing.assert_array_equal(np.sort(points), np.arange(lines * length))
        counts, _ = np.histogram(_executor._Span(40, 50, 1000, 1).list_points(), 5, (0, 1000))
        self.assertLessEqual(np.ptp(counts), 4)

    def test_a_task_has_only_its_rows(self):
        hs.solve(JOBS["table"], executor=(pool := Inline()))
        self.assertEqual(sum(len(rows) for task in pool.tasks for rows in task.rows), 301)
        self.assertLess(len(pool.tasks[0].document), 1000)

    def test_tasks_need_no_files(self):
        with tempfile.TemporaryDirectory() as folder:
            (path := Path(folder, "drive.csv")).write_text("t,w\n0,1\n1,2\n2,0\n3,1\n")
            job = {"equations": "x' = W(t) - k*x^2", "start": {"x": 0}, "t": 3, "output": "x(3)"}
            expected = record(job, W=path, k=[1, 2])
            pool = Inline(change=lambda _: path.unlink(missing_ok=True))
            self.assertEqual(record(job, W=path, k=[1, 2], executor=pool), expected)

    def test_another_revision_fails_and_cancels_the_rest(self):
        pool = Inline(limit=1, change=lambda task: setattr(task, "revision", 2))
        with self.assertRaisesRegex(RuntimeError, "the caller has revision 2"):
            hs.solve(JOBS["table"], executor=pool)
        self.assertEqual([x.cancelled() for x in pool.futures], [False, True, True, True])

    def test_an_interrupt_cancels_the_rest(self):
        def interrupt(done, _):
            if done:
                raise KeyboardInterrupt

        with self.assertRaises(KeyboardInterrupt):
            hs.solve(JOBS["table"], executor=(pool := Inline(limit=1)), progress=interrupt)
        self.assertEqual([x.cancelled() for x in pool.futures], [False, True, True, True])

    def test_invalid_tiles_are_refused(self):
        faults = [{"rows": (0, 2)}, {"columns": (3, 3)}, {"part": 3}, {"run": 0}, {"run": 6}]
        tile = _executor._Tile((0, 1), (0, 16), 0, 3, 1)
        changes = [{"span": None, "tiles": [tile._replace(**fault)]} for fault in faults]
        for change in *changes, {"span": (0, 17, 17, 1)}:
            pool = Inline(change=lambda task, change=change: vars(task).update(change))
            with self.assertRaisesRegex(hs.JobError, "does not fit"):
                hs.solve(JOBS["stiff"], executor=pool)

    def test_invalid_keywords(self):
        for executor in 4, ProcessPoolExecutor:
            with self.assertRaisesRegex(hs.JobError, "method submit"):
                hs.solve(JOBS["table"], executor=executor)
        with self.assertRaisesRegex(hs.JobError, "both"):
            hs.solve(JOBS["table"], executor=Inline(), broker="unused")

    def test_executor_may_name_a_parameter(self):
        chart = hs.solve("x' = executor", start={"x": 0}, t=1, output="x(1)", executor=[1, 2])
        np.testing.assert_allclose(chart["F"], [1, 2])


class Brokers(unittest.TestCase):
    def test_results_of_an_older_solver_give_one_warning(self):
        with LocalPool() as pool:
            pool.start_worker()
            broker, path = pool.connect(), pool.folder / "data/jobs/1/revisions.txt"
            expected, _ = record(JOBS["series"], broker=broker, progress=False)
            path.write_text("solver revisions: 3 2\n")
            found, [warning] = record(JOBS["series"], broker=broker, progress=False)
            self.assertEqual(found, expected)
            self.assertRegex(warning, "solver revision 2.*to solve them again")
            path.unlink()
            with self.assertWarnsRegex(hs.JobWarning, "solver revision 0"):
                broker.job(1).result()

    def test_a_loop_waits_for_a_broker_that_it_has_used(self):
        with LocalPool() as pool, ThreadPoolExecutor() as thread:
            pool.start_worker()
            expected = hs.solve(JOBS["series"], broker=pool.connect(), progress=False)
            pool.broker.kill(), pool.broker.wait()
            with pool.connect() as broker, self.assertLogs("hillsweep") as log:
                call = thread.submit(broker.submit, JOBS["series"])
                until(lambda: log.records or call.done(), "the submission has met the outage")
                pool.start_broker()
                self.assertEqual(call.result().result(), expected)
                self.assertEqual(len(broker.jobs()), 2)

    def test_a_new_job_is_polled_sooner_than_an_old_one(self):
        with LocalPool() as pool:
            broker, waits = pool.connect(), []
            wait = broker._changed.wait
            broker._changed.wait = lambda seconds: waits.append(seconds) or wait(seconds)
            broker.submit(JOBS["series"])
            until(lambda: waits and waits[-1] > 0.15, "the polls slow down")
            self.assertLess(waits[0], 0.1)


if __name__ == "__main__":
    unittest.main()
