/* See second_order.h. The first translation is the plain one. Its model shows whether the job needs
 * a second one, in which w repeats or z waits for its initial time, and whether the result is
 * faithful. */
#include "common/migration/second_order.h"

#include "common/job/hill_form.h"
#include "common/job/notation/syntax.h"
#include "common/job/parameter_table.h"
#include "common/model/analysis/period.h"
#include "common/model/analysis/period_guess.h"
#include <math.h>
#include <stdarg.h>
#include <string.h>

enum { EXPRESSION_BYTES_MAX = 4 * 4096 }; /* the old notation allowed 4,096 in each term */

static const char INEXPRESSIBLE[] = "equations cannot express its drive, its times or its period";
static const char UNREADABLE[] = "its data file is missing, ambiguous, or lacks \"time_unit\" in w";
static const char DRIVE_KEYS[] =
    "is table file columns step t time_unit interpolation knots breaks period";

struct translation {
    const struct json *root, *y, *w, *z;
    const struct json *period; /* NULL if it is to be found */

    /* What is written. */
    bool repeats;           /* w is its first period, repeated */
    const struct job *gate; /* the plain translation, if z waits until y reaches its initial time */
    bool starts_with_y;     /* the initial time is at most 0 */
    bool checks_period;     /* the outputs mention the period, so that the solver verifies it */
    double old_period;      /* if the job did not state it, and another is derived today; or 0 */
    bool fills_zeros;       /* constants of 0 get a negligible value */
    bool is_outline;        /* only the shapes of the results are right */
    bool has_two_times;     /* an outline, whose number of times depended on an axis */
    const char *unknown;    /* stands for z in the current expression */
    const char *time;       /* stands for t there; may be NULL */

    /* What the expressions have mentioned so far. */
    bool uses_w, uses_y, uses_fundamental, uses_period;

    struct json *result; /* the last translation that was a valid job */
    struct buf texts;    /* char *: all that were written */
};

bool second_order_is_used(const struct json *root)
{
    const struct json *z = json_get(root, "z");
    return z != NULL && json_type(z) == JSON_OBJECT && json_get(root, "equations") == NULL;
}

/* A key that no release knew must not be dropped silently. NULL allows all keys. */
static int check_keys(struct job_reader *r, const struct json *section, const char *known)
{
    if (section == NULL)
        return 0;
    if (json_type(section) != JSON_OBJECT)
        return job_refuse(r, section, "\"%s\" must be an object", json_key(section));
    for (const struct json *m = json_first(section); m != NULL && known != NULL; m = json_next(m))
        if (!job_is_remark(m) && !expr_mentions(known, json_key(m)))
            return job_refuse_key(r, m, "unknown key \"%.64s\"", json_key(m));
    return 0;
}

/* ---- texts ---- */

static const char *keep_text(struct translation *s, struct buf *text)
{
    char *kept = buf_take(text);
    buf_add(&s->texts, &kept, sizeof kept);
    return kept;
}

static void release_texts(struct translation *s)
{
    for (size_t at = 0; at < s->texts.len; at += sizeof(char *))
        mem_free(*(char **)(void *)(s->texts.data + at));
    buf_fini(&s->texts);
}

__attribute__((format(printf, 2, 3))) static const char *print(struct translation *s,
                                                               const char *format, ...)
{
    struct buf text = {0};
    va_list arguments;
    va_start(arguments, format);
    const size_t size = (size_t)vsnprintf(NULL, 0, format, arguments) + 1;
    va_end(arguments);
    va_start(arguments, format);
    vsnprintf(buf_grow(&text, size), size, format, arguments);
    va_end(arguments);
    return keep_text(s, &text);
}

/* A name of the user's hides a built-in one, such as z1. */
static bool is_users_name(const struct translation *s, const char *name)
{
    return json_get(json_get(s->root, "let"), name) || json_get(json_get(s->root, "grid"), name) ||
           json_get(json_get(s->y, "system"), name);
}

static const char *rewrite(struct translation *s, const struct json *v, const char *otherwise);

