#!/usr/bin/env python3
"""Runs the time-course cases of the SBML Test Suite, whose folder cases/semantic you must supply.

A case is *right* if all samples meet its own tolerances, *flagged* if the point fails or the stored
errors admit the difference, and otherwise *wrong*. The exit code is 1 if a case is wrong.
"""

import re
import warnings
from pathlib import Path

import hillsweep as hs
import numpy as np
from hillsweep.sbml._document import read_document
from outside_models import limit_time, make_parser, print_counts, select


def read_settings(case):
    lines = (x.partition(":") for x in (case / f"{case.name}-settings.txt").read_text().splitlines())
    return {key: value.replace(",", " ").split() for key, _, value in lines}


def write_job(file, settings, times):
    """A case may ask for the amount of a species whose identifier means a concentration, or the reverse."""
    job = hs.read_sbml(file, times, settings["variables"])
    document = read_document(str(file))
    for identifier, name in zip(settings["variables"], job["output"], strict=True):
        if (species := document.getModel().getSpecies(identifier)) is None:
            continue
        volume = species.getCompartment()
        if document.getModel().getCompartment(volume).getSpatialDimensionsAsDouble() == 0:
            continue
        is_amount = species.getHasOnlySubstanceUnits()
        if identifier in settings["concentration" if is_amount else "amount"]:
            volume = job.get("// renamed", {}).get(volume, volume)
            job["output"][name] = f"({job['output'][name]}){'/' if is_amount else '*'}{volume}"
    return job


def judge(file, seconds):
    case = file.parent
    settings = read_settings(case)
    expected = np.genfromtxt(case / f"{case.name}-results.csv", delimiter=",", skip_header=1).T[1:]
    times = np.arange(expected.shape[1]) * float(settings["duration"][0]) / int(settings["steps"][0])
    tolerances = float(settings["relative"][0]), float(settings["absolute"][0])
    job = write_job(file, settings, times)
    with limit_time(seconds):
        chart = hs.solve(job, threads=1)
    values, errors = np.array(list(chart.values())), np.array(list(chart.error.values()))
    status = chart.status
    is_right = np.isclose(values, expected, *tolerances)
    if is_right.all() and np.isfinite(errors).all():
        return "right", ""
    is_admitted = abs(values - expected) <= errors + tolerances[0] * abs(expected) + tolerances[1]
    is_admitted |= np.isinf(errors) | (~np.isfinite(values) & (status in (2, 3)))
    if (is_right | is_admitted).all():
        return "flagged", f"status {status}, largest error {errors.max():.1g}"
    k, i = np.argwhere(~(is_right | is_admitted).T)[0]
    return "wrong", f"{settings['variables'][i]}({times[k]:g}) = {values[i, k]:.8g}, not {expected[i, k]:.8g}"


def is_time_course(case: Path):
    return re.search(rb"testType:\s*TimeCourse", (case / f"{case.name}-model.m").read_bytes())


def main():
    parser = make_parser(__doc__)
    parser.add_argument("--level", default="l?v?", help="such as l2v4; by default the newest of each case")
    options = parser.parse_intermixed_args()
    warnings.simplefilter("ignore")
    files = {x.parent: x for x in sorted(options.folder.glob(f"*/*-sbml-{options.level}.xml"))}
    verdicts = []
    for case in select(filter(is_time_course, files), options):
        try:
            verdict, detail = judge(files[case], options.seconds)
        except hs.JobError as error:
            verdict, detail = "refused", f"{error.path}: {error.text}"
        except TimeoutError:
            verdict, detail = "timed out", ""
        verdicts.append(verdict)
        if verdict != "right":
            print(case.name, verdict, detail[:200], flush=True)
    print_counts(verdicts)
    raise SystemExit("wrong" in verdicts)


if __name__ == "__main__":
    main()
