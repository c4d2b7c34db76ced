#ifndef COMMON_MODEL_ANALYSIS_PERIOD_H
#define COMMON_MODEL_ANALYSIS_PERIOD_H

#include "common/base/err.h"
#include "common/model/model.h"

/* The period of a model, derived from its graph or verified there (shift.h). It is the smallest
 * common period of the time-dependent terms as they are written, whatever their amplitudes: sines
 * of affine arguments with rational frequency ratios, mod, and waves made with floor. */

/* Everything that must have the period. Transparent. */
struct period_terms {
    node_id *root; /* the coefficients, and the right-hand sides of the background */
    size_t count;
    bool *is_background; /* [state_count] states whose solution must be periodic */
    bool has_background;
    bool uses_time;
};

/* For a linear system (structure.h) the terms are its matrix and the background that this uses.
 * The forcing counts if `with_forcing` is set, or if the matrix is constant and the forcing has a
 * period. For a nonlinear system they are the right-hand sides; if it is autonomous, all its states
 * are the background. Adds nodes to the model. */
void period_terms_init(struct period_terms *t, struct model *m, bool with_forcing);
void period_terms_fini(struct period_terms *t);

/* Returns the smallest common period of the roots as a point node, or NODE_NONE if they have none
 * or do not depend on time. States count as constants. */
node_id period_derive(struct model *m, const node_id *roots, size_t count);

/* Verifies that the point node is a period of the roots: for these values of the parameters, or for
 * all values if `parameter` is NULL. Returns its relative mismatch, which is of the size of
 * rounding errors, or infinity if it is not a period. */
double period_verify(const struct model *m, const node_id *roots, size_t count, node_id period,
                     const double *parameter);

/* For roots that have a period: whether their frequencies are evidently commensurate without any
 * rounding, as w and 3*w are. The doubles 0.1 and 0.3 are not, so their phases drift apart. */
bool period_is_exact(struct model *m, const node_id *roots, size_t count);

struct period_use {
    bool with_forcing; /* for a periodic steady state or a stroboscopic section */
    /* Otherwise the period only measures time, and a driven background need not have it. */
    bool needs_background;
};

/* Settles the period of a model whose equations are complete. On entry m->period is the declared
 * period or NODE_NONE. *period becomes the point node that stands for the period in expressions:
 *
 * - m->period, which has been verified or derived. A declared period with a relative mismatch of at
 *   most 1e-6 is accepted, and the mismatch becomes its error.
 * - An OBSERVE_PERIOD, if each point must find the period of a background or verify m->period.
 * - NODE_NONE, if none is declared and nothing depends on time. `mu` and `stable` need none then.
 *
 * Refuses a false period, and terms without one, with ERR_JOB_REFUSED and no path. */
[[nodiscard]] int period_resolve(struct model *m, struct period_use use, node_id *period,
                                 struct err *err);

/* The part of period_resolve that settles m->period. *is_unverified is set if a declared period may
 * hold for some values of the parameters only. */
[[nodiscard]] int period_resolve_terms(struct model *m, const struct period_terms *t,
                                       bool *is_unverified, struct err *err);

#endif
