"""How must we shake the pivot of a pendulum so that it stands upside down?

The pivot of a pendulum of 20 cm moves up and down with the amplitude A and the frequency f. The
upright position is stable where the Floquet exponent of small deflections x is zero.
"""

import hillsweep as hs
import numpy as np

g, length = 9.81, 0.2
frequencies, amplitudes = np.linspace(2, 20, 361), np.linspace(0, 0.14, 281)
chart = hs.solve(
    ["w = 2*pi*f", "L*x'' = (g - A*w^2*cos(w*t))*x"],
    g=g,
    L=length,
    f=frequencies,
    A=amplitudes,
    output=["mu", "stable"],
    tolerance=1e-6,
)
upright = amplitudes[chart["stable"][-1] > 0]
print(f"at 20 Hz, it stands for amplitudes from {upright[0]:.3f} to {upright[-1]:.3f} m")

ax = chart.plot(
    "mu", xlabel="frequency f (Hz)", ylabel="amplitude A (m)", clabel="growth rate (1/s)"
)
kapitza = np.sqrt(2 * g * length) / (2 * np.pi * frequencies)
ax.plot(frequencies, kapitza, "b--", label="Kapitza's threshold for fast shaking")
ax.set(ylim=(0, 0.14), title="The inverted pendulum is stable in the light region")
ax.legend(loc="upper right")
ax.figure.savefig("inverted_pendulum.png")
