#!/usr/bin/env python3
"""Solves the SBML files in a folder and its subfolders, and compares values and times with libRoadRunner.

A value *contradicts* libRoadRunner if they differ by more than its stored error plus the uncertainty of
the reference, which is found from two tight tolerances. COPASI is then asked, because libRoadRunner misses
triggers such as time == 20. The exit code is 1 unless COPASI agrees with hillsweep.

Times exclude loading. libRoadRunner is timed at the same nominal tolerance, although that
limits only its error per step.
"""

import os
import statistics
import time
import warnings

import COPASI
import hillsweep as hs
import numpy as np
import roadrunner
from budget import Budget
from hillsweep.sbml._document import read_document
from outside_models import limit_time, make_parser, print_counts, select

STATUS = {1: "done", 2: "failed", 3: "overflow", 4: "limited"}


def list_selections(file, job):
    """The outputs in libRoadRunner's notation, where a concentration is in brackets."""
    document = read_document(str(file))
    identifiers = {name: key for key, name in job.get("// renamed", {}).items()}
    for text in job["output"].values():
        name = text.split()[0]
        key = identifiers.get(name, name)
        species = document.getModel().getSpecies(key)
        yield key if species is None or species.getHasOnlySubstanceUnits() else f"[{key}]"


def simulate(peer, times, selections, relative, absolute):
    peer.resetAll()
    peer.integrator.relative_tolerance, peer.integrator.absolute_tolerance = relative, absolute
    peer.integrator.maximum_num_steps = 100_000
    return np.array(peer.simulate(0, times[-1], times.size, selections)).T


def simulate_in_copasi(file, times, selections, relative):
    model = COPASI.CRootContainer.addDatamodel()
    model.importSBML(str(file))
    task = model.getTask("Time-Course")
    task.getProblem().setDuration(times[-1])
    task.getProblem().setStepNumber(times.size - 1)
    task.getMethod().getParameter("Relative Tolerance").setValue(relative)
    task.getMethod().getParameter("Absolute Tolerance").setValue(1e-5 * relative)
    if not task.process(True):
        return np.full((len(selections), times.size), np.nan)
    series = task.getTimeSeries()
    columns = {series.getSBMLId(k, model): k for k in range(series.getNumVariables())}
    rows = [columns.get(x.strip("[]"), -1) for x in selections]
    return np.array([[series.getConcentrationData(k, i) if i >= 0 else np.nan for k in range(times.size)] for i in rows])


def find_difference(job, times, result, coarse, fine):
    """Describes the first value that contradicts a reference, or returns ""."""
    uncertainty = (10 * abs(coarse - fine) + 1e-8 * abs(fine)).max(axis=1, keepdims=True)
    values, errors = np.array(list(result.values())), np.array(list(result.error.values()))
    is_wrong = np.isfinite(values) & ~(abs(values - fine) <= errors + uncertainty)
    is_wrong[:, 0] &= "events" not in job  # SBML has the value after an initial event
    for k, i in np.argwhere(is_wrong.T):
        return f"{list(result)[i]}({times[k]:g}) = {values[i, k]:.9g} +- {errors[i, k]:.1g}, not {fine[i, k]:.9g}"
    return ""


def run_roadrunner(file, times, selections, tolerance):
    """Returns the seconds at this tolerance, and two more accurate solutions."""
    peer = roadrunner.RoadRunner(str(file))
    start = time.process_time()
    simulate(peer, times, selections, tolerance, 1e-12)
    seconds = time.process_time() - start
    try:
        solutions = [simulate(peer, times, selections, x, 1e-7 * x) for x in (1e-9, 1e-11)]
    except RuntimeError:  # CVODE cannot pass a jump in the equations at such tolerances
        solutions = [simulate(peer, times, selections, x, 1e-3 * x) for x in (1e-7, 1e-9)]
    if not np.isfinite(solutions).all():
        raise RuntimeError("the solution is not finite")
    return seconds, solutions


def judge(file, options):
    """Yields a verdict, a detail and the ratio of times. The last one counts, also if the peer crashes."""
    times = np.linspace(0, options.time, 101)
    try:
        job = hs.read_sbml(file, times) | {"tolerance": options.tolerance}
        plan = hs.plan(job)
        start = time.process_time()
        with limit_time(options.seconds), warnings.catch_warnings(record=True) as caught:
            result = plan(threads=1)
        seconds, status = time.process_time() - start, STATUS[int(result.status)]
    except hs.JobError as error:
        yield "refused", f"{error.path}: {error.text}", None
        return
    except TimeoutError:
        yield "timed out", "", None
        return
    note = "".join(f"; {x.message}" for x in caught)
    yield status, f"no reference{note}", None
    selections = list(list_selections(file, job))
    try:
        peer_seconds, solutions = run_roadrunner(file, times, selections, options.tolerance)
    except RuntimeError:
        return
    ratio = seconds / peer_seconds
    yield status, f"{1e3 * seconds:.1f} ms, libRoadRunner {1e3 * peer_seconds:.1f} ms{note}", ratio
    if difference := find_difference(job, times, result, *solutions):
        yield "contradicts", difference, ratio
        solutions = [simulate_in_copasi(file, times, selections, x) for x in (1e-8, 1e-10)]
        if other := find_difference(job, times, result, *solutions):
            yield "contradicts", f"{difference}; COPASI: {other}", ratio
        else:
            yield status, f"COPASI agrees, but libRoadRunner does not: {difference}", ratio


def main():
    parser = make_parser(__doc__)
    parser.add_argument("--time", type=float, default=100.0137, help="the default avoids samples at timed events")
    parser.add_argument("--tolerance", type=float, default=1e-6)
    options = parser.parse_intermixed_args()
    roadrunner.Logger.setLevel(roadrunner.Logger.LOG_FATAL)
    os.environ |= {f"SUNLOGGER_{level}_FILENAME": os.devnull for level in ("WARNING", "ERROR")}
    budget, verdicts, ratios = Budget(30 + 10 * options.seconds), [], []
    for file in select(options.folder.rglob("*.xml"), options):
        results, failure = budget.collect(judge, file, options)
        verdict, detail, ratio = results[-1] if results else ("aborted", failure, None)
        print(file.stem, verdict, detail[:200], flush=True)
        verdicts.append(verdict)
        ratios += [ratio] if ratio else []
    print_counts(verdicts)
    print(f"{verdicts.count('done')} of {len(verdicts) - verdicts.count('refused')} translated models are done")
    if ratios:
        print(f"{len(ratios)} were compared; the median takes {statistics.median(ratios):.2g} times libRoadRunner's time")
    raise SystemExit("contradicts" in verdicts or "aborted" in verdicts)


if __name__ == "__main__":
    main()
