"""The keys steady, find, such_that and carry: true values, missing solutions and refusals."""

import json
import unittest
import warnings
from pathlib import Path

import all_methods
import hillsweep as hs
import numpy as np
from all_methods import solve_quietly as solve
from true_values import assert_covers

# A true value is null where there is no solution, and "inf" where only the error is known to be
# infinite. "slack" is its relative accuracy. SciPy's values use DOP853 at 3e-14, or solve_bvp.
CASES = json.loads((Path(__file__).parents[3] / "truth/searches.json").read_text())
DONE, FAILED, LIMITED = 1, 2, 4
REST = {"x": 0, "x'": 0}
RANGE = {"from": 0, "to": 1}


def change(name, **keys):
    return {key: x for key, x in (CASES[name]["job"] | keys).items() if x is not None}


def describe_relay(is_on, is_off):
    """x rises and falls between 0 and 1, with the rates p and -1."""
    events = {
        "off": {"when": f"x > 1 and {is_on}", "set": {"h": 0}},
        "on": {"when": f"x < 0 and {is_off}", "set": {"h": 1}},
    }
    equations = ["x' = (p + 1)*h - 1", "h' = 0"]
    return {"equations": equations, "start": {"x": 0.25, "h": 1}, "events": events}


class SearchCase(unittest.TestCase):
    def assert_covered(self, chart, name, true, slack=1e-14, most=1e-5):
        true, value, error = np.array(true, float), chart[name], chart.error[name]
        is_known = np.isfinite(true)
        scale = abs(true[is_known]).max(initial=0) or 1
        np.testing.assert_array_equal(np.isnan(value), np.isnan(true))
        self.assertTrue(np.isinf(error[~is_known]).all())
        if is_known.any():
            known = value[is_known], error[is_known]
            assert_covers(known, true[is_known], most * scale, slack=slack * scale)


class Values(SearchCase):
    def test_true_values(self):
        for name, case in CASES.items():
            with self.subTest(name):
                chart = solve(case["job"])
                self.assertLessEqual(set(chart.status.flat), {DONE, LIMITED})
                most = np.inf if case.get("any_error") else 1e-5
                for output, true in case["true"].items():
                    self.assert_covered(chart, output, true, case["slack"], most)

    def test_a_point_alone_has_the_same_bytes(self):
        for name, case in CASES.items():
            if "carry" in case["job"] or "points" in case["job"]:
                continue
            with self.subTest(name), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                chart, grid = solve(case["job"]), case["job"]["grid"]
                point = hs.plan(case["job"])(**{axis: x[-1] for axis, x in grid.items()})
                for output in chart:
                    last = (-1,) * len(grid)
                    np.testing.assert_equal(point[output], chart[output][last])
                    np.testing.assert_equal(point.error[output], chart.error[output][last])

    def test_progress_is_reported_and_can_stop_a_search(self):
        def stop(done, points):
            if 0 < done < points:
                raise InterruptedError

        job = change("steady_limit_cycle", grid={"p": {"from": 1, "to": 2, "count": 100000}})
        self.assertRaises(InterruptedError, solve, job, progress=stop)

    def test_the_keywords_remain_parameters(self):
        names = {"find": 1, "carry": [1, 2], "steady": 1, "cycle": 0.5, "returns": 1}
        equation = f"x' = -{'*'.join(names)}*x"
        chart = solve(equation, start={"x": "such_that"}, t=2, output="x(2)", such_that=1, **names)
        self.assert_covered(chart, "F", np.exp([-1, -2]))


