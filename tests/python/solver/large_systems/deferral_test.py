"""A large point goes to implicit steps only if they pay."""

import unittest

import numpy as np
from true_values import assert_all_done, assert_covers
from work import list_finishers, solve_and_count

CURVATURE = "(u[(j + 1) % N] - 2*u[j] + u[(j - 1) % N])"
SLOPE = "(u[(j + 1) % N] - u[(j - 1) % N])/2"
N = 400
ANGLE = 2 * np.pi / N


def solve_ring(equation, start="cos(2*pi*j/N)", t=1, c=(1,), **keys):
    keys = {"tolerance": 1e-7, "atol": 1e-9, "output": {"F": "re(u[0](end))"}} | keys
    start = {"u[j]": start} | ({"u[j]'": 0} if "''" in equation else {})
    return solve_and_count(equation, index={"j": "N"}, N=N, start=start, t=t, c=list(c), **keys)


class Transport(unittest.TestCase):
    DRIFT = f"u[j]' = N*(c*{CURVATURE} - {SLOPE})"

    def find_drift(self, c, t):
        return np.exp(N * t * (2 * np.array(c) * (np.cos(ANGLE) - 1) - 1j * np.sin(ANGLE))).real

    def test_a_drift_returns_before_the_eigenvalues(self):
        chart, work = solve_ring(self.DRIFT, t=3, c=[3])
        self.assertEqual(list_finishers(work), {"runge-kutta": 1})
        self.assertTrue(0 < work["taylor"].steps < 50, work)
        assert_all_done(chart, self.find_drift(3, 3), 1e-6, slack=1e-12)

    def test_stiff_diffusion_keeps_radau_steps(self):
        """The mean of a formula rules out BDF steps."""
        c, keys = [3, 1000, 2.5], {"t": 3, "output": {"F": "u[0](end)", "G": "mean(u[0]^2)"}}
        chart, work = solve_ring(self.DRIFT, c=c, **keys)
        self.assertEqual(list_finishers(work), {"runge-kutta": 2, "taylor": 1})
        assert_all_done(chart, self.find_drift(c, 3), 1e-6, slack=1e-12)
        self.assertEqual(chart["F"][2], solve_ring(self.DRIFT, c=c[2:], **keys)[0]["F"][0])

    def test_steps_below_the_limit_of_stability_do_not_keep_a_stiff_column(self):
        """At a tight tolerance, the stiffness reduces the order of the explicit steps."""
        equations = [
            "r[j] = 200*(18*c[j]/(1 + 2*c[j]) - q[j])",
            "b[j] = where(j > 0, c[j - 1], 1)",
            "c[j]' = 225*(c[min(j + 1, 149)] - c[j]) + 375*(b[j] - c[j]) - 1.5*r[j]",
            "q[j]' = r[j]",
        ]
        keys = {"index": {"j": 150}, "start": {"c": 0, "q": 0}, "t": 30}
        chart, work = solve_and_count(equations, **keys, output={"F": "q[149](end)"})
        self.assertEqual(list_finishers(work), {"taylor": 1})
        self.assertLess(work["runge-kutta"].steps, 2000)
        assert_all_done(chart, 6, 1e-7)

    def test_waves_return(self):
        frequency = 2 * N * np.sin(ANGLE / 2)
        for equation, true in (
            (f"u[j]'' = c*N^2*{CURVATURE}", np.cos(10 * frequency)),
            (f"u[j]' = i*c*N*{CURVATURE}", np.cos(10 * frequency**2 / N)),
        ):
            with self.subTest(equation):
                chart, work = solve_ring(equation, t=10, tolerance=1e-3, atol=1e-6)
                self.assertEqual(list_finishers(work), {"runge-kutta": 1})
                self.assertLess(work["taylor"].steps, work["runge-kutta"].steps / 10)
                assert_all_done(chart, true, 1e-3, slack=1e-12)


