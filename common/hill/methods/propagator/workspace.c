#include "common/hill/methods/propagator/workspace.h"

#include <math.h>

void workspace_fini(struct workspace *w)
{
    for (size_t i = 0; i < WORKSPACE_ROWS; i++)
        mem_free(w->rows[i]);
    mem_free(w->node);
    mem_free(w->matrix);
    mem_free(w->state);
    mem_free(w->scale);
    mem_free(w->checkpoint);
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
    return w->parts->row_count * sizeof(double) > ROW_BYTES_MAX ? 1 : WORKSPACE_ROWS;
}

void workspace_init(struct workspace *w, const struct parts *p, size_t section)
{
    *w = (struct workspace){.parts = p,
                            .section = section,
                            .node = lanes_array(p->count + 1),
                            .matrix = lanes_array((section + 1) * 4 * LANES),
                            .state = lanes_array((section + 1) * 2 * LANES),
                            .scale = lanes_array((p->count / p->every + 1) * LANES)};
    forget_rows(w);
    for (size_t i = 0; i < count_kept_rows(w); i++)
        w->rows[i] = lanes_array(p->row_count);
    if (section > 0 && section < p->count)
        w->checkpoint = lanes_array((p->count / section + 1) * 2 * LANES);
}

void workspace_make_rows(struct workspace *w, const struct kernel *kernel, const double *q,
                         size_t n)
{
    double weight[WORKSPACE_ROWS][PARTS_WEIGHTS];
    const double *weights[WORKSPACE_ROWS];
    forget_rows(w);
    n = n < count_kept_rows(w) ? n : count_kept_rows(w);
    for (size_t i = 0; i < n; i++) {
        w->made[i] = q[i];
        parts_weights(w->parts, q[i], weight[i]);
        weights[i] = weight[i];
    }
    if (n == WORKSPACE_ROWS)
        kernel->contract_rows(w->parts, weights, w->rows);
    for (size_t i = 0; n < WORKSPACE_ROWS && i < n; i++)
        kernel->contract(w->parts, weights[i], w->rows[i]);
}

/* Errors of a row at this q. */
static void weigh_errors(struct workspace *w, const struct ivp *ivp, double q)
{
    const struct parts *p = w->parts;
    w->omega = ivp_omega(ivp, fmax(fabs(ivp->grid.a_min), fabs(ivp->grid.a_max)), q);
    for (size_t n = 0; n <= p->count; n++)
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
