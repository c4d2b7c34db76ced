/* Where z'' on both sides of a jump leads back to it, the solution goes neither way: it slides
 * along the surface on which the argument of the switch stays at its level, as dry friction holds
 * what it has stopped, and a belt takes along what sticks to it (A. F. Filippov, Differential
 * Equations with Discontinuous Righthand Sides, 1988, par. 4). z'' there is what keeps the
 * argument. Two more switches of the equation, LIFT and DROP, have what z'' is more than that on
 * the upper and on the lower side: where one of these turns away from the surface, the solution is
 * let go.
 *
 * What is off across the surface is lost on it: the ellipse of errors becomes a line. */
#include "common/solver/taylor/internal.h"

#include <math.h>

#define AWAY  1e-7  /* of z': no more than that does a surface move at once without what it holds */
#define REACH 1e-13 /* of a jump: the last terms of what tells when it lets go */

#define CANCELLATION    0x1p-46 /* a sum that is so much smaller than its terms is 0 */
#define RESIDUAL_FACTOR 4       /* allows for the cube root of a surface's residual */
#define STEP_SHARE      0.0625  /* of a step: the gradients hardly change within it */

static double lower_side(const struct switch_rows *s, double upper)
{
    return upper - (s->kind == GRAPH_SIGN ? 2 : 1);
}

/* By how much the argument is off the level between two sides. */
static double distance(const struct switch_rows *s, size_t k, double upper)
{
    return s->argument[k] - (s->kind == GRAPH_SIGN ? 0 : upper);
}

/* (z, z') -> (z, slope z) */
static void make_line(double (*m)[LANES], size_t k, double slope)
{
    m[1][k] = slope * m[0][k];
    m[2][k] = slope * m[1][k];
}

/* z' is put to where the argument has its level. */
static void stand_on_surface(struct ode_work *w, size_t k, const struct switch_rows *s)
{
    int c = w->o->first;
    struct taylor_errors *e = &w->errors[c];
    double *dz = &w->equation.component[c].dz[k], by_dz = s->by_dz[c][k];
    double slope = s->by_z[c] != NULL ? -s->by_z[c][k] / by_dz : 0;
    double driven = s->by_w != NULL ? s->by_w[k] / by_dz * w->w_error[k] : 0;
    *dz -= distance(s, k, w->lane[k].upper) / by_dz;
    make_line(e->method, k, slope);
    make_line(e->rounding, k, slope);
    make_line(e->drive, k, slope);
    e->rounding[2][k] += 16 * UNIT * UNIT * *dz * *dz;
    e->drive[2][k] += driven * driven;
}

/* ---- onto a surface ---- */

static int has_crossed(const struct ode_work *w, size_t k, const struct switch_rows *lift)
{
    return w->ending[k] == ENDING_SWITCH && w->lane[k].flipped == lift->of;
}

static double upper_side(const struct ode_work *w, size_t k, const struct switch_rows *lift)
{
    const struct switch_rows *s = &w->equation.switches[lift->of];
    if (s->kind == GRAPH_SIGN)
        return 1;
    if (lift->side[k] != 0)
        return w->lane[k].upper;
    return has_crossed(w, k, lift) ? s->side[k] + (w->lane[k].rate < 0) : floor(s->argument[k]);
}

/* Whether lane k has come to the surface of a switch, or is on it still after something else has
 * changed. */
static int is_on_surface(const struct ode_work *w, size_t k, const struct switch_rows *lift)
{
    double off = distance(&w->equation.switches[lift->of], k, w->lane[k].upper);
    if (lift->side[k] != 0)
        return fabs(off) <= AWAY * fabs(lift->slope[k]) * w->errors[w->o->first].speed[k];
    return off == 0 || has_crossed(w, k, lift);
}

/* By z'' on both sides of the surface lane k stays on it, or leaves it. before: side of the switch.
 */
static void choose_way(struct ode_work *w, size_t k, const struct switch_rows *lift, double before)
{
    const struct switch_rows *s = &w->equation.switches[lift->of];
    struct lane *l = &w->lane[k];
    double up = lift->slope[k] * lift->argument[k], down = lift->slope[k] * lift[1].argument[k];
    int was_held = lift->side[k] != 0, is_held = up <= 0 && down >= 0 && up < down;
    if (was_held || is_held)
        stand_on_surface(w, k, s);
    if (!is_held)
        s->side[k] = up >= 0 && down >= 0   ? l->upper
                     : up <= 0 && down <= 0 ? lower_side(s, l->upper)
                                            : before;
    int passes = !is_held && has_crossed(w, k, lift) && s->side[k] == before;
    l->leaves = !is_held && !passes;
    l->surface = passes ? NONE : lift->of;
    if (is_held && has_crossed(w, k, lift)) {
        ode_work_add_error(&w->errors[w->o->first], k, fabs(l->moved[w->o->first][0]), 0);
        l->flipped = NONE;
    }
    lift->side[k] = is_held;
}

