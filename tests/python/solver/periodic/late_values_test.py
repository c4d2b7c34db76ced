"""Values of linear periodic systems after many periods, from powers of the monodromy matrix."""

import hashlib
import os
import subprocess
import sys
import unittest
import warnings

import hillsweep as hs
import mpmath as mp
import numpy as np
from numpy.testing import assert_array_equal
from scipy.optimize import brentq
from second_python import needs_second_python
from true_values import FINITE, assert_covers
from work import solve_and_count

QUBIT = ["i*a' = d/2*a + w*cos(2*pi*t)*b", "i*b' = -d/2*b + w*cos(2*pi*t)*a"]


def draw_matrix(random, n, kind):
    """A rotation, a damped one, one that may grow, or a cascade of decays."""
    b = random.integers(-8, 9, (n, n)) / 8
    decays = np.diag(random.integers(0, 9, n) / 256)
    return [b - b.T, b - b.T - np.eye(n) / 64, b - b.T + b / 64, np.tril(b, -1) - decays][kind]


def hash_results():
    """Bounded and growing solutions, some of which overflow within one period."""
    digest = hashlib.sha256()
    job = {"start": {"z": 1, "z'": 0}, "t": 1000, "q": np.linspace(0, 2, 40)}
    for a in np.linspace(-1, 6, 60), [-90000, -300, 27]:
        with warnings.catch_warnings(action="ignore"):
            output = {"nu": "nu", "mu": "mu", "F": "lnabs(z(1000))"}
            chart = hs.solve("z'' + (a + q*cos(2*t))*z = 0", a=a, output=output, **job)
        for name in output:
            digest.update(chart[name].tobytes() + chart.error[name].tobytes())
    return digest.hexdigest()


