/* Runs the operations of tape_values.h. Compiled once per instruction set. */
#include "common/simd/elementary.h"
#include "common/simd/exact.h"
#include "common/simd/lanes_vector.h"
#include "common/solver/taylor/tape_values.h"

#define PARTS    (TAPE_BLOCK_LANES / WIDTH)
#define TOGETHER 8 /* rows in one call of an elementary function, which hides its latency */

ALWAYS_INLINE vector apply_operation(const double *rows, struct value_code c, enum value_op op,
                                     int g)
{
    const vector a = get(rows + c.a, g), b = get(rows + c.b, g);
    if (op == VALUE_QUOTIENT)
        return a / b;
    if (op == VALUE_CHOICE)
        return choose(get(rows + c.c, g) == 0, a, b);
    const vector sum = op == VALUE_TERM || op == VALUE_TERMS ? get(rows + c.to, g) + a * b : a * b;
    return op == VALUE_PAIR || op == VALUE_TERMS ? sum + get(rows + c.c, g) * get(rows + c.d, g)
                                                 : sum;
}

ALWAYS_INLINE void run_arithmetic(double *rows, const struct value_code *code, size_t count,
                                  enum value_op op)
{
    for (size_t i = 0; i < count; i++) {
        const struct value_code c = code[i];
        for (int g = 0; g < PARTS; g++)
            put(rows + c.to, g, apply_operation(rows, c, op, g));
    }
}

static inline void copy_row(double *to, const double *from)
{
    FOR_EACH (g, PARTS)
        put(to, g, get(from, g));
}

/* Runs the first operations that call the same function. Returns their number. */
static size_t run_functions(const struct value_program *p, const struct value_code *c, size_t count,
                            bool is_power)
{
    enum { LENGTH = TOGETHER * TAPE_BLOCK_LANES };
    _Alignas(64) double a[LENGTH], b[LENGTH], result[LENGTH];
    size_t used = 0;
    do {
        copy_row(a + used * TAPE_BLOCK_LANES, p->rows + c[used].a);
        if (is_power)
            copy_row(b + used * TAPE_BLOCK_LANES, p->rows + c[used].b);
        used++;
    } while (used < count && used < TOGETHER &&
             (is_power || p->other[c[used].b].function == p->other[c->b].function));
    if (is_power)
        elementary_power(used * TAPE_BLOCK_LANES, a, b, result);
    else
        p->other[c->b].function(used * TAPE_BLOCK_LANES, a, result);
    for (size_t i = 0; i < used; i++)
        copy_row(p->rows + c[i].to, result + i * TAPE_BLOCK_LANES);
    return used;
}

static void run(const struct value_program *p, size_t batch_count)
{
    const struct value_code *c = p->code;
    for (size_t index = 0; index < batch_count; c += p->batch[index++].count) {
        const struct value_batch b = p->batch[index];
        if (b.op == VALUE_PRODUCT)
            run_arithmetic(p->rows, c, b.count, VALUE_PRODUCT);
        else if (b.op == VALUE_TERM)
            run_arithmetic(p->rows, c, b.count, VALUE_TERM);
        else if (b.op == VALUE_PAIR)
            run_arithmetic(p->rows, c, b.count, VALUE_PAIR);
        else if (b.op == VALUE_TERMS)
            run_arithmetic(p->rows, c, b.count, VALUE_TERMS);
        else if (b.op == VALUE_CHOICE)
            run_arithmetic(p->rows, c, b.count, VALUE_CHOICE);
        else if (b.op == VALUE_QUOTIENT)
            run_arithmetic(p->rows, c, b.count, VALUE_QUOTIENT);
        else if (b.op == VALUE_OTHER)
            for (size_t i = 0; i < b.count; i++)
                p->block->run(p->other + c[i].b, p->other + c[i].b + 1, p->term + c[i].a, 0);
        else
            for (size_t i = 0; i < b.count;)
                i += run_functions(p, c + i, b.count - i, b.op == VALUE_POWER);
    }
}

ISA_DEFINE(value_kernel) = {run};
