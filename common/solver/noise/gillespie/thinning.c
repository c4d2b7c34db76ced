/* See thinning.h. */
#include "common/solver/noise/gillespie/thinning.h"

#include "common/base/extremes.h"
#include "common/solver/stepping/timeline.h"

#define FACTOR_MAX  1e100 /* a larger range counts as unbounded */
#define WASTE_RATIO 8     /* a candidate is wasted if the bound exceeds the rate by this factor */

/* The shortest window has no bounds, and takes the rates at its centre. This allows a rate such as
 * 1/sqrt(t), as long as that window has hardly any events. */
#define SHORTEST_MARGINS    4
#define SHORTEST_EVENTS_MAX 1e-5

#define NODE_NS  20  /* of one interval operation */
#define ROUND_NS 600 /* for 64 paths, without the code of the rates */

enum {
    WASTED_MAX = 3,    /* candidates since the last event, after which the window shrinks ... */
    SHRINK_FACTOR = 4, /* ... by this factor */
    STALLS_MAX = 256,  /* shortest windows in a row */
};

struct window {
    double length;
    int wasted;
    int stalls; /* 0 unless it is a shortest window */
};

struct thinning {
    struct level *level;
    struct jump_round *round;
    const struct thinning_code *code;
    struct timeline timeline;
    path_row *rates;           /* [rate_count] at the candidates */
    double **value_rows;       /* [factor] */
    struct value_range *range; /* [node] over the times `evaluated` */
    struct value_range evaluated;
    struct value_range inside; /* the epoch without its margins */
    double begin;
    struct window first, window[PATH_LANES];
};

static double *find_row(const struct thinning *t, size_t factor, size_t which)
{
    return t->level->rows[t->code->first_row + FACTOR_ROWS * factor + which];
}

struct thinning *thinning_create(struct level *l, struct jump_round *round)
{
    const struct thinning_code *code = &l->scheme->jumps.thinning;
    if (code->rate_count == 0)
        return NULL;
    struct thinning *t = mem_alloc(1, sizeof *t);
    *t = (struct thinning){.level = l, .round = round, .code = code};
    timeline_init(&t->timeline, &l->scheme->prepared.switches);
    t->timeline.point.parameter = l->mesh->parameter;
    t->rates = path_rows_create(code->rate_count);
    t->range = mem_alloc(l->scheme->sde.graph->count, sizeof *t->range);
    t->value_rows = (double **)mem_alloc(code->factors.count, sizeof *t->value_rows);
    for (size_t j = 0; j < code->factors.count; j++)
        t->value_rows[j] = find_row(t, j, FACTOR_VALUE);
    return t;
}

void thinning_destroy(struct thinning *t)
{
    if (t == NULL)
        return;
    timeline_fini(&t->timeline);
    mem_free(t->rates);
    mem_free(t->range);
    mem_free((void *)t->value_rows);
    mem_free(t);
}

/* ---- windows ---- */

static double keep_inside(const struct thinning *t, double time)
{
    return find_lesser(find_greater(time, t->inside.low), t->inside.high);
}

/* Finds the ranges of the factors, and returns whether they are bounded. A factor that is undefined
 * or huge throughout may be in an unused branch, and a shorter window would not help. */
static bool find_ranges(struct thinning *t, double from, double to)
{
    const struct level *l = t->level;
    if (from != t->evaluated.low || to != t->evaluated.high) {
        const struct evaluator_inputs in = {.state = t->timeline.state, .parameter = l->parameter};
        t->evaluated = (struct value_range){from, to};
        intervals_evaluate(l->scheme->sde.model, &t->code->parts, &in, t->evaluated, t->range);
        l->mesh->scan.pace->work_ns += NODE_NS * (double)t->code->parts.count;
    }
    for (size_t j = 0; j < t->code->factors.count; j++) {
        const struct value_range r = t->range[t->code->factors.node[j]];
        if (r.high - r.low > FACTOR_MAX * find_greater(find_greater(r.low, -r.high), 1))
            return false;
    }
    return true;
}

/* Shortens a window until the factors are bounded, and leaves their ranges in t->range. */
static void fit_window(struct thinning *t, struct window *w, double from)
{
    const double shortest = SHORTEST_MARGINS * time_scan_margin(&t->level->mesh->scan, from);
    w->length = find_lesser(w->length, t->round->end - from);
    while (w->length > shortest && !find_ranges(t, from, from + w->length))
        w->length /= SHRINK_FACTOR;
    w->wasted = 0;
    w->stalls = w->length > shortest ? 0 : w->stalls + 1;
    if (w->stalls > 0) {
        const double centre = keep_inside(t, from + shortest / 2);
        w->length = shortest;
        find_ranges(t, centre, centre);
    }
}

