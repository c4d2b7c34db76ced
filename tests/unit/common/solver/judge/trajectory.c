/* See trajectory.h. The variables are the states, t, p, the modes, and one integral for each mean.
 * Steps end at the job's times, the table's breakpoints, the start of a transient, the zeros of the
 * switches and the events. */
#include "tests/unit/common/solver/judge/trajectory.h"

#include <float.h>
#include <math.h>
#include <string.h>

enum {
    COLUMNS = 7, /* of the extrapolation, whose order is twice that */
    STEPS_MAX = 20000,
    FIRINGS_MAX = 600,
    DEPTH_MAX = 24, /* of the search for turning points in a step */
    BISECTIONS_MAX = 64,
    VARIABLES = 2 * RANDOM_STATES + 2 + RANDOM_QUANTITIES,
};

#define LOCAL_TOLERANCE      1e-16L /* for the second best column */
#define TIME_TOLERANCE       1e-18L
#define TIME_ROUNDING        0x1p-64L
#define CLOSED_FORM_ROUNDING 0x1p-60L /* its terms are of order 1, and may cancel */
#define SLOPE_SPACING        0x1p-22L

struct state {
    long double x[VARIABLES];
};

struct solution {
    const struct random_job *job;
    struct formula_pool pool;
    const char *name[2 * RANDOM_STATES + 2];
    size_t time, variables; /* the index of t, which p, the modes and the integrals follow */
    struct formula *rhs[VARIABLES];
    struct formula *mode[RANDOM_STATES],
        *closed_form[RANDOM_STATES]; /* replace rhs of the states */
    struct formula *node[RANDOM_QUANTITIES], *condition[RANDOM_QUANTITIES];
    struct formula *when[RANDOM_EVENTS], *reset[RANDOM_EVENTS];
    size_t integral[RANDOM_QUANTITIES];
    bool holds[RANDOM_QUANTITIES];
    struct state now;
    long double slope_spacing; /* of the central differences in this step */
    size_t reached;            /* the last of the job's times so far */
    int firings;
    struct reference_outputs *out;
};

static long double value_of(const struct solution *s, const struct formula *f,
                            const struct state *y)
{
    return formula_value(&s->pool, f, y->x);
}

/* ---- one step ---- */

/* Sets the modes and the states from the time, if the job has a closed form. */
static void apply_closed_form(const struct solution *s, struct state *y)
{
    for (size_t i = 0; i < s->job->mode_count; i++)
        y->x[s->time + 2 + i] = value_of(s, s->mode[i], y);
    for (size_t i = 0; i < s->job->mode_count; i++)
        y->x[i] = value_of(s, s->closed_form[i], y);
}

static long double rate_of(const struct solution *s, size_t i, const struct state *y)
{
    return s->rhs[i] != NULL ? value_of(s, s->rhs[i], y) : i == s->time;
}

static void find_rates(const struct solution *s, const struct state *y, struct state *rate)
{
    for (size_t i = 0; i < s->variables; i++)
        rate->x[i] = rate_of(s, i, y);
}

/* The increment over h, in an even number of substeps. */
static void apply_midpoint_rule(const struct solution *s, const struct state *first_rate,
                                long double h, int parts, struct state *change)
{
    const long double substep = h / parts;
    struct state odd, y = s->now; /* `change` holds the increments after even substeps */
    for (size_t i = 0; i < s->variables; i++) {
        odd.x[i] = substep * first_rate->x[i];
        change->x[i] = 0;
    }
    for (int n = 1; n < parts; n++) {
        const struct state *middle = n % 2 == 1 ? &odd : change;
        struct state *next = n % 2 == 1 ? change : &odd;
        for (size_t i = 0; i <= s->time; i++) /* no rate depends on an integral */
            y.x[i] = s->now.x[i] + middle->x[i];
        apply_closed_form(s, &y);
        for (size_t i = 0; i < s->variables; i++)
            if (i != s->time + 1)
                next->x[i] += 2 * substep * rate_of(s, i, &y);
    }
}

