"""Numbers from papers, textbooks and the manuals of other tools, for each chapter of the guide.

The judges share hillsweep's definitions, so they cannot notice a job that means something else
than its author meant. Write each problem here as a reader of the guide would, and give its source
in the docstring. No problem may cause a warning. accuracy.md shows ten of the values.

"Test Set" is the Test Set for IVP Solvers of the University of Bari. "As quoted" marks a number
that was taken from other people's programs, and not from the publication that they cite.
"""

import contextlib
import functools
import json
import os
import re
import sys
import tempfile
import unittest
import warnings
from decimal import Decimal
from pathlib import Path
from typing import NamedTuple
from unittest import mock

import hillsweep as hs
import matplotlib
import numpy as np
from hillsweep._remote import machines
from local_pool import BIN
from numpy import exp, pi, sqrt
from scipy import interpolate, optimize, special
from true_values import assert_covers

matplotlib.use("agg")
PAGE = Path(__file__).parents[3] / "client/docs/accuracy.md"
PROBLEMS = {}
LORENZ = ["x' = 10*(y - x)", "y' = x*(r - z) - y", "z' = x*y - 8/3*z"]
MATHIEU = "z'' + (a - 2*q*cos(2*t))*z = 0"
BLASIUS = {"equations": "2*u''' + u*u'' = 0", "start": {"u": 0, "u'": 0, "u''": "s"}, "t": 20}
STATISTICAL = {"tolerance": 1e-6, "error_control": "statistical"}
STEP_RESPONSE = {
    "overshoot": "max((x - x(0))/(x(end) - x(0))) - 1",
    "rise": "first((x - x(0))/(x(end) - x(0)) > 0.9) - first((x - x(0))/(x(end) - x(0)) > 0.1)",
    "settling": "last(abs(x - x(end)) > 0.02*abs(x(end) - x(0)))",
}


class Comparison(NamedTuple):
    """`published` is a string with the digits of the source, or else it is exact.

    A string may be off by one unit of its last digit. `rtol` allows for a less accurate source,
    or for a result without a stored error. The relative stored error must not exceed `useful`.
    """

    value: object
    error: object
    published: object
    rtol: float = 1e-14
    useful: float = 1e-6


def compare(chart, name, published, **accuracy):
    return Comparison(chart[name], chart.error[name], published, **accuracy)


def find_last_unit(digits):
    return 10.0 ** Decimal(digits).as_tuple().exponent


def problem(function):
    """Registers a generator of comparisons."""

    @functools.cache
    def solve():
        with warnings.catch_warnings(action="error"):
            return list(function())

    PROBLEMS[function.__name__] = solve
    return function


# ---- Tutorial ----


@problem
def epidemic():
    """The closed forms of the SIR model's final size and peak."""
    sir = ["S' = -0.3*S*I", "I' = 0.3*S*I - 0.1*I"]
    output = {"spared": "S(end)", "peak": "max(I)"}
    chart = hs.solve(sir, start={"S": 0.999, "I": 0.001}, t=600, output=output)
    yield compare(chart, "spared", -special.lambertw(-3 * 0.999 * exp(-3)).real / 3)
    yield compare(chart, "peak", 1 - (1 + np.log(3 * 0.999)) / 3)


@problem
def van_der_pol():
    """Hairer, Nørsett and Wanner, Solving Ordinary Differential Equations I, section I.16."""
    job = {"equations": "x'' = (1 - x^2)*x' - x", "start": {"x": 1, "x'": 0}}
    output = {"A": "max(x, t > 100)", "T": "1/frequency(x' < 0, t > 100)"}
    steady = {"section": "x' < 0", "after": 100}
    for chart in (
        hs.solve(job, t=200, output=output),
        hs.solve(job, steady=steady, output={"A": "max(x)", "T": "cycle"}),
    ):
        yield compare(chart, "T", "6.6632868593231302")
        yield compare(chart, "A", "2.0086198608748431")


