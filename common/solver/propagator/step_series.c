/* See step_series.h. */
#include "common/solver/propagator/step_series.h"

#include "common/base/extremes.h"
#include <string.h>

/* By discrete orthogonality, the mean error of an interpolant is at most this multiple of the
 * largest error of its samples. Its largest error has the Lebesgue constant. */
constexpr double MEAN_LEBESGUE = 1.12;
constexpr double POINT_LEBESGUE = 2.9;
/* The rounding errors of a step act like these multiples of ROUNDING in A and in the unit matrix.
 * Equal steps repeat them, but they are seldom as large as the comparison system allows. */
constexpr double RATE_ROUNDINGS = 1;
constexpr double UNIT_ROUNDINGS = 3;
constexpr double REPEATED_SHARE = 0.25;

/* ---- setup ---- */

static void evaluate_weights(struct step_series *s)
{
    const struct linear_system *system = s->mesh->course->system;
    const size_t count = system->weight_count, stride = s->grid->stride;
    struct evaluator *e = evaluator_create(system->model, system->weight, count);
    struct variable_values parameter[MODEL_PARAMETERS_MAX];
    double **out AUTO_FREE = mem_alloc(2 * count, sizeof *out);
    s->weight = mem_alloc(2 * count, (stride + 1) * sizeof *s->weight);
    s->weight_size = s->weight + 2 * count * stride, s->weight_error = s->weight_size + count;
    for (size_t k = 0; k < 2 * count; k++)
        out[k] = s->weight + k * stride;
    node_grid_write_parameters(s->grid, s->mesh->course, parameter);
    evaluator_run(e, &(struct evaluator_inputs){.parameter = parameter}, stride, out, out + count);
    for (size_t k = 0; k < 2 * count; k++)
        s->weight_size[k] = measure_values(out[k], stride);
    evaluator_destroy(e);
}

void step_series_init(struct step_series *s, const struct step_mesh *m, const struct node_grid *g)
{
    const struct linear_system *system = m->course->system;
    const size_t shared = system->factor_count - system->mixed_count;
    const size_t count = system->coefficient_count;
    const size_t numbers = STEP_SAMPLES * (shared + system->mixed_count * g->stride);
    memset(s, 0, sizeof *s);
    s->mesh = m, s->grid = g;
    s->coefficient_terms = mem_alloc(count, sizeof *s->coefficient_terms);
    s->size = mem_alloc(5 * count, sizeof *s->size);
    s->error = s->size + count, s->mean_error = s->error + count;
    s->tail = mem_alloc(count, (STEP_SAMPLES + 1) * sizeof *s->tail);
    factor_samples_init(&s->samples, m->course, g);
    s->factor = mem_alloc(system->factor_count, sizeof *s->factor);
    s->numbers = mem_alloc(numbers, sizeof *s->numbers);
    for (size_t f = 0, at = 0; f < system->factor_count;
         at += STEP_SAMPLES * s->samples.factor[f++].width)
        s->factor[f].term = s->numbers + at;
    for (size_t k = 0; k < SIGNAL_SAMPLES_MAX; k++) {
        double unit[SIGNAL_SAMPLES_MAX] = {}, power[SIGNAL_SAMPLES_MAX + 1];
        unit[k] = 1;
        chebyshev_to_powers(unit, (int)k, power);
        for (size_t l = 0; l <= k; l++)
            s->to_powers[l][k] = power[l];
    }
    evaluate_weights(s);
}

void step_series_fini(struct step_series *s)
{
    void *const owned[] = {s->coefficient_terms, s->size,  s->tail, s->factor,
                           s->numbers,           s->weight};
    for (size_t k = 0; k < sizeof owned / sizeof *owned; k++)
        mem_free(owned[k]);
    factor_samples_fini(&s->samples);
}

/* ---- the factors ---- */

/* out[i][width] is the sum of a[i * row_stride + k * stride] b[k][width]. */
static void transform(const struct step_series *s, double *out, const double *a, const double *b,
                      struct product_shape shape)
{
    shape.out_stride = shape.b_stride = shape.width;
    if (shape.width > 1) {
        s->grid->kernel->multiply(out, a, b, shape);
        return;
    }
    memset(out, 0, shape.rows * sizeof *out);
    for (size_t k = 0; k < shape.depth; k++)
        for (size_t i = 0; i < shape.rows; i++)
            out[i] += a[i * shape.a_row_stride + k * shape.a_stride] * b[k];
}

