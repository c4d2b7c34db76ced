"""Systems on a broker whose worker is killed half-way have the bytes of `run` and of hs.solve."""

import json
import unittest

import hillsweep as hs
import numpy as np
from local_pool import HANGS_S, LocalPool, until

FLOQUET = {
    "equations": ["x'' + 0.01*x' + (1 + q*cos(Ω*t))*x = 0.3*y", "y'' + 2*y = 0.3*x"],
    "grid": {"Ω": {"from": 1, "to": 4, "count": 250}, "q": {"from": 0, "to": 1, "count": 150}},
    "output": {"mu": "mu", "stable": "stable", "angle": "arg(multiplier[1])"},
    "tiles": [20, 3],  # they cut the cell, and its runs of 32 points
}
NONLINEAR = {
    "equations": ["x'' + 0.1*x' + sin(x) = F*cos(Ω*t) + y", "y' = -y + 0.1*x'"],
    "start": {"x": 0, "x'": 0, "y": 0},
    "t": {"from": 0, "to": 60, "count": 4},
    "grid": {"Ω": {"from": 0.5, "to": 2, "count": 40}, "F": {"from": 0, "to": 1, "count": 30}},
    "output": {"x": "x", "peak": "max(y)"},
    "tiles": [20, 2],
}
RING = {
    "index": {"j": 12},
    "equations": "x[j]' = (x[(j + 1) % 12] - x[(j - 2) % 12])*x[(j - 1) % 12] - x[j] + F",
    "start": {"x[j]": "sin(j)"},
    "t": {"from": 0, "to": 20, "count": 3},
    "grid": {"F": {"from": 0, "to": 2, "count": 1200}},
    "output": {"x": "x", "peak[j]": "max(x[j])"},
    "tiles": [1, 40],
}


def list_arrays(chart):
    arrays = {**chart, **{f"{name}.error": x for name, x in chart.error.items()}}
    return {name: np.asarray(x).tobytes() for name, x in {**arrays, "status": chart.status}.items()}


class KilledWorker(unittest.TestCase):
    def check(self, job):
        pool = self.enterContext(LocalPool())
        (pool.folder / "job.json").write_text(json.dumps(job))
        pool.run("run", "job.json", "-o", "out", "--full")
        victim, _ = (pool.start_worker("--threads", "1", "--limit", "3%") for _ in range(2))
        broker = pool.connect()
        number = broker.submit(job).id

        def both_work():
            status = broker.job(number).status
            return status["points_done"] > 0 and status["workers"] == 2

        until(both_work, "both workers solve the job")
        victim.kill()
        victim.wait()
        self.assertFalse(broker.job(number).done(), "it ended before the kill")
        pool.start_worker("--threads", "1")
        self.assertIsNone(broker.job(number).exception(HANGS_S))
        self.assertEqual(broker.job(number).status["points_failed"], 0)
        expected = list_arrays(hs.solve(job))
        for folder in pool.folder / "out", pool.folder / f"data/jobs/{number}":
            found = list_arrays(hs.load(folder))
            self.assertEqual([name for name in expected if found[name] != expected[name]], [])

    def test_a_floquet_chart(self):
        self.check(FLOQUET)

    def test_a_nonlinear_system(self):
        self.check(NONLINEAR)

    def test_indexed_outputs(self):
        self.check(RING)


if __name__ == "__main__":
    unittest.main()