/* The sizes of the terms that cancel in each rate, from its response to scaled states. At an
 * equilibrium a rate consists of their rounding errors, which no step size can resolve. */
static void measure_terms(const struct solution *s, const struct state *rate, struct state *size)
{
    struct state scaled = s->now;
    for (size_t i = 0; i < s->time; i++)
        scaled.x[i] *= 1 + SLOPE_SPACING;
    find_rates(s, &scaled, size);
    for (size_t i = 0; i < s->variables; i++)
        size->x[i] = fabsl(size->x[i] - rate->x[i]) / SLOPE_SPACING;
}

/* Finds the state after a time h. Returns whether it is accurate. */
static bool advance(const struct solution *s, long double h, struct state *y)
{
    struct state rate, terms, table[COLUMNS];
    /* No step is more accurate than the times at which it evaluates the right-hand side. */
    const long double tolerance = LOCAL_TOLERANCE + 4 * TIME_ROUNDING * fabsl(s->now.x[s->time]);
    bool is_accurate = true;
    *y = s->now;
    if (s->job->mode_count > 0 && s->variables == s->time + 2 + s->job->mode_count) {
        y->x[s->time] += h; /* there is no mean to integrate */
        apply_closed_form(s, y);
        return true;
    }
    find_rates(s, &s->now, &rate);
    measure_terms(s, &rate, &terms);
    for (int k = 0; k < COLUMNS; k++) {
        apply_midpoint_rule(s, &rate, h, 2 * k + 2, &table[k]);
        for (int j = k; j-- > 0;) {
            const long double weight = (j + 1.0L) * (j + 1) / ((k - j) * (k + j + 2));
            for (size_t i = 0; i < s->variables; i++)
                table[j].x[i] = table[j + 1].x[i] + weight * (table[j + 1].x[i] - table[j].x[i]);
        }
    }
    for (size_t i = 0; i < s->variables; i++) {
        const long double size = fabsl(y->x[i]) + fabsl(table[0].x[i]) + (i > s->time);
        const long double noise = fmaxl(LDBL_EPSILON * fabsl(h) * terms.x[i], 0); /* not NaN */
        is_accurate &= fabsl(table[0].x[i] - table[1].x[i]) <= tolerance * size + noise;
        y->x[i] += i == s->time ? h : table[0].x[i];
    }
    apply_closed_form(s, y);
    return is_accurate;
}

/* ---- roots within a step ---- */

/* A place in the step that begins at s->now. */
struct place {
    long double h;
    struct state y;
};

/* The derivative of f along the trajectory, by central differences. */
static long double slope_of(const struct solution *s, const struct formula *f,
                            const struct state *y)
{
    struct state rate, ahead = *y, behind = *y;
    find_rates(s, y, &rate);
    for (size_t i = 0; i < s->variables; i++) {
        ahead.x[i] += s->slope_spacing * rate.x[i];
        behind.x[i] -= s->slope_spacing * rate.x[i];
    }
    apply_closed_form(s, &ahead);
    apply_closed_form(s, &behind);
    return (value_of(s, f, &ahead) - value_of(s, f, &behind)) / (2 * s->slope_spacing);
}

typedef long double place_function(const struct solution *s, const struct formula *f,
                                   const struct state *y);

/* The Illinois method. Returns the end of the final bracket that is on b's side. */
static struct place find_root(const struct solution *s, place_function *function,
                              const struct formula *f, struct place a, struct place b)
{
    const long double tolerance = function == slope_of
                                      ? 1e-10L * fabsl(b.h - a.h)
                                      : TIME_TOLERANCE + TIME_ROUNDING * fabsl(b.y.x[s->time]);
    long double at_a = function(s, f, &a.y), at_b = function(s, f, &b.y);
    const bool is_b_positive = at_b > 0;
    for (int i = 0, last = 0; i < 100 && fabsl(b.h - a.h) > tolerance; i++) {
        const long double least = 0.5L * tolerance / fabsl(b.h - a.h);
        const long double share = fminl(fmaxl(at_a / (at_a - at_b), least), 1 - least);
        struct place c = {.h = a.h + share * (b.h - a.h)};
        advance(s, c.h, &c.y);
        const long double at_c = function(s, f, &c.y);
        if ((at_c > 0) == is_b_positive) {
            b = c;
            at_b = at_c;
            at_a *= last > 0 ? 0.5L : 1;
            last = 1;
        } else {
            a = c;
            at_a = at_c;
            at_b *= last < 0 ? 0.5L : 1;
            last = -1;
        }
    }
    return b;
}

