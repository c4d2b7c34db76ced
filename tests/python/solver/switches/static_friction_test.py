"""A case for v == 0 applies whenever v reaches 0, however it is spelled."""

import unittest
from typing import Any

import all_methods
import hillsweep as hs
import numpy as np
from numpy.testing import assert_allclose
from true_values import assert_covers

# From 1, the mass turns at -0.62, 0.24 and 0.14.
STATIC = [0.1, 0.3, 0.7, 0.8, 1.5]
CLIP = "max(-Fs, min(-x, Fs))"
FORCES = [
    f"where(v > 0, Fk, where(v < 0, -Fk, {CLIP}))",
    f"where(v == 0, {CLIP}, Fk*sign(v))",
    f"where(v != 0, Fk*v/abs(v), {CLIP})",
    f"where(abs(v) > 0, Fk*sign(v), {CLIP})",
    f"where(v^2 > 0, Fk*sign(3*v), {CLIP})",
    f"Fk*sign(v) + (1 - abs(sign(v)))*{CLIP}",
    f"Fk*((v > 0) - (v < 0)) + (v >= 0)*(v <= 0)*{CLIP}",
    "where(v == 0, sign(-x)*min(abs(x), Fs), Fk*sign(v))",
    "where(v == 0 and abs(x) <= Fs, -x, Fk*sign(v))",
    "where(v == 0, where(abs(x) < Fs, -x, -Fs*sign(x)), Fk*sign(v))",
    "where(v == 0, Fs, Fk)*sign(v)",
    "(Fk + (Fs - Fk)*(v == 0))*sign(v)",
    "where(v > 0, Fk, where(v < 0, Fk, Fs))*sign(v)",
    f"where(v, Fk*sign(v), {CLIP})",
    "where(v == 0, -Fs*sign(x), Fk*sign(v))",
]


def spring(force: str, **keys: Any) -> dict[str, Any]:
    job = {"equations": ["x' = v", "v' = -x - friction"], "start": {"x": 1, "v": 0}, "t": 20}
    return job | {"let": {"Fk": 0.19, "friction": force}} | keys


def find_rest(static: float, kinetic: float) -> tuple[float, int]:
    """Returns where the mass stays, and the number of its swings."""
    x, swings = 1.0, 0
    while abs(x) > max(static, kinetic):
        x, swings = 2 * kinetic * np.sign(x) - x, swings + 1
    return x, swings


def solve(job: Any, output: str, **keys: Any) -> Any:
    return all_methods.solve(job, output={"F": output}, **keys)


class Sticking(unittest.TestCase):
    def test_every_spelling(self) -> None:
        x, swings = np.transpose([find_rest(s, 0.19) for s in STATIC])
        for force in FORCES:
            for output, true in [
                ("x(end)", x),
                ("mean(friction, t > 15)", -x),
                ("duration(v == 0)", 20 - np.pi * swings),
            ]:
                with self.subTest(force=force, output=output):
                    assert_covers(solve(spring(force), output, Fs=STATIC), true, 1e-8, slack=1e-15)

    def test_a_function_with_three_branches(self) -> None:
        def rates(y: Any, t: Any, static: Any, mass: Any) -> Any:
            x, v = y
            if v > 0:
                friction = -0.19
            elif v < 0:
                friction = 0.19
            else:
                friction = np.clip(x, -static, static)
            return [v, friction / mass - x / mass]

        chart = solve(rates, "x(end)", start={"x": 1, "v": 0}, static=STATIC, mass=0.7, t=20)
        assert_covers(chart, [find_rest(s, 0.19)[0] for s in STATIC], 1e-8, slack=1e-15)

    def test_a_push_from_rest(self) -> None:
        def rates(y: Any, t: Any, force: Any) -> Any:
            return [0, 0] if y[1] == 0 and force <= 0.5 else [y[1], force - 0.3 * np.sign(y[1])]

        chart = solve(rates, "x(end)", start={"x": 0, "v": 0}, force=[0.2, 0.4, 0.6], t=10)
        assert_covers(chart, [0, 0, 15], 1e-8)

    def test_a_rising_force_breaks_it(self) -> None:
        """The mass stops at t = 2 or starts at rest, and breaks away at t = 10 Fs."""
        static = np.array([0.3, 0.5, 0.7])
        true = 5 - 5 * static**2 - 2 * (1 - static)
        for force in FORCES:
            job = {"equations": "v' = -x - friction", "start": {"v": "v0"}, "t": 10}
            job["let"] = {"Fk": 0.2, "x": "-t/10", "friction": force}
            with self.subTest(force):
                assert_covers(solve(job, "v(end)", v0=[0, 0.15, -0.2], Fs=static), true, 1e-8)

    def test_stick_and_slip_on_a_belt(self) -> None:
        """A slip from x = Fs ends at 2 Fk - Fs, and the belt carries the mass back."""
        static, speed = np.array([0.3, 0.5]), 0.1
        period = 2 * (static - 0.2) / speed + 2 * np.pi - 2 * np.arctan((static - 0.2) / speed)
        for force in FORCES:
            job = spring(force.replace("v", "(v - V)"), start={"x": 0, "v": "V"}, t=60)
            job["let"] |= {"Fk": 0.2, "V": speed}
            with self.subTest(force):
                chart = solve(job, "1/frequency(x, t > 10)", Fs=static)
                assert_covers(chart, period, 1e-6)

    def test_without_kinetic_friction(self) -> None:
        job = {"equations": "v' = where(v == 0 and abs(F) < 1, 0, F)", "start": {"v": "v0"}, "t": 3}
        chart = solve(job | {"let": {"F": "-t"}}, "v(end)", v0=[0.125, 2])
        assert_covers(chart, [-4, -2.5], 1e-8)

    def test_two_bodies_stick_together(self) -> None:
        """At equal speeds they share the force F, unless that takes too much friction."""
        for friction in (
            "where(v == w, min(F/2, Fs), 0.1*sign(v - w))",
            "where(v == w, Fs, 0.1)*sign(v - w)",
        ):
            job = {"equations": ["v' = F - f", "w' = f"], "start": {"v": 0, "w": 0.7}, "t": 2}
            chart = solve(job | {"let": {"F": 0.5, "f": friction}}, "w(end)", Fs=[0.2, 0.3])
            assert_covers(chart, [0.7, 0.85], 1e-8)

    def test_a_carried_mass_stays_at_rest(self) -> None:
        for force in FORCES[1], FORCES[10]:
            chart = solve(spring(force), "x(end)", Fs=[0.7, 0.65, 0.3, 0.5], carry="Fs")
            assert_covers(chart, [-0.62, -0.62, 0.24, 0.24], 1e-8, slack=1e-15)

    def test_many_contacts(self) -> None:
        static = np.linspace(0.2, 1.1, 8)
        for force in FORCES[1], FORCES[10]:
            force = force.replace("max", "MAX").replace("x", "x[j]").replace("MAX", "max")
            force = force.replace("v", "v[j]").replace("Fs", "Fs[j]")
            job = {"equations": ["x[j]' = v[j]", f"v[j]' = -x[j] - {force}"], "index": {"j": 8}}
            job |= {"start": {"x[j]": 1, "v[j]": 0}, "let": {"Fk": 0.19, "Fs": static.tolist()}}
            chart = all_methods.solve(job, t=20, output={"F[j]": "x[j](end)"})
            assert_covers(chart, [find_rest(s, 0.19)[0] for s in static], 1e-8, slack=1e-15)


