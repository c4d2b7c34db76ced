"""A network with kinks and one with events. They are model-written, as those of networks.py are."""

import numpy as np
from peers.model import Array
from peers.network import Network, pack

TARGETS = 10  # of a neuron


def rectified(n: int) -> Network:
    """A rate network in which most units switch on and off."""
    random = np.random.default_rng(11)
    weights = random.normal(0, n**-0.5, (n, n))
    drive = random.normal(0, 0.5, n)

    def f(x: Array, t: float, gain: float) -> Array:
        return gain * (weights @ np.maximum(x, 0)) - x + drive * np.cos(t)

    code = """LOCAL(r, N); LOCAL(u, N); const double wave = cos(t);
        FOR(N) r[i] = MAX(y[i], 0);
        multiply(W, r, u, N);
        FOR(N) f[i] = p*u[i] - y[i] + drive[i]*wave;
        if (observe) f[N] = y[0]*y[0];"""
    constants: dict[str, Array | int] = {"W": pack(weights), "drive": drive}
    return Network(f, random.normal(0, 1, n), 10, (0.5, 1.2), "y0^2", code, constants)


class Spiking(Network):
    """Leaky integrate-and-fire neurons. The voltages are followed by the synaptic currents."""

    def __init__(self, n: int) -> None:
        random = np.random.default_rng(12)
        current = random.uniform(1.4, 1.8, n)
        self.target = np.array([random.choice(n, TARGETS, replace=False) for _ in range(n)])
        self.weight = random.normal(0, 0.1, (n, TARGETS))

        def f(y: Array, t: float, gain: float) -> Array:
            return np.concatenate([current - y[:n] + y[n:], -2 * y[n:]])

        code = """FOR(M) f[i] = current[i] - y[i] + y[M + i], f[M + i] = -2*y[M + i];
            if (observe) f[N] = y[0];"""
        start = np.concatenate([random.uniform(0, 0.9, n), random.normal(0, 0.1, n)])
        super().__init__(f, start, 5, (0.2, 1), "y0", code, {"current": current, "M": n})

    def list_events(self) -> dict[str, object]:
        events: dict[str, object] = {}
        for k, (targets, weights) in enumerate(zip(self.target, self.weight, strict=True)):
            names = [f"y{len(self.target) + j}" for j in targets]
            kicks = {y: f"{y} + p*{float(w)!r}" for y, w in zip(names, weights, strict=True)}
            events[f"spike{k}"] = {"when": f"y{k} > 1", "set": {f"y{k}": 0} | kicks}
        return events
