#ifndef COMMON_JOB_FORMULAS_H
#define COMMON_JOB_FORMULAS_H

#include "common/expr/scope.h"
#include "common/job/job.h"
#include "common/outputs/variables.h"

/* The expressions of a job of the y/w/z form as formulas, which is how the solver receives them. */

/* What the texts of a job call the variables (outputs/variables.h). All pointers are borrowed. */
struct vocabulary {
    const char *variable[VARIABLE_COUNT]; /* NULL: it has no name; built-in names are implied */
    struct expr_names names;
    const char *drive; /* the text that w stands for in a series, or NULL */
};

/* Parse a part of the equation, or an output. A NULL text gives a NULL formula. */
int vocabulary_parse(const struct vocabulary *v, const char *text, struct formula **out,
                     struct err *err);
int vocabulary_parse_output(const struct vocabulary *v, const char *text, struct formula **out,
                            struct err *err);

/* Each member is NULL where the job has no such expression. Transparent. */
struct job_formulas {
    struct formula *f, *y_rate[JOB_VARIABLES_MAX];
    struct formula *w, *u, *v, *damping, *ddz, *start[2];
    struct formula *a, *q; /* what these names mean, in a job without ddz */
    struct formula *output[JOB_OUTPUTS_MAX];
};

/* The steps of reading a job. The first parses what job_form_find needs, unless it has done so. The
 * second parses all else, and ends with job_formulas_name_slots. */
int job_formulas_parse_equation(struct job *job, struct err *err);
int job_formulas_parse_rest(struct job *job, struct err *err);

/* Makes the axes of the job's slots VARIABLE_Q and VARIABLE_A in all formulas. Until then, axis i
 * is VARIABLE_AXIS + i. */
void job_formulas_name_slots(struct job *job);

/* Returns an owned copy in which VARIABLE_Q and VARIABLE_A are exchanged. */
struct job_formulas *job_formulas_exchange(const struct job_formulas *f);

void job_formulas_destroy(struct job_formulas *f);

#endif
