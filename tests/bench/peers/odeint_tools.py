"""The sweep of ../odeint.py, as the user of each tool would write it."""

import functools
import math
from collections import namedtuple

import numpy as np
from peers.heyoka_tuning import tune
from scipy.integrate import odeint, solve_ivp
from scipy.interpolate import CubicSpline, UnivariateSpline, interp1d

TOLERANCES = [10 ** (-k / 2) for k in range(8, 25)]
H = 0.01  # between the samples of W
T = np.linspace(0, 10, 201)
TW = np.linspace(0, 20, 2001)
QS, AS = np.linspace(0, 4, 100), np.linspace(-2, 7, 100)
START = np.array([1.0, 0.0])

# solve(q, a, setting) returns z[point, time]. The settings are tried in order, at so many points of
# the sample; 0: the method solves the whole grid. tune(setting), if given, returns a faster solve.
Method = namedtuple("Method", "label solve settings points tune", defaults=[None])


class Sweep:
    def __init__(self, drive, force):
        self.is_linear, self.has_sine = drive == "linear", force == "sin"
        y = odeint(lambda y, t: [y[1], -(1 + 0.3 * np.cos(1.7 * t)) * y[0]], START, TW, rtol=1e-12, atol=1e-13)[:, 0]
        self.interpolant = interp1d(TW, y) if self.is_linear else UnivariateSpline(TW, y, s=0)
        self.pieces = CubicSpline(TW, y).c[::-1].T.copy()  # by ascending powers of t - knot
        if self.is_linear:
            self.pieces = np.column_stack([y[:-1], np.diff(y) / H, np.zeros((2000, 2))])
        self.q, self.a = (x.ravel() for x in np.meshgrid(QS, AS, indexing="ij"))
        self.sample = np.random.default_rng(1).permutation(self.q.size)[:200]
        self.truth = (16 * self._integrate(8) - self._integrate(4)) / 15

    def _integrate(self, steps_per_knot):
        """The sample by the classical Runge-Kutta method, for Richardson's extrapolation."""
        q, a, h = self.q[self.sample], self.a[self.sample], H / steps_per_knot
        w = self.interpolant(np.arange(2000 * steps_per_knot + 1) * h / 2)
        y, out = np.outer(START, np.ones(q.size)), [np.ones(q.size)]

        def slope(y, i):
            return np.array([y[1], -(a + q * w[i]) * (np.sin(y[0]) if self.has_sine else y[0])])

        for i in range(0, len(w) - 1, 2):
            k1 = slope(y, i)
            k2 = slope(y + h / 2 * k1, i + 1)
            k3 = slope(y + h / 2 * k2, i + 1)
            y = y + h / 6 * (k1 + 2 * k2 + 2 * k3 + slope(y + h * k3, i + 2))
            if (i + 2) % (10 * steps_per_knot) == 0:
                out.append(y[0])
        return np.array(out).T

    def find_error(self, z):
        truth = self.truth[: len(z)]
        return np.max(np.abs(z - truth).max(1) / np.abs(truth).max(1))

    def make_function(self):
        """The question's own function."""
        w = self.interpolant
        if self.has_sine:
            return lambda y, t, a, q: [y[1], -(a + q * w(t)) * np.sin(y[0])]
        return lambda y, t, a, q: [y[1], -(a + q * w(t)) * y[0]]

    def compile_parts(self):
        """W and f for numba, which cannot call SciPy's interpolants."""
        import numba

        c = self.pieces

        def linear(t):
            k = min(int(t * 100), 1999)
            return c[k, 0] + (t - k * H) * c[k, 1]

        def cubic(t):
            k = min(int(t * 100), 1999)
            s = t - k * H
            return c[k, 0] + s * (c[k, 1] + s * (c[k, 2] + s * c[k, 3]))

        inline = numba.njit(fastmath=True, inline="always")
        return inline(linear if self.is_linear else cubic), inline((lambda z: math.sin(z)) if self.has_sine else lambda z: z)


def loop(solve_one):
    return lambda q, a, setting: np.array([solve_one(x, y, setting) for x, y in zip(q, a, strict=True)])


