"""The outputs mu and stable of linear delay equations."""

import os
import subprocess
import sys
import unittest
import warnings

import hillsweep as hs
import numpy as np
from delay_exponents import lambert, on_lattice, polish
from second_python import needs_second_python

SCALAR = "x' = a*x + b*x(t - tau)"
MATHIEU = "x'' + 0.1*x' + (d + cos(t))*x = b*x(t - 2*pi)"
TURNING = "x'' + 2*zeta*f*x' + f^2*x = w*f^2*(x(t - tau) - x)"


def solve(equations, output="mu", **keys):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return hs.solve(equations, output=output, threads=1, **keys)


def gauge(g, slope):
    """The equation of exp(g(t)) x, where x solves SCALAR. It has the same growth rate."""
    delayed = g.replace("@", "(t - tau)")
    return f"x' = (a + {slope})*x + b*exp({g} - ({delayed}))*x(t - tau)".replace("@", "t")


class Case(unittest.TestCase):
    def check(self, chart, truth, most=1e-8):
        """The stated error covers the true one, and is useful."""
        error = np.asarray(chart.error["mu"])
        np.testing.assert_array_less(abs(chart["mu"] - truth), error + 1e-14 * np.abs(truth))
        np.testing.assert_array_less(error, most * np.maximum(1, np.abs(truth)))

    def check_scalar(self, rows, equations=SCALAR, most=1e-8, **keys):
        points = dict(zip(("a", "b", "tau"), np.array(rows, float).T, strict=True))
        self.check(solve(equations, points=points, **keys), [lambert(*row) for row in rows], most)


class ConstantCoefficients(Case):
    def test_delays_from_zero_to_long(self):
        self.check_scalar([(-0.1, -1, tau) for tau in (0, 1e-300, 1e-9, 0.01, 0.5, 2, 20, 500)])

    def test_fast_growth_and_decay(self):
        self.check_scalar(
            [
                (5, 1, 100),
                (-100, 1e-10, 1),
                (-600, 1e-100, 1),
                (-50, 0, 100),
                (0, -1e6, 1e-7),
                (-30, -29, 3),
                (0, 1e8, 1),
                (0, 0, 1),
            ],
            most=1e-7,
        )
        self.check(solve("x' = 1000*x + x(t - 10)"), 1000)

    def test_a_double_root_has_half_the_digits(self):
        self.check(solve("x' = -x(t - 1)/e"), -1, most=1e-5)
        self.check(solve("x'' = b*x(t - 1)", b=[0]), 0, most=1e-5)

    def test_a_complex_variable(self):
        phases = np.linspace(0, np.pi, 5)
        chart = solve("z' = (0.1 + 3*i)*z + 0.4*exp(i*phi)*z(t - 6)", phi=phases)
        self.check(chart, [lambert(0.1 + 3j, 0.4 * np.exp(1j * phi), 6) for phi in phases])

    def test_the_lobes_of_turning_in_any_units(self):
        zeta, lobe, omega = 0.02, np.array([1, 2, 10, 60]), np.sqrt(1.04)
        w = ((omega**2 - 1) ** 2 + (2 * zeta * omega) ** 2) / (2 * (omega**2 - 1))
        tau = 2 * (lobe * np.pi - np.arctan((omega**2 - 1) / (2 * zeta * omega))) / omega
        for f in 1, 5000, 1e-6:
            chart = solve(
                TURNING,
                ["mu", "stable"],
                zeta=zeta,
                f=f,
                tau=tau / f,
                w=w * np.array([0.99, 1, 1.01]),
            )
            np.testing.assert_array_equal(chart["stable"], [[1, 0, -1]] * len(lobe))
            np.testing.assert_array_less(chart.error["mu"], 1e-9 * f)

    def test_a_fast_mode_that_dominates_is_found(self):
        chart = solve(["x' = -0.1*x + 0.01*x(t - 1)", "y'' + 0.1*y' + 400^2*y = 80*y(t - 1)"])
        terms = [(np.array([[0, 1], [-160000, -0.1]]), 0), (np.array([[0, 0], [80, 0]]), 1)]
        self.check(chart, polish(400j, terms).real)

    def test_a_fast_decay_needs_no_short_pieces(self):
        chart = solve(["x' = u", "u' = -1e6*(u + 1.2*x(t - 1))"])
        terms = [(np.array([[0, 1], [0, -1e6]]), 0), (np.array([[0, 0], [-1.2e6, 0]]), 1)]
        self.check(chart, polish(-0.2 + 1.4j, terms).real, most=1e-5)

    def test_a_delay_without_feedback(self):
        self.check(solve(["x' = -50*x", "y' = -40*y + 1000*x(t - 3)"]), -40)

    def test_a_chain_of_equal_units(self):
        platoon = [
            "x0' = -x0(t - 1)",
            *(f"x{j}' = x{j - 1}(t - 1) - x{j}(t - 1)" for j in range(1, 9)),
        ]
        self.check(solve(platoon), lambert(0, -1, 1))

    def test_a_multiple_root_of_coupled_units(self):
        rng = np.random.default_rng(0)
        for n in 3, 6:
            upper = np.eye(n) + np.triu(rng.integers(-1, 2, (n, n)), 1)
            basis = upper.T @ upper
            nilpotent = np.round(basis @ np.eye(n, k=1) @ np.linalg.inv(basis))
            lags = np.linspace(0.5, 5, 4)
            chart = solve(
                "x[j]' = sum(N[j,k]*x[k], k)/8 - x[j](t - tau)",
                let={"N": nilpotent},
                index={"j": n, "k": n},
                tau=lags,
            )
            self.check(chart, [lambert(0, -1, lag) for lag in lags], most=0.1)

    def test_terms_that_cancel(self):
        self.check(solve("x' = x(t - 1) - x(t - 1)"), 0)

    def test_forcing_does_not_matter(self):
        self.check_scalar([(-0.1, -1, 2)], SCALAR + " + 1 + sin(t) + t^2")


