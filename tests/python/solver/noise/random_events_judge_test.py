"""Random small reaction networks, against their master equations.

Some jobs get an idle variable that changes between events, and thus take steps. JUDGE_NUMBERS sets
the number of values, and JUDGE_SEED selects others.
"""

import os
import unittest

import numpy as np
from master_equation import Chain, jumping, reaction
from noisy_jobs import solve

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", "1000"))
SEED = int(os.environ.get("JUDGE_SEED", "0"))
NAMES = "abc"


def draw_reaction(random, species, top):
    """Returns a rate, as text that Python can evaluate too, and the changes of the species."""
    reactants = random.integers(species, size=random.choice([0, 1, 1, 2]))
    products = random.integers(species, size=random.choice([0, 1, 1, 2, 3]))
    change = np.bincount(products, minlength=species) - np.bincount(reactants, minlength=species)
    strength = 10 ** random.uniform(-3 if random.uniform() < 0.15 else -0.7, 0.7)
    factors = [repr(float(strength * (top / 3) ** (1 - len(reactants))))]
    factors += [f"({NAMES[i]} - {list(reactants[:k]).count(i)})" for k, i in enumerate(reactants)]
    factors += [f"({NAMES[i]} <= {top - n})" for i, n in enumerate(change) if n > 0]
    if random.uniform() < 0.2:
        factors.append(f"4/(4 + {NAMES[random.integers(species)]}**2)")
    return "*".join(factors), change


def list_truths(random, chain, rates, t):
    i, k = random.integers(len(chain.x), size=2)
    a, b, x, y = NAMES[i], NAMES[k], chain.x[i], chain.x[k]
    p, times = chain.at(*t), chain.integrate(t[-1])
    level, event = random.integers(x.max() + 1), random.integers(len(rates))
    values = np.arange(x.max() + 1)
    distribution = np.cumsum(p[-1] @ (x[:, None] == values))
    return [
        (f"expect({a})", p @ x),
        (f"variance({a})", p @ x**2 - (p @ x) ** 2),
        (f"expect({a} > {level})", p @ (x > level)),
        (f"expect({a}*{b}) - expect({a})*expect({b})", p @ (x * y) - (p @ x) * (p @ y)),
        (f"expect(mean({a}))", times @ x / t[-1]),
        (
            f"expect(count(r{event}))",
            times @ (eval(rates[event], dict(zip(NAMES, chain.x, strict=False))) + 0 * x),
        ),
        (f"quantile({a}(t[-1]), 0.7)", values[np.argmax(distribution >= 0.7)]),
    ]


def draw_job(random):
    species = random.integers(1, 4)
    top = (30, 10, 4)[species - 1]
    rates, changes = zip(
        *(draw_reaction(random, species, top) for _ in range(random.integers(1, 7))), strict=True
    )
    start = tuple(
        int(x) for x in random.integers(top, size=species) * random.integers(2, size=species)
    )
    codes = [compile(x, "rate", "eval") for x in rates]

    def moves(*state):
        values = dict(zip(NAMES, state, strict=False))
        return [(eval(x, values), tuple(state + d)) for x, d in zip(codes, changes, strict=True)]

    events = {
        f"r{j}": reaction(rate, **{NAMES[i]: int(n) for i, n in enumerate(change)})
        for j, (rate, change) in enumerate(zip(rates, changes, strict=True))
    }
    t = np.r_[0, np.sort(random.uniform(0, 3, 2))]
    has_steps = random.uniform() < 0.1
    paths = int(random.choice([256, 1024] if has_steps else [64, 256, 1024, 4096]))
    job = jumping(
        dict(zip(NAMES, start, strict=False)),
        list(t),
        events,
        paths,
        {"seed": int(random.integers(2**31))},
    )
    if has_steps:
        job |= {"equations": "idle' = 1", "start": job["start"] | {"idle": 0}}
    return job, dict(list_truths(random, Chain(start, moves), rates, t))


class Judge(unittest.TestCase):
    def test_errors_cover_the_master_equation(self):
        random, ratios, faults, infinite, with_steps = np.random.default_rng(SEED), [], [], 0, 0
        while len(ratios) < NUMBERS:
            job, truths = draw_job(random)
            values, errors, _ = solve(job, truths)
            with_steps += "equations" in job
            for text, value, error in zip(truths, values, errors, strict=True):
                miss = np.maximum(abs(value - truths[text]) - 1e-9, 0)
                ratio = np.atleast_1d(miss / (np.asarray(error, float) + 1e-300))[-2:]
                ratios += list(ratio)
                infinite += np.isinf(error).sum()
                if not np.all(ratio <= 1):
                    faults.append(f"{text} is {value} +- {error}, not {truths[text]}, in {job}")
        print(
            f"{len(faults)} of {len(ratios)} uncovered; largest true/stored {max(ratios):.2f}; "
            f"{infinite} infinite; {with_steps} jobs with steps"
        )
        self.assertFalse(faults, "\n".join(faults))
        self.assertGreater(with_steps, 0)
        self.assertLess(infinite, 0.1 * len(ratios))
        self.assertGreater(np.median([x for x in ratios if x > 0]), 0.03, "needlessly large errors")


if __name__ == "__main__":
    unittest.main()
