#ifndef CLIENT_REUSE_DIFFERENCE_H
#define CLIENT_REUSE_DIFFERENCE_H

#include "common/job/job.h"

/* Checks that two jobs compute the same quantities at any point that they share. They may differ
 * only in "name", "grid", "points", "tiles", "solver" and "max_steps", and must both use GSL or
 * neither. Each parameter of one job must be a parameter or a constant of the other. Otherwise
 * ERR_JOB_REFUSED names the first difference. */
[[nodiscard]] int difference_check(const struct job *job, const struct job *source,
                                   struct err *err);

#endif
