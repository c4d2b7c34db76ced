/* Our elementary functions against the C library's long double ones. SCALAR_COUNT sets the number
 * of arguments per range, and prints the largest errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/simd/bits.h"
#include "common/simd/elementary_kernel.h"
#include "common/simd/scalar.h"
#include <float.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define ROW(name)    #name, scalar_##name, name##l

static const struct unary {
    const char *name;
    double (*ours)(double);
    long double (*exact)(long double);
    double units; /* allowed relative error, in 2^-53 */
} UNARY[] = {{ROW(exp), 2},   {ROW(exp2), 2},  {ROW(expm1), 4}, {ROW(log), 2},   {ROW(log2), 2},
             {ROW(log10), 2}, {ROW(log1p), 4}, {ROW(cbrt), 2},  {ROW(sin), 2},   {ROW(cos), 2},
             {ROW(tan), 4},   {ROW(asin), 4},  {ROW(acos), 4},  {ROW(atan), 2},  {ROW(sinh), 4},
             {ROW(cosh), 4},  {ROW(tanh), 4},  {ROW(asinh), 4}, {ROW(acosh), 4}, {ROW(atanh), 4},
             {ROW(erf), 4},   {ROW(erfc), 10}};

static const struct binary {
    const char *name;
    double (*ours)(double, double);
    long double (*exact)(long double, long double);
} BINARY[] = {{ROW(pow)}, {ROW(hypot)}, {ROW(atan2)}};

/* Each is also used with a minus sign. The last is the double closest to a multiple of pi/2. */
static const double SPECIAL[] = {
    0,      DBL_TRUE_MIN, DBL_MIN, 0x1p-54, 0x1p-27,  0.5,    0.75,
    1,      M_PI_2,       2,       3,       M_PI,     27,     28,
    709.7,  710.4,        711,     745,     746,      1023.5, 1074,
    0x1p28, 1e22,         0x1p53,  DBL_MAX, INFINITY, NAN,    0x1.6ac5b262ca1ffp+849};

enum { RANGES = 8 };

static uint64_t next_random(uint64_t *state)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return *state ^ *state >> 29;
}

static double draw_argument(uint64_t *state, size_t range)
{
    double u = (double)(next_random(state) >> 11) * 0x1p-52 - 1;
    double small = ldexp(u, -(int)(next_random(state) % 60));
    double any = of_bits(next_random(state));
    double choices[RANGES] = {u,     3 * u,     30 * u, 750 * u,
                              small, 1 + small, any,    round(1e5 * u) * M_PI_2 + small};
    return choices[range % RANGES];
}

static size_t count_arguments(void)
{
    const char *text = getenv("SCALAR_COUNT");
    return RANGES * (text ? strtoul(text, NULL, 10) : 2000);
}

/* Returns the relative error in units of 2^-53; below DBL_MIN the error counts absolutely. */
static double measure_error(double ours, long double exact)
{
    double rounded = (double)exact;
    if (isnan(rounded) || isnan(ours))
        return isnan(rounded) && isnan(ours) ? 0 : INFINITY;
    if (isinf(rounded) || exact == 0)
        return bits_of(ours) == bits_of(rounded) ? 0 : INFINITY;
    return (double)(fabsl(ours - exact) / fmaxl(fabsl(exact), DBL_MIN)) * 0x1p53;
}

static double get_special(size_t i)
{
    return i % 2 ? -SPECIAL[i / 2] : SPECIAL[i / 2];
}

static void report_error(const char *name, double worst)
{
    if (getenv("SCALAR_COUNT"))
        printf("%-6s %.2f\n", name, worst);
}

static void unary_functions_are_accurate(void **state)
{
    (void)state;
    size_t specials = 2 * COUNT(SPECIAL), count = specials + count_arguments();
    for (const struct unary *f = UNARY; f < UNARY + COUNT(UNARY); f++) {
        uint64_t seed = 1;
        double worst = 0;
        for (size_t i = 0; i < count; i++) {
            double x = i < specials ? get_special(i) : draw_argument(&seed, i);
            double error = measure_error(f->ours(x), f->exact(x));
            if (!(error < f->units))
                fail_msg("%s(%a) = %a is off by %g units", f->name, x, f->ours(x), error);
            worst = fmax(worst, error);
        }
        report_error(f->name, worst);
    }
}

static double check_pair(const struct binary *f, double x, double y)
{
    double error = measure_error(f->ours(x, y), f->exact(x, y));
    if (!(error < 4))
        fail_msg("%s(%a, %a) = %a is off by %g units", f->name, x, y, f->ours(x, y), error);
    return error;
}

