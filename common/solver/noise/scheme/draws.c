/* See draws.h. The state after the job's variates holds the exponential variate of the clocks. */
#include "common/solver/noise/scheme/draws.h"

#include "common/solver/noise/scheme/algebra.h"

static size_t add_hidden_state(struct model *m, const char *name, node_id rate)
{
    model_add_state(m, name);
    m->state[m->state_count - 1].rhs = rate;
    m->state[m->state_count - 1].initial = node_constant(&m->graph, 0);
    return m->state_count - 1;
}

static size_t find_exponential_state(const struct model *m)
{
    return m->noise->variable_count + m->noise->reset_variates.count;
}

static void start_clock(struct model *m, struct model_event *e, size_t clock)
{
    struct expr_graph *g = &m->graph;
    if (e->reset == NULL) {
        e->reset = mem_alloc(m->state_count, sizeof *e->reset);
        for (size_t i = 0; i < m->state_count; i++)
            e->reset[i] = NODE_NONE;
    }
    e->reset[clock] = ROW(find_exponential_state(m));
    e->condition = NEG(ROW(clock));
}

/* Lists the states in [first, end) that the resets read. */
static void list_variates(const struct model *m, const struct model_event *e, size_t first,
                          size_t end, struct event_draws *out)
{
    if (e->reset == NULL || first == end)
        return;
    bool *is_read AUTO_FREE = mem_alloc(m->state_count, sizeof *is_read);
    struct buf list = {0};
    node_mark_variables(&m->graph, e->reset, m->state_count, NODE_STATE, is_read);
    for (size_t i = first; i < end; i++)
        if (is_read[i])
            buf_add(&list, &i, sizeof i);
    out->variate = (void *)list.data;
    out->variate_count = list.len / sizeof *out->variate;
}

void draws_init(struct draws *d, struct model *m, bool has_steps)
{
    struct expr_graph *g = &m->graph;
    *d = (struct draws){.model = m, .event = mem_alloc(m->event_count, sizeof *d->event)};
    for (size_t k = 0; k < m->event_count; k++)
        d->has_running_clocks |= has_steps && m->event[k].rate != NODE_NONE;
    if (d->has_running_clocks)
        add_hidden_state(m, "an exponential variate", NUMBER(0));
    const size_t variates_end = m->state_count;
    for (size_t k = 0; k < m->event_count; k++) {
        struct model_event *e = &m->event[k];
        if (e->rate != NODE_NONE)
            d->event[k].clock = add_hidden_state(m, "a clock", NEG(e->rate));
        if (e->rate != NODE_NONE && has_steps)
            start_clock(m, e, d->event[k].clock);
        list_variates(m, e, m->noise->variable_count, variates_end, &d->event[k]);
        if (d->event[k].variate_count > 0)
            d->event[k].counter = add_hidden_state(m, "a counter", NUMBER(0));
    }
    if (m->noise->start != NULL)
        d->start = evaluator_create(m, m->noise->start, m->noise->variable_count);
}

void draws_fini(struct draws *d)
{
    for (size_t k = 0; k < d->model->event_count; k++)
        mem_free(d->event[k].variate);
    mem_free(d->event);
    evaluator_destroy(d->start);
}

/* ---- numbers ---- */

/* Returns a random integer of 52 bits, which a double can hold and increment. */
static double start_counter(const struct path_streams *s, size_t lane, size_t purpose)
{
    const uint64_t key = (uint64_t)s->word[0][lane] << 32 | s->word[1][lane];
    return (double)(split_mix(key, purpose + 1) >> 12);
}

static double draw_uniform(double *counter)
{
    return ((double)(split_mix(0, (uint64_t)++*counter) >> 12) + 0.5) * 0x1p-52;
}

static double draw_exponential(double *counter)
{
    return -log(draw_uniform(counter));
}

/* The normal ones are Box and Muller's. */
static double draw_variate(struct variate_list list, size_t v, double *counter)
{
    if (v < list.uniform_count)
        return draw_uniform(counter);
    const double exponential = draw_exponential(counter);
    return v < list.count ? sqrt(2 * exponential) * cos(2 * M_PI * draw_uniform(counter))
                          : exponential;
}

static void draw_initial_values(const struct draws *d, const struct path_streams *streams,
                                const struct variable_values *parameter, path_row *rows)
{
    const struct model_noise *noise = d->model->noise;
    const struct variate_list list = noise->start_variates;
    path_row *value AUTO_FREE = path_rows_create(list.count);
    struct variable_values *variate AUTO_FREE = mem_alloc(list.count, sizeof *variate);
    double **column AUTO_FREE = (double **)mem_alloc(noise->variable_count, sizeof *column);
    for (size_t k = 0; k < PATH_LANES; k++) {
        double counter = start_counter(streams, k, d->model->event_count);
        for (size_t v = 0; v < list.count; v++)
            value[v][k] = draw_variate(list, v, &counter);
    }
    for (size_t v = 0; v < list.count; v++)
        variate[v] = (struct variable_values){value[v], NULL, 1};
    for (size_t i = 0; i < noise->variable_count; i++)
        column[i] = rows[i];
    evaluator_run(d->start, &(struct evaluator_inputs){.state = variate, .parameter = parameter},
                  PATH_LANES, column, NULL);
}

void draws_start(const struct draws *d, const struct path_streams *streams,
                 const struct variable_values *parameter, path_row *rows)
{
    if (d->start != NULL)
        draw_initial_values(d, streams, parameter, rows);
    for (size_t j = 0; j < d->model->event_count; j++) {
        const struct event_draws *e = &d->event[j];
        for (size_t k = 0; e->counter != 0 && k < PATH_LANES; k++) {
            rows[e->counter][k] = start_counter(streams, k, j);
            if (e->clock != 0 && d->has_running_clocks)
                rows[e->clock][k] = draw_exponential(&rows[e->counter][k]);
        }
    }
}

void draws_prepare_reset(const struct draws *d, size_t event, path_set lanes, path_row *rows)
{
    const struct model_noise *noise = d->model->noise;
    const struct event_draws *e = &d->event[event];
    for (const size_t *i = e->variate; i < e->variate + e->variate_count; i++)
        FOR_PATHS (k, lanes)
            rows[*i][k] = draw_variate(noise->reset_variates, *i - noise->variable_count,
                                       &rows[e->counter][k]);
}
