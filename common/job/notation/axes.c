/* Further ways to give the values of an axis: a list in "start", a range with a step, and a single
 * number. */
#include "common/job/notation/internal.h"

#include <float.h>
#include <math.h>
#include <string.h>

/* ---- swept initial conditions ---- */

static bool is_swept(const struct notation *n, const struct draft *v)
{
    const struct expr_word name = expr_word_at(v->key);
    const char *end = name.at + name.len;
    expr_take_primes(&end);
    if (syntax_is_comment(v) || name.len == 0 || *end != '\0' || !syntax_is_axis(v))
        return false;
    return name_table_has(&n->names, name, NAME_SCALAR) ||
           !name_table_has(&n->names, name, NAME_SUBSCRIPTED);
}

const char *axes_name_start(const struct draft *v, char out[START_AXIS_BYTES])
{
    const struct expr_word name = expr_word_at(v->key);
    const char *primes = name.at + name.len;
    snprintf(out, START_AXIS_BYTES, "%.*s%.*s_start", (int)expr_take_primes(&primes), "dddd",
             EXPR_SHOW(name));
    return out;
}

void axes_list_starts(const struct notation *n, struct name_index *out)
{
    char axis[START_AXIS_BYTES];
    for (const struct draft *v = draft_first_member(draft_get(n->root, "start")); v; v = v->next) {
        if (syntax_is_comment(v) || !syntax_is_axis(v))
            continue;
        const unsigned other_uses = NAME_DEFINED | (is_swept(n, v) ? 0 : NAME_USED);
        if (!name_table_has(&n->names, expr_word_at(axes_name_start(v, axis)), other_uses))
            name_index_add(out, axis, strlen(axis));
    }
}

static int check_pairs(struct notation *n, const struct draft *v)
{
    char first[START_AXIS_BYTES], second[START_AXIS_BYTES];
    const size_t length = v->type == JSON_ARRAY ? json_length(v->origin) : 0;
    for (const struct draft *m = v->next; length > 1 && m != NULL; m = m->next) {
        if (m->type != JSON_ARRAY || json_length(m->origin) != length || !is_swept(n, m))
            continue;
        axes_name_start(v, first);
        axes_name_start(m, second);
        notation_refuse(n, m, NULL,
                        "%s and %s both have %zu initial values, which may mean all combinations "
                        "or %zu pairs",
                        v->key, m->key, length, length);
        return err_hint(n->err,
                        "write \"start\": {\"%s\": \"%s\", \"%s\": \"%s\"}; then add \"grid\": "
                        "{\"%s\": [...], \"%s\": [...]} for all combinations, or the same lists as "
                        "\"points\": {...} for pairs",
                        v->key, first, m->key, second, first, second);
    }
    return 0;
}

static int sweep_start(struct notation *n, struct draft *v, struct draft *following_axis)
{
    char axis[START_AXIS_BYTES];
    if (name_table_has(&n->names, expr_word_at(axes_name_start(v, axis)),
                       NAME_DEFINED | NAME_VARIABLE)) {
        notation_refuse(n, v, NULL,
                        "these initial values would become the axis \"%s\", but the job already "
                        "has that name",
                        axis);
        return err_hint(n->err, "rename or remove the other \"%s\"", axis);
    }
    draft_move(draft_create_string(axis, v->origin), v->parent, v->key, v);
    draft_move(v, notation_section(n, "grid"), axis, following_axis);
    n->is_changed = true;
    return 0;
}

int axes_rewrite_start(struct notation *n)
{
    struct draft *following_axis = draft_first_member(draft_get(n->root, "grid"));
    struct draft *v = draft_first_member(draft_get(n->root, "start"));
    for (size_t count = 0; v != NULL && count <= JOB_AXES_MAX;) { /* more are refused anyway */
        struct draft *next = v->next;
        if (is_swept(n, v)) {
            if (check_pairs(n, v) || sweep_start(n, v, following_axis))
                return -1;
            count++;
        }
        v = next;
    }
    return 0;
}

/* ---- ranges with a step ---- */

/* Evaluates a number, or an expression of the constants in "let". */
static int evaluate(struct notation *n, const struct draft *v, double *out)
{
    *out = v->number;
    if (v->type == JSON_NUMBER)
        return 0;
    struct buf list AUTO_FINI = {0};
    for (const struct draft *m = draft_first_member(draft_get(n->root, "let")); m; m = m->next)
        if (syntax_is_scalar(m) && draft_get(draft_get(n->root, "find"), m->key) == NULL)
            buf_add(&list, &(struct expr_name){m->key, draft_string(m), m->number},
                    sizeof(struct expr_name));
    const struct expr_scope scope = {
        .names = {(const void *)list.data, list.len / sizeof(struct expr_name)}};
    struct expr_summary result;
    const bool is_constant =
        v->type == JSON_STRING && scope_evaluate(draft_string(v), &scope, NULL, &result, NULL) == 0;
    if (is_constant) {
        *out = result.value;
        return 0;
    }
    notation_refuse(n, v, NULL, "in a range with \"step\", \"%s\" must be a constant", v->key);
    return err_hint(n->err, "write a number, or give the \"count\" of values instead of the step");
}

