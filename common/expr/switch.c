/* Where an expression may have kinks, jumps and features that samples pass over. The argument that
 * decides is code of its own: what comes before the step, and at most one operation more. */
#include "common/expr/internal.h"

#include "common/base/buf.h"
#include <math.h>
#include <string.h>

/* What of a step's operands decides: one of them, their difference, their ratio or their norm. */
enum decides { BY_FIRST, BY_SECOND, BY_DIFFERENCE, BY_RATIO, BY_NORM };

static const struct rule {
    const char *name;
    enum decides by;
    enum expr_switch_kind kind;
    double at, every;
} rules[] = {
    {"abs", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"sign", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"step", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"floor", BY_FIRST, EXPR_SWITCH_BREAK, 0, 1},
    {"ceil", BY_FIRST, EXPR_SWITCH_BREAK, 0, 1},
    {"round", BY_FIRST, EXPR_SWITCH_BREAK, 0.5, 1},
    {"min", BY_DIFFERENCE, EXPR_SWITCH_BREAK, 0, 0},
    {"max", BY_DIFFERENCE, EXPR_SWITCH_BREAK, 0, 0},
    {"mod", BY_RATIO, EXPR_SWITCH_BREAK, 0, 1},
    {"sqrt", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"pow", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"cbrt", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"hypot", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"atan2", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"asin", BY_FIRST, EXPR_SWITCH_BREAK, 1, 2},
    {"acos", BY_FIRST, EXPR_SWITCH_BREAK, 1, 2},
    {"tan", BY_FIRST, EXPR_SWITCH_BREAK, M_PI_2, M_PI},
    {"log", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"log2", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"log10", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0},
    {"log1p", BY_FIRST, EXPR_SWITCH_BREAK, -1, 0},
    {"div", BY_SECOND, EXPR_SWITCH_BREAK, 0, 0},
    {"powi", BY_FIRST, EXPR_SWITCH_BREAK, 0, 0}, /* of a negative power */
    {"exp", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"exp2", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"expm1", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"sinh", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"cosh", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"tanh", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"sech", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"asinh", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"atan", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"erf", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
    {"erfc", BY_FIRST, EXPR_SWITCH_FEATURE, 0, 0},
};

/* The operations with a pole or a branch point on the real axis. */
static const struct singular_rule {
    const char *name;
    enum decides by;
    bool is_unbounded;
    double at, every;
} singular_rules[] = {
    {"div", BY_SECOND, true, 0, 0},
    {"powi", BY_FIRST, true, 0, 0},
    {"pow", BY_FIRST, true, 0, 0},
    {"log", BY_FIRST, true, 0, 0},
    {"log2", BY_FIRST, true, 0, 0},
    {"log10", BY_FIRST, true, 0, 0},
    {"log1p", BY_FIRST, true, -1, 0},
    {"atanh", BY_FIRST, true, 1, 2},
    {"tan", BY_FIRST, true, M_PI_2, M_PI},
    {"sqrt", BY_FIRST, false, 0, 0},
    {"cbrt", BY_FIRST, false, 0, 0},
    {"asin", BY_FIRST, false, 1, 2},
    {"acos", BY_FIRST, false, 1, 2},
    {"acosh", BY_FIRST, false, 1, 0},
    {"hypot", BY_NORM, false, 0, 0},
    {"atan2", BY_NORM, false, 0, 0},
};

#define HIGH_POWER 16 /* from here on, x^n is a peak at |x| = 1 */

static const struct rule *find_rule(const struct expr *e, const struct expr_instruction *c)
{
    if (c->op == expr_op(EXPR_POWI) && !(e->constants[c->b.index].value[0] < 0))
        return NULL;
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        if (strcmp(rules[i].name, c->op->name) == 0)
            return &rules[i];
    return NULL;
}

/* A register that neither operand is in. */
static uint32_t free_register(const struct expr_instruction *c)
{
    uint32_t to = 0;
    while ((c->a.kind == EXPR_REGISTER && c->a.index == to) ||
           (c->b.kind == EXPR_REGISTER && c->b.index == to))
        to++;
    return to;
}

static void *copy_array(const void *data, size_t n, size_t size)
{
    void *p = mem_alloc(n, size);
    if (n > 0)
        memcpy(p, data, n * size);
    return p;
}

/* Leaves what the result needs, of code and of inputs. */
static void drop_unneeded(struct expr *e)
{
    bool needed[EXPR_REGISTERS] = {false};
    size_t kept = e->code_count;
    if (e->result.kind == EXPR_REGISTER)
        needed[e->result.index] = true;
    memset(e->used, 0, expr_input_count(e));
    if (e->result.kind == EXPR_INPUT)
        e->used[e->result.index] = 1;
    for (size_t k = e->code_count; k-- > 0;) {
        const struct expr_instruction c = e->code[k];
        const struct expr_ref operands[] = {c.a, c.b};
        if (!needed[c.to])
            continue;
        needed[c.to] = false;
        for (int i = 0; i < 2; i++)
            if (operands[i].kind == EXPR_REGISTER)
                needed[operands[i].index] = true;
            else if (operands[i].kind == EXPR_INPUT)
                e->used[operands[i].index] = 1;
        e->code[--kept] = c;
    }
    e->code_count -= kept;
    memmove(e->code, e->code + kept, e->code_count * sizeof *e->code);
}

/* The argument that decides at step i; NULL where it is a constant. */
static struct expr *make_argument(const struct expr *e, size_t i, enum decides by)
{
    const struct expr_instruction *c = &e->code[i];
    struct expr_ref result = by == BY_SECOND ? c->b : c->a;
    int combines = by >= BY_DIFFERENCE;
    if (!combines && result.kind == EXPR_CONSTANT)
        return NULL;
    struct expr *out = mem_alloc(1, sizeof *out);
    *out = *e;
    out->uses = copy_array(e->uses, e->use_count, sizeof *e->uses);
    for (size_t k = 0; k < e->use_count; k++)
        out->uses[k].reduction = NULL; /* an input like any other: the expression owns it */
    out->constants = copy_array(e->constants, e->constant_count, sizeof *e->constants);
    out->used = copy_array(e->used, expr_input_count(e), 1);
    out->code = mem_alloc(i + 1, sizeof *out->code);
    memcpy(out->code, e->code, i * sizeof *out->code);
    out->code_count = i;
    if (combines) {
        const struct expr_op *op = by == BY_NORM ? expr_op_find("hypot", strlen("hypot"))
                                                 : expr_op(by == BY_RATIO ? EXPR_DIV : EXPR_SUB);
        result = (struct expr_ref){EXPR_REGISTER, free_register(c)};
        out->code[out->code_count++] = (struct expr_instruction){op, c->a, c->b, result.index};
    }
    out->result = result;
    drop_unneeded(out);
    return out;
}

int expr_switch(const struct expr *e, size_t i, struct expr_switch *out)
{
    const struct rule *rule = find_rule(e, &e->code[i]);
    *out = (struct expr_switch){.argument = NULL};
    if (rule == NULL)
        return 0;
    *out = (struct expr_switch){make_argument(e, i, rule->by), rule->kind, rule->at, rule->every};
    return out->argument != NULL;
}

/* Returns the exponent of a power if it is a constant, or else NaN. */
static double find_exponent(const struct expr *e, const struct expr_instruction *c)
{
    const bool is_power = c->op == expr_op(EXPR_POWI) || strcmp(c->op->name, "pow") == 0;
    return is_power && c->b.kind == EXPR_CONSTANT ? e->constants[c->b.index].value[0] : (double)NAN;
}

/* Whether the result is 0 exactly where the first operand is. */
static bool keeps_zeros(const struct expr *e, const struct expr_instruction *c)
{
    const bool is_square =
        c->op == expr_op(EXPR_MUL) && c->a.kind == c->b.kind && c->a.index == c->b.index;
    return is_square || find_exponent(e, c) > 0 || c->op == expr_op(EXPR_SQRT) || strcmp(c->op->name, "abs") == 0;
}

/* Removes the last operations of an argument as long as they keep its zeros. */
static void strip_powers(struct expr *argument)
{
    while (argument->code_count > 0 &&
           keeps_zeros(argument, &argument->code[argument->code_count - 1]))
        argument->result = argument->code[--argument->code_count].a;
}

static const struct singular_rule *find_singular_rule(const struct expr_instruction *c)
{
    for (size_t i = 0; i < sizeof singular_rules / sizeof *singular_rules; i++)
        if (strcmp(singular_rules[i].name, c->op->name) == 0)
            return &singular_rules[i];
    return NULL;
}

bool expr_singularity(const struct expr *e, size_t i, struct expr_singularity *out)
{
    const struct expr_instruction *c = &e->code[i];
    const struct rule *feature = find_rule(e, c);
    const struct singular_rule *rule = find_singular_rule(c);
    const double exponent = find_exponent(e, c);
    *out = (struct expr_singularity){.argument = NULL};
    if (exponent >= HIGH_POWER) {
        *out = (struct expr_singularity){make_argument(e, i, BY_FIRST), .at = 1, .every = 2,
                                         .width = 1 / exponent};
    } else if (feature != NULL && feature->kind == EXPR_SWITCH_FEATURE) {
        *out = (struct expr_singularity){make_argument(e, i, feature->by), .width = 1};
    } else if (rule != NULL && (c->op != expr_op(EXPR_POWI) || exponent < 0)) {
        *out = (struct expr_singularity){make_argument(e, i, rule->by), rule->at, rule->every,
                                         .is_unbounded = rule->is_unbounded && !(exponent > 0),
                                         .is_break = rule->by != BY_NORM};
        if (out->argument != NULL && rule->at == 0)
            strip_powers(out->argument);
    }
    return out->argument != NULL;
}
