"""Writes a traced truth value as the condition of an event, so that the solver can locate it."""

from collections.abc import Sequence

from hillsweep._errors import job_error
from hillsweep._trace.graph import Node

_RELATIONS = {"lt": ("<", ">="), "eq": ("==", "!=")}  # and their negations
Pattern = str | bool  # text with a field for each operand, or a constant


def _join(word: str, x: Pattern, y: Pattern) -> Pattern:
    for constant, other in (x, y), (y, x):
        if isinstance(constant, bool):
            return other if constant == (word == "and") else constant
    return f"({x} {word} {y})"


class Condition:
    """Python's `and`, `or` and `if` reach the graph as `where`, and NumPy's masks as products."""

    def __init__(self, path: str, root: Node) -> None:
        self._path = path
        self.operands: list[Node] = []  # of the comparisons
        self._pattern = self._write(root, False)
        if isinstance(self._pattern, bool):  # as for an event that a constant switches off
            self.operands = [root]
            self._pattern = "{0} > 0.5"

    def _write_choice(self, test: Node, x: Node, y: Node, is_negated: bool) -> Pattern:
        """In `a and b`, the value of the second branch is a itself, which is false there."""
        first = not is_negated if x is test else self._write(x, is_negated)
        second = is_negated if y is test else self._write(y, is_negated)
        if first is True:
            return _join("or", self._write(test, False), second)
        if second is True:
            return _join("or", self._write(test, True), first)
        taken = _join("and", self._write(test, False), first)
        return _join("or", taken, _join("and", self._write(test, True), second))

    def _write(self, node: Node, is_negated: bool) -> Pattern:
        if node.op == "constant" and node.value in (0, 1):
            return bool(node.value) != is_negated
        if node.op == "not":
            return self._write(node.operands[0], not is_negated)
        if node.op == "where":
            test, x, y = node.operands
            return self._write_choice(test, x, y, is_negated)
        if node.op in ("and", "mul", "or"):
            word = "or" if (node.op == "or") != is_negated else "and"
            return _join(word, *(self._write(x, is_negated) for x in node.operands))
        if node.op not in _RELATIONS:
            fault = "the function must return a comparison, such as y[0] < 0"
            hint = "to detect its zeros as SciPy does, pass it in place of the whole event"
            raise job_error(self._path, fault, hint)
        self.operands += node.operands
        count = len(self.operands)
        return f"{{{count - 2}}} {_RELATIONS[node.op][is_negated]} {{{count - 1}}}"

    def format(self, operands: Sequence[str]) -> str:
        return str(self._pattern).format(*operands)
