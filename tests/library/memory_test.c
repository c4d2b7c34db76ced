/* Every allocation of the library fails once, in turn: each time the call says so, nothing is lost,
 * and the same plan solves the same numbers when there is memory again. The library is the one that
 * is installed, and its malloc family is taken at link time. */
#include <hillsweep.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

void *__real_calloc(size_t n, size_t size);
void *__real_aligned_alloc(size_t alignment, size_t size);
void *__real_malloc(size_t size);
void *__real_realloc(void *p, size_t size);
void __real_free(void *p);
void *__wrap_calloc(size_t n, size_t size);
void *__wrap_aligned_alloc(size_t alignment, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_realloc(void *p, size_t size);
void __wrap_free(void *p);

static atomic_long until_failure, blocks;

static void *count_block(void *p)
{
    atomic_fetch_add(&blocks, p != NULL);
    return p;
}

static int is_refused(void)
{
    return atomic_fetch_sub(&until_failure, 1) == 1;
}

void *__wrap_calloc(size_t n, size_t size)
{
    return is_refused() ? NULL : count_block(__real_calloc(n, size));
}

void *__wrap_aligned_alloc(size_t alignment, size_t size)
{
    return is_refused() ? NULL : count_block(__real_aligned_alloc(alignment, size));
}

void *__wrap_malloc(size_t size)
{
    return is_refused() ? NULL : count_block(__real_malloc(size));
}

void *__wrap_realloc(void *p, size_t size)
{
    if (!p)
        return __wrap_malloc(size);
    return is_refused() ? NULL : __real_realloc(p, size);
}

void __wrap_free(void *p)
{
    atomic_fetch_sub(&blocks, p != NULL);
    __real_free(p);
}

#ifdef SANITIZED
enum { STRIDE = 7 }; /* the release build fails every allocation */
#else
enum { STRIDE = 1 };
#endif

enum { ROWS = 6, COLUMNS = 40, TIMES = 5 };

struct numbers {
    double grid[ROWS * COLUMNS], point[3], curve[TIMES];
};

/* All calls in a row. A call that fails for want of memory is repeated, as a user would. */
static int solve_all(const char *job, struct numbers *out)
{
    const double q[] = {0.3, 5, 2}, a[] = {1, 5, 3}, t[TIMES] = {0.3, 0.6, 1, 1.4, 2};
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    uint8_t status[ROWS * COLUMNS];
    int failures = 0;
    while (hillsweep_plan_create(job, strlen(job), NULL, &plan, &error) != 0) {
        assert_int_equal(error.code, HILLSWEEP_NO_MEMORY);
        assert_null(plan);
        failures++;
    }
    while (hillsweep_solve(plan, (double *[]){out->grid}, NULL, status, 2, NULL, NULL, &error)) {
        assert_int_equal(error.code, HILLSWEEP_NO_MEMORY);
        failures++;
    }
    while (hillsweep_points(plan, 3, (const double *[]){q, a}, (double *[]){out->point}, NULL,
                            status, &error)) {
        assert_int_equal(error.code, HILLSWEEP_NO_MEMORY);
        failures++;
    }
    while (hillsweep_trajectory(plan, (double[]){1, 2}, TIMES, t, 1, (size_t[]){0},
                                (double *[]){out->curve}, NULL, &error)) {
        assert_int_equal(error.code, HILLSWEEP_NO_MEMORY);
        failures++;
    }
    hillsweep_plan_destroy(plan);
    return failures;
}

static void fail_each(const char *job)
{
    static struct numbers whole, again;
    atomic_store(&until_failure, 0);
    assert_int_equal(solve_all(job, &whole), 0);
    assert_int_equal(atomic_load(&blocks), 0);
    for (long n = 1;; n += STRIDE) {
        memset(&again, 0, sizeof again);
        atomic_store(&until_failure, n);
        int failures = solve_all(job, &again);
        assert_int_equal(atomic_load(&blocks), 0);
        assert_memory_equal(&again, &whole, sizeof whole);
        if (atomic_load(&until_failure) > 0) { /* there were not as many */
            assert_int_equal(failures, 0);
            print_message("%ld allocations failed\n", (n - 1) / STRIDE);
            return;
        }
        assert_int_equal(failures, 1);
    }
}

#define GRID                                                                                       \
    "\"grid\": {\"q\": {\"from\": 0, \"to\": 4, \"count\": 6},"                                    \
    " \"a\": {\"from\": 0.5, \"to\": 7, \"count\": 40}}"

#define START "\"start\": {\"z\": 1, \"z'\": 0}"

static void of_hills_equation(void **state)
{
    (void)state;
    fail_each("{\"equations\": [\"z'' + (a + q*y)*z = 0\", \"y'' + y = 0\"], \"t\": 2,"
              " \"start\": {\"z\": 1, \"z'\": 0, \"y\": 1, \"y'\": 0}, " GRID
              ", \"output\": {\"F\": \"1 + z(2)\"}}");
}

static void of_tiles(void **state)
{
    (void)state;
    fail_each("{\"equations\": \"z'' + (a + q*cos(2*t))*z = 0\", \"period\": \"pi\", " START
              ", " GRID ", \"output\": {\"mu\": \"mu\"}}");
}

static void of_any_equation(void **state)
{
    (void)state;
    fail_each("{\"equations\": \"z'' = -0.1*z' - q*sin(z) + cos(a*t)\", \"t\": 2, " START ", " GRID
              ", \"output\": {\"F\": \"z(2)\"}}");
}

/* The lowest descriptor that is not in use. */
static int next_descriptor(void)
{
    int fd = dup(STDERR_FILENO);
    close(fd);
    return fd;
}

static void fail_each_in_planning(const char *job)
{
    int descriptor = next_descriptor();
    for (long n = 1;; n++) {
        struct hillsweep_plan *plan;
        struct hillsweep_error error;
        atomic_store(&until_failure, n);
        int rc = hillsweep_plan_create(job, strlen(job), "/", &plan, &error);
        hillsweep_plan_destroy(plan);
        assert_int_equal(atomic_load(&blocks), 0);
        assert_int_equal(next_descriptor(), descriptor);
        if (rc == 0)
            return;
        assert_int_equal(error.code, HILLSWEEP_NO_MEMORY);
    }
}

static void of_times_that_depend_on_an_axis(void **state)
{
    (void)state;
    fail_each_in_planning("{\"equations\": \"z'' = -sin(z)\", " START
                          ", \"t\": {\"from\": 0, \"to\": \"T\","
                          " \"count\": 3}, \"grid\": {\"T\": [1, 2]}, \"output\": {\"x\": \"z\"}}");
}

static void of_a_translation(void **state)
{
    (void)state;
    fail_each_in_planning("{\"format\": 1, \"w\": {\"is\": \"t*(2 - t)\", \"period\": 2}, "
                          "\"z\": {\"t\": 3}, " GRID ", \"output\": {\"F\": \"z(3)\"}}");
}

static void of_a_data_file(void **state)
{
    static const char rows[] = "0 1\n1 2\n2 1\n3 0\n";
    char path[] = "/tmp/hillsweep-memory-XXXXXX", job[200];
    int fd = mkstemp(path);
    (void)state;
    assert_int_equal(write(fd, rows, sizeof rows - 1), sizeof rows - 1);
    close(fd);
    snprintf(job, sizeof job,
             "{\"equations\": \"z'' + W(t)*z = 0\", \"data\": {\"W\": {\"file\": \"%s\"}}, " START
             ", \"t\": 3, \"output\": {\"F\": \"z(3)\"}}",
             path);
    fail_each_in_planning(job);
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(of_hills_equation), cmocka_unit_test(of_tiles),
        cmocka_unit_test(of_any_equation),   cmocka_unit_test(of_times_that_depend_on_an_axis),
        cmocka_unit_test(of_a_data_file),    cmocka_unit_test(of_a_translation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
