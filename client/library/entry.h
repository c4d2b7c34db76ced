#ifndef CLIENT_LIBRARY_ENTRY_H
#define CLIENT_LIBRARY_ENTRY_H

#include "client/library/hillsweep.h"
#include "common/base/arena.h"
#include "common/system/system.h"
#include <fenv.h>
#include <stdint.h>

/* The boundary between the host program and the library, on one thread. Between entry_begin and
 * entry_end the thread has the default floating-point mode (round to nearest, subnormal numbers,
 * no traps) and the C locale, and its work can be cancelled. Entries may be nested. */

struct entry {
    struct entry *outer;
    struct cancel_scope scope;
    bool (*must_stop)(void *arg);
    void *arg;
    int64_t next_poll_ns; /* of must_stop; 0: not polled yet */
    /* In the outermost entry only: */
    int64_t next_interrupt_ns;
    bool is_interrupted;
    fenv_t host_mode;
    struct system_locale host_locale;
};

/* While the thread works, must_stop(arg) and the host's interrupt callback are called every few
 * milliseconds. must_stop may be NULL. */
void entry_begin(struct entry *entry, bool (*must_stop)(void *arg), void *arg);
void entry_end(struct entry *entry);

/* Whether the host's interrupt callback has asked to stop; calls it if that is due. */
bool entry_is_interrupted(void);

/* Calls a progress callback in the host's floating-point mode and locale. */
int entry_report(hillsweep_progress *progress, void *arg, size_t done, size_t points);

#endif
