"""A Lyapunov exponent does not depend on an accidental symmetry of the start."""

import unittest

import hillsweep as hs
import numpy as np
from numpy.testing import assert_array_equal
from scipy.integrate import solve_ivp
from scipy.special import lambertw
from true_values import assert_covers

SOLVERS = "taylor", "runge-kutta"
# The sum decays at the rate 1. The difference leaves 0 at the rate 3, and settles at the rate 6.
PAIR = ["x' = -x + 2*(x - y) - (x - y)^3", "y' = -y - 2*(x - y) + (x - y)^3"]


def solve(equations, start, t=100, **keys):
    keys["output"] = {"F": f"lyapunov(t > {t / 2})"} | keys.get("output", {})
    return hs.solve(equations, start=start, t=t, threads=1, **keys)


def find_exponent_of_pattern():
    """Returns that of the Turing pattern on which a ring of six Brusselators settles."""
    ring = np.roll(np.eye(6), 1, 0) + np.roll(np.eye(6), -1, 0) - 2 * np.eye(6)

    def rates(t, y):
        u, v = y[:6], y[6:]
        return [*(1 - 2.8 * u + u**2 * v + 0.1 * ring @ u), *(1.8 * u - u**2 * v + 3 * ring @ v)]

    start = np.repeat([1.1, 1.7], 6) * (1 + 1e-15 * np.sin(np.arange(12) ** 2))
    end = solve_ivp(rates, (0, 1000), start, rtol=1e-10, atol=1e-12).y[:, -1]
    jacobian = np.imag([rates(0, end + 1e-20j * e) for e in np.eye(12)]) / 1e-20
    return np.linalg.eigvals(jacobian).real.max()


class Displaced(unittest.TestCase):
    def test_a_uniform_ring_forms_its_pattern(self):
        equations = [
            "u[j]' = 1 - 2.8*u[j] + u[j]^2*v[j] + 0.1*(u[(j + 1) % 6] + u[(j - 1) % 6] - 2*u[j])",
            "v[j]' = 1.8*u[j] - u[j]^2*v[j] + 3*(v[(j + 1) % 6] + v[(j - 1) % 6] - 2*v[j])",
        ]
        true = find_exponent_of_pattern()
        for solver in SOLVERS:
            keys = {"index": {"j": 6}, "a": [1, 1.1, 1.5, 2], "solver": solver}
            assert_covers(solve(equations, {"u": "a", "v": 1.7}, 1000, **keys), true, 0.01)

    def test_equal_constants_and_axes(self):
        for solver in SOLVERS:
            for start, grid in ({"x": 2, "y": 2}, {}), ({"x": "a", "y": 1}, {"a": [0.5, 1, 1.5]}):
                with self.subTest(solver, start=start):
                    assert_covers(solve(PAIR, start, **grid, solver=solver), -1, 0.01)

    def test_a_toggle_switch_that_starts_from_small_values(self):
        equations = ["x' = 4/(1 + y^2) - x", "y' = 4/(1 + x^2) - y"]
        keys = {"a": np.geomspace(1e-12, 0.1, 12), "output": {"G": "x(10) - y(10)"}}
        for solver in SOLVERS:
            chart = solve(equations, {"x": "a", "y": "a"}, 400, solver=solver, **keys)
            assert_covers(chart, -0.5, 0.01)
            assert_covers(chart, 0, 1e-8, name="G")

    def test_units_that_start_at_zero(self):
        toggle, a = ["u' = a/(1 + v^2) - u", "v' = a/(1 + u^2) - v"], np.array([5, 10.0])
        ring = "p[j]' = a/(1 + p[(j + 2) % 3]^4) - p[j]"
        for solver in SOLVERS:
            keys = {"t": 1000, "a": a, "solver": solver}
            assert_covers(solve(toggle, {"u": 0, "v": 0}, **keys), 2 / a - 1, 0.01)
            chart = solve(toggle, {"u": "b", "v": 0}, b=[0, 1], **keys)
            assert_covers(chart, 2 / a - 1, 0.01)
            assert_covers(solve(ring, {"p": 0}, index={"j": 3}, **keys), 0, 0.01)

    def test_zeros_of_different_variables_change_no_exponent(self):
        driven = "x'' + 0.2*x' + x + x^3 = 0.1*cos(2*t)"
        assert_covers(solve(driven, {"x": 0, "x'": 0}, 1000), -0.1, 0.01)
        lorenz = ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"]
        assert_covers(solve(lorenz, {"x": 0, "y": 1, "z": 0}, 2000), 0.9056, 0.1)

    def test_units_that_first_approach_each_other(self):
        equations = [text.replace("2*", "2*tanh(t - 10)*") for text in PAIR]
        for solver in SOLVERS:
            keys = {"a": np.linspace(1, 2, 20), "solver": solver}
            assert_covers(solve(equations, {"x": "a", "y": "a"}, 400, **keys), -1, 0.01)

    def test_the_mode_that_has_grown_hides_no_slower_one(self):
        equations = ["x' = x*(1 - x)", "y' = -0.1*y"]
        for solver in SOLVERS:
            chart = solve(PAIR, {"x": "a", "y": "a"}, a=np.linspace(0.1, 5, 50), solver=solver)
            assert_covers(chart, -1, 0.01)
            chart = solve(equations, {"x": "a", "y": 1}, 600, a=[1e-20, 1e-100], solver=solver)
            assert_covers(chart, -0.1, 0.01)

    def test_delay_equations(self):
        true = lambertw(-0.1).real / 0.1
        pair = ["x' = -x(t - 0.1) + g", "y' = -y(t - 0.1) - g"]
        keys = {"let": {"g": "2*(x - y) - (x - y)^3"}, "a": np.linspace(0.1, 5, 12)}
        for history in "a", "a*cos(t)":
            assert_covers(solve(pair, {"x": history, "y": history}, **keys), true, 0.01)
        equations = ["x' = x*(1 - x(t - 0.1))", "y' = -0.1*y"]
        assert_covers(solve(equations, {"x": "a", "y": 1}, 600, a=[1e-20, 1e-100]), -0.1, 0.01)

    def test_other_outputs_cover_the_exact_start(self):
        output = {"G": "x(1e-9)", "H": "x(3) - y(3)"}
        for solver in SOLVERS:
            chart = solve(PAIR, {"x": 1, "y": 1}, output=output, solver=solver)
            assert_covers(chart, np.exp(-1e-9), 1e-11, name="G")
            assert_covers(chart, 0, 1e-6, name="H")

    def test_a_branch_that_is_not_taken_may_be_undefined(self):
        term = " + where(x > 10, sqrt(log(x - 9)), 0)"
        assert_covers(solve([PAIR[0] + term, PAIR[1]], {"x": "a", "y": "a"}, a=[1, 2]), -1, 0.01)


