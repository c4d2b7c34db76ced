/* How a solver thread shares its core, with the time and the others made up. */
#include "common/system/load.h"
#include "worker/host/core_yield.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MS 1000000LL

/* A core on which a solver thread works, and looks every quarter of a millisecond. When others want
 * it, too, the kernel gives the thread `weight` of it. */
struct core {
    struct core_yield yield;
    double share, weight;
    bool others, shown; /* whether the machine shows who waits */
    int64_t wall, cpu, rests;
};

static int64_t look(struct core *k)
{
    int waiting = k->shown ? k->others : -1;
    return core_yield_look(&k->yield, k->share, waiting, k->wall, k->cpu);
}

/* Returns the processor time that the thread had in the next `ns`. Where others are not shown the
 * kernel's slices are, of 4 ms. */
static int64_t pass(struct core *k, int64_t ns)
{
    int64_t end = k->wall + ns, before = k->cpu;
    while (k->wall < end) {
        int64_t rest = look(k), step = k->others && !k->shown ? 4 * MS : MS / 4;
        assert_true(rest <= YIELD_PATIENCE_NS);
        k->rests += rest > 0;
        k->wall += rest > 0 ? rest : step;
        if (rest == 0)
            k->cpu += (int64_t)((double)step * (k->others ? k->weight : 1));
    }
    return k->cpu - before;
}

static void alone_it_never_rests(void **state)
{
    (void)state;
    for (int shown = 0; shown < 2; shown++) {
        struct core k = {.share = 0.5, .weight = 0.5, .shown = shown};
        pass(&k, 10000 * MS);
        assert_int_equal(k.rests, 0);
    }
}

/* One after the other, too: a thread that has most of the core does not lose its patience. */
static void bursts_of_others_go_first(void **state)
{
    (void)state;
    struct core k = {.share = 0.5, .weight = 0.5, .shown = true};
    for (int i = 0; i < 100; i++) {
        k.others = true;
        assert_true(pass(&k, 35 * MS) <= MS / 2);
        k.others = false;
        int64_t began = k.wall;
        pass(&k, 1);
        assert_true(k.wall - began <= 36 * MS);
        pass(&k, 70 * MS);
    }
}

/* Somebody had the core for an hour, or the process was stopped. */
static void long_starvation_is_not_made_up_for(void **state)
{
    (void)state;
    struct core k = {.share = 0.5, .weight = 0.01, .others = true, .shown = true};
    pass(&k, 1000 * MS);
    k.wall += 3600000 * MS;
    k.others = false;
    pass(&k, 200 * MS);
    k.others = true;
    assert_true(pass(&k, 35 * MS) <= MS / 2);
}

static void a_program_that_stays_shares_the_core(void **state)
{
    (void)state;
    for (int shown = 0; shown < 2; shown++) {
        struct core k = {.share = 0.5, .weight = 0.5, .shown = shown};
        pass(&k, 1000 * MS);
        k.others = true;
        pass(&k, 200 * MS); /* its patience */
        for (int second = 0; second < 10; second++)
            assert_true(pass(&k, 1000 * MS) >= 333 * MS);
        k.others = false;
        pass(&k, 200 * MS);
        k.rests = 0;
        assert_true(pass(&k, 1000 * MS) >= 999 * MS);
        assert_int_equal(k.rests, 0);
    }
}

/* Whether the kernel would give it more or not. */
static void a_guest_has_a_small_steady_share(void **state)
{
    (void)state;
    static const double weights[] = {0.015, 0.5, 0.97};
    for (int i = 0; i < 3; i++) {
        struct core k = {.share = 0.01, .weight = weights[i], .others = true, .shown = true};
        pass(&k, 1000 * MS);
        for (int minute = 0; minute < 10; minute++) {
            int64_t cpu = pass(&k, 60000 * MS);
            assert_true(cpu >= 540 * MS && cpu <= 750 * MS);
        }
        assert_true(k.rests < 601 * 1000 / 10); /* it does not wake up for nothing all the time */
    }
}

