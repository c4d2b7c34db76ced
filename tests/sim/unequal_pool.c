/* Figures of pools whose workers differ in speed by up to 10,000 times, because their processors
 * are slow or they get little of them. Any worker may join late. Each seed draws a pool and a job,
 * which is then solved by the whole pool and by its fastest worker alone. */
#include "tests/sim/sim.h"

#include "common/simd/lanes.h"
#include <math.h>
#include <stdio.h>

/* No pool may take longer than this multiple of its fastest worker's time, plus the allowance. */
constexpr double TIME_FACTOR = 1.3;
constexpr double ALLOWANCE_S = 5;
/* The job is submitted when the workers that are not late have joined. */
constexpr int64_t SUBMIT_MS = 3000;
/* The clock of a simulation stops here, long after every bound. */
constexpr int64_t PATIENCE_MS = 2000000;
/* The estimated time is read so often, up to so many times. */
constexpr int64_t LOOK_MS = 250;
constexpr size_t LOOKS_MAX = 2000;
/* In the last five seconds, single tiles decide the end. */
constexpr size_t LAST_LOOKS = 20;

enum kind { SHORT_TILES, LARGE_RESULTS, SLOW_TILES, LONG_POINTS, LINES, JOINT_TILES, KINDS };

static const char *const kind_names[KINDS] = {
    "short tiles", "large results", "slow tiles", "long points", "lines", "joint tiles",
};

struct member {
    uint32_t threads, slow, starved;
    int64_t join_ms; /* after the submission; 0: before it */
};

/* The first member has the fastest threads, and no other has more of them. */
struct plan {
    uint64_t seed;
    enum kind kind;
    double work_s; /* on one thread of the first member */
    uint32_t count;
    struct member members[SIM_WORKERS];
};

struct outcome {
    double seconds;
    uint32_t etas, good_etas; /* after a fifth of the time; those within a factor of 1.5 */
    bool has_failed;
};

static double draw_logarithmic(struct sim *s, double least, double most)
{
    return least * pow(most / least, dice_below(s, 10001) / 10000.0);
}

static double compute_speed(const struct member *m)
{
    return (double)m->threads / m->slow / m->starved;
}

static struct member draw_slow_member(struct sim *s, uint32_t threads, double factor)
{
    const double starved = pow(factor, dice_below(s, 3) / 2.0);
    return (struct member){.threads = 1 + dice_below(s, threads),
                           .slow = (uint32_t)lround(factor / starved),
                           .starved = (uint32_t)lround(starved)};
}

/* With `is_minute`, all workers are there from the start, and need a minute at their total speed.
 */
static struct plan draw_plan(uint64_t seed, bool is_minute)
{
    struct sim *s = sim_create(~seed, false);
    struct plan p = {.seed = seed, .kind = (enum kind)(seed % KINDS)};
    const double range = draw_logarithmic(s, 3, 10000);
    const double least = dice_below(s, 2) ? 1 : range;
    const uint32_t threads = 1 + dice_below(s, SIM_THREADS);
    const double alone_s = draw_logarithmic(s, 1, 100);
    const bool has_late = !is_minute && dice_below(s, 2);
    p.count = 2 + dice_below(s, SIM_WORKERS - 1);
    p.members[0] = (struct member){threads, 1, 1, 0};
    for (uint32_t i = 1; i < p.count; i++)
        p.members[i] = draw_slow_member(s, threads, draw_logarithmic(s, least, range));
    for (uint32_t i = 0; i < p.count; i++) {
        if (has_late && dice_below(s, 2))
            p.members[i].join_ms = dice_between(s, 1, (int64_t)(1000 * alone_s));
        p.work_s += 60 * compute_speed(&p.members[i]);
    }
    if (is_minute)
        p.kind = seed % 2 == 0 ? SHORT_TILES : SLOW_TILES;
    else
        p.work_s = alone_s * threads;
    sim_destroy(s);
    return p;
}

static struct sim_job *create_job(struct sim *s, enum kind kind, bool is_minute)
{
    switch (kind) {
    case SHORT_TILES:
        return sim_job_new(s, (uint32_t)draw_logarithmic(s, is_minute ? 100 : 2, 200), 4, 1, 4, 1,
                           true);
    case LARGE_RESULTS:
        return sim_job_new(s, (uint32_t)draw_logarithmic(s, 8, 32), 4, 30, 100, 2, true);
    case SLOW_TILES:
        return sim_job_new(s, (uint32_t)draw_logarithmic(s, is_minute ? 8 : 1, 24), 1, 4, 64, 1,
                           true);
    case LINES:
        return sim_job_new(s, 1 + dice_below(s, 4), 1, 1 + dice_below(s, 6), 64, 1, true);
    default:
        return sim_job_new(s, (uint32_t)draw_logarithmic(s, 1, 64), 1, 1, 1, 1, true);
    }
}

