/* The setup of composed maps can be interrupted anywhere. */
#include "tests/unit/common/executor/rig.h"

#include "common/solver/method/work_tally.h"
#include "common/solver/propagator/propagator.h"

static const char job[] =
    "{`equations`: `x'' + d*x' + w^2*x = sin(t + t^2/6000)`, `start`: {`x`: 0, `x'`: 0}, `t`: 100,"
    " `grid`: {`d`: {`from`: 0.02, `to`: 0.3, `count`: 150},"
    "          `w`: {`from`: 1, `to`: 4, `count`: 150}},"
    " `output`: {`F`: `max(x) + rms(x)`}}";

constexpr size_t COLUMNS = 32;
static const struct job_tile corner = {0, 1, 0, COLUMNS};

static int stop_when_zero(void *count, size_t)
{
    return --*(int *)count < 0;
}

static bool cancel_when_zero(void *count)
{
    return --*(int *)count < 0;
}

/* Returns how many points the maps have finished. */
static uint64_t solve_corner(struct rig *r, struct arrays *out)
{
    struct err err;
    struct work_tally tally = {};
    arrays_init(out, r->job, COLUMNS, true);
    work_tally_request(&tally);
    assert_int_equal(executor_block(&r->executor, &corner, out, &(struct progress){}, &err), 0);
    work_tally_request(nullptr);
    for (size_t k = 0; k < tally.count; k++)
        if (strcmp(tally.method[k].method, PROPAGATOR_NAME) == 0)
            return tally.method[k].counts.finished;
    return 0;
}

/* A stop returns through the solver, whereas a cancellation abandons it. */
static void interrupt(struct rig *r, int count, bool cancels)
{
    struct arrays out;
    struct cancel_scope scope;
    struct err err;
    struct progress progress = {.yield = cancels ? nullptr : stop_when_zero, .arg = &count};
    arrays_init(&out, r->job, COLUMNS, true);
    if (cancels)
        cancel_begin(&scope, cancel_when_zero, &count);
    const int status = executor_block(&r->executor, &corner, &out, &progress, &err);
    if (cancels)
        cancel_end(&scope);
    arrays_fini(&out);
    assert_int_equal(status, -1);
    assert_int_equal(err.code, ERR_CANCELLED);
}

static void test_an_interrupted_setup_changes_no_bit(void **)
{
    struct rig r;
    struct arrays calm, resumed;
    rig_init(&r, job);
    assert_int_equal(solve_corner(&r, &calm), COLUMNS);
    rig_fini(&r);
    for (int count = 1; count <= 81; count *= 3) {
        rig_init(&r, job);
        interrupt(&r, count, false);
        interrupt(&r, count, true);
        assert_int_equal(solve_corner(&r, &resumed), COLUMNS);
        assert_memory_equal(calm.value[0], resumed.value[0], COLUMNS * sizeof(double));
        assert_memory_equal(calm.error[0], resumed.error[0], COLUMNS * sizeof(float));
        arrays_fini(&resumed);
        rig_fini(&r);
    }
    arrays_fini(&calm);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_interrupted_setup_changes_no_bit),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