@problem
def robertson():
    """The Test Set; the times are from CVODE's example cvRoberts_dns, at a loose tolerance."""
    reactions = ["a' = -0.04*a + 1e4*b*c", "b' = 0.04*a - 1e4*b*c - 3e7*b^2", "c' = 3e7*b^2"]
    output = {"left": "a(end)", "early": "first(c > 0.01)", "late": "first(a < 1e-4)"}
    chart = hs.solve(reactions, start={"a": 1, "b": 0, "c": 0}, t=1e11, output=output)
    yield compare(chart, "left", "0.2083340149701255e-7", useful=1e-2)
    yield compare(chart, "early", "0.26391", rtol=1e-3)
    yield compare(chart, "late", "2.0813e7", rtol=1e-3)


@problem
def theophylline():
    """Subject 1 of R's data set Theoph in the manual of PKNCA; the area is a sum of trapezoids."""
    times = [0, 0.25, 0.57, 1.12, 2.02, 3.82, 5.1, 7.03, 9.05, 12.12, 24.37]
    levels = [0.74, 2.84, 6.57, 10.5, 9.66, 8.58, 8.36, 7.47, 6.89, 5.94, 3.28]
    output = {"AUC": "area(end)", "Cmax": "max(C(t))", "Tmax": "argmax(C(t))"}
    table = interpolate.interp1d(times, levels)
    chart = hs.solve("area' = C(t)", start={"area": 0}, t=24.37, C=table, output=output)
    yield compare(chart, "AUC", np.diff(times) @ np.add(levels[1:], levels[:-1]) / 2)
    yield compare(chart, "Cmax", 10.5)
    yield compare(chart, "Tmax", 1.12)


@problem
def oregonator():
    """The Test Set."""
    job = {
        "equations": ["x' = s*(y + x - x*y - q*x^2)", "y' = (z - (1 + x)*y)/s", "z' = w*(x - z)"],
        "start": {"x": 1, "y": 2, "z": 3},
        "t": 360,
        "let": {"s": 77.27, "q": 8.375e-6, "w": 0.161},
        "output": "y(end)",
    }
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "oregonator.json")
        path.write_text(json.dumps(job))
        yield compare(hs.solve(str(path)), "F", "1228.178521549917")


# ---- Speeding up a SciPy script ----


@problem
def hires():
    """The Test Set."""

    def rates(t, y):
        binding = 280 * y[5] * y[7]
        return [
            -1.71 * y[0] + 0.43 * y[1] + 8.32 * y[2] + 0.0007,
            1.71 * y[0] - 8.75 * y[1],
            -10.03 * y[2] + 0.43 * y[3] + 0.035 * y[4],
            8.32 * y[1] + 1.71 * y[2] - 1.12 * y[3],
            -1.745 * y[4] + 0.43 * (y[5] + y[6]),
            -binding + 0.69 * y[3] + 1.71 * y[4] - 0.43 * y[5] + 0.69 * y[6],
            binding - 1.81 * y[6],
            1.81 * y[6] - binding,
        ]

    start = {"y": [1, 0, 0, 0, 0, 0, 0, 0.0057]}
    chart = hs.solve(rates, start=start, t=321.8122, output="y[0](end)")
    yield compare(chart, "F", "7.371312573325668e-4")


@problem
def cannon():
    """SciPy's manual of solve_ivp."""

    def ground(t, y):
        return y[0]

    ground.terminal, ground.direction = True, -1
    events = [ground, lambda t, y: y[1]]
    shot = hs.solve_ivp(lambda t, y: [y[1], -0.5], [0, 100], [0, 10], events=events)
    yield Comparison([shot.t_events[0][0], shot.y_events[1][0][0]], 0, [40, 100], rtol=1e-9)


@problem
def stiff_van_der_pol():
    """The Test Set."""

    def rates(y, t, mu):
        return [y[1], mu * (1 - y[0] ** 2) * y[1] - y[0]]

    final = hs.odeint(rates, [2, 0], [0, 2000], args=(1000,))[-1, 0]
    yield Comparison(final, 0, "1.706167732170469", rtol=1e-7)


# ---- Errors and tolerances ----


