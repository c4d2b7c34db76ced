/* The broker: the queue and the handlers of workers' messages are the real ones; this is the loop
 * around them, as server.c is in the program, with the network and the disk of the simulator. */
#include "tests/sim/sim.h"

#include "broker/net/access.h"
#include "broker/net/send.h"
#include "broker/workers/checkpointing.h"
#include "broker/workers/documents.h"
#include "broker/workers/receive.h"
#include "broker/workers/send.h"
#include "broker/workers/stored_pieces.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { HOLD_MAX = 2048 };

/* The house of a server; the handlers know only the latter. */
static struct sim *of(struct server *s)
{
    struct sim_house *h = (struct sim_house *)(void *)((char *)s - offsetof(struct sim_house, s));
    return (struct sim *)(void *)((char *)h - offsetof(struct sim, house));
}

int send_message(struct server *s, const struct route *to, struct wire_msg *msg)
{
    struct sim *sim = of(s);
    uint32_t worker = routes_worker(s->routes, to);
    msg->sender = s->boot;
    buf_clear(&s->out);
    wire_encode(msg, &s->out);
    judge_to_worker(sim, worker, msg);
    return net_to_worker(sim, to, s->out.data, s->out.len);
}

void send_to_worker(struct server *s, uint32_t worker, struct wire_msg *msg)
{
    const struct route *to = routes_of(s->routes, worker);
    if (!to || (send_message(s, to, msg) && errno == EHOSTUNREACH))
        scheduler_worker_unreachable(s->queue, s->now_ms, worker);
}

/* Everybody has the same key. */
uint64_t access_own_id(const struct route *from, uint64_t id)
{
    (void)from;
    return id;
}

bool access_has_roles(struct server *s, const struct route *from, unsigned roles)
{
    (void)s, (void)from, (void)roles;
    return true;
}

/* --- jobs ------------------------------------------------------------------------------------ */

static void queue_add(struct sim *s, const struct sim_job *j, const struct disk_job *recovered)
{
    uint8_t done[SIM_TILES];
    struct queue_job q = {.id = j->id, .priority = j->priority, .state = JOB_QUEUED};
    q.owner = s->knobs.two_owners && j->id % 2 == 0 ? "guest" : "host";
    const char owner[] = {(char)('A' + j->owner), '\0'};
    q.owner = j->owner > 0 ? owner : q.owner;
    q.uid = j->uid;
    q.lanes = j->lanes;
    q.has_lines = j->state_bytes > 0;
    q.setup_ns = recovered ? 0 : 0.5e6 * (double)j->build_ms; /* the broker builds no plan */
    q.cost_is_guess = j->cost_is_guess;
    q.joint_tiles = j->joint_tiles;
    q.row_count = (uint32_t)job_rows(&j->shape);
    q.column_count = (uint32_t)job_columns(&j->shape);
    q.row_blocks = j->shape.row_blocks;
    q.column_blocks = j->shape.column_blocks;
    q.point_bytes = (uint32_t)(j->shape.output_count * (j->shape.errors ? 12 : 8) + 1);
    q.point_cost_ns = (double)j->point_us * 1000 * j->misjudged * (dice_below(s, 2) ? 1 : 0.3);
    if (recovered) {
        for (uint32_t t = 0; t < j->tiles; t++)
            done[t] = recovered->tile[t].durable;
        q.recovered = true;
        q.state = (enum job_state)recovered->state;
        q.priority = recovered->priority;
        q.frontier = recovered->frontier;
        q.tile_done = done;
        q.points_failed = recovered->points_failed;
        q.reason = recovered->reason;
    }
    scheduler_job_add(s->house.s.queue, s->now_ms, &q);
}

static struct catalogue_job *catalogue_put(struct sim *s, struct sim_job *j)
{
    struct catalogue_job *c = catalogue_add(s->house.s.catalogue, j->id, &j->shape);
    c->stage = CATALOGUE_READY;
    c->key = j->uid;
    return c;
}

/* The shapes are the simulator's own. */
static void catalogue_drop(struct sim *s, uint32_t job)
{
    struct catalogue_job *c = catalogue_get(s->house.s.catalogue, job);
    if (!c)
        return;
    c->job = NULL;
    catalogue_remove(s->house.s.catalogue, job);
}

/* --- the queue's actions, events of storage -------------------------------------------------- */

