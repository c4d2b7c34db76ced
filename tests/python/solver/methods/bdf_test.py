"""BDF steps: which points get them, their cost, and the points that they give up."""

import unittest

import hillsweep as hs
import numpy as np
from true_values import assert_all_done, assert_covers
from work import count, list_finishers, solve_and_count

N = 40
RATES = np.linspace(1, 2, 5)
TIMES = np.linspace(0, 1, 11)
HEAT = {
    "equations": "u[j]' = p*N^2*(u[(j + 1) % N] - 2*u[j] + u[(j - 1) % N])/10",
    "index": {"j": "N"},
    "let": {"N": N},
    "start": {"u[j]": "2 + cos(2*pi*j/N)"},
    "t": TIMES.tolist(),
    "output": {"F": "u[0]"},
    "tolerance": 1e-3,
}
DECAY = 0.4 * N**2 * np.sin(np.pi / N) ** 2
CHAIN = {f"h{j}": f"1e4*({f'h{j - 1}' if j else 1} - h{j})" for j in range(12)}


def solve_beside_chain(rates, start, **keys):
    equations = [f"{x}' = {rate}" for x, rate in (rates | CHAIN).items()]
    return solve_and_count(equations, start=dict.fromkeys(CHAIN, 1) | start, **keys)


class Choice(unittest.TestCase):
    def test_a_stiff_sweep_begins_with_them(self):
        for tolerance, steps in (1e-3, 120), (1e-6, 250), (1e-9, 700):
            with self.subTest(tolerance):
                chart, work = solve_and_count(HEAT, p=10 * RATES, tolerance=tolerance)
                self.assertEqual(list(work), ["bdf"])
                self.assertLess(work["bdf"].steps, 1.5 * steps * RATES.size)
                true = 2 + np.exp(-DECAY * np.outer(10 * RATES, TIMES))
                assert_all_done(chart, true, 3 * tolerance)

    def test_other_jobs_keep_their_methods(self):
        for keys in (
            {"p": RATES / 100},
            {"p": RATES, "error_control": "local"},
            {"p": 1e4 * RATES, "let": {"N": 12}, "tolerance": 1e-9},
            {"p": RATES, "output": {"F": "mean(u[0]^2)"}},
        ):
            with self.subTest(keys):
                self.assertNotIn("bdf", solve_and_count(HEAT, **keys)[1])

    def test_a_plan_gets_them_for_the_points_that_prove_stiff(self):
        plan = hs.plan(HEAT, tolerance=1e-6, atol=1e-9, let={"N": 300}, t=TIMES / 100)
        decay = 0.4 * (300 * np.sin(np.pi / 300)) ** 2
        chart, work = count(plan, p=[0.01, 100], threads=1)
        self.assertEqual(list_finishers(work), {"runge-kutta": 1, "bdf": 1})
        assert_all_done(chart, 2 + np.exp(-decay * np.outer([0.01, 100], TIMES / 100)), 3e-6)

    def test_a_mean_of_a_variable(self):
        chart, work = solve_and_count(
            HEAT, p=10 * RATES, output={"F": "mean(u[0])"}, tolerance=1e-7
        )
        self.assertEqual(list(work), ["bdf"])
        assert_all_done(chart, 2 - np.expm1(-10 * DECAY * RATES) / (10 * DECAY * RATES), 3e-7)

    def test_only_a_value_outside_a_field_is_solved_again_for_its_digits(self):
        job = {
            "equations": ["u[j]' = 1e5*(v[j] - u[j])", "v[j]' = -p*j/30*v[j]"],
            "index": {"j": 300},
            "start": {"u": 1, "v": 1},
            "t": 2,
            "tolerance": 1e-3,
        }
        true = np.exp(-np.outer(RATES, np.arange(300)) / 15)
        chart, work = solve_and_count(job, p=RATES, output={"F": "v(end)"})
        self.assertEqual(list_finishers(work), {"bdf": RATES.size})
        assert_all_done(chart, true, 1e-3)
        chart, work = solve_and_count(job, p=RATES, output={"F": "v[299](end)", "G": "v[0](end)"})
        self.assertEqual(list_finishers(work), {"taylor": RATES.size})
        assert_all_done(chart, true[:, -1], 1e-9)

    def test_a_front_that_grows_from_its_tail_needs_one_attempt(self):
        def rates(t, y, p):
            return 25 * np.diff(np.concatenate([y[:1], y, y[-1:]]), 2) + p * y * (1 - y)

        keys = {"start": {"y": 1 / (1 + np.exp(0.4 * np.arange(300) - 10))}, "t": 20}
        keys |= {"p": RATES / 2, "output": {"F": "y(end)"}, "solver": "bdf"}
        for tolerance in 1e-3, 1e-6:
            _, work = solve_and_count(rates, **keys, tolerance=tolerance, atol=1e-3 * tolerance)
            self.assertEqual((work["bdf"].finished, work["bdf"].attempts), (RATES.size,) * 2)

    def test_threads_give_equal_bytes(self):
        one, many = (hs.solve(HEAT, p=np.linspace(1, 9, 70), threads=n) for n in (1, 3))
        self.assertEqual(one["F"].tobytes(), many["F"].tobytes())
        self.assertEqual(one.error["F"].tobytes(), many.error["F"].tobytes())