class Steady(SearchCase):
    def test_a_rough_period_gives_one_traversal_in_the_stated_direction(self):
        job = change(
            "steady_limit_cycle",
            start={"x": "g", "x'": 0},
            steady={"section": "x' < 0", "cycle": "c"},
            grid={"p": [1], "g": [-2, 2, 3], "c": [4, 6.6, 13]},
            output={"cycle": "cycle", "X": "x(0)"},
        )
        chart = solve(job)
        self.assert_covered(chart, "cycle", np.full((1, 3, 3), 6.6632868593231285))
        self.assert_covered(chart, "X", np.full((1, 3, 3), 2.008619860874841))

    def test_an_equilibrium_within_the_reached_cycle_is_not_approached(self):
        equation = "x'' + 0.02*(1 - 4*x^2 + x^4)*x' + x = 0"
        start, steady = {"x": "g", "x'": 0}, {"after": 1500}
        chart = solve(equation, start=start, steady=steady, g=[0.3, 2, 3], output="x(0)")
        self.assert_covered(chart, "F", [0, None, None])

    def test_an_equilibrium_beyond_a_reset_is_no_solution(self):
        for when in "v > 1", "v > 1 and s > -1":
            events = {"spike": {"when": when, "set": {"v": 0}}}
            job = change("steady_cycle_with_resets", steady={"after": 10}, events=events)
            self.assert_covered(solve(job, I=[0.5, 2], output="v(0)"), "F", [0.5, None])

    def test_an_equilibrium_on_a_jump_is_no_solution(self):
        equation = "x'' + x' + x = p - step(x)"
        chart = solve(equation, start={"x": -1, "x'": 0}, steady=True, p=[-2, 0], output="x(0)")
        self.assert_covered(chart, "F", [-2, None])
        chart = solve("x'' + x' + x + sign(x) = 0", start=REST, steady=True, output="mu")
        self.assertEqual(chart.error["mu"], np.inf)

    def test_a_cycle_with_a_flag(self):
        job = describe_relay("h > 0.5", "h < 0.5")
        chart = solve(job, steady={"section": "x > 0.5", "after": 9}, p=[1, 2], output="cycle")
        self.assert_covered(chart, "cycle", [2, 1.5])

    def test_a_complex_equation(self):
        output = {"n": "abs(a(0))^2", "mu": "mu"}
        equation = "a' = -(1 + 3j)*a + 1j*abs(a)^2*a + F"
        chart = solve(equation, start={"a": 0}, steady={"after": 10}, F=[2], output=output)
        self.assert_covered(chart, "n", [2 - np.sqrt(2)])
        self.assert_covered(chart, "mu", [-1])

    def test_mu_is_minus_infinity_without_a_direction_to_perturb(self):
        chart = solve(change("steady_conservative_family", output=["mu", "stable"]))
        np.testing.assert_equal([chart["mu"], chart["stable"]], [[-np.inf] * 3, [1] * 3])
        np.testing.assert_equal(chart.status, DONE)

    def test_the_section_is_verified_at_each_point(self):
        job = {"equations": "x' = cos(n*t) - x", "start": {"x": 0}, "output": "x(0)"}
        chart = solve(job, steady={"section": "2*pi"}, n=[1, 2, 2.5])
        np.testing.assert_equal(chart.status, [DONE, DONE, FAILED])
        self.assert_covered(solve(job, steady={"section": 6.283185}, n=1), "F", 0.5)

    def test_unknown_times_are_indices(self):
        job = change("steady_limit_cycle", t={"from": 0, "to": "cycle", "count": 3})
        chart = solve(job, p=[1], output={"time": "t"})
        np.testing.assert_equal(chart.times, [0, 1, 2])
        self.assert_covered(chart, "time", [np.linspace(0, 6.6632868593231285, 3)])
        curve = hs.plan(job).curve(p=1)
        np.testing.assert_allclose(curve.t, chart["time"][0])
        np.testing.assert_allclose(curve["x"], 2.008619860874841 * np.array([1, -1, 1]))

    def test_a_warning_has_the_count_and_the_first_reason(self):
        job = change("steady_continuum_is_not_a_result")
        with self.assertWarnsRegex(hs.PointsWarning, '3 of 3 .* k = 0.1, .*"conserved"[^;]*$'):
            all_methods.solve(job)
        with self.assertWarnsRegex(hs.PointsWarning, "1 of 2 .* p = -2, Newton[^;]*;[^;]*$"):
            hs.plan(change("steady_two_branches_and_none"))(g=1, p=[1, -2])

    def test_the_amplitude_of_an_equilibrium_leads_to_the_section(self):
        job = {
            "equations": "x'' = (1 - x^2)*x' - x",
            "start": {"x": 2, "x'": 0},
            "output": "max(x)",
        }
        with self.assertRaisesRegex(hs.JobError, "seeks an equilibrium.*periodic orbit.*section"):
            all_methods.solve(job, steady=True)

    def test_the_hints_for_a_singular_jacobian(self):
        job = {"equations": "x' = s - x^2", "start": {"x": 0}, "output": "x(0)"}
        with self.assertWarnsRegex(hs.PointsWarning, 'at the start.*"after".*"conserved"$'):
            all_methods.solve(job, steady={"after": 0}, s=[1])
        with self.assertWarnsRegex(hs.PointsWarning, "degenerate"):
            all_methods.solve(job, steady={"after": 1}, s=[0])

    def test_unstable_parts_are_dashed(self):
        from matplotlib.figure import Figure

        ax = solve(change("steady_equilibrium")).plot("Y", ax=Figure().subplots())
        drawn = {line.get_linestyle(): list(np.isfinite(line.get_ydata())) for line in ax.lines}
        self.assertEqual(drawn, {"-": [1, 1, 0, 0], "--": [1, 1, 1, 1]})


