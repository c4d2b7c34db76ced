/* See second_order.h. The first translation is the plain one. Its model shows whether the job needs
 * a second one, in which w repeats or z waits for its initial time. */
#include "common/migration/second_order.h"

#include "common/job/notation/syntax.h"
#include "common/job/parameter_table.h"
#include "common/model/analysis/period.h"
#include <math.h>
#include <stdarg.h>
#include <string.h>

struct translation {
    const struct json *root, *y, *w, *z, *period;
    const char *unknown; /* stands for z */
    const char *time;    /* stands for t; may be NULL */
    bool uses_w, uses_y, uses_fundamental;
    bool repeats;           /* w is its first period, repeated */
    bool is_outline;        /* only the shapes of the results are right */
    const struct job *gate; /* the plain translation, if y starts before z */
    struct json *result;
    struct buf texts; /* char *: all that were written */
};

bool second_order_is_used(const struct json *root)
{
    const struct json *z = json_get(root, "z");
    return z != NULL && json_type(z) == JSON_OBJECT && json_get(root, "equations") == NULL;
}

/* A key that no release knew must not be dropped silently. */
static int check_keys(struct job_reader *r, const struct json *section, const char *known)
{
    for (const struct json *m = section ? json_first(section) : NULL; m; m = json_next(m))
        if (json_key(m) != NULL && !job_is_remark(m) && !expr_mentions(known, json_key(m)))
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

static bool is_background(const struct translation *s, struct expr_word word)
{
    const struct json *system = json_get(s->y, "system");
    for (const struct json *m = system ? json_first(system) : NULL; m; m = json_next(m))
        if (expr_word_is(word, json_key(m)))
            return true;
    return s->y && !system && (expr_word_is(word, "y") || expr_word_is(word, "dy"));
}

static void rewrite_words(struct translation *s, const char *at, const char *end, struct buf *out)
{
    while (at < end) {
        const struct expr_word word = expr_word_at(at);
        const char *next = at + (word.len > 0 ? word.len : 1), *open = next + strspn(next, " ");
        const bool is_rate = expr_word_is(word, "dz") || expr_word_is(word, "dz1") ||
                             expr_word_is(word, "dz2") || expr_word_is(word, "dy");
        const struct expr_word base = {at + is_rate, word.len - is_rate};
        s->uses_w |= expr_word_is(word, "w");
        s->uses_y |= is_background(s, word);
        s->uses_fundamental |= expr_word_is(base, "z1") || expr_word_is(base, "z2");
        if (expr_word_is(word, "lnabs")) {
            const char *close = *open == '(' ? syntax_skip_brackets(open) : next;
            buf_str(out, "lnabs(z");
            rewrite_words(s, next, close, out);
            buf_str(out, ")");
            next = close;
        } else if (expr_word_is(base, "z")) {
            buf_printf(out, "%s%s", s->unknown, is_rate && *s->unknown != '0' ? "'" : "");
        } else if (is_rate) {
            buf_printf(out, "%.*s'", (int)base.len, base.at);
        } else if (s->time && expr_word_is(word, "t") && *next != '[') {
            buf_str(out, s->time);
        } else {
            buf_add(out, at, (size_t)(next - at));
        }
        at = next;
    }
}

/* Returns a number or an expression in the notation of equations, or `otherwise` for NULL. */
static const char *rewrite(struct translation *s, const struct json *v, const char *otherwise)
{
    struct buf out = {0};
    const char *text = v == NULL ? otherwise : json_string(v);
    if (v != NULL && text == NULL)
        buf_str(&out, JOB_SHOW(json_number(v)));
    else
        rewrite_words(s, text, text + strlen(text), &out);
    return keep_text(s, &out);
}

/* Copies a part of the job, and rewrites its expressions. */
static void put_rewritten(struct translation *s, struct json_out *to, const char *key,
                          const struct json *v)
{
    if (json_string(v) != NULL) {
        json_put_string(to, key, rewrite(s, v, NULL));
    } else if (json_type(v) == JSON_OBJECT) {
        const bool is_reset = strcmp(key, "set") == 0;
        to = json_put_object(to, key);
        for (const struct json *m = json_first(v); m; m = json_next(m))
            put_rewritten(s, to, is_reset ? rewrite(s, NULL, json_key(m)) : json_key(m), m);
    } else {
        json_put(to, key, json_copy(v));
    }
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

static const char *find_background_time(struct translation *s)
{
    const char *of_z = find_initial_time(s);
    return find_first(s, json_get(s->y, "t"), *of_z == '-' ? of_z : "0");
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
    const char *z = rewrite(s, json_at(given, 0), "1"), *dz = rewrite(s, json_at(given, 1), "0");
    const char *rhs = write_acceleration(s, "z"), *from = find_initial_time(s);
    if (s->gate != NULL) {
        rhs = print(s, "(t > %s)*(%s)", from, rhs);
        if (strcmp(dz, "0") != 0)
            z = print(s, "%s - (%s - (%s))*(%s)", z, from, find_background_time(s), dz);
    }
    json_add_string(equations, print(s, "z'' = %s", rhs));
    json_put_string(start, "z", z);
    json_put_string(start, "z'", dz);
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
        time =
            print(s, "(%s + mod(t - (%s), %s))", from, from, rewrite(s, find_period(s->w), NULL));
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
            json_put_string(start, json_key(m), rewrite(s, json_get(given, json_key(m)), "?"));
        }
    if (system != NULL)
        return;
    const char *linear = print(s, "-(%s)*y", rewrite(s, json_get(s->y, "f"), "?"));
    json_add_string(equations, print(s, "y'' = %s", rewrite(s, json_get(s->y, "ddy"), linear)));
    json_put_string(start, "y", rewrite(s, json_at(given, 0), "?"));
    json_put_string(start, "y'", rewrite(s, json_at(given, 1), "?"));
}

/* The gate replaces the first time, so that t[k] keeps its meaning. */
static void put_times(struct translation *s, struct json_out *out)
{
    const struct json *t = json_get(s->z, "t");
    if (t != NULL && s->gate == NULL) {
        json_put(out, "t", json_copy(t));
        return;
    }
    struct json_out *list = json_put_array(out, "t");
    json_add_string(list, s->gate != NULL ? find_background_time(s) : find_initial_time(s));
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

static struct json_out *translate(struct translation *s)
{
    struct json_out *out = json_object(), *equations = json_put_array(out, "equations"),
                    *let = json_put_object(out, "let"), *start = json_put_object(out, "start");
    json_put_integer(out, "format", 1);
    s->period = find_period(s->w) ? find_period(s->w) : find_period(s->z);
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
    if (s->uses_w)
        put_drive(s, out, let);
    if (s->uses_y)
        put_background(s, equations, start);
    put_times(s, out);
    if (s->period != NULL)
        json_put(out, "period", json_copy(s->period));
    return out;
}

/* ---- reading ---- */

/* Replaces s->result by the translation, if that is a valid job. */
static int read_translation(struct translation *s, const struct job_reader *options,
                            struct job **out)
{
    struct job_reader r = *options;
    struct buf text = {0};
    struct json *root = NULL;
    r.lean = false;
    json_print(translate(s), true, &text);
    const bool is_valid = job_parse_json(buf_text(&text), text.len, &root, r.err) == 0 &&
                          job_read_any_spelling(&r, root, out) == 0;
    json_destroy(is_valid ? s->result : root);
    s->result = is_valid ? root : s->result;
    buf_fini(&text);
    return is_valid ? 0 : -1;
}

/* Returns the kinds of the model's observables, as bits. */
static uint64_t find_observables(const struct model *m)
{
    uint64_t kinds = 0;
    for (size_t i = 0; i < m->observable_count; i++)
        kinds |= UINT64_C(1) << m->observable[i].kind;
    return kinds;
}

static bool must_repeat(const struct translation *s, const struct model *m)
{
    return find_period(s->w) != NULL && !s->uses_y &&
           (m->table_count > 0 ||
            !isfinite(period_verify(m, &m->state[1].rhs, 1, m->period, NULL)));
}

static bool allows_gate(const struct translation *s, const struct job *job)
{
    const uint64_t values = UINT64_C(1) << OBSERVE_VALUE | UINT64_C(1) << OBSERVE_LNABS;
    bool allows = (find_observables(job->model) & ~values) == 0 && !job->has_series &&
                  job->model->times.value != NULL && job->model->period == NODE_NONE &&
                  job->event_count == 0 && !s->uses_fundamental;
    for (size_t i = 0; i < job->output_count; i++)
        allows &= strstr(job->outputs[i].text, "t[0]") == NULL;
    return allows;
}

/* Sets *obstacle if only the shapes of the results could be kept. */
static int read_job(struct translation *s, const struct job_reader *r, struct job **out,
                    const char **obstacle)
{
    static const char INEXPRESSIBLE[] = "equations cannot express its drive or its period";
    struct job *first = NULL, *second = NULL;
    if (read_translation(s, r, &first) != 0) {
        s->repeats = find_period(s->w) != NULL && !s->uses_y;
        if (s->repeats && read_translation(s, r, out) == 0)
            return 0;
        *obstacle = INEXPRESSIBLE;
        s->is_outline = true;
        return read_translation(s, r, out);
    }
    const struct job *base = parameter_table_base(first);
    const bool is_late = s->uses_y && strcmp(find_initial_time(s), find_background_time(s)) != 0;
    const bool is_floquet = find_observables(base->model) % (UINT64_C(1) << OBSERVE_PERIOD) == 0;
    s->repeats = must_repeat(s, base->model);
    s->gate = is_late && allows_gate(s, base) ? base : NULL;
    if ((s->repeats || s->gate != NULL) && read_translation(s, r, &second) != 0 &&
        !(is_floquet && base->model->table_count > 0))
        *obstacle = INEXPRESSIBLE;
    if (is_late && s->gate == NULL)
        *obstacle = "y starts before z, and the outputs need more than values at given times";
    *out = second != NULL ? second : first;
    job_destroy(second != NULL ? first : NULL);
    return 0;
}

int second_order_translate(const struct job_reader *options, const struct json *root,
                           struct json **out, const char **obstacle)
{
    struct job_reader r = *options;
    struct translation s = {root, json_get(root, "y"), json_get(root, "w"), json_get(root, "z"),
                            .unknown = "z"};
    struct job *job = NULL;
    if (check_keys(&r, s.y, "f ddy system start t") ||
        check_keys(&r, s.z, "ddz start t period u v damping") ||
        check_keys(&r, s.w, "is table file columns step t interpolation knots breaks period"))
        return -1;
    const int rc = read_job(&s, &r, &job, obstacle);
    job_destroy(job);
    for (size_t at = 0; at < s.texts.len; at += sizeof(char *))
        mem_free(*(char **)(void *)(s.texts.data + at));
    buf_fini(&s.texts);
    *out = s.result;
    return rc;
}
