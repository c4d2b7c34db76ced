"""Jumps whose arguments only touch a level, where rounding gives the function a short plateau."""

import itertools
import math
import unittest

import all_methods

END = 10


def propagate(stiffness, joints):
    """x(END) for x'' + stiffness(t) x = 0, with a stiffness that is constant between the joints."""
    x, v = 1, 0
    for a, b in itertools.pairwise(sorted({0, END, *(t for t in joints if 0 < t < END)})):
        omega = math.sqrt(stiffness(a + 0.4 * (b - a)))
        cosine, sine = math.cos(omega * (b - a)), math.sin(omega * (b - a))
        x, v = cosine * x + sine * v / omega, cosine * v - omega * sine * x
    return x


def solve_hill(w):
    job = {"start": {"z": 1, "z'": 0}, "t": END, "output": {"o": f"z({END})"}}
    return all_methods.solve(f"z'' + (a + q*{w})*z = 0", a=[1, 2], q=[0.5, 0.2], **job)


def solve_background(force):
    """z'' = -y, so that z = (y - 1)/1.5 + 1 if y'' = -1.5 y. The tolerance asks for slices."""
    job = {"start": {"y": 1, "y'": 0, "z": 1, "z'": 0}, "t": END, "output": {"o": f"z({END})"}}
    return all_methods.solve([f"y'' = {force}", "z'' = -y"], tolerance=1e-14, **job)


class Touch(unittest.TestCase):
    def check(self, chart, exact, low, high):
        value, error = chart["o"].flat[0], chart.error["o"].flat[0]
        self.assertLessEqual(abs(value - exact), min(error, 1e-10) + 1e-14)
        self.assertTrue(low < error < high, error)

    def test_quantised_waves(self):
        angles = [math.asin(k / 8) for k in range(-7, 8)]
        joints = [n * math.pi / 2 + angle for n in range(8) for angle in angles]
        for text, wave in {
            "floor(8*sin(t))": lambda t: math.floor(8 * math.sin(t)),
            "floor(8*cos(t))": lambda t: math.floor(8 * math.cos(t)),
            "ceil(8*sin(t))": lambda t: math.ceil(8 * math.sin(t)),
            "floor(4*(1 + sin(t)))": lambda t: math.floor(4 * (1 + math.sin(t))),
            "(floor(8*sin(t)) + sign(cos(t)))": lambda t: (
                math.floor(8 * math.sin(t)) + math.copysign(1, math.cos(t))
            ),
        }.items():
            exact = propagate(lambda t, wave=wave: 1 + wave(t) / 16, joints)
            with self.subTest(text):
                self.check(solve_hill(f"{text}/8"), exact, 0, 1e-10)
                equation = f"z'' = -(1 + {text}/16)*z + 1e-30*z^3"
                chart = all_methods.solve(
                    equation, start={"z": 1, "z'": 0}, t=END, output={"o": f"z({END})"}
                )
                self.check(chart, exact, 0, 1e-9)

    def test_forcing_terms(self):
        def respond(*intervals):
            return sum(math.cos(END - min(b, END)) - math.cos(END - a) for a, b in intervals)

        pi, half = math.pi, math.sqrt(math.log(2))
        square = respond(*((pi / 4 + n * pi, 3 * pi / 4 + n * pi) for n in range(3)))
        forces = {  # the exact response, and the largest error that is acceptable
            "floor(2*sin(t)^2)": (square, 1e-11),
            "ceil(2*exp(-(t - 3)^2))": (respond((0, END), (3 - half, 3 + half)), 1e-11),
            "floor(cos(t)^4)": (0, 1e-11),
            "floor(2*sin(t)*cos(t))": (
                -respond(*((n * pi - pi / 2, n * pi) for n in (1, 2, 3))),
                1e-5,
            ),
            "floor(3*sech(t - 2)/3)": (0, 1e-5),
            "(sin(t)^2 > 0)": (respond((0, END)), 1e-7),
            "sign((t - 3)^3)": (respond((3, END)) - respond((0, 3)), 1e-4),
        }
        for (force, (exact, most)), tolerance in itertools.product(forces.items(), (1e-6, 1e-12)):
            with self.subTest(force, tolerance=tolerance):
                job = {"start": {"z": 0, "z'": 0}, "t": END, "output": {"o": f"z({END})"}}
                chart = all_methods.solve(f"z'' = -z + {force}", tolerance=tolerance, **job)
                self.assertLessEqual(abs(chart["o"] - exact), chart.error["o"] + 1e-15)
                self.assertLess(chart.error["o"], max(most, tolerance))

    def test_touches_beside_other_switches(self):
        """Each force has an equivalent form without the touch."""
        for force, plain, start, end in (
            ("floor(z) - 1", "-(z < 1) - (z < 0) - (z < -1)", {"z": 1, "z'": 0}, 1.5),
            ("-floor(abs(z'))", "0*z^3", {"z": 0.5, "z'": 0}, 10),
            (
                "-0.1*z' - 0.3*abs(cos(t) - 1) - 0.5*floor(sin(t)) + 0.001*cos(1.3*t)",
                "-0.1*z' - 0.3*(1 - cos(t)) + 0.5*(sin(t) < 0) + 0.001*cos(1.3*t)",
                {"z": -0.7, "z'": 1},
                10,
            ),
        ):
            with self.subTest(force):
                job = {"start": start, "t": end, "tolerance": 1e-6, "output": {"o": f"z({end})"}}
                own, other = (all_methods.solve(f"z'' = -z + {f}", **job) for f in (force, plain))
                self.assertLess(abs(own["o"] - other["o"]), own.error["o"] + other.error["o"])
                self.assertLess(own.error["o"], 1e-6)

    def test_touch_at_the_initial_time(self):
        self.check(solve_hill("sign(1 - cos(t))"), math.cos(math.sqrt(1.5) * END), 0, 1e-10)

    def test_uncertain_touch_counts_as_an_error(self):
        """Interval arithmetic bounds only the first spelling by 1."""
        self.check(solve_hill("step(exp(-(t - 3)^2) - 1)"), math.cos(END), 0, 1e-10)
        self.check(solve_hill("step(exp((t - 3)*(3 - t)) - 1)"), math.cos(END), 1e-9, 1e-5)

    def test_backgrounds(self):
        exact = (math.cos(math.sqrt(1.5) * END) - 1) / 1.5 + 1
        for force in "-(1 + sign(1 - cos(t))/2)*y", "-y - sign(1 - cos(t))*y/2 + 1e-30*y^3":
            with self.subTest(force):
                self.check(solve_background(force), exact, 0, 1e-9)
        for time in 2.1, 3, 5.5, 7:  # the rounded argument is 0 for about 1e-8 around its maximum
            chart = solve_background(f"-(1.5 + step(exp(-(t - {time})^2) - 1))*y")
            self.check(chart, exact, 0, 1e-10)


if __name__ == "__main__":
    unittest.main()
