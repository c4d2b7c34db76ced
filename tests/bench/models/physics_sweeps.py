"""Samples of long sweeps from physics and engineering, as jobs. peers/physics_loops.py has a compiled loop for each.

A language model wrote them after public research scripts, with tolerances that their authors would accept.
They were used to tune hillsweep."""

from math import log, pi, sin, sqrt

import numpy as np
from models.sweep import Sweep, draw_points, make_scipy_function, split_equations
from peers.model import Array, Rates


def lorenz_series() -> Sweep:
    """Twelve long chaotic series. They can be compared only by a statistic, here the mean of z."""
    job = {
        "equations": ["x' = 10*(y - x)", "y' = x*(28 - z) - y", "z' = x*y - 8/3*z"],
        "start": {"x": "x0", "y": "y0", "z": "z0"},
        "t": np.linspace(0, 10000, 20001),
        "points": draw_points(12, x0=(-2, 2), y0=(-2, 2), z0=(-2, 2)),
        "output": {"X": "x", "Y": "y", "Z": "z"},
        "tolerance": 1e-10,
    }
    return Sweep(job, lambda chart: chart["Z"].mean(1))


def relaxation_period() -> Sweep:
    """The mean period of a stiff van der Pol oscillator."""
    job = {
        "equations": ["x' = n*y", "y' = m*(1 - x^2)*y - x"],
        "start": {"x": 2, "y": 0},
        "t": "20*m",
        "points": draw_points(64, m=(100, 150), n=(0.5, 2)),
        "output": {"P": "1/frequency(x)"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: chart["P"])


def night_inversion() -> Sweep:
    """The probability that noise breaks up a temperature inversion within an hour."""
    job = {
        "equations": "x' = 0.05 - 0.002*x - drag*U*x*exp(-2*r - r^2) + s*xi",
        "let": {"drag": 1.005 * (0.4 / log(1000)) ** 2, "r": "5*98.1/243*x/U^2"},
        "noise": {"white": "xi", "paths": 1024},
        "start": {"x": 24},
        "t": 3600,
        "points": {"U": np.array([5.6, 5.6, 4.6, 4.6]), "s": np.array([0.2, 0.3, 0.3, 0.5])},
        "events": {"broken": {"when": "x < 12", "stop": True}},
        "output": {"P": "expect(count(broken))"},
    }
    return Sweep(job, lambda chart: chart["P"])


def quantum_jumps() -> Sweep:
    """The final angles of two monitored spins, which drift between random resets."""
    job = {
        "equations": ["x' = -2*(1 + (a + b*v)*sin(x))", "y' = -2*(1 + (a + b*u)*sin(y))"],
        "let": {"u": "(1 - cos(x))/2", "v": "(1 - cos(y))/2"},
        "noise": {"paths": 4096},
        "start": {"x": pi, "y": pi},
        "t": 20,
        "points": {"a": np.array([0.25, 0.25, 1.25]), "b": np.array([0.25, 1.75, 0.25])},
        "events": {"left": {"rate": "4*a*u", "set": {"x": "pi"}}, "right": {"rate": "4*a*v", "set": {"y": "pi"}},
                   "both": {"rate": "4*b*u*v", "set": {"x": "pi", "y": "pi"}}},
        "output": {"X": "sample(x(20), 4096)", "Y": "sample(y(20), 4096)"},
    }
    return Sweep(job, lambda chart: (np.sin(chart["X"] / 2) ** 2).mean(1))


def spin_maser() -> Sweep:
    """The signal of 48 coupled maser modes, each with an inversion, an amplitude and a phase."""
    random, modes = np.random.default_rng(1), np.arange(48)
    profile = np.clip((np.linspace(13, 17, 16)[:, None] - abs(modes - 23.5)) / 4, 0, 1)
    job = {
        "index": {"j": 48, "k": 48},
        "equations": ["d[j]' = -d[j]/50 - 4*b*d[j]*along[j]^2", "A[j]' = b*d[j]*along[j] - A[j]/7",
                      "p[j]' = w[j] + b*d[j]*(Y*cos(p[j]) - X*sin(p[j]))/(A[j] + 1e-12)"],
        "let": {"b": 9.48e-15, "w": 2 * pi * (45.1 + 0.2 * modes), "X": "sum(A[k]*cos(p[k]), k)", "Y": "sum(A[k]*sin(p[k]), k)",
                "along[j]": "X*cos(p[j]) + Y*sin(p[j])"},
        "start": {"d[j]": "d0[j]", "A[j]": "A0[j]", "p[j]": "p0[j]"},
        "t": np.linspace(0, 1, 2000),
        "points": {"d0": 2.5e17 * profile / profile.sum(1)[:, None], "A0": random.uniform(0, 1e-4, (16, 48)),
                   "p0": random.uniform(0, 2 * pi, (16, 48))},
        "output": {"signal": "X"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["signal"])


def kuramoto_mean_field() -> Sweep:
    """The order parameter of 1,000 phase oscillators at 10,001 times, for random frequencies and phases."""
    random = np.random.default_rng(1)
    job = {
        "index": {"j": 1000, "k": 1000},
        "equations": "x[j]' = w[j] + K*(S*cos(x[j]) - C*sin(x[j]))",
        "let": {"C": "sum(cos(x[k]), k)/1000", "S": "sum(sin(x[k]), k)/1000"},
        "start": {"x[j]": "x0[j]"},
        "t": np.linspace(0, 100, 10001),
        "points": {"K": np.tile([1.0, 2.0], 8), "w": random.normal(size=(16, 1000)), "x0": random.uniform(-pi, pi, (16, 1000))},
        "output": {"r": "sqrt(C^2 + S^2)"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: chart["r"][:, 1:].mean(1))


def shapiro_steps() -> Sweep:
    """A noisy Josephson junction at 51 powers of its drive, 1 dB apart. Each run passes through 5 rising currents instead of 100."""
    job = {
        "equations": "x'' = (1.3*floor(t/4000) + a*sin(0.806*t) - sin(x/2) - x')/1.2345 + 0.1554*xi",
        "noise": "xi",
        "start": {"x": 0, "x'": 0},
        "t": np.linspace(0, 2e4, 6),
        "points": {"a": 20.28 * 10 ** (np.linspace(-50, 0, 51) / 20)},
        "output": {"X": "sample(x)"},
    }
    return Sweep(job, lambda chart: np.diff(chart["X"]) / 4000)


MASS_RATIO = 2.44708063387211e-06  # of the planet and the star
LAGRANGE_POINT, ESCAPE_DISTANCE = 0.990682, 0.0027947


def libration_speed() -> Sweep:
    """The speed that keeps a probe near a Lagrange point, found by bisection on the side to which it leaves."""
    reach = 0.95 * ESCAPE_DISTANCE
    job = {
        "equations": ["x'' = 2*y' + x - a*(x + m) - b*(x - 1 + m)", "y'' = y - 2*x' - (a + b)*y", "z'' = -(a + b)*z"],
        "let": {"m": MASS_RATIO, "L1": LAGRANGE_POINT, "a": "(1 - m)/((x + m)^2 + y^2 + z^2)^1.5",
                "b": "m/((x - 1 + m)^2 + y^2 + z^2)^1.5"},
        "start": {"x": "x0", "y": 0, "z": "z0", "x'": 0, "y'": "v", "z'": 0},
        "t": 1745,
        "points": draw_points(64, x0=(LAGRANGE_POINT - reach, LAGRANGE_POINT + reach), z0=(0, ESCAPE_DISTANCE)),
        "events": {"gone": {"when": f"abs(x - L1) > {ESCAPE_DISTANCE}", "stop": True}},
        "find": {"v": {"from": -1, "to": 1}},
        "such_that": "x(end) > L1",
        "output": {"speed": "v"},
        "tolerance": 1e-9,
    }
    return Sweep(job, lambda chart: chart["speed"])


def two_bubbles() -> Sweep:
    """The smallest radius of one of two collapsing bubbles, and the curves of both radii."""
    points = draw_points(64, D=(6, 40), size=(1, 5), P=(2.4, 4))
    points["P"] = 10 ** points["P"]
    points["c"] = 1510 / np.sqrt(points["P"] * 1e5 / 998)
    job = {
        "index": {"j": 2},
        "equations": ["R[j]' = v[j]", "p[j]' = -4.2*p[j]*v[j]/R[j]",
                      "(1 - v[j]/c)/R[j]*f[j]' + f[1 - j]'/D = (1 + v[j]/c)*(p[j] - 1) - 4.2*p[j]*v[j]/c + v[j]^2*(1 - 3*v[j]/c)/2"],
        "let": {"v[j]": "f[j]/R[j]^2"},
        "start": {"R": [1, "size"], "f": ["(1/P - 1)/c", "size^2*(1/P - 1)/c"], "p": "1/P"},
        "t": np.linspace(0, 3.5, 1000),
        "points": points,
        "output": {"radius": "R", "flow": "f", "pressure": "p", "least": "min(R[0])", "when": "argmin(R[0])"},
        "tolerance": 1e-8,
    }
    return Sweep(job, lambda chart: chart["radius"][:, 0])


def optical_trap() -> Sweep:
    """The variance of a trapped bead before and after its coloured noise changes. Times are in ms."""
    job = {
        "equations": ["x' = -0.884*x + 4.2*u + sqrt(2*0.884)*a", "u' = -rate*u + sqrt(2*rate)*b"],
        "let": {"rate": "where(t < 500, 10.05, w)"},
        "noise": {"white": ["a", "b"], "normal": "Z", "paths": 1024},
        "start": {"x": 0, "u": "Z"},
        "t": np.linspace(0, 1000, 1001),
        "points": {"w": np.array([pi])},
        "output": {"curve": "variance(x)", "before": "expect(mean(x^2, 14 < t < 500))", "after": "expect(mean(x^2, t > 514))"},
    }
    return Sweep(job, lambda chart: np.transpose([chart["before"], chart["after"]]))


def duffing_diagram() -> Sweep:
    """A bifurcation diagram: the last 32 of 1,056 periods. Chaotic points must differ from the loop's."""
    job = {
        "equations": "x'' = x - x^3 - c*x' + 0.3*cos(t)",
        "start": {"x": -0.5, "x'": -0.1},
        "t": "2112*pi",
        "points": {"c": np.linspace(0.2, 0.3, 64)},
        "output": {"X": "section(x, period, 32)"},
        "tolerance": 1e-9,
    }
    return Sweep(job, lambda chart: chart["X"])


LEVELS = np.array([0, 2.460372e-24, 2.674924e-24]) / 1.054571817e-34  # in rad/s
DIPOLE, FIRST_PULSE_END = 31624.2, 2.5e-8


def microwave_levels() -> Sweep:
    """The coherence of a three-level molecule without the rotating wave approximation, over 0.25 of 50 microseconds."""

    def function(t: float, y: np.ndarray, detuning: float) -> np.ndarray:
        hamiltonian, rho = np.diag(LEVELS).astype(complex), y.reshape(3, 3)
        if t < FIRST_PULSE_END:
            hamiltonian[0, 1] = hamiltonian[1, 0] = -2000 * DIPOLE * np.cos(2e6 * pi * 3713.17 * t)
        else:
            hamiltonian[1, 2] = hamiltonian[2, 1] = -25 * DIPOLE * np.cos(2e6 * pi * (323.8 + detuning) * t)
        return (-1j * (hamiltonian @ rho - rho @ hamiltonian)).ravel()

    job = {
        "equations": function,
        "start": {"rho": np.diag([0.5, 0.3, 0.2 + 0j]).ravel()},
        "t": np.linspace(0, 2.5e-7, 6251),
        "grid": {"detuning": np.linspace(-1, 1, 64)},
        "output": {"signal": "re(rho[1])"},
        "tolerance": 1e-6,
        "atol": 1e-12,
    }
    return Sweep(job, lambda chart: chart["signal"])


def vortex_harvester() -> Sweep:
    """Mean squares of the motion of a cylinder that its wake drives in gusty wind. Each point has ten noisy runs."""
    b, natural_frequency = np.linspace(0.1, 3, 20), 61.37
    job = {
        "equations": ["x' = u", "q' = v", "u' = w^2*(0.0005*q - x) - c*u + 0.0209*w*q*xi",
                      "v' = 0.045*w*v - w^2*q - 0.6667/w*v^3 + 6.137*u"],
        "noise": "xi",
        "start": dict.fromkeys("xquv", 0.1),
        "t": 40,
        "points": {"w": natural_frequency * np.sqrt(1 + 1.901 / (1 + b * b)), "c": natural_frequency * (0.0086 + 1.901 * b / (1 + b * b))},
        "output": {left + right: f"sample(mean({left}*{right}, t > 20), 10)" for left, right in ("xx", "uu", "xu")},
    }
    return Sweep(job, lambda chart: chart["uu"].mean(1))


# The two machines of each line, and the strength of their coupling.
GRID_LINES = [(0, 1, 16.9), (0, 4, 4.5), (1, 2, 5.1), (1, 3, 5.7), (1, 4, 5.8), (2, 3, 5.8), (3, 4, 23.7), (3, 6, 4.8), (3, 8, 1.8),
              (4, 5, 4), (5, 10, 5), (5, 11, 3.9), (5, 12, 7.7), (6, 7, 5.7), (6, 8, 9.1), (8, 9, 11.8), (8, 13, 3.7), (9, 10, 5.2),
              (11, 12, 5), (12, 13, 2.9)]
GRID_ANGLES = -np.radians([0, 5, 12.7, 10.3, 8.8, 14.2, 13.4, 13.4, 14.9, 15.1, 14.8, 15.1, 15.2, 16])  # at equilibrium


def make_grid_rates() -> Rates:
    """The swing equations. The state has the angles of all machines, and then their frequencies."""
    n = len(GRID_ANGLES)
    coupling = np.zeros((n, n))
    for j, k, strength in GRID_LINES:
        coupling[j, k] = coupling[k, j] = strength
    power = (coupling * np.sin(GRID_ANGLES[:, None] - GRID_ANGLES)).sum(1)

    def rates(t: float, y: Array, p: Array, f: Array) -> None:
        for j in range(n):
            f[j], f[n + j] = y[n + j], power[j] - 0.1 * y[n + j]
            for k in range(n):
                if coupling[j, k]:
                    f[n + j] += coupling[j, k] * sin(y[k] - y[j])

    return rates


def power_grid() -> Sweep:
    """A grid of 14 machines after a kick to one of them: the first second of the motion, and the state at t = 120."""
    random, n, points = np.random.default_rng(1), len(GRID_ANGLES), np.arange(128)
    starts = np.tile(np.r_[GRID_ANGLES, np.zeros(n)], (len(points), 1))
    starts[points, points % n] += random.uniform(-pi, pi, len(points))
    starts[points, n + points % n] = random.uniform(-20, 20, len(points))
    function = make_scipy_function(make_grid_rates())
    job = {
        "index": {"j": 2 * n},
        "equations": lambda t, y: function(t, y, np.empty(0)),
        "start": {"y[j]": "y0[j]"},
        "t": np.r_[np.linspace(0, 1, 101), 120],
        "points": {"y0": starts},
        "output": {"motion": "y"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["motion"])


UNPERTURBED_FLOW = split_equations("""
    r1' = 0.06002*r3 - 0.1*(r1 - 0.95)
    r2' = (0.25 - 0.24008*r1)*r3 - 0.1*r2 - 0.38413*r4*r6
    r3' = (0.24008*r1 - 0.25)*r2 - 0.04802*r1 - 0.1*r3 + 0.38413*r4*r5
    r4' = 0.02401*r6 - 0.1*(r4 + 0.76095) + 1.44051*(r2*r6 - r3*r5)
    r5' = (0.07353 - 0.73438*r1)*r6 - 0.1*r5 + 1.24279*r3*r4
    r6' = (0.73438*r1 - 0.07353)*r5 - 0.0226*r4 - 0.1*r6 - 1.24279*r2*r4
""")
FLOW_PERTURBATION = "push = 0.01*sin(1.5*x1 + 1.9*x2 + 1.1*x3 + 1.9*x4 + 1.3*x5 + 1.4*x6)*cos(10*t)"
PERTURBED_FLOW = [f"{line.replace('r', 'x')} + {weight}*push"
                  for line, weight in zip(UNPERTURBED_FLOW, (0.49, 0.37, 0.41, 0.27, 0.47, 0.41), strict=True)]


def atmosphere_ensemble() -> Sweep:
    """The mean square distance of 2,048 perturbed, noisy runs of the Charney-DeVore model from the unperturbed run."""
    modes = range(1, 7)
    squared_distance = " + ".join(f"(x{j} - r{j})^2" for j in modes)
    job = {
        "equations": [*UNPERTURBED_FLOW, FLOW_PERTURBATION, *(f"{line} + xi{j}/600" for j, line in enumerate(PERTURBED_FLOW, 1))],
        "noise": {"white": [f"xi{j}" for j in modes], "paths": 2048},
        "start": {f"{run}{j}": value for run in "rx" for j, value in enumerate([0.7864, 0, 0.8848, 0, 0, 0], 1)},
        "t": np.linspace(0, 45, 4501),
        "output": {"distance": f"expect({squared_distance})"},
    }
    return Sweep(job, lambda chart: chart["distance"][None])


def laser_field(t: float | Array) -> float | Array:
    phase = 0.057 * t
    return 0.076 * np.cos(phase / 8) * (np.sin(phase) * np.sin(phase / 8) / 4 - np.cos(phase) * np.cos(phase / 8))


def electron_rates(t: float, y: Array, p: Array, f: Array) -> None:
    cube = np.sqrt(y[0] ** 2 + y[1] ** 2) ** 3
    f[0], f[1], f[2], f[3] = y[2], y[3], -y[0] / cube - laser_field(t), -y[1] / cube


def strong_field() -> Sweep:
    """The final energy of an electron that tunnels out of an atom into a laser pulse."""
    points = draw_points(4096, t0=(-8, 8), v0=(0, 0.4))
    points["x0"] = (1 + points["v0"] ** 2) / 2 / laser_field(points["t0"])
    function = make_scipy_function(electron_rates)
    job = {
        "equations": lambda t, y: function(t, y, np.empty(0)),
        "start": {"x": "x0", "y": 0, "u": 0, "v": "v0"},
        "t": ["t0", 4 * pi / 0.057],
        "points": points,
        "output": {"energy": "(u(end)^2 + v(end)^2)/2 - 1/hypot(x(end), y(end))"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: chart["energy"])


def rydberg_pulse() -> Sweep:
    """The populations of a ladder of three levels and a loss channel after a pi pulse, over detuning and laser power. Times are in ns."""
    points = {"detuning": np.repeat(2 * pi * np.linspace(1, 5, 8), 8), "upper": np.tile(0.48 * np.sqrt(np.linspace(1, 5, 8)), 8)}
    points["hold"] = 2 * pi * points["detuning"] / (0.8 * points["upper"])
    jumps = [sqrt(rate) * np.outer(np.eye(4)[3], np.eye(4)[level]) for level, rate in ((1, 7.7e-3), (2, 3e-5))]

    def function(t: float, y: np.ndarray, detuning: float, upper: float, hold: float) -> np.ndarray:
        lower, rho = 0.8 if 5 <= t <= 5 + hold else 0.0, y.reshape(4, 4)
        hamiltonian = np.array([[0, lower / 2, 0, 0], [lower / 2, detuning, upper / 2, 0],
                                [0, upper / 2, (upper**2 - 0.64) / (4 * detuning), 0], [0, 0, 0, 0]])
        losses = sum(a @ rho @ a.T - (a.T @ a @ rho + rho @ a.T @ a) / 2 for a in jumps)
        return (-1j * (hamiltonian @ rho - rho @ hamiltonian) + losses).ravel()

    job = {
        "equations": function,
        "start": {"rho": np.eye(16)[0] + 0j},
        "t": "hold + 15",
        "points": points,
        "output": {f"P{j}": f"re(rho[{5 * j}](end))" for j in range(4)},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: np.transpose([chart[f"P{j}"] for j in range(4)]))


def make_rotor_matrices() -> tuple[Array, Array, Array, Array]:
    """Returns the matrices of mass, damping, gyroscopic coupling and stiffness of a disc on a clamped shaft of four beam elements."""
    length, area, inertia = 0.03175, pi * 0.00508**2, pi * 0.00508**4 / 4
    units = np.outer([1, length, 1, length], [1, length, 1, length])

    def assemble(factor: float, element: list[list[int]]) -> Array:
        return np.sum([np.pad(factor * units * element, (2 * k, 6 - 2 * k)) for k in range(4)], 0)[2:8, 2:8]

    bending = assemble(210e9 * inertia / length**3, [[12, 6, -12, 6], [6, 4, -6, 2], [-12, -6, 12, -6], [6, 2, -6, 4]])
    moving = assemble(7800 * area * length / 420, [[156, 22, 54, -13], [22, 4, 13, -3], [54, 13, 156, -22], [-13, -3, -22, 4]])
    turning = assemble(7800 * inertia / (30 * length), [[36, 3, -36, 3], [3, 4, -3, -1], [-36, -3, 36, -3], [3, -1, -3, 4]])
    moving[2, 2] += 0.0734
    turning[3, 3] += 1.21e-5
    mass, stiffness = np.kron(np.eye(2), moving + turning), np.kron(np.eye(2), bending)
    return mass, 0.72 * mass + 1.24e-8 * stiffness, np.kron([[0, 2], [-2, 0]], turning), stiffness


def find_rotor_force(t: float, x: float, y: float, speed: float) -> tuple[float, float]:
    """The unbalance, and the contact with the stator."""
    r = np.sqrt(x * x + y * y)
    rub = 1e4 * (1 - 1e-6 / r) if r > 1e-6 else 0.0
    unbalance = 4.4e-7 * speed * speed
    return unbalance * np.cos(speed * t) - rub * (x - y / 2), unbalance * np.sin(speed * t) - rub * (y + x / 2)


def rubbing_rotor() -> Sweep:
    """The orbit of a disc that rubs on its stator, over 0.025 of 10 seconds."""
    mass, damping, gyroscopic, stiffness = make_rotor_matrices()
    inverse = np.linalg.inv(mass)

    def function(t: float, y: Array, speed: float) -> Array:
        a, b = find_rotor_force(t, y[2], y[8], speed)
        force = a * np.eye(12)[2] + b * np.eye(12)[8] - stiffness @ y[:12] - (damping + speed * gyroscopic) @ y[12:]
        return np.concatenate([y[12:], inverse @ force])

    job = {
        "equations": function,
        "start": {"y": np.zeros(24)},
        "t": 0.025,
        "points": {"speed": np.linspace(100, 2e5, 32) * pi / 30},
        "output": {"peak": "sqrt(max(y[2]^2 + y[8]^2, t > 0.02))", "rms": "sqrt(mean(y[2]^2 + y[8]^2, t > 0.02))"},
        "tolerance": 1e-3,
    }
    return Sweep(job, lambda chart: np.transpose([chart["peak"], chart["rms"]]))


def skyhook_damper() -> Sweep:
    """A quarter car with a switched damper crosses a bump: its comfort, travel, tyre deflection and settling time."""
    job = {
        "equations": ["road = where(t < 0.2, 0.025*(1 - cos(10*pi*t)), 0.0)",
                      "force = ks*(x - y) + where(u*(u - v) > 0 and abs(u - v) > 0.05, 3000.0, soft)*(u - v)",
                      "x' = u", "u' = -force/ms", "y' = v", "v' = (force - 250000*(y - road))/mu"],
        "start": dict.fromkeys("xuyv", 0),
        "t": 2,
        "points": draw_points(1024, ks=(2e4, 4e4), soft=(200, 2000), ms=(240, 360), mu=(32, 48)),
        "output": {"comfort": "sqrt(mean((force/ms)^2))", "travel": "max(abs(x - y))", "tyre": "max(abs(y - road))",
                   "settled": "last(abs(x - y) > 0.002)"},
        "tolerance": 1e-3,
        "atol": 1e-6,
    }
    return Sweep(job, lambda chart: np.transpose([chart["travel"], chart["tyre"]]))


def earthquake_cycles() -> Sweep:
    """Five centuries of a slider with rate-and-state friction. The state u is the logarithm of its speed."""
    job = {
        "equations": ["V = 1e-6*exp(u)", "ageing = b/L*(1e-6*exp((0.6 - psi)/b) - V)", "psi' = ageing",
                      "u' = (k*(1e-8 - V) - 5e7*ageing)/(4.5e6*V + 7.5e5)"],
        "start": {"u": -6.9078, "psi": 0.6},
        "t": 1.5768e10,
        "points": draw_points(256, b=(0.017, 0.025), L=(0.02, 0.2), k=(2e5, 8e5)),
        "output": {"state": "psi(end)", "fastest": "max(u)", "quakes": "count(u > 6.9)"},
        "tolerance": 1e-7,
        "atol": 1e-20,
    }
    return Sweep(job, lambda chart: chart["state"])