class Switches(unittest.TestCase):
    def test_idle_ones_cost_no_step(self):
        plain = solve_and_count(HEAT, p=10 * RATES)[1]["bdf"]
        true = 2 + np.exp(-DECAY * np.outer(10 * RATES, TIMES))
        for keys in (
            {"equations": HEAT["equations"].replace("2*u[j]", "2*max(u[j], 0)")},
            {"equations": HEAT["equations"] + " + where(u[j] > 9, -1, 0)"},
            {"events": {"e": {"when": "u[0] > 50", "stop": True}}},
        ):
            with self.subTest(keys):
                chart, work = solve_and_count(HEAT | keys, p=10 * RATES)
                self.assertEqual(work, {"bdf": plain})
                assert_all_done(chart, true, 3e-3)

    def test_only_the_points_that_cross_one_are_deferred(self):
        levels = np.array([1, 1.5, 2.5, 2.75])
        events = {"e": {"when": "u[0] < c", "stop": True}}
        chart, work = solve_and_count(HEAT, p=10, c=levels, events=events, output={"F": "end"})
        self.assertEqual(work["bdf"].finished, 2)
        self.assertEqual(
            work["bdf"].deferrals, {"the solution reaches a kink, a jump or an event": 2}
        )
        assert_all_done(chart, np.r_[1, 1, -np.log(levels[2:] - 2) / (10 * DECAY)], 1e-3)

    def test_guards_of_empty_cells_are_idle(self):
        equations = "u[j]' = 2*N^2*(u[max(j - 1, 0)] - 2*u[j] + u[min(j + 1, N - 1)]) - p*{}"
        keys = {"start": {"u[j]": "j == 0"}, "p": RATES, "output": {"F": "min(sum(u[j], j))"}}
        chart, work = solve_and_count(HEAT, equations=equations.format("max(u[j], 0)"), **keys)
        self.assertEqual(list_finishers(work), {"bdf": RATES.size})
        assert_all_done(chart, np.exp(-RATES), 1e-3)

    def test_linear_signals(self):
        output = {"F": "mean(u[0] - 2*u[10] + 5)", "G": "min(sum(u[j], j) + p*u[0])"}
        chart, work = solve_and_count(HEAT, p=RATES, output=output, tolerance=1e-6, solver="bdf")
        self.assertEqual(list_finishers(work), {"bdf": RATES.size})
        assert_all_done(chart, 3 - np.expm1(-DECAY * RATES) / (DECAY * RATES), 1e-5)
        assert_all_done(chart, 2 * N + RATES * (2 + np.exp(-DECAY * RATES)), 1e-4, name="G")

    def test_a_reset_amplifies_the_error_of_a_linear_signal(self):
        events = {"dose": {"at": 1, "set": {"u[0]": "1e8*u[0]"}}}
        events |= {"alarm": {"when": "u[0] > 100", "stop": True}}
        keys = {"t": 2, "events": events, "output": {"F": "section(u[0] + u[10], alarm, 1)"}}
        chart, work = solve_and_count(HEAT, p=RATES / 4, **keys, solver="bdf")
        self.assertEqual(list_finishers(work), {"bdf": RATES.size})
        assert_covers(chart, 1e8 * (2 + np.exp(-DECAY * RATES / 4)) + 2)

    def test_a_flux_is_given_up_at_once(self):
        _, work = solve_and_count(HEAT, p=10 * RATES, output={"F": "mean(u[0] - u[1])"})
        self.assertEqual(work["bdf"].finished, 0)
        self.assertLess(work["bdf"].steps, 20 * RATES.size)

    def test_threads_give_equal_bytes(self):
        job = HEAT | {"equations": HEAT["equations"] + " - 40*max(u[j], c)"}
        keys = {"c": np.linspace(-0.1, 0.1, 41), "p": 10, "output": {"F": "u[0] + u[1]"}}
        one, many = (hs.solve(job, **keys, threads=n) for n in (1, 3))
        self.assertEqual(one["F"].tobytes(), many["F"].tobytes())
        self.assertEqual(one.error["F"].tobytes(), many.error["F"].tobytes())


