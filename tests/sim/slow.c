/* Slow jobs whose cost is misjudged. A seed adds evictions, the restore of a snapshot, slow links,
 * long preparations and a shortage of memory to the faults of script.c.
 * The figures show how well the pool copes. */
#include "tests/sim/sim.h"

#include "broker/job/lookup.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

static void run_for(struct sim *s, int64_t ms)
{
    sim_run(s, s->now_ms + ms, NULL);
}

/* 0.5 Mbit/s, with a round trip of 300 ms. */
static void slow_down_links(struct sim *s)
{
    s->knobs.link_bytes_per_s = 62500;
    s->knobs.link_delay_ms = 150;
}

/* Returns a job of five tiles. Each row of a tile takes 40 ms on such a link. */
static struct sim_job *create_bulky_job(struct sim *s, uint32_t rows, int64_t point_us)
{
    struct sim_job *j = sim_job_new(s, 5, 1, rows, 100, 2, true);
    j->point_us = point_us;
    return j;
}

/* --- seeds ----------------------------------------------------------------------------------- */

static void make_slow(struct sim *s, struct sim_job *j)
{
    static const double factors[] = {1e-4, 1, 1e4};
    j->point_us = dice_between(s, 10, 200) * 1000000 / (int64_t)job_points(&j->shape);
    j->misjudged = factors[dice_below(s, 3)];
    j->lanes = dice_below(s, 2) ? 1 : 4;
    j->cost_is_guess = dice_below(s, 2);
    j->joint_tiles = dice_below(s, 3) ? 1 : 4;
    j->build_ms = dice_below(s, 2) ? 0 : dice_between(s, 100, 8000);
    j->memory_percent = dice_below(s, 4) ? 0 : (uint32_t)dice_between(s, 20, 100);
    j->poison_count = 0;
    j->refused = false;
    j->has_checkpoints = dice_below(s, 3) > 0;
    if (j->has_checkpoints && j->shape.column_blocks == 1 && dice_below(s, 3) > 0)
        sim_carry_lines(j, dice_below(s, 4) ? 64 : 20000);
}

static void evict_workers(struct sim *s, uint32_t most)
{
    for (uint32_t n = dice_below(s, most + 1); n > 0; n--) {
        run_for(s, dice_between(s, 500, 6000));
        farm_kill(s, dice_below(s, s->worker_count), dice_between(s, 50, 3000));
        s->faults++;
    }
}

static bool is_broker_running(struct sim *s)
{
    return s->house.up && !s->house.stopped;
}

/* The workers keep running. Each job that the snapshot lacks is replaced by another one with the
 * same number and grid, which only its uid tells apart. */
static void restore_snapshot(struct sim *s, const struct disk_job *snapshot)
{
    sim_trace(s, "-- a snapshot is restored");
    s->faults++;
    house_kill(s, -1);
    const uint32_t job_count = s->job_count;
    for (uint32_t id = 1; id <= job_count; id++) {
        struct sim_job *j = &s->jobs[id];
        disk_copy_job(&s->disk.jobs[id], &snapshot[id]);
        memset(j->acked, false, sizeof j->acked);
        memset(j->sampled, true, sizeof j->sampled); /* workers hold tiles beyond its frontier */
        if (!snapshot[id].there)
            sim_job_identify(s, j);
    }
    house_boot(s);
    for (uint32_t id = 1; id <= job_count; id++)
        if (!snapshot[id].there)
            disk_submit(s, id);
}

/* A client that has waited through the restore must find its own job, or none. */
static void judge_client(struct sim *s, uint32_t id, uint64_t uid)
{
    const char word[] = {(char)('0' + id), '\0'};
    const struct lookup lookup = {.word = word, .user = "", .uid = uid};
    const bool is_found = lookup_job(s->house.s.catalogue, &lookup, &(struct err){0}) != NULL;
    const struct disk_job *d = &s->disk.jobs[id];
    if (is_found && uid != s->jobs[id].uid)
        sim_fail(s, "a client of the former job %u is given the new one", id);
    if (!is_found && uid == s->jobs[id].uid && d->there && !d->taken)
        sim_fail(s, "a client does not find its job %u", id);
}

