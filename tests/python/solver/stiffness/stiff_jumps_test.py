"""A brief transient follows a discontinuity of a stiff system, whose steps were long until then."""

import itertools
import math
import unittest

import numpy as np
from scipy.integrate import quad
from scipy.linalg import expm
from true_values import TrueValues, event, system

RATES = [1e3, 1e4, 1e5, 1e7]  # of a pulse, which may be much faster than any decay
SHAPES = {  # a function of u >= 0, and its integral
    "exp(-u)": 1,
    "u*exp(-u)": 1,
    "u^4*exp(-u)": 24,
    "u*exp(-u^2)": 0.5,
    "u/(1 + u^2)^6": 0.1,
    "u*(1 + u)^-12": 1 / 110,
    "1 - tanh(u)": math.log(2),
    "u*erfc(u)": 0.25,
    "exp(-sqrt(u))": 2,
}


class Pulses(TrueValues):
    def check(self, gate, age, is_backward=False, offset=0, error=1e-5, **keys):
        """q integrates each shape, beside a clock c and a stiff follower s."""
        sign, span = (-1, [5, 0]) if is_backward else (1, [0, 5])
        for (shape, area), decay in itertools.product(SHAPES.items(), [1e3, 1e6]):
            rates = {"q": f"r*{gate}*({shape})", "c": "1", "a": "0", "s": f"{decay}*(1 + q - s)"}
            equations = [f"{x}' = {sign}*({rate})" for x, rate in rates.items()]
            start = {"q": offset, "c": 0, "a": 0, "s": 1 + offset}
            job = system(equations, start, span, "q(end)", tolerance=1e-6, **keys)
            job |= {"let": {"u": f"r*{age}"}, "grid": {"r": RATES}, "max_steps": 50_000}
            job["output"]["follower"] = "s(end)"
            with self.subTest(shape=shape, decay=decay):
                self.assert_accurate(job, offset + area, error * (offset + area))

    def test_switch_in_time(self):
        self.check("(t > 2)", "max(t - 2, 0)")

    def test_switch_of_a_state(self):
        """The stated errors include the rounding error of c, times the rate of the pulse."""
        self.check("(c > 2)", "max(c - 2, 0)", error=1e-2)

    def test_reset(self):
        self.check("a", "c", events={"go": event("t > 2", a=1, c=0)})

    def test_backward_time(self):
        self.check("(t < 3)", "max(3 - t, 0)", is_backward=True)

    def test_breakpoint_of_a_table(self):
        gate = {"breakpoints": [0, 2, 5], "coefficients": [[0], [1]]}
        age = {"table": {"t": [0, 2, 5], "w": [0, 0, 3]}, "interpolation": "linear"}
        self.check("G(t)", "A(t)", data={"G": gate, "A": age})

    def test_first_implicit_step_meets_the_tail_of_a_small_pulse(self):
        self.check("1", "t", offset=100)

    def test_an_unresolved_tail_leaves_the_errors_their_margin(self):
        """The step is accurate because the tail is small, but its end is not superconvergent."""
        for shape, decay in itertools.product(["u*exp(-u)", "u*erfc(u)"], [1e3, 1e6]):
            equations = [f"q' = r*{shape}", f"s' = {decay}*(1 + q - s)"]
            job = system(equations, {"q": 0, "s": 1}, 5, "q(5)", tolerance=1e-6)
            job |= {"let": {"u": "r*max(t - 2, 0)"}, "grid": {"r": np.geomspace(1e2, 1e7, 501)}}
            job["output"]["follower"] = "s(5)"
            chart = self.assert_accurate(job, SHAPES[shape])
            self.assertLess(np.max(abs(chart["F"] - SHAPES[shape]) / chart.error["F"]), 0.3)

    def test_a_fast_state_passes_the_error_of_a_weak_pulse_to_a_slow_one(self):
        """The pulse is below the tolerance of s, so the steps need not resolve it."""
        grid = {"r": np.geomspace(3, 300, 30), "a": np.geomspace(1e-8, 1e-4, 5)}
        for shape, area in (SHAPES | {"exp(-u)*sin(5*u)": 5 / 26}).items():
            equations = [f"s' = 1e5*(1 + a*r*(t > 2)*({shape}) - s)", "q' = s"]
            job = system(equations, {"s": 1, "q": 0}, 200, "(q(200) - 200)/a", tolerance=1e-3)
            with self.subTest(shape=shape):
                job |= {"let": {"u": "r*max(t - 2, 0)"}, "grid": grid}
                self.assert_accurate(job, area, 1e3)


def find_speed(friction, force):
    """Returns v(1) for v' = force - friction(1000*v) and v(0) = 0, if the friction saturates."""

    def find_delay(u):
        return 1 / (force - friction(u)) - 1 / (force - 1)

    return (force - 1) * (1 - quad(find_delay, 0, 50, epsabs=1e-13, points=[1, 5])[0] / 1000)


class Applications(TrueValues):
    def test_pulse_into_a_filter(self):
        equation = "V' = -1000*V + where(t > 1, 1000*exp(-1000*(t - 1)), 0)"
        self.assert_done(system(equation, {"V": 0}, 5, "max(V)"), 1 / math.e)

    def test_quickly_absorbed_dose(self):
        equations = [
            "c' = where(t >= 24, ka*exp(-ka*(t - 24)), 0) - 0.01*c - 100*(c - p)",
            "p' = 100*(c - p)",
        ]
        for ka in 1, 10, 100, 1000:
            a = np.array([[-100.01, 100, ka], [100, -100, 0], [0, 0, -ka]])
            job = system(equations, {"c": 1, "p": 0}, 240, "c(240)", let={"ka": ka}, tolerance=1e-6)
            self.assert_done(job, expm(240 * a)[0, 0] + expm(216 * a)[0, 2])

    def test_a_ratio_does_not_limit_the_steps_before_its_window(self):
        """A flash heats one end of a cold rod. Only the slowest mode lasts until the window."""
        n = 60
        u = ["100*(1 < t < 1.001)", *(f"u{j}" for j in range(1, n + 1)), "0"]
        equations = [f"u{j}' = {n * n}*({u[j - 1]} - 2*u{j} + {u[j + 1]})" for j in range(1, n + 1)]
        job = system(equations, dict.fromkeys(u[1:-1], 0), 5, "max(u30/u60, t > 4)")
        ratio = math.sin(30 * math.pi / (n + 1)) / math.sin(math.pi / (n + 1))
        self.assert_done(job | {"tolerance": 1e-6, "max_steps": 5000}, ratio, 1e-3)

    def test_an_underflowed_state_stays_zero(self):
        job = system(["g' = -k*g", "c' = k*g - 0.1*c"], {"g": 1, "c": 0}, 24, "sqrt(g(24)) + c(24)")
        k = np.geomspace(100, 1e4, 50)
        self.assert_done(job | {"grid": {"k": k}}, k / (k - 0.1) * math.exp(-2.4))

    def test_smoothed_friction(self):
        for friction, force in itertools.product([math.tanh, math.erf], [1.5, 2, 10]):
            table = {"W": {"breakpoints": [0, 5, 6], "coefficients": [[0], [1]]}}
            for push, keys in ("step(t - 5)", {}), ("W(t)", {"data": table}):
                equation = f"v' = {force}*{push} - {friction.__name__}(v/0.001)"
                job = system(equation, {"v": 0}, 6, "v(6)", **keys)
                self.assert_done(job, find_speed(friction, force))


if __name__ == "__main__":
    unittest.main()