class RootsAtScannedValues(SearchCase):
    def assert_roots(self, equation, start, condition, rows, scale="linear", **keys):
        """A row has the two ends of a range of k, and the root to be found."""
        a, b, true = map(list, zip(*rows, strict=True))
        keys |= {"find": {"k": {"from": "a", "to": "b", "scale": scale}}, "such_that": condition}
        chart = solve(equation, start=start, t="pi", points={"a": a, "b": b}, output="k", **keys)
        self.assert_covered(chart, "k", true)

    def test_the_ends_belong_to_the_range(self):
        rows = [(1, 9, 1), (9, 1, 9), (2, 4, 4), (1.0001, 9, 4), (2, 3.9999, None)]
        for condition in "u(pi) = 0", "u(pi) > 0":
            for scale in "linear", "log":
                self.assert_roots("u'' = -k*u", {"u": 0, "u'": 1}, condition, rows, scale)

    def test_every_scanned_value_is_a_root(self):
        rows = [(0, 8, 1), (1, 9, 1), (10, 2, 10)]
        self.assert_roots("u'' = -k^2*u", {"u": 0, "u'": 1}, "u(pi) = 0", rows)

    def test_a_root_at_zero_comes_last(self):
        rows = [(0, 3, 2), (0, 30, 2), (0, 1, 0), (0, -1, 0), (1, 0, 0)]
        self.assert_roots("x' = k*(k - 2)", {"x": 0}, "x(pi) = 0", rows)

    def test_no_root_is_invented(self):
        for factor in "k^2", "sqrt(k)", "1/k", "sign(k)", "(k - 1)^2":
            with self.subTest(factor):
                rows = [(0, 3, 2), (0, 1, None)]
                self.assert_roots(f"x' = {factor}*(k - 2)", {"x": 0}, "x(pi) = 0", rows)
        self.assert_roots("x' = 1/k", {"x": 0}, "x(pi) > pi", [(0, 3, 1), (0, 0.5, None)])
        self.assert_roots("x' = (k - 1)^2*(k - 1.001)", {"x": 0}, "x(pi) = 0", [(0, 1, None)])

    def test_a_bifurcation_at_an_end(self):
        rows = [(1, 2, 1), (0, 1, 1)]
        self.assert_roots("x' = (k - 1)*x - x^2", {"x": 0}, "mu > 0", rows, steady=True)
        self.assert_roots("x'' = (k - 1)*x' - x", REST, "mu > 0", rows, steady=True)


class RootsBesideFailures(SearchCase):
    def test_a_battery_that_leaves_its_table(self):
        """Above P = 3.65, the charge s falls below 0. The energy is the area under U."""
        voltage = {"x": [0, 0.5, 1], "values": [3, 3.7, 4.2], "interpolation": "linear"}
        job = {"equations": "s' = -P/U(s)/3600", "data": {"U": voltage}, "start": {"s": 1}}
        job |= {"t": 3600, "output": {"F": "P"}}
        for ends in {"from": 1, "to": 10}, {"from": 10, "to": 1}, {"from": 0, "to": 1000}:
            for condition, true in ("s(end) = 0.1", 3.343), ("s(end) < 0.01", 3.61993):
                chart = solve(job | {"find": {"P": ends}, "such_that": condition})
                self.assert_covered(chart, "F", true)
        with self.assertWarnsRegex(hs.PointsWarning, "no value"):
            all_methods.solve(job | {"find": {"P": ends}, "such_that": "s(end) = 2"})

    def test_a_blow_up_and_an_undefined_middle(self):
        for rate, condition, true in (
            ("k*x^2", "x(1) = 100", 0.99),
            ("-1", "x(1) + sqrt(k^2 - 1)*sign(k) = 0.01", np.sqrt(1.0001)),
        ):
            job = {"equations": f"x' = {rate}", "start": {"x": 1}, "t": 1, "output": {"F": "k"}}
            chart = solve(job | {"find": {"k": {"from": -3, "to": 3}}, "such_that": condition})
            self.assert_covered(chart, "F", true)


