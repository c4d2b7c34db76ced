"""A wrong type or shape in any public argument meets only hillsweep's own messages.

Each seed takes a valid call and replaces one or two of its arguments. The call must then return, or
raise a JobError. ARGUMENT_SEEDS sets the number of seeds, and ARGUMENT_FIRST the first one.
"""

import contextlib
import io
import os
import random
import tempfile
import traceback
import unittest
import warnings
from decimal import Decimal
from fractions import Fraction
from pathlib import Path
from unittest import mock

import hillsweep as hs
import numpy as np
import pandas as pd
import sympy
from local_pool import BIN, LocalPool
from matplotlib import pyplot

pyplot.switch_backend("agg")


FIRST = int(os.environ.get("ARGUMENT_FIRST", "0"))
SEEDS = int(os.environ.get("ARGUMENT_SEEDS", "2000"))

SCALARS = [None, True, 0, -1, 3, 10**400, 0.5, -0.0, np.nan, np.inf, 1j, Fraction(1, 3)]
SCALARS += [
    Decimal("NaN"),
    np.float32(2),
    np.int8(1),
    np.datetime64("2020"),
    np.timedelta64(1, "s"),
]
TEXTS = ["", "x", "1", "a\0b", "\ud800", "{", b"z", Path("missing"), np.str_("t")]
SYMBOLIC = [sympy.Symbol("x"), sympy.I, sympy.zoo, sympy.Matrix([1, 2]), sympy.Eq(1, sympy.pi)]
OBJECTS = [object(), np, ..., slice(1), {1, 2}, range(0), range(2), print, lambda: 1]
ARRAYS = [[], [[]], [1, [2]], ["a", None], np.zeros(()), np.zeros(0), np.ones((2, 2))]
ARRAYS += [np.ones((2, 1, 2)), np.array([None, 1]), np.array(["1", "2"]), np.array([b"1"])]
ARRAYS += [np.zeros(2, "f8,f8"), np.ma.masked_all(2), pd.Series([1.0, None]), pd.DataFrame()]
ARRAYS += [pd.DataFrame({"t": [0, 1], "w": ["a", "b"]}), {}, {1: 2}, {"from": 0}]
WRONG = SCALARS + TEXTS + SYMBOLIC + OBJECTS + ARRAYS


def decay(y, t, k):
    return -k * y


HILL = {"equations": "z'' + (a + q*W(t))*z = 0", "W": "cos(2*t)", "start": {"z": 1, "z'": 0}}
HILL |= {"q": [0.5, 1], "a": [1, 2], "t": 1, "output": {"F": "z(1)"}}
HILL_KEYS = "name grid let tolerance solver errors tiles period"
TABLE = {"table": ([0, 0.5, 1], [1, 2, 0]), "interpolation": "linear", "breaks": [0.5]}
SYSTEM = {"equations": ["x' = -k*x + W(t)"], "start": {"x": 1}, "t": [0, 1], "output": "x(1)"}
SYSTEM |= {"k": [1, 2], "W": ([0, 0.5, 1], [1, 2, 0])}
SYSTEM_KEYS = "name grid let tolerance atol period solver errors tiles data events"
FUNCTION = {"job": decay, "start": [1], "t": 1, "output": "y0(1)", "k": [1, 2]}
ODEINT_KEYS = "Dfun col_deriv full_output ml mu rtol atol tcrit h0 hmax hmin ixpr mxstep mxhnil"
ODEINT_KEYS += " mxordn mxords printmessg tfirst threads"
IVP_KEYS = "method t_eval dense_output vectorized args rtol atol max_step threads first_step jac"
IVP = {"fun": lambda t, y: -y, "t_span": (0, 1), "y0": [1], "events": [lambda t, y: y[0] - 0.5]}
SYSTEM_PLAN = hs.plan(**SYSTEM)
OSCILLATOR = {"equations": "z'' = -k*z - c*z'", "start": HILL["start"], "t": 1}
PLAN = hs.plan(**OSCILLATOR)
CHART = hs.solve(**HILL)


def by_position(function):
    """The function, with its first argument as the keyword `job`."""
    return lambda job=None, **keywords: function(job, **keywords)


def plot(**keywords):
    try:
        CHART.plot(**keywords)
    finally:
        pyplot.close("all")


# The function, valid arguments, and the names of further ones.
CALLS = [
    (by_position(hs.solve), HILL, f"job threads progress {HILL_KEYS}"),
    (hs.solve, HILL | {"W": {"is": np.cos, "t": [0, 1], "breaks": [0.5]}}, "period tolerance"),
    (hs.solve, HILL | {"W": TABLE}, ""),
    (by_position(hs.plan), OSCILLATOR, f"job k {HILL_KEYS}"),
    (by_position(hs.boundaries), HILL, "job period tolerance"),
    (PLAN, {"k": 1, "c": [0, 1]}, "threads progress"),
    (PLAN, {"k": 1, "c": 0.5}, "threads progress"),
    (PLAN.curve, {"k": 1, "c": 0}, "t"),
    (by_position(hs.solve), SYSTEM, f"job {SYSTEM_KEYS}"),
    (by_position(hs.solve), FUNCTION, f"tfirst {SYSTEM_KEYS}"),
    (by_position(hs.plan), FUNCTION, "let grid"),
    (SYSTEM_PLAN.curve, {"k": 1, "t": [0, 1], "wrt": ["k"]}, ""),
    (hs.odeint, {"func": decay, "y0": [1.0], "t": [0, 1], "args": (1.0,)}, ODEINT_KEYS),
    (hs.odeint, {"func": decay, "y0": [hs.axis([1, 2])], "t": [0, 1], "args": (1,)}, "threads"),
    (hs.solve_ivp, IVP, IVP_KEYS),
    (hs.solve_ivp(**IVP, dense_output=True).sol, {"t": [0.5]}, ""),
    (hs.axis, {"values": [1, 2]}, ""),
    (hs.load, {"path": "missing"}, ""),
    (CHART.save, {"path": "saved"}, ""),
    (CHART.save, {"path": "saved.nc"}, ""),
    (CHART.__getitem__, {"name": "F"}, ""),
    (PLAN.curve(k=1, c=0).__getitem__, {"name": "z"}, ""),
    (hs.boundaries(**HILL, period="pi").__getitem__, {"name": "a_1"}, ""),
]
PLOT = (
    plot,
    {"output": "F"},
    "ax a title xlabel ylabel clabel colours log range boundaries transpose size figsize dpi",
)


