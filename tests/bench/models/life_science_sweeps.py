"""Samples of long sweeps from the life sciences and chemistry, as jobs. peers/life_science_loops.py has a compiled loop for each.

A language model wrote them after public research scripts, with tolerances that their authors would accept.
They were used to tune hillsweep."""

from math import exp, pi, sqrt
from typing import NamedTuple

import numpy as np
from models import pyloric_neurons, rabbit_myocyte
from models.sweep import Sweep, draw_points, make_scipy_function, split_equations
from peers.model import Array


def community_selection() -> Sweep:
    """The final abundances in one of 50,000 communities of 200 species, each with its own dense matrix."""
    random = np.random.default_rng(1)
    interactions = 0.1 + random.normal(size=(200, 200)) / sqrt(200)
    np.fill_diagonal(interactions, 0)
    job = {
        "index": {"j": 200, "k": 200},
        "equations": "x[j]' = x[j]*(K[j] - x[j] - sum(A[j,k]*x[k], k))/K[j]",
        "let": {"A": interactions, "K": random.uniform(0.5, 1.5, 200), "x0": random.random(200)},
        "start": {"x[j]": "x0[j]"},
        "t": 500,
        "output": {"final": "x(end)"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["final"][None])


def reaction_diffusion() -> Sweep:
    """Two reacting species on ten cells, for random diffusion constants."""
    job = {
        "index": {"j": 10},
        "equations": ["u[j]' = 100*a*(where(j > 0, u[j - 1], 0) - 2*u[j] + u[where(j < 9, j + 1, 8)]) + u[j]*v[j]",
                      "v[j]' = 100*b*(where(j > 0, v[j - 1], 0) - 2*v[j] + v[where(j < 9, j + 1, 8)]) - u[j]*v[j]"],
        "let": {"x0": np.sin(pi / 20 * np.arange(1, 11))},
        "start": {"u[j]": "x0[j]", "v[j]": "x0[j]"},
        "t": np.linspace(0, 1, 11),
        "points": draw_points(512, a=(0.01, 2), b=(0.01, 2)),
        "output": {"U": "u", "V": "v"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: chart["U"])


def pigment_rates(t: float, y: Array, p: Array, f: Array) -> None:
    """Each of the two forms has four levels, and then the amount that has been converted to the other form."""
    pump = p[0] / p[2] * exp(-((t % 3.5 - p[4]) / p[2]) ** 2)
    dump = p[1] / p[3] * exp(-((t % 3.5 - p[5]) / p[3]) ** 2)
    forms = ((0, 6.5 * pump, 1.5 * pump + 0.1 * dump, 1 / 0.15, 2.5 / 68.5, 1 / 68.5),
             (5, 3 * pump + 0.01 * dump, 0.1 * pump + 0.6 * dump, 20.0, 2.0, 0.4))
    for j, up, down, relaxation, decay, conversion in forms:
        absorbed, emitted = up * (y[j] - y[j + 1]), down * (y[j + 2] - y[j + 3]) + decay * y[j + 2]
        f[j] = relaxation * y[j + 3] - absorbed
        f[j + 1] = absorbed - relaxation * y[j + 1]
        f[j + 2] = relaxation * y[j + 1] - emitted - conversion * y[j + 2]
        f[j + 3] = emitted - relaxation * y[j + 3]
        f[j + 4] = conversion * y[j + 2]


def photoswitch() -> Sweep:
    """The share of one form of a pigment after 50 pairs of laser pulses. Times are in ps."""
    pulses = draw_points(128, pump_energy=(0.1, 0.5), dump_energy=(0.5, 3), pump_width=(0.05, 0.2), dump_width=(0.05, 0.2),
                         pump_time=(0.45, 0.55), dump_time=(0.45, 0.8))
    job = {
        "index": {"j": 5},
        "equations": make_scipy_function(pigment_rates),
        "start": {"y": np.tile([0.5, 0, 0, 0, 0], 2)},
        "t": 175,
        "points": {"p": np.column_stack(list(pulses.values()))},
        "events": {"cycle": {"every": 3.5, "set": {"y[0]": "y[0] + y[9]", "y[5]": "y[5] + y[4]", "y[4]": 0, "y[9]": 0}}},
        "output": {"share": "sum(y[j](end), j)"},
        "tolerance": 1.5e-8,
        "atol": 1.5e-8,
    }
    return Sweep(job, lambda chart: chart["share"])


def gene_rates(t: float, y: Array, p: Array, f: Array) -> None:
    """The state has the messenger RNA and the protein of each gene."""
    for j in (0, 2, 4):
        f[j] = p[0] / (1 + (y[j - 1] / p[6]) ** p[2]) + p[1] - p[4] * y[j]
        f[j + 1] = p[3] * y[j] - p[5] * y[j + 1]


def repressilator() -> Sweep:
    """One protein of a ring of three genes at 579 times, for random rates and Hill exponents."""
    lowest, highest = [0.01, 0.01, 1, 0.01, 0.1, 0.001, 0.01], [50, 50, 5, 50, 100, 50, 250]
    job = {
        "equations": make_scipy_function(gene_rates),
        "start": {"y": np.array([0.0, 0, 10, 150, 0, 0])},
        "t": 0.083 * np.arange(579),
        "points": {"p": np.random.default_rng(1).uniform(lowest, highest, (1024, 7))},
        "output": {"protein": "y[1]"},
        "tolerance": 1.5e-8,
        "atol": 1.5e-8,
    }
    return Sweep(job, lambda chart: chart["protein"])


def rabbit_myocytes() -> Sweep:
    """One of at least five beats of a cardiac cell, for nine random factors between 0.3 and 3."""
    exponents = draw_points(64, **{f"p{j}": (0, 1) for j in range(1, 10)})
    job = {
        "equations": rabbit_myocyte.EQUATIONS,
        "let": {"stimulus": "where(mod(t + 1980, 2000) <= 5, 9.5, 0)"},
        "start": rabbit_myocyte.START,
        "t": 2000,
        "points": {name: 0.3 * 10**column for name, column in exponents.items()},
        "output": {"peak": "max(Ca, t > 25)", "least": "min(Ca)", "store": "max(SR)", "top": "max(V)", "APD": "duration(V > -73)"},
        "tolerance": 1e-5,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["peak"])


class Organ(NamedTuple):
    volume: float
    blood_flow: float
    lymph_flow: float
    partition: float  # the ratio of the concentrations in the tissue and in its venous blood


ORGANS = {
    "brain": Organ(1.4, 37, 0.0035, 0.2285),
    "fat": Organ(16.4, 15.6, 0.0427, 0.1885),
    "heart": Organ(0.33, 12.5, 0.0033, 1.016),
    "muscle": Organ(28, 53, 0.0533, 0.695),
    "skin": Organ(2.6, 15.6, 0.0234, 0.6265),
    "other": Organ(3, 13.6, 0.0187, 1.047),
    "bone": Organ(5.2, 15.6, 0, 0.3157),
    "kidney": Organ(0.31, 59, 0.0283, 2.1725),
    "spleen": Organ(0.18, 4.6, 0, 1.395),
    "gut": Organ(1.2, 66, 0.04, 1.078),
}


def write_body_equations() -> list[str]:
    """A name that begins with V is a volume, and one that begins with Q is a blood flow."""
    sources = {"kidney": " - 0.18*CL*artery", "gut": " + ka*depot + 0.17*lumen"}
    tissues = [f"{x}' = (Q{x}*(artery - {x}/{organ.partition}){sources.get(x, '')})/V{x}" for x, organ in ORGANS.items()]
    returned = [f"(Q{x} - {organ.lymph_flow})*{x}/{organ.partition}" for x, organ in ORGANS.items() if x not in ("spleen", "gut")]
    lymph = [f"{organ.lymph_flow}*{x}/{organ.partition}" for x, organ in ORGANS.items() if organ.lymph_flow]
    return tissues + split_equations(f"""
        QC = Qhepatic + {" + ".join("Q" + x for x in ORGANS)}
        Qliver = Qhepatic + Qspleen + Qgut
        portal = Qhepatic*artery + Qspleen*spleen/1.395 + (Qgut - 0.04)*gut/1.078
        bile = 0.82*CL*portal/Qliver
        returned = {" + ".join(returned)}
        lymph = {" + ".join(lymph)}
        vein' = (returned + (Qliver - 0.11)*liver/1.965 + 0.276*node - QC*vein)/Vvein
        artery' = (QC - 0.01)*(lung/1.7115 - artery)/Vartery
        lung' = QC*(vein - lung/1.7115)/Vlung
        pleura' = 0.5*(lung/1.7115 - pleura)
        liver' = (portal - Qliver*liver/1.965 - bile)/Vliver
        node' = (lymph + 0.11*liver/1.965 + 0.01*pleura - 0.276*node)/Vnode
        lumen' = bile - 0.422*lumen
        bronchi' = 0.109*(lung - 2.56*bronchi)
        alveoli' = 3.54*(lung - 3.67*alveoli)
        depot' = -ka*depot
    """)


def whole_body_doses() -> Sweep:
    """Four daily doses in a linear model of 20 compartments, for 100 patients: four concentrations during the last day."""
    random, equations = np.random.default_rng(1), write_body_equations()
    means = {kind + name: mean for name, organ in ORGANS.items() for kind, mean in (("V", organ.volume), ("Q", organ.blood_flow))}
    means |= {"Vvein": 3.6, "Vartery": 1.8, "Vlung": 0.53, "Vliver": 1.8, "Vnode": 0.274, "Qhepatic": 18.7, "ka": 1.08, "CL": 7.86}
    spreads = {name: 0.2 if name.startswith("V") else 0.3 for name in means}
    job = {
        "equations": equations,
        "start": {line.partition("'")[0]: 0 for line in equations if "'" in line},
        "t": np.r_[0, 72 + np.linspace(0, 24, 2401)],
        "points": {name: mean * (1 + spreads[name] * random.normal(size=100).clip(-3, 3)) for name, mean in means.items()},
        "events": {"dose": {"every": 24, "from": 0, "set": {"depot": "depot + 600"}}},
        "output": {f"C_{name}": name for name in ("vein", "lung", "liver", "kidney")},
        "tolerance": 1e-6,
        "atol": 1e-8,
    }
    return Sweep(job, lambda chart: chart["C_vein"][:, 1:])


# An infection, the immune response and a drug. The equation of D, the drug in the cells, is added separately.
INFECTION = split_equations("""
    ripening = onset*E/(1 + abs(TP/1.09e-8)^hill)
    death = killing*T(t - 12) + 1.5e-3*IFN + 6e-8*IL
    I' = ripening - (lysis + death)*I
    E' = entry*V*H - ripening - death*E
    V' = burst*I - (2.5e-5 + binding*IgM - 6e-7*IgG)*V
    H' = 1.2e-5*R - (entry*V + 1.5e-8*IFN + 6e-8*IL)*H + renewal*(4e8 - H - R - I - E)
    R' = 1.5e-8*IFN*H - (1.2e-5 + 6e-8*IL)*R
    A' = 8.5*(1e5 - A) - 8e-9*V*A
    AI' = 8e-9*V*A - 0.78*AI
    AN' = priming*AI(t - 24) - 3e-3*AN
    IL' = 9.4e-4*AI + 9e-14*I + 3.1e-7*V(t - 48) - 2.5e-3*IL
    IFN' = 1.7e-7*T(t - 12) + 6.1e-9*I + 1.6e-4*AI - 0.019*IFN
    T' = 7.8e-4*AN*T0 - (0.145 + 6.3e-10*V)*T
    T0' = 9e-4*(1e5 - T0) - 6.3e-10*V*T0
    IgM' = 1.8e-3*T - 2.7e-3*IgM
    IgG' = 1.4e-4*T - 1.75e-3*IgG
    C' = infusion + 0.57*P - (1.05 + clearance)*C
    P' = 1.05*C - 0.57*P
    TP' = 0.94*D - 0.082*TP
""")
INFECTION_START = {"T": 0, "AI": 0, "V": 13700, "H": 4e8, "R": 0, "I": 0, "E": 0, "A": 1e5, "AN": 0, "IL": 0, "IFN": 0, "T0": 1e5,
                   "IgM": 0, "IgG": 0, "C": 0, "P": 0, "TP": 0}


def antiviral_trial() -> Sweep:
    """Hourly lung damage under ten infusions, with three delays.

    The drug enters the cells at a rate of 8e5 per hour, which is too stiff for hillsweep's method for delay equations.
    The job therefore puts D at its equilibrium, whereas the loop integrates it. This favours hillsweep."""
    random = np.random.default_rng(1)
    means = {"lysis": 0.9, "burst": 1.1, "onset": 4.4e-3, "entry": 6.4e-10, "killing": 6.7e-6, "priming": 4.4e-6, "binding": 6e-4,
             "renewal": 0.012, "clearance": 7.8, "hill": 0.63}
    patients = {name: mean * random.uniform(0.8, 1.2, 64) for name, mean in means.items()}
    job = {
        "equations": [*INFECTION, "D = 2.71e-14*C*8e5/(8e5 + 23.6)"],
        "let": {"infusion": "where(0 <= t - begin < 240 and mod(t - begin, 24) < 2, where(t - begin < 12, 1e8, 5e7), 0)"},
        "start": INFECTION_START | {"V": f"{INFECTION_START['V']}*step(t)"},
        "t": np.arange(961.0),
        "points": patients | {"begin": 2.0 * random.integers(150, 250, 64)},
        "output": {"damage": "100 - (H + R)/4e6"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["damage"])


def monarch_parasites() -> Sweep:
    """The infected share of butterflies after a season, with delays for eggs and pupae."""
    job = {
        "equations": split_equations("""
            larvae = S + V + E + H
            loss = 1/9 + death + 200/density*(2.0267*eggs - death - 1/9)*larvae/M
            mating = A*I/(A + I + C)/2
            S' = eggs/2*(A(t - 3) + (1 - passed)*C(t - 3)) + 0.326*I(t - 3) - (loss + 35/9*W/M)*S
            V' = 2.934*I(t - 3) - loss*V
            E' = 35/9*W/M*S - loss*E
            H' = eggs/2*passed*C(t - 3) - loss*H
            A' = 0.76/9*S(t - 7) - A/24 - mating + C/carried
            I' = 0.0608*(V(t - 7) + E(t - 7) + H(t - 7)) - I/20
            C' = mating - C/24 - C/carried
            M' = 0.032*M*(1 - M/40000) - 35/9*larvae
            W' = visits*(1 - W/M)*I - W/kept - 35/9*larvae*W/M
        """),
        "start": {"S": 0.0, "V": 0, "E": 0, "H": 0, "A": 18, "I": 2, "C": 0, "M": 7000, "W": 0},
        "t": 150,
        "points": draw_points(500, eggs=(2.85, 7.5), passed=(0.1, 1), carried=(1, 15), visits=(1, 200), death=(0.12, 0.234),
                              density=(0.25, 3), kept=(1, 80)),
        "output": {"infected": "I(end)/(A(end) + I(end) + C(end))"},
        "tolerance": 1e-6,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["infected"])


def bispecific_antibody() -> Sweep:
    """Twelve weekly doses of an antibody that joins T cells to tumour cells, for 256 patients: the exposure, and the range in plasma."""
    means = {"clear": 0.1667, "shed": 0.05, "target": 50, "enter": 0.1, "leave": 0.001}
    factors = np.exp(np.random.default_rng(1).normal(0, 0.5, (len(means), 256)))
    weak, tight = ["T D DT", "T DS DST", "U E EU", "U ER ERU", "U EM EMU"], ["S D DS", "S DT DST", "M E EM", "M EU EMU", "R E ER", "R EU ERU"]
    bindings = [f"a{k} = 10.168*{a}*{b} - 285*{bound}" for k, (a, b, bound) in enumerate(map(str.split, weak), 1)]
    bindings += [f"b{k} = 111.11*{a}*{b} - 20*{bound}" for k, (a, b, bound) in enumerate(map(str.split, tight), 1)]
    empty = dict.fromkeys(["depot", "D", "P", "DT", "DS", "DST", "E", "EU", "ER", "EM", "ERU", "EMU"], 0.0)
    job = {
        "equations": bindings + split_equations("""
            thymus' = 5e-4 - thymus/2
            T' = thymus/2 + 0.07333*U - 1.584*T - a1 - a2
            S' = 0.07333*R - 0.38*S - b1 - b2
            depot' = -0.2*depot
            P' = 0.2985*D - (0.2985 + clear)*P
            D' = 0.2*depot - (clear + 0.1333 + enter)*D + 0.1333*P + 0.7333*leave*E - a1 - b1
            DT' = a1 - 111.11*DS*DT + 20*DST - 1.584*DT
            DS' = b1 - a2 - 0.38*DS
            DST' = a2 + b2 - 1.964*DST
            M' = (0.3465 + shed)*(target - M) - b3 - b4
            R' = shed*M - 0.1*R - b5 - b6
            U' = 0.1584 - 1.684*U - a3 - a4 - a5
            E' = 1.3636*enter*D - (leave + 0.2)*E - b3 - b5 - a3
            EU' = a3 - b4 - b6 - 0.3465*EU
            ER' = b5 - a4 - 0.01*ER
            EM' = b3 - a5 - 0.3465*EM
            ERU' = a4 + b6 - 0.01*ERU
            EMU' = a5 + b4 - 0.3465*EMU
        """),
        "start": empty | {"thymus": 1e-3, "T": 0.01, "S": 2, "M": 50, "R": 3, "U": 0.1},
        "t": [-50, 98],
        "points": {name: mean * factor for (name, mean), factor in zip(means.items(), factors, strict=True)},
        "events": {"dose": {"every": 7, "from": 0, "count": 12, "set": {"depot": "depot + 121.6"}}},
        "output": {"exposure": "integral(EMU)", "peak": "max(D)", "trough": "min(D, 21 < t < 77)"},
        "tolerance": 1e-6,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["exposure"])


def pyloric_circuit() -> Sweep:
    """One second of three bursting neurons, for random conductances: their mean calcium and their numbers of spikes."""
    cells, relaxations = pyloric_neurons.CELLS, pyloric_neurons.RELAXATIONS
    rates = {name: f"({goal} - {name})/({time})" for name, (goal, time) in relaxations.items()}
    rates |= {f"V{cell}": f"drive{cell} - G{cell}*V{cell}" for cell in cells}
    job = {
        "equations": pyloric_neurons.DEFINITIONS + [f"{name}' = {rate}" for name, rate in rates.items()],
        "start": dict.fromkeys(relaxations, 0.0) | {f"V{cell}": -50.0 for cell in cells} | {f"Ca{cell}": 0.05 for cell in cells},
        "t": 1000,
        "points": draw_points(16, **{name: (mean / 2, 1.5 * mean) for name, mean in pyloric_neurons.CONDUCTANCES.items()}),
        "output": {f"calcium_{cell}": f"mean(Ca{cell})" for cell in cells} | {f"spikes_{cell}": f"count(V{cell} > -10)" for cell in cells},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: np.transpose([chart[f"calcium_{cell}"] for cell in cells]))
