/* See exponent.h. The coarsest level is repeated until the shift is close to the exponent. The
 * dominant mode then neither grows nor decays, so that it has its full relative accuracy, and the
 * partition resolves every mode that could exceed it. Further levels raise the size of the
 * elements, and then halve the pieces. The error comes from the last three levels. */
#include "common/solver/collocation/exponent.h"

#include <math.h>

#define LEVELS          8
#define SOLUTIONS_MAX   96
#define GROWTH_MAX      2.0   /* logarithm of the shifted growth in a span */
#define GROWTH_RANGE    300.0 /* the same, beyond which a growth is not measured */
#define COARSE_ACCURACY 1e-3  /* of the eigenvalue, while the shift is sought */
#define MANY_RADIANS    64    /* within a delay */
#define BREAKPOINTS     24    /* at the coarsest level; each level doubles them */

/* Two levels may agree by accident, so the change before the last one also counts, with this
 * weight. It exceeds the square of the factor by which a level reduces the error. */
#define SMOOTH_WEIGHT 1e-3
#define ROUGH_WEIGHT  1.0

static const size_t element_sizes[EXPONENT_ELEMENTS] = {10, 14, 18, 24};

static const struct exponent unsolved = {
    NAN, NAN, false,
    "the solutions oscillate too often within a delay or a period for the output mu; shorten these "
    "times, or request lyapunov"};

/* The result of one level. */
struct level {
    enum arnoldi_status status;
    double growth; /* the logarithm of the spectral radius */
    double perturbation;
};

void exponent_work_init(struct exponent_work *w)
{
    *w = (struct exponent_work){0};
    for (size_t i = 0; i < EXPONENT_ELEMENTS; i++)
        element_init(&w->element[i], element_sizes[i]);
}

void exponent_work_fini(struct exponent_work *w)
{
    partition_fini(&w->partition);
    arnoldi_fini(&w->arnoldi);
}

/* Strong feedback has many fast modes near the shift 0, although the dominant one grows much faster
 * than they do. The shift therefore rises while that removes most of them. */
static double guess_shift(struct partition *p, const struct profile *s)
{
    double shift = 0;
    partition_build(p, s, shift, 0, 0);
    for (double last = p->frequency; last * p->delay > MANY_RADIANS; last = p->frequency) {
        const double next = shift + GROWTH_MAX / p->delay;
        partition_build(p, s, next, 0, 0);
        if (!(p->frequency < last / 2))
            break;
        shift = next;
    }
    return shift;
}

/* An eigenvalue far below the norm has no digits. The shift must not follow it too far down, for
 * the delayed terms would grow exponentially. */
static double measure_growth(const struct arnoldi *a)
{
    return fmax(log(fmax(a->radius, 1e-8 * fmin(a->norm, 1))), -GROWTH_RANGE);
}

static struct level solve_level(struct exponent_work *w, struct profile *s, unsigned level,
                                double shift, double accuracy, const struct progress *progress)
{
    const unsigned element = level < EXPONENT_ELEMENTS ? level : EXPONENT_ELEMENTS - 1;
    struct level l = {.status = ARNOLDI_TOO_LARGE};
    if (!partition_build(&w->partition, s, shift, level - element, (size_t)BREAKPOINTS << level))
        return l;
    struct monodromy_operator *u = monodromy_create(&w->partition, s, &w->element[element]);
    if (u == NULL)
        return l;
    const struct linear_map map = monodromy_map(u);
    l.status = arnoldi_run(&w->arnoldi, &map, accuracy, progress);
    l.growth = l.status == ARNOLDI_OVERFLOW ? GROWTH_RANGE : measure_growth(&w->arnoldi);
    l.perturbation = monodromy_perturbation(u);
    const double k = (double)w->arnoldi.dimension;
    w->work += k * (map.work + 2 * k * (double)map.size + 12 * k * k);
    monodromy_destroy(u);
    return l;
}

/* `value` has the exponents of the last three levels, the finest first. Keeps the better result
 * unless the new one contradicts it. Returns whether a finer level could improve it. */
static bool update_result(const struct exponent_work *w, const struct level *l,
                          const double value[3], double tolerance, struct exponent *out)
{
    const double span = partition_span(&w->partition);
    const double weight = w->partition.is_rough ? ROUGH_WEIGHT : SMOOTH_WEIGHT;
    const double truncation = 8 * fabs(value[0] - value[1]) + weight * fabs(value[1] - value[2]);
    const double rounding =
        2 * arnoldi_bound_error(&w->arnoldi, l->perturbation, tolerance / 256) / span;
    const double error = truncation + rounding + 0x1p-51 * fabs(value[0]);
    if (out->failure != NULL || error < out->error || fabs(value[0] - out->value) > out->error)
        *out = (struct exponent){value[0], error, !(error * span <= tolerance), NULL};
    return out->is_limited && (truncation > rounding || rounding * span < tolerance / 2);
}

int exponent_find(struct exponent_work *w, struct profile *s, const struct progress *progress,
                  struct exponent *out)
{
    const double tolerance = s->equation->model->tolerance;
    double shift = guess_shift(&w->partition, s), value[3] = {0};
    unsigned level = 0;
    *out = unsolved;
    for (int solutions = 0; solutions < SOLUTIONS_MAX && level < LEVELS; solutions++) {
        const double accuracy = level == 0 ? COARSE_ACCURACY : tolerance / 256;
        const struct level l = solve_level(w, s, level, shift, accuracy, progress);
        if (l.status == ARNOLDI_STOPPED || l.status == ARNOLDI_TOO_LARGE)
            return l.status == ARNOLDI_STOPPED ? -1 : 0;
        value[2] = value[1];
        value[1] = value[0];
        value[0] = shift + l.growth / partition_span(&w->partition);
        const double least = level == 0 ? -GROWTH_MAX : -PARTITION_MARGIN;
        const bool is_centred = l.growth >= least && l.growth <= GROWTH_MAX;
        if (!is_centred)
            *out = unsolved;
        if (level == 0 || !is_centred)
            shift = value[0];
        if (is_centred && level >= 2 && !update_result(w, &l, value, tolerance, out))
            break;
        level += is_centred;
    }
    if (out->failure != NULL) /* rounding errors have kept the shift from settling */
        *out = (struct exponent){value[0], INFINITY, true, NULL};
    return 0;
}
