"""Stiffness that ends suddenly, as when friction breaks away or an actuator saturates."""

import unittest

import hillsweep as hs
import numpy as np
from scipy.integrate import solve_ivp
from true_values import assert_covers
from work import solve_and_count

POINTS = 32
FUNCTIONS = [
    "grip(u) = tanh(u/1e-3)",
    "hard(u) = tanh(u/2e-5)",
    "soft(u) = u/sqrt(u^2 + 1e-8)",
    "bell(u) = erf(u/3e-4)",
    "gate(u) = 1/(1 + exp(-u/2e-4))",
]
# The equations, the start, the final time, and the range of the parameter p.
MODELS = {
    "a clutch under a rising torque": (
        ["a' = p*t/5 - 2*grip(a - b)", "b' = (2*grip(a - b) - 0.3*b)/3"],
        {"a": 0, "b": 0},
        20,
        (0.6, 2),
    ),
    "a clutch that engages and then slips": (
        ["a' = 1 - 0.1*a - 3*bell(a - b)", "b' = 3*bell(a - b) - p*t^2/100"],
        {"a": 5, "b": 0},
        25,
        (0.8, 2),
    ),
    "a clutch that is released slowly": (
        ["a' = 1 - 4*exp(-t/p)*soft(a - b)", "b' = 4*exp(-t/p)*soft(a - b) - 0.5*b"],
        {"a": 0, "b": 0},
        30,
        (3, 12),
    ),
    "two clutches in a row": (
        [
            "a' = p*sin(t/4) - hard(a - b)",
            "b' = hard(a - b) - 0.6*hard(b - c)",
            "c' = 0.6*hard(b - c) - 0.2*c",
        ],
        {"a": 0, "b": 0, "c": 0},
        24,
        (1, 3),
    ),
    "a brake that fades as it heats": (
        ["w' = 0.8 - grip(w)/(1 + T^2)", "T' = p*(0.05 + w*grip(w)) - 0.05*T"],
        {"w": 0, "T": 0},
        20,
        (0.7, 1.5),
    ),
    "a block on a plane that tilts": (
        ["x' = v", "v' = 9.81*(sin(t/40) - p*cos(t/40)*hard(v))"],
        {"x": 0, "v": 0},
        25,
        (0.2, 0.7),
    ),
    "a block on a shaken table": (
        ["x' = v", "v' = -0.5*soft(v - p*sin(t))"],
        {"x": 0, "v": 0},
        20,
        (0.45, 0.8),
    ),
    "two stacked blocks": (
        ["u' = p*t/10 - 0.4*bell(u - v) - 0.7*bell(u)", "v' = 0.8*bell(u - v)"],
        {"u": 0, "v": 0},
        20,
        (0.4, 1.5),
    ),
    "a spring that pulls a block with Stribeck's curve": (
        ["x' = v", "v' = 5*(p*t - x) - (1 + 0.4/(1 + (v/0.05)^2))*hard(v) - v"],
        {"x": 0, "v": 0},
        15,
        (0.03, 0.1),
    ),
    "a pendulum with a dry bearing": (
        ["x' = v", "v' = p*t/30 - sin(x) - 0.3*grip(v)"],
        {"x": 0.2, "v": 0},
        25,
        (0.6, 1.1),
    ),
    "LuGre's friction": (
        [
            "x' = v",
            "v' = 2*(p*t - x) - 1e4*z - 100*z' - 0.4*v",
            "z' = v - 1e4*sqrt(v^2 + 1e-10)*z/(1 + 0.5*exp(-(v/0.01)^2))",
        ],
        {"x": 0, "v": 0, "z": 0},
        12,
        (0.07, 0.15),
    ),
    "a wheel that begins to spin": (
        ["v' = 0.8*soft(w - v) - 0.01*v^2", "w' = 5*(p*t/10 - 0.8*soft(w - v))"],
        {"v": 1, "w": 1},
        15,
        (0.6, 1.5),
    ),
    "a Bingham fluid under a rising pressure": (
        ["q' = 20*(h - 0.5*q - 2*bell(q))", "h' = p - q"],
        {"q": 0, "h": 0},
        20,
        (0.08, 0.4),
    ),
    "a viscoplastic bar": (
        ["s' = 50*(p*cos(t/2) - s^41)", "e' = s^41"],
        {"s": 0, "e": 0},
        20,
        (0.5, 3),
    ),
    "an amplifier with a limited slew rate": (
        ["v' = hard(p*sin(t) - v)", "w' = v - w"],
        {"v": 0, "w": 0},
        15,
        (0.9, 1.6),
    ),
    "a rate limit in a servo loop": (
        ["d' = 0.2*grip(p*t^2/100 - y - d)", "y' = (d - y)/2"],
        {"d": 0, "y": 0},
        30,
        (0.6, 2),
    ),
    "a controller that winds up": (
        ["y' = 2*soft(1 - y + z/1e3) - p*t/10*y", "z' = 1 - y"],
        {"y": 1, "z": 0},
        25,
        (0.7, 2),
    ),
    "a cruise control on a hill": (
        ["x' = v", "v' = 1.5*gate(1 - v) - 0.5*v^2 - p*exp(-((x - 15)/3)^2)"],
        {"x": 0, "v": 1},
        30,
        (0.9, 1.3),
    ),
    "a pump that cannot hold a level": (
        ["h' = p*(1 - cos(t/3)) - 2*gate(h - 1) - 0.1*h"],
        {"h": 1},
        30,
        (0.95, 1.6),
    ),
    "an enzyme that saturates": (
        ["S' = p*t/10 - S/(1e-5 + S)", "P' = S/(1e-5 + S) - P"],
        {"S": 0, "P": 0},
        20,
        (0.45, 1.5),
    ),
    "a buffer that is used up": (
        ["c' = p - 1e6*c*B + 1e-2*(1 - B) - 0.1*c", "B' = 1e-2*(1 - B) - 1e6*c*B"],
        {"c": 0, "B": 1},
        20,
        (0.04, 0.2),
    ),
    "an ultrasensitive switch": (
        ["x' = p*t/10*(1 - x)/(1.0001 - x) - x/(1e-4 + x)"],
        {"x": 0},
        20,
        (0.45, 1.5),
    ),
    "a rectifier that stops conducting": (
        ["v' = 1e-9*(exp((5*cos(t) - v)/0.025) - 1) - v/p"],
        {"v": 4.5},
        10,
        (2, 30),
    ),
    "an inductor whose diode blocks": (
        ["i' = 100*(p*sin(t/2) - v - 0.7*bell(i))", "v' = i - 0.1*v"],
        {"i": 0, "v": 0},
        25,
        (0.65, 2),
    ),
    "friction beside a kink": (
        ["x' = v", "v' = p*t/10 - grip(v) - 0.05*max(y - 17, 0)", "y' = 1"],
        {"x": 0, "v": 0, "y": 0},
        20,
        (0.55, 1),
    ),
    "friction between kicks": (
        ["x' = v", "v' = p*mod(t, 7)/7 - hard(v) - 0.1*x"],
        {"x": 0, "v": 0},
        20,
        (0.95, 2),
    ),
}


