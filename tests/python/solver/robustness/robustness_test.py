"""No job may abort the process, ignore a signal, or raise anything but JobError.

Each job of random_jobs.py and random_systems.py is solved as a grid, as a point and as a curve, in
a child process with a memory cap. A call that outlasts a small budget is interrupted by a signal,
as by Ctrl-C, and a child that does not answer is killed. Both timers count processor time, so the
machine's load does not matter.

RANDOM_JOBS=20000 tries more jobs; RANDOM_FIRST=17 begins at another seed.
"""

import collections
import json
import os
import resource
import signal
import time
import traceback
import unittest
import warnings

import hillsweep as hs
import numpy as np
import random_jobs
import random_systems
import scipy.integrate  # noqa: F401  (a signal must not interrupt its import)

MEMORY_BYTES = 2 << 30  # in addition to what the interpreter has mapped
RESPONSE_S = float(os.environ.get("RANDOM_RESPONSE", 1))  # of processor time, to answer a signal
BLOCKED_S = 300  # of wall time, for a call that hangs without using the processor
FAULTS = ("abort", "hang", "foreign exception")


class Interrupt(BaseException):
    pass


def raise_interrupt(number, frame):
    raise Interrupt


def generate(seed):
    return (random_systems if seed % 5 < 3 else random_jobs).generate(seed)


def make_calls(seed):
    """The calls to try for a job, by name. Those after "plan" are made only if it succeeds."""
    draft, plans = generate(seed), []
    job, keywords = (draft.function.traced, draft.job) if draft.function else (draft.job, {})

    def solve():
        chart = hs.solve(job, threads=draft.choice([1, 1, 1, 2]), **keywords)
        assert np.isin(chart.status, [1, 2, 3, 4]).all()
        assert not any((error < 0).any() for error in chart.error.values())

    def draw_point():
        return {name: draft.number(0.1, 4) for name in plans[0].parameters}

    def draw_times():
        return draft.choice([None, np.linspace(draft.first, draft.last, 5), [draft.number()]])

    yield "grid", solve
    if draft.chance(0.05):
        yield "boundaries", lambda: hs.boundaries(job, **keywords)
    if draft.function:
        yield "odeint", lambda: draft.function.solve_like_scipy(hs, draft)
    yield "plan", lambda: plans.append(hs.plan(job, **keywords))
    if plans:
        point, options = draw_point(), {"t": draw_times()}
        if point and draft.chance(0.15):
            options["wrt"] = [draft.choice(list(point))]
        yield f"point {point}", lambda: plans[0](**point)
        yield f"curve {point}, {options}", lambda: plans[0].curve(**options, **point)


def try_call(call, budget_s):
    """The outcome, its details, and for the report the time by which it outlasted its budget."""
    start, details = time.process_time(), ""
    # SIGVTALRM and SIGALRM have no handlers: they kill a process that hangs.
    signal.setitimer(signal.ITIMER_VIRTUAL, budget_s + RESPONSE_S)
    signal.alarm(BLOCKED_S)
    try:
        try:
            signal.setitimer(signal.ITIMER_PROF, budget_s)
            call()
        finally:
            signal.setitimer(signal.ITIMER_PROF, 0)
        outcome = "solved"
    except Interrupt:
        outcome = "interrupted"
    except hs.JobError:
        outcome = "refused"
    except Exception as e:
        outcome, details = "foreign exception", traceback.format_exc(-2)
        if traceback.extract_tb(e.__traceback__)[-1].filename == random_systems.FUNCTION_FILE:
            outcome = "refused"  # the user's function has raised it, as it would with SciPy
    signal.setitimer(signal.ITIMER_VIRTUAL, 0)
    return outcome, details, time.process_time() - start - budget_s


def work(seeds, calls_of, pipe):
    """In the child: announce each call before it is made, and report its outcome afterwards."""
    with open("/proc/self/statm") as statm:
        mapped = int(statm.read().split()[0]) * resource.getpagesize()
    resource.setrlimit(resource.RLIMIT_AS, (mapped + MEMORY_BYTES,) * 2)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    signal.signal(signal.SIGPROF, raise_interrupt)
    warnings.simplefilter("ignore")
    for seed in seeds:
        # Various budgets make the signal arrive in various phases of the work.
        budget_s = 0.5 if seed % 256 == 63 else 0.005 * 2 ** (seed % 4)
        for name, call in calls_of(seed):
            print(json.dumps([seed, name]), file=pipe, flush=True)
            print(json.dumps(try_call(call, budget_s)), file=pipe, flush=True)


def run(seeds, calls_of):
    """Yield (seed, call, outcome, details, delay) for every call; a dead child is replaced."""
    while seeds:
        reading, writing = os.pipe()
        child = os.fork()
        if child == 0:
            try:
                work(seeds, calls_of, os.fdopen(writing, "w"))
                os._exit(0)
            finally:
                traceback.print_exc()
                os._exit(1)
        os.close(writing)
        call = None
        with os.fdopen(reading) as pipe:
            for line in pipe:
                call = json.loads(line)
                if outcome := pipe.readline():
                    yield *call, *json.loads(outcome)
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        if code == 0:
            return
        is_hang = -code in (signal.SIGVTALRM, signal.SIGALRM)
        yield *call, "hang" if is_hang else "abort", f"exit code {code}", 0
        seeds = range(call[0] + 1, seeds.stop)


class Robustness(unittest.TestCase):
    def test_random_jobs(self):
        first, count = (
            int(os.environ.get("RANDOM_FIRST", 0)),
            int(os.environ.get("RANDOM_JOBS", 200)),
        )
        counts, slowest = collections.Counter(), (0, first)
        calls = run(range(first, first + count), make_calls)
        for seed, call, outcome, details, delay_s in calls:
            counts[call.split()[0], outcome] += 1
            slowest = max(slowest, (delay_s, seed))
            if outcome in FAULTS:
                draft = generate(seed)
                job = f"{draft.function or ''} {draft.job}"
                print(f"seed {seed}: {outcome} in {call}: {details}\n  {job}", flush=True)
        for (call, outcome), number in sorted(counts.items()):
            print(f"{call:12}{outcome:18}{number:6}")
        print("slowest response to a signal: {:.2f} s, seed {}".format(*slowest))
        self.assertEqual([key for key in counts if key[1] in FAULTS], [])
        if count >= 100:
            self.assertGreater(counts["grid", "solved"], count / 5, "too few jobs reach the solver")

    def test_faults_are_detected(self):
        def ignore_signals():
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGPROF])
            signal.setitimer(signal.ITIMER_VIRTUAL, 0.05)  # shortens the wait
            spin()

        def spin():
            while True:
                pass

        calls = [os.abort, ignore_signals, lambda: bytes(2 * MEMORY_BYTES), spin, lambda: None]
        results = run(range(len(calls)), lambda seed: [("call", calls[seed])])
        self.assertEqual([result[2] for result in results], [*FAULTS, "interrupted", "solved"])


if __name__ == "__main__":
    unittest.main()
