"""The loop of odeint_spline.py, shared by a thread for each core."""

import os
from concurrent.futures import ThreadPoolExecutor
from itertools import product

import numpy as np
from scipy.integrate import odeint
from scipy.interpolate import UnivariateSpline

nq = 100
na = 100
t = np.linspace(0, 10, 201)
knots = np.linspace(0, 20, 4001)
y = odeint(lambda y, t: [y[1], -(1 + 0.3 * np.cos(1.7 * t)) * y[0]], [1, 0], knots, rtol=1e-10, atol=1e-10)
w = UnivariateSpline(knots, y[:, 0], s=0)


def solve(point: tuple[float, float]) -> tuple[float, float, float]:
    q, a = point
    return q, a, 1 + odeint(lambda z, t: [z[1], -(a + q * w(t)) * z[0]], [1, 0], t)[157, 0]


with ThreadPoolExecutor(os.cpu_count()) as pool:
    np.savetxt("rows.txt", list(pool.map(solve, product(np.linspace(0, 4, nq), np.linspace(-2, 7, na)))))
