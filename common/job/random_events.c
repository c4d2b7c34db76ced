/* See random_events.h. */
#include "common/job/random_events.h"

#include "common/job/noise_key.h"
#include "common/job/notation/syntax.h"
#include "common/job/system.h"
#include <string.h>

bool random_events_appear_in(const struct json *root)
{
    const struct json *events = json_get(root, "events");
    if (events == NULL || json_type(events) != JSON_OBJECT)
        return false;
    for (const struct json *e = json_first(events); e != NULL; e = json_next(e))
        if (!job_is_remark(e) && json_get(e, "rate") != NULL)
            return true;
    return false;
}

static bool has_derivative(const char *text, struct expr_word name)
{
    for (struct expr_word w = expr_word_next(text); w.len > 0; w = expr_word_next(w.at + w.len)) {
        const char *end = w.at + w.len;
        if (!syntax_is_same(w, name))
            continue;
        while (*end == '[' || (*end == ',' && end > w.at + w.len))
            end = expr_skip_argument(end + 1);
        end += *end == ']' && end > w.at + w.len;
        if (expr_take_primes(&end) > 0)
            return true;
    }
    return false;
}

static bool has_equation(const struct job *job, struct expr_word name)
{
    const struct job_system *s = job->system;
    bool has = false;
    for (size_t i = 0; i < s->equations.count && !has; i++)
        has = has_derivative(s->equations.list[i].text, name);
    for (size_t i = 0; i < job->names.count && !has && s->equations.count > 0; i++)
        has = job->names.list[i].text != NULL && has_derivative(job->names.list[i].text, name);
    return has;
}

/* Whether each subscript of the key is one name, as in n[j]. */
static bool has_plain_indices(const char *key)
{
    const char *at = key + expr_word_at(key).len;
    while (*at == '[' || *at == ',') {
        const struct expr_word index = expr_word_at(expr_skip_spaces(at + 1));
        if (index.len == 0)
            return false;
        at = expr_skip_spaces(index.at + index.len);
    }
    return *at == ']';
}

/* Returns a key of "set" with this name, or NULL. One such as n[j] is preferred. */
static const char *find_reset(const struct job *job, struct expr_word name)
{
    const char *found = NULL;
    for (const struct model_event_text *e = job->events; e < job->events + job->event_count; e++)
        for (size_t k = 0; k < e->set.count; k++) {
            const char *key = e->set.list[k].name;
            if (syntax_is_same(expr_word_at(key), name) &&
                (found == NULL || (has_plain_indices(key) && !has_plain_indices(found))))
                found = key;
        }
    return found;
}

/* Appends a model_text to `equations`, and empties `variable`. */
static void add_equation(struct buf *equations, struct buf *variable)
{
    buf_str(variable, "' = 0");
    buf_add(equations, &(struct model_text){.text = buf_take(variable)}, sizeof(struct model_text));
}

/* An entry of "start" without subscripts may stand for a whole array. */
static void add_equations(struct buf *equations, const struct model_text *start, const char *reset)
{
    const struct array_shape *shape = start->numbers != NULL ? &start->numbers->shape : NULL;
    struct buf variable = {0};
    if (shape == NULL || array_count_elements(shape) > MODEL_STATES_MAX) {
        const bool is_whole = strchr(start->name, '[') == NULL && has_plain_indices(reset);
        buf_str(&variable, is_whole ? reset : start->name);
        add_equation(equations, &variable);
        return;
    }
    for (size_t i = 0; i < array_count_elements(shape); i++) {
        if (shape->rank == 1)
            buf_printf(&variable, "%s[%zu]", start->name, i);
        else
            buf_printf(&variable, "%s[%zu, %zu]", start->name, i / shape->size[1],
                       i % shape->size[1]);
        add_equation(equations, &variable);
    }
}

int random_events_complete_job(struct job_reader *r, const struct json *events)
{
    struct job_system *s = r->job->system;
    struct buf equations = {0};
    job_add_noise(r->job);
    for (size_t i = 0; i < s->equations.count; i++)
        buf_add(&equations, &s->equations.list[i], sizeof *s->equations.list);
    for (size_t i = 0; i < s->start.count; i++) {
        const struct expr_word name = expr_word_at(s->start.list[i].name);
        const char *reset = find_reset(r->job, name), *rest = name.at + name.len;
        if (reset != NULL && (*rest == '\0' || *rest == '[') && !has_equation(r->job, name))
            add_equations(&equations, &s->start.list[i], reset);
    }
    mem_free((struct model_text *)s->equations.list);
    s->equations =
        (struct model_texts){(void *)equations.data, equations.len / sizeof *s->equations.list};
    if (s->equations.count > 0)
        return 0;
    job_refuse(r, events, "the job has no variable, because no event sets a name of \"start\"");
    return err_hint(r->err, "for example, write \"start\": {\"n\": 0}, and give an event "
                            "\"set\": {\"n\": \"n + 1\"}");
}
