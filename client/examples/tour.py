# A tour of hillsweep in Python: cells for a notebook (VS Code, or jupytext), or a program.

# %% How much does a driven mode grow, for each drive strength q and squared frequency a?
import os

import hillsweep as hs
import numpy as np
from scipy.integrate import solve_ivp
from scipy.optimize import curve_fit


def by_scipy(q: float, a: float) -> float:
    """Solve one point with SciPy, for comparison."""

    def slope(t: float, state: np.ndarray) -> list[float]:
        return [state[1], -(a + q * np.cos(2 * t)) * state[0]]

    run = solve_ivp(slope, (0, 10), [1, 0], method="DOP853", rtol=1e-10, atol=1e-12)
    return float(1 + run.y[0, -1])


# %% The whole grid in one call, with an error for each value
q, a = np.linspace(0, 4, 400), np.linspace(-2, 7, 300)
hill, start = "z'' + (a + q*cos(2*t))*z = 0", {"z": 1, "z'": 0}
chart = hs.solve(hill, start=start, q=q, a=a, t=10, output={"F": "1 + z(10)"})
print(chart)
print("scipy:", by_scipy(q[120], a[200]), "hillsweep:", chart["F"][120, 200])
assert abs(by_scipy(q[120], a[200]) - chart["F"][120, 200]) < 1e-7

# %% A stability chart needs no initial conditions
stable = hs.solve(hill, q=q, a=a, output=["mu", "stable"])
print(f"{(stable['stable'] > 0).mean():.0%} of the chart is stable")

# %% Fit the stiffness and damping of a pendulum to measured data
swing = hs.plan("z'' + c*z' + k*sin(z) = 0", start=start, t=20)
t = np.linspace(0.1, 20, 100)
rng = np.random.default_rng(1)
measured = swing.curve(c=0.12, k=2.5, t=t)["z"] + rng.normal(0, 0.02, t.size)
(c, k), _ = curve_fit(lambda t, c, k: swing.curve(c=c, k=k, t=t)["z"], t, measured, p0=[0.1, 2.4])
print(f"c = {c:.3f}, k = {k:.3f}")
assert abs(c - 0.12) < 0.01
assert abs(k - 2.5) < 0.01

# %% 100,000 random parameters
F = hs.plan(hill, start=start, t=10, output={"F": "1 + z(10)"})
samples = F(q=rng.normal(2, 0.1, 100_000), a=rng.normal(3, 0.1, 100_000))["F"]
print(f"F = {samples.mean():.3f} +- {samples.std():.3f}")

# %% One solution over time
curve = F.curve(q=1.2, a=3.0, t=np.linspace(0, 10, 101))
print(f"largest |z|: {abs(curve['z']).max():.3f}, known to {curve.errors['z'].max():.1e}")

# %% The same chart on a broker's workers, if one is configured
if "HILLSWEEP_BROKER" in os.environ:
    with hs.connect() as broker:
        job = broker.submit(chart.job)
        assert (job.result(600)["F"] == chart["F"]).all()
        print(job)