static void a_share_of_nothing_is_nothing(void **state)
{
    (void)state;
    struct core k = {.weight = 0.5, .others = true, .shown = true};
    assert_true(pass(&k, 10000 * MS) <= MS);
}

/* A timer's task on another core, seen by chance. */
static void who_is_there_for_a_moment_costs_nothing(void **state)
{
    (void)state;
    struct core k = {.share = 0.5, .weight = 0.5, .shown = true};
    for (int i = 0; i < 1000; i++) {
        k.others = true;
        k.wall += MS / 4;
        k.cpu += MS / 4;
        assert_int_equal(look(&k), 0);
        k.others = false;
        pass(&k, 3 * MS);
    }
    assert_int_equal(k.rests, 0);
}

/* Waiting for work is no sign of others. */
static void a_pause_is_no_crowd(void **state)
{
    (void)state;
    struct core_yield y = {0};
    core_yield_begin(&y, 5000 * MS, 7 * MS);
    assert_int_equal(core_yield_look(&y, 0.5, -1, 5001 * MS, 8 * MS), 0);
    assert_true(core_yield_look(&y, 0.5, -1, 5005 * MS, 9 * MS) >= 3 * MS);
}

/* A thread that works in slices of a millisecond and rests as it is told. */
static void a_throttled_thread_keeps_its_share(void **state)
{
    (void)state;
    static const double shares[] = {0.05, 0.5, 0.99, 1};
    for (size_t i = 0; i < 4; i++) {
        struct core_limit t = {0};
        int64_t wall = 7000000000, cpu = 5000000, slice = 1000000;
        core_yield_limit(&t, shares[i], wall, cpu);
        int64_t wall0 = wall, cpu0 = cpu;
        for (int n = 0; n < 2000; n++) {
            wall += slice;
            cpu += slice;
            int64_t debt = core_yield_limit(&t, shares[i], wall, cpu);
            if (shares[i] >= 1)
                assert_int_equal(debt, 0);
            wall += debt;
        }
        double share = (double)(cpu - cpu0) / (double)(wall - wall0);
        assert_true(share <= shares[i] + 1e-6);
        assert_true(share > 0.98 * shares[i]);
    }
}

static void idle_time_is_not_saved_up(void **state)
{
    (void)state;
    struct core_limit t = {0};
    int64_t hour = 3600000000000;
    assert_int_equal(core_yield_limit(&t, 0.1, hour, 0), 0);
    int64_t debt = core_yield_limit(&t, 0.1, hour + 1000000, 1000000);
    assert_true(debt >= 9000000 && debt < 9000010);
    /* not yet rested: the rest that is left */
    debt = core_yield_limit(&t, 0.1, hour + 5000000, 1000000);
    assert_true(debt >= 5000000 && debt < 5000010);
    assert_int_equal(core_yield_limit(&t, 0.1, hour + 10000001, 1000000), 0);
}

static void the_runnable_are_read(void **state)
{
    (void)state;
    static const char loadavg[] = "0.85 1.27 1.52 3/86 16901\n";
    char path[] = "/tmp/hs-load-XXXXXX";
    int fd = mkstemp(path);
    assert_int_equal(write(fd, loadavg, strlen(loadavg)), strlen(loadavg));
    assert_int_equal(load_runnable(fd), 3);
    assert_int_equal(ftruncate(fd, 12), 0);
    assert_int_equal(load_runnable(fd), -1);
    assert_int_equal(load_runnable(-1), -1);
    close(fd);
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(alone_it_never_rests),
        cmocka_unit_test(bursts_of_others_go_first),
        cmocka_unit_test(long_starvation_is_not_made_up_for),
        cmocka_unit_test(a_program_that_stays_shares_the_core),
        cmocka_unit_test(a_guest_has_a_small_steady_share),
        cmocka_unit_test(a_share_of_nothing_is_nothing),
        cmocka_unit_test(who_is_there_for_a_moment_costs_nothing),
        cmocka_unit_test(a_pause_is_no_crowd),
        cmocka_unit_test(a_throttled_thread_keeps_its_share),
        cmocka_unit_test(idle_time_is_not_saved_up),
        cmocka_unit_test(the_runnable_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
