"""The choice between Runge-Kutta steps and Taylor series, for a job and for its single points."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import hillsweep as hs
import numpy as np
from local_pool import BIN
from numpy.testing import assert_array_equal, assert_array_less
from scipy.integrate import solve_ivp
from true_values import assert_covers
from work import solve_and_count

Job = dict[str, Any]
DONE = 1
IZHIKEVICH = "0.04*v[j]^2 + 5*v[j] + 140"


def find_method(job: Job) -> str:
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "job.json").write_text(json.dumps(job))
        command = [str(BIN / "hillsweep"), "check", "job.json", "--json"]
        return str(json.loads(subprocess.check_output(command, cwd=folder))["method"])


def make_field(rate: str, **let: str) -> Job:
    return {
        "equations": [f"u[j]' = {rate}"],
        "index": {"j": 24, "k": 24},
        "let": {f"{name}[k]": text for name, text in let.items()},
        "start": {"u[j]": "sin(pi*j/12)"},
        "t": 0.5,
        "grid": {"p": [1, 1.5]},
        "output": {"F": "u[3](end)"},
    }


def make_neurons(rate: str) -> Job:
    return {
        "equations": [f"v[j]' = {rate} - u[j] + p + j/5", "u[j]' = 0.02*(0.2*v[j] - u[j])"],
        "index": {"j": 16},
        "start": {"v": -65, "u": -13},
        "events": {"spike[j]": {"when": "v[j] > 30", "set": {"v[j]": -65, "u[j]": "u[j] + 8"}}},
        "t": 5,
        "grid": {"p": [6, 8]},
        "output": {"F": "v[0](end)"},
    }


class Products(unittest.TestCase):
    def test_two_successive_products_have_a_costly_jacobian(self) -> None:
        for term in "y[k]", "tanh(y[k])":
            rate = f"p*sum(cos(j*j + 7*j*k)*{term}, k)/24 - u[j]^3"
            job = make_field(rate, y="sum(sin(k*k + 3*j*k + 1)*u[j], j)")
            self.assertIn("Runge", find_method(job), term)

    def test_a_node_of_an_odd_solution_needs_no_other_attempt(self) -> None:
        """Burgers' equation by a sine transform. Another attempt would change the output F."""
        rate = "-sum((k < 12)*k*y[k]*(u[j]*cos(pi*j*k/12) + p*k*sin(pi*j*k/12)/50), k)"
        rate += " + u[(j + 1) % 24] + u[(j - 1) % 24] - 2*u[j]"
        job = make_field(rate, y="sum(sin(pi*j*k/12)*u[j], j)/12") | {"tolerance": 1e-6}
        self.assertIn("Runge", find_method(job))
        chart = hs.solve(job | {"output": job["output"] | {"node": "u[12](end)"}})
        assert_array_equal(chart.status, DONE)
        assert_array_equal(chart["F"], hs.solve(job)["F"])
        assert_array_less(abs(chart["node"]), chart.error["node"])

        job["start"]["u[j]"] += " + 1e-7"
        chart = hs.solve(job | {"output": {"node": "u[12](end)"}})
        assert_array_equal(chart.status, DONE)
        assert_array_less(chart.error["node"], 1e-4 * chart["node"])


class Neurons(unittest.TestCase):
    def test_only_a_blow_up_favours_taylor_series(self) -> None:
        for rate in IZHIKEVICH, "0.7*(v[j] + 60)*(v[j] + 40)/p", "exp((v[j] + 50)/20) - v[j]/9":
            self.assertIn("Taylor", find_method(make_neurons(rate)), rate)
        for rate in "-v[j]/9", "u[j]*(v[j] - 50)/99", "-0.001*v[j]^2", "1/(1 + exp(v[j]/9))":
            self.assertIn("Runge", find_method(make_neurons(rate)), rate)
        self.assertIn("Runge", find_method(make_neurons(IZHIKEVICH) | {"index": {"j": 200}}))

    def test_a_single_point_takes_the_explicit_steps_of_a_sweep(self) -> None:
        job = make_neurons(IZHIKEVICH) | {"t": 100, "tolerance": 1e-12}
        single, pair = (solve_and_count(job, p=p)[1]["taylor"].steps for p in ([6], [6, 6]))
        self.assertAlmostEqual(2 * single / pair, 1, delta=0.05)


