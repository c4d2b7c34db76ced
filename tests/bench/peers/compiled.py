"""Translates a model to C, and compiles it together with a solver's loop."""

import ctypes
import hashlib
import resource
import subprocess
import sys
from collections.abc import Callable, Iterable
from functools import cache
from pathlib import Path
from typing import Any

import numpy as np
import sympy
from peers.model import Model

COMPILER = ("gcc", "-O3", "-march=native", "-fno-math-errno", "-shared", "-fPIC")
CACHE = Path(sys.prefix, "compiled")  # in the environment that deploy/install-deps creates
MACROS = """
#include <math.h>
#define EACH for (int i = 0; i < N; i++)
#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))
#define POWER(x, n) (n == (int)n ? __builtin_powi(x, n) : n == -1.5 ? 1 / ((x) * sqrt(x)) : pow(x, n))
"""


def make_symbols(array: str, count: int) -> list[Any]:
    return [sympy.Symbol(f"{array}[{i}]", real=True) for i in range(count)]


def parse(model: Model, texts: Iterable[str]) -> list[Any]:
    symbols = [*make_symbols("y", model.size), *make_symbols("p", 2), sympy.Symbol("t")]
    return [sympy.sympify(x) for x in model.evaluate(texts, sympy, symbols)]


def write_function(name: str, expressions: list[Any]) -> str:
    """Returns a C function that stores the expressions in an array."""
    shared, results = sympy.cse(expressions)
    lines = [f"double {symbol} = {sympy.ccode(x)};" for symbol, x in shared]
    lines += [f"f[{i}] = {sympy.ccode(x)};" for i, x in enumerate(results)]
    body = "\n".join(lines).replace("pow(", "POWER(")
    return f"static inline void {name}(double t, const double *y, const double *p, double *restrict f) {{{body}}}\n"


@cache
def describe_compiler() -> bytes:
    """Returns the predefined macros, which identify the compiler's version and the instruction set."""
    return subprocess.check_output([*COMPILER, "-dM", "-E", "-xc", "/dev/null"])


def compile_library(source: str, *flags: str, language: str = "c") -> tuple[ctypes.CDLL, float]:
    """Returns the library, which is cached, and the processor time that its compilation took."""
    key = hashlib.sha256(repr([describe_compiler(), COMPILER, flags, source]).encode()).hexdigest()
    library, record = CACHE / f"{key}.so", CACHE / f"{key}.seconds"
    if not record.exists():
        CACHE.mkdir(exist_ok=True)
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run([*COMPILER, f"-x{language}", "-", "-o", library, *flags, "-lm"], input=source, text=True, check=True)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        record.write_text(str(after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime))
    return ctypes.CDLL(str(library)), float(record.read_text())


def compile_solver(functions: dict[str, list[Any]], loop: str, size: int, macros: dict[str, object],
                   *flags: str) -> Callable[..., None]:
    """Returns the loop's function `solve`, which takes integers, floats and contiguous arrays."""
    definitions = "".join(f"#define {name} {value}\n" for name, value in macros.items())
    source = f"{MACROS}{definitions}enum {{ N = {size} }};\n"
    source += "".join(write_function(*item) for item in functions.items()) + loop
    library, _ = compile_library(source, *flags)
    convert = {int: ctypes.c_long, float: ctypes.c_double, np.ndarray: lambda x: ctypes.c_void_p(x.ctypes.data)}
    return lambda *arguments: library.solve(*(convert[type(x)](x) for x in arguments))