@problem
def arenstorf():
    """The period of Arenstorf's orbit, as quoted from Gander and Hairer (2008)."""
    equations = [
        "earth = (1 - m)/((x + m)^2 + y^2)^1.5",
        "moon = m/((x - 1 + m)^2 + y^2)^1.5",
        "x'' = x + 2*y' - earth*(x + m) - moon*(x - 1 + m)",
        "y'' = y - 2*x' - (earth + moon)*y",
    ]
    start = {"x": 0.994, "x'": 0, "y": 0, "y'": -2.0015851063790825}
    job = {"equations": equations, "start": start, "t": 18, "output": "argmax(x, t > 10)"}
    for solver, tolerance in ("taylor", 1e-9), ("runge-kutta", 1e-9), ("rosenbrock", 1e-6):
        chart = hs.solve(job, m=0.012277471, solver=solver, tolerance=tolerance)
        yield compare(chart, "F", "17.065216560157963", useful=1000 * tolerance)


@problem
def lorenz_exponent():
    """J. C. Sprott's page on the Lyapunov exponent of the Lorenz attractor."""
    start = {"x": 1, "y": 1, "z": 1}
    chart = hs.solve(LORENZ, start=start, r=28, t=5000, output="lyapunov(t > 100)", **STATISTICAL)
    yield compare(chart, "F", "0.906", useful=0.03)


@problem
def simplest_chaotic_flow():
    """Sprott, Physics Letters A 228, 271 (1997), with the exponent as quoted."""
    job = {
        "equations": "x''' + 2.017*x'' - x'^2 + x = 0",
        "start": {"x": -0.9, "x'": 0, "x''": 0.5},
    }
    chart = hs.solve(job, t=20_000, output="lyapunov(t > 100)", **STATISTICAL)
    yield compare(chart, "F", "0.0551", useful=0.06)


# ---- Measuring a response ----


@problem
def step_response():
    """MATLAB's manual, for stepinfo(tf([8 18 32], [1 6 14 24])). It samples the peak."""
    job = {"equations": "u''' + 6*u'' + 14*u' + 24*u = 1", "start": {"u": 0, "u'": 0, "u''": 0}}
    chart = hs.solve(job, let={"x": "8*u'' + 18*u' + 32*u"}, t=40, output=STEP_RESPONSE)
    yield compare(chart, "rise", "0.2087")
    yield compare(chart, "settling", "3.4972")
    yield compare(chart, "overshoot", "0.265302", rtol=1e-3)


@problem
def negative_step_response():
    """python-control's test of step_info, for (s - 1)/(s² + s + 1), from coarse samples."""
    job = {"equations": "u'' + u' + u = 1", "start": {"u": 0, "u'": 0}, "let": {"x": "u' - u"}}
    chart = hs.solve(job, t=60, output=STEP_RESPONSE)
    yield compare(chart, "overshoot", "0.20840", rtol=2e-3)
    yield compare(chart, "rise", "1.242", rtol=0.02)
    yield compare(chart, "settling", "9.110", rtol=0.02)


@problem
def two_compartments():
    """K. Baron's example for the model pk2 of mrgsolve, which takes a sample every 0.05 hours."""
    equations = ["gut' = -gut", "c' = (gut - c - 2*(c - p))/20", "p' = 2*(c - p)/10"]
    output = {"Cmax": "max(c)", "AUC36": "integral(c, t < 36)", "AUC": "integral(c)"}
    chart = hs.solve(equations, start={"gut": 100, "c": 0, "p": 0}, t=1000, output=output)
    yield compare(chart, "Cmax", "3.671298", rtol=3e-5)
    yield compare(chart, "AUC36", "68.80677", rtol=3e-5)
    yield compare(chart, "AUC", 100)


# ---- Drawing the results ----


@problem
def drawn_pendulum():
    """The closed form of a pendulum's period, compared with the curve in the figure."""
    angles = np.array([0.5, pi / 2, 3])
    job = {"equations": "x'' + sin(x) = 0", "start": {"x": "a", "x'": 0}, "t": 50}
    chart = hs.solve(job, a=angles, output="1/frequency(x' < 0)")
    drawn = chart.plot().lines[0].get_ydata()
    yield Comparison(drawn, chart.error["F"], 4 * special.ellipk(np.sin(angles / 2) ** 2))


# ---- Doses, thresholds and friction ----