static void open_window(struct thinning *t, size_t lane, double from)
{
    struct window *w = &t->window[lane];
    fit_window(t, w, from);
    t->round->horizon[lane] = w->length < t->round->end - from ? from + w->length : INFINITY;
    for (size_t j = 0; j < t->code->factors.count; j++) {
        find_row(t, j, FACTOR_LOW)[lane] = t->range[t->code->factors.node[j]].low;
        find_row(t, j, FACTOR_HIGH)[lane] = t->range[t->code->factors.node[j]].high;
    }
}

/* The probe avoids the centre, where a symmetric function might touch a threshold. */
void thinning_begin_epoch(struct thinning *t, double begin)
{
    const struct mesh *mesh = t->level->mesh;
    const double end = t->round->end, length = end - begin;
    t->timeline.initial_time = mesh->scan.from;
    t->timeline.final_time = mesh->scan.to;
    timeline_probe(&t->timeline, begin + M_LOG10E * length);
    t->inside.low = begin + find_lesser(time_scan_margin(&mesh->scan, begin), length / 4);
    t->inside.high = end - mesh_find_margin(mesh, begin, length);
    t->evaluated.low = NAN;
    t->begin = begin;
    t->first = (struct window){.length = length};
    fit_window(t, &t->first, begin);
}

void thinning_start_lane(struct thinning *t, size_t lane)
{
    t->window[lane] = t->first;
    open_window(t, lane, t->begin);
}

/* ---- candidates ---- */

/* The round has replaced the bounds by their cumulative sums. */
static double find_total(const struct jump_round *r, size_t lane)
{
    return r->rate[r->rate_count - 1][lane];
}

static void evaluate_rates(struct thinning *t, path_set lanes)
{
    const struct level *l = t->level;
    struct jump_round *r = t->round;
    path_row time;
    for (size_t k = 0; k < PATH_LANES; k++)
        time[k] = keep_inside(t, r->time[k]);
    const struct evaluator_inputs in = {{time, NULL, 1}, t->timeline.state, l->parameter, NULL};
    evaluator_run(t->code->values, &in, PATH_LANES, t->value_rows, NULL);
    l->run(t->code->rates, 1, *l->rows, *t->rates, NULL);
    l->mesh->scan.pace->work_ns += ROUND_NS + NODE_NS * (double)t->code->parts.count;
    const double *zero = l->rows[l->scheme->row.variate];
    for (size_t j = 0; j < t->code->rate_count; j++)
        FOR_PATHS (k, lanes & ~l->kernel->find_less(zero, t->rates[j]))
            if (!(t->rates[j][k] + RATE_ROUNDING * find_total(r, k) >= -r->negligible_rate))
                r->invalid |= path_bit(k);
}

/* The target that chose the channel is uniform within its bound, so it also decides the test. */
static bool test_candidate(struct thinning *t, size_t lane)
{
    const struct jump_round *r = t->round;
    const size_t c = (size_t)r->choice[lane], j = t->level->scheme->jumps.channel[c].thinned_rate;
    const double below = c > 0 ? r->rate[c - 1][lane] : 0;
    struct window *w = &t->window[lane];
    if (j == NO_INDEX || r->target[lane] - below < t->rates[j][lane]) {
        w->wasted = 0;
        return true;
    }
    w->wasted += WASTE_RATIO * t->rates[j][lane] < r->rate[c][lane] - below;
    return false;
}

path_set thinning_reject(struct thinning *t, path_set lanes)
{
    struct jump_round *r = t->round;
    path_set rejected = 0;
    evaluate_rates(t, lanes);
    FOR_PATHS (k, lanes & ~r->halted) {
        struct window *w = &t->window[k];
        const bool has_ended = r->choice[k] == (int64_t)r->rate_count;
        if (w->stalls > 0 &&
            (w->stalls > STALLS_MAX || w->length * find_total(r, k) > SHORTEST_EVENTS_MAX))
            r->invalid |= path_bit(k);
        if (!has_ended && test_candidate(t, k))
            continue;
        rejected |= path_bit(k);
        r->choice[k] = (int64_t)r->rate_count;
        if (has_ended || w->wasted >= WASTED_MAX) {
            w->length = has_ended ? 2 * w->length : w->length / SHRINK_FACTOR;
            open_window(t, k, r->time[k]);
        }
    }
    return rejected;
}