/* The argument of a floor only touches such a level, as abs(z') does 0. */
static bool is_lowest_level(const struct switch_rows *s, double level)
{
    return s->kind == GRAPH_FLOOR && level <= s->range.low;
}

/* The surface has jumped away from lane k. */
static void lose_surface(struct ode_work *w, size_t k, const struct switch_rows *lift)
{
    const struct switch_rows *s = &w->equation.switches[lift->of];
    lift->side[k] = 0;
    s->side[k] = s->kind == GRAPH_SIGN ? copysign(1, s->argument[k]) : floor(s->argument[k]);
    w->lane[k].surface = NONE;
}

/* Returns whether the values on the tape may be out of date. */
static bool find_slides(struct ode_work *w, const struct switch_rows *lift)
{
    const struct switch_rows *s = &w->equation.switches[lift->of];
    tape_row before;
    uint32_t lanes = 0;
    for (size_t k = 0; k < LANES; k++) {
        struct lane *l = &w->lane[k];
        if (w->ending[k] == ENDING_NEW)
            lift->side[k] = 0;
        if (w->ending[k] == ENDING_SMOOTH || l->point == NONE ||
            (l->surface != NONE && l->surface != lift->of))
            continue;
        if (l->leaves) {
            stand_on_surface(w, k, s);
            continue;
        }
        l->upper = upper_side(w, k, lift);
        if (is_on_surface(w, k, lift) && !is_lowest_level(s, l->upper)) {
            lanes |= 1u << k;
            before[k] = s->side[k];
            s->side[k] = l->upper;
        } else if (lift->side[k] != 0) {
            lose_surface(w, k, lift);
        }
    }
    if (lanes == 0)
        return false;
    switches_refresh(w, s);
    for (size_t k = 0; k < LANES; k++)
        if (lanes >> k & 1)
            choose_way(w, k, lift, before[k]);
    return true;
}

void slides_find(struct ode_work *w)
{
    const struct switch_rows *first = w->equation.switches, *changed = NULL;
    for (size_t i = 0; i < w->equation.switch_count; i++) {
        if (first[i].kind != GRAPH_LIFT)
            continue;
        if (changed != NULL)
            switches_refresh(w, changed);
        changed = find_slides(w, first + i) ? first + first[i].of : NULL;
    }
}

/* ---- along it, and off ---- */

/* The last terms of a series of so many, a time h later. */
static double last_terms(const double *row, int terms, size_t k, double h)
{
    double power = 1, most = 0;
    for (int i = 0; i < terms; i++, power *= h)
        most = i < terms - 3 ? 0 : fmax(most, fabs(row[(size_t)i * LANES + k]) * power);
    return most;
}

void slides_limit(struct ode_work *w)
{
    const struct equation *e = &w->equation;
    for (size_t i = 0; i < e->switch_count; i++) {
        const struct switch_rows *s = &e->switches[i];
        if (s->held == NULL || s->terms < e->order) /* a polynomial holds for ever */
            continue;
        const struct switch_rows *lift = s->kind == GRAPH_LIFT ? s : s - 1;
        for (size_t k = 0; k < LANES; k++) {
            double jump = fabs(lift->argument[k]) + fabs(lift[1].argument[k]);
            while (s->held[k] != 0 && w->h[k] >= w->least[k] &&
                   last_terms(s->argument, s->terms, k, w->h[k]) > REACH * jump)
                w->h[k] *= 0.75;
        }
    }
}

/* A bound on a switch's argument, by its first three terms, for a time h. */
static double bound_argument(const struct switch_rows *s, size_t k, double h)
{
    double sum = 0;
    for (int i = s->terms < 3 ? s->terms : 3; i-- > 0;)
        sum = sum * h + fabs(s->argument[(size_t)i * LANES + k]);
    return sum;
}

static double read_noise(const struct switch_rows *s, size_t k)
{
    return s->noise != NULL ? s->noise[k] : 0;
}

