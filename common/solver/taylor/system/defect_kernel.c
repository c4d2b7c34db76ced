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

/* One vector of lanes. Its three passes over the states exchange these rows:
 *
 *   row         after measure_defect         after begin_correction
 *   curvature   G + h J D
 *   variation   1 / size of the state        m / ((N + 2) (N + 3))
 *   scratch     truncation error             local error
 *   local       the rest of the local error
 *   correction                               the first two terms of (N + 1) e */
struct defect_check {
    vector h, step; /* in time, and in the new time unit */
    vector remainder_min;
    vector diagonal; /* the largest such entry of J */
    bits is_bridging, may_be_undefined;
    bits is_large, is_undefined, is_corrected;
    vector truncation, rounding; /* the largest ones, relative to their states */
};

static inline vector keep_finite(vector x)
{
    return keep(is_finite(x), x);
}

static inline void measure_defect(struct system_work *w, size_t i, size_t at,
                                  struct defect_check *c)
{
    const struct program *p = &w->program;
    const size_t place = i * w->lanes + at;
    const double *series = p->state[i] + at;
    vector end = absolute(load(series, 0));
    vector variation = load(w->variation, place), last = load(w->last_terms, place);
    vector signed_defect = load(series, w->lanes) * c->step - load(w->slope, place);
    vector bend = load(series, 2 * w->lanes) * c->step * c->step - load(w->curvature, place);
    bits is_defined = absolute(signed_defect) + end < INFINITY;
    vector defect = choose(is_defined, absolute(signed_defect), 8.0 * p->order * last);
    vector noise = larger(load(w->start_noise, place), finite_magnitude(p->rhs[i].noise, at));
    vector rounding =
        UNIT_ROUNDOFF * (keep(variation > 0, end) + 2 * variation + absolute(c->h) * noise);
    vector size = absolute(load(w->start, place)) + variation + w->floor[i];
    vector allowed = load(w->local_tolerance, at) * size + STATE_NEGLIGIBLE;
    vector truncation = defect * (2 * reciprocal[p->order + 1]), per_size = rough_reciprocal(size);
    bits is_large = truncation > 8 * (allowed + rounding);
    c->is_large |= is_large;
    c->diagonal = larger(c->diagonal, finite_magnitude(p->rhs[i].diagonal, at));
    c->is_undefined |= ~is_finite(end) | ~(is_defined | c->may_be_undefined);
    truncation += 0.02 * last;
    c->is_corrected |= truncation > rounding;
    c->rounding = larger(c->rounding, rounding * per_size);
    /* A state that has been set to zero may grow again. */
    vector negligible = keep(load(w->peak, place) + variation > 0, all(STATE_NEGLIGIBLE));
    store(w->local, place, rounding + negligible + keep(is_large | c->is_bridging, defect));
    store(w->scratch, place, truncation);
    store(w->variation, place, per_size);
    store(w->defect, place, keep(is_defined, signed_defect));
    store(w->curvature, place, bend + bend - (double)p->order * signed_defect);
}

/* Also estimates the error that the omitted derivatives of g leave. The last terms of the series
 * stand in for a defect that vanishes by chance. If g varies as fast as t^N, as on the flank of a
 * pulse, the correction does not reduce the estimate. `coupled` is h J D. */
static inline void begin_correction(struct system_work *w, size_t place, vector coupled,
                                    struct defect_check *c)
{
    const double *inverse = reciprocal + w->program.order;
    vector defect = load(w->defect, place), g = load(w->curvature, place) - coupled;
    vector first = absolute(defect) * inverse[1] + 0.1 * load(w->last_terms, place);
    vector second = absolute(g) * (inverse[1] * inverse[2]);
    vector remainder = 2 * second * (second * rough_reciprocal(first)) + c->remainder_min * first;
    bits is_smooth = second <= 0.5 * first;
    vector truncation = choose(c->is_corrected & is_smooth, remainder, load(w->scratch, place));
    c->truncation = larger(c->truncation, truncation * load(w->variation, place));
    g = keep(is_smooth, g);
    coupled = keep_finite(coupled) - g;
    store(w->scratch, place, truncation + load(w->local, place));
    store(w->correction, place, defect + coupled * inverse[2]);
    store(w->variation, place, (coupled - g) * (inverse[2] * inverse[3]));
}

SPECIALISED void begin_corrections(struct system_work *w, size_t i, size_t at, int count,
                                   struct defect_check *c)
{
    const struct function *f = &w->program.rhs[i];
    vector sum[GROUP_MAX] = {0};
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++)
        FOR_EACH (g, count)
            sum[g] += get(d->series + at, g) * get(row_of(w, w->defect, d->state) + at, g);
    FOR_EACH (g, count)
        begin_correction(w, i * w->lanes + at + (size_t)g * WIDTH, c[g].h * sum[g], &c[g]);
}

