"""Systems of up to 256 states, and long equations, against SciPy and closed forms."""

import json
import os
import subprocess
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
import sympy
from local_pool import BIN, LocalPool
from numpy.testing import assert_allclose, assert_array_less, assert_equal
from scipy import sparse
from scipy.integrate import solve_ivp
from scipy.linalg import expm
from scipy.special import jv
from true_values import assert_covers

TOLERANCES = {"rtol": 1e-7, "atol": 1e-9, "fallback": False}


def scatter(n):
    return np.sin(np.arange(n) ** 2 + 1.0)


def second_difference(n):
    return sparse.diags([1.0, -2.0, 1.0], [-1, 0, 1], (n, n), "csr") * (n + 1) ** 2


def ring(t, y, k):
    x, v = y[:100], y[100:]
    return np.concatenate([v, k * (np.roll(x, 1) - 2 * x + np.roll(x, -1)) - x - x**3])


def decays(n):
    return {
        "equations": [f"x{i}' = -k*x{i}" for i in range(n)],
        "start": {f"x{i}": i + 1 for i in range(n)},
        "t": [0, 0.5, 1],
        "grid": {"k": [1, 2]},
    }


class Case(unittest.TestCase):
    def check_values(self, value, error, true, true_error=2e-15):
        assert_covers((value, error), true, 1e-6 * np.abs(true).max(), slack=true_error)

    def compare(self, function, start, end, args=()):
        """The steps of the reference are so short that only its rounding errors remain."""
        call = {"t_eval": [end / 3, end], "args": args}
        ours = hs.solve_ivp(function, (0, end), start, **call, **TOLERANCES)
        call |= {"rtol": 3e-14, "atol": 1e-15, "max_step": end / 200}
        true = solve_ivp(function, (0, end), start, "DOP853", **call).y
        self.check_values(ours.y, ours.error, true, 1e-13 * abs(true).max())


class DenseCoupling(Case):
    def test_a_mean_field(self):
        def mean_field(t, y):
            return np.sin(y).mean() - y

        self.compare(mean_field, scatter(40), 1)


