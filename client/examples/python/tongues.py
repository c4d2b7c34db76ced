"""When does an oscillator lock to a periodic drive?

We sample a forced Brusselator once in each period of its drive. Within an Arnold tongue, the
samples repeat after a few periods. The output is that number, or 0 if the motion is not locked.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

chart = hs.solve(
    ["x' = 0.4 - 2.2*x + x^2*y + A*cos(w*t)", "y' = 1.2*x - x^2*y"],
    start={"x": 0.3, "y": 3},
    t="150*period",
    w=np.linspace(0.2, 1.3, 166),
    A=np.linspace(0.002, 0.12, 80),
    let={"xs": "section(x, period, 22)", "ys": "section(y, period, 22)"},
    output={"periods": "max(repeats(xs, 1e-3), repeats(ys, 1e-3))"},  # x alone may repeat by chance
    tolerance=1e-5,
    error_control="local",  # some points are chaotic
)
print(f"{np.mean(chart['periods'] > 0):.0%} of the points are locked")

figure, ax = plt.subplots(layout="constrained")
chart.plot(ax=ax, title="Arnold tongues of the forced Brusselator")
ax.set(xlabel="frequency of the drive", ylabel="amplitude of the drive")
figure.savefig("tongues.png")
