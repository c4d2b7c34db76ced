/* See loops.h. */
#include "common/solver/majorant/loops.h"

#include "common/base/extremes.h"
#include "common/model/analysis/fingerprint.h"
#include "common/simd/scalar.h"
#include <string.h>

#define WEIGHT_MIN 1e-4

enum { BALANCE_SWEEPS = 4 };

/* The entries (i, j) and (j, i) of the matrix of a loop, for i <= j. */
struct coupling {
    size_t state[2];
    node_id entry[2];
    bool is_skew; /* they cancel, so that real parameters only rotate the states */
};

struct loop {
    size_t count, state[ANALYTIC_STATES_MAX];
    struct buf couplings;
    node_id *list; /* all nodes that it needs */
};

/* The units in which the states of a loop are measured. They may depend on the parameters. */
struct units {
    double least[ANALYTIC_STATES_MAX], most[ANALYTIC_STATES_MAX];
    bool is_rotation; /* in these units, the real parts of every coupling cancel */
};

#define FOR_COUPLINGS(c, l)                                                                        \
    for (const struct coupling *(c) = (void *)(l)->couplings.data;                                 \
         (c) != (void *)((l)->couplings.data + (l)->couplings.len); (c)++)

/* ---- setup ---- */

/* A reset may only shrink its state, and add a number. */
static bool is_kick(struct expr_graph *g, node_id reset, node_id state)
{
    const node_id slope = node_derivative(g, reset, state);
    return g->node[slope].op == NODE_CONSTANT && fabs(g->node[slope].value) <= 1 &&
           !node_varies(g, node_replace(g, reset, state, node_constant(g, 1)));
}

static void add_root(struct buf *roots, node_id n)
{
    buf_add(roots, &n, sizeof n);
}

static bool fill_loop(const struct loops *s, struct model *m, struct loop *l, struct buf *roots)
{
    struct expr_graph *g = &m->graph;
    const size_t first = roots->len / sizeof(node_id);
    bool holds = true;
    for (const size_t *i = l->state; i < l->state + l->count; i++) {
        add_root(roots, s->state_node[*i]);
        add_root(roots, m->state[*i].rhs);
        add_root(roots, m->state[*i].initial);
        for (size_t e = 0; e < m->event_count; e++) {
            const node_id reset = model_find_reset(&m->event[e], *i);
            holds &= reset == NODE_NONE || is_kick(g, reset, s->state_node[*i]);
            add_root(roots, reset);
        }
        for (const size_t *j = i; j < l->state + l->count; j++) {
            struct coupling c = {.state = {*i, *j}};
            for (size_t k = 0; k < 2; k++) {
                c.entry[k] =
                    node_derivative(g, m->state[c.state[k]].rhs, s->state_node[c.state[!k]]);
                add_root(roots, c.entry[k]);
            }
            if (node_is(g, c.entry[0], 0) && node_is(g, c.entry[1], 0))
                continue;
            c.is_skew = i != j && fingerprint_vanishes(g, node_add(g, c.entry[0], c.entry[1]));
            buf_add(&l->couplings, &c, sizeof c);
        }
    }
    l->list = node_list_reachable(g, (node_id *)(void *)roots->data + first,
                                  roots->len / sizeof(node_id) - first);
    return holds;
}

bool loops_init(struct loops *s, struct model *m, uint64_t *source, struct buf *roots)
{
    const size_t n = m->state_count;
    bool holds = true;
    *s = (struct loops){.model = m, .loop = mem_alloc(n + 1, sizeof *s->loop)};
    for (size_t i = 0; i < n; i++)
        s->state_node[i] = node_variable(&m->graph, NODE_STATE, i);
    for (int sources = 1; sources <= (int)n; sources++)
        for (size_t i = 0; i < n; i++) {
            const uint64_t own = source[i];
            if (__builtin_popcountll(own) != sources)
                continue;
            struct loop *l = &s->loop[s->count++];
            for (size_t k = i; k < n; k++)
                if (source[k] == own)
                    l->state[l->count++] = k, source[k] = 0;
            holds &= fill_loop(s, m, l, roots);
        }
    return holds;
}