/* Rewrites a built-in word, and any brackets at `next` that change with it. Returns the rest. */
static const char *rewrite_word(struct translation *s, const char *word, const char *next,
                                struct buf *out)
{
    const char *open = next + strspn(next, " ");
    const bool is_rate = expr_mentions("dz dz1 dz2 dy", word);
    s->uses_w |= strcmp(word, "w") == 0;
    s->uses_y |= s->y != NULL && expr_mentions("y dy", word);
    s->uses_fundamental |= expr_mentions("z1 z2 dz1 dz2", word);
    s->uses_period |= expr_mentions("period trace nu multiplier quasienergy", word);
    if (strcmp(word, "lnabs") == 0) {
        const char *close = *open == '(' ? syntax_skip_brackets(open) : next;
        buf_printf(out, "lnabs(z%s)",
                   rewrite(s, NULL, print(s, "%.*s", (int)(close - next), next)));
        return close;
    }
    if (strcmp(word, "t") == 0 && *open == '[' &&
        (s->is_outline || (s->gate != NULL && strncmp(open, "[0]", 3) == 0))) {
        buf_printf(out, "(%s)", s->is_outline ? "t[0]" : JOB_SHOW(s->gate->model->times.value[0]));
        return syntax_skip_brackets(open);
    }
    if (expr_mentions("z dz", word))
        buf_printf(out, "%s%s", s->unknown, is_rate && *s->unknown != '0' ? "'" : "");
    else if (is_rate)
        buf_printf(out, "%s'", word + 1);
    else if (s->time != NULL && strcmp(word, "t") == 0 && *open != '[')
        buf_str(out, s->time);
    else
        buf_str(out, word);
    return next;
}

/* Returns a number or an expression in the notation of equations, or `otherwise` for NULL. */
static const char *rewrite(struct translation *s, const struct json *v, const char *otherwise)
{
    struct buf out = {0};
    const char *at = v == NULL ? otherwise : json_string(v);
    if (at == NULL)
        return print(s, "%s", JOB_SHOW(json_number(v)));
    if (strlen(at) > EXPRESSION_BYTES_MAX)
        return "?";
    while (*at != '\0') {
        const size_t length = expr_word_at(at).len;
        const char *word = length > 0 ? print(s, "%.*s", (int)length, at) : NULL;
        s->uses_y |= word != NULL && json_get(json_get(s->y, "system"), word) != NULL;
        if (word != NULL && !is_users_name(s, word)) {
            at = rewrite_word(s, word, at + length, &out);
        } else {
            buf_add(&out, at, length > 0 ? length : 1);
            at += length > 0 ? length : 1;
        }
    }
    return keep_text(s, &out);
}

/* Copies a part of the job, and rewrites its expressions. */
static void put_rewritten(struct translation *s, struct json_out *to, const char *key,
                          const struct json *v)
{
    const bool is_comment = json_key(v) != NULL && job_is_comment(v);
    if (s->fills_zeros && json_number(v) == 0 && json_parent(v) == json_get(s->root, "let")) {
        json_put_number(to, key, 1e-100);
    } else if (json_string(v) != NULL && !is_comment) {
        const bool checks = s->checks_period && json_parent(v) == json_get(s->root, "output");
        const char *text = rewrite(s, v, NULL);
        json_put_string(to, key, checks ? print(s, "where(period > 0, %s, 0)", text) : text);
    } else if (json_type(v) == JSON_OBJECT) {
        const bool is_reset = strcmp(key, "set") == 0;
        to = json_put_object(to, key);
        for (const struct json *m = json_first(v); m; m = json_next(m))
            put_rewritten(s, to, is_reset ? rewrite(s, NULL, json_key(m)) : json_key(m), m);
    } else {
        json_put(to, key, json_copy(v));
    }
}

/* Writes an initial value, which may be missing. */
static void put_start(struct translation *s, struct json_out *start, const char *name,
                      const struct json *v, double otherwise)
{
    if (v != NULL)
        put_rewritten(s, start, name, v);
    else
        json_put_number(start, name, otherwise);
}

/* Returns the first time of a list, a range or a span, as text. */
static const char *find_first(struct translation *s, const struct json *t, const char *otherwise)
{
    if (t != NULL && json_numbers(t) != NULL && json_length(t) > 0)
        return print(s, "%s", JOB_SHOW(json_numbers(t)[0]));
    const struct json *first = json_get(t, "from") ? json_get(t, "from") : json_at(t, 0);
    return t != NULL ? rewrite(s, first, "0") : otherwise;
}

