#ifndef COMMON_HILL_DRIVE_Y_SOLUTION_H
#define COMMON_HILL_DRIVE_Y_SOLUTION_H

#include "common/hill/drive/curve.h"
#include "common/model/hill_form/form.h"

/* Step 1 of a job: y'' + f(t) y = 0, integrated once by Gauss collocation (Hairer, Norsett, Wanner,
 * Solving ODEs I, II.7) to rounding, whatever the job's tolerance: it is shared by all points and
 * costs nothing. y and y' are then known everywhere, as series on common segments. Any other
 * background is integrated by y_system.h, with the same result. */

#define Y_VARIABLES_MAX HILL_BACKGROUND_MAX

struct y_solution {
    size_t count;                         /* of variables: 2 are y and dy; 0: the job has no y */
    const char *names[Y_VARIABLES_MAX];   /* borrowed */
    struct curve curves[Y_VARIABLES_MAX]; /* the same segments; their errors are estimates of the
                                           * largest */
};

struct y_equation {
    const struct gauss *gauss; /* 16 points */
    curve_fn *f;
    void *arg;
    double from, to;
    double start[2];     /* y, y' at `from` */
    double start_error[2];
    const double *stops; /* jumps and kinks of f; see curve_build */
    size_t stop_count;
    struct touches touches;
    size_t segments_max; /* see curve_exceeds_limit */
    int is_constant; /* f, which then has no narrow peaks to search for */
};

/* Fills *s, which is zero; to be ended by y_solution_fini in any case. Returns -1 with err set. */
int y_solution_build(struct y_solution *s, const struct y_equation *equation, struct err *err);
void y_solution_fini(struct y_solution *s);

/* Errors of each curve from its distance to that of a second, independent integration: some times
 * the largest so far, which shrinks only in proportion to a variable that decays for good. */
void y_solution_compare(struct y_solution *s, const struct y_solution *check,
                        const struct gauss *gauss, double times);

/* Returns the first time at which the error of a variable is comparable to its range, so that a
 * nonlinear background may be anywhere from then on; or infinity. */
double y_solution_find_loss(const struct y_solution *s);

#endif
