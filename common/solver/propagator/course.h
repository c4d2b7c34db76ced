#ifndef COMMON_SOLVER_PROPAGATOR_COURSE_H
#define COMMON_SOLVER_PROPAGATOR_COURSE_H

#include "common/solver/method/point_times.h"
#include "common/solver/method/tracked_point.h"
#include "common/solver/propagator/linear_system.h"

/* Everything that happens in time and is the same for all points of a plane: the background, the
 * jumps and kinks of the coefficients, the events, and the times of the observables.
 *
 * Taylor series integrate the background and every function of the time in the coefficients. Their
 * steps end at each discontinuity and resolve each narrow pulse, so the coefficients are smooth
 * within them. One thread's workspace; the first group of members is public. */

constexpr size_t COURSE_NO_EVENT = SIZE_MAX;

/* The first step of a course is its initial time, and each event that changes x is a step too.
 * Those have the length 0. */
struct course_step {
    double start, end;
    double time_error; /* the sum of the errors of both ends */
    size_t track_step;
    size_t event;
};

/* When a signal is observed. */
struct course_times {
    size_t count;
    const double *time, *error; /* [count] of values; `error` is NULL if they are exact */
    double own[2];              /* a single time and its error */
    double window[2];           /* of a mean or a peak; each is the end of a step */
    bool includes_start; /* a peak includes the state before the events of the initial time */
};

struct course {
    struct course_step *step;
    size_t step_count; /* 0 if the propagator cannot follow this plane */
    double direction, initial_time;
    double final_time[2];       /* the value and the error of OBSERVE_END */
    struct course_times *times; /* [signal_count] */
    double *point;              /* [parameter_count] */
    const struct linear_system *system;

    struct tracked_point pilot, control;
    struct evaluator *edges;
    struct point_times *series;
    struct buf steps;
    bool is_solved;
};

/* Returns the number of Taylor steps beyond which a model gets no maps. */
size_t course_limit_steps(const struct model *m);

/* Borrows the system and the axes of the problem. Returns false if no method accepts the pilot.
 * course_fini must follow in any case; it also accepts zeros. */
bool course_init(struct course *c, const struct linear_system *s,
                 const struct model_problem *problem, enum isa isa);
void course_fini(struct course *c);

/* Follows point[parameter_count], unless that was the latest one. Returns -1 if the progress
 * callback stopped it. */
[[nodiscard]] int course_solve(struct course *c, const double *point,
                               const struct progress *progress);

/* Encloses the background for all times within range[1] of range[0], which lie in the step. Writes
 * value[state * stride] and width[state * stride]. */
void course_enclose(const struct course *c, const struct course_step *step, const double range[2],
                    double *value, double *width, size_t stride);

/* Returns owned [state]: lower bounds on the peaks of the moduli of the background, and 0 for x. */
double *course_find_peaks(const struct course *c);

/* Returns the values that are read in a step or in a part of it. Those at the instant of its end
 * belong to it, so they precede the events of that instant. */
struct index_range course_find_values(const struct course *c, size_t signal,
                                      const struct course_step *step);

/* Whether a step or a part of it lies in the window of a mean or a peak. */
bool course_is_in_window(const struct course *c, size_t signal, const struct course_step *step);

#endif