@problem
def rocket():
    """CVODE's example cvRocket_dns, whose absolute tolerance for the velocity is 0.1."""
    equations = ["on' = 0", "H'' = on*2200/(11 - 0.1*t) - 0.3*H' - 32"]
    events = {"off": {"when": "H > 4000", "set": {"on": 0}}, "hit": {"when": "H < 0", "stop": True}}
    output = {"burn": "first(off)", "top": "max(H)", "climb": "argmax(H)"}
    chart = hs.solve(
        equations, start={"on": 1, "H": 0, "H'": 0}, t=70, events=events, output=output
    )
    for name, published in ("burn", "9.9994"), ("top", "5261.547"), ("climb", "16.190"):
        yield compare(chart, name, published, rtol=2e-4)


@problem
def bouncing_ball():
    """The times between the bounces form a geometric series."""
    events = {"bounce": {"when": "h < 0", "set": {"h'": "-0.9*h'"}}}
    job = {"equations": "h'' = -9.81", "start": {"h": 0, "h'": 20}, "t": 20, "events": events}
    yield compare(hs.solve(job, output="last(bounce)"), "F", 400 / 9.81 * (1 - 0.9**6))


@problem
def repeated_doses():
    """The closed form of the accumulation of a drug."""
    events = {"dose": {"every": 12, "from": 0, "count": 10, "set": {"c": "c + 5"}}}
    output = {"peak": "max(c)", "trough": "c(120)"}
    chart = hs.solve("c' = -0.1*c", start={"c": 0}, t=120, events=events, output=output)
    peak = 5 * (1 - exp(-12)) / (1 - exp(-1.2))
    yield compare(chart, "peak", peak)
    yield compare(chart, "trough", peak * exp(-1.2))


@problem
def dry_friction():
    """Each of the seven swings loses twice the force of friction."""
    chart = hs.solve("x'' = -x - 0.07*sign(x')", start={"x": 1, "x'": 0}, t=50, output="x(end)")
    yield compare(chart, "F", -0.02)


# ---- Cohorts and Monte Carlo studies ----


@problem
def lorenz_orbits():
    """The periodic orbits AB, AAB and AAAB, as quoted from D. Viswanath."""
    orbits = {
        "x0": [-13.763610682134, -12.595115397689, -11.998523280062],
        "y0": [-19.578751942452, -16.970525307084, -15.684254096883],
        "soon": [1.5, 2.25, 2.95],
    }
    job = {"equations": LORENZ, "start": {"x": "x0", "y": "y0", "z": 27}, "t": 4}
    chart = hs.solve(job, r=28, points=orbits, output="first(z > 27, t > soon)")
    periods = [1.5586522107162, 2.3059072639398, 3.0235837034339]
    yield compare(chart, "F", periods, rtol=1e-12)


@problem
def polytropes():
    """The radii of Lane and Emden: π for n = 1, and as quoted from Horedt (1986) for n = 3."""
    job = {"equations": "u'' + 2/t*u' + abs(u)^n = 0", "start": {"u": 1, "u'": 0}, "t": [1e-8, 10]}
    events = {"surface": {"when": "u < 0", "stop": True}}
    chart = hs.solve(job, points={"n": [1, 3]}, events=events, output="end")
    yield from map(Comparison, chart["end"], chart.error["end"], [pi, "6.89684862"], strict=False)


# ---- Long sweeps and several machines ----


@problem
def blasius_in_a_folder():
    """The value of `blasius`, from the scaling law of the equation."""
    if sys.platform != "linux":
        raise unittest.SkipTest("the keyword folder needs Linux")
    make = machines._make_command  # at idle priority, the other tests would starve the run
    with (
        tempfile.TemporaryDirectory() as folder,
        contextlib.chdir(folder),
        mock.patch.dict(os.environ, PATH=str(BIN)),
        mock.patch.object(machines, "_make_command", lambda *x: [*make(*x), "--full"]),
    ):
        hs.solve(BLASIUS, s=[0.5, 1, 2], output="s/u'(end)^1.5", folder="sweep")
        yield compare(hs.load("sweep"), "F", 0.3320573362151963)


# ---- Steady states, hysteresis and stability ----


