"""Random fractional powers of states that rise from exactly 0.

Global errors must cover the true values. Under local control, the largest error of a job must be
within its tolerance, or within three times that of LSODA with the same tolerances.
JUDGE_NUMBERS is the number of values, and JUDGE_SEED selects other jobs.
"""

import dataclasses
import functools
import itertools
import os
import unittest
import warnings

import hillsweep as hs
import numpy as np
from scipy.integrate import odeint, solve_ivp
from true_values import assert_covers

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 10000))
SEED = int(os.environ.get("JUDGE_SEED", 0))
SHARES = np.array([1e-7, 1e-5, 1e-3, 0.01, 0.03, 0.1, 0.2, 0.4, 0.7, 1])  # of the span
REFERENCE_ERROR = 1e-11  # of the peak

# The rates of x, y and z, which start from 0. The input u decays from 1, and p and q are exponents.
MODELS = {
    "repressor": ("u/(1 + z^p) - x", "2*x - y", "y - z/2"),
    "cascade": ("u - x", "x^p/(0.3^p + x^p) - y", "y^q/(0.2^q + y^q) - z"),
    "bare powers": ("u", "x^p - y", "y^q - z"),
    "sensitive receptor": ("u - x", "x^p/(1e-5^p + x^p) - y", "y - z"),
    "root that feeds itself": ("u", "x^(1 + p) + sqrt(y) - y", "y - z"),
    "root in a loop": ("u - x", "x^(1 + p) + sqrt(z) - y", "y - z"),
    "seed of a growth": ("u - x", "1e-4*x^p + 3*y*(1 - y)", "y^q - z"),
    "draining tanks": ("1 + u - sqrt(x)", "sqrt(x) - y^(1 + q)", "y^p - z"),
    "guarded bases": ("u - x", "max(x, 0)^p - y", "where(y > 0, abs(y)^q, 0) - z"),
    "threshold": ("u - x", "x^p - y", "min(1e4*y, 1) - z"),
}


@dataclasses.dataclass
class Case:
    name: str
    job: dict
    true: np.ndarray  # by variable and time
    lsoda: np.ndarray


def compile_rates(rates, p, q):
    code = compile(", ".join(rates).replace("^", "**"), "rates", "eval")
    names = {"p": p, "q": q, "sqrt": np.sqrt, "where": lambda c, a, b: a if c else b}

    def find_rates(t, state):
        values = dict(zip("xyz", np.maximum(state, 0).tolist(), strict=True), u=np.exp(-t / 4))
        return np.array(eval(code, names, values))

    return find_rates


def find_true_values(rates, times):
    """In the variable s = t^(1/8), the solution is smooth enough for DOP853."""
    s = times ** (1 / 8)
    options = {"method": "DOP853", "rtol": 3e-14, "atol": 1e-40, "first_step": 1e-3, "t_eval": s}
    return solve_ivp(lambda s, y: 8 * s**7 * rates(s**8, y), (0, s[-1]), [0, 0, 0], **options).y


def draw_input(rng, span, may_wait):
    """Returns the part of a job that defines u, and the time at which u begins."""
    kind = rng.choice(["state", "stiff", "table", "dose"][: 3 + may_wait])
    if kind == "dose":
        events = {"dose": {"at": [1], "set": {"u": "u + 1"}}}
        return {"equations": ["u' = -u/4"], "start": {"u": 0}, "events": events}, 1
    if kind == "table":
        knots = np.linspace(0, 2 * span, 9)
        table = {"x": knots, "values": -knots / 4, "interpolation": "linear"}
        return {"equations": [], "start": {}, "let": {"u": "exp(W(t))"}, "data": {"W": table}}, 0
    pull = " + 1e5*(exp(-t/4) - u)" if kind == "stiff" else ""
    return {"equations": ["u' = -u/4" + pull], "start": {"u": 1}}, 0


@functools.cache
def draw_cases(number):
    """Returns several jobs that have the same solution."""
    rng = np.random.default_rng([SEED, number])
    name = list(MODELS)[number % len(MODELS)]
    (p, q), span = np.exp(rng.uniform(-1.2, 1.4, 2)), rng.choice([1, 8, 30])
    rates, times = compile_rates(MODELS[name], p, q), span * SHARES
    true, cases = find_true_values(rates, times), []
    for tolerance in 1e-3, 1e-4, 1e-6, 1e-8:
        atol = tolerance * rng.choice([1, 1e-2, 1e-4])
        job, begin = draw_input(rng, span, may_wait=name != "draining tanks")
        job["equations"] += [f"{x}' = {rate}" for x, rate in zip("xyz", MODELS[name], strict=True)]
        job["start"] |= {"x": 0, "y": 0, "z": 0}
        job |= {"t": np.r_[0, begin + times], "output": {x.upper(): x for x in "xyz"}}
        job |= {"points": {"p": [p], "q": [q]}, "tolerance": tolerance, "atol": atol}
        lsoda = odeint(rates, [0, 0, 0], np.r_[0, times], rtol=tolerance, atol=atol, tfirst=True)
        cases.append(Case(name, job, true, lsoda[1:].T))
    return cases


def list_cases():
    cases = itertools.chain.from_iterable(map(draw_cases, itertools.count()))
    return itertools.islice(cases, NUMBERS // (3 * SHARES.size) + 1)


def solve(job, **changes):
    keys = job | changes
    with warnings.catch_warnings(action="ignore"):
        return hs.solve(keys.pop("equations"), threads=1, **keys)


def read(results):
    return np.array([results[name][0, 1:] for name in "XYZ"])


class Judge(unittest.TestCase):
    def test_global_errors_cover_the_true_values(self):
        for case, solver in itertools.product(list_cases(), ("taylor", "runge-kutta")):
            with self.subTest(case.name, solver=solver, job=case.job):
                chart = solve(case.job, solver=solver)
                value, error = read(chart), read(chart.error)
                is_hard = case.name == "root in a loop"  # its linearisation is singular
                if not (is_hard and np.isnan(value).any()):
                    slack = REFERENCE_ERROR * case.true.max(1, keepdims=True)
                    assert_covers(
                        (value, error), case.true, np.inf if is_hard else 1e3, slack=slack
                    )

    def test_local_control_is_about_as_accurate_as_lsoda(self):
        for case in list_cases():
            with self.subTest(case.name, job=case.job):
                allowed = case.job["tolerance"] * case.true.max(1, keepdims=True) + case.job["atol"]
                own, other = (
                    np.max(abs(x - case.true) / allowed)
                    for x in (read(solve(case.job, error_control="local")), case.lsoda)
                )
                self.assertLessEqual(own, max(1, 3 * other))


if __name__ == "__main__":
    unittest.main()
