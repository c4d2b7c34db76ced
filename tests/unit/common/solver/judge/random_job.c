/* See random_job.h. Each family is a function that draws equations and quantities. Solutions exist
 * for all times, and no trajectory slides along a discontinuity. */
#include "tests/unit/common/solver/judge/random_job.h"

#include "tests/unit/common/solver/judge/closed_form.h"
#include "tests/unit/setting.h"
#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

/* Appends a pattern in which X is the state `own`, V the state after it, Y a random state, C a
 * random number between -1 and 1, and K one between 0.5 and 2. */
static void expand(struct draft *d, char *text, size_t size, const char *pattern, size_t own)
{
    size_t at = strlen(text);
    for (const char *c = pattern; *c != '\0'; c++) {
        if (*c == 'X' || *c == 'V' || *c == 'Y') {
            const size_t i = *c == 'Y' ? choose(d, d->job->state_count) : own + (*c == 'V');
            at += (size_t)snprintf(text + at, size - at, "%s", d->unit[i]);
        } else if (*c == 'C') {
            at += (size_t)snprintf(text + at, size - at, "(%.6f)", uniform(d, -1, 1));
        } else if (*c == 'K') {
            at += (size_t)snprintf(text + at, size - at, "%.6f", uniform(d, 0.5, 2));
        } else {
            at += (size_t)snprintf(text + at, size - at, "%c", *c);
        }
        assert(at < size);
    }
}

#define EXPAND(d, text, pattern, own) expand(d, text, sizeof(text), pattern, own)
#define ANY(d, list)                  (list)[choose(d, sizeof(list) / sizeof *(list))]

/* Scales are up to 10^decades. */
static void add_states(struct draft *d, size_t count, size_t order, double decades)
{
    d->job->state_count = count * order;
    for (size_t i = 0; i < count * order; i++) {
        struct random_state *s = &d->job->state[i];
        const bool is_velocity = i % order == 1;
        d->scale[i] = is_velocity ? d->scale[i - 1] : pow(10, round(uniform(d, -decades, decades)));
        snprintf(s->name, sizeof s->name, "x%c%s", (char)('a' + i / order), is_velocity ? "'" : "");
        if (d->scale[i] == 1)
            snprintf(d->unit[i], sizeof d->unit[i], "%s", s->name);
        else
            snprintf(d->unit[i], sizeof d->unit[i], "(%s/%g)", s->name, d->scale[i]);
        if (d->scale[i] != 1)
            snprintf(s->start, sizeof s->start, "%g*", d->scale[i]);
        EXPAND(d, s->start, choose(d, 4) == 0 ? "C*p" : i > 0 && choose(d, 6) == 0 ? "0" : "C", i);
        if (is_velocity)
            snprintf(s[-1].rhs, sizeof s->rhs, "%s", s->name);
    }
}

/* Sets the right-hand side of the highest derivative of variable `own`. */
static void set_equation(struct draft *d, size_t own, size_t order, const char *first,
                         const char *second, const char *third)
{
    struct random_state *s = &d->job->state[own + order - 1];
    char pattern[RANDOM_TEXT];
    snprintf(pattern, sizeof pattern, "%g*(%s + %s + %s)", d->scale[own], first, second, third);
    EXPAND(d, s->rhs, pattern, own);
}

static struct random_quantity *measure(struct draft *d, enum random_measure what, const char *node,
                                       const char *condition)
{
    assert(d->job->quantity_count < RANDOM_QUANTITIES);
    struct random_quantity *q = &d->job->quantity[d->job->quantity_count++];
    const size_t own = choose(d, d->job->state_count);
    q->measure = what;
    EXPAND(d, q->node, node, own);
    EXPAND(d, q->condition, condition, own);
    return q;
}

static void measure_all_series(struct draft *d)
{
    for (size_t i = 0; i < d->job->state_count; i++)
        memcpy(measure(d, MEASURE_SERIES, "", "")->node, d->job->state[i].name,
               sizeof d->job->state->name);
}

