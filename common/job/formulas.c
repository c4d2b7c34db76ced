#include "common/job/formulas.h"

#include "common/outputs/quantities.h"
#include <assert.h>

static_assert(VARIABLE_AXES == JOB_AXES_MAX && VARIABLE_BACKGROUNDS == JOB_VARIABLES_MAX,
              "a variable for each axis and each state of the background");
static_assert(VARIABLE_PERIOD - VARIABLE_FLOQUET == QUANTITIES_VARIABLES - QUANTITIES_GRID,
              "a variable for each quantity of a period");

/* The names of the variables before `end`; the others are hidden. */
static void list_names(const struct vocabulary *v, size_t end, const char *name[VARIABLE_COUNT])
{
    for (size_t i = 0; i < VARIABLE_COUNT; i++)
        name[i] = i < end && v->variable[i] != NULL ? v->variable[i] : "";
}

static void add_equation_names(const char *name[VARIABLE_COUNT])
{
    name[VARIABLE_T] = "t";
    name[VARIABLE_Z] = "z";
    name[VARIABLE_DZ] = "dz";
    name[VARIABLE_W] = "w";
}

int vocabulary_parse(const struct vocabulary *v, const char *text, struct formula **out,
                     struct err *err)
{
    const char *name[VARIABLE_COUNT];
    const struct expr_scope scope = {
        .variables = name, .variable_count = VARIABLE_COUNT, .names = v->names};
    list_names(v, VARIABLE_COUNT, name);
    add_equation_names(name);
    *out = NULL;
    return text != NULL ? scope_parse(text, &scope, out, err) : 0;
}

int vocabulary_parse_output(const struct vocabulary *v, const char *text, struct formula **out,
                            struct err *err)
{
    static const double unused_time;
    const char *outside[VARIABLE_COUNT], *inside[VARIABLE_COUNT];
    struct expr_scope scope = quantities_scope(true, &unused_time, 1, v->names);
    list_names(v, VARIABLE_Z, outside);
    list_names(v, VARIABLE_Z, inside);
    add_equation_names(inside);
    for (size_t i = QUANTITIES_GRID; i < QUANTITIES_VARIABLES; i++)
        outside[VARIABLE_FLOQUET + i - QUANTITIES_GRID] = scope.variables[i];
    outside[VARIABLE_PERIOD] = inside[VARIABLE_PERIOD] = "period";
    scope.variables = outside;
    scope.functions = inside;
    scope.variable_count = scope.function_count = VARIABLE_Y;
    scope.drive = v->drive;
    return scope_parse(text, &scope, out, err);
}

static struct vocabulary list_vocabulary(const struct job *job)
{
    struct vocabulary v = {.variable = {[VARIABLE_Y] = "y", "dy"},
                           .names = job->names,
                           .drive = job->interpolation == JOB_EXACT ? job->w_is : NULL};
    for (size_t i = 0; i < job->y_count; i++)
        v.variable[VARIABLE_Y + i] = job->y_names[i];
    for (size_t i = 0; i < job->axis_count; i++)
        v.variable[VARIABLE_AXIS + i] = job->axis[i].name;
    return v;
}

int job_formulas_parse_equation(struct job *job, struct err *err)
{
    if (job->formulas != NULL)
        return 0;
    const struct vocabulary v = list_vocabulary(job);
    struct job_formulas *f = job->formulas = mem_alloc(1, sizeof *f);
    const struct {
        const char *text;
        struct formula **formula;
    } parts[] = {
        {job->y_f, &f->f},
        {job->w_is, &f->w},
        {job->u, &f->u},
        {job->v, &f->v},
        {job->damping, &f->damping},
        {job->ddz, &f->ddz},
        {job->ddz == NULL ? "a" : NULL, &f->a},
        {job->ddz == NULL ? "q" : NULL, &f->q},
    };
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof parts / sizeof *parts; i++)
        rc = vocabulary_parse(&v, parts[i].text, parts[i].formula, err);
    for (size_t i = 0; rc == 0 && i < job->y_count; i++)
        rc = vocabulary_parse(&v, job->y_rates[i], &f->y_rate[i], err);
    return rc;
}

int job_formulas_parse_rest(struct job *job, struct err *err)
{
    const struct vocabulary v = list_vocabulary(job);
    struct job_formulas *f = job->formulas;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < 2; i++)
        rc = vocabulary_parse(&v, job->z_start[i], &f->start[i], err);
    for (size_t i = 0; rc == 0 && i < job->output_count; i++)
        rc = vocabulary_parse_output(&v, job->outputs[i].text, &f->output[i], err);
    for (size_t i = 0; rc == 0 && i < job->number_count; i++)
        rc = vocabulary_parse(&v, job->numbers[i].text, &job->numbers[i].formula, err);
    job_formulas_name_slots(job);
    return rc;
}

enum { FORMULAS_MAX = 10 + JOB_VARIABLES_MAX + JOB_OUTPUTS_MAX };

static void list_formulas(struct job_formulas *f, struct formula **list[FORMULAS_MAX])
{
    struct formula **const single[] = {&f->f,   &f->w,        &f->u,        &f->v, &f->damping,
                                       &f->ddz, &f->start[0], &f->start[1], &f->a, &f->q};
    size_t count = 0;
    for (size_t i = 0; i < sizeof single / sizeof *single; i++)
        list[count++] = single[i];
    for (size_t i = 0; i < JOB_VARIABLES_MAX; i++)
        list[count++] = &f->y_rate[i];
    for (size_t i = 0; i < JOB_OUTPUTS_MAX; i++)
        list[count++] = &f->output[i];
    assert(count == FORMULAS_MAX);
}

/* The formulas of Hill's form and of numbers have outer axes only. */
void job_formulas_name_slots(struct job *job)
{
    struct formula **list[FORMULAS_MAX];
    list_formulas(job->formulas, list);
    for (size_t k = 0; k < 2; k++) {
        const struct job_slot *slot = &job->slot[k];
        if (slot->axis < 0)
            continue;
        size_t from = VARIABLE_AXIS + (size_t)slot->axis, to = k == 0 ? VARIABLE_Q : VARIABLE_A;
        formula_rename(slot->taken, from, to);
        for (size_t i = 0; i < FORMULAS_MAX; i++)
            formula_rename(*list[i], from, to);
    }
}

struct job_formulas *job_formulas_exchange(const struct job_formulas *f)
{
    struct formula **list[FORMULAS_MAX];
    struct job_formulas *copy = mem_alloc(1, sizeof *copy);
    *copy = *f;
    list_formulas(copy, list);
    for (size_t i = 0; i < FORMULAS_MAX; i++)
        *list[i] = formula_exchange(*list[i], VARIABLE_A, VARIABLE_Q);
    return copy;
}

void job_formulas_destroy(struct job_formulas *f)
{
    struct formula **list[FORMULAS_MAX];
    if (f == NULL)
        return;
    list_formulas(f, list);
    for (size_t i = 0; i < FORMULAS_MAX; i++)
        formula_destroy(*list[i]);
    mem_free(f);
}
