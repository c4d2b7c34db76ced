#ifndef CLIENT_LIBRARY_TALLY_H
#define CLIENT_LIBRARY_TALLY_H

#include "client/library/hillsweep.h"
#include "common/base/err.h"
#include <stdatomic.h>
#include <stdbool.h>

/* How far the threads of one call have come, and whether they are to go on. */

struct tally {
    hillsweep_progress *progress; /* called by the caller's thread alone; may be NULL */
    void *arg;
    size_t points;
    atomic_size_t done;
    atomic_bool stop;
    atomic_flag has_failure; /* set by the one thread that writes it: */
    struct err failure;      /* code 0: none, or cancelled */
    atomic_flag has_reason;  /* held for the few lines that change these two */
    size_t reason_piece;     /* the first piece with a failed point */
    char reason[256];
};

/* A thread at a piece of the points. */
struct tally_piece {
    struct tally *tally;
    unsigned thread; /* 0: the caller's */
    size_t counted;  /* points of the piece that are in tally->done */
};

void tally_init(struct tally *t, size_t points, hillsweep_progress *progress, void *arg);

/* Asks the caller, of whose thread it is called, whether to go on; true: stop. arg: the
 * tally. */
bool tally_ask(void *arg);

/* For the solver; arg: the piece. */
int tally_yield(void *arg, size_t points_done);

/* Ends a piece of so many points. reason: of the first failed one, or "". */
void tally_end(struct tally_piece *p, size_t piece, size_t points, const char *reason);

/* Ends all threads, because the work of this one has failed or was cancelled. */
void tally_fail(struct tally *t, const struct err *err);

/* What the caller is told when all threads have ended. */
int tally_result(struct tally *t, const uint8_t *status, struct hillsweep_error *error);

#endif
