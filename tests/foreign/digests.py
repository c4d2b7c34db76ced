"""Prints, as JSON, a hash of the results of each shipped example and of each elementary function.

With --coarse, evenly spaced axes have at most 12 values, which suits an emulator. The examples in
systems/ take long, so they are always coarse.
"""

import hashlib
import json
import sys
import warnings
from pathlib import Path

import hillsweep as hs

EXAMPLES = Path(__file__).resolve().parents[2] / "client/examples"
FUNCTIONS = (
    "exp(q) exp2(q) expm1(q) log(q) log2(q) log10(q) log1p(q) cbrt(q) q^1.7 hypot(q,a) sin(1e9*q) "
    "cos(q) tan(q) asin(q/9) acos(q/9) atan(q) atan2(q,a) sinh(q) cosh(q) tanh(q) sech(q) asinh(q) "
    "acosh(q) atanh(q/9) erf(q) erfc(q) mod(q,0.3)"
)


def digest(chart):
    arrays = [*chart.values(), *chart.error.values(), *chart.axes.values(), chart.status]
    return hashlib.sha256(b"".join(array.tobytes() for array in arrays)).hexdigest()


def solve_example(file):
    if "--coarse" not in sys.argv and file.parent.name not in ("systems", "noise"):
        return hs.solve(file)
    grid = json.loads(file.read_text(encoding="utf-8")).get("grid", {})
    for axis in grid.values():
        if isinstance(axis, dict) and "count" in axis:
            axis["count"] = min(axis["count"], 12)
    return hs.solve(file, grid=grid) if grid else hs.solve(file)


def solve_function(text):
    """Some arguments are outside the domain, so that the bits of NaN are compared, too."""
    grid = {"q": {"from": -1, "to": 9.5, "count": 300}, "a": [1, 2]}
    output = {"F": f"{text} + 1e-30*z(1)"}
    equation = "z'' + (a + q*cos(2*t))*z = 0"
    return hs.solve(equation, start={"z": 1, "z'": 0}, t=1, grid=grid, output=output)


warnings.simplefilter("ignore")
files = sorted(file.relative_to(EXAMPLES).as_posix() for file in EXAMPLES.rglob("*.json"))
digests = {file: digest(solve_example(EXAMPLES / file)) for file in files}
digests |= {text: digest(solve_function(text)) for text in FUNCTIONS.split()}
print(json.dumps(digests, indent=1))
