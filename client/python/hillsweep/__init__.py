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

from hillsweep._boundaries import Boundaries, boundaries
from hillsweep._broker import Broker, Job, connect
from hillsweep._chart import Chart, load
from hillsweep._core import JobError
from hillsweep._core import version as __version__
from hillsweep._curve import Curve
from hillsweep._errors import JobWarning
from hillsweep._ivp.arguments import axis
from hillsweep._ivp.fallback import FallbackWarning
from hillsweep._ivp.interface import odeint, solve_ivp
from hillsweep._plan import Plan, plan
from hillsweep._points import Points, PointsWarning
from hillsweep._solve import solve
from hillsweep._trace.errors import TraceError
from hillsweep.cellml import read_cellml
from hillsweep.sbml import read_sbml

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