void loops_fini(struct loops *s)
{
    for (size_t k = 0; k < s->count; k++) {
        buf_fini(&s->loop[k].couplings);
        mem_free(s->loop[k].list);
    }
    mem_free(s->loop);
}

/* ---- bounds ---- */

/* Osborne's balancing of the mean moduli. Any positive units give a valid bound. */
static void balance(const struct centre *s, const struct loop *l, double *unit)
{
    double *weight AUTO_FREE = mem_alloc(2 * l->count * l->count, sizeof *weight), *w = weight;
    FOR_COUPLINGS (c, l)
        for (size_t e = 0; e < 2; e++, w++) {
            const struct enclosure *r = &s->row[c->entry[e]];
            for (size_t k = 1; c->state[0] != c->state[1] && k < s->pieces; k++)
                *w += find_greater(fabs(r->value[k]), r->radius[k]) * (s->end[k] - s->end[k - 1]);
        }
    for (size_t k = 0; k < l->count; k++)
        unit[l->state[k]] = 1;
    for (size_t k = 0; k < BALANCE_SWEEPS * l->count * (l->count - 1); k++) {
        const size_t i = l->state[k % l->count];
        double in = 0, out = 0;
        w = weight;
        FOR_COUPLINGS (c, l) {
            for (size_t e = 0; e < 2; e++)
                if (c->state[e] == i)
                    in += w[e] * unit[c->state[!e]], out += w[!e] / unit[c->state[!e]];
            w += 2;
        }
        unit[i] = in / out > 1e-100 && in / out < 1e100 ? sqrt(in / out) : unit[i];
    }
}

/* An oscillator with a constant stiffness is balanced for each value of the parameters, so that a
 * change of its frequency counts as no growth. */
static void choose_units(const struct expr_graph *g, const struct centre *s, const struct loop *l,
                         struct units *u)
{
    balance(s, l, u->most);
    memcpy(u->least, u->most, sizeof u->least);
    u->is_rotation = false;
    FOR_COUPLINGS (c, l) {
        const struct enclosure *a = &s->row[c->entry[0]], *b = &s->row[c->entry[1]];
        const double p = fabs(a->value[0]), dp = a->width[0] + a->radius[0];
        const double q = fabs(b->value[0]), dq = b->width[0] + b->radius[0];
        if (l->count != 2 || c->is_skew || node_varies(g, c->entry[0]) ||
            node_varies(g, c->entry[1]) || !(a->value[0] * b->value[0] < 0 && dp < p && dq < q))
            continue;
        u->least[c->state[0]] = u->most[c->state[0]] = 1;
        u->least[c->state[1]] = sqrt((q - dq) / (p + dp));
        u->most[c->state[1]] = sqrt((q + dq) / (p - dp));
        u->is_rotation = true;
    }
}

/* Gershgorin's bound on the Hermitian part of the balanced matrix, with or without the positive
 * weights of the states. Each call moves these towards Perron's vector, which is the best choice.
 */