/* ---- equations ---- */

static const char *const linear_terms[] = {
    "C*Y",       "C*p*Y",         "C*cos(K*t)*Y",       "C*sin(K*p*t)",
    "C*Y + C*Y", "C*Y/(K + t^2)", "C*exp(-K*(t - K)^2)"};
static const char *const nonlinear_terms[] = {
    "C*Y*Y",       "K*sin(p*Y)",          "K*tanh(K*Y)",      "C*Y/(1 + Y^2)", "C*cos(K*t + Y)",
    "C*atan(p*Y)", "C*sqrt(K + Y^2) - C", "C*log(K + Y^2)*p", "K*exp(-Y^2)*C"};
static const char *const oscillators[] = {"-K*p*X - 0.1*K*V", "-K*sin(X) - 0.05*p*V", "C*X - p*X^3",
                                          "p*(1 - X^2)*V - K*X", "-(K + p*cos(K*t))*X"};
static const char *const couplings[] = {"0.2*C*Y", "C*cos(K*t)", "0.3*C*sin(Y)", "0"};

static void draw_linear(struct draft *d, double decades)
{
    add_states(d, 1 + choose(d, RANDOM_STATES), 1, decades);
    for (size_t i = 0; i < d->job->state_count; i++) {
        const char *term = ANY(d, linear_terms);
        set_equation(d, i, 1, choose(d, 2) ? "-0.3*K*p*X" : "K*C*p*Y", term, ANY(d, linear_terms));
    }
    d->job->is_linear = true;
}

static void draw_nonlinear(struct draft *d, double decades)
{
    add_states(d, 1 + choose(d, RANDOM_STATES), 1, decades);
    for (size_t i = 0; i < d->job->state_count; i++) {
        const char *term = ANY(d, nonlinear_terms);
        set_equation(d, i, 1, "-0.3*p*X^3", term, ANY(d, linear_terms));
    }
}

/* `extra` is a term of the first equation. */
static void draw_oscillators(struct draft *d, size_t most, double decades, const char *extra)
{
    add_states(d, 1 + choose(d, most), 2, decades);
    for (size_t i = 0; i < d->job->state_count; i += 2) {
        const char *own = ANY(d, oscillators);
        set_equation(d, i, 2, own, ANY(d, couplings), i == 0 ? extra : "0.1*C*Y");
    }
}

/* ---- families ---- */

static void linear_family(struct draft *d)
{
    draw_linear(d, 0);
    if (choose(d, 4) == 0)
        set_times(d, d->job->time[RANDOM_TIMES - 1], d->job->time[0]);
    measure_all_series(d);
}

static void nonlinear_family(struct draft *d)
{
    if (choose(d, 2))
        draw_nonlinear(d, 0);
    else
        draw_oscillators(d, 4, 0, "0");
    measure_all_series(d);
}

static void scales_family(struct draft *d)
{
    const size_t kind = choose(d, 3);
    if (kind == 2)
        draw_oscillators(d, 3, 12, "0");
    else
        (kind == 0 ? draw_linear : draw_nonlinear)(d, 12);
    measure_all_series(d);
}

static void tables_family(struct draft *d)
{
    static const char *const terms[] = {"W(t)", "W(t)*X", "0.3*p*W(t)^2", "sin(W(t) + X)"};
    struct random_job *job = d->job;
    const double from = job->time[0], span = job->time[RANDOM_TIMES - 1] - from;
    const size_t terms_used = 1 + choose(d, FORMULA_TABLE_TERMS);
    job->piece_count = 2 + choose(d, RANDOM_PIECES - 1);
    const double width = span / (double)job->piece_count;
    for (size_t i = 0; i <= job->piece_count; i++)
        job->breakpoint[i] = from + width * ((double)i + uniform(d, 0.01, 0.9) - (i == 0));
    for (size_t i = 0; i < job->piece_count; i++)
        for (size_t k = 0; k < terms_used; k++)
            job->coefficient[i][k] = uniform(d, -1, 1) / pow(2 * width, (double)k);
    draw_oscillators(d, 2, 0, ANY(d, terms));
    measure_all_series(d);
    measure(d, MEASURE_MEAN, "X*W(t)", "");
    measure(d, MEASURE_MAX, "X + W(t)", "");
}

