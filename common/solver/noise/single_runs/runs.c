/* See runs.h. All runs first complete their trials. They are then sorted by their numbers of steps,
 * so that the lanes of a block end at about the same time. */
#include "common/solver/noise/single_runs/runs.h"

#include "common/solver/noise/single_runs/run_block.h"
#include "common/solver/noise/single_runs/supervisor.h"

/* Wide rows are slower than narrow ones if most of their runs have less than this share of the
 * longest run's steps. */
#define SHORT_SHARE 0.3
/* Separating runs whose steps differ by this factor adds at most its inverse to their time. */
#define POSTPONED_FACTOR 10
/* Of the marks and the pieces of a block's meshes. The runs that do not fit wait for another. */
#define MESH_BYTES_MAX (64 << 20)

struct runs {
    const struct model *model;
    const struct mesh *pattern;
    struct supervisor *supervisor;
    struct point_table *points;

    /* The mesh of some point. The others borrow its segments if theirs are the same. */
    struct mesh common;
    bool has_common;
    struct mesh mesh[PATH_LANES];
    size_t mesh_point[PATH_LANES]; /* the point that each has loaded, or NO_INDEX */
    size_t mesh_count;
};

static void init_mesh(const struct runs *r, struct mesh *mesh)
{
    const struct mesh *pattern = r->pattern;
    mesh_init(mesh, r->model, pattern->scheme, pattern->scan.functions, pattern->scan.pace);
}

struct runs *runs_create(const struct model *m, const struct mesh *pattern,
                         const struct quantities *quantities, enum isa isa)
{
    struct runs *r = mem_alloc(1, sizeof *r);
    r->model = m;
    r->pattern = pattern;
    r->supervisor = supervisor_create(m, pattern, quantities, isa);
    init_mesh(r, &r->common);
    return r;
}

void runs_destroy(struct runs *r)
{
    supervisor_destroy(r->supervisor);
    mesh_fini(&r->common);
    for (size_t j = 0; j < r->mesh_count; j++)
        mesh_fini(&r->mesh[j]);
    mem_free(r);
}

/* ---- meshes ---- */

static enum path_outcome load_own_mesh(const struct runs *r, struct mesh *mesh, size_t point)
{
    const enum path_outcome outcome = mesh_load_point(mesh, r->points, point);
    return outcome == PATHS_DONE ? mesh_find_segments(mesh) : outcome;
}

static enum path_outcome load_mesh(struct runs *r, struct mesh *mesh, size_t point)
{
    if (!r->has_common) {
        const enum path_outcome outcome = load_own_mesh(r, &r->common, point);
        if (outcome != PATHS_DONE)
            return outcome;
        r->has_common = true;
    }
    bool is_shared;
    const enum path_outcome outcome = mesh_share(mesh, r->points, point, &r->common, &is_shared);
    return outcome != PATHS_DONE || is_shared ? outcome : load_own_mesh(r, mesh, point);
}

/* Returns the mesh of the run's point, or sets the outcome of the run. The meshes in `used` belong
 * to other lanes of the block. */
static const struct mesh *find_mesh(struct runs *r, struct run *run, path_set *used)
{
    size_t j = 0;
    while (j < r->mesh_count && r->mesh_point[j] != run->point)
        j++;
    if (j == r->mesh_count) {
        j = (size_t)__builtin_ctzll(~*used);
        if (j == r->mesh_count)
            init_mesh(r, &r->mesh[r->mesh_count++]);
        run->outcome = load_mesh(r, &r->mesh[j], run->point);
        r->mesh_point[j] = run->outcome == PATHS_DONE ? run->point : NO_INDEX;
    }
    *used |= path_bit(j);
    return &r->mesh[j];
}

/* ---- blocks ---- */

/* Returns a lower bound on the steps of a run that reaches the final time. */
static double count_least_steps(const struct mesh *mesh, double longest_step)
{
    double steps = 0;
    for (const struct mesh_segment *s = mesh->segment; s < mesh->segment + mesh->segment_count; s++)
        steps += (s[1].begin - s->begin) / fmin(longest_step, mesh_limit_run_step(s));
    return steps;
}

static void plan_run(struct run *run, const struct mesh *mesh)
{
    const double longest_step = run->stage == RUN_IN_TRIAL ? INFINITY : mesh->stated_step;
    step_plan_init(&run->plan, mesh->scan.to - mesh->scan.from);
    run->steps = count_least_steps(mesh, longest_step);
    if (!(longest_step > 0))
        run->outcome = PATHS_INVALID_STEP;
    else if (!mesh->scheme->has_early_ends && run->steps > mesh->run_steps_max)
        run->outcome = PATHS_TOO_MANY_STEPS;
}

