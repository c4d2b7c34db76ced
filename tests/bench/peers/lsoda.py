"""LSODA, the method of SciPy's odeint, in a compiled loop that calls a Numba function without passing through Python.

The package CyRK includes the solver's source, which derives from SciPy's. The Jacobian is dense, from finite differences."""

import ctypes
import importlib.metadata
from collections.abc import Callable
from typing import Any

import numpy as np
from numba import carray, cfunc, njit, types
from peers.compiled import compile_library
from peers.model import Array, Rates

LOOP = """
#include <cstdint> // CyRK uses SIZE_MAX without it
#include <vector>
#include "c_lsoda.cpp"
#include "c_lu.cpp"

enum { SCALAR_TOLERANCES = 1, DENSE_DIFFERENCES = 2, STEP_LIMIT_INDEX = 5 };
enum { CONTINUE = 2, NO_CONVERGENCE = -5, RETRIES_MAX = 10 };

/* The first row of out holds the initial state. Returns a negative status after a failure. */
extern "C" int solve(c_lsoda_func_t rates, int n, double *p, int count, double *times, double rtol, double atol, double *out)
{
    std::vector<double> reals(c_lsoda_dense_rwork_size(n)), y(out, out + n);
    std::vector<int> integers(c_lsoda_iwork_size(n));
    c_lsoda_common_t common = {};
    int task = 1, status = 1, has_options = 1;
    double t = times[0];
    integers[STEP_LIMIT_INDEX] = 10000000;
    for (int k = 1, retries = 0; k < count && status > 0;) {
        c_lsoda(rates, n, y.data(), &t, &times[k], SCALAR_TOLERANCES, &rtol, &atol, &task, &status, &has_options, reals.data(),
                reals.size(), integers.data(), integers.size(), nullptr, DENSE_DIFFERENCES, &common, p);
        /* LSODA gives up after reducing a step ten times, which may not suffice when it first meets a very stiff variable. */
        if (status == NO_CONVERGENCE && retries++ < RETRIES_MAX)
            status = CONTINUE;
        else
            std::copy(y.begin(), y.end(), out + n * k++);
    }
    return status;
}
"""


def load_solver() -> Callable[..., int]:
    sources = importlib.metadata.distribution("CyRK").locate_file("CyRK/cy")
    solve = compile_library(LOOP, f"-I{sources}", "-std=c++20", "-lstdc++", language="c++")[0].solve
    address, integer, real = ctypes.c_void_p, ctypes.c_int, ctypes.c_double
    solve.argtypes, solve.restype = [address, integer, address, integer, address, real, real, address], integer
    return solve


def compile_lsoda(rates: Rates, state_count: int, parameter_count: int, rtol: float, atol: float) -> Callable[[Array, Array, Array, float], Array]:
    """The result takes the initial state, contiguous arrays of the parameters and the times, and a factor for both tolerances.
    It returns the state at each time."""
    solve, pointer = load_solver(), types.CPointer(types.double)

    @cfunc(types.void(types.voidptr, pointer, pointer, pointer, pointer))
    def callback(size: Any, t: Any, y: Any, f: Any, p: Any) -> None:
        rates(t[0], carray(y, state_count), carray(p, parameter_count), carray(f, state_count))

    @njit
    def integrate(address: int, start: Array, p: Array, times: Array, factor: float) -> Array:
        out = np.empty((len(times), state_count))
        for j in range(state_count):
            out[0, j] = start[j]
        if solve(address, state_count, p.ctypes.data, len(times), times.ctypes.data, factor * rtol, factor * atol, out.ctypes.data) < 0:
            raise ArithmeticError("LSODA failed")
        return out

    return lambda start, p, times, factor: integrate(callback.address, start, p, times, factor)
