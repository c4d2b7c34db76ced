"""An entry of a corpus file, in the forms that the solvers need. Its keys are:

name, source
equations   "x' = ..." or "x'' = ..."; the right-hand sides are evaluated as Python code
start       the initial value of each first-order state
t           the final time
axes        the ranges of two parameters
shape       optional: the number of values of each parameter; heyoka needs a multiple of 16 points
samples     optional: the outputs are time series of this length, not final states
event       optional: {"when": "... < 0", "set": {state: expression}}
stiff       optional: if true, only CVODE is compared
"""

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import hillsweep as hs
import numpy as np
from numpy.typing import NDArray

Array = NDArray[Any]
Entry = dict[str, Any]
# Takes the time, the state and the parameters, and writes the derivatives to its last argument.
Rates = Callable[[float, Array, Array, Array], None]

SHAPE = (24, 16)
SOLVED = (1, 4)  # the statuses "done" and "limited by round-off"
SETUP_SPAN = 1e-12  # the time of a run over this fraction of the span counts as setup
FUNCTIONS = ("sin", "cos", "exp", "log", "tanh", "cosh", "sqrt")


def list_points(axes: Iterable[Array]) -> Array:
    return np.stack(np.meshgrid(*axes, indexing="ij"), -1).reshape(-1, 2)


class Model:
    """All solvers return its solution as an array indexed by point, time and state."""

    def __init__(self, entry: Entry) -> None:
        self.entry, self.name, self.end = entry, entry["name"], float(entry["t"])
        self.equations = entry["equations"]
        self.rates: dict[str, str] = {}  # in first-order form
        for equation in self.equations:
            left, right = equation.split(" = ")
            if left.endswith("''"):
                self.rates[left[:-2]] = left[:-1]
            self.rates[left[:-1]] = right
        self.start, self.size = np.array(entry["start"], float), len(self.rates)
        self.axes = self.make_axes(entry.get("shape", SHAPE))
        self.points = list_points(self.axes.values())
        self.is_series, self.is_stiff = "samples" in entry, entry.get("stiff", False)
        self.is_smooth = "abs" not in str(self.rates)
        self.times = np.linspace(0, self.end, entry["samples"]) if self.is_series else np.array([self.end])
        self.event = entry.get("event")

    def make_axes(self, shape: Sequence[int]) -> dict[str, Array]:
        return {name: np.linspace(*ends, n) for (name, ends), n in zip(self.entry["axes"].items(), shape, strict=True)}

    def list_event_expressions(self) -> list[str]:
        """Returns the function that falls through zero at the event, and then each new state."""
        event = self.event or {"when": "1 < 0", "set": {}}
        return [event["when"].removesuffix(" < 0"), *(event["set"].get(name, name) for name in self.rates)]

    def evaluate(self, texts: Iterable[str], module: Any, symbols: Sequence[Any]) -> list[Any]:
        """Builds expressions of SymPy or heyoka from symbols for the states, the parameters and t."""
        scope = {name: getattr(module, name) for name in FUNCTIONS}
        scope.update(zip([name.replace("'", "_") for name in [*self.rates, *self.axes, "t"]], symbols, strict=True))
        for power, product in ("3", r"(\1^2*\1)"), ("4", r"((\1^2)^2)"):  # heyoka's pow fails at 0
            texts = [re.sub(rf"(\w+'?|\w*\([^()]*\))\^{power}(?![\d.])", product, text) for text in texts]
        return [eval(text.replace("'", "_").replace("^", "**"), scope) for text in texts]

    def solve(self, tolerance: float, **options: Any) -> hs.Chart:
        """Solves with hillsweep. The options may replace the axes."""
        suffix = "" if self.is_series else f"({self.end})"
        output = {f"out{i}": name + suffix for i, name in enumerate(self.rates)}
        if self.event:
            options["events"] = {"reset": self.event}
        return hs.solve(self.equations, start=dict(zip(self.rates, self.start, strict=True)), output=output,
                        t=self.times if self.is_series else self.end, tolerance=tolerance, threads=1,
                        **self.axes | options)

    def to_array(self, result: Any) -> Array:
        """Returns the outputs of a peer's array, of a chart or of a chart's errors, in the same layout."""
        if isinstance(result, np.ndarray):
            return result
        return np.stack([result[f"out{i}"].reshape(-1, len(self.times)) for i in range(len(result))], -1)
