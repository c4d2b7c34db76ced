/* See level.h: the observables whose trigger is a peak. A path is known only at the ends of its
 * steps and at its events. The drop has been corrected for that (sde.c). */
#include "common/solver/noise/paths/level.h"

#include "common/solver/observers/zigzag.h"

/* Two times are the same instant if they differ by less than this fraction of a step. */
static constexpr double INSTANT_SHARE = 0x1p-20;

/* The most peaks in a step. An oscillation then has 50 steps, and Brownian motion has a standard
 * deviation of a fifth of the drop in each. */
static constexpr double PEAK_RATE_MAX = 0.02;
/* So many peaks say nothing about the steps. */
static constexpr double PEAKS_FREE = 1;

struct sample {
    double time, value;
};

struct path_peak {
    struct zigzag zigzag;
    struct sample previous, before_top, top;
    bool is_top_open; /* the top is the previous sample, and the next one will locate it better */
};

/* One observable. */
struct peak_record {
    size_t observable;
    struct evaluator *code;    /* of the signal and the drop */
    struct path_peak *path;    /* [capacity] */
    double recent[PATH_LANES]; /* the peaks of each lane, also outside the window */
};

void peak_records_create(struct level *l)
{
    const struct sde *e = &l->scheme->sde;
    const struct model *m = e->model;
    for (size_t i = 0; i < m->observable_count; i++) {
        const struct observable *o = &m->observable[i];
        if (o->trigger.kind != TRIGGER_PEAK)
            continue;
        l->peak = mem_resize(l->peak, l->peak_count + 1, sizeof *l->peak);
        l->peak[l->peak_count++] = (struct peak_record){
            .observable = i,
            .code = evaluator_create(m, (node_id[]){o->trigger.node, o->drop}, 2),
            .path = mem_alloc(l->capacity, sizeof(struct path_peak))};
    }
}

void peak_records_destroy(struct level *l)
{
    for (size_t j = 0; j < l->peak_count; j++) {
        evaluator_destroy(l->peak[j].code);
        mem_free(l->peak[j].path);
    }
    mem_free(l->peak);
}

void peak_records_begin(struct level *l, size_t paths)
{
    for (size_t j = 0; j < l->peak_count; j++) {
        memset(l->peak[j].path, 0, paths * sizeof(struct path_peak));
        memset(l->peak[j].recent, 0, sizeof l->peak[j].recent);
    }
}

void peak_records_forget(struct level *l, uint64_t lane)
{
    for (size_t j = 0; j < l->peak_count; j++)
        l->peak[j].recent[lane] = 0;
}

double peak_records_find_excess(const struct level *l, path_set lanes, double steps)
{
    double excess = 0;
    for (size_t j = 0; j < l->peak_count; j++) {
        double peaks = 0;
        FOR_PATHS (k, lanes)
            peaks += fmax(l->peak[j].recent[k] - PEAKS_FREE, 0);
        excess = fmax(excess, peaks / (PEAK_RATE_MAX * steps));
    }
    return excess;
}

static bool is_in_window(const struct level *l, size_t i, uint64_t lane, double time)
{
    const struct mesh *mesh = level_find_mesh(l, lane);
    const bool *is_closed = l->scheme->sde.model->observable[i].is_closed;
    const double begin = mesh->mark[mesh->window[i].open].time;
    const double end = mesh->mark[mesh->window[i].close].time;
    return (time > begin || (time == begin && is_closed[0])) &&
           (time < end || (time == end && is_closed[1]));
}

static void record_peak(struct level *l, size_t i, uint64_t lane, double time)
{
    const struct watches *w = &l->scheme->watches;
    const enum observable_kind kind = l->scheme->sde.model->observable[i].kind;
    const size_t path = l->block.path[lane];
    double *record = &l->observed[i][path];
    if (!is_in_window(l, i, lane, time) || (kind == OBSERVE_FIRST && !isnan(*record)))
        return;
    *record = kind == OBSERVE_COUNT ? *record + 1 : time;
    for (size_t j = w->first_value[i]; j != NO_INDEX; j = w->next_observable[j])
        l->observed[j][path] = l->observed[j][PEAK_ROW_TOP * l->capacity + path];
}

/* Moves the top to the vertex of the parabola through three samples. Otherwise both step sizes
 * could agree on the same sample, half a step from the peak. */
