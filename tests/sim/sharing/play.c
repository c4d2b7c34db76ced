/* Runs a scenario to its end: the event queue, the broker's part around the scheduler, and the
 * observations. An ETA is sampled every half second from each job of which a tenth of the true cost
 * is durable, and is compared with the time that the job then took. An unknown ETA counts as bad.
 */
#include "tests/sim/sharing/sharing.h"

#include "common/base/buf.h"
#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    LATENCY_US = 1000,
    COMMIT_US = 10000,
    TICK_US = 50000,
    ETA_EVERY_US = 500000,
    ETAS_MAX = 1024,
    LONGEST_US = ETAS_MAX * ETA_EVERY_US,
    HOLD_BYTES = 16 << 20,
};

struct observed_job {
    int64_t start_us, end_us; /* 0: not yet */
    double done_us;           /* of its true cost */
    struct {
        int64_t at_us;
        double seconds;
    } etas[ETAS_MAX];
    uint32_t eta_count;
};

struct play {
    struct scenario *scenario;
    struct queue *queue;
    struct farm *farm;
    int64_t now_us;
    struct event *events; /* a binary heap by time */
    size_t event_count, event_room;
    uint64_t order;
    struct observed_job jobs[JOBS_MAX];
    uint32_t jobs_done;
    double minute_us[OWNERS_MAX + 1]; /* processor time in the measured minute, by owner */
    double used_us, wasted_us;
};

/* --- events ---------------------------------------------------------------------------------- */

static bool is_earlier(const struct event *a, const struct event *b)
{
    return a->at_us != b->at_us ? a->at_us < b->at_us : a->order < b->order;
}

void play_schedule(struct play *p, struct event e)
{
    if (p->event_count == p->event_room) {
        p->event_room = 2 * p->event_room + 1024;
        p->events = mem_resize(p->events, p->event_room, sizeof *p->events);
    }
    e.order = p->order++;
    size_t at = p->event_count++;
    for (; at > 0 && is_earlier(&e, &p->events[(at - 1) / 2]); at = (at - 1) / 2)
        p->events[at] = p->events[(at - 1) / 2];
    p->events[at] = e;
}

static struct event take_event(struct play *p)
{
    const struct event first = p->events[0], last = p->events[--p->event_count];
    size_t at = 0;
    for (size_t child; (child = 2 * at + 1) < p->event_count; at = child) {
        child += child + 1 < p->event_count && is_earlier(&p->events[child + 1], &p->events[child]);
        if (!is_earlier(&p->events[child], &last))
            break;
        p->events[at] = p->events[child];
    }
    p->events[at] = last;
    return first;
}

static void schedule_after(struct play *p, int64_t delay_us, enum event_type type, struct event e)
{
    e.at_us = p->now_us + delay_us;
    e.type = type;
    play_schedule(p, e);
}

static int64_t now_ms(const struct play *p)
{
    return p->now_us / 1000;
}

/* --- observations ---------------------------------------------------------------------------- */

void play_note_start(struct play *p, uint32_t job)
{
    if (p->jobs[job - 1].start_us == 0)
        p->jobs[job - 1].start_us = p->now_us;
}

void play_note_work(struct play *p, uint32_t job, int64_t from_us, double cpu_share, bool wasted)
{
    double cpu_us = (double)(p->now_us - from_us) * cpu_share;
    double within_us =
        fmin((double)p->now_us, MINUTE_TO_US) - fmax((double)from_us, MINUTE_FROM_US);
    p->minute_us[p->scenario->jobs[job - 1].owner] += fmax(within_us, 0) * cpu_share;
    p->used_us += cpu_us;
    p->wasted_us += wasted ? cpu_us : 0;
}

static void sample_etas(struct play *p)
{
    for (uint32_t i = 0; i < p->scenario->job_count; i++) {
        const struct planned_job *plan = &p->scenario->jobs[i];
        struct observed_job *j = &p->jobs[i];
        struct queue_job_info info;
        if (plan->owner == OWNERS_MAX || j->end_us > 0 || j->done_us < 0.1 * plan->total_us)
            continue;
        scheduler_job_info(p->queue, now_ms(p), i + 1, &info);
        j->etas[j->eta_count].at_us = p->now_us;
        j->etas[j->eta_count++].seconds = info.eta_s;
    }
}

