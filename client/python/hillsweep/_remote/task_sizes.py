"""How much work each task of an executor gets, and how many tasks are pending.

Work is counted in units that can be solved independently: points, lines of `carry`, or tiles. A
job's estimated cost may be wrong by orders of magnitude, so the first tasks are as short as
possible, and later ones follow the measured costs. Nothing here reads a clock.

A task should take TASK_S. It takes longer if the points are slow, because it has at least one whole
unit, or a whole group of the points that an integrator advances together. Each worker has one task
running, and only a few more are waiting.

Explicit steps advance four points in lockstep, in the time of one. Whether a job needs implicit
steps shows only while it is solved. So tasks begin with four points, and a worker abandons such a
task as soon as they leave lockstep. From then on, tasks may have a single point.
"""

import math
from collections import Counter
from collections.abc import Hashable
from typing import NamedTuple

TASK_S = 2.0  # the processor time of a task, and so of the work that a lost worker wastes
_LAST_TASK_S = 0.25  # tasks shrink to this at the end, so that the workers finish together
_GROWTH_MAX = 32  # over the largest task that has ended, whose points may have been cheap ones
_MEMORY = 0.75  # the weight of earlier tasks in a mean cost
_LANES = (4, 32)  # the numbers of points that the integrators advance together
_LANES_GAIN = 0.7  # longer tasks must reduce the cost of a point by this factor
_TRIAL_INTERVAL = 100  # tasks, after which a longer task is tried again
_STARTS_PER_TASK = 10  # where each task starts a process, its length in units of that delay


class _Cost:
    """A moving average of the seconds per unit."""

    def __init__(self) -> None:
        self._seconds = self._units = 0.0

    def add(self, seconds: float, units: int) -> None:
        self._seconds = _MEMORY * self._seconds + seconds
        self._units = _MEMORY * self._units + units

    def get(self) -> float:
        """The mean, or infinity before the first measurement."""
        return max(self._seconds / self._units, 1e-9) if self._units else math.inf


class Workers:
    """The workers of an executor, as far as they are known."""

    def __init__(self, guess: int) -> None:
        self.reported = 0  # by the executor or the user; 0 if neither knows
        self._guess = guess
        self._tasks: Counter[Hashable] = Counter()  # that each worker has returned
        self._returning = 0  # workers with more than one
        self._delay_s = math.inf

    def note_result(self, worker: Hashable, delay_s: float) -> None:
        """`delay_s` is the time for which the task was pending but not being solved."""
        self._tasks[worker] += 1
        self._returning += self._tasks[worker] == 2
        self._delay_s = min(self._delay_s, delay_s)

    def count(self) -> int:
        """The reported number; otherwise a guess, which grows as further workers return tasks."""
        return self.reported or max(self._guess, self._returning)

    def count_pending(self) -> int:
        """A few tasks wait, so that no worker idles while its result travels."""
        return self.count() + self.count() // 4 + 1

    def choose_seconds(self) -> float:
        """The length of a task. A batch system, which starts a process for each, gets long ones."""
        if self._returning == 0 and len(self._tasks) > self.count():
            return max(TASK_S, _STARTS_PER_TASK * self._delay_s)
        return TASK_S


class Batch(NamedTuple):
    """The consecutive units of a task."""

    first: int
    size: int
    needs_lockstep: bool  # the task would otherwise be too long


class TaskSizes:
    """Divides so many units into tasks of at most `units_max`."""

    def __init__(self, units: int, units_max: int, *, has_lanes: bool) -> None:
        self.left = self._units = units
        self._lanes = _LANES if has_lanes else ()
        self._lockstep_lanes = _LANES[0] if has_lanes else 1  # 1 once a task has been abandoned
        self._open = [range(units)]  # the units that no task has
        self._units_max = units_max - units_max % self._count_lanes(units_max)
        self._largest = 0
        self._cost = _Cost()
        self._cost_in_lanes = {lanes: _Cost() for lanes in (1, *self._lanes)}
        self._tried: set[int] = set()
        self._tasks = 0

    def note_result(self, units: int, seconds: float) -> None:
        self._largest = max(self._largest, units)
        self._cost.add(seconds, units)
        self._cost_in_lanes[self._count_lanes(units)].add(seconds, units)

    def take(self, workers: Workers) -> Batch:
        """Return the units of the next task, and subtract them from `left`."""
        size, wanted = self._lockstep_lanes, 1.0
        if self._largest > 0:
            cost = self._cost.get()
            share = max(self.left / workers.count(), _LAST_TASK_S / cost)
            wanted = min(workers.choose_seconds() / cost, share, _GROWTH_MAX * self._largest)
            size = max(int(wanted), self._choose_lanes())
            size -= size % self._count_lanes(size)
        units = self._open.pop()
        size = min(size, math.ceil(self._units / workers.count()), self._units_max, len(units))
        if size < len(units):
            self._open.append(units[size:])
        self.left -= size
        return Batch(units.start, size, self._lockstep_lanes > 1 and size > max(wanted, 1))

    def put_back(self, first: int, size: int) -> None:
        """Take back a task that was abandoned because its points did not advance in lockstep."""
        self._lockstep_lanes = 1
        self._open.append(range(first, first + size))
        self.left += size

    def _count_lanes(self, units: int) -> int:
        """The widest lanes that so many units fill."""
        return max((lanes for lanes in self._lanes if lanes <= units), default=1)

    def _choose_lanes(self) -> int:
        """The least size of a task, however long it takes.

        Most methods solve several points in little more time than one, but implicit steps and noisy
        paths do not. So one task tries the next size, and the others follow if that was cheaper.
        """
        self._tasks += 1
        if self._tasks % _TRIAL_INTERVAL == 0:
            self._tried.clear()
        best = self._lockstep_lanes
        for lanes in [wider for wider in self._lanes if wider > best]:
            bound = _LANES_GAIN * self._cost_in_lanes[best].get()
            if self._cost_in_lanes[lanes].get() < bound < math.inf:
                best = lanes
            elif lanes not in self._tried:
                self._tried.add(lanes)
                return lanes
            else:
                break
        return best
