/* See monodromy.h. In a piece of length h, the values Y at the nodes satisfy
 * Y = y(from) + h integral (A Y + B Y_delayed). A delayed time that falls into the same piece adds
 * to the matrix of these equations, so a delay may be arbitrarily short. */
#include "common/solver/collocation/monodromy.h"

#include "common/base/extremes.h"
#include "common/base/search.h"
#include "common/numeric/lu.h"
#include "common/solver/method/liveness.h"
#include <math.h>
#include <string.h>

#define STORAGE_MAX (1 << 23) /* numbers, for all pieces */
#define WORK_MAX    (1 << 26) /* multiplications in one product */
#define HISTORY_MAX (1 << 17) /* numbers */
#define ROUNDING    0x1p-50   /* of one piece */
#define NOT_DELAYED SIZE_MAX

/* A delayed term that does not vanish. */
struct coupling {
    size_t term, row, state;
    size_t lag; /* its number among the distinct lags */
};

/* Where the delayed time of a node lies. */
struct lookup {
    size_t back; /* pieces before that of the node */
    double weight[ELEMENT_SIZE_MAX];
};

struct monodromy_operator {
    const struct partition *partition;
    const struct element *element;
    size_t n, order; /* states, and unknowns of a piece */
    struct coupling *coupling;
    double *lag;
    size_t coupling_count, lag_count;
    size_t *slot; /* [n] the place of a state in the history of a piece, or NOT_DELAYED */
    size_t width; /* numbers in the history of a piece */
    size_t reach; /* pieces in the history */
    double work;

    double *factors;       /* [piece][order][order] */
    size_t *pivot;         /* [piece][order] */
    double *coefficient;   /* [piece][coupling][node] times h */
    struct lookup *lookup; /* [piece][lag][node] */
    double error;          /* of one period */
    double rate_max;       /* the largest sum of the moduli of a row's coefficients */

    double *history; /* [reach + pieces of the span][width] */
    double *force;   /* [order] */
    double *unknown; /* [order] */
};

/* ---- assembly ---- */

static void list_couplings(struct monodromy_operator *u, const struct profile *s)
{
    const struct delay_structure *structure = &s->equation->structure;
    u->coupling = mem_alloc(structure->count + 1, sizeof *u->coupling);
    u->lag = mem_alloc(structure->count + 1, sizeof *u->lag);
    u->slot = mem_alloc(u->n, sizeof *u->slot);
    for (size_t i = 0; i < u->n; i++)
        u->slot[i] = NOT_DELAYED;
    for (size_t k = 0; k < structure->count; k++) {
        const struct linear_term t = structure->term[k];
        if (s->lag[k] == 0 || u->partition->factor[k] == 0)
            continue;
        size_t lag = 0;
        while (lag < u->lag_count && u->lag[lag] != s->lag[k])
            lag++;
        if (lag == u->lag_count)
            u->lag[u->lag_count++] = s->lag[k];
        u->coupling[u->coupling_count++] = (struct coupling){k, t.row, t.state, lag};
        if (u->slot[t.state] == NOT_DELAYED) {
            u->slot[t.state] = u->width;
            u->width += u->element->size;
        }
    }
}

/* Locates a time that is not after the end of piece p. */
static void look_up(const struct monodromy_operator *u, size_t p, double time, struct lookup *l)
{
    const struct partition *m = u->partition;
    const double periods = fmax(-floor(time / m->period), 0);
    time += periods * m->period;
    const size_t low =
        SEARCH_FIRST(1, periods > 0 ? m->count : p + 1, i, m->piece[i].from <= time) - 1;
    const struct piece *found = &m->piece[low];
    const double x = (time - found->from) / (found->to - found->from);
    l->back = (size_t)periods * m->count + p - low;
    element_interpolate(u->element, fmin(fmax(x, 0), 1), l->weight);
}

/* Returns the block of a piece's matrix that couples two states. Its rows are u->order apart. */
static double *find_block(const struct monodromy_operator *u, size_t p, size_t row, size_t state)
{
    return &u->factors[(p * u->order + row * u->element->size) * u->order +
                       state * u->element->size];
}

