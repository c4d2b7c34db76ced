"""Jobs with random events, and their true statistics from the master equation."""

import numpy as np
from scipy import linalg, sparse
from scipy.sparse.linalg import expm_multiply, spsolve


def reaction(rate, **changes):
    return {"rate": rate, "set": {name: f"{name} + {change}" for name, change in changes.items()}}


def jumping(start, t, events, paths=4096, noise=None, **keys):
    """A job without outputs."""
    noise = (noise or {}) | {"paths": paths}
    return {"start": start, "t": t, "events": events, "noise": noise, **keys}


def propagate(matrix, p):
    """The time of the sparse method grows with the largest rate."""
    if len(p) < 300:
        # SciPy's own squaring loses digits for triangular matrices with nearly equal diagonals.
        power = 2 ** int(np.log2(1 + abs(matrix).sum(axis=0).max()) + 1)
        return np.linalg.matrix_power(linalg.expm(matrix.toarray() / power), power) @ p
    return expm_multiply(matrix, p)


class Chain:
    """A Markov chain on the states that `start` can reach.

    `moves(*state)` lists pairs of a rate and a new state. The rows of `x` are the variables.
    """

    def __init__(self, start, moves):
        states, number, entries = [start], {start: 0}, [(0, 0, 0)]
        for k, state in enumerate(states):
            for rate, new in moves(*state):
                if rate > 0:
                    if number.setdefault(new, len(states)) == len(states):
                        states.append(new)
                    entries += [(rate, number[new], k), (-rate, k, k)]
        rate, row, column = zip(*entries, strict=True)
        shape = len(states), len(states)
        self.matrix = sparse.csc_matrix((rate, (row, column)), shape=shape, dtype=float)
        self.x, self.start = np.array(states, float).T, np.eye(1, len(states))[0]

    def at(self, *times):
        """The distributions at these times, as rows."""
        p, rows = self.start, []
        for step in np.diff([0, *times]):
            rows.append(p := propagate(self.matrix * step, p))
        return np.array(rows)

    def integrate(self, t):
        """The expected time that the chain spends in each state up to t."""
        source = sparse.csc_matrix(self.start[:, None])
        joined = sparse.bmat([[self.matrix, source], [None, sparse.csc_matrix((1, 1))]])
        return propagate(joined.tocsc() * t, np.r_[0 * self.start, 1])[:-1]

    def absorption(self):
        """The mean and the variance of the time until the chain stops."""
        moving = self.matrix.diagonal() < 0
        generator = -self.matrix[moving][:, moving].T.tocsc()
        mean = spsolve(generator, np.ones(moving.sum()))
        return mean[0], 2 * spsolve(generator, mean)[0] - mean[0] ** 2
