"""Gillespie's direct method for a reaction network: in generated C, in Numba, and by rebop."""

import ctypes
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numba
import numpy as np
import rebop

Loop = Callable[[int], Any]  # takes the number of paths; returns the output of each path
COMPILER = "gcc -O3 -march=native -shared -fPIC -x c - -o loop.so -lm"

# Blackman and Vigna's xoshiro256+, and Marsaglia and Tsang's ziggurat for exponential variates.
RANDOM_NUMBERS = """
#include <math.h>
#include <stdint.h>
static uint64_t s0 = 1, s1 = 0x9e3779b97f4a7c15, s2 = 0xbf58476d1ce4e5b9, s3 = 0x94d049bb133111eb;
static double edge[257], height[257];
long events;
static inline uint64_t draw_bits(void) {
    uint64_t result = s0 + s3, shifted = s1 << 17;
    s2 ^= s0, s3 ^= s1, s1 ^= s2, s0 ^= s3, s2 ^= shifted, s3 = s3 << 45 | s3 >> 19;
    return result;
}
static inline double draw_uniform(void) { return (int64_t)(draw_bits() >> 11)*0x1p-53; }
static void build_ziggurat(void) {
    const double area = 0.0039496598225815571993;
    edge[1] = 7.69711747013104972, edge[0] = area/exp(-edge[1]);
    for (int i = 2; i < 256; i++) edge[i] = -log(area/edge[i - 1] + exp(-edge[i - 1]));
    for (int i = 0; i < 257; i++) height[i] = exp(-edge[i]);
}
static inline double draw_exponential(void) {
    for (;;) {
        uint64_t bits = draw_bits();
        int i = bits >> 3 & 255;
        double x = (int64_t)(bits >> 11)*0x1p-53*edge[i];
        if (__builtin_expect(x < edge[i + 1], 1)) return x;
        if (i == 0) return edge[1] - log(1 - draw_uniform());
        if (height[i] + draw_uniform()*(height[i + 1] - height[i]) < exp(-x)) return x;
    }
}
"""


@dataclass
class Network:
    """Each reaction has a rate constant, and its reactants and products separated by spaces."""

    reactions: list[tuple[float, str, str]]
    start: dict[str, int]
    span: float
    output: str

    def __post_init__(self) -> None:
        names = " ".join(f"{left} {right}" for _, left, right in self.reactions).split()
        self.species = list(dict.fromkeys([*self.start, *names]))
        self.initial = [self.start.get(x, 0) for x in self.species]
        self.changes = [
            [right.split().count(x) - left.split().count(x) for x in self.species]
            for _, left, right in self.reactions
        ]

    def write_rates(self, name: Callable[[int], str]) -> list[str]:
        """The propensities of mass action, with these names for the species."""
        rates = []
        for constant, left, _ in self.reactions:
            numbers = [self.species.index(x) for x in left.split()]
            factors = [
                f"({name(i)} - {taken})" if (taken := numbers[:k].count(i)) else name(i)
                for k, i in enumerate(numbers)
            ]
            rates.append("*".join([repr(float(constant)), *factors]))
        return rates