class Networks(Case):
    def test_a_ring_of_100_oscillators(self):
        for start in scatter(200), np.eye(200)[0]:
            self.compare(ring, start, 10, (1.5,))

    def test_a_sweep_has_the_bits_of_its_points(self):
        many, few = (
            hs.odeint(ring, scatter(200), [0, 2], (hs.axis(np.arange(1, n) / 8),), tfirst=True)
            for n in (12, 3)
        )
        assert_equal(many[:2], few)

    def test_all_to_all_phase_oscillators(self):
        omega = scatter(40)
        self.compare(lambda t, x: omega + np.sin(x - x[:, None]).mean(1), 3 * omega[::-1], 5)

    def test_twelve_bodies(self):
        def gravity(t, y):
            d = y[:36].reshape(12, 3) - y[:36].reshape(12, 1, 3)
            force = d / ((d**2).sum(2, keepdims=True) + 0.01) ** 1.5
            return np.concatenate([y[36:], force.mean(1).ravel()])

        self.compare(gravity, scatter(72), 1)

    def test_reaction_and_diffusion_on_a_square(self):
        def allen_cahn(t, y):
            u = y.reshape(16, 16)
            around = sum(np.roll(u, shift, axis) for shift in (1, -1) for axis in (0, 1))
            return (around - 3 * u - u**3).ravel()

        self.compare(allen_cahn, scatter(256), 4)

    def test_a_complex_chain(self):
        site = np.arange(-64, 64)
        ours = hs.solve_ivp(
            lambda t, c: 1j * (np.roll(c, 1) + np.roll(c, -1)),
            (0, 5),
            (site == 0) + 0j,
            **TOLERANCES,
        )
        self.check_values(ours.y[:, -1], ours.error[:, -1], 1j ** (site % 4) * jv(site, 10))

    def test_100_neurons_with_resets(self):
        """A spike halves the potential of the next neuron."""
        drive, v, left = 1.5 + scatter(100) / 4, (1 + scatter(100)[::-1]) / 3, 2.0
        chart = all_methods.solve(
            [f"v{i}' = {x} - v{i}" for i, x in enumerate(drive)],
            start={f"v{i}": x for i, x in enumerate(v)},
            events={
                f"spike{i}": {"when": f"v{i} > 1", "set": {f"v{i}": 0, f"v{j}": f"v{j}/2"}}
                for i, j in enumerate(np.roll(range(100), -1))
            },
            t=left,
            output={f"V{i}": f"v{i}(2)" for i in range(100)},
        )
        while (waits := np.log((drive - v) / (drive - 1))).min() < left:
            v, left = v - (drive - v) * np.expm1(-waits.min()), left - waits.min()
            v[[waits.argmin(), waits.argmin() - 99]] *= 0, 0.5
        values, errors = (np.ravel(list(x.values())) for x in (chart, chart.error))
        self.check_values(values, errors, v - (drive - v) * np.expm1(-left), 1e-14)

    def test_150_thresholds_with_two_spellings_each(self):
        """Between two separate switches the rate would be 0, and the state would stay at 1."""
        equations = [f"x{i}' = k*step(1 - x{i}) + 3*step(2*x{i} - 2)" for i in range(150)]
        start = {f"x{i}": i / 150 for i in range(150)}
        chart = all_methods.solve(equations, start=start, k=[2], t=1, output={"X": "x149(1)"})
        self.check_values(chart["X"], chart.error["X"], 3.99)

    def test_runge_kutta_steps_pass_two_spellings_together(self):
        job = {"index": {"j": 150}, "start": {"x[j]": "j/150"}, "t": 1, "output": "x[149](1)"}
        for second in "2*x[j] - 2", "k*x[j] - k", "7*(x[j] - 1)/k":
            equations = f"x[j]' = k*step(1 - x[j]) + 3*step({second})"
            chart = all_methods.solve(equations, k=[2], tolerance=1e-3, **job)
            self.assertLess(abs(chart["F"][0] - 3.99), min(chart.error["F"][0], 1e-9), second)
            self.assertLess(chart.error["F"][0], 1e-6, second)
            chart = all_methods.solve(
                equations, k=[2], tolerance=1e-3, error_control="local", **job
            )
            self.assertAlmostEqual(chart["F"][0], 3.99, 9, second)

    def test_derivatives_through_70_events(self):
        """Each ball bounces once, so that x(2) = 4 sqrt(2 g h) - 2 g - 3 h."""
        heights = np.linspace(0.5, 1.5, 70)
        chart = all_methods.solve(
            [f"x{i}'' = -g" for i in range(70)],
            start={k: x for i, h in enumerate(heights) for k, x in ((f"x{i}", h), (f"x{i}'", 0))},
            events={
                f"e{i}": {"when": f"x{i} < 0", "set": {f"x{i}'": f"-x{i}'"}} for i in range(70)
            },
            g=[1],
            t=2,
            output={f"D{i}": f"diff(x{i}(2), g)" for i in range(70)},
        )
        values, errors = (np.ravel(list(x.values())) for x in (chart, chart.error))
        self.check_values(values, errors, np.sqrt(8 * heights) - 2)

    def test_sympy(self):
        t = sympy.Symbol("t")
        x = [sympy.Function(f"x{i}")(t) for i in range(70)]
        equations = [sympy.Eq(x[i].diff(t), x[i - 1]) for i in range(70)]
        start = {f"x{i}": 1 for i in range(70)}
        chart = all_methods.solve(equations, start=start, t=1, output={"X": "x69(1)"})
        self.check_values(chart["X"], chart.error["X"], np.e)