/* Adds the terms without a delay, whose coefficients have been sampled, and the shift. */
static void add_instant_terms(struct monodromy_operator *u, const struct profile *s, size_t p,
                              double h)
{
    const struct delay_structure *structure = &s->equation->structure;
    const struct element *e = u->element;
    for (size_t row = 0; row < u->n; row++)
        for (size_t i = 0; i < e->size; i++)
            for (size_t j = 0; j < e->size; j++)
                find_block(u, p, row, row)[i * u->order + j] =
                    (i == j) + h * u->partition->shift * e->integral[i][j];
    for (size_t k = 0; k < structure->count; k++) {
        double *block = find_block(u, p, structure->term[k].row, structure->term[k].state);
        const double factor = h * u->partition->factor[k];
        for (size_t i = 0; s->lag[k] == 0 && i < e->size; i++)
            for (size_t j = 0; j < e->size; j++)
                block[i * u->order + j] -= e->integral[i][j] * factor * s->value[k][j];
    }
}

static void add_delayed_terms(struct monodromy_operator *u, const struct profile *s, size_t p,
                              double h)
{
    const struct element *e = u->element;
    struct lookup *lookup = &u->lookup[p * u->lag_count * e->size];
    for (size_t k = 0; k < u->lag_count * e->size; k++) {
        const double time = u->partition->piece[p].from + h * e->node[k % e->size];
        look_up(u, p, time - u->lag[k / e->size], &lookup[k]);
        if (lookup[k].back > p + u->reach)
            u->reach = lookup[k].back - p;
    }
    double *coefficient = &u->coefficient[p * u->coupling_count * e->size];
    for (const struct coupling *c = u->coupling; c < u->coupling + u->coupling_count; c++)
        for (size_t node = 0; node < e->size; node++) {
            const struct lookup *l = &lookup[c->lag * e->size + node];
            const double value = h * u->partition->factor[c->term] * s->value[c->term][node];
            double *block = find_block(u, p, c->row, c->state);
            *coefficient++ = value;
            for (size_t i = 0; l->back == 0 && i < e->size; i++)
                for (size_t j = 0; j < e->size; j++)
                    block[i * u->order + j] -= e->integral[i][node] * value * l->weight[j];
        }
}

/* An error of a delay or of the period shifts the phase of the delayed terms. */
static void add_errors(struct monodromy_operator *u, const struct profile *s, double h)
{
    const struct delay_structure *structure = &s->equation->structure;
    const struct element *e = u->element;
    const struct partition *m = u->partition;
    const double stretch = s->period_error / s->period, frequency = m->frequency + fabs(m->shift);
    double *rate = u->force, *error = u->unknown, largest = 0;
    for (size_t i = 0; i < u->n; i++) {
        rate[i] = fabs(m->shift);
        error[i] = 0;
    }
    for (size_t k = 0; k < structure->count; k++) {
        const double lag_error = s->lag_error[k] + (stretch + 0x1p-52) * s->lag[k];
        for (size_t i = 0; m->factor[k] != 0 && i < e->size; i++) {
            const double weight = e->weight[i] * m->factor[k], size = fabs(s->value[k][i]);
            rate[structure->term[k].row] += weight * size;
            error[structure->term[k].row] +=
                weight * (s->error[k][i] + size * frequency * lag_error);
        }
    }
    for (size_t i = 0; i < u->n; i++) {
        const double sum = error[i] + rate[i] * (0x1p-52 + stretch + s->neglected);
        largest = sum <= largest ? largest : sum;
        u->rate_max = find_greater(rate[i], u->rate_max);
    }
    u->error += ROUNDING + h * largest;
}

static bool assemble(struct monodromy_operator *u, struct profile *s)
{
    for (size_t p = 0; p < u->partition->count; p++) {
        const struct piece *piece = &u->partition->piece[p];
        const double h = piece->to - piece->from;
        profile_sample(s, piece->segment, u->element, piece->from, piece->to);
        add_instant_terms(u, s, p, h);
        add_delayed_terms(u, s, p, h);
        add_errors(u, s, h);
        if (!lu_factor(u->order, find_block(u, p, 0, 0), &u->pivot[p * u->order]))
            return false;
        liveness_report();
    }
    u->error += 2 * u->rate_max * s->jump_error;
    return true;
}

/* ---- products ---- */

