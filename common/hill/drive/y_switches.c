/* See y_switches.h. */
#include "common/hill/drive/y_switches.h"

#include "common/numeric/root.h"
#include "common/hill/drive/curve.h"
#include "common/hill/drive/peak.h"
#include <math.h>
#include <string.h>

#define BEYOND 0.02 /* of a step: so far a series is trusted after its end */

struct y_switch {
    struct term_switch at;
    double cell;        /* floor((argument - at) / every); without `every` 0 or -1 */
    double place, next; /* of the crossing that was found last, and the cell behind it */
    double off;         /* by how much roundings of the argument may move it */
};

static double find_cell(const struct term_switch *s, double argument)
{
    return s->every > 0 ? floor((argument - s->at) / s->every) : -(argument < s->at);
}

/* The level between two cells that are neighbours. */
static double find_level(const struct term_switch *s, double x, double y)
{
    return s->at + s->every * fmax(x, y);
}

static void add_switch(struct y_switches *s, const struct term_switch *w)
{
    if (w->argument->inputs == 1) { /* the time alone */
        term_destroy(w->argument);
    } else if (w->kind == SWITCH_BREAK) {
        s->list = mem_resize(s->list, s->count + 1, sizeof *s->list);
        s->list[s->count++] = (struct y_switch){.at = *w};
    } else {
        s->features = mem_resize(s->features, s->feature_count + 1, sizeof(struct term *));
        s->features[s->feature_count++] = w->argument;
    }
}

void y_switches_init(struct y_switches *s, struct term *const *rates, size_t count)
{
    *s = (struct y_switches){0};
    for (size_t i = 0; i < count; i++) {
        struct term_switch *list AUTO_FREE = term_list_switches(rates[i]);
        for (const struct term_switch *w = list; w->argument != NULL; w++)
            add_switch(s, w);
    }
}

void y_switches_fini(struct y_switches *s)
{
    for (size_t i = 0; i < s->count; i++)
        term_destroy(s->list[i].at.argument);
    for (size_t i = 0; i < s->feature_count; i++)
        term_destroy(s->features[i]);
    mem_free(s->list);
    mem_free(s->features);
}

void y_switches_start(struct y_switches *s, const double *in)
{
    for (size_t i = 0; i < s->count; i++)
        s->list[i].cell =
            find_cell(&s->list[i].at, term_value(s->list[i].at.argument, in, 0, NULL));
}

struct difference {
    const double *coef;
    int n;
    double level;
};

static double evaluate_difference(const void *difference, double x)
{
    const struct difference *d = difference;
    return legendre_eval(d->coef, d->n, 2 * x - 1) - d->level;
}

/* The zero of series - level between two places, of which the first is on the old side. */
static double find_zero(const double *coef, int n, double level, double from, double to)
{
    const struct difference d = {coef, n, level};
    const struct root_bracket b = {from, to, evaluate_difference(&d, to) > 0};
    return root_bisect(evaluate_difference, &d, b, 0x1p-60 * (to - from)).high;
}

/* A share of the step like the place. One that only touches its level has no slope, and is cut off
 * where the series has had room to bend. */
static double find_off(const double *coef, int n, double place, double size)
{
    const double x = 2 * place - 1, side = 1e-3;
    double slope = fabs(legendre_eval(coef, n, x + side) - legendre_eval(coef, n, x - side)) / side;
    return fmin(2 * CURVE_ROUNDING * size / slope, side); /* the step is 2 long */
}

/* Where the argument leaves its cell; the end of the step counts as a point, and so does a place a
 * little later. */
static double find_place(struct y_switch *s, const struct gauss *g, const double *const *in)
{
    double value[GAUSS_MAX + 1], x[GAUSS_MAX + 1], coef[GAUSS_MAX], before = 0, size = 0;
    int n = g->n;
    term_evaluate(s->at.argument, (size_t)n, in, value);
    gauss_series(g, value, coef);
    value[n] = legendre_eval(coef, n, 2 * (1 + BEYOND) - 1);
    for (int i = 0; i <= n; i++) {
        x[i] = i < n ? g->x[i] : 1 + BEYOND;
        double cell = find_cell(&s->at, value[i]);
        if (cell != s->cell) {
            s->next = cell > s->cell ? s->cell + 1 : s->cell - 1;
            double place = find_zero(coef, n, find_level(&s->at, s->cell, s->next), before, x[i]);
            s->off = find_off(coef, n, place, fmax(size, fabs(value[i])));
            return place;
        }
        before = x[i];
        size = fmax(size, fabs(value[i]));
    }
    return INFINITY;
}

double y_switches_cross(struct y_switches *s, const struct gauss *g, const double *const *in,
                        double *off)
{
    double first = INFINITY;
    *off = 0;
    for (size_t i = 0; i < s->count; i++) {
        s->list[i].place = find_place(&s->list[i], g, in);
        if (!(s->list[i].place < first))
            continue;
        first = s->list[i].place;
        *off = s->list[i].off;
    }
    return first;
}

bool y_switches_hide_peak(const struct y_switches *s, const struct gauss *g,
                          const double *const *in)
{
    double argument[PEAK_NODES];
    for (size_t i = 0; i < s->feature_count; i++) {
        term_evaluate(s->features[i], PEAK_NODES, in, argument);
        if (peak_is_hidden(0, 1, g->x, argument))
            return true;
    }
    return false;
}

int y_switches_jump(const struct y_switches *s)
{
    int jumps = 0;
    for (size_t i = 0; i < s->count; i++)
        jumps |= s->list[i].at.jumps && s->list[i].place <= 1;
    return jumps;
}

void y_switches_pass(struct y_switches *s, double place, double near)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->list[i].place <= place + near)
            s->list[i].cell = s->list[i].next;
}
