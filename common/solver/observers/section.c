/* A Poincaré section: a node at the last `length` firings of a trigger, in the order of time and
 * padded with NaN in front. The observable's own array serves as a ring buffer, unless it stores
 * only a digest.
 *
 * A doubtful firing would shift all earlier entries, so their errors become infinite, as do
 * those of the padding. */
#include "common/solver/observers/trigger.h"

#include "common/base/extremes.h"
#include "common/solver/observers/section_digest.h"
#include <assert.h>

#define PERIODS_MAX 0x1p52

struct section_lane {
    size_t count, doubted; /* firings so far, and before the last doubt */
    size_t before_cycle;   /* and before a limit cycle */
    bool has_doubt;
    /* A stroboscopic section samples at the initial time plus `next` to `last` periods. */
    struct uncertain period; /* negative in a backward integration */
    double next, last;
    double drift; /* the most by which the phase of a copied entry may be wrong, in time */
};

struct section_setup {
    struct trigger_setup trigger;
    size_t distance; /* its slot, or NO_SLOT */
};

struct section_workspace {
    struct trigger_follower trigger;
    struct section_lane lane[OBSERVER_LANES_MAX];
    double *rings; /* [lane][2][depth] the values and errors behind a digest; otherwise NULL */
};

static size_t count_entries(const struct observer *ob)
{
    return section_digest_count_entries(ob->what);
}

static struct observed find_ring(const struct observer *ob, size_t lane)
{
    double *rings = ((const struct section_workspace *)ob->workspace)->rings;
    const size_t depth = ob->what->depth;
    return rings != NULL
               ? (struct observed){rings + 2 * lane * depth, rings + (2 * lane + 1) * depth}
               : observer_result(ob, lane);
}

static bool is_stroboscopic(const struct observable *what)
{
    return what->trigger.kind == TRIGGER_PERIODIC;
}

static void plan_section(struct observer_plan *plan, const struct observable *what, void *setup)
{
    sampler_plan(plan, what->node);
    ((struct section_setup *)setup)->distance = observer_plan_point_node(plan, what->distance);
    if (is_stroboscopic(what))
        ((struct trigger_setup *)setup)->level = observer_plan_point_node(plan, what->trigger.node);
    else
        trigger_plan(plan, what, setup);
}

static void create_section(struct observer *ob)
{
    trigger_create(ob);
    observer_create_sampler(ob);
    if (ob->what->depth > 0)
        ((struct section_workspace *)ob->workspace)->rings =
            mem_alloc(2 * ob->owner->lanes * ob->what->depth, sizeof(double));
}

static void destroy_section(struct observer *ob)
{
    trigger_destroy(ob);
    mem_free(((struct section_workspace *)ob->workspace)->rings);
}

static void add_entry(struct observer *ob, size_t lane, struct uncertain x)
{
    struct section_workspace *w = ob->workspace;
    const struct observed ring = find_ring(ob, lane);
    const size_t at = w->lane[lane].count++ % count_entries(ob);
    ring.value[at] = x.value;
    ring.error[at] = x.error;
}

static void add_transition(struct observer *ob, const struct transition *t)
{
    struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[t->lane];
    if (t->kind == TRANSITION_FIRES)
        add_entry(ob, t->lane, transition_sample(ob, t));
    if (t->kind == TRANSITION_DOUBT) {
        l->doubted = l->count;
        l->has_doubt = true;
    }
}

/* ---- once per period ---- */

/* A time that rounding puts just beyond the window is moved to its end. */
static struct uncertain find_strobe_time(const struct observer *ob, size_t lane)
{
    const struct section_workspace *w = ob->workspace;
    const struct section_lane *l = &w->lane[lane];
    const struct uncertain initial = ob->owner->lane[lane].initial;
    const double elapsed = l->next * l->period.value, time = initial.value + elapsed;
    const double error = initial.error + l->next * l->period.error +
                         0x1p-53 * (fabs(elapsed) + fabs(time)) + l->drift;
    const double end = w->trigger.scanner.window[lane].end.value;
    return observer_precedes(ob, lane, end, time)
               ? (struct uncertain){end, error + fabs(time - end)}
               : (struct uncertain){time, error};
}

static void await_strobe(struct observer *ob, size_t lane)
{
    const struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[lane];
    if (l->next <= l->last)
        observer_wait(ob, lane, find_strobe_time(ob, lane).value);
    else
        observer_complete(ob, lane);
}

