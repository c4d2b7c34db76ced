/* Estimates and corrects the local errors of a Taylor step, on vectors. Compiled once per
 * instruction set.
 *
 * The error e of the polynomial p of order N solves e' = J e + d, where d = f(p) - p' is the
 * defect. That is t^N times a slowly varying function g, so most of e arises near the end of the
 * step h. With D = h d and G = h^(N+2) g' at that end,
 *
 *     (N + 1) e = D + (h J D - G) / (N + 2) + (h J m - h^2 J' D) / ((N + 2) (N + 3)),
 *
 * where m = h J D - 2 G.
 *
 * Adding e to the state (defect correction) divides the local error by about 1,000, for one more
 * evaluation of f. A step that ends at a discontinuity is not corrected, because its end was
 * located on the polynomial. */
#include "common/solver/taylor/system/lanes.h"

/* The least remainder, relative to the first term of the correction. One estimate may be too small
 * by chance, which matters most in a sum of few. The first steps therefore get a larger one. */
#define REMAINDER_MIN   0x1p-9
#define REMAINDER_FIRST 0x1p-5

#define DIAGONAL_MAX 11 /* of h J at the end of the step; the expansion needs h J well below N */
#define STATE_MAX    1e290

/* The passes over the states exchange these rows:
 *
 *   row         after measure_defect         after begin_correction
 *   curvature   G + h J D                    h e', for dense output
 *   variation   1 / size of the state        m / ((N + 2) (N + 3))
 *   scratch     truncation error             local error
 *   local       the rest of the local error
 *   correction                               the first two terms of (N + 1) e */

/* What the later passes need of one vector of lanes. */
struct step_end {
    vector h, step; /* in time, and in the new time unit */
    bits is_corrected;
    vector truncation; /* the largest one, relative to its state */
};

/* What the first pass finds in the states of one vector. */
struct findings {
    vector rounding; /* the largest one, relative to its state */
    vector diagonal; /* the largest such entry of J */
    vector states;   /* the sum of their magnitudes */
    bits is_large, is_defined, is_worth_correcting;
};

static inline vector keep_finite(vector x)
{
    return keep(is_finite(x), x);
}

static inline void measure_defect(struct system_work *w, size_t i, size_t at,
                                  const struct step_end *e, bits is_bridging, struct findings *f)
{
    const struct program *p = &w->program;
    const size_t place = i * row_length(w) + at;
    const double *series = p->state[i] + at;
    vector end = absolute(load(series, 0));
    vector variation = load(w->variation, place), last = load(w->last_terms, place);
    vector signed_defect = load(series, row_length(w)) * e->step - load(w->slope, place);
    vector bend = load(series, 2 * row_length(w)) * (e->step * e->step) - load(w->curvature, place);
    bits is_defined = absolute(signed_defect) < INFINITY;
    vector defect = choose(is_defined, absolute(signed_defect), 8.0 * p->order * last);
    vector noise = larger(load(w->start_noise, place), finite_magnitude(p->rhs[i].noise, at));
    vector rounding =
        UNIT_ROUNDOFF * (keep(variation > 0, end) + 2 * variation + absolute(e->h) * noise);
    vector size = absolute(load(w->start, place)) + variation + w->floor[i];
    vector allowed = load(w->local_tolerance, at) * size + STATE_NEGLIGIBLE;
    vector truncation = defect * (2 * reciprocal[p->order + 1]), per_size = rough_reciprocal(size);
    bits is_large = truncation > 8 * (allowed + rounding);
    f->is_large |= is_large;
    f->is_defined &= is_defined;
    f->states += end;
    if (p->rhs[i].diagonal != NULL)
        f->diagonal = larger(f->diagonal, finite_magnitude(p->rhs[i].diagonal, at));
    truncation += 0.06 * last; /* the defect may vanish by chance */
    f->is_worth_correcting |= truncation > rounding;
    f->rounding = larger(f->rounding, rounding * per_size);
    /* A state that has been set to zero may grow again. */
    vector negligible = keep(load(w->peak, place) + variation > 0, all(STATE_NEGLIGIBLE));
    store(w->local, place, rounding + negligible + keep(is_large | is_bridging, defect));
    store(w->scratch, place, truncation);
    store(w->variation, place, per_size);
    store(w->defect, place, keep(is_defined, signed_defect));
    store(w->curvature, place, bend + bend - (double)p->order * signed_defect);
}

/* Returns the lanes whose defect is too large. The right-hand side may be undefined just beyond a
 * crossing, as the root of max(x, 0) is. */
