"""The key "noise": its spellings, its refusals, and that no other feature ignores it."""

import os
import pickle
import subprocess
import sys
import unittest

import hillsweep as hs
import numpy as np
import sympy
from matplotlib.figure import Figure

JOB = {
    "equations": "x' = -x + xi",
    "noise": "xi",
    "start": {"x": 1},
    "t": 1,
    "output": "variance(x(1))",
}
VARIANCE = -np.expm1(-2) / 2
MATHIEU = {
    "equations": "x'' + (a + q*cos(2*t))*x = xi",
    "start": {"x": 1, "x'": 0},
    "grid": {"q": [0, 1], "a": [1, 2]},
}


class Case(unittest.TestCase):
    def assert_variance(self, chart, truth=VARIANCE):
        self.assertTrue(np.all(abs(chart["F"] - truth) <= chart.error["F"]), chart["F"])
        self.assertTrue(np.all(chart.error["F"] < truth / 2))

    def assert_refused(self, words, **keys):
        with self.subTest(keys):
            with self.assertRaises(hs.JobError) as caught:
                hs.solve(JOB | keys)
            self.assertIn(words, str(caught.exception))


class Spellings(Case):
    def test_end_is_the_final_time_unless_an_event_stops(self):
        job = JOB | {"t": "T", "grid": {"T": [4, 6]}}
        for output in [
            "expect(mean(x^2, t > #/2))",
            "sample(max(x, # - 2 < t < # - 1))",
            "expect(duration(x > 0, t > #/2))",
            "expect(x(#/2) + mean(x*t/#))",
        ]:
            ours, true = (hs.solve(job, output=output.replace("#", x)) for x in ("end", "T"))
            self.assertEqual(ours["F"].tolist(), true["F"].tolist())
            self.assertEqual(ours.error["F"].tolist(), true.error["F"].tolist())

    def test_text_function_and_sympy(self):
        t, k, xi = sympy.symbols("t k xi")
        x = sympy.Function("x")(t)
        for equations in [
            "x' = -k*x + xi",
            "2*x' + 2*k*x = 2*xi(t)",
            lambda y, t, k, xi: [-k * y[0] + xi + 0 * t],
            sympy.Eq(x.diff(t), -k * x + xi),
        ]:
            for noise in "xi", ["xi"], {"ito": ("xi",), "paths": np.int64(2000)}:
                with self.subTest(equations, noise=noise):
                    keys = {"start": {"x": 1}, "t": 1, "output": JOB["output"], "noise": noise}
                    self.assert_variance(hs.solve(equations, k=[1, 1.001], **keys))

    def test_a_sympy_function_names_a_noise(self):
        t, x, xi = sympy.Symbol("t"), sympy.Function("x"), sympy.Function("xi")
        job = JOB | {"equations": sympy.Eq(x(t).diff(t), -x(t) + xi(t))}
        for noise in xi, {"ito": [xi]}:
            self.assert_variance(hs.solve(job, noise=noise))

    def test_released_names_remain_parameters(self):
        keys = {"start": {"x": 1}, "t": 1, "output": "x(1)", "noise": [1, 2]}
        for chart in [
            hs.solve("x' = -noise*x*variance*sample", variance=1, sample=1, **keys),
            hs.solve(lambda y, t, noise: -noise * y + 0 * t, **keys),
            hs.solve("x' = -k*x", k="noise", **keys),
        ]:
            np.testing.assert_allclose(chart["F"], np.exp([-1, -2]))

    def test_the_seed(self):
        chart = hs.solve(JOB, noise={"white": "xi", "seed": "floor(k)"}, k=[0, 0.5, 1])
        self.assertEqual(list(chart["F"] == hs.solve(JOB)["F"]), [True, True, False])

    def test_a_chart_keeps_its_noise(self):
        chart = hs.solve(JOB, noise={"stratonovich": "xi", "paths": 100, "seed": 3})
        self.assertEqual(hs.solve(pickle.loads(pickle.dumps(chart)).job)["F"], chart["F"])


