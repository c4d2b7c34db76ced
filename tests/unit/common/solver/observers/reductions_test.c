/* Extrema, means, crossings, sections and Lyapunov exponents of a known trajectory. */
#include "tests/unit/common/solver/observers/oscillator_rig.h"

#define PI 3.14159265358979323846264338327950288L

static size_t reduce(struct rig *r, enum observable_kind kind, node_id node, double from, double to)
{
    struct observable o = observable_of(kind);
    o.node = node;
    o.from = isnan(from) ? NODE_NONE : node_constant(r->graph, from);
    o.to = isnan(to) ? NODE_NONE : node_constant(r->graph, to);
    return rig_observe(r, o);
}

static size_t watch(struct rig *r, enum observable_kind kind, enum trigger_kind trigger,
                    node_id node)
{
    struct observable o = observable_of(kind);
    o.trigger = (struct trigger){trigger, node, 0, false};
    if (kind == OBSERVE_SECTION) {
        o.node = r->y;
        o.length = 5;
    }
    return rig_observe(r, o);
}

static size_t value_at(struct rig *r, node_id node, size_t time)
{
    struct observable o = observable_of(OBSERVE_VALUE_AT);
    o.node = node;
    o.index = time;
    return rig_observe(r, o);
}

static node_id above(struct rig *r, node_id node, double level)
{
    return node_sub(r->graph, node, node_constant(r->graph, level));
}

static long double x_at(const struct rig *r, size_t point, long double t)
{
    return creall(rig_state(r, point, t));
}

/* The time at which the phase is `angle`. */
static long double time_of(size_t point, long double angle)
{
    return (angle - rig_phase(point)) / rig_omega(point);
}

/* The time in [from, to] at which sign * x is largest; a sign of 0 stands for |x|. */
static long double find_peak(const struct rig *r, size_t point, int sign, double from, double to)
{
    long double best = from;
    for (int n = 0; n < 100; n++) {
        const long double turn = time_of(point, n * PI - atanl(r->damping / rig_omega(point)));
        const long double t = fminl(fmaxl(turn, from), to);
        const long double x = x_at(r, point, t), y = x_at(r, point, best);
        best = (sign != 0 ? sign * x > sign * y : fabsl(x) > fabsl(y)) ? t : best;
    }
    return best;
}

static void extrema_and_means_in_windows(void **state)
{
    (void)state;
    for (int variant = 0; variant < 4; variant++) {
        struct rig r;
        rig_init(&r, variant & 1 ? 20 : 0, variant & 1 ? 0 : 20, 2);
        r.damping = 0.05;
        r.is_scaled = variant & 2;
        const node_id square = node_apply(r.graph, NODE_POW, r.x, node_constant(r.graph, 2));
        const node_id size = node_apply(r.graph, NODE_ABS, r.x, NODE_NONE);
        const size_t max = reduce(&r, OBSERVE_MAX, r.x, 3.3, NAN);
        const size_t min = reduce(&r, OBSERVE_MIN, r.x, 3.3, 4.1);
        const size_t peeled = reduce(&r, OBSERVE_MIN, node_sub(r.graph, r.omega, square), -5, 30);
        const size_t zero = reduce(&r, OBSERVE_MIN, size, NAN, NAN);
        const size_t mean = reduce(&r, OBSERVE_MEAN, r.x, 3.3, 17);
        const size_t peak_time = value_at(&r, r.time, max), peak_y = value_at(&r, r.y, min);
        rig_solve(&r);
        for (size_t i = 0; i < RIG_POINTS; i++) {
            const long double t = find_peak(&r, i, 1, 3.3, 20), u = find_peak(&r, i, -1, 3.3, 4.1);
            const long double largest = x_at(&r, i, find_peak(&r, i, 0, 0, 20));
            const long double complex integral =
                (rig_state(&r, i, 17) - rig_state(&r, i, 3.3)) / (I * rig_omega(i) - r.damping);
            rig_expect(&r, max, i, 0, x_at(&r, i, t), 1e-12);
            rig_expect(&r, min, i, 0, x_at(&r, i, u), 1e-12);
            rig_expect(&r, peeled, i, 0, rig_omega(i) - largest * largest, 1e-12);
            rig_expect(&r, zero, i, 0, 0, 1e-12);
            rig_expect(&r, mean, i, 0, creall(integral) / (17 - 3.3), 1e-12);
            rig_expect(&r, peak_time, i, 0, t, 1e-9);
            rig_expect(&r, peak_y, i, 0, cimagl(rig_state(&r, i, u)), 1e-8);
        }
        rig_fini(&r);
    }
}

