/* See node_signal.h. A mean or a peak samples each step at Chebyshev points in time. The signal is
 * a product of polynomials there, so its last two Chebyshev terms show what is missing. */
#include "common/solver/propagator/node_signal.h"

#include "common/base/extremes.h"
#include <string.h>

/* A sample has these rounding errors, in units of its bound. */
constexpr double SAMPLE_ROUNDINGS = 3;
/* A dropped term in time is measured at the nodes, and may be larger between them. */
constexpr double BETWEEN_NODES = 2;
/* An outline only excludes the steps whose peaks are clearly too low. */
constexpr double OUTLINE_ACCURACY = 5e-4;

static const struct course *get_course(const struct node_signal *s)
{
    return s->series->mesh->course;
}

static size_t count_features(const struct node_signal *s)
{
    return index_range_count(s->samples.signal->features);
}

void node_signal_init(struct node_signal *s, const struct step_series *series, struct node_grid *g,
                      size_t index)
{
    const struct linear_signal *signal = &series->mesh->course->system->signal[index];
    const size_t features = index_range_count(signal->features);
    *s = (struct node_signal){series, g, index, .samples = {signal, .stride = g->stride}};
    if (signal->use != SIGNAL_VALUES)
        s->time = mem_alloc(1, sizeof *s->time);
    if (signal->use == SIGNAL_MEAN) {
        s->mean = mem_alloc(features, (g->stride + 1) * sizeof *s->mean);
        s->mean_error = s->mean + features * g->stride;
    }
}

void node_signal_fini(struct node_signal *s)
{
    mem_free(s->value);
    mem_free(s->time);
    mem_free(s->mean);
}

/* ---- the times ---- */

/* A time may lie just beyond the step, at the instant of its end. */
static double find_tau(const struct course_step *step, double time, double *distance)
{
    const double half = (step->end - step->start) / 2;
    const double tau = half != 0 ? (time - step->start) / half - 1 : 0;
    *distance = half != 0 ? (find_greater(fabs(tau) - 1, 0) + 4 * ROUNDING) * fabs(half)
                          : fabs(time - step->start);
    return find_lesser(find_greater(tau, -1), 1);
}

double node_signal_find_time_error(const struct node_signal *s, const struct course_step *step)
{
    const struct course_times *t = &get_course(s)->times[s->index];
    double most = 0, distance;
    if (s->samples.signal->use != SIGNAL_VALUES)
        return 0;
    const struct index_range values = course_find_values(get_course(s), s->index, step);
    for (size_t k = values.first; k < values.end; k++) {
        find_tau(step, t->time[k], &distance);
        most = find_greater(distance + (t->error != nullptr ? t->error[k] : 0), most);
    }
    return most;
}

static void reserve_samples(struct node_signal *s, size_t count)
{
    s->samples.count = count;
    if (count <= s->capacity)
        return;
    const size_t functions = (count + 2) * count_features(s), numbers = functions * s->grid->stride;
    const size_t kept = s->samples.signal->use == SIGNAL_VALUES ? numbers : 2 * numbers;
    mem_free(s->value);
    s->value = mem_alloc_aligned(64, (kept + 2 * functions + count) * sizeof *s->value);
    s->result = s->value + numbers, s->error = s->value + kept;
    s->allowance = s->error + functions, s->samples.tau = s->tau = s->allowance + functions;
    s->capacity = count;
}

/* A Chebyshev series needs fewer terms than a Taylor series, and a square needs more. */
static size_t count_samples(const struct node_signal *s)
{
    const struct linear_signal *signal = s->samples.signal;
    size_t terms = 1;
    for (size_t k = signal->coefficients.first; k < signal->coefficients.end; k++)
        terms = s->series->coefficient_terms[k] > terms ? s->series->coefficient_terms[k] : terms;
    const size_t own = s->series->terms * (signal->is_quadratic ? 7 : 6) / 8;
    return find_min(own + 3 + (terms - 1) * 3 / 4 + (terms > 1), SIGNAL_SAMPLES_MAX);
}