static const char *find_initial_time(struct translation *s)
{
    const char *of_y = find_first(s, json_get(s->y, "t"), "0");
    const char *of_table =
        find_first(s, json_get(json_get(s->w, "table"), "t"), *of_y == '-' ? "0" : of_y);
    return find_first(s, json_get(s->z, "t"), find_first(s, json_get(s->w, "t"), of_table));
}

/* By default, y starts at 0, or with z if that is earlier. */
static const char *find_background_time(struct translation *s)
{
    return find_first(s, json_get(s->y, "t"), s->starts_with_y ? find_initial_time(s) : "0");
}

/* Returns NULL if the period is to be found. */
static const struct json *find_period(const struct json *section)
{
    const struct json *v = json_get(section, "period");
    return v != NULL && json_string(v) != NULL && strcmp(json_string(v), "find") == 0 ? NULL : v;
}

/* ---- the keys ---- */

static const char *write_acceleration(struct translation *s, const char *unknown)
{
    const struct json *u = json_get(s->z, "u"), *v = json_get(s->z, "v"),
                      *damping = json_get(s->z, "damping");
    const char *hill = print(s, "%s-(%s%s + q*w)*z",
                             damping ? print(s, "-(%s)*dz ", rewrite(s, damping, NULL)) : "",
                             u ? print(s, "(%s) + ", rewrite(s, u, NULL)) : "",
                             v ? print(s, "a*(%s)", rewrite(s, v, NULL)) : "a");
    s->unknown = unknown;
    const char *text =
        s->is_outline
            ? rewrite(s, NULL, print(s, "-(2 + cos(2*pi*t/(%s)))*z", rewrite(s, s->period, "1")))
            : rewrite(s, json_get(s->z, "ddz"), hill);
    s->unknown = "z";
    return text;
}

/* With a gate, z moves on a straight line until its initial time. */
static void put_response(struct translation *s, struct json_out *equations, struct json_out *start)
{
    const struct json *given = json_get(s->z, "start");
    const char *rhs = write_acceleration(s, "z"), *from = find_initial_time(s);
    const char *slope = rewrite(s, json_at(given, 1), "0");
    json_add_string(equations, s->gate != NULL ? print(s, "z'' = (t > %s)*(%s)", from, rhs)
                                               : print(s, "z'' = %s", rhs));
    if (s->gate != NULL && strcmp(slope, "0") != 0)
        json_put_string(start, "z",
                        print(s, "%s - (%s - (%s))*(%s)", rewrite(s, json_at(given, 0), "1"), from,
                              find_background_time(s), slope));
    else
        put_start(s, start, "z", json_at(given, 0), 1);
    put_start(s, start, "z'", json_at(given, 1), 0);
    for (int k = 1; k <= 2 && s->uses_fundamental; k++) {
        const char *name = print(s, "z%d", k);
        json_add_string(equations, print(s, "%s'' = %s - (%s)", name, write_acceleration(s, name),
                                         write_acceleration(s, "0")));
        json_put_number(start, name, k == 1);
        json_put_number(start, print(s, "z%d'", k), k == 2);
    }
}

static void put_drive(struct translation *s, struct json_out *out, struct json_out *let)
{
    const char *from = find_initial_time(s), *time = "t";
    const struct json *formula =
        s->w && json_type(s->w) == JSON_OBJECT ? json_get(s->w, "is") : s->w;
    if (s->repeats)
        time = print(s, "(%s + mod(t - (%s), %s))", from, from, rewrite(s, s->period, NULL));
    if (s->w == NULL || formula != NULL || s->is_outline) {
        s->time = time;
        json_put_string(let, "w", rewrite(s, formula, "0"));
        s->time = NULL;
        return;
    }
    json_put_string(let, "w", print(s, "w_table(%s)", time));
    out = json_put_object(json_put_object(out, "data"), "w_table");
    for (const struct json *m = json_first(s->w); m; m = json_next(m))
        if (strcmp(json_key(m), "t") != 0 && strcmp(json_key(m), "period") != 0)
            json_put(out, json_key(m), json_copy(m));
}

