/* See jump_search.h. A *source* is an operation that jumps where its *inner function* reaches a
 * *level*, as floor does at the integers. Newton's method finds those places, and the function is
 * then compared on both sides of each. */
#include "common/model/analysis/jump_search.h"

#include "common/base/extremes.h"
#include "common/base/search.h"
#include "common/model/table_knots.h"
#include "common/model/table_value.h"

/* Smaller jumps come from rounded coefficients and truncated tails. */
static constexpr double JUMP_SHARE = 1e-4;
/* The small jumps of a finely sampled table count once they add up to this share of its range. */
static constexpr double TOTAL_SHARE = 0.1;
/* The sides of a jump are taken at this relative distance, which exceeds the rounding errors. */
static constexpr double SIDE_DISTANCE = 0x1p-44;
/* A jump within this relative distance of an end of the interval lies on that end. */
static constexpr double END_DISTANCE = 0x1p-40;
/* Across a jump, the difference keeps this share of that over a four times longer distance. */
static constexpr double PERSISTENCE = 0.9;
/* Newton's method starts at irrational places, since a kink has no slope to follow. */
static constexpr double IRRATIONAL = 0.7319508075688772;

enum {
    STARTS = 27,
    ITERATIONS_MAX = 16,
    /* Of evenly spaced levels, this many are tried on each side of the first value. */
    BOUNDED_LEVELS = 512,
    UNBOUNDED_LEVELS = 4,
    /* A range comes from samples that approach the jump, and if necessary from evenly spaced ones.
     */
    FEW_SAMPLES = 8,
    NEAR_SAMPLES = 48,
    EVEN_SAMPLES = 4096,
};

struct source {
    struct evaluator *inner; /* and its slope */
    bool is_affine;
    /* The levels are either listed in increasing order, or they are offset + k for all integers k.
     */
    double *level, offset;
    size_t level_count;
};

struct jump_search {
    struct evaluator *function; /* and the gate */
    struct source *source;
    size_t source_count;
    bool has_moving_jumps;
};

/* ---- sources ---- */

/* The pieces of a fitted table differ by its errors. Markov's inequality bounds their derivatives.
 */
static bool is_fitting_error(const struct model_table *t, unsigned order, size_t knot)
{
    if (t->error == nullptr || knot == 0 || knot == t->pieces)
        return false;
    const double x = t->breakpoint[knot];
    double limit = 0;
    for (size_t i = knot - 1; i <= knot; i++) {
        double error = 4 * t->error[i];
        for (unsigned k = 0; k < order; k++)
            error *= 2 * (double)(t->terms * t->terms) / (t->breakpoint[i + 1] - t->breakpoint[i]);
        limit += error;
    }
    return fabs(table_value(t, order, x) - table_value(t, order, nextafter(x, -INFINITY))) <= limit;
}

/* Appends the knots of one argument at which the table jumps, as doubles. */
static void list_knots(const struct model_table *t, unsigned order, int axis, struct buf *out)
{
    const struct model_table along = table_axis(t, axis);
    for (size_t knot = 0; knot <= along.pieces; knot++)
        if (table_knots_jump_at(t, axis, node_table_order(order, axis), knot) &&
            !is_fitting_error(t, order, knot))
            buf_add(out, &along.breakpoint[knot], sizeof(double));
}

/* The magnitude is a source because of x/abs(x). */
bool jump_search_is_source(const struct expr_graph *g, const struct model_table *table, node_id n)
{
    const struct expr_node *x = &g->node[n];
    struct buf knots AUTO_FINI = {};
    if ((x->uses & USES_TIME) == 0)
        return false;
    for (int axis = 0; x->op == NODE_TABLE && axis < table_count_arguments(&table[x->index]);
         axis++)
        list_knots(&table[x->index], x->order, axis, &knots);
    return knots.len > 0 || node_op_jumps(x->op) || x->op == NODE_ABS;
}

