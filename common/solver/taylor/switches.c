/* Kinks, jumps and marks. Each switch of the equation keeps its side over a step; the step ends
 * where the argument leaves it, which its power series tells. A mark does no more than end the
 * step. */
#include "common/solver/taylor/internal.h"

#include "common/solver/taylor/margin.h"
#include <math.h>

#define AT_ONCE    4096 /* shortest steps */
#define SAMPLES    8    /* of a step, at a first glance */
#define LAST       3    /* terms of an argument's series, which tell what it lacks: */
#define REST_MOST  1e-6 /* of the others, in a step, ... */
#define REST_SHARE 1e3  /* ... and at a switch, times what z may lack */
#define SAY        1e-2 /* of z' in the argument of a switch, beside that of z */

#define UPDATES_MAX (3 * NESTED_MOST) /* of the sides; one that rests on its level takes more */

#define DIVISOR_MIN 1e-4 /* of its peak: a smaller divisor is checked for a pole */
#define GRADIENT_MIN 1e-4 /* the share of the states in the rounding error of an argument */
#define SHIFT_MAX   1e-8 /* relative shift of z or z' onto a switch whose gradient may vanish */
#define OVERSHOOT_MAX 0.01 /* relative change of z' by the correction for a late or early jump */

/* ---- sides ---- */

static int is_mark(const struct switch_rows *s)
{
    return s->kind >= GRAPH_RISE;
}

static double side_of(const struct switch_rows *s, size_t k, double at_zero)
{
    double x = s->argument[k];
    if (s->kind == GRAPH_FLOOR) /* the sign of a nested switch may lag behind its argument */
        return floor(x < s->range.low ? s->range.low : x);
    return x > 0 ? 1 : x < 0 ? -1 : at_zero;
}

/* The value of the argument at which a lane has changed sides. */
static double level_at(const struct switch_rows *s, size_t k, double rate)
{
    return s->kind == GRAPH_FLOOR ? s->side[k] + (rate < 0) : 0;
}

/* Whether lane k has passed the switch a moment ago, with others: by a rounding of time its
 * argument may still be before its level, and would turn it back. */
static int has_passed(const struct ode_work *w, size_t k, size_t index)
{
    const struct lane *l = &w->lane[k];
    const struct switch_rows *s = &w->equation.switches[index];
    int has = 0;
    for (int i = 0; i <= l->at_once && w->ending[k] == ENDING_SWITCH; i++) {
        double rate = l->passed[i].rate, off = s->argument[k] - level_at(s, k, rate);
        has |= l->passed[i].index == index && fabs(off) <= AT_ONCE * w->least[k] * fabs(rate);
    }
    return has;
}

static bool is_on_level(const struct switch_rows *s, size_t k)
{
    return s->argument[k] == (s->kind == GRAPH_FLOOR ? floor(s->argument[k]) : 0);
}

/* Whether the argument is on a level that bounds its present side. */
static bool is_on_bound(const struct switch_rows *s, size_t k)
{
    return is_on_level(s, k) && (s->kind == GRAPH_SIGN || s->argument[k] == s->side[k] + 1);
}

/* Whether the switch that lane k has just passed has switch `index` in its argument. */
static bool is_nested(const struct ode_work *w, size_t k, size_t index)
{
    const struct equation *e = &w->equation;
    const size_t outer = w->lane[k].flipped;
    return w->ending[k] == ENDING_SWITCH && outer != NONE && index < outer &&
           e->switches[outer].contains[index];
}

/* Returns whether any side of lane k has changed. The sides that set_resting_sides has chosen on a
 * level are kept. So is that of a wave at its crest, however long rounding holds it there. A nested
 * switch, as that of mod in floor(mod(t, 3)), may make the argument of the outer one jump. It ends
 * the next step instead, after which the outer one is evaluated again. */
static int set_sides(struct ode_work *w, size_t k, bool has_resting)
{
    const struct lane *l = &w->lane[k];
    int changed = 0;
    for (size_t i = 0; i < w->equation.switch_count; i++) {
        const struct switch_rows *s = &w->equation.switches[i];
        if (is_mark(s) || s->held != NULL || l->surface == i || is_nested(w, k, i) ||
            (w->ending[k] == ENDING_SWITCH && l->flipped == i) || has_passed(w, k, i))
            continue;
        const bool is_new = w->ending[k] == ENDING_NEW;
        if ((has_resting || (!is_new && s->argument[k] == s->range.high)) && is_on_bound(s, k))
            continue;
        double side = side_of(s, k, is_new ? 1 : s->side[k]);
        changed |= side != s->side[k];
        s->side[k] = side;
    }
    return changed;
}