static void put_background(struct translation *s, struct json_out *equations,
                           struct json_out *start)
{
    const struct json *system = json_get(s->y, "system"), *given = json_get(s->y, "start");
    for (const struct json *m = system ? json_first(system) : NULL; m; m = json_next(m))
        if (!job_is_comment(m)) {
            json_add_string(equations, print(s, "%s' = %s", json_key(m), rewrite(s, m, NULL)));
            put_start(s, start, json_key(m), json_get(given, json_key(m)), NAN);
        }
    if (system != NULL)
        return;
    const char *linear = print(s, "-(%s)*y", rewrite(s, json_get(s->y, "f"), "?"));
    json_add_string(equations, print(s, "y'' = %s", rewrite(s, json_get(s->y, "ddy"), linear)));
    put_start(s, start, "y", json_at(given, 0), NAN);
    put_start(s, start, "y'", json_at(given, 1), NAN);
}

/* The gate replaces the first time, so that t[k] keeps its meaning. */
static void put_times(struct translation *s, struct json_out *out)
{
    const struct json *t = json_get(s->z, "t");
    if (t != NULL && s->gate == NULL && !s->has_two_times) {
        json_put(out, "t", json_copy(t));
        return;
    }
    struct json_out *list = json_put_array(out, "t");
    json_add_string(list, s->gate != NULL ? find_background_time(s) : find_initial_time(s));
    if (s->has_two_times)
        json_add_string(list, rewrite(s, json_get(t, "to"), "?"));
    for (size_t k = 1; s->gate != NULL && k < s->gate->model->times.count; k++)
        json_add_number(list, s->gate->model->times.value[k]);
}

/* The results have q before a. */
static void put_grid(struct json_out *out, const struct json *grid)
{
    const struct json *q = json_get(grid, "q"), *a = json_get(grid, "a");
    bool is_first = true;
    for (const struct json *m = json_first(grid); m; m = json_next(m)) {
        const bool is_paired = q && a && (m == q || m == a);
        const struct json *v = !is_paired ? m : is_first ? q : a;
        is_first &= !is_paired;
        json_put(out, json_key(v), json_copy(v));
    }
}

/* An output of a list is named by its old text. */
static void put_outputs(struct translation *s, struct json_out *out, const struct json *all)
{
    for (const struct json *m = json_first(all); m; m = json_next(m))
        if (json_key(m) != NULL || json_string(m) != NULL)
            put_rewritten(s, out, json_key(m) != NULL ? json_key(m) : json_string(m), m);
}

/* Stand-in equations lack the parameters, but an unused column of "points" would be dropped. */
static void put_columns(struct translation *s, struct json_out *let)
{
    const struct json *points = json_get(s->root, "points"), *names = json_get(points, "columns");
    struct buf sum = {0};
    buf_str(&sum, "0");
    for (const struct json *m = points ? json_first(names ? names : points) : NULL; m;
         m = json_next(m)) {
        const char *name = names != NULL ? json_string(m) : json_key(m);
        if (name != NULL && job_is_name(name) && (names != NULL || json_type(m) == JSON_ARRAY))
            buf_printf(&sum, " + %s", name);
    }
    json_put_string(let, "all_columns", keep_text(s, &sum));
}

static struct json_out *translate(struct translation *s)
{
    struct json_out *out = json_object(), *equations = json_put_array(out, "equations"),
                    *let = json_put_object(out, "let"), *start = json_put_object(out, "start");
    json_put_integer(out, "format", 1);
    for (const struct json *m = json_first(s->root); m; m = json_next(m)) {
        const char *key = json_key(m);
        if (strcmp(key, "let") == 0 || strcmp(key, "output") == 0)
            put_outputs(s, *key == 'l' ? let : json_put_object(out, key), m);
        else if (strcmp(key, "grid") == 0)
            put_grid(json_put_object(out, key), m);
        else if (strcmp(key, "events") == 0)
            put_rewritten(s, out, key, m);
        else if (m != s->y && m != s->w && m != s->z && strcmp(key, "format") != 0)
            json_put(out, key, json_copy(m));
    }
    put_response(s, equations, start);
    if (s->is_outline)
        put_columns(s, let);
    if (s->uses_w)
        put_drive(s, out, let);
    if (s->uses_y)
        put_background(s, equations, start);
    put_times(s, out);
    if (s->period != NULL)
        json_put(out, "period", json_copy(s->period));
    else if (s->old_period > 0)
        json_put_number(out, "period", s->old_period);
    return out;
}

/* ---- reading ---- */

