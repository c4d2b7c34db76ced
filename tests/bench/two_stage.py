#!/usr/bin/env python3
"""Times whole programs (side/) that solve the README's two-stage problem at 100 x 100 points."""

import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from functools import partial
from pathlib import Path
from typing import NamedTuple

import numpy as np
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from house import ROOT, House
from programs import measure_wall_time, open_house
from scipy.integrate import solve_ivp
from timing import NOT_MEASURED, ONE_CASE, ONE_ROUND, Effort, Median, take_turns

SOURCES = Path(__file__).parent / "side"
JOB = Path(ROOT, "client/examples/two_stage.json")
SIDE = 100
ERROR_MIN = 1e-11  # the reference resolves no smaller error
PYTHON = shlex.quote(sys.executable)
BUILD_CYTHON = (f"{PYTHON} -m cython response.pyx && "
                f"gcc -O2 -shared -fPIC -I{shlex.quote(sysconfig.get_path('include'))} response.c -o response.so")


class Program(NamedTuple):
    label: str
    file: str
    side: int  # of the grid that is timed
    build: str = ""
    command: str = ""  # by default, Python runs the file


SPLINE = Program("`odeint` loop, `UnivariateSpline`", "odeint_spline.py", 22)
BUILTIN = Program("`odeint` loop, w = cos 2t instead", "odeint_builtin.py", 40)
COUPLED = Program("`odeint` loop, y and z as one system", "odeint_coupled.py", 30)
VECTOR = Program("`solve_ivp`, all points as one system", "numpy_vector.py", SIDE)
BOOST = Program("Boost.odeint (C++)", "boost.cpp", SIDE, "g++ -O2 -o boost boost.cpp", "./boost")
HILLSWEEP = Program("**`hillsweep run`**", JOB.name, SIDE, "",
                    f"hillsweep run --full {JOB.name} && hillsweep results {JOB.stem} -o rows.txt")
PROGRAMS = [
    HILLSWEEP,
    BOOST,
    Program("`odeint` loop, `interp1d`", "odeint_interp1d.py", 7),
    Program("the same with `itertools.product`", "odeint_product.py", 7),
    SPLINE,
    Program("the same with `multiprocessing` queues", "queues.py", 18),
    Program("the same with threads", "odeint_threads.py", 15),
    COUPLED,
    BUILTIN,
    Program("`odeint` loop, Numba", "odeint_numba.py", 50),
    Program("`odeint` loop, Cython", "odeint_cython.py", 50, BUILD_CYTHON),
    VECTOR,
]
HEADLINE_PROGRAMS = [HILLSWEEP, BOOST, COUPLED, VECTOR]


def run_command(house: House, folder: Path, command: str) -> None:
    done = subprocess.run(command, shell=True, cwd=folder, env=house.env, capture_output=True, text=True)
    if done.returncode:
        raise RuntimeError(f"{command} failed: {done.stderr}")


def time_run(house: House, folder: Path, program: Program, side: int) -> float:
    """Returns the wall time for a grid of the given side. The program leaves its results in rows.txt."""
    source = folder / program.file
    source.write_text(re.sub(r'(\bn[qa] = |"count": )\d+', rf"\g<1>{side}", source.read_text()))
    shutil.rmtree(folder / JOB.stem, ignore_errors=True)  # or hillsweep would reuse its results
    (folder / "rows.txt").unlink(missing_ok=True)
    return measure_wall_time(run_command, house, folder, program.command or f"{PYTHON} {program.file}")


def prepare_folder(house: House, program: Program) -> Path:
    """Builds the program in a folder of its own. A first run fills the caches of files and bytecode."""
    folder = Path(house.folder, Path(program.file).stem)
    shutil.copytree(SOURCES, folder)
    shutil.copy(JOB, folder)
    run_command(house, folder, program.build)
    time_run(house, folder, program, program.side if program.command else 1)
    return folder


def time_program(house: House, folder: Path, program: Program) -> float:
    """Returns the wall time for the whole grid. That of a smaller grid is extrapolated, except for the startup."""
    if program.side == SIDE:
        return time_run(house, folder, program, SIDE)
    startup, seconds = (time_run(house, folder, program, side) for side in (1, program.side))
    if startup >= seconds:
        raise RuntimeError(f"the times of {program.file} vary too much to extrapolate")
    return startup + (seconds - startup) * (SIDE**2 - 1) / (program.side**2 - 1)


def find_error(path: Path, program: Program) -> float:
    """Returns the largest error of F at up to 200 points, relative to 1 + |(z, z')|."""
    rows = np.loadtxt(path)
    if len(rows) != program.side**2:
        raise RuntimeError(f"{program.file} wrote {len(rows)} of {program.side**2} rows")
    q, a, values = np.random.default_rng(1).permutation(rows)[:200].T

    def rates(t: float, state: np.ndarray) -> np.ndarray:
        y, dy, z, dz = state.reshape(4, -1)
        w = np.cos(2 * t) if program == BUILTIN else y
        return np.concatenate([dy, -(1 + 0.3 * np.cos(1.7 * t)) * y, dz, -(a + q * w) * z])

    solution = solve_ivp(rates, (0, 7.85), np.repeat([1.0, 0, 1, 0], len(q)), "DOP853", max_step=0.02, rtol=1e-13, atol=1e-13)
    _, _, z, dz = solution.y[:, -1].reshape(4, -1)
    return float(np.max(abs(values - 1 - z) / (1 + np.hypot(z, dz))))


class Result(NamedTuple):
    seconds: Median  # for the whole grid
    error: float


def measure(programs: list[Program], effort: Effort) -> dict[Program, Result]:
    with open_house() as house:
        folders = {program: prepare_folder(house, program) for program in programs}
        seconds = take_turns({program: partial(time_program, house, folders[program], program) for program in programs}, effort)
        return {program: Result(seconds[program], find_error(folders[program] / "rows.txt", program)) for program in programs}


def format_result(program: Program, result: Result | Failure) -> str:
    if isinstance(result, Failure):
        return format_row(program.label, result, "-", "-")
    return format_row(program.label, "≈" * (program.side < SIDE) + format_number(result.seconds), f"{program.side**2:,}",
                      f"< {ERROR_MIN}" if result.error < ERROR_MIN else f"{result.error:.0e}")


def list_ratios(results: dict[Program, Result | Failure]) -> list[Ratio]:
    def compare(peer: Program) -> tuple[float, ...]:
        ours, theirs = results[HILLSWEEP], results[peer]
        is_missing = isinstance(ours, Failure) or isinstance(theirs, Failure)
        return (NOT_MEASURED if is_missing else ours.seconds.divide(theirs.seconds)).rounds

    return [Ratio("scipy", "against that loop", compare(COUPLED)),
            Ratio("scipy", "against SciPy with all points as one system", compare(VECTOR), is_typical=False),
            Ratio("boost", "against that program", compare(BOOST))]


def report(budget: Budget, is_smoke: bool) -> Blocks:
    groups = [(HEADLINE_PROGRAMS, ONE_ROUND if is_smoke else ONE_CASE)]
    if not is_smoke:
        groups += [([program], ONE_ROUND) for program in PROGRAMS if program not in HEADLINE_PROGRAMS]
    results: dict[Program, Result | Failure] = {}
    for programs, effort in groups:
        measured = budget.call(measure, programs, effort)
        results |= dict.fromkeys(programs, measured) if isinstance(measured, Failure) else measured
    rows = [format_result(program, results[program]) for program in PROGRAMS if program in results]
    return {"two_stage": format_header("program", "seconds", "points timed", "true error") + rows, "headlines": list_ratios(results)}


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
