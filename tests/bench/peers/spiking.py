"""The peers for a spiking network: the loop of network_solvers.py, with event location."""

from models.rough_networks import TARGETS, Spiking
from peers.network import write_constant
from peers.network_solvers import Solver, compile_explicit

# The earliest spike is found on a cubic Hermite interpolant. The step is repeated up to that time,
# and a Newton step along the rates then puts the voltage on its threshold.
PASS_EVENTS = """
static double end_rate[STRIDE] ALIGNED;

static double pass_events(long order, double t, double h, double p, int observe)
{
    int first = -1, spikes = 0;
    double share = 2;
    FOR(NEURONS) spikes += u[i] > 1;
    if (spikes == 0)
        return h;
    evaluate(t + h, u, p, observe, end_rate);
    for (int i = 0; i < NEURONS; i++) {
        if (!(u[i] > 1))
            continue;
        const double rise = u[i] - y[i], a = h * k[0][i], c = a + h * end_rate[i] - 2 * rise;
        const double b = rise - a - c;
        double s = (1 - y[i]) / rise;
        for (int n = 0; n < 3; n++)
            s -= (y[i] - 1 + s * (a + s * (b + s * c))) / (a + s * (2 * b + 3 * s * c));
        if (s < share)
            share = s, first = i;
    }
    h *= share;
    for (double delay = 1; fabs(delay) > 1e-7; h += delay) {
        (order == 5 ? try_tsit5 : try_dop853)(t, h, p, observe);
        evaluate(t + h, u, p, observe, end_rate);
        delay = (1 - u[first]) / end_rate[first];
        ALL u[i] += delay * end_rate[i];
    }
    u[first] = 0;
    FOR(TARGETS) u[NEURONS + target[first * TARGETS + i]] += p * weight[first * TARGETS + i];
    evaluate(t + h, u, p, observe, k[6]);
    return h;
}
"""


def compile_spiking(model: Spiking) -> dict[str, Solver]:
    constants = {
        "NEURONS": len(model.target),
        "TARGETS": TARGETS,
        "target": model.target,
        "weight": model.weight,
    }
    definitions = "".join(write_constant(*item) for item in constants.items())
    return compile_explicit(model, definitions + PASS_EVENTS)
