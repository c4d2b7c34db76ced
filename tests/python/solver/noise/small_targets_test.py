"""Targets in a plane that are smaller than a step of the noisy paths."""

import unittest

import numpy as np
from noisy_jobs import Statistics, noisy, solve


class SmallTargets(Statistics):
    """In an annulus, the chance of reaching the inner circle first is a ratio of logarithms."""

    def search(self, **conditions):
        conditions["out"] = "x^2 + y^2 > 1"
        events = {name: {"when": text, "stop": True} for name, text in conditions.items()}
        start = {"x": 0.5, "y": 0}
        return noisy(["x' = u", "y' = v"], start, 20, 512, white=["u", "v"], events=events)

    def test_a_target_that_no_step_resolves_has_an_infinite_error(self):
        for job, output in (
            (self.search(hit="x^2 + y^2 < 1e-10"), "expect(count(hit))"),
            (self.search(hit="abs(x) < 1e-5 and abs(y) < 1e-5"), "expect(count(hit))"),
            (self.search(), "expect(min(hypot(x, y)) < 1e-5)"),
        ):
            _, errors, said = solve(job, [output])
            self.assertEqual(errors[0], np.inf, job["events"])
            self.assertIn("tiny target", said)

    def test_a_larger_target_is_resolved(self):
        truths = {"expect(count(hit))": (np.log(2) / np.log(1 / 0.03), 0.15)}
        self.assert_covered(self.search(hit="hypot(x, y) < 0.03"), truths)


if __name__ == "__main__":
    unittest.main()