class Stiff(Case):
    def test_diffusion_of_200_states(self):
        """The modes of the discrete equation are sines. Explicit steps would number 500,000."""
        matrix, j, t = second_difference(200), np.arange(1, 201), np.array([0, 0.001, 0.1, 10])
        modes = np.sin(np.outer(j, j) % 402 * np.pi / 201) * np.sqrt(2 / 201)
        rates = (402 * np.sin(j * np.pi / 402)) ** 2
        for start in scatter(200), 1.0 * (j < 50):
            y, info = hs.odeint(lambda u, t: matrix @ u, start, t, full_output=True, **TOLERANCES)
            self.check_values(
                y, info["error"], np.exp(-np.outer(t, rates)) * (modes @ start) @ modes, 1e-14
            )

    def test_nonlinear_diffusion_of_200_states(self):
        matrix, start = second_difference(200), np.sin(np.arange(1, 201) * np.pi / 201) / 10

        def fisher(t, u):
            return matrix @ u + 30 * u * (1 - u)

        def jacobian(t, u):
            return matrix + sparse.diags(30 - 60 * u)

        ours = hs.solve_ivp(fisher, (0, 0.3), start, t_eval=[0.3], **TOLERANCES)
        true = solve_ivp(fisher, (0, 0.3), start, "Radau", jac=jacobian, rtol=1e-12, atol=1e-14)
        self.check_values(ours.y[:, 0], ours.error[:, 0], true.y[:, -1], 1e-12)

    def test_an_instability_that_sets_in_late_is_not_damped(self):
        """The oscillation starts far below atol, so only its eigenvalues limit the steps."""
        matrix = second_difference(40) * 1000

        def rates(t, y):
            growth, (x, v) = t - 1, y[:2]
            return [growth * x + 20 * v, growth * v - 20 * x, *(matrix @ y[2:] + 1)]

        ours = hs.solve_ivp(rates, (0, 10), 1e-20 * np.eye(42)[0], t_eval=[10], **TOLERANCES)
        true = 1e-20 * np.exp(40) * np.cos(200)
        assert_allclose(ours.y[0], true, 1e-3)
        assert_array_less(abs(ours.y[0] - true), ours.error[0])


class LongEquations(Case):
    def test_sums_of_steps(self):
        """x' = f(t) - x, forwards and backwards, and with a jump at the initial time."""
        times, heights = np.arange(1, 301) / 100, scatter(300)
        forms = {
            "{h}*step(t - {a})*k": (times, np.inf),
            "-k*(t < {a})*(-({h}))": (-np.inf, times),
            "k*({h})*(t > {a})*(t <= {a} + 0.5)": (times, times + 0.5),
            "2*({h})*(step(t - {a}) - step(t - 4))*k/2": (times, 4),
        }
        for form, ends in forms.items():
            force = " + ".join(
                f"({form.format(a=a, h=h)})" for a, h in zip(times, heights, strict=True)
            )
            for t in [0, 5], [2, 0.5]:
                with self.subTest(form=form, t=t):
                    chart = all_methods.solve(
                        f"x' = {force} - x", start={"x": 0}, k=[3], t=t, output="x"
                    )
                    low, high = (np.exp(np.clip(x, *sorted(t)) - t[1]) for x in ends)
                    true = 3 * np.sign(t[1] - t[0]) * heights @ (high - low)
                    self.check_values(chart["x"][0, 1], chart.error["x"][0, 1], true, 1e-13)

    def test_a_deep_expression_needs_no_deep_stack(self):
        let = {"s0": "x"} | {f"s{i + 1}": f"s{i} + x" for i in range(5999)}
        job = {"let": let, "start": {"x": 1}, "t": [0, 1], "output": "x", "threads": 1}
        self.addCleanup(threading.stack_size, threading.stack_size(256 << 10))
        with ThreadPoolExecutor(1) as pool:
            chart = pool.submit(hs.solve, "x' = -s5999/6000", **job).result()
        self.check_values(chart["x"], chart.error["x"], np.exp([0, -1]))


