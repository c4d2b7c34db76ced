#ifndef COMMON_SOLVER_OBSERVERS_TIME_AVERAGE_H
#define COMMON_SOLVER_OBSERVERS_TIME_AVERAGE_H

#include <stdbool.h>
#include <stddef.h>

/* The statistical error of a time average: how far the mean of a signal over a window may be from
 * its limit for an infinitely long window. It serves regular, chaotic and noisy motion alike.
 *
 * A *record* has the means of the signal over equal blocks of the window, so its size does not
 * depend on the window's length. The weights of the blocks overlap: they are quadratic B-splines,
 * reflected at the ends of the window. With sharp edges, an oscillation whose period nearly divides
 * the length of a block would look like a slow drift.
 *
 * A *position* is a time in the window, measured in blocks from its beginning. Transparent. */

enum {
    TIME_AVERAGE_BLOCKS = 64,
    TIME_AVERAGE_MOMENTS = 3,
    TIME_AVERAGE_FLOOR = 4,           /* tolerances, for the bias that the steps cause */
    TIME_AVERAGE_EVENTS_MIN = 16,     /* a smaller count has an infinite error, unless it is 0 */
    TIME_AVERAGE_NO_EVENTS_ERROR = 3, /* the rule of three */
};

struct time_average {
    double begin, scale; /* position = (time - begin) scale */
    double block[TIME_AVERAGE_BLOCKS];
    double low[2], high[2]; /* the range of the signal in each half of the window */
    double events;          /* of a count */
    /* If the motion has closed into a cycle, `limit` is the mean over that cycle, and `total` the
     * integral over the window. The blocks may then have gaps. */
    bool has_limit;
    double limit, total;
};

/* Starts an empty record. The window runs backward if end < begin. */
void time_average_start(struct time_average *a, double begin, double end);

static inline double time_average_locate(const struct time_average *a, double time)
{
    return (time - a->begin) * a->scale;
}

/* Adds the signal between two positions within the window, as a polynomial on [0, 1]. A polynomial
 * of degree 0 is the signal's mean there. Returns the integral. */
double time_average_add_piece(struct time_average *a, double from, double to, const double *c,
                              int degree);

/* The same for a caller that sums many pieces within one block. moment[k] is the integral of the
 * signal times u^k, where u runs from 0 to 1 through the block. */
void time_average_add_moments(struct time_average *a, size_t block,
                              const double moment[TIME_AVERAGE_MOMENTS], double low, double high);

/* Adds events to the record of a count, whose signal is the number of events per block. */
void time_average_add_events(struct time_average *a, double position, double count);

/* What the integration contributes to the error of a mean. */
struct time_average_accuracy {
    double peak; /* the largest magnitude of the signal during the whole run */
    double tolerance, atol;
    double known_error; /* a further error of the mean, such as that of the steps */
    bool is_square;     /* the tolerances apply to the root of the signal, as for rms */
};

/* Both return the error for a complete record: of the mean, or of the number of events. It is
 * infinite if the window is not stationary. */
double time_average_find_mean_error(const struct time_average *a,
                                    const struct time_average_accuracy *accuracy);
double time_average_find_count_error(const struct time_average *a, double tolerance);

/* ---- for combinations of records ---- */

/* Adds a multiple of the blocks of another record. */
void time_average_add_record(struct time_average *a, double factor,
                             const struct time_average *other);

/* What the tests of stationarity need to know about a signal, besides its blocks. */
struct time_average_scales {
    double floor;  /* the error of the integration */
    double range;  /* of the signal in the later half of the window */
    bool is_faint; /* the signal hardly changes in the window, compared with its peak */
};

struct time_average_scales time_average_find_scales(const struct time_average *a,
                                                    const struct time_average_accuracy *accuracy);

/* Returns the error of the mean of the blocks. The thresholds of the tests are multiplied by
 * `lenience`, which is normally 1. */
double time_average_find_error(const struct time_average *a, const struct time_average_scales *s,
                               double lenience);

/* The same without a floor, and without any test. */
double time_average_find_fluctuation(const struct time_average *a);

#endif
