/* See choice.h. */
#include "common/hill/methods/choice.h"

#include <math.h>

/* The propagator takes so long to compute the polynomials of a step, and those of a sample. */
static constexpr double STEP_SETUP_NS = 80e3;
static constexpr double SAMPLE_SETUP_NS = 10e3;

/* A point takes this long for each operation, and this long besides. */
static constexpr double OPERATION_NS = 0.07;
static constexpr double POINT_NS = 15;

/* The phase function only estimates its errors, so it must save a good part of the time. */
static constexpr double PHASE_SHARE_MAX = 0.7;

/* It cannot repay its setup on fewer steps of the propagator. */
static constexpr double PHASE_STEPS_MIN = 200;

/* Nor does it pay with less phase in a segment of the drive. That of a formula spans a few radians
 * of the drive, whereas it can join the pieces of a table. */
static constexpr double SEGMENT_RADIANS_MIN = 20;
static constexpr double PIECE_RADIANS_MIN = 3;

static bool exceeds_limit(const struct ivp *ivp, struct subdivision s)
{
    return s.count > PARTS_MAX + (double)ivp->outputs.record_count;
}

static double estimate_propagator_ns(const struct ivp *ivp, struct subdivision s)
{
    if (exceeds_limit(ivp, s))
        return INFINITY;
    return (s.count - s.samples) * STEP_SETUP_NS + s.samples * SAMPLE_SETUP_NS +
           ivp->grid.points * (POINT_NS + OPERATION_NS * s.operations);
}

/* Returns why the phase function is not worth a detailed estimate, or NULL. */
static const char *find_objection(const struct ivp *ivp, struct subdivision s)
{
    const struct drive *d = ivp->drive;
    const double segments = (double)(d->w.count + d->u.count + d->v.count + d->damping.count);
    if (ivp->outputs.reduction_count > 0)
        return "it finds no extrema or crossings";
    if (ivp->requested == HILL_PHASE || exceeds_limit(ivp, s))
        return NULL;
    if (!(s.count >= fmax(PHASE_STEPS_MIN, 2 * (double)ivp->outputs.record_count)))
        return "the solution has too few oscillations";
    const double least = ivp->slice->form->table != NULL ? PIECE_RADIANS_MIN : SEGMENT_RADIANS_MIN;
    if (!(s.count * s.reach >= least * segments))
        return "the coefficients vary as fast as the solution oscillates";
    return NULL;
}

struct phase *choice_try_phase(const struct ivp *ivp, struct subdivision coarse,
                               const char **why_not)
{
    *why_not = find_objection(ivp, coarse);
    if (*why_not != NULL)
        return NULL;
    struct phase *phase = phase_create(ivp);
    const double ns = ivp->grid.points * phase_point_ns(phase);
    if (ivp->requested == HILL_PHASE || ns < PHASE_SHARE_MAX * estimate_propagator_ns(ivp, coarse))
        return phase;
    phase_destroy(phase);
    *why_not = "no time would be saved on this grid";
    return NULL;
}
