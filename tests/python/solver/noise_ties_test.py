"""Sums of inexact jumps that land on a threshold, against the same job in whole numbers."""

import unittest

import hillsweep as hs
from numpy.testing import assert_allclose, assert_array_less

VOLUMES = [8, 10, 30, 100]


def solve(equations=None, **keys):
    return hs.solve(equations, threads=1, **keys) if equations else hs.solve(threads=1, **keys)


class Ties(unittest.TestCase):
    def test_ten_kicks_of_a_tenth_reach_one(self):
        for equation in "u' = 0", "u' = v - u":
            for when, kicks in ("v >= 1", 10), ("v > 0.3", 4), ("v == 0.7 and t > 0", 7):
                chart = solve(
                    ["v' = 0", equation],
                    start={"v": 0, "u": 0},
                    t=12,
                    events={
                        "kick": {"rate": 5, "set": {"v": "v + 0.1"}},
                        "spike": {"when": when, "stop": True},
                    },
                    noise={"paths": 4096},
                    output={"T": "expect(end)", "U": "expect(u(end))"},
                )
                with self.subTest(equation, when=when):
                    assert_array_less(abs(chart["T"] - kicks / 5), chart.error["T"])
                    assert_array_less(chart.error["T"], 0.1)

    def test_concentrations_behave_like_counts(self):
        outputs = [
            "{x}(end) <= 0",
            "{x}(1) == 2*{unit}",
            "floor({x}(1)/{unit})",
            "min({x}, t < 1) < 3*{unit}",
            "first({x} <= {unit})",
            "mean({x} > 0)",
        ]

        def decay(unit):
            texts = {
                f"o{k}": f"expect({x})".format(x="x", unit=unit) for k, x in enumerate(outputs)
            }
            events = {"death": {"rate": f"(x > 0)*(1 + x/{unit})", "set": {"x": f"x - {unit}"}}}
            return solve(start={"x": f"7*{unit}"}, V=VOLUMES, t=30, events=events, output=texts)

        counts, concentrations = decay("(V/V)"), decay("(1/V)")
        for k, text in enumerate(outputs):
            assert_allclose(concentrations[f"o{k}"], counts[f"o{k}"], 1e-9, err_msg=text)
        assert_allclose(counts["o0"], 1)


if __name__ == "__main__":
    unittest.main()
