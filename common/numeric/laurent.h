#ifndef COMMON_NUMERIC_LAURENT_H
#define COMMON_NUMERIC_LAURENT_H

/* Truncated Laurent series in w about 0, with a running bound on the rounding error of each
 * coefficient (N. J. Higham, Accuracy and Stability of Numerical Algorithms, 2002, section 3.3). */

#define LAURENT_TERMS 28

/* The sum of c[k] w^(valuation + k) over k < terms. c[0] is not zero. A series without terms is
 * unknown, and so is any result of it. */
struct laurent {
    int valuation, terms;
    double c[LAURENT_TERMS], error[LAURENT_TERMS];
};

/* value w^power, where the value has that error. */
struct laurent laurent_monomial(double value, double error, int power);

/* The power series of a function of x = c w whose derivatives at 0 repeat with period 4, as those
 * of exp, sin and cosh do. It is unknown unless x has that form. */
struct laurent laurent_function(const double derivative[4], const struct laurent *x);

/* a + sign b. Leading terms that cancel to within their rounding errors count as zero. */
struct laurent laurent_add(const struct laurent *a, double sign, const struct laurent *b);
struct laurent laurent_multiply(const struct laurent *a, const struct laurent *b);
struct laurent laurent_divide(const struct laurent *a, const struct laurent *b);

#endif
