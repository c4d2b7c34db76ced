/* See arrays.h. These functions only scan a text; the parser reports its syntax errors later. */
#include "common/model/builder/arrays/arrays.h"

#include <string.h>

/* ---- indices ---- */

int indices_find(const struct arrays_builder *a, struct expr_word w)
{
    for (size_t i = 0; a != NULL && i < a->index_count; i++)
        if (expr_word_is(w, a->index_name[i]))
            return (int)i;
    return INDEX_NONE;
}

static index_set find_indices(const struct arrays_builder *a, struct expr_word text,
                              bool do_extrema_reduce)
{
    const char *summed_until[INDICES_MAX] = {NULL}, *end = text.at + text.len;
    index_set found = 0;
    for (struct expr_word w = expr_word_next(text.at); w.len > 0 && w.at < end;
         w = expr_word_next(w.at + w.len)) {
        const char *sum_end = NULL;
        int index = expr_word_is(w, "sum")
                        ? sum_find_index(a, expr_skip_spaces(w.at + w.len), &sum_end)
                        : indices_find(a, w);
        if (index == INDEX_NONE && do_extrema_reduce)
            index = sum_find_extremum_index(a, w, &sum_end);
        if (index == INDEX_NONE || (summed_until[index] != NULL && w.at < summed_until[index]))
            continue;
        summed_until[index] = sum_end;
        found |= sum_end == NULL ? 1U << index : 0;
    }
    return found;
}

index_set indices_find_free(const struct arrays_builder *a, struct expr_word text)
{
    return find_indices(a, text, false);
}

index_set indices_find_unreduced(const struct arrays_builder *a, struct expr_word text)
{
    return find_indices(a, text, true);
}

double indices_count(const struct arrays_builder *a, index_set indices)
{
    double count = 1;
    for (size_t i = 0; i < a->index_count; i++)
        count *= indices >> i & 1 ? (double)a->index_size[i] : 1;
    return count;
}

struct index_values indices_without_values(void)
{
    struct index_values values;
    for (size_t i = 0; i < INDICES_MAX; i++)
        values.of[i] = INDEX_NONE;
    return values;
}

bool indices_advance(const struct arrays_builder *a, index_set indices, bool is_first,
                     struct index_values *values)
{
    for (size_t i = a->index_count; i-- > 0;) {
        if ((indices >> i & 1) == 0)
            continue;
        if (!is_first && (size_t)++values->of[i] < a->index_size[i])
            return true;
        values->of[i] = 0;
    }
    return is_first;
}

int indices_explain(struct builder *b, const struct index_values *values)
{
    struct err *err = b->parser.err;
    struct buf text AUTO_FINI = {0};
    for (size_t i = 0; i < b->arrays->index_count; i++)
        if (values->of[i] != INDEX_NONE)
            buf_printf(&text, "%s %s = %d", text.len == 0 ? "for" : " and",
                       b->arrays->index_name[i], (int)values->of[i]);
    buf_printf(&text, "%s%s", text.len > 0 ? ", " : "", err->text);
    err_abridge(err->text, sizeof err->text, "%s", buf_text(&text));
    return -1;
}

/* ---- patterns ---- */

static struct subscript read_subscript(const struct arrays_builder *a, const char *at,
                                       const char *end)
{
    const struct expr_word text = {at, (size_t)(end - at)}, w = expr_word_at(expr_skip_spaces(at));
    const bool is_alone = expr_skip_spaces(w.at + w.len) == end;
    return (struct subscript){text, is_alone ? indices_find(a, w) : INDEX_NONE,
                              indices_find_free(a, text)};
}

struct pattern pattern_read(const struct arrays_builder *a, struct expr_word name)
{
    struct pattern p = {.name = name, .end = name.at + name.len};
    const char *at = expr_skip_spaces(p.end);
    for (; *at == (p.rank == 0 ? '[' : ','); p.rank++) {
        const char *end = expr_skip_argument(at + 1);
        if (p.rank < ARRAY_RANK_MAX) {
            p.subscript[p.rank] = read_subscript(a, at + 1, end);
            p.indices |= p.subscript[p.rank].indices;
        }
        at = end;
    }
    if (p.rank > 0)
        p.end = at + (*at == ']');
    p.primes = expr_take_primes(&p.end);
    return p;
}

bool pattern_next_derivative(const struct arrays_builder *a, const char **at, struct pattern *out)
{
    for (struct expr_word w = expr_word_next(*at); w.len > 0; w = expr_word_next(*at)) {
        *out = pattern_read(a, w);
        *at = out->end;
        if (out->primes > 0)
            return true;
    }
    return false;
}

bool pattern_is_nested(const struct pattern *p)
{
    const char *first = p->subscript[0].text.at;
    return p->rank > 0 && memchr(first, '[', (size_t)(p->end - first)) != NULL;
}

static int evaluate_subscript(const struct arrays_builder *a, const struct subscript *s,
                              const struct index_values *values, double *out)
{
    if (s->index != INDEX_NONE) {
        *out = values->of[s->index];
        return 0;
    }
    double value[INDICES_MAX];
    struct expr_summary result;
    struct err unused;
    for (size_t i = 0; i < INDICES_MAX; i++)
        value[i] = values->of[i];
    char *text AUTO_FREE = mem_strndup(s->text.at, s->text.len);
    const int status = scope_evaluate(text, &a->scope, value, &result, &unused);
    *out = result.value;
    return status != 0 || (result.uses & ~(uint64_t)s->indices) != 0 ? -1 : 0;
}

int pattern_evaluate(struct builder *b, const struct model_text *text, const struct pattern *p,
                     const struct index_values *values, double subscript[ARRAY_RANK_MAX])
{
    for (unsigned d = 0; d < p->rank && d < ARRAY_RANK_MAX; d++) {
        if (evaluate_subscript(b->arrays, &p->subscript[d], values, &subscript[d]) == 0)
            continue;
        build_fail(b, text,
                   "the subscript \"%.*s\" of %.*s must be an expression of indices and constants",
                   EXPR_SHOW(p->subscript[d].text), EXPR_SHOW(p->name));
        return err_hint(b->parser.err, "declare each index with its number of values, as in "
                                       "\"index\": {\"j\": 10}");
    }
    return 0;
}
