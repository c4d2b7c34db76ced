/* See slices.h. Rows are numbers whose digits are places on the axes, the last one counting
 * fastest. A range of such numbers is cut into boxes, in which every digit has a range of its own:
 * there are at most two for each digit, and one more. */
#include "common/hill/slices.h"

#include <string.h>

struct box {
    size_t from[MODEL_PARAMETERS_MAX], to[MODEL_PARAMETERS_MAX];
};

struct boxes {
    struct box *box;
    size_t count;
};

void slices_init(struct slices *s, const struct job *job, const int inner[2])
{
    size_t step = 1;
    *s = (struct slices){.job = job, .inner = {inner[0], inner[1]}, .count = 1};
    for (size_t i = job->axis_count; i-- > 0;) {
        s->outer[i] = inner[0] != (int)i && inner[1] != (int)i;
        if (s->outer[i])
            s->count *= job->axis[i].values.count;
        else if (s->count > 1 && job->axis[i].values.count > 1)
            s->are_interleaved = true;
        if (i + 1 == job->axis_count)
            continue;
        s->step[i] = step;
        step *= job->axis[i].values.count;
    }
}

/* ---- slices by number: the last outer axis counts fastest ---- */

static void find_digits(const struct slices *s, size_t slice, size_t digit[MODEL_PARAMETERS_MAX])
{
    for (size_t i = s->job->axis_count; i-- > 0;) {
        size_t count = s->job->axis[i].values.count;
        digit[i] = s->outer[i] ? slice % count : 0;
        slice /= s->outer[i] ? count : 1;
    }
}

void slices_values(const struct slices *s, size_t slice, double at[MODEL_PARAMETERS_MAX])
{
    size_t digit[MODEL_PARAMETERS_MAX];
    find_digits(s, slice, digit);
    for (size_t i = 0; i < s->job->axis_count; i++)
        at[i] = s->job->axis[i].values.values[digit[i]];
}

/* ---- boxes ---- */

/* Adds the rows from `row` on that agree with it in the digits before `axis`, have one of the next
 * `count` there, and any after it. */
static void add_box(struct boxes *b, const struct slices *s, size_t row, size_t axis, size_t count)
{
    struct box *box = &b->box[b->count++];
    for (size_t i = 0; i + 1 < s->job->axis_count; i++) {
        size_t all = s->job->axis[i].values.count, digit = row / s->step[i] % all;
        box->from[i] = i > axis ? 0 : digit;
        box->to[i] = i > axis ? all : digit + (i == axis ? count : 1);
    }
}

/* The rows [from, to): as many at a time as share a digit, which become more and then fewer. */
static void cut_rows(struct boxes *b, const struct slices *s, size_t from, size_t to)
{
    b->count = 0;
    if (s->job->axis_count < 2) {
        b->box[b->count++] = (struct box){{0}, {1}};
        return;
    }
    while (from < to) {
        size_t axis = 0;
        while (from % s->step[axis] != 0 || from + s->step[axis] > to)
            axis++; /* the last of these has steps of one row */
        size_t all = s->job->axis[axis].values.count, left = (to - from) / s->step[axis];
        size_t count = all - from / s->step[axis] % all;
        count = count < left ? count : left;
        add_box(b, s, from, axis, count);
        from += count * s->step[axis];
    }
}

/* ---- parts ---- */

static bool has_digits(const struct slices *s, const struct box *box, const size_t *digit)
{
    for (size_t i = 0; i < s->job->axis_count; i++)
        if (s->outer[i] && (digit[i] < box->from[i] || digit[i] >= box->to[i]))
            return false;
    return true;
}

/* Elements from one value of an axis to the next. */
static size_t find_step(const struct slices *s, size_t axis, size_t width)
{
    return axis + 1 < s->job->axis_count ? s->step[axis] * width : 1;
}

/* The part of a box with these outer digits. */
static struct slices_part make_part(const struct slices *s, const struct job_tile *rectangle,
                                    const struct box *box, const size_t *digit)
{
    struct slices_part part = {.q1 = 1, .a1 = 1};
    size_t width = rectangle->column1 - rectangle->column0, before = rectangle->row0 * width;
    int q = s->inner[0], a = s->inner[1];
    for (size_t i = 0; i < s->job->axis_count; i++) {
        part.place += (s->outer[i] ? digit[i] : box->from[i]) * find_step(s, i, width);
        part.slice =
            s->outer[i] ? part.slice * s->job->axis[i].values.count + digit[i] : part.slice;
    }
    part.place -= before + rectangle->column0 * (s->job->axis_count > 0);
    if (q >= 0) {
        part.q0 = box->from[q];
        part.q1 = box->to[q];
        part.down = find_step(s, (size_t)q, width);
    }
    if (a >= 0) {
        part.a0 = box->from[a];
        part.a1 = box->to[a];
        part.right = find_step(s, (size_t)a, width);
    }
    return part;
}

/* The next choice of outer digits within the ranges; false after the last one. */
static bool count_on(const struct slices *s, const struct box *range, size_t *digit)
{
    for (size_t i = s->job->axis_count; i-- > 0;) {
        if (!s->outer[i])
            continue;
        if (++digit[i] < range->to[i])
            return true;
        digit[i] = range->from[i];
    }
    return false;
}

int slices_cut(const struct slices *s, const struct job_tile *rectangle,
               int (*take)(void *arg, const struct slices_part *part), void *arg)
{
    size_t axes = s->job->axis_count, digit[MODEL_PARAMETERS_MAX];
    struct boxes b = {.box = mem_alloc(2 * axes + 1, sizeof *b.box)};
    int rc = 0;
    cut_rows(&b, s, rectangle->row0, rectangle->row1);
    for (size_t k = 0; k < b.count && axes > 0; k++) {
        b.box[k].from[axes - 1] = rectangle->column0;
        b.box[k].to[axes - 1] = rectangle->column1;
    }
    struct box all = b.box[0];
    for (size_t k = 1; k < b.count; k++)
        for (size_t i = 0; i < axes; i++) {
            all.from[i] = b.box[k].from[i] < all.from[i] ? b.box[k].from[i] : all.from[i];
            all.to[i] = b.box[k].to[i] > all.to[i] ? b.box[k].to[i] : all.to[i];
        }
    memcpy(digit, all.from, sizeof digit);
    do {
        for (size_t k = 0; k < b.count && rc == 0; k++) {
            if (!has_digits(s, &b.box[k], digit))
                continue;
            struct slices_part part = make_part(s, rectangle, &b.box[k], digit);
            rc = take(arg, &part);
        }
    } while (rc == 0 && count_on(s, &all, digit));
    mem_free(b.box);
    return rc;
}
