#!/usr/bin/env python3
"""crosscheck and "solver": "gsl" for jobs with "equations"."""

import json
import shutil
import unittest
from pathlib import Path

import numpy as np
from house import House

BACKWARD = {
    "equations": ["2*x'' + cos(x - y)*y' + sin(x) = W(t) + step(t - k)", "y' = y*x^2"],
    "data": {"W": {"table": {"t": [0, 1, 2, 4], "w": [0, 1, 0.5, 0]}, "interpolation": "linear"}},
    "start": {"x": "k/2", "x'": 0, "y": 0.1},
    "t": {"from": 4, "to": 0, "count": 5},
    "grid": {"k": [0.5, 1.5]},
    "output": {"x": "x", "energy": "x'(k)^2 + y(end)", "mean": "mean(x, t > 1)"},
}
COMPLEX = {
    "equations": ["i*u' = k*cos(t)*u + v", "i*v' = u"],
    "start": {"u": 1, "v": 0},
    "t": 5,
    "grid": {"k": [0.5, 1.5]},
    "output": {"p": "abs(u(5))^2", "slope": "diff(re(v(5)), k)", "E": "quasienergy[1]"},
}
FORCED = {
    "equations": ["x'' + 0.1*x' + (1 + k*cos(2*t))*x = y + sin(t)", "y' = -y - 0.1*x"],
    "start": "periodic",
    "t": 3,
    "grid": {"k": [0.1, 0.8]},
    "output": {"mu": "mu", "stable": "stable", "x": "x(3)"},
}
HILL = {
    "equations": "x'' + (2 + k*cos(t))*x = 0",
    "start": {"x": 1, "x'": 0},
    "t": 5,
    "grid": {"k": [0.5, 1.5]},
    "output": {"x": "x(5)", "nu": "nu"},
}
BALL = {
    "equations": "x'' = -1",
    "start": {"x": 0.5, "x'": 0},
    "t": {"from": 0, "to": 2.4, "count": 4},
    "events": {"impact": {"when": "x < 0", "set": {"x'": "-r*x'"}}},
    "grid": {"r": [0.5, 0.6]},
    "output": {
        "x": "x",
        "count": "count(impact)",
        "speed": "section(x', impact, 2)",
        "top": "max(x, t > 1.1)",
        "mean": "mean(x)",
        "time": "last(x > 0.1)",
        "rebound": "first(peak(x', 0.1))",
        "by_r": "diff(x(2.3), r)",
        "delay": "diff(last(impact), r)",
    },
}
DOSES = {
    "equations": "c' = -c",
    "start": {"c": 0},
    "t": 1,
    "events": {
        "dose": {"every": 0.1, "from": 0, "set": {"c": "c + 1"}},
        "loss": {"at": [0.7], "set": {"c": "c/2"}},
    },
    "output": {
        "trough": "c(0.3)",
        "low": "min(c, t > 0.9)",
        "high": "max(c, t < 0.3)",
        "doses": "count(dose)",
        "later": "count(dose, t > 0.3)",
        "over": "first(c > 2)",
        "final": "c(end)",
    },
}
PENDULUM = {
    "equations": "x'' + 0.1*x' + sin(x) = k*cos(t)",
    "start": {"x": 0, "x'": 1},
    "t": "6*pi",
    "grid": {"k": [0.1, 0.3]},
    "output": {
        "strobe": "section(x, period, 3)",
        "peaks": "section(x, x' < 0, 2)",
        "tops": "count(peak(x, 0.1), t > 3)",
        "last_top": "section(t, peak(x), 2)[0]",
        "cycle": "repeats(section(x, period, 2), 5)",
        "zeros": "count(x = 0)",
        "fast": "count(sin(50*x) > 0.999)",
        "speed": "x'(first(x < -0.5))",
        "by_k": "diff(max(x), k)",
    },
}
FRICTION = {
    "equations": "x'' + x = -sign(x') + k*sin(t/2)",
    "start": {"x": 0, "x'": 0},
    "t": 20,
    "events": {"out": {"when": "x > 2", "stop": True}},
    "grid": {"k": [1.5, 3]},
    "output": {"end": "end", "top": "max(x')", "mean": "mean(x^2)"},
}
PULSES = {
    "equations": [
        "x' = W(t) - x^3",
        "y' = step(t - 50) - y^3",
        "u' = exp(-((t - 20)/0.001)^2) - u^3",
    ],
    "data": {
        "W": {
            "table": {"t": [0, 50, 50.01, 50.02, 100], "w": [0, 0, 100, 0, 0]},
            "interpolation": "linear",
        }
    },
    "start": {"x": 0, "y": 0, "u": 0},
    "t": 100,
    "output": {"table": "x(100)", "rest": "y(51)", "gaussian": "u(100)"},
}
EXAMPLES = Path(__file__).parents[2] / "client/examples"