static double slope_of(const double *row, size_t k)
{
    return row != NULL ? row[k] : 0;
}

static bool has_gradient(const struct ode_work *w, const struct switch_rows *s, size_t k)
{
    bool has = false;
    for (int c = 0; c < w->equation.count; c++)
        has |= slope_of(s->by_z[c], k) != 0 || slope_of(s->by_dz[c], k) != 0;
    return has;
}

/* The first term of an argument's series that is not 0, apart from the constant one; or 0. */
static double find_trend(const struct switch_rows *s, size_t k)
{
    double term = 0;
    for (int i = 1; i < s->terms && term == 0; i++)
        term = s->argument[(size_t)i * LANES + k];
    return term;
}

/* An argument that is locally constant, as floor(t) - 5 or max(z, 0) may be, crosses no level. Its
 * value alone decides the side, which is 0 for the sign of 0. One that leaves its level from there,
 * or tangentially, takes the side towards which it moves. */
static double find_resting_side(const struct ode_work *w, const struct switch_rows *s, size_t k)
{
    const double trend = find_trend(s, k);
    if (trend == 0)
        return has_gradient(w, s, k) ? s->side[k] : side_of(s, k, 0);
    const bool is_tangent = is_on_level(s, k) && s->argument[LANES + k] == 0;
    if (s->kind == GRAPH_FLOOR)
        return is_tangent ? s->argument[k] - (trend < 0) : s->side[k];
    return is_tangent || s->side[k] == 0 ? side_of(s, k, copysign(1, trend)) : s->side[k];
}

/* Whether a lane needs find_resting_side. */
static bool may_rest(const struct ode_work *w, const struct switch_rows *s, size_t k)
{
    if (s->kind == GRAPH_SIGN && s->side[k] == 0)
        return true;
    return w->ending[k] != ENDING_SMOOTH && !isnan(s->argument[k]) && !has_gradient(w, s, k) &&
           (is_on_level(s, k) || side_of(s, k, 0) != s->side[k]);
}

/* Returns whether any side has changed. If the tape does not have the series yet, they are computed
 * when needed, and only arguments that may just have jumped are examined. */
static bool set_resting_sides(struct ode_work *w, bool has_series)
{
    const bool takes_all = has_series;
    bool changed = false;
    for (size_t i = 0; i < w->equation.switch_count; i++) {
        const struct switch_rows *s = &w->equation.switches[i];
        for (size_t k = 0; s->kind <= GRAPH_FLOOR && !s->is_limit && k < LANES; k++) {
            const bool is_continuous = w->ending[k] == ENDING_SMOOTH ||
                                       (w->ending[k] == ENDING_SWITCH && w->lane[k].flipped == i);
            if (w->lane[k].point == NONE || (is_continuous && !takes_all) || !may_rest(w, s, k))
                continue;
            if (!has_series && s->terms > 1) {
                tape_run(w->equation.tape);
                has_series = true;
            }
            const double side = find_resting_side(w, s, k);
            changed |= side != s->side[k];
            s->side[k] = side;
        }
    }
    return changed;
}

/* Time has steps of its own, and errors were put right: a lane may stand just before its switch,
 * where what follows, a root of max(z, 0) say, is not a number. z is put to the very place, or z'
 * where that has a say; what that is off by is put right later. Returns whether it was
 * moved: then that is to be looked at again, for z has steps, too. */
