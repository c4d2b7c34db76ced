"""The Jacobians of random curves, against references that know no variational equation.

Most jobs are compartments, which are linear between their doses, resets, kinks and jumps. Matrix
exponentials solve them for complex parameters, whose imaginary parts give the derivatives (the
complex-step method). Half of them are written in variables that make the equations nonlinear.
Networks of reactions are integrated by SciPy, with the same complex steps in their rates.
Pools, which are far larger than anything that their parameters change, have closed forms.

JUDGE_NUMBERS is the number of derivatives, each of which is a whole series. JUDGE_SEED selects
other jobs.
"""

import dataclasses
import hashlib
import itertools
import os
import subprocess
import sys
import unittest
import warnings
from unittest import mock

import hillsweep as hs
import numpy as np
from hillsweep import _plan
from scipy.integrate import odeint
from scipy.optimize import brentq
from scipy.special import erf
from second_python import needs_second_python

NUMBERS = int(os.environ.get("JUDGE_NUMBERS", 2000))
SEED = int(os.environ.get("JUDGE_SEED", 0))
END = 10.0
STEP = 1e-20  # imaginary, relative to its parameter
TOLERANCES_MAX = 100
REFERENCE_ERROR = 1e-10  # of a state's peak, over the parameter
PEAK_MIN = 1e-4  # for a state that has decayed before the first output


@dataclasses.dataclass
class Case:
    job: dict
    times: np.ndarray
    values: dict  # of the varied names
    true: np.ndarray  # [state][time][name]
    slack: np.ndarray  # [state][name] the error of the reference


def perturb(values):
    """For each name, an array whose element k has an imaginary part if that is name k."""
    numbers = np.array(list(values.values()))
    return dict(zip(values, numbers[:, None] * (1 + 1j * STEP * np.eye(numbers.size)), strict=True))


def expm(matrix):
    """Scaling and squaring of exp(A) - 1, which keeps the digits of the slow modes."""
    squarings = max(int(np.log2(abs(matrix).max() + 1e-3)) + 7, 0)
    small, one = matrix / 2**squarings, np.eye(matrix.shape[-1])
    result = small / 10
    for k in range(9, 0, -1):
        result = small @ (one + result) / k
    for _ in range(squarings):
        result = result @ result + 2 * result
    return one + result


