"""Translate a CellML or Myokit model into a job file for hillsweep run, submit or explore."""

from hillsweep._converter import convert, make_parser
from hillsweep.cellml import read_cellml


def main() -> None:
    parser = make_parser("python -m hillsweep.cellml", __doc__, "the CellML or .mmt file")
    convert(parser, lambda args: read_cellml(args.model, args.t))


if __name__ == "__main__":
    main()
