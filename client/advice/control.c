/* See control.h. */
#include "client/advice/control.h"

#include "common/base/clock.h"
#include "common/sweep/control_trial.h"
#include <pthread.h>
#include <signal.h>

struct control_adviser {
    const struct job *job;
    enum { ADVISER_NEW, ADVISER_WATCHING, ADVISER_TRYING, ADVISER_DONE } state;
    int64_t first_ms;      /* of the first status, ... */
    double first_progress; /* ... which is not 0 if the run was resumed */
    pthread_t thread;
    struct trial_limits limits;
    struct control_trial trial; /* belongs to the thread until it has ended */
    atomic_bool must_stop, has_ended;
    char text[CONTROL_TRIAL_TEXT_MAX];
};

struct control_adviser *control_adviser_create(const struct job *job)
{
    if (!control_trial_applies(job))
        return NULL;
    struct control_adviser *a = mem_alloc(1, sizeof *a);
    a->job = job;
    return a;
}

void control_adviser_destroy(struct control_adviser *a)
{
    if (a != NULL && a->state == ADVISER_TRYING) {
        atomic_store(&a->must_stop, true);
        pthread_join(a->thread, NULL);
    }
    mem_free(a);
}

static bool must_stop(void *adviser)
{
    return atomic_load(&((struct control_adviser *)adviser)->must_stop);
}

static void *run_trial(void *adviser)
{
    struct control_adviser *a = adviser;
    a->trial = control_trial_run(a->job, &a->limits);
    atomic_store(&a->has_ended, true);
    return NULL;
}

/* Signals must interrupt the command's own thread, so the new one blocks them. */
static void start_trial(struct control_adviser *a, double seconds)
{
    sigset_t all, before;
    a->limits = (struct trial_limits){seconds, clock_cpu_ns, must_stop, a};
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    a->state = pthread_create(&a->thread, NULL, run_trial, a) == 0 ? ADVISER_TRYING : ADVISER_DONE;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void watch_progress(struct control_adviser *a, const struct job_status *view, int64_t now_ms)
{
    const double fraction = (view->progress - a->first_progress) / (1 - a->first_progress);
    const double seconds =
        control_trial_allot_time((double)(now_ms - a->first_ms) / 1000, fraction);
    if (seconds > 0)
        start_trial(a, seconds);
}

const char *control_adviser_poll(struct control_adviser *a, const struct job_status *view,
                                 int64_t now_ms)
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
        a->state = ADVISER_DONE;
        return control_trial_advise(a->job, &a->trial, a->text) ? a->text : NULL;
    }
    return NULL;
}
