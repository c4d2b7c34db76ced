"""A ball that falls from 100 m onto a spring, whose stiffness matters only for 0.3 s."""

import numpy as np

K = np.array([1.0, 2.0, 3.0])
FALL = {"start": {"x": 100, "v": 0}, "t": 6, "k": K, "output": "x(6)", "threads": 1}


class Ball:
    def __init__(self, k=1.0):
        self.k = k

    def rates(self, y, t):
        return [y[1], -9.81 + 100 * self.k * max(-y[0], 0)]


def bounce(k):
    """The height at t = 6, after one bounce."""
    speed, w = np.sqrt(2 * 9.81 * 100), np.sqrt(100 * k)
    flight = 6 - speed / 9.81 - (np.pi + 2 * np.arctan(9.81 / (w * speed))) / w
    return speed * flight - 9.81 / 2 * flight**2


def vary(duplicate, k=1.0):
    """The function that sets the stiffness on a duplicate of a ball with the stiffness k."""
    base = Ball(k)

    def rates(y, t, k):
        ball = duplicate(base)
        ball.k = k
        return ball.rates(y, t)

    return rates
