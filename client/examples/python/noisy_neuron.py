"""How does noise change the firing rate of a neuron?

A leaky integrate-and-fire neuron spikes when its voltage v reaches 1. Without noise, that needs a
current above 1. Each point is one long run, in units of the membrane's time constant.
"""

import hillsweep as hs
import matplotlib.pyplot as plt
import numpy as np

strengths, currents = [0.25, 0.5, 1], np.linspace(0.6, 1.6, 11)
chart = hs.solve(
    "v' = I - v + sigma*xi",
    noise={"white": "xi", "seed": "I"},  # other random numbers for each current
    start={"v": 0},
    t=10_000,
    events={"spike": {"when": "v > 1", "set": {"v": 0}}},
    sigma=strengths,
    I=currents,
    output={"rate": "sample(count(spike)/end)"},
    error_control="statistical",
)
rates, errors = chart["rate"], chart.error["rate"]
print(f"at I = 0.8 and sigma = 0.5, the rate is {rates[1, 2]:.2f} +- {errors[1, 2]:.2f}")

figure, ax = plt.subplots(layout="constrained")
for sigma, rate, error in zip(strengths, rates, errors, strict=True):
    ax.errorbar(currents, rate, error, fmt=".-", capsize=3, label=rf"$\sigma$ = {sigma}")
above = 1 + np.geomspace(1e-15, 0.6, 300)
ax.plot(above, 1 / np.log(above / (above - 1)), "k--", label="without noise")
ax.set(xlabel="input current I", ylabel="spikes per time constant", title="A noisy neuron")
ax.legend()
figure.savefig("noisy_neuron.png")
