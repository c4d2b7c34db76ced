#!/usr/bin/env python3
"""Finds the equilibria of SBML models with "after" alone, and compares them with long integrations by libRoadRunner.

Models are drawn until --sample of them are accepted by "steady" and *settle*: their species are the same at the
times 1e6 and 1e7. A value *contradicts* that limit if they differ by more than its error plus the reference's.
A trace species may decay too slowly to show by then, so a contradiction is checked again at the time 1e14.
"""

import os
import random
import re
import warnings

import hillsweep as hs
import numpy as np
import roadrunner
from biomodels import STATUS, list_selections, simulate
from budget import Budget
from outside_models import limit_time, make_parser, print_counts

FILE_BYTES_MAX = 400_000  # larger models have too many species


def find_limit(file, job, time=1e7):
    """Returns the final values and their uncertainty, or None if the model does not settle."""
    peer = roadrunner.RoadRunner(str(file))
    series = simulate(peer, np.linspace(0, time, 11), list(list_selections(file, job)), 1e-10, 1e-16)
    uncertainty = 1e-5 * abs(series[:, -1]) + 1e-9 * abs(series).max()
    return (series[:, -1], uncertainty) if (np.ptp(series[:, 1:], axis=1) <= uncertainty / 10).all() else None


def judge(file, options):
    """Yields a verdict and a detail, unless the model is not eligible. The last one counts."""
    try:
        job = hs.read_sbml(file, 1)
        output = {name: f"{text.split()[0]}(0)" for name, text in job["output"].items()}
        keys = {"steady": {"after": options.after}, "output": output}
        hs.plan(job, **keys)
        limit = find_limit(file, job)
    except (hs.JobError, RuntimeError):
        return
    if limit is None:
        return
    yield "unfinished", ""
    # No rate uses t, but a species may be a formula in t. It is compared at the time of the reference.
    job["let"] = {name: re.sub(r"\bt\b", "(t + 1e7)", str(x)) for name, x in job["let"].items()}
    try:
        with limit_time(options.seconds), warnings.catch_warnings(record=True) as caught:
            result = hs.plan(job, **keys)(threads=1)
    except TimeoutError:
        return
    values, errors = np.array(list(result.values())), np.array(list(result.error.values()))
    distance = abs(values - limit[0]) - limit[1]
    if np.isnan(values).all():
        yield "missing", str(caught[0].message).partition("NaN: ")[2]
    elif (distance > errors).any():
        k = np.argmax(distance > errors)
        yield "contradicts", f"{list(result)[k]} = {values[k]:.9g} +- {errors[k]:.1g}, not {limit[0][k]:.9g}"
        later = find_limit(file, job, 1e14)
        if later is not None and (abs(values - later[0]) <= later[1]).all():
            yield "found", "the reference agrees only at the time 1e14"
    else:
        yield "found in part" if (distance > 0).any() else "found", STATUS[int(result.status)]


def main():
    parser = make_parser(__doc__)
    parser.add_argument("--after", type=float, default=1e4)
    options = parser.parse_intermixed_args()
    roadrunner.Logger.setLevel(roadrunner.Logger.LOG_FATAL)
    os.environ |= {f"SUNLOGGER_{level}_FILENAME": os.devnull for level in ("WARNING", "ERROR")}
    files = sorted({x for pattern in options.patterns for x in options.folder.rglob(f"{pattern}.xml")})
    random.Random(options.seed).shuffle(files)
    budget, verdicts = Budget(30 + options.seconds), []
    for file in (x for x in files if x.stat().st_size <= FILE_BYTES_MAX):
        if results := budget.collect(judge, file, options)[0]:
            print(file.stem, *results[-1], flush=True)
            verdicts.append(results[-1][0])
        if len(verdicts) == options.sample:
            break
    print_counts(verdicts)
    raise SystemExit("contradicts" in verdicts)


if __name__ == "__main__":
    main()
