/* Puts a job's numerics together: outputs say which times matter, the drive is built, and from it
 * the parts at each level. */
#include "common/solver/internal.h"

#include "common/base/buf.h"
#include "common/solver/drive/period_find.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FORCED_LEAST 500 /* points with a force for which parts are made */

/* [*i0, *i1) := the block of n values in `blocks` that holds i. */
static void find_block(size_t n, size_t blocks, size_t i, size_t *i0, size_t *i1)
{
    size_t k = i * blocks / n;
    while (n * (k + 1) / blocks <= i)
        k++;
    *i0 = n * k / blocks;
    *i1 = n * (k + 1) / blocks;
}

void sweep_tile(const struct sweep *s, size_t q, size_t a, struct leaf *tile)
{
    const struct ivp *ivp = &s->ivp;
    memset(tile, 0, sizeof *tile);
    find_block(ivp->q_count, s->q_blocks, q, &tile->q0, &tile->q1);
    find_block(ivp->a_count, s->a_blocks, a, &tile->a0, &tile->a1);
    axis_range(ivp->q, tile->q0, tile->q1, &tile->q_low, &tile->q_high);
    axis_range(ivp->a, tile->a0, tile->a1, &tile->a_low, &tile->a_high);
}

struct floquet_facts sweep_facts(const struct sweep *s)
{
    const struct ivp *ivp = &s->ivp;
    const struct symmetry *uneven = &s->cycle.symmetry;
    const struct grid *g = &ivp->grid;
    return (struct floquet_facts){
        .period = s->cycle.period,
        .damping = s->cycle.damping,
        .damping_error = s->cycle.damping_error,
        .u_bound = ivp->u_bound,
        .v_bound = ivp->v_bound,
        .w_bound = ivp->w_bound,
        .u_uneven = uneven->u,
        .v_uneven = uneven->v,
        .w_uneven = uneven->w,
        .force = ivp->force_bound,
        .promised = ivp->promised,
        .a_most = fmax(fabs(g->a_min), fabs(g->a_max)),
        .q_most = fmax(fabs(g->q_min), fabs(g->q_max)),
        .damped = ivp->drive->damping.count != 0,
        .refines = drive_is_exact(ivp->drive),
    };
}

#define FINEST_WHOLE 1e-12 /* tolerances that tiles can keep at moderate cost, of entries of a */
#define FINEST_HALF  4e-13 /* period or of half of one */

/* Of the entries of the monodromy matrix, so that what is derived from them keeps what is promised:
 * powers multiply their errors, halves of a period are multiplied with each other. Where this does
 * not do, points are solved again at the fine level (outputs/floquet.h). */
static double inner_tolerance(const struct ivp *ivp)
{
    const struct outputs *o = &ivp->outputs;
    double made_of_it = (o->half ? 4 : 2) * fmax(1, (double)o->most_periods);
    return o->has_monodromy ? fmax(ivp->promised / made_of_it,
                                   fmin(ivp->promised, o->half ? FINEST_HALF : FINEST_WHOLE))
                            : ivp->promised;
}

static int refuse_period(struct err *err, const char *text)
{
    err_set(err, ERR_JOB_REFUSED, "%s", text);
    if (err != NULL)
        snprintf(err->path, sizeof err->path, "w.period");
    return -1;
}

static int number_outputs(struct sweep *s, const struct sweep_spec *spec, struct err *err)
{
    struct ivp *ivp = &s->ivp;
    struct outputs *o = &ivp->outputs;
    double *node = NULL;
    size_t nodes = 0;
    struct outputs_spec outputs = cycle_outputs(spec);
    int mirrors = cycle_measure(&s->cycle, ivp->drive);
    if (o->counts_zeros) {
        node =
            cycle_nodes(&s->cycle, ivp->drive, fmax(fabs(ivp->grid.a_min), fabs(ivp->grid.a_max)),
                        fmax(fabs(ivp->grid.q_min), fabs(ivp->grid.q_max)), &nodes);
        s->method = SWEEP_POINT; /* polynomials have no zeros to count */
    }
    if (nodes < CYCLE_NODES_MAX)
        outputs_number(o, &outputs, mirrors && !o->counts_zeros && !outputs.is_forced, node, nodes);
    mem_free(node);
    if (nodes < CYCLE_NODES_MAX)
        return 0;
    refuse_period(err, "solutions turn too often within a period for nu, which counts zeros");
    return err_hint(err, "make grid.a or grid.q smaller, or leave nu out");
}

/* Whether the equation itself has something of a background that only the drive knows. */
static int sees_background(const struct sweep_spec *spec)
{
    int sees = spec->u != NULL || spec->v != NULL || spec->damping != NULL;
    for (int i = 0; i < FORCES; i++)
        sees |= spec->force[i] != NULL;
    return sees && spec->y_count > 0;
}

