"""Jobs on a broker from Python, with keys: a real broker and worker on this machine."""

import itertools
import json
import os
import signal
import subprocess
import sys
import textwrap
import threading
import time
import unittest
from collections.abc import Callable
from concurrent.futures import CancelledError, as_completed, wait
from pathlib import Path
from typing import Any
from unittest import mock

import hillsweep as hs
import numpy as np
from local_pool import LocalPool, free_port
from repository import ROOT

DRIVEN = ROOT / "client/examples/two_stage.json"
NAME = json.loads(DRIVEN.read_text())["name"]
ENDLESS: dict[str, Any] = {
    "equations": "z'' = -a*z' - q*sin(z) + cos(t)",
    "start": {"z": 1, "z'": 0},
    "t": 20000,
    "q": np.linspace(0, 4, 2000),
    "a": np.linspace(0.1, 1, 2000),
    "output": {"F": "z(20000)"},
}


def read_notebook(path: Path) -> str:
    """The code cells, as one script."""
    cells = json.loads(path.read_text())["cells"]
    return "\n".join("".join(cell["source"]) for cell in cells if cell["cell_type"] == "code")


class Core:
    """A broker that is away when it is asked for a job again, for as long as the test says."""

    def __init__(self, away: int) -> None:
        self.away = away
        self.asked = 0

    def submit(self, *_: object) -> str:
        return self.ask()

    def disconnect(self) -> None:
        pass

    def ask(self, *_: object) -> str:
        self.asked += 1
        if 1 < self.asked <= 1 + self.away:
            raise ConnectionError
        done = self.asked > 1
        return json.dumps({"id": 1, "uid": "1f", "state": "done" if done else "running"})


class Away(unittest.TestCase):
    def test_a_job_is_waited_for(self) -> None:
        """Each call takes an hour of the clock that the package sees."""
        chart = mock.Mock(error={}, status=1, points={})
        found = [ConnectionError, ConnectionError, chart]
        hours = mock.Mock(monotonic=mock.Mock(side_effect=itertools.count(0, 3600)))
        with (
            mock.patch("hillsweep._remote.broker.time", hours),
            mock.patch("hillsweep._remote.broker._POLL_S", 0),
            mock.patch.object(hs.Broker, "_read_chart", side_effect=found),
            mock.patch.object(hs.Job, "_check_integrity"),
            mock.patch.object(hs.Broker, "_read_revisions", return_value=f"{hs._core.revision}"),
            self.assertLogs("hillsweep") as log,
            hs.Broker(Core(away=3)) as broker,  # type: ignore[arg-type]
        ):
            self.assertIs(broker.submit(DRIVEN).result(), chart)
        said = ["is unreachable; waiting for it", "is reachable again"] * 2
        self.assertEqual([r.getMessage() for r in log.records], [f"the broker {s}" for s in said])