static void judge_job(const struct play *p, uint32_t i, bool verbose, struct outcome *o)
{
    const struct planned_job *plan = &p->scenario->jobs[i];
    const struct observed_job *j = &p->jobs[i];
    uint32_t low = 0, high = 0;
    for (uint32_t k = 0; k < j->eta_count; k++) {
        double ratio = j->etas[k].seconds * SECOND_US / (double)(j->end_us - j->etas[k].at_us);
        low += !(ratio >= 0.5);
        high += ratio > 2;
    }
    o->etas += j->eta_count;
    o->etas_good += j->eta_count - low - high;
    o->tiles += (uint64_t)plan->row_blocks * plan->column_blocks;
    double wait_s = (double)(j->start_us - plan->submit_us) / SECOND_US;
    if (plan->owner == OWNERS_MAX)
        o->urgent_s = fmax(o->urgent_s, wait_s);
    if (verbose)
        printf("job %2u owner %2u %-8s %4u x %4u tiles, %8.1f s of work: waits %.2f s, ends at "
               "%5.1f s; %3u ETAs, %3u too low, %3u too high\n",
               i + 1, plan->owner, plan->profile, plan->row_blocks, plan->column_blocks,
               plan->total_us / SECOND_US, wait_s, (double)j->end_us / SECOND_US, j->eta_count, low,
               high);
}

static struct outcome judge_all(const struct play *p, bool verbose)
{
    const struct scenario *s = p->scenario;
    struct outcome o = {.share_least = 1, .share_most = 1, .wasted = p->wasted_us / p->used_us};
    double equal_us = 0;
    o.end_s = (double)p->now_us / SECOND_US;
    for (uint32_t i = 0; i < s->job_count; i++)
        judge_job(p, i, verbose, &o);
    for (uint32_t owner = 0; owner < s->owner_count; owner++)
        equal_us += p->minute_us[owner] / s->owner_count;
    for (uint32_t owner = 0; owner < s->owner_count; owner++) {
        o.share_least = fmin(o.share_least, p->minute_us[owner] / equal_us);
        o.share_most = fmax(o.share_most, p->minute_us[owner] / equal_us);
    }
    return o;
}

/* --- the broker ------------------------------------------------------------------------------ */

static uint32_t tile_points(const struct play *p, uint32_t job)
{
    uint32_t side = p->scenario->jobs[job - 1].side;
    return side * side;
}

static void join_worker(struct play *p, uint32_t worker)
{
    char host[24];
    snprintf(host, sizeof host, "host-%u", worker);
    struct wire_msg m = {.type = WIRE_HELLO, .tag = 1};
    m.hello.threads = (uint16_t)p->scenario->workers[worker].threads;
    m.hello.hold_bytes = HOLD_BYTES;
    m.hello.self_test = 1;
    m.hello.version = m.hello.isa = m.hello.host = wire_str(host);
    uint32_t retry_ms;
    struct err err;
    uint32_t number = scheduler_worker_hello(p->queue, now_ms(p), worker + 1, &m, &retry_ms, &err);
    assert(number == worker + 1);
    schedule_after(p, (int64_t)(scenario_random(p->scenario) % SECOND_US), EVENT_HEARTBEAT,
                   (struct event){.worker = worker});
}

static void submit_job(struct play *p, uint32_t job)
{
    const struct planned_job *plan = &p->scenario->jobs[job - 1];
    char owner[16];
    snprintf(owner, sizeof owner, "owner-%u", plan->owner);
    const struct queue_job spec = {
        .id = job,
        .owner = owner,
        .priority = plan->owner == OWNERS_MAX ? 1000 : 0,
        .row_count = plan->row_blocks * plan->side,
        .column_count = plan->column_blocks * plan->side,
        .row_blocks = plan->row_blocks,
        .column_blocks = plan->column_blocks,
        .point_bytes = POINT_BYTES,
        .point_cost_ns = plan->prior_us * 1e3 / tile_points(p, job),
    };
    scheduler_job_add(p->queue, now_ms(p), &spec);
}

static void receive_heartbeat(struct play *p, const struct event *e)
{
    struct wire_msg m = {.type = WIRE_HEARTBEAT};
    m.heartbeat.hold_bytes = HOLD_BYTES;
    m.heartbeat.progress = farm_progress(p->farm, e->worker, p->now_us);
    scheduler_worker_heartbeat(p->queue, now_ms(p), e->worker + 1, &m);
    schedule_after(p, SECOND_US, EVENT_HEARTBEAT, *e);
}

static void receive_result(struct play *p, const struct event *e)
{
    struct wire_msg m = {.type = WIRE_RESULT};
    m.result.job = e->job;
    m.result.tile = e->tile;
    m.result.token = e->token;
    m.result.count = tile_points(p, e->job);
    m.result.solve_us = e->count;
    m.result.data.len = (size_t)m.result.count * POINT_BYTES;
    if (scheduler_result_part(p->queue, now_ms(p), e->worker + 1, &m) != VERDICT_TAKE)
        return;
    enum queue_complete where =
        scheduler_result_complete(p->queue, now_ms(p), e->worker + 1, &m, m.result.data.len);
    if (where == COMPLETE_STORE || where == COMPLETE_COMPARE)
        schedule_after(p, COMMIT_US, where == COMPLETE_STORE ? EVENT_DURABLE : EVENT_COMPARED, *e);
}