class Exact(unittest.TestCase):
    def test_a_job_without_the_exponent(self):
        job = {"start": {"x": 1, "y": 1}, "t": 1, "output": {"F": "x(1) - y(1)"}}
        assert_array_equal(hs.solve(PAIR, **job)["F"], 0)

    def test_a_job_of_format_1(self):
        job = {"format": 1, "equations": PAIR, "t": 1, "grid": {"a": [1, 2]}}
        job["output"] = {"F": "x(1) - y(1)", "G": "lyapunov"}
        with self.assertRaisesRegex(hs.JobError, "read-only"):
            hs.solve(job | {"start": {"x": "a", "y": "a"}})
        self.assertEqual(hs.solve(job | {"start": {"x": "a", "y": 0}}).job["format"], 4)

    def test_a_delay_equation_of_format_2(self):
        job = {"format": 2, "equations": ["x' = -y(t - 1)", "y' = -x(t - 1)"], "t": 1}
        job["output"] = {"F": "lyapunov"}
        with self.assertRaisesRegex(hs.JobError, "read-only"):
            hs.solve(job | {"start": {"x": 1, "y": 1}})
        self.assertEqual(hs.solve(job | {"start": {"x": 1, "y": 2}}).job["format"], 4)

    def test_a_swept_start_beside_a_zero(self):
        job = {"start": {"x": "a", "x'": 0}, "t": 500, "a": np.linspace(0.2, 3, 8)}
        assert_array_equal(solve("x'' + sin(x) = 0", **job, output={"G": "x(end)"}).status, 1)

    def test_a_flag(self):
        """The exponent is that of the flag, 0. If the flag were not 1, it would be 1."""
        equations = ["x' = where(on == 1, -2*x, x)", "on' = 0", "y' = -y"]
        events = {"off": {"when": "x > 5", "set": {"on": 0}}}
        assert_covers(solve(equations, dict.fromkeys(["x", "on", "y"], 1), events=events), 0, 1e-3)

    def test_zeros(self):
        equations = ["x' = x*(1 - x)", "y' = 2*y*(1 - y)"]
        assert_covers(solve(equations, {"x": "a", "y": "a"}, a=[0, 0.5]), [2, -1], 0.01)

    def test_an_equilibrium_or_an_absent_species_at_zero(self):
        chart = solve("x'' + 0.3*x' - x + x^3 = 0", {"x": 0, "x'": 0}, 400)
        assert_covers(chart, np.sqrt(1.0225) - 0.15, 0.01)
        equations = ["N' = N*(1 - N - a - b)", "a' = a*(N - 0.2)", "b' = b*(N - 3)"]
        assert_covers(solve(equations, {"N": 0.5, "a": 0, "b": 0}, 300), 0.8, 0.01)

    def test_thresholds_and_the_edges_of_domains(self):
        for rate, true in (
            ("-x*(1 + sqrt(1 - x))", -2),
            ("(2 - x)*(1 + sqrt(x - 1))", -2),
            ("(2 - x)*(1 + sqrt(1 + sqrt(x - 1)))", -1 - 2**0.5),
            ("where(x < 1, 0, 2 - x)", -1),
        ):
            for start, grid in ({"x": 1, "y": 1}, {}), ({"x": "a", "y": "a"}, {"a": [1]}):
                with self.subTest(rate, start=start):
                    assert_covers(solve([f"x' = {rate}", "y' = -3*y"], start, **grid), true, 0.01)


if __name__ == "__main__":
    unittest.main()
