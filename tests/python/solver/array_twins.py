"""Random jobs with arrays, each written as text and as a Python function."""

import numpy as np

# The text of a term of u[j]', and the same term from the arrays u and w and the matrix a.
TERMS = [
    ("sum(u[k], k)/N - u[j]", lambda u, w, a: u.mean() - u),
    (
        "u[(j - 1) % N] - 2*u[j] + u[(j + 1) % N]",
        lambda u, w, a: np.roll(u, 1) - 2 * u + np.roll(u, -1),
    ),
    (
        "u[max(j - 1, 0)] - 2*u[j] + u[min(j + 1, N - 1)]",
        lambda u, w, a: np.diff(np.pad(u, 1, mode="edge"), 2),
    ),
    ("where(j > 0, u[j - 1], 1) - u[j]", lambda u, w, a: np.concatenate([[1], u[:-1]]) - u),
    ("sum(A[j,k]*tanh(u[k]), k)", lambda u, w, a: a @ np.tanh(u)),
    ("tanh(sum(A[k,j]*u[k], k))", lambda u, w, a: np.tanh(u @ a)),
    ("sum(A[j,k]*sin(u[k] - u[j]), k)", lambda u, w, a: (a * np.sin(u - u[:, None])).sum(axis=1)),
    ("-sum((k <= j)*u[k], k)/N", lambda u, w, a: -np.cumsum(u) / len(u)),
    ("sin(u[N - 1 - j])", lambda u, w, a: np.sin(u[::-1])),
    ("w[j]*(cos(u[0]) - u[j])", lambda u, w, a: w * (np.cos(u[0]) - u)),
]
EVENTS = [
    {"dose": {"every": 1.5, "set": {"u[0]": "u[0] + 1"}}},
    {"halving": {"at": 2, "set": {"u[j]": "u[j]/2"}}},
    {"gift[j]": {"at": 2, "set": {"s": "s/2 + u[j]"}}},
]
OUTPUTS = ["u(end)", "u", "u[1](2.5)", "mean(u)", "max(u[2])", "s(end)"]
STARTS = {  # of the array u, from a list of numbers
    "listed start": lambda values: {"u": values},
    "indexed start": lambda values: {"u[j]": "cos(j)"},
    "element after its array": lambda values: {"u[j]": "cos(j)", "u[1]": 2},
    "element before its array": lambda values: {"u[2]": 2, "u": values},
}


def draw_twins(rng, number):
    """Returns the kind of start, a job, and the function and keywords that mean the same."""
    size, terms = rng.choice([3, 4, 7, 12, 20]), rng.sample(TERMS, rng.randint(1, 3))
    numbers = np.random.default_rng(rng.getrandbits(32))
    w, a = numbers.uniform(0, 1, size), numbers.uniform(-1, 1, (size, size)) / size
    kind, is_scalar_first = list(STARTS)[number % len(STARTS)], rng.random() < 0.5
    start = STARTS[kind](numbers.uniform(-1, 1, size).tolist())
    keys = {
        "index": {"j": size, "k": size},
        "start": {"s": 1} | start if is_scalar_first else start | {"s": 1},
        "t": {"from": 0, "to": 4, "count": 5},
        "grid": {"p": [0.5, 1, 2]},
        "output": {f"o{k}": text for k, text in enumerate(rng.sample(OUTPUTS, 2))},
    }
    if rng.random() < 0.4:
        keys["events"] = rng.choice(EVENTS)

    def function(t, y, p):
        s, u = (y[0], y[1:]) if is_scalar_first else (y[-1], y[:-1])
        rates = s - u / 2 + p * sum(term(u, w, a) for _, term in terms)
        own = [np.sin(t) - s + u[1] / 10]
        return np.concatenate([own, rates] if is_scalar_first else [rates, own])

    coupling = " + ".join(f"({text})" for text, _ in terms)
    equations = [f"u[j]' = s - u[j]/2 + p*({coupling})", "s' = sin(t) - s + u[1]/10"]
    job = keys | {"equations": equations, "let": {"N": size, "w": w.tolist(), "A": a.tolist()}}
    return kind, job, function, keys
