/* See family.h. */
#include "client/plot/family.h"

#include "common/job/search_keys.h"

#include <math.h>
#include <string.h>

/* Such an axis may go up and down again, so its curves keep the order of its values. */
static bool is_carried(const struct job *job, const char *name)
{
    const struct job *base = parameter_table_base(job);
    const size_t axis = job_has_carry(job) ? (size_t)job->search->text.carry.axis : SIZE_MAX;
    return axis < base->axis_count && strcmp(base->axis[axis].name, name) == 0;
}

static void init_curves(struct family *f)
{
    const struct view_axis *along = view_curve_axis(f->view);
    const struct plot_layout *layout = f->view->layout;
    const bool is_sorted = !is_carried(layout->job, along->name);
    const bool has_columns = layout->table.count > 0 || quantity_has_x(&layout->quantities);
    for (size_t i = 0; i < f->length; i++) {
        const size_t index = is_sorted ? along->cells.order[i] : i;
        f->rank[index] = i;
        for (size_t k = 0; k < (f->has_own_x ? f->count : 1); k++)
            f->x[k * f->length + i] = along->values->values[index];
    }
    for (size_t k = 0; k < f->count; k++)
        f->curves[k] = (struct line){
            .count = f->length,
            .x = f->x + (f->has_own_x ? k * f->length : 0),
            .y = f->y + k * f->length,
            .error = f->errors ? f->errors + k * f->length : NULL,
            .x_scale = along->cells.scale,
            .is_dotted = along->values == &f->view->crossings || (along->has_rows && has_columns),
            .transposed = f->view->transposed,
        };
}

void family_init(struct family *family, const struct view *view, const char *name, bool has_errors)
{
    const struct plot_layout *layout = view->layout;
    const size_t members = view_member_axis(view)->cells.count;
    const size_t length = view_curve_axis(view)->cells.count;
    const size_t stride =
        layout->choice.type == FIGURE_BAND ? 1 : (members - 1) / CHOICE_CURVES_MAX + 1;
    const size_t count = (members - 1) / stride + 1;
    const bool has_own_x =
        layout->quantities.has_x_output || (view->over_time && layout->times_vary);
    *family = (struct family){
        .view = view,
        .name = name,
        .count = count,
        .length = length,
        .stride = stride,
        .curves = mem_alloc(count, sizeof *family->curves),
        .has_own_x = has_own_x,
        .x = mem_alloc(has_own_x ? count * length : length, sizeof *family->x),
        .y = mem_alloc(count * length, sizeof *family->y),
        .errors = has_errors ? mem_alloc(count * length, sizeof *family->errors) : NULL,
        .rank = mem_alloc(length, sizeof *family->rank),
    };
    init_curves(family);
}

void family_fini(struct family *family)
{
    mem_free(family->curves);
    mem_free(family->x);
    mem_free(family->y);
    mem_free(family->errors);
    mem_free(family->is_unstable);
    mem_free(family->rank);
}

bool family_is_over_time(const struct family *family)
{
    return family->view->over_time && !family->view->is_along_q;
}

struct curve_axis family_describe_axis(const struct family *family)
{
    return (struct curve_axis){family_is_over_time(family),
                               family->curves->x_scale.kind == SCALE_LOG};
}

/* Returns the place in y of one of the view's points, or SIZE_MAX if its curve is not drawn. */
static size_t locate_point(const struct family *f, uint64_t point)
{
    const size_t columns = f->view->a.cells.count;
    const size_t q = (size_t)(point / columns), a = (size_t)(point % columns);
    const size_t member = f->view->is_along_q ? a : q, index = f->view->is_along_q ? q : a;
    return member % f->stride == 0 ? member / f->stride * f->length + f->rank[index] : SIZE_MAX;
}

void family_add(struct family *family, uint64_t first, size_t count, const double *values,
                const float *errors)
{
    for (size_t i = 0; i < count; i++) {
        const size_t at = locate_point(family, first + i);
        if (at != SIZE_MAX)
            family->y[at] = values[i];
        if (at != SIZE_MAX && family->errors)
            family->errors[at] = errors[i];
    }
}

