"""The Runge-Kutta method gives the same bytes in every layout, batch and instruction set."""

import hashlib
import json
import os
import subprocess
import sys
import unittest
import warnings
from collections.abc import Callable
from typing import Any

import hillsweep as hs
import numpy as np
from second_python import needs_second_python
from work import solve_and_count

Job = dict[str, Any]

SITES = 259  # too many for Taylor series with a mean field, and no multiple of any vector
FAILED = 2
POINTS = np.linspace(0.5, 1.5, 5)
FIELD = f"0.01*sum(x[k], k)/{SITES}"
RING = "x[(j + 1) % N] - x[j]".replace("N", str(SITES))


def make_job(rate: str, outputs: list[str], **keys: Any) -> Job:
    return {
        "index": {"j": SITES, "k": SITES},
        "equations": [f"x[j]' = {rate} - {FIELD}*x[j]"],
        "start": {"x[j]": "1 + 0.5*sin(j)"},
        "t": {"from": 0, "to": 2, "count": 41},
        "grid": {"p": list(POINTS)},
        "output": {f"o{n}": text for n, text in enumerate(outputs)},
        "tolerance": 1e-6,
    } | keys


def make_spiking_job(**keys: Any) -> Job:
    spike = {"when": "x[n] > 1", "set": {"x[n]": 0}}
    job = make_job("1 + p*(1 + sin(j)^2) - x[j]", ["x[3](end)", "count(spike[5])", "mean(x[7])"])
    job["index"]["n"] = 101
    return job | {"start": {"x[j]": "0.5 + 0.4*sin(j)"}, "events": {"spike[n]": spike}} | keys


def list_jobs() -> dict[str, Job]:
    rng = np.random.default_rng(1)
    matrix = rng.normal(size=(SITES, SITES)) * (rng.random((SITES, SITES)) < 0.8) / SITES
    knots = np.linspace(-3, 3, 80)
    ends = ["x[0](end)", "x[258](end)", "mean(x[9]^2)"]
    observers = ["x[4]", "max(x[5]*x[6])", "first(x[7] < 0.9)", "count(x[8] > 1)", "std(x[9])"]
    waves = f"p*sin({RING}) + cos(5*t + j)"
    diffusion = f"300*p^4*({RING} + x[(j - 1) % {SITES}] - x[j]) + exp(-x[j])*(t > 0.5)"
    chebyshev = {"solver": "chebyshev", "tolerance": 1e-2}
    return {
        "Chebyshev steps": make_job(diffusion, ends[:2], **chebyshev),
        "Chebyshev steps with observers": make_job(diffusion, observers[:2] + ends, **chebyshev),
        "Chebyshev steps under local control": make_job(
            diffusion, ends, **chebyshev, error_control="local"
        ),
        "BDF steps": make_job(
            diffusion, [*ends[:2], "x[4]", "max(x[5])", "mean(x[6])"], solver="bdf", tolerance=1e-4
        )
        | {"equations": f"x[j]' = {diffusion}"},
        "values": make_job(f"p*({RING}) - x[j]^3", ends),
        "observers": make_job(waves, observers),
        "local control": make_job(waves, observers, error_control="local"),
        "statistical control": make_job(
            "sin(3*t + j) - p*x[j]^3",
            ["mean(x[3], t > 9)", "std(x[4], t > 9)"],
            error_control="statistical",
            t=99,
        ),
        "guards": make_job("exp(-p*x[j]^2) - 1/(1 + x[j]) + sqrt(x[j]) - log(x[j])", ends),
        "matrix": make_job("p*sum(W[j,k]*tanh(x[k]), k) - x[j]", ends, let={"W": matrix.tolist()}),
        "kinks and jumps": make_job("-p*max(x[j], 0.7) - 0.1*(x[j] > 1.4) + (t > 1)", observers),
        "tables": make_job(
            "-p*f(x[j % 9]) + f(t)",
            ends,
            data={"f": {"table": {"t": knots.tolist(), "w": np.tanh(knots).tolist()}}},
            t=0.5,
        ),
        "spikes": make_spiking_job(),
        "spikes under local control": make_spiking_job(error_control="local"),
        "complex states": make_job(
            f"i*p*({RING}) + i*abs(x[j])^2*x[j]",
            ["abs(x[0](end))", "mean(re(x[3]))"],
            start={"x[j]": "exp(i*j)"},
        ),
        "lyapunov": make_job(waves, ["lyapunov(t > 0.5)"], error_control="local"),
        "decay": make_job("-p*(1 + j % 20)*x[j]", ["log(x[19](end))"]),
        "seeds": make_job(
            "200*p*(t < 0.3)*(j == 5)*x[j] - max(x[j], 0.7)*(j != 5)",
            ["x[5](end)", "max(x[6])"],
            start={"x[j]": "where(j == 5, 1e-45, 1)"},
            atol=1e-6,
        ),
        "failure": make_job("p*x[j]^2", ["x[0](0.1)", "x[0](end)"]),
        "signed zeros": make_job(
            "(j % 2)*p*sqrt(x[j]^3)",
            ["x[0](end)", "x[1]", "max(x[2], -x[4])", "min(0*x[3], -x[2])", "min(-x[6])"],
            start={"x[j]": "(j % 2)*0.1*(p - 0.5)"},
        ),
    }


