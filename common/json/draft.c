/* See draft.h. No source map is stored for the formatted text. To find the origin of a place in
 * it, the draft is formatted again up to that place. */
#include "common/json/draft.h"

#include "common/base/arena.h"
#include "common/base/number.h"
#include "common/base/search.h"
#include <stdio.h>
#include <string.h>

/* The origin of the bytes of a text from `begin` up to the next piece. */
struct piece {
    const struct json *string;
    uint32_t begin, offset; /* `offset` counts from the start of `string` */
    bool is_copy;           /* otherwise all its bytes stand for the one at `offset` */
};

/* ---- texts ---- */

static size_t count_pieces(const struct draft_text *text)
{
    return text->pieces.len / sizeof(struct piece);
}

static size_t find_piece(const struct draft_text *text, size_t at)
{
    const struct piece *piece = (const void *)text->pieces.data;
    return SEARCH_FIRST(1, count_pieces(text), i, piece[i].begin <= at) - 1;
}

/* Returns the rest of the piece that holds this character. */
static struct piece find_origin(const struct draft_text *text, const char *character)
{
    const size_t at = (size_t)(character - (const char *)text->bytes.data);
    struct piece piece = ((const struct piece *)(void *)text->pieces.data)[find_piece(text, at)];
    piece.offset += piece.is_copy ? (uint32_t)at - piece.begin : 0;
    return piece;
}

static void append_piece(struct draft_text *out, struct piece piece, const char *bytes, size_t len)
{
    piece.begin = (uint32_t)out->bytes.len;
    buf_add(&out->pieces, &piece, sizeof piece);
    buf_add(&out->bytes, bytes, len);
    buf_text(&out->bytes);
}

void draft_text_copy(struct draft_text *out, const struct draft_text *source, const char *from,
                     const char *to)
{
    const struct piece *piece = (const void *)source->pieces.data;
    const char *text = (const char *)source->bytes.data;
    size_t next = find_piece(source, (size_t)(from - text)) + 1;
    for (; next < count_pieces(source) && text + piece[next].begin < to; next++) {
        const char *end = text + piece[next].begin;
        if (end > from)
            append_piece(out, find_origin(source, from), from, (size_t)(end - from));
        from = end;
    }
    append_piece(out, find_origin(source, from), from, (size_t)(to - from));
}

void draft_text_add(struct draft_text *out, const char *text, const struct draft_text *source,
                    const char *at)
{
    struct piece piece = find_origin(source, at);
    piece.is_copy = false;
    append_piece(out, piece, text, strlen(text));
}

void draft_text_fini(struct draft_text *text)
{
    buf_fini(&text->bytes);
    buf_fini(&text->pieces);
}

void draft_set_text(struct draft *string, struct draft_text *text)
{
    draft_text_fini(&string->text);
    string->text = *text;
    *text = (struct draft_text){0};
}

/* ---- the tree ---- */

static void detach(struct draft *v)
{
    if (v->parent == NULL)
        return;
    *(v->previous != NULL ? &v->previous->next : &v->parent->first) = v->next;
    *(v->next != NULL ? &v->next->previous : &v->parent->last) = v->previous;
    v->parent = v->previous = v->next = NULL;
}

void draft_set_key(struct draft *v, const char *key)
{
    char *old = v->key;
    v->key = key != NULL ? mem_strdup(key) : NULL;
    mem_free(old);
}

void draft_move(struct draft *v, struct draft *parent, const char *key, struct draft *before)
{
    detach(v);
    draft_set_key(v, key);
    v->parent = parent;
    v->next = before;
    v->previous = before != NULL ? before->previous : parent->last;
    *(v->previous != NULL ? &v->previous->next : &parent->first) = v;
    *(before != NULL ? &before->previous : &parent->last) = v;
}

struct draft *draft_create(enum json_type type, const struct json *origin)
{
    struct draft *v = mem_alloc(1, sizeof *v);
    v->type = type;
    v->origin = origin;
    return v;
}

struct draft *draft_wrap_in_list(struct draft *v)
{
    struct draft *list = draft_create(JSON_ARRAY, v->origin);
    draft_move(list, v->parent, v->key, v);
    draft_move(v, list, NULL, NULL);
    return list;
}

struct draft *draft_create_string(const char *text, const struct json *origin)
{
    struct draft *v = draft_create(JSON_STRING, origin);
    const struct piece whole = {.string = origin, .is_copy = text == json_string(origin)};
    append_piece(&v->text, whole, text, strlen(text));
    return v;
}

struct draft *draft_copy(const struct json *v)
{
    if (json_type(v) == JSON_STRING)
        return draft_create_string(json_string(v), v);
    struct draft *copy = draft_create(json_type(v), v);
    copy->number = json_number(v);
    copy->numbers = json_numbers(v);
    for (const struct json *m = json_first(v); m != NULL && copy->numbers == NULL; m = json_next(m))
        draft_move(draft_copy(m), copy, json_key(m), NULL);
    return copy;
}

static void free_tree(struct draft *v)
{
    for (struct draft *child = v->first, *next; child != NULL; child = next) {
        next = child->next;
        free_tree(child);
    }
    draft_text_fini(&v->text);
    mem_free(v->key);
    mem_free(v);
}

void draft_destroy(struct draft *v)
{
    if (v == NULL)
        return;
    detach(v);
    free_tree(v);
}

struct draft *draft_first_member(const struct draft *object)
{
    return object != NULL && object->type == JSON_OBJECT ? object->first : NULL;
}