class GatedCells(unittest.TestCase):
    def test_a_wave_gets_bdf_or_rosenbrock_steps(self):
        """Each cell passes the removable singularity of its gate, where a Radau step would end."""
        equations = [
            f"u[j]' = c*{CURVATURE} + u[j]*(1 - u[j]^2) + 0.5*m[j]",
            "m[j]' = 1e4*(u[j]/(1 - exp(-u[j]))*(1 - m[j]) - m[j])",
        ]
        keys = {"index": {"j": "N"}, "N": 140, "start": {"u[j]": "2*(j < 9) - 0.8", "m": 0.4}}
        keys |= {"t": 30, "c": [4], "output": {"F": "u[60](end)"}, "tolerance": 1e-4, "atol": 1e-7}
        true, series = solve_and_count(equations, **keys, solver="taylor")
        self.assertGreater(series["taylor"].steps, 100)
        for solver, more in ("bdf", {}), ("rosenbrock", {"G": "mean(u[0]^2)"}):
            chart, work = solve_and_count(equations, **keys | {"output": keys["output"] | more})
            self.assertEqual(list_finishers(work), {solver: 1})
            assert_covers(chart, true["F"], 1e-3, slack=true.error["F"])

    def test_radau_steps_return_a_cable_whose_seams_cost_more_than_its_stiffness(self):
        """The cells are those of Hodgkin and Huxley. G rules out BDF steps."""
        equations = [
            "r(x) = x/(1 - exp(-x))",
            "V[j]' = 120*m[j]^3*h[j]*(50 - V[j]) - 36*n[j]^4*(V[j] + 77) - 0.3*(V[j] + 54.4)"
            " + 120*(V[max(j - 1, 0)] - 2*V[j] + V[min(j + 1, 49)])"
            " + 400*(j < 3)*exp(-4*(t - 2)^2)",
            "m[j]' = r((V[j] + 40)/10)*(1 - m[j]) - 4*exp(-(V[j] + 65)/18)*m[j]",
            "h[j]' = 0.07*exp(-(V[j] + 65)/20)*(1 - h[j]) - h[j]/(1 + exp(-(V[j] + 35)/10))",
            "n[j]' = 0.1*r((V[j] + 55)/10)*(1 - n[j]) - 0.125*exp(-(V[j] + 65)/80)*n[j]",
        ]
        job = {"index": {"j": 50}, "start": {"V": -65, "m": 0.053, "h": 0.596, "n": 0.318}, "t": 25}
        job |= {"output": {"F": "V[49](end)", "G": "mean(V[0]^2)"}, "tolerance": 1e-8}
        chart, work = solve_and_count(equations, **job)
        true, series = solve_and_count(equations, **job, solver="taylor")
        self.assertEqual(list_finishers(work), {"runge-kutta": 1})
        self.assertTrue(0 < work["taylor"].steps < series["taylor"].steps / 2, work)
        assert_covers(chart, true["F"], 1e-6, slack=true.error["F"])

    def test_a_spiking_cable_repeats_its_rosenbrock_steps(self):
        """The cells are those of Wang and Buzsaki. The first attempt misses the tolerance in the
        shorter span, and its two solutions part in the longer one. G rules out BDF steps."""
        equations = [
            "r(x) = x/(1 - exp(-x))",
            "m[j] = 1/(1 + 4*exp(-(V[j] + 60)/18)/r((V[j] + 35)/10))",
            "V[j]' = 35*m[j]^3*h[j]*(55 - V[j]) - 9*n[j]^4*(V[j] + 90) - 0.1*(V[j] + 65)"
            " + 1000*(V[max(j - 1, 0)] - 2*V[j] + V[min(j + 1, 39)]) + 20*(j < 4)",
            "h[j]' = 0.35*exp(-(V[j] + 58)/20)*(1 - h[j]) - 5*h[j]/(1 + exp(-(V[j] + 28)/10))",
            "n[j]' = 0.5*r((V[j] + 34)/10)*(1 - n[j]) - 0.625*exp(-(V[j] + 44)/80)*n[j]",
        ]
        keys = {"index": {"j": 40}, "start": {"V": -64, "h": 0.78, "n": 0.09}}
        for t in 60, 100:
            with self.subTest(t):
                job = keys | {"t": t, "output": {"F": "V[39](end)", "G": "mean(V[0]^2)"}}
                chart, work = solve_and_count(equations, **job, tolerance=1e-3)
                true, _ = solve_and_count(equations, **job, tolerance=1e-6, solver="taylor")
                self.assertEqual(list_finishers(work), {"rosenbrock": 1})
                self.assertGreater(work["rosenbrock"].attempts, 1)
                assert_covers(chart, true["F"], 0.1, slack=true.error["F"])


if __name__ == "__main__":
    unittest.main()
