#ifndef COMMON_SOLVER_COURSE_SAMPLES_H
#define COMMON_SOLVER_COURSE_SAMPLES_H

#include "common/leaf/chebyshev.h"
#include "common/solver/course/internal.h"

/* The solution and its functions at the Chebyshev points of an interval of a stretch. Times are
 * counted from the beginning of the stretch, and decrease from sample to sample. */

struct samples {
    const struct stretch *stretch;
    const struct chebyshev *chebyshev;
    bool is_initial; /* the stretch begins with the initial conditions */
    double a, q;
    double from, to, time[TERMS];
    double value[FUNCTION_COUNT][TERMS];
};

/* A function at the samples. */
struct sampled {
    double value[TERMS], grad[FUNCTION_COUNT][TERMS];
    double error[TERMS]; /* to first order */
    double noise[TERMS]; /* the part that varies from sample to sample, which no series resolves */
};

/* Moves the samples to another interval of their stretch. */
void samples_take(struct samples *s, double from, double to);

void samples_evaluate(const struct samples *s, const struct expr *e, struct sampled *f);

/* Returns the value of a function at any one time of the stretch. */
double samples_evaluate_at(const struct samples *s, const struct expr *e, double time);

/* Writes the errors of a function by interval arithmetic. They hold beyond first order, but are
 * far too large where terms cancel. */
void samples_enclose(const struct samples *s, const struct expr *e, double error[TERMS]);

/* Moves the solution by a multiple of its error, so that f changes in the sense of direction[i] at
 * sample i. */
void samples_perturb(struct samples *s, const struct sampled *f, double multiple,
                     const double direction[TERMS]);

#endif