static double find_growth(const struct centre *s, const struct loop *l, const struct units *u,
                          double *weight, size_t k)
{
    struct {
        double diagonal, plain, weighted;
    } row[ANALYTIC_STATES_MAX];
    double plain = -INFINITY, weighted = -INFINITY, largest = 0;
    for (const size_t *i = l->state; i < l->state + l->count; i++)
        row[*i].diagonal = row[*i].plain = row[*i].weighted = 0;
    FOR_COUPLINGS (c, l) {
        const struct enclosure *a = &s->row[c->entry[0]], *b = &s->row[c->entry[1]];
        const double p = u->most[c->state[1]] / u->least[c->state[0]];
        const double q = u->most[c->state[0]] / u->least[c->state[1]];
        if (c->state[0] == c->state[1]) {
            row[c->state[0]].diagonal = s->direction * a->value[k] + a->width[k] + a->radius[k];
            continue;
        }
        double twice = fabs(p * a->value[k] + q * b->value[k]);
        twice += p * (a->width[k] + a->radius[k]) + q * (b->width[k] + b->radius[k]);
        if (c->is_skew)
            twice = fabs(p - q) * (fabs(a->value[k]) + a->width[k] + a->radius[k]) +
                    (p + q) * a->height[k];
        else if (u->is_rotation)
            twice = p * a->height[k] + q * b->height[k];
        for (size_t e = 0; e < 2; e++) {
            row[c->state[e]].plain += twice / 2;
            row[c->state[e]].weighted += twice / 2 * weight[c->state[!e]] / weight[c->state[e]];
        }
    }
    for (const size_t *i = l->state; i < l->state + l->count; i++) {
        plain = find_greater(plain, spread_limit(row[*i].diagonal + row[*i].plain, INFINITY));
        weighted =
            find_greater(weighted, spread_limit(row[*i].diagonal + row[*i].weighted, INFINITY));
    }
    for (const size_t *i = l->state; i < l->state + l->count; i++) {
        weight[*i] *= 1 + spread_limit(row[*i].weighted / (weighted - row[*i].diagonal), 1);
        largest = find_greater(largest, weight[*i]);
    }
    for (const size_t *i = l->state; i < l->state + l->count; i++)
        weight[*i] = find_greater(weight[*i] / largest, WEIGHT_MIN);
    return find_lesser(plain, weighted);
}

static void bound_loop(const struct loops *s, const struct loop *l, const struct centre *c,
                       const bool *depends)
{
    const struct model *m = s->model;
    struct units u;
    double weight[ANALYTIC_STATES_MAX], distance = 0, kick = 0;
    for (const size_t *i = l->state; i < l->state + l->count; i++) {
        weight[*i] = 1;
        memset(c->row[s->state_node[*i]].radius, 0, c->pieces * sizeof(double));
        memset(c->row[s->state_node[*i]].height, 0, c->pieces * sizeof(double));
    }
    spread_propagate(&m->graph, l->list, depends, c->row, c->pieces);
    choose_units(&m->graph, c, l, &u);
    for (const size_t *i = l->state; i < l->state + l->count; i++) {
        const struct enclosure *start = &c->row[m->state[*i].initial];
        distance +=
            (m->state[*i].is_matrix_entry * fabs(start->value[0]) + start->radius[0]) / u.least[*i];
        for (const struct model_event *e = m->event; e != m->event + m->event_count; e++) {
            const node_id reset = model_find_reset(e, *i);
            const double change = reset != NODE_NONE ? c->row[reset].radius[0] / u.least[*i] : 0;
            kick += change;
            distance += e->start.occurs != NODE_NONE ? change : 0;
        }
    }
    for (size_t k = 0; k < c->pieces; k++) {
        const double before = distance, length = k > 0 ? c->end[k] - c->end[k - 1] : 0;
        const double x = find_growth(c, l, &u, weight, k) * length, factor = scalar_exp(x);
        double force = 0;
        for (const size_t *i = l->state; i < l->state + l->count; i++)
            force += c->row[m->state[*i].rhs].radius[k] / u.least[*i];
        distance = factor * before + force * length * (fabs(x) < 1e-3 ? 1.001 : (factor - 1) / x);
        distance = spread_limit(distance + kick * c->kicks[k], INFINITY);
        for (const size_t *i = l->state; i < l->state + l->count; i++) {
            const struct enclosure *r = &c->row[s->state_node[*i]];
            r->radius[k] = r->height[k] = find_greater(before, distance) * u.most[*i];
        }
    }
}

void loops_bound_states(const struct loops *s, const struct centre *c, const bool *depends)
{
    for (size_t k = 0; k < s->count; k++)
        bound_loop(s, &s->loop[k], c, depends);
}
