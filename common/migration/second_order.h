#ifndef COMMON_MIGRATION_SECOND_ORDER_H
#define COMMON_MIGRATION_SECOND_ORDER_H

#include "common/job/internal.h"

/* Releases up to 0.11 also had a notation for one second-order equation, with the keys y, w and z.
 * Its translation to "equations" has the same axes, outputs, times and tiles. */

bool second_order_is_used(const struct json *root);

/* *out is returned owned, and still has format 1. If equations cannot express the job, *obstacle
 * receives the cause as static text, and only the shapes of the results are right. */
int second_order_translate(const struct job_reader *options, const struct json *root,
                           struct json **out, const char **obstacle);

#endif
