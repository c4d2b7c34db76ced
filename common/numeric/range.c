/* See range.h. */
#include "common/numeric/range.h"

#include "common/simd/exact.h"
#include <math.h>
#include <stdint.h>

/* numpy.linspace, bit for bit (numpy 1.16 and later): arange(count) * step + from, the last one set
 * to `to`; where the step underflows to zero, j / div * delta takes its place. */
static void fill_linear(const struct range *v, double *out)
{
    double div = (double)(v->count - 1), delta = v->to - v->from, step = delta / div;
    for (size_t i = 0; i < v->count; i++) {
        double j = (double)i;
        out[i] = (step == 0 ? j / div * delta : j * step) + v->from;
    }
    if (v->count > 1)
        out[v->count - 1] = v->to;
    else
        out[0] = v->from;
}

/* Double-double arithmetic for the logarithmic scale: libm's exp and log differ between machines,
 * these bits may not. */
static struct sum dd_product(struct sum a, struct sum b)
{
    struct sum p = multiply_exactly(a.high, b.high);
    return add_ordered(p.high, p.low + (a.high * b.low + a.low * b.high));
}

static struct sum dd_root(struct sum a)
{
    double s = sqrt(a.high);
    struct sum p = multiply_exactly(s, s);
    return add_ordered(s, ((a.high - p.high) - p.low + a.low) / (2 * s));
}

static struct sum dd_quotient(double a, double b)
{
    double q = a / b;
    struct sum p = multiply_exactly(q, b);
    return add_ordered(q, ((a - p.high) - p.low) / b);
}

/* from * r^j with r = (to/from)^(1/(count-1)), which is a product of repeated square roots: one for
 * each binary digit of 1/(count-1). 100 digits make r exact to about 2^-98, and j is below 2^22. */
static void fill_log(const struct range *v, double *out)
{
    int exponent;
    double scaled = frexp(v->from, &exponent);
    struct sum root = dd_quotient(ldexp(v->to, -exponent), scaled), r = {1, 0}, power = {1, 0};
    uint64_t rest = 1, n = v->count - 1;
    for (int digit = 0; digit < 100 && n > 0; digit++) {
        root = dd_root(root);
        rest *= 2;
        if (rest >= n) {
            rest -= n;
            r = dd_product(r, root);
        }
    }
    for (size_t j = 0; j < v->count; j++) {
        struct sum x = multiply_exactly(scaled, power.high);
        out[j] = ldexp(x.high + (x.low + scaled * power.low), exponent);
        power = dd_product(power, r);
    }
    out[0] = v->from;
    if (n > 0)
        out[n] = v->to;
}

void range_write(const struct range *v, double *out)
{
    (v->is_logarithmic ? fill_log : fill_linear)(v, out);
}
