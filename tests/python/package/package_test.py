"""The Python package: its examples, what the command line says of the same jobs, and bad input."""

import contextlib
import doctest
import io
import json
import os
import pickle
import re
import signal
import subprocess
import sys
import tempfile
import threading
import unittest
import unittest.mock
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any

import hillsweep as hs
import numpy as np
from hillsweep import _boundaries, _chart, _plan, _solve
from hillsweep._ivp import arguments, interface
from repository import ROOT

BIN = Path(os.environ.get("HILLSWEEP_BIN", ROOT / "build/release/bin"))
DRIVEN = ROOT / "client/examples/two_stage.json"
START = {"z": 1, "z'": 0}
MATHIEU: dict[str, Any] = {"equations": "z'' + (a + q*W(t))*z = 0", "W": "cos(2*t)", "t": 10}
MATHIEU |= {"start": START, "output": {"F": "1 + z(10)"}}
SLOW: dict[str, Any] = {  # some seconds
    "equations": "z'' + a*z' + q*sin(z) = cos(t)",
    "start": START,
    "t": 2000,
    "q": np.linspace(0, 4, 200),
    "a": np.linspace(0.1, 1, 200),
    "output": {"F": "z(2000)"},
}


def page_examples() -> list[str]:
    page = (ROOT / "client/docs/python.md").read_text()
    return re.findall(r"^```python\n(.*?)^```", page, re.S | re.M)


def load_tests(
    loader: unittest.TestLoader, tests: unittest.TestSuite, pattern: str | None
) -> unittest.TestSuite:
    for module in (hs, _boundaries, _chart, _plan, _solve, arguments, interface):
        tests.addTests(doctest.DocTestSuite(module, extraglobs={"__name__": "__main__"}))
    return tests


