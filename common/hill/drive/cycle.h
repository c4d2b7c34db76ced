#ifndef COMMON_HILL_DRIVE_CYCLE_H
#define COMMON_HILL_DRIVE_CYCLE_H

#include "common/hill/outputs/end_step.h"
#include "common/hill/outputs/outputs.h"
#include "common/hill/drive/symmetry.h"

/* What all points share of a period: its length, the damping over it, and whether it is its own
 * mirror image. Transparent. */

struct cycle {
    double from, to, period;       /* 0: none */
    int may_mirror;                /* all of w is known, and there is no damping */
    double damping, damping_error; /* integral over the period */
    struct symmetry symmetry;
};

/* What the outputs of a job are numbered by. */
struct outputs_spec cycle_outputs(const struct drive_spec *spec);

void cycle_init(struct cycle *c, const struct drive_spec *spec);

/* Fills in what depends on the drive. Returns whether the halves are alike (but for roundings). */
int cycle_measure(struct cycle *c, const struct drive *d);

/* Returns the step that completes the integration of the period, or of its first half. */
struct end_step cycle_end_step(const struct cycle *c, const struct drive *d, bool is_half);

/* Times within the period, increasing, so close that no solution has two zeros between two of them
 * (or an end), whatever |a| and |q| up to these bounds: Lyapunov's criterion. Returned owned;
 * *count is CYCLE_NODES_MAX when that many do not do. */
#define CYCLE_NODES_MAX 8192
double *cycle_nodes(const struct cycle *c, const struct drive *d, double a, double q,
                    size_t *count);

#endif
