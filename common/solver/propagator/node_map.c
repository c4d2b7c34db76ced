/* See node_map.h. */
#include "common/solver/propagator/node_map.h"

#include "common/base/extremes.h"
#include <string.h>

/* No piece has more steps, even if each of them was halved several times. */
constexpr double PIECE_STEPS_MAX = 0x1p30;
/* Equal steps can repeat some of their rounding errors, which then do not average out. */
constexpr double DISCOUNT_MIN = 1.0 / 64;
constexpr size_t ENTRIES_MAX = LINEAR_STATES_MAX * LINEAR_COLUMNS_MAX;

static size_t count_rows(const struct node_map *m)
{
    return m->grid->stride / ROW_LANES;
}

size_t node_map_count_bytes(const struct linear_system *s)
{
    return s->columns * (s->n * (s->n + 1) + 1) * sizeof(double);
}

void node_map_init(struct node_map *m, const struct linear_system *s, struct node_grid *g,
                   size_t maps_max)
{
    *m = (struct node_map){s, g, .maps_max = (double)maps_max};
    m->column = mem_alloc(count_rows(m) * s->columns, sizeof *m->column);
    m->rows = mem_alloc_aligned(64, g->stride * node_map_count_bytes(s));
    m->entry = mem_alloc(s->entry_count, g->stride * sizeof *m->entry);
    for (size_t k = 0; k < count_rows(m) * s->columns; k++) {
        struct row *x = m->rows + k * (s->n * (s->n + 1) + 1);
        m->column[k] = (struct carried_state){s->n, .is_whole = k % s->columns == s->n, x, x + s->n,
                                              x + s->n * (s->n + 1)};
    }
}

void node_map_fini(struct node_map *m)
{
    mem_free(m->column);
    mem_free(m->rows);
    mem_free(m->entry);
}

void node_map_restart(struct node_map *m, size_t number)
{
    static const struct row exact[LINEAR_STATES_MAX];
    const struct linear_system *s = m->system;
    m->discount = find_greater(1 / sqrt(find_greater((double)number, 1)), DISCOUNT_MIN);
    for (size_t k = 0; k < count_rows(m) * s->columns; k++) {
        memset(m->column[k].x, 0, s->n * sizeof(struct row));
        for (size_t lane = 0; k % s->columns < s->n && lane < ROW_LANES; lane++)
            m->column[k].x[k % s->columns].lane[lane] = 1;
        m->grid->kernel->start(&m->column[k], exact);
        m->column[k].maps = 0;
    }
}

/* ---- steps ---- */

double node_map_find_discount(const struct node_map *m)
{
    return find_greater(m->discount / sqrt(m->column->maps + 1), DISCOUNT_MIN);
}

/* Writes the `error` and the `feedback` of a struct lane_map, one after the other. The local error
 * has a part a from x and a part b from its error, and (a + b)^2 <= 17/16 a^2 + 17 b^2. */
static void write_bounds(size_t n, const struct square *size, const struct square *error,
                         double maps, double *out)
{
    const double rounding = (double)(2 * n + 4) * ROUNDING;
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j <= n; j++) {
            const double e = error->entry[i][j], most = size->entry[i][j];
            out[i * (n + 1) + j] = 1.04 * e;
            if (j < n)
                out[n * (n + 1) + i * n + j] =
                    (double)(n * n) * (rounding * most * most + 17 * maps * e * e);
        }
}

void node_map_prepare_step(const struct node_map *m, const struct step_series *series,
                           const struct lane_step *step, struct step_map *out)
{
    const size_t n = m->system->n;
    for (size_t k = 0; k < n * (n + 1); k++)
        out->entry[k] = step->map + k;
    write_bounds(n, &series->growth, &series->local_error, PIECE_STEPS_MAX, out->number);
    out->map = (struct lane_map){out->entry, out->number, out->number + n * (n + 1)};
}

void node_map_advance(struct node_map *m, size_t row, const struct step_map *step)
{
    for (size_t j = 0; j < m->system->columns; j++)
        m->grid->kernel->advance(&m->column[row * m->system->columns + j], &step->map);
}

/* A result is NaN if a value is not finite. */
static double take_greater(double most, const struct row *r)
{
    const double own = measure_values(r->lane, ROW_LANES);
    return own <= most || isnan(most) ? most : own;
}

static void measure_map(const struct node_map *m, struct map_bounds *out)
{
    const struct linear_system *s = m->system;
    struct row error[LINEAR_STATES_MAX];
    for (size_t i = 0; i <= s->n; i++)
        for (size_t j = 0; j <= s->n; j++)
            out->size.entry[i][j] = i == s->n && j == s->n, out->error.entry[i][j] = 0;
    for (size_t k = 0; k < count_rows(m) * s->columns; k++) {
        const size_t j = k % s->columns;
        m->grid->kernel->bound_errors(&m->column[k], error);
        for (size_t i = 0; i < s->n; i++) {
            out->size.entry[i][j] = take_greater(out->size.entry[i][j], &m->column[k].x[i]);
            out->error.entry[i][j] = take_greater(out->error.entry[i][j], &error[i]);
        }
    }
}

void node_map_bound_step(const struct node_map *m, const struct step_series *series,
                         struct map_bounds *out)
{
    const size_t order = m->system->n + 1;
    struct map_bounds start;
    measure_map(m, &start);
    for (size_t i = 0; i < order; i++)
        for (size_t j = 0; j < order; j++) {
            double size = 0, error = 0;
            for (size_t k = 0; k < order; k++) {
                size += series->growth.entry[i][k] * start.size.entry[k][j];
                error +=
                    series->growth.entry[i][k] * start.error.entry[k][j] / m->discount +
                    series->local_error.entry[i][k] * start.size.entry[k][j] / series->discount;
            }
            out->size.entry[i][j] = size + error, out->error.entry[i][j] = error;
        }
}

