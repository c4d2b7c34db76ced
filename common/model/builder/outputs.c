/* See outputs.h. Only the parser knows whether a name has another meaning. So a text fails when it
 * meets an output that has not been read yet, and is parsed again after that output. */
#include "common/model/builder/outputs.h"

#include "common/model/builder/arrays/arrays.h"
#include "common/model/builder/inner_results.h"
#include "common/model/builder/sections.h"
#include "common/model/builder/statistics.h"
#include <string.h>

/* An output of the job, with all its elements. */
struct named_output {
    struct expr_word name;
    struct array *array; /* NULL if it has no subscripts */
    size_t first, count; /* its elements */
    size_t read_count;
    bool is_open;
    struct named_output *needed; /* the output that it waits for */
    node_id other_meaning;       /* what its name stands for in another output, or NODE_NONE */
};

struct element {
    struct expr_value value; /* as a function of time and states */
    node_id sampled;
    size_t length;
};

struct output_reader {
    struct named_output *output, *current;
    size_t output_count;
    struct element *element;
};

static struct output_reader *create_reader(const struct builder *b)
{
    const struct model_texts texts = b->d->outputs;
    struct output_reader *r = mem_alloc(1, sizeof *r);
    r->element = mem_alloc(texts.count + 1, sizeof *r->element);
    for (size_t first = 0; first < texts.count; first += r->output[r->output_count++].count) {
        const char *key = texts.list[first].name;
        const struct expr_word name = expr_word_at(key != NULL ? key : "");
        struct array *array = arrays_find_output(b->arrays, name);
        if (array != NULL && array->first != first) /* another output has the same name */
            array = NULL;
        r->output = mem_resize(r->output, r->output_count + 1, sizeof *r->output);
        r->output[r->output_count] =
            (struct named_output){.name = name,
                                  .array = array,
                                  .first = first,
                                  .count = array != NULL ? array->count : 1,
                                  .other_meaning = NODE_NONE};
    }
    return r;
}

void outputs_destroy(struct output_reader *r)
{
    if (r == NULL)
        return;
    mem_free(r->output);
    mem_free(r->element);
    mem_free(r);
}

static struct named_output *find_output(const struct output_reader *r, struct expr_word w)
{
    for (size_t k = 0; r != NULL && k < r->output_count; k++)
        if (r->output[k].name.len == w.len && memcmp(r->output[k].name.at, w.at, w.len) == 0)
            return &r->output[k];
    return NULL;
}

/* ---- hidden names ---- */

/* Only a plain name or element could be mistaken for the output: x or x[j], but not x' or x(1). */
void outputs_note_name(struct builder *b, struct expr_word w, node_id value)
{
    struct named_output *o = find_output(b->outputs, w);
    const struct named_output *user = o != NULL ? b->outputs->current : NULL;
    if (user == NULL || user == o || o->other_meaning != NODE_NONE ||
        b->faulty != &b->d->outputs.list[user->first + user->read_count])
        return;
    const char *next = expr_skip_spaces(w.at + w.len);
    if (o->array != NULL && *next == '[')
        next = expr_skip_spaces(strchr(next, ']') != NULL ? strchr(next, ']') + 1 : next);
    if (next >= b->parser.at)
        o->other_meaning = value;
}

int outputs_explain_builtin(struct builder *b, struct expr_word w)
{
    const struct named_output *o = find_output(b->outputs, w);
    if (o == NULL || o == b->outputs->current || *expr_skip_spaces(w.at + w.len) == '(' ||
        expr_word_is(w, b->d->outputs.list[o->first].text))
        return -1;
    return err_hint(b->parser.err,
                    "this built-in name takes precedence over the output \"%.*s\"; rename the "
                    "output to use it here",
                    EXPR_SHOW(w));
}

/* A variable cannot be mistaken for a number such as "x": "x(end)", as max(x) shows. */
static void check_hidden(struct builder *b, const struct named_output *o)
{
    const struct element *element = &b->outputs->element[o->first];
    bool differs = o->other_meaning != NODE_NONE && (element->length == LENGTH_SERIES ||
                                                     !node_varies(&b->m->graph, o->other_meaning));
    for (size_t i = 0; differs && i < o->count; i++)
        differs = element[i].value.node.re != o->other_meaning;
    if (differs)
        err_hint(build_note_ambiguity(b, &b->d->outputs.list[o->first],
                                      "in another output, \"%.*s\" may mean this output, or the "
                                      "quantity of the same name",
                                      EXPR_SHOW(o->name)),
                 "rename this output to %.*s_out; then write %.*s_out for it, and %.*s for the "
                 "other quantity",
                 EXPR_SHOW(o->name), EXPR_SHOW(o->name), EXPR_SHOW(o->name));
}