def by_hillsweep(sweep):
    import hillsweep as hs

    fun = sweep.make_function()
    tolerances = TOLERANCES if sweep.has_sine else [1e-1, 1e-2, 1e-3, *TOLERANCES]

    def one_call(q, a, tol):
        q, a = (QS, AS) if q.size > 1 else (q, a)
        y, _ = hs.odeint(lambda y, t, q, a: fun(y, t, a, q), [1, 0], T, (hs.axis(q), hs.axis(a)), full_output=True,
                         rtol=tol, atol=tol, threads=1)
        return y[..., 0]

    def transposed(q, a, tol):
        q, a = (QS, AS) if q.size > 1 else (q, a)
        y, _ = hs.odeint(fun, [1, 0], T, (hs.axis(a), hs.axis(q)), full_output=True, rtol=tol, atol=tol, threads=1)
        return y[..., 0].swapaxes(0, 1)

    yield Method("loop, unchanged", loop(lambda q, a, _: hs.odeint(fun, [1, 0], T, args=(a, q))[:, 0]), [1.49e-8], 200)
    yield Method("one call", one_call, tolerances, 0)
    yield Method("one call, a before q", transposed, tolerances, 0)
    if not sweep.has_sine:
        yield Method("one call, default tolerance", one_call, [1.49e-8], 0)


def by_scipy(sweep):
    fun = sweep.make_function()

    def stacked(q, a, tol, **options):
        n = q.size
        return solve_ivp(lambda t, y: np.concatenate(fun(y.reshape(2, n), t, a, q)), (0, 10), np.repeat(START, n),
                         t_eval=T, rtol=tol, atol=tol, **options).y[:n]

    yield Method("odeint loop, default tolerance", loop(lambda q, a, _: odeint(fun, START, T, (a, q))[:, 0]), [1.49e-8], 20)
    if sweep.is_linear:
        yield Method("stacked, knot to knot", functools.partial(stacked, first_step=H, max_step=H), [1e-2], 0)
    else:
        yield Method("stacked, DOP853", functools.partial(stacked, method="DOP853"), TOLERANCES[6:], 0)


@functools.cache
def compile_cyrk_loop():
    import numba
    from CyRK import nbsolve2_ivp

    @numba.njit
    def solve(address, method, step, times, start, q, a, tol):
        out = np.empty((q.size, times.size))
        for i in range(q.size):
            result = nbsolve2_ivp(address, (0.0, 10.0), start, method=method, t_eval=times, args=np.array([a[i], q[i]]),
                                  rtol=tol, atol=tol, max_step=step, first_step=step if step < 1 else 0.0)
            out[i] = result.y[0]
            result.free()
        return out

    return solve


def by_cyrk(sweep):
    from CyRK import nb_diffeq_addr, pysolve_ivp

    w, f = sweep.compile_parts()

    def rhs(dy, t, y, p):
        dy[0] = y[1]
        dy[1] = -(p[0] + p[1] * w(t)) * f(y[0])

    solve = functools.partial(compile_cyrk_loop(), nb_diffeq_addr(rhs))
    if sweep.is_linear:
        for name in "RK45", "Tsit5":
            yield Method(f"compiled, {name}, knot to knot", functools.partial(solve, name, H, T, START), [1e-2], 200)
        return
    for name in "Tsit5", "DOP853", "Vern7", "Vern8":
        yield Method(f"compiled, {name}", functools.partial(solve, name, 10.0, T, START), TOLERANCES, 200)
    fun = sweep.make_function()

    def one_point(q, a, tol):
        return pysolve_ivp(lambda t, y: np.array(fun(y, t, a, q)), (0.0, 10.0), START, method="DOP853", t_eval=T, rtol=tol,
                           atol=tol).y[0].copy()

    yield Method("Python function, DOP853", loop(one_point), TOLERANCES[4:], 16)


def by_diffrax(sweep):
    import diffrax
    import jax
    import jax.numpy as jnp

    jax.config.update("jax_enable_x64", True)
    pieces = jnp.asarray(sweep.pieces)

    def rhs(t, y, p):
        k = jnp.minimum((t * 100).astype(int), 1999)
        s, c = t - k * H, pieces[k]
        w = c[0] + s * (c[1] if sweep.is_linear else c[1] + s * (c[2] + s * c[3]))
        return jnp.stack([y[1], -(p[0] + p[1] * w) * (jnp.sin(y[0]) if sweep.has_sine else y[0])])

    @jax.jit
    def stacked(q, a, step):
        start = jnp.stack([jnp.ones_like(q), jnp.zeros_like(q)])
        return diffrax.diffeqsolve(diffrax.ODETerm(rhs), diffrax.Tsit5(), 0.0, 10.0, step, start, (a, q), throw=False,
                                   saveat=diffrax.SaveAt(ts=T), max_steps=50000, adjoint=diffrax.ForwardMode()).ys[:, 0].T

    def solve(q, a, step, chunk=1000):
        parts = [(np.resize(q[i : i + chunk], chunk), np.resize(a[i : i + chunk], chunk)) for i in range(0, q.size, chunk)]
        return np.concatenate([np.asarray(stacked(x, y, step)) for x, y in parts])[: q.size]

    yield Method("stacked, Tsit5, fixed steps", solve, [0.1, 0.0625, 0.05, 0.04, 0.025, 0.02, 0.01], 0)


