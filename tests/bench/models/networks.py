"""Ten networks, lattices and structured populations of any size. peers/network.py describes their parts.

A language model wrote them from memory; they have not been checked against their sources."""
# ruff: noqa: C408, E741, N803, N806

import numpy as np
from peers.model import Array
from peers.network import Jacobian, Network, pack

# The start of every Kuramoto model in C. With the addition theorem, no coupling needs a further sine.
# In a common loop, GCC would call the scalar function sincos.
PHASORS = """LOCAL(c, N); LOCAL(s, N);
    FOR(ROUND_UP(N)) c[i] = cos(y[i]);
    FOR(ROUND_UP(N)) s[i] = sin(y[i]);
    double C = 0, S = 0;
    FOR(N) C += c[i], S += s[i];
    if (observe) f[N] = sqrt(C*C + S*S)/N;"""


def write_mean(term: str, indices: range) -> str:
    return f"({' + '.join(term.format(j) for j in indices)})/{len(indices)}"


def write_coherence(n: int) -> str:
    return f"hypot({write_mean('cos(y{})', range(n))}, {write_mean('sin(y{})', range(n))})"


def kuramoto_sparse(n: int) -> Network:
    random = np.random.default_rng(1)
    a, b = np.array(sorted({tuple(sorted(random.choice(n, 2, False))) for _ in range(3 * n)})).T
    omega = random.normal(0, 0.5, n)

    def f(theta: Array, t: float, K: float) -> Array:
        flow = K * np.sin(theta[b] - theta[a])
        rate = omega + 0 * theta
        np.add.at(rate, a, flow)
        np.add.at(rate, b, -flow)
        return rate

    code = PHASORS + """
        FOR(N) f[i] = omega[i];
        FOR(EDGES) {
            const double flow = p*(s[b[i]]*c[a[i]] - c[b[i]]*s[a[i]]);
            f[a[i]] += flow, f[b[i]] -= flow;
        }"""
    return Network(f, random.uniform(-2, 2, n), 20, (0.05, 0.5), write_coherence(n), code, dict(a=a, b=b, omega=omega, EDGES=len(a)))


def kuramoto_mean(n: int) -> Network:
    random = np.random.default_rng(2)
    omega = random.normal(0, 1, n)

    def f(theta: Array, t: float, K: float) -> Array:
        z = np.mean(np.exp(1j * theta))
        return omega + K * np.imag(z * np.exp(-1j * theta))

    code = PHASORS + "FOR(N) f[i] = omega[i] + p/N*(S*c[i] - C*s[i]);"
    return Network(f, random.uniform(-2, 2, n), 30, (0.5, 3), write_coherence(n), code, dict(omega=omega))


def kuramoto_dense(n: int) -> Network:
    random = np.random.default_rng(3)
    W, omega = random.exponential(1, (n, n)), random.normal(0, 1, n)

    def f(theta: Array, t: float, K: float) -> Array:
        return omega + K / n * (W * np.sin(theta[None, :] - theta[:, None])).sum(axis=1)

    code = PHASORS + """LOCAL(Wc, N); LOCAL(Ws, N);
        multiply(W, c, Wc, N);
        multiply(W, s, Ws, N);
        FOR(N) f[i] = omega[i] + p/N*(Ws[i]*c[i] - Wc[i]*s[i]);"""
    return Network(f, random.uniform(-2, 2, n), 10, (0.5, 3), write_coherence(n), code, dict(W=pack(W), omega=omega))


def wilson_cowan(n: int) -> Network:
    random = np.random.default_rng(4)
    C = random.lognormal(0, 1.5, (n, n))
    C = (C + C.T) * (1 - np.eye(n))
    C /= C.sum(1).mean()

    def sigmoid(u: Array) -> Array:
        return 1 / (1 + np.exp(-1.5 * (u - 3)))

    def f(y: Array, t: float, G: float) -> Array:
        E, I = y[:n], y[n:]
        dE = (-E + (1 - E) * sigmoid(16 * E - 12 * I + G * (C @ E) + 1)) / 2.5
        dI = (-I + (1 - I) * sigmoid(15 * E - 3 * I)) / 3.75
        return np.concatenate([dE, dI])

    code = """LOCAL(u, N); multiply(C, y, u, M); const double *E = y, *I = y + M;
        FOR(M) u[i] = 16*E[i] - 12*I[i] + p*u[i] + 1;
        FOR(M) u[M + i] = 15*E[i] - 3*I[i];
        FOR(N) u[i] = exp(-1.5*(u[i] - 3));
        FOR(N) f[i] = (-y[i] + (1 - y[i])/(1 + u[i]))*speed[i];
        if (observe) f[N] = SUM(M, E[i])/M;"""
    return Network(f, random.uniform(0, 0.1, 2 * n), 100, (0.1, 2), write_mean("y{}", range(n)), code,
                   dict(C=pack(C), speed=np.repeat([1 / 2.5, 1 / 3.75], n), M=n))