/* Takes the levels. */
static void add_source(struct jump_search *s, struct model *m, node_id inner, struct buf levels,
                       double offset)
{
    struct expr_graph *g = &m->graph;
    const node_id argument = node_variable(g, NODE_TIME, 0);
    const node_id root[] = {inner, node_derivative(g, inner, argument)};
    if (node_is(g, root[1], 0)) {
        buf_fini(&levels);
        return;
    }
    s->has_moving_jumps |= (g->node[inner].uses & USES_STATE) != 0;
    s->source = mem_resize(s->source, s->source_count + 1, sizeof *s->source);
    s->source[s->source_count++] =
        (struct source){evaluator_create(m, root, 2), node_is_affine(g, &inner, 1, &argument, 1),
                        (double *)(void *)levels.data, offset, levels.len / sizeof(double)};
}

static void add_sources(struct jump_search *s, struct model *m, struct expr_node x)
{
    if (x.op == NODE_TABLE) {
        for (int axis = 0; axis < table_count_arguments(&m->table[x.index]); axis++) {
            struct buf knots = {};
            list_knots(&m->table[x.index], x.order, axis, &knots);
            if (knots.len > 0)
                add_source(s, m, axis == 0 ? x.a : x.b, knots, 0);
        }
        return;
    }
    struct buf levels = {};
    if (x.op != NODE_FLOOR && x.op != NODE_CEIL && x.op != NODE_ROUND && x.op != NODE_MOD)
        buf_add(&levels, &(double){0}, sizeof(double));
    add_source(s, m, x.op == NODE_MOD ? node_div(&m->graph, x.a, x.b) : x.a, levels,
               x.op == NODE_ROUND ? 0.5 : 0);
}

struct jump_search *jump_search_create(struct model *m, node_id function, node_id gate)
{
    struct jump_search *s = mem_alloc(1, sizeof *s);
    FOR_REACHABLE (n, &m->graph, &function, 1)
        if (jump_search_is_source(&m->graph, m->table, n))
            add_sources(s, m, m->graph.node[n]);
    s->function = evaluator_create(m, (node_id[]){function, gate}, 2);
    return s;
}

void jump_search_destroy(struct jump_search *s)
{
    for (size_t k = 0; k < s->source_count; k++) {
        evaluator_destroy(s->source[k].inner);
        mem_free(s->source[k].level);
    }
    evaluator_destroy(s->function);
    mem_free(s->source);
    mem_free(s);
}

bool jump_search_has_moving_jumps(const struct jump_search *s)
{
    return s->has_moving_jumps;
}

/* ---- places ---- */

struct run {
    const struct jump_search *search;
    struct evaluator_inputs in;
    struct jump_interval interval;
    double range; /* of the function, as far as it has been sampled */
};

/* The two nodes of an evaluator at some arguments. */
struct samples {
    double *value, *second, *error; /* the first array owns the others */
};

static struct samples take_samples(const struct run *r, const struct evaluator *e, const double *u,
                                   size_t n)
{
    double *all = mem_alloc(4 * n + 1, sizeof *all);
    struct evaluator_inputs in = r->in;
    in.time = (struct variable_values){u, nullptr, 1};
    evaluator_run(e, &in, n, (double *[]){all, all + n}, (double *[]){all + 2 * n, all + 3 * n});
    return (struct samples){all, all + n, all + 2 * n};
}

static bool is_bounded(struct jump_interval x)
{
    return isfinite(x.high - x.low);
}

/* Returns the number of starts. The first is the first value. Without bounds, they cover all usual
 * magnitudes. */
static size_t list_starts(const struct source *s, struct jump_interval x, double u[STARTS])
{
    u[0] = isfinite(x.first) ? x.first : IRRATIONAL;
    u[1] = x.low;
    u[2] = x.high;
    if (s->is_affine && (is_bounded(x) || s->level_count > 0))
        return is_bounded(x) ? 3 : 1;
    for (int k = is_bounded(x) ? 3 : 1; k < STARTS; k++)
        u[k] = is_bounded(x) ? x.low + (x.high - x.low) * (k - 3 + IRRATIONAL) / (STARTS - 3)
                             : ldexp(k % 2 == 0 ? IRRATIONAL : -IRRATIONAL, (k - 1) / 2 * 4 - 24);
    return STARTS;
}

