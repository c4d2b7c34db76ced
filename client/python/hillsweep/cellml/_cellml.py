"""Converts a CellML file to Myokit's model, and adds what that conversion loses: the units of time
of the components, the meaning of an initial value that names a variable, and undefined cases."""

from pathlib import Path
from typing import Any

import myokit
from lxml import etree
from myokit.formats import cellml
from myokit.formats.cellml import v1, v2

_MATHML = f"{{{cellml.NS_MATHML}}}"
_PARSERS = {
    cellml.NS_CELLML_1_0: v1.CellMLParser,
    cellml.NS_CELLML_1_1: v1.CellMLParser,
    cellml.NS_CELLML_2_0: v2.CellMLParser,
}

# Below, a `declared` variable belongs to the CellML document. Myokit's model has only those that
# define a value or convert a unit.


def _get_name(declared: Any) -> str:
    return f"{declared.component().name()}.{declared.name()}"


def _list_declared(document: Any) -> list[Any]:
    return [declared for component in document for declared in component]


def _list_connected(document: Any, declared: Any) -> list[Any]:
    """The variables that have the same value, including this one, in the order of the file."""
    if isinstance(declared, v1.Variable):
        return [x for x in _list_declared(document) if x.value_source() is declared.value_source()]
    connected = {declared, *declared.connected_variables()}
    return [x for x in _list_declared(document) if x in connected]


def _find_source(declared: Any) -> Any:
    """The connected variable that defines the value."""
    if isinstance(declared, v1.Variable):
        return declared.value_source()
    return declared.rhs_variable() or declared


def _find_factor(source: Any, target: Any) -> float:
    """Converts a value from the unit of one declared variable to that of another."""
    units = (x.units().myokit_unit() for x in (source, target))
    try:
        return float(myokit.Unit.conversion_factor(*units).value())
    except myokit.IncompatibleUnitError:
        names = f'"{_get_name(source)}" and "{_get_name(target)}"'
        raise ValueError(f"the connected variables {names} have incompatible units") from None


def _scale(expression: Any, factor: float) -> Any:
    return expression if factor == 1 else myokit.Multiply(expression, myokit.Number(factor))


# ---- units of time


def _list_bound_variables(root: Any, component: Any) -> list[Any]:
    """The variables with respect to which a component takes derivatives."""
    path = f"{{*}}component[@name='{component.name()}']//{{*}}bvar/{{*}}ci"
    return [component.variable(x.text.strip()) for x in root.iterfind(path)]


def _choose_clock(times: list[Any]) -> Any:
    """The declared time in whose unit the job counts. CellML 2.0 gives it no source."""
    if isinstance(times[0], v1.Variable):
        return times[0].value_source()
    return next((x for x in times if not any(y.is_state() for y in x.component())), times[0])


def _convert_rates(component: Any, factor: float) -> None:
    """`factor` is the number of the component's units of time in one unit of the job."""
    for variable in component.variables():
        rates = {x: _scale(x, 1 / factor) for x in variable.rhs().walk(myokit.Derivative)}
        rhs = variable.rhs().clone(subst=rates)
        variable.set_rhs(_scale(rhs, factor) if variable.is_state() else rhs)


def _convert_times(model: Any, times: list[Any], clock: Any) -> None:
    """Replaces each time by a multiple of the clock. The result does not depend on which of them
    Myokit has bound, which differs from run to run."""
    time = myokit.Name(model.time())
    multiples = {
        myokit.Name(model.get(_get_name(x))): _scale(time, _find_factor(clock, x))
        for x in times
        if model.has_variable(_get_name(x))
    }
    for variable in model.variables():
        variable.set_rhs(variable.rhs().clone(subst=multiples))
    for name in multiples.keys() - {time}:
        name.var().parent().remove_variable(name.var())


def _unify_time(root: Any, document: Any, model: Any) -> None:
    bound = {x.name(): found for x in document if (found := _list_bound_variables(root, x))}
    if not bound:
        return
    times = _list_connected(document, next(iter(bound.values()))[0])
    clock = _choose_clock(times)
    if all(_find_factor(clock, x) == 1 for x in times):
        return
    for name, variables in bound.items():
        if any(_find_factor(variables[0], x) != 1 for x in variables):
            raise ValueError(f'the component "{name}" has derivatives in several units of time')
        _convert_rates(model.get(name), _find_factor(clock, variables[0]))
    _convert_times(model, times, clock)


# ---- initial values that name a variable


def _take_initial_names(document: Any) -> dict[Any, Any]:
    """The variable that each such initial value names. A number takes its place in the document."""
    named = {}
    for declared in _list_declared(document):
        is_own = isinstance(declared, v1.Variable) or declared.initial_value_variable() is declared
        if is_own and isinstance(declared.initial_value(), myokit.Name):
            named[declared] = declared.initial_value().var()
            declared.set_initial_value(0)
    return named


def _write_initial_value(model: Any, declared: Any, named: Any) -> Any:
    """The value in the unit of the source of `declared`, as a multiple of a constant or a state."""
    source = _find_source(named)
    variable = model.get(_get_name(source)) if model.has_variable(_get_name(source)) else None
    if variable is None or not (variable.is_state() or variable.is_constant()):
        raise ValueError(
            f'the initial value of "{_get_name(declared)}" is "{named.name()}", which is neither a '
            "constant nor a state variable"
        )
    factor = _find_factor(source, named) * _find_factor(declared, _find_source(declared))
    return _scale(myokit.Name(variable), factor)


def _complete_cases(root: Any) -> None:
    """A piecewise is undefined where no condition holds, whereas Myokit would make it 0."""
    for cases in list(root.iter(f"{_MATHML}piecewise")):
        if cases.find(f"{_MATHML}otherwise") is None:
            etree.SubElement(etree.SubElement(cases, f"{_MATHML}otherwise"), f"{_MATHML}notanumber")


def read_model(path: Path) -> tuple[Any, dict[Any, Any]]:
    """Myokit's model, and the initial values that replace those of some states and constants. In
    these expressions, a state stands for its own initial value."""
    try:
        root = etree.parse(str(path.resolve()), etree.XMLParser(remove_comments=True)).getroot()
    except etree.XMLSyntaxError as error:
        raise ValueError(f"the XML is invalid: {error}") from None
    if (parser := _PARSERS.get(etree.QName(root).namespace)) is None:
        raise ValueError("the file is not a CellML document of version 1.0, 1.1 or 2.0")
    _complete_cases(root)
    document = parser().parse(root)
    named = _take_initial_names(document)
    model = document.myokit_model()
    _unify_time(root, document, model)
    return model, {
        model.get(_get_name(_find_source(x))): _write_initial_value(model, x, name)
        for x, name in named.items()
    }
