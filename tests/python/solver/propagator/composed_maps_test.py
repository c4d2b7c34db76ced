"""Linear charts over long spans get composed transition maps, whatever they observe."""

import unittest

import hillsweep as hs
import numpy as np
import work
from composed_charts import compare_with_taylor, solve_by_maps
from numpy.testing import assert_array_equal
from true_values import assert_covers

L = np.linspace
REST = {"x": 0, "x'": 0}
CHIRP = "x'' + 2*d*w*x' + w^2*x = sin(t + t^2/60)"
SPRINGS = {"d": L(0.01, 0.1, 64), "w": L(1, 4, 128)}
QUBIT = ["i*a' = (d + A*cos(t + t^2/200))/2*a + 0.3*b", "i*b' = 0.3*a - d/2*b"]
LEVELS = {"start": {"a": 1, "b": 0}, "d": L(-2, 2, 96), "A": L(0, 3, 96)}
BODY = ["g' = -a*g", "c' = a*g - k*(1 + 0.3*sin(t^1.1))*c"]
RATES = {"a": L(0.5, 2, 64), "k": L(0.05, 0.4, 64)}


def check_chirp(output, **keys):
    return compare_with_taylor(CHIRP, output, **{"start": REST, "t": 60} | SPRINGS | keys)


class Outputs(unittest.TestCase):
    def test_values(self):
        check_chirp({"F": "x(end)", "G": "x'(17.3)*x(pi)", "T": "end"})

    def test_a_series_begins_exactly(self):
        chart = check_chirp(
            {"F": "x", "E": "x'^2 + w^2*x^2"}, t=L(0, 60, 41), start={"x": 1, "x'": 0}
        )
        assert_array_equal(chart["F"][..., 0], 1)

    def test_many_times_in_one_step(self):
        check_chirp("x", t=np.r_[0, L(50, 50.3, 150), 60])

    def test_means(self):
        check_chirp(
            {"A": "rms(x)", "B": "mean(x*x' + x^2*w, t > 20)", "C": "integral(x'^2, t < 31.7)"}
        )

    def test_a_mean_with_a_weight_in_time(self):
        check_chirp({"A": "mean(x^2*(2 + cos(3*t)))", "B": "mean((x + 3)*(mod(t, 7) < 2))"})

    def test_a_standard_deviation(self):
        check_chirp("std(x, t > 10)")

    def test_a_small_ripple_on_a_large_mean_keeps_its_digits(self):
        equation = "x'' + 2*d*w*x' + w^2*(x - 1e5) = sin(t + t^2/60)"
        keys = {"start": {"x": 1e5, "x'": 0}, "t": 40} | SPRINGS
        chart = compare_with_taylor(equation, "std(x)", share=0, **keys)
        self.assertLess((chart.error["F"] / chart["F"]).max(), 1e-6)

    def test_peaks(self):
        outputs = ["max(abs(x))", "min(x)", "max(x', 20 < t < 33.3)", "max(x^2 + x'^2)"]
        for output in outputs:
            with self.subTest(output):
                check_chirp(output)
        check_chirp({f"F{k}": x for k, x in enumerate(outputs)}, d=L(0.01, 0.1, 128))

    def test_equal_peaks_of_both_signs(self):
        w = L(1, 4, 4096)
        keys = {"start": {"x": 0, "x'": 1}, "t": 100, "w": w}
        output = {"A": "max(abs(x))", "B": "min(x)", "C": "max(w^2*x^2 + 2*x'^2)"}
        chart = solve_by_maps("x'' + w^2*x = 1e-30*sin(t^2/50)", output=output, **keys)
        for name, true in ("A", 1 / w), ("B", -1 / w), ("C", 2 + 0 * w):
            assert_covers((chart[name], chart.error[name]), true, 1e-8)

    def test_complex_variables(self):
        for output in "b(end)", "mean(abs(b)^2)", "max(abs(b))", "min(abs(a)^2 + 0.1)":
            with self.subTest(output):
                output = "abs(b(end))^2 + real(a(end))" if output == "b(end)" else output
                compare_with_taylor(QUBIT, output, t=50, **LEVELS)

    def test_a_floquet_output_beside_a_mean(self):
        equation = "x'' + d*x' + (w + 0.3*cos(2*t))*x = sin(t^2/30)"
        keys = {"start": REST, "t": 60, "period": np.pi, "d": L(0.2, 0.3, 64), "w": L(2, 9, 64)}
        compare_with_taylor(
            equation.replace("sin(t^2/30)", "sin(2*t)"), {"F": "max(x)", "G": "mu"}, **keys
        )

    def test_other_outputs_are_integrated(self):
        for output in "count(x > 0)", "min(abs(x - 9))", "mean(x^4)", "argmax(x)":
            with self.subTest(output):
                keys = {"start": REST, "t": 20, "output": {"F": output}, "d": L(0, 0.1, 32)}
                _, tally = work.solve_and_count(CHIRP, **keys, w=L(1, 2, 32))
                self.assertNotIn("maps", tally)


