/* Points anywhere: those with the same values of outer axes are solved together, by one thread. */
#include "client/library/points.h"

#include "client/library/crew.h"
#include "client/library/entry.h"
#include "common/base/buf.h"
#include "common/problem/arrays.h"
#include <stdlib.h>

enum { FEW = 1024 }; /* points that are not worth a second thread */

/* What a call was asked for. */
struct request {
    const struct hillsweep_plan *plan;
    size_t count;
    const double *const *coordinate;
    double *const *values;
    float *const *errors;
    uint8_t *status;
    struct place {
        const struct request *request;
        size_t at;
    } *place; /* the points, those of a slice together */
    atomic_size_t next;
    struct tally tally;
};

/* By the values of outer axes, and then as they came. */
static int compare_places(const void *left, const void *right)
{
    const struct place *x = left, *y = right;
    const struct request *r = x->request;
    for (size_t i = 0; i < r->plan->job->axis_count; i++) {
        double a = r->coordinate[i][x->at], b = r->coordinate[i][y->at];
        if (r->plan->slices.outer[i] && a != b)
            return a < b ? -1 : 1;
    }
    return (x->at > y->at) - (x->at < y->at);
}

static bool is_of_slice(const struct request *r, size_t i, size_t first)
{
    for (size_t k = 0; k < r->plan->job->axis_count; k++)
        if (r->plan->slices.outer[k] &&
            r->coordinate[k][r->place[i].at] != r->coordinate[k][r->place[first].at])
            return false;
    return true;
}

/* Points [first, first + count) of the order, apart from the caller's arrays. */
struct apart {
    double *coordinate[JOB_AXES_MAX];
    struct arrays result;
    void *room;
};

static int gather_points(struct apart *a, const struct request *r, size_t first, size_t count)
{
    const struct job *job = r->plan->job;
    size_t axes = job->axis_count, all = axes + 2 * job_point_values(job) + 1;
    double *number = a->room = calloc(count, all * sizeof *number);
    if (!number)
        return -1;
    for (size_t i = 0; i < axes; i++, number += count) {
        a->coordinate[i] = number;
        for (size_t n = 0; n < count; n++)
            number[n] = r->coordinate[i][r->place[first + n].at];
    }
    for (size_t k = 0; k < job->output_count; k++) {
        size_t values = count * job_output_values(job, k);
        a->result.value[k] = number;
        a->result.error[k] = (float *)(void *)(number + values);
        number += 2 * values;
    }
    a->result.status = (uint8_t *)number;
    return 0;
}

static void solve_slice(struct request *r, unsigned thread, size_t first, size_t count)
{
    struct apart apart = {0};
    struct err err = {0};
    const struct arrays to = arrays_borrow(r->plan->job, r->values, r->errors, r->status);
    if (gather_points(&apart, r, first, count) != 0) {
        tally_fail(&r->tally, ERR_NO_MEMORY);
        return;
    }
    const double *const *coordinate = (const double *const *)apart.coordinate;
    struct points p = {.slice = slice_take(r->plan, coordinate, 0, &err),
                       .count = count,
                       .values = apart.result.value,
                       .errors = r->errors ? apart.result.error : NULL,
                       .status = apart.result.status,
                       .tally = &r->tally};
    if (p.slice && points_prepare(&p, r->plan, coordinate, 1, &err) == 0) {
        points_solve(&p, thread);
    } else if (err.code == ERR_NO_MEMORY || err.code == ERR_CANCELLED) {
        tally_fail(&r->tally, err.code);
    } else { /* there is no solution at any of its points */
        arrays_fail(&apart.result, r->plan->job, count);
        tally_end(&(struct tally_piece){&r->tally, thread, 0}, r->place[first].at, count, err.text);
    }
    if (p.slice)
        slice_put(r->plan, p.slice);
    for (size_t n = 0; n < count; n++)
        arrays_copy(r->plan->job, &apart.result, n, 1, &to, r->place[first + n].at);
    mem_free(p.room);
    mem_free(apart.room);
}

/* Threads take the next slice each. */
static void solve_slices(void *arg, unsigned thread)
{
    struct request *r = arg;
    size_t first = atomic_load(&r->next), end;
    while (first < r->count && !atomic_load(&r->tally.stop)) {
        for (end = first + 1; end < r->count && is_of_slice(r, end, first);)
            end++;
        if (!atomic_compare_exchange_strong(&r->next, &first, end))
            continue;
        solve_slice(r, thread, first, end - first);
        first = atomic_load(&r->next);
    }
}

static int solve_request(struct request *r, unsigned threads, struct err *err)
{
    r->place = calloc(r->count + 1, sizeof *r->place);
    if (!r->place)
        return arena_no_memory(err);
    for (size_t i = 0; i < r->count; i++)
        r->place[i] = (struct place){r, i};
    qsort(r->place, r->count, sizeof *r->place, compare_places);
    crew_run(threads ? threads : crew_cores(), solve_slices, r, tally_ask, &r->tally);
    mem_free(r->place);
    return 0;
}

/* Of a plan without outer axes. */
static int solve_only(struct request *r, unsigned threads, struct err *err)
{
    struct points p = {.slice = r->plan->only,
                       .count = r->count,
                       .values = r->values,
                       .errors = r->errors,
                       .status = r->status,
                       .tally = &r->tally};
    if (threads == 0)
        threads = r->count > FEW ? crew_cores() : 1;
    int rc = points_prepare(&p, r->plan, r->coordinate, threads, err);
    size_t pieces = rc == 0 ? (r->count + p.piece - 1) / p.piece : 0;
    if (rc == 0)
        crew_run(pieces < threads ? (unsigned)pieces : threads, points_solve, &p, tally_ask,
                 &r->tally);
    mem_free(p.room);
    return rc;
}

int hillsweep_solve_points(const struct hillsweep_plan *plan, size_t count,
                           const double *const *coordinates, double *const *values,
                           float *const *errors, uint8_t *status, unsigned threads,
                           hillsweep_progress *progress, void *arg, struct hillsweep_error *error)
{
    struct request r = {.plan = plan,
                        .count = count,
                        .coordinate = coordinates,
                        .values = values,
                        .errors = errors,
                        .status = status};
    struct err err = {0};
    struct entry entry;
    tally_init(&r.tally, count, progress, arg);
    entry_begin(&entry, tally_ask, &r.tally);
    int rc = slice_check_points(plan, coordinates, count, &err);
    if (rc == 0) {
        tally_ask(&r.tally);
        rc = (plan->only ? solve_only : solve_request)(&r, threads, &err);
    }
    entry_end(&entry);
    return rc == 0 ? tally_result(&r.tally, status, error) : result_give(-1, &err, error);
}

int hillsweep_points(const struct hillsweep_plan *plan, size_t count,
                     const double *const *coordinates, double *const *values, float *const *errors,
                     uint8_t *status, struct hillsweep_error *error)
{
    return hillsweep_solve_points(plan, count, coordinates, values, errors, status, 1, NULL, NULL,
                                  error);
}