/* Writes the Chebyshev series of a factor over the errors of its samples, and returns it. The first
 * sample is subtracted beforehand, so that a constant stays exact. */
static double *expand_factor(const struct step_series *s, const struct sampled_factor *x)
{
    for (size_t k = 1; k < STEP_SAMPLES; k++)
        for (size_t i = 0; i < x->width; i++)
            x->value[k * x->width + i] -= x->value[i];
    transform(s, x->room, s->samples.time.series[1], x->value + x->width,
              (struct product_shape){STEP_SAMPLES, STEP_SAMPLES - 1, x->width, .a_row_stride = 1,
                                     .a_stride = CHEBYSHEV_MAX});
    for (size_t i = 0; i < x->width; i++)
        x->room[i] += x->value[i];
    return x->room;
}

/* Returns whether the samples resolve the factor. The terms that are lost in their random errors
 * are dropped, and so are those that are negligible in the whole span. A term T_k changes the map
 * little, because its integral against a smooth function falls like 1/k^2. */
static bool fit_factor(struct step_series *s, size_t index)
{
    struct factor_series *f = &s->factor[index];
    const struct sampled_factor *x = &s->samples.factor[index];
    const double size = measure_values(x->value, STEP_SAMPLES * x->width);
    const double negligible =
        x->random_error / 4 + 2 * ROUNDING * find_greater(s->mesh->factor_size[index], size);
    const double *series = expand_factor(s, x);
    f->error = POINT_LEBESGUE * (x->systematic_error + x->random_error);
    f->mean_error = MEAN_LEBESGUE * (x->systematic_error + s->discount * x->random_error);
    f->terms = 1, f->sum = 0;
    for (size_t k = STEP_SAMPLES - 1; k > 0 && f->terms == 1; k--) {
        const double term = measure_values(series + k * x->width, x->width);
        const bool is_kept = term > negligible, is_last = k + 2 >= STEP_SAMPLES;
        const double lost = !is_kept ? term : is_last ? STEP_SAMPLES * term : 0;
        f->terms = is_kept ? k + 1 : 1;
        f->error += lost;
        f->mean_error +=
            lost * (is_kept || k < 3 ? 1 : find_greater(8 / (double)(k * k), s->discount));
    }
    transform(s, f->term, s->to_powers[0], series,
              (struct product_shape){f->terms, f->terms, x->width,
                                     .a_row_stride = SIGNAL_SAMPLES_MAX, .a_stride = 1});
    for (size_t k = 0; k < f->terms; k++)
        f->sum += f->size[k] = measure_values(f->term + k * x->width, x->width);
    return f->terms + 2 <= STEP_SAMPLES;
}

/* ---- the coefficients and the map ---- */

/* tail[k] is the sum of the sizes of the terms from k on. */
static void bound_coefficient(struct step_series *s, size_t index)
{
    const struct linear_system *system = s->mesh->course->system;
    const struct index_range terms = system->coefficient[index].terms;
    double *tail =
        memset(s->tail + index * (STEP_SAMPLES + 1), 0, (STEP_SAMPLES + 1) * sizeof *tail);
    size_t count = 1;
    s->error[index] = s->mean_error[index] = 0;
    for (const struct linear_term *t = system->term + terms.first; t < system->term + terms.end;
         t++) {
        const struct factor_series *f = &s->factor[t->factor];
        const bool is_mixed = t->factor + system->mixed_count >= system->factor_count;
        for (size_t k = 0; k < f->terms; k++)
            tail[k] += s->weight_size[t->weight] * f->size[k];
        count = f->terms > count ? f->terms : count;
        const double weight = s->weight_size[t->weight] * (is_mixed ? NOISE_GAIN : 1);
        const double of_weight = NOISE_GAIN * s->weight_error[t->weight] * f->sum;
        s->error[index] += weight * f->error + of_weight;
        s->mean_error[index] += weight * f->mean_error + of_weight;
    }
    for (size_t k = count; k-- > 0;)
        tail[k] += tail[k + 1];
    s->coefficient_terms[index] = count, s->size[index] = tail[0];
}

/* With the tails as its coefficients, a term of the comparison system bounds the whole defect of
 * the polynomial before it, even if the true series has gaps. Each entry is judged by its own size,
 * so the units of the states do not matter. Returns 0 if it converges too slowly. */
