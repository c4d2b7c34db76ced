"""Floquet outputs of `equations` jobs: periods, backgrounds, verdicts, and charts against points.

solver/floquet/floquet_judge_test.c compares random systems with a reference.
"""

import unittest

import all_methods
import hillsweep as hs
import numpy as np
import work
from scipy import special

COUPLED = ["x'' + (a + q*cos(t))*x = k*(y - x)", "y'' + 2*y = k*(x - y)"]


def solve(equations, output, **keys):
    return all_methods.solve_quietly({"equations": equations, "output": output, **keys})


class Case(unittest.TestCase):
    def check(self, chart, name, truth, most=1e-9):
        """The stated error covers the true one, and is useful."""
        error = chart.error[name]
        np.testing.assert_array_less(abs(chart[name] - truth), error + 1e-15 * abs(truth) + 1e-300)
        np.testing.assert_array_less(error, most * np.maximum(1, abs(truth)))

    def refuse(self, text, *arguments, **keys):
        with self.assertRaisesRegex(hs.JobError, text):
            solve(*arguments, **keys)


def driven(term):
    """Three states, so that no method for Hill's equation applies."""
    return [f"u' = -(2 + {term})*u + v", "v' = -v + w", "w' = -w"]


class Periods(Case):
    def test_the_smallest_common_period_is_derived(self):
        for term, period in {
            "cos(2*t)": np.pi,
            "cos(t)^2": np.pi,
            "abs(sin(t))": np.pi,
            "sin(t)*cos(t)": np.pi,
            "sin(t + sin(t))": 2 * np.pi,
            "cos(1.7*t) + sin(t + 1)": 20 * np.pi,
            "cos(2*t) + 1e-30*cos(t/3)": 6 * np.pi,
            "mod(t, 3)": 3,
            "t - 0.3*floor(t/0.3)": 0.3,
            "(-1)^floor(t)": 2,
            "cos(2*pi*t)*step(8 - mod(t, 10))": 10,
        }.items():
            with self.subTest(term):
                self.check(solve(driven(term), ["period"]), "period", period)

    def test_a_period_follows_its_axis(self):
        omega = np.array([-2, 0.5, 3])
        chart = solve(driven("cos(W*t) + sin(1.5*W*t)"), ["period", "mu"], grid={"W": omega})
        self.check(chart, "period", 4 * np.pi / abs(omega))
        self.check(chart, "mu", -np.ones(3), 1e-4)  # a double multiplier

    def test_terms_without_a_period_are_refused(self):
        for term in ("cos(t) + 1e-30*cos(sqrt(2)*t)", "1e-30*t", "cos(t^2)", "step(t - 1e6)"):
            with self.subTest(term):
                self.refuse("no common period", driven(term), ["mu"])
                self.refuse("stated period", driven(term), ["mu"], period="2*pi")

    def test_a_declared_period_is_verified(self):
        self.refuse("^period: .*6.28", driven("cos(t)"), ["mu"], period="pi")
        self.refuse("stated period", driven("cos(t)"), ["mu"], period=6.28)
        trace = np.exp(-8 * np.pi) + 2 * np.exp(-4 * np.pi)
        self.check(solve(driven("cos(t)"), ["trace"], period="4*pi"), "trace", trace)
        self.check(solve(driven("cos(t)"), ["trace"], period=12.56637), "trace", trace, 1e-6)

    def test_a_period_that_holds_at_some_points_fails_the_others(self):
        keys = {"period": "2*pi"}
        chart = solve(driven("cos(n*t)"), ["trace"], grid={"n": [1, 1.5, 2]}, **keys)
        self.assertEqual(np.isnan(chart["trace"]).tolist(), [False, True, False])
        self.refuse("stated period", driven("cos(n*t)"), ["mu"], grid={"n": [0.3, 0.4]}, **keys)

    def test_a_table_is_compared_with_itself(self):
        t = np.linspace(0, 4, 401)
        data = {"W": {"table": {"t": t, "w": np.cos(np.pi * t)}}}
        trace = np.exp(-4) + 2 * np.exp(-2)
        chart = solve(driven("W(t)"), ["trace"], data=data, period=2)
        self.assertAlmostEqual(float(chart["trace"]), trace, 6)
        self.refuse("stated period", driven("W(t)"), ["trace"], data=data, period=1.9)

    def test_forcing_is_left_out(self):
        equations = ["u' = -(1 + cos(2*t))*u + v + t", "v' = -2*v + w", "w' = -3*w + sin(t)"]
        trace = sum(np.exp(-k * np.pi) for k in (1, 2, 3))
        self.check(solve(equations, ["trace"]), "trace", trace)
        self.refuse("no common period", equations, {"u0": "u(0)"}, start="periodic")

    def test_constant_coefficients_need_none(self):
        equations = ["x'' + c*x' + 2*x = y", "y'' + c*y' + 2*y = x"]
        c = np.array([-0.5, 0, 1])
        chart = solve(equations, ["mu", "stable"], grid={"c": c})
        self.check(chart, "mu", -c / 2)
        self.assertEqual(chart["stable"].tolist(), [-1, 1, 1])
        self.refuse("period", equations, ["trace"], grid={"c": c})


