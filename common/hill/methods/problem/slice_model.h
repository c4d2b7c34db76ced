#ifndef COMMON_HILL_METHODS_PROBLEM_SLICE_MODEL_H
#define COMMON_HILL_METHODS_PROBLEM_SLICE_MODEL_H

#include "common/model/model.h"
#include "common/hill/methods/problem/ivp.h"

/* A slice as a model, with the curves of its drive as tabulated functions. The integrator can thus
 * solve equations whose drive no formula expresses: an interpolated one, or one whose background
 * starts earlier or at a singular point. */

/* The parameters of the model: the values of the axes, and the coefficients of Hill's form. */
enum {
    SLICE_Q = HILL_Q,
    SLICE_A = HILL_A,
    SLICE_A_COEFFICIENT,
    SLICE_Q_COEFFICIENT,
    SLICE_PARAMETERS
};

/* Where the model delivers a quantity of the slice's outputs. */
struct quantity_source {
    size_t quantity, observable;
    size_t place;         /* among the values of the observable */
    bool needs_logarithm; /* the quantity is ln|value| */
};

struct slice_model {
    struct model *model;
    struct quantity_source *source;
    size_t source_count;
};

/* The model computes the reductions, and with HILL_INTEGRATOR the other quantities too. With
 * `has_exact_drive`, its tables have no errors. Keeps no reference. */
void slice_model_init(struct slice_model *s, const struct ivp *ivp, bool has_exact_drive);
void slice_model_fini(struct slice_model *s);

#endif