class Command(unittest.TestCase):
    """The same as `hillsweep run`."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def client(self, *args: str | Path) -> subprocess.CompletedProcess[str]:
        command = [BIN / "hillsweep", *args]
        env = {**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "HOME": str(self.folder)}
        return subprocess.run(
            command, capture_output=True, text=True, cwd=self.folder, env=env, timeout=100
        )

    def compare(self, chart: hs.Chart, other: hs.Chart) -> None:
        self.assertEqual(list(chart), list(other))
        self.assertEqual(chart.axes.keys(), other.axes.keys())
        for name in chart.axes:
            self.assertEqual(chart.axes[name].tobytes(), other.axes[name].tobytes())
        for name in chart:
            self.assertEqual(chart[name].tobytes(), other[name].tobytes())
            self.assertEqual(chart.error[name].tobytes(), other.error[name].tobytes())
        self.assertEqual(chart.status.tobytes(), other.status.tobytes())

    def test_bytes_are_those_of_run(self) -> None:
        names = "trap", "pendulum", "measured"
        for job in DRIVEN, *(DRIVEN.parent / f"oscillators/{x}.json" for x in names):
            with self.subTest(job.stem):
                run = self.client("run", job, "--full", "-o", job.stem)
                self.assertEqual(run.returncode, 0, run.stderr)
                self.compare(hs.solve(job), hs.load(self.folder / job.stem))

    def test_files_are_read_and_written(self) -> None:
        chart = hs.solve(DRIVEN)
        chart.save(self.folder / "saved")
        self.compare(hs.load(self.folder / "saved"), chart)
        made = self.client("results", "saved", "-o", "saved.nc")
        self.assertEqual(made.returncode, 0, made.stderr)
        self.compare(hs.load(self.folder / "saved.nc"), chart)
        chart.save(self.folder / "own.nc")
        self.compare(hs.load(self.folder / "own.nc"), chart)
        with self.assertRaises(FileNotFoundError):
            hs.load("not here")

    def test_a_chart_is_saved_again(self) -> None:
        chart, other = hs.solve(DRIVEN), hs.solve(DRIVEN, tolerance=1e-4)
        chart.save(self.folder / "saved")
        loaded = hs.load(self.folder / "saved")
        other.save(self.folder / "saved")
        self.compare(hs.load(self.folder / "saved"), other)
        self.compare(loaded, chart)
        self.assertEqual(self.client("run", DRIVEN, "-o", "run").returncode, 0)
        with self.assertRaises(FileExistsError):
            other.save(self.folder / "run")

    def test_times_may_depend_on_axes(self) -> None:
        output = {"z": "z", "time": "z'(0)"}  # which is what a NetCDF file calls such times
        free = hs.solve(
            "z'' = -(Om^2 + 0*k)*z", start=START, t="10/Om", k=[1, 2], Om=[1, 2, 4], output=output
        )
        times = np.reshape([0, 10, 0, 5, 0, 2.5], (1, 3, 2))
        want = np.cos(free.axes["Om"][:, None] * times) * np.ones((2, 1, 1))
        np.testing.assert_allclose(free["z"], want, atol=1e-8)
        self.assertEqual(free.to_xarray()["time_"].dims, ("Om", "t"))
        self.assertEqual(free.plot(k=1, kind="map").get_ylabel(), "k of t[k]")
        self.assertEqual(free.plot(kind="map").get_title(), "t[1]")
        self.assertEqual(free.plot(Om=2, t=1).get_title(), "Om = 2, t = 5")
        self.assertEqual(free.plot(Om=2, k=1).lines[0].get_xdata()[1], 5)
        free.save(self.folder / "free")
        free.save(self.folder / "own.nc")
        made = self.client("results", "free", "-o", "free.nc")
        self.assertEqual(made.returncode, 0, made.stderr)
        for name in "free", "free.nc", "own.nc":
            read = hs.load(self.folder / name)
            self.compare(read, free)
            np.testing.assert_array_equal(read.times, times)
        lines = self.client("results", "free").stdout.splitlines()
        self.assertEqual(lines[3].split()[:3], ["1", "2", "5"])

    def test_refusals_say_what_the_command_says(self) -> None:
        job = json.loads(DRIVEN.read_text())
        wrong: list[dict[str, Any]] = [
            {"rtol": 1e-9},
            {"output": {"F": "1 + z(t[157]"}},
            {"output": {"F": "z(t[2])"}},
            {"grid": {"q": {"from": 0, "to": 4, "count": 10**9}, "a": [1]}},
            {"tolerance": -1},
            {"let": {"w": "Y"}},
            {"start": {"y": 1, "y'": 0, "z": 1}},
        ]
        for change in wrong:
            with self.subTest(change):
                (self.folder / "job.json").write_text(json.dumps({**job, **change}))
                said = self.client("check", "job.json").stderr
                with self.assertRaises(hs.JobError) as caught:
                    hs.solve(self.folder / "job.json")
                e = caught.exception
                where = f"job.json:{e.line}:{e.column}: {e.path}: " if e.path else "job.json: "
                self.assertIn(f"{where}{e.text}\n", said)
                self.assertIn(e.hint, said)
                with self.assertRaises(hs.JobError) as again:
                    hs.solve({**job, **change})
                self.assertEqual(again.exception.text, e.text)


class Keywords(unittest.TestCase):
    def test_numpy_is_understood(self) -> None:
        q, a = np.linspace(0, 4, 30), np.geomspace(0.1, 7, 20)
        chart = hs.solve(q=q, a=a, **MATHIEU)
        self.assertEqual(chart["F"].shape, (30, 20))
        np.testing.assert_array_equal(chart.axes["a"], a)
        np.testing.assert_array_equal(hs.solve(chart.job)["F"], chart["F"])
        line = hs.solve(q=q[3], a=a, **MATHIEU)
        self.assertEqual(list(line.axes), ["a"])
        np.testing.assert_allclose(line["F"], chart["F"][3], atol=1e-8)

    def test_messages_speak_of_the_call(self) -> None:
        job: dict[str, Any] = {**MATHIEU, "q": [0, 1], "a": 1}
        without_a = {**MATHIEU, "q": 1}
        swing = hs.plan("z'' = -c*z' - k*z", start=START, t=5, output="z(5)")
        chart = hs.solve(**job)
        cases: list[tuple[Callable[[], object], type[Exception], str]] = [
            (lambda: hs.solve(**without_a), hs.JobError, "if a is a parameter, pass it as a="),
            (
                lambda: hs.solve(**{**job, "W": "cos(om*t)"}),
                hs.JobError,
                "pass it as om=",
            ),
            (lambda: hs.solve(**job, b=3), hs.JobError, "b: unknown"),
            (lambda: hs.solve(**without_a, A=3), ValueError, "did you mean a?"),
            (lambda: hs.solve(**{**job, "a": [1, np.nan]}), ValueError, "a[1] is nan"),
            (lambda: hs.solve(**{**job, "a": np.sin}), TypeError, "not allowed here"),
            (lambda: swing(c=1), TypeError, "parameter k"),
            (lambda: swing(c=1, K=1), TypeError, "parameter K"),
            (lambda: swing.curve(c=1, k=np.ones(2)), ValueError, "single"),  # type: ignore[arg-type]
            (lambda: chart["G"], KeyError, "'G'; available: F"),
            (lambda: chart["q"], KeyError, "axes['q']"),
            (lambda: chart.save("F.csv"), ValueError, "to_csv"),
            (lambda: chart.plot(q=1), ValueError, "nothing to plot against"),
            (lambda: chart.save("F.png"), ValueError, "savefig"),
            (lambda: hs.load(DRIVEN), ValueError, "solve takes a job"),
        ]
        for call, kind, words in cases:
            with self.subTest(words), self.assertRaises(kind) as caught:
                call()
            self.assertIn(words, caught.exception.args[0])

    def test_drives_are_read_as_loadtxt_has_them(self) -> None:
        t = np.linspace(0, 10, 400)
        rows = np.column_stack([t, np.cos(2 * t)])
        job = MATHIEU | {"q": [0, 1], "a": 1}
        of_rows, of_pair = (hs.solve(**job | {"W": x}) for x in (rows, (t, np.cos(2 * t))))
        np.testing.assert_array_equal(of_rows["F"], of_pair["F"])

    def test_axes_have_any_names(self) -> None:
        om, q, k = np.array([1.9, 2, 2.2]), np.linspace(0, 2, 5), np.linspace(1, 2, 4)
        job: dict[str, Any] = {
            "equations": "z'' = -(k^2 + q*cos(om*t))*z",
            "start": START,
            "t": 20,
            "output": {"F": "k*z(20)"},
        }
        chart = hs.solve(om=om, q=q, k=k, **job)
        self.assertEqual(chart["F"].shape, (3, 5, 4))
        self.assertEqual(chart.to_xarray()["F"].dims, ("om", "q", "k"))
        for i, x in enumerate(om):
            alone = hs.solve(om=x, q=q, k=k, **job)
            np.testing.assert_allclose(chart["F"][i], alone["F"], atol=1e-7)
        points = hs.plan(**job)(om=om[:, None, None], q=q[:, None], k=k)
        np.testing.assert_allclose(points["F"], chart["F"], atol=1e-7)
        ax = chart.plot(om=2.05, kind="map")
        self.assertEqual((ax.get_xlabel(), ax.get_ylabel(), ax.get_title()), ("q", "k", "om = 2"))

    def test_errors_of_curves_are_seen(self) -> None:
        x, error = np.arange(4.0), np.array([1e-9, 0.5, np.inf, np.nan], np.float32)
        values = np.array([0, 1, 2, np.nan])
        status = np.ones(4, np.uint8)
        ax = hs.Chart({"F": values}, {"F": error}, status, {"a": x}, {}).plot()
        crosses, bars = ax.collections
        np.testing.assert_array_equal(crosses.get_offsets(), [[2, 2]])
        np.testing.assert_array_equal(bars.get_segments(), [[[1, 0.5], [1, 1.5]]])
        self.assertLess(ax.get_ylim()[1], 3)
        ax = hs.Chart({"F": x}, {"F": np.zeros(4, np.float32)}, status, {"a": x}, {}).plot()
        self.assertEqual(len(ax.collections), 0)

    def test_pictures_have_means_of_neighbours(self) -> None:
        x, values = np.arange(5000.0), np.arange(15000.0).reshape(5000, 3)
        axes = {"a": x, "b": np.array([3.0, 1, 2])}
        chart = hs.Chart({"F": values}, {}, np.ones(values.shape, np.uint8), axes, {})
        shown = np.reshape(chart.plot(kind="map").collections[0].get_array(), (3, 2000))
        np.testing.assert_array_equal(shown[:, 0], values[:3].mean(axis=0)[[1, 2, 0]])

    def test_series_have_their_times(self) -> None:
        job = MATHIEU | {"t": np.linspace(0, 10, 5), "output": {"z": "z", "end": "z(10)"}}
        chart = hs.solve(q=[0, 1, 2], a=[1, 3], **job)
        self.assertEqual((chart["z"].shape, chart["end"].shape), ((3, 2, 5), (3, 2)))
        self.assertEqual(chart.error["z"].shape, (3, 2, 5))
        self.assertEqual(chart.axes["t"].tolist(), [0, 2.5, 5, 7.5, 10])
        np.testing.assert_array_equal(chart["z"][..., -1], chart["end"])
        data = chart.to_xarray()
        self.assertEqual(float(data["z"].sel(q=1, a=3, t=10)), chart["end"][1, 1])
        with tempfile.TemporaryDirectory() as folder:
            for name in "saved", "saved.nc":
                chart.save(f"{folder}/{name}")
                read = hs.load(f"{folder}/{name}")
                np.testing.assert_array_equal(read["z"], chart["z"])
                np.testing.assert_array_equal(read.axes["t"], chart.axes["t"])
        plan = hs.plan(**job)
        self.assertEqual(plan(q=1, a=3)["z"].shape, (5,))
        several = plan(q=[[0], [1], [2]], a=[1, 3])
        np.testing.assert_allclose(several["z"], chart["z"], atol=1e-8)

    def test_drives_are_text_arrays_or_functions(self) -> None:
        t = np.linspace(0, 10, 2001)
        wanted = hs.solve(q=[1, 2], a=[0.5, 3], **MATHIEU)["F"]
        for w in ((t, np.cos(2 * t)), lambda t: np.cos(2 * t), lambda t: float(np.cos(2 * t))):
            got = hs.solve(q=[1, 2], a=[0.5, 3], **{**MATHIEU, "W": w})["F"]
            np.testing.assert_allclose(got, wanted, atol=1e-6)
        with self.assertRaisesRegex(ValueError, "a pair .times, values"):
            hs.solve(q=1, a=[1, 2], **{**MATHIEU, "W": np.cos(2 * t)})

    def test_names_are_ones_own(self) -> None:
        swing: dict[str, Any] = {"start": START, "t": 20, "output": {"x": "z(20)"}}
        chart = hs.solve("z'' = -c*z' - k*z/m", k=[1, 2, 4], c=[0.1, 0.2], m=2, **swing)
        self.assertEqual(list(chart.axes), ["k", "c"])
        plan = hs.plan("z'' = -c*z' - k*z", **swing)
        self.assertEqual(set(plan.parameters), {"c", "k"})
        got = plan(k=np.array([[0.5], [1], [2]]), c=np.array([0.1, 0.2]))
        np.testing.assert_allclose(got["x"], chart["x"], atol=1e-7)

    def test_bad_arrays_are_refused(self) -> None:
        plan = hs.plan(**MATHIEU)
        for wrong in (np.zeros((2, 2)), [], [1, np.nan], [1, np.inf], ["x"]):
            with self.subTest(wrong), self.assertRaises(ValueError):
                hs.solve(q=wrong, a=[1, 2], **MATHIEU)
        with self.assertRaisesRegex(ValueError, "a of point 1"):
            plan(q=[1, 2], a=[1, np.nan])
        with self.assertRaisesRegex(ValueError, "broadcast"):
            plan(q=[1, 2], a=[1, 2, 3])
        with self.assertRaisesRegex(TypeError, "parameter b\n.*: a, q"):
            plan(q=1, b=2)
        with self.assertRaisesRegex(ValueError, "initial time"):
            plan.curve(q=1, a=2, t=[1, 3, -2])
        with self.assertRaises(hs.JobError):
            hs.solve(q=np.linspace(0, 1, 10**6), a=np.linspace(0, 1, 10**6), **MATHIEU)


class Plans(unittest.TestCase):
    def test_calls_broadcast(self) -> None:
        plan = hs.plan(DRIVEN)
        q, a = np.random.default_rng(1).uniform([[0], [-2]], [[4], [7]], (2, 5000))
        many = plan(q=q, a=a)
        one = plan(q=float(q[7]), a=float(a[7]))
        self.assertEqual(one["F"], many["F"][7])
        self.assertEqual(one.error["F"], many.error["F"][7])
        np.testing.assert_array_equal(plan(q=q, a=a, threads=1)["F"], many["F"])
        self.assertEqual(plan(q=q[:, None], a=a[:3])["F"].shape, (5000, 3))

    def test_every_processor_gives_the_same_bits(self) -> None:
        """Points of many q are solved by loops of their own, compiled for each instruction set."""
        program = (
            "import hillsweep as hs, numpy as np, sys;"
            "q, a = np.random.default_rng(3).uniform([[0], [-2]], [[4], [7]], (2, 999));"
            f"got = hs.plan({str(DRIVEN)!r})(q=q, a=a);"
            "sys.stdout.buffer.write(got['F'].tobytes() + got.error['F'].tobytes())"
        )
        got = {
            subprocess.run(
                [sys.executable, "-c", program],
                env={**os.environ, "HILLSWEEP_ISA": isa},
                capture_output=True,
                check=True,
            ).stdout
            for isa in ("portable", "avx2", "avx512")  # the best there is where one is missing
        }
        self.assertEqual([len(bits) for bits in got], [999 * 12])

    def test_outputs_may_be_left_out(self) -> None:
        swing = hs.plan("z'' = -k*z", start=START, t=[0, 1, 2])
        np.testing.assert_allclose(swing(k=1)["z"], np.cos([0, 1, 2]), atol=1e-9)
        np.testing.assert_allclose(swing.curve(k=4)["z"], np.cos([0, 2, 4]), atol=1e-9)

    def test_curves_follow_the_solution(self) -> None:
        t = np.linspace(0.5, 9, 50)
        swing = hs.plan("z'' = -k*z", start=START, t=5, output="z(5)")
        self.assertEqual(swing.curve(k=4)["z"].shape, (1001,))
        curve = hs.plan(**MATHIEU).curve(q=0, a=4, t=t)
        self.assertTrue((np.abs(curve["z"] - np.cos(2 * t)) <= curve.error["z"]).all())
        self.assertTrue((np.abs(curve["z'"] + 2 * np.sin(2 * t)) <= curve.error["z'"]).all())
        t = np.linspace(0, 10, 1201)
        with self.assertWarnsRegex(hs.PointsWarning, "1 of 1 points failed"):
            plan = hs.plan("z'' = -z*sqrt(a - t)", start=START, t=10, output="z(10)")
            self.assertTrue(np.isnan(plan.curve(a=5, t=t)["z"][601:]).all())

    def test_plans_are_shared_and_sent(self) -> None:
        plan = hs.plan(DRIVEN)
        points = np.random.default_rng(2).uniform(0, 4, (8, 2, 300))
        wanted = [plan(q=q, a=a)["F"].tobytes() for q, a in points]
        got: list[bytes] = [b""] * len(points)

        def work(i: int) -> None:
            got[i] = plan(q=points[i][0], a=points[i][1])["F"].tobytes()

        threads = [threading.Thread(target=work, args=(i,)) for i in range(len(points))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(got, wanted)
        copy = pickle.loads(pickle.dumps(plan))
        self.assertEqual(copy(q=points[0][0], a=points[0][1])["F"].tobytes(), wanted[0])
        child = os.fork()
        if child == 0:  # what a process was forked with is as good as before
            same = plan(q=points[1][0], a=points[1][1])["F"].tobytes() == wanted[1]
            os._exit(0 if same else 1)
        self.assertEqual(os.waitpid(child, 0)[1], 0)

    def test_failed_points_warn(self) -> None:
        plan = hs.plan("z'' = -z*sqrt(a - t)", start=START, t=10, output={"F": "z(10)"})
        with self.assertWarnsRegex(hs.PointsWarning, "1 of 2 points failed: "):
            got = plan(a=[15, 5])
        np.testing.assert_array_equal(got.status, [1, 2])
        np.testing.assert_array_equal(np.isnan(got["F"]), [False, True])
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            plan(a=[15, 12])


class Pages(unittest.TestCase):
    def test_examples_of_the_page(self) -> None:
        """In the order in which they stand."""
        os.environ["MPLBACKEND"] = "agg"
        names: dict[str, Any] = {}
        here = Path.cwd()
        self.addCleanup(os.chdir, here)
        os.chdir(DRIVEN.parent)
        path = {"PATH": f"{BIN}{os.pathsep}{os.environ.get('PATH', '')}"}
        with unittest.mock.patch.dict(os.environ, path):
            for text in page_examples():
                exec(text, names)
            self.assertIn('"1 + z(10)"', names["chart"].explore().text)
        self.assertEqual(names["chart"]["F"].shape, (1000, 1000))
        shown = names["chart"]._repr_html_()
        self.assertIn("data:image/png;base64,iVBOR", shown)
        self.assertIn("Chart: F over q = 0 .. 4 (1000)", shown)


class Interrupts(unittest.TestCase):
    def test_ctrl_c_ends_the_work(self) -> None:
        main = threading.main_thread().ident
        assert main is not None
        started = threading.Event()

        def press() -> None:
            started.wait()
            signal.pthread_kill(main, signal.SIGINT)

        threading.Thread(target=press).start()
        axis = np.linspace(0.1, 1, 2000)  # the whole job would outlast the suite's timeout
        left = []

        def note(done: int, points: int) -> None:
            left.append(points - done)
            started.set()

        with self.assertRaises(KeyboardInterrupt):
            hs.solve(**SLOW | {"q": axis, "a": axis}, progress=note)
        self.assertGreater(min(left), 0)

    def test_progress_may_be_a_line(self) -> None:
        with contextlib.redirect_stderr(io.StringIO()) as shown:
            hs.solve(DRIVEN, progress=True)
        self.assertTrue(shown.getvalue().endswith("\r100% of 480,000 points\n"), shown.getvalue())

    def test_progress_may_raise(self) -> None:
        def refuse(done: int, points: int) -> None:
            raise RuntimeError(f"enough of {points}")

        with self.assertRaisesRegex(RuntimeError, "enough of 40000"):
            hs.solve(**SLOW, progress=refuse)


if __name__ == "__main__":
    unittest.main()
