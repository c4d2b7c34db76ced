/* See message.h. */
#include "common/protocol/message/message.h"

#include "common/base/number.h"

#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

static void *allocate(size_t bytes)
{
    return mem_resize(NULL, bytes, 1);
}

/* cJSON's allocator is global, so it is set before any thread starts. */
__attribute__((constructor)) static void set_allocator(void)
{
    cJSON_InitHooks(&(cJSON_Hooks){allocate, free});
}

/* --- parsing --------------------------------------------------------------------------------- */

/* cJSON checks the grammar and builds the tree. Two cheap tests cover what it does not check: one
 * of the tokens before it runs, and one of the keys afterwards. They pass all ordinary messages.
 * Any other text goes to json_parse, which decides, and which can say where and why it refuses. */

struct tally {
    size_t depth;
    size_t values, list_numbers; /* upper bounds */
    size_t run;                  /* of numbers in one list */
    bool after_colon;
};

/* Counts the token at the start of the text. Returns its length, or 0 if it is invalid. */
static size_t count_token(const char *text, size_t len, struct tally *t)
{
    char c = *text;
    if (c == ' ' || c == '\n' || c == '\t' || c == '\r')
        return 1;
    bool number = c == '-' || (c >= '0' && c <= '9');
    t->list_numbers += number && !t->after_colon;
    t->run = number || c == ',' ? t->run + number : 0;
    t->after_colon = c == ':';
    if (number || c == '"')
        return json_token_length(text, len);
    t->values += c == ',' || c == '[' || c == '{';
    t->depth += c == '[' || c == '{';
    if (c == ']' || c == '}')
        return t->depth-- > 0;
    return c == ',' || c == ':' || c == '[' || c == '{' || (c >= 'a' && c <= 'z');
}

static bool has_ordinary_tokens(const char *text, size_t len, const struct json_limits *limits)
{
    struct tally t = {.values = 1};
    if (len > limits->bytes)
        return false;
    for (size_t at = 0, n; at < len; at += n) {
        n = count_token(text + at, len - at, &t);
        if (n == 0 || t.depth > JSON_DEPTH_MAX || t.run > JSON_SHORT_LIST)
            return false;
    }
    return t.depth == 0 && t.values <= limits->values && t.list_numbers <= limits->numbers;
}

/* Whether every object has distinct keys, and few enough to compare all pairs. */
static bool has_ordinary_keys(const cJSON *item)
{
    enum { KEYS_MAX = 64 };
    size_t keys = 0;
    for (const cJSON *m = item->child; m; m = m->next) {
        if (m->string && (++keys > KEYS_MAX || message_get(item, m->string) != m))
            return false;
        if (!has_ordinary_keys(m))
            return false;
    }
    return true;
}

static int check_strictly(const char *text, size_t len, const struct json_limits *limits,
                          struct err *err)
{
    struct json *root;
    int rc = json_parse(text, len, limits, &root, err);
    json_destroy(root);
    return rc;
}

/* Returns the tree, owned; or NULL unless the text is exactly one value. */
static cJSON *parse_whole(const char *text, size_t len)
{
    const char *end;
    cJSON *root = cJSON_ParseWithLengthOpts(text, len, &end, false);
    while (root && end < text + len && (unsigned char)*end <= ' ')
        end++;
    if (root && end == text + len)
        return root;
    cJSON_Delete(root);
    return NULL;
}

int message_parse(const void *text, size_t len, const struct json_limits *limits, cJSON **out,
                  struct err *err)
{
    *out = NULL;
    if (!has_ordinary_tokens(text, len, limits) && check_strictly(text, len, limits, err))
        return -1;
    cJSON *root = parse_whole(text, len);
    if ((!root || !has_ordinary_keys(root)) && check_strictly(text, len, limits, err)) {
        cJSON_Delete(root);
        return -1;
    }
    *out = root;
    return root ? 0 : err_set(err, ERR_OTHER, "the JSON text cannot be parsed");
}

/* --- printing -------------------------------------------------------------------------------- */

/* Turns every number into its shortest exact text. cJSON would print 15 digits where they are
 * nearly enough, and so change about one double in six. */
static void spell_numbers(cJSON *item)
{
    if (cJSON_IsNumber(item)) {
        char text[NUMBER_TEXT];
        number_format(item->valuedouble, text);
        item->valuestring = mem_strdup(text);
        item->type = cJSON_Raw;
    }
    for (cJSON *child = item->child; child; child = child->next)
        spell_numbers(child);
}

/* Appends cJSON's compact text with a space after each colon and comma, and with valid UTF-8.
 * Scripts may match this spacing of the released programs, for which cJSON has no option. */
static void append_spaced(const char *compact, struct buf *text)
{
    size_t len = strlen(compact);
    const unsigned char *at = (const unsigned char *)compact, *end = at + len;
    unsigned char *out = buf_grow(text, 3 * len); /* an invalid byte becomes three */
    bool in_string = false;
    while (at < end) {
        if (*at >= 0x80) {
            size_t n = json_utf8(at, (size_t)(end - at));
            out = n > 0 ? mempcpy(out, at, n) : mempcpy(out, "\xEF\xBF\xBD", 3);
            at += n > 0 ? n : 1;
            continue;
        }
        unsigned char c = *out++ = *at++;
        if (c == '\\')
            *out++ = *at++;
        else if (c == '"')
            in_string = !in_string;
        else if (!in_string && (c == ':' || c == ','))
            *out++ = ' ';
    }
    text->len = (size_t)(out - text->data);
}

