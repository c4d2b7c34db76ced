"""Selects an output by the text of its formula, as in chart["max(x)"]."""

from collections.abc import Mapping, Sequence
from typing import Any

Formulas = dict[str, str]  # the names of the outputs, by their formulas without spaces


def _normalise(formula: object) -> str:
    return "".join(formula.split()) if isinstance(formula, str) else ""


def list_formulas(output: Any, names: Sequence[str]) -> Formulas:
    """The formulas in a job's key "output". `names` are those of the job's outputs, in order."""
    if isinstance(output, Mapping):
        stems = [key.partition("[")[0] for key in output]
        # The formula of only some elements must not select the whole array.
        pairs = [(a, x) for a, x in zip(stems, output.values(), strict=True) if stems.count(a) == 1]
    else:
        texts = output if isinstance(output, list | tuple) else [output]
        pairs = list(zip(names, texts, strict=True)) if len(texts) == len(names) else []
    return {_normalise(x): name for name, x in reversed(pairs) if _normalise(x) and name in names}


class Outputs(dict[str, Any]):
    """Arrays by the names of their outputs. A formula selects one too, but is not a key."""

    __slots__ = ("formulas",)

    def __init__(self, arrays: Any, formulas: Formulas | None = None) -> None:
        super().__init__(arrays)
        self.formulas = {} if formulas is None else formulas

    def __missing__(self, formula: str) -> Any:
        name = find_name(self, formula)
        if name not in self:
            raise KeyError(formula)
        return self[name]

    def __reduce__(self) -> tuple[Any, ...]:
        return Outputs, (dict(self), self.formulas)


def find_name(arrays: Mapping[str, Any], text: str) -> str:
    """The name of the output that has this formula; any other text is returned as it is."""
    if text in arrays or not isinstance(arrays, Outputs):
        return text
    return arrays.formulas.get(_normalise(text), text)
