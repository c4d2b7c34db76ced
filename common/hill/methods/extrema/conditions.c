/* When, and how often, z or |z| is beyond a level. */
#include "common/hill/methods/extrema/internal.h"

#define NONE SIZE_MAX

/* Turns on another side of the level than the nodes about them. */
void conditions_find(struct turns_work *w, size_t index)
{
    const struct wish *wish = &w->turns->wish[index];
    struct turns_tops *t = &w->tops[index];
    int side = wish->is_size ? 0 : wish->level > 0 ? 1 : -1;
    double level = fabs(wish->level);
    for (size_t k = 0; k < LANES; k++) {
        w->beyond[k] = find_greater(level - w->error[k], 0);
        w->below[k] = level + w->error[k];
    }
    w->loops->tops(&w->way, wish->from, wish->to, side, t);
    w->loops->choose(&w->way, wish->from, wish->to, side, t, w->beyond, w->below, w->found);
    w->loops->dips(&w->way, wish->from, wish->to, w->beyond, w->below, w->found);
}

/* The side on which z is right after the start where it starts at the level itself. */
static int side_after(const struct turns_work *w, const struct wish *wish, size_t k)
{
    double z = z_at(w, 0, k), rise = rise_at(w, 0, k);
    if ((wish->is_size ? fabs(z) : z) != wish->level || wish->from != 0 || wish->level_error > 0)
        return 0;
    rise *= wish->is_size && z < 0 ? -1 : 1;
    return rise > 0 ? wish->sign : rise < 0 ? -wish->sign : 0;
}

/* A crossing: z goes one way from z[0] to z[1] between the shares at[] of an interval. */
struct crossing {
    size_t node;
    double z[2], at[2];
};

/* What has been seen of a condition so far. */
struct seen {
    int side, count;
    struct crossing first, last; /* node NONE: none */
};

/* The side of the level: 1, -1; 0: not known. */
static int side_of(const struct turns_work *w, const struct wish *wish, size_t n, size_t k,
                   double z)
{
    double f = (wish->is_size ? fabs(z) : z) - wish->level, error = w->error[k];
    if (!(fabs(f) > error))
        error = error_at(w, n < wish->to ? n : n - 1, k);
    return f > error ? wish->sign : f < -error ? -wish->sign : 0;
}

static void note_crossing(const struct wish *wish, struct seen *seen, int side,
                          const struct crossing *c)
{
    seen->side = side;
    if (side > 0 || wish->is_passage) {
        seen->count++;
        if (seen->first.node == NONE)
            seen->first = *c;
    }
    if (side < 0 || wish->is_passage)
        seen->last = *c;
}

/* z goes on, one way, to where its side is known. */
static void pass_crossing(const struct wish *wish, struct seen *seen, int side,
                          const struct crossing *c)
{
    const double *z = c->z;
    int leaps = wish->is_size && z[0] * z[1] < 0 && fabs(z[0]) > wish->level && side == seen->side;
    if (side != seen->side && !leaps) {
        note_crossing(wish, seen, side, c);
    } else if (leaps && fabs(z[1]) > wish->level) { /* from beyond one level to beyond the other */
        double zero = c->at[0] + (c->at[1] - c->at[0]) * z[0] / (z[0] - z[1]);
        const struct crossing in = {c->node, {z[0], 0}, {c->at[0], zero}};
        const struct crossing out = {c->node, {0, z[1]}, {zero, c->at[1]}};
        note_crossing(wish, seen, -side, &in);
        note_crossing(wish, seen, side, &out);
    }
}

/* Its time is known as soon as it is looked for. */
static void want_crossing(struct turns_work *w, size_t index, size_t k, const struct crossing *c)
{
    const struct wish *wish = &w->turns->wish[index];
    double level = wish->is_size && c->z[0] + c->z[1] < 0 ? -wish->level : wish->level;
    double guess = c->at[0] + (c->at[1] - c->at[0]) * (level - c->z[0]) / (c->z[1] - c->z[0]);
    const uint32_t number = places_add(w, TURNS_LEVEL, c->node, k);
    struct place *p = &w->place[number - 1];
    places_bound(p, guess, c->at[0], c->at[1], c->z[0] > level);
    p->wish = (uint16_t)index;
    p->level = level;
}

