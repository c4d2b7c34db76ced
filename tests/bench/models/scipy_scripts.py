"""Small scripts that call odeint or solve_ivp many times: fits, a Markov chain, control loops and scans.

A language model wrote them in the style of public scripts. They were used to tune hillsweep."""

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import numpy as np
from numpy.random import Generator
from numpy.typing import ArrayLike
from peers.model import Array
from scipy import integrate, interpolate, optimize, stats


class Solvers(NamedTuple):
    """The functions that a script would import from either SciPy or hillsweep."""

    odeint: Callable[..., Array]
    solve_ivp: Callable[..., Any]


class Script(NamedTuple):
    run: Callable[[Solvers, Generator], ArrayLike]
    tolerance: float  # of the relative difference in each result; it allows for SciPy's own errors


def drug_level_fits(solvers: Solvers, random: Generator) -> ArrayLike:
    """Fits 30 data sets with curve_fit. odeint gets a dictionary of parameters."""

    def rates(y: Array, t: float, p: dict[str, float]) -> ArrayLike:
        return [-p["uptake"] * y[0], p["uptake"] * y[0] - p["clearance"] * y[1] / (2 + y[1])]

    def level(t: Array, uptake: float, clearance: float) -> Array:
        return solvers.odeint(rates, [10, 0], t, args=({"uptake": uptake, "clearance": clearance},))[:, 1]

    hours = np.array([0, 0.5, 1, 2, 3, 4, 6, 8, 12])
    data = level(hours, 1.1, 1.4) + 0.1 * random.normal(size=(30, hours.size))
    return [optimize.curve_fit(level, hours, x, [0.7, 1], bounds=(0, 10))[0] for x in data]


def outbreak_fit(solvers: Solvers, random: Generator) -> ArrayLike:
    """Fits three data sets by the Nelder-Mead method. solve_ivp returns dense output."""

    def rates(t: float, y: Array, contact: float, recovery: float) -> ArrayLike:
        healthy, exposed, ill = y
        new = contact * healthy * ill / 1e5
        return -new, new - exposed / 4, exposed / 4 - recovery * ill

    def ill(p: Sequence[float]) -> Array:
        return solvers.solve_ivp(rates, (0, 60), (1e5, 200, 100), args=tuple(p), dense_output=True).sol(np.arange(61))[2]

    def misfit(p: Sequence[float], observed: Array) -> float:
        return np.mean(np.log(ill(p) / observed) ** 2)

    data = ill([0.4, 0.12]) * random.lognormal(0, 0.05, (3, 61))
    return [optimize.minimize(misfit, [0.3, 0.1], args=(x,), method="Nelder-Mead").x for x in data]


def stiff_radical_fit(solvers: Solvers, random: Generator) -> ArrayLike:
    """Fits a stiff reaction with least_squares. The script interpolates between the steps of solve_ivp."""

    def product(k: Sequence[float]) -> Array:
        def rates(t: float, y: Array) -> ArrayLike:
            source, radical, fuel, adduct, _ = y
            birth, attack, release = k[0] * source, k[1] * radical * fuel, 3e3 * adduct
            return [-birth, 2 * birth - attack + release - 2e7 * radical**2, -attack, attack - release, release]

        s = solvers.solve_ivp(rates, [0, 3e4], [0.01, 0, 2, 0, 0], method="LSODA", rtol=1e-9, atol=1e-14)
        return interpolate.interp1d(s.t, s.y[4], "cubic")(np.linspace(0, 3e4, 25))

    def residuals(logarithms: Array, observed: Array) -> Array:
        return product(np.exp(logarithms)) - observed

    data = product([1e-4, 400]) + 0.005 * random.normal(size=(2, 25))
    return [np.exp(optimize.least_squares(residuals, np.log([2e-4, 250]), args=(y,), diff_step=1e-5, max_nfev=6).x) for y in data]


