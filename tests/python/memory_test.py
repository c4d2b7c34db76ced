"""Long series take at most 64 MB beyond their inputs and results."""

import subprocess
import sys
import unittest

PROGRAM = r"""
import re, warnings
import hillsweep as hs, numpy as np

def read_peak():
    with open("/proc/self/status") as f:
        return 1024 * int(re.search(r"VmHWM:\s*(\d+)", f.read())[1])

def mathieu(y, t):
    return [y[1], -(1.5 + 0.3 * np.cos(2 * t)) * y[0]]

warnings.simplefilter("ignore")
t = np.linspace(0, 200, {times})
before = read_peak()
result = {call}
print(read_peak() - before - 12 * {values} * t.size)
"""


@unittest.skipUnless(sys.platform == "linux", "reads /proc")
class LongSeries(unittest.TestCase):
    """The tolerances are too tight for the Taylor method for systems, which needs little memory."""

    def assert_small(self, call: str, times: int, values: int) -> None:
        program = PROGRAM.format(call=call, times=times, values=values)
        used = subprocess.check_output([sys.executable, "-c", program], text=True)
        self.assertLess(int(used), 64 << 20)

    def test_a_trajectory_that_is_solved_in_parts(self) -> None:
        self.assert_small("hs.odeint(mathieu, [1, 0], t, rtol=1e-13, atol=1e-13)", 200_000, 2)

    def test_z_and_its_derivative_on_a_grid(self) -> None:
        job = "w='cos(2*t)', t=t, q=[0, 0.1], a=[1.5, 2], output={'z': 'z', 'dz': 'dz'}"
        self.assert_small(f"hs.solve({job}, tolerance=1e-13, threads=1)", 131_072, 8)


if __name__ == "__main__":
    unittest.main()