/* Reads another output at the same points as field k. `out` has the shape of y. */
static int read_beside(const struct family *f, const struct points *points, size_t k, size_t output,
                       double *out, struct err *err)
{
    const size_t each = points->values[k];
    struct points other = {.source = points->source,
                           .count = 1,
                           .fields = {output},
                           .values = {each},
                           .time = points->time};
    struct buf status AUTO_FINI = {0}, values AUTO_FINI = {0};
    const uint64_t all = job_points(other.source->job), most = points_batch(&other);
    int rc = points_open(&other, NULL, err);
    for (uint64_t first = 0; first < all && rc == 0; first += most) {
        const size_t count = (size_t)(all - first < most ? all - first : most);
        if (points_status(&other, first, count, &status, err) ||
            points_values(&other, 0, first, count, status.data, &values, err))
            rc = -1;
        for (size_t i = 0; rc == 0 && i < count * each; i++) {
            const size_t at = locate_point(f, first * each + i);
            if (at != SIZE_MAX)
                memcpy(&out[at], values.data + i * sizeof *out, sizeof *out);
        }
    }
    return rc;
}

static int read_stability(struct family *f, const struct points *points, size_t k, struct err *err)
{
    const struct job *job = points->source->job;
    const size_t size = f->count * f->length;
    size_t output = 0;
    while (output < job->output_count && criterion_of_output(job, output).kind != CRITERION_FLAG)
        output++;
    if (output == job->output_count || output == points->fields[k] || points->values[k] > 1 ||
        f->curves->is_dotted || points->source->elements > 0)
        return 0;
    double *flags AUTO_FREE = mem_alloc(size, sizeof *flags);
    const int rc = read_beside(f, points, k, output, flags, err);
    f->is_unstable = mem_alloc(size, sizeof *f->is_unstable);
    for (size_t i = 0; i < size; i++)
        f->is_unstable[i] = flags[i] < 0;
    for (size_t i = 0; i < f->count; i++)
        f->curves[i].is_unstable = f->is_unstable + i * f->length;
    return rc;
}

/* The times of the part depend on the axis of the family. */
static void write_times(struct family *f, const struct job *job)
{
    const size_t count = job_times_count(job);
    double *times AUTO_FREE = mem_alloc(count, sizeof *times);
    job_times_write(job, times);
    for (size_t i = 0; i < count; i++) {
        const size_t at = locate_point(f, i);
        if (at != SIZE_MAX)
            f->x[at] = times[i];
    }
}

int family_complete(struct family *family, const struct points *points, size_t k, struct err *err)
{
    const struct quantities *named = &family->view->layout->quantities;
    const struct job *job = points->source->job;
    if (named->has_x_output && read_beside(family, points, k, named->x_output, family->x, err))
        return -1;
    if (!named->has_x_output && family->has_own_x && job_times_count(job) > family->length)
        write_times(family, job);
    for (size_t i = 0; family->has_own_x && i < family->count * family->length; i++)
        if (!isfinite(family->x[i]))
            family->y[i] = (double)NAN;
    return read_stability(family, points, k, err);
}

static struct scale fit_own_x(const struct family *families, size_t count)
{
    const struct shade_wish linear = {.has_scale = true, .scale = SCALE_LINEAR};
    double ends[] = {INFINITY, -INFINITY};
    for (const struct family *f = families; f < families + count; f++)
        for (size_t i = 0; i < f->count * f->length; i++)
            if (isfinite(f->x[i])) {
                ends[0] = fmin(ends[0], f->x[i]);
                ends[1] = fmax(ends[1], f->x[i]);
            }
    struct line extent = {.count = 2, .y = ends};
    struct shade shade;
    line_fit(&extent, &linear, &shade);
    return extent.y_scale;
}

void family_fit(struct family *families, size_t count, const struct shade_wish *wish,
                struct shade *shade)
{
    const size_t size = families->count * families->length;
    double *values = mem_alloc(count * size, sizeof *values);
    float *errors = wish->includes_errors ? mem_alloc(count * size, sizeof *errors) : NULL;
    for (size_t i = 0; i < count; i++) {
        memcpy(values + i * size, families[i].y, size * sizeof *values);
        if (errors != NULL && families[i].errors != NULL)
            memcpy(errors + i * size, families[i].errors, size * sizeof *errors);
    }
    struct line all = {.count = count * size, .y = values, .error = errors};
    curve_scale_choose(values, count * families->count, families->length,
                       family_describe_axis(families), wish, shade);
    line_fit_to_shade(&all, wish, shade);
    mem_free(errors);
    mem_free(values);
    all.x_scale = families->has_own_x ? fit_own_x(families, count) : families->curves->x_scale;
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < families->count; k++) {
            families[i].curves[k].x_scale = all.x_scale;
            families[i].curves[k].y_scale = all.y_scale;
        }
}
