/* See adviser.h. */
#include "client/advice/adviser.h"

#include "common/base/clock.h"
#include "common/sweep/running_advice.h"
#include <pthread.h>
#include <signal.h>

struct adviser {
    enum { ADVISER_NEW, ADVISER_WATCHING, ADVISER_TRYING, ADVISER_DONE } state;
    int64_t first_ms;      /* of the first status, ... */
    double first_progress; /* ... which is not 0 if the run was resumed */
    pthread_t thread;
    struct trial_limits limits;
    struct running_advice advice; /* belongs to the thread during a trial */
    atomic_bool must_stop, has_ended;
};

struct adviser *adviser_create(const struct job *job)
{
    struct adviser *a = mem_alloc(1, sizeof *a);
    a->advice.job = job;
    return a;
}

void adviser_destroy(struct adviser *a)
{
    if (a != NULL && a->state == ADVISER_TRYING) {
        atomic_store(&a->must_stop, true);
        pthread_join(a->thread, NULL);
    }
    mem_free(a);
}

static bool must_stop(void *adviser)
{
    return atomic_load(&((struct adviser *)adviser)->must_stop);
}

static void *run_trial(void *adviser)
{
    struct adviser *a = adviser;
    running_advice_try(&a->advice, &a->limits);
    atomic_store(&a->has_ended, true);
    return NULL;
}

/* Signals must interrupt the command's own thread, so the new one blocks them. */
static void start_trial(struct adviser *a, double seconds)
{
    sigset_t all, before;
    a->limits = (struct trial_limits){seconds, clock_cpu_ns, must_stop, a};
    atomic_store(&a->has_ended, false);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    a->state = pthread_create(&a->thread, NULL, run_trial, a) == 0 ? ADVISER_TRYING : ADVISER_DONE;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void watch_progress(struct adviser *a, const struct job_status *view, int64_t now_ms)
{
    const double fraction = (view->progress - a->first_progress) / (1 - a->first_progress);
    const double seconds =
        running_advice_schedule(&a->advice, (double)(now_ms - a->first_ms) / 1000, fraction);
    if (seconds > 0)
        start_trial(a, seconds);
}

const char *adviser_poll(struct adviser *a, const struct job_status *view, int64_t now_ms)
{
    if (a == NULL)
        return NULL;
    if (a->state == ADVISER_NEW) {
        a->first_ms = now_ms;
        a->first_progress = view->progress;
        a->state = ADVISER_WATCHING;
    } else if (a->state == ADVISER_WATCHING) {
        watch_progress(a, view, now_ms);
    } else if (a->state == ADVISER_TRYING && atomic_load(&a->has_ended)) {
        pthread_join(a->thread, NULL);
        a->state = ADVISER_WATCHING;
        return a->advice.text[0] != '\0' ? a->advice.text : NULL;
    }
    return NULL;
}
