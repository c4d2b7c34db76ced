#ifndef COMMON_HILL_METHODS_PROPAGATOR_MAJORANT_H
#define COMMON_HILL_METHODS_PROPAGATOR_MAJORANT_H

/* Bounds the terms P_ij x^i y^j of a series (series.h). For a step of unit length with |k0| <= base
 * and |ka x| + |kq y| <= reach, the majorant is cosh(sqrt(base + lambda reach)) and its like, whose
 * powers of lambda belong to the total degrees. */
struct majorant {
    double base, reach;
    double factor; /* for the units of the entries, and for the damping */
};

/* Returns the smallest degree, but at most `most`, beyond which the terms sum to no more than
 * `target`. Their bound goes to *rest, unless that is NULL. */
int majorant_find_degree(const struct majorant *m, double target, int most, double *rest);

#endif
