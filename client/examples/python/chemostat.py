"""At which flow does a bioreactor produce the most biomass?

The function below was written for SciPy's solve_ivp, and reads its parameters from a dictionary.
It needs no change: hs.axis marks the entries of the dictionary that are swept.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np


def chemostat(t: float, y: list[float], p: dict[str, float]) -> list[float]:
    biomass, sugar = y
    growth = p["max_growth"] * sugar / (p["saturation"] + sugar) * biomass
    inflow = p["dilution"] * (p["feed"] - sugar)
    return [growth - p["dilution"] * biomass, inflow - growth / p["yield"]]


constants = {"max_growth": 0.5, "saturation": 1.0, "yield": 0.4}
feeds, dilutions = [5, 10, 20], np.linspace(0.01, 0.52, 103)
chart = hs.solve(
    chemostat,
    start={"biomass": 0.1, "sugar": 5},
    t=2000,
    p={**constants, "feed": hs.axis(feeds), "dilution": hs.axis(dilutions)},
    output={"production": "dilution*biomass(end)"},
    tolerance=1e-6,
)
best = dilutions[chart["production"].argmax(axis=1)]
print(f"the best dilution rates are {best.round(2)} per hour")

figure, ax = plt.subplots(layout="constrained")
ax.plot(dilutions, chart["production"].T, label=[f"feed of {feed} g/L" for feed in feeds])
ax.set(xlabel="dilution rate (1/h)", ylabel="production of biomass (g/L/h)")
ax.set_title("Too much flow washes the culture out")
ax.legend()
figure.savefig("chemostat.png")
