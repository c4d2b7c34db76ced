/* Findings of verifications: of very many tiles, and of more jobs than there are places. */
#include "broker/requests/verify.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void tell(struct verifications *v, enum storage_event_type type, uint32_t job, uint32_t tile)
{
    verifications_event(v, &(struct storage_event){.type = type, .job = job, .tile = tile});
}

/* The state of a report, and what it says of tiles. */
static void expect_report(struct verification *one, const char *state, int damaged, int repaired)
{
    struct buf text = {0};
    char counts[80];
    message_print(verification_report(one, 9, false), &text);
    snprintf(counts, sizeof counts, "\"tiles_damaged\": %d, \"tiles_repaired\": %d,", damaged,
             repaired);
    assert_non_null(strstr(buf_text(&text), state));
    assert_non_null(strstr(buf_text(&text), counts));
    buf_fini(&text);
}

/* A disk that has lost a large job's file: it must not take the square of that. */
static void test_a_million_damaged_tiles(void **state)
{
    (void)state;
    enum { TILES = 1 << 20 };
    bool fresh;
    struct verifications *v = verifications_create();
    struct verification *one = verifications_get(v, 0, 5, 1, &fresh);
    assert_true(fresh);
    for (uint32_t i = 0; i < TILES; i++)
        tell(v, STORAGE_DAMAGED, 1, i);
    tell(v, STORAGE_DAMAGED, 1, 7); /* once more */
    tell(v, STORAGE_VERIFIED, 1, TILES);
    for (uint32_t i = TILES; i-- > 1;)
        tell(v, STORAGE_DURABLE, 1, i);
    expect_report(one, "repairing", TILES, TILES - 1);
    tell(v, STORAGE_DURABLE, 1, 0);
    expect_report(one, "done", TILES, TILES);
    verifications_destroy(v);
}

/* Each comes to its end, and its client hears of it. */
static void test_many_jobs_at_once(void **state)
{
    (void)state;
    enum { JOBS = 200 };
    struct verifications *v = verifications_create();
    unsigned rounds = 0, begun = 0, told = 0;
    bool known[JOBS + 1] = {0}, running[JOBS + 1] = {0};
    for (; told < JOBS && rounds < 10; rounds++) {
        for (uint32_t job = 1; job <= JOBS; job++) {
            bool fresh;
            if (known[job])
                continue;
            struct verification *one = verifications_get(v, rounds, job, job, &fresh);
            begun += fresh;
            known[job] = running[job];
            told += running[job];
            expect_report(one, running[job] ? "done" : "checking", 0, 0);
            running[job] = fresh;
        }
        for (uint32_t job = 1; job <= JOBS; job++)
            if (running[job])
                tell(v, STORAGE_VERIFIED, job, 9);
    }
    assert_int_equal(told, JOBS);
    assert_int_equal(begun, JOBS);
    verifications_destroy(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_million_damaged_tiles),
        cmocka_unit_test(test_many_jobs_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
