"""Rounding errors in jumps, starts and thresholds, against the same job in whole numbers."""

import unittest

import hillsweep as hs
import numpy as np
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


class Counts(unittest.TestCase):
    def decay(self, start, outputs, reset="X - 1", equation="u' = 0", **keys):
        """Returns the means of the outputs, of which none may be NaN."""
        chart = solve(
            equation,
            start={"X": start, "u": 0},
            t=30,
            events={"death": {"rate": "X", "set": {"X": reset}}},
            output={f"o{k}": f"expect({x})" for k, x in enumerate(outputs)},
            **keys,
        )
        assert_array_less(list(chart.error.values()), np.inf)
        return np.array(list(chart.values()))

    def test_extinction_follows_the_binomial_law(self):
        true = (1 - np.exp(-5)) ** np.arange(1, 11)
        for reset, equation in ("X - 1", "u' = X - u"), ("max(X - 1, 0)", "u' = 0"):
            share = np.linspace(0.01, 0.1, 10)
            found = self.decay("100*share", ["X(5) == 0"], reset, equation, share=share)
            assert_allclose(found[0], true, atol=0.03)

    def test_nearly_whole_starts_behave_like_whole_ones(self):
        outputs = ["X(5) > 0", "X(0.01) == N", "first(X == 0)", "sqrt(X(end))", "count(death) == N"]
        values = [*np.geomspace(1, 256, 9), 1e6 * (1 - 0.999997), 7 - 100 * 0.07]
        for keys, whole in (
            ({"N": values}, np.round(values) + 0),
            ({"let": {"N": "0.57*100"}}, 57),
        ):
            assert_allclose(self.decay("N", outputs, **keys), self.decay("N", outputs, N=whole))

    def test_a_random_start(self):
        found = self.decay("100*0.07*(U < 0.5)", ["X(end) == 0"], noise={"uniform": "U"})
        assert_allclose(found, 1)

    def test_computed_thresholds(self):
        pairs = {
            "X(0.3) >= 100*0.07": "X(0.3) >= 7",
            "first(X < 100*share)": "first(X < 7)",
            "0.1*X(0.3) == 0.7": "X(0.3) == 7",
            "count(death, t < 1) == 100*share": "X(1) == 3",
            "X(3) < 1e-12": "X(3) == 0",
            "X(0.3) > 7 - 1e-12": "X(0.3) >= 7",
        }
        assert_allclose(*np.split(self.decay(10, [*pairs, *pairs.values()], share=[0.07]), 2))

    def test_other_starts_remain(self):
        for reset, values in ("X + 1", [1e-12, 0.5, 1.000001]), ("2*X", [2**-40, 1 + 1e-9]):
            events = {"jump": {"rate": 1, "set": {"X": reset}}}
            chart = solve(start={"X": "a"}, a=values, t=1, events=events, output="sample(X(0))")
            self.assertEqual(chart["F"].tolist(), values)


if __name__ == "__main__":
    unittest.main()
