/* The workers. As in worker/session, threads take tiles from the oldest lease first, DROP stops a
 * tile in progress, and a heartbeat includes the tiles in progress. */
#include "tests/sim/sharing/sharing.h"

#include "common/base/buf.h"
#include <stdlib.h>

enum { LATENCY_US = 1000 };

struct held_lease {
    struct held_lease *next;
    struct token token;
    uint32_t job, first_tile, tile_count;
    uint32_t next_waiting; /* all tiles before it are started or removed */
    uint32_t left;         /* tiles that are not removed */
    uint64_t points_done;
    double cpu_us;
    bool removed[];
};

struct thread {
    struct held_lease *lease; /* NULL: idle */
    uint32_t tile;
    int64_t from_us, to_us;
};

struct machine {
    struct held_lease *leases; /* oldest first */
    struct thread threads[THREADS_MAX];
};

struct farm {
    const struct scenario *scenario;
    struct play *play;
    struct machine *machines;
    struct wire_progress *progress;
};

struct farm *farm_create(const struct scenario *s, struct play *p)
{
    struct farm *f = mem_alloc(1, sizeof *f);
    f->scenario = s;
    f->play = p;
    f->machines = mem_alloc(s->worker_count, sizeof *f->machines);
    return f;
}

void farm_destroy(struct farm *f)
{
    for (uint32_t i = 0; i < f->scenario->worker_count; i++) {
        for (struct held_lease *l; (l = f->machines[i].leases);) {
            f->machines[i].leases = l->next;
            free(l);
        }
    }
    free(f->machines);
    free(f->progress);
    free(f);
}

static uint32_t tile_points(const struct farm *f, const struct held_lease *l)
{
    uint32_t side = f->scenario->jobs[l->job - 1].side;
    return side * side;
}

static struct held_lease *find_waiting(const struct machine *m)
{
    for (struct held_lease *l = m->leases; l; l = l->next) {
        while (l->next_waiting < l->tile_count && l->removed[l->next_waiting])
            l->next_waiting++;
        if (l->next_waiting < l->tile_count)
            return l;
    }
    return NULL;
}

static void start_tiles(struct farm *f, uint32_t worker, int64_t now_us)
{
    const struct planned_worker *w = &f->scenario->workers[worker];
    struct machine *m = &f->machines[worker];
    for (uint32_t i = 0; i < w->threads; i++) {
        struct held_lease *l = m->threads[i].lease ? NULL : find_waiting(m);
        if (!l)
            continue;
        uint32_t tile = l->first_tile + l->next_waiting++;
        double cpu_us = (double)f->scenario->jobs[l->job - 1].tile_us[tile] * w->slowness;
        int64_t to_us = now_us + 1 + (int64_t)(cpu_us / w->cpu_share);
        m->threads[i] = (struct thread){l, tile, now_us, to_us};
        play_note_start(f->play, l->job);
        play_schedule(f->play, (struct event){
                                   .at_us = to_us,
                                   .type = EVENT_SOLVED,
                                   .worker = worker,
                                   .count = i,
                               });
    }
}

static void add_lease(struct machine *m, const struct event *e)
{
    struct held_lease **end = &m->leases;
    while (*end)
        end = &(*end)->next;
    struct held_lease *l = *end = mem_alloc(1, sizeof *l + e->count * sizeof *l->removed);
    l->token = e->token;
    l->job = e->job;
    l->first_tile = e->tile;
    l->tile_count = l->left = e->count;
}

static void remove_tiles(struct farm *f, struct machine *m, const struct event *e)
{
    const struct planned_worker *w = &f->scenario->workers[e->worker];
    for (struct thread *t = m->threads; t < m->threads + w->threads; t++) {
        if (t->lease && t->lease->job == e->job && t->tile - e->tile < e->count) {
            play_note_work(f->play, e->job, t->from_us, w->cpu_share, true);
            t->lease = NULL;
        }
    }
    for (struct held_lease **at = &m->leases, *l; (l = *at);) {
        for (uint32_t i = 0; l->job == e->job && i < e->count; i++) {
            uint32_t k = e->tile + i - l->first_tile;
            if (k < l->tile_count && !l->removed[k]) {
                l->removed[k] = true;
                l->left--;
            }
        }
        if (l->left > 0) {
            at = &l->next;
        } else {
            *at = l->next;
            free(l);
        }
    }
}

static void finish_tile(struct farm *f, struct thread *t, const struct event *e)
{
    struct held_lease *l = t->lease;
    if (!l || t->to_us != e->at_us)
        return; /* the tile was dropped */
    double cpu_share = f->scenario->workers[e->worker].cpu_share;
    double cpu_us = (double)(t->to_us - t->from_us) * cpu_share;
    l->points_done += tile_points(f, l);
    l->cpu_us += cpu_us;
    t->lease = NULL;
    play_note_work(f->play, l->job, t->from_us, cpu_share, false);
    play_schedule(f->play, (struct event){
                               .at_us = e->at_us + LATENCY_US,
                               .type = EVENT_RESULT,
                               .worker = e->worker,
                               .job = l->job,
                               .tile = t->tile,
                               .count = (uint32_t)cpu_us,
                               .token = l->token,
                           });
}

void farm_handle(struct farm *f, const struct event *e)
{
    struct machine *m = &f->machines[e->worker];
    if (e->type == EVENT_LEASE)
        add_lease(m, e);
    else if (e->type == EVENT_REMOVE)
        remove_tiles(f, m, e);
    else
        finish_tile(f, &m->threads[e->count], e);
    start_tiles(f, e->worker, e->at_us);
}

struct wire_list farm_progress(struct farm *f, uint32_t worker, int64_t now_us)
{
    const struct planned_worker *w = &f->scenario->workers[worker];
    const struct machine *m = &f->machines[worker];
    uint32_t n = 0;
    for (const struct held_lease *l = m->leases; l; l = l->next) {
        struct wire_progress p = {.token = l->token, .points_done = (uint32_t)l->points_done};
        double cpu_us = l->cpu_us;
        for (const struct thread *t = m->threads; t < m->threads + w->threads; t++) {
            if (t->lease != l)
                continue;
            cpu_us += (double)(now_us - t->from_us) * w->cpu_share;
            p.points_done +=
                (uint32_t)(tile_points(f, l) * (now_us - t->from_us) / (t->to_us - t->from_us));
        }
        p.milestones = p.cpu_ms = (uint32_t)(cpu_us / 1000);
        f->progress = mem_resize(f->progress, n + 1, sizeof *f->progress);
        f->progress[n++] = p;
    }
    return (struct wire_list){.count = n, .items = f->progress};
}
