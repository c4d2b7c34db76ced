/* See expr.h: the compiled expression. */
#include "common/expr/internal.h"
#include "common/base/buf.h"
#include "common/expr/formula.h"

#include <assert.h>

void expr_free_uses(struct expr_use *uses, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (uses[i].reduction) {
            expr_destroy(uses[i].reduction->of);
            formula_destroy(uses[i].reduction->formula);
            mem_free(uses[i].reduction);
        }
    mem_free(uses);
}

void expr_destroy(struct expr *e)
{
    if (!e)
        return;
    expr_free_uses(e->uses, e->use_count);
    mem_free(e->code);
    mem_free(e->constants);
    mem_free(e->used);
    mem_free(e);
}

size_t expr_input_count(const struct expr *e)
{
    return e->variable_count + e->use_count;
}

size_t expr_solution_count(const struct expr *e)
{
    return e->use_count;
}

void expr_solution(const struct expr *e, size_t i, size_t *solution, double *time)
{
    assert(i < e->use_count);
    *solution = e->uses[i].solution;
    *time = e->uses[i].time;
}

int expr_is_series(const struct expr *e)
{
    for (size_t i = 0; i < e->use_count; i++)
        if (!e->uses[i].reduction && e->uses[i].time == EXPR_EACH_TIME)
            return 1;
    return 0;
}

const struct expr_reduction *expr_reduction(const struct expr *e, size_t i)
{
    assert(i < e->use_count);
    return e->uses[i].reduction;
}

int expr_uses(const struct expr *e, size_t input)
{
    return input < expr_input_count(e) && e->used[input];
}

int expr_fixes(const struct expr *e, size_t variable)
{
    return variable < 64 && (e->fixed >> variable & 1) != 0;
}

int expr_is_constant(const struct expr *e)
{
    return e->result.kind == EXPR_CONSTANT;
}

static bool is_exact_constant(const struct expr *e, struct expr_ref ref)
{
    return ref.kind == EXPR_CONSTANT && e->constants[ref.index].rounding[0] == 0;
}

int expr_is_shift(const struct expr *e, struct expr_shift *shift)
{
    struct expr_ref moved = e->result;
    *shift = (struct expr_shift){.sign = 1, .constant = -0.0}; /* x + -0.0 is x, -0.0 too */
    if (e->code_count == 1) {
        const struct expr_instruction *c = &e->code[0];
        int first = is_exact_constant(e, c->a), minus = c->op == expr_op(EXPR_SUB);
        if ((c->op != expr_op(EXPR_ADD) && !minus) || (!first && !is_exact_constant(e, c->b)))
            return 0;
        moved = first ? c->b : c->a;
        shift->constant = e->constants[(first ? c->a : c->b).index].value[0];
        shift->sign = minus && first ? -1 : 1;
        if (minus && !first)
            shift->constant = -shift->constant;
    }
    if (e->code_count > 1 || moved.kind != EXPR_INPUT)
        return 0;
    shift->input = moved.index;
    return 1;
}

static struct expr_part part_of(const struct expr *e, struct expr_ref ref)
{
    if (ref.kind == EXPR_CONSTANT) {
        const struct expr_block *c = &e->constants[ref.index];
        return (struct expr_part){EXPR_PART_CONSTANT, 0, c->value[0], c->rounding[0]};
    }
    return (struct expr_part){ref.kind == EXPR_INPUT ? EXPR_PART_INPUT : EXPR_PART_RESULT,
                              ref.index, 0, 0};
}

size_t expr_step_count(const struct expr *e)
{
    return e->code_count;
}

struct expr_step expr_step(const struct expr *e, size_t i)
{
    const struct expr_instruction *c = &e->code[i];
    assert(i < e->code_count);
    return (struct expr_step){c->op->name, c->op->arguments, part_of(e, c->a), part_of(e, c->b),
                              c->to};
}

struct expr_part expr_result(const struct expr *e)
{
    return part_of(e, e->result);
}