static void kinks_family(struct draft *d)
{
    static const char *const terms[] = {"-0.2*K*V*abs(V)",      "-0.5*K*sign(X - 0.3*C)",
                                        "-K*step(X - 0.3*K)*X", "C*abs(Y - 0.2*C)",
                                        "C*sign(sin(K*t + C))", "C*step(t - K*p)",
                                        "C*abs(cos(K*t + C))*X"};
    draw_oscillators(d, 3, 0, ANY(d, terms));
    measure_all_series(d);
    measure(d, MEASURE_MEAN, "abs(X - 0.1*C)", "");
    measure(d, MEASURE_MEAN, "step(X - 0.3*C)", "");
    measure(d, MEASURE_ZEROS, "", "X - 0.01*C");
}

static const char *const observed[] = {"X",         "X",         "abs(X - 0.01)",
                                       "X^2 + Y^2", "X*Y",       "sin(X + t)",
                                       "exp(-X)*p", "1 - K*X^2", "sqrt(1 + X^2)"};
static const char *const conditions[] = {"X - 0.5*C", "abs(X - 0.01) - 0.3*K", "0.3*C*p - X",
                                         "X*Y - 0.1*C", "X - 0.3*cos(K*t)"};

/* The sine of a solution that grows exponentially would have billions of extrema. */
static void measure_reductions(struct draft *d, bool may_grow)
{
    for (enum random_measure what = MEASURE_MAX; what <= MEASURE_SECTION; what++) {
        const char *node = what == MEASURE_AT_FIRST ? "Y" : ANY(d, observed);
        node = may_grow && strncmp(node, "sin", 3) == 0 ? "X" : node;
        struct random_quantity *q = measure(d, what, node, ANY(d, conditions));
        if (what < MEASURE_AT_FIRST && choose(d, 2))
            q->first_time = choose(d, RANDOM_TIMES - 1);
    }
}

static void reductions_family(struct draft *d)
{
    const bool is_general = choose(d, 4) == 0, is_linear = is_general && choose(d, 2);
    if (is_general)
        (is_linear ? draw_linear : draw_nonlinear)(d, 0);
    else
        draw_oscillators(d, 2, 0, "0");
    measure_reductions(d, is_linear);
}

static void expressions_family(struct draft *d)
{
    static const char *const outer[] = {
        "1/(Q - 0.1*C)", "log(abs(Q) + 1e-9)", "tan(10*K*Q)",  "floor(1e5*K*Q + C)",
        "exp(-p*Q^2)",   "sin(1e4*K*Q*p)",     "sqrt(abs(Q))", "sign(Q - C)*p",
        "tanh(1e3*Q)",   "Q^3 - p*Q"};
    draw_oscillators(d, 2, 0, "0");
    for (int i = 0; i < 8; i++) {
        struct random_quantity *q = measure(d, i < 6 ? MEASURE_SERIES : MEASURE_MAX, "X", "");
        EXPAND(d, q->outer, ANY(d, outer), 0);
    }
}

/* Errors grow past the size of the solution; some of the pendulums then settle on a limit cycle. */
static void chaos_family(struct draft *d)
{
    if (choose(d, 2)) {
        add_states(d, 1, 2, 0);
        set_equation(d, 0, 2, "-0.5*V", "-sin(X)", "(1.1 + 0.2*p)*cos(0.6667*t)");
        set_times(d, 0, uniform(d, 60, 300));
    } else {
        add_states(d, 3, 1, 0);
        set_equation(d, 0, 1, "xb", "-xa", "0");
        set_equation(d, 1, 1, "(1.6 + p)*xa", "-0.1*xb", "-xa*xc");
        set_equation(d, 2, 1, "xa*xb", "-0.2667*xc", "0");
        set_times(d, 0, uniform(d, 60, 400));
    }
    measure_all_series(d);
    measure(d, MEASURE_ZEROS, "", "X - 0.01*C");
    measure(d, MEASURE_SECTION, "Y", "X - 0.3*C");
    measure(d, MEASURE_MEAN, "X", "");
}

