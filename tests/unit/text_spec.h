#ifndef TESTS_UNIT_TEXT_SPEC_H
#define TESTS_UNIT_TEXT_SPEC_H

/* A y/w/z job with two axes as a single slice, for tests and benchmarks that choose its method and
 * its tiles themselves. */

#include "common/hill/slice.h"
#include <stdio.h>
#include <string.h>

struct output_text {
    const char *name, *text;
};

struct text_label {
    const char *name, *taken;
};

/* The integrator solves a ddz, even if it is linear. Without outputs, the job has `trace`. */
struct text_spec {
    const char *f, *w, *u, *v, *damping, *force[FORCES], *ddz, *z_start[2];
    const char *const *y_names, *const *y_rates;
    const struct output_text *outputs;
    struct text_label q_label, a_label;
    size_t y_count, output_count, knots, table_count, break_count, time_count, q_count, a_count;
    double y_from, y_to, y_start[Y_VARIABLES_MAX], w_from, w_to, period, tolerance;
    const double *table_t, *table_w, *table_error, *breaks, *times, *q, *a;
    bool period_defines_w, finds_period;
    enum interpolation interpolation;
    enum hill_method method;
    uint32_t q_blocks, a_blocks;
};

/* Owns its members. */
struct text_slice {
    struct job *job;
    struct hill_form *form;
    struct slice *slice;
};

/* *s needs text_slice_fini even after a failure. */
int text_slice_init(struct text_slice *s, const struct text_spec *t, struct err *err);
void text_slice_fini(struct text_slice *s);

/* As slice_plan_create. The plan belongs to *owner, which is empty after a failure. */
int text_plan_create(const struct text_spec *t, struct text_slice *owner, struct slice_plan **out,
                     struct err *err);

#endif