/* Whether the argument of `s` is a multiple of the residual of the surface that holds lane k. One
 * without a gradient, as in abs(z') > 0, has a definite side. */
static bool rests_on_level(const struct ode_work *w, const struct switch_rows *s,
                           const struct switch_rows *surface, size_t k)
{
    const int c = w->o->first;
    const double slope = fabs(s->by_dz[c][k]), *dz = w->equation.component[c].dz;
    const double h = STEP_SHARE * w->longest[k];
    const double size = read_noise(s, k) + slope * (fabs(dz[k]) + fabs(dz[LANES + k]) * h);
    const double residual = slope / fabs(surface->by_dz[c][k]) *
                            (bound_argument(surface, k, h) + UNIT * read_noise(surface, k));
    return slope > 0 && bound_argument(s, k, h) <= RESIDUAL_FACTOR * residual + CANCELLATION * size;
}

/* Whether z'' may jump at a switch. That of a kink has no LIFT. */
static bool may_jump(const struct equation *e, const struct switch_rows *s)
{
    bool jumps = s->kind == GRAPH_FLOOR && s < e->switches + e->own_switch_count;
    for (size_t i = 0; i < e->switch_count; i++)
        jumps |= e->switches[i].kind == GRAPH_LIFT && e->switches + e->switches[i].of == s;
    return jumps;
}

/* Whether a second jump lies on the surface, and one of the two is a floor, as in floor(mod(z', 2))
 * at z' = 2. The two sides of the surface are then not those of z''. */
static bool coincides_with_floor(const struct ode_work *w, const struct switch_rows *s,
                                 const struct switch_rows *surface, size_t k)
{
    const int c = w->o->first;
    const double off = distance(s, k, floor(s->argument[k] + 0.5));
    const bool is_nested = s < surface && surface->contains[s - w->equation.switches];
    return (s->kind == GRAPH_FLOOR || surface->kind == GRAPH_FLOOR) &&
           !is_lowest_level(s, floor(s->argument[k] + 0.5)) &&
           fabs(off) < AWAY * fabs(s->by_dz[c][k]) * w->errors[c].speed[k] &&
           (is_nested || may_jump(&w->equation, s));
}

/* The model plan cannot slide along a floor, or along a surface that moves with a tabulated w. */
static bool suits_model_plan(const struct switch_rows *surface)
{
    return surface->kind == GRAPH_SIGN && surface->by_w == NULL;
}

uint32_t slides_find_coincident(const struct ode_work *w)
{
    const struct switch_rows *first = w->equation.switches, *end = first + w->equation.switch_count;
    uint32_t lanes = 0;
    for (const struct switch_rows *lift = first; lift < end; lift++) {
        if (lift->kind != GRAPH_LIFT)
            continue;
        const struct switch_rows *surface = first + lift->of;
        for (const struct switch_rows *s = first; s < end; s++) {
            if (s->kind > GRAPH_FLOOR || s->by_dz[w->o->first] == NULL || s == surface)
                continue;
            const bool may_coincide = s->kind == GRAPH_SIGN && suits_model_plan(surface);
            for (size_t k = 0; k < LANES; k++)
                if (lift->held[k] != 0 && w->lane[k].point != NONE && !w->lane[k].has_ended)
                    lanes |= (uint32_t)((may_coincide && rests_on_level(w, s, surface, k)) ||
                                        coincides_with_floor(w, s, surface, k))
                             << k;
        }
    }
    return lanes;
}

static double slope_times(const double *slope, const double (*m)[LANES], size_t k, int row)
{
    return slope != NULL ? fabs(slope[k]) * sqrt(m[2 * row][k]) : 0;
}

void slides_leave(struct ode_work *w, size_t k, const struct switch_rows *s, double rate)
{
    int c = w->o->first;
    const struct switch_rows *lift = s->kind == GRAPH_LIFT ? s : s - 1;
    const struct switch_rows *jump = &w->equation.switches[lift->of];
    struct taylor_errors *e = &w->errors[c];
    struct lane *l = &w->lane[k];
    /* It is let go too late, or too early, by what `s` is off by: z'' is off by as much then. */
    double off =
        slope_times(s->by_z[c], e->method, k, 0) + slope_times(s->by_dz[c], e->method, k, 1);
    ode_work_add_error(e, k, 0, off > 0 ? 0.5 * off * off / fabs(rate) : 0);
    jump->side[k] = s == lift ? l->upper : lower_side(jump, l->upper);
    lift->side[k] = 0;
    l->leaves = 1;
    l->flipped = NONE;
}
