#ifndef TESTS_UNIT_TEXT_SPEC_H
#define TESTS_UNIT_TEXT_SPEC_H

/* A job of Hill's equation with two axes as a single slice, for tests that choose its method and
 * its tiles themselves:
 *
 *     z'' + damping z' + (u + a v + q w) z = force[0] + a force[1] + q force[2] */

#include "common/hill/slice.h"
#include <stdio.h>
#include <string.h>

enum { FORCE_ALONE, FORCE_BY_A, FORCE_BY_Q, FORCES };

struct output_text {
    const char *name, *text;
};

/* The name of an axis, and the function of it that stands for q or a. */
struct text_label {
    const char *name, *taken;
};

/* Without outputs, the job has `trace`. */
struct text_spec {
    const char *w, *u, *v, *damping, *force[FORCES], *z_start[2];
    const char *equation;      /* replaces Hill's equation */
    const char *background[2]; /* further equations, ... */
    const char *y_names[2];    /* ... of y and y' unless these are given */
    const struct output_text *outputs;
    struct text_label q_label, a_label;
    size_t output_count, time_count, q_count, a_count;
    double y_start[2], period, tolerance;
    const double *times, *q, *a;
    struct table_rows table; /* the function W, if it has rows */
    enum hill_method method;
};

/* As job_parse_plan. */
int text_spec_parse(const struct text_spec *t, struct job **out, struct err *err);

/* Replaces the formula of w by `count` equidistant samples from the first time to `end`. The error
 * of a row is the mean distance of the next piece from the formula. The table's arrays are in one
 * block, which is returned owned. */
double *text_spec_tabulate(struct text_spec *t, enum interpolation kind, size_t count, double end);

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
