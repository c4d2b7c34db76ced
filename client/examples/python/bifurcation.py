"""How does the Rössler system become chaotic?

For each value of c, we keep the last 64 maxima of x. A periodic orbit repeats a few values, whereas
a chaotic one fills an interval, and has a positive Lyapunov exponent.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

c = np.linspace(2.5, 6, 701)
chart = hs.solve(
    ["x' = -y - z", "y' = x + 0.2*y", "z' = 0.2 + z*(x - c)"],
    start={"x": 1, "y": 1, "z": 0},
    t=2000,
    c=c,
    output={"maxima": "section(x, x' < 0, 64)", "exponent": "lyapunov(t > 300)"},
    tolerance=1e-7,
    error_control="local",  # in chaos, no single maximum can be predicted
)
print(f"chaos begins near c = {c[chart['exponent'] > 0.01][0]:.1f}")

figure, (top, bottom) = plt.subplots(2, sharex=True, height_ratios=[3, 1], layout="constrained")
top.plot(c, chart["maxima"], "k,", alpha=0.5)
top.set(ylabel="maxima of x", title="Period doubling in the Rössler system")
bottom.plot(c, chart["exponent"], linewidth=1)
bottom.set(xlabel="parameter c", ylabel="Lyapunov\nexponent")
figure.savefig("bifurcation.png")