/* The first and last n at which the phase offset + n step lies within the times 0 to `end`. */
static long double first_turn(size_t point, long double offset, long double step)
{
    return ceill((rig_phase(point) - offset) / step);
}

static long double last_turn(size_t point, long double offset, long double step, double end)
{
    return floorl((rig_omega(point) * end + rig_phase(point) - offset) / step);
}

static void check_crossings(double end, bool stops)
{
    struct rig r;
    rig_init(&r, 0, stops ? 30 : end, 2);
    if (stops)
        rig_add_event(&r, end, true);
    const node_id high = above(&r, r.x, 0.5);
    const node_id large = above(&r, node_apply(r.graph, NODE_ABS, r.x, NODE_NONE), 0.5);
    const size_t first = watch(&r, OBSERVE_FIRST, TRIGGER_POSITIVE, high);
    const size_t last = watch(&r, OBSERVE_LAST, TRIGGER_POSITIVE, large);
    const size_t count = watch(&r, OBSERVE_COUNT, TRIGGER_POSITIVE, large);
    const size_t zeros = watch(&r, OBSERVE_COUNT, TRIGGER_ZERO, r.y);
    const size_t never = watch(&r, OBSERVE_FIRST, TRIGGER_POSITIVE, above(&r, r.x, 1.001));
    const size_t section = watch(&r, OBSERVE_SECTION, TRIGGER_POSITIVE, high);
    const size_t y = value_at(&r, r.y, first);
    rig_solve(&r);
    for (size_t i = 0; i < RIG_POINTS; i++) {
        const bool starts_high = x_at(&r, i, 0) > 0.5;
        const long double rise = first_turn(i, -PI / 3, 2 * PI);
        const long double t = starts_high ? 0 : time_of(i, 2 * PI * rise - PI / 3);
        const long double fall = time_of(i, PI * last_turn(i, PI / 3, PI, end) + PI / 3);
        const long double rises = last_turn(i, -PI / 3, 2 * PI, end) - rise + 1;
        rig_expect(&r, first, i, 0, t, 1e-12);
        rig_expect(&r, y, i, 0, cimagl(rig_state(&r, i, t)), 1e-11);
        rig_expect(&r, last, i, 0, fabsl(x_at(&r, i, end)) > 0.5 ? end : fall, 1e-12);
        rig_expect(&r, count, i, 0, last_turn(i, -PI / 3, PI, end) - first_turn(i, PI / 3, PI) + 1,
                   0);
        rig_expect(&r, zeros, i, 0, last_turn(i, 0, PI, end) - floorl(rig_phase(i) / PI), 0);
        rig_expect(&r, never, i, 0, NAN, 0);
        for (size_t k = 0; k < 5; k++)
            rig_expect(&r, section, i, k, k + rises < 5 ? NAN : -sqrtl(0.75), 1e-11);
    }
    rig_fini(&r);
}

static void crossings_and_sections(void **state)
{
    (void)state;
    check_crossings(20, false);
    check_crossings(11.5, true);
}

static void touching_is_undecided(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0.1, 20, 2);
    const size_t first = watch(&r, OBSERVE_FIRST, TRIGGER_POSITIVE, above(&r, r.x, 1));
    const size_t count = watch(&r, OBSERVE_COUNT, TRIGGER_POSITIVE, above(&r, r.x, 1));
    const size_t section = watch(&r, OBSERVE_SECTION, TRIGGER_POSITIVE, above(&r, r.x, 1));
    const size_t peak = value_at(&r, r.time, reduce(&r, OBSERVE_MAX, r.x, NAN, NAN));
    rig_solve(&r);
    for (size_t i = 0; i < RIG_POINTS; i++) {
        const long double peaks = last_turn(i, 0, 2 * PI, 20) - last_turn(i, 0, 2 * PI, 0.1);
        assert_true(isfinite(r.points.observed[first].value[i]));
        assert_true(isinf(r.points.observed[first].error[i]));
        assert_true(r.points.observed[count].error[i] == peaks);
        assert_true(isinf(r.points.observed[peak].error[i]));
        assert_true(isinf(r.points.observed[section].error[5 * i]));
    }
    rig_fini(&r);
}

