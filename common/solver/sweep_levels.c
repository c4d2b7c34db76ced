/* See internal.h: by what the points of a job are solved, which depends on what each way costs, and
 * what a point then costs. */
#include "common/solver/internal.h"

#include <math.h>
#include <string.h>

#define PART_NS        150e3 /* filling a fine part takes about so long */
#define TILE_PAY       0.5   /* of the time that points take: what tiles save at least */
#define PART_COARSE_NS 80e3  /* filling a coarse part */
#define PHASE_PAY      0.7   /* of that time: the same for phases, */
#define PHASE_PARTS    200   /* which are not looked at for fewer parts */
#define PHASE_SEGMENT  3     /* nor for fewer radians in a segment of w */

/* Solving tiles needs the fine level, which takes a while to make: small grids do without. */
static int tiles_pay(const struct sweep *s)
{
    const struct ivp *ivp = &s->ivp;
    const struct outputs *o = &ivp->outputs;
    double parts = parts_estimate(ivp->drive, &ivp->grid, ivp->from, o->record, o->record_count,
                                  PARTS_REACH_FINE);
    double points_ns = ivp->grid.points * s->point_ns;
    if (s->method == SWEEP_POINT || s->method == SWEEP_PHASE ||
        !(parts > 0 && parts < PARTS_MAX / 4))
        return 0;
    return s->method == SWEEP_TILE || parts * PART_NS < TILE_PAY * points_ns;
}

/* The nodes of products resolve each stretch, but not what all of them together make of an error of
 * w: it has peaks between the nodes. Roundings are small enough for that; an interpolation is not,
 * so that products need an exact drive. */
static int look_ahead(struct sweep *s, struct err *err)
{
    const struct ivp *ivp = &s->ivp;
    const struct outputs *o = &ivp->outputs;
    if (levels_make(s->levels, LEVEL_FINE, err) != 0)
        return -1;
    const struct parts *fine = levels_parts(s->levels, LEVEL_FINE);
    struct cost_model_spec spec = {.drive = ivp->drive,
                                   .fine = fine,
                                   .record = fine->record,
                                   .record_count = o->record_count,
                                   .probes = o->probe_count,
                                   .surfaces = starts_alike(ivp->start) || !o->uses[VECTOR_START],
                                   .products = drive_is_exact(ivp->drive),
                                   .always = s->method == SWEEP_TILE,
                                   .entries = drive_is_forced(ivp->drive) ? 6 : 4,
                                   .by_a = ivp->drive->force[FORCE_BY_A].count > 0,
                                   .by_q = ivp->drive->force[FORCE_BY_Q].count > 0,
                                   .tolerance = ivp->tolerance,
                                   .point_ns = s->point_ns};
    for (int v = 0; v < VECTOR_COUNT; v++)
        spec.vectors += o->uses[v] != 0;
    s->cost_model = cost_model_create(&spec);
    return 0;
}

/* Where solutions oscillate fast the parts are many, each takes a while to make and a while for
 * each point; by phase and amplitude a point costs the same at any frequency. */
static void choose_phase(struct sweep *s)
{
    const struct ivp *ivp = &s->ivp;
    const struct outputs *o = &ivp->outputs;
    double parts = parts_estimate(ivp->drive, &ivp->grid, ivp->from, o->record, o->record_count,
                                  s->levels->reach);
    if (o->counts_zeros || (s->method == SWEEP_TILE && parts < PARTS_MAX / 4) ||
        drive_is_forced(ivp->drive))
        return; /* zeros are counted at ends of parts, forces push from part to part */
    const struct drive *d = ivp->drive;
    double segments = (double)(d->w.count + d->u.count + d->v.count + d->damping.count);
    int may_pay = parts >= PHASE_PARTS && parts * s->levels->reach >= PHASE_SEGMENT * segments;
    if (s->method != SWEEP_PHASE && !may_pay && parts <= PARTS_MAX)
        return;
    struct phase *p = phase_create(ivp);
    double ns = phase_point_ns(p), points = ivp->grid.points;
    double other = points * s->point_ns + parts * PART_COARSE_NS;
    int pays = points * ns < PHASE_PAY * other || (parts > PARTS_MAX && ns < INFINITY);
    if (s->method != SWEEP_PHASE && !pays) {
        phase_destroy(p);
        return;
    }
    s->phase = p;
    s->point_ns = ns;
}

int sweep_build_levels(struct sweep *s, struct err *err)
{
    s->levels = levels_create(&s->ivp, &s->point_ns);
    choose_phase(s);
    if (tiles_pay(s))
        return look_ahead(s, err);
    return s->phase != NULL ? 0 : levels_make(s->levels, LEVEL_COARSE, err);
}

void sweep_drop_levels(struct sweep *s)
{
    levels_destroy(s->levels);
    s->levels = NULL;
    cost_model_destroy(s->cost_model);
    s->cost_model = NULL;
    phase_destroy(s->phase);
    s->phase = NULL;
}

static double lot_cost_ns(const struct sweep *s)
{
    if (s->general != NULL)
        return general_point_cost_ns(s->general, s);
    double reduced = s->turns != NULL     ? turns_point_cost_ns(s->turns)
                     : s->legs != NULL    ? legs_point_cost_ns(s->legs)
                     : s->reducer != NULL ? general_point_cost_ns(s->reducer, s)
                                          : 0;
    /* Measured on one core of a server of 2023; other machines differ by a factor of two or so. */
    enum isa isa = isa_default();
    double per_operation = isa == ISA_AVX512 ? 0.06 : isa == ISA_AVX2 ? 0.1 : 0.2;
    if (s->phase != NULL)
        return reduced + s->point_ns * per_operation / 0.06;
    /* Where tiles are solved whole the coarse level may never be made. */
    const struct parts *p =
        levels_parts(s->levels, s->cost_model != NULL ? LEVEL_FINE : LEVEL_COARSE);
    double per_row = per_operation * (double)p->coef_count;
    return reduced + 8 + per_operation * parts_operations(p) + per_row / (double)s->ivp.a_count +
           4 * (double)s->ivp.outputs.quantity_count + 6 * (double)s->ivp.outputs.count;
}

double sweep_point_cost_ns(const struct sweep *s)
{
    double ns = 0;
    for (; s != NULL; s = s->rest)
        ns += lot_cost_ns(s);
    return ns;
}
