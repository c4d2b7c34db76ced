/* Each dimension of the source gets a hash table from its coordinates to their index. An axis is
 * treated as a table with one column. */
#include "client/reuse/matching.h"

#include "common/base/number.h"
#include "common/base/search.h"
#include "common/job/parameter_table.h"
#include "common/model/analysis/fingerprint.h"
#include "common/simd/bits.h"
#include <float.h>
#include <math.h>
#include <string.h>

#define ROUNDING        (8 * DBL_EPSILON) /* between two ranges, relative to their largest end */
#define SCALE_RATIO_MAX 1000 /* a source's range counts as at most this many times as large */
#define STEP_SHARE_MAX  1e-3 /* no value moves by more than this part of the spacing */

/* The values of a parameter along its dimension of the results. */
struct coordinate {
    const double *values; /* NULL for a constant */
    size_t stride, dimension;
    double constant;
};

double matching_find_constant(const struct job *job, const char *name)
{
    for (size_t i = 0; i < job->names.count; i++) {
        const char *text = job->names.list[i].text;
        if (strcmp(job->names.list[i].name, name) != 0)
            continue;
        const char *digits = *text == '-' ? text + 1 : text;
        double value;
        const size_t length = number_parse(digits, strlen(digits), true, &value);
        if (length > 0 && digits[length] == '\0')
            return digits == text ? value : -value;
    }
    return (double)NAN;
}

static struct coordinate find_coordinate(const struct job *job, const char *name)
{
    const int column = parameter_table_find(job->points, name);
    if (column >= 0)
        return (struct coordinate){job->points->values + column, job->points->column_count, 0, 0};
    if (job_find_axis(parameter_table_base(job), name) < 0)
        return (struct coordinate){.constant = matching_find_constant(job, name)};
    const size_t axis = (size_t)job_find_axis(job, name);
    return (struct coordinate){job->axis[axis].values.values, 1, axis, 0};
}

static double get_value(const struct coordinate *c, size_t index)
{
    return c->values != NULL ? c->values[index * c->stride] : c->constant;
}

/* ---- rounding ---- */

static double find_scale(const struct job_values *range)
{
    return fmax(fabs(range->from), fabs(range->to));
}

/* Whether x differs from value i of the range only by rounding. */
static bool is_near(const struct job_values *range, size_t i, double x, double source_scale)
{
    const double value = range->values[i], distance = fabs(x - value);
    const double own = range->log ? fabs(value) : find_scale(range);
    if (range->count > 1 &&
        distance > STEP_SHARE_MAX * fabs(range->values[i > 0 ? i - 1 : 1] - value))
        return false;
    return distance <= ROUNDING * fmax(own, fmin(source_scale, SCALE_RATIO_MAX * own));
}

static void adopt_range(struct job_values *range, const struct job *source, const char *name)
{
    const struct coordinate c = find_coordinate(source, name);
    const struct job_values constant = {.count = 1, .listed = true};
    const struct job_values *axis =
        c.values != NULL ? &source->axis[c.dimension].values : &constant;
    const bool is_linear = c.values == axis->values && !axis->listed && !axis->log;
    double *sorted AUTO_FREE = mem_alloc(axis->count, sizeof *sorted);
    for (size_t i = 0; i < axis->count; i++)
        sorted[i] = get_value(&c, i);
    qsort(sorted, axis->count, sizeof *sorted, compare_doubles);
    for (size_t i = 0; i < range->count; i++) {
        const double x = range->values[i];
        size_t nearest = SEARCH_FIRST(0, axis->count - 1, k, sorted[k] < x);
        if (nearest > 0 && x - sorted[nearest - 1] < sorted[nearest] - x)
            nearest--;
        if (sorted[nearest] != x &&
            is_near(range, i, sorted[nearest], is_linear ? find_scale(axis) : 0)) {
            range->values[i] = sorted[nearest];
            range->listed = true;
        }
    }
}

/* A number of a long list takes eight bytes of the document. The margin covers the short lists. */
static bool has_room_for_list(const struct job *job, size_t count)
{
    enum { MARGIN = 10000 };
    struct buf document AUTO_FINI = {0};
    job_encode(job, &document);
    const size_t listed = document.len / sizeof(double);
    return listed + count + MARGIN <= JOB_LISTED_MAX;
}

void matching_adopt_values(struct job *job, const struct job *source)
{
    for (size_t i = job->points != NULL ? 1 : 0; i < job->axis_count; i++) {
        struct job_axis *axis = &job->axis[i];
        if (!axis->values.listed && has_room_for_list(job, axis->values.count))
            adopt_range(&axis->values, source, axis->name);
    }
}