static int stand_at_switch(struct ode_work *w, size_t k, int tries)
{
    struct lane *l = &w->lane[k];
    if (l->flipped == NONE)
        return 0;
    const struct switch_rows *s = &w->equation.switches[l->flipped];
    double passed = s->argument[k] - level_at(s, k, l->rate);
    int is_before = s->kind == GRAPH_SIGN && passed * l->rate < 0;
    if (tries == 0)
        l->late = l->plateau > 0 ? 0 : passed / l->rate;
    for (int c = 0; c < w->equation.count; c++) {
        const struct taylor_rows *r = &w->equation.component[c];
        const struct taylor_errors *e = &w->errors[c];
        double by_z = slope_of(s->by_z[c], k), by_dz = slope_of(s->by_dz[c], k);
        int row = fabs(by_dz) * e->speed[k] > SAY * fabs(by_z) * e->size[k];
        double slope = row ? by_dz : by_z, *z = row ? &r->dz[k] : &r->z[k];
        if (tries == 0)
            l->moved[c][0] = l->moved[c][1] = 0;
        if (!is_before || slope == 0)
            continue;
        double way = passed / slope + copysign(2 * tries * UNIT * *z, passed / slope);
        if (l->plateau > 0 && fabs(way) > SHIFT_MAX * (row ? e->speed[k] : e->size[k]))
            continue;
        l->moved[c][row] += way;
        *z -= way;
        return 1;
    }
    return 0;
}

/* Lanes that have come to a switch stand at it or beyond. */
static void stand_at_switches(struct ode_work *w)
{
    int moved = 0;
    for (size_t k = 0; k < LANES; k++)
        moved |= w->ending[k] == ENDING_SWITCH;
    for (int tries = 0; moved && tries < 4; tries++) {
        tape_run_start(w->equation.tape);
        moved = 0;
        for (size_t k = 0; k < LANES; k++)
            if (w->ending[k] == ENDING_SWITCH)
                moved |= stand_at_switch(w, k, tries);
    }
}

/* The rate at which z and z' change the argument of a switch. */
static double find_rate(const struct ode_work *w, const struct switch_rows *s, size_t k)
{
    double rate = 0;
    for (int c = 0; c < w->equation.count; c++) {
        const double *dz = w->equation.component[c].dz;
        rate += slope_of(s->by_z[c], k) * dz[k] + slope_of(s->by_dz[c], k) * dz[LANES + k];
    }
    return rate;
}

/* A point that starts exactly on a jump is put on its upper side. If both sides repel it, the
 * right-hand side with sign(0) = 0 decides instead. */
static void leave_repelling_start(struct ode_work *w, const struct switch_rows *s)
{
    uint32_t lanes = 0;
    for (size_t k = 0; k < LANES; k++)
        if (w->ending[k] == ENDING_NEW && w->lane[k].point != NONE && s->argument[k] == 0 &&
            find_rate(w, s, k) > 0) {
            lanes |= (uint32_t)1 << k;
            s->side[k] = 0;
        }
    if (lanes == 0)
        return;
    tape_run_start(w->equation.tape);
    for (size_t k = 0; k < LANES; k++)
        if (lanes >> k & 1)
            s->side[k] = find_rate(w, s, k) < 0 ? -1 : 1;
    tape_run_start(w->equation.tape);
}

/* Returns the lanes that start at rest on the jump of a switch of z, and that both sides push back.
 * They are on its upper side. */
static uint32_t find_pinned(struct ode_work *w, const struct switch_rows *s)
{
    const int c = w->equation.count - 1;
    const double *by_z = s->by_z[c], *ddz = w->equation.component[c].dz + LANES;
    uint32_t lanes = 0, pinned = 0;
    tape_row upper;
    for (size_t k = 0; c >= w->o->first && by_z != NULL && s->by_dz[c] == NULL && k < LANES; k++)
        if (w->ending[k] == ENDING_NEW && w->lane[k].point != NONE && s->argument[k] == 0 &&
            s->side[k] > 0 && find_rate(w, s, k) == 0) {
            lanes |= (uint32_t)1 << k;
            upper[k] = by_z[k] * ddz[k];
            s->side[k] = -1;
        }
    if (lanes == 0)
        return 0;
    tape_run_start(w->equation.tape);
    for (size_t k = 0; k < LANES; k++)
        if (lanes >> k & 1) {
            const double lower = by_z[k] * ddz[k];
            pinned |= (uint32_t)(upper[k] <= 0 && lower >= 0 && upper[k] < lower) << k;
            s->side[k] = 1;
        }
    tape_run_start(w->equation.tape);
    return pinned;
}