static void commit_result(struct play *p, const struct event *e)
{
    uint64_t bytes = (uint64_t)tile_points(p, e->job) * POINT_BYTES;
    if (e->type == EVENT_COMPARED) {
        scheduler_tile_compared(p->queue, now_ms(p), e->job, e->tile, e->worker + 1, bytes, 0, true,
                                0);
        return;
    }
    p->jobs[e->job - 1].done_us += (double)p->scenario->jobs[e->job - 1].tile_us[e->tile];
    scheduler_tile_durable(p->queue, now_ms(p), e->job, e->tile, e->worker + 1, bytes, 0);
}

static void perform_action(struct play *p, const struct queue_action *a)
{
    struct event e = {.worker = a->worker - 1,
                      .job = a->job,
                      .tile = a->tile,
                      .count = a->tile_count,
                      .token = a->token};
    assert(a->type != ACTION_ALARM); /* nothing fails here */
    if (a->type == ACTION_LEASE) {
        schedule_after(p, LATENCY_US, EVENT_LEASE, e);
    } else if (a->type == ACTION_ACK || a->type == ACTION_DROP) {
        schedule_after(p, LATENCY_US, EVENT_REMOVE, e);
        for (uint32_t i = 0; i < a->also_count; i++) {
            e.job = a->also[i].job;
            e.tile = a->also[i].first_tile;
            e.count = a->also[i].tile_count;
            schedule_after(p, LATENCY_US, EVENT_REMOVE, e);
        }
    } else if (a->type == ACTION_FRONTIER) {
        e.tile = a->frontier;
        schedule_after(p, COMMIT_US, EVENT_FRONTIER, e);
    } else if (a->type == ACTION_JOB_STATE && a->state == JOB_FINISHING) {
        p->jobs[a->job - 1].end_us = p->now_us;
        p->jobs_done++;
        scheduler_job_finished(p->queue, now_ms(p), a->job);
    }
}

static void handle_event(struct play *p, const struct event *e)
{
    switch (e->type) {
    case EVENT_JOIN:
        join_worker(p, e->worker);
        break;
    case EVENT_SUBMIT:
        submit_job(p, e->job);
        break;
    case EVENT_LEASE:
    case EVENT_REMOVE:
    case EVENT_SOLVED:
        farm_handle(p->farm, e);
        break;
    case EVENT_RESULT:
        receive_result(p, e);
        break;
    case EVENT_HEARTBEAT:
        receive_heartbeat(p, e);
        break;
    case EVENT_DURABLE:
    case EVENT_COMPARED:
        commit_result(p, e);
        break;
    case EVENT_FRONTIER:
        scheduler_frontier_durable(p->queue, now_ms(p), e->job, e->tile);
        break;
    case EVENT_TICK:
        scheduler_tick(p->queue, now_ms(p));
        if (p->now_us % ETA_EVERY_US == 0)
            sample_etas(p);
        schedule_after(p, TICK_US, EVENT_TICK, *e);
        break;
    }
}

struct outcome play_scenario(struct scenario *s, bool verbose)
{
    struct play *p = mem_alloc(1, sizeof *p);
    struct queue_config config;
    scheduler_config_default(&config);
    config.random = scenario_random;
    config.random_arg = s;
    p->scenario = s;
    p->queue = scheduler_create(&config, 0);
    p->farm = farm_create(s, p);
    for (uint32_t i = 0; i < s->worker_count; i++)
        schedule_after(p, s->workers[i].join_us, EVENT_JOIN, (struct event){.worker = i});
    for (uint32_t i = 0; i < s->job_count; i++)
        schedule_after(p, s->jobs[i].submit_us, EVENT_SUBMIT, (struct event){.job = i + 1});
    schedule_after(p, TICK_US, EVENT_TICK, (struct event){0});
    while (p->jobs_done < s->job_count) {
        const struct event e = take_event(p);
        p->now_us = e.at_us;
        assert(p->now_us < LONGEST_US);
        handle_event(p, &e);
        for (struct queue_action a; scheduler_next(p->queue, &a);)
            perform_action(p, &a);
    }
    const struct outcome o = judge_all(p, verbose);
    farm_destroy(p->farm);
    scheduler_destroy(p->queue);
    free(p->events);
    free(p);
    return o;
}
