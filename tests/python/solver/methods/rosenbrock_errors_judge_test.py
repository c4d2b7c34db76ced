"""The global errors of Rosenbrock and BDF steps cover the accurate results of Radau steps.

All values are checked, but only those count whose job was finished by those steps alone.
JUDGE_NUMBERS sets their number for each family, and JUDGE_SEED selects other jobs.
"""

import collections
import itertools
import os
import random
import unittest
import warnings

import equivalent_jobs
import hillsweep as hs
import numpy as np
import rough_jobs
from all_methods import find_distance, has_finite_error
from work import list_finishers, solve_and_count

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 3000))
SEED = int(os.environ.get("JUDGE_SEED", 1))
TOLERANCES = [1e-2, 1e-3, 1e-3, 1e-4, 1e-5, 1e-6]
TABLE = {"table": {"t": [-9, 0.2, 0.21, 4, 99], "w": [0, 0, 1, 0.3, 2]}, "interpolation": "linear"}
# Each is a source of the species x0, in the unit U, with further keys of the job.
FEATURES = {
    "constant": ("U*p/3", {}),
    "kink": ("max(0.7*U - x1, 0) - 0.3*min(x0, p*U/4)", {}),
    "fast kink": ("K*max(U*sin(p*t) - x0, 0)", {}),
    "jump": ("U*p*(z < 0.1*U)", {}),
    "fast jump": ("K*(U*(sin(clock) > 0.3) - x0)", {}),
    "infusion": ("U*(mod(t, 3) < p/2)", {}),
    "pulse": ("50*U*exp(-(100*(t - 3*p))^2)", {}),
    "table": ("U*W(p*t)", {"data": {"W": TABLE}}),
    "table of a state": ("U*(1 - W(z/U))", {"data": {"W": TABLE}}),
    "doses": ("0", {"events": {"dose": {"every": 2.3, "set": {"x0": "x0 + p*U"}}}}),
    "reset": ("U", {"events": {"e": {"when": "z > 0.2*U", "set": {"x0": 0, "z": "z/2"}}}}),
}
OUTPUTS = {
    "series": ["x0", "x1", "x2", "z", "x0*x1"],
    "value": ["x1(end)", "x2(3.3)", "log(z(end))", "x0(5)/x1(5)"],
    "flux": ["flux", "flux(4)", "integral(flux)", "min(x1', t > 1)", "max(z')"],
    "extremum": ["max(x1)", "min(x0, t > 2)", "argmax(z)", "max(x0*x2)"],
    "duration": ["duration(x1 > 0.2*U)", "duration(z > max(z)/2)", "first(z > 0.05*U)"],
    "average": ["mean(x2)", "integral(x0*x1)", "std(z)"],
}


def draw_reactions(rng, features=FEATURES, outputs=OUTPUTS):
    """A chain of reversible reactions, of which about half are fast. It ends in the species z."""
    size = rng.randint(3, 7)
    rates, fluxes = collections.defaultdict(str), []
    for j in range(size - 1):
        law = rng.choice(["{a}", "{a}^2/U", "{a}*U/(0.05*U + {a})", "{a}*(0.1 + z/U)"])
        speed, back = rng.choice(["K", "sqrt(K)", "1", "3"]), 10 ** rng.uniform(-2, 1)
        fluxes.append(f"{speed}*({law.format(a=f'x{j}')} - {back:.3g}*x{j + 1})")
        rates[f"x{j}"] += f" - {fluxes[-1]}"
        rates[f"x{j + 1}"] += f" + {fluxes[-1]}"
    exit_flux = f"{rng.choice(['p', 'K'])}*x{size - 1}"  # K makes that species a trace
    rates[f"x{size - 1}"] += f" - {exit_flux}"
    feature = rng.choice(list(features))
    rates["x0"] += " + " + FEATURES[feature][0]
    rates |= {"z": f"{exit_flux} - z/2", "clock": "p"}
    kind, unit = rng.choice(list(outputs)), rng.choice([1, 1, 1e-6, 1e-12])
    job = {
        "equations": [f"{x}' = {rate}" for x, rate in rates.items()],
        "let": {"U": unit, "flux": rng.choice(fluxes)},
        "start": dict.fromkeys(rates, rng.choice([0, "U/100"])) | {"x0": "U"},
        "t": {"from": 0, "to": 10, "count": 12},
        "points": {
            "p": [rng.uniform(0.5, 2) for _ in range(4)],
            "K": [10 ** rng.uniform(2, 7) for _ in range(4)],
        },
        "output": {"F": rng.choice(outputs[kind]), "G": f"x{rng.randrange(size)}"},
    }
    return job | FEATURES[feature][1], [feature, kind, "tiny" if unit < 1 else "plain"]


def draw_smooth_reactions(rng):
    features = "constant", "infusion", "pulse", "table", "doses"
    outputs = {
        "series": OUTPUTS["series"][:4],
        "value": OUTPUTS["value"],
        "extremum": OUTPUTS["extremum"][:3],
        "average": ["mean(x2)", "integral(x0)", "mean(x1, t > 3.7)", "std(z)"],
    }
    return draw_reactions(rng, features, outputs)


def draw_oscillator(rng):
    job = equivalent_jobs.draw_job(rng, rng.random() < 0.2)
    return equivalent_jobs.add_follower(job, rng), []


def draw_rough_job(rng):
    return rough_jobs.draw_job(rng, rng.choice(rough_jobs.KINDS)), []


class Judge(unittest.TestCase):
    def judge(self, draw, solver="rosenbrock", tolerances=TOLERANCES):
        warnings.simplefilter("ignore")
        counts, worst = collections.Counter(), 0
        for number in itertools.takewhile(lambda _: counts["values"] < NUMBERS, itertools.count()):
            self.assertGreaterEqual(3 * counts["finished"] + 20, number, "most jobs are deferred")
            rng = random.Random(f"{draw.__name__} {SEED} {number}")
            job, kinds = draw(rng)
            job |= {"tolerance": rng.choice(tolerances), "max_steps": 50_000}
            chart, work = solve_and_count(job, solver=solver)
            if not work[solver].finished:
                continue
            true = hs.solve(job, solver="taylor", tolerance=1e-10, threads=1)
            is_finished = list(list_finishers(work)) == [solver]
            counts.update(["finished", *kinds] * is_finished)
            for name in chart:
                is_known = np.isfinite(true.error[name]) & has_finite_error(chart, name)
                error = np.add(chart.error[name], true.error[name], dtype=float) + 1e-300
                ratio = np.max(
                    find_distance(chart[name], true[name]) / error, None, where=is_known, initial=0
                )
                worst = max(ratio, worst)
                counts["values"] += is_finished * int(is_known.sum())
                if ratio > 1:
                    print(f"job {number}: the error of {name} is {ratio:.3g} of the stated\n{job}")
        print(f"{draw.__name__}: {number + 1} jobs; worst error {worst:.2g};", dict(counts))
        self.assertLessEqual(worst, 1)
        return counts

    def test_reactions(self):
        counts = self.judge(draw_reactions)
        for kind in *FEATURES, *OUTPUTS, "tiny":
            self.assertGreaterEqual(counts[kind], counts["finished"] // 200, kind)

    def test_reactions_with_bdf_steps(self):
        self.judge(draw_smooth_reactions, "bdf", [*TOLERANCES, 1e-7, 1e-8])

    def test_oscillators(self):
        self.judge(draw_oscillator)

    def test_rough_jobs(self):
        self.judge(draw_rough_job)


if __name__ == "__main__":
    unittest.main()
