"""A plain compiled loop for each sweep of models/physics_sweeps.py. A language model wrote them after public research scripts."""

from math import cos, exp, pi, sin, sqrt

import numpy as np
from models import physics_sweeps as models
from models.physics_sweeps import (
    DIPOLE,
    ESCAPE_DISTANCE,
    FIRST_PULSE_END,
    LAGRANGE_POINT,
    LEVELS,
    MASS_RATIO,
)
from models.sweep import Sweep
from numba import njit
from numba.extending import register_jitable
from numpy.random import Generator, default_rng
from peers.loop import NO_PARAMETERS, Loop, compile_rates
from peers.lsoda import compile_lsoda
from peers.model import Array
from peers.numba_steppers import EVERY_STEP, compile_dormand_prince, compile_rk4, store_states
from scipy.integrate import DOP853


def lorenz_series(sweep: Sweep) -> Loop:
    times = sweep.job["t"]

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        f[0], f[1], f[2] = 10 * (y[1] - y[0]), y[0] * (28 - y[2]) - y[1], y[0] * y[1] - 8 / 3 * y[2]

    integrate = compile_dormand_prince(rates, store_states)

    def solve(point: int, factor: float) -> float:
        return integrate(sweep.get_row(point), NO_PARAMETERS, times[-1], times, 1e-10 * factor, 1e-12 * factor, np.empty((len(times), 3)))[:, 2].mean()

    return Loop(solve, 2)


def relaxation_period(sweep: Sweep) -> Loop:
    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        f[0], f[1] = p[1] * y[1], p[0] * (1 - y[0] ** 2) * y[1] - y[0]

    @njit
    def count_crossings(t: float, y: Array, out: Array, index: int) -> bool:
        """The outputs are the count, the first and the last time, and the previous value."""
        if out[3] < 0 <= y[0]:
            out[0], out[1], out[2] = out[0] + 1, out[1] if out[0] else t, t
        out[3] = y[0]
        return False

    integrate = compile_dormand_prince(rates, count_crossings)

    def solve(point: int, factor: float) -> float:
        p = sweep.get_row(point)
        count, first, last, _ = integrate(np.array([2.0, 0]), p, 20 * p[0], EVERY_STEP, 1e-3 * factor, 1e-6 * factor, np.zeros(4))
        return (last - first) / (count - 1)

    return Loop(solve, 16)


def night_inversion(sweep: Sweep) -> Loop:
    """Euler-Maruyama steps."""
    random, drag, paths = default_rng(1), sweep.job["let"]["drag"], sweep.job["noise"]["paths"]

    @njit
    def simulate(random: Generator, wind: float, noise: float, h: float) -> float:
        broken = 0
        for _ in range(paths):
            x = 24.0
            for _ in range(round(3600 / h)):
                r = 5 * 98.1 / 243 * x / wind**2
                x += h * (0.05 - 0.002 * x - drag * wind * x * exp(-2 * r - r * r)) + noise * sqrt(h) * random.standard_normal()
                if x < 12:
                    broken += 1
                    break
        return broken / paths

    return Loop(lambda point: simulate(random, *sweep.get_row(point), 1.0), sweep.point_count)


def quantum_jumps(sweep: Sweep) -> Loop:
    """Each step is either a jump or an Euler step."""
    random, paths = default_rng(1), sweep.job["noise"]["paths"]

    @njit
    def simulate(random: Generator, a: float, b: float, h: float) -> float:
        angles = np.empty((paths, 2))
        for path in range(paths):
            x = y = pi
            for _ in range(round(20 / h)):
                u, v, chance = (1 - cos(x)) / 2, (1 - cos(y)) / 2, random.random() / (4 * h)
                if chance < a * u:
                    x = pi
                elif chance < a * (u + v):
                    y = pi
                elif chance < a * (u + v) + b * u * v:
                    x = y = pi
                else:
                    x, y = x - 2 * h * (1 + (a + b * v) * sin(x)), y - 2 * h * (1 + (a + b * u) * sin(y))
            angles[path, 0], angles[path, 1] = x, y
        return (np.sin(angles / 2) ** 2).mean()

    return Loop(lambda point: simulate(random, *sweep.get_row(point), 0.01), sweep.point_count)