class Backgrounds(Case):
    RESPONSE = ("u' = -(1 + cos(y))*u + v", "v' = -3*v + w", "w' = -4*w")

    def solve(self, equation, start, output=("period",), **keys):
        return solve([equation, *self.RESPONSE], list(output), start=start, **keys)

    def test_a_pendulum_has_its_full_period(self):
        amplitude = np.array([0, 1e-8, 1, 3, 3.14])
        chart = self.solve("y'' = -sin(y)", {"y": "A", "y'": 0}, grid={"A": amplitude})
        self.check(chart, "period", 4 * special.ellipkm1(np.cos(amplitude / 2) ** 2), 1e-7)

    def test_an_angle_returns_after_a_turn(self):
        speed = np.array([2.1, -5])
        chart = self.solve("y'' = -sin(y)", {"y": 0, "y'": "s"}, grid={"s": speed})
        self.check(chart, "period", 4 / abs(speed) * special.ellipk(4 / speed**2))
        chart = self.solve("y' = s", {"y": 1}, ["period", "mu"], grid={"s": speed})
        self.check(chart, "period", 2 * np.pi / abs(speed))
        self.check(chart, "mu", -np.ones(2))

    def test_the_time_scale_does_not_matter(self):
        scale = np.array([1e-7, 1, 1e9])
        chart = self.solve("y'' = -s^2*y^3", {"y": 0, "y'": "s/sqrt(2)"}, grid={"s": scale})
        chart_period = 4 * special.ellipk(0.5) / scale
        self.check(chart, "period", chart_period)

    def test_time_dependent_terms_join_the_period(self):
        equations = ["y'' = -y", "u' = -(2 + y + cos(1.5*t))*u"]
        chart = solve(equations, ["period", "mu"], start={"y": 1, "y'": 0})
        self.check(chart, "period", 4 * np.pi)
        self.check(chart, "mu", -2)

    def test_a_declared_period_is_verified(self):
        start = {"y": 1, "y'": 0}
        self.check(self.solve("y'' = -y", start, period="4*pi"), "period", 4 * np.pi)
        self.check(self.solve("y'' = -y", start, period=6.283185), "period", 2 * np.pi, 1e-6)
        self.check(self.solve("y'' = -y", start, period="pi"), "period", np.pi)  # that of cos(y)
        with self.assertRaisesRegex(hs.JobError, "background.*stated period"):
            self.solve("y'' = -y", start, period="2*pi/3")

    def test_a_background_without_a_period_is_refused(self):
        for equation in ("y'' = -y - 1e-8*y'", "y'' = -y - 3*y'", "y'' = -sin(y) + cos(t)"):
            with (
                self.subTest(equation),
                self.assertRaisesRegex(hs.JobError, "solution never returns"),
            ):
                self.solve(equation, {"y": 1, "y'": 0})

    def test_the_search_ends_once_the_background_has_reached_a_limit_cycle(self):
        with self.assertRaisesRegex(hs.JobError, "approaches a periodic orbit"):
            self.solve("y'' = 10*(1 - y^2)*y' - y", {"y": 2, "y'": 0})

    def test_the_search_ends_if_one_variable_drifts_while_another_oscillates(self):
        equations = ["y'' + y = 0", "r' = 1", "z'' + (2 + y + 1/r)*z = 0"]
        start = {"y": 1, "y'": 0, "r": 100}

        def refuse():
            with self.assertRaisesRegex(hs.JobError, "never returns(.|\n)*lyapunov"):
                hs.solve(equations, start=start, output="mu", threads=1)

        self.assertLess(work.count(refuse)[1]["taylor"].steps, 10**6)

    def test_near_returns_do_not_end_the_search(self):
        equations = ["y'' = -y", "z'' = -(n/m)^2*z", "u' = -(2 + y + z)*u"]
        grid = {"n": [1, 11, 23], "m": [2, 7, 12], "A": [1e-4, 1e-2, 1]}
        start = {"y": 1, "y'": 0, "z": "A", "z'": 0}
        chart = solve(equations, ["period"], start=start, grid=grid)
        self.check(chart, "period", 2 * np.pi * np.broadcast_to([[2], [7], [12]], (3, 3, 3)), 1e-6)

    def test_the_linearisation_about_an_orbit_has_the_multiplier_one(self):
        equations = ["p' = -q + p*(1 - p^2 - q^2)", "q' = p + q*(1 - p^2 - q^2)"]
        equations += ["u' = (1 - 3*p^2 - q^2)*u - (1 + 2*p*q)*v"]
        equations += ["v' = (1 - 2*p*q)*u + (1 - p^2 - 3*q^2)*v"]
        output = {"first": "re(multiplier[0])", "second": "re(multiplier[1])"}
        chart = solve(equations, output, start={"p": 1, "q": 0})
        self.check(chart, "first", 1)
        self.check(chart, "second", np.exp(-4 * np.pi))


