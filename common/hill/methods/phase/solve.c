/* From the propagators of all stretches to the numbers of a point, their errors, and what is said
 * about them (states_kernel.c goes the way itself). */
#include "common/hill/methods/phase/forward.h"

#include <float.h>
#include <limits.h>
#include <math.h>
#include <string.h>

#define MODERATE 0x1p+200 /* a start between its inverse and this is left as it is */

static double power_of_two(double e)
{
    return e == 0 ? 1 : ldexp(1, e < -3000 ? -3000 : e > 3000 ? 3000 : (int)e);
}

/* A pack of lanes on its way to the numbers. */
struct reader {
    struct phase_work *w;
    const struct phase_pack *pack;
    struct phase_forward *forward; /* [vector] in one pass, else NULL */
    size_t lanes;
    const double *a;
    struct strip *strip;
    const uint16_t *at;
    unsigned char coarse[LANES];
};

/* The initial z (row 0) or z' (row 1) of a lane. The last point fills up the pack. */
static double read_start(const struct reader *r, enum vector_kind vector, int row, size_t k)
{
    if (vector == VECTOR_START)
        return r->strip->start[row][r->at[k < r->lanes ? k : r->lanes - 1]];
    return vector == (row == 0 ? VECTOR_ONE : VECTOR_TWO);
}

static void forwards(const struct reader *r, enum vector_kind vector)
{
    double(*state)[3][LANES] = r->w->state;
    for (size_t k = 0; k < LANES; k++) {
        double z = read_start(r, vector, 0, k), dz = read_start(r, vector, 1, k);
        double size = fmax(fabs(z), fabs(dz));
        int e = 0;
        if (size > 0 && isfinite(size) && !(size < MODERATE && size > 1 / MODERATE))
            frexp(size, &e);
        state[0][0][k] = e == 0 ? z : ldexp(z, -e);
        state[0][1][k] = e == 0 ? dz : ldexp(dz, -e);
        state[0][2][k] = e;
    }
    r->w->states_kernel->forwards(
        r->pack->most, (const double(*)[PHASE_ENTRIES][LANES])r->pack->entry, r->lanes, state);
}

static void backwards(const struct reader *r, const struct probe *probe, struct phase_arrival *x)
{
    const double(*state)[3][LANES] = (const double(*)[3][LANES])r->w->state;
    const size_t *last = r->pack->record + probe->record * LANES;
    memset(x, 0, sizeof *x);
    for (size_t k = 0; k < r->lanes; k++) {
        const double(*at)[LANES] = state[last[k]];
        x->row[probe->row][k] = 1;
        x->value[k] = at[probe->row][k];
        x->other[k] = at[1 - probe->row][k];
        x->exponent[k] = at[2][k];
        x->kappa[k] = fabs(x->value[k]);
        x->last[k] = (double)last[k];
    }
    r->w->states_kernel->backwards(
        r->pack->most, (const double(*)[PHASE_ENTRIES][LANES])r->pack->entry, state, r->lanes, x);
    for (size_t k = 0; k < r->lanes; k++) {
        double power = power_of_two(x->row[2][k] + state[0][2][k] - x->exponent[k]);
        double product = fabs(x->row[0][k] * state[0][0][k]) + fabs(x->row[1][k] * state[0][1][k]);
        /* The start values are rounded. */
        x->rounding[k] += 2 * DBL_EPSILON * product * power;
    }
}

/* Whether the tolerance is met, and whether rounding decides. */
static void judge(struct reader *r, const struct probe *probe, size_t k,
                  const struct phase_arrival *x, double rounding)
{
    const struct ivp *ivp = r->w->p->ivp;
    double omega = ivp_omega(ivp, r->a[k], r->w->q);
    double z = probe->row == 0 ? x->value[k] : x->other[k];
    double slope = (probe->row == 0 ? x->other[k] : x->value[k]) / omega;
    double size = power_of_two(-x->exponent[k]) + sqrt(z * z + slope * slope);
    double allowed = ivp->tolerance * size * (probe->row == 0 ? 1 : omega);
    if (!(x->method[k] <= allowed))
        r->coarse[k] = 1;
    if (!(rounding <= allowed) || !(8 * DBL_EPSILON * x->kappa[k] <= allowed))
        r->strip->limited[r->at[k]] = 1;
}

static void put(struct strip *strip, size_t j, size_t at, double value, double error,
                double exponent, enum quantity_kind kind)
{
    double *v = &strip->value[j * strip->stride + at], *e = &strip->error[j * strip->stride + at];
    int power = (int)fmax(-5000, fmin(5000, exponent));
    if (kind == QUANTITY_LOG) {
        *v = value;
        *e = error;
        strip_log(v, e, (int)fmax(INT_MIN, fmin(INT_MAX, exponent)));
    } else {
        *v = power == 0 ? value : ldexp(value, power);
        *e = power == 0 ? error : ldexp(error, power);
    }
}

/* The phase is far more accurate than a rounded output time. */
static double find_time_rounding(const struct reader *r, const struct probe *probe, size_t k,
                                 const struct phase_arrival *x)
{
    if (probe->time_error == 0)
        return 0;
    double omega = ivp_omega(r->w->p->ivp, r->a[k], r->w->q);
    return probe->time_error * fabs(x->other[k]) * (probe->row == 0 ? 1 : omega * omega);
}