/* Places between which a function is monotonic, from the start of a step to its end. */
struct knots {
    struct place place[2 * BISECTIONS_MAX + 3];
    int count, bisections;
};

struct sample {
    struct place place;
    long double value, slope;
};

static struct sample take_sample(const struct solution *s, const struct formula *f, struct place at)
{
    return (struct sample){at, value_of(s, f, &at.y), slope_of(s, f, &at.y)};
}

/* Whether there may be turning points that the signs of the two slopes do not show: next to a slope
 * of zero, as at a start from rest, or in a pair. The derivative of the cubic Hermite interpolant
 * then has a middle Bernstein coefficient of the other sign (Descartes' rule). */
static bool may_hide_turns(const struct solution *s, const struct sample *a, const struct sample *b)
{
    const long double h = b->place.h - a->place.h, first = h * a->slope, last = h * b->slope;
    const long double middle = 3 * (b->value - a->value) - first - last;
    const long double noise =
        16 * LDBL_EPSILON * fabsl(a->value) * (1 + fabsl(h) / s->slope_spacing);
    return fabsl(first) + fabsl(last) + fabsl(middle) > noise && first * last >= 0 &&
           (first * middle <= 0 || last * middle <= 0);
}

/* Adds the knots after a, up to b. */
static void add_knots(const struct solution *s, const struct formula *f, const struct sample *a,
                      const struct sample *b, int depth, struct knots *knots)
{
    if (depth < DEPTH_MAX && knots->bisections < BISECTIONS_MAX && may_hide_turns(s, a, b)) {
        struct place half = {.h = (a->place.h + b->place.h) / 2};
        advance(s, half.h, &half.y);
        const struct sample middle = take_sample(s, f, half);
        knots->bisections++;
        add_knots(s, f, a, &middle, depth + 1, knots);
        add_knots(s, f, &middle, b, depth + 1, knots);
        return;
    }
    if (a->slope * b->slope < 0)
        knots->place[knots->count++] = find_root(s, slope_of, f, a->place, b->place);
    knots->place[knots->count++] = b->place;
}

static void find_knots(const struct solution *s, const struct formula *f, const struct place *end,
                       struct knots *knots)
{
    const struct sample a = take_sample(s, f, (struct place){0, s->now});
    const struct sample b = take_sample(s, f, *end);
    knots->place[0] = a.place;
    knots->count = 1;
    knots->bisections = 0;
    add_knots(s, f, &a, &b, 0, knots);
}

/* Shortens the step to where f first comes to the given side of zero. Returns whether it does. */
static bool cut_at_crossing(const struct solution *s, const struct formula *f, int side,
                            struct place *end)
{
    struct knots knots;
    const struct place *knot = knots.place;
    find_knots(s, f, end, &knots);
    for (int i = 1; i < knots.count; i++) {
        if (side * value_of(s, f, &knot[i - 1].y) <= 0 && side * value_of(s, f, &knot[i].y) > 0) {
            *end = find_root(s, value_of, f, knot[i - 1], knot[i]);
            return true;
        }
    }
    return false;
}

/* ---- quantities ---- */