class Compartments:
    """x' = A x + b. The last compartment is slow, and its level decides the switches."""

    def __init__(self, rng):
        self.size = n = int(rng.choice([2, 3, 4, 6, 13]))
        fastest = rng.choice([3, 1e3, 1e5])
        self.flows = [(j, j + 1) for j in range(n - 1)] + [(j, None) for j in (0, n - 1)]
        self.flows += [(j + 1, j) for j in range(n - 2) if rng.random() < 2 / n]
        self.values = {"a": rng.uniform(1, 2), "b": rng.uniform(0.05, 0.1)}
        for k, (_, target) in enumerate(self.flows):
            is_slow = target in (None, n - 1)
            rate = np.exp(rng.uniform(*np.log((0.1, 0.5) if is_slow else (2, fastest))))
            self.values[f"k{k}"] = rate
        self.is_nonlinear = rng.random() < 0.5
        self.features = set()

    def add(self, feature, **values):
        self.features.add(feature)
        self.values |= values

    def write_job(self):
        """The variables are y = x, or y = exp(x) - 1."""
        n, has = self.size, self.features.__contains__
        x = [f"log1p(y{j})" if self.is_nonlinear else f"y{j}" for j in range(n)]
        to_y = "expm1({})".format if self.is_nonlinear else str
        rates = ["0"] * n
        for k, (source, target) in enumerate(self.flows):
            rates[source] += f" - k{k}*{x[source]}"
            if target is not None:
                rates[target] += f" + k{k}*{x[source]}"
        rates[0] += " + rate*(t > on)*(t < on + length)" * has("infusion")
        rates[0] += f" + feed*({x[-1]} < level)" * has("jump")
        rates[-1] += f" - spill*max({x[-1]} - level, 0)" * has("kink")
        dose, events = {"y0": to_y(f"{x[0]} + dose")}, {}
        if has("list"):
            events["listed"] = {"at": ["lag", "lag + 2.5", 8], "set": dose}
        if has("schedule"):
            events["regular"] = {"every": "gap", "from": "lag", "set": dose}
        if has("reset"):
            drain = {f"y{n - 1}": to_y(f"share*{x[-1]}"), "y0": to_y(f"{x[0]} + share*t/20")}
            events["full"] = {"when": f"{x[-1]} > level", "set": drain}
        factor = "(1 + y{})*" if self.is_nonlinear else ""
        start = {f"y{j}": 0 for j in range(n)} | {"y0": to_y("a"), f"y{n - 1}": to_y("a*b")}
        equations = [f"y{j}' = {factor.format(j)}({rate})" for j, rate in enumerate(rates)]
        return {"equations": equations, "start": start} | ({"events": events} if events else {})

    def find_matrix(self, p, time, is_above):
        """For each perturbation, the matrix of (x, 1)."""
        n, has = self.size, self.features.__contains__
        matrix = np.zeros((len(p), n + 1, n + 1), complex)
        for k, (source, target) in enumerate(self.flows):
            matrix[:, source, source] -= p[f"k{k}"]
            if target is not None:
                matrix[:, target, source] += p[f"k{k}"]
        if has("infusion") and 0 < time - self.values["on"] < self.values["length"]:
            matrix[:, 0, n] += p["rate"]
        if has("jump") and not is_above:
            matrix[:, 0, n] += p["feed"]
        if has("kink") and is_above:
            matrix[:, n - 1, n - 1] -= p["spill"]
            matrix[:, n - 1, n] += p["spill"] * p["level"]
        return matrix

    def list_stops(self, p, times):
        """The known times in their order, each with what happens then."""
        stops = [(t + 0 * p["a"], "sample") for t in times]
        if "infusion" in self.features:
            stops += [(p["on"], None), (p["on"] + p["length"], None)]
        if "list" in self.features:
            stops += [(t, "dose") for t in (p["lag"], p["lag"] + 2.5, 8 + 0 * p["lag"])]
        if "schedule" in self.features:
            stops += [(p["lag"] + k * p["gap"], "dose") for k in range(6)]
        return sorted(stops, key=lambda stop: stop[0][0].real)

    def find_crossing(self, matrix, x, length, is_above):
        """The real time after which the last compartment crosses its level, or None."""

        def margin(t):
            return (expm(matrix * t) @ x)[-2] - self.values["level"]

        if "level" not in self.values:
            return None
        step, y = expm(matrix * length / 64), x
        for k in range(64):
            y = step @ y
            if (y[-2] > self.values["level"]) != is_above:
                return brentq(margin, max(k, 1e-6) * length / 64, (k + 1) * length / 64, xtol=1e-15)
        return None

    def solve(self, times):
        """Returns y[state][time][perturbation]."""

        def advance(x, length):
            return (expm(matrix * length[:, None, None]) @ x[..., None])[..., 0]

        p = perturb(self.values)
        x, now = np.zeros((len(p), self.size + 1), complex), np.zeros(len(p), complex)
        x[:, 0], x[:, -2], x[:, -1] = p["a"], p["a"] * p["b"], 1
        samples, is_above, stops = [], False, self.list_stops(p, times)
        while len(samples) < len(times):
            stop, action = stops[0]
            matrix = self.find_matrix(p, (now + stop)[0].real / 2, is_above)
            length = self.find_crossing(matrix[0].real, x[0].real, (stop - now)[0].real, is_above)
            if length is None:
                x, now, stops = advance(x, stop - now), stop, stops[1:]
                samples += [x[:, :-1].T.copy()] * (action == "sample")
                x[:, 0] += p["dose"] if action == "dose" else 0
                continue
            near = advance(x, length + 0 * now)  # one step of Newton's method is exact from here
            length = length - (near[:, -2] - p["level"]) / np.sum(matrix[:, -2] * near, axis=1)
            x, now = advance(x, length), now + length
            if "reset" in self.features:
                x[:, -2] *= p["share"]
                x[:, 0] += p["share"] * now / 20
            else:
                is_above = not is_above
        x = np.stack(samples, axis=1)
        return np.expm1(x.real) + 1j * np.exp(x.real) * x.imag if self.is_nonlinear else x


def draw_smooth(rng):
    return Compartments(rng)


def draw_doses(rng):
    model = Compartments(rng)
    if rng.random() < 0.5:
        model.add("infusion", rate=rng.random(), on=rng.uniform(0, 3), length=rng.uniform(1, 4))
    dosing = {"lag": rng.uniform(0.2, 2), "dose": 0.5}
    if rng.random() < 0.5:
        model.add("schedule", gap=rng.uniform(2, 4), **dosing)
    else:
        model.add("list", **dosing)
    return model


def draw_resets(rng):
    model = draw_doses(rng) if rng.random() < 0.5 else Compartments(rng)
    model.add("reset", level=rng.uniform(0.22, 0.4), share=rng.uniform(0.3, 0.7))
    return model


def draw_switches(rng):
    model = draw_doses(rng) if rng.random() < 0.5 else Compartments(rng)
    model.add("kink", level=rng.uniform(0.22, 0.4), spill=rng.uniform(0.5, 3))
    if rng.random() < 0.5:
        model.add("jump", feed=rng.uniform(0.05, 0.2))
    return model


