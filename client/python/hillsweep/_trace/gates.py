"""The *gates* of a graph: the operations that can switch a term on and off along a solution."""

from __future__ import annotations

import functools
from collections.abc import Collection, Iterable

from hillsweep._trace.graph import STATE, TIME, Graph, Node, sort
from hillsweep._trace.sampling import Sampled

SWITCHES = frozenset({"lt", "eq", "min", "max", "abs", "sign"})
# A term with one of these operations may also be negligible nearly everywhere.
_OTHERS = frozenset({"exp", "exp2", "tanh", "erf", "erfc", "floor", "ceil", "round", "data"})
PROBE = "probe_"  # the variable whose rate is the result of sum_unused
_UNUSED_MAX = 32  # a probe with all gates of a lattice would cost far more than the job


def list_gates(nodes: Iterable[Node]) -> list[Node]:
    gates = (x for x in nodes if x.op in SWITCHES or x.op in _OTHERS)
    varying = (x for x in gates if x.depends & (TIME | STATE))
    return [x for x in varying if not isinstance(x.value, Sampled)]  # its calls may be slow


def sum_unused(graph: Graph, used: list[Node], names: Collection[str]) -> Node | None:
    """The sum of the gates that are not in `used`, and that need only the named variables.

    If a trace has lost the only effect of a branch, its equations lack the branch too. A further
    variable with this rate makes the steps of an integration resolve that branch.
    """
    unused = set(list_gates(graph.list_nodes())).difference(used)
    unknown: set[Node] = set()
    for x in sort(unused):
        is_unnamed = x.op == "variable" and x.value not in names
        if is_unnamed or isinstance(x.value, Sampled) or not unknown.isdisjoint(x.operands):
            unknown.add(x)
    # This order has the operands first, so that a maximum over a lattice adds no further gates.
    ordered = sorted(unused - unknown, key=lambda x: (x.depends & STATE, x.depth, x.index))
    terms = [graph.apply("re", x) for x in ordered[:_UNUSED_MAX]]
    return functools.reduce(functools.partial(graph.apply, "add"), terms) if terms else None