static void note_transition(struct solution *s, size_t k, const struct state *y, bool is_start)
{
    const enum random_measure measure = s->job->quantity[k].measure;
    long double *value = s->out->value[k];
    const bool rises = s->holds[k] = !s->holds[k];
    if (measure == MEASURE_ZEROS ? !is_start : measure == MEASURE_COUNT && rises)
        ++*value;
    if (measure == MEASURE_LAST || (measure == MEASURE_FIRST && isnan(*value)))
        *value = y->x[s->time];
    if (measure == MEASURE_AT_FIRST && isnan(*value))
        *value = value_of(s, s->node[k], y);
    if (measure == MEASURE_SECTION && rises && !is_start) {
        memmove(value, value + 1, (RANDOM_SECTION - 1) * sizeof *value);
        value[RANDOM_SECTION - 1] = value_of(s, s->node[k], y);
    }
}

static void follow_condition(struct solution *s, size_t k, const struct place *end)
{
    const struct formula *f = s->condition[k];
    const bool is_start = s->now.x[s->time] == s->job->time[s->job->quantity[k].first_time];
    struct knots knots;
    const struct place *knot = knots.place;
    find_knots(s, f, end, &knots);
    for (int i = 0; i < knots.count; i++) {
        if ((value_of(s, f, &knot[i].y) > 0) == s->holds[k])
            continue;
        const struct place root = i > 0 ? find_root(s, value_of, f, knot[i - 1], knot[i]) : *knot;
        note_transition(s, k, &root.y, is_start && i == 0);
    }
    if (s->holds[k] && s->job->quantity[k].measure == MEASURE_LAST)
        s->out->value[k][0] = end->y.x[s->time];
}

static void measure_step(struct solution *s, size_t k, const struct place *end)
{
    const struct random_quantity *q = &s->job->quantity[k];
    long double *value = s->out->value[k];
    struct knots knots;
    if (s->reached < q->first_time)
        return;
    if (q->measure == MEASURE_MAX || q->measure == MEASURE_MIN) {
        find_knots(s, s->node[k], end, &knots);
        for (int i = 0; i < knots.count; i++)
            *value = (q->measure == MEASURE_MAX ? fmaxl : fminl)(
                *value, value_of(s, s->node[k], &knots.place[i].y));
    } else if (q->measure == MEASURE_MEAN) {
        *value = end->y.x[s->integral[k]] / (end->y.x[s->time] - s->job->time[q->first_time]);
    } else if (q->measure >= MEASURE_FIRST && q->measure <= MEASURE_SECTION) {
        follow_condition(s, k, end);
    } else if (q->measure == MEASURE_END) {
        *value = end->y.x[s->time];
    }
}

static void measure_time(struct solution *s)
{
    for (size_t k = 0; k < s->job->quantity_count; k++) {
        const struct random_quantity *q = &s->job->quantity[k];
        if (q->measure == MEASURE_SERIES)
            s->out->value[k][s->reached] = value_of(s, s->node[k], &s->now);
        if (q->measure == MEASURE_VALUE && s->reached == RANDOM_TIMES - 1)
            s->out->value[k][0] = value_of(s, s->node[k], &s->now);
        if (q->measure == MEASURE_MEAN && s->reached == q->first_time)
            s->now.x[s->integral[k]] = 0;
    }
}

/* ---- the whole trajectory ---- */

static struct formula *parse_unless_empty(struct solution *s, const char *text)
{
    return text[0] != '\0' ? formula_parse(&s->pool, text) : NULL;
}

static void prepare_closed_form(struct solution *s)
{
    const struct random_job *job = s->job;
    for (size_t i = 0; i < job->mode_count; i++) {
        s->mode[i] = formula_parse(&s->pool, job->mode[i].solution);
        s->name[s->pool.name_count++] = job->mode[i].name;
    }
    for (size_t i = 0; i < job->mode_count; i++)
        s->closed_form[i] = formula_parse(&s->pool, job->state[i].solution);
    s->variables += job->mode_count;
}