def seir_ages(n: int) -> Network:
    age = np.linspace(0, 80, n)
    gap = np.abs(age[:, None] - age[None, :])
    C = (0.2 + np.exp(-gap / 5) + 0.5 * np.exp(-(gap - 28) ** 2 / 50)) * np.exp(-age / 100)
    C /= C.sum(1).mean()
    people = np.exp(-(age / 70) ** 3)

    def f(y: Array, t: float, beta: float) -> Array:
        S, E, I, R = y.reshape(4, n)
        force = beta * (1 + 0.2 * np.cos(2 * np.pi * t / 365)) * (C @ (I / people))
        return np.concatenate([R / 180 - force * S, force * S - E / 3, E / 3 - I / 5, I / 5 - R / 180])

    code = """LOCAL(share, M); LOCAL(force, M); const double *S = y, *E = y + M, *I = y + 2*M, *R = y + 3*M;
        double beta = p*(1 + 0.2*cos(2*M_PI*t/365));
        FOR(M) share[i] = I[i]*inverse[i];
        multiply(C, share, force, M);
        FOR(M) f[i] = R[i]/180 - beta*force[i]*S[i];
        FOR(M) f[M + i] = beta*force[i]*S[i] - E[i]/3;
        FOR(M) f[2*M + i] = E[i]/3 - I[i]/5;
        FOR(M) f[3*M + i] = I[i]/5 - R[i]/180;
        if (observe) f[N] = SUM(M, I[i])/M;"""
    start = np.zeros(4 * n)
    start[:n], start[2 * n + n // 3] = people, 1e-3
    return Network(f, start, 730, (0.25, 0.8), write_mean("y{}", range(2 * n, 3 * n)), code,
                   dict(C=pack(C), inverse=1 / people, M=n), scale=1e-4)


def lotka_volterra(n: int) -> Network:
    random = np.random.default_rng(6)
    A, r = random.normal(0, n ** -0.5, (n, n)) - 4 / n, random.uniform(0.8, 1.2, n)

    def f(x: Array, t: float, sigma: float) -> Array:
        return x * (r - x + sigma * (A @ x))

    code = """LOCAL(u, N); multiply(A, y, u, N);
        FOR(N) f[i] = y[i]*(r[i] - y[i] + p*u[i]);
        if (observe) f[N] = SUM(N, y[i])/N;"""
    return Network(f, random.uniform(0.1, 1, n), 100, (0.2, 1.2), write_mean("y{}", range(n)), code, dict(A=pack(A), r=r), scale=0.01)


def lorenz96(n: int) -> Network:
    def f(x: Array, t: float, F: float) -> Array:
        return (np.roll(x, -1) - np.roll(x, 2)) * np.roll(x, 1) - x + F

    code = """for (int i = 2; i < N - 1; i++) f[i] = (y[i + 1] - y[i - 2])*y[i - 1] - y[i] + p;
        for (int k = N - 1; k < N + 2; k++) f[k % N] = (y[(k + 1) % N] - y[(k - 2) % N])*y[(k - 1) % N] - y[k % N] + p;
        if (observe) f[N] = SUM(N, y[i]*y[i])/N;"""
    return Network(f, np.random.default_rng(7).normal(2, 3, n), 3, (2, 8), write_mean("y{}^2", range(n)), code)


def fput(n: int) -> Network:
    """The Fermi-Pasta-Ulam-Tsingou chain with fixed ends."""

    def f(y: Array, t: float, beta: float) -> Array:
        q, v = y[:n], y[n:]
        stretch = np.diff(np.concatenate([[0], q, [0]]))
        return np.concatenate([v, np.diff(stretch + beta * stretch ** 3)])

    code = """LOCAL(g, M + 1);
        g[0] = y[0], g[M] = -y[M - 1];
        FOR(M - 1) g[i + 1] = y[i + 1] - y[i];
        FOR(M + 1) g[i] += p*g[i]*g[i]*g[i];
        FOR(M) f[i] = y[M + i], f[M + i] = g[i + 1] - g[i];
        if (observe) f[N] = SUM(M, y[M + i]*y[M + i])/M;"""
    start = np.concatenate([np.zeros(n), np.random.default_rng(8).normal(0, 0.3, n)])
    return Network(f, start, 50, (0.1, 1), write_mean("y{}^2", range(n, 2 * n)), code, dict(M=n))


def brusselator(n: int) -> Network:
    """Stiff. The states u and v alternate, so that the Jacobian is banded."""
    D = 0.02 * (n + 1) ** 2

    def f(y: Array, t: float, B: float) -> Array:
        u, v = y[::2], y[1::2]
        du = 1 + u ** 2 * v - (B + 1) * u + D * np.diff(np.concatenate([[1], u, [1]]), 2)
        dv = B * u - u ** 2 * v + D * np.diff(np.concatenate([[3], v, [3]]), 2)
        return np.stack([du, dv], axis=1).ravel()

    code = f"""LOCAL(x, N + 4); double s = 0;
        x[0] = x[N + 2] = 1, x[1] = x[N + 3] = 3;
        FOR(N) x[i + 2] = y[i];
        FOR(N) f[i] = {D!r}*(x[i] - 2*x[i + 2] + x[i + 4]);
        FOR(N/2) {{ double u = y[2*i], r = u*u*y[2*i + 1] - p*u; f[2*i] += 1 + r - u, f[2*i + 1] -= r, s += u; }}
        f[N] = s/(N/2);"""
    reaction = [(k + i, k + j) for k in range(0, 2 * n, 2) for i in (0, 1) for j in (0, 1)]
    diffusion = [entry for i in range(2 * n - 2) for entry in ((i, i + 2), (i + 2, i))]
    jacobian = Jacobian(reaction + diffusion, f"""FOR({n}) {{
            double u = y[2*i], r = 2*u*y[2*i + 1] - *p;
            *f++ = r - 1 - {2 * D!r}, *f++ = u*u, *f++ = -r, *f++ = -u*u - {2 * D!r};
        }}
        FOR({len(diffusion)}) f[i] = {D!r};""")
    start = np.stack([1 + np.sin(2 * np.pi * np.arange(1, n + 1) / (n + 1)), np.full(n, 3.0)], axis=1).ravel()
    return Network(f, start, 10, (2.5, 3.5), write_mean("y{}", range(0, 2 * n, 2)), code, jacobian=jacobian)


def lindblad(d: int) -> Network:
    """A driven and damped Kerr oscillator with d levels."""
    a = np.diag(np.sqrt(np.arange(1.0, d)), 1)
    number = a.T @ a
    H0 = number + 0.02 * number @ (number - np.eye(d))

    def f(y: Array, t: float, w: float) -> Array:
        rho = y.reshape(d, d)
        H = H0 + 0.3 * np.cos(w * t) * (a + a.T)
        return (-1j * (H @ rho - rho @ H) + 0.1 * (a @ rho @ a.T - 0.5 * (number @ rho + rho @ number))).ravel()

    code = """LOCAL(x, N + 2*D + 16); double *re = x + D + 8, *im = re + M, drive = 0.3*cos(p*t);
        FOR(N) re[i] = y[i];
        #define COMMUTATOR(r) (gap[i]*r[i] + drive*(up[i]*r[i - D] + down[i]*r[i + D] - left[i]*r[i - 1] - right[i]*r[i + 1]))
        #define DAMPING(r) (jump[i]*r[i + D + 1] - loss[i]*r[i])
        FOR(M) f[i] = COMMUTATOR(im) + DAMPING(re), f[M + i] = DAMPING(im) - COMMUTATOR(re);
        if (observe) f[N] = SUM(D, i*y[i*(D + 1)]);"""
    j, k = np.indices((d, d)).astype(float)
    down, right = np.sqrt((j + 1) % d), np.sqrt((k + 1) % d)
    data = dict(gap=np.diag(H0)[:, None] - np.diag(H0), up=j ** 0.5, left=k ** 0.5, down=down, right=right,
                jump=0.1 * down * right, loss=0.05 * (j + k), D=d, M=d * d)
    order = "re(" + " + ".join(f"{j}*y{j * (d + 1)}" for j in range(1, d)) + ")"
    return Network(f, np.eye(1, d * d, dtype=complex)[0], 30, (0.7, 1.4), order, code, data, scale=0.1)


SIZES = ("tiny", "small", "large", "huge")
# Each model's function, and its argument for each size. A tiny model has 24 states.
MODELS = {
    "sparse Kuramoto": (kuramoto_sparse, {"tiny": 24, "small": 200, "large": 1000}),
    "mean-field Kuramoto": (kuramoto_mean, {"tiny": 24, "small": 100, "large": 1000}),
    "dense Kuramoto": (kuramoto_dense, {"tiny": 24, "small": 50, "large": 100}),
    "Wilson-Cowan": (wilson_cowan, {"tiny": 12, "small": 80, "large": 200}),
    "SEIR": (seir_ages, {"tiny": 6, "small": 16, "large": 100}),
    "Lotka-Volterra": (lotka_volterra, {"tiny": 24, "small": 100, "large": 300, "huge": 1000}),
    "Lorenz-96": (lorenz96, {"tiny": 24, "small": 200, "large": 1000}),
    "FPUT": (fput, {"tiny": 12, "small": 100, "large": 500}),
    "stiff Brusselator": (brusselator, {"small": 100, "large": 500}),
    "Lindblad": (lindblad, {"small": 8, "large": 16}),
}