static void act(struct sim *s, const struct queue_action *a)
{
    struct server *srv = &s->house.s;
    switch (a->type) {
    case ACTION_FRONTIER:
        disk_frontier(s, a->job, a->frontier);
        break;
    case ACTION_JOB_STATE:
        sim_trace(s, "job %u is %s %s", a->job, job_state_name(a->state), a->text);
        if (a->state == JOB_FINISHING)
            disk_finish(s, a->job);
        else if (a->state != JOB_DONE)
            disk_state(s, a->job, (int)a->state, a->text);
        if (job_state_is_over(a->state))
            assembly_forget_pieces(srv->assembly, a->job, ASSEMBLY_ALL_TILES);
        if (job_state_is_over(a->state) && catalogue_get(srv->catalogue, a->job))
            catalogue_end(catalogue_get(srv->catalogue, a->job));
        break;
    case ACTION_NOTE:
        sim_trace(s, "%s", a->text);
        break;
    case ACTION_ALARM:
        sim_trace(s, "alarm: %s", a->text);
        s->alarms++;
        s->hangs_reported += strstr(a->text, "stopped making progress") != NULL;
        break;
    case ACTION_FORGET:
        s->forgot_ms = s->now_ms;
        judge_death(s, a->worker, 0, 0);
        send_action(srv, a);
        break;
    default:
        send_action(srv, a);
    }
}

static bool act_all(struct sim *s)
{
    struct queue_action action;
    bool any = false;
    for (; scheduler_next(s->house.s.queue, &action); any = true)
        act(s, &action);
    return any;
}

void house_settle(struct sim *s)
{
    struct server *srv = &s->house.s;
    int64_t next;
    act_all(s);
    do
        next = scheduler_tick(srv->queue, s->now_ms);
    while (act_all(s));
    const int64_t checkpoint_ms = checkpointing_tick(srv);
    next = checkpoint_ms < next ? checkpoint_ms : next;
    s->house.next_ms = next <= s->now_ms ? s->now_ms + 1 : next;
    scheduler_check(srv->queue);
    judge_step(s);
}

static void storage_event(struct sim *s, const struct storage_event *e)
{
    struct queue *q = s->house.s.queue;
    switch (e->type) {
    case STORAGE_SUBMITTED:
        s->jobs[e->job].submitted = true;
        catalogue_put(s, &s->jobs[e->job]);
        queue_add(s, &s->jobs[e->job], NULL);
        break;
    case STORAGE_DURABLE:
        checkpointing_note_tile(&s->house.s, e->job, e->tile);
        scheduler_tile_durable(q, s->now_ms, e->job, e->tile, e->worker, e->data_bytes,
                               e->points_failed);
        break;
    case STORAGE_CHECKPOINT:
        checkpointing_confirm(&s->house.s, e->job, e->pieces);
        piece_data_destroy_list(e->pieces);
        break;
    case STORAGE_PIECE:
        stored_pieces_confirm(&s->house.s, e->job, e->pieces);
        piece_data_destroy_list(e->pieces);
        break;
    case STORAGE_SAME:
    case STORAGE_DIFFERS:
        checkpointing_note_tile(&s->house.s, e->job, e->tile);
        scheduler_tile_compared(q, s->now_ms, e->job, e->tile, e->worker, e->data_bytes,
                                e->points_failed, e->type == STORAGE_SAME, e->crc);
        break;
    case STORAGE_DROPPED:
        scheduler_tile_dropped(q, s->now_ms, e->job, e->tile, e->worker, e->data_bytes,
                               e->err.code ? e->err.text : NULL);
        break;
    case STORAGE_DAMAGED:
        s->jobs[e->job].lost[e->tile]--;
        scheduler_tile_damaged(q, s->now_ms, e->job, e->tile, e->points_failed);
        break;
    case STORAGE_FRONTIER:
        scheduler_frontier_durable(q, s->now_ms, e->job, e->frontier);
        break;
    case STORAGE_FINISHED:
        scheduler_job_finished(q, s->now_ms, e->job);
        break;
    case STORAGE_DELETED:
        catalogue_drop(s, e->job);
        break;
    case STORAGE_LOST:
        scheduler_job_fail(q, s->now_ms, e->job, e->err.text);
        break;
    case STORAGE_STALLED:
        scheduler_storage_stalled(q, s->now_ms, e->err.text);
        break;
    case STORAGE_RESUMED:
        scheduler_storage_stalled(q, s->now_ms, NULL);
        break;
    default:
        break;
    }
}

void house_read_disk(struct sim *s)
{
    if (!s->house.up)
        return;
    if (s->house.stopped) {
        sim_at(s, s->now_ms + 50, EV_DISK_SAYS, s->house.boots, 0);
        return;
    }
    struct sim_disk *d = &s->disk;
    size_t n = d->event_count;
    s->house.s.now_ms = s->now_ms;
    for (size_t i = 0; i < n; i++) {
        storage_event(s, &d->events[i]);
        act_all(s); /* one by one, so that the judge sees what the queue saw */
    }
    d->event_count = 0;
    house_settle(s);
}

/* --- messages -------------------------------------------------------------------------------- */

static void hold(struct sim *s, const struct sim_link *from, const void *frame, size_t len)
{
    struct sim_house *h = &s->house;
    if (h->held_count == HOLD_MAX)
        return;
    struct event *e = mem_alloc(1, sizeof *e);
    e->a = from->id;
    e->frame = mem_alloc(len, 1);
    e->len = len;
    memcpy(e->frame, frame, len);
    h->held[h->held_count++] = e;
}

