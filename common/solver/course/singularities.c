/* See singularities.h. Where an argument comes near its singularity, the function is sampled on
 * ever shorter intervals, and compared with the series. The piece itself is not shortened unless
 * they differ, so a removable singularity such as that of sin(z)/z costs no accuracy. */
#include "common/solver/course/singularities.h"

#include "common/base/extremes.h"
#include <math.h>

#define NOISE_MARGIN 16      /* a smaller multiple of an argument's noise counts as 0 */
#define SHORTEST     0x1p-44 /* of the stretch: the times of closer samples are mostly rounding */
#define UNDERFLOW    750     /* exp(-x) is 0 beyond it */

/* An argument at the samples, and its signed distance from the nearest level. */
struct argument {
    const struct expr_singularity *of;
    struct sampled at;
    double offset[TERMS];
};

static void evaluate_argument(struct argument *g, const struct samples *s)
{
    const double every = g->of->every;
    samples_evaluate(s, g->of->argument, &g->at);
    for (int i = 0; i < TERMS; i++) {
        const double offset = g->at.value[i] - g->of->at;
        g->offset[i] = every > 0 ? offset - every * floor(offset / every + 0.5) : offset;
    }
}

/* Whether a cut lies within LINEAR_RANGE of its errors from the time, and within `reach`. */
static bool is_near_cut(const struct cuts *cuts, double time, double reach)
{
    for (size_t k = 0; cuts != NULL && k < cuts->count; k++)
        if (fabs(time - cuts->s[k]) <= find_lesser(LINEAR_RANGE * cuts->error[k], reach))
            return true;
    return false;
}

/* ---- truncation errors ---- */

/* Whether the argument is nearest to its singularity at sample i, and changes within two samples
 * by more than that distance, or than the width of a smooth feature. If not, the terms of the
 * series fall by a factor of about 1.5 each, or faster. */
static bool is_approach(const struct argument *g, int i)
{
    const double distance = fabs(g->offset[i]);
    double change = 0;
    for (int j = i < 2 ? 0 : i - 2; j <= i + 2 && j < TERMS; j++) {
        if (fabs(g->offset[j]) < distance && (j == i - 1 || j == i + 1))
            return false;
        change = find_greater(fabs(g->at.value[j] - g->at.value[i]), change);
    }
    const double scale = distance < UNDERFLOW * g->of->width ? g->of->width : distance;
    return change > scale + NOISE_MARGIN * g->at.noise[i];
}

static double find_place(const struct piece *p, double time)
{
    return (2 * time - (p->from + p->to)) / (p->to - p->from);
}

/* At a cusp, the terms that a series lacks have the sign of its last ones. */
static int find_tail_sign(const struct piece *p, double time)
{
    struct piece tail = {0};
    for (int k = TERMS - 4; k < TERMS; k++)
        tail.c[k] = p->c[k];
    return piece_value(&tail, find_place(p, time)) > 0 ? 1 : -1;
}

/* Notes the largest difference between the function and the series, less the noise. */
static void compare_with_series(const struct function *f, const struct samples *s,
                                const struct piece *p, const double *offset, double outer_offset,
                                struct hidden_errors *hidden)
{
    struct sampled exact;
    samples_evaluate(s, f->expr, &exact);
    for (int i = 0; i < TERMS; i++) {
        const double series = piece_value(p, find_place(p, s->time[i]));
        const double difference = fabs(exact.value[i] - series) - exact.noise[i];
        if (difference > hidden->truncation &&
            !is_near_cut(f->cuts, s->time[i], CUT_WIDTH * (p->to - p->from))) {
            hidden->truncation = difference;
            hidden->closeness = fabs(offset[i] / outer_offset);
        }
    }
}

/* Closes in on the approach at sample i, until the samples resolve it. */
static void probe_approach(const struct function *f, struct argument g, struct samples s, int i,
                           const struct piece *p, double allowed, struct hidden_errors *hidden)
{
    const double outer_offset = g.offset[i];
    bool is_resolved = false;
    while (!is_resolved && hidden->truncation <= allowed) {
        const double from = i < TERMS - 1 ? s.time[i + 1] : s.from;
        const double to = i > 0 ? s.time[i - 1] : s.to;
        if (!(to - from > SHORTEST * s.stretch->length))
            break;
        samples_take(&s, from, to);
        evaluate_argument(&g, &s);
        compare_with_series(f, &s, p, g.offset, outer_offset, hidden);
        for (int j = 0; j < TERMS; j++)
            i = fabs(g.offset[j]) < fabs(g.offset[i]) ? j : i;
        is_resolved = !is_approach(&g, i);
    }
    if (g.of->width == 0 && (!is_resolved || fabs(g.offset[i]) < NOISE_MARGIN * g.at.noise[i])) {
        hidden->cusp = find_tail_sign(p, s.time[i]);
        hidden->may_be_unbounded |= g.of->is_unbounded;
    }
}

/* ---- inherited errors ---- */

/* Where the argument passes its level, the error of the solution only shifts the singularity in
 * time. So it does for an argument such as 1e-9 + z^2, which no solution takes beyond the level.
 * Otherwise that error decides how near the argument comes, or whether it arrives. */
static double find_inherited_error(const struct function *f, const struct argument *g,
                                   const struct samples *s)
{
    double direction[TERMS], enclosed[TERMS], largest = 0;
    uint32_t near = 0;
    for (int i = 0; i < TERMS; i++) {
        direction[i] = -g->offset[i];
        if (fabs(g->offset[i]) < LINEAR_RANGE * g->at.error[i] &&
            !is_near_cut(f->cuts, s->time[i], INFINITY))
            near |= 1U << i;
    }
    if (near == 0)
        return 0;
    struct samples nearer = *s;
    struct sampled moved;
    samples_perturb(&nearer, &g->at, 2 * LINEAR_RANGE, direction);
    samples_evaluate(&nearer, g->of->argument, &moved);
    samples_enclose(s, f->expr, enclosed);
    for (int i = 0; i < TERMS; i++) {
        const double offset = g->offset[i] + (moved.value[i] - g->at.value[i]);
        if (near >> i & 1 && isfinite(g->at.error[i]) && !(offset / g->offset[i] > -0.5))
            largest = find_greater(enclosed[i], largest);
    }
    return largest;
}

struct hidden_errors singularities_inspect(const struct function *f, const struct samples *s,
                                           const struct piece *p, double allowed)
{
    struct hidden_errors hidden = {0};
    struct argument g;
    for (size_t k = 0; k < f->singularity_count && hidden.truncation <= allowed; k++) {
        g.of = &f->singularity[k];
        evaluate_argument(&g, s);
        for (int i = 0; i < TERMS && hidden.truncation <= allowed; i++)
            if (is_approach(&g, i))
                probe_approach(f, g, *s, i, p, allowed, &hidden);
        if (f->cuts != NULL && g.of->width == 0)
            hidden.inherited = find_greater(find_inherited_error(f, &g, s), hidden.inherited);
    }
    return hidden;
}
