"""Which pulse inverts a qubit, even if its frequency is slightly wrong?

We solve Schrödinger's equation for the complex amplitudes of the ground state and the excited
state. The pulse has the shape sech(t), and the unit of time is its width. A plain pulse needs the
right area and frequency, whereas one with a frequency sweep (a chirp) tolerates errors in both.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

areas, detunings = np.linspace(0, 6, 61), np.linspace(-4, 4, 61)
chart = hs.solve(
    [
        "rabi = area/cosh(t)",
        "delta = detuning + chirp*tanh(t)",
        "i*ground' = (rabi*excited - delta*ground)/2",
        "i*excited' = (rabi*ground + delta*excited)/2",
    ],
    start={"ground": 1, "excited": 0},
    t=[-15, 15],
    chirp=[0, 3],
    area=areas,
    detuning=detunings,
    output={"P": "abs(excited(end))^2"},
    tolerance=1e-6,
)
plain, chirped = 100 * (chart["P"] > 0.95).mean(axis=(1, 2))
print(f"P > 0.95 for {plain:.1f} % of the plain pulses, and {chirped:.1f} % of the chirped ones")

figure, panels = plt.subplots(1, 2, layout="constrained")
for ax, probability, name in zip(panels, chart["P"], ["plain", "chirped"], strict=True):
    mesh = ax.pcolormesh(detunings, areas, probability, vmin=0, vmax=1)
    ax.set(xlabel="detuning", ylabel=r"pulse area / $\pi$", title=f"A {name} pulse")
figure.colorbar(mesh, ax=panels, label="probability P of the excited state")
figure.savefig("qubit.png")