def by_heyoka(sweep):
    """heyoka has no tables: W is a state with a slope per piece, or solves its own equation."""
    import heyoka as hy

    if hasattr(hy.llvm_state, "set_diskcache_enabled"):
        hy.llvm_state.set_diskcache_enabled(False)
    sizes = (64, 96) if sweep.is_linear else (16, 32, 64)
    count = 192  # points that fill the batches of every size
    z, dz, y, dy = hy.make_vars("z", "dz", "y", "dy")
    ddy = hy.expression(0.0) if sweep.is_linear else -(1 + 0.3 * hy.cos(1.7 * hy.time)) * y
    system = [(z, dz), (dz, -(hy.par[0] + hy.par[1] * y) * (hy.sin(z) if sweep.has_sine else z)), (y, dy), (dy, ddy)]
    slopes = sweep.pieces[:1000, 1].reshape(200, 5).tolist()
    create = functools.cache(lambda n, tol: hy.taylor_adaptive_batch(system, np.zeros((4, n)), tol=tol, fast_math=True))

    def from_knot_to_knot(integrator):
        lanes = integrator.batch_size
        state, out, steps = integrator.state, np.ones((T.size, lanes)), [H] * lanes
        for j, five in enumerate(slopes):
            for slope in five:
                state[3] = slope
                integrator.step(steps)
            out[j + 1] = state[0]
        return out

    def run(integrator, q, a):
        lanes, out = integrator.batch_size, []
        start, grid = np.outer([1.0, 0, 1, 0], np.ones(lanes)), np.outer(T, np.ones(lanes))
        for i in range(0, q.size, lanes):
            integrator.set_time(0.0)
            integrator.state[:] = start
            integrator.pars[:] = np.resize(a[i : i + lanes], lanes), np.resize(q[i : i + lanes], lanes)
            out.append(from_knot_to_knot(integrator) if sweep.is_linear else integrator.propagate_grid(grid)[-1][:, 0])
        return np.concatenate(out, axis=1).T[: q.size]

    def tune_solve(tol):
        trial = sweep.sample[:count]
        fastest = tune(run, [create(size, tol) for size in sizes], sweep.q[trial], sweep.a[trial])
        return lambda q, a, _: fastest(q, a)

    yield Method("knot to knot" if sweep.is_linear else "W coupled, no table",
                 lambda q, a, tol: run(create(sizes[0], tol), q, a), TOLERANCES[2:13:2], count, tune_solve)


def by_numba(sweep):
    """No library: the classical Runge-Kutta method written out, for 200 points at a time."""
    import numba

    w, f = sweep.compile_parts()

    @numba.njit(fastmath=True)
    def solve(q, a, each):
        h, out = 0.05 / each, np.empty((2, 201, q.size))
        for first in range(0, q.size, 200):
            p, r = q[first : first + 200].copy(), a[first : first + 200].copy()
            z, v = np.ones(p.size), np.zeros(p.size)
            for j in range(201):
                for i in range(p.size):
                    out[0, j, first + i] = z[i]
                    out[1, j, first + i] = v[i]
                for k in range(j * each, (j + 1) * each if j < 200 else 0):
                    w0, w1, w2 = w(k * h), w((k + 0.5) * h), w((k + 1) * h)
                    for i in range(p.size):
                        x, u, m = z[i], v[i], r[i] + p[i] * w1
                        k1 = -(r[i] + p[i] * w0) * f(x)
                        k2 = -m * f(x + h / 2 * u)
                        k3 = -m * f(x + h / 2 * u + h * h / 4 * k1)
                        k4 = -(r[i] + p[i] * w2) * f(x + h * u + h * h / 2 * k2)
                        z[i] = x + h * u + h * h / 6 * (k1 + k2 + k3)
                        v[i] = u + h / 6 * (k1 + 2 * k2 + 2 * k3 + k4)
        return out[0].T

    yield Method("RK4 by hand; steps per time", solve, [1, 2, 3, 4, 5, 10, 15, 20], 0)
