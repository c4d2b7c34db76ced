"""Which dose keeps the most patients within the therapeutic window?

Each of 1,000 virtual patients takes a tablet every 12 hours for a week. After the last tablet,
the concentration should stay between 2 and 10 mg/L.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

random = np.random.default_rng(0)
patients = {
    "ka": random.lognormal(np.log(1.2), 0.3, 1000),  # absorption rate, in 1/h
    "CL": random.lognormal(np.log(3), 0.3, 1000),  # clearance, in L/h
    "V": random.lognormal(np.log(40), 0.2, 1000),  # volume of distribution, in L
}
doses = np.linspace(25, 500, 20)

chart = hs.solve(
    ["gut' = -ka*gut", "c' = (ka*gut - CL*c)/V"],
    start={"gut": 0, "c": 0},
    t=168,
    events={"tablet": {"every": 12, "from": 0, "set": {"gut": "gut + dose"}}},
    points=patients,
    dose=doses,
    output={"trough": "c(end)", "peak": "max(c, t > 156)"},
    tolerance=1e-6,
)
too_low, too_high = chart["trough"] < 2, chart["peak"] > 10  # a row for each patient
within = 100 * (~too_low & ~too_high).mean(axis=0)
print(f"{doses[within.argmax()]:.0f} mg suits {within.max():.0f} % of the patients")

figure, ax = plt.subplots(layout="constrained")
ax.plot(doses, within, "o-", label="within the window")
ax.plot(doses, 100 * too_low.mean(axis=0), "--", label="trough below 2 mg/L")
ax.plot(doses, 100 * too_high.mean(axis=0), ":", label="peak above 10 mg/L")
ax.set(xlabel="dose (mg)", ylabel="share of the patients (%)", title="A virtual cohort")
ax.legend(loc="center right")
figure.savefig("cohort.png")
