#ifndef CLIENT_LIBRARY_TALLY_H
#define CLIENT_LIBRARY_TALLY_H

#include "client/library/hillsweep.h"
#include "common/base/err.h"
#include "common/solver/method/batch.h"
#include "common/solver/method/cause.h"
#include <stdatomic.h>
#include <stdbool.h>

/* How far the threads of one call have come, and whether they are to go on. */

struct tally_trial {
    enum { TRIAL_NONE, TRIAL_RUNNING, TRIAL_ABANDONED } state;
    unsigned threads;
    int64_t start_ns;
};

struct tally {
    hillsweep_progress *progress; /* called by the caller's thread alone; may be NULL */
    void *arg;
    size_t points;
    atomic_size_t done;
    size_t reported; /* the most that the caller has been told */
    atomic_size_t parts; /* fractions of points beyond `done` */
    double *exact_done;  /* receives their sum before each report; may be NULL */
    struct tally_trial trial;
    atomic_bool stop;
    atomic_flag has_failure; /* set by the one thread that writes it: */
    struct err failure;      /* code 0: none, or cancelled */
    atomic_flag has_reason;  /* held for the few lines that change these two */
    size_t reason_point;     /* the first failed point */
    char reason[256];
    _Atomic cause_set causes; /* of infinite errors; each thread adds those of its executor */
};

/* Is called at each yield, with the solved fraction of the piece. True stops that piece alone. */
struct tally_watcher {
    bool (*watch)(void *arg, double fraction); /* may be NULL */
    void *arg;
};

/* A thread at a piece of the points. */
struct tally_piece {
    struct tally *tally;
    unsigned thread; /* 0: the caller's */
    size_t counted;  /* points of the piece that are in tally->done */
    size_t parts;    /* likewise */
    size_t points;
    double partial; /* as in struct progress */
    struct tally_watcher watcher;
};

void tally_init(struct tally *t, size_t points, hillsweep_progress *progress, void *arg);

/* Asks the caller, of whose thread it is called, whether to go on; true: stop. arg: the
 * tally. */
bool tally_ask(void *arg);

/* Begins a piece of so many points. Returns the argument for the solver, which borrows the piece. */
struct progress tally_begin(struct tally_piece *p, size_t points);

/* Ends a piece. `reason` is that of its first failed point, which has this index; or "". */
void tally_end(struct tally_piece *p, size_t point, const char *reason);

/* Takes back the progress of a piece that its watcher has stopped. */
void tally_withdraw(struct tally_piece *p);

/* Threads would slow down a short call, but estimates of the cost are unreliable. So a call that
 * seems short is first tried as one piece on the caller's thread, and that piece is stopped if it
 * proves slow. `threads` is as in hillsweep_solve. Returns false if a trial is not worthwhile. */
bool tally_begin_trial(struct tally *t, unsigned threads, double point_ns);
/* Returns false if the trial was abandoned. All points must then be solved again. */
bool tally_end_trial(struct tally *t);

/* Ends all threads, because the work of this one has failed or was cancelled. */
void tally_fail(struct tally *t, const struct err *err);

/* What the caller is told when all threads have ended. */
int tally_result(struct tally *t, const uint8_t *status, struct hillsweep_error *error);

#endif
