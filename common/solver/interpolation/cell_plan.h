#ifndef COMMON_SOLVER_INTERPOLATION_CELL_PLAN_H
#define COMMON_SOLVER_INTERPOLATION_CELL_PLAN_H

#include "common/solver/interpolation/cell_fit.h"
#include "common/solver/majorant/majorant.h"

/* Decides all cells of one plane of a linear chart. A bound (majorant/majorant.h) gives the nodes
 * that a cell needs, before any is solved. A cell is fitted only if that saves time, and is halved
 * if that saves more. Costs are in integrated points. Transparent. */

struct cell_plan {
    struct cell_tree tree; /* its fits are those of cell_fit.h */
    struct node_solver solver;
    struct majorant *majorant;
    double share;         /* the cost of the latest plane, over that of integrating its points */
    double points;        /* of that plane */
    double budget, spent; /* for its judgements */
    double rival_share;   /* below 1 only in a forecast; see interpolant.h */
    double halving_share; /* as in struct interpolant_forecast */
};

/* The `decide` of the tree, whose owner is the plan. */
int cell_plan_decide(void *plan, struct cell *root, const struct progress *progress);

#endif
