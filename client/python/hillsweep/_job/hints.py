"""Advice in terms of Python calls: the library's hints refer to JSON."""

import re
from collections.abc import Iterable, Mapping
from typing import Any
lazy import difflib

from hillsweep._core import JobError
from hillsweep._errors import JobTypeError, job_error, warn

_AS_BOOLEANS = ((r"(=|: )true\b", r"\1True"), (r"(=|: )false\b", r"\1False"))
_AS_KEYWORDS = (
    (r'"let": \{"(\w+)": ([^{},[]+)\}', r"\1=\2"),
    (r'(\w+)( is a parameter), define it in "let" or "grid"', r"\1\2, pass it as \1=..."),
    (r'\{"from": ([^,"]+), "to": ([^,"]+), "count": (\d+)\}', r"np.linspace(\1, \2, \3)"),
    (r'(?<!\{)(?<!, )"(\w+)": ', r"\1="),
    *_AS_BOOLEANS,
)
# The keys of a data file remain those of a dictionary in a call.
_KEY_OF_A_FILE = re.compile(r"(data|let|start)\.[^.]+\.(file|edges|columns|time_unit|table\.t)")
_SYNONYMS = {  # what other solvers call our keywords
    "start": ("y0", "z0", "x0", "u0", "ic", "ics", "initial", "initial_conditions"),
    "t": ("t_span", "tspan", "t_eval", "saveat", "time", "times", "t_end", "tmax", "span"),
    "tolerance": ("rtol", "atol", "tol", "reltol", "abstol", "accuracy", "precision"),
    "threads": ("n_jobs", "workers", "processes", "n_threads", "num_threads", "cores"),
    "output": ("outputs", "fields", "result"),
    "solver": ("method",),
    "interpolation": ("kind",),
    "progress": ("verbose",),
    "carry": ("continuation", "hysteresis", "warm_start"),
}
_MISPLACED = {  # removing these keywords would change the problem
    "args": "pass each parameter as a keyword, as in a=a, q=q, and give the function an argument "
    "of that name for each",
    "history": 'give the history in start, as a formula of t such as "where(t < 0, 0, 1)"',
}
_OUTPUT_SYNONYMS = {"floquet": "mu", "exponent": "mu", "growth": "mu", "stability": "stable"}


def _advise_on_name(error: JobError, job: dict[str, Any]) -> str | None:
    name = error.subject if error.kind == "unknown_name" and "." not in error.subject else None
    if (
        "start" in job
        and job.keys().isdisjoint(("t", "steady"))
        and error.path.startswith("output")
    ):
        axes = " or ".join(job.get("grid", ()))
        if axes and error.kind in ("missing", "no_times"):
            return f"pass the times as t=...; if {axes} is the independent variable, rename it to t"
    if name and error.path.startswith("output") and name.lower() in _OUTPUT_SYNONYMS:
        return f'did you mean "{_OUTPUT_SYNONYMS[name.lower()]}"?'
    if name in ("dW", "dB"):
        return f'write "x\' = f + g*xi" for dx = f dt + g {name}, and pass noise={{"ito": "xi"}}'
    return None


def advise_on_column(name: str, columns: Iterable[str]) -> str | None:
    """A hint for a missing parameter whose column of "points" is in another letter case."""
    for column in columns:
        if column != name and column.casefold() == name.casefold():
            return f'names are case-sensitive; rename the column "{column}" of "points" to "{name}"'
    return None


def to_keywords(advice: str, rules: Iterable[tuple[str, str]] = _AS_KEYWORDS) -> str:
    """Advice of the library, with keywords in place of the keys of a job file."""
    for pattern, words in rules:
        advice = re.sub(pattern, words, advice)
    return advice


def rewrite_hint(error: JobError, job: dict[str, Any], columns: Iterable[str] = ()) -> None:
    """Change the hint of a library error so that it applies to keywords."""
    is_of_file = _KEY_OF_A_FILE.fullmatch(error.path)
    hint = to_keywords(error.hint, _AS_BOOLEANS if is_of_file else _AS_KEYWORDS)
    hint = _advise_on_name(error, job) or hint
    if error.kind == "unknown_name":
        hint = advise_on_column(error.subject, columns) or hint
    error.args, error.hint = job_error(error.path, error.text, hint).args, hint


