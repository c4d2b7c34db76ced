#ifndef COMMON_SOLVER_NOISE_SCHEME_DRAWS_H
#define COMMON_SOLVER_NOISE_SCHEME_DRAWS_H

#include "common/model/evaluator.h"
#include "common/solver/noise/scheme/kernel.h"

/* The random numbers of initial conditions and resets. An event that needs some has a hidden state
 * that counts its draws, and a draw is a hash of that state. The n-th occurrence of the event thus
 * gets the same numbers with both step sizes (common reaction paths: Rathinam, Sheppard and
 * Khammash 2010). Transparent, and immutable after draws_init.
 *
 * Each random event has a *clock*: a hidden state that falls at the event's rate. With steps, the
 * clock starts from an exponential variate, and the event has the ordinary condition clock < 0. The
 * direct method uses only the rate. */

struct event_draws {
    size_t counter, clock; /* states, or 0 if the event has none */
    size_t *variate;       /* the states that receive a random number before its resets */
    size_t variate_count;
};

struct draws {
    const struct model *model;
    struct event_draws *event; /* [event_count] */
    struct evaluator *start;   /* the random initial conditions, or NULL */
    bool has_running_clocks;
};

/* Adds the hidden states to the model, and borrows it. */
void draws_init(struct draws *d, struct model *m, bool has_steps);
void draws_fini(struct draws *d);

/* Starts the counters and the clocks of a new block of paths, and draws their initial values.
 * `rows` are the states. The streams do not advance. */
void draws_start(const struct draws *d, const struct path_streams *streams,
                 const struct variable_values *parameter, path_row *rows);

/* Draws the numbers that the resets of an event read. */
void draws_prepare_reset(const struct draws *d, size_t event, path_set lanes, path_row *rows);

#endif
