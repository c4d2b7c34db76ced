/* See rest_trials.h. */
#include "common/solver/search/rest_trials.h"

#include "common/solver/search/transient.h"
#include <string.h>

/* Returns owned copies of the points, followed by their parameters in the same block. */
static struct search_point *save_points(const struct search_points *p)
{
    const size_t width = p->context->search->parameter_count;
    struct search_point *saved =
        mem_alloc(p->count + 1, sizeof *saved + (width * sizeof(struct ball)));
    struct ball *parameter = (void *)(saved + p->count);
    for (size_t i = 0; i < p->count; i++) {
        saved[i] = p->point[i];
        saved[i].parameter =
            memcpy(parameter + (i * width), p->point[i].parameter, width * sizeof *parameter);
    }
    return saved;
}

static void restore_point(struct search_points *p, const struct search_point *saved, size_t index)
{
    struct ball *parameter = p->point[index].parameter;
    p->point[index] = saved[index];
    p->point[index].parameter = memcpy(parameter, saved[index].parameter,
                                       p->context->search->parameter_count * sizeof *parameter);
}

static void search_with_latches(struct search_points *p, rest_search_fn *search, void *arg)
{
    const struct model_search *s = p->context->search;
    if (!s->steady.reads_latches) {
        search(arg);
        return;
    }
    struct search_point *start AUTO_FREE = save_points(p);
    search(arg);
    struct search_point *first AUTO_FREE = save_points(p);
    for (size_t i = 0; i < p->count; i++) {
        restore_point(p, start, i);
        p->point[i].parameter[s->at.latches].value = 1;
        if (start[i].status != SEARCH_ACTIVE || first[i].status != SEARCH_MISSING)
            p->point[i].status = SEARCH_IDLE;
    }
    search(arg);
    for (size_t i = 0; i < p->count; i++)
        if (p->point[i].status == SEARCH_IDLE)
            restore_point(p, first, i);
}

static bool rests_differ(const struct model_search *s, const struct search_point *a,
                         const struct search_point *b)
{
    if (a->status != SEARCH_ACTIVE || b->status != SEARCH_ACTIVE)
        return a->status == SEARCH_ACTIVE || b->status == SEARCH_ACTIVE;
    const struct ball *x = a->parameter + s->at.state, *y = b->parameter + s->at.state;
    for (size_t i = 0; i < s->state_count; i++)
        if (transient_tell_apart(s, i, x[i], y[i]))
            return true;
    return false;
}

void rest_trials_run(struct search_points *p, rest_search_fn *search, void *arg)
{
    const struct model_search *s = p->context->search;
    if (!s->steady.has_pulses) {
        search_with_latches(p, search, arg);
        return;
    }
    struct search_point *start AUTO_FREE = save_points(p);
    for (size_t i = 0; i < p->count; i++)
        p->point[i].parameter[s->at.pulses].value = 0;
    search_with_latches(p, search, arg);
    struct search_point *without AUTO_FREE = save_points(p);
    for (size_t i = 0; i < p->count; i++)
        restore_point(p, start, i);
    search_with_latches(p, search, arg);
    for (size_t i = 0; i < p->count; i++)
        if (rests_differ(s, &p->point[i], &without[i]))
            search_point_end(&p->point[i], SEARCH_FAILED, search_describe_pulse());
}

/* The requirements of the stimuli apply once the rest is known. */
void rest_trials_check_stimuli(struct search_points *p)
{
    const struct model_search *s = p->context->search;
    if (!s->steady.has_stimulus)
        return;
    for (size_t i = 0; i < p->count; i++)
        p->point[i].parameter[s->at.is_found].value = 1;
    search_points_check(p);
}
