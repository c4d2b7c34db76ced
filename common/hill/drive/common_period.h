#ifndef COMMON_HILL_DRIVE_COMMON_PERIOD_H
#define COMMON_HILL_DRIVE_COMMON_PERIOD_H

#include "common/hill/drive/spec.h"

/* Finds the period from the initial time on, including that of the background, and makes it that
 * of the spec. The forcing counts if that is possible. Refuses (ERR_JOB_REFUSED) if there is none.
 */
int common_period_find(struct drive_spec *spec, struct err *err);

#endif