/* Sets u->force to the delayed terms of piece p, from the history before `now`. */
static void gather_forces(struct monodromy_operator *u, size_t p, double *now)
{
    const struct element *e = u->element;
    const double *coefficient = &u->coefficient[p * u->coupling_count * e->size];
    double delayed[ELEMENT_SIZE_MAX];
    memset(u->force, 0, u->order * sizeof *u->force);
    memset(now, 0, u->width * sizeof *now); /* the matrix has the terms from this piece */
    for (const struct coupling *c = u->coupling; c < u->coupling + u->coupling_count; c++) {
        const struct lookup *l = &u->lookup[(p * u->lag_count + c->lag) * e->size];
        const bool is_new = c == u->coupling || c->lag != c[-1].lag || c->state != c[-1].state;
        for (size_t i = 0; is_new && i < e->size; i++)
            delayed[i] =
                element_sum(e, l[i].weight, now - l[i].back * u->width + u->slot[c->state]);
        for (size_t i = 0; i < e->size; i++)
            u->force[c->row * e->size + i] += *coefficient++ * delayed[i];
    }
}

/* Advances the states across piece p, and writes its history to `now`. */
static void advance(struct monodromy_operator *u, size_t p, double *state, double *now)
{
    const struct element *e = u->element;
    gather_forces(u, p, now);
    for (size_t row = 0; row < u->n; row++)
        for (size_t i = 0; i < e->size; i++)
            u->unknown[row * e->size + i] =
                state[row] + element_sum(e, e->integral[i], &u->force[row * e->size]);
    lu_solve(u->order, find_block(u, p, 0, 0), &u->pivot[p * u->order], u->unknown);
    for (size_t row = 0; row < u->n; row++) {
        state[row] = element_sum(e, e->end, &u->unknown[row * e->size]);
        if (u->slot[row] != NOT_DELAYED)
            memcpy(now + u->slot[row], &u->unknown[row * e->size], e->size * sizeof *now);
    }
}

static void apply(void *context, const double *x, double *y)
{
    struct monodromy_operator *u = context;
    const size_t steps = u->partition->periods * u->partition->count, length = u->reach * u->width;
    memcpy(y, x, u->n * sizeof *y);
    memcpy(u->history, x + u->n, length * sizeof *x);
    for (size_t step = 0; step < steps; step++)
        advance(u, step % u->partition->count, y, &u->history[length + step * u->width]);
    memcpy(y + u->n, &u->history[steps * u->width], length * sizeof *y);
}

/* ---- the operator ---- */

static bool allocate(struct monodromy_operator *u)
{
    const size_t pieces = u->partition->count, nodes = u->element->size;
    const size_t numbers = u->order * u->order + u->coupling_count * nodes +
                           u->lag_count * nodes * (ELEMENT_SIZE_MAX + 1);
    const double storage = (double)pieces * (double)numbers;
    u->work = storage * (double)u->partition->periods;
    if (storage > STORAGE_MAX || u->work > WORK_MAX)
        return false;
    u->factors = mem_alloc(pieces * u->order * u->order, sizeof *u->factors);
    u->pivot = mem_alloc(pieces * u->order, sizeof *u->pivot);
    u->coefficient = mem_alloc(pieces * u->coupling_count * nodes + 1, sizeof *u->coefficient);
    u->lookup = mem_alloc(pieces * u->lag_count * nodes + 1, sizeof *u->lookup);
    u->force = mem_alloc(2 * u->order, sizeof *u->force);
    u->unknown = u->force + u->order;
    return true;
}

struct monodromy_operator *monodromy_create(const struct partition *partition, struct profile *s,
                                            const struct element *e)
{
    struct monodromy_operator *u = mem_alloc(1, sizeof *u);
    const size_t n = s->equation->model->state_count;
    *u = (struct monodromy_operator){
        .partition = partition, .element = e, .n = n, .order = n * e->size};
    list_couplings(u, s);
    if (!allocate(u) || !assemble(u, s) || u->reach * u->width > HISTORY_MAX) {
        monodromy_destroy(u);
        return NULL;
    }
    u->history = mem_alloc((u->reach + partition->periods * partition->count) * u->width + 1,
                           sizeof(double));
    return u;
}

void monodromy_destroy(struct monodromy_operator *u)
{
    if (u == NULL)
        return;
    void *const arrays[] = {u->coupling,    u->lag,    u->slot,    u->factors, u->pivot,
                            u->coefficient, u->lookup, u->history, u->force,   u};
    for (size_t i = 0; i < sizeof arrays / sizeof *arrays; i++)
        mem_free(arrays[i]);
}

struct linear_map monodromy_map(struct monodromy_operator *u)
{
    return (struct linear_map){u->n + u->reach * u->width, u->work, apply, u};
}

double monodromy_perturbation(const struct monodromy_operator *u)
{
    return u->error * (double)u->partition->periods;
}
