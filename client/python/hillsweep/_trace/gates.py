"""The *gates* of a graph: the operations that can switch a term on and off along a solution."""

from collections.abc import Iterable

from hillsweep._trace.graph import ROUNDINGS, STATE, TIME, Node
from hillsweep._trace.sampling import Sampled

SWITCHES = frozenset({"lt", "eq", "min", "max", "abs", "sign"})
SMOOTH = frozenset({"exp", "exp2", "tanh", "erf", "erfc"})  # may be negligible nearly everywhere
_GATES = SWITCHES | SMOOTH | ROUNDINGS | {"data"}


def list_gates(nodes: Iterable[Node]) -> list[Node]:
    varying = (x for x in nodes if x.op in _GATES and x.depends & (TIME | STATE))
    return [x for x in varying if not isinstance(x.value, Sampled)]  # its calls may be slow