def grazing_chain(solvers: Solvers, random: Generator) -> ArrayLike:
    """Runs a Metropolis chain whose likelihood uses scipy.stats. odeint gets an array of parameters."""

    def rates(y: Array, t: float, p: Array) -> ArrayLike:
        return [y[0] * (p[0] - p[1] * y[1]), y[1] * (p[2] * y[0] - p[3])]

    def density(p: Array) -> float:
        return stats.norm.logpdf(np.log(solvers.odeint(rates, [30, 4], years, args=(p,))), data, 0.2).sum()

    years, chain = np.arange(13.0), [np.array([0.55, 0.028, 0.024, 0.8])]
    data = np.log(solvers.odeint(rates, [30, 4], years, args=(chain[0],))) + 0.2 * random.normal(size=(13, 2))
    current = density(chain[0])
    for _ in range(500):
        proposal = chain[-1] * random.lognormal(0, 0.02, 4)
        new = density(proposal)
        is_taken = np.log(random.random()) < new - current
        chain.append(proposal if is_taken else chain[-1])
        current = new if is_taken else current
    return np.mean(chain, 0)


def cruise_control(solvers: Solvers, random: Generator) -> ArrayLike:
    """Simulates a PI controller. odeint advances one variable over each of 3,000 short intervals."""

    def acceleration(v: Array, t: float, force: float) -> Array:
        return (force - 0.4 * v * v) / 1200

    speeds, integral = [10.0], 0
    for k in range(3000):
        gap = (25 if k < 1500 else 18) - speeds[-1]
        integral += 0.02 * gap
        speeds.append(solvers.odeint(acceleration, speeds[-1], np.linspace(0.02 * k, 0.02 * (k + 1), 5), args=(400 * gap + 30 * integral,))[-1, 0])
    return speeds[::300]


def boat_environment(solvers: Solvers, random: Generator) -> ArrayLike:
    """Simulates an agent with float32 actions. solve_ivp advances an object's method over 600 short intervals."""

    class Boat:
        mass, drag = 3.0, 0.7

        def rates(self, t: float, y: Array, action: np.ndarray) -> Array:
            _, _, heading, speed, spin = y
            return np.array([speed * np.cos(heading), speed * np.sin(heading), spin,
                             (action[0] - self.drag * speed) / self.mass, action[1] - 0.5 - spin])

    boat, state = Boat(), np.array([50.0, 50, 1, 1, 0])
    for k in range(600):
        action = np.clip(random.normal(0.5, 0.3, 2), 0, 1).astype(np.float32)
        state = solvers.solve_ivp(boat.rates, [0.1 * k, 0.1 * (k + 1)], state, args=(action,)).y[:, -1]
    return state[:4]


def culture_scan(solvers: Solvers, random: Generator) -> ArrayLike:
    """Scans a grid of two attributes of an object, whose method odeint integrates."""

    class Culture:
        speed: float
        affinity: float

        def rates(self, y: Array, t: float) -> ArrayLike:
            growth = self.speed * y[1] / (self.affinity + y[1]) * y[0]
            return [growth - 0.1 * y[0], 0.1 * (5 - y[1]) - 2 * growth]

    culture, yields = Culture(), []
    for culture.speed in np.linspace(0.2, 0.6, 25):
        for culture.affinity in np.linspace(0.5, 3, 25):
            t = np.linspace(0, 24, 100)
            yields.append(integrate.trapezoid(solvers.odeint(culture.rates, [0.05, 5], t)[:, 0], t))
    return yields


def resonance_scan(solvers: Solvers, random: Generator) -> ArrayLike:
    """Scans 40 frequencies with long runs. solve_ivp gets a new lambda function for each."""
    t = np.linspace(0, 80, 800)

    def find_range(w: float) -> float:
        solution = solvers.solve_ivp(lambda t, y: [y[1], 0.3 * np.cos(w * t) - 0.3 * y[1] - y[0] - 0.1 * y[0] ** 3], (0, 80), [0, 0], t_eval=t)
        return np.ptp(solution.y[0, 500:])

    return [find_range(w) for w in np.linspace(0.5, 2, 40)]


SCRIPTS = {
    "drug level fits": Script(drug_level_fits, 1e-3),
    "outbreak fit": Script(outbreak_fit, 2e-2),
    "stiff radical fit": Script(stiff_radical_fit, 1e-3),
    "grazing chain": Script(grazing_chain, 2e-2),
    "cruise control": Script(cruise_control, 1e-5),
    "boat environment": Script(boat_environment, 1e-3),
    "culture scan": Script(culture_scan, 1e-4),
    "resonance scan": Script(resonance_scan, 3e-2),
}