static void take(struct sim *s, uint32_t link, const void *frame, size_t len)
{
    struct server *srv = &s->house.s;
    struct route from = {.len = sizeof link};
    struct wire_msg msg;
    struct err err;
    zmq_msg_t message;
    memcpy(from.id, &link, sizeof link);
    zmq_msg_init_size(&message, len);
    memcpy(zmq_msg_data(&message), frame, len);
    srv->now_ms = s->now_ms;
    if (wire_decode(zmq_msg_data(&message), len, &msg, &err))
        sim_fail(s, "the broker does not understand a worker: %s", err.text);
    else {
        sim_trace(s, "%s from link %u", wire_type_name(msg.type), link);
        receive_message(srv, &from, &msg, &message);
    }
    zmq_msg_close(&message);
    house_settle(s);
}

void house_recv(struct sim *s, const struct sim_link *from, const void *frame, size_t len)
{
    if (!s->house.up)
        return;
    if (s->house.stopped)
        hold(s, from, frame, len);
    else
        take(s, from->id, frame, len);
}

void house_tick(struct sim *s)
{
    s->house.s.now_ms = s->now_ms;
    house_settle(s);
}

/* --- life ------------------------------------------------------------------------------------ */

static void configure(struct sim *s, struct queue_config *c)
{
    scheduler_config_default(c);
    c->random = dice_bits;
    c->random_arg = &s->dice;
    c->storage_bytes = s->knobs.storage_bytes;
    c->lease_bytes = s->knobs.lease_bytes;
    c->seen = judge_seen;
    c->verify_one_in = s->knobs.verify_one_in;
}

void house_boot(struct sim *s)
{
    struct sim_house *h = &s->house;
    struct queue_config config;
    h->s = (struct server){.config = &h->config, .now_ms = s->now_ms, .store = s->store};
    h->s.boot = dice_bits(&s->dice) | 1;
    h->s.storage = (struct storage *)(void *)s;
    h->s.assembly = assembly_create();
    h->s.routes = routes_create();
    h->s.catalogue = catalogue_create();
    h->s.uploads = uploads_create();
    configure(s, &config);
    h->s.queue = scheduler_create(&config, s->now_ms);
    for (uint32_t id = 1; id <= s->job_count; id++)
        memset(s->jobs[id].lost, 0, sizeof s->jobs[id].lost);
    h->up = true;
    h->stopped = false;
    h->boots++;
    sim_trace(s, "the broker is up");
    for (uint32_t id = 1; id <= s->job_count; id++) {
        struct disk_job *d = &s->disk.jobs[id];
        if (!d->there)
            continue;
        if (d->taken)
            continue; /* storage knows what it is good for; the queue is not told */
        s->jobs[id].submitted = true;
        if (d->state == JOB_RUNNING && dice_below(s, 2) == 0)
            d->state = JOB_QUEUED; /* rebuilt from an older copy */
        catalogue_put(s, &s->jobs[id]);
        queue_add(s, &s->jobs[id], d);
        sim_restore_job(s, id);
    }
    house_settle(s);
}

static void forget_held(struct sim_house *h)
{
    for (size_t i = 0; i < h->held_count; i++) {
        free(h->held[i]->frame);
        free(h->held[i]);
    }
    h->held_count = 0;
}

void house_kill(struct sim *s, int64_t again_ms)
{
    struct sim_house *h = &s->house;
    if (!h->up)
        return;
    sim_trace(s, "the broker dies");
    h->up = h->stopped = false;
    disk_power_cut(s);
    for (uint32_t id = 1; id <= s->job_count; id++)
        catalogue_drop(s, id);
    scheduler_destroy(h->s.queue);
    h->s.queue = NULL;
    assembly_destroy(h->s.assembly);
    routes_destroy(h->s.routes);
    catalogue_destroy(h->s.catalogue);
    uploads_destroy(h->s.uploads);
    buf_fini(&h->s.out);
    forget_held(h);
    for (uint32_t i = 0; i < s->worker_count; i++)
        net_disconnect(s, i, true);
    if (again_ms >= 0)
        sim_at(s, s->now_ms + again_ms, EV_BOOT, 0, 0);
}

/* SIGSTOP and SIGCONT: what was said meanwhile is read at once, after the clock was. */
void house_stop(struct sim *s, bool stopped)
{
    struct sim_house *h = &s->house;
    if (!h->up || h->stopped == stopped)
        return;
    h->stopped = stopped;
    if (stopped)
        return;
    house_tick(s);
    for (size_t i = 0; i < h->held_count; i++)
        take(s, h->held[i]->a, h->held[i]->frame, h->held[i]->len);
    forget_held(h);
}

bool house_is_idle(const struct sim *s)
{
    const struct queue *q = s->house.s.queue;
    if (!s->house.up || s->disk.first || s->disk.group || s->disk.event_count)
        return false;
    for (size_t i = 0; i < q->job_count; i++)
        if (q->jobs[i]->lease_count > 0)
            return false;
    return true;
}
