#include "common/job/point_set.h"

#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/model/analysis/fingerprint.h"
#include "common/simd/bits.h"
#include <math.h>

int point_set_check(const struct point_set *p, const struct job *job, struct err *err)
{
    if (parameter_table_refuse(job, "solving at other coordinates", err) != 0 ||
        (p->grid_index == NULL && job_refuse_carry(job, "solving single points", err) != 0))
        return -1;
    for (size_t i = 0; i < p->count; i++) {
        size_t point = point_set_index(p, i);
        for (size_t axis = 0; axis < job->axis_count; axis++)
            if (!isfinite(p->coordinate[axis][point]))
                return err_set(err, ERR_USAGE,
                               "the parameter %s of point %zu is not a finite number",
                               job->axis[axis].name, point);
    }
    return 0;
}

/* Counts the points by a hash of their keys. */
bool point_set_may_share(const double *const *coordinate, size_t count,
                         const struct axis_list *keys, size_t least)
{
    const size_t buckets = count / 4 + 1;
    size_t *members = calloc(buckets, sizeof *members);
    bool is_reached = members == NULL;
    for (size_t i = 0; i < count && !is_reached; i++) {
        uint64_t hash = 0;
        for (const size_t *axis = keys->axis; axis < keys->axis + keys->count; axis++)
            if (coordinate[*axis][i] != 0) /* of either sign */
                hash = fingerprint_mix(hash + *axis, bits_of(coordinate[*axis][i]));
        is_reached = ++members[hash % buckets] >= least;
    }
    mem_free(members);
    return is_reached;
}

struct sort_context {
    const double *const *coordinate;
    const struct axis_list *keys;
};

/* qsort has no context argument, so every element carries it. */
struct sort_element {
    const struct sort_context *context;
    size_t point;
};

static int compare_keys(const struct sort_context *c, size_t left, size_t right)
{
    for (size_t k = 0; k < c->keys->count; k++) {
        const double *x = c->coordinate[c->keys->axis[k]];
        if (x[left] != x[right])
            return x[left] < x[right] ? -1 : 1;
    }
    return 0;
}

static int compare_elements(const void *left, const void *right)
{
    const struct sort_element *x = left, *y = right;
    int order = compare_keys(x->context, x->point, y->point);
    return order != 0 ? order : (x->point > y->point) - (x->point < y->point);
}

size_t *point_set_sort(const double *const *coordinate, size_t count, const struct axis_list *keys)
{
    const struct sort_context context = {coordinate, keys};
    struct sort_element *elements = calloc(count + 1, sizeof *elements);
    size_t *order = elements != NULL ? calloc(count + 1, sizeof *order) : NULL;
    if (order != NULL) {
        for (size_t i = 0; i < count; i++)
            elements[i] = (struct sort_element){&context, i};
        qsort(elements, count, sizeof *elements, compare_elements);
        for (size_t i = 0; i < count; i++)
            order[i] = elements[i].point;
    }
    mem_free(elements);
    return order;
}

struct point_set point_set_next_run(const struct point_set *p, const struct axis_list *keys,
                                    size_t i, size_t max)
{
    const struct sort_context context = {p->coordinate, keys};
    struct point_set run = {p->coordinate, p->order, p->first + i, p->count - i, NULL};
    run.count = run.count < max ? run.count : max;
    for (size_t n = 1; keys->count > 0 && n < run.count; n++)
        if (compare_keys(&context, point_set_index(&run, 0), point_set_index(&run, n)) != 0)
            run.count = n;
    return run;
}