def unknown_keyword(
    name: str, keywords: Iterable[str], unset: Iterable[str], may_be_span: bool = False
) -> JobError:
    """The error for a keyword that is not one of `keywords` and occurs in no expression.

    `unset` are the names in the expressions that have no value. `may_be_span` says that the job
    has initial conditions, but no times.
    """
    known = [*keywords, "threads", "progress"]
    meant = [ours for ours, theirs in _SYNONYMS.items() if name in theirs and ours in known]
    meant += [other for other in unset if other.lower() == name.lower()]
    meant += difflib.get_close_matches(name, known, 1, 0.75)
    hint = "remove it; neither the equations nor the outputs use this name"
    if name in _MISPLACED:
        hint = _MISPLACED[name]
    elif name in ("threads", "progress"):
        hint = "this option belongs to hs.solve, or to the call of a plan"
    elif meant:
        hint = f"did you mean {meant[0]}?"
    elif name in ("paths", "seed"):
        hint = f'this option belongs to the noise; add "{name}" to the dictionary noise={{...}}'
    elif may_be_span:
        hint = f"if {name} is the independent variable, pass its values as t=...; otherwise {hint}"
    return job_error(name, "unknown keyword argument", hint)


def advise_on_plan_array(name: str) -> str:
    return (
        f'a plan varies only single numbers, so name the elements, as in let={{"{name}": '
        f'["{name}0", "{name}1"]}}; or use hs.solve with points={{"{name}": ...}}'
    )


def extra_arguments() -> JobError:
    text = "only the job may be passed by position; all other arguments are keywords"
    hint = (
        "write hs.solve(f, start=[1, 0], t=t, a=a, output=...); for SciPy's order of "
        "arguments, use hs.odeint"
    )
    return job_error("", text, hint, JobTypeError)


def replace_events(old: object, new: object) -> object:
    """The events after the keyword, which must name all the old ones. None removes an event."""
    if not isinstance(new, Mapping):
        return new
    names = map(str, old) if isinstance(old, Mapping) else ()
    if lost := [x for x in names if x not in new and not x.startswith(("//", "#", "_"))]:
        text = f"this keyword replaces all events of the job, but omits {', '.join(lost)}"
        hint = (
            'to keep the events of the job, pass events=job["events"] | {...}; to remove one, add '
            f'"{lost[0]}": None'
        )
        raise job_error("events", text, hint)
    return {name: x for name, x in new.items() if x is not None}


def warn_if_range(name: str, values: object) -> None:
    """Warn of three values that look like (from, to, count) or (from, to, step).

    Such a tuple of times is refused.
    """
    if not isinstance(values, list | tuple) or len(values) != 3:
        return
    if not all(isinstance(x, int | float) and abs(x) < 1e15 for x in values):
        return
    first, last, third = values
    if first >= last or third <= 1e-15:
        return
    steps = (last - first) / third
    if steps > 2.5 and third < last and abs(steps - round(steps)) < 1e-6:
        count = round(steps) + 1
    elif third >= 10 and third % 1 == 0 and third - last > 2 * (last - first):
        if last * last == first * third:  # a geometric sequence, such as 1, 10, 100
            return
        if first > 0 and third <= 10 * last:  # ordinary values, such as 5, 10, 50
            return
        count = round(third)
    else:
        return
    if name == "t" and isinstance(values, tuple):  # an output such as x(end) would hide a mistake
        text = f"{values} may be a range from {first} to {last}, or three times"
        hint = f"for the range, write t=np.linspace({first}, {last}, {count}); "
        hint += f"for the three times, write t=np.array({list(values)})"
        raise job_error("t", text, hint)
    warn(
        f"{name} has only the three values {first}, {last} and {third}; for a range, write "
        f"np.linspace({first}, {last}, {count}); to keep the three values, pass a NumPy array"
    )


def check_broker_options(broker: object, options: dict[str, Any]) -> None:
    if broker is None and options.get("priority") is not None:
        raise job_error("priority", "this keyword applies only on a broker", "add broker=...")
    if options.get("executor") is not None and options.get("reuse") is not None:
        text = "a call cannot use both reuse and executor"
        raise job_error("reuse", text, "remove one of the two keywords")