class Verdicts(Case):
    def verdict(self, equations, **let):
        return float(
            solve(equations, ["stable"], let={"a": 0.6, "q": 0.1, "k": 0.2} | let)["stable"]
        )

    def test_undamped_systems_are_stable(self):
        for name, equations in {
            "symmetric": COUPLED,
            "masses": ["5*x'' + (a + q*sin(t))*x = k*(y - x)", "0.7*y'' + 2*y = k*(x - y)"],
            "gyroscopic": ["x'' + k*y' + (a + q*sin(t))*x = 0", "y'' - k*x' + 2*y = 0"],
            "reversible": ["x'' + a*x = q*cos(t)*y", "y'' + 2*y = q*cos(2*t)*x"],
            "uncoupled twins": ["x'' + (a + q*cos(t))*x = 0", "y'' + (a - q*cos(t))*y = 0"],
            "ring of three": [
                f"x{k}'' + (a + q*cos(t))*x{k} = k*(x{(k + 1) % 3} + x{(k + 2) % 3} - 2*x{k})"
                for k in range(3)
            ],
            "unitary, degenerate": ["i*u' = q*cos(t)*v", "i*v' = q*cos(t)*u"],
            "Bogoliubov": ["i*u' = 0.3*u + q*exp(i*t)*conj(u)"],
        }.items():
            with self.subTest(name):
                self.assertEqual(self.verdict(equations), 1)

    def test_no_damping_is_too_small_to_count(self):
        equations = ["x'' + c*x' + (a + q*cos(t))*x = k*(y - x)", COUPLED[1]]
        for c, verdict in {1e-8: 1, 1e-25: 0, 0: 1, -1e-25: 0, -1e-8: -1}.items():
            self.assertEqual(self.verdict(equations, c=c), verdict)

    def test_free_motion_is_not_called_stable(self):
        equations = ["x'' = (a + q*cos(t))*(y - x)", "y'' = (a + q*cos(t))*(x - y)"]
        self.assertEqual(self.verdict(equations), 0)
        resonant = ["x'' + (a + q*cos(t))*x = 0", "y'' + (a + q*cos(t))*y = x"]
        self.assertEqual(self.verdict(resonant), 0)

    def test_growth_and_decay_beyond_the_range_of_a_double(self):
        rate = np.array([-400, -60, 60, 400])
        equations = ["u' = (r + cos(t))*u + 0.2*v", "v' = (r + cos(t))*v - 0.2*u"]
        output = {"mu": "mu", "stable": "stable", "E": "quasienergy[1]"}
        chart = solve(equations, output, grid={"r": rate})
        self.check(chart, "mu", rate)
        self.check(chart, "E", 0.2)
        self.assertEqual(chart["stable"].tolist(), [1, 1, -1, -1])


