"""Lets a trace outlive the data of its interpolants, as in a loop that makes new splines.

That works if each call of such an interpolant is a plain *lookup* in a table of the job's "data".
"""

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from hillsweep._trace import tables
from hillsweep._trace.graph import Node
from hillsweep._trace.tables import Table


class Lookup(NamedTuple):
    """A use of a table."""

    position: int | None  # of the interpolant among the guarded values; None for other tables
    options: tables.Options = tables.PLAIN
    follows_time: bool = False  # the argument is an affine function of the time
    parts: list[Table] | None = None  # the result of Table.list_lookups


def _convert(interpolant: Any, lookup: Lookup) -> list[Table] | None:
    try:
        table = tables.convert(interpolant, lookup.options)
    except Exception:  # tracing reports it
        return None
    return table.list_lookups(lookup.follows_time) if table.is_valid() else None


def renew(
    lookups: Sequence[Lookup], interpolants: Mapping[int, Any]
) -> tuple[list[Lookup], dict[Table, Table]] | None:
    """The lookups for new interpolants at these positions, and what replaces each old table.

    None if the equations would change in other ways too.
    """
    renewed = []
    replacements: dict[Table, Table] = {}
    converted: dict[Any, list[Table] | None] = {}
    for lookup in lookups:
        parts = lookup.parts
        if lookup.position is not None and lookup.position in interpolants:
            if lookup[:3] not in converted:
                converted[lookup[:3]] = _convert(interpolants[lookup.position], lookup)
            parts = converted[lookup[:3]]
            if parts is None or lookup.parts is None or len(parts) != len(lookup.parts):
                return None
        for old, new in zip(lookup.parts or (), parts or (), strict=True):
            if replacements.setdefault(old, new) is not new:  # equal tables have become one
                return None
        renewed.append(lookup._replace(parts=parts))
    return renewed, replacements


def replace_tables(nodes: list[Node], replacements: Mapping[Any, Table]) -> dict[Node, Node]:
    """The copies of sorted nodes, with other tables."""
    copies: dict[Node, Node] = {}
    for x in nodes:
        value = replacements.get(x.value, x.value) if x.op == "data" else x.value
        operands = tuple([copies[y] for y in x.operands])
        copies[x] = Node(x.index, x.op, operands, value) if operands else x
    return copies