/* ---- references ---- */

/* An output such as "y": "y(1)" or "auc": "auc(c)" has an unknown name, rather than a circle. */
bool outputs_have_name(struct builder *b, struct expr_word w)
{
    const struct named_output *o = find_output(b->outputs, w);
    if (o == NULL)
        return false;
    const char next = parse_peek(&b->parser);
    const bool is_call = next == '(' || (next == '[' && o->array == NULL);
    if (o == b->outputs->current)
        return !is_call && !expr_word_is(w, b->parser.text) &&
               (o->array == NULL || o->read_count > 0);
    const struct element *first = &b->outputs->element[o->first];
    return !is_call || o->read_count == 0 || first->length == LENGTH_SERIES ||
           (next == '[' && sections_is_formula(b, first->value.node, first->length));
}

static int refuse_circle(struct builder *b, struct expr_word w, const struct named_output *first)
{
    struct buf names AUTO_FINI = {0};
    for (const struct named_output *o = first; o != NULL; o = o->needed)
        buf_printf(&names, "\"%.*s\"%s uses ", EXPR_SHOW(o->name), o == first ? "" : ", which");
    parse_fail(&b->parser, w.at, "the outputs are circular: %s\"%.*s\"", buf_text(&names),
               EXPR_SHOW(first->name));
    if (first->array != NULL && first->needed == NULL)
        return err_hint(b->parser.err, "an element may use only earlier elements of its output");
    return err_hint(b->parser.err,
                    "write \"%.*s\" in terms of the variables; if you meant another quantity with "
                    "this name, define it in \"let\"",
                    EXPR_SHOW(first->name));
}

int outputs_parse_name(struct builder *b, struct expr_word w, struct expr_value *out)
{
    struct named_output *o = find_output(b->outputs, w);
    size_t index = 0;
    if (o->array != NULL && subscripts_parse_element(b, o->array, &w, &index))
        return -1;
    if (index >= o->read_count && o->is_open)
        return refuse_circle(b, w, o);
    if (index >= o->read_count) {
        b->outputs->current->needed = o;
        return -1;
    }
    const struct element *e = &b->outputs->element[o->first + index];
    *out = e->value;
    b->length = e->length;
    if (sections_has_subscript(b, out))
        return sections_parse_entry(b, w, out);
    const bool has_time = e->length == LENGTH_SERIES && parse_peek(&b->parser) == '(';
    return has_time ? observables_parse_time(b, w, out) : 0;
}

/* ---- reading ---- */

static int read_element(struct builder *b, size_t index)
{
    const struct model_text *text = &b->d->outputs.list[index];
    struct element *e = &b->outputs->element[index];
    if (build_read(b, text, NULL, 0, &e->value))
        return -1;
    struct node_pair x = e->value.node;
    if (x.im != NODE_NONE) {
        build_fail(b, text, "this output is complex, but stored outputs must be real");
        err_classify(b->parser.err, ERR_KIND_COMPLEX_OUTPUT);
        return err_hint(b->parser.err, "store its real part, imaginary part, modulus or phase: "
                                       "re(...), im(...), abs(...) or arg(...)");
    }
    if (observables_sample(b, text->text, &x) || statistics_check_output(b, x.re))
        return -1;
    e->sampled = x.re;
    e->length = b->length;
    return 0;
}

/* The recursion is at most as deep as the job has outputs. */
static int read_output(struct builder *b, struct named_output *o)
{
    o->is_open = true;
    while (o->read_count < o->count) {
        b->outputs->current = o;
        o->needed = NULL;
        if (read_element(b, o->first + o->read_count) == 0)
            o->read_count++;
        else if (o->needed == NULL || read_output(b, o->needed))
            return -1;
    }
    o->is_open = false;
    b->outputs->current = NULL;
    return inner_results_check_depth(b);
}

int outputs_read(struct builder *b)
{
    struct model *m = b->m;
    struct output_reader *r = b->outputs = create_reader(b);
    for (size_t k = 0; k < r->output_count; k++)
        if (read_output(b, &r->output[k]))
            return -1;
    for (size_t k = 0; k < r->output_count && !b->must_repeat; k++)
        check_hidden(b, &r->output[k]);
    for (size_t i = 0; i < b->d->outputs.count; i++) {
        const struct element *e = &r->element[i];
        const bool is_series = e->length == LENGTH_SERIES;
        model_add_output(m, b->d->outputs.list[i].name, e->sampled,
                         is_series ? m->times.count : e->length);
        m->output[i].is_section = !is_series && e->length > 1;
    }
    return 0;
}
