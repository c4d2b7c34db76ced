/* Extremes, means, crossings and counts, piece by piece of a function of time. */
#include "common/solver/course/internal.h"

#include <math.h>

#define TIME_ROUNDING 0x1p-50 /* of a time that is read off a piece */

/* ---- conditions: events ---- */

static void note_first(struct tally *t, double at, double error)
{
    if (!isnan(t->first))
        return;
    t->first = at;
    t->first_error = isnan(t->open) ? error : INFINITY;
}

static void note_last(struct tally *t, double at, double error)
{
    t->last = at;
    t->last_error = error;
}

/* It may have been true about then. */
static void note_doubt(struct tally *t, double at, double times)
{
    t->doubt += times;
    if (isnan(t->open))
        t->open = at;
    note_last(t, isnan(t->last) ? at : t->last, INFINITY);
}

/* The function has come to another side between the times a and b, probably at `at`. */
static void count_crossing(struct tally *t, int is_passage, int side, double a, double at, double b)
{
    double error = fmax(at - a, b - at) + TIME_ROUNDING * fabs(at);
    if (is_passage || side > 0) {
        note_first(t, at, error);
        t->count++;
    }
    if (is_passage || side < 0)
        note_last(t, at, error);
}

/* ---- conditions: zones ---- */

static void enter_zone(struct tally *t, double at)
{
    t->in_zone = 1;
    t->zone = at;
    t->touch = t->zero = NAN;
    t->heading = t->turns = 0;
    t->undecided = 0;
}

/* The true function may cross zero any number of times in a zone in which the computed one
 * oscillates or lingers. */
static int is_uncountable(const struct tally *t)
{
    return t->turns > 2 || t->undecided > t->longest_piece;
}

/* Returns the most likely time of what happened in the zone, up to `at`. */
static double guess_time(const struct tally *t, double at)
{
    return !isnan(t->zero) ? t->zero : !isnan(t->touch) ? t->touch : 0.5 * (t->zone + at);
}

static void leave_zone(struct tally *t, int is_passage, int side, double at)
{
    double likely = guess_time(t, at), times = is_passage ? 2 : 1;
    t->in_zone = 0;
    t->doubt += is_uncountable(t) ? INFINITY : 0;
    if (t->side == 0 && side > 0 && !is_passage) { /* it begins with being true, or soon after */
        note_first(t, t->zone, at - t->zone);
        t->count++;
    } else if (t->side == 0 && !t->starts_at_zero) {
        note_doubt(t, likely, 1);
    } else if (t->side == side && (is_passage || side < 0)) {
        note_doubt(t, likely, times);
    } else if (t->side == side) { /* it may have been false for a moment */
        t->doubt += times;
    } else if (t->side != 0) {
        t->doubt += t->turns > 0 ? times : 0;
        count_crossing(t, is_passage, side, t->zone, likely, at);
    }
}

/* From `at` on the function is on that side. */
static void take_side(struct tally *t, int is_passage, int side, double at)
{
    if (t->in_zone)
        leave_zone(t, is_passage, side, at);
    else if (t->side != side && t->side != 0) /* it jumps */
        count_crossing(t, is_passage, side, at, at, at);
    else if (t->side == 0 && side > 0 && !is_passage)
        count_crossing(t, 0, side, at, at, at);
    t->side = side;
}

/* ---- conditions: arcs ---- */

static int side_of(double value, double error)
{
    return value > error ? 1 : value < -error ? -1 : 0;
}

static double time_at(const struct piece *p, double x)
{
    return x == 1 ? p->to : p->from + 0.5 * (x + 1) * (p->to - p->from);
}

/* Where two pieces meet the function is known as well as by the better one. What that tells of an
 * arc that begins there: */
enum joint {
    JOINT_NOTHING,
    JOINT_LEAVES,    /* it goes away from 0, on the side that it is known to be on */
    JOINT_APPROACHES /* so far it has only come nearer to 0, from that side */
};

static enum joint find_joint(const struct tally *t, const struct piece *p, const struct knot *a,
                             int before, int heading)
{
    if (t->side == 0 || p->is_near_singularity ||
        !(fabs(a->value - t->reached) <= fmax(p->error, t->reached_error)))
        return JOINT_NOTHING;
    if (!t->in_zone && before == 0 && heading == t->side)
        return JOINT_LEAVES;
    int turns = t->turns > 0 || t->heading == t->side;
    return t->in_zone && before == t->side && heading == -before && !turns ? JOINT_APPROACHES
                                                                           : JOINT_NOTHING;
}

