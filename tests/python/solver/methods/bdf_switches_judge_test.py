"""BDF steps finish a point only if its switches are idle, or if its errors cover their effect.

Each family has a level c, whose distance from the extreme of its margin is drawn on a logarithmic
scale, on both sides. Radau steps at a tight tolerance are the reference. JUDGE_POINTS sets the
number of points in each family, and JUDGE_SEED the seed.
"""

import os
import unittest
import warnings

import numpy as np
from true_values import assert_covers
from work import solve_and_count

POINTS = int(os.environ.get("JUDGE_POINTS", "96"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
TOLERANCES = 1e-2, 1e-4, 1e-7
GRID_POINTS = 32  # from this size on, Rosenbrock steps take the deferred points at loose tolerances

# The variable u rises from 0 to 1 at t = 1/k and decays, and v follows it quickly. The variable w
# settles on 1, and z decays to 0.
BASE = ["z' = -k*z", "u' = k*(exp(1)*z - u)", "v' = 1e5*(u - v)", "w' = 30*k*(1 - w)"]
START = {"z": 1, "u": 0, "v": 0, "w": 0, "y": 0}
STOP = "y' = 1"


def stop_when(condition):
    return {"e": {"when": condition, "stop": True}}


# The equation of y, and the events. A switch is idle if c > 1; a guard always is.
FAMILIES = {
    "a kink at a peak": ("y' = 1e3*max(v - c, 0)", {}),
    "a kink that seeds a growth": ("y' = y + max(u - c, 0)", {}),
    "a saturation": ("y' = min(v, c) - y", {}),
    "a kink on which a variable settles": ("y' = 100*max(w - c, 0)", {}),
    "an absolute value": ("y' = 1e4*(abs(c - v) - y)", {}),
    "nested kinks": ("y' = max(min(c - u, 2), 0)*z", {}),
    "a jump at a peak": ("y' = where(v > c, 5, z)", {}),
    "a jump on which a variable settles": ("y' = (w > c) + z", {}),
    "a stair": ("y' = floor((v + 1)/(c + 1))", {}),
    "a stop at a peak": (STOP, stop_when("v > c")),
    "a stop on a sum": (STOP, stop_when("u + v + 1e-9*z > 2*c")),
    "a stop on a narrow window": (STOP, stop_when("10*(w - 0.5)^2 < 1 - c")),
    "a stop on a parabola in t": (STOP, stop_when("(t - 1.7*k)^2 + c + z^9/1e9 < 1")),
    "a stop on a pulse in t": (STOP, stop_when("w*exp(-((t - 2*k)/0.003)^2) > c")),
    "a stop on a ripple": (STOP, stop_when("w*sin(9*t) > c")),
    "a late stop": (STOP, stop_when("t > 1/k and v > c")),
    "a reset": ("y' = z", {"e": {"when": "v > c", "set": {"y": "y + 1"}}}),
    "a dose that reaches a stop": (
        "y' = z - y",
        {"dose": {"at": 4.5, "set": {"w": "w + 1"}}} | stop_when("w > 1 + c"),
    ),
    "a dose that reaches a kink": ("y' = max(w - 1 - c, 0)", {"dose": {"at": 3, "set": {"w": 2}}}),
    "a guard of a variable that dies out": ("y' = 1e3*z^20 - 50*c*max(y, 0)", {}),
    "a guard of a variable that rises from 0": ("y' = max(v, 0)^2 - c*sqrt(max(y, 0))*y", {}),
}
OUTPUTS = {"F": "y(end)", "S": "y", "L": "max(2*y - v + u/2)", "M": "mean(y + 3*z)"}


def draw_grid(rng):
    distance = 10 ** rng.uniform(-8, -0.3, GRID_POINTS) * rng.choice([-1, 1, 1], GRID_POINTS)
    return {"grid": {"c": np.sort(1 + distance).tolist()}, "let": {"k": rng.uniform(0.5, 2)}}


class Judge(unittest.TestCase):
    def compare(self, job, tolerance):
        """Returns the number of points that BDF steps have finished."""
        chart, work = solve_and_count(job, solver="bdf", tolerance=tolerance)
        true, _ = solve_and_count(job, solver="taylor", tolerance=1e-11)
        for name in OUTPUTS:
            has_value = np.isfinite(true[name]) & np.isfinite(true.error[name])
            is_known = has_value & ~np.isinf(chart.error[name])
            result = chart[name][is_known], chart.error[name][is_known]
            assert_covers(result, true[name][is_known], slack=true.error[name][is_known])
        return work["bdf"].finished

    def test_idle_and_active_switches(self):
        warnings.simplefilter("ignore")
        tolerances = np.resize(TOLERANCES, -(-POINTS // GRID_POINTS))
        for number, (name, (equation, events)) in enumerate(FAMILIES.items()):
            job = {"equations": [*BASE, equation], "start": START, "output": OUTPUTS}
            job |= {"t": np.linspace(0, 6, 7).tolist()} | ({"events": events} if events else {})
            rng = np.random.default_rng([SEED, number])
            with self.subTest(name):
                finished = sum(self.compare(job | draw_grid(rng), x) for x in tolerances)
                print(f"{name}: BDF steps finish {finished} of {POINTS} points")
                self.assertGreater(finished, POINTS / 40)


if __name__ == "__main__":
    unittest.main()