class Brokers(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = self.enterContext(LocalPool(me="admin", ann="client"))
        self.folder, self.endpoint = self.pool.folder, self.pool.address
        self.broker = self.pool.broker

    def connect(self) -> hs.Broker:
        return self.pool.connect("me")

    def test_a_job_is_not_replaced_by_another_of_its_number(self) -> None:
        self.pool.start_worker()
        broker = self.connect()
        old = broker.submit(DRIVEN)
        self.assertIsNone(old.exception(60))
        self.broker.kill()
        self.broker.wait()
        (self.folder / "data").rename(self.folder / "lost")
        self.pool.start_broker()
        new = broker.submit(DRIVEN, tolerance=1e-6)
        self.assertIsNone(new.exception(60))
        self.assertEqual(new.id, old.id)
        for read in old.result, old.partial:
            self.assertRaisesRegex(LookupError, "another job now has that number", read)

    def test_a_plan_is_refused(self) -> None:
        with self.assertRaisesRegex(TypeError, "a Plan cannot be submitted"):
            self.connect().submit(hs.plan(DRIVEN))

    def test_results_are_those_of_this_machine(self) -> None:
        self.pool.start_worker()
        broker = self.connect()
        jobs = {broker.submit(DRIVEN, tolerance=t): t for t in (1e-6, 1e-9)}
        for job in as_completed(jobs, timeout=60):
            chart, wanted = job.result(), hs.solve(DRIVEN, tolerance=jobs[job])  # type: ignore[index]
            self.assertEqual(chart["F"].tobytes(), wanted["F"].tobytes())
            self.assertEqual(chart.error["F"].tobytes(), wanted.error["F"].tobytes())
            self.assertEqual(chart.status.tobytes(), wanted.status.tobytes())
        env = {
            "HILLSWEEP_BROKER": self.endpoint,
            "HILLSWEEP_KEYS": str(self.folder / "keys/me.key"),
            "MPLBACKEND": "agg",
        }
        tour = [sys.executable, "-c", read_notebook(DRIVEN.parent / "tour.ipynb")]
        said = subprocess.run(
            tour, env={**os.environ, **env}, check=True, capture_output=True, text=True
        )
        self.assertIn("c = 0.12, k = 2.50", said.stdout)
        self.assertIn("100% of 120,000 points, done", said.stderr)
        last = broker.job(NAME)
        self.assertEqual(last.progress, (480_000, 480_000))
        self.assertEqual(last.result(60)["F"].shape, (800, 600))
        curves = broker.submit(DRIVEN, output="z", q=[1, 2], t=np.linspace(0, 10, 21)).result(60)
        np.testing.assert_array_equal(curves.axes["t"], np.linspace(0, 10, 21))
        self.assertEqual(curves["z"].shape, (2, 600, 21))

    def test_workers_solve_a_traced_function(self) -> None:
        knots, fine = np.linspace(0, 5, 51), np.linspace(0, 5, 2001)

        def fun(y: Any, t: Any, a: Any, q: Any) -> Any:
            drive = np.interp(t, knots, np.cos(2 * knots))
            return [y[1], -(a + q * drive) * np.sin(y[0]) - (0.1 if y[1] > 0 else 0.3) * y[1]]

        def hill(y: Any, t: Any, a: Any, q: Any) -> Any:
            return [y[1], -(a + q * np.interp(t, fine, np.cos(2 * fine))) * y[0]]

        def smoothed(y: Any, t: Any, a: Any, q: Any) -> Any:
            return hill([np.sin(y[0]), y[1]], t, a, q)

        self.pool.start_worker()
        job: dict[str, Any] = {"start": [1, 0], "t": fine[::10], "q": knots[:9], "a": knots}
        job |= {"output": {"series": "y0", "peak": "max(y1)"}, "tolerance": 1e-4}
        for f, changes in (fun, {}), (hill, {"output": "y0"}), (smoothed, {}):
            chart = self.connect().submit(f, **job | changes).result(60)
            wanted = hs.solve(f, **job | changes)
            for name in wanted:
                self.assertEqual(chart[name].tobytes(), wanted[name].tobytes())
                self.assertEqual(chart.error[name].tobytes(), wanted.error[name].tobytes())

    def test_workers_solve_a_sampled_function(self) -> None:
        self.pool.start_worker()
        job: dict[str, Any] = {"equations": "z'' + (3 + q*W(t))*z = 0", "start": {"z": 1, "z'": 0}}
        job |= {"W": lambda t: abs(np.cos(t)), "q": [1, 2], "t": 10}
        chart = self.connect().submit(**job, output="z(10)").result(60)
        wanted = hs.solve(**job, output="z(10)")
        self.assertEqual(chart["F"].tobytes(), wanted["F"].tobytes())
        self.assertEqual(chart.error["F"].tobytes(), wanted.error["F"].tobytes())

    def test_jobs_are_cancelled(self) -> None:
        broker = self.connect()
        job = broker.submit(**ENDLESS)
        self.assertFalse(job.done())
        self.assertTrue(job.cancel())
        self.assertEqual(job.status["state"], "cancelled")
        with self.assertRaises(CancelledError):
            job.result()

    def test_what_has_ended_is_not_cancelled(self) -> None:
        self.pool.start_worker()
        broker = self.connect()
        job = broker.submit(DRIVEN)
        before = dict(job.status)
        job.result(60)
        late = type(job)(broker, before)  # has not heard that it is done
        self.assertFalse(late.cancel())
        self.assertEqual(late.result(60)["F"].shape, (800, 600))

    def test_a_broker_may_be_started_again(self) -> None:
        broker = self.connect()
        job = broker.submit(DRIVEN)
        self.broker.send_signal(signal.SIGKILL)
        self.broker.wait()
        self.broker = self.pool.start_broker()
        self.pool.start_worker()
        self.assertEqual(job.result(60)["F"].shape, (800, 600))

    def wait_until(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + 120
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def run_script(self, script: str) -> str:
        keys = str(self.folder / "keys/me.key")
        env = {**os.environ, "HILLSWEEP_BROKER": self.endpoint, "HILLSWEEP_KEYS": keys}
        command = [sys.executable, "-c", "import hillsweep as hs\n" + textwrap.dedent(script)]
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_close_releases_descriptors_and_threads(self) -> None:
        def count_resources() -> list[int]:
            return [len(os.listdir(f"/proc/self/{kind}")) for kind in ("fd", "task")]

        self.pool.start_worker()
        before = count_resources()
        with self.connect() as broker:
            job = broker.submit(DRIVEN)
            wait([job], 60)
        self.wait_until(lambda: np.all(np.less_equal(count_resources(), before)))
        self.assertEqual(job.result(60)["F"].shape, (800, 600))
        self.wait_until(lambda: np.all(np.less_equal(count_resources(), before)))

    def test_running_out_of_descriptors_is_an_error(self) -> None:
        script = """
            import resource
            for limit in range(40, 50):
                resource.setrlimit(resource.RLIMIT_NOFILE, (limit, 64))
                brokers = []
                try:
                    while True:
                        brokers.append(hs.connect())
                except RuntimeError as e:
                    print(e)
        """
        self.assertEqual(self.run_script(script).count("too many open files"), 10)

    def test_a_callback_of_cancel_may_close_the_connection(self) -> None:
        broker = self.connect()
        job = broker.submit(DRIVEN)
        is_polling = threading.Event()
        refresh = broker._refresh

        def refresh_during_the_callback(pending: hs.Job) -> bool:
            is_polling.set()
            self.wait_until(job.done)
            return refresh(pending)

        job.add_done_callback(lambda _: broker.close())
        with mock.patch.object(broker, "_refresh", refresh_during_the_callback):
            self.assertTrue(is_polling.wait(60))
            canceller = threading.Thread(target=job.cancel, daemon=True)
            canceller.start()
            canceller.join(60)
        self.assertFalse(canceller.is_alive())
        self.assertTrue(job.cancelled())

    def test_a_closed_connection_queues_nothing(self) -> None:
        with self.connect() as broker:
            pass
        with self.assertRaisesRegex(ValueError, "closed"):
            broker.submit(DRIVEN)
        with self.assertRaises(LookupError):
            self.connect().job("last")

    def test_result_times_out_while_the_broker_is_stopped(self) -> None:
        self.pool.start_worker()
        job = self.connect().submit(DRIVEN)
        wait([job], 60)
        self.broker.send_signal(signal.SIGSTOP)
        os.waitpid(self.broker.pid, os.WUNTRACED)
        with self.assertRaises(TimeoutError):
            job.result(0.1)
        self.broker.send_signal(signal.SIGCONT)
        self.assertEqual(job.result(60)["F"].shape, (800, 600))

    def test_failed_points_warn(self) -> None:
        self.pool.start_worker()
        job = {"equations": "z'' = -z*sqrt(a - t)", "start": {"z": 1, "z'": 0}, "t": 10}
        job = self.connect().submit(job, a=[15, 5], output="z(10)")
        with self.assertWarnsRegex(hs.PointsWarning, "1 of 2 points failed: ."):
            job.result(60)

    def test_a_forked_child_reconnects(self) -> None:
        script = f"""
            import os
            broker = hs.connect()
            job = broker.submit({str(DRIVEN)!r})
            job.add_done_callback(lambda job: print("callback", flush=True))
            if os.fork() == 0:
                state = broker.job(1).status["state"]
                print(job.exception(), state, flush=True)
                broker.close()
                os._exit(0)
            print(os.wait()[1], job.cancel())
        """
        said = (
            "a forked process cannot wait for a job object of its parent; get a new object "
            "with broker.job(1) queued"
        )
        self.assertEqual(self.run_script(script).splitlines(), [said, "callback", "0 True"])

    def test_running_follows_the_state(self) -> None:
        job = self.connect().submit(**ENDLESS)
        self.assertFalse(job.running())
        self.pool.start_worker()
        self.wait_until(lambda: job.status["state"] == "running")
        self.assertTrue(job.running())
        self.assertTrue(job.cancel())
        self.assertFalse(job.running())

    def test_partial_results(self) -> None:
        slow = {**ENDLESS, "t": 200, "output": {"F": "z(200)"}, "q": np.linspace(0, 0.1, 2000)}
        job = self.connect().submit(**slow, tiles=[2000, 8])
        self.assertFalse(job.running())
        self.assertTrue(np.isnan(job.partial()["F"]).all())
        self.pool.start_worker()
        self.wait_until(lambda: job.running() and job.partial().status.any())
        self.assertTrue(job.cancel())
        self.assertFalse(job.running())
        chart = job.partial()
        np.testing.assert_array_equal(np.isnan(chart["F"]), chart.status == 0)
        np.testing.assert_array_equal(np.isnan(chart.error["F"]), chart.status == 0)
        i, j = np.argwhere(chart.status)[0]
        point = hs.solve(**{**slow, "q": chart.axes["q"][i], "a": chart.axes["a"][j]})
        self.assertLessEqual(abs(chart["F"][i, j] - point["F"]), 2 * chart.error["F"][i, j])

    def test_priorities(self) -> None:
        broker = self.connect()
        job = broker.submit(DRIVEN, priority=7)
        self.assertEqual(job.priority, 7)
        job.set_priority(-3)
        self.assertEqual((job.priority, broker.job(job.id).priority), (-3, -3))
        for wrong in 1001, "high":
            with self.assertRaisesRegex(hs.JobError, "priority: "):
                broker.submit(DRIVEN, priority=wrong)
        parameter = broker.submit(
            "z' = -priority*z", start={"z": 1}, priority=2, t=1, output="z(1)"
        )
        self.assertEqual((parameter.id, parameter.priority), (2, 0))

    def test_a_prefix_does_not_change_the_job_of_another_user(self) -> None:
        with hs.connect(self.endpoint, keys=self.folder / "keys/ann.key") as ann:
            ann.submit(DRIVEN)
            ann.job(NAME[:4]).set_priority(2)
        broker = self.connect()
        job = broker.job(NAME[:4])
        self.assertEqual(job.owner, "ann")
        with self.assertRaisesRegex(LookupError, "another user's job"):
            job.cancel()
        with self.assertRaisesRegex(LookupError, "another user's job"):
            job.set_priority(5)
        self.assertEqual((broker.job(1).status["state"], broker.job(1).priority), ("queued", 2))
        self.assertTrue(broker.job(NAME).cancel())

    def test_refusals(self) -> None:
        broker = self.connect()
        with self.assertRaisesRegex(hs.JobError, "unknown keyword"):
            broker.submit(DRIVEN, rtol=1)
        with self.assertRaisesRegex(LookupError, "no job"):
            broker.job(17)
        open_job = broker.submit(DRIVEN)
        broker.close()
        with self.assertRaisesRegex(ConnectionError, "closed"):
            open_job.result(10)
        (self.folder / "keys/other.key").write_text("nothing")
        with self.assertRaises((PermissionError, RuntimeError)):
            hs.connect(self.endpoint, keys=self.folder / "keys/other.key")
        nobody = hs.connect(f"tcp://127.0.0.1:{free_port()}", keys=self.folder / "keys/me.key")
        message = "(?s)no broker answers.*the broker argument.*without one$"
        with self.assertRaisesRegex(ConnectionError, message):
            nobody.submit(DRIVEN)


if __name__ == "__main__":
    unittest.main()
