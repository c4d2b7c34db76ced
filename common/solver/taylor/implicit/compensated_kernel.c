/* The arithmetic of compensated.h. Compiled once per instruction set. */
#include "common/simd/double_double.h"
#include "common/simd/elementary.h"
#include "common/solver/taylor/implicit/compensated.h"
#include "common/solver/taylor/step/lanes.h"

#define PARTS (STAGES / WIDTH)

static inline vector apply_operation(const struct compensated_node *x, int g, size_t lane)
{
    const vector a = get(x->a->value.at, g), b = get(x->b->value.at, g);
    switch (x->source->op) {
    case GRAPH_CONSTANT:
        return all(x->source->value);
    case GRAPH_ADD:
        return a + b;
    case GRAPH_SUBTRACT:
        return a - b;
    case GRAPH_NEGATE:
        return -a;
    case GRAPH_MULTIPLY:
        return a * b;
    case GRAPH_DIVIDE:
        return a / b;
    case GRAPH_OVER:
        return keep(a != 0, a / b);
    case GRAPH_HELD:
        return choose(get(x->third->value.at, g) == 0, a, b);
    case GRAPH_ROOT:
        return root(a);
    case GRAPH_STEP:
        return keep(a >= 0, all(1));
    case GRAPH_MAGNITUDE:
    case GRAPH_SIZE:
        return absolute(a);
    default:
        return x->stages != NULL ? get(x->stages, g) : all(x->lanes[lane]);
    }
}

static inline void find_value(struct compensated_node *x, size_t lane)
{
    const enum graph_op op = x->source->op;
    struct stage_values unused;
    if (op == GRAPH_FUNCTION)
        x->source->function(STAGES, x->a->value.at, x->value.at);
    else if (op == GRAPH_SINE)
        elementary_sin_cos(STAGES, x->a->value.at, x->value.at, unused.at);
    else if (op == GRAPH_COSINE)
        elementary_sin_cos(STAGES, x->a->value.at, unused.at, x->value.at);
    else if (op == GRAPH_POWER)
        elementary_power(STAGES, x->a->value.at, x->b->value.at, x->value.at);
    else
        for (int g = 0; g < PARTS; g++)
            put(x->value.at, g, apply_operation(x, g, lane));
}

static inline vector find_product_error(vector a, vector b)
{
    return product_error(a * b, halves(a), halves(b));
}

/* Returns the change of a node for small changes of its operands, and optionally its own rounding
 * error where that is known. */
ALWAYS_INLINE vector propagate(const struct compensated_node *x, int g, vector da, vector db,
                               bool adds_rounding)
{
    const vector a = get(x->a->value.at, g), b = get(x->b->value.at, g), own = get(x->value.at, g);
    switch (x->source->op) {
    case GRAPH_ADD:
        return da + db + (adds_rounding ? two_sum(a, b).low : all(0));
    case GRAPH_SUBTRACT:
        return da - db + (adds_rounding ? two_sum(a, -b).low : all(0));
    case GRAPH_NEGATE:
        return -da;
    case GRAPH_MULTIPLY:
        return da * b + a * db + (adds_rounding ? find_product_error(a, b) : all(0));
    case GRAPH_DIVIDE:
    case GRAPH_OVER:
        return (da - own * db +
                (adds_rounding ? (a - own * b) - find_product_error(own, b) : all(0))) /
               b;
    case GRAPH_HELD:
        return choose(get(x->third->value.at, g) == 0, da, db);
    case GRAPH_ROOT:
        return da / (own + own);
    case GRAPH_MAGNITUDE:
    case GRAPH_SIZE:
        return choose(a < 0, -da, da);
    default:
        return da * get(x->third->value.at, g);
    }
}

/* All values come first, because the slope of a function may be a later node. */
static void evaluate(const struct compensated *c, size_t lane)
{
    struct compensated_node *const end = c->node + c->count;
    for (struct compensated_node *x = c->node; x < end; x++)
        find_value(x, lane);
    for (struct compensated_node *x = c->node; x < end; x++)
        for (int g = 0; g < PARTS; g++) {
            const vector low = propagate(x, g, get(x->a->low.at, g), get(x->b->low.at, g), true);
            put(x->low.at, g, keep(is_finite(low), low));
        }
}

/* Returns a bound on the error that a node adds and that is not compensated. */
static inline vector bound_own_error(const struct compensated_node *x, int g)
{
    const vector last_place = UNIT_ROUNDOFF * absolute(get(x->value.at, g));
    if (x->source->op == GRAPH_CONSTANT)
        return all(x->source->rounding);
    if (x->source->op == GRAPH_INPUT)
        return x->source->units * last_place + UNIT_ROUNDOFF * get(x->third->value.at, g);
    return larger(all(x->source->units), all(1)) * last_place;
}

/* Adds that bound times random factors, whose magnitudes lie between 1 and 2. */
static inline void add_own_sample(struct compensated_node *x, uint64_t seed)
{
    static const _Alignas(64) uint64_t byte_offset[STAGES] = {0, 8, 16, 24, 32, 40, 48, 56};
    uint64_t random = (x->key ^ seed) * 0xbf58476d1ce4e5b9;
    random = (random ^ random >> 31) * 0x94d049bb133111eb;
    random ^= random >> 29;
    for (int g = 0; g < PARTS; g++) {
        const words byte = ((words){0} + random) << ((const words *)(const void *)byte_offset)[g];
        const words sign = (byte ^ (words)get(x->value.at, g)) >> 63 << 63;
        const vector factor = (vector)(sign | 0x3ff0000000000000 | byte << 1 >> 12);
        put(x->sample.at, g, get(x->sample.at, g) + factor * bound_own_error(x, g));
    }
}

static void sample(const struct compensated *c, uint64_t seed)
{
    for (struct compensated_node *x = c->node; x < c->node + c->count; x++) {
        const enum graph_op op = x->source->op;
        for (int g = 0; g < PARTS; g++) {
            const vector error =
                propagate(x, g, get(x->a->sample.at, g), get(x->b->sample.at, g), false);
            put(x->sample.at, g, keep(is_finite(error), error));
        }
        if (op <= GRAPH_CONSTANT || (op >= GRAPH_ROOT && op <= GRAPH_POWER))
            add_own_sample(x, seed);
    }
}

ISA_DEFINE(compensated_kernel) = {evaluate, sample};
