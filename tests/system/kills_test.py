"""A job of each kind loses a worker and then its broker. It must have the bytes of an undisturbed `run`,
which uses other tiles and the portable instructions. KILLS=long enlarges the Lyapunov map."""

import os
import unittest

import delays_pool_test as delays
import nested_pool_test as nested
import noise_pool_test as noise
import statistical_pool_test as statistical
from held import finish_despite_kills
from house import HANGS_S, House
from kinds import read_arrays
from search_pool_test import change
from slices_test import three_axes


def spread(first, last, count):
    return {"from": first, "to": last, "count": count}


MAP_SIDE = 500 if os.environ.get("KILLS") == "long" else 20
FLOQUET = {
    "equations": ["x'' + 0.01*x' + (1 + q*cos(Ω*t))*x = 0.3*y", "y'' + 2*y = 0.3*x"],
    "grid": {"Ω": spread(1, 4, 250), "q": spread(0, 1, 150)},
    "output": {"mu": "mu", "stable": "stable", "angle": "arg(multiplier[1])"},
}
MAPS = {
    "equations": "x'' + d*x' + w^2*x = sin(t + t^2/60)",
    "start": {"x": 0, "x'": 0},
    "t": 60,
    "grid": {"d": spread(0.02, 0.3, 110), "w": spread(1, 4, 170)},
    "output": {"x": "x(end)", "rms": "rms(x)", "peak": "max(abs(x))"},
}
SERIES = {
    "equations": ["x'' + 0.1*x' + sin(x) = F*cos(Ω*t) + y", "y' = -y + 0.1*x'"],
    "start": {"x": 0, "x'": 0, "y": 0},
    "t": spread(0, 60, 4),
    "grid": {"Ω": spread(0.5, 2, 20), "F": spread(0, 1, 30)},
    "output": {"x": "x", "y": "y(1)", "peak": "max(y)"},
}
RING = {
    "index": {"j": 12},
    "equations": "x[j]' = (x[(j + 1) % 12] - x[(j - 2) % 12])*x[(j - 1) % 12] - x[j] + F",
    "start": {"x[j]": "sin(j)"},
    "t": spread(0, 20, 3),
    "grid": {"F": spread(0, 2, 200)},
    "output": {"x": "x", "peak[j]": "max(x[j])"},
}
DIFFUSION = RING | {
    "equations": "x[j]' = 100*F*(x[(j + 1) % 12] - 2*x[j] + x[(j - 1) % 12]) + cos(t + j) - x[j]^3",
    "tolerance": 1e-2,
    "solver": "chebyshev",
}
# Chaos amplifies any difference between two computations of a point.
LYAPUNOV_MAP = {
    "equations": "x'' + 0.25*x' - x + x^3 = F*cos(Ω*t)",
    "start": {"x": 1, "x'": 0},
    "t": 100,
    "grid": {"Ω": spread(0.4, 1.8, MAP_SIDE), "F": spread(0.1, 0.8, MAP_SIDE)},
    "output": {"L": "lyapunov(t > 2)"},
    "tolerance": 1e-5,
}
CYCLE = change("steady_limit_cycle", output=["x", "mu"], t=spread(0, "cycle", 5))
CARRY = change("carry_hysteresis", start={"x": "d", "x'": 0}, points={"d": [k / 10 - 1 for k in range(20)]})
NOISY_GRID = {"grid": {"m": spread(0.5, 1.5, 60)}}

# Each job with its tiles on the broker.
JOBS = {
    "floquet": (FLOQUET, [20, 3]),  # they cut the cell, and its runs of 32 points
    "composed_maps": (MAPS, [10, 3]),
    "slices": (three_axes(60), [20, 1]),
    "series": (SERIES, [10, 2]),
    "indexed_outputs": (RING, [1, 20]),
    "chebyshev": (DIFFUSION, [1, 20]),
    "lyapunov_map": (LYAPUNOV_MAP, [10, 2]),
    "delays": (delays.JOB | {"grid": {"tau": spread(0, 1.2, 150)}}, [1, 21]),
    "nested_results": (nested.JOB | {"grid": {"k": spread(0.5, 2, 150)}}, [1, 21]),
    "statistical_errors": (statistical.LORENZ | {"grid": {"r": spread(28, 60, 150)}}, [1, 21]),
    "noise": (noise.JOB | NOISY_GRID, [1, 20]),
    "random_events": (noise.REACTIONS | NOISY_GRID, [1, 20]),
    "single_runs": (noise.RUNS | NOISY_GRID, [1, 20]),
    "steady": (CYCLE | {"grid": {"p": spread(-0.1, 2, 200)}}, [1, 20]),
    "find": (change("find_least_damping", grid={"over": spread(0.01, 1.1, 200)}), [1, 20]),
    "carry": (CARRY | {"grid": {"p": spread(1, 2, 8)}}, [20, 1]),
}


class Kills(House):
    def check(self, job, tiles):
        portable = {"HILLSWEEP_ISA": "portable"}
        self.client("run", self.write_job(job, "calm.json"), broker=False, env=portable, timeout=20 * HANGS_S)
        broker = self.broker()
        number = self.submit(job | {"tiles": tiles})
        finish_despite_kills(self, broker, number)
        self.client("verify", number)
        calm, disturbed = (read_arrays(self.path(x)) for x in ("calm", f"data/jobs/{number}"))
        self.assertTrue(calm["status"].all())
        self.assertEqual(calm.keys(), disturbed.keys())
        self.assertEqual([name for name in calm if calm[name].tobytes() != disturbed[name].tobytes()], [])


for kind, row in JOBS.items():
    setattr(Kills, f"test_{kind}", lambda self, row=row: self.check(*row))

if __name__ == "__main__":
    unittest.main()
