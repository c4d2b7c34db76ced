"""Random reaction networks with seasons and narrow pulses, against their master equations.

JUDGE_NUMBERS sets the number of values, and JUDGE_SEED selects others.
"""

import itertools
import os
import unittest

import numpy as np
from master_equation import jumping, reaction
from noisy_jobs import solve
from random_events_judge_test import NAMES, draw_reaction
from scipy.integrate import odeint

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "250"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
END = 2.0


def draw_factor(random):
    """Returns a function of t as text, and the times at which the reference must restart."""
    centre, width = random.uniform(0.2, 1.8), 10 ** random.uniform(-6, -1)
    wave, u = f"cos({10 ** random.uniform(0, 1.3)}*t + {centre})", f"((t - {centre})/{width})"
    pulse = centre + width * np.array([-30, -5, -1, 0, 1, 5, 30])
    return [
        ("1", []),
        (f"(1 + {wave})", []),
        (f"exp(4*{wave} - 2)", []),
        (f"t**{2 * centre}", []),
        (f"(t > {centre})*exp({centre} - t)", [centre]),
        (f"(0.1 + exp(-{u}**2)/{width})", pulse),
        (f"exp(-{u}**2)/{width}", pulse),
        (f"1/(1 + {u}**4)/{width}", pulse),
    ][random.integers(8)]


def build_generator(states, propensity, change):
    number = {tuple(state): k for k, state in enumerate(states)}
    matrix = -np.diag(propensity)
    for k in np.flatnonzero(propensity > 0):
        matrix[number[tuple(states[k] + change)], k] += propensity[k]
    return matrix


def integrate_master_equation(generators, factors, first, times):
    """Returns by time the distribution, followed by the count and the mean over time."""
    code = compile(f"[{', '.join(factors)}]", "factors", "eval")

    def find_matrix(_, t):
        return np.tensordot(eval(code, {"t": t, "exp": np.exp, "cos": np.cos}), generators, 1)

    found = {0.0: first}
    for a, b in itertools.pairwise(times):
        options = {"Dfun": find_matrix, "rtol": 1e-8, "atol": 1e-11, "mxstep": 10**5, "tcrit": [b]}
        found[b] = odeint(lambda p, t: find_matrix(p, t) @ p, found[a], [a, b], **options)[1]
    return found


def draw_job(random):
    species, count = random.integers(1, 3), random.integers(2, 5)
    top = (20, 5)[species - 1]
    states = np.array(list(itertools.product(range(top + 1), repeat=species)))
    x = dict(zip(NAMES, states.T, strict=False))
    size, events, factors, times = len(states), {}, [], {0.0, 1.0, END}
    generators = np.zeros((count + 1, size + 2, size + 2))
    for j in range(count):
        (rate, change), (factor, breaks) = draw_reaction(random, species, top), draw_factor(random)
        text = f"{rate}*{factor}" if random.integers(2) else f"{factor}*{rate}"
        events[f"r{j}"] = reaction(text, **dict(zip(x, change.tolist(), strict=True)))
        propensity = eval(rate, dict(x)) + np.zeros(size)
        generators[j, :size, :size] = build_generator(states, propensity, change)
        generators[j, size, :size] = propensity * (j == 0)
        factors.append(factor)
        times |= {float(t) for t in breaks if 0 < t < END}
    a, start = x["a"], random.integers(size)
    generators[count, size + 1, :size] = a / END
    p = integrate_master_equation(
        generators, [*factors, "1"], np.eye(size + 2)[start], sorted(times)
    )
    truths = {
        "expect(a(1))": p[1][:size] @ a,
        "expect(a(end) > 2)": p[END][:size] @ (a > 2),
        "variance(a(end))": p[END][:size] @ a**2 - (p[END][:size] @ a) ** 2,
        "expect(count(r0))": p[END][size],
        "expect(mean(a))": p[END][size + 1],
    }
    initial, noise = (
        dict(zip(x, states[start].tolist(), strict=True)),
        {"seed": int(random.integers(2**31))},
    )
    return jumping(initial, END, events, int(random.choice([256, 1024, 4096])), noise), truths


class Judge(unittest.TestCase):
    def test_errors_cover_the_master_equation(self):
        random, ratios, infinite = np.random.default_rng(SEED), [], 0
        while len(ratios) < NUMBERS:
            job, truths = draw_job(random)
            values, errors, said = solve(job, truths)
            for (text, true), value, error in zip(truths.items(), values, errors, strict=True):
                ratios.append(float(abs(value - true) / (error + 1e-5)))
                infinite += bool(np.isinf(error))
                fault = f"{text} is {value} +- {error}, not {true}, in {job}; {said}"
                self.assertLessEqual(ratios[-1], 1, fault)
        print(f"{len(ratios)} covered; largest true/stored {max(ratios):.2f}; {infinite} infinite")
        self.assertLess(infinite, 0.1 * len(ratios))
        self.assertGreater(np.mean(ratios), 0.03, "needlessly large errors")


if __name__ == "__main__":
    unittest.main()