/* The job depends on the seed alone, so it is the same for the pool and for its fastest worker. */
static void submit_job(struct sim *s, const struct plan *p, bool is_minute)
{
    s->dice.state = p->seed;
    struct sim_job *j = create_job(s, p->kind, is_minute);
    j->joint_tiles = p->kind == JOINT_TILES ? 4 : 1;
    j->point_us = (int64_t)ceil(1e6 * p->work_s / (double)job_points(&j->shape));
    j->misjudged = draw_logarithmic(s, 0.01, 100);
    j->cost_is_guess = dice_below(s, 2);
    j->has_checkpoints = p->kind == SLOW_TILES;
    j->lanes = p->kind == SLOW_TILES && dice_below(s, 2) ? 1 : LANES;
    if (p->kind == LINES)
        sim_carry_lines(j, 64);
    disk_submit(s, j->id);
}

/* Neither the order of joining nor that of the simulator's table favours the fastest worker. */
static struct sim *start_pool(const struct plan *p, uint32_t count)
{
    struct sim *s = figures_begin(p->seed, 0, 0);
    if (p->kind == LARGE_RESULTS) { /* the budget is eight results, as with the largest tiles */
        house_kill(s, -1);
        s->knobs.storage_bytes = 8 * 75000;
        s->knobs.group_ms = 150;
        house_boot(s);
    }
    s->knobs.has_slow_jobs = true;
    s->worker_count = count;
    for (uint32_t i = 0; i < count; i++) {
        const struct member *m = &p->members[(i + p->seed) % count];
        struct sim_worker *w = &s->workers[i];
        *w = (struct sim_worker){
            .threads = m->threads, .slow = m->slow, .starved = m->starved, .next_ms = INT64_MAX};
        snprintf(w->host, sizeof w->host, "host-%u", i);
        sim_at(s, m->join_ms > 0 ? SUBMIT_MS + m->join_ms : dice_between(s, 1000, 1500), EV_START,
               i, 0);
    }
    sim_run(s, SUBMIT_MS, nullptr);
    return s;
}

static bool is_done(struct sim *s)
{
    const struct job_entry *j = job_find(s->house.s.queue, 1);
    return j != nullptr && j->state == JOB_DONE;
}

static struct outcome solve_job(const struct plan *p, uint32_t workers, bool is_minute)
{
    struct sim *s = start_pool(p, workers);
    double eta_s[LOOKS_MAX];
    size_t looks = 0;
    submit_job(s, p, is_minute);
    while (looks < LOOKS_MAX && !sim_run(s, s->now_ms + LOOK_MS, is_done) && !s->failed) {
        struct queue_job_info info = {.eta_s = NAN};
        (void)scheduler_job_info(s->house.s.queue, s->now_ms, 1, &info);
        eta_s[looks++] = info.eta_s;
    }
    sim_run(s, PATIENCE_MS, is_done);
    struct outcome o = {.seconds = (double)(s->now_ms - SUBMIT_MS) / 1000};
    for (size_t i = looks / 5; i + LAST_LOOKS < looks; i++) {
        const double ratio = eta_s[i] / (o.seconds - (double)(i + 1) * LOOK_MS / 1000);
        o.etas++;
        o.good_etas += ratio >= 1 / 1.5 && ratio <= 1.5;
    }
    sim_run(s, s->now_ms + 3000, nullptr); /* until the copies have been dropped */
    judge_end(s);
    o.has_failed = !figures_end(s);
    return o;
}

static int print_delays(uint64_t seeds)
{
    double worst[KINDS] = {};
    int missed = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        const struct plan p = draw_plan(seed, false);
        const struct outcome alone = solve_job(&p, 1, false), all = solve_job(&p, p.count, false);
        const double delay_s = all.seconds - TIME_FACTOR * alone.seconds;
        if (delay_s > ALLOWANCE_S)
            printf("seed %llu, %s: %.1f s, but %.1f s alone\n", (unsigned long long)seed,
                   kind_names[p.kind], all.seconds, alone.seconds);
        worst[p.kind] = fmax(worst[p.kind], delay_s);
        missed += alone.has_failed + all.has_failed;
    }
    for (enum kind kind = 0; kind < KINDS; kind++) {
        char what[80];
        snprintf(what, sizeof what, "%s: time beyond %.1f x the fastest worker's", kind_names[kind],
                 TIME_FACTOR);
        missed += figures_report(what, worst[kind], ALLOWANCE_S, "s");
    }
    return missed;
}

static int print_minutes(uint64_t seeds)
{
    double unused = 0, etas = 0, good_etas = 0;
    int missed = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        const struct plan p = draw_plan(seed, true);
        const struct outcome o = solve_job(&p, p.count, true);
        unused = fmax(unused, 1 - 60 / o.seconds);
        etas += o.etas;
        good_etas += o.good_etas;
        missed += o.has_failed;
    }
    return missed +
           figures_report("jobs of a minute: unused part of the pool's speed", 100 * unused, 20,
                          "%") +
           figures_report("the same: ETAs after a fifth that are wrong by 1.5 x",
                          100 * (1 - good_etas / etas), 5, "%");
}

int unequal_pool_print_figures(uint64_t seeds)
{
    return print_delays(seeds) + print_minutes((seeds + 9) / 10);
}
