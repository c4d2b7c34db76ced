#ifndef COMMON_MIGRATION_OLD_TABLES_H
#define COMMON_MIGRATION_OLD_TABLES_H

#include "common/job/job.h"
#include "common/json/json.h"

/* In format 2, a table without "interpolation" got the natural spline, unless that overshot by a
 * share of the whole table's range. It then got Steffen's spline, or with two arguments the linear
 * one. Folders and brokers name the choice, but saved charts and pickles do not. */

/* Returns an owned copy of the member "data" that names each old choice that differs from today's.
 * Returns NULL if there is none, and for any other member. */
struct json_out *old_tables_state_default(const struct json *member, const struct job *old);

#endif