/* Hill's form: what solves its reductions sees no other output. */
static int add_reducer(struct sweep *s, const struct sweep_spec *spec, struct err *err)
{
    const struct outputs *o = &s->ivp.outputs;
    struct outputs *r = &s->reduced;
    if (o->reduction_count == 0)
        return 0;
    if (sees_background(spec))
        return legs_create(spec, s->ivp.drive, o, &s->legs, err);
    r->reduction = mem_alloc(o->reduction_count, sizeof *r->reduction);
    r->quantity = mem_alloc(o->reduction_count, sizeof *r->quantity);
    r->reduction_count = r->quantity_count = o->reduction_count;
    for (int i = 0; i < 2; i++)
        r->parameter[i] = mem_strdup(o->parameter[i]);
    for (size_t i = 0; i < o->reduction_count; i++) {
        r->reduction[i] = o->reduction[i];
        r->reduction[i].quantity = i;
        r->quantity[i] = (struct quantity){NO_PROBE, QUANTITY_REDUCED, NO_QUANTITY};
    }
    if (general_create(spec, s->ivp.drive, r, &s->reducer, err) != 0)
        return -1;
    s->turns = turns_create(&s->ivp, o);
    if (s->turns == NULL)
        general_tune(s->reducer, s);
    return 0;
}

static int has_series(const struct outputs *o)
{
    int any = 0;
    for (size_t k = 0; k < o->count; k++)
        any |= o->output[k].all > 1;
    return any;
}

/* Polynomials take memory for every time, points hardly any. */
static int is_long(const struct outputs *o, const struct sweep_spec *spec)
{
    enum { LOTS_OF_TILES = 4 };
    return has_series(o) && spec->time_count > LOTS_OF_TILES * OUTPUTS_LOT;
}

static int build_sweep(struct sweep *s, const struct sweep_spec *spec, struct err *err)
{
    struct ivp *ivp = &s->ivp;
    struct outputs_spec outputs = cycle_outputs(spec);
    if (starts_compile(spec->z_start, outputs.parameter, spec->names, ivp->start, err) != 0 ||
        outputs_init(&ivp->outputs, &outputs, err) != 0 ||
        drive_create(spec, &ivp->drive, err) != 0)
        return -1;
    if (s->method == SWEEP_AUTO && is_long(&ivp->outputs, spec))
        s->method = SWEEP_POINT;
    ivp->drive->q_error = s->q.error;
    ivp->drive->a_error = s->a.error;
    cycle_init(&s->cycle, spec);
    if (ivp->outputs.has_monodromy && (spec->ddz != NULL || spec->interpolation == SWEEP_COUPLED))
        return refuse_period(err, "only Hill's form with a drive of its own is solved by periods");
    if (number_outputs(s, spec, err) != 0)
        return -1;
    if (ivp->outputs.record_count > 0)
        ivp->last = ivp->outputs.record[ivp->outputs.record_count - 1];
    ivp->slowest = ivp->last > ivp->from ? 1 / (ivp->last - ivp->from) : 1;
    ivp->tolerance = inner_tolerance(ivp);
    if (spec->ddz != NULL || spec->interpolation == SWEEP_COUPLED) {
        if (general_create(spec, ivp->drive, &ivp->outputs, &s->general, err) != 0)
            return -1;
        general_tune(s->general, s);
        return 0;
    }
    if (add_reducer(s, spec, err) != 0)
        return -1;
    ivp_measure(ivp);
    return sweep_build_levels(s, err);
}

static int make_grid(struct sweep *s, const struct sweep_spec *spec, struct err *err)
{
    struct ivp *ivp = &s->ivp;
    if (parameter_init(&s->q, &spec->q_label, "q", spec->q, spec->q_count, spec->names, err) != 0 ||
        parameter_init(&s->a, &spec->a_label, "a", spec->a, spec->a_count, spec->names, err) != 0)
        return -1;
    ivp->q = s->q.taken;
    ivp->a = s->a.taken;
    ivp->q_count = spec->q_count;
    ivp->a_count = spec->a_count;
    ivp->grid.points = (double)spec->q_count * (double)spec->a_count;
    axis_range(ivp->q, 0, ivp->q_count, &ivp->grid.q_min, &ivp->grid.q_max);
    axis_range(ivp->a, 0, ivp->a_count, &ivp->grid.a_min, &ivp->grid.a_max);
    return 0;
}

static int create_settled(const struct sweep_spec *spec, struct sweep **out, struct err *err)
{
    struct sweep *s = mem_alloc(1, sizeof *s);
    struct ivp *ivp = &s->ivp;
    ivp->from = ivp->last = spec->times[0];
    ivp->promised = spec->tolerance;
    s->method = spec->method;
    s->q_blocks = spec->q_blocks != 0 ? spec->q_blocks : 1;
    s->a_blocks = spec->a_blocks != 0 ? spec->a_blocks : 1;
    if (make_grid(s, spec, err) != 0 || build_sweep(s, spec, err) != 0) {
        sweep_destroy(s);
        return -1;
    }
    *out = s;
    return 0;
}