static void prepare(struct solution *s, long double p)
{
    const struct random_job *job = s->job;
    s->time = job->state_count;
    s->variables = s->pool.name_count = s->time + 2;
    s->pool.name = s->name;
    s->name[s->time] = "t";
    s->name[s->time + 1] = "p";
    s->now.x[s->time] = job->time[0];
    s->now.x[s->time + 1] = p;
    for (size_t i = 0; i < job->state_count; i++)
        s->name[i] = job->state[i].name;
    prepare_closed_form(s);
    for (size_t i = 0; i < job->state_count; i++) {
        s->rhs[i] = job->mode_count == 0 ? formula_parse(&s->pool, job->state[i].rhs) : NULL;
        s->now.x[i] = value_of(s, formula_parse(&s->pool, job->state[i].start), &s->now);
    }
    for (size_t i = 0; i < job->event_count; i++) {
        s->when[i] = formula_parse(&s->pool, job->event[i].condition);
        s->reset[i] = parse_unless_empty(s, job->event[i].reset);
    }
    for (size_t k = 0; k < job->quantity_count; k++) {
        const enum random_measure measure = job->quantity[k].measure;
        const bool counts =
            measure == MEASURE_COUNT || measure == MEASURE_ZEROS || measure == MEASURE_FIRINGS;
        s->node[k] = parse_unless_empty(s, job->quantity[k].node);
        s->condition[k] = parse_unless_empty(s, job->quantity[k].condition);
        if (measure == MEASURE_MEAN)
            s->rhs[s->integral[k] = s->variables++] = s->node[k];
        for (size_t i = 0; i < RANDOM_TIMES; i++)
            s->out->value[k][i] = counts ? 0 : NAN;
    }
}

/* Chooses the sides and the table's piece. Returns the next time at which a step must end. */
static double begin_step(struct solution *s)
{
    const struct random_job *job = s->job;
    double stop = job->time[s->reached + 1];
    for (size_t i = 0; i < job->piece_count && job->breakpoint[i] <= s->now.x[s->time]; i++) {
        s->pool.piece = job->coefficient[i];
        s->pool.piece_start = job->breakpoint[i];
        stop = fmin(job->time[s->reached + 1], job->breakpoint[i + 1]);
    }
    for (size_t i = 0; i < s->pool.count; i++)
        if (formula_is_switch(&s->pool.node[i]))
            formula_choose_sides(&s->pool, &s->pool.node[i], s->now.x);
    return isfinite(job->transient.duration) && s->now.x[s->time] < job->transient.start
               ? fmin(stop, job->transient.start)
               : stop;
}

/* Returns the longest step in which a transient changes little. */
static long double find_time_scale(const struct solution *s)
{
    const long double elapsed = s->now.x[s->time] - s->job->transient.start;
    return elapsed < 0 ? INFINITY : s->job->transient.duration + elapsed / 4;
}

/* Ends the step at the first switch or event. Returns the event, or RANDOM_EVENTS. */
static size_t cut_step(const struct solution *s, struct place *end)
{
    size_t event = RANDOM_EVENTS;
    for (const struct formula *f = s->pool.node; f < s->pool.node + s->pool.count; f++)
        if (formula_is_switch(f))
            cut_at_crossing(s, f->a, -f->side, end);
    for (size_t i = 0; i < s->job->event_count; i++)
        event = cut_at_crossing(s, s->when[i], 1, end) ? i : event;
    return event;
}

/* A reset may make the stop condition true. The trajectory then ends with the state after the
 * reset, which the quantities see. */
static bool stop_after_reset(struct solution *s)
{
    if (s->job->event_count < 2 || !(value_of(s, s->when[1], &s->now) > 0))
        return false;
    begin_step(s);
    for (size_t k = 0; k < s->job->quantity_count; k++)
        measure_step(s, k, &(struct place){0, s->now});
    return true;
}

