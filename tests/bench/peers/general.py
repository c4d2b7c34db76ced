"""Peers of general equations that are programmed in Python, as general.cpp is for those in C++:

general.py numbalsoda|diffrax DDZ Z DZ LAST TOLERANCE ... < points

Reads lines "q a", prints a line for each tolerance: processor time of a point in us, then z(LAST) of each.
What is compiled while it runs is compiled before the clock starts."""

import sys
import time

import numpy as np

RUNS = 3  # as for hillsweep; the shortest counts


def by_numbalsoda(points, ddz, z0, dz0, last):
    import math

    from numba import cfunc, njit
    from numbalsoda import dop853, lsoda_sig

    names = {"sin": math.sin, "cos": math.cos, "sign": np.sign}
    exec("def rate(t, z, dz, a, q): return " + ddz, names)
    exec("def start(a, q): return np.array([" + z0 + ", " + dz0 + ", 0.0])[:2]", {"np": np}, names)
    rate, start = njit(names["rate"], fastmath=True), njit(names["start"])

    @cfunc(lsoda_sig, fastmath=True)
    def equation(t, u, du, p):
        du[0] = u[1]
        du[1] = rate(t, u[0], u[1], p[1], p[0])

    address, times = equation.address, np.array([0.0, last])

    @njit
    def solve(points, tolerance):
        z = np.empty(len(points))
        for i in range(len(points)):
            u, _ = dop853(address, start(points[i, 1], points[i, 0]), times, data=points[i],
                          rtol=tolerance, atol=tolerance)
            z[i] = u[-1, 0]
        return z

    solve(points[:2], 1e-5)
    return solve


def by_diffrax(points, ddz, z0, dz0, last):
    import diffrax
    import jax
    import jax.numpy as jnp

    jax.config.update("jax_enable_x64", True)
    names = {"sin": jnp.sin, "cos": jnp.cos, "sign": jnp.sign}
    rate = eval("lambda t, z, dz, a, q: " + ddz, names)
    start = eval("lambda a, q: (" + z0 + ", " + dz0 + ")")

    def solve_one(point, tolerance):
        q, a = point
        u0 = jnp.stack([jnp.asarray(x, float) for x in start(a, q)])
        term = diffrax.ODETerm(lambda t, u, _: jnp.stack([u[1], rate(t, u[0], u[1], a, q)]))
        control = diffrax.PIDController(rtol=tolerance, atol=tolerance)
        solution = diffrax.diffeqsolve(term, diffrax.Dopri8(), 0.0, last, 0.01, u0,
                                       stepsize_controller=control, max_steps=100000)
        return solution.ys[-1, 0]

    solve = jax.jit(jax.vmap(solve_one, (0, None)))
    solve(points, 1e-5).block_until_ready()
    return lambda points, tolerance: np.asarray(solve(points, tolerance).block_until_ready())


def main():
    name, ddz, z0, dz0, last, *tolerances = sys.argv[1:]
    points = np.loadtxt(sys.stdin)
    peer = {"numbalsoda": by_numbalsoda, "diffrax": by_diffrax}[name]
    solve = peer(points, ddz, z0, dz0, float(last))
    for tolerance in tolerances:
        spent = float("inf")
        for _ in range(RUNS):
            begun = time.process_time()
            z = solve(points, float(tolerance))
            spent = min(spent, time.process_time() - begun)
        print(f"{1e6 * spent / len(points):.6g}", *map(float, z), flush=True)


main()
