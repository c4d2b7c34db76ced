#ifndef COMMON_SOLVER_NOISE_PATHS_TIME_SCAN_H
#define COMMON_SOLVER_NOISE_PATHS_TIME_SCAN_H

#include "common/solver/noise/paths/pace.h"
#include "common/solver/noise/scheme/scheme.h"
#include "common/solver/stepping/intervals.h"
#include <math.h>

/* Finds where the functions of time need a step to end, or to be short. The jumps come from the
 * timeline. Two step sizes agree if both pass over a narrow pulse, so no comparison of them can
 * find it. Instead, each guard (stepping/guards.h) must hold over two coarse steps. Interval
 * arithmetic shows that in advance, because it bounds a function between any samples.
 *
 * A guard that also depends on the states is evaluated with their initial values. */

struct timed_guard {
    node_id node;
    enum guard_kind kind;
    bool uses_states;
    bool moves; /* the states shift its pulse in time, so the pulse may occur anywhere */
};

/* The guards that depend on the time. Immutable. */
struct time_functions {
    const struct scheme *scheme;
    /* For a phase a t + b, the node is a, so that the step size follows without a scan. */
    struct timed_guard *phase, *pulse;
    size_t phase_count, pulse_count;
    struct node_list phase_parts, pulse_parts; /* their nodes and subexpressions */
};

/* Borrows the scheme, and adds nodes to its graph. */
void time_functions_init(struct time_functions *f, const struct scheme *s);
void time_functions_fini(struct time_functions *f);

/* A part of the time span, which lasts until the next one begins. */
struct time_piece {
    double begin;
    double step_max; /* for the coarse steps */
    bool begins_with_jump;
};

struct time_scan {
    const struct time_functions *functions;
    const struct variable_values *parameter;
    const double *initial; /* [state_count] */
    double from, to;
    double steps_max; /* coarse */
    struct pace *pace;
    struct value_range *range; /* room for each node of the graph */
};

/* Times that differ by less than half of this are one instant. A function is evaluated this far
 * from a jump, to be safely on one side of it. */
static inline double time_scan_margin(const struct time_scan *s, double time)
{
    return 0x1p-44 * (fabs(time) + fabs(s->from)) + 0x1p-52 * (s->to - s->from);
}

/* Fills `pieces` with those of the span, in their order. */
enum path_outcome time_scan_run(const struct time_scan *scan, struct buf *pieces);

#endif