void node_signal_select_times(struct node_signal *s, const struct course_step *step)
{
    const struct course *c = get_course(s);
    s->samples.count = 0;
    if (s->samples.signal->use == SIGNAL_VALUES) {
        const struct index_range values = course_find_values(c, s->index, step);
        s->first = values.first;
        reserve_samples(s, index_range_count(values));
        for (size_t k = 0; k < s->samples.count; k++)
            s->tau[k] = find_tau(step, c->times[s->index].time[values.first + k], &(double){});
    } else if (course_is_in_window(c, s->index, step)) {
        reserve_samples(s, count_samples(s));
        if ((size_t)s->time->n != s->samples.count)
            chebyshev_init(s->time, (int)s->samples.count);
        memcpy(s->tau, s->time->x, s->samples.count * sizeof *s->tau);
    }
}

/* ---- the records ---- */

/* Writes error[feature] of any sample, and a bound size[feature] on the samples. */
static void bound_samples(const struct node_signal *s, const struct map_bounds *b, double *error,
                          double *size)
{
    const struct linear_system *system = get_course(s)->system;
    const struct linear_signal *signal = s->samples.signal;
    const struct step_series *c = s->series;
    double left[LINEAR_COLUMNS_MAX * LINEAR_COLUMNS_MAX],
        right[LINEAR_COLUMNS_MAX * LINEAR_COLUMNS_MAX];
    const double rounding = c->half != 0 ? SAMPLE_ROUNDINGS * ROUNDING * NOISE_GAIN : 0;
    comparison_bound_signal(system, signal, c->size, &b->size, &b->size, size);
    comparison_bound_signal(system, signal, c->error, &b->size, &b->size, error);
    comparison_bound_signal(system, signal, c->size, &b->error, &b->size, left);
    comparison_bound_signal(system, signal, c->size, &b->size, &b->error, right);
    for (size_t f = 0; f < count_features(s); f++)
        error[f] += left[f] + right[f] + rounding * size[f];
}

static bool append_functions(struct node_signal *s, struct record *head, const double *value,
                             double accuracy, struct buf *out)
{
    head->signal = s->index;
    const struct node_functions f = {head->count * count_features(s), value, s->error, s->allowance,
                                     accuracy};
    return record_append(out, head, 0, s->grid, &f);
}

/* Writes to[rows][feature][stride], where row i is the sum of weight[i][k] from[k]. */
static void combine_times(const struct node_signal *s, double *to, const double *weight,
                          const double *from, struct product_shape shape)
{
    shape.width = shape.out_stride = shape.b_stride = count_features(s) * s->grid->stride;
    s->grid->kernel->multiply(to, weight, from, shape);
}

static double measure_result(const struct node_signal *s, size_t row, size_t feature)
{
    return measure_values(s->result + (row * count_features(s) + feature) * s->grid->stride,
                          s->grid->count);
}

static bool record_values(struct node_signal *s, const double *error, struct buf *out)
{
    for (size_t k = 0; k < s->samples.count * count_features(s); k++) {
        s->error[k] = error[k % count_features(s)] + s->truncation[k % count_features(s)];
        s->allowance[k] = s->error[k] * DROPPED_SHARE;
    }
    struct record head = {RECORD_VALUES, .first = s->first, .count = s->samples.count};
    return append_functions(s, &head, s->value, s->accuracy, out);
}

/* The weights are those of Fejér's first rule. The error of a time at which the signal jumps, or at
 * which the window ends, changes both the integral and its divisor. */
static void add_to_mean(struct node_signal *s, const struct course_step *step, const double *error,
                        const double *size)
{
    const double *window = get_course(s)->times[s->index].window;
    const double length = window[1] - window[0], share = (step->end - step->start) / length;
    const size_t count = s->samples.count, numbers = count_features(s) * s->grid->stride;
    double weight[3][SIGNAL_SAMPLES_MAX] = {};
    for (size_t k = 0; k < count; k++) {
        for (size_t l = 0; l < count; l += 2)
            weight[0][k] += share * s->time->series[k][l] / (1 - (double)(l * l));
        weight[1][k] = s->time->series[k][count - 1], weight[2][k] = s->time->series[k][count - 2];
    }
    combine_times(
        s, s->result, weight[0], s->value,
        (struct product_shape){3, count, .a_row_stride = SIGNAL_SAMPLES_MAX, .a_stride = 1});
    for (size_t k = 0; k < numbers; k++)
        s->mean[k] += s->result[k];
    for (size_t f = 0; f < count_features(s); f++)
        s->mean_error[f] += share * (error[f] + s->truncation[f] + measure_result(s, 1, f) +
                                     measure_result(s, 2, f)) +
                            2 * size[f] * step->time_error / fabs(length);
    s->has_mean = true;
}

