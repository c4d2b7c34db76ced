"""The warning of a failed odeint, for scripts that have imported SciPy."""

from scipy.integrate import ODEintWarning

from hillsweep import _points


class PointsWarning(_points.PointsWarning, ODEintWarning):  # type: ignore[misc,unused-ignore]
    """A warning that a filter for either base class selects."""