void switches_set(struct ode_work *w)
{
    int changed = 0;
    bool has_resting = false;
    w->pinned = 0;
    for (size_t k = 0; k < LANES; k++)
        changed |= w->ending[k] != ENDING_SMOOTH && w->lane[k].point != NONE;
    stand_at_switches(w);
    for (int i = 0; changed && i < UPDATES_MAX; i++) {
        tape_run_start(w->equation.tape);
        changed = 0;
        for (size_t k = 0; k < LANES; k++)
            if (w->ending[k] != ENDING_SMOOTH && w->lane[k].point != NONE)
                changed |= set_sides(w, k, has_resting);
        if (!changed)
            changed = has_resting = set_resting_sides(w, false);
    }
    for (size_t i = 0; i < w->equation.switch_count; i++)
        if (w->equation.switches[i].kind == GRAPH_SIGN) {
            leave_repelling_start(w, &w->equation.switches[i]);
            w->pinned |= find_pinned(w, &w->equation.switches[i]);
        }
    slides_find(w);
}

void switches_refresh(struct ode_work *w, const struct switch_rows *changed)
{
    tape_run_start(w->equation.tape);
    if (changed->kind != GRAPH_FLOOR)
        return;
    for (int i = 0; i < NESTED_MOST && set_resting_sides(w, false); i++)
        tape_run_start(w->equation.tape);
}

/* ---- how far arguments are known ---- */

/* The last terms of an argument's series over the largest of the others, a time h later; NaN or
 * infinite where nothing is known. */
static double rest_at(const struct switch_rows *s, size_t k, double h)
{
    double power = 1, most = 0, last = 0;
    for (int i = 0; i < s->terms; i++, power *= h) {
        double term = fabs(s->argument[(size_t)i * LANES + k]) * power;
        if (i < s->terms - LAST)
            most = fmax(most, term);
        else
            last = fmax(last, term);
    }
    return last / most;
}

/* Lanes in which that may be too much at the end of the step: by the first terms alone. */
static uint32_t find_vague(const struct switch_rows *s, const double *h)
{
    const double *first = s->argument, *last = first + (size_t)(s->terms - LAST) * LANES;
    tape_row power, square;
    uint32_t lanes = 0;
    for (size_t k = 0; k < LANES; k++) {
        power[k] = 1;
        square[k] = h[k];
    }
    for (int n = s->terms - LAST; n > 0; n /= 2)
        for (size_t k = 0; k < LANES; k++) {
            power[k] *= n % 2 != 0 ? square[k] : 1;
            square[k] *= square[k];
        }
    for (size_t k = 0; k < LANES; k++) {
        double start = fabs(first[k]) + h[k] * fabs(first[LANES + k]);
        double end =
            fabs(last[k]) + h[k] * (fabs(last[LANES + k]) + h[k] * fabs(last[2 * LANES + k]));
        lanes |= (uint32_t)(end * power[k] > REST_MOST * start) << k;
    }
    return lanes;
}

/* See MARGIN_CURVATURE_MAX. */
static void limit_near_double_zero(struct ode_work *w, const struct switch_rows *s)
{
    for (size_t k = 0; k < LANES; k++) {
        const double room = MARGIN_CURVATURE_MAX * fabs(s->argument[k]);
        const double curvature = fabs(s->argument[2 * LANES + k]);
        if (curvature * w->h[k] * w->h[k] > room && room > 0)
            w->h[k] = fmin(w->h[k], fmax(sqrt(room / curvature), 2 * w->least[k]));
    }
}

void switches_limit(struct ode_work *w)
{
    for (size_t i = 0; i < w->equation.switch_count; i++) {
        const struct switch_rows *s = &w->equation.switches[i];
        if (s->kind == GRAPH_FALL && s->terms > 2)
            limit_near_double_zero(w, s);
        if (s->terms < w->equation.order) /* a polynomial holds for ever */
            continue;
        for (uint32_t left = find_vague(s, w->h); left != 0; left &= left - 1) {
            size_t k = (size_t)__builtin_ctz(left);
            double rest = rest_at(s, k, w->h[k]);
            for (; rest > REST_MOST && rest < INFINITY && w->h[k] >= w->least[k];
                 rest = rest_at(s, k, w->h[k]))
                w->h[k] *= 0.75;
        }
    }
}

/* Whether lane k's switch is so far off that its time is rough: it is looked at again from nearer.
 */