class Multipliers(Case):
    def test_complex_variables_have_one_multiplier_each(self):
        equations = ["u' = (-0.1 + 0.3*i + cos(t))*u + v", "v' = (-0.1 - 0.4*i)*v"]
        output = {"first": "arg(multiplier[0])", "E": "quasienergy[0]", "T": "im(trace)"}
        chart = solve(equations, output)
        self.check(chart, "first", 0.6 * np.pi)
        self.check(chart, "E", -0.3)
        self.check(chart, "T", np.exp(-0.2 * np.pi) * (np.sin(0.6 * np.pi) - np.sin(0.8 * np.pi)))
        self.refuse("multiplier", equations, {"E": "quasienergy[2]"})
        solve([equations[0], "v' = i*conj(v)"], {"E": "quasienergy[3]"})

    def test_errors_cover_an_argument_that_may_wrap_around(self):
        equations = ["i*u' = (0.5 + cos(t))*u", "i*v' = 0.1*v"]
        chart = solve(equations, {"E": "quasienergy[0]"})
        for truth in (-0.5, 0.1):
            self.assertLessEqual(abs(chart["E"] - truth), chart.error["E"])

    def test_a_periodic_start_stays_periodic(self):
        omega = np.linspace(0.5, 2, 4)
        equations = ["x'' + 0.1*x' + x = cos(W*t)", "y' = x - y"]
        chart = solve(equations, {"y0": "y(0)"}, start="periodic", grid={"W": omega})
        self.check(chart, "y0", (1 / (1 - omega**2 + 0.1j * omega) / (1 + 1j * omega)).real)
        chart = solve(["x' = cos(t)", "y' = x - y"], {"y0": "y(0)"}, start="periodic")
        self.assertTrue(np.isnan(chart["y0"]))

    def test_a_nonlinear_system_has_none(self):
        self.refuse("linear", ["x'' + sin(x) = cos(t) + y", "y' = x"], ["mu"])


class Charts(Case):
    def compare(self, equations, grid, output=("mu", "stable"), **keys):
        """A chart, which is interpolated, against single points, which are not."""
        job = {"equations": equations, "output": list(output), "grid": grid, **keys}
        chart = all_methods.solve(job)
        again = all_methods.solve(job, threads=2)
        few = {name: values[::5] for name, values in grid.items()}
        points = all_methods.solve(job | {"grid": few})
        at = (slice(None, None, 5),) * len(grid)
        for name in output:
            self.assertEqual(chart[name].tobytes(), again[name].tobytes())
            allowed = chart.error[name][at] + points.error[name]
            self.assertTrue(np.all(abs(chart[name][at] - points[name]) <= allowed))
        return chart

    def test_a_stability_chart_is_decided(self):
        grid = {"a": np.linspace(-0.5, 2, 100), "q": np.linspace(0.01, 1, 90)}
        chart = self.compare(COUPLED, grid, let={"k": 0.3})
        self.assertEqual(set(chart["stable"].flat), {-1, 1})
        self.assertLess(chart.error["mu"].max(), 1e-8)

    def test_a_damping_axis_may_start_at_zero(self):
        grid = {"c": np.linspace(0, 0.1, 60), "a": np.linspace(0.1, 2, 80)}
        equations = ["x'' + c*x' + (a + 0.2*cos(t))*x = k*(y - x)", COUPLED[1]]
        chart = self.compare(equations, grid, let={"k": 0.3})
        self.assertEqual(set(chart["stable"][0]), {-1, 1})

    def test_further_axes_in_any_place(self):
        grid = {
            "a": np.linspace(0, 1, 50),
            "k": [0.1, 0.2],
            "q": np.linspace(0, 1, 60),
            "s": [1, 2],
        }
        self.compare(["x'' + s*x'/50 + (a + q*cos(t))*x = k*(y - x)", COUPLED[1]], grid)

    def test_features_between_the_nodes_are_seen(self):
        grid = {"a": np.linspace(0, 1, 81), "q": np.linspace(0, 1, 81)}
        for k in (
            "exp(-1e7*(q - 0.25)^2)",
            "step(q - 0.99999)",
            "abs(a - q)",
            "step(q - mod(t, 2*pi))",
        ):
            with self.subTest(k):
                self.compare(COUPLED, grid, let={"k": k})


if __name__ == "__main__":
    unittest.main()
