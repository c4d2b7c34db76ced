/* See old_methods.h. */
#include "common/migration/old_methods.h"

#include "common/job/cells.h"
#include "common/job/noise_key.h"
#include "common/job/single_runs.h"
#include "common/job/system.h"
#include "common/job/tiles.h"
#include "common/model/builder/noise_text.h"
#include <string.h>

static const char UNREFINED[] = "the key \"tiles\" divides the grid for solving every point";

bool old_methods_is_tile_solver(const struct json *value)
{
    return value != NULL && json_type(value) == JSON_STRING &&
           strcmp(json_string(value), "tile") == 0;
}

bool old_methods_keep_tiles(struct job *job)
{
    if (!cells_apply(job) || !job->names_tiles || cells_are_smooth(job))
        return false;
    const struct cells cells = cells_divide(job);
    struct job unrefined = *job;
    unrefined.why_unrefined = UNREFINED;
    job_cut_unfitted_tiles(&unrefined);
    if (job->row_blocks != unrefined.row_blocks || job->column_blocks != unrefined.column_blocks ||
        (job->row_blocks == cells.row_blocks && job->column_blocks == cells.column_blocks))
        return false;
    job->why_unrefined = UNREFINED;
    return true;
}

bool old_methods_adopt_paths(struct job *job, const struct job *stored)
{
    if (stored->stored == NULL || !job_has_single_runs(job) || !job_has_ensembles(stored) ||
        job->system->noise->paths != stored->system->noise->paths)
        return false;
    single_runs_set(job, false);
    return true;
}