static void add_pulse(struct draft *d)
{
    const double width = pow(10, uniform(d, -2, -1)), from = d->job->time[0];
    char pulse[96];
    snprintf(pulse, sizeof pulse, "%.4f*%s*exp(-((t - (%.4f))/%.4f)^2)", 1 / width,
             choose(d, 2) ? "C" : "C*X", from + uniform(d, 0.2, 1.8), width);
    set_times(d, from, from + 2);
    draw_oscillators(d, 2, 0, pulse);
    d->job->longest_step = 2 * width;
}

/* Kepler orbits with an eccentricity of up to 0.97. */
static void add_close_encounters(struct draft *d)
{
    add_states(d, 2, 2, 0);
    for (size_t i = 0; i < 4; i++) {
        static const char *const start[] = {"1", "0.1*C", "0", "0.4*K"};
        d->job->state[i].start[0] = '\0';
        EXPAND(d, d->job->state[i].start, start[i], i);
        if (i % 2 == 0)
            set_equation(d, i, 2, "-p*X/(xa^2 + xb^2)^1.5", "0", "0");
    }
}

/* Narrow pulses, close encounters, growth and decay by many orders of magnitude, late times, and
 * starts from rest. */
static void extremes_family(struct draft *d)
{
    const size_t kind = choose(d, 5);
    if (kind == 0) {
        add_pulse(d);
    } else if (kind == 1) {
        add_close_encounters(d);
    } else if (kind == 2) {
        add_states(d, 1 + choose(d, 2), 2, 0);
        for (size_t i = 0; i < d->job->state_count; i += 2)
            set_equation(d, i, 2, "8*C*p*V", "20*C*X", "C*cos(K*t)*Y");
        d->job->is_linear = true;
    } else if (kind == 3) {
        const double from = pow(10, uniform(d, 2, 6));
        set_times(d, from, from + uniform(d, 2, 16));
        draw_oscillators(d, 2, 0, "C*sin(K*p*t)");
    } else {
        draw_oscillators(d, 3, 0, "C*sin(K*t)^3");
        set_times(d, 0, uniform(d, 0.1, 10));
        for (size_t i = 0; i < d->job->state_count; i++)
            memcpy(d->job->state[i].start, "0", 2);
    }
    measure_all_series(d);
    measure(d, MEASURE_MAX, "X", "");
    measure(d, MEASURE_MEAN, "X", "");
    measure(d, MEASURE_LAST, "", "X - 0.1*C");
}

/* The first oscillator starts above a wall, from which it rebounds. */
static void put_wall(struct draft *d)
{
    struct random_job *job = d->job;
    job->state[0].start[0] = '\0';
    EXPAND(d, job->state[0].start, "0.5*K", 0);
    EXPAND(d, job->event[0].condition, choose(d, 2) ? "-0.1*K - X" : "-0.1*p - X", 0);
    EXPAND(d, job->event[0].reset, choose(d, 2) ? "-(0.95 + 0.05*C)*V" : "0.1*K - 0.8*V", 0);
    job->event[0].state = 1;
    job->event_count = 1;
}

static void add_wall(struct draft *d)
{
    draw_oscillators(d, 2, 0, "0");
    put_wall(d);
}

static void events_family(struct draft *d)
{
    add_wall(d);
    d->job->event_count += choose(d, 2);
    if (d->job->event_count == 2)
        EXPAND(d, d->job->event[1].condition,
               choose(d, 2) ? "X - 1.01 - 0.2*K" : "(t - 3)*Y^2 - 3*K", 0);
    measure_all_series(d);
    measure(d, MEASURE_FIRINGS, "", "");
    measure(d, MEASURE_END, "", "");
    measure_reductions(d, false);
}

