#!/usr/bin/env python3
"""The time and the memory that `check` predicts for a worker."""

import json
import re
import unittest
from pathlib import Path

import numpy as np
from house import SLOW, House, driven_by, said_by, until

SMALL = driven_by("cos(2*t)", t=10, grid={"q": [1], "a": [2]}, output={"F": "z(10)"})
KNOTS = np.linspace(0, 10, 300_000)
MANY_KNOTS = SMALL | {"let": {"w": "W(t)"},
                      "data": {"W": {"x": KNOTS.tolist(), "values": np.cos(2 * KNOTS).tolist(), "interpolation": "linear"}}}
NONLINEAR_SERIES = {
    "equations": "z'' = -a*sin(z)", "start": {"z": 1, "z'": 0}, "t": {"from": 0, "to": 10, "count": 4096},
    "grid": {"a": {"from": 1, "to": 2, "count": 512}},
    "output": ["z"],
}


class Cost(House):
    def predict_bytes(self, job):
        answer = self.client("check", self.write_job(job), "--json", broker=False)
        report = json.loads(answer.stdout)
        return report["worker_memory_bytes"] + report["thread_memory_bytes"]

    def measure_bytes(self, job):
        worker = self.worker()
        self.client("wait", self.submit(job))
        status = Path(f"/proc/{worker.pid}/status").read_text()
        self.kill(worker)
        return 1024 * int(re.search(r"VmHWM:\s*(\d+)", status)[1])

    def test_a_table_with_a_cheap_first_row_costs_as_much_as_the_same_axis(self):
        job = {"equations": "x'' = -k*sin(x)", "start": {"x": 1, "x'": 0}, "t": 100, "output": "x(100)"}
        values = {"k": [i / 2 for i in range(20000)]}
        table, grid = (json.loads(self.client("check", self.write_job(job | {key: values}), "--json", broker=False).stdout)
                       for key in ("points", "grid"))
        self.assertGreater(table["point_ns"], grid["point_ns"] / 5)

    def test_a_refined_cell_uses_one_thread(self):
        broker = self.broker()
        self.worker(threads=8)
        until(lambda: "joined" in said_by(broker), "the worker has joined")
        axis = {"from": 1, "to": 2, "count": 60}
        job = {"equations": "x'' = -k*x^3", "start": {"x": 0, "x'": "v"}, "t": 30, "output": "x(30)",
               "solver": "refine", "grid": {"k": axis, "v": axis}}
        report = json.loads(self.client("check", self.write_job(job), "--json").stdout)
        self.assertGreaterEqual(report["fleet"]["seconds"], report["points"] * report["point_ns"] * 1e-9)

    def test_predicted_memory_follows_the_job(self):
        self.broker()
        small = self.predict_bytes(SMALL)
        self.assertLess(small, 20e6)
        for name, job in {"knots": MANY_KNOTS, "series": NONLINEAR_SERIES}.items():
            with self.subTest(name):
                predicted = self.predict_bytes(job)
                self.assertTrue(2 * small < predicted < 100e6, predicted)
                if SLOW == 1:  # sanitizers have memory of their own
                    measured = self.measure_bytes(job)
                    self.assertTrue(0.8 * measured < predicted < 3 * measured, (predicted, measured))


if __name__ == "__main__":
    unittest.main()