static void binary_functions_are_accurate(void **state)
{
    (void)state;
    size_t specials = 2 * COUNT(SPECIAL), count = count_arguments();
    for (const struct binary *f = BINARY; f < BINARY + COUNT(BINARY); f++) {
        uint64_t seed = 1;
        double worst = 0;
        for (size_t i = 0; i < specials * specials; i++)
            check_pair(f, get_special(i / specials), get_special(i % specials));
        for (size_t i = 0; i < count; i++) {
            double x = draw_argument(&seed, i), y = draw_argument(&seed, i / RANGES);
            double extreme = draw_argument(&seed, 3) / log(fabs(x)); /* x^y covers all exponents */
            if (!isnan(x) && !isnan(y)) /* the C library treats signalling NaNs apart */
                worst = fmax(worst, fmax(check_pair(f, x, y), check_pair(f, x, extreme)));
        }
        report_error(f->name, worst);
    }
}

static void representable_results_are_exact(void **state)
{
    (void)state;
    for (int k = -1074; k < 1024; k++) {
        assert_true(scalar_exp2(k) == ldexp(1, k));
        assert_true(scalar_pow(2, k) == ldexp(1, k));
        assert_true(scalar_log2(ldexp(1, k)) == k);
    }
    double power = 1;
    for (int k = 0; k <= 22; k++) {
        assert_true(scalar_pow(10, k) == power);
        assert_true(scalar_log10(power) == k);
        power *= 10;
    }
    for (int i = 1; i < 20000; i++) {
        double x = i;
        assert_true(scalar_cbrt(-x * x * x) == -x);
        assert_true(scalar_pow(-x, 3) == -x * x * x);
        assert_true(scalar_pow(x * x, 0.5) == x);
    }
}

static void assert_same(double a, double b)
{
    if (a != b && !(isnan(a) && isnan(b)))
        fail_msg("%a is not %a", a, b);
}

static void every_instruction_set_has_the_scalar_values(void **state)
{
    (void)state;
    enum { N = 1003 };
    double x[N], y[N], f[N], g[N];
    uint64_t seed = 1;
    for (size_t i = 0; i < N; i++) {
        x[i] = i < 2 * COUNT(SPECIAL) ? get_special(i) : draw_argument(&seed, i);
        y[i] = draw_argument(&seed, i / RANGES);
    }
    for (enum isa isa = ISA_PORTABLE; isa < ISA_COUNT && isa_is_supported(isa); isa++) {
        const struct exponential_kernel *e = exponential_kernel_for(isa);
        const struct trig_kernel *t = trig_kernel_for(isa);
        const struct {
            elementary_fn *array;
            double (*scalar)(double);
        } pairs[] = {{e->exp, scalar_exp},     {e->expm1, scalar_expm1}, {e->log, scalar_log},
                     {e->log1p, scalar_log1p}, {e->sinh, scalar_sinh},   {e->cosh, scalar_cosh},
                     {e->tanh, scalar_tanh},   {e->asinh, scalar_asinh}, {e->acosh, scalar_acosh},
                     {e->atanh, scalar_atanh}, {t->sin, scalar_sin},     {t->cos, scalar_cos},
                     {t->tan, scalar_tan}};
        for (size_t k = 0; k < COUNT(pairs); k++) {
            pairs[k].array(N, x, f);
            for (size_t i = 0; i < N; i++)
                assert_same(f[i], pairs[k].scalar(x[i]));
        }
        e->power(N, x, y, f);
        for (size_t i = 0; i < N; i++)
            assert_same(f[i], scalar_pow(x[i], y[i]));
        t->sin_cos(N, x, f, g);
        for (size_t i = 0; i < N; i++) {
            assert_same(f[i], scalar_sin(x[i]));
            assert_same(g[i], scalar_cos(x[i]));
        }
    }
}

/* The low parts are whole multiples of 2^-10 ulp, so that a long double holds each sum. */
static void functions_of_sums_are_accurate(void **state)
{
    (void)state;
    enum { N = 1003 };
    double high[N], low[N], f[N], g[N];
    uint64_t seed = 1;
    for (size_t i = 0; i < N; i++) {
        high[i] = draw_argument(&seed, 0) * (i % 2 ? ELEMENTARY_ANGLE_MAX : 1e4);
        low[i] = ldexp(round(512 * draw_argument(&seed, 0)), ilogb(high[i]) - 62);
    }
    for (enum isa isa = ISA_PORTABLE; isa < ISA_COUNT && isa_is_supported(isa); isa++) {
        trig_kernel_for(isa)->sin_cos_of_sum(N, high, low, f, g);
        for (size_t i = 0; i < N; i++) {
            assert_true(fabsl(f[i] - sinl((long double)high[i] + low[i])) < 0x1p-53);
            assert_true(fabsl(g[i] - cosl((long double)high[i] + low[i])) < 0x1p-53);
        }
        exponential_kernel_for(isa)->split_exp(N, high, low, f, g);
        for (size_t i = 0; i < N; i += 2) {
            long double exact = ldexpl(expl((long double)high[i] + low[i]), -(int)g[i]);
            assert_true(measure_error(f[i], exact) < 2);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unary_functions_are_accurate),
        cmocka_unit_test(binary_functions_are_accurate),
        cmocka_unit_test(representable_results_are_exact),
        cmocka_unit_test(every_instruction_set_has_the_scalar_values),
        cmocka_unit_test(functions_of_sums_are_accurate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