class Arrays(Case):
    def test_each_element_has_its_own_noise(self):
        keys = {"index": {"j": "N"}, "let": {"N": 300}, "start": {"x": np.ones(300)}, "t": 1}
        keys["output"] = {
            "F": "variance(sum(x[j](1), j))/N",
            "V": "variance(x)",
            "S[j]": "sample(x[j](1), 3)",
        }
        for equations in "x[j]' = -x[j] + xi[j]", lambda y, t, xi: xi - y + 0 * t:
            chart = hs.solve(equations, noise="xi[j]", **keys)
            self.assert_variance(chart)
            self.assertEqual((chart["V"].shape, chart["S"].shape), ((300, 2), (300, 3)))
            self.assertTrue(np.all(abs(chart["V"] - [0, VARIANCE]) <= chart.error["V"]))

    def test_a_matrix_of_noises_and_a_shared_one(self):
        job = JOB | {
            "equations": "x' = -x + sum(sum(w[j,k], j), k) + xi",
            "index": {"j": 2, "k": 3},
        }
        self.assert_variance(hs.solve(job, noise=["w[j,k]", "xi"]), 7 * VARIANCE)

    def test_pairs_of_phases_agree_with_their_mean_field(self):
        keys = {"index": {"j": 8, "k": 8}, "start": {"p[j]": "j"}, "t": 3, "noise": "xi[j]"}
        keys |= {"let": {"Z": "sum(exp(i*p[k]), k)/8"}, "output": "expect(abs(Z(3)))"}
        pairs = hs.solve("p[j]' = sum(sin(p[k] - p[j] - 0.3), k)/2 + xi[j]", **keys)
        field = hs.solve("p[j]' = 4*im(Z*exp(-i*(p[j] + 0.3))) + xi[j]", **keys)
        self.assertAlmostEqual(float(pairs["F"]), float(field["F"]), 9)

    def test_refusals(self):
        keys = {"equations": "x[j]' = xi[j]", "index": {"j": 3}, "output": "expect(x)"}
        self.assert_refused('"xi[j]"', **keys)
        self.assert_refused("indices and constants", noise="xi[k]", **keys)
        self.assert_refused("given twice", noise=["xi[j]", "xi[j]"], **keys)
        self.assert_refused("array of noises", noise=["xi[j]", "x[j]"], **keys)
        self.assert_refused("unknown name", noise=["xi[0]", "xi[2]"], **keys)


class UndefinedStatistics(Case):
    def test_the_warning_names_only_them(self):
        output = {
            "F": "k*expect(first(x > 2) < 0.5)",
            "P": "expect(max(x, t < 0.5) > 2)",
            "S": "sample(first(x > 9), 4)",
        }
        plan = hs.plan(JOB, output=output["F"])
        for solve in (
            lambda: hs.solve(JOB, output=output, k=[1, 2]),
            lambda: hs.solve(JOB | {"errors": False}, output=output, k=1),
            lambda: plan(k=1),
            lambda: plan(k=[1, 2]),
        ):
            with self.assertWarnsRegex(hs.PointsWarning, r"NaN values in F, probably.*expect\(max"):
                solve()

    def test_a_failed_point_has_its_own_reason(self):
        with self.assertWarns(hs.PointsWarning) as caught:
            hs.solve(JOB, max_steps=4)
        self.assertNotIn("lacks", str(caught.warning))


class Figures(Case):
    def test_a_statistic_is_drawn_with_its_whole_error(self):
        chart = hs.solve(JOB | {"equations": "x' = -k*x + xi"}, k=[1, 1.001, 1.002])
        ax = Figure().subplots()
        chart.plot(ax=ax)
        ends = np.array(ax.collections[0].get_segments())[..., 1]
        np.testing.assert_allclose(ends.T, chart["F"] + [[-1], [1]] * chart.error["F"])
        self.assertTrue(ax.get_ylim()[0] < ends.min() < ends.max() < ax.get_ylim()[1])
        with self.assertRaisesRegex(RuntimeError, "with noise"):
            chart.explore()

    def test_a_histogram_of_samples(self):
        job = JOB | {"equations": "x' = k - x + xi", "output": "sample(x(1), 200)"}
        one, two = hs.solve(job, k=0), hs.solve(job, k=[0, 1])
        for chart, place, paths in (one, {}, 200), (two, {"k": 1}, 200), (two, {}, 200):
            ax = chart.plot(ax=Figure().subplots(), kind="histogram", **place)
            self.assertEqual(ax.patches[0].get_data().values.sum(), paths)
        self.assertEqual(one.plot(ax=Figure().subplots()).get_ylabel(), "number of paths")
        self.assertRaisesRegex(hs.JobError, "apply to samples", two.plot, kind="band")
        self.assertEqual(two.to_pandas().index.names, ["k", "path"])


