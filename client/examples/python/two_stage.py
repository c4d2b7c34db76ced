"""How does an oscillator respond if the solution of another equation modulates its stiffness?

The first stage gives y(t), which drives the second stage z'' + (a + q y) z = 0. We want
F = 1 + z(7.85) over the plane of q and a.
"""

import hillsweep as hs
import numpy as np

chart = hs.solve(
    ["y'' + (1 + 0.3*cos(1.7*t))*y = 0", "z'' + (a + q*y)*z = 0"],
    start={"y": 1, "y'": 0, "z": 1, "z'": 0},
    t=10,
    q=np.linspace(0, 4, 401),
    a=np.linspace(-2, 7, 451),
    output={"F": "1 + z(7.85)"},
)

# The arrays have a dimension for each swept keyword, in the order of the call.
value, error = chart["F"][100, 150], chart.error["F"][100, 150]
print(f"at q = a = 1, F = {value:.11f} +- {error:.0e}")

ax = chart.plot(xlabel="modulation q", ylabel="stiffness a", clabel="F = 1 + z(7.85)")
ax.set_title("The two-stage problem")
ax.figure.savefig("two_stage.png")