static inline uint32_t measure_defects(struct system_work *w, size_t at, struct step_end *e,
                                       uint32_t *undefined)
{
    const vector zero = all(0), h = load(w->step, at) * load(w->start_unit, at);
    const struct step_end own = {h, h * reciprocal_unit(load(w->program.unit, at)), {0}, zero};
    const bits is_bridging = lane_mask(w->bridging, at);
    struct findings f = {zero, zero, zero, {0}, ~(bits){0}, {0}};
    for (size_t i = 0; i < w->state_count; i++)
        measure_defect(w, i, at, &own, is_bridging, &f);
    uint32_t large = find_lanes(f.is_large) << at;
    large |= find_lanes(absolute(h) * f.diagonal > DIAGONAL_MAX) << at & ~w->crosses;
    *undefined |= find_lanes(~f.is_defined) << at & ~(w->crosses | w->stops);
    *undefined |= find_lanes(~(f.states < INFINITY)) << at;
    w->corrected |=
        find_lanes(f.is_worth_correcting & f.is_defined) << at & w->correctable & ~large;
    *e = own;
    e->is_corrected = lane_mask(w->corrected, at);
    store(w->rounding, at,
          load(w->rounding, at) + keep(~lane_mask(w->stepping_implicitly, at), f.rounding));
    return large;
}

static inline void set_truncation(struct system_work *w, size_t place, vector truncation,
                                  struct step_end *e)
{
    e->truncation = larger(e->truncation, truncation * load(w->variation, place));
    store(w->scratch, place, truncation + load(w->local, place));
}

/* Also estimates the error that the omitted derivatives of g leave. The last terms of the series
 * stand in for a defect that vanishes by chance. If g varies as fast as t^N, as on the flank of a
 * pulse, the correction does not reduce the estimate. `coupled` is h J D. */
static inline void begin_correction(struct system_work *w, size_t place, vector coupled,
                                    vector remainder_min, struct step_end *e)
{
    const double *inverse = reciprocal + w->program.order;
    vector defect = load(w->defect, place), g = load(w->curvature, place) - coupled;
    vector first = absolute(defect) * inverse[1] + 0.1 * load(w->last_terms, place);
    vector second = absolute(g) * (inverse[1] * inverse[2]);
    vector remainder = 2 * second * (second * rough_reciprocal(first)) + remainder_min * first;
    bits is_smooth = second <= 0.5 * first;
    set_truncation(w, place,
                   choose(e->is_corrected & is_smooth, remainder, load(w->scratch, place)), e);
    g = keep(is_smooth, g);
    coupled = keep_finite(coupled);
    store(w->curvature, place, defect + coupled * inverse[1]);
    coupled -= g;
    store(w->correction, place, defect + coupled * inverse[2]);
    store(w->variation, place, (coupled - g) * (inverse[2] * inverse[3]));
}

SPECIALISED void begin_corrections(struct system_work *w, size_t at, int count, struct step_end *e)
{
    vector remainder_min[GROUP_MAX];
    FOR_EACH (g, count)
        remainder_min[g] = larger(REMAINDER_FIRST * reciprocal_binade(get(w->steps + at, g) + 1),
                                  all(REMAINDER_MIN));
    for (size_t i = 0; i < w->state_count; i++) {
        const struct function *f = &w->program.rhs[i];
        vector sum[GROUP_MAX] = {0};
        for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
            FOR_EACH (g, count)
                sum[g] += get(d->value + at, g) * get(row_of(w, w->defect, d->state) + at, g);
        FOR_EACH (g, count)
            begin_correction(w, i * row_length(w) + at + (size_t)g * WIDTH, e[g].h * sum[g],
                             remainder_min[g], &e[g]);
    }
}

/* Adds the third terms, which also stand for the omitted ones in the local error. */
SPECIALISED void complete_correction(struct system_work *w, size_t place, vector sum, vector change,
                                     const struct step_end *e)
{
    const double *inverse = reciprocal + w->program.order;
    vector scale = e->h * inverse[1], third = keep(e->is_corrected, sum * scale);
    vector drift = change * (e->step * (scale * (inverse[2] * inverse[3])));
    drift = keep(e->is_corrected & is_finite(drift), drift);
    vector correction = load(w->correction, place) * inverse[1] + third - drift;
    store(w->correction, place, keep(e->is_corrected, correction));
    store(w->local, place, load(w->local, place) + (absolute(drift) + 0.5 * absolute(third)));
}

