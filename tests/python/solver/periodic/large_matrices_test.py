"""The work for the fundamental matrix of a long chain, whose distant entries rise slowly from 0."""

import unittest

import numpy as np
from scipy.integrate import solve_ivp
from true_values import assert_all_done, assert_covers
from work import solve_and_count

NEIGHBOURS = "where(j > 0, x[j - 1], 0) + where(j < N - 1, x[j + 1], 0) - 2*x[j]"


def solve(equations, cells, **keys):
    chart, work = solve_and_count(equations, index={"j": "N"}, N=cells, **keys)
    return chart, work["taylor"]


def list_modes(cells):
    """The eigenvalues of minus the second difference."""
    return (2 * np.sin(np.arange(1, cells + 1) * np.pi / (2 * cells + 2))) ** 2


def find_growth_rate(stiffness):
    """Of one mode of the modulated chain."""

    def rates(t, y):
        return np.r_[y[2:], -0.02 * y[2:] - (stiffness + 0.8 * np.cos(2.25 * t)) * y[:2]]

    period = 2 * np.pi / 2.25
    end = solve_ivp(rates, (0, period), [1, 0, 0, 1], "DOP853", rtol=1e-13, atol=1e-14).y[:, -1]
    return np.log(abs(np.linalg.eigvals(end.reshape(2, 2))).max()) / period


class Floquet(unittest.TestCase):
    def test_a_column_takes_few_steps_in_any_units(self):
        force = f"0.3*({NEIGHBOURS}) - (1 + 0.8*cos(2.25*t))*x[j]"
        equations = ["x[j]' = p[j]/m", f"p[j]' = m*({force}) - 0.02*p[j]"]
        true = max(map(find_growth_rate, 1 + 0.3 * list_modes(16)))
        for mass in 1, 1e-30, 1e30:
            with self.subTest(mass=mass):
                chart, work = solve(equations, 16, m=mass, output={"F": "mu"})
                assert_all_done(chart, true, 1e-9, slack=1e-11)
                self.assertLess(work.steps, (40 if mass == 1 else 100) * work.finished)

    def test_a_strong_decay_keeps_its_digits(self):
        """The multipliers are below 1e-100."""
        chart, _ = solve(f"x[j]' = 1200*(1 + 0.5*cos(t))*({NEIGHBOURS})", 16, output={"F": "mu"})
        assert_covers(chart, -1200 * list_modes(16)[0], 1e-6, slack=1e-12)

    def test_a_tiny_forcing_has_its_periodic_state(self):
        equation = f"x[j]' = {NEIGHBOURS} - (1 + 0.5*cos(t))*x[j] + f*(j == 0)*cos(9*t)"
        keys = {"start": "periodic", "t": 1, "output": {"F": "x[1](1)/f"}}
        plain, _ = solve(equation, 16, f=1, **keys)
        assert_covers(solve(equation, 16, f=1e-40, **keys)[0], plain["F"], 1e-10, slack=1e-13)


class Orbits(unittest.TestCase):
    def test_the_jacobian_is_integrated_only_a_few_times(self):
        """The first mode of the chain solves its equation."""
        mode = "sin(pi*(j + 1)/(N + 1))"
        drive = f"{mode}*(0.5*{list_modes(12)[0]}*sin(t) + 0.5*cos(t)) + ({mode}*sin(t))^3"
        equation = f"x[j]'' = 0.5*({NEIGHBOURS}) - 0.5*x[j]' - x[j] - x[j]^3 + {drive}"
        keys = {"start": {"x": 0.01, "x[j]'": mode}, "steady": {"section": "period", "after": 20}}
        chart, work = solve(equation, 12, output={"F": "x[3]'(0)"}, **keys)
        assert_covers(chart, np.sin(4 * np.pi / 13), 1e-9, slack=1e-14)
        self.assertLess(work.attempts, 16)

    def test_no_orbit_is_found_just_beyond_a_fold(self):
        equations = ["u' = r + (u - sin(t))^2 + cos(t)", "x[j]' = where(j > 0, x[j - 1], u) - x[j]"]
        unknowns = {"u": "u0"} | {f"x[{j}]": f"x{j}" for j in range(6)}
        keys = {
            "start": unknowns,
            "find": dict.fromkeys(unknowns.values(), -0.2),
            "such_that": [f"{x}(2*pi) = {value}" for x, value in unknowns.items()],
        }
        r = np.array([-1e-2, -1e-6, 1e-13, 1e-10])
        with self.assertWarns(Warning):
            chart, _ = solve(equations, 6, r=r, t="2*pi", output={"F": "u0"}, **keys)
        self.assertTrue((abs(chart["F"][:2] + np.sqrt(-r[:2])) <= chart.error["F"][:2]).all())
        self.assertTrue(np.isnan(chart["F"][2:]).all())


if __name__ == "__main__":
    unittest.main()
