"""A large model with one parameter p, in NumPy for hillsweep and as loops in C for the peers."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import NamedTuple

import numpy as np
from peers.model import Array

POINTS = 32
FINAL_STATES = 8
# -ffast-math itself would remove the tests for NaN, and make the whole process flush subnormal numbers to zero.
# Its macro makes glibc declare the vector versions of sin, cos and exp.
FAST_MATH = ("-fassociative-math", "-freciprocal-math", "-fno-signed-zeros", "-fno-trapping-math", "-D__FAST_MATH__")
HELPERS = """
/* Vectors have the width of a register. GCC would keep wider ones in memory, which is many times slower. */
#if defined __AVX512F__
#pragma GCC target("prefer-vector-width=512")
#define LANES 8
#elif defined __AVX__
#define LANES 4
#else
#define LANES 2
#endif
typedef double vector __attribute__((vector_size(8 * LANES)));

#define ALIGNED __attribute__((aligned(64)))
#define ROUND_UP(n) (((n) + LANES - 1) / LANES * LANES)
#define LOCAL(name, n) static double name[ROUND_UP(n)] ALIGNED
/* A short loop must not be unrolled before it is vectorised. */
#define FOR(n) _Pragma("GCC unroll 1") for (int i = 0; i < (n); i++)
#define SUM(n, term) ({ double sum = 0; FOR(n) sum += term; sum; })

static inline __attribute__((always_inline)) void multiply_panel(const double *a, const double *x, double *y, int rows, int n)
{
    const vector *column = (const vector *)a;
    vector even[PANEL / LANES] = {0}, odd[PANEL / LANES] = {0}; /* two sums hide the latency of an addition */
    const int stride = (rows + 7) / 8 * 8 / LANES, count = ROUND_UP(rows) / LANES;
    for (int j = 0; j < n; j += 2, column += 2 * stride)
        for (int i = 0; i < count; i++)
            even[i] += column[i] * x[j], odd[i] += column[stride + i] * x[j + 1];
    for (int i = 0; i < count; i++)
        ((vector *)y)[i] = even[i] + odd[i];
}

/* Sets the LOCAL array y to the product of a packed matrix of order n with x. */
static inline __attribute__((always_inline)) void multiply(const double *a, const double *x, double *y, int n)
{
    int row = 0;
    for (; row + PANEL <= n; row += PANEL)
        multiply_panel(a + row * n, x, y + row, PANEL, n);
    multiply_panel(a + row * n, x, y + row, n % PANEL, n);
}
"""
PANEL_ROWS = 24


def pack(matrix: Array) -> Array:
    """Stores a matrix of even order for `multiply`: in panels of rows, each of them by columns."""
    assert len(matrix) % 2 == 0
    padded = np.pad(matrix, ((0, -len(matrix) % 8), (0, 0)))
    return np.concatenate([padded[row:row + PANEL_ROWS].T.ravel() for row in range(0, len(padded), PANEL_ROWS)])


def write_constant(name: str, value: Array | int) -> str:
    if isinstance(value, int):
        return f"enum {{ {name} = {value} }};\n"
    kind = "int" if value.dtype.kind == "i" else "double"
    return f"static const {kind} {name}[] ALIGNED = {{{', '.join(map(repr, value.ravel().tolist()))}}};\n"


class Jacobian(NamedTuple):
    pattern: list[tuple[int, int]]  # the row and the column of each entry
    code: str  # sets f to these entries, from y and *p


@dataclass
class Network:
    """The outputs are the mean of the order parameter over the second half of the span, and some final states."""

    function: Callable[..., Array]  # f(y, t, p)
    start: Array
    span: float
    interval: tuple[float, float]  # of p
    order: str  # the order parameter, in the names y0, y1, ...
    code: str  # sets the rates f[0..N), real parts first, and f[N] to the order parameter if `observe` is true
    constants: dict[str, Array | int] = field(default_factory=dict)  # for that code
    scale: float = 1.0  # the absolute tolerance divided by the relative one
    jacobian: Jacobian | None = None  # of a stiff model

    def __post_init__(self) -> None:
        self.points = np.linspace(*self.interval, POINTS)
        self.real_start = np.concatenate([self.start.real, self.start.imag]) if np.iscomplexobj(self.start) else self.start
        self.size = len(self.real_start)
        self.final_states = np.linspace(0, len(self.start) - 1, FINAL_STATES).astype(int)

    def write_rates(self) -> str:
        constants = "".join(write_constant(*item) for item in (self.constants | {"N": self.size}).items())
        return (f"{write_constant('PANEL', PANEL_ROWS)}{HELPERS}static __attribute__((noinline, noclone))\n"
                "void evaluate(double t, const double *restrict y, double p, int observe, double *restrict f)\n"
                f"{{\n{constants}{self.code}\n}}\n")
