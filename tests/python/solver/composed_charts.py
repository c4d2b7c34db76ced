"""Solves charts that must get composed transition maps, and compares them with Taylor series."""

import warnings

import hillsweep as hs
import numpy as np
import work
from true_values import assert_covers


def solve_by_maps(equations, share=0.9, **keys):
    """At least this share of the points must come from the maps."""
    with warnings.catch_warnings(action="ignore"):
        chart, tally = work.solve_and_count(equations, **keys)
    found = tally["maps"].finished / chart.status.size
    if found < share:
        raise AssertionError(f"maps gave {found:.0%} of the points: {dict(tally)}")
    return chart


def compare_with_taylor(equations, output, share=0.9, stride=7, **keys):
    """Integrates a sample of the points. The axes are the arrays other than `t`."""
    keys["output"] = output if isinstance(output, dict) else {"F": output}
    chart = solve_by_maps(equations, share, **keys)
    axes = {k: x[::stride] for k, x in keys.items() if isinstance(x, np.ndarray) and k != "t"}
    at = (slice(None, None, stride),) * len(axes)
    with warnings.catch_warnings(action="ignore"):
        true = hs.solve(equations, **keys | axes | {"solver": "taylor", "tolerance": 1e-12})
    for name in keys["output"]:
        result = chart[name][at], chart.error[name][at]
        useful = 1e3 * (keys.get("tolerance", 1e-9) * abs(true[name]).max() + true.error[name])
        assert_covers(result, true[name], useful, slack=true.error[name])
    return chart
