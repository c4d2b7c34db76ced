#ifndef COMMON_MIGRATION_OLD_METHODS_H
#define COMMON_MIGRATION_OLD_METHODS_H

#include "common/job/job.h"
#include "common/json/json.h"

/* Some stored jobs were begun with a method that today's release would not choose. They keep it. */

/* Releases up to 0.12 had the solver "tile". `value` is that of the key "solver", or NULL. */
bool old_methods_is_tile_solver(const struct json *value);

/* Releases up to 0.7.0 solved every point of a piecewise smooth job with "refine", and stored tiles
 * for that. Such a job continues in the same way, because each tile could cost a whole cell.
 * Returns whether the job is one of these. It then keeps format 1, although its meaning is
 * unchanged. */
bool old_methods_keep_tiles(struct job *job);

/* Releases up to 0.8.0 simulated whole blocks of paths for every job, and stored that number. If
 * the job has single runs, and `stored` has the paths that those releases gave it, the job takes
 * these paths, and with them that method. Returns whether it has changed; single_runs_set undoes
 * the change. */
bool old_methods_adopt_paths(struct job *job, const struct job *stored);

#endif