class Bytes(Case):
    job = JOB | {
        "equations": "x' = a*x - x^3 + sin(x + t) + sqrt(1 + x^2)*xi",
        "noise": {"ito": "xi", "paths": 320},
        "events": {
            "back": {"when": "x > 1.5", "set": {"x": 0}},
            "out": {"when": "x < -1", "stop": True},
        },
        "t": 3,
        "output": "variance(max(x) + end)",
    }

    def test_subgrids_and_threads(self):
        a = np.linspace(-1, 2, 13)
        one, two = hs.solve(self.job, a=a, threads=1), hs.solve(self.job, a=a[::-3], threads=2)
        self.assertEqual(one["F"][::-3].tobytes(), two["F"].tobytes())
        self.assertEqual(one.error["F"][::-3].tobytes(), two.error["F"].tobytes())

    def test_instruction_sets(self):
        """One that the processor lacks becomes the best that it has."""
        code = f"import hillsweep; c = hillsweep.solve({self.job}, a=[0, 1]); "
        code += "print(c['F'].tobytes(), c.error['F'].tobytes())"
        printed = {
            subprocess.check_output(
                [sys.executable, "-c", code], env=os.environ | {"HILLSWEEP_ISA": isa}
            )
            for isa in ("portable", "avx2", "avx512")
        }
        self.assertEqual(len(printed), 1)


class OtherMethods(Case):
    """Without its noise, each job would go to another method, and have the variance 0."""

    def test_hills_equation(self):
        grid = {"q": list(np.linspace(0, 1e-3, 8)), "a": list(np.linspace(1, 1.001, 8))}
        for solver in "auto", "point":
            chart = hs.solve(JOB | MATHIEU | {"grid": grid, "solver": solver, "period": "pi"})
            self.assert_variance(chart, 0.5 - np.sin(2) / 4)

    def test_a_linear_periodic_system(self):
        job = JOB | {"equations": "x' = -x + cos(9*t) + xi", "t": "20*period"}
        self.assert_variance(hs.solve(job, output="variance(x(end))"), 0.5)

    def test_a_stated_period(self):
        job = JOB | {"equations": "x' = -x + step(cos(a*t)) + xi", "period": "2*pi/abs(a)"}
        chart = hs.solve(job, a=[2 * np.pi], output="variance(x(period)*period)")
        self.assert_variance(chart)

    def test_a_finely_sampled_table(self):
        t = np.linspace(0, 1, 3000)
        self.assert_variance(hs.solve(JOB | {"equations": "x' = -x + W(t) + xi"}, W=(t, np.sin(t))))

    def test_a_large_system(self):
        equations = [JOB["equations"], *(f"y{j}' = sin(x) - y{j}" for j in range(300))]
        start = {"x": 1} | {f"y{j}": 0 for j in range(300)}
        self.assert_variance(hs.solve(JOB | {"equations": equations, "start": start}))

    def test_refinement_points_and_local_control(self):
        job, a = JOB | {"equations": "x' = a - x + xi"}, np.linspace(0, 1, 100)
        plain = hs.solve(job, a=a)
        self.assert_variance(plain)
        for keys in (
            {"a": a, "solver": "refine"},
            {"a": a, "error_control": "local"},
            {"points": {"a": a}},
        ):
            self.assertEqual(hs.solve(job, **keys)["F"].tobytes(), plain["F"].tobytes())

    def test_a_curve(self):
        with self.assertRaisesRegex(hs.JobError, r"sample\(x\)"):
            hs.plan(JOB).curve()


