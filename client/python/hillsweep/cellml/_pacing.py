"""Writes a pacing protocol as a formula of t. Each event of a protocol is a train of pulses."""

import itertools
import re
from collections.abc import Callable
from typing import Any, NamedTuple

from hillsweep._errors import job_error

Define = Callable[[str, float | str], str]  # adds an entry to "let", and returns the name it got

_CHECKED_PULSES = 10_000  # of each train
_ROUNDING = 1e-12  # of the time; consecutive pulses may overlap by this much


class Train(NamedTuple):
    event: Any
    follows: bool  # its start is "next", which means the end of the event before it


def list_trains(protocol: Any, lines: list[str]) -> list[Train]:
    """Myokit turns "next" into a number, so that word is looked up in the lines of the file."""
    text = "\n".join(line.partition("#")[0].strip() for line in lines).replace("\\\n", " ")
    text = re.split(r"(?m)^\[\[script]]", text)[0].rpartition("[[protocol]]")[2]
    rows = filter(str.strip, text.splitlines())
    return [Train(x, "next" in row) for x, row in zip(protocol.events(), rows, strict=True)]


def _list_pulses(event: Any) -> list[tuple[float, float]]:
    count = min(event.multiplier() or _CHECKED_PULSES, _CHECKED_PULSES) if event.period() else 1
    starts = (event.start() + k * event.period() for k in range(count))
    return [(start, start + event.duration()) for start in starts]


def _check_overlaps(events: list[Any]) -> None:
    """In Myokit, a pulse ends the one before it, whereas the formula would add their levels."""
    pulses = sorted(pulse for event in events for pulse in _list_pulses(event))
    for (_, end), (start, _) in itertools.pairwise(pulses):
        if end - start > _ROUNDING * start:
            text = f"a pulse starts at t = {start:g}, before the previous one has ended"
            raise job_error("protocol", text, "shorten the previous pulse")


def _write_onset(start: str, duration: str, period: str) -> str:
    """The time at which an endless train is switched on. If the first pulse lies within the first
    period, the time 0 gives the same pulses, and a formula that "steady" accepts as periodic.

    The condition is rounded like the train's phase at the time 0, so no pulse ends just after it.
    """
    return f"where({duration} <= {period} - {start}, min({start}, 0), {start})"


def _write_train(event: Any, prefix: str, time: float | str, define: Define) -> tuple[str, str]:
    """The formula of a train that starts at this time, and the end of its first pulse."""
    level = define(f"{prefix}_level", event.level())
    start = define(f"{prefix}_start", time)
    duration = define(f"{prefix}_duration", event.duration())
    end = f"{start} + {duration}"
    if not event.period():
        return f"{level}*(t >= {start})*(t < {end})", end
    period = define(f"{prefix}_period", event.period())
    pulses = f"(mod(t - {start}, {period}) < {duration})"
    if not event.multiplier():
        return f"{level}*(t >= {_write_onset(start, duration, period)})*{pulses}", end
    count = define(f"{prefix}_count", event.multiplier())
    return f"{level}*(t >= {start})*{pulses}*(t < {start} + {count}*{period})", end


def write_pacing(trains: list[Train], define: Define) -> str:
    _check_overlaps([x.event for x in trains])
    terms, end = [], ""
    for k, (event, follows) in enumerate(trains):
        start = end if follows and k > 0 else event.start()
        term, end = _write_train(event, f"pace{k + 1 if k else ''}", start, define)
        terms.append(term)
    return " + ".join(terms) or "0"