@problem
def blasius():
    """J. P. Boyd's constants, in Chebfun's example on the Blasius function."""
    search = {"find": {"s": {"from": 0.1, "to": 1}}, "such_that": "u'(end) = 1"}
    chart = hs.solve(BLASIUS | search, output={"s": "s", "offset": "u(end) - end"})
    yield compare(chart, "s", "0.33205733621519630")
    yield compare(chart, "offset", "-1.720787657520503")


@problem
def lorenz_equilibria():
    """The manual of AUTO-07p, with the output of the demo lrz."""
    job = {"equations": LORENZ, "start": {"x": 8, "y": 8, "z": 25}, "steady": True}
    hopf = hs.solve(job, find={"r": {"from": 20, "to": 30}}, such_that="mu > 0", output=["r"])
    yield compare(hopf, "r", "24.7368")
    beyond = hs.solve(job, r=30, output={"position": "x(0)", "stable": "stable"})
    yield compare(beyond, "position", "8.79394")
    yield compare(beyond, "stable", -1)


@problem
def stirred_tank():
    """The Hopf bifurcation in AUTO-07p's log of the demo ab."""
    equations = ["u' = -u + p*(1 - u)*exp(v)", "v' = -3*v + 14*p*(1 - u)*exp(v)"]
    job = {"equations": equations, "start": {"u": 0.9, "v": 4.2}, "steady": True}
    search = {"find": {"p": {"from": 0.11, "to": 0.2}}, "such_that": "mu > 0"}
    chart = hs.solve(job | search, output={"p": "p", "conversion": "u(0)"})
    yield compare(chart, "p", "0.130900")
    yield compare(chart, "conversion", "0.895080")


@problem
def cusp():
    """The manual of AUTO-07p has folds at m = ±0.384900, and a state near m = 2."""
    knob = [0, 0.384, 0.386, 1.99999, -0.384, -0.386]
    chart = hs.solve(
        "x' = m + x - x^3", start={"x": -1}, t=2000, m=knob, carry="m", output="x(end)"
    )
    yield Comparison(np.sign(chart["F"]), 0, [-1, -1, 1, 1, 1, -1])
    yield Comparison(chart["F"][3], chart.error["F"][3], "1.52138")


@problem
def paul_trap():
    """The edge of the stable region is the root of SciPy's characteristic value b₁(q)."""
    search = {"find": {"q": {"from": 0.5, "to": 1.2}}, "such_that": "mu > 0"}
    edge = optimize.brentq(lambda q: special.mathieu_b(1, q), 0.5, 1.2)
    yield compare(hs.solve(MATHIEU, a=0, output=["q"], **search), "q", edge, rtol=1e-11)


@problem
def mathieu():
    """The characteristic values for q = 1, as quoted from Abramowitz and Stegun, table 20.1."""
    edges = [-0.45513860, -0.11024882, 1.85910807, 3.91702477, 4.37130098]
    chart = hs.solve(MATHIEU, output="mu", q=1, a=np.add.outer(edges, [-1e-7, 1e-7]).ravel())
    yield Comparison(np.sign(chart["mu"]), 0, [1, 0, 0, 1, 1, 0, 0, 1, 1, 0])
    job = {"equations": MATHIEU, "start": {"z": 1, "z'": 0}, "t": "pi/2", "output": ["a"]}
    chart = hs.solve(job, q=1, find={"a": {"from": 1, "to": 3}}, such_that="z(end) = 0")
    yield compare(chart, "a", "1.85910807")


@problem
def lowest_eigenvalue():
    """The range holds the seven eigenvalues 1, 4, ..., 49 of a particle in a box."""
    job = {"equations": "u'' = -E*u", "start": {"u": 0, "u'": 1}, "t": "pi", "output": ["E"]}
    chart = hs.solve(job, find={"E": {"from": 0.1, "to": 50, "count": 100}}, such_that="u(end) = 0")
    yield compare(chart, "E", 1)


# ---- Adding noise ----