bool slow_play(struct sim *s)
{
    struct disk_job *snapshot = mem_alloc(SIM_DRAWN_JOBS + 1, sizeof *snapshot);
    uint64_t awaited[SIM_DRAWN_JOBS + 1] = {0};
    s->knobs.has_slow_jobs = true;
    script_draw(s);
    const bool has_slow_links = dice_below(s, 3) == 0;
    if (has_slow_links)
        slow_down_links(s);
    for (uint32_t id = 1; id <= s->job_count; id++)
        make_slow(s, &s->jobs[id]);
    for (uint32_t i = 0; i < s->worker_count; i++)
        s->workers[i].lie_ppm = 0; /* so that every stored value must be right */
    script_begin(s);
    evict_workers(s, 2);
    sim_run(s, INT64_MAX, is_broker_running);
    for (uint32_t id = 1; id <= s->job_count; id++)
        if (s->disk.jobs[id].there)
            disk_copy_job(&snapshot[id], &s->disk.jobs[id]);
    if (s->job_count < SIM_DRAWN_JOBS && !s->failed) {
        if (has_slow_links)
            create_bulky_job(s, 40, 20);
        else
            make_slow(s, sim_job_new(s, 2, 1, 4, 4, 1, true));
        disk_submit(s, s->job_count);
    }
    run_for(s, dice_between(s, 100, 15000));
    for (uint32_t id = 1; id <= s->job_count; id++)
        awaited[id] = s->jobs[id].uid;
    restore_snapshot(s, snapshot);
    evict_workers(s, 3);
    script_finish(s);
    for (uint32_t id = 1; id <= s->job_count; id++) {
        if (awaited[id] != 0 && !s->failed)
            judge_client(s, id, awaited[id]);
        if (s->disk.jobs[id].points_failed > s->jobs[id].poison_count)
            sim_fail(s, "a healthy point of job %u has failed", id);
        if (strstr(s->disk.jobs[id].reason, "memory"))
            sim_fail(s, "job %u fits on one thread, but has run out of memory", id);
        disk_clear_job(&snapshot[id]);
    }
    free(snapshot);
    return !s->failed;
}

/* --- figures --------------------------------------------------------------------------------- */

enum { POINTS = 4000, POINT_S = 10, THREADS = SIM_WORKERS * SIM_THREADS, NEVER_MS = 10000000 };

static struct queue_job_info get_status(struct sim *s)
{
    struct queue_job_info info = {.eta_s = NAN};
    if (s->house.s.queue != NULL)
        scheduler_job_info(s->house.s.queue, s->now_ms, 1, &info);
    return info;
}

/* Submits POINTS points in four tiles, estimated at a millisecond each. */
static struct sim_job *submit_sweep(struct sim *s, int64_t point_us, uint32_t lanes)
{
    struct sim_job *j = sim_job_new(s, 4, 1, 10, 100, 1, true);
    j->point_us = point_us;
    j->misjudged = 1000 / (double)point_us;
    j->lanes = lanes;
    disk_submit(s, j->id);
    return j;
}

static void submit_point(struct sim *s, int64_t seconds, double misjudged)
{
    struct sim_job *j = sim_job_new(s, 1, 1, 1, 1, 1, true);
    j->point_us = seconds * 1000000;
    j->misjudged = misjudged;
    disk_submit(s, j->id);
}

static bool is_done(struct sim *s)
{
    return get_status(s).state == JOB_DONE;
}

/* Returns the time on the clock when the job is done. */
static double finish_s(struct sim *s)
{
    if (!sim_run(s, NEVER_MS, is_done))
        sim_fail(s, "the job does not end");
    judge_end(s);
    return (double)s->now_ms / 1000;
}

/* Work that is lost or repeated counts as idle time. */
static double measure_idle_percent(struct sim *s, uint32_t lanes)
{
    submit_sweep(s, POINT_S * 1000000L, lanes);
    return 100 * (1 - (double)POINTS * POINT_S / THREADS / finish_s(s));
}

static double measure_idle_alone(struct sim *s)
{
    return measure_idle_percent(s, 1);
}

static double measure_idle_in_lanes(struct sim *s)
{
    return measure_idle_percent(s, 32);
}

/* Five points of 2 s in one tile, on five workers. */
static double finish_few_points_s(struct sim *s, double misjudged)
{
    struct sim_job *j = sim_job_new(s, 1, 1, 1, 5, 1, true);
    j->point_us = 2000000;
    j->misjudged = misjudged;
    j->lanes = 32;
    j->cost_is_guess = true;
    run_for(s, 2000);
    const double start_s = (double)s->now_ms / 1000;
    disk_submit(s, j->id);
    return finish_s(s) - start_s;
}

static double measure_few_points_s(struct sim *s)
{
    return finish_few_points_s(s, 10);
}

static double measure_few_underestimated_s(struct sim *s)
{
    return finish_few_points_s(s, 1e-4);
}

static double measure_joint_overhead(struct sim *s)
{
    enum { TILES = 1024, JOINT = 4, TILE_S = 3 };
    struct sim_job *j = sim_job_new(s, TILES / 2, 2, 1, 1, 1, true);
    j->point_us = TILE_S * 1000000L;
    j->lanes = 32;
    j->joint_tiles = JOINT;
    disk_submit(s, j->id);
    return finish_s(s) / ((double)TILES / JOINT * TILE_S / (4 * 2));
}

