#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_CONTROL_RUN_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_CONTROL_RUN_H

#include "common/base/buf.h"
#include "common/solver/observers/time_average.h"

/* Decides whether the noise is what makes a mean vary slowly within its window. A rare switch
 * between two wells has the same record as a step in a drive, so one run cannot tell. A *control
 * run* with other random numbers can, because it reproduces only a deterministic transient.
 *
 * The stored error of a sample first includes the fluctuations of its unsteady means. If the
 * control run reproduces all of them, the smaller error of the path replaces it. Transparent; zeros
 * are an empty list. */

struct control_run {
    struct buf means, samples, errors;
};

static inline bool control_run_is_needed(const struct control_run *c)
{
    return c->samples.len > 0;
}

/* Copies the record of an unsteady mean. */
void control_run_add_mean(struct control_run *c, size_t observable,
                          const struct time_average *record);

/* A sample with such a mean. Its arrays are borrowed until control_run_fini. */
struct control_sample {
    const size_t *input; /* its observables */
    size_t input_count, length;
    double *error; /* [length] in the table of points */
};

/* Copies the present errors of the sample, as those of the path. */
void control_run_add_sample(struct control_run *c, struct control_sample sample);

/* Restores these errors where it may. record[i] is the control run's record of observable i. */
void control_run_judge(const struct control_run *c, const struct time_average *const *record,
                       size_t count);

/* Leaves an empty list. */
void control_run_fini(struct control_run *c);

#endif