/* A solution whose error exceeds its amplitude keeps its values, with infinite errors. */
static void lost_trajectories_keep_their_values(void **state)
{
    (void)state;
    for (int is_infinite = 0; is_infinite < 2; is_infinite++) {
        struct rig r;
        rig_init(&r, 0, 40, 2);
        r.error = is_infinite ? INFINITY : 2;
        const size_t zeros = watch(&r, OBSERVE_COUNT, TRIGGER_ZERO, r.x);
        const size_t section = watch(&r, OBSERVE_SECTION, TRIGGER_POSITIVE, r.x);
        const size_t max = reduce(&r, OBSERVE_MAX, r.x, NAN, NAN);
        rig_solve(&r);
        for (size_t i = 0; i < RIG_POINTS; i++) {
            assert_true(r.points.observed[zeros].value[i] ==
                        last_turn(i, PI / 2, PI, 40) - first_turn(i, PI / 2, PI) + 1);
            assert_true(isinf(r.points.observed[zeros].error[i]));
            assert_true(fabs(r.points.observed[section].value[5 * i] + 1) < 1e-12);
            assert_true(isinf(r.points.observed[section].error[5 * i]));
            assert_true(fabs(r.points.observed[max].value[i] - 1) < 1e-12);
            assert_true(r.points.observed[max].error[i] >= r.error);
        }
        rig_fini(&r);
    }
}

static void periods_and_events(void **state)
{
    (void)state;
    for (int stops = 0; stops < 2; stops++) {
        struct rig r;
        rig_init(&r, 0, 0.7, 2); /* 7 * 0.1 is rounded to more than 0.7 */
        rig_add_event(&r, 0.25, stops);
        const size_t strobe =
            watch(&r, OBSERVE_SECTION, TRIGGER_PERIODIC, node_constant(r.graph, 0.1));
        const size_t count = watch(&r, OBSERVE_COUNT, TRIGGER_EVENT, NODE_NONE);
        const size_t x = value_at(&r, r.x, watch(&r, OBSERVE_LAST, TRIGGER_EVENT, NODE_NONE));
        rig_solve(&r);
        for (size_t i = 0; i < RIG_POINTS; i++) {
            for (int k = 0; k < 5; k++) {
                const long double t = (stops ? k - 2 : k + 3) * (long double)0.1;
                rig_expect(&r, strobe, i, (size_t)k, t < 0 ? NAN : cimagl(rig_state(&r, i, t)),
                           1e-12);
            }
            rig_expect(&r, count, i, 0, 1, 0);
            rig_expect(&r, x, i, 0, x_at(&r, i, 0.25), 1e-11);
        }
        rig_fini(&r);
    }
}

static void the_lyapunov_exponent_is_the_growth_rate(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0, 100, 2);
    r.damping = 0.25;
    const size_t lyapunov = reduce(&r, OBSERVE_LYAPUNOV, NODE_NONE, 10, NAN);
    rig_solve(&r);
    for (size_t i = 0; i < RIG_POINTS; i++)
        rig_expect(&r, lyapunov, i, 0, -0.25, 3e-5);
    rig_fini(&r);
}

static void an_empty_window_fails(void **state)
{
    struct rig r;
    (void)state;
    rig_init(&r, 0, 10, 2);
    reduce(&r, OBSERVE_MEAN, r.x, 12, NAN);
    rig_solve(&r);
    assert_string_equal(r.points.reason, "the time window of an output, from 12 to 10, is empty");
    rig_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(extrema_and_means_in_windows),
        cmocka_unit_test(crossings_and_sections),
        cmocka_unit_test(touching_is_undecided),
        cmocka_unit_test(lost_trajectories_keep_their_values),
        cmocka_unit_test(periods_and_events),
        cmocka_unit_test(the_lyapunov_exponent_is_the_growth_rate),
        cmocka_unit_test(an_empty_window_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