static double find_nearest_level(const struct source *s, double value)
{
    if (s->level_count == 0)
        return s->offset + round(value - s->offset);
    const size_t i =
        SEARCH_FIRST(1, s->level_count, k, value >= s->level[k - 1] / 2 + s->level[k] / 2);
    return s->level[i - 1];
}

/* Appends, as doubles, the levels that an inner function with these values may reach. */
static void list_levels(const struct source *s, const double *value, size_t n, bool has_bounds,
                        struct buf *out)
{
    double low = has_bounds ? INFINITY : -INFINITY, high = -low;
    for (size_t i = 0; i < n; i++) {
        low = fmin(low, value[i]);
        high = fmax(high, value[i]);
    }
    const int reach = has_bounds ? BOUNDED_LEVELS : UNBOUNDED_LEVELS;
    const size_t count = s->level_count > 0 ? s->level_count : 2 * (size_t)reach + 1;
    const double lowest = find_nearest_level(s, value[0]) - reach;
    for (size_t k = 0; k < count; k++) {
        const double level = s->level_count > 0 ? s->level[k] : lowest + (double)k;
        if (level >= low && level <= high)
            buf_add(out, &level, sizeof level);
    }
}

/* A place at which an inner function is to reach a level. */
struct place {
    double u, level;
    double distance; /* of its sides; NaN if Newton's method has not converged */
};

/* Each start aims at its nearest level, and each level is sought from the nearest start. */
static struct place *list_places(const struct run *r, const struct source *s, size_t *count)
{
    double u[STARTS];
    const size_t n = list_starts(s, r->interval, u);
    double *value AUTO_FREE = take_samples(r, s->inner, u, n).value;
    struct buf levels AUTO_FINI = {};
    list_levels(s, value, n, is_bounded(r->interval), &levels);
    const double *level = (const void *)levels.data;
    const bool is_clear = s->is_affine && is_bounded(r->interval) && levels.len == 0;
    *count = is_clear ? 0 : n + levels.len / sizeof *level;
    struct place *place = mem_alloc(*count + 1, sizeof *place);
    for (size_t i = 0; !is_clear && i < n; i++)
        place[i] = (struct place){u[i], find_nearest_level(s, value[i]), NAN};
    for (size_t k = 0; n + k < *count; k++) {
        size_t best = 0;
        for (size_t i = 1; i < n; i++)
            best = fabs(value[i] - level[k]) < fabs(value[best] - level[k]) ? i : best;
        place[n + k] = (struct place){u[best], level[k], NAN};
    }
    return place;
}

/* Takes one step of Newton's method. Returns whether any place needs another. */
static bool refine_places(const struct run *r, const struct source *s, struct place *place,
                          size_t count)
{
    double *u AUTO_FREE = mem_alloc(count, sizeof *u);
    for (size_t i = 0; i < count; i++)
        u[i] = place[i].u;
    const struct samples inner = take_samples(r, s->inner, u, count);
    bool is_moving = false;
    for (size_t i = 0; i < count; i++) {
        const double step = (inner.value[i] - place[i].level) / inner.second[i];
        const double distance =
            SIDE_DISTANCE * fabs(u[i]) + 16 * inner.error[i] / fabs(inner.second[i]) + 0x1p-900;
        if (fabs(step) <= distance / 4)
            place[i].distance = distance;
        else
            place[i].u -= step;
        is_moving |= isnan(place[i].distance) && isfinite(place[i].u);
    }
    mem_free(inner.value);
    return is_moving;
}

static bool is_inside(struct jump_interval x, struct place p)
{
    const double margin = p.distance + END_DISTANCE * fabs(p.u);
    return p.u - margin > x.low && p.u + margin < x.high;
}

static int compare_places(const void *a, const void *b)
{
    const struct place *p = a, *q = b;
    if (p->u != q->u)
        return p->u < q->u ? -1 : 1;
    return (p->distance > q->distance) - (p->distance < q->distance);
}

