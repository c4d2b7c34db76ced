"""Seeded families of hard linear charts with closed forms. The errors must cover the true values.

The closed forms are evaluated in extended precision, where NumPy has it.
"""

import unittest

import numpy as np
from composed_charts import solve_by_maps
from interpolated_charts import list_seeds
from true_values import assert_covers

L = np.linspace
X = np.longdouble
SLACK = 1e4 * float(np.finfo(X).eps)


def check(equations, output, true, share=0.9, useful=1e-7, **keys):
    """`true` takes the axes, and returns the value and its scale."""
    axes = [X(x) for k, x in keys.items() if isinstance(x, np.ndarray) and k != "t"]
    chart = solve_by_maps(equations, share, output={"F": output}, **keys)
    value, scale = true(*np.meshgrid(*axes, indexing="ij"))
    error = chart.error["F"].astype(X)
    is_stored = np.isfinite(error) | (scale < 1e45)  # a stored error has single precision
    result = chart["F"][is_stored], error[is_stored]
    value, scale = (np.broadcast_to(x, error.shape)[is_stored] for x in (value, scale))
    assert_covers(result, value, useful * scale + 1e-44, slack=SLACK * scale)
    return chart


class ClosedForms(unittest.TestCase):
    def test_units_from_1e_minus_12_to_1e12(self):
        for random in list_seeds(6):
            length, time = (float(2.0 ** random.integers(-40, 41)) for _ in range(2))

            def true(c, w, length=length):
                return length**2 / 2, length**2

            equations = [
                f"x' = (w + c*cos(1.3*t/{time}))*v*{1 / length / time}",
                f"v' = -(w + c*cos(1.3*t/{time}))*x*{length / time}",
            ]
            keys = {"start": {"x": length, "v": 0}, "t": 90 * time}
            output = f"mean(x^2 + (v/{length})^2)/2"
            check(equations, output, true, **keys, c=L(0, 1, 64), w=L(1, 3, 64))

    def test_a_rotation_with_a_chirp(self):
        for random in list_seeds(4):
            end, f = random.uniform(100, 400), random.uniform(0.5, 2)

            def true(c, w, end=end, f=f):
                return np.cos(w * X(end) + c * np.sin(X(f) * X(end) ** 2 / 1024)), 1

            rate = f"(w + c*{f}*t/512*cos({f}*t^2/1024))"
            keys = {"start": {"x": 1, "v": 0}, "t": end, "c": L(0, 2, 64), "w": L(0.5, 2, 64)}
            check([f"x' = {rate}*v", f"v' = -{rate}*x"], "x(end)", true, **keys)

    def test_a_narrow_band_of_growth(self):
        for random in list_seeds(3):
            place = random.uniform(0.5, 1.5)

            def true(k, place=place):
                peak = np.exp(25 * np.maximum(1 - 60 * (k - X(place)) ** 2, 0))
                return peak, peak

            equation = f"x' = (1 - 60*(k - {place})^2)*x"
            check(equation, "max(x)", true, share=0, start={"x": 1}, t=25, k=L(0, 2, 20000))

    def test_decay_followed_by_growth(self):
        for random in list_seeds(3):
            turn = random.uniform(30, 60)

            def true(d, w, turn=turn):
                size = np.exp(d * (80 * 80 / X(2) - 80 * X(turn)))
                return size * np.cos(80 * w), np.maximum(size, 1)

            equations = [f"x' = d*(t - {turn})*x + w*v", f"v' = d*(t - {turn})*v - w*x"]
            keys = {"start": {"x": 1, "v": 0}, "t": 80, "d": L(0.01, 0.06, 64), "w": L(1, 3, 64)}
            check(equations, "x(end)", true, **keys)

    def test_growth_followed_by_decay_along_rotated_axes(self):
        for random in list_seeds(4):
            angle = random.uniform(0, 3)
            c, s = float(np.cos(angle)), float(np.sin(angle))
            rate = "g*cos(t/8)*(1 + h*sin(t/8))"
            equations = [f"x' = {rate}*({c}*x + {s}*y)", f"y' = {rate}*({s}*x - {c}*y)"]

            def true(g, h, c=c, s=s):
                u, norm = np.sin(X(25) / 8), np.hypot(X(c), X(s))
                r = 8 * g * (u + h * u**2 / 2) * norm
                return np.cosh(r) + np.sinh(r) * c / norm, np.exp(2 * 8 * g * (1 + h / 2))

            keys = {"start": {"x": 1, "y": 0}, "t": 25, "g": L(0.1, 1.4, 96), "h": L(0, 0.2, 96)}
            check(equations, "x(end)", true, share=0, **keys)

    def test_growth_beyond_1e200_and_decay_below_1e_minus_200(self):
        for sign in 1, -1:

            def true(g, w, sign=sign):
                return sign * 200 * g + np.log(abs(np.cos(200 * w))), 1 / np.cos(200 * w) ** 2

            rate = f"{sign}*g*(1 + (t - 100)/1024)"
            equations = [f"x' = {rate}*x + w*v", f"v' = {rate}*v - w*x"]
            keys = {"start": {"x": 1, "v": 0}, "t": 200, "g": L(2.4, 2.6, 64), "w": L(1, 2, 64)}
            check(equations, "log(abs(x(end)))", true, useful=1e-5, **keys)

    def test_a_pole_beside_the_chart(self):
        for random in list_seeds(3):
            gap = 10 ** random.uniform(-4, -1)

            def true(a, gap=gap):
                return np.cos(40 * (1 + a) + X(gap) * 40 * 40 / 64 / (a + X(gap))), 1

            rate = f"(1 + a + {gap}*t/32/(a + {gap}))"
            equations = [f"x' = {rate}*v", f"v' = -{rate}*x"]
            keys = {"start": {"x": 1, "v": 0}, "t": 40, "a": L(0, 2, 30000)}
            check(equations, "x(end)", true, share=0.8, **keys)

    def test_nearly_equal_peaks(self):
        """The peaks of exp(g t) sin(w t) rise or fall by less than the outlines can tell."""
        for random in list_seeds(3):
            size = 10 ** random.uniform(-12, -4)

            def true(g, w):
                first = (np.arctan2(w, -g)) / w
                last = (
                    first
                    + np.floor((60 - first) * w / (2 * np.arccos(X(-1)))) * 2 * np.arccos(X(-1)) / w
                )
                return np.max(
                    [np.exp(g * t) * np.sin(w * t) for t in (first, last, 60 + 0 * w)], axis=0
                ), 1

            keys = {"start": {"x": 0, "v": 1}, "t": 60, "g": L(-size, size, 64), "w": L(1, 3, 64)}
            check(["x' = g*x + w*v", "v' = g*v - w*x"], "max(x)", true, **keys)

    def test_a_decay_over_many_equal_steps(self):
        """Equal steps repeat their rounding errors."""
        t = L(0, 32, 4097)
        data = {
            "W": {
                "x": t.tolist(),
                "values": (np.arange(t.size) % 2 * 2.0).tolist(),
                "interpolation": "linear",
            }
        }

        def true(k, h):
            value = np.exp(-32 * (k + h))
            return value, value

        keys = {"start": {"x": 1}, "t": 32, "data": data, "k": L(0.1, 0.5, 40), "h": L(0, 0.1, 64)}
        check("x' = -(k + h*W(t))*x", "min(x)", true, **keys)

    def test_a_background_with_a_closed_form(self):
        for random in list_seeds(3):
            end, f = random.uniform(50, 150), random.uniform(1, 2)

            def true(c, w, end=end, f=f):
                return np.cos((w + X(end) / 1024) * X(end) + c * np.sin(X(f) * X(end)) / X(f)), 1

            equations = [
                f"y' = -{f}*u",
                f"u' = {f}*y",
                "x' = (w + t/512 + c*y)*v",
                "v' = -(w + t/512 + c*y)*x",
            ]
            keys = {"start": {"y": 1, "u": 0, "x": 1, "v": 0}, "t": end}
            check(equations, "x(end)", true, **keys, c=L(0, 2, 64), w=L(0.5, 2, 64))


if __name__ == "__main__":
    unittest.main()