double node_map_measure_growth(const struct node_map *m)
{
    double most = 0;
    for (size_t k = 0; k < count_rows(m) * m->system->columns; k++)
        if (!m->column[k].is_whole)
            most = take_greater(most, &m->column[k].x[k % m->system->columns]);
    return most;
}

/* ---- records ---- */

/* Returns the largest difference between an entry and a multiple of another, or infinity if that
 * exceeds the limit. */
static double compare_entries(const struct node_map *m, size_t entry, size_t other, double sign,
                              double limit)
{
    const double *x = m->entry + entry * m->grid->stride, *y = m->entry + other * m->grid->stride;
    double most = 0;
    for (size_t k = 0; k < m->grid->count && most <= limit; k++)
        most = spread_limit(find_greater(most, fabs(x[k] - sign * y[k])), INFINITY);
    return most <= limit ? most : INFINITY;
}

/* Complex variables and symmetries repeat entries, which are then evaluated only once. Moves the
 * distinct ones to the front, and returns their number. The errors grow by the differences. */
static size_t merge_entries(struct node_map *m, double *error, int32_t *source)
{
    const size_t stride = m->grid->stride;
    size_t count = 0;
    for (size_t e = 0; e < m->system->entry_count; e++) {
        source[e] = ENTRY_ZERO;
        for (size_t k = 0; k < 2 * count && source[e] == ENTRY_ZERO; k++) {
            const int32_t sign = k % 2 == 0 ? 1 : -1;
            const double distance =
                NOISE_GAIN * compare_entries(m, e, k / 2, sign, error[e] * DROPPED_SHARE);
            if (distance < INFINITY)
                source[e] = sign * (int32_t)(k / 2 + 1), error[e] += distance;
        }
        if (source[e] == ENTRY_ZERO) {
            memmove(m->entry + count * stride, m->entry + e * stride, stride * sizeof *m->entry);
            source[e] = (int32_t)++count;
        }
    }
    return count;
}

/* error[entry] is that of the interpolant in the values m->entry. */
static bool record_entries(struct node_map *m, double *error, double accuracy, struct buf *out)
{
    static const double no_error[ENTRIES_MAX];
    const struct linear_system *s = m->system;
    const size_t n = s->n, start = out->len;
    int32_t source[ENTRIES_MAX];
    double allowance[ENTRIES_MAX];
    const size_t count = merge_entries(m, error, source);
    for (size_t e = s->entry_count; e-- > 0;)
        allowance[abs(source[e]) - 1] = error[e] * DROPPED_SHARE;
    if (!record_append(out, &(struct record){RECORD_MAP, .count = count},
                       n * (2 * n + 1) * sizeof(double) + n * (n + 1) * sizeof *source, m->grid,
                       &(struct node_functions){count, m->entry, no_error, allowance, accuracy}))
        return false;
    struct record *r = (void *)(out->data + start);
    const struct expansion *x = record_get_expansion(r);
    struct map_bounds b = {};
    for (size_t e = 0; e < s->entry_count; e++) {
        const size_t i = s->place[e].row, j = s->place[e].column, k = (size_t)abs(source[e]) - 1;
        b.size.entry[i][j] = expansion_get_sizes(x)[k];
        b.error.entry[i][j] = error[e] + expansion_get_errors(x)[k];
        ((int32_t *)record_get_sources(r, n))[i * (n + 1) + j] = source[e];
    }
    write_bounds(n, &b.size, &b.error, m->maps_max, r->number);
    return !isnan(measure_values(r->number, n * (2 * n + 1)));
}

bool node_map_record(struct node_map *m, const double *truncation, double accuracy, struct buf *out)
{
    const struct linear_system *s = m->system;
    double error[ENTRIES_MAX];
    struct map_bounds b;
    measure_map(m, &b);
    for (size_t e = 0; e < s->entry_count; e++) {
        const size_t i = s->place[e].row, j = s->place[e].column;
        error[e] = b.error.entry[i][j] + truncation[e];
        for (size_t row = 0; row < count_rows(m); row++)
            memcpy(m->entry + e * m->grid->stride + row * ROW_LANES,
                   &m->column[row * s->columns + j].x[i], sizeof(struct row));
    }
    return record_entries(m, error, accuracy, out);
}

bool node_map_record_event(struct node_map *m, const struct course *c,
                           const struct course_step *step, const double *truncation,
                           double accuracy, struct buf *out)
{
    const struct linear_system *s = m->system;
    const struct index_range reset = s->reset[step->event];
    const size_t stride = m->grid->stride;
    double error[ENTRIES_MAX], *room AUTO_FREE = mem_alloc(stride, sizeof *room);
    struct variable_values parameter[MODEL_PARAMETERS_MAX];
    const struct evaluator_inputs in = {{&step->start, &step->time_error, 0},
                                        .parameter = parameter};
    node_grid_write_parameters(m->grid, c, parameter);
    memset(m->entry, 0, s->entry_count * stride * sizeof *m->entry);
    for (size_t e = 0, k = reset.first; e < s->entry_count; e++) {
        const struct linear_coefficient *x = &s->coefficient[k];
        error[e] = truncation[e];
        if (k == reset.end || x->row != s->place[e].row || x->column != s->place[e].column)
            continue;
        struct evaluator *evaluator = evaluator_create(s->model, &x->node, 1);
        evaluator_run(evaluator, &in, stride, &(double *){m->entry + e * stride}, &room);
        evaluator_destroy(evaluator);
        error[e] += NOISE_GAIN * measure_values(room, stride);
        k++;
    }
    return record_entries(m, error, accuracy, out);
}
