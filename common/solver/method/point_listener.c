/* See point_listener.h. */
#include "common/solver/method/point_listener.h"

static void filter_point(void *arg, size_t point)
{
    const struct point_filter *f = arg;
    if (f->passes_accurate && !f->table->is_limited[point] && !f->table->has_failed[point])
        f->outer->finish(f->outer->arg, point);
}

static void forward_running(void *arg, const struct running_points *running)
{
    const struct point_filter *f = arg;
    f->outer->run(f->outer->arg, running);
}

void point_listener_insert_filter(struct point_filter *f, struct point_table *t,
                                  bool passes_accurate)
{
    *f = (struct point_filter){
        .listener = {.finish = filter_point, .run = forward_running, .arg = f},
        .outer = t->listener,
        .table = t,
        .passes_accurate = passes_accurate};
    if (f->outer != NULL)
        t->listener = &f->listener;
}

void point_listener_remove_filter(struct point_filter *f)
{
    f->table->listener = f->outer;
}