def write_c_loops(n: Network) -> dict[str, str]:
    """The events of one path: with branches, with a table, and with a dependency graph."""
    rates, count = n.write_rates("x[{}]".format), len(n.reactions)
    updates = ["".join(f"x[{i}] += {d};" for i, d in enumerate(row) if d) for row in n.changes]
    sums = "total = 0;" + "".join(f"c[{j}] = total += {x};" for j, x in enumerate(rates))
    advance = f"""if (total < 1e-7 || (t += draw_exponential()/total) > {n.span}) break;
        double u = draw_uniform()*total; int j = 0; count++;"""
    cases = ""
    for j, row in enumerate(n.changes):
        changed = {x for x, d in zip(n.species, row, strict=True) if d}
        affected = [k for k, (_, left, _) in enumerate(n.reactions) if changed & {*left.split()}]
        renewal = "".join(f"w = {rates[k]}; total += w - c[{k}]; c[{k}] = w;" for k in affected)
        cases += f"case {j}: {updates[j]} {renewal} break;"
    branches = " else ".join(f"if (u < c[{j}]) {{ {x} }}" for j, x in enumerate(updates))
    return {
        "branches": f"for (;;) {{ {sums} {advance} {branches} }}",
        "table": f"""for (;;) {{ {sums} {advance}
            for (int k = 0; k < {count - 1}; k++) j += c[k] <= u;
            for (int i = 0; i < {len(n.species)}; i++) x[i] += change[j][i]; }}""",
        "graph": "".join(f"total += c[{j}] = {x};" for j, x in enumerate(rates))
        + f"for (;;) {{ {advance} while (j < {count - 1} && (u -= c[j]) >= 0) j++; switch (j) {{ {cases} }} }}",
    }


def compile_c(n: Network) -> tuple[list[Loop], Callable[[], int]]:
    """Returns the loops, and a function that returns the events of the last call."""
    table = ", ".join("{" + ", ".join(map(str, row)) + "}" for row in n.changes)
    source = f"{RANDOM_NUMBERS} static const double change[][{len(n.species)}] = {{{table}}};"
    bodies = write_c_loops(n)
    for name, body in bodies.items():
        source += f"""
        void {name}(int paths, double *out) {{
            long count = 0;
            build_ziggurat();
            for (int p = 0; p < paths; p++) {{
                double x[] = {{{", ".join(map(str, n.initial))}}}, c[{len(n.reactions)}], t = 0, total = 0, w;
                {body}
                out[p] = x[{n.species.index(n.output)}];
            }}
            events = count;
        }}"""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(COMPILER.split(), input=source, text=True, check=True, cwd=folder)
        library = ctypes.CDLL(f"{folder}/loop.so")

    def wrap(name: str) -> Loop:
        def call(paths: int) -> Any:
            out = np.zeros(paths)
            library[name](paths, out.ctypes.data_as(ctypes.c_void_p))
            return out

        return call

    return [*map(wrap, bodies)], lambda: ctypes.c_long.in_dll(library, "events").value


def compile_numba(n: Network) -> Loop:
    sums = "; ".join(f"total += {x}; c[{j}] = total" for j, x in enumerate(n.write_rates("x[{}]".format)))
    source = f"""def loop(paths, random, initial, changes):
    out, c = np.zeros(paths), np.zeros({len(n.reactions)})
    for p in range(paths):
        x, t = initial.copy(), 0.0
        while True:
            total = 0.0; {sums}
            if total <= 0: break
            t += random.standard_exponential()/total
            if t > {n.span}: break
            u, j = random.random()*total, 0
            while c[j] <= u: j += 1
            for i in range({len(n.species)}): x[i] += changes[j, i]
        out[p] = x[{n.species.index(n.output)}]
    return out"""
    names: dict[str, Any] = {"np": np}
    exec(source, names)
    loop = numba.njit(names["loop"], error_model="numpy")
    arguments = np.random.default_rng(0), np.array(n.initial, float), np.array(n.changes, float)
    loop(1, *arguments)
    return lambda paths: loop(paths, *arguments)


def prepare_rebop(n: Network) -> Loop:
    """It calls rebop's compiled object, which saves the cost of an xarray for each path."""
    model = rebop.Gillespie()
    for constant, left, right in n.reactions:
        model.add_reaction(float(constant), left.split(), right.split())
    model.gillespie.set_init(n.start)

    def run(seed: int) -> Any:
        options = {"params": {}, "seed": seed, "sparse": None, "var_names": [n.output]}
        return model.gillespie.run(float(n.span), 1, **options)[1][n.output][-1]

    return lambda paths: np.array([*map(run, range(paths))])
