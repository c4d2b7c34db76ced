#ifndef COMMON_RESULTS_ASCII_NAMES_H
#define COMMON_RESULTS_ASCII_NAMES_H

#include "common/job/parameter_table.h"

/* A job whose axes, columns and outputs are renamed for languages without Unicode identifiers. A
 * Greek letter is spelled out ("Omega"), and another character is given by its code ("u044F"). A
 * name that is taken gets a number ("Omega_2"). A column A[0,1] becomes A_0_1. Other ASCII names
 * stay as they are. */
struct ascii_names {
    struct job job; /* borrows everything but its names from the original */
    struct job_output outputs[JOB_OUTPUTS_MAX];
    struct job_axis axes[JOB_PLAN_AXES_MAX];
    struct parameter_table table;
    bool has_changes;
    size_t count;
    struct ascii_name {
        const char *original;
        char *ascii;
    } *name;
    struct name_index taken;
};

/* Returns owned. Borrows the job. */
struct ascii_names *ascii_names_create(const struct job *job);
void ascii_names_destroy(struct ascii_names *names);

#endif