def spin_maser(sweep: Sweep) -> Loop:
    """The state has the inversions of all modes, then their amplitudes, and then their phases."""
    times, frequencies, coupling = sweep.job["t"], sweep.job["let"]["w"], sweep.job["let"]["b"]
    n = len(frequencies)

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        real = imaginary = 0.0
        for j in range(n):
            f[j], f[n + j] = cos(y[2 * n + j]), sin(y[2 * n + j])
            real, imaginary = real + y[n + j] * f[j], imaginary + y[n + j] * f[n + j]
        for j in range(n):
            along, across, gain = real * f[j] + imaginary * f[n + j], imaginary * f[j] - real * f[n + j], coupling * y[j]
            f[j], f[n + j] = -y[j] / 50 - 4 * gain * along**2, gain * along - y[n + j] / 7
            f[2 * n + j] = frequencies[j] + gain * across / (y[n + j] + 1e-12)

    @njit
    def store_signal(t: float, y: Array, out: Array, index: int) -> bool:
        out[index] = 0
        for j in range(n):
            out[index] += y[n + j] * cos(y[2 * n + j])
        return False

    integrate = compile_dormand_prince(rates, store_signal)
    return Loop(lambda point, factor: integrate(sweep.get_row(point).ravel(), NO_PARAMETERS, times[-1], times, 1e-3 * factor, 1e-6 * factor, np.empty(len(times))), 4)


def kuramoto_mean_field(sweep: Sweep) -> Loop:
    """One Euler step for each output time."""
    n, time_count, columns = sweep.job["index"]["j"], len(sweep.job["t"]), sweep.job["points"].values()

    @njit
    def integrate(coupling: float, frequencies: Array, start: Array) -> float:
        x, cosines, sines, order = start.copy(), np.empty(n), np.empty(n), np.empty(time_count)
        for step in range(time_count):
            for j in range(n):
                cosines[j], sines[j] = cos(x[j]), sin(x[j])
            real, imaginary = cosines.mean(), sines.mean()
            order[step] = sqrt(real * real + imaginary * imaginary)
            for j in range(n):
                x[j] += 0.01 * (frequencies[j] + coupling * (imaginary * cosines[j] - real * sines[j]))
        return order[1:].mean()

    return Loop(lambda point: integrate(*(column[point] for column in columns)), 2)


def shapiro_steps(sweep: Sweep) -> Loop:
    """Heun's steps. The result is the mean voltage at each current."""
    random, h = default_rng(1), 0.1

    @njit
    def simulate(random: Generator, amplitude: float) -> Array:
        x = v = 0.0
        voltages = np.empty(5)
        for level in range(5):
            before = x
            for step in range(40000):
                current = 1.3 * level + amplitude * sin(0.806 * h * step)
                first = (current - sin(x / 2) - v) / 1.2345
                second = (current - sin((x + h * v) / 2) - v - h * first) / 1.2345
                x, v = x + h * (v + h * first / 2), v + h * (first + second) / 2 + 0.1554 * sqrt(h) * random.standard_normal()
            voltages[level] = (x - before) / 4000
        return voltages

    return Loop(lambda point: simulate(random, *sweep.get_row(point)), sweep.point_count)


