"""Over which of three magnets does a pendulum come to rest?

Each start belongs to the basin of attraction of one magnet. The output numbers the magnet that is
nearest to the pendulum at the end.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

starts = np.linspace(-2, 2, 181)
chart = hs.solve(
    [
        "x'' = -0.3*x' - 0.5*x + sum((X[j] - x)/(r2[j] + 0.09)^1.5, j)",
        "y'' = -0.3*y' - 0.5*y + sum((Y[j] - y)/(r2[j] + 0.09)^1.5, j)",
    ],
    index={"j": 3},
    let={"X[j]": "cos(2*pi*j/3)", "Y[j]": "sin(2*pi*j/3)", "r2[j]": "(x - X[j])^2 + (y - Y[j])^2"},
    start={"x": "x0", "y": "y0", "x'": 0, "y'": 0},
    t=25,
    x0=starts,
    y0=(starts[1:] + starts[:-1]) / 2,  # on the line y = 0, the pendulum may balance on a saddle
    output={"magnet": "argmin(r2[j](end), j)"},
    tolerance=1e-4,
    error_control="local",
)
fractions = np.array([np.mean(chart["magnet"] == j) for j in range(3)])
print(f"the basins cover the fractions {fractions.round(3)} of the square")

figure, ax = plt.subplots(layout="constrained")
chart.plot(ax=ax, title="Basins of attraction of a magnetic pendulum")
ax.set_aspect("equal")
figure.savefig("basins.png")
