#ifndef COMMON_JOB_OSCILLATOR_FORMULA_H
#define COMMON_JOB_OSCILLATOR_FORMULA_H

#include "common/job/formulas.h"
#include "common/model/oscillator.h"

/* Translates the nodes of a model that is one oscillator into formulas of z, z' and their values at
 * given times. Transparent. */

struct translation {
    const struct model *model;
    const struct oscillator *oscillator;
    node_id start[OSCILLATOR_COPIES_MAX][2]; /* z and z' of each copy, or NODE_NONE */

    bool has_failed;                 /* a node has no counterpart */
    uint32_t outer;                  /* bits: axes on which a time depends */
    const struct model_table *table; /* that w stands for, or NULL */
};

enum translation_role {
    TRANSLATE_CONSTANT, /* a point node that a slice needs as a number */
    TRANSLATE_START,    /* a point node that may differ within a slice */
    TRANSLATE_EQUATION, /* a function of time, states and parameters */
    TRANSLATE_OUTPUT,
};

/* Returns an owned formula, which is meaningless if t->has_failed is set afterwards. */
struct formula *oscillator_formula(struct translation *t, node_id root, enum translation_role role);

#endif