def libration_speed(sweep: Sweep) -> Loop:
    m = MASS_RATIO

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        across = y[1] ** 2 + y[2] ** 2
        a, b = (y[0] + m) ** 2 + across, (y[0] - 1 + m) ** 2 + across
        a, b = (1 - m) / (a * sqrt(a)), m / (b * sqrt(b))
        f[0], f[1], f[2] = y[3], y[4], y[5]
        f[3], f[4], f[5] = 2 * y[4] + y[0] - a * (y[0] + m) - b * (y[0] - 1 + m), y[1] - 2 * y[3] - (a + b) * y[1], -(a + b) * y[2]

    @njit
    def stop_on_escape(t: float, y: Array, out: Array, index: int) -> bool:
        out[0] = y[0]
        return abs(y[0] - LAGRANGE_POINT) > ESCAPE_DISTANCE

    integrate = compile_rk4(rates, stop_on_escape)

    @njit
    def bisect(x: float, z: float) -> float:
        low, high = -1.0, 1.0
        while high - low > 2e-12:
            speed = (low + high) / 2
            if integrate(np.array([x, 0, z, 0, speed, 0]), np.empty(0), pi / 180, 100000, np.zeros(1))[0] > LAGRANGE_POINT:
                high = speed
            else:
                low = speed
        return speed

    return Loop(lambda point: bisect(*sweep.get_row(point)), sweep.point_count)


def two_bubbles(sweep: Sweep) -> Loop:
    """The state has the radius, the flow and the pressure of each bubble."""
    times = sweep.job["t"]

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        distance, c = p[0], p[3]
        for j in (0, 3):
            v = y[j + 1] / y[j] ** 2
            f[j], f[j + 2] = v, -4.2 * y[j + 2] * v / y[j]
            f[j + 1] = (1 + v / c) * (y[j + 2] - 1) + y[j] * f[j + 2] / c + v * v * (1 - 3 * v / c) / 2
        a, b = (1 - f[0] / c) / y[0], (1 - f[3] / c) / y[3]
        determinant = a * b - distance**-2
        f[1], f[4] = (b * f[1] - f[4] / distance) / determinant, (a * f[4] - f[1] / distance) / determinant

    integrate = compile_dormand_prince(rates, store_states)

    def solve(point: int, factor: float) -> Array:
        _, size, pressure, c = p = sweep.get_row(point)
        v = (1 / pressure - 1) / c
        start = np.array([1, v, 1 / pressure, size, size**2 * v, 1 / pressure])
        return integrate(start, p, times[-1], times, 1e-11 * factor, 1e-13 * factor, np.full((len(times), 6), np.nan))[:, 0]

    return Loop(solve, sweep.point_count)


def optical_trap(sweep: Sweep) -> Loop:
    """Heun's steps of 0.01 ms."""
    random, paths = default_rng(1), 32

    @njit
    def simulate(random: Generator, later_rate: float, paths: int) -> Array:
        variance = np.zeros(100000)
        for _ in range(paths):
            x, u = 0.0, random.standard_normal()
            for step in range(100000):
                rate = 10.05 if step < 50000 else later_rate
                kick = 0.01 * 4.2 * u + sqrt(2 * 0.884 * 0.01) * random.standard_normal()
                x += kick - 0.00884 * (x + (kick - 0.00884 * x) / 2)
                kick = sqrt(0.02 * rate) * random.standard_normal()
                u += kick - 0.01 * rate * (u + (kick - 0.01 * rate * u) / 2)
                variance[step] += x * x / paths
        return np.array([variance[1400:50000].mean(), variance[51400:].mean()])

    return Loop(lambda point: simulate(random, *sweep.get_row(point), paths), sweep.point_count, paths / sweep.job["noise"]["paths"])


def duffing_diagram(sweep: Sweep) -> Loop:
    start, times = np.array([-0.5, -0.1]), 2 * pi * np.arange(1025, 1057)

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        f[0], f[1] = y[1], y[0] - y[0] ** 3 - p[0] * y[1] + 0.3 * cos(t)

    integrate = compile_dormand_prince(rates, store_states)
    return Loop(lambda point, factor: integrate(start, sweep.get_row(point), times[-1], times, 1e-9 * factor, 1e-9 * factor, np.empty((len(times), 1))), sweep.point_count)


