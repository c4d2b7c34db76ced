/* Headers as NumPy's format description has them. */

#include "common/base/npy.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void check(const char *dtype, unsigned dimensions, const uint64_t *shape, const char *dict)
{
    char header[NPY_HEAD_BYTES];
    npy_format_head(header, dtype, dimensions, shape);
    assert_memory_equal(header, "\x93NUMPY\x01\x00", 8);
    unsigned len = (unsigned char)header[8] + 256u * (unsigned char)header[9];
    assert_int_equal(10 + len, NPY_HEAD_BYTES); /* a multiple of 64, as the format asks */
    assert_memory_equal(header + 10, dict, strlen(dict));
    for (size_t i = 10 + strlen(dict); i < NPY_HEAD_BYTES - 1; i++)
        assert_int_equal(header[i], ' ');
    assert_int_equal(header[NPY_HEAD_BYTES - 1], '\n');
}

static void test_headers(void **state)
{
    (void)state;
    const uint64_t small[] = {3, 4}, large[] = {UINT64_MAX, UINT64_MAX};
    check("<f8", 2, small, "{'descr': '<f8', 'fortran_order': False, 'shape': (3, 4), }");
    check("<f4", 1, small, "{'descr': '<f4', 'fortran_order': False, 'shape': (3,), }");
    check("|u1", 2, large,
          "{'descr': '|u1', 'fortran_order': False, "
          "'shape': (18446744073709551615, 18446744073709551615), }");
}

static void test_other_spellings_of_python_are_read(void **state)
{
    static const char *const dicts[] = {
        "{\"descr\": \"<f8\", \"fortran_order\": False, \"shape\": (3, 4)}",
        "{'descr': '<f8', 'fortran_order': False, 'shape': (3L, 4L), }"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        char header[NPY_HEAD_BYTES];
        struct npy_head head;
        npy_format_head(header, "|u1", 0, NULL);
        memcpy(header + 10, dicts[i], strlen(dicts[i]));
        assert_int_equal(npy_parse_head(header, sizeof header, &head, NULL), 0);
        assert_true(head.kind == 'f' && head.item_bytes == 8 && head.dimensions == 2);
        assert_true(head.shape[0] == 3 && head.shape[1] == 4);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_headers),
                                       cmocka_unit_test(test_other_spellings_of_python_are_read)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
