"""Difficult second-order equations, whose solutions are known in closed form or to many digits."""

import unittest
import warnings

import hillsweep as hs
import numpy as np
from numpy import cos, exp, pi, sin, sqrt
from numpy.testing import assert_array_equal, assert_array_less
from repository import ROOT
from scipy.special import ellipj
from true_values import FINITE, assert_all_done, assert_covers, second_order, system

DONE, FAILED, OVERFLOW = 1, 2, 3


def solve(force, start, t, output="z({})", **keys):
    """Braces in the output stand for the final time."""
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(second_order(force, start, t, output.format(t)), threads=1, **keys)


class ClosedForms(unittest.TestCase):
    def check(self, force, start, t, true, distance=1e-9, output="z({})", **keys):
        """The stated error covers the true one, which is at most `distance`."""
        with self.subTest(force, start=start, t=t, output=output):
            chart = solve(force, start, t, output, **keys)
            assert_covers(chart, true, np.inf if distance is np.inf else FINITE, rtol=2.0**-52)
            assert_covers((chart["F"], distance), true, np.inf)

    def check_cosine(self, force, t, tolerance, factor=1):
        """The solution is cos(factor a t)."""
        a = np.linspace(1, 2, 33)
        with self.subTest(force, t=t, tolerance=tolerance):
            chart = solve(force, [1, 0], t, a=a, tolerance=tolerance)
            assert_covers(chart, cos(factor * a * t), 3 * tolerance)

    def assert_reason(self, reason, force, start, t, **keys):
        with self.assertWarnsRegex(hs.PointsWarning, reason):
            return hs.solve(second_order(force, start, t, f"z({t})"), **keys)

    def test_the_damped_pendulum_in_quadruple_precision(self):
        q, a, *true = np.loadtxt(ROOT / "tests/truth/general/pendulum.txt")[:, 2:].T
        t, size = np.linspace(0, 10, 201)[157], 1 + np.hypot(*true)
        job = {"equations": "z'' = -a*z' - q*sin(z)", "start": {"z": 1, "z'": 0}, "t": t}
        job["output"] = {"z": f"z({t})", "dz": f"z'({t})", "lnabs": f"lnabs(z({t}))"}
        for tolerance in 1e-6, 1e-9, 1e-11:
            chart = hs.solve(job, points={"q": q, "a": a}, tolerance=tolerance)
            for name, x in zip(("z", "dz"), true, strict=True):
                assert_all_done(chart, x, name=name)
                assert_array_less(abs(chart[name] - x), tolerance * size)
            assert_covers(chart, np.log(abs(true[0])), name="lnabs", rtol=2.0**-52)
            least = np.fmax(abs(chart["z"] - true[0]), 1e-3 * tolerance * size)
            self.assertLess(np.median(chart.error["z"] / least), 100)

    def test_phase_errors_add_up_over_160_swings(self):
        self.check("-sin(z)", [1, 0], 1000, -0.0274501621280459344, 1e-3, tolerance=1e-4)

    def test_the_jacobian_varies_faster_than_the_solution(self):
        for force in (
            "-a^2*z*(1 + (z^2 + z'^2/a^2 - 1)/4)",
            "-a^2*z - 2*(z^2 + z'^2/a^2 - 1)*z'",
            "-a^2*cos(a*t) - (2 + cos(9*t))*sin(z - cos(a*t))",
            "-a^2*cos(a*t) - 4*t^2*sin(z - cos(a*t))",
        ):
            self.check_cosine(force, 20, 1e-3)
            self.check_cosine(force, 20, 1e-9)

    def test_errors_grow_only_as_a_power_if_the_frequency_depends_on_the_amplitude(self):
        for t in 200, 2000:
            self.check_cosine("-a^2*z*(1 + 4*(z^2 + z'^2/a^2 - 1))", t, 1e-3)
        self.check_cosine("-a^2*z*(z^2 + z'^2/a^2) + 1e-30*t*z", 15000, 1e-3)

    def test_an_equilibrium(self):
        self.check_cosine("-0.1*z' + a*(z - z^3)", 30, 1e-9, factor=0)

    def test_narrow_pulses_and_a_narrow_step_of_the_potential(self):
        for s in 0.1, 1e-3, 1e-6, 1e-9:
            tails = (np.arctan(30 / s) + np.arctan(20 / s)) / pi
            self.check(f"exp(-((t - 20)/{s})^2)/{s}", [0, 0], 50, sqrt(pi), output="z'({})")
            self.check(f"{s}/(pi*((t - 20)^2 + {s}^2))", [0, 0], 50, tails, output="z'({})")
            hill = f"-0.05/{s}*(1 - tanh((z - 5)/{s})^2)"
            self.check(hill, [0, 1], 50, sqrt(0.8), np.inf if s < 1e-5 else 1e-9, "z'({})")

    def test_taylor_series_most_of_whose_terms_vanish(self):
        for case in (
            ("6*z^2 + t", [0, 0], 2, 2.571954424999856),
            ("t - z^9", [0, 0], 3, 0.52707963346990494),
            ("t - z^9", [1e-8, 0], 3, 0.5270796394831635),
            ("-z^7", [0, 1], 10, -1.045555249120635),
            ("sin(t^7) - 0.1*z^3", [0, 0], 2, 0.22105148612850445),
            ("1e-3 - z^25", [0, 0], 100, 0.10614933584162611),
            ("cos(t) - z^11", [0, 0], 2, 1.1058648242873712),
            ("sin(t) - z^7", [0, 0], 2, 1.0729885787261118),
            ("t*sin(t) - z^5", [0, 0], 2, 1.0021279821365456),
            ("max(t - 2, 0)^9 - z^9", [0, 0], 4, 1.7696008494606588),
        ):
            self.check(*case)
        for z, true in (0, -0.58473549754836551), (1e-9, -0.58473549631996469):
            self.check("-0.5 - 3*abs(z)^3", [z, 0], 1.5, true, 1e-4, tolerance=1e-4)
        self.check("t^16", [0, 0], 1.5, 4.8297120262594769, 1e-6, tolerance=1e-6)
        pushed = 125 + 15 / 4 * (cos(10) - 1) - 3 / 8 * (cos(20) - 1) + (cos(30) - 1) / 36
        self.check("(1 - cos(t))^3", [1, 0], 10, 1 + pushed, 1e-6)

    def test_forces_that_begin_as_a_fractional_power(self):
        self.check("-z*sqrt(abs(z))", [0, 1], 6, -0.4299089565694)
        self.check("0.1*cos(t) - max(z, 0)^1.5", [0, 0], 6, -0.37106699262593)
        self.check("z*z' + sqrt(t)", [1, 0.5], 0.7, 1.686764888124168)

    def test_crossings_of_the_level_at_which_the_equation_switches(self):
        self.check("-z - 10*max(z - 1, 0)", [0.1, 2.5], 9, 4, output="count(z = 1)")
        self.check("-z - sign(z)", [0.1, 0.5], 9, 7, output="count(z = 0)")
        self.check("-sin(2*pi*mod(z, 1))", [0.2, 2], 10, 19, output="count(sin(pi*z) = 0)")

    def test_a_solution_that_decays_beside_one_that_grows(self):
        self.check("z", [-1, 1], 100, -exp(-80), np.inf, "max(z, 79 < t < 80)")
        self.check("z", [-1, 1], 100, 0, np.inf, "count(abs(z) > 50)")

    def test_step_responses(self):
        grid = {"q": np.linspace(0, 0.9, 50), "a": np.linspace(0.5, 12, 50)}
        q, a = np.meshgrid(*grid.values(), indexing="ij")
        d = a * sqrt(1 - q * q)
        true = (1 - exp(-q * a * 7.5) * (cos(d * 7.5) + q * a / d * sin(d * 7.5))) / a**2
        chart = solve("step(t - 7.5) - 2*q*a*z' - a^2*z", [0, 0], 15, **grid)
        assert_all_done(chart, true, 1e-8, slack=1e-15)

    def test_free_motion_under_jumps_and_pulses(self):
        rest = 7 - 2 * pi
        self.check("sign(sin(2*t)) + sign(sin(t))", [0, 0], 7, 1.5 * pi**2 + rest**2, 1e-8)
        rest = 50 - 15 * pi
        self.check("sign(sin(t))", [0, 0], 50, 7.5 * pi**2 + pi * rest - rest**2 / 2, 1e-8)
        self.check("exp(500*(cos(t) - 1))", [0, 0], 100, 89.25378358648892, 1e-7)
        self.check("sin(t/2)^50", [0, 0], 50, 140.34000919443656, 1e-7)

    def test_jumps_of_the_drive_and_of_the_force(self):
        for t, true in (3, 0), (8, [[0, 12.5], [12.5, 25]]):
            keys = {"w": "step(t - 3)", "q": [0, 1], "a": [0, 1]}
            self.check("q*w + a*step(t - 3)", [0, 0], t, np.array(true), 1e-12, **keys)
        a = np.array([1, 2, 3])  # the motion consists of parabolas
        quarter = sqrt(2 / a)
        turns = np.round(7.85 / (2 * quarter))
        true = (-1) ** turns * (1 - a * (7.85 - 2 * quarter * turns) ** 2 / 2)
        self.check("-a*sign(z)", [1, 0], 7.85, true, 1e-8, a=a)

    def test_femtoseconds(self):
        self.check("-1e31*z", [1, 0], 1e-13, cos(sqrt(1e5)), 1e-8)

    def test_dry_friction(self):
        self.check("-z - 0.1*sign(z')", [1, 0], 9, 0.1 + 0.5 * cos(9), 1e-8)
        for friction in (
            "0.3*sign(z')",
            "0.3*abs(z')/z'",
            "0.3*z'/abs(2*z')/0.5",
            "0.3*step(z') + 0.3*step(-z')",
            "0.2*sign(z') + 0.1*sign(-3*z')",
        ):
            self.check(f"-z - {friction}", [1, 0], 30, -0.2, 1e-12)
            self.check(f"-z - {friction}", [1, 0], 30, 0, 0, "z'({})")
        for t in 3, 8, 15:  # the mass slips from t = 3 on
            self.check("0.1*t - z - 0.3*sign(z')", [0, 0], t, 0.1 * (t - 3 - sin(t - 3)), 1e-10)

    def test_sliding_on_a_belt_and_on_the_switching_line_of_a_relay(self):
        caught, belt = np.arcsin(0.2), "-z - 0.5*sign(z' - 0.1)"
        self.check(belt, [0, 0], 3, 0.5 * (1 - cos(caught)) + 0.1 * (3 - caught), 1e-12)
        self.check(belt, [0, 0], 9, 0.5 + 0.1 * sin(9 - caught - 5 * cos(caught)), 1e-10)
        for output, true in ("z({})", exp(-10)), ("z'({})", -exp(-10) / 2):
            self.check("-z - 2*sign(z' + z/2)", [1, -0.5], 20, true, 1e-12, output)

    def test_stiff_equations(self):
        follower = (1e6 * exp(100j) / (1e6 - 1 + 1e4j)).real
        self.check("-1e6*(z - cos(t)) - 1e4*z'", [0, 0], 100, follower, 1e-10)
        for tolerance, distance in (1e-9, 1e-9), (1e-12, 1e-11):
            van_der_pol = "1000*(1 - z^2)*z' - z", [2, 0], 2000, 1.706167732170465
            self.check(*van_der_pol, distance, tolerance=tolerance)
        self.check("-1e7*z' - max(z, -9)", [1, 0], 10, exp(-1e-6) * (1 + 1e-14))

    def test_ever_faster_rotation(self):
        rotor, z, dz = ("2*z' - 4*sin(z)", [1, 0], 5), -8937.63467675596474, -17877.8820983135982
        self.check(*rotor, z, 1e-3, tolerance=1e-6)
        self.check(*rotor, dz, 2e-2, "z'({})", tolerance=1e-6)
        self.check(*rotor, z, 1e-6, tolerance=1e-10)
        chirp = "1 + cos(20*t^2) - 10*z' - 25*z"
        self.check(chirp, [1, 0], 20, 0.0399999166364059594, 1e-8, tolerance=1e-7)

    def test_poles(self):
        """The solution is 1/(t - a)^2."""
        a, job = np.array([-3, -0.5, 0.7, 2, 8]), ("6*z^2", ["1/a^2", "2/a^3"])
        self.check(*job, 0.5, 1 / (0.5 - a) ** 2, 1e-9 * (1 + 1 / (0.5 - a) ** 2), a=a)
        chart = self.assert_reason(r"beyond t = 0\.7", *job, 3, a=a)
        assert_array_equal(chart.status, [DONE, DONE, FAILED, FAILED, DONE])
        assert_array_equal(np.isnan(chart["F"]), chart.status == FAILED)

    def test_overflow(self):
        chart = solve("a*z", [1, 0], 10, a=[1e4, -1, 6e3, 4])
        assert_array_equal(chart.status, [OVERFLOW, DONE] * 2)
        assert_array_equal([chart["F"][::2], chart.error["F"][::2]], np.inf)
        assert_covers((chart["F"][1::2], chart.error["F"][1::2]), [cos(10), np.cosh(20)])

    def test_points_that_must_fail(self):
        self.assert_reason("chattering", "-sign(z) - 0.5*sign(z')", [1, 0], 9)
        self.assert_reason("beyond t = ", "-z + log(9 - t)*z^3", [1, 0], 10)
        chart = self.assert_reason("not a finite number", "-z + sqrt(a)", [1, 0], 9, a=[-1, 1])
        assert_array_equal(chart.status, [FAILED, DONE])

    def test_nothing_is_evaluated_outside_the_time_span(self):
        w = "sqrt(12 - t)*sqrt(t)"
        chart = solve(f"-(a + q*w)*z + {w}", [1, 0], 12, w=w, q=[0, 2, 4], a=np.linspace(-2, 7, 5))
        assert_array_equal(chart.status, DONE)

    def test_a_background_that_depends_on_an_axis(self):
        """y is A cn(A t), and Lamé's equation has the solutions cn and dn."""
        amplitudes = np.linspace(0.5, 2, 7)
        equations = ["y'' = -y^3", "z'' = -(c*A^2 + y^2)*z"]
        job = system(equations, {"y": "A", "y'": 0, "z": 1, "z'": 0}, 15, "z(15)")
        chart = hs.solve(job, c=[0, -0.5], A=amplitudes, threads=1)
        assert_all_done(chart, ellipj(15 * amplitudes, 0.5)[1:3], 1e-8, slack=1e-13)

    def test_a_narrow_pulse_in_a_linear_background(self):
        equations = ["y'' = -(1 + 1e4*exp(-((t - 3)/1e-5)^2))*y", "z'' = -(a + q*y)*z"]
        job = system(equations, {"y": 1, "y'": 0, "z": 1, "z'": 0}, 10, "z(10)")
        job["grid"] = {"q": np.linspace(0, 1, 40), "a": np.linspace(1, 7, 40)}
        chart, single = (hs.solve(job, solver=x, threads=1) for x in ("auto", "taylor"))
        assert_all_done(chart, single["F"], 1e-10, slack=single.error["F"])

    def test_a_point_has_the_same_bits_without_its_neighbours(self):
        for force, side in (
            ("-max(z, 0)^1.5 - min(z, 0) - 0.1*z'", 20),
            ("-z - q*sign(z') + cos(a*t)", 20),
            ("-3000*q*(z' + sin(z)) - a*z", 7),
        ):
            grid = {"q": np.linspace(0, 1, side), "a": np.linspace(0.5, 2, side)}
            plan = hs.plan(second_order(force, ["a", "q"], 20, "z(20)"), **grid)
            q, a = (x.ravel() for x in np.meshgrid(*grid.values()))
            together = plan(q=q, a=a)["F"]
            alone = [plan(q=x, a=y)["F"] for x, y in zip(q[::7], a[::7], strict=True)]
            assert_array_equal(alone, together[::7])
            self.assertTrue(np.isfinite(together).all())


if __name__ == "__main__":
    unittest.main()
