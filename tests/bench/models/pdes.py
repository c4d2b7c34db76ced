"""Discretised PDEs whose diffusion is stiff, each with a SciPy solver that suits it.

A language model wrote them from textbook equations. They were used to tune hillsweep."""

from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
from peers.model import Array
from scipy import sparse


class Pde(NamedTuple):
    rates: Callable[[float, Array, float], Array]  # its last argument is swept
    start: Array
    span: float
    values: Array
    peer: dict[str, Any]  # the options of solve_ivp, or the band of odeint
    code: str = ""  # the rates of a line in C, for CVODE


def make_laplacian(n: int, is_periodic: bool) -> sparse.csr_matrix:
    """For a square of n x n cells of the size 1. Unless it is periodic, its edges are fixed at 0."""
    line = sparse.diags([1.0, -2.0, 1.0], [-1, 0, 1], (n, n)).tolil()
    line[0, -1] = line[-1, 0] = is_periodic
    return sparse.kronsum(line.tocsr(), line.tocsr(), "csr")


def hot_plate(n: int) -> Pde:
    """Frank-Kamenetskii's self-heating plate with cold edges, below ignition. The parameter is the strength of the source."""
    laplacian = make_laplacian(n, False) * (n + 1) ** 2
    return Pde(lambda t, y, p: laplacian @ y + p * np.exp(y), np.zeros(n * n), 0.5, np.array([6.0]),
               {"method": "BDF", "jac_sparsity": laplacian != 0})


def allen_cahn(n: int) -> Pde:
    """Phases coarsen on a periodic square. The parameter is the width of the interfaces. The stiffness is too mild for BDF to pay."""
    laplacian, x = make_laplacian(n, True) * n**2, 2 * np.pi * np.arange(n) / n
    start = 0.1 * np.sin(x) + 0.3 * np.outer(np.sin(x), np.sin(2 * x)) + 0.2 * np.outer(np.cos(3 * x + 1), np.cos(x))
    return Pde(lambda t, y, p: p * p * (laplacian @ y) + y - y**3, start.ravel(), 30, np.array([0.035]), {"method": "RK45"})


def brusselator(n: int) -> Pde:
    """Hairer and Wanner's Brusselator on a periodic square, with a source from t = 1.1 on. The parameter is the diffusivity."""
    laplacian, x, reaction = make_laplacian(n, True) * n**2, np.arange(n) / n, sparse.identity(n * n)
    source, bump = 5.0 * (np.add.outer((x - 0.3) ** 2, (x - 0.6) ** 2) <= 0.01).ravel(), (x * (1 - x)) ** 1.5

    def rates(t: float, y: Array, p: float) -> Array:
        u, v = y.reshape(2, -1)
        growth = u * u * v
        return np.concatenate([1 + growth - 4.4 * u + p * (laplacian @ u) + (t >= 1.1) * source, 3.4 * u - growth + p * (laplacian @ v)])

    return Pde(rates, np.r_[np.tile(22 * bump, n), np.repeat(27 * bump, n)], 11.5, np.array([0.1]),
               {"method": "BDF", "jac_sparsity": sparse.bmat([[laplacian, reaction], [reaction, laplacian]]) != 0})


def fisher_front(n: int) -> Pde:
    """A Fisher-KPP front invades a line. The parameter is the growth rate."""
    h = 100 / n

    def rates(t: float, y: Array, p: float) -> Array:
        return np.diff(np.concatenate([y[:1], y, y[-1:]]), 2) / h**2 + p * y * (1 - y)

    code = f"EACH f[i] = (y[MAX(i - 1, 0)] - 2 * y[i] + y[MIN(i + 1, N - 1)]) * {h**-2} + p[0] * y[i] * (1 - y[i]);"
    return Pde(rates, 1 / (1 + np.exp(2 * (h * np.arange(n) - 10))), 20, np.linspace(0.5, 1, 16), {"ml": 1, "mu": 1}, code)


def gray_scott(n: int) -> Pde:
    """Two interleaved fields on a line with closed ends. The parameter is the feed rate."""
    x, h = np.linspace(0, np.pi, n), 24 / (n - 1)

    def diffuse(w: Array) -> Array:
        return np.diff(np.concatenate([w[1:2], w, w[-2:-1]]), 2) / h**2

    def rates(t: float, y: Array, p: float) -> Array:
        u, v = y[::2], y[1::2]
        return np.column_stack([p * (1 - u) - u * v**2 + 0.05 * diffuse(u), u * v**2 - (p + 0.055) * v + 0.01 * diffuse(v)]).ravel()

    u = np.cos(x) - np.cos(2 * x) + np.cos(6 * x)
    start = np.column_stack([(u - u.min()) / np.ptp(u), 0.125 + 0.2 * np.cos(x) + 0.125 * np.cos(2 * x)]).ravel()
    code = f"""for (int i = 0; i < N; i += 2) {{
        const double *left = y + (i > 0 ? i - 2 : 2), *right = y + (i < N - 2 ? i + 2 : i - 2), u = y[i], v = y[i + 1];
        f[i] = p[0] * (1 - u) - u * v * v + {0.05 / h**2} * (left[0] - 2 * u + right[0]);
        f[i + 1] = u * v * v - (p[0] + 0.055) * v + {0.01 / h**2} * (left[1] - 2 * v + right[1]);
    }}"""
    return Pde(rates, start, 200, np.linspace(0.022, 0.026, 16), {"ml": 2, "mu": 2}, code)