bool matching_is_adopted(const struct job_values *list, const struct job_values *range)
{
    if (!list->listed || range->listed || list->count != range->count)
        return false;
    bool has_changed = false;
    for (size_t i = 0; i < list->count; i++) {
        if (!is_near(range, i, list->values[i], DBL_MAX))
            return false;
        has_changed |= list->values[i] != range->values[i];
    }
    return has_changed;
}

/* ---- points ---- */

/* One dimension of the source. */
struct dimension {
    const double *rows; /* [count][width] */
    size_t count, width;
    struct coordinate *in_job; /* [width] */
    double *key;               /* [width]: room for the row that is sought */
    uint32_t *slots;           /* [2 count]: 1 + the number of a row; 0: empty */
};

struct matching {
    const struct job *job;
    size_t dimension_count;
    struct dimension dimension[JOB_GRID_AXES_MAX];
    size_t fixed_count;
    struct fixed_parameter { /* a parameter of the job that is a constant of the source */
        struct coordinate in_job;
        double value;
    } *fixed;
};

static bool has_row(const struct dimension *d, size_t row, const double *key)
{
    for (size_t i = 0; i < d->width; i++)
        if (d->rows[row * d->width + i] != key[i])
            return false;
    return true;
}

/* Returns the slot that has the key, or else an empty one (linear probing). */
static uint32_t *find_slot(const struct dimension *d, const double *key)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < d->width; i++)
        hash = fingerprint_mix(hash + i, key[i] == 0 ? 0 : bits_of(key[i])); /* -0 equals 0 */
    size_t at = (size_t)(hash % (2 * d->count));
    while (d->slots[at] != 0 && !has_row(d, d->slots[at] - 1, key))
        at = at + 1 < 2 * d->count ? at + 1 : 0;
    return &d->slots[at];
}

static void list_fixed_parameters(struct matching *m, const struct job *source)
{
    const struct job *base = parameter_table_base(m->job);
    m->fixed = mem_alloc(base->axis_count, sizeof *m->fixed);
    for (size_t i = 0; i < base->axis_count; i++) {
        const struct coordinate in_source = find_coordinate(source, base->axis[i].name);
        if (in_source.values == NULL)
            m->fixed[m->fixed_count++] = (struct fixed_parameter){
                find_coordinate(m->job, base->axis[i].name), in_source.constant};
    }
}

struct matching *matching_create(const struct job *job, const struct job *source)
{
    struct matching *m = mem_alloc(1, sizeof *m);
    m->job = job;
    list_fixed_parameters(m, source);
    m->dimension_count = source->axis_count;
    for (size_t i = 0; i < source->axis_count; i++) {
        const struct parameter_table *table = i == 0 ? source->points : NULL;
        const struct job_axis *axis = &source->axis[i];
        struct dimension *d = &m->dimension[i];
        d->rows = table != NULL ? table->values : axis->values.values;
        d->count = axis->values.count;
        d->width = table != NULL ? table->column_count : 1;
        d->in_job = mem_alloc(d->width, sizeof *d->in_job);
        d->key = mem_alloc(d->width, sizeof *d->key);
        for (size_t k = 0; k < d->width; k++)
            d->in_job[k] = find_coordinate(job, table != NULL ? table->name[k] : axis->name);
        d->slots = mem_alloc(2 * d->count, sizeof *d->slots);
        for (size_t row = d->count; row-- > 0;) /* of equal rows, the first one counts */
            *find_slot(d, d->rows + row * d->width) = (uint32_t)row + 1;
    }
    return m;
}

void matching_destroy(struct matching *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->dimension_count; i++) {
        mem_free(m->dimension[i].slots);
        mem_free(m->dimension[i].in_job);
        mem_free(m->dimension[i].key);
    }
    mem_free(m->fixed);
    mem_free(m);
}

bool matching_find(const struct matching *m, size_t row, size_t column, uint64_t *point)
{
    size_t place[JOB_AXES_MAX];
    place[m->job->axis_count > 0 ? m->job->axis_count - 1 : 0] = column;
    job_row_place(m->job, row, place);
    *point = 0;
    for (const struct fixed_parameter *f = m->fixed; f < m->fixed + m->fixed_count; f++)
        if (get_value(&f->in_job, place[f->in_job.dimension]) != f->value)
            return false;
    for (const struct dimension *d = m->dimension; d < m->dimension + m->dimension_count; d++) {
        for (size_t k = 0; k < d->width; k++)
            d->key[k] = get_value(&d->in_job[k], place[d->in_job[k].dimension]);
        const uint32_t slot = *find_slot(d, d->key);
        if (slot == 0)
            return false;
        *point = *point * d->count + slot - 1;
    }
    return true;
}
