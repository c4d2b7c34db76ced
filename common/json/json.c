/* See json.h: reading. */
#include "common/json/internal.h"

#include <assert.h>
#include <string.h>

static int by_key(const void *a, const void *b)
{
    const struct json *x = *(const struct json *const *)a, *y = *(const struct json *const *)b;
    int order = strcmp(x->key, y->key);
    return order ? order : (x->key_at > y->key_at) - (x->key_at < y->key_at);
}

/* The first member, in the order of the text, whose key was there before; NULL if none. */
static const struct json *repeated_key(const struct json *object)
{
    const struct json **members AUTO_FREE = mem_alloc(object->count, sizeof *members),
                                *found = NULL;
    size_t n = 0;
    for (const struct json *m = json_first(object); m; m = json_next(m))
        members[n++] = m;
    qsort(members, n, sizeof *members, by_key);
    for (size_t i = 1; i < n; i++)
        if (strcmp(members[i - 1]->key, members[i]->key) == 0)
            if (!found || members[i]->key_at < found->key_at)
                found = members[i];
    return found;
}

static int check_keys(const struct json_document *d, struct err *err)
{
    for (size_t i = 0; i < d->node_count; i++) {
        if (d->nodes[i].type != JSON_OBJECT)
            continue;
        const struct json *m = repeated_key(&d->nodes[i]);
        if (!m)
            continue;
        err_set(err, ERR_OTHER, "the key \"%.64s\" appears twice", m->key);
        err_hint(err, "remove one of the two");
        if (err) {
            json_place_key(m, &err->line, &err->column);
            json_path(m, JSON_SELF, err->path, sizeof err->path);
        }
        return -1;
    }
    return 0;
}

static void document_destroy(struct json_document *d)
{
    buf_fini(&d->text);
    mem_free(d->strings);
    mem_free(d->nodes);
    mem_free(d->numbers);
    mem_free(d);
}

int json_parse(const char *text, size_t len, const struct json_limits *limits, struct json **out,
               struct err *err)
{
    assert(limits->bytes < 1u << 30);
    *out = NULL;
    if (len > limits->bytes)
        return err_set(err, ERR_OTHER, "the JSON text has %zu bytes, but the limit is %zu", len,
                       limits->bytes);
    struct json_document *d = mem_alloc(1, sizeof *d);
    buf_add(&d->text, text, len);
    buf_text(&d->text);
    d->strings = mem_alloc(len + 1, 1);
    if (json_scan(d, limits, err) || check_keys(d, err)) {
        document_destroy(d);
        return -1;
    }
    *out = d->nodes;
    return 0;
}

void json_destroy(struct json *root)
{
    if (root)
        document_destroy(root->document);
}