def lattice(y: Any, t: float, p: float) -> Any:
    u = y.reshape(17, 19)
    neighbours = np.roll(u, 1, 0) + np.roll(u, -1, 0) + np.roll(u, 1, 1) + np.roll(u, -1, 1)
    return (u - u**3 + p * (neighbours - 4 * u) - 0.1 * u.mean()).ravel()


def list_solvers() -> dict[str, Callable[[Any], Any]]:
    def from_job(job: Job) -> Callable[[Any], Any]:
        return lambda p: hs.solve(job | {"grid": {"p": list(p)}}, threads=1)

    start = np.sin(np.arange(17 * 19))
    return {name: from_job(job) for name, job in list_jobs().items()} | {
        "function": lambda p: hs.solve(lattice, start=start, t=2, p=p, output="y5(2)", threads=1)
    }


def list_bytes(chart: Any) -> list[bytes]:
    """Returns the values, the errors and the status of each point."""
    arrays = [chart.status, *(chart[name] for name in chart), *chart.error.values()]
    return [b"".join(a[point].tobytes() for a in arrays) for point in range(len(chart.status))]


def hash_results() -> dict[str, str]:
    warnings.simplefilter("ignore")
    hashes = {}
    for name, solve in list_solvers().items():
        chart = solve(POINTS)
        assert (chart.status == FAILED).any() == (name == "failure"), name
        hashes[name] = hashlib.sha256(b"".join(list_bytes(chart))).hexdigest()
    return hashes


class Bytes(unittest.TestCase):
    def setUp(self) -> None:
        warnings.simplefilter("ignore")

    def test_batches(self) -> None:
        """One point gets one lane, and 17 points are divided if they get more."""
        order = np.arange(17) % len(POINTS)
        for name, solve in list_solvers().items():
            with self.subTest(name):
                many = list_bytes(solve(POINTS[order]))
                self.assertEqual(many, [many[point] for point in order])
                self.assertEqual(list_bytes(solve(POINTS[[1]])), [many[1]])

    def test_a_slow_point_starts_again_on_narrow_lanes(self) -> None:
        job = {"start": {"x": 1, "x'": 0}, "t": "T"}
        job |= {"output": "x[0](end)", "solver": "runge-kutta", "error_control": "local"}
        job |= {"equations": "x[j]'' = sin(x[(j + 1) % 20]) - 2*x[j]", "index": {"j": 20}}
        alone, own = solve_and_count(job, T=[3000])
        together, work = solve_and_count(job, T=[3000] + [1] * 31)
        self.assertEqual(together["F"][0], alone["F"][0])
        self.assertEqual((work["runge-kutta"].finished, work["runge-kutta"].attempts), (32, 33))
        self.assertLess(work["runge-kutta"].steps, 1.2 * own["runge-kutta"].steps)

    @needs_second_python
    def test_layouts_and_instruction_sets(self) -> None:
        code = "import json, layouts_test; print(json.dumps(layouts_test.hash_results()))"
        expected = hash_results()
        variants = [("1", "portable"), ("1", "avx2"), ("1", "avx512")]
        variants += [("4", "portable"), ("8", "avx2"), ("16", "avx512")]
        for lanes, isa in variants:
            with self.subTest(lanes=lanes, isa=isa):
                env = os.environ | {"HILLSWEEP_LANES": lanes, "HILLSWEEP_ISA": isa}
                env["PYTHONPATH"] = os.pathsep.join(sys.path)
                printed = subprocess.check_output([sys.executable, "-c", code], env=env)
                self.assertEqual(json.loads(printed), expected)


if __name__ == "__main__":
    unittest.main()