static int is_rough(const struct ode_work *w, size_t k, const struct switch_rows *s, double at)
{
    double rest = s->terms < w->equation.order ? 0 : rest_at(s, k, at);
    return rest > REST_SHARE * w->errors[w->equation.count - 1].share[k] && rest < INFINITY;
}

/* ---- margins ---- */

/* sign (argument - level) is not negative where a lane may go. */
struct limits {
    tape_row sign, level;
};

/* Of a whole number: upper is 1 for that above. */
static void find_limits(const struct switch_rows *s, int upper, struct limits *l)
{
    if (is_mark(s)) {
        margin_bound_marks(s->kind, LANES, s->argument, s->ceiling, l->sign, l->level);
        return;
    }
    for (size_t k = 0; k < LANES; k++) {
        struct bound b = s->kind == GRAPH_FLOOR ? margin_floor_bound(s->range, s->side[k], upper)
                                                : (struct bound){s->side[k], 0};
        if (s->held != NULL)
            b.sign = (s->kind == GRAPH_LIFT ? -1 : 1) * copysign(s->held[k], s->slope[k]);
        l->sign[k] = b.sign;
        l->level[k] = b.level;
    }
}

static struct margin margin_of(const struct switch_rows *s, const struct limits *l, size_t k,
                               double h, int terms)
{
    return margin_create(s->argument + k, LANES, terms, (struct bound){l->sign[k], l->level[k]}, h);
}

/* Lanes whose margin may turn negative within the step: by its values at some places, and by how
 * much it can bend between them. */
static uint32_t find_near(const struct ode_work *w, const struct switch_rows *s,
                          const struct limits *l)
{
    tape_row least, bend = {0};
    uint32_t lanes = 0;
    for (size_t k = 0; k < LANES; k++)
        least[k] = l->sign[k] * (s->argument[k] - l->level[k]);
    for (int j = 1; j <= SAMPLES; j++) {
        tape_row sum = {0};
        for (int i = s->terms - 1; i > 0; i--)
            for (size_t k = 0; k < LANES; k++)
                sum[k] =
                    (sum[k] + s->argument[(size_t)i * LANES + k]) * (w->h[k] * j * (1.0 / SAMPLES));
        for (size_t k = 0; k < LANES; k++) {
            double x = l->sign[k] * (s->argument[k] - l->level[k] + sum[k]);
            least[k] = x < least[k] ? x : least[k];
        }
    }
    for (int i = s->terms - 1; i > 0; i--)
        for (size_t k = 0; k < LANES; k++)
            bend[k] = (bend[k] + i * (i - 1) * fabs(s->argument[(size_t)i * LANES + k])) * w->h[k];
    for (size_t k = 0; k < LANES; k++) {
        int is_far = least[k] > bend[k] * (0.125 / SAMPLES / SAMPLES) || l->sign[k] == 0;
        lanes |= (uint32_t)!is_far << k;
    }
    return lanes;
}

/* ---- the ends of steps ---- */

/* The first change of a lane so far. */
struct change {
    double at, side, rate;
    size_t index; /* NONE: the step ends before a possible change */
    bool nears_pole;
    double plateau; /* see margin_find_plateau */
};

static bool shows_pole(const struct ode_work *w, size_t k, double zero)
{
    for (int c = w->o->first; c < w->equation.count; c++) {
        const struct taylor_rows *r = &w->equation.component[c];
        double noise = r->noise != NULL ? zero * r->noise[k] : 0;
        if (margin_shows_pole(r->dz + k, LANES, w->equation.order - 1, zero, noise))
            return true;
    }
    return false;
}

/* What the step meets after the argument of a mark has fallen. A switch may end the step at `end`. */
static struct zero find_zero(const struct ode_work *w, const struct switch_rows *s,
                             const struct limits *l, size_t k, double fall, double end)
{
    if (!graph_marks_zero(s->kind))
        return (struct zero){.kind = ZERO_NONE};
    struct margin m = margin_of(s, l, k, w->h[k], s->terms);
    m.c[0] = fabs(s->argument[k]);
    return margin_find_zero(m, s->kind, fall, end, w->h[k]);
}

