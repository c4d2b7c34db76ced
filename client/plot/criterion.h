#ifndef CLIENT_PLOT_CRITERION_H
#define CLIENT_PLOT_CRITERION_H

#include <stdbool.h>
#include <stddef.h>

/* Stability criteria: recognises the outputs whose value tells stable from unstable (Floquet
 * theory; Magnus and Winkler, Hill's Equation, section 1.2). The command, the Python package and
 * the browser page all use this module. Pure. */

enum criterion_kind {
    CRITERION_NONE,
    CRITERION_TRACE,  /* a multiple of the trace: stable where |value| <= level */
    CRITERION_FLAG,   /* `stable`: 1, -1, or 0 for undecided */
    CRITERION_GROWTH, /* `mu`: stable where value <= 0 */
};

struct criterion {
    enum criterion_kind kind;
    double level;
    /* False for the trace of a damped equation, and for the trace of a propagator over a time that
     * need not be a period: |trace| = 2 is then only a contour line. */
    bool decisive;
    bool is_centred; /* a Lyapunov exponent, whose sign matters; its kind is CRITERION_NONE */
    bool has_labels; /* it calls repeats, or argmin or argmax over an index; of the same kind */
};

/* Returns the criterion that an output's expression represents. */
struct criterion criterion_of(const char *expression, bool damped);

struct job;

/* The same for an output of a job. */
struct criterion criterion_of_output(const struct job *job, size_t output);

/* Whether the job is one undamped linear oscillator, which is stable where |trace| < 2. */
bool criterion_trace_decides(const struct job *job);

/* Returns the index of the criterion that gives the most accurate boundary, or `count` if none
 * gives one. */
size_t criterion_choose(const struct criterion *criteria, size_t count);

/* Returns the legend text of the criterion's contour line. */
const char *criterion_label(const struct criterion *c);

/* Whether a value lies in the stable range of a trace or a growth rate. */
static inline bool criterion_is_stable(const struct criterion *c, double value)
{
    if (c->kind == CRITERION_GROWTH)
        return value <= 0;
    return c->kind == CRITERION_TRACE && value >= -c->level && value <= c->level;
}

#define CRITERION_BOUNDARY "stability boundary"

#endif