static int check_range_keys(struct notation *n, const struct draft *range, const struct draft *step)
{
    const char *scale = draft_string(draft_get(range, "scale"));
    if (draft_get(range, "count") != NULL) {
        notation_refuse(n, step, NULL, "a range cannot have both \"step\" and \"count\"");
        return err_hint(n->err, "remove one of the two");
    }
    if (scale != NULL && strcmp(scale, "log") == 0) {
        notation_refuse(n, step, NULL, "a logarithmic range cannot have a \"step\"");
        return err_hint(n->err, "give the \"count\" of values instead");
    }
    if (draft_get(range, "from") != NULL && draft_get(range, "to") != NULL)
        return 0;
    notation_refuse(n, step, NULL, "a range with \"step\" needs the keys \"from\" and \"to\"");
    return err_hint(n->err, "for example, write {\"from\": 0, \"to\": 1, \"step\": 0.25}");
}

/* A positive step may also lead downward. */
static int count_values(struct notation *n, const struct draft *range, double *count)
{
    const struct draft *v = draft_get(range, "step");
    double from, to, step;
    if (check_range_keys(n, range, v) || evaluate(n, draft_get(range, "from"), &from) ||
        evaluate(n, draft_get(range, "to"), &to) || evaluate(n, v, &step))
        return -1;
    const double steps = (step > 0 ? fabs(to - from) : to - from) / step;
    if (!(steps >= 0 && isfinite(steps))) {
        notation_refuse(n, v, NULL, "steps of %s do not lead from %s to %s", JOB_SHOW(step),
                        JOB_SHOW(from), JOB_SHOW(to));
        return err_hint(n->err, "give a positive step");
    }
    const double rounding = 16 * DBL_EPSILON * (fabs(from) + fabs(to)) / fabs(step);
    *count = round(steps) + 1;
    if (fabs(steps - round(steps)) <= rounding)
        return 0;
    notation_refuse(n, v, NULL, "the step %s does not divide the interval from %s to %s",
                    JOB_SHOW(step), JOB_SHOW(from), JOB_SHOW(to));
    return err_hint(n->err,
                    "to keep the step, change \"to\" to %.15g; to keep both ends, replace the step "
                    "by a \"count\" of %.0f",
                    from + floor(steps) * copysign(step, to - from), fmax(*count, 2));
}

/* If the range uses constants, its count is a formula, so that it follows when the command line
 * replaces one of them. The formula gives a whole number only if the step still fits. */
static struct draft *create_count(const struct notation *n, const struct draft *range, double value)
{
    static const char *const keys[] = {"to", "from", "step"};
    const struct json *origin = draft_get(range, "step")->origin;
    const char *text[3];
    char number[3][NUMBER_TEXT];
    for (size_t i = 0; i < 3; i++) {
        const struct draft *v = draft_get(range, keys[i]);
        text[i] = v->type == JSON_STRING ? draft_string(v) : job_show(v->number, number[i]);
    }
    struct buf formula AUTO_FINI = {0};
    buf_printf(&formula, "1 + round(1e6*abs(((%s) - (%s))/(%s)))/1e6", text[0], text[1], text[2]);
    const bool may_change = name_table_search(&n->names, buf_text(&formula), NAME_DEFINED).len > 0;
    struct draft *count = may_change ? draft_create_string(buf_text(&formula), origin)
                                     : draft_create(JSON_NUMBER, origin);
    count->number = value;
    return count;
}

static int rewrite_step(struct notation *n, struct draft *range)
{
    struct draft *step = draft_get(range, "step");
    double values = 0;
    if (step == NULL)
        return 0;
    if (count_values(n, range, &values) != 0)
        return -1;
    draft_move(create_count(n, range, values), range, "count", step);
    draft_destroy(step);
    n->is_changed = true;
    return 0;
}

/* ---- all axes ---- */

/* Text such as "0:1:10" or "linspace(0, 1, 10)" is left for the hint that shows a range. */
static bool is_single_value(const struct draft *v)
{
    return v->type == JSON_NUMBER ||
           (v->type == JSON_STRING && strpbrk(draft_string(v), ":,") == NULL);
}

int axes_rewrite_values(struct notation *n)
{
    struct draft *v = draft_first_member(draft_get(n->root, "grid"));
    for (size_t count = 0; v != NULL && count <= JOB_AXES_MAX;) {
        struct draft *next = v->next;
        if (!syntax_is_comment(v)) {
            if (rewrite_step(n, v) != 0)
                return -1;
            n->is_changed |= is_single_value(v);
            if (is_single_value(v))
                draft_wrap_in_list(v);
            count++;
        }
        v = next;
    }
    return rewrite_step(n, draft_get(n->root, "t"));
}