@problem
def dimerisation():
    """The SBML Test Suite, stochastic case 00030."""
    events = {
        "bind": {"rate": "0.001*P*(P - 1)/2", "set": {"P": "P - 2", "D": "D + 1"}},
        "split": {"rate": "0.01*D", "set": {"P": "P + 2", "D": "D - 1"}},
    }
    job = {"start": {"P": 100, "D": 0}, "t": 50, "events": events, "noise": {"paths": 10_000}}
    chart = hs.solve(job, output={"mean": "expect(P(50))", "sd": "sqrt(variance(P(50)))"})
    yield compare(chart, "mean", "28.542298", useful=0.02)
    yield compare(chart, "sd", "4.789331", useful=0.1)


@problem
def call_option():
    """The closed form of Black and Scholes."""
    job = {"equations": "S' = 0.05*S + 0.2*S*xi", "start": {"S": 100}, "t": 1}
    payoff = "exp(-0.05)*expect(max(S(1) - 100, 0))"
    chart = hs.solve(job, noise={"ito": "xi", "paths": 20_000}, output=payoff)
    price = 100 * (special.ndtr(0.35) - exp(-0.05) * special.ndtr(0.15))
    yield compare(chart, "F", price, useful=0.1)


@problem
def brownian_exit():
    """A Wiener process leaves the interval from -1 to 1 after the mean time 1."""
    job = {"equations": "x' = xi", "start": {"x": 0}, "noise": {"white": "xi", "paths": 4096}}
    yield compare(hs.solve(job, t=100, output="expect(first(abs(x) > 1))"), "F", 1, useful=0.2)


@problem
def independent_noises():
    """The mean of ten Ornstein-Uhlenbeck processes has a tenth of their variance 1/2."""
    job = {"equations": "x[j]' = -x[j] + xi[j]", "index": {"j": 10}, "start": {"x[j]": 0}, "t": 10}
    noise = {"white": "xi[j]", "paths": 2000}
    chart = hs.solve(job, noise=noise, output="variance(sum(x[j](10), j)/10)")
    yield compare(chart, "F", 0.05, useful=0.5)


# ---- Networks, lattices and delays ----


@problem
def pleiades():
    """The Test Set."""
    equations = [
        "r3[j,k] = ((x[j] - x[k])^2 + (y[j] - y[k])^2)^1.5",
        "x[j]'' = sum(where(j == k, 0, (k + 1)*(x[k] - x[j])/r3[j,k]), k)",
        "y[j]'' = sum(where(j == k, 0, (k + 1)*(y[k] - y[j])/r3[j,k]), k)",
    ]
    start = {
        "x": [3, 3, -1, -3, 2, -2, 2],
        "y": [3, -3, 2, 0, 0, -4, 4],
        "x'": [0, 0, 0, 0, 0, 1.75, -1.5],
        "y'": [0, 0, 0, -1.25, 1, 0, 0],
    }
    chart = hs.solve(equations, index={"j": 7, "k": 7}, start=start, t=3, output="x[0](end)")
    yield compare(chart, "F", "0.3706139143970502")


@problem
def advection_and_diffusion():
    """The largest value on the grid, as quoted from the example cvsAdvDiff_bnd of CVODES."""
    equations = [
        "E[j,k] = where(j < 9, u[j + 1, k], 0)",
        "W[j,k] = where(j > 0, u[j - 1, k], 0)",
        "N[j,k] = where(k < 4, u[j, k + 1], 0)",
        "S[j,k] = where(k > 0, u[j, k - 1], 0)",
        "u[j,k]' = (E[j,k] - 2*u[j,k] + W[j,k])/dx^2 + 0.5*(E[j,k] - W[j,k])/(2*dx)"
        " + (N[j,k] - 2*u[j,k] + S[j,k])/dy^2",
    ]
    x, y = np.meshgrid(np.arange(1, 11) * 2 / 11, np.arange(1, 6) / 6, indexing="ij")
    start = {"u": x * (2 - x) * y * (1 - y) * exp(5 * x * y)}
    job = {"equations": equations, "index": {"j": 10, "k": 5}, "start": start, "t": 0.2}
    chart = hs.solve(job, dx=2 / 11, dy=1 / 6, output="u(end)")
    yield Comparison(chart["F"].max(), chart.error["F"].max(), "1.039294")


