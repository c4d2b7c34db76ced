#ifndef COMMON_SOLVER_SEARCH_STAGE_H
#define COMMON_SOLVER_SEARCH_STAGE_H

#include "common/solver/method/method.h"

/* Solves one stage of a search (model/search.h) for many sets of parameters, called *trials*, and
 * evaluates its outputs. Trials are gathered into batches that fill the lanes, and each result
 * depends on its own parameters alone. One thread's workspace. */

/* A number and its error. */
struct ball {
    double value, error;
};

/* Shared by the stages of a thread. Once yield has stopped one of them, none solves anything. */
struct stage_progress {
    struct progress progress;
    bool is_stopped;
    /* The points of a group finish together, so their progress is estimated from their trials. */
    double points;
    double work, expected_work; /* sums of the weights of trials */
    /* May be NULL. The listener of this table learns which points of the group have running trials.
     */
    const struct point_table *table;
    const size_t *place; /* [points] in that table */
};

/* Borrowed for the duration of the callback. */
struct trial_result {
    const struct ball *output; /* all values of each output, with NaN as in point_table.h */
    const char *failure;       /* NULL unless the trial failed */
    bool is_limited;
    int steps;                      /* of the integration; 0 if they are not known */
    const bool *remnants;           /* see stage_allow_remnants */
    cause_set causes;               /* of the infinite errors among the outputs */
    const cause_set *output_causes; /* the same for each output */
};

/* Writes the parameters of a trial, or returns false to skip it. Their errors enter the expressions
 * of the outputs, but not the integration. */
typedef bool trial_load_fn(void *arg, size_t trial, struct ball *parameter);
typedef void trial_store_fn(void *arg, size_t trial, const struct trial_result *result);

struct stage;

/* Borrows all arguments; `shared` is the method's setup of the model, and `weight` the relative
 * cost of a trial. Returns owned. */
struct stage *stage_create(const struct model *m, const struct method *method, const void *shared,
                           enum isa isa, struct stage_progress *progress, double weight);
void stage_destroy(struct stage *s);

/* The number of values of all outputs. */
size_t stage_count_values(const struct stage *s);
/* Whether the outputs are plain expressions, whose errors then include those of the parameters. */
bool stage_is_algebraic(const struct stage *s);

/* Passes the errors of the parameters to the initial conditions and the observers too. */
void stage_propagate_errors(struct stage *s);

/* Makes the trials stand for the points of a table, instead of steps toward a solution. They then
 * get the accuracy that the table needs, keep the results that precede a failure, and propagate
 * errors. */
void stage_serve_table(struct stage *s, const struct point_table *points);

/* Limits the steps of the trial that is being loaded. */
void stage_limit_steps(struct stage *s, int steps);

/* Lets later trials give up the digits of states that have decayed far below their peaks. The
 * result of a trial then has a flag for each such state. */
void stage_allow_remnants(struct stage *s, bool is_allowed);

/* Lends the arrays of struct point_underflow to the trial that is being loaded. */
void stage_carry_underflow(struct stage *s, const double *inherited, double *final);

/* Loads and stores the trials [0, count) in their order. Returns how many were solved. */
size_t stage_solve(struct stage *s, size_t count, trial_load_fn *load, trial_store_fn *store,
                   void *arg);

#endif
