"""Three bursting neurons of the pyloric circuit, with seven graded synapses. A language model wrote them after a public research script.

In the formulas, # stands for the name of a cell."""

from models.sweep import split_equations

# The maximal conductances of each cell's eight currents.
CELLS = {"a": (400, 2.5, 6, 50, 10, 100, 0.01, 0.001), "b": (100, 0.1, 8, 40, 5, 75, 0.05, 0.02), "c": (100, 2.4, 2, 50, 0.1, 125, 0.05, 0.01)}
# A name has the source and the target. The numbers are the conductance, the decay time and the negated reversal potential.
SYNAPSES = {"ab": (30, 40, 70), "AB": (30, 100, 80), "ac": (3, 40, 70), "AC": (10, 100, 80), "ba": (30, 40, 70), "bc": (1, 40, 70), "cb": (30, 40, 70)}
CONDUCTANCES = {f"g{j}{cell}": mean for cell, means in CELLS.items() for j, mean in enumerate(means)}
CONDUCTANCES |= {f"w{name}": numbers[0] / 628 for name, numbers in SYNAPSES.items()}


def write_sigmoid(shift: float, width: float) -> str:
    """Returns its denominator."""
    return f"(1 + exp((V# + {shift})/{width}))"


# Each variable of a cell relaxes to the first expression, with the second as its time constant.
CELL_RELAXATIONS = {
    "m": (f"1/{write_sigmoid(25.5, -5.29)}", f"2.64 - 2.52/{write_sigmoid(120, -25)}"),
    "h": (f"1/{write_sigmoid(48.9, 5.18)}", f"1.34/{write_sigmoid(62.9, -10)}*(1.5 + 1/{write_sigmoid(34.9, 3.6)})"),
    "p": (f"1/{write_sigmoid(27.1, -7.2)}", f"43.4 - 42.6/{write_sigmoid(68.1, -20.5)}"),
    "q": (f"1/{write_sigmoid(32.1, 5.5)}", f"210 - 179.6/{write_sigmoid(55, -16.9)}"),
    "r": (f"1/{write_sigmoid(33, -8.1)}", "2.8 + 14/(exp((V# + 27)/10) + exp(-(V# + 70)/13))"),
    "s": (f"1/{write_sigmoid(60, 6.2)}", "120 + 300/(exp((V# + 55)/9) + exp(-(V# + 65)/16))"),
    "u": (f"1/{write_sigmoid(27.2, -8.7)}", f"23.2 - 20.8/{write_sigmoid(32.9, -15.2)}"),
    "v": (f"1/{write_sigmoid(56.9, 4.9)}", f"77.2 - 58.4/{write_sigmoid(38.9, -26.5)}"),
    "k": (f"Ca#/(Ca# + 3)/{write_sigmoid(28.3, -12.6)}", f"180.6 - 150.2/{write_sigmoid(46, -22.7)}"),
    "n": (f"1/{write_sigmoid(12.3, -11.8)}", f"14.4 - 12.8/{write_sigmoid(28.3, -19.2)}"),
    "f": (f"1/{write_sigmoid(75, 5.5)}", "2/(exp(-(V# + 169.7)/11.6) + exp((V# - 26.7)/14.3))"),
    "V": ("drive#/G#", "1/G#"),
    "Ca": ("0.05 - 9.395*GCa#*(V# - E#)", "200"),
}


def write_definitions(cell: str) -> list[str]:
    inputs = {f"w{name}*z{name}": numbers[2] for name, numbers in SYNAPSES.items() if name.lower()[1] == cell}
    return split_equations(f"""
        E# = 12.2*log(3000/Ca#)
        GCa# = g1#*p#^3*q# + g2#*r#^3*s#
        GK# = g3#*u#^3*v# + g4#*k#^4 + g5#*n#^4
        GNa# = g0#*m#^3*h#
        G# = GCa# + GK# + GNa# + g6#*f# + g7# + {" + ".join(inputs)}
        release# = 1/{write_sigmoid(35, -5)}
        drive# = GCa#*E# - 80*GK# + 50*GNa# - 20*g6#*f# - 50*g7# - {" - ".join(f"{potential}*{g}" for g, potential in inputs.items())}
    """.replace("#", cell))


DEFINITIONS = [line for cell in CELLS for line in write_definitions(cell)]
RELAXATIONS = {name + cell: (goal.replace("#", cell), time.replace("#", cell)) for cell in CELLS for name, (goal, time) in CELL_RELAXATIONS.items()}
RELAXATIONS |= {f"z{name}": (f"release{name[0].lower()}", f"{numbers[1]}*(1 - release{name[0].lower()})") for name, numbers in SYNAPSES.items()}