class Find(SearchCase):
    def test_an_equation_that_holds_over_an_interval(self):
        search = {"find": {"q": {"from": 0.5, "to": 1.2}}, "such_that": "mu = 0", "output": "q"}
        with self.assertWarnsRegex(hs.PointsWarning, "an inequality"):
            all_methods.solve("z'' = 2*q*cos(2*t)*z", **search)

    def test_a_small_jump_is_no_root(self):
        keys = {"find": {"k": RANGE}, "such_that": "x(1) = b", "output": "k", "tolerance": 1e-3}
        chart = solve("x' = k + 1e-4*(k > 0.3)", start={"x": 0}, t=1, b=[0.2, 0.30005], **keys)
        self.assert_covered(chart, "k", [0.2, None])

    def test_the_scan_continues_beyond_a_pole(self):
        chart = solve(change("find_pole_is_no_root", find={"k": {"from": 1, "to": 4}}))
        self.assert_covered(chart, "k", np.pi / np.array([1, 1.1]))

    def test_errors_cover_both_sides_of_a_threshold(self):
        output = {"n": "count(spike)", "when": "first(spike)"}
        chart = solve(change("find_threshold_of_a_spike", output=output))
        self.assertTrue((chart.error["n"] >= 1).all() and np.isinf(chart.error["when"]).all())

    def test_a_threshold_at_which_the_jacobian_is_singular(self):
        keys = {"steady": True, "find": {"r": RANGE}, "such_that": "mu > 0", "output": "r"}
        chart = solve("x' = (r - b)*x - x^2", start={"x": 0}, b=[0.3, 0.5], **keys)
        self.assert_covered(chart, "r", [0.3, 0.5])

    def test_a_jump_of_newtons_method_is_no_bifurcation(self):
        keys = {"steady": True, "find": {"r": RANGE}, "such_that": "mu > 0", "output": "r"}
        self.assertTrue(np.isnan(solve("x' = 1 - x^2", start={"x": "r - 0.3"}, **keys)["r"]))

    def test_a_resonant_boundary_value_problem_has_no_isolated_solution(self):
        keys = {"find": {"s": 1}, "such_that": "x(pi) = b", "output": "s"}
        chart = solve("x'' = -x", start={"x": 0, "x'": "s"}, t="pi", b=[0, 1], **keys)
        self.assert_covered(chart, "s", [None, None])

    def test_an_argument_of_a_function_is_found(self):
        keys = {"find": {"k": 9}, "such_that": "y0(1) = 0", "output": "k"}
        chart = solve(lambda y, t, k: [y[1], -k * y[0]], start=[0, 1], t=1, **keys)
        self.assert_covered(chart, "k", np.pi**2)


class Carry(SearchCase):
    def test_each_row_of_a_table_has_its_line(self):
        job = {"equations": "x' = k*p", "start": {"x": 0}, "t": 1, "output": "x(end)"}
        carry, table = {"along": "p", "direction": "d"}, {"k": [1, 2], "d": [1, -1]}
        chart = solve(job, carry=carry, points=table, p=[1, 1, 3])
        self.assert_covered(chart, "F", [[1, 2, 5], [10, 8, 6]])

    def test_a_flag_stays_exact(self):
        job = describe_relay("h == 1", "h == 0")
        chart = solve(job, t=1, carry="p", p=[1, 2, 4], output="x(end)")
        self.assert_covered(chart, "F", [0.75, 0.5, 0.125])

    def test_a_failure_ends_its_line(self):
        keys = {"carry": {"along": "p", "direction": "d"}, "d": [1, -1], "p": [-1, 5, -1]}
        chart = solve("x' = p*x^2", start={"x": 1}, t=1, output="x(end)", **keys)
        np.testing.assert_equal(chart.status, [[DONE, FAILED, FAILED], [FAILED, FAILED, DONE]])

    def test_errors_cover_a_long_line(self):
        w = 1 + np.arange(1000) / 1024
        for tolerance in 1e-4, 1e-12:
            chart = solve(change("carry_errors_do_not_compound"), t=4, w=w, tolerance=tolerance)
            self.assert_covered(chart, "X", np.cos(4 * np.cumsum(w)), most=1e-3)