static double measure_storage_gap_s(struct sim *s)
{
    int64_t stored_ms = s->now_ms, gap_ms = 0;
    submit_sweep(s, 20000, 32);
    for (uint64_t points = 0; points < POINTS && s->now_ms < NEVER_MS && !s->failed;) {
        run_for(s, 100);
        gap_ms = s->now_ms - stored_ms > gap_ms ? s->now_ms - stored_ms : gap_ms;
        stored_ms = get_status(s).points_done > points ? s->now_ms : stored_ms;
        points = get_status(s).points_done;
    }
    return (double)gap_ms / 1000;
}

static double measure_setup_overhead(struct sim *s)
{
    submit_sweep(s, 100000, 1)->setup_us = 5000000;
    return finish_s(s) / (POINTS * 0.1 + 4 * 5);
}

/* Returns the largest factor between a stated ETA and the time that was left, for one minute. */
static double measure_eta_factor(struct sim *s)
{
    enum { LOOKS = 240, STEP_MS = 250, KNOWN_FROM = 20 };
    double eta_s[LOOKS], factor = 1;
    const int64_t start_ms = s->now_ms;
    for (int i = 0; i < LOOKS; i++) {
        eta_s[i] = get_status(s).eta_s;
        run_for(s, STEP_MS);
    }
    const double end_s = finish_s(s);
    for (int64_t i = 0; i < LOOKS; i++) {
        const double ratio = eta_s[i] / (end_s - (double)(start_ms + i * STEP_MS) / 1000);
        if (isnan(ratio) && i >= KNOWN_FROM)
            return INFINITY;
        factor = fmax(factor, fmax(ratio, 1 / ratio));
    }
    return factor;
}

static double measure_eta_of_point(struct sim *s)
{
    submit_point(s, 500, s->seed % 2 ? 1e-4 : 1e4);
    return measure_eta_factor(s);
}

static double measure_eta_of_sweep(struct sim *s)
{
    submit_sweep(s, 100000, 32);
    return measure_eta_factor(s);
}

static double measure_eta_beside_starved_worker(struct sim *s)
{
    s->workers[0].starved = 100;
    return measure_eta_of_sweep(s);
}

static double measure_pause_loss_s(struct sim *s)
{
    submit_point(s, 100, 1e-4);
    run_for(s, 50000);
    (void)scheduler_job_pause(s->house.s.queue, s->now_ms, 1, NULL);
    run_for(s, 60000);
    if (get_status(s).points_done > 0)
        sim_fail(s, "the worker has continued during the pause");
    (void)scheduler_job_resume(s->house.s.queue, s->now_ms, 1, NULL);
    return finish_s(s) - 160;
}

/* Pauses the only worker after 50 s of a point of 100 s. Returns the time lost besides the pause.
 */
static double rest_worker(struct sim *s, int64_t seconds, uint32_t holders)
{
    submit_point(s, 100, 1e-4);
    run_for(s, 50000);
    scheduler_worker_pause(s->house.s.queue, s->now_ms, 1, true);
    run_for(s, seconds * 1000);
    if (get_status(s).workers != holders || get_status(s).progress > 0.55)
        sim_fail(s, "a paused worker must sleep, and keep its work for a limited time");
    scheduler_worker_pause(s->house.s.queue, s->now_ms, 1, false);
    return finish_s(s) - 100 - (double)seconds;
}

static double measure_short_rest_s(struct sim *s)
{
    return rest_worker(s, 30, 1);
}

static double measure_long_rest_s(struct sim *s)
{
    return rest_worker(s, 60, 0);
}

static double measure_restart_loss_s(struct sim *s)
{
    submit_sweep(s, 1000000, 100);
    run_for(s, 180000);
    house_kill(s, 1000);
    return finish_s(s) - POINTS / 4.0;
}

static bool has_reported_hang(struct sim *s)
{
    return s->hangs_reported > 0;
}

static double measure_hang_s(struct sim *s)
{
    submit_point(s, POINT_S, 1e4);
    s->jobs[1].poison[s->jobs[1].poison_count++].hangs = true;
    sim_run(s, NEVER_MS, has_reported_hang);
    return (double)(s->now_ms - s->first_lease_ms[1]) / 1000;
}

static bool is_last_job_done(struct sim *s)
{
    return s->disk.jobs[s->job_count].state == JOB_DONE;
}

static double count_traffic(struct sim *s, int64_t point_us)
{
    const uint64_t before = s->bytes_sent;
    disk_submit(s, create_bulky_job(s, 200, point_us)->id);
    if (!sim_run(s, NEVER_MS, is_last_job_done))
        sim_fail(s, "the job does not end");
    return (double)(s->bytes_sent - before);
}