static bool integrate(struct solution *s, long double longest)
{
    long double length = longest;
    measure_time(s);
    for (int steps = 0; s->reached + 1 < RANDOM_TIMES; steps++) {
        const double stop = begin_step(s);
        const long double left = stop - s->now.x[s->time], scale = find_time_scale(s);
        struct place end = {.h = copysignl(fminl(fabsl(left), fminl(length, scale)), left)};
        s->slope_spacing = SLOPE_SPACING * fminl(scale, 1);
        if (steps == STEPS_MAX || s->firings == FIRINGS_MAX)
            return false;
        if (!advance(s, end.h, &end.y)) {
            length = 0.6L * fabsl(end.h);
            continue;
        }
        length = fminl(1.05L * length, longest);
        const size_t event = cut_step(s, &end);
        if (end.h == left)
            end.y.x[s->time] = stop;
        for (size_t k = 0; k < s->job->quantity_count; k++)
            measure_step(s, k, &end);
        s->now = end.y;
        if (event < RANDOM_EVENTS && s->reset[event] == NULL)
            break;
        if (event < RANDOM_EVENTS) {
            s->now.x[s->job->event[event].state] = value_of(s, s->reset[event], &s->now);
            s->firings++;
            if (stop_after_reset(s))
                break;
        }
        if (s->now.x[s->time] == s->job->time[s->reached + 1]) {
            s->reached++;
            measure_time(s);
        }
    }
    return true;
}

static void apply_outer(struct solution *s, size_t k)
{
    const struct random_quantity *q = &s->job->quantity[k];
    long double variable[] = {0, s->now.x[s->time + 1]};
    s->name[0] = "Q";
    s->name[1] = "p";
    s->pool.name_count = 2;
    struct formula *outer = formula_parse(&s->pool, q->outer);
    for (size_t i = 0; i < random_quantity_length(q); i++) {
        variable[0] = s->out->value[k][i];
        formula_choose_sides(&s->pool, outer, variable);
        s->out->value[k][i] = formula_value(&s->pool, outer, variable);
    }
}

static bool solve(const struct random_job *job, long double p, int variant,
                  struct reference_outputs *out)
{
    struct solution *s = mem_alloc(1, sizeof *s);
    s->job = job;
    s->out = out;
    prepare(s, p);
    const bool is_solved = integrate(s, job->longest_step * (variant == 0 ? 1 : 0.68L));
    for (size_t k = 0; k < job->quantity_count; k++) {
        if (job->quantity[k].measure == MEASURE_FIRINGS)
            out->value[k][0] = s->firings;
        if (job->quantity[k].outer[0] != '\0')
            apply_outer(s, k);
        for (size_t i = 0; i < RANDOM_TIMES && job->mode_count > 0; i++)
            out->resolution[k][i] = isnan(out->value[k][i]) ? 0 : CLOSED_FORM_ROUNDING;
    }
    mem_free(s);
    return is_solved;
}

/* Central differences of order 6. */
static bool differentiate(const struct random_job *job, double p, int variant,
                          struct reference_outputs *out)
{
    static const int offset[] = {-3, -2, -1, 1, 2, 3}, weight[] = {-1, 9, -45, 45, -9, 1};
    const long double spacing = variant == 0 ? 0x1p-12L : 0x1p-13L;
    for (size_t j = 0; j < sizeof offset / sizeof *offset; j++) {
        struct reference_outputs near;
        if (!solve(job, p + offset[j] * spacing, variant, &near))
            return false;
        for (size_t k = 0; k < job->quantity_count; k++)
            for (size_t i = 0; i < RANDOM_TIMES; i++) {
                const long double x = near.value[k][i];
                long double *sum = &out->value[k][i], *resolution = &out->resolution[k][i];
                *resolution = fmaxl(*resolution, 0x1p-61L * (1 + fabsl(x)) / spacing);
                *sum += weight[j] * x / (60 * spacing);
            }
    }
    return true;
}

bool reference_outputs_compute(const struct random_job *job, double p, int variant,
                               struct reference_outputs *out)
{
    *out = (struct reference_outputs){0};
    return job->has_derivatives ? differentiate(job, p, variant, out) : solve(job, p, variant, out);
}
