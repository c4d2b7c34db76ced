#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_SHOOTING_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_SHOOTING_H

#include "common/solver/taylor/integrator/integrator.h"

/* Multiple shooting: the lanes take consecutive steps of a single trajectory.
 *
 * Most of the work in a step serves its error: the Jacobian, the tangents and the defect. A
 * *predictor* of lower order takes a *block* of steps without that work, from node to node. Each
 * lane of a wide workspace then repeats one of these steps in full. It finds the transition matrix
 * M of the step, its local error, and the mismatch c between its corrected end and the next node.
 * The solution deviates from the nodes by
 *
 *     d[0] = 0,    d[k + 1] = M[k] d[k] + c[k],
 *
 * which is one Newton iteration of multiple shooting (J. Stoer, R. Bulirsch, Introduction to
 * Numerical Analysis, 2002, section 7.3.5). The same matrices propagate the tangents.
 *
 * If the block is observed, the lanes take their steps once more, from the corrected nodes, for
 * dense output.
 *
 * A block ends before a step that meets a discontinuity or the final time, or fails a check. Such
 * steps are left to round_run. The last bits of a result differ from those of round_run alone. */

#define SHOOTING_STATES_MAX 8

struct shooting_node {
    double state[SHOOTING_STATES_MAX], time, unit;
    double step, local_tolerance, log_last_term; /* of the predictor's step from here */
};

struct shooting {
    _Alignas(64) tape_row matrix_error;          /* relative, of M */
    struct system predictor_system, wide_system; /* variants that borrow from the system */
    struct system_work *predictor, *wide;
    const struct shooting_kernel *kernel;
    struct shooting_node node[LANES + 1];
    double first_step;                     /* the number of steps before the block */
    uint32_t observed;                     /* the lanes that need dense output */
    double *middle;                        /* the wide tangents in the middle of the steps */
    double shrink[SHOOTING_STATES_MAX];    /* turn the wide tangents into the columns of M */
    double deviation[SHOOTING_STATES_MAX]; /* d at the current node */
};

/* Compiled once per instruction set. `w` has the trajectory on its first lane. */
struct shooting_kernel {
    /* Moves the predictor to the end of its step. */
    void (*advance)(struct system_work *predictor);
    /* Lowers log_last_term of the wide lanes, so that M d is accurate enough. */
    void (*limit_matrix_errors)(struct system_work *wide);
    /* Sets matrix_error, after the tangents have been propagated. */
    void (*find_matrix_errors)(struct shooting *s);
    /* Corrects node k, moves the deviation and the tangents of `w` over step k, and sets the local
     * errors and the wide lane's step_error. Returns false and changes nothing if the deviation is
     * too large for the linear equation. */
    bool (*accept)(struct shooting *s, struct system_work *w, size_t k);
};

ISA_DECLARE(shooting_kernel)

/* Whether blocks are possible for the system of a narrow workspace. */
bool shooting_applies(const struct system_work *w);

/* Attempts a block, if one is likely to save time. Returns the number of steps that it has taken.
 * Requires and restores the state of round_prepare, with only the first lane live. */
size_t shooting_run(struct system_work *w);

void shooting_destroy(struct shooting *s);

/* Puts the first `count` steps on the wide lanes, and computes their series. */
void shooting_expand(struct shooting *s, size_t count);

/* Propagates the wide tangents, with series of an even order. Returns the lanes whose step was too
 * long for them. */
uint32_t shooting_propagate(struct shooting *s, int order);

/* Moves the wide lanes to the ends of their steps, and finds the local errors. Returns the lanes
 * whose defect is too large. */
uint32_t shooting_finish(struct shooting *s);

/* ---- shooting_dense.c ---- */

/* Sets `observed` and `middle`, after shooting_expand. Returns the lanes whose step cannot be shown
 * to the observers. */
uint32_t shooting_prepare_dense(struct shooting *s, const struct system_work *w);

/* Shows the first `count` steps to the observers of `w`, after they have been accepted. */
void shooting_show(struct shooting *s, struct system_work *w, size_t count);

#endif