DOSE = {"every": 8, "set": {"c": "c + D"}}
REFUSALS = {
    "steady_equilibrium": [
        ({"steady": {"section": 3}}, "^steady.section: "),
        ({"steady": {"after": -1}}, "not positive"),
        ({"steady": {"cycle": 1}}, "^steady.cycle: "),
        ({"start": {"x": 1}}, "initial value of y"),
        ({"output": "cycle"}, "for an equilibrium"),
        ({"output": "trace"}, "not defined"),
        ({"output": "diff(x(0), b)"}, "diff"),
        ({"output": "max(mu*x)", "t": 1}, "move them outside"),
        ({"equations": ["x' = y", "y' = -x - b*sign(y)"]}, "dry friction"),
        ({"error_control": "local"}, "error_control"),
        ({"find": {"k": 1}, "such_that": "mu = 0"}, "range"),
    ],
    "steady_forced_three_orbits": [
        ({"steady": True}, "^steady: "),
        ({"steady": {"section": "period/2"}}, "not a period"),
    ],
    "steady_limit_cycle": [
        ({"steady": {"section": "x' < 0", "after": 0}}, "cycle"),
        ({"steady": {"section": "x = 0", "after": 1}}, "inequality"),
        ({"start": {"x": "cycle", "x'": 0}}, "^steady: .*cycle"),
        ({"output": "abs(multiplier[1])"}, "below 1"),
    ],
    "steady_conserved_total": [({"steady": {"conserved": ["A + B"]}}, "does not conserve")],
    "steady_cycle_with_resets": [({"steady": {"section": "v > 1", "after": 9}}, "reset")],
    "steady_repeated_doses": [
        ({"events": {"dose": DOSE | more}}, "every period")
        for more in ({}, {"from": 8}, {"from": 0, "every": 3}, {"from": 0, "count": 5})
    ],
    "find_least_damping": [
        ({"find": {"c": 0.5}}, "range"),
        ({"find": {"c": RANGE, "k": 1}}, "another unknown"),
        ({"find": {"over": RANGE}}, "also has a value"),
        ({"find": {"c": RANGE | {"scale": "log"}}}, "contains 0"),
        ({"find": {"c": {"from": 0, "to": "c"}}}, "^find.c.to: "),
        ({"such_that": None}, "0 conditions"),
        ({"find": None}, "0 unknowns"),
        ({"such_that": "x > 1"}, "not a series"),
        ({"such_that": "1 < max(x) < 2"}, "single equation or inequality"),
        ({"such_that": "max(x) < other"}, "such_that: unknown name"),
        ({"carry": "over"}, "range"),
    ],
    "find_edge_of_a_tongue": [
        ({"output": "nu"}, "nu is not available"),
        ({"find": {"a": 1}, "such_that": "mu = 0"}, "derivative.*\n.*range"),
    ],
    "carry_hysteresis": [
        ({"tiles": [1, 2]}, "must not divide"),
        ({"carry": "d"}, "not the last axis"),
        ({"carry": {"along": "p", "direction": "p"}}, "another axis"),
        ({"t": None}, "time span"),
        ({"grid": {"d": [1], "p": {"from": 1, "to": 2, "count": 9000}}}, "one tile"),
    ],
}


class Refusals(unittest.TestCase):
    def test_invalid_jobs(self):
        for name, changes in REFUSALS.items():
            for keys, message in changes:
                with self.subTest(name, **keys), self.assertRaisesRegex(hs.JobError, message):
                    solve(change(name, **keys))

    def test_a_plan_cannot_carry(self):
        self.assertRaisesRegex(hs.JobError, "carry", hs.plan, change("carry_hysteresis"))


if __name__ == "__main__":
    unittest.main()
