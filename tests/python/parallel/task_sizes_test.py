"""The sizes of an executor's tasks, on a simulated cluster whose tasks have known costs."""

import heapq
import itertools
import math
import unittest
from typing import NamedTuple

from hillsweep._remote.task_sizes import TASK_S, TaskSizes, Workers


class Run(NamedTuple):
    seconds: list  # of each task
    end_s: float
    pending_max: int


def simulate(points, cost, cluster=8, reported=8, start_s=0.0):
    """`cost` gives the seconds of a task of n points. With `start_s`, each has a new process."""
    workers, sizes = Workers(4), TaskSizes(points, 10**6, has_lanes=True)
    workers.reported = reported
    free, pending, seconds = [(0.0, k) for k in range(cluster)], [], []
    now, pending_max, processes = 0.0, 0, itertools.count()
    while sizes.left or pending:
        while sizes.left and len(pending) < workers.count_pending():
            first, size, needs_lockstep = sizes.take(workers)
            is_abandoned = needs_lockstep and cost(4) > cost(1)
            ready, worker = heapq.heappop(free)
            end = max(ready, now) + start_s + (0 if is_abandoned else cost(size))
            heapq.heappush(free, (end, worker))
            process = next(processes) if start_s else worker
            heapq.heappush(pending, (end, now, first, size, is_abandoned, process))
        pending_max = max(pending_max, len(pending))
        now, submitted, first, size, is_abandoned, worker = heapq.heappop(pending)
        if is_abandoned:
            sizes.put_back(first, size)
            continue
        seconds.append(cost(size))
        sizes.note_result(size, cost(size))
        workers.note_result(worker, now - submitted - cost(size))
    return Run(seconds, now, pending_max)


class Sizes(unittest.TestCase):
    def test_tasks_take_seconds_whatever_a_point_costs(self):
        for point_s in 1e-6, 1e-3, 0.05, 0.4:
            run = simulate(round(800 / point_s), lambda n, point_s=point_s: n * point_s + 0.002)
            self.assertLess(max(run.seconds), 1.1 * TASK_S)
            self.assertLess(len(run.seconds), 2.5 * 800 / TASK_S)
            self.assertLess(run.end_s, 1.03 * 100)
            self.assertEqual(run.pending_max, 11)

    def test_a_slow_point_is_a_task_unless_lanes_help(self):
        run = simulate(400, lambda n: 5 * n)
        self.assertLessEqual(sum(seconds > 5 for seconds in run.seconds), 4)

    def test_slow_points_fill_the_lanes(self):
        def narrow(n):
            return 5 * math.ceil(n / 4)

        def wide(n):
            return 5 if n <= 4 else 12 * math.ceil(n / 32)

        for cost in narrow, wide:
            self.assertLess(sum(simulate(32000, cost).seconds), 1.03 * cost(32000))

    def test_a_few_slow_points_fill_the_lanes_from_the_start(self):
        for points in 32, 64, 96:
            run = simulate(points, lambda n: 5 * math.ceil(n / 4))
            self.assertEqual(sum(run.seconds), 5 * points / 4)

    def test_tasks_shrink_when_later_points_leave_lockstep(self):
        sizes, workers = TaskSizes(1000, 1000, has_lanes=True), Workers(2)
        sizes.note_result(sizes.take(workers).size, 20)
        sizes.put_back(*sizes.take(workers)[:2])
        self.assertEqual([sizes.take(workers).size for _ in range(3)], [4, 1, 1])  # one trial

    def test_tasks_of_large_results_fill_the_lanes(self):
        sizes = TaskSizes(1000, 15, has_lanes=True)
        sizes.note_result(12, 0.1)
        self.assertEqual(sizes.take(Workers(2)).size, 12)

    def test_few_points_use_all_workers(self):
        self.assertEqual(simulate(8, lambda n: 100 * n).end_s, 100)

    def test_a_cluster_of_unknown_size_is_filled(self):
        run = simulate(10**6, lambda n: 0.02 * n, cluster=50, reported=0)
        self.assertEqual(run.pending_max, 63)
        self.assertLess(run.end_s, 1.2 * 400)

    def test_a_batch_system_gets_long_tasks(self):
        run = simulate(10**6, lambda n: 0.1 * n, start_s=30)
        self.assertLess(run.end_s, 1.2 * 10**5 / 8)


if __name__ == "__main__":
    unittest.main()