static void refine_top(struct level *l, size_t i, uint64_t lane, struct path_peak *p,
                       struct sample next)
{
    const struct watches *w = &l->scheme->watches;
    const double a = p->top.time - p->before_top.time, b = next.time - p->top.time;
    const double rise = (p->top.value - p->before_top.value) / a;
    const double fall = (p->top.value - next.value) / b;
    const double shift = (b * rise - a * fall) / (2 * (rise + fall));
    if (!(rise > 0 && fall > 0 && isfinite(shift)))
        return;
    p->top.time += shift;
    for (size_t j = w->first_value[i]; j != NO_INDEX; j = w->next_observable[j]) {
        double *row = l->observed[j] + l->block.path[lane], *top = row + PEAK_ROW_TOP * l->capacity;
        const double earlier = row[PEAK_ROW_BEFORE_TOP * l->capacity] - *top;
        const double later = row[PEAK_ROW_PRESENT * l->capacity] - *top;
        *top += shift * (earlier * (shift - b) / a + later * (shift + a) / b) / (a + b);
    }
}

static void copy_values(struct level *l, size_t i, uint64_t lane, enum peak_row to,
                        enum peak_row from)
{
    const struct watches *w = &l->scheme->watches;
    for (size_t j = w->first_value[i]; j != NO_INDEX; j = w->next_observable[j]) {
        double *row = l->observed[j] + l->block.path[lane];
        row[to * l->capacity] = row[from * l->capacity];
    }
}

/* A top at a reset is a corner, and is not refined. */
static void add_sample(struct level *l, struct peak_record *r, uint64_t lane, struct sample x,
                       double drop, bool follows_reset)
{
    struct path_peak *p = &r->path[l->block.path[lane]];
    const size_t i = r->observable;
    const bool is_later = x.time - p->previous.time > INSTANT_SHARE * level_find_step(l, lane);
    if (p->is_top_open && is_later)
        refine_top(l, i, lane, p, x);
    p->is_top_open &= !is_later && !follows_reset;
    const unsigned news =
        zigzag_add(&p->zigzag, (struct uncertain){x.value, 0}, (struct uncertain){drop, 0}, 0);
    r->recent[lane] += (news & ZIGZAG_PEAK) != 0 && !follows_reset;
    if (news & ZIGZAG_PEAK)
        record_peak(l, i, lane, p->top.time);
    if (news & ZIGZAG_TOP) {
        p->before_top = p->previous;
        p->top = x;
        p->is_top_open = is_later;
        copy_values(l, i, lane, PEAK_ROW_BEFORE_TOP, PEAK_ROW_PREVIOUS);
        copy_values(l, i, lane, PEAK_ROW_TOP, PEAK_ROW_PRESENT);
    }
    p->previous = x;
    copy_values(l, i, lane, PEAK_ROW_PREVIOUS, PEAK_ROW_PRESENT);
}

static void follow_signal(struct level *l, struct peak_record *r, path_set lanes,
                          const double *time, bool follows_reset)
{
    const struct watches *w = &l->scheme->watches;
    const struct evaluator_inputs in = {{time, NULL, 1}, l->state, l->parameter, NULL};
    path_row signal, drop;
    evaluator_run(r->code, &in, PATH_LANES - (size_t)__builtin_clzll(lanes),
                  (double *[]){signal, drop}, NULL);
    for (size_t j = w->first_value[r->observable]; j != NO_INDEX; j = w->next_observable[j])
        records_take_states(l, j, PEAK_ROW_PRESENT, lanes);
    FOR_PATHS (k, lanes) {
        add_sample(l, r, k, (struct sample){time[k], signal[k]}, drop[k], follows_reset);
        if (!(drop[k] > 0 || (drop[k] == 0 && l->scheme->sde.model->noise->count == 0)))
            l->outcome = PATHS_INVALID_DROP;
    }
}

void peak_records_follow(struct level *l, path_set lanes, const double *time, bool follows_reset)
{
    lanes &= *l->block.live;
    if (l->peak_count == 0 || lanes == 0)
        return;
    path_row own = {}, step = {}; /* the other lanes may have no time */
    FOR_PATHS (k, lanes) {
        own[k] = time[k];
        step[k] = level_find_step(l, k);
    }
    l->parameter[l->scheme->sde.graph->node[l->scheme->sde.step].index] =
        (struct variable_values){step, NULL, 1};
    for (size_t j = 0; j < l->peak_count; j++)
        follow_signal(l, &l->peak[j], lanes, own, follows_reset);
}
