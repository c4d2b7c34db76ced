/* An answer comes back bit for bit from its parts, and constant planes are one element. */
#include "common/simd/crc32c.h"
#include "common/sweep/tile_result.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { FIELDS = 2, POINTS = 50000 };

static struct tile_result *make(bool errors)
{
    static struct job_output outputs[FIELDS];
    const struct job job = {.outputs = outputs, .output_count = FIELDS, .errors = errors};
    struct tile_result *p = tile_result_create(&job, POINTS);
    for (uint32_t i = 0; i < POINTS; i++) {
        tile_result_field(p, 0)[i] = sin(i);
        tile_result_field(p, 1)[i] = -0.0;
        if (errors) {
            tile_result_errors(p, 0)[i] = 1e-9f;
            tile_result_errors(p, 1)[i] = (float)i;
        }
    }
    memset(tile_result_status(p), 1, POINTS);
    return p;
}

struct seen {
    unsigned char *bytes[2 * FIELDS + 1];
    uint32_t have[2 * FIELDS + 1];
    uint8_t coding[2 * FIELDS + 1];
    size_t parts, total;
};

static void read_parts(const struct tile_result *p, uint64_t room, struct seen *seen)
{
    struct tile_result_place at = {0};
    struct tile_result_part part;
    *seen = (struct seen){0};
    while (tile_result_part(p, at, room, &part)) {
        uint16_t i = part.plane;
        assert_true(part.len > 0 && part.len <= WIRE_PART_MAX && part.len <= room);
        assert_int_equal(part.offset, seen->have[i]);
        if (!seen->bytes[i])
            seen->bytes[i] = malloc(part.plane_bytes);
        memcpy(seen->bytes[i] + part.offset, part.data, part.len);
        seen->have[i] += part.len;
        seen->coding[i] = part.coding;
        seen->parts++;
        seen->total += part.len;
        at = tile_result_after(p, &part);
    }
    assert_true(tile_result_all_sent(p, at));
}

static void forget(struct seen *seen)
{
    for (int i = 0; i < 2 * FIELDS + 1; i++)
        free(seen->bytes[i]);
}

static void parts_carry_every_bit(void **state)
{
    (void)state;
    struct tile_result *p = make(true);
    struct seen seen;
    assert_int_equal(tile_result_bytes(p), (FIELDS * 12 + 1) * POINTS);
    tile_result_code(p, 77);
    tile_result_trim(p);
    tile_result_trim(p);
    assert_int_equal(tile_result_solve_us(p), 77);
    read_parts(p, UINT64_MAX, &seen);
    assert_int_equal(seen.total, tile_result_bytes(p));
    assert_int_equal(seen.total, POINTS * 8 + POINTS * 4 + 8 + 4 + 1);
    assert_int_equal(seen.parts, 2 + 4); /* two for the one plane above 256 KiB */

    assert_int_equal(seen.coding[0], WIRE_RAW);
    assert_int_equal(seen.have[0], POINTS * 8);
    for (uint32_t i = 0; i < POINTS; i++) {
        double v = sin(i);
        assert_memory_equal(seen.bytes[0] + 8 * i, &v, 8);
    }
    const double minus_zero = -0.0;
    const float error = 1e-9f;
    assert_int_equal(seen.coding[1], WIRE_SAME);
    assert_memory_equal(seen.bytes[1], &error, 4);
    assert_int_equal(seen.coding[2], WIRE_SAME);
    assert_memory_equal(seen.bytes[2], &minus_zero, 8);
    assert_int_equal(seen.coding[3], WIRE_RAW);
    assert_int_equal(seen.coding[4], WIRE_SAME);
    assert_int_equal(*seen.bytes[4], 1);
    forget(&seen);
    tile_result_destroy(p);
}

/* 0 and -0 are equal and are not the same; one other element at the end is enough. */
static void same_means_the_same_bits(void **state)
{
    (void)state;
    struct tile_result *p = make(true);
    tile_result_field(p, 1)[POINTS - 1] = 0.0;
    tile_result_status(p)[POINTS - 1] = 2;
    tile_result_code(p, 0);
    struct seen seen;
    read_parts(p, UINT64_MAX, &seen);
    assert_int_equal(seen.coding[2], WIRE_RAW);
    assert_int_equal(seen.coding[4], WIRE_RAW);
    assert_int_equal(seen.have[4], POINTS);
    forget(&seen);
    tile_result_destroy(p);

    p = make(true);
    for (uint32_t i = 0; i < POINTS; i++)
        tile_result_field(p, 0)[i] = NAN;
    tile_result_code(p, 0);
    read_parts(p, UINT64_MAX, &seen);
    assert_int_equal(seen.coding[0], WIRE_SAME);
    forget(&seen);
    tile_result_destroy(p);
}

static void no_errors_means_no_error_planes(void **state)
{
    (void)state;
    struct tile_result *p = make(false);
    assert_null(tile_result_errors(p, 0));
    tile_result_code(p, 0);
    struct seen seen;
    read_parts(p, UINT64_MAX, &seen);
    assert_null(seen.bytes[1]);
    assert_null(seen.bytes[3]);
    assert_int_equal(seen.total, POINTS * 8 + 8 + 1);
    forget(&seen);
    tile_result_destroy(p);
}

static void a_small_window_cuts_parts(void **state)
{
    (void)state;
    struct tile_result *p = make(true);
    tile_result_code(p, 0);
    struct seen wide, narrow;
    struct tile_result_part part;
    read_parts(p, UINT64_MAX, &wide);
    read_parts(p, 5003, &narrow);
    assert_true(narrow.parts > POINTS * 12 / 5003);
    for (int i = 0; i < 2 * FIELDS + 1; i++) {
        assert_int_equal(narrow.have[i], wide.have[i]);
        assert_memory_equal(narrow.bytes[i], wide.bytes[i], wide.have[i]);
    }
    assert_false(tile_result_part(p, (struct tile_result_place){0}, 4095, &part));
    assert_false(tile_result_part(p, (struct tile_result_place){0}, 0, &part));
    assert_true(tile_result_part(p, tile_result_last(p), 1, &part)); /* all of it fits */
    assert_int_equal(part.len, 1);
    forget(&wide);
    forget(&narrow);
    tile_result_destroy(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_carry_every_bit),
        cmocka_unit_test(same_means_the_same_bits),
        cmocka_unit_test(no_errors_means_no_error_planes),
        cmocka_unit_test(a_small_window_cuts_parts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