/* Replaces s->result by the translation, if that is a valid job. */
static int read_translation(struct translation *s, const struct job_reader *options,
                            struct job **out)
{
    struct job_reader r = *options;
    struct buf text AUTO_FINI = {0};
    struct json *root = NULL;
    r.lean = false;
    json_print(translate(s), true, &text);
    bool is_valid = job_parse_json(buf_text(&text), text.len, &root, r.err) == 0 &&
                    job_read_any_spelling(&r, root, out) == 0;
    if (is_valid && parameter_table_base(*out)->axis_count > JOB_AXES_MAX) {
        is_valid = job_refuse(&r, root, "the job has more than %d parameters", JOB_AXES_MAX) == 0;
        job_destroy(*out);
        *out = NULL;
    }
    json_destroy(is_valid ? s->result : root);
    s->result = is_valid ? root : s->result;
    return is_valid ? 0 : -1;
}

/* ---- judging a translation ---- */

/* Returns the kinds of the model's observables, as bits. */
static uint64_t find_observables(const struct model *m)
{
    uint64_t kinds = 0;
    for (size_t i = 0; i < m->observable_count; i++)
        kinds |= UINT64_C(1) << m->observable[i].kind;
    return kinds;
}

static bool lacks_period(const struct model *m)
{
    return !isfinite(period_verify(m, &m->state[1].rhs, 1, m->period, NULL));
}

static bool allows_gate(const struct translation *s, const struct job *job)
{
    const uint64_t values = UINT64_C(1) << OBSERVE_VALUE | UINT64_C(1) << OBSERVE_LNABS;
    return (find_observables(job->model) & ~values) == 0 && job->model->times.value != NULL &&
           job->model->period == NODE_NONE && job->event_count == 0 && !s->uses_fundamental;
}

/* The methods for Hill's equation took one period of a table, also if z stated the period. */
static bool must_repeat(const struct translation *s, const struct job *plain)
{
    const struct model *m = plain->model;
    if (m->table_count == 0)
        return find_period(s->w) != NULL && lacks_period(m);
    struct hill_form *form = job_find_stability_form(plain);
    const bool is_hill = form != NULL;
    hill_form_destroy(form);
    return is_hill && s->period != NULL;
}

/* Writes values of the axes at which no term vanishes by accident. Returns them. */
static double *choose_point(double at[JOB_AXES_MAX])
{
    for (size_t i = 0; i < JOB_AXES_MAX; i++)
        at[i] = 1 / sqrt(2.1 + (double)i);
    return at;
}

/* The old notation took the shortest period of the whole equation, including its forcing and the
 * terms that a constant of 0 removes. Returns its ratio to today's period, or NaN. */
static double compare_periods(const struct translation *s, const struct job_reader *r,
                              struct model *m)
{
    const double *at = choose_point((double[JOB_AXES_MAX]){0});
    const double period = node_evaluate(&m->graph, m->period, at).value;
    const unsigned divisor = period_guess_divisor(m, &m->state[1].rhs, 1, at, 0, period);
    struct translation full = *s;
    struct job *job = NULL;
    double ratio = NAN;
    full.fills_zeros = true;
    full.result = NULL;
    full.texts = (struct buf){0};
    if (read_translation(&full, r, &job) == 0) {
        m = parameter_table_base(job)->model;
        const node_id whole = period_derive(m, &m->state[1].rhs, 1);
        ratio = whole != NODE_NONE ? node_evaluate(&m->graph, whole, at).value / period : 1;
    }
    job_destroy(job);
    json_destroy(full.result);
    release_texts(&full);
    return ratio < 1.5 ? 1.0 / divisor : divisor == 1 ? round(ratio) : NAN;
}

/* Whether z'' is finite for the initial values, at some distance from the initial time. */
static bool has_finite_rate(struct model *m, const double *at, double delay)
{
    struct expr_graph *g = &m->graph;
    const node_id time = node_variable(g, NODE_TIME, 0);
    const node_id later = node_add(g, m->times.from, node_constant(g, delay));
    node_id rate = node_replace(g, m->state[1].rhs, time, later);
    for (size_t i = 0; i < m->state_count; i++) {
        const node_id state = node_variable(g, NODE_STATE, i);
        rate = node_replace(g, rate, state, m->state[i].initial);
    }
    return isfinite(node_evaluate(g, rate, at).value);
}

