"""Sweeps of two networks, as users of SciPy, Numba and diffrax would write them.

Each function imports its library, and returns a solver that compiles itself in its first call."""

from collections.abc import Callable
from typing import Any

import numpy as np
from peers.model import Array
from peers.network import Network
from scipy.integrate import RK45, solve_ivp

# Takes the parameter values, the span and the tolerance. Returns the final states for each value.
Sweep = Callable[[Array, float, float], Array]


def has_edges(model: Network) -> bool:
    """The other model's NumPy function suits all three libraries as it is."""
    return "EDGES" in model.constants


def make_scipy_loop(model: Network) -> Sweep:
    def sweep(points: Array, span: float, tolerance: float) -> Array:
        options = {"method": "DOP853", "rtol": tolerance, "atol": tolerance * model.scale}
        return np.array([solve_ivp(lambda t, y, p: model.function(y, t, p), (0, span), model.start, args=(p,), **options).y[:, -1]
                         for p in points])

    return sweep


def write_numba_rates(model: Network) -> Callable[..., Array]:
    if not has_edges(model):
        return model.function
    a, b, omega = (np.asarray(model.constants[name]) for name in ("a", "b", "omega"))

    def rates(theta: Array, t: float, p: float) -> Array:
        rate, sine, cosine = omega.copy(), np.sin(theta), np.cos(theta)
        for i in range(len(a)):
            flow = p * (sine[b[i]] * cosine[a[i]] - cosine[b[i]] * sine[a[i]])
            rate[a[i]] += flow
            rate[b[i]] -= flow
        return rate

    return rates


def make_numba_loop(model: Network) -> Sweep:
    """Dormand and Prince's pair of order 5, with SciPy's coefficients and step size control."""
    import numba

    rates = numba.njit(write_numba_rates(model), fastmath=True)
    weights = np.vstack([np.pad(RK45.A, ((0, 0), (0, 1))), RK45.B])
    nodes, differences, start, scale = np.append(RK45.C, 1), RK45.E, model.start, model.scale

    @numba.njit(fastmath=True)
    def integrate(p: float, span: float, tolerance: float) -> Array:
        y, t, h = start.copy(), 0.0, span / 1000
        k = np.empty((len(nodes), len(y)))
        k[0] = rates(y, t, p)
        while t < span:
            h = min(h, span - t)
            for s in range(1, len(nodes)):
                trial = y + h * (weights[s, :s] @ k[:s])
                k[s] = rates(trial, t + nodes[s] * h, p)
            error = np.sqrt(np.mean((h * (differences @ k) / (tolerance * (scale + np.abs(trial)))) ** 2))
            if error <= 1:
                y, t, k[0] = trial, t + h, k[-1]
            h *= min(10, max(0.2, 0.9 * (error + 1e-30) ** -0.2))
        return y

    return lambda points, span, tolerance: np.array([integrate(p, float(span), tolerance) for p in points])


def make_diffrax_map(model: Network) -> Sweep:
    import diffrax
    import jax
    import jax.numpy as jnp

    jax.config.update("jax_enable_x64", True)

    def rates(t: Any, y: Any, p: Any) -> Any:
        if not has_edges(model):
            return model.function(y, t, p)
        a, b, omega = (model.constants[name] for name in ("a", "b", "omega"))
        flow = p * jnp.sin(y[b] - y[a])
        return jnp.asarray(omega).at[a].add(flow).at[b].add(-flow)

    def integrate(p: Any, span: Any, tolerance: Any) -> Any:
        controller = diffrax.PIDController(rtol=tolerance, atol=tolerance * model.scale)
        return diffrax.diffeqsolve(diffrax.ODETerm(rates), diffrax.Tsit5(), 0.0, span, None, jnp.asarray(model.start), p,
                                   stepsize_controller=controller, max_steps=100_000, adjoint=diffrax.ForwardMode()).ys[0]

    compiled = jax.jit(jax.vmap(integrate, (0, None, None)))
    return lambda points, span, tolerance: np.asarray(compiled(points, float(span), float(tolerance)))