class Equations(unittest.TestCase):
    def test_a_nonlinear_background(self):
        equations = ["y'' = -sin(y)", "x'' + d*x' + (w + cos(y))*x = y"]
        start = REST | {"y": 2, "y'": 0}
        compare_with_taylor(
            equations, {"F": "max(x)", "G": "x(end) + y(7)"}, start=start, t=40, **SPRINGS
        )

    def test_a_background_near_its_zero(self):
        equations = ["y'' = -y", "x'' + d*x' + (w + y^2)*x = sin(t^2/60)"]
        keys = {"start": REST | {"y": 1, "y'": 0}, "t": 60} | SPRINGS
        solve_by_maps(equations, output={"F": "x(end)", "G": "y(18.5*pi)"}, **keys)

    def test_a_background_with_events(self):
        equations = ["v' = 1 + v^2", "x'' + d*x' + w^2*x = v"]
        events = {"spike": {"when": "v > 3", "set": {"v": 0}}}
        compare_with_taylor(
            equations, "rms(x)", start=REST | {"v": 0}, t=30, events=events, **SPRINGS
        )

    def test_tables(self):
        t = L(0, 30, 301)
        values = np.random.default_rng(1).normal(size=t.size).tolist()
        for kind in "linear", "cspline":
            with self.subTest(kind):
                data = {"G": {"x": t.tolist(), "values": values, "interpolation": kind}}
                equation = "x'' + 2*d*w*x' + w^2*(1 + G(t)/9)*x = -G(t)"
                compare_with_taylor(equation, "max(abs(x))", start=REST, t=30, data=data, **SPRINGS)

    def test_switches_and_narrow_pulses(self):
        equation = (
            "x'' + where(t < 20, d, w*d)*x' + w^2*x = (mod(t, 7) < 2) + 1e3*exp(-((t - 33)/1e-3)^2)"
        )
        compare_with_taylor(equation, "rms(x)", start=REST, t=50, **SPRINGS)

    def test_a_pulse_whose_factor_vanishes_in_the_middle(self):
        equation = "x'' + w^2*x = sin(A*1e2*exp(-((t - 33)/1e-2)^2)/1e2)*1e2"
        keys = {"start": {"x": 1, "x'": 0}, "t": 50, "A": L(-1, 1, 65), "w": L(1, 4, 256)}
        compare_with_taylor(equation, "max(x)", **keys)

    def test_a_pulse_that_an_axis_moves_between_cells(self):
        equation = "x'' + w^2*x = sin(2*t) + sech((t - s)/1e-4)/1e-4"
        grid = {"s": np.r_[L(10, 10.00005, 32), L(33, 33.00005, 32)], "w": L(1, 1.5, 256)}
        compare_with_taylor(equation, "max(x)", share=0.3, start={"x": 1, "x'": 0}, t=50, **grid)

    def test_a_weak_and_fast_coupling(self):
        equations = ["y'' = -w^2*y", "x' = 1e-9*cos(14*t + t^2/4000)*y - d*x"]
        keys = {"start": {"y": 1, "y'": 0, "x": 0}, "t": 60} | SPRINGS
        compare_with_taylor(equations, {"F": "x(end)", "G": "max(x)"}, **keys)

    def test_a_modulus_whose_square_underflows(self):
        compare_with_taylor(QUBIT, "max(abs(1e-170*b))*1e170", share=0, t=20, **LEVELS)

    def test_doses_at_the_times_of_a_series_and_of_windows(self):
        events = {"dose": {"every": 12, "from": 0, "set": {"g": "g/2 + 50*a"}}}
        keys = {"start": {"g": 90, "c": 1}, "t": L(0, 120, 21), "events": events} | RATES
        for output in "g + c", "max(g)", "min(g, 24 < t < 60)", "mean(g, t >= 24)", "max(g, t > 0)":
            with self.subTest(output):
                compare_with_taylor(BODY, {"F": output, "G": "max(c)"}, **keys)

    def test_windows_with_closed_edges_at_a_dose(self):
        events = {"dose": {"every": 12, "from": 0, "set": {"g": "g + t"}}}
        keys = {"start": {"g": 1, "c": 1}, "t": 100, "events": events} | RATES
        for output in "max(g, t <= 60)", "min(g, 60 <= t < 61)", "min(g, 0 <= t < 0.1)":
            with self.subTest(output):
                compare_with_taylor(BODY, {"F": output, "G": "max(c)"}, **keys)

    def test_listed_doses(self):
        events = {"dose": {"at": [3, 7.5, 40, 41], "set": {"g": "g + 5", "c": "c*k"}}}
        compare_with_taylor(BODY, "max(c)", start={"g": 0, "c": 0}, t=100, events=events, **RATES)

    def test_backwards_in_time(self):
        output = {"F": "x", "G": "max(x, t < 40)", "H": "mean(x^2, t > 10)"}
        check_chirp(output, t=L(60, 0, 7), d=L(-0.05, 0.01, 64))

    def test_six_coupled_states(self):
        equations = [
            "x'' = -(1 + e*cos(t))*x - k*(x - y) - 0.02*x' + sin(t^2/200)",
            "y'' = -2*y - k*(2*y - x - z)",
            "z'' = -3*z - k*(z - y)",
        ]
        start = {x + mark: 0 for x in "xyz" for mark in ("", "'")}
        compare_with_taylor(
            equations, "max(z)", start=start, t=60, e=L(0, 0.3, 96), k=L(0.2, 2, 96)
        )

    def test_a_python_function(self):
        def rates(y, t, d, w):
            return [y[1], np.sin(t + t**2 / 60) - 2 * d * w * y[1] - w**2 * y[0]]

        axes, t = tuple(hs.axis(x) for x in SPRINGS.values()), L(0, 60, 31)
        curves, tally = work.count(hs.odeint, rates, [0, 0], t, args=axes, threads=1)
        self.assertGreater(tally["maps"].finished, 0.9 * 64 * 128)
        np.testing.assert_allclose(curves[..., 0], check_chirp("x", t=t)["F"], atol=1e-6)


