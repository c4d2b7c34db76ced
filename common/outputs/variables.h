#ifndef COMMON_OUTPUTS_VARIABLES_H
#define COMMON_OUTPUTS_VARIABLES_H

/* The variables of the formulas (expr/formula.h) of a second-order equation and its outputs. The
 * two parameters of a slice are VARIABLE_A and VARIABLE_Q. Every other axis is bound to its value
 * in the slice. Where two variables have the same name, the earlier one is meant. */

enum { VARIABLE_AXES = 32, VARIABLE_BACKGROUNDS = 12 };

enum variable {
    VARIABLE_T,
    VARIABLE_A,
    VARIABLE_Q,
    VARIABLE_AXIS, /* the first of VARIABLE_AXES */
    VARIABLE_Z = VARIABLE_AXIS + VARIABLE_AXES,
    VARIABLE_DZ,
    VARIABLE_W,
    VARIABLE_FLOQUET, /* the first of QUANTITIES_OF_PERIOD */
    VARIABLE_PERIOD = VARIABLE_FLOQUET + 4,
    VARIABLE_Y, /* the first of VARIABLE_BACKGROUNDS */
    VARIABLE_COUNT = VARIABLE_Y + VARIABLE_BACKGROUNDS,
};

#endif