class LateValues(unittest.TestCase):
    def test_random_systems_in_random_units(self):
        """x = exp(sin(2 t) / 2) u, where u' = B u + f has constant coefficients."""
        random = np.random.default_rng(1)
        for case in range(24):
            n, kind = int(random.integers(1, 6)), case % 4
            matrix = np.zeros((n + 1, n + 1))
            matrix[:n, :n] = draw_matrix(random, n, kind)
            matrix[:n, n] = random.integers(-8, 9, n) / 8 * random.integers(2)
            unit = np.r_[2.0 ** random.integers(-40, 40, n), 1]
            start, end = (
                random.integers(1, 9, n) / 8,
                round(10 ** random.uniform(2.5, 7 if kind < 2 else 3.3), 2),
            )
            terms = [*(f"x{j}" for j in range(n)), "exp(sin(2*t)/2)"]
            equations = [
                f"x{i}' = cos(2*t)*x{i}"
                + "".join(
                    f" + {c}*{x}" for c, x in zip(matrix[i] * unit[i] / unit, terms, strict=True)
                )
                for i in range(n)
            ]
            with mp.workdps(40):
                u = mp.expm(mp.matrix(matrix) * end) * mp.matrix([*start, 1])
                true = [
                    float(u[i] * unit[i] * mp.exp(mp.sin(2 * mp.mpf(end)) / 2)) for i in range(n)
                ]
            with (
                self.subTest(equations=equations, end=end),
                warnings.catch_warnings(action="ignore"),
            ):
                chart = hs.solve(
                    equations,
                    start={f"x{i}": start[i] * unit[i] for i in range(n)},
                    t=end,
                    output={f"F{i}": f"x{i}({end})" for i in range(n)},
                )
                for i in range(n):
                    assert_covers(chart, true[i], FINITE, name=f"F{i}")

    def test_oscillators_whose_matrices_are_skewed_or_nearly_defective(self):
        """Meissner's equation with damping, in bands that are narrow and at their edges."""

        def find_matrix(a, q, c, rest=2):
            halves = [
                mp.expm(mp.matrix([[0, 1], [-mp.mpf(a) - sign * mp.mpf(q), -c]]) * length)
                for sign, length in ((1, min(rest, 1)), (-1, max(rest - 1, 0)))
            ]
            return halves[1] * halves[0]

        random = np.random.default_rng(2)
        for case in range(40):
            q, c = random.choice([0.5, 4, 20]), random.choice([0, 0, 2.0**-12])
            periods, rest = int(10 ** random.uniform(1.7, 5)), random.choice([0, 0.25, 1.5])
            offset = random.choice([0, 1e-12, 1e-8, 1e-4, 0.5, -1e-12, -1e-8])
            unit, end = 2.0 ** random.integers(-40, 40), 2 * periods + rest

            trace = (-1) ** case * (2 - offset)

            def miss(a, q=q, trace=trace):
                k = np.sqrt(complex(a + q)), np.sqrt(complex(a - q))
                mixed = (k[0] / k[1] + k[1] / k[0]) * np.prod(np.sin(k))
                return (2 * np.prod(np.cos(k)) - mixed).real - trace

            axis = np.linspace(0.01 - q, 30, 3000)
            k = np.flatnonzero(np.diff(np.sign([miss(a) for a in axis])))[0]
            a = brentq(miss, axis[k], axis[k + 1], xtol=1e-15)
            with mp.workdps(60):
                power = find_matrix(a, q, c, rest) * find_matrix(a, q, c) ** periods
                true = power * mp.matrix([1, 0.5])
            with self.subTest(a=a, q=q, c=c, end=end), warnings.catch_warnings(action="ignore"):
                chart = hs.solve(
                    [f"x' = v/{unit}", f"v' = -{c}*v - {unit}*(a + {q}*sign(1 - mod(t, 2)))*x"],
                    start={"x": 1, "v": unit / 2},
                    t=end,
                    a=[a],
                    output={"F": f"x({end})", "G": f"v({end})/{unit}"},
                )
                assert_covers(chart, float(true[0]), FINITE)
                assert_covers(chart, float(true[1]), FINITE, name="G")

    def test_narrow_bands_and_slow_motions_meet_the_tolerance(self):
        for force, end, a, q in (
            ("a + 2500*q*cos(50*t)", 100, [-9.83, -9.5], [0.0908]),
            ("a + q*(cos(2*t) + cos(3*t))", 1000, [-0.0588], [0.7395, 0.9244]),
        ):
            job = {"start": {"z": 1, "z'": 0}, "t": end, "output": f"z({end})", "a": a, "q": q}
            chart = hs.solve(f"z'' = -({force})*z", **job)
            assert_array_equal(chart.status, 1)
            self.assertLess(chart.error["F"].max(), 1e-9)

    def test_the_steps_do_not_grow_with_the_span(self):
        job = {
            "start": {"a": 1, "b": 0},
            "d": [0.3, 2.1],
            "w": [0.2, 1.7],
            "output": "abs(b(end))^2",
        }
        (_, early), (chart, late) = (solve_and_count(QUBIT, t=t, **job) for t in (100.5, 1000.5))
        self.assertEqual(early["taylor"].steps, late["taylor"].steps)
        assert_array_equal(chart.status, 1)
        with warnings.catch_warnings(action="ignore"):
            direct = hs.solve(QUBIT, t=1000.5, solver="taylor", **job)
        assert_covers(chart, direct["F"], 1e-9, slack=direct.error["F"])

    def test_many_points_take_powers_after_few_periods(self):
        grid = {"q": np.linspace(0.1, 0.7, 20), "a": np.linspace(0, 1, 20), "output": "z(end)"}
        job = {"equations": "z'' + 0.01*z' + (a - 2*q*cos(2*t))*z = 0.01*a*q"} | grid
        job["start"] = {"z": 0.1, "z'": 0}
        (chart, early), (_, late) = (solve_and_count(**job, t=n * np.pi + 1) for n in (14, 41))
        self.assertLess(early["taylor"].steps, 1.1 * late["taylor"].steps)
        direct = hs.solve(**job, t=14 * np.pi + 1, solver="taylor")
        assert_covers(chart, direct["F"], slack=direct.error["F"])

    def test_a_long_table_takes_powers_after_few_periods(self):
        x = np.linspace(0, 2, 201)
        job = {"data": {"W": (x, np.cos(np.pi * x))}, "start": {"x": 1}, "output": "x(end)"}
        for end in 20, 41:
            _, work = solve_and_count("x' = k*W(mod(t, 2))*x", **job, k=[0.5], t=end)
            self.assertLess(work["taylor"].steps, 500)

    def test_times_with_one_remainder_share_an_integration(self):
        """x = exp(sin(w t) / w) cos(k t). The frequency may differ between the points."""
        equations = ["x' = cos(w*t)*x + k*v", "v' = cos(w*t)*v - k*x"]
        job = {"start": {"x": 1, "v": 0}, "k": [0.3], "output": {"F": "x"}}
        for w, times in (2, np.pi * np.arange(3001)), ([2], np.pi / 3 * np.arange(1501)):
            chart, work = solve_and_count(equations, **job, w=w, t=times)
            assert_covers(chart, np.exp(np.sin(2 * times) / 2) * np.cos(0.3 * times), 2e-9)
            self.assertEqual(work["taylor"].finished, 2)

    def test_an_early_time_keeps_its_digits_beside_a_late_one(self):
        times = np.pi * np.r_[0:20, 1e7]
        with warnings.catch_warnings(action="ignore"):
            chart = hs.solve("x' = cos(2*t)*x", start={"x": 1}, t=times, output={"F": "x"})
        assert_covers(chart, np.exp(np.sin(2 * times) / 2), np.where(times < 100, 1e-11, 1e-4))

    def test_a_chart_is_interpolated_and_does_not_depend_on_its_tiles(self):
        k, c = np.linspace(1, 3, 90), np.linspace(0, 0.002, 70)
        equations = ["x' = (cos(t) - c)*x + k*v", "v' = (cos(t) - c)*v - k*x"]
        job = {"start": {"x": 1, "v": 0}, "t": 512, "c": c, "k": k, "output": "x(512)"}
        chart, work = solve_and_count(equations, **job)
        true = np.exp(np.sin(512) - 512 * c[:, None]) * np.cos(512 * k)
        assert_covers(chart, true, 3e-9, slack=1e-15)
        self.assertLess(work["taylor"].finished, true.size)
        other = hs.solve(equations, threads=2, tiles=[7, 3], **job)
        assert_array_equal([other["F"], other.error["F"]], [chart["F"], chart.error["F"]])

    def test_a_small_forced_chart_takes_its_columns_from_maps(self):
        """x = exp(q sin(2 t) / 2) u, where u'' + w^2 u = 1."""
        equations = ["x' = q*cos(2*t)*x + v", "v' = q*cos(2*t)*v - w^2*x + exp(q*sin(2*t)/2)"]
        q, w = np.linspace(0, 1, 40)[:, None], np.linspace(0.5, 2.5, 40)
        job = {"start": {"x": 0, "v": 0}, "t": 130, "q": q[:, 0], "w": w, "output": "x(130)"}
        chart, work = solve_and_count(equations, **job)
        true = np.exp(q * np.sin(260) / 2) * (1 - np.cos(130 * w)) / w**2
        assert_covers(chart, true, 1e-7, slack=1e-13)
        self.assertEqual(work["maps"].attempts, 3 * true.size)
        self.assertLess(work["taylor"].finished, true.size)
        assert_array_equal(hs.solve(equations, tiles=[5, 7], threads=2, **job)["F"], chart["F"])

    def test_a_state_that_is_far_smaller_than_another_keeps_its_digits(self):
        equations = ["x' = (cos(t) - 0.25)*x", "y' = cos(t)*y + x"]
        output = {"F": "log(x(1000))", "G": "y(1000)"}
        chart = hs.solve(equations, start={"x": 1, "y": 1}, t=1000, output=output)
        assert_covers(chart, np.sin(1000) - 250, 1e-8)

    def test_a_reduction_over_an_early_window(self):
        output = {"F": "x(1e8)", "G": "max(x, t < 10)"}
        chart = hs.solve("x' = cos(t)*x", start={"x": 1}, t=1e8, output=output)
        assert_covers(chart, np.exp(np.sin(1e8)), 1e-4)
        self.assertAlmostEqual(chart["G"].item(), np.e, delta=1e-9)

    def test_only_a_pulse_outside_the_span_is_ignored(self):
        job = {"start": {"x": 1}, "t": 1000, "output": "x(1000)"}
        for term, gain in (
            ("exp(-(t - 5000)^2) + (t > 2000)", 0),
            ("exp(-(t - 1000)^2)", np.sqrt(np.pi) / 2),
            ("(t > 999.5)", 0.5),
        ):
            chart, work = solve_and_count(f"x' = (cos(t) + {term})*x", **job)
            assert_covers(chart, np.exp(np.sin(1000) + gain), 1e-8, rtol=4e-16)
            self.assertEqual(work["taylor"].steps < 100, gain == 0)

    def test_a_stiff_system_takes_powers_only_over_very_many_periods(self):
        equations = ["u' = 1e4*(sin(t) - u)", "w' = 1e5*(u - w)"]
        for end, integrations in (1000, 1), (1e6, 3):
            job = {"start": {"u": 1, "w": 0}, "t": end, "output": f"w({end})"}
            chart, work = solve_and_count(equations, **job)
            assert_covers(chart, (np.exp(1j * end) / (1 + 1e-4j) / (1 + 1e-5j)).imag, 1e-8)
            self.assertEqual(work["taylor"].finished, integrations)

    @needs_second_python
    def test_the_portable_code_has_the_same_bits(self):
        code = "import late_values_test; print(late_values_test.hash_results())"
        env = os.environ | {"HILLSWEEP_ISA": "portable", "PYTHONPATH": os.pathsep.join(sys.path)}
        other = subprocess.check_output([sys.executable, "-c", code], env=env, text=True)
        self.assertEqual(other.strip(), hash_results())

    def test_a_logarithm_beyond_overflow(self):
        k = np.array([-0.5, 0.25])
        chart = hs.solve("x' = (k + cos(t))*x", start={"x": 1}, t=1e8, k=k, output="lnabs(x(1e8))")
        assert_covers(chart, 1e8 * k + np.sin(1e8), 1e-4)

    def test_a_single_period_beyond_overflow(self):
        k = np.array([-300, 0.25, 300])
        chart = hs.solve("x' = (k + cos(t))*x", start={"x": -1}, t=1e6, k=k, output="lnabs(x(1e6))")
        assert_covers(chart, 1e6 * k + np.sin(1e6), 1e-3, rtol=2e-16)
        job = {"start": {"z": 1, "z'": 0}, "t": 1e6, "period": "pi", "output": "lnabs(z(1e6))"}
        chart = hs.solve("z'' = k^2*z", k=k, **job)
        assert_covers(chart, 1e6 * abs(k) - np.log(2), 1e-3, rtol=2e-16)
        job |= {"start": {"z": 1, "v": 0}, "period": 3}
        chart = hs.solve(["z' = k*z + v", "v' = k*v - z"], k=k, **job)
        assert_covers(chart, 1e6 * k + np.log(abs(np.cos(1e6))), 1e-3, rtol=2e-16)


if __name__ == "__main__":
    unittest.main()