/* Jumps that move with p, and stops. Derivatives of extrema are refused with jumps and resets, and
 * so are conditions on a variable that is reset. */
static void derivatives_family(struct draft *d)
{
    static const char *const kinks[] = {"-0.5*K*sign(X - 0.3*C*p)", "-K*step(X - 0.3*K)*X",
                                        "C*sign(sin(K*p*t + C))",   "C*step(t - K*p)",
                                        "C*abs(X - 0.2*C*p)",       "-0.2*K*V*abs(V)"};
    enum { LINEAR, NONLINEAR, OSCILLATORS, STOP, KINKS, WALL, KINDS };
    const size_t kind = choose(d, KINDS);
    if (kind == WALL)
        add_wall(d);
    else if (kind >= OSCILLATORS)
        draw_oscillators(d, 2, 0, kind == KINKS ? ANY(d, kinks) : "0");
    else
        (kind == LINEAR ? draw_linear : draw_nonlinear)(d, 0);
    if (kind == STOP) {
        d->job->event_count = 1;
        EXPAND(d, d->job->event[0].condition, "(t - 3)*Y^2 - 3*K*p", 0);
    }
    d->job->has_derivatives = true;
    measure_all_series(d);
    measure(d, MEASURE_MEAN, "X^2 + p*Y", "");
    measure(d, kind == STOP ? MEASURE_END : MEASURE_VALUE, "X", "");
    if (kind < STOP)
        measure(d, choose(d, 2) ? MEASURE_MAX : MEASURE_MIN, "X + 0.1*p*Y", "");
    measure(d, choose(d, 2) ? MEASURE_FIRST : MEASURE_LAST, "", "xa - 0.5*C*p");
    measure(d, MEASURE_AT_FIRST, "Y", "xa - 0.5*C");
    measure(d, MEASURE_SECTION, "p*Y", "xa - 0.3*cos(K*t)");
}

static void shear_family(struct draft *d)
{
    if (!d->job->is_loose)
        d->job->tolerance = pow(10, uniform(d, -10, -4));
    closed_form_draw_shear(d);
    measure_all_series(d);
}

static void stiff_family(struct draft *d)
{
    closed_form_draw_stiff(d);
    measure_all_series(d);
    measure(d, MEASURE_MEAN, "X*Y", "");
    measure(d, MEASURE_MAX, "X", "");
    measure(d, MEASURE_MIN, "X*Y", "");
    measure(d, MEASURE_FIRST, "", "X - 0.5*C");
    measure(d, MEASURE_ZEROS, "", "X - 0.5*C");
}

static void pulses_family(struct draft *d)
{
    closed_form_draw_pulses(d);
    measure_all_series(d);
}

/* One or two damped oscillators with a periodic drive: smooth, rotating, with kinks or with a wall.
 * Most settle on a limit cycle. */
static void draw_driven(struct draft *d, double frequency)
{
    static const char *const own[] = {
        "-K*X - 0.3*K*V",    "-K*sin(X) - 0.4*K*V + K",       "X - X^3 - 0.3*K*V",
        "-K*sin(X) - 0.3*V", "-K*X - 0.2*V - 0.3*K*V*abs(V)", "-K*X - K*step(X - 0.1)*X - 0.4*V"};
    static const char *const drives[] = {"K*p*cos(%s)", "3*K*p*cos(%s + C)",
                                         "K*p*sign(sin(%s + C))", "K*p*sin(%s)^3",
                                         "K*p*cos(%s)*(1 + 0.3*cos(X))"};
    const bool has_wall = choose(d, 6) == 0;
    char phase[32], drive[96];
    snprintf(phase, sizeof phase, "%.4f*t", frequency);
    const char *pattern = ANY(d, drives), *hole = strchr(pattern, '%');
    snprintf(drive, sizeof drive, "%.*s%s%s", (int)(hole - pattern), pattern, phase, hole + 2);
    add_states(d, choose(d, 3) == 0 ? 2 : 1, 2, has_wall ? 0 : 6 * (double)choose(d, 2));
    for (size_t i = 0; i < d->job->state_count; i += 2) {
        const char *term = has_wall && i == 0 ? own[0] : ANY(d, own);
        set_equation(d, i, 2, term, i == 0 ? drive : "0", "0.1*C*sin(Y)");
    }
    if (has_wall)
        put_wall(d);
}

