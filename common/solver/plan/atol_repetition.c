/* See atol_repetition.h. */
#include "common/solver/plan/atol_repetition.h"

#include "common/solver/method/atol_watch.h"
#include "common/solver/method/point_subset.h"
#include "common/solver/method/track.h"
#include <string.h>

/* ---- a copy of the results of some points ---- */

struct backup {
    struct buf bytes;
    size_t next; /* where the restoration continues */
    enum { SAVE, RESTORE, SKIP } action;
};

static void transfer_bytes(struct backup *b, void *place, size_t count)
{
    if (place == NULL || count == 0)
        return;
    if (b->action == SAVE)
        buf_add(&b->bytes, place, count);
    else if (b->action == RESTORE)
        memcpy(place, b->bytes.data + b->next, count);
    b->next += b->action != SAVE ? count : 0;
}

/* A table with a track has only one point, so nothing follows a track that is skipped. */
static void transfer_track(struct backup *b, struct track *t)
{
    struct buf *const part[] = {&t->steps, &t->numbers, &t->events, &t->times};
    transfer_bytes(b, &t->is_full, sizeof t->is_full);
    for (size_t i = 0; i < sizeof part / sizeof(struct buf *); i++) {
        size_t length = part[i]->len;
        transfer_bytes(b, &length, sizeof length);
        if (b->action == RESTORE) {
            buf_clear(part[i]);
            buf_grow(part[i], length);
        }
        transfer_bytes(b, part[i]->data, length);
    }
}

static void transfer_point(struct backup *b, struct point_table *t, size_t point)
{
    const struct model *m = t->model;
    transfer_bytes(b, &t->is_limited[point], sizeof *t->is_limited);
    transfer_bytes(b, &t->has_failed[point], sizeof *t->has_failed);
    transfer_bytes(b, t->steps != NULL ? &t->steps[point] : NULL, sizeof *t->steps);
    transfer_bytes(b, point_table_causes(t, point), m->observable_count * sizeof *t->causes);
    for (size_t j = 0; j < m->observable_count; j++) {
        const size_t length = m->observable[j].length;
        transfer_bytes(b, t->observed[j].value + point * length, length * sizeof(double));
        if (t->observed[j].error != NULL)
            transfer_bytes(b, t->observed[j].error + point * length, length * sizeof(double));
        else
            transfer_bytes(b, t->series->error[j], length * sizeof(float));
    }
    if (point_table_find_track(t) != NULL)
        transfer_track(b, point_table_find_track(t));
}

/* ---- a second run ---- */

/* Solves the selected points again, and keeps only the results of reliable repetitions. The points
 * count as scattered, so that no result depends on which others are selected. */
static int solve_again(struct point_solver solver, struct point_table *points,
                       const bool *is_selected, const struct progress *progress)
{
    struct backup backup = {.action = SAVE};
    for (size_t i = 0; i < points->count; i++)
        if (is_selected[i]) {
            transfer_point(&backup, points, i);
            points->is_limited[i] = points->has_failed[i] = false;
            points->underflow[i].needs_probe = false;
        }
    struct point_table own = *points;
    own.listener = NULL;
    own.is_on_grid = false;
    own.reason[0] = '\0';
    const int status = point_subset_solve(solver, &own, is_selected, progress);
    for (size_t i = 0; i < points->count; i++)
        if (is_selected[i]) {
            const struct atol_record *r = &points->atol[i];
            const bool is_mended =
                r->run == ATOL_REPETITION && !r->is_lost && !points->has_failed[i];
            backup.action = is_mended ? SKIP : RESTORE;
            transfer_point(&backup, points, i);
        }
    if (own.reason[0] != '\0' && points->atol[own.first_failure].run == ATOL_UNWATCHED)
        point_table_fail(points, own.first_failure, "%s", own.reason);
    buf_fini(&backup.bytes);
    return status;
}

/* Returns false if the methods refuse the model without its atol. */
static bool set_up(struct atol_repetition *r, const struct model_problem *problem, enum isa isa)
{
    if (r->model == NULL) {
        struct model_problem exact = *problem;
        struct err err;
        exact.model = r->model = model_copy(problem->model);
        for (size_t i = 0; i < r->model->state_count; i++)
            r->model->state[i].atol = 0;
        if (problem->planner->setup(&exact, &r->shared, &err) == 0)
            r->workspace = problem->planner->workspace_create(r->shared, isa);
    }
    return r->workspace != NULL;
}

void atol_repetition_fini(struct atol_repetition *r, const struct model_problem *problem)
{
    if (r->workspace != NULL)
        problem->planner->workspace_destroy(r->workspace);
    if (r->shared != NULL)
        problem->planner->destroy(r->shared);
    model_destroy(r->model);
}

/* The transient of a search has local control even if the job has not. */
static bool is_watched(const struct model_problem *problem)
{
    const struct model *m = problem->model;
    bool has_atol = false;
    for (size_t i = 0; i < m->state_count; i++)
        has_atol |= m->state[i].atol > 0;
    return has_atol && (!m->has_local_control || problem->is_search_stage) && m->noise == NULL;
}

/* Returns the owned flags of the points to repeat, and prepares their records; or NULL. */
static bool *select_ruined(struct point_table *points)
{
    bool *is_selected = NULL;
    for (size_t i = 0; i < points->count; i++) {
        if (!point_table_may_be_ruined(points, i))
            continue;
        is_selected = is_selected != NULL ? is_selected : mem_alloc(points->count, sizeof(bool));
        is_selected[i] = true;
        atol_watch_begin_repetition(&points->atol[i]);
    }
    return is_selected;
}

/* The table keeps only the reason of its first failure. If that point has been mended, the next
 * failure is solved again for its reason. */
static int renew_reason(struct point_solver next, struct point_table *points, bool *is_selected,
                        const struct progress *progress)
{
    if (points->reason[0] == '\0' || points->has_failed[points->first_failure])
        return 0;
    points->reason[0] = '\0';
    const bool *failure = memchr(points->has_failed, true, points->count);
    if (failure == NULL)
        return 0;
    memset(is_selected, 0, points->count * sizeof *is_selected);
    is_selected[failure - points->has_failed] = true;
    return solve_again(next, points, is_selected, progress);
}

int atol_repetition_solve(struct atol_repetition *r, const struct model_problem *problem,
                          struct point_solver next, enum isa isa, struct point_table *points,
                          const struct progress *progress)
{
    if (points->count == 0 || points->atol[0].run != ATOL_UNWATCHED || !is_watched(problem))
        return point_solver_run(next, points, progress);
    for (size_t i = 0; i < points->count; i++)
        points->atol[i] = (struct atol_record){.run = ATOL_FIRST_RUN};
    int status = point_solver_run(next, points, progress);

    struct progress solved = *progress;
    solved.done += points->count;
    const struct progress waiting = progress_waiting(&solved);
    bool *is_selected AUTO_FREE = status == 0 ? select_ruined(points) : NULL;
    if (is_selected != NULL && set_up(r, problem, isa)) {
        const struct point_solver without_atol = {problem->planner->solve, r->workspace};
        status = solve_again(without_atol, points, is_selected, &waiting);
    }
    memset(points->atol, 0, points->count * sizeof *points->atol);
    if (is_selected != NULL && status == 0)
        status = renew_reason(next, points, is_selected, &waiting);
    return status;
}
