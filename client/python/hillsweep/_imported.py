"""What the translations of SBML and CellML models into jobs have in common."""

import difflib
import itertools
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from hillsweep._core import JobError, outputs_max
from hillsweep._errors import job_error, type_error, warn
from hillsweep._job.convert import is_array, to_text, to_values
from hillsweep._job.renamed import NAME_MAX

_TIME_COUNT = 101


def to_times(t: Any) -> Any:
    """The key "t" of the job. A number is the last of 101 times."""
    if t is None:
        raise type_error("t", "a final time or an array of times", t)
    times = to_values("t", t)
    if isinstance(times, list | dict):
        return times
    return {"from": 0, "to": times, "count": _TIME_COUNT}


def to_identifiers(output: str | Sequence[str] | None) -> list[str] | None:
    if output is None:
        return None
    if isinstance(output, Mapping):
        hint = "pass named expressions to hs.solve, as in hs.solve(job, output={...})"
        raise type_error("output", "a list of the model's quantities", output, hint)
    return [to_text("output", x) for x in (output if is_array(output) else [output])]


def limit_outputs(chosen: list[str]) -> list[str]:
    """As many of the default outputs as a job may have."""
    if len(chosen) > outputs_max:
        warn(
            f"the job stores only the first {outputs_max} of {len(chosen):,} quantities, which is "
            'the limit; select others with "output"'
        )
    return chosen[:outputs_max]


def refuse_output(identifier: str, known: Iterable[str]) -> JobError:
    similar = difflib.get_close_matches(identifier, known, 1)
    hint = f"did you mean {similar[0]}?" if similar else "pass expressions to hs.solve"
    return job_error("output", f"the model has no quantity {identifier!r}", hint)


def make_name(stem: str, suffix: str, taken: set[str], reserved: Collection[str]) -> str:
    """A new name for a job. Its lower-case form is not yet in `taken`, and is added to it."""
    stem = re.sub(r"^[\d_]+", "", re.sub(r"\W", "_", stem, flags=re.ASCII)) or "x"
    endings = (f"{suffix}_{k}" if k else suffix for k in itertools.count())
    names = (stem[: NAME_MAX - len(ending)] + ending for ending in endings)
    name = next(x for x in names if x not in reserved and x.lower() not in taken)
    taken.add(name.lower())
    return name