/* The change of a switch's argument over the sizes of the states. */
static double find_sensitivity(const struct ode_work *w, const struct switch_rows *s, size_t k)
{
    double sum = 0;
    for (int c = 0; c < w->equation.count; c++)
        sum += w->errors[c].size[k] * fabs(slope_of(s->by_z[c], k)) +
               w->errors[c].speed[k] * fabs(slope_of(s->by_dz[c], k));
    return sum;
}

/* The crossing of a switch at a multiple zero gets the mean rate over its plateau. That is not done
 * if the argument has a gradient there, and only the state is at rest. Such a crossing is corrected
 * as usual, or hands the point to the model plan. */
static void widen_crossing(const struct ode_work *w, size_t k, const struct margin *m,
                           struct bound bound, struct change *c)
{
    const struct switch_rows *s = &w->equation.switches[c->index];
    if (s->kind > GRAPH_FLOOR || (c->rate == 0 && c->at == 0 && has_gradient(w, s, k)))
        return;
    const double noise = margin_find_noise(m, bound.level, c->at) + UNIT * slope_of(s->noise, k);
    const double plateau = margin_find_plateau(m, c->at, noise, w->least[k], w->longest[k]);
    const double sensitivity = plateau > 0 ? find_sensitivity(w, s, k) : 0;
    const bool is_near = fabs(m->c[0]) <= SHIFT_MAX * sensitivity;
    if (plateau == 0 || (is_near && UNIT * sensitivity > GRADIENT_MIN * noise))
        return;
    c->plateau = plateau;
    c->rate = -bound.sign * fmax(fabs(c->rate), noise / plateau);
}

static void look_at(const struct ode_work *w, size_t index, int upper, struct change *first)
{
    const struct switch_rows *s = &w->equation.switches[index];
    struct limits limits;
    find_limits(s, upper, &limits);
    uint32_t near = find_near(w, s, &limits);
    for (size_t k = 0; k < LANES && near >> k != 0; k++) {
        const struct lane *l = &w->lane[k];
        int is_short = w->ending[k] == ENDING_SHORT;     /* hardly more than a point */
        int is_held = l->surface == index && !l->leaves; /* at 0 but for roundings */
        if (!(near >> k & 1) || l->point == NONE || l->has_ended || is_held ||
            (is_short && is_mark(s)))
            continue;
        double most = fmin(first[k].at, w->h[k]), sign = limits.sign[k];
        struct margin m = margin_of(s, &limits, k, most, is_short ? 2 : s->terms);
        if (is_mark(s) && (!isfinite(s->argument[k]) || isnan(m.bend)))
            continue; /* as in the branch of where that is not taken */
        int leaves = l->leaves && l->surface == index; /* slowly, from 0 but for roundings */
        double at = leaves ? margin_exit(&m, MARGIN_SOON * most, most) : margin_next_exit(&m, most);
        /* Another switch may end the step before a rounded margin has risen above 0. */
        if (at == 0 && m.c[1] > 0 && -m.c[0] <= AT_ONCE * w->least[k] * m.c[1])
            continue;
        double safe = m.terms >= w->equation.order ? margin_find_safe_step(&m, at, most) : -1;
        if (safe >= w->least[k]) {
            first[k] = (struct change){.at = safe, .index = NONE};
            continue;
        }
        if (at < 0 || at >= first[k].at)
            continue;
        const struct zero zero = find_zero(w, s, &limits, k, at, first[k].at);
        /* The next series, from much closer, decides whether there is a pole. */
        const bool nears_pole = zero.kind == ZERO_PASSABLE && shows_pole(w, k, zero.at);
        if (zero.kind != ZERO_NONE && !nears_pole)
            continue;
        double side = s->kind == GRAPH_FLOOR ? s->side[k] - sign : -sign;
        first[k] = (struct change){at, side, sign * margin_slope(&m, at), index, nears_pole, 0};
        widen_crossing(w, k, &m, (struct bound){sign, limits.level[k]}, &first[k]);
    }
}

