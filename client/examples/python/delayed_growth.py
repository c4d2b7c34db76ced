"""How long may a population take to respond to crowding before it oscillates?

In Hutchinson's equation, the growth depends on the population N one delay earlier. The unit of N
is the carrying capacity, and the unit of time is the inverse of the growth rate.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

delays = np.linspace(1, 2.4, 71)
cycles = hs.solve(
    "N' = N*(1 - N(t - tau))",
    start={"N": 0.5},  # also the history, for t < 0
    t=1000,
    tau=delays,
    output={"high": "max(N, t > 950)", "low": "min(N, t > 950)"},
    tolerance=1e-5,
)

# The equilibrium N = 1 loses its stability where small deviations x have the growth rate mu = 0.
onset = hs.solve(
    "x' = -x(t - tau)", find={"tau": {"from": 1, "to": 2}}, such_that="mu = 0", output=["tau"]
)
print(f"oscillations begin at the delay {onset['tau']:.11f} +- {onset.error['tau']:.0e}")

figure, ax = plt.subplots(layout="constrained")
ax.plot(delays, cycles["high"], label="maximum")
ax.plot(delays, cycles["low"], label="minimum")
ax.axvline(onset["tau"], color="k", linestyle="--", label="Hopf bifurcation")
ax.set(xlabel=r"delay $\tau$", ylabel="population N", title="Logistic growth with a delay")
ax.legend()
figure.savefig("delayed_growth.png")