class Refusals(Case):
    def test_the_key(self):
        self.assert_refused("valid name", noise="2 xi")
        self.assert_refused("reserved", noise="t")
        self.assert_refused("no equation", noise=["xi", "eta"])
        self.assert_refused("used both", noise=["xi", "xi"])
        self.assert_refused("used both", let={"xi": 1})
        self.assert_refused("a noise, not a variable", noise=["xi", "x"])
        self.assert_refused("cannot be combined", noise={"ito": "xi", "white": "xi"})
        for noise in [], [1, 2], {"paths": 64}:
            self.assert_refused("name", noise=noise)
        for paths in 0, 1.5, 1e10:
            self.assert_refused("number of paths", noise={"white": "xi", "paths": paths})
        self.assert_refused("the seed", noise={"white": "xi", "seed": "t"})

    def test_a_forgotten_key(self):
        keys = {"index": {"j": 2}, "start": {"x": 0}, "t": 1, "output": "expect(x(1))"}
        for term, name in ("xi", "xi"), ("ξ(t)", "ξ"), ("xi[j]", "xi[j]"):
            with self.assertRaises(hs.JobError) as caught:
                hs.solve(f"x[j]' = {term} - x[j]", **keys)
            self.assertIn(f'add noise="{name}"', caught.exception.hint)

    def test_the_equations(self):
        self.assert_refused('{"ito": "xi"}', equations="x' = x*xi")
        self.assert_refused("jumps", equations="x' = (1 + (x > 0))*xi")
        self.assert_refused("must be t", equations="x' = xi(t - 1)")
        for equation in "x' = xi^2", "x' = sin(xi)", "xi*x' = 1", "x' = where(xi > 0, 1, 0)":
            self.assert_refused("not linear", equations=equation)

    def test_noise_outside_the_equations(self):
        for output in "xi", "x'(1)", "max(x')", "first(x' > 0)", "x(xi)", "mean(x, t > xi)":
            self.assert_refused("white noise xi", output=f"expect({output})")
        self.assert_refused("white noise xi", output="xi*expect(x(1))")
        self.assert_refused("white noise xi", output="expect(y)", let={"y": "x(xi)"})
        self.assert_refused("white noise xi", start={"x": "xi"})
        self.assert_refused("white noise xi", t="1 + xi")
        for event in {"when": "x' > 0"}, {"at": "xi"}, {"at": 0.5, "set": {"x": "xi"}}:
            self.assert_refused("white noise xi", events={"kick": event})

    def test_discontinuous_comparisons(self):
        self.assert_refused("discontinuous", output="expect(first(mod(x, 1) < 0.1))")
        self.assert_refused("discontinuous", events={"turn": {"when": "floor(x) > 2"}})

    def test_statistics(self):
        for output in "x(1)", "x", "max(x) + expect(x(1))":
            self.assert_refused("path to path", output=output)
        self.assert_refused("another statistic", output="expect(x(1) - expect(x(1)))")
        self.assert_refused("another result", output="max(expect(x))")
        stop = {"over": {"when": "x > 1", "stop": True}}
        self.assert_refused('"end" is a result', output="sample(mean(x, t > end/2))", events=stop)
        self.assert_refused("only one path", output="sample(x, 5)")
        self.assert_refused("cannot combine sample", output="sample(x(1), 2) + expect(x)")
        for count in 0, 1.5, 1025:
            self.assert_refused("number of samples", output=f"sample(x(1), {count})")

    def test_habits_from_other_programs(self):
        for name in "std", "var", "median", "mean":
            self.assert_refused("expect(", output=f"{name}(x(1))")
        for name in "paths", "seed":
            with self.assertRaisesRegex(hs.JobError, "belongs to the noise"):
                hs.solve(JOB, **{name: 64})
        random = np.random.default_rng(0)
        with self.assertRaisesRegex(hs.TraceError, 'noise="xi"'):
            hs.solve(lambda y, t: t * y + random.normal(), start={"x": 0}, t=1, output="x(1)")

    def test_other_features(self):
        outputs = ["count(x > 0)", "last(x > 0)", "first(x == 0)", "argmax(x)", "argmin(x)"]
        outputs += ["mu", "nu", "stable", "trace", "abs(multiplier[0])", "quasienergy[0]"]
        for output in *outputs, "lyapunov", "diff(x(1), a)", "section(x, 0.1, 2)":
            self.assert_refused("with noise", **MATHIEU, output=output)
            self.assert_refused("with noise", **MATHIEU, output=f"expect({output})")
        for keys in [
            {"steady": True},
            {"start": "periodic"},
            {"grid": {"q": [1]}, "find": {"a": 1}, "such_that": "x(1) = 0"},
        ]:
            self.assert_refused("noise cannot be combined", **MATHIEU | keys)


if __name__ == "__main__":
    unittest.main()
