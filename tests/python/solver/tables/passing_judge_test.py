"""The errors of the steps that pass knots cover the solutions of Taylor series, which locate them.

Each job is a random lattice with a random table in every cell. All values are checked, but only
those count whose point was finished by steps that pass knots.
"""

import collections
import itertools
import os
import unittest
import warnings
from collections.abc import Callable
from typing import Any

import hillsweep as hs
import numpy as np
from numpy.random import Generator
from numpy.typing import NDArray
from true_values import assert_covers
from work import solve_and_count

Job = dict[str, Any]
Array = NDArray[np.float64]
NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 50_000))
SEED = int(os.environ.get("JUDGE_SEED", 0))
CELLS, POINTS = 24, 4
LEFT = "where(j > 0, u[max(j - 1, 0)], {})"
RIGHT = f"u[min(j + 1, {CELLS - 1})]"


def make_smooth(rng: Generator, x: Array) -> Array:
    return 1 + 0.4 * np.sin(rng.uniform(1, 4) * x + rng.uniform(0, 6))


def make_noisy(rng: Generator, x: Array) -> Array:
    return make_smooth(rng, x) + 10 ** rng.uniform(-4, -1.5) * rng.normal(size=x.shape)


def make_spike(rng: Generator, x: Array) -> Array:
    values = 1 + rng.choice([0, 0.2]) * x
    values[rng.choice([len(x) // 2, len(x) * 2 // 3])] += 10 ** rng.uniform(-3, 0)
    return values


def make_resonance(rng: Generator, x: Array) -> Array:
    width = rng.uniform(0.7, 4) * (x[-1] - x[0]) / len(x)
    return 1 + 10 ** rng.uniform(-2, 0) * np.exp(-(((x - rng.uniform(-0.6, 0.6)) / width) ** 2))


def make_comb(rng: Generator, x: Array) -> Array:
    return 1 + 10 ** rng.uniform(-3, -1) * (np.arange(len(x)) % rng.integers(3, 9) == 0)


def make_hinge(rng: Generator, x: Array) -> Array:
    return 1 + rng.uniform(0.1, 1) * np.maximum(x - x[len(x) * 2 // 3], 0)


TABLES = [make_smooth, make_noisy, make_spike, make_resonance, make_comb, make_hinge]


def make_table(rng: Generator, shape: Callable[[Generator, Array], Array], arguments: int) -> Job:
    """The samples may be uneven or crowded, and some tables end within the range of the cells."""
    count = rng.integers(12, 90 // arguments)
    x = np.linspace(-1, 1, count) + rng.choice([0, 0.6]) * rng.uniform(-1, 1, count) / count
    x *= rng.choice([0.8, 1.7])
    table: Job = {"x": x.copy(), "values": shape(rng, x), "outside": "constant"}
    is_crowded = rng.random() < 0.25
    if is_crowded:
        k = count * 2 // 3
        table["x"][k - 1 : k + 2] = x[k] + (x[k - 1 : k + 2] - x[k]) * 10 ** rng.uniform(-3, -1)
    smooth = "steffen" if is_crowded else "cspline"  # a spline would swing far out
    if arguments == 1:
        return table | {"interpolation": rng.choice(["linear", smooth, "akima", "steffen"])}
    y = np.linspace(-1.5, 1.5, rng.integers(5, 30))
    values = np.outer(table["values"], shape(rng, y)) + 0.05 * np.sin(np.outer(x, y))
    return table | {
        "y": y,
        "values": values,
        "interpolation": "linear" if is_crowded else rng.choice(["linear", smooth]),
    }


def make_rod(rng: Generator, _: Array) -> Job:
    """Heat enters at one end. The rod is stiff if the conductance is large."""
    left = LEFT.format("1.3*sin(1.5*t)")
    rate = f"{10 ** rng.uniform(0, 3.3)}*p*({left} - 2*u[j] + {RIGHT})/F[j]"
    return {"equations": [f"u[j]' = {rate}", "v[j]' = u[j] - v[j]"], "start": {"u": -0.4, "v": 0}}


def make_race(rng: Generator, _: Array) -> Job:
    """Independent cells cross the table at the speed that it gives."""
    equations = [f"u[j]' = {rng.uniform(0.3, 0.6)}*p*F[j]", "v[j]' = cos(t + a[j])*u[j]"]
    return {"equations": equations, "start": {"u[j]": "-1 + a[j]/2", "v[j]": "a[j]"}}


def make_loner(_: Generator, x: Array) -> Job:
    """One cell moves, so that the steps are long and no errors average out."""
    equations = ["u[j]' = (1e-6 + (j == 3))*p*F[j]/9", "v[j]' = -v[j]/5"]
    return {"equations": equations, "start": {"u": x[len(x) // 2] - 0.2, "v[j]": "a[j]"}}


def make_chain(rng: Generator, _: Array) -> Job:
    """Masses with tabulated springs, and with stops that are plain kinks."""
    force = f"{LEFT.format(0)} - 2*u[j] + {RIGHT} - p*F[j]*u[j] - 3*max(u[j] - 0.9, 0)"
    equations = ["u[j]' = v[j]", f"v[j]' = {force} - {rng.uniform(0, 0.3)}*v[j]"]
    return {"equations": equations, "start": {"u[j]": "2*a[j] - 1", "v": 0}}


def make_graze(rng: Generator, x: Array) -> Job:
    """Each u turns just before or after a knot, and may follow its orbit at a fast rate."""
    peak = f"({x[len(x) * 2 // 3]} + (a[j] - 0.2)*0.1^(9*p - 7))"
    orbit, slope = f"{peak}*cos(t - 1 - a[j])", f"{peak}*sin(1 + a[j] - t)"
    rate = f"{rng.choice([0, 1e4])}*({orbit} - u[j]) + {slope}"
    equations = [f"u[j]' = {rate}", f"v[j]' = F[j] - {rng.choice([0, 1])}"]
    return {"equations": equations, "start": {"u[j]": f"{peak}*cos(1 + a[j])", "v": 0}}


def make_spiking(rng: Generator, _: Array) -> Job:
    """Resets interrupt the cells."""
    events = {"spike[j]": {"when": "u[j] > 0.7", "set": {"u[j]": "-0.5*F[j]"}}}
    return make_race(rng, _) | {"events": events}


def make_pack(rng: Generator, _: Array) -> Job:
    """Parallel cells share a current. The voltage of each is tabulated, and v is its warming."""
    rate = f"{10 ** rng.uniform(-1, 2)}*(sum(e[k], k)/{CELLS} - e[j]) - 0.4*p*(1 + a[j])"
    equations = ["e[j] = u[j] + F[j]/9", f"u[j]' = {rate}", "v[j]' = (1 - u[j])^2/4 - v[j]"]
    return {"equations": equations, "start": {"u": 0.75, "v": 0}}


def make_channel(rng: Generator, _: Array) -> Job:
    """The viscosity is a table of the shear, and a second lookup has the first as its argument."""
    shear = f"({LEFT.format('sin(2*t)')} - u[j])"
    equations = [
        f"S[j] = 3*{shear}*G(2*{shear})",
        f"u[j]' = {10 ** rng.uniform(0, 2)}*p*(S[j] - where(j < {CELLS - 1}, S[j + 1], 0))",
        "v[j]' = G(F[j] - 1.1)*sin(5*t)",
    ]
    x = np.sinh(np.linspace(-6, 6, 41)) / 200
    table = {"x": x, "values": 1.5 - np.tanh(9 * x * x), "interpolation": "steffen"}
    data = {"G": table | {"outside": "constant"}}
    return {"equations": equations, "start": {"u": 0, "v": 0}, "data": data}


MODELS = [make_rod, make_race, make_loner, make_chain, make_graze, make_spiking]
MODELS += [make_pack, make_channel]
OUTPUTS = [
    {"u_[j]": "u[j]", "v_[j]": "v[j]"},
    {"u_[j]": "u[j](end)", "v_[j]": "v[j](end)", "mean_[j]": "mean(u[j])"},
    {"v_[j]": "v[j]", "top[j]": "max(u[j])", "when[j]": "first(u[j] > 0.123)"},
    {"F_[j]": "F[j]", "top[j]": "max(F[j])", "mean_[j]": "mean(F[j]*v[j])"},
    {"v_[j]": "v[j](end)", "when[j]": "first(F[j] > 1.0007)"},
]


def make_job(rng: Generator, model: Any, shape: Any, arguments: int, is_stiff: bool) -> Job:
    table = make_table(rng, shape, arguments)
    job = model(rng, table["x"])
    job["equations"].append("F[j] = T(u[j])" if arguments == 1 else "F[j] = T(u[j], v[j])")
    if is_stiff:
        job["equations"].append("w' = 1e6*(u[3] - w)")
        job["start"]["w"] = 0
    return job | {
        "index": {"j": CELLS, "k": CELLS},
        "let": {"a": rng.random(CELLS)},
        "data": job.get("data", {}) | {"T": table},
        "t": np.linspace(0, 3, 7),
        "p": rng.uniform(1, 1.5, POINTS),
        "output": OUTPUTS[rng.integers(len(OUTPUTS))],
    }


class Judge(unittest.TestCase):
    def compare(self, chart: hs.Chart, true: hs.Chart, names: list[str]) -> int:
        """Returns the number of values of each point."""
        for name in names:
            is_open = np.isinf(chart.error[name]) | ~np.isfinite(true.error[name])
            pair = np.nan_to_num([chart[name], true[name]], nan=-1e9)[:, ~is_open]
            if pair.size > 0:
                errors = chart.error[name][~is_open], true.error[name][~is_open]
                assert_covers((pair[0], errors[0]), pair[1], slack=errors[1])
        return sum(np.isfinite(chart[x] + true.error[x]).sum() for x in names) // POINTS

    def test_the_errors_cover(self) -> None:
        warnings.simplefilter("ignore")
        rng = np.random.default_rng(SEED)
        counts: collections.Counter[str] = collections.Counter()
        for number in itertools.count():
            if counts["passing"] + counts["stiff passing"] >= NUMBERS:
                break
            self.assertLess(number, NUMBERS / 50, counts)
            model, shape = MODELS[number % len(MODELS)], TABLES[rng.integers(len(TABLES))]
            arguments = 1 + (rng.random() < 0.3)
            job = make_job(rng, model, shape, arguments, rng.random() < 0.25)
            equations, true = job.pop("equations"), None
            for tolerance in 10 ** rng.uniform([-3.5, -6, -9], [-2, -3.5, -6]):
                chart, work = solve_and_count(equations, **job, tolerance=tolerance)
                finished = {x: work[x].finished for x in ("passing", "stiff passing")}
                if not any(finished.values()):
                    break
                if true is None:
                    true = hs.solve(equations, **job, solver="taylor", tolerance=1e-10, threads=1)
                kinds = model.__name__, shape.__name__, job["data"]["T"]["interpolation"]
                with self.subTest(number=number, kinds=kinds, tolerance=tolerance):
                    values = self.compare(chart, true, [x[:-3] for x in job["output"]])
                    counts.update({x: n * values for x, n in finished.items()})
                    labels = *kinds, f"{arguments} arguments"
                    counts.update({str(x): sum(finished.values()) * values for x in labels})
        print(dict(counts))
        wanted = ["stiff passing", "2 arguments", *(x.__name__ for x in MODELS + TABLES)]
        for label in wanted if NUMBERS >= 50_000 else []:
            self.assertGreater(counts[label], 0, label)


if __name__ == "__main__":
    unittest.main()
