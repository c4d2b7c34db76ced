"""A function that copies an object, or changes it through its dictionary, means what it does."""

import copy
import dataclasses
import pickle
import types
import unittest

import hillsweep as hs
import numpy as np
from bouncing_ball import FALL, Ball, K, bounce, vary
from numpy.testing import assert_allclose
from scipy.interpolate import interp1d

DECAY = {"start": {"x": 1}, "t": 1, "k": K, "output": "x(1)", "threads": 1}


class Contact(unittest.TestCase):
    """The parameter matters only during a brief contact."""

    def check(self, rates):
        assert_allclose(hs.solve(rates, **FALL)["F"], bounce(K), atol=1e-6)
        ends = [hs.odeint(rates, [100, 0], [0, 6], (k,), fallback=False)[-1, 0] for k in K]
        assert_allclose(ends, bounce(K), atol=1e-3)

    def test_a_copy_keeps_its_parameter(self):
        for duplicate in copy.copy, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x)):
            with self.subTest(duplicate):
                self.check(vary(duplicate))

    def test_an_assignment_precedes_the_copy(self):
        scene = types.SimpleNamespace(balls=[Ball()])

        def rates(y, t, k):
            scene.balls[0].k = k
            return copy.deepcopy(scene).balls[0].rates(y, t)

        with self.assertWarnsRegex(hs.JobWarning, "assigns to k"):
            self.check(rates)
        self.assertEqual(scene.balls[0].k, K[-1])  # as the loop over odeint has left it

    def test_a_stored_method_belongs_to_the_deep_copy(self):
        base = Ball()
        base.function = base.rates

        def rates(y, t, k):
            ball = copy.deepcopy(base)
            ball.k = k
            return ball.function(y, t)

        self.check(rates)

    def test_the_dictionary_has_the_attributes(self):
        ball = Ball()

        def update(y, t, k):
            ball.__dict__.update(k=k)
            return ball.rates(y, t)

        def read(y, t, k):
            ball.k = k
            return [y[1], -9.81 + 100 * vars(ball)["k"] * max(-y[0], 0)]

        for rates in update, read:
            with self.subTest(rates), self.assertWarnsRegex(hs.JobWarning, "assigns to"):
                self.check(rates)


class Decay(unittest.TestCase):
    def check(self, find_rate):
        chart = hs.solve(lambda y, t, k: [-find_rate(k) * y[0]], **DECAY)
        assert_allclose(chart["F"], np.exp(-K), 1e-8)

    def test_the_original_is_unchanged(self):
        base = Ball()

        def find_rate(k):
            ball = copy.copy(base)
            ball.k = k
            return ball.k * base.k

        self.check(find_rate)

    def test_an_object_with_an_interpolant_copies_itself(self):
        class Vehicle:
            def __init__(self, k, planet):
                self.k, self.planet = k, planet
                self.saved = copy.deepcopy(self)

        planet = Ball()
        planet.density = interp1d([0, 2], [1, 1])
        self.check(lambda k: Vehicle(k, planet).saved.k)

    def test_a_class_defines_its_copy(self):
        class Doubling(Ball):
            def __copy__(self):
                other = Doubling()
                other.k = 2 * self.k
                return other

        base = Doubling()
        self.check(lambda k: k * copy.copy(base).k / 2)

    def test_a_dataclass_is_replaced(self):
        for options in {}, {"frozen": True}, {"slots": True}, {"frozen": True, "slots": True}:

            @dataclasses.dataclass(**options)
            class Settings:
                k: float = 1
                factor: float = 1

                def find_rate(self):
                    return self.k * self.factor / 2

            with self.subTest(options):
                base = Settings(factor=2)
                self.check(lambda k, base=base: dataclasses.replace(base, k=k).find_rate())

    def test_containers_are_copied(self):
        settings, vector = {"k": 1.0}, np.ones(2)

        def find_rate(k):
            p, v = copy.deepcopy(settings), copy.copy(vector)
            p["k"] = v[0] = k / 2
            return (p["k"] + v[0]) * settings["k"] * vector[0]

        self.check(find_rate)

    def test_a_union_of_types(self):
        self.check(lambda k: k if isinstance(k, float | int | np.number) else k[0])


if __name__ == "__main__":
    unittest.main()
