"""How long do Robertson's reactions take to consume half of the reactant A?

The reactions are A -> B, 2 B -> B + C, and B + C -> A + C. Their rate constants differ by up to ten
orders of magnitude, so the system is stiff. hillsweep notices that, and takes implicit steps.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

k1, k3 = np.array([0.004, 0.04, 0.4]), np.geomspace(1, 1e6, 61)
chart = hs.solve(
    ["A' = -k1*A + k3*B*C", "B' = k1*A - k3*B*C - k2*B^2", "C' = k2*B^2"],
    start={"A": 1, "B": 0, "C": 0},
    t=1e10,
    k1=k1,
    k2=3e7,
    k3=k3,
    events={"half": {"when": "A < 0.5", "stop": True}},
    output={"half_life": "first(half)"},
    tolerance=1e-6,
)
value, error = chart["half_life"][1, 40], chart.error["half_life"][1, 40]
print(f"with k1 = 0.04 and k3 = 1e4, the half-life is {value:.7f} +- {error:.0e} s")

figure, ax = plt.subplots(layout="constrained")
ax.loglog(k3, chart["half_life"].T, label=[f"$k_1$ = {k}/s" for k in k1])
ax.set(xlabel="rate constant $k_3$ of the reverse reaction (1/s)", ylabel="half-life of A (s)")
ax.set_title("A scan of stiff reactions")
ax.legend()
figure.savefig("stiff_reactions.png")
