/* Chooses the steps for hermite_kernel.c. See hermite.h. */
#include "common/solver/taylor/system/hermite.h"

#include "common/base/extremes.h"
#include "common/solver/taylor/system/cycle.h"
#include "common/solver/taylor/system/shooting.h"

/* The first steps are shorter. There is no estimate yet, and their errors grow for longest. */
#define LOG_FIRST_SHARE (-0.5)

/* The errors of the Taylor step that ends a run do not accumulate, so it needs a lower order. */
#define LOG_FINAL_TERM (-7.0)

static bool has_repeated_crossings(const struct system_work *w)
{
    const struct program *p = &w->program;
    for (const struct monitor *m = p->monitor; m < p->monitor + p->monitor_count; m++)
        if (m->side != NULL && (m->event == NO_INDEX || !w->system->model->event[m->event].stops))
            return true;
    return false;
}

/* A round that needs both methods costs more than either, so crossings and stops must be rare. With
 * a background, the Taylor series skips the zeros of the Jacobian, and is kept. */
bool hermite_applies(const struct system_work *w)
{
    const size_t n = w->state_count;
    return n >= 2 && n <= HERMITE_STATES_MAX && w->error_tangents == n && w->tangent_count == n &&
           !w->program.is_linear && !w->program.has_background &&
           w->system->table_node_count == 0 && !has_repeated_crossings(w) && !cycles_apply(w);
}

/* The series have single precision, and the kernel computes them for up to 16 lanes of a narrow
 * row. */
size_t hermite_count_series_rows(const struct system_work *w)
{
    const size_t entries = (HERMITE_ORDER + 1) * w->state_count * w->state_count;
    return w->hermite.applies ? entries * (w->lanes < 16 ? 16 : w->lanes) / (2 * w->lanes) : 0;
}

void hermite_start(struct system_work *w, size_t k)
{
    w->hermite.pending &= ~lane_bit(k);
    w->hermite.running &= ~lane_bit(k);
    w->hermite.used &= ~lane_bit(k);
    w->hermite.log_share[k] = LOG_FIRST_SHARE;
}

uint32_t hermite_begin(struct system_work *w)
{
    struct hermite *s = &w->hermite;
    if (!s->applies || (w->points->is_alone && shooting_applies(w)))
        return 0;
    FOR_LANES (k, s->running & (w->crosses | (w->stops & w->has_last_stop)))
        w->log_last_term[k] = find_greater(w->log_last_term[k], LOG_FINAL_TERM);
    s->barred |= w->implicit;
    uint32_t special = w->bridging | w->standing | w->brief | w->repeating | w->untracked;
    special |= w->crosses | w->stops | w->observed | s->barred;
    const uint32_t lanes = s->kernel->select(w, w->live & w->fit_single & ~special);
    if (lanes != 0 && s->expanded == 0)
        tape_run_short(w->program.tape, HERMITE_ORDER - 1);
    s->used |= s->running = s->pending = s->kernel->begin(w, lanes);
    return s->running;
}

uint32_t hermite_complete(struct system_work *w)
{
    struct hermite *s = &w->hermite;
    s->expanded = 0;
    s->pending &= w->live & ~w->untracked;
    if (s->pending == 0)
        return 0;
    tape_run_short(w->program.tape, HERMITE_ORDER - 1);
    const uint32_t failed = s->kernel->complete(w);
    round_exchange_tangents(w, &s->right_side, w->live & ~s->pending);
    s->pending = 0;
    s->barred |= failed;
    return failed;
}
