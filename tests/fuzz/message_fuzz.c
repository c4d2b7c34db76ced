/* Any bytes as a message. cJSON behind message_parse must accept and refuse what the strict reader
 * does, read the same values, and print a text that has those values again. */
#include "tests/fuzz/fuzz.h"

#include "common/protocol/message/message.h"

#include <assert.h>
#include <math.h>
#include <string.h>

static const struct json_limits REQUEST = {.bytes = 65536, .values = 256, .numbers = 256};
static const struct json_limits REPLY = {.bytes = 1 << 20, .values = 65536, .numbers = 65536};

static bool is_same_number(const cJSON *item, double x)
{
    return cJSON_IsNumber(item) && item->valuedouble == x &&
           !signbit(item->valuedouble) == !signbit(x);
}

static void compare_values(const cJSON *item, const struct json *v);

static void compare_children(const cJSON *item, const struct json *v)
{
    const double *numbers = json_numbers(v);
    const struct json *member = json_first(v);
    assert((size_t)cJSON_GetArraySize(item) == json_length(v));
    for (const cJSON *child = item->child; child; child = child->next) {
        if (numbers) {
            assert(is_same_number(child, *numbers));
            numbers++;
            continue;
        }
        assert(!json_key(member) || strcmp(child->string, json_key(member)) == 0);
        compare_values(child, member);
        member = json_next(member);
    }
}

static void compare_values(const cJSON *item, const struct json *v)
{
    enum json_type type = json_type(v);
    assert((type == JSON_NULL) == cJSON_IsNull(item) && (type == JSON_BOOL) == cJSON_IsBool(item));
    assert((type == JSON_ARRAY) == cJSON_IsArray(item) && json_bool(v) == cJSON_IsTrue(item));
    assert(type != JSON_NUMBER || is_same_number(item, json_number(v)));
    assert(type != JSON_STRING || strcmp(item->valuestring, json_string(v)) == 0);
    if (type == JSON_ARRAY || type == JSON_OBJECT)
        compare_children(item, v);
}

static void check_text(const uint8_t *data, size_t size, const struct json_limits *limits)
{
    struct json *strict;
    cJSON *message;
    struct err expected = {0}, err = {0};
    int rc = json_parse((const char *)data, size, limits, &strict, &expected);
    int got = message_parse(data, size, limits, &message, &err);
    assert(got == rc && strcmp(err.text, expected.text) == 0 && err.column == expected.column);
    if (rc)
        return;
    compare_values(message, strict);
    struct buf text = {0};
    message_print(message, &text);
    got = message_parse(text.data, text.len, &REPLY, &message, &err);
    assert(got == 0);
    compare_values(message, strict);
    cJSON_Delete(message);
    json_destroy(strict);
    buf_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size > REQUEST.bytes) /* its printed form might exceed REPLY */
        return 0;
    check_text(data, size, &REQUEST);
    check_text(data, size, &REPLY);
    return 0;
}