static void read_probe(struct reader *r, size_t index)
{
    const struct outputs *o = &r->w->p->ivp->outputs;
    struct phase_arrival x;
    if (r->forward != NULL)
        phase_forward_read(&r->forward[o->probe[index].vector], r->lanes, o->probe[index].row, &x);
    else
        backwards(r, &o->probe[index], &x);
    for (size_t k = 0; k < r->lanes; k++) {
        /* Roundings of different stretches on the way there are independent and half cancel. */
        double share = fmax(0.25, fmin(1, 3.5 / sqrt(x.last[k])));
        double rounding = share * x.rounding[k] + find_time_rounding(r, &o->probe[index], k, &x);
        double error = x.method[k] + rounding + x.drive[k];
        judge(r, &o->probe[index], k, &x, rounding);
        error = isnan(error) ? INFINITY : error;
        for (size_t j = o->probe[index].first; j != NO_QUANTITY; j = o->quantity[j].next)
            put(r->strip, j, r->at[k], x.value[k], error, x.exponent[k], o->quantity[j].kind);
    }
}

static void read_pack(struct reader *r)
{
    const struct outputs *o = &r->w->p->ivp->outputs;
    for (int v = 0; v < VECTOR_COUNT; v++) {
        if (!o->uses[v])
            continue;
        forwards(r, (enum vector_kind)v);
        for (size_t i = 0; i < o->probe_count; i++)
            if ((int)o->probe[i].vector == v)
                read_probe(r, i);
    }
}

#define FINEST 0x1p-53
#define SHARE  1e-2 /* of the tolerance, for a stretch; */
#define AGAIN  1e-3 /* of that, where it was not enough */

double phase_target(const struct phase *p, int level)
{
    double target = SHARE * p->ivp->tolerance;
    for (int k = 0; k < level; k++)
        target *= AGAIN;
    return level < PHASE_LEVELS - 1 && target > FINEST ? target : FINEST;
}

int phase_is_last(const struct phase *p, int level)
{
    return level == PHASE_LEVELS - 1 || phase_target(p, level) == FINEST;
}

static void make_states(struct phase_work *w)
{
    size_t most = 0;
    for (size_t i = 0; i * LANES < w->lanes; i++)
        most = w->pack[i].most > most ? w->pack[i].most : most;
    if (most < w->state_cap)
        return;
    w->state_cap = 2 * most + 1;
    mem_free(w->state);
    w->state = (double(*)[3][LANES])(void *)lanes_array(w->state_cap * 3 * LANES);
}

static void solve_with_adjoints(struct phase_work *w, struct reader *reader, size_t packs)
{
    phase_subdivide(w);
    make_states(w);
    for (size_t i = 0; i < packs; i++)
        read_pack(&reader[i]);
}

/* Crosses the stretches in a reader's pack, which lead to a record, and reads its probes. */
static void read_record(struct reader *r, size_t record)
{
    const struct outputs *o = &r->w->p->ivp->outputs;
    for (int v = 0; v < VECTOR_COUNT; v++)
        if (o->uses[v])
            phase_forward_cross(&r->forward[v], r->pack, r->lanes);
    for (size_t i = o->of_record[record]; i != NO_PROBE; i = o->probe[i].next)
        read_probe(r, i);
}

static void solve_in_one_pass(struct phase_work *w, struct reader *reader, size_t packs)
{
    if (w->forward == NULL)
        w->forward = mem_alloc((size_t)PHASE_PACKS * VECTOR_COUNT, sizeof *w->forward);
    for (size_t i = 0; i < packs; i++) {
        struct reader *r = &reader[i];
        r->forward = w->forward + i * VECTOR_COUNT;
        for (enum vector_kind v = 0; v < VECTOR_COUNT; v++)
            for (size_t k = 0; k < r->lanes; k++)
                phase_forward_start(&r->forward[v].lane[k], read_start(r, v, 0, k),
                                    read_start(r, v, 1, k));
    }
    for (size_t record = 0; record < w->p->ivp->outputs.record_count; record++) {
        phase_subdivide_record(w, record);
        for (size_t i = 0; i < packs; i++)
            read_record(&reader[i], record);
    }
}

size_t phase_solve(struct phase_work *w, struct strip *strip, const uint16_t *at, size_t n,
                   int level, uint16_t *again)
{
    struct reader reader[PHASE_PACKS];
    size_t packs = 0, count = 0;
    w->lanes = n;
    w->q = strip->q;
    w->target = phase_target(w->p, level);
    for (size_t k = 0; k < n; k++) {
        w->a[k] = strip->a[at[k]];
        strip->limited[at[k]] = 0;
    }
    for (size_t from = 0; from < n; from += LANES, packs++)
        reader[packs] = (struct reader){.w = w,
                                        .pack = &w->pack[packs],
                                        .lanes = n - from < LANES ? n - from : LANES,
                                        .a = w->a + from,
                                        .strip = strip,
                                        .at = at + from};
    if (ivp_has_many_times(w->p->ivp))
        solve_in_one_pass(w, reader, packs);
    else
        solve_with_adjoints(w, reader, packs);
    for (size_t k = 0; k < n; k++)
        if (reader[k / LANES].coarse[k % LANES])
            again[count++] = at[k];
    return count;
}
