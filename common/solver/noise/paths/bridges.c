/* See level.h: the crossings within a step. Each crossing gets a random time from its Brownian
 * bridge. In each *round*, every lane moves to its earliest crossing and fires its events there.
 * After a reset, the end of the step is corrected, and the rest of the step is tested again. */
#include "common/solver/noise/paths/level.h"

#include "common/base/extremes.h"

/* A path is placed this part of a fine step's motion beyond the threshold, so that a condition such
 * as x(end) >= 1 does not depend on rounding. */
#define OVERSHOOT    1e-9
#define ON_THRESHOLD 1e-6 /* standard deviations of a step */
#define EXPONENT_MAX 23   /* no exponential variate is larger */
#define SIMULTANEOUS 1e-6 /* of a step */
#define CROSSING_NS  120

enum { PLACEMENTS_MAX = 4, ROUNDS_PER_THRESHOLD = 4, ROUNDS_MIN = 256 };

struct crossing_round {
    struct level *level;
    double begin;                 /* of the step */
    path_set lanes;               /* those with a crossing in this round */
    size_t threshold[PATH_LANES]; /* that each of them crosses */
    path_row reached;             /* the fraction of the step that lies behind each lane */
    path_row time, old_rate;
};

/* The distance from a threshold over the rest of the step. */
struct bridge {
    double first, last, variance;
};

static struct bridge find_bridge(const struct crossing_round *r, size_t c, uint64_t k)
{
    const struct row_layout *row = &r->level->scheme->row;
    path_row *rows = r->level->rows;
    return (struct bridge){rows[row->distance + c][k], rows[row->end_distance + c][k],
                           rows[row->variance + c][k] * (1 - r->reached[k])};
}

/* ---- the times of crossings ---- */

/* Advances the stream of one lane, as kernel.c does for all. */
static double draw_uniform(struct path_streams *s, uint64_t k)
{
    const uint32_t a = s->word[0][k], b = s->word[1][k], c = s->word[2][k] ^ a;
    const uint32_t d = s->word[3][k] ^ b, sum = a + s->word[3][k];
    s->word[0][k] = a ^ d;
    s->word[1][k] = b ^ c;
    s->word[2][k] = c ^ b << 9;
    s->word[3][k] = d << 11 | d >> 21;
    return ((double)((sum << 7 | sum >> 25) + a) + 0.5) * 0x1p-32;
}

/* By Marsaglia's polar method. */
static double draw_squared_normal(struct path_streams *s, uint64_t k)
{
    for (;;) {
        const double x = draw_uniform(s, k), y = draw_uniform(s, k), square = x * x + y * y;
        if (square < 1)
            return -2 * log(square) * x * x / square;
    }
}

/* Returns the fraction u of the bridge at which it first reaches 0, given that it does. u / (1 - u)
 * has an inverse Gaussian distribution, which is sampled as by Michael, Schucany and Haas (1976).
 */
static double draw_fraction(struct bridge bridge, struct path_streams *s, uint64_t k)
{
    const double a = bridge.first, b = find_greater(fabs(bridge.last), 1e-100 * a);
    if (!(a > 0))
        return 0;
    if (a == DEPARTING) /* the time of the return is unknown, and must differ between the levels */
        return 0.5;
    if (!(bridge.variance > 0))
        return a / (a + b);
    const double y = draw_squared_normal(s, k) * bridge.variance / (2 * a * b);
    const double ratio = 1 + y + sqrt(y * (y + 2));
    return a / (a + (draw_uniform(s, k) * (1 + ratio) > ratio ? b / ratio : b * ratio));
}

static void schedule_crossing(struct crossing_round *r, size_t c, uint64_t k)
{
    struct level *l = r->level;
    const double part = draw_fraction(find_bridge(r, c, k), l->block.streams, k);
    l->fraction[c][k] = r->reached[k] + (1 - r->reached[k]) * find_greater(part, 0);
    l->threshold[c].crossed |= path_bit(k);
    level_count_crossings(l, c, path_bit(k));
    l->mesh->scan.pace->work_ns += CROSSING_NS;
}

/* Selects the earliest crossing of each lane. Returns false if there is none. */
static bool select_crossings(struct crossing_round *r)
{
    const struct level *l = r->level;
    r->lanes = 0;
    for (size_t c = 0; c < l->scheme->watches.moving_count; c++) {
        const path_set crossed = l->threshold[c].crossed & l->threshold[c].watched;
        FOR_PATHS (k, crossed)
            if (!(r->lanes & path_bit(k)) || l->fraction[c][k] < l->fraction[r->threshold[k]][k])
                r->threshold[k] = c;
        r->lanes |= crossed;
    }
    return r->lanes != 0;
}

/* Clears the comparisons without noise that have become false before the selected crossings. A
 * condition with "or" may thus end and begin again within one step. */