class Errors(unittest.TestCase):
    def test_backward_in_time(self):
        chart, work = solve_and_count(HEAT, p=-RATES, t=-TIMES, solver="bdf")
        self.assertEqual(list_finishers(work), {"bdf": RATES.size})
        assert_all_done(chart, 2 + np.exp(-DECAY * np.outer(RATES, TIMES)), 3e-3)

    def test_a_start_at_rest(self):
        """The sum of the cells solves x' = source - p*x."""
        p, decay = RATES, np.exp(-RATES)
        sine = (p * np.sin(1) - np.cos(1) + decay) / (1 + p**2)
        for source, t, true in [
            ("sin(t)", [0, 1], sine),
            ("sin(t - 2)", [2, 3], sine),
            ("sin(t - 1)*(t > 1)", [0, 2], sine),
            ("t*exp(-p*t)", [0, 1], decay / 2),
            ("t^3*exp(-p*t)", [0, 1], decay / 4),
        ]:
            for loss, tolerance in ("u[j]", 1e-4), ("u[j]", 1e-8), ("max(u[j], 0)", 1e-4):
                equations = "u[j]' = 2*N^2*(u[max(j - 1, 0)] - 2*u[j] + u[min(j + 1, N - 1)])"
                equations += f" - p*{loss} + (j == 0)*{source}"
                keys = {"start": {"u[j]": 0}, "output": {"F": "sum(u[j](end), j)"}, "t": t}
                with self.subTest(source, loss=loss, tolerance=tolerance):
                    chart, work = solve_and_count(
                        HEAT, equations=equations, p=p, tolerance=tolerance, solver="bdf", **keys
                    )
                    self.assertEqual(list_finishers(work), {"bdf": RATES.size})
                    assert_all_done(chart, true, 10 * tolerance)

    def test_a_narrow_pulse(self):
        rates = {"z": "x", "x": "1e5*(exp(-((t - 6.3)/w)^2)/w - x)"}
        keys = {"t": 10, "w": np.geomspace(1e-4, 0.1, 8), "output": {"F": "z(end)"}}
        chart, work = solve_beside_chain(rates, {"z": 1, "x": 0}, **keys, tolerance=1e-4)
        self.assertEqual(list_finishers(work), {"bdf": 8})
        assert_all_done(chart, 1 + np.sqrt(np.pi), 3e-4)

    def test_early_values_of_a_long_span(self):
        times = np.r_[0, np.geomspace(1e-5, 1e10, 31)]
        keys = {"t": times, "k": RATES, "output": {"F": "x"}, "tolerance": 1e-6}
        chart, work = solve_beside_chain({"x": "k*(1 - x)^3"}, {"x": 0}, **keys, solver="bdf")
        self.assertEqual(list_finishers(work), {"bdf": RATES.size})
        assert_covers(chart, -np.expm1(-np.log1p(2 * np.outer(RATES, times)) / 2), 1e-6)

    def test_an_oscillation_is_given_up_early(self):
        keys = {"t": 50, "w": 20 * RATES, "output": {"F": "x(end)"}, "tolerance": 2e-6}
        chart, work = solve_beside_chain({"x": "-w*y", "y": "w*x"}, {"x": 1, "y": 0}, **keys)
        self.assertEqual(work["bdf"].finished, 0)
        self.assertTrue(0 < work["bdf"].steps < 2500 * RATES.size, work)
        assert_all_done(chart, np.cos(1000 * RATES), 2e-6)


if __name__ == "__main__":
    unittest.main()