def make_job(equations, start, end, limits, times):
    used = [f for f in FUNCTIONS if f[:4] in " ".join(equations)]
    return {
        "equations": equations + used,
        "start": start,
        "t": {"from": 0, "to": end, "count": times},
        "grid": {"p": np.linspace(*limits, POINTS).tolist()},
        "output": {f"F{i}": x if times > 2 else f"{x}(end)" for i, x in enumerate(start)},
    }


def solve_exactly(rates, start, end, parameters):
    runs = (
        solve_ivp(rates, (0, end), start, "LSODA", args=(p,), rtol=1e-11, atol=1e-13)
        for p in parameters
    )
    return np.array([run.y[:, -1] for run in runs])


def belt(t, y, u):
    x, v = y
    return [
        v,
        (-x - np.tanh((v - u) / 1e-3) * (0.5 + 0.5 * np.exp(-(((v - u) / 0.3) ** 2)))) / 0.01,
    ]


def heater(t, y, p):
    return [2.5 * (1 + np.tanh((20 - y[0]) / 1e-3)) - 0.1 * (y[0] - 10 + p * t)]


class RosenbrockSteps(unittest.TestCase):
    SPEEDS = np.linspace(0.1, 0.4, POINTS)

    def solve(self, rates, output, **keys):
        chart, work = solve_and_count(rates, output={"F": output}, **keys)
        self.assertGreater(work["rosenbrock"].finished, POINTS / 2)
        return chart

    def test_stick_slip_with_the_defaults_of_solve_ivp(self):
        speeds = (hs.axis(self.SPEEDS),)
        result = hs.solve_ivp(belt, (0, 20), [0, 0], args=speeds, t_eval=[20])
        true = solve_exactly(belt, [0, 0], 20, self.SPEEDS[1::6])[:, 0]
        assert_covers((result.y[1::6, 0, -1], result.error[1::6, 0, -1]), true, 0.02, slack=1e-6)

    def test_stick_slip_under_local_control(self):
        job = {"start": {"x": 0, "v": 0}, "t": 20, "u": self.SPEEDS}
        true = hs.solve(belt, **job, output={"F": "x(end)"}, tolerance=1e-7)["F"]
        for tolerance in 1e-3, 1e-4:
            chart = self.solve(belt, "x(end)", **job, tolerance=tolerance, error_control="local")
            assert_covers((chart["F"], 20 * tolerance), true)

    def test_smoothed_coulomb_friction(self):
        def rates(t, y, u):
            return [y[1], -y[0] - 0.1 * y[1] - np.tanh((y[1] - u) / 1e-3)]

        u = np.linspace(0.05, 0.5, 40)
        chart = self.solve(rates, "x(end)", start={"x": 0, "v": 0}, t=30, u=u, tolerance=1e-3)
        assert_covers(chart, solve_exactly(rates, [0, 0], 30, u)[:, 0], 0.02, slack=1e-7)

    def test_a_heater_saturates(self):
        p = np.linspace(1.4, 3, 40)
        chart = self.solve(heater, "v(end)", start={"v": 20}, t=30, p=p, tolerance=1e-3)
        assert_covers(chart, solve_exactly(heater, [20], 30, p)[:, 0], 0.2, slack=1e-7)

    def test_a_titration_with_atol(self):
        def rates(t, y, q):
            return [0.01 - 1e6 * y[0] * y[1], 0.01 - 1e6 * y[0] * y[1] + q]

        q, start = np.linspace(0.048, 0.0498, POINTS), {"H": 0.1, "OH": 1e-7}
        keys = {"t": np.linspace(0, 10, 6), "tolerance": 1e-3, "atol": 1e-6}
        chart = self.solve(rates, "OH", start=start, q=q, **keys)
        true = solve_exactly(rates, [0.1, 1e-7], 2, q)[:, 1]
        assert_covers((chart["F"][:, 1], chart.error["F"][:, 1]), true, 1e-3, slack=1e-11)

    def test_a_scan_of_reactions_keeps_its_loose_steps(self):
        def rates(t, y, k):
            a, b, c = y
            return [-k * a + 1e4 * b * c, k * a - 1e4 * b * c - 3e7 * b**2, 3e7 * b**2]

        k, start = np.geomspace(0.004, 0.4, POINTS), {"a": 1, "b": 0, "c": 0}
        chart = self.solve(rates, "a(end)", start=start, t=1000, k=k, tolerance=1e-3)
        assert_covers(chart, solve_exactly(rates, [1, 0, 0], 1000, k)[:, 0], 1e-3)

    def test_the_errors_of_many_models(self):
        """With only a final time, nothing else shortens the steps."""
        finished = attempted = 0
        for name, model in MODELS.items():
            for times in 2, 31:
                job = make_job(*model, times)
                true = hs.solve(job, tolerance=1e-9, threads=1)
                for tolerance in 1e-2, 1e-3:
                    chart, work = solve_and_count(job, tolerance=tolerance)
                    finished += work["rosenbrock"].finished
                    attempted += POINTS
                    for x in job["output"]:
                        with self.subTest(name, times=times, tolerance=tolerance, output=x):
                            assert_covers(chart, true[x], name=x, slack=true.error[x])
        self.assertGreater(finished, attempted / 2)


