#ifndef COMMON_SOLVER_PLAN_STEP_COST_H
#define COMMON_SOLVER_PLAN_STEP_COST_H

#include "common/model/model.h"

/* How the functions in a general ddz change the cost of the two Taylor methods. The second-order
 * method has the cheaper plain steps, but pays more for a switch or a monitored function. */

enum step_kind { /* the last one that applies counts */
                 STEP_PLAIN,
                 STEP_TABULATED, /* a dense table, which the model plan smooths or crosses at a low
                                    order */
                 STEP_MONITORED, /* a function of z or z', such as exp, a root or a quotient */
                 STEP_SEGMENTED, /* w has such a function, and so many segments, each of which ends
                                    a step */
                 STEP_SWITCHED,  /* a kink or a jump that is located during the integration, or a
                                    high power */
};

/* Times, as multiples of those of a plain equation with the same rates. Transparent. */
struct step_cost {
    double model, general;
};

/* z and z' must be the first two states. `has_drive`: the second-order method reads what does not
 * depend on them from the drive w. */
enum step_kind step_cost_classify(const struct model *m, bool has_drive);

/* Transparent. */
struct step_run {
    double folds;       /* the damping rate times the time span */
    double table_share; /* of the steps that end at a breakpoint of a table */
};

struct step_cost step_cost_of(enum step_kind kind, struct step_run run);

#endif