static bool start_strobe(struct observer *ob, size_t lane)
{
    const struct observers *o = ob->owner;
    const struct trigger_setup *setup = ob->setup->own;
    struct section_workspace *w = ob->workspace;
    struct section_lane *l = &w->lane[lane];
    struct window *window = &w->trigger.scanner.window[lane];
    if (!window_start(window, ob, lane))
        return false;
    const struct uncertain initial = o->lane[lane].initial;
    const struct uncertain period = observer_point_value(o, setup->level, lane);
    const double span = fabs(window->end.value - initial.value);
    if (!(period.value > span / PERIODS_MAX) || isinf(period.value)) {
        point_table_fail(
            o->points, o->lane[lane].point,
            "the period of a Poincaré section is %g, but must be finite and at least %g",
            period.value, span / PERIODS_MAX);
        return false;
    }
    const double slack = (initial.error + window->end.error + 0x1p-50 * fabs(window->end.value) +
                          span * (0x1p-50 + period.error / period.value)) /
                         period.value;
    l->period = (struct uncertain){o->direction[lane] * period.value, period.error};
    l->next =
        ceil(fabs(window->begin.value - initial.value) / period.value - find_lesser(slack, 0.25));
    l->last = floor(span / period.value + find_lesser(slack, 0.25));
    if (!o->plan->shared->has_stops)
        l->next = find_greater(l->next, l->last + 1 - (double)count_entries(ob));
    await_strobe(ob, lane);
    return true;
}

static void step_strobe(struct observer *ob, const struct dense_step *step, size_t lane)
{
    struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[lane];
    const double reached =
        (step->end[lane] - ob->owner->lane[lane].initial.value) / l->period.value;
    /* Entries that this step would overwrite are skipped. */
    l->next =
        find_greater(l->next, floor(find_lesser(reached, l->last)) - (double)count_entries(ob) - 1);
    while (l->next <= l->last) {
        const struct uncertain time = find_strobe_time(ob, lane);
        if (observer_precedes(ob, lane, step->end[lane], time.value) &&
            !observer_is_at(ob, step, lane, time))
            break;
        add_entry(ob, lane, sampler_read_one(&ob->sampler, ob->owner, step, lane, time));
        l->next++;
    }
    if (step_is_unreliable(step, lane) && ob->owner->plan->shared->has_stops)
        l->doubted = l->count;
    await_strobe(ob, lane);
}

/* The entries of a cycle can be copied if it is a whole number of periods, apart from rounding. An
 * entry near its start might be counted at both ends. The cycle is sampled even if later entries
 * will overwrite its own. */
static bool begin_strobe_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                               double *limit)
{
    struct section_workspace *w = ob->workspace;
    struct section_lane *l = &w->lane[lane];
    const double entries = rint(cycle->length.value / l->period.value);
    const double rounding =
        entries * l->period.error + cycle->length.error + 0x1p-52 * fabs(cycle->length.value);
    const double mismatch = fabs(entries * l->period.value - cycle->length.value);
    const double elapsed = (cycle->start - ob->owner->lane[lane].initial.value) / l->period.value;
    const double next = ceil(elapsed);
    if (!(mismatch <= 4 * rounding && fabs(next - elapsed - 0.5) < 0.48 &&
          entries <= find_lesser(l->last - next, (double)count_entries(ob))) ||
        !window_begin_cycle(&w->trigger.scanner.window[lane], ob, lane, cycle, limit))
        return false;
    l->next = next;
    l->drift = (mismatch + rounding) * (l->last - next) / entries;
    await_strobe(ob, lane);
    return true;
}

/* ---- both kinds ---- */

static bool start_section(struct observer *ob, size_t lane)
{
    ((struct section_workspace *)ob->workspace)->lane[lane] = (struct section_lane){0};
    return is_stroboscopic(ob->what) ? start_strobe(ob, lane)
                                     : trigger_start(ob, lane, add_transition);
}

static void step_section(struct observer *ob, const struct dense_step *step, uint32_t lanes)
{
    if (!is_stroboscopic(ob->what))
        trigger_step(ob, step, lanes);
    while (is_stroboscopic(ob->what) && lanes != 0)
        step_strobe(ob, step, take_lane(&lanes));
}

static void note_event(struct observer *ob, const struct dense_step *step, size_t lane,
                       size_t event)
{
    if (!is_stroboscopic(ob->what)) {
        trigger_event(ob, step, lane, event);
        return;
    }
    step_strobe(ob, step, lane);
    if (ob->owner->plan->model->event[event].stops)
        observer_complete(ob, lane);
}

static bool begin_section_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                                double *limit)
{
    struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[lane];
    l->before_cycle = l->count;
    return is_stroboscopic(ob->what) ? begin_strobe_cycle(ob, lane, cycle, limit)
                                     : trigger_begin_cycle(ob, lane, cycle, limit);
}

static void shift_entries(struct observer *ob, size_t lane, struct uncertain shift)
{
    const struct observed ring = find_ring(ob, lane);
    for (size_t k = 0; k < count_entries(ob); k++) {
        const struct uncertain x =
            uncertain_add((struct uncertain){ring.value[k], ring.error[k]}, shift);
        ring.value[k] = x.value;
        ring.error[k] = x.error;
    }
}

