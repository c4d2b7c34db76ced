#!/usr/bin/python3
"""Times whole programs (side/) that solve the README's two-stage problem at 100 x 100 points."""

import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path
from typing import NamedTuple

import numpy as np
from blocks import Blocks, format_header, format_number, format_row, print_blocks
from budget import Budget, Failure
from headlines import Ratio
from house import ROOT, House
from programs import measure_wall_time, open_house
from scipy.integrate import solve_ivp

SOURCES = Path(__file__).parent / "side"
JOB = Path(ROOT, "client/examples/two_stage.json")
SIDE = 100
RUNS_MAX, ENOUGH_SECONDS = 5, 0.5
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


def time_program(house: House, program: Program, side: int) -> float:
    """Returns the least wall time. The program leaves its results in rows.txt."""
    def run(command: str) -> None:
        done = subprocess.run(command, shell=True, cwd=house.folder, env=house.env, capture_output=True, text=True)
        if done.returncode:
            raise RuntimeError(f"{command} failed: {done.stderr}")

    source = Path(house.path(program.file))
    source.write_text(re.sub(r'(\bn[qa] = |"count": )\d+', rf"\g<1>{side}", source.read_text()))
    run(program.build)
    times: list[float] = []
    while len(times) < RUNS_MAX and sum(times) < ENOUGH_SECONDS:
        shutil.rmtree(house.path(JOB.stem), ignore_errors=True)  # or hillsweep would reuse its results
        Path(house.path("rows.txt")).unlink(missing_ok=True)
        times.append(measure_wall_time(run, program.command or f"{PYTHON} {program.file}"))
    return min(times)


def find_error(path: str, program: Program, side: int) -> float:
    """Returns the largest error of F at up to 200 points, relative to 1 + |(z, z')|."""
    rows = np.loadtxt(path)
    if len(rows) != side**2:
        raise RuntimeError(f"{program.file} wrote {len(rows)} of {side**2} rows")
    q, a, values = np.random.default_rng(1).permutation(rows)[:200].T

    def rates(t: float, state: np.ndarray) -> np.ndarray:
        y, dy, z, dz = state.reshape(4, -1)
        w = np.cos(2 * t) if program == BUILTIN else y
        return np.concatenate([dy, -(1 + 0.3 * np.cos(1.7 * t)) * y, dz, -(a + q * w) * z])

    solution = solve_ivp(rates, (0, 7.85), np.repeat([1.0, 0, 1, 0], len(q)), "DOP853", max_step=0.02, rtol=1e-13, atol=1e-13)
    _, _, z, dz = solution.y[:, -1].reshape(4, -1)
    return float(np.max(abs(values - 1 - z) / (1 + np.hypot(z, dz))))


def measure(program: Program) -> tuple[float, float]:
    """Returns the seconds for the whole grid, and the true error."""
    with open_house() as house:
        shutil.copytree(SOURCES, house.folder, dirs_exist_ok=True)
        shutil.copy(JOB, house.folder)
        if not program.command:
            time_program(house, program, 1)  # fills the caches of files and bytecode
            program = program._replace(build="")
        seconds = time_program(house, program, program.side)
        error = find_error(house.path("rows.txt"), program, program.side)
        if program.side < SIDE:
            startup = time_program(house, program, 1)
            if startup >= seconds:
                raise RuntimeError(f"the times of {program.file} vary too much to extrapolate")
            seconds = startup + (seconds - startup) * (SIDE**2 - 1) / (program.side**2 - 1)
    return seconds, error


def list_ratios(seconds: dict[Program, float]) -> list[Ratio]:
    ours = seconds[HILLSWEEP]
    return [Ratio("scipy", "against that loop", ours / seconds[COUPLED]),
            Ratio("scipy", "against SciPy with all points as one system", ours / seconds[VECTOR], is_typical=False),
            Ratio("linear", "the two-stage problem", ours / seconds[BOOST])]


def report(budget: Budget, is_smoke: bool) -> Blocks:
    lines, seconds = format_header("program", "seconds", "points timed", "true error"), dict.fromkeys(PROGRAMS, np.nan)
    for program in (HILLSWEEP, SPLINE) if is_smoke else PROGRAMS:
        result = budget.call(measure, program)
        if isinstance(result, Failure):
            lines.append(format_row(program.label, result, "-", "-"))
            continue
        seconds[program], error = result
        lines.append(format_row(program.label, "≈" * (program.side < SIDE) + format_number(seconds[program]),
                                f"{program.side**2:,}", f"< {ERROR_MIN}" if error < ERROR_MIN else f"{error:.0e}"))
    return {"two_stage": lines, "headlines": list_ratios(seconds)}


if __name__ == "__main__":
    print_blocks(report(Budget(), is_smoke=False))
