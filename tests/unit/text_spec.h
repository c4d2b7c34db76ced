#ifndef TESTS_UNIT_TEXT_SPEC_H
#define TESTS_UNIT_TEXT_SPEC_H

/* A struct sweep_spec whose formulas are written as text, for tests and benchmarks of the solver
 * that bypass the checks of a job. */

#include "common/job/formulas.h"
#include "common/solver/plan/slice_plan.h"
#include <stdio.h>
#include <string.h>

struct output_text {
    const char *name, *text;
};

struct text_label {
    const char *name, *taken;
};

struct text_spec {
    const char *f, *w, *u, *v, *damping, *force[FORCES], *ddz, *z_start[2];
    const char *const *y_names, *const *y_rates;
    const struct output_text *outputs;
    struct text_label q_label, a_label;
    size_t y_count, output_count, knots, table_count, break_count, time_count, q_count, a_count;
    double y_from, y_to, y_start[Y_VARIABLES_MAX], w_from, w_to, period, tolerance;
    const double *table_t, *table_w, *table_error, *breaks, *times, *q, *a;
    bool period_defines_w, finds_period;
    enum sweep_interpolation interpolation;
    enum sweep_method method;
    uint32_t q_blocks, a_blocks;
};

enum { PARSED_FORMULAS_MAX = JOB_OUTPUTS_MAX + 2 * JOB_VARIABLES_MAX };

struct parsed_spec {
    struct sweep_spec spec;
    struct vocabulary vocabulary;
    const struct formula *y_rates[JOB_VARIABLES_MAX];
    struct output_formula outputs[JOB_OUTPUTS_MAX];
    struct formula *owned[PARSED_FORMULAS_MAX];
    size_t count;
    struct err *err;
    int rc;
};

static inline const struct formula *parse_part(struct parsed_spec *p, const char *text,
                                               bool is_output)
{
    struct formula **f = &p->owned[p->count++];
    if (p->rc == 0)
        p->rc = is_output ? vocabulary_parse_output(&p->vocabulary, text, f, p->err)
                          : vocabulary_parse(&p->vocabulary, text, f, p->err);
    return *f;
}

static inline void parse_formulas(struct parsed_spec *p, const struct text_spec *t)
{
    struct sweep_spec *s = &p->spec;
    s->f = parse_part(p, t->f, false);
    s->w = parse_part(p, t->w, false);
    s->u = parse_part(p, t->u, false);
    s->v = parse_part(p, t->v, false);
    s->damping = parse_part(p, t->damping, false);
    s->ddz = parse_part(p, t->ddz, false);
    s->q_label = (struct sweep_label){.name = t->q_label.name,
                                      .taken = parse_part(p, t->q_label.taken, false)};
    s->a_label = (struct sweep_label){.name = t->a_label.name,
                                      .taken = parse_part(p, t->a_label.taken, false)};
    for (size_t i = 0; i < FORCES; i++)
        s->force[i] = parse_part(p, t->force[i], false);
    for (size_t i = 0; i < 2; i++)
        s->z_start[i] = parse_part(p, t->z_start[i], false);
    for (size_t i = 0; i < t->y_count; i++)
        p->y_rates[i] = parse_part(p, t->y_rates[i], false);
    for (size_t i = 0; i < t->output_count; i++)
        p->outputs[i] =
            (struct output_formula){t->outputs[i].name, parse_part(p, t->outputs[i].text, true)};
}

/* *p needs parsed_spec_fini even after a failure. */
static inline int parsed_spec_init(struct parsed_spec *p, const struct text_spec *t,
                                   struct err *err)
{
#define SAME(member) .member = t->member
    *p = (struct parsed_spec){
        .spec = {SAME(y_names),
                 SAME(y_count),
                 SAME(y_from),
                 SAME(y_to),
                 SAME(w_from),
                 SAME(w_to),
                 SAME(period),
                 SAME(period_defines_w),
                 SAME(finds_period),
                 SAME(interpolation),
                 SAME(knots),
                 SAME(table_t),
                 SAME(table_w),
                 SAME(table_error),
                 SAME(table_count),
                 SAME(breaks),
                 SAME(break_count),
                 SAME(times),
                 SAME(time_count),
                 SAME(q),
                 SAME(a),
                 SAME(q_count),
                 SAME(a_count),
                 SAME(output_count),
                 SAME(tolerance),
                 SAME(method),
                 SAME(q_blocks),
                 SAME(a_blocks),
                 .y_rates = p->y_rates,
                 .outputs = p->outputs},
        .vocabulary = {.variable = {[VARIABLE_A] = t->a_label.name ? t->a_label.name : "a",
                                    [VARIABLE_Q] = t->q_label.name ? t->q_label.name : "q",
                                    [VARIABLE_Y] = "y",
                                    [VARIABLE_Y + 1] = "dy"},
                       .drive = t->interpolation == SWEEP_EXACT ? t->w : NULL},
        .err = err};
#undef SAME
    memcpy(p->spec.y_start, t->y_start, sizeof t->y_start);
    for (size_t i = 0; i < t->y_count; i++)
        p->vocabulary.variable[VARIABLE_Y + i] = t->y_names[i];
    parse_formulas(p, t);
    return p->rc;
}

static inline void parsed_spec_fini(struct parsed_spec *p)
{
    for (size_t i = 0; i < p->count; i++)
        formula_destroy(p->owned[i]);
}

/* As slice_plan_create. */
static inline int text_plan_create(const struct text_spec *t, struct slice_plan **out,
                                   struct err *err)
{
    struct parsed_spec p;
    *out = NULL;
    int rc = parsed_spec_init(&p, t, err) == 0 ? slice_plan_create(&p.spec, out, err) : -1;
    parsed_spec_fini(&p);
    return rc;
}

#endif