/* Follows the condition from node to node. */
static struct seen watch_condition(struct turns_work *w, const struct wish *wish, size_t k,
                                   int side)
{
    struct seen seen = {.side = side, .first = {.node = NONE}, .last = {.node = NONE}};
    double z = z_at(w, wish->from, k);
    for (size_t n = wish->from; n < wish->to; n++) {
        double at = 0, next = z_at(w, n + 1, k);
        const struct place *t = w->turn[n * LANES + k] != 0 ? places_first(w, n, k) : NULL;
        for (; t != NULL; t = places_next(w, t)) {
            const struct crossing leg = {n, {z, t->z}, {at, t->at}};
            side = side_of(w, wish, n, k, t->z);
            w->is_left[k] |= side == 0;
            pass_crossing(wish, &seen, side, &leg);
            z = t->z;
            at = t->at;
        }
        side = side_of(w, wish, n + 1, k, next);
        w->is_left[k] |= side == 0;
        if (side != seen.side || wish->is_size) {
            const struct crossing leg = {n, {z, next}, {at, 1}};
            pass_crossing(wish, &seen, side, &leg);
        }
        z = next;
    }
    return seen;
}

/* What came of a condition goes to the strip, or its crossing is looked for. */
static void put_seen(struct turns_work *w, size_t index, struct strip *strip, size_t point,
                     size_t k, int begins, const struct seen *seen)
{
    const struct wish *wish = &w->turns->wish[index];
    const struct part *part = w->turns->parts->part;
    int ends = seen->side > 0 && !wish->is_passage;
    const struct crossing *c = wish->kind == OBSERVE_FIRST ? &seen->first : &seen->last;
    if (wish->kind == OBSERVE_COUNT)
        put_answer(strip, wish, point, seen->count + begins, 0);
    else if (wish->kind == OBSERVE_FIRST && begins)
        put_answer(strip, wish, point, part[wish->from].t0, 0);
    else if (wish->kind == OBSERVE_LAST && ends)
        put_answer(strip, wish, point, part[wish->to - 1].t1, 0);
    else if (c->node != NONE)
        want_crossing(w, index, k, c);
    else
        put_answer(strip, wish, point, NAN, 0);
}

static void follow_condition(struct turns_work *w, size_t index, struct strip *strip, size_t point,
                             size_t k)
{
    const struct wish *wish = &w->turns->wish[index];
    int side = side_of(w, wish, wish->from, k, z_at(w, wish->from, k));
    side = side != 0 ? side : side_after(w, wish, k);
    const struct seen seen = watch_condition(w, wish, k, side);
    w->is_left[k] |= side == 0;
    if (!w->is_left[k])
        put_seen(w, index, strip, point, k, side > 0 && !wish->is_passage, &seen);
}

/* Between the nodes n and n + 1; -1: nowhere. */
static struct crossing crossing_at(const struct turns_work *w, double node, size_t k)
{
    struct crossing c = {.node = NONE, .at = {0, 1}};
    if (node < 0)
        return c;
    c.node = (size_t)node;
    c.z[0] = z_at(w, c.node, k);
    c.z[1] = z_at(w, c.node + 1, k);
    return c;
}

/* Lane k's passes as what is seen of the condition: it holds above its level, or below. */
static struct seen read_passes(const struct turns_work *w, const struct wish *wish, size_t k)
{
    const struct turns_passes *p = &w->passes;
    int up = wish->sign > 0, ends = p->ends[k] != 0;
    double first = up ? p->first_up[k] : p->first_down[k];
    double last = up ? p->last_down[k] : p->last_up[k];
    double count = up ? p->ups[k] : p->downs[k];
    if (wish->is_passage) {
        double other = up ? p->first_down[k] : p->first_up[k];
        first = first < 0 || (other >= 0 && other < first) ? other : first;
        last = find_greater(p->last_up[k], p->last_down[k]);
        count = p->ups[k] + p->downs[k];
    }
    return (struct seen){ends == up ? 1 : -1, (int)count, crossing_at(w, first, k),
                         crossing_at(w, last, k)};
}

void conditions_put(struct turns_work *w, size_t index, struct strip *strip, const uint16_t *at,
                    size_t n)
{
    const struct wish *wish = &w->turns->wish[index];
    uint32_t slow = w->loops->pass(&w->way, wish->from, wish->to, wish->is_size, wish->level,
                                   w->error, &w->passes);
    for (size_t i = 0; i < w->places && wish->level != 0; i++)
        slow |= (uint32_t)(w->place[i].aim == TURNS_TURN) << w->place[i].lane;
    for (size_t k = 0; k < n; k++) {
        if (w->is_left[k])
            continue;
        if (slow >> k & 1) {
            follow_condition(w, index, strip, at[k], k);
            continue;
        }
        const struct seen seen = read_passes(w, wish, k);
        int begins = (w->passes.begins[k] != 0) == (wish->sign > 0) && !wish->is_passage;
        put_seen(w, index, strip, at[k], k, begins, &seen);
    }
}
