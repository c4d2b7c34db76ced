"""Lattices of tens of thousands of variables: their values, their setup and their limits."""

import _thread
import contextlib
import io
import json
import unittest
from unittest import mock

import hillsweep as hs
import numpy as np
from local_pool import LocalPool
from numpy.testing import assert_array_equal
from scipy import ndimage
from scipy.integrate import solve_ivp
from solver.true_values import assert_covers

LAPLACIAN = "(u[(j+1)%N, k] + u[(j-1)%N, k] + u[j, (k+1)%N] + u[j, (k-1)%N] - 4*u[j,k])"
SEED = np.random.default_rng(3).random((128, 128)) / 2


def make_lattice(side, *equations, **keys):
    return {"equations": equations, "index": {"j": "N", "k": "N"}, "let": {"N": side}} | keys


def make_gray_scott(side, seed=0):
    return make_lattice(
        side,
        f"u[j,k]' = 0.16*{LAPLACIAN} - u[j,k]*v[j,k]^2 + F*(1 - u[j,k])",
        f"v[j,k]' = 0.08*{LAPLACIAN.replace('u', 'v')} + u[j,k]*v[j,k]^2 - (F + 0.06)*v[j,k]",
        start={"u": 1, "v": seed},
        t=10,
        tolerance=1e-5,
        grid={"F": [0.035]},
        output={"V": "v(10)"},
    )


def gray_scott(t, y):
    u, v = fields = y.reshape(2, 128, 128)
    around = sum(np.roll(fields, shift, axis) for shift in (1, -1) for axis in (1, 2)) - 4 * fields
    growth = u * v**2
    rates = 0.16 * around[0] - growth + 0.035 * (1 - u), 0.08 * around[1] + growth - 0.095 * v
    return np.ravel(rates)


class Lattices(unittest.TestCase):
    def test_gray_scott_agrees_with_scipy_and_has_the_same_bytes_on_a_broker(self):
        job = make_gray_scott(128, SEED.tolist())
        chart = hs.solve(job, threads=1)
        start = np.ravel([np.ones_like(SEED), SEED])
        true = solve_ivp(gray_scott, (0, 10), start, "DOP853", [10], rtol=1e-12, atol=1e-13).y
        assert_covers(chart, true.reshape(2, 128, 128)[1], 1e-4, name="V")
        with LocalPool() as pool:
            pool.start_worker("--threads", "1")
            remote = hs.solve(job, broker=pool.connect(), progress=False)
            assert_array_equal(remote["V"], chart["V"])
            assert_array_equal(remote.error["V"], chart.error["V"])

    def test_a_function_of_the_largest_lattice(self):
        def rates(t, y):
            return ndimage.laplace(y.reshape(256, 256), mode="wrap").ravel() / 3 - y / 7

        keys = {"start": {"y": np.tile(SEED, (2, 2))}, "t": 1, "tolerance": 1e-5}
        chart = hs.solve(rates, output="y(end)", threads=1, **keys)
        decay = np.exp(-4 / 3 * np.sin(np.pi * np.arange(128) / 128) ** 2 - 1 / 14)
        true = np.fft.ifft2(np.fft.fft2(SEED) * np.outer(decay, decay)).real
        assert_covers(chart, np.tile(true, (2, 2)), 1e-4)

    def test_a_broker_takes_the_longest_text(self):
        let = {f"s{k}": f"s{k + 1}{' ' * 250_000}+ 1" for k in range(130)} | {"s130": "x"}
        job = {"equations": "x' = 130 - s0", "let": let, "start": {"x": 1}, "t": 1}
        with LocalPool() as pool:
            pool.start_worker("--threads", "1")
            chart = hs.solve(job, output="x(1)", broker=pool.connect(), progress=False)
        np.testing.assert_allclose(chart["F"], np.exp(-1))

    def test_diffusion_agrees_with_its_fourier_series(self):
        job = make_lattice(128, f"u[j,k]' = {LAPLACIAN}", t=2, tolerance=1e-5)
        chart = hs.solve(job, start={"u": SEED}, output="u(2)", threads=1)
        decay = np.exp(-8 * np.sin(np.pi * np.arange(128) / 128) ** 2)
        true = np.fft.ifft2(np.fft.fft2(SEED) * np.outer(decay, decay)).real
        assert_covers(chart, true, 1e-4)

    def test_check_counts_the_memory_of_the_setup(self):
        with LocalPool() as pool:
            (pool.folder / "job.json").write_text(json.dumps(make_gray_scott(72)))
            answer = json.loads(pool.run("check", "job.json", "--json"))
        self.assertGreater(answer["worker_memory_bytes"], 30e6)
        self.assertLess(answer["worker_memory_bytes"] + answer["thread_memory_bytes"], 300e6)

    def test_the_setup_shows_progress_and_can_be_interrupted(self):
        class Impatient(io.StringIO):
            def write(self, text):
                if self.tell() == 0:
                    _thread.interrupt_main()
                return super().write(text)

        self.enterContext(mock.patch("hillsweep._setup_progress.INTERVAL_S", 0.1))
        with contextlib.redirect_stderr(Impatient()) as shown, self.assertRaises(KeyboardInterrupt):
            hs.solve(make_gray_scott(181), progress=True)
        self.assertIn("preparing the job", shown.getvalue())
        self.assertNotIn("points", shown.getvalue())

    def test_a_stiff_point_fails_unless_explicit_steps_can_finish_it(self):
        keys = {"index": {"j": 9000}, "start": {"x": 0}, "t": 1, "k": [100, 1e7], "tolerance": 1e-7}
        with self.assertWarnsRegex(hs.PointsWarning, "stiff and too large"):
            chart = hs.solve("x[j]' = k*(t - x[j])", output="x[0](1)", threads=1, **keys)
        np.testing.assert_allclose(chart["F"], [1 - 1 / 100, np.nan], 1e-3)

    def test_a_larger_system_is_refused_before_it_is_built_or_traced(self):
        job = make_lattice(182, "u[j,k]' = never parsed", "v[j,k]' = 0", t=1, output="u(1)")
        self.assertRaisesRegex(hs.JobError, "66248 variables.*65536", hs.solve, job)
        with self.assertRaisesRegex(hs.JobError, "65537 real variables.*65536"):
            hs.solve(lambda t, y: np.roll(y, 1), start={"x": np.zeros(65537)}, t=1, output="x(1)")
        self.enterContext(mock.patch("hillsweep._function.writer.Layout", None))  # names them
        for start in np.zeros(980_000), dict.fromkeys("uv", np.zeros((700, 700))):
            with self.assertRaisesRegex(hs.JobError, "980000 real variables"):
                hs.solve(lambda t, y: -y, start=start, t=1)


if __name__ == "__main__":
    unittest.main()