class PeriodicCoefficients(Case):
    ROWS = tuple((-0.2, -0.9, tau) for tau in (0, 1e-7, 0.3, 1, 2**0.5, 2 * np.pi, 23.4))

    def test_the_delayed_mathieu_equation(self):
        points = {"d": [-0.5, 0.8, 2, 3, 4.5], "b": [-1, 0.3, -0.4, -0.15, 0.6]}
        true = [
            0.39388203147524,
            0.09570857616365,
            0.05073540023995,
            -0.14826283470027,
            -0.00991009218196,
        ]
        self.check(solve(MATHIEU, points=points), true)

    def test_any_ratio_of_delay_and_period(self):
        for w in 0.1, 1, 40:
            self.check_scalar(self.ROWS, gauge("sin(w*@)", "w*cos(w*@)"), w=w)

    def test_jumps(self):
        self.check_scalar(self.ROWS, gauge("abs(mod(@, 2) - 1)", "sign(mod(@, 2) - 1)"))

    def test_more_images_of_jumps_than_pieces(self):
        steps, back = 151, (13, 47, 110)
        terms = "3*(mod(t, 1) < 30/151)*x(t - 13/151) - 2*x(t - 47/151) + x(t - 110/151)"
        weights = lambda t: [3.0 * (t < 30 / steps)], lambda t: [-2], lambda t: [1]
        true = on_lattice(lambda t: [[-1]], list(zip(weights, back, strict=True)), 1, steps, 3)
        self.check(solve(f"x' = -x + {terms}"), true)

    def test_a_narrow_pulse_is_found(self):
        chart = solve(
            "x' = -x + exp(-((mod(t, 1) - 0.37)/s)^2)/s*x + b*x(t - 1)", s=[1e-2, 1e-5], b=0.5
        )
        self.check(chart, lambert(np.sqrt(np.pi) - 1, 0.5, 1))

    def test_a_singular_coefficient(self):
        powers = np.array([0.75, -0.25])
        chart = solve("x' = -x - mod(t, 1)^p*x(t - 1)", p=powers, tolerance=1e-6)
        self.check(chart, [lambert(-1, -1 / (1 + p), 1) for p in powers], most=1e-5)

    def test_milling(self):
        def force(t, period):
            angle = np.pi * (0.8 + t / period)
            return 0.8 * (t < 0.2 * period) * np.sin(angle) * (np.cos(angle) + np.sin(angle) / 3)

        periods = [7.0, 20.0, 90.0]
        chart = solve(
            "x'' + 0.022*x' + x = 0.8*(mod(t, P) < 0.2*P)*force*(x(t - P) - x)",
            let={"force": "sin(phi)*(cos(phi) + sin(phi)/3)", "phi": "pi*(0.8 + t/P)"},
            P=periods,
        )
        self.check(
            chart,
            [
                on_lattice(
                    lambda t, p=p: [[0, 1], [-1 - force(t, p), -0.022]],
                    [(lambda t, p=p: [0, force(t, p)], 50)],
                    p,
                    50,
                )
                for p in periods
            ],
        )

    def test_a_stated_period_is_verified(self):
        equation = gauge("sin(n*@)", "n*cos(n*@)")
        chart = solve(equation, a=-0.2, b=-0.9, tau=1, n=[1, 2, 2.5], period="2*pi")
        np.testing.assert_allclose(chart["mu"], [lambert(-0.2, -0.9, 1)] * 2 + [np.nan], 1e-8)
        self.check_scalar(self.ROWS[2:], gauge("sin(@)", "cos(@)"), most=0.1, period=6.283185)


