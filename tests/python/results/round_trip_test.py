"""Every kind of output and axis gives the same chart, however it is stored or computed.

With HILLSWEEP_ROUTES=all, every job takes every route; otherwise only the broadest jobs do.
"""

import json
import os
import pickle
import unittest
import warnings

import hillsweep as hs
import numpy as np
import xarray
from local_pool import LocalPool
from matplotlib.figure import Figure

TIMES = {"from": 0, "to": 20, "count": 5}
A_THEN_Q = {"a": [1, 2, 3], "q": {"from": 0.1, "to": 0.4, "count": 2}}
MATHIEU = {"equations": "x'' + (a + q*cos(2*t))*x = 0", "start": {"x": 1, "x'": 0}, "t": TIMES}
SECTIONS = {
    "first": "section(x, x' < 0, 5)",  # as long as the time series
    "longer": "section(x, pi, 9)",
    "second": "2*section(x', x < 0, 5)",
}
OUTPUTS = {
    "value": "x(10) + x'(t[2])",
    **SECTIONS,
    "single": "section(x, pi, 1)",
    "series": "x",
    "peak": "max(abs(x))",
    "computed": "x'(first(x < 0))",
    "zeros": "count(x = 0)",
    "exponent": "lyapunov(t > 5)",
    "modulus": "abs(multiplier[0])",
    "energy": "quasienergy[0]",
    "slope": "diff(x(10), a)",
    "slopes": "diff(x, q)",
}
FLOQUET = {name: name for name in ("mu", "stable", "trace", "nu")}


# For each job: its text, the names of its axes, and those of its sections.
JOBS = {
    "equations": (MATHIEU | {"grid": A_THEN_Q, "output": OUTPUTS}, "a q t", SECTIONS),
    "floquet": (MATHIEU | {"grid": A_THEN_Q, "output": FLOQUET | {"L": "lnabs(x(20))"}}, "a q", ()),
    "listed": (MATHIEU | {"grid": A_THEN_Q, "output": ["mu", "x"], "errors": False}, "a q t", ()),
    "section": (MATHIEU | {"grid": A_THEN_Q, "output": SECTIONS}, "a q", SECTIONS),
    "point": (MATHIEU | {"let": {"a": 1, "q": 0.1}, "output": SECTIONS}, "", SECTIONS),
    "curve": (
        MATHIEU | {"let": {"a": 1, "q": 0.1}, "output": {"F": "x(1)", "x": "x"}},
        "t",
        (),
    ),
    "events": (
        {
            "equations": "x'' = -Ω*crossing",
            "start": {"x": "time", "x'": 0},
            "t": {"from": 0, "to": "8/Ω", "count": 4},
            "events": {
                "impact": {"when": "x < 0", "set": {"x'": "-0.9*x'"}},
                "stop": {"when": "t > 6", "stop": True},
            },
            "grid": {
                "// a comment": "",
                "Ω": {"from": 1, "to": 2, "count": 3, "scale": "log"},
                "crossing": [1],
                "time": ["pi/3", 0.5],
            },
            "output": {
                "speeds": "section(x', impact, 4)",
                "bounces": "count(impact)",
                "lifetime": "end",
                "last": "x(end)",
                "x": "x",
            },
        },
        "Ω crossing time t",
        ("speeds",),
    ),
    "same_times": (
        MATHIEU
        | {"t": {"from": 0, "to": "a", "count": 3}, "grid": {"a": [2], "q": [0, 1]}}
        | {"output": ["x"]},
        "a q t",
        (),
    ),
    "backward": (
        {
            "equations": "u' = i*k*W(t)*u",
            "data": {"W": {"table": {"t": [0, 1, 2], "w": [1, 2, 1]}}},
            "start": {"u": 1},
            "t": [2, 1, 0],
            "let": {"cross_section": 2},
            "grid": {"k": [9, 7, 8]},
            "output": {"real": "cross_section*re(u)", "S": "section(im(u), re(u) < 0, 3)"},
        },
        "k t",
        ("S",),
    ),
}
ROUTED = JOBS if os.environ.get("HILLSWEEP_ROUTES") == "all" else ("equations", "section", "events")


def describe_layout(data):
    return {name: x.dims for name, x in data.variables.items()}


class RoundTrip(unittest.TestCase):
    def setUp(self):
        self.pool = self.enterContext(LocalPool())
        self.enterContext(warnings.catch_warnings())
        warnings.simplefilter("ignore", hs.PointsWarning)

    def path(self, name):
        return str(self.pool.folder / name)

    def run_job(self, job, file):
        (self.pool.folder / file).write_text(json.dumps(job))
        self.pool.run("run", file, "-j1", "--full")

    def assert_same(self, chart, wanted):
        self.assertEqual(list(chart), list(wanted))
        self.assertEqual(list(chart.axes), list(wanted.axes))
        self.assertEqual(chart, wanted)
        self.assertEqual(chart.sections, wanted.sections)
        self.assertEqual(repr(chart), repr(wanted))
        self.assertEqual(np.shape(chart.times), np.shape(wanted.times))
        np.testing.assert_array_equal(chart.times, wanted.times)
        xarray.testing.assert_equal(chart.to_xarray(), wanted.to_xarray())

    def test_every_route_gives_the_same_chart(self):
        self.pool.start_worker()
        broker = self.pool.connect()
        for name, (job, axes, sections) in JOBS.items():
            with self.subTest(name):
                chart = hs.solve(json.dumps(job), threads=1)
                self.assertEqual(list(chart.axes), axes.split())
                self.assertEqual(chart.sections, tuple(sections))
                self.assert_same(pickle.loads(pickle.dumps(chart)), chart)
                chart.save(self.path("saved"))
                self.assert_same(hs.load(self.path("saved")), chart)
                if name not in ROUTED:
                    continue
                queued = broker.submit(json.dumps(job))
                self.assert_same(queued.result(120), chart)
                self.assert_same(queued.partial(), chart)
                self.run_job(job, f"{name}.json")
                self.pool.run("results", f"{name}/", "-o", f"{name}.nc")
                hs.load(self.path(name)).save(self.path("saved.nc"))
                for path in name, f"{name}.nc", "saved.nc":
                    with self.subTest(name, path=path):
                        self.assert_same(hs.load(self.path(path)), chart)
                if name == "same_times":  # the command exports time(a, t), although a has one value
                    continue
                with xarray.open_dataset(self.path(f"{name}.nc")) as exported:
                    self.assertEqual(describe_layout(chart.to_xarray()), describe_layout(exported))

    def test_an_export_of_some_outputs_is_loaded(self):
        self.run_job(JOBS["equations"][0], "job.json")
        self.pool.run("results", "job/", "-f", "longer", "-f", "first", "-o", "x.nc")
        part, whole = hs.load(self.path("x.nc")), hs.load(self.path("job"))
        self.assertEqual(part, {name: whole[name] for name in ("first", "longer")})
        part.save(self.path("part"))
        self.assert_same(hs.load(self.path("part")), part)

    def test_every_output_is_drawn(self):
        ax = Figure().add_subplot()
        for name, (job, *_) in JOBS.items():
            chart = hs.solve(job, threads=1)
            shapes = {(chart[x].shape, x in chart.sections): x for x in chart if chart[x].ndim > 0}
            for output in None, *shapes.values():
                with self.subTest(name, output=output):
                    before = len(ax.lines) + len(ax.collections)
                    chart.plot(output, ax=ax)
                    self.assertGreater(len(ax.lines) + len(ax.collections), before)
            ax = Figure().add_subplot()


if __name__ == "__main__":
    unittest.main()