/* Adds the third terms, which also stand for the omitted ones. The local error of one state also
 * passes into the others while it is being made. */
SPECIALISED void complete_corrections(struct system_work *w, size_t i, size_t at, int count,
                                      const struct defect_check *c)
{
    const struct function *f = &w->program.rhs[i];
    const double *inverse = reciprocal + w->program.order;
    const size_t place = i * w->lanes + at;
    vector bound[GROUP_MAX] = {0}, sum[GROUP_MAX] = {0}, change[GROUP_MAX] = {0};
    for (const struct partial *d = f->partial; d < f->partial + f->partial_count; d++) {
        const size_t column = d->state * w->lanes + at;
        vector entry[GROUP_MAX];
        FOR_EACH (g, count) {
            entry[g] = keep_finite(get(d->series + at, g));
            sum[g] += entry[g] * get(w->variation + column, g);
        }
        if (d->terms > 1)
            FOR_EACH (g, count)
                change[g] += get(d->series + w->lanes + at, g) * get(w->defect + column, g);
        if (d->state != i)
            FOR_EACH (g, count)
                bound[g] += absolute(entry[g]) * get(w->scratch + column, g);
    }
    FOR_EACH (g, count) {
        vector scale = c[g].h * inverse[1], third = keep(c[g].is_corrected, sum[g] * scale);
        vector drift = change[g] * c[g].step * (scale * (inverse[2] * inverse[3]));
        drift = keep(c[g].is_corrected & is_finite(drift), drift);
        vector correction = get(w->correction + place, g) * inverse[1] + third - drift;
        put(w->correction + place, g, keep(c[g].is_corrected, correction));
        put(w->local + place, g,
            get(w->scratch + place, g) + absolute(drift) + 0.5 * absolute(third) +
                0.25 * absolute(c[g].h) * bound[g]);
    }
}

/* The right-hand side may be undefined just beyond a crossing, as the root of max(x, 0) is. */
static inline struct defect_check start_check(const struct system_work *w, size_t at)
{
    vector h = load(w->step, at) * load(w->start_unit, at);
    vector early = REMAINDER_FIRST * reciprocal_binade(load(w->steps, at) + 1);
    return (struct defect_check){.h = h,
                                 .remainder_min = larger(early, all(REMAINDER_MIN)),
                                 .step = h * reciprocal_unit(load(w->program.unit, at)),
                                 .is_bridging = lane_mask(w->bridging, at),
                                 .may_be_undefined = lane_mask(w->crosses | w->stops, at)};
}

SPECIALISED uint32_t check_group(struct system_work *w, size_t at, int count, uint32_t *undefined)
{
    uint32_t irregular = w->bridging | w->standing | w->stepping_implicitly;
    uint32_t large = 0, correctable = ~(irregular | w->crosses | w->stops | w->untracked);
    struct defect_check c[GROUP_MAX];
    for (size_t g = 0, own = at; g < (size_t)count; g++, own += WIDTH) {
        struct defect_check one = start_check(w, own);
        for (size_t i = 0; i < w->state_count; i++)
            measure_defect(w, i, own, &one);
        one.is_large |=
            (absolute(one.h) * one.diagonal > DIAGONAL_MAX) & ~lane_mask(w->crosses, own);
        one.is_corrected &= lane_mask(correctable, own) & ~one.is_large;
        large |= find_lanes(one.is_large) << own;
        *undefined |= find_lanes(one.is_undefined) << own;
        w->corrected |= find_lanes(one.is_corrected) << own;
        c[g] = one;
    }
    for (size_t i = 0; i < w->state_count; i++)
        begin_corrections(w, i, at, count, c);
    for (size_t i = 0; i < w->state_count; i++)
        complete_corrections(w, i, at, count, c);
    FOR_EACH (g, count) {
        bits is_explicit = ~lane_mask(w->stepping_implicitly, at + (size_t)g * WIDTH);
        vector truncation = smaller(c[g].truncation, 8 * get(w->local_tolerance + at, g));
        put(w->truncation + at, g, get(w->truncation + at, g) + keep(is_explicit, truncation));
        put(w->rounding + at, g, get(w->rounding + at, g) + keep(is_explicit, c[g].rounding));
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
            size_t place = i * w->lanes + at;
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
            vector corrected = state + load(w->correction, i * w->lanes + at);
            store(w->program.state[i], at, choose(lane_mask(lanes, at), corrected, state));
        }
}

ISA_DEFINE(defect_kernel) = {
    .check = check_defect, .accept = accept_steps, .correct = correct_states};