struct draft *draft_get(const struct draft *object, const char *key)
{
    struct draft *member = draft_first_member(object);
    while (member != NULL && strcmp(member->key, key) != 0)
        member = member->next;
    return member;
}

const char *draft_string(const struct draft *v)
{
    return v != NULL ? (const char *)v->text.bytes.data : NULL;
}

/* ---- formatting ---- */

/* A value, its key, a character of its string, or an element of its list of numbers. */
struct place {
    const struct draft *value;
    bool is_key;
    const char *character;
    size_t element;
};

struct formatter {
    struct buf *out;
    size_t columns;       /* characters so far */
    size_t wanted_column; /* from 1; 0 if no place is sought */
    struct place found;   /* the last place that begins at or before that column */
};

static void mark_place(struct formatter *f, struct place place)
{
    if (f->columns < f->wanted_column)
        f->found = place;
}

static void put_ascii(struct formatter *f, const char *text)
{
    buf_str(f->out, text);
    f->columns += strlen(text);
}

/* `string` is NULL for a key. */
static void put_string(struct formatter *f, const char *text, const struct draft *string)
{
    put_ascii(f, "\"");
    for (const char *at = text;; at++) {
        const unsigned char byte = (unsigned char)*at;
        const bool begins_character = (byte & 0xC0) != 0x80;
        if (string != NULL && begins_character)
            mark_place(f, (struct place){string, false, at, JSON_SELF});
        if (byte == '\0')
            break;
        if (byte < ' ' || byte == '"' || byte == '\\') {
            char escape[8];
            snprintf(escape, sizeof escape, "\\u%04x", byte);
            put_ascii(f, escape);
        } else {
            buf_add(f->out, at, 1);
            f->columns += begins_character;
        }
    }
    put_ascii(f, "\"");
}

static void put_number(struct formatter *f, double x)
{
    char text[NUMBER_TEXT];
    number_format(x, text);
    put_ascii(f, text);
}

static void put_value(struct formatter *f, const struct draft *v);

static void put_children(struct formatter *f, const struct draft *v)
{
    for (size_t i = 0; v->numbers != NULL && i < json_length(v->origin); i++) {
        cancel_poll();
        put_ascii(f, i > 0 ? ", " : "");
        mark_place(f, (struct place){v, false, NULL, i});
        put_number(f, v->numbers[i]);
    }
    for (const struct draft *child = v->first; child != NULL; child = child->next) {
        cancel_poll();
        if (child->key != NULL) {
            mark_place(f, (struct place){child, true, NULL, JSON_SELF});
            put_string(f, child->key, NULL);
            put_ascii(f, ": ");
        }
        put_value(f, child);
        put_ascii(f, child->next != NULL ? ", " : "");
    }
}

static void put_value(struct formatter *f, const struct draft *v)
{
    mark_place(f, (struct place){v, false, NULL, JSON_SELF});
    switch (v->type) {
    case JSON_NULL:
        put_ascii(f, "null");
        break;
    case JSON_BOOL:
        put_ascii(f, json_bool(v->origin) ? "true" : "false");
        break;
    case JSON_NUMBER:
        put_number(f, v->number);
        break;
    case JSON_STRING:
        put_string(f, (const char *)v->text.bytes.data, v);
        break;
    case JSON_ARRAY:
    case JSON_OBJECT:
        put_ascii(f, v->type == JSON_ARRAY ? "[" : "{");
        put_children(f, v);
        put_ascii(f, v->type == JSON_ARRAY ? "]" : "}");
        break;
    }
}

void draft_format(const struct draft *root, struct buf *out)
{
    put_value(&(struct formatter){.out = out}, root);
}

/* ---- places ---- */

/* Returns the original character, or NULL. */
static const char *locate_place(struct place place, struct err *err)
{
    struct piece origin = {.string = place.value->origin};
    if (place.character != NULL)
        origin = find_origin(&place.value->text, place.character);
    json_path(origin.string, place.element, err->path, sizeof err->path);
    if (place.character != NULL && json_string(origin.string) != NULL) {
        json_place_char(origin.string, origin.offset, &err->line, &err->column);
        return json_string(origin.string) + origin.offset;
    }
    if (place.is_key)
        json_place_key(origin.string, &err->line, &err->column);
    else
        json_place(origin.string, place.element, &err->line, &err->column);
    return NULL;
}

void draft_locate(const struct draft *v, const char *at, struct err *err)
{
    locate_place((struct place){v, at == NULL, at, JSON_SELF}, err);
}

/* The place of a missing key is its object, but its path ends with that key. */
static const char *find_missing_key(const struct draft *object, const char *path)
{
    const char *dot = strrchr(path, '.'), *last = dot != NULL ? dot + 1 : path;
    if (object->type != JSON_OBJECT || (object->parent != NULL && object->key == NULL))
        return "";
    return object->key != NULL && strcmp(object->key, last) == 0 ? "" : last;
}

const char *draft_relocate(const struct draft *root, struct err *err)
{
    struct buf text = {0};
    struct formatter f = {.out = &text, .wanted_column = (size_t)err->column};
    put_value(&f, root);
    buf_fini(&text);
    if (f.found.value == NULL)
        return NULL;
    char missing[sizeof err->path];
    snprintf(missing, sizeof missing, "%s", find_missing_key(f.found.value, err->path));
    const char *character = locate_place(f.found, err);
    const size_t length = strlen(err->path);
    if (*missing != '\0')
        snprintf(err->path + length, sizeof err->path - length, "%s%s", length ? "." : "", missing);
    return character;
}