/* The function goes one way from a to b. */
static void add_arc(struct tally *t, int is_passage, const struct piece *p, const struct knot *a,
                    const struct knot *b)
{
    int before = side_of(a->value, p->error), after = side_of(b->value, p->error);
    int heading = (b->value > a->value) - (b->value < a->value);
    enum joint joint = find_joint(t, p, a, before, heading);
    t->reached = b->value;
    t->reached_error = p->error;
    if (joint == JOINT_APPROACHES) {
        t->zone = time_at(p, a->x);
        before = 0;
    }
    if (joint == JOINT_LEAVES || (joint == JOINT_APPROACHES && after == t->side))
        return;
    if (before != 0)
        take_side(t, is_passage, before, time_at(p, a->x));
    else if (!t->in_zone)
        enter_zone(t, time_at(p, a->x));
    if (before != 0 && before == after)
        return;
    if (before != 0)
        enter_zone(t, time_at(p, piece_cross(p, a, b, before * p->error)));
    if (before == 0 && after == 0 && p->error > 0)
        t->undecided += time_at(p, b->x) - time_at(p, a->x);
    if (p->is_near_singularity && isinf(p->error))
        t->undecided = INFINITY;
    if (heading * t->heading < 0) {
        t->turns++;
        t->touch = time_at(p, a->x);
    }
    t->heading = heading != 0 ? heading : t->heading;
    if (isnan(t->zero) && (a->value > 0) != (b->value > 0))
        t->zero = time_at(p, piece_cross(p, a, b, 0));
    if (after != 0)
        take_side(t, is_passage, after, time_at(p, piece_cross(p, a, b, after * p->error)));
}

/* ---- all kinds ---- */

void tally_begin(struct tally *t, const struct expr_reduction *what, double begin,
                 enum tally_start start)
{
    *t = (struct tally){.begin = begin,
                        .end = begin,
                        .best = -INFINITY,
                        .low = -INFINITY,
                        .high = -INFINITY,
                        .first = NAN,
                        .last = NAN,
                        .open = NAN,
                        .reached = NAN,
                        .starts_at_zero = start == TALLY_ZERO};
    if (what->kind >= EXPR_FIRST && (start == TALLY_BELOW || start == TALLY_ABOVE))
        take_side(t, what->is_passage, start, begin);
    if (t->count > 0) /* true from the start, exactly */
        t->first_error = 0;
}

/* Of a piece that is turned upside down for a minimum. Where it only falls without bound the next
 * piece has more. */
static void add_extremes(struct tally *t, const struct piece *p, const struct knot *knot, int count)
{
    for (int i = 0; i < count && (p->has_no_top || !p->has_no_bottom); i++) {
        t->best = fmax(t->best, knot[i].value);
        t->low = fmax(t->low, knot[i].value - p->error);
        t->high = fmax(t->high, p->has_no_top ? INFINITY : knot[i].value + p->error + fmax(p->tip, 0));
    }
}

void tally_add(struct tally *t, const struct expr_reduction *what, const struct piece *p)
{
    struct knot knot[TERMS + 1];
    struct piece turned = *p;
    t->end = p->to;
    t->longest_piece = fmax(t->longest_piece, p->to - p->from);
    t->is_broken |= isnan(p->c[0]);
    if (t->is_broken)
        return;
    if (what->kind == EXPR_MEAN) {
        t->sum += piece_integral(p);
        t->off += p->error * (p->to - p->from) + p->unseen;
        t->length += p->to - p->from;
        return;
    }
    for (int k = 0; what->kind == EXPR_MIN && k < TERMS; k++)
        turned.c[k] = -p->c[k];
    if (what->kind == EXPR_MIN) {
        turned.has_no_top = p->has_no_bottom;
        turned.has_no_bottom = p->has_no_top;
        turned.tip = -p->tip;
    }
    int count = piece_turns(&turned, knot);
    if (what->kind <= EXPR_MIN)
        add_extremes(t, &turned, knot, count);
    turned.error += fabs(p->tip);
    for (int i = 0; what->kind >= EXPR_FIRST && i + 1 < count; i++)
        add_arc(t, what->is_passage, &turned, &knot[i], &knot[i + 1]);
}

/* What is undecided when the time is over. */
static void end_conditions(struct tally *t, int is_passage)
{
    double likely = guess_time(t, t->end);
    t->doubt += t->in_zone && is_uncountable(t) ? INFINITY : 0;
    if (t->in_zone && t->side > 0 && !is_passage)
        note_last(t, isnan(t->zero) ? t->end : t->zero, t->end - t->zone);
    else if (t->in_zone)
        note_doubt(t, likely, t->turns > 0 && is_passage ? 2 : 1);
    else if (t->side > 0 && !is_passage)
        note_last(t, t->end, 0);
    if (isnan(t->first) && !isnan(t->open)) {
        t->first = t->open;
        t->first_error = INFINITY;
    }
}

void tally_read(const struct tally *tally, const struct expr_reduction *what, double *value,
                double *error)
{
    struct tally t = *tally;
    *value = *error = NAN;
    if (t.is_broken)
        return;
    if (what->kind >= EXPR_FIRST)
        end_conditions(&t, what->is_passage);
    switch (what->kind) {
    case EXPR_MAX:
    case EXPR_MIN:
        *value = what->kind == EXPR_MIN ? -t.best : t.best;
        *error = fmax(t.high - t.best, t.best - t.low);
        break;
    case EXPR_MEAN:
        *value = t.sum / t.length;
        *error = t.off / t.length + 0x1p-50 * fabs(*value);
        break;
    case EXPR_FIRST:
        *value = t.first;
        *error = isnan(t.first) ? 0 : t.first_error;
        break;
    case EXPR_LAST:
        *value = t.last;
        *error = isnan(t.last) ? 0 : t.last_error;
        break;
    case EXPR_COUNT:
        *value = t.count;
        *error = t.doubt;
        break;
    }
    if (isinf(*value) && what->kind <= EXPR_MEAN) {
        *error = INFINITY;
    } else if (t.is_lost) {
        *value = isfinite(*value) ? *value : t.end;
        *error = INFINITY;
    }
}
