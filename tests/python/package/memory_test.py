"""Long series and long drives take at most 64 MB beyond their inputs and results."""

import subprocess
import sys
import unittest

PROGRAM = r"""
import re, warnings
import hillsweep as hs, numpy as np

def read_peak():
    with open("/proc/self/status") as f:
        return 1024 * int(re.search(r"VmHWM:\s*(\d+)", f.read())[1])

MATHIEU = dict(equations="z'' + (a + q*w)*z = 0", start={{"z": 1, "z'": 0}}, threads=1)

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
        job = "w='cos(2*t)', t=t, q=[0, 0.1], a=[1.5, 2], output={'z': 'z', 'dz': \"z'\"}"
        self.assert_small(f"hs.solve(**MATHIEU, {job}, tolerance=1e-13)", 131_072, 8)

    def test_an_expression_of_both(self) -> None:
        job = "w='cos(2*t)', t=t, q=[0, 0.1], a=[1.5, 2], output={'E': \"z^2 + z'^2\"}"
        self.assert_small(f"hs.solve(**MATHIEU, {job}, tolerance=1e-13)", 131_072, 4)

    def test_times_beyond_the_first_period(self) -> None:
        job = "w='cos(2*t)', t=5000 * t, q=[0, 0.1], a=[1.5, 2], output={'z': 'z', 'dz': \"z'\"}"
        self.assert_small(f"hs.solve(**MATHIEU, {job})", 131_072, 9)

    def test_35000_radians_on_a_wide_grid(self) -> None:
        job = "w='cos(2*t + sin(sqrt(2)*t))', t=12500, q=[0, 1], a=np.linspace(1, 7, 64)"
        self.assert_small(f"hs.solve(**MATHIEU, {job}, output={{'F': 'z(12500)'}})", 2, 0)

    def test_200000_jumps(self) -> None:
        job = "w='sign(sin(t*(t + 1e5)/637))', t=4000, q=np.linspace(0, 0.1, 30), a=t[1:31]"
        self.assert_small(f"hs.solve(**MATHIEU, {job}, output={{'F': 'z(4000)'}})", 1000, 0)


if __name__ == "__main__":
    unittest.main()