/* The local error of one state also passes into the others while it is being made. */
SPECIALISED void complete_errors(struct system_work *w, size_t i, size_t at, int count,
                                 const struct step_end *e, bool corrects)
{
    const struct function *f = &w->program.rhs[i];
    const size_t place = i * row_length(w) + at;
    vector bound[GROUP_MAX] = {0}, sum[GROUP_MAX] = {0}, change[GROUP_MAX] = {0};
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++) {
        const size_t column = d->state * row_length(w) + at;
        vector entry[GROUP_MAX];
        FOR_EACH (g, count)
            entry[g] = keep_finite(get(d->value + at, g));
        if (d->state != i)
            FOR_EACH (g, count)
                bound[g] += absolute(entry[g]) * get(w->scratch + column, g);
        if (corrects)
            FOR_EACH (g, count)
                sum[g] += entry[g] * get(w->variation + column, g);
        if (corrects && d->terms > 1)
            FOR_EACH (g, count)
                change[g] += get(d->series + row_length(w) + at, g) * get(d->factor + at, g) *
                             get(w->defect + column, g);
    }
    FOR_EACH (g, count) {
        put(w->local + place, g, get(w->scratch + place, g) + 0.25 * absolute(e[g].h) * bound[g]);
        if (corrects)
            complete_correction(w, place + (size_t)g * WIDTH, sum[g], change[g], &e[g]);
        else
            put(w->correction + place, g, all(0));
    }
}

/* A lane that is not corrected gets the same errors whether or not another one is. */
SPECIALISED uint32_t check_group(struct system_work *w, size_t at, int count, uint32_t *undefined)
{
    uint32_t large = 0;
    struct step_end e[GROUP_MAX];
    for (size_t g = 0; g < (size_t)count; g++)
        large |= measure_defects(w, at + g * WIDTH, &e[g], undefined);
    if (w->error_tangents == 0)
        return large;
    const bool corrects = w->corrected >> at != 0;
    if (corrects)
        begin_corrections(w, at, count, e);
    for (size_t place = at; !corrects && place < w->state_count * row_length(w);
         place += row_length(w))
        FOR_EACH (g, count)
            set_truncation(w, place + (size_t)g * WIDTH, get(w->scratch + place, g), &e[g]);
    for (size_t i = 0; i < w->state_count; i++)
        complete_errors(w, i, at, count, e, corrects);
    FOR_EACH (g, count) {
        bits is_explicit = ~lane_mask(w->stepping_implicitly, at + (size_t)g * WIDTH);
        vector truncation = smaller(e[g].truncation, 8 * get(w->local_tolerance + at, g));
        put(w->truncation + at, g, get(w->truncation + at, g) + keep(is_explicit, truncation));
    }
    return large;
}

static uint32_t check_defect(struct system_work *w, uint32_t *undefined)
{
    uint32_t large = 0;
    *undefined = w->corrected = 0;
    FOR_GROUPS (at, w, w->live)
        large |= group_size(w) == GROUP_MAX ? check_group(w, at, GROUP_MAX, undefined)
                                            : check_group(w, at, 1, undefined);
    return large;
}

static uint32_t accept_steps(struct system_work *w, uint32_t accepted)
{
    uint32_t overflows = 0;
    FOR_VECTORS (at, w, w->live) {
        bits is_accepted = lane_mask(accepted, at), is_huge = {0};
        bits is_regular = lane_mask(accepted & ~w->bridging, at);
        for (size_t i = 0; i < w->state_count; i++) {
            size_t place = i * row_length(w) + at;
            vector size = absolute(load(w->program.state[i], at)), peak = load(w->peak, place);
            /* A step from one zero of a state to the next shows its size only in the slope. */
            vector reach = larger(size, 0.125 * absolute(load(w->slope, place)));
            store(w->peak, place, choose(is_regular, larger(reach, peak), peak));
            store(w->local, place, keep(is_accepted, load(w->local, place)));
            is_huge |= size > STATE_MAX;
        }
        vector limit = load(w->step_limit, at);
        store(w->steps, at, load(w->steps, at) + 1);
        store(w->step_limit, at, choose(is_accepted, 4 * limit, limit));
        overflows |= find_lanes(is_huge) << at;
    }
    return overflows & accepted;
}

static void correct_states(struct system_work *w, uint32_t lanes)
{
    FOR_VECTORS (at, w, lanes)
        for (size_t i = 0; i < w->state_count; i++) {
            vector state = load(w->program.state[i], at);
            vector corrected = state + load(w->correction, i * row_length(w) + at);
            store(w->program.state[i], at, choose(lane_mask(lanes, at), corrected, state));
        }
}

ISA_DEFINE(defect_kernel) = {
    .check = check_defect, .accept = accept_steps, .correct = correct_states};
