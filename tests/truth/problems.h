#ifndef TESTS_TRUTH_PROBLEMS_H
#define TESTS_TRUTH_PROBLEMS_H

#include "tests/truth/taylor.h"

/* The problems that the tables are made of. Each is written down twice: as the job that hillsweep
 * reads, and as series for the integrator. Constants are the job's doubles, of full precision only
 * in what functions make of them. */

enum { BREAKS_MAX = 64, POINTS = 100 };

/* The equation's coefficients as functions of time, around one t0. */
struct coefficients {
    struct taylor w, u, v, damping;
};

/* An axis of the grid, which may be asked for with another count. */
struct range {
    double from, to;
    int count;
};

struct problem {
    const char *name, *about;
    const char *equation, *background; /* of z, and of y if there is one */
    const char *z[2];                  /* z and z' at y_from, as JSON; NULL: (1, 0) */
    struct range q, a;
    double from, last;
    const char *times; /* "t" of the job, and the place of `last` in it; NULL: [y_from, last] */
    int last_index;
    double y_from, y_start[2];
    struct taylor (*f)(quad t0);
    /* `middle` is well within the step, for what differs between the breaks. */
    void (*coefficients)(quad t0, double middle, const struct taylor *y, struct coefficients *out);
    void (*start)(quad a, quad q, quad z[2]); /* NULL: (1, 0) */
    int (*breaks)(quad *at);                  /* increasing, at most BREAKS_MAX; NULL: none */
    int points;                               /* of the table; 0: POINTS */
    int fast; /* thousands of oscillations: longer steps, and 1e-24 where the others have 1e-28 */
};

extern const struct problem problems[], fast_problems[];
extern const int problem_count, fast_problem_count;

/* What both lists use. */
void w_is_y(quad t0, double middle, const struct taylor *y, struct coefficients *out);
void w_is_cos2t(quad t0, double middle, const struct taylor *y, struct coefficients *out);
void spline(quad t0, double middle, const struct taylor *y, struct coefficients *out);
int spline_breaks(quad *at);
struct taylor stiff_f(quad t0);

/* The job's table W as JSON, which is computed; NULL if it has none. The text is static. */
const char *problem_table(const struct problem *p);

#endif
