"""Four small delay equations and a network, each as a job and as C code. The parameter is p."""

from typing import Any, NamedTuple

import numpy as np
from peers.delay_loop import DelaySystem
from peers.model import Array

POINTS = 1024


class DelayModel(NamedTuple):
    job: dict[str, Any]  # its outputs are the final state
    system: DelaySystem
    sweep: Array
    unit: float  # the loop's step must divide this time
    reference_parts: int  # of the unit, for a step that gives the true solution
    is_network: bool = False  # its states are angles


def write_job(equations: str | list[str], start: dict[str, float], span: float, *outputs: str) -> dict[str, Any]:
    output = {f"F{k}": f"{x}(end)" for k, x in enumerate(start)} if not outputs else dict(zip("abc", outputs, strict=True))
    return {"equations": equations, "start": start, "t": span, "output": output}


def mackey_glass() -> DelayModel:
    job = write_job("x' = p*x(t - 15)/(1 + x(t - 15)^10) - 0.1*x", {"x": 0.5}, 600)
    rate = "double a = z[0]*z[0], b = a*a; f[0] = p*z[0]/(1 + a*b*b) - 0.1*x[0];"
    return DelayModel(job, DelaySystem(rate, [(0, 15)], [0.5]), np.linspace(0.13, 0.2, POINTS), 15, 3000)


def hutchinson() -> DelayModel:
    job = write_job("x' = p*x*(1 - x(t - 1))", {"x": 0.5}, 40)
    system = DelaySystem("f[0] = p*x[0]*(1 - z[0]);", [(0, 1)], [0.5])
    return DelayModel(job, system, np.linspace(1.6, 2.4, POINTS), 1, 4000)


def lang_kobayashi() -> DelayModel:
    equations = ["E' = (1 + 3*i)*N*E + p*i*E(t - 100)", "200*N' = 0.5 - N - (1 + 2*N)*abs(E)^2"]
    job = write_job(equations, {"E": 0.6, "N": 0}, 3000, "re(E(end))", "im(E(end))", "N(end)")
    rate = """f[0] = x[2]*(x[0] - 3*x[1]) - p*z[1]; f[1] = x[2]*(x[1] + 3*x[0]) + p*z[0];
              f[2] = (0.5 - x[2] - (1 + 2*x[2])*(x[0]*x[0] + x[1]*x[1]))/200;"""
    system = DelaySystem(rate, [(0, 100), (1, 100)], [0.6, 0, 0])
    return DelayModel(job, system, np.linspace(0.001, 0.008, POINTS), 100, 4000)


def seir() -> DelayModel:
    equations = ["S' = 0.2*I(t - 90) - p*S*I", "E' = p*S*I - p*S(t - 5)*I(t - 5)",
                 "I' = p*S(t - 5)*I(t - 5) - 0.2*I", "R' = 0.2*I - 0.2*I(t - 90)"]
    start = {"S": 0.98, "E": 0.002, "I": 0.001, "R": 0.017}
    rate = """f[0] = 0.2*z[2] - p*x[0]*x[2]; f[1] = p*(x[0]*x[2] - z[0]*z[1]);
              f[2] = p*z[0]*z[1] - 0.2*x[2]; f[3] = 0.2*(x[2] - z[2]);"""
    system = DelaySystem(rate, [(0, 5), (2, 5), (2, 90)], list(start.values()))
    return DelayModel(write_job(equations, start, 730), system, np.linspace(0.3, 0.8, POINTS), 5, 500)


def kuramoto() -> DelayModel:
    """Each connection has a delay of up to 1, which is a multiple of the reference's step."""
    n, span, step, random = 64, 40, 1 / 256, np.random.default_rng(0)
    place = random.random((n, 3))
    lags = np.linalg.norm(place[:, None] - place, axis=2)
    lags = np.ceil(lags / lags.max() / step) * step
    weights = np.triu(random.random((n, n)) * (random.random((n, n)) < 0.3), 1)
    weights = (weights + weights.T) / (2 * weights.sum() / n)
    speeds, phases = 4 + 0.2 * random.standard_normal(n), 6 * random.random(n)
    job = {"equations": "θ[j]' = ω[j] + p*sum(A[j,k]*sin(θ[k](t - D[j,k]) - θ[j]), k)", "index": {"j": n, "k": n},
           "let": {"A": weights, "D": lags, "ω": speeds}, "start": {"θ": phases}, "t": span, "output": {"F[j]": "θ[j](end)"}}
    j, k = np.nonzero(weights)
    arrays = {"int target": j, "int row": np.searchsorted(j, np.arange(n + 1)), "double weight": weights[j, k], "double speed": speeds}
    tables = "".join(f"static const {name}[] = {{{','.join(map(str, x))}}};" for name, x in arrays.items())
    rate = """double u[TERMS];
              for (int j = 0; j < TERMS; j++) u[j] = z[j] - x[target[j]];
              for (int j = 0; j < TERMS; j++) u[j] = weight[j] * sin(u[j]);
              EACH {
                  double sum = 0;
                  for (int j = row[i]; j < row[i + 1]; j++) sum += u[j];
                  f[i] = speed[i] + p * sum;
              }"""
    system = DelaySystem(rate, list(zip(k, lags[j, k], strict=True)), phases, tables)
    return DelayModel(job, system, np.linspace(0.2, 0.8, 16), span, round(span / step), is_network=True)


MODELS = {"Mackey-Glass": mackey_glass, "Hutchinson": hutchinson, "Lang-Kobayashi": lang_kobayashi, "SEIR": seir, "Kuramoto": kuramoto}