void message_print(cJSON *message, struct buf *text)
{
    spell_numbers(message);
    char *compact = cJSON_PrintUnformatted(message);
    assert(compact); /* no message comes near cJSON's limit of 2 GiB */
    cJSON_Delete(message);
    append_spaced(compact, text);
    cJSON_free(compact);
}

/* --- reading --------------------------------------------------------------------------------- */

cJSON *message_get(const cJSON *object, const char *key)
{
    return cJSON_IsObject(object) ? cJSON_GetObjectItemCaseSensitive(object, key) : NULL;
}

cJSON *message_first(const cJSON *array)
{
    return cJSON_IsArray(array) ? array->child : NULL;
}

int message_integer(const cJSON *value, int64_t *out)
{
    double x = cJSON_GetNumberValue(value); /* NaN for other types */
    if (!(fabs(x) <= 0x1p53) || x != floor(x))
        return -1;
    *out = (int64_t)x;
    return 0;
}

const char *message_get_string(const cJSON *object, const char *key, const char *fallback)
{
    const char *value = cJSON_GetStringValue(message_get(object, key));
    return value ? value : fallback;
}

double message_get_number(const cJSON *object, const char *key, double fallback)
{
    const cJSON *value = message_get(object, key);
    return cJSON_IsNumber(value) ? value->valuedouble : fallback;
}

int64_t message_get_integer(const cJSON *object, const char *key, int64_t fallback)
{
    int64_t value;
    return message_integer(message_get(object, key), &value) ? fallback : value;
}

bool message_get_bool(const cJSON *object, const char *key, bool fallback)
{
    const cJSON *value = message_get(object, key);
    return cJSON_IsBool(value) ? cJSON_IsTrue(value) : fallback;
}

/* --- writing --------------------------------------------------------------------------------- */

static cJSON *create_string(const char *value)
{
    return value ? cJSON_CreateString(value) : cJSON_CreateNull();
}

static cJSON *create_number(double value)
{
    return isfinite(value) ? cJSON_CreateNumber(value) : cJSON_CreateNull();
}

static cJSON *create_integer(int64_t value)
{
    char text[24];
    if (fabs((double)value) < 1e15) /* from there on number_format may write an exponent */
        return cJSON_CreateNumber((double)value);
    snprintf(text, sizeof text, "%" PRId64, value);
    return cJSON_CreateRaw(text);
}

void message_put(cJSON *object, const char *key, cJSON *value)
{
    assert(cJSON_IsObject(object));
    cJSON_AddItemToObject(object, key, value);
}

void message_put_string(cJSON *object, const char *key, const char *value)
{
    message_put(object, key, create_string(value));
}

void message_put_number(cJSON *object, const char *key, double value)
{
    message_put(object, key, create_number(value));
}

void message_put_bool(cJSON *object, const char *key, bool value)
{
    message_put(object, key, cJSON_CreateBool(value));
}

void message_put_null(cJSON *object, const char *key)
{
    message_put(object, key, cJSON_CreateNull());
}

cJSON *message_put_object(cJSON *object, const char *key)
{
    return cJSON_AddObjectToObject(object, key);
}

cJSON *message_put_array(cJSON *object, const char *key)
{
    return cJSON_AddArrayToObject(object, key);
}

void message_put_integer(cJSON *object, const char *key, int64_t value)
{
    message_put(object, key, create_integer(value));
}

/* One text for the whole array: a node for each element would take five times the memory. */
void message_put_numbers(cJSON *object, const char *key, const double *values, size_t count)
{
    struct buf text AUTO_FINI = {0};
    buf_str(&text, "[");
    for (size_t i = 0; i < count; i++) {
        char number[NUMBER_TEXT];
        number_format(values[i], number);
        buf_str(&text, i > 0 ? "," : "");
        buf_str(&text, isfinite(values[i]) ? number : "null");
    }
    buf_str(&text, "]");
    message_put(object, key, cJSON_CreateRaw(buf_text(&text)));
}

void message_add(cJSON *array, cJSON *value)
{
    assert(cJSON_IsArray(array));
    cJSON_AddItemToArray(array, value);
}

void message_add_string(cJSON *array, const char *value)
{
    message_add(array, create_string(value));
}

void message_add_number(cJSON *array, double value)
{
    message_add(array, create_number(value));
}

void message_add_integer(cJSON *array, int64_t value)
{
    message_add(array, create_integer(value));
}

cJSON *message_add_object(cJSON *array)
{
    cJSON *object = cJSON_CreateObject();
    message_add(array, object);
    return object;
}

cJSON *message_error(const struct err *err)
{
    cJSON *o = cJSON_CreateObject();
    message_put_integer(o, "code", err->code);
    message_put_string(o, "name", err_code_name(err->code));
    message_put_string(o, "message", err->text);
    message_put_string(o, "hint", err->hint);
    message_put_integer(o, "line", err->line);
    message_put_integer(o, "column", err->column);
    message_put_string(o, "path", err->path);
    return o;
}
