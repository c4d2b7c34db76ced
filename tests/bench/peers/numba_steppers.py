"""Two Runge-Kutta loops in Numba, as researchers write them. Each is compiled together with a model's functions."""

from collections.abc import Callable

import numpy as np
from numba import njit
from peers.model import Array, Rates

# Takes the time, the state, the outputs and the index of the time. Returns True to stop the integration.
Observer = Callable[[float, Array, Array, int], bool]

EVERY_STEP = np.empty(0)  # in place of output times


@njit
def store_states(t: float, y: Array, out: Array, index: int) -> bool:
    for j in range(out.shape[1]):
        out[index, j] = y[j]
    return False


def compile_rk4(rates: Rates, observe: Observer) -> Callable[..., Array]:
    """The classical method, with a fixed step. The observer sees the state after each step."""

    @njit
    def integrate(start: Array, p: Array, h: float, steps: int, out: Array) -> Array:
        n = len(start)
        y, z = start.copy(), np.empty(n)
        k1, k2, k3, k4 = np.empty(n), np.empty(n), np.empty(n), np.empty(n)
        for step in range(steps):
            t = step * h
            rates(t, y, p, k1)
            for j in range(n):
                z[j] = y[j] + h / 2 * k1[j]
            rates(t + h / 2, z, p, k2)
            for j in range(n):
                z[j] = y[j] + h / 2 * k2[j]
            rates(t + h / 2, z, p, k3)
            for j in range(n):
                z[j] = y[j] + h * k3[j]
            rates(t + h, z, p, k4)
            for j in range(n):
                y[j] += h / 6 * (k1[j] + 2 * k2[j] + 2 * k3[j] + k4[j])
            if observe(t + h, y, out, step):
                break
        return out

    return integrate


def compile_dormand_prince(rates: Rates, observe: Observer) -> Callable[..., Array]:
    """The pair of order 5. The observer sees a cubic interpolant at the output times, or the state after EVERY_STEP.

    The stages stay in one function, so that the loop pays for no calls with array arguments."""

    @njit
    def integrate(start: Array, p: Array, end: float, times: Array, rtol: float, atol: float, out: Array) -> Array:
        n = len(start)
        y, z, sample = start.copy(), np.empty(n), np.empty(n)
        k1, k2, k3, k4, k5, k6, k7 = np.empty(n), np.empty(n), np.empty(n), np.empty(n), np.empty(n), np.empty(n), np.empty(n)
        t, h, index = 0.0, min(1e-6 * end, 1e-3), 0
        rates(t, y, p, k1)
        while t < end and t + h > t:
            h = min(h, end - t)
            for j in range(n):
                z[j] = y[j] + h / 5 * k1[j]
            rates(t + h / 5, z, p, k2)
            for j in range(n):
                z[j] = y[j] + h * (3 / 40 * k1[j] + 9 / 40 * k2[j])
            rates(t + 0.3 * h, z, p, k3)
            for j in range(n):
                z[j] = y[j] + h * (44 / 45 * k1[j] - 56 / 15 * k2[j] + 32 / 9 * k3[j])
            rates(t + 0.8 * h, z, p, k4)
            for j in range(n):
                z[j] = y[j] + h * (19372 / 6561 * k1[j] - 25360 / 2187 * k2[j] + 64448 / 6561 * k3[j] - 212 / 729 * k4[j])
            rates(t + 8 / 9 * h, z, p, k5)
            for j in range(n):
                z[j] = y[j] + h * (9017 / 3168 * k1[j] - 355 / 33 * k2[j] + 46732 / 5247 * k3[j] + 49 / 176 * k4[j] - 5103 / 18656 * k5[j])
            rates(t + h, z, p, k6)
            for j in range(n):
                z[j] = y[j] + h * (35 / 384 * k1[j] + 500 / 1113 * k3[j] + 125 / 192 * k4[j] - 2187 / 6784 * k5[j] + 11 / 84 * k6[j])
            rates(t + h, z, p, k7)
            squared_error = 1e-30
            for j in range(n):
                estimate = h * (71 / 57600 * k1[j] - 71 / 16695 * k3[j] + 71 / 1920 * k4[j] - 17253 / 339200 * k5[j] + 22 / 525 * k6[j] - k7[j] / 40)
                squared_error += (estimate / (atol + rtol * max(abs(y[j]), abs(z[j])))) ** 2 / n
            if squared_error <= 1:
                while index < len(times) and times[index] <= t + h + 1e-14 * end:
                    s = (times[index] - t) / h
                    for j in range(n):
                        change = z[j] - y[j]
                        sample[j] = y[j] + s * change + s * (s - 1) * ((1 - 2 * s) * change + (s - 1) * h * k1[j] + s * h * k7[j])
                    observe(times[index], sample, out, index)
                    index += 1
                t += h
                for j in range(n):
                    y[j], k1[j] = z[j], k7[j]
                if len(times) == 0 and observe(t, y, out, 0):
                    break
            h *= min(5.0, max(0.2, 0.9 * squared_error**-0.1)) if squared_error < 1e30 else 0.2
        return out

    return integrate