/* Returns why the translation would give other values than the stored ones, or NULL. */
static const char *find_obstacle(const struct translation *s, const struct job *job)
{
    struct model *m = job->model;
    const double *at = choose_point((double[JOB_AXES_MAX]){0});
    struct hill_form *form = job_find_form(job, m, NULL);
    const bool is_hill = form != NULL;
    hill_form_destroy(form);
    if (json_get(s->w, "knots") != NULL && !job->errors)
        return "its drive was interpolated between knots, and no stored errors cover that";
    /* The old notation tabulated w, and so bridged a gap such as that of sin(t)/t. */
    if (s->uses_w && (!is_hill || s->gate != NULL) && !has_finite_rate(m, at, 0) &&
        has_finite_rate(m, at, 1))
        return "its drive is singular at the initial time";
    if (s->repeats && m->table_count == 0 && lacks_period(m))
        return "equations cannot repeat its drive with the stated period";
    return NULL;
}

/* Improves on the plain translation, which is a valid job. Returns the obstacle, or NULL. */
static const char *revise_translation(struct translation *s, const struct job_reader *r,
                                      const struct job *plain)
{
    struct model *m = plain->model;
    s->starts_with_y =
        m->times.value != NULL ? m->times.value[0] <= 0 : *find_initial_time(s) == '-';
    if (s->uses_y && strcmp(find_initial_time(s), find_background_time(s)) != 0) {
        if (!allows_gate(s, plain))
            return "y starts before z, and the outputs need more than values at given times";
        s->gate = plain;
    }
    s->repeats = !s->uses_y && must_repeat(s, plain);
    s->checks_period =
        s->uses_y && find_period(s->w) != NULL && (find_observables(m) >> OBSERVE_PERIOD & 1) == 0;
    if (s->period == NULL && s->uses_period && m->period != NODE_NONE) {
        const double ratio = compare_periods(s, r, m);
        if (ratio != 1 && (isnan(ratio) || m->graph.node[m->period].op != NODE_CONSTANT))
            return "its outputs refer to another period than the one that is derived today";
        s->old_period = ratio != 1 ? ratio * m->graph.node[m->period].value : 0;
    }
    struct job *revised = NULL;
    const bool is_revised = s->repeats || s->gate != NULL || s->checks_period || s->old_period > 0;
    if (is_revised && read_translation(s, r, &revised) != 0)
        return INEXPRESSIBLE;
    const char *obstacle =
        find_obstacle(s, revised != NULL ? parameter_table_base(revised) : plain);
    job_destroy(revised);
    return obstacle;
}

static int choose_translation(struct translation *s, const struct job_reader *r, struct job **job,
                              const char **obstacle)
{
    if (read_translation(s, r, job) == 0) {
        *obstacle = revise_translation(s, r, parameter_table_base(*job));
        return 0;
    }
    s->repeats = find_period(s->w) != NULL && !s->uses_y;
    if (s->repeats && read_translation(s, r, job) == 0) {
        *obstacle = find_obstacle(s, parameter_table_base(*job));
        return 0;
    }
    *obstacle = strstr(r->err->path, ".file") ? UNREADABLE : INEXPRESSIBLE;
    s->is_outline = true;
    if (read_translation(s, r, job) == 0)
        return 0;
    s->has_two_times = json_get(json_get(s->z, "t"), "count") != NULL;
    return s->has_two_times ? read_translation(s, r, job) : -1;
}

int second_order_translate(const struct job_reader *options, const struct json *root,
                           struct json **out, const char **obstacle)
{
    struct job_reader r = *options;
    struct translation s = {root, json_get(root, "y"), json_get(root, "w"), json_get(root, "z"),
                            .unknown = "z"};
    struct job *job = NULL;
    s.period = find_period(s.w) != NULL ? find_period(s.w) : find_period(s.z);
    const struct json *drive = s.w != NULL && json_type(s.w) == JSON_OBJECT ? s.w : NULL;
    if (check_keys(&r, s.y, "f ddy system start t") ||
        check_keys(&r, s.z, "ddz start t period u v damping") ||
        check_keys(&r, drive, DRIVE_KEYS) || check_keys(&r, json_get(s.y, "system"), NULL) ||
        check_keys(&r, json_get(root, "grid"), NULL) || check_keys(&r, json_get(root, "let"), NULL))
        return -1;
    const int rc = choose_translation(&s, &r, &job, obstacle);
    job_destroy(job);
    release_texts(&s);
    *out = s.result;
    return rc;
}