class Reactions:
    """Reversible reactions a + b <-> c with mass action, and losses that saturate."""

    def __init__(self, rng):
        self.size = n = int(rng.choice([3, 4, 5]))
        self.reactions = [rng.permutation(n)[:3] for _ in range(2)]
        self.values = {"a": rng.uniform(1, 2), "loss": rng.uniform(0.1, 1), "half": 0.3}
        for k in range(2):
            speed = 10 ** rng.uniform(0, 4)
            self.values |= {f"on{k}": speed, f"off{k}": speed * rng.uniform(0.1, 1)}

    def write_rates(self):
        rates = [f"-loss*y{j}/(half + y{j})" if j < 2 else "0*a" for j in range(self.size)]
        for k, species in enumerate(self.reactions):
            a, b, c = species
            for j, sign in zip(species, "--+", strict=True):
                rates[j] += f" {sign} (on{k}*y{a}*y{b} - off{k}*y{c})"
        return rates

    def write_job(self):
        return {
            "equations": [f"y{j}' = {rate}" for j, rate in enumerate(self.write_rates())],
            "start": {f"y{j}": f"a/{j + 1}" for j in range(self.size)},
        }

    def solve(self, times):
        p, code = perturb(self.values), compile(f"[{', '.join(self.write_rates())}]", "", "eval")

        def join(y):
            y = y.reshape(*y.shape[:-1], self.size, -1)
            return y[..., :1] + 1j * STEP * y[..., 1:]

        def split(y):
            return np.c_[y[:, 0].real, y.imag / STEP].ravel()

        def rates(y, _):
            return split(np.array(eval(code, p | {f"y{j}": x for j, x in enumerate(join(y))})))

        start = split(p["a"] / np.arange(1, self.size + 1)[:, None])
        y = odeint(rates, start, [0, *times], rtol=1e-12, atol=1e-14, mxstep=100_000)
        return join(y[1:]).transpose(1, 0, 2)


FAMILIES = 3 * [draw_smooth, draw_doses, draw_resets, draw_switches] + [Reactions]


class Pools:
    """Pools x' = -k*x + w*input(t), each with its own unit, which share the factors w."""

    def __init__(self, rng, times):
        self.times, self.k = times, 10 ** rng.uniform(-2, -0.3)
        self.speed, self.time = 10 ** rng.uniform(0, 1.5), rng.uniform(1, 8)
        self.width = 10 ** rng.uniform(-3, -1)

    def list_inputs(self):
        """The text of each input, and the response of a pool to it."""
        t, k, speed, time, width = self.times, self.k, self.speed, self.time, self.width
        decay, shift = np.exp(-k * (t - time)), time + k * width**2 / 2
        area = np.sqrt(np.pi) / 2 * width * np.exp((k * width / 2) ** 2)
        wave = (np.exp(1j * speed * t) - np.exp(-k * t)) / (k + 1j * speed)
        pulse = area * decay * (1 + erf((t - shift) / width))
        return {
            f"sin({speed}*t)": wave.imag,
            f"(0.01 + exp(-((t - {time})/{width})^2))": pulse - 0.01 * np.expm1(-k * t) / k,
            f"(t > {time})*(t < {time + width})": (
                decay * np.expm1(k * np.clip(t - time, 0, width)) / k
            ),
        }

    def draw(self, rng):
        """Returns the job, its values, and the derivatives. The last parameter is a dose."""
        inputs, count = self.list_inputs(), 3
        names = [f"w{m}" for m in range(len(inputs))] + ["dose"]
        dosed = (self.times > self.time) * np.exp(-self.k * (self.times - self.time))
        size, gain = 10 ** rng.uniform(-12, 12, (2, count))
        forcing = " + ".join(f"w{m}*{text}" for m, text in enumerate(inputs))
        job = {
            "equations": [f"x{j}' = -{self.k}*x{j} + {gain[j]}*({forcing})" for j in range(count)],
            "start": {f"x{j}": size[j] for j in range(count)},
        }
        doses = {f"x{j}": f"x{j} + {gain[j]}*dose" for j in range(count)}
        job["events"] = {"bolus": {"at": [self.time], "set": doses}}
        true = gain[:, None, None] * np.column_stack([*inputs.values(), dosed])
        if rng.random() < 0.3:  # a fast state, which makes the job stiff
            job["equations"].append("y' = 1e6*(1 - y)")
            job["start"]["y"] = 0
            true = np.concatenate([true, 0 * true[:1]])
        values = {name: rng.choice([0, 10 ** rng.uniform(-12, 12)]) for name in names}
        return job, values, true


def draw_times(rng):
    return np.sort([10 ** rng.uniform(-3, -1), *rng.uniform(0, END, 6), END])


def draw_settings(rng, values):
    job = {"t": END, "tolerance": float(rng.choice([1e-4, 1e-6, 1e-8]))}
    job["let"] = {name: float(x) for name, x in values.items() if rng.random() < 0.5}
    if rng.random() < 0.2:
        job["error_control"] = "local"
    return job