/* Returns the owned, distinct places within the interval at which the source switches. */
static struct place *find_places(const struct run *r, const struct source *s, size_t *count)
{
    size_t all, inside = 0;
    struct place *place = list_places(r, s, &all);
    for (int k = 0; all > 0 && k < ITERATIONS_MAX && refine_places(r, s, place, all); k++)
        continue;
    for (size_t i = 0; i < all; i++)
        if (is_inside(r->interval, place[i]))
            place[inside++] = place[i];
    qsort(place, inside, sizeof *place, compare_places);
    *count = 0;
    for (size_t i = 0; i < inside; i++)
        if (*count == 0 || place[i].u - place[*count - 1].u > place[i].distance)
            place[(*count)++] = place[i];
    return place;
}

/* ---- heights ---- */

/* Returns the owned heights of the jumps, which are 0 where the function is continuous. */
static double *measure_jumps(const struct run *r, const struct place *place, size_t count)
{
    static const double offset[] = {-1, 1, -4, 4};
    double *u AUTO_FREE = mem_alloc(4 * count + 1, sizeof *u);
    for (size_t i = 0; i < 4 * count; i++)
        u[i] = place[i / 4].u + offset[i % 4] * place[i / 4].distance;
    const struct samples f = take_samples(r, r->search->function, u, 4 * count);
    double *height = mem_alloc(count + 1, sizeof *height);
    for (size_t k = 0, i = 0; k < count; k++, i += 4) {
        const double difference = fabs(f.value[i + 1] - f.value[i]);
        if (difference > f.error[i] + f.error[i + 1] && f.second[i] != 0 && f.second[i + 1] != 0 &&
            difference > PERSISTENCE * fabs(f.value[i + 3] - f.value[i + 2]))
            height[k] = difference;
    }
    mem_free(f.value);
    return height;
}

static void widen_range(struct run *r, const double *u, size_t n)
{
    double *value AUTO_FREE = mem_alloc(2 * n, sizeof *value);
    struct evaluator_inputs in = r->in;
    in.time = (struct variable_values){u, nullptr, 1};
    evaluator_run(r->search->function, &in, n, (double *[]){value, value + n}, nullptr);
    double low = INFINITY, high = -INFINITY;
    for (size_t i = 0; i < n; i++)
        if (isfinite(value[i])) {
            low = find_lesser(value[i], low);
            high = find_greater(value[i], high);
        }
    r->range = find_greater(high - low, r->range);
}

/* Whether the function's range is at least `needed`, given that the argument passes this place. */
static bool has_range(struct run *r, double place, double needed)
{
    const struct jump_interval x = r->interval;
    const double first = isfinite(x.first) ? x.first : place;
    const double end[] = {x.is_swept ? x.low : first, x.is_swept ? x.high : first};
    r->range = x.is_swept ? r->range : 0;
    for (int n = FEW_SAMPLES; n <= NEAR_SAMPLES && r->range < needed;
         n += NEAR_SAMPLES - FEW_SAMPLES) {
        double near[NEAR_SAMPLES];
        for (int k = 0; k < n; k++)
            near[k] = place + ldexp(end[k % 2] - place, -(k / 2));
        widen_range(r, near, (size_t)n);
    }
    if (r->range < needed && x.is_swept) {
        double *even AUTO_FREE = mem_alloc(EVEN_SAMPLES, sizeof *even);
        for (int k = 0; k < EVEN_SAMPLES; k++)
            even[k] = x.low + (x.high - x.low) * k / (EVEN_SAMPLES - 1);
        widen_range(r, even, EVEN_SAMPLES);
    }
    return r->range >= needed;
}

static bool has_jump(struct run *r, const struct source *s)
{
    size_t count;
    struct place *place AUTO_FREE = find_places(r, s, &count);
    if (count == 0)
        return false;
    double *height AUTO_FREE = measure_jumps(r, place, count), total = 0;
    for (size_t k = 0; k < count; k++) {
        total += s->level_count > 1 ? height[k] : 0;
        const double needed = fmax(height[k] / JUMP_SHARE, total / TOTAL_SHARE);
        if (height[k] > 0 && !has_range(r, place[k].u, needed))
            return true;
    }
    return false;
}

bool jump_search_run(const struct jump_search *s, struct evaluator_inputs in,
                     struct jump_interval interval)
{
    struct run r = {s, in, interval, 0};
    for (size_t k = 0; k < s->source_count && interval.low < interval.high; k++)
        if (has_jump(&r, &s->source[k]))
            return true;
    return false;
}
