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
    for (int i = 0; i < (int)job->axis_count; i++)
        v.variable[i == job->slot[0].axis   ? VARIABLE_Q
                   : i == job->slot[1].axis ? VARIABLE_A
                                            : VARIABLE_AXIS + i] = job->axis[i].name;
    return v;
}

static int parse_all(const struct job *job, struct job_formulas *f, struct err *err)
{
    static const struct job_form none;
    const struct job_form *form = job->form != NULL ? job->form : &none;
    const struct vocabulary v = list_vocabulary(job);
    bool names_parameters = job->form != NULL && job->ddz == NULL;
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
        {job->z_start[0], &f->start[0]},
        {job->z_start[1], &f->start[1]},
        {names_parameters ? "a" : NULL, &f->a},
        {names_parameters ? "q" : NULL, &f->q},
        {form->w, &f->form_w},
        {form->u, &f->form_u},
        {form->v, &f->form_v},
        {form->damping, &f->form_damping},
        {form->force[0], &f->form_force[0]},
        {form->force[1], &f->form_force[1]},
        {form->force[2], &f->form_force[2]},
        {job->slot[0].taken, &f->taken[0]},
        {job->slot[1].taken, &f->taken[1]},
    };
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof parts / sizeof *parts; i++)
        rc = vocabulary_parse(&v, parts[i].text, parts[i].formula, err);
    for (size_t i = 0; rc == 0 && i < job->y_count; i++)
        rc = vocabulary_parse(&v, job->y_rates[i], &f->y_rate[i], err);
    for (size_t i = 0; rc == 0 && i < job->output_count; i++)
        rc = vocabulary_parse_output(&v, job->outputs[i].text, &f->output[i], err);
    return rc;
}

int job_formulas_create(const struct job *job, struct job_formulas **out, struct err *err)
{
    *out = mem_alloc(1, sizeof **out);
    if (parse_all(job, *out, err) == 0)
        return 0;
    job_formulas_destroy(*out);
    *out = NULL;
    return -1;
}

static void destroy_list(struct formula *const *list, size_t count)
{
    for (size_t i = 0; i < count; i++)
        formula_destroy(list[i]);
}

void job_formulas_destroy(struct job_formulas *f)
{
    if (f == NULL)
        return;
    struct formula *const single[] = {f->f,       f->w,      f->u,      f->v,
                                      f->damping, f->ddz,    f->a,      f->q,
                                      f->form_w,  f->form_u, f->form_v, f->form_damping};
    destroy_list(single, sizeof single / sizeof(struct formula *));
    destroy_list(f->y_rate, JOB_VARIABLES_MAX);
    destroy_list(f->start, 2);
    destroy_list(f->output, JOB_OUTPUTS_MAX);
    destroy_list(f->form_force, 3);
    destroy_list(f->taken, 2);
    mem_free(f);
}