class Systems(House):
    def solve(self, job, code=0):
        path = self.write_job(job)
        return self.client("run", path, "-o", "out", "--force", broker=False, code=code)

    def check(self, code=0):
        answer = self.client("crosscheck", "out", "--json", code=code, broker=False)
        return json.loads(answer.stdout)

    def test_correct_results_agree_and_shifted_ones_do_not(self):
        for job in BACKWARD, COMPLEX, FORCED, HILL, BALL, DOSES, PENDULUM, FRICTION, PULSES:
            with self.subTest(job["equations"]):
                self.solve(job)
                for output in self.check()["outputs"]:
                    self.assertEqual(sum(output["unchecked"].values()), 0, output)
                for name in job["output"]:
                    values = np.load(self.path(f"out/{name}.npy"), mmap_mode="r+")
                    values += 1e-4
                    values.flush()
                self.assertEqual({o["agreeing"] for o in self.check(code=12)["outputs"]}, {0})
                shutil.rmtree(self.path("out"))

    def test_gsl_leaves_a_singular_start(self):
        """The terms x'/t and x/t^2 of Bessel's equation cancel only along the solution."""
        job = {"equations": "x'' + x'/t + (1 - 1/t^2)*x = 0", "start": {"x": 0, "x'": 0.5}, "t": 5}
        self.solve(job | {"output": {"J1": "x(5)"}, "solver": "gsl"})
        self.assertAlmostEqual(np.load(self.path("out/J1.npy")).item(), -0.3275791375914652, 10)

    def test_chaos_is_checked_until_it_takes_over(self):
        lorenz = {
            "equations": ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"],
            "start": {"x": -5, "y": -7, "z": 20},
            "t": {"from": 0, "to": 50, "count": 51},
            "output": {"x": "x", "rate": "lyapunov"},
        }
        self.solve(lorenz)
        self.assertIn(self.check()["outputs"][0]["agreeing"], range(10, 30))
        text = self.client("crosscheck", "out", broker=False).stdout
        self.assertRegex(text, r"Not checked: \d+ values of the output x")
        self.assertIn("Not checked: 1 value of the output rate", text)
        self.assertIn("does not compute Lyapunov exponents", text)

    def test_undecided_values_are_unchecked_whatever_is_stored(self):
        """The ball lands at t = 1, and rebounds to the height 1/8."""
        outputs = {"speed": "x'(1)", "touch": "count(x > 1/8)", "early": "count(impact, t < 1)"}
        self.solve(BALL | {"grid": {"r": [0.5]}, "output": outputs})
        for name in outputs:
            for file, number in (f"{name}.npy", 7), (f"{name}.error.npy", 0):
                array = np.load(self.path(f"out/{file}"), mmap_mode="r+")
                array[...] = number
                array.flush()
        for output in self.check(code=13)["outputs"]:
            self.assertEqual(output["unchecked"]["gsl_inaccurate"], 1, output)

    def test_skipped_points_qualify_the_verdict(self):
        """Only for r = 0.5 does the rebound graze the threshold."""
        self.solve(BALL | {"grid": {"r": [0.5, 0.8]}, "output": {"touch": "count(x > 1/8)"}})
        answer = self.check()
        self.assertEqual((answer["unchecked_points"], answer["outputs"][0]["gsl_undecided"]), (1, 1))
        text = self.client("crosscheck", "out", broker=False).stdout
        self.assertIn("agrees in part: 1 of 2 values not checked", text)
        self.assertIn("incomplete at 1 of 2 points", text)
        self.assertIn("cannot decide a condition", text)
        self.assertNotIn("chaos", text)

    def test_control_arm_and_loading_dose_are_checked(self):
        events = {
            "dose": {"when": "t > 1.1 and treated > 0", "set": {"c": "c + 10"}},
            "load": {"every": 0.5, "from": 0, "set": {"c": "c + where(t == 0, 2, 1)"}},
        }
        job = {"equations": "c' = -c", "start": {"c": 1}, "t": 2, "output": "c(2)"}
        self.solve(job | {"events": events, "grid": {"treated": [0, 1]}})
        self.assertEqual(self.check()["unchecked_points"], 0)

    def test_launch_from_rest_is_undecided_for_gsl(self):
        job = {"equations": "x'' = a - t", "start": {"x": 0, "x'": 0}, "t": 5, "output": "end"}
        events = {"landing": {"when": "t > 0 and x <= 0", "stop": True}}
        self.solve(job | {"events": events, "grid": {"a": [1]}})
        self.assertEqual(self.check(code=13)["outputs"][0]["gsl_undecided"], 1)

    def test_the_force_on_a_stuck_block_is_left_unchecked(self):
        job = {"equations": "x'' = t/10 - m*sign(x')", "start": {"x": 0, "x'": 0}, "t": 6}
        self.solve(job | {"grid": {"m": [0.1, 0.5]}, "output": "x''(4)"})
        self.assertEqual(self.check()["unchecked_points"], 1)

    def test_examples_with_events_sections_and_means_agree(self):
        points = {
            "systems/dosing": {"τ": [7.3], "dose": [200]},
            "systems/double_pendulum": {"α": [2.5], "β": [2]},  # noqa: RUF001
            "systems/doubling": {"F": [1.44]},
            "systems/impact": {"Ω": [2.4]},
            "systems/lifetime": {"q": [0.95], "a": [0]},
            "systems/qubit": {"ε": [1], "A": [2]},
            "oscillators/squeal": {"v": [0.2], "drop": [0.5]},
        }
        for name, grid in points.items():
            with self.subTest(name):
                self.solve(json.loads((EXAMPLES / f"{name}.json").read_text()) | {"grid": grid})
                self.assertEqual({o["verdict"] for o in self.check()["outputs"]}, {"agrees"})

    def test_a_large_system_is_checked_unless_it_is_stiff(self):
        job = {"index": {"j": 600}, "start": {"u[j]": 0}, "t": 1, "output": "u[0](1)", "tolerance": 1e-4}
        self.solve(job | {"equations": "u[j]' = -1e6*(u[j] - t)"})
        self.assertIn("limited to 500 variables", self.check(code=13)["gsl_failure"])
        self.solve(job | {"equations": "u[j]' = t - u[j]^2"})
        self.assertEqual(self.check()["verdict"], "agrees")

    def test_gsl_follows_impacts_until_they_accumulate(self):
        r = np.array(BALL["grid"]["r"])
        self.solve(BALL | {"solver": "gsl"})
        for name, exact in ("top", r**2 / 2), ("delay", 2), ("speed", -(r[:, None] ** [0, 1])):
            np.testing.assert_allclose(np.load(self.path(f"out/{name}.npy")), exact, rtol=1e-9)
        self.solve(BALL | {"solver": "gsl", "t": 3.5, "output": {"F": "x(3.5)"}}, code=3)
        self.assertEqual(np.isnan(np.load(self.path("out/F.npy"))).tolist(), [True, False])

    def test_gsl_solves_a_whole_job(self):
        rotation = {"equations": ["u' = i*k*u", "s' = abs(u)^2"], "start": {"u": 1, "s": 0}}
        job = {"t": 5, "grid": {"k": [1, 2]}, "output": {"F": "re(u(5)) + s(2)"}, "solver": "gsl"}
        self.solve(rotation | job)
        np.testing.assert_allclose(np.load(self.path("out/F.npy")), np.cos([5, 10]) + 2, rtol=1e-9)
        self.assertIn("GSL", self.client("check", "job.json", broker=False).stdout)


if __name__ == "__main__":
    unittest.main()
