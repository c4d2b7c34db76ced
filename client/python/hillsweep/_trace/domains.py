"""Keeps track of undefined values that a function reacts to, but does not return.

A trace assumes that no exception handler is entered, and that np.isnan is false. The integration
must fail wherever that is untrue. It does so by itself if the undefined value reaches a result. For
other values, the trace gets a condition whose changes the solver locates, however brief they are.
"""

import functools
import math
import sys
from collections.abc import Iterable

from hillsweep._trace.graph import CONDITIONS, ROUNDINGS, Graph, Node, sort

_EXPONENT_MAX = math.log(sys.float_info.max)
_DOMAINS = {
    **dict.fromkeys(("sqrt", "log", "log2", "log10"), (0, math.inf)),
    **dict.fromkeys(("asin", "acos", "atanh"), (-1, 1)),
    **dict.fromkeys(("exp", "expm1"), (-math.inf, _EXPONENT_MAX)),
    **dict.fromkeys(("sinh", "cosh"), (-_EXPONENT_MAX, _EXPONENT_MAX)),
    "exp2": (-math.inf, sys.float_info.max_exp),
    "log1p": (-1, math.inf),
    "acosh": (1, math.inf),
}
_HIDING = CONDITIONS | ROUNDINGS | {"where", "min", "max", "sign"}  # may drop a NaN


def _find_propagating(results: list[Node]) -> set[Node]:
    """The nodes that make a result undefined whenever they are undefined."""
    found = set(results)
    for node in reversed(sort(results)):
        if node in found and node.op not in _HIDING:
            found.update(node.list_used())
    return found


def _join(graph: Graph, conditions: Iterable[Node]) -> Node:
    """The condition that any of these holds."""
    either = functools.partial(graph.apply, "or")
    return functools.reduce(either, dict.fromkeys(conditions), graph.constant(0))


def _list_outside(graph: Graph, x: Node, low: float, high: float) -> list[Node]:
    below = [graph.apply("lt", x, graph.constant(low))] if low > -math.inf else []
    return below + ([graph.apply("lt", graph.constant(high), x)] if high < math.inf else [])


def _list_violations(graph: Graph, node: Node) -> list[Node]:
    """The conditions under which an operation is undefined although its operands are defined."""
    if node.is_complex or node.op == "variable":
        return []
    if node.op == "constant":
        return [graph.constant(math.isnan(node.value))]
    x, last, zero = node.operands[0], node.operands[-1], graph.constant(0)
    if node.op == "data":
        if not hasattr(node.value, "outside"):  # any use has it sampled, which finds its exceptions
            return _list_outside(graph, node, -math.inf, 1e300)
        if node.value.outside != "error":
            return []
        pairs = zip(node.operands, node.value.axes, strict=True)
        return [test for z, axis in pairs for test in _list_outside(graph, z, axis[0], axis[-1])]
    if node.op in ("asin", "acos") and x.op in ("sin", "cos"):  # touches the ends of the domain
        return []
    if node.op == "pow":
        is_fraction = graph.apply("lt", graph.apply("floor", last), last)
        return [graph.apply("and", graph.apply("lt", x, zero), is_fraction)]
    poles = [graph.apply("eq", last, zero)] if node.op in ("div", "log", "log2", "log10") else []
    return poles + _list_outside(graph, x, *_DOMAINS.get(node.op, (-math.inf, math.inf)))


def _find_undefined(graph: Graph, roots: list[Node], ignored: set[Node]) -> Node:
    """The condition that a root is undefined, other than through one of the ignored nodes."""
    undefined: dict[Node, Node] = {}
    for node in sort(roots):
        inherited = [undefined[x] for x in node.list_used()]
        if node in ignored or node.op in CONDITIONS:
            undefined[node] = graph.constant(0)
        elif node.op == "where":
            undefined[node] = graph.apply("where", node.operands[0], *inherited[1:])
        else:
            undefined[node] = _join(graph, inherited + _list_violations(graph, node))
    return _join(graph, (undefined[x] for x in roots))


def restrict(graph: Graph, results: list[Node], required: list[list[Node]]) -> list[Node]:
    """The results of a path, made undefined wherever a required value is.

    Each element of `required` holds the values of one call, which succeeds or fails as a whole.
    """
    if not required:
        return results
    propagating = _find_propagating(results)
    hidden = [nodes[0] for nodes in required if nodes and propagating.isdisjoint(nodes)]
    condition = _find_undefined(graph, hidden, propagating)
    term = graph.apply("where", condition, graph.constant(math.nan), graph.constant(0))
    return [graph.apply("add", results[0], term), *results[1:]]
