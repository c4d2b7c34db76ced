/* See tracked_point.h. */
#include "common/solver/method/tracked_point.h"

#include <math.h>

bool tracked_point_init(struct tracked_point *s, const struct model_problem *problem,
                        double tolerance, enum isa isa)
{
    struct model view = *problem->model;
    view.observable_count = view.output_count = 0;
    view.times = (struct model_times){.count = 2, .from = view.times.from, .to = view.times.to};
    view.tolerance = tolerance;
    *s = (struct tracked_point){.planner = problem->planner, .curve = model_copy(&view)};
    for (size_t i = 0; i < view.state_count; i++) {
        struct observable o = observable_of(OBSERVE_SERIES);
        o.node = node_variable(&s->curve->graph, NODE_STATE, i), o.length = 2;
        model_add_observable(s->curve, &o);
    }
    const struct model_problem curve = {.model = s->curve, .axis = problem->axis};
    if (s->planner->setup(&curve, &s->plan, nullptr) != 0)
        return false;
    s->solver = s->planner->workspace_create(s->plan, isa);
    point_table_init_borrowing(&s->table, s->curve);
    s->table.series->track = s->track = track_allocate();
    s->ends = mem_alloc(view.state_count + 1, 2 * sizeof *s->ends);
    return true;
}

void tracked_point_fini(struct tracked_point *s)
{
    if (s->plan != nullptr) {
        point_table_fini(&s->table);
        track_destroy(s->track);
        s->planner->workspace_destroy(s->solver);
        s->planner->destroy(s->plan);
    }
    model_destroy(s->curve);
    mem_free(s->ends);
}

void tracked_point_select(struct tracked_point *s, const double *point)
{
    point_table_reset(&s->table, 1);
    s->table.is_alone = true;
    for (size_t j = 0; j < s->curve->parameter_count; j++)
        s->table.parameter[j][0] = point[j];
}

/* A skipped cycle would leave a gap between the steps. */
static bool is_covered(const struct tracked_point *s, const double span[2])
{
    double reached = span[0];
    for (size_t k = 0; k < track_count_steps(s->track); k++) {
        const struct track_step *step = track_find_step(s->track, k);
        reached = step->start == reached ? step->end : NAN;
    }
    return (span[1] < span[0] ? reached <= span[1] : reached >= span[1]) &&
           !s->table.has_failed[0] && s->track->states == s->curve->state_count;
}

int tracked_point_solve(struct tracked_point *s, const double span[2], size_t *steps,
                        const struct progress *progress)
{
    for (size_t i = 0; i < s->curve->state_count; i++)
        s->table.observed[i].value = s->ends + 2 * i;
    s->table.series->time = span;
    track_restart(s->track, 0);
    if (s->planner->solve(s->solver, &s->table, progress) != 0)
        return -1;
    *steps = is_covered(s, span) ? track_count_steps(s->track) : 0;
    return 0;
}
