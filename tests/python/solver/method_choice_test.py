"""The choice of method for successive matrix products, and for networks of spiking neurons."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

import hillsweep as hs
from local_pool import BIN
from numpy.testing import assert_array_equal, assert_array_less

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
        single = hs.solve(job | {"grid": {"p": [6]}})["F"]
        self.assertEqual(single.tolist(), hs.solve(job)["F"][:1].tolist())


if __name__ == "__main__":
    unittest.main()