/* Adds entries that repeat those of the cycle, apart from its `drift`. Whole cycles that would be
 * overwritten are left out. */
static void copy_entries(struct observer *ob, size_t lane, double count, struct uncertain drift)
{
    struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[lane];
    const struct observed ring = find_ring(ob, lane);
    const size_t length = count_entries(ob), entries = l->count - l->before_cycle;
    if (entries == 0)
        return;
    const double kept =
        entries > length ? 0 : (double)length; /* else one cycle fills the section */
    const double omitted = find_greater(floor((count - kept) / (double)entries), 0);
    if (drift.value != 0)
        shift_entries(ob, lane, (struct uncertain){omitted * drift.value, omitted * drift.error});
    count = entries > length ? 0 : count - omitted * (double)entries;
    for (const size_t end = l->count + (size_t)count; l->count < end; l->count++) {
        const size_t from = (l->count - entries) % length;
        const struct uncertain x =
            uncertain_add((struct uncertain){ring.value[from], ring.error[from]}, drift);
        ring.value[l->count % length] = x.value;
        ring.error[l->count % length] = x.error;
    }
}

/* A stroboscopic section is completed, whatever the length of the skip. */
static void skip_section_cycles(struct observer *ob, size_t lane, const struct cycle_skip *skip)
{
    struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[lane];
    if (is_stroboscopic(ob->what)) {
        copy_entries(ob, lane, l->last + 1 - l->next, (struct uncertain){0, 0});
        observer_complete(ob, lane);
        return;
    }
    const bool is_doubted =
        (l->has_doubt && l->doubted >= l->before_cycle) || !trigger_closes_cycle(ob, lane);
    const struct uncertain drift =
        trigger_find_drift(ob, lane, trigger_skip_cycles(ob, lane, skip));
    copy_entries(ob, lane, skip->count * (double)(l->count - l->before_cycle),
                 (struct uncertain){drift.value / skip->count,
                                    (drift.error + 0x1p-52 * fabs(drift.value)) / skip->count});
    l->doubted = is_doubted ? l->count : l->doubted;
    l->has_doubt |= is_doubted;
    if (is_doubted)
        observer_give_up(ob, lane, CAUSE_GRAZED_CONDITION);
}

static void reverse(double *x, size_t count)
{
    for (size_t i = 0; 2 * i + 1 < count; i++) {
        const double swapped = x[i];
        x[i] = x[count - 1 - i];
        x[count - 1 - i] = swapped;
    }
}

/* Moves x[first] to the front, keeping the cyclic order. */
static void rotate(double *x, size_t count, size_t first)
{
    reverse(x, first);
    reverse(x + first, count - first);
    reverse(x, count);
}

static void store_digest(struct observer *ob, size_t lane)
{
    const size_t slot = ((const struct section_setup *)ob->setup->own)->distance;
    const struct uncertain distance =
        slot != NO_SLOT ? observer_point_value(ob->owner, slot, lane) : (struct uncertain){0, 0};
    const struct uncertain x = section_digest_compute(ob->what, find_ring(ob, lane), distance);
    if (slot != NO_SLOT && isinf(x.error) && ob->causes[lane] == CAUSE_NONE)
        observer_give_up(ob, lane, CAUSE_UNDECIDED_PERIOD);
    observer_store(ob, lane, x);
}

static void finish_section(struct observer *ob, size_t lane, enum trajectory_end end)
{
    const struct section_lane *l = &((struct section_workspace *)ob->workspace)->lane[lane];
    const struct observed ring = find_ring(ob, lane);
    const size_t length = count_entries(ob);
    assert(length > 0);
    const bool is_known = observer_is_complete(ob, lane);
    const struct uncertain padding = missing_value(is_known ? TRAJECTORY_STOPPED : end);
    for (size_t k = is_known ? l->count : 0; k < length; k++) {
        ring.value[k] = padding.value;
        ring.error[k] = is_known && l->has_doubt ? INFINITY : padding.error;
    }
    for (size_t n = l->count > length ? l->count - length : 0; is_known && n < l->doubted; n++)
        ring.error[n % length] = INFINITY;
    rotate(ring.value, length, l->count % length);
    rotate(ring.error, length, l->count % length);
    if (ob->what->depth > 0 && is_known)
        store_digest(ob, lane);
    else if (ob->what->depth > 0)
        observer_store(ob, lane, padding);
}

const struct observer_kind section_observer = {.setup_bytes = sizeof(struct section_setup),
                                               .workspace_bytes = sizeof(struct section_workspace),
                                               .plan = plan_section,
                                               .create = create_section,
                                               .destroy = destroy_section,
                                               .start = start_section,
                                               .step = step_section,
                                               .event = note_event,
                                               .begin_cycle = begin_section_cycle,
                                               .skip_cycles = skip_section_cycles,
                                               .finish = finish_section};