class Sizes(unittest.TestCase):
    def test_the_required_gain_falls_with_the_size(self) -> None:
        ring = "x[j]'' = p*(sin(x[(j + 1) % N] - x[j]) + sin(x[(j - 1) % N] - x[j])) - x[j]'/3"
        for size, tolerance, method in (
            (5, 1e-3, "Taylor"),
            (6, 1e-3, "Runge"),
            (6, 1e-7, "Taylor"),
            (20, 1e-7, "Runge"),
            (20, 1e-11, "Taylor"),
        ):
            job = {"equations": ring.replace("N", str(size)), "index": {"j": size}}
            job |= {"start": {"x[j]": "j/9", "x'": 0}, "grid": {"p": [1, 2]}}
            job |= {"t": [0, 1, 2], "output": {"F": "x[0]"}, "tolerance": tolerance}
            self.assertIn(method, find_method(job), (size, tolerance))

    def test_a_pulsed_linear_system_counts_as_nonlinear(self) -> None:
        job = {"index": {"j": 16}, "start": {"c[j]": "1/(1 + j)"}, "t": 10, "tolerance": 1e-6}
        job |= {"grid": {"p": [1, 2]}, "output": {"F": "abs(c[1](end))"}}
        for drive, method in ("p*exp(-(t - 5)^2)", "Runge"), ("p", "Taylor"):
            rate = f"i*j*c[j] + i*{drive}*(c[(j + 1) % 16] + c[(j - 1) % 16])"
            self.assertIn(method, find_method(job | {"equations": f"c[j]' = {rate}"}), drive)


def make_maser(**keys: Any) -> Job:
    """Modes grow from tiny seeds until they exhaust their gain."""
    return {
        "equations": [
            "a[j]' = (i*(80 + j) - 0.1)*a[j] + g*n[j]*Z",
            "n[j]' = -4e-14*n[j]*re(Z*conj(a[j]))^2/(re(a[j])^2 + im(a[j])^2)",
        ],
        "index": {"j": 8, "k": 8},
        "let": {"Z": "sum(a[k], k)"},
        "start": {"a[j]": "5e-5*exp(i*j^2)", "n": 5e15},
        "t": 0.06,
        "grid": {"g": [1e-14]},
        "output": {"F": "re(Z(end))"},
    } | keys


def integrate_maser(tolerance: float) -> float:
    def rates(t: float, y: np.ndarray) -> np.ndarray:
        a, n = y[:8], y[8:].real
        field = a.sum()
        loss = 4e-14 * n * (field * a.conj()).real ** 2 / abs(a) ** 2
        return np.concatenate([(1j * (80 + np.arange(8)) - 0.1) * a + 1e-14 * n * field, -loss])

    start = np.concatenate([5e-5 * np.exp(1j * np.arange(8) ** 2), np.full(8, 5e15)])
    end = solve_ivp(rates, (0, 0.06), start, "DOP853", rtol=tolerance, atol=1e-6 * tolerance).y
    return float(end[:8, -1].sum().real)


