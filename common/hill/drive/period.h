#ifndef COMMON_HILL_DRIVE_PERIOD_H
#define COMMON_HILL_DRIVE_PERIOD_H

#include "common/hill/drive/drive.h"

/* Whether what the equation consists of repeats itself: w, u, v and the damping are compared with
 * themselves a period later wherever the span has both, and at the ends of a span of one period.
 * They may differ by what they are known to be off by, and by roundings of the times. An end may be
 * a jump if the expression goes on after it as it began. Refused (ERR_JOB_REFUSED) with where and
 * by how much. */

int period_check(const struct drive *d, const struct drive_spec *spec, struct err *err);

/* Compares every segment of `later`, a drive over further periods, with `first`. Refused alike. */
int period_compare(const struct drive *first, const struct drive *later,
                   const struct drive_spec *spec, struct err *err);

#endif