static void pass_exits(const struct crossing_round *r)
{
    struct level *l = r->level;
    for (size_t c = 0; c < l->scheme->watches.moving_count; c++)
        FOR_PATHS (k, r->lanes & l->block.holds[c] & l->threshold[c].outside) {
            const struct bridge b = find_bridge(r, c, k);
            const double end = r->reached[k] + (1 - r->reached[k]) * b.first / (b.first - b.last);
            if (b.variance == 0 && end + SIMULTANEOUS < l->fraction[r->threshold[k]][k])
                l->block.holds[c] &= ~path_bit(k);
        }
}

/* ---- the state at a crossing ---- */

/* Asks `locate` to advance a lane, and to remove `gain` times its remaining distance. It does so by
 * the noise, or along the step if the distance has none. */
static void aim_lane(const struct crossing_round *r, uint64_t k, double advance, double gain)
{
    const struct level *l = r->level;
    const size_t c = r->threshold[k];
    const struct bridge b = find_bridge(r, c, k);
    const double miss = gain * (b.first + advance * (b.last - b.first));
    const double share = l->fine_step / l->step;
    if (b.variance > 0)
        l->rows[l->scheme->row.miss + c][k] = miss + OVERSHOOT * sqrt(share * b.variance);
    else if (b.first > 0 && b.last <= 0)
        advance = find_lesser(advance + miss / (b.first - b.last) + OVERSHOOT * share, 1);
    l->rows[l->scheme->row.advance][k] = advance;
}

/* Draws the deviations of the bridged noises from their interpolation (see `locate`), for a
 * crossing after the fraction a of the time h. The tilt has a part a (1 - a) h from the bridge, and
 * a part (a - 1/2)^2 h from the curvature of the distance. Their sum is h/4. */
static void draw_bridges(const struct crossing_round *r, uint64_t k, double a, double h)
{
    struct level *l = r->level;
    const struct scheme *s = l->scheme;
    const size_t c = r->threshold[k];
    const struct bridge b = find_bridge(r, c, k);
    if (s->events.bridged_count == 0)
        return;
    const double variance = find_greater(a * (1 - a) * h, 0);
    for (size_t j = 0; j < s->events.bridged_count; j++) {
        double *deviation = &l->rows[s->row.bridge + s->events.bridged_noise[j]][k];
        *deviation = h > 0 ? sqrt(variance * draw_squared_normal(l->block.streams, k)) : 0;
        if (h > 0 && draw_uniform(l->block.streams, k) < 0.5)
            *deviation = -*deviation;
    }
    l->rows[s->row.tilt_max][k] = sqrt(h) / 2;
    if (s->watches.variate[c] == 0 && b.last < b.first)
        l->rows[s->row.miss + c][k] = h / 4 * h / (b.last - b.first);
}

static void aim_at_crossings(struct crossing_round *r)
{
    struct level *l = r->level;
    FOR_PATHS (k, r->lanes) {
        const double begin = level_find_begin(l, k, r->begin), step = level_find_step(l, k);
        const double margin = mesh_find_margin(level_find_mesh(l, k), begin, step);
        const double first = begin + margin, last = begin + step - margin;
        const double fraction = l->fraction[r->threshold[k]][k], rest = 1 - r->reached[k];
        const double advance = rest > 0 ? (fraction - r->reached[k]) / rest : 0;
        aim_lane(r, k, advance, 1);
        draw_bridges(r, k, advance, find_greater(rest, 0) * step);
        r->reached[k] = fraction;
        r->time[k] = begin + fraction * step;
        l->time[k] = find_lesser(find_greater(r->time[k], first), last);
        l->offset[k] = last - l->time[k];
        l->rows[l->scheme->row.duration][k] = (1 - fraction) * step;
    }
    level_load_lane_times(l);
}

/* The rate of a distance without noise, after a run of `measure`. */
static double read_rate(const struct level *l, size_t c, uint64_t k)
{
    return l->results[l->scheme->watches.distance.count + l->scheme->sde.peak.count + c][k];
}

/* A lane that falls short of a curved threshold tries again, and aims as far beyond it. */
static void move_to_crossings(struct crossing_round *r)
{
    struct level *l = r->level;
    const struct scheme *s = l->scheme;
    path_set short_lanes = r->lanes;
    aim_at_crossings(r);
    for (int placement = 1; short_lanes != 0; placement++) {
        level_run(l, s->events.locate);
        l->kernel->copy(l->rows, l->results, s->sde.size, short_lanes);
        l->kernel->copy(l->rows + s->row.increment, l->results + s->sde.size,
                        s->sde.model->noise->count, short_lanes);
        instant_measure(l, short_lanes);
        FOR_PATHS (k, short_lanes) {
            const size_t c = r->threshold[k];
            l->rows[s->row.miss + c][k] = 0;
            draw_bridges(r, k, 0, 0);
            if (l->rows[s->row.distance + c][k] > 0 && placement < PLACEMENTS_MAX)
                aim_lane(r, k, 0, 2);
            else
                short_lanes &= ~path_bit(k);
        }
    }
    FOR_PATHS (k, r->lanes) {
        l->block.holds[r->threshold[k]] |= path_bit(k);
        l->threshold[r->threshold[k]].crossed &= ~path_bit(k);
        r->old_rate[k] = read_rate(l, r->threshold[k], k);
    }
    l->kernel->copy(l->rows + s->row.old_state, l->rows, s->sde.size + s->watches.moving_count,
                    r->lanes);
}