static void end_step(struct ode_work *w, size_t k, const struct change *c)
{
    struct lane *l = &w->lane[k];
    const struct switch_rows *s = c->index != NONE ? &w->equation.switches[c->index] : NULL;
    double t = w->equation.t[k], reach = SAFE * w->longest[k];
    bool is_limit = s == NULL || is_mark(s);
    w->special |= 1u << k;
    /* Nothing switches, or the switch is within reach of the next step. */
    if (is_limit || ((c->at > reach || is_rough(w, k, s, c->at)) && w->ending[k] != ENDING_SHORT)) {
        w->h[k] = (t + (is_limit ? fmax(c->at, fmin(w->least[k], w->h[k])) : 0.6 * c->at)) - t;
        w->ending[k] = ENDING_SMOOTH;
        return;
    }
    /* A series from nearer has smaller rounding errors, and may have a shorter plateau. */
    if (c->plateau > w->least[k] && c->at > 4 * c->plateau && w->ending[k] != ENDING_SHORT) {
        w->h[k] = (t + (c->at - 2 * c->plateau)) - t;
        w->ending[k] = ENDING_SMOOTH;
        return;
    }
    w->h[k] = (t + c->at) - t;
    double end = t + w->h[k], soon = AT_ONCE * w->least[k];
    l->at_once = end - l->switched > soon ? 0 : l->at_once + 1;
    l->switched = end;
    if (l->at_once > NESTED_MOST) {
        points_fail(w, k, "the right-hand side ddz switches infinitely often (chattering) at");
        return;
    }
    w->ending[k] = ENDING_SWITCH;
    l->passed[l->at_once] = (struct passage){s->held != NULL ? NONE : c->index, c->rate};
    if (s->held != NULL) {
        slides_leave(w, k, s, c->rate);
        return;
    }
    l->flipped = c->index;
    l->rate = c->rate;
    l->plateau = c->plateau;
    s->side[k] = c->side;
}

/* Returns the lanes on which a divisor that depends on z' has come close to a pole. The tolerance
 * is relative to the largest z' so far, so steps could approach that pole and then pass it. */
static uint32_t watch_divisor(const struct ode_work *w, struct switch_rows *s)
{
    uint32_t lanes = 0;
    for (size_t k = 0; k < LANES; k++) {
        const double x = s->argument[k], peak = fabs(s->peak[k]), size = s->peak[k] < 0 ? -x : x;
        if (w->steps[k] == 0 || !(size > 0 && size < peak))
            s->peak[k] = x;
        else if (size < DIVISOR_MIN * peak && w->lane[k].point != NONE && !w->lane[k].has_ended)
            lanes |= (uint32_t)shows_pole(w, k, fabs(x / s->argument[LANES + k])) << k;
    }
    return lanes;
}

void switches_find(struct ode_work *w)
{
    const uint32_t coincident = slides_find_coincident(w);
    uint32_t at_pole = 0;
    for (size_t i = 0; i < w->equation.switch_count; i++) {
        struct switch_rows *s = &w->equation.switches[i];
        if (s->is_divisor && s->by_dz[w->equation.count - 1] != NULL)
            at_pole |= watch_divisor(w, s);
    }
    struct change first[LANES];
    for (size_t k = 0; k < LANES; k++) {
        first[k].at = INFINITY;
        first[k].nears_pole = false;
    }
    for (int is_fall = 0; is_fall <= 1; is_fall++) /* find_zero needs the other ends */
        for (size_t i = 0; i < w->equation.switch_count; i++) {
            const struct switch_rows *s = &w->equation.switches[i];
            for (int upper = 0; upper <= (s->kind == GRAPH_FLOOR); upper++)
                if (s->terms > 1 && graph_marks_zero(s->kind) == is_fall)
                    look_at(w, i, upper, first);
        }
    for (size_t k = 0; k < LANES; k++) {
        struct lane *l = &w->lane[k];
        l->surface = l->leaves ? NONE : l->surface;
        l->leaves = 0;
        /* Beside a weak pole, z' is below this method's tolerance. The model plan takes over. */
        if ((first[k].nears_pole && l->nears_pole) || (at_pole >> k & 1))
            points_fail(w, k, "the right-hand side ddz comes too close to a pole at");
        else if (coincident >> k & 1) /* the model plan finds out whether the side matters */
            points_fail(w, k, "ddz has two spellings of the discontinuity on which z slides at");
        else if (w->pinned >> k & 1) /* only the model plan holds it there */
            points_fail(w, k, "the solution rests on a discontinuity of ddz, and cannot pass it near");
        else if (first[k].at < INFINITY)
            end_step(w, k, &first[k]);
        l->nears_pole = first[k].nears_pole;
    }
}

