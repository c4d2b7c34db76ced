#ifndef TESTS_UNIT_COMMON_HILL_DRIVE_BACKGROUND_RIG_H
#define TESTS_UNIT_COMMON_HILL_DRIVE_BACKGROUND_RIG_H

/* The systems of tests/truth/background, some with a singular start, and their solution by the
 * drive's integrator. */

#include "tests/unit/text_expr.h"
#include "common/hill/drive/y_system.h"
#include <stdlib.h>
#include <string.h>

enum { STATES_MAX = 4 };

static const struct system {
    const char *name;
    size_t count;
    const char *names[STATES_MAX], *rates[STATES_MAX];
    double start[STATES_MAX];
} systems[] = {
    {"small", 2, {"y", "dy"}, {"dy", "-sin(y)"}, {0.01, 0}},
    {"pendulum", 2, {"y", "dy"}, {"dy", "-sin(y)"}, {2, 0}},
    {"high", 2, {"y", "dy"}, {"dy", "-sin(y)"}, {3.1, 0}},
    {"forced", 2, {"y", "dy"}, {"dy", "-0.3*dy - y^3 + 0.5*cos(1.7*t)"}, {1, 0}},
    {"expanding",
     3,
     {"phi", "p", "N"},
     {"p", "-3*sqrt((p^2 + phi^2)/6)*p - phi", "sqrt((p^2 + phi^2)/6)"},
     {1, 0, 0}},
    {"kepler",
     4,
     {"x", "h", "u", "v"},
     {"u", "v", "-x/(x^2 + h^2)^1.5", "-h/(x^2 + h^2)^1.5"},
     {0.4, 0, 0, 2}},
    {"uneven", 2, {"y", "dy"}, {"dy", "-y - 0.5*max(y, 0)"}, {1, 0}},
    {"thrown", 2, {"y", "dy"}, {"dy", "0.5 - 2*step(y)"}, {1, 0}},
    {"emden", 2, {"y", "dy"}, {"dy", "-2*dy/t - y^5"}, {1, 0}},
    {"bessel", 2, {"y", "dy"}, {"dy", "-dy/t - y"}, {1, 0}},
    {"coulomb", 2, {"y", "dy"}, {"dy", "(1 - 2/t)*y"}, {0, 1}},
    {"logarithm", 2, {"y", "dy"}, {"dy", "log(t)"}, {0, 0}},
};

/* Solutions in closed form at t = 1, of the systems that are singular at t = 0: (1 + t^2/3)^(-1/2),
 * J_0(t), t e^-t and t^2 (2 log t - 3) / 4. */
static const struct {
    const char *name;
    double at_one[STATES_MAX];
} singular_starts[] = {
    {"emden", {0.86602540378443864676, -0.21650635094610966169}},
    {"bessel", {0.76519768655796655145, -0.44005058574493351596}},
    {"coulomb", {0.36787944117144232160, 0}},
    {"logarithm", {-0.75, -1}},
};

struct solved {
    struct y_solution y;
    struct breaks breaks;
    struct err err;
    int rc;
};

static inline void solve(const struct system *s, double to, struct solved *out)
{
    struct expr *rates[Y_VARIABLES_MAX];
    struct gauss gauss;
    struct y_system system = {.gauss = &gauss, .to = to, .breaks = &out->breaks};
    const char *names[1 + STATES_MAX] = {"t"};
    const struct expr_scope scope = {.variables = names, .variable_count = 1 + s->count};
    memset(out, 0, sizeof *out);
    gauss_init(&gauss, GAUSS_MAX);
    breaks_init(&out->breaks, NULL, 0);
    out->y.count = s->count;
    for (size_t i = 0; i < s->count; i++) {
        out->y.names[i] = names[1 + i] = s->names[i];
        system.start[i] = s->start[i];
    }
    for (size_t i = 0; i < s->count; i++) {
        if (expr_compile(s->rates[i], &scope, &rates[i], NULL) != 0)
            abort();
        system.rates[i] = term_create(&rates[i]->graph, rates[i]->root);
    }
    out->rc = y_system_build(&out->y, &system, &out->err);
    for (size_t i = 0; i < s->count; i++) {
        term_destroy(system.rates[i]);
        expr_destroy(rates[i]);
    }
}

static inline void solved_fini(struct solved *s)
{
    y_solution_fini(&s->y);
    breaks_fini(&s->breaks);
}

static inline const struct system *find_system(const char *name)
{
    for (size_t i = 0; i < sizeof systems / sizeof *systems; i++)
        if (strcmp(systems[i].name, name) == 0)
            return &systems[i];
    abort();
}

#endif
