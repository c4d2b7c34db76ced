"""Evaluates a wide graph, such as that of a lattice, with one call of NumPy for many nodes.

A batch consists of the nodes that have the same depth and the same operation.
"""

import itertools
import operator
from collections.abc import Iterable, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from hillsweep._trace.graph import ALWAYS_REAL, CUT, Node

_WIDTH_MIN = 16  # nodes for each level of depth; graph.evaluate is faster for fewer
_get_index, _get_operands = operator.attrgetter("index"), operator.attrgetter("operands")


def is_wide(roots: list[Node], nodes: list[Node]) -> bool:
    return len(nodes) >= _WIDTH_MIN * (1 + max(x.depth for x in roots))


def _list_indices(nodes: Iterable[Node]) -> NDArray[np.intp]:
    return np.fromiter(map(_get_index, nodes), np.intp)


def evaluate(
    roots: list[Node],
    nodes: list[Node],
    variables: Mapping[str, Any],
    operations: Mapping[str, Any],
) -> NDArray[Any]:
    """The values of the roots, with a column for each time; otherwise like graph.evaluate."""
    batches: dict[tuple[int, str, bool], list[Node]] = {}
    for node in nodes:
        batches.setdefault((node.depth, node.op, node.is_complex), []).append(node)
    dtype = complex if any(is_complex for _, _, is_complex in batches) else float
    table = np.empty((nodes[-1].index + 1, len(variables["t"])), dtype)  # a row for each node
    vectors: dict[Node, NDArray[Any]] = {}
    for (_, op, is_complex), batch in sorted(batches.items()):
        values = table if is_complex or op in ALWAYS_REAL else table.real
        if op == "vector":
            vectors |= {x: values[_list_indices(x.operands)] for x in batch}
        elif op in ("constant", "variable"):
            for x in batch:
                table[x.index] = x.value if op == "constant" else variables[x.value]
        elif op in ("dot", "data"):
            for x in batch:
                is_dot = op == "dot"
                operands = [vectors[y] if is_dot else values[y.index] for y in x.operands]
                table[x.index] = x.value(*operands)
        else:
            indices = _list_indices(itertools.chain.from_iterable(map(_get_operands, batch)))
            operands = list(values[indices.reshape(len(batch), -1).T])
            if op in CUT and values.dtype == complex:
                operands[0] += 0j  # as in the job, which has no -0
            table[_list_indices(batch)] = operations[op](*operands)
    return table[_list_indices(roots)]
