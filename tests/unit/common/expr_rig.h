#ifndef TESTS_UNIT_COMMON_EXPR_RIG_H
#define TESTS_UNIT_COMMON_EXPR_RIG_H

/* What the tests of expressions share: a scope, compiling without a mistake, dice, random texts. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/job/job.h"
#include "tests/unit/text_expr.h"
#include "common/simd/include/math.h" /* expected values use the functions of the solver */

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const variables[] = {"a", "q", "z", "dz"};
static const struct expr_scope scope = {.variables = variables, .variable_count = 4};
static const struct expr_scope bare = {.variables = variables, .variable_count = 2};

static inline uint64_t splitmix(uint64_t *state)
{
    uint64_t z = *state += 0x9e3779b97f4a7c15u;
    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9u;
    z = (z ^ z >> 27) * 0x94d049bb133111ebu;
    return z ^ z >> 31;
}

static inline double uniform(uint64_t *state, double from, double to)
{
    return from + (to - from) * (double)(splitmix(state) >> 11) * 0x1p-53;
}

static inline bool same_bits(double x, double y)
{
    return memcmp(&x, &y, sizeof x) == 0;
}

static inline struct expr *compile(const char *text, const struct expr_scope *s)
{
    struct expr *e = NULL;
    struct err err;
    if (expr_compile(text, s, &e, &err))
        fail_msg("%s: column %d: %s", text, err.column, err.text);
    return e;
}

/* ---- outputs ---- */

/* Parses the output of a job with the axes q and a and the times 0, 0.05, ..., 10. The column of an
 * error is that within the text. */
static inline int parse_output(const char *text, struct job **out, struct err *err)
{
    struct buf b = {0};
    buf_printf(&b,
               "{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", \"start\": {\"z\": 1, \"z'\": 0},"
               "\"t\": {\"from\": 0, \"to\": 10, \"count\": 201},"
               "\"grid\": {\"q\": [1, 2], \"a\": [1, 2]}, \"output\": {\"F\":\n\"%s\"}}",
               text);
    const int rc = job_parse(buf_text(&b), b.len, NULL, out, err);
    if (rc != 0)
        err->column--;
    buf_fini(&b);
    return rc;
}

static inline struct job *compile_output(const char *text)
{
    struct job *job = NULL;
    struct err err;
    if (parse_output(text, &job, &err) != 0)
        fail_msg("%s: column %d: %s", text, err.column, err.text);
    return job;
}

/* Compares parts of the text and of the hint. An empty `hint` means that there is none. */
static inline void assert_refusal(const char *text, const struct err *err, int column,
                                  const char *sentence, const char *hint)
{
    assert_int_equal(err->code, ERR_JOB_REFUSED);
    if (err->column != column || !strstr(err->text, sentence) || !strstr(err->hint, hint) ||
        (hint[0] == '\0' && err->hint[0] != '\0'))
        fail_msg("\"%s\": %d, \"%s\", \"%s\"\nexpected %d, \"%s\", \"%s\"", text, err->column,
                 err->text, err->hint, column, sentence, hint);
}

static inline void assert_output_error(const char *text, int column, const char *sentence,
                                       const char *hint)
{
    struct job *job;
    struct err err = {0};
    if (parse_output(text, &job, &err) != -1)
        fail_msg("\"%s\" was accepted", text);
    assert_true(strncmp(err.path, "output", strlen("output")) == 0);
    assert_refusal(text, &err, column, sentence, hint);
}

static inline double evaluate_node(const struct model *m, node_id node, struct evaluator_inputs in)
{
    struct evaluator *e = evaluator_create(m, &node, 1);
    double value;
    evaluator_run(e, &in, 1, (double *[]){&value}, NULL);
    evaluator_destroy(e);
    return value;
}

/* `in` has q, a, and then the observables. */
static inline double evaluate_output(const struct job *job, const double *in)
{
    const struct model *m = job->model;
    struct variable_values *v = mem_alloc(2 + m->observable_count, sizeof *v);
    for (size_t i = 0; i < 2 + m->observable_count; i++)
        v[i].value = &in[i];
    const double value = evaluate_node(
        m, m->output[0].node, (struct evaluator_inputs){.parameter = v, .observable = v + 2});
    mem_free(v);
    return value;
}

/* ---- random expressions ---- */

static const char *const one_argument[] = {"sin",   "cos",   "tanh", "exp",   "sqrt",
                                           "abs",   "floor", "cbrt", "log1p", "atan",
                                           "asinh", "erf",   "step", "log"};
static const char *const two_arguments[] = {"min", "max", "hypot", "atan2", "mod", "pow"};

static const char *const operators[] = {" + ", " - ", " * ", " / "};
static const char *const powers[] = {")^2", ")^3", ")^-5", ")**0", ")^1.5"};

static inline void grow(char *text, size_t size, uint64_t *seed, int depth)
{
    size_t at = strlen(text);
    uint64_t r = splitmix(seed);
    if (depth == 0 || r % 8 == 0) {
        static const char *const leaves[] = {"a", "q", "1.5", "z", "a", "0.3", "dz", "2"};
        snprintf(text + at, size - at, "%s", leaves[r / 8 % 8]);
        return;
    }
    const char *open = "(", *between = "", *close = ")";
    char call[16];
    bool two = true;
    switch (r / 8 % 8) {
    case 0:
        snprintf(call, sizeof call, "%s(", one_argument[r / 64 % 14]);
        open = call;
        two = false;
        break;
    case 1:
        snprintf(call, sizeof call, "%s(", two_arguments[r / 64 % 6]);
        open = call;
        between = ", ";
        break;
    case 2:
        open = "-(";
        two = false;
        break;
    case 3:
        close = powers[r / 64 % 5];
        two = false;
        break;
    default:
        between = operators[r / 64 % 4];
    }
    snprintf(text + at, size - at, "%s", open);
    grow(text, size, seed, depth - 1);
    if (two) {
        at = strlen(text);
        snprintf(text + at, size - at, "%s", between);
        grow(text, size, seed, depth - 1);
    }
    at = strlen(text);
    snprintf(text + at, size - at, "%s", close);
}

#define INPUTS 4

#endif