/* Each reduction is rare, because one that is not periodic prevents a skip within its window. */
static void cycles_family(struct draft *d)
{
    static const char *const nodes[] = {"X", "X*Y", "abs(X - 0.01)", "sin(X)", "exp(-X^2)*p"};
    static const char *const levels[] = {"X - 0.3*C", "sin(X) - 0.2*C", "X*Y - 0.05*C"};
    const double frequency = uniform(d, 1.2, 3), from = d->job->time[0];
    draw_driven(d, frequency);
    set_times(d, from, from + uniform(d, 60, 150) * 2 * M_PI / frequency);
    if (choose(d, 2))
        measure_all_series(d);
    measure(d, MEASURE_VALUE, "xa", "");
    if (d->job->event_count > 0)
        measure(d, MEASURE_FIRINGS, "", "");
    for (enum random_measure what = MEASURE_MAX; what <= MEASURE_SECTION; what++) {
        const char *node = what == MEASURE_AT_FIRST ? "xa" : ANY(d, nodes);
        if (choose(d, 3) != 0)
            continue;
        struct random_quantity *q = measure(d, what, node, ANY(d, levels));
        if (what < MEASURE_AT_FIRST && choose(d, 2))
            q->first_time = choose(d, RANDOM_TIMES - 1);
    }
}

static const struct {
    const char *name;
    void (*draw)(struct draft *d);
    size_t jobs;
} families[] = {{"linear", linear_family, 4},
                {"nonlinear", nonlinear_family, 4},
                {"scales", scales_family, 4},
                {"tables", tables_family, 4},
                {"kinks", kinks_family, 4},
                {"reductions", reductions_family, 4},
                {"expressions", expressions_family, 4},
                {"chaos", chaos_family, 4},
                {"events", events_family, 4},
                {"extremes", extremes_family, 4},
                {"derivatives", derivatives_family, 4},
                {"shear", shear_family, FEWER(100, 20)},
                {"stiff", stiff_family, FEWER(12, 4)},
                {"pulses", pulses_family, FEWER(24, 12)},
                {"cycles", cycles_family, FEWER(6, 3)}};

const char *random_family_name(size_t family)
{
    return family < sizeof families / sizeof *families ? families[family].name : NULL;
}

size_t random_family_jobs(size_t family)
{
    return families[family].jobs;
}

void random_job_draw(struct random_job *job, size_t family, uint64_t seed)
{
    static const double tolerances[] = {1e-5, 1e-9, 1e-9, 1e-12};
    static const double loose_tolerances[] = {0.1, 1e-2, 1e-3, 1e-4};
    struct draft d = {.job = job, .seed = seed * 64 + family};
    memset(job, 0, sizeof *job);
    job->longest_step = 0.25;
    job->transient.duration = INFINITY;
    job->tolerance = ANY(&d, tolerances);
    job->is_loose = seed % 4 == 2;
    if (job->is_loose)
        job->tolerance = loose_tolerances[seed / 4 % 4];
    for (size_t i = 0; i < RANDOM_POINTS; i++)
        job->p[i] = 0.5 + ((double)i + uniform(&d, 0, 1)) / RANDOM_POINTS;
    const double from = choose(&d, 2) ? 0 : uniform(&d, -3, 3);
    set_times(&d, from, from + uniform(&d, 2, 16));
    families[family].draw(&d);
}
