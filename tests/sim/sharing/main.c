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

static const char usage[] =
    "usage: sharing [steep] SEEDS [FIRST]\n"
    "Plays SEEDS scenarios from seed FIRST (default 1). A single scenario "
    "is shown job by job.\nsteep: a small job in which a few tiles have most of the cost.\n";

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

int main(int argc, char **argv)
{
    uint64_t seeds, first = 1;
    const bool is_steep = argc > 1 && strcmp(argv[1], "steep") == 0;
    argc -= is_steep;
    argv += is_steep;
    if (argc < 2 || argc > 3 || !parse_count(argv[1], &seeds) ||
        (argc == 3 && !parse_count(argv[2], &first))) {
        fputs(usage, stderr);
        return 2;
    }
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