class Points(unittest.TestCase):
    def solve(self, job: Job, is_deferred: bool) -> Any:
        chart, work = solve_and_count(job)
        assert_array_equal(chart.status, DONE)
        self.assertGreater(work["runge-kutta"].attempts, 0)
        self.assertEqual(work["taylor"].finished > 0, is_deferred)
        return chart

    def test_local_control_resolves_seeds_with_runge_kutta_steps(self) -> None:
        true = integrate_maser(1e-12)
        for tolerance in 1e-3, 1e-6:
            chart = self.solve(make_maser(tolerance=tolerance, error_control="local"), False)
            self.assertLess(abs(chart["F"][0] - true), abs(integrate_maser(tolerance) - true))

    def test_a_point_that_diverges_from_its_seeds_is_repeated_for_them(self) -> None:
        """Taylor series would give an error below the tolerance, at a far higher price."""
        job = {
            "equations": [
                "d[j]' = -d[j]/50 - 4*b*d[j]*along[j]^2",
                "A[j]' = b*d[j]*along[j] - A[j]/7",
                "p[j]' = 283 + 1.3*j + b*d[j]*(Y*cos(p[j]) - X*sin(p[j]))/(A[j] + 1e-12)",
            ],
            "index": {"j": 12, "k": 12},
            "let": {
                "b": 9.48e-15,
                "X": "sum(A[k]*cos(p[k]), k)",
                "Y": "sum(A[k]*sin(p[k]), k)",
                "along[j]": "X*cos(p[j]) + Y*sin(p[j])",
            },
            "start": {"d": 2e16, "A[j]": "1e-4*sin(j + 1)^2", "p[j]": "s*j^2"},
            "t": 0.5,
            "grid": {"s": [8]},
            "output": {"F": "X(end)"},
        }
        chart, true = hs.solve(job, tolerance=1e-3, atol=1e-6), hs.solve(job, tolerance=1e-10)
        assert_array_equal(chart.status, DONE)
        assert_covers((chart["F"], chart.error["F"]), true["F"])
        assert_array_less(1e-3 * true["F"], chart.error["F"])

    def test_rounding_errors_are_not_resolved_as_seeds(self) -> None:
        """Explicit steps would number thousands if they followed the nodes of the wave."""
        job = {
            "equations": "x[j]'' = x[(j + 1) % 24] + x[(j - 1) % 24] - 2*x[j] - p*sin(x[j])",
            "index": {"j": 24},
            "t": 30,
            "grid": {"p": [0.2]},
            "output": {"F": "x[3](end)"},
            "tolerance": 1e-3,
            "error_control": "local",
        }
        self.solve(job | {"start": {"x[j]": "sin(pi*j/6)", "x'": 0}}, True)

    def test_a_dense_network_is_repeated_for_the_digits_of_decayed_states(self) -> None:
        job = make_field("p*sum(cos(j*j + 7*j*k)*tanh(u[k]), k)/24 - u[j]")
        job |= {"t": 60, "output": {"F": "log(abs(u[3](end)))"}, "tolerance": 1e-5}
        chart, true = self.solve(job, False), hs.solve(job | {"tolerance": 1e-12})
        assert_covers((chart["F"], chart.error["F"]), true["F"], slack=1e-9)
        assert_array_less(chart.error["F"], 1e-2)

    def test_a_point_whose_error_drifts_is_deferred_early(self) -> None:
        force = "sin(x[(j + 1) % 10] - x[j]) + sin(x[(j - 1) % 10] - x[j])"
        job = {"equations": f"x[j]'' = p*({force}) - x[j]"}
        job |= {"index": {"j": 10}, "start": {"x[j]": "0.1*sin(j)", "x'": 0}, "t": 200_000}
        _, work = solve_and_count(job, p=1, output="x[0](end)", tolerance=1e-6)
        self.assertEqual(work["runge-kutta"].deferrals, {"the error exceeds the tolerance": 1})
        self.assertLess(work["runge-kutta"].steps, work["taylor"].steps / 50)

    def test_a_quiet_start_does_not_make_neurons_stiff(self) -> None:
        job = {
            "equations": [
                "x[j]' = I + j/2 - 120*m[j]^3*h[j]*(x[j] - 50) - 36*w[j]^4*(x[j] + 77)"
                " - 0.3*(x[j] + 54.4) + 0.5*(x[(j + 1) % 10] - x[j])",
                "m[j]' = 0.1*(x[j] + 40)/(1 - exp(-(x[j] + 40)/10))*(1 - m[j])"
                " - 4*exp(-(x[j] + 65)/18)*m[j]",
                "h[j]' = 0.07*exp(-(x[j] + 65)/20)*(1 - h[j]) - h[j]/(1 + exp(-(x[j] + 35)/10))",
                "w[j]' = 0.01*(x[j] + 55)/(1 - exp(-(x[j] + 55)/10))*(1 - w[j])"
                " - 0.125*exp(-(x[j] + 65)/80)*w[j]",
            ],
            "index": {"j": 10},
            "start": {"x": -65, "m": 0.05, "h": 0.6, "w": 0.32},
            "t": 100,
            "grid": {"I": [4, 8, 12]},
            "output": {"F": "x[0](end)"},
            "tolerance": 1e-3,
        }
        self.solve(job, False)


if __name__ == "__main__":
    unittest.main()