/* Attempts those of the runs that are in this stage. If the block cannot tell which of them has
 * failed, each half of them is attempted again. Returns -1 if it was cancelled. */
static int attempt_block(struct runs *r, struct run *const *run, size_t count, enum run_stage stage)
{
    struct run *chosen[PATH_LANES];
    const struct mesh *mesh[PATH_LANES];
    path_set used = 0;
    size_t lanes = 0, bytes = 0;
    for (size_t i = 0; i < count && bytes < MESH_BYTES_MAX; i++) {
        if (run[i]->stage != stage)
            continue;
        mesh[lanes] = find_mesh(r, run[i], &used);
        bytes += mesh[lanes]->marks.len + mesh[lanes]->pieces.len;
        if (run[i]->outcome == PATHS_CANCELLED)
            return -1;
        if (run[i]->outcome == PATHS_DONE && run[i]->plan.count == 0)
            plan_run(run[i], mesh[lanes]);
        if (run[i]->outcome == PATHS_DONE)
            chosen[lanes++] = run[i];
        else
            run[i]->stage = RUN_ENDED;
    }
    const enum path_outcome outcome =
        lanes > 0 ? supervisor_attempt(r->supervisor, chosen, mesh, lanes, r->points) : PATHS_DONE;
    if (outcome == PATHS_DONE || outcome == PATHS_CANCELLED)
        return outcome == PATHS_DONE ? 0 : -1;
    if (attempt_block(r, chosen, lanes / 2, stage) != 0)
        return -1;
    return attempt_block(r, chosen + lanes / 2, lanes - lanes / 2, stage);
}

static int compare_lengths(const void *left, const void *right)
{
    const struct run *a = *(struct run *const *)left, *b = *(struct run *const *)right;
    return a->steps != b->steps ? (a->steps < b->steps) - (a->steps > b->steps) : (a > b) - (a < b);
}

/* Returns how many of the runs form the next block. */
static size_t choose_block(const struct runs *r, struct run *const *run, size_t count)
{
    count = supervisor_choose_count(r->supervisor, count);
    const bool is_uneven = count > RUN_LAYOUT_NARROW && run[0]->stage == RUN_READY &&
                           run[RUN_LAYOUT_NARROW]->steps < SHORT_SHARE * run[0]->steps;
    return is_uneven ? RUN_LAYOUT_NARROW : count;
}

/* A listener can store finished points. So runs that are far longer than all following ones wait
 * for those. Returns the number of these long runs. */
static size_t count_postponed(const struct runs *r, struct run *const *run, size_t count)
{
    for (size_t i = count; r->points->listener != NULL && i-- > 1;)
        if (run[i]->stage == RUN_READY && run[i - 1]->steps > POSTPONED_FACTOR * run[i]->steps)
            return i;
    return 0;
}

/* Attempts the runs of this stage until none is left. */
static int complete_stage(struct runs *r, struct run *run, size_t total, enum run_stage stage)
{
    struct run **pending AUTO_FREE = (struct run **)mem_alloc(total, sizeof *pending);
    int status = 0;
    for (size_t count = total; count > 0 && status == 0;) {
        count = 0;
        for (size_t i = 0; i < total; i++)
            if (run[i].stage == stage)
                pending[count++] = &run[i];
        if (stage == RUN_READY)
            qsort((void *)pending, count, sizeof *pending, compare_lengths);
        for (size_t i = count_postponed(r, pending, count), block; i < count && status == 0;
             i += block) {
            block = choose_block(r, pending + i, count - i);
            status = attempt_block(r, pending + i, block, stage);
        }
    }
    return status;
}

int runs_solve(struct runs *r, struct point_table *points, const size_t *list, size_t count,
               enum path_outcome *outcome)
{
    const struct model_noise *noise = r->model->noise;
    const size_t paths = noise->paths, total = count * paths;
    struct run *run AUTO_FREE = mem_alloc(total, sizeof *run);
    r->points = points;
    for (size_t j = 0; j < r->mesh_count; j++)
        r->mesh_point[j] = NO_INDEX;
    for (size_t i = 0; i < total; i++)
        run[i] = (struct run){list[i / paths], i % paths, &run[i - i % paths],
                              .stage = noise->step == NODE_NONE ? RUN_IN_TRIAL : RUN_READY};
    const bool is_complete = complete_stage(r, run, total, RUN_IN_TRIAL) == 0 &&
                             complete_stage(r, run, total, RUN_READY) == 0;
    for (size_t i = 0; i < total; i++) {
        if (outcome[run[i].point] == PATHS_DONE && !control_run_is_needed(&run[i].control))
            outcome[run[i].point] = run[i].outcome;
        control_run_fini(&run[i].control);
    }
    return is_complete ? 0 : -1;
}