def microwave_levels(sweep: Sweep) -> Loop:
    """The state has the real parts of the density matrix, and then the imaginary parts."""
    rho, times = sweep.job["start"]["rho"], sweep.job["t"]
    start = np.r_[rho.real, rho.imag]

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        a = -2000 * DIPOLE * cos(2e6 * pi * 3713.17 * t) if t < FIRST_PULSE_END else 0.0
        b = 0.0 if t < FIRST_PULSE_END else -25 * DIPOLE * cos(2e6 * pi * (323.8 + p[0]) * t)
        hamiltonian = (LEVELS[0], a, 0.0, a, LEVELS[1], b, 0.0, b, LEVELS[2])
        for j in range(3):
            for k in range(3):
                real = imaginary = 0.0
                for m in range(3):
                    real += hamiltonian[3 * j + m] * y[3 * m + k] - y[3 * j + m] * hamiltonian[3 * m + k]
                    imaginary += hamiltonian[3 * j + m] * y[9 + 3 * m + k] - y[9 + 3 * j + m] * hamiltonian[3 * m + k]
                f[3 * j + k], f[9 + 3 * j + k] = imaginary, -real

    integrate = compile_lsoda(rates, len(start), 1, 1e-6, 1e-12)
    return Loop(lambda point, factor: integrate(start, sweep.get_row(point), times, factor)[:, 1], 8)


def vortex_harvester(sweep: Sweep) -> Loop:
    """Classical Runge-Kutta steps. The noise is a parameter, which is constant within each step."""
    random, h, steps = default_rng(1), 2e-4, 200000

    @njit
    def observe(t: float, y: Array, out: Array, step: int) -> bool:
        """The array has the three parameters, three sums, and then the noise of each later step."""
        out[2] = out[6 + step]
        if t > 20:
            out[3], out[4], out[5] = out[3] + y[0] ** 2, out[4] + y[2] ** 2, out[5] + y[0] * y[2]
        return False

    integrate = compile_rk4(compile_rates(sweep.job["equations"], sweep.job["start"], ["w", "c", "xi"]), observe)

    def simulate(point: int) -> float:
        shared = random.normal(0, sqrt(1 / h), 6 + steps)
        shared[:2], shared[3:6] = sweep.get_row(point), 0
        return integrate(np.full(4, 0.1), shared, h, steps, shared)[4] / (steps / 2)

    return Loop(lambda point: np.mean([simulate(point) for _ in range(10)]), 4)


def power_grid(sweep: Sweep) -> Loop:
    starts, times = sweep.job["points"]["y0"], sweep.job["t"]
    integrate = compile_dormand_prince(njit(models.make_grid_rates()), store_states)

    def solve(point: int, factor: float) -> Array:
        return integrate(starts[point], NO_PARAMETERS, times[-1], times, 1e-3 * factor, 1e-6 * factor, np.empty((len(times), starts.shape[1]))).T

    return Loop(solve, sweep.point_count)