/* ---- after the events ---- */

/* A noisy variable that stays on its threshold crosses it again at once, infinitely often. */
static void detect_endless_events(const struct crossing_round *r)
{
    struct level *l = r->level;
    const struct scheme *s = l->scheme;
    path_set stuck = 0;
    FOR_PATHS (k, r->lanes & *l->block.live) {
        const size_t c = r->threshold[k];
        const double distance = l->rows[s->row.distance + c][k];
        const double gap = distance == l->rows[s->row.old_distance + c][k] ? 0 : distance;
        if (gap * gap < ON_THRESHOLD * ON_THRESHOLD * l->rows[s->row.variance + c][k]) {
            stuck |= path_bit(k);
            l->block.holds[c] |= path_bit(k);
        }
    }
    for (size_t i = 0; stuck != 0 && i < s->watches.count; i++) {
        const struct watch *w = &s->watches.watch[i];
        if (w->is_noisy && w->counts_repetitions &&
            (l->events.state[i].has_fired & stuck & events_evaluate(&l->events, i)) != 0)
            l->outcome = PATHS_ENDLESS_EVENT;
    }
}

/* A body that rebounds has left the wall, even if its next flight is shorter than a step. */
static void release_rebounds(const struct crossing_round *r, path_set reset)
{
    struct level *l = r->level;
    FOR_PATHS (k, reset) {
        const size_t c = r->threshold[k];
        const double old_distance = l->rows[l->scheme->row.old_distance + c][k];
        if (read_rate(l, c, k) * r->old_rate[k] < 0 && find_bridge(r, c, k).first >= old_distance)
            l->block.holds[c] &= ~path_bit(k);
    }
}

/* A bridge that the resets have hardly moved keeps its earlier verdict. Testing it again would give
 * it a second chance to cross. */
static void test_again(struct crossing_round *r, size_t c, uint64_t k)
{
    struct level *l = r->level;
    const struct bridge b = find_bridge(r, c, k);
    const double old = l->rows[l->scheme->row.old_distance + c][k], shift = b.first - old;
    const bool was_crossed = (l->threshold[c].crossed & path_bit(k)) != 0;
    if (c != r->threshold[k] && old > 0 && 4 * shift * shift < b.variance &&
        (was_crossed || b.last > 0))
        return;
    const double exponent = 2 * b.first * b.last / b.variance;
    l->threshold[c].crossed &= ~path_bit(k);
    if (b.first > 0 && (b.last <= 0 || (exponent < EXPONENT_MAX &&
                                        draw_uniform(l->block.streams, k) < exp(-exponent))))
        schedule_crossing(r, c, k);
}

static void resume_step(struct crossing_round *r, path_set reset)
{
    struct level *l = r->level;
    const struct scheme *s = l->scheme;
    release_rebounds(r, reset);
    level_run(l, s->events.resume);
    l->kernel->copy(l->rows + s->row.end_state, l->results, s->sde.size + s->watches.moving_count,
                    reset);
    for (size_t c = 0; c < s->watches.moving_count; c++) {
        struct threshold_work *t = &l->threshold[c];
        const double *zero = l->rows[s->row.variate], *last = l->rows[s->row.end_distance + c];
        t->outside = l->kernel->find_less(zero, last);
        if (l->points != NULL) /* no lane may depend on the resets of another */
            t->entered = (t->entered & ~reset) | (l->kernel->find_less(last, zero) & reset);
        else if ((reset & ~t->watched) != 0)
            t->entered = l->kernel->find_less(last, zero);
        FOR_PATHS (k, reset & t->watched & ~l->block.holds[c])
            test_again(r, c, k);
    }
}

void bridges_cross(struct level *l, double time)
{
    const size_t moving = l->scheme->watches.moving_count;
    struct crossing_round r; /* only the lanes with crossings are initialised */
    r.level = l;
    r.begin = time;
    FOR_PATHS (k, l->interrupted)
        r.reached[k] = 0;
    for (size_t c = 0; c < moving; c++)
        FOR_PATHS (k, l->threshold[c].crossed)
            schedule_crossing(&r, c, k);
    for (size_t rounds = 0; l->outcome == PATHS_DONE && select_crossings(&r); rounds++) {
        pass_exits(&r);
        instant_begin(l, 0);
        move_to_crossings(&r);
        const path_set reset = instant_fire(l, r.lanes, r.time);
        detect_endless_events(&r);
        if (reset != 0)
            resume_step(&r, reset);
        if (rounds > ROUNDS_MIN + ROUNDS_PER_THRESHOLD * moving)
            l->outcome = PATHS_DIVERGED;
        if (!pace_continue(l->mesh->scan.pace, 0))
            l->outcome = PATHS_CANCELLED;
    }
}
