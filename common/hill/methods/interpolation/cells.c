/* See cells.h. */
#include "common/hill/methods/interpolation/cells.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include <math.h>

/* With so many values of each axis in a cell, its nodes cost a tenth of what its points would. */
constexpr size_t INTERVAL_VALUES = 160;

/* A smaller grid does not repay the setup of the propagator's fine level. */
constexpr double POINTS_MIN = 1e5;

/* The errors of the nodes rarely allow a smaller tolerance. */
constexpr double TOLERANCE_MIN = 1e-11;

/* These limit the coefficients that a thread keeps to 8 MB. */
constexpr size_t INTERVALS_MAX = 11;
constexpr size_t QUANTITIES_MAX = 8;

/* Consecutive values of a must share a cell, on average, in runs of this length. */
constexpr size_t RUN_LENGTH_MIN = 32;

/* The truncation may have this share of the tolerance. */
constexpr double TRUNCATION_SHARE = 1e-3;

/* Covers the errors of the tabulated coefficients, and the rounding errors of the bound. */
constexpr double RATE_MARGIN = 1.01;

/* The parameter of the ellipse is sought among the powers of this factor. */
constexpr double ELLIPSE_FACTOR = 1.25;
constexpr int ELLIPSE_COUNT = 48;

static bool has_plain_values(const struct ivp *ivp)
{
    const struct outputs *o = &ivp->outputs;
    for (size_t j = 0; j < o->quantity_count; j++)
        if (o->quantity[j].kind != QUANTITY_VALUE)
            return false;
    return o->quantity_count <= QUANTITIES_MAX && ivp->start.is_constant && ivp->last > ivp->from;
}

static void divide_axis(struct cell_axis *axis, const double *value, size_t count, double low,
                        double high)
{
    axis->count = find_min(count / INTERVAL_VALUES, INTERVALS_MAX);
    axis->low = low;
    axis->half_width = (high - low) / (double)(2 * axis->count);
    axis->interval = mem_alloc(count, sizeof *axis->interval);
    for (size_t i = 0; i < count; i++) {
        const double place = (value[i] - low) / (2 * axis->half_width);
        axis->interval[i] = (uint8_t)fmin(place, (double)(axis->count - 1));
    }
}

/* Returns the number of runs. */
static size_t measure_runs(struct cells *c, size_t count)
{
    const uint8_t *interval = c->axis[HILL_A].interval;
    size_t runs = 0;
    c->run_length = mem_alloc(count, sizeof *c->run_length);
    for (size_t i = count; i-- > 0;) {
        const bool is_last = i + 1 == count || interval[i] != interval[i + 1];
        c->run_length[i] = is_last ? 1 : (uint16_t)find_min(c->run_length[i + 1] + 1, STRIP);
        runs += is_last;
    }
    return runs;
}

/* The means of the magnitudes of the coefficients over the span. */
struct means {
    double factor[2]; /* w and v, by HILL_Q and HILL_A */
    double stiffness; /* a bound for |K| anywhere on the grid */
    double damping;
};

static struct means find_means(const struct ivp *ivp)
{
    const struct drive *d = ivp->drive;
    const struct grid *g = &ivp->grid;
    const double w = drive_mean(&d->w, ivp->from, ivp->last, 0);
    const double v = drive_mean(&d->v, ivp->from, ivp->last, 1);
    const double u = drive_mean(&d->u, ivp->from, ivp->last, 0);
    return (struct means){.factor = {[HILL_Q] = w, [HILL_A] = v},
                          .stiffness =
                              u + fmax(-g->a_min, g->a_max) * v + fmax(-g->q_min, g->q_max) * w,
                          .damping = drive_mean(&d->damping, ivp->from, ivp->last, 0)};
}

/* Returns the norm of the initial (z, z' / omega), in the units of the quantity. */
static double measure_start(const struct ivp *ivp, size_t quantity, double omega)
{
    const struct probe *probe = &ivp->outputs.probe[ivp->outputs.quantity[quantity].probe];
    const bool is_given = probe->vector == VECTOR_START;
    const double z = is_given ? ivp->start.value[0] : probe->vector == VECTOR_ONE;
    const double slope = is_given ? ivp->start.value[1] : probe->vector == VECTOR_TWO;
    return (fabs(z) + fabs(slope) / omega) * (probe->row == 0 ? 1 : omega);
}

/* Returns the bound on the error of interpolating a quantity along one axis. */
static double bound_truncation(const struct cells *c, const struct ivp *ivp, const struct means *m,
                               size_t quantity, int axis)
{
    const double spread = c->axis[axis].half_width * m->factor[axis];
    double least = INFINITY, rho = 2;
    for (int k = 0; k < ELLIPSE_COUNT; k++, rho *= ELLIPSE_FACTOR) {
        const double omega = fmax(sqrt(m->stiffness + spread * (rho + 1 / rho) / 2), ivp->slowest);
        const double growth = RATE_MARGIN * (omega + m->damping) * (ivp->last - ivp->from);
        const double factor = 4 * exp(growth + (1 - CELL_NODES) * log(rho)) / (rho - 1);
        least = fmin(least, factor * measure_start(ivp, quantity, omega));
    }
    return least;
}

/* Returns whether the truncation is negligible beside the initial state. */
static bool bound_truncations(struct cells *c, const struct ivp *ivp)
{
    const struct means m = find_means(ivp);
    const double omega = fmax(sqrt(m.stiffness), ivp->slowest);
    c->truncation = mem_alloc(ivp->outputs.quantity_count, sizeof *c->truncation);
    for (size_t j = 0; j < ivp->outputs.quantity_count; j++) {
        c->truncation[j] = bound_truncation(c, ivp, &m, j, HILL_A) +
                           CELL_LEBESGUE_CONSTANT * bound_truncation(c, ivp, &m, j, HILL_Q);
        if (!(c->truncation[j] <= TRUNCATION_SHARE * ivp->tolerance * measure_start(ivp, j, omega)))
            return false;
    }
    return true;
}

static bool has_range(double low, double high)
{
    return isnormal((high - low) / (2 * INTERVALS_MAX));
}

struct cells *cells_create(const struct ivp *ivp)
{
    const struct grid *g = &ivp->grid;
    if (ivp->q_count < INTERVAL_VALUES || ivp->a_count < INTERVAL_VALUES ||
        g->points < POINTS_MIN || ivp->tolerance < TOLERANCE_MIN ||
        !has_range(g->q_min, g->q_max) || !has_range(g->a_min, g->a_max) || !has_plain_values(ivp))
        return nullptr;
    struct cells *c = mem_alloc(1, sizeof *c);
    divide_axis(&c->axis[HILL_Q], ivp->q, ivp->q_count, g->q_min, g->q_max);
    divide_axis(&c->axis[HILL_A], ivp->a, ivp->a_count, g->a_min, g->a_max);
    if (measure_runs(c, ivp->a_count) * RUN_LENGTH_MIN > ivp->a_count ||
        !bound_truncations(c, ivp)) {
        cells_destroy(c);
        return nullptr;
    }
    chebyshev_init(&c->nodes, CELL_NODES);
    return c;
}

void cells_destroy(struct cells *cells)
{
    if (cells == nullptr)
        return;
    mem_free(cells->axis[HILL_Q].interval);
    mem_free(cells->axis[HILL_A].interval);
    mem_free(cells->run_length);
    mem_free(cells->truncation);
    mem_free(cells);
}
