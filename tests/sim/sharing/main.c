/* Plays seeds of the shared queue and compares the results with what the scheduler promises. */
#include "tests/sim/sharing/sharing.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define URGENT_MOST_S  2.0
#define SHARE_LEAST    0.8
#define SHARE_MOST     1.2
#define ETA_GOOD_LEAST 0.95

/* No pool may take longer than this multiple of its fastest worker's time, plus the allowance. */
constexpr double TIME_FACTOR = 1.3;
constexpr double ALLOWANCE_S = 5;

static const char usage[] =
    "usage: sharing [steep|unequal] SEEDS [FIRST]\n"
    "Plays SEEDS scenarios from seed FIRST (default 1). A single scenario "
    "is shown job by job.\nsteep: a small job in which a few tiles have most of the cost.\n"
    "unequal: one job on very unequal workers, compared with the fastest one alone.\n";

static bool parse_count(const char *text, uint64_t *count)
{
    char *end;
    *count = strtoull(text, &end, 10);
    return *text >= '1' && *text <= '9' && *end == '\0';
}

static struct outcome play_seed(uint64_t seed, bool is_steep, bool verbose)
{
    struct scenario s;
    (is_steep ? scenario_init_steep : scenario_init)(&s, seed);
    const struct outcome o = play_scenario(&s, verbose);
    printf("seed %" PRIu64 ": %4u workers, %2u owners, %7" PRIu64 " tiles: urgent %.2f s, shares "
           "%3.0f to %3.0f %%, ETA %5.1f %%, abandoned %.2f %%\n",
           seed, s.worker_count, s.owner_count, o.tiles, o.urgent_s, 100 * o.share_least,
           100 * o.share_most, 100.0 * o.etas_good / o.etas, 100 * o.wasted);
    fflush(stdout);
    scenario_fini(&s);
    return o;
}

static const char *verdict(bool kept)
{
    return kept ? "" : "  MISSED";
}

static struct outcome play_unequal(uint64_t seed, bool is_alone, bool verbose)
{
    struct scenario s;
    scenario_init_unequal(&s, seed, is_alone);
    const struct outcome o = play_scenario(&s, verbose);
    scenario_fini(&s);
    return o;
}

static bool judge_unequal(uint64_t first, uint64_t seeds)
{
    double worst_s = 0;
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        const struct outcome alone = play_unequal(seed, true, seeds == 1);
        const struct outcome all = play_unequal(seed, false, seeds == 1);
        const double delay_s = all.end_s - TIME_FACTOR * alone.end_s;
        if (delay_s > ALLOWANCE_S || seeds == 1)
            printf("seed %" PRIu64 ": %.1f s, and %.1f s alone\n", seed, all.end_s, alone.end_s);
        worst_s = fmax(worst_s, delay_s);
    }
    printf("a pool takes at most %.2f s beyond %.1f times its fastest worker's time (bound: %.0f s)"
           "%s\n",
           worst_s, TIME_FACTOR, ALLOWANCE_S, verdict(worst_s <= ALLOWANCE_S));
    return worst_s <= ALLOWANCE_S;
}

int main(int argc, char **argv)
{
    uint64_t seeds, first = 1;
    const bool is_steep = argc > 1 && strcmp(argv[1], "steep") == 0;
    const bool is_unequal = argc > 1 && strcmp(argv[1], "unequal") == 0;
    argc -= is_steep || is_unequal;
    argv += is_steep || is_unequal;
    if (argc < 2 || argc > 3 || !parse_count(argv[1], &seeds) ||
        (argc == 3 && !parse_count(argv[2], &first))) {
        fputs(usage, stderr);
        return 2;
    }
    if (is_unequal)
        return judge_unequal(first, seeds) ? 0 : 1;
    struct outcome all = {.share_least = 1, .share_most = 1};
    for (uint64_t seed = first; seed < first + seeds; seed++) {
        const struct outcome o = play_seed(seed, is_steep, seeds == 1);
        all.urgent_s = fmax(all.urgent_s, o.urgent_s);
        all.share_least = fmin(all.share_least, o.share_least);
        all.share_most = fmax(all.share_most, o.share_most);
        all.etas += o.etas;
        all.etas_good += o.etas_good;
    }
    bool urgent = all.urgent_s <= URGENT_MOST_S;
    bool fair = all.share_least >= SHARE_LEAST && all.share_most <= SHARE_MOST;
    bool eta = all.etas_good >= ETA_GOOD_LEAST * all.etas;
    printf("an urgent job starts after at most %.2f s (bound: %.0f s)%s\n", all.urgent_s,
           URGENT_MOST_S, verdict(urgent));
    printf("owners get %.1f to %.1f %% of an equal share (bounds: %.0f to %.0f %%)%s\n",
           100 * all.share_least, 100 * all.share_most, 100 * SHARE_LEAST, 100 * SHARE_MOST,
           verdict(fair));
    printf("%.1f %% of %u ETAs are within a factor of 2 (bound: %.0f %%)%s\n",
           100.0 * all.etas_good / all.etas, all.etas, 100 * ETA_GOOD_LEAST, verdict(eta));
    return urgent && fair && eta ? 0 : 1;
}
