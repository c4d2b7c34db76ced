"""Reads a file with Myokit, and refuses the models whose gaps Myokit would fill by guessing."""

import re
import warnings
from pathlib import Path
from typing import Any, NamedTuple

import myokit

from hillsweep._errors import job_error, warn
from hillsweep.cellml import _cellml, _pacing

# With these warnings, Myokit assumes the value 0, or the conversion factor 1.
_GUESS = re.compile("No value|no initial value|is not connected|unit conversion factor")
_SUMMARY = "More than one variable does not have a value"  # other warnings name the variables
_VARIABLE = re.compile(r'Variable\[@name="(\w+)"\] in Component\[@name="(\w+)"\]')


class Document(NamedTuple):
    """Myokit's model, and what it does not record."""

    model: Any
    is_cellml: bool
    initial_values: dict[Any, Any]  # see _cellml.read_model
    trains: list[_pacing.Train] | None  # of the pacing protocol


def _parse_mmt(lines: list[str]) -> Document:
    model, protocol, _ = myokit.parse(lines)  # the third part is a script, which is never run
    trains = None if protocol is None else _pacing.list_trains(protocol, lines)
    return Document(model, is_cellml=False, initial_values={}, trains=trains)


def _parse(path: Path, content: bytes) -> Document:
    if path.suffix.lower() == ".mmt" or content.lstrip().startswith(b"[["):
        document = _parse_mmt(content.decode("utf-8-sig", "replace").splitlines())
    else:
        model, initial_values = _cellml.read_model(path)
        document = Document(model, is_cellml=True, initial_values=initial_values, trains=None)
    if document.model is None or document.model.count_states() == 0:
        raise ValueError("the file has no differential equation")
    document.model.validate()
    return document


def _check_warning(document: Document, path: Path, text: str) -> None:
    """A variable without a value is an error only if the equations use it."""
    if not _GUESS.search(text):
        if not text.startswith(_SUMMARY):
            warn(f"{path.name}: {text}")
        return
    model, found = document.model, _VARIABLE.search(text)
    if found is None or not model.has_variable(name := f"{found[2]}.{found[1]}"):
        raise job_error(path.name, text, "correct the model")
    variable = model.get(name)
    is_initial = any(x.depends_on(variable.lhs()) for x in document.initial_values.values())
    if variable.is_state() or is_initial or list(variable.refs_by()):
        raise job_error(f'variable "{name}"', "the model gives it no value", "give it one there")
    variable.parent().remove_variable(variable)


def read_document(path: Path) -> Document:
    content = path.read_bytes()
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            document = _parse(path, content)
        except Exception as error:  # for some invalid files, Myokit raises Python's own exceptions
            raise job_error(path.name, f"cannot read the model: {error}") from None
    for text in dict.fromkeys(str(x.message) for x in caught if x.category is UserWarning):
        _check_warning(document, path, text)
    return document
