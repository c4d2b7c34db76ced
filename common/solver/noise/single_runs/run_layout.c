/* See run_layout.h. */
#include "common/solver/noise/single_runs/run_layout.h"

#include "common/simd/forced_lanes.h"
#include "common/solver/noise/paths/level.h"

#define INSTRUCTION_LANES 16 /* an instruction costs as much as so many of its lanes */

/* The times of one lane, apart from its loops. */
#define STEP_NS    100
#define STATE_NS   1
#define VARIATE_NS 2
#define LEVEL_NS   12 /* of a row of the level, which has 64 lanes even for one run */

#define ONE_LANE_GAIN 1.1 /* is required, because that estimate is the less certain one */

void run_layout_fini(struct run_layout *l)
{
    loops_destroy(l->loops);
}

/* Only a step with thresholds passes through the level. */
static double estimate_level_ns(const struct scheme *s)
{
    const size_t moving = s->watches.moving_count;
    return moving > 0 ? LEVEL_NS * (double)(s->sde.size + 4 * moving) : 0;
}

static double estimate_one_lane_ns(const struct scheme *s, double loops_ns)
{
    return STEP_NS + loops_ns + STATE_NS * (double)s->sde.size +
           VARIATE_NS * (double)s->normal_count + estimate_level_ns(s);
}

double run_layout_estimate_step_ns(const struct run_layout *l, size_t width)
{
    const struct scheme *s = l->scheme;
    if (width == 1)
        return estimate_one_lane_ns(s, loops_cost_ns(l->loops));
    const double share = (double)(width + INSTRUCTION_LANES) / (PATH_LANES + INSTRUCTION_LANES);
    return share * level_step_ns(s) + (1 - share) * estimate_level_ns(s);
}

size_t run_layout_choose_width(struct run_layout *l, size_t runs)
{
    const struct scheme *s = l->scheme;
    const size_t forced = forced_lanes_get(), width = run_layout_fit_width(runs);
    const double limit_ns =
        forced == 1 ? INFINITY
                    : run_layout_estimate_step_ns(l, width) / ONE_LANE_GAIN / (double)runs;
    if (forced > 1 || estimate_one_lane_ns(s, loops_bound_cost_ns(s->step)) >= limit_ns)
        return width;
    if (l->loops == NULL)
        l->loops = loops_create(s->step, &s->step_inputs.map);
    return run_layout_estimate_step_ns(l, 1) < limit_ns ? 1 : width;
}
