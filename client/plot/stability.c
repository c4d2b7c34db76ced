/* See stability.h. A grid finer than a picture is read at every k-th q and a. */
#include "client/plot/stability.h"

#include "client/results/place.h"
#include "common/hill/boundaries.h"
#include <math.h>
#include <string.h>

#define MESH_MAX 2000 /* lines of the mesh in each direction */

/* Every k-th value in increasing order. */
struct lines {
    size_t count, *index;
    double *place;
};

static struct lines make_mesh(const struct axis *axis)
{
    size_t step = (axis->count + MESH_MAX - 1) / MESH_MAX;
    struct lines l = {.count = (axis->count + step - 1) / step};
    l.index = mem_alloc(l.count, sizeof *l.index);
    l.place = mem_alloc(l.count, sizeof *l.place);
    for (size_t k = 0; k < l.count; k++) {
        l.index[k] = axis->order[k * step];
        l.place[k] = axis->place[l.index[k]];
    }
    return l;
}

static void free_mesh(struct lines *l)
{
    free(l->index);
    free(l->place);
}

/* One row of the grid as one of the mesh. */
static int read_row(const struct points *p, size_t row, const struct lines *a, double *out,
                    struct err *err)
{
    struct buf status AUTO_FINI = {0}, values AUTO_FINI = {0};
    const size_t width = job_columns(p->source->job);
    int rc = points_status(p, row * width, width, &status, err);
    if (rc == 0)
        rc = points_values(p, 0, row * width, width, status.data, &values, err);
    for (size_t j = 0; j < a->count && rc == 0; j++)
        out[j] = ((const double *)values.data)[a->index[j]];
    return rc;
}

int stability_find(struct source *source, const struct axis *q, const struct axis *a,
                   struct contour *out, const char **label, struct err *err)
{
    struct points points = {.source = source, .count = 1, .values = {1}};
    struct criterion criteria[JOB_OUTPUTS_MAX];
    size_t count = source->job->output_count;
    for (size_t i = 0; i < count; i++)
        criteria[i] = criterion_of_output(source->job, i);
    points.fields[0] = criterion_choose(criteria, count);
    if (points.fields[0] == count || q->count < 2 || a->count < 2)
        return 0;
    const struct criterion *criterion = &criteria[points.fields[0]];
    *label = criterion_label(criterion);
    struct lines across = make_mesh(q), up = make_mesh(a);
    double *mesh AUTO_FREE = mem_alloc(across.count * up.count, sizeof *mesh);
    int rc = points_open(&points, NULL, err);
    for (size_t i = 0; i < across.count && rc == 0; i++)
        rc = read_row(&points, across.index[i], &up, mesh + i * up.count, err);
    if (rc == 0)
        contour_add_boundary(out, criterion, mesh, across.place, across.count, up.place, up.count);
    free_mesh(&across);
    free_mesh(&up);
    return rc;
}

/* --- as the solver traces them --------------------------------------------------------------- */

#define TRACED 600 /* values across the picture */

/* From edge to edge of the axis, or from the least to the greatest of the grid's values. */
static struct job_values make_range(const struct axis *axis, const struct job_values *grid,
                                    bool to_edges, size_t count)
{
    double least = grid->values[axis->order[0]],
           greatest = grid->values[axis->order[axis->count - 1]];
    struct job_values v = {.count = count,
                           .log = axis->scale.kind == SCALE_LOG,
                           .from = to_edges ? axis->scale.lo : least,
                           .to = to_edges ? axis->scale.hi : greatest};
    double *values = mem_alloc(count, sizeof *values);
    job_values_write(&v, values);
    v.values = values;
    return v;
}

/* turned: the curves go along the axis upwards. */
static void add_curve(const struct boundaries *e, const struct boundary_curve *c,
                      const struct axis *q, const struct axis *a, bool turned, struct contour *out)
{
    struct contour_point last = {0, 0};
    for (size_t i = 0; i < e->x_count; i++) {
        double x = e->x[i], y = c->a[i];
        struct contour_point here = {scale_at(&q->scale, turned ? y : x),
                                     scale_at(&a->scale, turned ? x : y)};
        if (i > 0 && !isnan(c->a[i - 1]) && !isnan(y))
            contour_add_piece(out, last, here);
        last = here;
    }
}

static int trace_range(const struct job *job, const struct axis *q, const struct axis *a,
                       bool to_edges, struct contour *out, struct err *err)
{
    struct job wanted = *job, *part;
    wanted.axis = (struct job_axis[]){job->axis[0], job->axis[1]};
    struct boundaries edges;
    /* Only the ends of the axis y matter, but it must be the longer one to remain y. */
    bool turned = boundaries_find_axis(job) == 0;
    wanted.axis[0].values = make_range(q, &job->axis[0].values, to_edges, TRACED + turned);
    wanted.axis[1].values = make_range(a, &job->axis[1].values, to_edges, TRACED + !turned);
    job_cut_tiles(&wanted);
    int rc = place_job(&wanted, NULL, &part, err);
    free(wanted.axis[0].values.values);
    free(wanted.axis[1].values.values);
    if (rc)
        return rc;
    rc = boundaries_trace(part, &edges, err);
    if (rc == 0) {
        turned = strcmp(edges.axis[1], job->axis[0].name) == 0;
        for (size_t k = 0; k < edges.count; k++)
            add_curve(&edges, &edges.curve[k], q, a, turned, out);
        boundaries_fini(&edges);
    }
    job_destroy(part);
    return rc;
}

/* The picture extends half a cell beyond the grid, where a damping of 0 becomes negative, for
 * example. The curves then end with the grid. */
int stability_trace(const struct job *job, const struct axis *q, const struct axis *a,
                    struct contour *out, const char **label, struct err *err)
{
    if (trace_range(job, q, a, true, out, &(struct err){0}) != 0 &&
        trace_range(job, q, a, false, out, err) != 0)
        return -1;
    *label = CRITERION_BOUNDARY;
    return 0;
}
