"""A plain compiled loop for each sweep of models/life_science_sweeps.py. A language model wrote them after public research scripts."""

import re
from itertools import pairwise

import numpy as np
from models import pyloric_neurons
from models.life_science_sweeps import INFECTION, INFECTION_START, gene_rates, pigment_rates
from models.sweep import Sweep
from numba import njit
from peers.loop import Loop, compile_rates
from peers.lsoda import compile_lsoda
from peers.model import Array
from peers.numba_steppers import compile_dormand_prince, store_states


def community_selection(sweep: Sweep) -> Loop:
    """Each step solves the logistic equation of every species, with the others held constant."""
    interactions, capacities, start = (sweep.job["let"][name] for name in ("A", "K", "x0"))

    @njit
    def integrate() -> Array:
        x = start.copy()
        for _ in range(1000):
            room = capacities - interactions @ x
            x = room * x / (x + (room - x) * np.exp(-0.5 * room / capacities))
        return x

    return Loop(lambda point: integrate(), sweep.point_count)


def reaction_diffusion(sweep: Sweep) -> Loop:
    start, times = np.tile(sweep.job["let"]["x0"], 2), sweep.job["t"]

    @njit
    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        for species in range(2):
            first = 10 * species
            for j in range(10):
                left, right = y[first + j - 1] if j else 0, y[first + (j + 1 if j < 9 else 8)]
                f[first + j] = 100 * p[species] * (left - 2 * y[first + j] + right) + (1 - 2 * species) * y[j] * y[10 + j]

    integrate = compile_dormand_prince(rates, store_states)

    def solve(point: int, factor: float) -> Array:
        return integrate(start, sweep.get_row(point), times[-1], times, 1e-3 * factor, 1e-6 * factor, np.empty((len(times), 20)))[:, :10].T

    return Loop(solve, sweep.point_count)


def photoswitch(sweep: Sweep) -> Loop:
    start, parameters = sweep.job["start"]["y"], sweep.job["points"]["p"]
    times = np.array([0, 0.0035, 3.5])  # the early output limits the first step, which could otherwise pass over the pulses
    integrate = compile_lsoda(njit(pigment_rates), len(start), parameters.shape[1], 1.5e-8, 1.5e-8)

    def solve(point: int, factor: float) -> float:
        y = start.copy()
        for _ in range(50):
            y[0], y[5], y[4], y[9] = y[0] + y[9], y[5] + y[4], 0, 0
            y = integrate(y, parameters[point], times, factor)[-1]
        return y[:5].sum()

    return Loop(solve, 32)


def repressilator(sweep: Sweep) -> Loop:
    start, parameters, times = sweep.job["start"]["y"], sweep.job["points"]["p"], sweep.job["t"]
    integrate = compile_lsoda(njit(gene_rates), len(start), parameters.shape[1], 1.5e-8, 1.5e-8)
    return Loop(lambda point, factor: integrate(start, parameters[point], times, factor)[:, 1], sweep.point_count)


def rabbit_myocytes(sweep: Sweep) -> Loop:
    """LSODA restarts at both ends of the stimulus. The peak is the largest of the values at each millisecond."""
    start, parameters = sweep.job["start"], [*sweep.job["points"], "stimulus"]
    integrate = compile_lsoda(compile_rates(sweep.job["equations"], start, parameters), len(start), len(parameters), 1e-5, 1e-6)
    calcium = list(start).index("Ca")

    def solve(point: int, factor: float) -> float:
        y = np.array([list(start.values())])
        for begin, end, stimulus in ((0, 20, 0), (20, 25, 9.5), (25, 2000, 0)):
            y = integrate(y[-1], np.append(sweep.get_row(point), stimulus), np.arange(begin, end + 1.0), factor)
        return y[:, calcium].max()

    return Loop(solve, sweep.point_count)


def whole_body_doses(sweep: Sweep) -> Loop:
    """LSODA restarts at each dose."""
    states, parameters = list(sweep.job["start"]), sweep.job["points"]
    integrate = compile_lsoda(compile_rates(sweep.job["equations"], states, parameters), len(states), len(parameters), 1e-6, 1e-8)
    depot, vein = states.index("depot"), states.index("vein")
    days = [np.linspace(0, 24, time_count) for time_count in (2, 2, 2, 2401)]

    def solve(point: int, factor: float) -> Array:
        y, p = np.zeros((1, len(states))), sweep.get_row(point)
        for times in days:
            y[-1, depot] += 600
            y = integrate(y[-1], p, times, factor)
        return y[:, vein]

    return Loop(solve, sweep.point_count)


def rewrite_delays(equations: list[str], states: list[str]) -> list[str]:
    """A delayed term becomes a call of past(parameters, index of the state, time)."""
    return [re.sub(r"(\w+)\(t -", lambda match: f"past(p_, {states.index(match[1])}, t -", line) for line in equations]


