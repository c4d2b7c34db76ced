"""True growth rates of linear delay equations, by methods that the solver does not use."""

import numpy as np
from numpy.polynomial import legendre
from scipy import special


def lambert(a, b, lag):
    """For x' = a x + b x(t - lag), whose coefficients may be complex."""
    if lag == 0 or b == 0:
        return np.real(a + b)
    roots = a + special.lambertw(b * lag * np.exp(-a * lag), np.arange(-60, 61), 1e-15) / lag
    return roots.real.max()


def polish(z, terms):
    """Applies Newton's method to the characteristic determinant of x' = sum of B x(t - lag)."""
    one = np.eye(len(terms[0][0]))
    for _ in range(12):
        matrix = z * one - sum(b * np.exp(-z * lag) for b, lag in terms)
        slope = one + sum(lag * b * np.exp(-z * lag) for b, lag in terms)
        try:
            z = z - 1 / np.trace(np.linalg.solve(matrix, slope))
        except np.linalg.LinAlgError:
            break
    return z


def rightmost_root(terms, nodes=48):
    """Polishes the eigenvalues of the infinitesimal generator, on one Chebyshev grid."""
    n, longest = len(terms[0][0]), max(lag for _, lag in terms)
    angle = np.pi * np.arange(nodes + 1) / nodes
    values = np.cos(np.outer(angle, np.arange(nodes + 1)))
    series = np.linalg.inv(values)
    derivative = values[:, :-1] @ np.polynomial.chebyshev.chebder(series) * 2 / longest
    generator = np.kron(derivative, np.eye(n))
    generator[:n] = sum(
        np.kron(np.polynomial.chebyshev.chebval(1 - 2 * lag / longest, series), b)
        for b, lag in terms
    )
    z = np.linalg.eigvals(generator)
    z = z[(z.imag >= 0) & (abs(z) * longest < 1.5 * nodes)]
    return max(polish(complex(guess), terms).real for guess in z[np.argsort(-z.real)[:4]])


def gauss_method(stages):
    x, weight = legendre.leggauss(stages)
    basis = np.linalg.inv(legendre.legvander(x, stages - 1))
    return (x + 1) / 2, legendre.legval(x, legendre.legint(basis, lbnd=-1)).T / 2, weight / 2


def on_lattice(matrix, delayed, period, steps, stages=7):
    """For x' = matrix(t) x + the sum of column(t) x[0](t - k h) over the pairs (column, k).

    All jumps lie at multiples of h = period/steps, so Gauss's method needs no interpolation.
    """
    node, a, weight = gauss_method(stages)
    n, h, reach = len(matrix(0.0)), period / steps, max(k for _, k in delayed)
    start = np.eye(n + reach * stages)
    x, past = start[:n], list(start[n:].reshape(reach, stages, -1))
    for step in range(steps):
        times = (step + node) * h
        matrices = np.array([matrix(t) for t in times])
        force = sum(
            np.array([c(t) for t in times])[:, :, None] * past[-k][:, None] for c, k in delayed
        )
        system = np.eye(n * stages) - h * np.einsum("ij,jkl->ikjl", a, matrices).reshape(
            n * stages, -1
        )
        right = x + h * np.einsum("ij,jkm->ikm", a, force)
        y = np.linalg.solve(system, right.reshape(n * stages, -1)).reshape(stages, n, -1)
        x = x + h * np.einsum("j,jkm->km", weight, matrices @ y + force)
        past.append(y[:, 0])
    return np.log(abs(np.linalg.eigvals(np.vstack([x, *past[-reach:]]))).max()) / period
