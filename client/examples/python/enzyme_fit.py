"""How well does one progress curve determine the constants of an enzyme?

We fit the Michaelis-Menten equation to 15 simulated measurements of the substrate s.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np
from scipy import optimize, stats

plan = hs.plan("s' = -Vmax*s/(Km + s)", start={"s": 10}, t=30)
names = ["Vmax", "Km"]

times = np.linspace(2, 30, 15)
scatter = np.random.default_rng(1).normal(0, 0.2, times.size)
measured = plan.curve(t=times, Vmax=0.8, Km=3)["s"] + scatter  # replace this with your data

best, covariance = optimize.curve_fit(
    lambda t, v, k: plan.curve(t=t, Vmax=v, Km=k)["s"],
    times,
    measured,
    p0=[1, 5],
    jac=lambda t, v, k: plan.curve(t=t, Vmax=v, Km=k, wrt=names).jacobian["s"],
)
student = stats.t.ppf(0.975, times.size - len(names))
margin = student * np.sqrt(covariance.diagonal())  # half-widths of the 95 % intervals
print(f"Vmax = {best[0]:.2f} +- {margin[0]:.2f} mM/min, Km = {best[1]:.1f} +- {margin[1]:.1f} mM")

t = np.linspace(0, 30, 151)
fit = plan.curve(t=t, Vmax=best[0], Km=best[1], wrt=names)
jacobian = fit.jacobian["s"]
band = student * np.sqrt((jacobian @ covariance * jacobian).sum(axis=1))

figure, ax = plt.subplots(layout="constrained")
ax.plot(times, measured, "k.", label="simulated measurements", zorder=3)
ax.plot(t, fit["s"], linewidth=1, label="fit")
ax.fill_between(t, fit["s"] - band, fit["s"] + band, alpha=0.3, label="95 % confidence band")
ax.set(xlabel="time (min)", ylabel="substrate (mM)", title="A fit of enzyme kinetics")
ax.legend()
figure.savefig("enzyme_fit.png")