/* The cost of a point varies with the seed, so the link is 2 to 100 times too slow. */
static double measure_traffic(struct sim *s)
{
    const int64_t point_us = 256 >> (3 * (s->seed - 1) % 7);
    const double on_fast_link = count_traffic(s, point_us);
    slow_down_links(s);
    return count_traffic(s, point_us) / on_fast_link;
}

/* One owner has points of 100 s. The other submits a short job when the first point has run for too
 * long to be interrupted, and has too much memory to be suspended. Returns the time from the end of
 * that point to the end of the job. */
static double measure_newcomer_s(struct sim *s)
{
    s->knobs.two_owners = s->knobs.has_slow_jobs = true;
    sim_job_new(s, 4, 1, 1, 1, 1, true)->point_us = 100000000;
    s->jobs[1].memory_percent = 90;
    disk_submit(s, 1);
    run_for(s, 80000);
    struct sim_job *j = sim_job_new(s, 1, 1, 1, 1, 1, true);
    j->point_us = 1000;
    j->build_ms = 2000;
    disk_submit(s, j->id);
    sim_run(s, NEVER_MS, is_last_job_done);
    return (double)(s->now_ms - s->first_lease_ms[1]) / 1000 - 100;
}

/* The first worker sleeps in the middle of the last of some points of 100 s. The second one joins
 * meanwhile, and is given that point. Returns the time lost besides the sleep. */
static double sleep_in_last_point(struct sim *s, int64_t points)
{
    const int64_t awake_ms = 100000 * points - 50000;
    run_for(s, 1000);
    farm_kill(s, 1, awake_ms + 1000);
    struct sim_job *j = sim_job_new(s, 1, 1, 1, (uint32_t)points, 1, true);
    j->point_us = 100000000;
    disk_submit(s, j->id);
    run_for(s, awake_ms);
    farm_stop(s, 0, true);
    run_for(s, 6000);
    farm_stop(s, 0, false);
    const double woken_s = (double)s->now_ms / 1000;
    return finish_s(s) - woken_s - 50;
}

static double measure_sleep_in_tile_s(struct sim *s)
{
    return sleep_in_last_point(s, 1);
}

static double measure_sleep_in_piece_s(struct sim *s)
{
    return sleep_in_last_point(s, 3);
}

static const struct figure figures[] = {
    {"4,000 points of 10 s, estimated at 1 ms, on 64 threads: idle", "%", 15, SIM_WORKERS,
     SIM_THREADS, measure_idle_alone},
    {"the same if 32 points are solved together", "%", 15, SIM_WORKERS, SIM_THREADS,
     measure_idle_in_lanes},
    {"five points of 2 s in one tile, on five workers: until they are done", "s", 3, 5, 1,
     measure_few_points_s},
    {"the same if they were underestimated", "s", 5, 5, 1, measure_few_underestimated_s},
    {"four tiles take no longer than one: time over that of full lanes", "x", 1.1, 4, 2,
     measure_joint_overhead},
    {"tiles of 20 s: longest time in which nothing is stored", "s", 6, 1, 1, measure_storage_gap_s},
    {"a setup of 5 s for each piece: time over that of whole tiles", "x", 1.6, 1, 1,
     measure_setup_overhead},
    {"one point of 500 s, misjudged by 10^4: error of the ETA", "x", 2, 1, 1, measure_eta_of_point},
    {"tiles of 100 s, misjudged by 100: error of the ETA", "x", 2, 2, 2, measure_eta_of_sweep},
    {"the same if one of 4 workers has 1 % of its speed", "x", 4, 4, 1,
     measure_eta_beside_starved_worker},
    {"a point is paused for a minute after 50 s: time lost", "s", 3, 1, 1, measure_pause_loss_s},
    {"its worker is paused for 30 s instead: time lost", "s", 3, 1, 1, measure_short_rest_s},
    {"its worker is paused for longer than it has run: time lost", "s", 53, 1, 1,
     measure_long_rest_s},
    {"the broker restarts during pieces of 100 s: time lost", "s", 10, 2, 2,
     measure_restart_loss_s},
    {"a point hangs, and was overestimated by 10^4: until it is noticed", "s", 6, 1, 1,
     measure_hang_s},
    {"2 MB of results at 0.5 Mbit/s: traffic over that on a fast link", "x", 1.2, 1, 2,
     measure_traffic},
    {"a short job, 2 s to prepare, between long points: until it is done", "s", 3, 1, 1,
     measure_newcomer_s},
    {"a worker sleeps for 6 s, 50 s into a point: time lost", "s", 3, 2, 1,
     measure_sleep_in_tile_s},
    {"the same if that point is a piece of a tile", "s", 6, 2, 1, measure_sleep_in_piece_s},
};

int slow_print_figures(uint64_t seeds)
{
    return figures_print_table(figures, sizeof figures / sizeof *figures, seeds);
}
