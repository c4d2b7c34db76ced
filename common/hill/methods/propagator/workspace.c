#include "common/hill/methods/propagator/workspace.h"

#include <math.h>

void workspace_fini(struct workspace *w)
{
    for (size_t i = 0; i < WORKSPACE_ROWS; i++) {
        mem_free(w->rows[i]);
        mem_free(w->force_rows[i]);
    }
    mem_free(w->column);
    mem_free(w->one);
    mem_free(w->node);
    mem_free(w->matrix);
    mem_free(w->state);
    mem_free(w->scale);
    mem_free(w->checkpoint);
}

static void resize_array(double **array, size_t n)
{
    mem_free(*array);
    *array = lanes_array(n);
}

static void forget_rows(struct workspace *w)
{
    w->q = NAN;
    for (size_t i = 0; i < WORKSPACE_ROWS; i++)
        w->made[i] = NAN;
}

/* Rows that are made together share the reading of the coefficients, but each takes memory. */
static size_t count_kept_rows(const struct workspace *w)
{
    enum { ROW_BYTES_MAX = 2 << 20 };
    return w->row_cap * sizeof(double) > ROW_BYTES_MAX ? 1 : WORKSPACE_ROWS;
}

static void make_room_for_force(struct workspace *w, const struct force_parts *f)
{
    for (size_t i = 0; f->pairs.row_count > w->force_cap && i < count_kept_rows(w); i++)
        resize_array(&w->force_rows[i], f->pairs.row_count);
    w->force_cap = f->pairs.row_count > w->force_cap ? f->pairs.row_count : w->force_cap;
}

void workspace_set_parts(struct workspace *w, const struct parts *p, size_t section)
{
    size_t scales = (p->count / p->every + 1) * LANES;
    w->parts = p;
    w->section = section;
    forget_rows(w);
    if (p->row_count > w->row_cap) {
        w->row_cap = p->row_count;
        for (size_t i = 0; i < count_kept_rows(w); i++)
            resize_array(&w->rows[i], p->row_count);
    }
    if (p->force != NULL)
        make_room_for_force(w, p->force);
    if (p->has_dense_output) /* which keeps nothing for each node */
        return;
    if (p->count + 1 > w->node_cap) {
        w->node_cap = p->count + 1;
        resize_array(&w->node, w->node_cap);
        resize_array(&w->state, (section + 1) * 2 * LANES);
    }
    if (section < p->count)
        resize_array(&w->checkpoint, (p->count / section + 1) * 2 * LANES);
    const size_t columns = p->count < workspace_window(p) ? p->count + 1 : workspace_window(p);
    if (p->force != NULL && columns > w->column_cap) {
        w->column_cap = columns;
        resize_array(&w->column, columns * 2 * LANES);
    }
    if (scales > w->scale_cap) {
        resize_array(&w->scale, w->scale_cap = scales);
        if (p->force != NULL)
            resize_array(&w->one, scales);
    }
}

void workspace_reserve_matrices(struct workspace *w)
{
    if (w->parts->has_dense_output || w->section < w->matrix_cap)
        return;
    w->matrix_cap = w->section + 1;
    resize_array(&w->matrix, w->matrix_cap * 4 * LANES);
}

static void contract_rows(const struct kernel *kernel, const struct parts *p,
                          const double *const *weight, double *const *row, size_t n)
{
    if (n == WORKSPACE_ROWS)
        kernel->contract_rows(p, weight, row);
    for (size_t i = 0; n < WORKSPACE_ROWS && i < n; i++)
        kernel->contract(p, weight[i], row[i]);
}

void workspace_make_rows(struct workspace *w, const struct kernel *kernel, const double *q,
                         size_t n)
{
    double weight[WORKSPACE_ROWS][PARTS_WEIGHTS];
    const double *weights[WORKSPACE_ROWS];
    forget_rows(w);
    if (w->parts->taylor_step != NULL)
        return;
    n = n < count_kept_rows(w) ? n : count_kept_rows(w);
    for (size_t i = 0; i < n; i++) {
        w->made[i] = q[i];
        parts_weights(w->parts, q[i], weight[i]);
        weights[i] = weight[i];
    }
    contract_rows(kernel, w->parts, weights, w->rows, n);
    if (w->parts->force != NULL)
        contract_rows(kernel, &w->parts->force->pairs, weights, w->force_rows, n);
}

/* Errors of a row at this q. */
static void weigh_errors(struct workspace *w, const struct ivp *ivp, double q)
{
    const struct parts *p = w->parts;
    w->omega = ivp_omega(ivp, fmax(fabs(ivp->grid.a_min), fabs(ivp->grid.a_max)), q);
    for (size_t n = 0; !p->has_dense_output && n <= p->count; n++)
        w->node[n] = p->node[n] + fabs(q) * p->node_q[n];
}

void workspace_turn_each(struct workspace *w, const struct ivp *ivp)
{
    w->q = NAN;
    weigh_errors(w, ivp, fmax(fabs(ivp->grid.q_min), fabs(ivp->grid.q_max)));
}

void workspace_turn(struct workspace *w, const struct ivp *ivp, const struct kernel *kernel,
                    double q)
{
    size_t i = 0;
    if (w->q == q)
        return;
    while (i < WORKSPACE_ROWS && w->made[i] != q)
        i++;
    if (i == WORKSPACE_ROWS) {
        workspace_make_rows(w, kernel, &q, 1);
        i = 0;
    }
    w->q = q;
    w->row = w->rows[i];
    w->force_row = w->force_rows[i];
    weigh_errors(w, ivp, q);
}

void workspace_store(struct strip *strip, size_t j, enum quantity_kind kind, const uint16_t *at,
                     size_t n, const struct lane_values *from)
{
    double *value = strip->value + j * strip->stride, *error = strip->error + j * strip->stride;
    const int *exponent = from->exponent;
    for (size_t k = 0; k < n; k++) {
        value[at[k]] = from->value[k];
        error[at[k]] = from->error[k];
    }
    if (kind == QUANTITY_LOG) {
        for (size_t k = 0; k < n; k++)
            strip_log(&value[at[k]], &error[at[k]], exponent != NULL ? exponent[k] : 0);
    } else if (exponent != NULL) {
        for (size_t k = 0; k < n; k++) {
            value[at[k]] = ldexp(value[at[k]], exponent[k]);
            error[at[k]] = ldexp(error[at[k]], exponent[k]);
        }
    }
}
