#include "common/reference/equation.h"

struct compiler {
    struct formula_context context;
    struct err *err;
    int rc;
};

static struct expr *compile(struct compiler *c, const struct formula *formula)
{
    struct expr *e = NULL;
    if (c->rc == 0 && formula != NULL)
        c->rc = formula_compile(formula, &c->context, &e, c->err);
    return e;
}

static struct expr *compile_coefficient(struct compiler *c, const struct sweep_label *label,
                                        enum variable variable)
{
    struct formula *itself = formula_of_variable(variable);
    struct expr *e = compile(c, label->taken != NULL ? label->taken : itself);
    formula_destroy(itself);
    return e;
}

static void compile_hill_form(struct reference_equation *e, struct compiler *c)
{
    const struct sweep_spec *s = e->spec;
    e->a = compile_coefficient(c, &s->a_label, VARIABLE_A);
    e->q = compile_coefficient(c, &s->q_label, VARIABLE_Q);
    e->u = compile(c, s->u != NULL ? s->u : &formula_zero);
    e->v = compile(c, s->v != NULL ? s->v : &formula_one);
    e->damping = compile(c, s->damping != NULL ? s->damping : &formula_zero);
}

/* Other than through w. */
static bool depends_on_time(const struct reference_equation *e)
{
    const struct expr *const terms[] = {e->ddz, e->a, e->q, e->u, e->v, e->damping};
    bool depends = false;
    for (size_t i = 0; i < sizeof terms / sizeof(struct expr *); i++) {
        depends |= terms[i] != NULL && expr_uses(terms[i], INPUT_T);
        for (size_t k = 0; terms[i] != NULL && k < e->y_count; k++)
            depends |= expr_uses(terms[i], INPUT_Y + k) != 0;
    }
    return depends;
}

static void collect_switches(struct reference_equation *e)
{
    const struct expr *const terms[] = {e->f, e->ddz, e->u, e->v, e->damping};
    reference_switches_add(&e->switches, e->w, true);
    for (size_t i = 0; i < sizeof terms / sizeof(struct expr *); i++)
        reference_switches_add(&e->switches, terms[i], false);
    for (size_t i = 0; i < Y_VARIABLES_MAX; i++)
        reference_switches_add(&e->switches, e->y_rate[i], false);
}

int reference_equation_init(struct reference_equation *e, const struct sweep_spec *spec,
                            struct err *err)
{
    const struct sweep_spec *s = spec->as_written;
    size_t input[INPUTS_MAX] = {VARIABLE_T, VARIABLE_Z, VARIABLE_DZ,
                                VARIABLE_W, VARIABLE_A, VARIABLE_Q};
    *e = (struct reference_equation){.spec = s,
                                     .is_linear = spec->ddz == NULL,
                                     .is_forced = spec_is_forced(spec),
                                     .period = spec->period,
                                     .repeats_drive = spec->period > 0 &&
                                                      (s->period_defines_w || s->table_count > 0),
                                     .y_count = s->f != NULL ? 2 : s->y_count};
    for (size_t i = 0; i < e->y_count; i++)
        input[INPUT_Y + i] = VARIABLE_Y + i;
    struct compiler c = {
        .context = {.input = input, .input_count = INPUT_Y + e->y_count, .bindings = s->bindings},
        .err = err};
    for (size_t i = 0; i < s->y_count; i++)
        e->y_rate[i] = compile(&c, s->y_rates[i]);
    e->f = compile(&c, s->f);
    e->w = compile(&c, s->w);
    e->ddz = compile(&c, s->ddz);
    if (s->ddz == NULL)
        compile_hill_form(e, &c);
    collect_switches(e);
    e->is_periodic = e->repeats_drive && e->is_linear && !e->is_forced && !depends_on_time(e);
    return c.rc;
}

void reference_equation_fini(struct reference_equation *e)
{
    struct expr *const all[] = {e->f, e->w, e->ddz, e->a, e->q, e->u, e->v, e->damping};
    for (size_t i = 0; i < sizeof all / sizeof(struct expr *); i++)
        expr_destroy(all[i]);
    for (size_t i = 0; i < Y_VARIABLES_MAX; i++)
        expr_destroy(e->y_rate[i]);
    reference_switches_fini(&e->switches);
}

void reference_equation_background(const struct reference_equation *e, const double *input,
                                   double *rate)
{
    if (e->f != NULL) {
        rate[0] = input[INPUT_Y + 1];
        rate[1] = -expr_eval(e->f, input) * input[INPUT_Y];
        return;
    }
    for (size_t i = 0; i < e->y_count; i++)
        rate[i] = expr_eval(e->y_rate[i], input);
}

static double evaluate_ddz(const struct reference_equation *e, double *input, double z, double dz)
{
    input[INPUT_Z] = z;
    input[INPUT_DZ] = dz;
    return expr_eval(e->ddz, input);
}

/* The coefficients of a linear ddz are difference quotients. With so large an increment the forcing
 * term cannot cost them any digits. */
struct linear_terms reference_equation_terms(const struct reference_equation *e, double *input)
{
    const double increment = 0x1p200;
    if (e->ddz == NULL) {
        double c = expr_eval(e->u, input) + expr_eval(e->a, input) * expr_eval(e->v, input) +
                   expr_eval(e->q, input) * input[INPUT_W];
        return (struct linear_terms){0, -c, -expr_eval(e->damping, input)};
    }
    double force = evaluate_ddz(e, input, 0, 0);
    return (struct linear_terms){force, (evaluate_ddz(e, input, increment, 0) - force) / increment,
                                 (evaluate_ddz(e, input, 0, increment) - force) / increment};
}