/* Returns the number of Chebyshev terms in time that keep this accuracy, and sets their errors and
 * allowances. size[term][feature] has their largest moduli. */
static size_t shorten_in_time(struct node_signal *s, const double *size, const double *error,
                              double accuracy)
{
    const size_t features = count_features(s), count = s->samples.count;
    size_t terms = 1;
    for (size_t f = 0; f < features; f++) {
        double whole = 0, dropped = 0;
        size_t kept = count;
        for (size_t l = 0; l < count; l++)
            whole += size[l * features + f];
        s->allowance[f] = accuracy * whole + error[f] * DROPPED_SHARE;
        while (kept > terms && (dropped += size[(kept - 1) * features + f]) <= s->allowance[f])
            kept--;
        terms = kept;
    }
    for (size_t f = 0; f < features; f++) {
        s->error[f] = error[f] + s->truncation[f] +
                      2 * (size[(count - 1) * features + f] + size[(count - 2) * features + f]);
        for (size_t l = terms; l < count; l++)
            s->error[f] += BETWEEN_NODES * size[l * features + f];
        s->allowance[f] /= (double)terms;
    }
    for (size_t k = features; k < terms * features; k++)
        s->error[k] = 0, s->allowance[k] = s->allowance[k - features];
    return terms;
}

static bool record_arc(struct node_signal *s, const double *error, struct buf *out)
{
    const size_t count = s->samples.count, features = count_features(s);
    double *size AUTO_FREE = mem_alloc(count * features, sizeof *size);
    combine_times(
        s, s->result, s->time->series[0], s->value,
        (struct product_shape){count, count, .a_row_stride = 1, .a_stride = CHEBYSHEV_MAX});
    for (size_t k = 0; k < count * features; k++)
        size[k] = measure_result(s, k / features, k % features);
    size_t terms = shorten_in_time(s, size, error, OUTLINE_ACCURACY);
    if (!append_functions(s, &(struct record){RECORD_OUTLINE, .count = terms}, s->result, 0, out))
        return false;
    terms = shorten_in_time(s, size, error, s->accuracy);
    combine_times(
        s, s->value, s->series->to_powers[0], s->result,
        (struct product_shape){terms, terms, .a_row_stride = SIGNAL_SAMPLES_MAX, .a_stride = 1});
    return append_functions(s, &(struct record){RECORD_ARC, .count = terms}, s->value, 0, out);
}

bool node_signal_record_step(struct node_signal *s, const struct course_step *step,
                             const struct map_bounds *bounds, struct buf *out)
{
    double error[LINEAR_COLUMNS_MAX * LINEAR_COLUMNS_MAX],
        size[LINEAR_COLUMNS_MAX * LINEAR_COLUMNS_MAX];
    if (s->samples.count == 0)
        return true;
    bound_samples(s, bounds, error, size);
    if (s->samples.signal->use == SIGNAL_VALUES)
        return record_values(s, error, out);
    if (s->samples.signal->use == SIGNAL_PEAK)
        return record_arc(s, error, out);
    add_to_mean(s, step, error, size);
    return true;
}

bool node_signal_end_piece(struct node_signal *s, struct buf *out)
{
    if (!s->has_mean)
        return true;
    for (size_t f = 0; f < count_features(s); f++)
        s->error[f] = s->mean_error[f], s->allowance[f] = s->mean_error[f] * DROPPED_SHARE;
    const bool is_finite =
        append_functions(s, &(struct record){RECORD_MEAN, .count = 1}, s->mean, s->accuracy, out);
    node_signal_forget_mean(s);
    return is_finite;
}

void node_signal_forget_mean(struct node_signal *s)
{
    if (s->has_mean)
        memset(s->mean, 0, count_features(s) * (s->grid->stride + 1) * sizeof *s->mean);
    s->has_mean = false;
}
