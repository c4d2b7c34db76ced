/* common/solver/floquet: the ways that random systems do not take, and stopping.
 * tests/python/solver/periodic/floquet_test.py has more cases of each. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/solver/floquet/method.h"
#include "common/solver/taylor/integrator/method.h"
#include "tests/unit/common/model/rig.h"

#include <cmocka.h>
#include <math.h>

enum { SIDE = 64 };

static int stop_once(void *countdown, size_t points_done)
{
    (void)points_done;
    return --*(int *)countdown == 0;
}

/* Checks the last observable at the grid's last point, a = q = 1, after a call that was stopped. */
static void check(const char *line, double truth)
{
    double value[SIDE];
    for (size_t i = 0; i < SIDE; i++)
        value[i] = (double)(i + 1) / SIDE;
    struct model *m;
    struct err err = {0};
    void *shared = NULL;
    const struct model_axis axis[] = {{value, SIDE}, {value, SIDE}};
    if (rig_build(line, &m, &err) != 0 ||
        floquet_method.setup(&(struct model_problem){m, axis, .integrator = &taylor_method},
                             &shared, &err) != 0)
        fail_msg("%s: %s", line, err.text);
    struct point_table t;
    point_table_init(&t, m, 1);
    void *workspace = floquet_method.workspace_create(shared, isa_default());
    int countdown = 1;
    for (int status = -1; status <= 0; status++) {
        point_table_reset(&t, 1);
        t.is_on_grid = true;
        t.grid_index[0] = SIDE * SIDE - 1;
        t.parameter[0][0] = t.parameter[1][0] = 1;
        const struct progress progress = {.yield = stop_once, .arg = &countdown};
        assert_int_equal(floquet_method.solve(workspace, &t, &progress), status);
    }
    const struct observed *o = &t.observed[m->observable_count - 1];
    if (!(fabs(o->value[0] - truth) <= o->error[0] + 1e-15 * fabs(truth) && o->error[0] < 1e-9))
        fail_msg("%s: %.17g +- %.2g %s", line, o->value[0], o->error[0], t.reason);
    floquet_method.workspace_destroy(workspace);
    point_table_fini(&t);
    floquet_method.destroy(shared);
    model_destroy(m);
}

static void backgrounds_have_their_periods(void **state)
{
    (void)state;
    check("y'' = -a*y; u' = (y^2 - q)*u; start y: 1; start y': 0; out: mu", -0.5);
    check("y'' = -4*a*sin(y); u' = y*u; start y: 0; start y': 0; out: period", M_PI);
    check("y'' = -y; u' = (y + cos(t/3))*u; start y: a; start y': 0; out: period", 6 * M_PI);
}

static void special_matrices_have_their_exponents(void **state)
{
    (void)state;
    check("x'' + q*x' + a*x = 0; out: mu", -0.5);
    check("x' = (400*a + cos(t))*x + y; y' = -q*y; out: mu", 400);
    check("x' = (cos(t) - sqrt(3 + a) + exp(-1e9*(q - 1)^2))*x; out: mu", -1);
}

static void extreme_rates_have_their_exponents(void **state)
{
    (void)state;
    check("x' = (400*a + cos(t))*x; y' = -q*y; out: mu", 400);
    check("x' = (cos(t) - 90*a)*x; y' = -100*q*y; out: mu", -90);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(backgrounds_have_their_periods),
                                       cmocka_unit_test(special_matrices_have_their_exponents),
                                       cmocka_unit_test(extreme_rates_have_their_exponents)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
