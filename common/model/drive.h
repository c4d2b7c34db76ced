#ifndef COMMON_MODEL_DRIVE_H
#define COMMON_MODEL_DRIVE_H

#include "common/model/table_rows.h"

/* The drive w(t) of a two-stage problem: a function of time and of background states, or a table,
 * that can be tabulated before the first two states are integrated. Transparent.
 *
 * As a rule the equations of the model contain the drive, and any method may ignore this
 * description. A *deferred* drive is one that equations cannot express: it is interpolated or
 * continued periodically, or its background starts earlier. The equations then use table 0, which
 * is a placeholder, and the model must be solved slice by slice (hill_form/slice.h). */

enum drive_role {
    DRIVE_FORMULA, /* of time, states and parameters; all others are point nodes */
    DRIVE_FROM,    /* the span over which it is defined */
    DRIVE_TO,
    DRIVE_BACKGROUND_FROM, /* the time of the initial conditions of the background */
    DRIVE_KNOTS,           /* the number of equidistant samples of an interpolated formula */
    /* Elements of the rows that depend on parameters. */
    DRIVE_ROW_T,
    DRIVE_ROW_W,
    DRIVE_ROW_ERROR,
    DRIVE_BREAK,
};

struct drive_value {
    enum drive_role role;
    size_t index; /* of an element */
    node_id node;
};

struct model_drive {
    bool is_deferred;
    bool repeats;          /* it is defined as its first period, repeated */
    bool finds_period;     /* it is periodic, even if no observable needs the period */
    bool has_coefficients; /* the equation was given by the coefficients of Hill's form */
    int axis[2];           /* the parameters q and a in that case, or -1 */
    /* The period that includes terms with a constant factor of 0, if they matter; else 0. */
    double written_period;
    struct table_rows rows; /* borrowed from the description of the model */
    size_t value_count;
    struct drive_value value[];
};

/* Returns NODE_NONE if the model has no drive, or its drive has no such value. */
static inline node_id model_find_drive_value(const struct model *m, enum drive_role role)
{
    for (size_t i = 0; m->drive != NULL && i < m->drive->value_count; i++)
        if (m->drive->value[i].role == role)
            return m->drive->value[i].node;
    return NODE_NONE;
}

static inline bool model_defers_drive(const struct model *m)
{
    return m->drive != NULL && m->drive->is_deferred;
}

#endif