class Grids(unittest.TestCase):
    def test_one_axis(self):
        check_chirp("max(x)", d=0.02, w=L(1, 4, 3000), stride=97)

    def test_the_frequency_of_the_drive_in_either_place(self):
        axes = {"r": L(0.5, 4, 40), "w": L(1, 3, 640)}
        for names in "rw", "wr":
            with self.subTest(names):
                grid = {name: axes[name] for name in names}
                equation = "x'' + 0.05*x' + w^2*x = cos(r*t)"
                compare_with_taylor(equation, "max(x)", stride=13, start=REST, t=80, **grid)

    def test_further_axes_in_any_place(self):
        grid = {"s": L(1, 2, 2), "d": SPRINGS["d"], "w": SPRINGS["w"], "v": L(0, 1, 3)}
        equation = "x'' + d*x' + w^2*x = sin(s*t + t^2/60)"
        compare_with_taylor(equation, "rms(x)", stride=2, start={"x": 0, "x'": "v"}, t=30, **grid)

    def test_unsorted_and_logarithmic_axes(self):
        w = np.random.default_rng(2).permutation(np.geomspace(0.1, 4, 128))
        check_chirp("max(x)", w=w)

    def test_a_loose_tolerance(self):
        check_chirp({"F": "max(x)", "G": "x(end)"}, tolerance=1e-4)

    def test_a_pole_on_the_grid_fails_alone(self):
        keys = {"start": REST, "t": 40, "output": {"F": "max(x)"}, "w": L(0, 3, 40000)}
        chart = solve_by_maps("x'' + (1 + w + 1e-6/w)*x = sin(t^2/30)", **keys)
        assert_array_equal(np.flatnonzero(np.isnan(chart["F"])), [0])

    def test_tiles_and_threads_change_no_bit(self):
        output = {"A": "max(abs(x))", "B": "rms(x)", "C": "x(31)"}
        keys = {"start": REST, "t": 60, "output": output, "d": L(0.01, 0.1, 70), "w": L(1, 4, 150)}
        one, other = solve_by_maps(CHIRP, **keys), hs.solve(CHIRP, threads=2, tiles=[7, 4], **keys)
        for name in output:
            self.assertEqual(one[name].tobytes(), other[name].tobytes())
            self.assertEqual(one.error[name].tobytes(), other.error[name].tobytes())

    def test_the_solver_point_integrates(self):
        keys = {"start": REST, "t": 20, "output": {"F": "max(x)"}} | SPRINGS
        _, tally = work.solve_and_count(CHIRP, solver="point", **keys)
        self.assertEqual(work.list_finishers(tally), {"taylor": 64 * 128})

    def test_the_work_is_linear_in_the_span(self):
        equation, maps = "x'' + d*x'/10 + w^2*x = sin(t + sin(t/7.1)*sqrt(2 + t)/9)", []
        for t in 100, 400:
            keys = {"start": REST, "t": t, "output": {"F": "rms(x)"}} | SPRINGS
            _, tally = work.solve_and_count(equation, **keys)
            self.assertGreater(tally["maps"].finished, 0.9 * 64 * 128)
            maps.append(tally["maps"].steps)
        self.assertLess(maps[1], 4.5 * maps[0])

    def test_a_lost_interpolation_is_judged_once(self):
        """Each judgement integrates 32 pilot points."""
        equation = "x'' + (a - 2*q*cos(2*t))*x = 0.01*cos(0.31*t)"
        keys = {"start": REST, "t": 250, "q": L(0.1, 0.7, 96), "a": L(0, 0.1, 96)}
        _, tally = work.solve_and_count(equation, output="x(end)", **keys)
        self.assertEqual(tally["maps"].finished, 96 * 96)
        self.assertIn(tally["taylor"].finished, range(32, 64))


if __name__ == "__main__":
    unittest.main()
