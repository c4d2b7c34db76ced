"""Reads an SBML file, and removes its submodels with libSBML's converter."""

import re
from pathlib import Path
from typing import Any
from xml.parsers import expat

import libsbml

from hillsweep._errors import job_error

_DEPTH_MAX = 1000  # of XML elements; libSBML recurses without a limit
_DRAWING = re.compile("[Pp]ackage '?(layout|render)")
_SUPPORTED_PACKAGES = ("comp", "l3v2extendedmath")
# libSBML's errors about parts that do not affect the equations, selected by their symbolic names.
_IGNORED_PART = re.compile(
    "Notes|Annotation|RDF|ModelHistory|Metaid|SBOTerm|Unit|Celsius|Constraint|Encoding|NotUTF8"
    "|XMLDecl$"
)
_IGNORED_ERRORS = {
    x
    for name, x in vars(libsbml).items()
    if isinstance(x, int) and _IGNORED_PART.search(name) and not re.search("OnlySubs|Check", name)
}
_IGNORED_ELEMENT = re.compile("<(notes|annotation)>")


def _check_xml(path: Path, checked: set[Path]) -> None:
    """Refuse whatever could make libSBML open a URL, here and in the files of submodels."""
    depth = 0
    checked.add(path.resolve())

    def refuse_doctype(*_: object) -> None:
        raise job_error(str(path), "an SBML file must not have a DOCTYPE", "remove it")

    def check_source(source: str) -> None:
        file = path.parent / source.removeprefix("file:")
        if re.search(r"[:?]|^[/\\]{2}", source.removeprefix("file:")) or not file.is_file():
            text = f"the externalModelDefinition {source!r} is not a local file"
            raise job_error(str(path), text, "save that model beside this one, and name its file")
        if file.resolve() not in checked:
            _check_xml(file, checked)

    def enter(tag: str, attributes: dict[str, str]) -> None:
        nonlocal depth
        depth += 1
        if depth > _DEPTH_MAX:
            raise job_error(str(path), f"the elements are nested more than {_DEPTH_MAX} deep")
        if tag.endswith("externalModelDefinition"):
            for source in (x for key, x in attributes.items() if key.endswith("source")):
                check_source(source)

    def leave(tag: str) -> None:
        nonlocal depth
        depth -= 1

    parser = expat.ParserCreate()
    parser.StartDoctypeDeclHandler = refuse_doctype
    parser.StartElementHandler, parser.EndElementHandler = enter, leave
    try:
        parser.Parse(path.read_bytes(), True)
    except (expat.ExpatError, LookupError) as error:
        hint = "if it is an archive, extract the SBML file first"
        raise job_error(str(path), f"the file is not valid XML: {error}", hint) from None


def _is_harmless(error: Any, text: str) -> bool:
    if error.getPackage() in ("layout", "render") or _DRAWING.search(text):
        return True
    if error.getErrorId() == libsbml.NotSchemaConformant:
        return bool(_IGNORED_ELEMENT.search(text))
    return error.getErrorId() in _IGNORED_ERRORS and not error.isFatal()


def _check_log(document: Any, path: str) -> None:
    for error in map(document.getError, range(document.getNumErrors())):
        text = " ".join(error.getMessage().split())
        if (error.isError() or error.isFatal()) and not _is_harmless(error, text):
            raise job_error(f"{path}:{error.getLine()}", f"libSBML rejects the model: {text}")


def _check_packages(document: Any, path: str) -> None:
    """A flux balance model has no dynamics, although its package is not marked as required."""
    for plugin in map(document.getPlugin, range(document.getNumPlugins())):
        name = plugin.getPackageName()
        is_required = document.getLevel() > 2 and document.getPackageRequired(name)
        if name == "fbc":
            is_required = document.getModel().getPlugin(name).getNumObjectives() > 0
        if is_required and name not in _SUPPORTED_PACKAGES:
            raise job_error(path, f'the SBML package "{name}" is not supported')


def _convert(document: Any, path: str, converter: str) -> None:
    properties = libsbml.ConversionProperties()
    properties.addOption(converter, True)
    if document.convert(properties) != libsbml.LIBSBML_OPERATION_SUCCESS:
        _check_log(document, path)
        raise job_error(path, f'libSBML\'s converter "{converter}" failed on this model')


def read_document(path: str) -> Any:
    """Return an SBMLDocument with one flat model."""
    _check_xml(Path(path), set())
    document = libsbml.readSBMLFromFile(str(Path(path).absolute()))
    _check_log(document, path)
    if document.getModel() is None:
        raise job_error(path, "the file contains no model")
    _check_packages(document, path)
    if document.isPackageEnabled("comp"):
        _convert(document, path, "flatten comp")
    return document