class Limits(Case):
    def test_floquet_outputs_keep_a_lower_limit(self):
        assert_allclose(all_methods.solve(decays(32) | {"output": "mu"})["mu"], [-1, -2])
        for change in {"output": "mu"}, {"output": "x0", "start": "periodic", "period": 1}:
            with self.assertRaisesRegex(hs.JobError, "33 real state variables.* Floquet.* is 32"):
                all_methods.solve(decays(33) | change)

    def test_derivatives_and_lyapunov_exponents_do_not(self):
        total = " + ".join(f"x{i}(1)" for i in range(256))
        chart = all_methods.solve(decays(256) | {"output": {"D": f"diff({total}, k)"}})
        self.check_values(chart["D"], chart.error["D"], -128 * 257 * np.exp([-1, -2]))
        chart = all_methods.solve(decays(256) | {"t": 100, "output": {"L": "lyapunov(t > 20)"}})
        assert_allclose(chart["L"], [-1, -2], 1e-4)

    def test_mass_matrices(self):
        def solve(coupling, partner):
            equations = [f"4*x{i}' + {coupling}*x{j}' = -k*x{i}" for i, j in enumerate(partner)]
            chart = all_methods.solve(
                decays(100) | {"equations": equations, "output": {"X": "x99(1)"}}
            )
            flow = expm(-np.linalg.inv(4 * np.eye(100) + np.eye(100)[partner]))
            self.check_values(chart["X"][0], chart.error["X"][0], flow[99] @ range(1, 101), 1e-12)

        solve(1, np.roll(range(100), 1))
        solve("k", np.arange(100) ^ 1)
        with self.assertRaisesRegex(hs.JobError, "couples more than 32"):
            solve("k", np.roll(range(100), 1))


class Commands(Case):
    def test_the_most_states_and_outputs(self):
        """`run` starts a broker and a worker. The time series come after 64 other outputs."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        output = {f"end{i}": f"x{i}(1)" for i in range(64)} | {f"x{i}": f"x{i}" for i in range(256)}
        job = decays(256) | {"output": output}
        (folder / "job.json").write_text(json.dumps(job))
        for command in (
            "run job.json -o out --full",
            "verify out",
            "crosscheck out",
            "results out -o all.csv",
            "results out -o all.nc",
        ):
            done = subprocess.run(
                [BIN / "hillsweep", *command.split()],
                cwd=folder,
                capture_output=True,
                text=True,
                timeout=300,
                check=False,
            )
            self.assertEqual(done.returncode, 0, done.stderr)
        descriptors = len(list(Path("/dev/fd").iterdir()))
        chart = hs.load(folder / "out")
        if os.name != "nt":  # under Wine, /dev/fd belongs to the server that all processes share
            self.assertLessEqual(len(list(Path("/dev/fd").iterdir())), descriptors)
        assert_equal(dict(chart), dict(all_methods.solve(job)))
        table = np.genfromtxt(folder / "all.csv", delimiter=",", names=True)
        assert_allclose(table["x255"], 256 * np.exp(-table["k"] * table["t"]))
        assert_equal(table["end63"], chart["end63"].repeat(3))

    def test_a_broker_gives_the_results_of_a_local_call(self):
        pool = self.enterContext(LocalPool())
        pool.start_worker()
        matrix = second_difference(200)
        call = {"t_eval": [10], "args": (hs.axis([1, 1.5]),), **TOLERANCES}
        for function in ring, lambda t, u, k: k * (matrix @ u) + 1:
            local, remote = (
                hs.solve_ivp(function, (0, 10), scatter(200), broker=broker, **call)
                for broker in (None, pool.address)
            )
            self.assertLess(remote.error.max(), 1e-6)
            assert_equal((remote.y, remote.error), (local.y, local.error))


if __name__ == "__main__":
    unittest.main()