def spoil(chance, valid, values):
    """A wrong value, alone or in place of an element of the valid one."""
    wrong = chance.choice(values)
    if isinstance(valid, dict) and chance.random() < 0.5:
        key = chance.choice(list(valid))
        return valid | {key: spoil(chance, valid[key], values)}
    if isinstance(valid, list | tuple) and chance.random() < 0.5:
        i = chance.randrange(len(valid))
        return type(valid)([*valid[:i], spoil(chance, valid[i], values), *valid[i + 1 :]])
    return chance.choice([wrong, wrong, wrong, [wrong], (wrong, wrong), {"x": wrong}])


def is_own(error):
    """Whether the exception is a JobError, or comes from the file system or the user's function."""
    if isinstance(error, hs.JobError | OSError):
        return True
    _, *frames, last = traceback.extract_tb(error.__traceback__)
    if any(frame.name == "decay" for frame in (*frames, last)):
        return True
    return last.filename == __file__ or last.line.startswith('raise KeyError(f"unknown ')


class WrongArguments(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.enterContext(contextlib.chdir(self.folder))
        self.enterContext(warnings.catch_warnings(action="ignore"))
        self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def check_calls(self, choose_call, count, values=WRONG, own=()):
        """`own` are further exceptions with hillsweep's messages."""
        refused, foreign = 0, {}
        for seed in range(FIRST, FIRST + count):
            chance = random.Random(seed)
            function, valid, others = choose_call(chance, seed)
            names = chance.choices([*valid, *others.split()], k=chance.choice([1, 1, 2]))
            changes = {name: spoil(chance, valid.get(name), values) for name in names}
            try:
                function(**valid | changes)
            except Exception as error:
                refused += 1
                if not is_own(error) and type(error) not in own:
                    frames = traceback.extract_tb(error.__traceback__)
                    last = [x for x in frames if "hillsweep" in Path(x.filename).parts] or frames
                    place = f"{Path(last[-1].filename).name}:{last[-1].lineno} {type(error)}"
                    foreign.setdefault(place, f"seed {seed}: {error}; {changes!a:.120}")
        self.assertFalse(foreign, "".join(f"\n{key} {text}" for key, text in foreign.items()))
        self.assertGreater(refused, count // 2)

    def start_broker(self):
        """Returns its endpoint, which also becomes the default."""
        self.pool = self.enterContext(LocalPool())
        settings = {k: v for k, v in os.environ.items() if not k.startswith(("HILLSWEEP_", "XDG_"))}
        settings |= {"HOME": self.folder, "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}"}
        self.enterContext(mock.patch.dict(os.environ, settings, clear=True))
        os.environ["HILLSWEEP_BROKER"] = self.pool.address
        return self.pool.address

    def test_local_calls(self):
        self.check_calls(lambda chance, seed: chance.choice(CALLS) if seed % 50 else PLOT, SEEDS)

    def test_integer_beyond_floats(self):
        with self.assertRaisesRegex(hs.JobError, "^k"):
            PLAN(k=10**400, c=0.5)

    def test_connect(self):
        """No valid text is tried as an endpoint: it could be the name of another host."""
        call = lambda **x: hs.connect(**x).close(), {"endpoint": self.start_broker()}, "keys"
        values = [x for x in WRONG if not isinstance(x, str)] + ["a\0b", "\ud800"]
        self.check_calls(lambda *_: call, SEEDS // 10, values)

    def test_calls_of_a_broker(self):
        endpoint = self.start_broker()
        broker = self.enterContext(hs.connect(endpoint))
        self.pool.start_worker("--threads", "1")
        finished = broker.submit(**HILL)
        page = finished.result(600).explore()
        calls = [
            (by_position(broker.submit), HILL, f"job priority {HILL_KEYS}"),
            (by_position(broker.submit), SYSTEM, f"priority {SYSTEM_KEYS}"),
            (by_position(broker.submit), FUNCTION, "priority tfirst"),
            (broker.job, {"name": 1}, ""),
            (finished.set_priority, {"priority": 1}, ""),
            (finished.result, {"timeout": 1}, ""),
            (finished.exception, {"timeout": 1}, ""),
            (page.save, {"path": "page.html"}, ""),
        ]
        self.check_calls(lambda chance, _: chance.choice(calls), SEEDS // 5, own=(LookupError,))


if __name__ == "__main__":
    unittest.main()
