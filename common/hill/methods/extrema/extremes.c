/* The largest and least z, or |z|. */
#include "common/hill/methods/extrema/internal.h"

/* y of the wish. */
static double value_of(const struct wish *wish, double z)
{
    return wish->is_size ? fabs(z) : wish->sign * z;
}

/* The largest or least y where z is between `low` and `high`, both of which it is somewhere. */
static double best_of(const struct wish *wish, double low, double high)
{
    int is_max = wish->kind == OBSERVE_MAX;
    if (wish->is_size)
        return is_max ? find_greater(-low, high) : low > 0 ? low : high < 0 ? -high : 0;
    return is_max == (wish->sign > 0) ? wish->sign * high : wish->sign * low;
}

/* Lists the turns of an extreme that may be further out than any node, where these are on both
 * sides of 0: maxima of |z|; else they may be minima. The lane's error is that at the end, which
 * may far exceed that of an early turn, so it only widens the search. */
void extremes_find(struct turns_work *w, size_t index)
{
    const struct wish *wish = &w->turns->wish[index];
    struct turns_tops *t = &w->tops[index];
    int out = (wish->kind == OBSERVE_MAX) == (wish->sign > 0) ? 1 : -1, dips = 0;
    _Alignas(64) double above[LANES] = {0};
    int is_least = wish->is_size && wish->kind == OBSERVE_MIN, side = wish->is_size ? 0 : out;
    w->loops->tops(&w->way, wish->from, wish->to, side, t);
    for (size_t k = 0; k < w->way.lanes; k++) {
        double best = wish->is_size ? find_greater(-t->low[k], t->high[k])
                      : out > 0     ? t->high[k]
                                    : -t->low[k];
        double least = t->low[k] > 0 ? t->low[k] : t->high[k] < 0 ? -t->high[k] : -INFINITY;
        double e = w->error[k];
        int is_dip = is_least || best < 0;
        w->beyond[k] = is_dip ? INFINITY : find_greater(best, t->sure[k]) - e;
        w->below[k] = is_dip ? least - e : -INFINITY;
        above[k] = is_dip ? least + e : -INFINITY;
        dips |= is_dip;
    }
    w->loops->choose(&w->way, wish->from, wish->to, side, t, w->beyond, NULL, w->found);
    if (dips)
        w->loops->dips(&w->way, wish->from, wish->to, w->below, above, w->found);
}

/* Whether a value of z in interval n may be better than `best`, given its error. The test with the
 * lane's largest error is much cheaper. */
static bool may_be_best(const struct turns_work *w, const struct wish *wish, size_t n, size_t k,
                        double z, double best)
{
    const double out = wish->kind == OBSERVE_MAX ? 1 : -1, y = out * value_of(wish, z);
    return !(y + w->error[k] <= out * best) && y + error_at(w, n, k) > out * best;
}

static bool is_turn_within(const struct place *p, const struct wish *wish)
{
    return p->aim == TURNS_TURN && p->node >= wish->from && p->node < wish->to;
}

/* The best value is off by no more than the largest error of any; where that is too much, by those
 * that matter. The errors never decrease, so the last of those decides. `at_nodes` is the best
 * value at the nodes alone, which are searched only if it comes near. */
static void find_errors(const struct turns_work *w, const struct wish *wish, size_t lanes,
                        const double *best, const double *at_nodes, double *error)
{
    const double out = wish->kind == OBSERVE_MAX ? 1 : -1;
    size_t end[LANES] = {0}; /* of the last interval that matters */
    uint32_t inexact = 0;
    for (size_t k = 0; k < lanes; k++) {
        error[k] = w->error[k];
        inexact |= (uint32_t)!(error[k] <= 0.1 * w->turns->ivp->tolerance * (1 + fabs(best[k])))
                   << k;
    }
    for (const struct place *p = w->place; inexact != 0 && p < w->place + w->places; p++)
        if (is_turn_within(p, wish) && p->node >= end[p->lane] &&
            may_be_best(w, wish, p->node, p->lane, p->z, best[p->lane]))
            end[p->lane] = p->node + 1;
    for (; inexact != 0; inexact &= inexact - 1) {
        const size_t k = (size_t)__builtin_ctz(inexact);
        const bool is_near = !(out * at_nodes[k] + w->error[k] <= out * best[k]);
        for (size_t n = wish->to; is_near && n-- > wish->from && n >= end[k];)
            if (may_be_best(w, wish, n, k, z_at(w, n + 1, k), best[k]) ||
                may_be_best(w, wish, n, k, z_at(w, n, k), best[k]))
                end[k] = n + 1;
        error[k] = end[k] > 0 ? error_at(w, end[k] - 1, k) : 0;
    }
}

static void put_extremum(struct strip *strip, const struct wish *wish, size_t point, double y,
                         double error)
{
    if (wish->is_square) {
        error = (2 * y + error) * error + DBL_EPSILON * y * y;
        y *= y;
    }
    if (fabs(wish->factor) != 1)
        error = fabs(wish->factor) * (error + DBL_EPSILON * fabs(y));
    put_answer(strip, wish, point, wish->factor * y, error);
}

void extremes_put(struct turns_work *w, size_t index, struct strip *strip, const uint16_t *at,
                  size_t n)
{
    const struct wish *wish = &w->turns->wish[index];
    double allowed = w->turns->allowed, *low = w->tops[index].low;
    double *high = w->tops[index].high;
    double best[LANES], at_nodes[LANES], found[LANES];
    for (size_t k = 0; k < n; k++)
        at_nodes[k] = best_of(wish, low[k], high[k]);
    for (size_t i = 0; i < w->places; i++) {
        const struct place *p = &w->place[i];
        if (!is_turn_within(p, wish))
            continue;
        low[p->lane] = find_lesser(p->z, low[p->lane]);
        high[p->lane] = find_greater(p->z, high[p->lane]);
    }
    for (size_t k = 0; k < n; k++)
        best[k] = best_of(wish, low[k], high[k]);
    find_errors(w, wish, n, best, at_nodes, found);
    for (size_t k = 0; k < n; k++) {
        int changes = wish->is_size && wish->kind == OBSERVE_MIN && low[k] <= 0 && high[k] >= 0;
        double error = changes ? 0 : found[k] + w->rest[k];
        put_extremum(strip, wish, at[k], best[k], error);
        w->is_left[k] |= !(error <= allowed * (1 + fabs(best[k])));
    }
}