static size_t count_column_terms(const struct step_series *s, size_t column, size_t least)
{
    const struct linear_system *system = s->mesh->course->system;
    double series[LINEAR_COLUMNS_MAX][SERIES_TERMS_MAX], sum[LINEAR_COLUMNS_MAX];
    for (size_t i = 0; i <= system->n; i++)
        series[i][0] = sum[i] = i == column;
    for (size_t k = 1; k < SERIES_TERMS_MAX; k++) {
        const double share = fabs(s->half) / (double)k;
        bool is_negligible = k >= least;
        for (size_t i = 0; i <= system->n; i++)
            series[i][k] = 0;
        for (size_t e = 0; e < system->rates.end; e++) {
            const double *tail = s->tail + e * (STEP_SAMPLES + 1);
            const double *from = series[system->coefficient[e].column];
            double product = 0;
            for (size_t l = 0; l < find_min(s->coefficient_terms[e], k); l++)
                product += tail[l] * from[k - 1 - l];
            series[system->coefficient[e].row][k] += share * product;
        }
        for (size_t i = 0; i < system->n; i++) {
            is_negligible &= series[i][k] <= 4 * ROUNDING * sum[i];
            sum[i] += series[i][k];
        }
        if (is_negligible)
            return k;
    }
    return 0;
}

static size_t count_terms(const struct step_series *s)
{
    const struct linear_system *system = s->mesh->course->system;
    size_t terms = 2;
    for (size_t e = 0; e < system->rates.end; e++)
        terms = s->coefficient_terms[e] < terms ? terms : s->coefficient_terms[e] + 1;
    for (size_t j = 0; j < system->columns && terms > 0; j++)
        terms = count_column_terms(s, j, terms);
    return terms;
}

static bool bound_map(struct step_series *s, double time_error)
{
    const struct linear_system *system = s->mesh->course->system;
    const double length = 2 * fabs(s->half), unit = ROUNDING * NOISE_GAIN;
    const double rounding = unit * find_greater(s->discount, REPEATED_SHARE);
    double *size = s->mean_error + system->coefficient_count,
           *change = size + system->coefficient_count;
    for (size_t e = 0; e < system->rates.end; e++) {
        size[e] = length * s->size[e];
        change[e] = length * s->mean_error[e] + RATE_ROUNDINGS * rounding * size[e] +
                    time_error * s->size[e];
    }
    s->terms = length > 0 ? count_terms(s) : 1;
    comparison_exponentiate(system, size, change, &s->growth, &s->local_error);
    for (size_t i = 0; length > 0 && i < system->n; i++)
        for (size_t j = 0; j < system->columns; j++)
            s->local_error.entry[i][j] +=
                UNIT_ROUNDINGS * find_greater(rounding * s->growth.entry[i][j], i == j ? unit : 0);
    return s->terms > 0 && comparison_find_rate(system, size, 1) <= 2 * MESH_PHASE_MAX;
}

bool step_series_expand(struct step_series *s, const struct course_step *step, double time_error,
                        bool is_final)
{
    const struct linear_system *system = s->mesh->course->system;
    bool is_resolved = true;
    s->half = (step->end - step->start) / 2;
    factor_samples_take(&s->samples, step);
    for (size_t f = 0; f < system->factor_count; f++)
        is_resolved &= fit_factor(s, f);
    for (size_t k = 0; k < system->coefficient_count; k++)
        bound_coefficient(s, k);
    return (is_resolved || is_final) && bound_map(s, time_error);
}

void step_series_assemble(const struct step_series *s, struct index_range coefficients,
                          size_t first, struct row *out)
{
    const struct linear_system *system = s->mesh->course->system;
    for (size_t k = coefficients.first; k < coefficients.end; k++) {
        const struct index_range terms = system->coefficient[k].terms;
        struct row *series = out + k * STEP_SAMPLES;
        memset(series, 0, s->coefficient_terms[k] * sizeof *series);
        for (const struct linear_term *t = system->term + terms.first; t < system->term + terms.end;
             t++) {
            const struct factor_series *f = &s->factor[t->factor];
            const bool is_mixed = t->factor + system->mixed_count >= system->factor_count;
            s->grid->kernel->add_term(series, s->weight + t->weight * s->grid->stride + first,
                                      f->term + (is_mixed ? first : 0),
                                      is_mixed ? s->grid->stride : 1, f->terms,
                                      k < system->rates.end ? s->half : 1);
        }
    }
}
