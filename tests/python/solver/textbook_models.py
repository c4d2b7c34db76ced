"""Small models from textbooks, with parameter ranges far wider than the usual ones.

They have deep troughs, empty starts and saturation. Each is integrated up to the time T. The input
u is 1 from T/4 to (1/4 + d)*T, and otherwise 0. The texts are valid in Python too, once ^ is **.
"""

from typing import NamedTuple


class Model(NamedTuple):
    rates: dict
    start: list  # numbers or parameters
    ranges: dict  # of the parameters, which are drawn on a logarithmic scale


EPIDEMICS = {
    "SIR": Model(
        {"S": "m*(1 - S) - b*S*I", "I": "b*S*I - (1 + m)*I"},
        [1, "a"],
        {"m": (2e-4, 0.1), "b": (1.2, 20), "a": (1e-9, 0.01), "T": (100, 3000)},
    ),
    "SEIR": Model(
        {"S": "m*(1 - S) - b*S*I", "E": "b*S*I - s*E", "I": "s*E - I"},
        [1, 0, "a"],
        {"m": (2e-4, 0.1), "b": (1.2, 20), "s": (0.1, 30), "a": (1e-9, 0.01), "T": (100, 3000)},
    ),
    "lockdown": Model(
        {
            "S": "w*R - b*(1 - 0.95*u)*S*(I + A/2)/(1 + h*I)",
            "E": "b*(1 - 0.95*u)*S*(I + A/2)/(1 + h*I) - s*E",
            "A": "0.4*s*E - g*A",
            "I": "0.6*s*E - I",
            "R": "g*A + I - w*R",
        },
        [1, 0, 0, "a", 0],
        {"b": (1.5, 10), "s": (0.2, 10), "g": (0.2, 5), "w": (1e-3, 0.1), "h": (0.1, 100)}
        | {"a": (1e-8, 0.01), "T": (50, 1000)},
    ),
    "virus under therapy": Model(
        {
            "C": "10 - 0.01*C - b*(1 - 0.97*u)*C*V",
            "I": "b*(1 - 0.97*u)*C*V - k*I",
            "V": "3000*k*I - c*V",
        },
        [1000, 0, "a"],
        {"b": (1e-5, 1e-4), "k": (0.2, 2), "c": (3, 30), "a": (1e-6, 1), "T": (100, 800)},
    ),
    "mosquitoes": Model(
        {
            "H": "b*M*(1 - H) - r*H",
            "E": "b*H*(1 - E - M) - (s + g + 3*u)*E",
            "M": "s*E - (g + 3*u)*M",
        },
        ["a", 0, 0],
        {"b": (0.3, 5), "r": (0.02, 1), "s": (0.05, 1), "g": (0.05, 0.5), "a": (1e-8, 0.1)}
        | {"T": (100, 2000)},
    ),
    "two towns": Model(
        {
            "S": "m*(1 - S) - b*S*I",
            "I": "b*S*I - I + c*(J - I)",
            "U": "m*(1 - U) - 2*U*J",
            "J": "2*U*J - J + c*(I - J)",
        },
        [1, "a", 1, 0],
        {"m": (3e-4, 0.03), "b": (1.5, 10), "c": (1e-6, 10), "a": (1e-8, 0.01), "T": (100, 2000)},
    ),
}
FOOD_CHAINS = {
    "enrichment": Model(
        {"x": "x*(1 - x/K) - b*x*y/(1 + x)", "y": "b*x*y/(1 + x) - m*y"},
        ["a", 1],
        {"K": (1, 40), "b": (0.5, 5), "m": (0.05, 0.5), "a": (1e-3, 10), "T": (50, 1000)},
    ),
    "juveniles and adults": Model(
        {"x": "r*x*(1 - x) - b*x*A/(h + x)", "J": "b*x*A/(h + x) - g*J", "A": "g*J/2 - (m + u)*A"},
        [1, 0, "a"],
        {"r": (0.1, 2), "b": (1, 5), "h": (0.1, 2), "g": (0.1, 10), "m": (0.05, 0.3)}
        | {"a": (1e-6, 1), "T": (50, 800)},
    ),
    "phages": Model(
        {"B": "B*(1 - B) - b*B*P", "L": "b*B*P - k*L", "P": "n*k*L - b*B*P - m*P"},
        ["a", 0, 1e-3],
        {"b": (0.01, 0.3), "k": (0.3, 10), "n": (10, 200), "m": (0.3, 5), "a": (1e-6, 1)}
        | {"T": (20, 300)},
    ),
    "chemostat": Model(
        {
            "N": "D*(1 - u - N) - r*N*P/(h + N)",
            "P": "r*N*P/(h + N) - D*P - g*P*Z/(0.5 + P)",
            "Z": "g*P*Z/(0.5 + P) - D*Z",
        },
        [0, "a", "a"],
        {"D": (0.02, 0.5), "r": (0.5, 5), "h": (1e-4, 1), "g": (0.2, 2), "a": (1e-8, 0.1)}
        | {"T": (50, 1000)},
    ),
}
REACTIONS = {
    "enzyme": Model(
        {"S": "u + r*C - k*S*(z - C)", "C": "k*S*(z - C) - (r + 1)*C", "P": "C"},
        ["a", 0, 0],
        {"k": (0.1, 1e6), "r": (0.01, 1e4), "z": (1e-3, 10), "a": (1e-3, 100), "T": (1, 1e4)},
    ),
    "Robertson": Model(
        {"A": "k*B*C - 0.04*A", "B": "0.04*A - k*B*C - q*B^2", "C": "q*B^2"},
        [1, 0, 0],
        {"k": (10, 1e6), "q": (1e3, 1e9), "T": (1, 1e9)},
    ),
    "Brusselator": Model(
        {"x": "a - (b + 1)*x + x^2*y", "y": "b*x - x^2*y"},
        [0, 0],
        {"a": (0.2, 5), "b": (0.3, 30), "T": (10, 300)},
    ),
    "autocatalysis": Model(
        {"A": "f*(1 - A) - k*A*X", "C": "k*A*X - r*C", "X": "2*r*C - k*A*X - (m + 5*u)*X"},
        [0, 0, "a"],
        {"f": (1e-3, 1), "k": (1, 100), "r": (0.5, 100), "m": (0.05, 0.5), "a": (1e-12, 0.1)}
        | {"T": (20, 500)},
    ),
    "zero-order switch": Model(
        {"x": "k*(0.1 + u)*(1 - x)/(h + 1 - x) - x/(h + x)", "y": "r*(x - y)"},
        [0, 0],
        {"k": (0.3, 30), "h": (1e-5, 1), "r": (0.01, 100), "T": (1, 300)},
    ),
    "gene switch": Model(
        {"m": "u + b*p^n/(1 + p^n) - k*m", "p": "k*m - p"},
        [0, 0],
        {"b": (0.5, 20), "n": (1, 8), "k": (0.1, 100), "T": (5, 300)},
    ),
}
GATES = {
    "attack and release": Model(
        {"x": "(1/(1 + exp(-g*(v - 1))) - x)/where(x < 1/(1 + exp(-g*(v - 1))), a, r)"}
        | {"v": "k*(3*u - v)"},
        [0, 0],
        {"g": (2, 40), "a": (0.01, 10), "r": (0.01, 10), "k": (0.1, 30), "T": (10, 1000)},
    ),
    "adaptation": Model(
        {"x": "(0.2 + tanh(v) - x)*(1 + a*step(x - (0.2 + tanh(v))))", "v": "k*(2*u - v)"},
        [0, 2],
        {"a": (0.1, 100), "k": (0.03, 30), "T": (10, 1000)},
    ),
    "overflowing tanks": Model(
        {"x": "q*u - k*max(x - 1, 0) - m*x", "y": "k*max(x - 1, 0) - r*min(y, h)"},
        [0, 0],
        {"q": (0.1, 10), "k": (0.1, 1e4), "m": (1e-4, 0.1), "r": (0.1, 100), "h": (0.01, 10)}
        | {"T": (10, 500)},
    ),
    "Hodgkin-Huxley": Model(
        {
            "V": "j*u - g*m^3*h*(V - 50) - 36*n^4*(V + 77) - 0.3*(V + 54.4)",
            "m": "q*(0.1*(V + 40)/(1 - exp(-(V + 40)/10))*(1 - m) - 4*exp(-(V + 65)/18)*m)",
            "h": "q*(0.07*exp(-(V + 65)/20)*(1 - h) - h/(1 + exp(-(V + 35)/10)))",
            "n": "q*(0.01*(V + 55)/(1 - exp(-(V + 55)/10))*(1 - n) - 0.125*exp(-(V + 65)/80)*n)",
        },
        [-65, 0, 0, 0],
        {"j": (0.5, 300), "g": (30, 300), "q": (0.2, 10), "T": (20, 200)},
    ),
}
MODELS = EPIDEMICS | FOOD_CHAINS | REACTIONS | GATES
