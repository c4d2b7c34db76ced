#ifndef COMMON_SOLVER_NOISE_SCHEME_KERNEL_H
#define COMMON_SOLVER_NOISE_SCHEME_KERNEL_H

#include "common/base/buf.h"
#include "common/model/noise.h"
#include "common/simd/bits.h"
#include "common/simd/isa.h"

/* The loops over the 64 paths of a block, compiled once per instruction set. A *row* has a number
 * for each path, and a *set* has a bit. */

#define PATH_LANES NOISE_BLOCK_PATHS
#define ALL_PATHS  UINT64_MAX

typedef double path_row[PATH_LANES];
typedef uint64_t path_set;

/* Visits the lanes k that are in the set at the start of the loop. */
// NOLINTBEGIN(bugprone-macro-parentheses)
#define FOR_PATHS(k, set)                                                                          \
    for (path_set rest_##k = (set), k;                                                             \
         rest_##k != 0 && (k = (path_set)__builtin_ctzll(rest_##k), true);                         \
         rest_##k &= rest_##k - 1)
// NOLINTEND(bugprone-macro-parentheses)

static inline path_set path_bit(uint64_t lane)
{
    return UINT64_C(1) << lane;
}

/* Returns owned rows of zeros. */
static inline path_row *path_rows_create(size_t count)
{
    return mem_alloc_aligned(64, count * sizeof(path_row));
}

/* Returns number `index` of the sequence of Steele, Lea and Flood's SplitMix64 (2014). */
static inline uint64_t split_mix(uint64_t seed, uint64_t index)
{
    return bits_mix(seed + 0x9e3779b97f4a7c15 * index);
}

/* Blackman and Vigna's xoshiro128++ (2021), with one stream for each path. */
struct path_streams {
    _Alignas(64) uint32_t word[4][PATH_LANES];
};

/* What a step did to the distance from a threshold, which is positive before the crossing. */
struct bridge_test {
    path_set entered; /* it fell to 0 or below */
    path_set touched; /* the Brownian bridge between its two values reached 0 */
    path_set outside; /* it ended above 0, or has no value */
};

/* Weighted sums over the steps for the rate of one state; see survey.h. */
struct rate_sums {
    path_row first, previous;           /* rates */
    path_row sum, squares;              /* of the rate minus the first one */
    path_row changes;                   /* squared */
    path_row magnitude, largest_spread; /* of the state, and of its difference between paths */
};

struct rate_sample {
    const double *state, *rate, *probe; /* rows; `probe` is the rate somewhere within the step */
    path_set live;                      /* not empty */
    double weight;
    bool follows_jump;
};

#define RATE_ROUNDING 1e-12 /* a rate may be negative by this share of the total rate */

/* One round of Gillespie's direct method; see direct.h. */
struct jump_round {
    _Alignas(64) path_row time; /* it advances to the next event, but not beyond `end` */
    path_row horizon;           /* nor beyond this, where it has no event (thinning.h) */
    path_row target;            /* the random number below the total rate that made the choice */
    path_row next_mark;
    int64_t choice[PATH_LANES]; /* the next channel; rate_count in the lanes without an event */
    double end, negligible_rate;
    /* The rates, which are overwritten, are followed by the signals of the means and the peaks. */
    path_row *rate;
    path_row *sum; /* the integrals of the means, and then the peaks */
    size_t rate_count, mean_count, peak_count;
    path_set halted, passed_mark; /* the time has reached `end`; or `next_mark` */
    path_set invalid;             /* a rate is negative, infinite or undefined */
};

struct noise_kernel {
    /* These fill 2 `pairs` rows with normal variates, and `count` with exponential ones. */
    void (*draw_normal)(struct path_streams *streams, path_row *to, size_t pairs, double deviation);
    void (*draw_exponential)(struct path_streams *streams, path_row *to, size_t count);
    /* Fills rows[index[j]] with value[j * stride], for j < count. */
    void (*broadcast)(path_row *rows, const uint32_t *index, size_t count, const double *value,
                      size_t stride);
    /* Copies the given lanes of `count` rows. */
    void (*copy)(path_row *to, path_row *from, size_t count, path_set lanes);
    /* Sets `count` rows to the sum of four consecutive groups of as many rows. */
    void (*add_four)(path_row *to, path_row *from, size_t count);
    path_set (*find_less)(const double *a, const double *b);
    /* Returns the lanes in which one of the rows is NaN, or too large to be squared. */
    path_set (*find_unbounded)(path_row *rows, size_t count);
    struct bridge_test (*test_bridge)(const double *before, const double *after,
                                      const double *variance, const double *exponential);
    void (*add_rate)(struct rate_sums *sums, const struct rate_sample *sample);
    void (*choose_jumps)(struct path_streams *streams, struct jump_round *round);
    path_set (*find_equal)(const int64_t *choice, int64_t value);
};

ISA_DECLARE(noise_kernel)

#endif
