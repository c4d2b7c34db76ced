"""How do two chaotic oscillators synchronise?

Uncoupled, two Rössler systems have two positive Lyapunov exponents, which is called hyperchaos, and
two zeros, one for each phase. One zero turns negative when the phases lock. With a stronger
coupling, the second exponent falls to zero, and the amplitudes follow each other too.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

coupling = np.linspace(0, 0.2, 101)
chart = hs.solve(
    [
        "x[j]' = -w[j]*y[j] - z[j] + coupling*(x[1 - j] - x[j])",
        "y[j]' = w[j]*x[j] + 0.165*y[j]",
        "z[j]' = 0.2 + z[j]*(x[j] - 10)",
    ],
    index={"j": 2, "k": 4},
    let={"w": [0.99, 0.95]},
    start={"x": [1, -4], "y": 1, "z": 0},
    t=10_000,
    coupling=coupling,
    output={"exponent[k]": "lyapunov[k](t > 500)"},  # the four largest of six
)
exponents, errors = chart["exponent"].T, chart.error["exponent"].T
print(f"the phases lock near a coupling of {coupling[exponents[3] < -2 * errors[3]][0]:.3f}")

figure, ax = plt.subplots(layout="constrained")
ax.axhline(0, color="0.6", linewidth=0.8)
for k, (exponent, error) in enumerate(zip(exponents, errors, strict=True)):
    ax.plot(coupling, exponent, label=f"lyapunov[{k}]")
    ax.fill_between(coupling, exponent - error, exponent + error, alpha=0.25, linewidth=0)
ax.set(xlabel="coupling", ylabel="Lyapunov exponent", title="Two coupled Rössler oscillators")
ax.legend()
figure.savefig("lyapunov_spectrum.png")