/* As z'' alone, which needs no parts: for fewer points these take longer to make than all else, and
 * what moves too fast for them is followed step by step. */
static int create_general(const struct sweep_spec *spec, struct sweep **out)
{
    struct sweep_spec general = *spec;
    const struct sweep_label *const labels[] = {&spec->q_label, &spec->a_label};
    for (int i = 0; i < 2; i++)
        if (labels[i]->is_range && labels[i]->taken != NULL)
            return -1; /* the axis does not have what ddz is made of */
    if (spec->general == NULL || spec->period > 0)
        return -1;
    general.ddz = spec->general;
    general.u = general.v = general.damping = NULL;
    memset(general.force, 0, sizeof general.force);
    general.q_label.taken = general.a_label.taken = NULL;
    return create_settled(&general, out, NULL);
}

/* Long series are solved in lots, but where times share steps. */
static size_t count_lots(const struct sweep_spec *spec)
{
    if (spec->ddz != NULL || spec->interpolation == SWEEP_COUPLED)
        return 1;
    return (spec->time_count + OUTPUTS_LOT - 1) / OUTPUTS_LOT;
}

static int create_lots(const struct sweep_spec *spec, struct sweep **out, struct err *err)
{
    struct sweep_spec lot = *spec;
    size_t lots = count_lots(spec);
    lot.lot_to = spec->time_count / lots;
    if (create_settled(&lot, out, err) != 0)
        return -1;
    struct sweep *s = *out;
    for (size_t i = 1; i < lots && has_series(&s->ivp.outputs); i++, s = s->rest) {
        lot.lot_from = spec->time_count * i / lots;
        lot.lot_to = spec->time_count * (i + 1) / lots;
        if (create_settled(&lot, &s->rest, err) != 0) {
            sweep_destroy(*out);
            *out = NULL;
            return -1;
        }
    }
    return 0;
}

/* Whether outputs ask for what happens on the way, which the series that z'' alone is solved by
 * show beside all else. */
static int has_reductions(const struct sweep_spec *spec)
{
    const struct outputs_spec outputs = cycle_outputs(spec);
    struct outputs o;
    int any = 0;
    if (outputs_init(&o, &outputs, NULL) == 0)
        for (size_t k = 0; k < o.count; k++)
            for (size_t i = 0; i < expr_solution_count(o.output[k].expr); i++)
                any |= expr_reduction(o.output[k].expr, i) != NULL;
    outputs_fini(&o);
    return any;
}

int sweep_create(const struct sweep_spec *wanted, struct sweep **out, struct err *err)
{
    struct sweep_spec spec = *wanted;
    if (period_settle(&spec, err) != 0)
        return -1;
    int is_small = (double)spec.q_count * (double)spec.a_count < FORCED_LEAST;
    if (spec_is_forced(&spec) && (is_small || has_reductions(&spec)) &&
        create_general(&spec, out) == 0)
        return 0;
    if (create_lots(&spec, out, err) == 0)
        return 0;
    return create_general(&spec, out);
}

void sweep_destroy(struct sweep *s)
{
    if (s == NULL)
        return;
    sweep_destroy(s->rest);
    sweep_drop_levels(s);
    general_destroy(s->general);
    turns_destroy(s->turns);
    legs_destroy(s->legs);
    general_destroy(s->reducer);
    outputs_fini(&s->reduced);
    outputs_fini(&s->ivp.outputs);
    expr_destroy(s->ivp.start[0]);
    expr_destroy(s->ivp.start[1]);
    drive_destroy(s->ivp.drive);
    parameter_fini(&s->q);
    parameter_fini(&s->a);
    mem_free(s);
}

void sweep_take(const struct sweep *s, size_t count, const double *const label[2], double *room,
                const double *taken[2])
{
    taken[0] = parameter_take(&s->q, label[0], count, room);
    taken[1] = parameter_take(&s->a, label[1], count, room + count);
}

void sweep_range(const struct sweep *s, double low[2], double high[2])
{
    const struct grid *g = &s->ivp.grid;
    bool is_any = s->general != NULL;
    low[0] = is_any ? -(double)INFINITY : g->q_min;
    low[1] = is_any ? -(double)INFINITY : g->a_min;
    high[0] = is_any ? (double)INFINITY : g->q_max;
    high[1] = is_any ? (double)INFINITY : g->a_max;
}

size_t sweep_drive_samples(const struct sweep *s, size_t max, double *t, double *w)
{
    return drive_samples(s->ivp.drive, max, t, w);
}
