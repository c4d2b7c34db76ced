#ifndef COMMON_SOLVER_METHOD_WORK_TALLY_H
#define COMMON_SOLVER_METHOD_WORK_TALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Counts the work of the integrators, for `check` and for tests. A tally belongs to the calling
 * thread, so it includes the inner integrations of searches and nested results. It never
 * influences a result. All texts are static. Transparent; zeros are an empty tally. */

enum { WORK_METHODS_MAX = 8, WORK_REASONS_MAX = 24 };

struct work_counts {
    uint64_t finished; /* integrations that the method has not deferred, even if they have failed */
    uint64_t attempts; /* include repetitions, and integrations that were deferred or stopped */
    uint64_t steps;    /* of all attempts */
};

struct method_work {
    const char *method; /* the name in its struct method */
    struct work_counts counts;
    struct work_deferral {
        const char *reason;
        uint64_t count;
    } deferral[WORK_REASONS_MAX];
    size_t reason_count;
};

/* How far an unfinished attempt has come. */
struct work_position {
    double steps, share; /* of its time span */
    bool must_finish;    /* it will neither end early nor be deferred because of its steps */
};

struct work_tally {
    struct method_work method[WORK_METHODS_MAX]; /* in the order of their first use */
    size_t count;
    /* The one with the most steps for its share, since the owner cleared it. */
    struct work_position slowest;
};

/* From now on, the work of this thread is added to *tally, which is borrowed until the next call.
 * NULL ends the counting. Returns the previous tally, which the caller should restore. */
struct work_tally *work_tally_request(struct work_tally *tally);

/* These do nothing unless a tally has been requested. An integrator calls the first one after each
 * batch, even if that was stopped. */
void work_tally_add(const char *method, struct work_counts counts);
void work_tally_add_deferral(const char *method, const char *reason);
/* An integrator calls this for each of its lanes before it yields. */
void work_tally_note_position(struct work_position position);

#endif
