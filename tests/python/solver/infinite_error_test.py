"""The warning about infinite errors names only causes that the job allows."""

import unittest
from typing import Any

import hillsweep as hs

SWING = {"start": {"x": 0, "x'": 1}, "t": 3, "threads": 1}
PENDULUM = "x'' + 0.5*x' + sin(x) = 1.2*sin(2/3*t)"


class Causes(unittest.TestCase):
    def assert_causes(self, causes: str, *job: str, **keywords: Any) -> None:
        with self.assertWarnsRegex(hs.PointsWarning, f"completely wrong; possible {causes}$"):
            chart = hs.solve(*job, **keywords)
        is_infinite = bytes(k == 0 for k in range(len(chart.error)))  # as for a broker's results
        self.assertRegex(chart._find_causes(is_infinite), f"^possible {causes}$")

    def test_grazing(self) -> None:
        grazes = "cause: a solution that grazes the threshold"
        events = {"top": {"when": "x > 1", "stop": True}}
        self.assert_causes(
            f"{grazes} of an event", "x'' = -x", events=events, output="end", **SWING
        )
        output = "first(x > 1)"
        self.assert_causes(f"{grazes} in an output's condition", "x'' = -x", output=output, **SWING)

    def test_an_output_that_repeats_a_stop(self) -> None:
        events = {"hit": {"when": "x > 0.5", "stop": True}}
        with self.assertWarnsRegex(hs.PointsWarning, "use the event's name"):
            hs.solve("x'' = -x", events=events, output="first(x > 0.5)", **SWING)

    def test_a_scheduled_event_has_no_threshold(self) -> None:
        for schedule in {"at": 1}, {"at": [1, 2]}, {"every": 1}:
            events = {"dose": schedule | {"set": {"x": 1}}}
            with self.assertWarnsRegex(hs.PointsWarning, "equal extrema") as caught:
                hs.solve("x' = -x", start={"x": 1}, t=3, events=events, output="argmax(x)")
            self.assertNotIn("threshold", str(caught.warning))

    def test_a_short_window(self) -> None:
        self.assert_causes(
            "cause: a time window that is too short for lyapunov",
            PENDULUM,
            let={"rate": "lyapunov(t > 2.99)"},
            output={"L": "rate", "finite": "x(3)"},
            **SWING,
        )

    def test_the_true_cause_is_among_several(self) -> None:
        pendulum, top = "x'' = -sin(x)", {"x": "pi", "x'": 0}
        product = ["x' = -sign(x)", "y' = -sign(y)", "z' = sign(x)*sign(y)"]
        for cause, equations, start, output in [
            (
                "cause is unknown.*expression that is singular",
                pendulum,
                {"x": 1, "x'": 0},
                "max(1/x)",
            ),
            ("unstable equilibrium", pendulum, top, "x(100)"),
            ("unstable equilibrium", "x' = -sin(x)", {"x": "pi"}, "x(100)"),
            ("slides on several", product, {"x": 1, "y": 2, "z": 0}, "z(100)"),
            ("rests on a kink", "x' = -x - abs(x)/2", {"x": 0}, "lyapunov"),
        ]:
            with self.assertWarnsRegex(hs.PointsWarning, cause) as caught:
                hs.solve(equations, start=start, t=100, output=output, threads=1)
            if equations is not product:
                self.assertNotIn("chao", str(caught.warning))

    def test_chaos(self) -> None:
        chaos = "cause: chaotic, unstable or very abrupt motion"
        self.assert_causes(chaos, PENDULUM, output="x(900)", **SWING | {"t": 900})
        ddz = "1.2*sin(2/3*t) - 0.5*dz - sin(z)"
        self.assert_causes(chaos, ddz=ddz, start=[0, 1], t=900, output="z(900)", threads=1)
        plan = hs.plan(PENDULUM, start=SWING["start"], t=900, output="lyapunov")
        with self.assertWarnsRegex(hs.PointsWarning, f"{chaos}$"):
            plan.curve()


if __name__ == "__main__":
    unittest.main()