def antiviral_trial(sweep: Sweep) -> Loop:
    """The method of steps: LSODA restarts after the shortest delay of 12 hours, and at both ends of each infusion.

    The first three states are delayed. Their hourly history follows the parameters in one array, and is interpolated linearly."""
    hours, start, parameters = sweep.job["t"], INFECTION_START | {"D": 0}, [*sweep.job["points"], "infusion"]
    states, count, offset = list(start), len(hours), len(parameters)

    @njit
    def past(p: Array, state: int, t: float) -> float:
        k = offset + count * state + min(int(t), count - 2)
        return p[k] + (t - int(t)) * (p[k + 1] - p[k]) if t > 0 else 0.0

    rates = compile_rates([*rewrite_delays(INFECTION, states), "D' = 8e5*(2.71e-14*C - D) - 23.6*D"], states, parameters, past=past)
    integrate = compile_lsoda(rates, len(states), offset + 3 * count, 1e-3, 1e-6)

    def solve(point: int, factor: float) -> Array:
        p, y = np.append(sweep.get_row(point), np.zeros(1 + 3 * count)), np.tile(list(start.values()), (count, 1))
        begin, history = int(sweep.job["points"]["begin"][point]), p[offset:].reshape(3, count)
        doses = range(begin, begin + 240, 24)
        restarts = sorted({0, count - 1, *range(begin % 12, count, 12), *(dose + 2 for dose in doses)})
        for a, b in pairwise(restarts):
            p[offset - 1] = 1e8 if a == begin else 5e7 if a in doses else 0
            y[a : b + 1] = integrate(y[a], p, hours[a : b + 1], factor)
            history[:, a : b + 1] = y[a : b + 1, :3].T
            history[:, b : b + 12] = y[b, :3, None]  # LSODA steps beyond its last output time
        return 100 - (y[:, states.index("H")] + y[:, states.index("R")]) / 4e6

    return Loop(solve, sweep.point_count)


def monarch_parasites(sweep: Sweep) -> Loop:
    """The method of steps: LSODA restarts every three days. The history follows the parameters in one array. It has all states
    at four times a day from t = -7 on, and is interpolated by cubics within each day."""
    start, parameters = sweep.job["start"], sweep.job["points"]
    states, offset, times = list(start), len(parameters), np.arange(601) / 4
    history = np.tile(list(start.values()), 157 * 4 + 1)

    @njit
    def past(p: Array, state: int, t: float) -> float:
        day = min(int(t + 7), 156)
        first = 4 * day + min(max(int(4 * (t + 7 - day)) - 1, 0), 1)
        s, k = 4 * (t + 7) - first, offset + 9 * first + state
        return ((s - 2) * (s - 3) * (3 * s * p[k + 9] - (s - 1) * p[k]) + s * (s - 1) * ((s - 2) * p[k + 27] - 3 * (s - 3) * p[k + 18])) / 6

    rates = compile_rates(rewrite_delays(sweep.job["equations"], states), states, parameters, past=past)
    integrate = compile_lsoda(rates, len(states), offset + history.size, 1e-6, 1e-6)

    def solve(point: int, factor: float) -> float:
        p = np.append(sweep.get_row(point), history)
        y = p[offset:].reshape(-1, len(states))[28:]
        for a in range(0, 600, 12):
            y[a + 13 : a + 17] = y[a]  # LSODA steps beyond its last output time
            y[a : a + 13] = integrate(y[a].copy(), p, times[a : a + 13], factor)
        return y[-1, 5] / y[-1, 4:7].sum()

    return Loop(solve, 128)


def bispecific_antibody(sweep: Sweep) -> Loop:
    """LSODA restarts at each dose. The last state is the exposure."""
    start, parameters = sweep.job["start"] | {"area": 0}, sweep.job["points"]
    integrate = compile_lsoda(compile_rates([*sweep.job["equations"], "area' = EMU"], start, parameters), len(start), len(parameters), 1e-6, 1e-6)
    intervals = [np.linspace(0, days, 57) for days in [7] * 11 + [21]]

    def solve(point: int, factor: float) -> float:
        p, peak = sweep.get_row(point), 0
        y = integrate(np.array(list(start.values())), p, np.array([0, 50.0]), factor)
        for times in intervals:
            y[-1, 0] += 121.6
            y = integrate(y[-1], p, times, factor)
            peak = max(peak, y[:, 1].max())
        return y[-1, -1]

    return Loop(solve, 128)


def pyloric_circuit(sweep: Sweep) -> Loop:
    """Exponential Euler steps. In the compiled equations, t is the step, and each rate is the next value."""
    start, steps = sweep.job["start"], 20000
    updates = [line for name, (goal, time) in pyloric_neurons.RELAXATIONS.items()
               for line in (f"goal = {goal}", f"{name}' = goal + ({name} - goal)*exp(-t/({time}))")]
    advance = compile_rates(pyloric_neurons.DEFINITIONS + updates, start, sweep.job["points"])

    @njit
    def integrate(y: Array, p: Array) -> Array:
        z, out = y.copy(), np.zeros(6)
        for _ in range(steps):
            advance(1000 / steps, y, p, z)
            for cell in range(3):
                voltage = 13 * cell + 11  # the calcium follows it
                out[cell], out[3 + cell] = out[cell] + z[voltage + 1] / steps, out[3 + cell] + (z[voltage] > -10 >= y[voltage])
            y, z = z, y
        return out[:3]

    return Loop(lambda point: integrate(np.array(list(start.values())), sweep.get_row(point)), sweep.point_count)