class Poles(unittest.TestCase):
    """A saturation with a small constant has a pole that is nearer than the tolerance."""

    def test_a_switch_under_local_control(self):
        job = make_job(*MODELS["an ultrasensitive switch"], 2)
        job["grid"]["p"] = np.linspace(0.45, 1.5, 200).tolist()
        chart, work = solve_and_count(job, tolerance=1e-3, error_control="local")
        assert_covers((chart["F0"], 0.02), hs.solve(job)["F0"])
        self.assertGreater(work["rosenbrock"].finished, 100)

    def test_a_drag_with_explicit_steps(self):
        widths = np.geomspace(1e-13, 1e-4, 90)
        job = {"start": {"z": 0, "z'": 1}, "t": 3, "K": widths, "output": {"F": "z(3)"}}
        keys = {"solver": "runge-kutta", "tolerance": 1e-6}
        chart, work = solve_and_count("z'' = -z'/(K + z')", **job, **keys)
        assert_covers(chart, 0.5 + widths, 1e-6)
        self.assertGreaterEqual(work["runge-kutta"].attempts, widths.size)


class RadauSteps(unittest.TestCase):
    def test_the_knee_of_a_saturation(self):
        job = {"start": {"v": 20}, "t": np.linspace(0, 30, 41), "p": np.linspace(1.4, 3, 200)}
        job |= {"output": {"F": "v"}, "solver": "taylor", "threads": 1}
        true = hs.solve(heater, **job, tolerance=1e-11)
        for tolerance in 1e-2, 1e-4, 1e-6:
            chart = hs.solve(heater, **job, tolerance=tolerance)
            assert_covers(chart, true["F"], 30 * tolerance, slack=true.error["F"])


if __name__ == "__main__":
    unittest.main()