@problem
def hoppensteadt_waltman():
    """An epidemic with a delay, as quoted from Oberle and Pesch (1981), example 5."""
    equations = [
        "seeded = 0.4*max(1 - t, 0)",
        "spread = where(t < 1 - c, 0, where(t < 2 - c, 10, exp(m)*y(t - 1)) - exp(m)*y)",
        "y' = -0.5*y*(seeded + spread)",
    ]
    chart = hs.solve(equations, m=0.05, c=sqrt(0.5), start={"y": 10}, t=10, output="y(10)")
    yield compare(chart, "F", "0.06302089869")


@problem
def histories():
    """A cosine solves the first equation. The area after a dose is the dose over the clearance."""
    start = {"x": "cos(t)"}
    chart = hs.solve(lambda y, t, past: -past(t - pi / 2), start=start, t=10, output="x(end)")
    yield compare(chart, "F", np.cos(10))
    equations, start = ["g' = -g", "c' = g(t - 2) - c"], {"g": "where(t < 0, 0, 100)", "c": 0}
    yield compare(hs.solve(equations, start=start, t=50, output="integral(c)"), "F", 100)


# ---- Fitting parameters to data ----


def fit(plan, times, data, **guess):
    """Returns the best parameters and their standard errors."""

    def solve(t, *values, **options):
        return plan.curve(t=t, **dict(zip(guess, values, strict=True)), **options)

    best, covariance = optimize.curve_fit(
        lambda *x: solve(*x)["y"],
        times,
        data,
        p0=list(guess.values()),
        jac=lambda *x: solve(*x, wrt=list(guess)).jacobian["y"],
        ftol=1e-14,
    )
    return best, sqrt(covariance.diagonal())


@problem
def oxygen_demand():
    """The certified values of BoxBOD, in NIST's Statistical Reference Datasets."""
    plan = hs.plan("y' = b2*(b1 - y)", start={"y": 0}, t=10)
    best, errors = fit(plan, [1, 2, 3, 5, 7, 10], [109, 149, 149, 191, 213, 224], b1=100, b2=0.75)
    yield Comparison(best, 0, [213.80940889, 0.54723748542], rtol=1e-6)
    yield Comparison(errors, 0, [12.354515176, 0.10455993237], rtol=1e-6)


@problem
def pasture_yield():
    """The certified values of Rat42, in NIST's Statistical Reference Datasets."""
    plan = hs.plan("y' = b3*y*(1 - y/b1)", start={"y": "b1/(1 + exp(b2))"}, t=79)
    times = [9, 14, 21, 28, 42, 57, 63, 70, 79]
    data = [8.93, 10.8, 18.59, 22.33, 39.35, 56.11, 61.73, 64.62, 67.08]
    best, errors = fit(plan, times, data, b1=75, b2=2.5, b3=0.07)
    yield Comparison(best, 0, [72.462237576, 2.6180768402, 0.067359200066], rtol=1e-6)
    yield Comparison(errors, 0, [1.7340283401, 0.088295217536, 0.0034465663377], rtol=1e-6)


class PublishedValues(unittest.TestCase):
    def test_each_problem(self):
        for name, solve in PROBLEMS.items():
            with self.subTest(name):
                self.assertTrue(solve())
                for x in solve():
                    true = np.array(x.published, float)
                    slack = find_last_unit(x.published) if isinstance(x.published, str) else 0
                    useful = x.useful * abs(true)
                    assert_covers((x.value, x.error), true, useful, slack=slack, rtol=x.rtol)

    def test_the_table_of_the_manual(self):
        """The published value of a row identifies its comparison."""
        rows = re.findall(r"(?m)^\|.*\| (\S+) \| (\S+) ± (\S+) \|", PAGE.read_text("utf-8"))
        self.assertEqual(len(rows), 10)
        results = {}
        for solve in PROBLEMS.values():
            with contextlib.suppress(unittest.SkipTest):
                for x in solve():
                    results.setdefault(str(x.published), x)
        for published, value, error in rows:
            x = results[published]
            with self.subTest(published, value=x.value, error=x.error):
                assert_covers((x.value, x.error), float(value), slack=find_last_unit(value))
                self.assertLess(abs(np.log10(x.error / float(error))), 1)


if __name__ == "__main__":
    unittest.main()
