/* What the wrapper adds to cJSON: exact numbers, the released spacing, strictness and limits. */
#include "common/protocol/message/message.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static const struct json_limits LIMITS = {.bytes = 100, .values = 20, .numbers = 8};

static void expect_text(cJSON *message, const char *expected)
{
    struct buf text = {0};
    message_print(message, &text);
    assert_string_equal(buf_text(&text), expected);
    buf_fini(&text);
}

static void numbers_print_exactly(void **state)
{
    (void)state;
    cJSON *o = cJSON_CreateObject(), *list = message_put_array(o, "integers");
    message_add_integer(list, 999999999999999);
    message_add_integer(list, 1000000000000000);
    message_add_integer(list, INT64_MAX);
    message_add_integer(list, INT64_MIN);
    message_put_number(o, "sum", 0.1 + 0.2);
    message_put_number(o, "none", (double)NAN);
    message_put_numbers(o, "list", (double[]){-0.0, 5e-324, (double)INFINITY}, 3);
    expect_text(o, "{\"integers\": [999999999999999, 1000000000000000, 9223372036854775807, "
                   "-9223372036854775808], \"sum\": 0.30000000000000004, \"none\": null, "
                   "\"list\": [-0, 5e-324, null]}");
}

static void every_double_keeps_its_bits(void **state)
{
    (void)state;
    uint64_t bits = 1;
    for (int i = 0; i < 20000; i++) {
        double x;
        bits = bits * 6364136223846793005U + 1442695040888963407U;
        memcpy(&x, &bits, sizeof x);
        if (!isfinite(x))
            continue;
        struct buf text = {0};
        cJSON *o = cJSON_CreateObject();
        message_put_number(o, "x", x);
        message_print(o, &text);
        assert_int_equal(message_parse(text.data, text.len, &LIMITS, &o, NULL), 0);
        assert_true(message_get_number(o, "x", (double)NAN) == x);
        cJSON_Delete(o);
        buf_fini(&text);
    }
}

static void strings_stay_text(void **state)
{
    (void)state;
    cJSON *o = cJSON_CreateObject();
    message_put_string(o, "a,b", "1:2,\"3\":\\");
    message_put_string(o, "bytes", "\xCF\x80\xFF\x01\n\xE2\x82");
    message_put_string(o, "none", NULL);
    expect_text(o, "{\"a,b\": \"1:2,\\\"3\\\":\\\\\", \"bytes\": "
                   "\"\xCF\x80\xEF\xBF\xBD\\u0001\\n\xEF\xBF\xBD\xEF\xBF\xBD\", \"none\": null}");
}

static void what_cjson_would_accept_is_refused(void **state)
{
    static const struct {
        const char *text, *says;
    } cases[] = {
        {"{\"job\": 1, \"job\": 2}", "appears twice"},
        {"{\"job\": 01}", "must not begin with 0"},
        {"{\"job\": 1e999}", "too large"},
        {"{\"job\": \"a\\u0000b\"}", "\\u0000"},
        {"{\"job\": \"\xFF\"}", "not valid UTF-8"},
        {"{\"job\": \"\t\"}", "control character"},
        {"\xEF\xBB\xBF{}", "byte-order mark"},
        {"{} {}", "the end of the JSON text"},
        {"[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]", "16 levels"},
        {"[1,2,3,4,5,6,7,8,9]", "8 numbers"},
        {"[[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[],[]]", "20 values"},
        {"", "empty"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cJSON *root;
        struct err err;
        const char *text = cases[i].text;
        assert_int_equal(message_parse(text, strlen(text), &LIMITS, &root, &err), -1);
        assert_null(root);
        if (!strstr(err.text, cases[i].says))
            fail_msg("%s: %s", text, err.text);
    }
}

static void members_of_another_type_give_the_fallback(void **state)
{
    static const char text[] = "{\"Job\": 1, \"half\": 0.5, \"whole\": 1e3, \"huge\": 1e19}";
    cJSON *o;
    (void)state;
    assert_int_equal(message_parse(text, strlen(text), &LIMITS, &o, NULL), 0);
    assert_int_equal(message_get_integer(o, "job", 7), 7); /* cJSON ignores case by default */
    assert_int_equal(message_get_integer(o, "half", 7), 7);
    assert_int_equal(message_get_integer(o, "huge", 7), 7);
    assert_int_equal(message_get_integer(o, "whole", 7), 1000);
    assert_string_equal(message_get_string(o, "whole", "none"), "none");
    assert_true(message_get_bool(NULL, "whole", true));
    cJSON_Delete(o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_print_exactly),
        cmocka_unit_test(every_double_keeps_its_bits),
        cmocka_unit_test(strings_stay_text),
        cmocka_unit_test(what_cjson_would_accept_is_refused),
        cmocka_unit_test(members_of_another_type_give_the_fallback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