def atmosphere_ensemble(sweep: Sweep) -> Loop:
    """100 Euler-Maruyama steps for each output time. The unperturbed run takes Dormand-Prince steps."""
    random, h, paths = default_rng(1), 1e-4, 16
    times, names = sweep.job["t"], list(sweep.job["start"])
    start = np.array([sweep.job["start"][name] for name in names[:6]])
    integrate = compile_dormand_prince(compile_rates(models.UNPERTURBED_FLOW, names[:6], []), store_states)
    rates = compile_rates([models.FLOW_PERTURBATION, *models.PERTURBED_FLOW], names[6:], [])

    @njit
    def simulate(random: Generator, unperturbed: Array) -> Array:
        distances, f = np.zeros(len(times)), np.empty(6)
        for _ in range(paths):
            y = start.copy()
            for step in range(1, 100 * (len(times) - 1) + 1):
                rates(h * (step - 1), y, NO_PARAMETERS, f)
                for j in range(6):
                    y[j] += h * f[j] + sqrt(h) / 600 * random.standard_normal()
                    if step % 100 == 0:
                        distances[step // 100] += (y[j] - unperturbed[step // 100, j]) ** 2 / paths
        return distances

    def solve(point: int) -> Array:
        return simulate(random, integrate(start, NO_PARAMETERS, times[-1], times, 1e-8, 1e-8, np.empty((len(times), 6))))

    return Loop(solve, sweep.point_count, paths / sweep.job["noise"]["paths"])


def strong_field(sweep: Sweep) -> Loop:
    """DOP853, with steps of at most 1.1."""
    register_jitable(models.laser_field)
    rates, end = njit(models.electron_rates), sweep.job["t"][1]
    a, b, c, e3, e5 = map(np.array, (DOP853.A, DOP853.B, DOP853.C, DOP853.E3, DOP853.E5))

    @njit
    def integrate(t: float, speed: float, position: float) -> float:
        y, z, stages, h = np.array([position, 0, 0, speed]), np.empty(4), np.empty((12, 4)), 0.1
        while t < end and t + h > t:
            h = min(h, 1.1, end - t)
            for s in range(12):
                for j in range(4):
                    slope = 0.0
                    for m in range(s):
                        slope += a[s, m] * stages[m, j]
                    z[j] = y[j] + h * slope
                rates(t + c[s] * h, z, NO_PARAMETERS, stages[s])
            squares5, squares3 = 1e-60, 0.0  # of the error estimates of order 5 and 3
            for j in range(4):
                slope = error5 = error3 = 0.0
                for m in range(12):
                    slope, error5, error3 = slope + b[m] * stages[m, j], error5 + e5[m] * stages[m, j], error3 + e3[m] * stages[m, j]
                z[j] = y[j] + h * slope
                scale = 1e-6 + 1e-3 * max(abs(y[j]), abs(z[j]))
                squares5, squares3 = squares5 + (error5 / scale) ** 2, squares3 + (error3 / scale) ** 2
            error = h * squares5 / sqrt(4 * (squares5 + 0.01 * squares3))
            if error <= 1:
                t, y, z = t + h, z, y
            h *= min(10.0, max(0.2, 0.9 * error**-0.125))
        return (y[2] ** 2 + y[3] ** 2) / 2 - 1 / sqrt(y[0] ** 2 + y[1] ** 2)

    return Loop(lambda point: integrate(*sweep.get_row(point)), 1024)


def rydberg_pulse(sweep: Sweep) -> Loop:
    """The state has the real parts of the density matrix, and then the imaginary parts."""

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        a, b, loss = 0.4 if 5 <= t <= 5 + p[2] else 0.0, p[1] / 2, (0.0, 7.7e-3, 3e-5, 0.0)
        hamiltonian = (0.0, a, 0.0, 0.0, a, p[0], b, 0.0, 0.0, b, (p[1] ** 2 - 0.64) / (4 * p[0]), 0.0, 0.0, 0.0, 0.0, 0.0)
        for j in range(4):
            for k in range(4):
                real = imaginary = 0.0
                for m in range(3):
                    real += hamiltonian[4 * j + m] * y[4 * m + k] - y[4 * j + m] * hamiltonian[4 * m + k]
                    imaginary += hamiltonian[4 * j + m] * y[16 + 4 * m + k] - y[16 + 4 * j + m] * hamiltonian[4 * m + k]
                decay = (loss[j] + loss[k]) / 2
                f[4 * j + k], f[16 + 4 * j + k] = imaginary - decay * y[4 * j + k], -real - decay * y[16 + 4 * j + k]
        f[15] = loss[1] * y[5] + loss[2] * y[10]

    integrate, start = compile_dormand_prince(rates, store_states), np.eye(32)[0]

    def solve(point: int, factor: float) -> Array:
        p = sweep.get_row(point)
        end = p[2] + 15
        return integrate(start, p, end, np.array([end]), 1e-3 * factor, 1e-6 * factor, np.empty((1, 16)))[0, ::5]

    return Loop(solve, sweep.point_count)


def rubbing_rotor(sweep: Sweep) -> Loop:
    """Newmark's steps, with three iterations for the contact force. The script's 410 steps err by 20 %; these meet the tolerance."""
    mass, damping, gyroscopic, stiffness = models.make_rotor_matrices()
    find_force, response, steps = njit(models.find_rotor_force), np.linalg.inv(mass)[:, 2].copy(), 25_600
    h = sweep.job["t"] / steps

    @njit
    def integrate(speed: float, by_position: Array, by_velocity: Array, by_force: Array) -> Array:
        x, v, a, free = np.zeros(12), np.zeros(12), response * 4.4e-7 * speed * speed, np.empty(12)
        peak = mean = 0.0
        for step in range(1, steps + 1):
            for j in range(12):
                x[j], v[j] = x[j] + h * v[j] + h * h / 4 * a[j], v[j] + h / 2 * a[j]
            for j in range(12):
                total = 0.0
                for m in range(12):
                    total -= by_position[j, m] * x[m] + by_velocity[j, m] * v[m]
                free[j] = total
            for _ in range(3):
                fx, fy = find_force(step * h, x[2] + h * h / 4 * a[2], x[8] + h * h / 4 * a[8], speed)
                for j in range(12):
                    a[j] = free[j] + by_force[j, 2] * fx + by_force[j, 8] * fy
            for j in range(12):
                x[j], v[j] = x[j] + h * h / 4 * a[j], v[j] + h / 2 * a[j]
            if step > 0.8 * steps:
                peak, mean = max(peak, x[2] ** 2 + x[8] ** 2), mean + (x[2] ** 2 + x[8] ** 2) / (0.2 * steps)
        return np.sqrt(np.array([peak, mean]))

    def solve(point: int) -> Array:
        speed = sweep.get_row(point)[0]
        drag = damping + speed * gyroscopic
        inverse = np.linalg.inv(mass + h / 2 * drag + h * h / 4 * stiffness)
        return integrate(speed, inverse @ stiffness, inverse @ drag, inverse)

    return Loop(solve, sweep.point_count)


def skyhook_damper(sweep: Sweep) -> Loop:
    times = np.linspace(0, 2, 2000)

    @njit
    def observe(t: float, y: Array, out: Array, index: int) -> bool:
        """The outputs are those of the job, and then the previous speed."""
        road = 0.025 * (1 - cos(10 * pi * t)) if t < 0.2 else 0.0
        out[0], out[4] = out[0] + ((y[1] - out[4]) * 999.5) ** 2 / 1999, y[1]
        out[1], out[2] = max(out[1], abs(y[0] - y[2])), max(out[2], abs(y[2] - road))
        out[3] = t if abs(y[0] - y[2]) > 0.002 else out[3]
        return False

    integrate = compile_dormand_prince(compile_rates(sweep.job["equations"], sweep.job["start"], sweep.job["points"]), observe)

    def solve(point: int, factor: float) -> Array:
        return integrate(np.zeros(4), sweep.get_row(point), times[-1], times, 1e-3 * factor, 1e-6 * factor, np.zeros(5))[1:3]

    return Loop(solve, sweep.point_count)


def earthquake_cycles(sweep: Sweep) -> Loop:
    start = np.array(list(sweep.job["start"].values()))

    @njit
    def observe(t: float, y: Array, out: Array, index: int) -> bool:
        """The outputs are those of the job, and then the previous u."""
        out[0], out[1], out[2] = y[1], max(out[1], y[0]), out[2] + (y[0] > 6.9 >= out[3])
        out[3] = y[0]
        return False

    integrate = compile_dormand_prince(compile_rates(sweep.job["equations"], sweep.job["start"], sweep.job["points"]), observe)

    def solve(point: int, factor: float) -> float:
        return integrate(start, sweep.get_row(point), sweep.job["t"], EVERY_STEP, 1e-7 * factor, 1e-20 * factor, np.zeros(4))[0]

    return Loop(solve, sweep.point_count)
