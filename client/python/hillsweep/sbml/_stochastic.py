"""Checks that the kinetic laws of a model are propensities, and that its amounts are molecules."""

import re
from typing import Any

from hillsweep._core import outputs_max
from hillsweep._errors import warn
from hillsweep._solve import solve
from hillsweep.sbml._formula import refuse
from hillsweep.sbml._system import System, find_names

_ROUNDING = 1e-9  # relative; the solver rounds an amount that is nearly whole
# These minus signs are no sign of a backward reaction: 1e-3, exp(-E), S^-1 and S*(S - 1).
_HARMLESS_MINUS = re.compile(r"\de-\d|exp\(-|\^\(?-|\b(\w+)\*\(\1 - 1\)")
_MAY_BE_NEGATIVE = re.compile(r"-|\blog\d*\(")


def check_reversible(system: System) -> None:
    """Refuse net rates. The flag alone says little, because many tools set it by default."""
    formulas = system.definitions | system.values | system.rates
    for reaction in system.model.getListOfReactions():
        if not reaction.getReversible():
            continue
        used = find_names([system.names[reaction.getId()]], formulas) & formulas.keys()
        if any(_MAY_BE_NEGATIVE.search(_HARMLESS_MINUS.sub("", formulas[x])) for x in used):
            text = "this reaction is reversible, and its kinetic law may be a net rate"
            hint = 'write a reaction with reversible="false" for each direction that it has'
            raise refuse(reaction, text, hint)


def _evaluate_amounts(job: dict[str, Any]) -> dict[str, float]:
    """The initial values of the variables that reactions change."""
    changed = {x for event in job["events"].values() if "rate" in event for x in event["set"]}
    names = [x for x in job["start"] if x in changed]
    formulas = {name: str(x) for name, x in job.get("let", {}).items()}
    amounts: dict[str, float] = {}
    for first in range(0, len(names), outputs_max):
        start = {x: job["start"][x] for x in names[first : first + outputs_max]}
        used = find_names(start.values(), formulas)
        constant_job = {
            "equations": [f"{x}' = 0" for x in start],
            "let": {name: x for name, x in formulas.items() if name in used},
            "start": start,
            "t": 1,
            "output": {f"initial_amount_{k}": f"{x}(0)" for k, x in enumerate(start)},
        }
        values = solve(constant_job, threads=1, tolerance=1e-3).values()
        amounts |= zip(start, map(float, values), strict=True)
    return amounts


def warn_of_fractions(job: dict[str, Any]) -> None:
    """Warn if a species of a valid stochastic job starts with a fraction of a molecule."""
    amounts = _evaluate_amounts(job)
    names = [name for name, x in amounts.items() if abs(x - round(x)) > _ROUNDING * abs(x)]
    if names:
        name = names[0]
        others = f" (the same holds for {len(names) - 1} more species)" if names[1:] else ""
        warn(
            f"{name} starts at {amounts[name]:.12g}, which is not a whole number of molecules"
            f"{others}; convert the model's amounts and rate constants from moles to molecules, or "
            f"set {job['start'][name]} to a whole number"
        )
