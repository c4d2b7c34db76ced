"""A job of each kind, for the tests that compare threads, executors and brokers."""

import warnings

import hillsweep as hs
import numpy as np


def spread(first, last, count):
    return {"from": first, "to": last, "count": count}


HILL = {"equations": "z'' + (a + q*cos(2*t))*z = 0", "start": {"z": 1, "z'": 0}, "t": 10}
PENDULUM = {"equations": "x'' + c*x' + k*sin(x) = 0", "start": {"x": 1, "x'": 0}, "t": 5}
PENDULUM |= {"output": {"F": "x(5)", "M": "min(x)"}}
GRID = {"c": spread(0, 1, 7), "k": spread(1, 2, 11)}
ROWS = np.random.default_rng(1).uniform(0.1, 2, (2, 301)).tolist()
CARRIED = PENDULUM | {"carry": {"along": "k", "direction": "d"}}
RING = {"index": {"j": 20}, "equations": "x[j]' = k*sin(x[(j + 1) % 20]) - c*x[j]"}
RING |= {"start": {"x[j]": "cos(j)"}, "t": 5, "tolerance": 1e-6}

# fmt: off
JOBS = {
    "Hill chart": HILL | {"grid": {"q": spread(0, 4, 90), "a": spread(-2, 7, 70)},
                          "output": "z(10)", "tiles": [3, 2]},
    "Hill table": HILL | {"points": {"q": ROWS[0][:9]}, "grid": {"a": [1, 2]}, "output": ["mu"]},
    "Floquet chart": {"equations": ["x'' + (1 + q*cos(w*t))*x = 0.3*y", "y'' + 2*y = 0.3*x"],
                      "grid": {"w": spread(1, 4, 50), "q": spread(0, 1, 70)}, "output": ["mu"],
                      "tiles": [4, 3]},
    "refined chart": PENDULUM | {"grid": {"c": spread(0, 1, 300), "k": spread(1, 2, 260)},
                                 "output": "x(5)", "solver": "refine", "tolerance": 1e-6},
    "nonlinear chart": PENDULUM | {"grid": {"c": spread(0, 1, 37), "k": spread(1, 2, 61)}},
    "axis that is 0": PENDULUM | {"grid": {"k": spread(1, 2, 9), "c": [0]}},
    "single point": PENDULUM | {"let": {"c": 0.1, "k": 1}},
    "series": PENDULUM | {"grid": GRID, "t": spread(0, 5, 9), "output": {"X": "x", "F": "x(5)"}},
    "no errors": PENDULUM | {"grid": GRID, "error_control": "local"},
    "statistical errors": PENDULUM | {"grid": GRID, "t": 200, "error_control": "statistical",
                                      "output": {"F": "rms(x, t > 50)", "M": "min(x)"}},
    "table": PENDULUM | {"points": {"c": ROWS[0], "k": ROWS[1]}},
    "table and grid": PENDULUM | {"points": {"c": ROWS[0][:7]}, "grid": {"k": [1, 2, 3]}},
    "stiff": {"equations": "x'' = p*(1 - x^2)*x' - x", "start": {"x": 2, "x'": 0}, "t": 300,
              "grid": {"p": spread(100, 1000, 16)}, "output": "x(300)"},
    "failed points": {"equations": "x' = k*x^2", "start": {"x": 1}, "t": 1, "output": "x(1)",
                      "grid": {"k": [0.1, 0.2, 3, 0.3, 2, 4, 5]}},
    "steady": {"equations": "x' = k - x^2", "start": {"x": 1}, "steady": True, "output": "x(0)",
               "grid": {"k": spread(-1, 2, 20)}},
    "find": PENDULUM | {"grid": {"k": spread(1, 2, 9)}, "find": {"c": {"from": 0.1, "to": 2}},
                        "such_that": "min(x) > -0.2", "output": ["c"]},
    "carry": CARRIED | {"grid": {"d": [1, -1]} | GRID},
    "carry in a table": CARRIED | {"points": {"c": [0.1, 0.2, 0.3], "d": [1, -1, 1]},
                                   "grid": {"k": GRID["k"]}},
    "network": RING | {"grid": GRID, "output": {"X[j]": "x[j](5)", "M": "max(x[3])"}},
    "arrays in a table": RING | {"points": {f"c[{j}]": ROWS[0][j::20][:9] for j in range(20)},
                                 "equations": "x[j]' = sin(x[(j + 1) % 20]) - c[j]*x[j]",
                                 "t": spread(0, 5, 4), "output": {"X": "x"}},
    "noise": PENDULUM | {"equations": "x'' + c*x' + k*sin(x) = 0.1*xi", "grid": GRID,
                         "noise": {"white": "xi", "paths": 128},
                         "output": {"F": "expect(x(5))", "S": "sample(min(x), 3)"}},
}
# fmt: on


def record(job, **keywords):
    """The bytes of all results of a call, and its warnings."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        chart = hs.solve(job, **keywords)
    arrays = *chart.values(), *chart.error.values(), chart.status
    own = [str(x.message) for x in caught if x.category.__module__.startswith("hillsweep")]
    return [(x.shape, x.tobytes()) for x in arrays], own


def check_jobs(test, **keywords):
    """With these keywords, each job must have the bytes and the warnings of one local thread."""
    for name, job in JOBS.items():
        with test.subTest(name):
            found, expected = record(job, **keywords), record(job, threads=1)
            test.assertTrue(found[0] == expected[0], "the bytes differ")
            test.assertEqual(found[1], expected[1])