def draw_case(number):
    rng = np.random.default_rng([SEED, number])
    model, times = FAMILIES[number % len(FAMILIES)](rng), draw_times(rng)
    job = model.write_job() | draw_settings(rng, model.values)
    y, values = model.solve(times), np.array(list(model.values.values()))
    slack = REFERENCE_ERROR * np.outer(abs(y.real).max(axis=(1, 2)) + PEAK_MIN, 1 / values)
    return Case(job, times, model.values, y.imag / (STEP * values), slack)


def draw_pools(number):
    rng = np.random.default_rng([SEED, number])
    times = draw_times(rng)
    job, values, true = Pools(rng, times).draw(rng)
    return Case(job | draw_settings(rng, values), times, values, true, np.zeros(()))


def draw_units(number):
    """Compartments with doses, whose states and parameters all have different units."""
    rng = np.random.default_rng([SEED, number])
    model, times = draw_doses(rng), draw_times(rng)
    job, y = model.write_job(), model.solve(times)
    unit, factor = (10 ** rng.uniform(-12, 12, n) for n in (model.size, len(model.values)))
    let = {f"y{j}": f"u{j}/{x}" for j, x in enumerate(unit)}
    let |= {name: f"{name}_scaled/{x}" for name, x in zip(model.values, factor, strict=True)}
    values = {f"{x}_scaled": model.values[x] * f for x, f in zip(model.values, factor, strict=True)}

    def rescale(texts):
        return {f"u{x[1:]}": f"{unit[int(x[1:])]}*({text})" for x, text in texts.items()}

    rates = rescale(dict(equation.split("' = ") for equation in job["equations"]))
    job["equations"] = [f"{x}' = {rate}" for x, rate in rates.items()]
    job["start"] = rescale(job["start"])
    job["events"] = {name: x | {"set": rescale(x["set"])} for name, x in job["events"].items()}
    job |= draw_settings(rng, values)
    job["let"] |= let
    y, numbers = y * unit[:, None, None], np.array(list(values.values()))
    slack = REFERENCE_ERROR * np.outer(abs(y.real).max(axis=(1, 2)) + PEAK_MIN * unit, 1 / numbers)
    return Case(job, times, values, y.imag / (STEP * numbers), slack)


def solve(case):
    """Returns the derivatives, and whether they have needed diff."""
    free = {name: x for name, x in case.values.items() if name not in case.job["let"]}
    with (
        warnings.catch_warnings(action="ignore"),
        mock.patch.object(_plan, "solve_derivatives", wraps=_plan.solve_derivatives) as slow,
    ):
        curve = hs.plan(case.job).curve(t=case.times, wrt=list(case.values), **free)
    return np.array(list(curve.jacobian.values())), slow.called


def measure(case, derivatives):
    """The error of each derivative, in tolerances of its own peak."""
    excess = np.maximum(abs(derivatives - case.true).max(axis=1) - case.slack, 0)
    return excess / (case.job["tolerance"] * abs(case.true).max(axis=1) + sys.float_info.min)


def hash_results():
    results = [solve(draw_case(number))[0].tobytes() for number in range(4)]
    return hashlib.sha256(b"".join(results)).hexdigest()


class Judge(unittest.TestCase):
    def check(self, draw, numbers):
        count = worst = slow_jobs = 0
        for number in itertools.count():
            case = draw(number)
            derivatives, is_slow = solve(case)
            share = measure(case, derivatives)
            with self.subTest(number=number):
                self.assertLess(share.max(), TOLERANCES_MAX, case.job)
            count, worst = count + share.size, max(worst, share.max())
            slow_jobs += is_slow
            if count >= numbers:
                break
        print(f"{count} derivatives of {number + 1} jobs, {slow_jobs} of them by diff")
        print(f"the largest error is {worst:.2g} tolerances")
        self.assertLessEqual(slow_jobs, 0.05 * number)

    def test_the_derivatives_are_accurate(self):
        self.check(draw_case, NUMBERS)

    def test_the_units_do_not_matter(self):
        self.check(draw_units, NUMBERS / 2)

    def test_a_parameter_may_change_little_or_be_zero(self):
        self.check(draw_pools, NUMBERS / 4)

    @needs_second_python
    def test_the_bytes_do_not_depend_on_the_instruction_set(self):
        code = "import derivatives_judge_test as x; print(x.hash_results())"
        expected = hash_results()
        for isa in "portable", "avx2":
            env = os.environ | {"HILLSWEEP_ISA": isa, "PYTHONPATH": os.pathsep.join(sys.path)}
            printed = subprocess.check_output([sys.executable, "-c", code], env=env, text=True)
            self.assertEqual(printed.strip(), expected)


if __name__ == "__main__":
    unittest.main()
