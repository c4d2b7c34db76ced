"""Solves systems of ordinary differential equations over grids of parameters, with an error bound
or estimate for every number.

`solve` sweeps a grid, and `plan` prepares equations for fits and scattered points. `odeint` and
`solve_ivp` replace SciPy's functions, and sweep each argument that is wrapped in `axis`. `connect`
submits jobs to other machines, and `load` reads stored results.

>>> import numpy as np
>>> import hillsweep as hs
>>> chart = hs.solve("x'' + (a + q*cos(2*t))*x = 0", start={"x": 1, "x'": 0}, t=10,
...                  q=np.linspace(0, 4, 50), a=np.linspace(-2, 7, 60), output={"F": "x(10)"})
>>> chart["F"].shape
(50, 60)
>>> bool(chart.error["F"].max() < 1e-6)
True
"""

from hillsweep._core import JobError
from hillsweep._core import version as __version__
from hillsweep._errors import JobWarning
lazy from hillsweep._boundaries import Boundaries, boundaries
lazy from hillsweep._chart import Chart, load
lazy from hillsweep._curve import Curve
lazy from hillsweep._ivp.arguments import axis
lazy from hillsweep._ivp.fallback import FallbackWarning
lazy from hillsweep._ivp.interface import odeint, solve_ivp
lazy from hillsweep._plan import Plan, plan
lazy from hillsweep._points import Points, PointsWarning
lazy from hillsweep._remote.broker import Broker, Job, connect
lazy from hillsweep._solve import solve
lazy from hillsweep._trace.errors import TraceError
lazy from hillsweep.cellml import read_cellml
lazy from hillsweep.sbml import read_sbml

__all__ = [
    "Boundaries",
    "Broker",
    "Chart",
    "Curve",
    "FallbackWarning",
    "Job",
    "JobError",
    "JobWarning",
    "Plan",
    "Points",
    "PointsWarning",
    "TraceError",
    "__version__",
    "axis",
    "boundaries",
    "connect",
    "load",
    "odeint",
    "plan",
    "read_cellml",
    "read_sbml",
    "solve",
    "solve_ivp",
]