/* Lane k turns to the side of the switch on which it is. */
static void turn_side(struct ode_work *w, size_t k, size_t index)
{
    const struct switch_rows *s = &w->equation.switches[index];
    struct lane *l = &w->lane[k];
    double rate = 0;
    for (int c = 0; c < w->equation.count; c++) {
        struct taylor_errors *e = &w->errors[c];
        double speed = e->share[k] * e->speed[k]; /* all that the last step may be off by */
        ode_work_add_error(e, k, w->h[k] * speed, speed);
        rate += s->by_z[c] != NULL ? s->by_z[c][k] * w->equation.component[c].dz[k] : 0;
        l->moved[c][0] = l->moved[c][1] = 0;
    }
    w->ending[k] = ENDING_SWITCH;
    w->special |= 1u << k;
    l->flipped = index;
    l->rate = rate * s->side[k] < 0 ? rate : -s->side[k];
    l->late = s->argument[k] / l->rate;
    l->plateau = 0;
    l->passed[++l->at_once] = (struct passage){index, l->rate};
    s->side[k] = -s->side[k];
}

int switches_cross(struct ode_work *w)
{
    int crossed = 0;
    for (int i = 0; i < NESTED_MOST && set_resting_sides(w, true); i++)
        tape_run(w->equation.tape);
    for (size_t k = 0; k < LANES; k++) {
        if (w->lane[k].point == NONE || w->lane[k].at_once > NESTED_MOST ||
            ode_work_is_defined(w, k))
            continue;
        for (size_t i = 0; i < w->equation.switch_count; i++) {
            const struct switch_rows *s = &w->equation.switches[i];
            if (s->kind == GRAPH_SIGN && s->side[k] * s->argument[k] < 0) {
                turn_side(w, k, i);
                crossed = 1;
                break;
            }
        }
    }
    return crossed;
}

/* ---- the place of a jump ---- */

/* Errors by which the argument is off move the jump: (z, z') -> (z, a z + (1 + b) z'). */
static void move_jump(double (*m)[LANES], size_t k, double a, double b)
{
    double zz = m[0][k], zd = m[1][k], dd = m[2][k], c = 1 + b;
    m[1][k] = a * zz + c * zd;
    m[2][k] = a * a * zz + 2 * a * c * zd + c * c * dd;
}

void switches_settle(struct ode_work *w, size_t k)
{
    struct lane *l = &w->lane[k];
    if (l->flipped == NONE)
        return;
    const struct switch_rows *s = &w->equation.switches[l->flipped];
    const double late = l->plateau > 0 ? l->plateau : l->late;
    for (int c = 0; c < w->equation.count; c++) {
        struct taylor_errors *e = &w->errors[c];
        double jump = w->equation.component[c].dz[LANES + k] - e->f[k];
        double a = s->by_z[c] != NULL ? jump * s->by_z[c][k] / l->rate : 0;
        double b = s->by_dz[c] != NULL ? jump * s->by_dz[c][k] / l->rate : 0;
        move_jump(e->method, k, a, b);
        move_jump(e->rounding, k, a, b);
        move_jump(e->drive, k, a, b);
        e->local[0][k] = l->moved[c][0];
        e->local[1][k] = l->moved[c][1] + jump * l->late;
        double noise = 4 * (e->size[k] * fabs(slope_of(s->by_z[c], k)) +
                            e->speed[k] * fabs(slope_of(s->by_dz[c], k))) +
                       fabs(s->argument[k]) + slope_of(s->noise, k);
        double rounding = UNIT * 4 * fabs(w->equation.t[k]) +
                          (l->plateau > 0 ? l->plateau : UNIT * noise / fabs(l->rate));
        ode_work_add_error(e, k, 0, fabs(jump) * (rounding + OVERSHOOT_MAX * fabs(l->late)));
        /* If each step ends at a jump, as in a small and fast oscillation, the overshoots may grow. */
        if (c >= w->o->first && s->by_dz[c] == NULL && fabs(a * late) > OVERSHOOT_MAX &&
            fabs(jump * late) > e->share[k] * e->speed[k]) {
            e->largest[k] = INFINITY;
            l->has_overshot = true;
        }
    }
}
