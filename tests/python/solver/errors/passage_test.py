"""Fast passages, in which a small shift in time is a large error of the state."""

import unittest

import numpy as np
from all_methods import solve_quietly as solve
from numpy.testing import assert_array_equal
from true_values import assert_covers

WIDE = np.longdouble
TURN = 8 * np.arctan(WIDE(1))
ECCENTRICITIES = 1 - np.geomspace(3e-4, 1e-4, 8)


def orbit(c=ECCENTRICITIES, **job):
    """Kepler's problem with the period 2 pi, from the pericentre."""
    equations = ["x'' = -x/(x^2 + y^2)^1.5", "y'' = -y/(x^2 + y^2)^1.5"]
    start = {"x": "1 - c", "x'": 0, "y": 0, "y'": "sqrt((1 + c)/(1 - c))"}
    return solve(equations, start=start, c=c, **job)


def find_anomaly(c, t):
    """Solves Kepler's equation by bisection."""
    anomaly = TURN / 2
    for k in range(2, 66):
        anomaly = anomaly - TURN / 2.0**k * np.sign(anomaly - c * np.sin(anomaly) - t % TURN)
    return anomaly


class Passages(unittest.TestCase):
    def check(self, chart, name, true, useful=np.inf):
        assert_covers(chart, true, useful, name=name)

    def test_eccentric_orbits(self):
        times = np.linspace(0, 190, 12)
        for c in ECCENTRICITIES, ECCENTRICITIES[-1:]:
            for direction, tolerance in (1, 1e-4), (-1, 1e-10):
                with self.subTest(points=len(c), tolerance=tolerance):
                    chart = orbit(c, t=direction * times, output={"F": "x"}, tolerance=tolerance)
                    true = np.cos(find_anomaly(c[:, None], times.astype(WIDE))) - c[:, None]
                    self.check(chart, "F", true, 1e-3)

    def test_reductions_across_pericentres(self):
        c = ECCENTRICITIES.astype(WIDE)
        chart = orbit(t=190, output={"low": "min(x)", "drift": "mean(x')"}, tolerance=1e-10)
        self.check(chart, "low", -1 - c, 1e-4)
        self.check(chart, "drift", (np.cos(find_anomaly(c, WIDE(190))) - 1) / 190, 1e-2)

    def test_times_within_a_passage_have_infinite_errors(self):
        for output in "x'(60*pi)", "max(x, t > 60*pi)", "last(x > 0)":
            with self.subTest(output):
                chart = orbit(ECCENTRICITIES[-2:], t=190, output={"F": output, "G": "x(190)"})
                assert_array_equal(chart.error["F"], np.inf)

    def test_an_event_that_a_passage_grazes_is_undecided(self):
        events = {"hit": {"when": "x > g*(1 - c) + (t < 186)"}}
        chart = orbit(t=190, g=[0.5, 1, 2], events=events, output="count(hit)", tolerance=1e-10)
        assert_array_equal(chart["F"][:, ::2], [[1, 0]] * 8)
        assert_array_equal(chart.error["F"], [[0, np.inf, 0]] * 8)

    def test_a_step_may_start_within_the_error_of_a_grazed_event(self):
        c = 1 - np.geomspace(3e-3, 1e-3, 200)
        events = {"hit": {"when": "x > 1 - c + (t < 186)"}}
        chart = orbit(c, t=190, events=events, output="count(hit)", tolerance=1e-10)
        assert_array_equal(chart.error["F"], np.inf)

    def test_collapsing_bubble(self):
        """The radius returns to 1, because the Rayleigh-Plesset equation conserves an energy."""
        job = {"start": {"R": 1, "R'": 0}, "t": 50, "p": np.geomspace(3e-5, 2e-4, 8)}
        chart = solve("R*R'' + 1.5*R'^2 = p/R^4.2 - 1", output="max(R, t > 45)", **job)
        self.check(chart, "F", 1, 1e-6)

    def test_spikes_of_an_exponential_neuron(self):
        """The equation is linear in exp(-x)."""
        currents = np.linspace(0.5, 2, 8)
        p = currents.astype(WIDE)
        period = np.log((1 + p) / (1 + p * np.exp(WIDE(-28)))) / p
        events = {"spike": {"when": "x > 28", "set": {"x": 0}}}
        output = {"X": "x(10)", "N": "count(spike)", "T": "last(spike)"}
        job = {"start": {"x": 0}, "t": 10, "p": currents, "events": events, "output": output}
        for tolerance in 1e-4, 1e-10:
            chart = solve("x' = p + exp(x)", tolerance=tolerance, **job)
            self.check(chart, "X", -np.log(((1 + p) * np.exp(-p * (10 % period)) - 1) / p), 1e-4)
            self.check(chart, "N", 10 // period, 1)
            self.check(chart, "T", 10 // period * period, 1e-4)

    def test_a_switch_in_time_must_not_meet_a_passage(self):
        job = {"start": {"x": 0, "u": 0}, "t": 9.5, "p": [8.5, 9], "output": "u(9.5)"}
        events = {"spike": {"when": "x > 28", "set": {"x": 0}}}
        equations = ["x' = exp(x)", "u' = 1 + (t > p*(1 - exp(-28)) - 1e-13)*exp(x)"]
        chart = solve(equations, events=events, **job)
        assert_array_equal(np.isinf(chart.error["F"]), [False, True])

    def test_an_uncertain_departure_from_a_saddle_is_no_passage(self):
        job = {"start": {"x": "exp(log(p)) - p"}, "t": 1e6 + 99, "p": [3, 5], "output": "x(end)"}
        assert_array_equal(solve("x' = (t > 1e6)*(x - x^3)", **job).error["F"], np.inf)


if __name__ == "__main__":
    unittest.main()