class OtherMethods(unittest.TestCase):
    def test_a_method_that_cannot_stick_is_refused(self) -> None:
        job = spring(FORCES[1], grid={"Fs": [0.7]})
        for change in [
            {"solver": "runge-kutta"},
            {"solver": "rosenbrock", "tolerance": 1e-3},
            {"equations": ["x' = v", "v' = -x(t - 0.001) - friction"]},
        ]:
            with self.subTest(change), self.assertRaisesRegex(hs.JobError, "static friction"):
                hs.solve(job | change, output="x(end)")

    def test_a_derivative_would_miss_the_sticking(self) -> None:
        job = {"equations": "v' = where(v == 0 and t < 1, 0, -t)", "start": {"v": "v0"}, "t": 3}
        with self.assertRaisesRegex(hs.JobError, "static friction"):
            hs.solve(job, v0=[0.1, 0.2], output="diff(v(3), v0)")
        with self.assertRaisesRegex(hs.JobError, "static friction"):
            hs.plan(job).curve(v0=0.1, wrt=["v0"])

    def test_the_smooth_friction_that_a_refusal_offers(self) -> None:
        job = spring(
            FORCES[1], equations=["x' = v", "v' = -x - friction + 1e-6*xi"], noise="xi", t=6
        )
        with self.assertRaises(hs.JobError) as caught:
            hs.solve(job, output="sample(x(end))", Fs=0.9)
        job["let"]["friction"] = str(caught.exception).split("as in ")[-1].splitlines()[0]
        assert_allclose(hs.solve(job, output="sample(x(end))", Fs=0.9)["F"], -0.62, atol=0.01)

    def test_other_cases_for_zero_need_no_sliding(self) -> None:
        for force in (
            "where(v > 0, Fk, where(v < 0, -Fk, 0))",
            "where(v > 0, Fk, where(v < 0, -Fs, 0))",
            "where(v == 0, 0, Fk*sign(v))",
            "where(v == 0, 0, Fs*v^3/abs(v))",
            "where(v == 0, Fs, Fs*v/(1 - exp(-v)))",
        ):
            with self.subTest(force):
                job = spring(force, grid={"Fs": [0.1]}, t=2, start={"x": 1, "v": 0.1})
                found = hs.solve(job, output="x(end)", solver="runge-kutta")["F"]
                assert_allclose(found, hs.solve(job, output="x(end)")["F"], atol=1e-7)

    def test_an_earlier_format_is_not_solved_again(self) -> None:
        with self.assertRaisesRegex(hs.JobError, "format"):
            hs.solve(spring(FORCES[0], format=2, output="x(end)", grid={"Fs": [0.7]}))


class NoCase(unittest.TestCase):
    def test_a_gap_between_two_comparisons_is_crossed(self):
        for rate in "(x < 1) + 2*(x > 1)", "(x <= 1) + 2*(x >= 1)":
            for solver in "taylor", "runge-kutta":
                job = {"start": {"x": 0}, "t": 3, "solver": solver, "output": {"F": "x(end)"}}
                assert_covers(hs.solve(f"x' = {rate}", **job), 5, 1e-6)


if __name__ == "__main__":
    unittest.main()
