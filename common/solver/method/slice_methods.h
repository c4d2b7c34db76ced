#ifndef COMMON_SOLVER_METHOD_SLICE_METHODS_H
#define COMMON_SOLVER_METHOD_SLICE_METHODS_H

/* Methods that the planner lends to a slice. */
struct slice_methods {
    const struct method *integrator;
    const struct method *taylor; /* records tracks */
};

#endif