class Jobs(Case):
    def test_refusals(self):
        for text, equations, keys in (
            ("is nonlinear", "x' = -x*x(t - 1)", {}),
            ("is nonlinear", "x' = -sin(x(t - 1))", {}),
            (
                "has events",
                "x' = -x(t - 1)",
                {"events": {"kick": {"every": 1, "set": {"x": "2*x"}}}},
            ),
            ("no common period", "x' = -t*x(t - 1)", {}),
            ("stated period is wrong", "x' = cos(t)*x(t - 1)", {"period": 3}),
            *(
                ("request mu or stable", "x'' = cos(t)*x(t - 1)", {"output": output})
                for output in ("trace", "nu", "abs(multiplier[0])", "quasienergy[0]")
            ),
        ):
            with self.subTest(equations, **keys), self.assertRaisesRegex(hs.JobError, text):
                solve(equations, **keys)

    def test_bad_points_fail_alone(self):
        points = {"k": [1, 1, 0, 1e-14], "tau": [1, -1, 1, 1]}
        with self.assertWarnsRegex(Warning, "a delay is negative"):
            chart = hs.solve("x'' + x/k = x(t - tau)", output=["mu", "stable"], points=points)
        for name in chart:
            np.testing.assert_array_equal(np.isnan(chart[name]), [False, True, True, True])

    def test_beside_outputs_of_the_trajectory(self):
        chart = solve("x' = -k*x(t - 1)", {"mu": "mu", "x": "x(2)"}, start={"x": 1}, t=2, k=[1, 2])
        self.check(chart, [lambert(0, -k, 1) for k in (1, 2)])
        np.testing.assert_allclose(chart["x"], [-0.5, -1], 1e-8)

    def test_the_critical_delay_is_found(self):
        chart = solve(
            "x' = -k*x(t - tau)",
            "tau",
            k=[1, 2],
            find={"tau": {"from": 0.1, "to": 3}},
            such_that="mu = 0",
        )
        np.testing.assert_allclose(chart["tau"], [np.pi / 2, np.pi / 4], 1e-8)

    @needs_second_python
    def test_the_bytes_depend_on_the_point_alone(self):
        equation = "x'' + (1 + step(sin(t) - 0.3))*x = 0.2*x(t - tau)"
        lags = [9.0, 0.0, 0.5, 30.0]
        chart = solve(equation, tau=[3.0, *lags[::-1]])
        expected = (chart["mu"][:0:-1].tobytes() + chart.error["mu"][:0:-1].tobytes()).hex()
        script = (
            f"import hillsweep as hs; c = hs.solve({equation!r}, tau={lags}, output='mu');"
            "print((c['mu'].tobytes() + c.error['mu'].tobytes()).hex())"
        )
        for environment in os.environ, os.environ | {"HILLSWEEP_ISA": "portable"}:
            run = subprocess.run(
                [sys.executable, "-c", script],
                env=environment,
                capture_output=True,
                text=True,
                check=True,
            )
            self.assertEqual(run.stdout.strip(), expected)


if __name__ == "__main__":
    unittest.main()
