"""Translate an SBML model into a job file for hillsweep run, submit or explore."""

from hillsweep._converter import convert, make_parser
from hillsweep.sbml import read_sbml


def main() -> None:
    parser = make_parser("python -m hillsweep.sbml", __doc__, "the SBML file")
    parser.add_argument(
        "--stochastic", action="store_true", help="make each reaction a random event"
    )
    convert(parser, lambda args: read_sbml(args.model, args.t, stochastic=args.stochastic))


if __name__ == "__main__":
    main()
