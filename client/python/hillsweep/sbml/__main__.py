"""Translate an SBML model into a job file for hillsweep run, submit or explore."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from hillsweep._core import JobError
from hillsweep.sbml import read_sbml
from hillsweep.sbml._job_file import format_file, may_have_edits, write_file

_JOB_REFUSED = 8  # the exit code of the command hillsweep


def main() -> None:
    parser = argparse.ArgumentParser("python -m hillsweep.sbml", description=__doc__)
    parser.add_argument("model", type=Path, help="the SBML file")
    parser.add_argument("-t", type=float, required=True, help="the last of 101 output times")
    parser.add_argument("-o", type=Path, metavar="FILE", help="the job (default: standard output)")
    parser.add_argument(
        "--stochastic", action="store_true", help="make each reaction a random event"
    )
    parser.add_argument("--force", action="store_true", help="replace an edited job in FILE")
    args = parser.parse_args()
    try:
        if args.o is not None and args.o.exists() and args.o.samefile(args.model):
            parser.error("the job would overwrite the model; give -o another file")
        job = read_sbml(args.model, args.t, stochastic=args.stochastic)
        if args.o is None:
            sys.stdout.write(format_file(job))
        elif not args.force and may_have_edits(args.o, job):
            raise FileExistsError(
                f"{args.o} differs from this translation, and may have been edited; give -o "
                "another file, or add --force to replace it"
            )
        else:
            write_file(args.o, job)
    except (JobError, ImportError, OSError) as error:
        parser.exit(_JOB_REFUSED if isinstance(error, JobError) else 1, f"error: {error}\n")


if __name__ == "__main__":
    main()
