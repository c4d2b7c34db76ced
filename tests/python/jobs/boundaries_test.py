"""hs.boundaries gives the curves of `hillsweep boundaries`."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import hillsweep as hs
import numpy as np
from local_pool import BIN
from scipy.special import mathieu_a, mathieu_b

MATHIEU = "z'' + (a - 2*q*cos(2*t))*z = 0"


class Boundaries(unittest.TestCase):
    def test_mathieu_characteristic_values(self):
        q = np.linspace(0.1, 4, 12)
        curves = hs.boundaries(MATHIEU, q=q, a=[-6, 8])
        self.assertEqual((curves.along, curves.of), ("q", "a"))
        self.assertAlmostEqual(curves.period, np.pi)
        np.testing.assert_array_equal(curves.x, q)
        for name, true in ("a_0", mathieu_a(0, q)), ("b_2", mathieu_b(2, q)):
            np.testing.assert_allclose(curves[name], true, atol=1e-9)
            self.assertLess(curves.error[name].max(), 1e-9)

    def test_errors_cover_the_rounded_end_of_a_late_period(self):
        job = {"equations": "z'' + (a + q*cos(7*t))*z = 0", "t": [1e5], "period": "2*pi/7"}
        curves = hs.boundaries(job, q=[0, 0.5], a=[1, 20])
        self.assertEqual(len(curves), 2)
        for name in curves:
            self.assertLessEqual(abs(curves[name][0] - 12.25), curves.error[name][0])
            self.assertLess(curves.error[name][0], 1e-9)

    def test_the_command_gives_the_same_bits(self):
        job = {
            "equations": "z'' + 0.1*z' + (k^2 + eps*cos(2*t))*z = 0",
            "grid": {"eps": {"from": 0, "to": 2, "count": 9}, "k": [0.5, 2.5]},
            "output": ["mu"],
        }
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "job.json")
        file.write_text(json.dumps(job))
        command = [BIN / "hillsweep", "boundaries", file, "--json"]
        printed = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
        curves = hs.boundaries(file)
        self.assertIn("lower_1", curves)
        self.assertEqual(list(curves), [curve["name"] for curve in printed["curves"]])
        for curve in printed["curves"]:
            values = curves[curve["name"]]
            expected = [a for piece in curve["pieces"] for a in piece["a"]]
            np.testing.assert_array_equal(values[~np.isnan(values)], expected)

    def test_one_axis_and_an_empty_range(self):
        curves = hs.boundaries(MATHIEU, q=1, a=[-1, -0.3])
        np.testing.assert_allclose(*curves.values(), [mathieu_a(0, 1)])
        self.assertEqual(len(hs.boundaries(MATHIEU, q=1, a=[-9, -8])), 0)

    def test_refusals(self):
        with self.assertRaisesRegex(hs.JobError, "^c: .*\nhint: pass one number, such as c=0"):
            hs.boundaries("z'' = -c*z' - (a + q*cos(t))*z", q=[1, 2, 3], a=[0, 1], c=[0, 0.1])
        with self.assertRaisesRegex(hs.JobError, "linear"):
            hs.boundaries(
                "z'' = -(a + q*cos(t))*sin(z)", start={"z": 1, "z'": 0}, q=[1, 2], a=[0, 1]
            )


if __name__ == "__main__":
    unittest.main()
