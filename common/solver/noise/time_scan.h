#ifndef COMMON_SOLVER_NOISE_TIME_SCAN_H
#define COMMON_SOLVER_NOISE_TIME_SCAN_H

#include "common/solver/noise/intervals.h"
#include "common/solver/noise/pace.h"
#include "common/solver/noise/watches.h"
#include <math.h>

/* Finds where the given functions of time need a step to end, or to be short. Two step sizes agree
 * if both pass over a narrow pulse, so no comparison of them can find it. Interval arithmetic can,
 * because it bounds a function between any samples. */

/* The functions of time in the equations, conditions and signals. Immutable. */
struct time_functions {
    const struct model *model;
    struct node_list *indicator; /* each ends with a node that is constant between its jumps */
    size_t indicator_count;
    struct node_list tables;      /* their breakpoints end steps too */
    struct node_list frequencies; /* point nodes, of the sines and cosines of a t + b */
    struct node_list pulses;      /* all other nodes that may rise and fall quickly */
    struct node_list constants;   /* what the tables and the frequencies need */
    struct node_list pulse_parts; /* what the pulses need */
};

void time_functions_init(struct time_functions *f, const struct sde *e, const struct watches *w);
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
