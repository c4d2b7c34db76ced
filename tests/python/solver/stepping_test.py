"""The rules that the Runge-Kutta and noise methods share, against closed forms."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_less


def make_chain(size, events, **keys):
    """c[0] decays like exp(-t/10), and drives the others."""
    equations = "c[j]' = -c[j]/10 + where(j > 0, tanh(c[j - 1]), 0)"
    job = {"index": {"j": size}, "equations": equations, "start": {"c": 0}, "t": 10}
    return job | {"events": events, "output": {"F": "c[0](9)"}} | keys


class Case(unittest.TestCase):
    def assert_covers(self, job, true, largest_error):
        with warnings.catch_warnings(action="ignore"):
            chart = hs.solve(job, threads=1)
        assert_array_less(abs(chart["F"] - true), chart.error["F"] + 1e-12)
        assert_array_less(chart.error["F"], largest_error)


class SimultaneousEvents(Case):
    def test_two_doses_with_one_schedule_add_up(self):
        true = 11 * sum(np.exp((s - 9) / 10) for s in (2, 4, 6, 8))
        for timing in {"every": 2}, {"at": [2, 4, 6, 8]}:
            events = {
                "first_drug": timing | {"set": {"c[0]": "c[0] + 1"}},
                "second_drug": timing | {"set": {"c[0]": "c[0] + 10"}},
            }
            self.assert_covers(make_chain(12, events, tolerance=1e-6), true, 1e-3)

    def test_a_washout_follows_its_dose(self):
        for timing in {"at": 2}, {"when": "t > 2"}:
            events = {
                "dose": timing | {"set": {"c[0]": "c[0] + 4"}},
                "washout": timing | {"set": {"c[0]": "c[0]/2"}},
            }
            self.assert_covers(make_chain(300, events), 2 * np.exp(-0.7), 1e-6)

    def test_an_indexed_event_adds_to_one_variable(self):
        events = {"gift[j]": {"at": 2, "set": {"c[0]": "c[0] + 1"}}}
        self.assert_covers(make_chain(24, events, tolerance=1e-6), 24 * np.exp(-0.7), 1e-3)


if __name__ == "__main__":
    unittest.main()
